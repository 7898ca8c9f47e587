#include "map_internal.h"

#include "proxy/wire/cometbft/keys.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_SIZE   100 /* validators; CometBFT gives no more at once */
#define SOURCES_MAX 3   /* nodes that are asked, if the earlier ones fail */
#define COMMITS     5   /* that a validator must have missed to count as absent */
#define GENESIS_MAX ((size_t)16 << 20)

/* ---- by RPC ---- */

/* Later pages name the height of the first, because the set may change in between. */
static int ask_page(struct tc_crawl *crawl, uint16_t node, bool *is_read, struct tc_error *err)
{
    struct tc_cometbft_validators *set = &crawl->validators;
    char path[96];
    const bool is_first = set->count == 0;
    const int len = snprintf(path, sizeof path, "validators?per_page=%d", PAGE_SIZE);
    if (!is_first)
        (void)snprintf(path + len, sizeof path - (size_t)len, "&page=%zu&height=%" PRIu64, set->count / PAGE_SIZE + 1,
                       set->height);
    struct tc_fetch fetches[] = {tc_crawl_request(crawl, node, path), tc_crawl_request(crawl, node, "blockchain")};
    const int status = tc_mapping_fetch(crawl->mapping, fetches, is_first ? 2 : 1, err);
    *is_read = tc_cometbft_validators_parse(tc_crawl_body(&fetches[0]), set) &&
               (set->count == set->total || set->count % PAGE_SIZE == 0);
    if (is_first)
        crawl->map->block_interval_ns = tc_cometbft_block_interval_ns(tc_crawl_body(&fetches[1]));
    free(fetches[0].body);
    free(fetches[1].body);
    return status;
}

static int ask_validators(struct tc_crawl *crawl, uint16_t node, struct tc_error *err)
{
    struct tc_cometbft_validators *set = &crawl->validators;
    bool is_read = true;
    int status;
    set->count = 0;
    do
        status = ask_page(crawl, node, &is_read, err);
    while (status == 0 && is_read && set->count < set->total);
    crawl->map->has_validator_set = is_read;
    if (status == 0 && set->total > TC_COMETBFT_VALIDATORS_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected a chain with at most %d validators, found %" PRIu64,
                            TC_COMETBFT_VALIDATORS_MAX, set->total);
    return status;
}

/* Sets `is_read` if the node has told the signers of each of the latest blocks. */
static int ask_commits(struct tc_crawl *crawl, uint16_t node, bool *is_read, struct tc_error *err)
{
    const uint64_t height = crawl->map->nodes[node].height;
    struct tc_fetch fetches[COMMITS];
    *is_read = height > COMMITS;
    if (!*is_read)
        return 0;
    for (uint64_t i = 0; i < COMMITS; i++) {
        char path[48];
        (void)snprintf(path, sizeof path, "commit?height=%" PRIu64, height - i);
        fetches[i] = tc_crawl_request(crawl, node, path);
    }
    const int status = tc_mapping_fetch(crawl->mapping, fetches, COMMITS, err);
    for (size_t i = 0; i < COMMITS; i++) {
        *is_read &= tc_cometbft_commit_parse(tc_crawl_body(&fetches[i]), &crawl->validators);
        free(fetches[i].body);
    }
    return status;
}

/* The node that is furthest ahead, of those that answer by RPC. TC_TOPOLOGY_NONE: each was tried. */
static uint16_t choose_source(const struct tc_topology *map, const bool is_tried[static TC_TOPOLOGY_NODES_MAX])
{
    uint16_t best = TC_TOPOLOGY_NONE;
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].has_rpc && !is_tried[node] &&
            (best == TC_TOPOLOGY_NONE || map->nodes[node].height > map->nodes[best].height))
            best = node;
    return best;
}

/* ---- by the genesis file ---- */

/* All nodes of a chain have the same file. */
static void read_genesis(struct tc_crawl *crawl)
{
    struct tc_topology *map = crawl->map;
    uint16_t node = 0;
    size_t len;
    while (node < map->replica_count && !crawl->nodes[node].home)
        node++;
    if (node == map->replica_count)
        return;
    char *text = tc_crawl_read_file(crawl, node, crawl->nodes[node].home->settings.files.genesis, GENESIS_MAX, &len);
    map->has_validator_set = map->is_from_genesis =
        text && tc_cometbft_genesis_validators((struct tc_slice){(const uint8_t *)text, len}, &crawl->validators);
    free(text);
}

/* ---- powers ---- */

/* A cluster file may give only the address of a key. */
static bool read_address(const struct tc_signer_key *key, uint8_t address[static TC_KEY_ADDRESS_SIZE])
{
    uint8_t name[TC_PUBLIC_KEY_SIZE];
    if (!tc_cometbft_key_name(key, name))
        return false;
    tc_key_address(name, address);
    return true;
}

/* A validator votes once, so of several nodes with its key only the first one keeps that. Returns this node, or
 * TC_TOPOLOGY_NONE. */
static uint16_t find_holder(struct tc_topology *map, uint16_t count, const struct tc_signer_key *key)
{
    uint8_t wanted[TC_KEY_ADDRESS_SIZE], its[TC_KEY_ADDRESS_SIZE];
    uint16_t holder = TC_TOPOLOGY_NONE;
    if (!read_address(key, wanted))
        return TC_TOPOLOGY_NONE;
    for (uint16_t node = 0; node < count; node++) {
        if (!read_address(&map->nodes[node].key, its) || memcmp(its, wanted, sizeof its) != 0)
            continue;
        if (holder == TC_TOPOLOGY_NONE)
            holder = node;
        else
            map->nodes[node].key = (struct tc_signer_key){0};
    }
    return holder;
}

/* A fast chain leaves a slow validator out of its commits, so one that is connected does not count as absent. */
static bool is_seen(const struct tc_topology *map, uint16_t node)
{
    for (uint32_t i = 0; i < map->link_count; i++)
        if (map->links[i].ends[0] == node || map->links[i].ends[1] == node)
            return true;
    return false;
}

static int assign_powers(struct tc_topology *map, const struct tc_cometbft_validators *set, bool has_commits,
                         struct tc_error *err)
{
    const uint16_t count = map->node_count;
    for (size_t i = 0; i < set->count; i++) {
        uint16_t node = find_holder(map, count, &set->list[i].key);
        if (node == TC_TOPOLOGY_NONE)
            node = tc_topology_add_node(map);
        if (node == TC_TOPOLOGY_NONE)
            return tc_error_set(err, TC_ELIMIT, "expected at most %d nodes and validators, found more",
                                TC_TOPOLOGY_NODES_MAX);
        map->nodes[node].key = set->list[i].key;
        map->nodes[node].power = set->list[i].power;
        map->nodes[node].is_absent = has_commits && !set->list[i].has_signed && !is_seen(map, node);
    }
    return 0;
}

int tc_crawl_read_chain(struct tc_crawl *crawl, struct tc_error *err)
{
    struct tc_topology *map = crawl->map;
    bool is_tried[TC_TOPOLOGY_NODES_MAX] = {false}, has_commits = false;
    for (int tries = 0; tries < SOURCES_MAX && !map->has_validator_set; tries++) {
        const uint16_t node = choose_source(map, is_tried);
        if (node == TC_TOPOLOGY_NONE)
            break;
        is_tried[node] = true;
        if (ask_validators(crawl, node, err) < 0)
            return err->code;
        if (map->has_validator_set && ask_commits(crawl, node, &has_commits, err) < 0)
            return err->code;
    }
    if (!map->has_validator_set)
        read_genesis(crawl);
    return map->has_validator_set ? assign_powers(map, &crawl->validators, has_commits, err) : 0;
}
