/* Arrays that grow. */
#ifndef TC_BASE_ARRAY_H
#define TC_BASE_ARRAY_H

#include <stddef.h>

/* Makes room for `count` elements. `items` is NULL or comes from malloc, and has room for `capacity`; both are updated.
 * New elements are not zeroed. False: out of memory, and nothing has changed. The caller sets the limit on `count`.
 * The arguments are evaluated more than once. */
#define TC_RESERVE(items, capacity, count)                                                                             \
    ((count) <= (capacity) ||                                                                                          \
     ((capacity) = tc_array_grow(&(items), capacity, count, sizeof(typeof(*(items))))) >= (count))

/* The slow path of TC_RESERVE. `address` is that of the pointer to the elements. Returns the capacity. */
size_t tc_array_grow(void *address, size_t capacity, size_t count, size_t item_size);

#endif
