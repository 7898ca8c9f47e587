/* A document as Markdown. Each block begins with an empty line. Within a cell, an item or a pair, blocks are words of
 * one line. */
#include "tree.h"

#include <ctype.h>
#include <string.h>

#define FENCE_MIN 3u

/* Whether the line so far could be the start of a list, a rule or an indented block. */
static bool is_line_start(const struct tc_buf *out, const char *allowed)
{
    size_t len = out->len;
    while (len > 0 && strchr(allowed, out->data[len - 1]))
        len--;
    return len == 0 || out->data[len - 1] == '\n';
}

/* Whether the character at `at` would be markup, or begin a link, if it were added to `out`. */
static bool is_markup(const char *at, const struct tc_buf *out)
{
    const int before = out->len > 0 ? (unsigned char)out->data[out->len - 1] : '\n';
    if (*at == ':')
        return at[1] == '/';
    if (*at == '.' && before == 'w')
        return true;
    if (*at == '.' || *at == ')')
        return isdigit(before) && at[1] == ' ' && is_line_start(out, "- 0123456789");
    if (*at == '-' || *at == '+')
        return is_line_start(out, "- ");
    return strchr("\\`*_{}[]<>|~&#!@$", *at) != NULL;
}

static void write_text(const char *text, struct tc_buf *out)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, text);
    const char *at = tc_buf_get(&line);
    if (is_line_start(out, "- "))
        at += strspn(at, " ");
    for (; *at; at++) {
        tc_buf_add(out, is_markup(at, out) ? "\\" : "");
        tc_buf_bytes(out, at, 1);
    }
    out->failed |= line.failed;
}

/* Backslashes escape nothing between backticks, so code that could end them, or a cell, is written as text. */
static void write_code(const struct tc_doc *code, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    tc_doc_plain(code, &text);
    if (strpbrk(tc_buf_get(&text), "`|<[\n"))
        write_text(tc_buf_get(&text), out);
    else
        tc_buf_format(out, "`%s`", tc_buf_get(&text));
    out->failed |= text.failed;
}

static void write_words(const struct tc_doc *node, struct tc_buf *out)
{
    static const char *const marks[TC_TONE_MUTE + 1] = {
        [TC_TONE_GOOD] = "✅ ", [TC_TONE_BAD] = "❌ ", [TC_TONE_WARN] = "⚠️ "};
    static const char *const around[TC_DOC_KINDS] = {[TC_DOC_STRONG] = "**", [TC_DOC_EMPHASIS] = "*"};
    if (node->_kind == TC_DOC_CODE) {
        write_code(node, out);
        return;
    }
    if (node->_kind == TC_DOC_TEXT)
        write_text(tc_buf_get(&node->_text), out);
    if (node->_kind == TC_DOC_STATUS)
        tc_buf_add(out, marks[node->tone]);
    if (tc_doc_is_dash(node, TC_MARKDOWN))
        tc_buf_add(out, TC_DOC_DASH);
    if (node->_title && tc_doc_is_shown(node->_title, TC_MARKDOWN)) {
        tc_buf_add(out, "**");
        write_words(node->_title, out);
        tc_buf_add(out, "** ");
    }
    tc_buf_add(out, around[node->_kind]);
    for (const struct tc_doc *part = tc_doc_first(node, TC_MARKDOWN); part; part = tc_doc_next(part, TC_MARKDOWN)) {
        tc_buf_add(out, tc_doc_is_block(part) ? " " : "");
        write_words(part, out);
    }
    tc_buf_add(out, around[node->_kind]);
}

static void write_line(const char *before, const struct tc_doc *node, struct tc_buf *out)
{
    if (!tc_doc_is_shown(node, TC_MARKDOWN))
        return;
    tc_buf_add(out, before);
    write_words(node, out);
    tc_buf_add(out, "\n");
}

/* The fence is longer than any run of backticks in the text, which therefore cannot end it. */
static void write_fenced(const struct tc_doc *node, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0}, fence = {0};
    size_t len = FENCE_MIN, run = 0;
    tc_doc_plain(node, &text);
    if (text.len > 0 && text.data[text.len - 1] != '\n')
        tc_buf_add(&text, "\n");
    for (const char *at = tc_buf_get(&text); *at; at++) {
        run = *at == '`' ? run + 1 : 0;
        if (run >= len)
            len = run + 1;
    }
    for (size_t i = 0; i < len; i++)
        tc_buf_add(&fence, "`");
    tc_buf_format(out, "\n%stext\n%s%s\n", tc_buf_get(&fence), tc_buf_get(&text), tc_buf_get(&fence));
    out->failed |= text.failed || fence.failed;
}

static void write_row(const struct tc_doc *row, bool is_blank, struct tc_buf *out)
{
    for (const struct tc_doc *cell = tc_doc_first(row, TC_MARKDOWN); cell; cell = tc_doc_next(cell, TC_MARKDOWN)) {
        tc_buf_add(out, "| ");
        if (!is_blank)
            write_words(cell, out);
        tc_buf_add(out, " ");
    }
    tc_buf_add(out, "|\n");
}

static void write_table(const struct tc_doc *table, struct tc_buf *out)
{
    const struct tc_doc *column = tc_doc_first(table->_title, TC_MARKDOWN);
    tc_buf_add(out, "\n");
    write_row(table->_title, table->headless & TC_MARKDOWN, out);
    for (; column; column = tc_doc_next(column, TC_MARKDOWN))
        tc_buf_add(out, column->_is_number ? "|--:" : "|---");
    tc_buf_add(out, "|\n");
    for (const struct tc_doc *row = tc_doc_first(table, TC_MARKDOWN); row; row = tc_doc_next(row, TC_MARKDOWN))
        write_row(row, false, out);
}

static void write_list(const struct tc_doc *list, struct tc_buf *out)
{
    tc_buf_add(out, "\n");
    for (const struct tc_doc *item = list->_children.first; item; item = item->_next)
        write_line(list->_kind == TC_DOC_STEPS ? "1. " : "- ", item, out);
}

/* A command keeps its fence, which has a button that copies it. */
static void write_pair(const struct tc_doc *pair, struct tc_buf *out)
{
    const struct tc_doc *value = tc_doc_first(pair, TC_MARKDOWN);
    if (value->_kind != TC_DOC_COMMAND || tc_doc_next(value, TC_MARKDOWN)) {
        write_line("\n", pair, out);
        return;
    }
    tc_buf_add(out, "\n**");
    write_words(pair->_title, out);
    tc_buf_add(out, "**\n");
    write_fenced(value, out);
}

static void write_headline(const struct tc_doc *headline, struct tc_buf *out)
{
    const char *status = tc_doc_field(headline, "status");
    tc_buf_add(out, out->len > 0 ? "\n## " : "## ");
    write_words(headline->_title, out);
    tc_buf_add(out, *status ? ": " : "");
    write_text(status, out);
    tc_buf_add(out, "\n");
}

static void write_blocks(const struct tc_doc *parent, struct tc_buf *out)
{
    for (const struct tc_doc *node = tc_doc_first(parent, TC_MARKDOWN); node; node = tc_doc_next(node, TC_MARKDOWN)) {
        switch (node->_kind) {
        case TC_DOC_HEADLINE:
            write_headline(node, out);
            write_blocks(node, out);
            break;
        case TC_DOC_SECTION:
            write_line("\n### ", node->_title, out);
            write_blocks(node, out);
            break;
        case TC_DOC_FOLD:
            tc_buf_format(out, "\n<details%s><summary>", node->is_open ? " open" : "");
            tc_doc_plain_escaped(node->_title, out);
            tc_buf_add(out, "</summary>\n");
            write_blocks(node, out);
            tc_buf_add(out, "\n</details>\n");
            break;
        case TC_DOC_PART:
        case TC_DOC_GROUP:
        case TC_DOC_PAIRS:
            write_blocks(node, out);
            break;
        case TC_DOC_PAIR:
            write_pair(node, out);
            break;
        case TC_DOC_LIST:
        case TC_DOC_STEPS:
            write_list(node, out);
            break;
        case TC_DOC_COMMAND:
        case TC_DOC_LISTING:
            write_fenced(node, out);
            break;
        case TC_DOC_TABLE:
            write_table(node, out);
            break;
        default:
            write_line(node->_kind == TC_DOC_HEADING ? "\n#### " : "\n", node, out);
        }
    }
}

void tc_doc_markdown(const struct tc_document *document, struct tc_buf *out)
{
    out->failed |= !tc_doc_is_whole(document);
    if (!out->failed)
        write_blocks(&document->_root, out);
    tc_buf_add(out, "\n");
}
