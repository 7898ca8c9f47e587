/* A replica that still waits for the answer to a dropped call has no deadline. It waits for turncoat, so that is no
 * halt of its protocol: over a real network the call would have failed or been answered. */
#include "checks.h"

#include <stdio.h>

void tc_run_dropped_calls_end(struct tc_run_checks *checks)
{
    char why[256];
    uint16_t caller = 0, target = 0;
    if (!checks->session->judge || !tc_engine_find_waiting_caller(checks->session->engine, &caller, &target))
        return;
    (void)snprintf(why, sizeof why,
                   "replica %u still waits for the answer to a dropped call to replica %u, so the call has no timeout. "
                   "To make turncoat answer such calls, set link = http { dropped = 200 } or grpc { dropped = 14 }",
                   caller, target);
    tc_judge_excuse(checks->session->judge, why);
}
