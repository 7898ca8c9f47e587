/* A document as lines of text. Padding is written only when text follows it, so that no line ends with it. */
#include "tree.h"

#include <assert.h>
#include <string.h>

struct terminal {
    struct tc_buf *out;
    bool color;
    const char *paint; /* the ANSI parameters of the next text; NULL: none */
    size_t column;     /* characters in the present line */
    size_t tab;        /* the column before which the next text of this line does not begin */
    size_t margin;     /* the same for every line of the present block */
    bool has_text;     /* in the present line or cell, so that a block needs a new line */
};

static void write_node(struct terminal *t, const struct tc_doc *node);

static size_t find_position(const struct terminal *t)
{
    const size_t start = t->tab > t->margin ? t->tab : t->margin;
    return t->column > start ? t->column : start;
}

static void break_line(struct terminal *t)
{
    tc_buf_add(t->out, "\n");
    t->column = t->tab = 0;
    t->has_text = false;
}

static void end_line(struct terminal *t)
{
    if (t->column > 0)
        break_line(t);
    t->tab = 0;
}

static bool is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0u) == 0x80u;
}

static void write_bytes(struct terminal *t, const char *text, size_t len)
{
    const bool is_painted = t->color && t->paint;
    if (len == 0)
        return;
    tc_buf_format(t->out, "%*s", (int)(find_position(t) - t->column), "");
    t->column = find_position(t);
    if (is_painted)
        tc_buf_format(t->out, "\033[%sm", t->paint);
    const size_t begin = t->out->len;
    tc_buf_escape_bytes(t->out, TC_ESCAPE_TERMINAL, text, len);
    for (size_t i = begin; i < t->out->len; i++)
        t->column += !is_continuation(t->out->data[i]);
    if (is_painted)
        tc_buf_add(t->out, "\033[0m");
    t->has_text = true;
}

static void write_text(struct terminal *t, const char *text)
{
    write_bytes(t, text, strlen(text));
}

static void write_cut(struct terminal *t, const struct tc_buf *text, size_t cut)
{
    size_t len = cut > 0 && cut < text->len ? cut : text->len;
    while (len > 0 && is_continuation(text->data[len]))
        len--;
    write_bytes(t, text->data, len);
    if (len < text->len)
        write_text(t, "…");
}

static void write_lines(struct terminal *t, const char *text)
{
    for (const char *end; (end = strchr(text, '\n')); text = end + 1) {
        write_bytes(t, text, (size_t)(end - text));
        break_line(t);
    }
    write_text(t, text);
}

static void write_children(struct terminal *t, const struct tc_doc *parent)
{
    if (tc_doc_is_dash(parent, TC_TERMINAL))
        write_text(t, TC_DOC_DASH);
    for (const struct tc_doc *node = tc_doc_first(parent, TC_TERMINAL); node; node = tc_doc_next(node, TC_TERMINAL)) {
        if (node->_kind != TC_DOC_TEXT)
            write_node(t, node);
        else if (parent->_kind == TC_DOC_LISTING)
            write_lines(t, tc_buf_get(&node->_text));
        else
            write_cut(t, &node->_text, parent->cut);
    }
}

static const char *choose_paint(enum tc_tone tone, bool is_bold)
{
    static const char *const paints[][2] = {
        [TC_TONE_GOOD] = {"32", "1;32"}, [TC_TONE_BAD] = {"1;31", "1;31"}, [TC_TONE_WARN] = {"33", "1;33"},
        [TC_TONE_INFO] = {"36", "1;36"}, [TC_TONE_MUTE] = {"90", "90"},
    };
    assert(tone <= TC_TONE_MUTE);
    return paints[tone][is_bold];
}

static void write_words(struct terminal *t, const struct tc_doc *node)
{
    const char *paint = t->paint;
    const size_t begin = find_position(t);
    if (node->tone != TC_TONE_NONE)
        t->paint = choose_paint(node->tone, node->_kind == TC_DOC_STRONG);
    write_children(t, node);
    t->paint = paint;
    if (node->width > 0)
        t->tab = begin + node->width;
}

/* Writes the children with all their lines aligned, and moves on by at least `width` columns and a space. */
static void write_aligned(struct terminal *t, const struct tc_doc *node, size_t width)
{
    const size_t margin = t->margin;
    t->margin = find_position(t);
    t->has_text = false;
    write_children(t, node);
    t->tab = t->margin + width;
    t->tab = find_position(t) + 1;
    t->margin = margin;
}

static void write_pair(struct terminal *t, const struct tc_doc *pair)
{
    t->paint = "2";
    write_aligned(t, pair->_title, pair->width);
    t->paint = NULL;
    write_aligned(t, pair, 0);
}

/* The characters in the first line of a cell. */
static size_t measure_cell(struct terminal *t, const struct tc_doc *cell)
{
    TC_AUTO(tc_buf) text = {0};
    size_t width = 0;
    tc_doc_plain(cell, &text);
    for (const char *at = tc_buf_get(&text); *at && *at != '\n'; at++)
        width += !is_continuation(*at);
    t->out->failed |= text.failed;
    return width;
}

/* The cells of a table's head are the columns themselves. */
static const struct tc_doc *find_column(const struct tc_doc *cell)
{
    return cell->_kind == TC_DOC_COLUMN ? cell : cell->_column;
}

static void widen_columns(struct terminal *t, const struct tc_doc *row, size_t *widths)
{
    size_t i = 0;
    for (const struct tc_doc *cell = row->_children.first; cell; cell = cell->_next, i++) {
        const struct tc_doc *column = find_column(cell);
        const size_t width = column->width == TC_DOC_FIT ? measure_cell(t, cell) : column->width;
        assert(i < TC_DOC_COLUMNS_MAX);
        if (width > widths[i])
            widths[i] = width;
    }
}

static void write_row(struct terminal *t, const struct tc_doc *row, const size_t *widths)
{
    size_t i = 0;
    for (const struct tc_doc *cell = row->_children.first; cell; cell = cell->_next, i++) {
        const struct tc_doc *column = find_column(cell);
        if (!tc_doc_is_shown(cell, TC_TERMINAL) || (column->width == TC_DOC_FIT && widths[i] == 0))
            continue;
        t->tab = find_position(t) + column->indent;
        const size_t width = cell->_is_number ? measure_cell(t, cell) : widths[i];
        if (width < widths[i])
            t->tab = find_position(t) + widths[i] - width;
        write_aligned(t, cell, width);
    }
    end_line(t);
}

static void write_table(struct terminal *t, const struct tc_doc *table)
{
    size_t widths[TC_DOC_COLUMNS_MAX] = {0};
    const struct tc_doc *first = tc_doc_first(table, TC_TERMINAL);
    for (const struct tc_doc *row = first; row; row = tc_doc_next(row, TC_TERMINAL))
        widen_columns(t, row, widths);
    if (!(table->headless & TC_TERMINAL)) {
        widen_columns(t, table->_title, widths);
        write_row(t, table->_title, widths);
    }
    for (const struct tc_doc *row = first; row; row = tc_doc_next(row, TC_TERMINAL))
        write_row(t, row, widths);
}

static void write_headline(struct terminal *t, const struct tc_doc *headline)
{
    if (*tc_doc_field(headline, "status")) {
        t->paint = choose_paint(headline->tone, true);
        write_text(t, tc_doc_field(headline, "status"));
        t->paint = NULL;
        t->tab = t->column + 2;
        write_text(t, tc_doc_field(headline, "detail"));
    } else {
        write_children(t, headline->_title);
    }
    end_line(t);
    write_children(t, headline);
}

static void write_node(struct terminal *t, const struct tc_doc *node)
{
    if (!tc_doc_is_block(node)) {
        write_words(t, node);
        return;
    }
    if (t->has_text)
        end_line(t);
    t->margin += node->indent;
    switch (node->_kind) {
    case TC_DOC_GAP:
        break_line(t);
        break;
    case TC_DOC_HEADLINE:
        write_headline(t, node);
        break;
    case TC_DOC_PAIR:
        write_pair(t, node);
        break;
    case TC_DOC_TABLE:
        write_table(t, node);
        break;
    default:
        write_children(t, node);
    }
    t->margin -= node->indent;
    end_line(t);
}

void tc_doc_plain(const struct tc_doc *node, struct tc_buf *out)
{
    write_children(&(struct terminal){.out = out}, node);
}

void tc_doc_plain_escaped(const struct tc_doc *node, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    tc_doc_plain(node, &text);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(&text));
    out->failed |= text.failed;
}

void tc_doc_terminal(const struct tc_document *document, bool color, struct tc_buf *out)
{
    struct terminal t = {.out = out, .color = color};
    out->failed |= !tc_doc_is_whole(document);
    if (!out->failed)
        write_node(&t, &document->_root);
    assert(t.margin == 0 && t.column == 0);
}
