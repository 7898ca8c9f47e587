/* The health check of a node. Private to this folder. */
#ifndef TC_PROCESS_HEALTH_H
#define TC_PROCESS_HEALTH_H

#include <stdint.h>

/* In the node's process, once it has its namespaces and environment: starts a process in its group that repeats the
 * command until that succeeds, then writes TC_PROCESS_HEALTHY to `report_fd` and exits. The command's output is
 * discarded. The waits between tries double up to `interval_ns`. */
void tc_process_health_start(char *const *arguments, uint64_t interval_ns, int report_fd);

#endif
