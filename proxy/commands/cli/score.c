/* turncoat score: how good detectors of suspects are on labelled windows. Runs the user's detector. */
#include "score.h"

#include "injectors/process/descendants.h"
#include "proxy/base/net/loop.h"
#include "reports/out.h"
#include "reports/score/score.h"
#include "reports/screen.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define BUDGET_NS  UINT64_C(60000000000)
#define ERRORS_MAX 600 /* bytes at the end of a command's standard error that are shown if it fails */
#define TURN_MS    10

struct call {
    pid_t pid;
    struct pollfd pipes[2]; /* its standard output and standard error; fd -1 after the end */
    struct tc_buf texts[2];
};

static volatile sig_atomic_t is_interrupted;

static void handle_signal(int number)
{
    is_interrupted = 1;
}

/* The input is a file, so that a command need not read it. False with errno. */
static bool start_call(const char *command, const struct tc_buf *text, struct call *call)
{
    int output[2] = {-1, -1}, errors[2] = {-1, -1};
    const int input = memfd_create("windows", MFD_CLOEXEC);
    const bool is_ready = input >= 0 && pwrite(input, tc_buf_get(text), text->len, 0) == (ssize_t)text->len &&
                          pipe2(output, O_CLOEXEC) == 0 && pipe2(errors, O_CLOEXEC) == 0;
    call->pid = is_ready ? fork() : -1;
    if (call->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        signal(SIGPIPE, SIG_DFL);
        if (dup2(input, STDIN_FILENO) >= 0 && dup2(output[1], STDOUT_FILENO) >= 0 &&
            dup2(errors[1], STDERR_FILENO) >= 0)
            execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    const int reason = errno, ends[] = {input, output[1], errors[1]};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++)
        tc_files_close(ends[i]);
    call->pipes[0] = (struct pollfd){output[0], POLLIN, 0};
    call->pipes[1] = (struct pollfd){errors[0], POLLIN, 0};
    errno = reason;
    return call->pid > 0;
}

/* False: nothing came within wait_ms. */
static bool read_pipes(struct call *call, int wait_ms)
{
    char bytes[65536];
    if (poll(call->pipes, 2, wait_ms) <= 0)
        return false;
    for (int i = 0; i < 2; i++) {
        const ssize_t got = call->pipes[i].revents ? read(call->pipes[i].fd, bytes, sizeof bytes) : -1;
        if (got > 0 && i == 1 && call->texts[i].len > sizeof bytes)
            call->texts[i].len = 0;
        if (got > 0)
            tc_buf_bytes(&call->texts[i], bytes, (size_t)got);
        if (got == 0) {
            close(call->pipes[i].fd);
            call->pipes[i].fd = -1;
        }
    }
    return true;
}

/* Returns the wait status; -1: it was ended. Orphans become children of this process, so none of them is left. */
static int await_call(struct call *call, uint64_t budget_ns)
{
    const uint64_t begin_ns = tc_loop_clock_ns();
    int status = -1;
    bool has_ended = false;
    while (!is_interrupted && !call->texts[0].failed && tc_loop_clock_ns() - begin_ns < budget_ns) {
        if (!has_ended && waitpid(call->pid, &status, WNOHANG) == call->pid)
            has_ended = true;
        if (has_ended)
            tc_process_kill_descendants(getpid());
        if (!read_pipes(call, has_ended ? 0 : TURN_MS) && has_ended)
            break;
    }
    tc_process_kill_descendants(getpid());
    while (waitpid(-1, NULL, WNOHANG) > 0)
        continue;
    return status;
}

static int explain_failure(const struct call *call, int status, struct tc_error *err)
{
    const struct tc_buf *errors = &call->texts[1];
    size_t len = errors->len;
    while (len > 0 && errors->data[len - 1] == '\n')
        len--;
    const size_t skipped = len > ERRORS_MAX ? len - ERRORS_MAX : 0;
    char why[96] = "did not end within its time; --budget gives it more";
    if (is_interrupted)
        return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    if (call->texts[0].failed)
        snprintf(why, sizeof why, "wrote more than 64 MiB");
    else if (status >= 0 && WIFSIGNALED(status))
        snprintf(why, sizeof why, "ended by a signal: %s", strsignal(WTERMSIG(status)));
    else if (status >= 0)
        snprintf(why, sizeof why, "ended with exit code %d", WEXITSTATUS(status));
    return tc_error_set(err, TC_ESCRIPT, "the command %s%s%.*s", why, len ? "\n" : "", (int)(len - skipped),
                        tc_buf_get(errors) + skipped);
}

static int ask_command(const char *command, uint64_t budget_ns, struct tc_score_run *run, struct tc_error *err)
{
    struct call call = {.pipes = {{.fd = -1}, {.fd = -1}}};
    TC_AUTO(tc_buf) input = {0};
    int status, ended;
    tc_score_run_input(run, &input);
    if (input.failed || !start_call(command, &input, &call))
        status =
            tc_error_set(err, TC_EIO, "the command could not be started: %s", strerror(input.failed ? ENOMEM : errno));
    else if ((ended = await_call(&call, budget_ns)) != 0 || call.texts[0].failed || is_interrupted)
        status = explain_failure(&call, ended, err);
    else
        status = tc_score_run_answer(
            run, (struct tc_slice){(const uint8_t *)tc_buf_get(&call.texts[0]), call.texts[0].len}, err);
    for (int i = 0; i < 2; i++) {
        tc_files_close(call.pipes[i].fd);
        tc_buf_free(&call.texts[i]);
    }
    return status < 0 ? tc_error_wrap(err, "--detector, on run %.40s of '%.120s'", run->seed, run->name) : 0;
}

static int run_command(const char *command, uint64_t budget_ns, struct tc_scores *scores, struct tc_error *err)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction before[sizeof signals / sizeof *signals];
    int status = 0;
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    signal(SIGCHLD, SIG_DFL);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        sigaction(signals[i], &(struct sigaction){.sa_handler = handle_signal}, &before[i]);
    scores->has_command = true;
    for (size_t r = 0; status == 0 && r < scores->run_count; r++)
        status = ask_command(command, budget_ns, &scores->runs[r], err);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        sigaction(signals[i], &before[i], NULL);
    return status;
}

static int report_scores(const char *dir, struct tc_scores *scores, struct tc_error *err)
{
    TC_AUTO(tc_buf) terminal = {0}, csv = {0};
    int status = tc_scores_write(scores, &terminal, &csv, err);
    tc_screen_painted(tc_buf_get(&terminal));
    if (status == 0)
        status = tc_files_make_path(dir, err);
    if (status == 0)
        status = tc_files_check(dir, "scores.csv", "group,case,detector,", err);
    if (status == 0)
        status = tc_out_replace(dir, "scores.csv", &csv, err);
    if (status == 0)
        printf("scores   %s/scores.csv; 'turncoat help recall' explains them\n", dir);
    return status;
}

int tc_command_score(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_scores scores = {0};
    uint64_t budget_ns;
    if (a->operand_count == 0)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat score' needs runs: a directory such as out/suspects, or a windows.csv");
    int status = tc_arguments_time_ns(a, TC_OPTION_BUDGET, BUDGET_NS, &budget_ns, err);
    for (size_t i = 0; status == 0 && i < a->operand_count; i++)
        status = tc_scores_read(&scores, a->operands[i], err);
    if (status == 0 && scores.run_count == 0)
        status = tc_error_set(err, TC_EPOINTLESS, "found no labelled windows%s",
                              scores.unlabelled ? ": 'watch' and 'check' do not know when a replica was a traitor. "
                                                  "Fill the column 'label' with 0 and 1"
                                                : "");
    if (status == 0 && tc_arguments_has(a, TC_OPTION_DETECTOR))
        status = run_command(a->values[TC_OPTION_DETECTOR], budget_ns, &scores, err);
    if (status == 0)
        status = tc_scores_detect(&scores, err);
    if (status == 0)
        status = report_scores(tc_arguments_text(a, TC_OPTION_OUT, "out"), &scores, err);
    tc_scores_free(&scores);
    return status;
}
