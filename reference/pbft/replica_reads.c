/* Reads without consensus (OSDI'99 §5.1), and what keeps them live. Their clients need the answers of a quorum, so
 * every correct replica must learn each decision, even if the primary leaves it out (Berger, Reiser, Bessani, SRDS'21).
 *
 * 'turncoat help reads' describes the modes that the cluster's `reads` selects. */
#include "replica_internal.h"

bool tc_pbft_answer_read(struct pbft *r, const struct request *request)
{
    Wire__Reply body = WIRE__REPLY__INIT;
    struct tc_kv_operation operation;
    struct tc_slice result;
    if (r->base.cluster->reads == TC_READS_ORDERED ||
        tc_store_operation_read(NULL, request->operation, &operation) != 0 || !operation.is_unordered ||
        operation.code != TC_KV_GET)
        return false;
    if (tc_store_get(r->base.store, operation.key, &r->base.arena, &result) != 0)
        return true; /* without enough answers the client has it ordered */
    body.view = r->base.view;
    body.timestamp = request->timestamp;
    body.client = request->client;
    body.result = tc_wire_binary(result);
    tc_replica_send(&r->base, request->client,
                    tc_replica_message(&r->base, WIRE__TYPE__REPLY, &body.base, request->client));
    return true;
}

/* A replica that has left the view alone sends no commit, so those that the correct replicas repeat are no quorum. */
size_t tc_pbft_forward_commits(struct pbft *r, const struct slot *slot, uint32_t to)
{
    const struct tc_cluster *cluster = r->base.cluster;
    size_t bytes = 0;
    if (cluster->reads != TC_READS_QUORUM || cluster->withholds_decisions || !slot->committed)
        return 0;
    for (uint32_t i = 0; i < r->base.n; i++) {
        const struct vote *vote = &slot->commits[i];
        Wire__Envelope envelope;
        if (i == r->base.id || i == to || !vote->present || vote->view != slot->view)
            continue;
        tc_pbft_text_envelope(&vote->text, PBFT__TYPE__COMMIT, &envelope);
        const struct tc_slice frame = tc_replica_frame(&r->base, &envelope);
        tc_replica_send(&r->base, to, frame);
        bytes += frame.len;
    }
    return bytes;
}

/* Snapshots always hold the last replies. The unrepaired protocol's do not, so the replica must not use them. */
void tc_pbft_note_skipped(struct pbft *r, const struct tc_store *store)
{
    for (uint32_t i = 0; r->base.cluster->withholds_decisions && i < r->base.cluster->client_count; i++) {
        const uint64_t last = tc_store_last(store, TC_CLIENT_FIRST + i);
        if (last > tc_store_last(r->base.store, TC_CLIENT_FIRST + i))
            r->skipped[i] = last;
    }
}
