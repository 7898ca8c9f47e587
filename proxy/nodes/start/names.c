/* A replica's `name` always counts. The other replicas get their names from the first source that has a different,
 * valid name for each of them. */
#include "names.h"

#include <libgen.h>
#include <string.h>

#define ID_DIGITS_MIN 12 /* of a container's id or a random moniker, which tell a reader less than a number does */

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

static bool is_meaningless(const char *name)
{
    const size_t digits = strspn(name, "0123456789abcdefABCDEF");
    return (digits >= ID_DIGITS_MIN && !name[digits]) || strcmp(name, "localhost") == 0;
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
            if (*own || !is_meaningless(found))
                json_array_append_new(names, tc_json_text(*own ? own : found));
        }
        if (json_array_size(names) == spec->cluster.n && tc_names_are_valid(names))
            return names;
        json_decref(names);
    }
    return NULL;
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
