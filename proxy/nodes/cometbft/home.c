#include "home.h"
#include "network.h"

#include "proxy/base/words.h"
#include "proxy/wire/link/secret.h"
#include "rpc_parts.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define GENESIS_POWER 10 /* the kvstore reduces a power by one for each evidence, which must not cost the quorum */
#define BASE64_KEY    sodium_base64_ENCODED_LEN(64, sodium_base64_VARIANT_ORIGINAL)

static int get_result(const struct tc_text *o)
{
    return o->len + 1 >= o->size ? TC_ELIMIT : (int)o->len;
}

static void append_base64(struct tc_text *o, const uint8_t *bytes, size_t len)
{
    char text[BASE64_KEY];
    sodium_bin2base64(text, sizeof text, bytes, len, sodium_base64_VARIANT_ORIGINAL);
    tc_text_add(o, "\"%s\"", text);
    sodium_memzero(text, sizeof text);
}

static void append_address(struct tc_text *o, const struct tc_cometbft_node *node)
{
    uint8_t address[TC_KEY_ADDRESS_SIZE];
    tc_key_address(node->validator_key + 32, address);
    tc_text_add(o, "\"");
    for (size_t i = 0; i < sizeof address; i++)
        tc_text_add(o, "%02X", address[i]);
    tc_text_add(o, "\"");
}

static void append_public_key(struct tc_text *o, const uint8_t *public_key)
{
    tc_text_add(o, "{\"type\": \"tendermint/PubKeyEd25519\", \"value\": ");
    append_base64(o, public_key, 32);
    tc_text_add(o, "}");
}

static void append_secret_key(struct tc_text *o, const uint8_t *secret_key)
{
    tc_text_add(o, "{\"type\": \"tendermint/PrivKeyEd25519\", \"value\": ");
    append_base64(o, secret_key, 64);
    tc_text_add(o, "}");
}

/* ---- nodes ---- */

static void make_key(const uint8_t seed[static 32], uint8_t key[static 64])
{
    uint8_t public_key[32];
    crypto_sign_seed_keypair(public_key, key, seed);
}

void tc_cometbft_node_make(struct tc_cometbft_node *node, const uint8_t validator_seed[static 32],
                           const uint8_t node_seed[static 32])
{
    make_key(validator_seed, node->validator_key);
    make_key(node_seed, node->node_key);
    tc_secret_node_id(node->node_key + 32, node->id);
}

static int compare_addresses(const void *a, const void *b)
{
    uint8_t left[TC_KEY_ADDRESS_SIZE], right[TC_KEY_ADDRESS_SIZE];
    tc_key_address(((const struct tc_cometbft_node *)a)->validator_key + 32, left);
    tc_key_address(((const struct tc_cometbft_node *)b)->validator_key + 32, right);
    return memcmp(left, right, sizeof left);
}

void tc_cometbft_node_sort(struct tc_cometbft_node *nodes, uint32_t count)
{
    qsort(nodes, count, sizeof *nodes, compare_addresses);
}

/* ---- files ---- */

int tc_cometbft_genesis(const struct tc_cometbft_net *net, char *out, size_t size)
{
    uint64_t total = 0;
    uint32_t count = 0;
    struct tc_text o = {.buffer = out, .size = size};
    tc_text_add(&o, "{\n  \"genesis_time\": \"2020-01-01T00:00:00Z\",\n  \"chain_id\": \"%s\",\n", net->chain_id);
    tc_text_add(&o, "  \"initial_height\": \"1\",\n");
    if (net->vote_extensions_height > 0)
        tc_text_add(&o,
                    "  \"consensus_params\": {\n"
                    "    \"block\": {\"max_bytes\": \"4194304\", \"max_gas\": \"-1\"},\n"
                    "    \"evidence\": {\"max_age_num_blocks\": \"100000\", \"max_age_duration\": \"172800000000000\", "
                    "\"max_bytes\": \"1048576\"},\n"
                    "    \"validator\": {\"pub_key_types\": [\"ed25519\"]},\n    \"version\": {\"app\": \"0\"},\n"
                    "    \"abci\": {\"vote_extensions_enable_height\": \"%u\"},\n" /* v0.38; v1.0: */
                    "    \"feature\": {\"vote_extensions_enable_height\": \"%u\"}\n  },\n",
                    net->vote_extensions_height, net->vote_extensions_height);
    tc_text_add(&o, "  \"validators\": [");
    for (uint32_t i = 0; net->powers && i < net->count; i++)
        total += net->powers[i];
    for (uint32_t i = 0; i < net->count; i++) {
        if (total > 0 && net->powers[i] == 0) /* without a vote */
            continue;
        tc_text_add(&o, "%s\n    {\"address\": ", count++ > 0 ? "," : "");
        append_address(&o, &net->nodes[i]);
        tc_text_add(&o, ", \"pub_key\": ");
        append_public_key(&o, net->nodes[i].validator_key + 32);
        const uint64_t power = total > 0 ? net->powers[i] : GENESIS_POWER;
        tc_text_add(&o, ", \"power\": \"%" PRIu64 "\", \"name\": \"node%u\"}", power, i);
    }
    tc_text_add(&o, "\n  ],\n  \"app_hash\": \"\"\n}\n");
    return get_result(&o);
}

int tc_cometbft_validator_key(const struct tc_cometbft_node *node, char *out, size_t size)
{
    struct tc_text o = {.buffer = out, .size = size};
    tc_text_add(&o, "{\n  \"address\": ");
    append_address(&o, node);
    tc_text_add(&o, ",\n  \"pub_key\": ");
    append_public_key(&o, node->validator_key + 32);
    tc_text_add(&o, ",\n  \"priv_key\": ");
    append_secret_key(&o, node->validator_key);
    tc_text_add(&o, "\n}\n");
    return get_result(&o);
}

int tc_cometbft_node_key(const struct tc_cometbft_node *node, char *out, size_t size)
{
    struct tc_text o = {.buffer = out, .size = size};
    tc_text_add(&o, "{\"priv_key\": ");
    append_secret_key(&o, node->node_key);
    tc_text_add(&o, "}\n");
    return get_result(&o);
}

/* Other settings keep CometBFT's defaults. Peer exchange is off, because nodes would then connect past the proxy; all
 * timeouts are short, so that a run has many heights. */
int tc_cometbft_config(const struct tc_cometbft_place *place, char *out, size_t size)
{
    struct tc_text o = {.buffer = out, .size = size};
    const unsigned long long propose_ms = place->propose_ns / 1000000;
    tc_text_add(&o,
                "proxy_app = \"%s\"\nmoniker = \"node%u\"\nlog_level = \"info\"\nlog_format = \"json\"\n"
                "[rpc]\nladdr = \"tcp://%s\"\npprof_laddr = \"\"\n"
                "[p2p]\nladdr = \"tcp://%s\"\npersistent_peers = \"%s\"\npex = false\naddr_book_strict = false\n"
                "allow_duplicate_ip = true\nflush_throttle_timeout = \"10ms\"\n",
                place->application, place->index, place->rpc_address, place->p2p_address, place->persistent_peers);
    tc_text_add(
        &o,
        "[consensus]\ntimeout_propose = \"%llums\"\ntimeout_prevote = \"%llums\"\ntimeout_precommit = \"%llums\"\n"
        "timeout_commit = \"%llums\"\npeer_gossip_sleep_duration = \"10ms\"\n"
        "peer_query_maj23_sleep_duration = \"500ms\"\n",
        propose_ms, propose_ms * 3 / 10, propose_ms * 3 / 10, propose_ms / 5);
    return get_result(&o);
}

/* The secret key is the string after "value" inside "priv_key". A JSON parser would leave copies of it in memory. */
static int read_secret(struct tc_slice text, uint8_t *key, size_t size)
{
    static const char section[] = "\"priv_key\"", label[] = "\"value\"";
    const uint8_t *at = memmem(text.data, text.len, section, sizeof section - 1);
    const uint8_t *end = text.data + text.len;
    at = at ? memmem(at, (size_t)(end - at), label, sizeof label - 1) : NULL;
    at = at ? memchr(at + sizeof label - 1, '"', (size_t)(end - at) - (sizeof label - 1)) : NULL;
    const uint8_t *close = at ? memchr(at + 1, '"', (size_t)(end - at) - 1) : NULL;
    size_t len = 0;
    if (!close ||
        sodium_base642bin(key, size, (const char *)at + 1, (size_t)(close - at) - 1, NULL, &len, NULL,
                          sodium_base64_VARIANT_ORIGINAL) != 0 ||
        len != size)
        return TC_EKEY;
    return 0;
}

int tc_cometbft_key_parse(struct tc_slice text, uint8_t key[static 64])
{
    return read_secret(text, key, 64);
}

/* ---- identities ---- */

struct tc_signer_key tc_cometbft_public_key(struct tc_slice text)
{
    static const char *const key[] = {"pub_key", NULL}, *const address[] = {"address", NULL};
    json_auto_t *tree = tc_rpc_parts(text, (const char *const *const[]){key, address, NULL});
    if (!tree)
        tree = tc_rpc_parts(text, (const char *const *const[]){key, NULL});
    const struct tc_signer_key found = tc_rpc_signer(tree);
    return found;
}

static int add_secret(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err)
{
    uint8_t secret[64];
    const struct tc_signer_key key = tc_cometbft_public_key(text);
    const bool is_secp256k1 = key.len == TC_COMETBFT_SECP256K1_SIZE;
    int rc;
    if (key.len == TC_KEY_ADDRESS_SIZE)
        return tc_cometbft_key_add(keys, node, &key, err);
    if (read_secret(text, secret, is_secp256k1 ? 32 : 64) < 0)
        rc = tc_error_set(err, TC_EUSAGE,
                          "expected a JSON file with \"pub_key\" and \"priv_key\", as 'cometbft init' writes it");
    else if (is_secp256k1)
        rc = tc_cometbft_key_add(keys, node, &key, err);
    else
        rc = tc_keyring_add_secret(keys, node, secret); /* the seed is its first half */
    if (rc == 0 && is_secp256k1)
        rc = tc_cometbft_key_add_secret(keys, node, secret, err);
    sodium_memzero(secret, sizeof secret);
    return rc;
}

const struct tc_identity_class tc_cometbft_identities = {
    .expected = "a JSON file with an Ed25519 \"priv_key\", as 'cometbft init' writes it",
    .parse = tc_cometbft_key_parse,
    .make = make_key,
    .id = tc_secret_node_id,
    .add_secret = add_secret,
    .add_public = tc_cometbft_key_add,
    .find_strangers = tc_cometbft_genesis_strangers,
};
