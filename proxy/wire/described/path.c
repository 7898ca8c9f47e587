/* Paths to fields: "Block.QC.View", "Sigs[1].Signer", "frame.sender". */
#include "parts.h"
#include "proxy/protocol/fields.h"

/* The type in which a path begins; NULL: not known, as of JSON. */
static const void *find_root_type(const struct tc_description *d, const struct tc_path *path, const void *message)
{
    switch (path->root) {
    case TC_PATH_MESSAGE:
        return message;
    case TC_PATH_HEAD:
        return d->head_type;
    case TC_PATH_PREFIX:
        return d->prefix_type;
    case TC_PATH_LAYER:
        return d->layers[path->layer].type;
    default:
        return NULL;
    }
}

static enum tc_path_direct find_direct(const ProtobufCFieldDescriptor *field)
{
    const enum tc_field_type type = tc_fields_type_of(field);
    if (field->label != PROTOBUF_C_LABEL_NONE || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
        return TC_DIRECT_NONE;
    if (type == TC_FIELD_BYTES)
        return TC_DIRECT_BYTES;
    if (type != TC_FIELD_UINT && type != TC_FIELD_INT)
        return TC_DIRECT_NONE;
    return tc_fields_element_size(field) == 8 ? TC_DIRECT_NUMBER
           : type == TC_FIELD_UINT            ? TC_DIRECT_UINT32
                                              : TC_DIRECT_INT32;
}

/* Most values stand where the path begins, in fields that cannot be absent. */
static void resolve_direct(struct tc_path *path, const ProtobufCFieldDescriptor *field)
{
    if (path->count != 1 || path->steps[0].element != 0)
        return;
    path->direct = find_direct(field);
    path->direct_offset = field->offset;
    path->direct_in = path->steps[0].type;
}

const struct tc_path_step *tc_path_resolve(const struct tc_description *d, struct tc_path *path, const void *message)
{
    const void *type = find_root_type(d, path, message);
    for (uint8_t i = 0; type && i < path->count; i++) {
        struct tc_path_step *step = &path->steps[i];
        const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(type, step->name);
        step->type = type;
        step->field = field;
        if (!field || (field->type != PROTOBUF_C_TYPE_MESSAGE && i + 1 < path->count))
            return step;
        type = field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
        resolve_direct(path, field);
    }
    return NULL;
}

static inline int take_step(const struct tc_path_step *step, uint32_t element, struct tc_fields message,
                            struct tc_field_value *value)
{
    if (!message.base)
        return TC_ENOT_FOUND;
    if (element == TC_PATH_EVERY)
        element = 0;
    if (step->field && step->type == message.descriptor)
        return tc_fields_read(message, step->field, element, value);
    return tc_fields_get(message, step->name, element, value);
}

int tc_path_get(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                struct tc_field_value *out)
{
    int rc = TC_ENOT_FOUND;
    if (path->root == TC_PATH_CALL) {
        *out = (struct tc_field_value){.type = TC_FIELD_STRING, .bytes = parts->call.path};
        return path->count == 0 ? 0 : TC_ENOT_FOUND;
    }
    message = tc_path_root(path, parts, message);
    for (uint8_t i = 0; i < path->count; i++) {
        rc = take_step(&path->steps[i], path->steps[i].element, message, out);
        if (rc != 0)
            return rc;
        message = out->message;
    }
    return rc == 0 && out->type == TC_FIELD_MESSAGE && !message.base ? TC_ENOT_FOUND : rc;
}

bool tc_path_has_list(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message)
{
    struct tc_field_value value;
    message = tc_path_root(path, parts, message);
    for (uint8_t i = 0; i < path->count; i++, message = value.message) {
        const struct tc_path_step *step = &path->steps[i];
        if (tc_fields_repeated(message, step->name) && (!step->has_element || step->element == TC_PATH_EVERY))
            return true;
        if (tc_fields_get(message, step->name, step->element, &value) != 0)
            return false;
    }
    return false;
}

struct tc_path tc_path_at(const struct tc_path *path, uint32_t element)
{
    struct tc_path at = *path;
    for (uint8_t i = 0; i < at.count; i++)
        if (at.steps[i].element == TC_PATH_EVERY)
            at.steps[i].element = element;
    return at;
}

/* A number that other objects of the same JSON list have is 0 where it is left out. */
static bool is_omitted_zero(const struct tc_path_step *step, struct tc_fields message, struct tc_field_value *value)
{
    *value = (struct tc_field_value){.type = tc_fields_type(message, step->name)};
    return !step->type && (value->type == TC_FIELD_INT || value->type == TC_FIELD_UINT);
}

static void each_from(const struct tc_path *path, uint8_t at, struct tc_field_value value, uint32_t element,
                      tc_path_visit_fn *each, void *self)
{
    for (; at < path->count; at++) {
        const struct tc_path_step *step = &path->steps[at];
        const struct tc_fields message = value.message;
        if (step->element == TC_PATH_EVERY) {
            const size_t count = tc_fields_length(message, step->name);
            for (size_t i = 0; i < count && i < TC_STATEMENTS_MAX; i++)
                if (take_step(step, (uint32_t)i, message, &value) == 0)
                    each_from(path, (uint8_t)(at + 1), value, (uint32_t)i, each, self);
            return;
        }
        if (take_step(step, step->element, message, &value) != 0 && !is_omitted_zero(step, message, &value))
            return;
    }
    each(self, element, &value);
}

void tc_path_each(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                  tc_path_visit_fn *each, void *self)
{
    const struct tc_fields root = tc_path_root(path, parts, message);
    each_from(path, 0, (struct tc_field_value){.type = TC_FIELD_MESSAGE, .message = root}, 0, each, self);
}

int tc_path_set(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields message,
                const struct tc_field_value *value, struct tc_arena *arena)
{
    struct tc_fields at = tc_path_root(path, parts, message);
    if (path->count == 0 || !at.base)
        return TC_ENOT_FOUND;
    for (uint8_t i = 0; i + 1 < path->count; i++) {
        const struct tc_path_step *step = &path->steps[i];
        struct tc_field_value next = {0};
        int rc = 0;
        if (tc_fields_repeated(at, step->name))
            rc = take_step(step, step->element, at, &next);
        else
            rc = tc_fields_open(at, step->name, arena, &next.message);
        if (rc != 0)
            return rc;
        at = next.message;
    }
    const struct tc_path_step *last = &path->steps[path->count - 1];
    return tc_fields_set(at, last->name, last->element == TC_PATH_EVERY ? 0 : last->element, value, arena);
}
