/* Ethereum's encrypted key files: Web3 Secret Storage, version 3; Kaia's version 4 (KIP-3), of whose keys the first
 * is read; and EIP-2335 for BLS. The password is stretched by scrypt or PBKDF2, and the key is encrypted with
 * AES-128-CTR. */
#ifndef TC_KEYSTORE_H
#define TC_KEYSTORE_H

#include "proxy/base/error.h"

#define TC_KEYSTORE_SECRET_SIZE 32

/* Decrypts the key in the text of a file. `password` may be "". TC_ENOT_FOUND, without a message: the text is no
 * keystore. TC_EUSAGE: the password is wrong, or the file is damaged or too costly to open. TC_EMEMORY.
 *
 * Stretching a password takes about a second, so each thread keeps its latest results until it ends. */
int tc_keystore_read(struct tc_slice text, const char *password, uint8_t secret[static TC_KEYSTORE_SECRET_SIZE],
                     struct tc_error *err);

#endif
