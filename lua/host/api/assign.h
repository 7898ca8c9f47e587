/* Lua values as JSON or MessagePack, and their assignment to members that had a value of another shape. Each function
 * raises if the value holds what the encoding cannot express, or the arena is full. */
#ifndef TC_LUA_ASSIGN_H
#define TC_LUA_ASSIGN_H

#include "internal.h"
#include "proxy/wire/schema/numeral.h"

struct tc_syntax;

/* fields.c: reads the handle at `index`. *list is the name of the list in *fields that it stands for, or NULL if it
 * stands for the message. False: the value is no such handle. */
bool tc_lua_to_part(lua_State *L, int index, struct tc_fields *fields, const char **list);

/* fields.c: the name of a field, which lives as long as the message. Raises if there is no such field, except for a
 * message without a schema in a protocol file: NULL. */
const char *tc_lua_field_name(lua_State *L, struct tc_fields fields, const char *name);

/* Writes the number at `index` into `out`, a whole one in the form of `old`. */
struct tc_slice tc_lua_format_number(lua_State *L, int index, struct tc_slice old, char out[static TC_NUMERAL_SIZE]);

/* The value at `index` in this syntax, spelt as the message `like` is, in `arena`. Parts of messages keep their bytes.
 */
struct tc_slice tc_lua_encode_value(lua_State *L, int index, const struct tc_syntax *syntax, struct tc_fields like,
                                    struct tc_arena *arena);

/* Makes the value at `index` the member `name` of a message of JSON or MessagePack, which need not have one yet. The
 * members of a table are ordered and spaced as those that it replaces. */
void tc_lua_replace_member(lua_State *L, struct tc_fields fields, const char *name, int index, struct tc_arena *arena);

/* The same for one element, from 0, of the list `name`; the length of the list appends. */
void tc_lua_replace_element(lua_State *L, struct tc_fields fields, const char *name, size_t element, int index,
                            struct tc_arena *arena);

#endif
