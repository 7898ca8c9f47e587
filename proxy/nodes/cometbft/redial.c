#include "redial.h"

#include "address.h"
#include "proxy/nodes/topology/connections.h"

#include <string.h>

/* A node dials only its persistent peers, its seeds, and the addresses in its book. */
static enum tc_redial infer_from_outside(const struct tc_cometbft_end *own, const struct tc_cometbft_end *peer,
                                         bool has_dialled)
{
    if (own->node->role == TC_TOPOLOGY_SEED)
        return TC_REDIAL_NEVER;
    if (!has_dialled || !own->info->id[0])
        return TC_REDIAL_UNKNOWN;
    if (!own->info->has_pex)
        return TC_REDIAL_AT_ONCE;
    return peer->node->role == TC_TOPOLOGY_SEED ? TC_REDIAL_NEVER : TC_REDIAL_LATER;
}

/* A peer that has dialled counts as persistent only if it announces the very address of its entry. By default it
 * announces 0.0.0.0. */
static bool is_persistent(const struct tc_cometbft_end *own, const struct tc_cometbft_end *peer, bool has_dialled)
{
    char entry[TC_COMETBFT_ADDRESS_MAX];
    if (!peer->node->id[0]) /* as when the RPC is off, and the entry has a host name */
        return has_dialled && !own->settings->finds_peers && own->places->persistent_peers.len > 0;
    return tc_cometbft_address_find(own->places->persistent_peers, peer->node->id, entry, sizeof entry) &&
           (has_dialled || strcmp(entry, peer->info->announced) == 0);
}

/* The book gets the persistent peers, and the address that a dialler announces. */
static bool is_in_book(const struct tc_cometbft_end *own, const struct tc_cometbft_end *peer)
{
    struct tc_socket_end address;
    const char *id = peer->node->id, *announced = peer->info->announced;
    if (tc_cometbft_list_has(own->book, id))
        return true;
    if (!id[0] || tc_cometbft_list_has(own->places->private_peers, id))
        return false;
    if (!tc_cometbft_list_has(own->places->persistent_peers, id) && (!announced[0] || announced[0] == ':'))
        return false;
    if (!tc_cometbft_end_parse(announced, &address))
        address = peer->node->address;
    const bool is_routable = !tc_topology_is_private(&address) && !tc_socket_end_is_loopback(&address);
    return is_routable || !own->settings->has_strict_book;
}

enum tc_redial tc_cometbft_redial(const struct tc_cometbft_end *own, const struct tc_cometbft_end *peer,
                                  bool has_dialled)
{
    if (!own->settings)
        return infer_from_outside(own, peer, has_dialled);
    if (is_persistent(own, peer, has_dialled))
        return TC_REDIAL_AT_ONCE;
    const bool has_room = own->outbound - has_dialled < own->settings->outbound_max;
    if (!own->settings->finds_peers || own->settings->is_seed || peer->node->role == TC_TOPOLOGY_SEED || !has_room)
        return TC_REDIAL_NEVER;
    return has_dialled || is_in_book(own, peer) ? TC_REDIAL_LATER : TC_REDIAL_NEVER;
}
