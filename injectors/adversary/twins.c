/* Twins: some replicas run twice with one identity. Both copies are correct, but the network decides which nodes each
 * copy communicates with. A scenario specifies, for each round, the partition of nodes and copies and the leader.
 * Scenarios are enumerated without those that only rename nodes.
 *
 * Bano, Sonnino, Chursin, Perelman, Li, Ching, Malkhi: Twins: BFT Systems Made Robust, OPODIS'21. The generator in the
 * paper lets only twinned nodes lead, another (relab) only the others: here even indices do the former, odd ones the
 * latter. Rounds are views, or slots if the leader is stable. One block of each partition has a quorum.
 *
 * Messages to an identity are delivered to both of its copies (copies.h), as the partition allows. */
#include "base.h"
#include "copies.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define NODES_MAX      (TC_REPLICAS_MAX + TC_COPIES_MAX)
#define PARTITIONS_MAX 512
#define BLOCKS_MAX     3
#define ROUNDS_DEFAULT 8
#define SMALL          7 /* up to this number of nodes and copies all partitions are enumerated */

struct tc_adversary {
    struct tc_adversary_base base;
    struct tc_copies copies; /* of the identities 0, 1, … */
    bool stable_leader;
    uint32_t rounds;
    uint8_t block[64][NODES_MAX]; /* partition of each round; a copy has the number n + its identity */
    uint64_t newest;              /* highest round of any message; messages without a view belong to it */
};

/* ---- scenarios ---- */

struct scenarios {
    uint32_t nodes, twins, n;
    struct partitions {
        uint32_t count;
        uint8_t blocks[PARTITIONS_MAX][NODES_MAX];
    } every, first; /* first: for the first round, without those that only rename nodes */
};

/* True if a block has a quorum of identities; both copies count as one. */
static bool has_quorum(const struct scenarios *s, const uint8_t *block, uint32_t quorum)
{
    for (uint8_t b = 0; b < BLOCKS_MAX; b++) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < s->n; i++)
            count += block[i] == b || (i < s->twins && block[s->n + i] == b);
        if (count >= quorum)
            return true;
    }
    return false;
}

/* True if the nodes from `alike` on, which have no copy, are in the order of their blocks. Among partitions that only
 * rename such nodes, at least one is ordered; only ordered ones are kept. */
static bool is_canonical(const struct scenarios *s, const uint8_t *block, uint32_t alike)
{
    for (uint32_t i = alike + 1; i < s->n; i++)
        if (block[i] < block[i - 1])
            return false;
    return true;
}

static void add_partition(const struct scenarios *s, struct partitions *to, const uint8_t *block, uint32_t quorum)
{
    if (to->count < PARTITIONS_MAX && has_quorum(s, block, quorum))
        memcpy(to->blocks[to->count++], block, s->nodes);
}

/* Lists all partitions as restricted growth strings: a new block gets the lowest unused number. Before the first round,
 * nodes without a copy differ only as leaders, so those from `alike` on are interchangeable in the first round, and
 * only there. */
static void list_partitions(struct scenarios *s, uint32_t quorum, uint32_t alike)
{
    uint8_t block[NODES_MAX] = {0};
    s->every.count = s->first.count = 0;
    if (s->nodes > SMALL) {
        for (uint64_t i = 0; i < 4 * PARTITIONS_MAX; i++)
            if (tc_partition_draw(tc_random_mix(UINT64_C(0x7477696e), i), s->nodes, block) <= BLOCKS_MAX)
                add_partition(s, &s->every, block, quorum);
        s->first = s->every;
        return;
    }
    for (;;) {
        add_partition(s, &s->every, block, quorum);
        if (is_canonical(s, block, alike))
            add_partition(s, &s->first, block, quorum);
        uint32_t i = s->nodes;
        while (i-- > 1) {
            uint8_t highest = 0;
            for (uint32_t k = 0; k < i; k++)
                highest = block[k] > highest ? block[k] : highest;
            if (block[i] <= highest && block[i] + 1 < BLOCKS_MAX)
                break;
            block[i] = 0;
        }
        if (i == 0 || i > s->nodes)
            return;
        block[i]++;
    }
}

/* Maps an index to 0 … total-1 so that consecutive indices are far apart: multiplies by a step coprime to `total`. */
static uint64_t spread_index(uint64_t index, uint64_t total)
{
    uint64_t step = (uint64_t)((double)total * 0.6180339887498949) | 1;
    uint64_t a = total, b = step;
    for (;;) { /* greatest common divisor */
        while (b) {
            const uint64_t rest = a % b;
            a = b;
            b = rest;
        }
        if (a == 1)
            break;
        step += 2;
        a = total;
        b = step;
    }
    return (uint64_t)((unsigned __int128)index * step % total);
}

static uint32_t count_twins(const struct tc_adversary_config *config)
{
    const struct tc_cluster *cluster = config->env.cluster;
    const uint32_t allowed = config->ledger ? config->ledger->traitors_max : cluster->f;
    struct tc_nodeset twins = {{0}};
    uint32_t count = 0;
    while (count < cluster->f && count < allowed && count < TC_COPIES_MAX &&
           tc_adversary_may_join(&config->env, &twins, count))
        tc_nodeset_add(&twins, count++);
    return count;
}

/* The choices of a round: a partition, and one of `leaders` leaders from `leader` on. */
struct round_choice {
    const struct partitions *partitions;
    uint32_t leader, leaders;
};

static uint64_t count_choices(const struct round_choice *choice)
{
    return (uint64_t)choice->partitions->count * choice->leaders;
}

/* Computes the partitions (into `a`) and leaders of the index-th scenario; `leaders` or `a` may be NULL. Returns the
 * number of rounds. In the first round only the first of the leaders without a copy is used: the others are
 * interchangeable with it. */
static uint32_t build_scenario(const struct tc_adversary_config *config, struct tc_adversary *a, uint8_t *leaders)
{
    const struct tc_cluster *cluster = config->env.cluster;
    struct scenarios *s = malloc(sizeof *s);
    if (!s)
        return 0;
    s->n = cluster->n;
    s->twins = count_twins(config);
    s->nodes = s->n + s->twins;
    const bool twinned = config->index % 2 == 0 && s->twins > 0, pruned = s->nodes <= SMALL;
    list_partitions(s, tc_protocol_quorum(config->protocol, cluster), twinned ? s->twins : s->twins + 1);
    const struct round_choice later = {&s->every, twinned ? 0 : s->twins, twinned ? s->twins : s->n - s->twins};
    const struct round_choice first = {&s->first, later.leader, twinned || !pruned ? later.leaders : 1};
    uint32_t rounds = config->limits.rounds_max ? config->limits.rounds_max : ROUNDS_DEFAULT, fitting = 0;
    uint64_t total = 1;
    while (fitting < rounds && fitting < 64) {
        const uint64_t ways = count_choices(fitting == 0 ? &first : &later);
        if (ways == 0 || total > (UINT64_C(1) << 62) / ways)
            break;
        total *= ways;
        fitting++;
    }
    uint64_t place = fitting > 0 ? spread_index(config->index / 2, total) : 0;
    for (uint32_t r = 0; r < fitting; r++) {
        const struct round_choice *choice = r == 0 ? &first : &later;
        const uint64_t way = place % count_choices(choice);
        if (a)
            memcpy(a->block[r], choice->partitions->blocks[way / choice->leaders], s->nodes);
        if (leaders)
            leaders[r] = (uint8_t)(choice->leader + way % choice->leaders);
        place /= count_choices(choice);
    }
    free(s);
    return fitting;
}

static void twins_settle(const struct tc_adversary_config *config, struct tc_cluster *cluster)
{
    uint8_t leaders[64];
    const uint32_t rounds = build_scenario(config, NULL, leaders);
    cluster->leader_count = rounds < TC_LEADERS_MAX ? rounds : TC_LEADERS_MAX;
    memcpy(cluster->leaders, leaders, cluster->leader_count);
}

/* ---- which copies communicate ---- */

static uint64_t get_round(struct tc_adversary *a, const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count > 0 ? &m->statements[0] : NULL;
    if (!s || !s->has_view || s->kind == TC_KIND_REPLY)
        return a->newest;
    /* stable leader: one round for each slot */
    const uint64_t round = a->stable_leader && s->has_sequence ? s->view + s->sequence - 1 : s->view;
    if (round > a->newest)
        a->newest = round;
    return a->stable_leader ? a->newest : round; /* a retransmission for an old slot belongs to the current round */
}

static bool is_client(const struct tc_adversary *a, uint32_t node)
{
    return node >= a->base.n && node < TC_COPY_FIRST;
}

static uint8_t get_block(const struct tc_adversary *a, uint64_t round, uint32_t node)
{
    const uint32_t at = node % TC_COPY_FIRST + node / TC_COPY_FIRST * a->base.n;
    assert(at < NODES_MAX);
    return a->block[round][at];
}

/* Clients are in no block, and reach all. */
static bool is_delivered(void *self, const struct tc_message *m, uint32_t from, uint32_t to)
{
    struct tc_adversary *a = self;
    const uint64_t round = get_round(a, m);
    return round >= a->rounds || is_client(a, from) || is_client(a, to) ||
           get_block(a, round, from) == get_block(a, round, to);
}

static int twins_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_adversary *a = self;
    const struct tc_message *m = call->kind == TC_CALL_MESSAGE ? call->message : NULL;
    tc_copies_call(&a->copies, call, plan);
    if (m && m->to < a->base.n && m->from < TC_NODES_MAX && !is_delivered(a, m, m->from, m->to))
        tc_adversary_drop(plan, "on the other side");
    return 0;
}

/* ---- creating and destroying ---- */

static void twins_destroy(struct tc_adversary *a)
{
    if (a) {
        tc_copies_free(&a->copies);
        tc_adversary_deinit(&a->base);
    }
    free(a);
}

static bool twins_open(struct tc_adversary *a)
{
    const struct tc_adversary_config *config = &a->base.config;
    const uint32_t count = tc_replica_find(config->protocol->name) ? count_twins(config) : 0;
    a->copies.is_delivered = is_delivered;
    a->copies.self = a;
    a->base.traitors = (struct tc_nodeset){0};
    for (uint32_t i = 0; i < count; i++) {
        if (!tc_copies_add(&a->copies, config, (uint16_t)i))
            return false;
        tc_nodeset_add(&a->base.traitors, i);
    }
    a->stable_leader = tc_adversary_has_stable_leader(config->protocol);
    a->rounds = build_scenario(config, a, NULL);
    return true;
}

static struct tc_adversary *twins_create(const struct tc_adversary_config *config)
{
    struct tc_adversary *a = tc_adversary_new(sizeof *a, config, "twins", twins_call);
    if (!a)
        return NULL;
    a->base.handler.calls |= 1u << TC_CALL_TIMER;
    if (!twins_open(a)) {
        twins_destroy(a);
        return NULL;
    }
    return a;
}

static const struct tc_handler *twins_handler(struct tc_adversary *a)
{
    return &a->base.handler;
}

static const char *twins_cannot(const struct tc_protocol *protocol)
{
    return tc_replica_find(protocol->name) ? NULL : "it runs a second reference replica, and the protocol has none";
}

const struct tc_adversary_class tc_adversary_twins = {
    .name = "twins",
    .summary = "runs a replica twice with one identity; enumerates partitions and leaders of each round",
    .source = "Bano et al., OPODIS'21",
    .create = twins_create,
    .handler = twins_handler,
    .destroy = twins_destroy,
    .cannot = twins_cannot,
    .settle = twins_settle,
};
