/* The result of a hunt: the runs, the violations found, and their smallest reproductions. It is written to
 * DIR/result.json during the hunt, so that an interrupted hunt can be resumed, and the results of shards can be
 * merged. */
#ifndef TC_REPORT_HUNT_H
#define TC_REPORT_HUNT_H

#include "proxy/base/error.h"
#include "proxy/base/shell.h"
#include "proxy/base/types.h"
#include "reports/buf.h"

#define TC_HUNT_STRATEGIES_MAX 16
#define TC_HUNT_GROUPS_MAX     32 /* different violations kept; further ones are counted */
#define TC_HUNT_ORACLES_MAX    48
#define TC_HUNT_JOBS_MAX       256
#define TC_HUNT_NEVER          UINT64_MAX /* as an index: no run */

/* Sums over runs. */
struct tc_hunt_sum {
    uint64_t runs, violated, inconclusive, expected; /* expected: a breach with more than f faulty, as theory expects */
    uint64_t effective;                              /* faults that took effect */
    uint64_t choices;                                /* decisions of the adversary */
    uint64_t decided;                                /* decisions of the cluster */
    uint64_t busy_ns;                                /* processor time */
};

/* In how many runs a strategy or an oracle found a violation, and when first. */
struct tc_hunt_first {
    uint64_t runs;  /* runs with a violation */
    uint64_t index; /* the first of them; TC_HUNT_NEVER if none */
    double seconds; /* of the first, since the hunt began */
};

enum tc_hunt_cause {
    TC_HUNT_UNKNOWN = 0, /* not determined, because the hunt was interrupted */
    TC_HUNT_NETWORK,     /* network faults and crashes are enough */
    TC_HUNT_TRAITOR,     /* needs a Byzantine replica that signs */
    TC_HUNT_FORGED,      /* needs messages with a forged or without a signature */
    TC_HUNT_OUTSIDE      /* more than f faulty: outside of the model */
};
const char *tc_hunt_cause_name(enum tc_hunt_cause cause); /* "network alone", … static */

#define TC_HUNT_OF_MAX 96

#define TC_HUNT_UNPROVOKED                                                                                             \
    "broken without any attack: a mistake of the program or of its description; the hunt went on past it"

/* One kind of violation: all runs in which this oracle was violated first, by the same rule. */
struct tc_hunt_group {
    char oracle[TC_NAME_MAX], rule[96], strategy[TC_NAME_MAX];
    char text[512], because[768];
    struct tc_hunt_first all, by[TC_HUNT_STRATEGIES_MAX];
    uint64_t seed;        /* of run all.index */
    bool is_unprovoked;   /* the rule is broken without any attack, so the hunt went on past it */
    uint64_t provoked_in; /* the first run in which it counts towards the end of the hunt; TC_HUNT_NEVER: none */
    /* set once the run was examined: */
    bool stored, minimal;
    enum tc_hunt_cause cause;
    struct tc_nodeset traitors;         /* Byzantine set of the shrunk run */
    uint32_t confirmed, confirmed_of;   /* repetitions of the same run */
    uint32_t neighbours, neighbours_of; /* runs of the same strategy with other seeds */
    uint32_t honest, honest_of;         /* the same, without faults that need a Byzantine replica */
    uint32_t choices, kept, tried;      /* decisions; those left after shrinking; runs needed for it */
    uint64_t shrunk_in;                 /* index of the shrunk run: all.index, or another run with the same violation */
    bool alone;                         /* it was one of the `honest` runs: no Byzantine replica is needed */
    char first_bad[256];                /* description of the first decision that is needed */
    char dir[512];                      /* below the directory of the hunt; merged: the directory in its shard */
};

struct tc_hunt_oracle {
    char name[TC_NAME_MAX];
    struct tc_hunt_first seen; /* violated in a run, first or not */
};

/* One step of the greedy search of the strategy performance: together with the actions chosen in earlier rounds, this
 * action slows the correct protocol down by this factor, compared with the same seeds without actions. */
struct tc_hunt_slow {
    uint32_t round; /* counts from 1 */
    char action[96];
    double times;
};
#define TC_HUNT_SLOW_MAX 16

struct tc_hunt_result {
    char name[TC_NAME_MAX], scenario[512], protocol[TC_NAME_MAX], bug[TC_NAME_MAX];
    char command[TC_SHELL_LINE_MAX];
    /* hash of the files, options and version of all runs; only results with equal ones can be merged */
    uint64_t setting;
    uint64_t seed, runs_asked, budget_ns, decisions_max;
    uint32_t shard, shards, shards_merged; /* merged: the number of merged results; 0: this is a single one */
    uint32_t jobs;
    uint64_t next[TC_HUNT_JOBS_MAX]; /* next run of each job */
    double seconds;                  /* wall-clock time over all resumptions; merged: the longest */
    bool complete;                   /* the hunt ended by itself and cannot be resumed */
    bool interrupted;
    uint32_t strategy_count, group_count, oracle_count;
    struct {
        char name[TC_NAME_MAX];
        struct tc_hunt_sum sum;
    } strategies[TC_HUNT_STRATEGIES_MAX];
    struct tc_hunt_group groups[TC_HUNT_GROUPS_MAX]; /* by first index */
    struct tc_hunt_oracle oracles[TC_HUNT_ORACLES_MAX];
    struct tc_hunt_slow slowest[TC_HUNT_SLOW_MAX]; /* by round, the slowest first */
    uint32_t slow_count;
    uint64_t groups_lost; /* violated runs of kinds that were not kept */
    char error[512];      /* the error that ended the hunt; "" none */
};

/* 1 violated, 130 interrupted, 70 error, 3 no fault took effect in any run or part of the hunt is missing, else 0. */
int tc_hunt_exit_code(const struct tc_hunt_result *result);

/* Names the run that was shrunk, between `before` and `after`, if it is not the one that was found first; else "". */
void tc_hunt_shrunk_of(const struct tc_hunt_group *group, const char *before, const char *after,
                       char text[static TC_HUNT_OF_MAX]);

/* Why the hunt proves nothing (exit 3), as a sentence; NULL if it does. */
const char *tc_hunt_why(const struct tc_hunt_result *result);

void tc_hunt_add_sum(struct tc_hunt_sum *to, const struct tc_hunt_sum *from);
struct tc_hunt_sum tc_hunt_total(const struct tc_hunt_result *result);

/* The earliest run in which this strategy found a violation; its index is TC_HUNT_NEVER if there is none. */
struct tc_hunt_first tc_hunt_first_find(const struct tc_hunt_result *result, uint32_t strategy);

/* The group of this name, added if there is room; NULL if there is none. */
struct tc_hunt_group *tc_hunt_group(struct tc_hunt_result *result, const char *oracle, const char *rule);
struct tc_hunt_oracle *tc_hunt_oracle(struct tc_hunt_result *result, const char *name);
/* Adds a row unless it is there already, because every process and shard that searches finds the same rows. Without
 * room the row is dropped. */
void tc_hunt_slow_add(struct tc_hunt_result *result, const struct tc_hunt_slow *row);
/* Counts one more run. */
void tc_hunt_count(struct tc_hunt_first *first, uint64_t index, double seconds);
/* Sorts the groups by their first index. */
void tc_hunt_sort(struct tc_hunt_result *result);

/* The directory OUT/hunt-NAME for the hunts of a scenario. TC_EUSAGE: the path is too long. */
int tc_hunt_parent(const char *out_dir, const char *name, char path[static 512], struct tc_error *err);

/* Writes DIR/result.json by replacing it at once. TC_EIO, TC_EMEMORY. */
int tc_hunt_write(const char *dir, const struct tc_hunt_result *result, struct tc_error *err);
/* TC_ENOT_FOUND: no such file; TC_EMALFORMED: not the result of a hunt (names the file and what was expected). */
int tc_hunt_read(const char *dir, struct tc_hunt_result *out, struct tc_error *err);
/* Whether DIR/result.json is the result of a hunt. */
bool tc_hunt_is(const char *dir);

/* Adds the result of a shard. `dir` is its directory, which is added to the groups that it found first. TC_EUSAGE: the
 * result is of another hunt (names the difference), or its shard was merged already. */
int tc_hunt_merge(struct tc_hunt_result *into, const struct tc_hunt_result *shard, const char *dir,
                  struct tc_error *err);

/* Writes DIR/junit.xml and DIR/report.html. TC_EIO, TC_EMEMORY. */
int tc_hunt_report(const char *dir, const struct tc_hunt_result *result, struct tc_error *err);

/* Writes DIR/junit.xml alone. */
int tc_hunt_junit(const char *dir, const struct tc_hunt_result *result, struct tc_error *err);

/* The summary for the terminal. The returned text is malloc'ed. NULL if out of memory. */
char *tc_hunt_terminal(const struct tc_hunt_result *result, const char *dir, bool color);

/* Adds the command that repeats FILE (shrunk.jsonl, decisions.jsonl) of a group; `dir` is the hunt's. */
void tc_hunt_repeat(const struct tc_hunt_result *r, const struct tc_hunt_group *g, const char *dir, const char *file,
                    char line[static TC_SHELL_LINE_MAX]);

/* Adds the description of a group to `out`: what differs, why, the first needed decision, and how to repeat it. */
void tc_hunt_group_text(const struct tc_hunt_result *result, const struct tc_hunt_group *group, const char *dir,
                        bool color, struct tc_buf *out);

#endif
