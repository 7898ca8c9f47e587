/* Types are declared in lists, because a field may name a type that is complete only later. tc_build_finish turns the
 * lists into the sorted tables of protobuf-c, and gives each field its place in the message's struct. */
#include "build.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct field_node {
    struct field_node *next;
    struct tc_build_field field;
};

struct value_node {
    struct value_node *next;
    ProtobufCEnumValue value;
    size_t order; /* of its declaration */
};

struct tc_build_message {
    ProtobufCMessageDescriptor descriptor; /* the first member: functions get its address */
    struct tc_build_message *next;
    struct field_node *first, **last;
    size_t count;
};

struct tc_build_enum {
    ProtobufCEnumDescriptor descriptor; /* as above */
    struct tc_build_enum *next;
    struct value_node *first, **last;
    size_t count;
};

void tc_build_init(struct tc_build *build, size_t memory_max)
{
    *build = (struct tc_build){0};
    tc_arena_init(&build->_kept, memory_max);
    tc_arena_init(&build->_scratch, memory_max);
}

void tc_build_free(struct tc_build *build)
{
    tc_arena_free(&build->_kept);
    tc_arena_free(&build->_scratch);
    tc_build_init(build, build->_kept.total_max);
}

/* ---- declarations ---- */

static void *allocate(struct tc_build *build, struct tc_arena *arena, size_t size)
{
    void *made = build->_full ? NULL : tc_arena_zalloc(arena, size);
    if (!made)
        build->_full = true;
    return made;
}

void *tc_build_alloc(struct tc_build *build, size_t size)
{
    return allocate(build, &build->_kept, size);
}

const char *tc_build_text(struct tc_build *build, const char *format, ...)
{
    va_list arguments, again;
    va_start(arguments, format);
    va_copy(again, arguments);
    const int len = vsnprintf(NULL, 0, format, arguments);
    char *text = len >= 0 ? tc_build_alloc(build, (size_t)len + 1) : NULL;
    if (text)
        vsnprintf(text, (size_t)len + 1, format, again);
    va_end(again);
    va_end(arguments);
    return text;
}

static const char *get_last_part(const char *name)
{
    const char *dot = name ? strrchr(name, '.') : NULL;
    return dot ? dot + 1 : name;
}

ProtobufCMessageDescriptor *tc_build_message(struct tc_build *build, const char *name)
{
    struct tc_build_message *made = name ? tc_build_alloc(build, sizeof *made) : NULL;
    if (!made)
        return NULL;
    made->descriptor = (ProtobufCMessageDescriptor){.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC,
                                                    .name = name,
                                                    .short_name = get_last_part(name),
                                                    .c_name = name,
                                                    .package_name = ""};
    made->last = &made->first;
    *(build->_last_message ? build->_last_message : &build->_first_message) = made;
    build->_last_message = &made->next;
    build->message_count++;
    return &made->descriptor;
}

ProtobufCEnumDescriptor *tc_build_enum(struct tc_build *build, const char *name)
{
    struct tc_build_enum *made = name ? tc_build_alloc(build, sizeof *made) : NULL;
    if (!made)
        return NULL;
    made->descriptor = (ProtobufCEnumDescriptor){.magic = PROTOBUF_C__ENUM_DESCRIPTOR_MAGIC,
                                                 .name = name,
                                                 .short_name = get_last_part(name),
                                                 .c_name = name,
                                                 .package_name = ""};
    made->last = &made->first;
    *(build->_last_enum ? build->_last_enum : &build->_first_enum) = made;
    build->_last_enum = &made->next;
    build->enum_count++;
    return &made->descriptor;
}

bool tc_build_field(struct tc_build *build, ProtobufCMessageDescriptor *to, const struct tc_build_field *field)
{
    struct tc_build_message *message = (struct tc_build_message *)(void *)to;
    struct field_node *node = to && field->name ? allocate(build, &build->_scratch, sizeof *node) : NULL;
    if (!node)
        return false;
    node->field = *field;
    *message->last = node;
    message->last = &node->next;
    message->count++;
    return true;
}

bool tc_build_value(struct tc_build *build, ProtobufCEnumDescriptor *to, const char *name, int32_t number)
{
    struct tc_build_enum *type = (struct tc_build_enum *)(void *)to;
    struct value_node *node = to && name ? allocate(build, &build->_scratch, sizeof *node) : NULL;
    if (!node)
        return false;
    node->value = (ProtobufCEnumValue){.name = name, .c_name = name, .value = number};
    node->order = type->count;
    *type->last = node;
    type->last = &node->next;
    type->count++;
    return true;
}

/* ---- tables ---- */

struct named_index { /* also the layout of ProtobufCEnumValueIndex */
    const char *name;
    unsigned index;
};

static int compare_names(const void *left, const void *right)
{
    return strcmp(((const struct named_index *)left)->name, ((const struct named_index *)right)->name);
}

/* Where runs of consecutive numbers begin, as protobuf-c looks numbers up. */
static void put_range(ProtobufCIntRange *ranges, unsigned *count, int number, int before, unsigned index)
{
    if (index == 0 || number - 1 != before)
        ranges[(*count)++] = (ProtobufCIntRange){.start_value = number, .orig_index = index};
}

/* Of several names for one number, the first that was declared is the one to print. */
static int compare_values(const void *left, const void *right)
{
    const struct value_node *a = left, *b = right;
    if (a->value.value != b->value.value)
        return a->value.value < b->value.value ? -1 : 1;
    return a->order < b->order ? -1 : 1;
}

static bool finish_enum(struct tc_build *build, struct tc_build_enum *type)
{
    ProtobufCEnumDescriptor *descriptor = &type->descriptor;
    struct value_node *sorted = allocate(build, &build->_scratch, type->count * sizeof *sorted);
    ProtobufCEnumValue *values = tc_build_alloc(build, type->count * sizeof *values);
    ProtobufCEnumValueIndex *names = tc_build_alloc(build, type->count * sizeof *names);
    ProtobufCIntRange *ranges = tc_build_alloc(build, (type->count + 1) * sizeof *ranges);
    unsigned distinct = 0, range_count = 0, all = 0;
    if (!sorted || !values || !names || !ranges)
        return false;
    for (const struct value_node *node = type->first; node; node = node->next)
        sorted[all++] = *node;
    qsort(sorted, all, sizeof *sorted, compare_values);
    for (unsigned i = 0; i < all; i++) {
        const ProtobufCEnumValue *value = &sorted[i].value;
        if (distinct == 0 || values[distinct - 1].value != value->value) {
            put_range(ranges, &range_count, value->value, distinct > 0 ? values[distinct - 1].value : 0, distinct);
            values[distinct++] = *value;
        }
        names[i] = (ProtobufCEnumValueIndex){.name = value->name, .index = distinct - 1};
    }
    ranges[range_count].orig_index = distinct;
    qsort(names, all, sizeof *names, compare_names);
    descriptor->n_values = distinct;
    descriptor->values = values;
    descriptor->n_value_names = all;
    descriptor->values_by_name = names;
    descriptor->n_value_ranges = range_count;
    descriptor->value_ranges = ranges;
    return true;
}

/* ---- places in the struct ---- */

struct layout {
    size_t size;
    unsigned *oneofs; /* by number: the place of its case; 0: none yet. Its fields share the bytes after it */
};

static unsigned take_place(struct layout *layout, size_t size)
{
    const size_t alignment = size < 8 ? size : 8;
    const size_t place = (layout->size + alignment - 1) / alignment * alignment;
    layout->size = place + size;
    return (unsigned)place;
}

/* Of each field first what counts it, or tells whether it is there, then the value. */
static void place_field(struct layout *layout, const struct tc_build_field *field, ProtobufCFieldDescriptor *out)
{
    const bool is_pointer = field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_MESSAGE;
    if (field->label == TC_BUILD_REPEATED) {
        out->quantifier_offset = take_place(layout, sizeof(size_t));
        out->offset = take_place(layout, sizeof(void *));
        return;
    }
    if (field->oneof > 0) {
        unsigned *place = &layout->oneofs[field->oneof];
        if (*place == 0) {
            *place = take_place(layout, 8);
            (void)take_place(layout, sizeof(ProtobufCBinaryData)); /* the largest */
        }
        out->quantifier_offset = *place;
        out->offset = *place + 8;
        return;
    }
    if (field->label == TC_BUILD_OPTIONAL && !is_pointer)
        out->quantifier_offset = take_place(layout, sizeof(protobuf_c_boolean));
    out->offset = take_place(layout, tc_fields_element_size(out));
}

static void describe_field(struct layout *layout, const struct tc_build_field *field, ProtobufCFieldDescriptor *out)
{
    static const ProtobufCLabel labels[] = {[TC_BUILD_PLAIN] = PROTOBUF_C_LABEL_NONE,
                                            [TC_BUILD_OPTIONAL] = PROTOBUF_C_LABEL_OPTIONAL,
                                            [TC_BUILD_REQUIRED] = PROTOBUF_C_LABEL_REQUIRED,
                                            [TC_BUILD_REPEATED] = PROTOBUF_C_LABEL_REPEATED};
    const bool is_single = field->label != TC_BUILD_REPEATED;
    *out = (ProtobufCFieldDescriptor){.name = field->name,
                                      .id = field->id,
                                      .label = labels[field->label],
                                      .type = field->type,
                                      .descriptor = field->descriptor};
    if (field->label == TC_BUILD_OPTIONAL && field->oneof == 0)
        out->default_value = field->fallback;
    if (is_single && field->oneof > 0)
        out->flags = PROTOBUF_C_FIELD_FLAG_ONEOF;
    else if (!is_single && field->is_packed && field->type < PROTOBUF_C_TYPE_STRING)
        out->flags = PROTOBUF_C_FIELD_FLAG_PACKED;
    out->flags |= field->is_text ? TC_FIELDS_FLAG_TEXT : 0;
    place_field(layout, field, out);
}

/* ---- messages ---- */

static int refuse(const struct tc_build_message *message, const struct tc_build_field *field, struct tc_error *err,
                  const char *why)
{
    char place[256] = "";
    if (field->file)
        snprintf(place, sizeof place, "%s, line %u: ", field->file, field->line);
    return tc_error_set(err, TC_EUSAGE, "%s%s.%s %s", place, message->descriptor.name, field->name, why);
}

static int compare_ids(const void *left, const void *right)
{
    const struct tc_build_field *a = left, *b = right;
    if (a->id != b->id)
        return a->id < b->id ? -1 : 1;
    return (a->line > b->line) - (a->line < b->line); /* the later one is refused */
}

/* The fields, sorted by number, in scratch memory. */
static int sort_fields(struct tc_build *build, const struct tc_build_message *message, struct tc_build_field **out,
                       struct tc_error *err)
{
    struct tc_build_field *fields = allocate(build, &build->_scratch, message->count * sizeof *fields);
    size_t count = 0;
    char why[128];
    if (!fields)
        return TC_ELIMIT;
    for (const struct field_node *node = message->first; node; node = node->next) {
        fields[count] = node->field;
        snprintf(why, sizeof why, "has the number %u: expected 1 to %u", fields[count].id, TC_BUILD_ID_MAX);
        if (fields[count].id == 0 || fields[count].id > TC_BUILD_ID_MAX || fields[count].oneof > TC_BUILD_FIELDS_MAX)
            return refuse(message, &fields[count], err, why);
        count++;
    }
    qsort(fields, count, sizeof *fields, compare_ids);
    for (size_t i = 1; i < count; i++) {
        if (fields[i].id != fields[i - 1].id)
            continue;
        snprintf(why, sizeof why, "has the number %u, as %.64s has", fields[i].id, fields[i - 1].name);
        return refuse(message, &fields[i], err, why);
    }
    *out = fields;
    return 0;
}

static int sort_names(struct tc_build *build, const struct tc_build_message *message,
                      const struct tc_build_field *fields, unsigned *out, struct tc_error *err)
{
    struct named_index *names = allocate(build, &build->_scratch, message->count * sizeof *names);
    if (!names)
        return TC_ELIMIT;
    for (unsigned i = 0; i < message->count; i++)
        names[i] = (struct named_index){fields[i].name, i};
    qsort(names, message->count, sizeof *names, compare_names);
    for (unsigned i = 0; i < message->count; i++) {
        if (i > 0 && strcmp(names[i].name, names[i - 1].name) == 0)
            return refuse(message, &fields[names[i].index], err, "is declared twice");
        out[i] = names[i].index;
    }
    return 0;
}

static int finish_message(struct tc_build *build, struct tc_build_message *message, struct tc_error *err)
{
    ProtobufCMessageDescriptor *descriptor = &message->descriptor;
    const unsigned count = (unsigned)message->count;
    unsigned range_count = 0, oneof_max = 0;
    struct tc_build_field *fields = NULL;
    int rc = sort_fields(build, message, &fields, err);
    if (rc != 0)
        return rc;
    for (unsigned i = 0; i < count; i++)
        oneof_max = fields[i].oneof > oneof_max ? fields[i].oneof : oneof_max;
    struct layout layout = {sizeof(ProtobufCMessage),
                            allocate(build, &build->_scratch, (oneof_max + 1) * sizeof *layout.oneofs)};
    ProtobufCFieldDescriptor *made = tc_build_alloc(build, count * sizeof *made);
    ProtobufCIntRange *ranges = tc_build_alloc(build, (count + 1) * sizeof *ranges);
    unsigned *names = tc_build_alloc(build, count * sizeof *names);
    if (!layout.oneofs || !made || !ranges || !names)
        return TC_ELIMIT;
    for (unsigned i = 0; i < count; i++) {
        describe_field(&layout, &fields[i], &made[i]);
        if (made[i].default_value)
            descriptor->reserved1 = made; /* TC_FIELDS_HAVE_DEFAULTS */
        put_range(ranges, &range_count, (int)fields[i].id, i > 0 ? (int)fields[i - 1].id : 0, i);
    }
    ranges[range_count].orig_index = count;
    rc = sort_names(build, message, fields, names, err);
    descriptor->sizeof_message = (layout.size + 7) / 8 * 8;
    descriptor->n_fields = count;
    descriptor->fields = made;
    descriptor->fields_sorted_by_name = names;
    descriptor->n_field_ranges = range_count;
    descriptor->field_ranges = ranges;
    return rc;
}

int tc_build_finish(struct tc_build *build, struct tc_error *err)
{
    int rc = 0;
    size_t count = 0, enum_count = 0;
    build->enums = tc_build_alloc(build, build->enum_count * sizeof *build->enums);
    build->messages = tc_build_alloc(build, build->message_count * sizeof *build->messages);
    for (struct tc_build_enum *type = build->_first_enum; type && !build->_full; type = type->next) {
        if (type->count > TC_BUILD_FIELDS_MAX)
            return tc_error_set(err, TC_ELIMIT, "%s has %zu values, and at most %d are supported",
                                type->descriptor.name, type->count, TC_BUILD_FIELDS_MAX);
        if (finish_enum(build, type))
            build->enums[enum_count++] = &type->descriptor;
    }
    for (struct tc_build_message *message = build->_first_message; message && !build->_full; message = message->next) {
        if (message->count > TC_BUILD_FIELDS_MAX)
            return tc_error_set(err, TC_ELIMIT, "%s has %zu fields, and at most %d are supported",
                                message->descriptor.name, message->count, TC_BUILD_FIELDS_MAX);
        rc = finish_message(build, message, err);
        if (rc != 0 && rc != TC_ELIMIT)
            return rc;
        build->messages[count++] = &message->descriptor;
    }
    if (build->_full)
        return tc_error_set(err, TC_ELIMIT, "the message types take more than %zu MiB", build->_kept.total_max >> 20);
    tc_arena_free(&build->_scratch);
    return 0;
}

/* ---- names ---- */

const ProtobufCMessageDescriptor *tc_build_find(const struct tc_build *build, const char *name)
{
    const ProtobufCMessageDescriptor *found = NULL;
    unsigned matches = 0; /* of types whose names only end with `name` */
    for (size_t i = 0; i < build->message_count; i++) {
        if (strcmp(build->messages[i]->name, name) == 0)
            return build->messages[i];
        if (tc_codec_names(build->messages[i]->name, name)) {
            found = build->messages[i];
            matches++;
        }
    }
    return matches == 1 ? found : NULL;
}
