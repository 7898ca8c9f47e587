/* Reads what the messages of a protocol file say: rows and fields. */
#include "protocol_link.h"
#include "proxy/base/names.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/described/names.h"

#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *tc_protocol_text(struct tc_reader *r, struct tc_protocol_file *file, const char *text)
{
    const struct tc_slice copy =
        tc_arena_copy(&file->texts, (struct tc_slice){(const uint8_t *)text, strlen(text) + 1});
    if (copy.data)
        return (const char *)copy.data;
    tc_read_fail(r, "", "the file holds too much text");
    return "";
}

struct tc_protocol_key tc_protocol_key(const struct tc_protocol_file *file, const char *key)
{
    struct tc_protocol_key full;
    snprintf(full.text, sizeof full.text, "%s%s", file->where, key);
    return full;
}

/* Pushes the members of a made table alone, without its list and `made`. */
static void push_members(lua_State *L, int table)
{
    lua_newtable(L);
    const int members = lua_gettop(L);
    lua_pushnil(L);
    while (lua_next(L, table)) {
        const bool is_member = lua_type(L, -2) == LUA_TSTRING && strcmp(lua_tostring(L, -2), "made") != 0;
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        if (is_member)
            lua_rawset(L, members);
        else
            lua_pop(L, 2);
    }
}

void tc_protocol_keys(struct tc_reader *r, int table, const char *path, const char *what, enum tc_api_scope scope)
{
    if (r->code)
        return;
    push_members(r->L, table);
    const int members = lua_gettop(r->L);
    tc_read_api_keys(r, members, path, what, scope);
    lua_settop(r->L, members - 1);
}

/* ---- paths ---- */

/* Whether the text begins with `word`, which then ends it or is followed by a dot. The rest is returned. */
static const char *skip_word(const char *text, const char *word)
{
    const size_t len = strlen(word);
    if (strncmp(text, word, len) != 0 || (text[len] && text[len] != '.'))
        return NULL;
    return text[len] ? text + len + 1 : text + len;
}

static const char *find_path_root(const struct tc_protocol_file *file, const char *text, struct tc_path *path)
{
    static const struct {
        const char *word;
        enum tc_path_root root;
    } roots[] = {{"frame", TC_PATH_HEAD}, {"prefix", TC_PATH_PREFIX}, {"path", TC_PATH_CALL}};
    const struct tc_description *d = &file->description;
    const char *rest;
    for (size_t i = 0; i < sizeof roots / sizeof *roots; i++) {
        const bool exists = roots[i].root == TC_PATH_HEAD ? d->head_codec != NULL || d->frame.open > 0
                            : roots[i].root == TC_PATH_PREFIX
                                ? d->prefix_type != NULL
                                : d->frame.kind == TC_FRAME_CALL || d->frame.kind == TC_FRAME_PIECE;
        if (exists && (rest = skip_word(text, roots[i].word))) {
            path->root = roots[i].root;
            return rest;
        }
    }
    for (uint8_t i = 0; i < d->layer_count; i++) {
        const ProtobufCMessageDescriptor *type = d->layers[i].type;
        const char *name = type ? type->name : i == 0 && d->layer_count > 1 ? "envelope" : NULL;
        if (name && (rest = skip_word(text, name)) && *rest) {
            path->root = TC_PATH_LAYER;
            path->layer = i;
            return rest;
        }
    }
    return text;
}

/* One name with an optional [3], [] or [signer]. Returns what follows, or NULL. */
static const char *read_step(struct tc_reader *r, struct tc_protocol_file *file, const char *text, struct tc_path *path)
{
    static const char by_place[] = "[signer]";
    struct tc_path_step *step = &path->steps[path->count++];
    char name[128];
    const size_t len = strcspn(text, ".[");
    if (len == 0 || len >= sizeof name)
        return NULL;
    snprintf(name, sizeof name, "%.*s", (int)len, text);
    *step = (struct tc_path_step){.name = tc_protocol_text(r, file, name)};
    text += len;
    step->has_element = *text == '[';
    if (strncmp(text, by_place, sizeof by_place - 1) == 0) {
        step->element = TC_PATH_EVERY;
        path->is_list = path->by_place = true;
        text += sizeof by_place - 1;
    } else if (*text == '[') {
        char *end;
        const unsigned long element = strtoul(text + 1, &end, 10);
        step->element = end == text + 1 ? TC_PATH_EVERY : (uint32_t)element - 1; /* lists begin with 1 */
        if (*end != ']' || (end != text + 1 && (element < 1 || element > TC_STATEMENTS_MAX)))
            return NULL;
        path->is_list |= step->element == TC_PATH_EVERY;
        text = end + 1;
    }
    return *text == '.' && text[1] ? text + 1 : *text ? NULL : text;
}

bool tc_protocol_path(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *text,
                      struct tc_path *path)
{
    *path = (struct tc_path){0};
    const char *at = find_path_root(file, text, path);
    while (at && *at && path->count < TC_PATH_STEPS_MAX)
        at = read_step(r, file, at, path);
    if (at && !*at && (path->count > 0 || path->root == TC_PATH_CALL))
        return true;
    const struct tc_protocol_key full = tc_protocol_key(file, key);
    tc_read_fail(r, full.text, "%s: expected a field like \"block.view\" or \"votes[].signer\", found \"%s\"",
                 full.text, text);
    return false;
}

/* ---- terms ---- */

void tc_protocol_term(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key,
                      struct tc_term *term)
{
    if (r->code)
        return;
    const int type = lua_getfield(r->L, table, key);
    if (type == LUA_TFUNCTION) {
        term->kind = TC_TERM_FUNCTION;
        term->function = tc_protocol_function(r, file, key);
        return;
    }
    if (type == LUA_TSTRING && strcmp(lua_tostring(r->L, -1), "of value") == 0)
        term->kind = TC_TERM_OF_VALUE;
    else if (type == LUA_TSTRING && strcmp(lua_tostring(r->L, -1), "of carrier") == 0)
        term->kind = TC_TERM_OF_CARRIER;
    else if (type == LUA_TSTRING)
        term->kind = tc_protocol_path(r, file, key, lua_tostring(r->L, -1), &term->path) ? TC_TERM_PATH : TC_TERM_NONE;
    else if (type != LUA_TNIL)
        tc_read_mistake(r, tc_protocol_key(file, key).text, "a field's name or a function", -1);
    lua_pop(r->L, 1);
}

/* ---- rows ---- */

/* The number of an enum's value with this name, or of a text of digits. */
static bool find_number(const struct tc_protocol_file *file, const char *key, uint64_t *number)
{
    const ProtobufCEnumDescriptor *names = file->type_names;
    const ProtobufCEnumValue *value = names ? protobuf_c_enum_descriptor_get_value_by_name(names, key) : NULL;
    char *end;
    if (value) {
        *number = (uint64_t)(int64_t)value->value;
        return true;
    }
    *number = strtoull(key, &end, 0);
    return *key >= '0' && *key <= '9' && !*end;
}

/* bitmap("bits", { order = "msb", as = "hex", word = 32 }) */
static void read_bitmap(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says)
{
    static const char *const keys[] = {"order", "as", "word"}, *const orders[] = {"lsb", "msb", "big"},
                             *const forms[] = {"bytes", "hex", "base64"};
    const struct tc_protocol_key path = tc_protocol_key(file, "signers");
    char made[16] = "";
    int order = 0, form = 0;
    uint64_t word = 0;
    tc_read_string(r, table, path.text, "made", made, sizeof made);
    if (strcmp(made, "bitmap") != 0 || lua_rawgeti(r->L, table, 1) != LUA_TSTRING || lua_rawlen(r->L, table) > 1) {
        tc_read_mistake(r, path.text, "a field, bitmap(\"field\") or bitmap(\"field\", { order = \"msb\" })", table);
        return;
    }
    if (tc_protocol_path(r, file, "signers", lua_tostring(r->L, -1), &says->signers) && says->signers.count == 0)
        tc_read_mistake(r, path.text, "a field of the message", -1);
    push_members(r->L, table);
    tc_read_keys(r, lua_gettop(r->L), path.text, "a bitmap", keys, sizeof keys / sizeof *keys);
    tc_read_choice(r, table, path.text, "order", orders, 3, &order);
    tc_read_choice(r, table, path.text, "as", forms, 3, &form);
    tc_read_integer(r, table, path.text, "word", 1, 64, &word);
    says->bitmap = (struct tc_bitmap){
        .order = TC_BITS_LSB + order, .in_text = form > 0, .in_hex = form == 1, .word_bits = (uint8_t)word};
}

static void read_signers(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says)
{
    char text[256];
    const int top = lua_gettop(r->L);
    if (!r->code && lua_getfield(r->L, table, "signers") == LUA_TTABLE)
        read_bitmap(r, file, top + 1, says);
    else if (tc_read_string(r, table, "says", "signers", text, sizeof text))
        tc_protocol_path(r, file, "signers", text, &says->signers);
    lua_settop(r->L, top);
}

void tc_protocol_null(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_value *null)
{
    struct tc_field_value value = {.type = TC_FIELD_BYTES};
    const int type = lua_getfield(r->L, table, "null");
    if (type == LUA_TSTRING)
        value.bytes.data = (const uint8_t *)lua_tolstring(r->L, -1, &value.bytes.len);
    else if (lua_isinteger(r->L, -1))
        value = (struct tc_field_value){.type = TC_FIELD_INT, .int_value = lua_tointeger(r->L, -1)};
    else if (type != LUA_TNIL)
        tc_read_mistake(r, tc_protocol_key(file, "null").text,
                        "the value that means nil, as a string or a whole number", -1);
    if (type != LUA_TNIL)
        tc_value_read(&value, null);
    lua_pop(r->L, 1);
}

/* The field that a script sets as m:with{ view = … }, if it is one of the message itself. */
static const char *find_own_field(const struct tc_term *term)
{
    return term->kind == TC_TERM_PATH && term->path.root == TC_PATH_MESSAGE && term->path.count == 1
               ? term->path.steps[0].name
               : NULL;
}

/* What messages of the row are called: the key, or the type's own name where the key is a number. */
static const char *find_row_name(const struct tc_saying *says)
{
    const ProtobufCMessageDescriptor *body = says->body;
    const char *dot = body ? strrchr(body->name, '.') : NULL;
    const bool is_number = says->key[strspn(says->key, "0123456789")] == '\0';
    return !body || !is_number ? says->key : dot ? dot + 1 : body->name;
}

static void fill_row(const struct tc_saying *says, struct tc_message_row *row)
{
    row->name = find_row_name(says);
    row->descriptor = says->type ? says->type : says->body;
    row->is_placed =
        says->sequence.kind && (says->value.kind == TC_TERM_PATH || says->value.kind == TC_TERM_OF_SIGNATURE);
    row->reads_value = says->value.kind != TC_TERM_NONE;
    row->is_signed = says->signing.given;
    row->is_aggregate = says->signing.is_aggregate;
    row->is_handshake = says->is_handshake;
    row->has_signers = says->signers.count > 0 || says->signing.into.is_list;
    if (tc_names_are_used(says)) /* the name must be written together with these */
        return;
    row->view_field = find_own_field(&says->view);
    row->sequence_field = find_own_field(&says->sequence);
    row->value_field = find_own_field(&says->value);
}

/* Whether the schema says that the type field is a number, which no name of a type can be taken for. */
static bool is_type_number(const struct tc_description *d)
{
    const ProtobufCFieldDescriptor *field = tc_protocol_last_field(&d->type.path);
    return field && (tc_fields_type_of(field) == TC_FIELD_UINT || tc_fields_type_of(field) == TC_FIELD_INT);
}

/* What the key stands for: a type of message, a remote method, or a value of the type field. */
static void find_meaning(struct tc_reader *r, struct tc_protocol_file *file, const char *key, struct tc_saying *says)
{
    const struct tc_description *d = &file->description;
    if (d->type.kind != TC_TERM_NONE) {
        says->has_number = find_number(file, key, &says->number);
        if (!says->has_number && !says->body && is_type_number(d) && !d->codec->describes_itself)
            says->type = d->codec->find(d->schema, key);
        const bool is_value = !is_type_number(d) && !file->type_names && d->type.path.root != TC_PATH_CALL;
        tc_protocol_named_row(r, file, lua_gettop(r->L), is_value, says);
        return;
    }
    if (d->codec->find)
        says->type = d->codec->find(d->schema, key);
    if (tc_protocol_named_row(r, file, lua_gettop(r->L), false, says))
        return;
    if (!says->type)
        says->call = tc_protocol_method(file, key);
    if (d->codec->describes_itself)
        tc_read_fail(r, key,
                     "says: these messages have no types of their own: say which field tells them apart, as in "
                     "type = \"kind\"");
    else if (!says->type && !says->call)
        tc_read_fail(r, key, "says: the schema has no message type '%s', or several that end so", key);
}

static void read_functions(struct tc_reader *r, struct tc_protocol_file *file, int table, enum tc_kind kind,
                           struct tc_saying *says)
{
    const int vote_for = tc_protocol_entry(r, file, table, "vote_for");
    says->vote_for = vote_for > 0 ? vote_for : file->vote_for;
    says->rebind = tc_protocol_entry(r, file, table, "rebind");
    if (says->rebind > 0 && kind != TC_KIND_OTHER)
        tc_read_fail(r, tc_protocol_key(file, "rebind").text,
                     "%srebind: expected it in an entry other { … }: what it signs makes no replica a traitor",
                     file->where);
}

/* A term that no other statement can give. */
static void read_own_term(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *key,
                          struct tc_term *term)
{
    const struct tc_protocol_key full = tc_protocol_key(file, key);
    tc_protocol_term(r, file, table, key, term);
    if (term->kind == TC_TERM_OF_VALUE || term->kind == TC_TERM_OF_CARRIER)
        tc_read_fail(r, full.text, "%s: expected a field's name or a function", full.text);
}

static bool read_flag(struct tc_reader *r, int table, const char *key)
{
    lua_getfield(r->L, table, key);
    const bool is_set = lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
    return is_set;
}

static void read_items(struct tc_reader *r, struct tc_protocol_file *file, int table, enum tc_kind kind,
                       struct tc_saying *says)
{
    says->is_answer = read_flag(r, table, "answer");
    says->is_hello = read_flag(r, table, "hello");
    says->is_handshake = read_flag(r, table, "handshake");
    tc_protocol_term(r, file, table, "view", &says->view);
    tc_protocol_term(r, file, table, "sequence", &says->sequence);
    tc_protocol_term(r, file, table, "epoch", &says->epoch);
    tc_protocol_term(r, file, table, "value", &says->value);
    tc_protocol_term(r, file, table, "signer", &says->signer);
    read_own_term(r, file, table, "phase", &says->phase);
    read_own_term(r, file, table, "parent", &says->parent);
    read_own_term(r, file, table, "when", &says->when);
    says->cost = tc_protocol_entry(r, file, table, "cost");
    says->null =
        kind == TC_KIND_VOTE || kind == TC_KIND_PROPOSE || kind == TC_KIND_CERTIFICATE ? file->null : says->null;
    tc_protocol_null(r, file, table, &says->null);
    read_signers(r, file, table, says);
    read_functions(r, file, table, kind, says);
    if (says->parent.kind != TC_TERM_NONE && kind != TC_KIND_PROPOSE && kind != TC_KIND_SYNC)
        tc_read_fail(r, tc_protocol_key(file, "parent").text,
                     "%sparent: expected it in an entry propose { … } or sync { … }", file->where);
    if (says->is_handshake && kind != TC_KIND_OTHER && kind != TC_KIND_SYNC)
        tc_read_fail(r, tc_protocol_key(file, "handshake").text,
                     "%shandshake: expected it in an entry other { … } or sync { … }: attacks do not see a handshake",
                     file->where);
    if (says->is_hello && kind != TC_KIND_OTHER)
        tc_read_fail(r, tc_protocol_key(file, "hello").text,
                     "%shello: expected it in an entry other { … }: attacks do not see a hello", file->where);
}

/* The first argument of vote("prepare", { … }). */
static enum tc_phase read_phase(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char path[sizeof file->where];
    snprintf(path, sizeof path, "%.*s", (int)strlen(file->where) - 1, file->where);
    const bool is_given = lua_rawgeti(r->L, table, 1) == LUA_TSTRING;
    const enum tc_phase phase = is_given ? tc_protocol_phase(r, file, path, lua_tostring(r->L, -1)) : TC_PHASE_NONE;
    lua_pop(r->L, 1);
    return phase;
}

/* The signature that all messages have does not belong to a statement inside them. */
static void read_row_signing(struct tc_reader *r, struct tc_protocol_file *file, int table,
                             const struct tc_protocol_inline *in, struct tc_saying *says)
{
    const bool is_inside = in || (says->type && file->description.type.kind != TC_TERM_NONE);
    if (!is_inside || (file->signing.into.root == TC_PATH_MESSAGE && !(in && in->is_same)))
        says->signing = file->signing;
    says->signing.is_common = true;
    tc_protocol_signing(r, file, table, &says->signing);
}

uint32_t tc_protocol_saying(struct tc_reader *r, struct tc_protocol_file *file, const char *key,
                            const struct tc_protocol_inline *in)
{
    struct tc_description *d = &file->description;
    char made[32] = "", body[256];
    const int table = lua_gettop(r->L);
    const bool is_made = lua_istable(r->L, table) && tc_read_string(r, table, "says", "made", made, sizeof made);
    const int kind = is_made ? tc_kind_parse(made) : -1;
    if (kind < 0)
        tc_read_mistake(r, key,
                        "request, propose, vote, certificate, new_view, view_change, checkpoint, reply, sync or "
                        "other { … }",
                        table);
    else if (d->says_count == TC_SAYS_MAX)
        tc_read_fail(r, "says", "says: expected at most %d entries, with those in `carries`", TC_SAYS_MAX);
    if (r->code)
        return 0;
    struct tc_saying *says = &d->says[d->says_count];
    *says = (struct tc_saying){
        .key = tc_protocol_text(r, file, key), .is_inline = in != NULL, .body = in ? in->type : NULL};
    tc_protocol_keys(r, table, "says", "an entry of says", TC_API_SAYING);
    if (tc_read_string(r, table, "says", "message", body, sizeof body) &&
        !(says->body = d->codec->find(d->schema, body)))
        tc_read_fail(r, key, "says: the schema has no message type '%s', or several that end so", body);
    if (!in)
        find_meaning(r, file, key, says);
    const enum tc_phase phase = read_phase(r, file, table);
    read_items(r, file, table, (enum tc_kind)kind, says);
    const uint32_t row = ++d->says_count;
    d->rows[row] = (struct tc_message_row){.wire_type = row, .kind = (enum tc_kind)kind, .phase = phase};
    if (!says->is_undecoded) {
        read_row_signing(r, file, table, in, says);
        tc_protocol_inner(r, file, table, says, &d->rows[row]);
        tc_protocol_resolve_row(r, file, says);
    }
    fill_row(says, &d->rows[row]);
    if (says->signing.is_aggregate && !says->signing.by_adapter && says->signers.count == 0)
        tc_read_fail(r, tc_protocol_key(file, "sign").text,
                     "sign: expected `signers` beside an aggregate of bls(…). A threshold signature needs an adapter");
    if (!r->code)
        tc_protocol_variants(r, file, table);
    tc_protocol_read_marks(r, file, table, row);
    return r->code ? 0 : row;
}

/* Pushes the index-th entry of the table at `says`, behind which its keys stand, and returns its key. */
static const char *push_entry(struct tc_reader *r, struct tc_protocol_file *file, int says, size_t index)
{
    lua_settop(r->L, says + 1);
    lua_rawgeti(r->L, says + 1, (lua_Integer)index + 1);
    lua_pushvalue(r->L, -1);
    lua_gettable(r->L, says);
    const char *key = lua_tostring(r->L, -2); /* a number, too: the copy is converted */
    snprintf(file->where, sizeof file->where, "says.%.200s.", key ? key : "");
    return key ? key : "";
}

void tc_protocol_says(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    uint32_t rows[TC_SAYS_MAX];
    d->rows[0] = (struct tc_message_row){.name = "other", .kind = TC_KIND_OTHER};
    tc_protocol_resolve_layers(r, file);
    if (!tc_read_table(r, table, "", "says", "a table like { Vote = vote(\"prepare\", { view = \"view\" }) }"))
        return;
    if (!d->codec)
        tc_read_fail(r, "says", "says: expected schema = … beside it, which says how messages are encoded");
    const int says = lua_gettop(r->L);
    const size_t count = tc_lua_keys(r->L, says);
    if (count > TC_SAYS_MAX)
        tc_read_fail(r, "says", "says: expected at most %d entries, found %zu", TC_SAYS_MAX, count);
    for (size_t i = 0; i < count && !r->code; i++)
        rows[i] = tc_protocol_saying(r, file, push_entry(r, file, says, i), NULL);
    for (size_t i = 0; i < count && !r->code; i++) { /* `carries` may name any row */
        (void)push_entry(r, file, says, i);
        tc_protocol_carries(r, file, lua_gettop(r->L), rows[i]);
    }
    file->where[0] = '\0';
    tc_protocol_check_names(r, d);
    lua_settop(r->L, says - 1);
}
