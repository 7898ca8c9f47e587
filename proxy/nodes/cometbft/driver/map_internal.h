/* What the files behind map.h share.
 *
 *   map.c         asks the nodes in reach, then their peers, and so on
 *   map_links.c   turns lists of peers and sockets into links, and finds which end dials each again
 *   map_chain.c   reads the validators and the time between blocks */
#ifndef TC_COMETBFT_MAP_INTERNAL_H
#define TC_COMETBFT_MAP_INTERNAL_H

#include "map.h"
#include "proxy/nodes/cometbft/network.h"
#include "recognise.h"

/* What is known of a node beside its entry in the map. */
struct tc_crawled {
    struct tc_process_home *home; /* owned; NULL: its settings are out of reach */
    char *book;                   /* owned; as from tc_cometbft_book_parse, or NULL */
    struct tc_cometbft_node_info info;
    struct tc_contact *relay;  /* through which it was seen, and its RPC is asked; NULL: turncoat asks it directly */
    char url[TC_PATH_MAX + 8]; /* of its RPC, without a slash at the end; "": it was not asked */
    bool is_guess;             /* another program may answer at that URL */
    bool is_listed;            /* its RPC has listed its peers */
};

struct tc_crawl {
    struct tc_mapping *mapping;
    struct tc_topology *map;
    struct tc_crawled nodes[TC_TOPOLOGY_NODES_MAX];
    struct tc_cometbft_peers peers;           /* room for one answer */
    struct tc_cometbft_validators validators; /* likewise */
};

static inline struct tc_slice tc_crawl_body(const struct tc_fetch *fetch)
{
    return (struct tc_slice){(const uint8_t *)fetch->body, fetch->len};
}

/* ---- map.c ---- */

/* A request for this path to the node's RPC. */
struct tc_fetch tc_crawl_request(const struct tc_crawl *crawl, uint16_t node, const char *path);

/* Reads a file of a node that has a `home`, as tc_inspect_file does. `file` is absolute, or relative to that home. */
char *tc_crawl_read_file(struct tc_crawl *crawl, uint16_t node, const char *file, size_t size, size_t *len);

/* ---- map_links.c ---- */

/* Adds the links in a node's answer to /net_info, and its peers. It ignores a text that is no such answer. */
void tc_crawl_add_peers(struct tc_crawl *crawl, uint16_t node, struct tc_slice body);

/* Adds the links of the nodes in reach whose RPC has not listed them. */
void tc_crawl_add_sockets(struct tc_crawl *crawl);

/* Marks seeds and sentries as far as the settings show them, and sets `redial` of each link. It needs the powers. */
void tc_crawl_judge_links(struct tc_crawl *crawl);

/* ---- map_chain.c ---- */

/* Sets the powers and the usual time between blocks, and adds the validators that no node has turned out to be.
 * Errors as of tc_mapping_read. */
int tc_crawl_read_chain(struct tc_crawl *crawl, struct tc_error *err);

#endif
