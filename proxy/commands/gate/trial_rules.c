/* How many trials a finding needs, and what they show. reference/manual/findings.md explains these numbers. */
#include "findings.h"

#include "reports/statistics/rates.h"

#define MEASURED_RUNS  5    /* of a new finding */
#define MEASURED_S     120  /* real seconds after which fewer runs must do */
#define FIXED_PASSES   10   /* at least */
#define PASSES_MAX     60   /* a finding that needs more is too rare */
#define FIXED_ERROR    0.01 /* the probability of calling a finding fixed although it is still there */
#define RETURNED_ERROR 0.05 /* the probability that one gate misses its return */
#define AGE_ERROR      0.01 /* the level at which two builds differ */
#define AGE_RUNS_MAX   40   /* on each build */
#define FUTILE_RUNS    3    /* so many more trials without an answer than with one end the trials */

struct tc_rate tc_tally_get_rate(const struct tc_tally *tally)
{
    return (struct tc_rate){tally->shown, tally->shown + tally->passed + tally->masked};
}

static bool is_futile(const struct tc_tally *tally)
{
    return tally->runs >= 2 * (tally->shown + tally->passed) + FUTILE_RUNS;
}

uint32_t tc_tracked_count_needed(const struct tc_gate_findings *findings, const struct tc_tracked *tracked)
{
    const struct tc_finding_file *file = &tracked->file;
    if (findings->passes_asked > 0)
        return findings->passes_asked;
    if (file->fixed[0] && !findings->is_single) {
        const uint32_t passes = tc_rate_runs_needed(file->shown, file->runs, RETURNED_ERROR, FIXED_PASSES);
        return passes > 0 ? passes : FIXED_PASSES;
    }
    const uint32_t passes = tc_rate_runs_needed(file->shown, file->runs, FIXED_ERROR, PASSES_MAX);
    return passes > 0 && passes < FIXED_PASSES ? FIXED_PASSES : passes;
}

bool tc_tracked_is_absent(const struct tc_gate_findings *findings, const struct tc_tracked *tracked)
{
    const uint32_t needed = tc_tracked_count_needed(findings, tracked);
    return !tracked->is_seen && needed > 0 && tracked->tallies[TC_BUILD_OWN].passed >= needed;
}

enum tc_age tc_tracked_get_age(const struct tc_tracked *tracked)
{
    const struct tc_rate own = tc_tally_get_rate(&tracked->tallies[TC_BUILD_OWN]);
    const struct tc_tally *base = &tracked->tallies[TC_BUILD_BASE];
    if (base->shown > 0)
        return TC_AGE_OLDER;
    const bool differs = base->passed >= FIXED_PASSES && tc_rate_test(own.shown, own.runs, base->passed) < AGE_ERROR;
    return differs ? TC_AGE_INTRODUCED : TC_AGE_UNDECIDED;
}

static bool needs_age(const struct tc_tracked *tracked, enum tc_build build)
{
    const uint32_t runs = tracked->tallies[build].runs;
    if (is_futile(&tracked->tallies[TC_BUILD_BASE]))
        return false;
    return runs < MEASURED_RUNS || (runs < AGE_RUNS_MAX && tc_tracked_get_age(tracked) == TC_AGE_UNDECIDED);
}

bool tc_tracked_needs_trial(const struct tc_gate_request *request, const struct tc_tracked *tracked,
                            enum tc_build build)
{
    const struct tc_gate_findings *findings = request->findings;
    const struct tc_tally *own = &tracked->tallies[TC_BUILD_OWN];
    const bool is_news = !tracked->is_committed || tracked->file.fixed[0] || findings->is_single;
    if (!tracked->can_try)
        return false;
    if (request->against && tracked->file.world->has_processes && tracked->is_seen && is_news &&
        needs_age(tracked, build))
        return true;
    if (build == TC_BUILD_BASE)
        return false;
    if (!tracked->is_committed)
        return own->runs < MEASURED_RUNS && tracked->seconds < MEASURED_S;
    if (is_futile(own))
        return false;
    if (tc_tally_get_rate(own).runs == 0 && !tracked->is_seen)
        return true;
    const uint32_t needed = tc_tracked_count_needed(findings, tracked);
    return !tracked->is_seen && own->passed < (needed == 0 && findings->is_single ? PASSES_MAX : needed);
}
