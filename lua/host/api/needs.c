/* The entry `needs` of an attack: parts that a protocol must have. Each is "KIND in KIND", "PHASE votes", "parent",
 * "time", "rounds", "retransmission", "catch-up", "stored votes", "two phases", "rules PRESET [[no] KEY]" or "family
 * NAME [KEY]", or several of these with " or " between them. */
#include "internal.h"

#include "plain.h"
#include "proxy/base/names.h"
#include "rules.h"
#include <stdio.h>
#include <string.h>

enum presence { MALFORMED = -1, LACKED, PRESENT };

static bool has_votes(const struct tc_protocol *protocol, const char *phase)
{
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE &&
            strcmp(tc_protocol_phase_name(protocol, protocol->rows[i].phase), phase) == 0)
            return true;
    return false;
}

static int count_phases(const struct tc_protocol *protocol)
{
    uint32_t phases = 0;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_VOTE)
            phases |= UINT32_C(1) << protocol->rows[i].phase;
    return __builtin_popcount(phases);
}

struct rules_query {
    const char *rules; /* tc_protocol.rules */
    const char *preset;
    const char *key;          /* "preset" if the need names no key */
    bool has_preset, has_key; /* the answer; a key that is false counts as absent */
};

static int answer_query(lua_State *L)
{
    struct rules_query *query = lua_touserdata(L, 1);
    tc_rules_push(L, query->rules);
    query->has_preset = lua_getfield(L, -1, "preset") == LUA_TSTRING && strcmp(lua_tostring(L, -1), query->preset) == 0;
    lua_getfield(L, -2, query->key);
    query->has_key = lua_toboolean(L, -1);
    return 0;
}

/* The rules are evaluated, because those of a built-in protocol spell out only how they differ from their preset. */
static enum presence find_rules(const struct tc_protocol *protocol, const char *lua_dir, const char *part, char *text,
                                size_t size)
{
    char preset[32], second[32] = "preset", third[32], rest;
    const int words = sscanf(part, " rules %31s %31s %31s %c", preset, second, third, &rest);
    const bool is_negated = strcmp(second, "no") == 0;
    if (is_negated ? words != 3 : words > 2)
        return MALFORMED;
    struct rules_query query = {
        .rules = protocol ? protocol->rules : NULL, .preset = preset, .key = is_negated ? third : second};
    if (words == 1)
        snprintf(text, size, "`rules` of the preset %s", preset);
    else
        snprintf(text, size, "`rules` of the preset %s %s `%s`", preset, is_negated ? "without" : "with", query.key);
    if (!query.rules || !strstr(query.rules, preset))
        return LACKED;
    struct tc_sandbox box = {0};
    struct tc_error ignored = {0}; /* the same library has already loaded the attack */
    if (tc_sandbox_open(&box, 0, 0, lua_dir, &ignored) == 0)
        (void)tc_sandbox_protect(&box, answer_query, &query, &ignored);
    tc_sandbox_close(&box);
    return query.has_preset && query.has_key != is_negated ? PRESENT : LACKED;
}

/* Looks for one part, and describes it. `protocol` may be NULL. */
static enum presence find_part(const struct tc_protocol *protocol, const char *lua_dir, const char *part, char *text,
                               size_t size)
{
    char first[32], second[32], third[32], rest;
    const int words = sscanf(part, "%31s %31s %31s %c", first, second, third, &rest);
    if (words == 1 && strcmp(first, "parent") == 0) {
        snprintf(text, size, "proposals with a `parent`");
        return protocol && protocol->parent ? PRESENT : LACKED;
    }
    if (words == 1 && strcmp(first, "time") == 0) {
        snprintf(text, size, "decisions that carry a time (`time` in the result of `decided`)");
        return protocol && protocol->may_time_decisions ? PRESENT : LACKED;
    }
    if (strcmp(part, "rounds") == 0) {
        snprintf(text, size, "views that restart for each sequence number (`rounds`)");
        return protocol && protocol->views_restart ? PRESENT : LACKED;
    }
    if (strcmp(part, "retransmission") == 0) {
        snprintf(text, size, "replicas that make up for lost messages (`loss = \"retransmitted\"`)");
        return protocol && protocol->loss == TC_LOSS_RETRANSMITTED ? PRESENT : LACKED;
    }
    if (strcmp(part, "catch-up") == 0) {
        snprintf(text, size, "replicas that catch up (no `loss = \"final\"`)");
        return protocol && protocol->loss != TC_LOSS_FINAL ? PRESENT : LACKED;
    }
    if (strcmp(part, "stored votes") == 0) /* only a cluster file denies it */
        return PRESENT;
    if (strcmp(part, "two phases") == 0) {
        snprintf(text, size, "exactly two voting phases");
        return protocol && count_phases(protocol) == 2 ? PRESENT : LACKED;
    }
    if (words >= 2 && strcmp(first, "rules") == 0)
        return find_rules(protocol, lua_dir, part, text, size);
    if (words == 2 && strcmp(first, "family") == 0) {
        snprintf(text, size, "the family %s in `judged`", second);
        return protocol && tc_json_has_key(protocol->words, second, NULL) ? PRESENT : LACKED;
    }
    if (words == 3 && strcmp(first, "family") == 0) {
        snprintf(text, size, "the family %s in `judged`, with `%s`", second, third);
        return protocol && tc_json_has_key(protocol->words, second, third) ? PRESENT : LACKED;
    }
    if (words == 2 && strcmp(second, "votes") == 0) {
        snprintf(text, size, "votes of the phase %s", first);
        return protocol && has_votes(protocol, first) ? PRESENT : LACKED;
    }
    if (words != 3 || strcmp(second, "in") != 0 || tc_kind_parse(first) < 0 || tc_kind_parse(third) < 0)
        return MALFORMED;
    snprintf(text, size, "messages of the kind %s that carry a %s", third, first);
    const struct tc_editor *editor = protocol ? protocol->editor : NULL;
    return editor && editor->carries &&
                   editor->carries(protocol, (enum tc_kind)tc_kind_parse(third), (enum tc_kind)tc_kind_parse(first))
               ? PRESENT
               : LACKED;
}

static enum presence find_need(const struct tc_protocol *protocol, const char *lua_dir, const char *need, char *text,
                               size_t size)
{
    static const char separator[] = " or ";
    for (size_t used = 0;;) {
        char part[TC_SCRIPT_NEED_MAX], described[128];
        const char *end = strstr(need, separator);
        snprintf(part, sizeof part, "%.*s", (int)(end ? (size_t)(end - need) : strlen(need)), need);
        const enum presence presence = find_part(protocol, lua_dir, part, described, sizeof described);
        if (presence != LACKED)
            return presence;
        if (used < size)
            used += (size_t)snprintf(text + used, size - used, "%s%s", described, end ? ", or " : "");
        if (!end)
            return LACKED;
        need = end + sizeof separator - 1;
    }
}

bool tc_script_is_need(const char *need)
{
    return find_need(NULL, NULL, need, NULL, 0) != MALFORMED;
}

bool tc_script_lacks(const struct tc_protocol *protocol, const struct tc_script_info *attack, char *text, size_t size)
{
    for (uint32_t i = 0; i < attack->need_count; i++) {
        if (find_need(protocol, attack->lua_dir, attack->needs[i], text, size) != PRESENT)
            return true;
        if (attack->forgets_votes && strcmp(attack->needs[i], "stored votes") == 0) {
            snprintf(text, size, "replicas that store their votes (the cluster file has `stores_votes = false`)");
            return true;
        }
        if (attack->is_loss_final &&
            (strcmp(attack->needs[i], "retransmission") == 0 || strcmp(attack->needs[i], "catch-up") == 0)) {
            snprintf(text, size, "replicas that make up for lost messages (the cluster file has `loss = \"final\"`)");
            return true;
        }
    }
    return false;
}
