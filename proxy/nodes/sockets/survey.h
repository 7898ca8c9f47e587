/* The sockets of all processes of this machine, in all network namespaces, and the connections between them. Containers
 * have namespaces of their own. */
#ifndef TC_SURVEY_H
#define TC_SURVEY_H

#include "processes.h"
#include "sockets.h"

#define TC_NETSPACES_MAX 1024

struct tc_survey_space {
    uint64_t id;               /* as in struct tc_process */
    struct tc_netspace *space; /* NULL: it may not be entered */
    struct tc_sockets sockets; /* connections are sorted by their local, then their remote end */
};

/* Start with {0}. Pointers into it are valid until the next update. */
struct tc_survey {
    struct tc_processes processes;
    struct tc_survey_space *spaces; /* the first is the caller's own */
    size_t space_count;
    size_t closed;    /* namespaces that may not be entered */
    bool is_confined; /* set by the caller: only its own namespace is read */
};

/* Reads everything anew: of all processes, or only of those in `only` if it is not NULL. Namespaces stay open, so that
 * only new ones need a forked child. Errors as those of tc_processes_read and tc_sockets_read; namespaces for which the
 * rights are missing are counted instead. */
int tc_survey_update(struct tc_survey *survey, const pid_t *only, size_t only_count, struct tc_error *err);
void tc_survey_free(struct tc_survey *survey);

/* The process that uses a socket. Of several that share it, the one with the most connections; then the youngest, since
 * parents pass sockets to children. NULL: unknown. */
const struct tc_process *tc_survey_owner(const struct tc_survey *survey, uint32_t inode);

/* The same connection seen from its other end, if that is on this machine; else NULL. `at` is the namespace of the
 * connection, and receives that of the result. */
const struct tc_socket *tc_survey_other_end(const struct tc_survey *survey, const struct tc_socket *connection,
                                            size_t *at);

/* The listener that a connection from here to this address reaches, and its namespace in *at; NULL: none on this
 * machine. Addresses of the loopback are the caller's own; others may be those of a container. */
const struct tc_socket *tc_survey_listener(const struct tc_survey *survey, const struct tc_socket_end *address,
                                           size_t *at);

/* True if the address is the caller's, or that of another namespace that is open. */
bool tc_survey_is_here(const struct tc_survey *survey, const struct tc_socket_end *address);

/* The index of a process's namespace; space_count: it is not open. */
size_t tc_survey_space_of(const struct tc_survey *survey, const struct tc_process *process);

#endif
