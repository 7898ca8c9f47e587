/* Descriptors for objects. One is made for a set of objects: a single one, or all that stand in one array. Members are
 * gathered from all of them and sorted by name, so that the work grows with their number alone. */
#include "tree.h"

#include <stdlib.h>
#include <string.h>

#define SIGNED   (TC_TREE_NATURAL | TC_TREE_NEGATIVE)
#define UNSIGNED (TC_TREE_NATURAL | TC_TREE_LARGE)

/* Each field takes the same room in a message: its value or list, and behind it the length or whether it is there. */
struct slot {
    ProtobufCBinaryData value; /* the largest */
    size_t quantifier;
};

/* All members with one name. */
struct group {
    struct tc_tree *members; /* linked by `peer` */
    size_t first;            /* position among all members */
    unsigned rank;           /* position among all names */
};

struct entry {
    struct tc_tree *member;
    size_t position;
};

struct maker {
    const struct tc_syntax *syntax;
    unsigned spelling;
    struct tc_arena *arena, *scratch;
};

/* The fields for values of one kind. In the order of their names, as they are also the fields of a variant. */
static const struct plain {
    const char *name;
    unsigned kinds;
    ProtobufCType type;
    bool is_text;
} plains[] = {
    {"array", TC_TREE_ARRAY, PROTOBUF_C_TYPE_MESSAGE, false},
    {"bool", TC_TREE_BOOL, PROTOBUF_C_TYPE_BOOL, false},
    {"bytes", TC_TREE_BYTES, PROTOBUF_C_TYPE_BYTES, false},
    {"extension", TC_TREE_EXTENSION, PROTOBUF_C_TYPE_BYTES, false},
    {"float", TC_TREE_FLOAT, PROTOBUF_C_TYPE_BYTES, true},
    {"integer", SIGNED, PROTOBUF_C_TYPE_INT64, false},
    {"large", UNSIGNED, PROTOBUF_C_TYPE_UINT64, false},
    {"object", TC_TREE_OBJECT, PROTOBUF_C_TYPE_MESSAGE, false},
    {"string", TC_TREE_STRING, PROTOBUF_C_TYPE_BYTES, true},
};

#define PLAIN_COUNT (sizeof plains / sizeof *plains)

static const char package[] = "tree";

const struct tc_syntax *tc_tree_syntax(const void *descriptor)
{
    const ProtobufCMessageDescriptor *type = descriptor;
    return type && type->package_name == package ? type->reserved2 : NULL;
}

unsigned tc_tree_spelling(struct tc_fields fields)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    return tc_tree_syntax(type) ? (unsigned)(uintptr_t)type->reserved3 : 0;
}

bool tc_tree_is_bare(const ProtobufCMessageDescriptor *type)
{
    return type->name == tc_tree_syntax(type)->bare_name;
}

/* ---- members ---- */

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
static struct group *make_groups(const struct tc_tree *objects, struct tc_arena *scratch, unsigned *count)
{
    size_t total = 0, used = 0;
    for (const struct tc_tree *object = objects; object; object = object->peer)
        total += object->count;
    struct entry *entries = tc_arena_alloc(scratch, total * sizeof *entries);
    struct group *groups = entries ? tc_arena_alloc(scratch, total * sizeof *groups) : NULL;
    if (!groups)
        return NULL;
    for (const struct tc_tree *object = objects; object; object = object->peer)
        for (struct tc_tree *member = object->first; member; member = member->next)
            if (member->name) {
                entries[used] = (struct entry){member, used};
                used++;
            }
    qsort(entries, used, sizeof *entries, compare_entries);
    *count = 0;
    for (size_t i = 0; i < used; i++) {
        struct tc_tree *member = entries[i].member;
        if (i == 0 || strcmp(entries[i - 1].member->name, member->name) != 0) {
            groups[*count] = (struct group){NULL, entries[i].position, *count};
            ++*count;
        }
        member->peer = groups[*count - 1].members;
        groups[*count - 1].members = member;
    }
    qsort(groups, *count, sizeof *groups, compare_groups);
    return groups;
}

/* The objects and arrays in all arrays of a list, as one list. */
static struct tc_tree *link_elements(const struct tc_tree *arrays)
{
    struct tc_tree *all = NULL;
    for (const struct tc_tree *array = arrays; array; array = array->peer)
        for (struct tc_tree *element = array->first; element; element = element->next) {
            element->peer = all;
            all = element;
        }
    return all;
}

/* Takes the values of one kind out of a list, and returns them as a list. */
static struct tc_tree *take_kind(struct tc_tree **values, unsigned kind)
{
    struct tc_tree *taken = NULL;
    while (*values) {
        struct tc_tree *value = *values;
        if (value->kind != kind) {
            values = &value->peer;
            continue;
        }
        *values = value->peer;
        value->peer = taken;
        taken = value;
    }
    return taken;
}

/* ---- fields ---- */

static ProtobufCMessageDescriptor *make_descriptor(const struct maker *m, const char *name,
                                                   const ProtobufCFieldDescriptor *fields, const unsigned *by_name,
                                                   unsigned count)
{
    ProtobufCMessageDescriptor *type = tc_arena_alloc(m->arena, sizeof *type);
    ProtobufCIntRange *ranges = tc_arena_alloc(m->arena, 2 * sizeof *ranges);
    if (!type || !ranges)
        return NULL;
    ranges[0] = (ProtobufCIntRange){1, 0};
    ranges[1] = (ProtobufCIntRange){0, count};
    *type = (ProtobufCMessageDescriptor){.magic = PROTOBUF_C__MESSAGE_DESCRIPTOR_MAGIC,
                                         .name = name,
                                         .short_name = name,
                                         .c_name = name,
                                         .package_name = package,
                                         .sizeof_message = sizeof(ProtobufCMessage) + count * sizeof(struct slot),
                                         .n_fields = count,
                                         .fields = fields,
                                         .fields_sorted_by_name = by_name,
                                         .n_field_ranges = count > 0,
                                         .field_ranges = ranges,
                                         .reserved2 = (void *)m->syntax,
                                         .reserved3 = (void *)(uintptr_t)m->spelling}; // NOLINT(*-int-to-ptr)
    return type;
}

static ProtobufCFieldDescriptor place_field(const char *name, unsigned id, unsigned slot)
{
    const size_t offset = sizeof(ProtobufCMessage) + slot * sizeof(struct slot);
    return (ProtobufCFieldDescriptor){.name = name,
                                      .id = id,
                                      .label = PROTOBUF_C_LABEL_NONE,
                                      .offset = (unsigned)offset,
                                      .quantifier_offset = (unsigned)(offset + offsetof(struct slot, quantifier))};
}

/* The values of this kind are taken out of the list. False, here and below: an arena is full. */
static bool set_plain(const struct maker *m, ProtobufCFieldDescriptor *field, const struct plain *plain,
                      struct tc_tree **values)
{
    field->type = plain->type;
    field->flags |= plain->kinds << TC_TREE_KINDS_SHIFT | (plain->is_text ? TC_FIELDS_FLAG_TEXT : 0);
    if (plain->type != PROTOBUF_C_TYPE_MESSAGE)
        return true;
    field->descriptor = tc_tree_make_type(m->syntax, m->spelling, take_kind(values, plain->kinds),
                                          plain->kinds == TC_TREE_ARRAY, m->arena, m->scratch);
    return field->descriptor != NULL;
}

/* A message with a field for each kind, of which one is present; all share one slot. */
static bool set_variant(const struct maker *m, ProtobufCFieldDescriptor *field, unsigned kinds, struct tc_tree *values)
{
    static const unsigned by_name[PLAIN_COUNT] = {0, 1, 2, 3, 4, 5, 6, 7, 8};
    ProtobufCFieldDescriptor *fields = tc_arena_alloc(m->arena, PLAIN_COUNT * sizeof *fields);
    unsigned count = 0;
    if (!fields)
        return false;
    for (const struct plain *plain = plains; plain < plains + PLAIN_COUNT; plain++) {
        if (plain->type == PROTOBUF_C_TYPE_MESSAGE && !(kinds & plain->kinds))
            continue;
        fields[count] = place_field(plain->name, count + 1, 0);
        fields[count].flags = PROTOBUF_C_FIELD_FLAG_ONEOF;
        if (!set_plain(m, &fields[count++], plain, &values))
            return false;
    }
    ProtobufCMessageDescriptor *type = make_descriptor(m, "variant", fields, by_name, count);
    if (!type)
        return false;
    type->sizeof_message = sizeof(ProtobufCMessage) + sizeof(struct slot);
    field->type = PROTOBUF_C_TYPE_MESSAGE;
    field->flags |= TC_FIELDS_FLAG_VARIANT;
    field->descriptor = type;
    return true;
}

/* The type for values that are of these kinds. */
static bool set_type(const struct maker *m, ProtobufCFieldDescriptor *field, unsigned kinds, struct tc_tree *values)
{
    static const struct plain text = {"", TC_TREE_TEXT, PROTOBUF_C_TYPE_BYTES, true};
    const bool has_variants = m->syntax->has_variants;
    for (size_t i = 0; kinds && i < PLAIN_COUNT; i++)
        if (!(kinds & ~plains[i].kinds) && (has_variants || kinds != TC_TREE_ARRAY))
            return set_plain(m, field, &plains[i], &values);
    return has_variants ? set_variant(m, field, kinds, values) : set_plain(m, field, &text, &values);
}

/* Completes a field for these values. */
static bool fill_field(const struct maker *m, ProtobufCFieldDescriptor *field, struct tc_tree *values)
{
    unsigned kinds = 0, inner_kinds = 0;
    for (const struct tc_tree *value = values; value; value = value->peer) {
        kinds |= value->kind & ~(unsigned)TC_TREE_NULL;
        inner_kinds |= value->kinds;
    }
    if (kinds == TC_TREE_ARRAY) {
        field->label = PROTOBUF_C_LABEL_REPEATED;
        return set_type(m, field, inner_kinds, link_elements(values));
    }
    if (!set_type(m, field, kinds, values))
        return false;
    /* A choice between one field and none: that is how descriptors say that a value may be absent. */
    field->flags |= field->type != PROTOBUF_C_TYPE_MESSAGE ? PROTOBUF_C_FIELD_FLAG_ONEOF : 0;
    return true;
}

static const ProtobufCMessageDescriptor *make_bare(const struct maker *m, struct tc_tree *values)
{
    static const unsigned by_name[1] = {0};
    ProtobufCFieldDescriptor *field = tc_arena_alloc(m->arena, sizeof *field);
    if (!field)
        return NULL;
    *field = place_field("value", 1, 0);
    return fill_field(m, field, values) ? make_descriptor(m, m->syntax->bare_name, field, by_name, 1) : NULL;
}

const ProtobufCMessageDescriptor *tc_tree_make_type(const struct tc_syntax *syntax, unsigned spelling,
                                                    struct tc_tree *values, bool is_bare, struct tc_arena *arena,
                                                    struct tc_arena *scratch)
{
    const struct maker m = {syntax, spelling, arena, scratch};
    unsigned count = 0;
    if (is_bare)
        return make_bare(&m, values);
    const struct group *groups = make_groups(values, scratch, &count);
    ProtobufCFieldDescriptor *fields = tc_arena_alloc(arena, count * sizeof *fields);
    unsigned *by_name = tc_arena_alloc(arena, count * sizeof *by_name);
    if (!groups || !fields || !by_name)
        return NULL;
    for (unsigned i = 0; i < count; i++) {
        const struct tc_tree *member = groups[i].members;
        const struct tc_slice name = {(const uint8_t *)member->name, strlen(member->name) + 1};
        by_name[groups[i].rank] = i;
        for (struct tc_tree *same = groups[i].members; same; same = same->peer)
            same->field = i + 1;
        fields[i] = place_field((const char *)tc_arena_copy(arena, name).data, i + 1, i);
        fields[i].reserved2 = (void *)member->key.data;
        fields[i].reserved_flags = (unsigned)member->key.len;
        if (!fields[i].name || !fill_field(&m, &fields[i], groups[i].members))
            return NULL;
    }
    return make_descriptor(&m, syntax->object_name, fields, by_name, count);
}
