/* The scripts' functions for machines: units, limits, and that their use is known before the attack begins. */
#include "script_fixture.h"

static struct world *w;

static int begin(void **state)
{
    w = world_new(4);
    return 0;
}

static int end(void **state)
{
    world_free(w);
    return 0;
}

/* Loads an attack with these further fields, and this body of on_start. */
static void load(const char *fields, const char *body)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "return attack 'x' { summary = 'x', %s on_start = function(c) %s end }", fields,
                   body);
    assert_int_equal(world_text(w, text), 0);
}

static void calls_become_operations(void **state)
{
    static const struct {
        const char *call;
        enum tc_verb verb;
        int64_t amount_ns, drift_ppm;
    } rows[] = {
        {"c:skew(2, -1.5)", TC_SKEW, -1500000000, 0},
        {"c:skew(2, 0, 1.0001)", TC_SKEW, 0, 100},
        {"c:skew(2, 630720000, 0.01)", TC_SKEW, INT64_C(630720000000000000), -990000},
        {"c:skew(2, 0, 100)", TC_SKEW, 0, 99000000},
        {"c:step_clock(2, -0.000000001)", TC_STEP_CLOCK, -1, 0},
        {"c:slow_down(2, 0.005)", TC_SLOW_DOWN, 5000000, 0},
        {"c:slow_sync(2, 3600)", TC_SLOW_SYNC, INT64_C(3600000000000), 0},
        {"c:fail_sync(2)", TC_FAIL_SYNC, 0, 0},
        {"c:fill_disk(2)", TC_FILL_DISK, 0, 0},
        {"c:repair(2)", TC_REPAIR, 0, 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_op *op = w->plan->ops;
        load("", rows[i].call);
        assert_int_equal(tc_script_needs(tc_script_info(w->script), TC_NEEDS_VIRTUAL_TIME), rows[i].verb != TC_REPAIR);
        assert_int_equal(world_begin(w), 0);
        assert_true(w->plan->op_count == 1 && op->verb == rows[i].verb && op->node == 2);
        assert_true(op->amount_ns == rows[i].amount_ns && op->drift_ppm == rows[i].drift_ppm);
    }
}

static void wrong_arguments_are_errors(void **state)
{
    static const char *const rows[][2] = {
        {"c:skew(2)", "number expected"},       {"c:skew(2, 0/0)", "20 years"},
        {"c:step_clock(2, -7e8)", "20 years"},  {"c:skew(2, 0, 0)", "0.01 to 100"},
        {"c:skew(2, 0, 1/0)", "0.01 to 100"},   {"c:slow_down(2, -1)", "0 to 3,600"},
        {"c:slow_sync(2, 3601)", "0 to 3,600"}, {"c:fill_disk(128)", "a replica"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        load("", rows[i][0]);
        assert_int_equal(world_begin(w), TC_ESCRIPT);
        if (!strstr(w->err.text, rows[i][1]))
            fail_msg("%s: %s", rows[i][0], w->err.text);
    }
}

static void a_declaration_overrides_the_calls(void **state)
{
    load("", "c:pause(2) c:stop(2)");
    assert_false(tc_script_needs(tc_script_info(w->script), TC_NEEDS_VIRTUAL_TIME));
    load("processes = function() return { 'pause' } end,", "c:skew(2, 1)");
    assert_false(tc_script_needs(tc_script_info(w->script), TC_NEEDS_VIRTUAL_TIME));
    load("processes = function() return { 'skew' } end,", "c['skew'](c, 2, 1)");
    assert_true(tc_script_needs(tc_script_info(w->script), TC_NEEDS_VIRTUAL_TIME));
}

static void a_script_can_ask_what_is_possible(void **state)
{
    load("", "assert(c:can('kill') == true and c:can('partition') == true) "
             "for _, action in ipairs { 'skew', 'fill_disk', 'twin' } do "
             "  local can, why = c:can(action) assert(can == nil and why:find('--world virtual', 1, true)) end");
    assert_int_equal(world_begin(w), 0);
    load("", "c:can('drop')");
    assert_int_equal(world_begin(w), TC_ESCRIPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_become_operations),
        cmocka_unit_test(wrong_arguments_are_errors),
        cmocka_unit_test(a_script_can_ask_what_is_possible),
        cmocka_unit_test(a_declaration_overrides_the_calls),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
