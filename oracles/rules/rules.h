/* A protocol's rules as data, and the justifier that judges by them. reference/manual/rules.md explains the words, and
 * lua/host/config/protocol_rules.c reads them from a protocol file. Pure. */
#ifndef TC_RULES_H
#define TC_RULES_H

#include "proxy/protocol/protocol.h"

#define TC_RULES_ROWS_MAX    256
#define TC_RULES_IGNORED_MAX 32
#define TC_RULES_LISTED_MAX  8
#define TC_WINDOW_OF_CLUSTER UINT64_MAX
#define TC_RULES_NAME_MAX    48 /* bytes of the name of a message without a row, with the NUL */

/* Whether a premise is met. Only TC_NO accuses a replica. */
enum tc_truth { TC_NO = 0, TC_MAYBE, TC_YES };

/* A kind of statement with its phase; 0 stands for all. */
#define TC_STEP(kind, phase) ((uint32_t)(kind) << 8 | (uint32_t)(phase))
#define TC_STEP_KIND(step)   ((enum tc_kind)((step) >> 8))
#define TC_STEP_PHASE(step)  ((enum tc_phase)((step)&0xffu))
#define TC_STEP_PROPOSAL     TC_STEP(TC_KIND_PROPOSE, 0)
#define TC_STEP_VIEW_CHANGE  TC_STEP(TC_KIND_VIEW_CHANGE, 0)
#define TC_STEP_NEW_VIEW     TC_STEP(TC_KIND_NEW_VIEW, 0)

enum tc_premise_word {
    TC_WORD_PROPOSAL = 0,
    TC_WORD_QUORUM,
    TC_WORD_SOME,
    TC_WORD_CARRIED,
    TC_WORD_PREVIOUS,
    TC_WORD_LATER,
    TC_WORD_LOCKED,
    TC_WORD_CONSECUTIVE,
    TC_WORD_EXTENDS,
    TC_WORD_CHAIN,
    TC_WORD_ANY,
    TC_WORD_ALL,
    TC_WORD_PREDICATE,
    TC_WORD_COUNT
};

struct tc_premise {
    enum tc_premise_word word;
    uint32_t of;                           /* the step that it is about */
    int number;                            /* chain: its length; predicate: its function */
    const struct tc_premise *first, *next; /* the parts of `any` and `all`; the next part of the same */
};

struct tc_rule {
    const char *name, *text;          /* "commit", and its premise as it is written */
    const struct tc_premise *premise; /* NULL: the step is free */
};

/* What a predicate is asked about. Borrowed for the call. */
struct tc_rule_question {
    const struct tc_protocol *protocol;
    const struct tc_cluster *cluster;
    uint32_t quorum;
    uint16_t replica;
    uint64_t view, sequence;
    struct tc_value value;
    const struct tc_statement *statement; /* NULL: a decision */
    /* The replicas whose statement of this step the replica was offered, or sent itself, in that view at the question's
     * sequence number. `value` NULL: for any value. False: that is not known. */
    bool (*offered)(const struct tc_rule_question *self, uint32_t step, uint64_t view, const struct tc_value *value,
                    struct tc_nodeset *signers);
};

/* Steps that a rule lists. */
struct tc_step_list {
    uint32_t steps[TC_RULES_LISTED_MAX];
    uint32_t count;
    const char *text; /* the list as it is written */
};

struct tc_rules {
    const char *text; /* tc_protocol.rules */
    const char *off;  /* the rules that the file turns off, for the verdict; "": none */
    struct tc_rule propose, enter, decide, view_change, votes[TC_PHASE_COUNT];
    enum tc_phase first, last; /* of the votes on one proposal */
    enum tc_phase lock_phase;  /* a vote of this phase locks its value; TC_PHASE_NONE: none does */
    uint32_t lock_depth;       /* a vote locks the block so many certificates back; 0: it does not */
    uint64_t window;           /* sequence numbers; 0: no limit; TC_WINDOW_OF_CLUSTER */
    bool has_rounds;           /* views restart with each sequence number */
    bool has_blocks;           /* a view has one proposal, which extends an earlier one */
    bool has_epochs;           /* each epoch has a chain of its own, whose views restart */
    bool complains;            /* tc_protocol.only_complains */
    bool has_leaders;          /* only they propose */
    bool is_proposal_vote, leaves, reports, adopts, unlocks, fills, is_ordered;
    bool has_reports;   /* the file says where view changes hold them, so one without any reports nothing */
    bool needs_proofs;  /* a premise is about the certificate in a proposal */
    bool needs_changes; /* a rule is about what view changes hold, or where they stand */
    bool is_catch_up[TC_RULES_ROWS_MAX];
    const char *ignored[TC_RULES_IGNORED_MAX]; /* names of messages without a row that carry no votes */
    uint32_t ignored_count;
    const void *justify; /* struct tc_path of a proposal's certificate, or of the view of its proof; NULL: not given */
    const void *parent_view;       /* struct tc_path of the view of a proposal's parent; NULL: not given */
    struct tc_step_list exclusive; /* a replica takes at most one of these in a view */
    struct tc_step_list lazy;      /* these count on their signer's own link, whatever their signature is */
    int only;                      /* the function that selects the votes to which the rules apply; 0: all */
    /* Calls a function of the file. TC_MAYBE: it returned nil, or failed. */
    enum tc_truth (*ask)(void *self, int function, const struct tc_rule_question *question);
    void *self;
};

/* What the justifier needs to know of the messages beyond their statements. */
struct tc_rules_reader {
    /* The name of the message, or of a field in it, if that has no row and could carry votes. False: there is none. */
    bool (*name_hidden)(const struct tc_protocol *protocol, const struct tc_message *m,
                        char name[static TC_RULES_NAME_MAX]);
    /* The same for a field of a view change that could hold a report, and for a field of a proposal that looks like
     * votes or view changes. Both leave out what the rules ignore. */
    bool (*name_report)(const struct tc_protocol *protocol, const struct tc_message *m,
                        char name[static TC_RULES_NAME_MAX]);
    bool (*name_proof)(const struct tc_protocol *protocol, const struct tc_message *m,
                       char name[static TC_RULES_NAME_MAX]);
    /* What rules->justify leads to in a proposal: a message (`fields`), or else a number. False: nothing. */
    bool (*justify)(const struct tc_protocol *protocol, const struct tc_statement *proposal, const void **fields,
                    int64_t *number);
    /* Whether the statement's view is only that of the latest proposal of its value. */
    bool (*lacks_view)(const struct tc_protocol *protocol, const struct tc_statement *s);
    /* Whether a function or the adapter has failed, so that bytes may have passed between replicas unread. */
    bool (*has_failed)(const struct tc_protocol *protocol);
    /* Every signed part of a message is a statement, so nothing is hidden, and the functions above are NULL. A
     * certificate counts only by the votes in it, and a view change reports from its highest checkpoint on. Only a new
     * view holds whole view changes: elsewhere they are the shares of a timeout certificate, which report nothing. */
    bool is_complete;
};

/* For a protocol that is decoded in C. Its rules must set `has_reports`, and have no `justify`. */
extern const struct tc_rules_reader tc_rules_complete_reader;

/* Whether `ignore` declares the messages or fields of this name harmless. */
bool tc_rules_is_ignored(const struct tc_rules *rules, const char *name);

/* The justifier of env->protocol; all arguments are borrowed for life. NULL if out of memory. */
struct tc_justifier *tc_rules_create(const struct tc_rules *rules, const struct tc_rules_reader *reader,
                                     const struct tc_protocol_env *env, tc_breach_fn *sink, void *self);

/* The other members of struct tc_justifier_ops. */
void tc_rules_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_rules_delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted);
void tc_rules_observed(struct tc_justifier *j, const struct tc_observation *observation);
void tc_rules_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late);
const char *tc_rules_undescribed(const struct tc_justifier *j);
uint64_t tc_rules_unexplained(const struct tc_justifier *j);
bool tc_rules_find_misnamed(const struct tc_justifier *j, uint16_t replica, uint64_t *number);
const char *tc_rules_off(const struct tc_justifier *j);
bool tc_rules_use(const struct tc_justifier *j, size_t index, const char **name, uint64_t *applied);
void tc_rules_destroy(struct tc_justifier *j);

/* The members of struct tc_justifier_ops that every protocol with rules has, besides its own `create`. */
#define TC_RULES_OPS                                                                                                   \
    .sent = tc_rules_sent, .delivered = tc_rules_delivered, .observed = tc_rules_observed, .counts = tc_rules_counts,  \
    .unjudged = "they may rest on messages that were not understood or no longer stored, or on an unknown leader, "    \
                "member or block",                                                                                     \
    .destroy = tc_rules_destroy

#endif
