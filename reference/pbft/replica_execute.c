/* Execution, in the order of sequence numbers, each once (OSDI'99 §4.2, last paragraphs). */
#include "replica_internal.h"

#include <string.h>

static void observe_execution(struct pbft *r, const struct slot *slot, const struct tc_operation *operations,
                              uint32_t count)
{
    struct tc_observation observation = {0};
    observation.executed.view = slot->decided_view;
    observation.executed.sequence = slot->sequence;
    observation.executed.value.state = tc_pbft_is_null(slot->decided_digest) ? TC_VALUE_NIL : TC_VALUE_BYTES;
    memcpy(observation.executed.value.bytes, slot->decided_digest, TC_VALUE_SIZE);
    observation.executed.origin = r->base.replaying ? TC_EXEC_REPLAYED : TC_EXEC_EXECUTED;
    observation.executed.operations = operations;
    observation.executed.operation_count = count;
    tc_replica_observe_executed(&r->base, &observation);
}

/* Executes a batch; fills the observed operations and the replies. Returns how many operations were new. */
static uint32_t execute_batch(struct pbft *r, const struct batch *batch, struct tc_operation *operations,
                              struct tc_slice *replies)
{
    uint32_t fresh = 0;
    for (uint32_t i = 0; i < batch->count; i++) {
        const struct request *request = batch->requests[i];
        operations[i].client = request->client;
        operations[i].timestamp = request->timestamp;
        memcpy(operations[i].digest, request->digest, TC_VALUE_SIZE);
        tc_replica_execute(&r->base, request->operation, &operations[i], &replies[i]);
        fresh += operations[i].fresh;
    }
    return fresh;
}

static void execute_slot(struct pbft *r, struct slot *slot)
{
    const struct batch *batch = tc_pbft_slot_batch(slot, slot->decided_digest);
    uint32_t count = batch ? batch->count : 0, fresh = 0;
    struct tc_operation *operations = tc_replica_scratch(&r->base, count * sizeof *operations);
    struct tc_slice *replies = tc_replica_scratch(&r->base, count * sizeof *replies);
    if (!operations || !replies)
        return;
    if (batch)
        fresh = execute_batch(r, batch, operations, replies);
    slot->executed = true;
    r->executed = slot->sequence;
    r->base.progressed = true;
    if (fresh > 0 && r->base.active && slot->decided_view == r->base.view)
        r->base.failed_views = 0;
    if (tc_replica_bug(&r->base, TC_BUG_ANY_PROGRESS))
        r->watched_client = TC_NODE_NONE;
    observe_execution(r, slot, operations, count);
    for (uint32_t i = 0; i < count; i++) {
        tc_replica_send(&r->base, operations[i].client, replies[i]);
        tc_pbft_pending_prune(r, operations[i].client);
    }
    if (slot->sequence % r->base.interval == 0)
        tc_pbft_take_checkpoint(r);
}

void tc_pbft_execute(struct pbft *r)
{
    while (!r->base.out_of_memory) {
        struct slot *slot = tc_pbft_slot_find(r, r->executed + 1);
        if (!slot || !slot->decided || !tc_pbft_slot_has_batch(slot, slot->decided_digest))
            return;
        execute_slot(r, slot);
    }
}
