/* Looks for what the other strategies do not reach: crashes, loops, slowdowns, starving clients, timers that never
 * expire, and memory without a limit. Each run has its own subset of a dozen ingredients, since faults that always come
 * together hide each other's effects.
 *
 * Groce, Zhang, Eide, Chen, Regehr: Swarm Testing, ISSTA'12. */
#include "stress.h"

#include <stdlib.h>

#define DRAW_PARTS      199
#define HARMLESS_FACTOR 4 /* on the decisions of a run with harmless faults only: a pace needs time to show */
#define NOISE_COPIES    600
#define NOISE_TIMERS    150 /* view timers over which they are spread */

enum { SET_BEGIN, SET_LENGTH, SET_WAY, SET_NODE, SET_TYPE, SET_SHARE };

/* ---- a run's ingredients ---- */

static uint32_t draw_parts(const struct tc_adversary_config *config)
{
    /* of 16 runs */
    static const uint8_t shares[STRESS_PART_COUNT] = {
        [STRESS_DUPLICATES] = 2, [STRESS_NOISE] = 1,  [STRESS_JITTER] = 2, [STRESS_NO_VOTES] = 1,
        [STRESS_SILENCE] = 3,    [STRESS_CLIENT] = 2, [STRESS_LAG] = 5,    [STRESS_DEPOSE] = 4,
        [STRESS_RESTART] = 2,    [STRESS_FLOOD] = 3,  [STRESS_MUTATE] = 8, [STRESS_INJECT] = 8};
    const uint64_t hash = tc_random_mix(config->seed, DRAW_PARTS);
    uint32_t parts = 0;
    if (tc_random_below(hash, 8) == 0)
        return 1 + (uint32_t)tc_random_below(tc_random_mix(hash, STRESS_PART_COUNT), (1u << STRESS_HARMLESS_COUNT) - 1);
    for (uint32_t part = 0; part < STRESS_PART_COUNT; part++)
        parts |= (uint32_t)(tc_random_below(tc_random_mix(hash, part), 16) < shares[part]) << part;
    if (parts >> STRESS_SILENCE & 1u && hash & 3)
        parts |= 1u << STRESS_NOISE;
    return parts ? parts : 1u << STRESS_INJECT;
}

/* When a part begins, after the attack has: within half a view timer. */
static uint64_t draw_begin_ns(const struct tc_adversary_config *config, enum tc_stress_part part)
{
    return tc_random_below(tc_stress_hash(config, part, SET_BEGIN), config->env.cluster->view_timeout_ns / 2 + 1);
}

/* When the loss of STRESS_LAG or STRESS_DEPOSE ends. */
static uint64_t draw_end_ns(const struct tc_adversary_config *config, enum tc_stress_part part)
{
    const uint64_t quarters = part == STRESS_LAG ? 1 + tc_random_below(tc_stress_hash(config, part, SET_LENGTH), 6) : 5;
    return draw_begin_ns(config, part) + config->env.cluster->view_timeout_ns / 4 * quarters;
}

static struct tc_adversary_length stress_length(const struct tc_adversary_config *config)
{
    const uint32_t parts = draw_parts(config);
    struct tc_adversary_length length = {.factor = parts >> STRESS_HARMLESS_COUNT ? 1 : HARMLESS_FACTOR};
    if (parts >> STRESS_LAG & 1u) /* time to catch up */
        length.least_ns = draw_end_ns(config, STRESS_LAG) + config->env.cluster->view_timeout_ns / 2;
    return length;
}

static bool has_begun(const struct tc_adversary *a, enum tc_stress_part part, uint64_t now_ns)
{
    return tc_stress_has(a, part) && now_ns - a->begin_ns >= draw_begin_ns(&a->base.config, part);
}

static bool is_lasting(const struct tc_adversary *a, enum tc_stress_part part, uint64_t now_ns)
{
    return has_begun(a, part, now_ns) && now_ns - a->begin_ns < draw_end_ns(&a->base.config, part);
}

/* ---- the network ---- */

/* One of the first messages of the noisy node on each link is repeated, four times in a view timer. */
static bool make_noise(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    const uint64_t chosen = tc_stress_draw(a, STRESS_NOISE, SET_TYPE, 6);
    if (!tc_stress_has(a, STRESS_NOISE) || m->from != a->noisy || m->to >= a->base.n ||
        a->noise_count[m->to] > chosen || a->noise_count[m->to]++ < chosen)
        return false;
    plan->verdict.verb = TC_DUPLICATE;
    plan->verdict.duplicates = NOISE_COPIES;
    plan->verdict.delay_ns = a->base.config.env.cluster->view_timeout_ns * NOISE_TIMERS;
    plan->verdict.why = "noise";
    return true;
}

/* The traitor, as a leader, ignores the client; or the client's own link to one or two replicas loses its requests. */
static bool is_request_lost(const struct tc_adversary *a, const struct tc_message *m)
{
    const uint32_t clients = a->base.config.env.cluster->client_count;
    if (clients == 0 || m->statements[0].kind != TC_KIND_REQUEST ||
        m->sender != TC_CLIENT_FIRST + tc_stress_draw(a, STRESS_CLIENT, SET_NODE, clients))
        return false;
    const uint64_t way = tc_stress_draw(a, STRESS_CLIENT, SET_WAY, 4);
    if (way < 2)
        return m->to == a->base.traitor;
    return m->from == m->sender && (m->to == a->victim || (way == 3 && m->to == a->base.traitor));
}

static bool is_silenced(const struct tc_adversary *a, const struct tc_message *m)
{
    const enum tc_kind kind = m->statements[0].kind;
    return m->from == a->base.traitor &&
           (kind == TC_KIND_PROPOSE || kind == TC_KIND_NEW_VIEW || tc_stress_draw(a, STRESS_SILENCE, SET_WAY, 4) == 0);
}

/* Why the message is lost; NULL: it is not. */
static const char *find_loss(const struct tc_adversary *a, const struct tc_message *m, uint64_t now_ns)
{
    if (has_begun(a, STRESS_SILENCE, now_ns) && is_silenced(a, m))
        return "silent";
    if (has_begun(a, STRESS_CLIENT, now_ns) && is_request_lost(a, m))
        return "one client's request";
    if (m->to == a->victim && m->from < a->base.n && is_lasting(a, STRESS_LAG, now_ns))
        return "left behind";
    if (m->statements[0].kind == TC_KIND_VOTE && is_lasting(a, STRESS_DEPOSE, now_ns))
        return "lost until the view changes";
    return NULL;
}

static void set_delay(struct tc_plan *plan, enum tc_verb verb, uint64_t delay_ns, const char *why)
{
    plan->verdict.verb = verb;
    plan->verdict.delay_ns = plan->verdict.reorder_window_ns = delay_ns;
    plan->verdict.why = why;
}

static void add_harmless_fault(const struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    const uint64_t timeout_ns = a->base.config.env.cluster->view_timeout_ns;
    const uint64_t hash = tc_adversary_hash_delivery(&a->base, m);
    if (tc_stress_has(a, STRESS_NO_VOTES) && m->from == a->base.traitor && m->statements[0].kind == TC_KIND_VOTE) {
        if (tc_stress_draw(a, STRESS_NO_VOTES, SET_WAY, 2))
            tc_adversary_drop(plan, "withheld");
        else
            set_delay(plan, TC_REORDER, 2 * timeout_ns, "late");
    } else if (tc_stress_has(a, STRESS_DUPLICATES) &&
               tc_random_below(hash, 16) < 16u >> 2 * tc_stress_draw(a, STRESS_DUPLICATES, SET_SHARE, 3)) {
        set_delay(plan, TC_DUPLICATE, timeout_ns / 8 * tc_stress_draw(a, STRESS_DUPLICATES, SET_WAY, 3), "said again");
        plan->verdict.duplicates = 1;
    } else if (tc_stress_has(a, STRESS_JITTER) && tc_random_below(tc_random_mix(hash, 1), 16) == 0) {
        set_delay(plan, hash & 1 ? TC_REORDER : TC_DELAY, timeout_ns / 32, "a little late");
    }
}

static void restart_victim(struct tc_adversary *a, struct tc_plan *plan)
{
    struct tc_op *op = tc_adversary_add_op(plan, TC_RESTART);
    if (op)
        op->node = a->victim;
    a->parts &= ~(1u << STRESS_RESTART);
}

static void stress_message(struct tc_adversary *a, const struct tc_call *call, struct tc_plan *plan)
{
    const struct tc_message *m = call->message;
    /* A message without a description may be the hello of its connection, which nothing may overtake or repeat. */
    if (m->statement_count == 0 || tc_protocol_is_unknown(a->base.config.protocol, m->statements))
        return;
    if (a->parts >> STRESS_FLOOD) /* the parts from this one on use earlier messages */
        tc_memory_add(a->base.delivered, m);
    if (has_begun(a, STRESS_RESTART, call->now_ns))
        restart_victim(a, plan);
    if (has_begun(a, STRESS_FLOOD, call->now_ns))
        tc_stress_flood(a, m, plan);
    if (make_noise(a, m, plan))
        return;
    const char *loss = find_loss(a, m, call->now_ns);
    if (loss) {
        tc_adversary_drop(plan, loss);
        return;
    }
    if (tc_stress_has(a, STRESS_INJECT))
        tc_stress_inject(a, m, plan);
    if (tc_stress_has(a, STRESS_MUTATE))
        tc_stress_mutate(a, m, plan);
    if (plan->verdict.verb == TC_FORWARD)
        add_harmless_fault(a, m, plan);
}

static int stress_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_adversary *a = self;
    if (call->kind == TC_CALL_BEGIN)
        a->begin_ns = call->now_ns;
    else if (call->kind == TC_CALL_MESSAGE)
        stress_message(a, call, plan);
    return 0;
}

/* ---- creating and destroying ---- */

static void draw_nodes(struct tc_adversary *a)
{
    const uint32_t n = a->base.n, nodes = n + a->base.config.env.cluster->client_count;
    const uint64_t any = tc_stress_draw(a, STRESS_NOISE, SET_NODE, nodes);
    a->victim = (uint16_t)tc_stress_draw(a, STRESS_LAG, SET_NODE, n);
    for (uint32_t i = 0; i < n && tc_adversary_is_traitor(&a->base, a->victim); i++)
        a->victim = (uint16_t)((a->victim + 1) % n);
    a->noisy = (uint16_t)(any < n ? any : TC_CLIENT_FIRST + any - n);
    if (a->base.traitor != TC_NODE_NONE && tc_stress_draw(a, STRESS_NOISE, SET_WAY, 2))
        a->noisy = a->base.traitor;
}

static struct tc_adversary *stress_create(const struct tc_adversary_config *config)
{
    struct tc_adversary *a = tc_adversary_new(sizeof *a, config, "stress", stress_call);
    if (!a)
        return NULL;
    a->parts = draw_parts(config);
    if (a->base.traitor == TC_NODE_NONE)
        a->parts &= (1u << STRESS_FLOOD) - 1;
    draw_nodes(a);
    return a;
}

static const struct tc_handler *stress_handler(struct tc_adversary *a)
{
    return &a->base.handler;
}

const struct tc_adversary_class tc_adversary_stress = {
    .name = "stress",
    .summary = "floods, noise, an ignored client, harmless delays, and mutation of every field; a subset in each run",
    .source = "Groce et al., ISSTA'12; Clement et al., NSDI'09",
    .create = stress_create,
    .handler = stress_handler,
    .destroy = tc_adversary_destroy,
    .length = stress_length,
};
