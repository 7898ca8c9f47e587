/* Scenario and cluster files: Lua files that return one table, read into plain C structs.
 *
 *   return scenario "equivocate-half" {
 *     summary  = "…",
 *     protocol = "pbft",
 *     cluster  = reference { n = 4, clients = 2, bug = nil },     -- or cluster { … }, or load "file.lua"
 *     attack   = "equivocate-half",
 *     args     = { share = 1/2 },
 *     phases   = { before = 2, during = 5, after = 2 },           -- seconds
 *     traitors = 1,                                               -- at most; default f
 *     expect   = { verdict = "holds", evidence = true },
 *     thresholds = { ["decision_latency{phase:after}"] = { "p(99)<800ms" } },
 *     network  = { latency = uniform(0.01, 0.05), gst = 2, loss_before_gst = 0.01 },   -- these three: simulation only
 *     disk     = { sync = constant(0.001), slow = { nodes = { 2 }, by = 0.05 }, unsynced = "lost" },
 *     clocks   = { { node = 1, offset = 0.5, drift = 0.0002 } },
 *   }
 */
#ifndef TC_SCENARIO_H
#define TC_SCENARIO_H

#include "injectors/signature_scheme.h"
#include "location.h"
#include "lua/host/api/script.h"
#include "proxy/base/error.h"
#include "proxy/base/starts.h"
#include "proxy/base/types.h"
#include "proxy/protocol/cluster.h"
#include "proxy/worlds/sim/models.h"

#define TC_ADDRESS_MAX     128
#define TC_PUBLIC_KEY_TEXT 65 /* 64 hexadecimal digits, lower case */
/* A single replica sends no messages to other replicas, so there is nothing to attack or to observe. */
#define TC_CLUSTER_N_MIN      2
#define TC_CLUSTER_QUORUM_MIN 2

#define TC_PORTS_MAX         16
#define TC_COMMAND_MAX       65536 /* bytes of a command with its arguments; of those beside it together; of variables */
#define TC_COMMAND_WORDS_MAX 1024  /* arguments of a command; of those beside it together; variables */
#define TC_BESIDE_MAX        16
#define TC_MOUNTS_MAX        64 /* of one process */
#define TC_SETUP_MAX         16

/* A further command of a process. */
struct tc_beside_spec {
    uint32_t argument_count;
    const char *command;
};

/* Texts in a row, each with its NUL. */
struct tc_texts {
    uint32_t count;
    const char *row; /* of tc_start_keep; NULL: not given, which differs from an empty list */
};

/* An entry of `mounts`. At most one of source, volume and content is not NULL; with none it is an unnamed volume. */
struct tc_mount_spec {
    const char *target; /* absolute */
    const char *source; /* relative to the cluster file */
    const char *volume, *content;
    bool is_read_only;
    bool is_memory; /* it is empty at each start */
};

/* What a process has of a container. The pointers are those of tc_start_keep; NULL: not given. */
struct tc_container_spec {
    const char *image; /* a name, or a path relative to the cluster file */
    struct {
        const char *context;    /* relative to the cluster file; NULL: there is no `build` */
        const char *dockerfile; /* relative to the context */
        const char *target;
        struct tc_texts args;     /* NAME=value */
        struct tc_texts contexts; /* NAME=URL, or NAME=path relative to the context */
    } build;
    struct tc_texts entrypoint;
    const char *user, *workdir;
    const struct tc_mount_spec *mounts;
    uint32_t mount_count;
    struct tc_texts names; /* the first is its hostname */
    /* tc_images_resolve sets the rest, and completes command, environment, user and workdir. */
    bool is_resolved;
    const char *root;        /* the unpacked image; NULL: it runs on this machine's programs */
    struct tc_texts volumes; /* the paths that the image declares as volumes */
    struct tc_texts copies;  /* without a root: absolute source and destination of each COPY, in turn */
};

/* When a step of `setup` runs: to its end, on beside all that follows it, or from when the replicas are ready. */
enum tc_step_runs { TC_RUNS_ONCE, TC_RUNS_THROUGHOUT, TC_RUNS_WITH_LOAD };

/* How a process of a foreign cluster is started. Texts in a row each end with a NUL. The pointers are those of
 * tc_start_keep; NULL if their count is 0. */
struct tc_start_spec {
    uint32_t argument_count; /* 0: no command */
    const char *command;     /* the arguments in a row */
    uint32_t beside_count;
    struct tc_beside_spec beside[TC_BESIDE_MAX];
    uint32_t side_count; /* the entries of `beside` that are side services; only those of a replica's `start` run */
    const struct tc_start_spec *sides[TC_BESIDE_MAX];
    const char *stop;            /* line for the shell that ends it; NULL or "" = SIGTERM */
    char directory[TC_PATH_MAX]; /* "" = that of the cluster file */
    uint32_t environment_count;
    const char *environment; /* NAME=value in a row */
    char data[TC_PATH_MAX];  /* what a wipe empties; "" = nothing */
    char ready[TC_PATH_MAX]; /* text in its output, or a path that begins with / and answers over HTTP */
    uint16_t ready_port;     /* 0 = that of its address */
    uint32_t line;           /* of `start` in the cluster file */
    const char *origin;      /* "FILE:LINE" of its image or command, for messages; NULL: no file was read */
    struct tc_container_spec container;
    struct tc_texts healthy; /* the command that succeeds once it is ready */
    uint64_t healthy_interval_ns;
    struct tc_nodeset after; /* the replicas that must be ready before it starts */
    /* Only of `upgrade` and `join`, which also have `left_out`: */
    const char *program;  /* replaces the program in its commands; NULL: none does */
    bool has_other_image; /* than `start` */
    /* Only of a side service, which also has `is_optional` and `left_out`: */
    const char *name;
    const char *host;     /* its IP address; NULL: that of its replica */
    uint16_t needed_port; /* it starts once this port is open; 0: none */
    /* Only of a step of `setup`: */
    enum tc_step_runs runs;
    bool is_optional;     /* if it fails, the run goes on */
    const char *left_out; /* why tc_images_resolve gave up an optional one; NULL: it did not */
};

static inline bool tc_start_has_image(const struct tc_start_spec *start)
{
    return start->container.image || start->container.build.context;
}

/* True if it has a command, or will have one after tc_images_resolve. */
static inline bool tc_start_is_given(const struct tc_start_spec *start)
{
    return start->argument_count > 0 || start->container.entrypoint.count > 0 || tc_start_has_image(start);
}

/* True if all replicas of its `after` are among `ready`. */
bool tc_start_is_due(const struct tc_start_spec *start, const struct tc_nodeset *ready);

/* A copy of `size` bytes that lasts as long as the process; equal ones are shared. NULL: out of memory. Not
 * thread-safe. */
const char *tc_start_keep(const char *row, size_t size);

static inline const struct tc_start_spec *tc_start_keep_spec(const struct tc_start_spec *start)
{
    return (const void *)tc_start_keep((const char *)start, sizeof *start);
}

/* Points `list` to each of `count` texts in a row, followed by NULL. Returns the place after that. */
const char **tc_start_list(const char *row, uint32_t count, const char **list);

/* The files of a node's TLS certificate, relative to the cluster file. */
struct tc_tls_spec {
    char certificate[TC_PATH_MAX]; /* "" = it has none */
    char key[TC_PATH_MAX];
    char ca[TC_PATH_MAX];                                          /* "" = not given */
    char password[TC_NAME_MAX];                                    /* of the key, or of a PKCS#12 file; "" = none */
    char client_certificate[TC_PATH_MAX], client_key[TC_PATH_MAX]; /* with which it dials; "" = the same */
    uint32_t line;                                                 /* of `tls` in the cluster file */
};

/* The network of a cluster whose replicas are started by commands. */
enum tc_cluster_network {
    TC_NETWORK_LAB = 0, /* each in a namespace of its own: turncoat is the only way between them */
    TC_NETWORK_HOST     /* this machine's: they dial turncoat because they are configured to */
};

/* A node of a cluster that runs already, or that turncoat starts. */
struct tc_cluster_node {
    uint16_t id;
    bool is_follower;             /* it does not vote */
    bool is_expendable;           /* on a running cluster, turncoat may sign what gets it punished */
    char address[TC_ADDRESS_MAX]; /* host:port of the node's own listener; "" = turncoat chooses, or its home says it */
    /* host:port of the proxy's listener for the node (per-destination mode); "" = turncoat chooses */
    char listen[TC_ADDRESS_MAX];
    uint16_t link_ports[TC_REPLICAS_MAX]; /* by dialler: port of the proxy's listener for it; 0 = not given */
    char key[TC_PATH_MAX];                /* file with its secret key, for foreign keys perhaps FILE#FIELD; "" = none */
    char public_key[TC_PATH_MAX];         /* hex, for foreign keys perhaps a file; "" = not given */
    char bls_key[TC_PATH_MAX];            /* as `key`, with its key of BLS if it signs with another scheme too */
    char identity[TC_PATH_MAX];           /* as `key`, with the key of its links; "" = `key` is that, too */
    char log[TC_PATH_MAX];                /* file or FIFO with its lines, or a pattern with *; "" = none */
    struct tc_texts log_command;          /* prints its lines, in place of `log` */
    char at[TC_PATH_MAX];                 /* where it runs, for tc_location_parse; "" = not given */
    char rpc[TC_PATH_MAX];
    char rpc_url[TC_PATH_MAX]; /* as it was given, with the login and path that `rpc` lacks; never show it */
    bool rpc_given;            /* in the cluster file, perhaps as "": none */
    uint32_t address_line, listen_line, log_line, rpc_line; /* lines in the cluster file */
    char home[TC_PATH_MAX];
    bool peers_known;        /* its home could be read, which says */
    struct tc_nodeset peers; /* whom it dials */
    struct tc_start_spec start;
    /* Of tc_start_keep_spec. NULL: not given, as always for TC_START_FIRST. */
    const struct tc_start_spec *others[TC_START_KINDS];
    struct tc_tls_spec tls;         /* of all replicas, or of none */
    uint16_t ports[TC_PORTS_MAX];   /* others on which it can be reached; 0 = no more */
    char key_password[TC_NAME_MAX]; /* of `key`; "" = none */
    uint32_t pid;                   /* of its process on this machine; 0 = found by its address */
    char organisation[TC_NAME_MAX]; /* that runs it; "" = not given */
    char container[TC_ADDRESS_MAX]; /* name or id of the container in which it runs; "" = none, or not given */
    char name[TC_NAME_MAX];         /* for output; "" = not given */
    char moniker[TC_NAME_MAX];      /* what its home calls it, unchecked; "" = not known */
};

static inline bool tc_is_elsewhere(const struct tc_cluster_node *node)
{
    return tc_location_way(node->at) == TC_WAY_ELSEWHERE;
}

enum tc_listen_mode {
    TC_LISTEN_PER_LINK = 0,   /* one listener per (dialler, destination): the address names the link */
    TC_LISTEN_PER_DESTINATION /* one listener per destination; the protocol's hello names the dialler */
};

enum tc_load_mode { TC_LOAD_CLOSED = 0, TC_LOAD_OPEN };

/* The client load of a cluster that turncoat starts. */
struct tc_load {
    enum tc_load_mode mode;
    uint32_t clients;
    double rate_per_s;    /* open loop: operations a second over all clients */
    uint32_t value_bytes; /* size of written values */
    uint32_t keys;        /* number of different keys */
    uint64_t think_ns;    /* closed loop: pause between operations of one client */
};

/* The built-in load of a chain, which turncoat sends to the nodes' RPC. */
struct tc_chain_load {
    bool is_given;                            /* the file has one of its keys */
    double transactions_per_s, queries_per_s; /* over all nodes; 0: none */
    uint32_t bytes_min, bytes_max;            /* of a transaction */
    uint32_t burst;                           /* transactions that one node gets at once in each period; 0: none */
    uint64_t burst_period_ns;
};

#define TC_CHAIN_LOAD_DEFAULTS                                                                                         \
    ((struct tc_chain_load){.bytes_min = 32, .bytes_max = 4096, .burst_period_ns = UINT64_C(5000000000)})

/* True if it sends requests without being told to by a script. */
static inline bool tc_chain_load_is_steady(const struct tc_chain_load *load)
{
    return load->transactions_per_s > 0 || load->queries_per_s > 0 || load->burst > 0;
}

#define TC_LINKS_TEXT 320

/* The conditions of a cluster's links. Live, turncoat itself delays the bytes; the simulation's network has them too.
 */
struct tc_links_spec {
    bool given, has_latency; /* without a latency: only that of the real or simulated network */
    struct tc_link_conditions conditions;
    char text[TC_LINKS_TEXT]; /* in words, for the report */
};

/* The user's program that translates messages and signs: proxy/wire/described/adapter.h. */
struct tc_adapter_spec {
    char start[4096];            /* line for the shell; "" = there is none */
    char directory[TC_PATH_MAX]; /* where it runs, relative to the cluster file; "" = that file's */
    uint64_t deadline_ns;        /* for one answer */
};

/* Every replica has a command, or none. */
struct tc_cluster_spec {
    char path[TC_PATH_MAX]; /* the cluster file; "" if the cluster is part of the scenario */
    char protocol[TC_NAME_MAX];
    bool start;    /* reference { … }: turncoat starts replicas of its own */
    bool commands; /* cluster { … }: turncoat starts the replicas by their commands; else they run already */
    enum tc_cluster_network network;          /* only with commands */
    bool skips_images;                        /* `images = false`: no engine is asked for an image */
    struct tc_start_spec clients;             /* only with commands: what sends requests */
    struct tc_start_spec setup[TC_SETUP_MAX]; /* only with commands */
    uint32_t setup_count;
    struct tc_tls_spec client_tls;
    char client_address[TC_ADDRESS_MAX]; /* host:port at which replicas dial the clients; "" = not given */
    uint16_t client_ports[TC_PORTS_MAX]; /* on which the clients listen; 0 = no more */
    struct tc_cluster cluster;
    struct tc_cluster_node nodes[TC_REPLICAS_MAX];
    char client_keys[TC_NODES_MAX - TC_CLIENT_FIRST][65]; /* hex; "" = not given */
    enum tc_listen_mode listen_mode;
    char listen_host[TC_ADDRESS_MAX]; /* "" = 127.0.0.1, or 127.(64+from).to.1 per link */
    char bug[TC_NAME_MAX];            /* seeded bug, "" none */
    char program[TC_PATH_MAX];        /* of --program: runs the replicas; "" = turncoat, or that of the protocol */
    char version[32];                 /* of a program other than turncoat's own, e.g. "v0.38.25"; "" its default */
    char application[TC_NAME_MAX];    /* the application of CometBFT: "kvstore", "noop"; "" its default */
    char rpc_ca[TC_PATH_MAX];         /* certificates for checking https answers; "" = the system's */
    bool id_given;                    /* cluster.id is set in the file */
    bool idles_given;                 /* likewise: cluster.waits_for_work is set in the file */
    bool sets_powers;                 /* cluster.powers were a text, so the replicas are to get them */
    bool checkpoints_given;           /* cluster.checkpoint_interval is set in the file */
    bool view_timeout_given;          /* set in the file, so the value that nodes report is ignored */
    uint64_t recovery_bound_ns;       /* if the scenario has none; 0 = the protocol's */
    uint64_t ready_timeout_ns;        /* only with commands; 0 = the default */
    bool view_timeout_max_given;
    bool has_udp, blocks_udp;     /* between replicas; without the key, the protocol decides */
    uint64_t start_time_ns;       /* from a replica's start until it takes part; 0 = the run measures it */
    bool decision_timeout_given;  /* set in the file: */
    uint64_t decision_timeout_ns; /* for the first decision; 0 = it is not awaited */
    uint32_t vote_extensions;     /* CometBFT: first height with vote extensions; 0 none */
    char data_dir[TC_PATH_MAX];   /* for replica state; "" = tmpfs if there is one */
    char note[256];               /* what turncoat chose for a cluster without a cluster file; "" = nothing */
    char upgrade[TC_PATH_MAX];    /* only with `start`: the second program, or its version; "" = none */
    struct tc_planned_stop planned_stop;
    struct tc_chain_load chain_load;
    struct tc_links_spec links;
    struct tc_signature_model signatures;
    struct tc_adapter_spec adapter;
    /* Of `extends` and `compose`. Each is a row of tc_start_keep that ends with an empty text; NULL = none. */
    const char *base_roles;   /* the settings of `compose` that would state the guessed roles, as Lua */
    const char *base_notes;   /* what was inferred or ignored, in sentences */
    const char *base_files;   /* the files that were read */
    const char *base_secrets; /* values of variables, which no output may show */
    bool has_base_question;   /* the last of base_notes asks which services vote */
};

/* The simulated world of a scenario. Values that are not given are the simulation's defaults (tc_sim_defaults). The
 * live world has a real network, real disks and one real clock, and uses none of these. */
struct tc_world_spec {
    bool has_network, has_disk, has_clocks; /* given at all */
    bool has_latency, has_sync;             /* network.latency, disk's sync times */
    struct tc_sim_network network;
    struct tc_sim_disk disk;
    struct tc_sim_clock clocks[TC_NODES_MAX];
};

#define TC_SWEEP_SIZES_MAX     32
#define TC_SWEEP_PROTOCOLS_MAX 16
#define TC_SWEEP_ENTRIES_MAX   48

/* The keys of a sweep, which are options of `turncoat sweep` too. */
#define TC_SWEEP_KEYS(KEY)                                                                                             \
    KEY(VARY, "vary")                                                                                                  \
    KEY(BISECT, "bisect")                                                                                              \
    KEY(HOLDS, "holds")                                                                                                \
    KEY(PRECISION, "precision") KEY(MEASURE, "measure") KEY(PLOT, "plot") KEY(SEEDS, "seeds") KEY(ALLOW, "allow")
#define TC_SWEEP_KEY(ident, name) TC_SWEEP_##ident,
enum tc_sweep_key { TC_SWEEP_KEYS(TC_SWEEP_KEY) TC_SWEEP_KEY_COUNT };

/* One value of such a key, as the text of its option. */
struct tc_sweep_entry {
    enum tc_sweep_key key;
    uint32_t line; /* of the scenario's file; 0: it is from the command line */
    bool is_list;  /* "NAME=" is followed by values as they are, each with a line end, not by commas and ranges */
    char text[1024];
};

/* Either entries (proxy/runner/sources/sweep/sweep.h), or protocols and sizes: the messages of each decision are then
 * counted. */
struct tc_sweep_spec {
    struct tc_sweep_entry entries[TC_SWEEP_ENTRIES_MAX];
    uint32_t entry_count;
    char protocols[TC_SWEEP_PROTOCOLS_MAX][TC_NAME_MAX];
    uint32_t protocol_count; /* 0: no such count */
    uint32_t n[TC_SWEEP_SIZES_MAX];
    uint32_t n_count;
    uint32_t decisions; /* counted at each point */
};

struct tc_threshold_spec {
    char metric[128];    /* e.g. decision_latency{phase:after} */
    char condition[128]; /* e.g. p(99)<800ms */
    uint32_t line;       /* of the scenario's file */
};

#define TC_THRESHOLDS_MAX      32
#define TC_SCENARIO_OTHERS_MAX 7
#define TC_CLAIM_NAMES_MAX     480 /* bytes of a list of claims */

struct tc_scenario {
    char name[TC_NAME_MAX];
    char path[TC_PATH_MAX];
    char summary[512];
    char others[TC_SCENARIO_OTHERS_MAX][TC_NAME_MAX]; /* protocols that it runs on beside the cluster's */
    uint32_t other_count;
    struct tc_cluster_spec cluster;
    struct tc_load load;
    struct tc_chain_load chain_load;     /* if it is given, it replaces the cluster's */
    char attack[TC_PATH_MAX];            /* name or path; "" none */
    char args[TC_SCRIPT_ARGS_MAX][1024]; /* name=value */
    uint32_t arg_count;
    uint64_t phase_ns[TC_RUN_PHASE_COUNT];
    bool has_fixed_phases; /* an attack or a file outside the library states them, so they do not follow the timers */
    bool is_during_given; /* by the user, in a file outside the library or by an option: the attack is not lengthened */
    uint64_t max_wait_ns; /* by which the phases together may be lengthened; TC_NEVER_NS: the cluster's timers say */
    char require[TC_CLAIM_NAMES_MAX], waive[TC_CLAIM_NAMES_MAX]; /* names with commas between them */
    int32_t traitors_max;                                        /* -1 = f */
    char traitors_of[TC_NAME_MAX]; /* the organisation from which traitors are taken; "" = any */
    char expect_verdict[32];       /* holds, violated, expected; "" = holds */
    enum tc_expect expect_evidence;
    struct tc_threshold_spec thresholds[TC_THRESHOLDS_MAX];
    uint32_t threshold_count;
    uint64_t recovery_bound_ns;           /* 0 = the protocol's */
    struct tc_signature_model signatures; /* if given, in place of the cluster's */
    struct tc_world_spec world;
    struct tc_sweep_spec sweep;
};

/* Appends names (one, or several with commas between them) to such a list. False: it has no room; it is unchanged. */
bool tc_claim_names_add(char list[static TC_CLAIM_NAMES_MAX], const char *names);

/* The name of a scenario on another of its protocols: "hotstuff-crash-restart" of crash-restart. */
void tc_scenario_name_on(const char *protocol, const char *scenario, char name[static TC_NAME_MAX]);

/* Makes the scenario run on `protocol`, with the name and summary of that. False if it does not list the protocol. */
bool tc_scenario_choose(struct tc_scenario *scenario, const char *protocol);

/* Gives the scenario's reference replicas another protocol: a built-in one, or a protocol file with `replicas`.
 * TC_EUSAGE: the cluster has other programs, or the protocol has no reference replica or lacks the scenario's bug;
 * errors of tc_protocol_named. */
int tc_scenario_set_protocol(const char *lua_dir, const char *name, struct tc_scenario *scenario, struct tc_error *err);

/* Reads a scenario. `name` is a scenario's name or path, the name of one on another protocol, or an attack's name (with
 * default settings). TC_EUSAGE: names file, line, what was expected and found; TC_ESCRIPT, TC_ENOT_FOUND. */
int tc_scenario_load(const char *lua_dir, const char *name, struct tc_scenario *out, struct tc_error *err);

/* Reads a cluster file. Errors as tc_scenario_load. */
int tc_cluster_load(const char *lua_dir, const char *path, struct tc_cluster_spec *out, struct tc_error *err);

/* Replaces the scenario's phases by those that its attack states. An attack that does not load changes nothing: the run
 * reports it. */
void tc_scenario_take_phases(const char *lua_dir, struct tc_scenario *scenario);

/* Lengthens the default phases for a cluster with a long view timer. */
void tc_scenario_fit_phases(struct tc_scenario *scenario);

/* Finds the file of a name: NAME itself if it is an existing path, else lua_dir/KIND/NAME.lua, for the kinds "attacks",
 * "scenarios" and "suites". TC_ENOT_FOUND with the nearest names as a hint. */
int tc_script_find(const char *lua_dir, const char *kind, const char *name, char path[static 512],
                   struct tc_error *err);

/* Calls `each` with name and summary of every attack, scenario or suite of the library, sorted by name. The summary of
 * a file that does not load is its error. */
typedef void tc_script_each_fn(void *self, const struct tc_script_info *info);
int tc_script_each(const char *lua_dir, const char *kind, tc_script_each_fn *each, void *self);

/* Whether `name` is a path and not a name of the library: it contains a slash, or ends in ".lua". */
bool tc_script_is_path(const char *name);

/* Describes one file: of an attack all its declarations, of a scenario name, summary and protocol. The name is the
 * file's. Errors as tc_scenario_load. */
int tc_script_describe(const char *lua_dir, const char *path, struct tc_script_info *out, bool *is_attack,
                       struct tc_error *err);

/* The scenario's recovery_bound, else its cluster's; 0: the protocol's own applies. */
static inline uint64_t tc_scenario_recovery_bound_ns(const struct tc_scenario *scenario)
{
    return scenario->recovery_bound_ns ? scenario->recovery_bound_ns : scenario->cluster.recovery_bound_ns;
}

#endif
