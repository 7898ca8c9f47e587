/* Executions, checkpoints and transferred state (OSDI'99 §4.2, §4.3). */
#include "justify_parts.h"

/* Signers of the commits of this ballot that the replica has. Its own counts if it was seen, or if the replica can have
 * been prepared and committed no other digest in that view, or may have forgotten that. */
static struct justify_set find_commits(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                                       const struct tc_ballot_key *key)
{
    const enum tc_own_vote own = tc_ballots_own_vote(slot, key, replica, j->replicas[replica].is_wiped);
    struct justify_set set = tc_justify_offered(j, slot, key, replica, j->quorum);
    if (own == TC_OWN_VOTE_SEEN || (own == TC_OWN_VOTE_UNSEEN && tc_justify_is_prepared(j, replica, slot, key)))
        justify_add(&set, replica);
    return set;
}

/* Whether the replica has commits of a quorum for `digest` (NULL: any) in one view. If not, *best has the most that it
 * has. Where its own commit is a quorum, no commit need have a ballot. */
static bool is_committed(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                         const uint8_t *digest, struct justify_set *best)
{
    *best = (struct justify_set){0};
    for (const struct tc_ballot *b = slot->newest; b; b = b->older) {
        if ((b->key.step != JUSTIFY_COMMIT && j->quorum > 1) ||
            (digest && memcmp(b->key.value.bytes, digest, TC_VALUE_SIZE) != 0))
            continue;
        const bool has_sent = justify_has(&b->sent, replica) && !justify_has(&b->offered[replica], replica);
        if (b->key.step == JUSTIFY_COMMIT && justify_count(&b->offered[replica]) + has_sent >= j->quorum)
            return true; /* the usual case, in which nothing needs to be verified */
        const struct tc_ballot_key key = {.view = b->key.view, .step = JUSTIFY_COMMIT, .value = b->key.value};
        const struct justify_set set = find_commits(j, replica, slot, &key);
        if (justify_count(&set) > justify_count(best))
            *best = set;
    }
    return justify_count(best) >= j->quorum;
}

void tc_justify_executed(struct tc_justifier *j, const struct tc_observation *observation)
{
    const uint16_t replica = observation->node;
    const uint64_t sequence = observation->executed.sequence;
    const struct tc_value *value = &observation->executed.value;
    const uint8_t *executed = value->state == TC_VALUE_NIL ? tc_pbft_null_digest : value->bytes;
    struct justify_set have;
    char digest[16];
    if (observation->executed.origin != TC_EXEC_EXECUTED)
        return;
    const struct tc_ballot_slot *slot = value->state != TC_VALUE_ABSENT ? tc_justify_slot(j, sequence) : NULL;
    if (!tc_justify_is_judgeable(j, replica, slot, JUSTIFY_ANY_VIEW))
        return;
    j->judged++;
    if (is_committed(j, replica, slot, executed, &have))
        return;
    tc_justify_breach(j, replica, NULL, "execution-without-commits", "OSDI'99 §4.2", observation->executed.view,
                      sequence,
                      "replica %u executed %s at sequence %llu: it needs commits of %u replicas in one view, and "
                      "received %s",
                      replica, tc_justify_short(executed, digest), (unsigned long long)sequence, j->quorum,
                      tc_ballots_tally_own(&have, replica).text);
}

/* A checkpoint implies that the replica executed all sequence numbers up to it. */
void tc_justify_sent_checkpoint(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    struct justify_replica *r = &j->replicas[replica];
    const uint64_t sequence = m->statements[0].sequence;
    struct justify_set have;
    tc_ballots_reach(j->sequences, replica, sequence);
    if (sequence <= r->executed || sequence <= r->transferred)
        return;
    uint64_t from = r->executed > r->transferred ? r->executed : r->transferred;
    const uint64_t reached = tc_ballots_reached(j->sequences), behind = j->sequence_slots / 2;
    if (reached > behind && from < reached - behind) /* earlier slots may be closed */
        from = reached - behind;
    r->executed = sequence;
    for (uint64_t at = from; at++ < sequence;) {
        const struct tc_ballot_slot *slot = tc_justify_slot(j, at);
        if (!slot) {
            j->unjudged++;
            return;
        }
        if (!tc_justify_is_judgeable(j, replica, slot, JUSTIFY_ANY_VIEW))
            continue;
        j->judged++;
        if (is_committed(j, replica, slot, NULL, &have))
            continue;
        tc_justify_breach(j, replica, m, "checkpoint-without-execution", "OSDI'99 §4.3", 0, at,
                          "replica %u sent a checkpoint for sequence %llu, and received no later state: for "
                          "sequence %llu it needs commits of %u replicas in one view, and received %s",
                          replica, (unsigned long long)sequence, (unsigned long long)at, j->quorum,
                          tc_ballots_tally_own(&have, replica).text);
        return;
    }
}

void tc_justify_delivered_state(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const Pbft__State *state = m->statements[0].fields.base;
    uint8_t digest[TC_VALUE_SIZE];
    if (state->sequence <= j->replicas[replica].transferred)
        return;
    tc_arena_reset(&j->scratch);
    tc_digest(tc_wire_slice(state->snapshot), digest);
    const struct justify_set provers = tc_justify_provers(j, state->checkpoints, state->n_checkpoints, state->sequence,
                                                          (ProtobufCBinaryData){TC_VALUE_SIZE, digest});
    if (justify_count(&provers) >= j->quorum)
        j->replicas[replica].transferred = state->sequence;
}
