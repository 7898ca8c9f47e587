/* Asks the questions: forms lanes, starts their runs, and takes their answers. */
#define _GNU_SOURCE
#include "probe.h"

#include "proxy/base/shell.h"
#include "reports/screen.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INTERRUPTED 130
#define NOT_RENEWED "turncoat does not start this cluster, and so cannot "

struct lane {
    uint32_t first, end; /* its items */
    bool is_running;
    char run[24];                      /* directory of the present run, below that of the request */
    uint32_t asked[TC_PROBE_LANE_MAX]; /* the items of that run */
    uint32_t asked_count;
    json_t *findings, *notes; /* of all its runs; NULL: none */
};

/* A job of the pool: the present run of a lane. */
struct lane_job {
    struct lane *lane;
};

struct asking {
    const struct tc_probe_request *request;
    struct tc_probe_plan *plan;
    json_t *result;
    struct lane *lanes;
    struct tc_jobs *pool; /* NULL before and after the runs */
    uint32_t lane_count, runs;
    int ended; /* exit code of what ends the command early; 0: nothing */
};

/* ---- lanes ---- */

static bool can_join(const struct tc_probe_plan *plan, const struct lane *lane, uint32_t at)
{
    const struct tc_probe_item *item = &plan->items[at], *first = &plan->items[lane->first];
    return at - lane->first < TC_PROBE_LANE_MAX && item->file == first->file &&
           strcmp(item->question.group, first->question.group) == 0 && !item->question.is_alone &&
           !first->question.is_alone;
}

static void form_lanes(struct asking *a)
{
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        if (a->lane_count == 0 || !can_join(a->plan, &a->lanes[a->lane_count - 1], at))
            a->lanes[a->lane_count++].first = at;
        a->lanes[a->lane_count - 1].end = at + 1;
    }
}

/* Gives up the items from `first` to before `end` that have no answer yet. */
static void leave_items(struct asking *a, uint32_t first, uint32_t end, const char *why)
{
    for (uint32_t at = first; at < end; at++) {
        struct tc_probe_item *item = &a->plan->items[at];
        if (!item->answer)
            item->answer = item->first ? json_incref(item->first) : tc_probe_answer(TC_ANSWER_NOT_ASKED, why);
    }
}

static json_t *make_waived_answer(void)
{
    json_t *answer = tc_probe_answer(TC_ANSWER_SKIPPED, "waived");
    tc_json_set(answer, "waived", json_true());
    return answer;
}

/* Answers the questions that are waived, or that this cluster cannot be asked. */
static void leave_out(struct asking *a)
{
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        struct tc_probe_item *item = &a->plan->items[at];
        if (tc_probe_is_named(a->plan, item, a->request->waived))
            item->answer = make_waived_answer();
        else if (!a->request->can_renew && item->question.restarts)
            item->answer = tc_probe_answer(TC_ANSWER_NOT_ASKED, NOT_RENEWED "restart a replica");
        else if (!a->request->can_renew && item->question.is_alone && a->plan->item_count > 1)
            item->answer = tc_probe_answer(TC_ANSWER_NOT_ASKED, NOT_RENEWED "renew it afterwards; --ask asks it alone");
    }
}

/* The accepted item that makes this one pointless, also through skipped ones; NULL: none. */
static const struct tc_probe_item *find_accepted(const struct tc_probe_plan *plan, const struct tc_probe_item *item)
{
    for (uint32_t at = item->unless; at != TC_PROBE_NONE && plan->items[at].answer; at = plan->items[at].unless) {
        const enum tc_answer answer = tc_answer_of(plan->items[at].answer);
        if (answer != TC_ANSWER_SKIPPED)
            return answer == TC_ANSWER_ACCEPTED ? &plan->items[at] : NULL;
    }
    return NULL;
}

/* Chooses the questions of the lane's next run. False: none is left, or one depends on an answer of an earlier lane
 * that is still missing. */
static bool choose_questions(struct asking *a, struct lane *lane)
{
    struct tc_probe_item *items = a->plan->items;
    char why[TC_NAME_MAX + 32];
    lane->asked_count = 0;
    for (uint32_t at = lane->first; at < lane->end; at++)
        for (uint32_t k = items[at].unless; !items[at].answer && k != TC_PROBE_NONE; k = items[k].unless)
            if (k < lane->first && !items[k].answer)
                return false;
    for (uint32_t at = lane->first; at < lane->end; at++) {
        const struct tc_probe_item *accepted = items[at].answer ? NULL : find_accepted(a->plan, &items[at]);
        if (accepted) {
            snprintf(why, sizeof why, "%s was accepted", accepted->question.name);
            items[at].answer = tc_probe_answer(TC_ANSWER_SKIPPED, why);
        }
        if (!items[at].answer)
            lane->asked[lane->asked_count++] = at;
    }
    return lane->asked_count > 0;
}

/* ---- starting and stopping ---- */

/* Interrupts all runs, which stop their clusters. The first reason counts, but an interrupt outweighs it. */
static void end_early(struct asking *a, int exit_code, const char *why)
{
    if (a->ended && exit_code != INTERRUPTED)
        return;
    if (a->pool)
        tc_jobs_stop(a->pool);
    a->ended = exit_code;
    tc_json_set(a->result, "error", tc_json_text(why));
}

static void start_run(struct asking *a, struct lane *lane, struct lane_job *job)
{
    const struct tc_probe_request *request = a->request;
    const struct tc_probe_item *first = &a->plan->items[lane->asked[0]];
    char ask[8 + 8 * TC_PROBE_LANE_MAX] = "ask=", dir[640];
    struct tc_error err = {0};
    /* No question is the first of two runs. Names of one length give the nodes the same arguments in each run. */
    snprintf(lane->run, sizeof lane->run, "runs/%04u", lane->asked[0] + 1);
    snprintf(dir, sizeof dir, "%s/%s", request->dir, lane->run);
    for (uint32_t i = 0; i < lane->asked_count; i++)
        snprintf(ask + strlen(ask), sizeof ask - strlen(ask), "%s%u", i ? "," : "",
                 a->plan->items[lane->asked[i]].question.number);
    const char *const own[] = {
        "--attack", a->plan->files[first->file].path, "--arg", ask, "--run-dir", dir, "--no-report", "--quiet", NULL};
    const char *words[TC_PROBE_WORDS_MAX + sizeof own / sizeof *own];
    memcpy(words, request->run_words, request->run_word_count * sizeof *words);
    memcpy(words + request->run_word_count, own, sizeof own);
    if (tc_jobs_spawn(a->pool, job, request->program, words, &err) < 0) {
        end_early(a, tc_error_exit(err.code), err.text);
        return;
    }
    job->lane = lane;
    lane->is_running = true;
    a->runs++;
}

static void start_runs(struct asking *a)
{
    for (struct lane *lane = a->lanes; lane < a->lanes + a->lane_count; lane++) {
        struct lane_job *job = tc_jobs_take(a->pool, a->request->jobs);
        if (!job)
            return;
        if (!lane->is_running && choose_questions(a, lane))
            start_run(a, lane, job);
    }
}

/* ---- answers ---- */

/* Sets `run`, and as `repeat` the line that asks the first `count` questions of the lane's run. */
static void set_origin(const struct asking *a, const struct lane *lane, uint32_t count, json_t *to)
{
    const struct tc_probe_item *items = a->plan->items;
    char line[TC_SHELL_LINE_MAX], names[TC_PROBE_LANE_MAX * TC_NAME_MAX] = "";
    for (uint32_t i = 0; i < count; i++)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i ? "," : "",
                 items[lane->asked[i]].question.name);
    tc_shell_line(line, sizeof line, "probe", a->plan->files[items[lane->first].file].operand);
    tc_shell_option(line, sizeof line, "ask", names);
    snprintf(line + strlen(line), sizeof line - strlen(line), " %s", a->request->repeat_with);
    tc_json_set(to, "run", tc_json_text(lane->run));
    tc_json_set(to, "repeat", tc_json_text(line));
}

/* Whether the item and the two before it in its lane failed alike. Each further one would cost a cluster. */
static bool is_hopeless(const struct tc_probe_plan *plan, const struct lane *lane, uint32_t at)
{
    const json_t *answer = plan->items[at].answer;
    const enum tc_answer word = tc_answer_of(answer);
    bool is_alike = answer && (word == TC_ANSWER_ERROR || word == TC_ANSWER_INCONCLUSIVE) && at >= lane->first + 2;
    for (uint32_t back = 1; is_alike && back <= 2; back++)
        is_alike =
            tc_answer_of(plan->items[at - back].answer) == word &&
            strcmp(tc_json_string(plan->items[at - back].answer, "detail"), tc_json_string(answer, "detail")) == 0;
    return is_alike;
}

/* A replica that is stuck after other questions, or a control that fails then, may be their doing: the question is
 * asked again as the first of a fresh cluster. If that finds nothing, a stuck replica stands all the same. An
 * acceptance has its own evidence, and is not worth a further cluster. */
static void take_answer(struct asking *a, struct lane *lane, uint32_t nth, json_t *answer)
{
    struct tc_probe_item *item = &a->plan->items[lane->asked[nth]];
    const enum tc_answer word = tc_answer_of(answer);
    const bool is_finding = tc_answer_is_finding(word);
    const bool spoils = is_finding || tc_json_true(answer, "alone");
    json_object_del(answer, "alone");
    if (word > TC_ANSWER_REFUSED || a->request->keeps_runs)
        set_origin(a, lane, nth + 1, answer);
    if (nth > 0 && word == TC_ANSWER_STUCK && a->request->can_renew)
        item->first = json_incref(answer);
    else if (nth == 0 || word != TC_ANSWER_INCONCLUSIVE)
        item->answer = json_incref(item->first && !is_finding ? item->first : answer);
    if (is_hopeless(a->plan, lane, lane->asked[nth]))
        leave_items(a, lane->first, lane->end, "the three before it failed in the same way");
    if (spoils && !a->request->can_renew) {
        char why[256];
        snprintf(why, sizeof why, NOT_RENEWED "renew it after %s", item->question.name);
        leave_items(a, 0, a->plan->item_count, why);
    }
}

static void take_outcome(struct asking *a, struct lane *lane, const struct tc_probe_outcome *outcome)
{
    const size_t count = json_array_size(outcome->answers);
    json_t *item;
    size_t i;
    for (uint32_t nth = 0; nth < count && nth < lane->asked_count; nth++) {
        json_t *answer = json_array_get(outcome->answers, nth);
        if (!a->ended || tc_answer_of(answer) <= TC_ANSWER_REFUSED || tc_answer_of(answer) == TC_ANSWER_ACCEPTED)
            take_answer(a, lane, nth, answer); /* other answers may be those of the interrupt */
    }
    if (!lane->findings)
        lane->findings = json_array();
    json_array_foreach(outcome->findings, i, item)
    {
        const uint32_t begun = (uint32_t)tc_json_integer(item, "begun");
        const uint32_t asked = begun < 1 ? 1 : begun < lane->asked_count ? begun : lane->asked_count;
        set_origin(a, lane, asked, item);
        json_object_del(item, "begun");
        if (!tc_json_true(item, "unprovoked"))
            tc_json_set(item, "during", tc_json_text(a->plan->items[lane->asked[asked - 1]].question.text));
        json_array_append(lane->findings, item);
    }
    json_array_foreach(outcome->notes, i, item)
    {
        tc_probe_note(&lane->notes, "%s", json_string_value(item));
    }
    if (count > 0 && tc_answer_of(json_array_get(outcome->answers, count - 1)) <= TC_ANSWER_REFUSED &&
        json_array_size(outcome->findings) == 0 && !a->request->keeps_runs)
        tc_probe_remove_run(a->request->dir, lane->run);
}

static void end_run(struct asking *a, const struct tc_jobs_end *end)
{
    const struct lane_job *job = end->job;
    struct lane *lane = job->lane;
    struct tc_probe_outcome outcome;
    char dir[640];
    const int exit_code = end->exit_code;
    assert(lane->is_running);
    lane->is_running = false;
    snprintf(dir, sizeof dir, "%s/%s", a->request->dir, lane->run);
    tc_probe_read_outcome(dir, exit_code, end->error, &outcome);
    take_outcome(a, lane, &outcome);
    if (outcome.error[0] && !a->ended) {
        tc_json_set(a->result, "run", tc_json_text(lane->run));
        end_early(a, exit_code > 3 ? exit_code : 3, outcome.error);
    }
    tc_probe_outcome_free(&outcome);
}

/* ---- the loop ---- */

static void show_progress(const struct asking *a)
{
    char line[96];
    uint32_t answered = 0, found = 0;
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        const json_t *answer = a->plan->items[at].answer;
        answered += answer != NULL;
        found += answer && tc_answer_is_finding(tc_answer_of(answer));
    }
    snprintf(line, sizeof line, "%u of %u questions are answered, %u with a finding", answered, a->plan->item_count,
             found);
    tc_screen_progress(line);
}

static void make_runs(struct asking *a)
{
    const struct tc_jobs_options options = {.job_size = sizeof(struct lane_job)};
    struct tc_error err = {0};
    if (tc_jobs_open(&options, &a->pool, &err) < 0) {
        end_early(a, tc_error_exit(err.code), err.text);
        return;
    }
    for (start_runs(a); tc_jobs_busy(a->pool) > 0; start_runs(a)) {
        struct tc_jobs_end end;
        if (a->request->shows_progress)
            show_progress(a);
        const bool has_ended = tc_jobs_wait(a->pool, TC_NEVER_NS, &end);
        if (tc_jobs_is_interrupted(a->pool))
            end_early(a, INTERRUPTED, "interrupted");
        if (has_ended)
            end_run(a, &end);
    }
    const bool is_interrupted = tc_jobs_close(a->pool);
    a->pool = NULL;
    if (is_interrupted)
        end_early(a, INTERRUPTED, "interrupted");
    tc_screen_progress("");
}

/* ---- the result ---- */

static json_t *list_questions(const struct tc_probe_plan *plan)
{
    json_t *list = json_array();
    for (uint32_t at = 0; at < plan->item_count; at++) {
        const struct tc_probe_item *item = &plan->items[at];
        json_t *question = json_object();
        tc_json_set(question, "probe", tc_json_text(plan->files[item->file].name));
        tc_json_set(question, "name", tc_json_text(item->question.name));
        tc_json_set(question, "text", tc_json_text(item->question.text));
        json_object_update(question, item->answer);
        json_array_append_new(list, question);
    }
    return list;
}

/* Each violation once, and none that a question shows: the unprovoked ones first, then in the order of the lanes. */
static json_t *list_findings(const struct asking *a, const json_t *questions)
{
    json_t *findings = json_array(), *item;
    size_t k;
    for (int unprovoked = 1; unprovoked >= 0; unprovoked--)
        for (uint32_t i = 0; i < a->lane_count; i++)
            json_array_foreach(a->lanes[i].findings, k, item)
            {
                if (tc_json_true(item, "unprovoked") == unprovoked && !tc_probe_has_violation(findings, item) &&
                    !tc_probe_has_violation(questions, item))
                    json_array_append(findings, item);
            }
    return findings;
}

/* Takes each note of the lanes once, and frees the lanes. */
static void end_lanes(struct asking *a)
{
    const json_t *note;
    size_t k;
    for (uint32_t i = 0; i < a->lane_count; i++) {
        json_array_foreach(a->lanes[i].notes, k, note)
        {
            tc_probe_note(&a->plan->notes, "%s", json_string_value(note));
        }
        json_decref(a->lanes[i].findings);
        json_decref(a->lanes[i].notes);
    }
    free(a->lanes);
    tc_json_set(a->result, "notes", a->plan->notes ? json_incref(a->plan->notes) : json_array());
}

int tc_probe_ask(const struct tc_probe_request *request, struct tc_probe_plan *plan, json_t *result)
{
    struct asking a = {.request = request, .plan = plan, .result = result};
    assert(request->jobs > 0 && request->run_word_count <= TC_PROBE_WORDS_MAX);
    a.lanes = calloc(plan->item_count + 1, sizeof *a.lanes);
    if (a.lanes) {
        leave_out(&a);
        form_lanes(&a);
        make_runs(&a);
    } else {
        end_early(&a, 70, "out of memory");
    }
    leave_items(&a, 0, plan->item_count, "");
    tc_json_set(result, "runs", json_integer(a.runs));
    tc_json_set(result, "questions", list_questions(plan));
    tc_json_set(result, "findings", list_findings(&a, json_object_get(result, "questions")));
    end_lanes(&a);
    tc_probe_finish_runs(request->dir, result, request->keeps_runs);
    return a.ended;
}
