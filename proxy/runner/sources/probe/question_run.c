/* A run of questions, in its worker: as a batch of a lane, or as an attempt of a triage. */
#include "probe.h"

#include "proxy/base/shell.h"

#include <stdio.h>

/* Adds this member of the first `count` questions, with commas between them. */
static void add_list(const json_t *asked, size_t count, const char *key, struct tc_buf *out)
{
    for (size_t nth = 0; nth < count; nth++)
        tc_buf_format(out, "%s%s", nth ? "," : "", tc_json_string(json_array_get(asked, nth), key));
}

/* Sets `run`, and as `repeat` the line that asks the first `count` questions. The last one must not pass just because
 * the others do. */
static void set_origin(const json_t *spec, const json_t *asked, size_t count, const json_t *outcome, json_t *to)
{
    TC_AUTO(tc_buf) names = {0};
    char line[TC_SHELL_LINE_MAX];
    const json_t *last = json_array_get(asked, count - 1);
    add_list(asked, count, "name", &names);
    tc_shell_line(line, sizeof line, "probe", tc_json_string(last, "operand"));
    tc_shell_option(line, sizeof line, "ask", tc_buf_get(&names));
    if (count > 1 && !tc_answer_is(json_array_get(json_object_get(outcome, "answers"), count - 1), "skipped"))
        tc_shell_option(line, sizeof line, "require", tc_json_string(last, "name"));
    json_object_set(to, "run", json_object_get(outcome, "run"));
    tc_json_set(to, "repeat", json_sprintf("%s %s", line, tc_json_string(spec, "repeat_with")));
    tc_json_set(to, "minimal", json_boolean(count == 1));
}

/* Makes members of the result of the answers and violations. */
static void complete_answers(const json_t *spec, const json_t *asked, json_t *outcome)
{
    json_t *answers = json_object_get(outcome, "answers");
    while (json_array_size(answers) > json_array_size(asked)) /* a probe can report any table */
        json_array_remove(answers, json_array_size(asked));
    TC_JSON_EACH (item, answers) {
        tc_json_share(item, json_array_get(asked, item_at), "probe name text");
        if (!tc_answer_is(item, TC_ANSWERS_FIT) || tc_json_true(spec, "keeps_runs"))
            set_origin(spec, asked, item_at + 1, outcome, item);
        if (tc_answer_is(item, TC_ANSWERS_FIT) && tc_json_has(item, "variant"))
            json_array_append_new(json_object_get(outcome, "notes"),
                                  json_sprintf("the replicas behave as another variant of the rules says: %s",
                                               tc_json_string(item, "variant")));
    }
    TC_JSON_EACH (item, json_object_get(outcome, "violations")) {
        const size_t begun = (size_t)tc_json_integer(item, "begun"), all = json_array_size(asked);
        const size_t count = begun < 1 ? 1 : begun < all ? begun : all;
        set_origin(spec, asked, count, outcome, item);
        json_object_del(item, "begun");
        if (!tc_json_true(item, "unprovoked"))
            json_object_set(item, "during", json_object_get(json_array_get(asked, count - 1), "text"));
    }
}

/* All names have one length, so that the nodes get the same arguments in each run. Only a run with a finding is worth
 * plots and a page. One with an error or an open question is kept without them. */
static json_t *ask(const struct tc_job *job, const json_t *tests, const char *name)
{
    TC_AUTO(tc_buf) argument = {0}, control = {0};
    char dir[TC_SUBPATH_MAX];
    json_auto_t *asked = json_array();
    json_t *outcome = json_pack("{s:s}", "run", name), *last = NULL;
    TC_JSON_EACH (part, json_object_get(tests, "parts")) {
        last = json_array_get(json_object_get(job->spec, "questions"), (size_t)json_integer_value(part));
        json_array_append(asked, last);
    }
    json_t *words = tc_probe_make_words(job->spec, TC_PROBE_RUN_QUESTIONS, tc_json_string(last, "path"));
    tc_buf_add(&argument, "ask=");
    add_list(asked, json_array_size(asked), "number", &argument);
    tc_argv_add(words, "--arg", tc_buf_get(&argument));
    tc_buf_format(&control, "control=%s", tc_json_string(last, "number"));
    if (tc_json_true(tests, "is_control"))
        tc_argv_add(words, "--arg", tc_buf_get(&control));
    const struct tc_job_run run = tc_probe_run(job, words, name, outcome);
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    json_object_update_new(outcome, tc_probe_read_answers(dir, &run));
    complete_answers(job->spec, asked, outcome);
    const json_t *answer = tc_probe_get_last(outcome, "answers");
    const bool has_finding = tc_answer_is(answer, TC_ANSWERS_FAILED) || tc_probe_get_last(outcome, "violations");
    if (tc_answer_is(answer, "error"))
        tc_json_set_text(outcome, "error", tc_json_string(answer, "detail"));
    if (!answer)
        tc_probe_fail_run(job, &run, name, outcome);
    if (has_finding || tc_answer_is(answer, TC_ANSWERS_FIT) || tc_json_true(tests, "is_control"))
        tc_probe_end_run(job, name, has_finding && !tc_json_true(tests, "is_control"));
    json_decref(run.result);
    return outcome;
}

/* No question is the first of two batches. */
json_t *tc_probe_ask(const struct tc_job *job, struct tc_error *err)
{
    char name[24];
    snprintf(name, sizeof name, "runs/%04u",
             (unsigned)json_integer_value(json_array_get(json_object_get(job->tests, "parts"), 0)) + 1);
    return ask(job, job->tests, name);
}

/* ---- triage ---- */

/* A run shows the finding if its question fails at least as badly as it did at first. */
static json_t *run_attempt(const struct tc_attempt *attempt, struct tc_error *err)
{
    char name[24];
    const json_t *seen = tc_probe_get_last(json_object_get(attempt->job->spec, "seen"), "answers");
    snprintf(name, sizeof name, "runs/%c%03x", tc_json_true(attempt->attack, "is_control") ? 'c' : 'a',
             (unsigned)json_integer_value(tc_probe_get_last(attempt->attack, "parts")) + 1);
    json_t *run = ask(attempt->job, attempt->attack, name);
    const char *as_bad = tc_answer_is(seen, "accepted") ? "accepted" : TC_ANSWERS_FAILED;
    return tc_probe_end_attempt(attempt, run, tc_answer_is(tc_probe_get_last(run, "answers"), as_bad), err);
}

static json_t *make_control(const json_t *spec, const json_t *attack, const json_t *run)
{
    const bool is_doubted = tc_json_true(tc_probe_get_last(run, "answers"), "doubted");
    return is_doubted && tc_json_true(spec, "can_repeat") ? tc_attack_with(attack, "is_control", json_true()) : NULL;
}

const struct tc_attack_kind tc_question_kind = {
    .name = "question", .counts = {.tries = 1, .controls = 1}, .run = run_attempt, .control = make_control};
