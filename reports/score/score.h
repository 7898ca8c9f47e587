/* turncoat score: reads labelled windows, has each detector name replicas in them, and compares that with the labels.
 * 'turncoat help scores' defines the scores. */
#ifndef TC_SCORE_H
#define TC_SCORE_H

#include "oracles/suspects/feature.h"
#include "proxy/base/error.h"
#include "reports/buf.h"

#define TC_SCORE_RUNS_MAX 10000
#define TC_SCORE_ROWS_MAX 8000000 /* of all runs together */
#define TC_SCORE_TEXT_MAX 512     /* bytes of a case, attack or run, with the NUL */

/* identifier, name */
#define TC_SCORE_DETECTORS(X)                                                                                          \
    X(TURNCOAT, "turncoat")                                                                                            \
    X(SIGMA, "2-sigma")                                                                                                \
    X(MAD, "median-mad")                                                                                               \
    X(LOGISTIC, "logistic")                                                                                            \
    X(COMMAND, "yours")

enum tc_score_detector {
#define TC_SCORE_DETECTOR_ID(id, name) TC_SCORE_##id,
    TC_SCORE_DETECTORS(TC_SCORE_DETECTOR_ID)
#undef TC_SCORE_DETECTOR_ID
        TC_SCORE_DETECTOR_COUNT
};

struct tc_score_window {
    uint64_t index;
    double begin_s, end_s;
    struct tc_nodeset labelled;
    struct tc_nodeset named[TC_SCORE_DETECTOR_COUNT];
};

struct tc_score_run {
    char name[TC_SCORE_TEXT_MAX], attack[TC_SCORE_TEXT_MAX], seed[TC_SCORE_TEXT_MAX]; /* columns case, attack, run */
    uint32_t n;
    size_t window_count, row_count;
    struct tc_score_window *windows; /* by ascending index */
    struct tc_features *features;    /* n for each window */
    char note[160];                  /* how further columns of the command's output were read; "": it has none */
    bool has_traitors, lacks_labels;
    bool is_judged[TC_SCORE_DETECTOR_COUNT]; /* that detector has filled `named` */
};

/* Start with {0}. */
struct tc_scores {
    struct tc_score_run *runs;
    size_t run_count, row_count;
    size_t unlabelled; /* runs that were left out, because a label is empty */
    bool has_command;
};

void tc_scores_free(struct tc_scores *s);

/* Adds the runs in the text of one windows.csv, or of several that were joined, with rows in any order. `name` is for
 * errors: TC_EMALFORMED with the line, TC_EUSAGE (UTF-16), TC_ELIMIT, TC_EMEMORY. After one, `s` can only be freed. */
int tc_scores_parse(struct tc_scores *s, const char *name, struct tc_slice text, struct tc_error *err);

/* The same for a file, or for every windows.csv below a directory; symbolic links in it are not followed. Also
 * TC_ENOT_FOUND if there is none, and TC_EIO. */
int tc_scores_read(struct tc_scores *s, const char *path, struct tc_error *err);

/* Runs the built-in detectors. The regression leaves out runs for which it has nothing to train on. TC_EMEMORY. */
int tc_scores_detect(struct tc_scores *s, struct tc_error *err);

/* What the user's command gets of a run: CSV without labels, case, attack and seed. */
void tc_score_run_input(const struct tc_score_run *run, struct tc_buf *out);

/* Takes the output of that command. TC_EMALFORMED with the line, TC_EUSAGE (UTF-16). */
int tc_score_run_answer(struct tc_score_run *run, struct tc_slice text, struct tc_error *err);

/* The tables for the terminal, escaped, and the text of scores.csv. Sorts the runs. TC_EMEMORY. */
int tc_scores_write(struct tc_scores *s, struct tc_buf *terminal, struct tc_buf *csv, struct tc_error *err);

#endif
