/* Hidden locks: where locks last for one sequence number only, replicas are led through several rounds of it, and in
 * each another one alone sees a quorum. One replica misses the proposal, so the others lack a vote; the traitor copies
 * the first that it sees, and shows it to one of them. Nothing is said twice, so no evidence arises. */
#include "injectors/forge.h"
#include "strategic.h"

void tc_strategic_draw_hidden(struct tc_adversary *a)
{
    const struct tc_protocol *protocol = a->base.config.protocol;
    a->hides = protocol->views_restart && a->base.traitor != TC_NODE_NONE &&
               tc_adversary_draw(&a->base, DRAW_HIDDEN, 0, 2) == 0;
}

static uint64_t hash_slot(const struct tc_adversary *a, const struct tc_statement *s)
{
    return tc_random_mix(tc_random_mix(tc_random_mix(a->base.config.seed, DRAW_HIDDEN), s->sequence), s->view);
}

/* Signs the vote as the traitor, for one replica. */
static void show_vote(struct tc_adversary *a, const struct tc_message *m, uint64_t slot, struct tc_plan *plan)
{
    const struct tc_adversary_base *base = &a->base;
    struct tc_message mine;
    struct tc_error err = {0};
    const uint16_t to = (uint16_t)tc_random_below(slot, base->n);
    if (to != base->traitor && tc_forge_sign(base->config.protocol, &base->config.env, base->config.ledger, m,
                                             base->traitor, plan->arena, &mine, &err) == 0)
        tc_adversary_send(plan, base->traitor, to, mine.frame);
}

void tc_strategic_hide(struct tc_adversary *a, const struct tc_message *m, const struct tc_statement *s,
                       struct tc_plan *plan)
{
    const struct tc_adversary_base *base = &a->base;
    const uint64_t slot = hash_slot(a, s);
    if (m->from >= base->n || m->to >= base->n)
        return;
    if (s->kind == TC_KIND_PROPOSE) {
        if (tc_random_below(tc_random_mix(slot, 1), base->n) == m->to)
            tc_adversary_drop(plan, "missed");
    } else if (s->kind != TC_KIND_VOTE) {
        return;
    } else if (tc_adversary_is_traitor_message(base, m)) {
        tc_adversary_drop(plan, "hidden");
    } else if ((s->phase == TC_PHASE_PREVOTE || s->phase == TC_PHASE_PREPARE) && s->value.state == TC_VALUE_BYTES &&
               a->shown != slot) {
        a->shown = slot;
        show_vote(a, m, slot, plan);
    }
}
