#include "pattern.h"

#include "frame.h"
#include "internal.h"
#include "sites.h"
#include "steps.h"

#include <assert.h>
#include <string.h>

#define KEYS_MAX 24

/* The user values of a filter. They keep its function and its lists alive. */
enum { AT_WHERE = 1, AT_VIEW, AT_SEQUENCE, AT_SLOT, AT_VALUE, AT_UNLIKE, USER_VALUES = AT_UNLIKE };

struct reader {
    lua_State *L;
    int table, filter; /* absolute indexes */
    struct tc_pattern_use use;
    struct tc_filter *f;
    bool is_relative;
};

static size_t append_keys(const char *known[KEYS_MAX], size_t count, const char *const *keys)
{
    for (; keys && *keys; keys++) {
        assert(count < KEYS_MAX);
        known[count++] = *keys;
    }
    return count;
}

static void refuse_key(const struct reader *r, const char *name, const char *const *known, size_t count)
{
    static const char *const synonyms[][2] = {
        {"round", "view"}, {"height", "sequence"}, {"seq", "sequence"}, {"sender", "by"}, {"digest", "value"}};
    char text[320];
    struct tc_text t = tc_text_begin(text, sizeof text);
    const char *near = tc_lua_nearest(name, known, count);
    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++)
        if (strcmp(name, synonyms[i][0]) == 0)
            near = synonyms[i][1];
    if (near)
        luaL_error(r->L, "%s: unknown key '%s' in a pattern; did you mean '%s'?", r->use.verb, name, near);
    for (size_t i = 0; i < count; i++)
        tc_text_add(&t, "%s%s", i ? ", " : "", known[i]);
    luaL_error(r->L, "%s: unknown key '%s' in a pattern. Here it can have %s", r->use.verb, name, text);
}

static void check_keys(const struct reader *r)
{
    static const char *const common[] = {"view", "sequence", "by", "value", "unlike", "where", NULL};
    static const char *const of_messages[] = {"to", "from", "kind", "phase", "type", "signer", "slot", "carried", NULL};
    static const char *const of_events[] = {"event", "node", NULL};
    lua_State *L = r->L;
    const char *known[KEYS_MAX];
    const bool has_events = r->f->kinds & TC_SIGHTING_EVENTS;
    size_t count = append_keys(known, 0, common);
    count = append_keys(known, count, !has_events || (r->f->kinds & TC_SCRIPT_KINDS_ALL) ? of_messages : NULL);
    count = append_keys(known, count, has_events ? of_events : NULL);
    count = append_keys(known, count, r->use.keys);
    const size_t keys = tc_lua_keys(L, r->table);
    for (size_t key = 1; key <= keys; key++) {
        const char *name = lua_rawgeti(L, -1, (lua_Integer)key) == LUA_TSTRING ? lua_tostring(L, -1) : NULL;
        if (!name && lua_tointeger(L, -1) != 1)
            luaL_error(L,
                       "%s: a pattern has one name, or a list of names as in { { \"prepare\", \"commit\" }, view = 0 }",
                       r->use.verb);
        if (name && TC_FIND_WORD(known, count, name) < 0)
            refuse_key(r, name, known, count);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

/* Clears the stack above the filter, and pushes the pattern's entry. False: it has none. */
static bool push_entry(const struct reader *r, const char *key, enum tc_filter_part part)
{
    lua_settop(r->L, r->filter);
    if (lua_getfield(r->L, r->table, key) == LUA_TNIL)
        return false;
    r->f->parts |= part;
    return true;
}

static void *make_array(const struct reader *r, int user_value, size_t bytes)
{
    void *array = lua_newuserdatauv(r->L, bytes, 0);
    lua_setiuservalue(r->L, r->filter, user_value);
    return array;
}

static lua_Integer read_integer(const struct reader *r, const char *key)
{
    int is_whole = 0;
    const lua_Integer number = lua_tointegerx(r->L, -1, &is_whole);
    if (lua_type(r->L, -1) != LUA_TNUMBER || !is_whole)
        luaL_error(r->L, "%s: expected a number or a list as '%s', found %s", r->use.verb, key, tc_lua_found(r->L, -1));
    return number;
}

static void check_not_empty(const struct reader *r, const char *key, bool is_empty)
{
    if (is_empty && r->use.demand == TC_DEMAND_EACH)
        luaL_error(r->L, "%s: '%s' is empty, so nothing can fit", r->use.verb, key);
}

/* Takes a node, a list, or a set as c:split returns it. */
static void read_nodes(const struct reader *r, const char *key, enum tc_filter_part part, struct tc_nodeset *nodes)
{
    lua_State *L = r->L;
    const lua_Integer n = tc_script_of(L)->env.cluster->n;
    const lua_Integer last_client = (r->f->kinds & ~TC_SIGHTING_EVENTS) ? TC_NODES_MAX - 1 : 0;
    lua_Integer stranger = LUA_MININTEGER;
    if (!push_entry(r, key, part))
        return;
    tc_pattern_make_list(L);
    const int list = lua_gettop(L);
    const size_t count = tc_lua_keys(L, list);
    for (size_t i = 1; i <= count; i++) {
        lua_settop(L, list + 1);
        lua_rawgeti(L, list + 1, (lua_Integer)i);
        lua_pushvalue(L, -1);
        if (lua_rawget(L, list) == LUA_TBOOLEAN && lua_toboolean(L, -1))
            lua_pop(L, 1);
        const lua_Integer node = read_integer(r, key);
        if ((node >= 0 && node < n) || (node >= TC_CLIENT_FIRST && node <= last_client))
            tc_nodeset_add(nodes, (uint32_t)node);
        else
            stranger = node;
    }
    const enum tc_pattern_demand least = tc_nodeset_empty(nodes) ? TC_DEMAND_NAMES : TC_DEMAND_EACH;
    if (stranger != LUA_MININTEGER && r->use.demand >= least)
        luaL_error(L, "%s: expected replicas from 0 to %I as '%s', found %I", r->use.verb, n - 1, key, stranger);
    check_not_empty(r, key, tc_nodeset_empty(nodes));
}

/* A number that is this high is probably one of the wire, which the cluster might reach by accident. */
static void check_relative(lua_State *L, const char *verb, const char *key, lua_Integer number)
{
    if (number < 0 || number >= TC_HISTORY_SLOTS)
        luaL_error(L, "%s: expected a %s from 0 to %d, counted from the slot under test, found %I", verb, key,
                   TC_HISTORY_SLOTS - 1, number);
}

/* { min = 1, max = 3 }, on top. */
static void read_range(const struct reader *r, const char *key, uint64_t origin, struct tc_numbers *numbers)
{
    lua_State *L = r->L;
    const int range = lua_gettop(L);
    const bool has_min = lua_getfield(L, range, "min") != LUA_TNIL;
    const lua_Integer min = has_min ? read_integer(r, key) : 0;
    const bool has_max = lua_getfield(L, range, "max") != LUA_TNIL;
    const lua_Integer max = has_max ? read_integer(r, key) : min;
    if (tc_lua_keys(L, range) != (size_t)has_min + has_max || min < 0 || max < min)
        luaL_error(L, "%s: expected a range like { min = 1, max = 3 } as '%s'", r->use.verb, key);
    numbers->min = origin + (uint64_t)min;
    numbers->max = has_max ? origin + (uint64_t)max : UINT64_MAX;
}

/* Reads the entry on top. */
static void read_numbers(const struct reader *r, const char *key, int user_value, uint64_t origin,
                         struct tc_numbers *numbers)
{
    lua_State *L = r->L;
    const size_t count = tc_pattern_make_list(L);
    const bool is_range = tc_lua_keys(L, lua_gettop(L)) != count;
    lua_pop(L, 1);
    if (is_range) {
        read_range(r, key, origin, numbers);
        return;
    }
    check_not_empty(r, key, count == 0);
    uint64_t *list = make_array(r, user_value, count * sizeof *list);
    *numbers = (struct tc_numbers){.min = UINT64_MAX, .list = list, .count = count};
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i + 1);
        const lua_Integer number = read_integer(r, key);
        lua_pop(L, 1);
        if (r->is_relative && user_value != AT_SLOT)
            check_relative(L, r->use.verb, key, number);
        list[i] = origin + (uint64_t)number;
        numbers->min = list[i] < numbers->min ? list[i] : numbers->min;
        numbers->max = list[i] > numbers->max ? list[i] : numbers->max;
    }
}

static void read_place(const struct reader *r)
{
    struct tc_filter *f = r->f;
    if (push_entry(r, "view", TC_FILTER_VIEW))
        read_numbers(r, "view", AT_VIEW, f->origin.view, &f->view);
    if (push_entry(r, "slot", TC_FILTER_SLOT))
        read_numbers(r, "slot", AT_SLOT, 0, &f->slot);
    if (r->is_relative && !r->use.is_expectation && !(f->parts & TC_FILTER_SLOT))
        f->scope = (f->parts & (TC_FILTER_NAME | TC_FILTER_VIEW)) ? TC_SCOPE_SLOT : TC_SCOPE_ONWARD;
    if (!push_entry(r, "sequence", TC_FILTER_SEQUENCE))
        return;
    if (lua_type(r->L, -1) == LUA_TSTRING && strcmp(lua_tostring(r->L, -1), "any") == 0) {
        f->parts &= ~(uint32_t)TC_FILTER_SEQUENCE;
        f->scope = TC_SCOPE_ONWARD;
        return;
    }
    if (r->is_relative && !f->origin.has_sequence)
        luaL_error(r->L, "%s: the proposals of this protocol have no sequence number; select blocks with 'view'",
                   r->use.verb);
    read_numbers(r, "sequence", AT_SEQUENCE, f->origin.sequence, &f->sequence);
}

/* What c:given has found stands for its value. */
static void read_values(const struct reader *r, const char *key, enum tc_filter_part part, struct tc_values *values)
{
    lua_State *L = r->L;
    if (!push_entry(r, key, part))
        return;
    const size_t count = tc_pattern_make_list(L);
    const int entries = lua_gettop(L);
    struct tc_value *list = make_array(r, part == TC_FILTER_VALUE ? AT_VALUE : AT_UNLIKE, count * sizeof *list);
    check_not_empty(r, key, count == 0);
    for (size_t i = 0; i < count; i++) {
        if (lua_rawgeti(L, entries, (lua_Integer)i + 1) == LUA_TTABLE)
            lua_getfield(L, -1, "value");
        tc_lua_read_value(L, lua_gettop(L), &list[i]);
        lua_settop(L, entries);
    }
    *values = (struct tc_values){list, count};
}

static void read_conditions(const struct reader *r)
{
    lua_State *L = r->L;
    r->f->carrier = r->use.carrier;
    if (push_entry(r, "where", TC_FILTER_WHERE)) {
        if (!lua_isfunction(L, -1))
            luaL_error(L, "%s: expected a function as 'where', found %s", r->use.verb, tc_lua_found(L, -1));
        tc_sites_check_condition(L, -1, r->use.verb, r->is_relative && !(r->f->kinds & TC_SIGHTING_EVENTS));
        lua_setiuservalue(L, r->filter, AT_WHERE);
        r->f->carrier = TC_CARRIER_NONE; /* the function would get the carrier, and not what it expects */
    }
    if (push_entry(r, "carried", TC_FILTER_CARRIER)) {
        if (!lua_isboolean(L, -1))
            luaL_error(L, "%s: expected true or false as 'carried', found %s", r->use.verb, tc_lua_found(L, -1));
        r->f->carrier = lua_toboolean(L, -1) ? TC_CARRIER_ANY : TC_CARRIER_NONE;
    }
}

static void check_possible(const struct reader *r)
{
    const struct tc_filter *f = r->f;
    const bool is_loop = tc_nodeset_equal(&f->to, &f->from) || tc_nodeset_equal(&f->to, &f->by);
    const bool is_change = !(f->kinds & ~(1u << TC_KIND_VIEW_CHANGE | 1u << TC_KIND_NEW_VIEW));
    const bool is_first_view = r->is_relative && (f->parts & TC_FILTER_VIEW) && f->view.max == f->origin.view;
    if (is_change && is_first_view && r->use.demand == TC_DEMAND_EACH)
        luaL_error(r->L, "%s: a view change has the view that it asks for, so the first one has view = 1", r->use.verb);
    if (is_loop && tc_nodeset_count(&f->to) == 1 && r->use.demand == TC_DEMAND_EACH)
        luaL_error(r->L, "%s: 'to' is the sender itself, and turncoat sees only messages between different nodes",
                   r->use.verb);
}

/* The library's own code and probes run on every protocol, and deal with a message that never comes. */
static bool is_exempt(struct tc_script *script)
{
    const bool is_in_library = strncmp(script->info.path, script->info.lua_dir, strlen(script->info.lua_dir)) == 0;
    return !script->steps && (is_in_library || tc_frame_is(script, TC_FRAME_PROBE));
}

struct tc_filter *tc_pattern_read(lua_State *L, int table, const struct tc_pattern_use *use)
{
    struct tc_script *script = tc_script_running(L);
    const struct tc_tested_slot *origin = tc_steps_find_origin(L);
    if (!lua_istable(L, table))
        tc_lua_expected(L, table, "a pattern, such as { \"commit\", view = 0 }");
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    struct tc_filter *f = lua_newuserdatauv(L, sizeof *f, USER_VALUES);
    struct reader r = {.L = L, .table = table, .filter = lua_gettop(L), .use = *use, .f = f, .is_relative = origin};
    *f = (struct tc_filter){.is_expectation = use->is_expectation};
    if (origin)
        f->origin = *origin;
    if (is_exempt(script))
        r.use.demand = TC_DEMAND_NOTHING;
    tc_pattern_read_names(L, table, &r.use, f);
    check_keys(&r);
    read_nodes(&r, "by", TC_FILTER_BY, &f->by);
    read_nodes(&r, "node", TC_FILTER_BY, &f->by);
    read_nodes(&r, "signer", TC_FILTER_SIGNER, &f->signer);
    read_nodes(&r, "from", TC_FILTER_FROM, &f->from);
    read_nodes(&r, "to", TC_FILTER_TO, &f->to);
    read_place(&r);
    check_possible(&r);
    read_values(&r, "value", TC_FILTER_VALUE, &f->value);
    read_values(&r, "unlike", TC_FILTER_UNLIKE, &f->unlike);
    read_conditions(&r);
    f->skips_clients = origin && !use->is_expectation && !(f->parts & TC_FILTER_NAME);
    lua_settop(L, r.filter);
    return f;
}

bool tc_pattern_asks(lua_State *L, int filter)
{
    bool is_accepted = true;
    if (lua_getiuservalue(L, filter, AT_WHERE) != LUA_TNIL) {
        lua_pushvalue(L, -2);
        lua_call(L, 1, 1);
        is_accepted = lua_toboolean(L, -1);
    }
    lua_pop(L, 1);
    return is_accepted;
}

struct tc_sighting tc_pattern_read_event(const struct tc_call *call)
{
    struct tc_sighting s = tc_sighting_of_event(call->observation);
    s.time_ns = call->now_ns;
    s.epoch = call->leaders ? call->leaders->epoch : 0;
    s.has_epoch = true;
    if (call->kind == TC_CALL_VIEW) {
        s.sequence = call->view_sequence;
        s.has_sequence = call->has_view_sequence;
    } else {
        s.has_view = !call->is_view_unknown;
    }
    return s;
}

/* The function that c:matcher returns. Upvalue 1: its filter. */
static int match_message(lua_State *L)
{
    struct tc_lua_message *handle;
    const struct tc_filter *f = lua_touserdata(L, lua_upvalueindex(1));
    struct tc_message m = *tc_lua_message_neutral(L, 1, &handle);
    if (handle->statement > 0) {
        m.statements += handle->statement;
        m.statement_count = 1;
    }
    lua_settop(L, 1);
    lua_pushboolean(L, tc_filter_fits_message(f, &m) && tc_pattern_asks(L, lua_upvalueindex(1)));
    return 1;
}

/* c:matcher(pattern) */
static int context_matcher(lua_State *L)
{
    static const char *const keys[] = {"optional", NULL};
    struct tc_pattern_use use = {.verb = "matcher", .keys = keys, .demand = TC_DEMAND_EACH};
    if (lua_istable(L, 2) && lua_getfield(L, 2, "optional") != LUA_TNIL && lua_toboolean(L, -1))
        use.demand = TC_DEMAND_NAMES;
    tc_pattern_read(L, 2, &use);
    lua_pushcclosure(L, match_message, 1);
    return 1;
}

void tc_api_pattern_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"matcher", context_matcher}, {NULL, NULL}};
    tc_lua_register(L, methods);
}
