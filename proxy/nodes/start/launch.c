/* Creates and starts the cluster of a scenario on this machine. */
#include "launch.h"

#include "driver.h"
#include "lua/host/config/protocol_file.h"
#include "program.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/nodeset.h"
#include "proxy/nodes/driver/launch_files.h"
#include "proxy/protocol/registry/registry.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ARGUMENTS_MAX 32
#define TEXT_MAX      1024
#define TMPFS         "/dev/shm"

/* Space for the state of a replica: at the start, and for each second of a run. It is about twice what a CometBFT
 * validator writes, which writes the most. */
#define STATE_BYTES   ((uint64_t)4 << 20)
#define STATE_BYTES_S ((uint64_t)100 << 10)
#define RUN_MARGIN_NS UINT64_C(30000000000) /* for the time before and after the phases */
#define RUN_MAX_NS    UINT64_C(3600000000000)
#define FULL_BYTES    ((uint64_t)1 << 20) /* with less free space than this, a write may have failed */

struct tc_launch {
    struct tc_scenario scenario;
    char program[TEXT_MAX], nodes_dir[TEXT_MAX], logs_dir[TEXT_MAX];
    char data_dir[TEXT_MAX]; /* has a directory for each replica */
    bool has_own_data_dir;   /* it was created for this launch and must be removed */
    char note[200];          /* see tc_launch_note */
    uint64_t seed;
    uint32_t replicas, clients;
    const struct tc_protocol *model; /* each client is then a process like a replica; NULL: a built-in protocol */
    int listen_fds[TC_REPLICAS_MAX];
    char addresses[TC_REPLICAS_MAX][TC_ENDPOINT_TEXT_MAX];
    struct tc_node_config config; /* the common part of all configuration files */
    /* For programs other than turncoat; otherwise NULL. */
    const struct tc_launcher_class *launcher;
    struct tc_launched *launched;
};

/* ---- preparing ---- */

static uint32_t get_node_id(const struct tc_launch *launch, uint32_t index)
{
    return index < launch->replicas ? index : TC_CLIENT_FIRST + index - launch->replicas;
}

static uint32_t count_nodes(const struct tc_launch *launch)
{
    return launch->replicas + launch->clients;
}

static int bind_replicas(struct tc_launch *launch, struct tc_error *err)
{
    for (uint32_t i = 0; i < launch->replicas; i++) {
        struct tc_endpoint endpoint;
        int rc = tc_endpoint_parse("127.0.0.1:0", &endpoint, err);
        if (rc < 0)
            return rc;
        launch->listen_fds[i] = tc_listen_bind(&endpoint, err);
        if (launch->listen_fds[i] < 0)
            return launch->listen_fds[i];
        (void)tc_endpoint_text(&endpoint, launch->addresses[i]);
    }
    return 0;
}

static int make_public_keys(struct tc_launch *launch, struct tc_error *err)
{
    struct tc_keyring *keys = tc_keyring_new(TC_SCHEME_ED25519);
    int rc = keys ? tc_launch_keys(launch, keys, err) : tc_error_set(err, TC_EMEMORY, "no memory for keys");
    for (uint32_t i = 0; rc == 0 && i < count_nodes(launch); i++) {
        uint32_t id = get_node_id(launch, i);
        memcpy(launch->config.public_keys[id], tc_keyring_public(keys, id), TC_PUBLIC_KEY_SIZE);
        tc_nodeset_add(&launch->config.known, id);
    }
    tc_keyring_free(keys);
    return rc;
}

static int fill_config(struct tc_launch *launch, struct tc_error *err)
{
    struct tc_node_config *c = &launch->config;
    const struct tc_scenario *s = &launch->scenario;
    c->cluster = s->cluster.cluster;
    if (c->cluster.client_count < s->load.clients)
        c->cluster.client_count = s->load.clients;
    tc_cluster_defaults(&c->cluster);
    const struct tc_registry_row *row = tc_registry_find(s->cluster.protocol);
    (void)snprintf(c->protocol, sizeof c->protocol, "%s",
                   row && row->built_in ? row->built_in->name : s->cluster.protocol);
    launch->model = row && row->is_model ? row->protocol : NULL;
    launch->replicas = c->cluster.n;
    launch->clients = c->cluster.client_count;
    if (launch->replicas > TC_REPLICAS_MAX || launch->clients > TC_NODES_MAX - TC_CLIENT_FIRST)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d replicas and %d clients, found %u and %u",
                            TC_REPLICAS_MAX, TC_NODES_MAX - TC_CLIENT_FIRST, (unsigned)launch->replicas,
                            (unsigned)launch->clients);
    if (s->cluster.bug[0] && !tc_bug_find(s->cluster.bug))
        return tc_error_set(err, TC_EUSAGE, "unknown bug '%s'; 'turncoat list bugs' lists the seeded bugs",
                            s->cluster.bug);
    return 0;
}

/* The space that the replicas' state may need. A run is counted as one hour at most, because it can have no end. */
static uint64_t estimate_state_bytes(const struct tc_launch *launch)
{
    uint64_t run_ns = RUN_MARGIN_NS;
    for (size_t i = 0; i < TC_RUN_PHASE_COUNT; i++)
        run_ns += launch->scenario.phase_ns[i] < RUN_MAX_NS ? launch->scenario.phase_ns[i] : RUN_MAX_NS;
    run_ns = run_ns < RUN_MAX_NS ? run_ns : RUN_MAX_NS;
    return launch->replicas * (STATE_BYTES + run_ns / UINT64_C(1000000000) * STATE_BYTES_S);
}

/* Creates an empty directory in the one that the scenario names, or a new one. That is on tmpfs, or in `other` if tmpfs
 * is too small (in containers it often has 64 MiB) and `other` has more space. */
static int make_data_dir(struct tc_launch *launch, const char *other, struct tc_error *err)
{
    const char *chosen = launch->scenario.cluster.data_dir;
    if (chosen[0]) {
        (void)snprintf(launch->data_dir, sizeof launch->data_dir, "%s/turncoat-data", chosen);
        if (tc_files_is_marked(launch->data_dir)) /* the state of an earlier run, also of one that was killed */
            (void)tc_files_remove(launch->data_dir, NULL);
        return tc_files_claim(launch->data_dir, err);
    }
    const uint64_t needed = estimate_state_bytes(launch);
    const bool has_tmpfs = access(TMPFS, W_OK | X_OK) == 0;
    const char *parent = has_tmpfs ? tc_choose_directory(TMPFS, other, needed) : other;
    if (has_tmpfs && parent == launch->nodes_dir)
        (void)snprintf(launch->note, sizeof launch->note,
                       "the replicas' state is in the run directory, because %s has %llu MiB of free space and up to "
                       "%llu MiB may be needed",
                       TMPFS, (unsigned long long)(tc_free_bytes(TMPFS) >> 20), (unsigned long long)(needed >> 20));
    launch->has_own_data_dir = tc_make_scratch(parent, launch->data_dir, sizeof launch->data_dir);
    return launch->has_own_data_dir
               ? 0
               : tc_error_set(err, TC_EIO, "%s: cannot create a directory for the replicas' state: %s", parent,
                              strerror(errno));
}

static int make_file_dirs(struct tc_launch *launch, const char *dir, struct tc_error *err)
{
    (void)snprintf(launch->nodes_dir, sizeof launch->nodes_dir, "%.1000s/nodes", dir);
    (void)snprintf(launch->logs_dir, sizeof launch->logs_dir, "%.1000s/logs", dir);
    const int rc = tc_files_make_path(launch->nodes_dir, err);
    return rc == 0 ? tc_files_make_path(launch->logs_dir, err) : rc;
}

const char *tc_launch_note(const struct tc_launch *launch)
{
    return launch->note;
}

const char *tc_launch_data_dir(const struct tc_launch *launch)
{
    return launch->data_dir;
}

bool tc_launch_is_full(const struct tc_launch *launch, char text[static TC_LAUNCH_FULL_MAX])
{
    const bool is_full = tc_free_bytes(launch->data_dir) < FULL_BYTES;
    if (is_full)
        (void)snprintf(
            text, TC_LAUNCH_FULL_MAX,
            "no space is left in %.200s for the state of the replicas that turncoat started: set data_dir to "
            "a directory with more space",
            launch->data_dir);
    return is_full;
}

static int make_node_files(const struct tc_launch *launch, struct tc_error *err)
{
    char path[TEXT_MAX + 64];
    uint8_t seed[TC_SECRET_SEED_SIZE];
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < count_nodes(launch); i++) {
        uint32_t id = get_node_id(launch, i);
        (void)snprintf(path, sizeof path, "%s/node%u.key", launch->nodes_dir, (unsigned)id);
        tc_keyring_derive_seed(launch->seed, id, seed);
        rc = tc_key_write(path, seed, err);
        explicit_bzero(seed, sizeof seed);
        (void)snprintf(path, sizeof path, "%s/node%u", launch->data_dir, (unsigned)id);
        if (rc == 0 && (id < TC_CLIENT_FIRST || launch->model))
            rc = tc_files_make_path(path, err);
    }
    return rc;
}

/* Creates keys, files and sockets for `turncoat replica`. */
static int make_replicas(struct tc_launch *launch, struct tc_error *err)
{
    int rc = make_public_keys(launch, err);
    if (rc == 0)
        rc = make_node_files(launch, err);
    return rc == 0 ? bind_replicas(launch, err) : rc;
}

int tc_launch_prepare(const struct tc_scenario *scenario, const char *program, const char *dir, uint64_t seed,
                      struct tc_launch **out, struct tc_error *err)
{
    struct tc_launch *launch = calloc(1, sizeof *launch);
    *out = NULL;
    if (!launch)
        return tc_error_set(err, TC_EMEMORY, "no memory to launch a cluster");
    const struct tc_protocol *protocol = tc_protocol_find(scenario->cluster.protocol);
    launch->launcher = protocol ? tc_driver_of(protocol)->launcher : NULL;
    launch->scenario = *scenario;
    launch->seed = seed;
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        launch->listen_fds[i] = -1;
    (void)snprintf(launch->program, sizeof launch->program, "%s", program);
    int rc = fill_config(launch, err);
    if (rc == 0 && *dir)
        rc = make_file_dirs(launch, dir, err);
    if (rc == 0)
        rc = make_data_dir(launch, *dir ? launch->nodes_dir : "/tmp", err);
    if (rc == 0 && !*dir)
        rc = make_file_dirs(launch, launch->data_dir, err);
    if (rc == 0)
        rc = launch->launcher
                 ? launch->launcher->prepare(scenario, launch->data_dir, launch->logs_dir, seed, &launch->launched, err)
                 : make_replicas(launch, err);
    if (rc < 0) {
        tc_launch_free(launch);
        return rc;
    }
    *out = launch;
    return 0;
}

const char *tc_launch_address(const struct tc_launch *launch, uint16_t node)
{
    if (launch->launcher)
        return launch->launcher->address(launch->launched, node);
    return node < launch->replicas ? launch->addresses[node] : NULL;
}

const uint8_t *tc_launch_node_key(const struct tc_launch *launch, uint16_t node)
{
    return launch->launcher ? launch->launcher->node_key(launch->launched, node) : NULL;
}

const char *tc_launch_rpc(const struct tc_launch *launch, uint16_t node)
{
    return launch->launcher && launch->launcher->rpc ? launch->launcher->rpc(launch->launched, node) : NULL;
}

int tc_launch_keys(const struct tc_launch *launch, struct tc_keyring *keys, struct tc_error *err)
{
    uint8_t seed[TC_SECRET_SEED_SIZE];
    int rc = 0;
    if (launch->launcher)
        return launch->launcher->keys(launch->launched, keys, err);
    for (uint32_t i = 0; rc == 0 && i < count_nodes(launch); i++) {
        tc_keyring_derive_seed(launch->seed, get_node_id(launch, i), seed);
        rc = tc_keyring_add_secret(keys, get_node_id(launch, i), seed);
    }
    explicit_bzero(seed, sizeof seed);
    return rc < 0 ? tc_error_set(err, rc, "cannot derive the nodes' keys") : 0;
}

/* ---- starting ---- */

/* The command line of one process. */
struct arguments {
    const char *items[ARGUMENTS_MAX + 1];
    char texts[ARGUMENTS_MAX][TEXT_MAX + 64];
    size_t count;
    const char *second; /* the program of `upgrade`, if that is started; else NULL */
};

static void add_argument(struct arguments *a, const char *option, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds an option and its value; without an option (NULL), the value alone. */
static void add_argument(struct arguments *a, const char *option, const char *format, ...)
{
    va_list values;
    if (a->count + 2 > ARGUMENTS_MAX)
        return;
    if (option)
        a->items[a->count++] = option;
    va_start(values, format);
    (void)vsnprintf(a->texts[a->count], sizeof a->texts[a->count], format, values);
    va_end(values);
    a->items[a->count] = a->texts[a->count];
    a->items[++a->count] = NULL;
}

static int write_config(const struct tc_launch *launch, uint16_t id, tc_dialled_fn *dialled, void *self,
                        struct tc_error *err)
{
    char path[TEXT_MAX + 64];
    struct tc_node_config config = launch->config;
    for (uint16_t to = 0; to < launch->replicas; to++) {
        const char *address = to == id ? launch->addresses[to] : dialled(self, id, to);
        if (!address || strlen(address) >= sizeof config.addresses[to])
            return tc_error_set(err, TC_EUNREACHABLE, "the proxy has no listener for the link from node %u to node %u",
                                (unsigned)id, (unsigned)to);
        (void)snprintf(config.addresses[to], sizeof config.addresses[to], "%s", address);
    }
    if (id < launch->replicas)
        (void)snprintf(config.listen, sizeof config.listen, "%s", launch->addresses[id]);
    (void)snprintf(path, sizeof path, "%s/node%u.json", launch->nodes_dir, (unsigned)id);
    return tc_node_config_write(path, &config, err);
}

static int spawn_node(const struct tc_launch *launch, struct tc_supervisor *supervisor, uint16_t id,
                      const struct arguments *a, const char *data_dir, struct tc_error *err)
{
    char stderr_path[TEXT_MAX + 64];
    (void)snprintf(stderr_path, sizeof stderr_path, "%s/node%u.stderr", launch->logs_dir, (unsigned)id);
    struct tc_process_spec spec = {.node = id,
                                   .argv = a->items,
                                   .listen_fd = id < TC_REPLICAS_MAX ? launch->listen_fds[id] : -1,
                                   .stderr_path = a->second ? NULL : stderr_path,
                                   .data_dir = data_dir,
                                   .home = data_dir};
    return tc_supervisor_spawn(supervisor, &spec, err);
}

static int spawn_replica(const struct tc_launch *launch, struct tc_supervisor *supervisor, uint16_t id,
                         struct arguments *a, struct tc_error *err)
{
    char data_dir[TEXT_MAX + 64];
    (void)snprintf(data_dir, sizeof data_dir, "%s/node%u", launch->data_dir, (unsigned)id);
    const char *other = a->second ? a->second : launch->scenario.cluster.program;
    a->count = 0;
    add_argument(a, NULL, "%s", *other ? other : launch->program);
    add_argument(a, NULL, "replica");
    add_argument(a, "--config", "%s/node%u.json", launch->nodes_dir, (unsigned)id);
    add_argument(a, "--id", "%u", (unsigned)id);
    add_argument(a, "--key", "%s/node%u.key", launch->nodes_dir, (unsigned)id);
    add_argument(a, "--data", "%s", data_dir);
    if (id < TC_CLIENT_FIRST)
        add_argument(a, "--listen-fd", "3");
    if (launch->model) {
        add_argument(a, "--protocol", "%s", tc_protocol_file_path(launch->model));
        add_argument(a, "--lua-dir", "%s", tc_protocol_file_library(launch->model));
    }
    if (launch->scenario.cluster.bug[0])
        add_argument(a, "--bug", "%s", launch->scenario.cluster.bug);
    return spawn_node(launch, supervisor, id, a, data_dir, err);
}

static int spawn_clients(const struct tc_launch *launch, struct tc_supervisor *supervisor, struct arguments *a,
                         struct tc_error *err)
{
    const struct tc_load *load = &launch->scenario.load;
    uint32_t clients = load->clients ? load->clients : launch->clients;
    a->count = 0;
    if (clients == 0)
        return 0;
    add_argument(a, NULL, "%s", launch->program);
    add_argument(a, NULL, "client");
    add_argument(a, "--config", "%s/node%u.json", launch->nodes_dir, (unsigned)TC_CLIENT_FIRST);
    add_argument(a, "--key-dir", "%s", launch->nodes_dir);
    add_argument(a, "--clients", "%u", (unsigned)clients);
    add_argument(a, "--seed", "%llu", (unsigned long long)launch->seed);
    if (load->mode == TC_LOAD_OPEN && load->rate_per_s > 0)
        add_argument(a, "--rate", "%llu", (unsigned long long)(load->rate_per_s < 1 ? 1 : load->rate_per_s + 0.5));
    if (load->value_bytes)
        add_argument(a, "--value-bytes", "%u", (unsigned)load->value_bytes);
    if (load->keys)
        add_argument(a, "--keys", "%u", (unsigned)load->keys);
    if (load->think_ns)
        add_argument(a, "--think", "%lluns", (unsigned long long)load->think_ns);
    return spawn_node(launch, supervisor, TC_CLIENT_FIRST, a, "", err);
}

int tc_launch_start(struct tc_launch *launch, struct tc_supervisor *supervisor, tc_dialled_fn *dialled, void *self,
                    struct tc_error *err)
{
    int rc = launch->has_own_data_dir ? tc_supervisor_scratch(supervisor, launch->data_dir, err) : 0;
    if (rc == 0 && launch->launcher)
        return launch->launcher->start(launch->launched, supervisor, dialled, self, err);
    struct arguments *a = rc == 0 ? calloc(1, sizeof *a) : NULL;
    rc = rc || a ? rc : tc_error_set(err, TC_EMEMORY, "no memory to launch a cluster");
    for (uint32_t i = 0; rc == 0 && i < count_nodes(launch); i++)
        rc = write_config(launch, (uint16_t)get_node_id(launch, i), dialled, self, err);
    for (uint32_t i = 0; rc == 0 && i < (launch->model ? count_nodes(launch) : launch->replicas); i++)
        rc = spawn_replica(launch, supervisor, (uint16_t)get_node_id(launch, i), a, err);
    if (rc == 0 && !launch->model)
        rc = spawn_clients(launch, supervisor, a, err);
    free(a);
    return rc;
}

int tc_launch_restart(const struct tc_launch *launch, struct tc_supervisor *supervisor, uint16_t node, bool is_second,
                      struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &launch->scenario.cluster;
    const char *file = spec->path[0] ? spec->path : launch->scenario.path, *slash = strrchr(file, '/');
    const bool is_relative = slash && spec->upgrade[0] != '/' && strchr(spec->upgrade, '/');
    char path[PATH_MAX];
    struct arguments a = {.second = is_second ? path : NULL};
    if (!tc_cluster_find_version(spec, spec->upgrade, path))
        (void)snprintf(path, sizeof path, "%.*s%s", is_relative ? (int)(slash - file) + 1 : 0, file, spec->upgrade);
    return launch->launcher ? launch->launcher->restart(launch->launched, supervisor, node, a.second, err)
                            : spawn_replica(launch, supervisor, node, &a, err);
}

void tc_launch_free(struct tc_launch *launch)
{
    if (!launch)
        return;
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++)
        tc_files_close(launch->listen_fds[i]);
    if (launch->launcher)
        launch->launcher->free(launch->launched);
    if (launch->has_own_data_dir)
        tc_files_discard(launch->data_dir);
    free(launch);
}
