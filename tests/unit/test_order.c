/* The order in which the links of a running cluster are closed. */
#include "proxy/base/random.h"
#include "proxy/nodes/topology/order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define NODES_MAX 9 /* of a random map */

static struct tc_topology map;
static struct tc_order order;

static void make_validators(uint16_t count, bool gossips)
{
    memset(&map, 0, sizeof map);
    order = (struct tc_order){.map = &map, .gossips = gossips};
    map.replica_count = map.node_count = count;
    for (uint16_t node = 0; node < count; node++)
        map.nodes[node] = (struct tc_topology_node){
            .role = TC_TOPOLOGY_VALIDATOR, .power = 1, .is_in_reach = true, .has_all_links = true};
}

static uint32_t add_link(uint16_t a, uint16_t b, enum tc_redial redial)
{
    map.links[map.link_count] = (struct tc_topology_link){{a, b}, {redial, redial}};
    order.stages[map.link_count] = TC_ORDER_DUE;
    return map.link_count++;
}

static void make_mesh(uint16_t count, bool gossips)
{
    make_validators(count, gossips);
    for (uint16_t a = 0; a < count; a++)
        for (uint16_t b = a + 1; b < count; b++)
            (void)add_link(a, b, TC_REDIAL_AT_ONCE);
}

static uint32_t count_stage(enum tc_order_stage stage)
{
    uint32_t count = 0;
    for (uint32_t link = 0; link < map.link_count; link++)
        count += order.stages[link] == stage;
    return count;
}

static void close_links(enum tc_order_rating rating)
{
    for (uint32_t link = 0; link < map.link_count; link++)
        if (order.stages[link] == TC_ORDER_DUE && tc_order_rate(&order, link) == rating)
            order.stages[link] = TC_ORDER_AWAITED;
}

/* ---- a second opinion, by trying each set of nodes ---- */

static bool has_open_link(uint16_t a, uint16_t b)
{
    const struct tc_topology_link *link = tc_topology_find_link(&map, a, b);
    return link && order.stages[link - map.links] != TC_ORDER_AWAITED;
}

static bool hear_each_other(unsigned set)
{
    unsigned reached = set & -set;
    for (uint16_t round = 0; round < map.node_count; round++)
        for (uint16_t a = 0; a < map.node_count; a++)
            for (uint16_t b = 0; b < map.node_count; b++) {
                if (a == b || !(set >> a & 1) || !(set >> b & 1))
                    continue;
                if (!has_open_link(a, b) && !order.gossips)
                    return false;
                if (has_open_link(a, b) && reached >> a & 1)
                    reached |= 1u << b;
            }
    return reached == set;
}

static bool has_quorum(void)
{
    for (unsigned set = (1u << map.node_count) - 1; set > 0; set--) {
        uint64_t power = 0;
        for (uint16_t node = 0; node < map.node_count; node++)
            power += set >> node & 1 ? map.nodes[node].power : 0;
        if (3 * power > 2 * tc_topology_total_power(&map) && hear_each_other(set))
            return true;
    }
    return false;
}

/* ---- tests ---- */

static uint64_t draw(uint64_t *seed, uint64_t bound)
{
    *seed = tc_random_mix(*seed, 1);
    return tc_random_below(*seed, bound);
}

/* Nodes that gossip get a tree and some more links. */
static void make_random_map(uint64_t *seed)
{
    const uint16_t count = (uint16_t)(2 + draw(seed, NODES_MAX - 1));
    const bool gossips = draw(seed, 3) > 0;
    const uint64_t density = gossips ? draw(seed, 4) : 4;
    make_validators(count, gossips);
    for (uint16_t b = 1; b < count; b++) {
        const uint64_t parent = draw(seed, b);
        map.nodes[b].power = draw(seed, 4);
        for (uint16_t a = 0; a < b; a++)
            if (a == parent || draw(seed, 4) < density)
                (void)add_link(a, b, TC_REDIAL_AT_ONCE);
    }
}

/* The quorum may depend only on a link that is closed alone, and the order always comes to an end. */
static void test_a_quorum_stays_connected(void **state)
{
    for (uint64_t first = 1; first <= 300; first++) {
        uint64_t seed = first;
        make_random_map(&seed);
        while (count_stage(TC_ORDER_STAYS) < map.link_count) {
            const bool had_quorum = has_quorum();
            close_links(TC_ORDER_SPARE);
            if (had_quorum && !has_quorum())
                fail_msg("seed %u: spare links have taken the quorum", (unsigned)first);
            const uint32_t before = count_stage(TC_ORDER_AWAITED);
            close_links(TC_ORDER_ALONE);
            if (count_stage(TC_ORDER_AWAITED) != (before ? before : 1))
                fail_msg("seed %u: the order is stuck, or a link is not alone", (unsigned)first);
            for (uint32_t link = 0; link < map.link_count; link++)
                if (order.stages[link] == TC_ORDER_AWAITED && draw(&seed, 2))
                    order.stages[link] = TC_ORDER_STAYS;
        }
    }
}

static uint32_t count_rounds(void)
{
    uint32_t rounds = 0;
    for (; count_stage(TC_ORDER_DUE) > 0; rounds++) {
        close_links(TC_ORDER_SPARE);
        close_links(TC_ORDER_ALONE);
        for (uint32_t link = 0; link < map.link_count; link++)
            order.stages[link] = order.stages[link] == TC_ORDER_DUE ? TC_ORDER_DUE : TC_ORDER_STAYS;
    }
    return rounds;
}

static void test_a_large_mesh_takes_few_rounds(void **state)
{
    make_mesh(16, true);
    assert_in_range(count_rounds(), 2, 3);
    make_mesh(16, false);
    assert_in_range(count_rounds(), 3, 4);
}

static void test_a_lost_link_keeps_the_next_from_taking_the_quorum(void **state)
{
    make_validators(4, true);
    for (uint16_t leaf = 1; leaf < 4; leaf++)
        (void)add_link(0, leaf, TC_REDIAL_AT_ONCE);
    assert_int_equal(tc_order_rate(&order, 1), TC_ORDER_ALONE);
    order.stages[0] = TC_ORDER_LOST;
    assert_int_equal(tc_order_rate(&order, 1), TC_ORDER_WAIT);
}

static void test_a_validator_alone_keeps_a_link(void **state)
{
    make_validators(4, true);
    for (uint16_t peer = 1; peer < 4; peer++) {
        map.nodes[peer].is_in_reach = map.nodes[peer].has_all_links = false;
        (void)add_link(0, peer, TC_REDIAL_AT_ONCE);
    }
    close_links(TC_ORDER_SPARE);
    close_links(TC_ORDER_ALONE);
    assert_int_equal(count_stage(TC_ORDER_AWAITED), 2);
}

static void test_obstacles(void **state)
{
    make_validators(4, true);
    const uint32_t middle = add_link(0, 1, TC_REDIAL_LATER), leaf = add_link(0, 2, TC_REDIAL_LATER);
    const uint32_t never = add_link(1, 3, TC_REDIAL_NEVER);
    assert_int_equal(tc_order_find_obstacle(&map, true, middle), TC_ORDER_STANDSTILL);
    assert_int_equal(tc_order_find_obstacle(&map, true, leaf), TC_ORDER_SAFE);
    assert_int_equal(tc_order_find_obstacle(&map, true, never), TC_ORDER_NO_RETURN);
    map.links[middle].redial[1] = TC_REDIAL_AT_ONCE;
    assert_int_equal(tc_order_find_obstacle(&map, true, middle), TC_ORDER_SAFE);
    map.links[middle].redial[1] = TC_REDIAL_LATER;
    (void)add_link(2, 3, TC_REDIAL_LATER);
    assert_int_equal(tc_order_find_obstacle(&map, true, middle), TC_ORDER_SAFE);
    map.nodes[3].role = TC_TOPOLOGY_SEED;
    assert_int_equal(tc_order_find_obstacle(&map, true, never), TC_ORDER_SAFE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_quorum_stays_connected),
        cmocka_unit_test(test_a_large_mesh_takes_few_rounds),
        cmocka_unit_test(test_a_lost_link_keeps_the_next_from_taking_the_quorum),
        cmocka_unit_test(test_a_validator_alone_keeps_a_link),
        cmocka_unit_test(test_obstacles),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
