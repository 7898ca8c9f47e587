/* Pending requests: leaders propose those that no block has yet, other replicas forward them. */
#include "replica_internal.h"

#define AGE_MAX 16

/* The leader that can still propose a request: that of the current view or, if the replica voted in this view already,
 * of the next one. If that view is over on arrival, the receiver forwards the request again. */
static uint16_t find_receiver(const struct hotstuff *r)
{
    const bool voted = r->chained && r->voted.view == r->base.view;
    return tc_replica_leader(&r->base, voted ? r->base.view + 1 : r->base.view);
}

void tc_hotstuff_pending_forward(struct hotstuff *r)
{
    tc_requests_forward(&r->base, find_receiver(r));
}

void tc_hotstuff_on_request(struct hotstuff *r, const Wire__Envelope *envelope)
{
    const struct tc_kept_request *request = tc_request_receive(&r->base, envelope);
    if (request)
        tc_request_forward(&r->base, request, find_receiver(r));
}

/* Marks the pending requests that are in blocks from `digest` down to the executed one (excluded). */
static bool mark_proposed(struct hotstuff *r, const uint8_t *digest, bool *unfinished)
{
    r->mark++;
    while (!tc_digest_same(digest, r->executed.digest)) {
        const struct block *block = tc_hotstuff_block_find(r, digest);
        if (!block && r->high.at.sequence > r->executed.sequence)
            tc_hotstuff_request_block(r, digest);
        if (!block || block->at.sequence <= r->executed.sequence)
            return false;
        for (uint32_t i = 0; i < block->count; i++) {
            struct tc_kept_request *request = tc_request_find(&r->base, &block->ids[i]);
            if (request)
                request->mark = r->mark;
            *unfinished = true;
        }
        digest = block->parent;
    }
    return true;
}

/* Seeded bug: also marks requests whose timestamp is far behind that of another client. */
static void mark_aged(struct hotstuff *r)
{
    for (struct tc_pending *at = r->base.pending.first; at; at = at->next)
        for (uint32_t i = 0; i < r->base.cluster->client_count; i++)
            if (tc_store_last(r->base.store, (uint16_t)(TC_CLIENT_FIRST + i)) > at->timestamp + AGE_MAX)
                ((struct tc_kept_request *)at)->mark = r->mark;
}

bool tc_hotstuff_collect_requests(struct hotstuff *r, const struct certificate *parent, Wire__Envelope ***requests,
                                  size_t *count, bool *unfinished)
{
    *unfinished = false;
    if (!mark_proposed(r, parent->at.digest, unfinished))
        return false;
    if (tc_replica_bug(&r->base, TC_BUG_REQUEST_AGES))
        mark_aged(r);
    return tc_requests_collect(&r->base, r->mark, requests, count);
}
