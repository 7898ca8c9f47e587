/* The pool of jobs, with real processes. Jobs and tests wait for each other on pipes and signals. */
#define _GNU_SOURCE
#include "proxy/commands/jobs/pool.h"
#include "reports/failure.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define MS_NS      UINT64_C(1000000)
#define TEST_MAX_S 120 /* then SIGALRM ends a test that waits in vain */

enum task { RETURN, EXIT, DIE_BEFORE_CHILD, OBEY_STOP, IGNORE_STOP, BEAT };

struct job {
    enum task task;
    pid_t pid;
    uint32_t slot;
};

struct bench {
    struct tc_jobs *pool;
    int ready[2]; /* a pipe from jobs to the test */
    int go[2];    /* a pipe from the test to jobs */
};

static void send_byte(int fd)
{
    assert_int_equal(write(fd, "", 1), 1);
}

static void await_byte(int fd)
{
    char byte;
    assert_int_equal(read(fd, &byte, 1), 1);
}

static void await_stop(const struct bench *b, bool obeys)
{
    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigprocmask(SIG_BLOCK, &stop, NULL);
    send_byte(b->ready[1]);
    while (sigwaitinfo(&stop, NULL) != SIGTERM || !obeys)
        continue;
    send_byte(b->ready[1]);
}

static void do_job(void *self, uint32_t slot, void *memory)
{
    const struct bench *b = self;
    struct job *job = memory;
    job->pid = getpid();
    job->slot = slot;
    switch (job->task) {
    case RETURN:
        return;
    case EXIT:
        _exit(0);
    case DIE_BEFORE_CHILD: /* the child keeps the worker's socket open */
        if (fork() == 0)
            await_byte(b->go[0]);
        (void)raise(SIGKILL);
        return;
    case BEAT:
        await_byte(b->go[0]);
        tc_jobs_beat(job);
        break;
    default:
        break;
    }
    await_stop(b, job->task != IGNORE_STOP);
}

static void open_workers(struct bench *b, uint64_t grace_ns)
{
    const struct tc_jobs_options options = {
        .job_size = sizeof(struct job), .work = do_job, .self = b, .grace_ns = grace_ns};
    assert_int_equal(tc_jobs_open(&options, &b->pool, NULL), 0);
}

static bool close_pool(struct bench *b)
{
    const bool is_interrupted = tc_jobs_close(b->pool);
    b->pool = NULL;
    return is_interrupted;
}

static struct job *start_job(struct bench *b, enum task task)
{
    struct job *job = tc_jobs_take(b->pool, UINT32_MAX);
    assert_non_null(job);
    assert_int_equal(job->pid, 0);
    job->task = task;
    assert_int_equal(tc_jobs_start(b->pool, job, NULL), 0);
    if (task == OBEY_STOP || task == IGNORE_STOP)
        await_byte(b->ready[0]);
    return job;
}

static struct tc_jobs_end await_end(struct bench *b)
{
    struct tc_jobs_end end;
    while (!tc_jobs_wait(b->pool, TC_NEVER_NS, &end))
        assert_true(tc_jobs_busy(b->pool) > 0);
    return end;
}

/* Returns the process that did it. */
static pid_t complete_job(struct bench *b)
{
    const struct job *job = start_job(b, RETURN);
    const struct tc_jobs_end end = await_end(b);
    assert_ptr_equal(end.job, job);
    assert_true(end.is_complete && !end.is_overdue && end.exit_code == 0);
    return job->pid;
}

/* ---- workers ---- */

static void test_each_job_ends_once_and_workers_stay(void **state)
{
    struct bench *b = *state;
    struct tc_jobs_end end;
    pid_t workers[3] = {0};
    open_workers(b, 0);
    for (int i = 0; i < 3; i++)
        start_job(b, RETURN);
    assert_null(tc_jobs_take(b->pool, 3));
    for (int ended = 0; ended < 50; ended++) {
        end = await_end(b);
        const struct job *job = end.job;
        assert_true(end.is_complete && end.slot < 3 && end.slot == job->slot);
        assert_true(workers[end.slot] == 0 || workers[end.slot] == job->pid);
        assert_int_equal(getpgid(job->pid), job->pid);
        workers[end.slot] = job->pid;
        if (ended + 3 < 50)
            start_job(b, RETURN);
    }
    assert_false(tc_jobs_wait(b->pool, TC_NEVER_NS, &end));
    assert_false(close_pool(b));
}

static void test_a_full_pool_has_no_job(void **state)
{
    struct bench *b = *state;
    open_workers(b, 0);
    for (int i = 0; i < TC_JOBS_MAX; i++)
        start_job(b, EXIT);
    assert_null(tc_jobs_take(b->pool, UINT32_MAX));
}

static void test_dead_workers_are_reported_and_replaced(void **state)
{
    struct bench *b = *state;
    siginfo_t info;
    open_workers(b, 0);
    start_job(b, EXIT);
    assert_false(await_end(b).is_complete);
    start_job(b, DIE_BEFORE_CHILD);
    const struct tc_jobs_end end = await_end(b);
    send_byte(b->go[1]);
    assert_true(!end.is_complete && end.signal == SIGKILL && end.exit_code == 70);
    const pid_t idle = complete_job(b);
    assert_int_equal(kill(idle, SIGKILL), 0);
    assert_int_equal(waitid(P_PID, (id_t)idle, &info, WEXITED | WNOWAIT), 0);
    assert_int_not_equal(complete_job(b), idle);
}

static void test_the_limit_counts_from_the_last_heartbeat(void **state)
{
    struct bench *b = *state;
    struct tc_jobs_end end;
    open_workers(b, TC_NEVER_NS);
    const struct job *job = start_job(b, BEAT);
    assert_false(tc_jobs_wait(b->pool, 50 * MS_NS, &end));
    send_byte(b->go[1]);
    await_byte(b->ready[0]);
    tc_jobs_set_limit(b->pool, 50 * MS_NS);
    end = await_end(b);
    assert_true(end.is_overdue && end.is_complete && end.signal == 0);
    assert_true(end.took_ns >= 100 * MS_NS);
    const pid_t stopped = job->pid;
    tc_jobs_set_limit(b->pool, 0);
    assert_int_not_equal(complete_job(b), stopped);
}

static void test_a_job_is_killed_after_the_grace(void **state)
{
    struct bench *b = *state;
    open_workers(b, 20 * MS_NS);
    start_job(b, IGNORE_STOP);
    tc_jobs_set_limit(b->pool, 1);
    const struct tc_jobs_end end = await_end(b);
    assert_true(end.is_overdue && !end.is_complete && end.signal == SIGKILL && end.took_ns >= 20 * MS_NS);
    start_job(b, IGNORE_STOP);
    assert_false(close_pool(b));
}

static void test_the_first_interrupt_stops_and_the_second_kills(void **state)
{
    struct bench *b = *state;
    open_workers(b, TC_NEVER_NS);
    start_job(b, IGNORE_STOP);
    start_job(b, OBEY_STOP);
    assert_false(tc_jobs_is_interrupted(b->pool));
    assert_int_equal(raise(SIGINT), 0);
    struct tc_jobs_end end = await_end(b);
    assert_true(end.slot == 1 && end.is_complete && !end.is_overdue);
    assert_null(tc_jobs_take(b->pool, 2));
    assert_false(tc_jobs_wait(b->pool, 0, &end));
    assert_int_equal(raise(SIGTERM), 0);
    assert_int_equal(await_end(b).signal, SIGKILL);
    assert_true(close_pool(b));
}

static void test_closing_takes_a_late_interrupt_and_restores_the_signals(void **state)
{
    struct bench *b = *state;
    sigset_t mask;
    open_workers(b, 0);
    assert_int_equal(raise(SIGTERM), 0);
    assert_true(close_pool(b));
    sigprocmask(SIG_BLOCK, NULL, &mask);
    assert_false(sigismember(&mask, SIGTERM));
}

static void test_jobs_stop_if_their_parent_is_killed(void **state)
{
    struct bench *b = *state;
    (void)fflush(NULL);
    const pid_t parent = fork();
    if (parent == 0) {
        open_workers(b, 0);
        start_job(b, OBEY_STOP);
        (void)raise(SIGKILL);
    }
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    await_byte(b->ready[0]);
}

static void test_a_job_that_cannot_start_stays_idle(void **state)
{
    struct bench *b = *state;
    struct rlimit limit;
    open_workers(b, 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
    const int status = tc_jobs_start(b->pool, tc_jobs_take(b->pool, 1), NULL);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(status, TC_EIO);
    assert_int_equal(tc_jobs_busy(b->pool), 0);
    complete_job(b);
}

/* ---- programs ---- */

static void spawn_shell(struct bench *b, const char *shell, const char *script)
{
    const char *const words[] = {"sh", "-c", script, NULL};
    assert_int_equal(tc_jobs_spawn(b->pool, tc_jobs_take(b->pool, 1), shell, words, NULL), 0);
}

static void test_programs_report_how_they_ended(void **state)
{
    struct bench *b = *state;
    (void)signal(SIGCHLD, SIG_IGN);
    assert_int_equal(tc_jobs_open(&(struct tc_jobs_options){.job_size = 1}, &b->pool, NULL), 0);
    spawn_shell(b, "/bin/sh", "seq 2000; echo 'turncoat: a warning' >&2; exit 3");
    struct tc_jobs_end end = await_end(b);
    assert_true(end.is_complete && end.exit_code == 3);
    assert_string_equal(end.error, "");
    assert_string_equal(end.last_line, "turncoat: a warning");
    spawn_shell(b, "/absent", "");
    end = await_end(b);
    assert_int_equal(end.exit_code, 70);
    assert_non_null(strstr(end.error, "/absent"));
    assert_int_equal(tc_jobs_spawn(b->pool, end.job, "/bin/sleep", (const char *const[]){"sleep", "600", NULL}, NULL),
                     0);
    tc_jobs_stop(b->pool);
    end = await_end(b);
    assert_true(!end.is_complete && end.signal == SIGINT && end.error[0] && !end.last_line[0]);
    assert_false(close_pool(b));
    assert_true(signal(SIGCHLD, SIG_DFL) == SIG_IGN);
}

static void test_a_later_warning_does_not_replace_the_error(void **state)
{
    char text[TC_ERROR_TEXT_MAX];
    const int output = tc_failure_open();
    const pid_t pid = fork();
    if (pid == 0) {
        dup2(output, STDERR_FILENO);
        tc_failure_print("first\n\nthird");
        (void)fputs("turncoat: a warning\n", stderr);
        _exit(0);
    }
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    tc_failure_read(output, text);
    assert_string_equal(text, "first\n\nthird");
    close(output);
}

static int open_bench(void **state)
{
    struct bench *b = test_calloc(1, sizeof *b);
    *state = b;
    alarm(TEST_MAX_S);
    return pipe(b->ready) < 0 || pipe(b->go) < 0;
}

/* Fails if a child is left. */
static int close_bench(void **state)
{
    struct bench *b = *state;
    (void)close_pool(b);
    for (int i = 0; i < 2; i++) {
        close(b->ready[i]);
        close(b->go[i]);
    }
    test_free(b);
    alarm(0);
    return waitpid(-1, NULL, WNOHANG) >= 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_each_job_ends_once_and_workers_stay, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_a_full_pool_has_no_job, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_dead_workers_are_reported_and_replaced, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_the_limit_counts_from_the_last_heartbeat, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_a_job_is_killed_after_the_grace, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_the_first_interrupt_stops_and_the_second_kills, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_closing_takes_a_late_interrupt_and_restores_the_signals, open_bench,
                                        close_bench),
        cmocka_unit_test_setup_teardown(test_jobs_stop_if_their_parent_is_killed, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_a_job_that_cannot_start_stays_idle, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_programs_report_how_they_ended, open_bench, close_bench),
        cmocka_unit_test_setup_teardown(test_a_later_warning_does_not_replace_the_error, open_bench, close_bench),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
