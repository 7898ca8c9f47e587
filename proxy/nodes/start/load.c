/* Each node has a queue of bursts and a few connections, which serve the bursts in turn. A single request is a burst of
 * one. The steady load goes to the nodes in turn, and skips a request if the node's queue is half full. */
#include "load.h"
#include "transfers.h"

#include "oracles/facts/text.h"
#include "proxy/base/random.h"

#include <assert.h>
#include <stdlib.h>

#define CALLS_MAX    8                  /* requests that one node has at a time */
#define BURSTS_MAX   256                /* that wait for one node */
#define ANSWER_MAX   ((size_t)32 << 20) /* bytes of a response */
#define TIMEOUT_MS   10000L
#define STREAM_COUNT 3

struct burst {
    enum tc_errand_kind kind;
    uint32_t count, bytes;
};

struct call {
    CURL *easy; /* NULL: not needed yet */
    struct tc_errand errand;
    struct tc_bytes request, response;
    uint64_t began_ns;
    bool is_busy;
};

struct node {
    struct tc_target target;
    struct call calls[CALLS_MAX];
    struct burst queue[BURSTS_MAX];
    uint32_t first, queued;
};

/* A part of the steady load. */
struct stream {
    struct burst burst;
    uint64_t period_ns, next_ns; /* next_ns: TC_NEVER_NS if it does not run */
    uint32_t turns;
};

struct tc_sender {
    struct tc_sender_config config;
    struct tc_transfers *transfers; /* NULL: nothing was sent yet */
    CURLM *multi;
    struct curl_slist *headers;
    struct node *nodes; /* those with an RPC */
    uint32_t node_count;
    struct stream streams[STREAM_COUNT];
    uint64_t errands;
    uint64_t asked, answered, slowest_ns; /* of transactions and queries */
    uint64_t listed_ns;                   /* when mempools were last asked for; 0: never */
    bool has_started, has_stopped, has_failed, is_paused;
};

static bool queue_burst(struct node *node, struct burst burst, uint32_t queued_max)
{
    assert(burst.count > 0 && queued_max <= BURSTS_MAX);
    if (node->queued >= queued_max)
        return false;
    node->queue[(node->first + node->queued++) % BURSTS_MAX] = burst;
    return true;
}

/* Each doubling of the size is equally likely, so that a wide range has small transactions too. */
static uint32_t draw_bytes(const struct tc_chain_load *load, uint64_t random)
{
    uint32_t doublings = 1;
    assert(load->bytes_min > 0 && load->bytes_min <= load->bytes_max);
    while (load->bytes_min << doublings < load->bytes_max)
        doublings++;
    const uint32_t low = load->bytes_min << tc_random_below(tc_random_mix(random, 1), doublings);
    const uint32_t high = 2 * low < load->bytes_max ? 2 * low : load->bytes_max;
    return low + (uint32_t)tc_random_below(tc_random_mix(random, 2), high - low + 1);
}

static struct tc_errand take_errand(struct tc_sender *s, struct node *node)
{
    struct burst burst = node->queue[node->first];
    node->first = (node->first + 1) % BURSTS_MAX;
    node->queued--;
    if (--burst.count > 0)
        queue_burst(node, burst, BURSTS_MAX);
    const uint64_t number = tc_random_mix(s->config.seed, s->errands++);
    const uint32_t bytes = burst.bytes ? burst.bytes : draw_bytes(&s->config.load, number);
    return (struct tc_errand){.kind = burst.kind,
                              .node = node->target.number,
                              .number = number,
                              .transaction.bytes = bytes > TC_TRANSACTION_BYTES_MIN ? bytes : TC_TRANSACTION_BYTES_MIN};
}

/* Of the response to a query only the beginning is kept. */
static size_t append_response(char *bytes, size_t one, size_t len, void *self)
{
    struct call *call = self;
    if (call->errand.kind == TC_ERRAND_QUERY && call->response.len > 0)
        return len;
    if (call->response.len + len > ANSWER_MAX)
        return 0; /* libcurl ends the transfer */
    return tc_bytes_append(&call->response, (struct tc_slice){(const uint8_t *)bytes, len}) ? 0 : len;
}

/* A request that cannot be made counts as unanswered. */
static void start_call(struct tc_sender *s, struct node *node, struct call *call)
{
    call->errand = take_errand(s, node);
    call->began_ns = tc_loop_clock_ns();
    call->request.len = 0;
    if (!call->easy)
        call->easy = tc_target_make_handle(&node->target, append_response, call, TIMEOUT_MS);
    call->is_busy = call->easy && s->config.class->write(&call->errand, &call->request) == 0 &&
                    curl_easy_setopt(call->easy, CURLOPT_URL, node->target.base) == CURLE_OK &&
                    curl_easy_setopt(call->easy, CURLOPT_HTTPHEADER, s->headers) == CURLE_OK &&
                    curl_easy_setopt(call->easy, CURLOPT_POSTFIELDSIZE, (long)call->request.len) == CURLE_OK &&
                    curl_easy_setopt(call->easy, CURLOPT_POSTFIELDS, call->request.data) == CURLE_OK &&
                    curl_multi_add_handle(s->multi, call->easy) == CURLM_OK;
}

static void end_call(struct tc_sender *s, struct call *call)
{
    const uint64_t took_ns = tc_loop_clock_ns() - call->began_ns;
    assert(call->is_busy);
    call->is_busy = false;
    /* A node that refuses a long request may break the connection after its response. */
    if (s->config.class->read(&call->errand, tc_bytes_slice(&call->response), s->config.tell, s->config.self) &&
        call->errand.kind != TC_ERRAND_MEMPOOL) {
        s->answered++;
        s->slowest_ns = took_ns > s->slowest_ns ? took_ns : s->slowest_ns;
    }
    tc_bytes_free(&call->response);
}

/* Queues what is due, and returns when more is. What is over a second late is left out. */
static uint64_t run_stream(struct tc_sender *s, struct stream *stream, uint64_t now_ns)
{
    if (stream->next_ns < now_ns && now_ns - stream->next_ns > TC_SECOND_NS)
        stream->next_ns = now_ns;
    for (; stream->next_ns <= now_ns; stream->next_ns += stream->period_ns) {
        queue_burst(&s->nodes[stream->turns++ % s->node_count], stream->burst, BURSTS_MAX / 2);
        s->asked += stream->burst.count;
    }
    return stream->next_ns;
}

static void run_transfers(void *self)
{
    struct tc_sender *s = self;
    uint64_t wake_ns = TC_NEVER_NS;
    for (struct call *call; (call = tc_transfers_take_ended(s->transfers, NULL)) != NULL;)
        if (!s->has_stopped)
            end_call(s, call);
    for (size_t i = 0; s->has_started && !s->has_stopped && !s->is_paused && i < STREAM_COUNT; i++) {
        const uint64_t next_ns = run_stream(s, &s->streams[i], tc_loop_clock_ns());
        wake_ns = next_ns < wake_ns ? next_ns : wake_ns;
    }
    for (struct node *node = s->nodes; !s->has_stopped && node < s->nodes + s->node_count; node++)
        for (size_t i = 0; i < CALLS_MAX && node->queued > 0; i++)
            if (!node->calls[i].is_busy)
                start_call(s, node, &node->calls[i]);
    tc_transfers_wake_at(s->transfers, wake_ns);
}

static int open_transfers(struct tc_sender *s, struct tc_error *err)
{
    const struct tc_follow_config *config = &s->config.nodes;
    s->nodes = calloc(config->env->cluster->n, sizeof *s->nodes);
    s->headers = curl_slist_append(NULL, "content-type: application/json");
    if (!s->nodes || !s->headers)
        return tc_error_set(err, TC_EMEMORY, "no memory for the built-in load");
    int rc = tc_transfers_open(s->config.loop, run_transfers, s, &s->transfers, &s->multi, err);
    for (uint16_t i = 0; rc == 0 && i < config->env->cluster->n; i++) {
        const char *address = config->address(config->address_self, i);
        if (address && *address)
            rc = tc_target_open(&s->nodes[s->node_count++].target, config, i, address, err);
    }
    if (rc != 0)
        return rc;
    assert(s->node_count > 0);
    curl_multi_setopt(s->multi, CURLMOPT_MAXCONNECTS, (long)s->node_count * CALLS_MAX);
    return 0;
}

/* Makes the loop call run_transfers. */
static int wake_sender(struct tc_sender *s, struct tc_error *err)
{
    if (s->has_failed)
        return tc_error_set(err, TC_EIO, "the built-in load could not be opened");
    const int rc = s->transfers ? 0 : open_transfers(s, err);
    s->has_failed = rc != 0;
    if (rc == 0)
        tc_transfers_wake_at(s->transfers, tc_loop_clock_ns());
    return rc;
}

static struct stream make_stream(enum tc_errand_kind kind, uint32_t count, double rate_per_s)
{
    if (count == 0 || rate_per_s <= 0)
        return (struct stream){.next_ns = TC_NEVER_NS};
    return (struct stream){
        .burst = {kind, count, 0}, .period_ns = (uint64_t)(1e9 / rate_per_s), .next_ns = tc_loop_clock_ns()};
}

int tc_sender_start(struct tc_sender *s, struct tc_error *err)
{
    const struct tc_chain_load *load = &s->config.load;
    if (s->has_started || !tc_chain_load_is_steady(load))
        return 0;
    s->has_started = true;
    s->streams[0] = make_stream(TC_ERRAND_TRANSACTION, 1, load->transactions_per_s);
    s->streams[1] = make_stream(TC_ERRAND_QUERY, 1, load->queries_per_s);
    s->streams[2] = make_stream(TC_ERRAND_TRANSACTION, load->burst, 1e9 / (double)load->burst_period_ns);
    return wake_sender(s, err);
}

int tc_sender_add_burst(struct tc_sender *s, uint16_t node, enum tc_errand_kind kind, uint32_t count, uint32_t bytes,
                        struct tc_error *err)
{
    const int rc = wake_sender(s, err);
    s->asked += count;
    for (uint32_t i = 0; rc == 0 && i < s->node_count; i++)
        if (s->nodes[i].target.number == node)
            return queue_burst(&s->nodes[i], (struct burst){kind, count, bytes}, BURSTS_MAX)
                       ? 0
                       : tc_error_set(err, TC_ELIMIT, "%d bursts wait for it already", BURSTS_MAX);
    return rc ? rc : tc_error_set(err, TC_ENOT_FOUND, "it has no rpc address");
}

int tc_sender_list_mempools(struct tc_sender *s, struct tc_error *err)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    if (s->listed_ns > 0 && now_ns - s->listed_ns < TC_SECOND_NS)
        return 0;
    s->listed_ns = now_ns;
    const int rc = wake_sender(s, err);
    for (uint32_t i = 0; rc == 0 && i < s->node_count; i++)
        queue_burst(&s->nodes[i], (struct burst){TC_ERRAND_MEMPOOL, 1, 0}, BURSTS_MAX);
    return rc;
}

void tc_sender_pause(struct tc_sender *s, bool is_paused)
{
    s->is_paused = is_paused;
    if (s->transfers && !s->has_failed)
        tc_transfers_wake_at(s->transfers, tc_loop_clock_ns());
}

void tc_sender_stop(struct tc_sender *s)
{
    char text[160];
    s->has_stopped = true;
    if (s->asked == 0)
        return;
    struct tc_text t = tc_text_begin(text, sizeof text);
    tc_text_add(&t, "the nodes answered %s of the built-in load's %s requests", tc_say_number(s->answered).text,
                tc_say_number(s->asked).text);
    if (s->answered > 0)
        tc_text_add(&t, ", the slowest after %s", tc_say_duration(s->slowest_ns).text);
    const struct tc_observation check = {.kind = TC_OBS_CHECK,
                                         .node = TC_NODE_NONE,
                                         .peer = TC_NODE_NONE,
                                         .text = text,
                                         .check = {"load", s->answered > 0 ? TC_SHOWN : TC_OPEN}};
    s->config.tell(s->config.self, &check);
}

struct tc_sender *tc_sender_new(const struct tc_sender_config *config)
{
    struct tc_sender *s = calloc(1, sizeof *s);
    if (s)
        s->config = *config;
    return s;
}

void tc_sender_free(struct tc_sender *s)
{
    if (!s)
        return;
    for (uint32_t i = 0; i < s->node_count; i++) {
        for (struct call *call = s->nodes[i].calls; call < s->nodes[i].calls + CALLS_MAX; call++) {
            if (call->is_busy)
                curl_multi_remove_handle(s->multi, call->easy);
            curl_easy_cleanup(call->easy);
            tc_bytes_free(&call->request);
            tc_bytes_free(&call->response);
        }
        tc_target_close(&s->nodes[i].target);
    }
    curl_slist_free_all(s->headers);
    tc_transfers_free(s->transfers);
    free(s->nodes);
    free(s);
}
