/* A gate on a running cluster announces what cannot be undone, and shows its plans. */
#include "gate.h"

#include "injectors/punishment.h"
#include "reports/out.h"
#include "reports/page/html_links.h"

#include <stdio.h>
#include <stdlib.h>

bool tc_gate_add_harm(struct tc_gate_files *g, const struct tc_suite_case *c, const struct tc_cluster_spec *cluster,
                      const struct tc_script_info *attack, bool runs)
{
    const struct tc_protocol *protocol = tc_protocol_find(cluster->protocol);
    const uint32_t punished = protocol ? tc_ledger_find_punished_kinds(protocol) : 0;
    const uint32_t signs = c->is_probe ? UINT32_MAX : attack ? attack->signed_kinds : 0;
    struct tc_buf *names = &g->expendable, *cases = &g->punishable, harm = {0};
    for (uint32_t i = 0; punished && !tc_json_true(g->spec, "may_punish") && i < cluster->cluster.n; i++) {
        const struct tc_cluster_node *node = &cluster->nodes[i];
        if (node->is_expendable && node->name[0])
            tc_buf_format(names, "%s%s", names->len > 0 ? " or " : "", node->name);
        else if (node->is_expendable)
            tc_buf_format(names, "%sreplica %u", names->len > 0 ? " or " : "", i);
    }
    tc_json_set(g->spec, "may_punish", json_boolean(names->len > 0));
    if (!runs || (punished & signs) == 0)
        return false;
    tc_buf_format(cases, "%s%s", cases->len > 0 ? ", " : "", c->name);
    if (names->len > 0)
        tc_buf_format(&harm, "This cannot be undone: %s may be punished, which %s allows. These cases come last: %s.",
                      tc_buf_get(names), cluster->path, tc_buf_get(cases));
    else
        tc_buf_format(&harm, "%s names no replica as `expendable`, so nothing punishable is signed in these cases: %s.",
                      cluster->path, tc_buf_get(cases));
    tc_json_set(g->spec, "harm", tc_json_take_text(&harm));
    return true;
}

/* The plan of a run without an attack has all that the cases share. If it is refused, the first run is, too. */
int tc_gate_announce(const json_t *spec, struct tc_error *err)
{
    json_t *cluster = NULL;
    TC_JSON_EACH (c, json_object_get(spec, "cases"))
        if (!cluster && json_array_size(json_object_get(c, "plan")) > 0)
            cluster = json_object_get(c, "cluster");
    json_auto_t *words = json_pack("[ssss sO]", "run", "correct", "--dry-run", "--quiet", "--cluster", cluster);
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
    int worst = 0;
    TC_JSON_EACH (c, json_object_get(spec, "cases")) {
        const char *need = tc_json_string(json_object_get(c, "omissions"), "");
        if (*need)
            printf("case      %s is not tested: %s\n", tc_json_string(c, "name"), need);
        const int code = json_array_size(json_object_get(c, "plan")) > 0 ? show_plan(spec, c, err) : 0;
        if (code < 0 || code == tc_error_exit(TC_EUNREACHABLE) || code == tc_error_exit(TC_EINTERRUPTED))
            return code;
        worst = code > worst ? code : worst;
    }
    if (tc_json_has(spec, "harm"))
        printf("gate      %s\n", tc_json_string(spec, "harm"));
    return worst;
}
