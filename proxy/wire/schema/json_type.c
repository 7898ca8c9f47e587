/* Descriptors for JSON objects. One is made for a set of objects: a single one, or all that stand in one array. Members
 * are gathered from all of them and sorted by name, so that the work grows with their number alone. */
#include "json_parts.h"

#include <stdlib.h>
#include <string.h>

/* Each field takes the same room in a message: its value or list, and behind it the length or whether it is there. */
struct slot {
    ProtobufCBinaryData value; /* the largest */
    size_t quantifier;
};

/* All members with one name. */
struct group {
    const char *name;
    struct tc_json_value *members; /* linked by `peer` */
    size_t first;                  /* position among all members */
    unsigned rank;                 /* position among all names */
};

struct entry {
    struct tc_json_value *member;
    size_t position;
};

static const char object_name[] = "json.object", bare_name[] = "json.value";

bool tc_json_is_bare(const ProtobufCMessageDescriptor *descriptor)
{
    return descriptor->name == bare_name;
}

bool tc_json_is_type(const ProtobufCMessageDescriptor *descriptor)
{
    return descriptor && (descriptor->name == bare_name || descriptor->name == object_name);
}

static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    const int order = strcmp(x->member->name, y->member->name);
    return order ? order : x->position < y->position ? -1 : x->position > y->position;
}

static int compare_groups(const void *a, const void *b)
{
    const struct group *x = a, *y = b;
    return x->first < y->first ? -1 : x->first > y->first;
}

/* Groups in the order in which their names first appear. */
static struct group *make_groups(struct tc_json_value *objects, struct tc_arena *arena, unsigned *count)
{
    size_t total = 0, used = 0;
    for (const struct tc_json_value *object = objects; object; object = object->peer)
        total += object->count;
    struct entry *entries = tc_arena_alloc(arena, total * sizeof *entries);
    struct group *groups = entries ? tc_arena_alloc(arena, total * sizeof *groups) : NULL;
    if (!groups)
        return NULL;
    for (const struct tc_json_value *object = objects; object; object = object->peer)
        for (struct tc_json_value *member = object->first; member; member = member->next)
            if (member->name) {
                entries[used] = (struct entry){member, used};
                used++;
            }
    qsort(entries, used, sizeof *entries, compare_entries);
    *count = 0;
    for (size_t i = 0; i < used; i++) {
        struct tc_json_value *member = entries[i].member;
        if (i == 0 || strcmp(groups[*count - 1].name, member->name) != 0) {
            groups[*count] = (struct group){member->name, NULL, entries[i].position, *count};
            ++*count;
        }
        member->peer = groups[*count - 1].members;
        groups[*count - 1].members = member;
    }
    qsort(groups, *count, sizeof *groups, compare_groups);
    return groups;
}

/* The elements of all arrays in a list, as one list. */
static struct tc_json_value *link_elements(struct tc_json_value *arrays)
{
    struct tc_json_value *all = NULL;
    for (struct tc_json_value *array = arrays; array; array = array->peer)
        for (struct tc_json_value *element = array->first; element; element = element->next) {
            element->peer = all;
            all = element;
        }
    return all;
}

/* Only the objects of a list, in which there may be null too. */
static struct tc_json_value *link_objects(struct tc_json_value *values)
{
    struct tc_json_value *all = NULL;
    while (values) {
        struct tc_json_value *next = values->peer;
        if (values->kind == TC_JSON_OBJECT) {
            values->peer = all;
            all = values;
        }
        values = next;
    }
    return all;
}

static unsigned gather_kinds(const struct tc_json_value *values)
{
    unsigned kinds = 0;
    for (; values; values = values->peer)
        kinds |= values->kind;
    return kinds;
}

/* The type of values that are of these kinds. False: the arena is full. */
static bool set_type(ProtobufCFieldDescriptor *field, unsigned kinds, struct tc_json_value *values, unsigned depth,
                     struct tc_arena *arena)
{
    field->type = PROTOBUF_C_TYPE_STRING;
    if (kinds == TC_JSON_BOOL) {
        field->type = PROTOBUF_C_TYPE_BOOL;
    } else if (kinds && !(kinds & ~(unsigned)(TC_JSON_NATURAL | TC_JSON_NEGATIVE))) {
        field->type = PROTOBUF_C_TYPE_INT64;
    } else if (kinds && !(kinds & ~(unsigned)(TC_JSON_NATURAL | TC_JSON_LARGE))) {
        field->type = PROTOBUF_C_TYPE_UINT64;
    } else if (kinds == TC_JSON_OBJECT && depth < TC_FIELDS_DEPTH_MAX) {
        field->type = PROTOBUF_C_TYPE_MESSAGE;
        field->descriptor = tc_json_make_type(link_objects(values), false, depth + 1, arena);
        return field->descriptor != NULL;
    } else if (kinds != TC_JSON_STRING) {
        field->flags |= TC_JSON_FLAG_TEXT;
    }
    return true;
}

static bool make_field(const struct group *group, unsigned index, unsigned depth, struct tc_arena *arena,
                       ProtobufCFieldDescriptor *field)
{
    const size_t offset = sizeof(ProtobufCMessage) + index * sizeof(struct slot);
    const unsigned kinds = gather_kinds(group->members) & ~(unsigned)TC_JSON_NULL;
    *field = (ProtobufCFieldDescriptor){.name = group->name,
                                        .id = index + 1,
                                        .label = PROTOBUF_C_LABEL_NONE,
                                        .offset = (unsigned)offset,
                                        .quantifier_offset = (unsigned)(offset + offsetof(struct slot, quantifier))};
    for (struct tc_json_value *member = group->members; member; member = member->peer)
        member->field = index + 1;
    if (kinds == TC_JSON_ARRAY) {
        struct tc_json_value *elements = link_elements(group->members);
        field->label = PROTOBUF_C_LABEL_REPEATED;
        if (!set_type(field, gather_kinds(elements), elements, depth, arena))
            return false;
        field->flags |= field->type < PROTOBUF_C_TYPE_STRING ? PROTOBUF_C_FIELD_FLAG_PACKED : 0;
        return true;
    }
    if (!set_type(field, kinds, group->members, depth, arena))
        return false;
    /* A choice between one field and none: that is how descriptors say that a value may be absent. */
    field->flags |= field->type != PROTOBUF_C_TYPE_MESSAGE ? PROTOBUF_C_FIELD_FLAG_ONEOF : 0;
    return true;
}

const ProtobufCMessageDescriptor *tc_json_make_type(struct tc_json_value *objects, bool bare, unsigned depth,
                                                    struct tc_arena *arena)
{
    unsigned count = 0;
    const struct group *groups = make_groups(objects, arena, &count);
    ProtobufCMessageDescriptor *type = tc_arena_alloc(arena, sizeof *type);
    ProtobufCFieldDescriptor *fields = tc_arena_alloc(arena, count * sizeof *fields);
    unsigned *by_name = tc_arena_alloc(arena, count * sizeof *by_name);
    ProtobufCIntRange *ranges = tc_arena_alloc(arena, 2 * sizeof *ranges);
    if (!groups || !type || !fields || !by_name || !ranges)
        return NULL;
    for (unsigned i = 0; i < count; i++) {
        by_name[groups[i].rank] = i;
        if (!make_field(&groups[i], i, depth, arena, &fields[i]))
            return NULL;
    }
    ranges[0] = (ProtobufCIntRange){1, 0};
    ranges[1] = (ProtobufCIntRange){0, count};
    const char *name = bare ? bare_name : object_name;
    *type = (ProtobufCMessageDescriptor){.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC,
                                         .name = name,
                                         .short_name = name,
                                         .c_name = name,
                                         .package_name = "json",
                                         .sizeof_message = sizeof(ProtobufCMessage) + count * sizeof(struct slot),
                                         .n_fields = count,
                                         .fields = fields,
                                         .fields_sorted_by_name = by_name,
                                         .n_field_ranges = count > 0,
                                         .field_ranges = ranges};
    return type;
}

/* ---- an existing type ---- */

static bool fits(struct tc_json_value *value, const ProtobufCFieldDescriptor *field)
{
    const unsigned kind = value->kind;
    switch (field->type) {
    case PROTOBUF_C_TYPE_BOOL:
        return kind == TC_JSON_BOOL;
    case PROTOBUF_C_TYPE_INT64:
        return kind == TC_JSON_NATURAL || kind == TC_JSON_NEGATIVE;
    case PROTOBUF_C_TYPE_UINT64:
        return kind == TC_JSON_NATURAL || kind == TC_JSON_LARGE;
    case PROTOBUF_C_TYPE_MESSAGE:
        return kind == TC_JSON_OBJECT && tc_json_fit(value, field->descriptor);
    default:
        return kind == TC_JSON_STRING || field->flags & TC_JSON_FLAG_TEXT;
    }
}

bool tc_json_fit(struct tc_json_value *object, const ProtobufCMessageDescriptor *type)
{
    for (struct tc_json_value *member = object->first; member; member = member->next) {
        const ProtobufCFieldDescriptor *field =
            member->name ? protobuf_c_message_descriptor_get_field_by_name(type, member->name) : NULL;
        if (!field)
            continue;
        member->field = field->id;
        if (member->kind == TC_JSON_NULL)
            continue;
        if (field->label != PROTOBUF_C_LABEL_REPEATED) {
            if (!fits(member, field))
                return false;
            continue;
        }
        bool is_list = member->kind == TC_JSON_ARRAY;
        for (struct tc_json_value *element = member->first; is_list && element; element = element->next)
            is_list = fits(element, field);
        if (!is_list)
            return false;
    }
    return true;
}
