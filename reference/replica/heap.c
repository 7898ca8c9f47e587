#include "heap.h"

#include <stdlib.h>
#include <string.h>

#define SIZE_FIRST 256

/* initial-exec: no call of the dynamic linker, which a signal handler must not make. */
static _Thread_local __attribute__((tls_model("initial-exec"))) struct {
    struct tc_heap *heap;
    volatile bool is_busy;
} current;

void tc_heap_select(struct tc_heap *heap)
{
    current.heap = heap;
    current.is_busy = false;
}

bool tc_heap_is_busy(void)
{
    return current.is_busy;
}

static size_t find_home(const struct tc_heap *heap, const void *start)
{
    return (size_t)((uint64_t)(uintptr_t)start * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (heap->_size - 1);
}

/* The entry of the block, or the free one where it belongs. */
static struct tc_heap_block *find_entry(const struct tc_heap *heap, const void *start)
{
    size_t at = find_home(heap, start);
    while (heap->_blocks[at].start && heap->_blocks[at].start != start)
        at = (at + 1) & (heap->_size - 1);
    return &heap->_blocks[at];
}

static bool reserve_entry(struct tc_heap *heap)
{
    if (2 * (heap->_used + 1) <= heap->_size)
        return true;
    struct tc_heap_block *const before = heap->_blocks;
    const size_t size_before = heap->_size, size = size_before ? 2 * size_before : SIZE_FIRST;
    struct tc_heap_block *blocks = calloc(size, sizeof *blocks);
    if (!blocks)
        return false;
    heap->_blocks = blocks;
    heap->_size = size;
    for (size_t i = 0; i < size_before; i++)
        if (before[i].start)
            *find_entry(heap, before[i].start) = before[i];
    free(before);
    return true;
}

static struct tc_heap_block *find_block(const struct tc_heap *heap, const void *start)
{
    struct tc_heap_block *entry = heap->_size > 0 ? find_entry(heap, start) : NULL;
    if (!entry || !entry->start)
        abort(); /* it was freed before, or never allocated */
    return entry;
}

/* Moves later entries into the gap, so that a search does not stop before them. */
static void remove_entry(struct tc_heap *heap, const struct tc_heap_block *entry)
{
    const size_t mask = heap->_size - 1;
    size_t gap = (size_t)(entry - heap->_blocks);
    heap->bytes -= entry->size;
    heap->_used--;
    for (size_t at = (gap + 1) & mask; heap->_blocks[at].start; at = (at + 1) & mask) {
        if (((at - find_home(heap, heap->_blocks[at].start)) & mask) < ((at - gap) & mask))
            continue;
        heap->_blocks[gap] = heap->_blocks[at];
        gap = at;
    }
    heap->_blocks[gap].start = NULL;
}

static void *allocate(size_t size, bool is_zeroed)
{
    struct tc_heap *heap = current.heap;
    void *start = NULL;
    current.is_busy = true;
    if (!heap || (size <= TC_HEAP_BYTES_MAX - heap->bytes && reserve_entry(heap)))
        start = is_zeroed ? calloc(1, size > 0 ? size : 1) : malloc(size > 0 ? size : 1);
    if (heap && start) {
        *find_entry(heap, start) = (struct tc_heap_block){start, size};
        heap->bytes += size;
        heap->_used++;
    }
    current.is_busy = false;
    return start;
}

void *tc_heap_malloc(size_t size)
{
    return allocate(size, false);
}

void *tc_heap_calloc(size_t count, size_t size)
{
    return size > 0 && count > SIZE_MAX / size ? NULL : allocate(count * size, true);
}

void *tc_heap_realloc(void *start, size_t size)
{
    if (!current.heap)
        return realloc(start, size);
    const size_t before = start ? find_block(current.heap, start)->size : 0;
    void *moved = allocate(size, false);
    if (moved && start) {
        memcpy(moved, start, before < size ? before : size);
        tc_heap_free(start);
    }
    return moved;
}

void tc_heap_free(void *start)
{
    struct tc_heap *heap = current.heap;
    if (!start || (heap && heap->is_frozen))
        return;
    current.is_busy = true;
    if (heap)
        remove_entry(heap, find_block(heap, start));
    free(start);
    current.is_busy = false;
}

void tc_heap_clear(struct tc_heap *heap, bool frees_blocks)
{
    for (size_t i = 0; frees_blocks && heap->_used > 0 && i < heap->_size; i++)
        free(heap->_blocks[i].start);
    free(heap->_blocks);
    *heap = (struct tc_heap){0};
}
