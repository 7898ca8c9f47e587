/* Loops over JSON, and access to several members at once. As in json.h, a value of another type counts as empty. */
#ifndef TC_JSON_ITEMS_H
#define TC_JSON_ITEMS_H

#include "json.h"

#include <stdlib.h>
#include <string.h>

/* NOLINTBEGIN(bugprone-macro-parentheses): the first arguments are declared */

/* Declares `item`, and sets it to each element of an array, also to those that the body appends. */
#define TC_JSON_EACH(item, array)                                                                                      \
    for (size_t item##_at = 0, item##_once = 1; item##_once; item##_once = 0)                                          \
        for (json_t *item##_all = (json_t *)(array), *item = json_array_get(item##_all, 0); item;                      \
             item = json_array_get(item##_all, ++item##_at))

/* Declares `key`, and sets it to the name of each member of an object, which is evaluated in each round. */
#define TC_JSON_KEYS(key, object)                                                                                      \
    for (const char *key = json_object_iter_key(json_object_iter((json_t *)(object))); key;                            \
         key = json_object_iter_key(json_object_iter_next((json_t *)(object), json_object_key_to_iter(key))))

/* NOLINTEND(bugprone-macro-parentheses) */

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
