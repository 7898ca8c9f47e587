/* DER, as far as keys and signatures need it. Pure; the results borrow from the input. */
#ifndef TC_DER_H
#define TC_DER_H

#include "proxy/base/types.h"

enum { TC_DER_INTEGER = 0x02, TC_DER_BITS = 0x03, TC_DER_OCTETS = 0x04, TC_DER_OID = 0x06, TC_DER_SEQUENCE = 0x30 };

/* Takes the next element off `in` if it has this tag; `content` is what it holds. False: another tag, or malformed;
 * `in` is then unchanged. */
bool tc_der_take(struct tc_slice *in, uint8_t tag, struct tc_slice *content);

/* The element's tag; 0 at the end. */
static inline uint8_t tc_der_tag(struct tc_slice in)
{
    return in.len > 0 ? in.data[0] : 0;
}

#define TC_DER_SIGNATURE_MAX 72

/* An ECDSA signature as DER, SEQUENCE { r, s }, from and to 64 bytes, r then s. Encoding returns the length. Decoding
 * is strict: false if the signature is not the one encoding of its numbers, or one has more than 32 bytes. */
size_t tc_der_encode_signature(const uint8_t raw[static 64], uint8_t out[static TC_DER_SIGNATURE_MAX]);
bool tc_der_decode_signature(struct tc_slice signature, uint8_t raw[static 64]);

#endif
