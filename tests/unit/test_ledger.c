/* The signing ledger, and forging under its control. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "injectors/forge.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"

static struct tc_nodeset make_set(const uint32_t *nodes, size_t count)
{
    struct tc_nodeset set = {{0}};
    for (size_t i = 0; i < count; i++)
        tc_nodeset_add(&set, nodes[i]);
    return set;
}

static void test_the_traitors_cannot_change(void **state)
{
    struct tc_error err = {0};
    struct tc_ledger ledger = {.traitors_max = 1};
    struct tc_nodeset two = make_set((uint32_t[]){0, 3}, 2);
    struct tc_nodeset one = make_set((uint32_t[]){3, TC_CLIENT_FIRST, TC_CLIENT_FIRST + 1}, 3);
    struct tc_nodeset none = {{0}};
    assert_int_equal(tc_ledger_freeze(&ledger, &two, &err), TC_EREFUSED);
    assert_non_null(strstr(err.text, "2 replicas"));
    assert_false(ledger.frozen);
    assert_int_equal(tc_ledger_freeze(&ledger, &one, &err), 0); /* clients do not count */
    assert_int_equal(tc_ledger_freeze(&ledger, &one, &err), 0); /* the same set again is accepted */
    assert_int_equal(tc_ledger_freeze(&ledger, &none, &err), TC_EREFUSED);
}

static void test_only_traitors_can_be_signed_for(void **state)
{
    struct tc_error err = {0};
    struct tc_ledger ledger = {.traitors_max = 1};
    struct tc_nodeset one = make_set((uint32_t[]){3}, 1);
    assert_int_equal(tc_ledger_sign(&ledger, 3, &err), TC_EREFUSED); /* the traitors are not named yet */
    assert_int_equal(tc_ledger_freeze(&ledger, &one, &err), 0);
    assert_int_equal(tc_nodeset_count(&ledger.signed_for), 0); /* named, but nothing is signed yet */
    assert_int_equal(tc_ledger_sign(&ledger, 2, &err), TC_EREFUSED);
    assert_int_equal(tc_ledger_sign(&ledger, TC_NODE_NONE, &err), TC_EREFUSED);
    assert_int_equal(tc_ledger_sign(&ledger, 3, &err), 0);
    assert_true(tc_nodeset_equal(&ledger.signed_for, &one));
}

static int sign_calls, sign_result;

static int fake_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     uint16_t node, struct tc_arena *arena, struct tc_message *out)
{
    sign_calls++;
    *out = *m;
    out->sender = node;
    return sign_result;
}

static void test_forging_records_signers_only(void **state)
{
    const struct tc_protocol protocol = {.sign = fake_sign};
    const struct tc_protocol_env env = {0};
    struct tc_error err = {0};
    struct tc_ledger ledger = {.traitors_max = 1};
    struct tc_nodeset one = make_set((uint32_t[]){1}, 1);
    struct tc_message m = {.type = "vote"}, out;
    assert_int_equal(tc_forge_sign(&protocol, &env, NULL, &m, 1, NULL, &out, &err), TC_EREFUSED);
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 1, NULL, &out, &err), TC_EREFUSED);
    assert_int_equal(tc_ledger_freeze(&ledger, &one, &err), 0);
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 2, NULL, &out, &err), TC_EREFUSED);
    assert_int_equal(sign_calls, 0); /* a correct node's signature is never made */
    sign_result = TC_EKEY;
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 1, NULL, &out, &err), TC_EKEY);
    assert_int_equal(tc_nodeset_count(&ledger.signed_for), 0);
    sign_result = 0;
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 1, NULL, &out, &err), 0);
    assert_int_equal(out.sender, 1);
    assert_true(tc_nodeset_equal(&ledger.signed_for, &one));
}

/* As a script does that changes the field with the type. */
static int sign_as_vote(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                        uint16_t node, struct tc_arena *arena, struct tc_message *out)
{
    static struct tc_statement vote = {.kind = TC_KIND_VOTE};
    *out = (struct tc_message){.statements = &vote, .statement_count = 1};
    return 0;
}

static void test_only_expendable_replicas_get_punished(void **state)
{
    const struct tc_protocol protocol = {.sign = fake_sign}, changing = {.sign = sign_as_vote};
    const struct tc_protocol_env env = {0};
    const struct tc_nodeset both = make_set((uint32_t[]){1, 2}, 2), one = make_set((uint32_t[]){1}, 1);
    struct tc_error err = {0};
    struct tc_ledger ledger = {
        .traitors_max = 2, .punished_kinds = 1u << TC_KIND_VOTE, .expendable = one, .cluster_path = "c.lua"};
    struct tc_statement statement = {.kind = TC_KIND_VOTE};
    struct tc_message m = {.statements = &statement, .statement_count = 1}, out;
    assert_int_equal(tc_ledger_freeze(&ledger, &both, &err), 0);
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 1, NULL, &out, &err), 0);
    assert_true(tc_nodeset_empty(&ledger.refused));
    sign_calls = 0;
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 2, NULL, &out, &err), TC_EUNSUPPORTED);
    assert_int_equal(sign_calls, 0);
    assert_true(tc_nodeset_has(&ledger.refused, 2));
    assert_int_equal(tc_ledger_sign(&ledger, 2, &err), TC_EUNSUPPORTED); /* a statement inside another one */
    statement.kind = TC_KIND_PROPOSE;
    assert_int_equal(tc_forge_sign(&changing, &env, &ledger, &m, 2, NULL, &out, &err), TC_EUNSUPPORTED);
    assert_true(tc_nodeset_equal(&ledger.signed_for, &one));
    assert_int_equal(tc_forge_sign(&protocol, &env, &ledger, &m, 2, NULL, &out, &err), 0);
}

static void test_corruption_is_deterministic(void **state)
{
    struct tc_arena arena;
    tc_arena_init(&arena, 1 << 20);
    uint8_t bytes[100];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)i;
    for (size_t len = 1; len <= sizeof bytes; len++)
        for (uint64_t hash = 0; hash < 50; hash++) {
            struct tc_slice out, again;
            tc_arena_reset(&arena);
            assert_int_equal(tc_forge_corrupt(hash, (struct tc_slice){bytes, len}, &arena, &out), 0);
            assert_int_equal(tc_forge_corrupt(hash, (struct tc_slice){bytes, len}, &arena, &again), 0);
            size_t keep = len >= 16 ? 8 : len / 2, differs = 0;
            for (size_t i = 0; i < len; i++)
                differs += out.data[i] != bytes[i];
            assert_int_equal(out.len, len);
            assert_memory_equal(out.data, again.data, len); /* the result depends on the hash alone */
            assert_memory_equal(out.data, bytes, keep);
            assert_in_range(differs, 1, 4);
        }
    struct tc_slice out;
    assert_int_equal(tc_forge_corrupt(1, (struct tc_slice){NULL, 0}, &arena, &out), TC_EMALFORMED);
    struct tc_arena small;
    tc_arena_init(&small, 8);
    assert_int_equal(tc_forge_corrupt(1, (struct tc_slice){bytes, sizeof bytes}, &small, &out), TC_ELIMIT);
    tc_arena_free(&small);
    tc_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_traitors_cannot_change),
        cmocka_unit_test(test_only_traitors_can_be_signed_for),
        cmocka_unit_test(test_forging_records_signers_only),
        cmocka_unit_test(test_only_expendable_replicas_get_punished),
        cmocka_unit_test(test_corruption_is_deterministic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
