/* What attacks know of the replicas' side services. */
#ifndef TC_ATTACH_SIDES_H
#define TC_ATTACH_SIDES_H

#include "nodes.h"
#include "proxy/base/sides.h"

/* Why no side service can be attacked; NULL: one can. Static. */
const char *tc_run_sides_obstacle(const struct tc_run_nodes *nodes);

/* An entry for each replica, valid until the next call. NULL: there is an obstacle. */
const struct tc_sides *tc_run_list_sides(const struct tc_run_nodes *nodes);

#endif
