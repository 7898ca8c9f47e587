/* How the resources of the replicas develop under a flood. Pure.
 *
 * A replica's level is its lowest sample in a short window, which hides the peaks of a garbage collector. Levels are
 * taken at the start of the flood and at the end of each quarter. The first quarter is left to caches and heaps that
 * fill. The gain of each later quarter is compared with that of the same replica in the control run. Until there is a
 * control run, it is compared with that of the replica that gained least. */
#ifndef TC_FLOOD_H
#define TC_FLOOD_H

#include "usage.h"

#define TC_FLOOD_SHORT_NS  UINT64_C(16000000000) /* the shortest flood that can clear a replica */
#define TC_FLOOD_LONG_NS   UINT64_C(64000000000) /* the shortest that can accuse one, unless it gains a gigabyte */
#define TC_FLOOD_QUARTERS  4
#define TC_FLOOD_RESOURCES (TC_RESOURCE_DATA + 1) /* logs are not judged: most rotate later than a flood can show */

struct tc_flood_levels {
    uint64_t length_ns; /* of the flood; 0: there was none */
    /* All levels of a resource are TC_USAGE_UNKNOWN if one is missing, or if the replica was restarted. */
    int64_t of[TC_REPLICAS_MAX][TC_FLOOD_RESOURCES][TC_FLOOD_QUARTERS + 1];
};

enum tc_flood_trend {
    TC_TREND_UNKNOWN,
    TC_TREND_LEVEL,
    TC_TREND_RISING,   /* it still rose at the end, but not steadily */
    TC_TREND_STEADY,   /* it rose in each quarter, but too briefly or too little to rule out a limit */
    TC_TREND_UNBOUNDED /* it rose in each quarter of a long flood */
};

/* What a run hands to the oracle `growth`. The pointers are valid as long as the judge. */
struct tc_flood_samples {
    const struct tc_usage *usage;
    const struct tc_flood_levels *control; /* of the same seed without the flood; NULL: that has not run */
};

/* The levels of the flood up to `until_ns`, or up to its end if that is earlier. */
void tc_flood_measure(const struct tc_usage *usage, uint64_t until_ns, struct tc_flood_levels *out);

/* The trend of one resource of a replica. `levels` were measured from samples->usage. */
enum tc_flood_trend tc_flood_trend(const struct tc_flood_samples *samples, const struct tc_flood_levels *levels,
                                   uint32_t node, enum tc_resource resource);

/* The highest trend up to `until_ns` of any replica that is not in `byzantine`. */
enum tc_flood_trend tc_flood_worst_trend(const struct tc_flood_samples *samples, uint64_t until_ns,
                                         const struct tc_nodeset *byzantine);

#endif
