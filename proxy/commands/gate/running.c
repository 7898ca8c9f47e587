#include "running.h"

#include "injectors/punishment.h"
#include "reports/result_read.h"

#include <stdio.h>

/* ---- before the first run ---- */

/* The kinds of messages for which the cluster of the case punishes; 0: none, or its run will report a mistake. */
static uint32_t find_punished_kinds(const struct tc_scenario *scenario)
{
    const struct tc_protocol *protocol = scenario ? tc_protocol_find(scenario->cluster.protocol) : NULL;
    return protocol ? tc_ledger_find_punished_kinds(protocol) : 0;
}

static const struct tc_scenario *load_scenario(const struct tc_gate_request *request, const struct tc_suite_case *what)
{
    return request->intercepts ? tc_gate_load_scenario(request, what, &(struct tc_error){0}) : NULL;
}

bool tc_gate_is_punishable(const struct tc_gate_request *request, const struct tc_suite_case *what)
{
    const struct tc_scenario *scenario = load_scenario(request, what);
    const uint32_t kinds = find_punished_kinds(scenario);
    if (kinds == 0 || what->is_probe)
        return kinds != 0;
    const struct tc_script_info *attack =
        tc_gate_describe_attack(request->library, what->attack ? what->attack : scenario->attack);
    return attack && (attack->signed_kinds & kinds) != 0;
}

/* Appends "alpha or replica 2"; nothing if the cluster does not punish, or has no expendable replica. */
static void add_expendable(const struct tc_scenario *scenario, struct tc_buf *names)
{
    for (uint32_t i = 0; find_punished_kinds(scenario) && i < scenario->cluster.cluster.n; i++) {
        const struct tc_cluster_node *node = &scenario->cluster.nodes[i];
        if (node->is_expendable && node->name[0])
            tc_buf_format(names, "%s%s", names->len > 0 ? " or " : "", node->name);
        else if (node->is_expendable)
            tc_buf_format(names, "%sreplica %u", names->len > 0 ? " or " : "", i);
    }
}

bool tc_gate_may_punish(const struct tc_gate_request *request)
{
    TC_AUTO(tc_buf) names = {0};
    for (uint32_t at = 0; at < request->case_count && names.len == 0; at++)
        add_expendable(load_scenario(request, &request->cases[at]), &names);
    return names.len > 0;
}

/* Whether the run is the first of its case. The runs of a case are planned in a row. */
static bool begins_case(const struct tc_gate_result *result, uint32_t run)
{
    return run == 0 || result->runs[run].at != result->runs[run - 1].at;
}

/* One sentence about the punishable cases; nothing if there are none. */
static void describe_harm(const struct tc_gate_request *request, const struct tc_gate_result *result,
                          struct tc_buf *out)
{
    TC_AUTO(tc_buf) cases = {0}, names = {0};
    const struct tc_suite_case *last = NULL;
    for (uint32_t run = 0; run < result->run_count; run++) {
        const struct tc_suite_case *what = &request->cases[result->runs[run].at];
        if (!begins_case(result, run) || !tc_gate_is_punishable(request, what))
            continue;
        tc_buf_format(&cases, "%s%s", last ? ", " : "", what->name);
        last = what;
    }
    const struct tc_scenario *scenario = last ? load_scenario(request, last) : NULL;
    if (!scenario)
        return;
    add_expendable(scenario, &names);
    if (names.len > 0)
        tc_buf_format(out, "This cannot be undone: %s may be punished, which %s allows. These cases come last: %s.",
                      tc_buf_get(&names), scenario->cluster.path, tc_buf_get(&cases));
    else
        tc_buf_format(out, "%s names no replica as `expendable`, so nothing punishable is signed in these cases: %s.",
                      scenario->cluster.path, tc_buf_get(&cases));
}

/* The plan of a run without an attack has all that the cases share. If it is refused, the first run is, too. */
static int show_cluster_plan(const struct tc_gate_request *request, const struct tc_suite_case *what,
                             struct tc_error *err)
{
    struct tc_suite_entry entry = {0};
    snprintf(entry.cluster, sizeof entry.cluster, "%s", what->entry->cluster);
    struct tc_suite_case plain = {.entry = &entry, .world = what->world};
    snprintf(plain.scenario, sizeof plain.scenario, "correct");
    const int code = entry.cluster[0] ? tc_gate_show_plan(request, &plain, err) : 0;
    if (code == tc_error_exit(TC_EINTERRUPTED))
        return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    return code < 0 ? code : 0;
}

int tc_gate_announce(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    TC_AUTO(tc_buf) harm = {0};
    if (!request->intercepts || result->run_count == 0)
        return 0;
    describe_harm(request, result, &harm);
    if (harm.len > 0)
        tc_gate_note(result, "%s", tc_buf_get(&harm));
    const int status = request->quiet ? 0 : show_cluster_plan(request, &request->cases[result->runs->at], err);
    if (harm.len > 0 && !request->quiet)
        printf("          %s\n", tc_buf_get(&harm));
    (void)fflush(stdout);
    return status;
}

int tc_gate_dry(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    TC_AUTO(tc_buf) harm = {0};
    int worst = tc_gate_plan(request, result, err);
    for (uint32_t at = 0; worst == 0 && at < result->case_count; at++)
        if (result->cases[at].need[0])
            printf("case      %s is not tested: %s\n", result->cases[at].name, result->cases[at].need);
    for (uint32_t run = 0; worst >= 0 && run < result->run_count; run++) {
        if (!begins_case(result, run))
            continue;
        printf("case      %s\n", result->cases[result->runs[run].at].name);
        const int code = tc_gate_show_plan(request, &request->cases[result->runs[run].at], err);
        if (code < 0 || code == tc_error_exit(TC_EUNREACHABLE) || code == tc_error_exit(TC_EINTERRUPTED))
            return code;
        worst = code > worst ? code : worst;
    }
    if (worst >= 0)
        describe_harm(request, result, &harm);
    if (harm.len > 0)
        printf("gate      %s\n", tc_buf_get(&harm));
    return worst;
}

/* ---- after a run ---- */

const char *tc_gate_find_unrestored(const json_t *run)
{
    const json_t *notes = json_object_get(run, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (tc_json_note_kind(run, i) == TC_NOTE_UNRESTORED)
            return json_string_value(json_array_get(notes, i));
    return NULL;
}

/* A validator has left, or lost power after evidence. Delegations move the powers of a real chain in every block. */
static const char *find_punishment(const json_t *run)
{
    const json_t *changes = json_object_get(json_object_get(run, "validators"), "changes");
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        if (tc_json_integer(change, "evidence") > 0 || tc_json_integer(change, "after") == 0)
            return tc_json_string(change, "text");
    }
    return NULL;
}

bool tc_gate_note_change(struct tc_gate_result *result, const char *name, const char *dir)
{
    json_auto_t *run = tc_result_read(dir, &(struct tc_error){0});
    const char *unrestored = tc_gate_find_unrestored(run), *punishment = find_punishment(run);
    if (punishment)
        tc_gate_note(result, "In %s, the validators changed, and that cannot be undone: %s", name, punishment);
    if (unrestored)
        tc_gate_note(result, "After %s, the cluster was not restored: %s", name, unrestored);
    if (unrestored || punishment)
        snprintf(result->missing, sizeof result->missing, "%s",
                 unrestored ? "the running cluster was not restored" : "the running chain's validators have changed");
    return unrestored || punishment;
}
