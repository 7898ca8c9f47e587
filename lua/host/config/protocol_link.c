#include "protocol_link.h"

#include "proxy/base/words.h"
#include "proxy/wire/described/named.h"
#include "proxy/wire/link/layer.h"
#include "proxy/wire/schema/compression.h"
#include "proxy/wire/schema/msgpack_codec.h"

#include <stdio.h>
#include <stdlib.h>

#define CODES_MAX 65535 /* of one capability */

static const struct preset {
    const char *made;
    const char *layers[TC_LINK_LAYERS_MAX];
} presets[] = {
    {"rlpx", {"rlpx", "devp2p"}},
    {"libp2p", {"multistream", "noise", "multistream", "yamux", "gossipsub"}},
    {"stack", {NULL}},
};

/* ---- layers ---- */

static bool has_layer(const struct tc_link *link, const char *name)
{
    for (size_t i = 0; i < link->layer_count; i++)
        if (strcmp(link->layers[i]->name, name) == 0)
            return true;
    return false;
}

static const struct tc_layer_class *find_layer(struct tc_reader *r, const char *name)
{
    const struct tc_layer_class *class;
    char names[256] = "";
    for (size_t i = 0; (class = tc_link_layer_at(i)); i++) {
        if (class->role == TC_LAYER_COMPRESSION)
            continue;
        if (strcmp(class->name, name) == 0)
            return class;
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s, ", class->name);
    }
    tc_read_fail(r, "link", "link: unknown layer \"%s\"; there are %s%s", name, names, tc_compression_names);
    return NULL;
}

static void add_layer(struct tc_reader *r, struct tc_link *link, const char *name)
{
    const struct tc_layer_class *class = find_layer(r, name);
    const char *below = link->layer_count > 0 ? link->layers[link->layer_count - 1]->name : "tcp";
    if (!class)
        return;
    if (class->below && !tc_list_has(class->below, below))
        tc_read_fail(r, "link", "link: \"%s\" cannot follow %s; it runs on: %s", name, below, class->below);
    else if (class->key_kinds && tc_link_security(link))
        tc_read_fail(r, "link", "link: expected one layer of security, found a second one, \"%s\"", name);
    else if (class == &tc_tls_layer)
        link->needs_tls = true;
    else
        link->layers[link->layer_count++] = class;
}

/* Returns the kind of link above the layers. */
static const char *add_layers(struct tc_reader *r, struct tc_link *link, const char *const *names)
{
    const char *rest = "tcp";
    for (size_t i = 0; names[i] && !r->code; i++) {
        const bool is_http = tc_list_has("http, grpc, websocket", names[i]);
        link->compression = tc_compression_find(names[i]);
        if ((is_http || link->compression) && names[i + 1])
            tc_read_fail(r, "link", "link: expected \"%s\" as the last layer", names[i]);
        else if (is_http && link->layer_count > 0)
            tc_read_fail(r, "link", "link: \"%s\" runs only on tcp and tls", names[i]);
        else if (is_http)
            rest = names[i];
        else if (!link->compression)
            add_layer(r, link, names[i]);
    }
    if (link->layer_count > 0 && link->layers[link->layer_count - 1]->role == TC_LAYER_NEGOTIATION)
        tc_read_fail(r, "link", "link: a negotiation needs the layer that it chooses after it");
    return rest;
}

/* ---- options ---- */

/* Reads an entry; its value is on top of the stack. */
typedef void entry_fn(struct tc_reader *r, struct tc_protocol_file *file, struct tc_link *link, const char *key);

static void read_entries(struct tc_reader *r, struct tc_protocol_file *file, struct tc_link *link, entry_fn *read)
{
    const int table = lua_gettop(r->L);
    const size_t count = tc_lua_keys(r->L, table);
    for (size_t i = 1; i <= count && !r->code; i++) {
        const bool is_text = lua_rawgeti(r->L, table + 1, (lua_Integer)i) == LUA_TSTRING;
        lua_pushvalue(r->L, -1);
        lua_gettable(r->L, table);
        read(r, file, link, is_text ? lua_tostring(r->L, -2) : "");
        lua_settop(r->L, table + 1);
    }
    lua_settop(r->L, table - 1);
}

/* istanbul = 22, or ["eth/68"] = 17 */
static void read_capability(struct tc_reader *r, struct tc_protocol_file *file, struct tc_link *link, const char *key)
{
    struct tc_link_capability capability = {0};
    const size_t len = strcspn(key, "/");
    const lua_Integer codes = lua_isinteger(r->L, -1) ? lua_tointeger(r->L, -1) : -1;
    char *end = NULL;
    const unsigned long version = key[len] ? strtoul(key + len + 1, &end, 10) : 0;
    if (len == 0 || len >= sizeof capability.name || codes < 0 || codes > CODES_MAX ||
        (end && (*end || version == 0 || version > UINT32_MAX)))
        tc_read_fail(r, "link.capabilities",
                     "link.capabilities: expected names with their numbers of codes, as in { istanbul = 22, "
                     "[\"eth/68\"] = 17 }; the entry \"%s\" is none",
                     key);
    else if (link->capability_count == TC_LINK_CAPABILITIES_MAX)
        tc_read_fail(r, "link.capabilities", "link.capabilities: expected at most %d", TC_LINK_CAPABILITIES_MAX);
    if (r->code)
        return;
    memcpy(capability.name, key, len);
    capability.version = (uint32_t)version;
    capability.codes = (uint32_t)codes;
    link->capabilities[link->capability_count++] = capability;
}

/* ["istanbul/17"] = "Message", or true */
static void read_type(struct tc_reader *r, struct tc_protocol_file *file, struct tc_link *link, const char *key)
{
    struct tc_description *d = &file->description;
    const char *name = lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : NULL;
    const void *type = name && d->codec && !d->codec->describes_itself ? d->codec->find(d->schema, name) : NULL;
    if (!d->codec)
        tc_read_fail(r, "link.types", "link.types: expected schema = … beside it, which says how messages are encoded");
    else if (!key[0] || (!name && !(lua_isboolean(r->L, -1) && lua_toboolean(r->L, -1))))
        tc_read_fail(r, "link.types", "link.types: expected entries like [\"NAME\"] = \"Type\" or [\"NAME\"] = true");
    else if (name && d->codec->describes_itself)
        tc_read_fail(r, "link.types", "link.types: this schema has no named types; write [\"%s\"] = true", key);
    else if (name && !type)
        tc_read_fail(r, "link.types", "link.types: the schema has no message type '%s', or several that end so", name);
    else if (d->named_count == TC_TYPED_MESSAGES_MAX)
        tc_read_fail(r, "link.types", "link.types: expected at most %d entries", TC_TYPED_MESSAGES_MAX);
    else
        d->named[d->named_count++] = (struct tc_typed_message){.key = tc_protocol_text(r, file, key), .type = type};
}

static void check_options(struct tc_reader *r, const struct tc_link *link, int table)
{
    static const struct {
        const char *key, *layer;
    } options[] = {{"preamble", "rlpx"},      {"capabilities", "devp2p"}, {"message_id", "gossipsub"},
                   {"keep_ids", "gossipsub"}, {"pubsub", "gossipsub"},    {"length_bytes", "yamux"}};
    tc_protocol_keys(r, table, "link", "link", TC_API_STACK);
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        if (lua_getfield(r->L, table, options[i].key) != LUA_TNIL && !has_layer(link, options[i].layer))
            tc_read_fail(r, "link", "link.%s: this is an option of the layer \"%s\", which the link does not have",
                         options[i].key, options[i].layer);
        lua_pop(r->L, 1);
    }
}

static void read_options(struct tc_reader *r, struct tc_protocol_file *file, struct tc_link *link, int table)
{
    static const char *const ids[] = {[TC_MESSAGE_ID_ORIGIN] = "origin", [TC_MESSAGE_ID_CONTENT] = "content"};
    uint64_t preamble = 0, length_bytes = 0;
    int id = TC_MESSAGE_ID_ORIGIN;
    char format[32];
    check_options(r, link, table);
    tc_read_integer(r, table, "link", "preamble", 0, TC_LINK_PREAMBLE_MAX, &preamble);
    link->preamble = (uint32_t)preamble;
    tc_read_integer(r, table, "link", "length_bytes", 1, 8, &length_bytes);
    link->length_bytes = (uint8_t)length_bytes;
    tc_read_choice(r, table, "link", "message_id", ids, 2, &id);
    link->message_id = (enum tc_message_id)id;
    tc_read_string(r, table, "link", "pubsub", link->pubsub, sizeof link->pubsub);
    link->keeps_ids = tc_read_flag(r, table, "keep_ids", "link.keep_ids", "true or false");
    if (tc_read_string(r, table, "link", "compression", format, sizeof format) &&
        !(link->compression = tc_compression_find(format)))
        tc_read_fail(r, "link.compression", "link.compression: expected %s, found \"%s\"", tc_compression_names,
                     format);
    if (tc_read_table(r, table, "link", "capabilities", "a table like { istanbul = 22 }"))
        read_entries(r, file, link, read_capability);
    if (tc_read_table(r, table, "link", "types", "a table like { [\"/ibft/0.2\"] = \"Message\" }"))
        read_entries(r, file, link, read_type);
}

/* ---- the link ---- */

static void apply_link(struct tc_reader *r, struct tc_description *d, struct tc_link *link)
{
    d->link = link;
    d->transport = link->layer_count > 0 ? &tc_link_transport : NULL;
    d->gossips |= has_layer(link, "gossipsub");
    d->may_prefer_udp = has_layer(link, "multistream");
    if (!tc_link_has_names(link)) {
        if (d->named_count > 0)
            tc_read_fail(r, "link.types", "link.types: these layers give messages no names; use `frame` and `message`");
        if (link->compression) /* only `frame` knows where a message ends */
            d->compression = link->compression;
        return;
    }
    d->frame.kind = TC_FRAME_PIECE;
    if (link->compression)
        link->layers[link->layer_count++] = &tc_compression_layer;
    _Static_assert(TC_TYPED_MESSAGES_MAX <= TC_LINK_STREAMS_MAX, "each entry of `types` may name a stream");
    for (uint32_t i = 0; i < d->named_count; i++)
        link->streams[link->stream_count++] = d->named[i].key;
    if (d->codec && d->named_count == 0)
        d->named[d->named_count++].key = "*";
    if (!d->codec) /* nothing is decoded, but names may have rows */
        d->codec = &tc_msgpack_codec;
}

const char *tc_protocol_stack(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *made)
{
    const struct preset *preset = NULL;
    const char *names[TC_LINK_LAYERS_MAX] = {NULL};
    for (size_t i = 0; i < sizeof presets / sizeof *presets; i++)
        if (strcmp(presets[i].made, made) == 0)
            preset = &presets[i];
    if (!preset)
        return made;
    struct tc_link *link = tc_arena_zalloc(&file->texts, sizeof *link);
    const size_t count = lua_rawlen(r->L, table);
    if (!link)
        tc_read_fail(r, "link", "link: out of memory");
    else if ((count > 0) == (preset->layers[0] != NULL) || count >= TC_LINK_LAYERS_MAX)
        tc_read_fail(r, "link", "link: expected 1 to %d layers in stack { \"noise\", … }, and only there",
                     TC_LINK_LAYERS_MAX - 1);
    for (size_t i = 0; i < count && !r->code; i++) {
        if (lua_rawgeti(r->L, table, (lua_Integer)i + 1) == LUA_TSTRING)
            names[i] = tc_protocol_text(r, file, lua_tostring(r->L, -1));
        else
            tc_read_mistake(r, "link", "the name of a layer", lua_gettop(r->L));
        lua_pop(r->L, 1);
    }
    if (!link || r->code)
        return "tcp";
    link->name = preset->made;
    const char *rest = add_layers(r, link, count > 0 ? names : preset->layers);
    read_options(r, file, link, table);
    apply_link(r, &file->description, link);
    return rest;
}

void tc_protocol_link_types(struct tc_reader *r, struct tc_protocol_file *file)
{
    struct tc_description *d = &file->description;
    const void *common = d->named[0].type;
    if (r->code || d->named_count == 0 || d->layers[0].type || d->codec->describes_itself)
        return;
    for (uint32_t i = 0; i < d->named_count; i++) {
        if (!d->named[i].type)
            tc_read_fail(r, "link", "link: expected the type of the messages \"%s\", in `types` or in `message`",
                         d->named[i].key);
        if (d->named[i].type != common)
            common = NULL;
    }
    d->layers[0].type = common;
}

/* Whether the entry has only its kind, as sync { } has. */
static bool is_bare(lua_State *L, int table)
{
    const size_t count = tc_lua_keys(L, table);
    lua_pop(L, 1);
    return count == 1;
}

bool tc_protocol_named_row(struct tc_reader *r, const struct tc_protocol_file *file, int table, bool is_value,
                           struct tc_saying *says)
{
    const struct tc_description *d = &file->description;
    if (d->frame.kind != TC_FRAME_PIECE || says->type || says->has_number)
        return false;
    const struct tc_typed_message *typed = tc_named_find_type(d, tc_slice_of(says->key));
    const bool is_listed_name = typed && strcmp(typed->key, says->key) == 0;
    const bool is_like_name = strpbrk(says->key, "/*") != NULL;
    says->is_undecoded = !is_listed_name && is_bare(r->L, table) && (is_like_name || !is_value);
    says->is_named = says->is_undecoded || is_listed_name || (typed && is_like_name && !is_value);
    if (!says->is_named && is_like_name && !is_value)
        tc_read_fail(r, says->key,
                     "says: the entry \"%s\" reads fields, so its name needs a type in `types` of the link", says->key);
    return says->is_named;
}
