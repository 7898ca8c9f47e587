/* Decisions: executing a block, and beginning the next height. */
#include "proxy/protocol/fields_alloc.h"
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

void tc_tendermint_observe_stable(struct tendermint *r)
{
    uint8_t digest[TC_VALUE_SIZE];
    tc_digest(tc_tendermint_slice(&r->snapshot), digest);
    tc_replica_observe_stable(&r->base, r->stable.height, digest);
}

/* ---- execution ---- */

static void observe_execution(struct tendermint *r, const struct tc_operation *operations, size_t count)
{
    struct tc_observation observation = {0};
    observation.executed.view = r->executed.round;
    observation.executed.sequence = r->executed.height;
    observation.executed.value.state = TC_VALUE_BYTES;
    memcpy(observation.executed.value.bytes, r->executed.block_id, TC_VALUE_SIZE);
    observation.executed.origin = r->base.replaying ? TC_EXEC_REPLAYED : TC_EXEC_EXECUTED;
    observation.executed.operations = operations;
    observation.executed.operation_count = (uint32_t)count;
    tc_replica_observe_executed(&r->base, &observation);
}

static void execute_requests(struct tendermint *r, const Wire__Envelope *envelope)
{
    const size_t count = envelope->n_requests;
    struct tc_operation *operations = tc_replica_scratch(&r->base, count * sizeof *operations);
    struct tc_slice *replies = tc_replica_scratch(&r->base, count * sizeof *replies);
    if (!operations || !replies)
        return;
    for (size_t i = 0; i < count; i++)
        tc_request_execute(&r->base, envelope->requests[i], &operations[i], &replies[i]);
    observe_execution(r, operations, count);
    for (size_t i = 0; i < count; i++)
        tc_replica_send(&r->base, operations[i].client, replies[i]);
}

/* ---- decisions ---- */

/* Keeps the decided block with its commit, for replicas that lag, and on disk. */
static void keep_decision(struct tendermint *r, const Tendermint__Block *block, const Tendermint__Commit *commit,
                          const Wire__Envelope *envelope)
{
    Tendermint__Decision body = TENDERMINT__DECISION__INIT;
    Wire__Envelope decision = WIRE__ENVELOPE__INIT;
    struct packed *kept = &r->decisions[r->height % r->base.window];
    struct tc_slice packed;
    body.height = r->height;
    body.commit = (Tendermint__Commit *)(uintptr_t)commit;
    body.block = (Tendermint__Block *)(uintptr_t)block;
    decision.type = TENDERMINT__TYPE__DECISION;
    decision.sender = r->base.id;
    decision.requests = envelope->requests;
    decision.n_requests = envelope->n_requests;
    tc_tendermint_clear(kept);
    if (tc_wire_set_body(&decision, &body.base, &r->base.arena) != 0 ||
        !tc_replica_keep_packed(&r->base, &decision, &kept->bytes, &kept->len) ||
        tc_fields_pack(&commit->base, &r->base.arena, &packed) != 0 ||
        !tc_tendermint_keep(r, &r->last_commit, packed)) {
        r->base.out_of_memory = true;
        return;
    }
    tc_tendermint_record_decision(r, tc_tendermint_slice(kept));
}

static void take_snapshot(struct tendermint *r)
{
    struct packed made;
    if (tc_store_save(r->base.store, r->executed.height, &made.bytes, &made.len) != 0) {
        r->base.out_of_memory = true;
        return;
    }
    tc_tendermint_clear(&r->snapshot);
    r->snapshot = made;
    r->stable = r->executed;
    r->stable_accused = r->accused;
    if (tc_tendermint_keep(r, &r->stable_commit, tc_tendermint_slice(&r->last_commit))) {
        tc_tendermint_record_snapshot(r);
        tc_tendermint_observe_stable(r);
    }
}

void tc_tendermint_begin_height(struct tendermint *r)
{
    r->height = r->executed.height + 1;
    r->powers = tc_tendermint_powers(r, &r->accused, r->height);
    tc_tendermint_observe_powers(r);
    r->locked = r->valid = (struct choice){.round = ROUND_NONE};
    r->resend_ns = TC_NEVER_NS;
    r->resend_wait_ns = r->base.cluster->view_timeout_ns;
    tc_tendermint_rounds_clear(r);
    tc_tendermint_start_round(r, 0);
}

void tc_tendermint_decide(struct tendermint *r, const Tendermint__Block *block, const Tendermint__Commit *commit,
                          const Wire__Envelope *envelope)
{
    keep_decision(r, block, commit, envelope);
    if (r->base.out_of_memory)
        return;
    r->executed = (struct point){.height = r->height, .round = commit->round};
    memcpy(r->executed.block_id, commit->block_id.data, TC_VALUE_SIZE);
    execute_requests(r, envelope);
    tc_tendermint_evidence_settle(r, block);
    tc_requests_prune(&r->base);
    tc_tendermint_begin_height(r);
    if (r->executed.height % r->base.interval == 0 && !r->base.replaying)
        take_snapshot(r);
}
