/* Makes the map of a running cluster (proxy/nodes/topology/topology.h) by only reading: the sockets of the replicas in
 * reach, and for a known program also its RPC and its files. An edge.
 *
 *   mapping.c   lists the sockets, and takes the steps in their order
 *   fetch.c     sends HTTP requests through the relays */
#ifndef TC_MAPPING_H
#define TC_MAPPING_H

#include "proxy/nodes/running/contact.h"
#include "proxy/nodes/topology/connections.h"

/* What the caller knows of a replica. The pointers are borrowed. */
struct tc_mapping_replica {
    const char *name;             /* NULL: the map chooses one */
    const char *at;               /* its location, as in a cluster file; "": none */
    const char *rpc;              /* host:port or a URL; "": it is not to be asked; NULL: not known */
    struct tc_socket_end address; /* port 0: not known */
    struct tc_signer_key key;
    uint64_t power;              /* it counts unless the chain tells its validators; 0: the replica does not vote */
    struct tc_contact *contact;  /* its relay; NULL: it is out of reach */
    struct tc_inspected process; /* only with a relay */
};

/* The caller sets the first group of fields, and zeroes the rest. */
struct tc_mapping {
    const struct tc_mapping_replica *replicas;
    uint16_t replica_count;
    const char *chain;   /* the cluster's id */
    const char *ca;      /* the file of the authority of an RPC with TLS; NULL or "": the system's */
    uint32_t stream_tag; /* for the streams that are added to the relays */
    /* Adds what a known program tells, and explains the sockets. NULL: only the sockets are read. */
    int (*read_program)(struct tc_mapping *mapping, struct tc_error *err);

    struct tc_topology *map;
    struct tc_topology_sockets sockets; /* the connections, sorted by node and peer */
    struct tc_topology_sockets listeners;
    uint64_t ping_ns; /* when the relays last heard from turncoat */
};

/* Replaces the content of `out`. It blocks, and meanwhile turns the loops of the relays, so their handlers may be
 * called. A closed RPC is no error. TC_EUNREACHABLE: a relay does not answer; TC_ELIMIT: the chain has more validators
 * than a map can hold; TC_EMEMORY. */
int tc_mapping_read(struct tc_mapping *mapping, struct tc_topology *out, struct tc_error *err);

/* ---- for read_program ---- */

/* Keeps the leases of all relays. Call it between steps that block. */
void tc_mapping_ping(struct tc_mapping *mapping);

#define TC_FETCH_URL_MAX  640
#define TC_FETCH_BODY_MAX ((size_t)2 << 20) /* a longer response counts as none */

/* One GET request. */
struct tc_fetch {
    char url[TC_FETCH_URL_MAX];
    struct tc_contact *contact; /* the relay that dials; NULL: turncoat does */
    long timeout_ms;
    char *body; /* of the response, which the caller frees; NULL: there was none, or one with an error status */
    size_t len;
};

/* Sends the requests at the same time, and waits until each has ended. TC_EMEMORY. */
int tc_mapping_fetch(struct tc_mapping *mapping, struct tc_fetch *fetches, size_t count, struct tc_error *err);

#endif
