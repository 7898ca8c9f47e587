/* Protocol files: Lua files that describe a protocol outside of turncoat, read into struct tc_description.
 *
 *   return protocol "mine" {
 *     schema = proto { "consensus.proto" },
 *     frame  = length { bytes = 4 },
 *     says   = {
 *       PrePrepare = propose { view = "view", sequence = "seq", value = "digest" },
 *       Prepare    = vote("prepare", { view = "view", sequence = "seq", value = "digest" }),
 *     },
 *   }
 */
#ifndef TC_PROTOCOL_FILE_H
#define TC_PROTOCOL_FILE_H

#include "proxy/base/error.h"
#include "proxy/protocol/protocol.h"

/* Reads the file, and its schemas beside it or in the folder `beside` ("": none), and adds its protocol to those that
 * tc_protocol_find knows; a file that was read before is not read again, unless its schemas are now those of another
 * folder: its name then stands for these. The protocol lives as long as the process. TC_EUSAGE: names file, line, what
 * was expected and found; TC_EUNSUPPORTED: it returns no protocol or model; TC_ENOT_FOUND, TC_EIO, TC_ELIMIT,
 * TC_EMEMORY. */
int tc_protocol_file_load(const char *lua_dir, const char *path, const char *beside, const struct tc_protocol **out,
                          struct tc_error *err);

/* The protocol of that name: built-in, or a protocol file of the library or at a path. Errors as above; TC_ENOT_FOUND:
 * there is none. */
int tc_protocol_named(const char *lua_dir, const char *name, const struct tc_protocol **out, struct tc_error *err);

/* The file that describes the protocol; "" for a built-in one. Valid as long as the process. */
const char *tc_protocol_file_path(const struct tc_protocol *protocol);

/* The library with which a described protocol was read. Valid as long as the process. */
const char *tc_protocol_file_library(const struct tc_protocol *protocol);

/* What an attack asks for that the protocol does not have, for "it needs …"; NULL: nothing. Static. */
struct tc_script_info;
const char *tc_protocol_lacks(const struct tc_protocol *protocol, const struct tc_script_info *attack);

/* The text of 'turncoat help' for a family of the library, which the caller frees. TC_ENOT_FOUND, TC_ESCRIPT,
 * TC_EMEMORY. */
int tc_protocol_family_help(const char *lua_dir, const char *name, char **text, struct tc_error *err);

/* Calls `each` with name and summary of every file in a folder of the library: "protocols", "models" or "families". */
void tc_protocol_each(const char *lua_dir, const char *kind,
                      void (*each)(void *self, const char *name, const char *summary), void *self);

#endif
