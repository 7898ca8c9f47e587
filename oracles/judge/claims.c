/* The claims of a run: which it makes, how each ends, and whether more time can settle one.
 *
 * The attack's `expect` says which claims a run makes, and a scenario's `expect.evidence` overrides it. Without an
 * attack or `expect`, a run claims safety and liveness. A hunt and a capture claim only safety. A claim that is not
 * made is still listed if it is broken. So is progress, if the cluster has stopped or the load has failed.
 *
 * - safety is always made. It is shown if agreement or justification was judged, no oracle of safety is in doubt,
 *   and all votes and decisions that should be readable were read.
 * - progress comes with `expect.liveness`. It is shown if the cluster decided under or after the attack, and no wait
 *   exceeded the bound.
 * - replicas comes with `expect.liveness`. It is shown if no correct replica fell behind, unless its excuse has
 *   ended or may last.
 * - clients comes with `expect.liveness`, if served requests can be seen or a client keeps repeating a request.
 * - evidence comes with `expect.evidence`, unless all lies are votes without a view, which contradict nothing. It is
 *   shown if a detector caught a traitor.
 * - premise comes with any attack. It is shown if a fault took effect, the lies were delivered, and what the attack
 *   states came true.
 * - A check of the attack has the outcome of its last report, but a broken check stays broken.
 * - inclusion and reconnection come with `expect.liveness`, if the run had transactions or an outage.
 * - run, roles, traffic, description and thresholds are listed only if they are open.
 *
 * A required oracle or check must be judged and hold, and a required check that was never reported stays open. A note
 * lists the waivers that matched nothing. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "internal.h"
#include "oracles/facts/derived.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/unread.h"
#include "proxy/base/words.h"
#include "proxy/protocol/roles.h"

/* ---- names that the user gives ---- */

const char *const tc_claim_names[] = {"safety", "progress",     "replicas", "clients",     "evidence",   "premise",
                                      "run",    TC_ROLES_CLAIM, "traffic",  "description", "thresholds", "steps",
                                      "load",   "walk",         "faults",   NULL};

bool tc_claim_take_name(const char **list, char name[static TC_NAME_MAX])
{
    if (!*list || !*(*list += strspn(*list, ", ")))
        return false;
    const size_t len = strcspn(*list, ",");
    snprintf(name, TC_NAME_MAX, "%.*s", (int)(len < TC_NAME_MAX ? len : TC_NAME_MAX), *list);
    *list += len;
    return true;
}

static bool has_own_claim(const struct tc_oracle_class *oracle)
{
    return oracle == &tc_oracle_inclusion || oracle == &tc_oracle_reconnection;
}

/* The claim to which an oracle's findings belong; NULL: none. */
static const char *find_claim_name(const struct tc_oracle_class *oracle)
{
    if (oracle == &tc_oracle_checks || oracle->property == TC_MEASURE)
        return NULL;
    if (has_own_claim(oracle))
        return oracle->name;
    if (oracle->property != TC_LIVENESS)
        return "safety";
    if (oracle == &tc_oracle_client_progress || oracle == &tc_oracle_starvation)
        return "clients";
    return oracle == &tc_oracle_replica_progress ? "replicas" : "progress";
}

/* ---- lists of claims ---- */

/* The entry with this name; a new one is shown and has no text. NULL if the list is full. */
static struct tc_claim *find_claim(struct tc_claim *list, size_t *count, size_t max, const char *name)
{
    for (size_t i = 0; i < *count; i++)
        if (strncmp(list[i].name, name, TC_NAME_MAX - 1) == 0)
            return &list[i];
    if (*count == max)
        return NULL;
    struct tc_claim *claim = &list[(*count)++];
    claim->outcome = TC_SHOWN;
    claim->is_waived = false;
    claim->oracle = NULL;
    claim->cause = NULL;
    claim->text[0] = '\0';
    snprintf(claim->name, sizeof claim->name, "%s", name);
    return claim;
}

/* Adds an outcome to the run's claim of this name: the first of the worst counts. Returns the text to write its reason
 * into, which is discarded if it does not count. `oracle`: the one that the reason is from, or NULL. */
static struct tc_text add_outcome(struct tc_judge *judge, const char *name, enum tc_outcome outcome, const char *oracle)
{
    struct tc_claim *claim = find_claim(judge->claims, &judge->claim_count, TC_CLAIMS_MAX, name);
    if (!claim || outcome < claim->outcome || (outcome == claim->outcome && claim->text[0]))
        return tc_text_begin(judge->discarded, sizeof judge->discarded);
    claim->outcome = outcome;
    claim->oracle = oracle;
    claim->cause = NULL;
    const bool can_waive = strcmp(name, TC_ROLES_CLAIM) != 0 && strcmp(name, "restoration") != 0;
    claim->is_waived = outcome == TC_OPEN && can_waive && tc_list_has(judge->config.waive, name);
    return tc_text_begin(claim->text, sizeof claim->text);
}

static void add_text(struct tc_judge *judge, const char *name, enum tc_outcome outcome, const char *text)
{
    struct tc_text t = add_outcome(judge, name, outcome, NULL);
    tc_text_add(&t, "%s", text);
}

/* Tells reports what limits a claim. The first cause counts. `cause` is static, or NULL. */
static void set_cause(struct tc_judge *judge, const char *name, const char *cause)
{
    struct tc_claim *claim = find_claim(judge->claims, &judge->claim_count, TC_CLAIMS_MAX, name);
    if (claim && !claim->cause)
        claim->cause = cause;
}

/* ---- during the run ---- */

void tc_judge_record_check(struct tc_judge *judge, const struct tc_observation *observation)
{
    struct tc_claim *check = find_claim(judge->checks, &judge->check_count, TC_CHECKS_MAX, observation->check.name);
    if (!check || check->outcome == TC_BROKEN)
        return;
    check->outcome = observation->check.outcome;
    snprintf(check->text, sizeof check->text, "%s", observation->text);
}

void tc_judge_leave_open(struct tc_judge *judge, const char *name, const char *why)
{
    struct tc_claim *gap = why && *why ? find_claim(judge->gaps, &judge->gap_count, GAPS_MAX, name) : NULL;
    if (gap && !gap->text[0])
        snprintf(gap->text, sizeof gap->text, "%s", why);
}

/* The name by which the user has set this finding aside: of its check, its rule or its oracle. False: none. */
static bool find_waiver(const struct tc_judge *judge, const struct tc_finding *f, char name[static TC_NAME_MAX])
{
    const bool is_check = strcmp(f->oracle, tc_oracle_checks.name) == 0;
    for (const char *list = judge->config.waive; tc_claim_take_name(&list, name);)
        if (strcmp(name, f->oracle) == 0 || strcmp(name, is_check ? f->cause : f->rule) == 0)
            return true;
    return false;
}

bool tc_judge_set_aside(struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding)
{
    char name[TC_NAME_MAX];
    const bool is_caught =
        finding->property == TC_DETECTOR && tc_judge_are_traitors(judge, &finding->suspects, finding->binds_wiped);
    if (is_caught || !find_waiver(judge, finding, name))
        return false;
    struct tc_claim *aside = find_claim(judge->asides, &judge->aside_count, ASIDES_MAX, name);
    if (!aside)
        return false;
    if (!aside->text[0])
        snprintf(aside->text, sizeof aside->text, "%.*s", (int)sizeof aside->text - 1, finding->text);
    subscriber->set_aside++;
    tc_judge_keep_waived(judge, subscriber, finding);
    return true;
}

static bool has_caught(const struct tc_judge *judge)
{
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        if (subscriber->judgement.oracle->property == TC_DETECTOR && subscriber->judgement.finding_count > 0)
            return true;
    }
    return false;
}

static bool wants_evidence(const struct tc_judge *judge)
{
    return (judge->config.expect_evidence > 0 && !tc_lies_prove_nothing(&judge->lies)) ||
           tc_list_has(judge->config.require, "evidence");
}

/* True if the attack has yet to do something that a claim needs. */
static bool is_attack_unfinished(const struct tc_judge *judge)
{
    const char *waive = judge->config.waive;
    char text[1];
    struct tc_text discarded = tc_text_begin(text, sizeof text);
    if (tc_lies_describe(&judge->lies, &discarded) == TC_LIES_OPEN && !tc_list_has(waive, "premise"))
        return true;
    for (size_t i = 0; i < judge->check_count; i++)
        if (judge->checks[i].outcome == TC_OPEN && !tc_list_has(waive, judge->checks[i].name))
            return true;
    return (judge->faults.effective == 0 && judge->check_count == 0 && !tc_list_has(waive, "premise")) ||
           (wants_evidence(judge) && !has_caught(judge) && !tc_list_has(waive, "evidence"));
}

bool tc_judge_needs_time(const struct tc_judge *judge, enum tc_run_phase phase, uint64_t now_ns, uint64_t added_ns)
{
    if (tc_judge_is_done_waiting(judge) || judge->config.expect == TC_EXPECTED || judge->overflows > 0)
        return false;
    if (phase == TC_RUN_DURING && judge->config.had_attack && !judge->env.pace->is_done &&
        added_ns < tc_pace_bound_ns(judge->env.pace, &judge->env) && is_attack_unfinished(judge))
        return true;
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        const struct tc_oracle_class *oracle = subscriber->judgement.oracle;
        if (oracle->needs_time && !tc_judge_is_blameless(judge, subscriber) && !tc_judge_replaced(judge, subscriber) &&
            !tc_list_has(judge->config.waive, oracle->name) &&
            (subscriber->oracle ? oracle->needs_time(subscriber->oracle, phase, now_ns, now_ns - added_ns)
                                : tc_judge_groups_need_time(judge, subscriber, phase, now_ns, now_ns - added_ns)))
            return true;
    }
    return false;
}

/* ---- at the end ---- */

/* Opens the claim `run`, which is the first of the list. Returns the text to write its reason into. */
static struct tc_text open_run(struct tc_judge *judge, const char *cause)
{
    assert(judge->claim_count == 0);
    const struct tc_text t = add_outcome(judge, "run", TC_OPEN, NULL);
    judge->claims[0].cause = cause;
    return t;
}

/* Whether turncoat carried the run out as planned. Listed only if not. */
static void add_run(struct tc_judge *judge)
{
    if (judge->overflows > 0) {
        const enum tc_note_kind kind = judge->overflow_kind;
        struct tc_text t = open_run(judge, kind == TC_NOTE_PLAIN ? "overflow" : tc_note_kind_name(kind));
        tc_text_add(&t, "a bound was reached (%s)", judge->overflow);
    } else if (judge->out_of_memory) {
        struct tc_text t = open_run(judge, "memory");
        tc_text_add(&t, "evidence was lost because memory ran out");
    } else if (judge->unsure[0]) {
        struct tc_text t = open_run(judge, "set-up");
        tc_text_add(&t, "%s", judge->unsure);
    }
    for (size_t i = 0; i < judge->subscriber_count && judge->claim_count == 0; i++)
        if (tc_judge_is_distrusted(judge, &judge->subscribers[i])) {
            struct tc_text t = open_run(judge, "not-faithful");
            tc_text_add(&t, "%s; found: %s", judge->distrust, judge->subscribers[i].findings[0].text);
        }
}

/* The findings of oracles and of steps that rest on a mark. They explain other open claims, and so precede them. */
static void add_roles(struct tc_judge *judge)
{
    for (const struct subscriber *s = judge->subscribers; s < judge->subscribers + judge->subscriber_count; s++)
        if (s->marked[0]) {
            struct tc_text t = add_outcome(judge, TC_ROLES_CLAIM, TC_OPEN, s->judgement.oracle->name);
            tc_text_add(&t, "%s", s->marked);
        }
    const struct tc_claim *check = find_claim(judge->checks, &judge->check_count, judge->check_count, TC_ROLES_CLAIM);
    if (check && check->outcome == TC_OPEN)
        add_text(judge, check->name, TC_OPEN, check->text);
}

/* A script knows only the messages that were read. If others kept safety open, its reason for an open premise may be
 * false, so this one comes first. */
static void add_unread_premise(struct tc_judge *judge, const struct tc_claim *check)
{
    char traffic[sizeof check->text];
    struct tc_text t = tc_text_begin(traffic, sizeof traffic);
    if (!judge->unread[0] || check->outcome != TC_OPEN || strcmp(check->name, "premise") != 0 ||
        !tc_unread_describe(judge->env.unread, &t))
        return;
    t = add_outcome(judge, "premise", TC_OPEN, NULL);
    tc_text_add(&t, "the messages that the attack waited for may be among those that were not read: %s", traffic);
}

/* An open step names the line at which the attack stopped, so it precedes the premise. A protocol file that could not
 * do what the step needs precedes both. */
static void add_open_steps(struct tc_judge *judge)
{
    const struct tc_claim *steps = find_claim(judge->checks, &judge->check_count, judge->check_count, "steps");
    const struct tc_claim *cause = find_claim(judge->checks, &judge->check_count, judge->check_count, "description");
    if (!steps || steps->outcome != TC_OPEN)
        return;
    if (cause && cause->outcome == TC_OPEN)
        add_text(judge, cause->name, TC_OPEN, cause->text);
    add_text(judge, steps->name, TC_OPEN, steps->text);
}

static void add_premise_and_checks(struct tc_judge *judge)
{
    static const char *const unexplained[] = {[TC_SHOWN] = "the attack's check holds",
                                              [TC_OPEN] = "the attack did not settle its check",
                                              [TC_BROKEN] = "the attack's check failed"};
    const uint64_t effective = judge->faults.effective;
    char of_lies[sizeof judge->claims[0].text];
    struct tc_text text = tc_text_begin(of_lies, sizeof of_lies);
    const enum tc_lies_outcome lies = tc_lies_describe(&judge->lies, &text);
    if (lies == TC_LIES_OPEN) /* it explains an open premise of the script, and overrules one that is shown */
        add_text(judge, "premise", TC_OPEN, of_lies);
    else if (lies == TC_LIES_SHOWN &&
             (tc_lies_prove_nothing(&judge->lies) || judge->lies.is_inner)) /* it has a caveat */
        add_text(judge, "premise", TC_SHOWN, of_lies);
    for (size_t i = 0; i < judge->check_count; i++) {
        const struct tc_claim *check = &judge->checks[i];
        const bool is_aside = check->outcome == TC_BROKEN && (tc_list_has(judge->config.waive, check->name) ||
                                                              tc_list_has(judge->config.waive, tc_oracle_checks.name));
        add_unread_premise(judge, check);
        if (!is_aside)
            add_text(judge, check->name, check->outcome, check->text[0] ? check->text : unexplained[check->outcome]);
    }
    if (lies == TC_LIES_SHOWN)
        add_text(judge, "premise", TC_SHOWN, of_lies);
    if (!judge->config.had_attack)
        return;
    /* A script that only observes and checks needs no fault, if it says that its premise holds. */
    const size_t count = judge->claim_count;
    if (!find_claim(judge->claims, &judge->claim_count, TC_CLAIMS_MAX, "premise") || judge->claim_count == count)
        return;
    struct tc_text t = add_outcome(judge, "premise", effective ? TC_SHOWN : TC_OPEN, NULL);
    if (effective == 0) {
        tc_text_add(&t, "no fault of the attack took effect");
        return;
    }
    tc_text_add(&t, "%s fault%s took effect", tc_say_number(effective).text, effective == 1 ? "" : "s");
}

/* Adds the oracle's outcome to a claim. Unless the claim is made, only a breach or a doubt is added. */
static void add_judgement(struct tc_judge *judge, const char *name, const struct subscriber *subscriber, bool is_made)
{
    const struct tc_judgement *judgement = &subscriber->judgement;
    const struct tc_oracle_result *result = &judgement->result;
    const enum tc_status status = judgement->status;
    const bool is_broken = (status == TC_VIOLATED || status == TC_EXPECTED) && judgement->finding_count > 0;
    const bool is_unweighed = tc_judge_is_blameless(judge, subscriber) && judgement->finding_count > 0;
    const bool is_doubt = is_unweighed || (status == TC_INCONCLUSIVE && judgement->oracle->property != TC_DETECTOR &&
                                           !subscriber->marked[0]);
    const bool is_shown_anyway = status == TC_NOT_JUDGED && result->shown[0] && judgement->finding_count == 0 &&
                                 strcmp(name, judgement->oracle->name) != 0;
    const bool is_shown = (status == TC_HOLDS || status == TC_CAUGHT || is_shown_anyway) && !result->untested[0];
    if (!is_broken && !is_doubt && (!is_made || subscriber->set_aside > 0))
        return;
    const enum tc_outcome outcome = is_broken ? TC_BROKEN : is_shown ? TC_SHOWN : TC_OPEN;
    struct tc_text t = add_outcome(judge, name, outcome, judgement->oracle->name);
    if (is_broken) {
        tc_text_add(&t, "%s%s", status == TC_EXPECTED ? "with more than f faulty: " : "", judgement->findings[0].text);
    } else if (!is_shown) {
        tc_text_words(&t, judge->config.protocol, result->untested[0] ? result->untested : result->reason);
    } else if (result->shown[0]) {
        tc_text_words(&t, judge->config.protocol, result->shown);
    } else {
        tc_text_add(&t, "%s ", tc_say_number(result->compared).text);
        tc_text_words(&t, judge->config.protocol, result->unit);
    }
    if (!is_broken && t.buffer != judge->discarded)
        set_cause(judge, name, result->cause);
}

/* The first oracle of the protocol's families that has judged this property, if they replace `subscriber`; else NULL.
 */
static const struct subscriber *find_substitute(const struct tc_judge *judge, const struct subscriber *subscriber)
{
    for (size_t i = 0; tc_judge_replaced(judge, subscriber) && i < judge->subscriber_count; i++) {
        const struct tc_judgement *own = &judge->subscribers[i].judgement;
        if (own->oracle->bind && own->oracle->property == subscriber->judgement.oracle->property &&
            own->status != TC_NOT_JUDGED)
            return &judge->subscribers[i];
    }
    return NULL;
}

/* Safety needs agreement or justification, or what replaces them, unless neither is enabled. */
static void add_safety(struct tc_judge *judge)
{
    uint32_t holding = 0, unjudged = 0;
    const struct subscriber *core = NULL, *unjudged_core = NULL;
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        const struct tc_judgement *judgement = &subscriber->judgement;
        const struct tc_oracle_class *oracle = judgement->oracle;
        unjudged += judgement->status == TC_NOT_JUDGED;
        holding += oracle->property == TC_SAFETY && oracle != &tc_oracle_checks && judgement->status == TC_HOLDS &&
                   judgement->result.compared > 0;
        if (oracle != &tc_oracle_agreement && oracle != &tc_oracle_justification)
            continue;
        if (judgement->status != TC_NOT_JUDGED || subscriber->set_aside > 0)
            core = core ? core : subscriber;
        else if (find_substitute(judge, subscriber))
            core = core ? core : find_substitute(judge, subscriber);
        else
            unjudged_core = unjudged_core ? unjudged_core : subscriber;
    }
    if (judge->unread[0]) {
        add_text(judge, "safety", TC_OPEN, judge->unread);
        set_cause(judge, "safety", judge->lacks_key ? "identity" : "unread");
    }
    struct tc_text t =
        add_outcome(judge, "safety", (!core && unjudged_core) || holding == 0 ? TC_OPEN : TC_SHOWN, NULL);
    if (!core && unjudged_core) {
        tc_text_add(&t, "neither agreement nor justification was judged; %" PRIu32 " of %zu oracles not judged; %s: %s",
                    unjudged, judge->subscriber_count, unjudged_core->judgement.oracle->name,
                    unjudged_core->judgement.result.reason);
    } else if (holding == 0) {
        tc_text_add(&t, "nothing was seen by which a safety property could be judged");
    } else {
        tc_text_add(&t, "%" PRIu32 " oracle%s of safety hold%s", holding, holding == 1 ? "" : "s",
                    holding == 1 ? "s" : "");
        if (!core || core->judgement.status != TC_HOLDS)
            return;
        tc_text_add(&t, "; %s compared %s ", core->judgement.oracle->name,
                    tc_say_number(core->judgement.result.compared).text);
        tc_text_words(&t, judge->config.protocol, core->judgement.result.unit);
        set_cause(judge, "safety", core->judgement.result.cause);
        if (tc_derived_count(judge->env.derived) > 0) {
            tc_text_add(&t, ", with values derived from messages");
            set_cause(judge, "safety", "derived");
        }
    }
}

/* Safety is shown by add_safety, progress by bounded-recovery; clients are claimed only where they are seen. */
static bool is_claimed_of(const struct tc_judge *judge, const struct tc_judgement *judgement, const char *name)
{
    const struct tc_oracle_class *oracle = judgement->oracle;
    if (oracle->property != TC_LIVENESS || oracle == &tc_oracle_livelock || oracle->needs_simulation ||
        (has_own_claim(oracle) && judgement->result.foreign) || (oracle->bind && judgement->status == TC_NOT_JUDGED))
        return false;
    const bool is_unseen =
        oracle == &tc_oracle_client_progress && judgement->status == TC_NOT_JUDGED && !judgement->result.untested[0];
    return tc_list_has(judge->config.require, name) || (judge->config.claims_liveness && !is_unseen);
}

static void add_evidence(struct tc_judge *judge)
{
    struct tc_nodeset caught = {0};
    for (size_t i = 0; i < judge->subscriber_count; i++)
        if (judge->subscribers[i].judgement.status == TC_CAUGHT)
            tc_nodeset_union(&caught, &judge->subscribers[i].named);
    struct tc_text t = add_outcome(judge, "evidence", tc_nodeset_empty(&caught) ? TC_OPEN : TC_SHOWN, NULL);
    if (tc_nodeset_empty(&caught)) {
        tc_text_add(&t, "%s",
                    tc_lies_prove_nothing(&judge->lies)
                        ? TC_LIES_UNPLACED
                        : "no detector caught the traitor, although the scenario expects it");
        return;
    }
    tc_text_add(&t, "%s caught", tc_say_whos(&caught).text);
}

static void add_required_oracle(struct tc_judge *judge, const char *name, const struct subscriber *subscriber)
{
    const struct tc_judgement *judgement = &subscriber->judgement;
    add_judgement(judge, name, subscriber, true);
    for (struct tc_claim *claim = judge->claims; claim < judge->claims + judge->claim_count; claim++)
        if (claim->outcome == TC_OPEN && strcmp(claim->name, name) == 0 && judgement->result.foreign)
            claim->cause = "not-applicable";
}

static void add_required(struct tc_judge *judge)
{
    char name[TC_NAME_MAX];
    for (const char *list = judge->config.require; tc_claim_take_name(&list, name);) {
        const struct subscriber *subscriber = tc_judge_find_subscriber(judge, name);
        const size_t count = judge->claim_count;
        if (subscriber)
            add_required_oracle(judge, name, subscriber);
        else if (!tc_list_has(judge->config.waive, name) &&
                 find_claim(judge->claims, &judge->claim_count, TC_CLAIMS_MAX, name) && judge->claim_count > count)
            add_text(judge, name, TC_OPEN, "it is required, but this run has not tested anything of this name");
    }
}

static void add_asides(struct tc_judge *judge)
{
    for (size_t i = 0; i < judge->aside_count; i++) {
        struct tc_claim *claim = find_claim(judge->claims, &judge->claim_count, TC_CLAIMS_MAX, judge->asides[i].name);
        if (!claim)
            return;
        *claim = judge->asides[i];
        claim->outcome = TC_BROKEN;
        claim->is_waived = true;
    }
}

static bool is_known_name(const struct tc_judge *judge, const char *name)
{
    bool is_known = tc_judge_find_subscriber(judge, name);
    for (size_t i = 0; tc_claim_names[i]; i++)
        is_known |= strcmp(tc_claim_names[i], name) == 0;
    for (size_t i = 0; i < judge->check_count; i++)
        is_known |= strcmp(judge->checks[i].name, name) == 0;
    for (size_t i = 0; i < judge->aside_count; i++)
        is_known |= strcmp(judge->asides[i].name, name) == 0;
    return is_known;
}

const char *tc_judge_unknown_waivers(const struct tc_judge *judge, char text[static 240])
{
    char name[TC_NAME_MAX];
    const char *before = "waivers without effect, misspelt or of a rule that was not broken: ";
    struct tc_text t = tc_text_begin(text, 240);
    for (const char *list = judge->config.waive; tc_claim_take_name(&list, name);)
        if (!is_known_name(judge, name)) {
            tc_text_add(&t, "%s'%s'", before, name);
            before = ", ";
        }
    return text;
}

/* Broken, open, waived, shown. */
static int rank_claim(const struct tc_claim *claim)
{
    return claim->is_waived ? 1 : 2 * (int)claim->outcome;
}

static void sort_claims(struct tc_judge *judge)
{
    for (size_t i = 1; i < judge->claim_count; i++)
        for (size_t k = i; k > 0 && rank_claim(&judge->claims[k]) > rank_claim(&judge->claims[k - 1]); k--) {
            const struct tc_claim moved = judge->claims[k];
            judge->claims[k] = judge->claims[k - 1];
            judge->claims[k - 1] = moved;
        }
}

void tc_judge_list_claims(struct tc_judge *judge)
{
    judge->claim_count = 0;
    add_run(judge);
    add_roles(judge);
    add_open_steps(judge);
    add_premise_and_checks(judge);
    add_safety(judge);
    for (size_t i = 0; i < judge->gap_count; i++)
        add_text(judge, judge->gaps[i].name, TC_OPEN, judge->gaps[i].text);
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct subscriber *subscriber = &judge->subscribers[i];
        const char *name = find_claim_name(subscriber->judgement.oracle);
        if (name && !find_substitute(judge, subscriber))
            add_judgement(judge, name, subscriber, is_claimed_of(judge, &subscriber->judgement, name));
    }
    if (wants_evidence(judge))
        add_evidence(judge);
    add_required(judge);
    add_asides(judge);
    sort_claims(judge);
}
