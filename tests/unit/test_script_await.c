/* The function `run` of an attack, c:await, c:intercept, c:betray and c:release with a selection. */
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

/* Loads an attack with the body of `run` on line 2, and begins it. */
static int begin(struct world *w, const char *body, const char *rest)
{
    char text[4096];
    snprintf(text, sizeof text, "return attack \"t\" { summary = \"t\", run = function(c, a)\n%s\nend, %s }\n", body,
             rest);
    if (world_text(w, text))
        fail_msg("%s", w->err.text);
    w->ledger.frozen = false;
    return world_begin(w);
}

static void begins(struct world *w, const char *body, const char *rest)
{
    if (begin(w, body, rest))
        fail_msg("%s", w->err.text);
}

static void assert_failure(const struct world *w, int rc, int code, const char *says)
{
    if (rc != code || !strstr(w->err.text, says))
        fail_msg("expected %d and \"%s\", found %d and \"%s\"", code, says, rc, w->err.text);
}

static void assert_note(const struct world *w, const char *text)
{
    assert_int_equal(w->plan->note_count, text ? 1 : 0);
    if (text)
        assert_string_equal(w->plan->notes[0], text);
}

/* Makes the call of the last timer of the plan. */
static int fire(struct world *w)
{
    assert_true(w->plan->timer_count > 0);
    w->now_ns = w->plan->timers[w->plan->timer_count - 1].due_ns;
    return world_call(
        w, (struct tc_call){.kind = TC_CALL_TIMER, .token = w->plan->timers[w->plan->timer_count - 1].token});
}

static void messages_are_awaited_in_turn(void **state)
{
    struct world *w = *state;
    begins(w,
           "local first = c:await { kind = 'vote', phase = 'prepare', to = { 2, 3 }, hold = true }\n"
           "local second = c:await { phase = 'commit', where = function(m) return m.sequence > first.sequence end }\n"
           "c:note(first.sequence .. ' ' .. second.sequence) c:send(first) c:finish()",
           "");
    handles(w, make_slot(w, "prepare", 0, 1, 0, 5, 1));
    assert_int_equal(w->plan->verdict.verb, TC_FORWARD);
    const struct tc_message *held = make_slot(w, "prepare", 1, 3, 0, 6, 1);
    handles(w, held);
    assert_int_equal(w->plan->verdict.verb, TC_DROP);
    handles(w, make_slot(w, "commit", 1, 3, 0, 6, 1));
    assert_note(w, NULL);
    handles(w, make_slot(w, "commit", 1, 3, 0, 7, 1));
    assert_note(w, "6 7");
    assert_int_equal(w->plan->verdict.verb, TC_FORWARD);
    assert_true(w->plan->finish && w->plan->op_count == 1 && w->plan->ops[0].from == 1 && w->plan->ops[0].to == 3);
    assert_memory_equal(w->plan->ops[0].frame.data, held->frame.data, held->frame.len);
    handles(w, held);
    assert_int_equal(w->plan->verdict.verb, TC_FORWARD);
}

static void one_timer_serves_several_timeouts(void **state)
{
    struct world *w = *state;
    begins(w,
           "repeat local m = c:await { timeout = 2 } until not m c:note('quiet at ' .. c.now) c:await(1) c:note('end')",
           "");
    const struct tc_call first = {.kind = TC_CALL_TIMER, .token = w->plan->timers[0].token};
    w->now_ns = SECOND_NS;
    handles(w, make_slot(w, "prepare", 0, 1, 0, 5, 1));
    assert_int_equal(w->plan->timer_count, 0);
    w->now_ns = 2 * SECOND_NS;
    assert_int_equal(world_call(w, first), 0);
    assert_note(w, NULL);
    assert_int_equal(fire(w), 0);
    assert_note(w, "quiet at 3.0");
    assert_int_equal(fire(w), 0);
    assert_note(w, "end");
}

static void events_and_conditions_are_awaited(void **state)
{
    struct world *w = *state;
    begins(w,
           "assert(c:await(function() return 7 end) == 7)\n"
           "c:note(c:await { event = 'decide', node = 2 }.sequence)\n"
           "c:note(c:await { event = 'view', view = 3 }.node) assert(c:view_of(1) == 3 and not c:view_of(2))"
           " assert(c:decided(1) == 9 and not c:decided(0))\n"
           "c:note(c:await(function() return c.state.seen end, 5))\n"
           "c:await { kind = 'reply' }",
           "on_message = function(c, m) c.state.seen = m.type end");
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 1, .executed.sequence = 9};
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_DECIDE, .observation = &o}), 0);
    assert_note(w, NULL);
    o.node = 2;
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_DECIDE, .observation = &o}), 0);
    assert_note(w, "9");
    o = (struct tc_observation){.kind = TC_OBS_VIEW, .node = 1, .view.view = 3};
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_VIEW, .observation = &o}), 0);
    assert_note(w, "1");
    handles(w, make_slot(w, "commit", 1, 3, 0, 7, 1));
    assert_note(w, "commit");
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_END}), 0);
    assert_non_null(strstr(w->plan->checks[0].why, ":6 waited for a "));
}

static void intercept_stands_for_on_message(void **state)
{
    struct world *w = *state;
    begins(w,
           "c:intercept(function() return hold('x') end) c:await { sequence = 2 }\n"
           "c:release('x') c:intercept(nil)",
           "on_message = function() return delay(1) end");
    handles(w, make_slot(w, "commit", 1, 3, 0, 1, 1));
    assert_int_equal(w->plan->verdict.verb, TC_HOLD);
    handles(w, make_slot(w, "commit", 1, 3, 0, 2, 1));
    assert_int_equal(w->plan->ops[0].verb, TC_RELEASE);
    assert_int_equal(w->plan->verdict.verb, TC_FORWARD); /* the release covers the message of this call */
    handles(w, make_slot(w, "commit", 1, 3, 0, 3, 1));
    assert_int_equal(w->plan->verdict.verb, TC_DELAY);
    begins(w, "c:intercept(function() return 5 end)", "");
    raises(w, make_slot(w, "commit", 1, 3, 0, 3, 1), ":2: a handler returns an action");
}

static void pcall_spans_a_wait(void **state)
{
    struct world *w = *state;
    begins(w,
           "local ok, why = pcall(function() c:await(1) error('late', 0) end)\n"
           "local fine, m = pcall(c.await, c, {})\n"
           "c:note(tostring(ok) .. ' ' .. why .. ' ' .. tostring(fine) .. ' ' .. m.type)\n"
           "c:await(1)\n"
           "error('at last')",
           "");
    assert_int_equal(fire(w), 0);
    handles(w, make_slot(w, "commit", 1, 3, 0, 3, 1));
    assert_note(w, "false late true commit");
    assert_failure(w, fire(w), TC_ESCRIPT, ":6: at last\nstack traceback:");
}

static void limits_hold_in_run(void **state)
{
    struct world *w = *state;
    w->steps_max = 200000;
    w->memory_max = (size_t)1 << 20;
    begins(w, "c:await(1)\nwhile true do pcall(function() while true do end end) end", "");
    assert_failure(w, fire(w), TC_ELIMIT, ":3: the call used up its budget");
    begins(w, "c:await(1)\npcall(string.rep, 'x', 1 << 21)", "");
    assert_failure(w, fire(w), TC_ELIMIT, "memory cap");
    assert_failure(w, begin(w, "while true do c:await(function() return true end) end", ""), TC_ELIMIT, "budget");
    int rc = begin(w, "while true do c:await(0) end", "");
    for (int i = 0; i < 1000 && rc == 0; i++)
        rc = fire(w);
    assert_failure(w, rc, TC_ELIMIT, "budget");
    begins(w, "while true do for _ = 1, 100000 do end c:await(1) end", "");
    for (int i = 0; i < 5; i++)
        assert_int_equal(fire(w), 0);
}

static void misuse_is_named(void **state)
{
    static const struct {
        const char *body, *rest, *says;
    } cases[] = {
        {"c:await()", "", "a pattern, a function or seconds"},
        {"c:await(-1)", "", "seconds from 0"},
        {"c:await({}, 1)", "", "{ timeout = seconds }"},
        {"c:await { sequense = 1 }", "", ":2: await: unknown key 'sequense' in a pattern; did you mean 'sequence'?"},
        {"c:await { kind = 'prepare' }", "", "pbft has no kind \"prepare\""},
        {"c:await { kind = 'vote' }", "kinds = { 'propose' }", "not among the attack's kinds"},
        {"c:await { phase = 'comit' }", "", "pbft has no phase \"comit\" (did you mean \"commit\"?)"},
        {"c:await { phase = 'precommit' }", "", "It has prepare, commit"},
        {"c:await { type = 'Commit' }", "", "has no type"},
        {"c:await { from = 4 }", "", "replicas from 0 to 3 as 'from'"},
        {"c:await { 'decide', node = 128 }", "", "replicas from 0 to 3 as 'node'"},
        {"c:heard { phase = 'precommit' }", "", "has no phase"},
        {"c:await { to = '1' }", "", "a number or a list as 'to'"},
        {"c:await { hold = 1 }", "", "true or a name as 'hold'"},
        {"c:await { event = 'crash' }", "", "It has decide, view"},
        {"c:await { event = 'view', to = 1 }", "", "unknown key 'to'"},
        {"c:await(function() return c:await(1) end)", "", "does not work in a function that a condition"},
        {"table.sort({ 1, 2 }, function() c:await(1) end)", "", "does not work in a function"},
        {"", "on_start = function(c) c:await(1) end", "in the attack's `run` only"},
        {"", "traitors = function(c) c:betray(1) end", "once the attack has begun"},
        {"c:intercept(5)", "", "a function or nil"},
        {"c:release('x', 5)", "", "a pattern or a message"},
        {"c:release('x', { hold = true })", "", "release: unknown key 'hold'"},
        {"c:betray(128)", "", "a replica"},
        {"c:power(4)", "", "a replica"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_failure(w, begin(w, cases[i].body, cases[i].rest), TC_ESCRIPT, cases[i].says);
    assert_failure(w, world_text(w, "return attack 't' { summary = 't', run = 5 }"), TC_EUSAGE, "run: expected a func");
}

static void traitors_are_added_within_the_bound(void **state)
{
    struct world *w = *state;
    w->ledger.traitors_max = 1;
    begins(w,
           "local m = c:await {}\n"
           "assert(not pcall(m.sign, m, 2) and c:betray(2) and c:betray(2) and c:is_traitor(2))\n"
           "assert(m:sign(2):verify())\n"
           "c:note(select(2, c:betray(3))) assert(#c.traitors == 1)",
           "");
    handles(w, make_slot(w, "commit", 1, 3, 0, 3, 1));
    assert_non_null(strstr(w->plan->notes[0], "the scenario allows 1"));
    assert_true(tc_nodeset_has(&w->plan->traitors, 2) && tc_nodeset_has(&w->ledger.signed_for, 2));
    assert_false(tc_nodeset_has(&w->ledger.traitors, 3));
}

static struct tc_held_message on_hold[3];

static bool get_held(void *engine, size_t index, struct tc_held_message *out)
{
    if (index < 3)
        *out = on_hold[index];
    return index < 3;
}

static void release_selects_held_messages(void **state)
{
    struct world *w = *state;
    const struct tc_message *m = NULL;
    for (uint16_t i = 0; i < 3; i++) {
        m = make_slot(w, "commit", i, 3, 0, 10u + i, 1);
        on_hold[i] = (struct tc_held_message){i ? "x" : "y", m->from, m->to, 0, m->key, m->frame};
    }
    begins(w,
           "local m = c:await {}\n"
           "c:release('x', { to = 3 }) c:release(nil, { where = function(h) return h.sequence == 10 end })\n"
           "c:release('x', m) c:release('x', { phase = 'prepare' })",
           "");
    assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_MESSAGE, .message = m, .get_held = get_held}), 0);
    assert_int_equal(w->plan->op_count, 3);
    assert_int_equal(w->plan->ops[0].frame.len, 2 * TC_HELD_ID_SIZE);
    for (size_t i = 1; i < 3; i++) {
        uint8_t id[TC_HELD_ID_SIZE];
        tc_held_id(&on_hold[2 * i - 2], id);
        assert_int_equal(w->plan->ops[i].frame.len, sizeof id);
        assert_memory_equal(w->plan->ops[i].frame.data, id, sizeof id);
    }
}

static void the_protocol_is_described_neutrally(void **state)
{
    struct world *w = *state;
    begins(w,
           "assert(c.rules == c.rules and c.rules.preset == 'pbft' and c.rules.commit.of == 'prepare')\n"
           "assert(c:quorum_of('commit') == 3 and c:is_quorum({ 0, 1, 3 }, 'view_change'))\n"
           "assert(not c:is_quorum { 0, 1, 128 } and c.view_timeout == 0.5 and c.recovery_bound > 0.5)\n"
           "for _, t in ipairs(c.types) do\n"
           "  if t.kind == 'vote' and t.signed then c:note(t.name .. ' ' .. t.phase .. ' ' .. c:power(1)) end\n"
           "end",
           "");
    assert_int_equal(w->plan->note_count, 2);
    assert_string_equal(w->plan->notes[1], "commit commit 1");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_are_awaited_in_turn),
        TEST(one_timer_serves_several_timeouts),
        TEST(events_and_conditions_are_awaited),
        TEST(intercept_stands_for_on_message),
        TEST(pcall_spans_a_wait),
        TEST(limits_hold_in_run),
        TEST(misuse_is_named),
        TEST(traitors_are_added_within_the_bound),
        TEST(release_selects_held_messages),
        TEST(the_protocol_is_described_neutrally),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
