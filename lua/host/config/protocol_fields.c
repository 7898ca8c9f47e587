/* Holds the fields that a protocol file names against the types of its schema: mistakes are found when it is read, and
 * messages are decoded without looking names up. */
#include "protocol_read.h"
#include "proxy/wire/described/named.h"

void tc_protocol_resolve_path(struct tc_reader *r, const struct tc_protocol_file *file, const char *key,
                              struct tc_path *path, const void *message)
{
    const struct tc_path_step *step = tc_path_resolve(&file->description, path, message);
    const ProtobufCMessageDescriptor *type = step ? step->type : NULL;
    const struct tc_protocol_key full = tc_protocol_key(file, key);
    if (step && !step->field)
        tc_read_fail(r, full.text, "%s: %s has no field '%s'", full.text, type->name, step->name);
    else if (step)
        tc_read_fail(r, full.text, "%s: expected a message in %s.%s, found a value", full.text, type->name, step->name);
}

static void resolve_term(struct tc_reader *r, const struct tc_protocol_file *file, const char *key,
                         struct tc_term *term, const void *message)
{
    if (term->kind == TC_TERM_PATH)
        tc_protocol_resolve_path(r, file, key, &term->path, message);
}

/* The type of the innermost layer; NULL: rows name it, or the encoding describes itself. */
static const void *find_last_type(const struct tc_description *d)
{
    return d->layer_count > 0 ? d->layers[d->layer_count - 1].type : NULL;
}

const void *tc_protocol_row_type(const struct tc_description *d, const struct tc_saying *says)
{
    const struct tc_typed_message *named = says->is_named ? tc_named_find_type(d, tc_slice_of(says->key)) : NULL;
    if (named && named->type && named->type != d->layers[0].type && !says->body)
        return named->type;
    return says->type ? says->type : says->body ? says->body : find_last_type(d);
}

const void *tc_protocol_last_field(const struct tc_path *path)
{
    return path->count > 0 ? path->steps[path->count - 1].field : NULL;
}

/* The field before a further layer holds bytes: a message there is found without one. */
static void check_layer(struct tc_reader *r, const struct tc_layer_shape *layer)
{
    const struct tc_path_step *last = layer->next.count > 0 ? &layer->next.steps[layer->next.count - 1] : NULL;
    const ProtobufCFieldDescriptor *field = last ? last->field : NULL;
    const ProtobufCMessageDescriptor *type = last ? last->type : NULL;
    if (field && field->type == PROTOBUF_C_TYPE_MESSAGE)
        tc_read_fail(r, "layers", "layers: expected bytes in %s.%s, found a message: leave out the layers behind it",
                     type->name, field->name);
}

void tc_protocol_resolve_layers(struct tc_reader *r, struct tc_protocol_file *file)
{
    struct tc_description *d = &file->description;
    for (uint32_t i = 0; i < d->layer_count; i++) {
        tc_protocol_resolve_path(r, file, "layers", &d->layers[i].next, d->layers[i].type);
        if (i + 1 < d->layer_count)
            check_layer(r, &d->layers[i]);
    }
    resolve_term(r, file, "type", &d->type, find_last_type(d));
}

void tc_protocol_resolve_row(struct tc_reader *r, struct tc_protocol_file *file, struct tc_saying *says)
{
    const struct tc_description *d = &file->description;
    const void *message = tc_protocol_row_type(d, says);
    resolve_term(r, file, "view", &says->view, message);
    resolve_term(r, file, "sequence", &says->sequence, message);
    resolve_term(r, file, "value", &says->value, message);
    resolve_term(r, file, "signer", &says->signer, message);
    tc_protocol_resolve_path(r, file, "signers", &says->signers, message);
    resolve_term(r, file, "epoch", &says->epoch, message);
    resolve_term(r, file, "phase", &says->phase, message);
    resolve_term(r, file, "parent", &says->parent, message);
    resolve_term(r, file, "when", &says->when, message);
    const ProtobufCFieldDescriptor *bits = tc_protocol_last_field(&says->signers);
    if (says->bitmap.word_bits == 0)
        says->bitmap.word_bits = bits && tc_fields_element_size(bits) == sizeof(uint64_t) ? 64 : 8;
    says->sender = d->sender;
    (void)tc_path_resolve(d, &says->sender.path, message); /* messages without it are their link's */
    if (says->signing.is_common && tc_path_resolve(d, &says->signing.into, message))
        says->signing = (struct tc_signing){0};
    if (!says->signing.given)
        return;
    resolve_term(r, file, "sign.over", &says->signing.over, message);
    tc_protocol_resolve_path(r, file, "sign.into", &says->signing.into, message);
    tc_protocol_resolve_path(r, file, "sign.into", &says->signing.into_s, message);
}
