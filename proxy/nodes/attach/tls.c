/* Links with TLS: the certificates with which turncoat stands for each node, and what nodes say against them. */
#include "proxy/wire/tls/tls.h"
#include "injectors/network.h"
#include "keys.h"
#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "proxy/wire/link/link.h"
#include "tls.h"

#include <stdio.h>
#include <stdlib.h>

struct tc_run_tls {
    struct tc_tls_identity *identities[TC_NODES_MAX]; /* the clients' is the first client's */
    struct tc_links reported;                         /* with a failure that was shown */
    char note[TC_TLS_NOTE_MAX + 160];                 /* why nodes will refuse certificates; "": no reason is known */
    char links[TC_LINKS_TEXT + 80];
};

/* The file's path from here, or NULL. */
static const char *resolve(const struct tc_run_nodes *nodes, uint32_t node, const char *path,
                           char to[static TC_PATH_MAX])
{
    if (!path[0])
        return NULL;
    tc_resolve_path(nodes->scenario->cluster.path, path, to, TC_PATH_MAX);
    const char *here = tc_running_map((uint16_t)node, path, to);
    return here[0] ? here : to;
}

static int open_identity(struct tc_run_nodes *nodes, uint32_t node, const struct tc_tls_spec *spec,
                         struct tc_error *err)
{
    struct tc_run_tls *tls = nodes->tls;
    const struct tc_cluster_spec *cluster = &nodes->scenario->cluster;
    char paths[5][TC_PATH_MAX], note[TC_TLS_NOTE_MAX], owner[32];
    const struct tc_tls_files files = {.certificate = resolve(nodes, node, spec->certificate, paths[0]),
                                       .key = resolve(nodes, node, spec->key, paths[1]),
                                       .ca = resolve(nodes, node, spec->ca, paths[2]),
                                       .password = spec->password,
                                       .client_certificate = resolve(nodes, node, spec->client_certificate, paths[3]),
                                       .client_key = resolve(nodes, node, spec->client_key, paths[4])};
    snprintf(owner, sizeof owner, node < TC_CLIENT_FIRST ? "replica %u" : "the clients", node);
    const int result = tc_tls_identity_open(&files, &tls->identities[node], note, err);
    if (result)
        return tc_error_wrap(err, "%s:%u: tls of %s", cluster->path[0] ? cluster->path : nodes->scenario->path,
                             spec->line, owner);
    if (node < TC_CLIENT_FIRST && !spec->password[0])
        tc_run_key_check_mode(nodes, (uint16_t)node, paths[files.key ? 1 : 0]);
    if (note[0] && !tls->note[0])
        snprintf(tls->note, sizeof tls->note, "verifying nodes will refuse the certificate of %s: %s", owner, note);
    return 0;
}

int tc_run_tls_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_link *link = nodes->session->protocol->link;
    if (link && link->needs_tls && !spec->nodes[0].tls.certificate[0])
        return tc_error_set(err, TC_EUSAGE,
                            "%s: the link of %s has TLS: give each replica tls = { certificate = \"…\", key = \"…\" }",
                            tc_run_cluster_path(nodes), nodes->session->protocol->name);
    if (!spec->nodes[0].tls.certificate[0])
        return 0;
    if (nodes->driver->identities)
        return tc_error_set(err, TC_EUSAGE, "%s:%u: tls: %s encrypts its links itself, expected no tls", spec->path,
                            spec->nodes[0].tls.line, nodes->session->protocol->name);
    nodes->tls = calloc(1, sizeof *nodes->tls);
    if (!nodes->tls)
        return tc_error_set(err, TC_EMEMORY, "no memory for TLS");
    int result = 0;
    for (uint32_t i = 0; result == 0 && i < spec->cluster.n; i++)
        result = open_identity(nodes, i, &spec->nodes[i].tls, err);
    if (result == 0)
        result = open_identity(nodes, TC_CLIENT_FIRST, &spec->client_tls, err);
    for (uint32_t i = TC_CLIENT_FIRST + 1; i < TC_NODES_MAX; i++)
        nodes->tls->identities[i] = nodes->tls->identities[TC_CLIENT_FIRST];
    snprintf(nodes->tls->links, sizeof nodes->tls->links, "TLS, ended by turncoat on both sides%s%s",
             spec->links.text[0] ? "; " : "", spec->links.text);
    return result;
}

void tc_run_tls_close(struct tc_run_nodes *nodes)
{
    for (uint32_t i = 0; nodes->tls && i <= TC_CLIENT_FIRST; i++)
        tc_tls_identity_free(nodes->tls->identities[i]);
    free(nodes->tls);
    nodes->tls = NULL;
}

struct tc_tls_identity *const *tc_run_tls_identities(const struct tc_run_nodes *nodes)
{
    return nodes->tls ? nodes->tls->identities : NULL;
}

const char *tc_run_links_text(const struct tc_run_nodes *nodes)
{
    return nodes->tls ? nodes->tls->links : nodes->scenario->cluster.links.text;
}

const char *tc_run_tls_note(const struct tc_run_nodes *nodes)
{
    return nodes->tls ? nodes->tls->note : "";
}

bool tc_run_tls_broken(struct tc_run_nodes *nodes, enum tc_run_phase phase, const struct tc_observation *broken)
{
    const uint32_t n = nodes->session->cluster.n;
    char why[TC_RUN_LINK_TEXT_MAX];
    /* A node that restarts also leaves handshakes unfinished. */
    if (!nodes->tls || broken->exit.status == TC_EUNREACHABLE ||
        !tc_links_add(&nodes->tls->reported, broken->node, broken->peer))
        return false;
    /* Replicas that refuse each other without an attack are no finding about their protocol. */
    if (nodes->session->judge && phase != TC_RUN_DURING && broken->node < n && broken->peer < n) {
        snprintf(why, sizeof why, "link %s", broken->text);
        tc_judge_links_hidden(nodes->session->judge, broken->text);
        tc_judge_unsure(nodes->session->judge, why);
    }
    return true;
}
