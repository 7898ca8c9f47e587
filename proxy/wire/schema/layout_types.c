/* Makes messages of what was declared: looks names up, and puts a message in between where a field of protobuf could
 * not hold a value. */
#include "layout_parts.h"

#include <stdlib.h>
#include <string.h>

#define NESTED_MAX 64 /* types in each other, without a struct between them */

/* ---- names ---- */

enum known_kind {
    KNOWN_INTEGER,
    KNOWN_SIGNED,
    KNOWN_FLOAT,
    KNOWN_PLAIN,
    KNOWN_SAME,
    KNOWN_LIST,
    KNOWN_OPTION,
    KNOWN_MAP,
    KNOWN_BYTES,
    KNOWN_COMPACT
};

static const struct known {
    const char *name;
    enum known_kind kind;
    uint8_t value; /* bytes; the kind of a plain one */
} known_types[] = {
    {"u8", KNOWN_INTEGER, 1},
    {"u16", KNOWN_INTEGER, 2},
    {"u32", KNOWN_INTEGER, 4},
    {"u64", KNOWN_INTEGER, 8},
    {"u128", KNOWN_INTEGER, 16},
    {"usize", KNOWN_INTEGER, 0},
    {"i8", KNOWN_SIGNED, 1},
    {"i16", KNOWN_SIGNED, 2},
    {"i32", KNOWN_SIGNED, 4},
    {"i64", KNOWN_SIGNED, 8},
    {"i128", KNOWN_SIGNED, 16},
    {"isize", KNOWN_SIGNED, 0},
    {"f32", KNOWN_FLOAT, 4},
    {"f64", KNOWN_FLOAT, 8},
    {"bool", KNOWN_PLAIN, TC_LAYOUT_BOOL},
    {"String", KNOWN_PLAIN, TC_LAYOUT_STRING},
    {"str", KNOWN_PLAIN, TC_LAYOUT_STRING},
    {"PhantomData", KNOWN_PLAIN, TC_LAYOUT_UNIT},
    {"Box", KNOWN_SAME, 0},
    {"Arc", KNOWN_SAME, 0},
    {"Rc", KNOWN_SAME, 0},
    {"Cow", KNOWN_SAME, 0},
    {"Vec", KNOWN_LIST, 0},
    {"VecDeque", KNOWN_LIST, 0},
    {"LinkedList", KNOWN_LIST, 0},
    {"HashSet", KNOWN_LIST, 0},
    {"BTreeSet", KNOWN_LIST, 0},
    {"IndexSet", KNOWN_LIST, 0},
    {"Option", KNOWN_OPTION, 0},
    {"HashMap", KNOWN_MAP, 0},
    {"BTreeMap", KNOWN_MAP, 0},
    {"IndexMap", KNOWN_MAP, 0},
    {"Bytes", KNOWN_BYTES, 0},
    {"ByteBuf", KNOWN_BYTES, 0},
    {"Compact", KNOWN_COMPACT, 0},
};

static int compare_declarations(const void *a, const void *b)
{
    const struct tc_layout_declaration *x = *(struct tc_layout_declaration *const *)a;
    const struct tc_layout_declaration *y = *(struct tc_layout_declaration *const *)b;
    const int order = strcmp(x->name, y->name);
    return order ? order : x->line < y->line ? -1 : x->line > y->line;
}

/* Alternatives under #[cfg(…)] have the same name; which one is compiled cannot be known, so the type is missing. */
static void sort_declarations(struct tc_schema *s)
{
    size_t count = 0;
    for (const struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        count++;
    s->by_name = tc_build_alloc(&s->build, count * sizeof *s->by_name);
    if (!s->by_name)
        return; /* tc_build_finish tells */
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        s->by_name[s->declaration_count++] = d;
    qsort(s->by_name, count, sizeof *s->by_name, compare_declarations);
    for (size_t i = 1; i < count; i++) {
        struct tc_layout_declaration *before = s->by_name[i - 1], *d = s->by_name[i];
        if (strcmp(d->name, before->name) == 0)
            d->unknown = before->unknown =
                tc_build_text(&s->build, "%s (declared in lines %u and %u)", d->name, before->line, d->line);
    }
}

static struct tc_layout_declaration *find_declaration(const struct tc_schema *s, const char *name)
{
    size_t from = 0, to = s->declaration_count;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        const int order = strcmp(name, s->by_name[middle]->name);
        if (order == 0)
            return s->by_name[middle];
        if (order < 0)
            to = middle;
        else
            from = middle + 1;
    }
    return NULL;
}

/* ---- layouts ---- */

static struct tc_layout *settle(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth);

/* The result is never NULL, so that callers need no check: if there is no memory, tc_build_finish tells. */
static struct tc_layout *make(struct tc_schema *s, struct tc_layout layout)
{
    struct tc_layout *made = tc_build_alloc(&s->build, sizeof *made);
    if (made)
        *made = layout;
    return made ? made : &s->none;
}

static struct tc_layout *make_missing(struct tc_schema *s, const char *name)
{
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = name ? name : ""});
}

/* Adds an empty message type for the layout. */
static void add_message(struct tc_schema *s, struct tc_layout *layout, const char *name)
{
    layout->descriptor = tc_build_message(&s->build, name);
    *s->last_message = layout;
    s->last_message = &layout->next;
}

/* A struct with one field that has no name in the source. */
static struct tc_layout *wrap(struct tc_schema *s, struct tc_layout *value, const char *name, unsigned depth);

/* What can be an element, or the field of a variant. */
static struct tc_layout *settle_single(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    struct tc_layout *made = settle(s, read, name, depth);
    const bool is_single =
        made->kind != TC_LAYOUT_LIST && made->kind != TC_LAYOUT_OPTION && made->kind != TC_LAYOUT_UNIT;
    return is_single ? made : wrap(s, made, name, depth);
}

static struct tc_layout *make_list(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    struct tc_layout list = {.kind = TC_LAYOUT_LIST, .is_fixed = read->is_fixed, .count = read->count};
    if (read->name) { /* a constant */
        const struct tc_layout_constant *constant = s->constants;
        while (constant && strcmp(constant->name, read->name) != 0)
            constant = constant->next;
        if (!constant)
            return make_missing(s, read->name);
        list.count = constant->value;
    }
    list.inner = settle_single(s, read->inner, name, depth);
    if (list.inner->kind == TC_LAYOUT_INTEGER && list.inner->number == 1 && !list.inner->is_signed)
        list.kind = TC_LAYOUT_BYTES;
    return make(s, list);
}

static struct tc_layout *make_integer(struct tc_schema *s, uint8_t size, bool is_signed)
{
    const struct tc_layout_encoding *encoding = s->encoding;
    size = size ? size : encoding->size;
    const bool is_varint = encoding->varint && size > 1;
    if (size > 8 && is_varint && is_signed)
        return make_missing(s, "i128");
    if (size > 8)
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_BYTES,
                                          .number = is_varint ? TC_LAYOUT_VARINT : TC_LAYOUT_NONE,
                                          .is_fixed = true,
                                          .count = size});
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER,
                                      .size = size,
                                      .number = is_varint ? TC_LAYOUT_VARINT : size,
                                      .is_signed = is_signed});
}

static struct tc_layout *make_compact(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    const struct tc_layout *of = settle(s, read->inner, name, depth);
    if (of->kind == TC_LAYOUT_BYTES && of->is_fixed && of->count == 16) /* a u128, which mostly is a small number */
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER, .size = 8, .number = TC_LAYOUT_COMPACT});
    if (of->kind != TC_LAYOUT_INTEGER || of->is_signed)
        return make_missing(s, "Compact");
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_INTEGER, .size = of->size, .number = TC_LAYOUT_COMPACT});
}

static struct tc_layout *make_map(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    struct tc_layout_part value = {.name = "value", .layout = read->second};
    struct tc_layout_part key = {.name = "key", .layout = read->inner, .next = &value};
    struct tc_layout entry = {.kind = TC_LAYOUT_STRUCT, .parts = &key, .part_count = 2};
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_LIST, .inner = settle(s, &entry, name, depth)});
}

static struct tc_layout *settle_known(struct tc_schema *s, const struct known *known, struct tc_layout *read,
                                      const char *name, unsigned depth)
{
    switch (known->kind) {
    case KNOWN_INTEGER:
    case KNOWN_SIGNED:
        return make_integer(s, known->value, known->kind == KNOWN_SIGNED);
    case KNOWN_FLOAT:
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_FLOAT, .size = known->value});
    case KNOWN_PLAIN:
        return make(s, (struct tc_layout){.kind = known->value});
    case KNOWN_BYTES:
        return make(s, (struct tc_layout){.kind = TC_LAYOUT_BYTES});
    default:
        break;
    }
    if (!read->inner || (known->kind == KNOWN_MAP && !read->second))
        return make_missing(s, read->name);
    if (known->kind == KNOWN_SAME)
        return settle(s, read->inner, name, depth);
    if (known->kind == KNOWN_COMPACT)
        return make_compact(s, read, name, depth);
    if (known->kind == KNOWN_MAP)
        return make_map(s, read, name, depth);
    if (known->kind == KNOWN_LIST)
        return make_list(s, &(struct tc_layout){.inner = read->inner}, name, depth);
    return make(s, (struct tc_layout){.kind = TC_LAYOUT_OPTION, .inner = settle_single(s, read->inner, name, depth)});
}

/* Of a newtype or an alias, the type behind it, which is made once for all its uses. */
static struct tc_layout *settle_declared(struct tc_schema *s, struct tc_layout_declaration *declaration, unsigned depth)
{
    if (declaration->unknown || declaration->is_open)
        return make_missing(s, declaration->unknown ? declaration->unknown : declaration->name);
    if (declaration->is_transparent && !declaration->is_settled) {
        declaration->is_open = true;
        declaration->layout = settle(s, declaration->layout, declaration->name, depth);
        declaration->is_open = false;
        declaration->is_settled = true;
    }
    return declaration->layout;
}

static struct tc_layout *settle_name(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    struct tc_layout_declaration *declaration = find_declaration(s, read->name);
    if (declaration)
        return settle_declared(s, declaration, depth);
    for (size_t i = 0; i < sizeof known_types / sizeof *known_types; i++)
        if (strcmp(known_types[i].name, read->name) == 0)
            return settle_known(s, &known_types[i], read, name, depth);
    return make_missing(s, read->name);
}

static void fill_message(struct tc_schema *s, struct tc_layout *layout, unsigned depth);

/* The layout of a type as it was read. `name`: what a new message type is called. */
static struct tc_layout *settle(struct tc_schema *s, struct tc_layout *read, const char *name, unsigned depth)
{
    struct tc_layout *made;
    if (!read || !name || depth > NESTED_MAX)
        return make_missing(s, name);
    if (read->descriptor) /* made already */
        return read;
    switch (read->kind) {
    case TC_LAYOUT_NAME:
        return settle_name(s, read, name, depth + 1);
    case TC_LAYOUT_LIST:
        return make_list(s, read, name, depth + 1);
    case TC_LAYOUT_TUPLE:
    case TC_LAYOUT_STRUCT:
        if (read->kind == TC_LAYOUT_TUPLE && read->part_count == 0)
            return make(s, (struct tc_layout){.kind = TC_LAYOUT_UNIT});
        if (read->kind == TC_LAYOUT_TUPLE && read->part_count == 1)
            return settle(s, read->parts->layout, name, depth + 1);
        made = make(s, *read);
        if (made->kind == TC_LAYOUT_MISSING)
            return made;
        made->kind = TC_LAYOUT_STRUCT;
        add_message(s, made, name);
        fill_message(s, made, depth + 1);
        return made;
    default:
        return make(s, *read);
    }
}

/* ---- fields ---- */

/* The field for a value; without a name if there can be none. */
static struct tc_build_field describe(const struct tc_layout *layout)
{
    struct tc_build_field field = {.name = "", .type = PROTOBUF_C_TYPE_BOOL};
    const bool is_wide = layout->size == 8;
    switch (layout->kind) {
    case TC_LAYOUT_INTEGER:
        if (layout->is_signed)
            field.type = is_wide ? PROTOBUF_C_TYPE_INT64 : PROTOBUF_C_TYPE_INT32;
        else
            field.type = is_wide ? PROTOBUF_C_TYPE_UINT64 : PROTOBUF_C_TYPE_UINT32;
        break;
    case TC_LAYOUT_FLOAT: /* optional, since -0.0 would otherwise not be copied */
        field.type = is_wide ? PROTOBUF_C_TYPE_DOUBLE : PROTOBUF_C_TYPE_FLOAT;
        field.label = TC_BUILD_OPTIONAL;
        break;
    case TC_LAYOUT_STRING:
        field.type = PROTOBUF_C_TYPE_STRING;
        break;
    case TC_LAYOUT_BYTES:
        field.type = PROTOBUF_C_TYPE_BYTES;
        break;
    case TC_LAYOUT_ENUM:
        field.type = PROTOBUF_C_TYPE_ENUM;
        field.descriptor = layout->values;
        break;
    case TC_LAYOUT_STRUCT:
    case TC_LAYOUT_CHOICE:
        field.type = PROTOBUF_C_TYPE_MESSAGE;
        field.descriptor = layout->descriptor;
        break;
    case TC_LAYOUT_LIST:
    case TC_LAYOUT_OPTION:
        field = describe(layout->inner);
        field.label = layout->kind == TC_LAYOUT_LIST ? TC_BUILD_REPEATED : TC_BUILD_OPTIONAL;
        field.is_packed = layout->kind == TC_LAYOUT_LIST;
        break;
    case TC_LAYOUT_BOOL:
        break;
    default:
        field.name = NULL;
    }
    return field;
}

/* Reads the types of the fields, or variants, and gives the message a field for each that can have one. */
static void fill_message(struct tc_schema *s, struct tc_layout *layout, unsigned depth)
{
    const ProtobufCMessageDescriptor *message = layout->descriptor;
    const bool is_choice = layout->kind == TC_LAYOUT_CHOICE;
    struct tc_layout_part *parts = tc_build_alloc(&s->build, layout->part_count * sizeof *parts);
    const struct tc_layout_part *read = layout->parts;
    uint32_t fields = 0;
    layout->parts = parts;
    if (!parts || !message)
        return;
    for (uint32_t i = 0; i < layout->part_count; i++, read = read->next) {
        struct tc_layout_part *part = &parts[i];
        const bool is_unit = read->layout && read->layout->kind == TC_LAYOUT_UNIT;
        *part = *read;
        const char *name = tc_build_text(&s->build, "%s::%s", message->name, part->name);
        part->layout =
            is_choice && !is_unit ? settle_single(s, read->layout, name, depth) : settle(s, read->layout, name, depth);
        struct tc_build_field field = describe(part->layout);
        if (is_choice && part->layout->kind == TC_LAYOUT_UNIT)
            field = (struct tc_build_field){.name = "", .type = PROTOBUF_C_TYPE_BOOL};
        if (!field.name)
            continue;
        field.name = part->name;
        field.id = part->field = ++fields;
        field.oneof = is_choice;
        field.label = is_choice ? TC_BUILD_PLAIN : field.label;
        field.file = s->source;
        field.line = part->line;
        (void)tc_build_field(&s->build, (ProtobufCMessageDescriptor *)(uintptr_t)message, &field);
    }
}

static struct tc_layout *wrap(struct tc_schema *s, struct tc_layout *value, const char *name, unsigned depth)
{
    struct tc_layout_part part = {.name = "value", .layout = value};
    struct tc_layout *made = make(s, (struct tc_layout){.kind = TC_LAYOUT_STRUCT, .part_count = 1, .parts = &part});
    if (made->kind == TC_LAYOUT_MISSING)
        return made;
    add_message(s, made, name);
    fill_message(s, made, depth);
    return made;
}

/* ---- all types ---- */

/* An enum without data is one for protobuf too. */
static void declare_message(struct tc_schema *s, struct tc_layout_declaration *declaration)
{
    struct tc_layout *layout = declaration->layout;
    bool has_data = layout->kind != TC_LAYOUT_CHOICE || layout->part_count == 0;
    for (const struct tc_layout_part *part = layout->parts; part; part = part->next)
        has_data |= part->layout->kind != TC_LAYOUT_UNIT || part->tag > INT32_MAX;
    if (has_data) {
        add_message(s, layout, declaration->name);
        return;
    }
    ProtobufCEnumDescriptor *values = tc_build_enum(&s->build, declaration->name);
    for (const struct tc_layout_part *part = layout->parts; part; part = part->next)
        (void)tc_build_value(&s->build, values, part->name, (int32_t)part->tag);
    layout->kind = TC_LAYOUT_ENUM;
    layout->values = values;
    layout->parts = NULL;
    layout->part_count = 0;
}

/* The name of a type that the value may need and that is missing. */
static const char *find_missing(const struct tc_layout *layout)
{
    while (layout->kind == TC_LAYOUT_LIST || layout->kind == TC_LAYOUT_OPTION)
        layout = layout->inner;
    return layout->kind == TC_LAYOUT_MISSING ? layout->name : layout->missing;
}

/* Messages may contain each other: repeated until nothing new is found. */
static void mark_missing(struct tc_schema *s)
{
    for (bool is_new = true; is_new;) {
        is_new = false;
        for (struct tc_layout *message = s->messages; message; message = message->next)
            for (uint32_t i = 0; i < message->part_count && !message->missing; i++) {
                message->missing = find_missing(message->parts[i].layout);
                is_new |= message->missing != NULL;
            }
    }
}

int tc_layout_make_types(struct tc_schema *s, struct tc_error *err)
{
    s->last_message = &s->messages;
    s->none = (struct tc_layout){.kind = TC_LAYOUT_MISSING, .name = ""};
    sort_declarations(s);
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        if (!d->is_transparent && !d->unknown)
            declare_message(s, d);
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next)
        if (!d->is_transparent && d->layout->descriptor)
            fill_message(s, d->layout, 0);
    for (struct tc_layout_declaration *d = s->declarations; d; d = d->next) {
        d->root = settle_declared(s, d, 0);
        if (!d->root->descriptor)
            d->root = wrap(s, d->root, d->name, 0);
    }
    const int rc = tc_build_finish(&s->build, err);
    if (rc == 0)
        mark_missing(s);
    return rc;
}
