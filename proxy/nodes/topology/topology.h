/* The map of a running cluster: its nodes with their roles and powers, the links that exist, and which end dials each
 * again. It is plain data, and this folder does no I/O. proxy/nodes/mapping/ makes a map by only reading.
 *
 * The first nodes are the replicas of the cluster file, under their numbers. The others are only known from them: their
 * peers, and the chain's validators. */
#ifndef TC_TOPOLOGY_H
#define TC_TOPOLOGY_H

#include "proxy/base/types.h"
#include "proxy/nodes/sockets/sockets.h"
#include "proxy/protocol/crypto.h"
#include "proxy/protocol/transport.h"

#define TC_TOPOLOGY_NODES_MAX 1024
#define TC_TOPOLOGY_LINKS_MAX 16384
#define TC_TOPOLOGY_NONE      UINT16_MAX /* no node */

enum tc_topology_role {
    TC_TOPOLOGY_PEER = 0, /* a node of which it is not known whether it votes */
    TC_TOPOLOGY_VALIDATOR,
    TC_TOPOLOGY_SENTRY, /* it does not vote, and a validator reaches the others only through such nodes */
    TC_TOPOLOGY_SEED,   /* it only hands out addresses, and closes its connections by itself */
    TC_TOPOLOGY_FOLLOWER
};

struct tc_topology_node {
    enum tc_topology_role role;
    char name[TC_NAME_MAX];       /* its name in the cluster file, or its moniker, container or host; never "" */
    char moniker[TC_NAME_MAX];    /* what it calls itself, as printable ASCII; "": not known */
    char host[TC_NAME_MAX];       /* its container, pod, service or machine; "": not known */
    char id[TC_IDENTITY_ID_SIZE]; /* by which its peers know it; "": not known */
    struct tc_socket_end address; /* on which it listens for peers; port 0: not known */
    struct tc_socket_end rpc;     /* at which its RPC has answered its relay, or that of a peer; port 0: not so */
    struct tc_signer_key key;     /* of a validator; length 0: not known */
    uint64_t power;               /* of a validator; 1 if the protocol has no weights */
    uint64_t height;              /* of its latest decision; 0: not known */
    bool is_in_reach;             /* it has a relay, or runs on this machine: all its links are in the map */
    bool has_all_links;           /* in reach, or its RPC has listed its peers */
    bool has_guessed_port;        /* only its IP address was seen, and the port is that of its peer */
    bool is_absent;               /* a validator that has not signed the latest blocks, and that no node has seen */
    bool has_rpc;                 /* its RPC has answered */
    bool refuses_duplicate_ip;    /* it takes one peer for each IP address, and dials no address that has one */
};

/* What one end does when a link is closed. */
enum tc_redial {
    TC_REDIAL_UNKNOWN = 0, /* its configuration is out of reach, or the protocol is not built in */
    TC_REDIAL_NEVER,
    TC_REDIAL_LATER,  /* from its address book, at its next exchange of peers */
    TC_REDIAL_AT_ONCE /* as for a persistent peer */
};

/* All connections between two nodes. */
struct tc_topology_link {
    uint16_t ends[2];         /* ends[0] has dialled the connection, or one of them */
    enum tc_redial redial[2]; /* by end */
};

/* It is large: allocate it, zeroed. */
struct tc_topology {
    uint16_t replica_count, node_count;
    uint32_t link_count;
    bool has_validator_set; /* the chain has told its validators; otherwise the cluster file has, or each power is 1 */
    bool is_from_genesis;   /* no RPC has answered: these are its first validators, which may have changed */
    uint64_t block_interval_ns; /* the usual time between decisions; 0: not known */
    uint64_t exchange_ns;       /* the longest wait for TC_REDIAL_LATER */
    struct tc_topology_node nodes[TC_TOPOLOGY_NODES_MAX];
    struct tc_topology_link links[TC_TOPOLOGY_LINKS_MAX];
};

/* Appends a zeroed node, and returns its number. TC_TOPOLOGY_NONE: the map is full. */
uint16_t tc_topology_add_node(struct tc_topology *map);

/* Adds the link unless the map has it, in either direction. If the map is full, neither end has all its links. */
void tc_topology_add_link(struct tc_topology *map, uint16_t dialler, uint16_t listener);

/* The first node with this id. TC_TOPOLOGY_NONE: there is none, or the id is "". */
uint16_t tc_topology_find_id(const struct tc_topology *map, const char *id);

/* The link between two nodes, in either direction. NULL: the map has none. */
const struct tc_topology_link *tc_topology_find_link(const struct tc_topology *map, uint16_t a, uint16_t b);

/* The sum of the validators' powers. */
uint64_t tc_topology_total_power(const struct tc_topology *map);
/* The greatest height of a node. */
uint64_t tc_topology_height(const struct tc_topology *map);

/* "validator", "sentry" and so on. Static. */
const char *tc_topology_role_name(enum tc_topology_role role);

/* True if turncoat can stand on the link, because one end is in reach. */
bool tc_topology_is_in_reach(const struct tc_topology *map, const struct tc_topology_link *link);

#endif
