#include "rewrite.h"
#include "json.h"
#include "tree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* ---- paths: each function returns the rest of the path, or NULL if it leads elsewhere ---- */

static const char *skip_name(const char *path, const char *name)
{
    const size_t len = name ? strlen(name) : 0;
    if (len == 0 || strncmp(path, name, len) != 0 || !strchr(".[", path[len]))
        return NULL;
    return path + len + (path[len] == '.');
}

/* `index` counts from 0. An array that is a message of its own has the field "value". */
static const char *skip_element(const char *path, size_t index)
{
    char *end;
    if (strncmp(path, "value[", 6) == 0)
        path += 5;
    if (*path != '[')
        return path;
    const unsigned long place = strtoul(path + 1, &end, 10);
    if (*end != ']' || (end > path + 1 && place != index + 1))
        return NULL;
    return end + 1 + (end[1] == '.');
}

/* Sets `inner` to what applies inside a member or element, and returns what becomes of that as a whole. */
static enum tc_rewrite_action enter_part(const struct tc_rewrite *how, const struct tc_tree *part, size_t index,
                                         struct tc_rewrite *inner)
{
    *inner = (struct tc_rewrite){.is_sorted = how->is_sorted, .spaces = how->spaces};
    for (const struct tc_rewrite_path *path = how->paths; path < how->paths + how->path_count; path++) {
        const char *rest = part->key.data ? skip_name(path->text, part->name) : skip_element(path->text, index);
        if (rest && !*rest)
            return path->action;
        if (rest)
            inner->paths[inner->path_count++] = (struct tc_rewrite_path){rest, path->action};
    }
    return TC_REWRITE_KEEP;
}

/* ---- JSON and MessagePack ---- */

struct writer {
    const struct tc_syntax *syntax;
    struct tc_output out;
    struct tc_arena scratch;
    unsigned spelling;
};

static void put_value(struct writer *w, const struct tc_tree *value, const struct tc_rewrite *how);

static const uint8_t *get_start(const struct tc_tree *part)
{
    return part->key.data ? part->key.data : part->text.data;
}

static const uint8_t *get_end(const struct tc_tree *part)
{
    return part->text.data + part->text.len;
}

/* Writes the bytes [from, to), which are spaces and at most one mark. */
static void put_gap(struct writer *w, const uint8_t *from, const uint8_t *to, const struct tc_rewrite *how)
{
    if (how->spaces == TC_SPACES_KEEP || !w->syntax->skip) {
        tc_output_put(&w->out, from, (size_t)(to - from));
        return;
    }
    const uint8_t *mark = w->syntax->skip(from, to);
    if (mark == to)
        return;
    tc_output_put(&w->out, mark, 1);
    if (how->spaces == TC_SPACES_ONE && (*mark == ',' || *mark == ':'))
        tc_output_put(&w->out, " ", 1);
}

static void put_empty(struct writer *w, const struct tc_tree *old)
{
    const bool is_bytes = old->kind & (TC_TREE_BYTES | TC_TREE_EXTENSION);
    const bool is_text =
        old->kind & (TC_TREE_STRING | TC_TREE_NULL) || (old->kind == TC_TREE_TEXT && *old->text.data == '"');
    struct tc_field_value value = {.type = old->kind == TC_TREE_BOOL ? TC_FIELD_BOOL : TC_FIELD_UINT};
    if (old->kind & (TC_TREE_OBJECT | TC_TREE_ARRAY)) {
        w->syntax->put_head(&w->out, old->kind, 0, old);
        tc_output_word(&w->out, old->kind == TC_TREE_ARRAY ? w->syntax->array_end : w->syntax->object_end);
        return;
    }
    if (is_bytes || is_text)
        value = (struct tc_field_value){.type = TC_FIELD_BYTES, .bytes = {old->text.data, 0}};
    w->syntax->put(&w->out, is_bytes ? TC_TREE_BYTES : TC_TREE_STRING, &value, (struct tc_tree_like){w->spelling, old});
}

static void put_part(struct writer *w, const struct tc_tree *part, size_t index, const struct tc_rewrite *how)
{
    struct tc_rewrite inner;
    const enum tc_rewrite_action action = enter_part(how, part, index, &inner);
    if (part->key.data) {
        tc_output_put(&w->out, part->key.data, part->key.len);
        put_gap(w, part->key.data + part->key.len, part->text.data, how);
    }
    if (action == TC_REWRITE_NULL)
        tc_output_word(&w->out, w->syntax->null);
    else if (action == TC_REWRITE_EMPTY)
        put_empty(w, part);
    else
        put_value(w, part, &inner);
}

static int compare_members(const void *a, const void *b)
{
    const struct tc_tree *x = *(const struct tc_tree *const *)a, *y = *(const struct tc_tree *const *)b;
    const int order = strcmp(x->name ? x->name : "", y->name ? y->name : "");
    return order ? order : (x > y) - (x < y);
}

/* All members or elements, as an array. NULL: the arena is full. */
static const struct tc_tree *list_parts(struct writer *w, const struct tc_tree *value)
{
    const bool is_array = value->kind == TC_TREE_ARRAY;
    struct tc_tree_elements elements = tc_tree_elements(w->syntax, is_array ? value : NULL);
    struct tc_tree *parts = tc_arena_alloc(&w->scratch, value->count * sizeof *parts);
    for (size_t i = 0; parts && i < value->count; i++) {
        const struct tc_tree *part = is_array ? tc_tree_next(&elements) : i > 0 ? parts[i - 1].next : value->first;
        assert(part); /* the scanner has counted them */
        parts[i] = *part;
    }
    return parts;
}

static void put_parts(struct writer *w, const struct tc_tree *value, const struct tc_rewrite *how)
{
    const struct tc_tree *parts = list_parts(w, value);
    const struct tc_tree **kept = tc_arena_alloc(&w->scratch, value->count * sizeof(struct tc_tree *));
    const uint8_t *inside = value->text.data + value->head;
    struct tc_rewrite inner;
    size_t count = 0;
    if (!parts || !kept) {
        tc_output_fail(&w->out, TC_ELIMIT);
        return;
    }
    for (size_t i = 0; i < value->count; i++)
        if (enter_part(how, &parts[i], i, &inner) != TC_REWRITE_WITHOUT)
            kept[count++] = &parts[i];
    if (how->is_sorted && value->kind == TC_TREE_OBJECT)
        qsort((void *)kept, count, sizeof(struct tc_tree *), compare_members);
    if (count == value->count)
        tc_output_put(&w->out, value->text.data, value->head);
    else
        w->syntax->put_head(&w->out, value->kind, count, value);
    for (size_t i = 0; i < count; i++) {
        const size_t index = (size_t)(kept[i] - parts), gap = how->is_sorted || i == 0 ? i : index;
        put_gap(w, gap > 0 ? get_end(&parts[gap - 1]) : inside, get_start(&parts[gap]), how);
        put_part(w, kept[i], index, how);
    }
    put_gap(w, value->count > 0 ? get_end(&parts[value->count - 1]) : inside, get_end(value), how);
}

static void put_value(struct writer *w, const struct tc_tree *value, const struct tc_rewrite *how)
{
    const bool may_change = how->path_count > 0 || (how->is_sorted && value->first) || how->spaces != TC_SPACES_KEEP;
    if (may_change && value->kind & (TC_TREE_OBJECT | TC_TREE_ARRAY))
        put_parts(w, value, how);
    else
        tc_output_put(&w->out, value->text.data, value->text.len);
}

int tc_rewrite_text(const struct tc_syntax *syntax, struct tc_slice text, const struct tc_rewrite *how,
                    struct tc_arena *arena, struct tc_slice *out)
{
    struct writer w = {.syntax = syntax, .out = {.arena = arena}};
    struct tc_tree value = {0};
    tc_arena_init(&w.scratch, 2 * TC_MESSAGE_ARENA_MAX);
    struct tc_scanner s = tc_tree_scanner(syntax, text, TC_TREE_DEPTH_MAX, &w.scratch);
    const bool is_whole = tc_tree_scan(&s, 0, &value) && tc_tree_scan_end(&s);
    w.spelling = s.spelling;
    if (is_whole)
        put_value(&w, &value, how);
    else
        tc_output_fail(&w.out, s.rc);
    tc_arena_free(&w.scratch);
    return tc_output_finish(&w.out, out);
}

int tc_rewrite_omit(struct tc_fields fields, const char *name, struct tc_arena *arena)
{
    const struct tc_rewrite how = {.paths = {{name, TC_REWRITE_WITHOUT}}, .path_count = 1};
    struct tc_slice source = tc_json_source(fields);
    if (source.len == 0 || tc_tree_is_bare(fields.descriptor))
        return TC_EUSAGE;
    const int rc = tc_rewrite_text(tc_tree_syntax(fields.descriptor), source, &how, arena, &source);
    if (rc != 0)
        return rc;
    ProtobufCMessageUnknownField *kept = ((ProtobufCMessage *)fields.base)->unknown_fields;
    kept->data = (uint8_t *)source.data;
    kept->len = source.len;
    return tc_fields_clear(fields, name);
}

/* ---- messages of a schema ---- */

static int set_empty(struct tc_fields fields, const ProtobufCFieldDescriptor *field, size_t index,
                     struct tc_arena *arena)
{
    struct tc_field_value value = {.type = tc_fields_type_of(field)};
    if (value.type == TC_FIELD_MESSAGE) {
        value.message = (struct tc_fields){field->descriptor, tc_fields_make(field->descriptor, arena)};
        if (!value.message.base)
            return TC_ELIMIT;
    }
    return tc_fields_set(fields, field->name, index, &value, arena);
}

static int rewrite_whole(struct tc_fields fields, const ProtobufCFieldDescriptor *field, enum tc_rewrite_action action,
                         bool omits_zero, struct tc_arena *arena)
{
    if (action == TC_REWRITE_EMPTY && field->label != PROTOBUF_C_LABEL_REPEATED)
        return set_empty(fields, field, 0, arena);
    const int rc = tc_fields_clear(fields, field->name);
    return rc != 0 && omits_zero && field->label == PROTOBUF_C_LABEL_NONE ? set_empty(fields, field, 0, arena) : rc;
}

int tc_rewrite_fields(struct tc_fields fields, struct tc_rewrite_path path, bool omits_zero, struct tc_arena *arena)
{
    const ProtobufCFieldDescriptor *field = NULL;
    const char *rest = NULL;
    int rc = 0;
    for (size_t i = 0; !rest && i < tc_fields_count(fields); i++) {
        field = &((const ProtobufCMessageDescriptor *)fields.descriptor)->fields[i];
        rest = skip_name(path.text, field->name);
    }
    if (!rest)
        return TC_ENOT_FOUND;
    if (!*rest)
        return rewrite_whole(fields, field, path.action, omits_zero, arena);
    for (size_t i = tc_fields_length(fields, field->name); rc == 0 && i-- > 0;) {
        struct tc_field_value value;
        path.text = *rest == '[' ? skip_element(rest, i) : rest;
        if (!path.text || tc_fields_read(fields, field, i, &value) != 0)
            continue;
        if (*path.text)
            rc = tc_rewrite_fields(value.message, path, omits_zero, arena);
        else if (path.action == TC_REWRITE_WITHOUT)
            rc = tc_fields_remove(fields, field->name, i);
        else
            rc = set_empty(fields, field, i, arena);
    }
    return rc;
}
