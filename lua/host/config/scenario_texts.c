/* The commands and environments of cluster files. They may be long, and scenarios are copied by value, so each
 * different one is stored once, for the life of the process. */
#include "scenario.h"

#include <stdlib.h>
#include <string.h>

struct kept {
    struct kept *next;
    size_t size;
    char bytes[];
};

static struct kept *first;

const char *tc_start_keep(const char *row, size_t size)
{
    struct kept *kept = first;
    while (kept && (kept->size != size || memcmp(kept->bytes, row, size) != 0))
        kept = kept->next;
    if (kept)
        return kept->bytes;
    kept = calloc(1, sizeof *kept + size + 1);
    if (!kept)
        return NULL;
    kept->next = first;
    kept->size = size;
    memcpy(kept->bytes, row, size);
    first = kept;
    return kept->bytes;
}

const char **tc_start_list(const char *row, uint32_t count, const char **list)
{
    for (uint32_t i = 0; i < count; i++, row += strlen(row) + 1)
        *list++ = row;
    *list++ = NULL;
    return list;
}
