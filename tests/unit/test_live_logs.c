/* Foreign logs: an unreadable or unknown log is reported by name before the attack begins; a quiet log is not. Phases
 * wait for two decisions. */
#include "live_harness.h"

#include "proxy/nodes/cometbft/lines.h"

#define MS    UINT64_C(1000000)
#define HASH  "996B52B0180E68B1B0EA1E3477823D7A1BA0E523ACA1ECD6C7F994876E8D62C0"
#define OTHER "I[2026-12-18|10:00:00.000] executed block                               module=state height=5\n"

static char dir[64], path[128], unread[4][1200];
static _Atomic int unread_count;

static void append(const char *text)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
}

static void append_block(unsigned height)
{
    char line[256];
    snprintf(line, sizeof line, "10:00AM INF finalizing commit of block hash=" HASH " height=%u module=consensus\n",
             height);
    append(line);
}

static void on_unread(void *self, uint16_t node, const char *text)
{
    assert_int_equal(node, 2);
    snprintf(unread[unread_count++], sizeof unread[0], "%s", text);
}

static int setup(void **state)
{
    snprintf(dir, sizeof dir, "/tmp/tc-test-logs-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/node2.log", dir);
    unread_count = 0;
    return 0;
}

static int teardown(void **state)
{
    unlink(path);
    rmdir(path);
    rmdir(dir);
    return 0;
}

static int parse_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    return tc_cometbft_line_parse(line, arena, out, err);
}

static struct run *run_with_log(void)
{
    struct run *run = run_serving();
    run->engine->observe_bytes = run->engine->observe_votes = true;
    run->config.parse_line = parse_line;
    run->config.log_paths[2] = path;
    run->config.log_where[2] = "cluster.lua:7: ";
    run->config.unread = on_unread;
    run->config.plan = (struct tc_world_plan){
        .phase_ns = {30 * MS, 30 * MS, 0, 0}, .decides_always = true, .decision_wait_ns = 1 * MS};
    return run;
}

/* The position, among all events, of the n-th event with this observation, from 0; SIZE_MAX: there is none. */
static size_t find_event_place(const struct run *run, enum tc_event_kind kind, int observation, size_t index)
{
    for (size_t i = 0; i < run->engine->seen_count; i++) {
        const struct seen *seen = &run->engine->seen[i];
        if (seen->kind == kind && (observation < 0 || (int)seen->observation == observation) && index-- == 0)
            return i;
    }
    return SIZE_MAX;
}

/* One reason, reported once, before the attack. */
static void expect_unread(struct run *run, const char *reason)
{
    assert_int_equal(run->status, 0);
    assert_int_equal(unread_count, 1);
    char expected[256];
    snprintf(expected, sizeof expected, "cluster.lua:7: the log of replica 2, %s, %s", path, reason);
    if (strncmp(unread[0], expected, strlen(expected)) != 0)
        fail_msg("expected \"%s\", found \"%s\"", expected, unread[0]);
    const size_t reported = find_event_place(run, TC_EV_OBSERVED, TC_OBS_UNREAD, 0);
    assert_true(reported < find_event_place(run, TC_EV_PHASE, -1, 1));
    run_free(run);
}

static void test_a_missing_log_is_reported(void **state)
{
    struct run *run = run_with_log();
    run_start(run);
    run_join(run);
    expect_unread(run, "cannot be read: No such file or directory");
}

static void test_a_directory_as_log_is_reported(void **state)
{
    assert_int_equal(mkdir(path, 0700), 0);
    struct run *run = run_with_log();
    run->config.plan.phase_ns[0] = 600 * MS; /* long enough for the periodic check of the logs */
    run_start(run);
    run_join(run);
    expect_unread(run, "cannot be read: Is a directory");
}

static void test_an_unknown_log_is_reported(void **state)
{
    append("GET / 200\nGET /a 404\n");
    struct run *run = run_with_log();
    run_start(run);
    run_join(run);
    expect_unread(run, "is not understood: none of its 2 lines is of a known format");
}

/* Its lines have a known format, and nothing shows that the node decides. */
static void test_a_quiet_log_is_not_reported(void **state)
{
    append("what a wrapper prints\n" OTHER);
    struct run *run = run_with_log();
    run_start(run);
    run_join(run);
    assert_int_equal(unread_count, 0);
    assert_int_equal(find_event_place(run, TC_EV_OBSERVED, TC_OBS_UNREAD, 0), SIZE_MAX);
    run_free(run);
}

/* Sends the node's votes for 5, 6 and 7, each in a read of its own. */
static void send_votes(struct run *run)
{
    run_connect(run);
    for (uint8_t sequence = 5; sequence <= 7; sequence++) {
        const char bytes[2] = {2, (char)sequence};
        char got[2];
        write_all(run->client, bytes, 2);
        read_all(run->server, got, 2);
    }
}

static void test_a_log_without_the_nodes_decisions_is_reported(void **state)
{
    static const struct {
        const char *line, *reason;
    } cases[] = {{OTHER, "tells no decisions, though the node makes some: is its log level lower than info?"},
                 {"", "stays empty, though the node decides: is it the log of this node?"}};
    for (size_t i = 0; i < 2; i++) {
        unlink(path);
        unread_count = 0;
        append(cases[i].line);
        struct run *run = run_with_log();
        run->config.plan.phase_ns[0] = 1000 * MS;
        run_start(run);
        send_votes(run);
        run_join(run);
        expect_unread(run, cases[i].reason);
    }
}

/* An attack that begins at once leaves no time for the check: the log is reported at the end. */
static void test_an_immediate_attack_reports_the_log_at_the_end(void **state)
{
    append(OTHER);
    struct run *run = run_with_log();
    run->config.plan.phase_ns[0] = 0;
    run->config.plan.phase_ns[1] = 1000 * MS;
    run_start(run);
    send_votes(run);
    run_join(run);
    assert_int_equal(unread_count, 1);
    assert_non_null(strstr(unread[0], "tells no decisions"));
    assert_true(find_event_place(run, TC_EV_OBSERVED, TC_OBS_UNREAD, 0) < find_event_place(run, TC_EV_STOP, -1, 0));
    run_free(run);
}

/* `docker compose logs` writes one file for all nodes: the replicas' decisions would mix. */
static void test_one_log_for_two_replicas_is_reported(void **state)
{
    for (int shared = 0; shared < 2; shared++) {
        char other[160];
        snprintf(other, sizeof other, "%s/%s", dir, shared ? "node2.log" : "node3.log");
        append(OTHER);
        struct run *run = run_with_log();
        run->config.unread = NULL;
        run->config.log_paths[3] = other;
        run->config.plan.decides_always = false;
        close(open(other, O_WRONLY | O_CREAT, 0644));
        run->config.plan.phase_ns[0] = 600 * MS;
        run_open(run);
        append_block(7); /* before the phases begin */
        assert_int_equal(pthread_create(&run->thread, NULL, run_thread, run), 0);
        run_join(run);
        assert_int_equal(atomic_load(&run->observed[TC_OBS_UNREAD]), shared ? 2 : 0);
        assert_int_equal(atomic_load(&run->observed[TC_OBS_EXECUTED]), shared ? 0 : 1);
        if (shared)
            assert_int_equal(run->engine->seen[find_event_place(run, TC_EV_OBSERVED, TC_OBS_UNREAD, 0)].node, 2);
        unlink(other);
        run_free(run);
    }
}

/* Some Cosmos SDK versions print no hashes: that is reported, but halts are still detected. */
static void test_a_log_without_hashes_is_reported(void **state)
{
    append("");
    struct run *run = run_with_log();
    run->config.plan.phase_ns[0] = 1000 * MS;
    run_start(run);
    append("10:00AM INF finalizing commit of block hash={} height=6 module=consensus\n");
    send_votes(run);
    run_join(run);
    assert_int_equal(unread_count, 1);
    assert_non_null(strstr(unread[0], "tells no block hashes"));
    assert_int_equal(find_event_place(run, TC_EV_OBSERVED, TC_OBS_UNREAD, 0), SIZE_MAX);
    run_free(run);
}

static void test_a_rotated_log_is_followed(void **state)
{
    char old[160];
    append(OTHER);
    struct run *run = run_with_log();
    run->config.plan = (struct tc_world_plan){.phase_ns = {TC_NEVER_NS, 0, 0, 0}};
    run_start(run);
    append_block(1);
    await_observed(run, TC_OBS_EXECUTED, 1);
    snprintf(old, sizeof old, "%s.1", path);
    assert_int_equal(rename(path, old), 0);
    append_block(2);
    await_observed(run, TC_OBS_EXECUTED, 2);
    run_interrupt(run);
    unlink(old);
    run_free(run);
}

/* The first line's end comes in two reads. */
static void test_each_usual_end_of_a_line_counts(void **state)
{
    static const char *const ends[] = {"\r", "\r\n", "\r\r\n", "\n\r", "\n"};
    const int count = sizeof ends / sizeof *ends;
    char text[1024] = "\n";
    append(OTHER);
    struct run *run = run_with_log();
    run->config.plan = (struct tc_world_plan){.phase_ns = {TC_NEVER_NS, 0, 0, 0}};
    run_start(run);
    append("10:00AM INF finalizing commit of block hash=" HASH " height=1\r");
    await_observed(run, TC_OBS_EXECUTED, 1);
    for (int i = 0; i < count; i++)
        snprintf(text + strlen(text), sizeof text - strlen(text),
                 "10:00AM INF finalizing commit of block hash=" HASH " height=%d%s", i + 2, ends[i]);
    append(text);
    await_observed(run, TC_OBS_EXECUTED, 1 + count);
    run_interrupt(run);
    run_free(run);
}

/* Phase `before` lasts 30 ms, and a decision follows each periodic check. On a chain that always decides, the phase
 * waits for two decisions. Phase `during` has none and ends all the same. */
static void test_phases_last_for_two_decisions(void **state)
{
    for (int always = 0; always < 2; always++) {
        unlink(path);
        append(OTHER);
        struct run *run = run_with_log();
        run->config.plan.decides_always = always;
        run->config.plan.wait_first_decision = true;
        run->config.plan.start_timeout_ns = 20000 * MS;
        run->config.plan.phase_ns[1] = always ? 30 * MS : TC_NEVER_NS;
        run_start(run);
        for (int height = 1; height <= 3; height++) {
            append_block((unsigned)height);
            await_observed(run, TC_OBS_EXECUTED, height);
            if (height < 3)
                await_chores(run);
        }
        if (always)
            run_join(run);
        else
            run_interrupt(run);
        const size_t attack = find_event_place(run, TC_EV_PHASE, -1, 1);
        assert_true(attack != SIZE_MAX);
        if (always)
            assert_true(attack > find_event_place(run, TC_EV_OBSERVED, TC_OBS_EXECUTED, 2));
        else
            assert_true(attack < find_event_place(run, TC_EV_OBSERVED, TC_OBS_EXECUTED, 1));
        run_free(run);
    }
}

int main(void)
{
    block_signals();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_missing_log_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_directory_as_log_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_unknown_log_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_quiet_log_is_not_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_log_without_the_nodes_decisions_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_immediate_attack_reports_the_log_at_the_end, setup, teardown),
        cmocka_unit_test_setup_teardown(test_one_log_for_two_replicas_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_log_without_hashes_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_rotated_log_is_followed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_each_usual_end_of_a_line_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(test_phases_last_for_two_decisions, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
