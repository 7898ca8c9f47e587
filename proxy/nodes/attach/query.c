/* The certificates of replicas for the functions of a protocol file and for libcurl. */
#include "query.h"

#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "reports/out.h"
#include "tls.h"

#include <stdlib.h>
#include <string.h>

#define FILE_MAX ((size_t)1 << 20)

struct tc_run_query {
    struct tc_credentials nodes[TC_REPLICAS_MAX];
    struct tc_buf public_keys[TC_REPLICAS_MAX];
};

/* A file that cannot be read was reported when the keys were. */
static struct tc_slice read_file(const struct tc_run_nodes *nodes, uint16_t node, const char *name, struct tc_buf *text)
{
    char path[TC_PATH_MAX];
    tc_resolve_path(nodes->scenario->cluster.path, name, path, TC_PATH_MAX);
    const char *here = tc_running_map(node, name, path);
    if (!name[0] || !here[0] || tc_buf_load(text, here, FILE_MAX, NULL) != 0)
        return (struct tc_slice){NULL, 0};
    return (struct tc_slice){(const uint8_t *)text->data, text->len};
}

/* The first certificate alone: the key behind it is not for scripts. */
static struct tc_slice find_certificate(struct tc_run_nodes *nodes, uint16_t node)
{
    static const char end[] = "-----END CERTIFICATE-----\n";
    struct tc_slice pem;
    const uint8_t *found =
        tc_run_query_identity(nodes, node, &pem) ? memmem(pem.data, pem.len, end, strlen(end)) : NULL;
    return found ? (struct tc_slice){pem.data, (size_t)(found - pem.data) + strlen(end)} : (struct tc_slice){NULL, 0};
}

int tc_run_query_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    struct tc_run_query *query = nodes->query = calloc(1, sizeof *query);
    if (!query)
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    for (uint32_t i = 0; i < nodes->session->cluster.n; i++) {
        const struct tc_cluster_node *spec = &nodes->scenario->cluster.nodes[i];
        struct tc_credentials *node = &query->nodes[i];
        node->organisation = (struct tc_slice){(const uint8_t *)spec->organisation, strlen(spec->organisation)};
        node->public_key = read_file(nodes, (uint16_t)i, spec->public_key, &query->public_keys[i]);
        node->certificate = find_certificate(nodes, (uint16_t)i);
    }
    nodes->session->protocol->set_credentials(nodes->session->protocol, query->nodes);
    return 0;
}

bool tc_run_query_identity(void *nodes, uint16_t node, struct tc_slice *pem)
{
    struct tc_tls_identity *const *identities = tc_run_tls_identities(nodes);
    *pem = identities ? tc_tls_identity_pem(identities[node]) : (struct tc_slice){NULL, 0};
    return pem->len > 0;
}

void tc_run_query_close(struct tc_run_nodes *nodes)
{
    if (!nodes->query)
        return;
    nodes->session->protocol->set_credentials(nodes->session->protocol, NULL);
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        tc_buf_free(&nodes->query->public_keys[i]);
    free(nodes->query);
    nodes->query = NULL;
}
