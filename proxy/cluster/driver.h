/* Finds the driver of a protocol. An edge. */
#ifndef TC_DRIVER_H
#define TC_DRIVER_H

#include "proxy/driver/homes.h"
#include "proxy/driver/launcher.h"
#include "reference/protocol/driver.h"

/* The driver in the protocol's row of the registry; it lives as long as the process. NULL: there is no row of the
 * protocol's name. */
const struct tc_driver *tc_driver_of(const struct tc_protocol *protocol);

#endif
