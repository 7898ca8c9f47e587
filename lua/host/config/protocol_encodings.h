/* RLP without a schema, and compression, for protocol files. */
#ifndef TC_PROTOCOL_ENCODINGS_H
#define TC_PROTOCOL_ENCODINGS_H

#include "protocol_read.h"

/* Adds from_rlp, compress and decompress to the table on top. */
void tc_protocol_open_encodings(lua_State *L);

/* Reads the key `compressed`. */
void tc_protocol_compression(struct tc_reader *r, struct tc_protocol_file *file, int table);

#endif
