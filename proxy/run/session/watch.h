/* Connects a simulation to its session: guards the replicas' steps, passes measurements to the judge, gives the run the
 * length that its strategy needs, and compares a run that had only harmless faults with the same seed without them. */
#ifndef TC_SESSION_WATCH_H
#define TC_SESSION_WATCH_H

#include "proxy/worlds/sim/sim.h"
#include "session.h"

/* Opens a simulation of a session that has begun. Engine, protocol, env and seed of `config` are set here. Errors as
 * tc_sim_open. */
int tc_watch_open(struct tc_session *session, const struct tc_sim_config *config, struct tc_sim **out,
                  struct tc_error *err);

/* Runs it. Errors as tc_sim_run. */
int tc_watch_run(struct tc_session *session, struct tc_sim *sim, struct tc_error *err);

#endif
