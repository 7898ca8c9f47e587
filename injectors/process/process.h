/* Runs the processes of a cluster. A small supervisor process (a subreaper) starts them, and kills all descendants when
 * its socket to turncoat closes, so that no process outlives a run. It does I/O; the core never includes it.
 *
 * Start the supervisor before creating threads. Not thread-safe. */
#ifndef TC_PROCESS_H
#define TC_PROCESS_H

#include "disk.h"
#include "proxy/base/files/files.h"
#include "proxy/base/types.h"

/* A directory or file that the process sees in place of the machine's. */
enum tc_process_mount_kind {
    TC_MOUNT_CHANGES,   /* the machine's directory `at`; what the process writes there goes to `by`/changes */
    TC_MOUNT_SOCKETS,   /* the same, and the Unix sockets that are bound below `at` can be reached, but not replaced */
    TC_MOUNT_SHARED,    /* as the last, but one copy for all processes, which tc_mounts_open has mounted */
    TC_MOUNT_FILE,      /* the file or directory `by` in place of `at`, if there is one */
    TC_MOUNT_WIPED,     /* the directory `by` in place of `at`, from the first wipe on; a missing `at` is made */
    TC_MOUNT_CONTENT,   /* the file `by` is copied to `at` at each start, or mounted there if `at` is read-only */
    TC_MOUNT_DEFAULT,   /* from the first wipe on, a missing file `at` is made with the text `by` */
    TC_MOUNT_BIND,      /* the file or directory `by` at `at`; either is made if it is missing, `by` as a directory */
    TC_MOUNT_READ_ONLY, /* the same, and the process cannot write there */
    TC_MOUNT_MEMORY     /* as TC_MOUNT_BIND, and the directory `by` is emptied before each start */
};
struct tc_process_mount {
    enum tc_process_mount_kind kind;
    const char *at, *by; /* absolute paths. `at` is "" for the root directory, which must then be the first mount */
    const char *from;    /* of a copy: the machine's directory that it shows, "" for all files; NULL: `at` */
};

#define TC_PROCESS_MOUNTS_MAX 128
#define TC_PROCESS_GROUPS_MAX 32

/* What a process has in place of turncoat's user, hostname and environment. {0}: nothing. */
struct tc_process_identity {
    bool has_user;
    uint32_t user, group, groups[TC_PROCESS_GROUPS_MAX], group_count;
    bool has_own_environment; /* it inherits no variable */
    char hostname[65];
};

/* The namespaces in which the shared copies are mounted (mounts.h). */
struct tc_process_files {
    int mount_fd;
    int root_fd; /* turncoat's root directory in that namespace */
    int user_fd; /* the user namespace that owns it; -1: turncoat's own */
};
#define TC_PROCESS_FILES_NONE ((struct tc_process_files){-1, -1, -1})

#define TC_PROCESS_BESIDE_MAX 16
/* Begins the line on a node's standard error that names a command of `beside` that failed. */
#define TC_PROCESS_BESIDE_FAILED "turncoat: the command \""
/* The line on a node's standard error once its health check has succeeded. */
#define TC_PROCESS_HEALTHY "turncoat: the health check has succeeded"

/* A side service is a process of a node's group with its own files, user and environment. {0}: it is the node. */
struct tc_process_side {
    uint16_t number;      /* from 1 to TC_PROCESS_BESIDE_MAX, without gaps, in the order of the starts */
    uint16_t ready_port;  /* what follows it starts once this TCP port is open; 0: once its health check has passed */
    uint16_t needed_port; /* it starts once this TCP port is open, and nothing waits for it; 0: none */
    bool is_optional;     /* its failure does not end the node */
    char name[TC_NAME_MAX];
};

/* What to execute and where. Strings and lists are copied; NULL or zero: as turncoat's own. */
struct tc_process_spec {
    uint16_t node;
    struct tc_process_side side;
    const char *const *argv; /* NULL-terminated; argv[0] is a path, or a name that PATH has */
    /* Further commands in the same process group, with the same namespaces and output: lists like argv, one after the
     * other. One that fails ends the node with its status. */
    const char *const *beside;
    size_t beside_count;
    const char *const *health;   /* like argv: repeated beside the first incarnation until it succeeds; NULL: none */
    uint64_t health_interval_ns; /* the longest wait between two tries */
    struct tc_process_identity identity; /* only with `files` */
    bool has_terminal;                   /* its standard output looks like a terminal (terminal.h) */
    int listen_fd;                       /* bound socket, inherited as fd 3, kept for restarts; -1: none */
    const char *stderr_path;             /* output is appended; "": /dev/null; NULL: a pipe, as standard output */
    const char *data_dir;                /* emptied by a wipe; "": none */
    const char *home; /* without `files`: the directory with all its files, in place of tc_supervisor_set_disk */
    const char *directory;
    const char *stop;                      /* line for the shell that asks it to end; in place of SIGTERM */
    const char *const *environment;        /* NAME=value, added to turncoat's; NULL-terminated */
    const struct tc_process_mount *mounts; /* only with `files` */
    size_t mount_count;
    const struct tc_process_files *files; /* it enters these, and can write only in its mounts; borrowed */
    int net_fd;                           /* only with `files`: its network namespace; -1: turncoat's own; borrowed */
};

struct tc_process_event {
    uint16_t node;
    uint32_t incarnation; /* 1, 2, … */
    bool up;              /* true: started; false: exited */
    bool is_asked;        /* unless up: the supervisor was told to end this very process */
    int status;           /* exit code, or minus the signal */
    int pid;              /* if up */
    int stdout_fd;        /* if up: read end of its standard output, non-blocking, owned by the caller; else -1 */
    int stderr_fd;        /* the same of its standard error, if the spec has no stderr_path; else -1 */
    /* If it is not 0, the event is only the outcome of that action. `status` is then an errno or 0, and the descriptors
     * are those of a side service that was started. */
    enum tc_verb side_verb;
    bool is_effective;
    struct tc_disk_effect disk; /* if its verb is not 0, the event is only the outcome of that action */
};

struct tc_supervisor;

/* For a scheduler under which turncoat and its supervisors run. */
struct tc_supervisor_observer {
    void (*starting)(uint16_t node);   /* in the supervisor: its next child is this node's */
    void (*scratch)(const char *path); /* a directory that is to be removed at the end has been made */
    void (*environment)(void);         /* gives the calling process the nodes' environment */
    void (*entering)(uint16_t side);   /* the calling process becomes this side service of its node */
    void (*restarting)(uint16_t node); /* as `starting`, for a side service of a node that runs */
};

/* Applies to the supervisors that are started later. The observer is borrowed. */
void tc_supervisor_observe(const struct tc_supervisor_observer *observer);

/* For a forked child that is no node: takes the nodes' environment from the observer, if there is one. */
void tc_process_take_environment(void);

/* Tells the observer, if there is one, that the calling process becomes this side service. */
void tc_process_report_side(uint16_t side);

/* Tells the observer that the caller's next child is a side service of this running node. False: there is none. */
bool tc_process_report_restart(uint16_t node);

/* Tells the observer, if there is one, of such a directory. */
void tc_process_report_scratch(const char *path);

/* Forks the supervisor. TC_EIO, TC_EMEMORY. */
int tc_supervisor_start(struct tc_supervisor **out, struct tc_error *err);

/* Kills every process, stops the supervisor and waits for it. Safe on NULL. Returns the processor time in nanoseconds
 * that all its processes used. */
uint64_t tc_supervisor_stop(struct tc_supervisor *supervisor);

/* Registers and starts a process; an `up` event follows. The spec's strings are copied. TC_EIO if the request cannot be
 * sent; a program that cannot be executed causes an `up` event and then an exit with status 127. A side service is only
 * registered, and starts with each later start of its node. */
int tc_supervisor_spawn(struct tc_supervisor *supervisor, const struct tc_process_spec *spec, struct tc_error *err);

/* Lets the next tc_supervisor_spawn of this node only register it. TC_RESTART or another spawn then starts it. */
void tc_supervisor_defer(struct tc_supervisor *supervisor, uint16_t node);

/* Sets a temporary directory of the run. The supervisor removes it with its contents once every process has exited,
 * even if turncoat was killed. One per supervisor. TC_EUSAGE: the path is too long; TC_EIO. */
int tc_supervisor_scratch(struct tc_supervisor *supervisor, const char *path, struct tc_error *err);

/* TC_PAUSE, TC_RESUME (SIGSTOP, SIGCONT), TC_STOP (SIGTERM), TC_KILL (SIGKILL), TC_RESTART (kill if running, start
 * again), TC_WIPE (kill, empty its data_dir; TC_RESTART starts it again). TC_BACK_UP, TC_RESTORE, and TC_WIPE without a
 * data_dir are those of tc_disk_act, and an event tells their outcome. TC_ENOT_FOUND if the node was never spawned.
 * TC_UPGRADE is TC_STOP, but the exit is reported only once each process of the group has ended by itself. */
int tc_supervisor_act(struct tc_supervisor *supervisor, uint16_t node, enum tc_verb verb, struct tc_error *err);

/* A verb with TC_ON_SIDE. `side` counts from 1: the node's side services, then its further commands. An event tells the
 * outcome. TC_EIO. */
int tc_supervisor_act_on_side(struct tc_supervisor *supervisor, uint16_t node, uint16_t side, enum tc_verb verb,
                              struct tc_error *err);

/* Names the node's files, before it is spawned. They are copied; later calls for the node are ignored. TC_EMEMORY,
 * TC_EIO. */
int tc_supervisor_set_disk(struct tc_supervisor *supervisor, uint16_t node, const struct tc_disk *disk,
                           struct tc_error *err);

/* Kills the node and damages one of its files. An event tells the outcome. TC_EIO. */
int tc_supervisor_damage(struct tc_supervisor *supervisor, uint16_t node, const struct tc_disk_damage *damage,
                         struct tc_error *err);

/* The pid, and so the process group, that tc_supervisor_next last reported of this node. 0: none yet. */
int tc_supervisor_pid(const struct tc_supervisor *supervisor, uint16_t node);

/* True if TC_WIPE was ordered for this node, and no earlier backup was restored since. */
bool tc_supervisor_is_wiped(const struct tc_supervisor *supervisor, uint16_t node);

/* Readable (poll, epoll) when tc_supervisor_next has an event. */
int tc_supervisor_fd(const struct tc_supervisor *supervisor);

/* The next event: 1, 0 if there is none, TC_EIO if the supervisor exited. Does not block. */
int tc_supervisor_next(struct tc_supervisor *supervisor, struct tc_process_event *event);

#endif
