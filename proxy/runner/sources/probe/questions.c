/* The source of a probe's questions.
 *
 * Starting clusters takes most of the time, so neighbouring questions form a *lane*, which is asked in one batch. After
 * any answer except refused and skipped, the rest of the lane gets a further batch, and thereby a fresh cluster. A
 * question that is inconclusive after other questions is asked again as the first of a batch. A new failure goes to
 * triage, which asks it alone and makes its *control run*: the same run without the doubtful message. A known finding
 * gets neither, and all other runs are the same with and without it.
 *
 * A running cluster cannot be renewed. It gets one batch at a time, the questions that may spoil it come last, and a
 * new finding ends the probe. Each run first waits until the cluster decides, so a spoiled one gets no question. */
#include "probe.h"

#include "proxy/base/files/files.h"
#include "proxy/runner/triage/triage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct lane {
    size_t first, end; /* its questions */
    uint64_t turn;     /* lanes that depend on each other have the same, and so go to one shard */
    bool is_busy;
    json_t *violations, *notes; /* of all its runs */
};

struct asking {
    struct tc_campaign *campaign;
    const json_t *plan; /* the questions of the spec */
    json_t *answers;    /* for each of them: null until it has one, and false if another shard asks it */
    json_t *result;     /* NULL: it has not begun */
    json_t *kept;       /* names of the runs that may be left */
    json_t *shown;
    struct lane *lanes;
    size_t lane_count, busy;
    bool can_renew;
};

static void start_lanes(struct asking *a);

/* ---- answers ---- */

static bool is_open(const struct asking *a, size_t at)
{
    return json_is_null(json_array_get(a->answers, at));
}

/* Answers a question without a run. Returns the answer, which is borrowed. */
static json_t *set_answer(struct asking *a, size_t at, enum tc_answer word, const char *detail)
{
    const json_t *question = json_array_get(a->plan, at);
    json_t *answer = json_pack("{s:s, s:s, s:s, s:s}", "probe", tc_json_string(question, "probe"), "name",
                               tc_json_string(question, "name"), "text", tc_json_string(question, "text"), "answer",
                               tc_answer_name(word));
    tc_json_set_text(answer, "detail", detail);
    json_array_set_new(a->answers, at, answer);
    return answer;
}

/* Gives up the questions from `first` to before `end` that have no answer yet. */
static void leave_questions(struct asking *a, size_t first, size_t end, enum tc_reason reason, const char *why)
{
    for (size_t at = first; at < end; at++)
        if (is_open(a, at))
            tc_json_set_text(set_answer(a, at, TC_ANSWER_NOT_ASKED, why), "reason",
                             reason < TC_REASONS ? tc_reason_name(reason) : NULL);
}

/* Whether the question and the two before it in its lane failed alike. Each further one would cost a cluster. A crash
 * may stay for long as a known finding, so it must not cost the other questions. */
static bool is_hopeless(const struct asking *a, const struct lane *lane, size_t at)
{
    const json_t *answer = json_array_get(a->answers, at);
    const enum tc_answer word = tc_answer_of(answer);
    bool is_alike = (word == TC_ANSWER_ERROR || word == TC_ANSWER_INCONCLUSIVE) && at >= lane->first + 2;
    for (size_t back = 1; is_alike && back <= 2; back++)
        is_alike = tc_answer_of(json_array_get(a->answers, at - back)) == word &&
                   tc_json_is(json_array_get(a->answers, at - back), "detail", tc_json_string(answer, "detail"));
    return is_alike && !tc_json_true(answer, "crashed");
}

/* `is_first`: no other question was asked before it in its run. */
static void take_answer(struct asking *a, const struct lane *lane, size_t at, bool is_first, json_t *answer)
{
    if (!is_first && tc_answer_of(answer) == TC_ANSWER_INCONCLUSIVE)
        return;
    json_array_set(a->answers, at, answer);
    if (is_first && tc_json_true(answer, "hopeless"))
        leave_questions(a, lane->first, lane->end, tc_reason_of(answer), "it would fail as the one before it did");
    if (is_hopeless(a, lane, at))
        leave_questions(a, lane->first, lane->end, tc_reason_of(answer), "the three before it failed in the same way");
    if (!tc_answer_is_finding(tc_answer_of(answer)))
        return;
    tc_probe_show_found(a->campaign, answer, a->shown);
    if (!a->can_renew && !tc_probe_is_known(answer)) {
        char why[256];
        snprintf(why, sizeof why, "turncoat does not start this cluster, and so cannot renew it after %s",
                 tc_json_string(answer, "name"));
        leave_questions(a, 0, json_array_size(a->plan), TC_REASON_TURNCOAT, why);
    }
}

static void add_violation(struct asking *a, struct lane *lane, json_t *violation)
{
    tc_probe_show_found(a->campaign, violation, a->shown);
    json_array_append(lane->violations, violation);
}

/* Takes all of a run's outcome but its answers, which it only locates. */
static void take_run(struct asking *a, struct lane *lane, const char *dir, const json_t *run)
{
    json_t *item;
    size_t i;
    json_array_foreach(json_object_get(run, "answers"), i, item)
    {
        tc_probe_locate(a->campaign, dir, item);
    }
    json_array_foreach(json_object_get(run, "violations"), i, item)
    {
        tc_probe_locate(a->campaign, dir, item);
        add_violation(a, lane, item);
    }
    json_array_extend(lane->notes, json_object_get(run, "notes"));
    json_array_append(a->kept, json_object_get(run, "kept"));
}

static void end_batch(struct asking *a, struct lane *lane)
{
    lane->is_busy = false;
    a->busy--;
    start_lanes(a);
}

/* ---- triage ---- */

static json_t *get_last(const json_t *object, const char *list)
{
    return json_array_get(json_object_get(object, list), json_array_size(json_object_get(object, list)) - 1);
}

/* What an oracle has found stands, also if its answer does not: it becomes a finding of the run. */
static void detach_violation(struct asking *a, struct lane *lane, json_t *answer)
{
    static const char *const shared[] = {"traitors", "run", "repeat", "minimal"};
    json_auto_t *violation = tc_probe_take_violation(answer);
    if (!tc_json_has(violation, "violation"))
        return;
    for (size_t i = 0; i < sizeof shared / sizeof *shared; i++)
        json_object_set(violation, shared[i], json_object_get(answer, shared[i]));
    tc_json_set(violation, "unprovoked", json_false());
    json_object_set(violation, "during", json_object_get(answer, "text"));
    add_violation(a, lane, violation);
}

/* `control` is the answer without the doubtful message; NULL: that run did not come to it. True: the finding stands. */
static bool confirm_answer(json_t *answer, const json_t *control)
{
    const bool is_accepted = tc_answer_of(answer) == TC_ANSWER_ACCEPTED;
    const bool has_crashed = tc_json_is(answer, "oracle", "crashes");
    char detail[TC_ERROR_TEXT_MAX];
    if (tc_json_true(control, "doubted") && tc_answer_of(control) != tc_answer_of(answer) &&
        tc_answer_of(control) != TC_ANSWER_ERROR) {
        tc_json_set(answer, "confirmed", json_true());
        return true;
    }
    if (tc_answer_of(control) != tc_answer_of(answer))
        snprintf(detail, sizeof detail,
                 "the replica %s, but a second run without the invalid message did not get that far",
                 is_accepted ? "took its step" : "was stuck");
    else if (is_accepted)
        snprintf(detail, sizeof detail,
                 "the replica seemed to accept it, but did the same in a run without the invalid message");
    else
        snprintf(detail, sizeof detail, "%s without the invalid message: %.300s",
                 has_crashed ? "this happens also" : "withholding messages causes this even",
                 tc_json_string(answer, "detail"));
    tc_probe_leave_open(answer, has_crashed ? TC_REASON_REPLICA : TC_REASON_TURNCOAT, detail);
    json_object_del(answer, "variant");
    if (has_crashed)
        tc_json_set(answer, "crashed", json_true());
    return false;
}

/* The answer alone replaces that after other questions if it is as bad. A fork or crash of the other one is kept. */
static void take_triage(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct asking *a = campaign->state;
    const json_t *asked = json_object_get(json_object_get(end->tests, "attack"), "parts");
    const json_t *seen = json_object_get(end->tests, "seen");
    const json_t *alone = json_array_size(asked) > 1 ? json_object_get(end->outcome, "alone") : NULL;
    const json_t *control = json_object_get(json_object_get(end->outcome, "control"), "run");
    const bool is_short = json_array_size(json_object_get(alone, "findings")) > 0;
    const size_t count = is_short ? 1 : json_array_size(asked);
    json_t *answer = get_last(is_short ? alone : seen, "answers"),
           *other = get_last(is_short ? seen : alone, "answers");
    tc_json_set(a->result, "runs", json_integer(tc_json_integer(a->result, "runs") + !!alone + !!control));
    take_run(a, end->owner, tc_json_string(alone, "dir"), alone);
    if (tc_answer_is_finding(tc_answer_of(other)) && tc_probe_is_grave(other) &&
        !tc_json_is(answer, "id", tc_json_string(other, "id")))
        detach_violation(a, end->owner, other);
    if (control && !confirm_answer(answer, json_array_get(json_object_get(control, "answers"), count - 1)))
        detach_violation(a, end->owner, answer);
    if (!control && tc_json_true(answer, "doubted") && tc_json_true(campaign->spec, "can_repeat"))
        tc_json_set(answer, "unconfirmed", json_true());
    const size_t at = (size_t)json_integer_value(json_array_get(asked, json_array_size(asked) - 1));
    take_answer(a, end->owner, at, count == 1, answer);
    end_batch(a, end->owner);
}

static bool needs_triage(const struct asking *a, size_t nth, const json_t *answer)
{
    const bool needs_control = tc_json_true(answer, "doubted") && tc_json_true(a->campaign->spec, "can_repeat");
    return tc_answer_is_finding(tc_answer_of(answer)) && a->can_renew && (nth > 0 || needs_control) &&
           !tc_probe_is_known(answer);
}

/* The run's last answer is a failure. */
static void add_triage(struct asking *a, struct lane *lane, const struct tc_batch_end *end)
{
    char name[64];
    json_t *spec = json_copy((json_t *)a->campaign->spec), *parts = json_array();
    for (size_t nth = 0; nth < json_array_size(json_object_get(end->outcome, "answers")); nth++)
        json_array_append(parts, json_array_get(end->tests, nth));
    tc_json_set(end->outcome, "findings", json_pack("[{s:s}]", "id", "failed"));
    json_object_update_new(spec, json_pack("{s:{s:o, s:i}, s:O, s:O}", "attack", "parts", parts, "seed", 0, "finding",
                                           get_last(end->outcome, "findings"), "seen", end->outcome));
    snprintf(name, sizeof name, "triage of %s", tc_json_string(end->outcome, "kept"));
    tc_triage_add(a->campaign, &tc_question_kind,
                  (struct tc_test_batch){.name = name, .tests = spec, .take = take_triage, .owner = lane});
}

/* ---- lanes ---- */

static void take_lane(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct asking *a = campaign->state;
    struct lane *lane = end->owner;
    json_t *answer;
    size_t nth;
    tc_probe_take_end(campaign, end, a->result);
    take_run(a, lane, end->dir, end->outcome);
    json_array_foreach(json_object_get(end->outcome, "answers"), nth, answer)
    {
        const enum tc_answer word = tc_answer_of(answer);
        if (needs_triage(a, nth, answer)) {
            add_triage(a, lane, end);
            return;
        }
        if (end->state == TC_BATCH_DONE || word <= TC_ANSWER_REFUSED || tc_answer_is_finding(word))
            take_answer(a, lane, (size_t)json_integer_value(json_array_get(end->tests, nth)), nth == 0, answer);
    }
    for (size_t at = lane->first; end->state == TC_BATCH_ELSEWHERE && at < lane->end; at++)
        json_array_set(a->answers, at, json_false());
    if (end->state != TC_BATCH_DONE || json_array_size(json_object_get(end->outcome, "answers")) == 0)
        leave_questions(a, lane->first, lane->end, TC_REASON_TURNCOAT, "");
    end_batch(a, lane);
}

/* The question that this one depends on; SIZE_MAX: none. */
static size_t get_unless(const struct asking *a, size_t at)
{
    const json_t *question = json_array_get(a->plan, at);
    return tc_json_has(question, "unless") ? (size_t)tc_json_integer(question, "unless") : SIZE_MAX;
}

/* Skips a question that a failed one makes pointless, also through skipped ones. A crash does not tell which checks the
 * replica makes. */
static void skip_pointless(struct asking *a, size_t at)
{
    char why[TC_NAME_MAX + 32];
    size_t before = get_unless(a, at);
    while (tc_answer_of(json_array_get(a->answers, before)) == TC_ANSWER_SKIPPED)
        before = get_unless(a, before);
    const json_t *failed = json_array_get(a->answers, before);
    const enum tc_answer word = tc_answer_of(failed);
    snprintf(why, sizeof why, "%s was %s", tc_json_string(failed, "name"), tc_answer_name(word));
    if (word == TC_ANSWER_ACCEPTED || (word == TC_ANSWER_STUCK && !tc_json_is(failed, "oracle", "crashes")))
        set_answer(a, at, TC_ANSWER_SKIPPED, why);
}

static bool waits_for_other_lane(const struct asking *a, const struct lane *lane)
{
    for (size_t at = lane->first; at < lane->end; at++)
        for (size_t k = get_unless(a, at); is_open(a, at) && k != SIZE_MAX; k = get_unless(a, k))
            if (k < lane->first && is_open(a, k))
                return true;
    return false;
}

static void start_lane(struct asking *a, struct lane *lane)
{
    char name[2 * TC_NAME_MAX];
    json_auto_t *asked = json_array();
    for (size_t at = lane->first; at < lane->end; at++) {
        if (is_open(a, at))
            skip_pointless(a, at);
        if (is_open(a, at))
            json_array_append_new(asked, tc_json_count(at));
    }
    if (json_array_size(asked) == 0)
        return;
    const json_t *first = json_array_get(a->plan, (size_t)json_integer_value(json_array_get(asked, 0)));
    snprintf(name, sizeof name, "%s/%s", tc_json_string(first, "probe"), tc_json_string(first, "name"));
    lane->is_busy = true;
    a->busy++;
    tc_campaign_add(a->campaign, &(struct tc_test_batch){.name = name,
                                                         .tests = json_incref(asked),
                                                         .work = tc_probe_ask,
                                                         .take = take_lane,
                                                         .owner = lane,
                                                         .track = "lanes",
                                                         .turn = lane->turn});
}

static bool comes_last(const struct asking *a, size_t at)
{
    const json_t *question = json_array_get(a->plan, at);
    return !a->can_renew && (tc_json_true(question, "is_alone") || tc_json_true(question, "restarts"));
}

static void start_lanes(struct asking *a)
{
    for (int is_last = 0; is_last < 2; is_last++)
        for (struct lane *lane = a->lanes; lane < a->lanes + a->lane_count && (a->can_renew || a->busy == 0); lane++)
            if (!lane->is_busy && comes_last(a, lane->first) == is_last && !waits_for_other_lane(a, lane))
                start_lane(a, lane);
}

static bool can_join(const struct asking *a, const struct lane *lane, size_t at)
{
    const json_t *question = json_array_get(a->plan, at), *first = json_array_get(a->plan, lane->first);
    return at - lane->first < TC_PROBE_LANE_MAX && tc_json_is(question, "probe", tc_json_string(first, "probe")) &&
           tc_json_is(question, "group", tc_json_string(first, "group")) && !tc_json_true(question, "is_alone") &&
           !tc_json_true(first, "is_alone") && comes_last(a, at) == comes_last(a, lane->first);
}

/* Puts the next question into a lane, and answers it if it is waived or if this cluster cannot be asked it. */
static void plan_question(struct asking *a, size_t at)
{
    const json_t *spec = a->campaign->spec, *question = json_array_get(a->plan, at);
    if (a->lane_count == 0 || !can_join(a, &a->lanes[a->lane_count - 1], at)) {
        a->lanes[a->lane_count] = (struct lane){
            .first = at, .turn = a->can_renew ? a->lane_count : 0, .violations = json_array(), .notes = json_array()};
        a->lane_count++;
    }
    size_t root = a->lane_count - 1;
    a->lanes[root].end = at + 1;
    while (a->lanes[root].first > get_unless(a, at))
        root--;
    for (size_t i = root; i < a->lane_count; i++)
        a->lanes[i].turn = a->lanes[root].turn;
    json_array_append(a->answers, json_null());
    if (tc_probe_is_named(question, tc_json_string(spec, "waived")))
        tc_json_set(set_answer(a, at, TC_ANSWER_SKIPPED, "waived"), "waived", json_true());
    else if (tc_json_true(question, "restarts") && tc_json_true(spec, "restarts_unseen"))
        set_answer(a, at, TC_ANSWER_NOT_ASKED, "a restarted container gets messages past turncoat for a moment");
}

/* ---- the result ---- */

static void add_question(json_t *questions, json_t *question, const char *required)
{
    enum tc_answer word = tc_answer_of(question);
    if (word == TC_ANSWER_SKIPPED && tc_json_has(question, "reason")) /* it applies */
        word = TC_ANSWER_NOT_ASKED;
    if ((word == TC_ANSWER_SKIPPED || word == TC_ANSWER_NOT_ASKED) && tc_probe_is_named(question, required))
        word = TC_ANSWER_INCONCLUSIVE;
    tc_json_set(question, "answer", tc_json_text(tc_answer_name(word)));
    if ((word == TC_ANSWER_INCONCLUSIVE || word == TC_ANSWER_NOT_ASKED) && tc_reason_of(question) == TC_REASONS)
        tc_json_set(question, "reason", tc_json_text(tc_reason_name(TC_REASON_TURNCOAT)));
    json_object_del(question, "alone");
    json_object_del(question, "hopeless");
    json_object_del(question, "doubted");
    json_array_append(questions, question);
}

/* Each violation once, and none that a question shows: the unprovoked ones first, then in the order of the lanes. */
static json_t *list_findings(const struct asking *a, const json_t *questions, bool is_waived)
{
    json_t *findings = json_array();
    for (int unprovoked = 1; unprovoked >= 0; unprovoked--)
        for (size_t i = 0; i < a->lane_count; i++)
            for (size_t k = 0; k < json_array_size(a->lanes[i].violations); k++) {
                json_t *item = json_array_get(a->lanes[i].violations, k);
                if (tc_json_true(item, "unprovoked") == unprovoked && tc_json_true(item, "waived") == is_waived &&
                    !tc_probe_has_violation(findings, item) && !tc_probe_has_violation(questions, item))
                    json_array_append(findings, item);
            }
    return findings;
}

static void remove_unnamed_runs(const struct asking *a)
{
    char dir[TC_SUBPATH_MAX];
    for (size_t i = 0; i < json_array_size(a->kept) && !tc_json_true(a->campaign->spec, "keeps_runs"); i++) {
        const char *name = json_string_value(json_array_get(a->kept, i));
        if (!name || strstr(name, "..") || tc_json_is(a->result, "run", name) ||
            tc_json_find(json_object_get(a->result, "questions"), "run", name) ||
            tc_json_find(json_object_get(a->result, "findings"), "run", name) ||
            tc_json_find(json_object_get(a->result, "waived_findings"), "run", name))
            continue;
        snprintf(dir, sizeof dir, "%s/%s", a->campaign->dir, name);
        (void)tc_files_remove(dir, NULL);
    }
}

static json_t *conclude(struct asking *a)
{
    json_t *questions = json_array(), *notes = json_array(), *item;
    size_t i;
    json_array_foreach(a->answers, i, item)
    {
        if (json_is_object(item))
            add_question(questions, item, tc_json_string(a->campaign->spec, "required"));
    }
    for (const struct lane *lane = a->lanes; lane < a->lanes + a->lane_count; lane++)
        for (i = 0; i < json_array_size(lane->notes); i++)
            if (json_is_string(json_array_get(lane->notes, i)))
                tc_probe_note(notes, "%s", json_string_value(json_array_get(lane->notes, i)));
    json_object_update_new(a->result, json_pack("{s:o, s:o, s:o, s:o}", "questions", questions, "findings",
                                                list_findings(a, questions, false), "waived_findings",
                                                list_findings(a, NULL, true), "notes", notes));
    remove_unnamed_runs(a);
    return json_incref(a->result);
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct asking *a = campaign->state;
    const json_t *plan = json_object_get(campaign->spec, "questions");
    if (a->result)
        return conclude(a);
    *a = (struct asking){.campaign = campaign,
                         .plan = plan,
                         .answers = json_array(),
                         .result = json_object(),
                         .kept = json_array(),
                         .shown = json_object(),
                         .lanes = calloc(json_array_size(plan) + 1, sizeof *a->lanes),
                         .can_renew = tc_json_true(campaign->spec, "can_renew")};
    if (!a->lanes)
        return NULL;
    for (size_t at = 0; at < json_array_size(plan); at++)
        plan_question(a, at);
    start_lanes(a);
    return a->busy > 0 ? NULL : conclude(a);
}

static void release(struct tc_campaign *campaign)
{
    const struct asking *a = campaign->state;
    for (size_t i = 0; i < a->lane_count; i++) {
        json_decref(a->lanes[i].violations);
        json_decref(a->lanes[i].notes);
    }
    free(a->lanes);
    json_decref(a->answers);
    json_decref(a->result);
    json_decref(a->kept);
    json_decref(a->shown);
}

const struct tc_test_source tc_questions_source = {
    .name = "questions", .state_size = sizeof(struct asking), .advance = advance, .release = release};
