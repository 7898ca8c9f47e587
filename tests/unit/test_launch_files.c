/* Where the state of the replicas goes that turncoat starts: tmpfs has 64 MiB in a container, and is full after
 * minutes. */
#include "../lib/skip.h"
#include "proxy/nodes/driver/launch_files.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static void test_the_roomier_place(void **state)
{
    const char *small = "/dev/shm", *large = "/tmp";
    if (tc_free_bytes(small) > tc_free_bytes(large)) {
        small = "/tmp";
        large = "/dev/shm";
    }
    if (access(small, W_OK) != 0 || access(large, W_OK) != 0 ||
        tc_free_bytes(large) - tc_free_bytes(small) < (64u << 20))
        skip_because("one file system, or two that are alike");
    assert_string_equal(tc_choose_directory(small, large, tc_free_bytes(small) + (32u << 20)), large);
    assert_string_equal(tc_choose_directory(small, large, 1), small);          /* it suffices */
    assert_string_equal(tc_choose_directory(large, small, UINT64_MAX), large); /* neither does */
}

static void test_a_place_without_a_limit(void **state)
{
    assert_true(tc_free_bytes("/no/such/place") == UINT64_MAX);
    assert_true(tc_free_bytes("/proc") == UINT64_MAX);
}

static void test_a_scratch_directory(void **state)
{
    char path[64];
    assert_true(tc_make_scratch("/tmp", path, sizeof path));
    assert_false(tc_scratch_is_left(path));
    assert_int_equal(access(path, W_OK), 0);
    tc_files_discard(path);
    assert_false(tc_make_scratch("/tmp", path, 10));
    assert_false(tc_make_scratch("/no/such/place", path, sizeof path));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_roomier_place),
        cmocka_unit_test(test_a_place_without_a_limit),
        cmocka_unit_test(test_a_scratch_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
