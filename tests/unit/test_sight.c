/* What the map of a cluster says about hubs, unseen links and the claims that can be judged. */
#include "proxy/nodes/topology/sight.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct tc_topology map;
static char why[TC_TOPOLOGY_WHY_SIZE];

/* A letter for each node: validator, sentry ('s'), seed ('e') or peer, in upper case if it is in reach. The nodes after
 * a bar are not in the cluster file. `links` has two digits for each link, of which the first is the dialler. */
static void make_map(const char *nodes, const char *links)
{
    memset(&map, 0, sizeof map);
    map.has_validator_set = true;
    map.replica_count = (uint16_t)strcspn(nodes, "|");
    for (const char *at = nodes; *at; at++) {
        if (*at == '|')
            continue;
        struct tc_topology_node *node = &map.nodes[map.node_count++];
        node->is_in_reach = node->has_all_links = node->has_rpc = *at < 'a';
        node->power = strchr("Vv", *at) ? 10 : 0;
        node->role = node->power > 0 ? TC_TOPOLOGY_VALIDATOR : TC_TOPOLOGY_PEER;
        if (strchr("Ee", *at))
            node->role = TC_TOPOLOGY_SEED;
        node->id[0] = 'x';
    }
    for (const char *at = links; *at; at += at[2] ? 3 : 2)
        map.links[map.link_count++] =
            (struct tc_topology_link){.ends = {(uint16_t)(at[0] - '0'), (uint16_t)(at[1] - '0')}};
}

static bool can_judge(enum tc_topology_claim claim)
{
    return tc_topology_can_judge(&map, claim, true, why);
}

static void a_star_hides_no_link(void **state)
{
    make_map("VVVV", "10 20 30");
    for (enum tc_topology_claim claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++)
        assert_true(can_judge(claim));
    assert_true(tc_topology_is_hub(&map, 0));
    assert_false(tc_topology_is_hub(&map, 1));
    make_map("VVVV", "10 20 30 12 23");
    assert_false(tc_topology_is_hub(&map, 0));
}

static void a_lone_sentry_is_a_hub(void **state)
{
    make_map("VVVVSS", "04 05 41 51 12 23 31");
    assert_true(can_judge(TC_TOPOLOGY_RULES));
    assert_false(tc_topology_is_hub(&map, 0) || tc_topology_is_hub(&map, 4));
    assert_true(tc_topology_is_hub(&map, 1));
    make_map("VVVVS", "04 41 42 12 23 31");
    assert_true(tc_topology_is_hub(&map, 4));
}

static void only_the_links_that_a_seed_dials_last(void **state)
{
    make_map("VVVV|e", "01 12 23 30 04");
    assert_true(can_judge(TC_TOPOLOGY_RULES));
    make_map("VVVV|e", "01 12 23 30 40");
    assert_false(can_judge(TC_TOPOLOGY_RULES));
    assert_string_equal(why, "replica 0 has a peer that is not in the cluster file");
    make_map("VVVVE", "01 12 23 30 40");
    assert_true(can_judge(TC_TOPOLOGY_RULES));
    assert_false(tc_topology_is_read(&map, &map.links[4]) || tc_topology_is_heard(&map, 4));
}

static void a_replica_elsewhere_hides_links_unless_it_lists_them(void **state)
{
    make_map("VVVv", "01 02 03 12 13 23");
    assert_false(can_judge(TC_TOPOLOGY_RULES));
    map.nodes[3].has_all_links = true;
    assert_true(can_judge(TC_TOPOLOGY_RULES));
    make_map("VVvv", "01 02 03 12 13 23");
    map.nodes[2].has_all_links = map.nodes[3].has_all_links = true;
    assert_false(can_judge(TC_TOPOLOGY_RULES));
}

static void one_validator_is_judged_by_the_signed_commits(void **state)
{
    make_map("Vvvvpp", "04 05");
    assert_true(can_judge(TC_TOPOLOGY_AGREEMENT) && can_judge(TC_TOPOLOGY_PROGRESS) && can_judge(TC_TOPOLOGY_EVIDENCE));
    assert_false(can_judge(TC_TOPOLOGY_RULES));
    assert_false(tc_topology_can_judge(&map, TC_TOPOLOGY_AGREEMENT, false, why));
    assert_true(tc_topology_is_hub(&map, 0));
    assert_false(tc_topology_is_heard(&map, 1));
    assert_int_equal(tc_topology_count_bearable(&map), 1);

    make_map("Vpp|vvv", "01 02");
    assert_false(can_judge(TC_TOPOLOGY_AGREEMENT) || can_judge(TC_TOPOLOGY_PROGRESS));
    assert_non_null(strstr(why, "10 of the total power of 40"));
    map.nodes[1].has_rpc = map.nodes[2].has_rpc = true;
    assert_true(can_judge(TC_TOPOLOGY_AGREEMENT) && can_judge(TC_TOPOLOGY_PROGRESS));

    make_map("Vvvv|p", "04");
    assert_false(can_judge(TC_TOPOLOGY_AGREEMENT) || can_judge(TC_TOPOLOGY_EVIDENCE));
}

static void only_validators_count_for_f(void **state)
{
    make_map("VVSSSS", "");
    assert_int_equal(tc_topology_count_bearable(&map), 0);
    map.nodes[0].power = 21;
    assert_int_equal(tc_topology_count_bearable(&map), 1);
    make_map("Vs|vvvvvv", "01");
    assert_int_equal(tc_topology_count_bearable(&map), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_star_hides_no_link),
        cmocka_unit_test(a_lone_sentry_is_a_hub),
        cmocka_unit_test(only_the_links_that_a_seed_dials_last),
        cmocka_unit_test(a_replica_elsewhere_hides_links_unless_it_lists_them),
        cmocka_unit_test(one_validator_is_judged_by_the_signed_commits),
        cmocka_unit_test(only_validators_count_for_f),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
