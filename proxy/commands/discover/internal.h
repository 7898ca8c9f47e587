/* Shared by the files of this folder. */
#ifndef TC_DISCOVER_INTERNAL_H
#define TC_DISCOVER_INTERNAL_H

#include "discover.h"
#include "proxy/nodes/sockets/survey.h"

#define TC_SERVICE_ENDS_MAX 16
#define TC_SERVICES_MAX     1024
#define TC_SERVICE_NONE     UINT32_MAX

/* A process that listens. */
struct tc_service {
    pid_t pid;
    size_t space;                                   /* index of its network namespace in the survey */
    struct tc_socket_end ends[TC_SERVICE_ENDS_MAX]; /* on which it listens, sorted by port; further ones are left out */
    uint32_t end_count;
    char file[256];       /* its executable */
    char arguments[2048]; /* as of tc_process_arguments */
    size_t arguments_len;
    struct tc_program program;
    char command[32]; /* the first argument, if several processes of this executable have it: "start"; else "" */
    uint32_t group;   /* index of the first service of its group */
};

/* Connections from one process to one service. */
struct tc_dial {
    pid_t from;
    uint32_t from_service;   /* index; TC_SERVICE_NONE: it does not listen */
    uint32_t to;             /* index of the service */
    struct tc_socket_end at; /* the service's end of it */
};

/* A replica on another machine, seen by a connection of a service whose protocol is known. */
struct tc_remote {
    uint32_t service; /* index */
    struct tc_socket_end address;
    bool is_guess; /* it dialled: its own port is taken to be the service's */
};

struct tc_services {
    struct tc_service *list;
    size_t count;
    struct tc_dial *dials; /* each pair of process and address once */
    size_t dial_count;
    struct tc_remote *remotes; /* each pair of service and address once */
    size_t remote_count;
    size_t hidden; /* listeners of unknown processes */
};

/* services.c: lists the processes that listen, and the connections between them. TC_EMEMORY. */
int tc_services_read(const struct tc_survey *survey, struct tc_services *services, struct tc_error *err);
void tc_services_free(struct tc_services *services);

/* groups.c: sets `command` and `group` of each service. */
void tc_services_group(struct tc_services *services);

#endif
