/* Turns what a gate knows about its findings into entries of its list, cases and files. */
#include "suite.h"

#include "proxy/base/shell.h"
#include "proxy/base/worlds.h"
#include "reports/findings/groups.h"
#include "reports/findings/logged.h"
#include "reports/result_read.h"

#include <stdio.h>

static struct tc_buf *begin_clause(struct tc_found *found)
{
    tc_buf_add(&found->status, found->status.len > 0 ? "; " : "");
    return &found->status;
}

static void add_command(const struct tc_gate *gate, const struct tc_tracked *tracked, const char *command,
                        struct tc_buf *out)
{
    char line[TC_SHELL_LINE_MAX];
    json_auto_t *words = tc_tracked_list_words(gate, tracked, command);
    tc_argv_write(words, line, sizeof line);
    tc_buf_add(out, line);
}

/* ---- a committed finding that has not appeared ---- */

/* Why trials that were made cannot show that it is fixed; NULL: they gave no verdict. */
static const char *find_obstacle(const struct tc_finding_rates *rates)
{
    if (rates->counts[TC_BUILD_OWN].passed > 0 && tc_rates_count_needed(rates) == 0)
        return rates->stated.runs > 0 ? "it is too rare to be called fixed" : "how often it repeats is unknown";
    return rates->counts[TC_BUILD_OWN].masked > 0 ? "its attack meets another finding" : NULL;
}

/* Says why it has the state that this returns. CI discards the mark of a fix, so the gate does not pass before it finds
 * the mark in the file. */
static enum tc_found_state explain_absence(const struct tc_gate *gate, const struct tc_tracked *tracked,
                                           struct tc_buf *why)
{
    const struct tc_finding_rates *rates = &tracked->rates;
    const json_t *file = tracked->file;
    const char *stop = tc_campaign_get_stop(gate->campaign), *gap = tc_campaign_get_lost(gate->campaign);
    const enum tc_found_state earlier = rates->is_fixed ? TC_FOUND_UNTESTED : tc_tracked_get_state(gate, tracked);
    const enum tc_found_state unsettled = rates->is_single ? TC_FOUND_INCONCLUSIVE : earlier;
    struct tc_error err = {0};
    if (!gap && tc_rates_needs_trial(rates, TC_BUILD_OWN))
        gap = stop ? stop : "no shard has made all its runs";
    if (!tc_json_true(file, "can_try")) {
        tc_buf_format(why, "not tried, because this gate has no %s runs",
                      tc_world_label(tc_json_string(file, "world")));
        return unsettled;
    }
    if (gap) {
        tc_buf_format(why, "not tried with enough seeds, because %s", gap);
        return TC_FOUND_INCONCLUSIVE;
    }
    if (!tc_rates_is_absent(rates)) {
        const char *obstacle = find_obstacle(rates);
        tc_buf_format(why, obstacle ? "not seen this time, but %s" : "its attack gives no verdict: %s",
                      obstacle ? obstacle : rates->doubt);
        return obstacle ? unsettled : TC_FOUND_INCONCLUSIVE;
    }
    tc_buf_format(why, "passes with %u of %u seeds", rates->counts[TC_BUILD_OWN].passed,
                  rates->counts[TC_BUILD_OWN].runs);
    if (tc_json_true(file, "is_edited")) {
        tc_buf_add(why, ", but its script has changed. If that still contains the attack, delete the line `scripts`");
        return rates->is_fixed ? unsettled : TC_FOUND_INCONCLUSIVE;
    }
    if (rates->is_fixed || !tc_json_true(file, "can_mark"))
        return TC_FOUND_FIXED;
    if (tc_finding_mark_fixed(tc_json_string(gate->spec, "library"), tc_json_string(file, "path"),
                              tc_json_string(gate->spec, "today"), &err) < 0)
        tc_buf_format(why, ", but could not be marked as fixed (%s). --accept does that", err.text);
    else
        tc_buf_add(why, ", so the gate has marked it as fixed. Commit the file, or it would excuse the bug's "
                        "return. In another checkout, --accept adds the mark");
    return TC_FOUND_UNMARKED;
}

static struct tc_found *add_absent(struct tc_gate *gate, const struct tc_tracked *tracked)
{
    const json_t *file = tracked->file;
    struct tc_found found = {.harm = tc_harm_of(tc_json_string(file, "harm")), .mixes = tc_tracked_get_needs(tracked)};
    tc_buf_add(&found.id, tc_json_string(file, "cause"));
    tc_buf_add(&found.headline, tc_json_string(file, "summary"));
    tc_buf_add(&found.name, tc_json_string(file, "name"));
    tc_buf_add(&found.file, tc_json_string(file, "path"));
    tc_buf_add(&found.directory, tc_json_string(file, "directory"));
    add_command(gate, tracked, "run", &found.repeat);
    found.state = explain_absence(gate, tracked, &found.status);
    if (found.state == TC_FOUND_INCONCLUSIVE)
        tc_buf_add(&found.check, "If the protocol has changed, adapt the attack in the file, or delete the file.");
    return tc_found_add(&gate->findings, &found);
}

/* ---- every finding ---- */

static void complete_entry(const struct tc_gate *gate, const struct tc_tracked *tracked, struct tc_found *found)
{
    const struct tc_finding_rates *rates = &tracked->rates;
    const json_t *file = tracked->file;
    if (rates->is_single && rates->is_committed && rates->is_seen)
        found->state = TC_FOUND_PRESENT;
    found->rate = tc_rates_get(rates, TC_BUILD_OWN);
    found->base_rate = tc_rates_get(rates, TC_BUILD_BASE);
    if (tc_json_has(gate->spec, "against") && tc_json_true(file, "can_try") &&
        (found->state == TC_FOUND_NEW || rates->counts[TC_BUILD_BASE].runs > 0))
        found->age = tc_rates_get_age(rates);
    const bool lacks_base = found->age == TC_AGE_UNDECIDED && found->base_rate.runs == 0;
    if (rates->doubt[0] && (lacks_base || (rates->is_committed && rates->is_seen && found->rate.runs == 0)))
        tc_buf_format(begin_clause(found), "%s gave no verdict: %s", lacks_base ? "the base build" : "its own attack",
                      rates->doubt);
    if (found->state == TC_FOUND_RETURNED)
        tc_buf_format(begin_clause(found), "it was fixed on %s", tc_json_string(file, "fixed"));
    else if (found->state == TC_FOUND_EXPIRED)
        tc_buf_format(begin_clause(found), "its last day was %s", tc_json_string(file, "expires"));
    else if (found->state == TC_FOUND_KNOWN && tc_json_has(file, "expires"))
        tc_buf_format(begin_clause(found), "until %s", tc_json_string(file, "expires"));
    if (tc_json_has(file, "owner") && found->state != TC_FOUND_FIXED)
        tc_buf_format(begin_clause(found), "owner %s", tc_json_string(file, "owner"));
    if (rates->is_seen && tc_found_fails(found))
        add_command(gate, tracked, "gate", &found->bisect);
}

/* The case of a committed file fails for another finding of its trials, too. NULL: a shard has nothing to say. */
static json_t *make_case(struct tc_gate *gate, const struct tc_tracked *tracked, const struct tc_found *found)
{
    static const enum tc_row_verdict verdicts[TC_FOUND_STATE_COUNT] = {[TC_FOUND_NEW] = TC_ROW_VIOLATED,
                                                                       [TC_FOUND_RETURNED] = TC_ROW_VIOLATED,
                                                                       [TC_FOUND_EXPIRED] = TC_ROW_VIOLATED,
                                                                       [TC_FOUND_PRESENT] = TC_ROW_VIOLATED,
                                                                       [TC_FOUND_INCONCLUSIVE] = TC_ROW_INCONCLUSIVE,
                                                                       [TC_FOUND_UNMARKED] = TC_ROW_INCONCLUSIVE,
                                                                       [TC_FOUND_KNOWN] = TC_ROW_KNOWN,
                                                                       [TC_FOUND_UNTESTED] = TC_ROW_UNTESTED,
                                                                       [TC_FOUND_WAIVED] = TC_ROW_KNOWN,
                                                                       [TC_FOUND_FIXED] = TC_ROW_PASSED};
    const json_t *file = tracked->file;
    const struct tc_found *other = tc_found_get(&gate->findings, tc_json_string(file, "failing"));
    const bool fails_for_other = other && !tracked->rates.is_single;
    const struct tc_found *decisive = fails_for_other ? other : found;
    if (!decisive)
        return NULL;
    const enum tc_row_verdict verdict = fails_for_other ? TC_ROW_VIOLATED : verdicts[found->state];
    const bool has_status = verdict != TC_ROW_VIOLATED && decisive->status.len > 0;
    json_t *run = tc_row_make_run(verdict, tc_buf_get(has_status ? &decisive->status : &decisive->headline));
    json_t *test = json_pack("{ss ss ss ss ss ss s[] s[]}", "name", tc_json_string(file, "case"), "scenario",
                             tc_json_string(file, "name"), "protocol", "", "world", tc_json_string(file, "world"),
                             "file", tc_json_string(file, "path"), "verdict", "passed", "remarks", "results");
    tc_json_share(run, file, "seed directory");
    tc_json_set(run, "seconds", json_real(tracked->rates.seconds));
    tc_json_set_text(run, "finding", tc_buf_get(&decisive->oracle));
    tc_json_set_text(run, "id", tc_buf_get(&decisive->id));
    tc_json_set_text(run, "repeat", tc_buf_get(&decisive->repeat));
    tc_row_add_run(test, run);
    if (verdict == TC_ROW_UNTESTED)
        tc_gate_omit(gate, test, test, "", tc_buf_get(&decisive->status));
    return test;
}

/* A merge may lack the run. Its entry then keeps the lines that are unusual by that run alone. */
static void quote_logs(const struct tc_gate *gate, struct tc_found *found)
{
    json_auto_t *result =
        found->directory.len > 0 ? tc_result_read(tc_buf_get(&found->directory), &(struct tc_error){0}) : NULL;
    if (result)
        tc_logged_set_from(gate->healthy, result, found);
}

void tc_gate_conclude_findings(struct tc_gate *gate, json_t *tests)
{
    for (struct tc_tracked *tracked = gate->tracked; tracked; tracked = tracked->later) {
        struct tc_found *found = tc_tracked_get_entry(gate, tracked);
        if (!tracked->rates.is_seen && !gate->campaign->is_partial)
            found = add_absent(gate, tracked);
        if (found)
            complete_entry(gate, tracked, found);
        if (tracked->rates.is_committed)
            json_array_append_new(tests, make_case(gate, tracked, found));
        else if (found)
            tc_tracked_write(gate, tracked);
        if (tc_json_has(tracked->file, "error"))
            tc_outcome_note(gate->result, "The file of the finding %s could not be written: %s",
                            tc_json_string(tracked->file, "name"), tc_json_string(tracked->file, "error"));
    }
    tc_found_sort(&gate->findings);
    tc_found_group(&gate->findings);
    for (uint32_t i = 0; i < gate->findings.count && tc_found_fails(&gate->findings.items[i]); i++)
        quote_logs(gate, &gate->findings.items[i]);
}

void tc_gate_offer(struct tc_gate *gate)
{
    char line[TC_SHELL_LINE_MAX];
    bool has_all = false;
    (void)snprintf(line, sizeof line, "%s", tc_json_string(gate->spec, "accept"));
    TC_JSON_EACH (omission, json_object_get(gate->result, "omissions"))
        has_all |= !tc_json_true(omission, "named") && !tc_json_has(omission, "finding");
    for (uint32_t i = 0; i < gate->findings.count; i++) {
        const struct tc_found *found = &gate->findings.items[i];
        const bool is_new = found->state == TC_FOUND_NEW && found->name.len > 0 && !tc_found_is_member(found);
        if (found->state == TC_FOUND_UNMARKED || (is_new && tc_harm_is_safety(found->harm)))
            tc_shell_option(line, sizeof line, "accept", tc_buf_get(&found->name));
        else
            has_all |= is_new;
    }
    if (has_all)
        tc_shell_option(line, sizeof line, "accept", "all");
    if (!tc_json_is(gate->spec, "accept", line) && !tc_json_true(gate->spec, "is_single"))
        tc_json_set_text(gate->result, "accept", line);
}
