#include "network.h"

#include "address.h"
#include "proxy/base/bytes.h"
#include "proxy/base/net/listen.h"
#include "rpc_parts.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID_DIGITS   40                /* of a node's id */
#define HEADERS_MAX 20                /* in one answer to /blockchain */
#define TEXT_MAX    ((size_t)2 << 20) /* bytes that are parsed; a peer takes 4 KB */

static json_t *parse_text(struct tc_slice text)
{
    return text.len > 0 && text.len <= TEXT_MAX ? json_loadb((const char *)text.data, text.len, 0, NULL) : NULL;
}

/* ---- addresses ---- */

bool tc_cometbft_end_parse(const char *text, struct tc_socket_end *end)
{
    struct tc_endpoint endpoint;
    const char *colon = strrchr(text, ':');
    const unsigned long port = colon ? strtoul(colon + 1, NULL, 10) : 0;
    *end = (struct tc_socket_end){.port = port <= UINT16_MAX ? (uint16_t)port : 0};
    if (tc_endpoint_parse(text, &endpoint, NULL) < 0)
        return false;
    tc_endpoint_ip(&endpoint, end->ip);
    return true;
}

static bool read_id(const char *text, size_t len, char id[static TC_IDENTITY_ID_SIZE])
{
    if (len != ID_DIGITS)
        return false;
    for (size_t i = 0; i < len; i++)
        id[i] = (char)tolower((unsigned char)text[i]);
    id[len] = '\0';
    return strspn(id, "0123456789abcdef") == len;
}

/* Takes the next entry of a list. Its id stands before the @, perhaps after tcp://. */
static struct tc_slice take_entry(struct tc_slice *list, char id[static TC_IDENTITY_ID_SIZE])
{
    const struct tc_slice entry = tc_slice_trim(tc_slice_cut(list, ','));
    const uint8_t *sign = entry.len > 0 ? memchr(entry.data, '@', entry.len) : NULL;
    const size_t end = sign ? (size_t)(sign - entry.data) : entry.len;
    if (end < ID_DIGITS || !read_id((const char *)entry.data + end - ID_DIGITS, ID_DIGITS, id))
        id[0] = '\0';
    return entry;
}

bool tc_cometbft_list_has(struct tc_slice list, const char *id)
{
    char listed[TC_IDENTITY_ID_SIZE];
    while (id[0] && list.len > 0) {
        (void)take_entry(&list, listed);
        if (strcmp(listed, id) == 0)
            return true;
    }
    return false;
}

bool tc_cometbft_list_find(struct tc_slice list, struct tc_socket_end *address, char id[static TC_IDENTITY_ID_SIZE])
{
    char listed[TC_IDENTITY_ID_SIZE], text[TC_COMETBFT_ADDRESS_MAX];
    struct tc_socket_end end, found = {0};
    size_t count = 0;
    while (list.len > 0) {
        const struct tc_slice entry = take_entry(&list, listed);
        if (!listed[0] || !tc_cometbft_address_find(entry, NULL, text, sizeof text) ||
            !tc_cometbft_end_parse(text, &end) || memcmp(end.ip, address->ip, sizeof end.ip) != 0 ||
            (address->port != 0 && end.port != address->port))
            continue;
        memcpy(id, listed, sizeof listed);
        found = end;
        count++;
    }
    if (count == 1)
        *address = found;
    return count == 1;
}

char *tc_cometbft_book_parse(struct tc_slice text)
{
    json_auto_t *root = parse_text(text);
    const json_t *entries = json_object_get(root, "addrs");
    char *list = NULL;
    size_t len;
    FILE *stream = json_is_array(entries) ? open_memstream(&list, &len) : NULL;
    for (size_t i = 0; stream && i < json_array_size(entries); i++) {
        const json_t *address = json_object_get(json_array_get(entries, i), "addr");
        const char *ip = tc_rpc_text(address, "ip");
        (void)fprintf(stream, strchr(ip, ':') ? "%.40s@[%.45s]:%u," : "%.40s@%.45s:%u,", tc_rpc_text(address, "id"), ip,
                      (uint16_t)tc_rpc_number(address, "port"));
    }
    if (stream)
        (void)fclose(stream);
    return list;
}

/* ---- nodes ---- */

/* `channels` has two hexadecimal digits for each. */
static bool has_channel(const char *channels, const char *channel)
{
    for (; channels[0] && channels[1]; channels += 2)
        if (strncmp(channels, channel, 2) == 0)
            return true;
    return false;
}

/* The setting may list several addresses. */
static uint16_t read_rpc_port(const char *setting)
{
    char text[TC_COMETBFT_ADDRESS_MAX];
    struct tc_socket_end end;
    const struct tc_slice first = {(const uint8_t *)setting, strcspn(setting, ",")};
    if (!tc_cometbft_address_read(first, "", text, sizeof text) || strncmp(text, "localhost:", 10) == 0)
        return 0;
    return tc_cometbft_end_parse(text, &end) && tc_socket_end_is_loopback(&end) ? 0 : end.port;
}

static bool read_info(const json_t *object, struct tc_cometbft_node_info *info)
{
    char listen[TC_COMETBFT_ADDRESS_MAX];
    const char *id = tc_rpc_text(object, "id"), *channels = tc_rpc_text(object, "channels");
    *info = (struct tc_cometbft_node_info){
        .rpc_port = read_rpc_port(tc_rpc_text(json_object_get(object, "other"), "rpc_address")),
        .has_pex = has_channel(channels, "00"),
        .has_consensus = has_channel(channels, "20")};
    tc_rpc_copy(object, "moniker", info->moniker, sizeof info->moniker);
    tc_rpc_copy(object, "network", info->chain, sizeof info->chain);
    tc_rpc_copy(object, "listen_addr", listen, sizeof listen);
    if (!tc_cometbft_address_read(tc_slice_of(listen), "", info->announced, sizeof info->announced))
        info->announced[0] = '\0';
    return read_id(id, strlen(id), info->id);
}

bool tc_cometbft_status_parse(struct tc_slice body, struct tc_cometbft_status *status)
{
    json_auto_t *root = parse_text(body);
    const json_t *result = json_object_get(root, "result");
    status->key = tc_rpc_signer(json_object_get(result, "validator_info"));
    status->height = tc_rpc_number(json_object_get(result, "sync_info"), "latest_block_height");
    return read_info(json_object_get(result, "node_info"), &status->info);
}

static bool read_peer(const json_t *object, struct tc_cometbft_peer *peer)
{
    char text[TC_COMETBFT_ADDRESS_MAX];
    struct tc_socket_end announced;
    const char *ip = tc_rpc_text(object, "remote_ip");
    if (!read_info(json_object_get(object, "node_info"), &peer->info))
        return false;
    peer->is_outbound = json_is_true(json_object_get(object, "is_outbound"));
    (void)tc_cometbft_end_parse(peer->info.announced, &announced);
    (void)snprintf(text, sizeof text, strchr(ip, ':') ? "[%.45s]:%u" : "%.45s:%u", ip, announced.port);
    if (!tc_cometbft_end_parse(text, &peer->address))
        peer->address.port = 0;
    return true;
}

static int compare_peers(const void *a, const void *b)
{
    const struct tc_cometbft_peer *one = a, *other = b;
    return strcmp(one->info.id, other->info.id);
}

bool tc_cometbft_peers_parse(struct tc_slice body, struct tc_cometbft_peers *peers)
{
    json_auto_t *root = parse_text(body);
    const json_t *list = json_object_get(json_object_get(root, "result"), "peers");
    if ((!json_is_array(list) && !json_is_null(list)) || json_array_size(list) > TC_COMETBFT_PEERS_MAX)
        return false;
    for (peers->count = 0; peers->count < json_array_size(list); peers->count++)
        if (!read_peer(json_array_get(list, peers->count), &peers->list[peers->count]))
            return false;
    qsort(peers->list, peers->count, sizeof *peers->list, compare_peers);
    return true;
}

/* ---- the chain ---- */

bool tc_cometbft_validators_parse(struct tc_slice body, struct tc_cometbft_validators *set)
{
    json_auto_t *root = parse_text(body);
    const json_t *result = json_object_get(root, "result"), *list = json_object_get(result, "validators");
    const uint64_t height = tc_rpc_number(result, "block_height");
    uint64_t sum = 0;
    set->total = tc_rpc_number(result, "total");
    if (json_array_size(list) == 0 || set->total > TC_COMETBFT_VALIDATORS_MAX ||
        set->count + json_array_size(list) > set->total || (set->count > 0 && height != set->height))
        return false;
    set->height = height;
    for (size_t i = 0; i < set->count; i++)
        sum += set->list[i].power;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct tc_signer_key key = tc_rpc_signer(json_array_get(list, i));
        const uint64_t power = tc_rpc_number(json_array_get(list, i), "voting_power");
        if (key.len == 0 || power == 0 || power > TC_POWER_MAX - sum)
            return false;
        sum += power;
        tc_rpc_copy(json_array_get(list, i), "address", set->list[set->count].address, sizeof set->list->address);
        set->list[set->count].has_signed = false;
        set->list[set->count].key = key;
        set->list[set->count++].power = power;
    }
    return true;
}

/* The entry of an absent validator has no address. */
bool tc_cometbft_commit_parse(struct tc_slice body, struct tc_cometbft_validators *set)
{
    json_auto_t *root = parse_text(body);
    const json_t *header = json_object_get(json_object_get(root, "result"), "signed_header");
    const json_t *list = json_object_get(json_object_get(header, "commit"), "signatures");
    if (json_array_size(list) == 0 || json_array_size(list) > TC_COMETBFT_VALIDATORS_MAX)
        return false;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *address = tc_rpc_text(json_array_get(list, i), "validator_address");
        for (size_t k = 0; address[0] && k < set->count; k++)
            set->list[k].has_signed |= strcmp(set->list[k].address, address) == 0;
    }
    return true;
}

static int compare_gaps(const void *a, const void *b)
{
    const uint64_t *one = a, *other = b;
    return (*one > *other) - (*one < *other);
}

/* The blocks come newest first. The chain's first one has no parent, and the time of the genesis file. */
uint64_t tc_cometbft_block_interval_ns(struct tc_slice body)
{
    json_auto_t *root = parse_text(body);
    const json_t *list = json_object_get(json_object_get(root, "result"), "block_metas");
    uint64_t gaps_ns[HEADERS_MAX];
    size_t count = 0;
    int64_t later_ns = 0;
    for (size_t i = 0; i < json_array_size(list) && i < HEADERS_MAX; i++) {
        const json_t *header = json_object_get(json_array_get(list, i), "header");
        const int64_t time_ns = tc_rpc_time_ns(tc_rpc_text(header, "time"));
        if (time_ns > 0 && later_ns > time_ns && tc_rpc_text(json_object_get(header, "last_block_id"), "hash")[0])
            gaps_ns[count++] = (uint64_t)(later_ns - time_ns);
        later_ns = time_ns;
    }
    qsort(gaps_ns, count, sizeof *gaps_ns, compare_gaps);
    return count > 0 ? gaps_ns[count / 2] : 0;
}
