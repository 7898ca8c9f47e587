/* A gate on a running cluster announces what cannot be undone, and shows its plans. */
#include "gate.h"

#include "injectors/punishment.h"
#include "reports/out.h"
#include "reports/page/html_links.h"

#include <stdio.h>
#include <stdlib.h>

#define TURNS 3 /* of the cases: harmless, punishable, probes */

static uint32_t find_punished_kinds(const struct tc_scenario *scenario)
{
    const struct tc_protocol *protocol = scenario ? tc_protocol_find(scenario->cluster.protocol) : NULL;
    return protocol ? tc_ledger_find_punished_kinds(protocol) : 0;
}

bool tc_gate_is_punishable(const struct tc_suite_case *c, const struct tc_scenario *scenario,
                           const struct tc_script_info *attack)
{
    const uint32_t signs = attack ? attack->signed_kinds : 0;
    return (find_punished_kinds(scenario) & (c->is_probe ? UINT32_MAX : signs)) != 0;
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

/* The cases that have runs, in the order of these. Released by the caller. */
static json_t *list_in_turn(const json_t *spec)
{
    const json_t *cases = json_object_get(spec, "cases");
    json_t *sorted = json_array();
    for (int turn = 0; turn < TURNS; turn++)
        for (size_t i = 0; i < json_array_size(cases); i++) {
            json_t *c = json_array_get(cases, i);
            if (tc_json_has(c, "turn") && tc_json_integer(c, "turn") == turn)
                json_array_append(sorted, c);
        }
    return sorted;
}

void tc_gate_describe_harm(struct tc_gate_files *g)
{
    TC_AUTO(tc_buf) cases = {0}, names = {0}, harm = {0};
    json_auto_t *sorted = list_in_turn(g->spec);
    const struct tc_scenario *scenario = NULL;
    for (uint32_t i = 0; i < g->case_count && names.len == 0; i++) {
        scenario = tc_gate_load_scenario(g, &g->cases[i], &(struct tc_error){0});
        add_expendable(scenario, &names);
    }
    tc_json_set(g->spec, "may_punish", json_boolean(names.len > 0));
    for (size_t i = 0; i < json_array_size(sorted); i++)
        if (tc_json_true(json_array_get(sorted, i), "is_punishable"))
            tc_buf_format(&cases, "%s%s", cases.len > 0 ? ", " : "", tc_json_string(json_array_get(sorted, i), "name"));
    if (cases.len == 0 || !scenario)
        return;
    if (names.len > 0)
        tc_buf_format(&harm, "This cannot be undone: %s may be punished, which %s allows. These cases come last: %s.",
                      tc_buf_get(&names), scenario->cluster.path, tc_buf_get(&cases));
    else
        tc_buf_format(&harm, "%s names no replica as `expendable`, so nothing punishable is signed in these cases: %s.",
                      scenario->cluster.path, tc_buf_get(&cases));
    tc_json_set_text(g->spec, "harm", tc_buf_get(&harm));
    tc_outcome_note(g->spec, "%s", tc_buf_get(&harm));
}

/* The plan of a run without an attack has all that the cases share. If it is refused, the first run is, too. */
int tc_gate_announce(const json_t *spec, struct tc_error *err)
{
    json_auto_t *sorted = list_in_turn(spec);
    json_auto_t *words = json_pack("[ssss sO]", "run", "correct", "--dry-run", "--quiet", "--cluster",
                                   json_object_get(json_array_get(sorted, 0), "cluster"));
    json_array_extend(words, json_object_get(spec, "trial_options"));
    if (words && tc_command_run_foreground(words) == tc_error_exit(TC_EINTERRUPTED))
        return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    if (tc_json_has(spec, "harm"))
        printf("          %s\n", tc_json_string(spec, "harm"));
    return 0;
}

/* An attack that does not fit the cluster is no refusal, since the gate would list it as untested. */
static int show_plan(const json_t *spec, const json_t *c, struct tc_error *err)
{
    char dir[PATH_MAX];
    TC_AUTO(tc_buf) unfit = {0};
    json_auto_t *words = json_deep_copy(json_object_get(c, "words"));
    (void)snprintf(dir, sizeof dir, "%s/turncoat-plan-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    if (!mkdtemp(dir) || tc_files_mark(dir, err) < 0)
        return tc_error_set(err, TC_EIO, "%s: cannot make this directory", dir);
    tc_argv_add(words, "--seed", tc_json_string(spec, "seed"));
    tc_argv_add(words, "--run-dir", dir);
    tc_argv_add(words, "--dry-run", NULL);
    tc_argv_add(words, "--quiet", NULL);
    printf("case      %s\n", tc_json_string(c, "name"));
    const int code = tc_command_run_foreground(words);
    const bool is_unfit = tc_out_read(dir, TC_HTML_UNFIT_FILE, TC_ERROR_TEXT_MAX, &unfit, NULL) == 0;
    (void)tc_files_remove(dir, NULL);
    if (is_unfit)
        printf("case      %s is not tested, because its attack does not fit this cluster\n", tc_json_string(c, "name"));
    return is_unfit ? 0 : code;
}

int tc_gate_show_plans(const json_t *spec, struct tc_error *err)
{
    const json_t *cases = json_object_get(spec, "cases");
    json_auto_t *sorted = list_in_turn(spec);
    int worst = 0;
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const char *need = tc_json_string(json_object_get(json_array_get(cases, i), "omissions"), "");
        if (*need)
            printf("case      %s is not tested: %s\n", tc_json_string(json_array_get(cases, i), "name"), need);
    }
    for (size_t i = 0; i < json_array_size(sorted); i++) {
        const int code = show_plan(spec, json_array_get(sorted, i), err);
        if (code < 0 || code == tc_error_exit(TC_EUNREACHABLE) || code == tc_error_exit(TC_EINTERRUPTED))
            return code;
        worst = code > worst ? code : worst;
    }
    if (tc_json_has(spec, "harm"))
        printf("gate      %s\n", tc_json_string(spec, "harm"));
    return worst;
}
