/* The responses to the built-in load, valid and not. */
#include "proxy/nodes/cometbft/rpc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* Appends the stage's letter. */
static void record_stage(void *self, const struct tc_observation *o)
{
    char *stages = self;
    stages[strlen(stages)] = "arhLl"[o->transaction.stage];
}

static void responses_become_stages(void **state)
{
    static const struct {
        enum tc_errand_kind kind;
        const char *body, *stages;
    } cases[] = {
        {TC_ERRAND_TRANSACTION, "{\"result\":{\"code\":0}}", "a"},
        {TC_ERRAND_TRANSACTION, "{\"result\":{\"code\":2,\"log\":\"tx parse error\"}}", "r"},
        {TC_ERRAND_TRANSACTION, "{\"error\":{\"data\":\"mempool is full\"}}", "r"},
        {TC_ERRAND_TRANSACTION, "{\"result\":{}}", ""},
        {TC_ERRAND_TRANSACTION, "", ""},
        {TC_ERRAND_QUERY, "<html>", ""},
        {TC_ERRAND_MEMPOOL, "{\"result\":{\"total\":\"0\",\"txs\":null}}", "L"},
        {TC_ERRAND_MEMPOOL, "{\"result\":{\"total\":\"2\",\"txs\":[\"YQ==\",\"\"]}}", "hhL"},
        {TC_ERRAND_MEMPOOL, "{\"result\":{\"total\":\"2\",\"txs\":[\"YQ==\"]}}", "hl"},
        {TC_ERRAND_MEMPOOL, "{\"result\":{\"total\":\"1\",\"txs\":[\"?\"]}}", "l"},
        {TC_ERRAND_MEMPOOL, "{\"error\":{}}", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char stages[8] = "";
        const struct tc_slice body = {(const uint8_t *)cases[i].body, strlen(cases[i].body)};
        const bool is_valid =
            tc_cometbft_load.read(&(struct tc_errand){.kind = cases[i].kind}, body, record_stage, stages);
        assert_string_equal(stages, cases[i].stages);
        assert_int_equal(is_valid, stages[0] != '\0');
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(responses_become_stages)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
