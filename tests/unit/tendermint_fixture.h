/* A history of four CometBFT validators, given to their justifier in orders that a seed decides. */
#ifndef TC_TESTS_TENDERMINT_FIXTURE_H
#define TC_TESTS_TENDERMINT_FIXTURE_H

#include "proxy/base/random.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/cometbft/protocol_parts.h"
#include "reference/tendermint/justify.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define N          4
#define EVENTS_MAX 4096
#define ORDERS     40
#define EVERYONE   0xfu
#define NIL        0 /* as a block */

/* One thing that the justifier is told. */
struct event {
    const struct tc_message *message; /* NULL: a decision */
    uint16_t replica;
    bool delivered, trusted;
    uint64_t height;
    uint8_t block;
};

struct fixture {
    struct tc_arena arena;
    struct tc_cluster cluster;
    struct tc_protocol_env env;
    struct event events[EVENTS_MAX];
    size_t count;
    uint16_t late_joiner;     /* is first heard at height 3; 0: none */
    const char *version;      /* in the validators' NodeInfo */
    uint64_t first_height;    /* at which the validators are first heard */
    bool is_paper;            /* judged by the paper's rules, without CometBFT's */
    bool is_extended;         /* the next precommits have extensions */
    uint32_t breaches;        /* of the last order */
    char rule[64], text[512]; /* of the last breach */
    uint16_t replica;
    uint64_t judged, unjudged, late;
};

static inline int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    uint8_t seed[TC_SECRET_SEED_SIZE];
    tc_arena_init(&f->arena, 64u << 20);
    strcpy(f->cluster.id, "test-chain");
    f->cluster.n = N;
    f->cluster.f = 1;
    f->version = "0.38.25";
    f->first_height = 1;
    f->env = (struct tc_protocol_env){.cluster = &f->cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    for (uint32_t node = 0; node < N; node++) {
        tc_keyring_derive_seed(77, node, seed);
        assert_int_equal(tc_keyring_add_secret(f->env.keys, node, seed), 0);
    }
    *state = f;
    return 0;
}

static inline int tear_down(void **state)
{
    struct fixture *f = *state;
    tc_keyring_free(f->env.keys);
    tc_arena_free(&f->arena);
    free(f);
    return 0;
}

/* ---- messages ---- */

static inline struct tc_message *build(struct fixture *f, const char *type, uint16_t from)
{
    struct tc_message *m = tc_arena_zalloc(&f->arena, sizeof *m);
    assert_int_equal(tc_cometbft.build(&tc_cometbft, type, &f->arena, m), 0);
    m->from = from;
    return m;
}

static inline Cometbft__BlockID *make_id(struct fixture *f, uint8_t block)
{
    Cometbft__BlockID *id = tc_arena_alloc(&f->arena, sizeof *id);
    Cometbft__PartSetHeader *parts = tc_arena_alloc(&f->arena, sizeof *parts);
    uint8_t *hash = tc_arena_alloc(&f->arena, 2 * TC_VALUE_SIZE);
    cometbft__block_id__init(id);
    cometbft__part_set_header__init(parts);
    id->part_set_header = parts;
    if (block == NIL)
        return id;
    memset(hash, block, TC_VALUE_SIZE);
    memset(hash + TC_VALUE_SIZE, 0x80 ^ block, TC_VALUE_SIZE);
    id->hash = (ProtobufCBinaryData){TC_VALUE_SIZE, hash};
    parts->total = 1;
    parts->hash = (ProtobufCBinaryData){TC_VALUE_SIZE, hash + TC_VALUE_SIZE};
    return id;
}

static inline const struct tc_message *sign(struct fixture *f, const struct tc_message *m, uint16_t signer)
{
    struct tc_message *out = tc_arena_zalloc(&f->arena, sizeof *out);
    out->from = signer;
    assert_int_equal(tc_cometbft.sign(&tc_cometbft, &f->env, m, signer, &f->arena, out), 0);
    assert_int_equal(out->statements[0].signer, signer);
    return out;
}

static inline const struct tc_message *make_vote(struct fixture *f, const char *type, uint16_t signer, int64_t height,
                                                 int32_t round, uint8_t block)
{
    struct tc_message *m = build(f, type, signer);
    Cometbft__Vote *vote = m->statements[0].fields.base;
    vote->height = height;
    vote->round = round;
    vote->block_id = make_id(f, block);
    if (f->is_extended && block != NIL && strcmp(type, "precommit") == 0)
        vote->extension_signature = (ProtobufCBinaryData){1, (uint8_t *)(uintptr_t) "x"};
    return sign(f, m, signer);
}

static inline const struct tc_message *make_proposal(struct fixture *f, uint16_t signer, int64_t height, int32_t round,
                                                     int32_t pol_round, uint8_t block)
{
    struct tc_message *m = build(f, "proposal", signer);
    Cometbft__Proposal *proposal = m->statements[0].fields.base;
    proposal->type = TC_COMETBFT_PROPOSAL;
    proposal->height = height;
    proposal->round = round;
    proposal->pol_round = pol_round;
    proposal->block_id = make_id(f, block);
    return sign(f, m, signer);
}

/* ---- the history ---- */

static inline void add_event(struct fixture *f, struct event event)
{
    assert_true(f->count < EVENTS_MAX);
    f->events[f->count++] = event;
}

/* The message goes to the replicas in the bit mask `to`, relayed or not. */
static inline void say(struct fixture *f, const struct tc_message *m, unsigned to)
{
    add_event(f, (struct event){.message = m, .replica = m->from});
    for (uint16_t i = 0; i < N; i++)
        if (i != m->from && (to >> i & 1))
            add_event(f, (struct event){.message = m, .replica = i, .delivered = true, .trusted = true});
}

static inline void propose(struct fixture *f, uint16_t signer, int64_t height, int32_t round, int32_t pol_round,
                           uint8_t block)
{
    say(f, make_proposal(f, signer, height, round, pol_round, block), EVERYONE);
}

/* The replicas in the bit mask vote for the block, and all are offered their votes. */
static inline void prevote(struct fixture *f, unsigned who, int64_t height, int32_t round, uint8_t block)
{
    for (uint16_t i = 0; i < N; i++)
        if (who >> i & 1)
            say(f, make_vote(f, "prevote", i, height, round, block), EVERYONE);
}

static inline void precommit(struct fixture *f, unsigned who, int64_t height, int32_t round, uint8_t block)
{
    for (uint16_t i = 0; i < N; i++)
        if (who >> i & 1)
            say(f, make_vote(f, "precommit", i, height, round, block), EVERYONE);
}

static inline void decide(struct fixture *f, unsigned who, uint64_t height, uint8_t block)
{
    for (uint16_t i = 0; i < N; i++)
        if (who >> i & 1)
            add_event(f, (struct event){.replica = i, .height = height, .block = block});
}

/* A height without faults: 13 statements. */
static inline void agree_with(struct fixture *f, uint16_t proposer, int64_t height, uint8_t block)
{
    propose(f, proposer, height, 0, -1, block);
    prevote(f, EVERYONE, height, 0, block);
    precommit(f, EVERYONE, height, 0, block);
    decide(f, EVERYONE, (uint64_t)height, block);
}

static inline void agree(struct fixture *f, int64_t height, uint8_t block)
{
    agree_with(f, (uint16_t)(height % N), height, block);
}

/* ---- judging ---- */

static inline void on_breach(void *self, const struct tc_breach *breach)
{
    struct fixture *f = self;
    f->breaches++;
    f->replica = breach->replica;
    snprintf(f->rule, sizeof f->rule, "%s", breach->rule);
    snprintf(f->text, sizeof f->text, "%s", breach->text);
    assert_true(breach->sequence > 0 && breach->section[0]);
    if (breach->statement)
        assert_int_equal(breach->statement->signer, breach->replica);
}

static inline void tell_start(struct fixture *f, struct tc_justifier *j)
{
    for (uint16_t i = 0; i < N; i++) {
        struct tc_message *info = build(f, "node-info", i), *step = build(f, "new-round-step", i);
        ((Cometbft__NodeInfo *)info->statements[0].fields.base)->version = (char *)(uintptr_t)f->version;
        step->statements[0].has_sequence = step->statements[0].has_view = true;
        step->statements[0].sequence = f->late_joiner && i == f->late_joiner ? 3 : f->first_height;
        tc_cometbft.justifier->sent(j, i, info);
        tc_cometbft.justifier->sent(j, i, step);
    }
}

static inline void tell_event(struct tc_justifier *j, const struct event *e)
{
    struct tc_observation line = {.kind = TC_OBS_EXECUTED, .node = e->replica};
    if (e->delivered) {
        tc_cometbft.justifier->delivered(j, e->replica, e->message, e->trusted);
    } else if (e->message) {
        tc_cometbft.justifier->sent(j, e->replica, e->message);
    } else {
        line.executed.sequence = e->height;
        line.executed.value.state = TC_VALUE_BYTES;
        memset(line.executed.value.bytes, e->block, TC_VALUE_SIZE);
        tc_cometbft.justifier->observed(j, &line);
    }
}

static inline void shuffle(struct fixture *f, uint64_t seed)
{
    for (size_t i = f->count; seed > 0 && i > 1; i--) {
        const size_t k = tc_random_mix(seed, i) % i;
        const struct event swapped = f->events[i - 1];
        f->events[i - 1] = f->events[k];
        f->events[k] = swapped;
    }
}

static inline struct tc_justifier *make_justifier(struct fixture *f)
{
    static const struct tc_tendermint_rules paper = {.protocol = &tc_cometbft, .locking = TC_TENDERMINT_LOCKS_PAPER};
    return f->is_paper ? tc_tendermint_justify_create(&paper, &f->env, on_breach, f)
                       : tc_cometbft.justifier->create(&f->env, on_breach, f);
}

static inline void judge(struct fixture *f, uint64_t seed)
{
    shuffle(f, seed);
    f->breaches = 0;
    struct tc_justifier *j = make_justifier(f);
    assert_non_null(j);
    tell_start(f, j);
    for (size_t i = 0; i < f->count; i++)
        tell_event(j, &f->events[i]);
    tc_cometbft.justifier->finish(j);
    tc_cometbft.justifier->counts(j, &f->judged, &f->unjudged, &f->late);
    tc_cometbft.justifier->destroy(j);
}

/* In every order the history is allowed, and so many statements were judged. */
static inline void expect_silence(struct fixture *f, uint64_t judged)
{
    for (uint64_t seed = 0; seed < ORDERS; seed++) {
        judge(f, seed);
        if (f->breaches)
            print_error("seed %u: %s: %s\n", (unsigned)seed, f->rule, f->text);
        assert_int_equal(f->breaches, 0);
        assert_int_equal(f->judged, judged);
    }
}

/* In every order that replica, and no other, breaks that rule, once. */
static inline void expect_breach(struct fixture *f, const char *rule, uint16_t replica)
{
    for (uint64_t seed = 0; seed < ORDERS; seed++) {
        judge(f, seed);
        if (f->breaches != 1 || strcmp(f->rule, rule) != 0)
            print_error("seed %u: %u breaches, last %s: %s\n", (unsigned)seed, f->breaches, f->rule, f->text);
        assert_int_equal(f->breaches, 1);
        assert_string_equal(f->rule, rule);
        assert_int_equal(f->replica, replica);
    }
}

#endif
