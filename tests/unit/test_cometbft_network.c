/* What CometBFT's nodes say about their network, and which end dials a closed link again. */
#include "proxy/base/bytes.h"
#include "proxy/nodes/cometbft/redial.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>

#include <cmocka.h>

#define A   "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B   "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define KEY "'pub_key':{'type':'tendermint/PubKeyEd25519','value':'AQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA='}"

/* The texts here have ' in place of ". The result is valid until the next call. */
static struct tc_slice quote(const char *text)
{
    static char copy[2048];
    (void)snprintf(copy, sizeof copy, "%s", text);
    for (char *at = copy; (at = strchr(at, '\''));)
        *at = '"';
    return tc_slice_of(copy);
}

static void test_peers_are_sorted_and_printable(void **state)
{
    static struct tc_cometbft_peers peers;
    char text[TC_SOCKET_END_TEXT_MAX];
    assert_true(tc_cometbft_peers_parse(
        quote("{'result':{'peers':["
              "{'node_info':{'id':'" B "','listen_addr':'tcp://0.0.0.0:26656','channels':'402001','moniker':'b\\u001b',"
              "'other':{'rpc_address':'tcp://127.0.0.1:26657'}},'is_outbound':true,'remote_ip':'10.0.0.2'},"
              "{'node_info':{'id':'" A "','listen_addr':'seed.example:1','channels':'00',"
              "'other':{'rpc_address':'tcp://0.0.0.0:36657'}},'is_outbound':false,'remote_ip':'fd00::1'}]}}"),
        &peers));
    const struct tc_cometbft_peer *seed = &peers.list[0], *node = &peers.list[1];
    assert_int_equal(peers.count, 2);
    assert_string_equal(tc_socket_end_text(&seed->address, text), "[fd00::1]:1");
    assert_true(seed->info.has_pex && !seed->info.has_consensus && !seed->is_outbound);
    assert_int_equal(seed->info.rpc_port, 36657);
    assert_string_equal(tc_socket_end_text(&node->address, text), "10.0.0.2:26656");
    assert_true(!node->info.has_pex && node->info.has_consensus && node->is_outbound);
    assert_int_equal(node->info.rpc_port, 0);
    assert_string_equal(node->info.moniker, "b?");
    assert_true(tc_cometbft_peers_parse(quote("{'result':{'peers':[]}}"), &peers));
    assert_false(tc_cometbft_peers_parse(quote("{'error':{}}"), &peers));
    assert_false(tc_cometbft_peers_parse(quote("{'result':{'peers':[{'node_info':{'id':'x'}}]}}"), &peers));
}

static void test_pages_of_validators_have_one_height(void **state)
{
    static struct tc_cometbft_validators set;
#define PAGE(height, power)                                                                                            \
    quote("{'result':{'block_height':'" height "','total':'2','validators':[{" KEY ",'voting_power':'" power "'}]}}")
    assert_true(tc_cometbft_validators_parse(PAGE("7", "10"), &set));
    assert_false(tc_cometbft_validators_parse(PAGE("8", "20"), &set));
    assert_false(tc_cometbft_validators_parse(PAGE("7", "9000000000000000000"), &set));
    assert_true(tc_cometbft_validators_parse(PAGE("7", "20"), &set));
    assert_true(set.count == 2 && set.list[0].power == 10 && set.list[1].power == 20);
    assert_false(tc_cometbft_validators_parse(PAGE("7", "30"), &set));
    assert_true(tc_cometbft_genesis_validators(quote("{'validators':[{" KEY ",'power':'5'}]}"), &set));
    assert_true(set.count == 1 && set.list[0].power == 5);
    assert_false(tc_cometbft_genesis_validators(quote("{'validators':[]}"), &set));
}

static void test_the_usual_interval_ignores_genesis_and_a_halt(void **state)
{
#define BLOCK(time, parent) "{'header':{'time':'2026-01-01T" time "Z','last_block_id':{'hash':'" parent "'}}}"
#define FIRST_TWO           BLOCK("09:00:00", "AA") "," BLOCK("01:00:00", "") "]}}"
#define LATER               BLOCK("09:01:04", "AA") "," BLOCK("09:01:02", "AA") "," BLOCK("09:00:02", "AA") ","
    assert_int_equal(tc_cometbft_block_interval_ns(quote("{'result':{'block_metas':[" FIRST_TWO)), 0);
    assert_int_equal(tc_cometbft_block_interval_ns(quote("{'result':{'block_metas':[" LATER FIRST_TWO)), 2000000000);
}

static void test_a_commit_tells_its_signers(void **state)
{
    static struct tc_cometbft_validators set = {.count = 2, .list = {{.address = "AA"}, {.address = "BB"}}};
    assert_false(tc_cometbft_commit_parse(quote("{'error':{}}"), &set));
    assert_true(tc_cometbft_commit_parse(quote("{'result':{'signed_header':{'commit':{'signatures':["
                                               "{'validator_address':''},{'validator_address':'BB'}]}}}}"),
                                         &set));
    assert_false(set.list[0].has_signed);
    assert_true(set.list[1].has_signed);
}

static void test_a_list_tells_the_only_id_at_an_address(void **state)
{
    char id[TC_IDENTITY_ID_SIZE];
    struct tc_socket_end address;
    char *book = tc_cometbft_book_parse(quote("{'addrs':[{'addr':{'id':'" A "','ip':'10.0.0.2','port':1}},"
                                              "{'addr':{'id':'" B "','ip':'10.0.0.2','port':2}}]}"));
    assert_non_null(book);
    assert_true(tc_cometbft_end_parse("10.0.0.2:2", &address));
    assert_true(tc_cometbft_list_find(tc_slice_of(book), &address, id));
    assert_string_equal(id, B);
    address.port = 0;
    assert_false(tc_cometbft_list_find(tc_slice_of(book), &address, id));
    assert_true(tc_cometbft_list_find(tc_slice_of(" tcp://" A "@10.0.0.2:5, " B "@node:5"), &address, id));
    assert_int_equal(address.port, 5);
    free(book);
}

static enum tc_redial find_redial(const char *config, const char *announced, enum tc_topology_role role,
                                  bool has_dialled)
{
    static struct tc_cometbft_places places;
    char text[256];
    struct tc_settings settings;
    struct tc_topology_node node = {.id = A}, other = {.id = B, .role = role};
    struct tc_cometbft_node_info info = {.id = B};
    (void)snprintf(text, sizeof text, "[p2p]\n%s\n", config);
    (void)snprintf(info.announced, sizeof info.announced, "%s", announced);
    assert_true(tc_cometbft_end_parse("10.0.0.2:1", &other.address));
    assert_int_equal(tc_cometbft_config_parse(quote(text), NULL, &settings, &places, NULL), 0);
    const struct tc_cometbft_end own = {.node = &node, .settings = &settings, .places = &places, .outbound = 1};
    return tc_cometbft_redial(&own, &(struct tc_cometbft_end){.node = &other, .info = &info}, has_dialled);
}

#define PERSISTENT "persistent_peers = '" B "@10.0.0.2:1'\n"
#define LAX        "addr_book_strict = false\n"

static void test_the_settings_tell_who_dials_again(void **state)
{
    static const struct {
        const char *config, *announced;
        bool has_dialled;
        enum tc_redial redial;
    } rows[] = {{PERSISTENT "pex = false", ":1", true, TC_REDIAL_AT_ONCE},
                {PERSISTENT "pex = false", "10.0.0.2:1", false, TC_REDIAL_AT_ONCE},
                {PERSISTENT "pex = false", ":1", false, TC_REDIAL_NEVER},
                {PERSISTENT LAX, ":1", false, TC_REDIAL_LATER},
                {PERSISTENT, ":1", false, TC_REDIAL_NEVER},
                {"", ":1", true, TC_REDIAL_LATER},
                {"pex = false", ":1", true, TC_REDIAL_NEVER},
                {"seed_mode = true", ":1", true, TC_REDIAL_NEVER},
                {LAX, ":1", false, TC_REDIAL_NEVER},
                {LAX, "10.0.0.2:1", false, TC_REDIAL_LATER},
                {"", "10.0.0.2:1", false, TC_REDIAL_NEVER},
                {"", "198.51.100.1:1", false, TC_REDIAL_LATER},
                {LAX "private_peer_ids = '" B "'", "10.0.0.2:1", false, TC_REDIAL_NEVER},
                {LAX "max_num_outbound_peers = 1", "10.0.0.2:1", false, TC_REDIAL_NEVER},
                {LAX "max_num_outbound_peers = 1", "10.0.0.2:1", true, TC_REDIAL_LATER}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (find_redial(rows[i].config, rows[i].announced, TC_TOPOLOGY_PEER, rows[i].has_dialled) != rows[i].redial)
            fail_msg("row %zu", i);
    assert_int_equal(find_redial("", ":1", TC_TOPOLOGY_SEED, true), TC_REDIAL_NEVER);
}

static void test_a_dialler_out_of_reach_shows_what_it_will_do(void **state)
{
    const struct tc_topology_node node = {.id = A};
    struct tc_cometbft_node_info info = {.id = A};
    const struct tc_cometbft_end end = {.node = &node, .info = &info};
    assert_int_equal(tc_cometbft_redial(&end, &end, false), TC_REDIAL_UNKNOWN);
    assert_int_equal(tc_cometbft_redial(&end, &end, true), TC_REDIAL_AT_ONCE);
    info.has_pex = true;
    assert_int_equal(tc_cometbft_redial(&end, &end, true), TC_REDIAL_LATER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_peers_are_sorted_and_printable),
        cmocka_unit_test(test_pages_of_validators_have_one_height),
        cmocka_unit_test(test_the_usual_interval_ignores_genesis_and_a_halt),
        cmocka_unit_test(test_a_list_tells_the_only_id_at_an_address),
        cmocka_unit_test(test_a_commit_tells_its_signers),
        cmocka_unit_test(test_the_settings_tell_who_dials_again),
        cmocka_unit_test(test_a_dialler_out_of_reach_shows_what_it_will_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
