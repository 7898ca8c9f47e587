/* The script reference lists exactly what the sandbox offers, and its statements about lists, ranges and errors
 * hold. */
#include "script_fixture.h"

#include "lua/host/api/api.h"
#include "lua/host/config/scenario_read.h"
#include "proxy/protocol/leaders.h"

static bool has_row(enum tc_api_scope scope, const char *name)
{
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope && strcmp(row->name, name) == 0)
            return true;
    return false;
}

/* Every key of the table on the stack is a row of one of the scopes, and every row is a key. Pops the table. */
static void check_names(lua_State *L, enum tc_api_scope a, enum tc_api_scope b)
{
    int table = lua_gettop(L);
    size_t keys = 0, rows = tc_api_names(a, NULL, 0) + (a == b ? 0 : tc_api_names(b, NULL, 0));
    lua_pushnil(L);
    while (lua_next(L, table)) {
        lua_pop(L, 1);
        keys++;
        const char *name = lua_tostring(L, -1);
        if (!has_row(a, name) && !has_row(b, name))
            fail_msg("'%s' is offered and not in lua/host/api/api.def (%s)", name, tc_api_scope_title(a));
    }
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        if (row->scope != a && row->scope != b)
            continue;
        lua_getfield(L, table, row->name);
        if (lua_isnil(L, -1))
            fail_msg("'%s' is in lua/host/api/api.def and not offered (%s)", row->name, tc_api_scope_title(row->scope));
        lua_pop(L, 1);
    }
    assert_int_equal(keys, rows);
    lua_pop(L, 1);
}

static void push_index_names(lua_State *L, const char *meta)
{
    luaL_getmetatable(L, meta);
    lua_getfield(L, -1, "__index");
    assert_non_null(lua_getupvalue(L, -1, 1));
    assert_true(lua_istable(L, -1));
}

static void the_reference_lists_what_the_sandbox_offers(void **state)
{
    struct tc_sandbox box = {.open_api = tc_overrides_open_api};
    struct tc_error err = {0};
    assert_int_equal(tc_sandbox_open(&box, 0, 0, TC_SOURCE_LUA_DIR, &err), 0);
    lua_State *L = box.L;
    lua_sethook(L, NULL, 0, 0);
    lua_newtable(L); /* a plain copy, since the environment raises an error for unknown names */
    lua_pushnil(L);
    while (lua_next(L, TC_AT_ENV)) {
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        lua_rawset(L, -4);
    }
    check_names(L, TC_API_VERDICT, TC_API_GLOBAL);
    push_index_names(L, TC_META_MESSAGE);
    check_names(L, TC_API_MESSAGE, TC_API_MESSAGE);
    push_index_names(L, TC_META_CONTEXT);
    check_names(L, TC_API_CONTEXT, TC_API_CONTEXT);
    tc_sandbox_close(&box);
}

static void rows_are_complete_and_grouped_by_scope(void **state)
{
    bool ended[TC_API_SCOPE_COUNT] = {false};
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        assert_false(ended[row->scope]);
        if (row[1].name && row[1].scope != row->scope)
            ended[row->scope] = true;
        assert_non_null(strstr(row->signature, row->name));
        assert_true(row->text[0] && row->text[strlen(row->text) - 1] == '.');
    }
    for (int scope = 0; scope < TC_API_SCOPE_COUNT; scope++)
        assert_in_range(tc_api_names((enum tc_api_scope)scope, NULL, 0), 1, TC_API_NAMES_MAX);
}

/* The fields that on_decide and on_view receive, as text in alphabetical order. */
static void list_event_fields(struct world *w, enum tc_call_kind kind, struct tc_observation *o)
{
    assert_int_equal(world_call(w, (struct tc_call){.kind = kind, .observation = o}), 0);
    char names[256];
    snprintf(names, sizeof names, "%s", w->plan->notes[0]);
    for (char *name = strtok(names, " "); name; name = strtok(NULL, " "))
        if (!has_row(TC_API_EVENT, name))
            fail_msg("an event has '%s', which is not in api.def", name);
}

static void events_have_the_fields_of_the_reference(void **state)
{
    struct world *w = world_new(4);
    assert_int_equal(world_text(w, "local function say(c, e) local t = {} for k in pairs(e) do t[#t + 1] = k end"
                                   " c:note(table.concat(t, ' ')) end\n"
                                   "return attack \"t\" { summary = \"t\", on_decide = say, on_view = say }\n"),
                     0);
    assert_int_equal(world_begin(w), 0);
    struct tc_observation decided = {.kind = TC_OBS_EXECUTED, .node = 1, .executed.sequence = 3};
    decided.executed.value.state = TC_VALUE_BYTES;
    struct tc_observation viewed = {.kind = TC_OBS_VIEW, .node = 1, .view.view = 3};
    list_event_fields(w, TC_CALL_DECIDE, &decided);
    assert_string_equal(w->plan->notes[0], "first node operations sequence value view");
    list_event_fields(w, TC_CALL_VIEW, &viewed);
    assert_string_equal(w->plan->notes[0], "active node timeout view");
    world_free(w);
}

static void a_guessed_view_cannot_be_checked(void **state)
{
    struct world *w = world_new(4);
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', on_view = function(c) c:leader(c.view) end,\n"
                                   "on_decide = function(c, e) c:check('calm', not e.first or c.view == 0) end }"),
                     0);
    assert_int_equal(world_begin(w), 0);
    struct tc_leaders leaders = {0};
    const struct tc_observation decided = {.kind = TC_OBS_EXECUTED}, viewed = {.kind = TC_OBS_VIEW};
    const struct tc_call reads = {.kind = TC_CALL_VIEW, .observation = &viewed, .leaders = &leaders};
    const struct tc_call checks = {.kind = TC_CALL_DECIDE, .observation = &decided, .leaders = &leaders};
    struct tc_call compares = checks;
    compares.first = true;
    tc_leaders_decide(&leaders, 0, false, 1);
    assert_int_equal(world_call(w, compares), 0);
    tc_leaders_decide(&leaders, 0, true, 2);
    assert_int_equal(world_call(w, reads), 0);
    assert_int_equal(world_call(w, checks), 0);
    assert_int_equal(world_call(w, compares), TC_ESCRIPT);
    assert_non_null(strstr(w->err.text, "no message or log line shows the view"));
    world_free(w);
}

static void an_unknown_view_cannot_be_read(void **state)
{
    struct world *w = world_new(4);
    assert_int_equal(
        world_text(w, "return attack 't' { summary = 't', on_view = function(c, e) c:note(e.sequence) end,\n"
                      "on_decide = function(c, e) assert(e.view_unknown and e.reported == 'ab' and not e.value)\n"
                      "if e.first then assert(e.view + e.view == 0) end end }"),
        0);
    assert_int_equal(world_begin(w), 0);
    const struct tc_observation decided = {.kind = TC_OBS_EXECUTED, .text = "ab"}, viewed = {.kind = TC_OBS_VIEW};
    struct tc_call call = {.kind = TC_CALL_DECIDE, .observation = &decided, .is_view_unknown = true};
    assert_int_equal(world_call(w, call), 0);
    assert_int_equal(w->plan->note_count, 0);
    call.first = true;
    assert_int_equal(world_call(w, call), TC_ESCRIPT);
    assert_non_null(strstr(w->err.text, ":3: no message or log line shows the view"));
    call =
        (struct tc_call){.kind = TC_CALL_VIEW, .observation = &viewed, .has_view_sequence = true, .view_sequence = 7};
    assert_int_equal(world_call(w, call), 0);
    assert_string_equal(w->plan->notes[0], "7");
    world_free(w);
}

static void load_attack(struct world *w, const char *body)
{
    char text[4096];
    snprintf(text, sizeof text,
             "return attack \"t\" { summary = \"t\", kinds = \"all\", traitors = { 0 },\n"
             "on_message = function(c, m, a)\n%s\nend }\n",
             body);
    assert_int_equal(world_text(w, text), 0);
    w->ledger.frozen = false;
    assert_int_equal(world_begin(w), 0);
}

static void lists_are_set_as_a_whole(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 5, 77, 0xab);
    load_attack(w, "local vc = c:build('view-change', { view = 3, prepared = {}, checkpoints = { m, m } })\n"
                   "assert(vc.fields.view == 3 and #vc.fields.prepared == 0 and #vc.fields.checkpoints == 2)\n"
                   "assert(vc.fields.checkpoints[2].sender == 2)\n"
                   "local less = vc:with{ checkpoints = { vc.fields.checkpoints[1] } }\n"
                   "assert(#less.fields.checkpoints == 1 and #vc.fields.checkpoints == 2)\n"
                   "less.fields.checkpoints = {}\n"
                   "assert(#less.fields.checkpoints == 0)\n"
                   "return replace(less:sign(0))");
    assert_int_equal(world_message(w, m), 0);
    const struct tc_message *sent = decode_frame(w, w->plan->verdict.frames[0]);
    assert_int_equal(((const Pbft__ViewChange *)sent->statements[0].fields.base)->n_checkpoints, 0);
    static const struct {
        const char *body, *says;
    } refused[] = {{"return m:with{ digest = {} }", "field 'digest'"},
                   {"return c:build('view-change', { checkpoints = { 5 } })", "expected a message, found the number 5"},
                   {"return c:build('view-change', { checkpoints = { a = m } })", "expected a list { value, … }"}};
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        load_attack(w, refused[i].body);
        assert_int_equal(world_message(w, m), TC_ESCRIPT);
        if (!strstr(w->err.text, refused[i].says))
            fail_msg("expected %s, found %s", refused[i].says, w->err.text);
    }
    world_free(w);
}

static void ranges_are_checked_at_load(void **state)
{
    struct world *w = world_new(4);
    static const char text[] =
        "return attack \"t\" { summary = \"t\",\n args = {\n  share = { 1/2, \"s\", min = 0, max "
        "= 1 },\n  count = { 3, \"c\", min = 1 } } }\n";
    assert_int_equal(world_text(w, text), 0);
    w->arg_count = 1;
    w->args[0] = "share=7";
    assert_int_equal(world_text(w, text), TC_EUSAGE);
    assert_non_null(strstr(w->err.text, ":3: argument 'share': expected from 0 to 1, found 7"));
    w->args[0] = "count=0";
    assert_int_equal(world_text(w, text), TC_EUSAGE);
    assert_non_null(strstr(w->err.text, "argument 'count': expected 1 or more, found 0"));
    w->args[0] = "share=1/4";
    assert_int_equal(world_text(w, text), 0);
    w->arg_count = 0;
    assert_int_equal(world_text(w, "return attack \"t\" { summary = \"t\", args = { x = { 5, \"x\", max = 1 } } }"),
                     TC_EUSAGE);
    assert_non_null(strstr(w->err.text, "a default between min and max"));
    world_free(w);
}

static void errors_name_script_and_line_first(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 5, 77, 0xab);
    static const struct {
        const char *body, *says;
    } cases[] = {{"return 5",
                  ":2: a handler returns an action (drop(), delay(seconds), replace(m), …) or nothing; this "
                  "on_message returned the number 5"},
                 {"local x\nwhile true do end", ":4: the call used up its budget"},
                 {"error('plain', 0)", ":3: plain"},
                 {"return m.nonsense", ":3: a message has no 'nonsense'"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        w->steps_max = 100000;
        load_attack(w, cases[i].body);
        assert_true(world_message(w, m) < 0);
        const char *place = strchr(w->err.text, ':');
        if (!place || strncmp(place, cases[i].says, strlen(cases[i].says)) != 0)
            fail_msg("expected script%s, found %s", cases[i].says, w->err.text);
        assert_null(strchr(w->err.text, '[') ? strstr(w->err.text, "[C]: in ?") : NULL);
        assert_true(strncmp(w->err.text, "tmp/", 4) == 0);
    }
    assert_int_equal(world_text(w, "return attack(\n"), TC_ESCRIPT);
    assert_null(strstr(w->err.text, "traceback"));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_reference_lists_what_the_sandbox_offers),
        cmocka_unit_test(rows_are_complete_and_grouped_by_scope),
        cmocka_unit_test(events_have_the_fields_of_the_reference),
        cmocka_unit_test(an_unknown_view_cannot_be_read),
        cmocka_unit_test(a_guessed_view_cannot_be_checked),
        cmocka_unit_test(lists_are_set_as_a_whole),
        cmocka_unit_test(ranges_are_checked_at_load),
        cmocka_unit_test(errors_name_script_and_line_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
