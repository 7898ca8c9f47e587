/* Keys for encrypted peer links. With a node's home directory turncoat authenticates as that node, and its peers see
 * its usual id; without one it has its own identity, and the peers must be configured with that id. */
#define _GNU_SOURCE
#include "keys.h"
#include "settings.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_FILE_MAX 4096

/* Reads a key file. TC_EKEY: it does not exist or other users can read it; TC_EUSAGE: it contains no key. The message
 * never contains the content. */
static int read_key(const struct tc_identity_class *class, const char *path, uint8_t key[static 64],
                    struct tc_error *err)
{
    uint8_t text[KEY_FILE_MAX];
    struct stat st;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return tc_error_set(err, TC_EKEY, "%s: cannot read the key: %s", path, strerror(errno));
    if (fstat(fd, &st) < 0 || (st.st_mode & 077) != 0) {
        close(fd);
        return tc_error_set(err, TC_EKEY,
                            "%s: expected mode 0600, found %04o: other users can read the key; chmod 600 it", path,
                            (unsigned)st.st_mode & 07777);
    }
    const ssize_t len = read(fd, text, sizeof text);
    close(fd);
    const int rc = len > 0 ? class->parse((struct tc_slice){text, (size_t)len}, key) : TC_EKEY;
    explicit_bzero(text, sizeof text);
    return rc == 0 ? 0 : tc_error_set(err, TC_EUSAGE, "%s: expected %s", path, class->expected);
}

/* Reads both keys of a node from its home directory. The validator's key may be absent: attacks then cannot sign for
 * this replica. */
static int read_home(struct tc_run_nodes *nodes, uint16_t node, const char *home, struct tc_error *err)
{
    char path[TC_PATH_MAX + 64];
    uint8_t key[64];
    const struct tc_identity_class *class = nodes->driver->identities;
    snprintf(path, sizeof path, "%s/%s", home, class->link_file);
    int rc = read_key(class, path, nodes->peer_keys[node], err);
    snprintf(path, sizeof path, "%s/%s", home, class->signing_file);
    const bool absent = access(path, F_OK) != 0 && errno == ENOENT;
    if (rc == 0 && absent && !tc_keyring_public(nodes->session->keys, node))
        rc = tc_error_set(
            err, TC_EKEY,
            "%s: no such file, and without it the replica's votes cannot be verified: give it public_key = \"64 hex "
            "digits\" of its validator besides home; an attack cannot sign for it then",
            path);
    if (rc == 0 && !absent) {
        rc = read_key(class, path, key, err);
        if (rc == 0)
            rc = tc_keyring_add_secret(nodes->session->keys, node, key); /* the seed is its first half */
        explicit_bzero(key, sizeof key);
    }
    return rc < 0 ? tc_error_wrap(err, "%s: home of replica %u", nodes->scenario->cluster.path, node) : 0;
}

/* Rejects two homes with the same key: one is a copy, and it is unclear of which replica. */
static int check_unique(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_identity_class *class = nodes->driver->identities;
    for (uint16_t other = 0; other < node; other++) {
        if (!spec->nodes[other].home[0])
            continue;
        const uint8_t *mine = tc_keyring_public(nodes->session->keys, node),
                      *its = tc_keyring_public(nodes->session->keys, other);
        const bool link = memcmp(nodes->peer_keys[node], nodes->peer_keys[other], sizeof nodes->peer_keys[node]) == 0;
        if (link || (mine && its && memcmp(mine, its, TC_PUBLIC_KEY_SIZE) == 0))
            return tc_error_set(
                err, TC_EUSAGE,
                "%s: home of replica %u (%s): expected keys of its own, found the %s of replica %u's home (%s)",
                spec->path, node, spec->nodes[node].home, link ? class->link_file : class->signing_file, other,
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

int tc_run_peers_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    if (!nodes->driver->identities || !nodes->world->has_processes)
        return 0;
    if (getrandom(nodes->transport_secret, sizeof nodes->transport_secret, 0) < 0)
        return tc_error_set(err, TC_EIO, "no randomness for encrypted connections: %s", strerror(errno));
    nodes->peer_keys = calloc(nodes->session->cluster.n, sizeof *nodes->peer_keys);
    if (!nodes->peer_keys)
        return tc_error_set(err, TC_EMEMORY, "no memory for the peers' keys");
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        const uint8_t *known = nodes->launch ? tc_launch_node_key(nodes->launch, node) : NULL;
        int rc = 0;
        if (known) {
            memcpy(nodes->peer_keys[node], known, sizeof nodes->peer_keys[node]);
        } else if (spec->nodes[node].home[0]) {
            char home[TC_PATH_MAX];
            tc_run_resolve_path(spec->path, spec->nodes[node].home, home);
            rc = read_home(nodes, node, home, err);
            if (rc == 0)
                rc = check_unique(nodes, node, err);
        } else {
            derive_identity(nodes, node, nodes->peer_keys[node]);
        }
        if (rc < 0)
            return rc;
    }
    return 0;
}

int tc_run_peers_configure(void *self, struct tc_transport_config *config, struct tc_error *err)
{
    const struct tc_run_nodes *nodes = self;
    memcpy(config->secret, nodes->transport_secret, sizeof config->secret);
    for (unsigned side = 0; side < 2; side++) {
        const uint16_t as = config->nodes[!side];
        if (as >= nodes->session->cluster.n)
            return tc_error_set(err, TC_EKEY, "it is unknown which replica is at the other end of this connection");
        memcpy(config->identity[side], nodes->peer_keys[as], sizeof config->identity[side]);
        const uint16_t there = config->nodes[side];
        config->packet_bytes_max[side] = tc_run_packet_bytes(there);
        config->is_known[side] = there < nodes->session->cluster.n && nodes->scenario->cluster.nodes[there].home[0];
        if (config->is_known[side])
            memcpy(config->known[side], nodes->peer_keys[there] + 32, sizeof config->known[side]);
    }
    return 0;
}

void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE])
{
    nodes->driver->identities->id(nodes->peer_keys[node] + 32, id);
}

void tc_run_peers_close(struct tc_run_nodes *nodes)
{
    if (nodes->peer_keys)
        explicit_bzero(nodes->peer_keys, nodes->session->cluster.n * sizeof *nodes->peer_keys);
    explicit_bzero(nodes->transport_secret, sizeof nodes->transport_secret);
    free(nodes->peer_keys);
}
