/* Reads `carries`: where statements stand inside the messages of a row. */
#include "protocol_read.h"
#include "proxy/base/names.h"
#include "proxy/wire/described/parts.h"

#include <stdio.h>
#include <string.h>

#define WHERE_MAX 180 /* bytes of the keys that lead to a row in `carries`; it also ends a table that holds itself */

/* An entry of `carries` that is being read. */
struct entry {
    uint32_t carrier; /* its first row */
    const char *key;  /* names the entry in errors, behind file->where */
    struct tc_path path;
};

/* The type of the messages at the end of the path; NULL: bytes, or not known. */
static const void *find_field_type(const struct tc_path *path)
{
    const ProtobufCFieldDescriptor *field = tc_protocol_last_field(path);
    return field && field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
}

static bool is_layer(const struct tc_description *d, const void *type)
{
    for (uint32_t i = 0; type && i < d->layer_count; i++)
        if (d->layers[i].type == type)
            return true;
    return false;
}

static bool has_typed_row(const struct tc_description *d, const void *type)
{
    for (uint32_t i = 0; type && i < d->says_count; i++)
        if (d->says[i].type == type)
            return true;
    return false;
}

/* A list on the way stands for all its elements, also without []. */
static void resolve_entry(struct tc_reader *r, struct tc_protocol_file *file, struct entry *e)
{
    const struct tc_description *d = &file->description;
    const struct tc_protocol_key full = tc_protocol_key(file, e->key);
    tc_protocol_resolve_path(r, file, e->key, &e->path, tc_protocol_row_type(d, &d->says[e->carrier - 1]));
    for (uint8_t i = 0; i < e->path.count; i++)
        if (!e->path.steps[i].has_element)
            e->path.steps[i].element = TC_PATH_EVERY;
    const ProtobufCFieldDescriptor *field = tc_protocol_last_field(&e->path);
    if (e->path.root == TC_PATH_CALL || (field && field->type != PROTOBUF_C_TYPE_MESSAGE &&
                                         field->type != PROTOBUF_C_TYPE_BYTES && field->type != PROTOBUF_C_TYPE_STRING))
        tc_read_fail(r, full.text, "%s: expected a field with messages or bytes", full.text);
}

/* Appends the entry to all rows of the carrier. */
static void add_entry(struct tc_reader *r, struct tc_protocol_file *file, const struct entry *e, uint32_t row)
{
    struct tc_saying *says = &file->description.says[e->carrier - 1];
    struct tc_carried **last = &says->carried;
    while (*last)
        last = &(*last)->next;
    if (r->code || !(*last = tc_arena_alloc(&file->texts, sizeof **last))) {
        tc_read_fail(r, "says", "the file holds too much text");
        return;
    }
    **last = (struct tc_carried){.path = e->path, .row = row};
    for (uint8_t i = 1; i < says->variant_count; i++)
        says[i].carried = says->carried;
}

/* A row that reads messages of another type than its own finds its fields there by their names. */
static void check_fields(struct tc_reader *r, struct tc_protocol_file *file, const struct entry *e,
                         const struct tc_saying *says)
{
    const struct tc_protocol_key full = tc_protocol_key(file, e->key);
    const void *type = find_field_type(&e->path);
    for (enum tc_item item = TC_ITEM_VIEW; type && item <= TC_ITEM_SIGNER; item++) {
        struct tc_term term = tc_described_term(says, item);
        if (term.kind == TC_TERM_PATH)
            tc_protocol_resolve_path(r, file, e->key, &term.path, type);
    }
    if (says->signing.given && says->signing.into.root != TC_PATH_MESSAGE)
        tc_read_fail(
            r, full.text,
            "%s: '%s' is signed in its envelope: write true if the field holds envelopes, else an entry of its own",
            full.text, says->key);
}

/* `row` 0: by `type`. Messages of a type that has a row are found without an entry. */
static void add_named(struct tc_reader *r, struct tc_protocol_file *file, const struct entry *e, uint32_t row)
{
    const struct tc_description *d = &file->description;
    const struct tc_protocol_key full = tc_protocol_key(file, e->key);
    const void *type = find_field_type(&e->path);
    const bool is_typed = d->type.kind != TC_TERM_NONE;
    const bool has_body = d->layer_count > 1 || d->layers[0].next.count > 0;
    if (is_layer(d, type) && has_body)
        row = 0;
    if (e->path.count == 0)
        tc_read_fail(r, full.text,
                     "%s: expected an entry of its own for the same message, like vote(\"commit\", { … })", full.text);
    else if (e->path.root == TC_PATH_MESSAGE &&
             (has_typed_row(d, type) || (row == 0 && is_layer(d, type) && !is_typed && !has_body)))
        return;
    else if (row > 0)
        check_fields(r, file, e, &d->says[row - 1]);
    else if (type && !is_layer(d, type))
        tc_read_fail(r, full.text, "%s: true is for whole messages, but this is a %s: give it an entry", full.text,
                     ((const ProtobufCMessageDescriptor *)type)->name);
    else if (!type && !d->codec->describes_itself && !d->layers[0].type)
        tc_read_fail(r, full.text, "%s: these bytes have no frame that tells their type: name their entry", full.text);
    add_entry(r, file, e, row);
}

static uint32_t find_row(const struct tc_description *d, const char *name)
{
    for (uint32_t row = 1; row <= d->says_count; row++)
        if (!d->says[row - 1].is_inline &&
            (strcmp(d->says[row - 1].key, name) == 0 || strcmp(d->rows[row].name, name) == 0))
            return row;
    return 0;
}

/* The row on top. It is called like its carrier and its field, or its kind. */
static void add_inline(struct tc_reader *r, struct tc_protocol_file *file, const struct entry *e)
{
    const struct tc_description *d = &file->description;
    const struct tc_protocol_key full = tc_protocol_key(file, e->key);
    const bool is_same = e->path.count == 0;
    const struct tc_protocol_inline in = {
        is_same ? tc_protocol_row_type(d, &d->says[e->carrier - 1]) : find_field_type(&e->path), is_same};
    const int table = lua_gettop(r->L);
    const size_t len = strlen(file->where);
    char name[TC_NAME_MAX], made[32] = "";
    tc_read_string(r, table, full.text, "made", made, sizeof made);
    snprintf(name, sizeof name, "%.31s.%.31s", d->rows[e->carrier].name,
             is_same ? made : e->path.steps[e->path.count - 1].name);
    if (strlen(full.text) > WHERE_MAX || !lua_checkstack(r->L, 2 * LUA_MINSTACK))
        tc_read_fail(r, full.text, "says: the entries in `carries` of %.*s are nested too deeply",
                     (int)strcspn(name, "."), name);
    else if (lua_getfield(r->L, table, "message") == LUA_TNIL && !in.type && !is_same &&
             tc_protocol_last_field(&e->path))
        tc_read_fail(r, full.text, "%s: expected message = \"…\" in the entry, the type of these bytes", full.text);
    lua_settop(r->L, table);
    if (r->code)
        return;
    snprintf(file->where, sizeof file->where, "%.*s.", WHERE_MAX, full.text);
    const uint32_t row = tc_protocol_saying(r, file, name, &in);
    tc_protocol_carries(r, file, table, row);
    file->where[len] = '\0';
    add_entry(r, file, e, row);
}

/* The value on top: true, the key of a row, a row, or a list of rows. */
static void read_value(struct tc_reader *r, struct tc_protocol_file *file, const struct entry *e)
{
    const struct tc_protocol_key full = tc_protocol_key(file, e->key);
    const int value = lua_gettop(r->L), type = lua_type(r->L, value);
    const uint32_t row = lua_isstring(r->L, value) ? find_row(&file->description, lua_tostring(r->L, value)) : 0;
    const bool is_list = type == LUA_TTABLE && lua_rawgeti(r->L, value, 1) == LUA_TTABLE;
    lua_settop(r->L, value);
    if (row > 0 || (type == LUA_TBOOLEAN && lua_toboolean(r->L, value)))
        add_named(r, file, e, row);
    else if (type != LUA_TTABLE)
        tc_read_mistake(r, full.text, "the key of an entry of `says`, an entry, or true", value);
    else if (!is_list)
        add_inline(r, file, e);
    for (lua_Integer i = 1; is_list && !r->code && lua_rawgeti(r->L, value, i) == LUA_TTABLE; i++) {
        add_inline(r, file, e);
        lua_settop(r->L, value);
    }
}

void tc_protocol_carries(struct tc_reader *r, struct tc_protocol_file *file, int table, uint32_t row)
{
    const int top = lua_gettop(r->L);
    const struct tc_protocol_key full = tc_protocol_key(file, "carries");
    const int type = r->code ? LUA_TNIL : lua_getfield(r->L, table, "carries");
    const size_t count = type == LUA_TTABLE ? tc_lua_keys(r->L, top + 1) : 0;
    for (size_t i = 1; type != LUA_TNIL && (i == 1 || i <= count) && !r->code; i++) {
        char key[160];
        struct entry e = {.carrier = row, .key = key};
        if (count == 0 && type == LUA_TTABLE)
            break;
        if (count == 0 || lua_rawgeti(r->L, top + 2, (lua_Integer)i) != LUA_TSTRING) {
            tc_read_mistake(r, full.text, "fields with their entries, like { [\"votes[]\"] = \"Vote\" }", top + 1);
            break;
        }
        const char *text = lua_tostring(r->L, -1);
        const bool is_same = strcmp(text, ".") == 0;
        snprintf(key, sizeof key, "carries%s%.140s", is_same ? "" : ".", is_same ? "" : text);
        if (!is_same && tc_protocol_path(r, file, key, text, &e.path))
            resolve_entry(r, file, &e);
        lua_rawget(r->L, top + 1);
        if (!r->code)
            read_value(r, file, &e);
        lua_settop(r->L, top + 2);
    }
    lua_settop(r->L, top);
}

/* ---- the short forms of `rules` ---- */

void tc_protocol_set_parent(struct tc_reader *r, struct tc_protocol_file *file, const char *key, int table)
{
    struct tc_description *d = &file->description;
    struct tc_term term = {0};
    tc_protocol_term(r, file, table, key, &term);
    for (uint32_t i = 0; i < d->says_count && (term.kind == TC_TERM_PATH || term.kind == TC_TERM_FUNCTION); i++) {
        struct tc_saying *says = &d->says[i];
        if (d->rows[i + 1].kind != TC_KIND_PROPOSE || says->is_inline || says->parent.kind != TC_TERM_NONE)
            continue;
        says->parent = term;
        if (term.kind == TC_TERM_PATH)
            tc_protocol_resolve_path(r, file, key, &says->parent.path, tc_protocol_row_type(d, says));
    }
}

static bool has_entry(const struct tc_saying *says, const struct tc_path *path)
{
    for (const struct tc_carried *c = says->carried; c; c = c->next) {
        bool is_same = c->path.count == path->count;
        for (uint8_t i = 0; is_same && i < path->count; i++)
            is_same = strcmp(c->path.steps[i].name, path->steps[i].name) == 0;
        if (is_same)
            return true;
    }
    return false;
}

void tc_protocol_set_carries(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *path,
                             enum tc_kind carrier, enum tc_kind carried)
{
    const struct tc_description *d = &file->description;
    const struct tc_protocol_key full = tc_protocol_key(file, key);
    struct tc_path parsed;
    uint32_t target = 0, last = 0, found = 0;
    for (uint32_t row = d->says_count; row > 0; row--)
        target = d->rows[row].kind == carried && !d->says[row - 1].is_inline ? row : target;
    if (r->code || !tc_protocol_path(r, file, key, path, &parsed))
        return;
    for (uint32_t row = 1; row <= d->says_count && target > 0; row++) {
        const struct tc_saying *says = &d->says[row - 1];
        struct entry e = {row, key, parsed};
        last = d->rows[row].kind == carrier ? row : last;
        if (last != row || tc_path_resolve(d, &e.path, tc_protocol_row_type(d, says)))
            continue;
        found++;
        resolve_entry(r, file, &e);
        if (!has_entry(says, &e.path))
            add_named(r, file, &e, target);
    }
    if (last == 0)
        tc_read_fail(r, full.text, "%s: expected an entry %s { … } in `says`", full.text,
                     tc_kind_name(target == 0 ? carried : carrier));
    else if (found == 0)
        resolve_entry(r, file, &(struct entry){last, key, parsed});
}
