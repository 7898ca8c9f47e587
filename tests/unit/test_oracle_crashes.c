/* Reports exits that turncoat did not cause, and sanitizer errors; not kills by turncoat, and nothing after the
 * end of the run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "crashes"

static void end(struct bench *b, uint16_t node, int status, bool asked, const char *text)
{
    struct tc_observation o = {.kind = TC_OBS_NODE_EXIT, .node = node, .text = text};
    o.exit.status = status;
    o.exit.asked = asked;
    bench_observe(b, o);
}

static void unexpected_exits_are_breaches(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    end(&b, 0, -11, false, "");
    end(&b, 1, 1, false, "");
    end(&b, 2, 1, false, "==7==ERROR: AddressSanitizer: heap-buffer-overflow");
    struct tc_observation o = {.kind = TC_OBS_COMPLAINT, .node = 3, .text = "x.c:1: runtime error: shift exponent"};
    bench_observe(&b, o);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 4);
    assert_string_equal(j->findings[0].cause, "signal 11");
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    assert_wording(j->findings[0].text);
    assert_string_equal(j->findings[1].cause, "exit code 1");
    assert_true(tc_nodeset_has(&j->findings[1].suspects, 1));
    assert_wording(j->findings[1].text);
    assert_string_equal(j->findings[2].cause, "ERROR AddressSanitizer heap-buffer-overflow");
    assert_true(tc_nodeset_has(&j->findings[2].suspects, 2));
    assert_wording(j->findings[2].text);
    assert_non_null(strstr(j->findings[2].evidence[0].text, "heap-buffer-overflow"));
    bench_close(&b);
}

static void a_panic_of_go_is_not_called_a_sanitizers_report(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    end(&b, 0, 2, false, "panic: runtime error: index out of range");
    assert_wording(bench_finish(&b, NAME)->findings[0].text);
    bench_close(&b);
}

static void expected_exits_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = 0};
    bench_observe(&b, up);
    end(&b, 0, -9, true, "");   /* killed by turncoat */
    end(&b, 128, 0, false, ""); /* a client with a finished load */
    struct tc_observation o = {.kind = TC_OBS_COMPLAINT, .node = 3, .text = "bad signature on prepare"};
    bench_observe(&b, o);
    bench_phase(&b, TC_RUN_ENDED);
    end(&b, 1, -15, false, "");
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

static void fail_disk(struct bench *b, uint16_t node)
{
    struct tc_observation o = {.kind = TC_OBS_FAULTS, .node = TC_NODE_NONE};
    if (node != TC_NODE_NONE)
        tc_nodeset_add(&o.faults.disk_failed, node);
    bench_observe(b, o);
}

static void a_stop_after_an_injected_disk_error_holds(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 2});
    fail_disk(&b, 2);
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_COMPLAINT, .node = 2, .text = "No space left on device"});
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_HALTED, .node = 2, .text = "no space left on device"});
    end(&b, 2, -6, false, "Assertion `fsync(fd) == 0' failed");
    fail_disk(&b, TC_NODE_NONE); /* it has started with a working disk */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void a_disk_error_excuses_nothing_else(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    fail_disk(&b, 2);
    end(&b, 1, 1, false, "");
    end(&b, 2, 1, false, "==7==ERROR: AddressSanitizer: heap-use-after-free");
    fail_disk(&b, TC_NODE_NONE);
    end(&b, 2, 1, false, "the log is corrupt");
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 3);
    bench_close(&b);
}

/* The exit that the supervisor reports and the process's own last line belong to one process; after a restart it is
 * another. */
static void a_process_counts_once(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t node = 0; node < 4; node++)
        for (int line = 0; line < 2; line++)
            bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = node, .incarnation = 1});
    end(&b, 2, -9, true, "");
    for (int line = 0; line < 2; line++)
        bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 2, .incarnation = 2});
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->result.compared, 5);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void say(struct bench *b, enum tc_observation_kind kind, uint16_t node, const char *text)
{
    bench_observe(b, (struct tc_observation){.kind = kind, .node = node, .text = text});
}

static void a_caught_panic_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    say(&b, TC_OBS_PANICKED, 1, "MConnection panicked: index out of range");
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "MConnection panicked index out of range");
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    assert_non_null(strstr(j->findings[0].evidence[0].text, "index out of range"));
    bench_close(&b);
}

/* A request that comes while a node stops finds its database closed. */
static void a_panic_of_a_stopping_node_is_none(void **state)
{
    struct bench b;
    struct tc_observation o = {.kind = TC_OBS_PANICKED, .node = 3, .text = "panic in RPC HTTP handler: pebble: closed"};
    o.exit.asked = true;
    bench_open(&b, 4, 1, NAME);
    say(&b, TC_OBS_NODE_UP, 3, "");
    bench_observe(&b, o);
    end(&b, 3, 0, true, "");
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* Any replica ends with a full disk or for a planned upgrade; every way of reporting it counts. */
static void exits_with_an_external_reason_are_inconclusive(void **state)
{
    static const struct {
        enum tc_observation_kind kind;
        const char *text;
    } cases[] = {
        {TC_OBS_HALTED, "CONSENSUS FAILURE!!!: write /data/cs.wal/wal: no space left on device"},
        {TC_OBS_PANICKED, "panic recovered: No space left on device"},
        {TC_OBS_NODE_EXIT, "panic: write wal: no space left on device"},
        {TC_OBS_COMPLAINT, "no space left on device"},
        {TC_OBS_HALTED, "CONSENSUS FAILURE!!!: UPGRADE \"v2\" NEEDED at height: 75: "},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        say(&b, TC_OBS_NODE_UP, 2, "");
        say(&b, cases[i].kind, 2, cases[i].text);
        end(&b, 2, 2, false, ""); /* a consequence of the first line */
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, TC_INCONCLUSIVE);
        assert_wording(j->result.reason);
        bench_close(&b);
    }
}

/* The same reasons do not excuse another replica, the next process, or another error. */
static void an_external_reason_excuses_no_other_exit(void **state)
{
    for (int i = 0; i < 3; i++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        say(&b, TC_OBS_COMPLAINT, 2, "no space left on device");
        if (i == 0)
            say(&b, TC_OBS_HALTED, 1, "CONSENSUS FAILURE!!!: bad app hash");
        if (i == 1)
            bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 2, .incarnation = 2});
        if (i == 1)
            end(&b, 2, -11, false, "");
        if (i == 2)
            end(&b, 2, 1, false, "ERROR: AddressSanitizer: heap-buffer-overflow");
        assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
    }
}

static void unread_logs_are_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    say(&b, TC_OBS_NODE_UP, 0, "");
    say(&b, TC_OBS_UNREAD, 2, "the log of replica 2, a.log, is not understood");
    say(&b, TC_OBS_UNREAD, 3, "the log of replica 3, b.log, is not understood");
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME); /* another replica's log counts all the same */
    say(&b, TC_OBS_UNREAD, 2, "the log of replica 2, a.log, is not understood");
    say(&b, TC_OBS_HALTED, 1, "CONSENSUS FAILURE!!!: bad app hash");
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unexpected_exits_are_breaches),
        cmocka_unit_test(a_panic_of_go_is_not_called_a_sanitizers_report),
        cmocka_unit_test(expected_exits_hold),
        cmocka_unit_test(a_stop_after_an_injected_disk_error_holds),
        cmocka_unit_test(a_disk_error_excuses_nothing_else),
        cmocka_unit_test(a_process_counts_once),
        cmocka_unit_test(a_caught_panic_is_a_breach),
        cmocka_unit_test(a_panic_of_a_stopping_node_is_none),
        cmocka_unit_test(exits_with_an_external_reason_are_inconclusive),
        cmocka_unit_test(an_external_reason_excuses_no_other_exit),
        cmocka_unit_test(unread_logs_are_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
