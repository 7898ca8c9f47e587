/* Plans the batches of a probe's questions.
 *
 * Starting clusters takes most of the time, so neighbouring questions form a *lane*, which is asked in one batch. After
 * any answer except refused and skipped, the rest of the lane gets a further batch, and thereby a fresh cluster. A
 * question that is inconclusive after other questions is asked again as the first of a batch. A new failure goes to
 * triage, which asks it alone and makes its *control run*: the same run without the doubtful message. A known finding
 * gets neither, and all other runs are the same with and without it.
 *
 * A running cluster cannot be renewed. It gets one batch at a time, the questions that may spoil it come last, and a
 * new finding ends the probe. Each run first waits until the cluster decides, so a spoiled one gets no question.
 *
 * The state has the questions of the spec, each with its `answer` once it has one. A lane has the indices `first` and
 * `end`, the `state` "busy" while it has a batch, and a `turn`, which lanes share if they must go to one shard. */
#include "probe.h"

#include <stdio.h>

#define ELSEWHERE "elsewhere" /* the answer of a question that another shard asks */

static void start_lanes(struct tc_campaign *campaign);

static json_t *get_question(const struct tc_campaign *campaign, size_t at)
{
    return json_array_get(((const struct tc_probing *)campaign->state)->questions, at);
}

/* The index in this member of a lane or question; SIZE_MAX: none. */
static size_t get_index(const json_t *holder, const char *name)
{
    return tc_json_has(holder, name) ? (size_t)tc_json_integer(holder, name) : SIZE_MAX;
}

/* ---- answers ---- */

/* Answers the questions from `first` to before `end` that have no answer yet. `reason` may be NULL. */
static void answer_rest(struct tc_campaign *campaign, size_t first, size_t end, const char *answer, const char *reason,
                        const char *detail)
{
    for (size_t at = first; at < end && get_question(campaign, at); at++) {
        json_t *question = get_question(campaign, at);
        if (tc_json_has(question, "answer"))
            continue;
        tc_json_set_text(question, "answer", answer);
        tc_json_set_text(question, "reason", reason);
        tc_json_set_text(question, "detail", detail);
    }
}

/* Whether the question and the two before it in its lane failed alike. Each further one would cost a cluster. A crash
 * may stay for long as a known finding, so it must not cost the other questions. */
static bool is_hopeless(const struct tc_campaign *campaign, size_t first, size_t at)
{
    const json_t *question = get_question(campaign, at);
    bool is_alike = tc_answer_is(question, "error,inconclusive") && at >= first + 2;
    for (size_t back = 1; is_alike && back <= 2; back++)
        is_alike = tc_answer_is(get_question(campaign, at - back), tc_json_string(question, "answer")) &&
                   tc_json_is(get_question(campaign, at - back), "detail", tc_json_string(question, "detail"));
    return is_alike && !tc_json_true(question, "crashed");
}

/* `is_first`: no other question was asked before it in its run. */
static void take_answer(struct tc_campaign *campaign, const json_t *lane, const json_t *part, bool is_first,
                        json_t *answer)
{
    const size_t at = (size_t)json_integer_value(part), first = get_index(lane, "first");
    char why[256];
    if (!is_first && tc_answer_is(answer, "inconclusive"))
        return;
    json_object_update(get_question(campaign, at), answer);
    if ((is_first && tc_json_true(answer, "hopeless")) || is_hopeless(campaign, first, at))
        answer_rest(campaign, first, get_index(lane, "end"), "not asked", tc_json_string(answer, "reason"),
                    "it would fail as the one before it did");
    tc_probe_show(campaign, answer);
    snprintf(why, sizeof why, "turncoat does not start this cluster, and so cannot renew it after %s",
             tc_json_string(answer, "name"));
    if (!tc_json_true(campaign->spec, "can_renew") && tc_answer_is(answer, TC_ANSWERS_FAILED) &&
        !tc_item_is_known(answer))
        answer_rest(campaign, 0, SIZE_MAX, "not asked", NULL, why);
}

static json_t *take_outcome(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *outcome = tc_probe_take(campaign, end);
    TC_JSON_EACH (violation, json_object_get(outcome, "violations"))
        tc_probe_show(campaign, violation);
    if (tc_json_has(outcome, "ended"))
        tc_campaign_stop(campaign, "a run of the probe has failed");
    return outcome;
}

/* ---- triage ---- */

static json_t *find_explanation(const json_t *run)
{
    return tc_json_find(json_object_get(run, "violations"), "role", "explanation");
}

/* What an oracle has found stands, also if the answer of its run does not. */
static void detach_explanation(struct tc_campaign *campaign, json_t *explanation)
{
    if (json_object_del(explanation, "role") == 0)
        tc_probe_show(campaign, explanation);
}

/* `control` is the answer without the doubtful message; NULL: that run did not come to it. True: the finding stands. */
static bool confirm_answer(json_t *answer, const json_t *control)
{
    const bool is_same = tc_answer_is(control, tc_json_string(answer, "answer"));
    const bool has_crashed = tc_json_is(answer, "oracle", "crashes");
    char detail[TC_ERROR_TEXT_MAX];
    if (tc_json_true(control, "doubted") && !is_same && tc_item_verdict(NULL, control) != TC_ROW_ERROR) {
        tc_json_set(answer, "confirmed", json_true());
        return true;
    }
    snprintf(detail, sizeof detail, "the answer was %s, but a second run without the invalid message %s%s%.300s",
             tc_json_string(answer, "answer"), is_same ? "showed the same" : "did not get that far",
             tc_json_has(answer, "detail") ? ": " : "", tc_json_string(answer, "detail"));
    tc_probe_leave_open(answer, has_crashed ? "replica" : "turncoat", detail);
    json_object_del(answer, "variant");
    json_object_set(answer, "crashed", has_crashed ? json_true() : NULL);
    return false;
}

/* The answer alone replaces that after other questions if it is as bad. A fork or crash of the other one is kept. */
static void take_triage(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const json_t *attack = json_object_get(end->tests, "attack"), *seen = json_object_get(end->tests, "seen");
    const json_t *alone = take_outcome(campaign, end);
    const json_t *control = json_object_get(json_object_get(end->outcome, "control"), "run");
    const bool is_short = tc_json_has(alone, "findings");
    const json_t *run = is_short ? alone : seen;
    const size_t count = json_array_size(json_object_get(run, "answers"));
    json_t *answer = tc_probe_get_last(run, "answers"), *other = find_explanation(is_short ? seen : alone);
    if (tc_item_is_grave(other) && !tc_json_is(answer, "id", tc_json_string(other, "id")))
        detach_explanation(campaign, other);
    if (control && !confirm_answer(answer, json_array_get(json_object_get(control, "answers"), count - 1)))
        detach_explanation(campaign, find_explanation(run));
    if (!control && tc_json_true(answer, "doubted") && tc_json_true(campaign->spec, "can_repeat"))
        tc_json_set(answer, "unconfirmed", json_true());
    take_answer(campaign, end->owner, tc_probe_get_last(attack, "parts"), count == 1, answer);
    json_object_del(end->owner, "state");
    start_lanes(campaign);
}

/* The run's last answer is a failure. */
static void add_triage(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *parts = json_array();
    for (size_t nth = 0; nth < json_array_size(json_object_get(end->outcome, "answers")); nth++)
        json_array_append(parts, json_array_get(json_object_get(end->tests, "parts"), nth));
    tc_json_set(end->outcome, "findings", json_pack("[{s:s}]", "id", "failed"));
    json_t *tests = json_pack("{s:s+, s:{s:o, s:i}, s:O}", "key", tc_json_string(end->tests, "key"), ": triage",
                              "attack", "parts", parts, "seed", 0, "seen", end->outcome);
    tc_probe_add(campaign, &tc_question_kind,
                 (struct tc_test_batch){.tests = tests, .take = take_triage, .owner = end->owner});
}

/* ---- lanes ---- */

static void take_lane(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    json_t *lane = end->owner, *answers = json_object_get(take_outcome(campaign, end), "answers");
    const size_t first = get_index(lane, "first"), stop = get_index(lane, "end");
    TC_JSON_EACH (answer, answers) {
        const bool needs_control = tc_json_true(answer, "doubted") && tc_json_true(campaign->spec, "can_repeat");
        if (tc_answer_is(answer, TC_ANSWERS_FAILED) && tc_json_true(campaign->spec, "can_renew") &&
            (answer_at > 0 || needs_control) && !tc_item_is_known(answer)) {
            add_triage(campaign, end);
            return;
        }
        if (end->state == TC_BATCH_DONE || tc_answer_is(answer, TC_ANSWERS_FIT "," TC_ANSWERS_FAILED))
            take_answer(campaign, lane, json_array_get(json_object_get(end->tests, "parts"), answer_at), answer_at == 0,
                        answer);
    }
    for (size_t at = first; end->state == TC_BATCH_ELSEWHERE && at < stop; at++)
        tc_json_set_text(get_question(campaign, at), "answer", ELSEWHERE);
    if (end->state != TC_BATCH_DONE || json_array_size(answers) == 0)
        answer_rest(campaign, first, stop, "not asked", NULL, NULL);
    json_object_del(lane, "state");
    start_lanes(campaign);
}

/* Skips a question that a failed one makes pointless, also through skipped ones. A crash does not tell which checks the
 * replica makes. */
static void skip_pointless(struct tc_campaign *campaign, size_t at)
{
    char why[TC_NAME_MAX + 32];
    const json_t *before = get_question(campaign, get_index(get_question(campaign, at), "unless"));
    while (tc_answer_is(before, "skipped"))
        before = get_question(campaign, get_index(before, "unless"));
    snprintf(why, sizeof why, "%s was %s", tc_json_string(before, "name"), tc_json_string(before, "answer"));
    if (tc_answer_is(before, tc_json_is(before, "oracle", "crashes") ? "accepted" : TC_ANSWERS_FAILED))
        answer_rest(campaign, at, at + 1, "skipped", NULL, why);
}

static bool waits_for_other_lane(const struct tc_campaign *campaign, size_t first, size_t end)
{
    for (size_t at = first; at < end; at++)
        for (size_t k = at; !tc_json_has(get_question(campaign, at), "answer") && k != SIZE_MAX;
             k = get_index(get_question(campaign, k), "unless"))
            if (k < first && !tc_json_has(get_question(campaign, k), "answer"))
                return true;
    return false;
}

static void start_lane(struct tc_campaign *campaign, json_t *lane)
{
    json_auto_t *parts = json_array();
    if (tc_json_has(lane, "state") || waits_for_other_lane(campaign, get_index(lane, "first"), get_index(lane, "end")))
        return;
    for (size_t at = get_index(lane, "first"); at < get_index(lane, "end"); at++) {
        skip_pointless(campaign, at);
        if (!tc_json_has(get_question(campaign, at), "answer"))
            json_array_append_new(parts, tc_json_count(at));
    }
    if (json_array_size(parts) == 0)
        return;
    const size_t at = (size_t)json_integer_value(json_array_get(parts, 0));
    json_t *key = json_sprintf("%06zu %s", at + 1, tc_json_string(get_question(campaign, at), "name"));
    tc_json_set_text(lane, "state", "busy");
    tc_probe_add(campaign, NULL,
                 (struct tc_test_batch){.tests = json_pack("{s:o, s:O}", "key", key, "parts", parts),
                                        .work = tc_probe_ask,
                                        .size = json_array_size(parts),
                                        .take = take_lane,
                                        .owner = lane,
                                        .track = "lanes",
                                        .turn = get_index(lane, "turn")});
}

static bool comes_last(const json_t *spec, const json_t *question)
{
    return !tc_json_true(spec, "can_renew") &&
           (tc_json_true(question, "is_alone") || tc_json_true(question, "restarts"));
}

static void start_lanes(struct tc_campaign *campaign)
{
    const json_t *lanes = ((const struct tc_probing *)campaign->state)->lanes;
    for (int is_last = 0; is_last < 2; is_last++)
        TC_JSON_EACH (lane, lanes)
            if (comes_last(campaign->spec, get_question(campaign, get_index(lane, "first"))) == is_last &&
                (tc_json_true(campaign->spec, "can_renew") || !tc_json_find(lanes, "state", "busy")))
                start_lane(campaign, lane);
}

static bool can_share_run(const json_t *spec, const json_t *first, const json_t *question)
{
    return tc_json_is(question, "probe", tc_json_string(first, "probe")) &&
           tc_json_is(question, "group", tc_json_string(first, "group")) && !tc_json_true(question, "is_alone") &&
           !tc_json_true(first, "is_alone") && comes_last(spec, question) == comes_last(spec, first);
}

/* Puts each question into a lane, and answers it if it is waived or if this cluster cannot be asked it. */
void tc_questions_begin(struct tc_campaign *campaign)
{
    struct tc_probing *p = campaign->state;
    const json_t *spec = campaign->spec;
    json_t *lane = NULL;
    size_t first = 0;
    p->questions = json_deep_copy(json_object_get(spec, "questions"));
    p->lanes = json_array();
    TC_JSON_EACH (question, p->questions) {
        const size_t at = question_at;
        if (!lane || at - first == TC_PROBE_LANE_MAX || !can_share_run(spec, get_question(campaign, first), question)) {
            first = at;
            lane = json_pack("{s:o, s:o}", "first", tc_json_count(at), "turn",
                             tc_json_count(tc_json_true(spec, "can_renew") ? json_array_size(p->lanes) : 0));
            json_array_append_new(p->lanes, lane);
        }
        tc_json_set(lane, "end", tc_json_count(at + 1));
        size_t root = json_array_size(p->lanes) - 1;
        while (root > 0 && get_index(json_array_get(p->lanes, root), "first") > get_index(question, "unless"))
            root--;
        for (size_t i = root + 1; i < json_array_size(p->lanes); i++)
            json_object_set(json_array_get(p->lanes, i), "turn",
                            json_object_get(json_array_get(p->lanes, root), "turn"));
        if (tc_probe_is_named(question, tc_json_string(spec, "waived")))
            json_object_update_new(question,
                                   json_pack("{s:s, s:s, s:b}", "answer", "skipped", "detail", "waived", "waived", 1));
        if (tc_json_true(question, "restarts") && tc_json_true(spec, "restarts_unseen"))
            answer_rest(campaign, at, at + 1, "not asked", NULL,
                        "a restarted container gets messages past turncoat for a moment");
    }
    start_lanes(campaign);
}

json_t *tc_questions_conclude(struct tc_campaign *campaign)
{
    static const char *const private[] = {"path",   "operand", "group",    "number",  "is_alone", "restarts",
                                          "unless", "alone",   "hopeless", "doubted", NULL};
    json_t *questions = json_array();
    answer_rest(campaign, 0, SIZE_MAX, "not asked", NULL, NULL);
    TC_JSON_EACH (question, ((struct tc_probing *)campaign->state)->questions) {
        if (tc_answer_is(question, "skipped") && tc_json_has(question, "reason")) /* it applies */
            tc_json_set_text(question, "answer", "not asked");
        if (tc_answer_is(question, "skipped,not asked") &&
            tc_probe_is_named(question, tc_json_string(campaign->spec, "required")))
            tc_json_set_text(question, "answer", "inconclusive");
        if (tc_answer_is(question, "inconclusive,not asked") && !tc_json_has(question, "reason"))
            tc_json_set_text(question, "reason", "turncoat");
        for (const char *const *key = private; *key; key++)
            json_object_del(question, *key);
        if (!tc_answer_is(question, ELSEWHERE))
            json_array_append(questions, question);
    }
    return questions;
}
