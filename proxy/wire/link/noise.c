/* Noise as libp2p uses it (github.com/libp2p/specs: noise/README.md). Each message stands behind two bytes of length.
 *
 * turncoat has one session with each side, and sends each message of the handshake when it has received its
 * counterpart. The second and the third have this payload:
 *
 *   1 the identity key    2 its signature over the static key    4 extensions { 2 a multiplexer, repeated }
 *
 * The static keys are turncoat's own, since only the identity key is known to peers. */
#include "libp2p.h"
#include "noise_session.h"
#include "proxy/base/bytes.h"

#include <sodium.h>

#define LENGTH_SIZE 2
#define PLAIN_MAX   ((size_t)UINT16_MAX - TC_NOISE_TAG_SIZE)
#define QUEUE_KEPT  ((size_t)256 << 10) /* bytes of an empty queue that stay allocated */
#define PROOF_TEXT  "noise-libp2p-static-key:"
#define PROOF_SIZE  (sizeof PROOF_TEXT - 1 + TC_NOISE_KEY_SIZE)

enum { PAYLOAD_KEY = 1, PAYLOAD_SIGNATURE = 2, PAYLOAD_EXTENSIONS = 4 };
enum { EXTENSION_MULTIPLEXER = 2 };

struct noise {
    struct tc_layer base;
    struct tc_noise_session sessions[2];
    struct tc_bytes partial[2]; /* an incomplete message from this side */
    struct tc_bytes queued[2];  /* plaintext for this side */
    struct tc_bytes plain, sealed;
    bool omits_extensions; /* the nodes must choose their multiplexer by multistream-select */
};

static int start_sessions(struct tc_layer *l)
{
    struct noise *n = (struct noise *)l;
    uint8_t secrets[TC_NOISE_KEYS][TC_NOISE_KEY_SIZE];
    for (unsigned side = 0; side < 2; side++) {
        tc_layer_derive(l, side, "noise ephemeral", secrets[TC_NOISE_EPHEMERAL]);
        tc_layer_derive(l, side, "noise static", secrets[TC_NOISE_STATIC]);
        tc_noise_init(&n->sessions[side], side == 1, secrets[TC_NOISE_EPHEMERAL], secrets[TC_NOISE_STATIC]);
    }
    sodium_memzero(secrets, sizeof secrets);
    return 0;
}

static bool is_open(const struct tc_layer *l)
{
    return ((const struct noise *)l)->sessions[1].step == TC_NOISE_STEPS;
}

static int write_message(struct noise *n, unsigned side, struct tc_slice payload)
{
    const struct tc_layer *lower = n->base.lower;
    const bool is_on_wire = !lower || (!lower->lower && !lower->class->send);
    struct tc_bytes *out = is_on_wire ? tc_layer_wire(&n->base, side) : &n->sealed;
    n->sealed.len = 0;
    const size_t start = out->len;
    if (!tc_bytes_reserve(out, LENGTH_SIZE + payload.len + TC_NOISE_ADDED_MAX))
        return TC_EMEMORY;
    out->len += LENGTH_SIZE;
    const int status = tc_noise_write(&n->sessions[side], payload, out);
    const size_t len = out->len - start - LENGTH_SIZE;
    if (status || len > UINT16_MAX) {
        out->len = start;
        return tc_error_set(n->base.err, TC_EMALFORMED, "the handshake of Noise has an invalid key, or is too long");
    }
    out->data[start] = (uint8_t)(len >> 8);
    out->data[start + 1] = (uint8_t)len;
    return is_on_wire ? 0 : tc_layer_down_bytes(&n->base, side, tc_bytes_slice(out));
}

/* Writes what an identity key signs. */
static struct tc_slice write_proof(const uint8_t *static_key, uint8_t proof[static PROOF_SIZE])
{
    struct tc_writer w = tc_writer_into(proof, PROOF_SIZE);
    tc_writer_slice(&w, TC_LIBP2P_TEXT(PROOF_TEXT));
    tc_writer_slice(&w, (struct tc_slice){static_key, TC_NOISE_KEY_SIZE});
    return tc_writer_bytes(&w);
}

/* Whether the extensions offer another multiplexer than the one that a layer above would negotiate. */
static bool has_other_multiplexer(const struct tc_layer *l, struct tc_slice extensions)
{
    const bool is_negotiated = l->upper && l->upper->class->role == TC_LAYER_NEGOTIATION && l->upper->upper;
    const char *wanted = is_negotiated ? l->upper->upper->class->protocol : NULL;
    struct tc_libp2p_field field;
    while (wanted && tc_libp2p_take_field(&extensions, &field))
        if (field.number == EXTENSION_MULTIPLEXER && !tc_slices_equal(field.value, tc_libp2p_wrap_text(wanted)))
            return true;
    return false;
}

static int check_payload(struct noise *n, unsigned side, struct tc_slice payload)
{
    struct tc_slice key = {0}, signature = {0};
    struct tc_libp2p_field field;
    struct tc_identity shown;
    uint8_t proof[PROOF_SIZE];
    while (tc_libp2p_take_field(&payload, &field)) {
        if (field.number == PAYLOAD_KEY)
            key = field.value;
        else if (field.number == PAYLOAD_SIGNATURE)
            signature = field.value;
        else if (field.number == PAYLOAD_EXTENSIONS && side == 1)
            n->omits_extensions |= has_other_multiplexer(&n->base, field.value);
    }
    if (payload.len > 0 || key.len == 0)
        return tc_error_set(n->base.err, TC_EUNSUPPORTED, "the handshake of Noise has no identity in libp2p's form");
    if (!tc_libp2p_read_key(key, &shown))
        return tc_error_set(n->base.err, TC_EUNSUPPORTED, "the node's identity key is neither Ed25519 nor secp256k1");
    if (!tc_libp2p_verify(&shown, write_proof(n->sessions[side].remote[TC_NOISE_STATIC], proof), signature))
        return tc_error_set(n->base.err, TC_ESIGNATURE, "the node's signature in the handshake of Noise is invalid");
    return tc_layer_prove(&n->base, side, shown.kind, (struct tc_slice){shown.public_key, shown.public_len});
}

/* Sends the payload from `side` on, with a signature over turncoat's static key. */
static int forward_payload(struct noise *n, unsigned side, struct tc_slice payload)
{
    const struct tc_identity *identity = tc_layer_identity(&n->base, side);
    uint8_t key[TC_LIBP2P_KEY_MAX], signature[TC_LIBP2P_SIGNATURE_MAX], proof[PROOF_SIZE];
    const struct tc_slice text = write_proof(n->sessions[!side].own[TC_NOISE_STATIC], proof);
    TC_AUTO(tc_bytes) out = {0};
    struct tc_libp2p_field field;
    bool has_room = tc_libp2p_append_field(&out, PAYLOAD_KEY, tc_libp2p_write_key(identity, key)) &&
                    tc_libp2p_append_field(&out, PAYLOAD_SIGNATURE, tc_libp2p_sign(identity, text, signature));
    while (has_room && tc_libp2p_take_field(&payload, &field))
        if (field.number != PAYLOAD_KEY && field.number != PAYLOAD_SIGNATURE &&
            !(field.number == PAYLOAD_EXTENSIONS && n->omits_extensions))
            has_room = tc_bytes_append(&out, field.whole) == 0;
    return has_room ? write_message(n, !side, tc_bytes_slice(&out)) : TC_EMEMORY;
}

static int receive_message(struct noise *n, unsigned side, struct tc_slice message)
{
    const unsigned step = n->sessions[side].step;
    n->plain.len = 0;
    tc_slice_take(&message, LENGTH_SIZE);
    int status = tc_noise_read(&n->sessions[side], message, &n->plain);
    if (status == TC_EMALFORMED && step == 1 && side == 1)
        return tc_error_set(n->base.err, TC_EUNSUPPORTED,
                            "the handshake is not Noise_XX_25519_ChaChaPoly_SHA256 without a prologue");
    if (status)
        return tc_error_set(n->base.err, status, "a message of Noise is out of turn or cannot be decrypted");
    const struct tc_slice payload = tc_bytes_slice(&n->plain);
    if (step == TC_NOISE_STEPS)
        return payload.len > 0 ? tc_layer_up_bytes(&n->base, side, payload) : 0;
    if (step == 0)
        return write_message(n, !side, payload);
    status = check_payload(n, side, payload);
    return status ? status : forward_payload(n, side, payload);
}

/* The bytes that the message at the start of `in` has at least. */
static size_t measure_message(struct tc_slice in)
{
    return LENGTH_SIZE + (in.len < LENGTH_SIZE ? 0 : (size_t)in.data[0] << 8 | in.data[1]);
}

static int receive_bytes(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct noise *n = (struct noise *)l;
    struct tc_bytes *partial = &n->partial[side];
    struct tc_slice rest = piece->payload;
    int status = 0;
    while (status == 0 && rest.len > 0) {
        if (partial->len == 0 && rest.len >= measure_message(rest)) {
            status = receive_message(n, side, tc_slice_take(&rest, measure_message(rest)));
            continue;
        }
        const size_t missing = measure_message(tc_bytes_slice(partial)) - partial->len;
        status = tc_bytes_append(partial, tc_slice_take(&rest, missing));
        if (status == 0 && partial->len == measure_message(tc_bytes_slice(partial))) {
            status = receive_message(n, side, tc_bytes_slice(partial));
            partial->len = 0;
        }
    }
    return status;
}

static int queue_bytes(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    return is_open(l) ? tc_bytes_append(&((struct noise *)l)->queued[side], piece->payload) : TC_EREFUSED;
}

static int seal_queues(struct tc_layer *l)
{
    struct noise *n = (struct noise *)l;
    int status = 0;
    for (unsigned side = 0; side < 2; side++) {
        struct tc_bytes *queued = &n->queued[side];
        if (queued->len == 0)
            continue;
        for (struct tc_slice rest = tc_bytes_slice(queued); status == 0 && rest.len > 0;)
            status = write_message(n, side, tc_slice_take(&rest, PLAIN_MAX));
        queued->len = 0;
        tc_bytes_shrink(queued, QUEUE_KEPT);
    }
    return status;
}

static void write_id(const struct tc_identity *identity, char id[static TC_IDENTITY_ID_SIZE])
{
    uint8_t peer[TC_LIBP2P_PEER_MAX];
    tc_libp2p_write_base58(tc_libp2p_write_peer(identity, peer), id);
}

static void free_buffers(struct tc_layer *l)
{
    struct noise *n = (struct noise *)l;
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&n->partial[side]);
        tc_bytes_free(&n->queued[side]);
    }
    tc_bytes_free(&n->plain);
    tc_bytes_free(&n->sealed);
}

const struct tc_layer_class tc_noise_layer = {
    .name = "noise",
    .role = TC_LAYER_SECURITY,
    .protocol = "/noise",
    .below = "tcp, multistream",
    .size = sizeof(struct noise),
    .key_kinds = 1u << TC_IDENTITY_ED25519 | 1u << TC_IDENTITY_SECP256K1,
    .write_id = write_id,
    .start = start_sessions,
    .receive = receive_bytes,
    .send = queue_bytes,
    .flush = seal_queues,
    .is_open = is_open,
    .destroy = free_buffers,
};
