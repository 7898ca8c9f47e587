/* The replicas of a cluster that turncoat did not start. Each gets a relay (proxy/relay/README.md), through which
 * turncoat reads its files and its log, and watches, pauses and kills its process. There is one such cluster at a time.
 *
 *   running.c   opens and closes the cluster, and answers questions about it
 *   jobs.c      does in threads what blocks: it starts relays, and calls the engines
 *   watch.c     follows each replica during a run, and acts on it
 *   exit.c      judges why a replica's process has ended
 *   files.c     reads a replica's files, and sends commands to its relay
 *   log.c       follows a replica's log, which reader.c splits into lines */
#ifndef TC_RUNNING_H
#define TC_RUNNING_H

#include "contact.h"
#include "lua/host/config/scenario.h"

enum tc_output_event {
    TC_OUTPUT_BEGIN, /* of the log, or of that of a new container */
    TC_OUTPUT_TEXT,
    TC_OUTPUT_PAUSE, /* no more text can be read for now */
    TC_OUTPUT_GAP    /* the log's file was truncated */
};

/* What happens during a run. These are only called from the loop, and never from a function of this header. */
struct tc_running_sink {
    void *self;
    /* The replica has a new process. With `is_new_relay`, that may have run for a moment without a relay. */
    void (*found)(void *self, uint16_t node, bool is_new_relay);
    void (*exited)(void *self, uint16_t node, struct tc_exit_facts facts); /* the sink corrects `is_set_up` */
    void (*output)(void *self, uint16_t node, enum tc_output_event event, struct tc_slice text); /* borrowed */
    void (*unobserved)(void *self, uint16_t node, const char *why); /* no more of its log will come */
    void (*failed)(void *self, uint16_t node, enum tc_verb verb, const char *why);
    void (*detached)(void *self, uint16_t node);              /* its contact is about to be freed */
    void (*lost)(void *self, uint16_t node, const char *why); /* its relay has ended, but not with the replica */
    void (*frame)(void *self, uint16_t node, const struct tc_mux_frame *frame); /* about connections and datagrams */
};

/* Starts a relay for each replica that can be found. Does nothing if that was done. `spec` is borrowed until the close.
 * A replica that is out of reach is no error here: tc_running_missing tells. TC_EMEMORY. */
int tc_running_open(const struct tc_cluster_spec *spec, struct tc_error *err);
bool tc_running_is_open(void);

/* Starts again what turncoat has killed, as far as it knows how, and ends the relays, which restore the network and
 * resume paused replicas. Safe if it is not open. The functions below then answer as for replicas without a relay. */
void tc_running_close(void);

/* Searches once more for the replicas without a process. Call it before tc_running_watch. */
void tc_running_retry(void);

/* TC_EUSAGE with file and line: two replicas have the same process, or a host has the address of another replica. */
int tc_running_check_locations(struct tc_error *err);

/* Why the replica has no process; NULL: it has one. */
const struct tc_error *tc_running_missing(uint16_t node);

struct tc_contact *tc_running_contact(uint16_t node);                 /* NULL: it has no relay now */
pid_t tc_running_pid(uint16_t node);                                  /* on this machine; 0: it has no process here */
bool tc_running_inspect(uint16_t node, struct tc_inspected *process); /* false: it has no process */

/* The address at which a replica with a remote relay listened when the cluster was opened. False: it is none such. */
bool tc_running_address(uint16_t node, struct tc_socket_end *address);

/* True if the replica's own process is known, and not that of a proxy before it. */
bool tc_running_sees_exit(uint16_t node);

/* True if only the replica and its helpers use its addresses, as in a container. */
bool tc_running_has_own_network(uint16_t node);

/* Why this cannot be done to the replica's process; NULL: it can. Static. */
const char *tc_running_obstacle(uint16_t node, enum tc_verb verb);

/* ---- watch.c ---- */

/* Follows the replicas in this loop, until the close. TC_EIO; TC_EUSAGE: a log cannot be followed. */
int tc_running_watch(struct tc_loop *loop, const struct tc_running_sink *sink, struct tc_error *err);

/* Orders TC_PAUSE, TC_RESUME, TC_STOP, TC_KILL or TC_RESTART. The sink hears of the exit, or of a later failure.
 * TC_ENOT_FOUND: the replica has no process; TC_EUNSUPPORTED with the obstacle. */
int tc_running_act(uint16_t node, enum tc_verb verb, struct tc_error *err);

/* Call it once the run has ended. True while an exit or a loss is not yet reported, or a log is in doubt. */
bool tc_running_is_busy(void);

/* Ends the reports to the sink, resumes what turncoat has paused, and orders the start of what it has stopped or
 * killed. It blocks for at most 30 s. Safe if nothing is watched, and a second time. */
void tc_running_revive(void);

/* After that, and until the close: serves the relays once without blocking, and gives new containers theirs. */
void tc_running_turn(void);

/* ---- log.c ---- */

/* True if the replica's log is a command or `podman logs`, and that has printed nothing for a second. */
bool tc_running_is_command_silent(uint16_t node);

/* ---- files.c ---- */

/* The path by which turncoat opens a file of the replica. `named` is what the cluster file says, and `path` the file's
 * path as it follows from that. If `named` lies among the replica's own files, the result names a copy in memory, or is
 * "" if there is no such file. During a run only earlier copies are found. It is valid until the close. */
const char *tc_running_map(uint16_t node, const char *named, const char *path);

/* True if the replica's log comes through `output` of the sink, and is no file of this machine. */
bool tc_running_has_output(uint16_t node);

#endif
