/* What a run concludes from failed handshakes and unknown diallers, where each replica has one address for all peers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "oracles/judge/internal.h"
#include "proxy/nodes/attach/identities.h"
#include "proxy/wire/link/link.h"
#include "tests/lib/judge_bench.h"

static struct tc_scenario scenario;
static struct tc_session session;
static struct tc_run_nodes nodes;
static struct bench bench;

/* Replicas 1 to 3 have had links. */
static int open_run(void **state)
{
    static const struct tc_link no_layers;
    static struct tc_protocol protocol = {.link = &no_layers};
    struct tc_error err = {0};
    char text[TC_RUN_LINK_TEXT_MAX];
    bench_open(&bench, 4, 1, NULL);
    session.cluster.n = 4;
    session.protocol = &protocol;
    session.judge = bench.judge;
    nodes.scenario = &scenario;
    nodes.session = &session;
    assert_int_equal(tc_run_identities_open(&nodes, &err), 0);
    for (uint16_t id = 2; id < 4; id++)
        tc_run_identities_observe(&nodes, &(struct tc_observation){.kind = TC_OBS_LINK_UP, .node = id, .peer = 1},
                                  text);
    return 0;
}

static int close_run(void **state)
{
    tc_run_identities_close(&nodes);
    bench_close(&bench);
    return 0;
}

static void observe(enum tc_observation_kind kind, uint16_t dialler, uint16_t listener, int status)
{
    char text[TC_RUN_LINK_TEXT_MAX];
    struct tc_observation o = {.kind = kind, .node = dialler, .peer = listener, .text = "the nodes need TLS"};
    o.exit.status = status;
    tc_run_identities_observe(&nodes, &o, text);
}

static bool is_read(uint16_t dialler, uint16_t listener)
{
    struct tc_transport_config config = {.nodes = {dialler, listener}, .link = session.protocol->link};
    tc_run_identities_configure(&nodes, &config);
    return !config.unread_reason;
}

static const char *end_run(void)
{
    tc_run_identities_end(&nodes);
    return bench.judge->excuse;
}

static void a_stranger_may_be_the_replica_without_a_link(void **state)
{
    assert_string_equal(end_run(), "");
    observe(TC_OBS_BROKEN, 1, TC_CLIENT_FIRST, TC_EUNREACHABLE);
    assert_non_null(strstr(end_run(), "replica 0 had no link"));
    assert_true(bench.judge->lacks_key);
}

static void a_client_excuses_nothing(void **state)
{
    observe(TC_OBS_LINK_UP, TC_CLIENT_FIRST, 1, 0);
    observe(TC_OBS_LINK_UP, 0, 1, 0);
    assert_string_equal(end_run(), "");
}

static void an_abandoned_handshake_does_not_outweigh_a_finished_one(void **state)
{
    observe(TC_OBS_BROKEN, TC_NODE_NONE, 1, TC_EINTERRUPTED);
    observe(TC_OBS_BROKEN, 2, 3, TC_EINTERRUPTED);
    assert_true(is_read(TC_NODE_NONE, 1) && is_read(2, 3));
    assert_string_equal(bench.judge->excuse, "");
    assert_non_null(strstr(end_run(), "replica 0 had no link that turncoat could read, and the nodes need TLS"));
    observe(TC_OBS_BROKEN, 0, 1, TC_EINTERRUPTED);
    assert_false(is_read(0, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_stranger_may_be_the_replica_without_a_link, open_run, close_run),
        cmocka_unit_test_setup_teardown(a_client_excuses_nothing, open_run, close_run),
        cmocka_unit_test_setup_teardown(an_abandoned_handshake_does_not_outweigh_a_finished_one, open_run, close_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
