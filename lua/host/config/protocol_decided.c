/* Reads how decisions are learnt: from lines of output, an HTTP endpoint, JSON-RPC, a gRPC call, or replies to clients.
 */
#include "protocol_read.h"
#include "proxy/wire/schema/proto.h"

#include <string.h>

/* log(…) of the prelude has made the function `read`, if its arguments were right. */
int tc_protocol_log(struct tc_reader *r, struct tc_protocol_file *file, int index, const char *key)
{
    char made[16] = "";
    if (!lua_istable(r->L, index) || !tc_read_string(r, index, key, "made", made, sizeof made) ||
        strcmp(made, "log") != 0)
        return 0;
    if (lua_getfield(r->L, index, "read") == LUA_TFUNCTION)
        return tc_protocol_function(r, file, key);
    lua_pop(r->L, 1);
    tc_read_fail(r, key,
                 "%s: expected log(\"pattern\", function(…) … end), perhaps with { lines = 1 to 64 }, or "
                 "log(function(line, c) … end)",
                 key);
    return 0;
}

static void read_log(struct tc_reader *r, struct tc_protocol_file *file, int decided)
{
    file->description.logs_once = lua_getfield(r->L, decided, "once") == LUA_TBOOLEAN && lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
    file->description.decided = tc_protocol_log(r, file, decided, "decided");
}

static void read_endpoint(struct tc_reader *r, struct tc_protocol_file *file, int decided)
{
    lua_State *L = r->L;
    lua_rawgeti(L, decided, 1);
    lua_rawgeti(L, decided, 2);
    if (lua_type(L, -2) != LUA_TSTRING || !lua_isfunction(L, -1) || lua_tostring(L, -2)[0] != '/') {
        tc_read_fail(r, "decided", "decided: expected endpoint(\"/path\", function(body) … end)");
        return;
    }
    file->description.endpoint = tc_protocol_text(r, file, lua_tostring(L, -2));
    file->description.decided = tc_protocol_function(r, file, "decided");
}

/* call { method = "Deliver", request = function(c), answer = function(m, c), sign = ecdsa "P-256" } */
static void read_call(struct tc_reader *r, struct tc_protocol_file *file, int decided)
{
    static const char *const keys[] = {"made", "method", "request", "answer", "sign"};
    struct tc_description *d = &file->description;
    const struct tc_proto_method *method;
    char name[256] = "";
    size_t count = 0;
    tc_read_keys(r, decided, "decided", "call", keys, sizeof keys / sizeof *keys);
    tc_read_string(r, decided, "decided", "method", name, sizeof name);
    for (size_t i = 0; d->codec == &tc_proto_codec && !r->code && (method = tc_proto_method(d->schema, i)); i++)
        if (tc_codec_names(method->name, name) && strlen(method->path) < TC_RPC_PATH_MAX) {
            d->endpoint = method->path;
            d->endpoint_type = method->reply;
            count++;
        }
    if (count != 1)
        tc_read_fail(r, "decided", "decided.method: the schema has no remote method '%s', or several that end so",
                     name);
    strcpy(file->where, "decided.");
    d->request = tc_protocol_entry(r, file, decided, "request");
    d->decided = tc_protocol_entry(r, file, decided, "answer");
    if (tc_read_table(r, decided, "decided", "sign", "ed25519 { }, ecdsa \"P-256\" or the like"))
        tc_protocol_scheme(r, file, lua_gettop(r->L), &d->request_form);
    file->where[0] = '\0';
    if (d->request == 0 || d->decided == 0)
        tc_read_fail(r, "decided", "decided: expected the functions `request` and `answer` in call { … }");
}

/* json_rpc { … } of the prelude has made both functions. */
static void read_json_rpc(struct tc_reader *r, struct tc_protocol_file *file, int decided)
{
    struct tc_description *d = &file->description;
    d->endpoint = "";
    d->mentions_time |= lua_getfield(r->L, decided, "has_time") != LUA_TNIL;
    lua_getfield(r->L, decided, "request");
    d->request = tc_protocol_function(r, file, "decided");
    lua_getfield(r->L, decided, "answer");
    d->decided = tc_protocol_function(r, file, "decided");
}

void tc_protocol_decided(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    lua_State *L = r->L;
    char made[16] = "";
    d->decided = -1;
    if (r->code)
        return;
    const int type = lua_getfield(L, table, "decided"), decided = lua_gettop(L);
    const struct tc_source *source = tc_sandbox_of(L)->source;
    d->mentions_time = !source || tc_source_has_key(source, "time");
    d->decided_by_reply = type == LUA_TSTRING && strcmp(lua_tostring(L, decided), "reply") == 0;
    if (type == LUA_TTABLE)
        tc_read_string(r, decided, "", "made", made, sizeof made);
    if (strcmp(made, "log") == 0)
        read_log(r, file, decided);
    else if (strcmp(made, "endpoint") == 0)
        read_endpoint(r, file, decided);
    else if (strcmp(made, "call") == 0)
        read_call(r, file, decided);
    else if (strcmp(made, "json_rpc") == 0)
        read_json_rpc(r, file, decided);
    else if (type != LUA_TNIL && !d->decided_by_reply)
        tc_read_mistake(
            r, "decided",
            "log(\"pattern\", function), endpoint(\"/path\", function), json_rpc { … }, call { … } or \"reply\"",
            decided);
    lua_settop(L, decided - 1);
}
