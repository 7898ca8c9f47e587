/* Prints what was found. Texts of other processes pass through the filter of reports/screen.h. */
#include "discover.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define COMMAND_COLUMNS 76
#define OTHERS_MAX      20 /* lines */

/* `at` is the location of a process that a relay has seen, and else NULL. */
static void print_process(const char *name, const struct tc_discovered_process *process, const char *at)
{
    char address[TC_SOCKET_END_TEXT_MAX] = "";
    const bool cut = strlen(process->command) > COMMAND_COLUMNS;
    if (process->address.port)
        tc_socket_end_text(&process->address, address);
    if (process->pid && at)
        printf("  %-8s %-22s %s  %.*s%s\n", name, address, at, COMMAND_COLUMNS, process->command, cut ? "…" : "");
    else if (process->pid)
        printf("  %-8s %-22s %-8d %.*s%s\n", name, address, (int)process->pid, COMMAND_COLUMNS, process->command,
               cut ? "…" : "");
    else
        printf("  %-8s %-22s %-8s on another machine\n", name, address, "");
}

/* How many of the pairs of replicas are connected directly. */
static void print_connections(const struct tc_discovered_cluster *cluster)
{
    const size_t here = cluster->replica_count - cluster->remote_count, pairs = here * (here - 1) / 2;
    size_t ends = 0;
    for (size_t i = 0; i < cluster->replica_count; i++)
        ends += cluster->replicas[i].peers;
    if (cluster->remote_count)
        printf("%zu of them %s\n", here, cluster->has_relays ? "in reach" : "on this machine");
    else if (ends / 2 == pairs)
        printf("each connected with each other\n");
    else if (ends == 0)
        printf("not connected with each other directly\n");
    else
        printf("%zu of %zu pairs connected\n", ends / 2, pairs);
}

void tc_discovered_print_cluster(const struct tc_discovered_cluster *cluster)
{
    const struct tc_program *program = &cluster->replicas[0].program;
    if (program->protocol[0])
        printf("%s \"%s\"", program->protocol, program->id);
    else
        printf("a cluster whose protocol is not recognised");
    printf(": %zu replicas, ", cluster->replica_count);
    print_connections(cluster);
    printf("  %-8s %-22s %s\n", "replica", "address",
           cluster->has_relays ? "location and process" : "pid      process");
    for (size_t i = 0; i < cluster->replica_count; i++) {
        char name[16];
        snprintf(name, sizeof name, "%zu", i);
        print_process(name, &cluster->replicas[i].process,
                      cluster->has_relays ? cluster->replicas[i].program.at : NULL);
    }
    for (size_t i = 0; i < cluster->client_count; i++)
        print_process("client", &cluster->clients[i], NULL);
    printf("\n");
}

static void print_others(const struct tc_discovered *found)
{
    if (found->other_count == 0)
        return;
    printf("other processes that listen\n");
    for (size_t i = 0; i < found->other_count && i < OTHERS_MAX; i++)
        print_process("", &found->others[i], NULL);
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
