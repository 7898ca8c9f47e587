/* Whether a replica that votes again after a fault does so in every phase in which it voted before.
 *
 * The track of votes takes any new vote for a step. A quorum gains nothing from a replica that only prepares, votes for
 * old slots, or signs with a wrong key. So after a fault the replica owes one usable vote in each of its phases. A
 * correct replica may also leave a phase out, if the others complete it first: a debt never violates the claim.
 *
 * If it misses 20 slots of a phase in which it does not lead, the run waits one bound, and then leaves the claim
 * open. */
#include "replica_progress.h"

#define MISSED_MIN 20 /* places at which the others voted in a phase, before a debt counts */

/* Only signatures that turncoat can check by itself. Those of the reference replicas have their own oracle. */
static bool has_wrong_signature(const struct tc_oracle *o, const struct tc_statement *s)
{
    const struct tc_protocol *protocol = o->env->protocol;
    return protocol->foreign_keys && !protocol->signs_without_keys &&
           protocol->verify(protocol, &o->env->protocol_env, s) == TC_ESIGNATURE;
}

/* A replica that is behind is judged by its tracks, and a leader's proposal may stand for any of its votes. */
static void count_missed(struct tc_oracle *o, enum tc_phase phase, uint64_t now_ns)
{
    for (uint32_t node = 0; node < count_replicas(o) && !is_busy(o); node++) {
        struct replica *r = &o->replicas[node];
        struct phase_track *t = &r->phases[phase];
        const bool follows = r->tracks[VOTING].steps < STEPS_MIN && !r->tracks[DECIDING].is_disturbed;
        const bool leads = o->proposals > 0 && o->proposer == node;
        if (t->is_owed && follows && !leads && !r->tracks[VOTING].is_powerless && t->missed++ == 0)
            t->since_ns = now_ns;
    }
}

void tc_progress_record_phase(struct tc_oracle *o, uint32_t node, const struct tc_statement *vote, uint64_t place,
                              uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct phase_track *t = &r->phases[vote->phase];
    if (!t->has_voted) {
        t->has_voted = true;
        t->is_checked = !has_wrong_signature(o, vote);
    }
    const bool is_timely = tc_since_ns(o->fronts[VOTING].old, place) < STEPS_MIN || place >= o->places[vote->phase];
    if (t->is_owed && is_timely && !(t->is_checked && has_wrong_signature(o, vote)))
        t->is_owed = false;
    /* This vote will end the replica's silence, and the run need not wait any longer unless the debt takes over. */
    if (t->is_owed && place >= r->voted && !r->tracks[DECIDING].is_disturbed && r->tracks[VOTING].steps > t->missed) {
        t->missed = r->tracks[VOTING].steps;
        t->since_ns = now_ns;
    }
    if (place > o->places[vote->phase]) {
        o->places[vote->phase] = place;
        count_missed(o, vote->phase, now_ns);
    }
}

void tc_progress_owe_phases(struct replica *r)
{
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++) {
        r->phases[phase].is_owed = r->phases[phase].has_voted;
        r->phases[phase].missed = 0;
    }
}

const struct phase_track *tc_progress_find_debt(const struct replica *r)
{
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
        if (r->phases[phase].is_owed && r->phases[phase].missed >= MISSED_MIN)
            return &r->phases[phase];
    return NULL;
}
