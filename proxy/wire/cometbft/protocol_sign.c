/* Makes and verifies signatures. Unlike the reference protocols, CometBFT signs a canonical form, which is not sent and
 * contains the chain's id. */
#include "fork.h"
#include "keys.h"
#include "protocol_parts.h"
#include "proxy/base/cursor.h"
#include "proxy/protocol/wire.h"

#include <sodium.h>
#include <string.h>

/* Tags of the canonical messages. */
#define TAG_TYPE      (1 << 3 | 0)
#define TAG_HEIGHT    (2 << 3 | 1) /* sfixed64 */
#define TAG_ROUND     (3 << 3 | 1)
#define TAG_BYTES(n)  ((n) << 3 | 2)
#define TAG_VARINT(n) ((n) << 3 | 0)

#define CANONICAL_MAX (256 + TC_NAME_MAX)

/* ---- canonical bytes ---- */

static void put_bytes(struct tc_writer *w, unsigned field, struct tc_slice bytes)
{
    tc_writer_u8(w, (uint8_t)TAG_BYTES(field));
    tc_writer_varint(w, bytes.len);
    tc_writer_slice(w, bytes);
}

static void put_fixed(struct tc_writer *w, uint8_t tag, int64_t value)
{
    if (value == 0)
        return;
    tc_writer_u8(w, tag);
    tc_writer_u64le(w, (uint64_t)value);
}

/* Omitted for nil; the part set header is written even if it is empty. */
static void put_block_id(struct tc_writer *w, unsigned field, const Cometbft__BlockID *id)
{
    uint8_t header_bytes[64], id_bytes[128];
    const Cometbft__PartSetHeader *parts = id ? id->part_set_header : NULL;
    const bool zero = !id || (id->hash.len == 0 && (!parts || (parts->total == 0 && parts->hash.len == 0)));
    if (zero)
        return;
    struct tc_writer header = tc_writer_into(header_bytes, sizeof header_bytes);
    if (parts && parts->total > 0) {
        tc_writer_u8(&header, TAG_VARINT(1));
        tc_writer_varint(&header, parts->total);
    }
    if (parts && parts->hash.len > 0)
        put_bytes(&header, 2, tc_wire_slice(parts->hash));
    struct tc_writer whole = tc_writer_into(id_bytes, sizeof id_bytes);
    if (id->hash.len > 0)
        put_bytes(&whole, 1, tc_wire_slice(id->hash));
    put_bytes(&whole, 2, tc_writer_bytes(&header));
    if (!tc_writer_ok(&header) || !tc_writer_ok(&whole))
        w->_failed = true;
    put_bytes(w, field, tc_writer_bytes(&whole));
}

static void put_time(struct tc_writer *w, unsigned field, const Cometbft__Timestamp *time)
{
    uint8_t bytes[32];
    struct tc_writer inner = tc_writer_into(bytes, sizeof bytes);
    if (time && time->seconds != 0) {
        tc_writer_u8(&inner, TAG_VARINT(1));
        tc_writer_varint(&inner, (uint64_t)time->seconds);
    }
    if (time && time->nanos != 0) {
        tc_writer_u8(&inner, TAG_VARINT(2));
        tc_writer_varint(&inner, (uint64_t)(int64_t)time->nanos);
    }
    put_bytes(w, field, tc_writer_bytes(&inner));
}

static void put_chain(struct tc_writer *w, unsigned field, const char *chain_id)
{
    if (chain_id[0])
        put_bytes(w, field, (struct tc_slice){(const uint8_t *)chain_id, strlen(chain_id)});
}

/* Copies the message to the arena, after its length. */
static int add_length(const struct tc_writer *canonical, struct tc_arena *arena, struct tc_slice *bytes)
{
    if (!tc_writer_ok(canonical))
        return TC_ELIMIT;
    const struct tc_slice body = tc_writer_bytes(canonical);
    uint8_t *memory = tc_arena_alloc(arena, body.len + 10);
    if (!memory)
        return TC_ELIMIT;
    struct tc_writer w = tc_writer_into(memory, body.len + 10);
    tc_writer_varint(&w, body.len);
    tc_writer_slice(&w, body);
    *bytes = tc_writer_bytes(&w);
    return 0;
}

int tc_cometbft_vote_bytes(const Cometbft__Vote *vote, const char *chain_id, struct tc_arena *arena,
                           struct tc_slice *bytes)
{
    uint8_t memory[CANONICAL_MAX];
    struct tc_writer w = tc_writer_into(memory, sizeof memory);
    if (vote->type != 0) {
        tc_writer_u8(&w, TAG_TYPE);
        tc_writer_varint(&w, vote->type);
    }
    put_fixed(&w, TAG_HEIGHT, vote->height);
    put_fixed(&w, TAG_ROUND, vote->round);
    put_block_id(&w, 4, vote->block_id);
    put_time(&w, 5, vote->timestamp);
    put_chain(&w, 6, chain_id);
    return add_length(&w, arena, bytes);
}

int tc_cometbft_proposal_bytes(const Cometbft__Proposal *proposal, const char *chain_id, struct tc_arena *arena,
                               struct tc_slice *bytes)
{
    uint8_t memory[CANONICAL_MAX];
    struct tc_writer w = tc_writer_into(memory, sizeof memory);
    tc_writer_u8(&w, TAG_TYPE);
    tc_writer_varint(&w, TC_COMETBFT_PROPOSAL);
    put_fixed(&w, TAG_HEIGHT, proposal->height);
    put_fixed(&w, TAG_ROUND, proposal->round);
    if (proposal->pol_round != 0) {
        tc_writer_u8(&w, TAG_VARINT(4));
        tc_writer_varint(&w, (uint64_t)(int64_t)proposal->pol_round);
    }
    put_block_id(&w, 5, proposal->block_id);
    put_time(&w, 6, proposal->timestamp);
    put_chain(&w, 7, chain_id);
    return add_length(&w, arena, bytes);
}

static int encode_extension(const Cometbft__Vote *vote, const char *chain_id, struct tc_arena *arena,
                            struct tc_slice *bytes)
{
    const size_t room = vote->extension.len + CANONICAL_MAX;
    uint8_t *memory = tc_arena_alloc(arena, room);
    if (!memory)
        return TC_ELIMIT;
    struct tc_writer w = tc_writer_into(memory, room);
    if (vote->extension.len > 0)
        put_bytes(&w, 1, tc_wire_slice(vote->extension));
    put_fixed(&w, TAG_HEIGHT, vote->height);
    put_fixed(&w, TAG_ROUND, vote->round);
    put_chain(&w, 4, chain_id);
    return add_length(&w, arena, bytes);
}

/* ---- verifying ---- */

static bool is_vote(const struct tc_statement *s)
{
    return tc_cometbft_is(s, &cometbft__vote__descriptor);
}

static bool is_proposal(const struct tc_statement *s)
{
    return tc_cometbft_is(s, &cometbft__proposal__descriptor);
}

static int encode_signed_bytes(const struct tc_protocol *self, const struct tc_protocol_env *env,
                               const struct tc_statement *s, struct tc_arena *arena, struct tc_slice *bytes)
{
    const int rc = is_vote(s) ? tc_cometbft_vote_bytes(s->fields.base, env->cluster->id, arena, bytes)
                              : tc_cometbft_proposal_bytes(s->fields.base, env->cluster->id, arena, bytes);
    return rc != 0 ? rc : tc_fork_signed_bytes(tc_fork_of(self), env, s->fields, arena, bytes);
}

/* True if a proposal without a signer may be that of a replica with a key of an unknown scheme. */
static bool has_unknown_scheme(const struct tc_protocol_env *env)
{
    for (uint32_t node = 0; env->keys && node < env->cluster->n; node++)
        if (tc_keyring_public(env->keys, node) && !tc_keyring_can_verify(env->keys, node))
            return true;
    return false;
}

int tc_cometbft_verify(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s)
{
    struct tc_arena arena;
    struct tc_slice bytes;
    if (!is_vote(s) && !is_proposal(s))
        return 0;
    if (s->signer == TC_NODE_NONE)
        return is_proposal(s) && has_unknown_scheme(env) ? TC_EKEY : TC_ESIGNATURE;
    tc_arena_init(&arena, tc_fork_of(self) ? TC_MESSAGE_ARENA_MAX : 4096);
    int rc = encode_signed_bytes(self, env, s, &arena, &bytes);
    if (rc == TC_ELIMIT) /* only a hash that is much longer than CometBFT accepts makes the bytes too long */
        rc = TC_ESIGNATURE;
    if (rc == 0)
        rc = tc_cometbft_key_verify(env->keys, s->signer, bytes, s->signature);
    if (rc == 0)
        rc = tc_fork_verify(tc_fork_of(self), env, s, &arena);
    tc_arena_free(&arena);
    return rc;
}

static uint16_t find_node(const struct tc_protocol_env *env, ProtobufCBinaryData address)
{
    uint8_t name[TC_PUBLIC_KEY_SIZE] = {0};
    if (address.len != TC_KEY_ADDRESS_SIZE)
        return TC_NODE_NONE;
    memcpy(name, address.data, address.len);
    return tc_keyring_find(env->keys, env->cluster->n, name);
}

/* Cache of recent proposals and their signers. Gossip delivers each proposal about a dozen times, and verifying a
 * signature with one key after another is the most expensive step of processing a message. Per thread; does not affect
 * results. */
#define SIGNERS_MAX 8

struct signer {
    uint8_t key[crypto_sign_PUBLICKEYBYTES], signature[crypto_sign_BYTES], bytes[CANONICAL_MAX];
    size_t len; /* 0: unused */
};

/* initial-exec avoids calls of __tls_get_addr, which the core must not link */
static __attribute__((tls_model("initial-exec"))) _Thread_local struct signer signers[SIGNERS_MAX];
static __attribute__((tls_model("initial-exec"))) _Thread_local size_t signer_next;

static const uint8_t *find_signer_key(struct tc_slice bytes, struct tc_slice signature)
{
    for (size_t i = 0; i < SIGNERS_MAX; i++)
        if (signers[i].len > 0 && signers[i].len == bytes.len && signature.len == sizeof signers[i].signature &&
            memcmp(signers[i].signature, signature.data, signature.len) == 0 &&
            memcmp(signers[i].bytes, bytes.data, bytes.len) == 0)
            return signers[i].key;
    return NULL;
}

static void add_signer(struct tc_slice bytes, struct tc_slice signature, const uint8_t *key)
{
    struct signer *one = &signers[signer_next++ % SIGNERS_MAX];
    if (bytes.len > sizeof one->bytes)
        return;
    memcpy(one->key, key, sizeof one->key);
    memcpy(one->signature, signature.data, sizeof one->signature);
    memcpy(one->bytes, bytes.data, bytes.len);
    one->len = bytes.len;
}

/* A proposal does not name its author, so the signature is verified with each key. */
static uint16_t find_signer(const struct tc_protocol_env *env, struct tc_slice bytes, struct tc_slice signature)
{
    const uint8_t *known = find_signer_key(bytes, signature);
    for (uint16_t node = 0; node < env->cluster->n; node++) {
        const uint8_t *key = tc_keyring_public(env->keys, node);
        if (known && tc_keyring_can_verify(env->keys, node) && memcmp(known, key, crypto_sign_PUBLICKEYBYTES) == 0)
            return node;
        if (!known && tc_cometbft_key_verify(env->keys, node, bytes, signature) == 0) {
            add_signer(bytes, signature, key);
            return node;
        }
    }
    return TC_NODE_NONE;
}

static uint16_t find_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env,
                              const struct tc_statement *s)
{
    uint16_t node = TC_NODE_NONE;
    struct tc_arena arena;
    struct tc_slice bytes;
    tc_arena_init(&arena, 4096);
    if (encode_signed_bytes(self, env, s, &arena, &bytes) == 0)
        node = find_signer(env, bytes, s->signature);
    tc_arena_free(&arena);
    return node;
}

void tc_cometbft_attribute(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_message *m)
{
    if (!env->keys || !env->cluster)
        return;
    for (uint32_t i = 0; i < m->statement_count; i++) {
        struct tc_statement *s = &m->statements[i];
        if (is_vote(s))
            s->signer = find_node(env, ((const Cometbft__Vote *)s->fields.base)->validator_address);
        else if (is_proposal(s))
            s->signer = find_proposer(self, env, s);
        if (s->origin == TC_ORIGIN_DIRECT && s->signer != TC_NODE_NONE && s->signer != m->from)
            s->origin = TC_ORIGIN_RELAYED; /* gossip: nodes relay messages of others */
    }
    tc_cometbft_name_signers(m);
}

/* ---- signing ---- */

static ProtobufCBinaryData make_signature(const struct tc_protocol_env *env, uint16_t node, struct tc_slice bytes,
                                          struct tc_arena *arena)
{
    struct tc_slice signature;
    if (tc_cometbft_key_sign(env->keys, node, bytes, arena, &signature) != 0)
        return (ProtobufCBinaryData){0, NULL};
    return (ProtobufCBinaryData){signature.len, (uint8_t *)(uintptr_t)signature.data};
}

/* Sets what a vote has beside its signature. */
static int prepare_vote(const struct tc_protocol_env *env, Cometbft__Vote *vote, uint16_t node, struct tc_arena *arena)
{
    struct tc_slice bytes;
    uint8_t *address = tc_arena_alloc(arena, TC_KEY_ADDRESS_SIZE);
    if (!address)
        return TC_ELIMIT;
    tc_key_address(tc_keyring_public(env->keys, node), address);
    vote->validator_address = (ProtobufCBinaryData){TC_KEY_ADDRESS_SIZE, address};
    const bool nil = !vote->block_id || vote->block_id->hash.len == 0;
    if (nil) { /* only votes for a block have an extension */
        vote->extension = (ProtobufCBinaryData){0, NULL};
        vote->extension_signature = (ProtobufCBinaryData){0, NULL};
    } else if (vote->extension_signature.len > 0) {
        if (encode_extension(vote, env->cluster->id, arena, &bytes))
            return TC_ELIMIT;
        vote->extension_signature = make_signature(env, node, bytes, arena);
    }
    return 0;
}

static int sign_statement(const struct tc_protocol *self, const struct tc_protocol_env *env, struct tc_statement *s,
                          uint16_t node, struct tc_arena *arena)
{
    struct tc_field_value signature = {.type = TC_FIELD_BYTES};
    struct tc_slice bytes;
    int rc = is_vote(s) ? prepare_vote(env, s->fields.base, node, arena) : 0;
    if (rc == 0)
        rc = encode_signed_bytes(self, env, s, arena, &bytes);
    if (rc == 0)
        rc = tc_cometbft_key_sign(env->keys, node, bytes, arena, &signature.bytes);
    if (rc == 0)
        rc = tc_fields_set(s->fields, "signature", 0, &signature, arena);
    return rc != 0 ? rc : tc_fork_sign(tc_fork_of(self), env, s, node, arena);
}

int tc_cometbft_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     uint16_t node, struct tc_arena *arena, struct tc_message *out)
{
    if (!m->decoded || m->statement_count == 0)
        return TC_EMALFORMED;
    if (!tc_keyring_has_secret(env->keys, node))
        return TC_EKEY;
    struct tc_message copy = *m;
    copy.statements = tc_arena_alloc(arena, m->statement_count * sizeof *copy.statements);
    if (!copy.statements)
        return TC_ELIMIT;
    memcpy(copy.statements, m->statements, m->statement_count * sizeof *copy.statements);
    struct tc_statement *first = &copy.statements[0];
    first->fields = tc_fields_copy(first->fields, arena);
    if (!first->fields.base)
        return TC_ELIMIT;
    int rc = is_vote(first) || is_proposal(first) ? sign_statement(self, env, first, node, arena) : 0;
    if (rc == 0)
        rc = tc_cometbft_reencode(self, &copy, arena, out);
    if (rc == 0)
        tc_cometbft_attribute(self, env, out);
    return rc;
}
