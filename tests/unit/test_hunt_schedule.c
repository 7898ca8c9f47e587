/* The text of schedules, the corpus, and what parallel runs must not share. */
#define _GNU_SOURCE
#include "injectors/process/process.h"
#include "proxy/driver/launch_files.h"
#include "proxy/hunt/search.h"
#include "proxy/warp/warp.h"
#include "tests/lib/skip.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define DROP "{ \"drop\", by = 1, to = { 2, 3 }, at = { kind = \"vote\", decisions = 1 }, lasts = 2 },\n"
#define KILL "{ \"kill\", node = \"leader\", wait = 1 },\n"
#define SET  "{ \"set\", by = 1, value = \"a, at = } {\", at = 2 },\n"

#define SCRATCH_SIZE 64

static void reading_keeps_only_faults(void **state)
{
    static const char note[] =
        "-- strategy twins cannot: no\r\n  " DROP "{ \"kill\", node = \"leader\", wait = 1 }, -- no effect\r\n"
        "{ \"cut off\n}\n";
    struct tc_schedule s;
    tc_schedule_read(note, false, &s);
    assert_string_equal(s.text, DROP KILL);
    tc_schedule_read(note, true, &s);
    assert_string_equal(s.text, DROP);
}

static void keys_are_removed_at_the_top_level_only(void **state)
{
    struct tc_schedule s = {DROP KILL SET};
    assert_false(tc_schedule_remove_key(&s, 0, "kind"));
    assert_false(tc_schedule_remove_key(&s, 0, "wait"));
    assert_false(tc_schedule_remove_key(&s, 3, "at"));
    assert_true(tc_schedule_remove_key(&s, 0, "at"));
    assert_true(tc_schedule_remove_key(&s, 1, "wait"));
    assert_true(tc_schedule_remove_key(&s, 2, "at"));
    assert_string_equal(s.text, "{ \"drop\", by = 1, to = { 2, 3 }, lasts = 2 },\n{ \"kill\", node = \"leader\" },\n"
                                "{ \"set\", by = 1, value = \"a, at = } {\" },\n");
}

static void a_loss_needs_no_traitor_and_a_lie_does(void **state)
{
    struct tc_schedule s = {DROP KILL SET};
    assert_false(tc_schedule_blame_link(&s, 2));
    assert_true(tc_schedule_blame_link(&s, 0));
    assert_true(tc_schedule_remove_traitors(&s));
    assert_int_equal(tc_schedule_count(&s), 2);
    assert_non_null(strstr(s.text, "{ \"drop\", from = 1, to"));
    assert_false(tc_schedule_remove_traitors(&s));
}

static void the_corpus_keeps_what_is_new_and_reads_it_again(void **state)
{
    static struct tc_reach reach = {.state_count = 2, .states = {7, UINT64_MAX}};
    const struct tc_schedule first = {DROP}, second = {KILL};
    char dir[] = "/tmp/turncoat-corpus-XXXXXX";
    struct tc_corpus *corpus;
    struct tc_error err = {0};
    assert_non_null(mkdtemp(dir));
    assert_int_equal(tc_corpus_open(dir, &corpus, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, &first, 32, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, &second, 33, &err), 0);
    assert_int_equal(tc_corpus_size(corpus), 1);
    assert_null(tc_corpus_pick(corpus, 31, 1));
    assert_string_equal(tc_corpus_pick(corpus, 32, 1)->text, DROP);
    tc_corpus_free(corpus);

    assert_int_equal(tc_corpus_open(dir, &corpus, &err), 0);
    assert_int_equal(tc_corpus_add(corpus, &reach, &second, 32, &err), 0);
    assert_int_equal(tc_corpus_states(corpus), 2);
    assert_int_equal(tc_corpus_size(corpus), 1);
    assert_string_equal(tc_corpus_pick(corpus, 0, 1)->text, DROP);
    tc_corpus_free(corpus);
    tc_process_remove_directory(dir);
}

static int make_scratch(void *path, struct tc_error *err)
{
    const bool is_made = tc_make_scratch("/tmp", path, SCRATCH_SIZE);
    tc_process_remove_directory(is_made ? path : "");
    return is_made ? 0 : TC_EIO;
}

/* A run removes its directory a second time when it ends, and another may have begun by then. */
static void virtual_runs_get_different_scratch_directories(void **state)
{
    char path[SCRATCH_SIZE] = "", first[SCRATCH_SIZE];
    const struct tc_warp_config config = {
        .date_s = 2000000000, .host = make_scratch, .self = path, .result = path, .result_size = sizeof path};
    for (int i = 0; i < 2; i++) {
        struct tc_error err = {0};
        memcpy(first, path, sizeof first);
        const int status = tc_warp_run(&config, &err);
        if (status == TC_EPERMISSION)
            skip_because(err.text);
        assert_int_equal(status, 0);
    }
    assert_string_not_equal(first, path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reading_keeps_only_faults),
        cmocka_unit_test(keys_are_removed_at_the_top_level_only),
        cmocka_unit_test(a_loss_needs_no_traitor_and_a_lie_does),
        cmocka_unit_test(the_corpus_keeps_what_is_new_and_reads_it_again),
        cmocka_unit_test(virtual_runs_get_different_scratch_directories),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
