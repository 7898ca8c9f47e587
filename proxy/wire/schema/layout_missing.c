/* Which messages cannot be decoded for a type that is not known. */
#include "layout_parts.h"

#include <stdlib.h>

/* The name of a type that some values need and that is missing. */
static const char *find_missing(const struct tc_layout *layout)
{
    while (layout->kind == TC_LAYOUT_LIST || layout->kind == TC_LAYOUT_OPTION || layout->kind == TC_LAYOUT_ENCODED)
        layout = layout->inner;
    return layout->kind == TC_LAYOUT_MISSING ? layout->name : layout->missing;
}

/* The same of one that every value needs. */
static const char *find_needed(const struct tc_layout *layout)
{
    while ((layout->kind == TC_LAYOUT_LIST && layout->count > 0) || layout->kind == TC_LAYOUT_ENCODED)
        layout = layout->inner;
    return layout->kind == TC_LAYOUT_MISSING ? layout->name : layout->needed;
}

/* False: nothing is new. */
static bool mark_message(struct tc_layout *message)
{
    const char *missing = NULL, *needed = NULL;
    bool has_way = false; /* a variant that can be decoded */
    for (uint32_t i = 0; i < message->part_count; i++) {
        const char *own = find_needed(message->parts[i].layout);
        missing = missing ? missing : find_missing(message->parts[i].layout);
        needed = needed ? needed : own;
        has_way |= !own && message->kind == TC_LAYOUT_CHOICE;
    }
    needed = has_way ? NULL : needed;
    const bool is_new = (missing && !message->missing) || (needed && !message->needed);
    message->missing = message->missing ? message->missing : missing;
    message->needed = message->needed ? message->needed : needed;
    return is_new;
}

/* Messages may contain each other: repeated until nothing new is found. */
void tc_layout_mark_missing(struct tc_schema *s)
{
    for (bool is_new = true; is_new;) {
        is_new = false;
        for (struct tc_layout *message = s->messages; message; message = message->next)
            is_new |= mark_message(message);
    }
}

const char *tc_layout_missing(const struct tc_schema *schema, const void *type)
{
    const struct tc_layout *layout = tc_layout_of(schema, type);
    return layout ? layout->missing : NULL;
}

/* How each message is reached, by its index. */
struct way {
    bool is_reached;
    const char *obstacle; /* NULL: there is a way without one */
};

/* Passes the way to a message on to those in it. False: nothing is new. */
static bool extend_ways(const struct tc_layout *message, struct way *ways)
{
    bool is_new = false;
    for (uint32_t i = 0; ways[message->index].is_reached && i < message->part_count; i++) {
        const struct tc_layout *inner = message->parts[i].layout;
        const char *obstacle = message->needed ? message->needed : ways[message->index].obstacle;
        for (; inner && !inner->descriptor; inner = inner->inner)
            obstacle = inner->kind == TC_LAYOUT_MISSING ? inner->name : obstacle;
        struct way *way = inner ? &ways[inner->index] : NULL;
        if (way && (!way->is_reached || (way->obstacle && !obstacle))) {
            *way = (struct way){true, obstacle};
            is_new = true;
        }
    }
    return is_new;
}

const char *tc_layout_obstacle(const struct tc_schema *schema, const void *outer, const void *type)
{
    const struct tc_layout *from = tc_layout_of(schema, outer), *to = tc_layout_of(schema, type);
    if (!to || !from || to->needed)
        return to ? to->needed : NULL;
    struct way *ways = calloc(schema->message_count, sizeof *ways);
    if (!ways)
        return NULL;
    ways[from->index].is_reached = true;
    for (bool is_new = true; is_new;) {
        is_new = false;
        for (const struct tc_layout *message = schema->messages; message; message = message->next)
            is_new |= extend_ways(message, ways);
    }
    const char *obstacle = ways[to->index].obstacle;
    free(ways);
    return obstacle;
}
