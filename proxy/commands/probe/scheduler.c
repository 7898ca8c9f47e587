#include "scheduler.h"

#include "reports/screen.h"

#include <assert.h>
#include <stdio.h>

#define INCONCLUSIVE   3
#define INTERNAL_ERROR 70
#define INTERRUPTED    130

struct job {
    void *owner;
};

void tc_probe_end_early(struct tc_probe_scheduler *s, int exit_code, const char *why)
{
    assert(exit_code != 0);
    if (s->ended && exit_code != INTERRUPTED)
        return;
    if (s->pool)
        tc_jobs_stop(s->pool);
    s->ended = exit_code;
    tc_json_set(s->result, "error", tc_json_text(why));
}

void tc_probe_fail_run(struct tc_probe_scheduler *s, const char *run, const struct tc_jobs_end *end)
{
    struct tc_probe_outcome outcome;
    char dir[TC_SUBPATH_MAX];
    int exit_code = end->exit_code;
    if (exit_code <= INCONCLUSIVE)
        exit_code = end->error[0] ? INTERNAL_ERROR : INCONCLUSIVE;
    snprintf(dir, sizeof dir, "%s/%s", s->request->dir, run);
    tc_probe_read_outcome(dir, end->exit_code, end->error, &outcome);
    tc_json_set(s->result, "run", tc_json_text(run));
    tc_probe_end_early(s, exit_code, outcome.error);
    tc_probe_outcome_free(&outcome);
}

size_t tc_probe_copy_words(const struct tc_probe_request *request, const char *omitted,
                           const char *words[static TC_PROBE_WORDS_MAX])
{
    size_t count = 0;
    assert(request->run_word_count <= TC_PROBE_WORDS_MAX);
    for (size_t i = 0; i < request->run_word_count; i++) {
        if (request->run_words[i][0] == '-' && tc_list_has(omitted, request->run_words[i]))
            i++;
        else
            words[count++] = request->run_words[i];
    }
    return count;
}

bool tc_probe_has_room(const struct tc_probe_scheduler *s)
{
    return tc_jobs_take(s->pool, s->request->jobs) != NULL;
}

bool tc_probe_spawn(struct tc_probe_scheduler *s, void *owner, const char *const *words)
{
    struct job *job = tc_jobs_take(s->pool, s->request->jobs);
    struct tc_error err = {0};
    assert(job);
    job->owner = owner;
    if (tc_jobs_spawn(s->pool, job, s->request->program, words, &err) < 0) {
        tc_probe_end_early(s, tc_error_exit(err.code), err.text);
        return false;
    }
    tc_json_set(s->result, "runs", json_integer(tc_json_integer(s->result, "runs") + 1));
    return true;
}

void tc_probe_schedule(struct tc_probe_scheduler *s, const struct tc_probe_expectation *expectation, void *self)
{
    const struct tc_jobs_options options = {.job_size = sizeof(struct job)};
    struct tc_error err = {0};
    assert(s->request->jobs > 0 && !s->pool);
    if (!tc_json_has(s->result, "runs"))
        tc_json_set(s->result, "runs", json_integer(0));
    if (!s->ended && tc_jobs_open(&options, &s->pool, &err) < 0)
        tc_probe_end_early(s, tc_error_exit(err.code), err.text);
    if (s->ended)
        return;
    for (expectation->start_runs(self); tc_jobs_busy(s->pool) > 0; expectation->start_runs(self)) {
        struct tc_jobs_end end;
        if (s->request->shows_progress) {
            char line[TC_PROBE_PROGRESS_MAX];
            expectation->describe_progress(self, line);
            tc_screen_progress(line);
        }
        const bool has_ended = tc_jobs_wait(s->pool, TC_NEVER_NS, &end);
        if (tc_jobs_is_interrupted(s->pool))
            tc_probe_end_early(s, INTERRUPTED, "interrupted");
        if (has_ended)
            expectation->end_run(self, ((const struct job *)end.job)->owner, &end);
    }
    const bool is_interrupted = tc_jobs_close(s->pool);
    s->pool = NULL;
    if (is_interrupted)
        tc_probe_end_early(s, INTERRUPTED, "interrupted");
    tc_screen_progress("");
}
