#include "idioms.h"

#include <assert.h>
#include <string.h>

struct tc_doc *tc_doc_line(struct tc_doc *parent, unsigned indent)
{
    struct tc_doc *line = tc_doc_add(parent, TC_DOC_PARAGRAPH, NULL);
    line->formats = TC_TERMINAL;
    line->indent = indent;
    return line;
}

size_t tc_doc_count_columns(const char *text, size_t len)
{
    size_t columns = 0;
    for (size_t i = 0; i < len; i++)
        columns += ((unsigned char)text[i] & 0xc0u) != 0x80u;
    return columns;
}

size_t tc_doc_fit_line(const char *text, size_t columns)
{
    size_t len = 0;
    while (text[len] && text[len] != '\n') {
        const size_t word = len + strspn(text + len, " ");
        size_t end = word + strcspn(text + word, " \n");
        if (text[word] == '-' && text[word + 1] == '-' && text[end] == ' ')
            end += 1 + strcspn(text + end + 1, " \n");
        if (len > 0 && tc_doc_count_columns(text, end) > columns)
            break;
        len = end;
    }
    return len;
}

void tc_doc_wrap(struct tc_doc *parent, const char *text, size_t columns)
{
    while (*text) {
        const size_t len = tc_doc_fit_line(text, columns);
        tc_doc_format(tc_doc_line(parent, 0), "%.*s", (int)len, text);
        text += len + strspn(text + len, " \n");
    }
}

struct tc_doc *tc_doc_verdict_line(struct tc_doc *parent, enum tc_tone tone, const char *word)
{
    struct tc_doc *line = tc_doc_line(parent, 0);
    tc_doc_add(line, TC_DOC_STRONG, word)->tone = tone;
    return line;
}

struct tc_doc *tc_doc_exit_line(struct tc_doc *parent, int exit_code)
{
    if (exit_code == 0)
        return tc_doc_verdict_line(parent, TC_TONE_GOOD, "PASS");
    if (exit_code == 3)
        return tc_doc_verdict_line(parent, TC_TONE_WARN, "INCONCLUSIVE");
    return tc_doc_verdict_line(parent, TC_TONE_BAD, "FAIL");
}

struct tc_doc *tc_doc_page_headline(struct tc_doc *root, const struct tc_headline *headline)
{
    return tc_doc_headline(tc_doc_only(root, TC_PAGE), headline);
}

struct tc_doc *tc_doc_page_lead(struct tc_doc *section, const char *text)
{
    return tc_doc_styled(tc_doc_only(section, TC_PAGE), TC_DOC_PARAGRAPH, "lead", text);
}

struct tc_doc *tc_doc_pair_as(struct tc_doc *pairs, const char *terminal_name, const char *page_name, const char *value)
{
    assert(terminal_name || page_name);
    struct tc_doc *pair = tc_doc_pair(pairs, NULL, value);
    tc_doc_text(tc_doc_only(tc_doc_title(pair), TC_TERMINAL), terminal_name);
    tc_doc_text(tc_doc_only(tc_doc_title(pair), TC_PAGE), page_name);
    if (terminal_name)
        pair->formats |= TC_TERMINAL;
    if (page_name)
        pair->formats |= TC_PAGE;
    return pair;
}

void tc_doc_repeat(struct tc_doc *section, struct tc_doc *pairs, const char *name, const char *command)
{
    struct tc_doc *group = tc_doc_styled(tc_doc_only(section, TC_PAGE), TC_DOC_GROUP, "repeat", NULL);
    tc_doc_add(group, TC_DOC_COMMAND, command);
    tc_doc_pair_as(pairs, name, NULL, command);
}

void tc_doc_case_line(struct tc_doc *parent, const char *label, const char *text)
{
    if (text && *text)
        tc_doc_addf(parent, TC_DOC_LISTING, "%s%s", label, text);
}

void tc_doc_fail(struct tc_doc *node)
{
    node->_document->_failed = true;
}
