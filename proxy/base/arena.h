/* A bounded bump allocator. Everything decoded from one frame is allocated in one arena and freed with it. An arena
 * keeps its blocks over a reset, so the hot path does not call malloc. */
#ifndef TC_ARENA_H
#define TC_ARENA_H

#include "types.h"

#define TC_ARENA_ALIGNMENT 16u

struct tc_arena_block;

struct tc_arena {
    struct tc_arena_block *_first, *_current;
    uint8_t *_free;   /* first free byte of the current block; NULL without one */
    size_t _room;     /* bytes free in the current block */
    size_t _total;    /* bytes used in all blocks */
    size_t total_max; /* bytes; an allocation that would exceed it fails */
};

/* Makes an empty arena that hands out at most total_max bytes between resets. Cannot fail. */
void tc_arena_init(struct tc_arena *arena, size_t total_max);

/* Frees all blocks; every pointer into the arena becomes invalid. Safe on a zeroed arena. */
void tc_arena_free(struct tc_arena *arena);

/* Releases all allocations but keeps the blocks. O(1). */
void tc_arena_reset(struct tc_arena *arena);

/* The bytes handed out since the last reset. */
static inline size_t tc_arena_used(const struct tc_arena *arena)
{
    return arena->_total;
}

/* The slow path of tc_arena_alloc: the current block, or the arena, is full. */
void *tc_arena_alloc_block(struct tc_arena *arena, size_t size);

/* What `size` bytes count. */
static inline size_t tc_arena_rounded(size_t size)
{
    return size ? (size + TC_ARENA_ALIGNMENT - 1) & ~(size_t)(TC_ARENA_ALIGNMENT - 1) : TC_ARENA_ALIGNMENT;
}

/* size bytes, aligned to 16, not zeroed. NULL if the bound or memory is exhausted: the caller treats the input as too
 * large (TC_ELIMIT). size 0 gives a unique pointer. Inline because it is called several times for each message. */
static inline void *tc_arena_alloc(struct tc_arena *arena, size_t size)
{
    const size_t rounded = tc_arena_rounded(size);
    /* A size so large that rounding wraps is beyond any bound. */
    if (rounded < size || rounded > arena->_room || rounded > arena->total_max - arena->_total)
        return tc_arena_alloc_block(arena, size);
    void *result = arena->_free;
    arena->_free += rounded;
    arena->_room -= rounded;
    arena->_total += rounded;
    return result;
}

/* For bytes whose number is known only when they are written: the free bytes of the current block, to be written from
 * their end. tc_arena_take_end then allocates the last `size` of them, not aligned. False: the bound is exhausted. */
static inline uint8_t *tc_arena_rest(const struct tc_arena *arena, size_t *room)
{
    *room = arena->_room;
    return arena->_free;
}

static inline bool tc_arena_take_end(struct tc_arena *arena, size_t size)
{
    if (tc_arena_rounded(size) > arena->total_max - arena->_total)
        return false;
    arena->_room -= size;
    arena->_total += tc_arena_rounded(size);
    return true;
}

/* As tc_arena_alloc, zeroed. */
void *tc_arena_zalloc(struct tc_arena *arena, size_t size);

/* A copy of the slice in the arena; {NULL, 0} if it does not fit (len > 0). */
struct tc_slice tc_arena_copy(struct tc_arena *arena, struct tc_slice bytes);

#endif
