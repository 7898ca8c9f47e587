/* Builds the tree, and asserts that each node stands where the writers expect it. The title of a table is the row of
 * its columns. A row's `_column` is the column of its next cell. */
#include "tree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define INDENT 2u /* of pairs and tables on a terminal */

static bool is_spare(const struct tc_doc *node)
{
    return node == &node->_document->_spare;
}

static bool is_kind(const struct tc_doc *node, enum tc_doc_kind kind)
{
    return is_spare(node) || node->_kind == kind;
}

static bool can_contain(enum tc_doc_kind parent, enum tc_doc_kind child)
{
    switch (child) {
    case TC_DOC_PAIR:
        return parent == TC_DOC_PAIRS;
    case TC_DOC_ROW:
        return parent == TC_DOC_TABLE;
    case TC_DOC_CELL:
        return parent == TC_DOC_ROW;
    case TC_DOC_COLUMN:
        return parent == TC_DOC_TITLE;
    case TC_DOC_ITEM:
        return parent == TC_DOC_LIST || parent == TC_DOC_STEPS;
    case TC_DOC_SUITE:
    case TC_DOC_FOOTER:
        return parent == TC_DOC_ROOT;
    case TC_DOC_CASE:
        return parent == TC_DOC_SUITE;
    case TC_DOC_OUTPUT:
        return parent == TC_DOC_SUITE || parent == TC_DOC_CASE;
    default:
        break;
    }
    switch (parent) {
    case TC_DOC_PAIRS:
    case TC_DOC_TABLE:
    case TC_DOC_ROW:
    case TC_DOC_LIST:
    case TC_DOC_STEPS:
    case TC_DOC_SUITE:
    case TC_DOC_GAP:
        return false;
    case TC_DOC_COMMAND:
        return child == TC_DOC_TEXT;
    case TC_DOC_PARAGRAPH:
    case TC_DOC_HEADING:
    case TC_DOC_TITLE:
        return child < TC_DOC_PARAGRAPH;
    default:
        return parent >= TC_DOC_PART || child < TC_DOC_PARAGRAPH;
    }
}

static bool has_title(enum tc_doc_kind kind)
{
    return kind == TC_DOC_HEADLINE || kind == TC_DOC_SECTION || kind == TC_DOC_FOLD || kind == TC_DOC_FIGURE ||
           kind == TC_DOC_PAIR || kind == TC_DOC_TABLE;
}

/* A node below `parent`, at the end of `list` unless that is NULL. After the first failure it is always the spare. */
static struct tc_doc *make_node(struct tc_doc *parent, enum tc_doc_kind kind, struct tc_doc_list *list)
{
    struct tc_document *document = parent->_document;
    assert(document && parent->_depth < TC_DOC_DEPTH_MAX);
    const bool has_room = !document->_failed && document->_count < TC_DOC_NODES_MAX;
    struct tc_doc *node = has_room ? malloc(sizeof *node) : NULL;
    if (!node) {
        document->_failed = true;
        return &document->_spare;
    }
    *node = (struct tc_doc){
        ._kind = kind, ._depth = parent->_depth + 1, ._document = document, ._older = document->_newest};
    document->_newest = node;
    document->_count++;
    if (!list)
        return node;
    if (list->last)
        list->last->_next = node;
    else
        list->first = node;
    list->last = node;
    return node;
}

static void add_detail(struct tc_doc *node, enum tc_doc_kind kind, const char *name, const char *value)
{
    struct tc_doc *detail = make_node(node, kind, &node->_details);
    detail->_name = name;
    tc_buf_add(&detail->_text, value);
}

static void set_field(struct tc_doc *node, const char *name, const char *value)
{
    if (value && *value)
        add_detail(node, TC_DOC_FIELD, name, value);
}

struct tc_doc *tc_doc_begin(struct tc_document *document, const char *title)
{
    struct tc_doc *root = &document->_root;
    *document = (struct tc_document){
        ._root = {._kind = TC_DOC_ROOT, ._document = document},
        ._spare = {._document = document, ._title = &document->_spare, ._text.failed = true},
    };
    root->_title = make_node(root, TC_DOC_TITLE, NULL);
    tc_doc_text(root->_title, title);
    return root;
}

void tc_doc_free(struct tc_document *document)
{
    while (document->_newest) {
        struct tc_doc *node = document->_newest;
        document->_newest = node->_older;
        document->_count--;
        tc_buf_free(&node->_text);
        free(node);
    }
    assert(document->_count == 0);
    *document = (struct tc_document){._failed = true};
}

static void assign_column(struct tc_doc *row, struct tc_doc *cell)
{
    assert(row->_column); /* the row has more cells than the table has columns */
    cell->_column = row->_column;
    cell->_is_number = row->_column->_is_number;
    cell->formats = row->_column->formats;
    row->_column = row->_column->_next;
}

/* Where the text of tc_doc_add goes. */
static struct tc_doc *find_text_place(struct tc_doc *node)
{
    return node->_title ? node->_title : node;
}

struct tc_doc *tc_doc_add(struct tc_doc *parent, enum tc_doc_kind kind, const char *text)
{
    assert(is_spare(parent) || can_contain(parent->_kind, kind));
    struct tc_doc *node = make_node(parent, kind, &parent->_children);
    if (is_spare(node))
        return node;
    if (has_title(kind))
        node->_title = make_node(node, TC_DOC_TITLE, NULL);
    if (kind == TC_DOC_ROW)
        node->_column = parent->_title->_children.first;
    if (kind == TC_DOC_CELL)
        assign_column(parent, node);
    tc_doc_text(find_text_place(node), text);
    return node;
}

struct tc_doc *tc_doc_addf(struct tc_doc *parent, enum tc_doc_kind kind, const char *format, ...)
{
    struct tc_doc *node = tc_doc_add(parent, kind, NULL);
    va_list args;
    va_start(args, format);
    tc_buf_vformat(tc_doc_buf(find_text_place(node)), format, args);
    va_end(args);
    return node;
}

struct tc_doc *tc_doc_styled(struct tc_doc *parent, enum tc_doc_kind kind, const char *class, const char *text)
{
    struct tc_doc *node = tc_doc_add(parent, kind, text);
    node->class = class;
    return node;
}

struct tc_doc *tc_doc_only(struct tc_doc *parent, unsigned formats)
{
    struct tc_doc *part = tc_doc_add(parent, TC_DOC_PART, NULL);
    part->formats = formats;
    return part;
}

struct tc_doc *tc_doc_title(struct tc_doc *node)
{
    assert(node->_title && node->_kind != TC_DOC_TABLE);
    return node->_title;
}

struct tc_buf *tc_doc_buf(struct tc_doc *node)
{
    assert(is_spare(node) || can_contain(node->_kind, TC_DOC_TEXT));
    struct tc_doc *last = node->_children.last;
    if (!last || last->_kind != TC_DOC_TEXT)
        last = make_node(node, TC_DOC_TEXT, &node->_children);
    return &last->_text;
}

void tc_doc_text(struct tc_doc *node, const char *text)
{
    if (text && *text)
        tc_buf_add(tc_doc_buf(node), text);
}

void tc_doc_format(struct tc_doc *node, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tc_buf_vformat(tc_doc_buf(node), format, args);
    va_end(args);
}

struct tc_doc *tc_doc_status(struct tc_doc *parent, enum tc_tone tone, const char *word)
{
    struct tc_doc *status = tc_doc_add(parent, TC_DOC_STATUS, word);
    status->tone = tone;
    return status;
}

struct tc_doc *tc_doc_link(struct tc_doc *parent, const char *path, const char *text)
{
    struct tc_doc *link = tc_doc_add(parent, TC_DOC_LINK, text);
    set_field(link, "path", path);
    return link;
}

struct tc_doc *tc_doc_anchor(struct tc_doc *parent, const char *id, const char *text)
{
    struct tc_doc *link = tc_doc_add(parent, TC_DOC_LINK, text);
    set_field(link, "anchor", id);
    return link;
}

struct tc_doc *tc_doc_headline(struct tc_doc *parent, const struct tc_headline *headline)
{
    struct tc_doc *node = tc_doc_add(parent, TC_DOC_HEADLINE, headline->title);
    node->tone = headline->tone;
    set_field(node, "status", headline->status);
    set_field(node, "detail", headline->detail);
    return node;
}

struct tc_doc *tc_doc_section(struct tc_doc *parent, const char *id, const char *title)
{
    struct tc_doc *section = tc_doc_add(parent, TC_DOC_SECTION, title);
    if (id && *id)
        tc_doc_attribute(section, "id", id);
    return section;
}

struct tc_doc *tc_doc_pairs(struct tc_doc *parent, unsigned width)
{
    struct tc_doc *pairs = tc_doc_styled(parent, TC_DOC_PAIRS, "why", NULL);
    pairs->indent = INDENT;
    pairs->width = width;
    return pairs;
}

struct tc_doc *tc_doc_pair(struct tc_doc *pairs, const char *name, const char *value)
{
    struct tc_doc *pair = tc_doc_add(pairs, TC_DOC_PAIR, name);
    pair->width = pairs->width;
    tc_doc_text(pair, value);
    return pair;
}

struct tc_doc *tc_doc_table(struct tc_doc *parent, const struct tc_column *columns, size_t count)
{
    struct tc_doc *table = tc_doc_add(parent, TC_DOC_TABLE, NULL);
    table->indent = INDENT;
    for (size_t i = 0; i < count; i++)
        tc_doc_column(table, &columns[i]);
    return table;
}

void tc_doc_column(struct tc_doc *table, const struct tc_column *column)
{
    assert(is_kind(table, TC_DOC_TABLE) && !table->_children.first);
    size_t count = 0;
    for (const struct tc_doc *earlier = table->_title->_children.first; earlier; earlier = earlier->_next)
        count++;
    if (count == TC_DOC_COLUMNS_MAX)
        table->_document->_failed = true;
    struct tc_doc *node = tc_doc_add(table->_title, TC_DOC_COLUMN, NULL);
    tc_doc_text(tc_doc_only(node, TC_PAGE | TC_MARKDOWN), column->name);
    tc_doc_text(tc_doc_only(node, TC_TERMINAL), column->terminal_name ? column->terminal_name : column->name);
    node->indent = column->gap;
    node->_is_number = column->is_number;
    node->width = column->width;
    node->formats = column->formats;
    set_field(node, "label", column->label ? column->label : column->name);
}

struct tc_doc *tc_doc_row(struct tc_doc *table)
{
    return tc_doc_add(table, TC_DOC_ROW, NULL);
}

struct tc_doc *tc_doc_cell(struct tc_doc *row, const char *text)
{
    return tc_doc_add(row, TC_DOC_CELL, text);
}

struct tc_doc *tc_doc_cell_count(struct tc_doc *row, uint64_t count)
{
    struct tc_doc *cell = tc_doc_cell(row, NULL);
    if (count != TC_NEVER_NS)
        tc_buf_count(tc_doc_buf(cell), count);
    return cell;
}

struct tc_doc *tc_doc_cell_duration(struct tc_doc *row, uint64_t duration_ns)
{
    struct tc_doc *cell = tc_doc_cell(row, NULL);
    if (duration_ns != TC_NEVER_NS)
        tc_buf_duration(tc_doc_buf(cell), duration_ns);
    return cell;
}

struct tc_doc *tc_doc_mast(struct tc_doc *root)
{
    struct tc_doc *mast = tc_doc_styled(root, TC_DOC_GROUP, "mast", NULL);
    mast->formats = TC_PAGE;
    tc_doc_styled(mast, TC_DOC_SPAN, "brand", "turncoat");
    return mast;
}

void tc_doc_image(struct tc_doc *parent, const char *description, const struct tc_buf *svg)
{
    struct tc_doc *image = tc_doc_add(parent, TC_DOC_IMAGE, description);
    tc_buf_bytes(&image->_text, tc_buf_get(svg), svg->len);
    image->_text.failed |= svg->failed;
}

struct tc_buf *tc_doc_drawing(struct tc_doc *parent)
{
    return &tc_doc_add(parent, TC_DOC_DRAWING, NULL)->_text;
}

void tc_doc_attribute(struct tc_doc *node, const char *name, const char *value)
{
    /* The values of other attributes can be scripts or addresses, which escaping does not make harmless. */
    assert(strcmp(name, "id") == 0 || strcmp(name, "title") == 0 || strncmp(name, "aria-", strlen("aria-")) == 0 ||
           strncmp(name, "data-", strlen("data-")) == 0);
    add_detail(node, TC_DOC_ATTRIBUTE, name, value);
}

void tc_doc_style(struct tc_doc *node, const char *css)
{
    add_detail(&node->_document->_root, TC_DOC_STYLE, "", css);
}

void tc_doc_script(struct tc_doc *node, const char *script)
{
    add_detail(&node->_document->_root, TC_DOC_SCRIPT, "", script);
}

struct tc_doc *tc_doc_suite(struct tc_doc *root, const char *name, double seconds, const char *started)
{
    struct tc_doc *suite = tc_doc_add(root, TC_DOC_SUITE, NULL);
    suite->_seconds = seconds;
    set_field(suite, "name", name);
    set_field(suite, "timestamp", started);
    return suite;
}

void tc_doc_property(struct tc_doc *suite, const char *name, const char *value)
{
    assert(is_kind(suite, TC_DOC_SUITE));
    if (value && *value)
        add_detail(suite, TC_DOC_PROPERTY, name, value);
}

struct tc_doc *tc_doc_case(struct tc_doc *suite, const struct tc_case *test)
{
    struct tc_doc *node = tc_doc_add(suite, TC_DOC_CASE, NULL);
    node->_seconds = test->seconds;
    set_field(node, "classname", test->group ? test->group : tc_doc_field(suite, "name"));
    set_field(node, "name", test->name);
    set_field(node, "file", test->file);
    return node;
}

void tc_doc_outcome(struct tc_doc *test, enum tc_case_outcome outcome, const char *type, const char *message)
{
    assert(is_spare(test) || (test->_kind == TC_DOC_CASE && test->_outcome == TC_CASE_PASSED));
    test->_outcome = outcome;
    set_field(test, "type", type);
    set_field(test, "message", message);
}

void tc_doc_attach(struct tc_doc *node, const char *path)
{
    assert(is_kind(node, TC_DOC_SUITE) || is_kind(node, TC_DOC_CASE));
    add_detail(node, TC_DOC_ATTACHMENT, "", path);
}
