/* The order of proposers, learnt from a run, against a model of how CometBFT selects them: priorities that grow by the
 * voting power with each turn (types/validator_set.go). Whatever powers and changes a seed draws, no correct validator
 * may be accused. */
#include "proxy/protocol/powers.h"
#include "tendermint_fixture.h"

#define SEEDS   100
#define HEIGHTS 30

struct model {
    int64_t power[N], priority[N];
};

static int64_t sum_of(const int64_t *values)
{
    return values[0] + values[1] + values[2] + values[3];
}

static int64_t floor_divide(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

/* Validators without power are no members, and have no priority. */
static void bound_priorities(struct model *m)
{
    const int64_t most = 2 * sum_of(m->power);
    int64_t high = INT64_MIN, low = INT64_MAX, count = 0;
    for (int i = 0; i < N; i++) {
        if (m->power[i] == 0)
            m->priority[i] = 0;
        if (m->power[i] == 0)
            continue;
        high = m->priority[i] > high ? m->priority[i] : high;
        low = m->priority[i] < low ? m->priority[i] : low;
        count++;
    }
    for (int i = 0; i < N && high - low > most; i++)
        m->priority[i] /= (high - low + most - 1) / most;
    const int64_t average = floor_divide(sum_of(m->priority), count);
    for (int i = 0; i < N; i++)
        m->priority[i] -= m->power[i] > 0 ? average : 0;
}

/* One turn; returns its proposer. Of equal priorities the lower number wins, as the lower address does. */
static uint16_t take_turn(struct model *m)
{
    int best = -1;
    for (int i = 0; i < N; i++) {
        m->priority[i] += m->power[i];
        if (m->power[i] > 0 && (best < 0 || m->priority[i] > m->priority[best]))
            best = i;
    }
    m->priority[best] -= sum_of(m->power);
    return (uint16_t)best;
}

static void tell_powers(struct tc_powers *powers, const struct model *m, uint64_t height)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER};
    o.member.sequence = height;
    o.member.count = N;
    for (uint32_t i = 0; i < N; i++) {
        o.member.index = i;
        o.member.node = (uint16_t)i;
        o.member.power = (uint64_t)m->power[i];
        tc_powers_tell(powers, &o);
    }
}

/* The validators that vote decide the block of this proposer, after `round` rounds without one. */
static void decide_height(struct fixture *f, const struct model *m, uint16_t proposer, int64_t height, int32_t round)
{
    unsigned who = 0;
    for (int i = 0; i < N; i++)
        who |= m->power[i] > 0 ? 1u << i : 0;
    for (int32_t failed = 0; failed < round; failed++)
        precommit(f, who, height, failed, NIL);
    propose(f, proposer, height, round, -1, (uint8_t)('a' + height));
    prevote(f, who, height, round, (uint8_t)('a' + height));
    precommit(f, who, height, round, (uint8_t)('a' + height));
    decide(f, who, (uint64_t)height, (uint8_t)('a' + height));
}

static void run_history(struct fixture *f, struct tc_powers *powers, uint64_t seed)
{
    struct model m = {.power = {3, 3, 3, 3}};
    for (int i = 0; i < N && tc_random_mix(seed, 1) % 2 == 0; i++)
        m.power[i] = 1 + (int64_t)(tc_random_mix(seed, 10 + (uint64_t)i) % 3);
    tell_powers(powers, &m, 1);
    for (int64_t height = 1; height <= HEIGHTS; height++) {
        const uint64_t draw = tc_random_mix(seed, 100 + (uint64_t)height);
        int64_t *changed = &m.power[draw / 16 % N];
        if (height > 1 && draw % 16 == 0 && sum_of(m.power) > *changed && *changed > 0) {
            *changed -= 1 + (int64_t)(draw / 64 % (uint64_t)*changed);
            tell_powers(powers, &m, (uint64_t)height);
        }
        bound_priorities(&m);
        struct model later = m; /* failed rounds do not change the next height's order */
        const int32_t round = draw / 1024 % 8 == 0 ? 1 : 0;
        uint16_t proposer = take_turn(&later);
        for (int32_t i = 0; i < round; i++)
            proposer = take_turn(&later);
        decide_height(f, &m, proposer, height, round);
        (void)take_turn(&m);
    }
}

static void test_no_turn_is_guessed_wrong(void **state)
{
    struct fixture *f = *state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        f->count = 0;
        struct tc_powers *powers = tc_powers_new(&f->cluster, NULL);
        f->env.powers = powers;
        run_history(f, powers, seed);
        judge(f, 0);
        if (f->breaches > 0)
            fail_msg("seed %llu: %s: %s", (unsigned long long)seed, f->rule, f->text);
        assert_int_equal(f->unjudged, 0);
        assert_true(f->judged >= 4 * HEIGHTS);
        tc_powers_free(powers);
        f->env.powers = NULL;
        tc_arena_reset(&f->arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_no_turn_is_guessed_wrong, set_up, tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
