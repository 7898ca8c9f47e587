/* Certificate validity: a correct replica acts only on certificates that have a quorum of distinct members with
 * valid signatures.
 *
 * Acting on a certificate is: sending a message that carries it (a view change, a new view, a proposal), or entering a
 * view for which every new view that was offered to the replica is flawed. Where no justifier checks them, it
 * is also a vote or an execution without other grounds (facts/offers.h). A flawed certificate that a correct replica
 * receives and ignores is no breach. Likewise, one that cannot be verified leaves the verdict open only if a correct
 * replica has acted on it.
 *
 * Where votes have weights, a message that seems flawed is kept until the end of the run: replicas may report the
 * validator set in force at its sequence number later than the message. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "oracles/facts/certificate.h"
#include "oracles/facts/offers.h"
#include "oracles/facts/table.h"
#include "oracles/facts/unread.h"
#include "proxy/base/noun.h"
#include "proxy/base/random.h"
#include "proxy/protocol/relay.h"

#define CARRIERS                                                                                                       \
    (TC_KIND_BIT(TC_KIND_CERTIFICATE) | TC_KIND_BIT(TC_KIND_NEW_VIEW) | TC_KIND_BIT(TC_KIND_VIEW_CHANGE) |             \
     TC_KIND_BIT(TC_KIND_SYNC))

#define OFFERS 1024 /* (replica, view) pairs remembered */
#define KEPT   8    /* flawed messages kept until the end */
#define JUDGED 1024 /* messages with checked certificates, so that a broadcast is checked once */

/* The new-view messages that were offered to one replica for one view. */
struct offer {
    uint64_t view;
    uint64_t frame; /* reference to the copy of the first flawed message */
    uint64_t time_ns;
    char text[256]; /* its flaw */
    const char *defect;
    uint16_t node;
    bool good, flawed, undecided, reported;
};

struct judged {
    struct tc_certificate_flaw flaw;
    bool valid;
    bool is_counted; /* as undecided */
};

/* A message that a correct replica sent with a flawed certificate. */
struct sent {
    uint64_t time_ns, frame; /* `frame`: reference to its copy */
    const char *type;
    uint16_t from, to;
    struct tc_certificate_flaw flaw;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_table *offers, *judged;
    struct tc_frames *frames;
    struct tc_offers *delivered; /* NULL: votes and executions are left to the justifier */
    uint64_t certificates, flawed, undecided;
    uint64_t unsigned_count; /* certificates for which the description gives no signers or signatures */
    uint64_t unexplained;    /* acts on unknown grounds after a bad certificate */
    uint64_t untold;         /* certificates at sequence numbers for which no validator set was reported */
    uint64_t memberless;     /* certificates of which the members are not known */
    struct sent kept[KEPT];
    uint32_t kept_count;
};

/* Whether the members in force may become known only after the message. */
static bool has_late_members(const struct tc_oracle *o)
{
    return o->env->protocol->logs_members;
}

static bool certificate_validity_init(struct tc_oracle *o)
{
    o->offers = tc_table_new(OFFERS, sizeof(struct offer));
    o->judged = tc_table_new(JUDGED, sizeof(struct judged));
    o->frames = tc_frames_new(2u << 20);
    const struct tc_protocol *protocol = o->env->protocol;
    const bool is_justified =
        (protocol->justifier && !protocol->justifier->misses_bad_certificates) || has_late_members(o);
    o->delivered = is_justified ? NULL : tc_offers_new(o->env);
    return o->offers && o->judged && o->frames && (o->delivered || is_justified);
}

static uint32_t certificate_validity_wants(const struct tc_oracle *o)
{
    return o->delivered ? UINT32_MAX : CARRIERS;
}

static void certificate_validity_release(struct tc_oracle *o)
{
    tc_table_free(o->offers);
    tc_table_free(o->judged);
    tc_frames_free(o->frames);
    tc_offers_free(o->delivered);
}

static bool is_power_known(const struct tc_oracle *o, uint64_t sequence)
{
    const struct tc_powers *powers = o->env->protocol_env.powers;
    return powers && tc_powers_told(powers, sequence);
}

static struct judged *judge_message(struct tc_oracle *o, const struct tc_message *m)
{
    bool fresh;
    struct judged *judged = tc_table_put(o->judged, tc_message_fold(m), &fresh);
    if (!fresh)
        return judged;
    judged->valid = tc_certificates_valid(o->env, m, &judged->flaw);
    o->certificates += judged->flaw.checked - judged->flaw.unsigned_count;
    o->unsigned_count += judged->flaw.unsigned_count;
    for (uint32_t i = 0; has_late_members(o) && i < m->statement_count; i++)
        if (m->statements[i].kind == TC_KIND_CERTIFICATE)
            o->untold += !is_power_known(o, m->statements[i].sequence);
    o->memberless += judged->flaw.untold_count;
    o->flawed += !judged->valid;
    return judged;
}

static void set_cause(struct tc_finding *f, const char *cause, const char *defect)
{
    struct tc_text t = tc_text_begin(f->signature, sizeof f->signature);
    tc_finding_set_cause(f, cause);
    tc_text_add(&t, "%s/%s", cause, defect);
}

static void report_sent(struct tc_oracle *o, const struct tc_observation *observation, const struct judged *judged)
{
    const struct tc_message *m = observation->message.message;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_certificate_validity, observation->time_ns, "");
    set_cause(&f, "sent", judged->flaw.defect);
    tc_nodeset_add(&f.suspects, m->from);
    f.has_view = m->statements[0].has_view;
    f.view = m->statements[0].view;
    f.has_sequence = judged->flaw.what.has_sequence;
    f.sequence = judged->flaw.what.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", tc_say_who(m->from).text);
    tc_text_add(&t, " sent a %s with a bad certificate: %s", tc_noun_of_type(m->type).text, judged->flaw.text);
    bool valid = m->statements[0].signature.len > 0 && tc_votes_check(o->env->votes, &m->statements[0]) == 0;
    t = tc_finding_message(&f, observation->time_ns, m->from, m->to, m->statements[0].signer, m->frame, valid);
    tc_text_add(&t, "%s of replica %" PRIu16, tc_noun_of_type(m->type).text, m->from);
    o->env->report(o->env->judge, &f);
}

/* Reports nothing: the validator set in force may become known later. */
static void keep_sent(struct tc_oracle *o, const struct tc_observation *observation, const struct judged *judged)
{
    const struct tc_message *m = observation->message.message;
    /* one message is enough for a breach */
    if (o->kept_count == KEPT)
        return;
    o->kept[o->kept_count++] =
        (struct sent){.time_ns = observation->time_ns,
                      .type = m->type,
                      .from = m->from,
                      .to = m->to,
                      .flaw = judged->flaw,
                      .frame = tc_frames_put(o->frames, observation->time_ns, m->from, m->to, m->frame)};
}

static void report_kept(struct tc_oracle *o, const struct sent *sent)
{
    struct tc_finding f;
    struct tc_kept_frame kept = {.bytes = {NULL, 0}};
    tc_finding_begin(&f, &tc_oracle_certificate_validity, sent->time_ns, "");
    set_cause(&f, "sent", sent->flaw.defect);
    tc_nodeset_add(&f.suspects, sent->from);
    f.has_view = sent->flaw.what.has_view;
    f.view = sent->flaw.what.view;
    f.has_sequence = sent->flaw.what.has_sequence;
    f.sequence = sent->flaw.what.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", tc_say_who(sent->from).text);
    tc_text_add(&t, " sent a %s with a bad certificate: %s", tc_noun_of_type(sent->type).text, sent->flaw.text);
    tc_frames_get(o->frames, sent->frame, &kept);
    t = tc_finding_message(&f, sent->time_ns, sent->from, sent->to, TC_NODE_NONE, kept.bytes, false);
    tc_text_add(&t, "%s of replica %" PRIu16, tc_noun_of_type(sent->type).text, sent->from);
    o->env->report(o->env->judge, &f);
}

static struct offer *put_offer(struct tc_oracle *o, uint16_t node, uint64_t view)
{
    bool fresh;
    struct offer *offer = tc_table_put(o->offers, view * TC_NODES_MAX + node, &fresh);
    offer->node = node;
    offer->view = view;
    return offer;
}

/* Records a new view that was offered to a correct replica. A leader's own new view counts as offered to itself. */
static void record_offer(struct tc_oracle *o, const struct tc_observation *observation, uint16_t node)
{
    const struct tc_message *m = observation->message.message;
    const struct judged *judged = judge_message(o, m);
    struct offer *offer = put_offer(o, node, m->statements[0].view);
    if (judged->valid) {
        offer->good |= !judged->flaw.undecided;
        offer->undecided |= judged->flaw.undecided;
    } else if (!offer->flawed) {
        offer->flawed = true;
        offer->defect = judged->flaw.defect;
        offer->time_ns = observation->time_ns;
        memcpy(offer->text, judged->flaw.text, sizeof offer->text);
        offer->frame = tc_frames_put(o->frames, observation->time_ns, m->from, m->to, m->frame);
    }
}

static void check_entered_view(struct tc_oracle *o, const struct tc_observation *observation)
{
    uint64_t view = observation->view.view;
    struct offer *offer = tc_table_find(o->offers, view * TC_NODES_MAX + observation->node);
    if (!offer || offer->good || !(offer->flawed || offer->undecided) || offer->reported)
        return;
    /* The leader of a view needs no other replica's new view. Its own one was judged when it was sent. */
    const struct tc_oracle_env *env = o->env;
    if (tc_protocol_leader(env->protocol, &env->protocol_env, view) == observation->node)
        return;
    offer->reported = true;
    o->undecided += offer->undecided;
    if (offer->undecided)
        return;
    if (tc_unread_find_offer(env->unread, observation->node, 0)) { /* it may have been a good new view */
        o->unexplained++;
        return;
    }
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_certificate_validity, observation->time_ns, "");
    set_cause(&f, "entered-view", offer->defect);
    tc_nodeset_add(&f.suspects, observation->node);
    f.has_view = true;
    f.view = view;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s", tc_say_who(observation->node).text);
    tc_text_add(&t, " entered view %" PRIu64 " on a bad certificate: %s", view, offer->text);
    struct tc_kept_frame kept;
    if (tc_frames_get(o->frames, offer->frame, &kept)) {
        t = tc_finding_message(&f, kept.time_ns, kept.from, kept.to, kept.from, kept.bytes, false);
        tc_text_add(&t, "the new view that it received");
    }
    t = tc_finding_fact(&f, observation->time_ns, observation->node);
    tc_text_add(&t, "log line: in view %" PRIu64, view);
    o->env->report(o->env->judge, &f);
}

/* `act`: the vote that the observed message begins with, or the place and value of the observed execution. */
static void check_act(struct tc_oracle *o, const struct tc_observation *observation, uint16_t node,
                      const struct tc_statement *act)
{
    struct tc_bad_offer bad;
    const enum tc_grounds grounds =
        tc_oracle_judges(o->env, node) ? tc_offers_judge(o->delivered, node, act, &bad) : TC_GROUNDS_GOOD;
    o->unexplained += grounds == TC_GROUNDS_UNKNOWN;
    if (grounds != TC_GROUNDS_BAD)
        return;
    const struct tc_message *m = observation->kind == TC_OBS_MESSAGE ? observation->message.message : NULL;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_certificate_validity, observation->time_ns, m ? "voted" : "executed");
    tc_nodeset_add(&f.suspects, node);
    f.has_view = act->has_view;
    f.view = act->view;
    f.has_sequence = act->has_sequence;
    f.sequence = act->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s %s ", tc_say_who(node).text, m ? "voted for" : "executed");
    tc_text_add(&t, "%s on a bad certificate", tc_say_value(&act->value).text);
    if (bad.text.len > 0)
        tc_text_add(&t, ": %.*s", (int)bad.text.len, (const char *)bad.text.data);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it received no valid certificate, no quorum of votes and no state transfer instead");
    t = tc_finding_message(&f, bad.frame.time_ns, bad.frame.from, node, TC_NODE_NONE, bad.frame.bytes, false);
    tc_text_add(&t, "the certificate that it received");
    if (m) {
        const bool valid = act->signature.len > 0 && tc_votes_check(o->env->votes, act) == 0;
        t = tc_finding_message(&f, observation->time_ns, node, m->to, node, m->frame, valid);
        tc_finding_describe(&t, o->env, act, m->type);
    } else {
        t = tc_finding_fact(&f, observation->time_ns, node);
        tc_text_add(&t, "execution line of sequence %" PRIu64, act->sequence);
    }
    o->env->report(o->env->judge, &f);
}

static void check_execution(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_statement act = {
        .has_sequence = true, .sequence = observation->executed.sequence, .value = observation->executed.value};
    if (o->delivered && observation->executed.origin == TC_EXEC_EXECUTED)
        check_act(o, observation, observation->node, &act);
}

static bool has_certificates(const struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (TC_KIND_BIT(m->statements[i].kind) & CARRIERS)
            return true;
    return false;
}

/* Checks a replica's first copy of a vote, and records what correct replicas are offered. */
static void follow_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    if (count > 0 && (votes[0].flags & TC_VOTE_SPOKEN) && m->statements[0].kind == TC_KIND_VOTE)
        check_act(o, observation, m->from, &m->statements[0]);
    if (!observation->message.delivered || !tc_oracle_judges(o->env, m->to))
        return;
    const struct judged *judged = has_certificates(m) ? judge_message(o, m) : NULL;
    enum tc_grounds worst = TC_GROUNDS_GOOD;
    if (judged && !judged->valid)
        worst = TC_GROUNDS_BAD;
    else if (judged && (judged->flaw.undecided || judged->flaw.unsigned_count + judged->flaw.untold_count > 0))
        worst = TC_GROUNDS_UNKNOWN;
    tc_offers_deliver(o->delivered, observation, worst);
}

static void certificate_validity_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!o->env->has_messages)
        return;
    if (observation->kind == TC_OBS_VIEW) {
        if (observation->view.active && o->env->links_complete && tc_oracle_judges(o->env, observation->node))
            check_entered_view(o, observation);
        return;
    }
    if (observation->kind == TC_OBS_EXECUTED) {
        check_execution(o, observation);
        return;
    }
    const struct tc_message *m = observation->message.message;
    if (o->delivered)
        follow_message(o, observation);
    if (!has_certificates(m))
        return;
    enum tc_kind kind = m->statements[0].kind;
    const bool is_unchecked = tc_relay_is_blind(o->env->protocol) && m->statements[0].origin == TC_ORIGIN_RELAYED;
    /* A replica that forwards a state does not act on it, but is responsible for the checkpoints that it sends. */
    if (observation->message.sent && !m->touched && !is_unchecked && tc_oracle_judges(o->env, m->from)) {
        struct judged *judged = judge_message(o, m);
        o->undecided += judged->flaw.undecided && !judged->is_counted;
        judged->is_counted = true;
        if (!judged->valid && has_late_members(o))
            keep_sent(o, observation, judged);
        else if (!judged->valid)
            report_sent(o, observation, judged);
    }
    if (kind == TC_KIND_NEW_VIEW && observation->message.delivered && m->to < o->env->protocol_env.cluster->n)
        record_offer(o, observation, m->to);
}

/* Counts the power of all validators outside the cluster file as signed: their signatures are not checked. */
static bool is_short_of_power(const struct tc_oracle *o, const struct tc_certificate_flaw *flaw)
{
    const struct tc_protocol_env *env = &o->env->protocol_env;
    const struct tc_power_set *set = tc_powers_at(env->powers, flaw->what.sequence);
    const uint64_t outside = flaw->has_strangers ? tc_powers_outside(set) : 0;
    return tc_powers_sum(set, &flaw->members) + outside <
           tc_powers_needed(o->env->protocol, set, flaw->what.kind, flaw->what.phase);
}

/* Judges the kept messages at the end, when the validator sets are as complete as they will be. False if no certificate
 * can be judged. */
static bool weigh_kept(struct tc_oracle *o, struct tc_oracle_result *result)
{
    if (!has_late_members(o) || o->certificates == 0)
        return true;
    o->certificates -= o->untold < o->certificates ? o->untold : o->certificates;
    if (o->certificates == 0) {
        tc_oracle_not_judged(result, "no replica reported the voting powers at that time");
        return false;
    }
    for (uint32_t i = 0; i < o->kept_count; i++) {
        if (is_power_known(o, o->kept[i].flaw.what.sequence) && is_short_of_power(o, &o->kept[i].flaw))
            report_kept(o, &o->kept[i]);
        else
            o->flawed--;
    }
    return true;
}

static void certificate_validity_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = o->certificates;
    snprintf(result->unit, sizeof result->unit, "certificates");
    if (!o->env->has_messages) {
        tc_oracle_not_judged(result, "messages are not seen");
        return;
    }
    if (!weigh_kept(o, result))
        return;
    result->compared = o->certificates;
    if (o->certificates == 0 && o->unsigned_count > 0) {
        tc_oracle_not_judged(
            result, "its certificates cannot be verified: add `signers` and `sign` to their entries in `says`");
        return;
    }
    if (o->certificates == 0 && o->memberless > 0) {
        tc_oracle_not_judged(
            result,
            "the members are not known for its certificates: add `epoch` or `sequence` to their entries in `says`");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s certificates checked", tc_say_number(o->certificates).text);
    if (o->flawed)
        tc_text_add(&t, ", %" PRIu64 " bad", o->flawed);
    if (o->undecided) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t, ", %" PRIu64 " messages undecided (budget of verifications, or a key is missing)",
                    o->undecided);
    }
    if (o->unsigned_count)
        tc_text_add(&t, ", %" PRIu64 " more not verified (their entries in `says` lack `signers` or `sign`)",
                    o->unsigned_count);
    if (o->memberless)
        tc_text_add(&t, ", %" PRIu64 " more not checked (their members are not known)", o->memberless);
    if (o->unexplained) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t,
                    "; %" PRIu64 " votes or executions followed an invalid certificate, and may rest on messages that "
                    "were not read or verified: describe catch-up with a `sync` entry",
                    o->unexplained);
    }
    if (o->delivered && tc_offers_unwatched(o->delivered)) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t, "; to see whether replicas executed on invalid certificates, add `decided`, and a `value` to "
                        "their entries");
    }
}

const struct tc_oracle_class tc_oracle_certificate_validity = {
    .name = "certificate-validity",
    .summary = "correct replicas act only on certificates of a quorum of distinct members with valid signatures",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_VIEW) | TC_OBS_BIT(TC_OBS_EXECUTED),
    .kinds = TC_KIND_BIT(TC_KIND_COUNT) - 1,
    .needs_links = true,
    .size = sizeof(struct tc_oracle),
    .init = certificate_validity_init,
    .wants = certificate_validity_wants,
    .observe = certificate_validity_observe,
    .finish = certificate_validity_finish,
    .release = certificate_validity_release,
};
