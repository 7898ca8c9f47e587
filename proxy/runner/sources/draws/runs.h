/* The runs of a hunt, as both halves of the source see them, and the work that makes them.
 *
 * The tests of a *block* are the numbers of its runs. Its hints are the hunt's *facts*, which the surveys have shown:
 *
 *   unprovoked            its keys are the identities that occur without any attack
 *   start                 when attacks begin: `before_ds`, tenths of a second after the first decision; `pace_ms`, the
 *                         longest wait for a decision, or 0; `survey_ms`; and `may_be_first`, if some begin before it
 *   sent, setups, has_clients, had   for lua/hunt/life.lua
 *   parents               schedules to vary, by the numbers of their runs
 *   greedy                the measurements of the strategy performance
 *
 * Its outcome is a tally (sums.h) with these further members:
 *
 *   rest     the runs that it has not made
 *   reached  for each run of a schedule: its `states`, `pairs`, and `faults` if they are worth varying
 *   slowest  rows of the result
 *   stopped  {run, faults} of the run in which it was stopped
 *   error    why the search cannot go on */
#ifndef TC_DRAWS_RUNS_H
#define TC_DRAWS_RUNS_H

#include "draws.h"

#include "proxy/base/worlds.h"
#include "proxy/run/outcome.h"
#include "proxy/runner/triage/triage.h"

#define TC_DRAWS_LIFE_OFFER 32            /* runs from which a life chooses, at most */
#define TC_DRAWS_MEASURED   "performance" /* the strategy that measures slowdowns */
#define TC_DRAWS_SCRATCH    "scratch"     /* in the hunt's directory while it runs */

/* ---- runs.c ---- */

uint64_t tc_draws_get_seed(const json_t *spec, uint64_t run);
const char *tc_draws_get_strategy(const json_t *spec, uint64_t run);
bool tc_draws_has_strategy(const json_t *spec, uint64_t run, const char *name);
/* Whether the run's strategy varies the schedules of a corpus. */
bool tc_draws_can_vary(const json_t *spec, uint64_t run);
size_t tc_draws_count_strategies(const json_t *spec);
const struct tc_world *tc_draws_get_world(const json_t *spec);
/* Whether its attacks are schedules, and whether its clusters perform several of them. */
bool tc_draws_has_schedules(const json_t *spec);
bool tc_draws_has_lives(const json_t *spec);
/* The run at this place of a list; UINT64_MAX if there is none, or if it is beyond --runs. */
uint64_t tc_draws_get_due(const json_t *spec, const json_t *runs, size_t place);
/* Whether the record of a tally's finding counts for --stop-after. */
bool tc_draws_is_new(const char *id, const json_t *record);
/* "run 7 (seed 0x…): TEXT", as a new reference. */
json_t *tc_draws_name_run(const json_t *spec, uint64_t run, const char *text);

/* Makes the runs of a block, but only one life. It ends early at an error, and at --stop-after. */
tc_work_fn tc_draws_make_block;

/* ---- trials.c ---- */

/* Its outcome has `unprovoked`, `limits`, and `actions` if the strategy performance measures so many in a round. */
tc_work_fn tc_trials_survey;
/* Measures one more round of the greedy search. Its outcome has `greedy` and `slowest`. */
tc_work_fn tc_trials_measure;
/* Makes the first run of the outcome's `rest`, and adds it to the outcome. */
void tc_trials_make_run(const struct tc_job *job, json_t *outcome);

/* ---- lives.c ---- */

/* The survey with the `setting` of its tests, which is 0 for the one without faults. Its outcome is a tally with the
 * facts that it has shown, and with `limits`, `pairs_of`, `unlisted`, `reached` and `error`. */
tc_work_fn tc_lives_survey;
/* Makes one life from the outcome's `rest`, and adds its runs to the outcome. */
void tc_lives_make_life(const struct tc_job *job, json_t *outcome);

/* ---- attack.c ---- */

/* The attack has its faults as `parts`, and `run`, the run after which its start is planned. The spec is that of the
 * hunt, with `start`; `hunt_dir`; and `origin`, with the `run` that had the finding and its `effective` faults. */
extern const struct tc_attack_kind tc_kind_schedule;

/* A run of a schedule, or of the scenario's own attack. */
struct tc_schedule_order {
    const struct tc_job *job;
    const char *hunt_dir;
    const json_t *start;         /* NULL: it is the first survey */
    const json_t *faults, *draw; /* `draw` is the argument of lua/hunt/life.lua; NULL: nothing is drawn */
    uint64_t run, seed;          /* `run` decides when the attack begins */
    uint64_t attacks_real_ns;    /* as in struct tc_run_request */
    bool is_unprovoked;
};

/* Whether the run can be one of several in a life. */
bool tc_schedule_shares_life(const json_t *spec, const json_t *start, uint64_t run);
/* Makes the run without leaving a file. The outcome is valid until the next run. `err` gets the reason why it could not
 * begin or end, which is TC_EINTERRUPTED after a stop; it may have findings even so. */
const struct tc_run_outcome *tc_schedule_perform(const struct tc_schedule_order *order, struct tc_error *err);

#endif
