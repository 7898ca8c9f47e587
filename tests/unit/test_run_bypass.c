/* Connections that bypass turncoat, as reported by the nodes: they are reported once, by name. Each has a similar
 * ordinary network beside it, for which nothing is reported. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "checks_fixture.h"
#include "proxy/nodes/diagnose/bypass.c" /* the program's own part, in no library */

#define MS   UINT64_C(1000000)
#define FULL "00000000000000000000000000000000000000ff"

static bool up[4][4]; /* links through turncoat */

bool tc_run_link_is_up(const struct tc_run_checks *checks, uint16_t a, uint16_t b)
{
    return up[a][b] && up[b][a];
}

static bool gossip[4];

bool tc_run_finds_peers(uint16_t node)
{
    return node < 4 && gossip[node];
}

/* The id that the peers see for a replica if turncoat is between them. */
void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE])
{
    snprintf(id, TC_IDENTITY_ID_SIZE, "%040u", node);
}

struct world {
    struct tc_scenario scenario;
    struct checked_run run;
    struct tc_run_bypass *bypass;
    struct tc_rpc_identity identities[4];
    struct tc_rpc_peer peers[4][8];
    uint64_t now_ns;
    uint32_t reported;
    char text[512];
};

static void record_bypass(void *self, const struct tc_observation *o)
{
    struct world *w = self;
    assert_int_equal(o->kind, TC_OBS_BYPASS);
    snprintf(w->text, sizeof w->text, "%s", o->text);
    w->reported++;
}

/* Four replicas with all links up through turncoat, which the nodes report. */
static void open_world(struct world *w, bool with_homes)
{
    memset(w, 0, sizeof *w);
    w->run = (struct checked_run){.session.cluster = {.n = 4, .f = 1}};
    connect_run(&w->run, &w->scenario);
    w->bypass = tc_run_bypass_new(4);
    assert_non_null(w->bypass);
    for (uint16_t node = 0; node < 4; node++) {
        if (with_homes)
            strcpy(w->scenario.cluster.nodes[node].home, "home");
        snprintf(w->identities[node].id, TC_RPC_ID_SIZE, with_homes ? "%040u" : "1%039u", node);
        w->identities[node].peers = w->peers[node];
        for (uint16_t other = 0; other < 4; other++) {
            up[node][other] = true;
            if (other == node)
                continue;
            struct tc_rpc_peer *peer = &w->peers[node][w->identities[node].peer_count++];
            snprintf(peer->id, sizeof peer->id, "%040u", other);
            strcpy(peer->address, "192.168.0.1"); /* turncoat's host */
        }
    }
}

static void connect_with(struct world *w, uint16_t node, const char *id, const char *name)
{
    struct tc_rpc_peer *peer = &w->peers[node][w->identities[node].peer_count++];
    *peer = (struct tc_rpc_peer){.address = "10.0.0.7"};
    snprintf(peer->id, sizeof peer->id, "%s", id);
    snprintf(peer->name, sizeof peer->name, "%s", name);
}

/* All nodes report their connections, twice a second. */
static void pass(struct world *w, unsigned times)
{
    for (; times > 0; times--, w->now_ns += 500 * MS)
        for (uint16_t node = 0; node < 4; node++)
            tc_run_bypass_answered(w->bypass, &w->run.checks, node, &w->identities[node], w->now_ns, record_bypass, w);
}

static void close_world(struct world *w, uint32_t reported)
{
    assert_int_equal(w->reported, reported);
    tc_run_bypass_free(w->bypass);
}

static void links_through_turncoat_are_not_reported(void **state)
{
    for (int with_homes = 0; with_homes < 2; with_homes++) {
        struct world w;
        open_world(&w, with_homes);
        pass(&w, 10);
        close_world(&w, 0);
    }
}

/* The full node relays messages between the replicas, out of reach of any attack. */
static void a_full_node_between_two_replicas_is_reported(void **state)
{
    struct world w;
    open_world(&w, true);
    connect_with(&w, 1, FULL, "full");
    connect_with(&w, 3, FULL, "full");
    pass(&w, 2);
    assert_int_equal(w.reported, 0); /* it may disconnect soon, like a seed node */
    pass(&w, 5);
    assert_string_equal(w.text, "replica 3 has a connection that bypasses turncoat: \"full\" at 10.0.0.7, id " FULL
                                ", not a replica");
    close_world(&w, 2);
}

/* A full node that is connected to a single replica relays nothing. */
static void a_full_node_at_one_replica_is_not_reported(void **state)
{
    struct world w;
    open_world(&w, true);
    connect_with(&w, 1, FULL, "full");
    connect_with(&w, 1, "00000000000000000000000000000000000000ee", "another");
    pass(&w, 10);
    close_world(&w, 0);
}

static void a_short_connection_is_not_reported(void **state)
{
    struct world w;
    open_world(&w, true);
    for (int i = 0; i < 5; i++) {
        connect_with(&w, 1, FULL, "seed");
        connect_with(&w, 3, FULL, "seed");
        pass(&w, 2);
        w.identities[1].peer_count--;
        w.identities[3].peer_count--;
        pass(&w, 1);
    }
    close_world(&w, 0);
}

/* With address gossip, the link through turncoat is down, but the two replicas are connected. */
static void a_direct_connection_of_two_replicas_is_reported(void **state)
{
    struct world w;
    open_world(&w, true);
    pass(&w, 4);
    up[0][2] = up[2][0] = false;
    pass(&w, 1);
    assert_int_equal(w.reported, 0);
    gossip[0] = true; /* this replica opened the connection */
    pass(&w, 3);
    gossip[0] = false;
    assert_non_null(strstr(w.text, "bypasses turncoat"));
    assert_non_null(strstr(w.text, ", replica 0 (pex is on)"));
    close_world(&w, 2); /* reported by both ends */
}

/* A link that breaks and recovers repeatedly: the ends report it at different times. */
static void an_unstable_link_is_not_reported(void **state)
{
    struct world w;
    open_world(&w, true);
    for (int i = 0; i < 10; i++) {
        up[0][2] = i % 2;
        pass(&w, 1);
    }
    close_world(&w, 0);
}

/* Without home directories turncoat uses its own ids, so a replica's real id shows a direct connection. */
static void a_replicas_real_id_is_reported(void **state)
{
    struct world w;
    open_world(&w, false);
    /* an id belongs to turncoat if only turncoat has its key, whatever the state of the link */
    up[0][2] = up[2][0] = false;
    pass(&w, 4);
    assert_int_equal(w.reported, 0);
    connect_with(&w, 0, w.identities[2].id, "node2");
    pass(&w, 4);
    assert_non_null(strstr(w.text, "replica 0 has a connection that bypasses turncoat: \"node2\""));
    assert_non_null(strstr(w.text, ", replica 2"));
    close_world(&w, 1);
}

/* The address alone identifies one of turncoat's links. */
static void the_address_of_a_link_identifies_it(void **state)
{
    struct world w;
    open_world(&w, true);
    memset(up, 0, sizeof up);
    for (uint16_t node = 0; node < 4; node++)
        for (uint32_t i = 0; i < 3; i++)
            tc_link_host(node, (uint16_t)(i < node ? i : i + 1), w.peers[node][i].address);
    pass(&w, 10);
    close_world(&w, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_through_turncoat_are_not_reported),
        cmocka_unit_test(a_full_node_between_two_replicas_is_reported),
        cmocka_unit_test(a_full_node_at_one_replica_is_not_reported),
        cmocka_unit_test(a_short_connection_is_not_reported),
        cmocka_unit_test(a_direct_connection_of_two_replicas_is_reported),
        cmocka_unit_test(an_unstable_link_is_not_reported),
        cmocka_unit_test(a_replicas_real_id_is_reported),
        cmocka_unit_test(the_address_of_a_link_identifies_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
