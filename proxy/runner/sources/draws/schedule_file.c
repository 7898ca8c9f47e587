/* Writes schedules as Lua, and reads them again. A fault is written as lua/hunt/text.lua shows it in a run's note. */
#include "schedule.h"

#include "lua/host/api/frame.h"
#include "lua/host/api/plain.h"
#include "proxy/base/clean.h"
#include "reports/json.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* ---- writing ---- */

static void write_byte(uint8_t byte, struct tc_buf *out)
{
    if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\')
        tc_buf_format(out, "\\x%02x", byte);
    else
        tc_buf_bytes(out, (const char *)&byte, 1);
}

/* `value` is a string or an array of bytes. */
static void write_string(const json_t *value, struct tc_buf *out)
{
    tc_buf_add(out, "\"");
    for (size_t i = 0; i < json_string_length(value); i++)
        write_byte((uint8_t)json_string_value(value)[i], out);
    for (size_t i = 0; i < json_array_size(value); i++)
        write_byte((uint8_t)json_integer_value(json_array_get(value, i)), out);
    tc_buf_add(out, "\"");
}

static void write_integer(int64_t number, struct tc_buf *out)
{
    if (number == INT64_MIN) /* Lua would read its digits as a float */
        tc_buf_add(out, "math.mininteger");
    else
        tc_buf_format(out, "%" PRId64, number);
}

static void write_real(double number, struct tc_buf *out)
{
    char text[32];
    snprintf(text, sizeof text, "%.14g", number);
    if (strtod(text, NULL) != number)
        snprintf(text, sizeof text, "%.17g", number);
    tc_buf_add(out, text);
    if (!strpbrk(text, ".e"))
        tc_buf_add(out, ".0");
}

/* The Lua for an encoded constant; NULL if the value is none. */
static const char *find_constant(const json_t *value)
{
    static const char *const constants[][2] = {
        {"nil", "NIL"}, {"nan", "0/0"}, {"infinity", "1/0"}, {"-infinity", "-1/0"}};
    for (size_t i = 0; i < sizeof constants / sizeof *constants; i++)
        if (tc_json_is(value, "_constant", constants[i][0]))
            return constants[i][1];
    return NULL;
}

/* Keys are written in this order: the actor, the messages, the change, the time. Others stand in the place of "". */
static size_t rank_key(const char *key)
{
    static const char *const order[] = {"by", "node",  "kind",  "phase", "type", "from", "to",    "except", "field",
                                        "",   "share", "count", "slots", "at",   "wait", "lasts", "ends",   "seed"};
    size_t rank_of_others = 0;
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        if (strcmp(key, order[i]) == 0)
            return i;
        if (!order[i][0])
            rank_of_others = i;
    }
    return rank_of_others;
}

static int compare_keys(const void *one, const void *other)
{
    const char *a = *(const char *const *)one, *b = *(const char *const *)other;
    const int difference = (int)rank_key(a) - (int)rank_key(b);
    return difference ? difference : strcmp(a, b);
}

static bool is_plain_name(const char *key)
{
    static const char *const reserved[] = {"and",      "break",  "do",   "else", "elseif", "end",  "false", "for",
                                           "function", "goto",   "if",   "in",   "local",  "nil",  "not",   "or",
                                           "repeat",   "return", "then", "true", "until",  "while"};
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (strcmp(key, reserved[i]) == 0)
            return false;
    return key[0] && strspn(key, "abcdefghijklmnopqrstuvwxyz_") == strlen(key);
}

static void write_key(const char *key, struct tc_buf *out)
{
    if (is_plain_name(key)) {
        tc_buf_format(out, "%s = ", key);
        return;
    }
    tc_buf_add(out, "[");
    tc_buf_lua(out, key);
    tc_buf_add(out, "] = ");
}

static void write_table(const json_t *table, struct tc_buf *out)
{
    const json_t *items = json_is_array(table) ? table : json_object_get(table, "_items");
    const char **keys = (const char **)calloc(json_object_size(table) + 1, sizeof *keys);
    size_t key_count = 0, written = 0;
    if (!keys) {
        out->failed = true;
        return;
    }
    for (void *at = json_object_iter((json_t *)table); at; at = json_object_iter_next((json_t *)table, at))
        if (json_object_iter_key(at)[0] != '_')
            keys[key_count++] = json_object_iter_key(at);
    qsort((void *)keys, key_count, sizeof *keys, compare_keys);
    for (size_t i = 0; i < json_array_size(items); i++, written++) {
        tc_buf_add(out, written ? ", " : "{ ");
        tc_schedule_write_value(json_array_get(items, i), out);
    }
    for (size_t i = 0; i < key_count; i++, written++) {
        tc_buf_add(out, written ? ", " : "{ ");
        write_key(keys[i], out);
        tc_schedule_write_value(json_object_get(table, keys[i]), out);
    }
    tc_buf_add(out, written ? " }" : "{}");
    free((void *)keys);
}

void tc_schedule_write_value(const json_t *value, struct tc_buf *out)
{
    if (json_is_string(value))
        write_string(value, out);
    else if (json_is_integer(value))
        write_integer(json_integer_value(value), out);
    else if (json_is_real(value))
        write_real(json_real_value(value), out);
    else if (json_is_boolean(value))
        tc_buf_add(out, json_is_true(value) ? "true" : "false");
    else if (json_object_get(value, "_bytes"))
        write_string(json_object_get(value, "_bytes"), out);
    else if (find_constant(value))
        tc_buf_add(out, find_constant(value));
    else
        write_table(value, out);
}

void tc_schedule_write_lines(const json_t *faults, const char *indent, struct tc_buf *out)
{
    for (size_t i = 0; i < json_array_size(faults); i++) {
        tc_buf_add(out, indent);
        tc_schedule_write_value(json_array_get(faults, i), out);
        tc_buf_add(out, ",\n");
    }
}

void tc_schedule_write(const struct tc_schedule_file *file, struct tc_buf *out)
{
    tc_buf_add(out, "return schedule ");
    tc_buf_lua(out, file->name);
    tc_buf_add(out, " {\n  summary = ");
    tc_buf_lua(out, file->summary);
    tc_buf_add(out, ",\n");
    if (file->has_before)
        tc_buf_format(out, "  phases  = { before = %g },\n", file->before_ds / 10.0);
    if (file->pace_ms > 0)
        tc_buf_format(out, "  pace    = %.7g,\n", file->pace_ms / 1000.0);
    if (file->is_brief)
        tc_buf_add(out, "  brief   = true,\n");
    if (file->decisions > 0)
        tc_buf_format(out, "  decisions = %" PRIu64 ",\n", file->decisions);
    if (json_array_size(file->signed_types) > 0) {
        tc_buf_add(out, "  signed  = ");
        tc_schedule_write_value(file->signed_types, out);
        tc_buf_add(out, ",\n");
    }
    if (file->draw) {
        tc_buf_add(out, "  draw = ");
        tc_schedule_write_value(file->draw, out);
        tc_buf_add(out, ",\n");
    }
    tc_schedule_write_lines(file->faults, "  ", out);
    tc_buf_add(out, "}\n");
}

/* ---- reading ---- */

#define STEPS_MAX 1000000 /* for one file */
/* Keys of Lua's registry. */
#define ENCODER   "schedule.encoder"
#define NIL_VALUE "schedule.nil"

struct tc_schedule_reader {
    struct tc_sandbox box;
    struct tc_slice text; /* the file that is being read */
    json_t *faults;       /* its result */
};

static void define_nil(lua_State *L)
{
    lua_newuserdatauv(L, 0, 0);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, NIL_VALUE);
    lua_setfield(L, TC_AT_ENV, "NIL");
}

int tc_schedule_reader_open(const char *lua_dir, struct tc_schedule_reader **out, struct tc_error *err)
{
    struct tc_schedule_reader *reader = *out = calloc(1, sizeof *reader);
    if (!reader)
        return tc_error_set(err, TC_EMEMORY, "no memory to read schedules");
    reader->box.open_api = define_nil;
    int status = tc_sandbox_open(&reader->box, STEPS_MAX, 0, lua_dir, err);
    if (status == 0)
        status = tc_sandbox_run_library(&reader->box, TC_FRAME_ENCODER, err);
    if (status == 0)
        lua_setfield(reader->box.L, LUA_REGISTRYINDEX, ENCODER);
    return status;
}

void tc_schedule_reader_free(struct tc_schedule_reader *reader)
{
    if (reader)
        tc_sandbox_close(&reader->box);
    free(reader);
}

/* The second call of `schedule "name" { … }` returns the faults without the other entries. */
static int select_faults(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    const lua_Integer count = (lua_Integer)lua_rawlen(L, 1);
    tc_sandbox_charge(L, (uint64_t)count);
    lua_newtable(L);
    for (lua_Integer i = 1; i <= count; i++) {
        lua_rawgeti(L, 1, i);
        lua_rawseti(L, -2, i);
    }
    return 1;
}

static int skip_name(lua_State *L)
{
    lua_pushcfunction(L, select_faults);
    return 1;
}

/* Each file gets its own environment, so that it cannot change how the next one is read. */
static void push_environment(lua_State *L)
{
    lua_newtable(L);
    tc_lua_set_function(L, "schedule", skip_name);
    lua_pushcfunction(L, skip_name); /* the file of a known finding begins with finding { … } */
    lua_setfield(L, -2, "finding");
    lua_getfield(L, LUA_REGISTRYINDEX, NIL_VALUE);
    lua_setfield(L, -2, "NIL");
    lua_newtable(L);
    tc_lua_set_integer(L, "mininteger", LUA_MININTEGER);
    tc_lua_set_integer(L, "maxinteger", LUA_MAXINTEGER);
    lua_pushnumber(L, HUGE_VAL);
    lua_setfield(L, -2, "huge");
    lua_setfield(L, -2, "math");
}

static int evaluate_file(lua_State *L)
{
    struct tc_schedule_reader *reader = lua_touserdata(L, 1);
    lua_newtable(L); /* tc_lua_to_json makes an object, so the list becomes a member of this table */
    lua_getfield(L, LUA_REGISTRYINDEX, ENCODER);
    if (luaL_loadbufferx(L, (const char *)reader->text.data, reader->text.len, "=line", "t") != LUA_OK)
        return lua_error(L);
    push_environment(L);
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    if (!lua_istable(L, -1))
        return luaL_error(L, "expected 'return schedule \"name\" { … }', found %s", tc_lua_found(L, -1));
    lua_call(L, 1, 1);
    lua_setfield(L, -2, "faults");
    json_t *file = json_loads(tc_lua_to_json(L, -1, 2 * (size_t)TC_SCHEDULE_SIZE), 0, NULL);
    reader->faults = json_incref(json_object_get(file, "faults"));
    json_decref(file);
    return 0;
}

int tc_schedule_read(struct tc_schedule_reader *reader, const struct tc_buf *text, json_t **out, struct tc_error *err)
{
    assert(!reader->faults);
    reader->text = (struct tc_slice){(const uint8_t *)tc_buf_get(text), text->len};
    tc_sandbox_arm(&reader->box);
    int status = tc_clean("the file", &reader->text, err);
    if (status == 0)
        status = tc_sandbox_protect(&reader->box, evaluate_file, reader, err);
    if (text->failed || (status == 0 && !reader->faults))
        status = tc_error_set(err, TC_EMEMORY, "no memory for a schedule");
    if (status == 0)
        status = tc_schedule_check(reader->faults, err);
    *out = status == 0 ? json_incref(reader->faults) : NULL;
    json_decref(reader->faults);
    reader->faults = NULL;
    reader->text = (struct tc_slice){0};
    return status;
}

void tc_schedule_read_setup(const char *lua_dir, const char *path, struct tc_schedule_setup *out)
{
    struct tc_schedule_reader *reader = NULL;
    TC_AUTO(tc_source) source = {0};
    struct tc_error ignored = {0}; /* the run reports the mistakes of its attack */
    TC_AUTO(tc_buf) text = {0};
    struct stat status;
    json_auto_t *faults = NULL;
    if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && tc_source_read(path, &source, &ignored) == 0 &&
        source.text)
        tc_buf_bytes(&text, source.text, source.len);
    if (strstr(tc_buf_get(&text), "schedule") && tc_schedule_reader_open(lua_dir, &reader, &ignored) == 0)
        (void)tc_schedule_read(reader, &text, &faults, &ignored);
    tc_schedule_get_setup(faults, out);
    tc_schedule_reader_free(reader);
}
