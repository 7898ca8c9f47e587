/* Writes the table of the replicas' health. */
#include "health.h"

#include <math.h>

#define NAMED_MAX 3 /* replicas that a note describes */

static json_t *make_count(double value)
{
    return isnan(value) ? json_null() : json_integer((json_int_t)value);
}

static json_t *make_symptoms(uint32_t symptoms)
{
    json_t *list = json_array();
    for (enum tc_symptom symptom = 0; symptom < TC_SYMPTOM_COUNT; symptom++)
        if (symptoms >> symptom & 1)
            json_array_append_new(list, tc_json_text(tc_symptom_name(symptom)));
    return list;
}

static json_t *make_row(const struct tc_metrics *metrics, uint32_t node)
{
    const struct tc_replica_health *row = &tc_metrics_health(metrics)->rows[node];
    char text[TC_HEALTH_NOTE_SIZE];
    struct tc_text t = tc_text_begin(text, sizeof text);
    json_t *o = json_object();
    tc_health_describe(metrics, node, row->symptoms, &t);
    tc_json_set(o, "replica", json_integer(node));
    tc_json_set(o, "certificate_share", json_real(row->certificate_share)); /* null if it is not finite */
    tc_json_set(o, "rounds_led", make_count(row->rounds_led));
    tc_json_set(o, "rounds_lost", make_count(row->rounds_lost));
    tc_json_set(o, "lag_max", make_count(row->lag_max));
    tc_json_set(o, "lag", make_count(row->lag));
    tc_json_set(o, "requests_accepted", make_count(row->requests_accepted));
    tc_json_set(o, "requests_refused", make_count(row->requests_refused));
    tc_json_set(o, "requests_undecided", make_count(row->requests_undecided));
    tc_json_set(o, "judged_in", make_symptoms(row->compared));
    tc_json_set(o, "symptoms", make_symptoms(row->symptoms));
    tc_json_set(o, "text", tc_json_text(text));
    return o;
}

json_t *tc_health_json(const struct tc_metrics *metrics)
{
    const struct tc_health_table *table = tc_metrics_health(metrics);
    if (table->n == 0)
        return NULL;
    const char *source = tc_signers_source_name(table->source);
    json_t *health = json_object(), *rows = json_array();
    for (uint32_t node = 0; node < table->n; node++)
        json_array_append_new(rows, make_row(metrics, node));
    tc_json_set(health, "certificates", tc_json_count(table->certificates));
    tc_json_set(health, "signers_from", source ? tc_json_text(source) : json_null());
    tc_json_set(health, "replicas", rows);
    return health;
}

const char *tc_health_note(const struct tc_metrics *metrics, char text[static TC_HEALTH_NOTE_SIZE])
{
    const struct tc_health_table *table = tc_metrics_health(metrics);
    struct tc_text t = tc_text_begin(text, TC_HEALTH_NOTE_SIZE);
    uint32_t named = 0;
    for (uint32_t node = 0; node < table->n; node++) {
        const uint32_t symptoms = table->rows[node].symptoms & ~table->rows[node].reported;
        if (symptoms && named++ < NAMED_MAX)
            tc_health_describe(metrics, node, symptoms, &t);
    }
    if (named > NAMED_MAX)
        tc_text_add(&t, "; the report names %u more", named - NAMED_MAX);
    if (named > 0)
        tc_text_add(&t, ", and no fault explains it (--threshold sick_replicas=count==0 makes this a failure)");
    return text;
}
