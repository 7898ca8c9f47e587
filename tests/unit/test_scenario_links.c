/* The conditions of links in cluster files, and the regions that turncoat knows. */
#include "lua/host/api/api.h"
#include "proxy/run/session/trial.h"
#include "scenario_fixture.h"

#define MS UINT64_C(1000000)
/* The entries stand in line 3. */
#define LINKS(entries)                                                                                                 \
    "return scenario \"x\" { summary = \"s\",\n cluster = reference { n = 4, clients = 2,\n links = { " entries " } "  \
    "} }"

static const struct tc_link_conditions *load_links(const char *text)
{
    struct tc_error err = {0};
    const int rc = load_text(text, &err);
    if (rc)
        print_error("%s\n", err.text);
    assert_int_equal(rc, 0);
    assert_true(scenario->cluster.links.given);
    return &scenario->cluster.links.conditions;
}

static void all_links_have_conditions(void **state)
{
    const struct tc_link_conditions *links =
        load_links(LINKS("latency = 0.02, jitter = 0.5, bandwidth = 1e6, loss = 0.25"));
    assert_int_equal(links->latency.min_ns, 20 * MS);
    assert_int_equal(links->latency.max_ns, 30 * MS);
    assert_int_equal(links->bandwidth_bytes_per_s, 1000000);
    assert_int_equal(links->loss, 16384);
    assert_string_equal(scenario->cluster.links.text,
                        "latency 20 to 30 ms, bandwidth 1 MB/s, 25 % of the packets lost and sent again");
    links = load_links(LINKS("loss = 0.000001"));
    assert_false(scenario->cluster.links.has_latency);
    assert_int_equal(links->loss, 1); /* not rounded to none */
}

static void a_pair_has_conditions_of_its_own(void **state)
{
    const struct tc_link_conditions *links = load_links(
        LINKS("latency = 0.01, pairs = { { 0, 2, latency = uniform(0.1, 0.2) }, { from = 1, to = 128, loss = 0.5 } }"));
    assert_int_equal(links->pair_count, 3);
    assert_in_range(tc_link_latency_ns(links, 0, 2, 77), 100 * MS, 200 * MS);
    assert_in_range(tc_link_latency_ns(links, 2, 0, 78), 100 * MS, 200 * MS);
    assert_int_equal(tc_link_latency_ns(links, 1, 128, 79), 10 * MS);
    assert_true(links->pairs[2].has_loss && !links->pairs[2].has_latency);
}

/* One line describes a cluster on five continents. */
static void known_regions_need_no_latencies(void **state)
{
    const struct tc_link_conditions *links =
        load_links(LINKS("latency = regions { \"virginia\", \"ireland\", \"tokyo\", \"sydney\" }"));
    assert_int_equal(tc_link_latency_ns(links, 0, 1, 1), 37 * MS);
    assert_int_equal(tc_link_latency_ns(links, 1, 0, 1), 37 * MS);
    assert_int_equal(tc_link_latency_ns(links, 3, 2, 1), 52 * MS + MS / 2);
    assert_int_equal(tc_link_latency_ns(links, TC_CLIENT_FIRST + 1, 2, 1), 114 * MS);
    assert_int_equal(tc_link_latency_most_ns(links), 133 * MS + MS / 2);
    assert_string_equal(scenario->cluster.links.text,
                        "latency between virginia, ireland, tokyo, sydney (up to 134 ms)");
    /* The reference names every region that is known. */
    static const char *const names[] = {"california",   "sao-paulo", "london",    "frankfurt",
                                        "johannesburg", "pune",      "singapore", "seoul"};
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        for (size_t i = 0; row->scope == TC_API_GLOBAL && strcmp(row->name, "regions") == 0 && i < 8; i++)
            assert_non_null(strstr(row->text, names[i]));
    load_links(LINKS("latency = regions { \"california\", \"sao-paulo\", \"london\", \"frankfurt\", \"johannesburg\", "
                     "\"pune\", \"singapore\", \"seoul\" }"));
}

/* Else a cluster over large distances would change its view all the time. */
static void the_view_timer_grows_with_the_latency(void **state)
{
    load_links(LINKS("latency = 0.2"));
    assert_int_equal(scenario->cluster.cluster.view_timeout_ns, 2000 * MS);
    load_links(LINKS("latency = 0.2 }, view_timeout = 0.7, load = { clients = 2"));
    assert_int_equal(scenario->cluster.cluster.view_timeout_ns, 700 * MS);
}

/* The simulation has the same links, unless the scenario's network says otherwise. */
static void the_simulation_has_the_links(void **state)
{
    static const char *const networks[] = {"", "network = { gst = 1, bandwidth = 5 },", "network = { latency = 0.3 },"};
    static const uint64_t latencies_ms[] = {20, 20, 300}, bandwidths[] = {1000, 5, 0};
    for (size_t i = 0; i < 3; i++) {
        struct tc_error err = {0};
        struct tc_sim_config world;
        char text[256];
        snprintf(text, sizeof text,
                 "return scenario \"x\" { summary = \"s\", %s cluster = reference { n = 4, links = { latency = 0.02, "
                 "bandwidth = 1000 } } }",
                 networks[i]);
        assert_int_equal(load_text(text, &err), 0);
        tc_trial_world(scenario, &world);
        assert_int_equal(world.network.links.latency.min_ns, latencies_ms[i] * MS);
        assert_int_equal(world.network.links.bandwidth_bytes_per_s, bandwidths[i]);
    }
}

static void mistakes_name_the_line(void **state)
{
    refused(3, LINKS("latency = -0.1"), "links.latency: expected seconds, uniform(least, most)");
    refused(3, LINKS("latncy = 1"), "unknown key 'latncy' in links; did you mean 'latency'?");
    refused(3, LINKS("bandwidth = -1"), "links.bandwidth: expected a number from 1 to");
    refused(3, LINKS("loss = 1"), "links.loss: expected a number from 0 to 0.9, found the number 1");
    refused(3, LINKS("jitter = 0.1"), "expected a latency too");
    refused(3, LINKS("latency = uniform(1, 2), jitter = 0.1"), "varies already");
    refused(3, LINKS("latency = regions { \"virgina\", \"tokyo\" }"), "did you mean 'virginia'?");
    refused(3, LINKS("latency = regions { \"virginia\", replicas = { \"tokyo\" } }"), "found the number 1");
    refused(4, LINKS("latency = 0.1,\n pairs = { { 0, 4, loss = 0.1 } }"),
            "links.pairs.to: expected a replica (from 0) or a client (from 128) of the cluster, found the number 4");
    refused(3, LINKS("pairs = { { 0, 130, loss = 0.1 } }"), "found the number 130");
    refused(3, LINKS("pairs = { { 1, 1, loss = 0.1 } }"), "expected two nodes");
    refused(3, LINKS("pairs = { { 0, 1 } }"), "expected latency, bandwidth or loss in each entry");
    refused(3, LINKS("pairs = { { 0, 1, latency = log_normal(1, 1) } }"), "found log_normal(…)");
    refused(3, LINKS("pairs = {}"), "expected a list of 1 to 32 links, found 0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_links_have_conditions),       cmocka_unit_test(a_pair_has_conditions_of_its_own),
        cmocka_unit_test(known_regions_need_no_latencies), cmocka_unit_test(the_view_timer_grows_with_the_latency),
        cmocka_unit_test(the_simulation_has_the_links),    cmocka_unit_test(mistakes_name_the_line),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
