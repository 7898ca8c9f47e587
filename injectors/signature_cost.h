/* A model of what another signature scheme would cost a cluster. No message is changed; a write is only delayed:
 *
 *   sender's signer → its uplink, the link (conditions.h), with the scheme's bytes → receiver's verifier
 *
 * Each node has one processor that signs and one that verifies. A world adds the messages that a step of the engine
 * delivers, and then passes each write of that step through tc_signature_cost_send and tc_signature_cost_receive.
 * Pure, and integers only. */
#ifndef TC_SIGNATURE_COST_H
#define TC_SIGNATURE_COST_H

#include "proxy/protocol/protocol.h"
#include "signature_scheme.h"

/* Of the delivered messages of one type; each copy of a broadcast counts. */
struct tc_signature_tally {
    uint64_t messages;
    uint32_t hidden;                                   /* signatures that are assumed in each */
    uint64_t largest_bytes;                            /* with the scheme's signatures */
    uint64_t largest_actual_bytes, largest_signatures; /* of that message, as it was sent */
    uint64_t longest_ns;                               /* from the sender's write until verified */
};

struct tc_signature_totals {
    const struct tc_signature_model *scheme;
    const struct tc_protocol *protocol;
    bool is_assumed;         /* the protocol has no known signature: each statement counts as signed */
    uint64_t made, verified; /* signatures; an aggregate counts as one */
    uint64_t undecoded;      /* messages, which are not charged */
    struct tc_signature_tally types[UINT8_MAX + 1]; /* by row of the protocol */
};

/* A write, with the cost of the messages in it. */
struct tc_charged_write {
    uint16_t to;
    uint64_t written_ns, signed_ns; /* when the node wrote it; when it can leave */
    size_t bytes;                   /* on the link */
    uint64_t verify_ns;
    struct tc_signature_tally *tally; /* of its largest message; NULL: it has none */
};

struct tc_signature_cost;

/* Scheme and protocol are borrowed; n is the number of replicas. TC_EUSAGE: the protocol is not decoded, or lacks a
 * type of scheme->hidden; TC_EMEMORY. */
int tc_signature_cost_new(const struct tc_signature_model *scheme, const struct tc_protocol *protocol, uint32_t n,
                          struct tc_signature_cost **out, struct tc_error *err);
/* Safe on NULL. */
void tc_signature_cost_free(struct tc_signature_cost *cost);

/* Charges a delivered message to the next write on its link. Other observations are ignored. Times do not decrease. */
void tc_signature_cost_add(struct tc_signature_cost *cost, const struct tc_observation *observation);

/* The next write on a link; nodes are below TC_NODES_MAX. With `cost` NULL it leaves at once, with its own size. */
struct tc_charged_write tc_signature_cost_send(struct tc_signature_cost *cost, uint16_t from, uint16_t to,
                                               uint64_t now_ns, size_t bytes);

/* When the receiver has verified the write that ends at `arrival_ns`; that time itself if `cost` is
 * NULL. Arrivals may be told in any order. */
uint64_t tc_signature_cost_receive(struct tc_signature_cost *cost, const struct tc_charged_write *write,
                                   uint64_t arrival_ns);

/* Valid as long as `cost`. */
const struct tc_signature_totals *tc_signature_cost_totals(const struct tc_signature_cost *cost);

#endif
