/* A run of questions, in its worker: as a batch of a lane, or as an attempt of a triage. */
#include "probe.h"

#include "proxy/base/shell.h"
#include "proxy/runner/triage/triage.h"

#include <stdio.h>

static const json_t *get_question(const json_t *spec, const json_t *asked, size_t nth)
{
    return json_array_get(json_object_get(spec, "questions"), (size_t)json_integer_value(json_array_get(asked, nth)));
}

/* Adds this member of the first `count` questions, with commas between them. */
static void add_list(const json_t *spec, const json_t *asked, size_t count, const char *key, struct tc_buf *out)
{
    for (size_t nth = 0; nth < count; nth++)
        tc_buf_format(out, "%s%s", nth ? "," : "", tc_json_string(get_question(spec, asked, nth), key));
}

/* Sets `run`, and as `repeat` the line that asks the first `count` questions. The last one must not pass just because
 * the others do. */
static void set_origin(const json_t *spec, const json_t *asked, size_t count, const json_t *outcome, json_t *to)
{
    TC_AUTO(tc_buf) names = {0};
    char line[TC_SHELL_LINE_MAX];
    const json_t *last = get_question(spec, asked, count - 1);
    add_list(spec, asked, count, "name", &names);
    tc_shell_line(line, sizeof line, "probe", tc_json_string(last, "operand"));
    tc_shell_option(line, sizeof line, "ask", tc_buf_get(&names));
    if (count > 1 && tc_answer_of(json_array_get(json_object_get(outcome, "answers"), count - 1)) != TC_ANSWER_SKIPPED)
        tc_shell_option(line, sizeof line, "require", tc_json_string(last, "name"));
    json_object_set(to, "run", json_object_get(outcome, "kept"));
    tc_json_set(to, "repeat", json_sprintf("%s %s", line, tc_json_string(spec, "repeat_with")));
    tc_json_set(to, "minimal", json_boolean(count == 1));
}

/* Makes members of the result of the answers and violations. Returns the heaviest answer. */
static enum tc_answer complete_answers(const json_t *spec, const json_t *asked, json_t *outcome)
{
    json_t *answers = json_object_get(outcome, "answers"), *item;
    enum tc_answer heaviest = TC_ANSWER_SKIPPED;
    size_t i;
    while (json_array_size(answers) > json_array_size(asked)) /* a probe can report any table */
        json_array_remove(answers, json_array_size(asked));
    json_array_foreach(answers, i, item)
    {
        const enum tc_answer answer = tc_answer_of(item);
        json_object_set(item, "probe", json_object_get(get_question(spec, asked, i), "probe"));
        json_object_set(item, "name", json_object_get(get_question(spec, asked, i), "name"));
        json_object_set(item, "text", json_object_get(get_question(spec, asked, i), "text"));
        if (answer > TC_ANSWER_REFUSED || tc_json_true(spec, "keeps_runs"))
            set_origin(spec, asked, i + 1, outcome, item);
        if (answer <= TC_ANSWER_REFUSED && tc_json_has(item, "variant"))
            tc_probe_note(json_object_get(outcome, "notes"),
                          "the replicas behave as another variant of the rules says: %s",
                          tc_json_string(item, "variant"));
        heaviest = answer > heaviest ? answer : heaviest;
    }
    json_array_foreach(json_object_get(outcome, "violations"), i, item)
    {
        const size_t begun = (size_t)tc_json_integer(item, "begun"), all = json_array_size(asked);
        const size_t count = begun < 1 ? 1 : begun < all ? begun : all;
        set_origin(spec, asked, count, outcome, item);
        json_object_del(item, "begun");
        if (!tc_json_true(item, "unprovoked"))
            json_object_set(item, "during", json_object_get(get_question(spec, asked, count - 1), "text"));
        heaviest = TC_ANSWER_VIOLATED > heaviest ? TC_ANSWER_VIOLATED : heaviest;
    }
    return heaviest;
}

/* All names have one length, so that the nodes get the same arguments in each run. Only a run with a finding is worth
 * plots and a page. One with an error or an open question is kept without them. */
static json_t *ask(const struct tc_job *job, const json_t *asked, const char *name, bool is_control)
{
    TC_AUTO(tc_buf) argument = {0};
    char dir[TC_SUBPATH_MAX], control[32];
    const json_t *last = get_question(job->spec, asked, json_array_size(asked) - 1);
    json_t *words = tc_probe_make_words(job->spec, TC_PROBE_RUN_QUESTIONS, tc_json_string(last, "path"));
    json_t *outcome = json_pack("{s:s}", "kept", name);
    tc_buf_add(&argument, "ask=");
    add_list(job->spec, asked, json_array_size(asked), "number", &argument);
    tc_argv_add(words, "--arg", tc_buf_get(&argument));
    snprintf(control, sizeof control, "control=%s", tc_json_string(last, "number"));
    if (is_control)
        tc_argv_add(words, "--arg", control);
    const struct tc_job_run run = tc_probe_run(job, words, name, outcome);
    snprintf(dir, sizeof dir, "%s/%s", job->dir, name);
    json_object_update_new(outcome, tc_probe_read_answers(dir, &run));
    const enum tc_answer heaviest = complete_answers(job->spec, asked, outcome);
    const bool has_answers = json_array_size(json_object_get(outcome, "answers")) > 0;
    if (!has_answers)
        tc_probe_fail_run(job, &run, name, outcome);
    if (is_control || tc_answer_is_finding(heaviest) || (has_answers && heaviest <= TC_ANSWER_REFUSED))
        tc_probe_end_run(job, name, !is_control && tc_answer_is_finding(heaviest));
    json_decref(run.result);
    return outcome;
}

static unsigned get_place(const json_t *asked, size_t nth)
{
    return (unsigned)json_integer_value(json_array_get(asked, nth)) + 1;
}

/* No question is the first of two batches. */
json_t *tc_probe_ask(const struct tc_job *job, struct tc_error *err)
{
    char name[24];
    snprintf(name, sizeof name, "runs/%04u", get_place(job->tests, 0));
    return ask(job, job->tests, name, false);
}

/* ---- triage ---- */

static enum tc_answer get_last_answer(const json_t *run)
{
    const json_t *answers = json_object_get(run, "answers");
    return tc_answer_of(json_array_get(answers, json_array_size(answers) - 1));
}

/* A run shows the finding if its question fails at least as badly as it did at first. */
static json_t *run_attempt(const struct tc_attempt *attempt, struct tc_error *err)
{
    char name[24];
    const json_t *asked = json_object_get(attempt->attack, "parts");
    const bool is_control = tc_json_true(attempt->attack, "is_control");
    snprintf(name, sizeof name, "runs/%c%03x", is_control ? 'c' : 'a', get_place(asked, json_array_size(asked) - 1));
    json_t *run = ask(attempt->job, asked, name, is_control);
    if (tc_job_is_stopped()) {
        json_decref(run);
        tc_error_set(err, TC_EINTERRUPTED, "interrupted");
        return NULL;
    }
    if (get_last_answer(run) >= get_last_answer(json_object_get(attempt->job->spec, "seen")))
        tc_json_set(run, "findings", json_pack("[O]", attempt->finding));
    tc_json_set(run, "dir", json_string_nocheck(attempt->job->dir));
    return run;
}

static json_t *make_control(const json_t *spec, const json_t *attack, const json_t *run)
{
    const json_t *answers = json_object_get(run, "answers");
    const bool is_doubted = tc_json_true(json_array_get(answers, json_array_size(answers) - 1), "doubted");
    return is_doubted && tc_json_true(spec, "can_repeat") ? tc_attack_with(attack, "is_control", json_true()) : NULL;
}

const struct tc_attack_kind tc_question_kind = {
    .name = "question", .counts = {.tries = 1, .controls = 1}, .run = run_attempt, .control = make_control};
