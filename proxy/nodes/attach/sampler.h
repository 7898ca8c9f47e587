/* Reads what the replicas use from /proc and from their directories. A replica's processes are its first process, that
 * process's group, and their descendants. No call here waits, so virtual time does not notice them. */
#ifndef TC_ATTACH_SAMPLER_H
#define TC_ATTACH_SAMPLER_H

#include "nodes.h"
#include "oracles/facts/usage.h"

struct tc_sampler;

/* The caller frees it with free(). `nodes` is borrowed. NULL if out of memory. */
struct tc_sampler *tc_sampler_new(const struct tc_run_nodes *nodes);

/* Fills in one sample for each replica. What cannot be read is TC_USAGE_UNKNOWN, and so is a disk with more than 20,000
 * entries. Returns the number of directory entries that were read, as a measure of the effort. */
uint64_t tc_sampler_read(struct tc_sampler *sampler, struct tc_usage_sample *samples);

#endif
