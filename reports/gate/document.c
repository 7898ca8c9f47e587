/* The document of a gate: its findings, the cases that did not pass with the worst first, all cases, the remarks. */
#include "document.h"

#include "proxy/base/worlds.h"
#include "reports/document/names.h"
#include "reports/page/blocks.h"
#include "reports/story/story.h"
#include "untested.h"

#include <inttypes.h>
#include <string.h>

#define SEEDS_SHOWN   5u
#define FAILED_SHOWN  50u  /* cases that the page has in full; its table has the others, too */
#define LINE_COLUMNS  110u /* of a list of names on a terminal */
#define VERDICT_WIDTH 12u
#define LABEL_WIDTH   10u
#define SUMMARY_LINES 15u /* at most, beside the list of findings */

static const char style[] = ".seeds .pill{margin-right:12px}"
                            "#remarks td:first-child,#cases td:first-child{white-space:nowrap}"
                            "#remarks td:last-child{min-width:11em}"
                            "#cases .cmd{margin-top:22px}";

static enum tc_tone choose_tone(enum tc_gate_verdict verdict)
{
    if (verdict == TC_GATE_PASSED)
        return TC_TONE_GOOD;
    if (!tc_gate_fails(verdict))
        return TC_TONE_INFO;
    return verdict >= TC_GATE_THRESHOLD ? TC_TONE_BAD : TC_TONE_WARN;
}

static void add_status(struct tc_doc *parent, enum tc_gate_verdict verdict)
{
    tc_doc_status(parent, choose_tone(verdict), tc_summary_translate(tc_gate_verdict_name(verdict)));
}

/* Begins a terminal's line with a verdict, and returns the place behind it. */
static struct tc_doc *begin_line(struct tc_doc *parent, enum tc_gate_verdict verdict)
{
    struct tc_doc *pair = tc_doc_pair_as(tc_doc_pairs(parent, VERDICT_WIDTH), "", NULL, NULL);
    tc_doc_status(tc_doc_title(pair), choose_tone(verdict), tc_gate_verdict_name(verdict));
    return pair;
}

/* Returns a link to OUT/NAME/TIME-SEED as seen from OUT/gate-NAME/TIME-SEED, or `parent` if the run has no page. */
static struct tc_doc *link_run(struct tc_doc *parent, const struct tc_gate_run *run)
{
    TC_AUTO(tc_buf) path = {0};
    const char *start = run->dir ? strrchr(run->dir, '/') : NULL;
    if (!start)
        return parent;
    while (start > run->dir && start[-1] != '/')
        start--;
    tc_buf_format(&path, "../../%s/report.html", start);
    struct tc_doc *link = tc_doc_link(parent, tc_buf_get(&path), NULL);
    return link;
}

static void add_head(struct tc_doc *root, const struct tc_gate_result *r)
{
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "gate %s", r->name);
    tc_doc_link(mast, "../../index.html", "all runs");
    tc_doc_add(mast, TC_DOC_TIME, r->started);

    TC_AUTO(tc_buf) detail = {0};
    tc_buf_format(&detail, "exit %d, after ", tc_gate_exit_code(r));
    tc_buf_duration(&detail, (uint64_t)(r->seconds * 1e9));
    TC_AUTO(tc_summary) summary = {0};
    tc_gate_summarise(r, &summary);
    tc_buf_free(&summary.repeat); /* the section of the worst case has it */
    tc_untested_add_head(root, &summary, tc_buf_get(&detail),
                         json_array_size(r->untested) > 0 ? "untested" : "remarks");
}

/* A page leaves out what the story of the run says, and what its head says about the worst case. */
static void add_finding(struct tc_doc *pairs, const struct tc_gate_run *run, const struct tc_gate_run *worst,
                        bool has_story)
{
    const unsigned formats = has_story ? TC_TERMINAL : TC_TERMINAL | TC_PAGE;
    const bool has_summary = tc_gate_has_summary(run), has_failed = run->summary.outcome == TC_SUMMARY_FAILED;
    const char *check = tc_buf_get(&run->summary.check);
    tc_doc_pair_as(pairs, run->finding ? run->finding : "", NULL, run->text);
    if (!has_story && (run != worst || !tc_gate_fails(run->verdict)))
        tc_doc_pair_as(pairs, NULL, "What happened", has_summary ? tc_buf_get(&run->summary.happened) : run->text);
    tc_doc_pair_as(pairs, "where", run == worst ? NULL : "What changed", tc_buf_get(&run->summary.changed));
    tc_doc_add(tc_doc_pair_as(pairs, "to accept", run == worst ? NULL : "If intended", NULL), TC_DOC_CODE,
               tc_buf_get(&run->summary.intended));
    tc_doc_pair_as(pairs, "because", "Because", run->because)->formats = formats;
    tc_doc_pair_as(pairs, "first bad", "First bad fault", run->first_bad)->formats = formats;
    if (has_summary && strcmp(check, tc_buf_get(&worst->summary.check)) != 0)
        tc_doc_pair_as(pairs, NULL, has_failed ? "What to check" : "What to do", check);
    tc_doc_pair_as(pairs, NULL, "Found by", run->finding);
}

static void add_claims(struct tc_doc *pairs, const struct tc_gate_case *c)
{
    for (size_t i = 0; i < json_array_size(c->remarks); i++) {
        const json_t *remark = json_array_get(c->remarks, i);
        const char *kind = tc_json_string(remark, "kind");
        const char *name = strcmp(kind, TC_GATE_OPEN) == 0 ? "Inconclusive" : "Failed";
        if (tc_gate_is_reason(remark))
            tc_doc_pair_as(pairs, kind, name, tc_json_string(remark, "text"));
    }
}

static void add_files(struct tc_doc *pairs, const struct tc_gate_run *run)
{
    struct tc_doc *evidence = tc_doc_pair_as(pairs, "evidence", NULL, NULL);
    if (run->dir && run->evidence)
        tc_doc_format(evidence, "%s/", run->dir);
    tc_doc_text(evidence, run->evidence);
    if (!run->dir)
        return;
    struct tc_doc *report = tc_doc_pair_as(pairs, "report", "Run", NULL);
    tc_doc_text(link_run(report, run), run->dir);
    tc_doc_text(tc_doc_only(report, TC_TERMINAL), "/report.html");
}

/* The further runs that have the verdict of their case. */
static void add_other_seeds(struct tc_doc *pairs, const struct tc_gate_result *r, const struct tc_gate_run *shown)
{
    struct tc_doc *seeds = tc_doc_pair_as(pairs, "also", NULL, NULL);
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->run_count; i++) {
        const struct tc_gate_run *run = &r->runs[i];
        if (run == shown || run->at != shown->at || run->is_repeated || run->verdict != r->cases[run->at].verdict)
            continue;
        if (++count <= SEEDS_SHOWN)
            tc_doc_format(seeds, "%s0x%08" PRIx64, count > 1 ? ", " : "seed ", run->seed);
    }
    if (count > SEEDS_SHOWN)
        tc_doc_format(seeds, " and %u more", count - SEEDS_SHOWN);
}

/* A case with the run that gave it its verdict. */
static void add_case(struct tc_doc *root, const struct tc_gate_result *r, uint32_t at, unsigned formats)
{
    const struct tc_gate_case *c = &r->cases[at];
    const struct tc_gate_run *run = tc_gate_decisive(r, at);
    struct tc_doc *section = tc_doc_section(root, NULL, c->name);
    section->formats = formats;
    tc_doc_text(tc_doc_title(section), " ");
    add_status(tc_doc_title(section), c->verdict);
    tc_doc_text(begin_line(section, c->verdict), c->name);
    if (!run)
        return;
    json_auto_t *story = NULL;
    if ((formats & TC_PAGE) && run->dir && run->finding && tc_gate_fails(run->verdict))
        story = tc_story_load(run->dir, run->finding);
    tc_page_story(tc_doc_only(section, TC_PAGE), story, false);
    struct tc_doc *pairs = tc_doc_pairs(section, LABEL_WIDTH);
    pairs->indent = 4;
    add_finding(pairs, run, tc_gate_decisive(r, tc_gate_nth(r, 0)), story != NULL);
    add_claims(pairs, c);
    add_files(pairs, run);
    tc_doc_repeat(section, pairs, "repeat", run->repeat);
    add_other_seeds(pairs, r, run);
    tc_doc_name_replicas(section, run->names);
}

/* The names of all cases with this verdict, as many on a terminal's line as fit. `why` may be NULL. */
static void add_names(struct tc_doc *root, const struct tc_gate_result *r, enum tc_gate_verdict verdict,
                      const char *why)
{
    if (tc_gate_count(r, verdict) == 0)
        return;
    struct tc_doc *names = begin_line(root, verdict);
    struct tc_doc *line = tc_doc_line(names, 0);
    size_t column = 0;
    for (uint32_t i = 0; i < r->case_count; i++) {
        const size_t len = strlen(r->cases[i].name) + strlen(", ");
        if (r->cases[i].verdict != verdict)
            continue;
        if (column > 0 && column + len > LINE_COLUMNS) {
            tc_doc_text(line, ",");
            line = tc_doc_line(names, 0);
            column = 0;
        }
        tc_doc_format(line, "%s%s", column > 0 ? ", " : "", r->cases[i].name);
        column += len;
    }
    tc_doc_add(names, TC_DOC_PARAGRAPH, why);
}

/* A page tells the story of each finding once, and leaves known ones to the list. */
static bool has_section(const struct tc_gate_result *r, uint32_t at)
{
    const struct tc_gate_run *run = tc_gate_decisive(r, at);
    if (!run || !run->id || tc_gate_is_change(run))
        return r->cases[at].verdict != TC_GATE_KNOWN;
    for (uint32_t nth = 0; tc_gate_nth(r, nth) != at; nth++) {
        const struct tc_gate_run *earlier = tc_gate_decisive(r, tc_gate_nth(r, nth));
        if (earlier && earlier->id && strcmp(earlier->id, run->id) == 0)
            return false;
    }
    return tc_gate_fails(run->verdict);
}

/* A terminal only names the cases that passed or did not run. The remarks have those that were not tested. */
static void add_cases(struct tc_doc *root, const struct tc_gate_result *r)
{
    uint32_t shown = 0;
    for (enum tc_gate_verdict verdict = TC_GATE_VERDICTS - 1; verdict > TC_GATE_UNTESTED; verdict--) {
        if (verdict == TC_GATE_NOT_RUN)
            add_names(root, r, verdict, r->missing);
        for (uint32_t nth = 0; nth < r->case_count; nth++) {
            const uint32_t i = tc_gate_nth(r, nth);
            if (r->cases[i].verdict != verdict)
                continue;
            unsigned formats = verdict == TC_GATE_NOT_RUN ? 0 : TC_TERMINAL;
            if (has_section(r, i) && shown++ < FAILED_SHOWN)
                formats |= TC_PAGE;
            if (formats != 0)
                add_case(root, r, i, formats);
        }
    }
    add_names(root, r, TC_GATE_PASSED, NULL);
}

static void add_remarks(struct tc_doc *root, const json_t *groups)
{
    static const struct tc_column columns[] = {
        {.name = "remark", .width = VERDICT_WIDTH}, {.name = "what"}, {.formats = TC_TERMINAL}, {.name = "cases"}};
    if (json_array_size(groups) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "remarks", "What ran, and what was left out");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->headless = TC_TERMINAL;
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *group = json_array_get(groups, i);
        struct tc_doc *row = tc_doc_row(table);
        struct tc_doc *kind = tc_doc_cell(row, NULL);
        tc_doc_text(tc_doc_only(kind, TC_TERMINAL), tc_json_string(group, "kind"));
        tc_doc_text(tc_doc_only(kind, TC_PAGE), tc_summary_translate(tc_json_string(group, "kind")));
        tc_doc_cell(row, tc_json_string(group, "text"));
        tc_doc_cell(row, "·");
        tc_doc_cell(row, tc_json_string(group, "cases"));
    }
}

static void add_seed(struct tc_doc *cell, const struct tc_gate_run *run)
{
    struct tc_doc *link = link_run(tc_doc_status(cell, choose_tone(run->verdict), NULL), run);
    if (!run->repeat && run->finding) /* a comparison of the runs */
        tc_doc_format(link, "%.30s", run->finding);
    else
        tc_doc_format(link, "%" PRIu64 "%s", run->seed, run->is_repeated ? ", repeated" : "");
    tc_doc_text(cell, " ");
}

static void add_overview(struct tc_doc *root, const struct tc_gate_result *r)
{
    static const struct tc_column columns[] = {
        {.name = "verdict"}, {.name = "case"}, {.name = "protocol"}, {.name = "world"}, {.name = "runs, by seed"}};
    struct tc_doc *section = tc_doc_section(root, "cases", "Cases");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    section->formats = TC_PAGE;
    for (uint32_t nth = 0; nth < r->case_count; nth++) {
        const uint32_t at = tc_gate_nth(r, nth);
        const struct tc_gate_case *c = &r->cases[at];
        struct tc_doc *row = tc_doc_row(table);
        add_status(tc_doc_cell(row, NULL), c->verdict);
        tc_doc_cell(row, c->name);
        tc_doc_cell(row, c->protocol);
        tc_doc_cell(row, c->world ? tc_world_label(c->world) : NULL);
        struct tc_doc *seeds = tc_doc_styled(row, TC_DOC_CELL, "seeds", NULL);
        for (uint32_t i = 0; i < r->run_count; i++)
            if (r->runs[i].at == at)
                add_seed(seeds, &r->runs[i]);
    }
    tc_doc_add(section, TC_DOC_COMMAND, r->command);
}

/* "14 cases: 1 violated, 13 passed" */
static void add_sums(struct tc_doc *line, const struct tc_gate_result *r)
{
    const char *before = ": ";
    tc_doc_format(line, "%u case%s", r->case_count, r->case_count == 1 ? "" : "s");
    for (int verdict = TC_GATE_VERDICTS - 1; verdict >= 0; verdict--) {
        const uint32_t count = tc_gate_count(r, (enum tc_gate_verdict)verdict);
        if (count == 0)
            continue;
        tc_doc_format(line, "%s%u %s", before, count, tc_gate_verdict_name((enum tc_gate_verdict)verdict));
        before = ", ";
    }
    tc_untested_add_count(line, r->untested);
}

static void add_terminal_end(struct tc_doc *root, const struct tc_gate_result *r)
{
    struct tc_doc *terminal = tc_doc_only(root, TC_TERMINAL);
    if (r->findings.count > 0)
        tc_doc_add(terminal, TC_DOC_GAP, NULL);
    tc_found_show(terminal, &r->findings, &(struct tc_found_view){.has_states = true});
    struct tc_doc *notes = tc_doc_pairs(terminal, VERDICT_WIDTH);
    tc_doc_pair(notes, "to accept", tc_buf_get(&r->accept));
    for (uint32_t i = 0; i < r->note_count; i++)
        tc_doc_pair(notes, "note", r->notes[i]);
    tc_doc_pair(notes, "note", tc_gate_why(r));
    tc_doc_add(root, TC_DOC_GAP, NULL);
}

static void add_closing(struct tc_doc *root, const struct tc_gate_result *r)
{
    const int code = tc_gate_exit_code(r);
    struct tc_doc *line;
    if (tc_gate_total(r) == TC_GATE_SKIPPED && !r->interrupted)
        line = tc_doc_verdict_line(root, TC_TONE_WARN, "SKIPPED");
    else
        line = tc_doc_exit_line(root, code == TC_GATE_CANNOT_TELL ? 3 : code);
    tc_doc_format(line, "  %.0f s   ", r->seconds);
    if (code != 0)
        tc_doc_format(line, "exit %d   ", code);
    add_sums(line, r);
    tc_doc_format(line, "   %s/junit.xml", r->dir);
}

static void describe_gate(struct tc_document *document, const struct tc_gate_result *r)
{
    struct tc_doc *root = tc_doc_begin(document, "gate ");
    json_auto_t *remarks = tc_gate_group_remarks(r);
    tc_doc_text(tc_doc_title(root), r->name);
    tc_doc_style(root, style);
    add_head(root, r);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    add_cases(root, r);
    add_overview(root, r);
    tc_untested_add_section(root, r->untested);
    add_remarks(root, remarks);
    add_terminal_end(root, r);
    add_closing(root, r);
    tc_gate_add_tests(root, r);
    tc_page_footer(root, TC_VERSION, (const char *[]){"result.json", "junit.xml", NULL});
}

void tc_gate_terminal_summary(const struct tc_gate_result *result, bool color, struct tc_buf *out)
{
    struct tc_document document;
    TC_AUTO(tc_summary) summary = {0};
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_gate_summarise(result, &summary);
    tc_summary_terminal(root, &summary, SUMMARY_LINES);
    add_closing(root, result);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_gate_terminal(const struct tc_gate_result *result, bool color, struct tc_buf *out)
{
    struct tc_document document;
    describe_gate(&document, result);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_gate_junit(const struct tc_gate_result *result, struct tc_buf *out)
{
    struct tc_document document;
    describe_gate(&document, result);
    tc_doc_junit(&document, out);
    tc_doc_free(&document);
}

int tc_gate_page(const struct tc_gate_result *result, struct tc_error *err)
{
    struct tc_document document;
    describe_gate(&document, result);
    const int status = tc_doc_save(&document, TC_PAGE, result->dir, err);
    tc_doc_free(&document);
    return status;
}
