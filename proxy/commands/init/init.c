/* Opens the sandbox of lua/init, and calls a module.
 *
 * proxy/README.md describes the modules. 'turncoat help learned' lists the experiments, and the formats that the
 * inference recognises. */
#include "host.h"

#include "lua/host/api/plain.h"
#include "lua/host/sandbox/module.h"
#include "proxy/base/files/files.h"
#include "proxy/base/formats.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/runner/verdict.h"
#include "reports/screen.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define MEMORY_MAX  ((size_t)2 << 30)    /* bytes, of Lua and of decoded messages each */
#define CHECK_STEPS 200000               /* of Lua, between two checks for an interrupt or the deadline */
#define GRACE_NS    UINT64_C(4000000000) /* for a run to stop */

int tc_init_fail(lua_State *L, const struct tc_error *err)
{
    tc_init_host_of(L)->failure = *err;
    tc_sandbox_of(L)->exhausted = true; /* so that no pcall catches it */
    return luaL_error(L, "%s", err->text);
}

void tc_init_set_text(lua_State *L, const char *key, const char *text)
{
    if (!text || !text[0])
        return;
    tc_lua_set_text(L, key, text);
}

int tc_init_push_buffer(lua_State *L)
{
    const struct tc_bytes *buffer = &tc_init_host_of(L)->buffer;
    lua_pushlstring(L, (const char *)buffer->data, buffer->len);
    return 1;
}

/* Gives the chunk on top the sandbox's globals, which are upvalue 2, and replaces it by its result. */
static int run_chunk(lua_State *L)
{
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    return 1;
}

static int use_module(lua_State *L)
{
    const char *path = lua_pushfstring(L, "%s/init/%s.lua", tc_sandbox_of(L)->lua_dir, luaL_checkstring(L, 1));
    return tc_lua_push_module(L, path, lua_upvalueindex(2)) ? 1 : lua_error(L);
}

static int compile_text(lua_State *L)
{
    size_t len;
    const char *text = luaL_checklstring(L, 1, &len);
    return luaL_loadbufferx(L, text, len, text, "t") == LUA_OK ? run_chunk(L) : lua_error(L);
}

static int show_progress(lua_State *L)
{
    if (isatty(STDOUT_FILENO))
        tc_screen_progress(luaL_checkstring(L, 1));
    return 0;
}

static int print_line(lua_State *L)
{
    puts(luaL_checkstring(L, 1));
    (void)fflush(stdout);
    return 0;
}

static int refuse_input(lua_State *L)
{
    struct tc_error err = {0};
    const lua_Integer exit_code = luaL_optinteger(L, 2, 0);
    int code = -TC_ERROR_COUNT;
    while (code != TC_EUSAGE && tc_error_exit(code) != exit_code)
        code++;
    tc_error_set(&err, code, "%s", luaL_checkstring(L, 1));
    return tc_init_fail(L, &err);
}

static int parse_json(lua_State *L)
{
    return tc_lua_push_json(L, luaL_checkstring(L, 1));
}

static int check_format(lua_State *L)
{
    struct tc_error err = {0};
    const lua_Number found = fmin(luaL_optnumber(L, 1, 1), INT32_MAX);
    if (tc_format_check(TC_FORMAT_INIT_RECORD, (int64_t)found, luaL_optstring(L, 2, ""), &err) < 0)
        return tc_init_fail(L, &err);
    lua_pushinteger(L, tc_format_number(TC_FORMAT_INIT_RECORD));
    return 1;
}

static int judge_parts(lua_State *L)
{
    struct tc_parts parts = {0};
    tc_parts_add(&parts, TC_PART_HELD, false, (uint64_t)luaL_checkinteger(L, 1));
    tc_parts_add(&parts, TC_PART_OPEN, false, (uint64_t)luaL_checkinteger(L, 2));
    tc_parts_add(&parts, TC_PART_VIOLATED, false, (uint64_t)luaL_checkinteger(L, 3));
    lua_pushinteger(L, tc_parts_exit_code(&parts));
    return 1;
}

/* The host is at 1, and the globals are at 2. */
static int call_module(lua_State *L)
{
    static const luaL_Reg own[] = {{"use", use_module},      {"compile", compile_text}, {"print", print_line},
                                   {"refuse", refuse_input}, {"json", parse_json},      {"progress", show_progress},
                                   {"format", check_format}, {"verdict", judge_parts},  {NULL, NULL}};
    static const luaL_Reg *const parts[] = {own,
                                            tc_init_files,
                                            tc_init_runs,
                                            tc_init_streams,
                                            tc_init_codecs,
                                            tc_init_keys,
                                            tc_init_readers,
                                            tc_init_budget,
                                            NULL};
    struct tc_init_host *host = lua_touserdata(L, 1);
    lua_newtable(L);
    for (size_t i = 0; parts[i]; i++) {
        lua_pushvalue(L, 1);
        lua_pushvalue(L, 2);
        luaL_setfuncs(L, parts[i], 2);
    }
    tc_init_set_text(L, "directory", host->directory);
    tc_init_set_text(L, "library", host->request->lua_dir);
    lua_pushliteral(L, "host");
    lua_pushvalue(L, -2);
    lua_rawset(L, 2);
    lua_getfield(L, -1, "use");
    lua_pushstring(L, host->request->module);
    lua_call(L, 1, 1);
    tc_lua_push_json(L, host->request->options);
    lua_call(L, 1, 1);
    host->exit_code = (int)luaL_checkinteger(L, -1);
    return 0;
}

static int open_host(struct tc_init_host *host, struct tc_error *err)
{
    const char *temporary = getenv("TMPDIR");
    char path[PATH_MAX];
    tc_arena_init(&host->messages, MEMORY_MAX);
    tc_arena_init(&host->scratch, TC_DECODED_BYTES);
    host->scenario = calloc(1, sizeof *host->scenario);
    if (!host->scenario)
        return tc_error_set(err, TC_EMEMORY, "no memory for a cluster");
    temporary = temporary && temporary[0] ? temporary : "/tmp";
    if (!realpath(temporary, path) || !tc_make_scratch(path, host->directory, sizeof host->directory)) {
        host->directory[0] = '\0';
        return tc_error_set(err, TC_EIO, "cannot make a directory in %s; set TMPDIR to another one", temporary);
    }
    snprintf(path, sizeof path, "%s/init/sandbox.lua", host->request->lua_dir);
    const int rc = tc_protocol_file_open(host->request->lua_dir, path, "", &host->file, err);
    return rc != 0 ? rc : tc_workers_open(GRACE_NS, &host->pool, err);
}

static void close_host(struct tc_init_host *host)
{
    tc_screen_progress("");
    (void)tc_workers_close(host->pool);
    if (host->file)
        host->file->description.codec = NULL; /* the schemas are the host's */
    tc_protocol_file_free(host->file);
    tc_init_reader_free(&host->reader);
    for (size_t i = 0; i < host->schema_count; i++)
        host->codecs[i]->free(host->schemas[i]);
    tc_arena_free(&host->messages);
    tc_arena_free(&host->scratch);
    tc_bytes_free(&host->buffer);
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        tc_bytes_free(&host->outputs[i].text);
    free(host->scenario);
    if (host->directory[0] && !host->request->keeps_runs)
        (void)tc_files_remove(host->directory, NULL);
}

int tc_init_run(const struct tc_init_request *request, struct tc_error *err)
{
    struct tc_init_host host = {.request = request, .deadline_s = HUGE_VAL};
    int rc = open_host(&host, err);
    if (rc == 0 && host.file) {
        struct tc_sandbox *box = &host.file->script.box;
        host.file->arena = &host.messages;
        box->memory_max = MEMORY_MAX;
        box->steps_max = CHECK_STEPS;
        box->may_go_on = tc_init_may_go_on;
        box->owner = &host;
        tc_sandbox_arm(box);
        lua_pushcfunction(box->L, call_module);
        lua_pushlightuserdata(box->L, &host);
        lua_pushvalue(box->L, TC_AT_ENV);
        rc = tc_sandbox_call(box, 2, 0, err);
    }
    if (host.failure.code != 0) {
        *err = host.failure;
        rc = err->code;
    }
    close_host(&host);
    return rc != 0 ? rc : host.exit_code;
}
