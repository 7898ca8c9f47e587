/* Shared by the parts of the zoo program.
 *
 * zoo.c          options
 * zoo_trial.c    trials, and one hunt over them
 * zoo_table.c    the table: each bug under each strategy
 * zoo_correct.c  the correct protocols
 * zoo_greedy.c   the greedy search for the largest slowdown
 * zoo_identities.c  the identities of each bug
 * zoo_show.c     one run, message by message
 *
 * An error in a trial (no memory, an unreadable scenario) ends the program with exit code 70. */
#ifndef ZOO_H
#define ZOO_H

#include "proxy/run/session/trial.h"
#include "reference/replica/bugs.h"

#define ZOO_NAMES_MAX 64
#define ZOO_SEEDS_MAX 25

/* Options as given. An empty list of names selects all. The names are borrowed from the command line. */
struct zoo_options {
    const char *strategies[ZOO_NAMES_MAX], *bugs[ZOO_NAMES_MAX], *protocols[ZOO_NAMES_MAX];
    const char *without[ZOO_NAMES_MAX];
    const char *identities; /* a protocol or model; NULL: another mode */
    const char *first_runs; /* for each seed, the first run to make, with commas between them; NULL: 0 */
    size_t strategy_count, bug_count, protocol_count, without_count;
    uint64_t seeds, runs, decisions, first, correct, show_seed, show_index;
    double seconds, look; /* look: seconds of the first pass; 0: there is only one pass */
    bool show, any_scope, first_find, performance, rows;
};

/* One hunt for one bug: ends at the first violation, or when the budget is spent. */
struct zoo_hunt {
    bool found;
    uint64_t runs;
    double seconds; /* CPU time of this process, so that other load on the machine does not count */
    char oracle[64];
    uint64_t oracles; /* set of the violated oracles, by number */
    bool fork;        /* agreement or total order among them */
};

/* ---- zoo_trial.c ---- */

/* CPU time of this process. */
double zoo_now_s(void);

/* Ends the program, with err's text, if `status` is an error. */
void zoo_must(int status, const struct tc_error *err);

/* Whether `name` is selected: it is in the list, or the list is empty. */
bool zoo_listed(const char *const *names, size_t count, const char *name);

/* Loads the scenario hunt-PROTOCOL. False: the protocol is not selected, or has no replicas in this repository. */
bool zoo_load(const struct zoo_options *options, const char *protocol, struct tc_scenario *scenario);

/* The number of replicas in the hunts for this bug. */
uint32_t zoo_replicas_for(const struct tc_bug_row *bug);
void zoo_settle_size(struct tc_scenario *scenario, const struct tc_bug_row *bug);

/* Borrows the scenario. Free with tc_trial_free. */
struct tc_trial *zoo_open_trial(const struct zoo_options *options, const struct tc_scenario *scenario,
                                const struct tc_adversary_class *strategy, uint64_t bugs);

/* The seed of run `index` of a hunt with this seed. */
uint64_t zoo_run_seed(uint64_t seed, uint64_t index);
void zoo_run(struct tc_trial *trial, uint64_t seed, uint64_t index, struct tc_trial_result *result);

/* Runs 0, 1, … of this seed, until one has a violation, options->runs are done or `seconds` are spent. */
struct zoo_hunt zoo_hunt(const struct zoo_options *options, struct tc_trial *trial, uint64_t seed, double seconds);

/* ---- the program's modes; each prints its result ---- */

/* Returns the number of bugs that no strategy found. */
unsigned zoo_table(const struct zoo_options *options);
void zoo_list_rows(void);

/* Returns the number of runs of correct protocols with a violation. */
uint64_t zoo_correct(const struct zoo_options *options);
void zoo_identities(const struct zoo_options *options);
void zoo_performance(const struct zoo_options *options);

/* Returns the exit code. */
int zoo_show(const struct zoo_options *options);

#endif
