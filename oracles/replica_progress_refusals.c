/* Whether a replica refuses valid proposals again and again, while the others form quorums without it.
 *
 * The track of votes takes a vote for nothing for a step, and starts anew with every vote. So it misses a replica that
 * votes against each proposal, or leaves out only some. This file follows each proposal that a correct leader gives to
 * a correct replica while no fault is in force. If the others decide that value, the proposal was valid. The replica
 * has refused it in one of these cases:
 *  - Its first vote is for nothing, and comes so early that its timer cannot have expired.
 *  - It had decided the sequence number before, and is the only receiver without a vote. It then asks for another view,
 *    or still has not decided 0.1 s after the others.
 * A silent replica that decides with the others may only be slow, and is not counted. Silence is no evidence either if
 * gossip may leave a vote out, if messages were not read, or if the replica was lately late also when it did vote.
 *
 * Six refusals break the claim, if they span a view timer. A fault, or 16 accepted proposals in a row, clears the
 * count. The run waits for four more proposals for each refusal, and for at most one bound. Fewer refusals never leave
 * the claim open. */
#include "replica_progress.h"

#include <inttypes.h>
#include <string.h>

#include "oracles/facts/unread.h"

#define REFUSALS_MIN 6
#define ACCEPTED_MAX 16 /* in a row; then earlier refusals are forgotten */
#define AWAITED      4  /* accepted proposals that the run waits for, for each refusal */
#define MARGIN       4  /* a quarter of a timer is early, and a quarter of BEHIND_NS is late after a vote */
#define BEHIND_NS    UINT64_C(100000000)

static struct offer *find_offer(struct tc_oracle *o, uint32_t node, uint64_t sequence)
{
    struct offer *offer = &o->replicas[node].refusals.offers[sequence % OFFERS_MAX];
    return offer->time_ns && offer->sequence == sequence ? offer : NULL;
}

/* The faulty set names only one end of a faulty link, so a fault anywhere counts. */
static bool is_calm(const struct tc_oracle *o, uint32_t node)
{
    return o->faults.healed_ns != TC_NEVER_NS && !is_disturbed(o, node) && tc_oracle_judges(o->env, node);
}

void tc_progress_clear_refusals(struct tc_oracle *o, uint32_t node)
{
    if (!is_calm(o, node))
        o->replicas[node].refusals = (struct refusals){0};
}

void tc_progress_record_offer(struct tc_oracle *o, const struct tc_message *m, uint64_t now_ns)
{
    const struct tc_statement *s = m->statements;
    const uint32_t leader = s->signer != TC_NODE_NONE ? s->signer : m->from;
    if (m->touched || !s->has_sequence || s->value.state != TC_VALUE_BYTES || m->to >= count_replicas(o) ||
        m->to == leader || !tc_oracle_judges(o->env, leader) || !is_calm(o, m->to))
        return;
    struct replica *r = &o->replicas[m->to];
    const struct track *decisions = &r->tracks[DECIDING];
    struct offer *offer = &r->refusals.offers[s->sequence % OFFERS_MAX];
    const uint64_t view = s->has_view ? s->view : 0;
    if (s->sequence <= o->fronts[DECIDING].place || decisions->is_joining)
        return;
    /* A replica that falls behind keeps the offers at which it stopped. */
    if (offer->time_ns && (offer->sequence != s->sequence ? offer->sequence > decisions->place : view <= offer->view))
        return;
    const bool may_have_left =
        o->env->protocol->views_restart ? r->refusals.asked_ns > decisions->own_ns : waits_in_later_view(o, r);
    *offer = (struct offer){
        .sequence = s->sequence,
        .view = view,
        .time_ns = now_ns,
        .value = s->value,
        .is_due = decisions->has_stepped && decisions->place + 1 == s->sequence && r->voted <= s->sequence &&
                  (!may_have_left || o->env->protocol->only_complains),
    };
}

/* The replica's timer for this proposal began after its last vote, and after the pause between two decisions. */
static bool is_before_timer(const struct tc_oracle *o, const struct replica *r, uint64_t now_ns)
{
    const struct tc_cluster *cluster = o->env->protocol_env.cluster;
    return tc_since_ns(now_ns, r->tracks[VOTING].own_ns) <=
           cluster->decision_wait_ns + cluster->view_timeout_ns / MARGIN;
}

void tc_progress_record_answer(struct tc_oracle *o, uint32_t node, const struct tc_statement *vote, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    const bool is_nil = vote->value.state == TC_VALUE_NIL;
    if (!vote->has_sequence)
        return;
    if (vote->sequence > o->fronts[VOTING].place)
        o->first_phase = vote->phase;
    if (r->refusals.count > 0 && r->refusals.last.answer == SILENT && r->refusals.last.sequence == vote->sequence)
        r->refusals.count = 0; /* it is only slow */
    struct offer *offer = find_offer(o, node, vote->sequence);
    if (!offer || offer->answer != SILENT)
        return;
    const bool is_against = vote->phase == o->first_phase && (vote->has_view ? vote->view : 0) == offer->view &&
                            is_before_timer(o, r, now_ns);
    offer->answer = !is_nil ? ACCEPTED : is_against ? AGAINST : UNCLEAR;
}

/* A replica may complain only once in a view. If it fetches decisions while its complaint stands, it still objects. */
void tc_progress_record_objection(struct tc_oracle *o, uint32_t node, const struct tc_statement *s, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    if (s->kind == TC_KIND_VIEW_CHANGE ||
        (s->kind == TC_KIND_SYNC && o->env->protocol->only_complains && waits_in_later_view(o, r)))
        r->refusals.asked_ns = now_ns;
}

/* The first decision of a sequence number shows which offers were valid. Several silent receivers may be those that
 * are not in a committee. */
static void confirm_offers(struct tc_oracle *o, const struct tc_observation *decision)
{
    struct offer *silent = NULL;
    uint32_t silent_count = 0;
    for (uint32_t node = 0; node < count_replicas(o); node++) {
        struct offer *offer = find_offer(o, node, decision->executed.sequence);
        if (!offer || memcmp(&offer->value, &decision->executed.value, sizeof offer->value) != 0)
            continue;
        offer->decided_ns = decision->time_ns;
        if (offer->answer == SILENT && tc_progress_are_votes_seen(o, node)) {
            silent = offer;
            silent_count++;
        }
    }
    if (silent_count == 1)
        silent->is_alone = true;
}

static bool may_hide_votes(const struct tc_oracle *o, uint32_t node)
{
    for (uint32_t to = 0; to < count_replicas(o); to++)
        if (tc_unread_count_on(o->env->unread, (uint16_t)node, (uint16_t)to) > 0)
            return true;
    return o->env->protocol->tracks_peers || tc_votes_has_many_proposers(o->env->votes);
}

/* Call it when the replica decides the offer's sequence number, or a later one. */
static bool was_ignored(const struct tc_oracle *o, uint32_t node, const struct offer *offer, uint64_t now_ns)
{
    const struct refusals *refusals = &o->replicas[node].refusals;
    const bool had_time = refusals->asked_ns >= offer->time_ns || tc_since_ns(now_ns, offer->decided_ns) >= BEHIND_NS;
    return offer->answer == SILENT && offer->is_due && offer->is_alone && had_time &&
           offer->sequence >= refusals->slow_until && !may_hide_votes(o, node);
}

static void report_refusals(struct tc_oracle *o, uint32_t node, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    const struct refusals *refusals = &r->refusals;
    const struct offer *last = &refusals->last;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_replica_progress, now_ns, "refusing-proposals");
    tc_nodeset_add(&f.suspects, node);
    f.has_sequence = true;
    f.sequence = last->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s refused %" PRIu32 " proposals that the others decided, from %s to %s", tc_say_who(node).text,
                refusals->count, tc_say_sequence(o->env->protocol, refusals->first_sequence).text,
                tc_say_sequence(o->env->protocol, last->sequence).text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it received each from a correct leader while no fault was in force; at the last one, %s",
                last->answer == AGAINST               ? "it voted for nothing before its timer could expire"
                : refusals->asked_ns >= last->time_ns ? "it did not vote, and had asked for another view"
                                                      : "it did not vote, and fell behind");
    t = tc_finding_fact(&f, last->time_ns, (uint16_t)node);
    tc_text_add(&t, "it received the proposal for %s", tc_say_sequence(o->env->protocol, last->sequence).text);
    r->has_refused_often = true;
    o->env->report(o->env->judge, &f);
}

static void count_refusal(struct tc_oracle *o, uint32_t node, const struct offer *offer, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct refusals *refusals = &r->refusals;
    /* A traitor may have provoked it. So a refusal during the attack only makes the run wait for further ones. */
    if (refusals->count == 0 || o->faults.active || is_busy(o) || refusals->last.time_ns <= o->busy_ns) {
        refusals->count = 0;
        refusals->first_sequence = offer->sequence;
        refusals->first_ns = offer->time_ns;
    }
    refusals->count++;
    refusals->accepted = 0;
    refusals->last = *offer;
    refusals->counted_ns = now_ns;
    /* The track of votes judges an unbroken silence, unless it excuses the replica for its later view. */
    const struct track *votes = &r->tracks[VOTING];
    const bool is_of_track = votes->is_reported || (votes->steps >= STEPS_MIN && !waits_in_later_view(o, r));
    if (refusals->count >= REFUSALS_MIN && !is_of_track && !r->has_refused_often &&
        offer->time_ns - refusals->first_ns > tc_pace_timeout_ns(o->env->pace, o->env))
        report_refusals(o, node, now_ns);
}

static void settle_offer(struct tc_oracle *o, uint32_t node, const struct offer *offer, uint64_t now_ns)
{
    struct replica *r = &o->replicas[node];
    struct refusals *refusals = &r->refusals;
    if (!offer->decided_ns || !r->tracks[VOTING].has_stepped || !tc_progress_are_votes_seen(o, node))
        return;
    if (offer->answer == AGAINST || was_ignored(o, node, offer, now_ns)) {
        count_refusal(o, node, offer, now_ns);
    } else if (offer->answer == ACCEPTED) {
        if (tc_since_ns(now_ns, offer->decided_ns) > BEHIND_NS / MARGIN)
            refusals->slow_until = offer->sequence + ACCEPTED_MAX;
        if (refusals->count > 0 && ++refusals->accepted >= ACCEPTED_MAX)
            refusals->count = 0;
    }
}

void tc_progress_settle_offers(struct tc_oracle *o, const struct tc_observation *decision)
{
    const uint64_t sequence = decision->executed.sequence;
    struct offer *offers = o->replicas[decision->node].refusals.offers;
    if (sequence > o->fronts[DECIDING].place)
        confirm_offers(o, decision);
    for (uint64_t i = 1; i <= OFFERS_MAX; i++) { /* the oldest first */
        struct offer *offer = &offers[(sequence + i) % OFFERS_MAX];
        if (!offer->time_ns || offer->sequence > sequence)
            continue;
        settle_offer(o, decision->node, offer, decision->time_ns);
        offer->time_ns = 0;
    }
}

bool tc_progress_suspects_refusal(const struct tc_oracle *o, uint32_t node, uint64_t now_ns)
{
    const struct replica *r = &o->replicas[node];
    const struct refusals *refusals = &r->refusals;
    return refusals->accepted < AWAITED * refusals->count && !r->has_refused_often && !o->env->pace->is_done &&
           tc_since_ns(now_ns, refusals->counted_ns) <= tc_pace_single_bound_ns(o->env->pace, o->env);
}
