#include "schedule_queue.h"

#include <assert.h>
#include <stdlib.h>

#define JOBS_INDEPENDENT 16 /* up to so many jobs, the window is the same */

struct tc_queue_slot {
    enum { WAITING, OFFERED, ENDED } state;
    void *result;
};

int tc_queue_init(struct tc_queue *queue, uint64_t first, uint32_t shards, uint32_t jobs, bool has_blocks,
                  struct tc_error *err)
{
    const uint32_t size = (has_blocks ? TC_QUEUE_BLOCK_MAX : 2) * (jobs > JOBS_INDEPENDENT ? jobs : JOBS_INDEPENDENT);
    *queue = (struct tc_queue){.first = first,
                               .window = (uint64_t)size * shards,
                               .shards = shards,
                               .size = size,
                               .has_blocks = has_blocks,
                               .slots = calloc(size, sizeof *queue->slots)};
    return queue->slots ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
}

void tc_queue_free(struct tc_queue *queue, void (*release)(void *result))
{
    for (uint32_t i = 0; queue->slots && i < queue->size; i++)
        if (queue->slots[i].result)
            release(queue->slots[i].result);
    free(queue->slots);
}

static struct tc_queue_slot *find_slot(const struct tc_queue *queue, uint64_t run)
{
    assert(run >= queue->first && run - queue->first < queue->window);
    return &queue->slots[run / queue->shards % queue->size];
}

/* The first run of the next block. The first blocks are short, so that a short hunt keeps several jobs busy, and
 * reports its first findings soon. */
static uint64_t find_block_end(const struct tc_queue *queue, uint64_t run)
{
    const uint64_t place = run / queue->shards;
    const uint64_t size = !queue->has_blocks ? 1 : place < 16 ? 8 : place < 64 ? 16 : TC_QUEUE_BLOCK_MAX;
    return run + (size - place % size) * queue->shards;
}

bool tc_queue_is_waiting(const struct tc_queue *queue, uint64_t limit)
{
    for (uint64_t run = queue->first; run < limit; run += queue->shards)
        if (run - queue->first == queue->window || find_slot(queue, run)->state == WAITING)
            return true;
    return false;
}

/* Lists the waiting runs from `run` to before `end`; none if one of them is offered. */
static void list_waiting(const struct tc_queue *queue, uint64_t run, uint64_t end, struct tc_queue_offer *out)
{
    for (out->count = 0; run < end; run += queue->shards) {
        if (find_slot(queue, run)->state == OFFERED) {
            out->count = 0;
            return;
        }
        if (find_slot(queue, run)->state == WAITING)
            out->runs[out->count++] = run;
    }
}

bool tc_queue_offer(struct tc_queue *queue, uint64_t limit, struct tc_queue_offer *out)
{
    out->count = 0;
    for (uint64_t run = queue->first; run < limit && out->count == 0; run = find_block_end(queue, run)) {
        const uint64_t end = find_block_end(queue, run);
        if (end - queue->first > queue->window)
            return false;
        list_waiting(queue, run, end < limit ? end : limit, out);
    }
    for (uint32_t i = 0; i < out->count; i++)
        find_slot(queue, out->runs[i])->state = OFFERED;
    return out->count > 0;
}

void tc_queue_end(struct tc_queue *queue, uint64_t run, void *result)
{
    assert(find_slot(queue, run)->state == OFFERED);
    *find_slot(queue, run) = (struct tc_queue_slot){ENDED, result};
}

void tc_queue_return(struct tc_queue *queue, const struct tc_queue_offer *offer)
{
    for (uint32_t i = 0; i < offer->count; i++)
        if (find_slot(queue, offer->runs[i])->state == OFFERED)
            find_slot(queue, offer->runs[i])->state = WAITING;
}

bool tc_queue_take_ahead(struct tc_queue *queue, uint64_t run, void **result)
{
    struct tc_queue_slot *slot = find_slot(queue, run);
    *result = slot->result;
    slot->result = NULL;
    return slot->state == ENDED;
}

bool tc_queue_take(struct tc_queue *queue, uint64_t limit, uint64_t *run, void **result)
{
    *run = queue->first;
    if (*run >= limit || !tc_queue_take_ahead(queue, *run, result))
        return false;
    find_slot(queue, *run)->state = WAITING;
    queue->first += queue->shards;
    return true;
}

void tc_queue_pass_over(struct tc_queue *queue, uint64_t run)
{
    if (run >= queue->first && run - queue->first < queue->window && (run - queue->first) % queue->shards == 0)
        find_slot(queue, run)->state = ENDED;
}
