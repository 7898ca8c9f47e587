/* Collects what the container of a running replica prints, while its protocol is learned. */
#ifndef TC_DISCOVER_OUTPUT_H
#define TC_DISCOVER_OUTPUT_H

#include "discover.h"
#include "proxy/base/bytes.h"

/* Start with {0}. The owner frees `text`. */
struct tc_discovered_output {
    struct tc_bytes text; /* at most 4 MiB; it stays empty if the replica has no container, or its engine fails */
    struct tc_tool tool;
    bool has_times;  /* the engine begins each line with a time and a space, which `text` leaves out */
    bool is_in_time; /* the next byte belongs to that time */
};

/* Begins to follow the output. Call it in the main thread. */
void tc_discovered_output_follow(struct tc_discovered_output *output, const struct tc_discovered_replica *replica);

/* Adds what has arrived, without waiting. */
void tc_discovered_output_read(struct tc_discovered_output *output);

/* Stops following. */
void tc_discovered_output_end(struct tc_discovered_output *output);

#endif
