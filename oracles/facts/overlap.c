#include "overlap.h"

#include <stdlib.h>

#include "proxy/base/nodeset.h"

/* Decisions of its own that set a group apart. Fewer occur by chance where replicas report different samples. */
#define APART_MIN 5

struct group {
    struct tc_nodeset replicas;
    uint64_t decisions, lowest, highest;
};

/* Disjoint, and none is empty. */
struct groups {
    struct group of[TC_REPLICAS_MAX];
    uint32_t count;
};

static int compare_descending(const void *a, const void *b)
{
    const struct tc_decided_by *left = a, *right = b;
    return (left->sequence < right->sequence) - (left->sequence > right->sequence);
}

static bool have_common_member(const struct tc_nodeset *a, const struct tc_nodeset *b)
{
    for (size_t i = 0; i < TC_REPLICAS_MAX / 64; i++)
        if (a->words[i] & b->words[i])
            return true;
    return false;
}

/* Merges the groups that the decision connects. */
static void add_decision(struct groups *groups, const struct tc_decided_by *decision)
{
    struct group merged = {decision->replicas, 1, decision->sequence, decision->sequence};
    uint32_t kept = 0;
    if (!have_common_member(&merged.replicas, &merged.replicas))
        return;
    for (uint32_t i = 0; i < groups->count; i++) {
        const struct group *group = &groups->of[i];
        if (!have_common_member(&group->replicas, &decision->replicas)) {
            groups->of[kept++] = *group;
            continue;
        }
        tc_nodeset_union(&merged.replicas, &group->replicas);
        merged.decisions += group->decisions;
        merged.lowest = group->lowest < merged.lowest ? group->lowest : merged.lowest;
        merged.highest = group->highest > merged.highest ? group->highest : merged.highest;
    }
    groups->of[kept] = merged;
    groups->count = kept + 1;
}

/* Whether a minority only lags: all of its decisions precede the first one that the other group ever reported. */
static bool is_lagging(const struct group *group, const struct group *other, const struct tc_decided_by *older,
                       size_t older_count, uint32_t f)
{
    if (tc_nodeset_count(&group->replicas) > f || group->highest >= other->lowest)
        return false;
    for (size_t i = 0; i < older_count; i++)
        if (have_common_member(&older[i].replicas, &other->replicas))
            return false;
    return true;
}

static bool set_split(const struct group *a, const struct group *b, struct tc_split *out)
{
    *out =
        (struct tc_split){.sides = {a->replicas, b->replicas}, .from = a->lowest < b->lowest ? a->lowest : b->lowest};
    return true;
}

/* Whether the group that was changed last is apart from another one. `older`: the decisions that are not
 * added yet. */
static bool find_apart(const struct groups *groups, const struct tc_decided_by *older, size_t older_count, uint32_t f,
                       struct tc_nodeset *lagging, struct tc_split *out)
{
    const struct group *last = &groups->of[groups->count - 1];
    if (last->decisions < APART_MIN || tc_nodeset_subset(&last->replicas, lagging))
        return false;
    for (uint32_t i = 0; i + 1 < groups->count; i++) {
        const struct group *other = &groups->of[i];
        if (other->decisions < APART_MIN || tc_nodeset_subset(&other->replicas, lagging))
            continue;
        if (!is_lagging(last, other, older, older_count, f))
            return set_split(last, other, out);
        tc_nodeset_union(lagging, &last->replicas);
    }
    return false;
}

/* For groups of all decisions. */
static bool are_apart(const struct group *a, const struct group *b, uint32_t f)
{
    if (tc_nodeset_count(&a->replicas) > f && tc_nodeset_count(&b->replicas) > f)
        return true;
    return a->decisions >= APART_MIN && b->decisions >= APART_MIN && !is_lagging(a, b, NULL, 0, f) &&
           !is_lagging(b, a, NULL, 0, f);
}

bool tc_overlap_find_split(struct tc_decided_by *decisions, size_t count, uint32_t f, bool is_sparse,
                           struct tc_split *out)
{
    struct groups groups = {0};
    struct tc_nodeset lagging = {0};
    bool is_split = false;
    if (is_sparse)
        qsort(decisions, count, sizeof *decisions, compare_descending);
    for (size_t i = 0; i < count; i++) {
        add_decision(&groups, &decisions[i]);
        /* the last one that is found begins earliest */
        if (is_sparse && groups.count > 1)
            is_split |= find_apart(&groups, decisions + i + 1, count - i - 1, f, &lagging, out);
    }
    for (uint32_t i = 0; !is_split && i < groups.count; i++)
        for (uint32_t k = 0; k < i; k++)
            if (are_apart(&groups.of[k], &groups.of[i], f))
                return set_split(&groups.of[k], &groups.of[i], out);
    return is_split;
}
