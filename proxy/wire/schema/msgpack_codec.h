/* MessagePack as a codec. It describes itself, and works as the JSON codec does (json.h): `type` and `schema` are NULL,
 * and what is not changed keeps its exact bytes, also a number or length that is longer than it need be. A changed
 * value has the format that its sender would choose, as far as the message shows it (enum tc_spelling).
 *
 *   MessagePack     field
 *   integer         int64; uint64 where one is above INT64_MAX
 *   boolean         bool
 *   str             string, of any bytes
 *   bin             bytes
 *   ext             bytes: its type, then its data
 *   float           string: the number in decimal digits, "1.5"
 *   map             message. A key is the name: text, an integer in decimal, bin in hexadecimal; others name no field
 *   array           repeated; an array in an array, like a message that is no map, is a message with a field "value"
 *   nil             absent
 *
 * A field with values of several kinds, like the array of a struct's fields, is a variant (TC_FIELDS_FLAG_VARIANT):
 * each value is read as what it is, and can be set to any kind. */
#ifndef TC_MSGPACK_CODEC_H
#define TC_MSGPACK_CODEC_H

#include "codec.h"

/* decode: TC_EMALFORMED also if values are nested in more than 64 others. encode: TC_EUSAGE: a float holds no number,
 * or an ext no type. */
extern const struct tc_codec_class tc_msgpack_codec;

#endif
