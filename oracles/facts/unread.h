/* The account of the traffic between replicas that was not understood, by channel, type and link. An oracle that
 * accuses a replica because a message is missing asks here whether that message may have passed unread. Pure, and of a
 * fixed size. The simulation has no account, and the functions that read one accept NULL. */
#ifndef TC_FACTS_UNREAD_H
#define TC_FACTS_UNREAD_H

#include "proxy/protocol/auditor.h"
#include "text.h"

#define TC_UNREAD_KINDS_MAX 32 /* with those that stand for all further kinds, one for each weight */
#define TC_UNREAD_LINKS_MAX 64 /* of one kind; traffic on further links counts only in the kind's sum */

struct tc_unread_count {
    uint64_t messages, bytes;
};

/* The unread traffic of one channel and type. */
struct tc_unread_kind {
    struct tc_unread what;
    struct tc_unread_count sum;
    uint32_t link_count;
    struct tc_unread_link {
        uint16_t from, to;
        struct tc_unread_count sum;
    } links[TC_UNREAD_LINKS_MAX];
};

/* Zeroed at the start of a run. */
struct tc_unread_account {
    struct tc_unread_count sum;
    uint32_t kind_count;
    struct tc_unread_kind kinds[TC_UNREAD_KINDS_MAX]; /* in the order of their first messages */
    uint64_t top_sequence;                            /* the highest that a replica has voted on or decided */
    /* By replica: the latest unread message that it was offered and that may hold votes. */
    struct tc_unread_offer {
        const struct tc_unread_kind *kind; /* NULL: none */
        uint64_t last_sequence;            /* the highest sequence number that it can be about */
    } offers[TC_REPLICAS_MAX];
};

/* Reads any observation. Messages that an attack has made are left out, and so are those of clients, unless their type
 * should hold votes. */
void tc_unread_observe(struct tc_unread_account *account, const struct tc_protocol *protocol,
                       const struct tc_cluster *cluster, const struct tc_observation *observation);

/* Adds bytes of a link that could not be split into messages. */
void tc_unread_add_unframed(struct tc_unread_account *account, uint16_t from, uint16_t to, uint64_t bytes);

/* The unread traffic on which a step of the replica at this sequence number (0: not known) may rest; NULL: none. */
const struct tc_unread_kind *tc_unread_find_offer(const struct tc_unread_account *account, uint16_t replica,
                                                  uint64_t sequence);

/* The number of unread messages on this link that may hold votes. Of a kind with too many links it counts all those
 * that no listed link has. */
uint64_t tc_unread_count_on(const struct tc_unread_account *account, uint16_t from, uint16_t to);

/* Appends the kinds that may hold votes, the largest first: "903 messages (1,204,113 bytes) of 'field 1' on channel
 * 0x50". False: there are none, and nothing is appended. */
bool tc_unread_describe(const struct tc_unread_account *account, struct tc_text *t);

#endif
