/* The addresses of a network namespace, from the tables that /proc shows of any process's. */
#include "processes.h"
#include "sockets.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

static FILE *open_table(pid_t pid, const char *name)
{
    char path[64];
    if (pid)
        snprintf(path, sizeof path, "/proc/%d/net/%s", (int)pid, name);
    else
        snprintf(path, sizeof path, "/proc/self/net/%s", name);
    return fopen(path, "re");
}

/* Reads the next IPv4 address of the namespace. The routing table has a line "|-- ADDRESS", and below it one with "host
 * LOCAL" if it is one. */
static bool next_ipv4(FILE *table, uint8_t ip[static 4])
{
    char line[256], address[INET_ADDRSTRLEN] = "";
    while (fgets(line, sizeof line, table))
        if (sscanf(line, " |-- %15s", address) != 1 && strstr(line, "/32 host LOCAL"))
            return inet_pton(AF_INET, address, ip) == 1;
    return false;
}

static bool has_ipv4(pid_t pid, const uint8_t ip[static 4])
{
    uint8_t own[4];
    bool found = false;
    FILE *table = open_table(pid, "fib_trie");
    while (table && !found && next_ipv4(table, own))
        found = memcmp(own, ip, sizeof own) == 0;
    if (table)
        fclose(table);
    return found;
}

/* Each line begins with the 32 digits of an address. */
static bool has_ipv6(pid_t pid, const uint8_t ip[static 16])
{
    char line[256], wanted[33];
    bool found = false;
    FILE *table = open_table(pid, "if_inet6");
    for (size_t i = 0; i < 16; i++)
        snprintf(wanted + 2 * i, 3, "%02x", ip[i]);
    while (table && !found && fgets(line, sizeof line, table))
        found = strncmp(line, wanted, 32) == 0;
    if (table)
        fclose(table);
    return found;
}

bool tc_process_has_address(pid_t pid, const uint8_t ip[static 16])
{
    struct tc_socket_end end = {0};
    memcpy(end.ip, ip, sizeof end.ip);
    if (tc_socket_end_is_loopback(&end)) /* 127.0.0.0/8 is local as a whole */
        return true;
    return tc_socket_end_is_ipv4(&end) ? has_ipv4(pid, ip + 12) : has_ipv6(pid, ip);
}

bool tc_process_address(pid_t pid, uint8_t ip[static 16])
{
    bool found = false;
    FILE *table = open_table(pid, "fib_trie");
    memset(ip, 0, 10);
    ip[10] = ip[11] = 0xff;
    while (table && !found && next_ipv4(table, ip + 12))
        found = ip[12] != 127;
    if (table)
        fclose(table);
    return found;
}
