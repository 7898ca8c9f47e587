/* The side services of the replicas, as attacks know them: those with a `name` in the order of their starts, and then
 * the commands of `beside`. They are numbered from 1. */
#ifndef TC_SIDES_H
#define TC_SIDES_H

#include "types.h"

#include <string.h>

#define TC_SIDES_MAX 16 /* of one replica */

struct tc_sides {
    uint16_t count;
    char names[TC_SIDES_MAX][TC_NAME_MAX]; /* no two are equal */
};

/* The number of the side service with this name. 0: there is none, or `name` is NULL. */
static inline uint16_t tc_sides_find(const struct tc_sides *sides, const char *name)
{
    for (uint16_t i = 0; name && i < sides->count; i++)
        if (strcmp(sides->names[i], name) == 0)
            return i + 1;
    return 0;
}

#endif
