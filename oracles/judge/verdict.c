/* The run's verdict in one sentence, from the outcomes of all oracles. */
#include <inttypes.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/oracles.h"
#include "proxy/runner/verdict.h"

const char *tc_status_name(enum tc_status status)
{
    switch (status) {
    case TC_HOLDS:
        return "holds";
    case TC_CAUGHT:
        return "caught";
    case TC_NOT_JUDGED:
        return "not judged";
    case TC_INCONCLUSIVE:
        return "inconclusive";
    case TC_EXPECTED:
        return "expected";
    case TC_THRESHOLD:
        return "threshold";
    case TC_VIOLATED:
        return "violated";
    }
    return "?";
}

/* ---- the run's verdict ---- */

/* Orders violations by time, then by the order of observation. Of two findings from one observation the broken rule
 * precedes its consequence. What an attack brought about precedes a rule that is broken without any. */
static bool is_earlier(const struct tc_finding *f, const struct tc_finding *first)
{
    if (f->is_unprovoked != first->is_unprovoked)
        return first->is_unprovoked;
    if (f->time_ns != first->time_ns)
        return f->time_ns < first->time_ns;
    if (f->order != first->order)
        return f->order < first->order;
    return strcmp(f->oracle, tc_oracle_justification.name) == 0 && strcmp(first->oracle, f->oracle) != 0;
}

/* The finding that decides the verdict. Of violations it is the earliest, because there the first error happened. Of
 * expected breaches it is that of the first oracle in the table, which describes the loss most plainly. */
const struct tc_finding *tc_judge_find_first(const struct tc_judge *judge, enum tc_status status)
{
    const struct tc_finding *first = NULL;
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        bool counts = !tc_judge_is_blameless(judge, subscriber) && !tc_judge_unjudged(judge, subscriber);
        for (size_t k = 0; counts && k < subscriber->judgement.finding_count; k++) {
            const struct tc_finding *f = &subscriber->findings[k];
            bool before = !first || (status == TC_VIOLATED && is_earlier(f, first));
            if (before && tc_judge_weigh(judge, f) == status)
                first = f;
        }
    }
    return first;
}

/* Counts over the oracles that judge a property, in the order of enum tc_status. */
struct tally {
    uint32_t of[TC_VIOLATED + 1];
    struct tc_nodeset caught;
};

static struct tally make_tally(const struct tc_judge *judge)
{
    struct tally tally = {0};
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct tc_judgement *judgement = &judge->subscribers[i].judgement;
        tally.of[judgement->status]++;
        if (judgement->status == TC_CAUGHT)
            tc_nodeset_union(&tally.caught, &judge->subscribers[i].named);
    }
    return tally;
}

/* NULL where each replica has one vote, also if a table tells which of them are a group's members. */
static const struct tc_powers *find_weights(const struct tc_judge *judge)
{
    return tc_powers_weigh(judge->config.protocol, judge->config.env.cluster) ? judge->env.protocol_env.powers : NULL;
}

static bool is_one_each(const struct tc_power_set *set, uint32_t n)
{
    for (uint32_t node = 0; node < n; node++)
        if (set->of[node] > 1)
            return false;
    return true;
}

/* ", by groups 2+2+0+0" */
static void add_placement(struct tc_text *t, const struct tc_cluster *cluster, const struct tc_nodeset *faulty)
{
    for (uint32_t group = 1; group <= cluster->group_count; group++) {
        const struct tc_nodeset within = tc_group_within(cluster, group, faulty);
        tc_text_add(t, "%s%" PRIu32, group == 1 ? ", by groups " : "+", tc_nodeset_count(&within));
    }
}

/* "2 traitors of 1 allowed"; where votes weigh: "1 traitor with 40.0 % of the voting power", or without that where it
 * was taken from them. */
static void add_faulty(struct tc_text *t, const struct tc_judge *judge, const struct tc_nodeset *faulty,
                       const char *what, uint64_t sequence)
{
    const struct tc_cluster *cluster = judge->config.env.cluster;
    const struct tc_powers *powers = find_weights(judge);
    const uint32_t count = tc_judge_replicas_in(judge, faulty);
    if (powers && count == 0) {
        tc_text_add(t, "no %s", what);
        return;
    }
    tc_text_add(t, "%" PRIu32 " %s%s", count, what, count == 1 ? "" : "s");
    const struct tc_power_set *set = powers ? tc_powers_at(powers, sequence) : NULL;
    const uint64_t power = set ? tc_powers_sum(set, faulty) : 0;
    if (cluster->group_count > 0 && cluster->group == 0)
        add_placement(t, cluster, faulty);
    else if (cluster->group > 0 && set && is_one_each(set, judge->n))
        tc_text_add(t, ", %" PRIu64 " among the %" PRIu64 " that vote", power, set->total);
    else if (power > 0)
        tc_text_add(t, " with %.1f %% of the voting power", 100.0 * (double)power / (double)set->total);
    else if (!powers)
        tc_text_add(t, " of %" PRIu32 " allowed", judge->f);
    if (cluster->group > 0)
        tc_text_add(t, " in group %" PRIu32, cluster->group);
}

/* A wiped replica is in the Byzantine set, but is no traitor: it runs its own program. */
static void add_byzantine(struct tc_text *t, const struct tc_judge *judge, const struct tc_faults *faults,
                          uint64_t sequence)
{
    const char *what = tc_nodeset_empty(&faults->wiped) ? "traitor" : "faulty replica";
    add_faulty(t, judge, &faults->signed_for, what, sequence);
}

static void add_blame(struct tc_text *t, const struct tc_judge *judge, const struct tc_finding *f)
{
    judge = tc_judge_of_group(judge, f->group);
    if (f->property == TC_LIVENESS)
        add_faulty(t, judge, &f->faults.liveness, "faulty replica", f->undecided);
    else
        add_byzantine(t, judge, &f->faults, f->has_sequence ? f->sequence : f->undecided);
}

static void add_signed_for_none(struct tc_text *t, const struct tc_judge *judge)
{
    tc_text_add(t, "turncoat signed for 0 replicas of %" PRIu32 " allowed",
                judge->groups ? tc_groups_bearable(judge->config.env.cluster) : judge->f);
}

static void add_with_blame(struct tc_text *t, const struct tc_judge *judge, const struct tc_finding *f)
{
    tc_text_add(t, "with ");
    add_blame(t, judge, f);
}

static void add_traitors(struct tc_text *t, const struct tc_judge *judge, const struct tc_finding *f)
{
    /* a traitor that is only silent signed nothing */
    if (f->property != TC_LIVENESS && tc_judge_replicas_in(judge, &f->faults.signed_for) == 0)
        add_signed_for_none(t, judge);
    else
        add_with_blame(t, judge, f);
}

static void describe_violation(struct tc_text *t, const struct tc_judge *judge, const struct tc_finding *f)
{
    if (!f) {
        tc_text_add(t, "VIOLATED");
        return;
    }
    tc_text_add(t, "%s violated, ", f->oracle);
    add_traitors(t, judge, f);
}

static void describe_expected_breach(struct tc_text *t, const struct tc_judge *judge, const struct tc_finding *f)
{
    if (!f)
        return;
    const bool foreseen = judge->config.expect == TC_EXPECTED;
    tc_text_add(t, "%s breached %s, ", f->oracle, foreseen ? "as expected" : "beyond f");
    add_with_blame(t, judge, f);
    tc_text_add(t, "%s", foreseen ? "" : ", which theory allows and this scenario did not expect");
}

static void describe_bound(struct tc_text *t, const struct tc_judge *judge)
{
    if (judge->groups)
        tc_text_add(t, "a group tolerates less than a third of its members");
    else if (judge->env.protocol_env.powers)
        tc_text_add(t, "a chain tolerates less than a third of its voting power");
    else
        tc_text_add(t, "%" PRIu32 " replicas tolerate %" PRIu32 " faulty, because n must be at least 3f+1", judge->n,
                    judge->f);
}

static void add_accountable(struct tc_text *t, const struct tc_judge *judge)
{
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        if (subscriber->judgement.oracle != &tc_oracle_accountability || tc_nodeset_count(&subscriber->named) == 0)
            continue;
        tc_text_add(t, "; accountability: blamed %s", tc_say_nodes(&subscriber->named).text);
    }
}

static bool is_evidence(const struct tc_claim *claim)
{
    return strcmp(claim->name, "evidence") == 0;
}

/* The first claim that is open and not waived: that of evidence, or another one. NULL: none is. */
static const struct tc_claim *find_open(const struct tc_judge *judge, bool of_evidence)
{
    for (size_t i = 0; i < judge->claim_count; i++) {
        const struct tc_claim *claim = &judge->claims[i];
        if (claim->outcome == TC_OPEN && !claim->is_waived && is_evidence(claim) == of_evidence)
            return claim;
    }
    return NULL;
}

/* Describes why a run without a breach proves nothing. False if it does prove something. */
static bool describe_inconclusive(struct tc_text *t, const struct tc_judge *judge, const char *prefix)
{
    const struct tc_claim *open = find_open(judge, false);
    /* What was not read may be why other claims are open. */
    for (size_t i = 0; judge->unread[0] && i < judge->claim_count; i++)
        if (strcmp(judge->claims[i].name, "safety") == 0 && judge->claims[i].outcome == TC_OPEN &&
            !judge->claims[i].is_waived && open &&
            (strcmp(open->name, "premise") == 0 || strcmp(open->name, "steps") == 0))
            open = &judge->claims[i];
    if (open)
        tc_text_add(t, "%s%s%s%s", prefix, open->oracle ? open->oracle : "", open->oracle ? ": " : "", open->text);
    return open != NULL;
}

static void describe_waived(struct tc_text *t, const struct tc_judge *judge)
{
    const char *before = "; waived: ";
    for (size_t i = 0; i < judge->claim_count; i++)
        if (judge->claims[i].is_waived) {
            tc_text_add(t, "%s%s", before, judge->claims[i].name);
            before = ", ";
        }
}

static void describe_holds(struct tc_text *t, const struct tc_judge *judge, const struct tally *tally)
{
    tc_text_add(t, "%" PRIu32 " oracles hold, ", tally->of[TC_HOLDS]);
    if (tc_judge_replicas_in(judge, &judge->faults.signed_for) ==
        0) { /* turncoat signs nothing for silent, slow or stopped replicas */
        add_signed_for_none(t, judge);
    } else {
        tc_text_add(t, "with ");
        add_byzantine(t, judge, &judge->faults, TC_SEQUENCE_LATEST);
    }
    if (tally->of[TC_NOT_JUDGED] > 0)
        tc_text_add(t, ", %" PRIu32 " of %zu oracles not judged", tally->of[TC_NOT_JUDGED], judge->subscriber_count);
    if (tc_nodeset_count(&tally->caught) > 0)
        tc_text_add(t, "; %s caught", tc_say_whos(&tally->caught).text);
    describe_waived(t, judge);
}

/* A scenario that expects a breach names it, and with it the claims that such a breach leaves open. */
static int choose_exit_code(const struct tc_judge *judge, const struct tally *tally, uint32_t missed,
                            enum tc_status status)
{
    const bool is_named = status != TC_HOLDS && status == judge->config.expect;
    struct tc_parts parts = {0};
    tc_parts_add(&parts, TC_PART_HELD, false, tally->of[TC_HOLDS]);
    tc_parts_add(&parts, TC_PART_VIOLATED, is_named, tally->of[TC_VIOLATED]);
    tc_parts_add(&parts, TC_PART_VIOLATED, is_named || judge->config.expect == TC_EXPECTED, tally->of[TC_EXPECTED]);
    tc_parts_add(&parts, status == TC_EXPECTED ? TC_PART_VIOLATED : TC_PART_MISSED, is_named, missed);
    tc_parts_add(&parts, TC_PART_STALE, false, judge->config.expect != TC_HOLDS && !is_named);
    for (const struct tc_claim *claim = judge->claims; claim < judge->claims + judge->claim_count; claim++)
        if (claim->outcome == TC_OPEN)
            tc_parts_add(&parts, TC_PART_OPEN, claim->is_waived || (is_named && !is_evidence(claim)), 1);
        else /* a breach that is not waived is among those of the oracles */
            tc_parts_add(&parts, claim->is_waived ? TC_PART_VIOLATED : TC_PART_HELD, claim->is_waived, 1);
    return tc_parts_exit_code(&parts);
}

/* Missed thresholds are expected for MACs: a client or a fault on the way can damage the MACs of a request for some
 * replicas alone, which is impossible with signatures. That is a weakness of the configuration and no bug. */
static bool is_known_weakness(const struct tc_judge *judge)
{
    return judge->faults.effective > 0 && judge->env.protocol_env.cluster->request_authentication == TC_AUTH_MAC;
}

/* Adds what the scenario expects and the run lacks. */
static void add_unmet(struct tc_text *t, const struct tc_judge *judge, enum tc_status status)
{
    const struct tc_claim *uncaught = find_open(judge, true);
    if (status == judge->config.expect && uncaught)
        tc_text_add(t, "; but %s", uncaught->text);
    else if (status == TC_HOLDS && judge->config.expect != TC_HOLDS)
        tc_text_add(t, "; but the expected breach did not occur");
}

/* Writes the bound and the sentence, from the headline and the deciding finding. */
static void write_sentence(const struct tc_judge *judge, struct tc_verdict_summary *out)
{
    struct tc_text t = tc_text_begin(out->sentence, sizeof out->sentence);
    if (!out->first) {
        if (out->status == TC_HOLDS || out->status == TC_INCONCLUSIVE)
            tc_text_add(&t, "%s: ", tc_status_name(out->status));
        tc_text_add(&t, "%s", out->headline);
        return;
    }
    if (out->status == TC_VIOLATED) {
        tc_text_add(&t, "VIOLATED %s, ", out->first->oracle);
        add_traitors(&t, judge, out->first);
        tc_text_add(&t, ": %s", out->first->text);
    } else {
        struct tc_text bound = tc_text_begin(out->bound, sizeof out->bound);
        describe_bound(&bound, judge);
        tc_text_add(&t, "%s: %s; %s", out->headline, out->bound, out->first->text);
        add_accountable(&t, judge);
    }
    add_unmet(&t, judge, out->status);
}

void tc_judge_summary(struct tc_judge *judge, uint32_t thresholds_missed, struct tc_verdict_summary *out)
{
    tc_judge_list_claims(judge);
    *out = (struct tc_verdict_summary){
        .claims = judge->claims, .claim_count = judge->claim_count, .excuses = judge->env.excuses};
    struct tally tally = make_tally(judge);
    struct tc_text t = tc_text_begin(out->headline, sizeof out->headline);
    const struct tc_claim *uncaught = find_open(judge, true);
    enum tc_status expect = judge->config.expect;
    if (tally.of[TC_VIOLATED] > 0) {
        out->status = TC_VIOLATED;
        out->first = tc_judge_find_first(judge, TC_VIOLATED);
        describe_violation(&t, judge, out->first);
    } else if (thresholds_missed > 0 && is_known_weakness(judge)) {
        out->status = TC_EXPECTED;
        tc_text_add(&t,
                    "%" PRIu32 " threshold%s missed, as is to be expected: requests have MACs, which can be valid for "
                    "some replicas only (Aardvark, NSDI'09)",
                    thresholds_missed, thresholds_missed == 1 ? "" : "s");
        tc_text_add(&t, "%s", expect == TC_EXPECTED ? "" : "; this scenario did not expect it");
    } else if (thresholds_missed > 0) {
        out->status = TC_THRESHOLD;
        tc_text_add(&t, "%" PRIu32 " threshold%s missed", thresholds_missed, thresholds_missed == 1 ? "" : "s");
    } else if (tally.of[TC_EXPECTED] > 0) {
        out->status = TC_EXPECTED;
        out->first = tc_judge_find_first(judge, TC_EXPECTED);
        describe_expected_breach(&t, judge, out->first);
    } else if (describe_inconclusive(&t, judge, "")) {
        out->status = TC_INCONCLUSIVE;
    } else {
        out->status = TC_HOLDS;
        describe_holds(&t, judge, &tally);
    }
    if (out->first) {
        struct tc_text blame = tc_text_begin(out->blame, sizeof out->blame);
        add_blame(&blame, judge, out->first);
    }
    if (out->status == TC_VIOLATED || out->status == TC_THRESHOLD) {
        struct tc_text doubt = tc_text_begin(out->doubt, sizeof out->doubt);
        if (!describe_inconclusive(&doubt, judge, "inconclusive: ") && uncaught)
            tc_text_add(&doubt, "%s", uncaught->text);
    }
    out->exit_code = choose_exit_code(judge, &tally, thresholds_missed, out->status);
    out->as_expected = out->exit_code == 0;
    if (!out->first)
        add_unmet(&t, judge, out->status);
    write_sentence(judge, out);
}
