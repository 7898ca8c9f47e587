/* The functions of `host` that read recorded bytes as a run would: with a protocol file that holds the user's facts, or
 * with a built-in protocol. */
#include "host.h"

#include "proxy/base/names.h"
#include "proxy/wire/described/parts.h"

#include <stdio.h>

static void close_reader(struct tc_init_reader *reader)
{
    if (reader->protocol && reader->protocol->unbind)
        reader->protocol->unbind(reader->protocol, &reader->env);
    tc_adapter_stop(reader->adapter);
    reader->adapter = NULL;
    reader->protocol = NULL;
}

void tc_init_reader_free(struct tc_init_reader *reader)
{
    close_reader(reader);
    for (size_t i = 0; i < reader->file_count; i++) {
        tc_described_free(reader->files[i]->protocol);
        tc_protocol_file_free(reader->files[i]);
    }
}

static int open_file(struct tc_init_host *host, const char *path, const char *schemas, struct tc_error *err)
{
    struct tc_init_reader *reader = &host->reader;
    struct tc_protocol_file *file;
    char log[PATH_MAX + 32];
    if (reader->file_count == TC_INIT_SCHEMAS_MAX)
        return tc_error_set(err, TC_ELIMIT, "more than %d protocol files were tried", TC_INIT_SCHEMAS_MAX);
    if (tc_protocol_file_open(host->request->lua_dir, path, schemas, &file, err) != 0)
        return err->code;
    reader->files[reader->file_count++] = file;
    const struct tc_protocol *protocol = tc_protocol_file_make(file);
    if (!protocol)
        return tc_error_set(err, TC_EMEMORY, "no memory for a protocol");
    if (protocol->settings && tc_protocol_apply_settings(protocol, &reader->cluster, err) != 0)
        return err->code;
    snprintf(log, sizeof log, "%s/adapter-%zu.log", host->directory, reader->file_count);
    if ((file->description.plain == TC_PLAIN_ADAPTER || file->description.is_standard) &&
        tc_adapter_start(&host->scenario->cluster, protocol, log, &reader->adapter, err) != 0)
        return err->code;
    reader->protocol = protocol;
    return 0;
}

/* NULL: the open protocol has no file. */
static struct tc_described *find_described(const struct tc_init_reader *reader)
{
    struct tc_described *latest = reader->file_count > 0 ? reader->files[reader->file_count - 1]->protocol : NULL;
    return latest && &latest->base == reader->protocol ? latest : NULL;
}

static int list_protocols(lua_State *L)
{
    lua_newtable(L);
    for (size_t i = 0; tc_registry_at(i); i++) {
        const struct tc_protocol *protocol = tc_registry_at(i)->protocol;
        if (protocol->transport || tc_protocol_file_path(protocol)[0])
            continue;
        lua_pushstring(L, protocol->name);
        lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
    }
    return 1;
}

static int open_reader(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    struct tc_init_reader *reader = &host->reader;
    const char *name = luaL_checkstring(L, 1), *schemas = luaL_optstring(L, 2, "");
    struct tc_error err = {0};
    close_reader(reader);
    reader->cluster = host->scenario->cluster.cluster;
    reader->env = (struct tc_protocol_env){.cluster = &reader->cluster};
    if (name[0] != '/')
        reader->protocol = tc_protocol_find(name);
    else if (open_file(host, name, schemas, &err) != 0)
        return tc_lua_refuse(L, err.text);
    if (!reader->protocol)
        return tc_lua_refuse(L, "there is no such protocol");
    if (reader->protocol->bind)
        reader->protocol->bind(reader->protocol, &(struct tc_binding){.env = &reader->env});
    const struct tc_described *described = find_described(reader);
    tc_init_push_schema(L, described ? described->description->codec : NULL,
                        described ? described->description->schema : NULL, reader->file_count);
    return 1;
}

static const struct tc_protocol *check_protocol(lua_State *L)
{
    const struct tc_protocol *protocol = tc_init_host_of(L)->reader.protocol;
    if (!protocol)
        luaL_error(L, "no reader is open");
    return protocol;
}

static struct tc_slice check_bytes(lua_State *L)
{
    size_t len;
    const char *bytes = luaL_checklstring(L, 1, &len);
    return (struct tc_slice){(const uint8_t *)bytes, len};
}

static int push_length(lua_State *L, int64_t len, int64_t least, struct tc_slice bytes)
{
    if (len < least || (size_t)len > bytes.len)
        return 0;
    lua_pushinteger(L, len);
    return 1;
}

static int measure_preamble(lua_State *L)
{
    const struct tc_protocol *protocol = check_protocol(L);
    const struct tc_slice bytes = check_bytes(L);
    return push_length(L, protocol->preamble ? protocol->preamble(protocol, lua_toboolean(L, 2), bytes) : 0, 0, bytes);
}

static int measure_frame(lua_State *L)
{
    const struct tc_protocol *protocol = check_protocol(L);
    const struct tc_slice bytes = check_bytes(L);
    const size_t skipped = (size_t)luaL_checkinteger(L, 2) - 1;
    luaL_argcheck(L, skipped < bytes.len, 2, "expected a place in the bytes");
    const struct tc_slice rest = {bytes.data + skipped, bytes.len - skipped};
    return push_length(L, protocol->is_whole_connection ? (int64_t)rest.len : protocol->frame(protocol, rest), 1, rest);
}

static void set_bytes(lua_State *L, const char *key, struct tc_slice bytes)
{
    lua_pushlstring(L, (const char *)bytes.data, bytes.len);
    lua_setfield(L, -2, key);
}

static void set_fields(lua_State *L, const char *key, struct tc_fields fields)
{
    if (!fields.base)
        return;
    tc_lua_push_fields(L, fields, &tc_init_host_of(L)->file->made);
    lua_setfield(L, -2, key);
}

static void set_failure(lua_State *L, const struct tc_described *p, const struct tc_parts *parts)
{
    const struct tc_description *d = p->description;
    struct tc_error why = p->last;
    const bool has_type = d->codec && (d->codec->describes_itself || d->layers[0].type);
    if (!why.code && has_type && d->codec->explain && parts->layer_count == 0 && d->plain == TC_PLAIN_PAYLOAD)
        (void)d->codec->explain(d->schema, d->layers[0].type, parts->plain, &why);
    tc_init_set_text(L, "why", why.text);
    tc_lua_set_boolean(L, "is_refused", true);
}

static void push_opened(lua_State *L, struct tc_described *p, struct tc_slice frame, struct tc_arena *arena)
{
    struct tc_parts parts = {0};
    p->last = (struct tc_error){0};
    const int rc = tc_parts_read(p, frame, false, arena, &parts);
    const uint32_t layers = rc == 0 ? parts.layer_count : 0;
    lua_newtable(L);
    set_bytes(L, "payload", layers > 1 ? parts.layers[layers - 1].bytes : parts.payload);
    set_bytes(L, "plain", parts.plain);
    if (parts.call.path.len > 0)
        set_bytes(L, "path", parts.call.path);
    tc_lua_set_boolean(L, "is_answer", parts.call.part == TC_CALL_ANSWER);
    set_fields(L, "head", parts.head);
    if (layers > 0)
        set_fields(L, "m", parts.layers[layers - 1].fields);
    if (layers > 1)
        set_fields(L, "envelope", parts.layers[layers - 2].fields);
    if (rc != 0)
        set_failure(L, p, &parts);
}

static int open_frame(lua_State *L)
{
    const struct tc_protocol *protocol = check_protocol(L);
    struct tc_described *described = find_described(&tc_init_host_of(L)->reader);
    struct tc_arena *arena = tc_init_host_of(L)->file->arena;
    struct tc_slice frame = tc_arena_copy(arena, check_bytes(L)), *frames = NULL;
    size_t count = 0;
    if (!described)
        return luaL_error(L, "the reader is no protocol file");
    if (!protocol->split || !protocol->split(protocol, frame, arena, &frames, &count)) {
        frames = &frame;
        count = 1;
    }
    lua_newtable(L);
    for (size_t i = 0; i < count; i++) {
        push_opened(L, described, frames[i], arena);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 1;
}

static int name_kind(lua_State *L)
{
    const struct tc_protocol *protocol = check_protocol(L);
    struct tc_arena *arena = &tc_init_host_of(L)->scratch;
    struct tc_message m = {.from = 0, .to = 1};
    tc_arena_reset(arena);
    if (protocol->decode(protocol, check_bytes(L), arena, &m) != 0 || m.statement_count == 0)
        return 0;
    lua_pushstring(L, tc_kind_name(m.statements[0].kind));
    return 1;
}

static int push_preset(lua_State *L)
{
    const struct tc_init_reader *reader = &tc_init_host_of(L)->reader;
    const struct tc_described *described = find_described(reader);
    lua_pushstring(L, tc_adapter_preset(reader->adapter));
    lua_pushboolean(L, described && described->adapter.has_handshakes);
    return 2;
}

static int ask_adapter(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    const struct tc_described *described = find_described(&host->reader);
    struct tc_error err = {0};
    struct tc_slice answer;
    if (!described || !described->adapter.ask)
        return luaL_error(L, "the reader has no adapter");
    tc_arena_reset(&host->scratch);
    if (described->adapter.ask(described->adapter.self, check_bytes(L), false, &host->scratch, &answer, &err) != 0)
        return tc_lua_refuse(L, err.text);
    lua_pushlstring(L, (const char *)answer.data, answer.len);
    return 1;
}

static void append_test(void *self, const struct tc_script_info *info)
{
    lua_State *L = self;
    const char *lacks = tc_protocol_lacks(tc_init_host_of(L)->reader.protocol, info);
    lua_newtable(L);
    tc_init_set_text(L, "name", info->name);
    if (lacks)
        tc_init_set_text(L, "lacks", lacks);
    tc_lua_set_boolean(L, "signs", tc_script_needs(info, TC_NEEDS_KEYS));
    tc_lua_set_boolean(L, "restarts", tc_script_needs(info, TC_NEEDS_COMMAND));
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

static int list_conformance(lua_State *L)
{
    check_protocol(L);
    lua_newtable(L);
    if (tc_script_each(tc_init_host_of(L)->request->lua_dir, TC_SCRIPT_CONFORMANCE, append_test, L) < 0)
        return luaL_error(L, "cannot read the library's folder " TC_SCRIPT_CONFORMANCE);
    return 1;
}

static int has_times(lua_State *L)
{
    lua_pushboolean(L, check_protocol(L)->may_time_decisions);
    return 1;
}

const luaL_Reg tc_init_readers[] = {{"reader", open_reader},
                                    {"protocols", list_protocols},
                                    {"preamble", measure_preamble},
                                    {"frame", measure_frame},
                                    {"open", open_frame},
                                    {"kind", name_kind},
                                    {"conformance", list_conformance},
                                    {"has_times", has_times},
                                    {"preset", push_preset},
                                    {"ask", ask_adapter},
                                    {NULL, NULL}};
