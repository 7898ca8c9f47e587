/* The only way by which a run's observations reach its judge and metrics, in every world and in hunts.
 *
 * After tc_session_begin, the world's sink calls tc_session_observe for each observation. Then come tc_session_finish
 * and tc_session_verdict, before tc_session_end. This order is asserted. A session may lack the judge or the metrics.
 */
#ifndef TC_SESSION_FEED_H
#define TC_SESSION_FEED_H

#include "session.h"

/* Passes a borrowed observation to the voting powers, the judge, the metrics and config.observed, in this order. If
 * the protocol takes a reply for a decision, that execution follows its message in the same way. */
void tc_session_observe(struct tc_session *session, const struct tc_observation *observation);

/* Passes a measurement that is no observation to the judge. */
void tc_session_meter(struct tc_session *session, const struct tc_meter *meter);

/* tc_judge_needs_time, with the faults that have taken effect so far. False without a judge. */
bool tc_session_needs_time(struct tc_session *session, enum tc_run_phase phase, uint64_t now_ns, uint64_t added_ns);

/* Tells the judge alone that the last phase is over, so that the time which nodes take to stop is no part of any wait.
 * Observations may follow. */
void tc_session_end_waits(struct tc_session *session, uint64_t now_ns);

/* Finishes metrics and oracles. Call it once, for a session with a judge. No observation may follow. */
void tc_session_finish(struct tc_session *session, uint64_t now_ns);

/* The verdict of a finished session. Its pointers are valid until the next verdict or run. */
void tc_session_verdict(struct tc_session *session, uint32_t thresholds_missed, struct tc_verdict_summary *out);

#endif
