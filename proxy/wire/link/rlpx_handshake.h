/* The two packets of the RLPx handshake (rlpx.md in github.com/ethereum/devp2p, and EIP-8). The dialler sends auth, and
 * the listener answers with ack. Each is encrypted to its receiver's node key by ECIES:
 *
 *   +----------+----------------+---------+----------------------+------------------+
 *   | size (2) | 04, point (65) | IV (16) | body, by AES-128-CTR | HMAC-SHA256 (32) |
 *   +----------+----------------+---------+----------------------+------------------+
 *
 *            EIP-8: an RLP list, then padding              before EIP-8, without the size
 *   auth     [signature, node key, nonce, version, …]      signature, hash of session key, node key, nonce, 0
 *   ack      [session key, nonce, version, …]              session key, nonce, 0
 *
 * The signature is made with the dialler's session key, which the listener recovers from it. */
#ifndef TC_LINK_RLPX_HANDSHAKE_H
#define TC_LINK_RLPX_HANDSHAKE_H

#include "proxy/protocol/transport.h"

enum tc_rlpx_step { TC_RLPX_AUTH = 0, TC_RLPX_ACK }; /* equal to the side that sends it */

/* A decrypted packet. It starts zeroed, and its owner frees `body`. */
struct tc_rlpx_packet {
    enum tc_rlpx_step step;
    bool is_eip8;
    struct tc_bytes body;
    uint8_t session_point[64];
    uint8_t *nonce;      /* 32 bytes in `body` */
    uint8_t *node_point; /* 64 bytes in `body`; NULL in ack */
    uint8_t *proof;      /* in `body`: the signature of auth, or the session key of ack */
};

/* The keys of the sender of a packet. All must be valid. */
struct tc_rlpx_sender {
    const uint8_t *node_secret;
    uint8_t session_secret[32];
    uint8_t packet_secret[32]; /* encrypts this packet, and no other */
};

struct tc_rlpx_secrets {
    uint8_t aes[32], mac[32];
};

/* The length of the packet with which `in` begins, at most 65,537 bytes. 0: it is incomplete. TC_EMALFORMED. */
int tc_rlpx_measure_packet(enum tc_rlpx_step step, struct tc_slice in);

/* Decrypts and reads a packet of the measured length. TC_EKEY: it was encrypted to another key, or is damaged.
 * TC_EMALFORMED, TC_EMEMORY. */
int tc_rlpx_open_packet(enum tc_rlpx_step step, struct tc_slice wire, const uint8_t node_secret[static 32],
                        struct tc_rlpx_packet *packet);

/* Writes the sender's keys into the body of an opened packet, encrypts it to `receiver` and appends it to `wire`. Its
 * format, nonce, version, further items and padding are kept, and so is `session_point`. TC_EMEMORY. */
int tc_rlpx_seal_packet(struct tc_rlpx_packet *packet, const struct tc_rlpx_sender *sender,
                        const uint8_t receiver[static 64], struct tc_bytes *wire);

/* Derives the secrets that the owner of `session_secret` shares with the sender of packets[peer]. */
struct tc_rlpx_secrets tc_rlpx_derive_secrets(const struct tc_rlpx_packet packets[static 2], enum tc_rlpx_step peer,
                                              const uint8_t session_secret[static 32]);

#endif
