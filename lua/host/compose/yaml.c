/* The events of libyaml for yaml.lua, which builds the tree and bounds its size and depth. */
#include "compose.h"

#include "lua/host/sandbox/sandbox.h"

#include <lauxlib.h>
#include <yaml.h>

/* A userdata, so that an error raised by Lua leaks neither member. */
struct stream {
    yaml_parser_t parser;
    yaml_event_t event;
};

static int free_stream(lua_State *L)
{
    struct stream *stream = lua_touserdata(L, 1);
    yaml_event_delete(&stream->event);
    yaml_parser_delete(&stream->parser);
    return 0;
}

static int push_error(lua_State *L, const yaml_parser_t *parser)
{
    size_t len, line = parser->problem_mark.line;
    const char *text = lua_tolstring(L, lua_upvalueindex(2), &len);
    /* An error of the encoding has an offset in place of a line. */
    for (size_t i = 0; parser->error == YAML_READER_ERROR && i < parser->problem_offset && i < len; i++)
        line += text[i] == '\n';
    lua_pushliteral(L, "error");
    lua_pushinteger(L, (lua_Integer)line + 1);
    if (parser->context)
        lua_pushfstring(L, "%s %s (line %d)", parser->problem, parser->context, (int)parser->context_mark.line + 1);
    else
        lua_pushstring(L, parser->problem ? parser->problem : "out of memory");
    return 3;
}

static int push_event(lua_State *L, const yaml_event_t *event, const char *kind, const yaml_char_t *anchor,
                      const yaml_char_t *tag)
{
    lua_pushstring(L, kind);
    lua_pushinteger(L, (lua_Integer)event->start_mark.line + 1);
    lua_pushstring(L, (const char *)anchor);
    lua_pushstring(L, (const char *)tag);
    return 4;
}

/* Upvalues: the stream, its text. */
static int next_event(lua_State *L)
{
    struct stream *stream = lua_touserdata(L, lua_upvalueindex(1));
    yaml_event_t *e = &stream->event;
    for (;;) {
        yaml_event_delete(e);
        if (!yaml_parser_parse(&stream->parser, e))
            return push_error(L, &stream->parser);
        switch (e->type) {
        case YAML_SCALAR_EVENT:
            push_event(L, e, "scalar", e->data.scalar.anchor, e->data.scalar.tag);
            lua_pushlstring(L, (const char *)e->data.scalar.value, e->data.scalar.length);
            lua_pushboolean(L, e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE);
            return 6;
        case YAML_ALIAS_EVENT:
            return push_event(L, e, "alias", e->data.alias.anchor, NULL);
        case YAML_SEQUENCE_START_EVENT:
            return push_event(L, e, "list", e->data.sequence_start.anchor, e->data.sequence_start.tag);
        case YAML_MAPPING_START_EVENT:
            return push_event(L, e, "map", e->data.mapping_start.anchor, e->data.mapping_start.tag);
        case YAML_SEQUENCE_END_EVENT:
        case YAML_MAPPING_END_EVENT:
            return push_event(L, e, "end", NULL, NULL);
        case YAML_STREAM_END_EVENT:
        case YAML_NO_EVENT:
            return push_event(L, e, "eof", NULL, NULL);
        case YAML_STREAM_START_EVENT:
        case YAML_DOCUMENT_START_EVENT:
        case YAML_DOCUMENT_END_EVENT:
            break;
        }
    }
}

int tc_compose_yaml(lua_State *L)
{
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    struct stream *stream = lua_newuserdatauv(L, sizeof *stream, 0);
    *stream = (struct stream){0};
    lua_createtable(L, 0, 1);
    tc_lua_set_function(L, "__gc", free_stream);
    lua_setmetatable(L, -2);
    if (!yaml_parser_initialize(&stream->parser))
        return luaL_error(L, "no memory to read YAML");
    yaml_parser_set_input_string(&stream->parser, (const unsigned char *)text, len);
    lua_pushvalue(L, 1);
    lua_pushcclosure(L, next_event, 2);
    return 1;
}
