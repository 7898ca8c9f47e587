/* Tables of sockets, and the ends of connections. */
#include "sockets.h"

#include "internal.h"
#include "proxy/base/array.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool append_socket(struct tc_socket **list, size_t *count, size_t *size, const struct tc_socket *socket)
{
    if (*count == TC_SOCKETS_MAX || !TC_RESERVE(*list, *size, *count + 1))
        return false;
    (*list)[(*count)++] = *socket;
    return true;
}

bool tc_sockets_add(struct tc_sockets *sockets, int state, const struct tc_socket *socket)
{
    if (state == TC_SOCKET_LISTEN)
        return append_socket(&sockets->listeners, &sockets->listener_count, &sockets->listener_size, socket);
    return state != TC_SOCKET_ESTABLISHED ||
           append_socket(&sockets->connections, &sockets->connection_count, &sockets->connection_size, socket);
}

void tc_sockets_free(struct tc_sockets *sockets)
{
    free(sockets->listeners);
    free(sockets->connections);
    *sockets = (struct tc_sockets){0};
}

int tc_socket_end_compare(const struct tc_socket_end *a, const struct tc_socket_end *b)
{
    const int order = memcmp(a->ip, b->ip, sizeof a->ip);
    return order ? order : (int)a->port - (int)b->port;
}

bool tc_socket_end_is_ipv4(const struct tc_socket_end *end)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    return memcmp(end->ip, mapped, sizeof mapped) == 0;
}

bool tc_socket_end_is_wildcard(const struct tc_socket_end *end)
{
    static const uint8_t none[16];
    return tc_socket_end_is_ipv4(end) ? memcmp(end->ip + 12, none, 4) == 0 : memcmp(end->ip, none, 16) == 0;
}

bool tc_socket_end_is_loopback(const struct tc_socket_end *end)
{
    static const uint8_t one[16] = {[15] = 1};
    return tc_socket_end_is_ipv4(end) ? end->ip[12] == 127 : memcmp(end->ip, one, sizeof one) == 0;
}

const char *tc_socket_end_text(const struct tc_socket_end *end, char text[static TC_SOCKET_END_TEXT_MAX])
{
    char ip[INET6_ADDRSTRLEN] = "?";
    const bool is_ipv4 = tc_socket_end_is_ipv4(end);
    inet_ntop(is_ipv4 ? AF_INET : AF_INET6, end->ip + (is_ipv4 ? 12 : 0), ip, sizeof ip);
    snprintf(text, TC_SOCKET_END_TEXT_MAX, is_ipv4 ? "%s:%u" : "[%s]:%u", ip, end->port);
    return text;
}
