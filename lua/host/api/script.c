/* Loads, checks and frees a script, and provides its handler. */
#include "internal.h"

#include "audit.h"
#include "frame.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "proxy/protocol/crypto.h"
#include "sites.h"
#include "steps.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int copy_chunk(const char *from, char *to, size_t size, struct tc_error *err)
{
    if ((size_t)snprintf(to, size, "%s", from) >= size)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than %zu bytes", from, size - 1);
    return 0;
}

/* Puts the values that every call needs at fixed positions of the stack, where reading them needs no lookup. Runs
 * protected; the values are left in the registry and pushed afterwards. */
static int make_borrowed(lua_State *L)
{
    lua_createtable(L, TC_BORROWED_POOL, 0);
    for (int i = 1; i <= TC_BORROWED_POOL; i++) {
        struct tc_lua_message *handle = lua_newuserdatauv(L, sizeof *handle, 0);
        *handle = (struct tc_lua_message){.generation = 0};
        luaL_setmetatable(L, TC_META_MESSAGE);
        lua_rawseti(L, -2, i);
    }
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.borrowed");
    return 0;
}

static int push_places(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    int rc = tc_sandbox_protect(&script->box, make_borrowed, NULL, err);
    if (rc)
        return rc;
    if (!lua_checkstack(L, TC_BORROWED_POOL + 64))
        return tc_error_set(err, TC_EMEMORY, "no memory for a script");
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.context_object");
    script->at_context = lua_gettop(L);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    script->at_args = lua_gettop(L);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.borrowed");
    int table = lua_gettop(L);
    for (int i = 1; i <= TC_BORROWED_POOL; i++) {
        lua_rawgeti(L, table, i);
        script->borrowed[i - 1] = lua_touserdata(L, -1);
    }
    script->at_borrowed = table + 1;
    return 0;
}

static int load_file(struct tc_script *script, struct tc_error *err)
{
    struct tc_sandbox *box = &script->box;
    int rc = tc_sandbox_run(box, &script->source, err);
    if (rc)
        return rc;
    const char *kind = tc_declared_kind(box->L, -1);
    if (!kind || strcmp(kind, "attack") != 0)
        return tc_error_set(err, TC_EUSAGE, "%s:%u: expected 'return attack \"name\" { … }', found %s",
                            script->source.chunk, box->declared_line ? box->declared_line : 1u,
                            kind ? kind : luaL_typename(box->L, -1));
    script->at_attack = lua_gettop(box->L);
    snprintf(script->info.name, sizeof script->info.name, "%s", box->declared_name);
    return tc_script_check(script, err);
}

static void fill_handler(struct tc_script *script)
{
    script->handler.self = script;
    script->handler.name = script->info.name;
    script->handler.kinds = script->steps ? TC_SCRIPT_KINDS_ALL : script->info.kinds;
    script->handler.call = tc_script_call;
    uint32_t calls = 1u << TC_CALL_BEGIN | 1u << TC_CALL_TIMER;
    for (int call = 0; call < TC_CALL_COUNT; call++)
        if (script->at_handler[call])
            calls |= 1u << call;
    if (script->has_run)
        calls |= 1u << TC_CALL_DECIDE | 1u << TC_CALL_TRANSFER | 1u << TC_CALL_VIEW | 1u << TC_CALL_END;
    if (script->has_run)
        calls |= 1u << TC_CALL_MESSAGE;
    if (script->audit)
        calls |= 1u << TC_CALL_END;
    script->handler.progress = script->progress;
    script->handler.calls = calls;
}

static int push_sha256(lua_State *L)
{
    size_t len;
    uint8_t digest[32];
    const char *bytes = luaL_checklstring(L, 1, &len);
    tc_sandbox_charge(L, 20 + len / 8);
    tc_digest_sha256((struct tc_slice){(const uint8_t *)bytes, len}, digest);
    lua_pushlstring(L, (const char *)digest, sizeof digest);
    return 1;
}

void tc_api_open(lua_State *L)
{
    static void (*const parts[])(lua_State * L) = {tc_api_message_open, tc_api_fields_open,  tc_api_verdict_open,
                                                   tc_api_state_open,   tc_api_context_open, tc_api_frames_open};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        lua_settop(L, 2);
        parts[i](L); /* verdict: adds drop, delay, … and NIL to the environment on top */
    }
    lua_settop(L, 2);
    tc_lua_register(L, (const luaL_Reg[]){{"sha256", push_sha256}, {NULL, NULL}});
}

static bool is_in_library(const struct tc_script_config *config)
{
    const size_t len = strlen(config->lua_dir);
    static const char tests[] = "/" TC_SCRIPT_CONFORMANCE "/";
    if (strncmp(config->path, config->lua_dir, len) != 0)
        return false;
    return strncmp(config->path + len, "/attacks/", 9) == 0 ||
           strncmp(config->path + len, tests, sizeof tests - 1) == 0;
}

bool tc_script_has_tag(const struct tc_script_info *info, const char *tag)
{
    return TC_FIND_WORD(info->tags, info->tag_count, tag) >= 0;
}

static int load_script(const struct tc_script_config *config, struct tc_script *script, struct tc_error *err)
{
    static const struct tc_layout unknown_layout;
    script->protocol = config->protocol;
    script->env = config->env;
    script->info.forgets_votes = config->env.cluster && config->env.cluster->forgets_votes;
    script->info.is_loss_final = config->env.cluster && config->env.cluster->loses_for_good;
    script->ledger = config->ledger;
    script->seed = config->seed;
    script->is_simulated = config->is_simulated;
    script->organisations = config->organisations;
    script->layout = config->layout ? config->layout : &unknown_layout;
    script->traitors_of = config->traitors_of;
    script->is_of_library = is_in_library(config);
    int rc = copy_chunk(config->lua_dir, script->info.lua_dir, sizeof script->info.lua_dir, err);
    if (!rc)
        rc = copy_chunk(config->path, script->info.path, sizeof script->info.path, err);
    if (!rc)
        rc = tc_source_read(config->path, &script->source, err);
    if (!rc)
        rc = tc_sites_add_file(script, config->path, err);
    script->box.script = script;
    script->box.source = &script->source;
    script->box.open_api = tc_api_open;
    if (!rc)
        rc = tc_sandbox_open(&script->box, config->steps_max, config->memory_max, config->lua_dir, err);
    if (!rc)
        rc = load_file(script, err);
    if (!rc)
        rc = tc_script_set_args(script, config->args, config->arg_count, err);
    if (!rc)
        rc = tc_steps_open(script, err);
    if (!rc)
        rc = tc_audit_open(script, err);
    if (!rc)
        rc = tc_script_find_actions(script, err);
    if (!rc)
        rc = push_places(script, err);
    if (rc)
        return rc;
    script->seed_rule = tc_random_mix_text(tc_random_mix(0, config->seed), script->info.name);
    fill_handler(script);
    tc_script_prepare(script);
    return 0;
}

int tc_script_load(const struct tc_script_config *config, struct tc_script **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_script *script = calloc(1, sizeof *script);
    if (!script)
        return tc_error_set(err, TC_EMEMORY, "no memory for a script");
    int rc = load_script(config, script, err);
    if (rc) {
        tc_script_free(script);
        return rc;
    }
    *out = script;
    return 0;
}

void tc_script_free(struct tc_script *script)
{
    if (!script)
        return;
    tc_sandbox_close(&script->box);
    tc_source_free(&script->source);
    tc_sites_free(script);
    tc_steps_free(script);
    tc_heard_free(script);
    for (size_t i = 0; i < TC_DECODED_MAX && script->decoded[i]; i++) {
        tc_arena_free(&script->decoded[i]->arena);
        free(script->decoded[i]);
    }
    free(script);
}

void tc_script_halt(struct tc_script *script)
{
    atomic_store_explicit(&script->box.halted, true, memory_order_relaxed);
}

bool tc_script_has_steps(const struct tc_script *script)
{
    return script->steps != NULL;
}

bool tc_script_begins_again(const struct tc_script *script)
{
    return script->begins_again;
}

uint64_t tc_script_prolonged_ns(const struct tc_script *script, bool is_violated)
{
    if (tc_steps_need_time(script))
        return TC_NEVER_NS;
    return is_violated && script->is_prolonged_if_sound ? 0 : script->prolonged_ns;
}

const struct tc_script_info *tc_script_info(const struct tc_script *script)
{
    return &script->info;
}

const struct tc_handler *tc_script_handler(struct tc_script *script)
{
    return &script->handler;
}
