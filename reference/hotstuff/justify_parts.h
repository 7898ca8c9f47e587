/* Declarations shared by the files justify*.c.
 *
 * Statements are in a store (proxy/protocol/ballots.h) with a slot for each view. The step of a ballot is a type of
 * votes or JUSTIFY_BLOCK, and its tag the block's height; or NEW_VIEW, with the view of the certificate as its tag. */
#ifndef TC_HOTSTUFF_JUSTIFY_PARTS_H
#define TC_HOTSTUFF_JUSTIFY_PARTS_H

#include "protocol_parts.h"
#include "proxy/protocol/ballots.h"

#define JUSTIFY_VIEWS   1024 /* slots of the store */
#define JUSTIFY_CARRIED 64   /* cached results; a power of two */
#define JUSTIFY_BLOCK   HOTSTUFF__TYPE__BLOCK

/* What is wrong with the certificates of a message. */
struct justify_flaw {
    const char *why;            /* NULL: nothing */
    bool is_short;              /* `why` names a certificate without a quorum, */
    struct justify_set signers; /* and these are its genuine signers */
};

/* The data of a ballot. That of a block counts as offered only with valid certificates. */
union justify_data {
    struct justify_set certified; /* votes: the replicas that were offered a valid certificate of them */
    struct justify_block {
        uint64_t parent_view; /* by the certificate in its proposal */
        struct tc_value parent;
        struct justify_flaw *flaw;  /* of the last proposal that had one; NULL: none */
        struct justify_set refused; /* the replicas that were offered such a proposal */
    } block;
};

/* Requests for views from a replica to one peer. */
struct justify_link {
    uint32_t conn;      /* connection of the last such request */
    uint64_t requested; /* highest view requested on that connection after a timeout */
};

struct tc_justifier {
    struct tc_protocol_env env;
    const struct tc_protocol *protocol;
    tc_breach_fn *sink;
    void *self;
    bool chained;
    uint32_t n, quorum;
    uint64_t judged, unjudged;
    uint64_t late;       /* of the unjudged: they may depend on messages before the observation */
    uint64_t first_view; /* view of the first observed message */
    bool started;
    struct justify_set wiped; /* replicas that have been started on data that may lack their votes */
    struct tc_ballots *views;
    uint64_t first_sent[TC_REPLICAS_MAX]; /* view of each replica's first observed message; 0: none yet */
    /* Results of tc_hotstuff_justify_carried, as a broadcast is checked once per receiver. */
    struct justify_carried {
        uint64_t key;
        struct justify_flaw flaw;
    } carried[JUSTIFY_CARRIED];
    struct tc_arena arena;
    struct justify_link links[]; /* [n * n] by sender and receiver */
};

static inline bool justify_is_block(const struct tc_statement *s)
{
    return s->fields.descriptor == (const void *)&hotstuff__proposal__descriptor;
}

static inline bool justify_same(const uint8_t *a, const uint8_t *b)
{
    return __builtin_memcmp(a, b, TC_VALUE_SIZE) == 0;
}

/* False: the statement names no block. */
static inline bool justify_key_of(const struct tc_statement *s, uint32_t step, struct tc_ballot_key *key)
{
    *key = (struct tc_ballot_key){.view = s->view, .tag = s->sequence, .step = step, .value = s->value};
    return s->has_view && s->has_sequence && s->value.state == TC_VALUE_BYTES;
}

static inline struct tc_ballot_key justify_with_step(const struct tc_ballot_key *key, uint32_t step)
{
    return (struct tc_ballot_key){.view = key->view, .tag = key->tag, .step = step, .value = key->value};
}

static inline struct tc_ballot *justify_find(const struct tc_justifier *j, const struct tc_ballot_key *key)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, key->view);
    return slot ? tc_ballots_find(slot, key) : NULL;
}

/* NULL: there is no room for it. */
static inline struct tc_ballot *justify_put(struct tc_justifier *j, const struct tc_ballot_key *key)
{
    struct tc_ballot_slot *slot = tc_ballots_open(j->views, key->view);
    return slot ? tc_ballots_add(j->views, slot, key) : NULL;
}

static inline union justify_data *justify_data(const struct tc_ballot *ballot)
{
    return ballot->data;
}

static inline uint16_t justify_leader(const struct tc_justifier *j, uint64_t view)
{
    return tc_protocol_leader(j->protocol, &j->env, view);
}

/* Whether messages about this view may precede the observation. If the first observed view is 1 or 2, there are
 * none. */
static inline bool justify_is_early(const struct tc_justifier *j, uint64_t view)
{
    return j->first_view > 2 && view <= j->first_view + 2;
}

/* ---- justify_carried.c ---- */

/* The signers of the genuine votes in the index-th statement, a certificate. */
struct justify_set tc_hotstuff_justify_signers(struct tc_justifier *j, const struct tc_message *m, uint32_t index);
/* Checks the certificates that a message of this type must contain. The result is cached, and valid until the next
 * call. */
const struct justify_flaw *tc_hotstuff_justify_carried(struct tc_justifier *j, const struct tc_message *m);

/* ---- justify_rules.c ---- */

/* Check a message that the replica sent, or its execution of a block, and report breaches. */
void tc_hotstuff_justify_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                                  const struct justify_flaw *flaw);
void tc_hotstuff_justify_new_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_hotstuff_justify_vote(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_hotstuff_justify_execution(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *block);

/* ---- justify_knowledge.c ---- */

/* Whether the replica can know a certificate of the votes with this key. If not, *had has the signers of the votes that
 * it has. */
bool tc_hotstuff_justify_can_know(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *votes,
                                  struct justify_set *had);
/* The block on which the replica is locked by its votes in views before this one; NULL: none. */
const struct tc_ballot_key *tc_hotstuff_justify_lock(const struct tc_justifier *j, uint16_t replica, uint64_t view);
/* Whether the block extends `ancestor`: 1, 0, or -1 if a block in between is missing. */
int tc_hotstuff_justify_extends(const struct tc_justifier *j, const struct tc_ballot_key *block,
                                const struct tc_ballot_key *ancestor);
/* Whether the replica can know that the block is decided: 1, 0, or -1 if something is missing from the store. */
int tc_hotstuff_justify_is_decided(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *block);

#endif
