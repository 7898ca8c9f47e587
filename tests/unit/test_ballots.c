/* The store of sent and offered statements: its ring, its limits, its queries, and random operations against a plain
 * model. */
#include "proxy/base/random.h"
#include "proxy/protocol/ballots.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define N     4
#define SLOTS 8

struct closings {
    uint32_t count;
    uint64_t last;
    uint32_t ballots; /* of the last one */
};

static void note_closing(void *self, struct tc_ballot_slot *slot)
{
    struct closings *closings = self;
    *closings = (struct closings){closings->count + 1, slot->number, slot->ballot_count};
}

static struct tc_ballots *make_store(size_t slot_bytes, struct closings *closings)
{
    struct tc_ballots *store = tc_ballots_new(&(struct tc_ballots_options){.n = N,
                                                                           .f = 1,
                                                                           .slots = SLOTS,
                                                                           .slot_bytes = slot_bytes,
                                                                           .on_close = closings ? note_closing : NULL,
                                                                           .self = closings});
    assert_non_null(store);
    return store;
}

/* Value 0 is nil. */
static struct tc_ballot_key make_key(uint32_t step, uint64_t view, uint8_t value)
{
    struct tc_ballot_key key = {.step = step, .view = view, .value.state = value ? TC_VALUE_BYTES : TC_VALUE_NIL};
    key.value.bytes[TC_VALUE_SIZE - 1] = value;
    return key;
}

static struct tc_ballot *add(struct tc_ballots *store, uint64_t number, uint32_t step, uint64_t view, uint8_t value)
{
    const struct tc_ballot_key key = make_key(step, view, value);
    struct tc_ballot_slot *slot = tc_ballots_open(store, number);
    return slot ? tc_ballots_add(store, slot, &key) : NULL;
}

static void test_the_ring_follows_more_than_f_replicas(void **state)
{
    struct closings closings = {0};
    struct tc_ballots *store = make_store(1 << 16, &closings);
    assert_non_null(add(store, 1, 0, 0, 1));
    assert_non_null(tc_ballots_open(store, SLOTS / 2));
    tc_ballots_reach(store, 0, 1000);
    assert_int_equal(tc_ballots_reached(store), 0);
    tc_ballots_reach(store, 1, 6);
    tc_ballots_reach(store, 1, 2);
    assert_int_equal(tc_ballots_reached(store), 6);
    assert_int_equal(closings.count, 0);

    const struct tc_ballot_slot *later = tc_ballots_open(store, 1 + SLOTS);
    assert_true(later && !later->newest && !later->is_partial && !later->data);
    assert_true(closings.count == 1 && closings.last == 1 && closings.ballots == 1);
    assert_null(tc_ballots_open(store, 1));
    assert_null(tc_ballots_slot(store, 1));
    assert_false(tc_ballots_is_complete(store, 1));
    assert_true(tc_ballots_is_complete(store, 2)); /* nothing was added */
    assert_int_equal(tc_ballots_top(store), 1 + SLOTS);
    tc_ballots_free(store);
}

/* More replicas than may be faulty reach the number. */
static void reach(struct tc_ballots *store, uint64_t number)
{
    tc_ballots_reach(store, 0, number);
    tc_ballots_reach(store, 1, number);
}

static void test_far_numbers_are_refused_and_partial_later(void **state)
{
    struct tc_ballots *store = make_store(1 << 16, NULL);
    assert_null(tc_ballots_open(store, 20));
    assert_null(tc_ballots_open(store, UINT64_MAX));
    assert_false(tc_ballots_is_complete(store, 20));
    assert_int_equal(tc_ballots_top(store), 0);
    reach(store, 20);
    assert_true(tc_ballots_open(store, 20)->is_partial);
    assert_false(tc_ballots_open(store, 21)->is_partial); /* between the two refused ones */

    reach(store, UINT64_MAX);
    assert_true(tc_ballots_open(store, UINT64_MAX)->is_partial);
    assert_int_equal(tc_ballots_after(store, 21)->number, UINT64_MAX);
    assert_null(tc_ballots_after(store, UINT64_MAX));
    tc_ballots_free(store);
}

static void test_a_full_slot_is_partial_and_keeps_what_it_has(void **state)
{
    const size_t limits[] = {2048, 64u << 20}; /* too few bytes, too many ballots */
    for (size_t i = 0; i < 2; i++) {
        struct tc_ballots *store = make_store(limits[i], NULL);
        const struct tc_ballot *first = add(store, 1, 0, 0, 1);
        uint32_t count = 1;
        while (tc_ballots_is_complete(store, 1))
            count += add(store, 1, 0, count, 1) != NULL;
        assert_true(i == 0 ? count > 4 && count < 16 : count == TC_BALLOTS_MAX);
        assert_ptr_equal(add(store, 1, 0, 0, 1), first);
        assert_non_null(add(store, 2, 0, 0, 1));
        assert_true(tc_ballots_is_complete(store, 2));
        assert_null(tc_ballots_alloc(tc_ballots_slot(store, 2), limits[i]));
        assert_false(tc_ballots_is_complete(store, 2));
        reach(store, 1 + SLOTS);
        assert_non_null(add(store, 1 + SLOTS, 0, 0, 1));
        assert_true(tc_ballots_is_complete(store, 1 + SLOTS));
        tc_ballots_free(store);
    }
}

static void test_data_is_zero_also_in_a_reused_place(void **state)
{
    static const uint8_t zero[100];
    struct tc_ballots *store = tc_ballots_new(
        &(struct tc_ballots_options){.n = N, .slots = 1, .slot_bytes = 4096, .slot_data = 100, .ballot_data = 50});
    for (uint64_t number = 1; number <= 2; number++) {
        tc_ballots_reach(store, 0, number);
        struct tc_ballot *b = add(store, number, 0, 0, 1);
        void *data = tc_ballots_slot(store, number)->data;
        assert_memory_equal(data, zero, 100);
        assert_memory_equal(b->data, zero, 50);
        memset(data, 0xff, 100);
        memset(b->data, 0xff, 50);
        assert_int_equal(justify_count(&b->offered[N - 1]), 0);
        justify_add(&b->offered[N - 1], 1);
    }
    tc_ballots_free(store);
}

static void test_own_votes(void **state)
{
    struct tc_ballots *store = make_store(1 << 16, NULL);
    struct tc_ballot *b = add(store, 1, 1, 0, 7);
    const struct tc_ballot_slot *slot = tc_ballots_slot(store, 1);
    justify_add(&b->sent, 0);
    justify_add(&b->offered[1], 1);
    justify_add(&add(store, 1, 1, 0, 0)->sent, 2);
    justify_add(&add(store, 1, 2, 0, 8)->sent, 3);                  /* another step */
    justify_add(&add(store, 1, 1, TC_BALLOTS_BUCKETS, 8)->sent, 3); /* another view */
    assert_int_equal(tc_ballots_own_vote(slot, &b->key, 0, false), TC_OWN_VOTE_SEEN);
    assert_int_equal(tc_ballots_own_vote(slot, &b->key, 1, false), TC_OWN_VOTE_SEEN);
    assert_int_equal(tc_ballots_own_vote(slot, &b->key, 2, false), TC_OWN_VOTE_OTHER);
    assert_int_equal(tc_ballots_own_vote(slot, &b->key, 2, true), TC_OWN_VOTE_UNSEEN);
    assert_int_equal(tc_ballots_own_vote(slot, &b->key, 3, false), TC_OWN_VOTE_UNSEEN);
    tc_ballots_free(store);
}

static void test_words(void **state)
{
    const struct justify_set none = {{0}}, one = {{8}}, two = {{5}}, many = {{0, UINT64_MAX << 36}};
    const struct tc_ballots_text texts[] = {tc_ballots_list(&none),        tc_ballots_list(&one),
                                            tc_ballots_tally(&two),        tc_ballots_tally_own(&none, 3),
                                            tc_ballots_tally_own(&one, 3), tc_ballots_tally_own(&two, 0),
                                            tc_ballots_tally_own(&many, 0)};
    const char *const wanted[] = {
        "none",
        "replica 3",
        "only 2 (from replicas 0, 2)",
        "none",
        "none besides its own",
        "only 1 (from replica 2) besides its own",
        "only 28 (from replicas 100, 101, 102, 103, 104, 105, 106, 107, …), with none of its own"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_string_equal(texts[i].text, wanted[i]);
}

/* ---- against a model that forgets nothing ---- */

#define NUMBERS 160
#define STEPS   2
#define VIEWS   2 /* 0 and TC_BALLOTS_BUCKETS, which share a bucket */
#define VALUES  3

struct model {
    uint64_t at[N];
    struct model_slot {
        bool is_lost;                              /* an addition failed */
        uint8_t sets[STEPS][VIEWS][VALUES][N + 1]; /* bit masks: offered to each replica, then sent */
    } slots[NUMBERS];
};

/* The second highest. */
static uint64_t find_reached(const struct model *m)
{
    uint64_t reached = 0;
    for (size_t i = 0; i < N; i++)
        for (size_t k = 0; k < i; k++) {
            const uint64_t lower = m->at[i] < m->at[k] ? m->at[i] : m->at[k];
            reached = lower > reached ? lower : reached;
        }
    return reached;
}

static void compare_view(const struct tc_ballot_slot *slot, const struct model_slot *m, uint32_t step, uint32_t view)
{
    const uint64_t number = (uint64_t)view * TC_BALLOTS_BUCKETS;
    for (uint16_t i = 0; i <= N; i++) {
        uint8_t all = 0;
        for (uint8_t value = 0; value <= VALUES; value++) { /* the last one: any */
            const struct tc_ballot_key key = make_key(step, number, value);
            const struct tc_value *asked = value < VALUES ? &key.value : NULL;
            const uint8_t wanted = asked ? m->sets[step][view][value][i] : all;
            struct justify_set found = {{0}};
            if (slot)
                found = i < N ? tc_ballots_offered(slot, step, number, asked, i)
                              : tc_ballots_sent(slot, step, number, asked);
            assert_int_equal(found.words[0], wanted);
            all |= wanted;
        }
    }
}

/* A complete slot has all that was ever added. Returns the number of complete slots that are open. */
static uint32_t compare(const struct tc_ballots *store, const struct model *m)
{
    const struct tc_ballot_slot *next = NULL;
    uint32_t compared = 0;
    assert_int_equal(tc_ballots_reached(store), find_reached(m));
    for (uint64_t number = NUMBERS; number-- > 0;) {
        const struct tc_ballot_slot *slot = tc_ballots_slot(store, number);
        assert_ptr_equal(tc_ballots_after(store, number), next);
        next = slot ? slot : next;
        if (!tc_ballots_is_complete(store, number))
            continue;
        assert_false(m->slots[number].is_lost);
        for (uint32_t i = 0; i < STEPS * VIEWS; i++)
            compare_view(slot, &m->slots[number], i / VIEWS, i % VIEWS);
        compared += slot != NULL;
    }
    return compared;
}

static uint32_t draw(uint64_t *seed, uint32_t bound)
{
    *seed = tc_random_mix(*seed, 1);
    return (uint32_t)tc_random_below(*seed, bound);
}

static void take_step(struct tc_ballots *store, struct model *m, uint64_t *seed)
{
    const uint64_t reached = find_reached(m), near = reached + draw(seed, 7);
    const uint64_t number = draw(seed, 100) == 0 ? draw(seed, NUMBERS) : (near > 3 ? near - 3 : 0) % NUMBERS;
    const uint32_t step = draw(seed, STEPS), view = draw(seed, VIEWS), value = draw(seed, VALUES);
    const uint32_t to = draw(seed, N + 1), signer = draw(seed, N);
    if (draw(seed, 8) == 0) {
        tc_ballots_reach(store, (uint16_t)signer, number);
        m->at[signer] = number > m->at[signer] ? number : m->at[signer];
        return;
    }
    if (number <= reached + SLOTS / 2 && number + SLOTS / 2 > reached)
        assert_non_null(tc_ballots_open(store, number));
    struct tc_ballot *b = add(store, number, step, (uint64_t)view * TC_BALLOTS_BUCKETS, (uint8_t)value);
    if (b)
        justify_add(to < N ? &b->offered[to] : &b->sent, signer);
    m->slots[number].is_lost |= !b;
    m->slots[number].sets[step][view][value][to] |= (uint8_t)(1u << signer);
}

static void test_random_operations(void **state)
{
    for (uint64_t run = 1; run <= 20; run++) {
        struct model *m = calloc(1, sizeof *m);
        struct tc_ballots *store = make_store(run % 2 ? 1 << 16 : 2048, NULL);
        uint64_t seed = run;
        uint32_t compared = 0;
        for (uint32_t i = 1; i <= 2000; i++) {
            take_step(store, m, &seed);
            compared += i % 100 == 0 ? compare(store, m) : 0;
        }
        assert_true(compared >= 20);
        tc_ballots_free(store);
        free(m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_ring_follows_more_than_f_replicas),
        cmocka_unit_test(test_far_numbers_are_refused_and_partial_later),
        cmocka_unit_test(test_a_full_slot_is_partial_and_keeps_what_it_has),
        cmocka_unit_test(test_data_is_zero_also_in_a_reused_place),
        cmocka_unit_test(test_own_votes),
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_random_operations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
