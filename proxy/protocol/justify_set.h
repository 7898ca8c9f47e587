/* Sets of replicas for justifiers, which keep one per replica and ballot: half the size of struct tc_nodeset. */
#ifndef TC_JUSTIFY_SET_H
#define TC_JUSTIFY_SET_H

#include "proxy/base/nodeset.h"

struct justify_set {
    uint64_t words[TC_REPLICAS_MAX / 64];
};

static inline bool justify_has(const struct justify_set *set, uint32_t node)
{
    return node < TC_REPLICAS_MAX && ((set->words[node / 64] >> (node % 64)) & 1u);
}

static inline void justify_add(struct justify_set *set, uint32_t node)
{
    if (node < TC_REPLICAS_MAX)
        set->words[node / 64] |= UINT64_C(1) << (node % 64);
}

static inline void justify_drop(struct justify_set *set, uint32_t node)
{
    if (node < TC_REPLICAS_MAX)
        set->words[node / 64] &= ~(UINT64_C(1) << (node % 64));
}

static inline void justify_join(struct justify_set *set, const struct justify_set *other)
{
    for (size_t i = 0; i < TC_REPLICAS_MAX / 64; i++)
        set->words[i] |= other->words[i];
}

static inline uint32_t justify_count(const struct justify_set *set)
{
    return tc_bits_count(set->words[0]) + tc_bits_count(set->words[1]);
}

#endif
