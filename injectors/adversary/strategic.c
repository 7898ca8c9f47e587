/* An adversary that attacks over consecutive views. It extends any certificate that exists or could be assembled,
 * equivocates, withholds votes and certificates, keeps a replica from receiving messages, mutates view changes, replays
 * old ones, and crashes replicas at critical moments. For each view (for each slot if leaders are stable) it draws one
 * of a few moves. It uses only kinds, phases and the protocol's own functions.
 *
 * Forking, silence and hidden certificates: Niu & Feng; Decouchant et al., PRDC'23. */
#include "strategic.h"

#include "injectors/forge.h"

#include <stdlib.h>

/* ---- eras ---- */

bool tc_strategic_chance(const struct tc_adversary *a, enum tc_strategic_draw what, uint64_t which, uint64_t of_256)
{
    return tc_adversary_draw(&a->base, what, which, 256) < of_256;
}

/* The unit for which moves are drawn: a view, or a slot if leaders are stable. */
static uint64_t get_era(const struct tc_adversary *a, const struct tc_statement *s)
{
    return a->stable_leader && s->has_sequence ? s->view * 1000 + s->sequence : s->view;
}

/* Position of the message in the order of a view's phases. */
static uint32_t get_phase_step(const struct tc_statement *s)
{
    return 2 * (uint32_t)s->phase + (s->kind == TC_KIND_VOTE);
}

static struct tc_nodeset draw_subset(const struct tc_adversary *a, enum tc_strategic_draw what, uint64_t which)
{
    struct tc_nodeset set = {0};
    const uint64_t coins = tc_random_mix(tc_random_mix(a->base.config.seed, what), which);
    for (uint32_t i = 0; i < a->base.n; i++)
        if (tc_random_mix(coins, i) & 1)
            tc_nodeset_add(&set, i);
    return set;
}

/* ---- the network ---- */

enum { NET_NONE, NET_SILENCE, NET_DARK, NET_SOME, NET_LAST, NET_COUNT };

/* True if the network drops the message. Each era has one kind of loss, from one phase on. */
static bool is_lost_by_network(const struct tc_adversary *a, const struct tc_message *m, const struct tc_statement *s,
                               uint64_t e)
{
    const struct tc_adversary_base *base = &a->base;
    if (m->from >= base->n || m->to >= base->n)
        return false;
    if (a->dark < base->n && m->to == a->dark && e >= a->dark_first && e <= a->dark_last)
        return true;
    if (s->kind == TC_KIND_CHECKPOINT) /* a replica never receives the votes for this checkpoint */
        return tc_strategic_chance(a, DRAW_NET_CHECKPOINT, s->sequence * TC_NODES_MAX + m->to, a->checkpoint_share);
    if ((s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_VOTE) || !tc_strategic_chance(a, DRAW_NET, e, a->net_share))
        return false;
    if (get_phase_step(s) < tc_adversary_draw(base, DRAW_NET_STEP, e, 10) && a->phased)
        return false;
    const uint64_t node = tc_adversary_draw(base, DRAW_NET_WHO, e, base->n);
    switch (tc_adversary_draw(base, DRAW_NET_KIND, e, NET_COUNT)) {
    case NET_SILENCE:
        return s->kind == TC_KIND_PROPOSE;
    case NET_DARK:
        return m->to == node;
    case NET_SOME: {
        const struct tc_nodeset set = draw_subset(a, DRAW_NET_SET, e);
        return !tc_nodeset_has(&set, m->to);
    }
    case NET_LAST:
        return m->to != node && s->kind == TC_KIND_PROPOSE;
    default:
        return false;
    }
}

/* Partitions the network for a limited time. Unlike with dropped messages, the nodes notice it and retransmit. */
static void partition_temporarily(struct tc_adversary *a, uint64_t now_ns, uint64_t which, struct tc_plan *plan)
{
    const struct tc_adversary_base *base = &a->base;
    uint8_t block[TC_REPLICAS_MAX];
    if (a->cut || plan->timer_count == 32)
        return;
    const uint32_t count =
        tc_partition_draw(tc_random_mix(tc_random_mix(base->config.seed, DRAW_CUT), which), base->n, block);
    struct tc_op *op = count > 1 ? tc_adversary_add_op(plan, TC_PARTITION) : NULL;
    if (!op)
        return;
    op->block_count = count < 8 ? count : 8;
    for (uint32_t i = 0; i < base->n; i++)
        tc_nodeset_add(&op->blocks[block[i] % op->block_count], i);
    const uint64_t base_ns = base->config.env.cluster->view_timeout_ns / 8;
    plan->timers[plan->timer_count].due_ns =
        now_ns + base_ns + tc_adversary_draw(base, DRAW_CUT_TIME, which, 24) * base_ns;
    plan->timers[plan->timer_count++].token = TIMER_HEAL;
    a->cut = true;
}

void tc_strategic_crash(struct tc_adversary *a, uint16_t node, struct tc_plan *plan)
{
    struct tc_op *op = a->crashes > 0 && node < a->base.n ? tc_adversary_add_op(plan, TC_RESTART) : NULL;
    if (!op)
        return;
    op->node = node;
    a->crashes--;
}

/* Crashes a replica that has just sent a vote or a view change, so that it loses what it had not written to disk. */
static void crash_sender(struct tc_adversary *a, const struct tc_message *m, const struct tc_statement *s,
                         struct tc_plan *plan)
{
    const bool is_critical = s->kind == TC_KIND_VOTE || s->kind == TC_KIND_VIEW_CHANGE;
    if (a->crashes > 0 && is_critical && m->occurrence == 0 && m->from < a->base.n &&
        tc_random_below(tc_random_mix(tc_adversary_hash_delivery(&a->base, m), DRAW_CRASH), 256) < a->crash_share)
        tc_strategic_crash(a, m->from, plan);
}

/* ---- messages of the traitor ---- */

/* Applies a move to a message of the traitor. */
static void apply_move(struct tc_adversary *a, const struct tc_message *m, const struct tc_statement *s, uint64_t e,
                       struct tc_plan *plan)
{
    if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_NEW_VIEW)
        tc_strategic_act_as_leader(a, m, s, e, plan);
    else
        tc_strategic_act_as_follower(a, m, s, e, plan);
}

/* Replays old messages to all replicas, mostly view changes and new views. */
static void replay_messages(struct tc_adversary *a, uint64_t e, struct tc_plan *plan)
{
    for (uint64_t i = 0; i < 1 + tc_adversary_draw(&a->base, DRAW_AGAIN_COUNT, e, 8); i++) {
        const uint64_t hash = tc_random_mix(tc_random_mix(tc_random_mix(a->base.config.seed, DRAW_AGAIN), e), i);
        const uint32_t changes = 1u << TC_KIND_VIEW_CHANGE | 1u << TC_KIND_NEW_VIEW;
        const struct tc_memory_item *item = tc_memory_pick_kind(
            a->base.delivered, hash & 1 ? changes : changes | 1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE, hash);
        for (uint16_t to = 0; item && item->from < a->base.n && to < a->base.n; to++)
            if (to != item->from && (tc_random_mix(hash, to) & 3))
                tc_adversary_send(plan, item->from, to, item->frame);
    }
}

/* When a replica receives a requested state or block, the traitor sends it a false one, too. */
static void send_false_state(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    const struct tc_adversary_base *base = &a->base;
    const uint64_t hash = tc_random_mix(tc_adversary_hash_delivery(base, m), DRAW_FALSE);
    struct tc_message mine;
    struct tc_error err = {0};
    struct tc_slice frame;
    if (base->traitor == TC_NODE_NONE || m->from == base->traitor || m->to == base->traitor || m->to >= base->n ||
        tc_random_below(hash, 256) >= a->false_share)
        return;
    if (tc_forge_sign(base->config.protocol, &base->config.env, base->config.ledger, m, base->traitor, plan->arena,
                      &mine, &err) == 0 &&
        tc_mutate(&base->mutator, TC_OP_BYTES, hash, &mine, plan->arena, &frame) == 0)
        tc_adversary_send(plan, base->traitor, m->to, frame);
}

/* A traitor that is no member of the epoch has no vote of its own to change, so it signs those of the members. */
static void vote_as_outsider(struct tc_adversary *a, const struct tc_message *m, uint64_t e, struct tc_plan *plan)
{
    const struct tc_adversary_base *base = &a->base;
    const struct tc_protocol_env *env = &base->config.env;
    struct tc_message mine;
    struct tc_error err = {0};
    if (!env->powers || base->traitor == TC_NODE_NONE || m->to == base->traitor || m->to >= base->n)
        return;
    const struct tc_power_set *set = tc_powers_of(env->powers, m->statements);
    if (set && set->of[base->traitor] == 0 && tc_strategic_chance(a, DRAW_FOLLOW, e, a->follow_share) &&
        tc_forge_sign(base->config.protocol, env, base->config.ledger, m, base->traitor, plan->arena, &mine, &err) == 0)
        tc_adversary_send(plan, base->traitor, m->to, mine.frame);
}

static void strategic_message(struct tc_adversary *a, const struct tc_call *call, struct tc_plan *plan)
{
    const struct tc_message *m = call->message;
    struct tc_adversary_base *base = &a->base;
    tc_memory_add(base->delivered, m);
    if (m->statement_count == 0)
        return;
    const struct tc_statement *s = m->statements;
    if (a->hides) {
        tc_strategic_hide(a, m, s, plan);
        return;
    }
    const uint64_t e = s->has_view || s->has_sequence ? get_era(a, s) : a->last_era;
    tc_strategic_record_certificates(a, m);
    crash_sender(a, m, s, plan);
    if (s->kind == TC_KIND_SYNC)
        send_false_state(a, m, plan);
    if (s->kind == TC_KIND_VOTE || s->kind == TC_KIND_VIEW_CHANGE)
        vote_as_outsider(a, m, e, plan);
    if (e > a->last_era) {
        a->last_era = e;
        if (tc_strategic_chance(a, DRAW_AGAIN_WHEN, e, a->again_share))
            replay_messages(a, e, plan);
        if (tc_strategic_chance(a, DRAW_CUT_WHEN, e, a->cut_share))
            partition_temporarily(a, call->now_ns, e, plan);
    }
    if (is_lost_by_network(a, m, s, e))
        tc_adversary_drop(plan, "lost");
    else if (tc_adversary_is_traitor_message(base, m))
        apply_move(a, m, s, e, plan);
}

static void strategic_timer(struct tc_adversary *a, const struct tc_call *call, struct tc_plan *plan)
{
    if (call->token == TIMER_HEAL && tc_adversary_add_op(plan, TC_HEAL))
        a->cut = false;
}

static void strategic_view(struct tc_adversary *a, const struct tc_call *call, struct tc_plan *plan)
{
    const struct tc_observation *o = call->observation;
    const uint64_t which = o->view.view * TC_NODES_MAX + o->node;
    if (tc_strategic_chance(a, DRAW_CRASH, which, a->crash_share))
        tc_strategic_crash(a, o->node, plan);
    if (!o->view.active && tc_strategic_chance(a, DRAW_CUT_WHEN, ~which, a->cut_share / 2))
        partition_temporarily(a, call->now_ns, ~which, plan);
}

static int strategic_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_adversary *a = self;
    if (call->kind == TC_CALL_MESSAGE)
        strategic_message(a, call, plan);
    else if (a->hides)
        return 0;
    else if (call->kind == TC_CALL_TIMER)
        strategic_timer(a, call, plan);
    else if (call->kind == TC_CALL_VIEW)
        strategic_view(a, call, plan);
    else if (call->kind == TC_CALL_DECIDE && call->first)
        tc_strategic_update_absence(a, call->observation->executed.sequence, plan);
    return 0;
}

/* parameters of a run */

/* Draws one of a few probabilities, so that each move is often absent and sometimes certain. */
static uint32_t draw_share(const struct tc_adversary *a, uint64_t which)
{
    static const uint32_t shares[] = {0, 0, 32, 96, 192, 256};
    return shares[tc_adversary_draw(&a->base, DRAW_SHARES, which, sizeof shares / sizeof shares[0])];
}

/* Reduces the run to one or two moves. Applied to half of the runs. */
static void limit_moves(struct tc_adversary *a)
{
    uint32_t *shares[] = {&a->net_share,   &a->lead_share,  &a->follow_share,     &a->again_share,
                          &a->crash_share, &a->false_share, &a->checkpoint_share, &a->cut_share};
    const uint32_t count = sizeof shares / sizeof shares[0];
    const uint64_t one = tc_adversary_draw(&a->base, DRAW_SHARES, 30, count);
    const uint64_t two = tc_adversary_draw(&a->base, DRAW_SHARES, 31, count);
    for (uint32_t i = 0; i < count; i++)
        if (i != one && i != two)
            *shares[i] = 0;
    if (*shares[one] == 0) /* otherwise the run would have no faults */
        *shares[one] = 4u << tc_adversary_draw(&a->base, DRAW_SHARES, 33, 7);
}

/* Chooses the replica that receives no messages for some eras. It is never the traitor, which has other moves for
 * omissions. */
static void draw_isolated_replica(struct tc_adversary *a)
{
    const struct tc_adversary_base *base = &a->base;
    a->dark = TC_NODE_NONE;
    if (base->n < 2 || base->traitor == TC_NODE_NONE || tc_adversary_draw(base, DRAW_DARK, 0, 4) > 0)
        return;
    a->dark = (uint16_t)((base->traitor + 1 + tc_adversary_draw(base, DRAW_DARK, 1, base->n - 1)) % base->n);
    a->dark_first = tc_adversary_draw(base, DRAW_DARK, 2, 4);
    a->dark_last = a->dark_first + 2 + tc_adversary_draw(base, DRAW_DARK, 3, 12);
}

static void draw_parameters(struct tc_adversary *a)
{
    const struct tc_adversary_base *base = &a->base;
    const bool cuts = tc_adversary_draw(base, DRAW_SHARES, 20, 4) == 0;
    a->net_share = cuts ? 0 : draw_share(a, 0) / 2;
    a->lead_share = draw_share(a, 1);
    a->follow_share = draw_share(a, 2);
    a->again_share = draw_share(a, 3) / 8;
    a->false_share = draw_share(a, 8);
    a->cut_share = cuts ? 8 + draw_share(a, 4) / 4 : 0;
    a->crash_share = draw_share(a, 5) / 8;
    a->checkpoint_share = cuts ? 0 : draw_share(a, 7) / 2;
    if (tc_adversary_draw(base, DRAW_SHARES, 32, 2))
        limit_moves(a);
    a->crashes = a->crash_share ? 1 + (uint32_t)tc_adversary_draw(base, DRAW_SHARES, 6, 3) : 0;
    if (!cuts)
        draw_isolated_replica(a);
    else
        a->dark = TC_NODE_NONE;
}

static struct tc_adversary *strategic_create(const struct tc_adversary_config *config)
{
    struct tc_adversary *a = tc_adversary_new(sizeof *a, config, "strategic", strategic_call);
    if (!a)
        return NULL;
    tc_arena_init(&a->arena, 1u << 20);
    a->base.handler.calls |= 1u << TC_CALL_TIMER | 1u << TC_CALL_VIEW | 1u << TC_CALL_DECIDE;
    a->stable_leader = tc_adversary_has_stable_leader(config->protocol);
    a->phased = tc_adversary_has_phases(config->protocol);
    draw_parameters(a);
    tc_strategic_draw_absence(a);
    tc_strategic_draw_hidden(a);
    return a;
}

static const struct tc_handler *strategic_handler(struct tc_adversary *a)
{
    return &a->base.handler;
}

static void strategic_destroy(struct tc_adversary *a)
{
    if (!a)
        return;
    tc_strategic_free(a);
    tc_adversary_deinit(&a->base);
    free(a);
}

static const char *strategic_cannot(const struct tc_protocol *protocol)
{
    const bool can_aim = tc_adversary_has_rows(protocol, 1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE);
    return can_aim ? NULL : "its moves aim at proposals and votes, and the protocol file describes neither";
}

const struct tc_adversary_class tc_adversary_strategic = {
    .name = "strategic",
    .summary = "leads on any certificate it knows, hides, equivocates, lies in view changes, over consecutive views",
    .source = "Niu & Feng; Decouchant et al., PRDC'23",
    .create = strategic_create,
    .handler = strategic_handler,
    .destroy = strategic_destroy,
    .cannot = strategic_cannot,
};
