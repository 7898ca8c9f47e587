/* A bench for runs with claims: a described cluster of four that decides every STEP, and of which replicas can be left
 * out. */
#ifndef TC_TEST_CLAIMS_BENCH_H
#define TC_TEST_CLAIMS_BENCH_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/wire/described/described.h"

#define STEP       UINT64_C(50000000)
#define LONG_STEPS 40 /* more than any bound */
#define ALL        0xfu

struct chain {
    struct bench b;
    struct tc_protocol protocol;
    struct tc_message_row rows[TOY_TYPE_COUNT];
    uint64_t height, view;
    struct tc_verdict_summary summary;
};

/* Call chain_open once the protocol and `b.config` are as the test needs them. */
static inline void chain_init(struct chain *c)
{
    memset(c, 0, sizeof *c);
    c->protocol = toy_protocol;
    tc_described_set_capabilities(&c->protocol);
    c->protocol.loss = TC_LOSS_RETRANSMITTED;
    memcpy(c->rows, toy_protocol.rows, toy_protocol.row_count * sizeof *c->rows);
    c->rows[TOY_CHECKPOINT].kind = TC_KIND_OTHER;
    c->protocol.rows = c->rows;
    c->b.config = (struct tc_judge_config){.protocol = &c->protocol,
                                           .has_executions = true,
                                           .has_messages = true,
                                           .links_complete = true,
                                           .has_claims = true,
                                           .claims_liveness = true,
                                           .has_no_outside_clients = true};
}

static inline void chain_faults(struct chain *c)
{
    bench_observe(&c->b, (struct tc_observation){.kind = TC_OBS_FAULTS, .faults = c->b.faults});
}

/* Decisions in which the replicas with a bit in `voters` vote, and those in `deciders` decide. */
static inline void chain_steps(struct chain *c, uint32_t count, unsigned deciders, unsigned voters)
{
    for (uint32_t i = 0; i < count; i++) {
        bench_wait(&c->b, STEP);
        c->height++;
        for (uint16_t node = 0; node < 4; node++)
            if (voters >> node & 1)
                bench_broadcast(
                    &c->b,
                    (struct toy){
                        .type = TOY_COMMIT, .view = c->view, .sequence = c->height, .value = 'a', .signer = node});
        for (uint16_t node = 0; node < 4; node++)
            if (deciders >> node & 1)
                bench_execute(&c->b, node, c->view, c->height, 'a');
    }
}

/* Only the oracles that the claims need: the others would judge this shortened protocol. */
static inline void chain_open(struct chain *c)
{
    static const char *const disabled[] = {"total-order", "lock", "participation", "message-cost", "durability", NULL};
    c->b.config.disabled = disabled;
    bench_open_config(&c->b, 4, 1, NULL, c->b.config);
    bench_phase(&c->b, TC_RUN_BEFORE);
}

/* Opens, and runs the phase before the attack. */
static inline void chain_begin(struct chain *c)
{
    chain_open(c);
    chain_steps(c, 25, ALL, ALL);
    bench_phase(&c->b, TC_RUN_DURING);
}

static inline void chain_attack(struct chain *c, bool is_active)
{
    if (!is_active)
        bench_phase(&c->b, TC_RUN_AFTER);
    c->b.faults.active = is_active;
    c->b.faults.effective++;
    chain_faults(c);
}

static inline bool chain_needs_time(struct chain *c, enum tc_run_phase phase, uint64_t added_ns)
{
    return tc_judge_needs_time(c->b.judge, phase, c->b.now_ns, added_ns);
}

/* Finishes, and returns the exit code. */
static inline int chain_finish(struct chain *c)
{
    tc_judge_finish(c->b.judge, c->b.now_ns);
    tc_judge_summary(c->b.judge, 0, &c->summary);
    return c->summary.exit_code;
}

static inline const struct tc_claim *chain_claim(const struct chain *c, const char *name)
{
    for (size_t i = 0; i < c->summary.claim_count; i++)
        if (strcmp(c->summary.claims[i].name, name) == 0)
            return &c->summary.claims[i];
    return NULL;
}

/* Finishes, checks the exit code and the outcome and wording of one claim, and closes the bench. */
#define chain_expect(...) chain_expect_in(__func__, __VA_ARGS__)

static inline void chain_expect_in(const char *test, struct chain *c, int exit_code, const char *name,
                                   enum tc_outcome outcome)
{
    const int found = chain_finish(c);
    const struct tc_claim *claim = chain_claim(c, name);
    if (found != exit_code || !claim || claim->outcome != outcome)
        fail_msg("exit %d: %s; %s: %s", found, c->summary.sentence, name, claim ? claim->text : "no such claim");
    else
        assert_wording_in(test, claim->text);
    bench_close(&c->b);
}

#endif
