/* The layout of a summary. summary_run.c makes its texts. */
#include "summary.h"

#include "reports/document/idioms.h"
#include "reports/document/names.h"
#include "reports/document/tree.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define TEXT_COLUMNS (TC_SUMMARY_COLUMNS - TC_SUMMARY_LABEL_WIDTH - 3u)
#define CUT_MARK     " … (see the report)"

static const struct {
    const char *word, *lead;
    enum tc_tone tone;
} outcomes[] = {
    [TC_SUMMARY_PASSED] = {"passed", "Passed:", TC_TONE_GOOD},
    [TC_SUMMARY_FAILED] = {"failed", "Failed:", TC_TONE_BAD},
    [TC_SUMMARY_INCONCLUSIVE] = {"inconclusive", "Inconclusive:", TC_TONE_WARN},
    [TC_SUMMARY_ERROR] = {"error", "Error:", TC_TONE_BAD},
    [TC_SUMMARY_INTERRUPTED] = {"interrupted", "Interrupted:", TC_TONE_WARN},
};

enum tc_summary_outcome tc_summary_outcome(int64_t exit_code)
{
    switch (exit_code) {
    case 0:
        return TC_SUMMARY_PASSED;
    case 1:
    case 2:
        return TC_SUMMARY_FAILED;
    case 3:
    case 125: /* of a gate that was asked about one finding */
        return TC_SUMMARY_INCONCLUSIVE;
    case 130:
        return TC_SUMMARY_INTERRUPTED;
    default:
        return TC_SUMMARY_ERROR;
    }
}

const char *tc_summary_word(enum tc_summary_outcome outcome)
{
    assert(outcome <= TC_SUMMARY_INTERRUPTED);
    return outcomes[outcome].word;
}

enum tc_tone tc_summary_tone(enum tc_summary_outcome outcome)
{
    assert(outcome <= TC_SUMMARY_INTERRUPTED);
    return outcomes[outcome].tone;
}

const char *tc_summary_translate(const char *status)
{
    static const char *const words[][2] = {
        {"holds", "passed"},      {"shown", "passed"},          {"met", "passed"},
        {"violated", "failed"},   {"broken", "failed"},         {"missed", "failed"},
        {"threshold", "failed"},  {"beyond f", "failed"},       {"expected", "failed as expected"},
        {"open", "inconclusive"}, {"not judged", "not tested"}, {"set aside", "failed, but waived"},
    };
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(status, words[i][0]) == 0)
            return words[i][1];
    return status;
}

void tc_summary_free(struct tc_summary *summary)
{
    struct tc_buf *const texts[] = {&summary->headline, &summary->happened, &summary->means,   &summary->check,
                                    &summary->also,     &summary->untested, &summary->notes,   &summary->repeat,
                                    &summary->changed,  &summary->intended, &summary->nearest, &summary->warnings,
                                    &summary->notices,  &summary->accept};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        tc_buf_free(texts[i]);
    tc_found_list_free(&summary->findings);
}

struct tc_buf *tc_summary_entry(struct tc_buf *text)
{
    tc_buf_add(text, text->len > 0 ? "\n" : "");
    return text;
}

const struct tc_found *tc_summary_lead(struct tc_summary *summary)
{
    tc_found_sort(&summary->findings);
    const struct tc_found *found = tc_found_gravest(&summary->findings);
    summary->view.is_first_told = found != NULL;
    return found;
}

static void replace_text(struct tc_buf *text, const struct tc_buf *source)
{
    tc_buf_free(text);
    tc_buf_add(text, tc_buf_get(source));
}

void tc_summary_adopt(struct tc_summary *summary, const struct tc_found *found)
{
    summary->outcome = TC_SUMMARY_FAILED;
    replace_text(&summary->headline, &found->headline);
    replace_text(&summary->happened, &found->happened);
    replace_text(&summary->repeat, &found->repeat);
    if (summary->changed.len == 0)
        replace_text(&summary->check, &found->check);
}

static const char *skip_entry(const char *text)
{
    text += strcspn(text, "\n");
    return text + strspn(text, "\n");
}

static const char *read_text(struct tc_doc *node, const struct tc_buf *text)
{
    if (text->failed)
        tc_doc_fail(node);
    return tc_buf_get(text);
}

/* ---- terminal ---- */

/* One text of a summary on a terminal. */
struct part {
    const char *label; /* NULL: the headline */
    const struct tc_buf *source;
    struct tc_buf text; /* as the writer will show it, since escapes and replicas' names change its length */
    size_t columns;
    unsigned entries, lines_needed, lines_given;
};

static unsigned count_lines(const char *entry, size_t columns)
{
    unsigned lines = 0;
    do {
        entry += tc_doc_fit_line(entry, columns);
        entry += strspn(entry, " ");
        lines++;
    } while (*entry && *entry != '\n');
    return lines;
}

static void measure_part(struct tc_doc *parent, const json_t *names, struct part *part)
{
    struct tc_doc *hidden = tc_doc_only(tc_doc_only(parent, TC_PAGE), TC_TERMINAL);
    for (const char *at = read_text(parent, part->source); *at; at = skip_entry(at))
        tc_doc_addf(hidden, TC_DOC_PARAGRAPH, "%.*s%s", (int)strcspn(at, "\n"), at, part->label ? "" : ".");
    tc_doc_name_replicas(hidden, names);
    tc_doc_plain(hidden, &part->text);
    for (const char *at = read_text(parent, &part->text); *at; at = skip_entry(at)) {
        part->entries++;
        part->lines_needed += count_lines(at, part->columns);
    }
}

/* The parts take one line each in turn, so that a long text cannot displace a short one. */
static void share_lines(struct part *parts, size_t count, unsigned used, unsigned lines_max)
{
    for (unsigned round = 0; round == 0 || round < lines_max; round++)
        for (size_t i = 0; i < count; i++)
            if (round < parts[i].lines_needed && (round == 0 || used < lines_max)) {
                parts[i].lines_given++;
                used++;
            }
}

/* Adds `lines` lines of an entry. `omitted` counts the entries after it that get no line. */
static void add_wrapped(struct tc_doc *pair, const char *entry, size_t columns, unsigned lines, unsigned omitted)
{
    char mark[64] = "";
    for (; lines > 1; lines--) {
        const size_t len = tc_doc_fit_line(entry, columns);
        tc_doc_addf(pair, TC_DOC_PARAGRAPH, "%.*s", (int)len, entry);
        entry += len + strspn(entry + len, " ");
    }
    if (omitted > 0)
        snprintf(mark, sizeof mark, " … (%u more in the report)", omitted);
    else if (count_lines(entry, columns) > 1)
        snprintf(mark, sizeof mark, CUT_MARK);
    const size_t len = tc_doc_fit_line(entry, columns - tc_doc_count_columns(mark, strlen(mark)));
    tc_doc_addf(pair, TC_DOC_PARAGRAPH, "%.*s%s", (int)len, entry, mark);
}

static void add_part(struct tc_doc *parent, const struct part *part, enum tc_summary_outcome outcome)
{
    struct tc_doc *pairs = tc_doc_pairs(parent, part->label ? TC_SUMMARY_LABEL_WIDTH : 0);
    const char *entry = tc_buf_get(&part->text);
    unsigned left = part->lines_given;
    for (unsigned later = part->entries; left > 0 && later-- > 0; entry = skip_entry(entry)) {
        const unsigned needed = count_lines(entry, part->columns), room = left > later ? left - later : 1;
        const unsigned lines = needed < room ? needed : room;
        struct tc_doc *pair = tc_doc_pair(pairs, part->label, NULL);
        if (!part->label) {
            pairs->indent = 0;
            tc_doc_add(tc_doc_title(pair), TC_DOC_STRONG, outcomes[outcome].lead)->tone = tc_summary_tone(outcome);
        }
        left -= lines;
        add_wrapped(pair, entry, part->columns, lines, left == 0 ? later : 0);
    }
}

static void add_command(struct tc_doc *parent, const char *label, const struct tc_buf *command)
{
    struct tc_doc *pair = tc_doc_pair(tc_doc_pairs(parent, TC_SUMMARY_LABEL_WIDTH), label, NULL);
    tc_doc_add(pair, TC_DOC_COMMAND, read_text(parent, command));
}

/* Adds what follows the text `after`, and is never cut. */
static void add_uncut(struct tc_doc *parent, const struct tc_summary *summary, const struct tc_buf *after)
{
    if (after == &summary->changed)
        add_command(parent, "if intended", &summary->intended);
    if (after == &summary->happened && summary->view.is_first_told)
        tc_found_show_first(parent, summary->findings.items);
    if (after == (summary->is_count ? &summary->headline : &summary->check)) {
        tc_found_show(parent, &summary->findings, &summary->view);
        add_command(parent, "to accept", &summary->accept);
    }
    if (after != &summary->notes)
        return;
    struct tc_doc *pairs = tc_doc_pairs(parent, TC_SUMMARY_LABEL_WIDTH);
    for (const char *at = read_text(parent, &summary->notices); *at; at = skip_entry(at)) {
        TC_AUTO(tc_buf) entry = {0};
        tc_buf_bytes(&entry, at, strcspn(at, "\n"));
        tc_doc_wrap(tc_doc_pair(pairs, "note", NULL), read_text(parent, &entry), TEXT_COLUMNS);
    }
}

void tc_summary_terminal(struct tc_doc *parent, const struct tc_summary *summary, unsigned lines_max)
{
    const bool has_failed = summary->outcome == TC_SUMMARY_FAILED;
    const bool is_open = summary->outcome == TC_SUMMARY_INCONCLUSIVE;
    struct part parts[] = {
        {.source = &summary->headline},
        {.source = &summary->changed, .label = "what changed"},
        {.source = &summary->nearest, .label = "nearest"},
        {.source = &summary->happened, .label = "what happened"},
        {.source = &summary->check, .label = has_failed ? "what to check" : "what to do"},
        {.source = &summary->also, .label = is_open ? "also open" : "also failed"},
        {.source = &summary->warnings, .label = "warning"},
        {.source = &summary->untested, .label = "not tested"},
        {.source = &summary->notes, .label = "note"},
    };
    const size_t count = sizeof parts / sizeof *parts;
    struct tc_doc *terminal = tc_doc_only(parent, TC_TERMINAL);
    struct tc_doc *texts = tc_doc_add(terminal, TC_DOC_GROUP, NULL);
    struct tc_doc *commands = tc_doc_pairs(terminal, TC_SUMMARY_LABEL_WIDTH);
    unsigned used = summary->intended.len > 0;
    for (const char *at = read_text(parent, &summary->repeat); *at; at = skip_entry(at), used++)
        tc_doc_addf(tc_doc_pair(commands, "repeat", NULL), TC_DOC_COMMAND, "%.*s", (int)strcspn(at, "\n"), at);
    for (size_t i = 0; i < count; i++) {
        parts[i].columns =
            parts[i].label ? TEXT_COLUMNS : TC_SUMMARY_COLUMNS - strlen(outcomes[summary->outcome].lead) - 1;
        measure_part(terminal, summary->names, &parts[i]);
    }
    share_lines(parts, count, used, lines_max);
    for (size_t i = 0; i < count; i++) {
        add_part(texts, &parts[i], summary->outcome);
        tc_buf_free(&parts[i].text);
        add_uncut(texts, summary, parts[i].source);
    }
    tc_doc_name_replicas(terminal, NULL); /* the wrapped lines must not change any more */
}

/* ---- page and Markdown ---- */

struct tc_doc *tc_summary_headline(struct tc_doc *root, const struct tc_summary *summary, const char *detail)
{
    static const char *const ordinary[] = {"a ", "an ", "the ", "no ", "two ", "correct ", "all ", "as ", "replica "};
    const struct tc_headline words = {
        .tone = tc_summary_tone(summary->outcome), .status = tc_summary_word(summary->outcome), .detail = detail};
    struct tc_doc *headline = tc_doc_page_headline(root, &words);
    struct tc_buf *title = tc_doc_buf(tc_doc_title(headline));
    tc_buf_add(title, read_text(root, &summary->headline));
    /* Any other first word may be the name of a replica or a file, which keeps its spelling. */
    for (size_t i = 0; i < sizeof ordinary / sizeof *ordinary; i++)
        if (strncmp(tc_buf_get(title), ordinary[i], strlen(ordinary[i])) == 0)
            title->data[0] = (char)toupper((unsigned char)title->data[0]);
    return headline;
}

static void add_entries(struct tc_doc *pairs, const char *label, const struct tc_buf *text)
{
    for (const char *at = read_text(pairs, text); *at; at = skip_entry(at), label = NULL)
        tc_doc_format(tc_doc_pair(pairs, label, NULL), "%.*s", (int)strcspn(at, "\n"), at);
}

static void add_list(struct tc_doc *parent, const struct tc_summary *summary)
{
    tc_found_show(parent, &summary->findings, &summary->view);
    if (summary->accept.len == 0)
        return;
    struct tc_doc *group = tc_doc_styled(parent, TC_DOC_GROUP, "repeat", NULL);
    tc_doc_add(group, TC_DOC_HEADING, "To accept as known");
    tc_doc_add(group, TC_DOC_COMMAND, read_text(parent, &summary->accept));
}

void tc_summary_details(struct tc_doc *parent, const struct tc_summary *summary)
{
    const bool has_failed = summary->outcome == TC_SUMMARY_FAILED;
    const bool is_open = summary->outcome == TC_SUMMARY_INCONCLUSIVE;
    struct tc_doc *details = tc_doc_only(parent, TC_PAGE | TC_MARKDOWN);
    if (summary->is_count)
        add_list(details, summary);
    struct tc_doc *pairs = tc_doc_pairs(details, 0);
    add_entries(pairs, "What changed", &summary->changed);
    tc_doc_add(tc_doc_pair(pairs, "If intended", NULL), TC_DOC_CODE, read_text(parent, &summary->intended));
    add_entries(pairs, "Nearest", &summary->nearest);
    add_entries(pairs, "What happened", &summary->happened);
    add_entries(pairs, "What this means", &summary->means);
    add_entries(pairs, has_failed ? "What to check" : "What to do", &summary->check);
    if (summary->view.is_first_told)
        tc_found_show_first(details, summary->findings.items);
    if (!summary->is_count && summary->findings.count > 0) {
        add_list(details, summary);
        pairs = tc_doc_pairs(details, 0);
    }
    add_entries(pairs, is_open ? "Also open" : "Also failed", &summary->also);
    add_entries(pairs, "Warning", &summary->warnings);
    add_entries(pairs, "Not tested", &summary->untested);
    add_entries(pairs, "Note", &summary->notes);
    add_entries(pairs, summary->notes.len > 0 ? NULL : "Note", &summary->notices);
    struct tc_doc *commands = tc_doc_styled(details, TC_DOC_GROUP, "repeat", NULL);
    for (const char *at = read_text(parent, &summary->repeat); *at; at = skip_entry(at))
        tc_doc_addf(commands, TC_DOC_COMMAND, "%.*s", (int)strcspn(at, "\n"), at);
}
