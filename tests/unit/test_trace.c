/* The place of a failure in a program's output, and the cause of the crash that follows from it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracles/metrics/coverage.h"
#include "proxy/worlds/live/trace.h"
#include "reports/out.h"

static struct tc_trace trace;

static void read_text(const char *text)
{
    for (size_t len; *text; text += len + (text[len] != 0)) {
        len = strcspn(text, "\n");
        tc_trace_read(&trace, (struct tc_slice){(const uint8_t *)text, len}, 0);
    }
}

static void read_sample(const char *name)
{
    struct tc_buf text = {0};
    struct tc_error err = {0};
    assert_int_equal(tc_out_read(TC_SOURCE_DIR "/tests/fuzz/corpus/trace", name, 1 << 20, &text, &err), 0);
    read_text(tc_buf_get(&text));
    tc_buf_free(&text);
}

/* Forgets the output afterwards. */
static void expect(bool is_signal, const char *place, const char *part_of_message)
{
    const char *found, *message;
    tc_trace_explain(&trace, is_signal, &found, &message);
    assert_string_equal(found, place);
    if (*part_of_message ? !strstr(message, part_of_message) : *message != 0)
        fail_msg("expected '%s' in '%s'", part_of_message, message);
    trace = (struct tc_trace){0};
}

static void each_language_names_its_place(void **state)
{
    static const struct {
        const char *sample, *place, *message;
    } samples[] = {
        {"go", "main.go:4 < :7 < :9, in main.(*View).vote < handle < main", "index out of range"},
        {"go-logger", "changer.go:446 < :389 < loop.go:76, in bft.(*Changer).report < prepare < handle",
         "is at sequence 10"},
        {"go-inline", "votes.go:55, in state.(*State).addVote", ""},
        {"rust", "main.rs:1, at column 36", "index out of bounds"},
        {"python",
         "replica.py:2 < :5 < :6, in vote < handle < <module>, at `def vote(text): return json.loads(text)[\"view\"]`",
         "JSONDecodeError: Expecting property name"},
        {"java", "Replica.java:2, in Replica.vote", "IndexOutOfBoundsException"},
        {"node", "replica.js:1 < :2 < :3, in vote < handle < _onTimeout, at column 46", "RangeError"},
        {"c", "replica.c:2", "Assertion `n > 1' failed"},
    };
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        read_text("listening on node.example:7000\nError: connection refused\n");
        read_sample(samples[i].sample);
        expect(false, samples[i].place, samples[i].message);
    }
}

static void other_forms_are_read(void **state)
{
    read_text("thread 'main' panicked at 'see a.rs:1', /home/ada/node/src/view.rs:7:9\r\n");
    expect(true, "src/view.rs:7, at column 9", "see a.rs:1");
    read_text("thread 'net' panicked at /rustc/5980/library/core/src/time.rs:9:1:\noverflow\nstack backtrace:\n"
              "   0: core::time::sub\n     at /rustc/5980/library/core/src/time.rs:9:1\n"
              "   1: node::pace\n     at ./src/pace.rs:31:5\n   2: node::main\n     at ./src/main.rs:2:5\n");
    expect(false, "src/pace.rs:31, at column 5", "overflow");
    read_text(
        "memory allocation of 377957121872 bytes failed\nstack backtrace:\n   0: std::alloc::rust_oom\nAborted\n");
    expect(true, "", "memory allocation of 377957121872 bytes failed");
    read_text("SUMMARY: AddressSanitizer: SEGV /src/replica.c:12:3 in vote\n");
    expect(false, "replica.c:12, at column 3", "SEGV");
    read_text("terminate called after throwing an instance of 'std::out_of_range'\n  what():  no such view\n");
    expect(true, "", "no such view");
}

static void other_output_may_come_between_the_frames(void **state)
{
    read_text("java.lang.Error: x\ndecided 7\n\tat A.f(A.java:1)\ndecided 8\n\tat B.g(B.java:2)\n");
    expect(false, "A.java:1 < B.java:2, in A.f < g", "java.lang.Error: x");
    read_text("panic: x\ndecided 7\ngoroutine 1 [running]:\nmain.f()\nsent a vote (view 3)\n\tmain.go:5 +0x1\n");
    expect(false, "main.go:5, in main.f", "panic: x");
}

static void the_first_panic_counts_and_a_survived_exception_does_not(void **state)
{
    read_sample("go");
    read_sample("go-logger");
    expect(false, "main.go:4 < :7 < :9, in main.(*View).vote < handle < main", "index out of range");
    read_sample("java");
    expect(true, "", "");
    read_sample("python");
    for (int i = 0; i < 300; i++)
        read_text("decided\n");
    expect(false, "", "");
    read_sample("python");
    read_sample("node");
    expect(false, "replica.js:1 < :2 < :3, in vote < handle < _onTimeout, at column 46", "RangeError");
}

static void fail_node(struct bench *b, enum tc_observation_kind kind, uint16_t node, int status, const char *text,
                      const char *place, const char *message)
{
    bench_observe(b, (struct tc_observation){.kind = kind,
                                             .node = node,
                                             .text = text,
                                             .exit = {.status = status, .place = place, .message = message}});
}

static void a_crash_has_the_best_cause_that_is_known(void **state)
{
    static const char *const causes[] = {"view.go:12 < :40",  "KeyError view", "panic no quorum for in view",
                                         "signal 11",         "exit code 3",   "FAILURE bad block",
                                         "FAILURE bad block", "exit code 1",   "src/a.rs:7 failure Stale",
                                         "panic nil",         "bits.go:9"};
    struct bench b;
    bench_open(&b, 7, 2, "crashes");
    fail_node(&b, TC_OBS_NODE_EXIT, 0, 2, "panic: x", "view.go:12 < :40, in f", "panic: x");
    fail_node(&b, TC_OBS_NODE_EXIT, 1, 1, "", "", "KeyError: 'view 7'");
    fail_node(&b, TC_OBS_NODE_EXIT, 2, 2, "panic: no quorum for 0xc000 in view 12", NULL, NULL);
    fail_node(&b, TC_OBS_NODE_EXIT, 3, -11, "", "", "");
    fail_node(&b, TC_OBS_NODE_EXIT, 4, 3, "17", NULL, NULL);
    fail_node(&b, TC_OBS_HALTED, 5, 0, "FAILURE: bad block 5", "", "");
    fail_node(&b, TC_OBS_NODE_EXIT, 5, 2, "", "main.go:1", "");
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 5, .incarnation = 2});
    fail_node(&b, TC_OBS_NODE_EXIT, 5, 1, "", "", "");
    fail_node(&b, TC_OBS_NODE_EXIT, 6, 101, "failure: Stale { by: Leader }", "src/a.rs:7", "");
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 6, .incarnation = 2});
    fail_node(&b, TC_OBS_HALTED, 6, 0, "panic: nil", "", "");
    fail_node(&b, TC_OBS_NODE_EXIT, 6, 2, "", "bits.go:9", "panic: nil");
    const struct tc_judgement *j = bench_finish(&b, "crashes");
    assert_int_equal(j->finding_count, sizeof causes / sizeof *causes);
    for (size_t i = 0; i < j->finding_count; i++)
        assert_string_equal(j->findings[i].cause, causes[i]);
    assert_wording(j->findings[0].because);
    assert_wording(j->findings[1].text);
    bench_close(&b);
}

static void a_value_too_low_and_one_too_high_are_two_causes(void **state)
{
    static const char *const rows[][2] = {
        {"panic: node 1 has 9 while 12 is decided", "a.go:7, numbers rising"},
        {"panic: node 3: have=0, want (1).", "a.go:7, numbers rising"},
        {"panic: node 1 has 12 while 9 is decided", "a.go:7"},
        {"panic: index out of range [4] with length 4", "a.go:7"},
        {"index out of bounds: the len is 4 but the index is 9", "a.go:7"},
        {"panic: node 1 at 0x30 from 10.0.0.1:80 after 5s, digest 77ab", "a.go:7"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bench b;
        bench_open(&b, 4, 1, "crashes");
        fail_node(&b, TC_OBS_NODE_EXIT, 0, 2, rows[i][0], "a.go:7", "");
        assert_string_equal(bench_finish(&b, "crashes")->findings->cause, rows[i][1]);
        bench_close(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_language_names_its_place),
        cmocka_unit_test(other_forms_are_read),
        cmocka_unit_test(other_output_may_come_between_the_frames),
        cmocka_unit_test(the_first_panic_counts_and_a_survived_exception_does_not),
        cmocka_unit_test(a_crash_has_the_best_cause_that_is_known),
        cmocka_unit_test(a_value_too_low_and_one_too_high_are_two_causes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
