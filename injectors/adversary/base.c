#include "base.h"

#include "proxy/protocol/groups.h"

#include <stdlib.h>

#define DRAW_TRAITORS 1
#define DRAW_CLIENT   2

#define DRAW_AUTHENTICATOR UINT64_C(0x61757468)

bool tc_adversary_may_join(const struct tc_protocol_env *env, const struct tc_nodeset *traitors, uint32_t replica)
{
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, TC_SEQUENCE_LATEST) : NULL;
    if (env->cluster->group_count > 0) {
        struct tc_nodeset more = *traitors;
        tc_nodeset_add(&more, replica);
        const uint32_t group = tc_group_of(env->cluster, replica);
        const struct tc_nodeset within = tc_group_within(env->cluster, group, &more);
        return group > 0 && tc_nodeset_count(&within) <= tc_group_bearable(env->cluster, group) &&
               tc_bound_of(env, &more, TC_SEQUENCE_LATEST) == TC_BOUND_WITHIN;
    }
    return !set || (set->of[replica] > 0 && 3 * (tc_powers_sum(set, traitors) + set->of[replica]) < set->total);
}

bool tc_adversary_has_phases(const struct tc_protocol *protocol)
{
    const struct tc_message_row *first = NULL;
    for (size_t i = 0; i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        if (row->kind == TC_KIND_VOTE && first && row->phase != first->phase)
            return true;
        first = !first && row->kind == TC_KIND_VOTE ? row : first;
    }
    return false;
}

bool tc_adversary_has_stable_leader(const struct tc_protocol *protocol)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_NEW_VIEW && tc_mutate_is_signed(&protocol->rows[i]))
            return true;
    return false;
}

/* Chooses as many replicas as may be faulty; in every eighth run also a client, which may forge requests. */
static void choose_traitors(struct tc_adversary_base *base)
{
    const struct tc_cluster *cluster = base->config.env.cluster;
    const uint32_t allowed = base->config.ledger ? base->config.ledger->traitors_max : 0;
    const uint32_t borne = tc_groups_bearable(cluster);
    uint32_t order[TC_REPLICAS_MAX], count = borne < allowed ? borne : allowed;
    tc_random_order(tc_random_mix(base->config.seed, DRAW_TRAITORS), order, cluster->n);
    if (cluster->client_count > 0 && tc_adversary_draw(base, DRAW_CLIENT, 0, 8) == 0) {
        const uint64_t client = tc_adversary_draw(base, DRAW_CLIENT, 1, cluster->client_count);
        tc_nodeset_add(&base->traitors, TC_CLIENT_FIRST + (uint32_t)client);
    }
    base->traitor = TC_NODE_NONE;
    for (uint32_t i = 0; i < cluster->n && count > 0; i++) {
        if (!tc_adversary_may_join(&base->config.env, &base->traitors, order[i]))
            continue;
        tc_nodeset_add(&base->traitors, order[i]);
        base->traitor = base->traitor == TC_NODE_NONE ? (uint16_t)order[i] : base->traitor;
        count--;
    }
}

/* After the attack the network is healed: removes all actions except those on the traitors' own messages. */
static void drop_network_faults(const struct tc_adversary_base *base, const struct tc_call *call, struct tc_plan *plan)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < plan->op_count; i++)
        if (plan->ops[i].verb == TC_SEND && tc_adversary_is_traitor(base, plan->ops[i].from))
            plan->ops[kept++] = plan->ops[i];
    plan->op_count = kept;
    if (call->kind == TC_CALL_MESSAGE && !tc_adversary_is_traitor(base, call->message->from))
        plan->verdict.verb = TC_FORWARD;
}

static int handle_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    const struct tc_adversary_base *base = self;
    if (call->kind == TC_CALL_BEGIN)
        plan->traitors = base->traitors;
    const int status = base->act(self, call, plan, err);
    if (status == 0 && call->phase == TC_RUN_AFTER)
        drop_network_faults(base, call, plan);
    return status;
}

void *tc_adversary_new(size_t size, const struct tc_adversary_config *config, const char *name,
                       tc_adversary_act_fn *act)
{
    struct tc_adversary_base *base = calloc(1, size);
    if (!base || !(base->delivered = tc_memory_new())) {
        free(base);
        return NULL;
    }
    base->act = act;
    base->config = *config;
    base->n = config->env.cluster->n;
    base->handler.self = base;
    base->handler.name = name;
    base->handler.call = handle_call;
    base->handler.goes_on = true;
    base->handler.kinds = (1u << TC_KIND_COUNT) - 1u;
    base->handler.calls = 1u << TC_CALL_BEGIN | 1u << TC_CALL_MESSAGE;
    base->mutator = (struct tc_mutator){
        .protocol = config->protocol, .env = &base->config.env, .ledger = config->ledger, .delivered = base->delivered};
    choose_traitors(base);
    return base;
}

void tc_adversary_deinit(struct tc_adversary_base *base)
{
    tc_memory_free(base->delivered);
}

void tc_adversary_destroy(struct tc_adversary *adversary)
{
    if (adversary)
        tc_adversary_deinit((struct tc_adversary_base *)adversary);
    free(adversary);
}

void tc_adversary_drop(struct tc_plan *plan, const char *why)
{
    plan->verdict.verb = TC_DROP;
    plan->verdict.why = why;
}

void tc_adversary_replace(struct tc_plan *plan, struct tc_slice frame, const char *why)
{
    plan->verdict.verb = TC_REPLACE;
    plan->verdict.frames[0] = frame;
    plan->verdict.frame_count = 1;
    plan->verdict.why = why;
}

struct tc_op *tc_adversary_add_op(struct tc_plan *plan, enum tc_verb verb)
{
    if (plan->op_count == TC_PLAN_OPS_MAX)
        return NULL;
    struct tc_op *op = &plan->ops[plan->op_count++];
    *op = (struct tc_op){.verb = verb, .from = TC_NODE_NONE, .to = TC_NODE_NONE, .node = TC_NODE_NONE};
    return op;
}

void tc_adversary_send(struct tc_plan *plan, uint16_t from, uint16_t to, struct tc_slice frame)
{
    const struct tc_slice copy = tc_arena_copy(plan->arena, frame);
    struct tc_op *op = copy.data ? tc_adversary_add_op(plan, TC_SEND) : NULL;
    if (!op)
        return;
    op->from = from;
    op->to = to;
    op->frame = copy;
}

bool tc_adversary_mutate(struct tc_adversary_base *base, const struct tc_message *m, uint32_t operators, uint64_t hash,
                         struct tc_plan *plan)
{
    struct tc_slice frame;
    enum tc_operator op;
    if (tc_random_mix(hash, DRAW_AUTHENTICATOR) & 1 &&
        tc_mutate_authenticator(&base->mutator, hash, m, plan->arena, &frame) == 0) {
        tc_adversary_replace(plan, frame, "authenticator");
        return true;
    }
    if (tc_mutate_any(&base->mutator, operators, hash, m, plan->arena, &frame, &op) != 0)
        return false;
    tc_adversary_replace(plan, frame, tc_operator_name(op));
    return true;
}

void tc_adversary_replay(struct tc_adversary_base *base, uint64_t hash, struct tc_plan *plan)
{
    const uint32_t kinds = 1u << TC_KIND_VIEW_CHANGE | 1u << TC_KIND_NEW_VIEW | 1u << TC_KIND_VOTE |
                           1u << TC_KIND_PROPOSE | 1u << TC_KIND_CERTIFICATE | 1u << TC_KIND_CHECKPOINT;
    const struct tc_memory_item *item = tc_memory_pick_kind(base->delivered, kinds, tc_random_mix(hash, 1));
    const uint16_t to = (uint16_t)tc_random_below(tc_random_mix(hash, 2), base->n);
    if (item && item->from < base->n && item->from != to)
        tc_adversary_send(plan, item->from, to, item->frame);
}
