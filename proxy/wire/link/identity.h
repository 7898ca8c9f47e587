/* The keys with which nodes authenticate their links. */
#ifndef TC_LINK_IDENTITY_H
#define TC_LINK_IDENTITY_H

#include "proxy/protocol/transport.h"

/* Computes the identity with this secret, which for Ed25519 is the seed. TC_EKEY: it is no secret of this kind. */
int tc_identity_make(enum tc_identity_kind kind, const uint8_t secret[static 32], struct tc_identity *out);

/* Reads a secret key in any format of proxy/wire/keys/bundle.h. `kinds` is a bit set of enum tc_identity_kind.
 * TC_EUSAGE with what was expected, never with the text; TC_EMEMORY. */
int tc_identity_read(struct tc_slice text, const char *password, unsigned kinds, struct tc_identity *out,
                     struct tc_error *err);

/* Whether both have the same public key. False if one has none. */
bool tc_identity_is_same(const struct tc_identity *a, const struct tc_identity *b);

#endif
