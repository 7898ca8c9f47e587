/* Which connections bypass turncoat.
 *
 * A node has at most one connection with each peer id. A connection runs through turncoat if only turncoat has the key
 * of the peer id, or if the peer is a replica and the link with it is up; if that link is down, the connection bypasses
 * turncoat. Peers that are not replicas (full nodes, sentries, validators missing in the cluster file) relay messages:
 * if two replicas have such peers, messages between them may bypass turncoat. If only one replica has such
 * peers, no message reaches another replica through them. */
#include "bypass.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/attach/settings.h"

#include "proxy/base/net/listen_link.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CANDIDATES_MAX 32                   /* connections per node */
#define REPORTS_MAX    8                    /* of one run */
#define CONFIRM_NS     UINT64_C(1000000000) /* a connection must be in the answers for this long */

struct candidate {
    struct tc_rpc_peer peer;
    uint64_t since_ns;
    uint16_t replica; /* the peer; TC_NODE_NONE: not a replica */
    bool confirmed, reported;
};

struct candidates {
    struct candidate list[CANDIDATES_MAX];
    uint32_t count;
};

struct tc_run_bypass {
    uint32_t n, reported;
    const struct tc_rpc_identity *identities[TC_REPLICAS_MAX];
    struct candidates of[]; /* by node */
};

struct tc_run_bypass *tc_run_bypass_new(uint32_t n)
{
    struct tc_run_bypass *bypass = calloc(1, sizeof *bypass + n * sizeof *bypass->of);
    if (bypass)
        bypass->n = n;
    return bypass;
}

void tc_run_bypass_free(struct tc_run_bypass *bypass)
{
    free(bypass);
}

/* If nodes run on this machine, turncoat dials them from the address on which it listens for the same link. */
static bool is_link_address(const char *text, uint16_t node)
{
    struct in_addr address;
    uint16_t from, to;
    return inet_pton(AF_INET, text, &address) == 1 && tc_link_of_ipv4(ntohl(address.s_addr), &from, &to) &&
           (from == node || to == node);
}

/* True if this connection of `node` runs through turncoat. Otherwise *replica is the peer. */
static bool is_through_turncoat(const struct tc_run_bypass *bypass, const struct tc_run_checks *checks, uint16_t node,
                                const struct tc_rpc_peer *peer, uint16_t *replica)
{
    *replica = TC_NODE_NONE;
    if (is_link_address(peer->address, node))
        return true;
    for (uint16_t other = 0; other < bypass->n; other++) {
        char id[TC_IDENTITY_ID_SIZE];
        if (other == node)
            continue;
        tc_run_peers_id(checks->nodes, other, id);
        if (strcmp(id, peer->id) == 0) {
            *replica = other;
            return !checks->scenario->cluster.nodes[other].home[0] || tc_run_link_is_up(checks, node, other);
        }
        if (bypass->identities[other] && strcmp(bypass->identities[other]->id, peer->id) == 0)
            *replica = other; /* identified by its own id, which turncoat does not show to peers */
    }
    return false;
}

static const struct candidate *find_candidate(const struct candidates *candidates, const char *id)
{
    for (uint32_t i = 0; i < candidates->count; i++)
        if (strcmp(candidates->list[i].peer.id, id) == 0)
            return &candidates->list[i];
    return NULL;
}

/* Replaces the candidates of `node` by those in its new answer. A candidate is confirmed if it has been in the answers
 * for long enough. */
static void update_candidates(struct tc_run_bypass *bypass, const struct tc_run_checks *checks, uint16_t node,
                              uint64_t now_ns)
{
    const struct tc_rpc_identity *identity = bypass->identities[node];
    struct candidates *candidates = &bypass->of[node], before = *candidates;
    candidates->count = 0;
    for (uint32_t i = 0; i < identity->peer_count && candidates->count < CANDIDATES_MAX; i++) {
        uint16_t replica;
        if (is_through_turncoat(bypass, checks, node, &identity->peers[i], &replica))
            continue;
        const struct candidate *known = find_candidate(&before, identity->peers[i].id);
        struct candidate *candidate = &candidates->list[candidates->count++];
        *candidate = (struct candidate){.since_ns = now_ns};
        if (known)
            *candidate = *known;
        candidate->peer = identity->peers[i];
        candidate->replica = replica;
        candidate->confirmed = now_ns - candidate->since_ns >= CONFIRM_NS;
    }
}

/* Counts the replicas that have a confirmed connection with a node that is not a replica. */
static uint32_t count_relayed(const struct tc_run_bypass *bypass)
{
    uint32_t count = 0;
    for (uint32_t node = 0; node < bypass->n; node++) {
        bool is_relayed = false;
        for (uint32_t i = 0; i < bypass->of[node].count; i++)
            is_relayed |= bypass->of[node].list[i].confirmed && bypass->of[node].list[i].replica == TC_NODE_NONE;
        count += is_relayed;
    }
    return count;
}

static void report_candidate(struct tc_run_bypass *bypass, uint16_t node, struct candidate *candidate,
                             tc_rpc_tell_fn *tell, void *self)
{
    char text[TC_NAME_MAX + 256], peer[32];
    const struct tc_observation o = {.kind = TC_OBS_BYPASS, .node = node, .peer = candidate->replica, .text = text};
    candidate->reported = true;
    if (bypass->reported++ >= REPORTS_MAX)
        return;
    const bool gossips = tc_run_finds_peers(candidate->peer.is_dialled ? node : candidate->replica);
    if (candidate->replica == TC_NODE_NONE)
        snprintf(peer, sizeof peer, "not a replica");
    else
        snprintf(peer, sizeof peer, "replica %u", candidate->replica);
    snprintf(text, sizeof text, "replica %u has a connection that bypasses turncoat: \"%s\" at %s, id %s, %s%s", node,
             candidate->peer.name, candidate->peer.address, candidate->peer.id, peer, gossips ? " (pex is on)" : "");
    tell(self, &o);
}

void tc_run_bypass_answered(struct tc_run_bypass *bypass, const struct tc_run_checks *checks, uint16_t node,
                            const struct tc_rpc_identity *identity, uint64_t now_ns, tc_rpc_tell_fn *tell, void *self)
{
    assert(node < bypass->n);
    bypass->identities[node] = identity;
    update_candidates(bypass, checks, node, now_ns);
    const bool relayed = count_relayed(bypass) > 1;
    for (uint16_t at = 0; at < bypass->n; at++)
        for (uint32_t i = 0; i < bypass->of[at].count; i++) {
            struct candidate *candidate = &bypass->of[at].list[i];
            if (candidate->confirmed && !candidate->reported && (relayed || candidate->replica != TC_NODE_NONE))
                report_candidate(bypass, at, candidate, tell, self);
        }
}
