/* Asks the questions: forms lanes, starts their runs, and takes their answers.
 *
 * Starting clusters takes most of the time, so up to 18 questions share a run. After any answer except refused
 * and skipped, the next question gets a fresh cluster. A repeat line asks the questions of its run up to the
 * finding. A question that is stuck or inconclusive after other questions is asked again as the first of a run. If
 * the replica is not stuck there, the first answer stands. A question is not asked if the cluster cannot be renewed,
 * if it would fail like the questions before it, or if the command ends early. */
#define _GNU_SOURCE
#include "probe.h"

#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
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
    json_t *unconfirmed;      /* the answer that ended the run, until its control run has ended; NULL: none */
    uint32_t unconfirmed_nth; /* its place in `asked` */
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
static void leave_items(struct asking *a, uint32_t first, uint32_t end, enum tc_reason reason, const char *why)
{
    for (uint32_t at = first; at < end; at++) {
        struct tc_probe_item *item = &a->plan->items[at];
        if (item->answer)
            continue;
        item->answer = item->first ? json_incref(item->first) : tc_probe_answer(TC_ANSWER_NOT_ASKED, why);
        if (!item->first && reason < TC_REASONS)
            tc_json_set(item->answer, "reason", tc_json_text(tc_reason_name(reason)));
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

/* The failed item that makes this one pointless, also through skipped ones; NULL: none. A crash does not tell which
 * checks the replica makes. */
static const struct tc_probe_item *find_failed(const struct tc_probe_plan *plan, const struct tc_probe_item *item)
{
    for (uint32_t at = item->unless; at != TC_PROBE_NONE && plan->items[at].answer; at = plan->items[at].unless) {
        const enum tc_answer answer = tc_answer_of(plan->items[at].answer);
        const bool is_blocked =
            answer == TC_ANSWER_STUCK && strcmp(tc_json_string(plan->items[at].answer, "oracle"), "crashes") != 0;
        if (answer != TC_ANSWER_SKIPPED)
            return answer == TC_ANSWER_ACCEPTED || is_blocked ? &plan->items[at] : NULL;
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
        const struct tc_probe_item *failed = items[at].answer ? NULL : find_failed(a->plan, &items[at]);
        if (failed) {
            snprintf(why, sizeof why, "%s was %s", failed->question.name, tc_answer_name(tc_answer_of(failed->answer)));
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

/* As long as the name of the run itself. */
static void name_control_run(const struct lane *lane, char name[static 24])
{
    snprintf(name, 24, "runs/c%03x", lane->asked[0] + 1);
}

static void start_run(struct asking *a, struct lane *lane, struct lane_job *job)
{
    const struct tc_probe_request *request = a->request;
    const struct tc_probe_item *first = &a->plan->items[lane->asked[0]];
    char ask[8 + 8 * TC_PROBE_LANE_MAX] = "ask=", dir[TC_SUBPATH_MAX], control[24], control_run[24];
    const uint32_t count = lane->unconfirmed ? lane->unconfirmed_nth + 1 : lane->asked_count;
    struct tc_error err = {0};
    /* No question is the first of two runs. Names of one length give the nodes the same arguments in each run. */
    snprintf(lane->run, sizeof lane->run, "runs/%04u", lane->asked[0] + 1);
    name_control_run(lane, control_run);
    snprintf(dir, sizeof dir, "%s/%s", request->dir, lane->unconfirmed ? control_run : lane->run);
    snprintf(control, sizeof control, "control=%u", a->plan->items[lane->asked[count - 1]].question.number);
    for (uint32_t i = 0; i < count; i++)
        snprintf(ask + strlen(ask), sizeof ask - strlen(ask), "%s%u", i ? "," : "",
                 a->plan->items[lane->asked[i]].question.number);
    const char *const own[] = {
        "--attack", a->plan->files[first->file].path,   "--arg", ask, "--run-dir", dir, "--no-report",
        "--quiet",  lane->unconfirmed ? "--arg" : NULL, control, NULL};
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
        if (!lane->is_running && (lane->unconfirmed || choose_questions(a, lane)))
            start_run(a, lane, job);
    }
}

/* ---- answers ---- */

void tc_probe_show_found(const struct tc_probe_request *request, const json_t *result, const json_t *item)
{
    struct tc_buf headline = {0};
    if (!request->shows_findings)
        return;
    tc_probe_add_headline(result, item, &headline);
    tc_screen_progress("");
    printf("found     %s\n", tc_buf_get(&headline));
    (void)fflush(stdout);
    tc_buf_free(&headline);
}

/* The item as a question of the result; released by the caller. */
static json_t *describe_item(const struct tc_probe_plan *plan, const struct tc_probe_item *item)
{
    json_t *question = json_object();
    tc_json_set(question, "probe", tc_json_text(plan->files[item->file].name));
    tc_json_set(question, "name", tc_json_text(item->question.name));
    tc_json_set(question, "text", tc_json_text(item->question.text));
    json_object_update(question, item->answer);
    return question;
}

static void show_answer(const struct asking *a, const struct tc_probe_item *item)
{
    json_t *question = describe_item(a->plan, item);
    if (tc_answer_is_finding(tc_answer_of(question)))
        tc_probe_show_found(a->request, a->result, question);
    json_decref(question);
}

/* Adds an oracle's finding to the lane, and prints it unless a lane has the same. */
static void add_finding(const struct asking *a, struct lane *lane, json_t *finding)
{
    uint32_t at = 0;
    while (at < a->lane_count && !tc_probe_has_violation(a->lanes[at].findings, finding))
        at++;
    if (at == a->lane_count)
        tc_probe_show_found(a->request, a->result, finding);
    json_array_append(lane->findings, finding);
}

/* Sets `run`, and as `repeat` the line that asks the first `count` questions of the lane's run. */
static void set_origin(const struct asking *a, const struct lane *lane, uint32_t count, json_t *to)
{
    const struct tc_probe_item *items = a->plan->items;
    char line[TC_SHELL_LINE_MAX], names[TC_PROBE_LANE_MAX * TC_NAME_MAX] = "";
    for (uint32_t i = 0; i < count; i++)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i ? "," : "",
                 items[lane->asked[i]].question.name);
    char path[PATH_MAX];
    tc_shell_line(line, sizeof line, "probe", tc_repeat_resolve(a->plan->files[items[lane->first].file].operand, path));
    tc_shell_option(line, sizeof line, "ask", names);
    snprintf(line + strlen(line), sizeof line - strlen(line), " %s", a->request->repeat_with);
    snprintf(path, sizeof path, "%s/%s", a->request->dir, lane->run);
    tc_repeat_name_environment(path, line, sizeof line);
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
 * asked again as the first of a fresh cluster. If that finds nothing, a stuck replica stands all the same. */
static void take_answer(struct asking *a, struct lane *lane, uint32_t nth, json_t *answer)
{
    struct tc_probe_item *item = &a->plan->items[lane->asked[nth]];
    const enum tc_answer word = tc_answer_of(answer);
    const bool is_finding = tc_answer_is_finding(word);
    const bool spoils = is_finding || tc_json_true(answer, "alone");
    const bool ends_lane = tc_json_true(answer, "hopeless");
    json_object_del(answer, "alone");
    json_object_del(answer, "hopeless");
    json_object_del(answer, "doubted");
    if (word <= TC_ANSWER_REFUSED && tc_json_has(answer, "variant"))
        tc_probe_note(&lane->notes, "the replicas behave as another variant of the rules says: %s",
                      tc_json_string(answer, "variant"));
    if (word > TC_ANSWER_REFUSED || a->request->keeps_runs)
        set_origin(a, lane, nth + 1, answer);
    if (nth > 0 && word == TC_ANSWER_STUCK && a->request->can_renew)
        item->first = json_incref(answer);
    else if (nth == 0 || word != TC_ANSWER_INCONCLUSIVE)
        item->answer = json_incref(item->first && !is_finding ? item->first : answer);
    show_answer(a, item);
    if (ends_lane && nth == 0)
        leave_items(a, lane->first, lane->end, tc_reason_of(answer), "it would fail as the one before it did");
    if (is_hopeless(a->plan, lane, lane->asked[nth]))
        leave_items(a, lane->first, lane->end, tc_reason_of(answer), "the three before it failed in the same way");
    if (spoils && !a->request->can_renew) {
        char why[256];
        snprintf(why, sizeof why, NOT_RENEWED "renew it after %s", item->question.name);
        leave_items(a, 0, a->plan->item_count, TC_REASON_TURNCOAT, why);
    }
}

/* Keeps a finding of an experiment until its control run has ended. */
static bool defer_answer(const struct asking *a, struct lane *lane, uint32_t nth, json_t *answer)
{
    if (!a->request->can_repeat || !tc_answer_is_finding(tc_answer_of(answer)) || !tc_json_true(answer, "doubted"))
        return false;
    lane->unconfirmed = json_incref(answer);
    lane->unconfirmed_nth = nth;
    return true;
}

/* `control` is the answer without the doubtful message; NULL: there is none. True: the finding stands. */
static bool confirm_answer(json_t *answer, const json_t *control)
{
    const bool is_accepted = tc_answer_of(answer) == TC_ANSWER_ACCEPTED;
    const bool has_crashed = strcmp(tc_json_string(answer, "oracle"), "crashes") == 0;
    char detail[TC_ERROR_TEXT_MAX];
    if (tc_json_true(control, "doubted") && tc_answer_of(control) != tc_answer_of(answer) &&
        tc_answer_of(control) != TC_ANSWER_ERROR) {
        tc_json_set(answer, "confirmed", json_true());
        return true;
    }
    if (!control || tc_answer_of(control) != tc_answer_of(answer))
        snprintf(detail, sizeof detail,
                 "the replica %s, but a second run without the invalid message did not get that far",
                 is_accepted ? "took its step" : "was stuck");
    else if (is_accepted)
        snprintf(detail, sizeof detail,
                 "the replica seemed to accept it, but did the same in a run without the invalid message");
    else if (has_crashed)
        snprintf(detail, sizeof detail, "this happens also without the invalid message: %.300s",
                 tc_json_string(answer, "detail"));
    else
        snprintf(detail, sizeof detail, "withholding messages causes this even without the invalid message: %.300s",
                 tc_json_string(answer, "detail"));
    tc_probe_leave_open(answer, has_crashed ? TC_REASON_REPLICA : TC_REASON_TURNCOAT, detail);
    tc_json_set(answer, "alone", json_true());
    return false;
}

/* What an oracle has found stands, also if the doubtful message is not its cause: it becomes a finding of the run. */
static void detach_violation(const struct asking *a, struct lane *lane, json_t *answer)
{
    static const char *const of_violation[] = {"oracle", "rule", "violation", "because"};
    json_t *finding = json_object();
    for (size_t i = 0; i < sizeof of_violation / sizeof *of_violation; i++) {
        if (tc_json_has(answer, of_violation[i]))
            json_object_set(finding, of_violation[i], json_object_get(answer, of_violation[i]));
        json_object_del(answer, of_violation[i]);
    }
    json_object_del(answer, "variant");
    if (tc_json_has(finding, "violation")) {
        set_origin(a, lane, lane->unconfirmed_nth + 1, finding);
        tc_json_set(finding, "unprovoked", json_false());
        tc_json_set(finding, "during", tc_json_text(a->plan->items[lane->asked[lane->unconfirmed_nth]].question.text));
        add_finding(a, lane, finding);
    }
    json_decref(finding);
}

/* `outcome` is that of the control run; NULL: the command ended before it. */
static void take_control(struct asking *a, struct lane *lane, const struct tc_probe_outcome *outcome)
{
    json_t *answer = lane->unconfirmed;
    lane->unconfirmed = NULL;
    if (!confirm_answer(answer, outcome ? json_array_get(outcome->answers, lane->unconfirmed_nth) : NULL))
        detach_violation(a, lane, answer);
    take_answer(a, lane, lane->unconfirmed_nth, answer);
    json_decref(answer);
}

static void take_outcome(struct asking *a, struct lane *lane, const struct tc_probe_outcome *outcome)
{
    const size_t count = json_array_size(outcome->answers);
    json_t *item;
    size_t i;
    for (uint32_t nth = 0; nth < count && nth < lane->asked_count; nth++) {
        json_t *answer = json_array_get(outcome->answers, nth);
        if (a->ended && tc_answer_of(answer) > TC_ANSWER_REFUSED && tc_answer_of(answer) != TC_ANSWER_ACCEPTED)
            continue; /* it may be that of the interrupt */
        if (!defer_answer(a, lane, nth, answer))
            take_answer(a, lane, nth, answer);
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
        add_finding(a, lane, item);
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
    char dir[TC_SUBPATH_MAX], control_run[24];
    const bool is_control = lane->unconfirmed != NULL;
    const int exit_code = end->exit_code;
    assert(lane->is_running);
    lane->is_running = false;
    name_control_run(lane, control_run);
    snprintf(dir, sizeof dir, "%s/%s", a->request->dir, is_control ? control_run : lane->run);
    tc_probe_read_outcome(dir, exit_code, end->error, &outcome);
    if (is_control)
        take_control(a, lane, a->ended ? NULL : &outcome);
    else
        take_outcome(a, lane, &outcome);
    if (is_control && !a->request->keeps_runs)
        tc_probe_remove_run(a->request->dir, control_run);
    if (outcome.error[0] && !a->ended && !is_control) {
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
    for (struct lane *lane = a->lanes; lane < a->lanes + a->lane_count; lane++)
        if (lane->unconfirmed)
            take_control(a, lane, NULL);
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
        json_t *question = describe_item(plan, &plan->items[at]);
        const enum tc_answer answer = tc_answer_of(question);
        if ((answer == TC_ANSWER_INCONCLUSIVE || answer == TC_ANSWER_NOT_ASKED) && tc_reason_of(question) == TC_REASONS)
            tc_json_set(question, "reason", tc_json_text(tc_reason_name(TC_REASON_TURNCOAT)));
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

int tc_probe_ask(const struct tc_probe_request *request, struct tc_probe_plan *plan, int ended, json_t *result)
{
    struct asking a = {.request = request, .plan = plan, .result = result, .ended = ended};
    assert(request->jobs > 0 && request->run_word_count <= TC_PROBE_WORDS_MAX);
    a.lanes = calloc(plan->item_count + 1, sizeof *a.lanes);
    if (a.lanes) {
        leave_out(&a);
        form_lanes(&a);
        if (!ended)
            make_runs(&a);
    } else {
        end_early(&a, 70, "out of memory");
    }
    leave_items(&a, 0, plan->item_count, TC_REASON_TURNCOAT, "");
    tc_json_set(result, "runs", json_integer(tc_json_integer(result, "runs") + a.runs));
    tc_json_set(result, "questions", list_questions(plan));
    tc_json_set(result, "findings", list_findings(&a, json_object_get(result, "questions")));
    end_lanes(&a);
    tc_probe_finish_runs(request->dir, result, request->keeps_runs);
    return a.ended;
}
