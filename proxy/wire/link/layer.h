/* One layer of a link: negotiation, security, a multiplexer, messages or compression. layers.def lists all of them.
 *
 *                          engine
 *                     up ^        | down
 *                      +-+--------v-+
 *                      |   layer    |        one object for both sides of a pair of connections
 *                      +-^--------+-+
 *                receive |        v send (of the layer below)
 *      side 0, the dialler        side 1, the listener
 *
 * A layer that has received a piece on `side` can do three things with it, in any number and order:
 *
 *   tc_layer_up(l, side, …)       hand it on, towards the engine and the attack
 *   tc_layer_down(l, !side, …)    forward it apart from attacks, as a ping or a step of a negotiation
 *   tc_layer_down(l, side, …)     answer the sender, as with a window update
 *
 * The calls are synchronous, so a layer's `send` may run during its own call of tc_layer_up. Its `receive` never does.
 * A layer has no sockets, no clock and no randomness of its own. */
#ifndef TC_LINK_LAYER_H
#define TC_LINK_LAYER_H

#include "link.h"
#include "piece.h"

/* The first member of a layer's state. The stack sets all of it. */
struct tc_layer {
    const struct tc_layer_class *class;
    struct tc_layer *lower, *upper; /* NULL: the wire; the engine */
    struct tc_stack *stack;
    const struct tc_link *link; /* the options */
    const struct tc_transport_config *config;
    struct tc_error *err; /* for the reason of a failure: return tc_error_set(l->err, …) */
};

enum tc_layer_role {
    TC_LAYER_NEGOTIATION,
    TC_LAYER_SECURITY,
    TC_LAYER_MULTIPLEXER,
    TC_LAYER_MESSAGES,
    TC_LAYER_COMPRESSION
};

/* Every function may be NULL. Without `receive` or `send`, pieces pass the layer unchanged. */
struct tc_layer_class {
    const char *name; /* in descriptions: "noise" */
    enum tc_layer_role role;
    const char *protocol; /* its name in a negotiation: "/noise"; NULL: it has none */
    const char *below;    /* the layers that it can run on: "tcp, multistream"; NULL: any */
    size_t size;          /* bytes of its state, which begins with struct tc_layer and is zeroed at first */
    bool has_names;       /* it names pieces, so the engine gets the frames of piece.h instead of bare bytes */
    unsigned key_kinds;   /* of a layer of security: bit set of the enum tc_identity_kind that it accepts */
    bool keeps_first;     /* as tc_transport_io.keeps_first */

    /* Writes the id by which peers know the owner of a public key. NULL: the key in hexadecimal digits. */
    void (*write_id)(const struct tc_identity *identity, char id[static TC_IDENTITY_ID_SIZE]);

    /* Both sides are connected. Layers start from the bottom. Errors as `receive`. */
    int (*start)(struct tc_layer *l);

    /* Handles a piece that came from the node at `side`. Errors, with the reason in l->err:
     *   TC_EUNSUPPORTED  the nodes speak something that this layer does not; the reason names it
     *   TC_EKEY          a key is wrong or missing
     *   TC_EMALFORMED, TC_ESIGNATURE, TC_ELIMIT, TC_EMEMORY, TC_EREFUSED: as tc_transport_class.receive
     * After the first two, the stack forwards the connection unread if every byte so far was forwarded as it came.
     * Otherwise the connection is closed, and the next one is forwarded unread. */
    int (*receive)(struct tc_layer *l, unsigned side, const struct tc_piece *piece);

    /* `side` has closed the connection, or has reset it before the link was up. Errors as `receive`, and
     * TC_EINTERRUPTED: it has left in a way that suggests TC_EUNSUPPORTED, which earlier connections can refute. */
    int (*end)(struct tc_layer *l, unsigned side);

    /* Whether a message that a script makes could be sent to `side` now. Else another connection is preferred. */
    bool (*can_send)(const struct tc_layer *l, unsigned side);

    /* Sends a piece to the node at `side`, now or by a later `flush`. Errors as tc_transport_class.send;
     * TC_EUNSUPPORTED: the connection has no stream or capability for it. */
    int (*send)(struct tc_layer *l, unsigned side, const struct tc_piece *piece);

    /* Sends what it has queued. Layers are flushed from the top, after each input and after the engine has sent its
     * frames. TC_EMEMORY. */
    int (*flush)(struct tc_layer *l);

    /* An attack has dropped or replaced this piece, which the engine got from `side`. Every layer is told. */
    void (*drop)(struct tc_layer *l, unsigned side, const struct tc_piece *piece);

    /* Turns a piece that this layer has handed up into the one that it got, for the `drop` of the layers below. */
    void (*restore)(struct tc_piece *piece);

    /* As tc_transport_class.drop_waiting. */
    void (*drop_waiting)(struct tc_layer *l, unsigned side);

    /* Whether its handshakes with both sides are finished. The link is up once this holds of all layers. */
    bool (*is_open)(const struct tc_layer *l);

    /* Frees what the state owns, also if `start` was not called. The stack then wipes and frees the state. */
    void (*destroy)(struct tc_layer *l);
};

#define LAYER(name) extern const struct tc_layer_class tc_##name##_layer;
#include "layers.def"
#undef LAYER

/* Hands a piece that came from `side` to the layer above, or to the engine. Errors as `receive`. */
int tc_layer_up(struct tc_layer *l, unsigned side, const struct tc_piece *piece);

/* Hands a piece for `side` to the layer below, or writes its payload to the wire. Errors as `send`. */
int tc_layer_down(struct tc_layer *l, unsigned side, const struct tc_piece *piece);

/* The same for bytes of the connection itself. */
int tc_layer_up_bytes(struct tc_layer *l, unsigned side, struct tc_slice bytes);
int tc_layer_down_bytes(struct tc_layer *l, unsigned side, struct tc_slice bytes);

/* The bytes that will be written to `side`. The lowest layer may append to them, which saves a copy. */
struct tc_bytes *tc_layer_wire(struct tc_layer *l, unsigned side);

/* The input and output of the present step, with its time. Only in `start`, `receive`, `end` and `flush`. */
struct tc_transport_io *tc_layer_io(struct tc_layer *l);

/* In `receive`: takes this layer and those above it out of the connection, for the reason in l->err. What reaches its
 * place is forwarded unread from now on. It sends the bytes that it has kept back itself. Returns 0. */
int tc_layer_pass_unread(struct tc_layer *l);

/* Adds a note about the node at `side` to the run, once for each text. */
void tc_layer_note(struct tc_layer *l, unsigned side, const char *format, ...) __attribute__((format(printf, 3, 4)));

bool tc_layer_is_traitor(const struct tc_layer *l, unsigned side);

/* In `flush`: the side whose input was just handled; -1: the engine has sent its frames. */
int tc_layer_input(const struct tc_layer *l);

/* The keys with which turncoat stands for the node at `side` towards the other side. Until tc_layer_prove has
 * succeeded they may change, and those of the dialler may be NULL. Valid as long as the layer. */
const struct tc_identity *tc_layer_identity(const struct tc_layer *l, unsigned side);

/* Reports the public key that the node at `side` has proved, in the form of tc_identity.public_key. Call it before
 * anything that depends on it is sent. TC_EKEY, with the reason in l->err: another key was expected. */
int tc_layer_prove(struct tc_layer *l, unsigned side, enum tc_identity_kind kind, struct tc_slice public_key);

/* The public key that was reported so; NULL: none yet. */
const struct tc_identity *tc_layer_proved(const struct tc_layer *l, unsigned side);

/* Reports that the node at `side` does not have the key of tc_layer_identity, if that shows without its real key.
 * Returns TC_EKEY. */
int tc_layer_reject_key(struct tc_layer *l, unsigned side);

/* Derives 32 secret bytes, which differ for every run, connection, side and `purpose`. */
void tc_layer_derive(const struct tc_layer *l, unsigned side, const char *purpose, uint8_t out[static 32]);

#endif
