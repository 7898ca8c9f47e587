/* Virtual time: what a program gets at exec. The programs are functions of this suite's own binary. */
#define _GNU_SOURCE
#include "proxy/worlds/virtual/aarch64_counter.h"
#include "tests/lib/warp_case.h"

#include <sched.h>
#include <setjmp.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/auxv.h>
#include <sys/time.h>

#include <cmocka.h>

#ifdef __x86_64__
#include <asm/prctl.h>
#include <cpuid.h>

static int64_t read_counter(void)
{
    return (int64_t)__builtin_ia32_rdtsc();
}

/* Only a processor that can make cpuid fault hides rdrand. */
static void check_features(void)
{
    unsigned a = 0, b = 0, c = 0, d = 0;
    if (raw("arch_prctl", ARCH_GET_CPUID) != 0) {
        check_equal(raw("arch_prctl", ARCH_SET_CPUID, 0), -ENODEV);
        return;
    }
    check(__get_cpuid(1, &a, &b, &c, &d) && !(c & bit_RDRND) && d & bit_SSE2 && b >> 24 == 0);
    check(!__get_cpuid_count(7, 0, &a, &b, &c, &d) || !(b & bit_RDSEED));
}
#elif defined __aarch64__
static int64_t read_counter(void)
{
    int64_t ticks;
    __asm__ volatile("mrs %0, cntvct_el0" : "=r"(ticks));
    return ticks;
}

/* The signature of a pointer is noted, since it must follow from the seed. */
static void check_features(void)
{
    uint64_t frequency, pointer;
    __asm__ volatile("mrs %0, cntfrq_el0" : "=r"(frequency));
    check(frequency == WARP_SECOND || !warp_can_trap_counter());
    check(getauxval(AT_HWCAP) & HWCAP_ASIMD && !(getauxval(AT_HWCAP) & HWCAP_CPUID));
    check(!(getauxval(AT_HWCAP2) & HWCAP2_RNG));
    __asm__ volatile("mov x16, #1; mov x17, #16; pacia1716; mov %0, x17" : "=r"(pointer) : : "x16", "x17");
    warp_note("signed %016llx ", (unsigned long long)pointer);
}
#else
#define read_counter() 0
#define check_features()
#endif

/* ---- programs ---- */

static void check_clocks(void)
{
    struct timeval now;
    struct timespec direct;
    check(getauxval(AT_SYSINFO_EHDR) != 0 && getauxval(AT_SYSINFO_EHDR) % getauxval(AT_PAGESZ) == 0);
    check_equal(time(NULL), WARP_DATE_S);
    const int64_t ticks = read_counter();
    warp_sleep(WARP_HOUR);
    check_passed(WARP_HOUR);
    if (warp_can_trap_counter())
        check_range(read_counter() - ticks, WARP_HOUR, WARP_HOUR + WARP_SLACK);
    check(gettimeofday(&now, NULL) == 0 && now.tv_sec == WARP_DATE_S + 3600);
    const int64_t before_ns = warp_now_ns(CLOCK_REALTIME);
    check_equal(raw("clock_gettime", CLOCK_REALTIME, &direct), 0);
    check_range(warp_ns(direct), before_ns + 1, warp_now_ns(CLOCK_REALTIME) - 1);
    check_range(warp_now_ns(CLOCK_THREAD_CPUTIME_ID), 1, WARP_SECOND);
}

static void check_handler_survives_counter(void)
{
    sigset_t mask;
    warp_catch(SIGSEGV, 0);
    const sigset_t set = warp_block(SIGSEGV);
    (void)read_counter();
    pthread_sigmask(SIG_UNBLOCK, &set, &mask);
    check(sigismember(&mask, SIGSEGV));
    (void)read_counter();
    raise(SIGSEGV);
    check_equal(warp_caught, 1);
}

static void inspect_machine(void)
{
    const void *random = (const void *)getauxval(AT_RANDOM); /* NOLINT(performance-no-int-to-ptr) */
    uint64_t words[2];
    check_clocks();
    check_handler_survives_counter();
    check_features();
    check_equal(sched_getcpu(), 0);
    check_equal(raw("rseq"), -ENOSYS);
    memcpy(words, random, sizeof words);
    warp_note("random %016llx%016llx\nstack %p code %p counter %lld\n", (unsigned long long)words[0],
              (unsigned long long)words[1], (void *)words, (void *)warp_note,
              warp_can_trap_counter() ? (long long)read_counter() : 0);
}

static void sleep_an_hour(void)
{
    warp_sleep(WARP_HOUR);
}

/* The alarm has been set before exec, and so has a timer that exec deletes. */
static void await_alarm(void)
{
    const sigset_t set = warp_block(SIGALRM);
    sigset_t pending;
    check_equal(gettid(), getpid());
    check_equal(sigwaitinfo(&set, NULL), SIGALRM);
    check_equal(time(NULL), WARP_DATE_S + 3600);
    check(sigpending(&pending) == 0 && !sigismember(&pending, SIGUSR1));
}

/* ---- cases ---- */

static void execute_inspection(void)
{
    warp_exec("inspect_machine");
}

static void a_program_sees_the_machine_of_its_seed(void **state)
{
    static const struct warp_case inspection = WARP_CASE(execute_inspection);
    static struct warp_outcome first;
    char path[sizeof first.record.files[0].path] = "";
    first = *warp_run_case(&inspection, 1);
    assert_true(readlink("/proc/self/exe", path, sizeof path - 1) > 0);
    assert_string_equal(first.record.files[0].path, path);
    assert_true(first.record.files[0].is_program && first.record.files[0].hash);
    assert_int_equal(first.record.event_count, !warp_can_trap_counter());
    assert_string_equal(first.record.doubts[0].what, warp_can_trap_counter() ? "" : WARP_COUNTER_DOUBT);
    assert_string_equal(warp_run_case(&inspection, 1)->notes, first.notes);
    assert_memory_not_equal(warp_run_case(&inspection, 2)->notes, first.notes, strcspn(first.notes, "\n"));
}

static void execute_await_alarm(int unused)
{
    warp_exec("await_alarm");
}

static void a_second_thread_executes_a_program(void)
{
    timer_t timer;
    timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1}, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value = {600, 0}}, NULL);
    alarm(3600);
    warp_after(2 * WARP_HOUR, warp_nothing, 0);
    warp_after(WARP_SECOND, execute_await_alarm, 0);
    warp_sleep(2 * WARP_HOUR);
    check(!"the first thread is left");
}

static void posix_spawn_returns_at_exec(void)
{
    const struct warp_command *command = warp_command("sleep_an_hour");
    pid_t child;
    check_equal(posix_spawn(&child, "/proc/self/exe", NULL, NULL, command->arguments, command->environment), 0);
    check_passed(0);
    warp_join(child);
    check_range(warp_lap_ns(), WARP_HOUR, WARP_HOUR + WARP_SECOND);
    check_equal(posix_spawn(&child, "/missing", NULL, NULL, command->arguments, command->environment), ENOENT);
}

static void vfork_holds_the_parent_until_the_child_exits(void)
{
    const pid_t child = vfork(); /* NOLINT(clang-analyzer-security.insecureAPI.vfork) */
    if (child == 0) {
        sleep(3600); /* NOLINT(clang-analyzer-unix.Vfork) */
        _exit(0);
    }
    check_passed(WARP_HOUR);
    warp_join(child);
}

static void a_shell_runs_a_pipeline(void)
{
    execl("/bin/sh", "sh", "-c", "{ sleep 3600; date +%s; } | { read now && [ $now = 2000003600 ]; }", (char *)NULL);
    check(!"there is no shell");
}

/* Examines an arm64 program that has these instructions at an offset of its code. */
static bool may_read_counter(const uint32_t code[static 3], size_t offset, size_t missing_bytes)
{
    const struct {
        Elf64_Ehdr header;
        Elf64_Phdr segment;
    } start = {{.e_phoff = sizeof start.header, .e_phnum = 1},
               {PT_LOAD, PF_X, .p_filesz = offset + 3 * sizeof *code + missing_bytes}};
    const int fd = warp_open_file();
    assert_int_equal(write(fd, &start, sizeof start), sizeof start);
    assert_int_equal(pwrite(fd, code, 3 * sizeof *code, (off_t)offset), 3 * sizeof *code);
    const bool may_read = tc_warp_may_read_counter(fd);
    close(fd);
    return may_read;
}

static void reads_of_the_arm64_counter_are_found(void **state)
{
    static const uint32_t go_delay[] = {0xd53be042, 0xd5033fdf, 0xd53be041};
    for (size_t offset = 65520; offset <= 65536; offset += 4) { /* around the end of a buffer */
        assert_true(may_read_counter((uint32_t[3]){0xd5033fdf, 0xd53be041}, offset, 0));
        assert_true(may_read_counter((uint32_t[3]){0, 0, 0xd53be0c9}, offset, 0));
        assert_false(may_read_counter(go_delay, offset, 0));
        assert_true(may_read_counter(go_delay, offset, 4));
    }
}

int main(void)
{
    static const struct warp_case programs[] = {
        WARP_CASE(inspect_machine), WARP_CASE(sleep_an_hour), WARP_CASE(await_alarm), {0}};
    static const struct warp_case cases[] = {
        WARP_CASE(a_second_thread_executes_a_program),
        WARP_CASE(posix_spawn_returns_at_exec),
        WARP_CASE(vfork_holds_the_parent_until_the_child_exits),
        WARP_CASE(a_shell_runs_a_pipeline),
        {0},
    };
    const struct CMUnitTest others[] = {cmocka_unit_test(a_program_sees_the_machine_of_its_seed),
                                        cmocka_unit_test(reads_of_the_arm64_counter_are_found),
                                        {0}};
    return warp_run_suite("test_warp_calls_programs", cases, others, programs);
}
