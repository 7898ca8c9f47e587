/* What protocol_schema.c offers beside protocol_read.h. */
#ifndef TC_PROTOCOL_SCHEMA_H
#define TC_PROTOCOL_SCHEMA_H

#include "proxy/wire/described/described.h"

struct tc_reader;

/* Records an error if, for a Rust type that is not known, no message at all can be decoded, or none of a row of
 * proposals, votes or certificates. Call it after `says` was read. */
void tc_protocol_check_types(struct tc_reader *r, const struct tc_description *d);

/* Reads a protocol file without making its name known, so that another file may have the same. The protocol lives as
 * long as the process. Errors as tc_protocol_file_load. */
int tc_protocol_file_apart(const char *lua_dir, const char *path, const char *beside, const struct tc_protocol **out,
                           struct tc_error *err);

/* Opens the description of a protocol for 'turncoat protocol', which prints it entry by entry. It lives as long as the
 * protocol. TC_EUSAGE: the protocol has no file. */
struct tc_described;
int tc_protocol_file_examine(const struct tc_protocol *protocol, struct tc_described **out, struct tc_error *err);

#endif
