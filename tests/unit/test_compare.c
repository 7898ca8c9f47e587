/* Comparing run directories: which runs belong together, what cannot be compared, and texts of users on the page. */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "reports/compare/compare.h"
#include "reports/out.h"

static char top[64];

/* What differs between the results of these tests. */
struct made {
    const char *name, *protocol, *error;
    int replicas, seed;
    double latency_ns;
    int minute;        /* of the start */
    const char *basis; /* of the latency, in a virtual run; NULL: the run is live */
};
static const struct made usual = {"correct", "pbft", "", 4, 1, 1e7, 0, NULL};

/* Writes TOP/DIR/result.json. */
static void write_result(const char *dir, struct made made)
{
    struct tc_buf text = {0};
    struct tc_error err = {0};
    char path[600];
    snprintf(path, sizeof path, "%s/%s", top, dir);
    assert_int_equal(tc_files_make_path(path, &err), 0);
    tc_buf_add(&text, "{\"version\":\"0.1.0\",\"name\":\"");
    tc_buf_escape(&text, TC_ESCAPE_JSON, made.name);
    tc_buf_format(&text,
                  "\",\"protocol\":\"%s\",\"world\":\"%s\",\"seed\":\"0x%x\",\"error\":\"%s\",\"verdict\":\"holds\","
                  "\"exit\":0,\"args\":[],\"attack\":\"\",\"phases\":[],\"cluster\":{\"id\":\"%s\",\"replicas\":%d},"
                  "\"environment\":{\"started\":\"2026-01-01T00:%02d:%02dZ\"},\"metrics\":["
                  "{\"name\":\"decisions\",\"tags\":\"\",\"statistic\":\"count\",\"value\":50,\"unit\":\"\"},"
                  "{\"name\":\"decision_latency\",\"tags\":\"phase:during\",\"statistic\":\"p50\",\"value\":%.0f,"
                  "\"unit\":\"ns\",\"basis\":\"%s\"}],\"processor_ns\":1000000000}",
                  made.protocol, made.basis ? "virtual" : "live", made.seed, made.error, dir, made.replicas,
                  made.minute, made.seed, made.latency_ns, made.basis ? made.basis : "");
    assert_int_equal(tc_out_file(path, "result.json", &text, &err), 0);
    tc_buf_free(&text);
}

static int read_below(struct tc_runs *runs, const char *dir, struct tc_error *err)
{
    char path[600];
    snprintf(path, sizeof path, "%s/%s", top, dir);
    return tc_runs_read(runs, path, err);
}

static void write_runs(const char *parent, int count, struct made made)
{
    for (made.seed = 1; made.seed <= count; made.seed++) {
        char dir[300];
        snprintf(dir, sizeof dir, "%.200s/run-%02d", parent, made.seed);
        write_result(dir, made);
        made.latency_ns += 1000;
    }
}

static void runs_of_a_directory(void **state)
{
    struct tc_runs runs = {0};
    struct tc_error err = {0};
    char link[200];
    struct made ended = usual;
    write_runs("several/correct", 3, usual);
    snprintf(link, sizeof link, "%s/several/correct/latest", top);
    assert_int_equal(symlink("run-03", link), 0);
    ended.error = "the disk was full";
    write_result("several/correct/run-04", ended);
    assert_int_equal(read_below(&runs, "several", &err), 0);
    assert_int_equal(runs.count, 3); /* `latest` is one of them */
    assert_int_equal(runs.left_out, 1);
    assert_int_equal(runs.seeds[2], 3);
    assert_string_equal(runs.began[2], "2026-01-01T00:00:03Z");
    assert_int_equal(tc_runs_middle(&runs), 1);
    tc_runs_free(&runs);
    assert_int_equal(read_below(&runs, "several/correct/latest", &err), 0);
    assert_int_equal(runs.count, 1);
    tc_runs_free(&runs);
}

static void expect_refusal(const char *dir, const char *text)
{
    struct tc_runs runs = {0};
    struct tc_error err = {0};
    assert_true(read_below(&runs, dir, &err) < 0);
    if (!strstr(err.text, text))
        fail_msg("%s: \"%s\" lacks \"%s\"", dir, err.text, text);
    tc_runs_free(&runs);
}

static void directories_that_are_refused(void **state)
{
    struct made other = usual;
    char empty[200];
    struct tc_error err = {0};
    write_result("mixed/one", usual);
    other.name = "silent-leader";
    write_result("mixed/two", other);
    expect_refusal("mixed", "scenario: silent-leader and correct");
    other = usual;
    other.error = "x";
    write_result("ended/one", other);
    expect_refusal("ended", "no run in it came to its end");
    snprintf(empty, sizeof empty, "%s/empty/below", top);
    assert_int_equal(tc_files_make_path(empty, &err), 0);
    expect_refusal("empty", "found no result.json");
    expect_refusal("nowhere", "No such file");
}

static int compare_with(struct made made, struct tc_error *err)
{
    const char *const names[] = {"old", "new"};
    struct tc_runs a = {0}, b = {0};
    struct tc_comparison comparison;
    write_result("old", usual);
    write_result("new", made);
    assert_int_equal(read_below(&a, "old", err), 0);
    assert_int_equal(read_below(&b, "new", err), 0);
    const int status = tc_compare(&comparison, &a, &b, names, TC_COMPARE_SHOWN, err);
    tc_runs_free(&a);
    tc_runs_free(&b);
    return status;
}

static void other_clusters_are_not_compared(void **state)
{
    struct made other = usual;
    struct tc_error err = {0};
    assert_int_equal(compare_with(usual, &err), 0);
    other.protocol = "hotstuff";
    assert_int_equal(compare_with(other, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "old and new cannot be compared: protocol: pbft and hotstuff"));
    other = usual;
    other.replicas = 7;
    assert_int_equal(compare_with(other, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "replicas: 4 and 7"));
    other = usual;
    other.basis = TC_JSON_MODELLED;
    assert_int_equal(compare_with(other, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "world: live and virtual"));
}

/* Both builds have 12 runs; the second one's latency is higher by a fifth. */
static void what_is_worse(void **state)
{
    const char *const names[] = {"a", "b"};
    struct tc_runs a = {0}, b = {0};
    struct tc_comparison c;
    struct tc_error err = {0};
    struct made slower = usual;
    slower.latency_ns *= 1.2;
    write_runs("fast", 12, usual);
    write_runs("slow", 12, slower);
    assert_int_equal(read_below(&a, "fast", &err), 0);
    assert_int_equal(read_below(&b, "slow", &err), 0);
    assert_int_equal(tc_compare(&c, &a, &b, names, TC_COMPARE_SHOWN, &err), 0);
    assert_int_equal(tc_compare_find(&c, 1, &err), 0);
    assert_int_equal(c.count, 2); /* median latency, and processor time per decision */
    assert_true(c.can_tell && c.list[0].is_worse && !c.list[1].is_worse && !c.list[1].is_better);
    /* A stored baseline is not compared by what the machine decides. */
    assert_int_equal(tc_compare(&c, &a, &b, names, TC_COMPARE_STORED, &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "no values"));
    tc_runs_free(&a);
    tc_runs_free(&b);
}

static void only_modelled_times_of_virtual_runs_are_compared(void **state)
{
    const char *const names[] = {"a", "b"};
    struct tc_runs a = {0}, b = {0};
    struct tc_comparison c;
    struct tc_error err = {0};
    struct tc_buf terminal = {0};
    struct made made = usual;
    made.basis = TC_JSON_MODELLED;
    write_runs("short", 12, made);
    made.latency_ns *= 2;
    write_runs("long", 12, made);
    assert_int_equal(read_below(&a, "short", &err), 0);
    assert_int_equal(read_below(&b, "long", &err), 0);
    assert_int_equal(tc_compare(&c, &a, &b, names, TC_COMPARE_STORED, &err), 0);
    assert_int_equal(tc_compare_find(&c, 1, &err), 0);
    assert_true(c.count == 1 && c.list[0].is_worse);
    tc_compare_terminal(&c, false, &terminal);
    assert_non_null(strstr(tc_buf_get(&terminal), "Not compared: processor time per decision ("));
    made.basis = TC_JSON_PROCESSOR_BOUND;
    write_result("long/one-more", made);
    tc_runs_free(&b);
    assert_int_equal(read_below(&b, "long", &err), 0);
    assert_int_equal(tc_compare(&c, &a, &b, names, TC_COMPARE_SHOWN, &err), TC_EUSAGE);
    assert_true(tc_compare_is_exact(TC_WORLD(sim)) && !tc_compare_is_exact(TC_WORLD(virtual)));
    tc_buf_free(&terminal);
    tc_runs_free(&a);
    tc_runs_free(&b);
}

static void texts_of_users_stay_text(void **state)
{
    static const char hostile[] = "<script>alert(1)</script>\033[2J";
    const char *const names[] = {hostile, "b\n<b>"};
    struct tc_runs a = {0}, b = {0};
    struct tc_comparison c;
    struct tc_error err = {0};
    struct tc_buf terminal = {0}, page = {0};
    struct made made = usual;
    made.name = hostile;
    write_result("hostile", made);
    assert_int_equal(read_below(&a, "hostile", &err), 0);
    assert_int_equal(read_below(&b, "hostile", &err), 0);
    assert_int_equal(tc_compare(&c, &a, &b, names, TC_COMPARE_SHOWN, &err), 0);
    assert_int_equal(tc_compare_find(&c, 1, &err), 0);
    tc_compare_terminal(&c, false, &terminal);
    assert_null(strchr(tc_buf_get(&terminal), '\033'));
    assert_int_equal(tc_compare_page(&c, top, &err), 0);
    assert_int_equal(tc_out_read(top, "report.html", 1 << 20, &page, &err), 0);
    assert_null(strstr(tc_buf_get(&page), "<script>alert"));
    assert_null(strstr(tc_buf_get(&page), "<b>\n"));
    assert_non_null(strstr(tc_buf_get(&page), "&lt;script&gt;alert(1)"));
    tc_buf_free(&terminal);
    tc_buf_free(&page);
    tc_runs_free(&a);
    tc_runs_free(&b);
}

static void kinds_of_an_archive(void **state)
{
    struct tc_archive archive = {0};
    struct tc_runs own = {0};
    struct tc_error err = {0};
    struct made other = usual;
    char path[200];
    other.name = "silent-leader";
    write_runs("archive/correct", 4, usual);
    write_runs("archive/silent-leader", 2, other);
    other = usual;
    other.seed = 3;
    other.minute = 1;
    write_result("archive/correct/again", other);
    snprintf(path, sizeof path, "%s/archive", top);
    assert_int_equal(tc_archive_read(&archive, path, &err), 0);
    assert_int_equal(archive.count, 2);
    assert_int_equal(archive.kinds[0].count, 2); /* the last directory first */
    assert_int_equal(archive.kinds[1].count, 5);
    /* Seeds 3 and 9: only the first of them is stored, and its newest run counts. */
    other = usual;
    other.seed = 9;
    write_result("own/1", other);
    other.seed = 3;
    write_result("own/2", other);
    assert_int_equal(read_below(&own, "own", &err), 0);
    tc_runs_match_seeds(&archive.kinds[1], &own);
    assert_int_equal(own.count, 1);
    assert_int_equal(archive.kinds[1].count, 1);
    assert_int_equal(archive.kinds[1].seeds[0], 3);
    assert_non_null(strstr(archive.kinds[1].dirs[0], "again"));
    tc_runs_free(&own);
    tc_archive_free(&archive);
}

static int make_top(void **state)
{
    snprintf(top, sizeof top, "/tmp/test-compare-XXXXXX");
    return mkdtemp(top) ? 0 : -1;
}

static int remove_top(void **state)
{
    char command[100];
    snprintf(command, sizeof command, "rm -r %s", top);
    return system(command);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_of_a_directory),
        cmocka_unit_test(directories_that_are_refused),
        cmocka_unit_test(other_clusters_are_not_compared),
        cmocka_unit_test(what_is_worse),
        cmocka_unit_test(only_modelled_times_of_virtual_runs_are_compared),
        cmocka_unit_test(texts_of_users_stay_text),
        cmocka_unit_test(kinds_of_an_archive),
    };
    return cmocka_run_group_tests(tests, make_top, remove_top);
}
