#include "map_internal.h"

#include "proxy/base/characters.h"
#include "proxy/nodes/cometbft/address.h"
#include "proxy/nodes/cometbft/home.h"
#include "proxy/nodes/cometbft/redial.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAVES_MAX    4               /* own validator, its sentries, other sentries, their validators */
#define ASKED_MAX    TC_REPLICAS_MAX /* nodes in one wave */
#define ANSWER_MS    3000            /* for an RPC that is known to exist */
#define GUESS_MS     800             /* for one that a firewall may filter */
#define KEY_FILE_MAX 32768
#define BOOK_MAX     ((size_t)2 << 20)
#define RPC_PORT     26657

static const struct tc_socket_end localhost = {.ip = {[10] = 0xff, [11] = 0xff, 127, 0, 0, 1}};

/* ---- homes ---- */

char *tc_crawl_read_file(struct tc_crawl *crawl, uint16_t node, const char *file, size_t size, size_t *len)
{
    char path[2 * TC_PATH_MAX];
    const bool is_absolute = file[0] == '/';
    tc_mapping_ping(crawl->mapping);
    (void)snprintf(path, sizeof path, "%s%s%s", is_absolute ? "" : crawl->nodes[node].home->path,
                   is_absolute ? "" : "/", file);
    return tc_inspect_file(&crawl->mapping->replicas[node].process, path, size, len);
}

static void read_book(struct tc_crawl *crawl, uint16_t node)
{
    size_t len;
    char *text = tc_crawl_read_file(crawl, node, crawl->nodes[node].home->settings.files.address_book, BOOK_MAX, &len);
    crawl->nodes[node].book = tc_cometbft_book_parse((struct tc_slice){(const uint8_t *)text, len});
    free(text);
}

static void open_home(struct tc_crawl *crawl, uint16_t node)
{
    tc_mapping_ping(crawl->mapping);
    struct tc_process_home *home = tc_process_home_open(&crawl->mapping->replicas[node].process, NULL);
    if (!home || !home->has_settings) {
        free(home);
        return;
    }
    crawl->nodes[node].home = home;
    crawl->map->nodes[node].refuses_duplicate_ip = home->settings.refuses_duplicate_ip;
    if (home->settings.finds_peers)
        read_book(crawl, node);
}

static void free_secret(char *text, size_t len)
{
    if (text)
        explicit_bzero(text, len);
    free(text);
}

static void read_keys(struct tc_crawl *crawl, uint16_t node)
{
    const struct tc_settings *settings = &crawl->nodes[node].home->settings;
    uint8_t secret[64];
    size_t len;
    char *text = tc_crawl_read_file(crawl, node, settings->files.link_key, KEY_FILE_MAX, &len);
    if (text && tc_cometbft_key_parse((struct tc_slice){(const uint8_t *)text, len}, secret) == 0)
        tc_cometbft_identities.id(secret + TC_SECRET_SEED_SIZE, crawl->map->nodes[node].id);
    explicit_bzero(secret, sizeof secret);
    free_secret(text, len);
    text = settings->signs_remotely ? NULL
                                    : tc_crawl_read_file(crawl, node, settings->files.signing_key, KEY_FILE_MAX, &len);
    if (text)
        crawl->map->nodes[node].key = tc_cometbft_public_key((struct tc_slice){(const uint8_t *)text, len});
    free_secret(text, len);
}

/* The home says what the RPC would have said, except for the height. */
static void identify_by_home(struct tc_crawl *crawl, uint16_t node)
{
    struct tc_crawled *own = &crawl->nodes[node];
    const struct tc_cometbft_places *places = &own->home->places;
    char *moniker = crawl->map->nodes[node].moniker;
    read_keys(crawl, node);
    if (places->moniker.len > 0)
        tc_copy_printable(places->moniker, moniker, TC_NAME_MAX);
    if (!tc_cometbft_address_read(places->external.len > 0 ? places->external : places->listen, "", own->info.announced,
                                  sizeof own->info.announced))
        own->info.announced[0] = '\0';
}

/* ---- where a node's RPC is ---- */

static void set_end(struct tc_crawl *crawl, uint16_t node, const struct tc_socket_end *end)
{
    char text[TC_SOCKET_END_TEXT_MAX];
    crawl->map->nodes[node].rpc = *end;
    (void)snprintf(crawl->nodes[node].url, sizeof crawl->nodes[node].url, "http://%s", tc_socket_end_text(end, text));
}

/* Only a port on which the node's own process listens is asked. */
static bool locate_by_listener(struct tc_crawl *crawl, uint16_t node)
{
    const struct tc_topology_sockets listeners = crawl->mapping->listeners;
    const struct tc_process_home *home = crawl->nodes[node].home;
    for (size_t i = 0; home && i < listeners.count; i++) {
        struct tc_socket_end end = listeners.list[i].local;
        if (listeners.list[i].node != node || end.port != home->settings.rpc_port)
            continue;
        if (tc_socket_end_is_wildcard(&end))
            memcpy(end.ip, localhost.ip, sizeof end.ip);
        set_end(crawl, node, &end);
        return true;
    }
    return false;
}

/* As in a run, a relay dials an `rpc` at the replica's own address, and turncoat dials any other. */
static void locate_as_given(struct tc_crawl *crawl, uint16_t node, const char *given)
{
    struct tc_crawled *own = &crawl->nodes[node];
    char host[TC_COMETBFT_ADDRESS_MAX];
    struct tc_socket_end end;
    given += strncmp(given, "tcp://", 6) == 0 ? 6 : 0;
    const char *scheme = strstr(given, "://"), *rest = scheme ? scheme + 3 : given;
    size_t len = strlen(given);
    while (len > 0 && given[len - 1] == '/')
        len--;
    (void)snprintf(own->url, sizeof own->url, "%s%.*s", scheme ? "" : "http://", (int)len, given);
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(rest, "/"), rest);
    if (tc_cometbft_end_parse(host, &end) && memcmp(end.ip, crawl->map->nodes[node].address.ip, sizeof end.ip) == 0)
        crawl->map->nodes[node].rpc = end;
    else
        own->relay = NULL;
}

/* A node with a public address may be a stranger's, and gets no request unless the cluster file names its RPC. */
static bool locate_by_guess(struct tc_crawl *crawl, uint16_t node)
{
    struct tc_crawled *own = &crawl->nodes[node];
    struct tc_socket_end end = crawl->map->nodes[node].address;
    if (end.port == 0 || !own->relay || !tc_topology_is_private(&end))
        return false;
    end.port = own->info.id[0] ? own->info.rpc_port : RPC_PORT;
    own->is_guess = true;
    if (end.port != 0)
        set_end(crawl, node, &end);
    return end.port != 0;
}

/* Guesses wait for the second wave, by which the nodes in reach have told where their peers' RPC is. */
static bool locate_rpc(struct tc_crawl *crawl, uint16_t node, bool may_guess)
{
    const char *given = node < crawl->map->replica_count ? crawl->mapping->replicas[node].rpc : NULL;
    const bool is_in_reach = crawl->map->nodes[node].is_in_reach;
    if (crawl->nodes[node].url[0] || (given && !given[0]))
        return false;
    if (is_in_reach && !(given && strncmp(given, "https://", 8) == 0) && locate_by_listener(crawl, node))
        return true;
    if (given)
        locate_as_given(crawl, node, given);
    return given || (may_guess && !is_in_reach && locate_by_guess(crawl, node));
}

/* ---- asking ---- */

struct tc_fetch tc_crawl_request(const struct tc_crawl *crawl, uint16_t node, const char *path)
{
    const struct tc_crawled *own = &crawl->nodes[node];
    const bool may_be_filtered = own->is_guess && !crawl->map->nodes[node].has_rpc;
    struct tc_fetch fetch = {.contact = own->relay, .timeout_ms = may_be_filtered ? GUESS_MS : ANSWER_MS};
    (void)snprintf(fetch.url, sizeof fetch.url, "%s/%.64s", own->url, path);
    return fetch;
}

/* Several nodes may share a machine, and those of several chains. */
static bool is_own_answer(const struct tc_crawl *crawl, uint16_t node, const struct tc_cometbft_node_info *info)
{
    const struct tc_topology_node *own = &crawl->map->nodes[node];
    struct tc_socket_end announced;
    if (own->id[0])
        return strcmp(own->id, info->id) == 0;
    if (!own->is_in_reach && tc_topology_find_id(crawl->map, info->id) != TC_TOPOLOGY_NONE)
        return false;
    (void)tc_cometbft_end_parse(info->announced, &announced);
    return !crawl->nodes[node].is_guess ||
           (strcmp(info->chain, crawl->mapping->chain) == 0 && announced.port == own->address.port);
}

static void take_status(struct tc_crawl *crawl, uint16_t node, struct tc_slice body)
{
    struct tc_topology_node *own = &crawl->map->nodes[node];
    struct tc_cometbft_status status;
    own->has_rpc = tc_cometbft_status_parse(body, &status) && is_own_answer(crawl, node, &status.info);
    if (!own->has_rpc) {
        own->rpc = (struct tc_socket_end){0};
        return;
    }
    crawl->nodes[node].info = status.info;
    memcpy(own->id, status.info.id, sizeof own->id);
    memcpy(own->moniker, status.info.moniker, sizeof own->moniker);
    own->key = status.key;
    own->height = status.height;
    own->has_guessed_port = false;
}

/* Asks the nodes that were not asked yet. All ids are taken before any list of peers, which refers to them. */
static int ask_wave(struct tc_crawl *crawl, bool is_first, struct tc_error *err)
{
    uint16_t asked[ASKED_MAX];
    size_t count = 0;
    struct tc_fetch *fetches = calloc(2 * (size_t)ASKED_MAX, sizeof *fetches);
    if (!fetches)
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    for (uint16_t node = 0; node < crawl->map->node_count && count < ASKED_MAX; node++)
        if (locate_rpc(crawl, node, !is_first)) {
            fetches[2 * count] = tc_crawl_request(crawl, node, "status");
            fetches[2 * count + 1] = tc_crawl_request(crawl, node, "net_info");
            asked[count++] = node;
        }
    const int status = tc_mapping_fetch(crawl->mapping, fetches, 2 * count, err);
    for (size_t i = 0; i < count; i++)
        take_status(crawl, asked[i], tc_crawl_body(&fetches[2 * i]));
    for (uint16_t node = 0; is_first && node < crawl->map->replica_count; node++)
        if (crawl->nodes[node].home && !crawl->map->nodes[node].has_rpc)
            identify_by_home(crawl, node);
    for (size_t i = 0; i < count; i++)
        if (crawl->map->nodes[asked[i]].has_rpc)
            tc_crawl_add_peers(crawl, asked[i], tc_crawl_body(&fetches[2 * i + 1]));
    for (size_t i = 0; i < 2 * count; i++)
        free(fetches[i].body);
    free(fetches);
    return status;
}

/* A replica that is elsewhere may be in reach only for its peers. */
static void open_replicas(struct tc_crawl *crawl)
{
    const struct tc_mapping_replica *replicas = crawl->mapping->replicas;
    struct tc_contact *first = NULL;
    for (uint16_t node = 0; !first && node < crawl->map->replica_count; node++)
        first = replicas[node].contact;
    for (uint16_t node = 0; node < crawl->map->replica_count; node++) {
        crawl->nodes[node].relay = replicas[node].contact ? replicas[node].contact : first;
        if (replicas[node].contact)
            open_home(crawl, node);
    }
}

int tc_cometbft_read_map(struct tc_mapping *mapping, struct tc_error *err)
{
    struct tc_crawl *crawl = calloc(1, sizeof *crawl);
    if (!crawl)
        return tc_error_set(err, TC_EMEMORY, "no memory for the map of the cluster");
    crawl->mapping = mapping;
    crawl->map = mapping->map;
    crawl->map->exchange_ns = TC_COMETBFT_EXCHANGE_NS;
    open_replicas(crawl);
    int status = ask_wave(crawl, true, err);
    tc_crawl_add_sockets(crawl);
    for (int wave = 1; status == 0 && wave < WAVES_MAX; wave++)
        status = ask_wave(crawl, false, err);
    if (status == 0)
        status = tc_crawl_read_chain(crawl, err);
    tc_crawl_judge_links(crawl);
    for (uint16_t node = 0; node < crawl->map->replica_count; node++) {
        free(crawl->nodes[node].home);
        free(crawl->nodes[node].book);
    }
    free(crawl);
    return status;
}
