/* The cases that compare this build with another one, and their runs.
 *
 * These runs are live even in a virtual gate, because only a real processor shows which build computes faster. The
 * gate refuses fewer runs than the statistical tests need. For reference replicas, the other program is another
 * build of turncoat. tests/bench/tools.md has the method and its error rates. */
#include "compare.h"

#include "proxy/base/net/loop.h"
#include "proxy/base/random.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Runs of each build in such a case. tests/unit/test_compare_rates.c measures how many of the slower builds they find;
 * the tests themselves could do with fewer. */
#define RUNS_USUAL 16

static bool has_attack(const struct tc_suite_case *c, const char *lua_dir)
{
    static struct tc_scenario scenario;
    if (c->attack)
        return strcmp(c->attack, "none") != 0;
    return tc_scenario_load(lua_dir, c->scenario, &scenario, NULL) < 0 || scenario.attack[0];
}

/* Appends a live copy of case `at` with another name. TC_EMEMORY. */
static int add_copy(struct tc_gate_request *request, struct tc_suite_case **cases, uint32_t at, const char *name,
                    struct tc_error *err)
{
    struct tc_suite_case *all = realloc(*cases, (request->case_count + 1) * sizeof *all);
    if (!all)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    request->cases = *cases = all;
    struct tc_suite_case *copy = &all[request->case_count++];
    *copy = all[at];
    copy->world = TC_WORLD(live);
    snprintf(copy->name, sizeof copy->name, "%s", name);
    return 0;
}

/* Chooses the number of runs, after all cases with timings are known. */
static int choose_runs(struct tc_gate_request *request, uint64_t runs, struct tc_error *err)
{
    const uint32_t count = request->case_count - request->first_compared;
    const size_t needed = tc_runs_needed(count * tc_gauge_count, TC_COMPARE_LEVEL, true);
    request->runs_compared = runs ? (uint32_t)runs : needed > RUNS_USUAL ? (uint32_t)needed : RUNS_USUAL;
    if (runs > TC_SAMPLE_MAX || (runs > 0 && runs < needed))
        return tc_error_set(err, TC_EUSAGE,
                            "--runs %" PRIu64
                            ": with fewer than %zu runs of each build, no difference could be told from "
                            "chance; at most %d are possible",
                            runs, needed, TC_SAMPLE_MAX);
    return 0;
}

/* A mistake in the baseline ends the gate before its first run. */
static int check_baseline(const struct tc_gate_request *request, struct tc_error *err)
{
    TC_AUTO(tc_archive) archive = {0};
    if (tc_gate_is_same_file(request->baseline, request->out_dir))
        return tc_error_set(err, TC_EUSAGE,
                            "--baseline %s: this gate writes its runs there, too; choose another directory with --out",
                            request->baseline);
    const int status = tc_archive_read(&archive, request->baseline, err);
    return status < 0 ? tc_error_wrap(err, "--baseline") : 0;
}

/* If no timings are compared, the other build must still fit some case, for its reactions or findings. */
static int check_for_findings(const struct tc_gate_request *request, const struct tc_suite_case *cases,
                              struct tc_error *err)
{
    bool is_identical;
    for (uint32_t i = 0; i < request->case_count; i++)
        if (tc_gate_compares_reactions(request, &cases[i]))
            return 0;
    for (uint32_t i = 0; i < request->case_count; i++)
        if (cases[i].world->has_processes)
            return tc_gate_check_against(request, &cases[i], &is_identical, err);
    if (request->case_count == 0)
        return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "--against compares cases without an attack, and this suite has none: add one, such as "
                        "'correct', or a case that runs real processes");
}

int tc_gate_add_compared(struct tc_gate_request *request, const char *lua_dir, uint64_t runs,
                         struct tc_suite_case **cases, struct tc_error *err)
{
    char name[TC_SUITE_CASE_MAX];
    int status = 0;
    request->first_compared = request->case_count;
    for (uint32_t i = 0; request->against && status == 0 && i < request->first_compared; i++) {
        bool is_identical = false;
        if (tc_gate_compares_reactions(request, &(*cases)[i]))
            status = tc_gate_check_against(request, &(*cases)[i], &is_identical, err);
        if ((*cases)[i].is_probe || (*cases)[i].is_hunt || has_attack(&(*cases)[i], lua_dir))
            continue;
        if (request->case_count - request->first_compared == TC_GATE_COMPARED_MAX)
            return tc_error_set(err, TC_EUSAGE,
                                "--against: expected at most %d cases without an attack, whose timings are compared; "
                                "split the suite",
                                TC_GATE_COMPARED_MAX);
        snprintf(name, sizeof name, "timings of %.240s", (*cases)[i].name);
        status = tc_gate_check_against(request, &(*cases)[i], &is_identical, err);
        request->identical |= (uint32_t)is_identical << (request->case_count - request->first_compared);
        if (status == 0)
            status = add_copy(request, cases, i, name, err);
    }
    if (status == 0 && request->case_count > request->first_compared)
        status = choose_runs(request, runs, err);
    else if (status == 0 && request->against)
        status = check_for_findings(request, *cases, err);
    if (status == 0 && request->baseline)
        status = check_baseline(request, err);
    if (status == 0 && request->baseline)
        status = add_copy(request, cases, 0, TC_GATE_BASELINE, err);
    return status;
}

/* The last case is the baseline's, which has no runs of its own. */
static bool is_baseline(const struct tc_gate_request *request, uint32_t at)
{
    return request->baseline && at + 1 == request->case_count;
}

uint32_t tc_gate_count_planned(const struct tc_gate_request *request, uint32_t at)
{
    return at < request->first_compared ? request->cases[at].entry->seed_count
           : is_baseline(request, at) || request->identical >> (at - request->first_compared) & 1
               ? 0
               : 2 * request->runs_compared;
}

int tc_gate_plan_compared(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result,
                          struct tc_error *err)
{
    /* The ways to deal the four runs of a round to two builds, as bits. Chance chooses one for each round: in a fixed
     * order, another program that works at regular times could meet one build more often than the other. */
    static const unsigned deals[] = {3, 5, 6, 9, 10, 12};
    const uint32_t count = tc_gate_count_planned(request, at);
    const uint64_t random = tc_random_mix(tc_loop_clock_ns(), at);
    uint64_t seeds[2] = {request->first_seed, request->first_seed};
    for (uint32_t i = 0; i < count; i++) {
        struct tc_gate_run *run = tc_gate_add_run(result);
        if (!run)
            return tc_error_set(err, TC_EMEMORY, "out of memory");
        run->at = at;
        run->is_other = deals[tc_random_below(tc_random_mix(random, i / 4), 6)] >> i % 4 & 1;
        run->seed = seeds[run->is_other]++;
    }
    return 0;
}
