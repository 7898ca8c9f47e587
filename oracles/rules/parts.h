/* Shared by the files of the justifier that judges by a protocol's rules.
 *
 * Proposals and votes are kept by sequence number, or by view where blocks form a chain. View changes and new views are
 * kept with them if views restart or blocks form a chain, and else by view in a second store. A step is judged when its
 * first copy is read, against all that was offered to the replica until then. */
#ifndef TC_RULES_PARTS_H
#define TC_RULES_PARTS_H

#include "proxy/base/names.h"
#include "proxy/protocol/ballots.h"
#include "rules.h"

#define TC_RULES_SLOTS 2048 /* of the store of votes */
#define LOCKS_KEPT     8    /* of one replica, where blocks form a chain */
#define EPOCHS_KEPT    4    /* with tc_rules.has_epochs */
#define EARLY_KEPT     512  /* the latest offered votes without a view, or with an unknown name */
#define CASTS_KEPT     16   /* the latest votes of one replica */
#define VIEW_ANY       UINT64_MAX

/* A step of a replica, taken or only supposed. */
struct place {
    uint16_t replica;
    uint32_t step;
    uint64_t view, sequence;
    uint64_t number; /* of its slot in the store of votes */
    struct tc_value value;
    const struct tc_statement *statement; /* NULL: a decision, or a vote that was not seen */
    const struct tc_message *message;
    const struct block *block; /* of a proposal */
    uint32_t supposed;         /* bit set of the phases whose votes are being supposed */
    uint64_t time_ns;          /* of a decision; else 0 */
    bool is_decision, is_entry;
    bool needs_changes; /* it is judged by the view changes for its view */
    uint64_t since;     /* event before which no message can justify it; 0: that follows from its slot */
};

/* The signers of equal statements. */
struct voices {
    struct justify_set signers;
    bool is_vague; /* there may be others, which cannot be told */
};

/* tc_ballot.data of a proposal. Proposals of one value that differ in these members have different ballots. */
struct block {
    uint64_t born;   /* event of its first statement */
    uint16_t leader; /* of its view; TC_NODE_NONE: not known */
    bool has_parent, has_parent_view;
    int64_t parent_view;    /* negative: it is the first block */
    bool has_proof;         /* it carries a certificate */
    bool is_proof_unplaced; /* which is for a block of unknown view */
    bool names_proof;       /* it names the view of a quorum for its own value */
    enum tc_truth is_proved;
    uint32_t proof_step;
    uint64_t proof_view;
    struct tc_value parent, proof_value;
    struct justify_set proof_signers;
    struct justify_set late;    /* replicas that had left its view when it was first offered to them */
    struct justify_set briefed; /* replicas that were offered it with an undescribed proof */
};

/* A value that a view change reports as prepared. */
struct claim {
    uint64_t view, sequence, epoch;
    struct tc_value value;
    struct voices proof;
    enum tc_truth is_valid; /* TC_MAYBE: a leader may adopt or ignore it */
    bool has_view, has_epoch;
};

struct change {
    struct change *older;
    uint64_t view, id;
    uint64_t base; /* it reports the sequence numbers above this one; 0 also if it does not say */
    uint16_t signer;
    struct justify_set offered, carried; /* replicas that were offered it; those that got it in a new view */
    uint32_t claim_count;
    struct claim claims[];
};

/* What selects the members and their powers. */
struct members {
    uint64_t sequence, epoch;
    bool has_sequence, has_epoch;
    uint8_t trust;    /* in the statement that they are from; 0: there was none */
    bool is_disputed; /* replicas have named different epochs */
};

/* tc_ballot_slot.data */
struct slot_notes {
    uint64_t born;     /* event of its first statement */
    uint64_t proposed; /* event of its first proposal, if no vote came before; else 0 */
    bool has_steps;    /* a proposal or vote */
    struct members members;
    struct change *changes;
    /* With tc_rules.fills: the replicas that sent or were offered a new view with a gap, and one without. */
    struct justify_set had_gap, had_whole;
    uint64_t gap; /* the sequence number that the latest such new view leaves out */
};

/* An offered vote that names no view. It counts in the view of any later proposal of its value, too: it may have
 * crossed the wire before that. */
struct early_vote {
    uint32_t step;
    uint16_t replica;
    bool has_sequence;
    uint64_t sequence;
    struct tc_value value; /* absent: no proposal had its name */
    struct voices voices;
    uint64_t view; /* only without a value */
};

struct block_lock {
    uint64_t voted_view; /* of the vote that made it */
    uint64_t view;
    struct tc_value value;
};

/* The highest view change on a replica's latest connection to a peer. */
struct request {
    uint32_t conn;
    uint64_t view; /* 0: there was none */
};

/* A vote that a replica's process has sent. */
struct cast {
    uint64_t signature, value; /* hashes */
    uint64_t view, sequence;   /* these and `value` are 0 if the vote does not state them; numbers are stored plus 1 */
    uint32_t step;
};

struct replica {
    bool is_started;                   /* the start of its process was observed */
    bool is_wiped;                     /* it may have lost its votes; never set with rounds, which begin anew */
    uint64_t rejoined_number;          /* top_number at its first vote after the wipe; UINT64_MAX: none yet */
    struct justify_set heard;          /* peers whose link to it has carried a message */
    uint64_t early_number, early_view; /* up to these it may have had messages before the observation began */
    uint64_t hidden_at, unread_at;     /* events: the last message without a row; the last that was not understood */
    uint64_t catch_up_at;
    uint64_t last_frame; /* frame_hash of the last message that it sent */
    char hidden[TC_RULES_NAME_MAX];
    uint64_t epoch; /* of its latest step, with tc_rules.has_epochs; its views and locks are those of this epoch */
    bool has_entered;
    uint64_t entered_number, entered_view;
    uint64_t left_number, left_view; /* it has given up the views before this one; with rounds, at that number */
    uint64_t committed;              /* the highest number of its votes of the last phase */
    uint64_t misnamed;               /* 1 + the number of its first vote for a name of no proposal; 0: none */
    struct block_lock locks[LOCKS_KEPT];
    uint32_t lock_count;
    struct block_lock extended; /* the newest certificate in a block that it voted for; view 0: none */
    bool has_pending;           /* a decision that waits for messages: tc_protocol_env.is_passive */
    struct place pending;
    struct request requests[TC_REPLICAS_MAX]; /* by peer */
    uint64_t voted_below[TC_PHASE_COUNT]; /* 1 + the highest view of a vote that was a message of its own; 0: none */
    struct cast casts[CASTS_KEPT];        /* a ring */
    uint64_t cast_count;
};

/* The part of a premise that was not met, and what the replica had of it. */
struct shortfall {
    const struct tc_premise *premise; /* NULL: none */
    uint32_t step;
    uint64_t view;
    struct justify_set signers;
    const struct block *block; /* of a proposal with a flawed proof */
};

/* The rules, as indices of tc_justifier.applied. */
enum use {
    USE_PROPOSE = 0,
    USE_VOTE, /* + its phase */
    USE_DECIDE = USE_VOTE + TC_PHASE_COUNT,
    USE_ENTER,
    USE_VIEW_CHANGE,
    USE_EXCLUSIVE,
    USE_LOCK,
    USE_LEAVES,
    USE_REPORTS,
    USE_ADOPTS,
    USE_WINDOW,
    USE_FILLS,
    USE_ORDERED,
    USE_COUNT
};

struct epoch {
    uint64_t number;
    struct tc_ballots *votes; /* NULL: not used yet */
};

struct tc_justifier {
    const struct tc_rules *rules;
    const struct tc_rules_reader *reader;
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    tc_breach_fn *sink;
    void *self;
    uint32_t n, quorum;
    struct tc_ballots *votes, *changes; /* may be the same */
    /* With tc_rules.has_epochs, both are the store of `epoch`, which is selected for each statement. */
    struct epoch epochs[EPOCHS_KEPT]; /* at the remainder of their numbers */
    uint64_t epoch, top_epoch;
    uint64_t partial_epochs; /* bit set, by their remainder of 64: an offered statement was not kept */
    struct tc_arena scratch; /* of one message */
    uint64_t events, judged, unjudged, late;
    uint64_t applied[USE_COUNT]; /* steps of which a rule demanded something, and that it judged */
    bool has_steps, is_fresh; /* a step was seen; it was in the first slot, so no replica has stored an earlier one */
    uint64_t top_number, top_view; /* the highest in replicas' own steps */
    uint64_t first_view;           /* the lowest */
    uint64_t committed;            /* the highest number with a vote of the last phase or a decision */
    uint64_t decided;              /* the highest sequence number of a decision */
    uint64_t explained;            /* the highest number of a decision that needs no message without a row */
    uint64_t unexplained;          /* steps beyond that number which need one */
    /* What messages were seen to hold. Until then the description may lack it, so its absence proves nothing. */
    bool has_signers[TC_RULES_ROWS_MAX];
    bool has_proofs, has_carried_changes, has_claims, has_claim_proofs, has_proposed_values, has_decided_values;
    bool has_named_parents;              /* the digest of some parent was the value of a proposal */
    char undescribed[TC_RULES_NAME_MAX]; /* the first name by which a step was not judged */
    char proof[TC_RULES_NAME_MAX];       /* the latest undescribed proof in a proposal; "": none was seen */
    uint64_t proof_needed_at;            /* the latest event at which only such a proof could complete a quorum */
    bool lacks_names;                    /* a replica has itself voted for a name that no proposal has */
    struct early_vote early[EARLY_KEPT]; /* a ring */
    uint64_t early_count;
    struct shortfall shortfall;
    uint32_t budget; /* blocks that the present search may still visit */
    struct replica replicas[];
};

static inline enum tc_truth truth_max(enum tc_truth a, enum tc_truth b)
{
    return a > b ? a : b;
}

static inline enum tc_truth truth_min(enum tc_truth a, enum tc_truth b)
{
    return a < b ? a : b;
}

static inline uint32_t first_step(const struct tc_justifier *j)
{
    return TC_STEP(TC_KIND_VOTE, j->rules->first);
}

static inline bool is_change_step(uint32_t step)
{
    return step == TC_STEP_VIEW_CHANGE || step == TC_STEP_NEW_VIEW;
}

/* The number of the slot that holds the view changes for this view. */
static inline uint64_t change_number(const struct tc_justifier *j, uint64_t view, uint64_t sequence)
{
    return j->rules->has_rounds ? sequence : view;
}

static inline bool is_listed(const struct tc_step_list *list, uint32_t step)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->steps[i] == step)
            return true;
    return false;
}

static inline void join_sets(struct justify_set *into, const struct justify_set *other)
{
    for (size_t i = 0; i < sizeof into->words / sizeof *into->words; i++)
        into->words[i] |= other->words[i];
}

/* ---- rules.c ---- */

/* Makes j->votes and j->changes those of the statement's epoch. False: that is not kept. `is_touched`: turncoat made
 * the message. */
bool tc_rules_select_epoch(struct tc_justifier *j, const struct tc_statement *s, bool is_touched);

/* The same for the newest epoch in which the value was proposed. */
bool tc_rules_select_epoch_of(struct tc_justifier *j, const struct tc_value *value);

/* ---- statements.c: what a message says ---- */

/* A message with the verdicts on its signatures. */
struct reading {
    const struct tc_message *m;
    bool is_checked;   /* signatures are verified: turncoat made it, or its origin is unknown */
    uint8_t *verdicts; /* by statement: 0 not yet, 1 genuine, 2 forged; NULL: all count */
    uint32_t budget;   /* verifications */
};

struct reading tc_rules_read(struct tc_justifier *j, const struct tc_message *m, bool is_checked);

/* The step that the statement is, or that its signers took; 0: the rules have no use for it. */
uint32_t tc_rules_step(const struct tc_justifier *j, const struct tc_statement *s);

/* Records a statement of its own that the replica's process has sent. */
void tc_rules_note_cast(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s);

/* The replicas for which the index-th statement counts. */
struct voices tc_rules_voices(struct tc_justifier *j, struct reading *r, uint32_t index);

/* The replicas for whose view changes the first statement, a new view, stands itself. */
struct voices tc_rules_new_view_voices(struct tc_justifier *j, struct reading *r);

/* The index behind the last statement inside the index-th. */
uint32_t tc_rules_end(const struct tc_message *m, uint32_t index);

/* The slot of the index-th statement, opened if necessary; NULL: it is not kept. */
struct tc_ballot_slot *tc_rules_slot(struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint32_t step);

/* The ballot of the index-th statement, made if necessary; NULL: it is not kept. */
struct tc_ballot *tc_rules_ballot(struct tc_justifier *j, struct reading *r, uint32_t index, uint32_t step);

/* TC_NODE_NONE: not known. */
uint16_t tc_rules_leader(const struct tc_justifier *j, uint64_t view, uint64_t sequence);

/* ---- offers.c ---- */

/* Whether the statement is a vote that names its value otherwise than any known proposal does. */
bool tc_rules_is_unnamed(const struct tc_justifier *j, const struct tc_statement *s);

/* Notes that the message's link is observed. */
void tc_rules_note_link(struct tc_justifier *j, const struct tc_message *m);

/* Notes bytes that reached a replica beside its links. */
void tc_rules_note_undecoded(struct tc_justifier *j, const struct tc_observation *observation);
/* Counts the votes that came before this new proposal of their value as votes of its view. */
void tc_rules_place_early_votes(struct tc_justifier *j, struct tc_ballot_slot *slot, const struct tc_ballot *proposal);

/* Whether an undescribed proof in a later proposal may have brought the replica a quorum of the step in the place's
 * view. `slot` holds these statements, and may be NULL. `value` NULL: for any value. */
bool tc_rules_may_have_proof(struct tc_justifier *j, const struct place *at, const struct tc_ballot_slot *slot,
                             uint32_t step, const struct tc_value *value);

/* ---- premises.c ---- */

/* Whether these are a quorum for the step in the slot, which may be NULL. */
enum tc_truth tc_rules_is_quorum(const struct tc_justifier *j, const struct tc_ballot_slot *slot, uint32_t step,
                                 const struct voices *voices);

/* The same among the members at a statement. */
enum tc_truth tc_rules_is_quorum_at(const struct tc_justifier *j, const struct tc_statement *s, uint32_t step,
                                    const struct voices *voices);

/* Whether the replica had a quorum of the step for the place's view and value, with its own vote if it may count. */
enum tc_truth tc_rules_had_quorum(struct tc_justifier *j, const struct place *at, uint32_t step);

/* Whether the replica was offered this proposal by the leader, or made it. */
enum tc_truth tc_rules_had_proposal(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot *proposal);

/* Whether the ballot is a proposal for the place's view and value. */
bool tc_rules_is_proposal_of(const struct tc_ballot *b, const struct place *at);

/* Whether the replica sent a statement of this step and view for another value. */
bool tc_rules_said_otherwise(const struct tc_ballot_slot *slot, const struct place *at, uint32_t step);

/* Sets j->shortfall for TC_NO. */
enum tc_truth tc_rules_meets(struct tc_justifier *j, const struct place *at, const struct tc_premise *premise);

/* Calls a function of the file about the place. */
enum tc_truth tc_rules_ask(struct tc_justifier *j, const struct place *at, int function);

/* ---- blocks.c: chains ---- */

/* Whether the replica had `length` certified blocks of consecutive views, the first of which extends the value. */
enum tc_truth tc_rules_had_chain(struct tc_justifier *j, const struct place *at, uint32_t step, uint32_t length);

/* Whether the place's block carries a certificate of the step from the view before. The first view needs none. */
enum tc_truth tc_rules_is_consecutive(const struct tc_justifier *j, const struct place *at, uint32_t step);

/* The first proposal of the value in the view, or the next one `after` another; NULL: none. */
const struct tc_ballot *tc_rules_block(const struct tc_justifier *j, uint64_t view, const struct tc_value *value,
                                       const struct tc_ballot *after);

/* The highest or lowest view in which the value was proposed. False: none is kept. */
bool tc_rules_find_view(const struct tc_justifier *j, const struct tc_value *value, bool lowest, uint64_t *view);

/* Whether the block is, or descends from, that of this value and view. */
enum tc_truth tc_rules_extends(struct tc_justifier *j, const struct tc_ballot *block, const struct tc_value *value,
                               uint64_t view);

/* ---- parents.c ---- */

/* Whether the replica had a quorum of the step, or of the last phase, for the parent of the place's block, and a quorum
 * of view changes for each view between the two. `shortfall` gets the step and the view that it lacked. */
enum tc_truth tc_rules_had_parent(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall);

/* ---- locks.c ---- */

/* Notes the lock that follows from a vote that was seen, and the certificate that the vote extends. */
void tc_rules_note_lock(struct tc_justifier *j, const struct place *at);

/* Whether the replica's lock lets it propose the value, or cast its first vote for it. `lock` is set for TC_NO. */
enum tc_truth tc_rules_is_unlocked(struct tc_justifier *j, const struct place *at, struct block_lock *lock);

/* The event before which no votes can exist that free the replica for the place's value; 0: not known. */
uint64_t tc_rules_unlockable_since(const struct tc_justifier *j, const struct place *at);

/* ---- changes.c: view changes ---- */

/* The record of the index-th statement, a view change of `signer`; NULL: it is not kept. */
struct change *tc_rules_change(struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint16_t signer);

/* The signers of the view changes for the place's view that came to the replica inside a new view or proposal. */
struct voices tc_rules_carried_changes(const struct tc_justifier *j, const struct place *at);

/* Judge a view change by `reports`, and a proposal or first vote by `adopts`. The first also notes a report that
 * `adopts` needs and cannot read. */
void tc_rules_judge_reports(struct tc_justifier *j, const struct place *at, const struct change *change);
enum tc_truth tc_rules_adopts(struct tc_justifier *j, const struct place *at, const struct claim **newest);

/* ---- views.c ---- */

/* If the message is a new view, which the replica has sent or was offered, notes whether its proposals have a gap. */
void tc_rules_note_new_view(struct tc_justifier *j, uint16_t replica, struct reading *r);

/* Judges a replica's first step in a view by the rule `fills`. */
void tc_rules_judge_filling(struct tc_justifier *j, const struct place *at);

/* Judges a message by the rule `ordered`. Call it for every copy that the replica sends. */
void tc_rules_judge_order(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);

/* ---- steps.c ---- */

/* Whether the statement has the numbers by which it is kept. */
bool tc_rules_is_placed(const struct tc_justifier *j, const struct tc_statement *s, uint32_t step);

struct place tc_rules_place(const struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                            const struct tc_statement *s);

/* ---- decisions.c ---- */

/* Whether the replica may decide the value. Sets the place's view, and its number where blocks form a chain. */
enum tc_truth tc_rules_may_decide(struct tc_justifier *j, struct place *at);

/* ---- findings.c ---- */

/* The event after which a message may have concerned the place; 0: any may have. */
uint64_t tc_rules_since(const struct tc_justifier *j, const struct place *at);

/* Counts a judgement. True: the replica broke the rule, and nothing unseen can excuse it. */
bool tc_rules_is_breach(struct tc_justifier *j, const struct place *at, enum tc_truth truth);

/* Reports a breach of the rule that is written as `name = text`; the rest says what was needed and offered. */
void tc_rules_report(struct tc_justifier *j, const struct place *at, const char *name, const char *text,
                     const char *format, ...) __attribute__((cold, format(printf, 5, 6)));

/* Reports j->shortfall. */
void tc_rules_report_shortfall(struct tc_justifier *j, const struct place *at, const struct tc_rule *rule);

struct value_text {
    char text[TC_VALUE_BRIEF_MAX];
};
struct value_text tc_rules_value_text(const struct tc_value *value);

/* "view" or "round". */
const char *tc_rules_view_word(const struct tc_justifier *j);

#endif
