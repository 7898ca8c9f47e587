#include "proxy/nodes/topology/restoration.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SECOND_NS UINT64_C(1000000000)

static struct tc_topology before, now;
static struct tc_restoration restoration;
static char said[512];

static void add_link(struct tc_topology *map, uint16_t from, uint16_t to, enum tc_redial redial)
{
    map->links[map->link_count++] = (struct tc_topology_link){{from, to}, {redial, TC_REDIAL_NEVER}};
}

static void add_node(struct tc_topology *map, const char *name, enum tc_topology_role role)
{
    struct tc_topology_node *node = &map->nodes[map->node_count++];
    *node = (struct tc_topology_node){.role = role};
    (void)snprintf(node->name, sizeof node->name, "%s", name);
    (void)snprintf(node->id, sizeof node->id, "id of %s", name);
}

static void set_heights(uint64_t height)
{
    for (uint16_t node = 0; node < now.replica_count; node++)
        now.nodes[node].height = height;
}

/* Four validators, of which the last three dial the first. turncoat has cut all three links. */
static void make_star(enum tc_redial redial)
{
    static const char *const names[] = {"alpha", "beta", "gamma", "delta"};
    memset(&before, 0, sizeof before);
    before.replica_count = 4;
    before.has_validator_set = true;
    before.block_interval_ns = SECOND_NS;
    before.exchange_ns = 30 * SECOND_NS;
    restoration = (struct tc_restoration){.before = &before, .is_cut = {true, true, true}};
    for (uint16_t i = 0; i < 4; i++) {
        struct tc_topology_node *node = &before.nodes[i];
        add_node(&before, names[i], TC_TOPOLOGY_VALIDATOR);
        node->key = (struct tc_signer_key){32, {(uint8_t)i}};
        node->power = 10;
        node->height = 100;
        node->is_in_reach = node->has_all_links = true;
        if (i > 0)
            add_link(&before, i, 0, redial);
    }
    now = before;
}

static bool check(void)
{
    struct tc_text text = tc_text_begin(said, sizeof said);
    return tc_restoration_check(&restoration, &now, &text);
}

/* The first reading after the run is at height 110, and the present one at 111. */
static void begin(enum tc_redial redial)
{
    make_star(redial);
    set_heights(110);
    assert_false(check());
    assert_string_equal(said, "the chain stands still at height 110. Restart alpha, beta, gamma, delta");
    set_heights(111);
}

static void a_cluster_with_its_peers_and_a_new_block_is_restored(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    assert_true(check());
    assert_string_equal(said, "all nodes have their peers, and the chain is at height 111");
    assert_true(tc_restoration_wait_ns(&restoration) == 25 * SECOND_NS);
}

static void a_node_whose_dials_were_refused_gets_time_for_its_back_off(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    restoration.held_ns = 170 * SECOND_NS;
    assert_true(tc_restoration_wait_ns(&restoration) == 25 * SECOND_NS);
    before.nodes[0].is_in_reach = false;
    assert_true(tc_restoration_wait_ns(&restoration) == 165 * SECOND_NS);
}

static void a_missing_link_names_its_dialler(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    now.link_count = 1;
    add_link(&now, 2, 1, TC_REDIAL_LATER); /* another peer does not replace a persistent one */
    assert_false(check());
    assert_string_equal(said, "gamma and alpha have not connected again, nor has 1 other pair. Restart gamma, delta");
    restoration.is_cut[1] = restoration.is_cut[2] = false;
    assert_true(check());
}

static void exchanged_peers_may_replace_each_other(void **state)
{
    begin(TC_REDIAL_LATER);
    assert_true(tc_restoration_wait_ns(&restoration) == 85 * SECOND_NS);
    now.link_count = 2;
    add_node(&now, "seed", TC_TOPOLOGY_SEED);
    add_node(&now, "stranger", TC_TOPOLOGY_PEER);
    add_link(&now, 3, 1, TC_REDIAL_LATER);
    add_link(&now, 0, 4, TC_REDIAL_LATER);
    assert_false(check());
    assert_string_equal(said, "delta and alpha have not connected again. Restart delta");
    add_link(&now, 0, 5, TC_REDIAL_LATER);
    assert_true(check());
}

static void a_peer_outside_the_cluster_file_is_found_by_its_id(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    add_node(&before, "sentry", TC_TOPOLOGY_SENTRY);
    add_link(&before, 1, 4, TC_REDIAL_AT_ONCE);
    restoration.is_cut[3] = true;
    add_node(&now, "stranger", TC_TOPOLOGY_PEER);
    add_link(&now, 1, 4, TC_REDIAL_LATER);
    assert_false(check());
    assert_string_equal(said, "beta and sentry have not connected again. Restart beta");
    add_node(&now, "sentry", TC_TOPOLOGY_SENTRY);
    add_link(&now, 5, 1, TC_REDIAL_AT_ONCE);
    assert_true(check());
}

static void a_node_must_follow_the_chain_unless_it_lagged_before(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    now.nodes[2].height = 104;
    assert_false(check());
    assert_string_equal(said, "gamma is at height 104, and the chain at 111. Restart gamma");
    before.nodes[2].height = 50;
    assert_true(check());
    now.nodes[2].height = 0;
    assert_false(check());
    assert_string_equal(said, "gamma does not tell its height any more. Restart gamma");
    now.nodes[2].is_in_reach = false;
    assert_false(check());
    assert_string_equal(said, "gamma does not run, or is out of reach. Restart gamma");
}

static void a_chain_that_waits_for_work_needs_no_new_block(void **state)
{
    make_star(TC_REDIAL_AT_ONCE);
    restoration.may_idle = true;
    assert_true(check());
}

static void only_an_announced_validator_may_lose_power(void **state)
{
    begin(TC_REDIAL_AT_ONCE);
    now.nodes[0].power = 12;
    now.nodes[1].power = 0;
    assert_false(check());
    assert_non_null(strstr(said, "the power of beta fell from 10 to 0, which the plan did not announce"));
    tc_nodeset_add(&restoration.punished, 1);
    assert_true(check());
    assert_non_null(strstr(said, "height 111. As announced, the power of beta fell from 10 to 0"));
    now.has_validator_set = false;
    assert_false(check());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_with_its_peers_and_a_new_block_is_restored),
        cmocka_unit_test(a_node_whose_dials_were_refused_gets_time_for_its_back_off),
        cmocka_unit_test(a_missing_link_names_its_dialler),
        cmocka_unit_test(exchanged_peers_may_replace_each_other),
        cmocka_unit_test(a_peer_outside_the_cluster_file_is_found_by_its_id),
        cmocka_unit_test(a_node_must_follow_the_chain_unless_it_lagged_before),
        cmocka_unit_test(a_chain_that_waits_for_work_needs_no_new_block),
        cmocka_unit_test(only_an_announced_validator_may_lose_power),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
