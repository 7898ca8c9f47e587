/* Key files: 64 hexadecimal digits, readable only by their owner. */
#include "config.h"

#include "proxy/base/clean.h"
#include "proxy/base/files/files.h"
#include "proxy/base/nodeset.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define KEY_DIGITS   (2 * TC_SECRET_SEED_SIZE)
#define KEY_FILE_MAX 256

static int parse_digits(const char *path, struct tc_slice text, uint8_t seed[static TC_SECRET_SEED_SIZE],
                        struct tc_error *err)
{
    size_t bytes;
    const int rc = tc_clean(path, &text, err);
    if (rc < 0)
        return rc;
    if (text.len != KEY_DIGITS ||
        sodium_hex2bin(seed, TC_SECRET_SEED_SIZE, (const char *)text.data, text.len, NULL, &bytes, NULL) != 0)
        return tc_error_set(err, TC_EUSAGE, "%s: expected %d hexadecimal digits and nothing else", path, KEY_DIGITS);
    return 0;
}

int tc_key_read(const char *path, uint8_t seed[static TC_SECRET_SEED_SIZE], struct tc_error *err)
{
    char text[KEY_FILE_MAX];
    const ssize_t len = tc_files_read(path, text, sizeof text);
    if (len < 0)
        return tc_error_set(err, TC_EKEY, "%s: cannot read the key: %s", path, strerror(errno));
    const int rc = parse_digits(path, (struct tc_slice){(const uint8_t *)text, (size_t)len}, seed, err);
    sodium_memzero(text, sizeof text);
    if (rc < 0)
        sodium_memzero(seed, TC_SECRET_SEED_SIZE);
    return rc;
}

int tc_key_add(struct tc_keyring *keys, const struct tc_node_config *config, const char *config_path, uint32_t node,
               const char *path, struct tc_error *err)
{
    uint8_t seed[TC_SECRET_SEED_SIZE];
    for (uint32_t id = 0; id < TC_NODES_MAX; id++)
        if (tc_nodeset_has(&config->known, id))
            (void)tc_keyring_add_public(keys, id, config->public_keys[id]);
    const int rc = tc_key_read(path, seed, err);
    if (rc < 0)
        return rc;
    (void)tc_keyring_add_secret(keys, node, seed);
    sodium_memzero(seed, sizeof seed);
    if (!tc_nodeset_has(&config->known, node) ||
        memcmp(tc_keyring_public(keys, node), config->public_keys[node], TC_PUBLIC_KEY_SIZE) != 0)
        return tc_error_set(err, TC_EKEY, "%s: not the key of node %u: its public key differs from the one in %s", path,
                            (unsigned)node, config_path);
    return 0;
}

int tc_key_write(const char *path, const uint8_t seed[static TC_SECRET_SEED_SIZE], struct tc_error *err)
{
    char text[KEY_DIGITS + 1];
    sodium_bin2hex(text, sizeof text, seed, TC_SECRET_SEED_SIZE);
    text[KEY_DIGITS] = '\n';
    tc_files_discard(path); /* an existing file would keep its mode */
    const int rc = tc_files_create(path, 0600, text, sizeof text, err);
    sodium_memzero(text, sizeof text);
    return rc;
}
