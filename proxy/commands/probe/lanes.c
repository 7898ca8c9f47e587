/* Asks the questions: forms lanes, starts their runs, and gathers the result.
 *
 * Starting clusters takes most of the time, so up to 18 questions share a run. After any answer except refused
 * and skipped, the next question gets a fresh cluster. A question that is inconclusive after other questions is asked
 * again as the first of a run. One that fails after others is asked alone, which gives it a short repeat line. If it
 * passes there, the first answer stands. A known finding gets neither that run nor a control run, and all other runs
 * are the same with and without it. A question is not asked if it would fail like the questions before it, or if
 * the command ends early.
 *
 * A running cluster cannot be renewed. There the questions that may spoil it come last, and a new finding ends the
 * probe. Each run first waits until the cluster decides, so a spoiled one gets no further question. */
#include "lanes.h"

#include "proxy/commands/gate/running.h"
#include "reports/result_read.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- lanes ---- */

static bool comes_last(const struct tc_asking *a, const struct tc_probe_item *item)
{
    return !a->request->can_renew && (item->question.is_alone || item->question.restarts);
}

static bool can_join(const struct tc_asking *a, const struct tc_lane *lane, uint32_t at)
{
    const struct tc_probe_plan *plan = a->plan;
    const struct tc_probe_item *item = &plan->items[at], *first = &plan->items[lane->first];
    return at - lane->first < TC_PROBE_LANE_MAX && item->file == first->file &&
           strcmp(item->question.group, first->question.group) == 0 && !item->question.is_alone &&
           !first->question.is_alone && comes_last(a, item) == comes_last(a, first);
}

static void form_lanes(struct tc_asking *a)
{
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        if (a->lane_count == 0 || !can_join(a, &a->lanes[a->lane_count - 1], at))
            a->lanes[a->lane_count++].first = at;
        a->lanes[a->lane_count - 1].end = at + 1;
    }
}

static json_t *make_waived_answer(void)
{
    json_t *answer = tc_probe_answer(TC_ANSWER_SKIPPED, "waived");
    tc_json_set(answer, "waived", json_true());
    return answer;
}

/* Answers the questions that are waived, or that this cluster cannot be asked. */
static void leave_out(struct tc_asking *a)
{
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        struct tc_probe_item *item = &a->plan->items[at];
        if (tc_probe_is_named(a->plan, item, a->request->waived))
            item->answer = make_waived_answer();
        else if (item->question.restarts && a->request->restarts_unseen)
            item->answer =
                tc_probe_answer(TC_ANSWER_NOT_ASKED, "a restarted container gets messages past turncoat for a moment");
    }
}

/* The failed item that makes this one pointless, also through skipped ones; NULL: none. A crash does not tell which
 * checks the replica makes. */
static const struct tc_probe_item *find_failed(const struct tc_probe_plan *plan, const struct tc_probe_item *item)
{
    for (uint32_t at = item->unless; at != TC_PROBE_NONE && plan->items[at].answer; at = plan->items[at].unless) {
        const enum tc_answer answer = tc_answer_of(plan->items[at].answer);
        const bool is_blocked = answer == TC_ANSWER_STUCK && !tc_json_is(plan->items[at].answer, "oracle", "crashes");
        if (answer != TC_ANSWER_SKIPPED)
            return answer == TC_ANSWER_ACCEPTED || is_blocked ? &plan->items[at] : NULL;
    }
    return NULL;
}

/* Chooses the questions of the lane's next run. False: none is left, or one depends on an answer of an earlier lane
 * that is still missing. */
static bool choose_questions(struct tc_asking *a, struct tc_lane *lane)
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
        if (!items[at].answer && items[at].first)
            break;
    }
    return lane->asked_count > 0;
}

/* ---- starting and stopping ---- */

/* As long as the name of the run itself. */
static void name_control_run(const struct tc_lane *lane, char name[static 24])
{
    snprintf(name, 24, "runs/c%03x", lane->asked[0] + 1);
}

static void start_run(struct tc_asking *a, struct tc_lane *lane)
{
    const struct tc_probe_request *request = a->request;
    const struct tc_probe_item *first = &a->plan->items[lane->asked[0]];
    char ask[8 + 8 * TC_PROBE_LANE_MAX] = "ask=", dir[TC_SUBPATH_MAX], control[24], control_run[24];
    const uint32_t count = lane->unconfirmed ? lane->unconfirmed_nth + 1 : lane->asked_count;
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
    memcpy(words + tc_probe_copy_words(request, "", words), own, sizeof own);
    lane->is_running = tc_probe_spawn(&a->scheduler, lane, words);
}

static void start_runs(void *self)
{
    struct tc_asking *a = self;
    struct tc_lane *const end = a->lanes + a->lane_count;
    for (int is_last = 0; is_last < 2; is_last++)
        for (struct tc_lane *lane = a->lanes; lane < end && tc_probe_has_room(&a->scheduler); lane++)
            if (!lane->is_running && comes_last(a, &a->plan->items[lane->first]) == is_last &&
                (lane->unconfirmed || choose_questions(a, lane)))
                start_run(a, lane);
}

/* No question may follow a run that has left a running cluster changed. */
static void check_restoration(struct tc_asking *a, const char *dir)
{
    json_auto_t *run = a->request->can_renew ? NULL : tc_result_read(dir, &(struct tc_error){0});
    const char *unrestored = tc_gate_find_unrestored(run);
    if (unrestored)
        tc_probe_end_early(&a->scheduler, tc_error_exit(TC_EUNREACHABLE), unrestored);
}

static void end_run(void *self, void *owner, const struct tc_jobs_end *end)
{
    struct tc_asking *a = self;
    struct tc_lane *lane = owner;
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
        tc_lanes_take_control(a, lane, a->scheduler.ended ? NULL : &outcome);
    else
        tc_lanes_take_outcome(a, lane, &outcome);
    check_restoration(a, dir);
    if (is_control && !a->request->keeps_runs)
        tc_probe_remove_run(a->request->dir, control_run);
    if (outcome.error[0] && !a->scheduler.ended && !is_control) {
        tc_json_set(a->result, "run", tc_json_text(lane->run));
        tc_probe_end_early(&a->scheduler, exit_code > 3 ? exit_code : 3, outcome.error);
    }
    tc_probe_outcome_free(&outcome);
}

static void describe_progress(const void *self, char line[static TC_PROBE_PROGRESS_MAX])
{
    const struct tc_asking *a = self;
    uint32_t answered = 0, found = 0;
    for (uint32_t at = 0; at < a->plan->item_count; at++) {
        const json_t *answer = a->plan->items[at].answer;
        answered += answer != NULL;
        found += answer && tc_answer_is_finding(tc_answer_of(answer));
    }
    snprintf(line, TC_PROBE_PROGRESS_MAX, "%u of %u questions are answered, %u with a finding", answered,
             a->plan->item_count, found);
}

static const struct tc_probe_expectation by_rules = {start_runs, end_run, describe_progress};

/* ---- the result ---- */

static json_t *list_questions(const struct tc_probe_plan *plan, const char *required)
{
    json_t *list = json_array();
    for (uint32_t at = 0; at < plan->item_count; at++) {
        json_t *question = tc_lanes_describe_item(plan, &plan->items[at], plan->items[at].answer);
        if (tc_answer_of(question) == TC_ANSWER_SKIPPED && tc_json_has(question, "reason")) /* it applies */
            tc_json_set(question, "answer", tc_json_text(tc_answer_name(TC_ANSWER_NOT_ASKED)));
        const bool is_unasked =
            tc_answer_of(question) == TC_ANSWER_SKIPPED || tc_answer_of(question) == TC_ANSWER_NOT_ASKED;
        if (is_unasked && tc_probe_is_named(plan, &plan->items[at], required))
            tc_json_set(question, "answer", tc_json_text(tc_answer_name(TC_ANSWER_INCONCLUSIVE)));
        const enum tc_answer answer = tc_answer_of(question);
        if ((answer == TC_ANSWER_INCONCLUSIVE || answer == TC_ANSWER_NOT_ASKED) && tc_reason_of(question) == TC_REASONS)
            tc_json_set(question, "reason", tc_json_text(tc_reason_name(TC_REASON_TURNCOAT)));
        json_array_append_new(list, question);
    }
    return list;
}

/* Each violation once, and none that a question shows: the unprovoked ones first, then in the order of the lanes. */
static json_t *list_findings(const struct tc_asking *a, const json_t *questions, bool is_waived)
{
    json_t *findings = json_array();
    for (int unprovoked = 1; unprovoked >= 0; unprovoked--)
        for (uint32_t i = 0; i < a->lane_count; i++)
            for (size_t k = 0; k < json_array_size(a->lanes[i].findings); k++) {
                json_t *item = json_array_get(a->lanes[i].findings, k);
                if (tc_json_true(item, "unprovoked") == unprovoked && tc_json_true(item, "waived") == is_waived &&
                    !tc_probe_has_violation(findings, item) && !tc_probe_has_violation(questions, item))
                    json_array_append(findings, item);
            }
    return findings;
}

/* Takes each note of the lanes once, and frees the lanes. */
static void end_lanes(struct tc_asking *a)
{
    for (uint32_t i = 0; i < a->lane_count; i++) {
        for (size_t k = 0; k < json_array_size(a->lanes[i].notes); k++) {
            const json_t *note = json_array_get(a->lanes[i].notes, k);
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
    struct tc_asking a = {
        .request = request, .plan = plan, .result = result, .scheduler = {.request = request, .result = result}};
    a.lanes = calloc(plan->item_count + 1, sizeof *a.lanes);
    if (a.lanes) {
        leave_out(&a);
        form_lanes(&a);
    } else {
        tc_probe_end_early(&a.scheduler, 70, "out of memory");
    }
    tc_probe_schedule(&a.scheduler, &by_rules, &a);
    for (uint32_t i = 0; i < a.lane_count; i++)
        if (a.lanes[i].unconfirmed)
            tc_lanes_take_control(&a, &a.lanes[i], NULL);
    tc_lanes_leave_items(&a, 0, plan->item_count, TC_REASON_TURNCOAT, "");
    tc_json_set(result, "questions", list_questions(plan, request->required));
    tc_json_set(result, "findings", list_findings(&a, json_object_get(result, "questions"), false));
    tc_json_set(result, "waived_findings", list_findings(&a, NULL, true));
    end_lanes(&a);
    return a.scheduler.ended;
}
