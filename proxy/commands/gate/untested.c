/* What the files of a case do not let it test. */
#include "gate.h"

#include "lua/host/config/gaps.h"
#include "lua/host/config/protocol_file.h"
#include "reports/result/result.h"

#include <stdio.h>

static void add_gap(void *self, const struct tc_gap *gap)
{
    json_t *untested = self, *item = json_object();
    bool is_known = false;
    tc_json_set(item, "name", tc_json_text(gap->name));
    tc_json_set(item, "bugs", tc_json_text(gap->bugs));
    tc_json_set(item, "file", tc_json_text(gap->file));
    tc_json_set(item, "part", tc_json_text(gap->part));
    tc_json_set(item, "line", tc_json_text(gap->line));
    for (size_t i = 0; i < json_array_size(untested); i++)
        is_known |= json_equal(json_array_get(untested, i), item) != 0;
    if (!is_known)
        json_array_append(untested, item);
    json_decref(item);
}

json_t *tc_gate_list_gaps(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec)
{
    json_t *untested = json_array();
    if (protocol)
        tc_gaps_each(protocol, spec, add_gap, untested);
    return untested;
}

const struct tc_script_info *tc_gate_describe_attack(const char *library, const char *name)
{
    static struct tc_script_info info;
    struct tc_error ignored = {0};
    char path[TC_PATH_MAX];
    bool is_attack = false;
    if (!*name || tc_script_find(library, "attacks", name, path, &ignored) < 0 ||
        tc_script_describe(library, path, &info, &is_attack, &ignored) < 0)
        return NULL;
    info.actions &= ~info.guessed; /* the run shows whether the attack really uses them */
    return is_attack ? &info : NULL;
}

/* What the case needs and its files lack; NULL: it can run. */
static const char *find_need(const struct tc_gate_request *request, const struct tc_suite_case *what,
                             const struct tc_protocol *protocol, const struct tc_script_info *attack,
                             const json_t *gaps)
{
    if (tc_gate_has_reactions(what) && request->intercepts && what->entry->probe_count == 1)
        return "virtual time";
    if (tc_gate_has_reactions(what) && !protocol->is_undecoded && tc_json_find(gaps, "name", TC_GAP_KEY))
        return "`key` in the cluster file";
    if (tc_gate_has_reactions(what))
        return protocol->is_undecoded ? "a protocol file that decodes the messages" : NULL;
    if (what->is_probe && what->entry->probe_count == 0 && tc_json_find(gaps, "name", TC_GAP_RULES))
        return "`rules` in the protocol file";
    if (attack && tc_script_needs(attack, TC_NEEDS_KEYS) && tc_json_find(gaps, "name", TC_GAP_KEY))
        return "`key` in the cluster file";
    const bool may_lack =
        attack && (protocol->has_partial_rows || attack->need_count > 0 || attack->protocol_count > 0);
    return may_lack ? tc_protocol_lacks(protocol, attack) : NULL;
}

void tc_gate_find_untested(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result)
{
    const struct tc_suite_case *what = &request->cases[at];
    struct tc_gate_case *c = &result->cases[at];
    struct tc_error ignored = {0}; /* the runs report it */
    const struct tc_scenario *scenario = tc_gate_load_scenario(request, what, &ignored);
    const struct tc_protocol *protocol = scenario ? tc_protocol_find(scenario->cluster.protocol) : NULL;
    if (request->intercepts && (what->is_hunt || what->entry->setting_count > 0))
        tc_gate_omit(c, "", "it needs clusters that turncoat starts");
    if (what->is_probe && what->protocol[0])
        protocol = tc_protocol_find(what->protocol);
    if (!scenario || !protocol)
        return;
    c->is_provided = scenario->cluster.start;
    tc_gaps_each(protocol, &scenario->cluster, add_gap, result->untested);
    if (what->is_hunt || c->need[0])
        return;
    json_auto_t *gaps = tc_gate_list_gaps(protocol, &scenario->cluster);
    const struct tc_script_info *attack =
        tc_gate_describe_attack(request->library, what->attack ? what->attack : scenario->attack);
    const char *need = find_need(request, what, protocol, attack, gaps);
    if (need) {
        tc_gate_omit(c, "", "it needs %s", need);
        snprintf(c->protocol, sizeof c->protocol, "%s", protocol->name);
    }
    c->may_need_sign =
        attack && tc_actions_traits(attack->prepared) & TC_NEEDS_KEYS && tc_json_find(gaps, "name", TC_GAP_SIGN);
}
