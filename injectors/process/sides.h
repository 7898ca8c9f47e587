/* Faults of one side service of a node, or of one command of its `beside`. Private to this folder. */
#ifndef TC_PROCESS_SIDES_H
#define TC_PROCESS_SIDES_H

#include "child.h"

#define TC_PROCESS_SIDES_MAX (2 * TC_PROCESS_BESIDE_MAX) /* of one node: its side services, then its commands */

/* It lies in memory that the supervisor shares with the leader of the node's group. */
struct tc_process_side_state {
    volatile pid_t first_pid;   /* the leader's child; 0: it does not run */
    volatile bool is_dismissed; /* the supervisor has killed that process */
    volatile bool is_disturbed; /* its connections were closed, so an exit with 0 is a failure too */
    bool is_paused;             /* the rest is the supervisor's alone */
    pid_t later_pid;            /* the supervisor's child that has taken its place; 0: none runs */
    int errors_fd;              /* with later_pid: the write end of that one's standard error */
};

/* Gives each of the TC_NODES_MAX nodes its `side_states`. False: there is no memory. */
bool tc_process_sides_open(struct tc_process_child *nodes);

/* Call it when the node's group has ended. */
void tc_process_sides_reset(struct tc_process_child *node);

/* In the leader: its child has ended with this status of wait. True if that is a failure. */
bool tc_process_side_has_failed(struct tc_process_side_state *state, int wait_status);

/* Does what a verb with TC_ON_SIDE says to the side service with this number, from 1. Sets is_effective and status of
 * the report. After a start, `outputs` has the read ends of its standard output and error, which the caller closes. */
void tc_process_side_act(struct tc_process_child *node, uint16_t number, struct tc_process_report *report,
                         int outputs[static 2]);

/* Pauses those again that are to stay paused. Call it after SIGCONT to the node's group. */
void tc_process_sides_keep_paused(const struct tc_process_child *node);

/* Call it for each child of the supervisor that has ended. True: it was a side service of this node, which the
 * caller must kill. */
bool tc_process_sides_reap(struct tc_process_child *node, pid_t pid, int wait_status);

#endif
