/* A part belongs to the block whose root its proof leads to, and a block's transactions must have the hash in its
 * header. So neither two proposals for one round nor a corrupted part can change what a block is taken to hold. */
#include "transactions.h"

#include "block.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/wire.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define BLOCKS_MAX     256                 /* undecided blocks that are kept; a new one replaces the oldest */
#define PARTS_MAX      1601                /* of one block: CometBFT's own limit, for 100 MB */
#define ROOM_MAX       4096                /* parts of all incomplete blocks together: 256 MiB */
#define LISTED_MAX     (UINT32_C(1) << 20) /* transactions of all complete blocks together */
#define SIGNATURES_MAX 10000               /* of one commit: CometBFT's own limit */
#define SIGNED         2u                  /* BLOCK_ID_FLAG_COMMIT */

/* The commit for the block before, as a block carries it. */
struct last_commit {
    uint64_t height, round; /* height 0: there is none */
    uint8_t hash[32];
    uint8_t (*addresses)[TC_KEY_ADDRESS_SIZE]; /* of the validators that signed that block */
    size_t count;
};

struct block {
    uint64_t height; /* 0: the entry is free */
    uint8_t root[32];
    uint32_t total, missing; /* parts */
    uint64_t present[PARTS_MAX / 64 + 1];
    uint8_t *bytes; /* while parts are missing */
    size_t len;
    uint8_t hash[32];
    struct tc_transaction *list; /* NULL: it is incomplete or invalid */
    size_t count;
    struct last_commit commit;
};

struct tc_blocks {
    struct block all[BLOCKS_MAX];
    uint32_t next;       /* the entry for the next block */
    size_t room, listed; /* in use, of ROOM_MAX and LISTED_MAX */
};

struct tc_transaction tc_cometbft_name_transaction(struct tc_slice bytes)
{
    struct tc_transaction transaction = {.hash.state = TC_VALUE_BYTES, .bytes = (uint32_t)bytes.len};
    tc_digest_sha256(bytes, transaction.hash.bytes);
    return transaction;
}

static bool read_gossip(const struct tc_statement *s, size_t index, struct tc_transaction *out)
{
    const Cometbft__Txs *txs = s->fields.base;
    if (!tc_cometbft_is(s, &cometbft__txs__descriptor) || index >= txs->n_txs)
        return false;
    *out = tc_cometbft_name_transaction(tc_wire_slice(txs->txs[index]));
    return true;
}

static void free_parts(struct tc_blocks *blocks, struct block *block)
{
    blocks->room -= block->bytes ? block->total : 0;
    free(block->bytes);
    block->bytes = NULL;
}

static void free_block(struct tc_blocks *blocks, struct block *block)
{
    free_parts(blocks, block);
    blocks->listed -= block->count;
    free(block->list);
    free(block->commit.addresses);
    *block = (struct block){0};
}

static void keep_commit(const Cometbft__Commit *commit, struct last_commit *out)
{
    if (!commit || commit->height <= 0 || !commit->block_id || commit->block_id->hash.len != sizeof out->hash ||
        commit->n_signatures == 0 || commit->n_signatures > SIGNATURES_MAX)
        return;
    out->addresses = malloc(commit->n_signatures * sizeof *out->addresses);
    if (!out->addresses)
        return;
    out->height = (uint64_t)commit->height;
    out->round = (uint32_t)commit->round;
    memcpy(out->hash, commit->block_id->hash.data, sizeof out->hash);
    for (size_t i = 0; i < commit->n_signatures; i++) {
        const Cometbft__CommitSig *one = commit->signatures[i];
        if (one->block_id_flag == SIGNED && one->validator_address.len == sizeof *out->addresses)
            memcpy(out->addresses[out->count++], one->validator_address.data, sizeof *out->addresses);
    }
}

/* Sets the hash and the list of a complete block, if it is valid. */
static void list_transactions(struct tc_blocks *blocks, struct block *block, struct tc_arena *arena)
{
    ProtobufCMessage *base = NULL;
    uint8_t root[32];
    if (tc_fields_unpack(&cometbft__block__descriptor, (struct tc_slice){block->bytes, block->len}, arena, &base) != 0)
        return;
    const Cometbft__Block *whole = (const void *)base;
    const size_t count = whole->data ? whole->data->n_txs : 0;
    if (blocks->listed + count > LISTED_MAX || tc_cometbft_header_hash(whole->header, arena, block->hash) != 0)
        return;
    struct tc_slice *leaves = tc_arena_alloc(arena, (count + 1) * sizeof *leaves);
    struct tc_transaction *list = leaves ? calloc(count + 1, sizeof *list) : NULL;
    if (!list)
        return;
    for (size_t i = 0; i < count; i++) {
        list[i] = tc_cometbft_name_transaction(tc_wire_slice(whole->data->txs[i]));
        leaves[i] = (struct tc_slice){list[i].hash.bytes, TC_VALUE_SIZE};
    }
    tc_cometbft_merkle_root(leaves, count, root);
    if (whole->header->data_hash.len != sizeof root || memcmp(whole->header->data_hash.data, root, sizeof root) != 0) {
        free(list);
        return;
    }
    block->list = list;
    block->count = count;
    blocks->listed += count;
    keep_commit(whole->last_commit, &block->commit);
}

/* Finds the block, or begins it. NULL: there is no room. */
static struct block *find_block(struct tc_blocks *blocks, uint64_t height, const uint8_t root[static 32],
                                uint32_t total)
{
    for (uint32_t age = 1; age <= BLOCKS_MAX; age++) {
        struct block *block = &blocks->all[(blocks->next + BLOCKS_MAX - age) % BLOCKS_MAX];
        if (block->height == height && block->total == total && memcmp(block->root, root, sizeof block->root) == 0)
            return block;
    }
    struct block *block = &blocks->all[blocks->next];
    blocks->next = (blocks->next + 1) % BLOCKS_MAX;
    free_block(blocks, block);
    uint8_t *bytes = blocks->room + total <= ROOM_MAX ? malloc((size_t)total * TC_BLOCK_PART_SIZE) : NULL;
    if (!bytes)
        return NULL;
    *block = (struct block){.height = height, .total = total, .missing = total, .bytes = bytes};
    memcpy(block->root, root, sizeof block->root);
    blocks->room += total;
    return block;
}

static void add_part(struct tc_blocks *blocks, struct block *block, const Cometbft__Part *part)
{
    const struct tc_slice bytes = tc_wire_slice(part->bytes);
    const uint64_t bit = UINT64_C(1) << part->index % 64;
    const size_t len_min = part->index + 1 < block->total ? TC_BLOCK_PART_SIZE : 1;
    uint8_t leaf[32];
    assert(part->index < block->total);
    if (block->present[part->index / 64] & bit || bytes.len < len_min || bytes.len > TC_BLOCK_PART_SIZE)
        return;
    tc_cometbft_merkle_root(&bytes, 1, leaf);
    if (memcmp(leaf, part->proof->leaf_hash.data, sizeof leaf) != 0)
        return;
    memcpy(block->bytes + (size_t)part->index * TC_BLOCK_PART_SIZE, bytes.data, bytes.len);
    block->present[part->index / 64] |= bit;
    block->len += bytes.len;
    if (--block->missing > 0)
        return;
    struct tc_arena arena;
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    list_transactions(blocks, block, &arena);
    tc_arena_free(&arena);
    free_parts(blocks, block);
}

static void collect_part(struct tc_blocks *blocks, const struct tc_statement *s)
{
    uint8_t root[32];
    if (!tc_cometbft_is(s, &cometbft__block_part__descriptor))
        return;
    const Cometbft__Part *part = ((const Cometbft__BlockPart *)s->fields.base)->part;
    if (!part || !part->proof || part->proof->total > PARTS_MAX || part->proof->index != part->index ||
        !tc_cometbft_proof_root(part->proof, root))
        return;
    struct block *block = find_block(blocks, s->sequence, root, (uint32_t)part->proof->total);
    if (block)
        add_part(blocks, block, part);
}

static bool read_block(struct tc_blocks *blocks, uint64_t sequence, const struct tc_value *value,
                       const struct tc_transaction **list, size_t *count)
{
    *list = NULL;
    *count = 0;
    for (struct block *block = blocks->all; block < blocks->all + BLOCKS_MAX; block++) {
        if (block->height > 0 && block->height < sequence)
            free_block(blocks, block);
        if (block->list && memcmp(block->hash, value->bytes, sizeof block->hash) == 0) {
            *list = block->list;
            *count = block->count;
        }
    }
    return *list != NULL;
}

static bool read_certificate(const struct tc_blocks *blocks, const struct tc_protocol_env *env,
                             const struct tc_value *value, struct tc_statement *out)
{
    const struct block *block = blocks->all;
    while (block < blocks->all + BLOCKS_MAX && !(block->list && memcmp(block->hash, value->bytes, TC_VALUE_SIZE) == 0))
        block++;
    if (block == blocks->all + BLOCKS_MAX || block->commit.height == 0 || !env->keys)
        return false;
    *out = (struct tc_statement){.kind = TC_KIND_CERTIFICATE,
                                 .phase = TC_PHASE_PRECOMMIT,
                                 .view = block->commit.round,
                                 .sequence = block->commit.height,
                                 .value.state = TC_VALUE_BYTES,
                                 .has_view = true,
                                 .has_sequence = true};
    memcpy(out->value.bytes, block->commit.hash, TC_VALUE_SIZE);
    for (size_t i = 0; i < block->commit.count; i++) {
        uint8_t name[TC_PUBLIC_KEY_SIZE] = {0};
        memcpy(name, block->commit.addresses[i], TC_KEY_ADDRESS_SIZE);
        tc_nodeset_add(&out->signers, tc_keyring_find(env->keys, env->cluster->n, name));
    }
    return true;
}

static struct tc_blocks *create_blocks(void)
{
    return calloc(1, sizeof(struct tc_blocks));
}

static void destroy_blocks(struct tc_blocks *blocks)
{
    if (!blocks)
        return;
    for (size_t i = 0; i < BLOCKS_MAX; i++)
        free_block(blocks, &blocks->all[i]);
    assert(blocks->room == 0 && blocks->listed == 0);
    free(blocks);
}

const struct tc_transactions_class tc_cometbft_transactions = {
    .read_gossip = read_gossip,
    .create = create_blocks,
    .collect = collect_part,
    .read_block = read_block,
    .destroy = destroy_blocks,
    .read_certificate = read_certificate,
};
