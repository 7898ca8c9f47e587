/* The copy of an overlay's changes: what it keeps, and its limit. tests/steps/twins mounts such copies. */
#define _GNU_SOURCE
#include "injectors/process/copy.h"
#include "proxy/nodes/driver/launch_files.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DATA_BYTES 65536

static char top[32];

static int begin(void **state)
{
    static const char data[DATA_BYTES] = {1};
    strcpy(top, "/tmp/copy-changes-XXXXXX");
    assert_true(mkdtemp(top) && chdir(top) == 0 && mkdir("from", 0700) == 0 && mkdir("from/below", 0700) == 0);
    const int fd = open("from/below/data", O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(fd, data, sizeof data), sizeof data);
    assert_true(fchmod(fd, 0640) == 0 && futimens(fd, (const struct timespec[]){{5, 0}, {7, 0}}) == 0);
    close(fd);
    assert_true(symlink("/nowhere", "from/link") == 0 && mkfifo("from/fifo", 0600) == 0);
    assert_true(mknod("from/point", S_IFREG, 0) == 0 && mknod("from/socket", S_IFSOCK | 0600, 0) == 0);
    return 0;
}

static int end(void **state)
{
    tc_files_discard(top);
    return chdir("/");
}

static void entries_keep_their_kind_permissions_and_times(void **state)
{
    uint64_t room_bytes = 1 << 20;
    char target[16] = "";
    struct stat st;
    assert_int_equal(tc_copy_changes("from", "to", &room_bytes, NULL), 0);
    assert_int_equal(lstat("to/below/data", &st), 0);
    assert_true(st.st_mode == (S_IFREG | 0640) && st.st_size == DATA_BYTES && st.st_mtim.tv_sec == 7);
    assert_true(readlink("to/link", target, sizeof target - 1) > 0 && strcmp(target, "/nowhere") == 0);
    assert_true(lstat("to/fifo", &st) == 0 && S_ISFIFO(st.st_mode));
    assert_true(lstat("to/point", &st) == 0 && st.st_mode == S_IFREG);
    assert_int_not_equal(lstat("to/socket", &st), 0);
}

static void failures_name_the_file(void **state)
{
    uint64_t room_bytes = DATA_BYTES;
    struct tc_error err = {0};
    assert_int_equal(tc_copy_changes("from", "to", &room_bytes, &err), TC_ELIMIT);
    assert_non_null(strstr(err.text, "from/below/data"));
    assert_int_equal(tc_copy_changes("absent", "other", &room_bytes, &err), TC_EIO);
    assert_non_null(strstr(err.text, "absent"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(entries_keep_their_kind_permissions_and_times, begin, end),
        cmocka_unit_test_setup_teardown(failures_name_the_file, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
