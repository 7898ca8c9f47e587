/* Access to several members at once. As in json.h, a value of another type counts as empty. */
#ifndef TC_JSON_ITEMS_H
#define TC_JSON_ITEMS_H

#include "json.h"

#include <stdlib.h>
#include <string.h>

/* Gives `to` those members of `from` that are among the names, which have spaces between them. Both share the values.
 */
static inline void tc_json_share(json_t *to, const json_t *from, const char *names)
{
    for (size_t len; (len = strcspn(names, " ")) > 0; names += len + (names[len] == ' '))
        json_object_setn(to, names, len, json_object_getn(from, names, len));
}

/* The member `seed`, which is a number in a text. */
static inline uint64_t tc_json_seed(const json_t *object)
{
    return strtoull(tc_json_string(object, "seed"), NULL, 0);
}

#endif
