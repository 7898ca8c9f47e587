/* Whether protocol, world and cluster have what the attack needs. */
#include "checks.h"

#include "lua/host/api/script.h"
#include "lua/host/config/protocol_file.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/attach/settings.h"
#include "reference/replica/replica.h"
#include "reports/buf.h"
#include "signers.h"

#include <stdio.h>

/* Whether the attack signs messages, and the protocol has signatures. */
static bool needs_keys(const struct tc_run_checks *checks)
{
    const struct tc_protocol *protocol = checks->session->protocol;
    return checks->session->script && tc_script_needs(tc_script_info(checks->session->script), TC_NEEDS_KEYS) &&
           !protocol->signs_without_keys;
}

struct fitting {
    const struct tc_script_info *test;
    struct tc_buf names; /* of the simulated protocols that fit the test, with " or " between them */
};

static void add_if_fitting(void *self, const char *name, const char *summary)
{
    struct fitting *fitting = self;
    const struct tc_protocol *protocol;
    if (tc_protocol_named(fitting->test->lua_dir, name, &protocol, &(struct tc_error){0}) == 0 &&
        tc_replica_find(name) && !tc_protocol_lacks(protocol, fitting->test))
        tc_buf_format(&fitting->names, "%s%s", fitting->names.len ? " or " : "", name);
}

/* Refuses a conformance test on turncoat's own replicas of another protocol, and names those that fit. */
static int suggest_protocol(const struct tc_script_info *test, const char *lacks, struct tc_error *err)
{
    struct fitting fitting = {.test = test};
    char need[256]; /* tc_protocol_lacks reuses its text */
    snprintf(need, sizeof need, "%s", lacks);
    for (size_t i = 0; tc_protocols[i]; i++)
        add_if_fitting(&fitting, tc_protocols[i]->name, NULL);
    if (fitting.names.len == 0)
        tc_protocol_each(test->lua_dir, "models", add_if_fitting, &fitting);
    tc_error_set(err, TC_EUSAGE, "attack '%s' needs %s; run it on such a cluster with --cluster FILE%s%s", test->name,
                 need, fitting.names.len ? ", or with --protocol " : "", tc_buf_get(&fitting.names));
    tc_buf_free(&fitting.names);
    return TC_EUSAGE;
}

int tc_run_attack_needs(const struct tc_run_checks *checks, struct tc_error *err)
{
    const struct tc_script_info *info = tc_script_info(checks->session->script);
    const bool is_conformance = tc_script_has_tag(info, TC_SCRIPT_CONFORMANCE);
    const bool is_particular = is_conformance || info->need_count > 0 || info->protocol_count > 0;
    const struct tc_protocol *protocol = checks->session->protocol;
    const char *lacks = protocol->has_partial_rows || is_particular ? tc_protocol_lacks(protocol, info) : NULL;
    if (lacks && is_conformance && tc_replica_find(checks->session->protocol->name))
        return suggest_protocol(info, lacks, err);
    if (lacks)
        return tc_error_set(err, TC_EUSAGE,
                            "attack '%s' needs %s; 'turncoat list attacks --protocol %s' lists the attacks that work",
                            info->name, lacks, checks->session->protocol->name);
    if (tc_script_needs(info, TC_NEEDS_VIRTUAL_TIME) && !checks->nodes->world->has_machines)
        return tc_error_set(err, TC_EUSAGE, "attack '%s' %s, which the world '%s' cannot do: run it with --world %s",
                            info->name,
                            tc_script_does(info, TC_OUTAGE) ? "skips through a long outage"
                                                            : "changes the clock, processor or disk of a replica",
                            checks->nodes->world->name, TC_WORLD(virtual)->name);
    if (tc_script_does(info, TC_USE_FLOOD) && !checks->nodes->world->has_processes)
        return tc_error_set(err, TC_EUSAGE,
                            "attack '%s' measures the processes of replicas, which the world '%s' does not have: run "
                            "it with --world %s",
                            info->name, checks->nodes->world->name, TC_WORLD(virtual)->name);
    if (tc_script_needs(info, TC_NEEDS_PROGRAMS) && !checks->nodes->world->has_processes)
        return tc_error_set(
            err, TC_EUSAGE, "attack '%s' %s, which the world '%s' cannot do: run it with --cluster FILE and --world %s",
            info->name, tc_script_does(info, TC_TWIN) ? "starts a replica a second time" : "operates real programs",
            checks->nodes->world->name, TC_WORLD(virtual)->name);
    if (!needs_keys(checks))
        return 0;
    /* A replica that turncoat starts may still make its key; tc_run_traitor_keys checks that. */
    const bool may_come = tc_run_has_commands(checks->nodes) && checks->nodes->key_missing.code;
    for (uint32_t node = 0; node < checks->session->cluster.n; node++)
        if (tc_keyring_has_secret(checks->session->keys, node) ||
            (may_come && checks->scenario->cluster.nodes[node].key[0]))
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

static int refuse_traitor(const struct tc_run_checks *checks, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_node *given = &checks->scenario->cluster.nodes[node];
    const struct tc_keyring *keys = checks->session->keys;
    const bool has_homes = checks->nodes->driver->identities != NULL;
    char path[TC_RUN_HOME_PATH_MAX];
    if (given->key[0]) {
        tc_error_set(err, TC_EKEY, "there is no file %s", given->key);
    } else if (has_homes && tc_run_signs_remotely(checks->nodes, node)) {
        tc_error_set(err, TC_EKEY,
                     "it has a remote signer; name another traitor, or choose an attack that does not sign");
    } else if (tc_keyring_public(keys, node) && !tc_keyring_can_verify(keys, node)) {
        tc_error_set(
            err, TC_EKEY,
            "it is neither Ed25519 nor secp256k1; name another traitor, or choose an attack that does not sign");
    } else if (has_homes && given->home[0]) {
        tc_run_signing_file(checks->nodes, node, path);
        tc_error_set(err, TC_EKEY, "expected %s", path);
    } else {
        tc_error_set(err, TC_EKEY, "expected %s", has_homes ? "home = \"DIR\" with its keys" : "key = \"FILE\"");
    }
    return tc_error_wrap(err, "attack '%s' needs the secret key of replica %u",
                         tc_script_info(checks->session->script)->name, node);
}

int tc_run_signing_keys(const struct tc_run_checks *checks, const struct tc_nodeset *traitors, struct tc_error *err)
{
    for (uint16_t node = 0; needs_keys(checks) && node < checks->session->cluster.n; node++)
        if (tc_nodeset_has(traitors, node) && !tc_keyring_has_secret(checks->session->keys, node))
            return refuse_traitor(checks, node, err);
    return 0;
}

int tc_run_traitor_keys(const struct tc_run_checks *checks, struct tc_error *err)
{
    const uint16_t awaited = tc_run_signer_awaited(checks);
    if (awaited != TC_NODE_NONE)
        return tc_error_set(err, TC_EKEY,
                            "replica %u has no key in its home, and has not reported one at rpc %s. Check that the "
                            "replica and its signer run, or set its public_key in the cluster file",
                            awaited, checks->scenario->cluster.nodes[awaited].rpc);
    return tc_run_signing_keys(checks, &checks->session->ledger->traitors, err);
}
