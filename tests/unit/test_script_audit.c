/* What keeps a script from passing by accident: an unfinished `run`, unexecuted calls and undeclared arguments. */
#include "script_fixture.h"

#define SECOND_NS UINT64_C(1000000000)

static int setup(void **state)
{
    *state = world_new(4);
    return 0;
}

static int teardown(void **state)
{
    world_free(*state);
    return 0;
}

/* Begins an attack with the body of `run` on line 2. */
static int begin(struct world *w, const char *body, const char *rest)
{
    char text[2048];
    snprintf(text, sizeof text,
             "return attack 't' { summary = 't', args = { share = { 1, '' }, max = { 1, '' } }, run = function(c, a)\n"
             "%s\nend, %s }",
             body, rest);
    if (world_text(w, text))
        fail_msg("%s", w->err.text);
    w->ledger.frozen = false;
    return world_begin(w);
}

static void end_attack(struct world *w)
{
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_END}), 0);
}

/* The reason for which the last call left the check open, or "". */
static const char *find_open(const struct world *w, const char *name)
{
    for (uint32_t i = 0; i < w->plan->check_count; i++)
        if (strcmp(w->plan->checks[i].name, name) == 0 && w->plan->checks[i].outcome == TC_OPEN)
            return w->plan->checks[i].why;
    return "";
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("expected \"%s\" in \"%s\"", part, text);
}

static void work_ahead_leaves_the_steps_open(void **state)
{
    static const char *const rows[][2] = {
        {"c:await(9)\nc:note('x')\nc:check('x', false)", ":4"},
        {"c:await { kind = 'vote' }", ":2 waited for a vote"},
        {"c:await(9) c:kill(1)", "`kill`"},
        {"c:await(9) c:restart(1)", "`restart`"},
        {"c:await(9)\nc:await { kind = 'vote' }", "`await`"},
        {"c:await(9) pause_for(c, 1, 1)", "`pause_for`"},
        {"c:await(9) c:intercept(forward)", "`intercept`"},
        {"c:check('x',\nc:await(function() end) ~= nil)", "`check`"},
        {"local function hit() c:kill(1) end\nc:await(9) hit()", "`hit`"},
        {"local function nap() return c:await(9) end\nnap()\nc:kill(1)", "`kill`"},
        {"local t = { function() c:await(9) end }\nt[1]()\nc:kill(1)", "`kill`"},
        {"pcall(c.await, c, 9) c:kill(1)", "`kill`"},
        {"if c:await(9) then return else c:kill(1) end", "`kill`"},
        {"for i = 1, 3 do c:await(9) c:kill(i) end", "`kill`"},
        {"repeat c:await(9) until c.view > 0\nc:check('x', true)", "`check`"},
        {"while true do if c:await(9) then break end end c:kill(1)", "`kill`"},
        {"premise_shown(c, 'x') c:await(9) c:kill(1) c:check('x', true)", "`check`"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(begin(w, rows[i][0], ""), 0);
        end_attack(w);
        if (!strstr(find_open(w, "steps"), rows[i][1]))
            fail_msg("%s: found \"%s\"", rows[i][0], find_open(w, "steps"));
    }
}

static void scripts_may_go_on_for_ever(void **state)
{
    static const char *const rows[] = {
        "c:kill(1) c:await(900)",
        "c:await(function() return false end)",
        "c:kill(1) c:await(900) c:restart(1) c:heal() c:intercept(nil) c:note(tostring(c:leader())) c:finish()",
        "local function tidy() c:heal() end\nc:await(900) tidy()",
        "local resume = pause_for(c, 1, 900) c:await(900) resume(c)",
        "while true do c:await(1) c:kill(1) end c:kill(2)",
        "repeat c:await(1) c:kill(1) until false",
        "for _ = 1, math.huge do c:await(1) c:kill(1) end",
        "for _ = 1, 1e6 do c:await(1) c:kill(1) end",
        "for i = 1, 50 do if i > 1 then c:await(1) end c:kill(1) end",
        "::top:: c:await(1) c:kill(1) goto top",
        "local function turn() c:await(1) c:kill(1) return turn() end\nturn()",
        "local function turn() c:await(1) c:kill(1) end\nwhile true do turn() end",
        "while c:await { kind = 'vote' } do c:check('x', false) end",
        "repeat local m = c:await { kind = 'vote' } until m.view > 0\nc:check('x', false)",
        "if c.n == 4 then c:await(900) else c:kill(1) end",
        "if c.n == 4 then return c:await(900) end c:kill(1)",
        "c:finish() c:await(1) c:kill(1)",
        "premise_shown(c, 'x') c:await { kind = 'vote' } c:kill(1)",
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(begin(w, rows[i], ""), 0);
        const uint64_t end_ns = tc_script_find_wait_end_ns(w->script, 0, SECOND_NS);
        end_attack(w);
        if (end_ns > 0 || w->plan->check_count > 0)
            fail_msg("%s: found \"%s\"", rows[i], find_open(w, "steps"));
    }
}

static void each_wait_gets_its_time_once(void **state)
{
    struct world *w = *state;
    assert_int_equal(begin(w,
                           "c:await { kind = 'vote' }\n"
                           "repeat local m = c:await { kind = 'vote' } until m.view == 1\n"
                           "c:await(9) c:kill(1)",
                           ""),
                     0);
    assert_int_equal(tc_script_find_wait_end_ns(w->script, 1, 100), 101);
    assert_int_equal(tc_script_find_wait_end_ns(w->script, 2, 100), 101);
    handles(w, make_slot(w, "commit", 0, 1, 0, 1, 1));
    assert_int_equal(tc_script_find_wait_end_ns(w->script, 3, 100), 103);
    handles(w, make_slot(w, "commit", 0, 1, 0, 2, 1));
    assert_int_equal(tc_script_find_wait_end_ns(w->script, 4, 100), 103);
    handles(w, make_slot(w, "commit", 0, 1, 1, 3, 1));
    assert_int_equal(tc_script_find_wait_end_ns(w->script, 5, 100), 9 * SECOND_NS + 1);
}

static void unexecuted_calls_are_named(void **state)
{
    struct world *w = *state;
    assert_int_equal(begin(w, "if c.n == 9 then c:check('x', false) end", ""), 0);
    end_attack(w);
    assert_string_equal(w->plan->tables[0].name, "unexecuted");
    assert_has(w->plan->tables[0].json, "\"line\":2,\"name\":\"check\"}]");
    assert_int_equal(w->plan->check_count, 0);

    assert_int_equal(begin(w, "if c.n == 9 then c:check('x', c.f == 2) end", ""), 0);
    end_attack(w);
    assert_has(find_open(w, "assertions"), ":2");

    assert_int_equal(begin(w, "c:kill(1)", "on_end = function(c) c:check('x', true) end"), 0);
    end_attack(w);
    assert_int_equal(w->plan->note_count, 0);
    assert_string_equal(find_open(w, "assertions"), "");
}

static void each_check_must_be_executed_or_meant_to_be_left_out(void **state)
{
    static const struct {
        const char *body;
        bool is_open;
    } rows[] = {
        {"c:check('x', true)\nif c.n == 9 then c:check('y', c.f == 2) end", true},
        {"\nc:check('x', true) if c.n == 9 then c:check('y', c.f == 2) end", true},
        {"\nc:check('x', true) c:check(\"y\", true) c:check('z' .. 1, true) c:check('\\65', true)", false},
        {"premise_shown(c, 'x')\nif c.n == 9 then c:check('y', c.f == 2) end", true},
        {"if c.n == 4 then c:kill(1)\nelse c:check('y', c.f == 2) end", true},
        {"if c.n == 4 then c:check('x', true)\nelse c:check('y', c.f == 2) end", false},
        {"c:check('x', true)\nif c.n == 9 then c:check('x', c.f == 2) end", false},
        {"c:check('x', true)\nif a.max > 1 then c:check('y', c.f == 2) end", false},
        {"c:check('applicable', nil)\nif c.n == 9 then c:check('y', c.f == 2) end", false},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(begin(w, rows[i].body, ""), 0);
        end_attack(w);
        if ((strstr(find_open(w, "assertions"), ":3") != NULL) != rows[i].is_open)
            fail_msg("%s", rows[i].body);
    }
}

static void a_result_is_no_verdict(void **state)
{
    static const char *const refused[] = {
        "return false",  "return c.n == 4",           "return 'FAIL'",        "return 1",
        "return drop()", "return nil, 'wrong value'", "return { ok = false }"};
    struct world *w = *state;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        assert_int_equal(begin(w, refused[i], ""), TC_ESCRIPT);
        assert_has(w->err.text, "its result is no verdict");
    }
    assert_int_equal(begin(w, "return c:finish()", "on_end = function(c) return c.n > 9 end"), 0);
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_END}), TC_ESCRIPT);
}

static void a_fault_of_no_length_leaves_a_claim_open(void **state)
{
    struct world *w = *state;
    const struct tc_mishaps mishaps = {.undone = TC_PAUSE};
    assert_int_equal(begin(w, "c:pause(1) c:resume(1)", ""), 0);
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_END, .mishaps = &mishaps}), 0);
    assert_has(find_open(w, "faults"), "pause");
    assert_int_equal(begin(w, "", "kinds = 'all', on_message = function(c, m) if m.to == 1 then drop() end end"), 0);
    end_attack(w);
    assert_has(find_open(w, "faults"), "without `return`");
    assert_int_equal(
        begin(w, "", "kinds = 'all', on_message = function(c, m) local v = drop() return v or delay(1) end"), 0);
    end_attack(w);
    assert_string_equal(find_open(w, "faults"), "");
}

static void a_handler_after_the_attack_corrects_the_report(void **state)
{
    struct world *w = *state;
    assert_int_equal(begin(w, "", "always = true, on_phase = function(c) c:check('x', true) end"), 0);
    end_attack(w);
    assert_has(find_open(w, "assertions"), ":3");
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_PHASE, .phase = TC_RUN_AFTER}), 0);
    assert_string_equal(w->plan->checks[1].name, "assertions");
    assert_int_equal(w->plan->checks[1].outcome, TC_SHOWN);
    assert_null(strstr(w->plan->tables[0].json, "check"));
}

static void undeclared_arguments_are_named(void **state)
{
    struct world *w = *state;
    assert_int_equal(begin(w, "assert((a.min or 7) == 7) a.shares = a.shares or {} assert(not a['\\xff'])", ""), 0);
    end_attack(w);
    assert_has(w->plan->tables[0].json, "\"line\":2,\"name\":\"min\",\"near\":\"max\"");
    assert_int_equal(w->plan->check_count, 0);

    assert_int_equal(begin(w, "assert(c.args.shaer == nil)", ""), 0);
    end_attack(w);
    assert_has(find_open(w, "arguments"), ":2, the argument 'shaer' is not declared");

    assert_int_equal(begin(w, "c:must { 'vote' }", "on_start = function(c, a) c:note(a.shar) end"), TC_ESCRIPT);
    assert_has(w->err.text, ":3: the argument 'shar' is not declared; the nearest declared name is 'share'");
}

static void a_failed_check_names_its_place(void **state)
{
    struct world *w = *state;
    with_handler(w, "c:check('x', false, ('long'):rep(200))");
    handles(w, make_slot(w, "commit", 2, 1, 0, 7, 1));
    assert_has(w->plan->checks[0].why, ":3, on the commit from replica 2 to replica 1 for view 0, sequence 7, value");

    const struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 1, .executed.sequence = 9};
    assert_int_equal(begin(w, "c:await { event = 'decide' } c:check('x', false)", ""), 0);
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_DECIDE, .observation = &o}), 0);
    assert_has(w->plan->checks[0].why, ":2, when replica 1 decided sequence 9)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(work_ahead_leaves_the_steps_open, setup, teardown),
        cmocka_unit_test_setup_teardown(scripts_may_go_on_for_ever, setup, teardown),
        cmocka_unit_test_setup_teardown(each_wait_gets_its_time_once, setup, teardown),
        cmocka_unit_test_setup_teardown(unexecuted_calls_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(each_check_must_be_executed_or_meant_to_be_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(a_result_is_no_verdict, setup, teardown),
        cmocka_unit_test_setup_teardown(a_fault_of_no_length_leaves_a_claim_open, setup, teardown),
        cmocka_unit_test_setup_teardown(a_handler_after_the_attack_corrects_the_report, setup, teardown),
        cmocka_unit_test_setup_teardown(undeclared_arguments_are_named, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failed_check_names_its_place, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
