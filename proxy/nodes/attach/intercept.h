/* Interception: turncoat stands between replicas that run already and dial each other. The relay of each replica
 * redirects what arrives at its port, and turncoat gives these connections to the live world. */
#ifndef TC_ATTACH_INTERCEPT_H
#define TC_ATTACH_INTERCEPT_H

#include "nodes.h"
#include "proxy/relay/mux/mux.h"

/* The pairs of `n` replicas in two halves. From 4 replicas on, each half alone connects them all: replicas that pass on
 * what others sent go on deciding while the pairs of one half have no connection. */
enum tc_half { TC_HALF_FIRST = 1, TC_HALF_SECOND = 2, TC_HALF_BOTH = 3 };
static inline enum tc_half tc_half_of(size_t a, size_t b, size_t n)
{
    return (a + b) % n < n / 2 ? TC_HALF_FIRST : TC_HALF_SECOND;
}

/* The tag of a relay's stream whose dial needs no answer. */
#define TC_RUN_DIALLED UINT32_MAX

/* Checks that each replica has its relay, except those that are elsewhere. TC_EPERMISSION, TC_EUNREACHABLE and other
 * errors with the remedy. */
int tc_run_intercept_check(const struct tc_cluster_spec *spec, struct tc_error *err);

/* Adds a listener without a socket for each link, and one for the clients of each replica. */
void tc_run_intercept_listeners(struct tc_run_nodes *nodes);

/* Fills in the callbacks for connections. */
void tc_run_intercept_configure(struct tc_live_running *running);

/* Tells the relays to redirect. Once all have, turncoat closes the direct connections: all, or if the replicas gossip,
 * half of them, and tc_run_intercept_turn the others. */
void tc_run_intercept(struct tc_run_nodes *nodes);
/* Call it from time to time, outside of steps. `are_links_up`: the first half of the links is up again. */
void tc_run_intercept_turn(uint64_t now_ns, bool are_links_up);
bool tc_run_intercept_is_halfway(void);
/* True while direct connections are to be expected: at the start, and until a restarted replica has its relay. */
bool tc_run_intercept_is_settling(void);

/* For the events of struct tc_running_sink. An error aborts nodes->live. Without interception they do nothing. */
void tc_run_intercept_relay(uint16_t node);
void tc_run_intercept_frame(uint16_t node, const struct tc_mux_frame *frame);
void tc_run_intercept_detach(uint16_t node);

void tc_run_intercept_close(void); /* safe if it has not begun */

/* True if the link between the two can pass through turncoat, because one of them has a relay. */
static inline bool tc_run_can_intercept(const struct tc_cluster_spec *spec, uint16_t a, uint16_t b)
{
    return !tc_is_elsewhere(&spec->nodes[a]) || !tc_is_elsewhere(&spec->nodes[b]);
}

#endif
