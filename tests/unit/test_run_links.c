/* Encrypted links of a network that is already running: a link that never came up through the proxy is excluded from
 * the verdict; one that came up, or that was reported as failed, is not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/cometbft/protocol_parts.h"

#include "checks_fixture.h"
#include "proxy/nodes/diagnose/links.c" /* the program's own part, in no library */

const char *tc_run_dialled(void *self, uint16_t from, uint16_t to)
{
    (void)self, (void)from, (void)to;
    return "an address";
}

uint16_t tc_run_signer_awaited(const struct tc_run_checks *checks)
{
    return TC_NODE_NONE;
}

void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE])
{
    snprintf(id, TC_IDENTITY_ID_SIZE, "%040u", node);
}

/* A run over the bench's judge: four replicas, and a client with a request that is never answered. */
struct world {
    struct bench bench;
    struct tc_scenario scenario;
    struct checked_run run;
};

static void open_world(struct world *w, bool start)
{
    struct tc_error err = {0};
    const struct tc_judge_config config = {.has_messages = true, .has_client_history = true, .links_complete = true};
    memset(w, 0, sizeof *w);
    bench_open_config(&w->bench, 4, 1, "bounded-recovery", config);
    w->scenario.cluster.start = start;
    w->run = (struct checked_run){
        .session.cluster = w->bench.cluster, .session.protocol = &tc_cometbft, .session.judge = w->bench.judge};
    connect_run(&w->run, &w->scenario);
    assert_int_equal(tc_run_links_open(&w->run.checks, &err), 0);
}

static void happen(struct world *w, enum tc_observation_kind kind, uint16_t node, uint16_t peer)
{
    char text[TC_RUN_LINK_TEXT_MAX];
    const struct tc_observation o = {.kind = kind, .node = node, .peer = peer, .text = ""};
    tc_run_links_observe(&w->run.checks, &o, text);
}

static void phase(struct world *w, enum tc_run_phase phase)
{
    char text[TC_RUN_LINK_TEXT_MAX];
    struct tc_observation o = {.kind = TC_OBS_PHASE};
    o.phase.phase = phase;
    assert_false(tc_run_links_observe(&w->run.checks, &o, text));
    w->run.checks.phase = phase;
    bench_phase(&w->bench, phase);
}

/* All links come up except the one between 2 and 3, which comes up only if `last`; nothing is decided. If `other_way`
 * is set, a node reports a connection that bypasses turncoat. */
static void run_past(struct world *w, bool start, bool last, const char *other_way)
{
    open_world(w, start);
    bench_request(&w->bench, 128, 1, true);
    for (uint16_t a = 0; a < 4; a++)
        for (uint16_t b = a + 1; b < 4; b++)
            if (a < 2 || last)
                happen(w, TC_OBS_LINK_UP, b, a);
    phase(w, TC_RUN_DURING);
    if (other_way) {
        char text[TC_RUN_LINK_TEXT_MAX];
        const struct tc_observation o = {.kind = TC_OBS_BYPASS, .node = 2, .peer = TC_NODE_NONE, .text = other_way};
        assert_true(tc_run_links_observe(&w->run.checks, &o, text));
        assert_string_equal(text, other_way);
    }
    happen(w, TC_OBS_LINK_DOWN, 1, 0); /* a link that was up and closed does not bypass turncoat */
    w->bench.now_ns += UINT64_C(10000000000);
    phase(w, TC_RUN_ENDED);
}

static void run_with(struct world *w, bool start, bool last)
{
    run_past(w, start, last, NULL);
}

static void close_world(struct world *w)
{
    tc_run_links_close(&w->run.checks);
    bench_close(&w->bench);
}

static void a_link_that_bypasses_turncoat_is_not_judged(void **state)
{
    struct world w;
    run_with(&w, false, false);
    const struct tc_judgement *j = bench_finish(&w.bench, "bounded-recovery");
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->finding_total, 0);
    close_world(&w);
}

static void with_all_links_the_run_is_judged(void **state)
{
    struct world w;
    run_with(&w, false, true);
    assert_int_equal(bench_finish(&w.bench, "bounded-recovery")->status, TC_VIOLATED);
    close_world(&w);
    run_with(&w, true, false); /* turncoat started these nodes with their peers' addresses, so the link is only late */
    assert_int_equal(bench_finish(&w.bench, "bounded-recovery")->status, TC_VIOLATED);
    close_world(&w);
}

static void a_broken_link_does_not_bypass_turncoat(void **state)
{
    struct world w;
    char text[TC_RUN_LINK_TEXT_MAX];
    struct tc_observation broken = {.kind = TC_OBS_BROKEN, .node = 2, .peer = 3, .text = "its handshake was refused"};
    open_world(&w, false);
    for (uint16_t b = 1; b < 4; b++)
        for (uint16_t a = 0; a < b && a < 2; a++)
            happen(&w, TC_OBS_LINK_UP, b, a);
    w.run.checks.phase = TC_RUN_BEFORE;
    assert_true(tc_run_links_observe(&w.run.checks, &broken, text));
    assert_string_equal(text, "3 – 2 broke at replica 2's end: its handshake was refused");
    bench_request(&w.bench, 128, 1, true);
    phase(&w, TC_RUN_DURING);
    w.bench.now_ns += UINT64_C(10000000000);
    phase(&w, TC_RUN_ENDED);
    assert_int_equal(bench_finish(&w.bench, "bounded-recovery")->status, TC_VIOLATED);
    close_world(&w);
}

/* A connecting node that learnt another link's address by gossip is ignored; a node with an unknown key is reported. */
static void a_node_on_another_nodes_link_is_ignored(void **state)
{
    static const char *const found[] = {"0000000000000000000000000000000000000001", "another"};
    for (int i = 0; i < 2; i++) {
        struct world w;
        char text[TC_RUN_LINK_TEXT_MAX];
        struct tc_observation broken = {.kind = TC_OBS_BROKEN, .node = 0, .peer = 3, .text = "a wrong key"};
        broken.exit.found_id = found[i];
        broken.exit.status = TC_EKEY;
        open_world(&w, false);
        w.run.checks.phase = TC_RUN_BEFORE;
        assert_false(tc_run_links_was_up(&w.run.checks, 0));
        assert_int_equal(tc_run_links_observe(&w.run.checks, &broken, text), i);
        happen(&w, TC_OBS_LINK_UP, 2, 0);
        assert_true(tc_run_links_was_up(&w.run.checks, 0));
        close_world(&w);
    }
}

/* A replica accepts connections but never completes the handshake: the messages on its link are unknown. */
static void an_endless_handshake_is_inconclusive(void **state)
{
    for (int comes_up = 0; comes_up < 2; comes_up++) {
        struct world w;
        char text[TC_RUN_LINK_TEXT_MAX];
        uint32_t at = 0;
        struct tc_observation broken = {.kind = TC_OBS_BROKEN, .node = 2, .peer = 3, .text = "no end"};
        broken.exit.status = TC_EUNREACHABLE;
        open_world(&w, false);
        for (uint16_t b = 1; b < 4; b++)
            for (uint16_t a = 0; a < b && a < 2; a++)
                happen(&w, TC_OBS_LINK_UP, b, a);
        w.run.checks.phase = TC_RUN_BEFORE;
        assert_false(tc_run_links_observe(&w.run.checks, &broken, text)); /* the next handshake may succeed */
        assert_true(tc_run_links_missing(&w.run.checks, &at, text));
        assert_non_null(
            strstr(text, "2 – 3 is not up: replica 2 accepts the connection, but does not complete the handshake"));
        phase(&w, TC_RUN_DURING);
        if (comes_up)
            happen(&w, TC_OBS_LINK_UP, 2, 3);
        phase(&w, TC_RUN_ENDED);
        tc_run_links_end(&w.run.checks);
        bench_finish(&w.bench, "bounded-recovery");
        struct tc_verdict_summary summary;
        tc_judge_summary(w.bench.judge, 0, &summary);
        assert_int_equal(strstr(summary.sentence, "2 – 3 is not up: replica 2 accepts the connection") != NULL,
                         !comes_up);
        assert_true(comes_up || summary.status == TC_INCONCLUSIVE);
        close_world(&w);
    }
}

/* Sends the node's own NodeInfo, as when a link comes up. */
static void send_node_info(struct world *w, uint16_t from, uint16_t to, const char *network, uint64_t block_version)
{
    Cometbft__ProtocolVersion version = COMETBFT__PROTOCOL_VERSION__INIT;
    Cometbft__NodeInfo info = COMETBFT__NODE_INFO__INIT;
    version.block = block_version;
    info.protocol_version = &version;
    info.network = (char *)(uintptr_t)network;
    struct tc_statement s = {.fields = {&cometbft__node_info__descriptor, &info}};
    const struct tc_message m = {
        .from = from, .to = to, .decoded = true, .type = "node-info", .statements = &s, .statement_count = 1};
    struct tc_observation o = {.kind = TC_OBS_MESSAGE};
    char text[TC_RUN_LINK_TEXT_MAX];
    o.message.message = &m;
    o.message.sent = true;
    assert_false(tc_run_links_observe(&w->run.checks, &o, text));
}

/* A link that closes right after the handshake, three times: it is reported the first time, with the reason, and the
 * run is inconclusive. For nodes that turncoat started it is a part of their start. */
static void refused(bool start, const char *network, uint64_t block_version, const char *wanted)
{
    struct world w;
    open_world(&w, start);
    for (int i = 0; i < 3; i++) {
        char text[TC_RUN_LINK_TEXT_MAX];
        const struct tc_observation down = {.kind = TC_OBS_LINK_DOWN, .node = 1, .peer = 3};
        happen(&w, TC_OBS_LINK_UP, 1, 3);
        send_node_info(&w, 1, 3, "chain", 11);
        send_node_info(&w, 3, 1, network, block_version);
        assert_int_equal(tc_run_links_observe(&w.run.checks, &down, text), i == 0);
        if (i == 0)
            assert_non_null(strstr(text, wanted));
    }
    struct tc_verdict_summary summary;
    bench_finish(&w.bench, "bounded-recovery");
    tc_judge_summary(w.bench.judge, 0, &summary);
    assert_int_equal(strstr(summary.sentence, wanted) != NULL, !start);
    assert_true(start || summary.status == TC_INCONCLUSIVE);
    close_world(&w);
}

static void a_refused_link_is_reported_once(void **state)
{
    static const char networks[] = "1 – 3 refused: replica 1 is of the network \"chain\", replica 3 of \"other\"";
    refused(false, "other", 11, networks);
    refused(true, "other", 11, networks);
    refused(false, "chain", 12, "1 – 3 refused: replica 1 has block version 11, replica 3 has 12");
    refused(false, "chain", 11, "1 – 3 closed right after the handshake: does replica 1 know replica 3 by the id ");
}

/* In a laboratory two nodes dial each other at once and refuse the second connection, perhaps both: that is no refused
 * link. Links that neither node's home lists are not awaited. */
static void nodes_of_a_laboratory_may_dial_each_other(void **state)
{
    struct world w;
    char text[TC_RUN_LINK_TEXT_MAX];
    uint32_t at = 0;
    open_world(&w, false);
    w.scenario.cluster.commands = true;
    happen(&w, TC_OBS_LINK_UP, 0, 1);
    happen(&w, TC_OBS_LINK_UP, 1, 0);
    happen(&w, TC_OBS_LINK_DOWN, 0, 1);
    assert_true(tc_run_link_is_up(&w.run.checks, 0, 1));
    const struct tc_observation down = {.kind = TC_OBS_LINK_DOWN, .node = 1, .peer = 0};
    assert_false(tc_run_links_observe(&w.run.checks, &down, text));
    assert_false(tc_run_link_is_up(&w.run.checks, 0, 1));
    for (int i = 0; i < 4; i++)
        w.scenario.cluster.nodes[i].peers_known = true;
    tc_nodeset_add(&w.scenario.cluster.nodes[3].peers, 2);
    assert_true(tc_run_links_missing(&w.run.checks, &at, text));
    assert_non_null(strstr(text, "2 – 3 is not up"));
    assert_false(tc_run_links_missing(&w.run.checks, &at, text));
    close_world(&w);
}

/* All links are up, but two replicas have another connection: an attack between them may have had no effect. */
static void a_bypassing_connection_is_inconclusive(void **state)
{
    for (int bypassed = 0; bypassed < 2; bypassed++) {
        struct world w;
        struct tc_verdict_summary summary;
        run_past(&w, false, true, bypassed ? "by \"full\"" : NULL);
        assert_int_equal(bench_finish(&w.bench, "bounded-recovery")->status, bypassed ? TC_NOT_JUDGED : TC_VIOLATED);
        tc_judge_summary(w.bench.judge, 0, &summary);
        assert_int_equal(strstr(summary.sentence, "inconclusive: by \"full\"") != NULL, bypassed);
        close_world(&w);
    }
}

/* A full node may be behind, since its vote is not needed. */
static void a_validator_that_is_behind_is_inconclusive(void **state)
{
    for (int votes = 0; votes < 2; votes++) {
        struct world w;
        struct tc_verdict_summary summary;
        const struct tc_rpc_identity identity = {.is_behind = true, .height = 7};
        open_world(&w, false);
        tc_run_network(&w.run.checks)->identities[2] = &identity;
        tc_run_network(&w.run.checks)->members.whole = true;
        if (votes)
            tc_nodeset_add(&tc_run_network(&w.run.checks)->members.listed, 2);
        phase(&w, TC_RUN_DURING);
        phase(&w, TC_RUN_ENDED);
        bench_finish(&w.bench, "bounded-recovery");
        tc_judge_summary(w.bench.judge, 0, &summary);
        assert_int_equal(strstr(summary.sentence, "replica 2 was not yet voting when the attack began") != NULL, votes);
        close_world(&w);
    }
}

static void validators_that_start_with_the_attack_are_not_behind(void **state)
{
    static const struct {
        uint64_t before_ns, others_height;
        bool is_behind;
    } cases[] = {{0, 0, false}, {0, 9, true}, {1, 0, true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world w;
        struct tc_verdict_summary summary;
        const struct tc_rpc_identity starting = {.is_behind = true}, other = {.height = cases[i].others_height};
        open_world(&w, false);
        w.scenario.cluster.commands = true;
        w.scenario.phase_ns[TC_RUN_BEFORE] = cases[i].before_ns;
        tc_run_network(&w.run.checks)->identities[1] = &other;
        tc_run_network(&w.run.checks)->identities[2] = &starting;
        phase(&w, TC_RUN_DURING);
        phase(&w, TC_RUN_ENDED);
        bench_finish(&w.bench, "bounded-recovery");
        tc_judge_summary(w.bench.judge, 0, &summary);
        assert_int_equal(strstr(summary.sentence, "replica 2 was not yet voting") != NULL, cases[i].is_behind);
        close_world(&w);
    }
}

/* The map has a star around replica 0, of whose links so many come up. */
static void open_star(struct world *w, uint16_t up)
{
    static struct tc_topology map = {.replica_count = 4, .node_count = 4, .link_count = 3};
    open_world(w, false);
    for (uint16_t node = 0; node < 4; node++) {
        map.nodes[node] = (struct tc_topology_node){.power = 1, .is_in_reach = true, .has_all_links = true};
        map.links[node] = (struct tc_topology_link){.ends = {node + 1, 0}};
    }
    tc_run_links_close(&w->run.checks);
    w->run.nodes.map = &map;
    assert_int_equal(tc_run_links_open(&w->run.checks, &(struct tc_error){0}), 0);
    for (uint16_t leaf = 1; leaf <= up; leaf++)
        happen(w, TC_OBS_LINK_UP, leaf, 0);
}

static void only_the_links_of_the_map_must_come_up(void **state)
{
    struct world w;
    char text[TC_RUN_LINK_TEXT_MAX];
    for (uint16_t up = 2; up <= 3; up++) {
        open_star(&w, up);
        assert_int_equal(tc_run_links_known(&w.run.checks), up == 3);
        phase(&w, TC_RUN_DURING);
        assert_int_equal(tc_judge_partial(w.bench.judge, text) == NULL, up == 3);
        close_world(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_that_bypasses_turncoat_is_not_judged),
        cmocka_unit_test(with_all_links_the_run_is_judged),
        cmocka_unit_test(a_broken_link_does_not_bypass_turncoat),
        cmocka_unit_test(a_node_on_another_nodes_link_is_ignored),
        cmocka_unit_test(an_endless_handshake_is_inconclusive),
        cmocka_unit_test(a_refused_link_is_reported_once),
        cmocka_unit_test(nodes_of_a_laboratory_may_dial_each_other),
        cmocka_unit_test(a_bypassing_connection_is_inconclusive),
        cmocka_unit_test(a_validator_that_is_behind_is_inconclusive),
        cmocka_unit_test(validators_that_start_with_the_attack_are_not_behind),
        cmocka_unit_test(only_the_links_of_the_map_must_come_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
