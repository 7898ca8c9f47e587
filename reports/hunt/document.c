/* The document of a hunt: its summary, the violations with the commands that repeat them, then the runs. */
#include "document.h"

#include "proxy/base/worlds.h"
#include "reports/document/names.h"
#include "reports/page/blocks.h"

#include <inttypes.h>

#define LIST_WIDTH  8u /* of the labels below the table of strategies */
#define KEEP_ADVICE "Copy the attack.lua of this command into your project, and run it as a regression test."

/* The two lists of pairs in the section of a violation look like one. */
static const char style[] = ".why+.why{margin-top:10px}section .why dt{min-width:8em}";

struct verdict {
    enum tc_tone tone;
    const char *word;
};

static struct verdict choose_verdict(int exit_code)
{
    switch (exit_code) {
    case 0:
        return (struct verdict){TC_TONE_GOOD, "PASS"};
    case 1:
        return (struct verdict){TC_TONE_BAD, "FAIL"};
    case 3:
        return (struct verdict){TC_TONE_WARN, "INCONCLUSIVE"};
    case 130:
        return (struct verdict){TC_TONE_WARN, "INTERRUPTED"};
    default:
        return (struct verdict){TC_TONE_BAD, "ERROR"};
    }
}

static void add_note(void *pairs, const char *label, const char *text)
{
    tc_doc_pair(pairs, label, text);
}

static void add_effort(struct tc_doc *line, const struct tc_hunt_result *r)
{
    tc_hunt_add_effort(r, tc_doc_buf(line));
    tc_doc_format(line, ", in %.1f s", r->seconds);
    if (r->shards_merged)
        tc_doc_format(line, ", %u of %u shards merged", r->shards_merged, r->shards);
    if (r->bug[0])
        tc_doc_format(line, "; seeded bug %s", r->bug);
    if (r->corpus[0]) {
        tc_doc_text(line, "; ");
        tc_buf_count(tc_doc_buf(line), r->corpus_size);
        tc_doc_format(line, " schedule%s in the corpus %s", r->corpus_size == 1 ? "" : "s", r->corpus);
    }
}

static bool has_regression_attack(const struct tc_hunt_result *r, const struct tc_summary *summary)
{
    const struct tc_hunt_group *lead = tc_hunt_group_of(r, tc_found_gravest(&summary->findings));
    return lead && lead->has_attack && lead->attack_command[0];
}

static void add_head(struct tc_doc *root, const struct tc_hunt_result *r, const char *dir,
                     const struct tc_summary *summary)
{
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "hunt %s", r->name);
    tc_doc_add(mast, TC_DOC_SPAN, r->protocol);
    tc_doc_add(mast, TC_DOC_SPAN, tc_world_label(r->world));
    tc_doc_add(mast, TC_DOC_SPAN, r->cluster);
    tc_page_link_owners(mast, dir);

    struct tc_doc *headline = tc_summary_headline(root, summary, NULL);
    tc_summary_details(headline, summary);
    if (has_regression_attack(r, summary))
        tc_doc_styled(headline, TC_DOC_PARAGRAPH, "fine", KEEP_ADVICE);
    tc_doc_names_legend(headline, summary->names);
}

/* Only a page groups the digits. */
static void add_count(struct tc_doc *row, uint64_t count)
{
    struct tc_doc *cell = tc_doc_cell(row, NULL);
    tc_doc_format(tc_doc_only(cell, TC_TERMINAL), "%" PRIu64, count == TC_NEVER_NS ? 0 : count);
    if (count != TC_NEVER_NS)
        tc_buf_count(tc_doc_buf(tc_doc_only(cell, TC_PAGE)), count);
}

static void add_strategy(struct tc_doc *table, const struct tc_hunt_result *r, uint32_t at)
{
    const struct tc_hunt_sum *sum = &r->strategies[at].sum;
    const struct tc_hunt_first first = tc_hunt_first_find(r, at);
    struct tc_doc *row = tc_doc_row(table);
    struct tc_doc *name = tc_doc_cell(row, r->strategies[at].name);
    add_count(row, sum->runs);
    add_count(row, tc_hunt_rate(r, sum));
    add_count(row, sum->effective);
    add_count(row, sum->inconclusive);
    add_count(row, sum->violated);
    if (first.index == TC_HUNT_NEVER)
        tc_doc_styled(row, TC_DOC_CELL, "none", "–")->formats = TC_PAGE;
    else
        tc_doc_addf(row, TC_DOC_CELL, "run %" PRIu64 ", %.1f s", first.index, first.seconds);
    if (!r->strategies[at].cannot[0])
        return;
    tc_doc_add(name, TC_DOC_SMALL, " can do nothing here")->formats = TC_PAGE;
    if (sum->runs > 0)
        return;
    struct tc_doc *brief = tc_doc_row(table);
    row->formats = TC_PAGE;
    brief->formats = TC_TERMINAL;
    tc_doc_cell(brief, r->strategies[at].name);
    tc_doc_cell(brief, "-");
    tc_doc_cell(brief, "  can do nothing here");
}

static void add_strategies(struct tc_doc *root, const struct tc_hunt_result *r)
{
    const bool is_hourly = tc_hunt_has_processes(r);
    const struct tc_column columns[] = {
        {.name = "strategy", .width = 14},
        {.name = "runs", .is_number = true, .width = 8},
        {.name = is_hourly ? "runs/hour of one processor" : "runs/s of one processor",
         .terminal_name = is_hourly ? "runs/h" : "runs/s",
         .is_number = true,
         .width = 8},
        {.name = "effective faults", .is_number = true, .width = 18},
        {.name = "inconclusive", .is_number = true, .width = 14},
        {.name = "failed", .terminal_name = "violated", .is_number = true, .width = 10},
        {.name = "first find", .gap = 2},
    };
    struct tc_doc *section = tc_doc_section(root, NULL, "Strategies");
    add_effort(tc_doc_page_lead(section, NULL), r);
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    for (uint32_t i = 0; i < r->strategy_count; i++)
        add_strategy(table, r, i);
    if (r->group_count > 0) /* else the summary has this command */
        tc_doc_add(tc_doc_styled(tc_doc_only(section, TC_PAGE), TC_DOC_GROUP, "repeat", NULL), TC_DOC_COMMAND,
                   r->command);
}

static void add_oracles(struct tc_doc *root, const struct tc_hunt_result *r)
{
    static const struct tc_column columns[] = {
        {.width = LIST_WIDTH, .formats = TC_TERMINAL},
        {.name = "oracle", .width = 22},
        {.name = "runs", .is_number = true, .formats = TC_PAGE},
        {.name = "first run", .is_number = true, .formats = TC_PAGE},
        {.formats = TC_TERMINAL},
    };
    if (r->oracle_count == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, NULL, "Oracles that failed");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->headless = TC_TERMINAL;
    for (uint32_t i = 0; i < r->oracle_count; i++) {
        const struct tc_hunt_first *seen = &r->oracles[i].seen;
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, i == 0 ? "oracles" : NULL);
        tc_doc_cell(row, r->oracles[i].name);
        tc_doc_cell_count(row, seen->runs);
        tc_doc_cell_count(row, seen->index);
        tc_doc_addf(row, TC_DOC_CELL, "violated in %" PRIu64 " run%s, first in run %" PRIu64, seen->runs,
                    seen->runs == 1 ? "" : "s", seen->index);
    }
}

static void add_beyond(struct tc_doc *root, uint64_t runs)
{
    struct tc_doc *pair = tc_doc_pair_as(tc_doc_pairs(root, TC_HUNT_LABEL_WIDTH), "beyond f", NULL, NULL);
    if (runs > 0)
        tc_doc_format(pair, "%" PRIu64 " run%s had a breach with more than f faulty, as theory allows", runs,
                      runs == 1 ? "" : "s");
}

static void add_slowest(struct tc_doc *root, const struct tc_hunt_result *r)
{
    static const struct tc_column columns[] = {
        {.name = "the traitor's messages", .formats = TC_PAGE},
        {.name = "round", .is_number = true, .formats = TC_PAGE},
        {.width = LIST_WIDTH, .formats = TC_TERMINAL},
        {.width = 9, .formats = TC_TERMINAL},
        {.name = "times slower", .is_number = true, .width = 8},
        {.formats = TC_TERMINAL},
    };
    if (r->slow_count == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, NULL, "The slowest actions");
    struct tc_doc *lead = tc_doc_page_lead(section, "The greedy search of ");
    tc_doc_add(lead, TC_DOC_EMPHASIS, "performance");
    tc_doc_text(lead, ": in each round the slowest actions on one type of the traitor's messages, added to the "
                      "slowest of the rounds before, compared with the same seeds without actions.");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->headless = TC_TERMINAL;
    for (uint32_t i = 0; i < r->slow_count; i++) {
        const struct tc_hunt_slow *slow = &r->slowest[i];
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, slow->action);
        tc_doc_cell_count(row, slow->round);
        tc_doc_cell(row, i == 0 ? "slowest" : NULL);
        struct tc_doc *round = tc_doc_cell(row, NULL);
        if (i == 0 || slow->round != r->slowest[i - 1].round)
            tc_doc_format(round, "round %u", slow->round);
        tc_doc_addf(row, TC_DOC_CELL, "%.1f", slow->times);
        tc_doc_addf(row, TC_DOC_CELL, "times slower   %s", slow->action);
    }
}

static void add_code(struct tc_doc *root, const struct tc_hunt_code *code)
{
    if (code->program_count == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, NULL, "Code that the runs reached");
    section->indent = 2;
    for (uint32_t i = 0; i < code->program_count; i++)
        tc_hunt_add_reached(&code->programs[i], tc_doc_buf(tc_doc_add(section, TC_DOC_PARAGRAPH, NULL)));
    if (!code->has_list)
        return;
    tc_hunt_add_unread(code, tc_doc_buf(tc_doc_add(section, TC_DOC_PARAGRAPH, NULL)));
    struct tc_doc *line = tc_doc_add(section, TC_DOC_PARAGRAPH, NULL);
    tc_doc_link(line, TC_HUNT_UNREACHED, TC_HUNT_UNREACHED);
    tc_doc_text(line, " lists the rest by file and function.");
}

static void add_remarks(struct tc_doc *root, const struct tc_hunt_result *r)
{
    const int code = tc_hunt_exit_code(r);
    const bool can_resume = r->interrupted || (!r->complete && !r->error[0]);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    struct tc_doc *notes = tc_doc_pairs(tc_doc_only(root, TC_TERMINAL), TC_HUNT_LABEL_WIDTH);
    tc_hunt_notes(r, add_note, notes);
    if (r->corpus[0])
        tc_doc_format(tc_doc_pair(notes, "corpus", NULL), "%" PRIu64 " schedule%s in %s", r->corpus_size,
                      r->corpus_size == 1 ? "" : "s", r->corpus);
    tc_doc_pair(notes, "error", r->error);
    if (code == 3)
        tc_doc_pair(notes, "why", tc_hunt_why(r));
    if (can_resume && r->shards_merged == 0)
        tc_doc_pair(notes, "go on with", "the same command and --resume");
    if (r->shards_merged > 0 && r->shards_merged < r->shards)
        tc_doc_format(tc_doc_pair(notes, "note", NULL), "%u of %u shards: the others are missing", r->shards_merged,
                      r->shards);
}

static void add_last_line(struct tc_doc *root, const struct tc_hunt_result *r, const char *dir)
{
    const int code = tc_hunt_exit_code(r);
    const struct verdict verdict = choose_verdict(code);
    struct tc_doc *line = tc_doc_verdict_line(root, verdict.tone, verdict.word);
    tc_doc_text(line, "  ");
    tc_hunt_add_effort(r, tc_doc_buf(line));
    tc_doc_format(line, ", %u kind%s of violation   %.1f s", r->group_count, r->group_count == 1 ? "" : "s",
                  r->seconds);
    if (code != 0)
        tc_doc_format(line, "   exit %d", code);
    tc_doc_format(line, "   report %s/report.html", dir);
}

static void add_sections(struct tc_doc *root, const struct tc_hunt_result *r, const struct tc_found_list *findings,
                         const char *dir)
{
    const struct tc_hunt_group *lead = tc_hunt_group_of(r, tc_found_gravest(findings));
    if (lead)
        tc_hunt_describe_group(root, r, lead, dir);
    for (const struct tc_hunt_group *g = r->groups; g < r->groups + r->group_count; g++)
        if (g != lead)
            tc_hunt_describe_group(root, r, g, dir);
    if (r->groups_lost > 0)
        tc_doc_format(tc_doc_line(root, 2), "%" PRIu64 " more violated runs, of kinds that were not kept",
                      r->groups_lost);
    tc_hunt_describe_reach(root, r);
    add_code(root, &r->code);
    add_strategies(root, r);
    add_oracles(root, r);
    add_beyond(root, tc_hunt_total(r).expected);
    add_slowest(root, r);
    add_remarks(root, r);
    tc_hunt_describe_tests(root, r, findings, dir);
    tc_page_footer(root, TC_VERSION, (const char *[]){"result.json", "junit.xml", NULL});
}

static void add_brief(struct tc_doc *root, const struct tc_hunt_result *r, const struct tc_summary *summary)
{
    const bool has_attack = has_regression_attack(r, summary);
    tc_summary_terminal(root, summary, TC_SUMMARY_LINES - has_attack);
    if (has_attack)
        tc_doc_pair(tc_doc_pairs(root, TC_SUMMARY_LABEL_WIDTH), "keep", KEEP_ADVICE);
}

/* A document that is not `whole` has only the summary for a terminal. */
static void describe_hunt(struct tc_document *document, const struct tc_hunt_result *r, const char *dir, bool whole)
{
    json_auto_t *names = tc_hunt_names(r);
    struct tc_summary summary = {.names = names};
    struct tc_doc *root = tc_doc_begin(document, "hunt ");
    tc_doc_text(tc_doc_title(root), r->name);
    tc_doc_style(root, style);
    tc_hunt_summarise(&summary, r, dir);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    if (whole) {
        add_head(root, r, dir, &summary);
        add_sections(root, r, &summary.findings, dir);
    } else {
        add_brief(root, r, &summary);
    }
    tc_doc_name_replicas(root, names);
    add_last_line(root, r, dir);
    tc_summary_free(&summary);
}

int tc_hunt_report(const char *dir, const struct tc_hunt_result *result, struct tc_error *err)
{
    struct tc_document document;
    describe_hunt(&document, result, dir, true);
    const int status = tc_doc_save_all(&document, dir, NULL, err);
    tc_doc_free(&document);
    return status;
}

char *tc_hunt_terminal(const struct tc_hunt_result *result, const char *dir, bool color, bool verbose)
{
    struct tc_document document;
    struct tc_buf out = {0};
    describe_hunt(&document, result, dir, verbose);
    tc_doc_terminal(&document, color, &out);
    tc_doc_free(&document);
    if (!out.failed)
        return out.data;
    tc_buf_free(&out);
    return NULL;
}
