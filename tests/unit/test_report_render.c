/* Reports from result.json and tables: golden JUnit and terminal texts, hostile strings, a missing gnuplot. */
#include "report_fixture.h"
#include "reports/page/report.h"
#include "reports/page/sequence.h"
#include "reports/result_read.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>

static char *read_text(const char *from, const char *name)
{
    struct tc_buf t = {0};
    struct tc_error err = {0};
    if (tc_out_read(from, name, (size_t)32 << 20, &t, &err) != 0)
        fail_msg("%s", err.text);
    tc_buf_add(&t, "");
    return t.data;
}

static void write_text(const char *name, const char *text)
{
    struct tc_buf t = {0};
    tc_buf_add(&t, text);
    assert_int_equal(tc_out_file(dir, name, &t, NULL), 0);
    tc_buf_free(&t);
}

/* TC_GOLDEN_UPDATE=1 rewrites the golden file; review it before committing. */
static void compare_golden(const char *name, const struct tc_buf *text)
{
    assert_false(text->failed);
    if (getenv("TC_GOLDEN_UPDATE"))
        assert_int_equal(tc_out_file(GOLDEN, name, text, NULL), 0);
    char *golden = read_text(GOLDEN, name);
    assert_string_equal(tc_buf_get(text), golden);
    free(golden);
}

static void junit_is_golden(void **state)
{
    static const char *const names[] = {"violated", "holds"};
    for (size_t i = 0; i < 2; i++) {
        char file[32];
        struct tc_buf t = {0};
        json_t *result = golden_result(names[i]);
        tc_junit_write(result, "out/equivocate-half/latest", &t);
        snprintf(file, sizeof file, "%s.junit.xml", names[i]);
        compare_golden(file, &t);
        tc_buf_free(&t);
        json_decref(result);
    }
}

static void terminal_is_golden(void **state)
{
    static const char *const names[] = {"violated", "holds"};
    for (size_t i = 0; i < 2; i++) {
        char file[32];
        struct tc_buf t = {0};
        json_t *result = golden_result(names[i]);
        tc_result_migrate(result);
        tc_terminal_write(result, "out/equivocate-half/latest/report.html", false, false, &t);
        snprintf(file, sizeof file, "%s.terminal.txt", names[i]);
        compare_golden(file, &t);
        assert_null(strchr(tc_buf_get(&t), '\033'));
        tc_buf_free(&t);
        tc_terminal_write(result, "report.html", true, true, &t);
        assert_non_null(strstr(tc_buf_get(&t), "\033[32m"));
        tc_buf_free(&t);
        tc_terminal_write(result, "report.html", false, true, &t);
        snprintf(file, sizeof file, "%s.verbose.txt", names[i]);
        compare_golden(file, &t);
        tc_buf_free(&t);
        json_decref(result);
    }
}

static int command(const char *format, const char *file)
{
    char line[512];
    snprintf(line, sizeof line, format, dir, file);
    return system(line);
}

static void render_golden(const char *name)
{
    struct tc_error err = {0};
    json_t *result = golden_result(name);
    char *messages = read_text(GOLDEN, "messages.tsv");
    assert_int_equal(tc_json_save(dir, "result.json", result, NULL), 0);
    write_text("messages.tsv", messages);
    write_text("plots/series.tsv",
               "time_s\tdecisions_per_s\toperations_per_s\tp50_ms\tp95_ms\tp99_ms\tmax_ms\tm\tb\tv\n"
               "0.000\t0\t0\tNaN\tNaN\tNaN\tNaN\t0\t0\t0\n"
               "0.100\t900\t900\t1.1\t1.5\t2.0\t3.0\t9\t9\t0\n"
               "0.200\t950\t950\t1.1\t1.5\t2.0\t3.0\t9\t9\t0\n");
    write_text("plots/latency.tsv", "time_s\tp50_ms\tp95_ms\tp99_ms\tmax_ms\tdecisions\n"
                                    "0.050\tNaN\tNaN\tNaN\tNaN\t0\n"
                                    "0.150\t1.1\t1.5\t2.0\t3.0\t900\n"
                                    "0.250\t1.1\t1.5\t2.0\t3.0\t950\n");
    write_text("plots/views.tsv", "\"replica 0\"\tview\n0.1\t0\n0.2\t0\n\n\n\"replica 1\"\tview\n0.1\t0\n0.2\t1\n");
    assert_int_equal(tc_report_render(dir, &err), 0);
    free(messages);
    json_decref(result);
}

static void the_page_is_self_contained(void **state)
{
    render_golden("violated");
    char *html = read_text(dir, "report.html");
    assert_non_null(strstr(html, "<h1>Two correct replicas decided different values"));
    assert_non_null(strstr(html, "#87: replace pre-prepare 0→3 view 0 sequence 41"));
    assert_non_null(strstr(html, "turncoat run lua/scenarios/equivocate-half.lua --bug prepare-digest-ignored"));
    assert_non_null(
        strstr(html, "<code><span>turncoat</span> <span>run</span> <span>lua/scenarios/equivocate-half.lua<"));
    assert_non_null(strstr(html, "data:image/svg+xml;base64,"));
    assert_non_null(strstr(html, "<div class=\"sq\""));
    assert_non_null(strstr(html, "changed pre-prepare v0 s41 <tspan class=\"v2\">77aa<"));
    assert_null(strstr(html, "src=\"http"));
    assert_null(strstr(html, "No picture"));
    free(html);
    assert_int_equal(command("xmllint --noout %s/%s", "junit.xml"), 0);
    assert_int_equal(command("xmllint --noout %s/%s", "plots/sequence.svg"), 0);
    assert_int_equal(command("xmllint --noout %s/%s", "plots/latency.svg"), 0);
    assert_int_equal(access(dir, F_OK), 0);
    char *gp = read_text(dir, "plots/latency.gp");
    assert_null(strstr(gp, "mouse"));
    free(gp);
}

static void an_incomplete_file_is_removed(void **state)
{
    struct rlimit old, small;
    struct tc_buf text = {0};
    struct tc_error err = {0};
    char path[128];
    snprintf(path, sizeof path, "%s/half", dir);
    tc_buf_add(&text, "more than four bytes");
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    small = (struct rlimit){.rlim_cur = 4, .rlim_max = old.rlim_max};
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    int rc = tc_out_file(dir, "half", &text, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    signal(SIGXFSZ, SIG_DFL);
    assert_int_equal(rc, TC_EIO);
    assert_non_null(strstr(err.text, strerror(EFBIG)));
    assert_int_equal(access(path, F_OK), -1);
    tc_buf_free(&text);
}

static void repairs_and_signers_are_listed_separately(void **state)
{
    json_t *result = golden_result("holds");
    json_object_set_new(json_object_get(json_object_get(result, "faults"), "by_verb"), "heal",
                        json_pack("{s:i,s:i,s:b}", "asked", 3, "bitten", 2, "repair", 1));
    json_object_set_new(result, "signed_for", json_array());
    char *html = page_of(result);
    assert_non_null(strstr(html, "heal <small>no fault</small>"));
    assert_non_null(strstr(html, "Named traitors: replica 0; signed for: none."));
    free(html);
}

static void a_missed_threshold_has_its_unit(void **state)
{
    struct tc_buf t = {0};
    json_t *result = golden_result("holds");
    json_object_set_new(result, "thresholds",
                        json_pack("[{s:s,s:s,s:b,s:f},{s:s,s:s,s:b,s:f}]", "metric", "client_latency", "condition",
                                  "p(99)<1ms", "met", 0, "value", 6.59e7, "metric", "view_changes", "condition",
                                  "value<=3", "met", 0, "value", 7.0));
    tc_terminal_write(result, "", false, true, &t);
    assert_non_null(strstr(tc_buf_get(&t), "p(99)<1ms, measured 65.9 ms\n"));
    assert_non_null(strstr(tc_buf_get(&t), "value<=3, measured 7\n"));
    assert_null(strstr(tc_buf_get(&t), "report"));
    tc_buf_free(&t);
    json_decref(result);
}

/* Puts a hostile text into every string of the model. */
static void poison(json_t *value)
{
    static const char text[] = "]]><script>alert(1)</script>'\"&\x1b[2J\x01\xc2\x9b\n\xe2\x80\xaejavascript:x";
    const char *key;
    json_t *child;
    size_t i;
    if (json_is_string(value) && *json_string_value(value)) {
        json_string_set_nocheck(value, text);
    } else if (json_is_array(value)) {
        json_array_foreach(value, i, child) poison(child);
    } else if (json_is_object(value)) {
        json_object_foreach(value, key, child)
        {
            if (strcmp(key, "verdict") != 0 && strcmp(key, "status") != 0)
                poison(child);
        }
    }
}

static void hostile_strings_are_escaped(void **state)
{
    struct tc_error err = {0};
    json_t *result = golden_result("violated");
    struct tc_buf terminal = {0};
    poison(result);
    assert_int_equal(tc_json_save(dir, "result.json", result, NULL), 0);
    write_text("messages.tsv",
               "said_ns\theard_ns\tfrom\tto\ttype\tkind\tphase\tview\tsequence\tdigest\tfate\tdecision\n"
               "1\t2\t0\t1\t<script>alert(1)</script>\tpropose\t\t0\t41\t\"><script>\tforged\t1\n"
               "5\t5\t0\n\n\t\t\t\t\t\t\t\t\t\t\t\n"
               "99999999999999999999\t2\t70000\t1\tt\tvote\t\t0\t41\td\tpassed\t1\n"
               "5\t6\t200\t2\tr\tvote\t\t0\t41\tdd\tunknown\t7\n");
    assert_int_equal(tc_report_render(dir, &err), 0);
    char *html = read_text(dir, "report.html");
    assert_null(strstr(html, "<script>alert"));
    assert_null(strstr(html, "href=\"javascript"));
    assert_null(strchr(html, '\033'));
    assert_non_null(strstr(html, "&lt;script&gt;alert"));
    free(html);
    assert_int_equal(command("xmllint --noout %s/%s", "junit.xml"), 0);
    assert_int_equal(command("xmllint --noout %s/%s", "plots/sequence.svg"), 0);
    tc_terminal_write(result, "x\x1b[2J", false, true, &terminal);
    tc_terminal_write(result, "x\x1b[2J", false, false, &terminal);
    assert_null(strchr(tc_buf_get(&terminal), '\033'));
    tc_buf_free(&terminal);
    json_decref(result);
}

static void malformed_models_are_harmless(void **state)
{
    static const char *const models[] = {
        "{}",
        "{\"oracles\":7,\"first\":[],\"phases\":{\"a\":1},\"metrics\":\"x\",\"repeat\":{},\"faults\":[],\"cost\":1}",
        "{\"oracles\":[null,3,{\"status\":\"violated\",\"findings\":[5]}],\"first\":{\"evidence\":[null]},"
        "\"phases\":[{\"name\":\"during\",\"begin_ns\":-1,\"end_ns\":9e99}],\"traitors\":[-4,1e9,\"x\",900],"
        "\"metrics\":[null,{\"value\":1e300,\"unit\":\"ns\"},{\"value\":-1e300}],\"cost\":{\"by_type\":[{}]},"
        "\"faults\":{\"asked\":-1,\"by_verb\":{\"<x>\":{\"asked\":-3.5}}},\"duration_ns\":-7,\"exit\":\"no\"}",
    };
    for (size_t i = 0; i < sizeof models / sizeof *models; i++) {
        struct tc_error err = {0};
        struct tc_buf t = {0};
        json_t *result = json_loads(models[i], 0, NULL);
        assert_int_equal(tc_render(dir, result, &err), 0);
        assert_int_equal(command("xmllint --noout %s/%s", "junit.xml"), 0);
        tc_terminal_write(result, NULL, true, true, &t);
        tc_terminal_write(result, NULL, true, false, &t);
        json_decref(result);
        tc_buf_free(&t);
    }
}

static void a_missing_or_malformed_result_is_an_error(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(tc_report_render("/nonexistent/run", &err), TC_ENOT_FOUND);
    assert_non_null(strstr(err.text, "/nonexistent/run/result.json"));
    write_text("result.json", "{ \"name\": ");
    assert_int_equal(tc_report_render(dir, &err), TC_EMALFORMED);
    assert_non_null(strstr(err.text, "line 1"));
    write_text("result.json", "[1]");
    assert_int_equal(tc_report_render(dir, &err), TC_EMALFORMED);
}

/* Other programs may change a number's type: without an error the report would show 0. */
static void a_value_of_a_wrong_type_is_an_error(void **state)
{
    static const struct {
        const char *path[3], *value, *expected;
    } wrong[] = {
        {{"decisions"}, "\"n/a\"", "expected a number as \"decisions\""},
        {{"cluster", "replicas"}, "null", "expected a number as \"cluster.replicas\""},
        {{"duration_ns"}, "\"3,5\"", "expected a number or null as \"duration_ns\""},
        {{"as_expected"}, "\"TRUE\"", "expected true or false as \"as_expected\""},
        {{"verdict"}, "null", "expected a text as \"verdict\""},
        {{"traitors"}, "[\"0\"]", "expected a number as \"traitors\""},
        {{"recovered_ns"}, "null", NULL},
        {{"decisions"}, "7.0", NULL},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct tc_error err = {0};
        json_t *result = golden_result("violated"), *at = result;
        const char *const *name = wrong[i].path;
        for (; name[1]; name++)
            at = json_object_get(at, *name);
        json_object_set_new(at, *name, json_loads(wrong[i].value, JSON_DECODE_ANY, NULL));
        assert_int_equal(tc_json_save(dir, "result.json", result, NULL), 0);
        json_decref(result);
        assert_int_equal(tc_report_render(dir, &err), wrong[i].expected ? TC_EMALFORMED : 0);
        assert_non_null(strstr(err.text, wrong[i].expected ? wrong[i].expected : ""));
    }
}

static void count_unlisted(const json_t *value, const char *name, size_t *unlisted)
{
    const char *key;
    json_t *item, *parent;
    json_object_foreach((json_t *)value, key, item) count_unlisted(item, key, unlisted);
    if (!json_is_number(value) || strcmp(name, "id") == 0)
        return;
    parent = json_pack("{s:s}", name, "n/a");
    if (tc_result_check(parent, "", NULL) == 0) {
        print_error("reports/result_read.c does not list \"%s\"\n", name);
        ++*unlisted;
    }
    json_decref(parent);
}

static void every_number_of_a_result_is_listed(void **state)
{
    static const char *const names[] = {"violated", "holds"};
    size_t unlisted = 0;
    for (size_t i = 0; i < 2; i++) {
        json_t *result = golden_result(names[i]);
        count_unlisted(result, "", &unlisted);
        json_decref(result);
    }
    assert_int_equal(unlisted, 0);
}

static void an_unreadable_table_of_messages_is_an_error(void **state)
{
    struct tc_error err = {0};
    char *messages = read_text(GOLDEN, "messages.tsv"), wide[] = "s\0a\0i\0d\0";
    json_t *result = golden_result("violated");
    assert_int_equal(tc_json_save(dir, "result.json", result, NULL), 0);
    json_decref(result);
    char *marked = malloc(strlen(messages) + 4);
    sprintf(marked, "\xef\xbb\xbf%s", messages);
    write_text("messages.tsv", marked);
    assert_int_equal(tc_report_render(dir, &err), 0);
    char *html = read_text(dir, "report.html");
    assert_non_null(strstr(html, "<svg"));
    write_text("messages.tsv", "said_ns\theard_ns\tfrom\n1\t2\t0\n1,000\t2\t0\n");
    assert_int_equal(tc_report_render(dir, &err), TC_EMALFORMED);
    assert_non_null(strstr(err.text, "messages.tsv: line 3: expected whole numbers"));
    err = (struct tc_error){0};
    for (char *at = messages; *at; at++)
        *at = *at == '\t' ? ';' : *at;
    write_text("messages.tsv", messages);
    assert_int_equal(tc_report_render(dir, &err), TC_EMALFORMED);
    assert_non_null(strstr(err.text, "messages.tsv: line 1: expected columns with tabs"));
    struct tc_buf t = {0};
    tc_buf_bytes(&t, wide, sizeof wide);
    assert_int_equal(tc_out_file(dir, "messages.tsv", &t, NULL), 0);
    err = (struct tc_error){0};
    assert_int_equal(tc_report_render(dir, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "UTF-16"));
    tc_buf_free(&t);
    free(html);
    free(marked);
    free(messages);
}

static void a_missing_gnuplot_is_reported(void **state)
{
    char *path = strdup(getenv("PATH"));
    setenv("PATH", "/nonexistent", 1);
    render_golden("holds");
    setenv("PATH", path, 1);
    free(path);
    char *html = read_text(dir, "report.html");
    assert_non_null(strstr(html, "No picture: gnuplot is not installed"));
    free(html);
}

static void a_failing_gnuplot_is_reported(void **state)
{
    char *path = strdup(getenv("PATH")), *log;
    char fake[96], with[4096];
    snprintf(fake, sizeof fake, "%s/gnuplot", dir);
    write_text("gnuplot", "#!/bin/sh\necho broken >&2\nexit 3\n");
    assert_int_equal(chmod(fake, 0755), 0);
    snprintf(with, sizeof with, "%s:%s", dir, path);
    setenv("PATH", with, 1);
    render_golden("holds");
    setenv("PATH", path, 1);
    free(path);
    char *html = read_text(dir, "report.html");
    assert_non_null(strstr(html, "No picture: gnuplot failed"));
    free(html);
    log = read_text(dir, "plots/gnuplot.log");
    assert_non_null(strstr(log, "broken"));
    free(log);
}

static void draw_sequence(const json_t *result, const char *rows, struct tc_buf *svg, struct tc_buf *caption)
{
    struct tc_sequence *s = tc_sequence_new(result, NULL, rows);
    assert_non_null(s);
    tc_sequence_svg(s, svg);
    tc_sequence_caption(s, caption);
    tc_sequence_free(s);
}

/* The window opened after slot 40 was proposed: the picture would begin in the middle of that slot. */
static void the_picture_begins_with_a_proposal(void **state)
{
    static const char rows[] =
        "said_ns\theard_ns\tfrom\tto\ttype\tkind\tphase\tview\tsequence\tdigest\tfate\tdecision\n"
        "100\t\t1\t2\tprepare\tvote\tprepare\t0\t40\taaaa\tdropped\t1\n"
        "200\t210\t0\t2\tpre-prepare\tpropose\t\t0\t41\tbbbb\tpassed\t\n"
        "300\t\t1\t2\tprepare\tvote\tprepare\t0\t41\tbbbb\tdropped\t2\n"
        "\t310\t1\t2\tprepare\tvote\tprepare\t0\t41\tcccc\tcorrupted\t\n";
    struct tc_buf svg = {0}, caption = {0};
    json_t *result = golden_result("holds");
    draw_sequence(result, rows, &svg, &caption);
    assert_non_null(strstr(tc_buf_get(&caption), "Sequence number 41"));
    assert_non_null(strstr(tc_buf_get(&svg), "corrupted prepare v0 s41 <tspan class=\"v2\">cccc<"));
    tc_buf_free(&svg);
    tc_buf_free(&caption);
    json_decref(result);
}

/* Relayed messages are attributed to their signer; a repeated proposal of the same value is not drawn again. */
static void the_picture_names_the_signers(void **state)
{
    static const char rows[] =
        "said_ns\theard_ns\tfrom\tto\ttype\tkind\tphase\tview\tsequence\tdigest\tfate\tdecision\tsigner\n"
        "200\t210\t0\t2\tproposal\tpropose\t\t0\t41\tbbbb\tpassed\t\t\n"
        "300\t310\t1\t2\tprevote\tvote\tprevote\t0\t41\tbbbb\tpassed\t\t\r\n"
        "300\t310\t1\t2\tprevote\tvote\tprevote\t0\t41\tbbbb\tpassed\t\t3\n" /* no repetition of the one above */
        "400\t\t1\t2\tproposal\tpropose\t\t0\t41\tcccc\treplaced\t1\t0\n"
        "\t400\t1\t2\tproposal\tpropose\t\t0\t41\tcccc\tchanged\t\t0\n"
        "500\t\t1\t3\tproposal\tpropose\t\t0\t41\tcccc\treplaced\t2\t0\n"
        "\t500\t1\t3\tproposal\tpropose\t\t0\t41\tdddd\tchanged\t\t0\n";
    struct tc_buf svg = {0}, caption = {0};
    json_t *result = golden_result("holds");
    draw_sequence(result, rows, &svg, &caption);
    const char *picture = tc_buf_get(&svg);
    assert_non_null(strstr(picture, ">prevote v0 s41 <tspan class=\"v1\">bbbb<"));
    assert_non_null(strstr(picture, ">3's prevote v0 s41 <tspan class=\"v1\">bbbb<"));
    assert_non_null(strstr(picture, ">created: 0's proposal v0 s41 <tspan class=\"v2\">cccc<"));
    assert_non_null(strstr(picture, ">changed 0's proposal v0 s41 <tspan class=\"v3\">dddd<"));
    tc_buf_free(&svg);
    tc_buf_free(&caption);
    json_decref(result);
}

/* With many messages about the faulty slot the picture stays bounded, and states the number of omitted ones. */
static void the_picture_is_bounded(void **state)
{
    json_t *result = golden_result("violated");
    struct tc_buf rows = {0}, svg = {0}, caption = {0};
    tc_buf_add(&rows, "said_ns\theard_ns\tfrom\tto\ttype\tkind\tphase\tview\tsequence\tdigest\tfate\tdecision\n");
    for (unsigned i = 0; i < 5000; i++)
        tc_buf_format(&rows, "%u\t%u\t%u\t%u\tprepare\tvote\tprepare\t%u\t41\t9c41\tpassed\t\n", i * 1000, i * 1000 + 5,
                      i % 4, (i + 1) % 4, i / 4);
    draw_sequence(result, tc_buf_get(&rows), &svg, &caption);
    unsigned arrows = 0;
    for (const char *at = strstr(tc_buf_get(&svg), "<g transform="); at; at = strstr(at + 1, "<g transform="))
        arrows++;
    assert_int_equal(arrows, TC_SEQUENCE_CHOSEN_MAX);
    assert_non_null(strstr(tc_buf_get(&svg), "found here"));
    assert_non_null(strstr(tc_buf_get(&caption), " rows are left out"));
    tc_buf_free(&rows);
    tc_buf_free(&svg);
    tc_buf_free(&caption);
    json_decref(result);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(junit_is_golden),
        cmocka_unit_test(terminal_is_golden),
        cmocka_unit_test_setup_teardown(the_page_is_self_contained, make_dir, remove_dir),
        cmocka_unit_test(the_picture_begins_with_a_proposal),
        cmocka_unit_test(the_picture_names_the_signers),
        cmocka_unit_test_setup_teardown(an_incomplete_file_is_removed, make_dir, remove_dir),
        cmocka_unit_test(repairs_and_signers_are_listed_separately),
        cmocka_unit_test(a_missed_threshold_has_its_unit),
        cmocka_unit_test_setup_teardown(hostile_strings_are_escaped, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(malformed_models_are_harmless, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_missing_or_malformed_result_is_an_error, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_value_of_a_wrong_type_is_an_error, make_dir, remove_dir),
        cmocka_unit_test(every_number_of_a_result_is_listed),
        cmocka_unit_test_setup_teardown(an_unreadable_table_of_messages_is_an_error, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_missing_gnuplot_is_reported, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_failing_gnuplot_is_reported, make_dir, remove_dir),
        cmocka_unit_test(the_picture_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
