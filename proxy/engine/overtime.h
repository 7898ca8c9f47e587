/* For a world that must go on forwarding after the end of a run, which has been judged up to that end. */
#ifndef TC_ENGINE_OVERTIME_H
#define TC_ENGINE_OVERTIME_H

#include "engine.h"

/* The engine as TC_EV_STOP has left it. */
struct tc_engine_ending {
    const struct tc_handler *handler;
    uint64_t now_ns;
    enum tc_run_phase phase;
    struct tc_engine_stats stats;
    struct tc_faults faults;
};

/* Call it after TC_EV_STOP. The engine handles traffic again, without a script. Send TC_EV_PHASE with TC_RUN_AFTER
 * next, which ends the faults of an attack that was interrupted. */
void tc_engine_begin_overtime(struct tc_engine *e, struct tc_engine_ending *ending);
/* Stops the engine again. Its statistics and faults are those of the run. */
void tc_engine_end_overtime(struct tc_engine *e, const struct tc_engine_ending *ending);

#endif
