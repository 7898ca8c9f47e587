/* Faults of clocks, processors and disks. Private to the engine. */
#ifndef TC_ENGINE_MACHINE_H
#define TC_ENGINE_MACHINE_H

#include "internal.h"

void tc_engine_machine_op(struct tc_engine *e, const struct tc_op *op);                       /* with TC_ON_MACHINE */
void tc_engine_machine_effect(struct tc_engine *e, uint16_t node, enum tc_machine_part part); /* TC_EV_EFFECT */
void tc_engine_crash_point(struct tc_engine *e, const struct tc_observation *point);          /* TC_EV_POINT */
/* Repairs all machines, and restarts the replicas that got a disk error. */
void tc_engine_machines_end(struct tc_engine *e);
bool tc_engine_has_disk_errors(const struct tc_engine *e, uint16_t node); /* its disk is full, or its syncs fail */
/* Adds the replicas that count as faulty because of their machines to e->faults.liveness, and sets e->settle_ns and
 * e->faults.is_settling. False: there are none. */
bool tc_engine_machine_faults(struct tc_engine *e);

#endif
