/* Replicas that change their program during a run, and stops that are planned. */
#ifndef TC_LIVE_UPGRADE_H
#define TC_LIVE_UPGRADE_H

#include "proxy/base/error.h"
#include "proxy/base/starts.h"
#include "proxy/base/types.h"

struct tc_live;
struct tc_event;

/* How the replicas of a run are started with their other commands. */
struct tc_live_programs {
    void *self;
    /* What reports call this command of the replica, valid until the next call. NULL: it has no such command. */
    const char *(*name)(void *self, uint16_t node, enum tc_start_kind kind);
    /* Kills the replica if it runs, and starts it with this command. An error ends the run. */
    int (*start)(void *self, uint16_t node, enum tc_start_kind kind, struct tc_error *err);
    /* After the run: likewise with the second program, on files as they were before the run. False: it cannot. */
    bool (*start_afresh)(void *self, uint16_t node);
    const struct tc_planned_stop *planned; /* borrowed */
    const struct tc_stop_line *stop_lines; /* as in struct tc_driver */
    uint16_t count;                        /* of replicas */
};

/* Call it before tc_live_run; without it the functions below do nothing. tc_live_free frees its memory. TC_EMEMORY. */
int tc_live_upgrades_open(struct tc_live *live, const struct tc_live_programs *programs, struct tc_error *err);

/* Call it after tc_live_run. If a second program exited before its first decision, it is tried on fresh files.
 * TC_EUNREACHABLE with its output: it fails there too, so it does not start at all. Else 0. */
int tc_live_upgrades_confirm(struct tc_live *live, struct tc_error *err);

/* ---- for this folder ---- */

/* As TC_RESTART, with this command, or with the replica's present program if it has no such command. The next
 * TC_RESTART returns to the present program. */
void tc_live_start_as(struct tc_live *live, uint16_t node, enum tc_start_kind kind);

/* Call it for each action on a process. True: the action is done, and must not go to the supervisor. */
bool tc_live_upgrade_act(struct tc_live *live, uint16_t node, enum tc_verb verb);

/* Call it before the engine gets TC_EV_NODE_UP or TC_EV_NODE_EXIT, which it completes. False: the run has failed. */
bool tc_live_upgrade_event(struct tc_live *live, struct tc_event *event);

/* Call them for each line of a node's output, and for each observation in it, before the engine gets that. */
void tc_live_upgrade_line(struct tc_live *live, uint16_t node, struct tc_slice line);
void tc_live_upgrade_observe(struct tc_live *live, const struct tc_observation *observation);

/* True if the replica's latest process has made a planned stop. */
bool tc_live_has_planned_stop(const struct tc_live *live, uint16_t node);

/* Stops and starts the replicas for which that is due. Call it after each event of a process and four times a second,
 * outside the engine's steps. */
void tc_live_upgrades_turn(struct tc_live *live);

#endif
