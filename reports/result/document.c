/* The frame of the document. A page has the summary first, and then the command's sections, the remarks and the setup.
 * A terminal ends with the summary, and has the sections and remarks before it only with --verbose. */
#include "view.h"

#include "proxy/base/worlds.h"
#include "reports/story/story.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

static const char result_css[] = {
#embed "result.css" suffix(, )
    0};

#define LABEL_WIDTH   10u
#define VERBOSE_LINES 200u /* of the summary */

static const json_t *get_names(const struct tc_view *view, const json_t *run)
{
    return tc_names_of(tc_names_of(run) ? run : view->result);
}

/* Links to DIRECTORY/FILE. The runs of a gate are OUT/NAME/TIME-SEED, wherever OUT has been moved. */
static void add_link(struct tc_doc *parent, const struct tc_view *view, const char *path, const char *file,
                     const char *text)
{
    const size_t len = strlen(view->dir);
    const char *last = strrchr(path, '/');
    TC_AUTO(tc_buf) link = {0};
    if (strncmp(path, view->dir, len) == 0 && path[len] == '/') {
        tc_buf_format(&link, ".%s%s", path + len, file);
    } else if (view->kind == &tc_result_gate && last) {
        while (last > path && last[-1] != '/')
            last--;
        tc_buf_format(&link, "../../%s%s", last, file);
    } else {
        tc_buf_format(&link, "%s%s", path, file);
        if (!tc_page_link(parent, view->dir, tc_buf_get(&link), text))
            tc_doc_text(parent, text);
        return;
    }
    tc_doc_link(parent, tc_buf_get(&link), text);
}

struct tc_doc *tc_view_begin_line(struct tc_doc *parent, enum tc_tone tone, const char *word)
{
    struct tc_doc *line = tc_doc_line(parent, 2);
    tc_doc_status(line, tone, word)->width = TC_VIEW_WORD_COLUMNS;
    return line;
}

static void add_status(struct tc_doc *parent, const json_t *item)
{
    tc_doc_status(parent, tc_row_tone(item), tc_summary_translate(tc_json_string(item, "verdict")));
}

/* ---- one run ---- */

/* A page writes the label with a capital. */
static struct tc_doc *add_fact(struct tc_doc *pairs, const char *label, const char *text)
{
    TC_AUTO(tc_buf) capital = {0};
    tc_buf_format(&capital, "%c%s", toupper((unsigned char)*label), label + 1);
    return tc_doc_pair_as(pairs, label, tc_buf_get(&capital), text);
}

/* The fields of a message follow the first `head` bytes and ": ". A page folds them, and a terminal leaves them out. */
static void add_evidence_line(struct tc_doc *item, const char *text, json_int_t head)
{
    const json_int_t gap = (json_int_t)strlen(": ");
    if (!text || head <= 0 || head >= (json_int_t)strlen(text) - gap) {
        tc_doc_text(item, text);
        return;
    }
    tc_doc_text(tc_doc_addf(tc_doc_only(item, TC_PAGE), TC_DOC_FOLD, "%.*s", (int)head, text), text + head + gap);
    tc_doc_format(tc_doc_only(item, TC_TERMINAL), "%.*s", (int)head, text);
}

static void add_evidence(struct tc_doc *pair, const json_t *run)
{
    const json_t *lines = json_object_get(run, "evidence"), *heads = json_object_get(run, "evidence_heads");
    struct tc_doc *list = tc_doc_styled(pair, TC_DOC_STEPS, "evidence", NULL);
    for (size_t i = 0; i < json_array_size(lines); i++)
        add_evidence_line(tc_doc_add(list, TC_DOC_ITEM, NULL), json_string_value(json_array_get(lines, i)),
                          json_integer_value(json_array_get(heads, i)));
    if (tc_json_has(run, "file") && tc_json_has(run, "directory"))
        tc_doc_format(pair, "%s/", tc_json_string(run, "directory"));
    tc_doc_text(pair, tc_json_string(run, "file"));
}

static void add_file(struct tc_doc *pairs, const struct tc_view *view, const char *label, const char *path,
                     const char *file)
{
    TC_AUTO(tc_buf) whole = {0};
    tc_buf_format(&whole, "%s%s", path, file);
    if (*path)
        add_link(add_fact(pairs, label, NULL), view, path, file, tc_buf_get(&whole));
}

struct tc_doc *tc_view_add_facts(struct tc_doc *parent, const struct tc_view *view, const json_t *run)
{
    const json_t *commands = json_object_get(run, "commands");
    json_t *facts = json_object_get(run, "facts");
    struct tc_doc *pairs = tc_doc_pairs(parent, LABEL_WIDTH);
    pairs->indent = 4;
    for (void *at = json_object_iter(facts); at; at = json_object_iter_next(facts, at))
        if (*json_object_iter_key(at))
            add_fact(pairs, json_object_iter_key(at), json_string_value(json_object_iter_value(at)));
    add_fact(pairs, "where", tc_json_string(run, "changed"));
    tc_doc_add(add_fact(pairs, "to accept", NULL), TC_DOC_CODE, tc_json_string(run, "update"));
    add_fact(pairs, "nearest", tc_json_string(run, "nearest"));
    add_fact(pairs, "because", tc_json_string(run, "because"));
    add_fact(pairs, "first bad", tc_json_string(run, "first_bad"));
    tc_doc_add(add_fact(pairs, "schedule", NULL), TC_DOC_LISTING, tc_json_string(run, "schedule"));
    add_evidence(add_fact(pairs, "evidence", NULL), run);
    add_file(pairs, view, "report", tc_json_string(run, "directory"), "/report.html");
    add_file(pairs, view, "attack", tc_json_string(run, "attack"), "");
    tc_doc_repeat(parent, pairs, "repeat", tc_json_string(run, "repeat"));
    TC_JSON_EACH (command, commands)
        tc_doc_repeat(parent, pairs, "or", json_string_value(command));
    return pairs;
}

/* A terminal has only the faults of a story, and only if there is no schedule. */
static void add_faults(struct tc_doc *pairs, const json_t *lines)
{
    struct tc_doc *faults = tc_doc_pair_as(pairs, "faults", NULL, NULL);
    for (size_t i = 0; i < json_array_size(lines) && i < TC_STORY_LINES_MAX; i++)
        if (tc_json_is(json_array_get(lines, i), "role", "fault"))
            tc_doc_add(faults, TC_DOC_PARAGRAPH, tc_json_string(json_array_get(lines, i), "text"));
}

struct tc_doc *tc_view_explain(struct tc_doc *parent, const struct tc_view *view, const char *title, const json_t *run)
{
    const json_t *summary = tc_row_summary(run);
    const char *check = tc_json_string(summary, "check");
    const bool has_story = tc_row_fails(run) && tc_json_has(run, "directory") && tc_json_has(run, "finding");
    json_auto_t *story =
        has_story ? tc_story_load(tc_json_string(run, "directory"), tc_json_string(run, "finding")) : NULL;
    struct tc_doc *section = tc_doc_section(parent, NULL, title), *page = tc_doc_only(section, TC_PAGE);
    section->class = "run";
    tc_doc_text(tc_doc_title(section), " ");
    add_status(tc_doc_title(section), run);
    tc_page_story(page, story, false);
    struct tc_doc *pairs = tc_doc_pairs(page, 0);
    if (tc_json_has(summary, "happened") && !story)
        tc_doc_pair(pairs, "What happened", tc_json_string(summary, "happened"));
    else if (!story)
        tc_doc_pair(pairs, "What happened", tc_json_string(run, "text"));
    if (strcmp(check, tc_buf_get(&view->summary.check)) != 0)
        tc_doc_pair(pairs, tc_row_outcome(run) == TC_SUMMARY_FAILED ? "What to check" : "What to do", check);
    pairs = tc_view_add_facts(section, view, run);
    if (!tc_json_has(run, "schedule"))
        add_faults(pairs, json_object_get(story, "story"));
    return section;
}

struct tc_doc *tc_view_explain_test(struct tc_doc *parent, const struct tc_view *view, const json_t *test)
{
    const json_t *run = tc_row_decisive(view->result, test);
    struct tc_doc *terminal = tc_doc_only(parent, TC_TERMINAL);
    tc_doc_text(tc_view_begin_line(terminal, tc_row_tone(test), tc_json_string(test, "verdict")),
                tc_json_string(test, "name"));
    struct tc_doc *pairs = tc_doc_pairs(terminal, LABEL_WIDTH);
    pairs->indent = 4;
    tc_doc_pair(pairs, tc_json_string(run, "finding"), tc_json_string(run, "text"));
    struct tc_doc *section = tc_view_explain(parent, view, tc_json_string(test, "name"), run ? run : test);
    pairs = tc_doc_pairs(section, LABEL_WIDTH);
    pairs->indent = 4;
    TC_JSON_EACH (remark, json_object_get(test, "remarks")) {
        const char *kind = tc_json_string(remark, "kind");
        if (tc_remark_is_reason(remark))
            tc_doc_pair_as(pairs, kind, strcmp(kind, TC_REMARK_OPEN) == 0 ? "Inconclusive" : "Failed",
                           tc_json_string(remark, "text"));
    }
    tc_doc_name_replicas(terminal, get_names(view, run));
    tc_doc_name_replicas(section, get_names(view, run));
    return section;
}

/* ---- the table of tests ---- */

static void add_runs(struct tc_doc *cell, const struct tc_view *view, const json_t *runs)
{
    struct tc_doc *fold = tc_doc_add(cell, TC_DOC_FOLD, NULL);
    tc_buf_counted(tc_doc_buf(tc_doc_title(fold)), json_array_size(runs), "run");
    TC_JSON_EACH (run, runs) {
        struct tc_doc *line = tc_doc_add(fold, TC_DOC_PARAGRAPH, NULL);
        add_status(line, run);
        tc_doc_format(line, " seed %s%s ", tc_json_string(run, "seed"),
                      tc_json_true(run, "repeated") ? ", repeated" : "");
        if (tc_json_has(run, "directory"))
            add_link(line, view, tc_json_string(run, "directory"), "/report.html", "report");
        tc_doc_add(fold, TC_DOC_PARAGRAPH, tc_json_string(json_object_get(run, "facts"), "tried"));
        tc_doc_add(fold, TC_DOC_COMMAND, tc_json_string(run, "repeat"));
    }
}

static void add_row(struct tc_doc *table, const struct tc_view *view, const json_t *test)
{
    const json_t *run = tc_row_decisive(view->result, test), *runs = json_object_get(test, "results");
    const bool has_title = tc_json_has(test, "title");
    struct tc_doc *row = tc_doc_row(table);
    add_status(tc_doc_cell(row, NULL), test);
    struct tc_doc *name = tc_doc_cell(row, NULL);
    if (tc_json_has(run, "directory"))
        add_link(name, view, tc_json_string(run, "directory"), "/report.html",
                 tc_json_string(test, has_title ? "title" : "name"));
    else
        tc_doc_text(name, tc_json_string(test, has_title ? "title" : "name"));
    if (has_title)
        tc_doc_add(name, TC_DOC_SMALL, tc_json_string(test, "name"));
    else if (!tc_json_is(test, "world", tc_json_string(view->result, "world")))
        tc_doc_addf(name, TC_DOC_SMALL, "%s, %s", tc_json_string(test, "protocol"),
                    tc_world_label(tc_json_string(test, "world")));
    struct tc_doc *cell = tc_doc_cell(row, NULL);
    tc_doc_add(cell, TC_DOC_PARAGRAPH, tc_json_string(run, has_title ? "place" : "text"));
    tc_doc_add(cell, TC_DOC_PARAGRAPH, run ? NULL : tc_json_string(test, "need"));
    if (tc_json_has(json_array_get(runs, 0), "seed"))
        add_runs(cell, view, runs);
    tc_doc_name_replicas(row, get_names(view, run));
}

void tc_view_add_tests(struct tc_doc *root, const struct tc_view *view, const char *title, const char *lead)
{
    static const struct tc_column columns[] = {{.name = "verdict"}, {.name = "test"}, {.name = "what happened"}};
    struct tc_doc *section = tc_doc_section(root, "tests", title);
    section->formats = TC_PAGE;
    tc_doc_page_lead(section, lead);
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    TC_JSON_EACH (test, view->tests)
        add_row(table, view, test);
}

/* ---- the whole ---- */

static void add_time(const json_t *result, const char *before, struct tc_buf *out)
{
    const double seconds = tc_json_number(result, "seconds");
    if (seconds <= 0 || seconds > 1e9)
        return;
    tc_buf_add(out, before);
    tc_buf_duration(out, (uint64_t)(seconds * 1e9));
}

/* What was not tested becomes a link to the section `id`. */
static void add_head(struct tc_doc *root, const struct tc_view *view, const char *id)
{
    struct tc_summary summary = view->summary; /* borrows the texts */
    TC_AUTO(tc_buf) detail = {0};
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "%s %s", view->kind->command, tc_json_string(view->result, "name"));
    tc_page_link_owners(mast, view->dir);
    tc_doc_add(mast, TC_DOC_TIME, tc_json_string(view->result, "started"));
    tc_buf_format(&detail, "exit %d", tc_result_exit_code(view->result));
    add_time(view->result, ", after ", &detail);
    summary.untested = (struct tc_buf){0};
    struct tc_doc *headline = tc_summary_headline(root, &summary, tc_buf_get(&detail));
    tc_summary_details(headline, &summary);
    if (view->summary.untested.len > 0)
        tc_doc_anchor(tc_doc_styled(headline, TC_DOC_PARAGRAPH, "note", "Not everything was tested. "), id,
                      "See what was left out.");
}

static void add_setup(struct tc_doc *root, const json_t *result)
{
    static const char *const labels[][2] = {
        {"summary", "Scenario"},  {"subject", "Cluster"}, {"cluster", "Cluster"}, {"replicas_text", "Replicas"},
        {"protocol", "Protocol"}, {"bug", "Seeded bug"},  {"seed", "Seed"},
    };
    struct tc_doc *section = tc_doc_section(root, "setup", "The command"), *pairs = tc_doc_pairs(section, 0);
    section->formats = TC_PAGE;
    for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
        tc_doc_pair(pairs, labels[i][1], tc_json_string(result, labels[i][0]));
    if (*tc_json_string(result, "world"))
        tc_doc_pair(pairs, "World", tc_world_label(tc_json_string(result, "world")));
    const char *repeat = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    tc_doc_add(section, TC_DOC_COMMAND, repeat ? repeat : tc_json_string(result, "command"));
    tc_doc_names_legend(section, tc_names_of(result));
}

static void add_closing(struct tc_doc *root, const struct tc_view *view)
{
    const int code = tc_result_exit_code(view->result);
    const size_t gaps = json_array_size(json_object_get(view->result, "untested"));
    TC_AUTO(tc_buf) page = {0};
    struct tc_doc *line = NULL;
    if (tc_json_is(view->result, "verdict", "skipped"))
        line = tc_doc_verdict_line(root, TC_TONE_WARN, "SKIPPED");
    else if (view->summary.outcome == TC_SUMMARY_INTERRUPTED)
        line = tc_doc_verdict_line(root, TC_TONE_WARN, "INTERRUPTED");
    else
        line = tc_doc_exit_line(root, tc_summary_outcome(code) == TC_SUMMARY_INCONCLUSIVE ? 3 : code);
    tc_doc_text(line, "  ");
    if (view->kind->add_sums)
        view->kind->add_sums(view->result, tc_doc_buf(line));
    else
        tc_doc_text(line, tc_json_string(view->result, "sentence"));
    if (gaps > 0)
        tc_doc_format(line, "; %zu kind%s of bug not tested", gaps, gaps == 1 ? "" : "s");
    add_time(view->result, ", in ", tc_doc_buf(line));
    if (code != 0)
        tc_doc_format(line, "   exit %d", code);
    tc_buf_format(&page, "%s/report.html", view->dir);
    if (access(tc_buf_get(&page), F_OK) == 0)
        tc_doc_format(tc_doc_line(root, 0), "report    %s", tc_buf_get(&page));
}

/* The grouped remarks, without those of the whole result that the summary has. Released by the caller. */
static json_t *list_further_remarks(const struct tc_view *view)
{
    json_t *groups = tc_view_group_remarks(view);
    for (size_t i = json_array_size(groups); i-- > 0;) {
        const char *text = tc_json_string(json_array_get(groups, i), "text");
        const bool is_told =
            strstr(tc_buf_get(&view->summary.notes), text) || strstr(tc_buf_get(&view->summary.notices), text);
        if (is_told && !*tc_json_string(json_array_get(groups, i), "cases"))
            json_array_remove(groups, i);
    }
    return groups;
}

void tc_view_describe(struct tc_document *document, const struct tc_view *view, bool is_whole)
{
    static const char *const files[] = {"sweep.tsv", "result.json", "junit.xml", NULL};
    struct tc_doc *root = tc_doc_begin(document, NULL);
    const unsigned lines = view->kind->summary_lines - (view->summary.notices.len > 0);
    if (is_whole) {
        json_auto_t *remarks = list_further_remarks(view);
        const size_t count = json_array_size(remarks) + json_array_size(json_object_get(view->result, "untested"));
        tc_doc_format(tc_doc_title(root), "%s %s", view->kind->command, tc_json_string(view->result, "name"));
        tc_doc_style(root, result_css);
        add_head(root, view, count > 0 ? "remarks" : "tests");
        tc_doc_add(root, TC_DOC_GAP, NULL);
        view->kind->add_sections(root, view);
        tc_view_add_remarks(root, view, remarks);
        add_setup(root, view->result);
        tc_doc_add(root, TC_DOC_GAP, NULL);
        tc_page_footer(root, TC_VERSION, files + (view->kind != &tc_result_sweep));
    }
    tc_summary_terminal(root, &view->summary, is_whole ? VERBOSE_LINES : lines);
    tc_doc_name_replicas(root, tc_names_of(view->result));
    add_closing(root, view);
}
