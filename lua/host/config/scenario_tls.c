/* Reads the certificates of clusters with TLS links. The files themselves are read when a run begins. */
#include "scenario_read.h"

#include <stdio.h>

static void require_file(struct tc_reader *r, const char *path, const char *key, const char *given)
{
    char full[200];
    snprintf(full, sizeof full, "%s.%s", path, key);
    if (!given[0] && !r->code)
        tc_read_mistake(r, full, "a file with PEM, DER or PKCS#12", 0);
}

void tc_tls_spec_read(struct tc_reader *r, int table, const char *path, struct tc_tls_spec *tls)
{
    char full[160];
    if (!tc_read_table(r, table, path, "tls", "a table like { certificate = \"node0.crt\", key = \"node0.key\" }"))
        return;
    const int entries = lua_gettop(r->L);
    snprintf(full, sizeof full, "%s.tls", path);
    tls->line = tc_source_line(r->source, full, r->line);
    tc_read_api_keys(r, entries, full, "tls", TC_API_TLS);
    tc_read_string(r, entries, full, "certificate", tls->certificate, sizeof tls->certificate);
    tc_read_string(r, entries, full, "key", tls->key, sizeof tls->key);
    tc_read_string(r, entries, full, "ca", tls->ca, sizeof tls->ca);
    tc_read_string(r, entries, full, "password", tls->password, sizeof tls->password);
    tc_read_string(r, entries, full, "client_certificate", tls->client_certificate, sizeof tls->client_certificate);
    tc_read_string(r, entries, full, "client_key", tls->client_key, sizeof tls->client_key);
    require_file(r, full, "certificate", tls->certificate);
    if (tls->client_key[0])
        require_file(r, full, "client_certificate", tls->client_certificate);
    lua_pop(r->L, 1);
}

void tc_tls_spec_check(struct tc_reader *r, int cluster, const struct tc_cluster_spec *spec)
{
    uint32_t count = 0;
    const bool is_given = lua_getfield(r->L, cluster, "tls") != LUA_TNIL;
    lua_pop(r->L, 1);
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        count += spec->nodes[i].tls.certificate[0] != '\0';
    for (uint32_t i = 0; i < spec->cluster.n && count > 0; i++)
        if (!spec->nodes[i].tls.certificate[0])
            tc_read_fail(r, "replicas", "replica %u has no tls, others have: expected it for each, or for none", i);
    if (spec->start && (is_given || count > 0))
        tc_read_fail(r, "tls", "tls: only for cluster { … }: the replicas of reference { … } have plain links");
    if (count > 0 && spec->listen_mode == TC_LISTEN_PER_DESTINATION)
        tc_read_fail(r, "listen",
                     "listen: expected \"per-link\" with tls, since the address must tell which node dials: "
                     "turncoat shows its certificate");
}
