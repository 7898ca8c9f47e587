/* Random tests of the Tendermint replica (random_lab.h), like test_pbft_random.c for PBFT. */
#include "random_judged.h"

#include "proxy/protocol/fields_alloc.h"
#include "reference/tendermint/protocol.h"
#include "reference/tendermint/wire.h"

enum strategy { EQUIVOCATE = 1, WITHHOLD = 2, SILENT = 4, CLAIM = 8, WILD_VOTES = 16, FAR_ROUNDS = 32 };

/* Behaviour of the traitors. */
struct traitor {
    uint64_t seed;
    uint32_t strategy;
    struct tc_nodeset members;
    struct tc_arena arena;
    uint8_t second[TC_VALUE_SIZE], second_of[TC_VALUE_SIZE];
};

/* Sends half of the replicas a block without requests, or one that claims a proof of lock that does not exist. */
static bool send_second_proposal(struct traitor *t, struct tc_lab *lab, uint16_t from, uint16_t to,
                                 Wire__Envelope *envelope)
{
    void *base;
    if (tc_wire_get_body(envelope, &tendermint__proposal__descriptor, &t->arena, &base) != 0)
        return false;
    Tendermint__Proposal *body = base;
    if (!(draw(t->seed, body->height + body->round, to) & 1) || !(t->strategy & (EQUIVOCATE | CLAIM)))
        return false;
    memcpy(t->second_of, body->block_id.data, TC_VALUE_SIZE);
    if ((t->strategy & CLAIM) && body->round > 0)
        body->pol_round = (int32_t)(draw(t->seed, 4, body->height) % body->round);
    envelope->n_requests = 0;
    if (tc_tendermint_block_id(body->block, envelope, &t->arena, t->second) != 0)
        return false;
    body->block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, t->second};
    return send_signed(lab, from, to, envelope, &body->base, &t->arena);
}

static bool send_second_vote(struct traitor *t, struct tc_lab *lab, uint16_t from, uint16_t to,
                             Wire__Envelope *envelope)
{
    void *base;
    if (tc_wire_get_body(envelope, &tendermint__vote__descriptor, &t->arena, &base) != 0)
        return false;
    Tendermint__Vote *body = base;
    if ((t->strategy & FAR_ROUNDS) && draw(t->seed, 8, body->height) % 3 == 0)
        body->round += 1u << draw(t->seed, 9, body->round + body->height) % 29;
    if (draw(t->seed, 7, body->height + to) % 4 == 0)
        body->block_id.len = 0;
    else if (draw(t->seed, 6, body->height + to) & 1)
        body->block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, t->second};
    else
        body->block_id = (ProtobufCBinaryData){TC_VALUE_SIZE, t->second_of};
    return send_signed(lab, from, to, envelope, &body->base, &t->arena);
}

static bool is_withheld(const struct traitor *t, const Wire__Envelope *envelope, uint16_t to)
{
    const uint64_t random = draw(t->seed, 11, tc_random_mix(envelope->body.len, to));
    if ((t->strategy & SILENT) && envelope->type != WIRE__TYPE__REPLY)
        return true;
    return (t->strategy & WITHHOLD) && tc_tendermint_is_vote(tc_tendermint_type(envelope)) && (random & 1);
}

static bool act_as_traitor(void *self, struct tc_lab *lab, uint16_t from, uint16_t to, struct tc_slice frame)
{
    struct traitor *t = self;
    Wire__Envelope *envelope;
    if (!tc_nodeset_has(&t->members, from) || to >= TC_CLIENT_FIRST)
        return false;
    tc_arena_reset(&t->arena);
    if (tc_wire_unpack(frame, &t->arena, &envelope) != 0 || envelope->sender != from)
        return false;
    if (is_withheld(t, envelope, to))
        return true;
    if (tc_tendermint_type(envelope) == TENDERMINT__TYPE__PROPOSAL)
        return send_second_proposal(t, lab, from, to, envelope);
    if ((t->strategy & WILD_VOTES) && tc_tendermint_is_vote(tc_tendermint_type(envelope)))
        return send_second_vote(t, lab, from, to, envelope);
    return false;
}

static void choose_traitors(uint64_t seed, struct tc_lab_options *options, struct traitor *t)
{
    t->seed = tc_random_mix(seed, 77);
    if (draw(seed, 40, 0) % 2 == 0)
        return;
    t->strategy = (uint32_t)draw(seed, 41, 0) & 63;
    if (draw(seed, 44, 0) % 4 != 0)
        t->strategy &= ~(uint32_t)SILENT;
    for (uint32_t i = 0; i < options->cluster.f; i++)
        tc_nodeset_add(&t->members, (uint32_t)(draw(seed, 43, 0) + i) % options->cluster.n);
    options->traitors = t->members;
    options->hook = act_as_traitor;
    options->hook_self = t;
}

static void choose_options(uint64_t seed, struct tc_lab_options *options)
{
    static const uint32_t sizes[] = {4, 4, 6, 5, 7, 1};
    *options = (struct tc_lab_options){.protocol = "tendermint",
                                       .scheme = TC_SCHEME_KEYED_HASH,
                                       .seed = tc_random_mix(seed, 3),
                                       .sync_ns_max = MS / 2,
                                       .retry_ns = 150 * MS};
    choose_sizes(seed, sizes, 6, &options->cluster);
    choose_network(seed, &options->network);
}

static bool run_seed(uint64_t seed, bool verbose, struct totals *totals)
{
    struct tc_lab_options options;
    struct traitor t = {.strategy = 0};
    tc_arena_init(&t.arena, 64u << 20);
    choose_options(seed, &options);
    choose_traitors(seed, &options, &t);
    const bool good = run_judged(seed, verbose, &options, t.strategy, totals);
    tc_arena_free(&t.arena);
    return good;
}

static void test_random_schedules(void **state)
{
    struct totals totals = {0};
    if (run_seeds(run_seed, 120, &totals))
        assert_true(totals.views > 0 && totals.replays > 0 && totals.transfers > 0 && totals.judged > 0);
}

/* The same seed gives the same trace. */
static void test_a_seed_repeats_its_run(void **state)
{
    uint64_t traces[2];
    for (size_t i = 0; i < 2; i++) {
        struct tc_lab_options options;
        choose_options(4, &options);
        struct tc_lab *lab = tc_lab_new(&options);
        tc_lab_load(lab, 0, 40);
        run_fault_phase(lab, 11, options.cluster.n);
        traces[i] = tc_lab_trace(lab);
        tc_lab_free(lab);
    }
    assert_int_equal(traces[0], traces[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_seed_repeats_its_run),
                                       cmocka_unit_test(test_random_schedules)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
