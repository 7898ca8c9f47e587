#include "array.h"

#include "order.h"

#include <stdlib.h>

#define FIRST_BYTES 64

size_t tc_array_grow(void *address, size_t capacity, size_t count, size_t item_size)
{
    const size_t larger = tc_max(count, tc_max(2 * capacity, FIRST_BYTES / item_size));
    void *items;
    memcpy((void *)&items, address, sizeof items);
    void *grown = larger <= SIZE_MAX / item_size ? realloc(items, larger * item_size) : NULL;
    if (!grown)
        return capacity;
    memcpy(address, (void *)&grown, sizeof grown);
    return larger;
}
