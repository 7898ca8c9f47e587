#include "rates.h"

#include "proxy/base/words.h"
#include "reports/statistics/rates.h"

#include <stdio.h>

#define MEASURED_RUNS  5    /* of a new finding */
#define MEASURED_S     120  /* real seconds after which fewer runs must do */
#define FIXED_PASSES   10   /* at least */
#define PASSES_MAX     60   /* a finding that needs more is too rare */
#define FIXED_ERROR    0.01 /* the probability of calling a finding fixed although it is still there */
#define RETURNED_ERROR 0.05 /* the probability that one gate misses its return */
#define AGE_ERROR      0.01 /* the level at which two builds differ */
#define AGE_RUNS_MAX   40   /* on each build */
#define FUTILE_RUNS    3    /* so many more trials without an answer than with one end the trials */
#define AHEAD_MAX      4    /* trials that are made at once */

/* ---- what a trial says ---- */

enum answer { PASSED, OPEN, MASKED, SHOWN }; /* of several outcomes, the last of these counts */

static bool has_rule_off(const char *off, const char *cause)
{
    for (; *off; off += strspn(off, ", ")) {
        const size_t len = strcspn(off, ", ");
        if (strncmp(cause, off, len) == 0 && strchr(" ,:/", cause[len]))
            return true;
        off += len;
    }
    return false;
}

/* `cause` is like "lock forbids a prepare of view 1". The step's own text begins with that pattern. */
static bool has_passed_step(const json_t *outcome, const char *cause)
{
    const char *forbids = strstr(cause, " forbids "), *verb = forbids ? forbids : strstr(cause, " expected ");
    const char *pattern = verb ? strchr(verb + 1, ' ') + 1 : "", *end = strstr(pattern, " to be ");
    TC_AUTO(tc_buf) start = {0};
    tc_buf_add(&start, forbids ? "never " : "must ");
    tc_buf_bytes(&start, pattern, end ? (size_t)(end - pattern) : strlen(pattern));
    TC_JSON_EACH (step, json_object_get(outcome, "shown_steps"))
        if (json_is_string(step) && tc_has_prefix(json_string_value(step), tc_buf_get(&start)))
            return true;
    return false;
}

/* A pass says nothing about a finding if the protocol file does not let its oracle judge, or if the script has lost
 * its check. Only the outcome of a single run lists its oracles. */
static bool has_judged(const json_t *outcome, const char *id)
{
    const json_t *oracles = json_object_get(outcome, "oracles");
    const size_t len = strcspn(id, "/");
    const char *cause = id + len + (id[len] != '\0'), *off = json_string_value(json_object_getn(oracles, id, len));
    if (!oracles)
        return true;
    if (tc_has_prefix(id, TC_FOUND_STEP))
        return has_passed_step(outcome, cause);
    if (tc_has_prefix(id, "checks/"))
        return tc_json_is(tc_json_find(json_object_get(outcome, "claims"), "name", cause), "outcome", "shown");
    return off && !has_rule_off(off, cause);
}

/* With fewer faults than its file names, the same cause is another finding. A single run goes on past a broken rule,
 * so such findings have not hidden this one. A missed threshold does not matter here. */
static enum answer read_outcome(const json_t *outcome, const char *cause, tc_mixes needs)
{
    TC_AUTO(tc_found_list) list = {0};
    tc_found_read(json_object_get(outcome, "findings"), &list);
    const struct tc_found *found = tc_found_get(&list, cause);
    const bool has_passed = tc_json_is(outcome, "status", "passed") && has_judged(outcome, cause);
    if (found)
        return needs == 0 || tc_mixes_cover(needs, found->mixes) ? SHOWN : MASKED;
    if (!tc_json_find(json_object_get(outcome, "findings"), "state", "new"))
        return has_passed ? PASSED : OPEN;
    return has_passed && tc_json_has(outcome, "oracles") && !tc_found_get_ending(&list) ? PASSED : MASKED;
}

const json_t *tc_rates_count_trial(struct tc_finding_rates *rates, enum tc_build build, const json_t *outcomes,
                                   const char *cause, tc_mixes needs)
{
    struct tc_trial_counts *counts = &rates->counts[build];
    const json_t *decisive = NULL;
    enum answer answer = PASSED;
    bool is_whole = json_array_size(outcomes) > 0;
    TC_JSON_EACH (outcome, outcomes) {
        const enum answer own = read_outcome(outcome, cause, needs);
        decisive = own > answer ? outcome : decisive;
        answer = own > answer ? own : answer;
        is_whole &= !tc_json_is(outcome, "status", "not run");
        rates->seconds += tc_json_number(outcome, "seconds");
    }
    if (answer != SHOWN && !is_whole)
        return NULL;
    counts->runs++;
    counts->shown += answer == SHOWN;
    counts->passed += answer == PASSED;
    counts->masked += answer == MASKED;
    if (answer == OPEN && !rates->doubt[0]) {
        const char *why = tc_json_string(decisive, "text");
        (void)snprintf(rates->doubt, sizeof rates->doubt, "%s",
                       *why ? why : "the oracle, rule or step that found it was not judged");
        return decisive;
    }
    const bool is_news = rates->is_committed || build == TC_BUILD_BASE; /* a case has shown a new finding already */
    return answer == SHOWN && counts->shown == 1 && is_news ? decisive : NULL;
}

/* ---- how many are needed ---- */

struct tc_rate tc_rates_get(const struct tc_finding_rates *rates, enum tc_build build)
{
    const struct tc_trial_counts *counts = &rates->counts[build];
    return (struct tc_rate){counts->shown, counts->shown + counts->passed + counts->masked};
}

static bool is_futile(const struct tc_trial_counts *counts)
{
    return counts->runs >= 2 * (counts->shown + counts->passed) + FUTILE_RUNS;
}

uint32_t tc_rates_count_needed(const struct tc_finding_rates *rates)
{
    const struct tc_rate stated = rates->stated;
    if (rates->passes_asked > 0)
        return rates->passes_asked;
    if (rates->is_fixed && !rates->is_single) {
        const uint32_t passes = tc_rate_runs_needed(stated.shown, stated.runs, RETURNED_ERROR, FIXED_PASSES);
        return passes > 0 ? passes : FIXED_PASSES;
    }
    const uint32_t passes = tc_rate_runs_needed(stated.shown, stated.runs, FIXED_ERROR, PASSES_MAX);
    return passes > 0 && passes < FIXED_PASSES ? FIXED_PASSES : passes;
}

bool tc_rates_is_absent(const struct tc_finding_rates *rates)
{
    const uint32_t needed = tc_rates_count_needed(rates);
    return !rates->is_seen && needed > 0 && rates->counts[TC_BUILD_OWN].passed >= needed;
}

enum tc_age tc_rates_get_age(const struct tc_finding_rates *rates)
{
    const struct tc_rate own = tc_rates_get(rates, TC_BUILD_OWN);
    const struct tc_trial_counts *base = &rates->counts[TC_BUILD_BASE];
    if (base->shown > 0)
        return TC_AGE_OLDER;
    const bool differs = base->passed >= FIXED_PASSES && tc_rate_test(own.shown, own.runs, base->passed) < AGE_ERROR;
    return differs ? TC_AGE_INTRODUCED : TC_AGE_UNDECIDED;
}

static bool needs_age(const struct tc_finding_rates *rates, enum tc_build build)
{
    const uint32_t runs = rates->counts[build].runs;
    const bool is_news = !rates->is_committed || rates->is_fixed || rates->is_single;
    if (!rates->has_base || !rates->is_seen || !is_news || is_futile(&rates->counts[TC_BUILD_BASE]))
        return false;
    return runs < MEASURED_RUNS || (runs < AGE_RUNS_MAX && tc_rates_get_age(rates) == TC_AGE_UNDECIDED);
}

bool tc_rates_needs_trial(const struct tc_finding_rates *rates, enum tc_build build)
{
    const struct tc_trial_counts *own = &rates->counts[TC_BUILD_OWN];
    const uint32_t needed = tc_rates_count_needed(rates);
    if (needs_age(rates, build) || build == TC_BUILD_BASE)
        return needs_age(rates, build);
    if (!rates->is_committed)
        return own->runs < MEASURED_RUNS && rates->seconds < MEASURED_S;
    if (rates->is_seen || is_futile(own))
        return false;
    const uint32_t passes = needed == 0 && rates->is_single ? PASSES_MAX : needed;
    return tc_rates_get(rates, TC_BUILD_OWN).runs == 0 || own->passed < passes;
}

/* The first trial comes alone, because it shows whether the attack works, and how long it takes. */
uint32_t tc_rates_count_next(const struct tc_finding_rates *rates, enum tc_build build)
{
    const struct tc_trial_counts *counts = &rates->counts[build];
    const uint32_t limit = counts->shown + counts->passed > 0 ? AHEAD_MAX : 1;
    struct tc_finding_rates later = *rates;
    uint32_t count = 0;
    for (; count < limit && tc_rates_needs_trial(&later, build); count++) {
        later.counts[build].runs++;
        later.counts[build].passed++;
        later.seconds += counts->runs > 0 ? rates->seconds / counts->runs : 0;
    }
    return count;
}
