/* Reads windows.csv, and the answers of the user's command. Both are untrusted.
 * reference/manual/catalogue/windows.md lists the columns, and 'turncoat help scores' the forms of an answer. */
#include "score.h"

#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"
#include "reports/csv.h"
#include "reports/out.h"
#include "reports/record/labels.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The texts, then the numbers; the features follow. */
enum column { CASE, ATTACK, RUN, WINDOW, BEGIN, END, REPLICA, LABEL, FEATURES, COLUMNS = FEATURES + TC_FEATURE_COUNT };

/* Rows are collected up to the next header, and then sorted. */
struct row {
    uint64_t key; /* a hash of case, attack and run */
    size_t texts; /* where these three begin in reader.texts */
    uint64_t line;
    uint64_t first_line;    /* of all rows with this key */
    uint32_t copy;          /* earlier rows with this key, window and replica: a run may have been made twice */
    double values[COLUMNS]; /* from WINDOW on */
};

struct reader {
    struct tc_scores *scores;
    struct tc_csv csv;
    int at[COLUMNS]; /* the field of each column */
    struct row *rows;
    size_t row_count;
    struct tc_buf texts;      /* each ends with a NUL */
    const double *values;     /* of the row that is being added to its run */
    struct tc_score_run *run; /* the last of `scores`, while it takes rows; else NULL */
    uint32_t replica;         /* the one that would be next in the present window */
};

static const char *get_column_name(int column)
{
    static const char *const names[FEATURES] = {"case",    "attack", "run",     "window",
                                                "begin_s", "end_s",  "replica", "label"};
    return column < FEATURES ? names[column] : tc_feature_columns[column - FEATURES];
}

static int refuse(const struct tc_csv *csv, const char *why, struct tc_error *err)
{
    return tc_error_set(err, TC_EMALFORMED, "%s:%" PRIu64 ": %s", csv->name, csv->line, why);
}

static bool is_whole(double value)
{
    return value >= 0 && !(floor(value) < value);
}

static void free_run(struct tc_score_run *run)
{
    free(run->windows);
    free(run->features);
}

void tc_scores_free(struct tc_scores *s)
{
    for (size_t i = 0; i < s->run_count; i++)
        free_run(&s->runs[i]);
    free(s->runs);
    *s = (struct tc_scores){0};
}

/* Returns the array with room for one more item; its capacity is the next power of two. NULL: it is unchanged. */
static void *grow(void *items, size_t count, size_t size)
{
    return count & (count - 1) ? items : reallocarray(items, count ? 2 * count : 1, size);
}

static int end_window(struct reader *r, struct tc_error *err)
{
    if (r->run->window_count == 1)
        r->run->n = r->replica;
    return r->replica == r->run->n ? 0 : refuse(&r->csv, "expected a row for every replica in each window", err);
}

static int end_run(struct reader *r, struct tc_error *err)
{
    const int status = r->run ? end_window(r, err) : 0;
    if (r->run && r->run->lacks_labels) {
        r->scores->row_count -= r->run->row_count;
        r->scores->run_count--;
        r->scores->unlabelled++;
        free_run(r->run);
    }
    r->run = NULL;
    return status;
}

static int begin_run(struct reader *r, const char *text, struct tc_error *err)
{
    struct tc_scores *s = r->scores;
    if (s->run_count == TC_SCORE_RUNS_MAX)
        return tc_error_set(err, TC_ELIMIT, "%s: expected at most %d runs in all", r->csv.name, TC_SCORE_RUNS_MAX);
    struct tc_score_run *runs = grow(s->runs, s->run_count, sizeof *runs);
    if (!runs)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for its runs", r->csv.name);
    s->runs = runs;
    r->run = memset(&runs[s->run_count++], 0, sizeof *runs);
    char *const texts[] = {r->run->name, r->run->attack, r->run->seed};
    for (int column = CASE; column <= RUN; column++, text += strlen(text) + 1)
        snprintf(texts[column], TC_SCORE_TEXT_MAX, "%s", text);
    return 0;
}

static int begin_window(struct reader *r, struct tc_error *err)
{
    struct tc_score_run *run = r->run;
    const struct tc_score_window *last = run->window_count ? &run->windows[run->window_count - 1] : NULL;
    if (last && end_window(r, err) < 0)
        return TC_EMALFORMED;
    if (last && r->values[BEGIN] < last->end_s)
        return refuse(&r->csv, "expected the windows of a run to be numbered in the order of time", err);
    struct tc_score_window *windows = grow(run->windows, run->window_count, sizeof *windows);
    if (!windows)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for its windows", r->csv.name);
    run->windows = windows;
    windows[run->window_count++] = (struct tc_score_window){
        .index = (uint64_t)r->values[WINDOW], .begin_s = r->values[BEGIN], .end_s = r->values[END]};
    r->replica = 0;
    return 0;
}

static int add_row(struct reader *r, struct tc_error *err)
{
    struct tc_score_run *run = r->run;
    if ((uint64_t)r->values[REPLICA] != r->replica || r->replica == TC_REPLICAS_MAX)
        return refuse(&r->csv, "expected the replicas 0, 1, 2 … once in each window, at most 128", err);
    if (r->scores->row_count++ == TC_SCORE_ROWS_MAX)
        return tc_error_set(err, TC_ELIMIT, "%s: expected at most %d rows in all", r->csv.name, TC_SCORE_ROWS_MAX);
    struct tc_features *features = grow(run->features, run->row_count, sizeof *features);
    if (!features)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for its rows", r->csv.name);
    run->features = features;
    memcpy(features[run->row_count++].of, &r->values[FEATURES], sizeof features->of);
    run->lacks_labels |= isnan(r->values[LABEL]) != 0;
    run->has_traitors |= r->values[LABEL] > 0;
    if (r->values[LABEL] > 0)
        tc_nodeset_add(&run->windows[run->window_count - 1].labelled, r->replica);
    r->replica++;
    return 0;
}

static int read_row(struct reader *r, struct tc_error *err)
{
    struct row row = {.line = r->csv.line, .texts = r->texts.len};
    const double *v = row.values;
    for (int column = WINDOW; column < COLUMNS; column++) {
        if ((size_t)r->at[column] >= r->csv.count)
            return refuse(&r->csv, "the row has fewer fields than the header", err);
        if (tc_csv_number(&r->csv, r->at[column], get_column_name(column), &row.values[column], err) < 0)
            return TC_EMALFORMED;
    }
    if (!is_whole(v[WINDOW]) || !is_whole(v[REPLICA]) || !(v[BEGIN] < v[END]))
        return refuse(&r->csv, "expected whole numbers for window and replica, and begin_s before end_s", err);
    if (!isnan(v[LABEL]) && (!is_whole(v[LABEL]) || v[LABEL] > 1))
        return refuse(&r->csv, "label: expected 0 or 1", err);
    for (int column = CASE; column <= RUN; column++) {
        const char *text = tc_csv_text(&r->csv, r->at[column]);
        row.key = tc_random_mix_text(tc_random_mix(row.key, strlen(text)), text);
        tc_buf_bytes(&r->texts, text, strlen(text) + 1);
    }
    struct row *rows = r->texts.failed ? NULL : grow(r->rows, r->row_count, sizeof *rows);
    if (!rows)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for its rows", r->csv.name);
    r->rows = rows;
    rows[r->row_count++] = row;
    return 0;
}

static int compare_rows(const void *one, const void *other)
{
    const struct row *a = one, *b = other;
    const uint64_t pairs[][2] = {{a->first_line, b->first_line},
                                 {a->key, b->key},
                                 {a->copy, b->copy},
                                 {(uint64_t)a->values[WINDOW], (uint64_t)b->values[WINDOW]},
                                 {(uint64_t)a->values[REPLICA], (uint64_t)b->values[REPLICA]},
                                 {a->line, b->line}};
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        if (pairs[i][0] != pairs[i][1])
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
    return 0;
}

/* Sorts by run, window and replica. Runs keep the order of their first rows. */
static void sort_rows(struct row *rows, size_t count)
{
    qsort(rows, count, sizeof *rows, compare_rows);
    rows->first_line = rows->line;
    for (struct row *row = rows + 1; row < rows + count; row++) {
        const struct row *last = row - 1;
        row->first_line = row->key == last->key ? last->first_line : row->line;
        if (row->key == last->key && (uint64_t)row->values[WINDOW] == (uint64_t)last->values[WINDOW] &&
            (uint64_t)row->values[REPLICA] == (uint64_t)last->values[REPLICA])
            row->copy = last->copy + 1;
    }
    qsort(rows, count, sizeof *rows, compare_rows);
}

/* Makes runs of the collected rows. A repeated row begins another run only at window 0. */
static int add_runs(struct reader *r, struct tc_error *err)
{
    int status = 0;
    if (r->row_count > 0)
        sort_rows(r->rows, r->row_count);
    for (size_t i = 0; status == 0 && i < r->row_count; i++) {
        const struct row *row = &r->rows[i];
        const bool is_first = i == 0 || row->key != row[-1].key || row->copy != row[-1].copy;
        if (is_first && (status = end_run(r, err)) == 0)
            status = begin_run(r, r->texts.data + row->texts, err);
        assert(status != 0 || r->run);
        r->csv.line = row->line;
        r->values = row->values;
        if (status == 0 && is_first && row->copy > 0 && row->values[WINDOW] > 0)
            status = refuse(&r->csv, "an earlier row has the same run, window and replica", err);
        if (status == 0 && (is_first || row->values[WINDOW] > row[-1].values[WINDOW]))
            status = begin_window(r, err);
        if (status == 0)
            status = add_row(r, err);
    }
    r->row_count = 0;
    return status < 0 ? status : end_run(r, err);
}

static int read_header(struct reader *r, struct tc_error *err)
{
    for (int column = 0; column < COLUMNS; column++)
        if ((r->at[column] = tc_csv_find(&r->csv, get_column_name(column))) < 0)
            return tc_error_set(err, TC_EMALFORMED,
                                "%s:%" PRIu64 ": expected the header of " TC_LABELS_FILE ", found no column '%s'",
                                r->csv.name, r->csv.line, get_column_name(column));
    return add_runs(r, err);
}

int tc_scores_parse(struct tc_scores *s, const char *name, struct tc_slice text, struct tc_error *err)
{
    struct reader r = {.scores = s};
    int status = tc_csv_open(&r.csv, name, text, err);
    for (bool is_first = true; status == 0 && (status = tc_csv_next(&r.csv, err)) > 0; is_first = false)
        status = is_first || strcasecmp(tc_csv_text(&r.csv, r.at[WINDOW]), "window") == 0 ? read_header(&r, err)
                                                                                          : read_row(&r, err);
    if (status == 0)
        status = add_runs(&r, err);
    free(r.rows);
    tc_buf_free(&r.texts);
    return status;
}

static int read_file(struct tc_scores *s, const char *path, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    int status = tc_buf_load(&text, path, TC_BUF_MAX, err);
    if (status == TC_ELIMIT)
        status = tc_error_set(err, TC_EUSAGE, "%s: larger than 64 MiB; divide its runs among several files", path);
    if (status == 0)
        status = tc_scores_parse(s, path, (struct tc_slice){(const uint8_t *)tc_buf_get(&text), text.len}, err);
    return status;
}

int tc_scores_read(struct tc_scores *s, const char *path, struct tc_error *err)
{
    TC_AUTO_TREE tree = tc_files_walk(path, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR);
    size_t files = 0;
    int status = tree ? 0 : tc_error_set(err, TC_ENOT_FOUND, "'%s': %s", path, strerror(errno));
    for (const FTSENT *e; status == 0 && (e = fts_read(tree));) {
        const bool is_given = e->fts_level == 0 && e->fts_info != FTS_D && e->fts_info != FTS_DP;
        if (e->fts_info == FTS_NS || e->fts_info == FTS_DNR || e->fts_info == FTS_ERR) {
            status = tc_error_set(err, e->fts_errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", e->fts_path,
                                  strerror(e->fts_errno));
        } else if (is_given || (e->fts_info == FTS_F && strcmp(e->fts_name, TC_LABELS_FILE) == 0)) {
            status = read_file(s, e->fts_path, err);
            files++;
        }
    }
    if (status < 0 || files > 0)
        return status;
    return tc_error_set(err, TC_ENOT_FOUND,
                        "%s: found no " TC_LABELS_FILE
                        " in it. A run writes one if its replicas vote for a few seconds; a gate keeps it with "
                        "--keep-files, a sweep with --verbose",
                        path);
}

void tc_score_run_input(const struct tc_score_run *run, struct tc_buf *out)
{
    tc_labels_add_names(out);
    tc_buf_add(out, "\n");
    for (size_t row = 0; row < run->row_count; row++) {
        const struct tc_score_window *w = &run->windows[row / run->n];
        tc_labels_add_values(out, w->index, w->begin_s, w->end_s, (uint32_t)(row % run->n), &run->features[row]);
        tc_buf_add(out, "\n");
    }
}

static int compare_index(const void *index, const void *window)
{
    const uint64_t a = *(const uint64_t *)index, b = ((const struct tc_score_window *)window)->index;
    return (a > b) - (a < b);
}

/* 1 or 0; -1: the field is no flag. An empty one is 0. */
static int read_flag(const struct tc_csv *csv, int index)
{
    static const char *const words[] = {"0", "1", "0.0", "1.0", "false", "true", "no", "yes", ""};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcasecmp(tc_csv_text(csv, index), words[i]) == 0)
            return (int)(i % 2);
    return -1;
}

/* Whether the command has added this column to those of its input. One without a name holds row numbers. */
static bool is_added(const char *name)
{
    for (int column = WINDOW; column < COLUMNS; column++)
        if (column != LABEL && strcasecmp(name, get_column_name(column)) == 0)
            return false;
    return *name != 0;
}

/* Finds the added column that holds only flags; `*found` stays -1 if there is none. */
static int find_flags(struct tc_score_run *run, const struct tc_csv *header, int *found, struct tc_error *err)
{
    bool has_flags[TC_CSV_FIELDS_MAX] = {false}, has_others[TC_CSV_FIELDS_MAX] = {false};
    struct tc_csv csv = *header;
    int status;
    while ((status = tc_csv_next(&csv, err)) > 0) {
        for (int i = 0; i < (int)csv.count; i++) {
            has_others[i] = has_others[i] || read_flag(&csv, i) < 0;
            has_flags[i] |= csv.fields[i][0] != 0;
        }
    }
    for (int i = 0; status == 0 && i < (int)header->count; i++) {
        const char *name = header->fields[i];
        const bool is_flags = has_flags[i] && !has_others[i];
        if (!is_added(name) || (*found >= 0 && !is_flags))
            continue;
        if (*found >= 0)
            return tc_error_set(err, TC_EMALFORMED,
                                "%s: expected at most one column of 0 and 1, found '%.40s' and '%.40s'", header->name,
                                header->fields[*found], name);
        if (is_flags)
            *found = i;
        if (is_flags || has_others[i])
            snprintf(run->note, sizeof run->note, "your detector's column '%.40s' %s", name,
                     is_flags ? "says which of its rows name a replica"
                              : "is ignored, as it is not 0 or 1: each of its rows names a replica");
    }
    return status;
}

/* `at`: the fields of window, replica and flag; the last may be -1. */
static int read_naming(struct tc_score_run *run, const struct tc_csv *csv, const int at[static 3], struct tc_error *err)
{
    double window, replica;
    if (tc_csv_number(csv, at[0], "window", &window, err) < 0 ||
        tc_csv_number(csv, at[1], "replica", &replica, err) < 0)
        return TC_EMALFORMED;
    if (!is_whole(window) || !is_whole(replica))
        return refuse(csv, "expected WINDOW,REPLICA: two whole numbers", err);
    const uint64_t index = (uint64_t)window;
    struct tc_score_window *w = bsearch(&index, run->windows, run->window_count, sizeof *w, compare_index);
    if (!w || replica >= run->n)
        return refuse(csv, w ? "the input has no such replica" : "the input has no such window", err);
    if (at[2] < 0 || read_flag(csv, at[2]) == 1)
        tc_nodeset_add(&w->named[TC_SCORE_COMMAND], (uint32_t)replica);
    return 0;
}

int tc_score_run_answer(struct tc_score_run *run, struct tc_slice text, struct tc_error *err)
{
    struct tc_csv csv;
    int at[3] = {0, 1, -1}, status = tc_csv_open(&csv, "its output", text, err);
    bool has_header = false;
    for (bool is_first = true; status == 0 && (status = tc_csv_next(&csv, err)) > 0; is_first = false) {
        if (is_first && tc_csv_find(&csv, "window") >= 0) {
            at[0] = tc_csv_find(&csv, "window");
            at[1] = tc_csv_find(&csv, "replica");
            has_header = true;
            status = find_flags(run, &csv, &at[2], err);
        } else if (!has_header && csv.count != 2) {
            status = refuse(&csv, "expected WINDOW,REPLICA, or a header with these two among its columns", err);
        } else {
            status = read_naming(run, &csv, at, err);
        }
    }
    run->is_judged[TC_SCORE_COMMAND] = status == 0;
    return status;
}
