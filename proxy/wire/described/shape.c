/* Where messages that say something stand inside others. It is found once for each type, so that decoding looks only
 * there, and not at all into messages without such ones. */
#include "parts.h"

/* The shape of a type; a new one, of which only the type is known, at the end of the list. NULL: no memory. */
static struct tc_shape *put_shape(struct tc_described *p, const void *type, struct tc_shape ***last)
{
    struct tc_shape **at = &p->shapes[((uintptr_t)type >> 6) % TC_SHAPE_BUCKETS];
    while (*at && (*at)->type != type)
        at = &(*at)->next;
    struct tc_shape *shape = *at;
    if (shape)
        return shape;
    shape = tc_arena_zalloc(&p->kept, sizeof *shape);
    if (!shape)
        return NULL;
    shape->type = type;
    for (uint32_t i = 0; i < p->description->says_count && shape->row == 0; i++)
        shape->row = p->description->says[i].type == type ? i + 1 : 0;
    shape->has_rows = shape->row > 0;
    *at = shape;
    **last = shape;
    *last = &shape->following;
    return shape;
}

/* Makes the shapes of all types that fields of the new ones have. */
static bool add_types_inside(struct tc_described *p, struct tc_shape *first, struct tc_shape ***last)
{
    for (struct tc_shape *shape = first; shape; shape = shape->following) {
        const ProtobufCMessageDescriptor *type = shape->type;
        shape->inner = tc_arena_zalloc(&p->kept, type->n_fields * sizeof *shape->inner);
        if (!shape->inner)
            return false;
        for (unsigned i = 0; i < type->n_fields; i++) {
            const ProtobufCFieldDescriptor *field = &type->fields[i];
            if (field->type != PROTOBUF_C_TYPE_MESSAGE)
                continue;
            struct tc_shape *inner = put_shape(p, field->descriptor, last);
            if (!inner)
                return false;
            shape->inner[shape->inner_count++] = (struct tc_shape_field){field, inner};
        }
    }
    return true;
}

static bool has_rows_inside(const struct tc_shape *shape)
{
    for (uint32_t i = 0; i < shape->inner_count; i++)
        if (shape->inner[i].shape->has_rows)
            return true;
    return false;
}

/* Types may contain each other, so this is repeated until nothing changes. */
static void mark_types(struct tc_shape *first)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct tc_shape *shape = first; shape; shape = shape->following)
            if (!shape->has_rows && has_rows_inside(shape))
                shape->has_rows = has_changed = true;
    }
}

/* Keeps the fields that lead to a row. */
static void drop_other_fields(struct tc_shape *shape)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < shape->inner_count; i++)
        if (shape->inner[i].shape->has_rows)
            shape->inner[kept++] = shape->inner[i];
    shape->inner_count = kept;
}

const struct tc_shape *tc_shape_find(struct tc_described *p, const void *type)
{
    struct tc_shape *first = NULL, **last = &first;
    const struct tc_shape *shape = put_shape(p, type, &last);
    if (!shape || !first)
        return shape;
    if (!add_types_inside(p, first, &last))
        return NULL;
    mark_types(first);
    for (struct tc_shape *at = first; at; at = at->following)
        drop_other_fields(at);
    return shape;
}
