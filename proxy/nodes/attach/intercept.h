/* Interception: turncoat stands between replicas that run already and dial each other. */
#ifndef TC_ATTACH_INTERCEPT_H
#define TC_ATTACH_INTERCEPT_H

#include "nodes.h"
#include "proxy/nodes/lab/lab.h"

/* Finds out in which networks the replicas are. TC_EPERMISSION: it needs root; TC_EUNSUPPORTED: in several kinds; a
 * process was not found: its error. */
int tc_run_intercept_open(struct tc_run_nodes *nodes, struct tc_error *err);
/* True if the replicas are in this machine's network. */
bool tc_run_intercept_is_here(const struct tc_run_nodes *nodes);
/* Leads the replicas to turncoat, which listens already: all, or if they gossip, half of their links, and
 * tc_run_intercept_turn the others. Errors as tc_lab_open, tc_redirect_open. */
int tc_run_intercept(struct tc_run_nodes *nodes, struct tc_error *err);
/* Call it from time to time, outside of steps. `are_links_up`: the first half of the links is up again. An error aborts
 * nodes->live. */
void tc_run_intercept_turn(struct tc_run_nodes *nodes, uint64_t now_ns, bool are_links_up);
bool tc_run_intercept_is_halfway(void); /* links that are not led to turncoat yet are no bypass */
/* Callbacks of struct tc_live_config for replicas on this machine. `nodes` is a struct tc_run_nodes. */
uint16_t tc_run_intercept_dialler(void *nodes, int fd);
int tc_run_intercept_connect(void *nodes, uint16_t from, uint16_t to, struct tc_error *err);
/* Restores the routes: the replicas dial each other directly from now on. Call it before turncoat closes its sockets,
 * so that none dials in vain. */
void tc_run_intercept_close(struct tc_run_nodes *nodes);

#endif
