/* One end of Noise_XX_25519_ChaChaPoly_SHA256 without a prologue (noiseprotocol.org/noise.html).
 *
 *    -> e
 *    <- e, ee, s, es
 *    -> s, se
 *
 * Messages are given without the length that precedes them on the wire. */
#ifndef TC_LINK_NOISE_SESSION_H
#define TC_LINK_NOISE_SESSION_H

#include "proxy/protocol/transport.h"

#define TC_NOISE_KEY_SIZE  32
#define TC_NOISE_TAG_SIZE  16
#define TC_NOISE_ADDED_MAX 96 /* bytes that a message of the handshake adds to its payload */
#define TC_NOISE_STEPS     3

enum tc_noise_key { TC_NOISE_EPHEMERAL, TC_NOISE_STATIC, TC_NOISE_KEYS };

struct tc_noise_cipher {
    uint8_t key[TC_NOISE_KEY_SIZE];
    uint64_t nonce;
};

struct tc_noise_session {
    bool is_initiator;
    unsigned step; /* messages of the handshake so far, up to TC_NOISE_STEPS */
    uint8_t own[TC_NOISE_KEYS][TC_NOISE_KEY_SIZE], remote[TC_NOISE_KEYS][TC_NOISE_KEY_SIZE]; /* public keys */

    uint8_t _secrets[TC_NOISE_KEYS][TC_NOISE_KEY_SIZE];
    uint8_t _chain[TC_NOISE_KEY_SIZE], _hash[TC_NOISE_KEY_SIZE];
    bool _has_key;
    struct tc_noise_cipher _handshake, _sending, _receiving;
};

/* Starts a session with these two secret keys. The caller wipes it after use. */
void tc_noise_init(struct tc_noise_session *s, bool is_initiator, const uint8_t ephemeral[static TC_NOISE_KEY_SIZE],
                   const uint8_t fixed[static TC_NOISE_KEY_SIZE]);

/* Appends the next message with this payload. In the handshake it must be this end's turn. TC_EMALFORMED: a key of the
 * other end is invalid; TC_EMEMORY. */
int tc_noise_write(struct tc_noise_session *s, struct tc_slice payload, struct tc_bytes *message);

/* Appends the payload of the next message. TC_EMALFORMED: it is out of turn or does not decrypt; TC_EMEMORY. */
int tc_noise_read(struct tc_noise_session *s, struct tc_slice message, struct tc_bytes *payload);

#endif
