/* Whether protocol, world and cluster have what the attack needs. */
#include "checks.h"

#include "lua/api/script.h"
#include "lua/config/protocol_file.h"
#include "proxy/base/nodeset.h"

/* Whether the attack signs messages, and the protocol has signatures. */
static bool needs_keys(const struct tc_run_checks *checks)
{
    const struct tc_protocol *protocol = checks->session->protocol;
    const bool is_unsigned = protocol->is_described && !protocol->foreign_keys;
    return checks->session->script && tc_script_info(checks->session->script)->needs_keys && !is_unsigned;
}

int tc_run_attack_needs(const struct tc_run_checks *checks, struct tc_error *err)
{
    const struct tc_script_info *info = tc_script_info(checks->session->script);
    const char *lacks =
        checks->session->protocol->is_described ? tc_protocol_lacks(checks->session->protocol, info) : NULL;
    if (lacks)
        return tc_error_set(err, TC_EUSAGE,
                            "attack '%s' needs %s; 'turncoat list attacks --protocol %s' lists the attacks that work",
                            info->name, lacks, checks->session->protocol->name);
    if (info->needs_machines && !checks->nodes->world->has_machines)
        return tc_error_set(err, TC_EUSAGE,
                            "attack '%s' changes the clock, processor or disk of a replica, which the world '%s' "
                            "cannot do: run it with --world %s",
                            info->name, checks->nodes->world->name, TC_WORLD(virtual)->name);
    if (!needs_keys(checks))
        return 0;
    for (uint32_t node = 0; node < checks->session->cluster.n; node++)
        if (tc_keyring_has_secret(checks->session->keys, node))
            return 0;
    return tc_error_set(err, TC_EKEY,
                        "attack '%s' needs the secret keys of its traitors, but no replica's key is available: %s%s%s",
                        tc_script_info(checks->session->script)->name,
                        checks->nodes->key_missing.code ? "" : checks->scenario->cluster.path,
                        checks->nodes->key_missing.code     ? ""
                        : checks->nodes->driver->identities ? ": give the replicas home = \"DIR\""
                                                            : ": give the replicas key = \"FILE\"",
                        checks->nodes->key_missing.text);
}

int tc_run_traitor_keys(const struct tc_run_checks *checks, struct tc_error *err)
{
    for (uint32_t node = 0; needs_keys(checks) && node < checks->session->cluster.n; node++) {
        const struct tc_cluster_node *given = &checks->scenario->cluster.nodes[node];
        const char *name = tc_script_info(checks->session->script)->name;
        if (!tc_nodeset_has(&checks->session->ledger->traitors, node) ||
            tc_keyring_has_secret(checks->session->keys, node))
            continue;
        if (given->key[0])
            return tc_error_set(err, TC_EKEY, "attack '%s' needs the secret key of replica %u: there is no file %s",
                                name, node, given->key);
        if (checks->nodes->driver->identities && given->home[0])
            return tc_error_set(err, TC_EKEY, "attack '%s' needs the secret key of replica %u: expected %s/%s", name,
                                node, given->home, checks->nodes->driver->identities->signing_file);
        return tc_error_set(err, TC_EKEY, "attack '%s' needs the secret key of replica %u: expected %s", name, node,
                            checks->nodes->driver->identities ? "home = \"DIR\" with its keys" : "key = \"FILE\"");
    }
    return 0;
}
