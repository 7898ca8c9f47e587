/* The certificates that each replica was offered, to tell whether it voted or executed on a bad one. For protocols
 * without a justifier. Bounded: the oldest are dropped. Pure.
 *
 * A replica acts on a certificate if it executes its value, votes for that value in a later phase of the same view, or
 * votes for a proposal that carries it, in that view and without a quorum of another phase. It may have had other
 * grounds if it was offered a good certificate or a quorum of votes for the value in that phase or a later one, or a
 * state or block transfer. */
#ifndef TC_OFFERS_H
#define TC_OFFERS_H

#include "certificate.h"

enum tc_grounds {
    TC_GROUNDS_GOOD = 0,
    TC_GROUNDS_UNKNOWN, /* what else it was offered cannot be verified, or was not read */
    TC_GROUNDS_BAD
};

/* The bad certificate on which a replica acted. Borrowed until the next offer. */
struct tc_bad_offer {
    struct tc_slice text;       /* its flaw, without NUL; empty: no longer stored */
    struct tc_kept_frame frame; /* its message; without bytes: no longer stored */
};

struct tc_offers;

/* NULL if out of memory. env is borrowed for life. */
struct tc_offers *tc_offers_new(const struct tc_oracle_env *env);
void tc_offers_free(struct tc_offers *offers);

/* Records a message that was delivered to a replica. `worst`: the worst of its certificates. */
void tc_offers_deliver(struct tc_offers *offers, const struct tc_observation *observation, enum tc_grounds worst);

/* The grounds on which the replica sent the vote, or executed the value that `act` names with another kind. `bad` is
 * set for TC_GROUNDS_BAD. Each bad certificate is judged for one act only. */
enum tc_grounds tc_offers_judge(struct tc_offers *offers, uint16_t replica, const struct tc_statement *act,
                                struct tc_bad_offer *bad);

/* Bad certificates that correct replicas were offered, and on which they could act without being seen to. */
uint64_t tc_offers_unwatched(const struct tc_offers *offers);

#endif
