/* How latency and throughput of each scenario changed from run to run. The scale of each curve begins at 0, so that
 * small differences look small. */
#include "index.h"

#include "proxy/base/order.h"
#include "proxy/base/worlds.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH  220
#define HEIGHT 44
#define MARGIN 5

struct point {
    double value; /* negative: not measured */
    bool failed;
};

/* The runs of one scenario that can be compared. */
struct trend {
    const json_t *newest;
    struct point latency[TC_INDEX_POINTS_MAX], rate[TC_INDEX_POINTS_MAX]; /* the newest first */
    size_t count;
    unsigned runs;
};

static bool is_same(const json_t *a, const json_t *b, const char *member)
{
    return tc_json_is(a, member, tc_json_string(b, member));
}

/* NULL if there is no room for another. */
static struct trend *find_trend(struct trend *trends, size_t *count, const json_t *entry)
{
    static const char *const equal[] = {"name", "protocol", "world", "attack", "args", "bug", "program"};
    for (size_t i = 0; i < *count; i++) {
        size_t k = 0;
        while (k < sizeof equal / sizeof *equal && is_same(trends[i].newest, entry, equal[k]))
            k++;
        if (k == sizeof equal / sizeof *equal)
            return &trends[i];
    }
    if (*count == TC_INDEX_TRENDS_MAX)
        return NULL;
    trends[*count].newest = entry;
    return &trends[(*count)++];
}

/* An error or an interrupt ends a run at any time: its values cannot be compared. */
static bool is_comparable(const json_t *entry)
{
    const char *verdict = tc_json_string(entry, "verdict");
    return tc_json_has(entry, "rate") && strcmp(verdict, "error") != 0 && strcmp(verdict, "interrupted") != 0;
}

static size_t collect_trends(const struct tc_index_runs *runs, struct trend *trends, unsigned *lost)
{
    size_t count = 0;
    TC_JSON_EACH (entry, runs->list) {
        if (!is_comparable(entry))
            continue;
        struct trend *t = find_trend(trends, &count, entry);
        *lost += !t;
        if (!t)
            continue;
        t->runs++;
        if (t->count == TC_INDEX_POINTS_MAX)
            continue;
        const bool failed = tc_json_integer(entry, "exit") != 0;
        const double latency = tc_json_has(entry, "latency_ns") ? tc_json_number(entry, "latency_ns") : -1;
        t->latency[t->count] = (struct point){latency, failed};
        t->rate[t->count++] = (struct point){tc_json_number(entry, "rate"), failed};
    }
    return count;
}

/* The median of the measured values; negative if there are none. */
static double find_median(const struct point *points, size_t count)
{
    double values[TC_INDEX_POINTS_MAX];
    size_t measured = 0;
    for (size_t i = 0; i < count; i++)
        if (points[i].value >= 0)
            values[measured++] = points[i].value;
    if (measured == 0)
        return -1;
    qsort(values, measured, sizeof *values, tc_compare_doubles);
    return values[measured / 2];
}

static void add_value(struct tc_buf *out, double value, const char *unit)
{
    if (value < 0)
        tc_buf_add(out, "–");
    else if (*unit)
        tc_buf_value(out, value, unit);
    else if (value < 9.95)
        tc_buf_format(out, "%.1f", value);
    else
        tc_buf_count(out, (uint64_t)value);
}

/* The curve from the oldest run to the newest. Runs that failed are dots. */
static void add_curve(struct tc_buf *out, const struct point *points, size_t count)
{
    TC_AUTO(tc_buf) dots = {0};
    double top = 0;
    bool begun = false;
    for (size_t i = 0; i < count; i++)
        top = points[i].value > top ? points[i].value : top;
    tc_buf_format(out,
                  "<svg viewBox=\"0 0 %d %d\" aria-hidden=\"true\"><path class=\"axis\" d=\"M0 %d.5H%d\"/><path d=\"",
                  WIDTH, HEIGHT, HEIGHT - MARGIN, WIDTH);
    for (size_t i = count; i-- > 0;) {
        if (points[i].value < 0)
            continue;
        const double x = MARGIN + (double)(count - 1 - i) * (WIDTH - 2 * MARGIN) / (double)(count - 1),
                     y = HEIGHT - MARGIN - points[i].value / (top > 0 ? top : 1) * (HEIGHT - 2 * MARGIN);
        tc_buf_format(out, "%s%.1f %.1f", begun ? "L" : "M", x, y);
        begun = true;
        if (points[i].failed || i == 0)
            tc_buf_format(&dots, "<circle%s cx=\"%.1f\" cy=\"%.1f\" r=\"3\"/>",
                          points[i].failed ? " class=\"bad\"" : "", x, y);
    }
    tc_buf_add(out, "\"/>");
    tc_buf_add(out, tc_buf_get(&dots));
    tc_buf_add(out, "</svg>");
}

static void add_curve_cell(struct tc_doc *row, const struct point *points, size_t count, const char *unit)
{
    struct tc_doc *cell = tc_doc_styled(row, TC_DOC_CELL, "curve", NULL);
    add_curve(tc_doc_drawing(cell), points, count);
    struct tc_doc *values = tc_doc_add(cell, TC_DOC_SPAN, NULL);
    add_value(tc_doc_buf(tc_doc_add(values, TC_DOC_STRONG, NULL)), points[0].value, unit);
    add_value(tc_doc_buf(tc_doc_add(values, TC_DOC_SMALL, "before ")), find_median(points + 1, count - 1), unit);
}

static void add_trend(struct tc_doc *row, const struct trend *t)
{
    const char *name = tc_json_string(t->newest, "name"), *protocol = tc_json_string(t->newest, "protocol");
    tc_doc_attribute(row, "data-name", name);
    tc_doc_attribute(row, "data-protocol", protocol);
    struct tc_doc *cell = tc_doc_styled(row, TC_DOC_CELL, "name", name);
    tc_index_add_setting(cell, t->newest);
    tc_doc_addf(cell, TC_DOC_SMALL, "%s, %s", protocol, tc_world_label(tc_json_string(t->newest, "world")));
    tc_doc_cell_count(row, t->runs);
    add_curve_cell(row, t->latency, t->count, "ns");
    add_curve_cell(row, t->rate, t->count, "");
}

/* Adds the section, and returns its table. `lost` runs are in no trend. */
static struct tc_doc *begin_trends(struct tc_doc *root, unsigned lost)
{
    static const struct tc_column columns[] = {
        {.name = "scenario"}, {.name = "runs", .is_number = true}, {.name = "latency"}, {.name = "decisions/s"}};
    struct tc_doc *section = tc_doc_section(root, "trends", "Trends");
    struct tc_doc *lead = tc_doc_page_lead(section, NULL);
    tc_doc_format(lead,
                  "The newest %u runs of each scenario, the oldest on the left: median time to a decision, and "
                  "decisions per second, while the attack runs. The number is the newest run's; ",
                  TC_INDEX_POINTS_MAX);
    tc_doc_add(lead, TC_DOC_EMPHASIS, "before");
    tc_doc_text(lead, " is the median of the others. A red dot is a run that failed.");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    if (lost > 0)
        tc_doc_addf(section, TC_DOC_PARAGRAPH, "%u runs of further scenarios have no curve here.", lost)->class =
            "note";
    return table;
}

bool tc_index_trends(struct tc_doc *root, const struct tc_index_runs *runs)
{
    struct tc_doc *table = NULL;
    unsigned lost = 0;
    struct trend *trends = calloc(TC_INDEX_TRENDS_MAX, sizeof *trends);
    if (!trends) {
        tc_doc_fail(root);
        return false;
    }
    const size_t count = collect_trends(runs, trends, &lost);
    for (size_t i = 0; i < count; i++) {
        if (trends[i].count < 2)
            continue;
        if (!table)
            table = begin_trends(root, lost);
        add_trend(tc_doc_row(table), &trends[i]);
    }
    free(trends);
    return table != NULL;
}
