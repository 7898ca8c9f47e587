/* Checks the input and remembers where its values stand. */
#include "tree.h"

#include <string.h>

struct tc_scanner tc_tree_scanner(const struct tc_syntax *syntax, struct tc_slice text, unsigned levels,
                                  struct tc_arena *arena)
{
    const uint8_t *end = text.len > 0 ? text.data + text.len : text.data;
    return (struct tc_scanner){.syntax = syntax, .at = text.data, .end = end, .arena = arena, .levels = levels};
}

bool tc_tree_fail(struct tc_scanner *s, int rc)
{
    if (s->rc == 0)
        s->rc = rc;
    return false;
}

bool tc_tree_expected(struct tc_scanner *s, const char *what)
{
    if (s->rc == 0)
        s->expected = what;
    return tc_tree_fail(s, TC_EMALFORMED);
}

static void skip_spaces(struct tc_scanner *s)
{
    if (s->syntax->skip)
        s->at = s->syntax->skip(s->at, s->end);
}

static bool is_nested(const struct tc_tree *value)
{
    return value->kind & (TC_TREE_OBJECT | TC_TREE_ARRAY);
}

/* The members of an object, or the elements of an array. */
static bool scan_parts(struct tc_scanner *s, unsigned depth, struct tc_tree *parent)
{
    struct tc_tree **link = &parent->first;
    const char *last_name = NULL;
    const bool is_kept = depth < s->levels, is_object = parent->kind == TC_TREE_OBJECT;
    for (; s->syntax->scan_gap(s, parent, parent->count); parent->count++) {
        struct tc_tree part = {0};
        if (depth >= TC_TREE_DEPTH_MAX)
            return tc_tree_expected(s, "values that are nested at most 64 deep");
        if (parent->count == 0)
            parent->head = (uint32_t)(s->at - parent->text.data);
        if ((is_object && !s->syntax->scan_key(s, depth + 1, is_kept, &part)) || !tc_tree_scan(s, depth + 1, &part))
            return false;
        parent->kinds |= part.kind;
        if (last_name && part.name && !(s->spelling & TC_SPELT_UNSORTED))
            s->spelling |= strcmp(last_name, part.name) >= 0 ? TC_SPELT_UNSORTED
                           : parent->count > 1               ? TC_SPELT_MEMBERS
                                                             : 0;
        last_name = part.name;
        if (!is_kept || !(is_object || is_nested(&part)))
            continue;
        *link = tc_arena_alloc(s->arena, sizeof part);
        if (!*link)
            return tc_tree_fail(s, TC_ELIMIT);
        **link = part;
        link = &(*link)->next;
    }
    return s->rc == 0;
}

bool tc_tree_scan(struct tc_scanner *s, unsigned depth, struct tc_tree *value)
{
    skip_spaces(s);
    if (s->at == s->end)
        return tc_tree_expected(s, "a value");
    value->text.data = s->at;
    if (!s->syntax->scan(s, value))
        return false;
    if (is_nested(value)) {
        value->head = (uint32_t)(s->at - value->text.data);
        if (!scan_parts(s, depth, value))
            return false;
    }
    value->text.len = (size_t)(s->at - value->text.data);
    return true;
}

bool tc_tree_scan_end(struct tc_scanner *s)
{
    skip_spaces(s);
    return s->at == s->end || tc_tree_expected(s, "the end of the message");
}

struct tc_tree_elements tc_tree_elements(const struct tc_syntax *syntax, const struct tc_tree *array)
{
    if (!array)
        return (struct tc_tree_elements){0};
    const struct tc_slice rest = {array->text.data + array->head, array->text.len - array->head};
    return (struct tc_tree_elements){
        ._scanner = tc_tree_scanner(syntax, rest, 0, NULL), ._array = array, ._kept = array->first};
}

const struct tc_tree *tc_tree_next(struct tc_tree_elements *elements)
{
    struct tc_scanner *s = &elements->_scanner;
    const struct tc_tree *kept = elements->_kept;
    if (!elements->_array || elements->_done == elements->_array->count)
        return NULL;
    (void)s->syntax->scan_gap(s, elements->_array, elements->_done++);
    skip_spaces(s);
    if (kept && kept->text.data == s->at) {
        s->at += kept->text.len;
        elements->_kept = kept->next;
        return kept;
    }
    elements->_plain = (struct tc_tree){0};
    (void)tc_tree_scan(s, 0, &elements->_plain); /* it was checked with the array */
    return &elements->_plain;
}

struct tc_codec_fault tc_tree_explain(const struct tc_syntax *syntax, struct tc_slice bytes, struct tc_error *err)
{
    struct tc_scanner s = tc_tree_scanner(syntax, bytes, 0, NULL);
    struct tc_tree value = {0};
    if (tc_tree_scan(&s, 0, &value) && tc_tree_scan_end(&s))
        return (struct tc_codec_fault){0};
    tc_error_set(err, s.rc, "expected %s at byte %zu of %zu", s.expected,
                 bytes.len > 0 ? (size_t)(s.at - bytes.data) : 0, bytes.len);
    return (struct tc_codec_fault){.expected = s.expected};
}
