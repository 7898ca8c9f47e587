/* The memory, open files and disk space of the replicas over time. Pure.
 *
 * Samples do not repeat exactly, even in virtual time. They are therefore no observations, and no part of a hash. */
#ifndef TC_USAGE_H
#define TC_USAGE_H

#include "text.h"

#define TC_USAGE_ROWS_MAX 512 /* in a longer run, every second row is dropped and the interval is doubled */
#define TC_USAGE_UNKNOWN  INT64_C(-1)
#define TC_FLOOD_CHECK    "flooding" /* the check by which c:flood announces itself */

enum tc_resource {
    TC_RESOURCE_MEMORY, /* resident bytes that belong to no file */
    TC_RESOURCE_FILES,  /* open descriptors */
    TC_RESOURCE_DATA,   /* bytes on disk, without logs */
    TC_RESOURCE_DISK,   /* bytes on disk */
    TC_RESOURCE_COUNT
};

/* What all processes of one replica use at one time. */
struct tc_usage_sample {
    int pid;                       /* of its first process; 0: it does not run, and `of` means nothing */
    int64_t of[TC_RESOURCE_COUNT]; /* or TC_USAGE_UNKNOWN */
};

/* One resource of one replica in a part of the run. It includes the samples of dropped rows. */
struct tc_usage_range {
    bool has_sample;
    int64_t first, peak;
};

struct tc_usage {
    uint32_t n, row_count;
    uint64_t interval_ns; /* between two rows */
    enum tc_run_phase phase;
    uint64_t flood_begin_ns, flood_end_ns; /* TC_NEVER_NS: not yet */
    struct tc_nodeset flooded; /* the nodes to which the attack has sent messages since then; the owner adds them */
    struct tc_nodeset measured[TC_RESOURCE_COUNT]; /* the replicas with this value in their last sample */
    /* by phase; TC_RUN_PHASE_COUNT stands for the whole run */
    struct tc_usage_range ranges[TC_REPLICAS_MAX][TC_RESOURCE_COUNT][TC_RUN_PHASE_COUNT + 1];
    uint64_t times_ns[TC_USAGE_ROWS_MAX];
    struct tc_usage_sample samples[]; /* n for each row */
};

/* An empty series for n replicas, which the caller frees with free(). NULL if out of memory. */
struct tc_usage *tc_usage_new(uint32_t n);

/* The n samples of a row below row_count. Borrowed until the next row is added. */
const struct tc_usage_sample *tc_usage_row(const struct tc_usage *usage, uint32_t row);

/* Copies n samples as the next row. Times must not decrease. */
void tc_usage_add(struct tc_usage *usage, uint64_t now_ns, const struct tc_usage_sample *samples);

/* Follows the phases and the flood. The last row also counts for a phase that begins, so add one first. */
void tc_usage_observe(struct tc_usage *usage, const struct tc_observation *observation);

/* The highest value of any replica in a phase, or in the whole run for TC_RUN_PHASE_COUNT. With `is_growth`, each
 * replica's first value is subtracted. NaN if `usage` is NULL, there is no sample, or a replica was not measured. */
double tc_usage_peak(const struct tc_usage *usage, enum tc_resource resource, int phase, bool is_growth);

/* Appends "812 kB" or "4.1 MB". */
void tc_usage_add_bytes(struct tc_text *t, uint64_t bytes);

#endif
