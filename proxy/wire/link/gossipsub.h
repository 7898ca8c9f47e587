/* The state of the layer gossipsub. gossipsub.c splits RPCs, gossipsub_publish.c sends published messages, and
 * gossipsub_ids.c keeps announcements in line with an attack. */
#ifndef TC_LINK_GOSSIPSUB_H
#define TC_LINK_GOSSIPSUB_H

#include "yamux.h"

#define TC_GOSSIPSUB_OTHER TC_LIBP2P_TEXT("gossipsub/other")

enum { TC_RPC_SUBSCRIPTION = 1, TC_RPC_PUBLISH = 2, TC_RPC_CONTROL = 3 };

/* The fields of a published message. */
enum tc_pubsub_field {
    TC_PUBSUB_ORIGIN = 1,
    TC_PUBSUB_DATA,
    TC_PUBSUB_SEQNO,
    TC_PUBSUB_TOPIC,
    TC_PUBSUB_SIGNATURE,
    TC_PUBSUB_KEY,
    TC_PUBSUB_FIELDS
};

/* A field that is absent is {NULL, 0}. */
struct tc_pubsub_message {
    struct tc_slice fields[TC_PUBSUB_FIELDS];
};

struct tc_gossipsub {
    struct tc_layer base;
    struct tc_bytes scratch[2];
    uint32_t received[2]; /* published messages from this side */
    bool has_policy;      /* a published message has passed */
    unsigned policy;      /* bit set of the enum tc_pubsub_field that the latest one had */
    /* Hash tables for what this side sends. They are NULL until an attack needs them. */
    struct tc_gossipsub_copies *copies[2];
    uint64_t *dropped[2];
};

/* Hands a piece to the layer above, and makes the end of its stream wait for it. Errors as tc_layer_up. */
int tc_gossipsub_hand_up(struct tc_gossipsub *g, unsigned from, const struct tc_piece *piece);

/* Hands up the data of the field TC_RPC_PUBLISH, or else the field as "gossipsub/other". Errors as tc_layer_up. */
int tc_gossipsub_receive_message(struct tc_gossipsub *g, unsigned from, uint32_t stream,
                                 const struct tc_libp2p_field *publish);

/* Sends such data in an RPC of its own. TC_EUNSUPPORTED: it is changed or built, and the sender is not a traitor;
 * TC_ELIMIT, TC_EMEMORY. */
int tc_gossipsub_send_message(struct tc_gossipsub *g, unsigned side, const struct tc_piece *piece);

/* The message that the piece was made from, with the piece's data. It has no other field if the piece was built. */
struct tc_pubsub_message tc_gossipsub_read_original(const struct tc_piece *piece);

/* Remembers the ids of a message from this side that an attack has dropped or replaced. */
void tc_gossipsub_note_dropped(struct tc_gossipsub *g, unsigned from, const struct tc_pubsub_message *message);

/* Appends an IHAVE from this side, without the ids that its receiver should not ask for. If no id is left, it appends
 * nothing. False: out of memory. */
bool tc_gossipsub_append_ihave(struct tc_gossipsub *g, unsigned from, const struct tc_libp2p_field *ihave,
                               struct tc_bytes *out);

#endif
