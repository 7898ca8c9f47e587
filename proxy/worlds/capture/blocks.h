/* Reads pcapng files with any number of interfaces and sections; libpcap supports only one link type and snap length.
 * Private to the capture files. */
#ifndef TC_CAPTURE_BLOCKS_H
#define TC_CAPTURE_BLOCKS_H

#include "proxy/base/types.h"

#include <stdio.h>

struct tc_capture_blocks;

struct tc_capture_raw {
    int link_type;    /* libpcap's DLT_… */
    uint64_t wall_ns; /* nanoseconds since 1970 */
    struct tc_slice bytes;
};

/* Borrows the file. NULL if out of memory. */
struct tc_capture_blocks *tc_capture_blocks_new(FILE *file);
void tc_capture_blocks_free(struct tc_capture_blocks *blocks);

/* 1: the next packet, valid until the next call; 0 at the end; TC_EMALFORMED, with the reason in *damage. */
int tc_capture_blocks_next(struct tc_capture_blocks *blocks, struct tc_capture_raw *out, const char **damage);

#endif
