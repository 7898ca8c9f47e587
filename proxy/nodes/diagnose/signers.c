#include "signers.h"

#include "links.h"
#include "network.h"
#include "oracles/facts/text.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/attach/settings.h"

#include <stdio.h>
#include <string.h>

static int add_key(struct tc_run_checks *checks, uint16_t node, const struct tc_signer_key *key, struct tc_error *err)
{
    char why[96];
    if (checks->verify_all) /* the verifier's thread reads the keyring */
        return tc_error_set(err, TC_EKEY, "to verify all signatures, its public_key must be in the cluster file");
    const int rc = checks->nodes->driver->identities->add_public(checks->session->keys, node, key, err);
    if (rc < 0)
        return rc;
    tc_run_first_powers(checks->nodes);
    tc_run_network(checks)->members.whole = false; /* this node is asked for them next */
    snprintf(why, sizeof why, "votes were sent before replica %u reported its key", node);
    if (tc_run_links_have_unknown_signers(checks) && checks->session->judge)
        tc_judge_links_hidden(checks->session->judge, why);
    return 0;
}

/* A replica without a home is judged without its key, if that cannot be used. */
void tc_run_signer_reported(struct tc_run_checks *checks, uint16_t node, const struct tc_rpc_identity *identity)
{
    const struct tc_cluster_spec *spec = &checks->scenario->cluster;
    const struct tc_keyring *keys = checks->session->keys;
    struct tc_error err = {0};
    if (spec->start || checks->mistake || !checks->links || !identity->has_key ||
        strcmp(identity->network, checks->session->cluster.id) != 0)
        return;
    const uint16_t holder = tc_keyring_find(keys, checks->session->cluster.n, identity->public_key);
    /* If only its process shows the remote signer, the key file of its home was believed. */
    const bool is_stale =
        holder == TC_NODE_NONE && !spec->nodes[node].public_key[0] && tc_run_signs_remotely(checks->nodes, node);
    if (tc_keyring_public(keys, node) && !is_stale)
        return;
    const int rc =
        holder == TC_NODE_NONE
            ? add_key(checks, node, &identity->key, &err)
            : tc_error_set(&err, TC_EUSAGE, "expected a key of its own, found that it signs with replica %u's", holder);
    if (rc == 0 || !spec->nodes[node].home[0])
        return;
    tc_error_wrap(&err, "%s: replica %u", spec->path, node);
    checks->mistake = true;
    checks->abort(checks->abort_self, &err);
}

uint16_t tc_run_signer_awaited(const struct tc_run_checks *checks)
{
    for (uint16_t node = 0; checks->nodes->peer_keys && node < checks->session->cluster.n; node++)
        if (checks->scenario->cluster.nodes[node].home[0] && !tc_keyring_public(checks->session->keys, node) &&
            !tc_engine_is_late(checks->session->engine, node))
            return node;
    return TC_NODE_NONE;
}

const char *tc_run_signers_note(const struct tc_run_checks *checks)
{
    static char note[512];
    struct tc_nodeset unknown = {0};
    for (uint32_t node = 0; node < checks->session->cluster.n; node++)
        if (tc_keyring_public(checks->session->keys, node) && !tc_keyring_can_verify(checks->session->keys, node))
            tc_nodeset_add(&unknown, node);
    if (tc_nodeset_empty(&unknown))
        return NULL;
    struct tc_text t = tc_text_begin(note, sizeof note);
    tc_text_add(&t,
                "signatures are not verified where a key is neither Ed25519 nor secp256k1: such votes count by their "
                "address, such proposals have no signer, and justification is not judged; replica%s ",
                tc_nodeset_count(&unknown) == 1 ? "" : "s");
    tc_text_add(&t, "%s", tc_say_nodes(&unknown).text);
    return note;
}
