/* Declarations shared by the files justify_*.c.
 *
 * Statements are in two stores (proxy/protocol/ballots.h): proposals and votes by sequence number, view changes and
 * new views by view. A vote that is not known to be genuine is kept as a *text* of its ballot, and verified only if a
 * breach would be reported without it. */
#ifndef TC_PBFT_JUSTIFY_PARTS_H
#define TC_PBFT_JUSTIFY_PARTS_H

#include "protocol.h"
#include "proxy/protocol/ballots.h"
#include "wire.h"

#define GENUINE_FIRST 256   /* cached verdicts on signatures; the cache grows to */
#define GENUINE_MAX   32768 /* entries; both are powers of two */

/* Steps of ballots. A view change or new view that is a message of its own has a ballot of its own, with its frame's
 * hash as the tag. */
enum justify_class { JUSTIFY_PROPOSE, JUSTIFY_PREPARE, JUSTIFY_COMMIT, JUSTIFY_VIEW_CHANGE, JUSTIFY_NEW_VIEW };

/* The data of a sequence number's slot. */
struct justify_sequence {
    uint64_t born; /* event of the first message about it */
};

/* The data of a ballot of proposals or votes. */
struct justify_votes {
    struct justify_text *texts;
    struct justify_set cached; /* signers with a text in the signature cache */
};

/* The data of a view's slot. */
struct justify_view {
    size_t evidence_bytes; /* in frames of view changes */
};

enum justify_verdict { JUSTIFY_UNKNOWN, JUSTIFY_VALID, JUSTIFY_NO_QUORUM, JUSTIFY_WRONG_ORDERS, JUSTIFY_UNREADABLE };

/* The data of a ballot of a view change or new view; all but `frame` is about a new view. */
struct justify_record {
    struct tc_slice frame; /* empty: not kept */
    enum justify_verdict verdict;
    const char *why; /* it does not hold */
    uint64_t stable; /* min-s; `orders` has the digests for stable+1 … stable+order_count */
    uint32_t order_count;
    uint8_t (*orders)[TC_VALUE_SIZE];
};

/* One connection from a replica to a peer. */
struct justify_link {
    uint32_t conn;
    bool open;
    uint64_t born;      /* event of its hello */
    uint64_t requested; /* highest view in a view change on it */
};

struct justify_replica {
    bool seen, fresh;     /* fresh: observed since its first start */
    bool is_wiped;        /* it has been started on data that may lack its votes */
    uint64_t floor;       /* up to here it may know messages that were not observed */
    uint64_t view_floor;  /* likewise for views */
    bool placed;          /* not fresh, and first_view is known */
    uint64_t first_view;  /* view of its first message: the latest possible one before the observation */
    uint64_t entered;     /* highest view known to be entered correctly */
    uint64_t entered_top; /* last sequence number in the new view of that view */
    uint64_t executed;    /* checkpoints are judged up to here */
    uint64_t transferred; /* a certified state up to here was offered */
    uint64_t last_vote;   /* frame_hash of the last vote that it sent */
    struct justify_link links[TC_NODES_MAX];
};

struct tc_justifier {
    struct tc_protocol_env env;
    tc_breach_fn *sink;
    void *self;
    uint32_t n, quorum;
    uint64_t events, judged, unjudged;
    uint64_t late;            /* of the unjudged: they may depend on messages before the observation */
    uint64_t last_checkpoint; /* highest sequence number of a checkpoint in any message */
    bool fresh;               /* the first observed message was the cluster's first */
    bool has_messages;        /* one was observed */
    struct tc_ballots *sequences, *views;
    uint32_t sequence_slots;
    struct justify_replica *replicas;
    uint64_t *genuine; /* the signature cache */
    uint32_t genuine_size, genuine_count;
    struct tc_arena scratch;
};

static inline struct tc_ballot_key tc_justify_key(const struct tc_statement *s, enum justify_class class)
{
    return (struct tc_ballot_key){.view = s->view, .step = class, .value = s->value};
}

/* The slot of a sequence number, opened if necessary; NULL if it is outside the ring. */
static inline struct tc_ballot_slot *tc_justify_slot(struct tc_justifier *j, uint64_t sequence)
{
    struct tc_ballot_slot *slot = tc_ballots_open(j->sequences, sequence);
    if (slot && !slot->newest)
        ((struct justify_sequence *)slot->data)->born = j->events;
    return slot;
}

/* ---- justify_genuine.c ---- */

/* A proposal or vote was offered to `replica`. */
void tc_justify_offer(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s, enum justify_class class,
                      bool genuine);
/* The signers of genuine statements with this key that the replica was offered. Texts are verified only if there are
 * fewer than `enough` signers without them. */
struct justify_set tc_justify_offered(struct tc_justifier *j, const struct tc_ballot_slot *slot,
                                      const struct tc_ballot_key *key, uint16_t replica, uint32_t enough);
void tc_justify_cache_verdict(struct tc_justifier *j, uint32_t type, uint32_t signer, struct tc_slice body,
                              struct tc_slice signature, bool genuine);
/* Whether the envelope is signed by its sender; caches the result. */
bool tc_justify_is_genuine(struct tc_justifier *j, const Wire__Envelope *envelope);

/* ---- justify_report.c ---- */

/* Reports a breach. Its support is the new views of this view that the replica sent or was offered; for sequence 0,
 * also such view changes. */
void tc_justify_breach(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *rule,
                       const char *section, uint64_t view, uint64_t sequence, const char *format, ...)
    __attribute__((cold, format(printf, 8, 9)));
/* The first four bytes of a digest in hexadecimal, or "nil". */
const char *tc_justify_short(const uint8_t *digest, char buffer[static 16]);

/* ---- justify_votes.c ---- */

static inline uint16_t tc_justify_leader(const struct tc_justifier *j, uint64_t view)
{
    return j->env.leader ? j->env.leader(j->env.cluster, view) : (uint16_t)(view % j->n);
}

/* Whether the records about this slot (NULL: it is outside the ring) are complete, so that a missing message proves a
 * breach. `view`: only messages of this view matter; JUSTIFY_ANY_VIEW: those of all views. If false, counts a statement
 * as not judged. */
#define JUSTIFY_ANY_VIEW 0
bool tc_justify_is_judgeable(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                             uint64_t view);
/* Whether the replica can have been prepared for the view and value of this key. */
bool tc_justify_is_prepared(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                            const struct tc_ballot_key *key);
void tc_justify_sent_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                              const struct tc_statement *s);
void tc_justify_sent_vote(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);

/* ---- justify_execution.c ---- */

void tc_justify_sent_checkpoint(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_justify_executed(struct tc_justifier *j, const struct tc_observation *observation);
void tc_justify_delivered_state(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);

/* ---- justify_certificate.c ---- */

struct justify_claim {
    uint64_t sequence, view;
    uint8_t digest[TC_VALUE_SIZE];
    bool valid;
    const char *why;            /* what is wrong with its pre-prepare; NULL: nothing */
    struct justify_set backups; /* with a genuine matching prepare */
};

struct justify_change {
    uint16_t sender;
    uint64_t view, stable;
    struct justify_set provers; /* of `stable` */
    bool stable_valid;          /* C proves `stable` */
    struct justify_claim *claims;
    uint32_t claim_count;
    bool claims_valid; /* all claims are valid */
};

/* The signers of genuine checkpoints for (sequence, digest); stops at a quorum. */
struct justify_set tc_justify_provers(struct tc_justifier *j, Wire__Envelope *const *envelopes, size_t count,
                                      uint64_t sequence, ProtobufCBinaryData digest);
/* Reads and checks a view change's body. False: out of scratch memory. */
bool tc_justify_read_change(struct tc_justifier *j, uint16_t sender, const Pbft__ViewChange *body,
                            struct justify_change *change);
/* The valid claim for a sequence number with the highest view; NULL: none. */
const struct justify_claim *tc_justify_claim(const struct justify_change *change, uint64_t sequence);

/* ---- justify_views.c ---- */

void tc_justify_sent_view_change(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
void tc_justify_sent_new_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m);
/* A view change or new view was offered to the replica; m is NULL if it is part of another message. */
void tc_justify_delivered_view(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s,
                               const struct tc_message *m);
/* Checks whether `replica` may send messages in `view` (about sequence and digest, if digest is not NULL). If not,
 * reports the breach and returns false. */
bool tc_justify_in_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *verb,
                        uint64_t view, uint64_t sequence, const uint8_t *digest);
/* The record of a new view's ballot, which is checked at the first call. */
const struct justify_record *tc_justify_check_new_view(struct tc_justifier *j, struct tc_ballot_slot *slot,
                                                       const struct tc_ballot *ballot);

#endif
