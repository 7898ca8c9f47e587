/* The packets between turncoat and the supervisor: one packet for each command and event. Private to this folder. */
#ifndef TC_PROCESS_WIRE_H
#define TC_PROCESS_WIRE_H

#include "process.h"

#define TC_PROCESS_PACKET_MAX      (288 * 1024) /* a command with all its strings */
#define TC_PROCESS_ARGS_MAX        2048         /* of all commands of a node */
#define TC_PROCESS_ENVIRONMENT_MAX 1024

enum tc_process_op { TC_PROCESS_SPAWN, TC_PROCESS_ACT, TC_PROCESS_SCRATCH, TC_PROCESS_DISK, TC_PROCESS_ECHO };

/* Descriptors that may be attached to a SPAWN, in this order: the listening socket, the network namespace, and the
 * three of a tc_process_files. */
#define TC_PROCESS_DESCRIPTORS_MAX 5

/* A command. SPAWN: `strings` holds stderr_path, data_dir, directory, stop, the arguments of each command and of the
 * health check, the environment, and for each mount its kind (one digit) with `at`, then `by` and `from`; each
 * NUL-terminated. SCRATCH: the path. DISK: a struct tc_disk. */
struct tc_process_command {
    enum tc_process_op op;
    enum tc_verb verb;
    uint16_t node;
    struct tc_process_side side;
    uint16_t target; /* ACT with a verb of TC_ON_SIDE: the number of the side service */
    uint16_t argument_count, environment_count, mount_count;
    uint16_t beside_count,
        lengths[1 + TC_PROCESS_BESIDE_MAX]; /* arguments of each command; argument_count is their sum */
    uint16_t health_count;                  /* arguments */
    uint64_t health_interval_ns;
    struct tc_process_identity identity;
    struct tc_disk_damage damage;
    bool has_terminal;
    uint16_t attached; /* bit i: descriptor i is attached */
    uint32_t string_bytes;
    char strings[];
};

/* An event; if `up`, the read ends of standard output and perhaps of standard error are attached. */
struct tc_process_report {
    uint16_t node;
    bool is_echo; /* no event: it answers ECHO, and only makes the socket readable */
    bool up, is_asked;
    uint32_t incarnation;
    int status;
    int pid;
    enum tc_verb side_verb;
    bool is_effective;
    struct tc_disk_effect disk;
    bool is_wiped; /* with `disk`: as in struct tc_disk_state */
};

/* Runs the supervisor in its own process; never returns. */
_Noreturn void tc_process_supervise(int control_fd);

#endif
