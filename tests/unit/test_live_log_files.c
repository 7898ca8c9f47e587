/* The files of logs as programs write them: with patterns for names, written anew, without a last newline, and with
 * lines that repeat. */
#include "live_harness.h"
#include "proxy/base/files/files.h"
#include "proxy/protocol/protocol.h"

static char dir[64];

/* "x 41" is an execution of 41, "x 41 b" one with another value, "note" a note. */
static int parse_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    char text[64], *end;
    snprintf(text, sizeof text, "%.*s", (int)line.len, (const char *)line.data);
    if (out->node != 2 || (text[0] != 'x' && strcmp(text, "note") != 0))
        return TC_LINE_KNOWN;
    *out = (struct tc_observation){.kind = text[0] == 'x' ? TC_OBS_EXECUTED : TC_OBS_NOTE, .node = TC_NODE_NONE};
    if (text[0] != 'x')
        return 0;
    out->executed.sequence = strtoull(text + 1, &end, 10);
    out->executed.value = (struct tc_value){.state = TC_VALUE_BYTES, .bytes = {*end ? (uint8_t)end[1] : 0}};
    return 0;
}

static const char *path_of(const char *name)
{
    static char paths[2][128];
    static unsigned next;
    char *path = paths[next++ % 2];
    snprintf(path, sizeof paths[0], "%s/%s", dir, name);
    return path;
}

static void write_bytes(int fd, const char *bytes, size_t len)
{
    assert_int_equal(write(fd, bytes, len), len);
}

static void write_file(const char *name, int flags, const char *text)
{
    const int fd = open(path_of(name), O_WRONLY | O_CREAT | flags, 0644);
    assert_true(fd >= 0);
    write_bytes(fd, text, strlen(text));
    close(fd);
}

static struct run *start_with_log(const char *name)
{
    static const struct tc_protocol protocol = {
        .decided_by = TC_DECIDED_BY_LINES, .may_buffer_output = true, .may_repeat_decisions = true};
    static char path[128];
    struct run *run = run_new(0);
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    run->config.parse_line = parse_line;
    run->config.line_protocol = &protocol;
    run->config.log_paths[2] = path;
    run_start(run);
    return run;
}

/* Ends the run. */
static void expect_executions(struct run *run, const char *expected)
{
    char text[256] = "";
    size_t len = 0;
    run_interrupt(run);
    for (size_t i = 0; i < run->engine->seen_count && len < sizeof text; i++) {
        const struct seen *seen = &run->engine->seen[i];
        if (seen->kind == TC_EV_OBSERVED && seen->observation == TC_OBS_EXECUTED)
            len += (size_t)snprintf(text + len, sizeof text - len, "%s%u", len ? " " : "", (unsigned)seen->sequence);
    }
    assert_string_equal(text, expected);
    run_free(run);
}

static int setup(void **state)
{
    (void)snprintf(dir, sizeof dir, "/tmp/tc-test-[files]-XXXXXX");
    assert_non_null(mkdtemp(dir));
    return 0;
}

static int teardown(void **state)
{
    tc_files_discard(dir);
    return 0;
}

static void test_only_the_latest_execution_may_repeat(void **state)
{
    struct run *run = start_with_log("log");
    write_file("log", O_APPEND, "\357\273\277x 1\nx 1\nx 2\nx 2\nx 2 b\nx 3\nx 1\n");
    await_observed(run, TC_OBS_EXECUTED, 5);
    expect_executions(run, "1 2 2 3 1");
}

static void test_a_pattern_skips_old_files_and_follows_new_ones(void **state)
{
    write_file("server.1.log", O_APPEND, "x 90\n");
    write_file("server.2.log", O_APPEND, "x 91\n");
    struct run *run = start_with_log("server.*.log");
    write_file("server.2.log", O_APPEND, "x 1\n");
    await_observed(run, TC_OBS_EXECUTED, 1);
    for (int i = 2; i <= 12; i++) { /* more than stay open */
        char name[32], line[16];
        (void)snprintf(name, sizeof name, "server.%d.log", 100 + i);
        (void)snprintf(line, sizeof line, "x %d\n", i);
        write_file(name, O_APPEND, line);
        await_observed(run, TC_OBS_EXECUTED, i);
    }
    write_file("server.2.log", O_APPEND, "x 13\n");
    await_observed(run, TC_OBS_EXECUTED, 13);
    expect_executions(run, "1 2 3 4 5 6 7 8 9 10 11 12 13");
}

static void test_a_rotated_file_that_still_matches_is_read_once(void **state)
{
    struct run *run = start_with_log("log*");
    write_file("log", O_APPEND, "x 1\nx 2\n");
    await_observed(run, TC_OBS_EXECUTED, 2);
    assert_int_equal(rename(path_of("log"), path_of("log.1")), 0);
    write_file("log", O_APPEND, "x 3\nx 4\n");
    await_observed(run, TC_OBS_EXECUTED, 4);
    write_file("log.2", O_APPEND, "x 3\nx 4\n"); /* a copy, as logrotate makes it before it truncates */
    write_file("log", O_TRUNC, "x 5\n");
    await_observed(run, TC_OBS_EXECUTED, 5);
    expect_executions(run, "1 2 3 4 5");
}

static void test_a_file_that_is_written_anew_tells_only_what_is_new(void **state)
{
    static const char *const versions[] = {"[1]\nx 1\nend", "[2]\nx 1\nx 2\nend", "[3]\nx 1\nx 2\nx 3",
                                           "[4]\nx 2\nx 3\nx 4", "[5]\nx 4 b\n"};
    for (int is_renamed = 0; is_renamed < 2; is_renamed++) {
        unlink(path_of("state"));
        struct run *run = start_with_log("state");
        for (int i = 0; i < 5; i++) {
            write_file(is_renamed ? "next" : "state", O_TRUNC, versions[i]);
            if (is_renamed)
                assert_int_equal(rename(path_of("next"), path_of("state")), 0);
            await_observed(run, TC_OBS_EXECUTED, i + 1);
        }
        expect_executions(run, "1 2 3 4 4");
    }
}

static void test_a_last_line_needs_no_newline(void **state)
{
    struct run *run = start_with_log("log");
    const int fd = open(path_of("log"), O_WRONLY | O_CREAT, 0644);
    write_bytes(fd, "x 10\nnote", 9);
    await_observed(run, TC_OBS_NOTE, 1);
    write_bytes(fd, "\nx 11", 5);
    await_observed(run, TC_OBS_EXECUTED, 2);
    assert_int_equal(atomic_load(&run->observed[TC_OBS_NOTE]), 1);
    expect_executions(run, "10 11");
    close(fd);
}

/* A buffer of 4,096 bytes ends within "x 1234". */
static void test_a_line_that_a_buffer_cuts_is_no_decision(void **state)
{
    char block[4096];
    memset(block, '\n', sizeof block);
    for (size_t i = 0; i < 5; i++) {
        block[i] = "x 1\nx"[i];
        block[sizeof block - 5 + i] = "x 123"[i];
    }
    block[5] = '2';
    struct run *run = start_with_log("log");
    const int fd = open(path_of("log"), O_WRONLY | O_CREAT, 0644);
    write_bytes(fd, block, sizeof block);
    await_observed(run, TC_OBS_EXECUTED, 2);
    expect_executions(run, "1 2");
    close(fd);
}

int main(void)
{
    block_signals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_only_the_latest_execution_may_repeat, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_pattern_skips_old_files_and_follows_new_ones, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_rotated_file_that_still_matches_is_read_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_file_that_is_written_anew_tells_only_what_is_new, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_last_line_needs_no_newline, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_line_that_a_buffer_cuts_is_no_decision, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
