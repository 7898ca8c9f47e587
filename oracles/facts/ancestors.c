#include "ancestors.h"

#include "oracles.h"
#include "proxy/base/random.h"
#include "table.h"

#include <stdlib.h>

#define KEPT 4096 /* blocks, and views */

/* Where the proposals of one value, or of one view, stand in the chain. */
struct block {
    uint64_t epoch, view, parent_view;
    bool is_known; /* the parent is known, and all these proposals agree */
    bool is_moved; /* the value was proposed in several views */
};

/* What the first decision above a view says of it. */
struct mark {
    bool is_included;
    struct tc_descendant by;
};

struct tc_ancestors {
    const struct tc_oracle_env *env;
    struct tc_table *by_value, *by_view; /* of struct block */
    struct tc_table *marks;
};

struct tc_ancestors *tc_ancestors_new(const struct tc_oracle_env *env)
{
    struct tc_ancestors *a = malloc(sizeof *a);
    if (!a)
        return NULL;
    *a = (struct tc_ancestors){.env = env,
                               .by_value = tc_table_new(KEPT, sizeof(struct block)),
                               .by_view = tc_table_new(KEPT, sizeof(struct block)),
                               .marks = tc_table_new(KEPT, sizeof(struct mark))};
    if (a->by_value && a->by_view && a->marks)
        return a;
    tc_ancestors_free(a);
    return NULL;
}

void tc_ancestors_free(struct tc_ancestors *ancestors)
{
    if (!ancestors)
        return;
    tc_table_free(ancestors->by_value);
    tc_table_free(ancestors->by_view);
    tc_table_free(ancestors->marks);
    free(ancestors);
}

static uint64_t hash_value(const struct tc_value *value)
{
    return tc_random_fold_bytes(1, (struct tc_slice){value->bytes, TC_VALUE_SIZE});
}

static bool find_parent_view(const struct tc_ancestors *a, const struct tc_message *m, uint64_t *view)
{
    const struct tc_protocol *protocol = a->env->protocol;
    struct tc_value digest;
    int64_t named;
    if (protocol->parent_view && protocol->parent_view(protocol, m->statements, &named)) {
        *view = (uint64_t)named;
        return named >= 0;
    }
    if (!protocol->parent || !protocol->parent(protocol, m, &digest))
        return false;
    const struct block *parent = tc_table_find(a->by_value, hash_value(&digest));
    *view = parent ? parent->view : 0;
    return parent && !parent->is_moved && parent->epoch == m->statements[0].epoch;
}

static void merge_block(struct tc_table *table, uint64_t key, const struct block *block)
{
    bool is_new;
    struct block *kept = tc_table_put(table, key, &is_new);
    if (is_new)
        *kept = *block;
    kept->is_moved |= kept->epoch != block->epoch || kept->view != block->view;
    kept->is_known &= block->is_known && kept->parent_view == block->parent_view;
}

void tc_ancestors_note_proposal(struct tc_ancestors *ancestors, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (m->statement_count == 0 || s->kind != TC_KIND_PROPOSE || !s->has_view || s->value.state != TC_VALUE_BYTES)
        return;
    struct block block = {.epoch = s->epoch, .view = s->view};
    block.is_known = find_parent_view(ancestors, m, &block.parent_view) && block.parent_view < s->view;
    merge_block(ancestors->by_value, hash_value(&s->value), &block);
    merge_block(ancestors->by_view, tc_table_key(s->epoch, s->view, 0), &block);
}

bool tc_ancestors_decide(struct tc_ancestors *ancestors, const struct tc_value *value, struct tc_descendant decision,
                         struct tc_ancestor_conflict *conflict)
{
    const struct block *top =
        value->state == TC_VALUE_BYTES ? tc_table_find(ancestors->by_value, hash_value(value)) : NULL;
    if (!top || top->is_moved)
        return true;
    for (uint64_t view = top->view, included = view; top->view - view < KEPT; view--) {
        const uint64_t key = tc_table_key(top->epoch, view, 0);
        bool is_new;
        struct mark *mark = tc_table_put(ancestors->marks, key, &is_new);
        is_new = is_new || !tc_oracle_judges(ancestors->env, mark->by.node);
        if (is_new)
            *mark = (struct mark){view == included, decision};
        if (mark->is_included != (view == included)) {
            *conflict = (struct tc_ancestor_conflict){view, mark->is_included ? mark->by : decision,
                                                      mark->is_included ? decision : mark->by};
            return false;
        }
        if (view != included)
            continue;
        const struct block *block = view == top->view ? top : tc_table_find(ancestors->by_view, key);
        if (!block || !block->is_known || (!is_new && block != top))
            break;
        included = block->parent_view;
    }
    return true;
}
