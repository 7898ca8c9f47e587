/* A replica's `name` always counts. The other replicas get their names from the first source that has a different,
 * valid name for each of them. */
#include "names.h"

#include "proxy/base/nodeset.h"
#include "proxy/nodes/topology/naming.h"

#include <libgen.h>
#include <string.h>

enum source { CONTAINER, MONIKER, HOME, HOME_PARENT, HOSTNAME, HOST_LABEL, HOST, NUMBER };

/* The result may point into `buffer`. */
static const char *read_source(const struct tc_cluster_node *node, enum source source, char buffer[static TC_PATH_MAX])
{
    switch (source) {
    case CONTAINER:
        return node->container;
    case MONIKER:
        return node->moniker;
    case HOME:
    case HOME_PARENT: /* only of a home that a driver has read, as in node0/simd */
        snprintf(buffer, TC_PATH_MAX, "%s", node->peers_known ? node->home : "");
        return basename(source == HOME ? buffer : dirname(buffer));
    case HOSTNAME:
        return node->start.container.names.count > 0 ? node->start.container.names.row : "";
    case HOST_LABEL:
    case HOST:
        snprintf(buffer, TC_PATH_MAX, "%.*s", (int)strcspn(node->address, source == HOST ? ":" : ".:"), node->address);
        return buffer;
    default:
        snprintf(buffer, TC_PATH_MAX, "replica-%u", node->id);
        return buffer;
    }
}

json_t *tc_cluster_names(const struct tc_cluster_spec *spec)
{
    char buffer[TC_PATH_MAX];
    bool has_own = false;
    for (enum source source = CONTAINER; source <= (has_own ? NUMBER : HOST); source++) {
        json_t *names = json_array();
        for (uint32_t i = 0; i < spec->cluster.n; i++) {
            const char *own = spec->nodes[i].name, *found = read_source(&spec->nodes[i], source, buffer);
            has_own |= *own != '\0';
            if (*own || tc_topology_is_telling(found))
                json_array_append_new(names, tc_json_text(*own ? own : found));
        }
        if (json_array_size(names) == spec->cluster.n && tc_names_are_valid(names))
            return names;
        json_decref(names);
    }
    return NULL;
}

static bool has_name(const struct tc_cluster_node *node, const char *name)
{
    char buffer[TC_PATH_MAX];
    struct tc_location location = {0};
    const char *host = read_source(node, HOST, buffer);
    const bool is_numeric = host[strspn(host, "0123456789.")] == '\0';
    bool has = tc_location_parse(node->at, false, &location, &(struct tc_error){0}) == 0 &&
               strcmp(strchr(location.name, '@') ? strchr(location.name, '@') + 1 : location.name, name) == 0;
    for (enum source source = CONTAINER; source <= HOST; source++)
        has |= (source != HOST_LABEL || !is_numeric) && strcmp(read_source(node, source, buffer), name) == 0;
    return has;
}

static int refuse_name(const struct tc_cluster_spec *spec, const json_t *names, const char *name,
                       const struct tc_nodeset *found, struct tc_error *err)
{
    TC_AUTO(tc_buf) list = {0};
    const bool is_unknown = tc_nodeset_empty(found);
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        if (!is_unknown && !tc_nodeset_has(found, i))
            continue;
        tc_buf_format(&list, "%s%u", list.len > 0 ? ", " : "", i);
        if (names)
            tc_buf_format(&list, " = %s", json_string_value(json_array_get(names, i)));
    }
    return tc_error_set(err, TC_EUSAGE, "expected the number or name of one replica, found \"%.64s\", which %s: %s",
                        name, is_unknown ? "is none of these" : "fits several", tc_buf_get(&list));
}

int tc_cluster_find_replica(const struct tc_cluster_spec *spec, const char *const *monikers, const char *name,
                            uint16_t *node, struct tc_error *err)
{
    json_auto_t *names = tc_cluster_names(spec);
    struct tc_nodeset found = {0};
    for (uint16_t i = 0; *name && i < spec->cluster.n; i++) {
        if (names && strcmp(json_string_value(json_array_get(names, i)), name) == 0) {
            *node = i;
            return 0;
        }
        if (has_name(&spec->nodes[i], name) || (monikers && strcmp(monikers[i], name) == 0)) {
            *node = i;
            tc_nodeset_add(&found, i);
        }
    }
    return tc_nodeset_count(&found) == 1 ? 0 : refuse_name(spec, names, name, &found, err);
}

void tc_cluster_print_names(const struct tc_cluster_spec *spec)
{
    TC_AUTO(tc_buf) list = {0}, legend = {0};
    json_auto_t *names = tc_cluster_names(spec);
    for (size_t i = 0; names && i < tc_cluster_voters(&spec->cluster); i++)
        tc_buf_format(&list, "%s %s", i > 0 ? "," : ":", json_string_value(json_array_get(names, i)));
    tc_names_legend(names, &legend);
    if (names && !(spec->base_notes && strstr(spec->base_notes, tc_buf_get(&list))))
        printf("replicas  %s\n", tc_buf_get(&legend));
}
