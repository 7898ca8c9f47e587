/* The result of a hunt: the runs, the violations found, and their smallest reproductions. It is written to
 * DIR/result.json during the hunt, so that an interrupted hunt can be resumed, and the results of shards can be
 * merged. */
#ifndef TC_REPORT_HUNT_H
#define TC_REPORT_HUNT_H

#include "oracles/facts/oracle.h"
#include "oracles/metrics/reach.h"
#include "proxy/base/error.h"
#include "proxy/base/fault_kinds.h"
#include "proxy/base/shell.h"
#include "proxy/base/types.h"
#include "reports/replica_names.h"
#include "reports/result/result.h"
#include "reports/result/violations.h"

#define TC_HUNT_STRATEGIES_MAX 16
#define TC_HUNT_GROUPS_MAX     128 /* different violations kept; further ones are counted */
#define TC_HUNT_WAIVED_MAX     128
#define TC_HUNT_ORACLES_MAX    48
#define TC_HUNT_JOBS_MAX       256
#define TC_HUNT_AHEAD_MAX      8192
#define TC_HUNT_POINTS_MAX     256
#define TC_HUNT_FAULTS_SIZE    32768      /* bytes; a hunt refuses a longer schedule */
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

const char *tc_hunt_cause_name(enum tc_hunt_cause cause); /* "network alone", … static */

#define TC_HUNT_OF_MAX 96

/* One kind of violation: all runs that have a finding with the same identity. */
struct tc_hunt_group {
    char id[TC_IDENTITY_MAX];
    char oracle[TC_NAME_MAX], rule[96], strategy[TC_NAME_MAX];
    char property[16]; /* as tc_property_name; "" in older results */
    char text[512], because[768], last_words[256];
    struct tc_hunt_first all, by[TC_HUNT_STRATEGIES_MAX];
    uint64_t seed;        /* of run all.index */
    tc_mixes mixes;       /* of the faults that came before it */
    bool has_rule;        /* `rule` is a rule of the protocol, and not the cause of a crash or circumstances */
    bool is_unprovoked;   /* the rule is broken without any attack, so the hunt went on past it */
    bool is_known;        /* --known names it, so it is not examined */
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
    uint64_t seeded_by;  /* on processes: its attack has the seed of this run, such as the first of its life */
    bool alone;          /* it was one of the `honest` runs: no Byzantine replica is needed */
    char first_bad[256]; /* description of the first decision that is needed */
    char dir[512];       /* below the directory of the hunt; merged: the directory in its shard */
    /* On processes a run is a schedule of faults. `choices` and `kept` then count faults, `neighbours_of` is 0, and
     * `honest` and `honest_of` count the runs of the whole hunt without a traitor. */
    bool has_attack;                        /* `dir` holds attack.lua */
    char faults[TC_HUNT_FAULTS_SIZE];       /* its faults, one on a line */
    char attack_command[TC_SHELL_LINE_MAX]; /* the line that runs it */
    uint32_t live, live_of;                 /* live runs of the attack that have the violation; all of them */
    char live_why[160];                     /* why none was made; "": some were, or the hunt was live */
    uint32_t others, others_of;             /* the same for runs of the attack with other seeds */
};

/* A cause of findings that a waiver has set aside. */
struct tc_hunt_waived {
    char id[TC_IDENTITY_MAX], oracle[TC_NAME_MAX], property[16];
    char rule[TC_CAUSE_MAX], cause[TC_CAUSE_MAX], text[512]; /* as in struct tc_finding */
    uint64_t index;                                          /* the first run that had it */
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

/* The totals of a hunt at one time. */
struct tc_hunt_point {
    double seconds; /* since the hunt began */
    uint64_t runs, states;
    uint32_t findings; /* different violations */
};

#define TC_HUNT_PROGRAMS_MAX 16
#define TC_HUNT_UNREACHED    "unreached.txt" /* in the hunt's directory */

/* How much of a program that is built with coverage the runs reached. */
struct tc_hunt_program {
    char name[64], unit[16]; /* unit: "statements", "lines" or "blocks" */
    uint64_t reached, total; /* unknown if there is a problem */
    char problem[256];       /* why it was not measured; "": it was */
    char data[32];           /* with a problem: the folder with its raw data, below the hunt's directory */
};

struct tc_hunt_code {
    uint32_t program_count; /* 0: no program is built with coverage, or the result is merged */
    struct tc_hunt_program programs[TC_HUNT_PROGRAMS_MAX];
    uint64_t starts, unread; /* starts of replicas; those of them that left no counters */
    bool is_partial;         /* the runs before the hunt was resumed do not count */
    bool has_list;           /* TC_HUNT_UNREACHED was written */
};

struct tc_hunt_result {
    char name[TC_NAME_MAX], scenario[512], protocol[TC_NAME_MAX], bug[TC_NAME_MAX];
    char command[TC_SHELL_LINE_MAX];
    /* hash of the files, options and version of all runs; only results with equal ones can be merged */
    uint64_t setting;
    uint64_t seed, runs_asked, budget_ns, decisions_max;
    uint32_t shard, shards, shards_merged; /* merged: the number of merged results; 0: this is a single one */
    uint32_t jobs;
    uint64_t next[TC_HUNT_JOBS_MAX]; /* next run of each job */
    uint32_t ahead_count;
    uint64_t ahead[TC_HUNT_AHEAD_MAX]; /* a search by schedules: the runs after next[0] that are counted already */
    double seconds;                    /* wall-clock time over all resumptions; merged: the longest */
    bool complete;                     /* the hunt ended by itself and cannot be resumed */
    bool interrupted;
    uint32_t strategy_count, group_count, oracle_count;
    struct {
        char name[TC_NAME_MAX];
        struct tc_hunt_sum sum;
        char cannot[200]; /* why it can do nothing here; "": it can */
        char lacks[300];  /* kinds of fault that it had to leave out, and why */
    } strategies[TC_HUNT_STRATEGIES_MAX];
    struct tc_hunt_group groups[TC_HUNT_GROUPS_MAX]; /* by first index */
    uint32_t waived_count;
    struct tc_hunt_waived waived[TC_HUNT_WAIVED_MAX]; /* by id */
    struct tc_hunt_oracle oracles[TC_HUNT_ORACLES_MAX];
    struct tc_hunt_slow slowest[TC_HUNT_SLOW_MAX]; /* by round, the slowest first */
    uint32_t slow_count;
    uint64_t groups_lost; /* violated runs of kinds that were not kept */
    char error[512];      /* the error that ended the hunt; "" none */

    char world[16];    /* its name; "" in the results of older versions, which are of the simulation */
    char cluster[512]; /* the cluster file; "": none */
    uint64_t states;   /* different abstract states; 0: not counted; merged: the most of one shard */
    uint64_t pairs,
        pairs_of;   /* of a kind of fault and an event at which it took effect; all that exist. Merged: likewise */
    uint64_t lives; /* clusters that were started for the runs; 0: not counted */
    uint64_t corpus_size;  /* schedules in the corpus */
    char corpus[512];      /* its directory; "": there is none */
    uint64_t failed_runs;  /* runs that ended without a verdict; the sums of the strategies count them as runs */
    char failure[512];     /* the reason of the first */
    char unconfirmed[512]; /* the first finding that rests on a mark of the protocol file; "": none */
    struct tc_reach_list types, rules;
    struct tc_hunt_code code;
    uint32_t point_count;
    struct tc_hunt_point points[TC_HUNT_POINTS_MAX]; /* by time */
    uint32_t name_count;                             /* 0: the replicas have no names */
    char names[TC_REPLICAS_MAX][TC_NAME_MAX];
};

/* Copies the replicas' names into the result, and out of it. The caller releases the list; NULL: there are none. */
void tc_hunt_set_names(struct tc_hunt_result *result, const json_t *names);
json_t *tc_hunt_names(const struct tc_hunt_result *result);

/* By the rule of proxy/runner/verdict.h, with each run as a part. tc_hunt_why explains a 3. */
int tc_hunt_exit_code(const struct tc_hunt_result *result);

/* Names the run that was shrunk, between `before` and `after`, if it is not the one that was found first; else "". */
void tc_hunt_shrunk_of(const struct tc_hunt_group *group, const char *before, const char *after,
                       char text[static TC_HUNT_OF_MAX]);

struct tc_hunt_doubt {
    const char *why;      /* for result.json and JUnit */
    const char *headline; /* for the summary */
    const char *cure;
};
/* Why the hunt proves nothing (exit 3); NULL if it does. Static. tc_hunt_why returns only the member `why`. */
const struct tc_hunt_doubt *tc_hunt_doubt(const struct tc_hunt_result *result);
const char *tc_hunt_why(const struct tc_hunt_result *result);

/* The exit code that the hunt would have without the findings that it lists; 1 if it could not list them all. Sets *why
 * to the reason, which is valid as long as the result; "" with 0 and 130. */
int tc_hunt_exit_code_without_findings(const struct tc_hunt_result *result, const char **why);

void tc_hunt_add_sum(struct tc_hunt_sum *to, const struct tc_hunt_sum *from);
struct tc_hunt_sum tc_hunt_total(const struct tc_hunt_result *result);

/* The group with this identity; NULL if there is none. Where an identity is "", the oracle and the rule are compared.
 */
struct tc_hunt_group *tc_hunt_find_group(struct tc_hunt_result *result, const char *id, const char *oracle,
                                         const char *rule);
/* The same, but the group is added if there is room. */
struct tc_hunt_group *tc_hunt_group(struct tc_hunt_result *result, const char *id, const char *oracle,
                                    const char *rule);
/* Lists the cause, or lets an earlier run describe it. Without room it is dropped. */
void tc_hunt_add_waived(struct tc_hunt_result *result, const struct tc_hunt_waived *waived);
struct tc_hunt_oracle *tc_hunt_oracle(struct tc_hunt_result *result, const char *name);
/* Adds a row unless it is there already, because every process and shard that searches finds the same rows. Without
 * room the row is dropped. */
void tc_hunt_slow_add(struct tc_hunt_result *result, const struct tc_hunt_slow *row);
/* Notes the present runs, states and groups for the plots. Call it as often as wanted, and once at the end: the points
 * are thinned out evenly, and the latest is kept. */
void tc_hunt_add_point(struct tc_hunt_result *result, double seconds);
/* Adds the message types and rules of a run, but not its states. */
void tc_hunt_add_reach(struct tc_hunt_result *result, const struct tc_reach *reach);
/* Counts one more run. */
void tc_hunt_count(struct tc_hunt_first *first, uint64_t index, double seconds);
/* Sorts the groups by their first index. */
void tc_hunt_sort(struct tc_hunt_result *result);

/* The directory OUT/hunt-NAME for the hunts of a scenario. TC_EUSAGE: the path is too long. */
int tc_hunt_parent(const char *out_dir, const char *name, char path[static 512], struct tc_error *err);

/* The result, a member of `code_coverage.programs`, and `code_coverage`, as that file has them. Released by the caller.
 */
json_t *tc_hunt_json(const struct tc_hunt_result *result);
json_t *tc_hunt_program_json(const struct tc_hunt_program *program);
json_t *tc_hunt_code_json(const struct tc_hunt_code *code);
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

/* Copies the files of the corpus `from` that the corpus `to` lacks, which is made if necessary, and sets *size to the
 * number of its files. TC_ENOT_FOUND: there is no `from`. TC_EIO, TC_ELIMIT, TC_EMEMORY. */
int tc_hunt_merge_corpus(const char *from, const char *to, uint64_t *size, struct tc_error *err);

#endif
