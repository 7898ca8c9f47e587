/* Finds the driver of a protocol. An edge. */
#ifndef TC_DRIVER_H
#define TC_DRIVER_H

#include "proxy/nodes/driver/homes.h"
#include "proxy/nodes/driver/launcher.h"
#include "proxy/protocol/driver.h"

/* The driver in the protocol's row of the registry; it lives as long as the process. NULL: there is no row of the
 * protocol's name. */
const struct tc_driver *tc_driver_of(const struct tc_protocol *protocol);

#endif
