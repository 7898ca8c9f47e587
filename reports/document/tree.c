#include "tree.h"

#include <string.h>

bool tc_doc_is_whole(const struct tc_document *document)
{
    for (const struct tc_doc *node = document->_newest; node; node = node->_older)
        if (node->_text.failed)
            return false;
    return !document->_failed;
}

bool tc_doc_is_block(const struct tc_doc *node)
{
    return node->_kind >= TC_DOC_PARAGRAPH;
}

bool tc_doc_is_shown(const struct tc_doc *node, enum tc_format format)
{
    if (node->formats != 0 && !(node->formats & format))
        return false;
    switch (node->_kind) {
    case TC_DOC_TEXT:
        return node->_text.len > 0;
    case TC_DOC_GAP:
        return format == TC_TERMINAL;
    case TC_DOC_DRAWING:
    case TC_DOC_FIGURE:
    case TC_DOC_IMAGE:
    case TC_DOC_FOOTER:
        return format == TC_PAGE;
    case TC_DOC_SUITE:
    case TC_DOC_CASE:
    case TC_DOC_OUTPUT:
        return format == TC_JUNIT;
    case TC_DOC_SPAN: /* an empty one may keep a place in a line */
        return node->class || node->width > 0 || tc_doc_first(node, format);
    case TC_DOC_HEADLINE:
    case TC_DOC_SECTION:
    case TC_DOC_TABLE:
    case TC_DOC_COLUMN:
    case TC_DOC_CELL:
        return true;
    case TC_DOC_LISTING:
        return tc_doc_first(node, TC_TERMINAL) != NULL;
    default:
        return tc_doc_first(node, format) != NULL;
    }
}

static const struct tc_doc *skip_hidden(const struct tc_doc *node, enum tc_format format)
{
    while (node && !tc_doc_is_shown(node, format))
        node = node->_next;
    return node;
}

const struct tc_doc *tc_doc_first(const struct tc_doc *parent, enum tc_format format)
{
    return skip_hidden(parent->_children.first, format);
}

const struct tc_doc *tc_doc_next(const struct tc_doc *node, enum tc_format format)
{
    return skip_hidden(node->_next, format);
}

bool tc_doc_is_dash(const struct tc_doc *cell, enum tc_format format)
{
    return cell->_kind == TC_DOC_CELL && cell->_is_number && !tc_doc_first(cell, format);
}

const char *tc_doc_field(const struct tc_doc *node, const char *name)
{
    for (const struct tc_doc *detail = node->_details.first; detail; detail = detail->_next)
        if ((detail->_kind == TC_DOC_FIELD || detail->_kind == TC_DOC_ATTRIBUTE) && strcmp(detail->_name, name) == 0)
            return tc_buf_get(&detail->_text);
    return "";
}
