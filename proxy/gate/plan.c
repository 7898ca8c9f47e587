/* Plans the runs of a gate. */
#include "gate.h"

#include "compare.h"

#include "oracles/metrics/metrics.h"

#include <stdio.h>
#include <stdlib.h>

#define BUCKET_NS UINT64_C(100000000)

static int add_runs(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result,
                    struct tc_error *err)
{
    const struct tc_suite_entry *e = request->cases[at].entry;
    if (at >= request->first_compared)
        return tc_gate_plan_compared(request, at, result, err);
    for (uint32_t i = 0; i < e->seed_count; i++) {
        struct tc_gate_run *run = tc_gate_add_run(result);
        if (!run)
            return tc_error_set(err, TC_EMEMORY, "out of memory");
        run->at = at;
        run->seed = e->seeds_listed ? e->seeds[i] : request->first_seed + i;
    }
    return 0;
}

int tc_gate_plan(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    int status = 0;
    result->cases = calloc(request->case_count + 1, sizeof *result->cases);
    if (!result->cases)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    result->case_count = request->case_count;
    for (uint32_t i = 0; i < request->case_count; i++) {
        const struct tc_suite_case *c = &request->cases[i];
        result->cases[i] = (struct tc_gate_case){.name = c->name, .scenario = c->run_name, .world = c->world->name};
        snprintf(result->cases[i].protocol, sizeof result->cases[i].protocol, "%s", c->protocol);
        if (tc_gate_count_planned(request, i) == 0)
            continue;
        const bool has_jobs = c->is_probe || c->is_hunt;
        result->cases[i].is_exclusive = has_jobs || tc_gate_is_exclusive(request, c);
        result->cases[i].file = tc_script_is_path(c->entry->scenario) ? c->entry->scenario : NULL;
        if (!has_jobs)
            tc_gate_describe_replicas(request, c, result->cases[i].whose, sizeof result->cases[i].whose);
    }
    for (uint32_t i = 0; i < request->suite->note_count; i++)
        tc_gate_note(result, "%s", request->suite->notes[i]);
    for (int real_time = 0; real_time < 2; real_time++)
        for (uint32_t i = 0; status == 0 && i < request->case_count; i++)
            if (request->cases[i].world->has_virtual_time == !real_time)
                status = add_runs(request, i, result, err);
    return status;
}

static int check_thresholds(const struct tc_suite *suite, const struct tc_suite_entry *e,
                            const struct tc_metrics *metrics, struct tc_error *err)
{
    bool met;
    double value;
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < e->threshold_count; i++) {
        const struct tc_threshold_spec *t = &e->thresholds[i];
        status = tc_metrics_threshold(metrics, t->metric, t->condition, &met, &value, err);
        if (status < 0)
            status = tc_error_wrap(err, "%s:%u", suite->path, t->line);
    }
    return status;
}

int tc_gate_check(const struct tc_gate_request *request, struct tc_error *err)
{
    const struct tc_cluster cluster = {.n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster};
    struct tc_metrics *metrics = tc_metrics_new(tc_protocols[0], &env, BUCKET_NS);
    int status = metrics ? 0 : tc_error_set(err, TC_EMEMORY, "out of memory");
    for (uint32_t i = 0; status == 0 && i < request->suite->entry_count; i++)
        status = check_thresholds(request->suite, &request->suite->entries[i], metrics, err);
    if (status == 0)
        status = tc_gate_check_quarantine(request->quarantine, metrics, err);
    tc_metrics_free(metrics);
    return status;
}
