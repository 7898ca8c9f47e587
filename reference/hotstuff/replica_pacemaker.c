/* The pacemaker: entering and leaving views, and synchronising replicas that lag (PODC'19 §4.4).
 *
 * A replica enters a view only with a certificate: a quorum certificate of the previous view, or a timeout certificate
 * for the new one. When its timer expires, it requests the next view and stops voting in the current one. It also
 * requests a higher view that f+1 replicas requested. A quorum of requests for the same view forms the timeout
 * certificate. */
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

#define RESEND_DOUBLINGS 8

/* ---- sending ---- */

/* Signs the replica's share of a timeout certificate for `view`. */
static bool sign_timeout(struct hotstuff *r, uint64_t view, Wire__Envelope *share)
{
    struct tc_slice body;
    return tc_hotstuff_timeout_body(view, &r->base.arena, &body) == 0 &&
           tc_replica_envelope_packed(&r->base, HOTSTUFF__TYPE__TIMEOUT, body, 0, share);
}

static struct tc_slice new_view_frame(struct hotstuff *r, bool asking, bool helping)
{
    Hotstuff__NewView body = HOTSTUFF__NEW_VIEW__INIT;
    Wire__Envelope share, vote;
    body.view = r->base.view;
    body.justify = tc_hotstuff_certificate_message(r, &r->high);
    if (asking) {
        if (!sign_timeout(r, r->base.view, &share))
            return (struct tc_slice){NULL, 0};
        body.share = share.signature;
        if (r->chained && r->voted.view > r->high.at.view && !tc_replica_bug(&r->base, TC_BUG_VOTES_DIE)) {
            if (!tc_hotstuff_vote_sign(r, r->voted_type, &r->voted, &vote))
                return (struct tc_slice){NULL, 0};
            body.vote = tc_hotstuff_point_message(r, &r->voted);
            body.vote_signature = vote.signature;
        }
    }
    if (helping)
        body.timeout = tc_hotstuff_timeout_message(r, &r->timeout_certificate);
    if (helping || asking)
        body.decide = tc_hotstuff_certificate_message(r, &r->decided);
    return tc_replica_message(&r->base, HOTSTUFF__TYPE__NEW_VIEW, &body.base, 0);
}

void tc_hotstuff_send_status(struct hotstuff *r, uint16_t peer)
{
    if (tc_replica_may_answer(&r->base, &r->peers[peer].status_ns, r->base.cluster->view_timeout_ns / 4))
        tc_replica_send(&r->base, peer, new_view_frame(r, !r->base.active, true));
}

/* ---- changing views ---- */

void tc_hotstuff_enter(struct hotstuff *r, uint64_t view)
{
    if (view < r->base.view || (view == r->base.view && r->base.active))
        return;
    const bool was_requested = view == r->base.view;
    r->base.view = view;
    r->base.active = true;
    r->dirty = true;
    r->view_deadline_ns = TC_NEVER_NS;
    r->resend_deadline_ns = TC_NEVER_NS;
    r->resend_wait_ns = r->base.cluster->view_timeout_ns / 2;
    tc_replica_observe_view(&r->base);
    if (was_requested) /* after a timeout: the old leader may have lost the requests */
        tc_hotstuff_pending_forward(r);
    else if (!r->chained)
        tc_replica_send(&r->base, tc_replica_leader(&r->base, view), new_view_frame(r, false, false));
}

/* If a quorum requested exactly this view, makes the timeout certificate from their shares and enters the view. */
static void try_certificate(struct hotstuff *r, uint64_t view)
{
    struct certificate made = {.type = HOTSTUFF__TYPE__TIMEOUT, .at = {.view = view}};
    if (view < r->base.view || (view == r->base.view && r->base.active))
        return;
    made.shares = tc_replica_scratch(&r->base, r->base.n * sizeof *made.shares);
    if (!made.shares)
        return;
    for (uint32_t i = 0; i < r->base.n && made.count < r->base.quorum; i++) {
        if (r->peers[i].requested_view != view)
            continue;
        made.shares[made.count].signer = (uint16_t)i;
        memcpy(made.shares[made.count].signature, r->peers[i].share, TC_SIGNATURE_SIZE);
        made.count++;
    }
    if (made.count < r->base.quorum)
        return;
    tc_hotstuff_certificate_copy(r, &r->timeout_certificate, &made);
    tc_hotstuff_enter(r, view);
}

/* Adds the replica's own share. */
static bool add_own_share(struct hotstuff *r, uint64_t view)
{
    Wire__Envelope share;
    if (!sign_timeout(r, view, &share))
        return false;
    r->peers[r->base.id].requested_view = view;
    memcpy(r->peers[r->base.id].share, share.signature.data, TC_SIGNATURE_SIZE);
    return true;
}

void tc_hotstuff_resume(struct hotstuff *r)
{
    if (!r->base.active)
        (void)add_own_share(r, r->base.view);
}

static void request_view(struct hotstuff *r, uint64_t view)
{
    r->base.view = view;
    r->base.active = false;
    r->dirty = true;
    r->view_deadline_ns = TC_NEVER_NS;
    r->resend_deadline_ns = TC_NEVER_NS;
    r->resend_wait_ns = r->base.cluster->view_timeout_ns / 2;
    if (!add_own_share(r, view))
        return;
    tc_replica_observe_view(&r->base);
    tc_replica_broadcast(&r->base, new_view_frame(r, true, false));
    if (r->chained && r->voted.view > 0) {
        Wire__Envelope vote;
        if (tc_hotstuff_vote_sign(r, r->voted_type, &r->voted, &vote))
            tc_hotstuff_add_vote(r, r->base.id, r->voted_type, &r->voted, vote.signature.data);
    }
    try_certificate(r, view);
}

/* Number of replicas that requested `view` or a later one. */
static uint32_t count_requests(const struct hotstuff *r, uint64_t view)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->base.n; i++)
        count += r->peers[i].requested_view >= view;
    return count;
}

/* Requests the highest view that f+1 replicas requested: at least one of them is correct, and its timer expired. */
static void join_timeout(struct hotstuff *r)
{
    uint64_t best = 0;
    for (uint32_t i = 0; i < r->base.n; i++) {
        const uint64_t view = r->peers[i].requested_view;
        if (view > best && count_requests(r, view) > r->base.f)
            best = view;
    }
    if (best > r->base.view)
        request_view(r, best);
}

void tc_hotstuff_view_timeout(struct hotstuff *r)
{
    r->view_deadline_ns = TC_NEVER_NS;
    if (r->base.failed_views < 64)
        r->base.failed_views++;
    request_view(r, r->base.view + 1);
}

/* ---- receiving ---- */

static bool handle_share(struct hotstuff *r, uint16_t sender, const Hotstuff__NewView *body)
{
    struct tc_slice text;
    struct peer *peer = &r->peers[sender];
    if (body->share.len == 0)
        return true;
    if (body->share.len != TC_SIGNATURE_SIZE || tc_hotstuff_timeout_body(body->view, &r->base.arena, &text) != 0 ||
        !tc_hotstuff_signed(r, sender, HOTSTUFF__TYPE__TIMEOUT, text, tc_wire_slice(body->share)))
        return false;
    if (body->view > peer->requested_view) {
        peer->requested_view = body->view;
        memcpy(peer->share, body->share.data, TC_SIGNATURE_SIZE);
    }
    return true;
}

static bool handle_last_vote(struct hotstuff *r, uint16_t sender, const Hotstuff__NewView *body)
{
    struct point at;
    struct tc_slice text;
    if (!body->vote || !r->chained)
        return true;
    if (!tc_hotstuff_point_read(body->vote, &at) || at.view == 0 || at.sequence == 0 ||
        body->vote_signature.len != TC_SIGNATURE_SIZE ||
        tc_hotstuff_vote_body(at.view, at.sequence, at.digest, &r->base.arena, &text) != 0 ||
        !tc_hotstuff_signed(r, sender, HOTSTUFF__TYPE__GENERIC_VOTE, text, tc_wire_slice(body->vote_signature)))
        return false;
    tc_hotstuff_add_vote(r, sender, HOTSTUFF__TYPE__GENERIC_VOTE, &at, body->vote_signature.data);
    return true;
}

/* Handles each part independently, as a certificate is valid regardless of its sender. */
static bool handle_parts(struct hotstuff *r, uint16_t sender, const Hotstuff__NewView *body)
{
    struct certificate high, decided, timeout;
    bool good = tc_hotstuff_certificate_read(r, body->justify, tc_hotstuff_first_vote(r), true, &high);
    if (good && high.at.view > 0) {
        if (!tc_replica_bug(&r->base, TC_BUG_NEW_VIEW_IGNORED))
            tc_hotstuff_handle_certificate(r, &high);
        tc_hotstuff_enter(r, r->chained ? high.at.view + 1 : high.at.view);
    }
    if (good && body->decide && !r->chained) {
        good = tc_hotstuff_certificate_read(r, body->decide, HOTSTUFF__TYPE__COMMIT_VOTE, false, &decided);
        if (good)
            tc_hotstuff_decide(r, &decided);
    }
    if (good && body->timeout) {
        good = tc_hotstuff_timeout_read(r, body->timeout, body->timeout->view, &timeout);
        if (good && timeout.at.view > r->timeout_certificate.at.view)
            tc_hotstuff_certificate_copy(r, &r->timeout_certificate, &timeout);
        if (good)
            tc_hotstuff_enter(r, timeout.at.view);
    }
    return good && handle_share(r, sender, body) && handle_last_vote(r, sender, body);
}

void tc_hotstuff_on_new_view(struct hotstuff *r, const Wire__Envelope *envelope)
{
    const uint16_t sender = (uint16_t)envelope->sender;
    const Hotstuff__NewView *body = tc_hotstuff_body(r, envelope, &hotstuff__new_view__descriptor, "new-view message");
    if (!body)
        return;
    if (!handle_parts(r, sender, body)) {
        tc_replica_complain(&r->base, r->base.from, "bad certificate in a new-view message of node %u",
                            envelope->sender);
        return;
    }
    while (tc_replica_bug(&r->base, TC_BUG_SPAN_OVERFLOWS) && r->view_span < body->view)
        r->view_span *= 4;
    if (body->view > r->peers[sender].ready_view)
        r->peers[sender].ready_view = body->view;
    if (body->share.len > 0) {
        join_timeout(r);
        try_certificate(r, body->view);
    }
    if (body->view < r->base.view ||
        (body->view == r->base.view && r->base.active && body->share.len > 0 && r->base.view > 1))
        tc_hotstuff_send_status(r, sender);
}

/* ---- timers ---- */

/* Whether there are requests or blocks that need further views. */
static bool has_work(const struct hotstuff *r)
{
    const uint8_t *digest = r->high.at.digest;
    if (r->base.pending.first || r->target.sequence > r->executed.sequence)
        return true;
    if (r->high.at.sequence <= r->executed.sequence)
        return false;
    while (!tc_digest_same(digest, r->executed.digest)) {
        const struct block *block = tc_hotstuff_block_find(r, digest);
        if (!block || block->count > 0)
            return true;
        if (block->at.sequence <= r->executed.sequence)
            return false;
        digest = block->parent;
    }
    return false;
}

static void resend_last_message(struct hotstuff *r)
{
    if (r->sent_len == 0 || r->sent_view != r->base.view)
        return;
    const struct tc_slice frame = tc_arena_copy(&r->base.arena, (struct tc_slice){r->sent, r->sent_len});
    tc_replica_broadcast(&r->base, frame);
}

void tc_hotstuff_resend_timeout(struct hotstuff *r)
{
    const uint64_t base = r->base.cluster->view_timeout_ns / 2;
    r->resend_deadline_ns = TC_NEVER_NS;
    if (r->resend_wait_ns < base * RESEND_DOUBLINGS)
        r->resend_wait_ns *= 2;
    tc_hotstuff_chain_rules(r);
    tc_hotstuff_execute(r);
    tc_hotstuff_request_block_again(r);
    if (!r->base.active) {
        tc_replica_broadcast(&r->base, new_view_frame(r, true, true));
        return;
    }
    resend_last_message(r);
    tc_hotstuff_resend_vote(r);
    if (!r->chained)
        tc_replica_send(&r->base, tc_replica_leader(&r->base, r->base.view), new_view_frame(r, false, false));
    tc_hotstuff_pending_forward(r);
}

void tc_hotstuff_update_timers(struct hotstuff *r)
{
    const bool unfinished = !r->base.active || r->is_fetching || has_work(r);
    if (r->base.active && !unfinished)
        r->view_deadline_ns = TC_NEVER_NS;
    else if (r->view_deadline_ns == TC_NEVER_NS &&
             (r->base.active || count_requests(r, r->base.view) >= r->base.quorum))
        r->view_deadline_ns = r->base.now_ns + tc_replica_view_timeout_ns(&r->base);
    if (!unfinished)
        r->resend_deadline_ns = TC_NEVER_NS;
    else if (r->resend_deadline_ns == TC_NEVER_NS)
        r->resend_deadline_ns = r->base.now_ns + r->resend_wait_ns;
}
