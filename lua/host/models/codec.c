/* A model's messages between Lua tables and protobuf. The decoder takes only what the encoder could have written, so
 * that a node never acts on bytes which the description reads differently. */
#include "internal.h"
#include "proxy/base/array.h"
#include "proxy/base/cursor.h"
#include "proxy/protocol/wire.h"

#include <assert.h>
#include <string.h>

#define NUMBER_MAX   (INT64_C(1) << 53)
#define DEPTH_MAX    24
#define ELEMENTS_MAX 65536 /* values in one message */

enum { VARINT = 0, DELIMITED = 2 };                       /* wire types */
enum { TYPE = 1, SENDER, BODY, SIGNATURE, ENVELOPE_END }; /* fields of an envelope */

/* ---- encoding ---- */

void tc_model_put(lua_State *L, struct tc_replica *node, const void *bytes, size_t len)
{
    if (node->len + len > 4 * (size_t)TC_FRAME_MAX || !TC_RESERVE(node->bytes, node->size, node->len + len)) {
        luaL_error(L, "the value is too long to be encoded");
        return;
    }
    if (len > 0)
        memcpy(node->bytes + node->len, bytes, len);
    node->len += len;
}

void tc_model_put_varint(lua_State *L, struct tc_replica *node, uint64_t number)
{
    uint8_t bytes[10];
    tc_model_put(L, node, bytes, tc_varint_write(bytes, number));
}

/* Writes the key of a delimited field, and returns where its content begins. */
static size_t open_field(lua_State *L, struct tc_replica *node, uint32_t number)
{
    tc_model_put_varint(L, node, (uint64_t)number << 3 | DELIMITED);
    tc_model_put(L, node, "", 1);
    return node->len;
}

static void close_field(lua_State *L, struct tc_replica *node, size_t start)
{
    uint8_t length[10];
    const size_t len = node->len - start, more = tc_varint_write(length, len) - 1;
    tc_model_put(L, node, length, more);
    memmove(node->bytes + start + more, node->bytes + start, more > 0 ? len : 0);
    memcpy(node->bytes + start - 1, length, more + 1);
}

static void put_delimited(lua_State *L, struct tc_replica *node, uint32_t number, struct tc_slice bytes)
{
    tc_model_put_varint(L, node, (uint64_t)number << 3 | DELIMITED);
    tc_model_put_varint(L, node, bytes.len);
    tc_model_put(L, node, bytes.data, bytes.len);
}

static void put_number(lua_State *L, struct tc_replica *node, uint32_t number, uint64_t value)
{
    if (value == 0)
        return;
    tc_model_put_varint(L, node, (uint64_t)number << 3 | VARINT);
    tc_model_put_varint(L, node, value);
}

/* A field that is being encoded. */
struct place {
    struct tc_replica *node;
    const struct tc_model_type *type;
    const struct tc_model_field *field;
    int depth;
};

static void refuse(lua_State *L, const struct place *at, const char *expected)
{
    luaL_error(L, "%s.%s: expected %s, found %s", at->type->name, at->field->name, expected, tc_lua_found(L, -1));
}

static struct tc_slice to_slice(lua_State *L, int index)
{
    struct tc_slice bytes;
    bytes.data = (const uint8_t *)lua_tolstring(L, index, &bytes.len);
    return bytes;
}

/* The envelope of the message on top. It stays valid as long as that table. */
static struct tc_slice get_envelope(lua_State *L, const struct place *at)
{
    const int top = lua_gettop(L);
    assert(at->field->type);
    const bool is_message = lua_istable(L, top) && lua_getfield(L, top, "type") == LUA_TSTRING &&
                            strcmp(lua_tostring(L, -1), at->field->type->name) == 0 &&
                            lua_getfield(L, top, "envelope") == LUA_TSTRING;
    const struct tc_slice envelope = is_message ? to_slice(L, -1) : (struct tc_slice){NULL, 0};
    lua_settop(L, top);
    if (!is_message)
        luaL_error(L, "%s.%s: expected a message %s that was received or signed, found %s", at->type->name,
                   at->field->name, at->field->type->name, tc_lua_found(L, -1));
    return envelope;
}

/* The value on top, of a field that is a varint. */
static uint64_t get_number(lua_State *L, const struct place *at)
{
    int is_whole = 0;
    if (at->field->kind == TC_MODEL_AGGREGATE) {
        (void)get_envelope(L, at);
        lua_getfield(L, -1, "from");
        const lua_Integer signer = lua_tointeger(L, -1);
        lua_pop(L, 1);
        return (uint64_t)signer;
    }
    if (at->field->kind == TC_MODEL_BOOLEAN && !lua_isboolean(L, -1))
        refuse(L, at, "true or false");
    if (at->field->kind == TC_MODEL_BOOLEAN)
        return (uint64_t)lua_toboolean(L, -1);
    const lua_Integer number = lua_type(L, -1) == LUA_TNUMBER ? lua_tointegerx(L, -1, &is_whole) : 0;
    if (!is_whole || number < 0 || number > NUMBER_MAX)
        refuse(L, at, "a whole number from 0 to 2^53");
    return (uint64_t)number;
}

static bool is_varint(const struct tc_model_field *field)
{
    return field->kind == TC_MODEL_NUMBER || field->kind == TC_MODEL_BOOLEAN || field->kind == TC_MODEL_AGGREGATE;
}

static void put_fields(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int table, int depth);

/* The value on top, as a whole field or one element of it. */
static void put_value(lua_State *L, const struct place *at, uint32_t number)
{
    struct tc_replica *node = at->node;
    if (is_varint(at->field) && at->field->is_list) {
        tc_model_put_varint(L, node, get_number(L, at));
    } else if (is_varint(at->field)) {
        put_number(L, node, number, get_number(L, at));
    } else if (at->field->kind == TC_MODEL_BYTES) {
        if (lua_type(L, -1) != LUA_TSTRING)
            refuse(L, at, "a string");
        if (at->field->is_list || lua_rawlen(L, -1) > 0)
            put_delimited(L, node, number, to_slice(L, -1));
    } else if (at->field->kind == TC_MODEL_PART) {
        if (!lua_istable(L, -1))
            refuse(L, at, "a table");
        const size_t start = open_field(L, node, number);
        put_fields(L, node, at->field->type, lua_gettop(L), at->depth + 1);
        close_field(L, node, start);
    } else {
        struct tc_slice bytes = get_envelope(L, at);
        if (at->field->kind == TC_MODEL_SIGNATURES && bytes.len >= TC_SIGNATURE_SIZE) /* it ends the envelope */
            bytes = (struct tc_slice){bytes.data + bytes.len - TC_SIGNATURE_SIZE, TC_SIGNATURE_SIZE};
        put_delimited(L, node, number, bytes);
    }
}

static void put_list(lua_State *L, const struct place *at, uint32_t number)
{
    if (!lua_istable(L, -1))
        refuse(L, at, "a list");
    const lua_Unsigned count = lua_rawlen(L, -1);
    const size_t start = count > 0 && is_varint(at->field) ? open_field(L, at->node, number) : 0;
    tc_sandbox_charge(L, count);
    for (lua_Unsigned i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i);
        put_value(L, at, number);
        lua_pop(L, 1);
    }
    if (start > 0)
        close_field(L, at->node, start);
}

static void put_fields(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int table, int depth)
{
    assert(type);
    if (depth > DEPTH_MAX)
        luaL_error(L, "%s: nested more than %d deep", type->name, DEPTH_MAX);
    luaL_checkstack(L, 8, NULL);
    tc_sandbox_charge(L, type->field_count);
    for (uint32_t i = 0; i < type->field_count; i++) {
        const struct tc_model_field *field = &type->fields[i];
        const struct place at = {node, type, field, depth};
        const bool is_needed = field->type && !field->is_list && !field->is_optional;
        if (lua_getfield(L, table, field->name) != LUA_TNIL || is_needed)
            (field->is_list ? put_list : put_value)(L, &at, i + 1);
        lua_pop(L, 1);
    }
}

void tc_model_encode(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int index)
{
    put_fields(L, node, type, lua_absindex(L, index), 0);
}

/* Appends the envelope up to its signature, with the table's fields as the body, which `envelope` then points to. */
static void put_unsigned(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int table,
                         Wire__Envelope *envelope)
{
    envelope->type = (uint32_t)(type - node->model->types) + 1;
    put_number(L, node, TYPE, envelope->type);
    put_number(L, node, SENDER, envelope->sender);
    const size_t start = open_field(L, node, BODY);
    put_fields(L, node, type, table, 0);
    const size_t len = node->len - start;
    if (len > 0)
        close_field(L, node, start);
    else
        node->len -= 2;
    envelope->body = (ProtobufCBinaryData){len, node->bytes + node->len - len};
}

/* ---- decoding ---- */

struct decoder {
    struct tc_replica *node;
    bool verifies;
    uint32_t elements;
};

bool tc_model_take_varint(struct tc_slice *in, uint64_t *number)
{
    const int len = tc_varint_read(*in, 10, number);
    return len > 0 && (tc_slice_take(in, (size_t)len).data[len - 1] != 0 || len == 1);
}

/* Takes the next field if it has this number and wire type. Then *value is the varint, or the length of *content. */
static bool take_field(struct tc_slice *in, uint32_t number, int wire, uint64_t *value, struct tc_slice *content)
{
    struct tc_slice rest = *in;
    uint64_t key, found;
    if (!tc_model_take_varint(&rest, &key) || key != ((uint64_t)number << 3 | (uint64_t)wire) ||
        !tc_model_take_varint(&rest, &found) || (wire == DELIMITED && found > rest.len))
        return false;
    *value = found;
    *content = (struct tc_slice){rest.data, wire == DELIMITED ? found : 0};
    *in = (struct tc_slice){rest.data + content->len, rest.len - content->len};
    return true;
}

static int push_fields(lua_State *L, struct decoder *d, const struct tc_model_type *type, struct tc_slice in,
                       int depth);

/* `wanted` NULL: a message of any type. */
static int push_message(lua_State *L, struct decoder *d, const struct tc_model_type *wanted, struct tc_slice bytes,
                        int depth)
{
    const struct tc_model *model = d->node->model;
    struct tc_slice in = bytes, content[ENVELOPE_END] = {{NULL, 0}};
    uint64_t values[ENVELOPE_END] = {0};
    for (uint32_t number = TYPE; number < ENVELOPE_END; number++)
        (void)take_field(&in, number, number < BODY ? VARINT : DELIMITED, &values[number], &content[number]);
    const struct tc_model_type *type = values[TYPE] - 1 < model->type_count ? &model->types[values[TYPE] - 1] : NULL;
    if (in.len > 0 || !type || !type->is_message || (wanted && type != wanted) || values[SENDER] >= TC_NODES_MAX)
        return TC_EMALFORMED;
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    envelope.type = (uint32_t)values[TYPE];
    envelope.sender = (uint32_t)values[SENDER];
    envelope.body = tc_wire_binary(content[BODY]);
    envelope.signature = tc_wire_binary(content[SIGNATURE]);
    if (d->verifies && tc_wire_verify(&d->node->config.env, &envelope) != 0)
        return TC_ESIGNATURE;
    const int rc = push_fields(L, d, type, content[BODY], depth);
    if (rc != 0)
        return rc;
    tc_lua_set_text(L, "type", type->name);
    tc_lua_set_integer(L, "from", envelope.sender);
    lua_pushlstring(L, (const char *)bytes.data, bytes.len);
    lua_setfield(L, -2, "envelope");
    return 0;
}

static int push_number(lua_State *L, const struct tc_model_field *field, uint64_t value)
{
    if (field->kind == TC_MODEL_BOOLEAN)
        lua_pushboolean(L, value != 0);
    else
        lua_pushinteger(L, (lua_Integer)value);
    return value <= (field->kind == TC_MODEL_BOOLEAN ? 1 : (uint64_t)NUMBER_MAX) ? 0 : TC_EMALFORMED;
}

static int push_content(lua_State *L, struct decoder *d, const struct tc_model_field *field, struct tc_slice content,
                        int depth)
{
    if (field->kind == TC_MODEL_PART)
        return push_fields(L, d, field->type, content, depth + 1);
    if (field->kind == TC_MODEL_MESSAGE)
        return push_message(L, d, field->type, content, depth + 1);
    lua_pushlstring(L, content.len > 0 ? (const char *)content.data : "", content.len);
    return 0;
}

static int push_list(lua_State *L, struct decoder *d, const struct tc_model_field *field, uint32_t number,
                     struct tc_slice *in, int depth)
{
    struct tc_slice content;
    uint64_t value;
    lua_Integer count = 0;
    lua_newtable(L);
    while (take_field(in, number, DELIMITED, &value, &content)) {
        do {
            if (++d->elements > ELEMENTS_MAX || (is_varint(field) && !tc_model_take_varint(&content, &value)))
                return TC_EMALFORMED;
            const int rc = is_varint(field) ? push_number(L, field, value) : push_content(L, d, field, content, depth);
            if (rc != 0)
                return rc;
            lua_rawseti(L, -2, ++count);
        } while (is_varint(field) && content.len > 0);
    }
    return 0;
}

static int push_field(lua_State *L, struct decoder *d, const struct tc_model_field *field, uint32_t number,
                      struct tc_slice *in, int depth)
{
    struct tc_slice content = {NULL, 0};
    uint64_t value = 0;
    if (field->is_list)
        return push_list(L, d, field, number, in, depth);
    const bool is_there = take_field(in, number, is_varint(field) ? VARINT : DELIMITED, &value, &content);
    if (is_varint(field))
        return push_number(L, field, value);
    if (is_there || !field->type)
        return push_content(L, d, field, content, depth);
    lua_pushnil(L);
    return field->is_optional ? 0 : TC_EMALFORMED;
}

/* On the stack: the holder, the list of signers, that of signatures. Replaces each signer by its message. */
static int expand_aggregate(lua_State *L, struct decoder *d, const struct tc_model_type *type, int depth)
{
    struct tc_replica *node = d->node;
    const int signatures = lua_gettop(L), signers = signatures - 1, holder = signatures - 2;
    const lua_Unsigned count = lua_rawlen(L, signers);
    int rc = lua_rawlen(L, signatures) == count && count <= TC_REPLICAS_MAX ? 0 : TC_EMALFORMED;
    for (lua_Unsigned i = 1; rc == 0 && i <= count; i++) {
        Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
        const size_t start = node->len;
        lua_rawgeti(L, signers, (lua_Integer)i);
        lua_rawgeti(L, signatures, (lua_Integer)i);
        envelope.sender = lua_tointeger(L, -2) < TC_NODES_MAX ? (uint32_t)lua_tointeger(L, -2) : TC_NODES_MAX;
        put_unsigned(L, node, type, holder, &envelope);
        put_delimited(L, node, SIGNATURE, to_slice(L, -1));
        lua_pushlstring(L, (const char *)node->bytes + start, node->len - start);
        node->len = start;
        rc = push_message(L, d, type, to_slice(L, -1), depth + 1);
        if (rc == 0)
            lua_rawseti(L, signers, (lua_Integer)i);
        lua_settop(L, signatures);
    }
    return rc;
}

/* After an error the stack may have grown. */
static int push_fields(lua_State *L, struct decoder *d, const struct tc_model_type *type, struct tc_slice in, int depth)
{
    assert(type);
    d->elements += type->field_count;
    if (depth > DEPTH_MAX || d->elements > ELEMENTS_MAX)
        return TC_EMALFORMED;
    luaL_checkstack(L, 12, NULL);
    lua_createtable(L, 0, (int)type->field_count + (type->is_message ? 3 : 0));
    for (uint32_t i = 0; i < type->field_count; i++) {
        const struct tc_model_field *field = &type->fields[i];
        int rc = push_field(L, d, field, i + 1, &in, depth);
        if (rc == 0 && field->kind == TC_MODEL_SIGNATURES) { /* the last field, so the holder is complete */
            rc = expand_aggregate(L, d, field->type, depth);
            lua_pop(L, 1);
        }
        if (rc != 0)
            return rc;
        if (field->kind != TC_MODEL_AGGREGATE)
            lua_setfield(L, -2, field->name);
    }
    return in.len == 0 ? 0 : TC_EMALFORMED;
}

int tc_model_decode(lua_State *L, struct tc_replica *node, struct tc_slice envelope, bool verifies)
{
    struct decoder d = {.node = node, .verifies = verifies};
    const int top = lua_gettop(L), rc = push_message(L, &d, NULL, envelope, 0);
    tc_sandbox_charge(L, d.elements);
    if (rc != 0)
        lua_settop(L, top);
    return rc;
}

void tc_model_sign(lua_State *L, struct tc_replica *node, const struct tc_model_type *type, int index)
{
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    const size_t start = node->len;
    envelope.sender = node->config.id;
    put_unsigned(L, node, type, lua_absindex(L, index), &envelope);
    if (tc_wire_sign(&node->config.env, &envelope, &node->arena) != 0)
        luaL_error(L, "too much is signed in one call");
    put_delimited(L, node, SIGNATURE, tc_wire_slice(envelope.signature));
    tc_sandbox_charge(L, 100 + (node->len - start) / 16);
    lua_pushlstring(L, (const char *)node->bytes + start, node->len - start);
    node->len = start;
    if (lua_rawlen(L, -1) > TC_FRAME_MAX - TC_WIRE_LENGTH_SIZE || tc_model_decode(L, node, to_slice(L, -1), false) != 0)
        luaL_error(L, "%s: a message has at most 4 MiB and %d values, nested %d deep", type->name, ELEMENTS_MAX,
                   DEPTH_MAX);
    lua_remove(L, -2);
}
