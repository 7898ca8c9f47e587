/* Shared by the files of this folder. */
#ifndef TC_DISCOVER_INTERNAL_H
#define TC_DISCOVER_INTERNAL_H

#include "discover.h"
#include "proxy/nodes/running/contact.h"
#include "proxy/nodes/sockets/survey.h"

#define TC_SERVICE_ENDS_MAX 16
#define TC_SERVICES_MAX     1024
#define TC_SERVICE_NONE     UINT32_MAX

/* A location that a relay has surveyed. */
struct tc_discovered_location {
    struct tc_location location;
    struct tc_contact *contact;
    struct tc_relay_socket *sockets;
    size_t socket_count;
    struct tc_error error;
};

/* A process that listens. */
struct tc_service {
    struct tc_inspected process;
    const struct tc_discovered_location *location;  /* NULL: it is on this machine */
    size_t space;                                   /* index of its network namespace in the survey */
    struct tc_socket_end ends[TC_SERVICE_ENDS_MAX]; /* on which it listens, sorted by port; further ones are left out */
    uint32_t end_count;
    char file[256];       /* its executable */
    char arguments[2048]; /* as in /proc/PID/cmdline */
    size_t arguments_len;
    struct tc_program program;
    char command[32];      /* the first argument, if several processes of this executable have it: "start"; else "" */
    bool has_distant_peer; /* a recognised node of this machine has a link that leaves the machine */
    uint32_t group;        /* index of the first service of its group */
};

/* Connections from one process to one service. */
struct tc_dial {
    pid_t from;
    uint32_t from_service;   /* index; TC_SERVICE_NONE: it does not listen */
    uint32_t to;             /* index of the service */
    struct tc_socket_end at; /* the service's end of it */
};

struct tc_services {
    struct tc_service *list;
    size_t count;
    struct tc_dial *dials; /* each pair of process and address once */
    size_t dial_count;
    size_t hidden; /* listeners of unknown processes */
};

/* services.c: lists the processes that listen, and the connections between them. TC_EMEMORY. */
int tc_services_read(const struct tc_survey *survey, struct tc_services *services, struct tc_error *err);
void tc_services_free(struct tc_services *services);
/* Makes room for what these many sockets can show. TC_EMEMORY. */
int tc_services_reserve(struct tc_services *services, size_t listeners, size_t connections, struct tc_error *err);
/* The index of a process's service; TC_SERVICE_NONE: it does not listen. */
uint32_t tc_services_find(const struct tc_services *services, const struct tc_discovered_location *location, pid_t pid);
void tc_services_add_listener(struct tc_services *services, const struct tc_discovered_location *location, size_t space,
                              pid_t pid, const struct tc_socket_end *end);
/* Ignores a connection to a port on which the service `to` does not listen. */
void tc_services_add_dial(struct tc_services *services, const struct tc_dial *dial);

/* locations.c: the same through relays, which `found` keeps. */
int tc_services_read_locations(const struct tc_locations *locations, struct tc_discovered *found,
                               struct tc_services *services, struct tc_error *err);

/* map.c: reads the map of a cluster that has only its replicas in reach so far, and adds the others. `replicas` must
 * have room for TC_REPLICAS_MAX. Errors as of tc_discover. */
int tc_discovered_map(struct tc_discovered_cluster *cluster, struct tc_error *err);

/* numbers.c: gives each replica its number, and sorts them by it. */
void tc_discovered_number(struct tc_discovered_cluster *cluster);

/* groups.c: sets `command` and `group` of each service. */
void tc_services_group(struct tc_services *services);

#endif
