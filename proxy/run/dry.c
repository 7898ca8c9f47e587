/* `turncoat run --dry-run`: prints which address each node must dial and to which node turncoat forwards, without
 * starting anything. */
#include "internal.h"
#include "lua/host/config/compose_output.h"
#include "plan.h"
#include "proxy/nodes/attach/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Prints the addresses to which the names of the cluster file resolve. */
static void show_names(struct tc_run *run)
{
    const struct tc_cluster_spec *spec = &run->scenario->cluster;
    const char *head = "names";
    for (uint16_t node = 0; !spec->start && node < run->session.cluster.n; node++) {
        const char *given = spec->nodes[node].address, *found = tc_run_node_address(&run->nodes, node);
        if (strcmp(given, found) == 0)
            continue;
        printf("%-9s   %s is %s\n", head, given, found);
        head = "";
    }
}

/* Prints the setting persistent_peers for the [p2p] section of each node's config.toml. Of two nodes the one with the
 * lower number dials, so that they have a single connection. */
static void show_peers(struct tc_run *run)
{
    for (uint16_t from = 0; from < run->session.cluster.n; from++) {
        printf("\n# replica %u\npersistent_peers = \"", from);
        for (uint16_t to = from + 1; to < run->session.cluster.n; to++) {
            char id[TC_IDENTITY_ID_SIZE];
            tc_run_peers_id(&run->nodes, to, id);
            printf("%s%s@%s", to > from + 1 ? "," : "", id, tc_run_dialled(&run->nodes, from, to));
        }
        printf("\"\n");
    }
}

/* Prints how the replicas of a laboratory are started. They dial the addresses that they are configured with. */
static int show_laboratory(const struct tc_cluster_spec *spec)
{
    tc_compose_print_notes(spec);
    printf("replica   address                   is started by\n");
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        char line[TC_SHELL_LINE_MAX] = "", shown[TC_SHELL_LINE_MAX];
        const char *argument = spec->nodes[i].start.command;
        for (uint32_t k = 0; k < spec->nodes[i].start.argument_count; k++, argument += strlen(argument) + 1)
            tc_shell_add(line, sizeof line, tc_compose_hide_secrets(spec, argument, shown, sizeof shown));
        if (spec->nodes[i].is_follower)
            printf("follower  %-25s %s\n", spec->nodes[i].address, line);
        else
            printf("%7u   %-25s %s\n", i, spec->nodes[i].address, line);
    }
    printf("Each replica gets a network of its own, where turncoat has the addresses of the others.\n");
    return 0;
}

int tc_run_dry(const struct tc_run_request *request, struct tc_error *err)
{
    static struct tc_run run;
    const struct tc_cluster_spec *spec = &request->scenario->cluster;
    if (request->intercept && !spec->start)
        return tc_run_dry_plan(request, err);
    if (spec->commands && spec->network == TC_NETWORK_LAB)
        return show_laboratory(spec);
    tc_run_init(&run, request);
    int result = tc_run_protocol(&run, err);
    if (result == 0)
        result = tc_run_listeners(&run.nodes, err);
    if (result == 0 && !request->scenario->cluster.start)
        result = tc_run_peers_open(&run.nodes, err);
    if (result == 0)
        printf("from → to   tell the dialler to use   forwards to\n");
    for (size_t i = 0; result == 0 && i < run.nodes.listener_count; i++) {
        const struct tc_live_listener *listener = &run.nodes.listeners[i];
        const int host = (int)strcspn(listener->address, ":");
        char from[8] = "any", to[8];
        if (listener->from != TC_NODE_NONE)
            snprintf(from, sizeof from, "%u", listener->from);
        else if (request->scenario->cluster.listen_mode == TC_LISTEN_PER_LINK)
            snprintf(from, sizeof from, "client");
        snprintf(to, sizeof to, "%u", listener->to);
        if (request->scenario->cluster.start) /* ports are chosen when the run begins */
            printf("%6s → %-3s %.*s:%-*s a free port, given to replica %u\n", from, to, host, listener->address,
                   24 - host, "FREE", listener->to);
        else
            printf("%6s → %-3s %-25s %s\n", from, to, listener->address, tc_run_node_address(&run.nodes, listener->to));
    }
    for (uint16_t node = 0; result == 0 && run.nodes.peer_keys && node < run.session.cluster.n; node++) {
        char id[TC_IDENTITY_ID_SIZE];
        tc_run_peers_id(&run.nodes, node, id);
        printf("%s   peers know replica %u by the id %s\n", node == 0 ? "encrypted" : "         ", node, id);
    }
    if (result == 0)
        show_names(&run);
    if (result == 0 && run.nodes.peer_keys)
        show_peers(&run);
    if (result == 0 && request->scenario->cluster.start)
        printf("The run starts this cluster itself: it replaces each FREE by a free port and configures the dialler "
               "with it.\n");
    tc_run_peers_close(&run.nodes);
    tc_keyring_free(run.session.keys);
    free(run.nodes.listeners);
    return result;
}
