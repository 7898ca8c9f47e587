/* Plans the runs of a gate.
 *
 * A case is a scenario with its protocol, attack and arguments. If a scenario runs on two clusters or in two worlds,
 * its cases have cluster=… or world=… in their names. Notes name each Lua file of a directory that is not run, each
 * protocol that a scenario does not list, and each attack or argument of the suite that an entry replaces. A
 * scenario file without `return` is refused. */
#include "gate.h"

#include "compare.h"
#include "running.h"

#include "oracles/metrics/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BUCKET_NS UINT64_C(100000000)
#define TURNS     4

static int add_runs(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result,
                    struct tc_error *err)
{
    const struct tc_suite_entry *e = request->cases[at].entry;
    if (at >= request->first_compared)
        return tc_gate_plan_compared(request, at, result, err);
    for (uint32_t i = 0; i < e->seed_count && !result->cases[at].need[0]; i++) {
        struct tc_gate_run *run = tc_gate_add_run(result);
        if (!run)
            return tc_error_set(err, TC_EMEMORY, "out of memory");
        run->at = at;
        run->seed = e->seeds_listed ? e->seeds[i] : request->first_seed + i;
    }
    return 0;
}

/* On a running cluster, the cases that get a validator punished follow the harmless ones. A probe is the last of all,
 * because it ends with the questions that may spoil the cluster. */
static int choose_turn(const struct tc_gate_request *request, const struct tc_suite_case *c)
{
    if (c->world->has_virtual_time)
        return 0;
    if (request->intercepts && c->is_probe)
        return 3;
    return tc_gate_is_punishable(request, c) ? 2 : 1;
}

int tc_gate_plan(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    int status = 0;
    const char *images_note = NULL;
    result->cases = calloc(request->case_count + 1, sizeof *result->cases);
    if (!result->cases)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    result->case_count = request->case_count;
    result->untested = json_array();
    for (uint32_t i = 0; i < request->case_count; i++) {
        const struct tc_suite_case *c = &request->cases[i];
        result->cases[i] = (struct tc_gate_case){.name = c->name, .scenario = c->run_name, .world = c->world->name};
        snprintf(result->cases[i].protocol, sizeof result->cases[i].protocol, "%s", c->protocol);
        if (tc_gate_count_planned(request, i) == 0)
            continue;
        if (tc_gate_prepare_images(request, c, &images_note, err) < 0)
            return err->code;
        tc_gate_find_untested(request, i, result);
        tc_gate_remark_map(request, c, &result->cases[i]);
        const bool has_jobs = c->is_probe || c->is_hunt;
        result->cases[i].is_exclusive = has_jobs || tc_gate_is_exclusive(request, c);
        result->cases[i].file = tc_script_is_path(c->entry->scenario) ? c->entry->scenario : NULL;
        if (!has_jobs)
            tc_gate_describe_replicas(request, c, result->cases[i].whose, sizeof result->cases[i].whose);
    }
    if (images_note)
        tc_gate_note(result, "%s", images_note);
    for (uint32_t i = 0; i < request->suite->note_count; i++)
        tc_gate_note(result, "%s", request->suite->notes[i]);
    for (int turn = 0; turn < TURNS; turn++)
        for (uint32_t i = 0; status == 0 && i < request->case_count; i++)
            if (choose_turn(request, &request->cases[i]) == turn)
                status = add_runs(request, i, result, err);
    return status;
}

/* The protocol of the first case of this entry or with this name, if it has families; else any, since all have the
 * same oracles and metrics. */
static const struct tc_protocol *find_protocol(const struct tc_gate_request *request, const struct tc_suite_entry *e,
                                               const char *name)
{
    for (uint32_t i = 0; i < request->case_count; i++) {
        const struct tc_suite_case *c = &request->cases[i];
        const struct tc_protocol *protocol =
            c->entry == e || strcmp(c->name, name) == 0 ? tc_protocol_find(c->protocol) : NULL;
        if (protocol && protocol->own_oracles)
            return protocol;
    }
    return tc_protocols[0];
}

int tc_gate_check_condition(const struct tc_protocol *protocol, const char *metric, const char *condition,
                            struct tc_error *err)
{
    const struct tc_cluster cluster = {.n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster};
    struct tc_metrics *metrics = tc_metrics_new(protocol, &env, BUCKET_NS);
    bool met;
    double value;
    const int status = metrics ? tc_metrics_threshold(metrics, metric, condition, &met, &value, err)
                               : tc_error_set(err, TC_EMEMORY, "out of memory");
    tc_metrics_free(metrics);
    return status;
}

int tc_gate_check(const struct tc_gate_request *request, struct tc_error *err)
{
    const struct tc_suite *suite = request->suite;
    int status = 0;
    for (const struct tc_suite_entry *e = suite->entries; e && e < suite->entries + suite->entry_count; e++)
        for (const struct tc_threshold_spec *t = e->thresholds; t < e->thresholds + e->threshold_count; t++)
            if (tc_gate_check_condition(find_protocol(request, e, ""), t->metric, t->condition, err) < 0)
                return tc_error_wrap(err, "%s:%u", suite->path, t->line);
    for (uint32_t i = 0; status == 0 && i < request->quarantine->count; i++) {
        const struct tc_quarantine_entry *e = &request->quarantine->entries[i];
        status = tc_gate_check_quarantine(request->quarantine, e, find_protocol(request, NULL, e->name), err);
    }
    return status;
}
