#include "client_operations.h"

#include "proxy/base/random.h"

#include <stdio.h>
#include <string.h>

/* Percentages of operations. */
#define SHARE_PUT    50
#define SHARE_GET    35
#define SHARE_SWAP   10 /* the rest deletes */
#define KEY_TEXT_MAX 16

static struct tc_slice key_bytes(uint32_t key, struct tc_arena *arena)
{
    char text[KEY_TEXT_MAX];
    int len = snprintf(text, sizeof text, "k%u", (unsigned)key);
    return tc_arena_copy(arena, (struct tc_slice){(const uint8_t *)text, (size_t)len});
}

static struct tc_slice value_bytes(uint64_t hash, uint32_t len, struct tc_arena *arena)
{
    uint8_t *bytes = tc_arena_alloc(arena, len);
    for (uint32_t i = 0; bytes && i < len; i += 8) {
        uint64_t word = tc_random_mix(hash, i);
        for (uint32_t j = 0; j < 8 && i + j < len; j++)
            bytes[i + j] = (uint8_t)(word >> (8 * j));
    }
    return (struct tc_slice){bytes, bytes ? len : 0};
}

int tc_operation_make(const struct tc_operation_maker *maker, uint16_t client, uint64_t timestamp,
                      struct tc_operation_memory *memory, struct tc_arena *arena, struct tc_kv_operation *out)
{
    uint64_t hash = tc_random_mix(tc_random_mix(tc_random_mix(maker->seed, client), timestamp), 1);
    uint64_t share = tc_random_below(tc_random_mix(hash, 2), 100);
    uint32_t key = (uint32_t)tc_random_below(tc_random_mix(hash, 3), maker->keys);
    memset(out, 0, sizeof *out);
    if (memory->orders_read)
        key = memory->read_key;
    else if (share < SHARE_PUT)
        out->code = TC_KV_PUT;
    else if (share < SHARE_PUT + SHARE_GET)
        out->code = TC_KV_GET;
    else if (share < SHARE_PUT + SHARE_GET + SHARE_SWAP)
        out->code = memory->any ? TC_KV_COMPARE_AND_SWAP : TC_KV_PUT;
    else
        out->code = TC_KV_DELETE;
    if (out->code == TC_KV_COMPARE_AND_SWAP) { /* expects the value of the client's last put */
        key = memory->key;
        out->expected = value_bytes(memory->hash, maker->value_bytes, arena);
    }
    out->key = key_bytes(key, arena);
    out->is_unordered = out->code == TC_KV_GET && maker->reads != TC_READS_ORDERED && !memory->orders_read;
    memory->is_unordered = out->is_unordered;
    memory->orders_read = false;
    memory->read_key = key;
    if (out->code == TC_KV_PUT || out->code == TC_KV_COMPARE_AND_SWAP) {
        out->value = value_bytes(hash, maker->value_bytes, arena);
        memory->any = true;
        memory->key = key;
        memory->hash = hash;
        if (!out->value.data)
            return TC_ELIMIT;
    }
    return out->key.data ? 0 : TC_ELIMIT;
}

uint16_t tc_operation_reader(const struct tc_cluster *cluster, uint16_t client, uint64_t timestamp,
                             const struct tc_operation_memory *memory)
{
    if (cluster->reads == TC_READS_LOCAL)
        return (uint16_t)((client + timestamp) % cluster->n);
    return cluster->reads == TC_READS_STICKY ? memory->last_answer : TC_NODE_NONE;
}

uint64_t tc_operation_read_timeout_ns(const struct tc_cluster *cluster, uint64_t timeout_ns)
{
    return cluster->view_timeout_ns / 2 < timeout_ns ? cluster->view_timeout_ns / 2 : timeout_ns;
}

/* The answers to a read and those to each earlier operation must have a correct replica in common. */
uint32_t tc_operation_answers_needed(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                                     const struct tc_operation_memory *memory)
{
    if (cluster->reads != TC_READS_QUORUM)
        return memory->is_unordered ? 1 : cluster->f + 1;
    const uint32_t given = memory->is_unordered ? cluster->read_quorum : cluster->write_quorum;
    return given ? given : tc_protocol_quorum(protocol, cluster);
}

struct tc_observation tc_operation_observe(enum tc_observation_kind kind, uint16_t client, uint64_t timestamp,
                                           const struct tc_wire_request *request)
{
    struct tc_observation o = {.kind = kind, .node = client, .peer = TC_NODE_NONE, .text = ""};
    o.client.timestamp = timestamp;
    o.client.digest.state = TC_VALUE_BYTES;
    memcpy(o.client.digest.bytes, request->digest, TC_VALUE_SIZE);
    return o;
}

void tc_operation_learn_view(const struct tc_cluster *cluster, const uint64_t *views, uint64_t *view)
{
    for (uint32_t i = 0; i < cluster->n; i++) {
        uint32_t reached = 0;
        for (uint32_t j = 0; j < cluster->n; j++)
            reached += views[j] >= views[i];
        if (reached > cluster->f && views[i] > *view)
            *view = views[i];
    }
}
