/* The leader's messages: proposals and, in the basic protocol, announcements of certificates. */
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

/* Broadcasts a message and stores it for retransmission. */
static void broadcast_and_store(struct hotstuff *r, uint32_t type, struct tc_slice frame)
{
    uint8_t *kept = frame.len > 0 ? tc_replica_alloc(&r->base, frame.len) : NULL;
    if (!kept)
        return;
    memcpy(kept, frame.data, frame.len);
    free(r->sent);
    r->sent = kept;
    r->sent_len = frame.len;
    r->sent_view = r->base.view;
    tc_replica_broadcast(&r->base, frame);
}

/* Whether the leader has what a proposal needs. Chained: a certificate of the previous view, or a timeout certificate.
 * Basic: also new-view messages of a quorum, as another replica may be locked on a higher prepareQC (PODC'19 §4.2). */
static bool can_propose(const struct hotstuff *r)
{
    if (!r->base.started || !r->base.active || r->base.out_of_memory || r->proposed_view >= r->base.view ||
        tc_replica_leader(&r->base, r->base.view) != r->base.id || r->voted.view >= r->base.view)
        return false;
    const bool follows = r->high.at.view + 1 == r->base.view;
    const bool given_up = r->timeout_certificate.at.view == r->base.view;
    if (!follows && !given_up)
        return false;
    if (r->chained || r->base.view == 1)
        return true;
    uint32_t ready = 1;
    for (uint32_t i = 0; i < r->base.n; i++)
        ready += i != r->base.id && r->peers[i].ready_view == r->base.view;
    return ready >= r->base.quorum;
}

/* Chained: whether other replicas need further blocks to commit. Only the leader that makes a block's commit
 * certificate has it; the others receive it with the next proposal. They have committed everything only if the chain
 * contains three blocks of consecutive views plus a block that carries the certificate of the highest of them (PODC'19
 * §5), and all blocks above the lowest are empty. Until then leaders propose empty blocks, even if they have executed
 * everything themselves. */
static bool is_block_awaited(const struct hotstuff *r)
{
    const struct block *block = r->chained ? tc_hotstuff_block_find(r, r->high.at.digest) : NULL;
    for (uint32_t links = 0, above = 0; block && links < 2; above++) {
        const struct block *below = tc_hotstuff_block_find(r, block->parent);
        if (block->count > 0 ||
            (!below && block->at.sequence > 1)) /* the parent was pruned here; other replicas may still need it */
            return true;
        links = above > 0 && below && below->at.view + 1 == block->at.view ? links + 1 : 0;
        block = below;
    }
    return false;
}

static void propose_block(struct hotstuff *r, Wire__Envelope **requests, size_t count)
{
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    struct point at = {.view = r->base.view, .sequence = r->high.at.sequence + 1};
    const uint32_t type = r->chained ? HOTSTUFF__TYPE__GENERIC : HOTSTUFF__TYPE__PREPARE;
    envelope.requests = requests;
    envelope.n_requests = count;
    if (tc_hotstuff_envelope_digest(&envelope, at.view, at.sequence, r->high.at.digest, &r->base.arena, at.digest) !=
        0) {
        r->base.out_of_memory = true;
        return;
    }
    const bool follows = r->high.at.view + 1 == r->base.view;
    Hotstuff__Proposal body = HOTSTUFF__PROPOSAL__INIT;
    body.view = at.view;
    body.sequence = at.sequence;
    body.digest = tc_wire_binary((struct tc_slice){at.digest, TC_VALUE_SIZE});
    body.parent = tc_wire_binary((struct tc_slice){r->high.at.digest, TC_VALUE_SIZE});
    body.justify = tc_hotstuff_certificate_message(r, &r->high);
    if (!follows)
        body.timeout = tc_hotstuff_timeout_message(r, &r->timeout_certificate);
    if (!tc_replica_envelope(&r->base, type, &body.base, 0, &envelope))
        return;
    envelope.requests = requests;
    envelope.n_requests = count;
    const struct block *block = tc_hotstuff_block_add(r, &at, r->high.at.digest, &envelope);
    if (!block)
        return;
    r->proposed_view = r->base.view;
    r->dirty = true;
    broadcast_and_store(r, type, tc_replica_frame(&r->base, &envelope));
    tc_hotstuff_vote_block(r, block, &r->high);
}

void tc_hotstuff_propose(struct hotstuff *r)
{
    /* The leader's own vote may complete the certificate. If it also leads the next view (n = 1, or a dictated leader),
     * it can propose again at once. */
    for (uint32_t rounds = 0; rounds < 8 && can_propose(r); rounds++) {
        Wire__Envelope **requests;
        size_t count;
        bool unfinished;
        if (!tc_hotstuff_collect_requests(r, &r->high, &requests, &count, &unfinished) ||
            (count == 0 && !unfinished && !is_block_awaited(r)))
            return;
        propose_block(r, requests, count);
    }
}

void tc_hotstuff_announce(struct hotstuff *r, uint32_t type, const struct certificate *certificate)
{
    Hotstuff__Announcement body = HOTSTUFF__ANNOUNCEMENT__INIT;
    body.view = certificate->at.view;
    body.sequence = certificate->at.sequence;
    body.digest = tc_wire_binary((struct tc_slice){certificate->at.digest, TC_VALUE_SIZE});
    body.justify = tc_hotstuff_certificate_message(r, certificate);
    broadcast_and_store(r, type, tc_replica_message(&r->base, type, &body.base, 0));
}
