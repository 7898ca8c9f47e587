/* A run directory on a full or nearly full disk: the verdict is kept, and the least important files are deleted
 * first. */
#define _GNU_SOURCE
#include "../lib/skip.h"
#include "recorder_fixture.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <unistd.h>

static void a_full_disk_does_not_end_the_run(void **state)
{
    struct run r;
    struct tc_verdict_summary summary;
    struct tc_error err = {0};
    struct rlimit old, small;
    begin(&r, "full");
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    small = old;
    small.rlim_cur = 4096; /* every larger file fails as on a full disk */
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    feed_run(&r, true);
    int rc = finish(&r, 5600 * MS, &summary, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    assert_int_equal(rc, TC_EIO);
    assert_non_null(strstr(err.text, "observations.jsonl"));
    assert_int_equal(summary.status, TC_VIOLATED);
    end(&r);
}

/* Fills the disk with trace.pcap, like a capture. */
static void fill_disk(const char *dir)
{
    static const char zeroes[4096];
    char path[600];
    snprintf(path, sizeof path, "%s/trace.pcap", dir);
    int fd = open(path, O_WRONLY | O_CREAT, 0644);
    assert_true(fd >= 0);
    for (int i = 0; i < 4096 && write(fd, zeroes, sizeof zeroes) > 0; i++)
        continue;
    close(fd);
}

/* Result, page and the decisive evidence take precedence over the capture; evidence that does not fit is not listed. */
static void fill_and_finish(const char *size, int code, bool all)
{
    struct run r;
    struct tc_verdict_summary summary;
    struct tc_error err = {0};
    char path[600];
    if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
        mount("tmpfs", out_dir, "tmpfs", 0, size) < 0)
        skip_because("needs root");
    begin(&r, "full");
    feed_run(&r, true);
    execute(&r, 5601 * MS, 2, 101, 1); /* a second finding */
    execute(&r, 5602 * MS, 3, 101, 2);
    fill_disk(r.dir);
    assert_int_equal(finish(&r, 5600 * MS, &summary, &err), code);
    assert_non_null(strstr(err.text, "deleted to make room for the report: trace.pcap"));
    snprintf(path, sizeof path, "%s/trace.pcap", r.dir);
    assert_int_equal(access(path, F_OK), -1);
    static const char *const kept[] = {"report.html", "junit.xml"};
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        snprintf(path, sizeof path, "%s/%s", r.dir, kept[i]);
        assert_int_equal(access(path, R_OK), 0);
    }
    json_t *result = load(r.dir, "result.json"), *oracles = json_object_get(result, "oracles"), *oracle;
    const json_t *first = json_object_get(result, "first");
    size_t i, k, left_out = 0;
    json_decref(load(r.dir, text_of(first, "file")));
    json_array_foreach(oracles, i, oracle)
    {
        json_t *files = json_object_get(oracle, "evidence"), *file;
        left_out += json_array_size(json_object_get(oracle, "findings")) - json_array_size(files);
        json_array_foreach(files, k, file) json_decref(load(r.dir, json_string_value(file)));
    }
    assert_int_equal(left_out == 0, all);
    json_decref(result);
    end(&r);
    assert_int_equal(umount2(out_dir, MNT_DETACH), 0);
}

static void a_full_disk_deletes_the_capture(void **state)
{
    fill_and_finish("size=4m", 0, true);
}

static void a_small_disk_omits_evidence_that_is_not_decisive(void **state)
{
    fill_and_finish("size=300k", TC_EIO, false);
}

static unsigned count_lines(const char *dir, const char *name)
{
    struct tc_buf text = {0};
    unsigned lines = 0;
    assert_int_equal(tc_out_read(dir, name, 1 << 24, &text, NULL), 0);
    for (const char *at = tc_buf_get(&text); (at = strchr(at, '\n')); at++)
        lines++;
    tc_buf_free(&text);
    return lines;
}

/* The decisions that repeat the run are kept longest. */
static void decisions_are_kept_longer_than_observations(void **state)
{
    struct run r;
    struct tc_verdict_summary summary;
    struct tc_error err = {0};
    if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
        mount("tmpfs", out_dir, "tmpfs", 0, "size=1m") < 0)
        skip_because("needs root");
    begin(&r, "full");
    for (uint64_t i = 1; i <= 3000; i++) {
        for (uint16_t node = 0; node < 4; node++)
            execute(&r, i * MS, node, i, 1);
        decide(&r, i, TC_DROP, i, "");
        if (i % 100 == 0)
            tc_recorder_flush(r.recorder);
    }
    assert_int_equal(count_lines(r.dir, "decisions.jsonl"), 3000);
    assert_int_equal(finish(&r, 3000 * MS, &summary, &err), TC_EIO);
    assert_non_null(strstr(err.text, "the disk is full: deleted to make room for the report: observations.jsonl"));
    assert_int_equal(count_lines(r.dir, "decisions.jsonl"), 3000);
    end(&r);
    assert_int_equal(umount2(out_dir, MNT_DETACH), 0);
}

/* A killed run leaves the lines that were flushed last, all of them complete. */
static void flushed_lines_are_in_the_files(void **state)
{
    struct run r;
    begin(&r, "killed");
    tc_recorder_extend(r.recorder, "{}\n", NULL);
    assert_int_equal(count_lines(r.dir, "decisions.jsonl"), 1);
    feed_run(&r, false);
    tc_recorder_flush(r.recorder);
    assert_int_equal(count_lines(r.dir, "decisions.jsonl"), 1 + 2);
    assert_int_equal(count_lines(r.dir, "observations.jsonl"), 1 /* the format */ + 4 + 3 + 400);
    end(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_full_disk_does_not_end_the_run, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(decisions_are_kept_longer_than_observations, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(flushed_lines_are_in_the_files, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_full_disk_deletes_the_capture, make_dir, remove_dir),
        cmocka_unit_test_setup_teardown(a_small_disk_omits_evidence_that_is_not_decisive, make_dir, remove_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
