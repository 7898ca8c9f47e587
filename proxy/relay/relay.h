/* The relay, which runs beside one replica. README.md describes it. */
#ifndef TC_RELAY_PROGRAM_H
#define TC_RELAY_PROGRAM_H

#include "proxy/base/types.h"

/* Carries out the orders from `in_fd` until it ends, its lease runs out, or SIGTERM arrives. Then it restores the
 * network and resumes the replica. `can_lend`: see struct tc_mux_config. Returns 0, or the errno of what ended it. */
int tc_relay_serve(int in_fd, int out_fd, bool can_lend);

#endif
