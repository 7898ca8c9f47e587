/* Reads what a run found, and takes out what is known or in quarantine. */
#include "findings.h"

#include "proxy/commands/gate/probe_verdict.h"
#include "reports/findings/logged.h"
#include "reports/json.h"
#include "reports/out.h"
#include "reports/result_read.h"
#include "reports/steps.h"
#include "reports/virtual.h"

#include <stdio.h>
#include <string.h>

/* The findings of a run that count, and one that does not. */
struct findings {
    const struct tc_gate_request *request;
    const char *name; /* of the case */
    const json_t *result;
    const struct tc_found_list *list;              /* with their states, sorted */
    const struct tc_found *failing, *excused;      /* the first of the list, if it fails or is known; else NULL */
    const json_t *oracle, *threshold;              /* the first that count; NULL: none */
    const struct tc_quarantine_entry *quarantined; /* of the first threshold that does not count */
};

static bool has_outcome(const json_t *claim, const char *outcome)
{
    return tc_json_is(claim, "outcome", outcome);
}

/* Whether other runs of a walk settle the claim: later ones take its rest, and earlier ones have told its lies. */
static bool is_about_walk(const json_t *result, const json_t *claim)
{
    return tc_json_is(claim, "name", "walk") ||
           (tc_json_is(claim, "name", "premise") && tc_json_true(json_object_get(result, "experiments"), "no_lies"));
}

/* Whether the claim is open or broken, and counts. */
static bool is_unmet(const json_t *claim)
{
    return !has_outcome(claim, "shown") && !tc_json_true(claim, "waived");
}

static bool is_breach(const struct findings *f, const json_t *oracle)
{
    const char *status = tc_json_string(oracle, "status");
    return !tc_json_true(f->result, "as_expected") &&
           (strcmp(status, "violated") == 0 || (tc_json_beyond(f->result) && strcmp(status, "expected") == 0));
}

/* Whether the threshold is in quarantine. The first one is remembered. */
static bool is_held(struct findings *f, const char *finding)
{
    const struct tc_quarantine_entry *entry = tc_gate_use_quarantine(f->request->quarantine, f->name, finding);
    if (entry && !f->quarantined)
        f->quarantined = entry;
    return entry != NULL;
}

/* The list leaves out what only follows from its findings. That is excused with them. */
static bool is_excused(const struct findings *f, const char *oracle)
{
    for (uint32_t i = 0; i < f->list->count; i++) {
        const struct tc_found *found = &f->list->items[i];
        if (found->state != TC_FOUND_WAIVED && strcmp(tc_buf_get(&found->oracle), oracle) == 0)
            return !tc_found_fails(found); /* those that fail come first */
    }
    return f->excused != NULL;
}

/* Prefers the oracle that decided the run's verdict, so that the gate names the same one as the run's page. */
static void find_breaches(struct findings *f)
{
    const char *deciding = tc_json_string(json_object_get(f->result, "first"), "oracle");
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(f->result, "oracles"), i, item)
    {
        const char *name = tc_json_string(item, "name");
        if (is_breach(f, item) && !is_excused(f, name) && (!f->oracle || strcmp(name, deciding) == 0))
            f->oracle = item;
    }
    json_array_foreach(json_object_get(f->result, "thresholds"), i, item)
    {
        if (tc_json_is_missed(item) && !is_held(f, tc_json_string(item, "metric")) && !f->threshold)
            f->threshold = item;
    }
}

static void describe_breach(const struct findings *f, struct tc_gate_run *run)
{
    /* The finding that decided the verdict, unless that one is known. */
    const json_t *first = json_object_get(f->result, "first");
    const json_t *oracle = f->oracle;
    if (!tc_json_is(first, "oracle", tc_json_string(oracle, "name")))
        first = json_array_get(json_object_get(oracle, "findings"), 0);
    const char *text = tc_json_string(first, "text");
    run->verdict = TC_GATE_VIOLATED;
    tc_gate_set_text(&run->finding, tc_json_string(oracle, "name"));
    tc_gate_set_text(&run->text, *text ? text : tc_json_string(oracle, "reason"));
    tc_gate_set_text(&run->because, tc_json_string(first, "because"));
    tc_gate_set_text(&run->evidence, tc_json_string(first, "file"));
    tc_gate_set_text(&run->first_bad, tc_json_string(json_object_get(f->result, "first_bad_decision"), "text"));
}

static void describe_threshold(const struct findings *f, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "%s expected, %s ", tc_json_string(f->threshold, "condition"),
                  tc_json_threshold_verb(f->threshold));
    tc_json_threshold_value(f->threshold, &text);
    run->verdict = TC_GATE_THRESHOLD;
    tc_gate_set_text(&run->finding, tc_json_string(f->threshold, "metric"));
    tc_gate_set_text(&run->text, tc_buf_get(&text));
}

const json_t *tc_gate_find_open_claim(const json_t *result)
{
    const json_t *claims = json_object_get(result, "claims");
    for (size_t i = 0; i < json_array_size(claims); i++) {
        const json_t *claim = json_array_get(claims, i);
        if (is_unmet(claim) && has_outcome(claim, "open") && !is_about_walk(result, claim))
            return claim;
    }
    return NULL;
}

static void describe_quarantined(const struct tc_quarantine_entry *entry, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "in quarantine until %s, owner %s%s%s", entry->expires, entry->owner,
                  entry->reason[0] ? ": " : "", entry->reason);
    run->verdict = TC_GATE_QUARANTINED;
    tc_gate_set_text(&run->finding, entry->finding);
    tc_gate_set_text(&run->text, tc_buf_get(&text));
}

static void describe_known(const struct tc_found *found, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_format(&text, "the known finding %s: %s", tc_buf_get(&found->file), tc_buf_get(&found->headline));
    run->verdict = TC_GATE_KNOWN;
    tc_gate_set_text(&run->finding, tc_buf_get(&found->oracle));
    tc_gate_set_text(&run->text, tc_buf_get(&text));
}

enum tc_gate_verdict tc_gate_verdict_of_exit(int exit_code)
{
    static const enum tc_gate_verdict verdicts[] = {TC_GATE_PASSED, TC_GATE_VIOLATED, TC_GATE_THRESHOLD,
                                                    TC_GATE_INCONCLUSIVE};
    if (exit_code >= 0 && exit_code <= 3)
        return verdicts[exit_code];
    return exit_code == 130 ? TC_GATE_NOT_RUN : TC_GATE_ERROR;
}

/* The verdict of a run without a finding that fails it: by its exit code. */
static void judge_exit(const char *text, struct tc_gate_run *run)
{
    run->verdict = tc_gate_verdict_of_exit(run->exit_code);
    if (run->verdict != TC_GATE_PASSED && !run->text)
        tc_gate_set_text(&run->text, text);
}

/* Whether an open claim says that the attack's situation did not arise. A c:must that waited in vain may be due to a
 * bug, which a pass with another seed would hide. So may a wait in c:await. */
static bool is_about_situation(const json_t *result, const json_t *claim)
{
    const json_t *step = tc_steps_is_claim(claim) ? tc_steps_find_decisive(result) : NULL;
    return step ? !tc_json_is(step, "verb", "must") : tc_json_is(claim, "name", "premise");
}

/* Another seed can help only an attack that found no opening. Evidence of an attack is open as long as its premise is.
 * With `is_known`, known findings explain the broken claims. */
static bool has_only_missed_situation(const json_t *result, bool is_known)
{
    bool is_missed = false;
    const json_t *claims = json_object_get(result, "claims");
    for (size_t i = 0; i < json_array_size(claims); i++) {
        const json_t *claim = json_array_get(claims, i);
        const char *name = tc_json_string(claim, "name");
        if (!is_unmet(claim) || strcmp(name, "evidence") == 0 || (is_known && !has_outcome(claim, "open")))
            continue;
        if (!is_about_situation(result, claim) || !has_outcome(claim, "open"))
            return false;
        is_missed = true;
    }
    return is_missed;
}

static void read_claims(const json_t *result, struct tc_gate_run *run)
{
    run->claims = json_incref(json_object_get(result, "claims"));
    run->can_repeat = has_only_missed_situation(result, false);
    for (size_t i = 0; i < json_array_size(run->claims); i++) {
        const json_t *item = json_array_get(run->claims, i);
        const char *name = tc_json_string(item, "name");
        const bool is_open = has_outcome(item, "open");
        const char *kind = tc_json_true(item, "waived") ? (is_open ? TC_GATE_WAIVED : TC_GATE_SET_ASIDE)
                           : is_open                    ? TC_GATE_OPEN
                                                        : TC_GATE_BROKEN;
        if (!has_outcome(item, "shown") && !is_about_walk(result, item))
            tc_gate_remark(&run->remarks, kind, name, "%s: %s", name, tc_json_string(item, "text"));
    }
    const json_t *notes = json_object_get(result, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const json_t *item = json_array_get(notes, i);
        /* The note on a virtual run's speed differs in every run, and would bury the other remarks. */
        if (json_is_string(item) && tc_json_note_kind(result, i) != TC_NOTE_VIRTUAL_TIME)
            tc_gate_remark(&run->remarks, TC_GATE_NOTE, NULL, "%s", json_string_value(item));
    }
}

/* The warnings about the script, and the step that gave the run its verdict. */
static void read_script(const json_t *result, struct tc_gate_run *run)
{
    struct tc_buf text = {0};
    for (size_t i = 0; tc_unexecuted_describe(result, i, &text); i++) {
        tc_gate_remark(&run->remarks, TC_GATE_WARNING, NULL, "%s", tc_buf_get(&text));
        tc_buf_free(&text);
    }
    const bool has_failed = run->verdict == TC_GATE_VIOLATED && tc_steps_read_finding(json_object_get(result, "first"));
    if (run->verdict != TC_GATE_INCONCLUSIVE && !has_failed)
        return;
    run->step = tc_steps_locate(result);
    tc_step_describe_match(tc_steps_find_decisive(result), "nearest", &text);
    tc_gate_set_text(&run->nearest, tc_buf_get(&text));
    tc_buf_free(&text);
}

static void read_events(const json_t *result, struct tc_gate_run *run)
{
    static struct tc_virtual record;
    TC_AUTO(tc_buf) events = {0};
    tc_virtual_read(json_object_get(result, "virtual"), &record);
    tc_virtual_describe_events(&record, &events);
    if (record.event_count > 0)
        tc_gate_remark(&run->remarks, TC_GATE_UNSTEADY, NULL, "seed 0x%08llx: %s", (unsigned long long)run->seed,
                       tc_buf_get(&events));
}

static void count_oracles(const json_t *result, struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) names = {0};
    const json_t *oracles = json_object_get(result, "oracles");
    for (size_t i = 0; i < json_array_size(oracles); i++) {
        const json_t *oracle = json_array_get(oracles, i);
        const char *status = tc_json_string(oracle, "status");
        run->oracles++;
        if (strcmp(status, "not judged") == 0 || strcmp(status, "inconclusive") == 0)
            tc_buf_format(&names, "%s%s", names.len > 0 ? ", " : "", tc_json_string(oracle, "name"));
        else
            run->judged++;
    }
    tc_gate_set_text(&run->unjudged, tc_buf_get(&names));
}

/* What limits a pass. The gate's summary shows the names of these remarks. */
static void remark_gaps(const json_t *result, struct tc_gate_run *run)
{
    const json_t *oracles = json_object_get(result, "oracles");
    for (size_t i = 0; i < json_array_size(oracles); i++) {
        const json_t *oracle = json_array_get(oracles, i);
        const char *name = tc_json_string(oracle, "name"), *off = tc_json_string(oracle, "rules_off");
        char rules[512];
        snprintf(rules, sizeof rules, "the rules that the protocol file turns off (%s)", off);
        if (*off)
            tc_gate_remark(&run->remarks, TC_GATE_GAP, rules, "%s", rules);
        if (strcmp(name, "agreement") == 0 && tc_json_is(oracle, "status", "not judged"))
            tc_gate_remark(&run->remarks, TC_GATE_GAP, name, "%s: %s", name, tc_json_string(oracle, "reason"));
    }
}

/* A gate lacks some options of a run, and does not pass on what a run prints about its error. */
static void summarise_run(const json_t *result, struct tc_summary *s)
{
    tc_summary_of_run(s, result);
    if (strstr(tc_buf_get(&s->check), "--during") || strstr(tc_buf_get(&s->check), "--after"))
        tc_buf_add(&s->check, " In a suite, `phases` takes the place of --during and --after.");
    if (s->outcome == TC_SUMMARY_ERROR && s->check.len == 0)
        tc_buf_add(&s->check, "Repeat the run to see the whole error message, or read the logs in the run's report.");
}

/* What a walk through crash points or fields has left. */
static void read_walk(const json_t *json, struct tc_gate_case *what, struct tc_gate_run *run)
{
    const json_t *untried = json_object_get(json, "untried");
    run->rest = json_incref(json_object_get(json, "rest"));
    run->variants = json_incref(json_object_get(json, "variants"));
    run->skipped = json_incref(json_object_get(json, "skipped"));
    run->experiments = json_incref(json_object_get(json, "experiments"));
    if (untried)
        tc_gate_omit(what, TC_GATE_REST, "the last %zu steps were left, because %s",
                     json_array_size(json_object_get(untried, "names")), tc_json_string(untried, "reason"));
}

/* Whether the run has not come to what it is for: its attack's premise, steps and checks. A run without an attack must
 * reach its end. The claims of the oracles are open after any early end. */
static bool lacks_own_check(const json_t *result)
{
    static const char of_oracles[] = "safety,progress,replicas,clients,evidence";
    const json_t *claims = json_object_get(result, "claims");
    for (size_t i = 0; i < json_array_size(claims); i++) {
        const json_t *claim = json_array_get(claims, i);
        if (is_unmet(claim) && has_outcome(claim, "open") && !tc_list_has(of_oracles, tc_json_string(claim, "name")))
            return true;
    }
    return !*tc_json_string(result, "attack");
}

/* Judges a run apart from its known findings, the thresholds in quarantine, and the rest of its walk. Claims that a
 * known finding has left open are a matter of tc_gate_judge_omissions. */
static void judge_rest(const struct findings *f, struct tc_gate_run *run)
{
    struct tc_buf text = {0};
    const json_t *claim = tc_gate_find_open_claim(f->result);
    run->verdict = TC_GATE_PASSED;
    if (f->excused && (run->rest || tc_found_get_ending(f->list)))
        return;
    if (!claim) {
        if (f->quarantined)
            describe_quarantined(f->quarantined, run);
        return;
    }
    run->verdict = TC_GATE_INCONCLUSIVE;
    run->can_repeat = has_only_missed_situation(f->result, true);
    tc_buf_format(&text, "apart from %s, the claim %s is open: %s",
                  f->excused ? "its known findings" : "its quarantine", tc_json_string(claim, "name"),
                  tc_json_string(claim, "text"));
    tc_gate_set_text(&run->text, tc_buf_get(&text));
    tc_buf_free(&text);
}

/* Whether only the rest of its walk keeps the run from passing. */
static bool has_only_rest(const json_t *json, const struct tc_gate_run *run)
{
    const bool is_part = run->rest || tc_json_has(json, "untried") || tc_json_true(run->experiments, "no_lies");
    return run->exit_code == 3 && is_part && !tc_gate_find_open_claim(json);
}

static void read_run(struct findings *f, struct tc_gate_case *what, struct tc_gate_run *run)
{
    const json_t *json = f->result;
    const char *repeat = json_string_value(json_array_get(json_object_get(json, "repeat"), 0));
    const bool has_ended_early = tc_found_get_ending(f->list);
    if (repeat && !strstr(repeat, "=" TC_SHELL_WITHHELD)) /* else the gate's own line has more of the suite's values */
        tc_gate_set_text(&run->repeat, repeat);
    read_claims(json, run);
    read_events(json, run);
    count_oracles(json, run);
    read_walk(json, what, run);
    if (run->exit_code != 0)
        find_breaches(f);
    else if (!json_is_object(json_object_get(json, "first")))
        remark_gaps(json, run);
    run->lacks_own_check = has_ended_early && (f->threshold || (!run->rest && lacks_own_check(json)));
    if (f->excused && has_ended_early)
        f->threshold = NULL;
    if (f->oracle || (!f->quarantined && !f->excused)) /* else its summary may lead with what does not count */
        summarise_run(json, &run->summary);
    if (f->oracle)
        describe_breach(f, run);
    else if (f->threshold)
        describe_threshold(f, run);
    else if (((f->excused || f->quarantined) && run->exit_code <= 2) || has_only_rest(json, run))
        judge_rest(f, run);
    else
        judge_exit(tc_json_string(json, "sentence"), run);
    read_script(json, run);
    if (run->exit_code == 0 && f->list->count == 0 && !run->is_other)
        tc_logged_add_healthy(f->request->findings->healthy, json);
}

static void read_probe(const struct findings *f, struct tc_gate_result *result, struct tc_gate_run *run)
{
    json_auto_t *rest = f->excused && run->exit_code == 1 ? tc_probe_without_findings(f->result) : NULL;
    const json_t *json = rest ? rest : f->result;
    result->questions += (uint32_t)json_array_size(json_object_get(f->result, "questions"));
    result->questions_skipped += (uint32_t)tc_probe_count(f->result, TC_ANSWER_SKIPPED);
    if (rest)
        run->exit_code = (int)tc_json_integer(rest, "exit");
    run->exit_code = tc_gate_read_questions(json, &result->cases[run->at], run);
    judge_exit(tc_json_string(json, run->exit_code > 3 && *tc_json_string(json, "error") ? "error" : "sentence"), run);
    if (run->exit_code == 77)
        run->verdict = TC_GATE_SKIPPED;
}

/* A finding that fails outweighs an error or an interrupt. One that is excused only qualifies a pass. */
static void weigh_findings(const struct findings *f, struct tc_gate_run *run)
{
    const struct tc_found *first = f->failing ? f->failing : f->excused;
    if (!first)
        return;
    if (f->failing && run->verdict != TC_GATE_VIOLATED) {
        run->verdict = TC_GATE_VIOLATED;
        tc_gate_set_text(&run->text, tc_buf_get(&first->headline));
    } else if (run->verdict == TC_GATE_PASSED) {
        describe_known(first, run);
    }
    /* A script's own broken step is the check that it set out to make. */
    const struct tc_found *ending = tc_found_get_ending(f->list);
    if (ending && strncmp(tc_buf_get(&ending->id), TC_FOUND_STEP, strlen(TC_FOUND_STEP)) != 0)
        tc_gate_set_text(&run->ended_by, tc_buf_get(&ending->name));
    if (f->failing || !tc_gate_fails(run->verdict)) {
        tc_gate_set_text(&run->id, tc_buf_get(&first->id));
        run->harm = first->harm;
    }
}

/* Without a result there is no pass, whatever the exit code. */
static void judge_without_result(const char *why, const struct tc_gate_case *what, struct tc_gate_run *run)
{
    judge_exit("", run);
    if (run->exit_code <= 3)
        run->verdict = TC_GATE_ERROR;
    if (run->exit_code == 77 && tc_world_of(what->world)->has_machines)
        run->verdict = TC_GATE_SKIPPED;
    tc_gate_set_text(&run->text, why);
    if (run->dir)
        tc_out_forget_directory(run->dir);
    tc_gate_set_text(&run->dir, NULL);
}

void tc_gate_read_outcome(const struct tc_gate_request *request, const char *last_line, struct tc_gate_result *result,
                          uint32_t at)
{
    struct tc_error err = {0};
    struct tc_gate_run *run = &result->runs[at];
    struct tc_gate_case *what = &result->cases[run->at];
    json_t *json = run->dir ? tc_result_read(run->dir, &err) : NULL;
    if (!json) {
        judge_without_result(*last_line ? last_line : err.text, what, run);
        return;
    }
    run->names = json_incref(tc_names_of(json));
    if (*tc_json_string(json, "protocol"))
        snprintf(what->protocol, sizeof what->protocol, "%s", tc_json_string(json, "protocol"));
    struct tc_found_list list = {0};
    struct findings f = {.request = request, .name = what->name, .result = json, .list = &list};
    if (!run->is_other)
        tc_gate_read_findings(json, run->dir, &list);
    tc_gate_classify(request, result, run, &list);
    if (list.count > 0 && tc_found_fails(list.items))
        f.failing = list.items;
    else if (list.count > 0 && list.items->state == TC_FOUND_KNOWN)
        f.excused = list.items;
    if (tc_probe_is_result(json)) {
        read_probe(&f, result, run);
    } else if (!request->cases[run->at].is_hunt) {
        read_run(&f, what, run);
    } else if (!tc_gate_read_hunt(&list, what, run)) {
        run->verdict = TC_GATE_ERROR;
        tc_gate_set_text(&run->text, last_line);
    }
    weigh_findings(&f, run);
    tc_gate_keep_findings(result, &list);
    json_decref(json);
}
