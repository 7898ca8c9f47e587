/* The hunt: runs of a scenario, each with another seed for the adversary, distributed over processes. The number of
 * jobs does not change what is found. There are two ways to search:
 *
 * - by trials: a strategy of injectors/adversary attacks the simulation (trial_search.h);
 * - by schedules, which is the only way on processes (schedule_search.h).
 *
 * Both have the same parent process and the same record of findings (parent.h). */
#ifndef TC_HUNT_H
#define TC_HUNT_H

#include "proxy/base/shell.h"
#include "proxy/run/run.h"
#include "proxy/run/session/trial_greedy.h"
#include "result.h"

struct tc_hunt_run;
struct tc_hunt_search;

extern const struct tc_hunt_search tc_hunt_by_trials, tc_hunt_by_schedules;

/* The strategies that only a hunt by schedules has: they have a name and texts, but no functions. */
extern const struct tc_adversary_class tc_hunt_swarm, tc_hunt_operations;

struct tc_hunt_request {
    const struct tc_hunt_search *search;
    const struct tc_scenario *scenario;
    const struct tc_run_request *run;  /* lua_dir, program, named, repeat_with, bug, ed25519, color, quiet, terminal */
    struct tc_decisions_header header; /* the first line of decisions files */
    const struct tc_adversary_class *strategies[TC_HUNT_STRATEGIES_MAX]; /* NULL: the scenario's attack */
    uint32_t strategy_count;
    uint64_t setting;               /* see struct tc_hunt_result */
    uint64_t seed, runs, budget_ns; /* runs, budget: 0: no limit */
    uint32_t jobs, shard, shards;
    uint32_t stop_after; /* number of different violations; 0: do not stop after violations */
    bool find_only;      /* violations are counted, but not examined */
    struct tc_adversary_limits limits;
    struct tc_greedy *greedy;       /* measurements of the strategy performance; each process makes its own */
    const char *dir;                /* directory of the hunt */
    char repeat[TC_SHELL_LINE_MAX]; /* the command that repeats the hunt, for the report */
    /* The rest is for a hunt by schedules. */
    struct tc_hunt_run *prepared; /* the run that its jobs make (schedule_request.h) */
    const char *corpus;           /* its directory; NULL: none is kept */
    bool has_feedback;            /* its schedules are varied */
    uint32_t live_runs;           /* of each attack that is written */
    bool can_run_live_twice;      /* two live clusters do not disturb each other */
};

/* Runs the hunt, starting from the next[] and the sums in `result` (see tc_hunt_init_result). Fills in `result` and
 * writes it to DIR/result.json, also about once per second during the hunt. Returns 0 even if the hunt was interrupted
 * or a run ended with an error; `result` contains both. TC_EIO: a process could not be created; TC_EMEMORY. Also
 * the errors of a run without faults, of storing a finding, and of tc_corpus_open. */
int tc_hunt(const struct tc_hunt_request *request, struct tc_hunt_result *result, struct tc_error *err);

/* Fills in the result of a hunt that has not run yet. */
void tc_hunt_init_result(const struct tc_hunt_request *request, struct tc_hunt_result *result);

/* From now on SIGINT and SIGTERM only ask a hunt or shrinking to stop. tc_hunt calls it. */
void tc_hunt_catch_interrupts(void);
/* Whether one of them has arrived since. */
bool tc_hunt_interrupted(void);

/* Copies a file. TC_EIO. */
int tc_hunt_copy(const char *from, const char *to, struct tc_error *err);

#endif
