/* Containers: which process is the first of one, and in which one a process runs. */
#ifndef TC_CONTAINER_H
#define TC_CONTAINER_H

#include "proxy/base/error.h"

#include <sys/types.h>

#define TC_CONTAINER_ID_SIZE 65

/* The first process of a container. Asks docker, podman and nerdctl, whichever is installed; else looks for the name
 * (or the beginning of an id) in the names of control groups. TC_ENOT_FOUND: no such container runs; TC_EUSAGE: no name
 * that a container can have. */
int tc_container_find(const char *name, pid_t *pid, struct tc_error *err);

/* The id of the container in which a process runs, from the name of its control group. False: it runs in none that can
 * be recognised. */
bool tc_container_of(pid_t pid, char id[static TC_CONTAINER_ID_SIZE]);

#endif
