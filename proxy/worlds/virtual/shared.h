/* How the caller, the scheduler and the host of a run in virtual time talk to each other. */
#ifndef TC_WARP_SHARED_H
#define TC_WARP_SHARED_H

#include "proxy/base/outage.h"
#include "warp.h"

#include <limits.h>

#define LOSSES_MAX 32 /* that are listed for one loss of power */

/* A change that a loss of power has undone, as in TC_OBS_DISK. */
struct tc_warp_loss {
    uint16_t node;
    enum tc_verb verb;
    enum tc_disk_change change;
    uint64_t offset, bytes;
    char path[256]; /* of a longer one, the end */
};

/* A crash point, as in TC_OBS_DISK. */
struct tc_warp_point {
    uint16_t node;
    enum tc_disk_call call;
    bool is_after, is_exclusive;
    uint32_t unsynced;
    uint64_t offset, bytes;
    char program[16];
    char path[PATH_MAX];
};

/* Memory of the caller, the scheduler and the host. */
struct tc_warp_shared {
    struct tc_virtual record;
    volatile uint64_t signals;  /* from the caller, for the host: BIT(number) */
    volatile bool is_suspended; /* the caller is */
    struct tc_machine machine;  /* argument of COMMAND_SET_MACHINE */
    uint64_t effects[TC_NODES_MAX][TC_MACHINE_PARTS];
    uint64_t timer_ns; /* result of COMMAND_FIND_TIMER */
    bool tracks_disks, has_attack_begun;
    enum tc_how how; /* argument of COMMAND_POWER_OFF */
    bool is_trial;   /* likewise: that loss is one of tc_warp.trial */
    int point_fd;    /* of the host, as of tc_machines.set_point_fd; -1: none */
    struct tc_warp_point point;
    struct tc_warp_loss losses[TC_REPLICAS_MAX * LOSSES_MAX];
    uint32_t loss_count;
    char untracked[1024];  /* of tc_warp_describe_untracked */
    bool has_blind_writes; /* of tc_warp_has_blind_writes */
    char scratch[PATH_MAX];
    uint64_t turns, port_changes; /* so far: of all threads; calls that may have opened a port */
    bool omits_files;             /* from the record */
    bool has_returned;            /* the host has returned `status`, or the scheduler has failed with it */
    int status;
    struct tc_error error;
    struct tc_outage outage;
    char result[];
};

/* The host calls prctl(COMMAND_OPTION, command, node). */
#define COMMAND_OPTION 0x74637770
enum tc_warp_command {
    COMMAND_START_NODE,
    COMMAND_ENTER_SIDE, /* by a node's process, with the number of a side service in place of the node */
    COMMAND_RESTART_SIDE,
    COMMAND_SET_MACHINE,
    COMMAND_END_RECORD,
    COMMAND_POWER_OFF,
    COMMAND_RESET_DISK,
    COMMAND_FIND_TIMER
};

#endif
