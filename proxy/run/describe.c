/* Writes the run's cluster as a cluster file, with which its traffic can be judged again. */
#include "internal.h"

#include "proxy/wire/keys/keys.h"
#include "reports/out.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_FILE "replica-%u.pub"

static void add_key(struct tc_buf *t, const struct tc_run *run, uint32_t node)
{
    const struct tc_signer_key key = tc_keyring_signer(run->session.keys, node);
    tc_buf_add(t, "\"");
    tc_buf_hex(t, (struct tc_slice){key.bytes, key.len});
    tc_buf_add(t, "\"");
}

/* The port of the listener for each dialler, if every link has its own. */
static void add_link_ports(struct tc_buf *t, struct tc_run *run, uint16_t to)
{
    if (run->scenario->cluster.listen_mode != TC_LISTEN_PER_LINK)
        return;
    tc_buf_add(t, ", link_ports = { ");
    for (uint32_t from = 0; from < run->session.cluster.n; from++) {
        const char *colon = from == to ? NULL : strrchr(tc_run_dialled(&run->nodes, (uint16_t)from, to), ':');
        tc_buf_format(t, "%s%s", from ? ", " : "", colon ? colon + 1 : "0");
    }
    tc_buf_add(t, " }");
}

/* True if the key is too long for an entry of a cluster file, as those of RSA are. */
static bool get_public_key(const struct tc_run *run, uint32_t id, char text[static TC_FOREIGN_TEXT_MAX])
{
    tc_keyring_foreign_text(run->session.keys, id, text);
    return strlen(text) >= TC_PATH_MAX;
}

static void add_replica(struct tc_buf *t, struct tc_run *run, uint16_t id)
{
    char foreign[TC_FOREIGN_TEXT_MAX];
    tc_buf_format(t, "    { id = %u", id);
    tc_buf_lua_field(t, "address", tc_run_node_address(&run->nodes, id));
    if (*tc_run_node_address(&run->nodes, id) || !tc_is_elsewhere(&run->scenario->cluster.nodes[id]))
        tc_buf_lua_field(t, "listen", tc_run_dialled(&run->nodes, TC_NODE_NONE, id));
    else /* a validator that is known only by its key */
        tc_buf_lua_field(t, "at", "elsewhere");
    if (id >= tc_cluster_voters(&run->session.cluster))
        tc_buf_add(t, ", follower = true");
    add_link_ports(t, run, id);
    if (get_public_key(run, id, foreign))
        snprintf(foreign, sizeof foreign, "protocol/" KEY_FILE, id);
    if (tc_keyring_public(run->session.keys, id)) {
        tc_buf_add(t, ",\n      public_key = ");
        add_key(t, run, id);
    } else {
        tc_buf_lua_field(t, "public_key", foreign);
    }
    tc_buf_add(t, " },\n");
}

static void add_client_keys(struct tc_buf *t, const struct tc_run *run)
{
    uint32_t count = run->session.cluster.client_count;
    while (count > 0 && !tc_keyring_public(run->session.keys, TC_CLIENT_FIRST + count - 1))
        count--;
    if (count == 0)
        return;
    tc_buf_add(t, "  client_keys = {\n");
    for (uint32_t i = 0; i < count; i++) {
        tc_buf_add(t, "    ");
        add_key(t, run, TC_CLIENT_FIRST + i);
        tc_buf_add(t, ",\n");
    }
    tc_buf_add(t, "  },\n");
}

static void add_powers(struct tc_buf *t, const struct tc_cluster *c)
{
    uint64_t total = 0;
    for (uint32_t i = 0; i < c->n; i++)
        total += c->powers[i];
    for (uint32_t i = 0; total > 0 && i < c->n; i++)
        tc_buf_format(t, "%s%" PRIu64 "%s", i ? ", " : "  powers = { ", c->powers[i], i + 1 == c->n ? " },\n" : "");
}

/* For 'turncoat check --adapter'. The command may hold a password, so the copy only names the file that has it. */
static void add_adapter(struct tc_buf *t, const struct tc_cluster_spec *spec)
{
    char path[PATH_MAX];
    if (!spec->adapter.start[0] || !realpath(spec->path, path))
        return;
    tc_buf_add(t, "  adapter = { of = ");
    tc_buf_lua(t, path);
    tc_buf_add(t, " },\n");
}

static void add_reads(struct tc_buf *t, const struct tc_cluster *c)
{
    static const char *const reads[] = TC_READS_NAMES, *const levels[] = TC_CONSISTENCY_NAMES;
    if (c->reads != TC_READS_ORDERED || c->consistency != TC_LINEARIZABLE)
        tc_buf_format(t, "  reads = \"%s\", consistency = \"%s\",\n", reads[c->reads], levels[c->consistency]);
    if (c->time_tolerance_ns)
        tc_buf_format(t, "  time_tolerance = %.9f,\n", (double)c->time_tolerance_ns / 1e9);
    if (c->history_unit_ns)
        tc_buf_format(t, "  history_unit = %.9f,\n", (double)c->history_unit_ns / 1e9);
}

static void add_cluster(struct tc_buf *t, struct tc_run *run)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    const struct tc_cluster *c = &run->session.cluster;
    const struct tc_protocol_files *files = &run->session.protocol->files;
    tc_buf_add(t, "return cluster {\n  protocol = ");
    tc_buf_lua(t, files->path ? files->path : run->session.protocol->name);
    if (files->schema_folder)
        tc_buf_lua_field(t, "schemas", files->schema_folder);
    tc_buf_lua_field(t, "id", c->id);
    tc_buf_format(t, ", listen = \"%s\",\n  f = %u",
                  spec->listen_mode == TC_LISTEN_PER_LINK ? "per-link" : "per-destination", c->f);
    if (c->quorum)
        tc_buf_format(t, ", quorum = %u", c->quorum);
    tc_buf_format(t, ", clients = %u, checkpoint_interval = %u, window = %u, batch_max = %u, pipeline_max = %u,\n",
                  c->client_count, c->checkpoint_interval, c->window, c->batch_max, c->pipeline_max);
    tc_buf_format(t, "  view_timeout = %.9g, view_timeout_max = %.9g, authentication = \"%s\",\n",
                  (double)c->view_timeout_ns / 1e9, (double)c->view_timeout_max_ns / 1e9,
                  c->request_authentication == TC_AUTH_MAC ? "mac" : "signature");
    if (run->nodes.driver->settings || c->round_delta_ns || c->decision_wait_ns)
        tc_buf_format(t, "  view_timeout_step = %.9g, decision_pause = %.9g,\n", (double)c->round_delta_ns / 1e9,
                      (double)c->decision_wait_ns / 1e9);
    if (tc_scenario_recovery_bound_ns(run->scenario))
        tc_buf_format(t, "  recovery_bound = %.9g,\n", (double)tc_scenario_recovery_bound_ns(run->scenario) / 1e9);
    if (c->forgets_votes)
        tc_buf_add(t, "  stores_votes = false,\n");
    if (c->waits_for_work)
        tc_buf_add(t, "  idles = true,\n");
    if (c->settings[0]) {
        tc_buf_add(t, "  settings = ");
        tc_buf_lua(t, c->settings);
        tc_buf_add(t, ",\n");
    }
    add_reads(t, c);
    add_powers(t, c);
    add_adapter(t, spec);
    tc_buf_add(t, "  replicas = {\n");
    for (uint32_t i = 0; i < c->n; i++)
        add_replica(t, run, (uint16_t)i);
    tc_buf_add(t, "  },\n");
    add_client_keys(t, run);
    tc_buf_add(t, "}\n");
}

/* Writes DIR/protocol/NAME, unless the name leads out of that folder. */
static int write_copy(const char *dir, const char *name, struct tc_slice bytes, struct tc_error *err)
{
    char folder[PATH_MAX];
    TC_AUTO(tc_buf) text = {0};
    if (name[0] == '/' || name[0] == '~' || strstr(name, "..") ||
        snprintf(folder, sizeof folder, "%s/protocol/%s", dir, name) >= (int)sizeof folder)
        return 0;
    char *slash = strrchr(folder, '/');
    *slash = '\0';
    tc_buf_bytes(&text, (const char *)bytes.data, bytes.len);
    int result = tc_files_make_path(folder, err);
    if (result == 0)
        result = tc_out_file(folder, slash + 1, &text, err);
    return result;
}

/* Keeps the protocol file and its schemas, so that the directory can be judged on another machine. */
static int copy_protocol(const char *dir, const struct tc_protocol_files *files, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    int result = tc_buf_load(&text, files->path, TC_BUF_MAX, err);
    if (result == 0)
        result = write_copy(dir, strrchr(files->path, '/') + 1, (struct tc_slice){(uint8_t *)text.data, text.len}, err);
    for (uint32_t i = 0; result == 0 && i < files->schema_count; i++)
        result = write_copy(dir, files->schemas[i].name, files->schemas[i].text, err);
    return result;
}

static int write_long_keys(const struct tc_run *run, struct tc_error *err)
{
    char text[TC_FOREIGN_TEXT_MAX], name[32];
    int result = 0;
    for (uint32_t i = 0; result == 0 && i < run->session.cluster.n; i++) {
        snprintf(name, sizeof name, KEY_FILE, i);
        if (get_public_key(run, i, text))
            result = write_copy(run->dir, name, (struct tc_slice){(const uint8_t *)text, strlen(text)}, err);
    }
    return result;
}

int tc_run_describe_cluster(struct tc_run *run, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    tc_buf_add(&text, "-- The cluster of this run, as it was on the wire. To judge the run's capture again:\n"
                      "--\n"
                      "--   turncoat check trace.pcap\n");
    add_cluster(&text, run);
    int result = tc_out_file(run->dir, "cluster.lua", &text, err);
    if (result == 0)
        result = write_long_keys(run, err);
    const struct tc_protocol_files *files = &run->session.protocol->files;
    return result == 0 && files->path ? copy_protocol(run->dir, files, err) : result;
}
