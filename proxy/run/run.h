/* One run, from a scenario to a verdict and a report: connects cluster, attack, engine, oracles, metrics and recorder,
 * in the live world, the simulation, or over a capture. */
#ifndef TC_RUN_H
#define TC_RUN_H

#include "lua/host/config/scenario.h"
#include "oracles/facts/flood.h"
#include "proxy/base/error.h"
#include "proxy/base/worlds.h"
#include "proxy/run/session/decisions.h"

/* `turncoat check` and `turncoat watch`: a capture is judged, nothing is attacked. */
struct tc_check {
    const char *capture;        /* capture file; NULL: packets of `interface`, as they pass */
    const char *interface;      /* NULL: read `capture` */
    const char *observations;   /* observations.jsonl of the captured run; NULL: none */
    bool traitors_known;        /* --traitors was given, possibly as "none" */
    struct tc_nodeset traitors; /* the replicas of --traitors, which are assumed faulty */
    uint64_t duration_ns;       /* of `interface`: end after this time; TC_NEVER_NS: when interrupted */
};

struct tc_monitor;
struct tc_run_outcome;

struct tc_run_request {
    const struct tc_world *world; /* a row of tc_worlds */
    const struct tc_check *check; /* for the capture world, which uses only the cluster of the scenario */
    const struct tc_scenario *scenario;
    const char *lua_dir, *program, *out_dir;
    const char *command;     /* the command line as typed */
    const char *named;       /* the scenario as given on the command line, for the line that repeats the run */
    const char *junit_path;  /* file to which the run is added in JUnit format; NULL: none */
    uint64_t junit_earlier;  /* number of runs that junit_path contains already */
    const char *bug;         /* seeded bug of the replicas; "": none */
    const char *repeat_with; /* options other than the seed that a repetition needs, e.g. "--bug X"; "": none */
    uint64_t seed;
    /* For a world that has_machines, as in struct tc_virtual. poll_ns 0: as the protocol's driver says. */
    int64_t date_s;
    uint64_t poll_ns;
    const char *variables; /* as tc_warp_config.variables */
    bool is_repetition;    /* `turncoat replay`, also if it runs the scenario's attack in place of `replay` */
    bool ed25519;          /* Ed25519 signatures also in a world that has the keyed hash */
    bool intercept;        /* the replicas run already, and dial each other */
    bool starts_adapter;   /* also where no replica is started or reached */
    bool capture, verify_all, quiet, verbose, color;
    bool terminal;             /* standard output is a terminal: show a progress line */
    bool judge;                /* false: decode and count only (proxy --observe messages) */
    bool has_claims;           /* as tc_session_config.has_claims */
    bool pass_through;         /* forward bytes only, without decoding or judging (proxy --observe none) */
    bool interrupt_ends;       /* an interrupt is the normal end of this run (proxy without --duration) */
    bool silent;               /* print nothing */
    bool captures_plaintext;   /* also of the encrypted links of a cluster that runs already */
    bool drop_logs;            /* if the run passes, delete observations.jsonl and trace.pcap */
    bool tests_protection;     /* write protection.json */
    bool is_unrendered;        /* make no plots, page and junit.xml */
    bool is_lean;              /* the run leaves no file, and takes the same course as one that does */
    uint64_t start_timeout_ns; /* time limit for the cluster's first decision; 0: the default */
    /* Receives the verdict as data; NULL: not needed. In shared memory, since a world may run in another process, and
     * zeroed by the caller. */
    struct tc_run_outcome *outcome;
    const char *metrics, *on_finding; /* as for tc_monitor_open */
    struct tc_monitor *monitor;       /* tc_run opens it for these */
    const char *dir;                  /* run directory; NULL: OUT/NAME/TIME-SEED */
    const char *repeat; /* command line that repeats the run; NULL: built from `named`, `repeat_with` and `seed` */
    const char *notes[4], *repeats[3]; /* additional notes and command lines for the report; NULL ends each list */
    /* Replace the scenario's attack by a strategy of a hunt (simulation only) or by recorded decisions; or NULL. */
    const struct tc_adversary_class *strategy;
    const struct tc_tape *replay;
    const struct tc_decisions_end *lengths; /* by how much the phases of `replay` were lengthened; NULL: not at all */
    const bool *left_out;                   /* decisions of `replay` to skip, as for tc_replay_begin */
    /* Header for decisions.jsonl. The caller sets scenario (as given on the command line), options and, for a hunt,
     * index, limits and decisions_max; tc_run fills in the rest. NULL: decisions.jsonl is only a log and cannot be
     * replayed. */
    const struct tc_decisions_header *header;
    /* Not 0: the run may end although its attack asks to begin again, and does so after this real time. */
    uint64_t attacks_real_ns;
    const char *until;         /* causes, one on each line: the run ends once it has shown them all; or NULL */
    uint64_t prolonged_max_ns; /* not 0: the time of the run from which c:prolong has no effect */
    /* Called with `job`, perhaps in a fork, when the run may take so much more real time, because of a flood or because
     * its attack begins again; or NULL. */
    void (*extend)(void *job, uint64_t added_ns);
    void *job;
    /* Set by tc_run for the further runs of usage.h: this one omits the flood; what that run measured, or NULL. */
    bool is_control;
    const struct tc_flood_levels *control;
    /* Only within tc_run: whether the run may start again, and the actions that its earlier starts were not prepared
     * for. */
    bool may_start_again;
    uint64_t known_actions;
};

struct tc_run_result {
    int exit_code;               /* exit code of `turncoat run` */
    uint64_t effective;          /* number of faults that took effect */
    char dir[512];               /* run directory */
    struct tc_decisions_end end; /* simulation with a header: the last line of decisions.jsonl */
    uint32_t replay_wanted;      /* of `replay`: decisions to repeat */
    uint32_t replay_matched;     /* of these, decisions with a moment that occurred in this run */
    /* Only within tc_run: */
    struct tc_flood_levels flood;
    uint64_t unprepared; /* there is no verdict, because the run must start again with these actions; 0: none */
    uint64_t control_ns; /* there is no verdict before a control run with an attack of this length; 0: none is needed */
};

/* Runs the request and prints progress and verdict to standard output. Returns 0 if there is a verdict of any kind: see
 * result->exit_code. A negative code means that the run could not begin, and err contains the reason: TC_EUSAGE,
 * TC_EUNREACHABLE, TC_EKEY, TC_ESCRIPT, TC_EIO … */
int tc_run(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

/* The command line that repeats the run, quoted for a shell. */
void tc_run_repeat(const struct tc_run_request *request, char *line, size_t size);

/* False if the request replays a recording in another world than its own, or in one that does not repeat. */
bool tc_run_is_in_recorded_world(const struct tc_run_request *request);

/* Hash of the scenario's file and its attack's file, as decisions files contain it. TC_EIO, TC_ENOT_FOUND. */
int tc_run_content(const struct tc_scenario *scenario, const char *lua_dir, uint64_t *hash, struct tc_error *err);

/* tc_run for a scenario with a sweep: simulates each point and prints the messages and bytes of one decision. Exit code
 * 1 if a count differs from the protocol's formula. TC_EUSAGE: a world with processes; others as tc_cost_measure. */
int tc_run_sweep(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

/* Brings OUT/index.html, the page of all runs, up to date; tc_run does this itself unless the request names a
 * directory. An error is printed: no verdict depends on this page. */
void tc_run_index(const char *out_dir);

/* Prints for each link the address that the dialler must use and where turncoat forwards to. Starts nothing. */
int tc_run_dry(const struct tc_run_request *request, struct tc_error *err);

#endif
