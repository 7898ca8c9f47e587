/* Reads timers, packet size and idling from the nodes' own settings. */
#include "settings.h"

#include "lab.h"
#include "proxy/base/files/files.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/running/running.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GENESIS_SIZE_MAX ((size_t)16 << 20) /* may include the application's initial state */

static struct tc_settings settings[TC_REPLICAS_MAX]; /* of each node; only `files` if they are not known */
static struct tc_nodeset confirmed;                  /* nodes with the settings of their process */

uint32_t tc_run_packet_bytes(uint16_t node)
{
    return node < TC_REPLICAS_MAX ? settings[node].packet_bytes_max : 0;
}

const struct tc_node_files *tc_run_files(uint16_t node)
{
    return &settings[node].files;
}

bool tc_run_finds_peers(uint16_t node)
{
    return node < TC_REPLICAS_MAX && settings[node].finds_peers;
}

static void build_path(const struct tc_run_nodes *nodes, uint16_t node, const char *file,
                       char path[static TC_RUN_HOME_PATH_MAX])
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    tc_home_find_file(spec, node, spec->nodes[node].home, file, path);
}

const char *tc_run_home_file(const struct tc_run_nodes *nodes, uint16_t node, const char *path)
{
    return tc_running_map(node, nodes->scenario->cluster.nodes[node].home, path);
}

void tc_run_signing_file(const struct tc_run_nodes *nodes, uint16_t node, char path[static TC_RUN_HOME_PATH_MAX])
{
    build_path(nodes, node, settings[node].files.signing_key, path);
}

void tc_run_link_file(const struct tc_run_nodes *nodes, uint16_t node, char path[static TC_RUN_HOME_PATH_MAX])
{
    build_path(nodes, node, settings[node].files.link_key, path);
}

bool tc_run_signs_remotely(const struct tc_run_nodes *nodes, uint16_t node)
{
    struct tc_settings now;
    const pid_t pid = nodes->live && nodes->driver->homes ? tc_run_lab_process(nodes, node) : 0;
    return pid > 0 && nodes->driver->homes->process_settings(&(struct tc_inspected){.pid = pid},
                                                             nodes->session->protocol->setting_names, &now)
               ? now.signs_remotely
               : settings[node].signs_remotely;
}

/* 1: settings[node] is known, from the node's process if possible; 0: it is not. */
static int read_settings(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_homes_class *homes = nodes->driver->homes;
    struct tc_inspected process = {.pid = nodes->is_running ? 0 : tc_run_lab_process(nodes, node)};
    if ((process.pid > 0 || tc_running_inspect(node, &process)) &&
        homes->process_settings(&process, nodes->session->protocol->setting_names, &settings[node]))
        tc_nodeset_add(&confirmed, node);
    if (tc_nodeset_has(&confirmed, node))
        return 1;
    const int rc = homes->settings(spec, node, &settings[node], err);
    return rc < 0 ? tc_error_wrap(err, "%s: home of replica %u", spec->path, node) : rc;
}

static void merge_slower(struct tc_settings *all, const struct tc_settings *one)
{
    if (one->round_ns > all->round_ns)
        all->round_ns = one->round_ns;
    if (one->round_delta_ns > all->round_delta_ns)
        all->round_delta_ns = one->round_delta_ns;
    if (one->decision_wait_ns > all->decision_wait_ns)
        all->decision_wait_ns = one->decision_wait_ns;
}

/* Combines the settings of all nodes: the longest timers count, and nodes with unknown settings are assumed to be like
 * the others. A cluster idles only if so many nodes wait for work that the others have no quorum. */
static int read_all(const struct tc_run_nodes *nodes, struct tc_settings *all, struct tc_error *err)
{
    uint32_t known = 0, waiting = 0;
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        const int rc = read_settings(nodes, node, err);
        if (rc < 0)
            return rc;
        if (rc == 0)
            continue;
        if (known++ == 0)
            *all = settings[node];
        merge_slower(all, &settings[node]);
        waiting += settings[node].waits_for_work;
    }
    all->waits_for_work = (uint64_t)waiting * nodes->session->cluster.n > (uint64_t)known * nodes->session->cluster.f;
    return 0;
}

int tc_run_settings(struct tc_run_nodes *nodes, struct tc_error *err)
{
    struct tc_cluster *cluster = &nodes->session->cluster;
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_settings_class *class = nodes->driver->settings;
    memset(settings, 0, sizeof settings);
    confirmed = (struct tc_nodeset){0};
    if (!class || !nodes->world->has_wire)
        return 0;
    struct tc_settings all;
    int rc = class->parse((struct tc_slice){0}, &all, err);
    for (uint16_t node = 0; node < TC_REPLICAS_MAX; node++)
        settings[node].files = all.files;
    if (spec->start)
        class->started(cluster->view_timeout_ns, &all);
    else if (rc == 0)
        rc = read_all(nodes, &all, err);
    if (rc < 0)
        return rc;
    if (spec->start || !spec->view_timeout_given)
        cluster->view_timeout_ns = all.round_ns;
    if (cluster->view_timeout_max_ns < cluster->view_timeout_ns)
        cluster->view_timeout_max_ns = cluster->view_timeout_ns;
    if (spec->start || spec->cluster.round_delta_ns == 0)
        cluster->round_delta_ns = all.round_delta_ns;
    if (spec->start || spec->cluster.decision_wait_ns == 0)
        cluster->decision_wait_ns = all.decision_wait_ns;
    if (!spec->idles_given)
        cluster->waits_for_work = all.waits_for_work;
    return 0;
}

/* As in read_all, more than f must wait for work before the cluster does. */
bool tc_run_may_idle(const struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    uint32_t waiting = 0;
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        waiting += !tc_nodeset_has(&confirmed, node) || settings[node].waits_for_work;
    return nodes->driver->settings && !spec->start && !spec->idles_given && waiting > nodes->session->cluster.f;
}

/* Reads the genesis file in the home of `node` into `text`, which has GENESIS_SIZE_MAX bytes. Empty if that fails. */
static struct tc_slice read_genesis(const struct tc_run_nodes *nodes, uint16_t node, uint8_t *text)
{
    char path[TC_RUN_HOME_PATH_MAX];
    build_path(nodes, node, settings[node].files.genesis, path);
    const ssize_t len = nodes->scenario->cluster.nodes[node].home[0]
                            ? tc_files_read(tc_run_home_file(nodes, node, path), text, GENESIS_SIZE_MAX)
                            : 0;
    return (struct tc_slice){text, len > 0 && (size_t)len < GENESIS_SIZE_MAX ? (size_t)len : 0};
}

/* All nodes of a chain have the same genesis file, so the first readable one is used. It does not tell the power of a
 * replica whose key only its RPC will name. */
void tc_run_first_powers(struct tc_run_nodes *nodes)
{
    const struct tc_rpc_class *class = nodes->driver->rpc;
    bool found = !class || !class->first_members || nodes->scenario->cluster.start;
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        found |=
            nodes->scenario->cluster.cluster.powers[node] > 0 ||
            (tc_is_elsewhere(&nodes->scenario->cluster.nodes[node]) && !tc_keyring_public(nodes->session->keys, node));
    uint8_t *text = found ? NULL : malloc(GENESIS_SIZE_MAX);
    for (uint16_t node = 0; text && !found && node < nodes->session->cluster.n; node++) {
        const struct tc_slice genesis = read_genesis(nodes, node, text);
        found = genesis.len > 0 && class->first_members(&nodes->session->env, genesis, nodes->session->cluster.powers);
    }
    free(text);
}

bool tc_run_first_stranger(const struct tc_run_nodes *nodes, struct tc_signer_key *key)
{
    const struct tc_protocol_env env = {.cluster = &nodes->session->cluster, .keys = nodes->session->keys};
    struct tc_slice genesis = {0};
    uint8_t *text = malloc(GENESIS_SIZE_MAX);
    for (uint16_t node = 0; text && genesis.len == 0 && node < nodes->session->cluster.n; node++)
        genesis = read_genesis(nodes, node, text);
    const bool found = genesis.len > 0 && nodes->driver->identities->find_strangers(&env, genesis, key) == 1;
    free(text);
    return found;
}
