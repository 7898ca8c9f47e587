/* The order of numbers and texts. */
#ifndef TC_BASE_ORDER_H
#define TC_BASE_ORDER_H

#include <stdint.h>
#include <string.h>

static inline uint64_t tc_min(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t tc_max(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* For qsort, in ascending order: arrays of double, and of pointers to strings. */
static inline int tc_compare_doubles(const void *one, const void *other)
{
    const double a = *(const double *)one, b = *(const double *)other;
    return (a > b) - (a < b);
}

static inline int tc_compare_texts(const void *one, const void *other)
{
    return strcmp(*(const char *const *)one, *(const char *const *)other);
}

#endif
