/* The second processes of replicas in a laboratory. Each is a member with a network and a copy of the files of its own;
 * its number, also with the supervisor, follows those of the n replicas and the clients: n + 1 + replica. For relays.c
 * and lab.c. There is one run at a time. */
#ifndef TC_ATTACH_TWINS_H
#define TC_ATTACH_TWINS_H

#include "lab.h"

enum tc_run_twin_state {
    TC_TWIN_NONE = 0, /* also after its end */
    TC_TWIN_PREPARED, /* it has its network and files, and is started once the others' ports are there */
    TC_TWIN_STARTED
};

/* Why the replicas of this run cannot have twins; NULL: they can. */
const char *tc_run_twin_obstacle(const struct tc_run_nodes *nodes);

/* As tc_live_network.twin. The first call for a replica prepares its twin. Errors of tc_lab_add_twin and
 * tc_commands_add_twin. */
int tc_run_twin_set(struct tc_run_nodes *nodes, uint16_t node, const struct tc_nodeset *connected,
                    struct tc_error *err);

/* Starts a twin that is prepared. After an error the run ends. */
void tc_run_twin_start(struct tc_run_nodes *nodes, uint16_t node);

enum tc_run_twin_state tc_run_twin_state(uint16_t node);
bool tc_run_twin_is_young(const struct tc_run_nodes *nodes, uint16_t node); /* dials still wait until it listens */

/* True if `other` is connected to the second process of `node`. TC_NODE_NONE as `other`: a client. */
bool tc_run_twin_has(uint16_t node, uint16_t other);

/* The member of the laboratory by which `other` reaches the member `owner`: that one, or its twin. */
uint16_t tc_run_twin_route(const struct tc_run_nodes *nodes, uint16_t owner, uint16_t other);

/* The file or pattern of the twin's own log; "": it has none. */
const char *tc_run_twin_log(uint16_t node);

void tc_run_twins_reset(void); /* forgets and frees all */

static inline uint16_t tc_run_twin_member(const struct tc_run_nodes *nodes, uint16_t node)
{
    return (uint16_t)(nodes->scenario->cluster.cluster.n + 1 + node);
}

/* The replica of a twin's member; any other member itself. */
static inline uint16_t tc_run_twin_original(const struct tc_run_nodes *nodes, uint16_t member)
{
    const uint16_t first = tc_run_twin_member(nodes, 0);
    return member >= first && member < TC_REPLICAS_MAX ? (uint16_t)(member - first) : member;
}

#endif
