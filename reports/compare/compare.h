/* Compares the runs of two builds, by the values in their result.json. For `turncoat compare`, and for the gate. */
#ifndef TC_COMPARE_H
#define TC_COMPARE_H

#include "proxy/base/worlds.h"
#include "reports/json.h"
#include "reports/statistics/statistics.h"

#define TC_COMPARE_LEVEL 0.01 /* the share of comparisons of equal builds that may find a difference */
#define TC_GAUGES_MAX    16
#define TC_RUN_PATH_MAX  640

/* ---- gauge.c: the values that are compared ---- */

/* The machine decides about timings, such as a latency in a live run: they can only be compared between runs on one
 * machine at one time. The replicas decide about the others, such as messages per decision, and about all values of a
 * run in virtual time: they can be compared with the runs of last year. */
enum tc_gauge_kind { TC_GAUGE_TIMING = 1, TC_GAUGE_LASTING = 2, TC_GAUGE_ANY = 3 };

struct tc_gauge {
    const char *title;                   /* in the words of PBFT, for tc_words_add */
    const char *name, *tags, *statistic; /* of the metric in result.json */
    const char *unit;                    /* for tc_buf_value */
    enum tc_gauge_kind kind;             /* in a live run */
    bool lower_is_worse;
    double relevant; /* the least change that matters, as a share */
};

extern const struct tc_gauge tc_gauges[];
extern const size_t tc_gauge_count;

/* The value in a run's result; NaN if it was not measured. If it depends on a modelled processor, it is NaN as well,
 * and *is_bound is true. */
double tc_gauge_read(const struct tc_gauge *gauge, const json_t *result, bool *is_bound);

/* ---- runs.c: the runs of one build ---- */

struct tc_runs {
    size_t count;
    size_t left_out; /* runs that ended before their end, and those beyond TC_SAMPLE_MAX */
    char (*dirs)[TC_RUN_PATH_MAX];
    double (*values)[TC_SAMPLE_MAX]; /* of each gauge, the value of each run; NaN if not measured */
    uint32_t bound;                  /* bit set of the gauges that are processor-bound in any run */
    uint64_t seeds[TC_SAMPLE_MAX];
    json_t *first;                 /* result.json of the first run */
    char began[TC_SAMPLE_MAX][24]; /* UTC; the runs are in this order */
};

/* Adds one run. TC_EUSAGE: it cannot be counted together with the earlier ones, since its scenario, attack, protocol,
 * configuration differs; TC_EMEMORY, and the errors of tc_result_read. */
int tc_runs_add(struct tc_runs *runs, const char *dir, struct tc_error *err);

/* Adds the run in the directory `path`, or all runs below it. TC_ENOT_FOUND if there is none; errors as tc_runs_add.
 * Start with {0}, and free in every case. */
int tc_runs_read(struct tc_runs *runs, const char *path, struct tc_error *err);
void tc_runs_free(struct tc_runs *runs);

/* Leaves only runs with seeds that both builds have, in the same order. */
void tc_runs_match_seeds(struct tc_runs *a, struct tc_runs *b);

/* The runs of many scenarios, by kind. */
struct tc_archive {
    struct tc_runs *kinds;
    size_t count;
};

/* Adds all runs below `path`. Errors as tc_runs_read. Start with {0}, and free in every case. */
int tc_archive_read(struct tc_archive *archive, const char *path, struct tc_error *err);
void tc_archive_free(struct tc_archive *archive);

/* The run with the middle value of the first gauge that was measured: an example of the others. */
size_t tc_runs_middle(const struct tc_runs *runs);

/* ---- match.c ---- */

#define TC_MISMATCH_MAX 320

/* Whether two results have the same protocol, world, cluster and links. If not, their values
 * cannot be compared, and `why` says what differs: "replicas: 4 and 7". */
bool tc_results_match(const json_t *a, const json_t *b, char why[static TC_MISMATCH_MAX]);
/* The same for scenario, attack, its arguments and the lengths of the phases: whether both are runs of one case. */
bool tc_results_repeat(const json_t *a, const json_t *b, char why[static TC_MISMATCH_MAX]);

/* ---- compare.c ---- */

/* Two builds, side by side. */
struct tc_comparison {
    const struct tc_runs *a, *b;
    const char *names[2]; /* as the user named them */
    const struct tc_gauge *gauges[TC_GAUGES_MAX];
    struct tc_difference list[TC_GAUGES_MAX]; /* one for each gauge */
    size_t count;
    uint32_t bound;     /* bit set of tc_gauges: left out, because they are processor-bound in a run */
    size_t runs_needed; /* of each build; with fewer, no difference can be told from chance */
    bool can_tell;
    bool in_turn;                /* runs of both took place at one time, so that the machine's load was the same */
    char other[TC_MISMATCH_MAX]; /* what differs beside the builds: "attack: none and delay-votes"; "" nothing */
};

enum tc_compare_mode {
    TC_COMPARE_SHOWN,  /* any runs, and what is better as well as what is worse */
    TC_COMPARE_TURNS,  /* the builds took turns as of tc_rounds_test: what is worse */
    TC_COMPARE_STORED, /* the runs of `a` are from another machine or day: what is worse of what no machine changes */
};

/* Lists the values that every run of both builds has, for tc_compare_find. The runs and names are borrowed. TC_EUSAGE:
 * the builds are of another protocol or configuration, and the error says which; or they have no values in
 * common. */
int tc_compare(struct tc_comparison *out, const struct tc_runs *a, const struct tc_runs *b, const char *const names[2],
               enum tc_compare_mode mode, struct tc_error *err);

/* Finds what differs in all these comparisons together, so that at most the share TC_COMPARE_LEVEL of such lists finds
 * a difference between equal builds. At most TC_DIFFERENCES_MAX / TC_GAUGES_MAX comparisons, all of one mode.
 * TC_EMEMORY. */
int tc_compare_find(struct tc_comparison *list, size_t count, struct tc_error *err);

/* Whether a run of this world is the same on another day and with another build, except for what the build changes.
 * Real programs are not: another date or another build gives their threads another order. */
bool tc_compare_is_exact(const struct tc_world *world);

/* The same as tc_compare_find for one comparison of such runs with the same seeds: nothing in them is chance, so that
 * the median difference over the seeds counts as it is. */
void tc_compare_find_simulated(struct tc_comparison *comparison);

/* "worse", "better", "unclear" if the difference may be chance, "" if it does not matter. Static. */
const char *tc_compare_word(const struct tc_difference *difference);

/* Parts of both reports: the change of a value, such as "+20.1 %"; the result in a sentence; and a second one if the
 * runs of the builds did not take turns, else "". */
void tc_compare_change(const struct tc_difference *difference, const char *unit, char text[static 32]);
void tc_compare_sum_up(const struct tc_comparison *comparison, struct tc_buf *out);
const char *tc_compare_caveat(const struct tc_comparison *comparison);

/* Adds the titles of the values that are left out as processor-bound, and the reason; nothing if there are none. */
void tc_compare_list_bound(const struct tc_comparison *comparison, struct tc_buf *out);

/* The comparison for the terminal. */
void tc_compare_terminal(const struct tc_comparison *comparison, bool color, struct tc_buf *out);

/* Writes DIR/runs.tsv: a line for each run with its values. TC_EIO, TC_EMEMORY. */
int tc_compare_table(const struct tc_comparison *comparison, const char *dir, struct tc_error *err);

/* Writes DIR/report.html, one file with the values and plots of both, and the plots that it shows. TC_EIO, TC_EMEMORY.
 */
int tc_compare_page(const struct tc_comparison *comparison, const char *dir, struct tc_error *err);

#endif
