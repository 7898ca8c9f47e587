/* A transport stands between the bytes of a connection pair and the engine's frames. It terminates encryption, or HTTP,
 * on both sides, passes plaintext frames to the engine and encodes the frames that the engine sends. No sockets, no
 * clock; its randomness is derived from a secret that the caller supplies. One object per pair.
 *
 * Side 0 is near (the dialler's connection), side 1 is far (its target's). tc_transport_io.frames[side] were received
 * on that side; to forward one, the engine sends it to the other side. */
#ifndef TC_TRANSPORT_H
#define TC_TRANSPORT_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

/* A growing buffer. Zeroed: empty. */
struct tc_bytes {
    uint8_t *data;
    size_t len, size;
};

/* Appends. TC_EMEMORY: the buffer is unchanged. */
int tc_bytes_append(struct tc_bytes *bytes, struct tc_slice more);
/* Reserves `len` bytes at the end; the caller writes them and increases bytes->len. NULL: out of memory. */
uint8_t *tc_bytes_reserve(struct tc_bytes *bytes, size_t len);
void tc_bytes_drop(struct tc_bytes *bytes, size_t len);    /* removes the first `len` bytes; len ≤ bytes->len */
void tc_bytes_shrink(struct tc_bytes *bytes, size_t size); /* frees unused memory beyond `size` */
void tc_bytes_free(struct tc_bytes *bytes);
struct tc_slice tc_bytes_slice(const struct tc_bytes *bytes);

#define TC_IDENTITY_ID_SIZE 132 /* bytes of a peer's id, with the NUL */

/* Output of a transport: each call appends, the caller empties. */
struct tc_transport_io {
    /* Input, set by the caller before `receive`, `end` and `flush`. */
    uint64_t now_ns;
    bool is_passive;   /* no script acts on messages now: they may be forwarded before they are complete */
    size_t delayed[2]; /* bytes of frames from this side that wait for their time */

    struct tc_bytes wire[2];   /* bytes to write to this side */
    struct tc_bytes frames[2]; /* complete plaintext frames received on this side, concatenated */
    struct tc_bytes passed[2]; /* frames of messages that were forwarded as they came: for observers, not for scripts */
    bool needs_flush;          /* once `frames` were handled, even if none was sent; reset by the caller */
    bool holds_end[2];         /* after `flush`: if this side has closed, the other side must not learn it yet */
    /* Messages longer than a frame may be: a short placeholder frame represents each
     * (tc_transport_class.drop_waiting). */
    bool long_waits[2];      /* one received on this side was not forwarded yet; of HTTP: any message */
    uint64_t long_passed[2]; /* length, at least, of the last one forwarded from this side; reset by the caller */
    bool long_noted[2];      /* for the caller: it has reported one */

    char found_id[TC_IDENTITY_ID_SIZE]; /* after TC_EKEY of `receive`: the id that the peer proved; else "" */
    const char *note;                   /* for the run, valid until the next call; reset by the caller */
    bool has_dialler; /* the handshake has shown that `dialler` is the node at side 0; reset by the caller */
    uint16_t dialler;
    bool keeps_first;          /* of two connections with a peer, each node keeps the one that it completes first */
    bool has_preamble;         /* each side sends some bytes before its handshake */
    bool carries_bytes;        /* `frames` and `send` carry a stream of bytes, which need not consist of whole frames */
    bool is_unread;            /* the transport cannot read this connection, and passes its bytes from now on */
    const char *unread_reason; /* once that is set; valid until the next call */
    bool lacks_key;            /* the reason is a wrong or missing key */
};

/* A deliberate fault in the handshake with one side (after evil_secret_connection_test.go of CometBFT). */
enum tc_handshake_fault {
    TC_HANDSHAKE_HONEST = 0,
    TC_HANDSHAKE_EPHEMERAL_WITHHELD, /* the connection is closed instead of sending the ephemeral key */
    TC_HANDSHAKE_EPHEMERAL_BAD,      /* bytes that are no ephemeral key message */
    TC_HANDSHAKE_AUTH_WITHHELD,      /* keys are agreed, then the connection is closed */
    TC_HANDSHAKE_AUTH_BAD,           /* a signature of another key */
    TC_HANDSHAKE_AUTH_GARBLED,       /* a proof that does not decrypt */
    TC_HANDSHAKE_COUNT
};

/* A libsodium secret key: seed, then public key. */
#define TC_IDENTITY_KEY_SIZE 64

enum tc_identity_kind { TC_IDENTITY_NONE = 0, TC_IDENTITY_ED25519, TC_IDENTITY_SECP256K1 };

/* The key with which a node authenticates its links. */
struct tc_identity {
    enum tc_identity_kind kind;
    uint8_t secret[TC_IDENTITY_KEY_SIZE]; /* of secp256k1: the first 32 bytes */
    uint8_t public_key[33];               /* of secp256k1: compressed */
    size_t public_len;
    bool is_stand_in; /* turncoat shows it for the node, which itself may prove any key */
};

struct tc_transport_config {
    uint16_t nodes[2];  /* the node at each side */
    uint64_t number;    /* unique for every pair and generation of a run */
    uint8_t secret[32]; /* unpredictable; ephemeral keys are derived from it, `number` and the side */
    /* The next seven are for a stack of layers. What they point to must outlive it, except for the reason. */
    const struct tc_link *link;           /* proxy/wire/link/link.h */
    const struct tc_identity *identities; /* by replica; of no kind: it is missing */
    uint32_t identity_count;
    const char *unread_reason;         /* why the connection is to be forwarded unread; NULL: it is read */
    bool lacks_key;                    /* that reason is a missing key */
    const struct tc_nodeset *traitors; /* NULL: none */
    struct tc_bytes *shared;           /* memory that all connections of a run share; may be NULL */
    /* Largest packet payload that the node at each side accepts; 0: the protocol's default. */
    uint32_t packet_bytes_max[2];
    enum tc_handshake_fault fault;
    unsigned fault_side;
    const struct tc_http_options *http; /* proxy/wire/http/http.h; NULL: its defaults; must outlive the transport */
    const struct tc_protocol *protocol; /* of the links; NULL in a capture */
};

struct tc_transport; /* opaque, per class */

enum tc_frame_role { TC_ROLE_NONE = 0, TC_ROLE_REQUEST, TC_ROLE_ANSWER };

struct tc_transport_class {
    const char *name;
    const char *refusal;   /* what TC_EUNSUPPORTED of `send` means, for the user; NULL: an answer without a call */
    bool needs_identities; /* it encrypts with the nodes' own keys, so a capture of it cannot be read */
    /* Copies the configuration. NULL: out of memory. */
    struct tc_transport *(*create)(const struct tc_transport_config *config);
    /* Both sides are connected: the handshakes begin. Errors as `receive`. */
    int (*start)(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err);
    /* Handles bytes received on `side`. TC_EMALFORMED, TC_ESIGNATURE: the peer violated the protocol (reason in err):
     * write io->wire, then close the pair as the real peer would. TC_EKEY: the peer proved another key than expected;
     * TC_EREFUSED: a configured handshake fault closes the connection now; TC_EMEMORY. */
    int (*receive)(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                   struct tc_error *err);
    /* Queues one complete frame for `side`; the next flush encrypts all queued frames together. TC_EMALFORMED: not a
     * frame; TC_EREFUSED: the handshake is not finished; TC_ENOT_FOUND: the placeholder of a long message that was
     * dropped; TC_EUNSUPPORTED: the connection cannot carry this frame now, as an answer without a call that waits for
     * one; TC_ELIMIT: the queue behind a long message is full; TC_EMEMORY. */
    int (*send)(struct tc_transport *t, unsigned side, struct tc_slice frame);
    /* Whether a message that a script makes can be sent to `side`. NULL: it can. */
    bool (*can_send)(const struct tc_transport *t, unsigned side);
    /* Encrypts the queued frames into io->wire. TC_EMEMORY. */
    int (*flush)(struct tc_transport *t, struct tc_transport_io *io);
    /* No frame received on `side` is delayed any more: drops the long messages that were not forwarded. The next flush
     * writes what follows from it. */
    void (*drop_waiting)(struct tc_transport *t, unsigned side);
    /* This frame, received on `side`, was dropped, or replaced by those that were sent since; others may be delayed.
     * The next flush writes what follows from it. NULL: nothing does. */
    void (*drop)(struct tc_transport *t, unsigned side, struct tc_slice frame);
    /* Whether the dialler still waits for the answer to a call that was dropped. NULL: the transport has no calls. */
    bool (*awaits_dropped)(const struct tc_transport *t);
    /* `side` has sent its last byte, which may complete a frame. Errors as `receive`; TC_EINTERRUPTED: it has given up
     * the handshake, and `err` has a likely reason. NULL: it completes nothing. */
    int (*end)(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err);
    /* True once both handshakes are finished and frames can be sent; without a handshake from the start. */
    bool (*open)(const struct tc_transport *t);
    /* The frame's part in a call. NULL: the transport has no calls, and needs a node at both ends. */
    enum tc_frame_role (*role)(struct tc_slice frame);
    /* Wipes the keys. Safe on NULL. */
    void (*destroy)(struct tc_transport *t);
};

#endif
