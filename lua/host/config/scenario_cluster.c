/* Reads cluster { … } (replicas that run already) and reference { … } (replicas that turncoat starts). */
#include "protocol_file.h"
#include "proxy/base/names.h"
#include "proxy/base/shell.h"
#include "proxy/base/words.h"
#include "proxy/wire/described/described.h"
#include "reference/replica/bugs.h"
#include "reference/replica/replica.h"
#include "scenario_read.h"
#include "scenario_signatures.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void tc_scenario_cluster_defaults(struct tc_cluster_spec *spec, struct tc_load *load)
{
    *spec = (struct tc_cluster_spec){.start = true};
    snprintf(spec->protocol, sizeof spec->protocol, "%s", tc_protocols[0]->name);
    spec->cluster.client_count = 4;
    tc_cluster_defaults(&spec->cluster);
    if (load)
        *load =
            (struct tc_load){.mode = TC_LOAD_CLOSED, .clients = 4, .rate_per_s = 1000, .value_bytes = 64, .keys = 64};
}

/* The cluster file of a run names its protocol file and schemas by absolute paths. If such a path leads nowhere, as on
 * another machine, it is replaced by that of the copy `name` in the run directory. */
static void use_copy(const char *cluster, const char *name, char path[static 2 * TC_PATH_MAX])
{
    char copy[2 * TC_PATH_MAX];
    snprintf(copy, sizeof copy, "%.*sprotocol%s", tc_folder_len(cluster), cluster, name);
    if (access(path, F_OK) != 0 && access(copy, F_OK) == 0)
        memcpy(path, copy, sizeof copy);
}

/* A protocol file: its path, relative to the file that names it, or its name in the library. False: there is none. */
static bool load_protocol(struct tc_reader *r, const char *key, const char *name, const char *schemas,
                          char out[static TC_NAME_MAX])
{
    const char *lua_dir = tc_sandbox_of(r->L)->lua_dir, *slash = strrchr(r->source->path, '/');
    const int folder = slash && name[0] != '/' ? (int)(slash - r->source->path) + 1 : 0;
    const struct tc_protocol *protocol;
    char path[2 * TC_PATH_MAX], beside[2 * TC_PATH_MAX];
    struct tc_error err = {0};
    snprintf(beside, sizeof beside, "%.*s%s",
             schemas[0] == '/' ? 0
             : slash           ? (int)(slash - r->source->path) + 1
                               : 0,
             r->source->path, schemas[0] ? schemas : ".");
    if (tc_script_is_path(name))
        snprintf(path, sizeof path, "%.*s%s", folder, r->source->path, name);
    else if (tc_script_find(lua_dir, "models", name, path, NULL) != 0)
        snprintf(path, sizeof path, "%s/protocols/%s.lua", lua_dir, name);
    if (name[0] == '/') {
        use_copy(r->source->path, strrchr(name, '/'), path);
        use_copy(r->source->path, "", beside);
    }
    const int rc = tc_protocol_file_load(lua_dir, path, beside, &protocol, &err);
    if (rc == TC_ENOT_FOUND && !tc_script_is_path(name))
        return false;
    if (rc != 0)
        tc_read_fail(r, key, "%s: %s", key, err.text);
    else
        snprintf(out, TC_NAME_MAX, "%s", protocol->name);
    return true;
}

void tc_read_protocol(struct tc_reader *r, const char *path, const char *name, const char *schemas,
                      char out[static TC_NAME_MAX])
{
    const char *words[32] = {NULL};
    size_t count = 0;
    const struct tc_protocol *known = tc_protocol_find(name);
    if ((!known || tc_described_of(known)) && load_protocol(r, path, name, schemas, out)) /* perhaps other schemas */
        return;
    if (known) {
        snprintf(out, TC_NAME_MAX, "%s", name);
        return;
    }
    for (size_t i = 0; tc_protocols[i] && count < 32; i++)
        words[count++] = tc_protocols[i]->name;
    const char *near = tc_lua_nearest(name, words, count);
    tc_read_fail(r, path, "unknown protocol '%s'%s%s%s (there is: %s%s)", name, near ? "; did you mean '" : "",
                 near ? near : "", near ? "'?" : "", count ? words[0] : "none", count > 1 ? ", …" : "");
}

static bool is_address(const char *text)
{
    const char *colon = strrchr(text, ':');
    if (!colon || colon == text)
        return false;
    /* a bare IPv6 address: the port's colon is ambiguous */
    if (text[0] != '[' && memchr(text, ':', (size_t)(colon - text)))
        return false;
    char *end;
    unsigned long port = strtoul(colon + 1, &end, 10);
    return colon[1] >= '0' && colon[1] <= '9' && !*end && port >= 1 && port <= 65535;
}

static bool read_address(struct tc_reader *r, int table, const char *path, const char *key, char *to)
{
    char full[160];
    if (!tc_read_string(r, table, path, key, to, TC_ADDRESS_MAX))
        return false;
    if (is_address(to))
        return true;
    snprintf(full, sizeof full, "%s.%s", path, key);
    lua_pushstring(r->L, to);
    tc_read_mistake(r, full, "host:port (as in \"127.0.0.1:7000\")", -1);
    return false;
}

/* Accepts host:port, or an http URL; tcp://host:port is the form in CometBFT's own files. */
static bool is_rpc_address(const char *text, const char *origin)
{
    const bool is_url = strncmp(text, "http://", 7) == 0 || strncmp(text, "https://", 8) == 0;
    const char *host = is_url || strncmp(text, "tcp://", 6) == 0 ? strchr(origin, '/') + 2 : origin;
    const char *after = host[0] == '[' ? strchr(host, ']') : host;
    for (const char *at = text; *at; at++)
        if ((unsigned char)*at <= ' ' || *at == '"')
            return false;
    if (is_url)
        return is_address(host) || (*host && after && !strchr(after, ':'));
    return is_address(host) && strspn(text + strlen(origin), "/") == strlen(text) - strlen(origin);
}

static void read_rpc(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node)
{
    char full[160];
    node->rpc_given = tc_read_string(r, table, path, "rpc", node->rpc_url, sizeof node->rpc_url);
    tc_shell_origin(node->rpc_url, node->rpc, sizeof node->rpc);
    if (!node->rpc_url[0] || is_rpc_address(node->rpc_url, node->rpc))
        return;
    snprintf(full, sizeof full, "%s.rpc", path);
    lua_pushfstring(r->L, "%s%s", node->rpc, strcmp(node->rpc, node->rpc_url) == 0 ? "" : TC_SHELL_WITHHELD);
    tc_read_mistake(r, full, "host:port or a URL (as in \"127.0.0.1:26657\")", -1);
}

static void read_link_ports(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node)
{
    char full[96];
    if (!tc_read_table(r, table, path, "link_ports", "a list of ports, one for each replica that dials"))
        return;
    size_t count = lua_rawlen(r->L, -1);
    snprintf(full, sizeof full, "%s.link_ports", path);
    for (size_t i = 1; i <= count && i <= TC_REPLICAS_MAX && !r->code; i++) {
        int is_integer;
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        lua_Integer port = lua_tointegerx(r->L, -1, &is_integer);
        if (is_integer && port >= 0 && port <= 65535)
            node->link_ports[i - 1] = (uint16_t)port;
        else
            tc_read_mistake(r, full, "ports from 0 to 65535", -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* Reads the public key at the top of the stack as lower-case text; "": not known. That of a validator may also be a
 * secp256k1 key or an address (struct tc_signer_key), and `to` then has room for 66 digits. */
static void read_public_key(struct tc_reader *r, const char *path, bool is_validator, char *to)
{
    size_t len = 0;
    const char *text = lua_type(r->L, -1) == LUA_TSTRING ? lua_tolstring(r->L, -1, &len) : NULL;
    const bool fits = len == 0 || len == TC_PUBLIC_KEY_TEXT - 1 || (is_validator && (len == 66 || len == 40));
    if (!text || !fits || strspn(text, "0123456789abcdefABCDEF") != len) {
        tc_read_mistake(r, path,
                        is_validator ? "64 or 66 hexadecimal digits, or the 40 of an address" : "64 hexadecimal digits",
                        -1);
        return;
    }
    for (size_t i = 0; i < len; i++)
        to[i] = text[i] >= 'A' && text[i] <= 'F' ? (char)(text[i] - 'A' + 'a') : text[i];
    to[len] = 0;
}

static void read_own_public_key(struct tc_reader *r, int table, const char *path, const char *protocol,
                                struct tc_cluster_node *node)
{
    char full[96];
    const struct tc_protocol *known = tc_protocol_find(protocol);
    snprintf(full, sizeof full, "%s.public_key", path);
    if (r->code)
        return;
    if (known && (known->foreign_keys || tc_described_of(known))) { /* its format is known when it is read */
        tc_read_string(r, table, path, "public_key", node->public_key, sizeof node->public_key);
        return;
    }
    if (lua_getfield(r->L, table, "public_key") != LUA_TNIL)
        read_public_key(r, full, known && known->transport, node->public_key);
    lua_pop(r->L, 1);
}

static uint32_t find_key_line(const struct tc_reader *r, const char *path, const char *key)
{
    char full[160];
    snprintf(full, sizeof full, "%s.%s", path, key);
    return tc_source_line(r->source, full, r->line);
}

void tc_read_service_line(struct tc_reader *r)
{
    if (luaL_getmetafield(r->L, -1, "line") == LUA_TNIL)
        return;
    r->line = (uint32_t)lua_tointeger(r->L, -1);
    lua_pop(r->L, 1);
}

/* The replica on top of the stack, the `place`-th of the list. */
static void read_name(struct tc_reader *r, int table, const char *path, struct tc_cluster_spec *spec, uint32_t id)
{
    char *name = spec->nodes[id].name;
    tc_read_string(r, table, path, "name", name, sizeof spec->nodes[id].name);
    if (r->code || !*name)
        return;
    if (!tc_is_replica_name(name))
        tc_read_fail(r, path,
                     "name: expected letters, digits and ._- (not a number, or a client such as c0), found \"%s\"",
                     name);
    for (uint32_t other = 0; other < TC_REPLICAS_MAX && !r->code; other++)
        if (other != id && strcmp(name, spec->nodes[other].name) == 0)
            tc_read_fail(r, path, "name: expected a different name for each replica, found \"%s\" twice", name);
}

static void read_replica(struct tc_reader *r, struct tc_cluster_spec *spec, uint32_t place, struct tc_nodeset *seen)
{
    char path[64];
    uint64_t id = place - 1;
    int table = lua_gettop(r->L);
    snprintf(path, sizeof path, "replicas.id#%u", place);
    tc_read_service_line(r);
    tc_read_api_keys(r, table, path, "a replica", TC_API_REPLICA);
    tc_read_integer(r, table, "replicas", "id", 0, TC_REPLICAS_MAX - 1, &id);
    if (r->code)
        return;
    if (tc_nodeset_has(seen, (uint32_t)id)) {
        tc_read_fail(r, path, "replicas[%u]: id %llu is given twice", place, (unsigned long long)id);
        return;
    }
    tc_nodeset_add(seen, (uint32_t)id);
    struct tc_cluster_node *node = &spec->nodes[id];
    node->id = (uint16_t)id;
    tc_read_string(r, table, path, "home", node->home, sizeof node->home);
    const bool has_address = read_address(r, table, path, "address", node->address);
    read_address(r, table, path, "listen", node->listen);
    read_link_ports(r, table, path, node);
    tc_read_string(r, table, path, "key", node->key, sizeof node->key);
    tc_read_string(r, table, path, "bls_key", node->bls_key, sizeof node->bls_key);
    tc_read_string(r, table, path, "identity", node->identity, sizeof node->identity);
    tc_read_string(r, table, path, "key_password", node->key_password, sizeof node->key_password);
    read_own_public_key(r, table, path, spec->protocol, node);
    tc_location_read(r, table, path, node);
    const bool is_key_alone = tc_is_elsewhere(node) && node->public_key[0];
    if (!has_address && !is_key_alone && !node->home[0] && !spec->start && !r->code)
        tc_read_fail(r, path,
                     "replicas[%u].address: expected host:port of replica %llu (as in address = "
                     "\"127.0.0.1:7000\"), found nothing",
                     place, (unsigned long long)id);
    read_rpc(r, table, path, node);
    node->address_line = find_key_line(r, path, "address");
    node->listen_line = find_key_line(r, path, "listen");
    node->log_line = find_key_line(r, path, "log");
    node->rpc_line = find_key_line(r, path, "rpc");
    uint64_t pid;
    if (tc_read_integer(r, table, path, "pid", 1, INT32_MAX, &pid))
        node->pid = (uint32_t)pid;
    read_name(r, table, path, spec, node->id);
    tc_read_string(r, table, path, "container", node->container, sizeof node->container);
    tc_read_string(r, table, path, "organisation", node->organisation, sizeof node->organisation);
    tc_start_read(r, table, path, &node->start);
    tc_votes_read(r, table, path, node);
    tc_other_starts_read(r, table, node);
    tc_ports_read(r, table, path, node->ports);
    tc_tls_spec_read(r, table, path, &node->tls);
    tc_home_files_read(r, path, spec->protocol, node);
}

/* The table of the replica on top of the stack completed by what the cluster says of all. */
static void complete_replica(struct tc_reader *r, int cluster, uint32_t place)
{
    const int replica = lua_gettop(r->L);
    lua_Integer id = (lua_Integer)place - 1;
    if (lua_getfield(r->L, replica, "id") == LUA_TNUMBER)
        id = lua_tointeger(r->L, -1);
    lua_pop(r->L, 1);
    tc_start_inherit(r, cluster, replica, (uint32_t)id);
}

/* Without a list, the cluster says all about its `n` replicas. */
static void make_replicas(struct tc_reader *r, int table)
{
    uint64_t n = 0;
    const bool has_list = lua_getfield(r->L, table, "replicas") != LUA_TNIL;
    const bool has_address = lua_getfield(r->L, table, "address") != LUA_TNIL;
    const bool has_home = lua_getfield(r->L, table, "home") != LUA_TNIL;
    lua_pop(r->L, 3);
    if (has_list || (!has_address && !has_home) ||
        !tc_read_integer(r, table, "", "n", TC_CLUSTER_N_MIN, TC_REPLICAS_MAX, &n))
        return;
    lua_createtable(r->L, (int)n, 0);
    for (uint64_t i = 1; i <= n; i++) {
        lua_newtable(r->L);
        lua_rawseti(r->L, -2, (lua_Integer)i);
    }
    lua_setfield(r->L, table, "replicas");
}

static void read_replicas(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    struct tc_nodeset seen = {0};
    make_replicas(r, table);
    if (!tc_read_table(r, table, "", "replicas", "a list like { { id = 0, address = \"127.0.0.1:7000\" }, … }"))
        return;
    size_t count = lua_rawlen(r->L, -1);
    for (size_t i = 1; i <= count && i <= TC_REPLICAS_MAX && !r->code; i++) {
        const bool is_table = lua_rawgeti(r->L, -1, (lua_Integer)i) == LUA_TTABLE;
        if (is_table)
            complete_replica(r, table, (uint32_t)i);
        if (is_table)
            read_replica(r, spec, (uint32_t)i, &seen);
        else
            tc_read_mistake(r, "replicas", "a list of tables { id = …, address = … }", -1);
        lua_pop(r->L, 1);
    }
    if (count < TC_CLUSTER_N_MIN || count > TC_REPLICAS_MAX)
        tc_read_fail(r, "replicas", "replicas: expected %d to %d, found %zu", TC_CLUSTER_N_MIN, TC_REPLICAS_MAX, count);
    for (uint32_t i = 0; i < count && !r->code; i++)
        if (!tc_nodeset_has(&seen, i))
            tc_read_fail(r, "replicas", "replicas: ids must be 0 to %zu, %u is missing", count - 1, i);
    lua_pop(r->L, 1);
    if (!r->code)
        spec->cluster.n = (uint32_t)count;
}

static void read_client_keys(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    char path[64];
    size_t most = sizeof spec->client_keys / sizeof *spec->client_keys;
    if (!tc_read_table(r, table, "", "client_keys", "a list of texts of 64 hexadecimal digits"))
        return;
    size_t count = lua_rawlen(r->L, -1);
    if (count > most)
        tc_read_fail(r, "client_keys", "client_keys: expected at most %zu, found %zu", most, count);
    for (size_t i = 1; i <= count && !r->code; i++) {
        snprintf(path, sizeof path, "client_keys[%zu]", i);
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        read_public_key(r, path, false, spec->client_keys[i - 1]);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

static bool read_u32(struct tc_reader *r, int table, const char *key, uint64_t min, uint64_t max, uint32_t *to)
{
    uint64_t number;
    if (!tc_read_integer(r, table, "", key, min, max, &number))
        return false;
    *to = (uint32_t)number;
    return true;
}

static void read_idles(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    if (r->code)
        return;
    const int type = lua_getfield(r->L, table, "idles");
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        tc_read_mistake(r, "idles", "true or false", -1);
    spec->idles_given = type == LUA_TBOOLEAN;
    spec->cluster.waits_for_work = lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
}

static void read_udp(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    const int type = lua_getfield(r->L, table, "udp");
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        tc_read_mistake(r, "udp", "true or false", lua_gettop(r->L));
    spec->has_udp = type != LUA_TNIL;
    spec->blocks_udp = spec->has_udp && !lua_toboolean(r->L, -1);
    lua_pop(r->L, 1);
}

static void read_tunables(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    struct tc_cluster *cluster = &spec->cluster;
    static const char *const ways[] = {"signature", "mac"};
    static const char *const losses[] = {"retransmitted", "final"};
    int way = TC_AUTH_SIGNATURE;
    spec->id_given = tc_read_string(r, table, "", "id", cluster->id, sizeof cluster->id);
    spec->checkpoints_given = read_u32(r, table, "checkpoint_interval", 1, 1000000, &cluster->checkpoint_interval);
    read_u32(r, table, "window", 2, 4000000, &cluster->window);
    read_u32(r, table, "batch_max", 1, 1024, &cluster->batch_max);
    read_u32(r, table, "pipeline_max", 1, 4096, &cluster->pipeline_max);
    spec->view_timeout_given = tc_read_seconds(r, table, "", "view_timeout", 0.001, 3600, &cluster->view_timeout_ns);
    spec->view_timeout_max_given =
        tc_read_seconds(r, table, "", "view_timeout_max", 0.001, 86400, &cluster->view_timeout_max_ns);
    const bool has_step = tc_read_seconds(r, table, "", "view_timeout_step", 0, 86400, &cluster->round_delta_ns);
    const bool has_pause = tc_read_seconds(r, table, "", "decision_pause", 0, 86400, &cluster->decision_wait_ns);
    /* 0 would mean that the key is not given. */
    cluster->round_delta_ns += has_step && cluster->round_delta_ns == 0;
    cluster->decision_wait_ns += has_pause && cluster->decision_wait_ns == 0;
    tc_read_seconds(r, table, "", "time_tolerance", 0.001, 86400, &cluster->time_tolerance_ns);
    tc_read_seconds(r, table, "", "recovery_bound", 0, 86400, &spec->recovery_bound_ns);
    tc_read_seconds(r, table, "", "ready_timeout", 0.001, 86400, &spec->ready_timeout_ns);
    tc_read_seconds(r, table, "", "start_time", 0, 3600, &spec->start_time_ns);
    spec->decision_timeout_given =
        tc_read_seconds(r, table, "", "decision_timeout", 0, 86400, &spec->decision_timeout_ns);
    if (tc_read_choice(r, table, "", "authentication", ways, 2, &way))
        cluster->request_authentication = (enum tc_authentication)way;
    if (tc_read_choice(r, table, "", "loss", losses, 2, &way)) {
        cluster->retransmits = way == 0;
        cluster->loses_for_good = way == 1;
    }
    if (lua_getfield(r->L, table, "stores_votes") != LUA_TNIL)
        cluster->forgets_votes = !tc_read_flag(r, table, "stores_votes", "stores_votes", "true or false");
    lua_pop(r->L, 1);
    tc_reads_read(r, table, spec);
    read_udp(r, table, spec);
    if (cluster->view_timeout_max_ns < cluster->view_timeout_ns)
        cluster->view_timeout_max_ns = cluster->view_timeout_ns;
    if (!r->code && cluster->window <= cluster->checkpoint_interval)
        tc_read_fail(r, "window", "window: expected more than checkpoint_interval (%u), found %u",
                     cluster->checkpoint_interval, cluster->window);
}

void tc_load_read(struct tc_reader *r, int table, const char *path, struct tc_load *load)
{
    static const char *const modes[] = {"closed", "open"};
    uint64_t number;
    int mode;
    tc_read_api_keys(r, table, path, "a load", TC_API_LOAD);
    if (tc_read_choice(r, table, path, "mode", modes, 2, &mode))
        load->mode = (enum tc_load_mode)mode;
    if (tc_read_integer(r, table, path, "clients", 1, TC_NODES_MAX - TC_CLIENT_FIRST, &number))
        load->clients = (uint32_t)number;
    tc_read_number(r, table, path, "rate", 0.001, 1e7, &load->rate_per_s);
    if (tc_read_integer(r, table, path, "value_bytes", 0, 4096, &number))
        load->value_bytes = (uint32_t)number;
    if (tc_read_integer(r, table, path, "keys", 1, 1000000, &number))
        load->keys = (uint32_t)number;
    tc_read_seconds(r, table, path, "think", 0, 3600, &load->think_ns);
}

static void read_bug(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    if (!tc_read_string(r, table, "", "bug", spec->bug, sizeof spec->bug) || !spec->bug[0])
        return;
    if (!spec->start) {
        tc_read_fail(r, "bug", "bug: only reference { … } replicas have seeded bugs");
        return;
    }
    if (tc_bug_find(spec->bug)) {
        char protocols[TC_BUG_PROTOCOLS_SIZE];
        if (spec->protocol[0] && !tc_bug_bit_of(spec->protocol, spec->bug))
            tc_read_fail(r, "bug", "bug '%s' is of %s, this cluster speaks %s", spec->bug,
                         tc_bug_protocols(spec->bug, protocols), spec->protocol);
        return;
    }
    const struct tc_bug_row *bugs[TC_BUGS_MAX];
    const char *words[TC_BUGS_MAX];
    const size_t count = tc_bug_list(bugs);
    for (size_t i = 0; i < count; i++)
        words[i] = bugs[i]->name;
    const char *near = tc_lua_nearest(spec->bug, words, count);
    tc_read_fail(r, "bug", "unknown bug '%s'%s%s%s", spec->bug, near ? "; did you mean '" : "", near ? near : "",
                 near ? "'?" : "");
}

static void read_byte_size(struct tc_reader *r, int table, struct tc_cluster_spec *spec)
{
    struct tc_cluster *cluster = &spec->cluster;
    uint32_t n = 0;
    read_replicas(r, table, spec);
    tc_followers_count(r, spec);
    if (read_u32(r, table, "n", TC_CLUSTER_N_MIN, TC_REPLICAS_MAX, &n) && n != tc_cluster_voters(cluster)) {
        lua_getfield(r->L, table, "replicas");
        if (!lua_isnil(r->L, -1) && n != cluster->n)
            tc_read_fail(r, "n", "n: %u, but %u replicas are listed", n, cluster->n);
        lua_pop(r->L, 1);
        cluster->n = n;
    }
    cluster->f = tc_protocol_faults_max(tc_cluster_voters(cluster));
    /* 0 means "default" elsewhere; here it is the default only if n replicas tolerate no fault. */
    read_u32(r, table, "f", cluster->f > 0, tc_cluster_voters(cluster) - 1, &cluster->f);
    read_u32(r, table, "quorum", TC_CLUSTER_QUORUM_MIN, tc_cluster_voters(cluster), &cluster->quorum);
    for (uint32_t i = 0; i < cluster->n; i++)
        spec->nodes[i].id = (uint16_t)i;
}

/* Beside its own entries a cluster may have those of a replica, for all of them. */
static void read_keys(struct tc_reader *r, int table, const char *kind)
{
    const char *known[128];
    size_t count = tc_api_names(TC_API_CLUSTER, known, 64);
    count += tc_api_names(TC_API_REPLICA, known + count, 64);
    tc_read_keys(r, table, "", kind, known, count);
}

void tc_cluster_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec, struct tc_load *load)
{
    static const char *const modes[] = {"per-link", "per-destination"};
    const char *kind = tc_declared_kind(r->L, table);
    const struct tc_source *before = r->source;
    uint32_t before_line = r->line;
    r->source = tc_declared_source(r->L, table, &r->line);
    spec->start = kind && strcmp(kind, "reference") == 0;
    tc_cluster_extend(r, table, spec);
    read_keys(r, table, kind ? kind : "a cluster");
    char protocol[TC_PATH_MAX], schemas[TC_PATH_MAX] = "";
    tc_read_string(r, table, "", "schemas", schemas, sizeof schemas);
    if (tc_read_string(r, table, "", "protocol", protocol, sizeof protocol))
        tc_read_protocol(r, "protocol", protocol, schemas, spec->protocol);
    tc_cluster_add_defaults(r, table, spec->protocol);
    read_byte_size(r, table, spec);
    if (tc_read_table(r, table, "", "load", "a table like { mode = \"closed\", clients = 4 }")) {
        struct tc_load unused;
        tc_read_service_line(r);
        tc_load_read(r, lua_gettop(r->L), "load", load ? load : &unused);
        tc_chain_load_read(r, lua_gettop(r->L), &spec->chain_load);
        tc_start_read(r, lua_gettop(r->L), "load", &spec->clients);
        tc_tls_spec_read(r, lua_gettop(r->L), "load", &spec->client_tls);
        tc_client_home_read(r, lua_gettop(r->L), spec);
        read_address(r, lua_gettop(r->L), "load", "address", spec->client_address);
        tc_ports_read(r, lua_gettop(r->L), "load", spec->client_ports);
        lua_pop(r->L, 1);
    }
    if (read_u32(r, table, "clients", 0, TC_NODES_MAX - TC_CLIENT_FIRST, &spec->cluster.client_count) && load)
        load->clients = spec->cluster.client_count;
    else if (load)
        spec->cluster.client_count = load->clients;
    read_client_keys(r, table, spec);
    int mode;
    if (tc_read_choice(r, table, "", "listen", modes, 2, &mode))
        spec->listen_mode = (enum tc_listen_mode)mode;
    tc_read_string(r, table, "", "listen_host", spec->listen_host, sizeof spec->listen_host);
    tc_read_string(r, table, "", "data_dir", spec->data_dir, sizeof spec->data_dir);
    tc_read_string(r, table, "", "version", spec->version, sizeof spec->version);
    tc_read_string(r, table, "", "application", spec->application, sizeof spec->application);
    read_u32(r, table, "vote_extensions", 1, 1000000, &spec->vote_extensions);
    tc_read_string(r, table, "", "rpc_ca", spec->rpc_ca, sizeof spec->rpc_ca);
    tc_powers_read(r, table, spec);
    read_idles(r, table, spec);
    tc_settings_read(r, table, spec->cluster.settings);
    read_tunables(r, table, spec);
    tc_links_read(r, table, spec);
    tc_signatures_read(r, table, &spec->signatures);
    read_bug(r, table, spec);
    tc_adapter_spec_read(r, table, &spec->adapter);
    const struct tc_protocol *known = spec->start ? tc_protocol_find(spec->protocol) : NULL;
    if (known && known->votes_weigh && spec->cluster.quorum > 0 && tc_replica_find(known->name))
        tc_read_fail(r, "quorum", "quorum: %s counts voting power, more than two thirds of it", known->name);
    tc_start_check(r, table, spec);
    tc_tls_spec_check(r, table, spec);
    lua_getfield(r->L, table, "replicas");
    if (!r->code && !spec->start && lua_isnil(r->L, -1))
        tc_read_fail(r, "", "a cluster needs its replicas: replicas = { { id = 0, address = \"127.0.0.1:7000\" }, … }");
    lua_pop(r->L, 1);
    if (r->source != before || spec->base_files)
        snprintf(spec->path, sizeof spec->path, "%s", r->source->path);
    if (!r->code) {
        r->source = before;
        r->line = before_line;
        r->bases[0] = NULL;
    }
}
