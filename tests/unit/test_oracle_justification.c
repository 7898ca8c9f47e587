/* Which replicas' messages the justifier receives, which of them it may trust, and which breaches count. Each
 * protocol's rules have tests of their own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "justification"

/* A justifier that reports every prepare and the execution of 'q', and counts its calls. */
static struct {
    tc_breach_fn *sink;
    void *self;
    unsigned sent, delivered, trusted, observed;
    uint64_t told_ns;
    uint64_t judged, unjudged, late; /* for fake_counts; 0: 12003, 4 and none */
    bool binds_wiped;                /* for the breach of a prepare */
    const char *rule;                /* the same; NULL: "prepare-without-proposal" */
} calls;

static struct tc_justifier *fake_create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    memset(&calls, 0, sizeof calls);
    calls.sink = sink;
    calls.self = self;
    return (struct tc_justifier *)(void *)&calls;
}

static void fake_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    calls.sent++;
    assert_int_equal(replica, m->from);
    if (m->statements[0].kind == TC_KIND_VIEW_CHANGE) { /* it has no sequence number: the breach is about one */
        const struct tc_breach breach = {.replica = replica,
                                         .rule = "omits",
                                         .text = "replica 1 leaves out what it committed",
                                         .message = m,
                                         .statement = &m->statements[0],
                                         .view = 2,
                                         .sequence = 7};
        calls.sink(calls.self, &breach);
    }
    if (m->statements[0].kind != TC_KIND_VOTE)
        return;
    struct tc_breach breach = {.replica = replica,
                               .rule = calls.rule ? calls.rule : "prepare-without-proposal",
                               .section = "toy 1",
                               .text = "replica 1 prepared what nobody proposed",
                               .message = m,
                               .statement = &m->statements[0],
                               .binds_wiped = calls.binds_wiped};
    calls.sink(calls.self, &breach);
}

static void fake_delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    calls.delivered++;
    calls.trusted += trusted;
    assert_int_equal(replica, m->to);
}

static void fake_observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    calls.observed++;
    if (observation->kind != TC_OBS_EXECUTED || observation->executed.value.bytes[0] != 'q')
        return;
    struct tc_breach breach = {
        .replica = observation->node, .rule = "execute", .text = "replica 2 executed what nobody proposed"};
    calls.sink(calls.self, &breach);
}

static void fake_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = calls.judged ? calls.judged : 12003;
    *unjudged = calls.unjudged ? calls.unjudged : 4;
    *late = calls.late;
}

static void fake_destroy(struct tc_justifier *j)
{
}

/* A justifier that judges at the end, and says when it was told. */
static void fake_set_time(struct tc_justifier *j, uint64_t now_ns)
{
    calls.told_ns = now_ns;
}

static void fake_finish(struct tc_justifier *j)
{
    const struct tc_breach breach = {.replica = 1,
                                     .rule = "late",
                                     .text = "replica 1 decided what nobody proposed",
                                     .view = 3,
                                     .sequence = 9,
                                     .time_ns = calls.told_ns};
    calls.sink(calls.self, &breach);
}

static const struct tc_justifier_ops fake = {.create = fake_create,
                                             .sent = fake_sent,
                                             .delivered = fake_delivered,
                                             .observed = fake_observed,
                                             .counts = fake_counts,
                                             .destroy = fake_destroy};

static struct tc_protocol fake_protocol;
static const struct toy prepare = {.type = TOY_PREPARE, .view = 2, .sequence = 7, .value = 'a', .signer = 1};
static const struct toy proposal = {.type = TOY_PROPOSE, .view = 2, .sequence = 7, .value = 'a', .signer = 2};

static void open_fake(struct bench *b)
{
    fake_protocol = toy_protocol;
    fake_protocol.justifier = &fake;
    bench_open_config(
        b, 4, 1, NAME,
        (struct tc_judge_config){
            .protocol = &fake_protocol, .has_messages = true, .has_executions = true, .links_complete = true});
}

static void a_breach_has_its_message_and_rule(void **state)
{
    struct bench b;
    open_fake(&b);
    bench_message(&b, 1, 3, &prepare, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    const struct tc_finding *f = &j->findings[0];
    assert_string_equal(f->cause, "unjustified");
    assert_string_equal(f->rule, "prepare-without-proposal");
    assert_true(tc_nodeset_has(&f->suspects, 1));
    assert_wording(f->text);
    assert_wording(f->because);
    assert_true(f->has_view && f->view == 2 && f->has_sequence && f->sequence == 7);
    assert_int_equal(f->evidence_count, 1);
    assert_true(f->evidence[0].signature_valid);
    assert_wording(f->evidence[0].text);
    assert_int_equal(j->result.compared, 12003);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void a_stated_rule_enter_names_the_line_for_timers(void **state)
{
    for (int is_stated = 0; is_stated < 2; is_stated++) {
        struct bench b;
        open_fake(&b);
        fake_protocol.has_stated_rules = is_stated;
        calls.rule = "enter";
        bench_message(&b, 1, 3, &prepare, 1);
        assert_int_equal(strstr(bench_finish(&b, NAME)->findings[0].because, "enter = false") != NULL, is_stated);
        bench_close(&b);
    }
}

static void what_is_judged_at_the_end_has_its_own_time(void **state)
{
    struct bench b;
    struct tc_justifier_ops slow = fake;
    open_fake(&b);
    slow.set_time = fake_set_time;
    slow.finish = fake_finish;
    slow.unjudged = "no reason";
    fake_protocol.justifier = &slow;
    bench_message(&b, 2, 3, &proposal, 1);
    b.now_ns += 1000;
    const struct tc_judgement *j = bench_finish(&b, NAME);
    const struct tc_finding *f = &j->findings[0];
    assert_int_equal(j->finding_total, 1);
    assert_true(calls.told_ns > 0 && f->time_ns == calls.told_ns && f->time_ns < b.now_ns);
    assert_true(f->has_view && f->view == 3 && f->has_sequence && f->sequence == 9);
    assert_int_equal(j->result.compared, 12003);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void the_broken_rule_precedes_its_consequence(void **state)
{
    struct bench b;
    fake_protocol = toy_protocol;
    fake_protocol.justifier = &fake;
    bench_open_config(
        &b, 4, 1, NULL,
        (struct tc_judge_config){
            .protocol = &fake_protocol, .has_messages = true, .has_executions = true, .links_complete = true});
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute(&b, 2, 0, 1, 'q'); /* breaks a rule and agreement at once */
    struct tc_verdict_summary s;
    tc_judge_finish(b.judge, b.now_ns);
    tc_judge_summary(b.judge, 0, &s);
    assert_int_equal(tc_judge_violations(b.judge), 2);
    assert_string_equal(s.first->oracle, NAME);
    bench_close(&b);
}

/* The evidence contains the messages that the replica received for the slot, not those that others received. */
static void a_breach_lists_the_votes_that_the_replica_received(void **state)
{
    static const struct toy other = {.type = TOY_PROPOSE, .view = 2, .sequence = 7, .value = 'b', .signer = 2};
    static const struct toy elsewhere = {.type = TOY_PROPOSE, .view = 2, .sequence = 8, .value = 'a', .signer = 2};
    struct bench b;
    open_fake(&b);
    bench_message(&b, 2, 1, &other, 1);
    bench_message(&b, 2, 0, &proposal, 1); /* to another replica */
    bench_message(&b, 2, 1, &elsewhere, 1);
    bench_message(&b, 1, 3, &prepare, 1);
    const struct tc_finding *f = &bench_finish(&b, NAME)->findings[0];
    assert_int_equal(f->evidence_count, 2); /* the prepare, and one proposal */
    assert_wording(f->evidence[1].text);
    assert_true(f->evidence[1].signature_valid);
    bench_close(&b);
}

static const struct toy change = {.type = TOY_VIEW_CHANGE, .view = 3, .value = 'z', .signer = 1};

/* The text of the evidence at `index`, in the only finding. */
static const char *shown(struct bench *b, uint32_t index)
{
    const struct tc_finding *f = &bench_finish(b, NAME)->findings[0];
    return index < f->evidence_count ? f->evidence[index].text : "";
}

static void a_breach_about_a_slot_lists_the_votes_of_that_slot(void **state)
{
    static const struct toy own = {.type = TOY_PROPOSE, .view = 2, .sequence = 7, .value = 'c', .signer = 1};
    struct bench b;
    open_fake(&b);
    bench_message(&b, 2, 1, &proposal, 1);
    bench_message(&b, 1, 3, &own, 1);
    bench_message(&b, 1, 3, &change, 1);
    const struct tc_finding *f = &bench_finish(&b, NAME)->findings[0];
    assert_int_equal(f->evidence_count, 3);
    assert_wording(f->evidence[1].text);
    assert_wording(f->evidence[2].text);
    bench_close(&b);
}

static void forged_votes_are_not_listed(void **state)
{
    static const struct toy lie[] = {
        {.type = TOY_PROPOSE, .view = 2, .sequence = 7, .value = 'a', .signer = 3},
        {.type = TOY_COMMIT, .view = 2, .sequence = 7, .value = 'a', .signer = 1, .forged = true, .parent = 0}};
    struct bench b;
    open_fake(&b);
    bench_message(&b, 3, 0, lie, 2);
    bench_message(&b, 1, 3, &change, 1);
    assert_string_equal(shown(&b, 1), "");
    bench_close(&b);
}

/* A slot has room for four values: those with invalid signatures are replaced. */
static void forged_votes_do_not_hide_the_support(void **state)
{
    static const struct toy lies[] = {
        {.type = TOY_PROPOSE, .view = 2, .sequence = 7, .value = 'p', .signer = 3},
        {.type = TOY_COMMIT, .view = 2, .sequence = 7, .value = 'q', .signer = 0, .forged = true, .parent = 0},
        {.type = TOY_COMMIT, .view = 2, .sequence = 7, .value = 'r', .signer = 1, .forged = true, .parent = 0},
        {.type = TOY_COMMIT, .view = 2, .sequence = 7, .value = 's', .signer = 2, .forged = true, .parent = 0}};
    struct bench b;
    open_fake(&b);
    bench_message(&b, 3, 0, lies, 4);
    bench_message(&b, 2, 1, &proposal, 1);
    bench_message(&b, 1, 3, &change, 1);
    assert_wording(shown(&b, 1));
    bench_close(&b);
}

static void breaches_of_a_traitor_hold(void **state)
{
    struct bench b;
    open_fake(&b);
    bench_traitor(&b, 1);
    bench_message(&b, 1, 3, &prepare, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->finding_total, 0);
    bench_close(&b);
}

static void only_unchanged_messages_of_correct_nodes_are_trusted(void **state)
{
    struct bench b;
    open_fake(&b);
    bench_message(&b, 2, 3, &proposal, 1); /* sent before it is delivered, so trusted */
    assert_int_equal(calls.sent, 1);
    assert_int_equal(calls.delivered, 1);
    assert_int_equal(calls.trusted, 1);
    bench_message_as(&b, 2, 3, &proposal, 1, false, true, true); /* changed */
    assert_int_equal(calls.sent, 1);
    assert_int_equal(calls.trusted, 1);
    bench_traitor(&b, 2);
    bench_message(&b, 2, 3, &proposal, 1);                        /* from a traitor */
    bench_message(&b, 2, 128, &proposal, 1);                      /* clients are not judged */
    bench_message_as(&b, 2, 3, &proposal, 1, true, false, false); /* sent and dropped */
    assert_int_equal(calls.sent, 4);
    assert_int_equal(calls.delivered, 3);
    assert_int_equal(calls.trusted, 1);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_view(&b, 1, 1, true, 0);
    assert_int_equal(calls.observed, 2);
    bench_close(&b);
}

/* If the cluster ran before the run began, few judged statements do not vouch for thousands that were not. */
static void few_judged_statements_are_not_a_verdict(void **state)
{
    static const struct {
        uint64_t judged, unjudged, late;
        enum tc_status status;
    } cases[] = {
        {12, 4308, 4308, TC_NOT_JUDGED},
        {12, 4308, 4300, TC_NOT_JUDGED},
        {500, 4308, 4308, TC_HOLDS},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        open_fake(&b);
        calls.judged = cases[i].judged;
        calls.unjudged = cases[i].unjudged;
        calls.late = cases[i].late;
        bench_message(&b, 2, 3, &proposal, 1);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, cases[i].status);
        assert_int_equal(j->result.compared, cases[i].judged);
        assert_wording(j->result.reason);
        bench_close(&b);
        open_fake(&b); /* a breach counts however few statements were judged */
        calls.judged = cases[i].judged;
        calls.unjudged = cases[i].unjudged;
        bench_message(&b, 1, 3, &prepare, 1);
        assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
    }
}

static void traffic_that_bypasses_the_proxy_is_not_judged(void **state)
{
    struct bench b;
    open_fake(&b);
    struct tc_observation spliced = {.kind = TC_OBS_SPLICED, .node = 0, .peer = 2};
    bench_observe(&b, spliced);
    bench_message(&b, 1, 3, &prepare, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->finding_total, 0);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME); /* the toy protocol has no rules */
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

static void a_wiped_replica_is_judged_above_its_lost_votes(void **state)
{
    for (uint64_t lost = 6; lost <= 7; lost++) {
        const struct toy earlier = {.type = TOY_PROPOSE, .view = 1, .sequence = lost, .value = 'a', .signer = 1};
        struct bench b;
        open_fake(&b);
        fake_protocol.views_restart = true;
        bench_message(&b, 1, 3, &earlier, 1);
        tc_nodeset_add(&b.faults.wiped, 1);
        bench_traitor(&b, 1);
        bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 1, .text = "", .erased_by = TC_WIPE});
        bench_message(&b, 1, 3, &prepare, 1);
        assert_int_equal(bench_finish(&b, NAME)->status == TC_VIOLATED, lost < prepare.sequence);
        bench_close(&b);
    }
}

static void a_rule_that_binds_a_wiped_replica_binds_no_traitor(void **state)
{
    for (int variant = 0; variant < 4; variant++) {
        const bool is_wiped = variant & 1, binds = variant & 2;
        struct bench b;
        open_fake(&b);
        calls.binds_wiped = binds;
        if (is_wiped)
            tc_nodeset_add(&b.faults.wiped, 1);
        bench_traitor(&b, 1);
        bench_message(&b, 1, 3, &prepare, 1);
        assert_int_equal(bench_finish(&b, NAME)->status == TC_VIOLATED, is_wiped && binds);
        bench_close(&b);
    }
}

static void steps_from_before_the_takeover_are_not_judged(void **state)
{
    for (uint64_t direct = 6; direct <= 7; direct++) {
        struct bench b;
        open_fake(&b);
        tc_judge_links_direct(b.judge, direct);
        bench_message(&b, 1, 3, &prepare, 1);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, direct == 7 ? TC_HOLDS : TC_VIOLATED);
        assert_int_equal(j->result.compared, direct == 7 ? 12002 : 12003);
        bench_close(&b);
    }
}

static void the_justifier_learns_when_the_attack_begins(void **state)
{
    struct bench b;
    open_fake(&b);
    const unsigned before = calls.observed;
    bench_phase(&b, TC_RUN_DURING);
    assert_int_equal(calls.observed, before + 1);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_justifier_learns_when_the_attack_begins),
        cmocka_unit_test(a_rule_that_binds_a_wiped_replica_binds_no_traitor),
        cmocka_unit_test(a_breach_has_its_message_and_rule),
        cmocka_unit_test(a_breach_lists_the_votes_that_the_replica_received),
        cmocka_unit_test(a_breach_about_a_slot_lists_the_votes_of_that_slot),
        cmocka_unit_test(forged_votes_are_not_listed),
        cmocka_unit_test(forged_votes_do_not_hide_the_support),
        cmocka_unit_test(a_stated_rule_enter_names_the_line_for_timers),
        cmocka_unit_test(what_is_judged_at_the_end_has_its_own_time),
        cmocka_unit_test(the_broken_rule_precedes_its_consequence),
        cmocka_unit_test(breaches_of_a_traitor_hold),
        cmocka_unit_test(a_wiped_replica_is_judged_above_its_lost_votes),
        cmocka_unit_test(only_unchanged_messages_of_correct_nodes_are_trusted),
        cmocka_unit_test(few_judged_statements_are_not_a_verdict),
        cmocka_unit_test(traffic_that_bypasses_the_proxy_is_not_judged),
        cmocka_unit_test(steps_from_before_the_takeover_are_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
