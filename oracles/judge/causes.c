/* Separates the causes among a run's findings from their consequences.
 *
 * One bug often violates several oracles. A finding is left out only if another one explains it, because that
 * one may be known, and would then hide it. Only a fork explains a fork or a crash. A waived finding explains
 * only other waived ones. */
#include "causes.h"

#include <assert.h>
#include <fnmatch.h>
#include <string.h>

#include "internal.h"

#define SAME_MOMENT_NS UINT64_C(1000000)

static bool is_of(const struct tc_finding *f, const char *oracle)
{
    return strcmp(f->oracle, oracle) == 0;
}

/* Whether it is about what a replica has signed. */
static bool is_misconduct(const struct tc_finding *f)
{
    return is_of(f, "justification") || is_of(f, "lock") || is_of(f, "equivocation") || is_of(f, "view-monotonicity") ||
           is_of(f, "accountability") || (is_of(f, "durability") && strcmp(f->cause, "broken-promise") == 0);
}

/* Whether it is about what a replica has executed or answered. */
static bool is_wrong_history(const struct tc_finding *f)
{
    return is_of(f, "total-order") || is_of(f, "state-digest") || is_of(f, "exactly-once") ||
           is_of(f, "linearizability") || is_of(f, "consistency") || (is_of(f, "durability") && !is_misconduct(f));
}

/* The protocol must tolerate crashed replicas like other faulty ones, so only too many explain a halt of the others. */
static bool is_halted_by_crashes(const struct tc_judge *judge, const struct tc_nodeset *crashed,
                                 const struct tc_finding *f)
{
    if (f->property != TC_LIVENESS || tc_nodeset_empty(crashed))
        return false;
    if (!tc_nodeset_empty(&f->suspects) && tc_nodeset_subset(&f->suspects, crashed))
        return true;
    struct tc_nodeset absent = *crashed;
    tc_nodeset_union(&absent, &f->faults.liveness);
    return tc_bound_of(&tc_judge_of_group(judge, f->group)->env.protocol_env, &absent, f->undecided) == TC_BOUND_BEYOND;
}

static bool is_same_slot(const struct tc_finding *a, const struct tc_finding *b)
{
    const bool has_other_sequence = a->has_sequence && b->has_sequence && a->sequence != b->sequence;
    return a->has_view && b->has_view && a->view == b->view && !has_other_sequence && a->group == b->group;
}

/* The general oracles repeat what a protocol's rule says more exactly, and some of them are quicker. A bad certificate
 * is no such echo, because its defect says more than the rule. */
static bool is_echo(const struct tc_finding *f, const struct tc_finding *other)
{
    return is_misconduct(f) && !f->rule[0] && is_of(other, "justification") && !other->is_unprovoked &&
           tc_nodeset_equal(&f->suspects, &other->suspects) && (f->order == other->order || is_same_slot(f, other));
}

/* The two quorums behind a fork are seen before it. */
static bool explains_at_any_time(const struct tc_finding *other, const struct tc_finding *f)
{
    return is_echo(f, other) || (is_of(other, "agreement") && is_of(f, "certificate-uniqueness"));
}

static bool explains(const struct tc_finding *earlier, const struct tc_finding *f)
{
    if (is_of(earlier, "agreement") || tc_finding_has_same_identity(earlier, f))
        return true;
    if (tc_halt_is_of_cluster(earlier) && f->property == TC_LIVENESS)
        return earlier->undecided == f->undecided && earlier->group == f->group;
    if (is_of(earlier, "certificate-validity") && is_of(f, "certificate-validity"))
        return is_same_slot(earlier, f); /* one replica has sent it, and the others accept it */
    if (is_of(earlier, "equivocation") && is_of(f, "certificate-uniqueness"))
        return is_same_slot(earlier, f);
    if (is_misconduct(earlier) && is_of(f, "accountability"))
        return true;
    return is_wrong_history(earlier) && is_wrong_history(f);
}

/* Whether a step or a certificate has too few votes behind it. */
static bool lacks_votes(const struct tc_finding *f)
{
    static const char *const patterns[] = {"justification/*/quorum*",
                                           "justification/*/carried*",
                                           "justification/*/chain*",
                                           "justification/*-without-pre*s*",
                                           "certificate-validity/*/too-few-signers",
                                           "certificate-validity/*/repeated-signer"};
    char id[TC_IDENTITY_MAX];
    tc_finding_identify(f, id);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], id, 0) == 0)
            return true;
    return false;
}

/* A wrong count of votes breaks each rule that counts, in whatever slot. A script sees a message when the oracles do. A
 * halt is at the next sequence number to decide, or at the one after the last that some replica has decided. A crash
 * has its own place in the code. */
static bool leads_to(const struct tc_finding *earlier, const struct tc_finding *f)
{
    const bool is_wrong_step = is_misconduct(earlier) || is_of(earlier, "certificate-validity");
    if (!is_wrong_step || earlier->group != f->group || earlier->is_unprovoked != f->is_unprovoked ||
        tc_finding_has_same_identity(earlier, f))
        return false;
    if (lacks_votes(earlier) && lacks_votes(f))
        return true;
    if (is_of(f, "checks"))
        return f->time_ns - earlier->time_ns <= SAME_MOMENT_NS;
    if (tc_halt_is_of_cluster(f))
        return earlier->has_sequence ? earlier->sequence + 1 >= f->undecided : earlier->undecided == f->undecided;
    const bool has_sequences = earlier->has_sequence && f->has_sequence;
    return f->property == TC_SAFETY && !is_of(f, "crashes") &&
           (has_sequences ? earlier->sequence == f->sequence : is_same_slot(earlier, f));
}

/* A panic that a node's log shows is reported again when its process ends, and then with its place. */
static bool is_reported_again(const struct tc_finding *f, const struct tc_finding *end)
{
    for (const struct tc_finding *later = f + 1; is_of(f, "crashes") && !f->because[0] && later < end; later++)
        if (tc_nodeset_equal(&f->suspects, &later->suspects) && later->because[0] && f->incident == later->incident)
            return true;
    return false;
}

/* Findings in the order of their observations. */
struct candidates {
    const struct tc_finding *items[SUBSCRIBERS_MAX * TC_FINDINGS_MAX];
    size_t count;
};

/* A halt may be found without a further observation. Of two findings from one observation, a broken rule comes
 * first. */
static bool is_before(const struct tc_finding *a, const struct tc_finding *b)
{
    if (a->order != b->order)
        return a->order < b->order;
    return a->time_ns != b->time_ns ? a->time_ns < b->time_ns : a->rule[0] && !b->rule[0];
}

static void add_candidates(const struct tc_judge *judge, const struct tc_finding *findings, size_t count,
                           enum tc_status status, struct candidates *all)
{
    for (size_t i = 0; i < count; i++) {
        const struct tc_finding *f = &findings[i];
        if (tc_judge_weigh(judge, f) != status || is_reported_again(f, findings + count))
            continue;
        size_t at = all->count++;
        for (; at > 0 && is_before(f, all->items[at - 1]); at--)
            all->items[at] = all->items[at - 1];
        all->items[at] = f;
    }
}

static void choose_causes(const struct tc_judge *judge, const struct candidates *all, struct tc_causes *out)
{
    struct tc_nodeset crashed = {0};
    out->count = 0;
    for (size_t i = 0; i < all->count && out->count < TC_CAUSES_MAX; i++) {
        const struct tc_finding *f = all->items[i];
        bool is_explained = is_halted_by_crashes(judge, &crashed, f);
        for (size_t k = 0; k < all->count && !is_explained; k++)
            is_explained = explains_at_any_time(all->items[k], f) || (k < i && explains(all->items[k], f));
        if (is_of(f, "crashes"))
            tc_nodeset_union(&crashed, &f->suspects);
        if (is_explained)
            continue;
        size_t first = 0;
        while (first < i && !leads_to(all->items[first], f))
            first++;
        out->follows[out->count] = first < i ? all->items[first] : NULL;
        out->items[out->count++] = f;
    }
}

void tc_judge_list_causes(const struct tc_judge *judge, enum tc_status status, struct tc_causes *out)
{
    struct candidates all = {.count = 0};
    for (size_t i = 0; i < judge->subscriber_count; i++) {
        const struct tc_judgement *j = &judge->subscribers[i].judgement;
        if (j->status == status)
            add_candidates(judge, j->findings, j->finding_count, status, &all);
    }
    choose_causes(judge, &all, out);
}

void tc_judge_list_waived(const struct tc_judge *judge, struct tc_causes *out)
{
    struct candidates all = {.count = 0};
    add_candidates(judge, judge->waived, judge->waived_count, TC_VIOLATED, &all);
    choose_causes(judge, &all, out);
}

void tc_judge_set_going_on(struct tc_judge *judge, bool goes_on)
{
    judge->goes_on = goes_on;
    judge->env.is_past_finding = goes_on && tc_judge_must_stop(judge);
}

/* ---- while the run goes on ---- */

static bool has_violation(const struct tc_judge *judge, bool (*fits)(const struct tc_finding *f, struct tc_slice name),
                          struct tc_slice name)
{
    for (size_t i = 0; judge->violations > 0 && i < judge->subscriber_count; i++)
        for (size_t k = 0; k < judge->subscribers[i].judgement.finding_count; k++) {
            const struct tc_finding *f = &judge->subscribers[i].findings[k];
            if (tc_judge_weigh(judge, f) == TC_VIOLATED && fits(f, name))
                return true;
        }
    return false;
}

static bool has_identity(const struct tc_finding *f, struct tc_slice name)
{
    char id[TC_IDENTITY_MAX];
    tc_finding_identify(f, id);
    return strlen(id) == name.len && memcmp(id, name.data, name.len) == 0;
}

static bool is_fork(const struct tc_finding *f, struct tc_slice name)
{
    return is_of(f, "agreement");
}

static bool is_fork_or_halt(const struct tc_finding *f, struct tc_slice name)
{
    return is_fork(f, name) || tc_halt_is_of_cluster(f);
}

bool tc_judge_has_found(const struct tc_judge *judge, const char *id, size_t len)
{
    return has_violation(judge, has_identity, (struct tc_slice){(const uint8_t *)id, len});
}

bool tc_judge_has_forked(const struct tc_judge *judge)
{
    return has_violation(judge, is_fork, (struct tc_slice){0});
}

void tc_judge_identify_first(const struct tc_judge *judge, char id[static TC_IDENTITY_MAX])
{
    const struct tc_finding *first = tc_judge_find_first(judge, TC_VIOLATED);
    assert(first);
    tc_finding_identify(first, id);
}

bool tc_judge_is_done_waiting(const struct tc_judge *judge)
{
    return tc_judge_must_stop(judge) &&
           (!judge->goes_on || has_violation(judge, is_fork_or_halt, (struct tc_slice){0}));
}
