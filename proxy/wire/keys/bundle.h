/* Reads the keys and certificates in the bytes of a file, with OpenSSL's readers.
 *
 * The content decides, not a name or a PEM label, since programs choose those freely. DER may be PKCS#8 (also
 * encrypted), SEC1, PKCS#1, a public key, X.509 certificates or PKCS#12. It may stand in PEM, and both in hexadecimal
 * digits, base64 or a JSON list of bytes. Bytes without any format are kept as they are, if they have the length of a
 * key. */
#ifndef TC_BUNDLE_H
#define TC_BUNDLE_H

#include "proxy/base/error.h"

#include <openssl/x509.h>

#define TC_BARE_KEY_MAX            97   /* bytes: a point of P-384 */
#define TC_BUNDLE_CERTIFICATES_MAX 1024 /* more than a system's list of authorities has */

enum tc_bare_kind { TC_BARE_UNKNOWN = 0, TC_BARE_SECRET, TC_BARE_PUBLIC };

/* The first key of each kind, and all certificates. */
struct tc_bundle {
    EVP_PKEY *secret, *public_key; /* NULL: none */
    STACK_OF(X509) * certificates; /* in the order of the file; of PKCS#12, that of the key first */
    uint8_t bare[TC_BARE_KEY_MAX];
    size_t bare_len;             /* 0: none */
    enum tc_bare_kind bare_kind; /* as far as the file says */
};

/* `password`: NULL or "" if none is known; the empty one is always tried. Unless `needs_secret`, a key that cannot be
 * decrypted is passed over if the file holds something else.
 *
 * 0: `out` has at least one key or certificate. TC_EUSAGE with a message that holds nothing of the bytes; TC_EMEMORY.
 * Free `out` in each case. */
int tc_bundle_read(struct tc_slice bytes, const char *password, bool needs_secret, struct tc_bundle *out,
                   struct tc_error *err);
void tc_bundle_free(struct tc_bundle *bundle); /* wipes the keys */

/* Decodes hexadecimal digits, or base64 of either alphabet, into `to`, which has room for text.len bytes. False: the
 * text is something else. */
bool tc_bundle_decode(struct tc_slice text, bool in_hex, uint8_t *to, size_t *len);

#endif
