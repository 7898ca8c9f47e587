/* The summary of a gate: its list of findings, each other failure once, and what the verdict leaves out. */
#include "document.h"

#include "untested.h"

#include <string.h>

#define NAMES_SHOWN 4u

/* The texts for a run that has no summary of its own. */
static const struct {
    enum tc_summary_outcome outcome;
    const char *headline, *check;
} verdicts[TC_GATE_VERDICTS] = {
    [TC_GATE_SKIPPED] = {TC_SUMMARY_INCONCLUSIVE, "this machine cannot run a case",
                         "Run the gate on a machine that allows virtual time, or add --world live."},
    [TC_GATE_INCONCLUSIVE] = {TC_SUMMARY_INCONCLUSIVE, "a case ended without a verdict", ""},
    [TC_GATE_NOT_RUN] = {TC_SUMMARY_INCONCLUSIVE, "the gate ended before all cases had run",
                         "Run the gate again. If it ran out of time, raise --budget or shorten the suite."},
    [TC_GATE_THRESHOLD] = {TC_SUMMARY_FAILED, "the cluster performed worse than the suite allows",
                           "Compare the figures in the report with those of the last build that passed."},
    [TC_GATE_ERROR] = {TC_SUMMARY_ERROR, "turncoat could not complete a case", ""},
    [TC_GATE_VIOLATED] = {TC_SUMMARY_FAILED, "the replicas violated a property of the protocol", ""},
};

/* ---- lists of names: the keys of an object, which keeps their order ---- */

static void note_name(json_t *names, const char *name)
{
    json_object_set_new_nocheck(names, name, json_null());
}

/* Adds "a, b and c" or "a, b, c and 5 more". Each name is quoted, since many are ordinary words. */
static void add_names(json_t *names, struct tc_buf *out)
{
    const size_t count = json_object_size(names), shown = count > NAMES_SHOWN ? NAMES_SHOWN - 1 : count;
    void *at = json_object_iter(names);
    for (size_t i = 0; i < shown; i++, at = json_object_iter_next(names, at))
        tc_buf_format(out, "%s\"%s\"", i == 0 ? "" : i + 1 == count ? " and " : ", ", json_object_iter_key(at));
    if (shown < count)
        tc_buf_format(out, " and %zu more", count - shown);
}

static void add_case_names(json_t *names, struct tc_buf *out)
{
    tc_buf_add(out, json_object_size(names) == 1 ? "the case " : "the cases ");
    add_names(names, out);
}

static bool has_waived_finding(const struct tc_gate_result *r, const struct tc_gate_case *c)
{
    for (uint32_t i = 0; i < r->findings.count; i++)
        if (r->findings.items[i].state == TC_FOUND_WAIVED && tc_found_has_case(&r->findings.items[i], c->name))
            return true;
    return false;
}

/* Adds an entry about the cases with this verdict, if there are any. A waived violation is no pass of the replicas. */
static void add_cases_with(const struct tc_gate_result *r, enum tc_gate_verdict verdict, const char *before,
                           struct tc_buf *out)
{
    json_auto_t *names = json_object();
    for (uint32_t i = 0; i < r->case_count; i++)
        if (r->cases[i].verdict == verdict && !r->cases[i].is_finding &&
            (verdict != TC_GATE_PASSED || !has_waived_finding(r, &r->cases[i])))
            note_name(names, r->cases[i].name);
    if (json_object_size(names) > 0) {
        tc_buf_add(tc_summary_entry(out), before);
        add_case_names(names, out);
        tc_buf_add(out, ".");
    }
}

/* ---- failures that are no listed findings ---- */

bool tc_gate_is_listed(const struct tc_gate_result *r, const struct tc_gate_run *run)
{
    const struct tc_found *found = run->id ? tc_found_get(&r->findings, run->id) : NULL;
    return found && tc_found_fails(found);
}

static int rank_run(const struct tc_gate_run *run)
{
    return tc_gate_is_change(run) ? TC_GATE_VERDICTS : (int)run->verdict;
}

/* The worst run of the case that the list does not fully explain, such as one with an error or a change; or NULL. */
static const struct tc_gate_run *find_unlisted(const struct tc_gate_result *r, uint32_t at)
{
    const struct tc_gate_run *worst = NULL;
    for (uint32_t i = 0; i < r->run_count; i++) {
        const struct tc_gate_run *run = &r->runs[i];
        if (run->at != at || run->is_repeated || !tc_gate_fails(run->verdict))
            continue;
        if (tc_gate_is_listed(r, run) && !tc_gate_is_change(run))
            continue;
        if (!worst || rank_run(run) > rank_run(worst))
            worst = run;
    }
    return worst;
}

bool tc_gate_has_summary(const struct tc_gate_run *run)
{
    return run->summary.headline.len > 0 && tc_gate_fails(run->verdict) && run->verdict != TC_GATE_NOT_RUN &&
           run->summary.outcome == verdicts[run->verdict].outcome;
}

static const char *get_headline(const struct tc_gate_run *run)
{
    return tc_gate_has_summary(run) ? tc_buf_get(&run->summary.headline) : verdicts[run->verdict].headline;
}

/* Equal for runs that fail for the same reason. */
static void add_key(const struct tc_gate_run *run, struct tc_buf *key)
{
    tc_buf_format(key, "%d %s ", (int)run->verdict, run->finding ? run->finding : "");
    if (tc_gate_is_change(run))
        tc_buf_add(key, tc_buf_get(&run->summary.changed));
    else
        tc_buf_add(key, run->verdict == TC_GATE_ERROR && run->text ? run->text : get_headline(run));
}

/* The cases with such a failure, by its reason and the worst first. Each group has `first`, the index of a case, and
 * `names`. Released by the caller. */
static json_t *group_cases(const struct tc_gate_result *r)
{
    json_t *groups = json_object();
    for (uint32_t nth = 0; nth < r->case_count; nth++) {
        const uint32_t at = tc_gate_nth(r, nth);
        TC_AUTO(tc_buf) key = {0};
        const struct tc_gate_run *run = find_unlisted(r, at);
        if (!run)
            continue;
        add_key(run, &key);
        if (!json_object_get(groups, tc_buf_get(&key)))
            json_object_set_new_nocheck(groups, tc_buf_get(&key), json_pack("{si s{}}", "first", (int)at, "names"));
        note_name(json_object_get(json_object_get(groups, tc_buf_get(&key)), "names"), r->cases[at].name);
    }
    return groups;
}

static void add_worst(struct tc_summary *s, const struct tc_gate_run *run, const char *name, json_t *names)
{
    tc_names_apply(run->names, get_headline(run), &s->headline);
    tc_buf_format(&s->happened, "In the case \"%s\"", name);
    json_object_del(names, name);
    if (json_object_size(names) > 0) {
        tc_buf_add(&s->happened, " (and likewise in ");
        add_names(names, &s->happened);
        tc_buf_add(&s->happened, ")");
    }
    const bool has_summary = tc_gate_has_summary(run);
    const char *happened = has_summary ? tc_buf_get(&run->summary.happened) : run->text;
    if (!has_summary && run->finding && strcmp(run->finding, name) != 0)
        tc_buf_format(&s->happened, ", %s", run->finding);
    tc_buf_add(&s->happened, happened && *happened ? ": " : ".");
    tc_names_apply(run->names, happened ? happened : "", &s->happened);
    if (tc_gate_is_change(run)) {
        tc_buf_add(&s->changed, tc_buf_get(&run->summary.changed));
        tc_buf_add(&s->intended, tc_buf_get(&run->summary.intended));
        if (run->map && run->summary.happened.len == 0 && json_object_size(names) == 0)
            tc_buf_free(&s->happened); /* the map's name says which case it is */
    }
    tc_buf_add(&s->nearest, has_summary ? tc_buf_get(&run->summary.nearest) : "");
    tc_buf_add(&s->means, has_summary ? tc_buf_get(&run->summary.means) : "");
    tc_buf_add(&s->check, has_summary ? tc_buf_get(&run->summary.check) : verdicts[run->verdict].check);
    if (run->repeat && run->verdict != TC_GATE_NOT_RUN)
        tc_buf_add(&s->repeat, run->repeat);
}

/* Below the list of findings, a change needs its headline only if it has no row there. */
static void add_change(struct tc_summary *s, const struct tc_gate_run *run)
{
    bool has_row = false;
    for (uint32_t i = 0; i < s->findings.count; i++)
        has_row |= tc_found_is_change(&s->findings.items[i]);
    if (!has_row)
        tc_buf_format(&s->changed, "%s. ", get_headline(run));
    tc_buf_add(&s->changed, tc_buf_get(&run->summary.changed));
    tc_buf_add(&s->intended, tc_buf_get(&run->summary.intended));
}

static void add_further(struct tc_summary *s, const struct tc_gate_run *run, json_t *names)
{
    const enum tc_summary_outcome outcome = verdicts[run->verdict].outcome;
    const bool fits_label = outcome == (s->outcome == TC_SUMMARY_INCONCLUSIVE ? s->outcome : TC_SUMMARY_FAILED);
    struct tc_buf *out = tc_summary_entry(fits_label ? &s->also : &s->notes);
    add_names(names, out);
    if (!fits_label)
        tc_buf_format(out, " (%s)", tc_summary_word(outcome));
    tc_buf_add(out, ": ");
    tc_names_apply(run->names, !tc_gate_has_summary(run) && run->text ? run->text : get_headline(run), out);
}

/* Copies one of the texts of a run's own summary. */
static void add_entries_of(const struct tc_gate_run *run, const struct tc_buf *text, struct tc_buf *out)
{
    if (tc_gate_has_summary(run) && text->len > 0)
        tc_names_apply(run->names, tc_buf_get(text), tc_summary_entry(out));
}

/* The headline counts the findings, unless none of them was seen and something else fails the gate. */
static void add_failures(struct tc_summary *s, const struct tc_gate_result *r)
{
    json_auto_t *groups = group_cases(r);
    s->is_count = tc_found_gravest(&s->findings) || json_object_size(groups) == 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    if (tc_found_gravest(&s->findings))
        s->outcome = TC_SUMMARY_FAILED;
    for (void *at = json_object_iter(groups); at; at = json_object_iter_next(groups, at)) {
        const json_t *group = json_object_iter_value(at);
        const struct tc_gate_run *run = find_unlisted(r, (uint32_t)tc_json_integer(group, "first"));
        if (s->headline.len == 0) {
            if (!r->interrupted || verdicts[run->verdict].outcome == TC_SUMMARY_FAILED)
                s->outcome = verdicts[run->verdict].outcome;
            add_worst(s, run, r->cases[run->at].name, json_object_get(group, "names"));
        } else if (tc_gate_is_change(run) && s->changed.len == 0) {
            add_change(s, run);
        } else {
            add_further(s, run, json_object_get(group, "names"));
        }
    }
    const struct tc_gate_run *worst = tc_gate_decisive(r, tc_gate_nth(r, 0));
    if (worst && worst->summary.outcome == s->outcome)
        add_entries_of(worst, &worst->summary.also, &s->also);
}

/* ---- a pass, and what any verdict leaves out ---- */

/* A pass of turncoat's own replicas must not be taken for a pass of the user's program. */
static void add_provided(struct tc_summary *s, const struct tc_gate_result *r)
{
    json_t *names = json_object();
    const char *whose = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->case_count; i++) {
        const struct tc_gate_case *c = &r->cases[i];
        count += !c->is_finding;
        if (!c->is_provided || !c->whose[0] || (whose && strcmp(whose, c->whose) != 0))
            continue;
        whose = c->whose;
        note_name(names, c->name);
    }
    if (whose && json_object_size(names) == count) {
        tc_buf_format(tc_summary_entry(&s->notes), "The gate tested %s.", whose);
    } else if (whose) {
        tc_buf_add(tc_summary_entry(&s->notes), "In ");
        add_case_names(names, &s->notes);
        tc_buf_format(&s->notes, ", the gate tested %s.", whose);
    }
    json_decref(names);
}

static void add_pass(struct tc_summary *s, const struct tc_gate_result *r)
{
    s->is_count = s->findings.count > 0;
    if (s->is_count)
        tc_found_count(&s->findings, &s->headline);
    else if (tc_gate_count(r, TC_GATE_QUARANTINED) + tc_gate_count_remarks(r, TC_GATE_SET_ASIDE) > 0)
        tc_buf_add(&s->headline, "nothing failed, apart from what is waived or in quarantine");
    else
        tc_buf_format(&s->headline, "the replicas behaved as expected in every %scase of the suite %s",
                      tc_gate_count(r, TC_GATE_UNTESTED) > 0 ? "tested " : "", r->name);
    add_cases_with(r, TC_GATE_PASSED, "The replicas passed ", &s->happened);
    add_provided(s, r);
}

/* One entry for all remarks of a kind. It lists their names, or else their cases. */
static const struct caveat {
    const char *kind, *before, *after;
    bool has_names, is_untested;
} caveats[] = {
    {TC_GATE_SET_ASIDE, "Failed, but waived: ", ".", true, false},
    {TC_GATE_WAIVED, "Waived: ", ".", true, false},
    {TC_GATE_UNSTEADY, "The same seed may give a different run in ", ".", false, false},
    {TC_GATE_GAP, "all or part of ", " (--verbose says why)", false, true},
    {TC_GATE_UNCOMPARED, "all or part of the comparison with the baseline in ", "", false, true},
};

static bool is_named_gap(const json_t *remark)
{
    return tc_json_is(remark, "kind", TC_GATE_GAP) && *tc_json_string(remark, "name");
}

/* What the runs themselves left untested: an entry for each name, with its cases. */
static void add_named_gaps(struct tc_summary *s, const struct tc_gate_result *r)
{
    json_t *gaps = json_object();
    for (uint32_t at = 0; at < r->case_count; at++)
        for (size_t i = 0; i < json_array_size(r->cases[at].remarks); i++) {
            const json_t *remark = json_array_get(r->cases[at].remarks, i);
            const char *name = tc_json_string(remark, "name");
            if (!is_named_gap(remark))
                continue;
            if (!json_object_get(gaps, name))
                json_object_set_new_nocheck(gaps, name, json_object());
            note_name(json_object_get(gaps, name), r->cases[at].name);
        }
    for (void *at = json_object_iter(gaps); at; at = json_object_iter_next(gaps, at)) {
        tc_buf_format(tc_summary_entry(&s->untested), "%s, in ", json_object_iter_key(at));
        add_case_names(json_object_iter_value(at), &s->untested);
    }
    json_decref(gaps);
}

static void add_caveat(struct tc_summary *s, const struct tc_gate_result *r, const struct caveat *caveat)
{
    json_auto_t *names = json_object();
    for (uint32_t at = 0; at < r->case_count; at++)
        for (size_t i = 0; i < json_array_size(r->cases[at].remarks); i++) {
            const json_t *remark = json_array_get(r->cases[at].remarks, i);
            if (tc_json_is(remark, "kind", caveat->kind) && !is_named_gap(remark))
                note_name(names, caveat->has_names ? tc_json_string(remark, "name") : r->cases[at].name);
        }
    if (json_object_size(names) > 0) {
        struct tc_buf *out = tc_summary_entry(caveat->is_untested ? &s->untested : &s->notes);
        tc_buf_add(out, caveat->before);
        (caveat->has_names ? add_names : add_case_names)(names, out);
        tc_buf_add(out, caveat->after);
    }
}

/* The notes of runs are long, and most are the same in every case. A case is left out if its notes are shown. */
static void add_noted_cases(struct tc_summary *s, const struct tc_gate_result *r)
{
    json_auto_t *names = json_object();
    for (const struct tc_gate_run *run = r->runs; run && run < r->runs + r->run_count; run++) {
        const char *notes = tc_buf_get(&run->summary.notes);
        const bool is_shown = strstr(tc_buf_get(&s->notes), notes) || strstr(tc_buf_get(&s->notices), notes);
        if (!is_shown && !run->is_other && !run->is_repeated)
            note_name(names, r->cases[run->at].name);
    }
    if (json_object_size(names) > 0) {
        tc_buf_add(tc_summary_entry(&s->notes), "See the reports for notes on ");
        add_case_names(names, &s->notes);
        tc_buf_add(&s->notes, ".");
    }
}

/* Copies the remarks of a kind that `out` does not have yet. */
static void add_remarks(const struct tc_gate_result *r, const char *kind, struct tc_buf *out)
{
    for (uint32_t at = 0; at < r->case_count; at++)
        for (size_t i = 0; i < json_array_size(r->cases[at].remarks); i++) {
            const json_t *remark = json_array_get(r->cases[at].remarks, i);
            const char *text = tc_json_string(remark, "text");
            if (tc_json_is(remark, "kind", kind) && !strstr(tc_buf_get(out), text))
                tc_buf_add(tc_summary_entry(out), text);
        }
}

void tc_gate_summarise(const struct tc_gate_result *r, struct tc_summary *s)
{
    s->outcome = tc_summary_outcome(tc_gate_exit_code(r));
    s->view = (struct tc_found_view){.has_states = true, .page_dir = r->dir};
    tc_found_copy(&r->findings, &s->findings);
    tc_buf_add(&s->accept, tc_buf_get(&r->accept));
    if (tc_gate_why(r)) {
        tc_buf_add(&s->headline, "nothing passed, because every case is untested or in quarantine");
        tc_buf_add(&s->check, "Supply what the cases need, or add a case that can pass, such as \"correct\".");
    } else if (tc_gate_total(r) == TC_GATE_PASSED) {
        add_pass(s, r);
    } else {
        add_failures(s, r);
    }
    add_remarks(r, TC_GATE_RECORDED, s->outcome == TC_SUMMARY_PASSED ? &s->check : &s->notices);
    if (r->missing[0] && tc_gate_count(r, TC_GATE_NOT_RUN) == 0 && s->outcome != TC_SUMMARY_PASSED &&
        s->outcome != TC_SUMMARY_INTERRUPTED)
        tc_buf_format(tc_summary_entry(&s->notes), "Runs may be missing, because %s.", r->missing);
    add_cases_with(r, TC_GATE_QUARANTINED, "Failed, but in quarantine: ", &s->notes);
    if (r->questions_skipped > 0)
        tc_buf_format(tc_summary_entry(&s->untested), "%u of %u questions %s skipped (--verbose says which)",
                      r->questions_skipped, r->questions, r->questions_skipped == 1 ? "was" : "were");
    for (size_t i = 0; i < sizeof caveats / sizeof *caveats; i++)
        add_caveat(s, r, &caveats[i]);
    tc_untested_summarise(r->untested, s);
    if (s->outcome != TC_SUMMARY_FAILED)
        add_named_gaps(s, r);
    if (s->outcome == TC_SUMMARY_FAILED) { /* a note may cast doubt on the finding */
        const struct tc_gate_run *worst = tc_gate_decisive(r, tc_gate_nth(r, 0));
        add_entries_of(worst, &worst->summary.notes, &s->notes);
    }
    add_remarks(r, TC_GATE_WARNING, &s->warnings);
    add_remarks(r, TC_GATE_MAP, &s->notes);
    for (uint32_t i = 0; i < r->note_count; i++)
        if (!strstr(tc_buf_get(&s->notes), r->notes[i]))
            tc_buf_add(tc_summary_entry(&s->notices), r->notes[i]);
    if (s->outcome != TC_SUMMARY_FAILED)
        add_noted_cases(s, r);
}
