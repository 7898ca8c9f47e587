/* Thresholds in k6's grammar: a metric `name{tag:value,…}` and a condition `statistic<number unit>`.
 *
 *   decision_latency{phase:after}   p(99)<800ms
 *   throughput{phase:during}        rate>=100
 *   view_changes                    count<=3
 *   memory_growth                   value<20MB
 *
 * A metric, tag or statistic that does not exist is an error and never a pass. A metric for which the run has no data
 * misses its threshold: a count of 0 is a measurement only if such events could be seen. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"
#include "proxy/base/characters.h"
#include "proxy/base/names.h"
#include "proxy/base/words.h"

/* A parsed condition. */
struct condition {
    enum { STAT_QUANTILE, STAT_NAMED } kind;
    double share;       /* STAT_QUANTILE */
    char statistic[16]; /* STAT_NAMED: avg, min, max, med, count, rate, value */
    char op[4];
    double bound; /* in ns if is_time, in bytes if is_size */
    bool is_time, is_size;
};

/* The parts of `name{tags}`. */
struct selector {
    char name[48];
    char tags[96];        /* "" none */
    enum tc_metric_id id; /* set once the name is found in the table */
};

static const char *skip_text(const char *at)
{
    return at + strspn(at, " \t");
}

static int parse_selector(const char *text, struct selector *out, struct tc_error *err)
{
    const char *at = skip_text(text);
    size_t len = strcspn(at, "{ \t");
    if (len == 0 || len >= sizeof out->name)
        return tc_error_set(err, TC_EUSAGE, "threshold \"%s\": expected a metric's name, e.g. decision_latency", text);
    memcpy(out->name, at, len);
    out->name[len] = '\0';
    out->tags[0] = '\0';
    at = skip_text(at + len);
    if (*at == '\0')
        return 0;
    const char *end = strchr(at, '}');
    if (*at != '{' || !end || *skip_text(end + 1) != '\0' || (size_t)(end - at) >= sizeof out->tags)
        return tc_error_set(err, TC_EUSAGE, "threshold \"%s\": expected {tag:value} after the name, e.g. {phase:after}",
                            text);
    size_t used = 0;
    for (at++; at < end; at++)
        if (*at != ' ')
            out->tags[used++] = *at;
    out->tags[used] = '\0';
    return 0;
}

/* Accepts only digits and at most one point. */
static const char *parse_decimal(const char *at, double *out)
{
    char *end;
    *out = strtod(at, &end);
    return end > at && (size_t)(end - at) <= strspn(at, "0123456789.") ? end : NULL;
}

static int bad_condition(const char *text, const char *expected, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE, "threshold condition \"%s\": expected %s, e.g. p(99)<800ms or rate>100", text,
                        expected);
}

static const char *parse_statistic(const char *at, struct condition *out)
{
    out->kind = STAT_NAMED;
    if (at[0] == 'p' && at[1] == '(') {
        out->kind = STAT_QUANTILE;
        at = parse_decimal(skip_text(at + 2), &out->share);
        if (!at || *skip_text(at) != ')' || out->share > 100)
            return NULL;
        out->share /= 100;
        return skip_text(at) + 1;
    }
    size_t len = 0;
    while (tc_is_digit(at[len]) || (at[len] >= 'a' && at[len] <= 'z'))
        len++;
    if (len == 0 || len >= sizeof out->statistic)
        return NULL;
    memcpy(out->statistic, at, len);
    out->statistic[len] = '\0';
    if (out->statistic[0] == 'p' && tc_is_digit(out->statistic[1])) { /* p99 for p(99) */
        out->kind = STAT_QUANTILE;
        const char *end = parse_decimal(out->statistic + 1, &out->share);
        if (!end || *end != '\0' || out->share > 100)
            return NULL;
        out->share /= 100;
    }
    return at + len;
}

static int parse_unit(const char *at, struct condition *out)
{
    static const struct {
        const char *name;
        double factor;
    } units[] = {{"ns", 1},   {"us", 1e3},      {"µs", 1e3},      {"ms", 1e6},     {"s", 1e9},
                 {"m", 60e9}, {"B", 1},         {"kB", 1e3},      {"KB", 1e3},     {"MB", 1e6},
                 {"GB", 1e9}, {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}};
    if (*at == '\0')
        return 0;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcmp(at, units[i].name) != 0)
            continue;
        out->bound *= units[i].factor;
        out->is_size = strchr(at, 'B') != NULL;
        out->is_time = !out->is_size;
        return 0;
    }
    return TC_EUSAGE;
}

static int parse_condition(const char *text, struct condition *out, struct tc_error *err)
{
    *out = (struct condition){0};
    const char *at = parse_statistic(skip_text(text), out);
    if (!at)
        return bad_condition(text, "a statistic: p(N), avg, min, max, med, count, rate or value", err);
    at = skip_text(at);
    size_t len = strspn(at, "<>=!");
    if (len == 0 || len >= sizeof out->op)
        return bad_condition(text, "one of < <= > >= == !=", err);
    memcpy(out->op, at, len);
    static const char *const ops[] = {"<", "<=", ">", ">=", "==", "===", "!="};
    bool known = false;
    for (size_t i = 0; i < sizeof ops / sizeof *ops; i++)
        known |= strcmp(ops[i], out->op) == 0;
    if (!known)
        return bad_condition(text, "one of < <= > >= == !=", err);
    at = parse_decimal(skip_text(at + len), &out->bound);
    if (!at)
        return bad_condition(text, "a number after the comparison", err);
    char unit[16];
    at = skip_text(at);
    size_t used = strcspn(at, " \t");
    if (used >= sizeof unit || *skip_text(at + used) != '\0')
        return bad_condition(text, "nothing after the unit", err);
    memcpy(unit, at, used);
    unit[used] = '\0';
    if (parse_unit(unit, out) != 0)
        return bad_condition(text, "a unit: ns, us, ms, s, m, B, kB, MB, GB, KiB, MiB, GiB, or none", err);
    return 0;
}

static bool compare_value(double value, const char *op, double bound)
{
    if (strcmp(op, "<") == 0)
        return value < bound;
    if (strcmp(op, "<=") == 0)
        return value <= bound;
    if (strcmp(op, ">") == 0)
        return value > bound;
    if (strcmp(op, ">=") == 0)
        return value >= bound;
    if (strcmp(op, "!=") == 0)
        return value < bound || value > bound;
    return !(value < bound) && !(value > bound);
}

/* ---- times: any quantile, from the histogram ---- */

int tc_metrics_find_phase(const char *tags)
{
    if (tags[0] == '\0')
        return TC_RUN_PHASE_COUNT;
    for (int phase = 0; phase < TC_RUN_ENDED; phase++) {
        const char *name = tc_run_phase_name(phase);
        if (strncmp(tags, "phase:", 6) == 0 && strcmp(tags + 6, name) == 0)
            return phase;
    }
    return -1;
}

/* Merges the samples that the selector means into `out`; TC_EUSAGE for a tag that does not exist. */
static int gather_histogram(const struct tc_metrics *m, const struct selector *s, struct tc_histogram *out,
                            struct tc_error *err)
{
    if (s->id == TC_METRIC_QUORUM_TIME) {
        int phase = strncmp(s->tags, "vote:", 5) == 0 ? tc_protocol_phase_find(m->protocol, s->tags + 5) : -1;
        if (phase <= 0 && s->tags[0])
            return tc_error_set(err, TC_EUSAGE,
                                "threshold metric %s{%s}: expected {vote:prepare}, {vote:commit}, another "
                                "phase of the protocol, or no tag",
                                s->name, s->tags);
        for (int i = 0; i < (int)m->phase_count; i++)
            if (!s->tags[0] || phase == i)
                tc_histogram_merge(out, &m->quorum_time[i]);
        return 0;
    }
    if (s->id == TC_METRIC_STALENESS) {
        tc_histogram_merge(out, &m->staleness.times);
        return s->tags[0] ? tc_error_set(err, TC_EUSAGE, "threshold metric %s{%s}: expected no tag", s->name, s->tags)
                          : 0;
    }
    int phase = tc_metrics_find_phase(s->tags);
    if (phase < 0)
        return tc_error_set(err, TC_EUSAGE,
                            "threshold metric %s{%s}: expected {phase:before}, {phase:during}, {phase:after} or no tag",
                            s->name, s->tags);
    bool client = s->id == TC_METRIC_CLIENT_LATENCY;
    for (int i = 0; i < TC_RUN_ENDED; i++)
        if (phase == TC_RUN_PHASE_COUNT || phase == i)
            tc_histogram_merge(out, client ? &m->client_latency[i] : &tc_metrics_decisions(m)->latency[i]);
    return 0;
}

static int histogram_statistic(const struct tc_histogram *h, const struct selector *s, const struct condition *c,
                               double *value, struct tc_error *err)
{
    bool counts = c->kind == STAT_NAMED && strcmp(c->statistic, "count") == 0;
    if (!counts && !c->is_time)
        return tc_error_set(err, TC_EUSAGE, "threshold on %s: a time needs a unit, e.g. p(99)<800ms", s->name);
    if (c->kind == STAT_QUANTILE)
        *value = (double)tc_histogram_quantile(h, c->share);
    else if (counts)
        *value = (double)h->count;
    else if (strcmp(c->statistic, "med") == 0)
        *value = (double)tc_histogram_quantile(h, 0.5);
    else if (strcmp(c->statistic, "avg") == 0)
        *value = h->count ? h->sum_ns / (double)h->count : 0;
    else if (strcmp(c->statistic, "min") == 0)
        *value = h->count ? (double)h->min_ns : 0;
    else if (strcmp(c->statistic, "max") == 0)
        *value = h->count ? (double)h->max_ns : 0;
    else
        return tc_error_set(err, TC_EUSAGE, "threshold on %s: it has p(N), avg, min, med, max and count, not \"%s\"",
                            s->name, c->statistic);
    return 0;
}

/* Whether any part of the run has a sample of the selector's metric. `scratch` is overwritten. */
static bool has_samples(const struct tc_metrics *m, const struct selector *s, struct tc_histogram *scratch)
{
    struct selector whole = *s;
    whole.tags[0] = '\0';
    return gather_histogram(m, &whole, scratch, NULL) == 0 && scratch->count > 0;
}

static int measure_histogram(const struct tc_metrics *m, const struct selector *s, const struct condition *c,
                             double *value, struct tc_error *err)
{
    struct tc_histogram *h = calloc(1, sizeof *h);
    if (!h)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    int status = gather_histogram(m, s, h, err);
    if (status == 0)
        status = histogram_statistic(h, s, c, value, err);
    bool counts = c->kind == STAT_NAMED && strcmp(c->statistic, "count") == 0;
    if (status == 0 && h->count == 0 && !(counts && has_samples(m, s, h)))
        *value = NAN;
    free(h);
    return status;
}

/* ---- all others ---- */

/* The phases `first` to `last`, and a kind of message or -1 for all. */
struct part {
    int first, last, kind;
};

static int parse_part(const struct selector *s, struct part *out, struct tc_error *err)
{
    const enum tc_metric_tags tags = tc_metric_rows[s->id].tags;
    const bool has_kinds = tags == TC_TAGS_PHASE_KIND, has_phases = has_kinds || tags == TC_TAGS_PHASE;
    *out = (struct part){.last = TC_RUN_ENDED - 1, .kind = -1};
    for (const char *at = s->tags; *at;) {
        char tag[sizeof s->tags];
        const size_t len = strcspn(at, ",");
        memcpy(tag, at, len);
        tag[len] = '\0';
        at += len + (at[len] == ',');
        const int phase = len > 0 && has_phases && out->first != out->last ? tc_metrics_find_phase(tag) : -1;
        const int kind = has_kinds && out->kind < 0 && strncmp(tag, "kind:", 5) == 0 ? tc_kind_parse(tag + 5) : -1;
        if (phase < 0 && kind < 0)
            return tc_error_set(err, TC_EUSAGE, "threshold metric %s{%s}: expected %sno tag", s->name, s->tags,
                                has_kinds    ? "{phase:after}, {kind:vote}, both, or "
                                : has_phases ? "{phase:after}, another phase, or "
                                             : "");
        if (phase >= 0)
            out->first = out->last = phase;
        else
            out->kind = kind;
    }
    return 0;
}

static uint64_t sum_phases(const uint64_t counts[static TC_RUN_PHASE_COUNT], const struct part *part)
{
    uint64_t sum = 0;
    for (int phase = part->first; phase <= part->last; phase++)
        sum += counts[phase];
    return sum;
}

static uint64_t sum_kinds(const uint64_t (*counts)[TC_KIND_COUNT], const struct part *part)
{
    uint64_t sum = 0;
    for (int phase = part->first; phase <= part->last; phase++)
        for (int kind = 0; kind < TC_KIND_COUNT; kind++)
            sum += part->kind < 0 || part->kind == kind ? counts[phase][kind] : 0;
    return sum;
}

static uint64_t count_replies(const struct tc_metrics *m, const struct part *part)
{
    uint64_t replies = sum_phases(m->client_failures, part);
    for (int phase = part->first; phase <= part->last; phase++)
        replies += m->client_latency[phase].count;
    return replies;
}

/* Whether the protocol's messages of this kind can be recognised; -1: any. */
static bool has_kind(const struct tc_protocol *protocol, int kind)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if ((int)protocol->rows[i].kind == kind)
            return true;
    return kind < 0 || kind == TC_KIND_OTHER;
}

bool tc_metrics_has_source(const struct tc_metrics *m, enum tc_metric_source source)
{
    const struct part whole = {.last = TC_RUN_ENDED - 1, .kind = -1};
    const bool has_views = m->view_count > 0 || m->wire_view_known || m->rounds.known;
    switch (source) {
    case TC_FROM_DECISIONS:
        return tc_metrics_decisions(m)->first_ns != TC_NEVER_NS;
    case TC_FROM_EXECUTIONS:
        return m->lines.first_ns != TC_NEVER_NS;
    case TC_FROM_OPERATIONS:
        return sum_phases(m->operations, &whole) > 0;
    case TC_FROM_VIEWS:
        return has_views;
    case TC_FROM_TIMERS: /* a timer grows only with a change of view */
        return m->has_timeouts || (has_views && sum_phases(tc_metrics_changes(m), &whole) == 0);
    case TC_FROM_REPLIES:
        return count_replies(m, &whole) > 0;
    case TC_FROM_READS:
        return m->staleness.reads > 0;
    case TC_FROM_MESSAGES:
        return sum_kinds(m->messages, &whole) > 0;
    default: /* the judge knows whether replicas report complaints */
        return true;
    }
}

static bool has_data(const struct tc_metrics *m, enum tc_metric_source source, const struct part *part)
{
    uint64_t duration_ns = 0;
    for (int phase = part->first; phase <= part->last; phase++)
        duration_ns += tc_metrics_phase_ns(m, phase);
    return duration_ns > 0 && tc_metrics_has_source(m, source) && has_kind(m->protocol, part->kind) &&
           (source != TC_FROM_REPLIES || count_replies(m, part) > 0);
}

/* The list has the messages of single phases only. */
static double measure_messages(const struct tc_metrics *m, enum tc_metric_id id, const struct part *part)
{
    const double sum = (double)sum_kinds(id == TC_METRIC_BYTES_PER_DECISION ? m->bytes : m->messages, part);
    const uint64_t decisions = sum_phases(tc_metrics_decisions(m)->count, part);
    if (id == TC_METRIC_MESSAGES)
        return sum;
    return decisions > 0 ? sum / (double)decisions : (double)NAN;
}

static double find_listed(const struct tc_metrics *m, const struct selector *s, const char *statistic)
{
    for (size_t i = 0; i < m->list_count; i++)
        if (strcmp(m->list[i].name, s->name) == 0 && strcmp(m->list[i].tags, s->tags) == 0 &&
            strcmp(m->list[i].statistic, statistic) == 0)
            return m->list[i].value;
    return NAN;
}

static bool is_own_measure(const struct tc_protocol *protocol, const char *name)
{
    return protocol->own_oracles &&
           TC_FIND_WORD(protocol->own_oracles->measures, protocol->own_oracles->measure_count, name) >= 0;
}

static int measure_own(const struct tc_metrics *m, const struct selector *s, const struct condition *c, double *value,
                       struct tc_error *err)
{
    if (s->tags[0] || c->is_time || c->is_size || c->kind != STAT_NAMED || strcmp(c->statistic, "value") != 0)
        return tc_error_set(err, TC_EUSAGE, "threshold on %s: expected no tag and no unit, as in value<3", s->name);
    *value = find_listed(m, s, "value");
    return 0;
}

static int measure_replica(const struct tc_metrics *m, const struct selector *s, const struct condition *c,
                           double *value, struct tc_error *err)
{
    static const char tag[] = "replica:";
    double node = TC_NODE_NONE;
    const char *end = strncmp(s->tags, tag, strlen(tag)) == 0 ? parse_decimal(s->tags + strlen(tag), &node) : NULL;
    if (s->tags[0] && (!end || *end || strchr(s->tags, '.') || node >= TC_REPLICAS_MAX))
        return tc_error_set(err, TC_EUSAGE, "threshold metric %s{%s}: expected {replica:0}, another number, or no tag",
                            s->name, s->tags);
    *value = tc_metrics_measure_replicas(m, s->id, c->statistic, (uint32_t)node);
    return 0;
}

static int measure_scalar(const struct tc_metrics *m, const struct selector *s, const struct condition *c,
                          double *value, struct tc_error *err)
{
    const struct tc_metric_row *row = &tc_metric_rows[s->id];
    struct part part = {0};
    if (c->kind != STAT_NAMED || !(row->statistics & tc_metric_statistic(c->statistic))) {
        char known[64];
        struct tc_text t = tc_text_begin(known, sizeof known);
        tc_metric_add_statistics(&t, row);
        return tc_error_set(err, TC_EUSAGE, "threshold on %s: it has no statistic \"%s\"; use %s", s->name,
                            c->kind == STAT_NAMED ? c->statistic : "p(N)", known);
    }
    if (row->tags != TC_TAGS_REPLICA && parse_part(s, &part, err) < 0)
        return TC_EUSAGE;
    if (tc_metric_is_time(row) != c->is_time)
        return tc_error_set(err, TC_EUSAGE,
                            c->is_time ? "threshold on %s: it is no time and takes no unit"
                                       : "threshold on %s: a time needs a unit, e.g. value<2s",
                            s->name);
    if (row->source == TC_FROM_REPLICAS)
        return measure_replica(m, s, c, value, err);
    const int phase = part.first == part.last ? part.first : TC_RUN_PHASE_COUNT;
    *value = !has_data(m, row->source, &part)   ? (double)NAN
             : row->source == TC_FROM_PROCESSES ? tc_metrics_measure_resource(m, s->id, phase)
             : row->tags == TC_TAGS_PHASE_KIND  ? measure_messages(m, s->id, &part)
                                                : find_listed(m, s, c->statistic);
    return 0;
}

static int measure(const struct tc_metrics *m, struct selector *s, const struct condition *c, double *value,
                   struct tc_error *err)
{
    const struct tc_metric_row *row = tc_metric_find(s->name);
    const bool has_bytes = row && strcmp(row->unit, "bytes") == 0;
    if (row && (has_bytes ? c->is_time : c->is_size))
        return tc_error_set(err, TC_EUSAGE, "threshold on %s: %s", s->name,
                            has_bytes ? "it is no time; expected a size, e.g. value<20MB" : "it is no size in bytes");
    if (row && row->statistics) {
        s->id = (enum tc_metric_id)(row - tc_metric_rows);
        return row->statistics == TC_STATISTICS_TIMES ? measure_histogram(m, s, c, value, err)
                                                      : measure_scalar(m, s, c, value, err);
    }
    if (is_own_measure(m->protocol, s->name))
        return measure_own(m, s, c, value, err);
    char names[TC_ERROR_TEXT_MAX];
    struct tc_text t = tc_text_begin(names, sizeof names);
    for (size_t i = 0; i < TC_METRIC_COUNT; i++)
        if (tc_metric_rows[i].statistics)
            tc_text_add(&t, "%s%s", t.len ? ", " : "", tc_metric_rows[i].name);
    return tc_error_set(err, TC_EUSAGE, "threshold metric \"%s\" %s; there are: %s", s->name,
                        row ? "is only served by --metrics" : "does not exist", names);
}

int tc_metrics_threshold(const struct tc_metrics *m, const char *metric, const char *condition, bool *met,
                         double *value, struct tc_error *err)
{
    struct selector selector;
    struct condition parsed;
    *met = false;
    *value = 0;
    int status = parse_selector(metric, &selector, err);
    if (status == 0)
        status = parse_condition(condition, &parsed, err);
    if (status != 0)
        return status;
    status = measure(m, &selector, &parsed, value, err);
    *met = status == 0 && !isnan(*value) && compare_value(*value, parsed.op, parsed.bound);
    return status;
}

enum tc_basis tc_metrics_threshold_basis(const struct tc_metrics *m, const char *metric, const char *condition,
                                         double value)
{
    struct selector selector;
    struct condition parsed;
    if (isnan(value) || parse_selector(metric, &selector, NULL) != 0 || parse_condition(condition, &parsed, NULL) != 0)
        return tc_metrics_basis(m, "", "", "", 0);
    const char *unit = strcmp(parsed.statistic, "rate") == 0                      ? "1/s"
                       : parsed.is_time && strcmp(parsed.statistic, "count") != 0 ? "ns"
                                                                                  : "";
    return tc_metrics_basis(m, selector.name, selector.tags, unit, value);
}
