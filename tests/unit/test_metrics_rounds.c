/* Rounds within a height, as CometBFT's nodes report them: they count as view changes, and as part of a decision's
 * latency. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "oracles/metrics/metrics.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/cometbft/protocol.h"

#define MS     UINT64_C(1000000)
#define HEIGHT 1 /* the node's step */
#define WAITS  2
#define DUE    3

static struct tc_cluster cluster;
static struct tc_protocol_env env;
static struct tc_arena arena;
static struct tc_metrics *m;

static int open_metrics(void **state)
{
    cluster = (struct tc_cluster){.n = 4, .f = 1, .view_timeout_ns = 100 * MS};
    env = (struct tc_protocol_env){.cluster = &cluster};
    tc_arena_init(&arena, 1u << 20);
    m = tc_metrics_new(tc_protocol_find("cometbft"), &env, 100 * MS);
    return m ? 0 : -1;
}

static int close_metrics(void **state)
{
    tc_metrics_free(m);
    tc_arena_free(&arena);
    return 0;
}

static void begin_phase(uint64_t now_ns, enum tc_run_phase which)
{
    struct tc_observation o = {.kind = TC_OBS_PHASE, .time_ns = now_ns, .text = ""};
    o.phase.phase = which;
    tc_metrics_observe(m, &o);
}

static void send_message(uint64_t now_ns, uint16_t node, uint16_t signer, const char *type, uint64_t height,
                         uint64_t round, uint64_t report_step)
{
    struct tc_message message;
    assert_int_equal(tc_cometbft.build(&tc_cometbft, type, &arena, &message), 0);
    struct tc_statement *s = &message.statements[0];
    const struct tc_field_value value = {.type = TC_FIELD_UINT, .uint_value = report_step};
    if (report_step)
        assert_int_equal(tc_fields_set(s->fields, "step", 0, &value, &arena), 0);
    s->has_view = s->has_sequence = true;
    s->sequence = height;
    s->view = round;
    s->signer = signer;
    message.from = node;
    message.to = (uint16_t)((node + 1) % 4);
    struct tc_observation o = {.kind = TC_OBS_MESSAGE, .time_ns = now_ns, .node = node, .text = ""};
    o.message.message = &message;
    o.message.sent = o.message.delivered = true;
    tc_metrics_observe(m, &o);
    tc_arena_reset(&arena);
}

static void report_step(uint64_t now_ns, uint16_t node, uint64_t height, uint64_t round, uint64_t which)
{
    send_message(now_ns, node, TC_NODE_NONE, "new-round-step", height, round, which);
}

static void execute(uint64_t now_ns, uint64_t height)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .time_ns = now_ns, .text = ""};
    o.executed.sequence = height;
    for (o.node = 0; o.node < 4; o.node++)
        tc_metrics_observe(m, &o);
}

static double value_of(const char *name, const char *tags, const char *statistic)
{
    size_t count;
    const struct tc_metric *all = tc_metrics_all(m, &count);
    for (size_t i = 0; i < count; i++)
        if (!strcmp(all[i].name, name) && !strcmp(all[i].tags, tags) && !strcmp(all[i].statistic, statistic))
            return all[i].value;
    return -1;
}

static void a_failed_round_counts_once(void **state)
{
    struct tc_metrics_now now;
    begin_phase(0, TC_RUN_BEFORE);
    for (uint16_t node = 0; node < 4; node++)
        report_step(10 * MS, node, 7, 0, DUE);
    begin_phase(20 * MS, TC_RUN_DURING);
    for (uint64_t round = 1; round <= 2; round++)
        for (uint16_t node = 0; node < 4; node++)
            report_step((20 + 10 * round) * MS + node, node, 7, round, DUE);
    tc_metrics_now(m, 45 * MS, &now);
    assert_int_equal(now.sequence, 7);
    assert_int_equal(now.view, 2);
    assert_true(now.view_known);
    for (uint16_t node = 0; node < 3; node++)
        report_step(50 * MS, node, 8, 0, HEIGHT);
    report_step(60 * MS, 3, 7, 3, DUE); /* a lagging replica: the others have left that height */
    report_step(70 * MS, 1, 8, 1, DUE); /* counted separately in each height */
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_BEFORE), 0);
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_DURING), 3);
    tc_metrics_finish(m, 100 * MS);
    assert_true(value_of("view_changes", "", "count") == 3);
    assert_true(value_of("view_changes", "phase:during", "count") == 3);
    assert_true(value_of("view", "", "value") == 2);
}

static void earlier_rounds_are_not_counted(void **state)
{
    begin_phase(0, TC_RUN_BEFORE);
    report_step(1 * MS, 0, 7, 4, DUE);
    report_step(2 * MS, 1, 7, 4, DUE);
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_BEFORE), 0);
    report_step(3 * MS, 1, 7, 5, DUE);
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_BEFORE), 1);
}

/* Relayed votes are ignored: their signers may be in rounds that no other node has reached. */
static void relayed_votes_do_not_change_the_round(void **state)
{
    begin_phase(0, TC_RUN_BEFORE);
    send_message(1 * MS, 0, 0, "prevote", 7, 0, 0);
    send_message(2 * MS, 0, 3, "prevote", 7, 1000, 0);
    send_message(3 * MS, 0, TC_NODE_NONE, "has-vote", 7, 2, 0);
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_BEFORE), 0);
    send_message(4 * MS, 0, 0, "prevote", 7, 1, 0); /* its own vote counts */
    assert_int_equal(tc_metrics_view_changes(m, TC_RUN_BEFORE), 1);
}

static void latency_includes_failed_rounds(void **state)
{
    begin_phase(0, TC_RUN_BEFORE);
    report_step(100 * MS, 1, 7, 0,
                HEIGHT); /* no decision is due between two blocks, or while there is nothing to decide */
    report_step(300 * MS, 1, 7, 0, WAITS);
    report_step(500 * MS, 1, 7, 0, DUE); /* without a proposal */
    send_message(1500 * MS, 1, 1, "prevote", 7, 0, 0);
    report_step(2000 * MS, 1, 7, 1, DUE);
    send_message(2001 * MS, 2, 2, "proposal", 7, 1, 0);
    execute(2100 * MS, 7);
    tc_metrics_finish(m, 3000 * MS);
    assert_int_equal(tc_metrics_latency(m, TC_RUN_BEFORE)->count, 1);
    assert_int_equal(tc_metrics_latency(m, TC_RUN_BEFORE)->max_ns, 1600 * MS);
}

static void the_plot_shows_changes_of_the_round(void **state)
{
    size_t count;
    begin_phase(0, TC_RUN_BEFORE);
    for (uint64_t height = 1; height <= 100; height++) {
        report_step(height * MS, 2, height, height == 50, DUE);
        send_message(height * MS, 2, 2, "prevote", height, 0, 0); /* late, on another link */
    }
    tc_metrics_finish(m, 200 * MS);
    const struct tc_metrics_view_step *views = tc_metrics_views(m, &count);
    assert_int_equal(count, 3);
    assert_int_equal(views[1].view, 1);
    assert_int_equal(views[1].time_ns, 50 * MS);
    assert_int_equal(views[1].node, 2);
    assert_int_equal(views[2].view, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_metrics, close_metrics)
    const struct CMUnitTest tests[] = {
        TEST(a_failed_round_counts_once),
        TEST(earlier_rounds_are_not_counted),
        TEST(relayed_votes_do_not_change_the_round),
        TEST(latency_includes_failed_rounds),
        TEST(the_plot_shows_changes_of_the_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
