/* The state of one pair of connections, which stack.c and stack_keys.c share. */
#ifndef TC_LINK_STACK_H
#define TC_LINK_STACK_H

#include "layer.h"

/* Watches the first bytes of a layer. While the layer has only forwarded, it can be taken out of the link
 * together with the layers above it, and the nodes notice nothing. */
struct tc_stack_tap {
    struct tc_layer *layer;     /* NULL: that is no longer possible */
    struct tc_bytes waiting[2]; /* received from this side, and not forwarded yet */
};

enum { TC_TAP_WIRE, TC_TAP_PLAINTEXT, TC_TAP_COUNT }; /* the lowest layer; a negotiation above the security */

struct tc_stack {
    struct tc_transport_config config;
    struct tc_layer *layers[TC_LINK_LAYERS_MAX]; /* owned */
    struct tc_layer *bottom, *top;               /* of the layers in use; NULL: none is */
    bool has_names;                              /* the engine gets the frames of piece.h */
    bool is_open;                                /* all layers were */
    struct tc_stack_tap taps[TC_TAP_COUNT];
    struct tc_bytes wire[2];    /* output that is not in `io` yet */
    struct tc_transport_io *io; /* of the present call; NULL: it has none */
    int input;                  /* the side whose bytes the present call handles; -1: none */
    struct tc_error err;
    char note[256];                   /* tc_layer_note, the latest one */
    bool has_note;                    /* it was not handed out yet */
    struct tc_identity identities[2]; /* tc_layer_identity; of no kind: not known */
    struct tc_identity proved[2];     /* public keys; of no kind: none yet */
};

/* Sets the identities of the nodes that are known before the handshake. TC_EKEY, with the reason in s->err. */
int tc_stack_find_identities(struct tc_stack *s);

#endif
