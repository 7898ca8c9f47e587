/* The source of a hunt: runs of a scenario, each with another seed for the adversary. A run depends only on the hunt's
 * seed and on its number, and the strategies take turns. There are two ways to make the runs:
 *
 * - as *trials*: a strategy of injectors/adversary, or the scenario's attack, in the simulation;
 * - from *schedules*, which is the only way on processes. lua/hunt draws and performs the faults, and hands them over
 *   as data. In virtual time a cluster performs several runs in one *life*, which is one call of tc_run.
 *
 * Beside the members of every spec, that of a hunt has:
 *
 *   words          of one run, without its seed. The scenario is "" if each schedule is its own scenario
 *   strategies     their names; "script" is the scenario's attack
 *   by_schedules   which of the two ways it takes
 *   runs           in all shards together; 0: no limit
 *   stop_after     the number of new findings; 0: no limit
 *   find_only      findings are not examined
 *   decisions_max  as in struct tc_decisions_header
 *   need, live_need, live   the enum tc_batch_need of a run and of a live run; the live runs of each finding
 *   corpus         optional: a directory, or "none"; and `lua_dir`, the library with which it is read
 *   fixed_powers   optional: why the voting powers cannot be varied
 *   about          the members of the result that the command knows, such as `world` and `command` */
#ifndef TC_RUNNER_DRAWS_H
#define TC_RUNNER_DRAWS_H

#include "injectors/adversary/adversary.h"
#include "proxy/runner/work/source.h"

#define TC_DRAWS_FINDINGS_MAX 128 /* that are listed; the runs with further ones are counted */
#define TC_DRAWS_SCRIPT       "script"

extern const struct tc_test_source tc_draws_source;

/* The strategies that only schedules have: they have a name and texts, but no functions. */
extern const struct tc_adversary_class tc_draws_swarm, tc_draws_brink, tc_draws_operations;
extern const struct tc_adversary_class *const tc_draws_strategies[]; /* ends with NULL */

/* One of those; NULL: none has this name. */
const struct tc_adversary_class *tc_draws_find_strategy(const char *name);

#endif
