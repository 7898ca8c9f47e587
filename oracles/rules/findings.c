/* Decides whether a premise that was not met accuses the replica, and words the finding. To raise no false alarm, it
 * counts every doubt in the replica's favour. 'turncoat help justification' lists the cases. */
#include "parts.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* ---- excuses ---- */

static const struct slot_notes *find_notes(const struct tc_ballots *store, uint64_t number)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(store, number);
    return slot ? slot->data : NULL;
}

/* Whether nothing of this sequence number's earlier rounds was read. What ended them precedes its first proposal. */
static bool follows_empty_rounds(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    if (!j->rules->has_rounds || !slot)
        return false;
    for (const struct tc_ballot *b = slot->newest; b; b = b->older)
        if (b->key.view < at->view)
            return false;
    return true;
}

uint64_t tc_rules_since(const struct tc_justifier *j, const struct place *at)
{
    const struct shortfall *lack = &j->shortfall;
    if (at->since > 0)
        return at->since;
    if (lack->premise && lack->premise->word == TC_WORD_EXTENDS) {
        const struct slot_notes *then = find_notes(j->votes, lack->view);
        return then ? then->proposed : 0;
    }
    const bool is_about_view = (at->is_entry || at->needs_changes) && j->changes != j->votes;
    const bool is_ahead =
        at->step == TC_STEP_PROPOSAL || (at->is_entry && (j->rules->has_blocks || follows_empty_rounds(j, at)));
    const struct slot_notes *notes =
        is_about_view ? find_notes(j->changes, at->view) : find_notes(j->votes, at->number - is_ahead);
    return !notes ? 0 : is_about_view ? notes->born : notes->proposed;
}

/* Whether the step may rest on messages from before the observation began. */
static bool is_early(const struct tc_justifier *j, const struct place *at)
{
    const struct replica *r = &j->replicas[at->replica];
    const struct slot_notes *notes = find_notes(j->votes, at->number);
    if (j->is_fresh)
        return false;
    if ((at->is_entry || at->needs_changes) && j->changes != j->votes)
        return !j->has_steps || at->view <= r->early_view;
    /* A replica that turncoat has started can have only what it had stored, and so nothing of a later proposal. */
    if (r->is_started && j->has_steps && !at->is_entry && !at->is_decision && at->step != TC_STEP_PROPOSAL)
        return at->number <= r->early_number && (!notes || notes->proposed == 0);
    if (r->is_started && j->has_steps)
        return at->number <= r->early_number;
    return !j->has_steps || at->number <= r->early_number || !notes || notes->proposed == 0;
}

bool tc_rules_is_breach(struct tc_justifier *j, const struct place *at, enum tc_truth truth)
{
    const struct replica *r = &j->replicas[at->replica];
    const uint64_t since = truth == TC_YES ? 0 : tc_rules_since(j, at);
    const bool is_late = truth != TC_YES && is_early(j, at), is_hidden = !is_late && r->hidden_at > since;
    const bool rests_on_proof = !is_late && truth == TC_MAYBE && j->proof_needed_at == j->events;
    const bool rests_on_hidden = rests_on_proof || (is_hidden && truth == TC_NO);
    if (at->is_decision && !rests_on_hidden && at->number > j->explained)
        j->explained = at->number;
    if (truth == TC_YES || ((at->is_decision || at->is_entry) && r->catch_up_at > since)) {
        j->judged++;
        return false;
    }
    /* In a slot that another replica has decided on known grounds, the hidden message only serves to catch up. */
    j->unexplained += rests_on_hidden && !at->is_entry && !at->needs_changes && at->number > j->explained;
    if ((is_hidden || rests_on_proof) && !j->undescribed[0])
        memcpy(j->undescribed, rests_on_proof ? j->proof : r->hidden, sizeof j->undescribed);
    const bool has_failed = !j->reader->is_complete && j->reader->has_failed(j->protocol);
    const bool is_open = truth == TC_MAYBE || is_late || is_hidden || r->unread_at > since || has_failed ||
                         (j->partial_epochs >> j->epoch % 64 & 1) ||
                         (at->step != TC_STEP_NEW_VIEW && !tc_ballots_is_complete(j->votes, at->number));
    j->late += is_late;
    j->unjudged += is_open;
    j->judged += !is_open;
    return !is_open;
}

/* ---- words ---- */

struct value_text tc_rules_value_text(const struct tc_value *value)
{
    struct value_text out = {"nil"};
    if (value->state == TC_VALUE_BYTES)
        tc_value_brief(value, out.text);
    return out;
}

const char *tc_rules_view_word(const struct tc_justifier *j)
{
    return j->protocol->view_word ? j->protocol->view_word : "view";
}

struct phrase {
    char text[160];
};

/* "prepare votes", "view changes" */
static struct phrase name_step(const struct tc_justifier *j, uint32_t step)
{
    struct phrase out;
    snprintf(out.text, sizeof out.text, "%s%s", tc_protocol_phase_name(j->protocol, TC_STEP_PHASE(step)),
             step == TC_STEP_VIEW_CHANGE ? "view changes"
             : step == TC_STEP_NEW_VIEW  ? "new views"
             : step == 0                 ? "messages"
                                         : " votes");
    return out;
}

/* "prepare votes of 3 replicas" */
static struct phrase name_quorum(const struct tc_justifier *j, uint32_t step)
{
    struct phrase out;
    const enum tc_kind kind = step == 0 ? TC_KIND_VOTE : TC_STEP_KIND(step);
    if (j->env.powers)
        snprintf(out.text, sizeof out.text, "%.80s of a quorum by power", name_step(j, step).text);
    else
        snprintf(out.text, sizeof out.text, "%.80s of %" PRIu32 " replicas", name_step(j, step).text,
                 tc_protocol_quorum_of(j->protocol, j->env.cluster, kind, TC_STEP_PHASE(step)));
    return out;
}

/* "sent a commit vote for 5a3c…01 in view 0, sequence 14" */
static struct phrase name_act(const struct tc_justifier *j, const struct place *at)
{
    struct phrase out;
    char act[96], sequence[48] = "";
    const struct value_text value = tc_rules_value_text(&at->value);
    if (at->is_decision || (at->statement->has_sequence && !is_change_step(at->step)))
        snprintf(sequence, sizeof sequence, ", %.12s %" PRIu64,
                 j->protocol->sequence_word ? j->protocol->sequence_word : "sequence", at->sequence);
    if (at->is_decision || at->step == TC_STEP_PROPOSAL)
        snprintf(act, sizeof act, "%s %s in", at->is_decision ? "decided" : "proposed", value.text);
    else if (is_change_step(at->step))
        snprintf(act, sizeof act, "sent a %s for", at->step == TC_STEP_NEW_VIEW ? "new view" : "view change");
    else
        snprintf(act, sizeof act, "sent its %.32s vote for %s in",
                 tc_protocol_phase_name(j->protocol, TC_STEP_PHASE(at->step)), value.text);
    snprintf(out.text, sizeof out.text, "%.72s %.12s %" PRIu64 "%s", act, tc_rules_view_word(j), at->view, sequence);
    return out;
}

/* Until it votes again, a wiped replica may take its decisions from a backup, which crosses no link. */
static bool binds_wiped(const struct replica *r, const struct place *at)
{
    return r->is_wiped && (!at->is_decision || at->number > r->rejoined_number);
}

/* `cause` is as in struct tc_breach. */
static void send_breach(struct tc_justifier *j, const struct place *at, const struct tc_rule *rule, const char *cause,
                        const char *why)
{
    char written[320];
    snprintf(written, sizeof written, "%s = %s", rule->name, rule->text);
    struct tc_breach breach = {.replica = at->replica,
                               .rule = rule->name,
                               .cause = cause,
                               .section = written,
                               .time_ns = at->time_ns,
                               .message = at->message,
                               .statement = at->statement,
                               .view = at->view,
                               .sequence = is_change_step(at->step) ? 0 : at->sequence,
                               .needs_memory = !cause,
                               .binds_wiped = cause && binds_wiped(&j->replicas[at->replica], at)};
    snprintf(breach.text, sizeof breach.text, "replica %u %s, but %s", (unsigned)at->replica, name_act(j, at).text,
             why);
    j->sink(j->self, &breach);
}

void tc_rules_report(struct tc_justifier *j, const struct place *at, const char *name, const char *text,
                     const char *format, ...)
{
    char why[320];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(why, sizeof why, format, arguments);
    va_end(arguments);
    send_breach(j, at, &(struct tc_rule){.name = name, .text = text}, NULL, why);
}

/* ---- premises ---- */

/* The cause of a breach is the word of the precondition that was not met. */
static const char *const word_causes[TC_WORD_COUNT] = {
    [TC_WORD_PROPOSAL] = "proposal", [TC_WORD_QUORUM] = "quorum",
    [TC_WORD_SOME] = "some",         [TC_WORD_CARRIED] = "carried",
    [TC_WORD_PREVIOUS] = "previous", [TC_WORD_LATER] = "later",
    [TC_WORD_LOCKED] = "quorum",     [TC_WORD_CONSECUTIVE] = "consecutive",
    [TC_WORD_CHAIN] = "chain",       [TC_WORD_ANY] = "any",
    [TC_WORD_ALL] = "all",           [TC_WORD_PREDICATE] = "predicate",
    [TC_WORD_EXTENDS] = "extends",
};

static void explain_proposal(const struct tc_justifier *j, const struct place *at, char *why, size_t size)
{
    const struct shortfall *lack = &j->shortfall;
    const struct block *block = lack->block;
    const uint16_t leader = tc_rules_leader(j, at->view, at->sequence);
    if (block && block->names_proof)
        snprintf(why, size, "the proposal names a proof of %s %" PRIu64 ", and it had no %.100s for the value there",
                 tc_rules_view_word(j), block->proof_view, name_quorum(j, lack->step).text);
    else if (block)
        snprintf(why, size, "the proposal needs a certificate with %.100s, and carries %s",
                 name_quorum(j, lack->step).text,
                 block->has_proof && block->proof_step != lack->step ? "one of another phase"
                                                                     : tc_ballots_tally(&block->proof_signers).text);
    else if (leader == at->replica)
        snprintf(why, size, "it had proposed another value there");
    else if (leader == TC_NODE_NONE)
        snprintf(why, size, "it needed a proposal of that value, and received none");
    else
        snprintf(why, size, "it needed that proposal from the leader, replica %u, and received it from %s",
                 (unsigned)leader, tc_ballots_list(&lack->signers).text);
}

static void explain_word(const struct tc_justifier *j, const struct place *at, char *why, size_t size)
{
    const struct shortfall *lack = &j->shortfall;
    const enum tc_premise_word word = lack->premise->word;
    const struct tc_ballots_text had = tc_ballots_tally(&lack->signers);
    if (word == TC_WORD_CHAIN)
        snprintf(why, size, "it needed %d certified blocks of consecutive views from that block on, and had fewer",
                 lack->premise->number);
    else if (word == TC_WORD_QUORUM && at->is_decision && j->rules->has_blocks)
        snprintf(why, size, "it needed %.100s for that block or a descendant, and had fewer",
                 name_quorum(j, lack->step).text);
    else if (word == TC_WORD_SOME)
        snprintf(why, size, "it needed %.100s of more replicas than may be faulty, and had %s",
                 name_step(j, lack->step).text, had.text);
    else if (word == TC_WORD_LATER)
        snprintf(why, size, "it received no %.100s of a later %s", name_step(j, lack->step).text,
                 tc_rules_view_word(j));
    else if (word == TC_WORD_CONSECUTIVE)
        snprintf(why, size, "the proposal carries no certificate of the %s before", tc_rules_view_word(j));
    else if (word == TC_WORD_EXTENDS && lack->step == TC_STEP_VIEW_CHANGE)
        snprintf(why, size, "the block skips %s %" PRIu64 ", and it had no %.100s that end it", tc_rules_view_word(j),
                 lack->view, name_quorum(j, lack->step).text);
    else if (word == TC_WORD_EXTENDS)
        snprintf(why, size, "the block's parent is of %s %" PRIu64 ", and it had no earlier %.100s for that",
                 tc_rules_view_word(j), lack->view, name_quorum(j, lack->step).text);
    else if (word == TC_WORD_PREDICATE)
        snprintf(why, size, "the rule's function returned false");
    else if (word == TC_WORD_PREVIOUS)
        snprintf(why, size, "it needed %.100s in the %s before, and had %s", name_quorum(j, lack->step).text,
                 tc_rules_view_word(j), had.text);
    else
        snprintf(why, size, "it needed %.100s%s, and had %s", name_quorum(j, lack->step).text,
                 word == TC_WORD_CARRIED ? " behind the new view" : "", had.text);
}

void tc_rules_report_shortfall(struct tc_justifier *j, const struct place *at, const struct tc_rule *rule)
{
    const struct tc_premise *premise = j->shortfall.premise;
    char why[260] = "it received nothing about that";
    if (premise &&
        (premise->word == TC_WORD_PROPOSAL || (premise->word == TC_WORD_CARRIED && premise->of != TC_STEP_VIEW_CHANGE)))
        explain_proposal(j, at, why, sizeof why);
    else if (premise)
        explain_word(j, at, why, sizeof why);
    char whole[320];
    snprintf(whole, sizeof whole, "%s%s%s", rule == &j->rules->enter ? "to enter there " : "", why,
             rule->premise->word == TC_WORD_ANY ? "; nor did it have the rule's other reasons" : "");
    send_breach(j, at, rule, premise ? word_causes[premise->word] : "nothing-offered", whole);
}
