/* JSON (RFC 8259) as a codec. JSON describes itself: each decoded message has descriptors of its own in the arena,
 * `type` and `schema` are NULL, and `find` finds nothing. What is not changed keeps its exact text: spaces, the order
 * of members, escapes, the format of numbers. A changed string has its sender's escapes (enum tc_spelling). Each
 * message remembers its text, also as a copy in another place or arena.
 *
 *   JSON                                   field
 *   string                                 string
 *   integer                                int64; uint64 where one is above INT64_MAX and none is negative
 *   true, false                            bool
 *   object                                 message
 *   array of one of these                  the same, repeated. Objects in one array share their members
 *   null, a member that only others have   absent (tc_fields_length is 0), can be set
 *   anything else                          "JSON text": a string field that holds the value as it is written
 *
 * Anything else is: other numbers (1.5, 1e9, 2^70), strings with \u0000, a member that is only
 * null, or of several types in one array. The elements of empty and mixed arrays, and of those with null or other
 * arrays in them, are JSON text each. What is stored in such a field must be JSON itself, such as `"text"` with its
 * quotes.
 *
 * Of members with the same name the last one counts, and only it is changed. Members whose name has a \u0000 are no
 * fields. A message that is no object has one field, "value". Bytes of strings are copied as they are, valid UTF-8 or
 * not. Values may be nested in 64 others; deeper ones are malformed. */
#ifndef TC_JSON_H
#define TC_JSON_H

#include "codec.h"

/* decode: with `used`, the message ends with its last character; without, only spaces may follow it. To put an object
 * of one message into another, encode it and decode the text with the field's descriptor as `type`, which must live as
 * long; TC_EMALFORMED: its members have other types. Members that `type` lacks are no fields, but stay in the text.
 * encode: `original` is only read for a message without a text of its own. TC_EUSAGE: no message of this codec, or a
 * field of JSON text holds something else. */
extern const struct tc_codec_class tc_json_codec;

/* The text of one member as it would be encoded now, for digests over it: unless it was changed, that is how it came.
 * TC_ENOT_FOUND: no such field, or it is absent and was not even null; otherwise as encode. A nested message alone can
 * be passed to encode. */
int tc_json_member(struct tc_fields fields, const char *name, struct tc_arena *arena, struct tc_slice *text);

/* The bytes from which a message of JSON or MessagePack was decoded, whatever was changed since; it lives as long as
 * the message. {NULL, 0}: it was not decoded. */
struct tc_slice tc_json_source(struct tc_fields fields);

#endif
