/* Virtual time for unmodified programs (see warp.c). A function of turncoat, the *host*, runs in a process of its own,
 * and all that it starts runs under a scheduler: one thread at a time, with clocks, random bytes, ports and process ids
 * that follow from a seed. The host's own work takes no virtual time and draws nothing from what the others draw, so
 * what it prints or writes cannot change a run. */
#ifndef TC_WARP_H
#define TC_WARP_H

#include "proxy/base/machine.h"
#include "proxy/base/virtual.h"

/* Spares a part of what losses of power would take, to find out which part a finding needs. Up to that moment the run
 * is the same as without it. */
struct tc_warp_trial {
    uint64_t since_ns; /* time of the run from which it applies */
    const char *file;  /* only files whose paths end in this text lose changes; NULL: none does */
};

struct tc_warp_config {
    uint64_t seed;
    int64_t date_s; /* as in struct tc_virtual */
    /* The host. It has a copy of the caller's memory, and loopback as its only network. Its return ends every process
     * that is left. */
    int (*host)(void *self, struct tc_error *err);
    void *self;
    void *result; /* `result_size` bytes that are copied from the host's memory to the caller's at the end */
    size_t result_size;
    /* NULL, or `variables` of a recording. Even the number and the length of variables change the schedule of a Go
     * program, so nodes then get only these: with today's value, or a stand-in of the same length if there is none. */
    const char *variables;
};

/* For all later runs of this process. The trial is borrowed; NULL: nothing is spared. */
void tc_warp_set_trial(const struct tc_warp_trial *trial);

/* Runs the host and returns its result and error. The caller must have one thread. SIGINT, SIGTERM and SIGHUP are
 * passed on to the host, and the caller's death ends all. TC_EPERMISSION with the reason: another processor than
 * x86-64 or arm64, no namespaces, seccomp or ptrace; TC_EINTERRUPTED: such a signal ended the host; TC_ELIMIT: too many
 * threads, timers or descriptors; TC_EINTERNAL: the host or the scheduler crashed; TC_EIO, TC_EMEMORY. */
int tc_warp_run(const struct tc_warp_config *config, struct tc_error *err);

/* ---- for the host, and its forks until they execute a program ---- */

/* The record so far; it changes between the host's turns. NULL outside of a host. */
const struct tc_virtual *tc_warp_record(void);

/* Changes the record's poll_ns from 1 ms. */
void tc_warp_set_poll(uint64_t poll_ns);

/* From now on the record lists no programs and files. */
void tc_warp_omit_files(void);

/* Adds a file to the record, as if a node had read or executed it. Nothing if there is no such file. */
void tc_warp_record_file(const char *path, bool is_program);

/* The calling thread's next child process, with its descendants, belongs to this node. The caller takes on
 * the nodes' environment. */
void tc_warp_start_node(uint16_t node);

/* As tc_warp_start_node, for a side service of a node that keeps running. */
void tc_warp_restart_side(uint16_t node);

/* The calling process, which has not executed a program yet, becomes this side service of its node. */
void tc_warp_enter_side(uint16_t side);

/* Gives the calling process the nodes' environment, which in a replay has the recording's shape. Else it does nothing.
 */
void tc_warp_take_environment(void);

/* Names a directory that is removed with its contents at the end, however the run ends. A later call replaces it. */
void tc_warp_set_scratch(const char *path);

/* A number, never 0, that changes when a TCP socket begins or ceases to listen, or a UDP socket is bound, connected or
 * closed, in any namespace. It may also change without that. */
uint64_t tc_warp_read_ports_version(void);

/* The record is complete: nothing is added from now on. */
void tc_warp_end_record(void);

/* The nodes that are started from now on can lose unsynced data. That costs real time, and changes nothing else. */
void tc_warp_track_disks(void);

/* A list of what the replicas have written that no loss of power takes; "": nothing. Not escaped. */
const char *tc_warp_describe_untracked(void);

/* Whether a replica has written in a way that a loss of power cannot follow at all. */
bool tc_warp_has_blind_writes(void);

extern const struct tc_machines tc_warp_machines;

/* ---- for tests ---- */

/* The name of the i-th system call in the table; NULL past its end. */
const char *tc_warp_call_name(size_t i);

#endif
