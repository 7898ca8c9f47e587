/* One end of a SecretConnection (CometBFT p2p/conn; the wire format is the same from v0.34 to v1.0): Station-to-Station
 * with X25519 and Ed25519 over a Merlin transcript, then frames of 1024 bytes encrypted with ChaCha20-Poly1305. Without
 * I/O. */
#ifndef TC_LINK_SECRET_H
#define TC_LINK_SECRET_H

#include "proxy/protocol/transport.h"

#define TC_SECRET_DATA_MAX    1024 /* bytes of application data in one frame */
#define TC_SECRET_PLAIN_SIZE  (4 + TC_SECRET_DATA_MAX)
#define TC_SECRET_SEALED_SIZE (TC_SECRET_PLAIN_SIZE + 16)
#define TC_SECRET_HELLO_SIZE  35
#define TC_SECRET_AUTH_SIZE   103
#define TC_SECRET_SCALAR_SIZE 32

enum tc_secret_state {
    TC_SECRET_EPHEMERAL = 0, /* waiting for the peer's ephemeral key */
    TC_SECRET_AUTH,          /* waiting for the peer's proof of identity */
    TC_SECRET_OPEN,
    TC_SECRET_CLOSED /* after a protocol error or an injected fault */
};

struct tc_secret {
    enum tc_secret_state state;
    enum tc_handshake_fault fault;
    uint8_t scalar[TC_SECRET_SCALAR_SIZE], point[32]; /* ephemeral key pair; the scalar is wiped after use */
    uint8_t identity[TC_IDENTITY_KEY_SIZE];
    uint8_t peer[32]; /* the peer's proved public key, once open */
    uint8_t challenge[32];
    uint8_t receive_key[32], send_key[32];
    uint64_t receive_count, send_count; /* nonces */
    uint8_t in[TC_SECRET_SEALED_SIZE];  /* an incomplete frame or first message */
    size_t in_len;
    uint8_t auth[TC_SECRET_AUTH_SIZE];
    size_t auth_len;
};

/* Derives the keys of a connection. TC_EMALFORMED: the peer's point has small order, so the shared secret would be
 * zero. */
int tc_secret_derive(const uint8_t scalar[static 32], const uint8_t own[static 32], const uint8_t peer[static 32],
                     uint8_t challenge[static 32], uint8_t receive_key[static 32], uint8_t send_key[static 32]);

/* HKDF-SHA256 of a shared secret with an empty salt and SecretConnection's label. SecretConnection uses the first 64 of
 * the 96 bytes. */
void tc_secret_expand(const uint8_t shared[static 32], uint8_t out[static 96]);

/* Starts the handshake: appends the ephemeral key to `wire`. `scalar` is secret and must be used only once.
 * TC_EREFUSED: the injected fault closes the connection now; TC_EMEMORY. */
int tc_secret_begin(struct tc_secret *s, const uint8_t scalar[static TC_SECRET_SCALAR_SIZE],
                    const uint8_t identity[static TC_IDENTITY_KEY_SIZE], enum tc_handshake_fault fault,
                    struct tc_bytes *wire);

/* Receives bytes of the peer: appends answers to `wire` and application data to `plain`. TC_EMALFORMED, TC_ESIGNATURE
 * (reason in err): the connection must be closed; TC_EREFUSED as above; TC_EMEMORY. */
int tc_secret_receive(struct tc_secret *s, struct tc_slice bytes, struct tc_bytes *wire, struct tc_bytes *plain,
                      struct tc_error *err);

/* Encrypts application data in frames of at most 1024 bytes. TC_EREFUSED: the connection is not open; TC_EMEMORY. */
int tc_secret_seal(struct tc_secret *s, struct tc_slice data, struct tc_bytes *wire);

/* Node id: the first 20 bytes of SHA-256 of the public key, as 40 lowercase hex digits. */
void tc_secret_node_id(const uint8_t public_key[static 32], char id[static 41]);

#endif
