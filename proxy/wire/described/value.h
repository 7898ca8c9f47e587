/* Digests and numbers, which protocols write in many ways. */
#ifndef TC_DESCRIBED_VALUE_H
#define TC_DESCRIBED_VALUE_H

#include "proxy/protocol/fields.h"

/* The neutral value of a field. Bytes and text are read alike, see tc_value_read_bytes; a message is hashed. */
void tc_value_read(const struct tc_field_value *field, struct tc_value *out);
/* A digest in hexadecimal digits or base64 is decoded. What is shorter than TC_VALUE_SIZE then ends with zeros, and
 * what is longer is hashed: a digest keeps its first TC_VALUE_KEPT bytes. Nothing is NIL. */
void tc_value_read_bytes(struct tc_slice bytes, struct tc_value *out);
#define TC_VALUE_KEPT 16
#define TC_DIGEST_MAX 128 /* bytes of a digest that is written as text or as a list */
/* The digest that the bytes stand for: decoded into `buffer`, or they themselves. */
struct tc_slice tc_value_digest(struct tc_slice bytes, uint8_t buffer[static TC_DIGEST_MAX]);
/* A digest in the form of the present field. TC_EUNSUPPORTED: that is text, and no digest; TC_ELIMIT. */
int tc_value_write(struct tc_slice digest, const struct tc_field_value *present, struct tc_arena *arena,
                   struct tc_field_value *out);

/* Bytes as text and back: base64, or hexadecimal digits. TC_EMALFORMED, TC_ELIMIT. */
int tc_text_encode(struct tc_slice bytes, bool in_hex, struct tc_arena *arena, struct tc_slice *text);
int tc_text_decode(struct tc_slice text, bool in_hex, struct tc_arena *arena, struct tc_slice *bytes);
/* tc_text_encode with the prefix, case, alphabet and padding of `present`, which may be empty. */
int tc_text_encode_like(struct tc_slice bytes, bool in_hex, struct tc_slice present, struct tc_arena *arena,
                        struct tc_slice *out);

/* A whole number, also as text: "12", "0xc", 12.0. False: it is none. */
bool tc_number_read(const struct tc_field_value *field, uint64_t *out);

#endif
