/* Interception: turncoat stands between replicas that run already and dial each other. The relay of each replica
 * redirects what arrives at its port, and turncoat gives these connections to the live world. */
#ifndef TC_ATTACH_INTERCEPT_H
#define TC_ATTACH_INTERCEPT_H

#include "nodes.h"
#include "proxy/relay/mux/mux.h"

/* The tag of a relay's stream whose dial needs no answer. */
#define TC_RUN_DIALLED UINT32_MAX

/* Checks that each replica has its relay, except those that are elsewhere. TC_EPERMISSION, TC_EUNREACHABLE and other
 * errors with the remedy. */
int tc_run_intercept_check(const struct tc_cluster_spec *spec, struct tc_error *err);

/* Adds a listener without a socket for each link, and one for the clients of each replica. */
void tc_run_intercept_listeners(struct tc_run_nodes *nodes);

/* Fills in the callbacks for connections. */
void tc_run_intercept_configure(struct tc_live_running *running);

/* Tells the relays to redirect. The live world then takes the links of nodes->map over, and hands them back before
 * tc_live_run returns (handover.h). TC_EMEMORY. */
int tc_run_intercept(struct tc_run_nodes *nodes, struct tc_error *err);
/* True if turncoat has closed a lasting connection that was in use between these nodes of the map. */
bool tc_run_intercept_has_cut(uint16_t a, uint16_t b);
/* True while direct connections are to be expected: at the start, and until a restarted replica has its relay. */
bool tc_run_intercept_is_settling(void);

/* For the events of struct tc_running_sink. An error aborts nodes->live. Without interception they do nothing. */
void tc_run_intercept_relay(uint16_t node);
void tc_run_intercept_frame(uint16_t node, const struct tc_mux_frame *frame);
void tc_run_intercept_detach(uint16_t node);

void tc_run_intercept_close(void); /* safe if it has not begun */

#endif
