/* The refusals of tc_mounts_open. What replicas can and cannot write is tested by tests/steps/lab-files. */
#include "../lib/skip.h"
#include "process_fixture.h"

#include "injectors/process/mounts.h"
#include "injectors/process/rights.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/syscall.h>

/* Runs `check` in a child process, which it may change for good; its exit code is 0 if `check` returns true. */
static int run_in_child(bool (*check)(void))
{
    int status = 0;
    const pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0)
        _exit(check() ? 0 : 1);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static bool can_make_namespace(void)
{
    return tc_rights_unshare(CLONE_NEWNS, NULL) >= 0;
}

/* The filter answers as a kernel before 5.12 does. */
static bool is_old_kernel_refused(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mount_setattr, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {sizeof steps / sizeof *steps, steps};
    struct tc_process_files files;
    struct tc_error err = {0};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0 &&
           tc_mounts_open(NULL, 0, -1, &files, &err) == TC_EPERMISSION && strstr(err.text, "Linux 5.12") &&
           files.mount_fd == -1;
}

static void test_a_kernel_that_cannot_protect_is_refused(void **state)
{
    if (run_in_child(can_make_namespace) != 0)
        skip_because("no right to make a namespace");
    assert_int_equal(run_in_child(is_old_kernel_refused), 0);
}

static void test_a_copy_that_cannot_be_mounted_is_named(void **state)
{
    const struct tc_process_mount shared = {TC_MOUNT_SHARED, "/proc/none", "/proc/none-changes/0", NULL};
    struct tc_process_files files;
    struct tc_error err = {0};
    if (run_in_child(can_make_namespace) != 0)
        skip_because("no right to make a namespace");
    assert_int_equal(tc_mounts_open(&shared, 1, -1, &files, &err), TC_EIO);
    assert_non_null(strstr(err.text, "a copy of /proc/none"));
    assert_int_equal(files.mount_fd, -1);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_kernel_that_cannot_protect_is_refused),
        cmocka_unit_test(test_a_copy_that_cannot_be_mounted_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
