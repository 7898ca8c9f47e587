/* The wire format common to the reference protocols (wire.proto): frames, envelopes, signature domains, digests and MAC
 * vectors. Used by replicas, clients and decoders; the protocols' own messages are in pbft/wire.h and hotstuff/wire.h.
 * Pure: no I/O, no clock, no global state. Results are allocated in the caller's arena. */
#ifndef TC_WIRE_H
#define TC_WIRE_H

#include "cluster.h"
#include "protocol.h"
#include "proxy/base/arena.h"
#include "proxy/base/bytes.h"
#include "proxy/base/types.h"
#include "wire.pb-c.h"

#define TC_WIRE_LENGTH_SIZE   4 /* big-endian length in front of every frame, not counting itself */
#define TC_WIRE_DOMAIN_SIZE   128
#define TC_WIRE_KEY_MAX       256
#define TC_WIRE_OPERAND_MAX   4096         /* bytes of a value, or of an expected value */
#define TC_WIRE_OPERATION_MAX 12288        /* bytes of a packed Operation */
#define TC_WIRE_REQUEST_MAX   16384        /* bytes of a packed REQUEST envelope */
#define TC_WIRE_BATCH_MAX     1024         /* most requests in a valid batch */
#define TC_WIRE_BATCH_BYTES   (128u << 10) /* most bytes of the packed requests in a valid batch */

static inline struct tc_slice tc_wire_slice(ProtobufCBinaryData bytes)
{
    return (struct tc_slice){bytes.data, bytes.len};
}

/* The generated structs lack const; the bytes are never written through this pointer. */
static inline ProtobufCBinaryData tc_wire_binary(struct tc_slice bytes)
{
    return (ProtobufCBinaryData){.len = bytes.len, .data = (uint8_t *)(uintptr_t)bytes.data};
}

/* ---- frames ---- */

/* The frame at the start of `in`: length with delimiter (> 0), TC_FRAME_PARTIAL, or TC_FRAME_MALFORMED for an empty
 * frame and one longer than TC_FRAME_MAX. */
int64_t tc_wire_frame(struct tc_slice in);

/* Unpacks the envelope of one complete frame, delimiter included. Bytes fields point into the frame and are read-only.
 * TC_EMALFORMED (wrong length, or not an Envelope), TC_ELIMIT (the arena is full: treat the frame as malformed). */
int tc_wire_unpack(struct tc_slice frame, struct tc_arena *arena, Wire__Envelope **envelope);

/* The same for a packed envelope without the length in front. TC_EMALFORMED, TC_ELIMIT. */
int tc_wire_read_envelope(struct tc_slice packed, struct tc_arena *arena, Wire__Envelope **envelope);

/* Length and envelope as one frame in `arena`. TC_ELIMIT if it is longer than TC_FRAME_MAX or does not fit. */
int tc_wire_pack(const Wire__Envelope *envelope, struct tc_arena *arena, struct tc_slice *frame);

/* Packs `body` (any message) into envelope->body. TC_ELIMIT. */
int tc_wire_set_body(Wire__Envelope *envelope, const ProtobufCMessage *body, struct tc_arena *arena);

/* Unpacks the envelope's body as a message of type `descriptor`; bytes fields point into the body. TC_EMALFORMED,
 * TC_ELIMIT. */
int tc_wire_get_body(const Wire__Envelope *envelope, const ProtobufCMessageDescriptor *descriptor,
                     struct tc_arena *arena, void **body);

/* Makes the HELLO frame of `node`. TC_ELIMIT. */
int tc_wire_hello(const struct tc_cluster *cluster, uint16_t node, struct tc_arena *arena, struct tc_slice *frame);

/* ---- signatures and MACs ---- */

/* Whether envelopes of this type carry a MAC vector instead of a signature in this cluster. */
bool tc_wire_uses_macs(const struct tc_cluster *cluster, uint32_t type);

/* Signs envelope->body as envelope->sender, into envelope->signature, and empties macs. TC_EKEY, TC_ELIMIT. */
int tc_wire_sign(const struct tc_protocol_env *env, Wire__Envelope *envelope, struct tc_arena *arena);

/* 0 if the signature over the body is envelope->sender's; TC_ESIGNATURE; TC_EKEY if that key is unknown. */
int tc_wire_verify(const struct tc_protocol_env *env, const Wire__Envelope *envelope);

/* Checks the entry of `self` in a vector that begins with receiver `first`. 0; TC_ESIGNATURE (missing or wrong);
 * TC_EKEY. */
int tc_wire_check_mac(const struct tc_protocol_env *env, const Wire__Envelope *envelope, uint32_t self, uint32_t first);

/* Authenticates an envelope: with a signature or, if the cluster is so configured, with a MAC vector for all replicas
 * (REQUEST) or a MAC for `client` (REPLY). HELLO has neither. TC_EKEY, TC_ELIMIT. */
int tc_wire_seal(const struct tc_protocol_env *env, Wire__Envelope *envelope, uint32_t client, struct tc_arena *arena);

/* Verifies what tc_wire_seal added, as the receiver `self`. 0, TC_ESIGNATURE, TC_EKEY. */
int tc_wire_check(const struct tc_protocol_env *env, const Wire__Envelope *envelope, uint32_t self);

/* ---- digests ---- */

/* BLAKE2b-256 of a request's client, timestamp and operation; the signature is left out. */
void tc_wire_request_digest(uint32_t client, uint64_t timestamp, struct tc_slice operation,
                            uint8_t digest[static TC_VALUE_SIZE]);

/* Digest of a batch: over the digests of its requests, in order. That of an empty batch differs from the null
 * digest. */
void tc_wire_batch_digest(const uint8_t (*digests)[TC_VALUE_SIZE], size_t count, uint8_t digest[static TC_VALUE_SIZE]);

/* The digest of one REQUEST envelope (TC_EMALFORMED: another type), and of the batch in an envelope's `requests`
 * (TC_EMALFORMED, also for more than TC_WIRE_BATCH_MAX; TC_ELIMIT). Signatures are not verified. */
int tc_wire_envelope_digest(const Wire__Envelope *request, struct tc_arena *arena,
                            uint8_t digest[static TC_VALUE_SIZE]);
int tc_wire_requests_digest(const Wire__Envelope *envelope, struct tc_arena *arena,
                            uint8_t digest[static TC_VALUE_SIZE]);

#endif
