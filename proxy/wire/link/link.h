/* A link as a stack of layers (layer.h), and the transport that runs it. */
#ifndef TC_LINK_LINK_H
#define TC_LINK_LINK_H

#include "proxy/protocol/transport.h"

#define TC_LINK_LAYERS_MAX       10
#define TC_LINK_CAPABILITIES_MAX 32
#define TC_LINK_STREAMS_MAX      32
#define TC_LINK_PREAMBLE_MAX     256 /* bytes */

/* A capability of RLPx. The number of its codes is not on the wire. */
struct tc_link_capability {
    char name[32];
    uint32_t version; /* 0: every version that has no entry of its own */
    uint32_t codes;
};

/* What gossipsub's nodes make the id of a message from. */
enum tc_message_id {
    TC_MESSAGE_ID_ORIGIN = 0, /* its origin and sequence number */
    TC_MESSAGE_ID_CONTENT     /* its data, or all of it */
};

/* The layers from the wire upwards, and their options. Zeroed options are the defaults. */
struct tc_link {
    const char *name; /* for the user: "rlpx" */
    const struct tc_layer_class *layers[TC_LINK_LAYERS_MAX];
    size_t layer_count;
    bool needs_tls;      /* TLS lies below the layers; proxy/worlds/live ends it */
    bool is_always_read; /* a connection that cannot be read is closed, and none is forwarded unread */

    const struct tc_compression *compression; /* of whole messages; NULL: none */

    /* RLPx */
    uint32_t preamble; /* bytes that each side sends in clear before its handshake */
    struct tc_link_capability capabilities[TC_LINK_CAPABILITIES_MAX];
    size_t capability_count;

    /* libp2p */
    enum tc_message_id message_id;
    bool keeps_ids;   /* a changed message keeps its sequence number, so a node accepts only one version */
    char pubsub[128]; /* how further names of gossipsub's streams begin; "": there are none */
    const char *streams[TC_LINK_STREAMS_MAX]; /* protocols whose streams carry messages, each behind its length */
    size_t stream_count;
    uint8_t length_bytes; /* of that length, which is big-endian; 0: it is a varint */
};

/* The index-th layer of layers.def; NULL: there are no more. */
const struct tc_layer_class *tc_link_layer_at(size_t index);

/* Whether the engine gets the frames of piece.h from this link. Otherwise it gets bytes, which the protocol cuts. */
bool tc_link_has_names(const struct tc_link *link);

/* The layer that needs the nodes' identities; NULL: none does. */
const struct tc_layer_class *tc_link_security(const struct tc_link *link);

/* Writes the id by which peers on this link know the owner of a public key. */
void tc_link_write_id(const struct tc_link *link, const struct tc_identity *identity,
                      char id[static TC_IDENTITY_ID_SIZE]);

/* Runs tc_transport_config.link. */
extern const struct tc_transport_class tc_link_transport;

#endif
