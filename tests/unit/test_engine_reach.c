/* Replicas that reach each other only through others, in a protocol that gossips. */
#include "injectors/reach.h"
#include "verdict_fixture.h"

/* Validators 0 and 1 are behind the sentry 4, which has links to 2 and 3; so have these two. */
static const uint16_t sentry_links[][2] = {{0, 4}, {1, 4}, {2, 3}, {2, 4}, {3, 4}};

/* The faulty and unreachable replicas as bits, with these down and the link a – b cut. */
static uint64_t find_faulty(const uint64_t *weights, uint64_t down, uint32_t a, uint32_t b)
{
    static struct tc_links links, cut;
    struct tc_nodeset faulty = {{down}};
    links.ends = cut.ends = (struct tc_nodeset){0};
    for (size_t i = 0; i < sizeof sentry_links / sizeof *sentry_links; i++)
        tc_links_add(&links, sentry_links[i][0], sentry_links[i][1]);
    tc_links_add(&cut, a, b);
    tc_links_unreachable(&links, (const struct tc_links *const[]){&cut, NULL}, 5, weights, &faulty);
    return faulty.words[0];
}

static void test_the_heaviest_connected_group_is_reachable(void **state)
{
    static const uint64_t equal[] = {1, 1, 1, 1, 0}, uneven[] = {7, 1, 1, 1, 0};
    assert_int_equal(find_faulty(equal, 0, 0, 0), 0);
    assert_int_equal(find_faulty(equal, 0x10, 0, 0), 0x13);
    assert_int_equal(find_faulty(NULL, 0x10, 0, 0), 0x13);
    assert_int_equal(find_faulty(uneven, 0x10, 0, 0), 0x1e);
    assert_int_equal(find_faulty(equal, 0, 0, 4), 0x01);
    assert_int_equal(find_faulty(equal, 0, 2, 4), 0); /* 3 relays */
    assert_int_equal(find_faulty(equal, 0x08, 2, 4), 0x0c);
}

static void link_up(struct fixture *f, uint32_t pair, uint16_t from, uint16_t to)
{
    accept_pair(f, pair, from, to);
    dialled(f, pair);
}

/* Replica 3 is the only peer of the others. */
static void begin_star(struct fixture *f, bool gossips)
{
    fixture_init(f);
    f->config.awaits_links = true;
    f->protocol.gossips = gossips;
    attack_on_link(f, 0, 0, 3);
    link_up(f, 1, 1, 3);
    link_up(f, 2, 2, 3);
}

static uint64_t after_event(struct fixture *f, enum tc_event_kind kind, uint32_t incarnation)
{
    step(f, (struct tc_event){.kind = kind, .node = 3, .incarnation = incarnation});
    return tc_engine_faults(f->e)->liveness.words[0];
}

static void test_replicas_behind_a_relay_are_unreachable_until_they_dial_it_again(void **state)
{
    struct fixture f;
    begin_star(&f, true);
    assert_int_equal(tc_engine_faults(f.e)->liveness.words[0], 0);
    assert_int_equal(after_event(&f, TC_EV_NODE_EXIT, 0), 0x0e);
    assert_int_equal(after_event(&f, TC_EV_NODE_UP, 1), 0x0e);
    link_up(&f, 3, 1, 3);
    link_up(&f, 4, 2, 3);
    assert_int_equal(tc_engine_faults(f.e)->liveness.words[0], 0x01);
    fixture_end(&f);
}

/* Without gossip a link that is not up yet is dialled when it is needed. */
static void test_without_gossip_only_the_node_that_is_down_counts(void **state)
{
    struct fixture f;
    begin_star(&f, false);
    assert_int_equal(after_event(&f, TC_EV_NODE_EXIT, 0), 0x08);
    fixture_end(&f);
}

/* Replica 0 has a link with replica 1, and the others have none that turncoat carries. */
static void test_replicas_elsewhere_reach_each_other(void **state)
{
    for (int is_elsewhere = 0; is_elsewhere < 2; is_elsewhere++) {
        struct fixture f;
        fixture_init(&f);
        f.config.awaits_links = f.protocol.gossips = true;
        f.config.elsewhere.words[0] = is_elsewhere ? 0x0e : 0;
        attack_on_link(&f, 0, 0, 1);
        assert_int_equal(after_event(&f, TC_EV_NODE_EXIT, 0), is_elsewhere ? 0x08 : 0x0c);
        fixture_end(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_heaviest_connected_group_is_reachable),
        cmocka_unit_test(test_replicas_behind_a_relay_are_unreachable_until_they_dial_it_again),
        cmocka_unit_test(test_without_gossip_only_the_node_that_is_down_counts),
        cmocka_unit_test(test_replicas_elsewhere_reach_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
