/* Finds mistakes in the cluster file of an external cluster by its messages, before the oracles blame a replica for
 * them: another cluster's id or a wrong key. Clusters that turncoat starts need no such checks. */
#include "follow.h"
#include "network.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define UNLISTED_MIN       8u /* votes, including relayed ones: by then every other replica has sent a message */
#define MISDIALLED_MIN     4u /* broken links: by then each node has also connected on its own link */
#define CAPTURED_WRONG_MIN 4u /* messages of a replica in a capture that do not verify */

/* Ends the run. The message begins with the path of the cluster file. */
__attribute__((format(printf, 3, 4))) static void reject_cluster(struct tc_run_checks *checks, int code,
                                                                 const char *format, ...)
{
    struct tc_error err = {0};
    char text[TC_ERROR_TEXT_MAX];
    va_list values;
    va_start(values, format);
    vsnprintf(text, sizeof text, format, values);
    va_end(values);
    tc_error_set(&err, code, "%s: %s", checks->scenario->cluster.path, text);
    checks->mistake = true;
    checks->abort(checks->abort_self, &err);
}

/* The first message on a link may contain the cluster's id: PBFT's HELLO in `cluster`, CometBFT's NodeInfo in
 * `network`. The peers of a single node with another id refuse it themselves; if more than f nodes have one, the
 * cluster file is wrong. */
static void check_cluster_id(struct tc_run_checks *checks, const struct tc_message *m, const char *field)
{
    struct tc_field_value value;
    const char *id = checks->session->cluster.id;
    if (m->from >= checks->session->cluster.n || tc_fields_get(m->statements[0].fields, field, 0, &value) < 0 ||
        value.type != TC_FIELD_STRING ||
        (value.bytes.len == strlen(id) && memcmp(value.bytes.data, id, value.bytes.len) == 0))
        return;
    tc_nodeset_add(&checks->other_clusters, m->from);
    if (tc_nodeset_count(&checks->other_clusters) <= checks->session->cluster.f)
        return;
    reject_cluster(checks, TC_EUSAGE, "id: expected \"%.*s\", which node %u sends, found \"%s\"",
                   (int)(value.bytes.len < 64 ? value.bytes.len : 64), (const char *)value.bytes.data, m->from, id);
}

/* A handshake showed that the node at this address has another key than the home directory in the cluster file. If it
 * is another replica's key, that replica may have connected on a link that is not its own: this is a mistake only if
 * the right replica never connects. */
static void check_home(struct tc_run_checks *checks, const struct tc_observation *broken)
{
    if (checks->links && (tc_run_links_was_up(checks, broken->node) ||
                          (tc_run_links_misdialled(checks, broken) &&
                           ++tc_run_network(checks)->misdialled[broken->node] < MISDIALLED_MIN)))
        return;
    reject_cluster(checks, TC_EUSAGE, "home of replica %u (%s): its node_key.json is not the key of the node at %s: %s",
                   broken->node, checks->scenario->cluster.nodes[broken->node].home,
                   tc_run_node_address(checks->nodes, broken->node), broken->text);
}

static const char *name_signed_bytes(const struct tc_protocol *protocol)
{
    if (protocol->has_partial_signatures)
        return "`sign` in the protocol file (over, into, as)";
    return protocol->failure ? "the cluster's id, or `signs` or `over` in the protocol file" : "the cluster's id";
}

/* The first signed message that each replica sends on its own link must verify, and so must the first proposal. A live
 * run checks only messages before the attack; a capture may begin during one, so there several in a row must fail. A
 * description in `says` audits each type by itself. */
static void check_key(struct tc_run_checks *checks, const struct tc_message *m)
{
    const struct tc_protocol *protocol = checks->session->protocol;
    const struct tc_statement *s = m->statements;
    const bool is_proposal =
        s->kind == TC_KIND_PROPOSE && !protocol->has_partial_signatures && !checks->is_proposal_checked;
    if (!s->signature.len || s->signer != m->from || m->from >= checks->session->cluster.n ||
        (tc_nodeset_has(&checks->keys_checked, m->from) && !is_proposal) || protocol->rows[s->type].is_aggregate)
        return;
    const int rc = protocol->verify(protocol, &checks->session->env, s);
    uint8_t *wrong = is_proposal ? &checks->proposals_wrong : &checks->keys_wrong[m->from];
    if (rc == TC_ESIGNATURE && !checks->nodes->world->can_attack && ++*wrong < CAPTURED_WRONG_MIN)
        return;
    tc_nodeset_add(&checks->keys_checked, m->from);
    checks->is_proposal_checked |= is_proposal;
    if (rc == TC_ESCRIPT && !protocol->has_partial_signatures)
        reject_cluster(checks, TC_EUSAGE, "the protocol file cannot verify a %s: %s", m->type,
                       protocol->failure(protocol));
    if (rc == TC_ESIGNATURE)
        reject_cluster(checks, TC_ESIGNATURE,
                       "replica %u: the signature of its %s does not verify: its key (or public_key) or %s is wrong",
                       m->from, m->type, name_signed_bytes(protocol));
}

static bool has_all_keys(const struct tc_run_checks *checks)
{
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        if (!tc_keyring_public(checks->session->keys, node))
            return false;
    return true;
}

/* Votes with a key that is not in the cluster file. Either the file omits this validator, or it gives a wrong key for a
 * replica: then that replica sends these votes first, and none with its own key. With rpc the key is compared directly:
 * tc_run_check_identity. */
static void check_unlisted(struct tc_run_checks *checks, const struct tc_message *m)
{
    if (m->statements[0].kind != TC_KIND_VOTE || m->statements[0].signer != TC_NODE_NONE)
        return;
    if (!has_all_keys(checks))
        return;
    const uint16_t first = tc_run_first_sender_unlisted(checks, m);
    checks->unlisted_votes++;
    if (checks->unlisted_votes == UNLISTED_MIN && !tc_run_can_query(checks) && checks->session->judge)
        tc_judge_unsure(
            checks->session->judge,
            "a validator that is not in the cluster file sends votes. turncoat needs `rpc` to learn its voting power");
    if (first == TC_NODE_NONE || checks->first_senders[first].begun > 0 ||
        checks->scenario->cluster.nodes[first].rpc[0])
        return;
    reject_cluster(checks, TC_EUSAGE,
                   "replica %u: expected the key (home or public_key) that it signs with. No vote is signed with the "
                   "given key, and the replica sends votes with an unknown key. If it is a full node, set its `rpc`",
                   first);
}

/* The cluster file may contain full nodes and sentries, and may omit validators: both are reported. */
static void show_members(const struct tc_run_checks *checks, const struct tc_run_network *network)
{
    const uint64_t power = network->members.power, power_unlisted = power - network->members.power_listed;
    const uint32_t unlisted = network->members.unlisted;
    for (uint16_t node = 0; node < checks->session->cluster.n; node++)
        if (!tc_nodeset_has(&network->members.listed, node) && !checks->scenario->cluster.nodes[node].is_follower)
            fprintf(stderr,
                    "turncoat: replica %u does not vote: its key is not in the validator set at height %" PRIu64 "\n",
                    node, network->members.sequence);
    if (unlisted > 0)
        fprintf(stderr, "turncoat: not in %s: %u validator%s, with %" PRIu64 " of the total power of %" PRIu64 "\n",
                checks->scenario->cluster.path, unlisted, unlisted == 1 ? "" : "s", power_unlisted, power);
}

/* If no replica of the cluster file is a validator, the file describes another chain. */
static void check_set(struct tc_run_checks *checks, const struct tc_run_network *network)
{
    if (!has_all_keys(checks))
        return;
    if (tc_nodeset_count(&network->members.listed) > 0) {
        if (!checks->quiet)
            show_members(checks, network);
        return;
    }
    reject_cluster(checks, TC_EUSAGE,
                   "expected keys (home or public_key) of validators, found none of the %u that replica %u's rpc lists",
                   network->members.unlisted, network->members.source);
}

/* Members arrive one by one. If several nodes are queried, the first complete set counts. */
static void check_members(struct tc_run_checks *checks, const struct tc_observation *o)
{
    struct tc_run_network *network = tc_run_network(checks);
    if (network->members.whole)
        return;
    if (o->member.index == 0) {
        memset(&network->members, 0, sizeof network->members);
        network->members.source = o->node;
        network->members.sequence = o->member.sequence;
    }
    if (o->node != network->members.source || o->member.sequence != network->members.sequence)
        return;
    network->members.power += o->member.power;
    if (o->member.node < checks->session->cluster.n) {
        tc_nodeset_add(&network->members.listed, o->member.node);
        network->members.power_listed += o->member.power;
    } else {
        network->members.unlisted++;
    }
    network->members.whole = o->member.index + 1 == o->member.count;
    if (network->members.whole)
        check_set(checks, network);
}

/* If peers relay votes, votes still verify when the keys of two replicas are swapped. Votes of traitors are skipped,
 * because turncoat sends some of them itself. */
static void check_first_sender(struct tc_run_checks *checks, const struct tc_message *m)
{
    if (tc_nodeset_has(&checks->session->ledger->traitors, m->statements[0].signer))
        return;
    const uint16_t sender = tc_run_first_sender(checks, m);
    if (sender != TC_NODE_NONE)
        reject_cluster(checks, TC_EUSAGE,
                       "votes with the key given for replica %u always come from replica %u first. Check whether their "
                       "keys (home or public_key) are swapped, or their connection bypasses turncoat",
                       m->statements[0].signer, sender);
}

static void check_message(struct tc_run_checks *checks, const struct tc_message *m)
{
    if (m->touched || m->statement_count == 0)
        return;
    if (m->statements[0].kind == TC_KIND_OTHER)
        check_cluster_id(checks, m, checks->nodes->driver->identities ? "network" : "cluster");
    else if (checks->phase == TC_RUN_ENDED || checks->phase == TC_RUN_BEFORE) /* before the attack */
        check_key(checks, m);
    if (!checks->nodes->driver->identities || !checks->nodes->world->has_processes)
        return;
    if (!checks->mistake)
        check_unlisted(checks, m);
    if (!checks->mistake)
        check_first_sender(checks, m);
}

/* The attack begins: the keys of its traitors must be there, and a description of the protocol must have proved right.
 */
static void check_attack(struct tc_run_checks *checks)
{
    struct tc_error err = {0};
    char text[TC_RUN_DESCRIPTION_MAX];
    const char *fault = NULL;
    if (tc_run_traitor_keys(checks, &err) != 0)
        reject_cluster(checks, err.code, "%s", err.text);
    else if (checks->session->script && checks->nodes->world->has_processes)
        fault = tc_run_description_fault(checks, text);
    if (fault)
        reject_cluster(checks, TC_EUSAGE, "protocol %s: %s", checks->session->protocol->name, fault);
}

void tc_run_check(struct tc_run_checks *checks, const struct tc_observation *observation)
{
    if (checks->scenario->cluster.start || checks->mistake)
        return;
    if (observation->kind == TC_OBS_MESSAGE) {
        if (observation->message.sent)
            check_message(checks, observation->message.message);
        return;
    }
    if (observation->kind == TC_OBS_BROKEN && observation->exit.status == TC_EKEY && !checks->nodes->identities &&
        observation->node < checks->session->cluster.n)
        check_home(checks, observation);
    if (observation->kind == TC_OBS_MEMBER && checks->nodes->world->has_processes && checks->links)
        check_members(checks, observation);
    if (observation->kind == TC_OBS_PHASE && observation->phase.phase == TC_RUN_DURING)
        check_attack(checks);
}

void tc_run_check_identity(struct tc_run_checks *checks, uint16_t node, const char *network, const uint8_t *public_key)
{
    const struct tc_cluster_node *given = &checks->scenario->cluster.nodes[node];
    const struct tc_keyring *keys = checks->session->keys;
    const uint16_t holder = public_key ? tc_keyring_find(keys, checks->session->cluster.n, public_key) : node;
    if (checks->scenario->cluster.start || checks->mistake)
        return;
    if (strcmp(network, checks->session->cluster.id) != 0)
        reject_cluster(checks, TC_EUSAGE, "rpc of replica %u (%s) answers for the chain \"%s\", expected \"%s\"", node,
                       given->rpc, network, checks->session->cluster.id);
    else if (holder != node && tc_keyring_public(keys, node)) {
        char owner[48] = "not in this file";
        if (holder != TC_NODE_NONE)
            snprintf(owner, sizeof owner, "the one given for replica %u", holder);
        reject_cluster(checks, TC_EUSAGE,
                       "replica %u: the node at rpc %s signs with another key than the one given here: it is %s. Are "
                       "home, key or rpc swapped?",
                       node, given->rpc, owner);
    }
}
