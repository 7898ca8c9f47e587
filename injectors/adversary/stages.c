/* Views that end halfway. A view has stages: its proposal, then the votes and certificates of each phase. In each of a
 * few views, a bare quorum gets as far as one stage, whose messages reach only some nodes; later stages are lost. The
 * next view often begins with the replicas that know least of this. So locks, certificates and decisions stay with few
 * nodes, which is the state that the rules of a view change must cope with. Most runs favour one sequence of views: one
 * replica alone gets the last stage; the others overrule it without knowing; it is heard again.
 *
 * In some runs each traitor has a second copy (copies.h), and the two take turns. In some, the traitors are silent for
 * good after these views. Where views restart with each sequence number, or never change, a round is a view and a
 * sequence number. */
#include "base.h"
#include "copies.h"

#include <stdlib.h>

enum { DRAW_RUN = 60, DRAW_ROUND };

#define ROUNDS_MAX 32
#define SHARES     8 /* shares are eighths */
#define STAGE_NONE UINT8_MAX
#define NODES_MAX  (TC_COPY_FIRST + TC_COPIES_MAX)

/* What happens to messages that belong to no stage, such as those of a state transfer. */
enum others { OTHERS_DELIVERED, OTHERS_IN_BLOCKS, OTHERS_LOST };

/* Which replicas get the messages of the last stage. */
enum receivers { RECEIVERS_NONE, RECEIVERS_ONE, RECEIVERS_QUORUM, RECEIVERS_ANY };

/* The part that a round plays in the favoured sequence. */
enum move { MOVE_FREE, MOVE_HIDE, MOVE_OVERRULE };

struct role {
    bool is_inside;   /* it is one of the quorum */
    bool is_muted;    /* it is the copy of a traitor that the quorum does not hear */
    bool is_receiver; /* it gets the messages of the last stage */
};

struct round {
    uint64_t key, hash;
    enum move move;
    uint8_t last_stage; /* STAGE_NONE: all stages are delivered */
    bool is_narrow;     /* the quorum and the other nodes form two blocks; else that holds only for view changes */
    struct role roles[NODES_MAX];
};

struct tc_adversary {
    struct tc_adversary_base base;
    struct tc_copies copies;
    uint8_t stages[TC_PHASE_COUNT]; /* 0, and the ranks of the phases that have votes */
    uint32_t stage_count;
    bool has_sequence_rounds;
    /* of this run */
    uint32_t calm_count, rounds_wanted; /* rounds without faults at the beginning; all rounds */
    uint32_t move_share, cut_share, narrow_share, turn_share, request_share, link_share;
    enum others others;
    bool is_late;       /* messages between first copies are late instead of lost */
    bool ends_silent;   /* the traitors send nothing after the last round */
    bool is_over;       /* the last round has ended */
    uint64_t now_ns;    /* of the present call */
    uint64_t newest_ns; /* when the newest round began */
    uint32_t round_count;
    struct round rounds[ROUNDS_MAX];
};

/* ---- drawing a round ---- */

static uint64_t draw(const struct round *round, uint64_t what, uint64_t which, uint64_t bound)
{
    return tc_random_below(tc_random_mix(tc_random_mix(round->hash, what), which), bound);
}

/* The copy of the replica that the quorum hears. */
static uint32_t get_speaker(const struct tc_adversary *a, const struct round *round, uint32_t replica)
{
    for (uint32_t i = 0; i < a->copies.count; i++)
        if (a->copies.items[i].id == replica && round->roles[replica].is_muted)
            return TC_COPY_FIRST + i;
    return replica;
}

/* `turned`: NULL, or the round before, of which this one is to know as little as possible. */
static void draw_speakers(const struct tc_adversary *a, struct round *round, const struct round *turned)
{
    for (uint32_t i = 0; i < a->copies.count; i++) {
        const uint16_t id = a->copies.items[i].id;
        round->roles[id].is_muted = turned ? !turned->roles[id].is_muted : draw(round, 1, i, 2) == 0;
        round->roles[TC_COPY_FIRST + i].is_muted = !round->roles[id].is_muted;
    }
}

/* 0: the node was left out of the round; 1: it took part; 2: it got furthest. */
static uint32_t get_knowledge(const struct round *round, uint32_t node)
{
    const struct role *role = &round->roles[node];
    return !role->is_inside ? 0 : role->is_receiver ? 2 : 1;
}

static bool is_quorum(const struct tc_adversary *a, const struct tc_nodeset *replicas)
{
    const struct tc_protocol_env *env = &a->base.config.env;
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, TC_SEQUENCE_LATEST) : NULL;
    if (set)
        return 3 * tc_powers_sum(set, replicas) > 2 * set->total;
    return tc_nodeset_count(replicas) >= tc_protocol_quorum(a->base.config.protocol, env->cluster);
}

static void draw_quorum(const struct tc_adversary *a, struct round *round, const struct round *turned, uint16_t leader)
{
    struct tc_nodeset inside = {0};
    uint32_t order[TC_REPLICAS_MAX];
    tc_random_order(tc_random_mix(round->hash, 2), order, a->base.n);
    if (leader < a->base.n)
        tc_nodeset_add(&inside, leader);
    for (uint32_t knowledge = 0; knowledge <= 2; knowledge++)
        for (uint32_t i = 0; i < a->base.n && !is_quorum(a, &inside); i++)
            if (!turned || get_knowledge(turned, get_speaker(a, round, order[i])) == knowledge)
                tc_nodeset_add(&inside, order[i]);
    for (uint32_t i = 0; i < a->base.n; i++)
        round->roles[get_speaker(a, round, i)].is_inside = tc_nodeset_has(&inside, i);
}

static void draw_receivers(const struct tc_adversary *a, struct round *round)
{
    static const enum receivers ways[][4] = {
        [MOVE_FREE] = {RECEIVERS_NONE, RECEIVERS_ONE, RECEIVERS_QUORUM, RECEIVERS_ANY},
        [MOVE_HIDE] = {RECEIVERS_ONE, RECEIVERS_ONE, RECEIVERS_ONE, RECEIVERS_ONE},
        [MOVE_OVERRULE] = {RECEIVERS_NONE, RECEIVERS_NONE, RECEIVERS_QUORUM, RECEIVERS_QUORUM},
    };
    const enum receivers way = ways[round->move][draw(round, 3, 0, 4)];
    uint32_t order[TC_REPLICAS_MAX], count = 0;
    tc_random_order(tc_random_mix(round->hash, 4), order, a->base.n);
    for (uint32_t i = 0; i < a->base.n && way != RECEIVERS_NONE; i++) {
        struct role *role = &round->roles[get_speaker(a, round, order[i])];
        if (way == RECEIVERS_ANY)
            role->is_receiver = draw(round, 5, i, 2) == 0;
        else
            role->is_receiver = role->is_inside && (way == RECEIVERS_QUORUM || count == 0);
        count += role->is_receiver;
    }
    for (uint32_t i = 0; i < a->base.config.env.cluster->client_count; i++) {
        round->roles[TC_CLIENT_FIRST + i].is_inside = true;
        round->roles[TC_CLIENT_FIRST + i].is_receiver = draw(round, 6, i, 4) > 0;
    }
}

static uint16_t find_leader(const struct tc_adversary *a, const struct tc_statement *s)
{
    const struct tc_adversary_config *config = &a->base.config;
    if (s->kind == TC_KIND_PROPOSE || s->kind == TC_KIND_NEW_VIEW)
        return s->signer;
    if (config->protocol->proposer && s->has_sequence)
        return config->protocol->proposer(config->protocol, &config->env, s->view, s->sequence);
    return tc_protocol_leader(config->protocol, &config->env, s->view);
}

/* Locks and certificates arise from the first votes, so that stage is drawn most often. */
static void draw_losses(const struct tc_adversary *a, struct round *round, enum move before)
{
    if (draw(round, 0, 1, SHARES) < a->move_share)
        round->move = before == MOVE_HIDE ? MOVE_OVERRULE : MOVE_HIDE;
    const bool is_free = round->move == MOVE_FREE;
    const uint64_t more = a->stage_count == 1 ? 0 : is_free ? 1 : 2 * a->stage_count;
    const uint64_t stage = draw(round, 0, 2, a->stage_count + more);
    const uint32_t narrow_share = is_free ? a->narrow_share : round->move == MOVE_HIDE ? 6 : 2;
    if (!is_free || draw(round, 0, 3, SHARES) < a->cut_share)
        round->last_stage = a->stages[stage < a->stage_count ? stage : 1];
    round->is_narrow = draw(round, 0, 4, SHARES) < narrow_share;
}

/* `first`: the first statement of the round. */
static struct round *add_round(struct tc_adversary *a, uint64_t key, const struct tc_statement *first)
{
    struct round *round = &a->rounds[a->round_count];
    round->key = key;
    round->hash = tc_random_mix(tc_random_mix(a->base.config.seed, DRAW_ROUND), a->round_count);
    const struct round *before = a->round_count > 0 ? round - 1 : NULL;
    round->last_stage = STAGE_NONE;
    if (a->round_count >= a->calm_count)
        draw_losses(a, round, before ? before->move : MOVE_FREE);
    const bool is_turned = (before && before->move != MOVE_FREE) || draw(round, 0, 0, SHARES) < a->turn_share;
    const struct round *turned = is_turned ? before : NULL;
    draw_speakers(a, round, turned);
    draw_quorum(a, round, turned, find_leader(a, first));
    draw_receivers(a, round);
    a->round_count++;
    a->newest_ns = a->now_ns;
    return round;
}

/* ---- the fate of a message ---- */

/* STAGE_NONE: it belongs to no stage. A proposal of a later phase carries the certificate of the phase before. */
static uint8_t get_stage(const struct tc_adversary *a, const struct tc_statement *s)
{
    const uint8_t rank = tc_protocol_phase_rank(a->base.config.protocol, s->phase);
    if (s->kind == TC_KIND_VOTE || s->kind == TC_KIND_CERTIFICATE)
        return rank;
    if (s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_NEW_VIEW)
        return STAGE_NONE;
    uint8_t before = 0;
    for (uint32_t i = 0; i < a->stage_count; i++)
        before = a->stages[i] < rank && a->stages[i] > before ? a->stages[i] : before;
    return before;
}

/* The round of the statement, or the newest if it names none. NULL: no round has begun, or the last one has ended. */
static const struct round *find_round(struct tc_adversary *a, const struct tc_statement *s)
{
    if ((!s->has_view && !s->has_sequence) || (get_stage(a, s) == STAGE_NONE && s->kind != TC_KIND_VIEW_CHANGE))
        return a->round_count > 0 ? &a->rounds[a->round_count - 1] : NULL;
    const uint64_t sequence = s->has_sequence && a->has_sequence_rounds ? s->sequence : 0;
    const uint64_t key = tc_random_mix(tc_random_mix(1, s->has_view ? s->view : 0), sequence);
    for (uint32_t i = a->round_count; i > 0; i--)
        if (a->rounds[i - 1].key == key)
            return &a->rounds[i - 1];
    a->is_over = a->round_count == a->rounds_wanted;
    return a->is_over ? NULL : add_round(a, key, s);
}

/* A message without a row of its own counts as what it carries, such as a certificate. NULL: it is not decoded. */
static const struct tc_statement *get_statement(const struct tc_message *m)
{
    if (m->statement_count == 0)
        return NULL;
    return &m->statements[m->statements[0].kind == TC_KIND_OTHER && m->statement_count > 1];
}

static bool is_delivered(void *self, const struct tc_message *m, uint32_t from, uint32_t to)
{
    struct tc_adversary *a = self;
    const struct tc_statement *s = get_statement(m);
    const struct round *round = s && !a->is_over ? find_round(a, s) : NULL;
    if (!round)
        return from < TC_COPY_FIRST;
    const struct role *sender = &round->roles[from], *receiver = &round->roles[to];
    const uint64_t link = (uint64_t)from << 16 | to;
    if (s->kind == TC_KIND_REQUEST)
        return draw(round, 7, link, SHARES) >= a->request_share;
    if (sender->is_muted && (receiver->is_inside || !round->is_narrow))
        return false;
    if (s->kind == TC_KIND_REPLY || round < &a->rounds[a->calm_count])
        return true;
    if (s->kind == TC_KIND_VIEW_CHANGE) /* the others hear all, so that they follow to the next view */
        return sender->is_inside || !receiver->is_inside;
    const bool is_in_block = !round->is_narrow || sender->is_inside == receiver->is_inside;
    const uint8_t stage = get_stage(a, s);
    if (stage == STAGE_NONE)
        return a->others == OTHERS_DELIVERED || (a->others == OTHERS_IN_BLOCKS && is_in_block);
    if (stage >= round->last_stage)
        return stage == round->last_stage && receiver->is_receiver;
    return is_in_block && draw(round, 8 + stage, link, SHARES) >= a->link_share;
}

static void handle_message(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    if (m->from >= TC_NODES_MAX || m->to >= TC_NODES_MAX)
        return;
    const bool is_withheld = !is_delivered(a, m, m->from, m->to);
    if (a->is_over && a->ends_silent && tc_adversary_is_traitor(&a->base, m->from)) {
        tc_adversary_drop(plan, "silent for good");
    } else if (is_withheld && a->is_late) {
        plan->verdict.verb = TC_REORDER;
        plan->verdict.reorder_window_ns = 4 * a->base.config.env.cluster->view_timeout_ns;
        plan->verdict.why = "late for its view";
    } else if (is_withheld) {
        tc_adversary_drop(plan, "its view ends halfway");
    }
}

static int stages_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_adversary *a = self;
    const uint64_t stall_ns = 3 * a->base.config.env.cluster->view_timeout_max_ns;
    a->now_ns = call->now_ns;
    a->is_over |= call->phase == TC_RUN_AFTER || (a->round_count > 0 && a->now_ns - a->newest_ns > stall_ns);
    if (call->kind == TC_CALL_MESSAGE)
        handle_message(a, call->message, plan);
    if (!a->is_over)
        tc_copies_call(&a->copies, call, plan);
    return 0;
}

/* ---- creating and destroying ---- */

static void list_stages(struct tc_adversary *a)
{
    const struct tc_protocol *protocol = a->base.config.protocol;
    uint32_t ranks = 1;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE)
            ranks |= 1u << tc_protocol_phase_rank(protocol, protocol->rows[i].phase);
    for (uint32_t rank = 0; rank < TC_PHASE_COUNT; rank++)
        if (ranks >> rank & 1u)
            a->stages[a->stage_count++] = (uint8_t)rank;
}

/* One of four values, by the seed. */
static uint32_t choose(const struct tc_adversary *a, uint64_t which, const uint32_t values[static 4])
{
    return values[tc_adversary_draw(&a->base, DRAW_RUN, which, 4)];
}

/* A view that is not cut lasts for the rest of the run if its leader is stable. In a chain, in contrast, it takes
 * some whole views to decide anything. Without view changes, replicas wait for what is lost. */
static void draw_run(struct tc_adversary *a)
{
    const struct tc_protocol *protocol = a->base.config.protocol;
    const bool has_view_changes = tc_adversary_has_rows(protocol, 1u << TC_KIND_VIEW_CHANGE);
    const bool is_stable = tc_adversary_has_stable_leader(protocol), has_phases = tc_adversary_has_phases(protocol);
    const uint32_t limit = a->base.config.limits.rounds_max;
    a->has_sequence_rounds = protocol->views_restart || !has_view_changes;
    a->calm_count = is_stable ? 0 : choose(a, 0, (uint32_t[]){0, 0, 1, 3});
    a->rounds_wanted = limit        ? limit
                       : has_phases ? a->calm_count + choose(a, 1, (uint32_t[]){2, 3, 5, 7})
                                    : a->calm_count + choose(a, 1, (uint32_t[]){6, 10, 16, 24});
    a->rounds_wanted = a->rounds_wanted < ROUNDS_MAX ? a->rounds_wanted : ROUNDS_MAX;
    a->cut_share = is_stable ? SHARES : choose(a, 2, has_phases ? (uint32_t[]){6, 7, 8, 8} : (uint32_t[]){1, 2, 4, 6});
    a->move_share = choose(a, 11, has_phases ? (uint32_t[]){0, 6, 8, 8} : (uint32_t[]){0, 0, 1, 3});
    a->narrow_share = choose(a, 3, (uint32_t[]){2, 4, 4, 6});
    a->turn_share = choose(a, 4, (uint32_t[]){2, 4, 6, 6});
    a->request_share = choose(a, 5, (uint32_t[]){0, 0, 0, 3});
    a->link_share = choose(a, 6, has_view_changes ? (uint32_t[]){0, 0, 0, 1} : (uint32_t[]){0, 1, 2, 3});
    a->others = choose(a, 7, (uint32_t[]){OTHERS_DELIVERED, OTHERS_DELIVERED, OTHERS_IN_BLOCKS, OTHERS_LOST});
    a->is_late = tc_adversary_draw(&a->base, DRAW_RUN, 8, SHARES) < (has_view_changes ? 1u : 6u);
    a->ends_silent = tc_adversary_draw(&a->base, DRAW_RUN, 9, 2) == 0;
}

/* In three runs of four. Clients stay correct. */
static bool add_copies(struct tc_adversary *a)
{
    const struct tc_adversary_config *config = &a->base.config;
    const bool has_copies = tc_replica_find(config->protocol->name) && tc_adversary_draw(&a->base, DRAW_RUN, 10, 4) > 0;
    struct tc_nodeset replicas = {0};
    a->copies.is_delivered = is_delivered;
    a->copies.self = a;
    for (uint32_t i = 0; i < a->base.n; i++) {
        if (!tc_nodeset_has(&a->base.traitors, i))
            continue;
        tc_nodeset_add(&replicas, i);
        if (has_copies && a->copies.count < TC_COPIES_MAX && !tc_copies_add(&a->copies, config, (uint16_t)i))
            return false;
    }
    a->base.traitors = replicas;
    return true;
}

static void stages_destroy(struct tc_adversary *a)
{
    if (a) {
        tc_copies_free(&a->copies);
        tc_adversary_deinit(&a->base);
    }
    free(a);
}

static struct tc_adversary *stages_create(const struct tc_adversary_config *config)
{
    struct tc_adversary *a = tc_adversary_new(sizeof *a, config, "stages", stages_call);
    if (!a || !add_copies(a)) {
        stages_destroy(a);
        return NULL;
    }
    a->base.handler.calls |= 1u << TC_CALL_TIMER;
    list_stages(a);
    draw_run(a);
    return a;
}

static const struct tc_handler *stages_handler(struct tc_adversary *a)
{
    return &a->base.handler;
}

static const char *stages_cannot(const struct tc_protocol *protocol)
{
    const uint32_t kinds = 1u << TC_KIND_PROPOSE | 1u << TC_KIND_VOTE;
    return tc_adversary_has_rows(protocol, kinds) ? NULL : "it needs proposals or votes, and the protocol has neither";
}

const struct tc_adversary_class tc_adversary_stages = {
    .name = "stages",
    .summary = "ends views halfway, so that few replicas hold a lock or a certificate; with twins and lasting crashes",
    .source = "after Bano et al., OPODIS'21",
    .create = stages_create,
    .handler = stages_handler,
    .destroy = stages_destroy,
    .cannot = stages_cannot,
    .is_for_models = true,
};
