/* The findings of oracles: stores them with their evidence, and weighs them by the number of faulty replicas and the
 * cluster's bound.
 *
 * Safety is judged while the Byzantine set has at most f members, and liveness while the faulty or unreachable set
 * has (proxy/engine/faults.c). With groups, f and both sets count for each group. A replica joins the Byzantine set
 * with its first lie. What it had executed is then compared only if a correct replica executed it, too. A replica
 * that was only wiped may forget its earlier promises, but it must keep new ones, must not crash, must catch up, and
 * must execute what the others did. A detector that names a correct replica has found a violation.
 *
 * If replicas store no votes, one that has restarted is in the Byzantine set for the sequence numbers of restarts.h.
 *
 * A wrong clock, a slow processor or a bad disk never makes a replica Byzantine. The replica must not equivocate,
 * disagree or forget its promises, however many replicas have such a fault.
 *
 * The reference PBFT with `authentication = "mac"` has the known weakness of MAC vectors: only some replicas may
 * accept a client's authenticator. A threshold that it misses under an attack is therefore expected. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/identity.h"
#include "oracles/facts/oracles.h"
#include "proxy/base/array.h"

/* The result of all findings of one oracle. */
struct outcome {
    uint64_t violated, expected;
    bool unknown; /* a breach that cannot be weighed */
};

/* The number of replicas in the set; Byzantine clients do not count for f. */
uint32_t tc_judge_replicas_in(const struct tc_judge *judge, const struct tc_nodeset *set)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < judge->n; i++)
        count += tc_nodeset_has(set, i) && tc_group_counts(judge->config.env.cluster, i);
    return count;
}

bool tc_judge_are_traitors(const struct tc_judge *judge, const struct tc_nodeset *nodes, bool binds_wiped)
{
    struct tc_nodeset traitors = judge->faults.signed_for;
    for (size_t i = 0; binds_wiped && i < TC_NODES_MAX / 64; i++)
        traitors.words[i] &= ~judge->faults.wiped.words[i];
    return tc_nodeset_subset(nodes, &traitors);
}

/* A breach is a violation if the faulty replicas are within the bound, else it is what theory expects. */
static enum tc_status weigh_by_faults(const struct tc_judge *judge, const struct tc_nodeset *faulty, uint64_t sequence)
{
    switch (tc_bound_of(&judge->env.protocol_env, faulty, sequence)) {
    case TC_BOUND_WITHIN:
        return TC_VIOLATED;
    case TC_BOUND_BEYOND:
        return TC_EXPECTED;
    default:
        return TC_INCONCLUSIVE;
    }
}

/* Weighs one finding by the faults in force at its time. Voting powers are read at the time of the call, because
 * replicas may report the validator set later than the finding. So are the signers of a detector's proof: the Byzantine
 * set only grows, and a forged signature may be observed a moment before the change of the set. */
enum tc_status tc_judge_weigh(const struct tc_judge *judge, const struct tc_finding *f)
{
    if (f->stated && f->property != TC_DETECTOR)
        return f->stated;
    const struct tc_judge *own = tc_judge_of_group(judge, f->group);
    if (own->captured_order && f->order >= own->captured_order && f->property <= TC_LIVENESS)
        return TC_EXPECTED;
    switch (f->property) {
    case TC_SAFETY:
        return weigh_by_faults(own, &f->faults.signed_for, f->has_sequence ? f->sequence : f->undecided);
    case TC_LIVENESS:
        return weigh_by_faults(own, &f->faults.liveness, f->undecided);
    case TC_DETECTOR:
        return tc_judge_are_traitors(judge, &f->suspects, f->binds_wiped) ? TC_CAUGHT : TC_VIOLATED;
    case TC_MEASURE:
        break;
    }
    return TC_HOLDS;
}

static void count_finding(const struct tc_judge *judge, const struct tc_finding *f, struct outcome *outcome)
{
    const enum tc_status status = tc_judge_weigh(judge, f);
    outcome->violated += status == TC_VIOLATED;
    outcome->expected += status == TC_EXPECTED;
    outcome->unknown |= status == TC_INCONCLUSIVE;
}

/* A safety property binds correct replicas only: what Byzantine replicas do among themselves is no breach. */
static bool is_among_traitors(const struct tc_judge *judge, const struct tc_oracle_class *oracle,
                              const struct tc_finding *f)
{
    return !tc_nodeset_empty(&f->suspects) &&
           tc_judge_are_traitors(judge, &f->suspects, oracle->binds_wiped || f->binds_wiped);
}

struct subscriber *tc_judge_find_subscriber(const struct tc_judge *judge, const char *name)
{
    for (size_t i = 0; i < judge->subscriber_count; i++)
        if (strcmp(judge->subscribers[i].judgement.oracle->name, name) == 0)
            return (struct subscriber *)&judge->subscribers[i];
    return NULL;
}

void tc_judge_finding_free(struct tc_finding *finding)
{
    for (uint32_t i = 0; i < finding->evidence_count; i++)
        free((void *)(uintptr_t)finding->evidence[i].frame.data);
}

/* Copies the evidence's bytes; without memory for them only the texts are kept. */
static void own_evidence(struct tc_judge *judge, struct tc_finding *finding)
{
    for (uint32_t i = 0; i < finding->evidence_count; i++) {
        struct tc_slice *frame = &finding->evidence[i].frame;
        uint8_t *copy = frame->len > 0 ? malloc(frame->len) : NULL;
        if (copy)
            memcpy(copy, frame->data, frame->len);
        else if (frame->len > 0)
            judge->out_of_memory = true;
        *frame = (struct tc_slice){.data = copy, .len = copy ? frame->len : 0};
    }
}

/* Replaces "view" and "sequence number" by the protocol's words. Texts that quote a node's log or a script's check
 * are left as they are. */
static void put_words(const struct tc_judge *judge, const struct tc_oracle_class *oracle, char *text, size_t size)
{
    char words[sizeof((struct tc_finding *)0)->because];
    const uint32_t quotes = TC_OBS_BIT(TC_OBS_COMPLAINT) | TC_OBS_BIT(TC_OBS_HALTED);
    if (oracle == &tc_oracle_checks || !judge->config.protocol->sequence_word || (oracle->observations & quotes))
        return;
    struct tc_text t = tc_text_begin(words, sizeof words);
    tc_text_words(&t, judge->config.protocol, text);
    snprintf(text, size, "%s", words);
}

static bool has_identity(const struct tc_finding *findings, size_t count, const struct tc_finding *wanted)
{
    for (size_t i = 0; i < count; i++)
        if (tc_finding_has_same_identity(&findings[i], wanted))
            return true;
    return false;
}

/* Makes room in a full list: drops the last finding that repeats an identity, or else the very last. */
static void drop_repeated_finding(struct tc_finding findings[static TC_FINDINGS_MAX])
{
    size_t at = TC_FINDINGS_MAX - 1;
    while (at > 0 && !has_identity(findings, at, &findings[at]))
        at--;
    at = at > 0 ? at : TC_FINDINGS_MAX - 1;
    tc_judge_finding_free(&findings[at]);
    memmove(&findings[at], &findings[at + 1], (TC_FINDINGS_MAX - 1 - at) * sizeof *findings);
}

/* The entry for the next finding; NULL if enough are kept. One with a new identity always gets one, and so does a
 * detector's finding that names a further replica. */
static struct tc_finding *find_finding_place(struct tc_judge *judge, struct subscriber *subscriber, bool is_new)
{
    size_t count = subscriber->judgement.finding_count;
    if (count == TC_FINDINGS_MAX) {
        if (!is_new)
            return NULL;
        drop_repeated_finding(subscriber->findings);
        return &subscriber->findings[count - 1];
    }
    if (!TC_RESERVE(subscriber->findings, subscriber->findings_size, count + 1)) {
        judge->out_of_memory = true;
        return NULL;
    }
    subscriber->judgement.findings = subscriber->findings;
    subscriber->judgement.finding_count++;
    return &subscriber->findings[count];
}

/* Whether a restarted replica did it by forgetting its votes, alone or with traitors. */
static bool is_excused_by_restart(const struct tc_judge *judge, const struct tc_finding *finding)
{
    const struct tc_judge *own = tc_judge_of_group(judge, finding->group);
    const struct tc_nodeset forgetful = tc_restarts_find_faulty(&own->restarts, &own->env, finding);
    const struct tc_nodeset others = tc_nodeset_without(&finding->suspects, &forgetful);
    return finding->needs_memory && !tc_nodeset_equal(&others, &finding->suspects) &&
           tc_nodeset_subset(&others, &judge->faults.signed_for);
}

/* Adds the restarted replicas to the faults of a finding, if they take those beyond the bound. They explain no crash,
 * no lost decision, and no step that a replica's own messages do not justify. */
static void count_restarts(const struct tc_judge *own, const struct tc_oracle_class *oracle, struct tc_finding *f)
{
    if (f->property != TC_SAFETY || oracle == &tc_oracle_crashes || oracle == &tc_oracle_durability ||
        oracle == &tc_oracle_justification)
        return;
    const struct tc_nodeset forgetful = tc_restarts_find_faulty(&own->restarts, &own->env, f);
    const struct tc_nodeset added = tc_nodeset_without(&forgetful, &f->faults.signed_for);
    struct tc_nodeset all = f->faults.signed_for;
    tc_nodeset_union(&all, &added);
    if (tc_nodeset_empty(&added) ||
        weigh_by_faults(own, &all, f->has_sequence ? f->sequence : f->undecided) == TC_VIOLATED)
        return;
    f->faults.signed_for = all;
    tc_nodeset_union(&f->faults.wiped, &added);
}

/* Copies the finding to `place`, with what the judge adds. The evidence's bytes stay borrowed. */
static void complete_finding(const struct tc_judge *judge, const struct subscriber *subscriber,
                             const struct tc_finding *finding, struct tc_finding *place)
{
    const struct tc_judge *own = tc_judge_of_group(judge, finding->group);
    *place = *finding;
    place->oracle = subscriber->judgement.oracle->name;
    place->faults = own->faults;
    place->mix = tc_halt_find_mix(&own->halt, place);
    place->undecided = own->decided + 1;
    place->order = judge->order;
    count_restarts(own, subscriber->judgement.oracle, place);
    tc_resets_explain(&own->resets, &own->env.protocol_env, place);
    tc_halt_sign(&own->halt, &own->env.protocol_env, place);
    if (subscriber->judgement.oracle == &tc_oracle_crashes && judge->place[0] &&
        tc_nodeset_has(&finding->suspects, judge->place_node))
        snprintf(place->because, sizeof place->because, "it was in %s", judge->place);
    put_words(judge, subscriber->judgement.oracle, place->text, sizeof place->text);
    put_words(judge, subscriber->judgement.oracle, place->because, sizeof place->because);
    for (uint32_t i = 0; i < place->evidence_count; i++)
        put_words(judge, subscriber->judgement.oracle, place->evidence[i].text, sizeof place->evidence[i].text);
}

/* Only the last report of a crash knows its stack, so the earlier ones get its signature. */
static void share_signature(struct tc_finding *findings, size_t count, const struct tc_finding *last)
{
    for (size_t i = 0; last->incident && last->signature[0] && i < count; i++)
        if (findings[i].incident == last->incident && tc_nodeset_equal(&findings[i].suspects, &last->suspects))
            memcpy(findings[i].signature, last->signature, sizeof last->signature);
}

static void store_finding(struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding)
{
    bool names_new = finding->property == TC_DETECTOR && !tc_nodeset_subset(&finding->suspects, &subscriber->named);
    /* A wiped replica may have been named only for what it is excused from. */
    names_new |= finding->property == TC_DETECTOR && finding->binds_wiped &&
                 tc_nodeset_subset(&finding->suspects, &judge->faults.wiped);
    tc_nodeset_union(&subscriber->named, &finding->suspects);
    subscriber->judgement.finding_total++;
    share_signature(subscriber->findings, subscriber->judgement.finding_count, finding);
    const bool is_new = names_new || !has_identity(subscriber->findings, subscriber->judgement.finding_count, finding);
    struct tc_finding *place = find_finding_place(judge, subscriber, is_new);
    if (!place) {
        if (finding->property != TC_DETECTOR) { /* a similar one is kept */
            struct outcome outcome = {0};
            count_finding(judge, finding, &outcome);
            subscriber->violations += outcome.violated;
            subscriber->expected += outcome.expected;
        }
        return;
    }
    *place = *finding;
    own_evidence(judge, place);
}

void tc_judge_keep_waived(struct tc_judge *judge, const struct subscriber *subscriber, const struct tc_finding *finding)
{
    struct tc_finding whole;
    complete_finding(judge, subscriber, finding, &whole);
    whole.evidence_count = 0;
    share_signature(judge->waived, judge->waived_count, &whole);
    if (judge->waived_count == TC_FINDINGS_MAX || tc_judge_weigh(judge, &whole) != TC_VIOLATED ||
        has_identity(judge->waived, judge->waived_count, &whole))
        return;
    struct tc_finding *grown = realloc(judge->waived, (judge->waived_count + 1) * sizeof *grown);
    if (!grown) {
        judge->out_of_memory = true;
        return;
    }
    judge->waived = grown;
    grown[judge->waived_count++] = whole;
}

/* A map of reactions signs for any number of replicas, so their crashes would not count. It waives them instead, and
 * then gets them all listed. */
static bool is_waived_crash(struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding)
{
    if (subscriber->judgement.oracle != &tc_oracle_crashes)
        return false;
    struct tc_finding crash = *finding;
    crash.stated = TC_VIOLATED;
    return tc_judge_set_aside(judge, subscriber, &crash);
}

void tc_judge_report(void *self, const struct tc_finding *finding)
{
    struct tc_judge *judge = self;
    struct subscriber *subscriber = tc_judge_find_subscriber(judge, finding->oracle);
    if (!subscriber || (subscriber->judgement.oracle->needs_links && (judge->spliced || judge->has_undecoded)))
        return;
    if (is_waived_crash(judge, subscriber, finding))
        return;
    if ((finding->property == TC_SAFETY && is_among_traitors(judge, subscriber->judgement.oracle, finding)) ||
        is_excused_by_restart(judge, finding) || tc_judge_set_aside(judge, subscriber, finding))
        return;
    struct tc_finding whole;
    const char *mark = tc_judge_find_mark(judge, subscriber, finding);
    complete_finding(judge, subscriber, finding, &whole);
    if (mark && !judge->config.ignores_marks && tc_judge_keep_marked(judge, subscriber, &whole, mark))
        return;
    /* The replicas become correct again, but a fork that they were allowed to make stays. */
    const bool has_restarts = !tc_nodeset_equal(&whole.faults.wiped, &judge->faults.wiped);
    if (has_restarts && subscriber->judgement.oracle == &tc_oracle_agreement && !judge->groups &&
        !judge->captured_order)
        judge->captured_order = judge->order;
    store_finding(judge, subscriber, &whole);
    tc_judge_recount(judge);
    if (judge->listener && tc_judge_is_final(judge, subscriber))
        tc_judge_announce(judge, subscriber, &whole);
}

/* Weighs all findings of an oracle by what is known now. */
static struct outcome weigh_subscriber(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    struct outcome outcome = {0};
    const bool has_found = subscriber->violations || subscriber->expected || subscriber->judgement.finding_count;
    if (!has_found || tc_judge_is_blameless(judge, subscriber) || tc_judge_unjudged(judge, subscriber))
        return outcome;
    outcome.violated = subscriber->violations;
    outcome.expected = subscriber->expected;
    for (size_t i = 0; i < subscriber->judgement.finding_count; i++)
        count_finding(judge, &subscriber->findings[i], &outcome);
    return outcome;
}

void tc_judge_recount(struct tc_judge *judge)
{
    judge->violations = 0;
    for (size_t i = 0; i < judge->subscriber_count; i++)
        judge->violations += weigh_subscriber(judge, &judge->subscribers[i]).violated;
}

uint64_t tc_judge_violations(const struct tc_judge *judge)
{
    return judge->violations;
}

bool tc_judge_must_stop(const struct tc_judge *judge)
{
    uint64_t unprovoked = 0;
    for (size_t i = 0; judge->violations > 0 && i < judge->subscriber_count; i++)
        for (size_t k = 0; k < judge->subscribers[i].judgement.finding_count; k++)
            unprovoked += judge->subscribers[i].findings[k].is_unprovoked;
    return judge->violations > unprovoked;
}

/* Moves the earliest finding with the oracle's status to the front: reports quote the first one. */
static void put_decisive_first(const struct tc_judge *judge, struct subscriber *subscriber, enum tc_status status)
{
    size_t i = 0;
    while (i < subscriber->judgement.finding_count && tc_judge_weigh(judge, &subscriber->findings[i]) != status)
        i++;
    if (i == 0 || i == subscriber->judgement.finding_count)
        return;
    const struct tc_finding first = subscriber->findings[i];
    memmove(&subscriber->findings[1], &subscriber->findings[0], i * sizeof first);
    subscriber->findings[0] = first;
}

/* An oracle that compared nothing does not hold, whatever status it returned. */
static void settle_empty(struct tc_judgement *judgement)
{
    struct tc_oracle_result *result = &judgement->result;
    judgement->status = result->status = TC_NOT_JUDGED;
    snprintf(result->reason, sizeof result->reason, "nothing to compare: no %s were seen",
             result->unit[0] ? result->unit : "facts");
}

static void settle_aside(struct subscriber *subscriber)
{
    struct tc_oracle_result *result = &subscriber->judgement.result;
    subscriber->judgement.status = result->status = TC_NOT_JUDGED;
    snprintf(result->reason, sizeof result->reason, "%" PRIu64 " finding%s set aside; it has no other",
             subscriber->set_aside, subscriber->set_aside == 1 ? " is" : "s are");
}

/* There is a finding, and the voting powers that decide whether it is a violation are not known. */
static void settle_unweighed(const struct tc_judge *judge, struct subscriber *subscriber)
{
    struct tc_oracle_result *result = &subscriber->judgement.result;
    subscriber->judgement.status = result->status = TC_INCONCLUSIVE;
    put_decisive_first(judge, subscriber, TC_INCONCLUSIVE);
    snprintf(result->reason, sizeof result->reason,
             "the voting powers are not known (set rpc, or powers in the cluster file), so that the breach cannot "
             "be judged: %s",
             subscriber->findings[0].text);
}

void tc_judge_settle(struct tc_judge *judge)
{
    if (!judge->spliced && tc_judge_hides_replicas(judge))
        tc_judge_withdraw_since(judge, 0);
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        struct subscriber *subscriber = &judge->subscribers[i];
        struct tc_judgement *judgement = &subscriber->judgement;
        const struct tc_unjudged *row = tc_judge_unjudged(judge, subscriber);
        const struct outcome outcome = weigh_subscriber(judge, subscriber);
        judgement->status = judgement->result.status;
        if (row)
            tc_oracle_not_judged(&judgement->result, row->reason);
        if (row)
            judgement->status = TC_NOT_JUDGED;
        else if (tc_judge_is_blameless(judge, subscriber) && judgement->finding_count > 0)
            tc_judge_settle_blameless(judge, subscriber);
        else if (outcome.violated > 0)
            judgement->status = TC_VIOLATED;
        else if (outcome.expected > 0)
            judgement->status = TC_EXPECTED;
        else if (outcome.unknown)
            settle_unweighed(judge, subscriber);
        else if (judge->spliced && judgement->oracle->needs_links)
            tc_judge_settle_spliced(judge, judgement);
        else if (judgement->oracle->property == TC_DETECTOR && judgement->finding_count > 0)
            judgement->status = TC_CAUGHT;
        else if (subscriber->marked[0])
            tc_judge_settle_marked(subscriber);
        else if (subscriber->set_aside > 0)
            settle_aside(subscriber);
        else if (judgement->status == TC_HOLDS && judgement->result.compared == 0)
            settle_empty(judgement);
        put_decisive_first(judge, subscriber, judgement->status);
        put_words(judge, judgement->oracle, judgement->result.reason, sizeof judgement->result.reason);
    }
}
