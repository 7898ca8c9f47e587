/* The driver of a protocol: what a run needs for nodes that are processes. It parses their output, queries them, starts
 * them and reads their files. The classes that do I/O are only named here (proxy/nodes/driver/ defines them), so that
 * the core can hold a driver but cannot call them. */
#ifndef TC_PROTOCOL_DRIVER_H
#define TC_PROTOCOL_DRIVER_H

#include "identity.h"
#include "protocol.h"
#include "rpc.h"
#include "settings.h"

/* Positive results of a log parser: the line belongs to the program, but has no observation. */
enum tc_line_silence {
    TC_LINE_KNOWN = 1, /* a line about something else */
    TC_LINE_FETCHED,   /* the node restarted or fetched decisions: its log may lack executions */
    TC_LINE_NO_VALUE   /* the node decided, but the line does not contain the value */
};

/* Parses one line of a node's output into `arena`. 0: `out` is its observation; positive: enum tc_line_silence;
 * TC_EUNSUPPORTED: not a line of this program; other errors, with the reason in `err`: the line is broken. On entry
 * `out` is zeroed, except for the `node` that printed the line and the `incarnation` of its process. */
typedef int tc_parse_line_fn(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                             struct tc_observation *out, struct tc_error *err);

/* A line with which a program announces a planned stop. */
struct tc_stop_line {
    const char *pattern; /* as `log` of `planned_stop` in a cluster file */
    bool needs_upgrade;  /* it counts only for a replica that has a second program */
};

/* A line with which a program announces that it waits before it starts. */
struct tc_wait_line {
    const char *text;   /* a part of the line; NULL: the program has none */
    const char *reason; /* a clause that says why it waits, and what to do; shorter than 200 bytes */
};

struct tc_driver {
    tc_parse_line_fn *parse_line; /* NULL: the nodes' output is not parsed */
    /* The next observation of the line that was parsed last. False: there is none. NULL: a line has one at most. */
    bool (*next_of_line)(const struct tc_protocol *protocol, struct tc_observation *out);
    const struct tc_launcher_class *launcher; /* NULL: the nodes are `turncoat replica` */
    const struct tc_homes_class *homes;       /* NULL: the nodes have no home directories */
    const struct tc_rpc_class *rpc;           /* NULL: nodes have no RPC */
    const struct tc_load_class *load; /* sends requests to that RPC (transactions.h); NULL: there is no built-in load */
    const struct tc_identity_class *identities; /* NULL: links are not encrypted */
    const struct tc_settings_class *settings;   /* NULL: the nodes' configuration is not read */
    const struct tc_stop_line *stop_lines;      /* up to one without a pattern; NULL: none */
    struct tc_wait_line wait_line;
    const char *resign_line; /* a part of the line with which a node gives up joining for good; NULL: none */
    bool prints_complaints;  /* its lines report rejected signatures */
    /* In virtual time, a node that only polls is woken at most so often in a view's timeout; 0: as any program. For
     * programs of which it is known that they count no ticks. */
    uint32_t polls_per_timeout;
    /* For slow nodes: the phases that replace those of a scenario written for another protocol. 0: it keeps its own. */
    uint64_t phase_ns[TC_RUN_PHASE_COUNT];
};

#endif
