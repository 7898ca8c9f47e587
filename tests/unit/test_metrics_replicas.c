/* The health of each replica: what is counted, and which replicas stand out. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "oracles/metrics/replicas.h"
#include "proxy/base/nodeset.h"

#define MS  UINT64_C(1000000)
#define ALL 0xfu

static struct bench bench;
static struct tc_protocol protocol;
static struct tc_metrics *m;
static uint64_t now_ns, sequence, view;

static uint16_t name_no_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t round,
                                 uint64_t height)
{
    return TC_NODE_NONE;
}

static void open_cluster(bool has_rounds)
{
    protocol = toy_protocol;
    protocol.views_restart = has_rounds;
    protocol.proposer = has_rounds ? name_no_proposer : NULL;
    bench_open_config(&bench, 4, 1, "agreement", (struct tc_judge_config){.protocol = &protocol});
    m = tc_metrics_new(&protocol, &bench.config.env, 100 * MS);
    assert_non_null(m);
    now_ns = MS;
    sequence = view = 0;
}

static const struct tc_replica_health *finish(void)
{
    tc_metrics_finish(m, now_ns + 1000 * MS);
    tc_judge_finish(bench.judge, now_ns);
    tc_metrics_add_replicas(m, bench.judge);
    return tc_metrics_health(m)->rows;
}

static void close_cluster(void)
{
    tc_metrics_free(m);
    bench_close(&bench);
}

static void send_to(uint16_t from, uint16_t to, struct tc_statement s)
{
    s.view = view;
    s.sequence = sequence;
    s.has_view = s.has_sequence = true;
    s.value = toy_value('a');
    s.signer = from;
    const struct tc_message message = {.from = from, .to = to, .statements = &s, .statement_count = 1};
    tc_metrics_observe(m,
                       &(struct tc_observation){
                           .kind = TC_OBS_MESSAGE, .node = from, .time_ns = now_ns, .message = {&message, true, true}});
}

static void vote(unsigned voters)
{
    for (uint16_t from = 0; from < 4; from++)
        for (uint16_t to = 0; to < 4; to++)
            if (from != to && voters >> from & 1)
                send_to(from, to, (struct tc_statement){.kind = TC_KIND_VOTE, .phase = TC_PHASE_COMMIT});
}

static void propose(uint16_t leader)
{
    send_to(leader, (leader + 1) % 4, (struct tc_statement){.kind = TC_KIND_PROPOSE});
}

static void execute(uint16_t node, uint64_t at)
{
    tc_metrics_observe(
        m, &(struct tc_observation){.kind = TC_OBS_EXECUTED, .node = node, .time_ns = now_ns, .executed.sequence = at});
}

/* Replica 3 votes so much later than the quorum. `listed`: the signers of a certificate, if there is one. */
static void decide(uint64_t times, uint64_t delay_ns, unsigned listed)
{
    for (uint64_t i = 0; i < times; i++) {
        sequence++;
        propose(view % 4);
        vote(0x7);
        now_ns += delay_ns;
        vote(0x8);
        if (listed)
            send_to(
                0, 1,
                (struct tc_statement){.kind = TC_KIND_CERTIFICATE, .phase = TC_PHASE_COMMIT, .signers = {{listed}}});
        now_ns += MS;
    }
}

static void set_faults(bool is_active, unsigned faulty)
{
    tc_metrics_observe(m, &(struct tc_observation){.kind = TC_OBS_FAULTS,
                                                   .node = TC_NODE_NONE,
                                                   .faults = {.active = is_active, .liveness = {{faulty}}}});
}

static double measure(const char *metric, const char *condition)
{
    bool met;
    double value;
    assert_int_equal(tc_metrics_threshold(m, metric, condition, &met, &value, NULL), 0);
    return value;
}

static void only_a_vote_that_is_really_late_stands_out(void **state)
{
    static const struct {
        uint64_t times, delay_ns;
        unsigned listed;
        int share;
        bool is_named;
    } cases[] = {
        {20, 5 * MS, 0, 1, false},    {20, 200 * MS, 0, 0, true},   {9, 200 * MS, 0, 0, false},
        {20, 5 * MS, 0x7, 0, false},  {20, 200 * MS, 0x7, 0, true}, {20, 200 * MS, ALL, 1, false},
        {5000, 200 * MS, 0, 0, true}, /* more than the table holds */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_cluster(false);
        decide(cases[i].times, cases[i].delay_ns, cases[i].listed);
        const struct tc_replica_health *rows = finish();
        assert_int_equal(tc_metrics_health(m)->certificates, cases[i].times);
        assert_int_equal(100 * rows[3].certificate_share, 100 * cases[i].share);
        assert_int_equal(100 * measure("certificate_share", "value>0"), 100 * cases[i].share);
        assert_int_equal(100 * measure("certificate_share{replica:0}", "value>0"), 100);
        assert_int_equal(rows[3].symptoms, cases[i].is_named << TC_SYMPTOM_CERTIFICATES);
        assert_int_equal(rows[0].symptoms | rows[1].symptoms | rows[2].symptoms, 0);
        close_cluster();
    }
}

static void a_fault_explains_a_symptom_until_the_replica_has_recovered(void **state)
{
    for (uint32_t has_recovered = 0; has_recovered < 2; has_recovered++) {
        open_cluster(false);
        decide(10, 0, 0);
        set_faults(true, 0x8);
        decide(30, 200 * MS, 0);
        set_faults(false, 0);
        decide(has_recovered, 0, 0);
        decide(30, 200 * MS, 0);
        assert_int_equal(finish()[3].symptoms != 0, has_recovered);
        close_cluster();
    }
}

static void a_slow_start_is_forgiven(void **state)
{
    open_cluster(false);
    decide(30, 200 * MS, 0);
    decide(8, 0, 0);
    finish();
    assert_int_equal(measure("sick_replicas", "count==0"), 0);
    close_cluster();
}

/* The leaders take turns in an order that is not that of their numbers. Replica 1 proposes only before `silent_from`.
 */
static void the_rounds_without_a_proposal_are_those_of_the_silent_leader(void **state)
{
    static const uint16_t order[] = {2, 0, 1, 3};
    static const uint64_t silent_from[] = {0, 9, 99}, lost[] = {6, 4, 0};
    for (size_t i = 0; i < sizeof lost / sizeof *lost; i++) {
        open_cluster(true);
        for (sequence = 1; sequence <= 24; sequence++) {
            view = order[sequence % 4] == 1 && sequence >= silent_from[i];
            propose(order[(sequence + view) % 4]);
            vote(ALL);
        }
        const struct tc_replica_health *rows = finish();
        assert_int_equal(rows[1].rounds_led, 6);
        assert_int_equal(rows[1].rounds_lost, lost[i]);
        assert_int_equal(rows[0].rounds_lost + rows[2].rounds_lost + rows[3].rounds_lost, 0);
        assert_int_equal(rows[1].symptoms, (lost[i] > 0) << TC_SYMPTOM_ROUNDS);
        close_cluster();
    }
}

static void a_lasting_view_is_lost_once(void **state)
{
    open_cluster(false);
    decide(5, 0, 0);
    send_to(1, 2, (struct tc_statement){.kind = TC_KIND_VIEW_CHANGE});
    view = 2;
    decide(5, 0, 0);
    const struct tc_replica_health *rows = finish();
    static const int led[] = {6, 1, 5, 0}, lost[] = {1, 1, 0, 0};
    for (size_t node = 0; node < 4; node++) {
        assert_int_equal(rows[node].rounds_led, led[node]);
        assert_int_equal(rows[node].rounds_lost, lost[node]);
        assert_int_equal(rows[node].symptoms, 0);
    }
    close_cluster();
}

static void a_lag_counts_by_its_age(void **state)
{
    for (uint64_t step_ns = MS; step_ns <= 1000 * MS; step_ns *= 1000) {
        open_cluster(false);
        for (sequence = 1; sequence <= 40; sequence++, now_ns += step_ns)
            for (uint16_t node = 0; node < 4; node++)
                execute(node, node == 3 && sequence > 5 ? sequence - 5 : sequence);
        assert_int_equal(finish()[3].symptoms, (step_ns > MS) << TC_SYMPTOM_LAG);
        assert_int_equal(measure("lag", "max<1"), 5);
        assert_int_equal(measure("lag{replica:1}", "value<1"), 0);
        close_cluster();
    }
}

static void what_was_not_seen_is_not_zero(void **state)
{
    static const char *const counts[] = {"rounds_led",       "rounds_lost",        "requests_accepted",
                                         "requests_refused", "requests_undecided", "sick_replicas"};
    static const char *const wrong[] = {"lag{replica:}", "lag{replica:1.5}", "lag{replica:128}", "lag{phase:after}"};
    bool met;
    double value;
    open_cluster(false);
    execute(0, 1);
    finish();
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
        assert_true(isnan(measure(counts[i], "count==0")));
    assert_true(isnan(measure("certificate_share", "value>0")));
    assert_true(isnan(measure("lag", "max<1")));
    assert_true(isnan(measure("lag{replica:7}", "max<1")));
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(tc_metrics_threshold(m, wrong[i], "max<1", &met, &value, NULL), TC_EUSAGE);
    close_cluster();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_vote_that_is_really_late_stands_out),
        cmocka_unit_test(a_fault_explains_a_symptom_until_the_replica_has_recovered),
        cmocka_unit_test(a_slow_start_is_forgiven),
        cmocka_unit_test(the_rounds_without_a_proposal_are_those_of_the_silent_leader),
        cmocka_unit_test(a_lasting_view_is_lost_once),
        cmocka_unit_test(a_lag_counts_by_its_age),
        cmocka_unit_test(what_was_not_seen_is_not_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
