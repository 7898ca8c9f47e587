/* Decides which blocks of the window are kept. The most recent ones always are, because a finding may still come. Of
 * the others the one with the least product of its worth and the gap that it would leave is given up: what is equally
 * important is thereby spread evenly over the run.
 *
 * reference/manual/formats.md has the number of blocks, and the order of their worth. */
#include "proxy/base/nodeset.h"
#include "window_parts.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define RECORDS_MAX      160000u /* of all blocks, unless BLOCKS_MIN of them have more */
#define BLOCKS_MIN       16u
#define BYTES_PER_RECORD 96u
#define BYTES_SPARE      (16u << 10) /* the largest frame fits into any block */
#define GAP_WEIGHT_MAX   16.0        /* so that no gap outweighs the attack's start or the finding */

static uint32_t block_capacity(const struct tc_window *w)
{
    const uint32_t square = w->replica_count * w->replica_count;
    return square > TC_WINDOW_BLOCK_MIN ? square : TC_WINDOW_BLOCK_MIN;
}

static uint32_t block_limit(const struct tc_window *w)
{
    const uint32_t count = RECORDS_MAX / block_capacity(w);
    return count < BLOCKS_MIN ? BLOCKS_MIN : count > TC_WINDOW_BLOCKS_MAX ? TC_WINDOW_BLOCKS_MAX : count;
}

/* False: out of memory, and the block is unchanged. */
static bool allocate_block(struct tc_window_block *block, uint32_t capacity)
{
    const uint32_t bytes_size = (capacity * BYTES_PER_RECORD + BYTES_SPARE + 63) / 64 * 64;
    struct tc_window_record *records = aligned_alloc(TC_WINDOW_RECORD_SIZE, capacity * sizeof *records + bytes_size);
    if (!records)
        return false;
    free(block->records);
    *block = (struct tc_window_block){
        .records = records, .bytes = (uint8_t *)(records + capacity), .capacity = capacity, .bytes_size = bytes_size};
    return true;
}

/* The worth of a block that is `distance` blocks from an anchor: it falls to nothing beyond `reach`. */
static uint32_t fade_worth(uint32_t worth, uint64_t distance, uint32_t reach)
{
    return distance <= reach ? worth * (uint32_t)(1 + 32 * (reach - distance) / reach) : 0;
}

static void raise_block(struct tc_window_block *block, uint32_t worth)
{
    block->worth = worth > block->worth ? worth : block->worth;
}

/* Removes the block that explains least, none of the last `spared`, and returns it. */
static struct tc_window_block take_least(struct tc_window_blocks *blocks, uint32_t spared)
{
    assert(spared > 0 && blocks->count > spared);
    struct tc_window_block *items = blocks->items;
    const double usual_gap = (double)(items[blocks->count - 1].serial + 1) / blocks->count;
    double least = 0;
    uint32_t chosen = 0;
    for (uint32_t i = 0; i < blocks->count - spared; i++) {
        const double gap = (double)(items[i + 1].serial - (i > 0 ? items[i - 1].serial : 0)) / usual_gap;
        const bool is_spread = items[i].worth < TC_WINDOW_ATTACK && gap < GAP_WEIGHT_MAX; /* others stay together */
        const double cost = items[i].worth * (1 + (is_spread ? gap : GAP_WEIGHT_MAX));
        if (i == 0 || cost < least) {
            least = cost;
            chosen = i;
        }
    }
    const struct tc_window_block taken = items[chosen];
    memmove(&items[chosen], &items[chosen + 1], (--blocks->count - chosen) * sizeof *items);
    return taken;
}

void tc_window_raise(struct tc_window *w, enum tc_window_worth worth)
{
    const uint64_t serial = w->last->serial;
    const uint32_t reach = worth == TC_WINDOW_FINDING ? block_limit(w) / 3 : 1;
    if (worth == TC_WINDOW_EVENT && w->event_serial == serial)
        return;
    *(worth == TC_WINDOW_FINDING  ? &w->finding_serial
      : worth == TC_WINDOW_ATTACK ? &w->attack_serial
                                  : &w->event_serial) = serial;
    for (uint32_t i = w->blocks.count; i-- > 0 && serial - w->blocks.items[i].serial <= reach;) {
        struct tc_window_block *block = &w->blocks.items[i];
        raise_block(block, worth == TC_WINDOW_EVENT ? worth : fade_worth(worth, serial - block->serial, reach));
    }
}

/* The worth that a new block has from what happened shortly before it. */
static void inherit_worth(const struct tc_window *w, struct tc_window_block *block)
{
    const uint32_t limit = block_limit(w);
    block->worth = w->event_serial + 1 == block->serial ? TC_WINDOW_EVENT : TC_WINDOW_PLAIN;
    if (w->attack_serial != TC_NEVER_NS)
        raise_block(block, fade_worth(TC_WINDOW_ATTACK, block->serial - w->attack_serial, limit / 8));
    if (w->finding_serial != TC_NEVER_NS)
        raise_block(block, fade_worth(TC_WINDOW_FINDING, block->serial - w->finding_serial, limit / 12));
}

/* A new block, or one that is given up. */
static struct tc_window_block obtain_block(struct tc_window *w)
{
    const uint32_t limit = block_limit(w), capacity = block_capacity(w);
    const uint32_t spared = w->finding_serial == TC_NEVER_NS ? limit / 3 : limit / 12;
    struct tc_window_block block = {0};
    while (w->blocks.count >= limit) {
        free(block.records);
        block = take_least(&w->blocks, spared);
    }
    if (block.capacity == capacity || allocate_block(&block, capacity) || block.records)
        return block;
    return w->blocks.count > 1 ? take_least(&w->blocks, 1) : w->blocks.items[--w->blocks.count];
}

void tc_window_turn(struct tc_window *w)
{
    const uint64_t serial = w->last->serial + 1;
    if (w->blocks.count > 1 && !tc_nodeset_equal(&w->last->executing, &w->last[-1].executing))
        tc_window_raise(w, TC_WINDOW_EVENT);
    const struct tc_window_block old = obtain_block(w);
    w->last = &w->blocks.items[w->blocks.count++];
    *w->last = (struct tc_window_block){.records = old.records,
                                        .bytes = old.bytes,
                                        .capacity = old.capacity,
                                        .bytes_size = old.bytes_size,
                                        .serial = serial};
    inherit_worth(w, w->last);
    memset(w->recent, 0, sizeof w->recent);
}

int tc_window_begin_blocks(struct tc_window *w)
{
    w->attack_serial = w->finding_serial = w->event_serial = TC_NEVER_NS;
    w->last = w->blocks.items;
    if (!allocate_block(w->last, TC_WINDOW_BLOCK_MIN))
        return TC_EMEMORY;
    w->last->worth = TC_WINDOW_PLAIN;
    w->blocks.count = 1;
    return 0;
}

void tc_window_select(const struct tc_window *w, enum tc_window_detail detail, struct tc_window_blocks *out)
{
    const uint32_t limit = detail == TC_WINDOW_BRIEF ? 3 : block_limit(w) / 3;
    *out = w->blocks;
    while (detail != TC_WINDOW_ALL && out->count > limit)
        (void)take_least(out, detail == TC_WINDOW_BRIEF ? 1 : 2);
}
