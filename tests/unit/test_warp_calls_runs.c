/* Virtual time: faults of a node's machine, what the seed decides, and how a run ends. */
#define _GNU_SOURCE
#include "tests/lib/skip.h"
#include "tests/lib/warp_case.h"

#include <seccomp.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/timerfd.h>
#include <sys/uio.h>

#include <cmocka.h>

/* ---- machines ---- */

static void set_machine_later(int64_t ns, struct tc_machine machine)
{
    warp_sleep(ns);
    tc_warp_machines.set(0, &machine);
}

/* The wall clock of the node is so many seconds after the run's date. It may have drifted while the node started. */
static void check_wall(int64_t seconds)
{
    check_range(warp_now_ns(CLOCK_REALTIME) - (WARP_DATE_S + seconds) * WARP_SECOND, -WARP_SLACK, 3 * WARP_SLACK);
}

static void see_only_a_wrong_clock(pid_t node)
{
    warp_sleep(WARP_HOUR / 2);
    check_wall(1800);
    check(tc_warp_machines.count_effects(0, TC_MACHINE_CLOCK) > 0);
    check_equal(tc_warp_machines.count_effects(1, TC_MACHINE_CLOCK), 0);
    check_equal(tc_warp_machines.count_effects(0, TC_MACHINE_PROCESSOR), 0);
    check_equal(tc_warp_machines.count_effects(0, TC_MACHINE_DISK), 0);
}

static void check_offset(int unused)
{
    check_wall(-86400 + 3600);
}

static void an_offset_moves_the_wall_clock_of_a_node_and_its_children(void)
{
    check_wall(-86400);
    warp_join(warp_fork(WARP_HOUR, check_offset, 0));
    check_passed(WARP_HOUR);
}

static void watch_timers(pid_t node)
{
    check_equal(tc_warp_machines.find_timer_ns(1), TC_NEVER_NS);
    for (int hour = 0; hour < 2; hour++) {
        warp_sleep(WARP_HOUR / 4);
        check_range((int64_t)tc_warp_machines.find_timer_ns(0) - WARP_HOUR * 3 / 4, -WARP_SLACK, WARP_SLACK);
        warp_sleep(WARP_HOUR * 3 / 4);
    }
}

static void the_host_knows_the_first_timer_or_sleep_of_a_node(void)
{
    alarm(2 * 3600);
    signal(SIGALRM, SIG_IGN);
    warp_sleep(WARP_HOUR);
    warp_sleep(2 * WARP_HOUR);
}

static void end_drift_in_an_hour(pid_t node)
{
    set_machine_later(WARP_HOUR, (struct tc_machine){0});
    check_equal(waitid(P_PID, (id_t)node, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    check_wall(7200);
}

/* Its clock is five times as fast in the first true hour, which each wait shows once. */
static void drift_speeds_up_all_timers(void)
{
    const sigset_t set = warp_block(SIGUSR1);
    const int fd = timerfd_create(CLOCK_MONOTONIC, 0);
    warp_sleep(WARP_HOUR);
    check_equal(poll(NULL, 0, 3600000), 0);
    timerfd_settime(fd, 0, &(struct itimerspec){.it_value = {3600, 0}}, NULL);
    check_equal(read(fd, &(uint64_t){0}, 8), 8);
    warp_catch(SIGALRM, 0);
    alarm(3600);
    pause();
    check_wall(4 * 3600);
    check_equal(sigtimedwait(&set, NULL, &(struct timespec){7200, 0}), -1);
    check_passed(6 * WARP_HOUR);
    check_wall(7200); /* the wall clock has lost what it gained */
}

static void step_twice(pid_t node)
{
    set_machine_later(600 * WARP_SECOND, (struct tc_machine){.offset_ns = 2 * WARP_HOUR});
    set_machine_later(600 * WARP_SECOND, (struct tc_machine){.offset_ns = WARP_HOUR});
}

static void check_relative_sleep(int unused)
{
    check_wall(1800 + 3600);
}

static void a_step_moves_only_deadlines_on_the_wall_clock(void)
{
    const int fd = timerfd_create(CLOCK_REALTIME, 0);
    const pthread_t sleeper = warp_after(WARP_HOUR / 2, check_relative_sleep, 0);
    check_equal(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &(struct timespec){WARP_DATE_S + 3600, 0}, NULL), 0);
    check_passed(600 * WARP_SECOND);
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = {WARP_DATE_S + 3 * 3600, 0}}, NULL);
    check_equal(read(fd, &(uint64_t){0}, 8), 8);
    check_passed(2 * WARP_HOUR - 600 * WARP_SECOND);
    pthread_join(sleeper, NULL);
}

static void count_slow_turns(pid_t node)
{
    warp_sleep(WARP_HOUR);
    check_range(tc_warp_machines.count_effects(0, TC_MACHINE_PROCESSOR), 11, 20);
    check_equal(tc_warp_machines.count_effects(0, TC_MACHINE_CLOCK), 0);
}

static void a_slow_node_pays_for_each_turn(void)
{
    for (int i = 0; i < 10; i++)
        warp_sleep(WARP_SECOND);
    check_passed(20 * WARP_SECOND);
}

static void mend_processor_soon(pid_t node)
{
    set_machine_later(150 * WARP_SECOND, (struct tc_machine){0});
}

/* Its second turn, which is due at 160 s, has not begun when the machine is mended. */
static void a_mended_node_is_fast_at_once(void)
{
    warp_sleep(0);
    check_wall(150);
}

static void change_machine_and_continue(pid_t node)
{
    set_machine_later(600 * WARP_SECOND, (struct tc_machine){.sync_fails = true});
    kill(node, SIGCONT);
}

static sem_t posted;

static void post_and_stop(int signal)
{
    sem_post(&posted);
    warp_raise(signal);
}

/* The pause keeps it from running until the machine has changed. */
static void a_woken_thread_stays_awake_when_its_machine_changes(void)
{
    sem_init(&posted, 0, 0);
    warp_after(WARP_SECOND, post_and_stop, SIGSTOP);
    check_equal(sem_timedwait(&posted, &(struct timespec){WARP_DATE_S + 3600, 0}), 0);
    check_passed(600 * WARP_SECOND);
}

static void count_refused_writes(pid_t node)
{
    warp_sleep(WARP_HOUR);
    check_equal(tc_warp_machines.count_effects(0, TC_MACHINE_DISK), 2);
    warp_write_byte(warp_open_disk_file());
}

static void a_full_disk_spares_pipes_sockets_and_the_log(void)
{
    const int file = warp_open_disk_file();
    int ends[2];
    check_equal(raw("write", file, "x", 1), -ENOSPC);
    check_equal(pipe(ends), 0);
    warp_write_byte(ends[1]);
    check_equal(raw("splice", ends[0], NULL, file, NULL, 1, 0), -ENOSPC);
    warp_connect(ends);
    warp_write_byte(ends[1]);
    dup2(file, STDOUT_FILENO);
    warp_write_byte(STDOUT_FILENO);
    check_equal(fsync(file), 0);
}

static void synchronise(int fd)
{
    check_equal(fsync(fd), 0);
}

static void a_sync_of_a_healthy_disk_takes_a_millisecond(void)
{
    const int file = warp_open_file();
    for (int i = 0; i < 1000; i++)
        synchronise(file);
    check_range(warp_lap_ns(), WARP_SECOND, 2 * WARP_SECOND);
}

static void a_slow_disk_delays_only_the_thread_that_waits(void)
{
    const pthread_t writer = warp_after(0, synchronise, warp_open_file());
    warp_sleep(WARP_SECOND);
    check_passed(WARP_SECOND);
    pthread_join(writer, NULL);
    check_passed(WARP_HOUR - WARP_SECOND);
}

static int open_synchronous_file(void)
{
    char path[40];
    snprintf(path, sizeof path, "/proc/self/fd/%d", warp_open_file());
    return open(path, O_WRONLY | O_DSYNC);
}

static void a_slow_disk_delays_only_synchronous_writes(void)
{
    const int plain = warp_open_file(), synchronous = open_synchronous_file();
    warp_write_byte(plain);
    check_passed(0);
    warp_write_byte(synchronous);
    check_equal(pwrite(synchronous, "x", 1, 1), 1);
    check_equal(raw("pwritev2", plain, (&(struct iovec){(char[]){"x"}, 1}), 1, 1, 0, RWF_DSYNC), 1);
    check_passed(3 * WARP_HOUR);
    check_equal(lseek(synchronous, 0, SEEK_END), 2);
}

/* Enough writes for a shortcut. */
static void a_failing_disk_fails_only_synchronous_writes(void)
{
    const int plain = warp_open_file(), synchronous = open_synchronous_file();
    for (int i = 0; i < 100; i++) {
        warp_write_byte(plain);
        check(write(synchronous, "x", 1) == -1 && errno == EIO);
    }
}

/* ---- the seed ---- */

static void write_number(int argument)
{
    check_equal(write(argument / 16, &(char){(char)('a' + argument % 16)}, 1), 1);
}

/* One line for each thing that the seed decides. */
static void note_choices(void)
{
    struct sockaddr_in6 address;
    unsigned long long words[2] = {0};
    char order[13] = "";
    int ends[2];
    check_equal(getrandom(&words[0], 8, 0), 8);
    check_equal(read(open("/dev/urandom", O_RDONLY), &words[1], 8), 8);
    (void)warp_listen(AF_INET, 1, &address);
    warp_connect(ends);
    for (int i = 0; i < 12; i++)
        warp_after(0, write_number, 16 * ends[1] + i);
    check_equal(recv(ends[0], order, 12, MSG_WAITALL), 12);
    warp_note("%llx\n%llx\n%d\n%d\n%s\n%lld\n", words[0], words[1], ntohs(address.sin6_port), (int)getpid(), order,
              (long long)warp_now_ns(CLOCK_REALTIME));
}

static void draw_and_print(pid_t node)
{
    for (int i = 0; i < 1000; i++) {
        check_equal(getrandom(&(uint64_t){0}, 8, 0), 8);
        (void)warp_now_ns(CLOCK_MONOTONIC);
    }
}

static void the_seed_decides_everything(void **state)
{
    static const struct warp_case choices = WARP_CASE(note_choices);
    static const struct warp_case busy_host = WARP_CASE(note_choices, .host = draw_and_print);
    static struct warp_outcome first;
    first = *warp_run_case(&choices, 1);
    for (int i = 0; i < 3; i++) {
        const struct warp_outcome *again = warp_run_case(i ? &choices : &busy_host, 1);
        assert_string_equal(again->notes, first.notes);
        assert_int_equal(again->record.wire, first.record.wire);
        assert_int_equal(again->record.turns, first.record.turns);
    }
    const struct warp_outcome *other = warp_run_case(&choices, 2);
    assert_int_not_equal(other->record.wire, first.record.wire);
    for (const char *a = first.notes, *b = other->notes; *a; a = strchr(a, '\n') + 1, b = strchr(b, '\n') + 1)
        assert_true(strncmp(a, b, strcspn(a, "\n") + 1) != 0);
}

static void poll_often(void)
{
    int ends[2];
    check_equal(pipe(ends), 0);
    for (int i = 0; i < 1000; i++) {
        struct pollfd writable = {ends[1], POLLOUT, 0};
        check(poll(&writable, 1, 100) == 1 && writable.revents == POLLOUT);
    }
    (void)warp_lap_ns();
    check_equal(poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, 3600000), 0);
    check_passed(WARP_HOUR);
}

static void a_poll_of_a_ready_descriptor_ends_no_turn(void **state)
{
    static const struct warp_case polls = WARP_CASE(poll_often);
    assert_in_range(warp_run_case(&polls, 1)->record.turns, 1, 50);
}

/* ---- the end of a run ---- */

struct ending {
    int signal; /* that the host sends itself; 0: it returns an error */
    char scratch[32];
    int result;
};

static int end_host(void *self, struct tc_error *err)
{
    struct ending *ending = self;
    tc_warp_set_scratch(ending->scratch);
    tc_warp_start_node(0);
    (void)warp_fork(WARP_HOUR, warp_nothing, 0);
    ending->result = 42;
    if (ending->signal) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        signal(ending->signal, SIG_DFL);
        raise(ending->signal);
    }
    return tc_error_set(err, TC_ESCRIPT, "the host's own error");
}

/* However the run ends, its processes and its scratch directory are gone. */
static int run_to_end(struct ending *ending, struct tc_error *err)
{
    int held[2];
    strcpy(ending->scratch, "/tmp/turncoat-warp-XXXXXX"); /* NOLINT(clang-analyzer-security.insecureAPI.strcpy) */
    assert_non_null(mkdtemp(ending->scratch));
    assert_int_equal(pipe2(held, O_NONBLOCK), 0);
    const int status = tc_warp_run(
        &(struct tc_warp_config){1, WARP_DATE_S, end_host, ending, &ending->result, sizeof ending->result, NULL}, err);
    const bool is_left = rmdir(ending->scratch) == 0;
    close(held[1]);
    assert_int_equal(read(held[0], &(char){0}, 1), 0);
    close(held[0]);
    if (status == TC_EPERMISSION)
        skip_because(err->text);
    assert_false(is_left);
    return status;
}

static void the_hosts_result_and_error_are_returned(void **state)
{
    struct ending ending = {0};
    struct tc_error err = {0};
    assert_int_equal(run_to_end(&ending, &err), TC_ESCRIPT);
    assert_string_equal(err.text, "the host's own error");
    assert_int_equal(ending.result, 42);
    assert_null(tc_warp_record());
}

static void a_crash_of_the_host_is_reported(void **state)
{
    struct ending ending = {.signal = SIGSEGV};
    struct tc_error err = {0};
    assert_int_equal(run_to_end(&ending, &err), TC_EINTERNAL);
    assert_non_null(strstr(err.text, strsignal(SIGSEGV)));
    assert_int_equal(ending.result, 0);
}

static void a_terminated_host_is_an_interruption(void **state)
{
    struct tc_error err = {0};
    assert_int_equal(run_to_end(&(struct ending){.signal = SIGTERM}, &err), TC_EINTERRUPTED);
}

static int do_nothing(void *self, struct tc_error *err)
{
    return 0;
}

/* A child refuses itself the call, as a container would. */
static void check_refusal(int call, const char *reason)
{
    int status = -1;
    const struct tc_warp_config config = {1, WARP_DATE_S, do_nothing, NULL, &status, 0, NULL};
    struct tc_error *err = mmap(NULL, sizeof *err, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (tc_warp_run(&config, err) == TC_EPERMISSION)
        skip_because(err->text);
    const pid_t child = fork();
    if (child == 0) {
        scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
        _exit(seccomp_rule_add(filter, SCMP_ACT_ERRNO(EPERM), call, 0) || seccomp_load(filter)
                  ? 1
                  : tc_error_exit(tc_warp_run(&config, err)));
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(WEXITSTATUS(status), 77);
    assert_int_equal(err->code, TC_EPERMISSION);
    if (!strstr(err->text, reason))
        fail_msg("%s", err->text);
    munmap(err, sizeof *err);
}

static void without_ptrace_the_reason_is_named(void **state)
{
    check_refusal(SCMP_SYS(ptrace), "needs ptrace");
}

static void without_namespaces_the_reason_is_named(void **state)
{
    check_refusal(SCMP_SYS(unshare), "namespace");
}

/* ---- a JVM ---- */

static void execute_as(const char *name, const char *wanted)
{
    char folder[] = "/tmp/turncoat-warp-XXXXXX", command[256], said[64] = "";
    check(mkdtemp(folder));
    tc_warp_set_scratch(folder);
    snprintf(command, sizeof command, "cd %s && cp /bin/echo %s && exec ./%s Main", folder, name, name);
    FILE *output = popen(command, "r"); /* NOLINT(cert-env33-c) */
    check(output && fgets(said, sizeof said, output) && pclose(output) == 0);
    check_equal(strcmp(said, wanted), 0);
}

static void a_jvm_waits_for_its_compiler(void)
{
    execute_as("java", "-Xbatch -Xbatch Main\n");
}

static void other_programs_keep_their_arguments(void)
{
    execute_as("javac", "Main\n");
}

/* ---- what must not be taken for a halt ---- */

static void a_monotonic_deadline_may_be_decades_away(void)
{
    const int64_t ns = 30 * 365 * 24 * WARP_HOUR;
    const struct timespec until = warp_timespec(warp_now_ns(CLOCK_MONOTONIC) + ns);
    warp_catch(SIGALRM, 0);
    alarm(3600);
    check_equal(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL), EINTR);
    check_passed(WARP_HOUR);
}

static void read_expiry(int fd)
{
    uint64_t count;
    check_equal(read(fd, &count, sizeof count), sizeof count);
}

static void a_timerfd_outlives_the_descriptor_that_armed_it(void)
{
    const int fd = timerfd_create(CLOCK_MONOTONIC, 0);
    check_equal(timerfd_settime(fd, 0, &(struct itimerspec){{3600, 0}, {3600, 0}}, NULL), 0);
    const int duplicate = dup(fd);
    close(fd);
    read_expiry(duplicate);
    check_passed(WARP_HOUR);
    const pid_t child = warp_fork(0, read_expiry, duplicate);
    close(duplicate);
    warp_join(child);
    check_passed(WARP_HOUR);
}

static sem_t *shared_semaphore;

static void post_from_another_node(pid_t node)
{
    tc_warp_start_node(1);
    if (fork() == 0) {
        warp_sleep(WARP_HOUR);
        _exit(sem_post(shared_semaphore));
    }
}

static void a_futex_is_shared_between_nodes(void)
{
    check_equal(sem_wait(shared_semaphore), 0);
    check_passed(WARP_HOUR);
}

int main(void)
{
    static const struct warp_case cases[] = {
        WARP_CASE(an_offset_moves_the_wall_clock_of_a_node_and_its_children, .host = see_only_a_wrong_clock,
                  .machine = {.offset_ns = -24 * WARP_HOUR}),
        WARP_CASE(drift_speeds_up_all_timers, .host = end_drift_in_an_hour, .machine = {.drift_ppm = 4000000}),
        WARP_CASE(a_step_moves_only_deadlines_on_the_wall_clock, .host = step_twice),
        WARP_CASE(the_host_knows_the_first_timer_or_sleep_of_a_node, .host = watch_timers),
        WARP_CASE(a_slow_node_pays_for_each_turn, .host = count_slow_turns, .machine = {.turn_ns = WARP_SECOND}),
        WARP_CASE(a_mended_node_is_fast_at_once, .host = mend_processor_soon, .machine = {.turn_ns = 80 * WARP_SECOND}),
        WARP_CASE(a_woken_thread_stays_awake_when_its_machine_changes, .host = change_machine_and_continue),
        WARP_CASE(a_full_disk_spares_pipes_sockets_and_the_log, .host = count_refused_writes,
                  .machine = {.is_full = true}),
        WARP_CASE(a_sync_of_a_healthy_disk_takes_a_millisecond),
        WARP_CASE(a_slow_disk_delays_only_the_thread_that_waits, .machine = {.sync_ns = WARP_HOUR}),
        WARP_CASE(a_slow_disk_delays_only_synchronous_writes, .machine = {.sync_ns = WARP_HOUR}),
        WARP_CASE(a_failing_disk_fails_only_synchronous_writes, .machine = {.sync_fails = true}),
        WARP_CASE(a_jvm_waits_for_its_compiler, .host = NULL),
        WARP_CASE(other_programs_keep_their_arguments, .host = NULL),
        WARP_CASE(a_monotonic_deadline_may_be_decades_away, .host = NULL),
        WARP_CASE(a_timerfd_outlives_the_descriptor_that_armed_it, .host = NULL),
        WARP_CASE(a_futex_is_shared_between_nodes, .host = post_from_another_node),
        {0},
    };
    const struct CMUnitTest others[] = {
        cmocka_unit_test(the_seed_decides_everything),
        cmocka_unit_test(a_poll_of_a_ready_descriptor_ends_no_turn),
        cmocka_unit_test(the_hosts_result_and_error_are_returned),
        cmocka_unit_test(a_crash_of_the_host_is_reported),
        cmocka_unit_test(a_terminated_host_is_an_interruption),
        cmocka_unit_test(without_ptrace_the_reason_is_named),
        cmocka_unit_test(without_namespaces_the_reason_is_named),
        {0},
    };
    shared_semaphore = mmap(NULL, sizeof(sem_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared_semaphore == MAP_FAILED || sem_init(shared_semaphore, 1, 0))
        return 1;
    return warp_run_suite("test_warp_calls_runs", cases, others, NULL);
}
