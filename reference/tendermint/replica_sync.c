/* Replicas that lag. Each says in a status where it is, with the votes that it has. A peer answers with what is missing
 * there: the proposal of its round, decided blocks with their commits or, where those are forgotten, a whole state. A
 * state counts once more replicas sent the same one than can be faulty. */
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

/* ---- messages of other heights ---- */

static void keep_early(struct tendermint *r, uint64_t height, const Wire__Envelope *envelope)
{
    struct early *early = r->base.from < r->base.n ? r->peers[r->base.from].early : NULL;
    size_t bytes = 0;
    for (uint32_t i = 0; early && i < EARLY_MAX; i++)
        bytes += early[i].frame.len;
    for (uint32_t i = 0; early && i < EARLY_MAX; i++) {
        if (early[i].frame.len > 0)
            continue;
        const struct tc_slice frame = tc_replica_frame(&r->base, envelope);
        if (frame.len > 0 && bytes + frame.len <= EARLY_BYTES_MAX && tc_tendermint_keep(r, &early[i].frame, frame))
            early[i].height = height;
        return;
    }
}

struct tc_slice tc_tendermint_take_early(struct tendermint *r)
{
    for (uint32_t i = 0; i < r->base.n * EARLY_MAX; i++) {
        struct early *early = &r->peers[i / EARLY_MAX].early[i % EARLY_MAX];
        if (early->frame.len == 0 || early->height > r->height)
            continue;
        const bool is_current = early->height == r->height;
        const struct tc_slice frame = tc_arena_copy(&r->base.arena, tc_tendermint_slice(&early->frame));
        tc_tendermint_clear(&early->frame);
        if (is_current && frame.data) {
            r->base.from = (uint16_t)(i / EARLY_MAX);
            return frame;
        }
    }
    return (struct tc_slice){NULL, 0};
}

bool tc_tendermint_is_behind(const struct tendermint *r)
{
    struct tc_nodeset ahead = {{0}};
    for (uint32_t i = 0; i < r->base.n; i++)
        if (r->peers[i].height > r->height)
            tc_nodeset_add(&ahead, i);
    return tc_tendermint_has_correct(r, &ahead);
}

bool tc_tendermint_is_current(struct tendermint *r, uint64_t height, const Wire__Envelope *envelope)
{
    if (envelope->sender < r->base.n && height > r->peers[envelope->sender].height)
        r->peers[envelope->sender].height = height;
    if (height == r->height + 1)
        keep_early(r, height, envelope);
    else if (height > r->height && tc_tendermint_bug(r, TC_BUG_EARLY_KEPT))
        tc_replica_hoard(&r->base, envelope);
    if (height > r->height && (height > r->height + 1 || !tc_tendermint_has_work(r)) && r->base.from < r->base.n)
        tc_tendermint_send_status(r, r->base.from);
    return height == r->height;
}

/* ---- status ---- */

/* The votes that a peer may need: those of the last rounds, the proof of the valid block, and those that decide. */
static bool is_useful(struct tendermint *r, const struct round *round)
{
    const uint32_t now = tc_tendermint_round(r);
    return round->used && (round->number + 1 >= now || (int32_t)round->number == r->valid.round ||
                           tc_tendermint_chosen(r, round, TENDERMINT__TYPE__PRECOMMIT) != NULL);
}

/* Where a quorum chose a block, only the votes for it: together they are a proof, which others of the same replicas
 * could displace at the receiver. */
static void put_votes(struct tendermint *r, Tendermint__Status *body, const struct round *round)
{
    const uint8_t *chosen[] = {tc_tendermint_chosen(r, round, TENDERMINT__TYPE__PREVOTE),
                               tc_tendermint_chosen(r, round, TENDERMINT__TYPE__PRECOMMIT)};
    for (uint32_t i = 0; i < 4 * r->base.n; i++) {
        const struct vote *vote = &round->votes[i / 2].items[i % 2];
        const bool is_prevote = i / 2 < r->base.n;
        const uint32_t type = is_prevote ? TENDERMINT__TYPE__PREVOTE : TENDERMINT__TYPE__PRECOMMIT;
        const uint8_t *block_id = chosen[is_prevote ? 0 : 1];
        if (vote->state == VOTE_NONE ||
            (block_id && (vote->state != VOTE_BLOCK || !tc_digest_same(vote->block_id, block_id))))
            continue;
        Tendermint__SignedVote *made =
            tc_tendermint_vote_message(r, type, (uint16_t)(i / 2 % r->base.n), r->height, round->number, vote);
        if (made)
            body->votes[body->n_votes++] = made;
    }
}

void tc_tendermint_send_status(struct tendermint *r, uint16_t to)
{
    Tendermint__Status body = TENDERMINT__STATUS__INIT;
    const struct round *round = tc_tendermint_round_find(r, tc_tendermint_round(r));
    size_t count = 0;
    if (to != TC_NODE_NONE &&
        (to >= r->base.n || to == r->base.id ||
         !tc_replica_may_answer(&r->base, &r->peers[to].status_ns, r->base.cluster->view_timeout_ns / 8)))
        return;
    for (uint32_t i = 0; i < ROUND_SLOTS; i++)
        count += is_useful(r, &r->rounds[i]);
    body.height = r->height;
    body.round = tc_tendermint_round(r);
    body.has_proposal = round && round->proposals;
    body.votes = tc_replica_scratch(&r->base, 4 * count * r->base.n * sizeof *body.votes);
    for (uint32_t i = 0; body.votes && i < ROUND_SLOTS; i++)
        if (is_useful(r, &r->rounds[i]))
            put_votes(r, &body, &r->rounds[i]);
    tc_replica_send(&r->base, to, tc_replica_message(&r->base, TENDERMINT__TYPE__STATUS, &body.base, 0));
}

/* ---- answers ---- */

static size_t send_decision(struct tendermint *r, uint16_t to, uint64_t height)
{
    const struct packed *kept = &r->decisions[height % r->base.window];
    Wire__Envelope *envelope = tc_replica_read_packed(&r->base, tc_tendermint_slice(kept));
    if (envelope && tc_wire_seal(&r->base.env, envelope, 0, &r->base.arena) == 0)
        tc_replica_send(&r->base, to, tc_replica_frame(&r->base, envelope));
    return kept->len;
}

/* Decisions are kept for `window` heights, and after a restart from the last snapshot on. */
static bool has_decision(const struct tendermint *r, uint64_t height)
{
    return height <= r->executed.height && height + r->base.window > r->executed.height &&
           r->decisions[height % r->base.window].len > 0;
}

static void send_state(struct tendermint *r, uint16_t to)
{
    Tendermint__State body;
    tc_tendermint_state_message(r, &body);
    tc_replica_send(&r->base, to, tc_replica_message(&r->base, TENDERMINT__TYPE__STATE, &body.base, 0));
}

static void send_heights(struct tendermint *r, uint16_t to, uint64_t height)
{
    size_t bytes = 0;
    if (!has_decision(r, height) && r->stable.height >= height)
        send_state(r, to);
    for (uint32_t i = 0; i < SENT_BLOCKS_MAX && bytes < SENT_BYTES_MAX && has_decision(r, height + i); i++)
        bytes += send_decision(r, to, height + i);
}

static void send_proposals(struct tendermint *r, uint16_t to, uint32_t number)
{
    const struct round *round = tc_tendermint_round_find(r, number);
    for (const struct proposal *at = round ? round->proposals : NULL; at; at = at->next) {
        const Wire__Envelope *envelope =
            tc_replica_read_packed(&r->base, (struct tc_slice){at->packed, at->packed_len});
        if (envelope)
            tc_replica_send(&r->base, to, tc_replica_frame(&r->base, envelope));
    }
}

static void answer_status(struct tendermint *r, uint16_t to, const Tendermint__Status *body)
{
    if (!tc_replica_may_answer(&r->base, &r->peers[to].answer_ns, r->base.cluster->view_timeout_ns / 8))
        return;
    if (body->height < r->height)
        send_heights(r, to, body->height);
    else if (body->height == r->height && !body->has_proposal)
        send_proposals(r, to, body->round);
}

void tc_tendermint_on_status(struct tendermint *r, const Wire__Envelope *envelope)
{
    const Tendermint__Status *body = tc_replica_body(&r->base, envelope, &tendermint__status__descriptor, "status");
    if (!body || !tc_replica_verify(&r->base, envelope, "status") || body->height == 0 ||
        body->n_votes > (size_t)4 * ROUND_SLOTS * r->base.n) /* as many as a replica keeps */
        return;
    const uint16_t sender = (uint16_t)envelope->sender;
    if (body->height > r->peers[sender].height)
        r->peers[sender].height = body->height;
    if (body->height > r->height)
        tc_tendermint_send_status(r, sender);
    for (size_t i = 0; body->height == r->height && i < body->n_votes; i++)
        if (!tc_tendermint_take_vote(r, body->votes[i])) {
            tc_replica_complain(&r->base, r->base.from, "bad vote in a status of node %u", envelope->sender);
            break;
        }
    answer_status(r, sender, body);
}

/* ---- decided blocks ---- */

void tc_tendermint_on_decision(struct tendermint *r, const Wire__Envelope *envelope)
{
    uint8_t id[TC_VALUE_SIZE];
    const Tendermint__Decision *body =
        tc_replica_body(&r->base, envelope, &tendermint__decision__descriptor, "decision");
    if (!body || body->height != r->height || !body->commit ||
        (!body->block && !tc_tendermint_bug(r, TC_BUG_BLOCK_ABSENT)))
        return;
    const bool is_unmatched =
        tc_tendermint_bug(r, TC_BUG_COMMIT_UNMATCHED) && body->commit->block_id.len == TC_VALUE_SIZE;
    if (tc_tendermint_block_id(body->block, envelope, &r->base.arena, id) != 0 ||
        !tc_tendermint_commit_check(r, body->commit, &r->accused, r->height,
                                    is_unmatched ? body->commit->block_id.data : id) ||
        !tc_tendermint_is_valid(r, body->block, envelope, true))
        tc_replica_complain(&r->base, r->base.from, "bad decision from node %u", envelope->sender);
    else
        tc_tendermint_decide(r, body->block, body->commit, envelope);
}

/* ---- states ---- */

/* Over what is the same at all correct replicas. */
static bool digest_state(struct tendermint *r, const Tendermint__State *state, uint8_t *digest)
{
    Tendermint__State compared = *state;
    Wire__Envelope packed = WIRE__ENVELOPE__INIT;
    compared.commit = NULL;
    if (tc_wire_set_body(&packed, &compared.base, &r->base.arena) != 0)
        return false;
    tc_digest(tc_wire_slice(packed.body), digest);
    return true;
}

static bool is_offered(const struct tendermint *r, uint64_t height, const uint8_t *digest)
{
    struct tc_nodeset peers = {{0}};
    for (uint32_t i = 0; i < r->base.n; i++)
        if (r->peers[i].offer_height == height && tc_digest_same(r->peers[i].offer_digest, digest))
            tc_nodeset_add(&peers, i);
    return tc_tendermint_has_correct(r, &peers);
}

static void install_state(struct tendermint *r, const Tendermint__State *state)
{
    struct tc_observation observation = {0};
    if (tc_tendermint_state_load(r, state) != 0) {
        tc_replica_complain(&r->base, r->base.from, "a state that does not load");
        return;
    }
    tc_requests_prune(&r->base);
    tc_tendermint_evidence_prune(r);
    tc_tendermint_begin_height(r);
    observation.executed.view = r->executed.round;
    observation.executed.sequence = r->executed.height;
    observation.executed.value.state = TC_VALUE_BYTES;
    memcpy(observation.executed.value.bytes, r->executed.block_id, TC_VALUE_SIZE);
    observation.executed.origin = TC_EXEC_TRANSFERRED;
    tc_tendermint_record_snapshot(r);
    tc_replica_observe_executed(&r->base, &observation);
    tc_tendermint_observe_stable(r);
}

void tc_tendermint_on_state(struct tendermint *r, const Wire__Envelope *envelope)
{
    uint8_t digest[TC_VALUE_SIZE];
    const Tendermint__State *body = tc_replica_body(&r->base, envelope, &tendermint__state__descriptor, "state");
    if (!body || body->height < r->height || body->block_id.len != TC_VALUE_SIZE ||
        !tc_replica_verify(&r->base, envelope, "state"))
        return;
    const struct accusations accused = tc_tendermint_state_accused(r, body);
    if (!tc_tendermint_commit_check(r, body->commit, &accused, body->height, body->block_id.data) ||
        !digest_state(r, body, digest))
        return;
    r->peers[envelope->sender].offer_height = body->height;
    memcpy(r->peers[envelope->sender].offer_digest, digest, TC_VALUE_SIZE);
    if (is_offered(r, body->height, digest))
        install_state(r, body);
}
