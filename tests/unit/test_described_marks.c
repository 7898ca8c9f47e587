/* The mark `unconfirmed`: which rules rest on which entries, and mistakes in a mark. */
#include "proxy/protocol/roles.h"

#include "described_fixture.h"

enum { PROPOSAL = 4, PREPARE, COMMIT, DECIDED, CHANGE, REPORT }; /* the lines of the entries */

static int read_marked(int line, const char *mark, const char *preset, const struct tc_protocol **protocol,
                       struct tc_error *err)
{
    static unsigned count; /* a name can be used once */
    char text[1024];
    snprintf(text, sizeof text,
             "local slot = { view = 'v', sequence = 's', value = 'x' }\n"
             "local function at(line) return line == %d and { unconfirmed = %s } or {} end\n"
             "return protocol 'marked%u' { schema = json {}, frame = delimited '\\n', type = 't', says = {\n"
             "  p = propose(slot, { parent = 'on' }, at(4)),\n"
             "  prepare = vote('prepare', slot, at(5)),\n"
             "  commit = vote('commit', slot, at(6)),\n"
             "  decided = certificate('commit', slot, { signers = 'by[]' }, at(7)),\n"
             "  vc = view_change(at(8), { view = 'v', carries = {\n"
             "    qc = certificate('prepare', slot, { signers = 'by[]' }, at(9)) } }),\n"
             "}, leader = function(view, n) return view %% n end, rules = %s {} }",
             line, mark, ++count, preset);
    return read_protocol(text, NULL, protocol, err);
}

static void test_rules_rest_on_what_they_read(void **state)
{
    static const struct {
        const char *mark, *preset, *rule;
        int line;
        bool is_marked;
    } cases[] = {
        {"'role'", "pbft", "commit", PREPARE, true},
        {"'role'", "pbft", "decide", PREPARE, false},
        {"{ 'view', 'value' }", "pbft", "decide", COMMIT, true},
        {"{}", "pbft", "decide", COMMIT, false},
        {"'role'", "pbft", "enter", CHANGE, true},
        {"'role'", "pbft", "commit", CHANGE, false},
        {"'role'", "pbft", "lock", CHANGE, false},
        {"'role'", "simplex", "prepare", CHANGE, true},
        {"'view'", "pbft", "reports", REPORT, true},
        {"'view'", "pbft", "decide", REPORT, false},
        {"'role'", "pbft", "decide", DECIDED, false},
        {"'value'", "pbft", "decide", DECIDED, true},
        {"'view'", "pbft", "prepare", PROPOSAL, true},
        {"'parent'", "pbft", "prepare", PROPOSAL, false},
        {"'parent'", "simplex", "prepare", PROPOSAL, true},
        {"'parent'", "simplex", "commit", PROPOSAL, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_protocol *protocol = NULL;
        struct tc_error err = {0};
        char place[32];
        if (read_marked(cases[i].line, cases[i].mark, cases[i].preset, &protocol, &err) != 0)
            fail_msg("case %zu: %s", i, err.text);
        const char *mark = tc_audit_find_mark(protocol, 0, cases[i].rule);
        snprintf(place, sizeof place, ".lua:%d: ", cases[i].line);
        if ((mark != NULL) != cases[i].is_marked || (mark && !strstr(mark, place)))
            fail_msg("case %zu: %s", i, mark ? mark : "no mark");
        assert_null(tc_audit_find_mark(protocol, TC_ROLE(TC_KIND_SYNC), ""));
    }
}

static void test_wrong_marks_are_refused(void **state)
{
    static const char *const marks[] = {"true", "'veiw'", "{ 'view', 1 }", "{ view = true }"};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        const struct tc_protocol *protocol = NULL;
        struct tc_error err = {0};
        assert_int_not_equal(read_marked(PREPARE, marks[i], "pbft", &protocol, &err), 0);
        assert_non_null(strstr(err.text, "says.prepare.unconfirmed"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules_rest_on_what_they_read),
        cmocka_unit_test(test_wrong_marks_are_refused),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
