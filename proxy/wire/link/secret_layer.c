/* CometBFT's SecretConnection as a layer. turncoat ends it on each side with the key of the node on the other side, so
 * each node sees the real id of its peer. The two handshakes are independent of each other. */
#include "layer.h"
#include "secret.h"

#include <sodium.h>

#define EARLY_MAX   1024               /* bytes that the listener may send before the dialler is known */
#define WAITING_MAX ((size_t)64 << 20) /* bytes that may wait for the end of a handshake */

struct secret_layer {
    struct tc_layer base;
    struct tc_secret ends[2];
    bool has_begun[2];
    struct tc_bytes early;      /* from the listener, before its handshake has begun */
    struct tc_bytes plain;      /* of the present input */
    struct tc_bytes waiting[2]; /* plaintext for a side with an unfinished handshake */
};

static int begin_handshake(struct secret_layer *s, unsigned side)
{
    struct tc_layer *l = &s->base;
    uint8_t scalar[TC_SECRET_SCALAR_SIZE];
    const enum tc_handshake_fault fault = l->config->fault_side == side ? l->config->fault : TC_HANDSHAKE_HONEST;
    s->has_begun[side] = true;
    tc_layer_derive(l, side, "", scalar);
    const int status =
        tc_secret_begin(&s->ends[side], scalar, tc_layer_identity(l, !side)->secret, fault, tc_layer_wire(l, side));
    sodium_memzero(scalar, sizeof scalar);
    return status == TC_EREFUSED ? tc_error_set(l->err, status, "the ephemeral key is withheld on purpose") : status;
}

static int start_handshakes(struct tc_layer *l)
{
    struct secret_layer *s = (struct secret_layer *)l;
    const int status = begin_handshake(s, 0);
    return status == 0 && tc_layer_identity(l, 0) ? begin_handshake(s, 1) : status;
}

static int open_bytes(struct secret_layer *s, unsigned side, struct tc_slice bytes)
{
    struct tc_layer *l = &s->base;
    struct tc_secret *end = &s->ends[side];
    const bool was_open = end->state == TC_SECRET_OPEN;
    s->plain.len = 0;
    int status = tc_secret_receive(end, bytes, tc_layer_wire(l, side), &s->plain, l->err);
    if (status == 0 && !was_open && end->state == TC_SECRET_OPEN)
        status = tc_layer_prove(l, side, TC_IDENTITY_ED25519, (struct tc_slice){end->peer, sizeof end->peer});
    return status == 0 && s->plain.len > 0 ? tc_layer_up_bytes(l, side, tc_bytes_slice(&s->plain)) : status;
}

static int receive_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct secret_layer *s = (struct secret_layer *)l;
    if (!s->has_begun[side] && s->early.len + piece->payload.len > EARLY_MAX)
        return tc_error_set(l->err, TC_EMALFORMED, "expected an ephemeral key, found more than %d bytes", EARLY_MAX);
    if (!s->has_begun[side])
        return tc_bytes_append(&s->early, piece->payload);
    int status = open_bytes(s, side, piece->payload);
    if (status || s->has_begun[1] || !tc_layer_identity(l, 0))
        return status;
    status = begin_handshake(s, 1);
    return status == 0 && s->early.len > 0 ? open_bytes(s, 1, tc_bytes_slice(&s->early)) : status;
}

static int send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct secret_layer *s = (struct secret_layer *)l;
    if (s->ends[side].state == TC_SECRET_OPEN && s->waiting[side].len == 0)
        return tc_secret_seal(&s->ends[side], piece->payload, tc_layer_wire(l, side));
    return s->waiting[side].len > WAITING_MAX ? TC_ELIMIT : tc_bytes_append(&s->waiting[side], piece->payload);
}

static int flush_waiting(struct tc_layer *l)
{
    struct secret_layer *s = (struct secret_layer *)l;
    for (unsigned side = 0; side < 2; side++) {
        if (s->waiting[side].len == 0 || s->ends[side].state != TC_SECRET_OPEN)
            continue;
        if (tc_secret_seal(&s->ends[side], tc_bytes_slice(&s->waiting[side]), tc_layer_wire(l, side)))
            return TC_EMEMORY;
        tc_bytes_free(&s->waiting[side]);
    }
    return 0;
}

static bool is_open(const struct tc_layer *l)
{
    const struct secret_layer *s = (const struct secret_layer *)l;
    return s->ends[0].state == TC_SECRET_OPEN && s->ends[1].state == TC_SECRET_OPEN;
}

static void write_id(const struct tc_identity *identity, char id[static TC_IDENTITY_ID_SIZE])
{
    tc_secret_node_id(identity->public_key, id);
}

static void destroy_layer(struct tc_layer *l)
{
    struct secret_layer *s = (struct secret_layer *)l;
    tc_bytes_free(&s->early);
    tc_bytes_free(&s->plain);
    for (unsigned side = 0; side < 2; side++)
        tc_bytes_free(&s->waiting[side]);
}

const struct tc_layer_class tc_secret_connection_layer = {
    .name = "secret-connection",
    .role = TC_LAYER_SECURITY,
    .below = "tcp",
    .size = sizeof(struct secret_layer),
    .key_kinds = 1u << TC_IDENTITY_ED25519,
    .write_id = write_id,
    .start = start_handshakes,
    .receive = receive_piece,
    .send = send_piece,
    .flush = flush_waiting,
    .is_open = is_open,
    .destroy = destroy_layer,
};
