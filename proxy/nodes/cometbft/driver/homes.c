#include "homes.h"

#include "mounted.h"
#include "proxy/base/net/listen.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/words.h"
#include "proxy/nodes/cometbft/address.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/nodes/cometbft/settings.h"
#include "proxy/nodes/running/running.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOPBACK "127.0.0.1"

/* ---- files ---- */

void tc_home_locate(const struct tc_cluster_spec *spec, uint32_t node, const char *named, struct tc_home *home)
{
    home->spec = spec;
    home->named = named;
    home->node = node;
    home->settings.files = tc_cometbft_files;
    tc_resolve_path(spec->path, named, home->path, sizeof home->path);
}

static void locate_node(const struct tc_cluster_spec *spec, uint32_t node, struct tc_home *home)
{
    tc_home_locate(spec, node, spec->nodes[node].home, home);
}

/* Writes the path of a file, and returns the one by which it is opened: it may be among those of a running replica. */
static const char *find_file(const struct tc_home *home, const char *name, char path[static TC_HOME_PATH_MAX])
{
    const struct tc_cluster_node *node = &home->spec->nodes[home->node];
    tc_home_find_file(home->spec, home->node, home->named, name, path);
    return home->named == node->home ? tc_running_map(node->id, node->home, path) : path;
}

/* Maps a file, as a genesis file may be large. TC_EUSAGE: it is no file, or cannot be read. */
static int map_file(const struct tc_home *home, const char *name, struct tc_slice *text, struct tc_error *err)
{
    char path[TC_HOME_PATH_MAX];
    struct stat st = {0};
    const int fd = open(find_file(home, name, path), O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a FIFO must not block */
    const bool is_file = fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
    void *at = is_file ? mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    const int reason = errno;
    if (fd >= 0)
        close(fd);
    if (at == MAP_FAILED)
        return tc_error_set(err, TC_EUSAGE, "%s: %s", path,
                            fd >= 0 && !is_file ? "expected a file with text" : strerror(reason));
    *text = (struct tc_slice){at, (size_t)st.st_size};
    return 0;
}

static int reject_file(const struct tc_home *home, const char *name, const char *expected, struct tc_error *err)
{
    char path[TC_HOME_PATH_MAX];
    tc_home_find_file(home->spec, home->node, home->named, name, path);
    return tc_error_set(err, TC_EUSAGE, "%s: expected %s", path, expected);
}

static void unmap_file(struct tc_slice *text)
{
    if (text->len > 0)
        munmap((void *)(uintptr_t)text->data, text->len);
    *text = (struct tc_slice){0};
}

bool tc_home_is_running(const struct tc_cluster_spec *spec, uint32_t node)
{
    struct tc_settings settings;
    char name[TC_SETTINGS_PATH_MAX + 32], path[TC_HOME_PATH_MAX];
    struct flock other = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    (void)tc_cometbft_homes_settings(spec, node, &settings, NULL);
    snprintf(name, sizeof name, "%s/blockstore.db/LOCK", settings.files.data);
    tc_home_find_file(spec, node, spec->nodes[node].home, name, path);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_locked = (flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK) ||
                           (fcntl(fd, F_GETLK, &other) == 0 && other.l_type != F_UNLCK);
    close(fd);
    return is_locked;
}

static int read_id(struct tc_home *home, struct tc_error *err)
{
    const struct tc_identity_class *class = &tc_cometbft_identities;
    struct tc_slice text;
    uint8_t key[64];
    int status = map_file(home, home->settings.files.link_key, &text, err);
    if (status < 0)
        return status;
    if (class->parse(text, key) == 0)
        class->id(key + 32, home->id);
    else
        status = reject_file(home, home->settings.files.link_key, class->expected, err);
    explicit_bzero(key, sizeof key);
    unmap_file(&text);
    return status;
}

int tc_home_parse(struct tc_slice config, const struct tc_invocation *invocation, bool is_chain, const char *names,
                  struct tc_settings *settings, struct tc_cometbft_places *places, struct tc_error *err)
{
    const bool is_tendermint = strcmp(invocation->program, "tendermint") == 0; /* CometBFT's name until v0.34.24 */
    const struct tc_cometbft_start start = {
        {(const uint8_t *)invocation->arguments.texts, invocation->arguments.len},
        {(const uint8_t *)invocation->environment.texts, invocation->environment.len},
        is_chain        ? invocation->program
        : is_tendermint ? "TM"
                        : NULL,
        names};
    return tc_cometbft_config_parse(config, &start, settings, places, err);
}

/* Parses home->config, which may be empty. */
static int parse_home(struct tc_home *home, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = home->spec;
    const uint32_t node = home->node;
    struct tc_inspected process = {.pid = (pid_t)spec->nodes[node].pid};
    const bool is_running = process.pid || tc_running_inspect((uint16_t)node, &process);
    char path[TC_HOME_PATH_MAX];
    home->invocation = calloc(1, sizeof *home->invocation);
    if (!home->invocation)
        return tc_error_set(err, TC_EMEMORY, "no memory for the command of a node");
    if (!(is_running && tc_invocation_of_process(&process, home->invocation)) && spec->commands)
        tc_invocation_of_command(&spec->nodes[node].start, home->invocation);
    const bool is_chain = access(find_file(home, TC_COMETBFT_CHAIN_FILE, path), F_OK) == 0;
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    if (tc_home_parse(home->config, home->invocation, is_chain, protocol ? protocol->setting_names : NULL,
                      &home->settings, &home->places, err) < 0)
        return tc_error_wrap(err, "%s/%s", home->path, tc_cometbft_settings.file);
    return 0;
}

static int read_config(struct tc_home *home, struct tc_error *err)
{
    const int status = map_file(home, tc_cometbft_settings.file, &home->config, err);
    return status < 0 ? status : parse_home(home, err);
}

int tc_home_open(const struct tc_cluster_spec *spec, uint32_t node, struct tc_home *home, struct tc_error *err)
{
    locate_node(spec, node, home);
    return read_config(home, err);
}

int tc_home_identify(struct tc_home *home, struct tc_error *err)
{
    const int status = read_config(home, err);
    return status < 0 ? status : read_id(home, err);
}

void tc_home_close(struct tc_home *home)
{
    unmap_file(&home->config);
    free(home->invocation);
    home->invocation = NULL;
}

/* A missing or unreadable file is no error: a run needs only the keys of a home. */
int tc_cometbft_homes_settings(const struct tc_cluster_spec *spec, uint32_t node, struct tc_settings *settings,
                               struct tc_error *err)
{
    struct tc_home home = {0};
    locate_node(spec, node, &home);
    const bool has_file =
        spec->nodes[node].home[0] && map_file(&home, tc_cometbft_settings.file, &home.config, NULL) == 0;
    *settings = home.settings;
    if (!has_file && !spec->commands)
        return 0;
    const int status = parse_home(&home, err);
    if (status == 0)
        *settings = home.settings;
    if (!has_file) /* unknown */
        settings->packet_bytes_max = 0;
    tc_home_close(&home);
    return status < 0 ? status : 1;
}

/* ---- what they say ---- */

static bool is_lab(const struct tc_cluster_spec *spec)
{
    return spec->commands && spec->network == TC_NETWORK_LAB;
}

static bool is_link(const char *address)
{
    struct tc_endpoint endpoint;
    uint16_t from, to;
    return tc_endpoint_parse(address, &endpoint, NULL) == 0 && tc_link_of_ipv4(tc_endpoint_ipv4(&endpoint), &from, &to);
}

/* True if turncoat listens at the address in place of `node`: it does not say where the node itself listens. */
static bool is_turncoats(const struct tc_cluster_spec *spec, uint32_t node, const char *address)
{
    const size_t host_len = strlen(spec->listen_host);
    return is_link(address) || strcmp(address, spec->nodes[node].listen) == 0 ||
           (host_len > 0 && strncmp(address, spec->listen_host, host_len) == 0 && address[host_len] == ':');
}

bool tc_home_dials_turncoat(const struct tc_home *home)
{
    char address[TC_ADDRESS_MAX];
    return tc_cometbft_address_find(home->places.persistent_peers, NULL, address, sizeof address) && is_link(address);
}

bool tc_home_find_peer(const struct tc_home *from, const struct tc_home *to, char address[static TC_ADDRESS_MAX])
{
    return tc_cometbft_address_find(from->places.persistent_peers, to->id, address, TC_ADDRESS_MAX) ||
           tc_cometbft_address_find(from->places.seeds, to->id, address, TC_ADDRESS_MAX);
}

/* Sets the address by which the others dial `node`; "" if none does. In a laboratory a node has one address. */
static int find_dialled(struct tc_cluster_spec *spec, const struct tc_home *homes, uint32_t node, struct tc_error *err)
{
    char address[TC_ADDRESS_MAX], *found = spec->nodes[node].address;
    uint32_t first = 0;
    for (uint32_t from = 0; from < spec->cluster.n; from++) {
        if (from == node || !tc_home_find_peer(&homes[from], &homes[node], address) ||
            is_turncoats(spec, node, address))
            continue;
        if (found[0] && strcmp(found, address) != 0 && is_lab(spec))
            return tc_error_set(err, TC_EUSAGE,
                                "%s/%s dials %s by %s, %s by %s: a laboratory has one address for each node; write the "
                                "same one into both",
                                homes[from].path, tc_cometbft_settings.file, homes[node].path, address,
                                homes[first].path, found);
        if (!found[0])
            first = from;
        if (!found[0])
            memcpy(found, address, sizeof address);
    }
    return 0;
}

static int complete_address(struct tc_cluster_spec *spec, const struct tc_home *homes, uint32_t node,
                            struct tc_error *err)
{
    char *address = spec->nodes[node].address, own[32] = LOOPBACK;
    const struct tc_cometbft_places *places = &homes[node].places;
    const int status = find_dialled(spec, homes, node, err);
    if (status < 0 || address[0])
        return status;
    if (is_lab(spec))
        snprintf(own, sizeof own, "replica-%u", node); /* each name has an address there */
    if (tc_cometbft_address_read(places->external, own, address, TC_ADDRESS_MAX) ||
        tc_cometbft_address_read(places->listen, own, address, TC_ADDRESS_MAX))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s/%s: [p2p] laddr: expected host:port, found '%.*s'", homes[node].path,
                        tc_cometbft_settings.file, (int)places->listen.len, (const char *)places->listen.data);
}

static bool is_loopback(const char *address)
{
    struct tc_endpoint endpoint;
    return tc_endpoint_parse(address, &endpoint, NULL) == 0 && tc_endpoint_is_loopback(&endpoint);
}

/* Outside of a laboratory, a node that answers only on its machine's loopback is out of reach, unless that is this
 * machine's. Root also reaches the loopback of a node that runs here in a network of its own. */
static void complete_rpc(const struct tc_cluster_spec *spec, const struct tc_home *home, struct tc_cluster_node *node)
{
    char host[TC_ADDRESS_MAX];
    const char *colon = strrchr(node->address, ':');
    snprintf(host, sizeof host, "%.*s", colon ? (int)(colon - node->address) : 0, node->address);
    const bool is_inside = is_lab(spec) || (node->at[0] && tc_running_contact(node->id));
    if (!tc_cometbft_address_read(home->places.rpc, is_inside ? LOOPBACK : host, node->rpc, TC_ADDRESS_MAX) ||
        (!is_inside && is_loopback(node->rpc) && !is_loopback(node->address) &&
         !(geteuid() == 0 && tc_home_is_running(spec, node->id))))
        node->rpc[0] = '\0';
}

/* All nodes of a chain have the same genesis file, so the first home's is read. */
static int complete_chain(struct tc_cluster_spec *spec, const struct tc_home *homes, struct tc_error *err)
{
    struct tc_slice text;
    uint32_t node = 0;
    while (node < spec->cluster.n && !homes[node].path[0])
        node++;
    if (node == spec->cluster.n)
        return 0;
    const char *name = homes[node].settings.files.genesis;
    int status = map_file(&homes[node], name, &text, err);
    if (status < 0)
        return status;
    if (!tc_cometbft_genesis_chain(text, spec->cluster.id))
        status = reject_file(&homes[node], name, "a genesis file with a chain_id", err);
    unmap_file(&text);
    return status;
}

/* ---- all of them ---- */

/* Reads the homes. If every address is known, files that are missing or wrong do no harm. */
static int read_homes(const struct tc_cluster_spec *spec, struct tc_home *homes, bool needed, struct tc_error *err)
{
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        if (!spec->nodes[i].home[0])
            continue;
        struct tc_error why = {0};
        locate_node(spec, i, &homes[i]);
        if (tc_home_identify(&homes[i], &why) < 0 && needed) {
            *err = why;
            return why.code;
        }
        for (uint32_t other = 0; needed && other < i; other++)
            if (strcmp(homes[i].id, homes[other].id) == 0)
                return tc_error_set(err, TC_EUSAGE, "%s/%s: expected a key of its own, found that of %s", homes[i].path,
                                    homes[i].settings.files.link_key, homes[other].path);
    }
    return 0;
}

static void find_peers(struct tc_cluster_spec *spec, const struct tc_home *homes, uint32_t node)
{
    char address[TC_ADDRESS_MAX];
    spec->nodes[node].peers_known = homes[node].id[0] != '\0';
    for (uint32_t to = 0; to < spec->cluster.n; to++)
        if (to != node && homes[to].id[0] && tc_home_find_peer(&homes[node], &homes[to], address))
            tc_nodeset_add(&spec->nodes[node].peers, to);
}

/* Rejects an address that another node has too: it would not tell which of them is dialled. */
static int check_address(const struct tc_cluster_spec *spec, const struct tc_home *home, uint32_t node,
                         struct tc_error *err)
{
    const char *own = spec->nodes[node].address;
    for (uint32_t other = 0; other < spec->cluster.n; other++)
        if (other != node && strcmp(own, spec->nodes[other].address) == 0)
            return tc_error_set(err, TC_EUSAGE, "%s/%s: expected an address of its own, found that of replica %u, %s",
                                home->path, tc_cometbft_settings.file, other, own);
    return 0;
}

static int complete_nodes(struct tc_cluster_spec *spec, const struct tc_home *homes, struct tc_error *err)
{
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < spec->cluster.n; i++) {
        struct tc_cluster_node *node = &spec->nodes[i];
        const struct tc_slice moniker = homes[i].places.moniker;
        if (moniker.len > 0 && moniker.len < sizeof node->moniker)
            snprintf(node->moniker, sizeof node->moniker, "%.*s", (int)moniker.len, (const char *)moniker.data);
        find_peers(spec, homes, i);
        if (!node->address[0] && node->home[0]) {
            status = complete_address(spec, homes, i, err);
            if (status == 0)
                status = check_address(spec, &homes[i], i, err);
        }
        if (status == 0 && !node->rpc_given && homes[i].config.len > 0)
            complete_rpc(spec, &homes[i], node);
    }
    return status;
}

int tc_cometbft_homes_complete(struct tc_cluster_spec *spec, struct tc_error *err)
{
    bool lacks_address = false;
    if (tc_cometbft_find_mounted_homes(spec, err) < 0)
        return err->code;
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        lacks_address |= !spec->nodes[i].address[0] && spec->nodes[i].home[0];
    struct tc_home *homes = calloc(spec->cluster.n, sizeof *homes);
    if (!homes)
        return tc_error_set(err, TC_EMEMORY, "no memory for %u homes", spec->cluster.n);
    int status = read_homes(spec, homes, lacks_address, err);
    /* Nodes that are configured to dial turncoat reach it in this machine's network. */
    for (uint32_t i = 0; status == 0 && lacks_address && i < spec->cluster.n; i++)
        if (tc_home_dials_turncoat(&homes[i]))
            spec->network = TC_NETWORK_HOST;
    if (status == 0)
        status = complete_nodes(spec, homes, err);
    if (status == 0 && !spec->id_given)
        status = complete_chain(spec, homes, err);
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        tc_home_close(&homes[i]);
    free(homes);
    return status;
}
