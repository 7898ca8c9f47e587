/* A document as HTML. The page's content security policy names the SHA-256 of each of its scripts, so that no other
 * script runs. */
#include "tree.h"

#include <assert.h>
#include <ctype.h>
#include <sodium.h>
#include <string.h>

static const char copy_js[] = {
#embed "copy.js" suffix(, )
    0};

static const char page_css[] = {
#embed "page.css" suffix(, )
    0};

/* The element of each kind, the element of its title, and the class that it always has. */
static const struct element {
    const char *tag, *title, *class;
} elements[TC_DOC_KINDS] = {
    [TC_DOC_SPAN] = {.tag = "span"},
    [TC_DOC_STRONG] = {.tag = "b"},
    [TC_DOC_EMPHASIS] = {.tag = "i"},
    [TC_DOC_SMALL] = {.tag = "small"},
    [TC_DOC_CODE] = {.tag = "code"},
    [TC_DOC_TIME] = {.tag = "time"},
    [TC_DOC_STATUS] = {.tag = "span", .class = "pill"},
    [TC_DOC_LINK] = {.tag = "a"},
    [TC_DOC_PARAGRAPH] = {.tag = "p"},
    [TC_DOC_HEADING] = {.tag = "h3"},
    [TC_DOC_GROUP] = {.tag = "div"},
    [TC_DOC_FOLD] = {.tag = "details", .title = "summary"},
    [TC_DOC_FIGURE] = {.tag = "figure", .title = "figcaption"},
    [TC_DOC_LIST] = {.tag = "ul"},
    [TC_DOC_STEPS] = {.tag = "ol"},
    [TC_DOC_ITEM] = {.tag = "li"},
    [TC_DOC_COMMAND] = {.tag = "div", .class = "cmd"},
    [TC_DOC_LISTING] = {.tag = "pre", .class = "trace"},
    [TC_DOC_FOOTER] = {.tag = "footer"},
    [TC_DOC_ROW] = {.tag = "tr"},
    [TC_DOC_CELL] = {.tag = "td"},
    [TC_DOC_HEADLINE] = {.tag = "div", .title = "h1"},
    [TC_DOC_SECTION] = {.tag = "section", .title = "h2"},
    [TC_DOC_PAIRS] = {.tag = "dl"},
    [TC_DOC_PAIR] = {.tag = "dd"},
    [TC_DOC_TABLE] = {.tag = "table"},
    [TC_DOC_COLUMN] = {.tag = "th"},
    [TC_DOC_IMAGE] = {.tag = "div", .class = "card"},
};

static void write_node(const struct tc_doc *node, struct tc_buf *out);

static void write_children(const struct tc_doc *parent, struct tc_buf *out)
{
    for (const struct tc_doc *node = tc_doc_first(parent, TC_PAGE); node; node = tc_doc_next(node, TC_PAGE))
        write_node(node, out);
}

static void write_within(const char *tag, const struct tc_doc *parent, struct tc_buf *out)
{
    tc_buf_format(out, "<%s>", tag);
    write_children(parent, out);
    tc_buf_format(out, "</%s>", tag);
}

static void write_attribute(const char *name, const char *value, struct tc_buf *out)
{
    tc_buf_format(out, " %s=\"", name);
    tc_buf_escape(out, TC_ESCAPE_MARKUP, value);
    tc_buf_add(out, "\"");
}

static void write_encoded(const char *text, struct tc_buf *out)
{
    for (const char *at = text; *at; at++)
        if (isalnum((unsigned char)*at) || strchr("-_./", *at))
            tc_buf_bytes(out, at, 1);
        else
            tc_buf_format(out, "%%%02X", (unsigned char)*at);
}

static void write_target(const char *path, const char *anchor, struct tc_buf *out)
{
    tc_buf_add(out, " href=\"");
    tc_buf_add(out, *path == '/' ? "." : ""); /* two slashes would begin a host's name */
    write_encoded(path, out);
    tc_buf_add(out, *anchor ? "#" : "");
    write_encoded(anchor, out);
    tc_buf_add(out, "\"");
}

static void write_classes(const struct tc_doc *node, struct tc_buf *out)
{
    static const char *const tones[] = {NULL, "good", "bad", "warn", "info", "mute"};
    assert(node->tone <= TC_TONE_MUTE);
    const char *const classes[] = {
        elements[node->_kind].class,
        *tc_doc_field(node, "status") ? "verdict" : NULL,
        node->_is_number ? "num" : NULL,
        tc_doc_is_dash(node, TC_PAGE) ? "none" : NULL,
        node->class,
        tones[node->tone],
    };
    size_t count = 0;
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++) {
        if (!classes[i])
            continue;
        tc_buf_add(out, count++ == 0 ? " class=\"" : " ");
        tc_buf_escape(out, TC_ESCAPE_MARKUP, classes[i]);
    }
    tc_buf_add(out, count > 0 ? "\"" : "");
}

/* The cell's column and those after it. */
static unsigned count_columns(const struct tc_doc *cell)
{
    unsigned count = 0;
    assert(cell->_kind == TC_DOC_CELL);
    for (const struct tc_doc *column = cell->_column; column; column = tc_doc_next(column, TC_PAGE))
        count++;
    return count;
}

static void open_element(const struct tc_doc *node, struct tc_buf *out)
{
    tc_buf_format(out, "<%s", elements[node->_kind].tag);
    if (node->_kind == TC_DOC_LINK)
        write_target(tc_doc_field(node, "path"), tc_doc_field(node, "anchor"), out);
    if (node->_kind == TC_DOC_CELL)
        write_attribute("data-l", tc_doc_field(node->_column, "label"), out);
    if (node->is_wide)
        tc_buf_format(out, " colspan=\"%u\"", count_columns(node));
    write_classes(node, out);
    for (const struct tc_doc *detail = node->_details.first; detail; detail = detail->_next)
        if (detail->_kind == TC_DOC_ATTRIBUTE)
            write_attribute(detail->_name, tc_buf_get(&detail->_text), out);
    tc_buf_add(out, node->is_open ? " open>" : ">");
}

/* Each word is an element, so that only words longer than a line are broken. */
static void write_command(const struct tc_doc *command, struct tc_buf *out)
{
    tc_buf_add(out, "<code>");
    for (const char *line = tc_buf_get(&command->_children.first->_text); *line;) {
        const size_t len = strcspn(line, " "), gap = strspn(line + len, " ");
        tc_buf_add(out, "<span>");
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, line, len);
        tc_buf_add(out, "</span>");
        tc_buf_bytes(out, line + len, gap);
        line += len + gap;
    }
    tc_buf_add(out, "</code><button type=\"button\">Copy</button>");
}

static void write_table(const struct tc_doc *table, struct tc_buf *out)
{
    if (!(table->headless & TC_PAGE)) {
        tc_buf_add(out, "<thead>");
        write_within("tr", table->_title, out);
        tc_buf_add(out, "</thead>");
    }
    tc_buf_add(out, "<tbody>\n");
    write_children(table, out);
    tc_buf_add(out, "</tbody>");
}

/* A narrow screen puts the children of a cell side by side with its label, so several are wrapped into one. */
static void write_cell(const struct tc_doc *cell, struct tc_buf *out)
{
    const struct tc_doc *first = tc_doc_first(cell, TC_PAGE);
    if (tc_doc_is_dash(cell, TC_PAGE))
        tc_buf_add(out, TC_DOC_DASH);
    else if (first && (first->_kind == TC_DOC_PART || tc_doc_next(first, TC_PAGE)))
        write_within("div", cell, out);
    else
        write_children(cell, out);
}

static void write_status(const struct tc_doc *headline, struct tc_buf *out)
{
    tc_buf_add(out, "<p class=\"status\"><b>");
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_doc_field(headline, "status"));
    tc_buf_add(out, "</b><span>");
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_doc_field(headline, "detail"));
    tc_buf_add(out, "</span></p>\n");
}

static void write_content(const struct tc_doc *node, struct tc_buf *out)
{
    switch (node->_kind) {
    case TC_DOC_TEXT:
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, node->_text.data, node->_text.len);
        break;
    case TC_DOC_DRAWING:
        tc_buf_add(out, tc_buf_get(&node->_text));
        break;
    case TC_DOC_IMAGE:
        tc_buf_add(out, "<img alt=\"");
        tc_doc_plain_escaped(node, out);
        tc_buf_add(out, "\" src=\"data:image/svg+xml;base64,");
        tc_buf_base64(out, (struct tc_slice){(const uint8_t *)tc_buf_get(&node->_text), node->_text.len});
        tc_buf_add(out, "\">");
        break;
    case TC_DOC_COMMAND:
        write_command(node, out);
        break;
    case TC_DOC_LISTING:
        tc_doc_plain_escaped(node, out);
        break;
    case TC_DOC_TABLE:
        write_table(node, out);
        break;
    case TC_DOC_CELL:
        write_cell(node, out);
        break;
    default:
        write_children(node, out);
    }
}

static void write_node(const struct tc_doc *node, struct tc_buf *out)
{
    const struct element *element = &elements[node->_kind];
    if (!element->tag) {
        assert(!tc_doc_is_block(node));
        write_content(node, out);
        return;
    }
    if (node->_kind == TC_DOC_PAIR)
        write_within("dt", node->_title, out);
    open_element(node, out);
    if (*tc_doc_field(node, "status"))
        write_status(node, out);
    if (element->title && tc_doc_is_shown(node->_title, TC_PAGE)) {
        write_within(element->title, node->_title, out);
        tc_buf_add(out, "\n");
    }
    write_content(node, out);
    tc_buf_format(out, "</%s>", element->tag);
    if (tc_doc_is_block(node) && node->_kind != TC_DOC_CELL && node->_kind != TC_DOC_COLUMN)
        tc_buf_add(out, "\n");
}

static void write_hash(const char *script, struct tc_buf *out)
{
    unsigned char digest[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(digest, (const unsigned char *)script, strlen(script));
    tc_buf_add(out, " 'sha256-");
    tc_buf_base64(out, (struct tc_slice){digest, sizeof digest});
    tc_buf_add(out, "'");
}

static void write_head(const struct tc_doc *root, struct tc_buf *out)
{
    tc_buf_add(out, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
                    "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; img-src data:; "
                    "style-src 'unsafe-inline'; script-src");
    write_hash(copy_js, out);
    for (const struct tc_doc *detail = root->_details.first; detail; detail = detail->_next)
        if (detail->_kind == TC_DOC_SCRIPT)
            write_hash(tc_buf_get(&detail->_text), out);
    tc_buf_add(out, "; base-uri 'none'; form-action 'none'\">\n"
                    "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
                    "<meta name=\"color-scheme\" content=\"light dark\">\n"
                    "<link rel=\"icon\" href=\"data:,\">\n<title>");
    tc_doc_plain_escaped(root->_title, out);
    tc_buf_format(out, " · turncoat</title>\n<style>%s", page_css);
    for (const struct tc_doc *detail = root->_details.first; detail; detail = detail->_next)
        if (detail->_kind == TC_DOC_STYLE)
            tc_buf_add(out, tc_buf_get(&detail->_text));
    tc_buf_add(out, "</style></head>\n");
}

static void write_contents(const struct tc_doc *root, struct tc_buf *out)
{
    tc_buf_add(out, "<nav aria-label=\"Contents\">");
    for (const struct tc_doc *node = tc_doc_first(root, TC_PAGE); node; node = tc_doc_next(node, TC_PAGE)) {
        if (node->_kind != TC_DOC_SECTION || !*tc_doc_field(node, "id"))
            continue;
        tc_buf_add(out, "<a");
        write_target("", tc_doc_field(node, "id"), out);
        tc_buf_add(out, ">");
        tc_doc_plain_escaped(node->_title, out);
        tc_buf_add(out, "</a> ");
    }
    tc_buf_add(out, "</nav>");
}

void tc_doc_page(const struct tc_document *document, struct tc_buf *out)
{
    const struct tc_doc *root = &document->_root;
    out->failed |= !tc_doc_is_whole(document);
    if (out->failed)
        return;
    write_head(root, out);
    tc_buf_add(out, "<body>\n<header>");
    const struct tc_doc *node = tc_doc_first(root, TC_PAGE);
    for (; node && node->_kind != TC_DOC_SECTION && node->_kind != TC_DOC_FOOTER; node = tc_doc_next(node, TC_PAGE))
        write_node(node, out);
    if (root->has_contents)
        write_contents(root, out);
    tc_buf_add(out, "</header>\n<main>\n");
    for (; node && node->_kind != TC_DOC_FOOTER; node = tc_doc_next(node, TC_PAGE))
        write_node(node, out);
    tc_buf_add(out, "</main>\n");
    if (node) {
        assert(!tc_doc_next(node, TC_PAGE)); /* the footer is the last */
        write_node(node, out);
    }
    tc_buf_format(out, "<script>%s</script>\n", copy_js);
    for (const struct tc_doc *detail = root->_details.first; detail; detail = detail->_next)
        if (detail->_kind == TC_DOC_SCRIPT)
            tc_buf_format(out, "<script>%s</script>\n", tc_buf_get(&detail->_text));
    tc_buf_add(out, "</body></html>\n");
}
