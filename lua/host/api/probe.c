/* Lists the questions of a probe. */
#include "probe.h"

#include "frame.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>

bool tc_script_is_probe(struct tc_script *script)
{
    return tc_frame_is(script, TC_FRAME_PROBE);
}

struct listing {
    struct tc_question *questions;
    uint32_t count;
};

/* The readers take a member of the table on top, whose type the frame has checked. */
static void copy_text(lua_State *L, const char *key, char *to, size_t size)
{
    snprintf(to, size, "%s", lua_getfield(L, -1, key) == LUA_TSTRING ? lua_tostring(L, -1) : "");
    lua_pop(L, 1);
}

static uint32_t read_count(lua_State *L, const char *key)
{
    lua_getfield(L, -1, key);
    const lua_Integer value = lua_isboolean(L, -1) ? lua_toboolean(L, -1) : lua_tointeger(L, -1);
    lua_pop(L, 1);
    return (uint32_t)value;
}

static int list_questions(lua_State *L)
{
    struct listing *list = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, TC_FRAME_PROBE);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.context_object");
    lua_call(L, 1, 1);
    const size_t count = lua_rawlen(L, -1);
    list->questions = calloc(count + 1, sizeof *list->questions);
    while (list->questions && list->count < count) {
        struct tc_question *q = &list->questions[list->count];
        q->number = ++list->count;
        lua_rawgeti(L, -1, q->number);
        copy_text(L, "name", q->name, sizeof q->name);
        copy_text(L, "text", q->text, sizeof q->text);
        copy_text(L, "group", q->group, sizeof q->group);
        q->unless = read_count(L, "unless");
        q->is_alone = read_count(L, "alone");
        q->restarts = read_count(L, "restarts");
        lua_pop(L, 1);
    }
    return 0;
}

int tc_script_questions(struct tc_script *script, struct tc_question **questions, uint32_t *count, struct tc_error *err)
{
    static const struct tc_call no_call; /* the frame reads only what the context knows before a run */
    struct listing list = {0};
    int rc =
        tc_script_is_probe(script)
            ? 0
            : tc_error_set(err, TC_EUSAGE,
                           "%s:%u: expected 'return probe \"name\" { … }', found an attack; 'turncoat run' runs it",
                           script->source.chunk, script->box.declared_line);
    script->call = &no_call;
    tc_sandbox_arm(&script->box);
    if (rc == 0)
        rc = tc_sandbox_protect(&script->box, list_questions, &list, err);
    script->call = NULL;
    *questions = list.questions;
    *count = list.count;
    return rc == 0 && !list.questions ? tc_error_set(err, TC_EMEMORY, "no memory for the questions") : rc;
}
