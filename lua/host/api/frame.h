/* Attacks in another form: `probe "name" { … }` and `schedule "name" { … }`. A Lua file of the library, the frame,
 * returns the attack and a second value, which is kept in the registry under the frame's name. */
#ifndef TC_API_FRAME_H
#define TC_API_FRAME_H

#include "script.h"

#define TC_FRAME_PROBE    "probe"
#define TC_FRAME_SCHEDULE "schedule"

struct lua_State;

/* Adds their globals to the environment on top of the stack. */
void tc_api_frames_open(struct lua_State *L);

/* Adds c:flood, which is also written in Lua, to the table on top. `env` is the stack index of the environment. */
void tc_api_flood_method(struct lua_State *L, int env);

/* Whether the script's file uses the frame of this name, and that has returned a second value. */
bool tc_frame_is(struct tc_script *script, const char *name);

#endif
