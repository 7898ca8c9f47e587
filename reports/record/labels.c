#include "labels.h"

#include "proxy/base/nodeset.h"
#include "recorder_parts.h"
#include "reports/csv.h"
#include "reports/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define HELD      64                   /* windows that wait for their labels */
#define BYTES_MAX ((uint64_t)60 << 20) /* of the file, so that it can be read again */

struct held {
    struct tc_suspects_window window;
    struct tc_nodeset labelled;
};

/* The faults of one traitor since the end of the latest window. Windows end on whole seconds. */
struct pending {
    bool has_some;
    uint64_t first_s, last_s;
    uint64_t seconds; /* bit k: there was one k seconds before last_s */
};

struct tc_labels {
    struct tc_labels_config config;
    struct tc_buf head, line; /* the first fields of each row; the rows of one window */
    struct tc_out file;
    struct tc_error error;
    uint64_t added, written, bytes, end_ns;
    struct pending pending[TC_REPLICAS_MAX];
    struct held held[HELD];
    json_t *result;
};

struct tc_labels *tc_labels_new(const struct tc_labels_config *config)
{
    struct tc_labels *l = calloc(1, sizeof *l);
    if (!l)
        return NULL;
    l->config = *config;
    l->file.fd = -1;
    tc_csv_add_text(&l->head, config->name);
    tc_buf_add(&l->head, ",");
    tc_csv_add_text(&l->head, *config->attack ? config->attack : "none");
    tc_buf_format(&l->head, ",0x%08" PRIx64 ",", config->seed);
    return l;
}

void tc_labels_free(struct tc_labels *l)
{
    if (!l)
        return;
    tc_out_close(&l->file, NULL);
    tc_buf_free(&l->head);
    tc_buf_free(&l->line);
    json_decref(l->result);
    free(l);
}

void tc_labels_add_names(struct tc_buf *out)
{
    tc_buf_add(out, "window,begin_s,end_s,replica");
    for (int k = 0; k < TC_FEATURE_COUNT; k++)
        tc_buf_format(out, ",%s", tc_feature_columns[k]);
}

void tc_labels_add_values(struct tc_buf *out, uint64_t window, double begin_s, double end_s, uint32_t replica,
                          const struct tc_features *features)
{
    tc_buf_format(out, "%" PRIu64 ",", window);
    tc_csv_add_number(out, begin_s);
    tc_buf_add(out, ",");
    tc_csv_add_number(out, end_s);
    tc_buf_format(out, ",%u", replica);
    for (int k = 0; k < TC_FEATURE_COUNT; k++) {
        tc_buf_add(out, ",");
        tc_csv_add_number(out, features->of[k]);
    }
}

static void write_oldest(struct tc_labels *l)
{
    const struct held *h = &l->held[l->written++ % HELD];
    const struct tc_suspects_window *w = &h->window;
    char path[TC_SUBPATH_MAX];
    l->line.len = 0;
    if (l->written == 1) {
        snprintf(path, sizeof path, "%s/" TC_LABELS_FILE, l->config.dir);
        tc_out_open(&l->file, path, &l->error);
        tc_buf_add(&l->line, "case,attack,run,");
        tc_labels_add_names(&l->line);
        tc_buf_add(&l->line, ",label\n");
    }
    if (l->error.code)
        return;
    for (uint32_t i = 0; i < w->n; i++) {
        tc_buf_add(&l->line, tc_buf_get(&l->head));
        tc_labels_add_values(&l->line, w->index, (double)w->begin_ns / 1e9, (double)w->end_ns / 1e9, i,
                             &w->features[i]);
        tc_buf_add(&l->line, !l->config.traitors ? ",\n" : tc_nodeset_has(&h->labelled, i) ? ",1\n" : ",0\n");
    }
    l->bytes += l->line.len;
    if (l->line.failed || l->head.failed)
        tc_error_set(&l->error, TC_EMEMORY, TC_LABELS_FILE ": no memory for window %" PRIu64, w->index);
    else if (l->bytes > BYTES_MAX)
        tc_error_set(&l->error, TC_ELIMIT, TC_LABELS_FILE " ends before window %" PRIu64 ": it holds 60 MiB", w->index);
    else
        tc_out_write(&l->file, l->line.data, l->line.len);
}

/* Whether there was a fault before end_s; keeps the later ones. */
static bool take_pending(struct pending *p, uint64_t end_s)
{
    if (!p->has_some || p->first_s >= end_s)
        return false;
    p->has_some = p->last_s >= end_s;
    for (uint64_t k = 0; k < 64 && end_s + k <= p->last_s; k++)
        p->first_s = p->seconds >> k & 1 ? p->last_s - k : p->first_s;
    return true;
}

void tc_labels_add(struct tc_labels *l, const struct tc_suspects_window *window)
{
    if (l->added - l->written == HELD)
        write_oldest(l);
    struct held *h = &l->held[l->added++ % HELD];
    *h = (struct held){.window = *window};
    l->end_ns = window->end_ns;
    for (uint32_t i = 0; i < window->n; i++)
        if (take_pending(&l->pending[i], window->end_ns / TC_SECOND_NS))
            tc_nodeset_add(&h->labelled, i);
    if (!l->config.traitors || tc_nodeset_empty(l->config.traitors))
        write_oldest(l);
    tc_out_flush(&l->file);
}

static void add_pending(struct pending *p, uint64_t second)
{
    if (!p->has_some)
        *p = (struct pending){.has_some = true, .first_s = second, .last_s = second};
    if (second > p->last_s) {
        p->seconds = second - p->last_s < 64 ? p->seconds << (second - p->last_s) : 0;
        p->last_s = second;
    }
    p->first_s = second < p->first_s ? second : p->first_s;
    p->seconds |= p->last_s - second < 64 ? UINT64_C(1) << (p->last_s - second) : 0;
}

void tc_labels_decide(struct tc_labels *l, const struct tc_decision *d)
{
    const uint16_t replica = d->from == TC_NODE_NONE ? d->node : d->from;
    if (!d->effective || tc_recorder_is_repair(d->verb) || replica >= TC_REPLICAS_MAX || !l->config.traitors ||
        !tc_nodeset_has(l->config.traitors, replica))
        return;
    if (d->time_ns >= l->end_ns) {
        add_pending(&l->pending[replica], d->time_ns / TC_SECOND_NS);
        return;
    }
    for (uint64_t i = l->added; i > l->written; i--) {
        struct held *h = &l->held[(i - 1) % HELD];
        if (d->time_ns >= h->window.begin_ns) {
            tc_nodeset_add(&h->labelled, replica);
            return;
        }
    }
}

static json_t *make_suspect(const struct tc_labels *l, uint32_t replica, const struct tc_suspect *s)
{
    char text[TC_SUSPICION_TEXT_MAX];
    json_t *o = json_object();
    tc_json_set(o, "replica", json_integer(replica));
    tc_json_set(o, "reason", tc_json_text(tc_suspect_reason_name(s->worst.reason)));
    tc_json_set(o, "text", tc_json_text(tc_suspicion_text(&s->worst, text)));
    tc_json_set(o, "feature", tc_json_text(tc_feature_columns[s->worst.feature]));
    tc_json_set(o, "value", json_real(s->worst.value));
    tc_json_set(o, "expected", json_real(s->worst.usual));
    tc_json_set(o, "windows", tc_json_count(s->windows));
    tc_json_set(o, "first_ns", tc_json_time(s->first_ns));
    tc_json_set(o, "last_ns", tc_json_time(s->last_ns));
    tc_json_set(o, "is_traitor",
                l->config.traitors ? json_boolean(tc_nodeset_has(l->config.traitors, replica)) : json_null());
    return o;
}

json_t *tc_labels_finish(struct tc_labels *l, const struct tc_suspects *suspects)
{
    const struct tc_suspects_window *latest = tc_suspects_latest(suspects);
    json_t *named = json_array();
    while (l->written < l->added)
        write_oldest(l);
    tc_out_close(&l->file, l->error.code ? NULL : &l->error);
    for (uint32_t i = 0; latest && i < latest->n; i++) {
        const struct tc_suspect suspect = tc_suspects_get(suspects, i);
        if (suspect.windows > 0)
            json_array_append_new(named, make_suspect(l, i, &suspect));
    }
    l->result = json_object();
    tc_json_set(l->result, "windows", tc_json_count(l->added));
    tc_json_set(l->result, "named", named);
    if (l->error.code)
        tc_json_set(l->result, "incomplete", tc_json_text(l->error.text));
    return l->result;
}
