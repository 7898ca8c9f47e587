/* Calls the functions among a protocol's rules: predicates, and `only`. Each gets the message m, or nil for a decision,
 * and a table that describes the step. */
#include "protocol_rules.h"
#include "proxy/wire/described/parts.h"

static const char functions_key; /* registry key: list of these functions */
static const char question_key;  /* registry key: the present question, as light userdata */

int tc_protocol_rules_keep(lua_State *L)
{
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &functions_key) != LUA_TTABLE) {
        lua_pop(L, 1);
        lua_newtable(L);
        lua_pushvalue(L, -1);
        lua_rawsetp(L, LUA_REGISTRYINDEX, &functions_key);
    }
    const int number = (int)lua_rawlen(L, -1) + 1;
    lua_insert(L, -2);
    lua_rawseti(L, -2, number);
    lua_pop(L, 1);
    return number;
}

/* step.offered(X [, { view = …, value = "any" }]): a list of replicas; nil if that is not known. */
static int list_offered(lua_State *L)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &question_key);
    const struct tc_rule_question *question = lua_touserdata(L, -1);
    const char *name = luaL_checkstring(L, 1);
    struct tc_nodeset signers;
    uint32_t step;
    if (!question)
        return luaL_error(L, "offered: the protocol step is over");
    if (strcmp(name, "proposal") == 0)
        step = TC_STEP_PROPOSAL;
    else if (!tc_protocol_rules_step(&tc_protocol_file_of(L)->description, name, &step))
        return luaL_error(L, "offered: expected \"proposal\", a phase, \"view_change\" or \"new_view\", found \"%s\"",
                          name);
    const bool has_options = lua_istable(L, 2);
    const bool has_view = has_options && lua_getfield(L, 2, "view") != LUA_TNIL;
    const uint64_t view = has_view ? (uint64_t)luaL_checkinteger(L, -1) : question->view;
    const bool is_any = has_options && lua_getfield(L, 2, "value") != LUA_TNIL;
    tc_sandbox_charge(L, 200);
    if (!question->offered(question, step, view, is_any ? NULL : &question->value, &signers))
        return 0;
    lua_newtable(L);
    for (lua_Integer node = 0, count = 0; node < TC_REPLICAS_MAX; node++) {
        if (!tc_nodeset_has(&signers, (uint32_t)node))
            continue;
        lua_pushinteger(L, node);
        lua_rawseti(L, -2, ++count);
    }
    return 1;
}

struct job {
    const struct tc_rule_question *question;
    int function;
    enum tc_truth truth;
};

static int run_function(lua_State *L)
{
    struct job *job = lua_touserdata(L, 1);
    const struct tc_rule_question *question = job->question;
    lua_pushlightuserdata(L, (void *)question);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &question_key);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &functions_key);
    lua_rawgeti(L, -1, job->function);
    if (question->statement && question->statement->fields.base)
        tc_lua_push_fields(L, question->statement->fields, NULL);
    else
        lua_pushnil(L);
    lua_createtable(L, 0, 8);
    tc_lua_set_integer(L, "replica", question->replica);
    tc_lua_set_integer(L, "view", question->view);
    tc_lua_set_integer(L, "sequence", question->sequence);
    tc_lua_set_integer(L, "n", tc_cluster_voters(question->cluster));
    tc_lua_set_integer(L, "f", question->cluster->f);
    tc_lua_set_integer(L, "quorum", question->quorum);
    if (question->value.state == TC_VALUE_BYTES) {
        lua_pushlstring(L, (const char *)question->value.bytes, TC_VALUE_SIZE);
        lua_setfield(L, -2, "value");
    }
    tc_lua_set_function(L, "offered", list_offered);
    lua_call(L, 2, 1);
    if (!lua_isnoneornil(L, -1) && !lua_isboolean(L, -1))
        return luaL_error(L, "expected true, false or nil as the result, found %s", tc_lua_found(L, -1));
    job->truth = lua_isnil(L, -1) ? TC_MAYBE : lua_toboolean(L, -1) ? TC_YES : TC_NO;
    return 0;
}

/* A function that has failed is not called again: safety is open anyway. */
enum tc_truth tc_protocol_rules_ask(void *self, int function, const struct tc_rule_question *question)
{
    struct tc_protocol_file *file = self;
    struct tc_described *protocol = tc_described_of(question->protocol);
    struct tc_sandbox *box = &file->script.box;
    struct job job = {question, function, TC_MAYBE};
    struct tc_error err = {0};
    const struct tc_parts *parts = question->statement ? question->statement->parts : NULL;
    if (protocol->failure.code != 0)
        return TC_MAYBE;
    file->script.generation++;
    box->steps_max = TC_PROTOCOL_STEPS;
    tc_sandbox_arm(box);
    tc_arena_reset(&file->made.arena);
    const int rc = tc_sandbox_protect(box, run_function, &job, &err);
    lua_pushlightuserdata(box->L, NULL);
    lua_rawsetp(box->L, LUA_REGISTRYINDEX, &question_key);
    if (rc == 0)
        return job.truth;
    const bool is_forged = parts && parts->is_forged;
    tc_described_fail(protocol, is_forged, (struct tc_slice){NULL, 0}, "a function of the rules", err.text);
    if (!is_forged)
        tc_described_doubt(protocol);
    return TC_MAYBE;
}
