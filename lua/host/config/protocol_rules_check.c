/* Holds a protocol's rules against its rows, and against each other. */
#include "protocol_rules.h"

#include <stdio.h>
#include <string.h>

bool tc_protocol_rules_step(const struct tc_description *d, const char *name, uint32_t *step)
{
    const int phase = tc_described_phase(d, name);
    *step = strcmp(name, "view_change") == 0 ? TC_STEP_VIEW_CHANGE
            : strcmp(name, "new_view") == 0  ? TC_STEP_NEW_VIEW
            : phase > 0                      ? TC_STEP(TC_KIND_VOTE, phase)
                                             : 0;
    return *step != 0 || strcmp(name, "anything") == 0;
}

static bool is_of_step(const struct tc_message_row *row, uint32_t step)
{
    return row->kind == TC_STEP_KIND(step) && (row->kind != TC_KIND_VOTE || row->phase == TC_STEP_PHASE(step));
}

bool tc_protocol_rules_has_row(const struct tc_description *d, uint32_t step)
{
    for (uint32_t row = 1; row <= d->says_count; row++)
        if (is_of_step(&d->rows[row], step))
            return true;
    return step == 0;
}

/* Whether the votes of this phase can stand inside another message. */
static bool can_be_carried(const struct tc_description *d, uint32_t step)
{
    for (uint32_t row = 1; row <= d->says_count; row++) {
        const struct tc_message_row *kind = &d->rows[row];
        if ((kind->kind == TC_KIND_CERTIFICATE && kind->phase == TC_STEP_PHASE(step)) ||
            (kind->kind == TC_KIND_PROPOSE && d->says[row - 1].carried))
            return true;
    }
    return false;
}

struct check {
    struct tc_reader *r;
    const struct tc_description *d;
    const struct tc_rules *rules;
    const struct tc_rule *rule;
    char path[80];
};

static void refuse(struct check *c, const char *key, const char *why)
{
    snprintf(c->path, sizeof c->path, "rules.%.64s", key);
    tc_read_fail(c->r, c->path, "%s: %s", c->path, why);
}

/* ---- premises ---- */

static void check_extends(struct check *c, const struct tc_premise *premise)
{
    const struct tc_rules *rules = c->rules;
    bool has_parent = rules->parent_view || rules->justify;
    for (uint32_t i = 0; i < c->d->says_count; i++)
        has_parent |= c->d->says[i].parent.kind != TC_TERM_NONE;
    if (TC_STEP_KIND(premise->of) != TC_KIND_VOTE)
        refuse(c, c->rule->name, "extends: expected a phase");
    if (c->rule == &rules->enter || c->rule == &rules->decide || c->rule == &rules->view_change)
        refuse(c, c->rule->name, "`extends` is a precondition of proposals and votes only");
    if (!has_parent)
        refuse(c, c->rule->name,
               "`extends` needs the parent of a proposal: add parent_view = \"FIELD\" to the rules if a field holds "
               "the parent's view, or parent = \"FIELD\" if it holds its digest");
}

static void check_exclusive(struct check *c)
{
    const struct tc_step_list *list = &c->rules->exclusive;
    for (uint32_t i = 0; i < list->count; i++) {
        if (list->count < 2 || (list->steps[i] != TC_STEP_VIEW_CHANGE && TC_STEP_KIND(list->steps[i]) != TC_KIND_VOTE))
            refuse(c, "exclusive", "expected at least two protocol steps, each a phase of votes or \"view_change\"");
        if (list->steps[i] == TC_STEP_VIEW_CHANGE && !c->rules->has_blocks && !c->rules->has_rounds)
            refuse(c, "exclusive",
                   "a view change can exclude a vote only if a view has one proposal: expected blocks = true or rounds "
                   "= true");
    }
}

static void check_premise(struct check *c, const struct tc_premise *premise)
{
    const struct tc_rules *rules = c->rules;
    const bool is_of_votes = TC_STEP_KIND(premise->of) == TC_KIND_VOTE;
    const bool is_about_proposal =
        premise->word == TC_WORD_PROPOSAL || (premise->word == TC_WORD_CARRIED && is_of_votes);
    for (const struct tc_premise *part = premise->first; part; part = part->next)
        check_premise(c, part);
    if (is_about_proposal && !tc_protocol_rules_has_row(c->d, TC_STEP_PROPOSAL))
        refuse(c, c->rule->name, "`proposal` names no entry of says: expected propose { … } there");
    if (premise->word == TC_WORD_PROPOSAL && c->rule == &rules->propose)
        refuse(c, c->rule->name, "a proposal cannot be its own precondition");
    if (premise->word == TC_WORD_CHAIN && c->rule != &rules->decide)
        refuse(c, c->rule->name, "chain(k) is a precondition of `decide` only");
    if (premise->word == TC_WORD_CARRIED && !is_of_votes && premise->of != TC_STEP_VIEW_CHANGE)
        refuse(c, c->rule->name, "carried: expected a phase or \"view_change\"");
    if (premise->word == TC_WORD_CONSECUTIVE && !is_of_votes)
        refuse(c, c->rule->name, "consecutive: expected a phase");
    if (premise->word == TC_WORD_EXTENDS)
        check_extends(c, premise);
    if (premise->word == TC_WORD_LOCKED && !is_of_votes)
        refuse(c, c->rule->name, "locked: expected a phase");
    const uint32_t certified = premise->word == TC_WORD_CHAIN ? TC_STEP(TC_KIND_VOTE, rules->first) : premise->of;
    const bool needs_certificate = premise->word == TC_WORD_CHAIN || premise->word == TC_WORD_CONSECUTIVE ||
                                   (is_of_votes && premise->word == TC_WORD_CARRIED && !rules->justify);
    if (needs_certificate && !can_be_carried(c->d, certified))
        refuse(c, c->rule->name,
               "it is about certificates, and names no entry of says: expected certificate(PHASE, { … }) there, or "
               "`carries` in the entry of proposals");
}

/* Whether a replica can meet the premise if votes of the phases in `possible` can be cast. */
static bool can_meet(const struct tc_premise *premise, uint32_t possible)
{
    if (premise->word == TC_WORD_ANY || premise->word == TC_WORD_ALL) {
        const bool enough = premise->word == TC_WORD_ANY;
        for (const struct tc_premise *part = premise->first; part; part = part->next)
            if (can_meet(part, possible) == enough)
                return enough;
        return !enough;
    }
    const bool is_same_slot = premise->word == TC_WORD_QUORUM || premise->word == TC_WORD_SOME;
    return !is_same_slot || TC_STEP_KIND(premise->of) != TC_KIND_VOTE || (possible >> TC_STEP_PHASE(premise->of) & 1u);
}

static void check_circles(struct check *c)
{
    const struct tc_rule *votes = c->rules->votes;
    uint32_t possible = 0;
    for (int round = 0; round < TC_PHASE_COUNT; round++)
        for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
            possible |= (uint32_t)(!votes[phase].premise || can_meet(votes[phase].premise, possible)) << phase;
    for (int phase = 0; phase < TC_PHASE_COUNT; phase++)
        if (!(possible >> phase & 1u))
            refuse(c, votes[phase].name,
                   "the rules contradict each other: this vote needs votes that can be cast only after it");
}

/* ---- rows ---- */

static void check_rows(struct check *c)
{
    const struct tc_rules *rules = c->rules;
    for (uint32_t row = 1; row <= c->d->says_count; row++) {
        const struct tc_saying *says = &c->d->says[row - 1];
        const struct tc_message_row *kind = &c->d->rows[row];
        const bool is_change = kind->kind == TC_KIND_VIEW_CHANGE;
        const bool is_judged = kind->kind == TC_KIND_VOTE && rules->votes[kind->phase].name;
        const char *lack = NULL;
        if (says->view.kind == TC_TERM_NONE && (is_judged ? rules->has_blocks : is_change && rules->enter.premise))
            lack = "view";
        else if (says->sequence.kind == TC_TERM_NONE &&
                 (is_judged ? !rules->has_blocks : is_change && (rules->has_rounds || rules->fills)))
            lack = "sequence";
        if (lack)
            tc_read_fail(c->r, "rules", "rules: they need the %s of every %s, but says.%s names none", lack,
                         is_change ? "view change" : "vote", says->key);
    }
}

void tc_protocol_rules_check(struct tc_reader *r, const struct tc_description *d, const struct tc_rules *rules)
{
    struct check c = {.r = r, .d = d, .rules = rules};
    const struct tc_rule *const steps[] = {&rules->propose, &rules->enter, &rules->decide, &rules->view_change};
    const size_t count = sizeof steps / sizeof steps[0];
    for (size_t i = 0; !r->code && i < count + TC_PHASE_COUNT; i++) {
        c.rule = i < count ? steps[i] : &rules->votes[i - count];
        if (c.rule->premise)
            check_premise(&c, c.rule->premise);
    }
    if (r->code)
        return;
    check_circles(&c);
    check_exclusive(&c);
    if (rules->view_change.premise && !tc_protocol_rules_has_row(d, TC_STEP_VIEW_CHANGE))
        refuse(&c, "view_change", "it names no entry of says: expected view_change { … } there");
    if (rules->parent_view && !rules->has_blocks)
        refuse(&c, "parent_view", "it is about a chain of blocks: expected blocks = true");
    if (rules->has_rounds && rules->has_blocks)
        refuse(&c, "rounds",
               "the rules contradict each other: views cannot restart where blocks form a chain by view; "
               "see \"HotStuff with rounds\" in the manual's rules.md");
    if (rules->has_epochs && !rules->has_blocks)
        refuse(&c, "epochs", "it is about a chain of blocks: expected blocks = true");
    if (rules->unlocks && rules->lock_phase == TC_PHASE_NONE)
        refuse(&c, "unlocks", "the rules contradict each other: there is no lock = PHASE that it could end");
    if (rules->lock_phase != TC_PHASE_NONE && rules->lock_phase == rules->first && !rules->has_blocks)
        refuse(&c, "lock",
               "the rules contradict each other: no quorum of first votes could end a lock by a first vote");
    if ((rules->reports || rules->adopts) && !tc_protocol_rules_has_row(d, TC_STEP_VIEW_CHANGE))
        refuse(&c, rules->reports ? "reports" : "adopts",
               "it names no entry of says: expected view_change { … } there");
    if (rules->fills && (rules->has_rounds || rules->has_blocks || !rules->has_reports))
        refuse(&c, "fills", "it is about view changes that report several sequence numbers, as in PBFT");
    if (rules->is_ordered && (rules->has_rounds || rules->has_epochs))
        refuse(&c, "ordered", "the rules contradict each other: it needs views that never restart");
    if (rules->is_proposal_vote && !tc_protocol_rules_has_row(d, TC_STEP_PROPOSAL))
        refuse(&c, "proposal_votes", "it names no entry of says: expected propose { … } there");
    if (rules->lock_depth > 0 && !can_be_carried(d, TC_STEP(TC_KIND_VOTE, rules->first)))
        refuse(&c, "lock",
               "it counts certificates, and names no entry of says: expected certificate(PHASE, { … }) there");
    check_rows(&c);
}
