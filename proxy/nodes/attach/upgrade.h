/* The other programs and commands of the replicas that turncoat starts. */
#ifndef TC_ATTACH_UPGRADE_H
#define TC_ATTACH_UPGRADE_H

#include "nodes.h"

/* Why the replicas cannot be upgraded; NULL: they can. Static. */
const char *tc_run_upgrade_obstacle(const struct tc_run_nodes *nodes);

/* Lets nodes->live change programs and recognise planned stops. Call it after `setup`, and before the replicas start.
 * TC_EMEMORY. */
int tc_run_upgrades_open(struct tc_run_nodes *nodes, struct tc_error *err);

#endif
