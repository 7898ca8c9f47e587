/* metrics.tsv and the tables of the plots. A series without data has no table. */
#include "oracles/facts/usage.h"
#include "proxy/base/names.h"
#include "proxy/base/order.h"
#include "recorder_parts.h"
#include "reports/replica_names.h"
#include "window_parts.h"

#include <stdlib.h>

#define LATENCY_DECISIONS 100u  /* decisions for each point of the latency plot, if they occur within a second */
#define BINS_MAX          1000u /* rows of one series; more would only slow the picture down */
#define RARE_ROWS         12u   /* least number of rows for a run with rare decisions */

static void write_table(struct tc_recorder *r, const char *name, struct tc_buf *table)
{
    struct tc_error err = {0};
    if (table->len > 0 || table->failed)
        tc_out_file(r->dir, name, table, &err);
    tc_recorder_note_error(r, &err);
    tc_buf_free(table);
}

static void write_metrics(struct tc_recorder *r, const struct tc_metrics *m)
{
    struct tc_buf t = {0};
    size_t count = 0;
    const struct tc_metric *all = tc_metrics_all(m, &count);
    tc_buf_add(&t, "metric\ttags\tstatistic\tvalue\tunit\n");
    for (size_t i = 0; i < count; i++) {
        tc_buf_escape(&t, TC_ESCAPE_TSV, all[i].name);
        tc_buf_add(&t, "\t");
        tc_buf_escape(&t, TC_ESCAPE_TSV, all[i].tags);
        tc_buf_format(&t, "\t%s\t%.9g\t%s\n", all[i].statistic, all[i].value, all[i].unit);
    }
    write_table(r, "metrics.tsv", &t);
}

static void add_ms(struct tc_buf *t, uint64_t time_ns)
{
    if (time_ns == 0)
        tc_buf_add(t, "\tNaN");
    else
        tc_buf_format(t, "\t%.6f", (double)time_ns / 1e6);
}

static void add_rate(struct tc_buf *t, double rate)
{
    tc_buf_format(t, rate > 0 && rate < 10 ? "\t%.3f" : "\t%.1f", rate);
}

/* The buckets of a row where decisions are rare: each row then covers several decisions, because rows with single
 * decisions show no rate, and separate points no line. At least a second, at most a part of the run; 0 if one bucket
 * has a decision on average, or the run is too short. */
static size_t rare_stride(const struct tc_metrics_bucket *all, size_t count, uint64_t bucket_ns, uint64_t wanted)
{
    const size_t second = bucket_ns > 0 && bucket_ns < TC_SECOND_NS ? TC_SECOND_NS / bucket_ns : 1;
    uint64_t decisions = 0;
    for (size_t i = 0; i < count; i++)
        decisions += all[i].decisions;
    if (decisions == 0 || decisions >= count || count <= 3 * second)
        return 0;
    const size_t seconds = (size_t)(wanted * count / decisions) / second, most = count / second / RARE_ROWS;
    const size_t some = seconds < most ? seconds : most;
    return (some > 1 ? some : 1) * second;
}

/* Merges buckets so that a picture has at most BINS_MAX rows. */
static size_t series_stride(const struct tc_metrics_bucket *all, size_t count, uint64_t bucket_ns)
{
    return tc_max((count + BINS_MAX - 1) / BINS_MAX, rare_stride(all, count, bucket_ns, 3));
}

/* Merges `stride` buckets into one row: counts are added, of percentiles the largest is kept (never better than
 * measured). If less than half a row is left at the end, it is merged into the row before. */
static void write_series(struct tc_recorder *r, const struct tc_metrics *m, uint64_t duration_ns)
{
    struct tc_buf t = {0};
    size_t count = 0;
    uint64_t bucket_ns = 0;
    const struct tc_metrics_bucket *all = tc_metrics_series(m, &count, &bucket_ns);
    const size_t stride = series_stride(all, count, bucket_ns);
    if (count > 0)
        tc_buf_add(&t, "time_s\tdecisions_per_s\toperations_per_s\tp50_ms\tp95_ms\tp99_ms\tmax_ms\tmessages\tbytes\t"
                       "view_changes\n");
    for (size_t i = 0, end = 0; i < count; i = end) {
        struct tc_metrics_bucket sum = {0};
        end = i + stride < count ? i + stride : count;
        if (duration_ns < end * bucket_ns + stride * bucket_ns / 2)
            end = count;
        for (size_t k = i; k < end; k++) {
            sum.decisions += all[k].decisions;
            sum.operations += all[k].operations;
            sum.messages += all[k].messages;
            sum.bytes += all[k].bytes;
            sum.view_changes += all[k].view_changes;
            sum.latency_p50_ns = tc_max(sum.latency_p50_ns, all[k].latency_p50_ns);
            sum.latency_p95_ns = tc_max(sum.latency_p95_ns, all[k].latency_p95_ns);
            sum.latency_p99_ns = tc_max(sum.latency_p99_ns, all[k].latency_p99_ns);
            sum.latency_max_ns = tc_max(sum.latency_max_ns, all[k].latency_max_ns);
        }
        uint64_t span_ns = (end - i) * bucket_ns;
        if (end == count && duration_ns > i * bucket_ns && duration_ns < end * bucket_ns)
            span_ns = duration_ns - i * bucket_ns;
        double span_s = (double)span_ns / 1e9;
        tc_buf_format(&t, "%.3f", (double)i * (double)bucket_ns / 1e9);
        add_rate(&t, (double)sum.decisions / span_s);
        add_rate(&t, (double)sum.operations / span_s);
        add_ms(&t, sum.latency_p50_ns);
        add_ms(&t, sum.latency_p95_ns);
        add_ms(&t, sum.latency_p99_ns);
        add_ms(&t, sum.latency_max_ns);
        tc_buf_format(&t, "\t%llu\t%llu\t%llu\n", (unsigned long long)sum.messages, (unsigned long long)sum.bytes,
                      (unsigned long long)sum.view_changes);
    }
    write_table(r, "plots/series.tsv", &t);
}

/* A number of decisions with about the same latency, from the percentiles of a bucket. */
struct weight {
    double latency_ns, decisions;
};

static int compare_latency(const void *a, const void *b)
{
    double x = ((const struct weight *)a)->latency_ns, y = ((const struct weight *)b)->latency_ns;
    return (x > y) - (x < y);
}

#define SLICES 20u /* points at which a bucket's distribution is read from its percentiles */

/* The latency below which `share` of a bucket's decisions are, interpolated linearly between the known percentiles. */
static double latency_at(const struct tc_metrics_bucket *b, double share)
{
    const double shares[] = {0, 0.5, 0.95, 0.99, 1};
    const double known[] = {(double)b->latency_p50_ns, (double)b->latency_p50_ns, (double)b->latency_p95_ns,
                            (double)b->latency_p99_ns, (double)b->latency_max_ns};
    int i = 1;
    while (i < 4 && share > shares[i])
        i++;
    return known[i - 1] + (known[i] - known[i - 1]) * (share - shares[i - 1]) / (shares[i] - shares[i - 1]);
}

static void add_quantile(struct tc_buf *t, const struct weight *weights, size_t count, double quantile)
{
    double all = 0, seen = 0;
    size_t i = 0;
    for (size_t k = 0; k < count; k++)
        all += weights[k].decisions;
    while (i + 1 < count && seen + weights[i].decisions < quantile * all) {
        seen += weights[i].decisions;
        i++;
    }
    add_ms(t, count > 0 ? (uint64_t)weights[i].latency_ns : 0);
}

/* One row for the buckets from `from` to before `end`. */
static void add_latency_row(struct tc_buf *t, const struct tc_metrics_bucket *all, size_t from, size_t end,
                            uint64_t bucket_ns)
{
    struct weight *weights = malloc((end - from) * SLICES * sizeof *weights);
    uint64_t decisions = 0, max_ns = 0;
    size_t count = 0;
    t->failed |= !weights;
    for (size_t i = from; weights && i < end; i++) {
        decisions += all[i].decisions;
        max_ns = tc_max(max_ns, all[i].latency_max_ns);
        for (unsigned k = 0; all[i].latency_max_ns > 0 && k < SLICES; k++)
            weights[count++] =
                (struct weight){latency_at(&all[i], (k + 0.5) / SLICES), (double)tc_max(all[i].decisions, 1) / SLICES};
    }
    if (count > 0)
        qsort(weights, count, sizeof *weights, compare_latency);
    tc_buf_format(t, "%.3f", (double)(from + end) / 2 * (double)bucket_ns / 1e9);
    add_quantile(t, weights, count, 0.5);
    add_quantile(t, weights, count, 0.95);
    add_quantile(t, weights, count, 0.99);
    add_ms(t, max_ns);
    tc_buf_format(t, "\t%llu\n", (unsigned long long)decisions);
    free(weights);
}

/* A percentile of two decisions is meaningless: buckets are merged up to LATENCY_DECISIONS or one second. */
static void write_latency(struct tc_recorder *r, const struct tc_metrics *m)
{
    struct tc_buf t = {0};
    size_t count = 0;
    uint64_t bucket_ns = 0, decisions = 0, any = 0;
    const struct tc_metrics_bucket *all = tc_metrics_series(m, &count, &bucket_ns);
    size_t from = 0, longest = bucket_ns > 0 && bucket_ns < 1000000000 ? (size_t)(1000000000 / bucket_ns) : 1;
    longest *= (count + longest * BINS_MAX - 1) / (longest * BINS_MAX);
    longest = tc_max(longest, rare_stride(all, count, bucket_ns, 2));
    tc_buf_add(&t, "time_s\tp50_ms\tp95_ms\tp99_ms\tmax_ms\tdecisions\n");
    for (size_t i = 0; i < count; i++) {
        decisions += all[i].decisions;
        any = tc_max(any, all[i].latency_max_ns);
        bool enough = decisions >= LATENCY_DECISIONS && count <= BINS_MAX;
        if (!enough && i + 1 - from < longest && i + 1 < count)
            continue;
        add_latency_row(&t, all, from, i + 1, bucket_ns);
        from = i + 1;
        decisions = 0;
    }
    /* no measurements, no table */
    if (any == 0 && !t.failed)
        tc_buf_free(&t);
    write_table(r, "plots/latency.tsv", &t);
}

/* One block for each replica: a step at each change of view, the last one extended to the end. */
static void write_views(struct tc_recorder *r, const struct tc_metrics *m, uint64_t end_ns)
{
    struct tc_buf t = {0};
    size_t count = 0;
    const struct tc_metrics_view_step *all = tc_metrics_views(m, &count);
    for (uint32_t node = 0; node < TC_REPLICAS_MAX; node++) {
        size_t mine = 0, written = 0;
        uint64_t last_view = 0, shown = UINT64_MAX;
        for (size_t i = 0; i < count; i++)
            mine += all[i].node == node && all[i].active;
        size_t stride = mine / BINS_MAX + 1;
        for (size_t i = 0; i < count; i++) {
            if (all[i].node != node || !all[i].active)
                continue;
            if (written == 0)
                tc_buf_format(&t, "%s\"replica %u\"\tview\n", t.len ? "\n\n" : "", node);
            last_view = all[i].view;
            if (written++ % stride == 0) {
                tc_buf_format(&t, "%.6f\t%llu\n", (double)all[i].time_ns / 1e9, (unsigned long long)last_view);
                shown = last_view;
            }
        }
        if (shown != UINT64_MAX)
            tc_buf_format(&t, "%.6f\t%llu\n", (double)end_ns / 1e9, (unsigned long long)last_view);
    }
    write_table(r, "plots/views.tsv", &t);
}

/* One block of "milliseconds, share of the samples at or below". */
static void add_distribution(struct tc_buf *t, const char *name, const struct tc_histogram *h)
{
    uint64_t seen = 0;
    if (!h || h->count == 0)
        return;
    tc_buf_format(t, "%s\"%s (%llu)\"\tshare\n", t->len ? "\n\n" : "", name, (unsigned long long)h->count);
    tc_buf_format(t, "%.6f\t0\n", (double)h->min_ns / 1e6);
    uint32_t used = 0, stride = 1;
    for (uint32_t i = 0; i < TC_HISTOGRAM_BUCKETS; i++)
        used += h->counts[i] > 0;
    stride += used / BINS_MAX;
    used = 0;
    for (uint32_t i = 0; i < TC_HISTOGRAM_BUCKETS; i++) {
        if (h->counts[i] == 0)
            continue;
        seen += h->counts[i];
        if (used++ % stride == 0 || seen == h->count)
            tc_buf_format(t, "%.6f\t%.6f\n", (double)tc_max(tc_histogram_bucket_ns(i), h->min_ns) / 1e6,
                          (double)seen / (double)h->count);
    }
}

static void write_distributions(struct tc_recorder *r, const struct tc_metrics *m)
{
    struct tc_buf latency = {0}, quorum = {0};
    for (int phase = TC_RUN_BEFORE; phase < TC_RUN_ENDED; phase++)
        add_distribution(&latency, tc_run_phase_name(phase), tc_metrics_latency(m, phase));
    write_table(r, "plots/latency_cdf.tsv", &latency);
    for (int phase = TC_PHASE_PREPARE; phase < TC_PHASE_COUNT; phase++)
        add_distribution(&quorum, tc_protocol_phase_name(r->window->protocol, phase), tc_metrics_quorum_time(m, phase));
    write_table(r, "plots/quorum.tsv", &quorum);
}

/* One block for each replica with samples. A replica that is down leaves a gap. */
static void write_usage(struct tc_recorder *r, const struct tc_usage *usage, enum tc_resource resource,
                        const char *name)
{
    struct tc_buf t = {0};
    const bool is_count = resource == TC_RESOURCE_FILES;
    for (uint32_t node = 0; usage && node < usage->n; node++) {
        if (usage->ranges[node][resource][TC_RUN_PHASE_COUNT].peak == 0)
            continue;
        char number[8];
        tc_buf_format(&t, "%s\"%s%s\"\t%s\n", t.len ? "\n\n" : "", tc_names_current() ? "" : "replica ",
                      tc_names_node(tc_names_current(), node, number), is_count ? "files" : "MB");
        for (uint32_t row = 0; row < usage->row_count; row++) {
            const struct tc_usage_sample *sample = &tc_usage_row(usage, row)[node];
            tc_buf_format(&t, "%.3f\t", (double)usage->times_ns[row] / 1e9);
            if (sample->pid && sample->of[resource] != TC_USAGE_UNKNOWN)
                tc_buf_format(&t, "%.7g\n", (double)sample->of[resource] / (is_count ? 1 : 1e6));
            else
                tc_buf_add(&t, "NaN\n");
        }
    }
    write_table(r, name, &t);
}

void tc_tables_write(struct tc_recorder *r, const struct tc_report_input *input)
{
    if (!input->metrics)
        return;
    write_metrics(r, input->metrics);
    write_series(r, input->metrics, input->info->duration_ns);
    write_latency(r, input->metrics);
    write_views(r, input->metrics, input->info->duration_ns);
    write_distributions(r, input->metrics);
    write_usage(r, tc_metrics_usage(input->metrics), TC_RESOURCE_MEMORY, "plots/memory.tsv");
    write_usage(r, tc_metrics_usage(input->metrics), TC_RESOURCE_FILES, "plots/files.tsv");
    write_usage(r, tc_metrics_usage(input->metrics), TC_RESOURCE_DISK, "plots/disk.tsv");
}
