/* The blocks that one simulated replica has allocated: their sum measures its memory, and they can be freed after it
 * has crashed. The replicas' code includes heap_calls.h, which makes its calls of malloc and free those below. */
#ifndef TC_REPLICA_HEAP_H
#define TC_REPLICA_HEAP_H

#include "proxy/base/types.h"

#define TC_HEAP_BYTES_MAX ((size_t)1 << 30) /* of one replica; beyond it allocations fail */

struct tc_heap_block {
    void *start; /* NULL: a free entry */
    size_t size;
};

/* Zeroed: empty. */
struct tc_heap {
    size_t bytes;                  /* as requested, so the same in every build */
    bool is_frozen;                /* the replica's pointers cannot be trusted: tc_heap_free does nothing */
    struct tc_heap_block *_blocks; /* open addressing */
    size_t _size, _used;
};

/* Selects the heap of this thread's next calls. NULL, as at the start: they are those of the C library. */
void tc_heap_select(struct tc_heap *heap);

/* Whether this thread is inside one of the calls, which a signal handler must then not jump out of. */
bool tc_heap_is_busy(void);

/* As in the C library. To free or resize what is no block of the selected heap calls abort. */
void *tc_heap_malloc(size_t size);
void *tc_heap_calloc(size_t count, size_t size);
void *tc_heap_realloc(void *start, size_t size);
void tc_heap_free(void *start);

/* Empties the heap. `frees_blocks`: false leaves the remaining blocks allocated, for a leak checker to report. */
void tc_heap_clear(struct tc_heap *heap, bool frees_blocks);

#endif
