#include "scenario_signatures.h"

#include <stdio.h>
#include <string.h>

#define PATH "signatures"

static void find_scheme(struct tc_reader *r, const char *path, const char *name, struct tc_signature_model *to)
{
    char known[320] = "";
    for (size_t i = 0; tc_signature_scheme_at(i, to); i++) {
        const size_t used = strlen(known);
        if (strcmp(to->name, name) == 0)
            return;
        snprintf(known + used, sizeof known - used, "%s, ", to->name);
    }
    tc_read_fail(r, path, "%s: expected %sor a table with bytes, sign and verify; found '%s'", path, known, name);
}

static void read_hidden(struct tc_reader *r, int table, struct tc_signature_model *to)
{
    static const char path[] = PATH ".hidden", expected[] = "a table like { [\"new-view\"] = 67 }";
    if (!tc_read_table(r, table, PATH, "hidden", expected))
        return;
    const int hidden = lua_gettop(r->L);
    const size_t count = tc_lua_keys(r->L, hidden);
    if (count > TC_HIDDEN_TYPES_MAX)
        tc_read_fail(r, path, "%s: expected at most %d types of messages, found %zu", path, TC_HIDDEN_TYPES_MAX, count);
    for (size_t i = 1; i <= count && !r->code; i++) {
        struct tc_hidden_signatures *entry = &to->hidden[to->hidden_count++];
        uint64_t signatures = 0;
        if (lua_rawgeti(r->L, hidden + 1, (lua_Integer)i) == LUA_TSTRING && lua_rawlen(r->L, -1) < sizeof entry->type)
            snprintf(entry->type, sizeof entry->type, "%s", lua_tostring(r->L, -1));
        else
            tc_read_mistake(r, path, "the names of messages as keys", -1);
        tc_read_integer(r, hidden, path, entry->type, 0, TC_STATEMENTS_MAX, &signatures);
        entry->count = (uint32_t)signatures;
        lua_pop(r->L, 1);
    }
    lua_settop(r->L, hidden - 1);
}

static void read_cache(struct tc_reader *r, int table, struct tc_signature_model *to)
{
    to->has_cache = tc_read_flag(r, table, "cache", PATH ".cache", "true or false");
}

static void read_own_scheme(struct tc_reader *r, int table, struct tc_signature_model *to)
{
    char name[TC_NAME_MAX];
    uint64_t bytes;
    *to = (struct tc_signature_model){.name = "own", .source = "given by the user"};
    tc_read_api_keys(r, table, PATH, PATH, TC_API_SIGNATURES);
    const bool is_known = tc_read_string(r, table, PATH, "scheme", name, sizeof name);
    if (is_known)
        find_scheme(r, PATH ".scheme", name, to);
    const bool has_bytes = tc_read_integer(r, table, PATH, "bytes", 1, TC_SIGNATURE_BYTES_MAX, &bytes);
    const bool has_sign = tc_read_seconds(r, table, PATH, "sign", 0, TC_SIGNATURE_SECONDS_MAX, &to->sign_ns);
    const bool has_verify = tc_read_seconds(r, table, PATH, "verify", 0, TC_SIGNATURE_SECONDS_MAX, &to->verify_ns);
    const bool has_signer = tc_read_seconds(r, table, PATH, "aggregate", 0, TC_SIGNATURE_SECONDS_MAX, &to->signer_ns);
    if (has_bytes)
        to->bytes = (uint32_t)bytes;
    to->is_aggregated |= has_signer;
    if (is_known && (has_bytes || has_sign || has_verify || has_signer))
        to->source = "turncoat's, changed by the user";
    if (!is_known && !(has_bytes && has_sign && has_verify))
        tc_read_fail(r, PATH, PATH ": expected a scheme, or all of bytes, sign and verify; %s is missing",
                     !has_bytes ? "bytes"
                     : has_sign ? "verify"
                                : "sign");
    if (tc_read_string(r, table, PATH, "name", to->name, sizeof to->name) && !to->name[0])
        tc_read_fail(r, PATH ".name", PATH ".name: expected a name, found an empty string");
    read_cache(r, table, to);
    read_hidden(r, table, to);
}

void tc_signatures_read(struct tc_reader *r, int table, struct tc_signature_model *to)
{
    char name[TC_NAME_MAX];
    const int top = lua_gettop(r->L), type = r->code ? LUA_TNIL : lua_getfield(r->L, table, PATH);
    if (type == LUA_TTABLE)
        read_own_scheme(r, top + 1, to);
    else if (type != LUA_TSTRING && type != LUA_TNIL)
        tc_read_mistake(r, PATH, "a scheme like \"ml-dsa-44\", or a table with bytes, sign and verify", -1);
    else if (tc_read_string(r, table, "", PATH, name, sizeof name))
        find_scheme(r, PATH, name, to);
    lua_settop(r->L, top);
}
