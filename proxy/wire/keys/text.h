/* Reads the text of a key file. */
#ifndef TC_KEY_TEXT_H
#define TC_KEY_TEXT_H

#include "keys.h"

#define TC_KEY_BYTES_MAX 65

/* A key as a file says it. */
struct tc_key_text {
    bool is_bare;                    /* no scheme is named: `scheme` is not valid */
    bool is_secret;                  /* false with is_bare: unknown */
    enum tc_signature_scheme scheme; /* Ed25519, P-256 or secp256k1 */
    uint8_t bytes[TC_KEY_BYTES_MAX]; /* a seed, a number, an Ed25519 public key, or a point as the file has it */
    size_t len;
};

/* TC_EUSAGE with a message that holds nothing of the text; TC_EMEMORY. Wipe `out` after use. */
int tc_key_text_read(struct tc_slice text, struct tc_key_text *out, struct tc_error *err);

#endif
