/* Finds running clusters: processes of one program that listen and are connected with each other, or one node of a
 * known program. It reads the kernel's tables and /proc, on this machine or through relays, and the RPC of a known
 * program. */
#ifndef TC_DISCOVER_H
#define TC_DISCOVER_H

#include "proxy/base/error.h"
#include "proxy/nodes/running/way.h"
#include "proxy/nodes/topology/topology.h"
#include "recognise.h"
#include "reports/buf.h"

#define TC_DISCOVERED_COMMAND_MAX 256

/* A process that listens, or a client. */
struct tc_discovered_process {
    pid_t pid;                               /* 0: a replica that is out of reach */
    char command[TC_DISCOVERED_COMMAND_MAX]; /* its arguments, with blanks between them; truncated */
    struct tc_socket_end address;            /* where others reach it; a client has port 0 */
    uint32_t addresses;                      /* on how many it listens */
};

struct tc_discovered_replica {
    struct tc_discovered_process process;
    struct tc_socket_end rpc; /* where it answers RPC requests; port 0: it does not, or not known */
    struct tc_program program;
    struct tc_inspected inspected; /* its pid is 0 if it is out of reach */
    struct tc_contact *contact;    /* borrowed from its location; NULL: it has none */
    uint16_t node;                 /* in the map */
    bool is_apart;                 /* it has a network namespace of its own, or a relay */
};

struct tc_discovered_cluster {
    /* In the order of their own numbers, or else of their addresses. A chain's validators come first. */
    struct tc_discovered_replica *replicas;
    size_t replica_count, remote_count;    /* all; those out of reach */
    struct tc_topology *map;               /* its replicas are only those in reach, and have other numbers */
    struct tc_discovered_process *clients; /* they have connections to replicas */
    size_t client_count;
    bool numbered;     /* the replicas' command lines, variables or names say which number each has */
    bool is_connected; /* at least two replicas are, directly */
    bool has_relays;
    bool has_guessed_keys;
};

struct tc_discovered {
    struct tc_discovered_cluster *clusters;
    size_t cluster_count;
    struct tc_discovered_process *others; /* what else listens */
    size_t other_count;
    size_t hidden;                            /* listeners of processes that only another user or root may see */
    size_t closed;                            /* network namespaces (containers) that only root may enter */
    struct tc_discovered_location *locations; /* with the relays that `inspected` uses */
    size_t location_count;
};

/* Looks around at these locations; NULL: on this machine. TC_EIO, TC_EMEMORY, TC_ELIMIT, and the errors of
 * tc_contact_start and tc_mapping_read. Call tc_discovered_free in every case. */
int tc_discover(const struct tc_locations *locations, struct tc_discovered *found, struct tc_error *err);
void tc_discovered_free(struct tc_discovered *found);

/* The cluster with a replica that listens on this port; NULL: none. */
struct tc_discovered_cluster *tc_discovered_by_port(const struct tc_discovered *found, uint16_t port);

/* Adds the locations that an operand names: URLs, or a Compose file or its directory. After a comma, only the last part
 * of the URL is given anew, as in ssh://a,b. TC_EUSAGE, TC_ENOT_FOUND, and the errors of the way. */
int tc_discover_add_locations(const char *operand, struct tc_locations *locations, struct tc_error *err);

/* Looks for a key file of each replica whose program is not known. It changes nothing unless all have one. */
void tc_discovered_guess_keys(struct tc_discovered_cluster *cluster);

/* The replica that is this node of the map; NULL: it is none. */
const struct tc_discovered_replica *tc_discovered_find_node(const struct tc_discovered_cluster *cluster, uint16_t node);

/* False: its replicas must be configured to dial turncoat, or seem to be. */
bool tc_discovered_can_intercept(const struct tc_discovered_cluster *cluster);

/* Print everything, or one cluster, as tables. */
void tc_discovered_print(const struct tc_discovered *found);
void tc_discovered_print_cluster(const struct tc_discovered_cluster *cluster);

/* Writes the cluster's file, with a comment for each entry that is not known. This machine's paths below `folder`
 * (absolute) are relative to it. `protocol`: the one for an unknown program; NULL: there is none. */
void tc_discovered_describe(const struct tc_discovered_cluster *cluster, const char *folder, const char *protocol,
                            bool is_learned, struct tc_buf *text);

#endif
