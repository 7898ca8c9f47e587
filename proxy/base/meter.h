/* Measurements that need not repeat; most are the simulation's. Unlike observations they are not recorded and are no
 * part of a run's hash, so they may depend on the build. */
#ifndef TC_METER_H
#define TC_METER_H

#include "types.h"

#define TC_METER_FRAMES 64 /* frames that a replica handles between two measurements of its memory */

/* The number of frames between two decisions after which a replica's memory can be judged: a multiple of
 * 4 * TC_METER_FRAMES, of which a quarter is more than one peer sends for a window of sequence numbers. */
static inline uint64_t tc_meter_flood_frames(uint32_t window)
{
    return 1024 * (window / UINT64_C(64) + 1);
}

enum tc_meter_kind {
    TC_METER_MEMORY, /* `node` has handled TC_METER_FRAMES further frames */
    TC_METER_PLACE,  /* where the code of `node` failed; its exit is observed next */
    TC_METER_USAGE,  /* at the start of a run with processes: where their samples will be */
    TC_METER_PACE    /* at the end of a run that had harmless faults only */
};

/* Borrowed for the call that passes it. */
struct tc_meter {
    enum tc_meter_kind kind;
    uint64_t time_ns;
    uint16_t node;
    union {
        struct {
            uint64_t bytes;        /* allocated and not freed */
            uint16_t peer;         /* sender of the last frame */
            struct tc_slice frame; /* the last frame */
            const char *type;      /* the protocol's name for it; NULL: not known */
        } memory;
        const struct tc_flood_samples *samples; /* valid as long as the judge */
        const char *place;                      /* functions and lines, the innermost first */
        struct {
            uint64_t operations;                  /* completed by the clients until time_ns */
            uint64_t calm_operations, calm_ns;    /* of the same seed without any fault */
            uint64_t repeated, withheld, delayed; /* messages that were duplicated; votes; other messages */
            uint64_t delayed_ns;                  /* sum of the delays of `delayed` */
        } pace;
    };
};

#endif
