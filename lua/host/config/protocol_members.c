/* Reads what makes a quorum: its size for each phase, the members of each epoch, and the powers of their votes. */
#include "protocol_read.h"

#include <string.h>

/* ---- quorums ---- */

static int find_quorum(const struct tc_description *d, const char *name)
{
    static const char *const words[] = {"view_change", "checkpoint", "default"};
    for (int i = 0; i < TC_QUORUM_COUNT - TC_QUORUM_VIEW_CHANGE; i++)
        if (strcmp(name, words[i]) == 0)
            return TC_QUORUM_VIEW_CHANGE + i;
    const int phase = tc_described_phase(d, name);
    return phase > 0 && tc_described_has_phase(d, phase) ? phase : -1;
}

static void read_quorums(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    const int type = lua_getfield(r->L, table, "quorum"), quorums = lua_gettop(r->L);
    const size_t count = type == LUA_TTABLE ? tc_lua_keys(r->L, quorums) : 0;
    if (type == LUA_TFUNCTION)
        d->quorums[TC_QUORUM_DEFAULT] = tc_protocol_entry(r, file, table, "quorum");
    else if (type != LUA_TNIL && type != LUA_TTABLE)
        tc_read_mistake(r, "quorum", "a function of n and f, or a table with one for each phase", quorums);
    strcpy(file->where, "quorum.");
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, quorums + 1, (lua_Integer)i);
        const char *name = luaL_tolstring(r->L, -1, NULL);
        const int entry = find_quorum(d, name);
        if (entry >= 0)
            d->quorums[entry] = tc_protocol_entry(r, file, quorums, name);
        else
            tc_read_fail(r, tc_protocol_key(file, name).text,
                         "quorum: expected a phase that an entry has, view_change, checkpoint or default, found '%s'",
                         name);
        lua_settop(r->L, quorums + 1);
    }
    file->where[0] = '\0';
    lua_settop(r->L, quorums - 1);
}

/* ---- members and powers ---- */

/* Whether the table at `index` is a list of whole numbers from 0 to `max`, and not empty. */
static bool is_number_list(lua_State *L, int index, lua_Integer max)
{
    const size_t count = lua_istable(L, index) ? lua_rawlen(L, index) : 0;
    bool is_list = count > 0 && count <= TC_REPLICAS_MAX && tc_lua_keys(L, index) == count;
    lua_pop(L, count > 0 && count <= TC_REPLICAS_MAX);
    for (size_t i = 1; is_list && i <= count; i++) {
        lua_rawgeti(L, index, (lua_Integer)i);
        is_list = lua_isinteger(L, -1) && lua_tointeger(L, -1) >= 0 && lua_tointeger(L, -1) <= max;
        lua_pop(L, 1);
    }
    return is_list;
}

/* Pushes the list in the table at `members` with the greatest epoch that is not above this one, or nil. */
static void push_latest(lua_State *L, int members, lua_Integer epoch)
{
    lua_Integer latest = -1;
    for (lua_pushnil(L); lua_next(L, members); lua_pop(L, 1))
        if (lua_tointeger(L, -2) <= epoch && lua_tointeger(L, -2) > latest)
            latest = lua_tointeger(L, -2);
    lua_rawgeti(L, members, latest);
}

/* Pushes the members of the epoch, or nil. Arguments as ask_power. */
static void push_members(lua_State *L, int members)
{
    if (lua_isfunction(L, members)) {
        lua_pushvalue(L, members);
        lua_pushvalue(L, 2);
        lua_pushvalue(L, 3);
        lua_call(L, 2, 1);
    } else if (is_number_list(L, members, TC_REPLICAS_MAX - 1)) {
        lua_pushvalue(L, members);
    } else {
        push_latest(L, members, lua_tointeger(L, 2));
    }
}

/* tc_description.power. Arguments: replica, epoch, n. Upvalues: `powers` and `members`, each perhaps nil. */
static int ask_power(lua_State *L)
{
    const int powers = lua_upvalueindex(1), members = lua_upvalueindex(2);
    const lua_Integer node = lua_tointeger(L, 1), n = lua_tointeger(L, 3);
    bool is_member = lua_isnil(L, members);
    if (!is_member) {
        push_members(L, members);
        if (lua_isnil(L, 4))
            return 0;
        if (!is_number_list(L, 4, n - 1))
            return luaL_error(L, "members: expected a list of replicas from 0 to %I for epoch %I", n - 1,
                              lua_tointeger(L, 2));
        for (lua_Integer i = 1; lua_rawgeti(L, 4, i) != LUA_TNIL; i++, lua_pop(L, 1))
            is_member |= lua_tointeger(L, -1) == node;
    }
    if (!is_member || lua_isnil(L, powers)) {
        lua_pushinteger(L, is_member);
    } else if (lua_isfunction(L, powers)) {
        lua_pushvalue(L, powers);
        for (int i = 1; i <= 3; i++)
            lua_pushvalue(L, i);
        lua_call(L, 3, 1);
    } else if (lua_rawgeti(L, powers, node + 1) == LUA_TNIL) {
        return luaL_error(L, "powers: expected one for each of %I replicas, found %I", n, node);
    }
    if (!lua_isinteger(L, -1) || lua_tointeger(L, -1) < 0 || lua_tointeger(L, -1) > TC_POWER_MAX / TC_REPLICAS_MAX)
        return luaL_error(L, "powers: expected a whole number from 0 to 2^53 for replica %I, found %s", node,
                          tc_lua_found(L, -1));
    return 1;
}

static bool is_table_of_epochs(lua_State *L, int members)
{
    size_t count = 0, right = 0;
    for (lua_pushnil(L); lua_next(L, members); lua_pop(L, 1), count++)
        right +=
            lua_isinteger(L, -2) && lua_tointeger(L, -2) >= 0 && is_number_list(L, lua_gettop(L), TC_REPLICAS_MAX - 1);
    return count > 0 && right == count;
}

/* Checks `members`, which is on top, and replaces it by nil if replicas report them. True: they depend on the epoch. */
static bool check_members(struct tc_reader *r, struct tc_protocol_file *file)
{
    struct tc_description *d = &file->description;
    lua_State *L = r->L;
    const int members = lua_gettop(L), type = lua_type(L, members);
    d->members = tc_protocol_log(r, file, members, "members");
    d->logs_members = d->members > 0 || (type == LUA_TSTRING && strcmp(lua_tostring(L, members), "reported") == 0);
    if (d->logs_members) {
        lua_pushnil(L);
        lua_replace(L, members);
        return false;
    }
    if (type == LUA_TNIL || is_number_list(L, members, TC_REPLICAS_MAX - 1))
        return false;
    if (type != LUA_TFUNCTION && (type != LUA_TTABLE || !is_table_of_epochs(L, members)))
        tc_read_mistake(r, "members",
                        "a list of replicas, such lists by epoch like { [0] = { 0, 1, 2, 3 } }, a function of the "
                        "epoch, log(…) or \"reported\"",
                        members);
    return true;
}

/* Upvalue: the length of an epoch. */
static int divide_sequence(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)((uint64_t)lua_tointeger(L, 1) / (uint64_t)lua_tointeger(L, lua_upvalueindex(1))));
    return 1;
}

/* True: statements have an epoch, by `epochs` or by their rows. */
static bool read_epochs(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    const int type = lua_getfield(r->L, table, "epochs");
    const bool is_length = lua_isinteger(r->L, -1) && lua_tointeger(r->L, -1) > 0;
    if (is_length)
        lua_pushcclosure(r->L, divide_sequence, 1);
    else if (type != LUA_TNIL && type != LUA_TFUNCTION)
        tc_read_mistake(r, "epochs", "the sequence numbers in an epoch, or a function of the sequence number", -1);
    if (is_length || type == LUA_TFUNCTION)
        d->epoch_of = tc_protocol_function(r, file, "epochs");
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->says[i].epoch.kind != TC_TERM_NONE)
            return true;
    return d->epoch_of > 0;
}

/* ---- groups ---- */

/* Pushes the number of the list in `groups` that has the replica, or nil. */
static void push_listed_group(lua_State *L, int groups, lua_Integer node, lua_Integer n)
{
    lua_Integer found = 0;
    for (lua_Integer group = 1; lua_rawgeti(L, groups, group) != LUA_TNIL; group++, lua_pop(L, 1)) {
        if (!is_number_list(L, lua_gettop(L), n - 1))
            luaL_error(L, "expected replicas from 0 to %I in group %I", n - 1, group);
        for (lua_Integer i = 1; lua_rawgeti(L, -1, i) != LUA_TNIL; i++, lua_pop(L, 1)) {
            if (lua_tointeger(L, -1) == node && found > 0)
                luaL_error(L, "replica %I is listed twice; a replica keeps the log of one group", node);
            found = lua_tointeger(L, -1) == node ? group : found;
        }
        lua_pop(L, 1);
    }
    if (found > 0)
        lua_pushinteger(L, found);
}

/* tc_description.group_of; 0: in no group. Arguments: replica, n. Upvalue: `groups`. */
static int ask_group(lua_State *L)
{
    const int groups = lua_upvalueindex(1);
    const lua_Integer node = lua_tointeger(L, 1), n = lua_tointeger(L, 2);
    if (lua_isinteger(L, groups)) {
        if (n % lua_tointeger(L, groups) != 0)
            return luaL_error(L, "expected a multiple of %I replicas, found %I", lua_tointeger(L, groups), n);
        lua_pushinteger(L, node / lua_tointeger(L, groups) + 1);
    } else if (lua_isfunction(L, groups)) {
        lua_pushvalue(L, groups);
        lua_insert(L, 1);
        lua_call(L, 2, 1);
    } else {
        push_listed_group(L, groups, node, n);
    }
    if (lua_isnil(L, -1))
        lua_pushinteger(L, 0);
    else if (!lua_isinteger(L, -1) || lua_tointeger(L, -1) < 1 || lua_tointeger(L, -1) > n)
        return luaL_error(L, "expected a group from 1 to %I, or nil, for replica %I, found %s", n, node,
                          tc_lua_found(L, -1));
    return 1;
}

static void read_groups(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    lua_State *L = r->L;
    const int type = lua_getfield(L, table, "groups");
    const bool is_size = lua_isinteger(L, -1) && lua_tointeger(L, -1) > 0;
    if (type == LUA_TNIL)
        return;
    if (!is_size && type != LUA_TFUNCTION && (type != LUA_TTABLE || lua_rawlen(L, -1) == 0))
        tc_read_mistake(
            r, "groups",
            "lists of replicas like { { 0, 1, 2, 3 }, { 4, 5, 6, 7 } }, their size, or a function of the replica", -1);
    if (d->logs_members || (d->has_epochs && d->epoch_of == 0))
        tc_read_fail(r, "groups", "groups: expected members that the file states, and epochs = … if they change");
    lua_pushcclosure(L, ask_group, 1);
    d->group_of = tc_protocol_function(r, file, "groups");
}

void tc_protocol_members(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    lua_State *L = r->L;
    const int top = lua_gettop(L);
    if (r->code)
        return;
    read_quorums(r, file, table);
    const bool has_epochs = read_epochs(r, file, table);
    lua_settop(L, top);
    const int powers = lua_getfield(L, table, "powers");
    if (powers != LUA_TNIL && powers != LUA_TFUNCTION && !is_number_list(L, top + 1, TC_POWER_MAX / TC_REPLICAS_MAX))
        tc_read_mistake(r, "powers", "a list of whole numbers like { 40, 20, 20, 20 }, or a function of the replica",
                        top + 1);
    lua_getfield(L, table, "members");
    const bool is_by_epoch = check_members(r, file);
    if (is_by_epoch && !has_epochs)
        tc_read_fail(r, "members",
                     "members: expected `epoch` in the entries, or epochs = …, which tell the epoch of a message");
    d->has_epochs = is_by_epoch || (powers == LUA_TFUNCTION && has_epochs && !d->logs_members);
    d->has_weights = powers != LUA_TNIL || (d->logs_members && d->members == 0);
    if (powers != LUA_TNIL || !lua_isnil(L, top + 2)) {
        lua_pushcclosure(L, ask_power, 2);
        d->power = tc_protocol_function(r, file, powers != LUA_TNIL ? "powers" : "members");
    }
    read_groups(r, file, table);
    lua_settop(L, top);
}
