/* The processes of a cluster that turncoat did not start. */
#ifndef TC_RUN_PROCESSES_H
#define TC_RUN_PROCESSES_H

#include "injectors/process/adopted.h"
#include "nodes.h"
#include "proxy/nodes/sockets/survey.h"

struct tc_run_process {
    pid_t pid;         /* 0: not known */
    uint64_t started;  /* as of tc_process_started: a later process may have the same pid */
    uint16_t port;     /* on which it listens for its peers */
    uint32_t listener; /* inode of that socket; 0: not known */
    struct tc_process_user user;
};

/* ---- locate.c ---- */

/* Finds the process of a replica. Any thread may call it. TC_ENOT_FOUND: none listens on its address, or it has just
 * ended; TC_EPERMISSION, TC_EUNSUPPORTED: it is not accessible; the error names the remedy. */
int tc_run_locate(const struct tc_run_nodes *nodes, const struct tc_survey *survey, uint16_t node,
                  struct tc_run_process *process, struct tc_error *err);

/* ---- processes.c ---- */

/* Finds them, and reads their settings. Call it before threads start. TC_EIO, TC_EMEMORY, TC_EUSAGE. */
int tc_run_processes_open(struct tc_run_nodes *nodes, struct tc_error *err);
/* Call it once the session has begun. TC_EUNSUPPORTED, TC_EPERMISSION: the attack acts on processes in a way that is
 * not possible here; the error names the replica and the remedy. */
int tc_run_processes_check(struct tc_run_nodes *nodes, struct tc_error *err);
/* The error with which the process of this replica was not found. */
int tc_run_process_missing(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err);
/* NULL: turncoat started the processes, or the world has none. */
struct tc_adopted *tc_run_adopted(const struct tc_run_nodes *nodes);
void tc_run_processes_close(struct tc_run_nodes *nodes); /* resumes those that are paused; safe if it was not opened */

/* The process of a replica as last found. */
const struct tc_run_process *tc_run_process(const struct tc_run_nodes *nodes, uint16_t node);

/* The replica has this process from now on: it was started after the run began, or again. */
void tc_run_process_found(struct tc_run_nodes *nodes, uint16_t node, const struct tc_run_process *process);

/* ---- restart.c ---- */

/* Lets attacks restart the replicas where the cluster file says how: on this machine, in the user's own directories. */
void tc_run_start_again(struct tc_run_nodes *nodes, struct tc_adopted *adopted);

#endif
