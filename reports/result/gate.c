/* What is particular to a gate: its summary has the list of findings, each other failure once, and what the verdict
 * leaves out. Beside the keys in result.h, it reads these. An empty text is left out.
 *
 *   findings, verdict   as tc_found_write makes them, sorted; a word of enum tc_row_verdict, or "interrupted"
 *   accept              the command line that writes what is new into the user's files
 *   cases               the worst first. Each has `name`, `verdict`, `protocol`, `world`, `file` (of its scenario),
 *                       `need` (why it is not tested), `remarks` and `results`. The name of a case that runs a
 * finding's file begins with TC_FOUND_CASE. The remark on turncoat's own replicas has its text as `name`.
 *   cases[].results     its runs. Each has `verdict`, `seed`, `seconds`, `directory` and `repeat`, and may have
 *                       `repeated` (a later run has replaced it), `other` (it is of the base build), `id`, `finding`
 *                       (an oracle or metric), `text`, `because`, `first_bad`, `nearest`, `file` (of evidence), `step`,
 *                       `map` and `map_line` (of a change), `replica_names`, and what tc_result_store_summary adds. */
#include "view.h"

#include "proxy/base/words.h"
#include "reports/json_items.h"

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

/* The cases with this verdict, without those of findings. Released by the caller. */
static json_t *list_cases(const json_t *result, enum tc_row_verdict verdict)
{
    json_t *cases = json_array();
    TC_JSON_EACH (c, json_object_get(result, "cases"))
        if (tc_row_verdict(c) == verdict && !tc_has_prefix(tc_json_string(c, "name"), TC_FOUND_CASE))
            json_array_append(cases, c);
    return cases;
}

/* Adds the names of cases or remarks. Each is quoted, since many are ordinary words. */
static void add_names(const json_t *items, struct tc_buf *out)
{
    json_auto_t *names = json_object();
    TC_JSON_EACH (item, items)
        tc_set_add(names, tc_json_string(item, "name"), NULL);
    tc_set_add_keys(names, NAMES_SHOWN - (json_object_size(names) > NAMES_SHOWN), true, out);
}

static void add_cases(const char *before, const json_t *cases, const char *after, struct tc_buf *out)
{
    tc_buf_format(out, "%sthe case%s ", before, json_array_size(cases) == 1 ? "" : "s");
    add_names(cases, out);
    tc_buf_add(out, after);
}

/* ---- failures that are no listed findings ---- */

/* The worst run of the case that the list does not fully explain, such as one with a change or an error; or NULL. */
static const json_t *find_unlisted(const struct tc_summary *s, const json_t *c)
{
    const json_t *runs = json_object_get(c, "results"), *worst = NULL;
    TC_JSON_EACH (run, runs) {
        if (tc_row_is_change(run))
            return run;
        if (tc_row_fails(run) && !tc_row_is_listed(&s->findings, run) &&
            (!worst || tc_row_verdict(run) > tc_row_verdict(worst)))
            worst = run;
    }
    return json_array_size(runs) == 0 && tc_row_fails(c) ? c : worst;
}

static const char *get_headline(const json_t *run)
{
    const json_t *own = tc_row_summary(run);
    return own ? tc_json_string(own, "headline") : plain_texts[tc_row_verdict(run)].headline;
}

static void add_worst(struct tc_summary *s, const json_t *run, const char *name)
{
    const json_t *own = tc_row_summary(run);
    const char *happened = own ? tc_json_string(own, "happened") : tc_json_string(run, "text");
    const bool has_finding = !own && tc_json_has(run, "finding") && !tc_json_is(run, "finding", name);
    if (s->outcome != TC_SUMMARY_INTERRUPTED || tc_row_outcome(run) == TC_SUMMARY_FAILED)
        s->outcome = tc_row_outcome(run);
    tc_names_apply(tc_names_of(run), get_headline(run), &s->headline);
    if (*happened || !tc_json_has(run, "map")) /* the map's name says which case it is */
        tc_buf_format(&s->happened, "In the case \"%s\"%s%s%s", name, has_finding ? ", " : "",
                      has_finding ? tc_json_string(run, "finding") : "", *happened ? ": " : ".");
    tc_names_apply(tc_names_of(run), happened, &s->happened);
    tc_buf_add(&s->nearest, tc_json_string(own, "nearest"));
    tc_buf_add(&s->means, tc_json_string(own, "means"));
    tc_buf_add(&s->check, own ? tc_json_string(own, "check") : plain_texts[tc_row_verdict(run)].check);
    if (tc_row_verdict(run) != TC_ROW_NOT_RUN)
        tc_buf_add(&s->repeat, tc_json_string(run, "repeat"));
}

/* These cases have failed for one reason. Below the list of findings, a change needs its headline only if it has no row
 * there. */
static void add_group(struct tc_summary *s, json_t *cases)
{
    const json_t *run = find_unlisted(s, json_array_get(cases, 0));
    const bool leads = s->headline.len == 0, is_change = tc_row_is_change(run) && s->changed.len == 0;
    bool is_told = leads;
    for (uint32_t i = 0; i < s->findings.count; i++)
        is_told |= tc_found_is_change(&s->findings.items[i]);
    if (leads)
        add_worst(s, run, tc_json_string(json_array_get(cases, 0), "name"));
    if (is_change) {
        tc_buf_format(&s->changed, "%s%s%s", is_told ? "" : get_headline(run), is_told ? "" : ". ",
                      tc_json_string(run, "changed"));
        tc_buf_add(&s->intended, tc_json_string(run, "update"));
    }
    if (leads || is_change)
        json_array_remove(cases, 0);
    if (json_array_size(cases) == 0)
        return;
    run = find_unlisted(s, json_array_get(cases, 0));
    const bool fits_label =
        tc_row_outcome(run) == (s->outcome == TC_SUMMARY_INCONCLUSIVE ? s->outcome : TC_SUMMARY_FAILED);
    const bool has_only_text = !tc_row_summary(run) && tc_json_has(run, "text");
    struct tc_buf *out = tc_summary_entry(fits_label ? &s->also : &s->notes);
    add_names(cases, out);
    if (!fits_label)
        tc_buf_format(out, " (%s)", tc_summary_word(tc_row_outcome(run)));
    tc_buf_add(out, ": ");
    tc_names_apply(tc_names_of(run), has_only_text ? tc_json_string(run, "text") : get_headline(run), out);
}

/* The headline counts the findings, unless none of them was seen and something else fails the gate. A note of the worst
 * run may cast doubt on its finding. */
static void add_failures(struct tc_summary *s, const json_t *result)
{
    const json_t *cases = json_object_get(result, "cases"), *worst = tc_row_decisive(result, json_array_get(cases, 0));
    json_auto_t *groups = json_object();
    TC_JSON_EACH (c, cases) {
        const json_t *run = find_unlisted(s, c);
        const char *reason = tc_row_verdict(run) == TC_ROW_ERROR ? tc_json_string(run, "text") : get_headline(run);
        TC_AUTO(tc_buf) key = {0};
        tc_buf_format(&key, "%s %s %s", tc_json_string(run, "verdict"), tc_json_string(run, "finding"),
                      tc_row_is_change(run) ? tc_json_string(run, "changed") : reason);
        if (run)
            tc_set_add(groups, tc_buf_get(&key), c);
    }
    s->is_count = tc_found_gravest(&s->findings) || json_object_size(groups) == 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    if (tc_found_gravest(&s->findings))
        s->outcome = TC_SUMMARY_FAILED;
    TC_JSON_KEYS (key, groups)
        add_group(s, json_object_get(groups, key));
    const json_t *own = tc_row_outcome(worst) == s->outcome ? tc_row_summary(worst) : NULL;
    if (tc_json_has(own, "also"))
        tc_names_apply(tc_names_of(worst), tc_json_string(own, "also"), tc_summary_entry(&s->also));
    if (tc_json_has(own, "notes") && s->outcome == TC_SUMMARY_FAILED)
        tc_names_apply(tc_names_of(worst), tc_json_string(own, "notes"), tc_summary_entry(&s->notes));
}

/* ---- a pass, and what any verdict leaves out ---- */

/* A waived violation is no pass of the replicas. */
static void add_pass(struct tc_summary *s, const json_t *result)
{
    const json_t *cases = json_object_get(result, "cases");
    json_auto_t *passed = list_cases(result, TC_ROW_PASSED);
    bool has_excuse = tc_json_find(cases, "verdict", "quarantined");
    TC_JSON_EACH (c, cases)
        has_excuse |= tc_json_find(json_object_get(c, "remarks"), "kind", TC_REMARK_SET_ASIDE) != NULL;
    s->is_count = s->findings.count > 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    else if (has_excuse)
        tc_buf_add(&s->headline, "nothing failed, apart from what is waived or in quarantine");
    else
        tc_buf_format(&s->headline, "the replicas behaved as expected in every %scase of the suite %s",
                      tc_json_find(cases, "verdict", "not tested") ? "tested " : "", tc_json_string(result, "name"));
    for (uint32_t i = 0; i < s->findings.count; i++)
        for (size_t k = json_array_size(passed); s->findings.items[i].state == TC_FOUND_WAIVED && k-- > 0;)
            if (tc_found_has_case(&s->findings.items[i], tc_json_string(json_array_get(passed, k), "name")))
                json_array_remove(passed, k);
    if (json_array_size(passed) > 0)
        add_cases("The replicas passed ", passed, ".", &s->happened);
}

/* What a summary says of the cases' remarks of one kind. */
struct caveat {
    const char *kind;
    enum {
        TEXTS,   /* an entry for each text */
        PARTS,   /* an entry for each name, with its cases */
        NAMES,   /* one entry with all names */
        CASES,   /* one entry with all cases */
        UNNAMED, /* the same for the remarks without a name */
    } form;
    const char *before, *after;
    struct tc_buf *out; /* NULL: it says nothing */
};

static void add_caveat(const json_t *cases, struct caveat caveat)
{
    json_auto_t *entries = json_object();
    TC_JSON_EACH (c, caveat.out ? cases : NULL)
        TC_JSON_EACH (remark, json_object_get(c, "remarks")) {
            const char *name = tc_json_string(remark, "name");
            const char *key = caveat.form == TEXTS ? tc_json_string(remark, "text") : caveat.form == PARTS ? name : "";
            const json_t *listed = json_object_get(entries, key);
            const bool fits = caveat.form == PARTS ? *name : caveat.form != UNNAMED || !*name;
            if (tc_json_is(remark, "kind", caveat.kind) && fits &&
                json_array_get(listed, json_array_size(listed) - 1) != c)
                tc_set_add(entries, key, caveat.form == NAMES ? remark : c);
        }
    TC_JSON_KEYS (key, entries) {
        const json_t *listed = json_object_get(entries, key);
        if (caveat.form == TEXTS && *key && strstr(tc_buf_get(caveat.out), key)) /* the worst run has said it */
            continue;
        tc_buf_format(tc_summary_entry(caveat.out), "%s%s", caveat.before, key);
        if (caveat.form == NAMES)
            add_names(listed, caveat.out);
        else if (caveat.form != TEXTS && (caveat.form != PARTS || json_array_size(listed) < json_array_size(cases)))
            add_cases(caveat.form == PARTS ? ", in " : "", listed, "", caveat.out);
        tc_buf_add(caveat.out, caveat.after);
    }
}

/* A pass of turncoat's own replicas must not be taken for a pass of the user's program. */
static void add_caveats(struct tc_summary *s, const json_t *cases)
{
    const bool has_passed = s->outcome == TC_SUMMARY_PASSED;
    const struct caveat caveats[] = {
        {TC_REMARK_REPLICAS, PARTS, "The gate tested ", ".", has_passed ? &s->notes : NULL},
        {TC_REMARK_RECORDED, TEXTS, "", "", has_passed ? &s->check : &s->notices},
        {TC_REMARK_SET_ASIDE, NAMES, "Failed, but waived: ", ".", &s->notes},
        {TC_REMARK_WAIVED, NAMES, "Waived: ", ".", &s->notes},
        {TC_REMARK_UNSTEADY, CASES, "The same seed may give a different run in ", ".", &s->notes},
        {TC_REMARK_GAP, UNNAMED, "all or part of ", " (--verbose says why)", &s->untested},
        {TC_REMARK_UNCOMPARED, CASES, "all or part of the comparison with the baseline in ", "", &s->untested},
        {TC_REMARK_WARNING, TEXTS, "", "", &s->warnings},
        {TC_REMARK_MAP, TEXTS, "", "", &s->notes},
    };
    for (size_t i = 0; i < sizeof caveats / sizeof *caveats; i++)
        add_caveat(cases, caveats[i]);
}

/* The notes of runs are long, and most are the same in every case. A case is left out if its notes are shown. */
static void add_noted_cases(struct tc_summary *s, const json_t *cases)
{
    json_auto_t *noted = json_array();
    TC_JSON_EACH (c, cases)
        TC_JSON_EACH (run, json_object_get(c, "results")) {
            const char *notes = tc_json_string(json_object_get(run, "summary"), "notes");
            const bool is_shown = strstr(tc_buf_get(&s->notes), notes) || strstr(tc_buf_get(&s->notices), notes);
            if (!is_shown && !tc_json_true(run, "other") && !tc_json_true(run, "repeated")) {
                json_array_append(noted, c);
                break;
            }
        }
    if (json_array_size(noted) > 0)
        add_cases("See the reports for notes on ", noted, ".", tc_summary_entry(&s->notes));
}

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    const json_t *cases = json_object_get(result, "cases");
    json_auto_t *held = list_cases(result, TC_ROW_QUARANTINED);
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
    if (json_array_size(held) > 0)
        add_cases("Failed, but in quarantine: ", held, ".", tc_summary_entry(&s->notes));
    add_caveats(s, cases);
    tc_untested_summarise(result, s);
    TC_JSON_EACH (note, json_object_get(result, "notes"))
        if (json_is_string(note) && !strstr(tc_buf_get(&s->notes), json_string_value(note)))
            tc_buf_add(tc_summary_entry(&s->notices), json_string_value(note));
    if (s->outcome == TC_SUMMARY_FAILED)
        return;
    add_caveat(cases, (struct caveat){TC_REMARK_GAP, PARTS, "", "", &s->untested});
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
        TC_JSON_EACH (c, cases)
            count += tc_row_verdict(c) == verdict;
        if (count == 0)
            continue;
        tc_buf_format(out, "%s%zu %s", before, count, tc_row_word(verdict));
        before = ", ";
    }
}

static void add_name_lines(struct tc_doc *root, const json_t *cases, enum tc_row_verdict verdict, enum tc_tone tone)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_doc *pair = tc_doc_pair_as(tc_doc_pairs(root, TC_VIEW_WORD_COLUMNS - 1), "", NULL, NULL);
    tc_doc_status(tc_doc_title(pair), tone, tc_row_word(verdict));
    TC_JSON_EACH (c, cases)
        if (tc_row_verdict(c) == verdict)
            tc_buf_format(&text, "%s%s", text.len > 0 ? ", " : "", tc_json_string(c, "name"));
    tc_doc_wrap(pair, tc_buf_get(&text), LINE_COLUMNS);
}

/* A page tells the story of each finding once, and leaves known ones to the list. A terminal only names the cases that
 * passed or did not run. The remarks have those that were not tested. */
static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    json_auto_t *told = json_object();
    unsigned shown = 0;
    TC_JSON_EACH (c, view->tests) {
        const json_t *run = tc_row_decisive(view->result, c);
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
