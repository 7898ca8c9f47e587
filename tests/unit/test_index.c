/* The page of all runs: complete, cheap, and repaired by the next run whatever happened to its files. */
#define _GNU_SOURCE
#include "proxy/base/files/files.h"
#include "report_fixture.h"
#include "reports/index/index.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/wait.h>

static void write_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void path_of(const char *run, const char *name, char path[static 256])
{
    snprintf(path, 256, "%s/out/%s%s%s", dir, run, *name ? "/" : "", name);
}

/* Makes a run directory OUT/RUN whose result has this name, verdict and text. */
static void add_run(const char *run, const char *name, const char *verdict, int exit_code, const char *text)
{
    char path[256];
    struct tc_error err = {0};
    path_of(run, "", path);
    assert_int_equal(tc_files_make_path(path, &err), 0);
    json_t *result = json_pack("{ss ss ss ss si ss s[{ss si sf}]}", "name", name, "protocol", "pbft", "world", "sim",
                               "verdict", verdict, "exit", exit_code, "sentence", text, "phases", "name", "during",
                               "latency_p50_ns", 2000000, "decisions_per_s", 900.0);
    assert_non_null(result);
    assert_int_equal(tc_json_save(path, "result.json", result, &err), 0);
    json_decref(result);
    path_of(run, "report.html", path);
    write_file(path, "");
}

static char *read_out(const char *name)
{
    char out[128];
    struct tc_buf text = {0};
    struct tc_error err = {0};
    snprintf(out, sizeof out, "%s/out", dir);
    assert_int_equal(tc_out_read(out, name, (size_t)64 << 20, &text, &err), 0);
    return text.data;
}

/* The page after an update. */
static char *update(void)
{
    char out[128];
    struct tc_error err = {0};
    snprintf(out, sizeof out, "%s/out", dir);
    assert_int_equal(tc_index_update(out, &err), 0);
    return read_out("index.html");
}

static unsigned count(const char *text, const char *what)
{
    unsigned times = 0;
    for (const char *at = text; (at = strstr(at, what)); at += strlen(what))
        times++;
    return times;
}

static void newest_run_is_first(void **state)
{
    add_run("one/20260101T000000Z-00000001", "one", "holds", 0, "");
    add_run("two/20260301T000000Z-00000001", "two", "violated", 1, "VIOLATED agreement");
    add_run("one/20260201T000000Z-00000001", "one", "holds", 0, "");
    add_run("one/latest", "one", "holds", 0, ""); /* a copy of a link is no run */
    char *page = update();
    const char *first = strstr(page, "href=\"./two/20260301T000000Z-00000001/"),
               *second = strstr(page, "href=\"./one/20260201T000000Z-00000001/"),
               *third = strstr(page, "href=\"./one/20260101T000000Z-00000001/");
    assert_true(first && second && third && first < second && second < third);
    assert_int_equal(count(page, "<tr data-verdict="), 3);
    assert_non_null(strstr(page, "VIOLATED agreement"));
    assert_non_null(strstr(page, "<section id=\"trends\">")); /* scenario one ran twice */
    free(page);
}

static void texts_stay_texts(void **state)
{
    add_run("x/20260101T000000Z-00000001", "</script><img src=x onerror=alert(1)>\"'", "inconclusive", 3,
            "</td></table>\n<b>");
    char *page = update(), *list = read_out(".index.jsonl");
    assert_null(strstr(page, "<img"));
    assert_null(strstr(page, "</td></table>\n<b>"));
    assert_non_null(strstr(page, "&lt;img src=x onerror=alert(1)&gt;&quot;&#39;"));
    assert_int_equal(count(list, "\n"), 2);
    free(list);
    free(page);
}

/* A result of the same size and time is not read again; one that changed is. */
static void known_results_are_not_read_again(void **state)
{
    char path[256];
    struct stat file;
    add_run("x/20260101T000000Z-00000001", "first", "holds", 0, "");
    free(update());
    path_of("x/20260101T000000Z-00000001", "result.json", path);
    assert_int_equal(stat(path, &file), 0);
    add_run("x/20260101T000000Z-00000001", "other", "holds", 0, "");
    const struct timespec times[2] = {file.st_atim, file.st_mtim};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
    char *page = update();
    assert_non_null(strstr(page, ">first<"));
    free(page);
    add_run("x/20260101T000000Z-00000001", "longer", "holds", 0, "");
    page = update();
    assert_non_null(strstr(page, ">longer<"));
    assert_null(strstr(page, ">first<"));
    free(page);
}

/* Another run looked when the page was not written yet. */
static void late_pages_are_found(void **state)
{
    char path[256];
    add_run("x/20260101T000000Z-00000001", "x", "holds", 0, "");
    path_of("x/20260101T000000Z-00000001", "report.html", path);
    assert_int_equal(unlink(path), 0);
    char *page = update();
    assert_non_null(strstr(page, "-00000001/result.json\""));
    free(page);
    write_file(path, "");
    page = update();
    assert_non_null(strstr(page, "-00000001/report.html\""));
    free(page);
}

static void removed_runs_disappear(void **state)
{
    char path[256];
    add_run("x/20260101T000000Z-00000001", "kept", "holds", 0, "");
    add_run("x/20260102T000000Z-00000001", "gone", "holds", 0, "");
    free(update());
    path_of("x/20260102T000000Z-00000001", "result.json", path);
    assert_int_equal(unlink(path), 0);
    char *page = update(), *list = read_out(".index.jsonl");
    assert_null(strstr(page, "gone"));
    assert_null(strstr(list, "gone"));
    assert_non_null(strstr(page, "kept"));
    free(list);
    free(page);
}

static void damaged_lists_are_repaired(void **state)
{
    static const char *const damages[] = {"",
                                          "{\"index\":999}\n",
                                          "no JSON\n",
                                          "{\"index\":1}\n{\"path\":\"x/2026",
                                          "{\"index\":1}\nno JSON\n{\"path\":7}\n[]\n",
                                          "\xff\xfe\n"};
    char path[256];
    add_run("x/20260101T000000Z-00000001", "one", "holds", 0, "");
    add_run("x/20260102T000000Z-00000001", "two", "holds", 0, "");
    char *page = update(), *list = read_out(".index.jsonl");
    path_of(".index.jsonl", "", path);
    for (size_t i = 0; i < sizeof damages / sizeof *damages; i++) {
        write_file(path, damages[i]);
        char *again = update(), *repaired = read_out(".index.jsonl");
        assert_string_equal(page, again);
        assert_string_equal(list, repaired);
        free(again);
        free(repaired);
    }
    assert_int_equal(unlink(path), 0);
    char *again = update();
    assert_string_equal(page, again);
    free(again);
    free(list);
    free(page);
}

static void pages_of_others_are_kept(void **state)
{
    char path[256], out[128];
    struct tc_error err = {0};
    add_run("x/20260101T000000Z-00000001", "x", "holds", 0, "");
    path_of("index.html", "", path);
    snprintf(out, sizeof out, "%s/out", dir);
    write_file(path, "<title>My site</title>");
    assert_int_equal(tc_index_update(out, &err), TC_EUSAGE);
    char *page = read_out("index.html");
    assert_string_equal(page, "<title>My site</title>");
    free(page);
}

static void unreadable_results_are_shown(void **state)
{
    char path[256];
    add_run("broken/20260101T000000Z-00000001", "x", "holds", 0, "");
    path_of("broken/20260101T000000Z-00000001", "result.json", path);
    write_file(path, "{\"name\":");
    char *page = update();
    assert_non_null(strstr(page, ">broken<"));
    assert_non_null(strstr(page, "<tr data-verdict=\"error\""));
    free(page);
}

/* Runs that end at the same time. */
static void simultaneous_updates_lose_nothing(void **state)
{
    enum { PROCESSES = 12 };
    for (int i = 0; i < PROCESSES; i++)
        if (fork() == 0) {
            char run[64], out[128];
            struct tc_error err = {0};
            snprintf(run, sizeof run, "s%d/20260101T000000Z-%08x", i, i);
            snprintf(out, sizeof out, "%s/out", dir);
            add_run(run, "many", "holds", 0, "");
            _exit(tc_index_update(out, &err) == 0 ? 0 : 1);
        }
    for (int i = 0; i < PROCESSES; i++) {
        int status;
        assert_true(wait(&status) > 0);
        assert_int_equal(status, 0);
    }
    char *page = read_out("index.html"), *list = read_out(".index.jsonl");
    assert_int_equal(count(page, "<tr data-verdict="), PROCESSES);
    assert_int_equal(count(list, "\n"), PROCESSES + 1);
    free(list);
    free(page);
}

static void older_runs_are_counted(void **state)
{
    char run[64];
    for (unsigned i = 0; i < TC_INDEX_RUNS_MAX + 3; i++) {
        snprintf(run, sizeof run, "x/20260101T%02u%02u%02uZ-00000001", i / 3600, i / 60 % 60, i % 60);
        add_run(run, "x", "holds", 0, "");
    }
    char *page = update();
    assert_int_equal(count(page, "<tr data-verdict="), TC_INDEX_RUNS_MAX);
    assert_non_null(strstr(page, "3 older runs are left out: this page has the newest 2000"));
    free(page);
}

static void script_has_its_hash(void **state)
{
    unsigned char digest[crypto_hash_sha256_BYTES];
    struct tc_buf text = {0};
    crypto_hash_sha256(digest, (const unsigned char *)tc_index_script, strlen(tc_index_script));
    tc_buf_base64(&text, (struct tc_slice){digest, sizeof digest});
    add_run("one/20260101T000000Z-00000001", "one", "holds", 0, "");
    char *page = update();
    assert_int_equal(count(page, tc_index_script), 1);
    assert_int_equal(count(page, tc_buf_get(&text)), 1);
    free(page);
    tc_buf_free(&text);
}

static void add_gate(const char *run, const char *suite, int exit_code, const char *state, const char *headline)
{
    char path[256];
    struct tc_error err = {0};
    add_run(run, suite, "", exit_code, "");
    json_t *result = json_pack("{ss ss ss si s[]}", "gate", suite, "name", suite, "verdict",
                               exit_code ? "violated" : "passed", "exit", exit_code, "cases");
    if (state)
        tc_json_set(result, "findings", json_pack("[{ss ss}]", "state", state, "headline", headline));
    path_of(run, "", path);
    assert_int_equal(tc_json_save(path, "result.json", result, &err), 0);
    json_decref(result);
}

static void the_latest_gate_of_each_suite_leads(void **state)
{
    add_gate("gate-ci/20261201T100000Z-1", "ci", 1, "new", "an earlier fork");
    add_gate("gate-ci/20261202T100000Z-1", "ci", 0, "known", "a <known> fork");
    add_gate("gate-old/20261101T100000Z-1", "old", 0, NULL, NULL);
    char *page = update();
    *strstr(page, "</header>") = '\0';
    assert_int_equal(count(page, "the latest gate"), 2);
    assert_int_equal(count(page, "no new finding, 1 known"), 1);
    assert_int_equal(count(page, "a &lt;known&gt; fork"), 1);
    assert_int_equal(count(page, "an earlier fork") + count(page, "violated"), 0);
    free(page);
}

int main(void)
{
#define IN_DIR(test) cmocka_unit_test_setup_teardown(test, make_dir, remove_dir)
    const struct CMUnitTest tests[] = {
        IN_DIR(newest_run_is_first),
        IN_DIR(the_latest_gate_of_each_suite_leads),
        IN_DIR(texts_stay_texts),
        IN_DIR(known_results_are_not_read_again),
        IN_DIR(late_pages_are_found),
        IN_DIR(removed_runs_disappear),
        IN_DIR(damaged_lists_are_repaired),
        IN_DIR(pages_of_others_are_kept),
        IN_DIR(unreadable_results_are_shown),
        IN_DIR(simultaneous_updates_lose_nothing),
        IN_DIR(older_runs_are_counted),
        IN_DIR(script_has_its_hash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
