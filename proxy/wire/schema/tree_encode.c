/* From messages to bytes. The bytes that a message came from are written again, and only what differs is replaced. */
#include "json.h"
#include "proxy/base/bytes.h"
#include "rewrite.h"
#include "tree.h"

#include <string.h>

struct writer {
    const struct tc_syntax *syntax;
    struct tc_output out;
    struct tc_arena scratch; /* members of the objects that were read */
    struct tc_arena text;    /* one string at a time */
    struct tc_slice comma;   /* where the source has none to go by */
    unsigned spelling;       /* of the outermost message */
    unsigned depth;          /* replacements around the present value */
};

static void put_slice(struct writer *w, struct tc_slice bytes)
{
    tc_output_put(&w->out, bytes.data, bytes.len);
}

static struct tc_slice between(const uint8_t *from, const uint8_t *to)
{
    return (struct tc_slice){from, (size_t)(to - from)};
}

static const uint8_t *end_of(const struct tc_tree *value)
{
    return value->text.data + value->text.len;
}

/* The beginning of an object or array: the old one, unless that tells another number of parts. */
static void put_head(struct writer *w, enum tc_tree_kind kind, size_t count, const struct tc_tree *old)
{
    if (old && (!w->syntax->has_counts || old->count == count))
        put_slice(w, (struct tc_slice){old->text.data, old->head});
    else
        w->syntax->put_head(&w->out, kind, count, old);
}

/* ---- values ---- */

static void put_message(struct writer *w, struct tc_fields fields, struct tc_slice original);

/* A value of a field, with the kinds that its field, or that of its variant, takes. */
struct value {
    unsigned kinds;
    struct tc_field_value is;
};

static struct value get_value(struct tc_fields fields, const ProtobufCFieldDescriptor *field, size_t index)
{
    struct value value;
    const ProtobufCFieldDescriptor *chosen = tc_fields_chosen(fields, field, index);
    const bool is_there = tc_fields_read(fields, field, index, &value.is) == 0 &&
                          (value.is.type != TC_FIELD_MESSAGE || value.is.message.base);
    value.kinds = chosen && is_there ? TC_TREE_KINDS(chosen) : TC_TREE_NULL;
    return value;
}

/* Whether `old` writes this value. A message has bytes of its own. */
static bool is_same(struct writer *w, const struct value *value, const struct tc_tree *old)
{
    if (!old || !(value->kinds & old->kind & ~(unsigned)(TC_TREE_OBJECT | TC_TREE_ARRAY | TC_TREE_TEXT)))
        return false;
    if (old->kind == TC_TREE_NULL)
        return true;
    if (value->is.type != TC_FIELD_STRING && value->is.type != TC_FIELD_BYTES)
        return old->number == value->is.uint_value;
    tc_arena_reset(&w->text);
    const struct tc_slice was = w->syntax->read(old, &w->text), now = value->is.bytes;
    if (!was.data)
        return tc_output_fail(&w->out, TC_ELIMIT);
    return was.len == now.len && (was.len == 0 || memcmp(was.data, now.data, was.len) == 0);
}

/* A field of text must hold one value. */
static void put_text(struct writer *w, struct tc_slice text)
{
    struct tc_scanner s = tc_tree_scanner(w->syntax, text, 0, NULL);
    if (tc_tree_scan(&s, 0, &(struct tc_tree){0}) && tc_tree_scan_end(&s))
        put_slice(w, text);
    else
        tc_output_fail(&w->out, TC_EUSAGE);
}

/* `old`: the value of the source whose place it takes, or NULL. */
static void put_value(struct writer *w, const struct value *value, const struct tc_tree *old)
{
    if (old && is_same(w, value, old))
        put_slice(w, old->text);
    else if (value->kinds == TC_TREE_NULL)
        tc_output_word(&w->out, w->syntax->null);
    else if (value->kinds == TC_TREE_TEXT)
        put_text(w, value->is.bytes);
    else if (value->is.type == TC_FIELD_MESSAGE)
        put_message(w, value->is.message, (struct tc_slice){NULL, 0});
    else
        w->syntax->put(&w->out, value->kinds, &value->is, (struct tc_tree_like){w->spelling, old});
}

/* `old`: the array that was read, which has elements, or NULL. An element is compared with the one that was at its
 * place and, since others may have been removed or added, with the one as far from the end. */
static void put_list(struct writer *w, struct tc_fields fields, const ProtobufCFieldDescriptor *field, size_t count,
                     const struct tc_tree *old)
{
    const size_t had = old ? old->count : 0;
    struct tc_tree_elements nears = tc_tree_elements(w->syntax, old);
    struct tc_tree_elements fars = tc_tree_elements(w->syntax, had != count ? old : NULL);
    struct tc_slice gap = w->comma; /* as in the old array, or as between its last elements */
    const uint8_t *last = NULL;     /* the end of the old element before */
    for (size_t i = count; i < had; i++)
        (void)tc_tree_next(&fars);
    put_head(w, TC_TREE_ARRAY, count, old);
    for (size_t i = 0; (i < count || i < had) && w->out.rc == 0; i++) {
        const struct tc_tree *near = tc_tree_next(&nears), *far = i + had >= count ? tc_tree_next(&fars) : NULL;
        if (near && last)
            gap = between(last, near->text.data);
        else if (near && old)
            put_slice(w, between(old->text.data + old->head, near->text.data));
        last = near ? end_of(near) : last;
        if (i >= count)
            continue;
        const struct value value = get_value(fields, field, i);
        if (i > 0)
            put_slice(w, gap);
        put_value(w, &value, !near || (!is_same(w, &value, near) && is_same(w, &value, far)) ? far : near);
    }
    put_slice(w, last && old ? between(last, end_of(old)) : tc_slice_of(w->syntax->array_end));
}

/* ---- members ---- */

/* False: the member was not replaced. */
static bool put_replacement(struct writer *w, struct tc_fields fields, const char *name)
{
    if (!tc_tree_follow(&fields, &name))
        return false;
    if (++w->depth > TC_TREE_DEPTH_MAX)
        tc_output_fail(&w->out, TC_ELIMIT);
    else
        put_message(w, fields, (struct tc_slice){NULL, 0});
    w->depth--;
    return true;
}

/* The value of a field; `old`: the member that was read, or NULL. */
static void put_field(struct writer *w, struct tc_fields fields, const ProtobufCFieldDescriptor *field,
                      const struct tc_tree *old)
{
    if (put_replacement(w, fields, field->name))
        return;
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        const struct value value = get_value(fields, field, 0);
        put_value(w, &value, old);
        return;
    }
    const size_t count = *(const size_t *)tc_fields_at(&fields, field->quantifier_offset);
    const bool had_elements = old && old->kind == TC_TREE_ARRAY && old->count > 0;
    if (count == 0 && old && !had_elements)
        put_slice(w, old->text);
    else
        put_list(w, fields, field, count, had_elements && count > 0 ? old : NULL);
}

/* The object in a source. A value alone is the only member of one. */
struct object {
    struct tc_tree value;
    const struct tc_tree **members;      /* for each field the one that counts: the last with its name; or NULL */
    const struct tc_tree *last, *before; /* its last two members; NULL: it has fewer */
};

static bool read_object(struct writer *w, struct tc_fields fields, struct tc_slice source, struct object *object)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    const bool is_bare = tc_tree_is_bare(type);
    struct tc_scanner s = tc_tree_scanner(w->syntax, source, !is_bare, &w->scratch);
    *object = (struct object){.members = tc_arena_zalloc(&w->scratch, type->n_fields * sizeof(struct tc_tree *))};
    if (!object->members || !tc_tree_scan(&s, 0, &object->value))
        return tc_output_fail(&w->out, object->members ? s.rc : TC_ELIMIT);
    if (!is_bare && object->value.kind != TC_TREE_OBJECT)
        return tc_output_fail(&w->out, TC_EUSAGE);
    if (is_bare)
        object->members[0] = &object->value;
    for (struct tc_tree *member = object->value.first; member; member = member->next) {
        const ProtobufCFieldDescriptor *field = tc_fields_find(fields, member->name);
        member->field = field ? field->id : 0;
        if (field)
            object->members[field->id - 1] = member;
        object->before = object->last;
        object->last = member;
    }
    return true;
}

/* The name of a field, or behind these of a replacement, if the source has no member for its value; else NULL. */
static const char *get_new_name(struct tc_fields fields, const struct object *object, size_t index)
{
    const size_t count = tc_fields_count(fields);
    const char *name = index < count ? tc_fields_name(fields, index) : tc_tree_replacement(fields, index - count).name;
    const char *inner = name;
    if (index >= count)
        return tc_fields_find(fields, name) ? NULL : name;
    return !object->members[index] && (tc_fields_length(fields, name) > 0 || tc_tree_follow(&fields, &inner)) ? name
                                                                                                              : NULL;
}

/* Writes up to the value of a member that the source lacks, spaced as its last member is. */
static void put_new_key(struct writer *w, struct tc_fields fields, const char *name, const struct object *object,
                        bool is_first)
{
    const ProtobufCFieldDescriptor *field = tc_fields_find(fields, name);
    const struct tc_tree *last = object->last, *before = last ? object->before : NULL;
    const struct tc_slice indent =
        last ? between(object->value.text.data + object->value.head, last->key.data) : tc_slice_of("");
    if (!is_first)
        put_slice(w, before           ? between(end_of(before), last->key.data)
                     : indent.len > 0 ? tc_slice_of(w->syntax->comma)
                                      : w->comma);
    if (!before)
        put_slice(w, indent);
    if (field)
        put_slice(w, TC_TREE_KEY(field));
    else
        tc_tree_put_name(w->syntax, &w->out, name, w->spelling);
    put_slice(w, last ? between(last->key.data + last->key.len, last->text.data) : tc_slice_of(w->syntax->colon));
}

static void put_new_members(struct writer *w, struct tc_fields fields, const struct object *object)
{
    bool is_first = !object->last;
    for (size_t i = 0; i < tc_fields_count(fields) + tc_tree_replacement_count(fields); i++) {
        const char *name = get_new_name(fields, object, i);
        if (!name)
            continue;
        put_new_key(w, fields, name, object, is_first);
        is_first = false;
        if (!put_replacement(w, fields, name))
            put_field(w, fields, tc_fields_find(fields, name), NULL);
    }
}

/* Moves new members of the object that was written from `start` on to their places, if the sender sorts. */
static void sort_members(struct writer *w, size_t start)
{
    struct tc_slice sorted;
    if ((w->spelling & (TC_SPELT_MEMBERS | TC_SPELT_UNSORTED)) != TC_SPELT_MEMBERS || w->out.rc != 0)
        return;
    const struct tc_slice text = {w->out.data + start, w->out.len - start};
    const int rc = tc_rewrite_text(w->syntax, text, &(struct tc_rewrite){.is_sorted = true}, &w->scratch, &sorted);
    w->out.len = start;
    if (rc == 0)
        put_slice(w, sorted);
    else
        tc_output_fail(&w->out, rc);
}

static void put_object(struct writer *w, struct tc_fields fields, const struct object *object)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    const uint8_t *from = object->value.text.data + object->value.head;
    const size_t start = w->out.len;
    size_t count = object->value.count;
    for (size_t i = 0; i < type->n_fields + tc_tree_replacement_count(fields); i++)
        count += get_new_name(fields, object, i) != NULL;
    put_head(w, TC_TREE_OBJECT, count, &object->value);
    for (const struct tc_tree *member = object->value.first; member && w->out.rc == 0; member = member->next) {
        const bool is_field = member->field > 0 && object->members[member->field - 1] == member;
        put_slice(w, between(from, is_field ? member->text.data : end_of(member)));
        if (is_field)
            put_field(w, fields, &type->fields[member->field - 1], member);
        from = end_of(member);
    }
    put_new_members(w, fields, object);
    put_slice(w, between(from, end_of(&object->value)));
    if (count > object->value.count || tc_tree_replacement_count(fields) > 0)
        sort_members(w, start);
}

static void put_message(struct writer *w, struct tc_fields fields, struct tc_slice original)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    const bool is_bare = tc_tree_is_bare(type);
    struct tc_slice source = tc_json_source(fields);
    struct object object;
    if (source.len == 0)
        source = original.len > 0 ? original : tc_slice_of(is_bare ? w->syntax->null : w->syntax->empty_object);
    if (!read_object(w, fields, source, &object))
        return;
    put_slice(w, between(source.data, object.value.text.data));
    if (is_bare)
        put_field(w, fields, type->fields, &object.value);
    else
        put_object(w, fields, &object);
    put_slice(w, between(end_of(&object.value), source.data + source.len));
}

/* ---- interface ---- */

void tc_tree_put_name(const struct tc_syntax *syntax, struct tc_output *out, const char *name, unsigned spelling)
{
    const struct tc_field_value key = {.type = TC_FIELD_STRING, .bytes = tc_slice_of(name)};
    syntax->put(out, TC_TREE_STRING, &key, (struct tc_tree_like){.spelling = spelling});
}

/* False: no message of such an encoding. */
static bool open_writer(struct writer *w, struct tc_fields fields, struct tc_arena *arena)
{
    *w = (struct writer){
        .syntax = tc_tree_syntax(fields.descriptor), .out = {.arena = arena}, .spelling = tc_tree_spelling(fields)};
    tc_arena_init(&w->scratch, 2 * TC_MESSAGE_ARENA_MAX);
    tc_arena_init(&w->text, TC_MESSAGE_ARENA_MAX);
    if (w->syntax)
        w->comma = tc_slice_of(w->spelling & TC_SPELT_SPACED ? ", " : w->syntax->comma);
    return (fields.base && w->syntax) || tc_output_fail(&w->out, TC_EUSAGE);
}

static int close_writer(struct writer *w, struct tc_slice *bytes)
{
    tc_arena_free(&w->scratch);
    tc_arena_free(&w->text);
    return tc_output_finish(&w->out, bytes);
}

int tc_json_member(struct tc_fields fields, const char *name, struct tc_arena *arena, struct tc_slice *text)
{
    const struct tc_fields outer = fields;
    tc_tree_follow(&fields, &name);
    const ProtobufCFieldDescriptor *field = tc_fields_find(fields, name);
    const struct tc_slice source = tc_json_source(fields);
    struct object object = {0};
    struct writer w;
    *text = (struct tc_slice){NULL, 0};
    if (!field)
        return TC_ENOT_FOUND;
    if (open_writer(&w, outer, arena) && (source.len == 0 || read_object(&w, fields, source, &object))) {
        const struct tc_tree *member = object.members ? object.members[field->id - 1] : NULL;
        if (member || tc_fields_length(fields, name) > 0)
            put_field(&w, fields, field, member);
        else
            tc_output_fail(&w.out, TC_ENOT_FOUND);
    }
    return close_writer(&w, text);
}

int tc_tree_encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                   struct tc_arena *arena, struct tc_slice *bytes)
{
    struct writer w;
    if (open_writer(&w, fields, arena))
        put_message(&w, fields, original);
    return close_writer(&w, bytes);
}
