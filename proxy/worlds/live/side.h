/* Faults of side services, and new addresses. */
#ifndef TC_LIVE_SIDE_H
#define TC_LIVE_SIDE_H

#include "live.h"

/* Within a step: the listener with this place in the configuration gets another socket, which listens already and is
 * taken over. */
void tc_live_listener_replace(struct tc_live *live, size_t index, int fd);

/* ---- for this folder ---- */

/* TC_ACT_NODE with a verb of TC_ON_SIDE, and the supervisor's answer to it. */
void tc_live_side_act(struct tc_live *live, const struct tc_action *action);
void tc_live_side_event(struct tc_live *live, const struct tc_process_event *event);

/* The part of TC_MOVE that precedes the restart. A failure ends the run. */
void tc_live_move(struct tc_live *live, uint16_t node);

#endif
