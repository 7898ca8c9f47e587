/* What the case of a probe compares the replicas' reactions with. */
#include "gate.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *tc_gate_get_map(const struct tc_suite_case *c)
{
    const char *map = c->entry->map;
    return *map && strcmp(map, TC_SUITE_NO_MAP) != 0 && c->world->can_repeat ? map : NULL;
}

bool tc_gate_has_reactions(const struct tc_suite_case *c)
{
    for (uint32_t i = 0; c->is_probe && i < c->entry->probe_count; i++)
        if (strcmp(c->entry->probes[i], TC_SUITE_REACTIONS) == 0)
            return true;
    return tc_gate_get_map(c) != NULL;
}

bool tc_gate_compares_reactions(const struct tc_gate_request *request, const struct tc_suite_case *c)
{
    const char *map = tc_gate_get_map(c);
    return request->against && tc_gate_has_reactions(c) && !(map && access(map, F_OK) == 0);
}

static void remark_unused(const struct tc_gate_request *request, const char *cluster, struct tc_gate_case *c)
{
    char path[TC_SUBPATH_MAX];
    const char *slash = strrchr(cluster, '/');
    for (uint32_t i = 0; i < request->case_count; i++)
        if (request->cases[i].entry->map[0] && strcmp(request->cases[i].entry->cluster, cluster) == 0)
            return;
    snprintf(path, sizeof path, "%.*s" TC_SUITE_REACTIONS ".tsv", slash ? (int)(slash - cluster) + 1 : 0, cluster);
    if (access(path, F_OK) == 0)
        tc_gate_remark(&c->remarks, TC_GATE_MAP, NULL,
                       "%s was not checked. Name it as `map` in the suite's entry \"probe\".", path);
}

void tc_gate_remark_map(const struct tc_gate_request *request, const struct tc_suite_case *what, struct tc_gate_case *c)
{
    const struct tc_suite_entry *e = what->entry;
    if (!what->is_probe || c->need[0] || strcmp(e->map, TC_SUITE_NO_MAP) == 0)
        return;
    if (!what->world->can_repeat && (e->map[0] || (request->intercepts && tc_gate_has_reactions(what))))
        tc_gate_omit(c, "map", "the map of reactions needs virtual time");
    else if (e->map[0] && tc_gate_compares_reactions(request, what))
        tc_gate_remark(&c->remarks, TC_GATE_MAP, NULL, "%s took the place of %s, which turncoat probe --update writes.",
                       request->against, e->map);
    else if (e->cluster[0])
        remark_unused(request, e->cluster, c);
}
