/* From sockets to a map: its links, the roles of its nodes, and their names. */
#include "proxy/base/net/listen.h"
#include "proxy/nodes/topology/connections.h"
#include "proxy/nodes/topology/naming.h"
#include "proxy/nodes/topology/roles.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <setjmp.h>

#include <cmocka.h>

static struct tc_topology map;
static struct tc_topology_socket list[16];
static struct tc_topology_sockets sockets;

static int clear_map(void **state)
{
    memset(&map, 0, sizeof map);
    sockets = (struct tc_topology_sockets){list, 0};
    return 0;
}

static struct tc_socket_end parse_end(const char *text)
{
    struct tc_endpoint endpoint;
    struct tc_socket_end end;
    assert_int_equal(tc_endpoint_parse(text, &endpoint, NULL), 0);
    end.port = tc_endpoint_port(&endpoint);
    tc_endpoint_ip(&endpoint, end.ip);
    return end;
}

/* `address` NULL: it is not known. */
static struct tc_topology_node *add_node(const char *address, bool is_in_reach)
{
    struct tc_topology_node *node = &map.nodes[tc_topology_add_node(&map)];
    if (address)
        node->address = parse_end(address);
    node->is_in_reach = node->has_all_links = is_in_reach;
    map.replica_count += is_in_reach;
    return node;
}

static void add_socket(uint16_t node, uint16_t network, const char *local, const char *peer)
{
    const bool is_accepted = parse_end(local).port == map.nodes[node].address.port;
    list[sockets.count++] =
        (struct tc_topology_socket){parse_end(local), parse_end(peer), node, network, is_accepted, false};
}

/* As in "0>1 2>0". */
static void expect_links(bool is_for_peers_only, const char *expected)
{
    char text[128] = "";
    tc_topology_pair_sockets(&map, sockets);
    tc_topology_place_sockets(&map, sockets, is_for_peers_only);
    for (uint32_t i = 0; i < map.link_count; i++)
        (void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%u>%u", i ? " " : "", map.links[i].ends[0],
                       map.links[i].ends[1]);
    assert_string_equal(text, expected);
}

static void test_each_network_has_its_own_loopback(void **state)
{
    add_node("127.0.0.1:7000", true);
    add_node("127.0.0.1:7001", true);
    add_node("10.0.0.3:7001", true);
    add_socket(0, 0, "127.0.0.1:40000", "127.0.0.1:7001");
    add_socket(2, 2, "127.0.0.1:7001", "127.0.0.1:40000");
    add_socket(1, 0, "127.0.0.1:7001", "127.0.0.1:40000");
    expect_links(false, "0>1");
}

static void test_a_service_changes_the_destination(void **state)
{
    add_node("10.1.0.1:7000", true);
    add_node("10.1.0.2:7000", true);
    add_socket(0, 0, "10.1.0.1:40000", "10.96.0.21:7000");
    add_socket(1, 1, "10.1.0.2:7000", "10.1.0.1:40000");
    expect_links(true, "0>1");
    assert_int_equal(map.node_count, 2);
}

static void test_masquerading_changes_both_addresses(void **state)
{
    add_node("172.17.0.2:7000", true);
    add_node("172.18.0.2:7000", true);
    add_socket(1, 1, "172.18.0.2:40000", "192.168.1.5:7100");
    add_socket(0, 0, "172.17.0.2:7000", "172.17.0.1:40000");
    expect_links(true, "1>0");
    assert_int_equal(map.node_count, 2);
}

static void test_a_forwarder_is_no_node(void **state)
{
    add_node("192.168.1.5:7000", true);
    add_node("192.168.1.6:7000", true);
    add_socket(0, 0, "192.168.1.5:40000", "192.168.1.6:7000");
    add_socket(1, 1, "172.17.0.2:7000", "172.17.0.1:51000");
    expect_links(true, "0>1");
    assert_int_equal(map.node_count, 2);
}

static void test_a_node_may_dial_from_its_own_port(void **state)
{
    add_node("10.0.0.1:7000", true);
    add_node("10.0.0.2:7000", true);
    add_node("10.0.0.3:7000", true);
    add_socket(0, 0, "10.0.0.1:7000", "10.0.0.3:7000");
    add_socket(1, 1, "10.0.0.2:7000", "10.0.0.3:7000");
    add_socket(2, 2, "10.0.0.3:7000", "10.0.0.1:7000");
    add_socket(2, 2, "10.0.0.3:7000", "10.0.0.2:7000");
    expect_links(false, "0>2 1>2");
}

static void add_strangers(void)
{
    add_node("10.0.0.1:7000", true);
    add_node("10.0.0.2:7002", false);
    add_socket(0, 0, "10.0.0.1:40000", "10.0.0.8:5432");
    add_socket(0, 0, "10.0.0.1:40001", "10.0.0.3:7000");
    add_socket(0, 0, "10.0.0.1:7000", "10.0.0.2:50000");
    add_socket(0, 0, "10.0.0.1:7000", "10.0.0.9:50001");
}

static void test_clients_and_databases_are_no_nodes(void **state)
{
    add_strangers();
    expect_links(false, "0>2 1>0");
    assert_int_equal(map.node_count, 3);
}

static void test_a_port_for_peers_has_no_clients(void **state)
{
    add_strangers();
    expect_links(true, "0>2 1>0 3>0");
    assert_false(map.nodes[2].has_guessed_port);
    assert_true(map.nodes[3].has_guessed_port);
}

/* Validator 0 reaches 1 and 2 through 3, and 4 hangs on 0 alone. 5 is a peer of 1, which also has validator 2. */
static void add_guarded_chain(bool is_in_reach)
{
    static const uint16_t links[][2] = {{0, 3}, {0, 4}, {3, 1}, {1, 2}, {5, 1}, {5, 2}};
    map.has_validator_set = true;
    for (uint16_t node = 0; node < 6; node++)
        add_node("10.0.0.1:7000", node == 0 || is_in_reach)->power = node < 3;
    for (size_t i = 0; i < sizeof links / sizeof *links; i++)
        tc_topology_add_link(&map, links[i][0], links[i][1]);
}

static void test_a_sentry_is_a_validators_only_way_out(void **state)
{
    add_guarded_chain(true);
    tc_topology_assign_roles(&map);
    assert_int_equal(tc_topology_count_role(&map, TC_TOPOLOGY_VALIDATOR), 3);
    assert_int_equal(map.nodes[3].role, TC_TOPOLOGY_SENTRY);
    assert_int_equal(map.nodes[4].role, TC_TOPOLOGY_FOLLOWER);
    assert_int_equal(map.nodes[5].role, TC_TOPOLOGY_FOLLOWER);
}

static void test_a_peer_without_a_key_may_be_the_missing_validator(void **state)
{
    add_guarded_chain(false);
    add_node(NULL, false)->power = 1;
    map.nodes[5].key.len = TC_PUBLIC_KEY_SIZE;
    tc_topology_assign_roles(&map);
    assert_int_equal(map.nodes[3].role, TC_TOPOLOGY_PEER);
    assert_int_equal(map.nodes[5].role, TC_TOPOLOGY_FOLLOWER);
}

static void test_names_are_distinct_and_safe(void **state)
{
    static const struct {
        const char *address, *moniker, *host, *name;
    } rows[] = {{"10.0.0.1:1", "My \"node\"\033[2J", "m1", "My-node-2J"},
                {"10.0.0.2:1", "same", "m2", "m2"},
                {"10.0.0.3:1", "same", "", "node-10.0.0.3"},
                {"10.0.0.4:1", "3F2A9C0D11B7E6A5", "shared", "node-10.0.0.4-1"},
                {"10.0.0.4:2", "17", "shared", "node-10.0.0.4-2"},
                {"10.0.0.5:1", "alpha", "", "alpha"},
                {"10.0.0.6:1", "alpha", "", "node-10.0.0.6"}, /* the rest are out of reach */
                {"10.0.0.7:1", "m2", "", "node-10.0.0.7"},
                {NULL, "", "", "validator-AB000000"},
                {NULL, "", "", "node-9"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct tc_topology_node *node = add_node(rows[i].address, i < 6);
        (void)snprintf(node->moniker, sizeof node->moniker, "%s", rows[i].moniker);
        (void)snprintf(node->host, sizeof node->host, "%s", rows[i].host);
    }
    map.nodes[8].key = (struct tc_signer_key){TC_KEY_ADDRESS_SIZE, {0xab, [19] = 1}};
    tc_topology_name_nodes(&map);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_string_equal(map.nodes[i].name, rows[i].name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_each_network_has_its_own_loopback, clear_map),
        cmocka_unit_test_setup(test_a_service_changes_the_destination, clear_map),
        cmocka_unit_test_setup(test_masquerading_changes_both_addresses, clear_map),
        cmocka_unit_test_setup(test_a_forwarder_is_no_node, clear_map),
        cmocka_unit_test_setup(test_a_node_may_dial_from_its_own_port, clear_map),
        cmocka_unit_test_setup(test_clients_and_databases_are_no_nodes, clear_map),
        cmocka_unit_test_setup(test_a_port_for_peers_has_no_clients, clear_map),
        cmocka_unit_test_setup(test_a_sentry_is_a_validators_only_way_out, clear_map),
        cmocka_unit_test_setup(test_a_peer_without_a_key_may_be_the_missing_validator, clear_map),
        cmocka_unit_test_setup(test_names_are_distinct_and_safe, clear_map),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
