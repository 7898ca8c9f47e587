/* Shrinks the schedule of a finding, in a worker.
 *
 * A finding from a later run of a life is first looked for on a fresh cluster, with that run's faults alone. If it
 * needs the history or the timing of its life, the whole life is shrunk, which repeats: first its parts, then their
 * faults. At the end the faults of traitors are tried as faults of links.
 *
 * Few faults may work only by the luck of one seed. If the result fails with other seeds, and the faults that shrinking
 * began with work with one of those, they are shrunk again, and each step must then work with both seeds. */
#include "schedule_job.h"

#include "proxy/base/net/loop.h"
#include "proxy/base/nodeset.h"
#include "reports/findings/known.h"

#include <string.h>

#define OTHER_SEEDS   4
#define HALVED_ABOVE  4   /* faults */
#define SHRINK_PARTS  120 /* that are tried in all; most schedules have one */
#define CLOSING_RUNS  6   /* trying without the traitor, and storing, take about as long as so many runs */
#define SHRINK_MAX_NS UINT64_C(240000000000)

/* A run that has another seed for each number but 0, and the same strategy and start. */
static uint64_t vary_seed(const struct tc_job_work *w, uint32_t number)
{
    return w->job->seeded_by + (uint64_t)number * TC_QUEUE_BLOCK_MAX * w->request->strategy_count;
}

/* Keeps another finding of the last run, with the fewest faults that have shown it. */
static void keep_met(struct tc_schedule_job *job, const struct tc_outcome_finding *finding, const json_t *faults,
                     uint64_t seeded_by)
{
    struct tc_job_met *met = job->met, *end = job->met + job->met_count;
    while (met < end && strcmp(met->finding.id, finding->id) != 0)
        met++;
    if (met == job->met + TC_JOB_MET_MAX || (met < end && met->fault_count <= tc_schedule_count(faults)))
        return;
    if (tc_packed_set(&met->faults, faults, &job->error) < 0)
        return;
    met->finding = *finding;
    met->fault_count = tc_schedule_count(faults);
    met->seeded_by = seeded_by;
    met->traitors = job->outcome.traitors;
    job->met_count += met == end;
}

/* Returns the job's finding in a run with these faults, or NULL. `seed` is a number for vary_seed. */
static const struct tc_outcome_finding *run_faults(struct tc_job_work *w, const json_t *faults, uint32_t seed)
{
    const struct tc_run_outcome *outcome = &w->job->outcome;
    tc_job_run_faults(w, faults, NULL, tc_hunt_seed(w->request->seed, vary_seed(w, seed)));
    const struct tc_outcome_finding *found = tc_job_find_again(w->job);
    for (uint32_t i = 0; outcome->is_finished && i < outcome->finding_count; i++)
        if (&outcome->findings[i] != found && !tc_known_has(outcome->findings[i].id))
            keep_met(w->job, &outcome->findings[i], faults, vary_seed(w, seed));
    return found;
}

static bool has_time(const struct tc_job_work *w)
{
    const uint64_t took_ns = tc_loop_clock_ns() - w->began_ns;
    const uint64_t closing_ns = w->job->is_limit_final ? CLOSING_RUNS * w->found_ns : 0;
    return !tc_hunt_interrupted() && took_ns < SHRINK_MAX_NS && took_ns + closing_ns < w->job->limit_ns;
}

static bool can_go_on(const struct tc_job_work *w)
{
    return has_time(w) && w->parts < SHRINK_PARTS;
}

/* If a run with these faults has the finding, they become the job's. Takes over the reference; NULL is not tried. */
static bool check_faults(struct tc_job_work *w, json_t *faults, uint32_t tries)
{
    struct tc_schedule_job *job = w->job;
    for (; faults && tries > 0 && !tc_hunt_interrupted(); tries--) {
        const uint64_t began_ns = tc_loop_clock_ns();
        w->parts += tc_schedule_count_parts(faults);
        if (w->second_seed && (!run_faults(w, faults, w->second_seed) || tc_hunt_interrupted()))
            continue;
        const struct tc_outcome_finding *found = run_faults(w, faults, 0);
        if (!found)
            continue;
        w->found_ns = tc_loop_clock_ns() - began_ns;
        job->finding = *found;
        job->traitors = job->outcome.traitors;
        json_decref(w->faults);
        w->faults = faults;
        return true;
    }
    json_decref(faults);
    return false;
}

/* The same, but only within the limits of shrinking. */
static bool try_faults(struct tc_job_work *w, json_t *faults, uint32_t tries)
{
    return check_faults(w, faults, can_go_on(w) ? tries : 0);
}

/* The finding shows in the last part, so the earliest parts are the least likely to be needed. */
static void remove_parts(struct tc_job_work *w)
{
    for (uint32_t size = tc_schedule_count_parts(w->faults) / 2; size > 0; size /= 2)
        for (uint32_t first = 0; first + size < tc_schedule_count_parts(w->faults) && can_go_on(w);)
            first += try_faults(w, tc_schedule_without_parts(w->faults, first, first + size), 1) ? 0 : size;
}

/* Most findings of a long schedule need one fault. So it is halved while one half suffices. */
static void remove_halves(struct tc_job_work *w, uint32_t tries)
{
    for (uint32_t count;
         (count = tc_schedule_count(w->faults)) > HALVED_ABOVE && tc_schedule_count_parts(w->faults) == 1;)
        if (!try_faults(w, tc_schedule_without(w->faults, count / 2, count), tries) &&
            !try_faults(w, tc_schedule_without(w->faults, 0, count / 2), tries))
            return;
}

static void remove_faults(struct tc_job_work *w, uint32_t tries)
{
    json_t *honest = tc_schedule_without_traitors(w->faults);
    if (tc_schedule_count(honest) > 0)
        (void)try_faults(w, honest, tries);
    else
        json_decref(honest);
    remove_halves(w, tries);
    /* Goes round from the last fault on, until none of those that are left can be removed. */
    uint32_t count = tc_schedule_count(w->faults), at = 0;
    for (uint32_t needed = 0; needed < count && can_go_on(w);) {
        at = (at + count - 1) % count;
        const bool is_removed = try_faults(w, tc_schedule_without(w->faults, at, at + 1), tries);
        needed = is_removed ? 0 : needed + 1;
        count -= is_removed;
    }
    w->job->is_minimal = can_go_on(w);
}

/* A fault without these keys is easier to read, and depends less on the timing of one run. */
static void remove_keys(struct tc_job_work *w, uint32_t tries)
{
    static const char *const keys[] = {"wait", "share", "count", "slots", "truth", "extra", "at"};
    for (uint32_t at = 0; at < tc_schedule_count(w->faults); at++)
        for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
            (void)try_faults(w, tc_schedule_without_key(w->faults, at, keys[k]), tries);
}

/* Tries the faults that had an effect, and then all of the last part. Takes over the reference. */
static bool check_last_part(struct tc_job_work *w, json_t *part, uint32_t tries)
{
    json_t *effective = tc_packed_get(&w->job->effective);
    if (json_equal(effective, part)) {
        json_decref(effective);
    } else if (check_faults(w, effective, 1)) {
        json_decref(part);
        return true;
    }
    return check_faults(w, part, tries);
}

static bool repeat_finding(struct tc_job_work *w)
{
    struct tc_schedule_job *job = w->job;
    const uint32_t parts = tc_schedule_count_parts(w->faults);
    const uint64_t life = job->seeded_by;
    if (parts == 1)
        return check_last_part(w, json_incref(w->faults), TC_JOB_TRIES);
    job->seeded_by = job->index;
    if (check_last_part(w, tc_schedule_without_parts(w->faults, 0, parts - 1), 1))
        return true;
    for (uint32_t i = 1; i < TC_JOB_TRIES; i++) {
        job->seeded_by = vary_seed(w, 1);
        if (try_faults(w, tc_packed_get(&job->effective), 1))
            return true;
    }
    job->seeded_by = life;
    return check_faults(w, json_incref(w->faults), 1);
}

/* Goes beyond the limits of shrinking, since a finding says only after these runs that it needs a traitor. */
static void remove_traitors(struct tc_job_work *w, uint32_t tries)
{
    const bool has_traitor = !tc_nodeset_empty(&w->job->traitors);
    if (has_traitor && !w->job->is_minimal)
        (void)check_faults(w, tc_schedule_without_traitors(w->faults), tries);
    if (has_traitor)
        (void)check_faults(w, tc_schedule_blame_links(w->faults), tries);
    w->job->is_cause_known = tc_nodeset_empty(&w->job->traitors) || !tc_hunt_interrupted();
}

/* Two seeds are enough if both have the finding, unless one of them has guided the shrinking. */
static bool needs_other_seed(const struct tc_job_work *w)
{
    const struct tc_schedule_job *job = w->job;
    const bool is_settled = job->others_of >= 2 && job->others == job->others_of && !w->second_seed;
    return job->others_of < OTHER_SEEDS && !is_settled && has_time(w);
}

static void try_other_seeds(struct tc_job_work *w)
{
    struct tc_schedule_job *job = w->job;
    for (job->others = job->others_of = 0; needs_other_seed(w); job->others_of++) {
        const bool is_found = run_faults(w, w->faults, 1 + job->others_of) != NULL;
        if (tc_hunt_interrupted()) /* the run says nothing */
            return;
        job->others += is_found;
        if (!is_found && !w->missed_seed)
            w->missed_seed = 1 + job->others_of;
    }
}

static void reduce_faults(struct tc_job_work *w)
{
    const bool can_repeat = w->request->run->world->can_repeat;
    const uint32_t tries = can_repeat ? 1 : TC_JOB_TRIES - 1;
    remove_parts(w);
    remove_faults(w, tries);
    if (can_repeat)
        remove_keys(w, 1);
    remove_traitors(w, tries);
    if (can_repeat)
        try_other_seeds(w);
}

/* Shrinks `whole` with two seeds. The result counts if more of the other seeds repeat it, with no further traitor. */
static void reduce_with_two_seeds(struct tc_job_work *w, json_t *whole)
{
    struct tc_schedule_job *job = w->job;
    const struct tc_outcome_finding finding = job->finding;
    const struct tc_nodeset traitors = job->traitors;
    const uint32_t others = job->others, others_of = job->others_of;
    json_t *shortest = json_incref(w->faults);
    w->second_seed = w->missed_seed;
    if (try_faults(w, json_incref(whole), 1))
        reduce_faults(w);
    if (job->others > others && job->is_minimal && tc_nodeset_count(&job->traitors) <= tc_nodeset_count(&traitors)) {
        json_decref(shortest);
        return;
    }
    json_decref(w->faults);
    w->faults = shortest;
    job->finding = finding;
    job->traitors = traitors;
    job->others = others;
    job->others_of = others_of;
    job->is_minimal = job->is_cause_known = true;
}

void tc_job_shrink(struct tc_job_work *w)
{
    struct tc_schedule_job *job = w->job;
    if (job->finding.is_unprovoked && check_faults(w, json_array(), 1)) {
        job->is_repeated = job->is_minimal = job->is_cause_known = true;
        return;
    }
    job->is_repeated = repeat_finding(w);
    if (!job->is_repeated)
        return;
    json_auto_t *whole = json_incref(w->faults);
    reduce_faults(w);
    if (w->missed_seed && 2 * job->others <= job->others_of && job->is_minimal && !json_equal(whole, w->faults))
        reduce_with_two_seeds(w, whole);
}
