/* The baseline: drops or corrupts each message of a traitor independently with a fixed probability. */
#include "base.h"
#include "proxy/protocol/groups.h"

#include <stdlib.h>

#define DRAW_SCALE   10
#define DRAW_NETWORK 11
#define DRAW_ACROSS  120

#define ACROSS_MAX 4 /* earlier messages that are sent again with one between groups */

struct tc_adversary {
    struct tc_adversary_base base;
    uint64_t fault;   /* probability, of 65536, that a traitor's message is dropped; the same that it is corrupted */
    uint64_t network; /* probability, of 65536, that another node's message is dropped */
};

/* No view or sequence number protects a message between groups, so what its link carried before may pass for it. */
static void replay_across_groups(const struct tc_adversary_base *base, const struct tc_message *m, struct tc_plan *plan)
{
    const struct tc_cluster *cluster = base->config.env.cluster;
    if (m->from >= base->n || m->to >= base->n || m->statement_count == 0 ||
        tc_group_of(cluster, m->from) == tc_group_of(cluster, m->to))
        return;
    uint64_t left = tc_adversary_draw(base, DRAW_ACROSS, 0, ACROSS_MAX + 1);
    for (size_t i = tc_memory_count(base->delivered); i > 0 && left > 0; i--) {
        const struct tc_memory_item *item = tc_memory_get(base->delivered, i - 1);
        if (item->from != m->from || item->type != m->statements[0].type || item->key == m->key ||
            !tc_nodeset_has(&item->receivers, m->to))
            continue;
        tc_adversary_send(plan, m->from, m->to, item->frame);
        left--;
    }
}

static void random_message(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    struct tc_adversary_base *base = &a->base;
    const uint64_t hash = tc_adversary_hash_delivery(base, m), point = tc_random_below(hash, 65536);
    tc_memory_add(base->delivered, m);
    replay_across_groups(base, m, plan);
    if (!tc_adversary_is_traitor_message(base, m)) {
        if (point < a->network)
            tc_adversary_drop(plan, "lost");
    } else if (point < a->fault) {
        tc_adversary_drop(plan, "dropped");
    } else if (point < 2 * a->fault) {
        const uint32_t fields = 1u << TC_OP_NUDGE | 1u << TC_OP_VALUE;
        tc_adversary_mutate(base, m, tc_random_mix(hash, 1) & 1 ? 1u << TC_OP_CORRUPT : fields, tc_random_mix(hash, 2),
                            plan);
    }
}

static int random_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_adversary *a = self;
    if (call->kind == TC_CALL_MESSAGE)
        random_message(a, call->message, plan);
    return 0;
}

/* The published probability, a quarter each, prevents almost all progress, so most seeds use a lower one. */
static struct tc_adversary *random_create(const struct tc_adversary_config *config)
{
    struct tc_adversary *a = tc_adversary_new(sizeof *a, config, "random", random_call);
    if (!a)
        return NULL;
    a->fault = UINT64_C(16384) >> (2 * tc_adversary_draw(&a->base, DRAW_SCALE, 0, 3));
    a->network = tc_adversary_draw(&a->base, DRAW_NETWORK, 0, 2) ? a->fault / 4 : 0;
    return a;
}

static const struct tc_handler *random_handler(struct tc_adversary *a)
{
    return &a->base.handler;
}

const struct tc_adversary_class tc_adversary_random = {
    .name = "random",
    .summary = "drops or corrupts each message of a traitor with a fixed probability",
    .source = "the baseline of ByzzFuzz, OOPSLA'23",
    .create = random_create,
    .handler = random_handler,
    .destroy = tc_adversary_destroy,
};
