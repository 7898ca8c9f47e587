#include "twin_queue.h"

#include "proxy/base/array.h"
#include "proxy/base/order.h"

#include <stdlib.h>
#include <string.h>

uint64_t tc_twin_queue_put(struct tc_twin_queue *queue, uint64_t now_ns, uint32_t to, uint16_t from,
                           struct tc_slice frame)
{
    const size_t slot = (size_t)(queue->end % TC_TWIN_QUEUE_MAX);
    if (queue->end - queue->first == TC_TWIN_QUEUE_MAX)
        return 0;
    if (!TC_RESERVE(queue->memory[slot], queue->size[slot], tc_max(frame.len, 512)))
        return 0;
    if (frame.len > 0)
        memcpy(queue->memory[slot], frame.data, frame.len);
    queue->items[slot] = (struct tc_twin_message){
        .due_ns = now_ns + TC_TWIN_LATENCY_NS, .to = to, .from = from, .frame = {queue->memory[slot], frame.len}};
    queue->end++;
    return queue->items[slot].due_ns;
}

bool tc_twin_queue_take(struct tc_twin_queue *queue, uint64_t now_ns, struct tc_twin_message *out)
{
    const struct tc_twin_message *item = &queue->items[queue->first % TC_TWIN_QUEUE_MAX];
    if (queue->first == queue->end || item->due_ns > now_ns)
        return false;
    *out = *item;
    queue->first++;
    return true;
}

void tc_twin_queue_free(struct tc_twin_queue *queue)
{
    for (size_t i = 0; i < TC_TWIN_QUEUE_MAX; i++)
        free(queue->memory[i]);
}
