/* Keys for encrypted peer links. With a node's home directory turncoat authenticates as that node, and its peers see
 * its usual id; without one it has its own identity, and the peers must be configured with that id. */
#include "identities.h"
#include "keys.h"
#include "proxy/base/files/files.h"
#include "rpc.h"
#include "settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define KEY_FILE_MAX 32768 /* keys of ML-DSA take 10 KB */

/* Reads a key file, and returns its length. TC_EKEY: it cannot be opened. */
static int read_key(const struct tc_run_nodes *nodes, uint16_t node, const char *path,
                    uint8_t text[static KEY_FILE_MAX], struct tc_error *err)
{
    const ssize_t len = tc_files_read(tc_run_home_file(nodes, node, path), text, KEY_FILE_MAX);
    return len < 0 ? tc_error_set(err, TC_EKEY, "%s: cannot read the key: %s", path, strerror(errno)) : (int)len;
}

static int read_link_key(struct tc_run_nodes *nodes, uint16_t node, uint8_t text[static KEY_FILE_MAX],
                         struct tc_error *err)
{
    char path[TC_RUN_HOME_PATH_MAX];
    const struct tc_identity_class *class = nodes->driver->identities;
    tc_run_link_file(nodes, node, path);
    const int len = read_key(nodes, node, path, text, err);
    tc_run_key_check_mode(nodes, node, path);
    if (len >= 0 && class->parse((struct tc_slice){text, (size_t)len}, nodes->peer_keys[node].secret) < 0)
        return tc_error_set(err, TC_EUSAGE, "%s: expected %s", path, class->expected);
    return len < 0 ? len : 0;
}

/* The key may be absent: attacks then cannot sign for this replica. A node with a remote signer has a file, too, with a
 * key that it does not use. */
static int read_signing_key(struct tc_run_nodes *nodes, uint16_t node, uint8_t text[static KEY_FILE_MAX],
                            struct tc_error *err)
{
    char path[TC_RUN_HOME_PATH_MAX];
    tc_run_signing_file(nodes, node, path);
    if (tc_run_signs_remotely(nodes, node)) {
        if (!nodes->key_missing.code)
            tc_error_set(&nodes->key_missing, TC_EKEY, "replica %u has a remote signer", node);
        return 0;
    }
    if (access(tc_run_home_file(nodes, node, path), F_OK) != 0 && errno == ENOENT) {
        tc_run_key_missing(nodes, node, path);
        return 0;
    }
    const int len = read_key(nodes, node, path, text, err);
    if (len < 0)
        return len;
    tc_run_key_check_mode(nodes, node, path);
    const struct tc_slice read = {text, (size_t)len};
    if (nodes->driver->identities->add_secret(nodes->session->keys, node, read, err) < 0)
        return tc_error_wrap(err, "%s", path);
    if (!tc_keyring_has_secret(nodes->session->keys, node) && !nodes->key_missing.code)
        tc_error_set(&nodes->key_missing, TC_EKEY, "%s: a key that is neither Ed25519 nor secp256k1", path);
    return 0;
}

/* Reads both keys of a node from its home directory. No message contains what a file holds. */
static int read_home(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    uint8_t text[KEY_FILE_MAX];
    int rc = read_link_key(nodes, node, text, err);
    if (rc == 0)
        rc = read_signing_key(nodes, node, text, err);
    explicit_bzero(text, sizeof text);
    return rc < 0 ? tc_error_wrap(err, "%s: home of replica %u", nodes->scenario->cluster.path, node) : 0;
}

/* Rejects two homes with the same key: one is a copy, and it is unclear of which replica. */
static int check_unique(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_node_files *files = tc_run_files(node);
    for (uint16_t other = 0; other < node; other++) {
        if (!spec->nodes[other].home[0])
            continue;
        const uint8_t *mine = tc_keyring_public(nodes->session->keys, node),
                      *its = tc_keyring_public(nodes->session->keys, other);
        const bool link =
            memcmp(nodes->peer_keys[node].secret, nodes->peer_keys[other].secret, TC_IDENTITY_KEY_SIZE) == 0;
        if (link || (mine && its && memcmp(mine, its, TC_PUBLIC_KEY_SIZE) == 0))
            return tc_error_set(
                err, TC_EUSAGE,
                "%s: home of replica %u (%s): expected keys of its own, found the %s of replica %u's home (%s)",
                spec->path, node, spec->nodes[node].home, link ? files->link_key : files->signing_key, other,
                spec->nodes[other].home);
    }
    return 0;
}

/* Derives an identity from the cluster's id, so that it is the same in every run and peers are configured only once. It
 * authenticates only the proxy: no validator signature depends on it. */
static void derive_identity(const struct tc_run_nodes *nodes, uint16_t node, uint8_t key[static 64])
{
    uint8_t seed[TC_SECRET_SEED_SIZE];
    struct tc_slice parts[] = {{(const uint8_t *)"turncoat peer", 13},
                               {(const uint8_t *)nodes->session->cluster.id, strlen(nodes->session->cluster.id)},
                               {(const uint8_t *)&(uint8_t){(uint8_t)node}, 1}};
    tc_digest_parts(parts, 3, seed);
    nodes->driver->identities->make(seed, key);
    explicit_bzero(seed, sizeof seed);
}

static bool lacks_key(const struct tc_run_nodes *nodes, uint16_t node)
{
    return !nodes->scenario->cluster.nodes[node].public_key[0] && !tc_keyring_public(nodes->session->keys, node);
}

/* A node without a key in its home tells its public key over RPC. Without RPC, if it is the only such node, it has the
 * only key of the genesis file that is left; its votes show if that is wrong (proxy/nodes/diagnose/cluster_file.c). */
static int find_public_keys(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    char path[TC_RUN_HOME_PATH_MAX];
    struct tc_signer_key key;
    uint32_t lacking = 0;
    for (uint16_t node = 0; node < spec->cluster.n; node++)
        lacking += lacks_key(nodes, node);
    for (uint16_t node = 0; node < spec->cluster.n; node++) {
        if (!spec->nodes[node].home[0] || !lacks_key(nodes, node) || tc_run_rpc_address(nodes, node)[0])
            continue;
        if (lacking == 1 && tc_run_first_stranger(nodes, &key))
            return nodes->driver->identities->add_public(nodes->session->keys, node, &key, err);
        const bool is_remote = tc_run_signs_remotely(nodes, node);
        tc_run_signing_file(nodes, node, path);
        return tc_error_set(err, TC_EKEY,
                            "%s: home of replica %u: %s%s, and the genesis file does not tell which key is this "
                            "replica's: give it rpc, or the public_key of its validator",
                            spec->path, node, is_remote ? "" : path,
                            is_remote ? "it has a remote signer" : ": no such file");
    }
    return 0;
}

int tc_run_peers_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_transport_class *transport = nodes->session->protocol->transport;
    if (!transport || !transport->needs_identities || !nodes->world->has_processes)
        return 0;
    /* The length of a signature in a handshake depends on the secret, so a run that must repeat leaves it zero. */
    const bool must_repeat = nodes->world->has_virtual_time && !nodes->driver->identities;
    if (!must_repeat && getrandom(nodes->transport_secret, sizeof nodes->transport_secret, 0) < 0)
        return tc_error_set(err, TC_EIO, "no randomness for encrypted connections: %s", strerror(errno));
    if (!nodes->driver->identities)
        return tc_run_identities_open(nodes, err);
    nodes->peer_keys = calloc(nodes->session->cluster.n, sizeof *nodes->peer_keys);
    if (!nodes->peer_keys)
        return tc_error_set(err, TC_EMEMORY, "no memory for the peers' keys");
    for (uint16_t node = 0; node < (uint16_t)nodes->session->cluster.n; node++) {
        const uint8_t *known = nodes->launch ? tc_launch_node_key(nodes->launch, node) : NULL;
        struct tc_identity *identity = &nodes->peer_keys[node];
        int rc = 0;
        if (known) {
            memcpy(identity->secret, known, sizeof identity->secret);
        } else if (spec->nodes[node].home[0]) {
            rc = read_home(nodes, node, err);
            if (rc == 0)
                rc = check_unique(nodes, node, err);
        } else {
            derive_identity(nodes, node, identity->secret);
        }
        if (rc < 0)
            return rc;
        identity->kind = TC_IDENTITY_ED25519;
        identity->public_len = TC_PUBLIC_KEY_SIZE;
        identity->is_stand_in = !spec->nodes[node].home[0];
        memcpy(identity->public_key, identity->secret + TC_SECRET_SEED_SIZE, TC_PUBLIC_KEY_SIZE);
    }
    return find_public_keys(nodes, err);
}

int tc_run_peers_configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    struct tc_run_nodes *nodes = self;
    config->protocol = nodes->session->protocol;
    config->http = config->protocol->http;
    if (!config->protocol->transport->needs_identities)
        return 0;
    memcpy(config->secret, nodes->transport_secret, sizeof config->secret);
    if (nodes->identities) {
        tc_run_identities_configure(nodes, config);
        return 0;
    }
    config->identities = nodes->peer_keys;
    config->identity_count = nodes->session->cluster.n;
    for (unsigned side = 0; side < 2; side++) {
        if (config->nodes[side] >= nodes->session->cluster.n)
            return tc_error_set(err, TC_EKEY, "it is unknown which replica is at the other end of this connection");
        config->packet_bytes_max[side] = tc_run_packet_bytes(config->nodes[side]);
    }
    return 0;
}

void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE])
{
    nodes->driver->identities->id(nodes->peer_keys[node].public_key, id);
}

void tc_run_peers_close(struct tc_run_nodes *nodes)
{
    if (nodes->peer_keys)
        explicit_bzero(nodes->peer_keys, nodes->session->cluster.n * sizeof *nodes->peer_keys);
    explicit_bzero(nodes->transport_secret, sizeof nodes->transport_secret);
    free(nodes->peer_keys);
    tc_run_identities_close(nodes);
}
