/* The frames of RLPx in one direction of one session (rlpx.md in github.com/ethereum/devp2p).
 *
 *   +-------------------------------+----------+----------------------------------+----------+
 *   | length (3), unused bytes (13) | MAC (16) | body, padded to a multiple of 16 | MAC (16) |
 *   +-------------------------------+----------+----------------------------------+----------+
 *
 * One stream of AES-256-CTR and one running Keccak-256 span all frames, so frames are sealed in the order of the wire.
 */
#ifndef TC_LINK_RLPX_FRAME_H
#define TC_LINK_RLPX_FRAME_H

#include "proxy/wire/keys/keccak.h"
#include "rlpx_handshake.h"

#define TC_RLPX_BODY_MAX ((1u << 24) - 1)    /* bytes, also of a message after decompression */
#define TC_RLPX_BLOCK    16                  /* bytes of a head, and of a MAC */
#define TC_RLPX_KEPT_MAX ((size_t)256 << 10) /* bytes that a buffer keeps between two frames */

/* It starts zeroed, and is used either to open or to seal. */
struct tc_rlpx_direction {
    struct evp_cipher_ctx_st *cipher, *mac_cipher;
    struct tc_keccak mac;
    uint8_t digest[TC_KECCAK_SIZE]; /* of `mac`, when it was last read */

    /* The frame that is being opened. */
    uint8_t head[2 * TC_RLPX_BLOCK], tail[TC_RLPX_BLOCK];
    size_t head_len, tail_len; /* bytes received of each */
    size_t length;             /* as the head states it */
    struct tc_bytes body;      /* decrypted as it arrives */
};

/* Starts a direction from its receiver's nonce and its sender's handshake packet. TC_EMEMORY. */
int tc_rlpx_start_direction(struct tc_rlpx_direction *d, const struct tc_rlpx_secrets *secrets,
                            const uint8_t nonce[static 32], struct tc_slice packet);
void tc_rlpx_free_direction(struct tc_rlpx_direction *d);

/* Takes bytes from the front of `in`, at most to the end of one frame. 1: `body` is that frame's, and is valid until
 * the next call. 0: more bytes are needed. TC_ESIGNATURE: a MAC is wrong, which ends the session. TC_EMEMORY. */
int tc_rlpx_open_frame(struct tc_rlpx_direction *d, struct tc_slice *in, struct tc_slice *body);

/* Appends a frame. After an error the direction is unchanged. TC_EMALFORMED: the body is too long. TC_EMEMORY. */
int tc_rlpx_seal_frame(struct tc_rlpx_direction *d, struct tc_slice body, struct tc_bytes *wire);

#endif
