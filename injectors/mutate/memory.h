/* Remembers the messages of a run for mutations that need them: earlier values of the same type, messages to replay,
 * votes for certificates. A ring buffer: the oldest are replaced. Pure. */
#ifndef TC_MUTATE_MEMORY_H
#define TC_MUTATE_MEMORY_H

#include "proxy/protocol/protocol.h"

#define TC_MEMORY_MAX       256         /* messages stored */
#define TC_MEMORY_FRAME_MAX (64u << 10) /* bytes; longer messages are not stored */

/* One message, stored once for all its receivers. `frame` is owned by the memory and valid until the item is
 * replaced. */
struct tc_memory_item {
    uint64_t key;    /* tc_message.key */
    uint64_t number; /* 1, 2, … in order of arrival */
    uint64_t view, sequence;
    struct tc_value value;
    struct tc_nodeset receivers; /* its receivers */
    struct tc_slice frame;
    uint16_t from, signer;
    enum tc_kind kind;
    uint8_t type; /* index into the protocol's rows */
};

struct tc_memory;

/* NULL if out of memory. */
struct tc_memory *tc_memory_new(void);
void tc_memory_free(struct tc_memory *delivered);

/* Stores a message, or adds the receiver if it is stored already. Messages that could not be decoded, are too long or
 * find no memory are ignored. */
void tc_memory_add(struct tc_memory *delivered, const struct tc_message *message);

/* The index-th stored message, oldest first; NULL past the end. */
const struct tc_memory_item *tc_memory_get(const struct tc_memory *delivered, size_t index);
size_t tc_memory_count(const struct tc_memory *delivered);

/* One of this type, by `hash`; NULL if there is none. `signer`: only messages of this signer (TC_NODE_NONE: any). */
const struct tc_memory_item *tc_memory_pick(const struct tc_memory *delivered, uint8_t type, uint16_t signer,
                                            uint64_t hash);

/* The same by kind (bit set of enum tc_kind). */
const struct tc_memory_item *tc_memory_pick_kind(const struct tc_memory *delivered, uint32_t kinds, uint64_t hash);

#endif
