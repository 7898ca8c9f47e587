#include "reach.h"

#include <assert.h>

struct group {
    struct tc_nodeset nodes;
    uint32_t count;
    uint64_t weight;
};

bool tc_links_complete(const struct tc_links *links, uint32_t n)
{
    for (uint32_t a = 0; a < n; a++)
        for (uint32_t b = a + 1; b < n; b++)
            if (!tc_links_has(links, a, b))
                return false;
    return true;
}

bool tc_links_copy_of(struct tc_links *into, const struct tc_links *links, const struct tc_nodeset *nodes)
{
    bool has_any = false;
    for (uint32_t a = 0; a < TC_REPLICAS_MAX; a++)
        for (uint32_t b = 0; tc_nodeset_has(nodes, a) && b < TC_REPLICAS_MAX; b++) {
            if (!tc_links_has(links, a, b))
                continue;
            tc_links_add(into, a, b);
            has_any = true;
        }
    return has_any;
}

static bool is_working(const struct tc_links *links, const struct tc_links *const broken[], uint32_t a, uint32_t b)
{
    bool works = tc_links_has(links, a, b);
    for (size_t i = 0; works && broken[i]; i++)
        works = !tc_links_has(broken[i], a, b);
    return works;
}

void tc_links_unreachable(const struct tc_links *links, const struct tc_links *const broken[], uint32_t n,
                          const uint64_t *weights, struct tc_nodeset *faulty)
{
    assert(n <= TC_REPLICAS_MAX);
    struct tc_nodeset visited = *faulty;
    struct group best = {0};
    for (uint32_t first = 0; first < n; first++) {
        if (tc_nodeset_has(&visited, first))
            continue;
        uint32_t queue[TC_REPLICAS_MAX] = {first};
        struct group group = {.count = 1};
        tc_nodeset_add(&visited, first);
        for (uint32_t at = 0; at < group.count; at++) {
            tc_nodeset_add(&group.nodes, queue[at]);
            group.weight += weights ? weights[queue[at]] : 1;
            for (uint32_t next = 0; next < n; next++) {
                if (tc_nodeset_has(&visited, next) || !is_working(links, broken, queue[at], next))
                    continue;
                tc_nodeset_add(&visited, next);
                queue[group.count++] = next;
            }
        }
        if (group.weight > best.weight || (group.weight == best.weight && group.count > best.count))
            best = group;
    }
    for (uint32_t node = 0; node < n; node++)
        if (!tc_nodeset_has(&best.nodes, node))
            tc_nodeset_add(faulty, node);
}
