/* Turns what a gate knows about its findings into entries of its list, cases and files. */
#include "findings.h"

#include "compare.h"
#include "reports/findings/logged.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- new findings ---- */

static void write_new(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_tracked *tracked)
{
    struct tc_error err = {0};
    const struct tc_rate rate = tc_tally_get_rate(&tracked->tallies[TC_BUILD_OWN]);
    tracked->file.shown = rate.shown;
    tracked->file.runs = rate.runs;
    if (tc_tracked_write(tracked, request->findings->dir, &err) == 0)
        return;
    tracked->can_try = false;
    tc_gate_note(result, "The file of the finding %s could not be written: %s", tracked->name, err.text);
}

void tc_gate_propose(const struct tc_gate_request *request, struct tc_gate_result *result)
{
    for (uint32_t i = 0; i < request->findings->count; i++) {
        struct tc_tracked *tracked = request->findings->items[i];
        struct tc_finding_file *file = &tracked->file;
        const struct tc_found *found = file->harm[0] ? NULL : tc_tracked_get_entry(tracked, result);
        if (!found)
            continue;
        snprintf(file->harm, sizeof file->harm, "%s", tc_harm_name(found->harm));
        snprintf(file->summary, sizeof file->summary, "%s", tc_buf_get(&found->headline));
        /* The line of the case, which the finding has already, has more of the suite's values. */
        if (tracked->script[0] == '\0' && !strstr(tc_buf_get(&found->repeat), "=" TC_SHELL_WITHHELD))
            tc_tracked_set_attack(tracked, tc_buf_get(&found->repeat), result);
        write_new(request, result, tracked);
    }
}

static void write_accept_command(const struct tc_gate_request *request, struct tc_gate_result *result)
{
    char line[TC_SHELL_LINE_MAX];
    bool has_all = false;
    snprintf(line, sizeof line, "%s", request->accept);
    for (size_t i = 0; i < json_array_size(result->omissions); i++) {
        const json_t *omission = json_array_get(result->omissions, i);
        has_all |= !tc_json_true(omission, "named") && !tc_json_has(omission, "finding");
    }
    for (uint32_t i = 0; i < result->findings.count; i++) {
        const struct tc_found *found = &result->findings.items[i];
        const bool is_new = found->state == TC_FOUND_NEW && found->name.len > 0;
        if (found->state == TC_FOUND_UNMARKED || (is_new && tc_harm_is_safety(found->harm)))
            tc_shell_option(line, sizeof line, "accept", tc_buf_get(&found->name));
        else
            has_all |= is_new;
    }
    if (has_all)
        tc_shell_option(line, sizeof line, "accept", "all");
    if (strcmp(line, request->accept) != 0)
        tc_buf_add(&result->accept, line);
}

/* ---- committed findings ---- */

static struct tc_buf *begin_clause(struct tc_found *found)
{
    tc_buf_add(&found->status, found->status.len > 0 ? "; " : "");
    return &found->status;
}

/* A pass on another cluster says nothing about the file's own. */
static bool needs_mark(const struct tc_gate_findings *findings, const struct tc_finding_file *file)
{
    return !file->fixed[0] && !findings->is_single &&
           (!findings->cluster || tc_gate_is_same_file(findings->cluster, file->cluster));
}

/* CI discards the mark, so the gate does not pass before it finds the mark in the file. */
static void mark_fixed(const struct tc_finding_file *file, struct tc_found *found)
{
    struct tc_error err = {0};
    found->state = TC_FOUND_UNMARKED;
    if (tc_gate_mark_fixed(file, &err) == 0)
        tc_buf_add(&found->status,
                   ", so the gate has marked it as fixed. Commit the file, or it would excuse the bug's "
                   "return. In another checkout, --accept adds the mark");
    else
        tc_buf_format(&found->status, ", but could not be marked as fixed (%s). --accept does that", err.text);
}

/* Sets the state of a finding that has not appeared, and says why. */
static void explain_absence(const struct tc_gate_request *request, const struct tc_gate_result *result,
                            const struct tc_tracked *tracked, struct tc_found *found)
{
    const struct tc_tally *own = &tracked->tallies[TC_BUILD_OWN];
    const struct tc_finding_file *file = &tracked->file;
    const bool is_absent = tc_tracked_is_absent(request->findings, tracked);
    if (is_absent && !tracked->is_edited) {
        found->state = TC_FOUND_FIXED;
        tc_buf_format(&found->status, "passes with %u of %u seeds", own->passed, own->runs);
        if (needs_mark(request->findings, file))
            mark_fixed(file, found);
        return;
    }
    found->state = file->fixed[0] ? TC_FOUND_UNTESTED : tc_tracked_get_state(tracked);
    if (is_absent) {
        found->state = file->fixed[0] ? TC_FOUND_UNTESTED : TC_FOUND_INCONCLUSIVE;
        tc_buf_format(&found->status,
                      "passes with %u of %u seeds, but its script has changed. If that still contains the attack, "
                      "delete the line `scripts`",
                      own->passed, own->runs);
    } else if (!tracked->can_try) {
        tc_buf_format(&found->status, "not tried, because this gate has no %s runs", file->world->label);
    } else if (tc_tracked_needs_trial(request, tracked, TC_BUILD_OWN)) {
        found->state = TC_FOUND_INCONCLUSIVE;
        tc_buf_format(&found->status, "not tried with enough seeds, because %s", result->missing);
    } else if (own->passed > 0 && tc_tracked_count_needed(request->findings, tracked) == 0) {
        tc_buf_format(&found->status, "not seen this time, but %s",
                      file->runs > 0 ? "too rare to be called fixed" : "how often it repeats is unknown");
    } else if (own->masked > 0) {
        tc_buf_add(&found->status, "not seen this time, because its attack meets another finding");
    } else {
        found->state = TC_FOUND_INCONCLUSIVE;
        tc_buf_format(&found->status, "its attack gives no verdict: %s", tracked->doubt);
    }
    if (request->findings->is_single)
        found->state = TC_FOUND_INCONCLUSIVE;
}

static struct tc_found *add_absent(const struct tc_gate_request *request, struct tc_gate_result *result,
                                   const struct tc_tracked *tracked)
{
    char line[TC_SHELL_LINE_MAX];
    struct tc_found found = {.harm = tc_harm_of(tracked->file.harm), .mixes = tc_tracked_get_needs(tracked)};
    tc_shell_line(line, sizeof line, "run", tracked->file.path);
    tc_gate_add_trial_options(request, tracked, line);
    tc_buf_add(&found.id, tracked->file.cause);
    tc_buf_add(&found.headline, tracked->file.summary);
    tc_buf_add(&found.name, tracked->name);
    tc_buf_add(&found.file, tracked->file.path);
    tc_buf_add(&found.directory, tracked->dir);
    tc_buf_add(&found.repeat, line);
    explain_absence(request, result, tracked, &found);
    if (found.state == TC_FOUND_INCONCLUSIVE)
        tc_buf_add(&found.check, "If the protocol has changed, adapt the attack in the file, or delete the file.");
    return tc_found_add(&result->findings, &found);
}

static void explain_dates(const struct tc_finding_file *file, struct tc_found *found)
{
    if (found->state == TC_FOUND_RETURNED)
        tc_buf_format(begin_clause(found), "it was fixed on %s", file->fixed);
    else if (found->state == TC_FOUND_EXPIRED)
        tc_buf_format(begin_clause(found), "its last day was %s", file->expires);
    else if (found->state == TC_FOUND_KNOWN && file->expires[0])
        tc_buf_format(begin_clause(found), "until %s", file->expires);
    if (file->owner[0] && found->state != TC_FOUND_FIXED)
        tc_buf_format(begin_clause(found), "owner %s", file->owner);
}

static enum tc_gate_verdict choose_verdict(const struct tc_found *found)
{
    if (found->state == TC_FOUND_INCONCLUSIVE || found->state == TC_FOUND_UNMARKED)
        return TC_GATE_INCONCLUSIVE;
    if (found->state == TC_FOUND_UNTESTED)
        return TC_GATE_UNTESTED;
    if (tc_found_fails(found))
        return TC_GATE_VIOLATED;
    return found->state == TC_FOUND_FIXED ? TC_GATE_PASSED : TC_GATE_KNOWN;
}

/* The case fails for another finding of its trials, too. */
static int add_case(const struct tc_gate_request *request, struct tc_gate_result *result,
                    const struct tc_tracked *tracked, const struct tc_found *found, struct tc_error *err)
{
    const struct tc_found *other = tc_found_get(&result->findings, tracked->failing);
    const bool fails_for_other = other && !request->findings->is_single;
    const struct tc_found *decisive = fails_for_other ? other : found;
    const enum tc_gate_verdict verdict = fails_for_other ? TC_GATE_VIOLATED : choose_verdict(found);
    struct tc_gate_case *c = &result->cases[result->case_count];
    *c = (struct tc_gate_case){.name = tracked->case_name,
                               .scenario = tracked->name,
                               .world = tracked->file.world->name,
                               .file = tracked->file.path,
                               .is_finding = true};
    if (verdict == TC_GATE_UNTESTED)
        tc_gate_omit(c, "", "%s", tc_buf_get(&found->status));
    const struct tc_buf *text =
        verdict == TC_GATE_VIOLATED || !found->status.len ? &decisive->headline : &found->status;
    const int status = tc_gate_add_finding(result, result->case_count++, verdict, tc_buf_get(&decisive->oracle),
                                           tc_buf_get(text), tracked->dir, err);
    if (status < 0)
        return status;
    struct tc_gate_run *run = &result->runs[result->run_count - 1];
    run->seed = tracked->file.seed;
    run->seconds = tracked->seconds;
    run->exit_code = -1;
    run->harm = decisive->harm;
    tc_gate_set_text(&run->id, tc_buf_get(&decisive->id));
    tc_gate_set_text(&run->repeat, tc_buf_get(&decisive->repeat));
    return 0;
}

/* ---- all ---- */

static void complete_entry(const struct tc_gate_request *request, const struct tc_tracked *tracked,
                           struct tc_found *found)
{
    char line[TC_SHELL_LINE_MAX];
    if (request->findings->is_single && tracked->is_committed && tracked->is_seen)
        found->state = TC_FOUND_PRESENT;
    found->rate = tc_tally_get_rate(&tracked->tallies[TC_BUILD_OWN]);
    found->base_rate = tc_tally_get_rate(&tracked->tallies[TC_BUILD_BASE]);
    if (request->against && tracked->can_try &&
        (found->state == TC_FOUND_NEW || tracked->tallies[TC_BUILD_BASE].runs > 0))
        found->age = tc_tracked_get_age(tracked);
    if (found->age == TC_AGE_UNDECIDED && found->base_rate.runs == 0 && tracked->doubt[0])
        tc_buf_format(begin_clause(found), "the base build gave no verdict: %s", tracked->doubt);
    else if (tracked->is_committed && tracked->is_seen && found->rate.runs == 0 && tracked->doubt[0])
        tc_buf_format(begin_clause(found), "its own attack gave no verdict: %s", tracked->doubt);
    explain_dates(&tracked->file, found);
    tc_shell_line(line, sizeof line, "gate", tracked->file.path);
    tc_gate_add_trial_options(request, tracked, line);
    if (tracked->is_seen && tc_found_fails(found))
        tc_buf_add(&found->bisect, line);
}

int tc_gate_conclude(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    const struct tc_gate_findings *findings = request->findings;
    struct tc_gate_case *cases = realloc(result->cases, (result->case_count + findings->count + 1) * sizeof *cases);
    if (!cases)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    result->cases = cases;
    tc_gate_propose(request, result);
    /* A new file may copy its script from a committed one, so it is written before that one is marked. */
    for (uint32_t i = 0; i < findings->count; i++)
        if (!findings->items[i]->is_committed && findings->items[i]->file.harm[0])
            write_new(request, result, findings->items[i]);
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < findings->count; i++) {
        struct tc_tracked *tracked = findings->items[i];
        struct tc_found *found =
            tracked->is_seen ? tc_tracked_get_entry(tracked, result) : add_absent(request, result, tracked);
        if (!found)
            continue;
        complete_entry(request, tracked, found);
        if (tracked->is_committed)
            status = add_case(request, result, tracked, found, err);
    }
    tc_found_sort(&result->findings);
    for (uint32_t i = 0; i < result->findings.count && tc_found_fails(&result->findings.items[i]); i++)
        tc_logged_set(findings->healthy, &result->findings.items[i]);
    if (status == 0)
        status = tc_gate_judge_omissions(request, result, err);
    if (!findings->is_single)
        write_accept_command(request, result);
    if (status == 0 && result->findings.is_incomplete)
        status = tc_error_set(err, TC_ELIMIT, "the gate could not list all findings; it keeps %d", TC_FOUND_MAX);
    return status;
}
