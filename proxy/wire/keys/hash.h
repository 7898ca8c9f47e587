/* Hash functions by name: those of OpenSSL ("sha1", "sha384", "sha512-256", "sha3-256", "blake2b512" …), and
 * "keccak-256" and "blake2b-8" to "blake2b-512", which OpenSSL 3.0 lacks. Any number of threads may use them at a time.
 */
#ifndef TC_HASH_H
#define TC_HASH_H

#include "proxy/base/types.h"

#define TC_HASH_MAX 64 /* bytes of a digest */

/* Writes the digest of `bytes` and returns its length. 0: there is no function of this name, or no memory. */
size_t tc_hash(const char *name, struct tc_slice bytes, uint8_t digest[static TC_HASH_MAX]);

#endif
