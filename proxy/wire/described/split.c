/* Frames with several messages: layers = { "Batch.items[]", … }. Each message gets a frame of its own, so that attacks
 * can treat them one by one. */
#include "parts.h"
#include "proxy/protocol/fields.h"

#include <string.h>

/* The repeated field with the messages, if the first layer has one; NULL: a frame holds one message. */
static const char *find_items(const struct tc_description *d)
{
    const struct tc_path *next = &d->layers[0].next;
    const bool is_list = d->layer_count > 0 && next->count == 1 && next->steps[0].element == TC_PATH_EVERY;
    return is_list && !d->prefix_type && d->plain == TC_PLAIN_PAYLOAD ? next->steps[0].name : NULL;
}

bool tc_described_splits(const struct tc_description *d)
{
    return find_items(d) != NULL;
}

/* Encodes the message with its index-th item alone. */
static int encode_one(struct tc_described *p, const struct tc_parts *parts, const ProtobufCFieldDescriptor *field,
                      size_t index, struct tc_arena *arena, struct tc_slice *frame)
{
    const struct tc_description *d = p->description;
    const struct tc_fields batch = parts->layers[0].fields;
    void *count_at = tc_fields_at(&batch, field->quantifier_offset), *items_at = tc_fields_at(&batch, field->offset);
    const size_t one = 1;
    struct tc_slice payload;
    size_t count;
    uint8_t *items, *item;
    memcpy(&count, count_at, sizeof count);
    memcpy(&items, items_at, sizeof items);
    item = items + index * tc_fields_element_size(field);
    memcpy(count_at, &one, sizeof one);
    memcpy(items_at, &item, sizeof item);
    const int rc = d->codec->encode(d->schema, batch, (struct tc_slice){NULL, 0}, arena, &payload);
    memcpy(count_at, &count, sizeof count);
    memcpy(items_at, &items, sizeof items);
    return rc != 0 ? rc : tc_parts_close(p, parts, payload, arena, frame);
}

/* A link with names also carries messages of other types. */
static bool is_batch(const struct tc_description *d, const struct tc_parts *parts)
{
    if (d->frame.kind != TC_FRAME_PIECE)
        return true;
    return parts->named && (!parts->named->type || parts->named->type == d->layers[0].type);
}

bool tc_described_split(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct tc_slice **frames, size_t *count)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_description *d = p->description;
    struct tc_parts parts = {0};
    struct tc_parts_layer *batch = &parts.layers[0];
    if (tc_parts_open(p, frame, arena, &parts) != 0 || !is_batch(d, &parts) ||
        tc_parts_decompress(d, arena, &parts) != 0 ||
        d->codec->decode(d->schema, d->layers[0].type, parts.payload, arena, &batch->fields, NULL) != 0)
        return false;
    const ProtobufCFieldDescriptor *field = tc_fields_find(batch->fields, find_items(d));
    *count = tc_fields_length(batch->fields, find_items(d));
    if (!field || field->label != PROTOBUF_C_LABEL_REPEATED || *count < 2 || *count > TC_STATEMENTS_MAX)
        return false;
    *frames = tc_arena_alloc(arena, *count * sizeof **frames);
    for (size_t i = 0; *frames && i < *count; i++)
        if (encode_one(p, &parts, field, i, arena, &(*frames)[i]) != 0)
            return false;
    return *frames != NULL;
}
