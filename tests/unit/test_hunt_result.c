/* Results of hunts: their tallies and lists of findings, exit codes, and reports. */
#include "proxy/runner/sources/draws/hunt.h"
#include "proxy/runner/sources/draws/sums.h"
#include "reports/findings/known.h"
#include "reports/out.h"
#include "reports/result/result.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char dir[64];

static int make_dir(void **state)
{
    snprintf(dir, sizeof dir, "/tmp/tc-hunt-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}

static int remove_dir(void **state)
{
    char command[96];
    snprintf(command, sizeof command, "rm -rf '%s'", dir);
    return system(command);
}

/* Sets the members of this JSON text, which has ' for ". Returns the object. */
static json_t *set(json_t *object, const char *members)
{
    TC_AUTO(tc_buf) text = {0};
    json_error_t why;
    tc_buf_format(&text, "{%s}", members);
    for (char *quote = strchr(text.data, '\''); quote; quote = strchr(quote, '\''))
        *quote = '"';
    if (json_object_update_new(object, json_loads(text.data, 0, &why)) < 0)
        fail_msg("%s: %s", text.data, why.text);
    return object;
}

static json_t *make_hunt(void)
{
    return set(json_object(), "'hunt': 1, 'name': 'hunt-pbft', 'protocol': 'pbft', 'world': 'sim', 'complete': true,"
                              "'command': 'turncoat hunt hunt-pbft', 'violations': [],"
                              "'total': {'runs': 10, 'bitten': 7, 'busy_ns': 1000}, 'strategies': [{'name': 'random',"
                              "'cannot': ''}, {'name': 'byzzfuzz', 'cannot': '', 'runs': 10, 'bitten': 7}]");
}

static json_t *add_violation(json_t *hunt, const char *oracle, const char *rule)
{
    json_t *v = json_pack("{s:o, s:s, s:s, s:o}", "id", json_sprintf("%s/%s", oracle, *rule ? rule : "violated"),
                          "oracle", oracle, "rule", rule, "dir", json_sprintf("found/1-%s", oracle));
    json_array_append_new(json_object_get(hunt, "violations"), v);
    return set(v, "'text': 'run 41 <&> differs', 'all': {'runs': 1, 'first_run': 41},"
                  "'strategies': {'byzzfuzz': {'runs': 1, 'first_run': 41}}");
}

static int64_t judge(json_t *hunt)
{
    tc_hunt_add_verdict(hunt);
    return tc_json_integer(hunt, "exit");
}

static int64_t judge_without_findings(json_t *hunt)
{
    tc_hunt_add_verdict(hunt);
    return tc_json_integer(json_object_get(hunt, "without_findings"), "exit");
}

/* The text is valid until the next call. */
static const char *show(json_t *hunt, bool verbose)
{
    static char shown[16384];
    TC_AUTO(tc_buf) text = {0};
    tc_hunt_add_verdict(hunt);
    tc_result_add_text(hunt, dir, false, verbose, &text);
    (void)snprintf(shown, sizeof shown, "%s", tc_buf_get(&text));
    return shown;
}

static void render(json_t *hunt, const char *folder)
{
    tc_hunt_add_verdict(hunt);
    assert_int_equal(tc_result_render(hunt, folder, NULL, &(struct tc_error){0}), 0);
}

static void expect_in_file(const char *folder, const char *name, const char *const *parts)
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    assert_int_equal(tc_out_read(folder, name, 1 << 20, &text, &err), 0);
    for (; *parts; parts++)
        if (!strstr(tc_buf_get(&text), *parts))
            fail_msg("%s lacks '%s'", name, *parts);
    assert_true(!strstr(tc_buf_get(&text), "<u>"));
    assert_null(strchr(tc_buf_get(&text), '\033'));
    tc_buf_free(&text);
}

static void write_text(const char *folder, const char *name, char path[static 256])
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    snprintf(path, 256, "%s/%s", dir, folder);
    tc_buf_add(&text, name);
    assert_int_equal(tc_files_make_path(path, &err), 0);
    assert_int_equal(tc_out_file(path, name, &text, &err), 0);
    tc_buf_free(&text);
}

/* ---- tallies ---- */

static json_t *make_tally(const char *id, int run, const char *members)
{
    json_auto_t *origin = json_pack("{s:i}", "run", run), *finding = set(json_pack("{s:s}", "id", id), members);
    json_t *tally = json_object();
    tc_sums_add_run(tally, "random", &(struct tc_sums_run){.is_violated = true, .effective = 2});
    tc_sums_add_finding(tally, "random", origin, finding);
    return tally;
}

static void tallies_add_up_in_any_order(void **state)
{
    json_auto_t *late = make_tally("lock/a", 9, "'text': 'late'"), *early = make_tally("lock/a", 4, "'text': 'early'");
    json_auto_t *one = json_object(), *other = json_object();
    tc_sums_add(one, late, 2);
    tc_sums_add(one, early, 1);
    tc_sums_add(other, early, 1);
    tc_sums_add(other, late, 2);
    assert_true(json_equal(one, other));
    const json_t *record = json_object_get(json_object_get(one, "findings"), "lock/a");
    assert_int_equal(tc_hunt_count_runs(one), 2);
    assert_int_equal(tc_json_integer(record, "runs"), 2);
    assert_int_equal(tc_json_integer(record, "first_run"), 4);
    assert_true(tc_json_number(record, "first_seconds") == 1);
    assert_true(tc_json_is(json_object_get(json_object_get(record, "first"), "finding"), "text", "early"));
}

static void add_findings(struct tc_hunt *hunt, const char *kind, int count, const char *members)
{
    for (int i = 0; i < count; i++) {
        json_auto_t *id = json_sprintf("crashes/%s %d", kind, i);
        json_auto_t *tally = make_tally(json_string_value(id), i, members);
        if (strcmp(kind, "known") == 0)
            tc_known_add(json_string_value(id));
        tc_findings_add(hunt, tally, 0, false);
    }
}

static void only_new_and_provoked_findings_stop_the_hunt_and_none_is_lost_silently(void **state)
{
    json_auto_t *spec = json_object(), *tally = json_pack("{s:{}}", "findings"), *counted = json_object();
    struct tc_campaign merge = {.is_merge = true}; /* it examines nothing yet */
    struct tc_hunt hunt = {.campaign = &merge, .spec = spec, .tally = tally, .counted = counted};
    add_findings(&hunt, "known", TC_DRAWS_FINDINGS_MAX + 1, "");
    add_findings(&hunt, "idle", 1, "'without_attack': true");
    assert_int_equal(json_object_size(counted), 0);
    add_findings(&hunt, "new", 1, "");
    assert_int_equal(json_object_size(counted), 1);
    assert_int_equal(json_object_size(json_object_get(tally, "findings")), TC_DRAWS_FINDINGS_MAX / 2 + 2);
    assert_int_equal(tc_json_integer(tally, "lost"), 0);
    add_findings(&hunt, "further", TC_DRAWS_FINDINGS_MAX / 2, "");
    assert_int_equal(json_object_size(json_object_get(tally, "findings")), TC_DRAWS_FINDINGS_MAX);
    assert_int_equal(tc_json_integer(tally, "lost"), 2);
}

/* ---- verdicts ---- */

static void exit_codes(void **state)
{
    json_auto_t *hunt = make_hunt();
    assert_int_equal(judge(hunt), 0);
    assert_int_equal(judge(set(hunt, "'total': {'runs': 10}")), 3);
    assert_non_null(strstr(tc_json_string(hunt, "why"), "no fault took effect"));
    assert_int_equal(judge(set(hunt, "'error': 'run 3: the script failed'")), 70);
    add_violation(hunt, "agreement", "");
    assert_int_equal(judge(hunt), 1);
    assert_int_equal(judge(set(hunt, "'interrupted': true")), 130);
}

static void any_other_end_of_one_run_fails_a_hunt(void **state)
{
    static const struct {
        const char *members;
        int code;
    } cases[] = {{"'total': {'runs': 100000, 'bitten': 1, 'inconclusive': 99999}", 0},
                 {"'total': {'runs': 100000, 'bitten': 1, 'inconclusive': 100000}", 3},
                 {"'total': {'runs': 100000, 'bitten': 1, 'violated': 1}", 1},
                 {"'violations_lost': 1", 1},
                 {"'failed_runs': 1", 3},
                 {"'complete': false", 3},
                 {"'shards': 2, 'shards_merged': 1", 3},
                 {"'shards': 2, 'shards_merged': 2", 0},
                 {"'strategies': [{'name': 'random', 'cannot': 'no key'}]", 3}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_auto_t *hunt = set(make_hunt(), cases[i].members);
        assert_int_equal(judge(hunt), cases[i].code);
    }
}

static void a_violation_counts_although_a_shard_was_interrupted(void **state)
{
    json_auto_t *hunt = set(make_hunt(), "'shards': 2, 'shards_merged': 2, 'complete': false");
    assert_non_null(strstr(show(hunt, true), "the hunt was interrupted"));
    assert_non_null(strstr(show(hunt, true), "INCONCLUSIVE"));
    add_violation(hunt, "agreement", "");
    assert_int_equal(judge(hunt), 1);
}

/* ---- reports ---- */

static void a_stored_hunt_lists_its_findings_and_waived_causes(void **state)
{
    json_auto_t *hunt = set(make_hunt(), "'waived': [{'id': 'lock/a', 'oracle': 'lock', 'text': 'early'}]");
    TC_AUTO(tc_found_list) list = {0};
    assert_int_equal(judge(hunt), 0);
    add_violation(hunt, "bounded-recovery", "in-view-change");
    set(add_violation(hunt, "crashes", "a"),
        "'last_words': 'bad CRC', 'faults': '', 'cause': 2, 'traitors': [2],"
        "'attack_command': 'turncoat run attack.lua', 'minimal': true, 'shrunk': 1");
    tc_result_list_findings(hunt, dir, &list);
    assert_int_equal(list.count, 3);
    const struct tc_found *halt = tc_found_get(&list, "bounded-recovery/in-view-change");
    assert_true(halt->harm == TC_HARM_HALT && !halt->has_traitors && !halt->is_short);
    assert_string_equal(tc_buf_get(&halt->repeat), "turncoat hunt hunt-pbft");
    const struct tc_found *crash = tc_found_get(&list, "crashes/a");
    assert_true(crash->harm == TC_HARM_CRASH && crash->traitors == 1 && crash->is_short);
    assert_string_equal(tc_buf_get(&crash->last_words), "bad CRC");
    assert_string_equal(tc_buf_get(&crash->repeat), "turncoat run attack.lua");
    assert_int_equal(tc_found_get(&list, "lock/a")->state, TC_FOUND_WAIVED);

    assert_int_equal(judge_without_findings(hunt), 0);
    assert_int_equal(judge_without_findings(set(hunt, "'failed_runs': 6")), 3);
    assert_int_equal(judge_without_findings(set(hunt, "'violations_lost': 1")), 1);
}

static void json_of_other_writers_is_read(void **state)
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    tc_buf_add(
        &text,
        "\xef\xbb\xbf{ \"exit\" : 4.0,\r\n\"shares\": [1.0, 2.5], \"of\": {\"n\": -7.0, \"large\": 1e300} }\r\n\r\n");
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    json_t *read = tc_json_load(dir, "result.json", 1000, &err);
    const json_t *of = json_object_get(read, "of"), *shares = json_object_get(read, "shares");
    assert_int_equal(tc_json_integer(read, "exit"), 4);
    assert_int_equal(tc_json_integer(of, "n"), -7);
    assert_true(tc_json_number(of, "large") == 1e300);
    assert_int_equal(json_integer_value(json_array_get(shares, 0)), 1);
    assert_true(json_real_value(json_array_get(shares, 1)) == 2.5);
    json_decref(read);
    text.len = 0;
    tc_buf_bytes(&text, "{\0}\0", 4);
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    assert_null(tc_json_load(dir, "result.json", 1000, &err));
    assert_non_null(strstr(err.text, "UTF-16"));
    tc_buf_free(&text);
}

static void reports_contain_the_violations(void **state)
{
    json_auto_t *hunt = make_hunt();
    set(add_violation(hunt, "agreement", ""), "'stored': true, 'cause': 2");
    write_text("found/1-agreement", "shrunk.jsonl", (char[256]){0});
    render(hunt, dir);
    expect_in_file(dir, "junit.xml",
                   (const char *[]){"name=\"byzzfuzz agreement\"", "run 41 &lt;&amp;&gt; differs", "failures=\"1\"",
                                    "no fault took effect", NULL}); /* random did nothing */
    expect_in_file(dir, "report.html",
                   (const char *[]){"Run 41 &lt;&amp;&gt;", "/found/1-agreement/shrunk.jsonl", NULL});
    assert_non_null(strstr(show(hunt, true), "VIOLATED  agreement"));
    assert_non_null(strstr(show(hunt, true), "exit 1"));
}

static void expect_brief(json_t *hunt, const char *text)
{
    const char *brief = show(hunt, false);
    unsigned lines = 0;
    for (const char *at = brief + strspn(brief, "\n"); *at; at++)
        lines += *at == '\n';
    if (!strstr(brief, text) || (json_array_size(json_object_get(hunt, "violations")) == 0 && lines > 12))
        fail_msg("expected \"%s\" in a short summary, found:%s", text, brief);
}

static void the_summary_has_names_and_caveats(void **state)
{
    json_auto_t *hunt = make_hunt();
    expect_brief(set(hunt, "'total': {}"), "Raise --budget");
    set(hunt, "'total': {'runs': 10, 'bitten': 7, 'inconclusive': 3}, 'failed_runs': 2");
    expect_brief(hunt, "3 runs found no opening");
    expect_brief(hunt, "no verdict for 2 of 10 runs");

    set(add_violation(hunt, "justification", "decide"), "'without_attack': true");
    set(add_violation(hunt, "agreement", ""), "'cause': 2, 'shrunk': 1, 'confirmed': [1, 3], 'traitors': [1]");
    set(hunt, "'replica_names': ['ann', 'bob']");
    expect_brief(hunt, "(oracle agreement).\n  what happened");
    expect_brief(hunt, "(traitor: bob)");
    expect_brief(hunt, "1 of 3 repetitions");

    for (char rule[] = "a"; *rule <= 'z'; ++*rule)
        add_violation(hunt, "crashes", rule);
    expect_brief(set(hunt, "'interrupted': true"), "also failed    crash");
    expect_brief(hunt, "--resume");
}

static void reports_name_the_cause(void **state)
{
    static const struct {
        const char *members, *sent, *never;
    } cases[] = {
        {"'cause': 2, 'honest': [4, 20]", "4 of 20 runs without the traitor", "suffices"},
        {"'cause': 2", "needs a traitor", "runs without"},
        {"'cause': 1", "network alone suffices, without a traitor; shrunk from 9 faults to 2", "needs a traitor"},
        {"'cause': 2, 'traitors': [1], 'without_attack': true", "agreement, with no traitor", "(traitor"},
        {"'cause': 2, 'traitors': [1], 'shrunk': 0", "It needs no traitor", "(traitor"},
        {"'cause': 9", "not examined", "shrunk from"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_auto_t *hunt = make_hunt();
        set(set(add_violation(hunt, "agreement", ""), "'stored': true, 'minimal': true, 'decisions': 9, 'shrunk': 2"),
            cases[i].members);
        assert_non_null(strstr(show(hunt, true), cases[i].sent));
        assert_null(strstr(show(hunt, true), cases[i].never));
    }
}

/* A hunt on processes of 100 s, with one finding and its attack. */
static json_t *make_process_hunt(void)
{
    json_t *hunt =
        set(make_hunt(), "'world': 'virtual', 'cluster': '<u>.lua', 'seconds': 100, 'states': 100, 'failed_runs': 2,"
                         "'failure': 'port <u>\\u001b[2J in use', 'rules': [{'name': 'adopts', 'runs': 0}],"
                         "'types': [{'name': 'Commit', 'runs': 2}, {'name': 'New<u>View', 'runs': 0}],"
                         "'over_time': [{'runs': 1, 'states': 1}, {'runs': 10, 'states': 100}],"
                         "'strategies': [{'name': 'random', 'cannot': 'no <u> key'}, {'name': 'byzzfuzz', 'cannot': '',"
                         "'lacks': 'skew: <u> has no clock', 'runs': 10, 'bitten': 7, 'busy_ns': 100000000000}]");
    set(add_violation(hunt, "crashes", "view.go:12 < :40"),
        "'stored': true, 'cause': 2, 'honest': [0, 1200], 'live': [2, 3], 'others': [4, 5],"
        "'faults': '{ <u> },\\n{ kill, node = 0 },\\n', 'attack_command': 'turncoat run attack.lua --cluster <u>.lua'");
    return hunt;
}

static void all_reports_tell_what_was_found_and_what_was_not_tested(void **state)
{
    static const char *const parts[] = {"0 of 1200 runs without the traitor",
                                        "2 of 3 live runs",
                                        "4 of 5 other seeds",
                                        "node = 0 },",
                                        "found/1-crashes/attack.lua",
                                        "random can do nothing here: no ",
                                        "by the strategy byzzfuzz: skew",
                                        "2 of 10 runs; the first: port",
                                        "never sent",
                                        "adopts",
                                        "10 runs (360 an hour), 7 effective faults, 100 states",
                                        NULL};
    json_auto_t *hunt = make_process_hunt();
    write_text("found/1-crashes", "attack.lua", (char[256]){0});
    render(hunt, dir);
    expect_in_file(dir, "report.html", parts);
    expect_in_file(dir, "report.html", (const char *[]){"States over time", "runs/hour", NULL});
    expect_in_file(dir, "junit.xml", parts);
    const char *sent = show(hunt, true);
    for (size_t i = 0; parts[i]; i++)
        assert_non_null(strstr(sent, parts[i]));
    assert_null(strchr(sent, '\033'));
    assert_null(strstr(sent, "decisions.jsonl")); /* it has no such file */
}

static void a_hunt_that_could_not_test_proves_nothing(void **state)
{
    json_auto_t *hunt = set(make_process_hunt(), "'violations': [], 'failed_runs': 0");
    assert_int_equal(judge(hunt), 0);
    assert_int_equal(judge(set(hunt, "'failed_runs': 1")), 3);
    render(hunt, dir);
    expect_in_file(dir, "junit.xml", (const char *[]){"<error type=\"inconclusive\" message=\"some runs ended", NULL});
    expect_in_file(dir, "report.html", (const char *[]){"some runs ended", NULL});
}

static void a_merged_report_links_to_the_files_of_its_shards(void **state)
{
    json_auto_t *hunt = set(make_process_hunt(), "'shards': 2, 'shards_merged': 2");
    char found[256], merged[256];
    write_text("shard 0/found/1-crashes", "attack.lua", found);
    write_text("merged", "other", merged);
    tc_json_set(json_array_get(json_object_get(hunt, "violations"), 0), "dir", json_string(found));
    render(hunt, merged);
    expect_in_file(merged, "report.html", (const char *[]){"href=\"../shard%200/found/1-crashes/attack.lua\"", NULL});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tallies_add_up_in_any_order),
        cmocka_unit_test(only_new_and_provoked_findings_stop_the_hunt_and_none_is_lost_silently),
        cmocka_unit_test(exit_codes),
        cmocka_unit_test(any_other_end_of_one_run_fails_a_hunt),
        cmocka_unit_test(a_violation_counts_although_a_shard_was_interrupted),
        cmocka_unit_test(a_stored_hunt_lists_its_findings_and_waived_causes),
        cmocka_unit_test(json_of_other_writers_is_read),
        cmocka_unit_test(reports_contain_the_violations),
        cmocka_unit_test(the_summary_has_names_and_caveats),
        cmocka_unit_test(reports_name_the_cause),
        cmocka_unit_test(all_reports_tell_what_was_found_and_what_was_not_tested),
        cmocka_unit_test(a_hunt_that_could_not_test_proves_nothing),
        cmocka_unit_test(a_merged_report_links_to_the_files_of_its_shards),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
