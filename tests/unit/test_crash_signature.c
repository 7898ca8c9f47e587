/* From a replica's output to the signature and the last words of its crash. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "proxy/worlds/live/last_words.h"
#include "proxy/worlds/live/trace.h"

#define PAUSE "~\n" /* three seconds pass */

#define GO_NIL(address, frame, caller)                                                                                 \
    "panic: runtime error: invalid memory address or nil pointer dereference\n"                                        \
    "[signal SIGSEGV: segmentation violation code=0x1 addr=" address " pc=0x4a]\n\n"                                   \
    "goroutine 7 [running]:\n" frame "\n" caller "()\n\t/src/main.go:9 +0x1\n"
#define UNWRAP(place) "thread 'main' (7) panicked at " place ":\ncalled `Option::unwrap()` on a `None` value\n"
#define KEY_ERROR(line, code)                                                                                          \
    "Traceback (most recent call last):\n  File \"/a/r.py\", line " line ", in vote\n    " code "\nKeyError: " line "\n"
#define WRAPPED "cannot start the consensus engine: cannot restore the state of the view: "

static struct tc_finding crash_after(const char *output, int status)
{
    struct tc_trace trace = {0};
    struct tc_last_words words = {0};
    struct tc_observation end = {.kind = TC_OBS_NODE_EXIT, .text = "", .exit.status = status};
    struct bench b;
    uint64_t now_ns = 0;
    for (size_t len; *output; output += len + (output[len] != 0)) {
        len = strcspn(output, "\n");
        if (*output == *PAUSE) {
            now_ns += UINT64_C(3000000000);
            continue;
        }
        tc_trace_read(&trace, (struct tc_slice){(const uint8_t *)output, len}, now_ns);
        tc_last_words_read(&words, (struct tc_slice){(const uint8_t *)output, len}, now_ns);
    }
    tc_trace_explain(&trace, status < 0, &end.exit.place, &end.exit.message);
    if (!*end.exit.message)
        end.exit.message = tc_last_words_choose(&words, status, now_ns);
    bench_open(&b, 4, 1, "crashes");
    bench_observe(&b, end);
    const struct tc_finding finding = bench_finish(&b, "crashes")->findings[0];
    bench_close(&b);
    return finding;
}

/* Users commit these signatures, so a change of one makes their known findings new. */
static void a_signature_survives_a_rebuild_and_differs_from_its_neighbour(void **state)
{
    static const struct {
        const char *signature, *output, *same, *other;
    } rows[] = {
        {"View.vote < run, at offset 8: nil pointer dereference",
         GO_NIL("0x8", "a.org/bft/v2.(*View[...]).vote(0x1)\n\t/a/bft@v2.0.1/view.go:4 +0x1d", "main.run.func1"),
         GO_NIL("0x8", "a.org/bft/v3.(*View[...]).vote(...)\n\t/b/bft@v3.1.0/view.go:80", "main.run.func2.1"),
         GO_NIL("0x10", "a.org/bft/v2.(*View[...]).vote(0x1)\n\t/a/view.go:5 +0x2d", "main.run.func1")},
        {"vote < phase1: nil pointer dereference", GO_NIL("0xc00010", "main.vote()\n\tv.go:4", "main.phase1"),
         GO_NIL("0xc00720", "main.vote()\n\tv.go:5", "main.phase1"),
         GO_NIL("0xc00010", "main.vote()\n\tv.go:4", "main.phase2")},
        {"view.rs, at column 18: called Option unwrap on None value", UNWRAP("/a/view.rs:2:18"),
         UNWRAP("/b/view.rs:9:18"), UNWRAP("/a/view.rs:3:22")},
        {"vote, at `a[view]`: KeyError", KEY_ERROR("4", "a[view]"), KEY_ERROR("9", "\033[31ma\033[0m[view]"),
         KEY_ERROR("4", "b[view]")},
        {"R.lambda$run: java.lang.Error no vote",
         "Exception in thread \"main\" java.lang.Error: no vote\n\tat a.R.lambda$run$0(R.java:1)",
         "Exception in thread \"net\" java.lang.Error: no vote\n\tat a.R.lambda$run$3(R.java:7)",
         "Exception in thread \"main\" java.lang.Error: no block\n\tat a.R.lambda$run$0(R.java:1)"},
        {"r.c: f: Assertion `n > 2' failed.", "old: /a/r.c:3: f: Assertion `n > 2' failed.",
         "new: /b/r.c:8: f: Assertion `n > 2' failed.", "old: /a/r.c:3: f: Assertion `n > 3' failed."},
        {"lacks block in", "Jan 2 10:00 [oslo] node-a lacks block 0a1f in /a/wal\nexit status 1",
         "Feb 3 11:00 [rome] bob lacks block fe:ca beef in /b/wal",
         "Jan 2 10:00 [oslo] node-a lacks vote 0a1f in /a/wal"},
        {"no start short record", "Error: no start\n\nCaused by:\n    short record 1",
         "cannot dial\nError: no start\n\nCaused by:\n    short record 2",
         "Error: no start\n\nCaused by:\n    bad sum"},
        {"wal.go: no start short", "10:00\tFATAL\ta/wal.go:3\tno start\t{\"error\": \"short\"}\nmain.main\n\t/a/m.go:1",
         "level=fatal caller=wal.go:9 msg=\"no start\" err=short\n" PAUSE "cannot flush",
         "10:00\tFATAL\ta/wal.go:3\tno start\t{\"error\": \"locked\"}"},
        {"区块损坏", "FATAL 区块损坏 (17)", "FATAL 区块损坏 (2018)", "FATAL 密钥丢失 (17)"},
        {"高度 的区块损坏", "FATAL 高度17的区块损坏", "FATAL 高度２０１８的区块损坏", "FATAL 高度17的密钥丢失"},
        {"号区块损坏", "FATAL 17号区块损坏。", "FATAL 9号区块损坏。\xe5\x8c", "FATAL 17号密钥丢失。"},
        {"高度 区块损坏", "FATAL 高度=17，区块损坏", "FATAL 高度=ab，区块损坏", "FATAL 高度=17，密钥丢失"},
        {"блок повреждён", "FATAL блок 7 повреждён: узел3", "FATAL блок ٤٢ повреждён: \xff\xd0\xb0",
         "FATAL блок 7 потерян"},
        {"clé 区块", "{\"level\":\"fatal\",\"msg\":\"cl\\u00e9 \\u533a\\u5757\"}", "FATAL clé 9f…gh 区块",
         "FATAL clè 区块"},
        {NULL, WRAPPED WRAPPED WRAPPED "1 is short", WRAPPED "2000 " WRAPPED WRAPPED "is short",
         WRAPPED WRAPPED WRAPPED "1 is locked"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_finding first = crash_after(rows[i].output, 1);
        const struct tc_finding same = crash_after(rows[i].same, 1);
        const struct tc_finding other = crash_after(rows[i].other, 1);
        if (rows[i].signature)
            assert_string_equal(first.signature, rows[i].signature);
        assert_string_equal(first.signature, same.signature);
        assert_string_not_equal(first.signature, other.signature);
    }
}

static void an_unrelated_line_is_no_last_word(void **state)
{
    static const struct {
        const char *output, *signature;
        int status;
    } rows[] = {
        {"10:00 INFO entered view 2", "exit code 1", 1},
        {"entered view 2\n" PAUSE, "exit code 1", 1},
        {"decided 1\ndecided 2", "exit code 1", 1},
        {"Error: cannot dial node1\n" PAUSE "Error: cannot dial node2", "exit code 1", 1},
        {KEY_ERROR("4", "a[view]") PAUSE "INFO entered view 2", "exit code 1", 1},
        {"cannot dial node1", "signal 11", -11},
        {"cannot dial node1\nSegmentation fault", "signal 11", 139},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct tc_finding f = crash_after(rows[i].output, rows[i].status);
        assert_string_equal(f.signature, rows[i].signature);
        assert_string_equal(f.last_words, "");
    }
}

static void the_last_words_are_quoted_and_are_the_cause(void **state)
{
    const struct tc_finding f = crash_after("10:00 Cannot read journal 3\nshutting down\nAborted (core dumped)", 134);
    assert_string_equal(f.last_words, "Cannot read journal 3");
    assert_non_null(strstr(f.text, f.last_words));
    assert_string_equal(f.cause, "Cannot read journal");
    assert_string_equal(crash_after("无法读取日志", 1).last_words, "无法读取日志");
    assert_string_equal(crash_after("FATAL 高度１７的区块损坏，réessayez", 1).cause, "FATAL 高度 的区块损坏 réessayez");
}

static void a_crash_that_is_reported_twice_has_one_signature(void **state)
{
    static const struct {
        const char *text, *place;
    } halts[] = {{"panic: no vote", ""}, {"FAILURE: no vote", "a.go:7, in a.f"}, {"FAILURE: no block", ""}};
    for (size_t i = 0; i < sizeof halts / sizeof *halts; i++) {
        struct bench b;
        bench_open(&b, 4, 1, "crashes");
        bench_observe(
            &b, (struct tc_observation){.kind = TC_OBS_HALTED, .text = halts[i].text, .exit.place = halts[i].place});
        bench_observe(
            &b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT,
                                        .exit = {.status = 2, .place = "b.go:1, in b.g", .message = "panic: no vote"}});
        const struct tc_judgement *j = bench_finish(&b, "crashes");
        assert_int_equal(j->finding_count, 2);
        assert_string_equal(j->findings[0].signature, j->findings[1].signature);
        bench_close(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_signature_survives_a_rebuild_and_differs_from_its_neighbour),
        cmocka_unit_test(an_unrelated_line_is_no_last_word),
        cmocka_unit_test(the_last_words_are_quoted_and_are_the_cause),
        cmocka_unit_test(a_crash_that_is_reported_twice_has_one_signature),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
