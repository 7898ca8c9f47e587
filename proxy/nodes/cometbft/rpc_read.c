/* Reads values of JSON-RPC answers. */
#include "proxy/base/bytes.h"
#include "proxy/base/characters.h"
#include "proxy/wire/cometbft/block.h"
#include "proxy/wire/cometbft/protocol.h"
#include "rpc_parts.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define KEY_SIZE_MAX 4096 /* bytes of a public key; one of ML-DSA has up to 2,592 */

const char *tc_rpc_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

void tc_rpc_copy(const json_t *object, const char *key, char *text, size_t size)
{
    tc_copy_printable(tc_slice_of(tc_rpc_text(object, key)), text, size);
}

uint64_t tc_rpc_number(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    if (json_is_integer(value))
        return json_integer_value(value) > 0 ? (uint64_t)json_integer_value(value) : 0;
    const char *text = tc_rpc_text(object, key);
    const size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits < 20 && !text[digits] ? strtoull(text, NULL, 10) : 0;
}

/* Decodes Base64 or hexadecimal digits into at most `size` bytes. */
static bool decode(const char *text, bool is_base64, uint8_t *out, size_t size, size_t *len)
{
    *len = 0;
    return (is_base64
                ? sodium_base642bin(out, size, text, strlen(text), NULL, len, NULL, sodium_base64_VARIANT_ORIGINAL)
                : sodium_hex2bin(out, size, text, strlen(text), NULL, len, NULL)) == 0;
}

static struct tc_value decode_value(const char *text, bool is_base64)
{
    struct tc_value value = {.state = TC_VALUE_BYTES};
    size_t len;
    return decode(text, is_base64, value.bytes, sizeof value.bytes, &len) && len > 0
               ? value
               : (struct tc_value){.state = TC_VALUE_ABSENT};
}

struct tc_value tc_rpc_hash(const char *text)
{
    return decode_value(text, false);
}

struct tc_value tc_rpc_base64_hash(const char *text)
{
    return decode_value(text, true);
}

/* "tendermint/PubKeyEd25519", "/cosmos.crypto.ed25519.PubKey". */
static bool is_scheme(const char *type, const char *scheme)
{
    const char *at = strcasestr(type, scheme);
    return at && (at[strlen(scheme)] == '\0' || at[strlen(scheme)] == '.') && at > type && strchr("y./", at[-1]);
}

/* The address of a key of an unknown scheme: the one that is given, else the usual one, from its SHA-256. */
static bool read_address(const json_t *validator, const char *base64, uint8_t address[static 32])
{
    uint8_t bytes[KEY_SIZE_MAX];
    size_t len;
    if (decode(tc_rpc_text(validator, "address"), false, address, 32, &len) && len == TC_KEY_ADDRESS_SIZE)
        return true;
    if (!decode(base64, true, bytes, sizeof bytes, &len) || len == 0)
        return false;
    tc_digest_sha256((struct tc_slice){bytes, len}, address);
    return true;
}

struct tc_signer_key tc_rpc_signer(const json_t *validator)
{
    struct tc_signer_key key = {0};
    const json_t *own = json_object_get(validator, "pub_key"), *sdk = json_object_get(validator, "pubkey");
    const char *type = own ? tc_rpc_text(own, "type") : tc_rpc_text(sdk, "@type");
    const char *value = own ? tc_rpc_text(own, "value") : tc_rpc_text(sdk, "key");
    const size_t size = is_scheme(type, "ed25519")     ? TC_PUBLIC_KEY_SIZE
                        : is_scheme(type, "secp256k1") ? TC_COMETBFT_SECP256K1_SIZE
                                                       : 0;
    size_t len;
    if (size > 0 && decode(value, true, key.bytes, size, &len) && len == size)
        key.len = (uint8_t)size;
    else if (size == 0 && *type && read_address(validator, value, key.bytes))
        key.len = TC_KEY_ADDRESS_SIZE;
    return key;
}

/* ---- evidence ---- */

static bool read_bytes(const char *text, bool is_base64, struct tc_arena *arena, ProtobufCBinaryData *out)
{
    const size_t size = strlen(text) + 1;
    out->data = tc_arena_alloc(arena, size);
    return out->data && decode(text, is_base64, out->data, size, &out->len);
}

/* Reads 2026-11-22T22:26:41.140844144Z, with up to nine digits after the point. */
static bool read_time(const char *text, Cometbft__Timestamp *out)
{
    struct tm parts = {0};
    int at = 0;
    if (sscanf(text, "%4d-%2d-%2dT%2d:%2d:%2d%n", &parts.tm_year, &parts.tm_mon, &parts.tm_mday, &parts.tm_hour,
               &parts.tm_min, &parts.tm_sec, &at) != 6)
        return false;
    parts.tm_year -= 1900;
    parts.tm_mon -= 1;
    out->seconds = timegm(&parts);
    int32_t unit = 100000000;
    const char *c = text + at;
    for (c += *c == '.'; *c >= '0' && *c <= '9'; c++, unit /= 10)
        out->nanos += (*c - '0') * unit;
    return c[0] == 'Z' && c[1] == 0;
}

int64_t tc_rpc_time_ns(const char *text)
{
    const int64_t second_ns = 1000000000;
    Cometbft__Timestamp time = COMETBFT__TIMESTAMP__INIT;
    if (!read_time(text, &time))
        return 0;
    if (time.seconds >= INT64_MAX / second_ns)
        return INT64_MAX;
    return time.seconds > 0 ? time.seconds * second_ns + time.nanos : 1;
}

static Cometbft__BlockID *read_block_id(const json_t *object, struct tc_arena *arena)
{
    const json_t *parts = json_object_get(object, "parts");
    Cometbft__BlockID *id = tc_arena_alloc(arena, sizeof *id);
    Cometbft__PartSetHeader *header = tc_arena_alloc(arena, sizeof *header);
    if (!id || !header)
        return NULL;
    cometbft__block_id__init(id);
    cometbft__part_set_header__init(header);
    header->total = (uint32_t)tc_rpc_number(parts, "total");
    id->part_set_header = header;
    if (!read_bytes(tc_rpc_text(object, "hash"), false, arena, &id->hash) ||
        !read_bytes(tc_rpc_text(parts, "hash"), false, arena, &header->hash))
        return NULL;
    return id;
}

static Cometbft__Vote *read_vote(const json_t *object, struct tc_arena *arena)
{
    Cometbft__Vote *vote = tc_arena_alloc(arena, sizeof *vote);
    Cometbft__Timestamp *timestamp = tc_arena_alloc(arena, sizeof *timestamp);
    if (!vote || !timestamp)
        return NULL;
    cometbft__vote__init(vote);
    cometbft__timestamp__init(timestamp);
    vote->type = (uint32_t)tc_rpc_number(object, "type");
    vote->height = (int64_t)tc_rpc_number(object, "height");
    vote->round = (int32_t)tc_rpc_number(object, "round");
    vote->validator_index = (int32_t)tc_rpc_number(object, "validator_index");
    vote->timestamp = timestamp;
    vote->block_id = read_block_id(json_object_get(object, "block_id"), arena);
    const bool whole = vote->block_id && read_time(tc_rpc_text(object, "timestamp"), timestamp) &&
                       read_bytes(tc_rpc_text(object, "validator_address"), false, arena, &vote->validator_address) &&
                       read_bytes(tc_rpc_text(object, "signature"), true, arena, &vote->signature) &&
                       read_bytes(tc_rpc_text(object, "extension"), true, arena, &vote->extension) &&
                       read_bytes(tc_rpc_text(object, "extension_signature"), true, arena, &vote->extension_signature);
    return whole ? vote : NULL;
}

/* Makes the message of the evidence channel that a peer would send for this piece. */
static int make_message(const struct tc_protocol_env *env, Cometbft__DuplicateVoteEvidence *duplicate,
                        struct tc_arena *arena, struct tc_message *out)
{
    Cometbft__Evidence evidence = COMETBFT__EVIDENCE__INIT, *pieces[] = {&evidence};
    Cometbft__EvidenceList list = COMETBFT__EVIDENCE_LIST__INIT;
    struct tc_message empty;
    int rc = tc_cometbft_build(&tc_cometbft, "evidence", arena, &empty);
    if (rc != 0)
        return rc;
    evidence.duplicate_vote_evidence = duplicate;
    list.n_evidence = 1;
    list.evidence = pieces;
    struct tc_statement first = empty.statements[0];
    first.fields.base = &list;
    empty.statements = &first;
    empty.statement_count = 1;
    rc = tc_cometbft_reencode(&tc_cometbft, &empty, arena, out);
    out->touched = false;
    if (rc == 0)
        tc_cometbft_attribute(&tc_cometbft, env, out);
    return rc;
}

/* These keys have Go's names in v0.38 and JSON names in v1.0. */
static const char *select_key(const json_t *value, const char *old_key, const char *key)
{
    return json_object_get(value, key) ? key : old_key;
}

static int read_duplicate(const json_t *piece, struct tc_arena *arena, Cometbft__DuplicateVoteEvidence *out)
{
    const json_t *value = json_object_get(piece, "value");
    const char *type = tc_rpc_text(piece, "type");
    if (strcmp(type, "tendermint/DuplicateVoteEvidence") != 0)
        return *type ? TC_EUNSUPPORTED : TC_EMALFORMED;
    cometbft__duplicate_vote_evidence__init(out);
    out->vote_a = read_vote(json_object_get(value, "vote_a"), arena);
    out->vote_b = read_vote(json_object_get(value, "vote_b"), arena);
    out->timestamp = tc_arena_alloc(arena, sizeof *out->timestamp);
    if (!out->vote_a || !out->vote_b || !out->timestamp)
        return TC_EMALFORMED;
    cometbft__timestamp__init(out->timestamp);
    out->total_voting_power =
        (int64_t)tc_rpc_number(value, select_key(value, "TotalVotingPower", "total_voting_power"));
    out->validator_power = (int64_t)tc_rpc_number(value, select_key(value, "ValidatorPower", "validator_power"));
    return read_time(tc_rpc_text(value, select_key(value, "Timestamp", "timestamp")), out->timestamp) ? 0
                                                                                                      : TC_EMALFORMED;
}

int tc_rpc_evidence(const struct tc_protocol_env *env, const json_t *piece, struct tc_arena *arena,
                    struct tc_message *out)
{
    Cometbft__DuplicateVoteEvidence duplicate;
    int rc = read_duplicate(piece, arena, &duplicate);
    if (rc == 0)
        rc = make_message(env, &duplicate, arena, out);
    return rc == 0 && out->statement_count != 3 ? TC_EMALFORMED : rc;
}

/* ---- hashes ---- */

/* Continues after an unsupported piece, because a later one may be invalid. */
int tc_rpc_evidence_hash(const json_t *list, struct tc_arena *arena, struct tc_value *root)
{
    struct tc_slice leaves[TC_RPC_EVIDENCE_MAX];
    const size_t count = json_array_size(list);
    int answer = count > TC_RPC_EVIDENCE_MAX ? TC_EUNSUPPORTED : 0;
    *root = (struct tc_value){.state = TC_VALUE_ABSENT};
    for (size_t i = 0; i < count && i < TC_RPC_EVIDENCE_MAX; i++) {
        Cometbft__DuplicateVoteEvidence duplicate;
        int rc = read_duplicate(json_array_get(list, i), arena, &duplicate);
        if (rc == 0)
            rc = tc_fields_pack(&duplicate.base, arena, &leaves[i]);
        if (rc != 0 && rc != TC_EUNSUPPORTED)
            return rc;
        answer = rc != 0 ? rc : answer;
    }
    if (answer != 0)
        return answer;
    tc_cometbft_merkle_root(leaves, count, root->bytes);
    root->state = TC_VALUE_BYTES;
    return 0;
}

/* Reads the hashes of a header. */
static bool read_header_hashes(const json_t *object, struct tc_arena *arena, Cometbft__Header *out)
{
    const struct {
        const char *key;
        ProtobufCBinaryData *to;
    } rows[] = {{"last_commit_hash", &out->last_commit_hash},   {"data_hash", &out->data_hash},
                {"validators_hash", &out->validators_hash},     {"next_validators_hash", &out->next_validators_hash},
                {"consensus_hash", &out->consensus_hash},       {"app_hash", &out->app_hash},
                {"last_results_hash", &out->last_results_hash}, {"evidence_hash", &out->evidence_hash},
                {"proposer_address", &out->proposer_address}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (!read_bytes(tc_rpc_text(object, rows[i].key), false, arena, rows[i].to))
            return false;
    return true;
}

struct tc_value tc_rpc_header_hash(const json_t *object, struct tc_arena *arena)
{
    struct tc_value hash = {.state = TC_VALUE_ABSENT};
    Cometbft__Header header = COMETBFT__HEADER__INIT;
    Cometbft__Version version = COMETBFT__VERSION__INIT;
    Cometbft__Timestamp timestamp = COMETBFT__TIMESTAMP__INIT;
    version.block = tc_rpc_number(json_object_get(object, "version"), "block");
    version.app = tc_rpc_number(json_object_get(object, "version"), "app");
    header.version = &version;
    header.time = &timestamp;
    header.chain_id = (char *)(uintptr_t)tc_rpc_text(object, "chain_id");
    header.height = (int64_t)tc_rpc_number(object, "height");
    header.last_block_id = read_block_id(json_object_get(object, "last_block_id"), arena);
    if (header.last_block_id && read_time(tc_rpc_text(object, "time"), &timestamp) &&
        read_header_hashes(object, arena, &header) && tc_cometbft_header_hash(&header, arena, hash.bytes) == 0)
        hash.state = TC_VALUE_BYTES;
    return hash;
}
