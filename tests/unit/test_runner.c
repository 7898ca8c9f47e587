/* The queue without a clock, and the runner with a made-up source. Its workers start no cluster. */
#include "proxy/base/files/files.h"
#include "proxy/runner/work/pool.h"
#include "proxy/runner/work/runner.h"
#include "reports/json.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define MS_NS  UINT64_C(1000000)
#define TRACKS 6
#define STEPS  3

/* ---- the queue ---- */

static void submit(struct tc_test_queue *queue, struct tc_queue_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        tc_test_queue_add(&entries[i]);
        tc_test_queue_submit(queue, &entries[i]);
    }
}

static void test_batches_start_by_need_and_rank(void **state)
{
    struct tc_test_queue queue;
    struct tc_queue_entry e[] = {{.need = TC_BATCH_NEEDS_MACHINE}, {.rank = 2}, {.rank = 1}, {.rank = 2}, {0}};
    tc_test_queue_init(&queue, 2);
    submit(&queue, e, 4);
    assert_ptr_equal(tc_test_queue_start(&queue, 0), &e[2]);
    assert_ptr_equal(tc_test_queue_start(&queue, 0), &e[1]);
    assert_null(tc_test_queue_start(&queue, 0));
    tc_test_queue_end(&queue, &e[2], 1);
    assert_ptr_equal(tc_test_queue_start(&queue, 1), &e[3]);
    tc_test_queue_end(&queue, &e[1], 2);
    assert_null(tc_test_queue_start(&queue, 2)); /* the machine is not free yet */
    tc_test_queue_end(&queue, &e[3], 3);
    assert_ptr_equal(tc_test_queue_start(&queue, 3), &e[0]);
    submit(&queue, &e[4], 1);
    assert_null(tc_test_queue_start(&queue, 3));
}

static void test_a_series_is_taken_in_order(void **state)
{
    struct tc_test_queue queue;
    struct tc_series series = {0};
    struct tc_queue_entry e[] = {{.series = &series}, {.series = &series}, {0}, {.series = &series}};
    tc_test_queue_init(&queue, 4);
    submit(&queue, e, 3);
    tc_test_queue_end(&queue, &e[1], 0);
    assert_null(tc_test_queue_take(&queue));
    tc_test_queue_end(&queue, &e[2], 0);
    assert_ptr_equal(tc_test_queue_take(&queue), &e[2]);
    tc_test_queue_end(&queue, &e[0], 0);
    assert_ptr_equal(tc_test_queue_take(&queue), &e[0]);
    assert_ptr_equal(tc_test_queue_take(&queue), &e[1]);
    submit(&queue, &e[3], 1);
    tc_test_queue_end(&queue, &e[3], 0);
    assert_ptr_equal(tc_test_queue_take(&queue), &e[3]);
}

/* Each batch takes 10 ns. Of the first 80, triage gets about a fifth, and then all the rest. */
static void test_triage_gets_a_fifth_and_the_end(void **state)
{
    static struct tc_queue_entry e[200];
    struct tc_test_queue queue;
    struct tc_budget whole = {.limit_ns = 1000}, part = {.parent = &whole};
    uint32_t early = 0, late = 0;
    tc_test_queue_init(&queue, 1);
    for (size_t i = 0; i < 200; i++)
        e[i] = (struct tc_queue_entry){.budget = &part, .is_triage = i % 2};
    submit(&queue, e, 200);
    for (uint64_t now_ns = 0; now_ns < 1000; now_ns += 10) {
        struct tc_queue_entry *started = tc_test_queue_start(&queue, now_ns);
        *(now_ns < 800 ? &early : &late) += started->is_triage;
        tc_test_queue_end(&queue, started, now_ns + 10);
    }
    assert_int_equal(early, 16);
    assert_int_equal(late, 20);
    assert_int_equal(tc_budget_left_ns(&part, 990), 10);
    assert_int_equal(tc_budget_left_ns(&(struct tc_budget){0}, 990), TC_NEVER_NS);
}

/* ---- a made-up source: a survey, and then tracks in which each step doubles the number of the one before ---- */

struct sums {
    bool has_begun;
    int64_t sum, made, unmade, failed;
};

static json_t *double_number(const struct tc_job *job, struct tc_error *err)
{
    const int64_t number = tc_json_integer(job->tests, "number");
    if (number == tc_json_integer(job->spec, "dies_at"))
        (void)raise(SIGKILL);
    if (number == tc_json_integer(job->spec, "interrupts_at")) {
        kill(getppid(), SIGINT);
        pause();
    }
    return json_pack("{s:I}", "number", 2 * (json_int_t)number);
}

static void take_step(struct tc_campaign *campaign, const struct tc_batch_end *end);

static void add_step(struct tc_campaign *campaign, int64_t track, int64_t step, int64_t number)
{
    char name[48];
    (void)snprintf(name, sizeof name, "%d.%d", (int)track, (int)step);
    json_t *tests = json_pack("{s:i, s:i, s:i}", "track", (int)track, "step", (int)step, "number", (int)number);
    tc_campaign_add(campaign, &(struct tc_test_batch){.name = name,
                                                      .tests = tests,
                                                      .work = double_number,
                                                      .take = take_step,
                                                      .is_everywhere = step == 0,
                                                      .track = "steps",
                                                      .turn = (uint64_t)track});
}

static void take_step(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct sums *sums = campaign->state;
    const int64_t step = tc_json_integer(end->tests, "step"), number = tc_json_integer(end->outcome, "number");
    sums->unmade += end->state == TC_BATCH_NOT_RUN;
    sums->failed += end->state == TC_BATCH_FAILED;
    if (end->state != TC_BATCH_DONE)
        return;
    sums->sum += number;
    sums->made++;
    for (int64_t track = 0; step == 0 && track < TRACKS; track++)
        add_step(campaign, track, 1, 1 + number + 2 * track);
    if (step > 0 && step < STEPS)
        add_step(campaign, tc_json_integer(end->tests, "track"), step + 1, number);
}

static json_t *advance_sums(struct tc_campaign *campaign)
{
    struct sums *s = campaign->state;
    if (s->has_begun)
        return json_pack("[i, i, i, i]", (int)s->sum, (int)s->made, (int)s->unmade, (int)s->failed);
    s->has_begun = true;
    add_step(campaign, 0, 0, 50);
    return NULL;
}

static const struct tc_test_source sums_source = {
    .name = "sums", .state_size = sizeof(struct sums), .advance = advance_sums};

struct play {
    const char *dir;     /* below the test's own; NULL: a merge */
    const char *read[4]; /* the ledgers that it begins with */
    uint32_t jobs, shard, shards;
    int dies_at, interrupts_at;
    bool has_terminal;
};

static char top[] = "/tmp/turncoat-runner-XXXXXX";

static void assert_play(const struct play *p, const char *expected)
{
    static const struct tc_test_source *const sources[] = {&sums_source, NULL};
    static const struct tc_host host;
    char dir[128];
    bool is_interrupted;
    struct tc_error err = {0};
    struct tc_test_ledger ledger = {0};
    for (const char *const *name = p->read; *name; name++) {
        (void)snprintf(dir, sizeof dir, "%s/%s", top, *name);
        assert_int_equal(tc_test_ledger_read(&ledger, dir, &err), 0);
    }
    (void)snprintf(dir, sizeof dir, "%s/%s", top, p->dir ? p->dir : "merged");
    json_auto_t *spec =
        json_pack("{s:s, s:i, s:i}", "source", "sums", "dies_at", p->dies_at, "interrupts_at", p->interrupts_at);
    json_auto_t *head = json_pack("{s:O}", "plan", spec);
    assert_int_equal(tc_files_make_path(dir, &err), 0);
    assert_true(!p->dir || tc_test_ledger_begin(&ledger, dir, head, &err) == 0);
    const struct tc_runner_request request = {.sources = sources,
                                              .host = p->dir ? &host : NULL,
                                              .spec = spec,
                                              .ledger = &ledger,
                                              .dir = dir,
                                              .out_dir = top,
                                              .jobs = p->jobs ? p->jobs : 1,
                                              .shard = p->shard,
                                              .shards = p->shards ? p->shards : 1,
                                              .has_terminal = p->has_terminal,
                                              .is_quiet = !p->has_terminal};
    json_auto_t *result = tc_runner_play(&request, &is_interrupted, &err);
    char *text = json_dumps(result, 0);
    assert_string_equal(text, expected);
    free(text);
    assert_int_equal(is_interrupted, p->interrupts_at == 206);
    assert_int_equal(tc_test_ledger_close(&ledger, &err), 0);
}

#define WHOLE "[9004, 19, 0, 0]" /* 100, and 14 times each of 101, 103 … 111 */

static void test_jobs_and_shards_change_nothing(void **state)
{
    assert_play(&(struct play){.dir = "one"}, WHOLE);
    assert_play(&(struct play){.dir = "eight", .jobs = 8}, WHOLE);
    assert_play(&(struct play){.read = {"eight"}}, WHOLE);
    assert_play(&(struct play){.dir = "even", .shard = 0, .shards = 2}, "[4594, 10, 0, 0]");
    assert_play(&(struct play){.dir = "odd", .shard = 1, .shards = 2}, "[4510, 10, 0, 0]");
    assert_play(&(struct play){.read = {"even", "odd"}, .shards = 2}, WHOLE);
    assert_play(&(struct play){.read = {"odd"}, .shards = 2}, "[4510, 10, 3, 0]");
}

/* The batch that would die is answered by the ledger the second time. A failed one is made again. */
static void test_a_resumed_command_makes_only_the_rest(void **state)
{
    char path[128];
    assert_play(&(struct play){.dir = "cut", .interrupts_at = 206}, "[1776, 8, 6, 0]");
    (void)snprintf(path, sizeof path, "%s/cut/" TC_TESTS_FILE, top);
    FILE *file = fopen(path, "ae");
    assert_true(file && fputs("{\"key\":\"half a li", file) >= 0 && fclose(file) == 0);
    assert_play(&(struct play){.dir = "cut", .read = {"cut"}, .dies_at = 444}, "[8116, 18, 0, 1]");
    assert_play(&(struct play){.read = {"cut"}}, "[8116, 18, 0, 1]");
    assert_play(&(struct play){.dir = "cut", .read = {"cut"}, .dies_at = 50}, WHOLE);
}

/* The survey brings six tests, and each of those two more. */
static void test_the_progress_counts_what_is_done_and_planned(void **state)
{
    static char shown[65536];
    FILE *screen = tmpfile();
    const int saved = dup(STDOUT_FILENO);
    assert_true(screen && fflush(stdout) == 0 && dup2(fileno(screen), STDOUT_FILENO) >= 0);
    assert_play(&(struct play){.dir = "shown", .has_terminal = true}, WHOLE);
    assert_true(dup2(saved, STDOUT_FILENO) >= 0 && close(saved) == 0);
    assert_true(pread(fileno(screen), shown, sizeof shown - 1, 0) > 0 && fclose(screen) == 0);
    assert_non_null(strstr(shown, "░ 0 of 1 tests · 0 s · 0.0"));
    assert_non_null(strstr(shown, " 1 of 7 tests · "));
    assert_non_null(strstr(shown, " 18 of 19 tests · "));
    assert_non_null(strstr(shown, " s left · 5.3"));
}

/* ---- the workers ---- */

static json_t *ignore_stop(void *ready, struct tc_error *err)
{
    (void)signal(SIGINT, SIG_IGN);
    close(*(int *)ready);
    for (;;)
        pause();
    return NULL;
}

static json_t *await_stop(void *ready, struct tc_error *err)
{
    tc_job_catch_stop();
    close(*(int *)ready);
    while (!tc_job_is_stopped())
        (void)usleep(1000);
    return json_true();
}

static json_t *refuse(void *unused, struct tc_error *err)
{
    printf("a line\n");
    tc_error_set(err, TC_EKEY, "no key");
    return NULL;
}

/* Returns once the worker has closed its end of a pipe. */
static void start_worker(struct tc_workers *pool, json_t *(*work)(void *, struct tc_error *), uint64_t limit_ns)
{
    static int fds[2];
    assert_int_equal(pipe(fds), 0);
    const struct tc_worker_task task = {work, &fds[1], limit_ns, TC_OUTPUT_COLLECTED};
    assert_int_equal(tc_workers_start(pool, &task, NULL), 0);
    close(fds[1]);
    assert_int_equal(read(fds[0], &(char){0}, 1), 0);
    close(fds[0]);
}

static void test_workers_report_how_they_ended(void **state)
{
    struct tc_workers *pool;
    struct tc_worker_end end;
    assert_int_equal(tc_workers_open(20 * MS_NS, &pool, NULL), 0);
    start_worker(pool, refuse, 0);
    assert_true(tc_workers_wait(pool, TC_NEVER_NS, &end));
    assert_true(!end.value && end.error.code == TC_EKEY && !end.is_stopped);
    assert_string_equal(end.error.text, "no key");
    assert_string_equal(tc_buf_get(&end.printed), "a line\n");
    tc_buf_free(&end.printed);
    start_worker(pool, ignore_stop, MS_NS);
    assert_true(tc_workers_wait(pool, TC_NEVER_NS, &end));
    assert_true(!end.value && end.is_overdue && end.error.code == TC_ELIMIT);
    assert_false(tc_workers_wait(pool, TC_NEVER_NS, &end));
    assert_false(tc_workers_close(pool));
}

static void test_the_second_interrupt_kills(void **state)
{
    struct tc_workers *pool;
    struct tc_worker_end end;
    assert_int_equal(tc_workers_open(3600000 * MS_NS, &pool, NULL), 0);
    start_worker(pool, await_stop, 0);
    start_worker(pool, ignore_stop, 0);
    assert_int_equal(raise(SIGINT), 0);
    assert_true(tc_workers_is_interrupted(pool));
    tc_workers_stop(pool, NULL);
    assert_true(tc_workers_wait(pool, TC_NEVER_NS, &end));
    assert_true(json_is_true(end.value) && end.is_stopped && !end.is_overdue);
    assert_int_equal(raise(SIGTERM), 0);
    while (!tc_workers_wait(pool, TC_NEVER_NS, &end))
        assert_int_equal(tc_workers_count(pool), 1);
    assert_non_null(strstr(end.error.text, "signal 9"));
    assert_int_equal(raise(SIGINT), 0); /* closing takes a late one */
    assert_true(tc_workers_close(pool));
}

static void test_workers_stop_if_their_parent_is_killed(void **state)
{
    int alive[2];
    assert_int_equal(pipe(alive), 0);
    const pid_t parent = fork();
    if (parent == 0) {
        struct tc_workers *pool;
        (void)tc_workers_open(MS_NS, &pool, NULL);
        start_worker(pool, await_stop, 0);
        (void)raise(SIGKILL);
    }
    close(alive[1]);
    assert_int_equal(waitpid(parent, NULL, 0), parent);
    assert_int_equal(read(alive[0], &(char){0}, 1), 0); /* the worker held the other end */
    close(alive[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_batches_start_by_need_and_rank),
        cmocka_unit_test(test_a_series_is_taken_in_order),
        cmocka_unit_test(test_triage_gets_a_fifth_and_the_end),
        cmocka_unit_test(test_jobs_and_shards_change_nothing),
        cmocka_unit_test(test_a_resumed_command_makes_only_the_rest),
        cmocka_unit_test(test_the_progress_counts_what_is_done_and_planned),
        cmocka_unit_test(test_workers_report_how_they_ended),
        cmocka_unit_test(test_the_second_interrupt_kills),
        cmocka_unit_test(test_workers_stop_if_their_parent_is_killed),
    };
    if (!mkdtemp(top))
        return 1;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    tc_files_discard(top);
    return failed;
}
