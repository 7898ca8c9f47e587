/* The nodes of a run, and the addresses at which turncoat stands between them. The other headers of this folder add
 * their keys, TLS, processes, laboratory and interception. Errors are negative TC_E* codes with a text in `err`. */
#ifndef TC_ATTACH_NODES_H
#define TC_ATTACH_NODES_H

#include "proxy/base/worlds.h"
#include "proxy/nodes/start/launch.h"
#include "proxy/nodes/topology/topology.h"
#include "proxy/run/session/session.h"
#include "proxy/worlds/live/live.h"

#define TC_RUN_LINK_TEXT_MAX 768 /* bytes of a line about a link, with its NUL */

/* The caller sets the first group of fields, whose pointers are borrowed, and zeroes the rest. */
struct tc_run_nodes {
    const struct tc_scenario *scenario;
    struct tc_session *session;
    const struct tc_driver *driver; /* of session->protocol */
    const struct tc_world *world;
    struct tc_live *live; /* carries the nodes' connections; NULL: not open yet, or the world has no processes */
    bool intercept;       /* the replicas run already, and dial each other */

    /* First key file of the cluster file that does not exist; an error only for attacks that sign. */
    struct tc_error key_missing;
    char key_warning[256]; /* about the first secret key that is not private; "": none */
    /* Encrypted links: the key with which turncoat authenticates as each replica; secret. */
    struct tc_identity *peer_keys;
    struct tc_run_identities *identities; /* the same where a description names the layers; NULL: it does not */
    struct tc_run_tls *tls;               /* certificates of links with TLS; NULL: there are none */
    uint8_t transport_secret[32];         /* ephemeral keys of encrypted connections derive from it; secret */
    struct tc_supervisor *supervisor;
    const struct tc_machines *machines; /* NULL unless the world has_machines */
    uint64_t processor_ns;              /* processor time of its processes, once it has stopped; 0: not known */
    struct tc_topology *map;            /* with `intercept`: the cluster before the first change; else NULL */
    bool is_running;                    /* the cluster runs already, and its relays were started */
    struct tc_adapter_process *adapter; /* NULL: none runs */
    struct tc_run_query *query;         /* files for calls that ask for decisions; NULL: none are made */
    struct tc_launch *launch;
    struct tc_run_lab *lab; /* replicas started by their commands; else NULL */
    struct tc_live_listener *listeners;
    size_t listener_count;
    bool is_resolved;                        /* tc_run_places */
    char logs[TC_REPLICAS_MAX][TC_PATH_MAX]; /* logs of external nodes, relative to the working directory; "": none */
};

/* True if this run starts the replicas by the commands of the cluster file. */
static inline bool tc_run_has_commands(const struct tc_run_nodes *nodes)
{
    return nodes->scenario->cluster.commands && !nodes->intercept && nodes->world->has_processes;
}

/* True if the replicas dial each other as they are configured, and know nothing of turncoat. */
static inline bool tc_run_is_unknown(const struct tc_run_nodes *nodes)
{
    return tc_run_has_commands(nodes) || nodes->intercept;
}

/* The file that defines the cluster. */
static inline const char *tc_run_cluster_path(const struct tc_run_nodes *nodes)
{
    return nodes->scenario->cluster.path[0] ? nodes->scenario->cluster.path : nodes->scenario->path;
}

/* Resolves the addresses of a cluster that runs already. Does nothing if that was done. TC_EUSAGE. */
int tc_run_places(struct tc_run_nodes *nodes, struct tc_error *err);

/* Fills nodes->listeners, which the caller frees: one for each ordered pair of replicas and one per replica for
 * clients, or only one per replica (listen = "per-destination"). TC_EMEMORY, TC_EUSAGE. */
int tc_run_listeners(struct tc_run_nodes *nodes, struct tc_error *err);

/* The proxy's address that `from` must dial to reach `to`; "": none. `nodes` is a struct tc_run_nodes. */
const char *tc_run_dialled(void *nodes, uint16_t from, uint16_t to);

/* The address on which `node` itself listens. `nodes` is a struct tc_run_nodes. */
const char *tc_run_node_address(void *nodes, uint16_t node);

#endif
