/* The values in the first document of a YAML file. */
#include "fields_walk.h"

#include <string.h>
#include <yaml.h>

#define ANCHORS_MAX 1024
#define COST_MAX    ((size_t)64 << 20) /* bytes of the values that are visited, which aliases multiply */
#define NODE_COST   64

struct reader {
    struct tc_key_walk *w;
    yaml_document_t document;
    size_t cost;
    size_t line; /* at which a bound was exceeded, from 1; 0: none */
};

static void walk_node(struct reader *r, int index);

/* Data NULL: it is no scalar. */
static struct tc_slice get_text(struct reader *r, int index)
{
    const yaml_node_t *node = yaml_document_get_node(&r->document, index);
    if (node->type != YAML_SCALAR_NODE)
        return (struct tc_slice){NULL, 0};
    return (struct tc_slice){node->data.scalar.value, node->data.scalar.length};
}

/* An element NAME=value, as in the environment of a Compose service, is also the field NAME of its list. */
static void visit_variable(struct tc_key_walk *w, struct tc_slice text)
{
    const uint8_t *sign = text.len > 1 ? memchr(text.data, '=', text.len - 1) : NULL;
    if (!sign || sign[1] == '=')
        return;
    const size_t len = (size_t)(sign - text.data);
    tc_key_walk_name(w, (struct tc_slice){text.data, len});
    tc_key_walk_visit(w, (struct tc_slice){sign + 1, text.len - len - 1});
}

/* `is_merged`: the members of its elements belong to the present path. */
static void walk_list(struct reader *r, const yaml_node_t *node, bool is_merged)
{
    const yaml_node_item_t *items = node->data.sequence.items.start;
    const size_t count = (size_t)(node->data.sequence.items.top - items), outer = r->w->path_len;
    bool is_bytes = count > 0;
    for (size_t i = 0; i < count && !r->line; i++, r->w->path_len = outer) {
        const int item = items[is_merged ? count - 1 - i : i]; /* of merged ones the first counts */
        if (!is_merged)
            tc_key_walk_place(r->w, i);
        walk_node(r, item);
        r->w->path_len = outer;
        visit_variable(r->w, get_text(r, item));
        is_bytes = is_bytes && tc_key_walk_byte(r->w, i, get_text(r, item));
    }
    tc_key_walk_visit(r->w, is_bytes ? (struct tc_slice){r->w->listed, count} : (struct tc_slice){NULL, 0});
}

/* Visits either the entries `<<` or the others. */
static void walk_pairs(struct reader *r, const yaml_node_t *node, bool is_merged)
{
    const yaml_node_pair_t *pair = node->data.mapping.pairs.start;
    const size_t outer = r->w->path_len;
    for (; pair < node->data.mapping.pairs.top && !r->line; pair++, r->w->path_len = outer) {
        const struct tc_slice name = get_text(r, pair->key);
        const yaml_node_t *value = yaml_document_get_node(&r->document, pair->value);
        r->cost += NODE_COST;
        if (!name.data || is_merged != (name.len == 2 && memcmp(name.data, "<<", 2) == 0))
            continue;
        if (!is_merged)
            tc_key_walk_name(r->w, name);
        if (is_merged && value->type == YAML_SEQUENCE_NODE)
            walk_list(r, value, true);
        else
            walk_node(r, pair->value);
    }
}

static void walk_node(struct reader *r, int index)
{
    const yaml_node_t *node = yaml_document_get_node(&r->document, index);
    r->cost += NODE_COST + get_text(r, index).len;
    if (++r->w->depth > TC_KEY_DEPTH_MAX || r->cost > COST_MAX)
        r->line = node->start_mark.line + 1;
    else if (node->type == YAML_SEQUENCE_NODE)
        walk_list(r, node, false);
    else
        tc_key_walk_visit(r->w, get_text(r, index));
    if (node->type == YAML_MAPPING_NODE) {
        walk_pairs(r, node, true);
        walk_pairs(r, node, false);
    }
    r->w->depth--;
}

/* The time that libyaml takes grows with the square of the depth, and of the number of anchors and directives. Returns
 * the line in which one of them is too large, or 0. */
static size_t check_bounds(yaml_parser_t *parser)
{
    yaml_token_t token;
    unsigned anchors = 0;
    while (yaml_parser_scan(parser, &token) && token.type != YAML_STREAM_END_TOKEN) {
        const size_t line = token.start_mark.line + 1;
        anchors += token.type == YAML_ANCHOR_TOKEN || token.type == YAML_TAG_DIRECTIVE_TOKEN;
        yaml_token_delete(&token);
        if (anchors > ANCHORS_MAX || parser->flow_level > TC_KEY_DEPTH_MAX)
            return line;
    }
    return 0;
}

size_t tc_key_walk_yaml(struct tc_key_walk *w, struct tc_slice text)
{
    struct reader r = {.w = w};
    yaml_parser_t parser;
    for (int pass = 0; pass < 2 && !r.line; pass++) {
        if (!yaml_parser_initialize(&parser))
            return 1;
        yaml_parser_set_input_string(&parser, text.data, text.len);
        if (pass == 0)
            r.line = check_bounds(&parser);
        else if (!yaml_parser_load(&parser, &r.document))
            r.line = parser.problem_mark.line + 1;
        yaml_parser_delete(&parser);
    }
    if (!r.line && yaml_document_get_node(&r.document, 1))
        walk_node(&r, 1);
    yaml_document_delete(&r.document);
    return r.line;
}
