/* turncoat help metrics, turncoat help decision_latency: the rows of the table of metrics. */
#include "help_metrics.h"
#include "option.h"
#include "oracles/metrics/table.h"

#include <stdio.h>
#include <string.h>

#define INDENT 24
#define WIDTH  120

static void print_metric(const struct tc_metric_row *row)
{
    char line[200];
    printf("%-*s", INDENT, row->name);
    tc_print_folded(row->text, INDENT, WIDTH);
    if (row->statistics) {
        struct tc_text t = tc_text_begin(line, sizeof line);
        tc_metric_add_statistics(&t, row);
        tc_text_add(&t, "%s", row->tags != TC_TAGS_NONE ? "; tags: " : "");
        tc_metric_add_tags(&t, row);
        printf("%*sthresholds: %s\n", INDENT, "", line);
    }
    if (row->served) {
        struct tc_text t = tc_text_begin(line, sizeof line);
        tc_metric_add_series(&t, row);
        if (row->labels[0])
            tc_text_add(&t, "{%s}", row->labels);
        printf("%*s--metrics:  %s\n", INDENT, "", line);
    }
}

bool tc_help_metrics(const char *name)
{
    const bool wants_all = strcmp(name, "metrics") == 0 || strcmp(name, "metric") == 0;
    const bool wants_bounded = strcmp(name, "thresholds") == 0;
    bool is_found = false;
    for (size_t i = 0; i < TC_METRIC_COUNT; i++) {
        const struct tc_metric_row *row = &tc_metric_rows[i];
        char series[96];
        struct tc_text t = tc_text_begin(series, sizeof series);
        tc_metric_add_series(&t, row);
        if (wants_all || (wants_bounded && row->statistics) || strcmp(name, row->name) == 0 ||
            (row->served && strcmp(name, series) == 0)) {
            print_metric(row);
            is_found = true;
        }
    }
    return is_found;
}
