/* HTTP requests through the relays. Each has a connection of its own, because one address may lead to another node at
 * each relay. */
#include "mapping.h"

#include "proxy/base/net/listen.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 100 /* between two looks at the leases */

struct transfer {
    const struct tc_mapping *mapping;
    struct tc_fetch *fetch;
    CURL *easy;
    uint32_t stream; /* of its relay; 0: none */
    bool is_whole;
};

static size_t append_bytes(char *bytes, size_t size, size_t count, void *self)
{
    struct tc_fetch *fetch = self;
    const size_t len = size * count;
    char *larger = len <= TC_FETCH_BODY_MAX - fetch->len ? realloc(fetch->body, fetch->len + len + 1) : NULL;
    if (!larger)
        return 0;
    memcpy(larger + fetch->len, bytes, len);
    fetch->body = larger;
    fetch->len += len;
    return len;
}

static curl_socket_t dial_by_relay(void *self, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct transfer *transfer = self;
    struct tc_mux *mux = &transfer->fetch->contact->mux;
    struct tc_endpoint endpoint = {.length = to->addrlen};
    struct tc_mux_stream *stream = to->addrlen <= sizeof endpoint.address ? tc_mux_add_stream(mux, 0, -1) : NULL;
    if (!stream)
        return CURL_SOCKET_BAD;
    memcpy(&endpoint.address, &to->addr, to->addrlen);
    struct tc_relay_ends ends = {.destination.port = tc_endpoint_port(&endpoint)};
    tc_endpoint_ip(&endpoint, ends.destination.ip);
    stream->tag = transfer->mapping->stream_tag;
    transfer->stream = stream->id;
    tc_mux_send(mux, TC_MUX_DIAL, stream->id, 0, TC_MUX_BYTES(ends));
    const int fd = tc_contact_connect(stream);
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static int report_connected(void *self, curl_socket_t fd, curlsocktype purpose)
{
    return CURL_SOCKOPT_ALREADY_CONNECTED;
}

static bool begin_transfer(CURLM *multi, struct transfer *transfer)
{
    const char *ca = transfer->mapping->ca;
    CURL *easy = transfer->easy = curl_easy_init();
    if (!easy)
        return false;
    bool set = curl_easy_setopt(easy, CURLOPT_URL, transfer->fetch->url) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, append_bytes) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_WRITEDATA, transfer->fetch) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L) == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK; /* ignore http_proxy and the like */
    set &= curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK;
    set &= curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, transfer->fetch->timeout_ms) == CURLE_OK;
    if (ca && *ca)
        set &= curl_easy_setopt(easy, CURLOPT_CAINFO, ca) == CURLE_OK;
    if (transfer->fetch->contact) {
        set &= curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, dial_by_relay) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, transfer) == CURLE_OK;
        set &= curl_easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, report_connected) == CURLE_OK;
    }
    return set && curl_multi_add_handle(multi, easy) == CURLM_OK;
}

/* The relay may still be dialling a port that a firewall filters. */
static void end_transfer(CURLM *multi, struct transfer *transfer)
{
    struct tc_fetch *fetch = transfer->fetch;
    struct tc_mux_stream *stream = transfer->stream ? tc_mux_find_stream(&fetch->contact->mux, transfer->stream) : NULL;
    if (stream)
        tc_mux_reset(stream);
    (void)curl_multi_remove_handle(multi, transfer->easy);
    curl_easy_cleanup(transfer->easy);
    if (transfer->is_whole)
        return;
    free(fetch->body);
    fetch->body = NULL;
    fetch->len = 0;
}

static void wait_for_bytes(struct tc_mapping *mapping, CURLM *multi)
{
    struct curl_waitfd loops[TC_REPLICAS_MAX];
    unsigned count = 0;
    const struct tc_mapping_replica *const end = mapping->replicas + mapping->replica_count;
    tc_mapping_ping(mapping);
    for (const struct tc_mapping_replica *replica = mapping->replicas; replica < end; replica++)
        if (replica->contact && !replica->contact->mux.reason)
            loops[count++] = (struct curl_waitfd){tc_loop_fd(replica->contact->loop), CURL_WAIT_POLLIN, 0};
    (void)curl_multi_poll(multi, loops, count, WAIT_MS, NULL);
    for (const struct tc_mapping_replica *replica = mapping->replicas; replica < end; replica++)
        if (replica->contact)
            (void)tc_loop_turn(replica->contact->loop, 0);
}

static void run_transfers(struct tc_mapping *mapping, CURLM *multi)
{
    int running = 0, left;
    while (curl_multi_perform(multi, &running) == CURLM_OK && running > 0)
        wait_for_bytes(mapping, multi);
    for (const CURLMsg *message; (message = curl_multi_info_read(multi, &left));) {
        struct transfer *transfer = NULL;
        if (curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer) == CURLE_OK)
            transfer->is_whole = message->data.result == CURLE_OK;
    }
}

int tc_mapping_fetch(struct tc_mapping *mapping, struct tc_fetch *fetches, size_t count, struct tc_error *err)
{
    if (count == 0)
        return 0;
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    struct transfer *transfers = calloc(count, sizeof *transfers);
    CURLM *multi = curl_multi_init();
    bool is_ready = transfers && multi;
    size_t begun = 0;
    for (; is_ready && begun < count; begun++) {
        transfers[begun] = (struct transfer){.mapping = mapping, .fetch = &fetches[begun]};
        is_ready = begin_transfer(multi, &transfers[begun]);
    }
    if (is_ready)
        run_transfers(mapping, multi);
    for (size_t i = 0; i < begun; i++)
        end_transfer(multi, &transfers[i]);
    (void)curl_multi_cleanup(multi);
    curl_global_cleanup();
    free(transfers);
    return is_ready ? 0 : tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
}
