/* The machine of a node, in a world that owns it: clock, processor and disk. */
#ifndef TC_MACHINE_H
#define TC_MACHINE_H

#include "types.h"

#define TC_MACHINE_OFFSET_MAX_NS (INT64_C(20) * 365 * 86400 * 1000000000) /* in either direction */
#define TC_MACHINE_DRIFT_MIN_PPM (-990000)                                /* a hundredth of the true speed */
#define TC_MACHINE_DRIFT_MAX_PPM 99000000                                 /* a hundred times the true speed */
#define TC_MACHINE_DELAY_MAX_NS  (UINT64_C(3600) * 1000000000)            /* of `turn_ns` and `sync_ns` */

/* Zeroed: a machine without faults. It outlasts the node's processes. */
struct tc_machine {
    /* Added to the wall clock, so a change is a step. The monotonic clock does not show it. */
    int64_t offset_ns;
    /* Both clocks, and so all timers, run faster by so many parts per million; negative: slower. When both `offset_ns`
     * and `drift_ppm` become 0, the wall clock also loses what it has gained by drifting. */
    int64_t drift_ppm;
    uint64_t turn_ns; /* added to the cost of each turn of one of the node's threads */
    uint64_t sync_ns; /* duration of fsync and its kin */
    bool sync_fails;  /* fsync and its kin return EIO */
    bool is_full;     /* writes that need a new block of a regular file return ENOSPC, except to descriptors 1 and 2 */
    bool is_watched;  /* no fault: the node stops at each crash point until the driver has seen it */
};

enum tc_machine_part { TC_MACHINE_CLOCK, TC_MACHINE_PROCESSOR, TC_MACHINE_DISK, TC_MACHINE_PARTS };

/* How a world lets its driver change machines. Nodes are below TC_NODES_MAX, values within the limits above. */
struct tc_machines {
    /* Replaces the node's machine, from now on. */
    void (*set)(uint16_t node, const struct tc_machine *machine);
    /* How often a fault of this part has changed what a process of the node did or saw, since the run began: turns with
     * a wrong clock, slow turns, calls that were slow or failed. */
    uint64_t (*count_effects)(uint16_t node, enum tc_machine_part part);
    /* From now on, a file that a running node creates is durable only after a sync of its directory. */
    void (*begin_attack)(void);
    /* Kills the node's processes, and discards what they have not made durable. False: that was not tracked. `now_ns`
     * is the time of the run. */
    bool (*power_off)(uint16_t node, enum tc_how how, uint64_t now_ns);
    /* The next TC_OBS_DISK of those losses, with a text that is valid until the next call. False: there is none. */
    bool (*take_loss)(struct tc_observation *out);
    /* Names an eventfd of the driver, which becomes readable when a watched node stands at a crash point. No node runs
     * and no time passes until the driver has nothing more to do. */
    void (*set_point_fd)(int fd);
    /* That point as a TC_OBS_DISK without a verb. Its texts are valid until the driver waits again. */
    void (*get_point)(struct tc_observation *out);
    /* The node is being killed so that its files can be changed from outside. They all count as durable. */
    void (*reset_disk)(uint16_t node);
    /* The state of outages (outage.h), which the driver may change in place. */
    struct tc_outage *(*get_outage)(void);
    /* The time from now until the first timer or timed wait of the node's processes ends; TC_NEVER_NS: it has none. */
    uint64_t (*find_timer_ns)(uint16_t node);
};

#endif
