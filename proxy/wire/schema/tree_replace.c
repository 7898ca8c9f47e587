/* Members that were given a value for which their message has no field. A descriptor may be shared, so it is not
 * changed: each such value is a bare message of its own, noted in an unknown field behind that of the source. */
#include "tree.h"

#include <string.h>

#define REPLACEMENTS_MAX 256 /* in one message */

size_t tc_tree_replacement_count(struct tc_fields fields)
{
    const ProtobufCMessage *message = fields.base;
    return message && message->n_unknown_fields > 1 && tc_tree_syntax(fields.descriptor) ? message->n_unknown_fields - 1
                                                                                         : 0;
}

struct tc_tree_replacement tc_tree_replacement(struct tc_fields fields, size_t index)
{
    const ProtobufCMessage *message = fields.base;
    struct tc_tree_replacement replacement;
    memcpy(&replacement, message->unknown_fields[index + 1].data, sizeof replacement);
    return replacement;
}

/* The number of replacements if there is none with this name. */
static size_t find_replacement(struct tc_fields fields, const char *name)
{
    const size_t count = tc_tree_replacement_count(fields);
    size_t index = 0;
    while (index < count && strcmp(tc_tree_replacement(fields, index).name, name) != 0)
        index++;
    return index;
}

bool tc_tree_follow(struct tc_fields *fields, const char **name)
{
    const size_t index = find_replacement(*fields, *name);
    if (index == tc_tree_replacement_count(*fields) || tc_fields_length(*fields, *name) > 0)
        return false;
    *fields = tc_tree_replacement(*fields, index).bare;
    *name = "value";
    return true;
}

int tc_tree_replace(struct tc_fields fields, const char *name, struct tc_slice text, struct tc_arena *arena)
{
    ProtobufCMessage *message = fields.base;
    const size_t index = find_replacement(fields, name), had = tc_tree_replacement_count(fields);
    const size_t count = 1 + had + (index == had);
    ProtobufCMessageUnknownField *notes = tc_arena_zalloc(arena, count * sizeof *notes);
    struct tc_tree_replacement *made = tc_arena_alloc(arena, sizeof *made);
    const struct tc_slice copy = tc_arena_copy(arena, (struct tc_slice){(const uint8_t *)name, strlen(name) + 1});
    if (!notes || !made || !copy.data || index == REPLACEMENTS_MAX)
        return TC_ELIMIT;
    made->name = (const char *)copy.data;
    const int rc = tc_tree_decode_bare(fields, text, arena, &made->bare);
    if (rc != 0)
        return rc;
    if (message->n_unknown_fields > 0)
        memcpy(notes, message->unknown_fields, message->n_unknown_fields * sizeof *notes);
    notes[index + 1] = (ProtobufCMessageUnknownField){.len = sizeof *made, .data = (uint8_t *)made};
    message->unknown_fields = notes;
    message->n_unknown_fields = (unsigned)count;
    (void)tc_fields_clear(fields, name);
    return 0;
}
