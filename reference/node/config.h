/* The configuration file of a reference node (JSON), and key files. `turncoat replica` and `turncoat client` read them;
 * `turncoat demo` and the launcher write them.
 *
 * reference/manual/formats.md has both formats. */
#ifndef TC_CONFIG_H
#define TC_CONFIG_H

#include "proxy/base/error.h"
#include "proxy/protocol/cluster.h"
#include "proxy/protocol/crypto.h"

struct tc_node_config {
    char protocol[TC_NAME_MAX];
    struct tc_cluster cluster;
    char listen[128];
    char addresses[TC_REPLICAS_MAX][128];
    uint8_t public_keys[TC_NODES_MAX][TC_PUBLIC_KEY_SIZE];
    struct tc_nodeset known; /* nodes with a public key */
};

/* TC_EUSAGE: file, line, what was expected, what was found; TC_ENOT_FOUND. */
int tc_node_config_read(const char *path, struct tc_node_config *out, struct tc_error *err);
/* As tc_node_config_read, for text in memory; `name` stands for the file in sentences. */
int tc_node_config_parse(const char *name, const char *text, struct tc_node_config *out, struct tc_error *err);

/* Writes the file; everything that read needs is in it. TC_EIO, TC_EMEMORY. */
int tc_node_config_write(const char *path, const struct tc_node_config *config, struct tc_error *err);

/* Reads a key file: TC_EKEY if it is missing or unreadable, TC_EUSAGE if it does not hold 64 hex digits. Never prints
 * the key. */
int tc_key_read(const char *path, uint8_t seed[static TC_SECRET_SEED_SIZE], struct tc_error *err);
/* As tc_key_read, into a keyring, which also gets the public keys of the configuration. TC_EKEY also if the
 * configuration (`config_path` in messages) has another key for `node`. */
int tc_key_add(struct tc_keyring *keys, const struct tc_node_config *config, const char *config_path, uint32_t node,
               const char *path, struct tc_error *err);
int tc_key_write(const char *path, const uint8_t seed[static TC_SECRET_SEED_SIZE], struct tc_error *err);

#endif
