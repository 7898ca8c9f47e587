/* Shared by the files of this folder. */
#ifndef TC_RUN_INTERNAL_H
#define TC_RUN_INTERNAL_H

#include "injectors/network.h"
#include "proxy/base/shell.h"
#include "proxy/cluster/driver.h"
#include "proxy/cluster/launch.h"
#include "proxy/live/live.h"
#include "proxy/session/session.h"
#include "proxy/sim/sim.h"
#include "reports/page/report.h"
#include "run.h"

#include <signal.h>

#include "lab.h"
#include "silence.h"
#include "world.h"

/* The newest votes with one replica's key, and the replica that sent them first: first_sender.c. */
struct tc_run_first_sender {
    uint64_t sequence, view; /* of the newest vote */
    uint64_t begun;          /* sequence number of the first vote, plus 1; 0: no vote yet */
    uint32_t type;           /* of the newest vote */
    uint32_t times;          /* new votes in a row that `sender` sent first */
    uint16_t sender;         /* replica that sent the newest vote first */
    bool own;                /* the replica itself sent a new vote first */
};

/* The attack, besides the session's script or strategy, and its records in decisions.jsonl: attack.c. */
struct tc_run_attack {
    struct tc_script *previous; /* script that SIGHUP replaced */
    char digest[24];            /* SHA-256 prefix of the script's file at the start of the run */
    char reloads[512];          /* versions of the script, with the time of each reload; "": never reloaded */
    struct tc_replay *replay;
    struct tc_resign *resign; /* only for a replay in the live world: resign.c */
    struct tc_tape tape;      /* simulation with a header: every decision of the attack */
    uint32_t tape_next;       /* first item of `tape` that is not yet written to decisions.jsonl */
    struct tc_decisions_end end;
};

struct tc_run_tls; /* tls.c */

/* The nodes of a live cluster: processes, keys, listeners. */
struct tc_run_nodes {
    /* First key file of the cluster file that does not exist; an error only for attacks that sign. */
    struct tc_error key_missing;
    /* Encrypted links: the key with which turncoat authenticates as each replica; secret. */
    uint8_t (*peer_keys)[64];
    struct tc_run_tls *tls;       /* certificates of links with TLS; NULL: there are none */
    uint8_t transport_secret[32]; /* ephemeral keys of encrypted connections derive from it; secret */
    struct tc_supervisor *supervisor;
    uint64_t processor_ns;              /* processor time of its processes, once it has stopped; 0: not known */
    struct tc_run_processes *processes; /* of a cluster that runs already; NULL: none */
    struct tc_launch *launch;
    struct tc_run_lab *lab;    /* replicas started by their commands; else NULL */
    struct tc_follow *follow;  /* queries the nodes; NULL: none has an RPC address */
    struct tc_nodeset lacking; /* nodes that stopped answering, or gave incomplete answers */
    struct tc_live_listener *listeners;
    size_t listener_count;
    bool is_resolved;                        /* tc_run_places */
    char logs[TC_REPLICAS_MAX][TC_PATH_MAX]; /* logs of external nodes, relative to the working directory; "": none */
};

/* Checks of the cluster file by the messages of its nodes: check.c, links.c, first_sender.c, silence.c. */
struct tc_run_checks {
    struct tc_nodeset keys_checked;   /* replicas with a signature that was verified */
    struct tc_nodeset other_clusters; /* nodes that announce another cluster id */
    uint8_t keys_wrong[TC_NODES_MAX]; /* capture: messages of each node that did not verify */
    struct tc_run_first_sender first_senders[TC_REPLICAS_MAX];
    struct tc_run_silence silence;
    unsigned unlisted_votes;      /* votes with keys that are not in the cluster file */
    struct tc_run_links *links;   /* state of each encrypted link; NULL: links are not encrypted */
    bool past_known;              /* past.c: whether the cluster decided before turncoat saw a message */
    uint32_t unseen;              /* executions before that is known */
    struct tc_nodeset unread;     /* replicas whose executions cannot be read */
    bool mistake;                 /* the cluster file is wrong: the run ends without a verdict */
    struct tc_run_direct *direct; /* connections past turncoat, as the kernel shows them; NULL: not watched */
    struct tc_links bypassed;     /* pairs of replicas with a connection past turncoat that was reported */
};

/* Progress on the terminal: show.c. */
struct tc_run_display {
    enum tc_run_phase phase;
    uint64_t phase_begin_ns, decisions_at_phase;
    char last_note[512]; /* last note of the attack, printed at the end */
};

struct tc_run {
    const struct tc_run_request *request;
    const struct tc_scenario *scenario;
    struct tc_session session;
    const struct tc_driver *driver;
    struct tc_run_attack attack;
    struct tc_run_nodes nodes;
    struct tc_run_checks checks;
    struct tc_run_display display;
    struct tc_recorder *recorder;
    char dir[512];
    const struct tc_run_world *world; /* the functions of request->world */
    void *world_state;                /* belongs to them */
    struct tc_live *live;             /* carries the nodes' connections, in a world that has_processes */
};

static inline bool tc_run_is_quiet(const struct tc_run *run)
{
    return run->request->quiet || run->request->silent;
}

/* True if this run starts the replicas by the commands of the cluster file. */
static inline bool tc_run_has_commands(const struct tc_run *run)
{
    return run->scenario->cluster.commands && !run->request->intercept && run->request->world->has_processes;
}

/* True if the replicas dial each other as they are configured, and know nothing of turncoat. */
static inline bool tc_run_is_unknown(const struct tc_run *run)
{
    return tc_run_has_commands(run) || run->request->intercept;
}

/* The file that defines the cluster. */
static inline const char *tc_run_cluster_path(const struct tc_run *run)
{
    return run->scenario->cluster.path[0] ? run->scenario->cluster.path : run->scenario->path;
}

/* ---- run.c, cluster.c ---- */

/* Sets all fields for a run that has not begun. `request` is borrowed until the run is closed. */
void tc_run_init(struct tc_run *run, const struct tc_run_request *request);

/* Resolves the addresses of a cluster that runs already. Does nothing if that was done. TC_EUSAGE. */
int tc_run_places(struct tc_run *run, struct tc_error *err);

/* Finds protocol and driver, opens the session, resolves the paths of logs and reads the nodes' configuration files.
 * TC_EUSAGE, TC_EMEMORY. */
int tc_run_protocol(struct tc_run *run, struct tc_error *err);

/* Fills run->nodes.listeners: one for each ordered pair of replicas and one per replica for clients, or only one per
 * replica (listen = "per-destination"). TC_EMEMORY, TC_EUSAGE. */
int tc_run_listeners(struct tc_run *run, struct tc_error *err);

/* The proxy's address that `from` must dial to reach `to`; "": none. */
const char *tc_run_dialled(void *run, uint16_t from, uint16_t to);

/* The address on which `node` itself listens. */
const char *tc_run_node_address(void *run, uint16_t node);

/* Keeps the error for a missing key file: it matters only if the attack signs. */
void tc_run_key_missing(struct tc_run *run, uint16_t node, const char *path);

/* description.c: what is wrong with a described protocol, as far as the run's messages show; NULL: nothing, or the
 * protocol is built in. */
#define TC_RUN_DESCRIPTION_MAX 400
void tc_run_description_open(const struct tc_run *run);
const char *tc_run_description_fault(const struct tc_run *run, char text[static TC_RUN_DESCRIPTION_MAX]);

/* Whether the attack signs messages, and the protocol has signatures. */
bool tc_run_needs_keys(const struct tc_run *run);
/* TC_EKEY if the secret key of a traitor is missing. Call when the traitors are known. */
int tc_run_traitor_keys(const struct tc_run *run, struct tc_error *err);

/* foreign.c: loads the keys of a replica, for protocols with foreign ones. A key may be a file (PEM, DER, hexadecimal
 * digits, base64) or FILE#FIELD of a JSON file; public_key may also be the key itself. TC_EUSAGE, TC_EKEY, TC_EMEMORY.
 */
int tc_run_foreign_key(struct tc_run *run, const struct tc_cluster_node *node, struct tc_error *err);

/* Resolves `path`, which is relative to the directory of `file`. */
void tc_run_resolve_path(const char *file, const char *path, char out[static TC_PATH_MAX]);

/* Loads the public keys of all nodes and the available secret keys. */
int tc_run_keys(struct tc_run *run, struct tc_error *err);

/* ---- tls.c: links with TLS ---- */

/* Reads the nodes' certificates and keys, if the cluster file has some. TC_EUSAGE with line, file and cause. */
int tc_run_tls_open(struct tc_run *run, struct tc_error *err);
void tc_run_tls_close(struct tc_run *run); /* wipes the keys */
/* For struct tc_live_config. */
struct tc_tls_identity *const *tc_run_tls_identities(const struct tc_run *run);
/* TC_OBS_BROKEN. True: it is the link's first of this kind, to be shown. */
bool tc_run_tls_broken(struct tc_run *run, const struct tc_observation *broken);
/* What the run says of its links: TLS, and their conditions; "": nothing. */
const char *tc_run_links_text(const struct tc_run *run);
/* Why nodes will refuse certificates; "": no reason is known. */
const char *tc_run_tls_note(const struct tc_run *run);

/* ---- processes.c: the processes of a cluster that runs already ---- */

/* Finds them. Call it before threads start. TC_EIO, TC_EMEMORY. */
int tc_run_processes_open(struct tc_run *run, struct tc_error *err);
/* Call it once the session has begun. TC_EUNSUPPORTED, TC_EPERMISSION: the attack acts on processes in a way that is
 * not possible here; the error names the replica and the remedy. */
int tc_run_processes_check(struct tc_run *run, struct tc_error *err);
/* The error with which the process of this replica was not found. */
int tc_run_process_missing(const struct tc_run *run, uint16_t node, struct tc_error *err);
/* NULL: turncoat started the processes, or the run is not live. */
struct tc_adopted *tc_run_adopted(const struct tc_run *run);
void tc_run_processes_close(struct tc_run *run); /* resumes those that are paused */
/* direct.c: reports the connections between replicas past turncoat that were found since the last call, as
 * TC_OBS_BYPASS. Call it outside of the engine's steps. */
void tc_run_direct_report(struct tc_run *run);

/* ---- intercept.c: between replicas that run already and dial each other ---- */

/* Finds out in which networks they are. TC_EPERMISSION: it needs root; TC_EUNSUPPORTED: in several kinds; a process was
 * not found: its error. */
int tc_run_intercept_open(struct tc_run *run, struct tc_error *err);
/* True if the replicas are in this machine's network. */
bool tc_run_intercept_is_here(const struct tc_run *run);
/* Leads the replicas to turncoat, which listens already: all, or if they gossip, half of their links, and
 * tc_run_intercept_turn the others. Errors as tc_lab_open, tc_redirect_open. */
int tc_run_intercept(struct tc_run *run, struct tc_error *err);
void tc_run_intercept_turn(struct tc_run *run, uint64_t now_ns); /* call it from time to time, outside of steps */
bool tc_run_intercept_is_halfway(void); /* links that are not led to turncoat yet are no bypass */
/* Callbacks of struct tc_live_config for replicas on this machine. */
uint16_t tc_run_intercept_dialler(void *run, int fd);
int tc_run_intercept_connect(void *run, uint16_t from, uint16_t to, struct tc_error *err);
/* Gives them back: they dial each other directly from now on. Call it before turncoat closes its sockets, so that none
 * dials in vain. */
void tc_run_intercept_close(struct tc_run *run);

/* ---- peers.c: encrypted peer links ---- */

/* Loads or creates a key for each replica: from the launcher, from its home directory, or an identity of turncoat's
 * own. TC_EKEY, TC_EUSAGE with the file and the expected content. */
int tc_run_peers_open(struct tc_run *run, struct tc_error *err);
/* Callback for struct tc_engine_transport. */
int tc_run_peers_configure(void *run, struct tc_transport_config *config, struct tc_error *err);
/* The peer id that turncoat shows to the peers of `node`. */
void tc_run_peers_id(const struct tc_run *run, uint16_t node, char id[static TC_IDENTITY_ID_SIZE]);
void tc_run_peers_close(struct tc_run *run);

/* ---- links.c: failures of encrypted links, each reported once ---- */

#define TC_RUN_LINK_TEXT_MAX 768

/* True if these links are up, as far as they will be. Only for protocols with encrypted links. */
bool tc_run_links_are_up(const struct tc_run *run, enum tc_lab_half pairs);
/* Does nothing if the protocol has no encrypted links. TC_EMEMORY. */
int tc_run_links_open(struct tc_run *run, struct tc_error *err);
/* Returns true if `text` is a line to print. Call before the judge gets the observation: if a link has not come up when
 * the attack begins or the run ends, the judge is told that its messages are missing. */
bool tc_run_links_observe(struct tc_run *run, const struct tc_observation *observation,
                          char text[static TC_RUN_LINK_TEXT_MAX]);
/* True if each link is up or it is known why not. `run` is a struct tc_run (callback of struct tc_world_plan). */
bool tc_run_links_known(void *run);
/* Finds the next link that is not up, starting at *at (0 for the first call), and describes it in `text`. False: no
 * more. */
bool tc_run_links_missing(struct tc_run *run, uint32_t *at, char text[static TC_RUN_LINK_TEXT_MAX]);
/* Call before the verdict: the run is inconclusive if a peer of an external cluster accepted connections but never
 * completed a handshake. */
void tc_run_links_end(struct tc_run *run);
void tc_run_links_close(struct tc_run *run);

/* ---- settings.c: the nodes' own configuration files ---- */

/* Reads timers, packet size and idling from the nodes' configuration files into run->session.cluster;
 * values of the cluster file take precedence. TC_EUSAGE with the file and the mistake. */
int tc_run_settings(struct tc_run *run, struct tc_error *err);

/* Largest payload of a packet that this node accepts; 0: unknown. */
uint32_t tc_run_packet_bytes(uint16_t node);

/* True if this node connects to addresses that its peers send (pex). */
bool tc_run_finds_peers(uint16_t node);

/* Reads the initial voting powers from the nodes' genesis file into run->session.cluster, unless the cluster file gives
 * them. For nodes that cannot be queried. Call after the keys are loaded. */
void tc_run_first_powers(struct tc_run *run);

/* ---- logs.c ---- */

/* Sets the callbacks for logs that cannot be read or parsed, and the protocol's pace. Call before tc_live_open, once
 * run->session.cluster is complete. */
void tc_run_logs_configure(struct tc_run *run, struct tc_live_config *config);

/* ---- check.c, first_sender.c: checks of an external cluster by its messages ---- */

/* Compares the messages of an external cluster with the cluster file; on a mistake it ends the run with TC_EUSAGE. */
void tc_run_check(struct tc_run *run, const struct tc_observation *observation);

/* The same check for a node's answer about itself: its network and the key with which it signs (NULL: not in the
 * answer). */
void tc_run_check_identity(struct tc_run *run, uint16_t node, const char *network, const uint8_t *public_key);

/* The replica that repeatedly sends votes of this message's signer before the signer itself does, which means that keys
 * are swapped; else TC_NODE_NONE. Only for messages that the attack did not touch. */
uint16_t tc_run_first_sender(struct tc_run *run, const struct tc_message *m);
/* Call before the verdict: the run is inconclusive if there were too few votes to detect swapped keys. */
void tc_run_first_sender_end(struct tc_run *run);

/* ---- past.c ---- */

/* Tells the judge if the cluster decided something before turncoat saw a message. Call it before the judge gets the
 * observation. */
void tc_run_past_observe(struct tc_run *run, const struct tc_observation *observation);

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
/* Writes the last line of decisions.jsonl if the request has a header. */
void tc_run_decisions_end(struct tc_run *run, const struct tc_verdict_summary *summary, int exit_code);

/* ---- show.c: the terminal ---- */

/* Prints the first lines: cluster, attack, seed. `how` ends the line about the cluster. */
void tc_run_show_head(const struct tc_run *run, const char *how);

/* Prints the last phase's results and the last note. */
void tc_run_show_end(struct tc_run *run);

/* Returns a note in `text` if the scenario configures models (network, disk, clocks) and this world has none;
 * else NULL. */
const char *tc_run_unused_models(const struct tc_run *run, char text[static 200]);

/* The command line that repeats the run, quoted for a shell. */
void tc_run_repeat(const struct tc_run_request *request, char *line, size_t size);

/* The sink that passes observations and decisions to oracles, metrics, recorder and terminal. */
struct tc_sink tc_run_sink(struct tc_run *run);

/* ---- end.c ---- */

/* Adds a note to the report, if there is room. `text` is borrowed until the report is written; NULL or "": none. */
void tc_run_add_note(struct tc_run_info *info, const char *text);

/* Ends oracles and metrics, writes the run directory and prints the report. `ended`: 0, or the error that ended the
 * run, described in `why`. */
void tc_run_report(struct tc_run *run, int ended, const struct tc_error *why, struct tc_run_result *result);

/* Adds the run to request->junit_path, if set: its results in `dir`, or `why` it could not begin. False: this failed;
 * the error is already printed. */
bool tc_run_junit(const struct tc_run_request *request, const char *dir, const char *why);

/* ---- follow.c: queries to the nodes over RPC ---- */

/* True if at least one node can be queried. */
bool tc_run_can_query(const struct tc_run *run);
/* Number of replicas with known executions, from their output or by queries. */
uint32_t tc_run_reporting(const struct tc_run *run);
/* True if a bad signature is reported, by turncoat or by the output of a replica. */
bool tc_run_reports_complaints(const struct tc_run *run);
#define TC_RUN_LEFT_OUT_MAX 480

/* Lists in `text` what was missing in the nodes' answers, as one line for the report: complete entries, and "and 3
 * more" if there is no room for all; "" if nothing. Call while the world is open. */
const char *tc_run_left_out(const struct tc_run *run, char text[static TC_RUN_LEFT_OUT_MAX]);
struct tc_live_feed tc_run_feed(struct tc_run *run);

/* ---- interrupt.c ---- */

/* Returns world(run, err). During the call SIGINT and SIGTERM only set a flag. */
int tc_run_interruptible(struct tc_run *run, int (*world)(struct tc_run *run, struct tc_error *err),
                         struct tc_error *err);
/* True if the flag is set. The parameter is not used (tc_sim_config.interrupted). */
bool tc_run_is_interrupted(void *unused);

/* ---- describe.c ---- */

/* Writes cluster.lua into the run directory: the cluster file with which `turncoat check` can judge trace.pcap. */
int tc_run_describe_cluster(struct tc_run *run, struct tc_error *err);

#endif
