#include "identities.h"

#include "keys.h"
#include "lab.h"
#include "proxy/base/nodeset.h"
#include "proxy/wire/link/layer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REASON_SIZE 320
#define REASONS_MAX 32              /* different ones that are shown; later ones count as the last */
#define UNKNOWN     TC_REPLICAS_MAX /* index of all diallers that are not known as replicas */
#define STAND_IN    "a node has dialled with a key that is no replica's `identity`"
#define UNFINISHED  "no handshake between replicas has finished so far: check `link` in the protocol file"

struct tc_run_identities {
    struct tc_identity keys[TC_REPLICAS_MAX];
    char missing[REASON_SIZE]; /* about the latest key that was not found */
    char reasons[REASONS_MAX][REASON_SIZE];
    uint8_t reason_count;
    uint8_t key_reason;                       /* 1 + the index of the first reason that is a replica's key; 0: none */
    struct tc_nodeset linked;                 /* replicas that had a link to another replica */
    uint64_t unfinished;                      /* handshakes before the first such link */
    char stranger[REASON_SIZE];               /* why the first dialler counted as no replica; "": all were known */
    bool has_strange_key;                     /* the reason is its key */
    uint8_t unread[UNKNOWN + 1][UNKNOWN + 1]; /* by both nodes: 1 + the index of the reason; 0: the link is read */
};

/* TC_ENOT_FOUND: there is no such file; other errors as tc_run_read_identity. */
static int read_identity(struct tc_run_nodes *nodes, uint16_t id, struct tc_error *err)
{
    const struct tc_cluster_node *node = &nodes->scenario->cluster.nodes[id];
    const char *given = node->identity[0] ? node->identity : node->key;
    const unsigned kinds = tc_link_security(nodes->session->protocol->link)->key_kinds;
    struct tc_identity *out = &nodes->identities->keys[id];
    char inside[TC_PATH_MAX];
    if (!given[0])
        return tc_error_set(err, TC_ENOT_FOUND, "replica %u has no `identity` in the cluster file", id);
    int rc = tc_run_read_identity(nodes, node, given, kinds, out, err);
    if (rc == TC_ENOT_FOUND && tc_run_lab_find_key(nodes, id, given, inside))
        rc = tc_run_read_identity(nodes, node, inside, kinds, out, err);
    return rc < 0 ? tc_error_wrap(err, "`identity` of replica %u (%s)", id, given) : 0;
}

int tc_run_identities_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    nodes->identities = calloc(1, sizeof *nodes->identities);
    if (!nodes->identities)
        return tc_error_set(err, TC_EMEMORY, "no memory for the keys of links");
    for (uint16_t id = 0; id < spec->cluster.n && tc_link_security(nodes->session->protocol->link); id++) {
        struct tc_error why = {0};
        const int rc = read_identity(nodes, id, &why);
        if (rc < 0 && rc != TC_ENOT_FOUND && spec->nodes[id].identity[0])
            return tc_error_set(err, rc, "%s:%u: %s", spec->path, spec->nodes[id].address_line, why.text);
    }
    return 0;
}

void tc_run_identities_close(struct tc_run_nodes *nodes)
{
    if (nodes->identities)
        explicit_bzero(nodes->identities, sizeof *nodes->identities);
    free(nodes->identities);
    nodes->identities = NULL;
}

static uint16_t get_index(const struct tc_run_nodes *nodes, uint16_t node)
{
    return node < nodes->session->cluster.n ? node : UNKNOWN;
}

void tc_run_identities_configure(struct tc_run_nodes *nodes, struct tc_transport_config *config)
{
    struct tc_run_identities *all = nodes->identities;
    const uint16_t dialler = get_index(nodes, config->nodes[0]), listener = get_index(nodes, config->nodes[1]);
    config->identities = all->keys;
    config->identity_count = nodes->session->cluster.n;
    if (all->unread[dialler][listener] > 0)
        config->unread_reason = all->reasons[all->unread[dialler][listener] - 1];
    for (uint16_t id = 0; id < config->identity_count && tc_link_security(config->link); id++) {
        const bool is_end = id == dialler || id == listener;
        if (all->keys[id].kind != TC_IDENTITY_NONE || (!is_end && dialler != UNKNOWN))
            continue;
        struct tc_error why = {0};
        if (read_identity(nodes, id, &why) < 0 && is_end) {
            snprintf(all->missing, sizeof all->missing, "missing key: %s", why.text);
            config->unread_reason = all->missing;
            config->lacks_key = true;
        }
    }
}

/* Returns 1 + the index of the reason. */
static uint8_t keep_reason(struct tc_run_identities *all, const char *reason)
{
    for (uint8_t i = 0; i < all->reason_count; i++)
        if (strncmp(all->reasons[i], reason, REASON_SIZE - 1) == 0)
            return (uint8_t)(i + 1);
    if (all->reason_count < REASONS_MAX)
        snprintf(all->reasons[all->reason_count++], REASON_SIZE, "%s", reason);
    return all->reason_count;
}

/* A wrong key spoils all links of its replica. */
static void stop_reading(struct tc_run_identities *all, uint16_t node, uint16_t peer, int status, uint8_t reason)
{
    for (uint16_t other = 0; other <= UNKNOWN; other++)
        if (other == peer || (status == TC_EKEY && node != UNKNOWN))
            all->unread[node][other] = all->unread[other][node] = reason;
}

static void inform_judge(const struct tc_run_nodes *nodes, const struct tc_observation *o, bool is_of_replicas,
                         const char *text)
{
    struct tc_judge *judge = nodes->session->judge;
    const bool may_be_replica = is_of_replicas || nodes->scenario->cluster.listen_mode == TC_LISTEN_PER_DESTINATION;
    const bool may_relay = o->exit.status == TC_EKEY && nodes->session->protocol->gossips;
    if (may_be_replica || may_relay)
        tc_judge_links_hidden(judge, o->text);
    if (may_be_replica && o->exit.status == TC_EKEY)
        tc_judge_lacks_key(judge, text);
    else if (may_be_replica)
        tc_judge_unread(judge, text);
    if (o->kind == TC_OBS_BROKEN) /* the nodes may not dial again */
        tc_judge_excuse(judge, text);
}

/* Nodes may refuse the handshake of a layer that does not fit them. True: it is time to say so. */
static bool check_handshakes(struct tc_run_nodes *nodes, const struct tc_observation *o)
{
    struct tc_run_identities *all = nodes->identities;
    const bool is_of_replicas = get_index(nodes, o->node) != UNKNOWN && get_index(nodes, o->peer) != UNKNOWN;
    if (o->kind == TC_OBS_LINK_UP && is_of_replicas) {
        tc_nodeset_add(&all->linked, o->node);
        tc_nodeset_add(&all->linked, o->peer);
    }
    if (!tc_nodeset_empty(&all->linked) || o->kind != TC_OBS_BROKEN || o->exit.status != TC_EUNREACHABLE)
        return false;
    return ++all->unfinished == nodes->session->cluster.n;
}

static bool was_linked(const struct tc_run_identities *all, uint16_t index)
{
    return index == UNKNOWN || tc_nodeset_has(&all->linked, index);
}

/* Outside a laboratory, the address need not tell which node has dialled. A stranger may then be a replica with a wrong
 * `identity`. */
static void note_stranger(struct tc_run_nodes *nodes, const struct tc_observation *o)
{
    struct tc_run_identities *all = nodes->identities;
    const bool is_broken = o->kind == TC_OBS_BROKEN;
    const bool has_stand_in =
        (is_broken || o->kind == TC_OBS_LINK_UP) && (o->node == TC_CLIENT_FIRST || o->peer == TC_CLIENT_FIRST);
    if (all->stranger[0] || tc_run_lab_is_separate(nodes->lab))
        return;
    all->has_strange_key =
        has_stand_in || (o->kind == TC_OBS_SPLICED && o->exit.status == TC_EKEY && o->node == TC_NODE_NONE);
    if (all->has_strange_key || (is_broken && o->exit.status == TC_EINTERRUPTED))
        snprintf(all->stranger, sizeof all->stranger, "%s", has_stand_in ? STAND_IN : o->text);
}

/* Nodes that are starting also leave handshakes unfinished, and clients have keys of their own. So these count only if
 * a replica has had no link in the whole run. */
void tc_run_identities_end(const struct tc_run_nodes *nodes)
{
    const struct tc_run_identities *all = nodes->identities;
    struct tc_judge *judge = nodes->session->judge;
    char text[TC_RUN_LINK_TEXT_MAX];
    if (!all)
        return;
    if (tc_nodeset_empty(&all->linked) && all->unfinished > 0) {
        tc_judge_unread(judge, UNFINISHED);
        tc_judge_excuse(judge, UNFINISHED);
    }
    for (uint16_t id = 0; id < nodes->session->cluster.n && all->stranger[0]; id++) {
        if (was_linked(all, id))
            continue;
        snprintf(text, sizeof text, "replica %u had no link that turncoat could read, and %s", id, all->stranger);
        if (all->has_strange_key)
            tc_judge_lacks_key(judge, text);
        else
            tc_judge_unread(judge, text);
        tc_judge_links_hidden(judge, text);
        tc_judge_excuse(judge, text);
        return;
    }
}

bool tc_run_identities_observe(struct tc_run_nodes *nodes, const struct tc_observation *o,
                               char text[static TC_RUN_LINK_TEXT_MAX])
{
    struct tc_run_identities *all = nodes->identities;
    const bool is_broken = o->kind == TC_OBS_BROKEN;
    const int status = is_broken || o->kind == TC_OBS_SPLICED ? o->exit.status : 0;
    note_stranger(nodes, o);
    if (check_handshakes(nodes, o)) {
        snprintf(text, TC_RUN_LINK_TEXT_MAX, "%s", UNFINISHED);
        return true;
    }
    /* A node that restarts leaves handshakes unfinished, and an attack may refuse them. */
    if (status == 0 || status == TC_EUNREACHABLE || status == TC_EREFUSED)
        return false;
    const uint16_t node = get_index(nodes, o->node), peer = get_index(nodes, o->peer);
    const bool is_of_replicas = node != UNKNOWN && peer != UNKNOWN;
    if (is_broken && !is_of_replicas && status != TC_EKEY && status != TC_EUNSUPPORTED && status != TC_EINTERRUPTED)
        return false;
    if (status == TC_EINTERRUPTED && was_linked(all, node) && was_linked(all, peer)) /* so the layers do fit */
        return false;
    const uint8_t known = all->reason_count, reason = keep_reason(all, o->text);
    if (status == TC_EKEY && is_of_replicas && all->key_reason == 0)
        all->key_reason = reason;
    char ends[48];
    if (is_of_replicas)
        snprintf(ends, sizeof ends, "of replicas %u and %u", node, peer);
    else
        snprintf(ends, sizeof ends, "to replica %d", node == UNKNOWN ? peer : node);
    snprintf(text, TC_RUN_LINK_TEXT_MAX, "%.600s; the link %s is forwarded unread%s", o->text, ends,
             is_broken ? " from its next connection on" : "");
    if (is_broken)
        stop_reading(all, node, peer, status, reason);
    if (nodes->session->judge)
        inform_judge(nodes, o, is_of_replicas, text);
    return all->reason_count > known;
}

const char *tc_run_identities_find_wrong_key(const struct tc_run_nodes *nodes)
{
    const struct tc_run_identities *all = nodes->identities;
    return all && all->key_reason > 0 ? all->reasons[all->key_reason - 1] : NULL;
}
