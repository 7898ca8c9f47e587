/* Which replica is the first to send each vote. If peers relay votes, a vote does not show on which link its signer is;
 * but the first one to send a vote can only be its signer. If votes with one replica's key always come from another
 * replica first, the cluster file gives wrong keys for both: this is found before an oracle blames one of them. */
#include "network.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#include <stdio.h>
#include <string.h>

#define FIRST_MIN 4 /* votes in a row that another replica sent first */

static bool is_newer(const struct tc_run_first_sender *first, const struct tc_statement *s)
{
    if (s->sequence != first->sequence)
        return s->sequence > first->sequence;
    if (s->view != first->view)
        return s->view > first->view;
    return (uint32_t)s->type > first->type;
}

/* True if this vote is new. Votes of the first two heights do not count: they may have been sent before the run. */
static bool register_vote(struct tc_run_first_sender *first, const struct tc_statement *s)
{
    const bool newer = is_newer(first, s);
    if (first->begun == 0)
        first->begun = s->sequence + 1;
    if (newer) {
        first->sequence = s->sequence;
        first->view = s->view;
        first->type = s->type;
    }
    return newer && s->sequence > first->begun;
}

/* Votes also pass on direct links until all of them are taken over. */
static bool has_direct_links(const struct tc_run_checks *checks)
{
    return checks->nodes->intercept && !checks->past_known;
}

/* Its votes may reach turncoat first over links that it does not see. */
static bool is_out_of_sight(const struct tc_run_checks *checks, uint16_t node)
{
    return tc_is_elsewhere(&checks->scenario->cluster.nodes[node]);
}

uint16_t tc_run_first_sender(struct tc_run_checks *checks, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (s->kind != TC_KIND_VOTE || s->signer >= checks->session->cluster.n || m->from >= checks->session->cluster.n ||
        !s->has_sequence || has_direct_links(checks))
        return TC_NODE_NONE;
    struct tc_run_first_sender *first = &checks->first_senders[s->signer];
    if (!register_vote(first, s) || is_out_of_sight(checks, s->signer))
        return TC_NODE_NONE;
    if (m->from == s->signer)
        first->own = true;
    first->times = m->from == first->sender ? first->times + 1 : 1;
    first->sender = m->from;
    return !first->own && first->times >= FIRST_MIN ? m->from : TC_NODE_NONE;
}

/* True if the vote is of the observed signer, which is the first one that is not in the cluster file. */
static bool is_observed_signer(struct tc_run_network *network, const struct tc_statement *s)
{
    struct tc_field_value value;
    if (tc_fields_get(s->fields, "validator_address", 0, &value) < 0 || value.type != TC_FIELD_BYTES ||
        value.bytes.len == 0 || value.bytes.len > sizeof network->unlisted.address)
        return false;
    if (network->unlisted.address_len == 0) {
        memcpy(network->unlisted.address, value.bytes.data, value.bytes.len);
        network->unlisted.address_len = value.bytes.len;
    }
    return value.bytes.len == network->unlisted.address_len &&
           memcmp(value.bytes.data, network->unlisted.address, value.bytes.len) == 0;
}

uint16_t tc_run_first_sender_unlisted(struct tc_run_checks *checks, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    struct tc_run_network *network = tc_run_network(checks);
    struct tc_run_first_sender *first = &network->unlisted.first;
    if (m->from >= checks->session->cluster.n || !s->has_sequence || has_direct_links(checks) ||
        !is_observed_signer(network, s) || !register_vote(first, s))
        return TC_NODE_NONE;
    network->unlisted.several |= first->times > 0 && first->sender != m->from;
    first->sender = m->from;
    first->times++;
    return !network->unlisted.several && first->times >= FIRST_MIN ? m->from : TC_NODE_NONE;
}

/* True if it is unknown whether this replica's key is correct: it never was the first to send a vote with its key. With
 * rpc its key was compared already. */
static bool is_unconfirmed(const struct tc_run_checks *checks, uint16_t node)
{
    return checks->first_senders[node].begun > 0 && !checks->first_senders[node].own &&
           !is_out_of_sight(checks, node) && !checks->scenario->cluster.nodes[node].rpc[0] &&
           !tc_nodeset_has(&checks->session->ledger->traitors, node);
}

/* The replica that may sign with the unlisted key: it was the only first sender of these votes, and sent none with its
 * own key. TC_NODE_NONE: there is none. */
static uint16_t find_unlisted_signer(const struct tc_run_checks *checks)
{
    const struct tc_run_network *network = tc_run_network(checks);
    const struct tc_run_first_sender *first = &network->unlisted.first;
    const bool is_one = first->times > 0 && !network->unlisted.several &&
                        checks->first_senders[first->sender].begun == 0 &&
                        !checks->scenario->cluster.nodes[first->sender].rpc[0];
    return is_one ? first->sender : TC_NODE_NONE;
}

void tc_run_first_sender_end(struct tc_run_checks *checks)
{
    char why[192];
    uint32_t matched = 0;
    uint16_t unconfirmed = TC_NODE_NONE, swapped = TC_NODE_NONE;
    if (checks->scenario->cluster.start || !checks->nodes->driver->identities || checks->mistake)
        return;
    for (uint16_t node = checks->session->cluster.n; node-- > 0;) {
        matched += checks->first_senders[node].own;
        if (is_unconfirmed(checks, node) && checks->first_senders[node].times > 0)
            swapped = node;
        else if (is_unconfirmed(checks, node))
            unconfirmed = node;
    }
    if (swapped != TC_NODE_NONE)
        snprintf(why, sizeof why,
                 "the few votes with the key given for replica %u came from replica %u first: the keys may be swapped",
                 (unsigned)swapped, (unsigned)checks->first_senders[swapped].sender);
    else if (find_unlisted_signer(checks) != TC_NODE_NONE)
        snprintf(why, sizeof why,
                 "replica %u sent votes of an unknown key and none of its own: its key here may be wrong (no rpc)",
                 (unsigned)find_unlisted_signer(checks));
    else if (unconfirmed != TC_NODE_NONE && matched == 0)
        snprintf(why, sizeof why, "too few votes to tell whether the given keys belong to the replicas (no rpc)");
    else
        return;
    tc_judge_unsure(checks->session->judge, why);
}
