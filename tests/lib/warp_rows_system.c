/* The rows of proxy/worlds/virtual/calls.c for files, processes, signals and the machine. */
#define _GNU_SOURCE
#include "injectors/process/terminal.h"
#include "warp_case.h"

#include <sched.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/uio.h>

#define BAD_ADDRESS    8
#define COMMAND_OPTION 0x74637770 /* of proxy/worlds/virtual/internal.h */

static const struct timespec hour = {3600, 0};

/* ---- files ---- */

/* The record is in shared memory, so a fork of the host can read it. */
static void row_open(void)
{
    const struct tc_virtual *record = tc_warp_record();
    const int folder = open(TC_SOURCE_DIR, O_PATH);
    char first = 0;
    const long fd = warp_is("open") ? raw("open", TC_SOURCE_DIR "/LICENSE", O_RDONLY)
                                    : raw("openat", folder, "LICENSE", O_RDONLY | O_CLOEXEC);
    check(read((int)fd, &first, 1) == 1 && first);
    check(open(TC_SOURCE_DIR "/LICENSE", O_RDONLY) >= 0 && open("/proc/self/stat", O_RDONLY) >= 0);
    check_equal(raw("openat", folder, "missing", O_RDONLY), -ENOENT);
    check_equal(raw("openat", folder, BAD_ADDRESS, O_RDONLY), -EFAULT);
    check_equal(record->file_count, 1);
    check(strstr(record->files[0].path, "/LICENSE") && record->files[0].hash && !record->files[0].is_program);
}

static void mend_disk_in_an_hour(pid_t node)
{
    warp_sleep(WARP_HOUR);
    check_equal(tc_warp_machines.count_effects(0, TC_MACHINE_DISK), 1);
    tc_warp_machines.set(0, &(struct tc_machine){0});
}

/* Makes the file 4 bytes longer than 4. */
static long extend(int fd)
{
    const struct iovec part = {(char[]){"abcd"}, 4};
    const int source = warp_open_disk_file();
    check_equal(ftruncate(source, 4), 0);
    if (warp_is("fallocate"))
        return raw("fallocate", fd, 0, 4, 4);
    if (warp_is("copy_file_range"))
        return raw("copy_file_range", source, NULL, fd, &(off_t){4}, 4, 0);
    return warp_is("pwrite64") ? raw("pwrite64", fd, "abcd", 4, 4) : raw(warp_name(), fd, &part, 1, 4, 0, 0);
}

static void row_disk_write(void)
{
    const int fd = warp_open_disk_file();
    check_equal(extend(fd), -ENOSPC);
    check_equal(lseek(fd, 0, SEEK_END), 0);
    check_equal(extend(999), -EBADF);
    warp_sleep(2 * WARP_HOUR);
    check_equal(extend(fd), warp_is("fallocate") ? 0 : 4);
    check_equal(lseek(fd, 0, SEEK_END), 8);
}

static long synchronise(int fd)
{
    void *page = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
    return warp_is("msync") ? raw("msync", page, 4096, MS_SYNC) : raw(warp_name(), fd, 0, 0, 0);
}

static void row_sync(void)
{
    const int fd = warp_open_file();
    warp_catch(SIGALRM, 0);
    alarm(60); /* no signal ends the wait for a disk */
    check_equal(synchronise(fd), -EIO);
    check_passed(600 * WARP_SECOND);
    check_equal(warp_caught, 1);
    if (!warp_is("msync"))
        check_equal(synchronise(999), -EBADF);
    warp_sleep(WARP_HOUR);
    check_equal(synchronise(fd), 0);
    check_passed(WARP_HOUR);
}

static long lock(int fd, bool waits)
{
    const struct flock all = {.l_type = F_WRLCK};
    return warp_is("flock") ? raw("flock", fd, LOCK_EX | (waits ? 0 : LOCK_NB))
                            : raw("fcntl", fd, waits ? F_SETLKW : F_SETLK, &all);
}

static void hold_lock_for_an_hour(int fd)
{
    char path[40];
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    const int own = open(path, O_RDWR);
    check_equal(lock(own, true), 0);
    warp_sleep(WARP_HOUR);
    close(own);
    warp_sleep(WARP_HOUR);
}

static void row_lock(void)
{
    const int fd = warp_open_file();
    const pid_t child = warp_fork(0, hold_lock_for_an_hour, fd);
    warp_sleep(WARP_SECOND);
    check_equal(lock(fd, false), -EAGAIN);
    warp_catch(SIGALRM, 0);
    alarm(1);
    check_equal(lock(fd, true), -EINTR);
    check_equal(lock(fd, true), 0);
    check_range(warp_lap_ns(), WARP_HOUR, WARP_HOUR + WARP_HOUR / 30);
    warp_join(child);
}

/* ---- processes and signals ---- */

/* The child that has ended, which must have exited with 7. */
static long wait_for_child(int flags)
{
    siginfo_t info = {0};
    int status = 0;
    if (warp_is("wait4")) {
        const long child = raw("wait4", -1, &status, flags, NULL);
        check(child <= 0 || WEXITSTATUS(status) == 7);
        return child;
    }
    const long result = raw("waitid", P_ALL, 0, &info, WEXITED | flags, NULL);
    check(!info.si_pid || info.si_status == 7);
    return result ? result : info.si_pid;
}

static void row_wait(void)
{
    const pid_t child = warp_fork(WARP_HOUR, _exit, 7);
    check_equal(wait_for_child(WNOHANG), 0);
    warp_catch(SIGALRM, 0);
    alarm(600);
    check_equal(wait_for_child(0), -EINTR);
    check_passed(600 * WARP_SECOND);
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    check_equal(wait_for_child(0), child);
    check_passed(3000 * WARP_SECOND);
    check_equal(warp_caught, 2);
    check_equal(wait_for_child(0), -ECHILD);
}

static void row_pause(void)
{
    (void)warp_fork(60 * WARP_SECOND, warp_nothing, 0); /* its SIGCHLD ends no wait */
    warp_catch(SIGALRM, SA_RESTART);
    alarm(3600);
    check_equal(raw("pause"), -EINTR);
    check_passed(WARP_HOUR);
}

static void row_sigsuspend(void)
{
    sigset_t during, after;
    warp_block(SIGALRM);
    warp_catch(SIGALRM, 0);
    warp_catch(SIGUSR1, 0);
    sigemptyset(&during);
    sigaddset(&during, SIGUSR1);
    warp_after(600 * WARP_SECOND, warp_raise, SIGUSR1);
    alarm(3600);
    check_equal(raw("rt_sigsuspend", &during, 8), -EINTR);
    check_passed(WARP_HOUR);
    pthread_sigmask(SIG_BLOCK, NULL, &after);
    check(warp_caught == 2 && sigismember(&after, SIGALRM) && !sigismember(&after, SIGUSR1));
}

static void row_sigtimedwait(void)
{
    const sigset_t set = warp_block(SIGUSR1);
    siginfo_t info = {0};
    check_equal(raw("rt_sigtimedwait", &set, &info, &(struct timespec){0}, 8), -EAGAIN);
    (void)warp_fork(60 * WARP_SECOND, warp_nothing, 0);
    check_equal(raw("rt_sigtimedwait", &set, &info, &hour, 8), -EAGAIN);
    check_passed(WARP_HOUR);
    warp_after(600 * WARP_SECOND, warp_raise, SIGUSR1);
    check_equal(raw("rt_sigtimedwait", &set, &info, &hour, 8), SIGUSR1);
    check_passed(600 * WARP_SECOND);
    check_equal(info.si_pid, getpid());
    warp_catch(SIGALRM, SA_RESTART);
    alarm(600);
    check_equal(raw("rt_sigtimedwait", &set, &info, &hour, 8), -EINTR);
    check_passed(600 * WARP_SECOND);
}

static long send_signal(pid_t pid, int signal)
{
    const siginfo_t info = {.si_signo = signal, .si_code = SI_QUEUE};
    if (warp_is("pidfd_send_signal")) {
        const long fd = raw("pidfd_open", pid, 0);
        return fd < 0 ? fd : raw("pidfd_send_signal", fd, signal, NULL, 0);
    }
    return strstr(warp_name(), "tg") ? raw(warp_name(), pid, pid, signal, &info) : raw(warp_name(), pid, signal, &info);
}

static void sleep_until_signal(int unused)
{
    check_equal(nanosleep(&hour, NULL), -1);
    check_equal(warp_caught, 1);
}

static void row_kill(void)
{
    int status = 0;
    warp_catch(SIGUSR1, 0);
    pid_t child = warp_fork(0, sleep_until_signal, 0);
    warp_sleep(600 * WARP_SECOND);
    check_equal(send_signal(child, SIGUSR1), 0);
    warp_join(child);
    for (int i = 0; i < 2; i++) {
        child = warp_fork(WARP_HOUR, warp_nothing, 0);
        warp_sleep(600 * WARP_SECOND);
        check_equal(send_signal(child, i ? SIGKILL : SIGTERM), 0);
        check(waitpid(child, &status, 0) == child && WTERMSIG(status) == (i ? SIGKILL : SIGTERM));
    }
    check_passed(1800 * WARP_SECOND);
    check_equal(send_signal(child, SIGUSR1), -ESRCH);
    check_equal(send_signal(getpid(), SIGUSR1), 0);
    check_equal(warp_caught, 1);
}

static void row_signalfd(void)
{
    const sigset_t set = warp_block(SIGUSR1);
    const int fd = (int)raw("signalfd4", -1, &set, 8, 0);
    struct signalfd_siginfo info;
    warp_after(WARP_HOUR, warp_raise, SIGUSR1);
    check(read(fd, &info, sizeof info) == sizeof info && info.ssi_signo == SIGUSR1);
    check_passed(WARP_HOUR);
}

/* test_warp_calls_programs.c tests why the scheduler notes the action. */
static void row_sigaction(void)
{
    uint64_t action[4] = {0};
    warp_catch(SIGSEGV, 0);
    check_equal(raw("rt_sigaction", SIGSEGV, NULL, action, 8), 0);
    check(action[0] > (uintptr_t)SIG_IGN);
    check_equal(raw("rt_sigaction", SIGSEGV, action, NULL, 8), 0);
    check_equal(raw("rt_sigaction", SIGSEGV, BAD_ADDRESS, NULL, 8), -EFAULT);
    raise(SIGSEGV);
    check_equal(warp_caught, 1);
}

/* ---- the machine ---- */

/* test_warp_calls_runs.c tests that the seed decides the bytes. */
static void row_getrandom(void)
{
    static uint8_t a[20000], b[20000];
    check_equal(raw("getrandom", a, sizeof a - 1, 0), sizeof a - 1);
    check_equal(raw("getrandom", b, sizeof b - 1, 0), sizeof b - 1);
    check(memcmp(a + sizeof a - 17, b + sizeof b - 17, 16) != 0 && a[sizeof a - 1] == 0 && b[sizeof b - 1] == 0);
    check_equal(raw("getrandom", NULL, 0, 0), 0);
    check_equal(raw("getrandom", BAD_ADDRESS, 8, 0), -EFAULT);
}

static void row_affinity(void)
{
    cpu_set_t cores = {0};
    check_equal(raw("sched_getaffinity", 0, sizeof cores, &cores), 8);
    check_equal(CPU_COUNT(&cores), tc_warp_record()->processors);
    CPU_ZERO(&cores);
    CPU_SET(tc_warp_record()->processors - 1, &cores);
    check_equal(raw("sched_setaffinity", 0, sizeof cores, &cores), 0);
    check_equal(raw("sched_getaffinity", 0, 4, &cores), -EINVAL);
    check_equal(raw("sched_getaffinity", 0, sizeof cores, BAD_ADDRESS), -EFAULT);
}

static void row_getcpu(void)
{
    unsigned core = 9, memory = 9;
    check_equal(raw("getcpu", &core, &memory, NULL), 0);
    check(core == 0 && memory == 0);
    check_equal(raw("getcpu", NULL, NULL, NULL), 0);
}

/* Every case shows that the host's commands work. */
static void row_prctl(void)
{
    check_equal(raw("prctl", COMMAND_OPTION, 0, 1), -EINVAL);
}

static void row_refused(void)
{
    check_equal(raw(warp_name()), -ENOSYS);
}

/* A program that is executed gets ENOSYS: test_warp_calls_programs.c. */
static void row_rseq(void)
{
    check(raw("rseq") == -EINVAL || errno == ENOSYS);
}

static bool is_output_terminal(void)
{
    struct stat file;
    if (warp_is("ioctl"))
        return raw("ioctl", STDOUT_FILENO, TCGETS, (char[64]){0}) == 0;
    check_equal(warp_is("fstat") ? raw("fstat", STDOUT_FILENO, &file)
                                 : raw("newfstatat", STDOUT_FILENO, "", &file, AT_EMPTY_PATH),
                0);
    return S_ISCHR(file.st_mode);
}

static void row_terminal(void)
{
    int ends[2];
    check_equal(pipe(ends), 0);
    check_equal(dup2(ends[1], STDOUT_FILENO), STDOUT_FILENO);
    check(!is_output_terminal());
    check_equal(tc_terminal_open(ends, true), 0);
    check_equal(dup2(ends[1], STDOUT_FILENO), STDOUT_FILENO);
    check(is_output_terminal());
}

static void row_unemulated(void)
{
    check(raw(warp_name(), -1) < 0);
}

#define FULL_DISK       .host = mend_disk_in_an_hour, .machine = {.is_full = true}
#define BAD_DISK        .host = mend_disk_in_an_hour, .machine = {.sync_ns = 600 * WARP_SECOND, .sync_fails = true}
#define UNEMULATED(row) row, .node = row_unemulated, .event = "not-emulated", .what = (row), .doubt = (row)

const struct warp_case warp_system_rows[] = {
    {"open", .node = row_open},
    {"openat", .node = row_open},
    {"pwrite64", .node = row_disk_write, FULL_DISK},
    {"pwritev", .node = row_disk_write, FULL_DISK},
    {"pwritev2", .node = row_disk_write, FULL_DISK},
    {"fallocate", .node = row_disk_write, FULL_DISK},
    {"copy_file_range", .node = row_disk_write, FULL_DISK},
    {"fsync", .node = row_sync, BAD_DISK},
    {"fdatasync", .node = row_sync, BAD_DISK},
    {"syncfs", .node = row_sync, BAD_DISK},
    {"sync_file_range", .node = row_sync, BAD_DISK},
    {"msync", .node = row_sync, BAD_DISK},
    {"fstat", .node = row_terminal},
    {"newfstatat", .node = row_terminal},
    {"ioctl", .node = row_terminal},
    {"flock", .node = row_lock, .doubt = "waiting for a file lock"},
    {"fcntl", .node = row_lock, .doubt = "waiting for a file lock"},
    {"wait4", .node = row_wait},
    {"waitid", .node = row_wait},
    {"pause", .node = row_pause},
    {"rt_sigsuspend", .node = row_sigsuspend},
    {"rt_sigtimedwait", .node = row_sigtimedwait},
    {"kill", .node = row_kill},
    {"tkill", .node = row_kill},
    {"tgkill", .node = row_kill},
    {"rt_sigqueueinfo", .node = row_kill},
    {"rt_tgsigqueueinfo", .node = row_kill},
    {"pidfd_send_signal", .node = row_kill},
    {"signalfd4", .node = row_signalfd},
    {"rt_sigaction", .node = row_sigaction},
    {"getrandom", .node = row_getrandom},
    {"sched_getaffinity", .node = row_affinity},
    {"sched_setaffinity", .node = row_affinity},
    {"getcpu", .node = row_getcpu},
    {"prctl", .node = row_prctl},
    {"io_uring_setup", .node = row_refused, .doubt = "io_uring_setup"},
    {"futex_waitv", .node = row_refused, .doubt = "futex_waitv"},
    {"rseq", .node = row_rseq},
    {UNEMULATED("io_getevents")},
    {UNEMULATED("semtimedop")},
    {UNEMULATED("mq_timedreceive")},
    {0},
};
