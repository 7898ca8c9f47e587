/* Arbitrary bytes as the files in a CometBFT node's home and as its log: configuration, genesis file, keys, log lines.
 */
#include "proxy/nodes/cometbft/address.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/cometbft/lines.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/nodes/cometbft/settings.h"
#include "proxy/wire/cometbft/protocol.h"
#include "reference/node/lines.h"

#include <stdlib.h>
#include <string.h>

/* The key of the validator in the corpus. */
static const uint8_t known_key[TC_PUBLIC_KEY_SIZE] = {0x53, 0x7d, 0x6e, 0x85, 0xa2, 0x51, 0x3d, 0x41, 0x6c, 0xb3, 0x8e,
                                                      0x71, 0x5d, 0x50, 0x90, 0x60, 0xc5, 0xd1, 0x47, 0xcb, 0x1f, 0x5c,
                                                      0x36, 0x0e, 0x67, 0x85, 0x70, 0x03, 0xc2, 0xd2, 0xf0, 0xe8};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_settings(struct tc_slice text)
{
    struct tc_settings settings = {0};
    struct tc_error err = {0};
    const int rc = tc_cometbft_settings.parse(text, &settings, &err);
    if (rc != 0 && (rc != TC_EUSAGE || !err.text[0]))
        abort();
    if (rc == 0 && settings.packet_bytes_max == 0)
        abort();
}

/* Addresses that are found in the texts of a configuration, and in the text itself. */
static void read_addresses(struct tc_slice text)
{
    static const char *const ids[] = {NULL, "", "00"};
    struct tc_cometbft_places places;
    char address[64];
    struct tc_settings settings;
    (void)tc_cometbft_config_parse(text,
                                   &(struct tc_cometbft_start){text, text, NULL, "consensus.timeout_commit=pause\n"},
                                   &settings, &places, NULL);
    const struct tc_slice texts[] = {text, places.listen, places.external, places.persistent_peers, places.seeds};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (tc_cometbft_address_read(texts[i], "host", address, sizeof address) && !strchr(address, ':'))
            abort();
        for (size_t k = 0; k < sizeof ids / sizeof *ids; k++)
            if (tc_cometbft_address_find(texts[i], ids[k], address, sizeof address) && !strchr(address, ':'))
                abort();
    }
}

static void read_genesis(struct tc_slice text)
{
    char chain[TC_NAME_MAX];
    struct tc_cluster cluster = {.id = "x", .n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    uint64_t powers[TC_REPLICAS_MAX] = {0};
    if (!env.keys || tc_keyring_add_public(env.keys, 0, known_key) != 0)
        abort();
    tc_cometbft_rpc.first_members(&env, text, powers);
    struct tc_signer_key key;
    if (tc_cometbft_identities.find_strangers(&env, text, &key) > 0 &&
        tc_cometbft_identities.add_public(env.keys, 1, &key, NULL) == 0 &&
        tc_keyring_signer(env.keys, 1).len != key.len)
        abort();
    if (tc_cometbft_identities.add_secret(env.keys, 2, text, NULL) == 0 &&
        tc_keyring_has_secret(env.keys, 2) != tc_keyring_can_verify(env.keys, 2))
        abort();
    if (tc_cometbft_genesis_chain(text, chain) != (chain[0] != '\0'))
        abort();
    tc_keyring_free(env.keys);
}

static void read_lines(struct tc_slice text)
{
    struct tc_arena arena;
    tc_arena_init(&arena, 8u << 20);
    while (text.len > 0) {
        const uint8_t *end = memchr(text.data, '\n', text.len);
        const size_t len = end ? (size_t)(end - text.data) : text.len;
        struct tc_observation o = {0};
        struct tc_error err = {0};
        const int rc = tc_cometbft_line_parse((struct tc_slice){text.data, len}, &arena, &o, &err);
        if (rc > TC_LINE_NO_VALUE || (rc == 0 && o.kind != TC_OBS_EXECUTED && o.kind != TC_OBS_HALTED &&
                                      o.kind != TC_OBS_PANICKED && o.kind != TC_OBS_NOTE))
            abort();
        text.data += len + (end != NULL);
        text.len -= len + (end != NULL);
    }
    tc_arena_free(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct tc_slice text = {data, size};
    read_settings(text);
    read_addresses(text);
    read_genesis(text);
    read_lines(text);
    return 0;
}
