/* Shared by the files of this folder. */
#ifndef TC_RUN_INTERNAL_H
#define TC_RUN_INTERNAL_H

#include "oracles/protection/protection.h"
#include "proxy/base/shell.h"
#include "proxy/nodes/diagnose/checks.h"
#include "repeated_attack.h"
#include "reports/page/report.h"
#include "reports/record/labels.h"
#include "run.h"
#include "world.h"

/* The attack, besides the session's script or strategy, and its records in decisions.jsonl: attack.c. */
struct tc_run_attack {
    struct tc_script *previous; /* script that SIGHUP replaced */
    char digest[24];            /* SHA-256 prefix of the script's file at the start of the run */
    char reloads[512];          /* versions of the script, with the time of each reload; "": never reloaded */
    bool is_brief;              /* as in struct tc_script_info, also of a replay */
    uint64_t pace_ns;           /* likewise */
    struct tc_replay *replay;
    struct tc_resign *resign; /* only for a replay in the live world: resign.c */
    struct tc_tape tape;      /* simulation with a header: every decision of the attack */
    uint32_t tape_next;       /* first item of `tape` that is not yet written to decisions.jsonl */
    struct tc_decisions_end end;
    uint32_t preparations; /* the traits of the actions for which the run is prepared */
    bool is_unfit; /* it was refused, because the world, the protocol file or the cluster file lacks what it needs */
};

/* Progress on the terminal: show.c. */
struct tc_run_display {
    uint64_t phase_begin_ns, decisions_at_phase; /* of checks.phase */
    uint64_t shown_real_ns;                      /* when the progress line was last written, if the world has real_ns */
    uint32_t traitors_shown;                     /* how many were printed last */
    char last_note[512];                         /* last note of the attack, printed at the end */
};

/* What the replicas use: usage.c. */
struct tc_run_usage {
    struct tc_usage *series; /* NULL: the run takes no samples */
    struct tc_sampler *sampler;
    struct tc_flood_samples samples;
    uint64_t due_ns; /* of the next sample */
};

struct tc_run {
    const struct tc_run_request *request;
    const struct tc_scenario *scenario;
    struct tc_session session;
    struct tc_run_attack attack;
    struct tc_run_nodes nodes;
    struct tc_run_checks checks;
    struct tc_run_display display;
    struct tc_run_usage usage;
    struct tc_run_again again;
    struct tc_recorder *recorder;
    struct tc_protection *protection; /* NULL: it was not requested, or memory ran out */
    struct tc_suspects *suspects;     /* both NULL in a run without files */
    struct tc_labels *labels;
    char dir[512];
    uint64_t added_ns[TC_RUN_PHASE_COUNT];   /* by how much each phase was lengthened: length.c */
    uint64_t prolonged_ns;                   /* the part of the attack's that its script asked for */
    uint64_t max_wait_ns;                    /* the limit of the rest; 0 until it is needed */
    bool ends_early;                         /* no phase follows the present one */
    bool skips_after;                        /* so the attack was the last one */
    const char *until_shown;                 /* the causes at which the run was cut; borrowed; NULL: it was not */
    bool is_upgrade_broken;                  /* the second program does not start on fresh files either */
    uint64_t planned_ns;                     /* tc_loop_clock_ns when the plan for a running cluster was made */
    bool is_restored;                        /* a running cluster is as it was */
    char restoration[512];                   /* says so, or what differs; "": the run has intercepted nothing */
    uint64_t proof_ns;                       /* that this took, which is not part of the run */
    const struct tc_run_world *world;        /* the functions of request->world */
    const struct tc_virtual *virtual_record; /* NULL: the world has none */
    void *world_state;                       /* belongs to them */
};

static inline bool tc_run_is_quiet(const struct tc_run *run)
{
    return run->request->quiet || run->request->silent;
}

static inline bool tc_run_has_flood(const struct tc_run *run)
{
    return run->usage.series && run->usage.series->flood_begin_ns != TC_NEVER_NS;
}

/* ---- run.c ---- */

/* Sets all fields but `world` for a run that has not begun. `request` is borrowed until the run is closed. */
void tc_run_init(struct tc_run *run, const struct tc_run_request *request);

/* tc_run in this process, with these functions, and without the page of all runs. */
int tc_run_here(const struct tc_run_request *request, const struct tc_run_world *world, struct tc_run_result *result,
                struct tc_error *err);

/* tc_run_here in the request's world, which may contain it in another process. The run starts again if its attack uses
 * an action for which it was not prepared. */
int tc_run_once(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

/* Finds protocol and driver, opens the session, resolves the paths of logs and reads the nodes' configuration files.
 * TC_EUSAGE, TC_EMEMORY. */
int tc_run_protocol(struct tc_run *run, struct tc_error *err);

/* ---- attack.c: the attack of a run, and its records in decisions.jsonl ---- */

/* The session's hook `handler`: installs the request's replay as the attack, and writes the first line of
 * decisions.jsonl if the request has a header. TC_EKEY: the attack signs, but no secret key is available. */
int tc_run_attack_open(void *run, struct tc_session *session, struct tc_error *err);
void tc_run_attack_close(struct tc_run *run);
/* Reloads the script on SIGHUP (tc_live_config.reload); the old one stays if the new one does not load. */
int tc_run_reload(void *run, const struct tc_handler **handler, struct tc_error *err);
/* Wraps the replay's handler. TC_EMEMORY. */
int tc_run_resign_open(struct tc_run *run, struct tc_error *err);
void tc_run_resign_close(struct tc_run *run);
/* "": no attack. */
const char *tc_run_attack_name(const struct tc_run *run);
const char *tc_run_attack_summary(const struct tc_run *run);
/* Whether the attack is a script from outside the library. Its texts are shown as written. */
bool tc_run_has_user_script(const struct tc_run *run);
/* Writes the last line of decisions.jsonl if the request has a header. */
void tc_run_decisions_end(struct tc_run *run, const struct tc_verdict_summary *summary, int exit_code);

/* ---- length.c ---- */

/* Makes the world lengthen the phases until the claims are settled, or as the recording was. */
void tc_run_length_plan(struct tc_run *run, struct tc_world_plan *plan);
/* A note on the time that was added, in `text`; NULL: less than a second. */
const char *tc_run_length_note(const struct tc_run *run, char text[static 200]);

/* ---- show.c: the terminal ---- */

/* Prints the first lines: cluster, attack, seed. `how` ends the line about the cluster. */
void tc_run_show_head(const struct tc_run *run, const char *how);

/* Prints a failure of a link that the observation shows, once for each link. */
void tc_run_show_links(struct tc_run *run, const struct tc_observation *observation);

/* Prints the results of a phase and enters the next one, or shows a note. */
void tc_run_show_observation(struct tc_run *run, const struct tc_observation *observation);

/* Updates the progress line. */
void tc_run_show_progress(struct tc_run *run, uint64_t now_ns);

/* Prints the last phase's results and the last note. */
void tc_run_show_end(struct tc_run *run);

/* Returns a note in `text` if the scenario configures models (network, disk, clocks) and this world has none;
 * else NULL. */
const char *tc_run_unused_models(const struct tc_run *run, char text[static 200]);

/* ---- sink.c ---- */

/* The session's config.observed: passes an observation that has been judged to monitor, recorder and terminal. */
void tc_run_record_observation(void *self, const struct tc_observation *observation);

/* The sink that a world sends its observations, decisions and progress to. */
struct tc_sink tc_run_sink(struct tc_run *run);

/* ---- end.c ---- */

/* Adds a note to the report. `text` is borrowed until the report is written; NULL or "": none. */
void tc_run_note(struct tc_run_info *info, enum tc_note_kind kind, const char *text);

/* Waits until an intercepted cluster is as it was, and otherwise keeps the run from passing. Call it when tc_live_run
 * has returned `ended`, while the relays are open. Does nothing in other runs. */
void tc_run_prove_restoration(struct tc_run *run, int ended);

/* Ends oracles and metrics, writes the run directory and prints the report. `ended`: 0, or the error that ended the
 * run, described in `why`. */
void tc_run_report(struct tc_run *run, int ended, const struct tc_error *why, struct tc_run_result *result);

/* Adds the run to request->junit_path, if set: its results in `dir`, or `why` it could not begin. False: this failed;
 * the error is already printed. */
bool tc_run_junit(const struct tc_run_request *request, const char *dir, const char *why);

/* ---- outcome.c: nothing happens unless the request has an outcome ---- */

/* Call it for every observation that the judge gets. */
void tc_run_outcome_observe(struct tc_run *run, const struct tc_observation *observation);
/* For tc_live_config.line; only if the request has an outcome. */
void tc_run_outcome_line(void *run, uint16_t node, struct tc_slice line);
/* Call it when the attack begins again, `real_ns` after the start of the run. */
void tc_run_outcome_begin_again(struct tc_run *run, uint64_t real_ns);
/* Call it when the judge has given its summary. `error`: what ended the run; "": nothing. */
void tc_run_outcome_finish(struct tc_run *run, const struct tc_verdict_summary *summary, const char *error);

/* ---- interrupt.c ---- */

/* Returns world(run, err). During the call SIGINT and SIGTERM only set a flag. */
int tc_run_interruptible(struct tc_run *run, int (*world)(struct tc_run *run, struct tc_error *err),
                         struct tc_error *err);
/* True if the flag is set. The parameter is not used (tc_sim_config.interrupted). */
bool tc_run_is_interrupted(void *unused);

/* ---- describe.c ---- */

/* Writes cluster.lua into the run directory: the cluster file with which `turncoat check` can judge trace.pcap. */
int tc_run_describe_cluster(struct tc_run *run, struct tc_error *err);

/* ---- protection.c ---- */

/* Writes protection.json. `partial` says which links the run could not read; NULL: none. TC_EMEMORY, TC_EIO. */
int tc_run_protection_write(struct tc_run *run, const char *partial, struct tc_error *err);

#endif
