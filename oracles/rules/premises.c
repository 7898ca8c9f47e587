/* Decides whether a replica had the premise of a step. */
#include "parts.h"

#include <assert.h>

/* ---- quorums ---- */

static struct tc_nodeset make_nodeset(const struct justify_set *set)
{
    struct tc_nodeset nodes = {{0}};
    for (size_t i = 0; i < sizeof set->words / sizeof *set->words; i++)
        nodes.words[i] = set->words[i];
    return nodes;
}

static struct tc_statement find_members(const struct tc_ballot_slot *slot)
{
    const struct slot_notes *notes = slot ? slot->data : NULL;
    const struct members at = notes ? notes->members : (struct members){0};
    return (struct tc_statement){
        .sequence = at.sequence, .has_sequence = at.has_sequence, .epoch = at.epoch, .has_epoch = at.has_epoch};
}

static bool is_disputed(const struct tc_ballot_slot *slot)
{
    return slot && slot->data && ((const struct slot_notes *)slot->data)->members.is_disputed;
}

/* Whether too few signers prove something: all members and their powers are known. Where logs report them, the logs
 * must have been read up to the decision before. */
static bool are_members_known(const struct tc_justifier *j, const struct tc_statement *s)
{
    const struct tc_power_set *set = j->env.powers ? tc_powers_of(j->env.powers, s) : NULL;
    const bool is_read = !j->protocol->logs_members || (s->has_sequence && s->sequence <= j->decided + 1);
    return !j->env.powers || (set && tc_powers_outside(set) == 0 && is_read);
}

enum tc_truth tc_rules_is_quorum_at(const struct tc_justifier *j, const struct tc_statement *s, uint32_t step,
                                    const struct voices *voices)
{
    const struct tc_nodeset signers = make_nodeset(&voices->signers);
    struct tc_statement what = *s;
    what.kind = step == 0 || step == TC_STEP_PROPOSAL ? TC_KIND_VOTE : TC_STEP_KIND(step);
    what.phase = TC_STEP_PHASE(step);
    if (tc_is_quorum_for(j->protocol, &j->env, &signers, &what))
        return TC_YES;
    return voices->is_vague || !are_members_known(j, s) ? TC_MAYBE : TC_NO;
}

enum tc_truth tc_rules_is_quorum(const struct tc_justifier *j, const struct tc_ballot_slot *slot, uint32_t step,
                                 const struct voices *voices)
{
    const struct tc_statement members = find_members(slot);
    return truth_max(tc_rules_is_quorum_at(j, &members, step, voices), is_disputed(slot) ? TC_MAYBE : TC_NO);
}

/* Whether they are more than may be faulty. */
static enum tc_truth has_correct(const struct tc_justifier *j, const struct tc_ballot_slot *slot,
                                 const struct voices *voices)
{
    const struct tc_statement members = find_members(slot);
    const struct tc_nodeset signers = make_nodeset(&voices->signers);
    const struct tc_power_set *set = j->env.powers ? tc_powers_of(j->env.powers, &members) : NULL;
    if (set ? tc_powers_sum(set, &signers) >= (set->total + 2) / 3
            : justify_count(&voices->signers) > tc_protocol_bearable(j->env.cluster))
        return TC_YES;
    return voices->is_vague || is_disputed(slot) || !are_members_known(j, &members) ? TC_MAYBE : TC_NO;
}

/* Peers may have sent anything on links that were never observed, unless the replica was started in this run. */
static bool add_unheard(const struct tc_justifier *j, uint16_t replica, struct voices *voices)
{
    const struct replica *r = &j->replicas[replica];
    const uint32_t before = justify_count(&voices->signers);
    for (uint32_t i = 0; !r->is_started && i < j->n; i++)
        if (i != replica && !justify_has(&r->heard, i))
            justify_add(&voices->signers, i);
    return justify_count(&voices->signers) > before;
}

/* ---- what a replica has ---- */

/* Statements of one step, or of all (0), in a range of views; for one value, or for any (NULL). */
struct search {
    uint32_t step;
    uint64_t view_low, view_high;
    const struct tc_value *value;
};

static const struct tc_ballots *find_store(const struct tc_justifier *j, uint32_t step)
{
    return is_change_step(step) ? j->changes : j->votes;
}

static bool is_kept_by_view(const struct tc_justifier *j, uint32_t step)
{
    return is_change_step(step) ? !j->rules->has_rounds : j->rules->has_blocks;
}

static const struct tc_ballot_slot *find_slot(const struct tc_justifier *j, const struct place *at, uint32_t step,
                                              uint64_t view)
{
    return tc_ballots_slot(find_store(j, step), is_kept_by_view(j, step) ? view : at->sequence);
}

static void collect_slot(const struct tc_ballot_slot *slot, uint16_t replica, const struct search *search,
                         struct voices *voices)
{
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older) {
        if ((search->step != 0 && b->key.step != search->step) || b->key.view < search->view_low ||
            b->key.view > search->view_high || (search->value && !tc_values_equal(&b->key.value, search->value)))
            continue;
        join_sets(&voices->signers, &b->offered[replica]);
        if (justify_has(&b->sent, replica))
            justify_add(&voices->signers, replica);
        voices->is_vague |= justify_has(&b->strange, replica);
    }
}

/* The signers that the replica was offered, and itself if it was seen to send the same. */
static struct voices collect(const struct tc_justifier *j, const struct place *at, const struct search *search)
{
    const struct tc_ballots *store = find_store(j, search->step);
    const bool is_by_view = is_kept_by_view(j, search->step);
    const uint64_t top = tc_ballots_top(store), low = is_by_view ? search->view_low : at->sequence;
    const uint64_t high = !is_by_view ? low : search->view_high < top ? search->view_high : top;
    struct voices voices = {.is_vague = !tc_ballots_is_complete(store, low)};
    for (uint64_t i = 0; high >= low && i <= high - low && !voices.is_vague; i++) {
        voices.is_vague |= !tc_ballots_is_complete(store, low + i) || i == TC_RULES_SLOTS;
        collect_slot(tc_ballots_slot(store, low + i), at->replica, search, &voices);
    }
    if (voices.is_vague && !is_by_view)
        collect_slot(tc_ballots_slot(store, low), at->replica, search, &voices);
    return voices;
}

/* Entering a view and changing it are about no value. */
static const struct tc_value *find_value(const struct place *at, uint32_t step)
{
    return at->is_entry || is_change_step(step) || step == 0 ? NULL : &at->value;
}

bool tc_rules_said_otherwise(const struct tc_ballot_slot *slot, const struct place *at, uint32_t step)
{
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older)
        if (b->key.step == step && b->key.view == at->view && justify_has(&b->sent, at->replica) &&
            !tc_values_equal(&b->key.value, &at->value) && b->key.value.state != TC_VALUE_ABSENT)
            return true;
    return false;
}

/* A replica that has lost its data may have forgotten what it said. */
static bool is_bound_otherwise(const struct tc_justifier *j, const struct place *at, uint32_t step)
{
    return !j->replicas[at->replica].is_wiped &&
           tc_rules_said_otherwise(tc_ballots_slot(j->votes, at->number), at, step);
}

static void note_shortfall(struct tc_justifier *j, const struct place *at, const struct shortfall *now)
{
    const struct shortfall *before = &j->shortfall;
    if (at->supposed == 0 && (!before->premise || (before->premise == now->premise &&
                                                   justify_count(&now->signers) > justify_count(&before->signers))))
        j->shortfall = *now;
}

/* ---- proposals ---- */

bool tc_rules_is_proposal_of(const struct tc_ballot *b, const struct place *at)
{
    return b->key.step == TC_STEP_PROPOSAL && b->key.view == at->view &&
           (at->is_entry || b->key.value.state == TC_VALUE_ABSENT || at->value.state == TC_VALUE_ABSENT ||
            tc_values_equal(&b->key.value, &at->value));
}

enum tc_truth tc_rules_had_proposal(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot *proposal)
{
    const struct block *block = proposal->data;
    const struct justify_set *signers = &proposal->offered[replica];
    if (block->leader == TC_NODE_NONE ? justify_count(signers) > 0 || justify_has(&proposal->sent, replica)
                                      : block->leader == replica || justify_has(signers, block->leader))
        return TC_YES;
    return justify_has(&proposal->strange, replica) ? TC_MAYBE : TC_NO;
}

/* Its own proposal need not have reached any peer. Where the leader is only guessed, it may be this replica as long as
 * no other was seen to propose. */
static enum tc_truth may_have_proposed(const struct tc_justifier *j, const struct place *at,
                                       const struct tc_ballot_slot *slot)
{
    const uint16_t leader = tc_rules_leader(j, at->view, at->sequence);
    if (leader == at->replica)
        return at->is_entry || !is_bound_otherwise(j, at, TC_STEP_PROPOSAL) ? TC_YES : TC_NO;
    if (leader != TC_NODE_NONE) {
        const struct replica *r = &j->replicas[at->replica];
        return r->is_started || justify_has(&r->heard, leader) ? TC_NO : TC_MAYBE;
    }
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older)
        if (tc_rules_is_proposal_of(b, at) && justify_count(&b->sent) > 0)
            return TC_NO;
    return TC_MAYBE;
}

/* Whether the proof that a proposal carries or names holds. The first block has none. */
static enum tc_truth check_proof(struct tc_justifier *j, const struct place *at, const struct block *block,
                                 uint32_t step)
{
    uint64_t view;
    if (block->has_proof)
        return block->proof_step == step ? block->is_proved : TC_NO;
    if (block->names_proof) {
        struct place then = *at;
        then.view = block->proof_view;
        return then.view < at->view ? tc_rules_had_quorum(j, &then, step) : TC_NO;
    }
    if (!j->rules->has_blocks || !block->has_parent || !tc_rules_find_view(j, &block->parent, false, &view))
        return TC_YES;
    /* An attack may propose the genesis block's value: that makes it no block that needs a certificate. */
    const struct tc_ballot *parent = tc_rules_block(j, view, &block->parent, NULL);
    while (parent && justify_count(&parent->sent) == 0)
        parent = tc_rules_block(j, view, &block->parent, parent);
    return j->has_proofs && view > 0 && parent ? TC_NO : TC_MAYBE;
}

/* `proof`: the step of which the proposal must carry a quorum; 0: none, unless it names one. */
static enum tc_truth had_proposal(struct tc_justifier *j, const struct place *at, const struct tc_premise *premise,
                                  uint32_t proof)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    struct shortfall shortfall = {.premise = premise, .view = at->view, .step = proof ? proof : first_step(j)};
    enum tc_truth best = TC_NO;
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b && best != TC_YES; b = b->older) {
        if (!tc_rules_is_proposal_of(b, at) || (at->block && b->data != at->block))
            continue;
        const struct block *block = b->data;
        enum tc_truth had = at->block ? TC_YES : tc_rules_had_proposal(j, at->replica, b);
        if (had != TC_NO && !at->is_entry && (proof != 0 || block->names_proof)) {
            had = truth_min(had, check_proof(j, at, block, shortfall.step));
            shortfall.block = block;
        }
        if (!shortfall.block)
            join_sets(&shortfall.signers, &b->offered[at->replica]);
        best = truth_max(best, had);
    }
    if (best != TC_YES && !shortfall.block)
        best = truth_max(best, may_have_proposed(j, at, slot));
    if (best == TC_NO && premise)
        note_shortfall(j, at, &shortfall);
    return best;
}

/* ---- votes ---- */

/* Whether the replica may have cast this vote unseen: it had the premise, was not locked on another value, and was not
 * seen to vote otherwise. A wiped replica needs only the premise. Any replica may give up a view, or vote for nothing,
 * at any time. */
static enum tc_truth may_have_voted(struct tc_justifier *j, const struct place *at, uint32_t step)
{
    if (TC_STEP_KIND(step) != TC_KIND_VOTE || !find_value(at, step))
        return TC_YES;
    const enum tc_phase phase = TC_STEP_PHASE(step);
    assert(phase < TC_PHASE_COUNT);
    if ((at->supposed >> phase & 1u) || is_bound_otherwise(j, at, step))
        return TC_NO;
    if (at->value.state == TC_VALUE_NIL)
        return TC_YES;
    const struct place vote = {.replica = at->replica,
                               .step = step,
                               .view = at->view,
                               .sequence = at->sequence,
                               .number = at->number,
                               .value = at->value,
                               .supposed = at->supposed | UINT32_C(1) << phase};
    const struct tc_premise *premise = j->rules->votes[phase].premise;
    const enum tc_truth met = premise ? tc_rules_meets(j, &vote, premise) : TC_YES;
    struct block_lock lock;
    if (met == TC_NO || step != first_step(j) || j->replicas[at->replica].is_wiped)
        return met;
    return truth_min(met, tc_rules_is_unlocked(j, &vote, &lock));
}

/* The leader's proposal counts as its first vote. */
static void add_proposer(struct tc_justifier *j, const struct place *at, struct voices *voices)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older) {
        if (!tc_rules_is_proposal_of(b, at))
            continue;
        const struct block *block = b->data;
        const enum tc_truth had = tc_rules_had_proposal(j, at->replica, b);
        voices->is_vague |= had == TC_MAYBE;
        if (had == TC_YES && block->leader == TC_NODE_NONE)
            join_sets(&voices->signers, &b->offered[at->replica]);
        else if (had == TC_YES)
            justify_add(&voices->signers, block->leader);
    }
}

/* `has`: the signers that count, for a finding. */
static enum tc_truth count_quorum(struct tc_justifier *j, const struct place *at, uint32_t step,
                                  struct justify_set *has)
{
    const bool is_open = step == 0 && at->is_entry; /* a quorum in a later view takes it there, too */
    const struct search search = {step, at->view, is_open ? VIEW_ANY : at->view, find_value(at, step)};
    const struct tc_ballot_slot *slot = find_slot(j, at, step, at->view);
    struct voices voices = collect(j, at, &search);
    if (step == first_step(j) && j->rules->is_proposal_vote)
        add_proposer(j, at, &voices);
    if (step == at->step && !at->is_entry && at->statement && at->statement->view == at->view)
        justify_drop(&voices.signers, at->replica); /* a vote is no reason for itself */
    *has = voices.signers;
    enum tc_truth best = tc_rules_is_quorum(j, slot, step, &voices);
    if (best == TC_YES)
        return best;
    const bool is_same_step = step == at->step && at->statement && at->statement->view == at->view && !at->is_entry;
    const enum tc_truth own =
        justify_has(&voices.signers, at->replica) || is_same_step ? TC_NO : may_have_voted(j, at, step);
    if (own != TC_NO) {
        justify_add(&voices.signers, at->replica);
        *has = voices.signers;
        best = truth_max(best, truth_min(own, tc_rules_is_quorum(j, slot, step, &voices)));
    }
    if (best == TC_NO && add_unheard(j, at->replica, &voices))
        best = truth_min(TC_MAYBE, tc_rules_is_quorum(j, slot, step, &voices));
    return best == TC_NO && tc_rules_may_have_proof(j, at, slot, step, search.value) ? TC_MAYBE : best;
}

enum tc_truth tc_rules_had_quorum(struct tc_justifier *j, const struct place *at, uint32_t step)
{
    struct justify_set has;
    return count_quorum(j, at, step, &has);
}

/* ---- the words ---- */

/* `shortfall` gets what the replica had. */
static enum tc_truth had_some(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall)
{
    const uint32_t step = shortfall->step;
    const struct search search = {step, at->view, at->is_entry ? VIEW_ANY : at->view, find_value(at, step)};
    const struct tc_ballot_slot *slot = find_slot(j, at, step, at->view);
    struct voices voices = collect(j, at, &search);
    justify_drop(&voices.signers, at->replica);
    shortfall->signers = voices.signers;
    const enum tc_truth had = has_correct(j, slot, &voices);
    return had == TC_NO && add_unheard(j, at->replica, &voices) ? truth_min(TC_MAYBE, has_correct(j, slot, &voices))
                                                                : had;
}

static enum tc_truth had_previous(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall)
{
    struct place before = *at;
    if (at->view == 0)
        return TC_YES;
    before.is_entry = true;
    before.view = shortfall->view = at->view - 1;
    before.number = j->rules->has_blocks ? before.view : at->number;
    return count_quorum(j, &before, shortfall->step, &shortfall->signers);
}

/* With a quorum of view changes, a new view may be the replica's own and unseen. */
static enum tc_truth had_later(struct tc_justifier *j, const struct place *at, uint32_t step)
{
    if (at->view == VIEW_ANY)
        return TC_NO;
    const struct search search = {step, at->view + !at->is_entry, VIEW_ANY, NULL};
    struct voices voices = collect(j, at, &search);
    if (at->is_entry)
        justify_drop(&voices.signers, at->replica);
    if (justify_count(&voices.signers) > 0)
        return TC_YES;
    const struct search changes = {TC_STEP_VIEW_CHANGE, search.view_low, VIEW_ANY, NULL};
    struct voices own = step == TC_STEP_NEW_VIEW ? collect(j, at, &changes) : (struct voices){0};
    justify_add(&own.signers, at->replica);
    const struct tc_ballot_slot *slot = find_slot(j, at, step, search.view_low);
    if (step == TC_STEP_NEW_VIEW && tc_rules_is_quorum(j, slot, TC_STEP_VIEW_CHANGE, &own) == TC_YES)
        return TC_YES;
    return voices.is_vague || own.is_vague ? TC_MAYBE : TC_NO;
}

/* Whether a quorum voted for the value in one view up to this one, each in the first phase or in the given one. */
static enum tc_truth may_have_locked(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    enum tc_truth best = count_quorum(j, at, first_step(j), &shortfall->signers);
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b && best != TC_YES; b = b->older) {
        if (b->key.view > at->view || !tc_values_equal(&b->key.value, &at->value))
            continue;
        struct place then = *at;
        struct justify_set first;
        then.view = b->key.view;
        best = truth_max(best, count_quorum(j, &then, first_step(j), &first));
        struct voices voices = collect(j, at, &(struct search){shortfall->step, then.view, then.view, &at->value});
        justify_drop(&voices.signers, at->replica);
        join_sets(&voices.signers, &first);
        best = truth_max(best, tc_rules_is_quorum(j, slot, first_step(j), &voices));
    }
    shortfall->step = first_step(j);
    return best;
}

/* The leader collects the view changes itself; so does a backup, as far as is known, until a new view has shown some.
 */
static enum tc_truth had_carried_changes(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall)
{
    const enum tc_truth offered = count_quorum(j, at, TC_STEP_VIEW_CHANGE, &shortfall->signers);
    const uint16_t leader = tc_rules_leader(j, at->view, at->sequence);
    if (leader == at->replica || leader == TC_NODE_NONE || offered != TC_YES)
        return j->has_carried_changes || leader == at->replica ? offered : truth_max(offered, TC_MAYBE);
    if (!j->has_carried_changes)
        return TC_YES;
    const struct voices voices = tc_rules_carried_changes(j, at);
    shortfall->signers = voices.signers;
    return tc_rules_is_quorum(j, find_slot(j, at, TC_STEP_VIEW_CHANGE, at->view), TC_STEP_VIEW_CHANGE, &voices);
}

/* ---- predicates ---- */

struct question {
    struct tc_rule_question base; /* first */
    struct tc_justifier *j;
    const struct place *at;
};

static bool list_offered(const struct tc_rule_question *self, uint32_t step, uint64_t view,
                         const struct tc_value *value, struct tc_nodeset *signers)
{
    const struct question *question = (const struct question *)self;
    const struct search search = {step, view, view, is_change_step(step) ? NULL : value};
    const struct voices voices = collect(question->j, question->at, &search);
    *signers = make_nodeset(&voices.signers);
    return !voices.is_vague;
}

enum tc_truth tc_rules_ask(struct tc_justifier *j, const struct place *at, int function)
{
    const struct question question = {.base = {.protocol = j->protocol,
                                               .cluster = j->env.cluster,
                                               .quorum = j->quorum,
                                               .replica = at->replica,
                                               .view = at->view,
                                               .sequence = at->sequence,
                                               .value = at->value,
                                               .statement = at->statement,
                                               .offered = list_offered},
                                      .j = j,
                                      .at = at};
    return j->rules->ask(j->rules->self, function, &question.base);
}

/* ---- premises ---- */

static enum tc_truth meets_word(struct tc_justifier *j, const struct place *at, const struct tc_premise *premise,
                                struct shortfall *shortfall)
{
    const bool is_chained = at->is_decision && j->rules->has_blocks && !is_change_step(premise->of);
    switch (premise->word) {
    case TC_WORD_QUORUM:
        return is_chained ? tc_rules_had_chain(j, at, premise->of, 1)
                          : count_quorum(j, at, premise->of, &shortfall->signers);
    case TC_WORD_SOME:
        return had_some(j, at, shortfall);
    case TC_WORD_CARRIED:
        return had_carried_changes(j, at, shortfall);
    case TC_WORD_PREVIOUS:
        return had_previous(j, at, shortfall);
    case TC_WORD_LATER:
        return had_later(j, at, premise->of);
    case TC_WORD_LOCKED:
        return may_have_locked(j, at, shortfall);
    case TC_WORD_CONSECUTIVE:
        return tc_rules_is_consecutive(j, at, premise->of);
    case TC_WORD_EXTENDS:
        return tc_rules_had_parent(j, at, shortfall);
    case TC_WORD_CHAIN:
        return tc_rules_had_chain(j, at, first_step(j), (uint32_t)premise->number);
    default:
        assert(premise->word == TC_WORD_PREDICATE);
        if (j->replicas[at->replica].is_wiped) /* the function may ask about what the replica has forgotten */
            return TC_MAYBE;
        return at->statement || at->is_decision ? tc_rules_ask(j, at, premise->number) : TC_YES;
    }
}

enum tc_truth tc_rules_meets(struct tc_justifier *j, const struct place *at, const struct tc_premise *premise)
{
    if (premise->word == TC_WORD_ANY || premise->word == TC_WORD_ALL) {
        const enum tc_truth enough = premise->word == TC_WORD_ANY ? TC_YES : TC_NO;
        enum tc_truth truth = premise->word == TC_WORD_ANY ? TC_NO : TC_YES;
        for (const struct tc_premise *part = premise->first; part && truth != enough; part = part->next) {
            const enum tc_truth met = tc_rules_meets(j, at, part);
            truth = premise->word == TC_WORD_ANY ? truth_max(truth, met) : truth_min(truth, met);
        }
        return truth;
    }
    if (premise->word == TC_WORD_PROPOSAL)
        return had_proposal(j, at, premise, 0);
    if (premise->word == TC_WORD_CARRIED && premise->of != TC_STEP_VIEW_CHANGE)
        return had_proposal(j, at, premise, premise->of);
    struct shortfall shortfall = {.premise = premise, .step = premise->of, .view = at->view};
    const enum tc_truth truth = meets_word(j, at, premise, &shortfall);
    if (truth == TC_NO)
        note_shortfall(j, at, &shortfall);
    return truth;
}
