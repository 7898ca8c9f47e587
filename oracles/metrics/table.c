#include "table.h"

#include <string.h>

enum {
    NONE = TC_STATISTICS_NONE,
    TIMES = TC_STATISTICS_TIMES,
    COUNT = TC_STATISTICS_COUNT,
    RATE = TC_STATISTICS_RATE,
    VALUE = TC_STATISTICS_VALUE,
    MAX = TC_STATISTICS_MAX
};

const struct tc_metric_row tc_metric_rows[TC_METRIC_COUNT] = {
#define TC_METRIC(id, name, unit, statistics, tags, source, served, labels, text)                                      \
    {name, unit, statistics, TC_TAGS_##tags, TC_FROM_##source, TC_SERVED_##served, labels, text},
#include "metrics.def"
#undef TC_METRIC
};

static const struct {
    unsigned bit;
    const char *name;
} statistics[] = {
    {TIMES, "p(N), avg, min, med, max, count"}, {COUNT, "count"}, {RATE, "rate"}, {VALUE, "value"}, {MAX, "max"}};

const struct tc_metric_row *tc_metric_find(const char *name)
{
    for (size_t i = 0; i < TC_METRIC_COUNT; i++)
        if (strcmp(tc_metric_rows[i].name, name) == 0)
            return &tc_metric_rows[i];
    return NULL;
}

bool tc_metric_is_time(const struct tc_metric_row *row)
{
    return strcmp(row->unit, "ns") == 0;
}

unsigned tc_metric_statistic(const char *name)
{
    for (size_t i = 0; i < sizeof statistics / sizeof *statistics; i++)
        if (strcmp(statistics[i].name, name) == 0)
            return statistics[i].bit;
    return 0;
}

void tc_metric_add_statistics(struct tc_text *t, const struct tc_metric_row *row)
{
    for (size_t i = 0, added = 0; i < sizeof statistics / sizeof *statistics; i++)
        if (row->statistics & statistics[i].bit)
            tc_text_add(t, "%s%s", added++ ? ", " : "", statistics[i].name);
}

void tc_metric_add_tags(struct tc_text *t, const struct tc_metric_row *row)
{
    static const char *const names[] = {[TC_TAGS_NONE] = "",
                                        [TC_TAGS_PHASE] = "phase",
                                        [TC_TAGS_PHASE_KIND] = "phase, kind",
                                        [TC_TAGS_VOTE] = "vote",
                                        [TC_TAGS_REPLICA] = "replica"};
    tc_text_add(t, "%s", names[row->tags]);
}

void tc_metric_add_series(struct tc_text *t, const struct tc_metric_row *row)
{
    tc_text_add(t, "turncoat_%s%s%s", row->name, tc_metric_is_time(row) ? "_seconds" : "",
                row->served == TC_SERVED_COUNTER ? "_total" : "");
}
