/* Voting power: sets by sequence number, the limit of a third, quorums of two thirds, and the replicas that may be
 * traitors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "injectors/ledger.h"
#include "proxy/base/nodeset.h"
#include "proxy/wire/cometbft/protocol.h"

#define NONE TC_NODE_NONE

struct fixture {
    struct tc_cluster cluster;
    struct tc_powers *powers;
    struct tc_protocol_env env;
};

static void begin(struct fixture *f, uint32_t n, const uint64_t *powers)
{
    *f = (struct fixture){.cluster = {.n = n, .f = tc_protocol_faults_max(n)}};
    for (uint32_t i = 0; powers && i < n; i++)
        f->cluster.powers[i] = powers[i];
    f->powers = tc_powers_new(&f->cluster, NULL);
    assert_non_null(f->powers);
    f->env = (struct tc_protocol_env){.cluster = &f->cluster, .powers = f->powers};
}

static bool report_member(struct fixture *f, uint16_t source, uint64_t from, uint32_t index, uint32_t count,
                          uint16_t node, uint64_t power)
{
    struct tc_observation o = {.kind = TC_OBS_MEMBER, .node = source, .peer = NONE, .text = ""};
    o.member.sequence = from;
    o.member.index = index;
    o.member.count = count;
    o.member.node = node;
    o.member.power = power;
    return tc_powers_tell(f->powers, &o);
}

/* The whole set, replica by replica, followed by a validator that is not a replica. */
static void report_set(struct fixture *f, uint64_t from, const uint64_t powers[static 4], uint64_t stranger)
{
    const uint32_t count = stranger ? 5 : 4;
    for (uint16_t i = 0; i < 4; i++)
        report_member(f, 1, from, i, count, i, powers[i]);
    if (stranger)
        report_member(f, 1, from, 4, 5, NONE, stranger);
}

static enum tc_bound bound_of(const struct fixture *f, uint16_t node, uint64_t sequence)
{
    struct tc_nodeset faulty = {{0}};
    tc_nodeset_add(&faulty, node);
    return tc_bound_of(&f->env, &faulty, sequence);
}

static int check_traitor(const struct fixture *f, uint16_t traitor, bool meant, struct tc_error *err)
{
    struct tc_ledger ledger = {.traitors_max = 1, .beyond_meant = meant};
    struct tc_nodeset traitors = {{0}};
    tc_nodeset_add(&traitors, traitor);
    assert_int_equal(tc_ledger_freeze(&ledger, &traitors, err), 0);
    return tc_ledger_weigh(&ledger, &f->env, err);
}

/* 34 % is beyond the limit, 32 % within, exactly a third is beyond. */
static void test_a_third_is_beyond_the_limit(void **state)
{
    struct fixture f;
    begin(&f, 4, (const uint64_t[]){34, 32, 17, 17});
    assert_int_equal(bound_of(&f, 0, TC_SEQUENCE_LATEST), TC_BOUND_BEYOND);
    assert_int_equal(bound_of(&f, 1, TC_SEQUENCE_LATEST), TC_BOUND_WITHIN);
    tc_powers_free(f.powers);
    begin(&f, 4, (const uint64_t[]){10, 10, 10, 0}); /* one of four is jailed */
    assert_int_equal(bound_of(&f, 0, TC_SEQUENCE_LATEST), TC_BOUND_BEYOND);
    assert_int_equal(bound_of(&f, 3, TC_SEQUENCE_LATEST), TC_BOUND_WITHIN);
    tc_powers_free(f.powers);
}

/* A change counts from its height on; the previous set still counts for earlier heights. */
static void test_sets_by_height(void **state)
{
    struct fixture f;
    begin(&f, 4, NULL);
    assert_null(tc_powers_at(f.powers, 7));
    assert_int_equal(bound_of(&f, 0, 7), TC_BOUND_UNKNOWN);
    report_set(&f, 10, (const uint64_t[]){10, 10, 10, 10}, 0);
    report_set(&f, 20, (const uint64_t[]){0, 10, 10, 10}, 0);
    report_set(&f, 15, (const uint64_t[]){9, 10, 10, 10}, 0); /* reported late */
    assert_int_equal(tc_powers_at(f.powers, 5)->total, 40);
    assert_int_equal(tc_powers_at(f.powers, 14)->total, 40);
    assert_int_equal(tc_powers_at(f.powers, 15)->total, 39);
    assert_int_equal(tc_powers_at(f.powers, 19)->total, 39);
    assert_int_equal(tc_powers_at(f.powers, TC_SEQUENCE_LATEST)->total, 30);
    assert_int_equal(bound_of(&f, 1, 19), TC_BOUND_WITHIN);
    assert_int_equal(bound_of(&f, 1, 20), TC_BOUND_BEYOND);
    assert_false(tc_powers_told(f.powers, 9));
    assert_true(tc_powers_told(f.powers, 10));
    tc_powers_free(f.powers);
}

/* Sets reported by nodes replace the cluster file's; validators that are not in the file have power, too. */
static void test_reported_sets_replace_the_cluster_file(void **state)
{
    struct fixture f;
    begin(&f, 4, (const uint64_t[]){40, 20, 20, 20});
    assert_false(tc_powers_told(f.powers, 100));
    report_set(&f, 90, (const uint64_t[]){10, 10, 10, 10}, 60);
    assert_int_equal(tc_powers_at(f.powers, 1)->total, 100);
    assert_int_equal(bound_of(&f, 0, 90), TC_BOUND_WITHIN);
    struct tc_nodeset all = {{0xf}};
    assert_false(tc_is_quorum(&tc_cometbft, &f.env, &all, 90)); /* 40 of 100 */
    report_set(&f, 91, (const uint64_t[]){10, 10, 10, 10}, 19);
    assert_true(tc_is_quorum(&tc_cometbft, &f.env, &all, 91)); /* 40 of 59 */
    report_set(&f, 92, (const uint64_t[]){10, 10, 10, 10}, 20);
    assert_false(tc_is_quorum(&tc_cometbft, &f.env, &all, 92)); /* exactly two thirds do not suffice */
    tc_powers_free(f.powers);
}

/* Replica 3 has no known key: an unknown member may be that replica, or another validator. */
static void test_replicas_without_a_key(void **state)
{
    struct fixture f;
    const uint8_t key[TC_PUBLIC_KEY_SIZE] = {1};
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    begin(&f, 4, NULL);
    tc_powers_free(f.powers);
    f.env.powers = f.powers = tc_powers_new(&f.cluster, keys);
    for (uint32_t node = 0; node < 3; node++)
        assert_int_equal(tc_keyring_add_public(keys, node, key), 0);
    report_set(&f, 1, (const uint64_t[]){10, 10, 10, 0}, 10);
    assert_int_equal(bound_of(&f, 3, 1), TC_BOUND_UNKNOWN);
    assert_int_equal(check_traitor(&f, 3, false, &(struct tc_error){0}), 0);
    assert_int_equal(tc_keyring_add_public(keys, 3, key), 0);
    report_set(&f, 1, (const uint64_t[]){10, 10, 10, 0}, 10);
    assert_int_equal(bound_of(&f, 3, 1), TC_BOUND_WITHIN);
    assert_int_equal(check_traitor(&f, 3, false, &(struct tc_error){0}), TC_EPOINTLESS);
    tc_powers_free(f.powers);
    tc_keyring_free(keys);
}

/* Incomplete sets and impossible numbers have no effect. */
static void test_incomplete_sets_are_ignored(void **state)
{
    struct fixture f;
    begin(&f, 4, NULL);
    assert_false(report_member(&f, 0, 5, 0, 2, 0, 10));
    assert_false(report_member(&f, 2, 5, 1, 2, 1, 10)); /* the second half of another replica's set */
    assert_null(tc_powers_at(f.powers, 5));
    assert_true(report_member(&f, 0, 5, 1, 2, 1, 10));
    assert_false(report_member(&f, 0, 6, 0, 1, 0, UINT64_MAX));
    assert_false(report_member(&f, 0, 7, 0, 3, 0, 1));
    assert_false(report_member(&f, 0, 7, 2, 3, 0, 1));
    assert_int_equal(tc_powers_at(f.powers, 99)->total, 20);
    for (uint64_t height = 10; height < 20000; height++) /* the powers change with every height */
        report_member(&f, 0, height, 0, 1, 0, height);
    assert_int_equal(tc_powers_at(f.powers, TC_SEQUENCE_LATEST)->total, 19999);
    assert_int_equal(tc_powers_at(f.powers, 19000)->total, 19000);
    tc_powers_free(f.powers);
}

static void test_a_traitor_must_be_within_the_limit(void **state)
{
    struct fixture f;
    struct tc_error err = {0};
    begin(&f, 4, (const uint64_t[]){40, 30, 30, 0});
    assert_int_equal(check_traitor(&f, 0, false, &err), TC_EPOINTLESS);
    assert_non_null(strstr(err.text, "40.0 % of the voting power"));
    assert_int_equal(tc_error_exit(TC_EPOINTLESS), 3);
    assert_int_equal(check_traitor(&f, 0, true, &err), 0);
    assert_int_equal(check_traitor(&f, 1, false, &err), 0);
    assert_int_equal(check_traitor(&f, 3, true, &err), TC_EPOINTLESS);
    assert_non_null(strstr(err.text, "has no vote now"));
    f.env.powers = NULL; /* without powers the ledger's own limit counts replicas */
    assert_int_equal(check_traitor(&f, 0, false, &err), 0);
    tc_powers_free(f.powers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_third_is_beyond_the_limit),
        cmocka_unit_test(test_sets_by_height),
        cmocka_unit_test(test_reported_sets_replace_the_cluster_file),
        cmocka_unit_test(test_incomplete_sets_are_ignored),
        cmocka_unit_test(test_a_traitor_must_be_within_the_limit),
        cmocka_unit_test(test_replicas_without_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
