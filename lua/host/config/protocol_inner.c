/* Reads a row's inner signatures, the names of its value, and what its signatures tell: "of signature", "of NAME". */
#include "protocol_read.h"
#include "proxy/base/words.h"
#include "proxy/wire/described/inner.h"
#include "proxy/wire/described/names.h"

#include <stdio.h>

static void fail_at(struct tc_reader *r, const struct tc_protocol_file *file, const char *key, const char *expected)
{
    const struct tc_protocol_key full = tc_protocol_key(file, key);
    tc_read_fail(r, full.text, "%s: expected %s", full.text, expected);
}

static void *allocate(struct tc_reader *r, struct tc_protocol_file *file, size_t size)
{
    void *made = tc_arena_zalloc(&file->texts, size);
    if (!made)
        tc_read_fail(r, "", "the file holds too much text");
    return made;
}

/* ---- names of values ---- */

uint8_t tc_protocol_find_name(const struct tc_description *d, const char *name)
{
    for (uint8_t i = 0; i < TC_VALUE_NAMES_MAX && d->value_names[i]; i++)
        if (strcmp(d->value_names[i], name) == 0)
            return (uint8_t)(i + 1);
    return 0;
}

/* As tc_protocol_find_name. A vote may be read before the proposal that defines its name. */
static uint8_t add_name(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *name)
{
    struct tc_description *d = &file->description;
    for (size_t i = 0; i < TC_VALUE_NAMES_MAX && tc_protocol_find_name(d, name) == 0; i++)
        if (!d->value_names[i])
            d->value_names[i] = tc_protocol_text(r, file, name);
    if (tc_protocol_find_name(d, name) == 0)
        fail_at(r, file, key, "at most 3 different names of values in a protocol");
    return tc_protocol_find_name(d, name);
}

static struct tc_naming read_named(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_naming named = {0};
    if (lua_getfield(r->L, table, "named") == LUA_TSTRING)
        named.name = add_name(r, file, "named", lua_tostring(r->L, -1));
    else
        named.function = tc_protocol_entry(r, file, table, "named");
    lua_pop(r->L, 1);
    return named;
}

static void read_names(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says)
{
    if (!tc_read_table(r, table, "says", "names", "a table like { header = \"field\" }"))
        return;
    const int names = lua_gettop(r->L);
    const size_t count = tc_lua_keys(r->L, names), len = strlen(file->where);
    struct tc_term *terms = allocate(r, file, TC_VALUE_NAMES_MAX * sizeof *terms);
    says->names = terms;
    if (lua_rawlen(r->L, names) > 0)
        fail_at(r, file, "names", "a table like { header = \"field\" }, found a list");
    snprintf(file->where + len, sizeof file->where - len, "names.");
    for (size_t i = 1; !r->code && i <= count; i++, lua_settop(r->L, names + 1)) {
        const char *key = lua_rawgeti(r->L, names + 1, (lua_Integer)i) == LUA_TSTRING ? lua_tostring(r->L, -1) : "";
        const uint8_t name = add_name(r, file, key, key);
        if (name == 0)
            break;
        tc_protocol_term(r, file, names, key, &terms[name - 1]);
        tc_protocol_resolve_path(r, file, key, &terms[name - 1].path, tc_protocol_row_type(&file->description, says));
    }
    file->where[len] = '\0';
}

void tc_protocol_check_names(struct tc_reader *r, const struct tc_description *d)
{
    for (size_t name = 0; name < TC_VALUE_NAMES_MAX && d->value_names[name]; name++) {
        bool is_defined = false;
        for (uint32_t i = 0; i < d->says_count; i++)
            is_defined |= d->says[i].names && d->says[i].names[name].kind != TC_TERM_NONE;
        if (!is_defined)
            tc_read_fail(r, "says", "named: expected a key of `names` in an entry propose { … }, found \"%s\"",
                         d->value_names[name]);
    }
}

/* ---- inner signatures ---- */

/* The table is on top. */
static void read_inner(struct tc_reader *r, struct tc_protocol_file *file, const void *type, struct tc_inner *inner)
{
    static const char *const makers[] = {"signer", "any"};
    const int table = lua_gettop(r->L);
    int by = 0;
    tc_protocol_keys(r, table, "inner", "an inner signature", TC_API_SIGN);
    tc_read_choice(r, table, "inner", "by", makers, 2, &by);
    inner->is_by_any = by == 1;
    inner->read = tc_protocol_entry(r, file, table, "read");
    inner->write = tc_protocol_entry(r, file, table, "write");
    inner->named = read_named(r, file, table);
    const bool has_field = lua_getfield(r->L, table, "into") != LUA_TNIL;
    if (has_field ? inner->read || inner->write : !inner->read || !inner->write)
        fail_at(r, file, "into", "either this field, or the functions `read` and `write`");
    tc_protocol_read_signing(r, file, table, has_field, &inner->signing);
    if (inner->signing.into.is_list)
        fail_at(r, file, "into", "one signature; a list of them is a certificate in `carries`");
    if (r->code)
        return;
    tc_protocol_resolve_path(r, file, "over", &inner->signing.over.path, type);
    tc_protocol_resolve_path(r, file, "into", &inner->signing.into, type);
    tc_protocol_resolve_path(r, file, "into", &inner->signing.into_s, type);
}

int tc_protocol_find_inner(const struct tc_message_row *row, const char *name)
{
    return TC_FIND_WORD(row->inner_names, row->inner_count, name);
}

static void read_inner_list(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says,
                            struct tc_message_row *row)
{
    static const char expected[] =
        "a list of 1 to 4 signatures with different names, like { ed25519 { name = \"seal\", … } }";
    if (!tc_read_table(r, table, "says", "inner", expected))
        return;
    const int list = lua_gettop(r->L);
    const size_t count = lua_rawlen(r->L, list), len = strlen(file->where);
    if (count == 0 || count > TC_INNER_MAX)
        fail_at(r, file, "inner", expected);
    struct tc_inner *inner = r->code ? NULL : allocate(r, file, count * sizeof *inner);
    says->inner = inner;
    for (size_t i = 0; inner && !r->code && i < count; i++, lua_settop(r->L, list)) {
        char name[TC_NAME_MAX];
        if (lua_rawgeti(r->L, list, (lua_Integer)i + 1) != LUA_TTABLE ||
            !tc_read_string(r, list + 1, "inner", "name", name, sizeof name)) {
            fail_at(r, file, "inner", expected);
            return;
        }
        const int namesake = tc_protocol_find_inner(row, name);
        if (namesake >= 0 && !inner[namesake].read)
            fail_at(r, file, "inner", expected);
        row->inner_names[row->inner_count++] = tc_protocol_text(r, file, name);
        snprintf(file->where + len, sizeof file->where - len, "inner.%s.", name);
        read_inner(r, file, tc_protocol_row_type(&file->description, says), &inner[i]);
        file->where[len] = '\0';
    }
}

/* ---- what signatures tell ---- */

/* The word of a path like "of seal"; "": it is a field. */
static const char *find_source(const struct tc_path *path)
{
    return path->count == 1 && strncmp(path->steps[0].name, "of ", 3) == 0 ? path->steps[0].name + 3 : "";
}

static void read_sources(struct tc_reader *r, const struct tc_protocol_file *file, struct tc_saying *says,
                         const struct tc_message_row *row)
{
    const struct tc_term of_signature = {.kind = TC_TERM_OF_SIGNATURE};
    if (strcmp(find_source(&says->signer.path), "signature") == 0) {
        says->signer = of_signature;
        if (!says->signing.given || says->signing.into.is_list)
            fail_at(r, file, "signer", "`sign` with one signature beside \"of signature\"");
    }
    if (strcmp(find_source(&says->signers), "signature") == 0) {
        says->signers = (struct tc_path){0};
        says->recovers_signers = true;
        if (!says->signing.into.is_list || says->signing.into.by_place || says->bitmap.order != TC_BITS_NONE)
            fail_at(r, file, "signers", "`sign` with a list like into = \"seals[]\" beside \"of signature\"");
    }
    if (!find_source(&says->value.path)[0])
        return;
    const int index = tc_protocol_find_inner(row, find_source(&says->value.path));
    if (index < 0 || says->inner[index].read || says->inner[index].signing.over.kind != TC_TERM_FUNCTION)
        fail_at(r, file, "value", "\"of NAME\" for an inner signature that has `into` and a function `over`");
    else if (says->signer.kind == TC_TERM_NONE && file->description.sender.kind == TC_TERM_NONE)
        fail_at(r, file, "value", "`signer` or `sender` beside a value that a signature tells");
    says->value = of_signature;
    says->value_inner = (uint8_t)index;
}

void tc_protocol_inner(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_saying *says,
                       struct tc_message_row *row)
{
    const int top = lua_gettop(r->L);
    says->named = read_named(r, file, table);
    read_names(r, file, table, says);
    read_inner_list(r, file, table, says, row);
    lua_settop(r->L, top);
    if (r->code)
        return;
    read_sources(r, file, says, row);
    if (says->names && (row->kind != TC_KIND_PROPOSE || tc_names_are_used(says)))
        fail_at(r, file, "names", "it in an entry propose { … } without `named`");
    if (tc_naming_is_given(says->named) && says->value.kind != TC_TERM_PATH && says->value.kind != TC_TERM_FUNCTION)
        fail_at(r, file, "named", "a field or a function as `value` beside it");
}
