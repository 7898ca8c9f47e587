/* Compares what the detectors named with the labels, and writes the tables. */
#include "score.h"

#include "proxy/base/nodeset.h"
#include "reports/csv.h"
#include "reports/document/write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const detector_names[TC_SCORE_DETECTOR_COUNT] = {
#define TC_SCORE_DETECTOR_NAME(id, name) name,
    TC_SCORE_DETECTORS(TC_SCORE_DETECTOR_NAME)
#undef TC_SCORE_DETECTOR_NAME
};

/* identifier, column of scores.csv, heading on the terminal or NULL, unit there */
#define FIGURE_TABLE(X)                                                                                                \
    X(RUNS, "runs", NULL, "")                                                                                          \
    X(WINDOWS, "windows", NULL, "")                                                                                    \
    X(TRAITORS, "traitors", NULL, "")                                                                                  \
    X(PRECISION, "precision_percent", "precision", " %")                                                               \
    X(RECALL, "recall_percent", "recall", " %")                                                                        \
    X(COVERAGE, "coverage_percent", "coverage", " %")                                                                  \
    X(DELAY, "delay_s", "delay", " s")                                                                                 \
    X(FALSE_ALARMS, "false_alarms_percent", "false alarms", " %")                                                      \
    X(PER_HOUR, "false_alarms_per_hour", "per hour", "")

enum figure {
#define FIGURE_ID(id, column, heading, unit) id,
    FIGURE_TABLE(FIGURE_ID)
#undef FIGURE_ID
        FIGURE_COUNT
};

static const struct {
    const char *column, *heading, *unit;
} figures[FIGURE_COUNT] = {
#define FIGURE_ROW(id, column, heading, unit) {column, heading, unit},
    FIGURE_TABLE(FIGURE_ROW)
#undef FIGURE_ROW
};

/* Of one detector in some runs. A naming is one replica in one window. */
struct tally {
    double windows, seconds, traitors, found, delays_s;
    double namings, right, labels, covered;
    double false_windows, false_alarms; /* windows with a wrong naming; wrong namings that are new in their window */
};

/* Runs that lie side by side. */
struct group {
    const struct tc_score_run *runs;
    size_t count;
    double of[TC_SCORE_DETECTOR_COUNT][FIGURE_COUNT]; /* NaN: not known */
};

/* A replica is correct until its first label. It is found if it is named from then on, and no later than one window
 * after its last label. */
static void count_replica(const struct tc_score_run *run, int detector, uint32_t replica, struct tally *t)
{
    size_t first = run->window_count, last = 0;
    bool was_named = false, is_found = false;
    for (size_t k = 0; k < run->window_count; k++) {
        if (tc_nodeset_has(&run->windows[k].labelled, replica)) {
            first = k < first ? k : first;
            last = k;
        }
    }
    t->traitors += first < run->window_count;
    for (size_t k = 0; k < run->window_count; k++) {
        const struct tc_score_window *w = &run->windows[k];
        const bool is_named = tc_nodeset_has(&w->named[detector], replica);
        const bool is_labelled = tc_nodeset_has(&w->labelled, replica);
        t->namings += is_named;
        t->right += is_named && k >= first;
        t->labels += is_labelled;
        t->covered += is_labelled && is_named;
        t->false_alarms += is_named && !was_named && k < first;
        was_named = is_named;
        if (is_named && !is_found && k >= first && k <= last + 1) {
            is_found = true;
            t->delays_s += w->end_s - run->windows[first].begin_s;
        }
    }
    t->found += is_found;
}

static void count_run(const struct tc_score_run *run, int detector, struct tally *t)
{
    struct tc_nodeset traitors = {0};
    for (uint32_t i = 0; i < run->n; i++)
        count_replica(run, detector, i, t);
    for (const struct tc_score_window *w = run->windows; w < run->windows + run->window_count; w++) {
        bool is_false = false;
        for (uint32_t i = 0; i < run->n; i++) {
            if (tc_nodeset_has(&w->labelled, i))
                tc_nodeset_add(&traitors, i);
            is_false |= tc_nodeset_has(&w->named[detector], i) && !tc_nodeset_has(&traitors, i);
        }
        t->windows++;
        t->seconds += w->end_s - w->begin_s;
        t->false_windows += is_false;
    }
}

static double divide(double part, double whole)
{
    return whole > 0 ? part / whole : NAN;
}

static struct group score_group(const struct tc_score_run *runs, size_t count)
{
    struct group g = {.runs = runs, .count = count};
    for (int d = 0; d < TC_SCORE_DETECTOR_COUNT; d++) {
        struct tally t = {0};
        double *of = g.of[d];
        bool is_judged = true;
        for (size_t r = 0; r < count; r++) {
            count_run(&runs[r], d, &t);
            is_judged &= runs[r].is_judged[d];
        }
        of[RUNS] = (double)count;
        of[WINDOWS] = t.windows;
        of[TRAITORS] = t.traitors;
        of[PRECISION] = divide(100 * t.right, t.namings);
        of[RECALL] = divide(100 * t.found, t.traitors);
        of[COVERAGE] = divide(100 * t.covered, t.labels);
        of[DELAY] = divide(t.delays_s, t.found);
        of[FALSE_ALARMS] = divide(100 * t.false_windows, t.windows);
        of[PER_HOUR] = divide(3600 * t.false_alarms, t.seconds);
        for (int f = PRECISION; !is_judged && f < FIGURE_COUNT; f++)
            of[f] = NAN;
    }
    return g;
}

struct writer {
    struct tc_doc *root;
    struct tc_buf *csv;
    int detectors; /* the first so many are shown */
};

/* A share that is neither none nor all is not rounded to look so. */
static void add_cell(struct tc_doc *row, double value, enum figure figure)
{
    char text[48] = "-";
    if (*figures[figure].unit && figure != DELAY && value > 0 && value < 100)
        value = tc_smaller(99.9, tc_larger(0.1, value));
    if (!isnan(value))
        snprintf(text, sizeof text, "%.*f%s", figure == PER_HOUR && value >= 10 ? 0 : 1, value, figures[figure].unit);
    tc_doc_cell(row, text);
}

static void add_csv_rows(struct writer *w, const struct group *g, const char *name)
{
    for (int d = 0; d < w->detectors; d++) {
        tc_buf_add(w->csv, g->runs->has_traitors ? "attacks," : "controls,");
        tc_csv_add_text(w->csv, name);
        tc_buf_format(w->csv, ",%s", detector_names[d]);
        for (int f = 0; f < FIGURE_COUNT; f++) {
            tc_buf_add(w->csv, ",");
            tc_csv_add_number(w->csv, g->of[d][f]);
        }
        tc_buf_add(w->csv, "\n");
    }
}

static void add_column(struct tc_doc *table, const char *name)
{
    tc_doc_column(table, &(struct tc_column){.name = name, .is_number = true, .width = 12});
}

static void add_totals(struct writer *w, const struct group *g)
{
    const bool has_traitors = g->runs->has_traitors;
    const int first = has_traitors ? PRECISION : FALSE_ALARMS;
    struct tc_doc *heading = tc_doc_add(w->root, TC_DOC_HEADING,
                                        has_traitors ? "Runs with traitors" : "Controls, or runs without a traitor");
    tc_doc_format(heading, ": %zu, with %.0f windows", g->count, g->of[0][WINDOWS]);
    if (has_traitors)
        tc_doc_format(heading, " and %.0f traitor%s", g->of[0][TRAITORS], g->of[0][TRAITORS] > 1 ? "s" : "");
    struct tc_doc *table = tc_doc_table(w->root, &(struct tc_column){.name = "detector", .width = 11}, 1);
    for (int f = first; f < FIGURE_COUNT; f++)
        add_column(table, figures[f].heading);
    for (int d = 0; d < w->detectors; d++) {
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, detector_names[d]);
        for (int f = first; f < FIGURE_COUNT; f++)
            add_cell(row, g->of[d][f], (enum figure)f);
    }
    tc_doc_add(w->root, TC_DOC_GAP, NULL);
    add_csv_rows(w, g, "");
}

static void add_cases(struct writer *w, const struct group *all)
{
    const enum figure shown = all->runs->has_traitors ? RECALL : FALSE_ALARMS;
    struct tc_doc *table = tc_doc_table(w->root, NULL, 0);
    table->indent = 1;
    for (int d = 0; d < w->detectors; d++)
        add_column(table, detector_names[d]);
    tc_doc_column(table,
                  &(struct tc_column){.name = shown == RECALL ? "recall by case" : "false alarms by case", .gap = 2});
    for (size_t first = 0, end = 0; first < all->count; first = end) {
        while (end < all->count && strcmp(all->runs[end].name, all->runs[first].name) == 0)
            end++;
        const struct group g = score_group(&all->runs[first], end - first);
        struct tc_doc *row = tc_doc_row(table);
        for (int d = 0; d < w->detectors; d++)
            add_cell(row, g.of[d][shown], shown);
        tc_doc_cell(row, g.runs->name);
        add_csv_rows(w, &g, g.runs->name);
    }
    tc_doc_add(w->root, TC_DOC_GAP, NULL);
}

static int compare_runs(const void *one, const void *other)
{
    const struct tc_score_run *a = one, *b = other;
    return a->has_traitors != b->has_traitors ? b->has_traitors - a->has_traitors : strcmp(a->name, b->name);
}

static void add_notes(const struct tc_scores *s, struct tc_doc *root)
{
    struct tc_doc *notes = tc_doc_pairs(root, 8);
    notes->indent = 0;
    size_t untrained = 0;
    for (size_t r = 0; r < s->run_count; r++)
        untrained += !s->runs[r].is_judged[TC_SCORE_LOGISTIC];
    if (untrained > 0)
        tc_doc_pair(notes, "note",
                    "logistic is trained on other attacks with other seeds: give it runs of two attacks, "
                    "each with the same two seeds or more");
    for (size_t r = 0; r < s->run_count; r++) {
        if (s->runs[r].note[0]) {
            tc_doc_pair(notes, "note", s->runs[r].note);
            break;
        }
    }
    if (s->unlabelled > 0)
        tc_doc_format(tc_doc_pair(notes, "note", NULL), "runs that are left out, because their labels are empty: %zu",
                      s->unlabelled);
}

int tc_scores_write(struct tc_scores *s, struct tc_buf *terminal, struct tc_buf *csv, struct tc_error *err)
{
    struct tc_document document;
    struct writer w = {tc_doc_begin(&document, "scores"), csv,
                       s->has_command ? TC_SCORE_DETECTOR_COUNT : TC_SCORE_COMMAND};
    if (s->run_count > 0)
        qsort(s->runs, s->run_count, sizeof *s->runs, compare_runs);
    tc_buf_add(csv, "group,case,detector");
    for (int f = 0; f < FIGURE_COUNT; f++)
        tc_buf_format(csv, ",%s", figures[f].column);
    tc_buf_add(csv, "\n");
    for (size_t first = 0, end = 0; first < s->run_count; first = end) {
        while (end < s->run_count && s->runs[end].has_traitors == s->runs[first].has_traitors)
            end++;
        const struct group all = score_group(&s->runs[first], end - first);
        add_totals(&w, &all);
        add_cases(&w, &all);
    }
    add_notes(s, w.root);
    tc_doc_terminal(&document, false, terminal);
    tc_doc_free(&document);
    return terminal->failed || csv->failed ? tc_error_set(err, TC_EMEMORY, "no memory for the scores") : 0;
}
