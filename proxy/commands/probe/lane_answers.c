/* Takes the answers of a lane's runs, and decides which of them need another run. */
#include "lanes.h"

#include "proxy/base/shell.h"
#include "proxy/run/repeat.h"
#include "reports/findings/known.h"
#include "reports/screen.h"

#include <stdio.h>
#include <string.h>

void tc_lanes_leave_items(struct tc_asking *a, uint32_t first, uint32_t end, enum tc_reason reason, const char *why)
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

/* The gate's summary has the finding in any case, so a failure does not matter. */
static void tell_gate(const char *dir, const char *headline)
{
    char path[TC_SUBPATH_MAX];
    snprintf(path, sizeof path, "%s/" TC_GATE_FOUND_FILE, dir);
    FILE *file = fopen(path, "ae");
    if (!file)
        return;
    (void)fprintf(file, "%s\n", headline);
    (void)fclose(file);
}

void tc_probe_show_found(const struct tc_probe_request *request, const json_t *result, const json_t *item)
{
    TC_AUTO(tc_buf) headline = {0};
    tc_probe_add_headline(result, item, &headline);
    if (request->shows_findings) {
        tc_screen_progress("");
        printf("found     %s\n", tc_buf_get(&headline));
        (void)fflush(stdout);
    } else if (tc_known_path() && !tc_probe_is_known(item)) {
        tell_gate(request->dir, tc_buf_get(&headline));
    }
}

json_t *tc_lanes_describe_item(const struct tc_probe_plan *plan, const struct tc_probe_item *item, json_t *answer)
{
    json_t *question = json_object();
    tc_json_set(question, "probe", tc_json_text(plan->files[item->file].name));
    tc_json_set(question, "name", tc_json_text(item->question.name));
    tc_json_set(question, "text", tc_json_text(item->question.text));
    json_object_update(question, answer);
    return question;
}

static bool is_known(const struct tc_asking *a, const struct tc_probe_item *item, json_t *answer)
{
    json_auto_t *question = tc_lanes_describe_item(a->plan, item, answer);
    return tc_probe_is_known(question);
}

static void show_answer(const struct tc_asking *a, const struct tc_probe_item *item)
{
    json_auto_t *question = tc_lanes_describe_item(a->plan, item, item->answer);
    if (tc_answer_is_finding(tc_answer_of(question)))
        tc_probe_show_found(a->request, a->result, question);
}

/* Adds an oracle's finding to the lane, and prints it unless a lane has the same. */
static void add_finding(const struct tc_asking *a, struct tc_lane *lane, json_t *finding)
{
    uint32_t at = 0;
    while (at < a->lane_count && !tc_probe_has_violation(a->lanes[at].findings, finding))
        at++;
    if (at == a->lane_count && !tc_json_true(finding, "waived"))
        tc_probe_show_found(a->request, a->result, finding);
    json_array_append(lane->findings, finding);
}

/* Sets `run`, and as `repeat` the line that asks the first `count` questions of the lane's run. It must not pass
 * just because the others do. */
static void set_origin(const struct tc_asking *a, const struct tc_lane *lane, uint32_t count, json_t *to)
{
    const struct tc_probe_item *items = a->plan->items;
    char line[TC_SHELL_LINE_MAX], names[TC_PROBE_LANE_MAX * TC_NAME_MAX] = "";
    for (uint32_t i = 0; i < count; i++)
        snprintf(names + strlen(names), sizeof names - strlen(names), "%s%s", i ? "," : "",
                 items[lane->asked[i]].question.name);
    char path[PATH_MAX];
    tc_shell_line(line, sizeof line, "probe", tc_repeat_resolve(a->plan->files[items[lane->first].file].operand, path));
    tc_shell_option(line, sizeof line, "ask", names);
    const struct tc_probe_item *last = &items[lane->asked[count - 1]];
    if (count > 1 && tc_answer_of(last->answer) != TC_ANSWER_SKIPPED)
        tc_shell_option(line, sizeof line, "require", last->question.name);
    snprintf(line + strlen(line), sizeof line - strlen(line), " %s", a->request->repeat_with);
    snprintf(path, sizeof path, "%s/%s", a->request->dir, lane->run);
    tc_repeat_name_environment(path, line, sizeof line);
    tc_json_set(to, "run", tc_json_text(lane->run));
    tc_json_set(to, "repeat", tc_json_text(line));
    tc_json_set(to, "minimal", json_boolean(count == 1));
}

/* Whether the item and the two before it in its lane failed alike. Each further one would cost a cluster. A crash
 * may stay for long as a known finding, so it must not cost the other questions. */
static bool is_hopeless(const struct tc_probe_plan *plan, const struct tc_lane *lane, uint32_t at)
{
    const json_t *answer = plan->items[at].answer;
    const enum tc_answer word = tc_answer_of(answer);
    bool is_alike = answer && (word == TC_ANSWER_ERROR || word == TC_ANSWER_INCONCLUSIVE) && at >= lane->first + 2;
    for (uint32_t back = 1; is_alike && back <= 2; back++)
        is_alike = tc_answer_of(plan->items[at - back].answer) == word &&
                   tc_json_is(plan->items[at - back].answer, "detail", tc_json_string(answer, "detail"));
    return is_alike && !tc_json_true(answer, "crashed");
}

/* What an oracle has found stands, also if its answer does not: it becomes a finding of the run. */
static void detach_violation(const struct tc_asking *a, struct tc_lane *lane, uint32_t nth, json_t *answer)
{
    static const char *const shared[] = {"traitors", "run", "repeat", "minimal"};
    json_auto_t *finding = tc_probe_take_violation(answer);
    if (tc_json_has(finding, "violation")) {
        set_origin(a, lane, nth + 1, finding);
        for (size_t i = 0; i < sizeof shared / sizeof *shared; i++)
            json_object_set(finding, shared[i], json_object_get(answer, shared[i]));
        tc_json_set(finding, "unprovoked", json_false());
        tc_json_set(finding, "during", tc_json_text(a->plan->items[lane->asked[nth]].question.text));
        add_finding(a, lane, finding);
    }
}

/* Chooses between a failure after other questions and the answer of the question alone. A fork or crash of the other
 * one is kept. */
static json_t *choose_answer(const struct tc_asking *a, struct tc_lane *lane, json_t *first, json_t *alone)
{
    if (!tc_answer_is_finding(tc_answer_of(alone)))
        return first;
    const bool keeps_first = tc_answer_of(first) > tc_answer_of(alone);
    json_t *other = keeps_first ? alone : first;
    if (tc_probe_is_grave(other) && !json_equal(json_object_get(first, "id"), json_object_get(alone, "id")))
        detach_violation(a, lane, 0, other);
    return keeps_first ? first : alone;
}

static void take_answer(struct tc_asking *a, struct tc_lane *lane, uint32_t nth, json_t *answer)
{
    struct tc_probe_item *item = &a->plan->items[lane->asked[nth]];
    const enum tc_answer word = tc_answer_of(answer);
    const bool is_finding = tc_answer_is_finding(word);
    const bool ends_lane = tc_json_true(answer, "hopeless");
    json_object_del(answer, "alone");
    json_object_del(answer, "hopeless");
    json_object_del(answer, "doubted");
    if (word <= TC_ANSWER_REFUSED && tc_json_has(answer, "variant"))
        tc_probe_note(&lane->notes, "the replicas behave as another variant of the rules says: %s",
                      tc_json_string(answer, "variant"));
    if (word > TC_ANSWER_REFUSED || a->request->keeps_runs)
        set_origin(a, lane, nth + 1, answer);
    if (nth > 0 && is_finding && a->request->can_renew && !is_known(a, item, answer))
        item->first = json_incref(answer);
    else if (nth == 0 || word != TC_ANSWER_INCONCLUSIVE)
        item->answer = json_incref(item->first ? choose_answer(a, lane, item->first, answer) : answer);
    show_answer(a, item);
    if (ends_lane && nth == 0)
        tc_lanes_leave_items(a, lane->first, lane->end, tc_reason_of(answer), "it would fail as the one before it did");
    if (is_hopeless(a->plan, lane, lane->asked[nth]))
        tc_lanes_leave_items(a, lane->first, lane->end, tc_reason_of(answer),
                             "the three before it failed in the same way");
    if (is_finding && !a->request->can_renew && !is_known(a, item, answer)) {
        char why[256];
        snprintf(why, sizeof why, "turncoat does not start this cluster, and so cannot renew it after %s",
                 item->question.name);
        tc_lanes_leave_items(a, 0, a->plan->item_count, TC_REASON_TURNCOAT, why);
    }
}

/* Keeps a new finding of an experiment until its control run has ended. */
static bool defer_answer(const struct tc_asking *a, struct tc_lane *lane, uint32_t nth, json_t *answer)
{
    if (!a->request->can_repeat || !tc_answer_is_finding(tc_answer_of(answer)) || !tc_json_true(answer, "doubted"))
        return false;
    const struct tc_probe_item *item = &a->plan->items[lane->asked[nth]];
    if (tc_json_true(item->first, "confirmed") && tc_probe_has_same_id(item->first, answer))
        tc_json_set(answer, "confirmed", json_true());
    if (tc_json_true(answer, "confirmed") || is_known(a, item, answer))
        return false;
    lane->unconfirmed = json_incref(answer);
    lane->unconfirmed_nth = nth;
    return true;
}

/* `control` is the answer without the doubtful message; NULL: there is none. True: the finding stands. */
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
    json_object_del(answer, "variant");
    if (has_crashed)
        tc_json_set(answer, "crashed", json_true());
    return false;
}

void tc_lanes_take_control(struct tc_asking *a, struct tc_lane *lane, const struct tc_probe_outcome *outcome)
{
    json_auto_t *answer = lane->unconfirmed;
    lane->unconfirmed = NULL;
    if (!outcome)
        tc_json_set(answer, "unconfirmed", json_true());
    else if (!confirm_answer(answer, json_array_get(outcome->answers, lane->unconfirmed_nth)))
        detach_violation(a, lane, lane->unconfirmed_nth, answer);
    take_answer(a, lane, lane->unconfirmed_nth, answer);
}

void tc_lanes_take_outcome(struct tc_asking *a, struct tc_lane *lane, const struct tc_probe_outcome *outcome)
{
    const size_t count = json_array_size(outcome->answers);
    if (!lane->findings)
        lane->findings = json_array();
    for (uint32_t nth = 0; nth < count && nth < lane->asked_count; nth++) {
        json_t *answer = json_array_get(outcome->answers, nth);
        if (a->scheduler.ended && tc_answer_of(answer) > TC_ANSWER_REFUSED &&
            !tc_answer_is_finding(tc_answer_of(answer)))
            continue; /* it may be that of the interrupt */
        if (!defer_answer(a, lane, nth, answer))
            take_answer(a, lane, nth, answer);
    }
    for (size_t i = 0; i < json_array_size(outcome->findings); i++) {
        json_t *item = json_array_get(outcome->findings, i);
        const uint32_t begun = (uint32_t)tc_json_integer(item, "begun");
        const uint32_t asked = begun < 1 ? 1 : begun < lane->asked_count ? begun : lane->asked_count;
        set_origin(a, lane, asked, item);
        json_object_del(item, "begun");
        if (!tc_json_true(item, "unprovoked"))
            tc_json_set(item, "during", tc_json_text(a->plan->items[lane->asked[asked - 1]].question.text));
        add_finding(a, lane, item);
    }
    for (size_t i = 0; i < json_array_size(outcome->notes); i++) {
        json_t *item = json_array_get(outcome->notes, i);
        tc_probe_note(&lane->notes, "%s", json_string_value(item));
    }
    if (count > 0 && tc_answer_of(json_array_get(outcome->answers, count - 1)) <= TC_ANSWER_REFUSED &&
        json_array_size(outcome->findings) == 0 && !a->request->keeps_runs)
        tc_probe_remove_run(a->request->dir, lane->run);
}
