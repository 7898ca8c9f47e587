/* Two RLPx nodes in memory, with turncoat's transport between them. Their keys and handshake packets are the test
 * vectors of EIP-8: node A is at side 0, and node B at side 1. */
#ifndef TC_TESTS_RLPX_PAIR_H
#define TC_TESTS_RLPX_PAIR_H

#include "proxy/wire/link/layer.h"
#include "proxy/wire/link/rlpx_frame.h"

#define RLPX_VECTOR_MAX 512 /* bytes */

enum rlpx_format { RLPX_OLD, RLPX_EIP8, RLPX_EIP8_EXTENDED, RLPX_FORMATS };

/* By side, in hexadecimal digits. */
extern const char *const eip8_node_secrets[2], *const eip8_session_secrets[2], *const eip8_packets[2][RLPX_FORMATS];

struct rlpx_pair {
    /* A test may change these before the first bytes. */
    struct tc_link link;
    struct tc_identity identities[2];
    struct tc_transport_config config;
    size_t read_len; /* the most bytes that the transport gets in one call */

    struct tc_transport *middle;
    struct tc_transport_io io;
    struct tc_error err;
    struct tc_rlpx_direction in[2], out[2]; /* of the nodes */
};

/* Decodes the digits into `bytes`, which must have room for them. */
struct tc_slice rlpx_from_hex(const char *digits, uint8_t *bytes);

void rlpx_pair_init(struct rlpx_pair *p);
void rlpx_pair_free(struct rlpx_pair *p);

/* Exchanges auth and ack, and aborts if that fails. */
void rlpx_pair_shake_hands(struct rlpx_pair *p, enum rlpx_format format);

/* The node at `side` sends bytes as they are, or as a frame. Errors as tc_transport_class.receive. */
int rlpx_pair_feed(struct rlpx_pair *p, unsigned side, struct tc_slice wire);
int rlpx_pair_send(struct rlpx_pair *p, unsigned side, struct tc_slice body);

/* The node at `side` opens its next frame. Results as tc_rlpx_open_frame. */
int rlpx_pair_receive(struct rlpx_pair *p, unsigned side, struct tc_slice *body);

#endif
