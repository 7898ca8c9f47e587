/* The context c of a protocol file's functions: what struct tc_scope holds, by name. */
#include "protocol_read.h"
#include "proxy/wire/described/names.h"

#define EXPORTED_MAX 256 /* bytes */

static const char context_key, states_key; /* registry keys: c; c.state of each node */

/* Pushes the fields of a proposal that was seen; nothing if there is none. */
static int push_proposal(lua_State *L, const struct tc_seen_proposal *found)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    struct tc_message message = {.touched = true};
    if (!found || found->frame.len == 0 ||
        tc_described_decode(&file->asked->base, found->frame, file->arena, &message) != 0)
        return 0;
    tc_sandbox_charge(L, 200 + found->frame.len / 8);
    tc_lua_push_fields(L, message.statements[0].fields, NULL);
    return 1;
}

/* c:proposal(function): the latest proposal for which it is true. */
static int search_proposal(lua_State *L, const struct tc_seen *seen)
{
    for (uint32_t age = 0; push_proposal(L, tc_seen_at(seen, age)); age++) {
        lua_pushvalue(L, 2);
        lua_pushvalue(L, -2);
        lua_call(L, 1, 1);
        const bool fits = lua_toboolean(L, -1);
        lua_pop(L, fits ? 1 : 2);
        if (fits)
            return 1;
    }
    return 0;
}

/* c:proposal(value): the proposal with this value, as it was seen; nil if it was not. */
static int context_proposal(lua_State *L)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    struct tc_value wanted;
    if (lua_isfunction(L, 2))
        return file->asked ? search_proposal(L, file->asked->seen) : 0;
    tc_value_read_bytes(tc_protocol_check_bytes(L, 2), &wanted);
    return push_proposal(
        L, file->asked ? tc_seen_find(file->asked->seen, (struct tc_slice){wanted.bytes, TC_VALUE_SIZE}) : NULL);
}

/* c:earlier(): the latest proposal with another value, for a second one made of it. */
static int context_earlier(lua_State *L)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_value *value = file->scope->value;
    return push_proposal(L, file->asked && value ? tc_seen_other(file->asked->seen, value) : NULL);
}

/* c:export(label, context, size): keying material of the session on which the message goes on, and of that on which it
 * came. */
static int context_export(lua_State *L)
{
    const struct tc_exporter *exporter = tc_protocol_file_of(L)->scope->exporter;
    const char *label = luaL_checkstring(L, 2);
    const struct tc_slice context = lua_isnoneornil(L, 3) ? (struct tc_slice){NULL, 0} : tc_protocol_check_bytes(L, 3);
    const lua_Integer size = luaL_checkinteger(L, 4);
    uint8_t bytes[EXPORTED_MAX];
    luaL_argcheck(L, size > 0 && size <= EXPORTED_MAX, 4, "expected 1 to 256 bytes");
    if (!exporter)
        return luaL_error(L, "c:export is for the function `rebind` of an entry");
    for (int i = 0; i < 2; i++) {
        if (!exporter->read(exporter->self, i == 0 ? exporter->goes : exporter->came, label, context, bytes,
                            (size_t)size))
            return luaL_error(L, "c:export: the connection has no TLS session: see `tls` in the cluster file");
        lua_pushlstring(L, (const char *)bytes, (size_t)size);
    }
    return 2;
}

static void push_state(lua_State *L, uint16_t node)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &states_key);
    if (lua_rawgeti(L, -1, node) != LUA_TNIL)
        return;
    lua_newtable(L);
    lua_pushvalue(L, -1);
    lua_rawseti(L, -4, node);
}

static void push_bytes(lua_State *L, struct tc_slice bytes)
{
    if (bytes.len > 0)
        lua_pushlstring(L, (const char *)bytes.data, bytes.len);
}

enum member {
    PROPOSAL,
    EARLIER,
    EXPORT,
    VERIFY,
    RECOVER,
    ADDRESS,
    KEY,
    REPLICA,
    SIGN,
    VIEW,
    SEQUENCE,
    SIGNATURE,
    NODE,
    N,
    ID,
    RANDOM,
    BYTES,
    PATH,
    FRAME,
    ENVELOPE,
    VALUE,
    IS_DIALLER,
    IS_ANSWER,
    STATE,
    RESTARTS,
    NEXT,
    TIME,
    ORGANISATION,
    PUBLIC_KEY,
    CERTIFICATE,
    MEMBER_COUNT
};

static const char *const members[MEMBER_COUNT] = {
    "proposal", "earlier", "export",   "verify",       "recover",    "address",    "key",       "replica",
    "sign",     "view",    "sequence", "signature",    "node",       "n",          "id",        "random",
    "bytes",    "path",    "frame",    "envelope",     "value",      "is_dialler", "is_answer", "state",
    "restarts", "next",    "time",     "organisation", "public_key", "certificate"};

/* Pushes what the cluster file says of the node, or nothing. */
static void push_of_node(lua_State *L, const struct tc_protocol_file *file, enum member member)
{
    if (!file->asked->nodes || file->scope->node >= TC_REPLICAS_MAX)
        return;
    const struct tc_credentials *node = &file->asked->nodes[file->scope->node];
    push_bytes(L, member == ORGANISATION ? node->organisation
                  : member == PUBLIC_KEY ? node->public_key
                                         : node->certificate);
}

/* Pushes the member, or nothing where the function that runs does not have it. */
static void push_member(lua_State *L, const struct tc_protocol_file *file, enum member member)
{
    static const lua_CFunction methods[] = {context_proposal,
                                            context_earlier,
                                            context_export,
                                            tc_protocol_context_verify,
                                            tc_protocol_context_recover,
                                            tc_protocol_context_address,
                                            tc_protocol_context_key,
                                            tc_protocol_context_replica,
                                            tc_protocol_context_sign};
    const struct tc_scope *scope = file->scope;
    const struct tc_protocol_env *env = tc_protocol_context_env(file);
    const struct tc_statement *s = scope->statement;
    if (member <= SIGN)
        lua_pushcfunction(L, methods[member]);
    else if (member >= ORGANISATION)
        push_of_node(L, file, member);
    else if (member == NODE && scope->node != TC_NODE_NONE)
        lua_pushinteger(L, scope->node);
    else if (member == N && env)
        lua_pushinteger(L, tc_cluster_voters(env->cluster));
    else if (member == ID && env)
        lua_pushstring(L, env->cluster->id);
    else if (member == RANDOM)
        lua_pushinteger(L, (lua_Integer)(scope->hash >> 1));
    else if (member == BYTES)
        lua_pushlstring(L, (const char *)scope->bytes.data, scope->bytes.len);
    else if (s && ((member == VIEW && s->has_view) || (member == SEQUENCE && s->has_sequence)))
        lua_pushinteger(L, (lua_Integer)(member == VIEW ? s->view : s->sequence));
    else if (member == SIGNATURE)
        lua_pushlstring(L, (const char *)scope->signature.data, scope->signature.len);
    else if (member == VALUE && s && scope->digest.len == 0 && !scope->has_other)
        push_bytes(L, tc_names_find_digest(file->asked, &s->value));
    else if (member == PATH || member == VALUE)
        push_bytes(L, member == PATH ? scope->path : scope->digest);
    else if (member == FRAME && scope->head.base)
        tc_lua_push_fields(L, scope->head, scope->writable ? &tc_protocol_file_of(L)->change : NULL);
    else if (member == ENVELOPE && scope->envelope.base)
        tc_lua_push_fields(L, scope->envelope, scope->writable ? &tc_protocol_file_of(L)->change : NULL);
    else if (member == IS_DIALLER || member == IS_ANSWER)
        lua_pushboolean(L, member == IS_ANSWER ? scope->is_answer : scope->is_dialler);
    else if (member == STATE)
        push_state(L, scope->node);
    else if (member == RESTARTS)
        lua_pushinteger(L, scope->incarnation);
    else if (member == NEXT && scope->query && scope->query->has_next)
        lua_pushinteger(L, (lua_Integer)scope->query->next);
    else if (member == TIME && scope->query)
        lua_pushinteger(L, (lua_Integer)scope->query->time_s);
}

static int context_index(lua_State *L)
{
    const char *name = luaL_checkstring(L, 2);
    lua_settop(L, 2);
    lua_pushnil(L);
    for (int member = 0; member < MEMBER_COUNT; member++)
        if (strcmp(name, members[member]) == 0) {
            push_member(L, tc_protocol_file_of(L), (enum member)member);
            return 1;
        }
    const char *near = tc_lua_nearest(name, members, MEMBER_COUNT);
    return near ? luaL_error(L, "c has no '%s'; did you mean '%s'?", name, near)
                : luaL_error(L, "c has no '%s' here; 'turncoat help api' lists what it has", name);
}

void tc_protocol_context_open(lua_State *L)
{
    lua_newtable(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &states_key);
    lua_newuserdatauv(L, 0, 0);
    lua_createtable(L, 0, 1);
    tc_lua_set_function(L, "__index", context_index);
    lua_setmetatable(L, -2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &context_key);
}

void tc_protocol_context_push(lua_State *L)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &context_key);
}
