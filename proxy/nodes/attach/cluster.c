/* Addresses and keys of the cluster: where turncoat listens for each link, where the nodes listen, and which keys are
 * available. */
#include "intercept.h"
#include "keys.h"
#include "lab.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "proxy/wire/keys/keys.h"
#include "rpc.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Resolved addresses of an external cluster: those of the replicas, and those that its cluster file sets for turncoat's
 * listeners; "": not set. Names are looked up only once, so that the whole run uses the same addresses. There is one
 * run at a time. */
static struct place {
    char address[TC_ENDPOINT_TEXT_MAX], listen[TC_ENDPOINT_TEXT_MAX];
} places[TC_REPLICAS_MAX];
static char listen_host[TC_ENDPOINT_TEXT_MAX];

static unsigned parse_port(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0;
}

/* The port of a listener for `address`: 0 (any free port) for a cluster that turncoat starts; a fixed function of the
 * node's port for an external cluster, because its nodes are configured before the run. */
static unsigned choose_port(const struct tc_run_nodes *nodes, const char *address)
{
    return nodes->scenario->cluster.start ? 0 : tc_link_port(parse_port(address));
}

/* Adds the listener for `from`; TC_NODE_NONE: for clients, or for everything that connects to `to`. */
static void add_listener(struct tc_run_nodes *nodes, uint16_t from, uint16_t to)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    struct tc_live_listener *listener = &nodes->listeners[nodes->listener_count++];
    const bool is_shared = from == TC_NODE_NONE;
    char host[TC_LINK_HOST_MAX];
    listener->from = from;
    listener->to = to;
    if (is_shared && spec->nodes[to].listen[0])
        snprintf(listener->address, sizeof listener->address, "%s", places[to].listen);
    else
        snprintf(listener->address, sizeof listener->address, "%s:%u",
                 is_shared && spec->listen_host[0] ? listen_host : tc_link_host(from, to, host),
                 choose_port(nodes, spec->nodes[to].address));
}

static int resolve_endpoint(const char *path, uint32_t line, const char *key, uint32_t node, const char *text,
                            char found[static TC_ENDPOINT_TEXT_MAX], struct tc_error *err)
{
    struct tc_endpoint endpoint;
    if (!text[0])
        return 0;
    if (tc_endpoint_resolve(text, &endpoint, err) < 0)
        return tc_error_wrap(err, "%s:%u: %s of replica %u", path, line, key, node);
    tc_endpoint_text(&endpoint, found);
    return 0;
}

static int resolve_listen_host(const char *path, const char *host, struct tc_error *err)
{
    char text[TC_ADDRESS_MAX + 2];
    struct tc_endpoint endpoint;
    if (!host[0])
        return 0;
    snprintf(text, sizeof text, "%s:0", host);
    if (tc_endpoint_resolve(text, &endpoint, err) < 0)
        return tc_error_wrap(err, "%s: listen_host", path);
    tc_endpoint_text(&endpoint, listen_host);
    *strrchr(listen_host, ':') = '\0';
    return 0;
}

/* The log may be created later, but a directory is a mistake. */
static int check_log(const struct tc_run_nodes *nodes, const char *path, uint32_t node, struct tc_error *err)
{
    struct stat found;
    if (!nodes->logs[node][0] || stat(nodes->logs[node], &found) < 0 || !S_ISDIR(found.st_mode))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s:%u: log of replica %u: expected a file or FIFO, found the directory %s",
                        path, nodes->scenario->cluster.nodes[node].log_line, node, nodes->logs[node]);
}

/* Rejects a replica with the address or public key of an earlier one. */
static int check_distinct(const char *path, const struct tc_cluster_spec *spec, uint32_t replica, struct tc_error *err)
{
    const struct tc_cluster_node *node = &spec->nodes[replica];
    for (uint32_t other = 0; other < replica; other++) {
        const struct {
            const char *name, *own, *earlier;
            uint32_t line;
        } values[] = {{"address", places[replica].address, places[other].address, node->address_line},
                      {"public_key", node->public_key, spec->nodes[other].public_key, node->address_line}};
        for (size_t i = 0; i < sizeof values / sizeof *values; i++)
            if (values[i].own[0] && strcmp(values[i].own, values[i].earlier) == 0)
                return tc_error_set(err, TC_EUSAGE,
                                    "%s:%u: %s of replica %u: expected one of its own, found replica %u's, %s", path,
                                    values[i].line, values[i].name, replica, other, values[i].own);
    }
    return 0;
}

/* Resolves the addresses of an external cluster. Finds addresses that do not resolve and duplicate ones before anything
 * starts. */
static int resolve_places(const struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const char *path = spec->path[0] ? spec->path : nodes->scenario->path;
    memset(places, 0, sizeof places);
    const int found = resolve_listen_host(path, spec->listen_host, err);
    if (found < 0)
        return found;
    for (uint32_t i = 0; !spec->start && i < spec->cluster.n; i++) {
        const struct tc_cluster_node *node = &spec->nodes[i];
        struct tc_socket_end remote;
        int result = 0;
        if (tc_running_address((uint16_t)i, &remote))
            tc_socket_end_text(&remote, places[i].address);
        else
            result = resolve_endpoint(path, node->address_line, "address", i, node->address, places[i].address, err);
        if (result == 0)
            result = resolve_endpoint(path, node->listen_line, "listen", i, node->listen, places[i].listen, err);
        if (result == 0)
            result = check_log(nodes, path, i, err);
        if (result == 0)
            result = check_distinct(path, spec, i, err);
        if (result < 0)
            return result;
    }
    return 0;
}

int tc_run_places(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const int status = nodes->is_resolved ? 0 : resolve_places(nodes, err);
    nodes->is_resolved = true;
    return status;
}

int tc_run_listeners(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    uint32_t n = nodes->session->cluster.n;
    int found = tc_run_lab_is_separate(nodes->lab) ? 0 : tc_run_places(nodes, err);
    if (found == 0)
        found = tc_run_rpc_open(nodes, err);
    if (found < 0)
        return found;
    if (spec->listen_mode == TC_LISTEN_PER_DESTINATION && !nodes->intercept &&
        !nodes->session->protocol->hello_names_dialler)
        return tc_error_set(
            err, TC_EUSAGE,
            "listen = \"per-destination\" needs a protocol whose first frame names the dialler; %s does not",
            nodes->session->protocol->name);
    nodes->listeners = calloc((size_t)n * n + n, sizeof *nodes->listeners);
    if (!nodes->listeners)
        return tc_error_set(err, TC_EMEMORY, "no memory for %u listeners", n * n);
    if (tc_run_lab_is_separate(nodes->lab))
        return tc_run_lab_listen(nodes, nodes->listeners, &nodes->listener_count, err);
    if (nodes->intercept) {
        tc_run_intercept_listeners(nodes);
        return 0;
    }
    for (uint16_t to = 0; to < n; to++) {
        add_listener(nodes, TC_NODE_NONE, to);
        for (uint16_t from = 0; from < n && spec->listen_mode == TC_LISTEN_PER_LINK; from++)
            if (from != to)
                add_listener(nodes, from, to);
    }
    return 0;
}

const char *tc_run_dialled(void *self, uint16_t from, uint16_t to)
{
    const struct tc_run_nodes *nodes = self;
    const char *shared = "";
    for (size_t i = 0; i < nodes->listener_count; i++) {
        if (nodes->listeners[i].to != to)
            continue;
        if (nodes->listeners[i].from == from)
            return nodes->listeners[i].address;
        if (nodes->listeners[i].from == TC_NODE_NONE)
            shared = nodes->listeners[i].address;
    }
    return shared;
}

const char *tc_run_node_address(void *self, uint16_t node)
{
    const struct tc_run_nodes *nodes = self;
    if (node >= nodes->session->cluster.n)
        return "";
    if (nodes->launch)
        return tc_launch_address(nodes->launch, node);
    if (tc_run_lab_is_separate(nodes->lab))
        return tc_run_lab_address(nodes->lab, node);
    return nodes->is_resolved && places[node].address[0] ? places[node].address
                                                         : nodes->scenario->cluster.nodes[node].address;
}

/* The reader of the cluster file has checked that the text has hexadecimal digits, as many as a tc_signer_key may. */
static int add_public_key(struct tc_run_nodes *nodes, uint16_t node, const char *text, struct tc_error *err)
{
    struct tc_signer_key key = {0};
    const struct tc_identity_class *identities = tc_driver_of(nodes->session->protocol)->identities;
    if (nodes->session->protocol->has_foreign_key_files)
        return tc_keyring_add_foreign_public(nodes->session->keys, node,
                                             (struct tc_slice){(const uint8_t *)text, strlen(text)}, err);
    for (; key.len < sizeof key.bytes && key.len < strlen(text) / 2; key.len++)
        sscanf(text + 2 * key.len, "%2hhx", &key.bytes[key.len]);
    if (identities)
        return identities->add_public(nodes->session->keys, node, &key, err);
    return key.len == TC_PUBLIC_KEY_SIZE
               ? tc_keyring_add_public(nodes->session->keys, node, key.bytes)
               : tc_error_set(err, TC_EUSAGE, "expected 64 hexadecimal digits, found %zu", strlen(text));
}

static int add_client_keys(struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    int result = 0;
    for (uint32_t i = 0; result == 0 && i < TC_NODES_MAX - TC_CLIENT_FIRST; i++)
        if (spec->client_keys[i][0])
            result = add_public_key(nodes, (uint16_t)(TC_CLIENT_FIRST + i), spec->client_keys[i], NULL);
    return result;
}

void tc_run_key_missing(struct tc_run_nodes *nodes, uint16_t node, const char *path)
{
    if (!nodes->key_missing.code)
        tc_error_set(&nodes->key_missing, TC_EKEY, "%s: key of replica %u: no file %s", nodes->scenario->cluster.path,
                     node, path);
}

static int add_own_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    uint8_t seed[TC_SECRET_SEED_SIZE];
    if (node->public_key[0] && add_public_key(nodes, node->id, node->public_key, err) < 0)
        return tc_error_wrap(err, "%s:%u: public_key of replica %u", tc_run_cluster_path(nodes), node->address_line,
                             node->id);
    if (!node->key[0])
        return 0;
    tc_resolve_path(nodes->scenario->cluster.path, node->key, path, TC_PATH_MAX);
    const char *here = tc_running_map(node->id, node->key, path);
    if (access(here, F_OK) != 0 && errno == ENOENT) {
        tc_run_key_missing(nodes, node->id, path);
        return 0;
    }
    tc_run_key_check_mode(nodes, node->id, path);
    int result = tc_key_read(here, seed, err);
    if (result == 0)
        result = tc_keyring_add_secret(nodes->session->keys, node->id, seed);
    explicit_bzero(seed, sizeof seed);
    return result;
}

int tc_run_node_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err)
{
    return nodes->session->protocol->has_foreign_key_files ? tc_run_foreign_key(nodes, node, err)
                                                           : add_own_key(nodes, node, err);
}

int tc_run_keys(struct tc_run_nodes *nodes, struct tc_error *err)
{
    if (nodes->launch)
        return tc_launch_keys(nodes->launch, nodes->session->keys, err);
    for (uint32_t i = 0; i < nodes->session->cluster.n; i++) {
        const int result = tc_run_node_key(nodes, &nodes->scenario->cluster.nodes[i], err);
        if (result < 0)
            return result;
    }
    return add_client_keys(nodes);
}

int tc_run_read_keys(const struct tc_scenario *scenario, const struct tc_protocol *protocol, struct tc_keyring *keys,
                     struct tc_error *err)
{
    struct tc_session session = {.protocol = protocol, .cluster = scenario->cluster.cluster, .keys = keys};
    struct tc_run_nodes *nodes = calloc(1, sizeof *nodes);
    if (!nodes)
        return tc_error_set(err, TC_EMEMORY, "no memory for keys");
    nodes->scenario = scenario;
    nodes->session = &session;
    const int result = tc_run_keys(nodes, err);
    free(nodes);
    return result;
}
