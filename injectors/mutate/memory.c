#include "memory.h"

#include "proxy/base/arena.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"

#include <stdlib.h>
#include <string.h>

#define RECENT  32  /* the copies of a broadcast arrive among at most this many messages */
#define BUCKETS 256 /* hash buckets by key: each links its messages from the newest to the oldest */
/* Bytes of a slot's first buffer. A larger one doubles, and the previous one stays allocated. */
#define FRAME_FIRST 128
#define ARENA_MAX   (2 * (size_t)TC_MEMORY_MAX * TC_MEMORY_FRAME_MAX)

struct tc_memory {
    uint64_t newest[BUCKETS];      /* number of the newest item; 0: none */
    uint64_t older[TC_MEMORY_MAX]; /* number of the next older item in the bucket */
    struct tc_memory_item items[TC_MEMORY_MAX];
    uint8_t *memory[TC_MEMORY_MAX]; /* buffers of the frames, in the arena; reused by later items */
    size_t size[TC_MEMORY_MAX];
    uint64_t count; /* total number of items */
    struct tc_arena arena;
};

struct tc_memory *tc_memory_new(void)
{
    struct tc_memory *delivered =
        malloc(sizeof *delivered); /* allocated once a run: zero only what is read before it is written */
    if (!delivered)
        return NULL;
    memset(delivered->newest, 0, sizeof delivered->newest);
    memset(delivered->memory, 0, sizeof delivered->memory);
    memset(delivered->size, 0, sizeof delivered->size);
    delivered->count = 0;
    tc_arena_init(&delivered->arena, ARENA_MAX);
    return delivered;
}

void tc_memory_free(struct tc_memory *delivered)
{
    if (delivered)
        tc_arena_free(&delivered->arena);
    free(delivered);
}

static size_t find_slot(uint64_t number)
{
    return (size_t)((number - 1) % TC_MEMORY_MAX);
}

static struct tc_memory_item *find_recent(struct tc_memory *delivered, const struct tc_message *m)
{
    const uint64_t before = delivered->count > RECENT ? delivered->count - RECENT : 0;
    uint64_t number = delivered->newest[m->key % BUCKETS];
    for (; number > before; number = delivered->older[find_slot(number)]) {
        struct tc_memory_item *item = &delivered->items[find_slot(number)];
        if (item->key == m->key && item->from == m->from && item->frame.len == m->frame.len &&
            memcmp(item->frame.data, m->frame.data, m->frame.len) == 0)
            return item;
    }
    return NULL;
}

static bool reserve_frame(struct tc_memory *delivered, size_t slot, size_t len)
{
    if (delivered->size[slot] >= len)
        return true;
    size_t size = FRAME_FIRST;
    while (size < len)
        size *= 2;
    uint8_t *memory = tc_arena_alloc(&delivered->arena, size);
    if (!memory)
        return false;
    delivered->memory[slot] = memory;
    delivered->size[slot] = size;
    return true;
}

void tc_memory_add(struct tc_memory *delivered, const struct tc_message *m)
{
    if (!m->decoded || m->statement_count == 0 || m->frame.len == 0 || m->frame.len > TC_MEMORY_FRAME_MAX)
        return;
    struct tc_memory_item *item = find_recent(delivered, m);
    if (item) {
        tc_nodeset_add(&item->receivers, m->to);
        return;
    }
    const size_t slot = find_slot(delivered->count + 1);
    uint64_t *newest = &delivered->newest[m->key % BUCKETS];
    if (!reserve_frame(delivered, slot, m->frame.len))
        return;
    const struct tc_statement *s = m->statements;
    memcpy(delivered->memory[slot], m->frame.data, m->frame.len);
    delivered->items[slot] = (struct tc_memory_item){.key = m->key,
                                                     .number = ++delivered->count,
                                                     .view = s->has_view ? s->view : 0,
                                                     .sequence = s->has_sequence ? s->sequence : 0,
                                                     .value = s->value,
                                                     .frame = {delivered->memory[slot], m->frame.len},
                                                     .from = m->from,
                                                     .signer = s->signer,
                                                     .kind = s->kind,
                                                     .type = s->type};
    tc_nodeset_add(&delivered->items[slot].receivers, m->to);
    delivered->older[slot] = *newest;
    *newest = delivered->count;
}

size_t tc_memory_count(const struct tc_memory *delivered)
{
    return delivered->count < TC_MEMORY_MAX ? (size_t)delivered->count : TC_MEMORY_MAX;
}

const struct tc_memory_item *tc_memory_get(const struct tc_memory *delivered, size_t index)
{
    const size_t count = tc_memory_count(delivered);
    return index < count ? &delivered->items[(delivered->count - count + index) % TC_MEMORY_MAX] : NULL;
}

/* Chooses one of the matching messages by `hash`. */
static const struct tc_memory_item *choose_item(const struct tc_memory *delivered, uint32_t kinds, int type,
                                                uint16_t signer, uint64_t hash)
{
    const struct tc_memory_item *found[TC_MEMORY_MAX];
    size_t count = 0;
    for (size_t i = 0; i < tc_memory_count(delivered); i++) {
        const struct tc_memory_item *item = tc_memory_get(delivered, i);
        if ((kinds >> item->kind & 1u) && (type < 0 || item->type == type) &&
            (signer == TC_NODE_NONE || item->signer == signer))
            found[count++] = item;
    }
    return count > 0 ? found[tc_random_below(hash, count)] : NULL;
}

const struct tc_memory_item *tc_memory_pick(const struct tc_memory *delivered, uint8_t type, uint16_t signer,
                                            uint64_t hash)
{
    return choose_item(delivered, UINT32_MAX, type, signer, hash);
}

const struct tc_memory_item *tc_memory_pick_kind(const struct tc_memory *delivered, uint32_t kinds, uint64_t hash)
{
    return choose_item(delivered, kinds, -1, TC_NODE_NONE, hash);
}
