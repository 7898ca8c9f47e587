#include "names.h"

static void name_text(struct tc_buf *text, const json_t *names)
{
    struct tc_buf named = {.failed = text->failed};
    tc_names_apply(names, tc_buf_get(text), &named);
    tc_buf_free(text);
    *text = named;
}

void tc_doc_name_replicas(struct tc_doc *node, const json_t *names)
{
    const enum tc_doc_kind kind = node->_kind;
    const bool is_kept = node->_is_named || kind == TC_DOC_COMMAND || kind == TC_DOC_CODE || kind == TC_DOC_SUITE;
    node->_is_named = true;
    if (is_kept || !names)
        return;
    if (kind == TC_DOC_TEXT)
        name_text(&node->_text, names);
    if (node->_title)
        tc_doc_name_replicas(node->_title, names);
    for (struct tc_doc *child = node->_children.first; child; child = child->_next)
        if (kind != TC_DOC_LISTING || child->_kind != TC_DOC_TEXT)
            tc_doc_name_replicas(child, names);
}

void tc_doc_names_legend(struct tc_doc *parent, const json_t *names)
{
    if (!tc_names_are_valid(names))
        return;
    struct tc_doc *legend =
        tc_doc_styled(parent, TC_DOC_PARAGRAPH, "fine", "Options and scripts number the replicas: ");
    legend->formats = TC_PAGE | TC_MARKDOWN;
    tc_names_legend(names, tc_doc_buf(legend));
    tc_doc_text(legend, ".");
}
