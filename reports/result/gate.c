/* What is particular to a gate: its summary has the list of findings, each other failure once, and what the verdict
 * leaves out. Beside the keys in result.h, it reads these. An empty text is left out.
 *
 *   findings, verdict   as tc_found_write makes them, sorted; a word of enum tc_row_verdict, or "interrupted"
 *   accept              the command line that writes what is new into the user's files
 *   questions_total, questions_skipped   of all probes
 *   cases               the worst first. Each has `name`, `verdict`, `protocol`, `world`, `file` (of its scenario),
 *                       `need` (why it is not tested), `provided` (which of turncoat's own replicas it has), `remarks`
 *                       and `results`. The name of a case that runs a finding's file begins with TC_FOUND_CASE.
 *   cases[].results     its runs. Each has `verdict`, `seed`, `seconds`, `directory` and `repeat`, and may have
 *                       `repeated` (a later run has replaced it), `other` (it is of the base build), `id`, `finding`
 *                       (an oracle or metric), `text`, `because`, `first_bad`, `nearest`, `file` (of evidence), `step`,
 *                       `map` and `map_line` (of a change), `replica_names`, and what tc_result_store_summary adds. */
#include "view.h"

#include <string.h>

#define NAMES_SHOWN  4u
#define FAILED_SHOWN 50u  /* cases that the page has in full; its table has the others, too */
#define LINE_COLUMNS 105u /* of a list of names on a terminal */

/* The texts for a run that has no summary of its own. */
static const struct {
    const char *headline, *check;
} plain_texts[TC_ROW_VERDICTS] = {
    [TC_ROW_SKIPPED] = {"this machine cannot run a case",
                        "Run the gate on a machine that allows virtual time, or add --world live."},
    [TC_ROW_INCONCLUSIVE] = {"a case ended without a verdict", ""},
    [TC_ROW_NOT_RUN] = {"the gate ended before all cases had run",
                        "Run the gate again. If it ran out of time, raise --budget or shorten the suite."},
    [TC_ROW_THRESHOLD] = {"the cluster performed worse than the suite allows",
                          "Compare the figures in the report with those of the last build that passed."},
    [TC_ROW_ERROR] = {"turncoat could not complete a case", ""},
    [TC_ROW_VIOLATED] = {"the replicas violated a property of the protocol", ""},
};

static void list_findings(const json_t *result, const char *dir, struct tc_found_list *list)
{
    tc_found_read(json_object_get(result, "findings"), list);
}

static bool is_of_finding(const json_t *c)
{
    return strncmp(tc_json_string(c, "name"), TC_FOUND_CASE, strlen(TC_FOUND_CASE)) == 0;
}

/* The set of the names of the cases with this verdict. Released by the caller. */
static json_t *list_names(const json_t *cases, enum tc_row_verdict verdict, bool with_findings)
{
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *c = json_array_get(cases, i);
        if (tc_row_verdict(c) == verdict && (with_findings || !is_of_finding(c)))
            tc_set_add(names, tc_json_string(c, "name"), NULL);
    }
    return names;
}

/* Each name is quoted, since many are ordinary words. */
static void add_names(json_t *names, struct tc_buf *out)
{
    tc_set_add_keys(names, NAMES_SHOWN - (json_object_size(names) > NAMES_SHOWN), true, out);
}

/* Adds an entry about these cases, if there are any, and releases the set. */
static void add_cases(const char *before, json_t *names, const char *after, struct tc_buf *out)
{
    if (json_object_size(names) > 0) {
        tc_buf_format(tc_summary_entry(out), "%sthe case%s ", before, json_object_size(names) == 1 ? "" : "s");
        add_names(names, out);
        tc_buf_add(out, after);
    }
    json_decref(names);
}

/* ---- failures that are no listed findings ---- */

static int rank_run(const json_t *run)
{
    return tc_row_is_change(run) ? TC_ROW_VERDICTS : (int)tc_row_verdict(run);
}

/* The worst run of the case that the list does not fully explain, such as one with an error or a change; or NULL. */
static const json_t *find_unlisted(const struct tc_summary *s, const json_t *c)
{
    const json_t *runs = json_object_get(c, "results"), *worst = NULL;
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const bool is_explained = tc_row_is_listed(&s->findings, run) && !tc_row_is_change(run);
        if (tc_row_fails(run) && !is_explained && (!worst || rank_run(run) > rank_run(worst)))
            worst = run;
    }
    return json_array_size(runs) == 0 && tc_row_fails(c) ? c : worst;
}

static const char *get_headline(const json_t *run)
{
    const json_t *own = tc_row_summary(run);
    return own ? tc_json_string(own, "headline") : plain_texts[tc_row_verdict(run)].headline;
}

/* The set of the reasons for such failures, each with its cases. Released by the caller. */
static json_t *group_cases(const struct tc_summary *s, const json_t *cases)
{
    json_t *groups = json_object();
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *run = find_unlisted(s, json_array_get(cases, i));
        TC_AUTO(tc_buf) key = {0};
        if (!run)
            continue;
        const char *reason = tc_row_verdict(run) == TC_ROW_ERROR ? tc_json_string(run, "text") : get_headline(run);
        tc_buf_format(&key, "%s %s %s", tc_json_string(run, "verdict"), tc_json_string(run, "finding"),
                      tc_row_is_change(run) ? tc_json_string(run, "changed") : reason);
        tc_set_add(groups, tc_buf_get(&key), json_array_get(cases, i));
    }
    return groups;
}

static void add_worst(struct tc_summary *s, const json_t *run, const char *name, json_t *names)
{
    const json_t *own = tc_row_summary(run);
    const char *happened = own ? tc_json_string(own, "happened") : tc_json_string(run, "text");
    tc_names_apply(tc_names_of(run), get_headline(run), &s->headline);
    tc_buf_format(&s->happened, "In the case \"%s\"", name);
    json_object_del(names, name);
    if (json_object_size(names) > 0) {
        tc_buf_add(&s->happened, " (and likewise in ");
        add_names(names, &s->happened);
        tc_buf_add(&s->happened, ")");
    }
    if (!own && tc_json_has(run, "finding") && !tc_json_is(run, "finding", name))
        tc_buf_format(&s->happened, ", %s", tc_json_string(run, "finding"));
    tc_buf_add(&s->happened, *happened ? ": " : ".");
    tc_names_apply(tc_names_of(run), happened, &s->happened);
    if (tc_json_has(run, "map") && !*happened && json_object_size(names) == 0)
        tc_buf_free(&s->happened); /* the map's name says which case it is */
    tc_buf_add(&s->nearest, tc_json_string(own, "nearest"));
    tc_buf_add(&s->means, tc_json_string(own, "means"));
    tc_buf_add(&s->check, own ? tc_json_string(own, "check") : plain_texts[tc_row_verdict(run)].check);
    if (tc_row_verdict(run) != TC_ROW_NOT_RUN)
        tc_buf_add(&s->repeat, tc_json_string(run, "repeat"));
}

static void add_further(struct tc_summary *s, const json_t *run, json_t *names)
{
    const enum tc_summary_outcome outcome = tc_row_outcome(run);
    const bool fits_label = outcome == (s->outcome == TC_SUMMARY_INCONCLUSIVE ? s->outcome : TC_SUMMARY_FAILED);
    const bool has_only_text = !tc_row_summary(run) && tc_json_has(run, "text");
    struct tc_buf *out = tc_summary_entry(fits_label ? &s->also : &s->notes);
    add_names(names, out);
    if (!fits_label)
        tc_buf_format(out, " (%s)", tc_summary_word(outcome));
    tc_buf_add(out, ": ");
    tc_names_apply(tc_names_of(run), has_only_text ? tc_json_string(run, "text") : get_headline(run), out);
}

/* Below the list of findings, a change needs its headline only if it has no row there. */
static void add_change(struct tc_summary *s, const json_t *run, bool is_told)
{
    for (uint32_t i = 0; i < s->findings.count; i++)
        is_told |= tc_found_is_change(&s->findings.items[i]);
    if (!is_told)
        tc_buf_format(&s->changed, "%s. ", get_headline(run));
    tc_buf_add(&s->changed, tc_json_string(run, "changed"));
    tc_buf_add(&s->intended, tc_json_string(run, "update"));
}

static void add_group(struct tc_summary *s, const json_t *cases)
{
    const json_t *first = json_array_get(cases, 0), *run = find_unlisted(s, first);
    const bool leads = s->headline.len == 0;
    json_auto_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cases); i++)
        tc_set_add(names, tc_json_string(json_array_get(cases, i), "name"), NULL);
    if (leads && (s->outcome != TC_SUMMARY_INTERRUPTED || tc_row_outcome(run) == TC_SUMMARY_FAILED))
        s->outcome = tc_row_outcome(run);
    if (leads)
        add_worst(s, run, tc_json_string(first, "name"), names);
    if (tc_row_is_change(run) && s->changed.len == 0)
        add_change(s, run, leads);
    else if (!leads)
        add_further(s, run, names);
}

/* Copies one of the texts of the worst run's own summary. */
static void add_worst_text(const json_t *result, const struct tc_summary *s, const char *key, struct tc_buf *out)
{
    const json_t *run = tc_row_decisive(result, json_array_get(json_object_get(result, "cases"), 0));
    if (tc_json_has(tc_row_summary(run), key) && tc_row_outcome(run) == s->outcome)
        tc_names_apply(tc_names_of(run), tc_json_string(tc_row_summary(run), key), tc_summary_entry(out));
}

/* The headline counts the findings, unless none of them was seen and something else fails the gate. */
static void add_failures(struct tc_summary *s, const json_t *result)
{
    json_auto_t *groups = group_cases(s, json_object_get(result, "cases"));
    s->is_count = tc_found_gravest(&s->findings) || json_object_size(groups) == 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    if (tc_found_gravest(&s->findings))
        s->outcome = TC_SUMMARY_FAILED;
    for (void *at = json_object_iter(groups); at; at = json_object_iter_next(groups, at))
        add_group(s, json_object_iter_value(at));
    add_worst_text(result, s, "also", &s->also);
}

/* ---- a pass, and what any verdict leaves out ---- */

/* The set of one member of the cases' remarks of this kind, each with the names of its cases. Released by the caller.
 */
static json_t *collect_remarks(const json_t *cases, const char *kind, const char *key)
{
    json_t *set = json_object();
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *c = json_array_get(cases, i), *remarks = json_object_get(c, "remarks");
        for (size_t k = 0; k < json_array_size(remarks); k++)
            if (tc_json_is(json_array_get(remarks, k), "kind", kind))
                tc_set_add(set, tc_json_string(json_array_get(remarks, k), key), json_object_get(c, "name"));
    }
    return set;
}

/* A list of names as a set, which the caller releases. */
static json_t *make_set(const json_t *names)
{
    json_t *set = json_object();
    for (size_t i = 0; i < json_array_size(names); i++)
        if (json_is_string(json_array_get(names, i)))
            tc_set_add(set, json_string_value(json_array_get(names, i)), NULL);
    return set;
}

/* The set of the cases that have a remark of this kind. Released by the caller. */
static json_t *list_remarked(const json_t *cases, const char *kind)
{
    json_auto_t *all = collect_remarks(cases, kind, "kind");
    return make_set(json_object_get(all, kind));
}

/* A pass of turncoat's own replicas must not be taken for a pass of the user's program. */
static void add_provided(struct tc_summary *s, const json_t *cases)
{
    json_auto_t *subjects = json_object();
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *c = json_array_get(cases, i);
        count += !is_of_finding(c);
        if (tc_json_has(c, "provided"))
            tc_set_add(subjects, tc_json_string(c, "provided"), json_object_get(c, "name"));
    }
    void *first = json_object_iter(subjects);
    TC_AUTO(tc_buf) rest = {0};
    if (!first)
        return;
    tc_buf_format(&rest, ", the gate tested %s.", json_object_iter_key(first));
    if (json_array_size(json_object_iter_value(first)) == count)
        tc_buf_format(tc_summary_entry(&s->notes), "The gate tested %s.", json_object_iter_key(first));
    else
        add_cases("In ", make_set(json_object_iter_value(first)), tc_buf_get(&rest), &s->notes);
}

static void add_pass(struct tc_summary *s, const json_t *result)
{
    const json_t *cases = json_object_get(result, "cases");
    json_auto_t *set_aside = list_remarked(cases, TC_REMARK_SET_ASIDE);
    json_t *passed = list_names(cases, TC_ROW_PASSED, false);
    s->is_count = s->findings.count > 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    else if (tc_json_find(cases, "verdict", "quarantined") || json_object_size(set_aside) > 0)
        tc_buf_add(&s->headline, "nothing failed, apart from what is waived or in quarantine");
    else
        tc_buf_format(&s->headline, "the replicas behaved as expected in every %scase of the suite %s",
                      tc_json_find(cases, "verdict", "not tested") ? "tested " : "", tc_json_string(result, "name"));
    /* A waived violation is no pass of the replicas. */
    for (const struct tc_found *found = s->findings.items; found && found < s->findings.items + s->findings.count;
         found++)
        for (size_t i = 0; found->state == TC_FOUND_WAIVED && i < json_array_size(found->cases); i++)
            json_object_del(passed, json_string_value(json_array_get(found->cases, i)));
    add_cases("The replicas passed ", passed, ".", &s->happened);
    add_provided(s, cases);
}

static void add_waivers(const json_t *cases, const char *kind, const char *before, struct tc_buf *out)
{
    json_auto_t *names = collect_remarks(cases, kind, "name");
    if (json_object_size(names) == 0)
        return;
    tc_buf_add(tc_summary_entry(out), before);
    add_names(names, out);
    tc_buf_add(out, ".");
}

static void add_untested(struct tc_summary *s, const json_t *result)
{
    const json_t *cases = json_object_get(result, "cases");
    const long long skipped = tc_json_integer(result, "questions_skipped");
    json_auto_t *gaps = collect_remarks(cases, TC_REMARK_GAP, "name");
    if (skipped > 0)
        tc_buf_format(tc_summary_entry(&s->untested), "%lld of %lld questions %s skipped (--verbose says which)",
                      skipped, (long long)tc_json_integer(result, "questions_total"), skipped == 1 ? "was" : "were");
    add_cases("all or part of ", make_set(json_object_get(gaps, "")), " (--verbose says why)", &s->untested);
    add_cases("all or part of the comparison with the baseline in ", list_remarked(cases, TC_REMARK_UNCOMPARED), "",
              &s->untested);
    tc_untested_summarise(result, s);
    json_object_del(gaps, "");
    for (void *at = json_object_iter(gaps); at && s->outcome != TC_SUMMARY_FAILED;
         at = json_object_iter_next(gaps, at)) {
        TC_AUTO(tc_buf) name = {0};
        tc_buf_format(&name, "%s, in ", json_object_iter_key(at));
        add_cases(tc_buf_get(&name), make_set(json_object_iter_value(at)), "", &s->untested);
    }
}

static void copy_remarks(const json_t *cases, const char *kind, struct tc_buf *out)
{
    json_auto_t *texts = collect_remarks(cases, kind, "text");
    for (void *at = json_object_iter(texts); at; at = json_object_iter_next(texts, at))
        if (!strstr(tc_buf_get(out), json_object_iter_key(at)))
            tc_buf_add(tc_summary_entry(out), json_object_iter_key(at));
}

/* The notes of runs are long, and most are the same in every case. A case is left out if its notes are shown. */
static void add_noted_cases(struct tc_summary *s, const json_t *cases)
{
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cases); i++) {
        const json_t *runs = json_object_get(json_array_get(cases, i), "results");
        for (size_t k = 0; k < json_array_size(runs); k++) {
            const json_t *run = json_array_get(runs, k);
            const char *notes = tc_json_string(json_object_get(run, "summary"), "notes");
            const bool is_shown = strstr(tc_buf_get(&s->notes), notes) || strstr(tc_buf_get(&s->notices), notes);
            if (!is_shown && !tc_json_true(run, "other") && !tc_json_true(run, "repeated"))
                tc_set_add(names, tc_json_string(json_array_get(cases, i), "name"), NULL);
        }
    }
    add_cases("See the reports for notes on ", names, ".", &s->notes);
}

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    const json_t *cases = json_object_get(result, "cases"), *notes = json_object_get(result, "notes");
    s->view = (struct tc_found_view){.has_states = true, .page_dir = dir};
    tc_buf_add(&s->accept, tc_json_string(result, "accept"));
    if (s->outcome == TC_SUMMARY_PASSED) {
        add_pass(s, result);
    } else if (tc_rows_fail(cases)) {
        add_failures(s, result);
    } else if (s->outcome == TC_SUMMARY_INCONCLUSIVE && !*tc_json_string(result, "missing")) {
        tc_buf_add(&s->headline, "nothing passed, because every case is untested or in quarantine");
        tc_buf_add(&s->check, "Supply what the cases need, or add a case that can pass, such as \"correct\".");
    } else {
        tc_buf_add(&s->headline, "no case has failed, but the gate has not made all its runs");
    }
    copy_remarks(cases, TC_REMARK_RECORDED, s->outcome == TC_SUMMARY_PASSED ? &s->check : &s->notices);
    add_cases("Failed, but in quarantine: ", list_names(cases, TC_ROW_QUARANTINED, false), ".", &s->notes);
    add_waivers(cases, TC_REMARK_SET_ASIDE, "Failed, but waived: ", &s->notes);
    add_waivers(cases, TC_REMARK_WAIVED, "Waived: ", &s->notes);
    add_cases("The same seed may give a different run in ", list_remarked(cases, TC_REMARK_UNSTEADY), ".", &s->notes);
    add_untested(s, result);
    if (s->outcome == TC_SUMMARY_FAILED) /* a note may cast doubt on the finding */
        add_worst_text(result, s, "notes", &s->notes);
    copy_remarks(cases, TC_REMARK_WARNING, &s->warnings);
    copy_remarks(cases, TC_REMARK_MAP, &s->notes);
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const char *note = json_string_value(json_array_get(notes, i));
        if (note && !strstr(tc_buf_get(&s->notes), note))
            tc_buf_add(tc_summary_entry(&s->notices), note);
    }
    if (s->outcome != TC_SUMMARY_FAILED)
        add_noted_cases(s, cases);
}

/* ---- the document ---- */

static void list_tests(struct tc_view *view)
{
    json_array_extend(view->tests, json_object_get(view->result, "cases"));
}

/* "14 cases: 1 violated, 13 passed" */
static void add_sums(const json_t *result, struct tc_buf *out)
{
    const json_t *cases = json_object_get(result, "cases");
    const char *before = ": ";
    tc_buf_counted(out, json_array_size(cases), "case");
    for (enum tc_row_verdict verdict = TC_ROW_VERDICTS; verdict-- > 0;) {
        size_t count = 0;
        for (size_t i = 0; i < json_array_size(cases); i++)
            count += tc_row_verdict(json_array_get(cases, i)) == verdict;
        if (count == 0)
            continue;
        tc_buf_format(out, "%s%zu %s", before, count, tc_row_word(verdict));
        before = ", ";
    }
}

static void add_name_lines(struct tc_doc *root, const json_t *cases, enum tc_row_verdict verdict, enum tc_tone tone)
{
    json_auto_t *names = list_names(cases, verdict, true);
    TC_AUTO(tc_buf) text = {0};
    struct tc_doc *pair = tc_doc_pair_as(tc_doc_pairs(root, TC_VIEW_WORD_COLUMNS - 1), "", NULL, NULL);
    tc_doc_status(tc_doc_title(pair), tone, tc_row_word(verdict));
    tc_set_add_keys(names, SIZE_MAX, false, &text);
    tc_doc_wrap(pair, tc_buf_get(&text), LINE_COLUMNS);
}

/* A page tells the story of each finding once, and leaves known ones to the list. A terminal only names the cases that
 * passed or did not run. The remarks have those that were not tested. */
static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    json_auto_t *told = json_object();
    unsigned shown = 0;
    for (size_t i = 0; i < json_array_size(view->tests); i++) {
        const json_t *c = json_array_get(view->tests, i), *run = tc_row_decisive(view->result, c);
        const enum tc_row_verdict verdict = tc_row_verdict(c);
        if (verdict <= TC_ROW_UNTESTED || verdict == TC_ROW_NOT_RUN)
            continue;
        const bool is_told = tc_json_has(run, "id") && json_object_get(told, tc_json_string(run, "id"));
        struct tc_doc *section = tc_view_explain_test(root, view, c);
        if (verdict == TC_ROW_KNOWN || (is_told && !tc_row_is_change(run)) || shown++ >= FAILED_SHOWN)
            section->formats = TC_TERMINAL;
        tc_set_add(told, tc_json_string(run, "id"), NULL);
    }
    add_name_lines(root, view->tests, TC_ROW_NOT_RUN, TC_TONE_WARN);
    add_name_lines(root, view->tests, TC_ROW_PASSED, TC_TONE_GOOD);
    tc_view_add_tests(root, view, "Cases", NULL);
}

const struct tc_result_kind tc_result_gate = {
    .key = "gate",
    .command = "gate",
    .suite = "",
    .summary_lines = 15,
    .list_findings = list_findings,
    .summarise = summarise,
    .list_tests = list_tests,
    .add_sums = add_sums,
    .add_sections = add_sections,
};
