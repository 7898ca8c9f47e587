#include "naming.h"

#include "proxy/base/names.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define ID_DIGITS_MIN 12 /* of a container's id or a random moniker */

enum source { MONIKER, HOST, IP, ADDRESS, KEY, SOURCES };

bool tc_topology_is_telling(const char *name)
{
    const size_t digits = strspn(name, "0123456789abcdefABCDEF");
    return (digits < ID_DIGITS_MIN || name[digits]) && strcmp(name, "localhost") != 0;
}

/* Each run of characters that a name cannot have becomes one dash between the others. */
static void copy_name(const char *text, char name[static TC_NAME_MAX])
{
    size_t len = 0;
    bool has_gap = false;
    for (; *text && len + 2 < TC_NAME_MAX; text++) {
        const bool is_kept = isalnum((unsigned char)*text) || (len > 0 && strchr("._-", *text));
        if (is_kept && has_gap && len > 0)
            name[len++] = '-';
        if (is_kept)
            name[len++] = *text;
        has_gap = !is_kept;
    }
    name[len] = '\0';
}

static void name_by_address(const struct tc_socket_end *address, bool has_port, char name[static TC_NAME_MAX])
{
    char end[TC_SOCKET_END_TEXT_MAX], text[TC_SOCKET_END_TEXT_MAX + 8];
    (void)tc_socket_end_text(address, end);
    if (!has_port)
        *strrchr(end, ':') = '\0';
    if (tc_socket_end_is_loopback(address) && !has_port)
        return;
    (void)snprintf(text, sizeof text, "node %s", end);
    copy_name(text, name);
}

/* Chains show a validator by its address. That of a secp256k1 key is not at hand here. */
static void name_by_key(const struct tc_signer_key *key, char name[static TC_NAME_MAX])
{
    uint8_t whole[TC_PUBLIC_KEY_SIZE] = {0}, address[TC_KEY_ADDRESS_SIZE];
    if (key->len == 0 || key->len > sizeof whole)
        return;
    memcpy(whole, key->bytes, key->len);
    tc_key_address(whole, address);
    (void)snprintf(name, TC_NAME_MAX, "validator-%02X%02X%02X%02X", address[0], address[1], address[2], address[3]);
}

/* The name is "" if the source has none. */
static void propose_name(const struct tc_topology_node *node, enum source source, char name[static TC_NAME_MAX])
{
    name[0] = '\0';
    if (source == MONIKER || source == HOST)
        copy_name(source == MONIKER ? node->moniker : node->host, name);
    else if (source == KEY)
        name_by_key(&node->key, name);
    else if (node->address.port != 0)
        name_by_address(&node->address, source == ADDRESS, name);
}

static bool is_taken(const struct tc_topology *map, const char *name)
{
    for (uint16_t node = 0; node < map->node_count; node++)
        if (strcmp(map->nodes[node].name, name) == 0)
            return true;
    return false;
}

/* True if another of the first `count` nodes has the same name from this source. */
static bool is_shared(const struct tc_topology *map, uint16_t count, uint16_t node, enum source source,
                      const char *name)
{
    char its[TC_NAME_MAX];
    for (uint16_t other = 0; other < count; other++) {
        propose_name(&map->nodes[other], source, its);
        if (other != node && strcmp(its, name) == 0)
            return true;
    }
    return false;
}

static void choose_name(const struct tc_topology *map, uint16_t node, char name[static TC_NAME_MAX])
{
    const uint16_t rivals = node < map->replica_count ? map->replica_count : map->node_count;
    for (enum source source = MONIKER; source < SOURCES; source++) {
        propose_name(&map->nodes[node], source, name);
        if (tc_is_replica_name(name) && tc_topology_is_telling(name) && !is_taken(map, name) &&
            !is_shared(map, rivals, node, source, name))
            return;
    }
    unsigned number = node;
    do
        (void)snprintf(name, TC_NAME_MAX, "node-%u", number++);
    while (is_taken(map, name));
}

void tc_topology_name_nodes(struct tc_topology *map)
{
    char name[TC_NAME_MAX] = "";
    for (uint16_t node = 0; node < map->node_count; node++) {
        if (map->nodes[node].name[0])
            continue;
        choose_name(map, node, name);
        memcpy(map->nodes[node].name, name, sizeof name);
    }
}
