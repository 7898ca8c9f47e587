/* What scripts and turncoat tell each other as data: the tables of c:report, and which errors are mistakes. */
#include "script_fixture.h"

static int run_handler(struct world *w, const char *body)
{
    with_handler(w, body);
    return world_message(w, make_slot(w, "prepare", 2, 3, 0, 1, 1));
}

static void test_a_table_arrives_as_sorted_json_with_its_note(void **state)
{
    struct world *w = world_new(4);
    assert_int_equal(run_handler(w, "c:note('x') c:report('one', { z = { 2, 2.0 }, a = 'é\\n', m = true }, 'shown')"
                                    "c:report('two', {})"),
                     0);
    const struct tc_plan_table *tables = w->plan->tables;
    assert_int_equal(w->plan->table_count, 2);
    assert_string_equal(tables[0].name, "one");
    assert_string_equal(tables[0].json, "{\"a\":\"\\u00E9\\n\",\"m\":true,\"z\":[2,2.0]}");
    assert_string_equal(w->plan->notes[tables[0].note], "shown");
    assert_string_equal(w->plan->notes[tables[1].note], "two");
    world_free(w);
}

static void test_a_table_is_whole_or_refused(void **state)
{
    static const struct {
        const char *body;
        int status;
        uint32_t tables;
    } rows[] = {
        {"c:report('t', { a = ('x'):rep(256 * 1024 - 8) })", 0, 1},
        {"c:report('t', { a = ('x'):rep(256 * 1024 - 7) })", TC_ESCRIPT, 0},
        {"for i = 1, 8 do c:report('t', {}) end", 0, 8},
        {"for i = 1, 9 do c:report('t', {}) end", TC_ESCRIPT, 0},
        {"for i = 1, 40 do c:note(i) end c:report('t', {}) c:note(41)", 0, 1},
        {"for i = 1, 40 do c:note(i) end c:report('t', {}) c:report('t', {})", TC_ESCRIPT, 0},
        {"local t = {} t.t = t c:report('t', t)", TC_ESCRIPT, 0},
        {"c:report('t', { a = 0 / 0 })", TC_ESCRIPT, 0},
        {"c:report('t', { a = '\\255' })", TC_ESCRIPT, 0},
        {"c:report('t', { a = m })", TC_ESCRIPT, 0},
        {"c:report('t', 'text')", TC_ESCRIPT, 0},
        {"c:report('', {})", TC_ESCRIPT, 0},
        {"c:report('a\"b', {})", TC_ESCRIPT, 0},
    };
    struct world *w = world_new(4);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(run_handler(w, rows[i].body), rows[i].status);
        if (rows[i].status == 0)
            assert_int_equal(w->plan->table_count, rows[i].tables);
    }
    world_free(w);
}

static void test_the_tables_of_a_run_are_bounded(void **state)
{
    struct world *w = world_new(4);
    const struct tc_message *m = make_slot(w, "prepare", 2, 3, 0, 1, 1);
    with_handler(w, "s.text = s.text or ('x'):rep(1024 * 1024 - 2) c:report('t', {}, s.text)");
    for (int i = 0; i < 64; i++)
        handles(w, m);
    assert_int_equal(world_message(w, m), TC_ESCRIPT);
    world_free(w);
}

static void test_a_trial_passes_on_mistakes_whatever_their_words(void **state)
{
    static const struct {
        const char *make;
        int status;
    } rows[] = {
        {"return absent", TC_ESCRIPT},
        {"absent = 1", TC_ESCRIPT},
        {"return m.veiw", TC_ESCRIPT},
        {"for i = 1, 300 do c:send(m) end", TC_ESCRIPT},
        {"return {} + 1", TC_ESCRIPT},
        {"return m:sign(2)", 0},
        {"pcall(function() return absent end) error('undeclared global')", 0},
    };
    struct world *w = world_new(4);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char body[256];
        snprintf(body, sizeof body, "local made = probe.use 'trial'.make(function() %s end) c:note(made)",
                 rows[i].make);
        assert_int_equal(run_handler(w, body), rows[i].status);
        if (rows[i].status == 0)
            assert_string_equal(w->plan->notes[0], "nil");
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_table_arrives_as_sorted_json_with_its_note),
        cmocka_unit_test(test_a_table_is_whole_or_refused),
        cmocka_unit_test(test_the_tables_of_a_run_are_bounded),
        cmocka_unit_test(test_a_trial_passes_on_mistakes_whatever_their_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
