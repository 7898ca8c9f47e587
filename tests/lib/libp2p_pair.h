/* Two nodes of libp2p with turncoat's transport between them, for tests, fuzzers and benchmarks. Node 0 dials and has a
 * secp256k1 key; node 1 has an Ed25519 key. */
#ifndef TC_TESTS_LIBP2P_PAIR_H
#define TC_TESTS_LIBP2P_PAIR_H

#include "proxy/wire/link/libp2p.h"
#include "proxy/wire/link/noise_session.h"

enum { YAMUX_DATA, YAMUX_WINDOW, YAMUX_PING, YAMUX_GO_AWAY };
enum { YAMUX_SYN = 1, YAMUX_ACK = 2, YAMUX_FIN = 4, YAMUX_RST = 8 };

struct libp2p_pair {
    struct tc_link link;
    struct tc_identity identities[2];
    struct tc_nodeset traitors;
    struct tc_bytes shared;
    bool is_per_byte; /* the transport gets one byte at a time, and Noise has a message for each byte */
    struct tc_transport *transport;
    struct tc_transport_io io;
    struct tc_error err;
    struct tc_noise_session sessions[2];
    struct tc_bytes plain[2]; /* what this node has decrypted */
};

/* Starts the transport, on which the streams of "/votes" carry messages. The pair must not move afterwards. */
void libp2p_pair_init(struct libp2p_pair *p, uint64_t number);
/* The same with a layer of compression, unless `compression` is NULL. */
void libp2p_pair_init_compressed(struct libp2p_pair *p, uint64_t number, const struct tc_compression *compression);
void libp2p_pair_free(struct libp2p_pair *p);

/* In these functions the node at `side` sends something. They return the transport's status. */
int libp2p_pair_send_wire(struct libp2p_pair *p, unsigned side, struct tc_slice bytes);
int libp2p_pair_send_plain(struct libp2p_pair *p, unsigned side, struct tc_slice bytes);
int libp2p_pair_send_head(struct libp2p_pair *p, unsigned side, unsigned type, unsigned flags, uint32_t stream,
                          uint32_t length);
int libp2p_pair_send_data(struct libp2p_pair *p, unsigned side, uint32_t stream, struct tc_slice data);

/* Flushes the transport, and decrypts what it has written into `plain`. */
void libp2p_pair_receive(struct libp2p_pair *p);

/* Negotiates Noise, and makes its handshake. Both nodes append `more` to their payloads.
 * `plain` has the payloads that they got. */
int libp2p_pair_shake_hands(struct libp2p_pair *p, struct tc_slice more);

/* Opens a stream of this protocol, which the other node accepts. */
void libp2p_pair_open_stream(struct libp2p_pair *p, unsigned side, uint32_t stream, const char *protocol);

#endif
