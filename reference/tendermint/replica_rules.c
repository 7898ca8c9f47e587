/* Algorithm 1 of the paper; the numbers are its lines. Each rule returns whether it applied, and a step of the replica
 * ends when none does. */
#include "replica_internal.h"

#include <string.h>

#define PREVOTE   TENDERMINT__TYPE__PREVOTE
#define PRECOMMIT TENDERMINT__TYPE__PRECOMMIT

#define RESEND_DOUBLINGS 8

static void cast_and_go(struct tendermint *r, enum step next, uint32_t type, const uint8_t *block_id)
{
    r->step = next;
    tc_tendermint_cast(r, type, block_id);
}

/* ---- rounds ---- */

/* Sends pending requests to the present proposer. */
static void forward_message(struct tendermint *r)
{
    tc_requests_forward(&r->base, tc_tendermint_proposer(r, r->height, tc_tendermint_round(r)));
}

/* Line 11. The proposal follows at the end of the step, when requests may have come. */
void tc_tendermint_start_round(struct tendermint *r, uint32_t round)
{
    const bool is_other = r->base.view != round;
    r->base.view = round;
    r->base.failed_views = round;
    r->step = STEP_PROPOSE;
    r->proposed = false;
    r->dirty = true;
    for (uint32_t i = 0; i < STEP_COUNT; i++)
        r->deadlines_ns[i] = TC_NEVER_NS;
    (void)tc_tendermint_round_open(r, round);
    if (is_other)
        tc_replica_observe_view(&r->base);
    if (round > 0)
        forward_message(r);
}

/* Line 55: replicas of which one is correct are in a later round. */
static bool skip_rounds(struct tendermint *r)
{
    const struct round *best = NULL;
    for (uint32_t i = 0; i < ROUND_SLOTS; i++) {
        const struct round *round = &r->rounds[i];
        if (round->used && round->number > r->base.view && (!best || round->number > best->number) &&
            tc_tendermint_is_joined(r, round))
            best = round;
    }
    if (!best || tc_tendermint_bug(r, TC_BUG_ROUNDS_UNSKIPPED))
        return false;
    tc_tendermint_start_round(r, best->number);
    return true;
}

/* ---- prevotes ---- */

static bool is_proved(struct tendermint *r, const struct proposal *proposal)
{
    const struct round *round = tc_tendermint_round_find(r, (uint32_t)proposal->pol_round);
    if (tc_tendermint_bug(r, TC_BUG_LOCK_UNPROVED))
        return true;
    return round && tc_tendermint_has_quorum(r, round, PREVOTE, VOTE_BLOCK, proposal->block_id);
}

/* Lines 23 and 29: the lock forbids another value, unless that one got its prevotes in the same round or later. */
static bool is_allowed(const struct tendermint *r, const struct proposal *proposal)
{
    if (r->locked.round < 0 || tc_digest_same(r->locked.block_id, proposal->block_id) ||
        tc_tendermint_bug(r, TC_BUG_LOCK_FORGOTTEN))
        return true;
    return proposal->pol_round >= 0 &&
           (r->locked.round <= proposal->pol_round || tc_tendermint_bug(r, TC_BUG_LOCK_OLDER));
}

/* Lines 22 and 28. Only valid blocks are stored. */
static bool answer_proposal(struct tendermint *r)
{
    const struct round *round = tc_tendermint_round_find(r, tc_tendermint_round(r));
    const struct proposal *proposal = round ? round->proposals : NULL;
    if (r->step != STEP_PROPOSE || !proposal || (proposal->pol_round >= 0 && !is_proved(r, proposal)))
        return false;
    cast_and_go(r, STEP_PREVOTE, PREVOTE, is_allowed(r, proposal) ? proposal->block_id : NULL);
    return true;
}

/* ---- precommits ---- */

static void choose(struct choice *choice, uint32_t round, const uint8_t *block_id)
{
    choice->round = (int32_t)round;
    memcpy(choice->block_id, block_id, TC_VALUE_SIZE);
}

/* Line 36: a proposal with its prevotes is locked, and is what this replica proposes from now on. */
static bool lock_proposal(struct tendermint *r)
{
    const uint32_t now = tc_tendermint_round(r);
    const struct round *round = tc_tendermint_round_find(r, now);
    if (!round || r->step == STEP_PROPOSE || r->valid.round == (int32_t)now)
        return false;
    const uint8_t *block_id = tc_tendermint_chosen(r, round, PREVOTE);
    const struct proposal *proposal = block_id ? tc_tendermint_proposal_find(r, round, block_id) : NULL;
    if (!proposal)
        return false;
    choose(&r->valid, now, proposal->block_id);
    r->dirty = true;
    tc_tendermint_record_valid(r, proposal);
    if (r->step == STEP_PREVOTE) {
        const bool is_locked = r->locked.round >= 0 && tc_digest_same(r->locked.block_id, proposal->block_id);
        if (!is_locked || !tc_tendermint_bug(r, TC_BUG_LOCK_ROUND_KEPT))
            choose(&r->locked, now, proposal->block_id);
        cast_and_go(r, STEP_PRECOMMIT, PRECOMMIT, proposal->block_id);
    }
    return true;
}

/* Line 44. */
static bool precommit_nil(struct tendermint *r)
{
    const struct round *round = tc_tendermint_round_find(r, tc_tendermint_round(r));
    if (r->step != STEP_PREVOTE || !round || !tc_tendermint_has_quorum(r, round, PREVOTE, VOTE_NIL, NULL))
        return false;
    cast_and_go(r, STEP_PRECOMMIT, PRECOMMIT, NULL);
    return true;
}

/* ---- decisions ---- */

static void decide_proposal(struct tendermint *r, const struct round *round, const struct proposal *proposal)
{
    void *body;
    const Wire__Envelope *envelope =
        tc_replica_read_packed(&r->base, (struct tc_slice){proposal->packed, proposal->packed_len});
    const Tendermint__Commit *commit = tc_tendermint_commit_make(r, round, proposal->block_id);
    if (!envelope || !commit ||
        tc_wire_get_body(envelope, &tendermint__proposal__descriptor, &r->base.arena, &body) != 0)
        r->base.out_of_memory = true;
    else
        tc_tendermint_decide(r, ((const Tendermint__Proposal *)body)->block, commit, envelope);
}

/* Seeded bug: the present round waits for the precommits of all replicas until its timer expires. */
static bool is_waiting_for_all(const struct tendermint *r, const struct round *round)
{
    if (!tc_tendermint_bug(r, TC_BUG_WAITS_FOR_ALL) || round->number != r->base.view ||
        r->base.now_ns >= r->deadlines_ns[STEP_PRECOMMIT])
        return false;
    for (uint32_t i = 0; i < r->base.n; i++)
        if (r->powers.of[i] > 0 && tc_tendermint_votes_of(r, round, PRECOMMIT)[i].items[0].state == VOTE_NONE)
            return true;
    return false;
}

/* Line 49, for any round of this height. */
static bool decide(struct tendermint *r)
{
    for (uint32_t i = 0; i < ROUND_SLOTS; i++) {
        const struct round *round = &r->rounds[i];
        const uint8_t *block_id = round->used ? tc_tendermint_chosen(r, round, PRECOMMIT) : NULL;
        const struct proposal *proposal = block_id ? tc_tendermint_proposal_find(r, NULL, block_id) : NULL;
        if (!proposal || is_waiting_for_all(r, round))
            continue;
        decide_proposal(r, round, proposal);
        return true;
    }
    return false;
}

void tc_tendermint_advance(struct tendermint *r)
{
    while (!r->base.out_of_memory &&
           (decide(r) || skip_rounds(r) || answer_proposal(r) || lock_proposal(r) || precommit_nil(r)))
        ;
}

/* ---- timers ---- */

/* Lines 57, 61 and 65. */
void tc_tendermint_timeout(struct tendermint *r)
{
    const uint64_t now_ns = r->base.now_ns;
    if (now_ns >= r->deadlines_ns[STEP_PRECOMMIT]) {
        if (!(tc_tendermint_bug(r, TC_BUG_WAITS_FOR_ALL) && decide(r)) && r->base.view < ROUND_MAX)
            tc_tendermint_start_round(r, tc_tendermint_round(r) + 1);
    } else if (now_ns >= r->deadlines_ns[STEP_PREVOTE] && r->step == STEP_PREVOTE) {
        cast_and_go(r, STEP_PRECOMMIT, PRECOMMIT, NULL);
    } else if (now_ns >= r->deadlines_ns[STEP_PROPOSE] && r->step == STEP_PROPOSE) {
        cast_and_go(r, STEP_PREVOTE, PREVOTE, NULL);
    }
    if (now_ns >= r->resend_ns) {
        const uint64_t most_ns = r->base.cluster->view_timeout_ns / 2 * RESEND_DOUBLINGS;
        r->resend_ns = TC_NEVER_NS;
        r->resend_wait_ns = r->resend_wait_ns < most_ns ? r->resend_wait_ns * 2 : most_ns;
        tc_tendermint_send_status(r, TC_NODE_NONE);
        forward_message(r);
    }
}

bool tc_tendermint_has_work(struct tendermint *r)
{
    const struct round *first = &r->rounds[0];
    if (r->base.pending.first || r->base.view > 0 || first->proposals)
        return true;
    for (uint32_t i = 0; first->used && i < 2 * r->base.n; i++)
        if (first->votes[i].items[0].state != VOTE_NONE)
            return true;
    return false;
}

/* A round without a decision takes the cluster's view timer: half of it for the proposal, the rest for the votes. */
static uint64_t step_timeout_ns(const struct tendermint *r, enum step step)
{
    const struct tc_cluster *cluster = r->base.cluster;
    uint64_t round_ns = tc_replica_view_timeout_ns(&r->base);
    if (cluster->round_delta_ns > 0)
        round_ns = cluster->view_timeout_ns + r->base.view * cluster->round_delta_ns;
    const bool is_long = step == STEP_PROPOSE || (step == STEP_PRECOMMIT && tc_tendermint_bug(r, TC_BUG_WAITS_FOR_ALL));
    return is_long ? round_ns / 2 : round_ns / 4;
}

static void set_deadline(struct tendermint *r, enum step step, bool is_due)
{
    if (is_due && r->deadlines_ns[step] == TC_NEVER_NS)
        r->deadlines_ns[step] = r->base.now_ns + step_timeout_ns(r, step);
    else if (!is_due)
        r->deadlines_ns[step] = TC_NEVER_NS;
}

/* Lines 21, 34 and 47. */
void tc_tendermint_update_timers(struct tendermint *r)
{
    const struct round *round = tc_tendermint_round_find(r, tc_tendermint_round(r));
    const bool has_work = tc_tendermint_has_work(r);
    set_deadline(r, STEP_PROPOSE, r->step == STEP_PROPOSE && has_work);
    set_deadline(r, STEP_PREVOTE,
                 r->step == STEP_PREVOTE && round && tc_tendermint_has_quorum(r, round, PREVOTE, VOTE_ANY, NULL));
    set_deadline(r, STEP_PRECOMMIT,
                 !round || tc_tendermint_has_quorum(r, round, PRECOMMIT, VOTE_ANY, NULL) ||
                     (r->step == STEP_PRECOMMIT && tc_tendermint_bug(r, TC_BUG_ROUND_LEFT)));
    if (!has_work && !tc_tendermint_is_behind(r))
        r->resend_ns = TC_NEVER_NS;
    else if (r->resend_ns == TC_NEVER_NS)
        r->resend_ns = r->base.now_ns + r->resend_wait_ns;
}
