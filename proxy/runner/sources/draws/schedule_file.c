/* Writes schedules as Lua, and reads them again. */
#include "schedule.h"

#include "lua/host/api/plain.h"
#include "proxy/base/clean.h"
#include "reports/json.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* ---- writing ---- */

/* Adds each member as "KEY = VALUE", between these texts. */
static void write_members(const json_t *object, const char *before, const char *after, struct tc_buf *out)
{
    const char *key;
    const json_t *value;
    json_object_foreach((json_t *)object, key, value)
    {
        tc_buf_format(out, "%s%s = ", before, key);
        if (json_is_string(value))
            tc_buf_lua(out, json_string_value(value));
        else
            tc_schedule_write_value(value, out);
        tc_buf_add(out, after);
    }
}

void tc_schedule_write_value(const json_t *value, struct tc_buf *out)
{
    if (json_is_string(value)) {
        tc_buf_add(out, json_string_value(value));
    } else if (json_is_integer(value)) {
        tc_buf_format(out, "%" PRId64, (int64_t)json_integer_value(value));
    } else if (json_is_real(value)) {
        tc_buf_format(out, "%.7g", json_real_value(value));
    } else if (json_is_boolean(value)) {
        tc_buf_add(out, json_is_true(value) ? "true" : "false");
    } else {
        tc_buf_add(out, "{");
        write_members(value, " ", json_object_size(value) > 1 ? "," : "", out);
        for (size_t i = 0; i < json_array_size(value); i++) {
            tc_buf_add(out, i > 0 ? ", " : " ");
            tc_schedule_write_value(json_array_get(value, i), out);
        }
        tc_buf_add(out, json_array_size(value) + json_object_size(value) > 0 ? " }" : "}");
    }
}

void tc_schedule_write_lines(const json_t *faults, const char *indent, struct tc_buf *out)
{
    for (size_t i = 0; i < json_array_size(faults); i++) {
        tc_buf_add(out, indent);
        tc_schedule_write_value(json_array_get(faults, i), out);
        tc_buf_add(out, ",\n");
    }
}

void tc_schedule_write(const char *name, const json_t *head, const json_t *faults, struct tc_buf *out)
{
    tc_buf_add(out, "return schedule ");
    tc_buf_lua(out, name);
    tc_buf_add(out, " {\n");
    write_members(head, "  ", ",\n", out);
    tc_schedule_write_lines(faults, "  ", out);
    tc_buf_add(out, "}\n");
}

/* ---- reading ---- */

#define STEPS_MAX 1000000         /* for one file */
#define LIBRARY   "schedule.text" /* the key of lua/hunt/text.lua in Lua's registry */

struct tc_schedule_reader {
    struct tc_sandbox box;
    struct tc_slice text; /* the file that is being read */
    json_t *faults;       /* its result */
};

static void define_nil(lua_State *L)
{
    lua_newuserdatauv(L, 0, 0);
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
        status = tc_sandbox_run_library(&reader->box, "hunt/text.lua", err);
    if (status == 0)
        lua_setfield(reader->box.L, LUA_REGISTRYINDEX, LIBRARY);
    return status;
}

void tc_schedule_reader_free(struct tc_schedule_reader *reader)
{
    if (reader)
        tc_sandbox_close(&reader->box);
    free(reader);
}

/* Each file gets its own globals, so that it cannot change how the next one is read. */
static int evaluate_file(lua_State *L)
{
    struct tc_schedule_reader *reader = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, LIBRARY);
    lua_getfield(L, -1, "encode");
    lua_newtable(L);
    if (luaL_loadbufferx(L, (const char *)reader->text.data, reader->text.len, "=line", "t") != LUA_OK)
        return lua_error(L);
    lua_getfield(L, -4, "make_globals");
    lua_call(L, 0, 1);
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    if (!lua_istable(L, -1))
        return luaL_error(L, "expected 'return schedule \"name\" { … }', found %s", tc_lua_found(L, -1));
    lua_setfield(L, -2, "faults");
    lua_call(L, 1, 1);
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
