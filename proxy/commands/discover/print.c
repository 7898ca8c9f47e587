/* Prints what was found. Texts of other processes pass through the filter of reports/screen.h. */
#include "discover.h"
#include "proxy/nodes/topology/roles.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define COMMAND_COLUMNS 76
#define POWER_COLUMNS   18
#define OTHERS_MAX      20 /* lines */

/* `at` is the location of a process that a relay has seen, and else NULL. */
static void print_process(const struct tc_discovered_process *process, const char *at)
{
    char address[TC_SOCKET_END_TEXT_MAX] = "";
    const char *cut = strlen(process->command) > COMMAND_COLUMNS ? "…" : "";
    if (process->address.port)
        tc_socket_end_text(&process->address, address);
    if (process->pid && at)
        printf("%-22s %s  %.*s%s\n", address, at, COMMAND_COLUMNS, process->command, cut);
    else if (process->pid)
        printf("%-22s %-8d %.*s%s\n", address, (int)process->pid, COMMAND_COLUMNS, process->command, cut);
    else
        printf("%-22s %s\n", address, address[0] ? "out of reach" : "known only by its key");
}

/* ---- the first line ---- */

static void print_roles(const struct tc_topology *map)
{
    static const enum tc_topology_role order[] = {TC_TOPOLOGY_VALIDATOR, TC_TOPOLOGY_SENTRY, TC_TOPOLOGY_SEED,
                                                  TC_TOPOLOGY_FOLLOWER, TC_TOPOLOGY_PEER};
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        const unsigned count = tc_topology_count_role(map, order[i]);
        if (count > 1 && order[i] == TC_TOPOLOGY_SENTRY)
            printf("%u sentries, ", count);
        else if (count > 0)
            printf("%u %s%s, ", count, tc_topology_role_name(order[i]), count == 1 ? "" : "s");
    }
}

static size_t count_inner_links(const struct tc_topology *map)
{
    size_t count = 0;
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        count += map->nodes[link->ends[0]].is_in_reach && map->nodes[link->ends[1]].is_in_reach;
    return count;
}

static size_t count_pairs(const struct tc_topology *map)
{
    return (size_t)map->replica_count * (map->replica_count - 1U) / 2;
}

static void print_summary(const struct tc_discovered_cluster *cluster)
{
    const struct tc_program *program = &cluster->replicas[0].program;
    const struct tc_topology *map = cluster->map;
    const size_t links = count_inner_links(map);
    if (program->id[0])
        printf("%s \"%s\": ", program->protocol, program->id);
    else if (program->protocol[0])
        printf("%s: ", program->protocol);
    else
        printf("a cluster whose protocol is not recognised: ");
    if (map->has_validator_set && tc_topology_count_role(map, TC_TOPOLOGY_VALIDATOR) != cluster->replica_count)
        print_roles(map);
    else
        printf("%zu replica%s, ", cluster->replica_count, cluster->replica_count == 1 ? "" : "s");
    if (cluster->remote_count > 0 || map->replica_count == 1)
        printf("%u of them %s\n", map->replica_count, cluster->has_relays ? "in reach" : "on this machine");
    else if (links == count_pairs(map))
        printf("each connected with each other\n");
    else if (links == 0 || !(cluster->is_connected || cluster->has_relays))
        printf("not connected with each other directly\n");
    else
        printf("%zu of %zu pairs connected\n", links, count_pairs(map));
}

/* ---- nodes ---- */

static int measure_names(const struct tc_topology *map)
{
    size_t most = strlen("name");
    for (uint16_t node = 0; node < map->node_count; node++)
        if (strlen(map->nodes[node].name) > most)
            most = strlen(map->nodes[node].name);
    return (int)most;
}

/* Only the nodes of a chain have names and roles that tell more than their addresses do. `node` NULL: a client. */
static void print_columns(const struct tc_topology *map, const char *number, const struct tc_topology_node *node)
{
    char power[48] = "";
    printf("  %-8s ", number);
    if (!map->has_validator_set)
        return;
    if (node && node->power > 0)
        (void)snprintf(power, sizeof power, "%" PRIu64 " (%.3g %%)", node->power,
                       100.0 * (double)node->power / (double)tc_topology_total_power(map));
    printf("%-*s  %-9s  %-*s ", measure_names(map), node ? node->name : "",
           node ? tc_topology_role_name(node->role) : "", POWER_COLUMNS, power);
}

static void print_nodes(const struct tc_discovered_cluster *cluster)
{
    const struct tc_topology *map = cluster->map;
    printf("  %-8s ", "replica");
    if (map->has_validator_set)
        printf("%-*s  %-9s  %-*s ", measure_names(map), "name", "role", POWER_COLUMNS, "power");
    printf("%-22s %s\n", "address", cluster->has_relays ? "location and process" : "pid      process");
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const struct tc_discovered_replica *replica = &cluster->replicas[i];
        char number[24];
        (void)snprintf(number, sizeof number, "%zu", i);
        print_columns(map, number, &map->nodes[replica->node]);
        print_process(&replica->process, cluster->has_relays ? replica->program.at : NULL);
    }
    for (uint16_t node = 0; node < map->node_count; node++)
        if (!tc_discovered_find_node(cluster, node)) {
            print_columns(map, "other", &map->nodes[node]);
            print_process(&(struct tc_discovered_process){.address = map->nodes[node].address}, NULL);
        }
    for (size_t i = 0; i < cluster->client_count; i++) {
        print_columns(map, "client", NULL);
        print_process(&cluster->clients[i], NULL);
    }
}

/* ---- links ---- */

static void print_name(const struct tc_discovered_cluster *cluster, uint16_t node)
{
    const struct tc_discovered_replica *replica = tc_discovered_find_node(cluster, node);
    if (replica && !cluster->map->has_validator_set)
        printf("%td", replica - cluster->replicas);
    else
        printf("%s", cluster->map->nodes[node].name);
}

/* Of the two ends, the quicker one counts. */
static void print_redial(const struct tc_discovered_cluster *cluster, const struct tc_topology_link *link)
{
    const enum tc_redial own = link->redial[0], other = link->redial[1], best = own > other ? own : other;
    if (best == TC_REDIAL_UNKNOWN)
        return;
    if (best == TC_REDIAL_NEVER) {
        printf(own == other ? ": neither end dials again" : ": no end is known to dial again");
        return;
    }
    printf(": ");
    if (own > other)
        print_name(cluster, link->ends[0]);
    else
        printf(own == other ? "each end" : "the other end");
    printf(" dials again %s", best == TC_REDIAL_AT_ONCE ? "at once" : "at its next exchange of peers");
}

static bool is_alike(const struct tc_topology_link *one, const struct tc_topology_link *other)
{
    return one->ends[0] == other->ends[0] && one->redial[0] == other->redial[0] && one->redial[1] == other->redial[1];
}

/* The links that one node has dialled share a line if they come back in the same way. */
static void print_links(const struct tc_discovered_cluster *cluster)
{
    const struct tc_topology_link *const links = cluster->map->links, *const end = links + cluster->map->link_count;
    for (const struct tc_topology_link *link = links; link < end; link++) {
        const struct tc_topology_link *first = links;
        while (!is_alike(first, link))
            first++;
        if (first != link)
            continue;
        printf("  %-8s ", link == links ? "links" : "");
        print_name(cluster, link->ends[0]);
        for (const struct tc_topology_link *other = link; other < end; other++)
            if (is_alike(link, other)) {
                printf(other == link ? " → " : ", ");
                print_name(cluster, other->ends[1]);
            }
        print_redial(cluster, link);
        printf("\n");
    }
}

void tc_discovered_print_cluster(const struct tc_discovered_cluster *cluster)
{
    const struct tc_topology *map = cluster->map;
    print_summary(cluster);
    print_nodes(cluster);
    if (map->has_validator_set || map->link_count != count_pairs(map)) /* else the first line has said it all */
        print_links(cluster);
    if (map->is_from_genesis)
        printf(
            "  No RPC has answered. The powers are those of the genesis file, and the links those of the sockets.\n");
    printf("\n");
}

static void print_others(const struct tc_discovered *found)
{
    if (found->other_count == 0)
        return;
    printf("other processes that listen\n");
    for (size_t i = 0; i < found->other_count && i < OTHERS_MAX; i++) {
        printf("  %-8s ", "");
        print_process(&found->others[i], NULL);
    }
    if (found->other_count > OTHERS_MAX)
        printf("  … and %zu more\n", found->other_count - OTHERS_MAX);
    printf("\n");
}

void tc_discovered_print(const struct tc_discovered *found)
{
    const char *remedy = geteuid() == 0 ? "" : "; 'sudo turncoat discover' shows it";
    for (size_t i = 0; i < found->cluster_count; i++)
        tc_discovered_print_cluster(&found->clusters[i]);
    if (found->location_count == 0)
        print_others(found);
    if (found->hidden)
        printf("%zu more listener%s: not known whose%s\n", found->hidden, found->hidden == 1 ? "" : "s", remedy);
    if (found->closed)
        printf("%zu network namespace%s (containers) closed to this user%s\n", found->closed,
               found->closed == 1 ? "" : "s", remedy);
}
