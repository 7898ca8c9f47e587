/* Failures of encrypted links, each reported once with its likely reason: the peer broke the protocol, the two
 * ends are of different networks or versions, the connection closed right after the handshake, or there was none. */
#include "links.h"
#include "bypass.h"
#include "network.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/attach/lab.h"
#include "proxy/nodes/topology/sight.h"
#include "signers.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NETWORK_MAX 64

struct end {
    bool has_node_info; /* its NodeInfo was received */
    char network[NETWORK_MAX];
    uint64_t block_version;
};

struct link {
    uint32_t up; /* connections: two nodes that dial each other have two, until one of them refuses the second */
    bool reported;
    bool was_up;     /* at any time */
    bool unfinished; /* a handshake was not completed */
    uint16_t silent; /* if unfinished: the replica that did not complete it */
    uint64_t sent;   /* messages since it came up, except NodeInfo */
};

struct tc_run_links {
    uint32_t n;
    struct end *ends;
    struct link *links;     /* [a * n + b], a < b */
    struct tc_links mapped; /* those of the map that turncoat is to read */
    bool has_unknown_signers;
    bool was_attacked; /* an attack that begins again has waited for all replicas */
    struct tc_run_network network;
};

struct tc_run_network *tc_run_network(const struct tc_run_checks *checks)
{
    return &checks->links->network;
}

static void add_mapped(struct tc_run_links *links, const struct tc_topology *map)
{
    for (uint32_t i = 0; map && i < map->link_count; i++)
        if (tc_topology_is_read(map, &map->links[i]))
            tc_links_add(&links->mapped, map->links[i].ends[0], map->links[i].ends[1]);
}

int tc_run_links_open(struct tc_run_checks *checks, struct tc_error *err)
{
    const size_t n = checks->session->cluster.n;
    if (!checks->nodes->driver->identities)
        return 0;
    checks->links = calloc(1, sizeof *checks->links);
    if (checks->links) {
        checks->links->n = checks->session->cluster.n;
        checks->links->ends = calloc(n, sizeof *checks->links->ends);
        checks->links->links = calloc(n * n, sizeof *checks->links->links);
        add_mapped(checks->links, checks->nodes->map);
    }
    if (checks->links && checks->links->ends && checks->links->links)
        return 0;
    return tc_error_set(err, TC_EMEMORY, "no memory for %zu links", n * n);
}

void tc_run_links_close(struct tc_run_checks *checks)
{
    if (!checks->links)
        return;
    free(checks->links->ends);
    free(checks->links->links);
    free(checks->links);
    checks->links = NULL;
}

static struct link *find_link(const struct tc_run_links *links, uint16_t a, uint16_t b)
{
    if (a >= links->n || b >= links->n || a == b)
        return NULL;
    return &links->links[a < b ? (size_t)a * links->n + b : (size_t)b * links->n + a];
}

bool tc_run_link_is_up(const struct tc_run_checks *checks, uint16_t a, uint16_t b)
{
    const struct link *link = checks->links ? find_link(checks->links, a, b) : NULL;
    return link && link->up;
}

bool tc_run_links_have_unknown_signers(const struct tc_run_checks *checks)
{
    return checks->links->has_unknown_signers;
}

/* Keeps the fields of NodeInfo that peers compare with their own. */
static void read_node_info(struct tc_run_links *links, const struct tc_message *m)
{
    struct tc_field_value value, version;
    struct end *end = &links->ends[m->from];
    const struct tc_fields fields = m->statements[0].fields;
    if (tc_fields_get(fields, "network", 0, &value) < 0 || value.type != TC_FIELD_STRING)
        return;
    end->has_node_info = true;
    snprintf(end->network, sizeof end->network, "%.*s", (int)(value.bytes.len < NETWORK_MAX ? value.bytes.len : 63),
             (const char *)value.bytes.data);
    if (tc_fields_get(fields, "protocol_version", 0, &value) == 0 && value.type == TC_FIELD_MESSAGE &&
        value.message.base && tc_fields_get(value.message, "block", 0, &version) == 0)
        end->block_version = version.uint_value;
}

static void count_message(struct tc_run_links *links, const struct tc_message *m)
{
    struct link *link = find_link(links, m->from, m->to);
    if (!link || m->statement_count == 0)
        return;
    links->has_unknown_signers |= m->statements[0].signature.len > 0 && m->statements[0].signer == TC_NODE_NONE;
    if (m->type && strcmp(m->type, "node-info") == 0)
        read_node_info(links, m);
    else
        link->sent++;
}

/* Explains why a link closed right after the handshake: its ends refuse each other. False: nodes that turncoat started
 * by their commands dial each other at once, refuse the second connection, perhaps both of them, and try again. */
static bool explain_close(const struct tc_run_checks *checks, uint16_t a, uint16_t b,
                          char text[static TC_RUN_LINK_TEXT_MAX])
{
    const struct end *one = &checks->links->ends[a], *other = &checks->links->ends[b];
    char id[TC_IDENTITY_ID_SIZE];
    tc_run_peers_id(checks->nodes, b, id);
    if (one->has_node_info && other->has_node_info && strcmp(one->network, other->network) != 0)
        snprintf(text, TC_RUN_LINK_TEXT_MAX,
                 "%u – %u refused: replica %u is of the network \"%s\", replica %u of \"%s\"", a, b, a, one->network, b,
                 other->network);
    else if (one->has_node_info && other->has_node_info && one->block_version != other->block_version)
        snprintf(text, TC_RUN_LINK_TEXT_MAX, "%u – %u refused: replica %u has block version %llu, replica %u has %llu",
                 a, b, a, (unsigned long long)one->block_version, b, (unsigned long long)other->block_version);
    else if (tc_run_is_unknown(checks->nodes))
        return false;
    else
        snprintf(
            text, TC_RUN_LINK_TEXT_MAX,
            "%u – %u closed right after the handshake: does replica %u know replica %u by the id %s? Its log says why",
            a, b, a, b, id);
    return true;
}

/* Marks the run as inconclusive because the cluster did not work before the attack. Not for a cluster that turncoat
 * started: it configured the peers, and a refused connection during the start is retried. */
static void mark_inconclusive(struct tc_run_checks *checks, const char *text)
{
    char why[TC_RUN_LINK_TEXT_MAX + 8];
    if (checks->scenario->cluster.start)
        return;
    snprintf(why, sizeof why, "link %s", text);
    tc_judge_unsure(checks->session->judge, why);
}

static bool handle_down(struct tc_run_checks *checks, uint16_t a, uint16_t b, char text[static TC_RUN_LINK_TEXT_MAX])
{
    struct link *link = find_link(checks->links, a, b);
    if (!link || !link->up)
        return false;
    link->up--;
    if (link->up > 0 || link->sent > 0 || link->reported || checks->phase == TC_RUN_DURING ||
        !explain_close(checks, a, b, text))
        return false;
    link->reported = true;
    mark_inconclusive(checks, text);
    return true;
}

bool tc_run_links_misdialled(const struct tc_run_checks *checks, const struct tc_observation *broken)
{
    bool found = false;
    for (uint16_t other = 0; broken->exit.found_id && other < checks->session->cluster.n; other++) {
        char id[TC_IDENTITY_ID_SIZE];
        tc_run_peers_id(checks->nodes, other, id);
        found |= other != broken->node && strcmp(broken->exit.found_id, id) == 0;
    }
    return found;
}

bool tc_run_links_was_up(const struct tc_run_checks *checks, uint16_t node)
{
    bool was_up = false;
    for (uint16_t other = 0; other < checks->session->cluster.n; other++) {
        const struct link *link = find_link(checks->links, node, other);
        was_up |= link && link->was_up;
    }
    return was_up;
}

static bool handle_broken(struct tc_run_checks *checks, const struct tc_observation *o,
                          char text[static TC_RUN_LINK_TEXT_MAX])
{
    struct link *link = find_link(checks->links, o->node, o->peer);
    if (!link || link->reported || tc_run_links_misdialled(checks, o))
        return false;
    if (o->exit.status == TC_EUNREACHABLE) { /* a retry may complete it: tc_run_links_end */
        link->unfinished = true;
        link->silent = o->node;
        return false;
    }
    link->reported = true;
    snprintf(text, TC_RUN_LINK_TEXT_MAX, "%u – %u broke at replica %u's end: %s", o->peer, o->node, o->node, o->text);
    if (checks->phase != TC_RUN_DURING) /* else the attack may have caused it */
        mark_inconclusive(checks, text);
    return true;
}

/* True if the link is to come through turncoat. Without a map, any two replicas may have one. */
static bool is_expected(const struct tc_run_checks *checks, uint16_t a, uint16_t b)
{
    const struct tc_topology *map = checks->nodes->map;
    return !map || tc_links_has(&checks->links->mapped, a, b);
}

/* True if the run waits for the link. In a laboratory, those are the links to the peers that a node's home lists. */
static bool is_wanted(const struct tc_run_checks *checks, uint16_t a, uint16_t b)
{
    const struct tc_cluster_node *one = &checks->scenario->cluster.nodes[a],
                                 *other = &checks->scenario->cluster.nodes[b];
    if (tc_engine_is_late(checks->session->engine, a) || tc_engine_is_late(checks->session->engine, b))
        return false;
    if (!tc_run_has_commands(checks->nodes))
        return is_expected(checks, a, b);
    return !one->peers_known || !other->peers_known || tc_nodeset_has(&one->peers, b) ||
           tc_nodeset_has(&other->peers, a);
}

/* Explains why a link is not up. */
static void explain_missing(struct tc_run_checks *checks, uint16_t a, uint16_t b,
                            char text[static TC_RUN_LINK_TEXT_MAX])
{
    const struct link *link = find_link(checks->links, a, b);
    if (link->unfinished)
        snprintf(text, TC_RUN_LINK_TEXT_MAX,
                 "%u – %u is not up: replica %u accepts the connection, but does not complete the handshake", a, b,
                 link->silent);
    else if (tc_run_is_unknown(checks->nodes))
        snprintf(text, TC_RUN_LINK_TEXT_MAX,
                 "%u – %u is not up: neither replica connected, or its peer did not answer. Check their logs", a, b);
    else
        snprintf(text, TC_RUN_LINK_TEXT_MAX,
                 "%u – %u is not up: no node connected to %s or %s, or the node behind it did not answer", a, b,
                 tc_run_dialled(checks->nodes, a, b), tc_run_dialled(checks->nodes, b, a));
}

/* Tells the judge that messages are missing if a link never came up through turncoat: nodes of an external cluster may
 * have a connection that bypasses it. */
static void check_hidden(const struct tc_run_checks *checks)
{
    const struct tc_run_links *links = checks->links;
    char why[96];
    for (uint32_t at = 0;
         !checks->scenario->cluster.start && !tc_run_lab_is_separate(checks->nodes->lab) && at < links->n * links->n;
         at++) {
        const uint32_t a = at / links->n, b = at % links->n;
        if (a >= b || links->links[at].was_up || links->links[at].reported ||
            !is_expected(checks, (uint16_t)a, (uint16_t)b))
            continue;
        snprintf(why, sizeof why, "no connection between replicas %u and %u came through the proxy", a, b);
        tc_judge_links_hidden(checks->session->judge, why);
        return;
    }
}

/* Whether the attack begins with the nodes' start on purpose, and no node is ahead of this height. A node reports that
 * it fetches blocks until it has compared its height with its peers'. Nodes that stopped together may differ by one. */
static bool is_common_start(const struct tc_run_checks *checks, uint64_t height)
{
    for (uint16_t node = 0; node < checks->session->cluster.n; node++) {
        const struct tc_rpc_identity *other = checks->links->network.identities[node];
        if (other && other->height > height + 1)
            return false;
    }
    return checks->scenario->cluster.commands && checks->scenario->phase_ns[TC_RUN_BEFORE] == 0;
}

/* The run is inconclusive if a validator was still fetching blocks when the attack began: it does not vote, and not
 * because of the attack. */
static void check_behind(const struct tc_run_checks *checks)
{
    const struct tc_run_network *network = &checks->links->network;
    char why[128];
    for (uint16_t node = 0; node < checks->session->cluster.n; node++) {
        const struct tc_rpc_identity *identity = network->identities[node];
        const bool is_outdated = checks->is_brief && checks->first_senders[node].begun > 0; /* it is seldom queried */
        if (!identity || !identity->is_behind || is_outdated || is_common_start(checks, identity->height) ||
            (network->members.whole && !tc_nodeset_has(&network->members.listed, node)))
            continue;
        snprintf(
            why, sizeof why,
            "replica %u was not yet voting when the attack began: it was still fetching blocks, at height %" PRIu64,
            node, identity->height);
        tc_judge_unsure(checks->session->judge, why);
    }
}

/* Messages that the attack withholds may arrive over the bypassing connection, where turncoat cannot read them. The
 * nodes and the kernel may both report it. */
static bool handle_bypass(struct tc_run_checks *checks, const struct tc_observation *o,
                          char text[static TC_RUN_LINK_TEXT_MAX])
{
    if (o->peer != TC_NODE_NONE && !tc_links_add(&checks->bypassed, o->node, o->peer))
        return false;
    snprintf(text, TC_RUN_LINK_TEXT_MAX, "%s", o->text);
    if (checks->session->judge) {
        tc_judge_links_hidden(checks->session->judge, text);
        tc_judge_unsure(checks->session->judge, text);
    }
    return true;
}

bool tc_run_links_observe(struct tc_run_checks *checks, const struct tc_observation *o,
                          char text[static TC_RUN_LINK_TEXT_MAX])
{
    struct link *link;
    switch (o->kind) {
    case TC_OBS_MESSAGE:
        if (o->message.sent)
            count_message(checks->links, o->message.message);
        return false;
    case TC_OBS_LINK_UP:
        link = find_link(checks->links, o->node, o->peer);
        if (link) {
            link->was_up = true;
            link->sent = link->up++ > 0 ? link->sent : 0;
        }
        return false;
    case TC_OBS_LINK_DOWN:
        return handle_down(checks, o->node, o->peer, text);
    case TC_OBS_BROKEN:
        return handle_broken(checks, o, text);
    case TC_OBS_BYPASS:
        return handle_bypass(checks, o, text);
    case TC_OBS_PHASE:
        if (checks->session->judge && (o->phase.phase == TC_RUN_DURING || o->phase.phase == TC_RUN_ENDED))
            check_hidden(checks);
        if (checks->session->judge && o->phase.phase == TC_RUN_DURING && !checks->links->was_attacked)
            check_behind(checks);
        checks->links->was_attacked |= o->phase.phase == TC_RUN_DURING;
        return false;
    default:
        return false;
    }
}

bool tc_run_links_missing(struct tc_run_checks *checks, uint32_t *at, char text[static TC_RUN_LINK_TEXT_MAX])
{
    const struct tc_run_links *links = checks->links;
    if (checks->scenario->cluster.start) /* the nodes' peers are configured: the link is only late */
        return false;
    for (; *at < links->n * links->n; ++*at) {
        const uint16_t a = (uint16_t)(*at / links->n), b = (uint16_t)(*at % links->n);
        if (a >= b || links->links[*at].up || links->links[*at].reported || !is_wanted(checks, a, b))
            continue;
        explain_missing(checks, a, b, text);
        ++*at;
        return true;
    }
    return false;
}

bool tc_run_links_known(void *checks)
{
    char why[TC_RUN_LINK_TEXT_MAX];
    uint32_t at = 0;
    return !tc_run_links_missing(checks, &at, why) && tc_run_signer_awaited(checks) == TC_NODE_NONE;
}

void tc_run_links_end(struct tc_run_checks *checks)
{
    const struct tc_run_links *links = checks->links;
    char text[TC_RUN_LINK_TEXT_MAX];
    if (links && !links->was_attacked) /* the run may have ended before all links were taken over */
        check_hidden(checks);
    for (uint32_t at = 0; links && at < links->n * links->n; at++) {
        if (!links->links[at].unfinished || links->links[at].was_up || links->links[at].reported)
            continue;
        explain_missing(checks, (uint16_t)(at / links->n), (uint16_t)(at % links->n), text);
        mark_inconclusive(checks, text);
    }
}
