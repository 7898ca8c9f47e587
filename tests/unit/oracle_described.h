/* The toy protocol as a protocol file would describe it, for the tests of oracles. */
#ifndef TC_TEST_ORACLE_DESCRIBED_H
#define TC_TEST_ORACLE_DESCRIBED_H

#include "../lib/judge_bench.h"
#include "proxy/wire/described/described.h"

/* Opens the bench with one oracle. The test may change the protocol's functions and `has_gaps` through the result,
 * which is valid until the next call. */
static inline struct tc_protocol *open_described(struct bench *b, uint32_t n, const char *only)
{
    static struct tc_protocol described;
    described = toy_protocol;
    tc_described_set_capabilities(&described);
    described.hides_decisions = true;
    const struct tc_judge_config config = {
        .protocol = &described, .has_executions = true, .has_messages = true, .links_complete = true};
    bench_open_config(b, n, (n - 1) / 3, only, config);
    return &described;
}

static inline int verify_without_key(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                     const struct tc_statement *s)
{
    return TC_EKEY;
}

#endif
