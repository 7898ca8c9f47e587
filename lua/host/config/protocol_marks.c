/* Reads the marks `unconfirmed` in the entries of `says` and on `leader`, and tells which roles each rule reads. */
#include "protocol_read.h"

#include "oracles/rules/rules.h"
#include "proxy/protocol/roles.h"

#include <stdio.h>
#include <string.h>

#define MARK_KEY    "unconfirmed"
#define PLACE_INDEX 0 /* of "FILE:LINE: " in a marked entry */

struct tc_protocol_mark {
    uint32_t roles;
    const char *text;
    struct tc_protocol_mark *next;
};

/* ---- marks ---- */

void tc_protocol_locate_mark(lua_State *L, int table)
{
    if (lua_getfield(L, table, MARK_KEY) != LUA_TNIL) {
        luaL_where(L, 1);
        lua_rawseti(L, table, PLACE_INDEX);
    }
    lua_pop(L, 1);
}

/* A message that is wrongly taken for a certificate can only excuse a missing quorum of its phase. A certificate with
 * a wrong field hides such a quorum. */
static uint32_t find_marked_roles(const struct tc_message_row *row, const char *word)
{
    if (strcmp(word, "parent") == 0)
        return TC_ROLE_PARENT;
    if (row->kind == TC_KIND_CERTIFICATE && strcmp(word, "role") != 0)
        return TC_ROLE(row->kind) | TC_ROLE_VOTE(row->phase);
    return tc_roles_of(row->kind, row->phase);
}

static bool is_markable(const char *word)
{
    for (int item = 0; item <= TC_ITEM_CARRIES; item++)
        if (item != TC_ITEM_SENDER && strcmp(word, tc_described_item_key((enum tc_item)item)) == 0)
            return true;
    return strcmp(word, "role") == 0;
}

static void append_mark(struct tc_reader *r, struct tc_protocol_file *file, uint32_t roles, const char *text)
{
    struct tc_protocol_mark *mark = tc_arena_alloc(&file->texts, sizeof *mark);
    if (!mark) {
        tc_read_fail(r, MARK_KEY, MARK_KEY ": out of memory");
        return;
    }
    *mark = (struct tc_protocol_mark){.roles = roles, .text = tc_protocol_text(r, file, text)};
    struct tc_protocol_mark **end = &file->marks;
    while (*end)
        end = &(*end)->next;
    *end = mark;
}

/* Adds the word on top as a mark of the rows from `row` on. */
static void add_mark(struct tc_reader *r, struct tc_protocol_file *file, const char *place, uint32_t row)
{
    const struct tc_description *d = &file->description;
    const char *word = lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : "";
    if (!is_markable(word)) {
        tc_read_mistake(r, tc_protocol_key(file, MARK_KEY).text,
                        "\"role\", or keys of the entry such as { \"view\", \"parent\" }", -1);
        return;
    }
    char text[TC_AUDIT_TEXT_SIZE];
    snprintf(text, sizeof text, "%sthe %s of `%.60s` is unconfirmed (if the line is right, delete its `" MARK_KEY "`)",
             place,
             strcmp(word, "signers") == 0   ? "list of signers"
             : strcmp(word, "carries") == 0 ? "content"
                                            : word,
             d->rows[row].name);
    uint32_t roles = 0;
    for (; row <= d->says_count; row++)
        roles |= find_marked_roles(&d->rows[row], word);
    append_mark(r, file, roles, text);
}

void tc_protocol_read_marks(struct tc_reader *r, struct tc_protocol_file *file, int table, uint32_t row)
{
    const int top = lua_gettop(r->L), marks = top + 2;
    const char *place = lua_rawgeti(r->L, table, PLACE_INDEX) == LUA_TSTRING ? lua_tostring(r->L, -1) : "";
    const int type = lua_getfield(r->L, table, MARK_KEY);
    const size_t count = type == LUA_TTABLE ? tc_lua_keys(r->L, marks) : 0;
    if (type != LUA_TNIL && type != LUA_TTABLE && !r->code)
        add_mark(r, file, place, row);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, marks, (lua_Integer)i);
        add_mark(r, file, place, row);
        lua_pop(r->L, 1);
    }
    lua_settop(r->L, top);
}

int tc_protocol_mark_function(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_newtable(L);
    lua_pushvalue(L, 1);
    lua_setfield(L, -2, MARK_KEY);
    tc_protocol_locate_mark(L, lua_gettop(L));
    return 1;
}

int tc_protocol_read_leader(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    const int top = lua_gettop(r->L), entry = top + 1;
    int function;
    if (!r->code && lua_getfield(r->L, table, "leader") == LUA_TTABLE &&
        lua_rawgeti(r->L, entry, PLACE_INDEX) == LUA_TSTRING && lua_getfield(r->L, entry, MARK_KEY) == LUA_TFUNCTION) {
        char text[TC_AUDIT_TEXT_SIZE];
        snprintf(text, sizeof text,
                 "%s`leader` is unconfirmed and does not fit this run (if it is right, delete `" MARK_KEY "`)",
                 lua_tostring(r->L, -2));
        function = tc_protocol_function(r, file, "leader");
        append_mark(r, file, TC_ROLE_LEADER, text);
    } else {
        function = tc_protocol_entry(r, file, table, "leader");
    }
    lua_settop(r->L, top);
    return function > 0 ? function : -1;
}

/* ---- what the rules read ---- */

static uint32_t find_step_roles(uint32_t step)
{
    if (step == TC_STEP_VIEW_CHANGE) /* a new view stands for a quorum of them */
        return TC_ROLES_CHANGES;
    return step == 0 ? TC_ROLES_CONSENSUS : tc_roles_of(TC_STEP_KIND(step), TC_STEP_PHASE(step));
}

static uint32_t find_premise_roles(const struct tc_premise *premise)
{
    uint32_t roles = 0;
    if (!premise)
        return 0;
    switch (premise->word) {
    case TC_WORD_ANY:
    case TC_WORD_ALL:
        for (const struct tc_premise *part = premise->first; part; part = part->next)
            roles |= find_premise_roles(part);
        return roles;
    case TC_WORD_PROPOSAL:
        return TC_ROLE(TC_KIND_PROPOSE);
    case TC_WORD_CARRIED:
    case TC_WORD_CONSECUTIVE:
        return TC_ROLES_BLOCKS | find_step_roles(premise->of);
    case TC_WORD_EXTENDS:
        return TC_ROLES_BLOCKS | TC_ROLES_CHANGES | find_step_roles(premise->of);
    case TC_WORD_CHAIN:
        return TC_ROLES_BLOCKS | TC_ROLES_VOTES;
    case TC_WORD_LOCKED:
        return TC_ROLES_VOTES;
    case TC_WORD_PREDICATE:
        return TC_ROLES_CONSENSUS;
    default:
        return find_step_roles(premise->of);
    }
}

static bool is_named(const struct tc_rule *rule, const char *name)
{
    return rule->name && strcmp(rule->name, name) == 0;
}

/* The roles of the messages that could have justified a step. The caller knows that of the step itself. */
static uint32_t find_rule_roles(const struct tc_rules *rules, const char *name)
{
    const uint32_t proposal = TC_ROLE(TC_KIND_PROPOSE);
    for (size_t phase = 0; phase < TC_PHASE_COUNT; phase++)
        if (is_named(&rules->votes[phase], name))
            return find_premise_roles(rules->votes[phase].premise) | (rules->is_proposal_vote ? proposal : 0);
    if (is_named(&rules->decide, name)) /* a block is also decided with its descendants */
        return find_premise_roles(rules->decide.premise) | (rules->has_blocks ? proposal | TC_ROLE_PARENT : 0);
    if (is_named(&rules->enter, name))
        return find_premise_roles(rules->enter.premise);
    if (strcmp(name, "propose") == 0)
        return find_premise_roles(rules->propose.premise);
    if (strcmp(name, "lock") == 0)
        return TC_ROLES_VOTES | (rules->has_blocks ? TC_ROLES_BLOCKS : proposal);
    return TC_ROLES_CONSENSUS;
}

const char *tc_protocol_find_mark(const struct tc_protocol *self, uint32_t roles, const char *rule)
{
    const struct tc_description *d = tc_described_of(self)->description;
    const struct tc_protocol_mark *mark = ((const struct tc_protocol_file *)(const void *)d)->marks;
    if (mark && *rule && d->rules)
        roles |= find_rule_roles(d->rules, rule);
    while (mark && !(mark->roles & roles))
        mark = mark->next;
    return mark ? mark->text : NULL;
}
