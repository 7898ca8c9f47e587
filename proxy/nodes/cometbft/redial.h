/* What a CometBFT node does when one of its connections is closed. It follows StopPeerForError in p2p/switch.go,
 * wrapPeer in p2p/transport.go and ensurePeers in p2p/pex/pex_reactor.go, as of v0.38. No I/O. */
#ifndef TC_COMETBFT_REDIAL_H
#define TC_COMETBFT_REDIAL_H

#include "network.h"
#include "settings.h"

#define TC_COMETBFT_EXCHANGE_NS UINT64_C(30000000000) /* between two rounds in which a node dials from its book */

/* One end of a link. The pointers are borrowed. */
struct tc_cometbft_end {
    const struct tc_topology_node *node;
    const struct tc_cometbft_node_info *info; /* its id is "" if the node has not been heard of */
    const struct tc_settings *settings;       /* NULL, as `places`: its configuration is out of reach */
    const struct tc_cometbft_places *places;
    struct tc_slice book; /* as from tc_cometbft_book_parse; the node writes that file only every two minutes */
    uint32_t outbound;    /* how many of its peers it has dialled */
};

/* What `own` does about its link with `peer`. `has_dialled`: it has dialled that link. */
enum tc_redial tc_cometbft_redial(const struct tc_cometbft_end *own, const struct tc_cometbft_end *peer,
                                  bool has_dialled);

#endif
