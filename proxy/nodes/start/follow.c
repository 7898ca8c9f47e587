/* Asks the nodes in rounds, with libcurl. */
#include "follow.h"
#include "transfers.h"

#include "proxy/base/nodeset.h"
#include "proxy/protocol/transport.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ANSWER_TIMEOUT_MS 3000L
#define URL_MAX           (TC_TARGET_URL_MAX + TC_RPC_PATH_MAX)
#define SILENT_NS         UINT64_C(1000000000)
#define SLOW_NS           UINT64_C(5000000) /* if parsing an answer takes longer than this, */
#define REST_FACTOR       10                /* the next question waits for this multiple of the time */
#define BACKOFF_MAX       6                 /* doublings of the period after rounds that ended with a wrong answer */
#define GRPC_HEAD         5                 /* bytes in front of a message: a flag, and its length */
#define LAST_ROUNDS       2                 /* the second one asks for what was not available in the first */

struct node {
    struct tc_follow *follow;
    struct tc_target target;
    struct tc_rpc *rpc;
    CURL *easy;
    bool is_asking, is_identified, has_trouble, is_too_long;
    uint64_t next_ns;  /* time of the next round, or of the next question after a slow answer */
    uint64_t right_ns; /* time of the last valid answer; before the first one, of tc_follow_open */
    bool is_silent;
    unsigned wrong; /* successive rounds that ended with a wrong answer */
    unsigned last_rounds;
    struct tc_bytes body;
    struct tc_bytes request;          /* of a gRPC call or a POST */
    char status[160];                 /* with which it ended, if that is an error */
    char reason[CURL_ERROR_SIZE];     /* libcurl's error text for the current question */
    char unanswered[CURL_ERROR_SIZE]; /* why the last question failed; "": it was answered */
};

struct tc_follow {
    struct tc_follow_config config;
    struct tc_follow_sink sink;
    struct tc_transfers *transfers;
    CURLM *multi; /* of `transfers` */
    struct curl_slist *headers;
    struct node *nodes;
    uint32_t count;
    bool is_ending, is_paused;
};

/* ---- questions and answers ---- */

static bool is_grpc(const struct tc_follow *f)
{
    return f->config.class->request && !f->config.class->posts_json;
}

static size_t append_body(char *bytes, size_t one, size_t len, void *self)
{
    struct node *node = self;
    const size_t most = node->follow->config.class->answer_max(node->rpc);
    if (node->body.len + len > most + (is_grpc(node->follow) ? CURL_MAX_READ_SIZE : 0)) {
        node->is_too_long = true;
        node->body.len = 0;
        return 0; /* libcurl ends the transfer */
    }
    return tc_bytes_append(&node->body, (struct tc_slice){(const uint8_t *)bytes, len}) ? 0 : len;
}

static void end_round(struct node *node)
{
    const struct tc_follow *f = node->follow;
    const uint64_t now_ns = tc_loop_clock_ns();
    if (f->is_ending && node->last_rounds > 0)
        node->last_rounds--;
    if (f->is_ending)
        node->next_ns = node->last_rounds ? now_ns : TC_NEVER_NS;
    else
        node->next_ns = now_ns + (f->config.period_ns << (node->wrong < BACKOFF_MAX ? node->wrong : BACKOFF_MAX));
}

static void report_trouble(struct node *node, const char *text)
{
    if (!node->has_trouble)
        node->follow->sink.trouble(node->follow->sink.self, node->target.number, text);
    node->has_trouble = true;
}

/* Makes the body of a gRPC call or a POST. False: there is none, and the reason was reported. */
static bool set_request(struct node *node)
{
    struct tc_error err = {0};
    struct tc_slice message;
    node->request.len = 0;
    node->status[0] = '\0';
    const int rc = node->follow->config.class->request(node->rpc, (uint64_t)time(NULL), &message, &err);
    if (rc != 0 && rc != TC_ENOT_FOUND) {
        report_trouble(node, err.text);
        node->wrong++;
    }
    if (rc != 0)
        return false;
    const uint8_t head[GRPC_HEAD] = {0, (uint8_t)(message.len >> 24), (uint8_t)(message.len >> 16),
                                     (uint8_t)(message.len >> 8), (uint8_t)message.len};
    return tc_bytes_append(&node->request, (struct tc_slice){head, is_grpc(node->follow) ? sizeof head : 0}) == 0 &&
           tc_bytes_append(&node->request, message) == 0 &&
           curl_easy_setopt(node->easy, CURLOPT_POSTFIELDSIZE, (long)node->request.len) == CURLE_OK &&
           curl_easy_setopt(node->easy, CURLOPT_POSTFIELDS, node->request.data) == CURLE_OK;
}

/* Keeps the reason with which a gRPC call ends. */
static size_t read_header(char *line, size_t one, size_t len, void *self)
{
    static const char name[] = "grpc-message: ";
    struct node *node = self;
    size_t kept = 0;
    if (len < sizeof name || memcmp(line, name, sizeof name - 1) != 0)
        return len;
    for (size_t i = sizeof name - 1; i < len && line[i] >= ' ' && kept + 1 < sizeof node->status; i++)
        node->status[kept++] = line[i];
    node->status[kept] = '\0';
    return len;
}

/* Sends the next question to the node, or ends its round if there is none. */
static void send_question(struct node *node)
{
    char path[TC_RPC_PATH_MAX], url[URL_MAX];
    if (!node->follow->config.class->ask(node->rpc, path)) {
        node->wrong = 0;
        end_round(node);
        return;
    }
    snprintf(url, sizeof url, "%s%s", node->target.base, path);
    node->body.len = 0;
    node->is_too_long = false;
    node->reason[0] = 0;
    if ((node->follow->config.class->request && !set_request(node)) ||
        curl_easy_setopt(node->easy, CURLOPT_URL, url) != CURLE_OK ||
        curl_multi_add_handle(node->follow->multi, node->easy) != CURLM_OK) {
        node->follow->config.class->unanswered(node->rpc);
        end_round(node);
        return;
    }
    node->is_asking = true;
}

/* Ends a round that had no valid answer, and reports a node that has been silent for SILENT_NS. */
static void end_failed_round(struct node *node)
{
    const struct tc_follow_sink *sink = &node->follow->sink;
    end_round(node);
    if (!node->is_silent && tc_loop_clock_ns() - node->right_ns >= SILENT_NS) {
        node->is_silent = true;
        sink->silent(sink->self, node->target.number, false);
    }
    if (node->is_silent && node->follow->is_ending && node->last_rounds == 0)
        sink->silent(sink->self, node->target.number, true);
}

/* Whether a retry cannot succeed before the cluster file or the node's configuration is changed. */
static bool is_permanent(CURLcode code)
{
    return code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_UNSUPPORTED_PROTOCOL ||
           code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION ||
           code == CURLE_SSL_CACERT_BADFILE;
}

/* Handles a question without an answer. A refused connection is not reported as trouble, because the node may be down,
 * which its process shows. */
static void handle_failure(struct node *node, CURLcode code)
{
    char text[URL_MAX + 2 * CURL_ERROR_SIZE];
    const char *reason = node->reason[0] ? node->reason : curl_easy_strerror(code);
    long number = 0;
    if (code == CURLE_COULDNT_CONNECT && curl_easy_getinfo(node->easy, CURLINFO_OS_ERRNO, &number) == CURLE_OK &&
        number)
        reason = strerror((int)number); /* libcurl's text does not contain it */
    snprintf(node->unanswered, sizeof node->unanswered, "%s", reason);
    if (is_permanent(code) && !is_grpc(node->follow)) { /* a node that is killed breaks a handshake */
        const bool is_untrusted = strstr(reason, "certificate problem") != NULL; /* as opposed to a wrong host name */
        snprintf(text, sizeof text, "%s: %s%s", node->target.shown, reason,
                 is_untrusted ? "; set rpc_ca = \"FILE\" in the cluster file to the certificates that verify it" : "");
        report_trouble(node, text);
    }
    node->follow->config.class->unanswered(node->rpc);
    end_failed_round(node);
}

/* Parses the answer and passes its facts to the sink. After invalid or too long answers the pauses between rounds grow,
 * because a traitor can send whatever costs most to parse. */
static int parse_answer(struct node *node, struct tc_slice body)
{
    const struct tc_follow *f = node->follow;
    struct tc_error err = {0};
    char text[URL_MAX + TC_ERROR_TEXT_MAX];
    const size_t most = f->config.class->answer_max(node->rpc);
    const int rc = f->config.class->answer(node->rpc, body, f->sink.tell, f->sink.self, &err);
    if (rc == 0) {
        node->right_ns = tc_loop_clock_ns();
        node->is_silent = false;
        node->unanswered[0] = '\0';
        return 0;
    }
    if (node->is_too_long)
        snprintf(text, sizeof text, "%s: expected an answer of at most %zu KiB, found a longer one", node->target.shown,
                 most >> 10);
    else
        snprintf(text, sizeof text, "%s: %.400s", node->target.shown, err.text);
    if (f->config.class->posts_json) {
        snprintf(node->unanswered, sizeof node->unanswered, "%.*s", CURL_ERROR_SIZE - 1, err.text);
        f->config.class->unanswered(node->rpc);
    }
    report_trouble(node, text);
    node->wrong++;
    end_failed_round(node);
    return rc;
}

/* Parses the messages of a gRPC call that are complete. False: one is wrong, and the round was ended. */
static bool parse_messages(struct node *node)
{
    size_t at = 0;
    for (size_t len; node->body.len - at >= GRPC_HEAD; at += GRPC_HEAD + len) {
        const uint8_t *head = node->body.data + at;
        len = (size_t)head[1] << 24 | (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
        if (len > node->body.len - at - GRPC_HEAD)
            break;
        if (parse_answer(node, (struct tc_slice){head + GRPC_HEAD, len}) < 0) {
            node->follow->config.class->unanswered(node->rpc);
            node->body.len = 0;
            return false;
        }
        node->wrong = 0;
    }
    tc_bytes_drop(&node->body, at);
    return true;
}

/* A call that has lasted shows that the node was there until now. */
static void end_call(struct node *node, CURLcode code)
{
    curl_off_t connected_us = 0;
    if (!parse_messages(node))
        return;
    if (!node->status[0] && curl_easy_getinfo(node->easy, CURLINFO_STARTTRANSFER_TIME_T, &connected_us) == CURLE_OK &&
        connected_us > 0)
        node->right_ns = tc_loop_clock_ns();
    if (code == CURLE_OK)
        snprintf(node->reason, sizeof node->reason, "the call ended%s%s", node->status[0] ? ": " : "", node->status);
    handle_failure(node, code);
}

static void handle_end(struct node *node, CURLcode code)
{
    const struct tc_follow *f = node->follow;
    const uint64_t began_ns = tc_loop_clock_ns();
    node->is_asking = false;
    if (is_grpc(f)) {
        end_call(node, code);
        return;
    }
    if (code != CURLE_OK && !node->is_too_long) {
        handle_failure(node, code);
        return;
    }
    if (parse_answer(node, tc_bytes_slice(&node->body)) < 0)
        return;
    const struct tc_rpc_identity *identity = f->config.class->identity(node->rpc);
    if (!node->is_identified && identity->network[0]) {
        node->is_identified = true;
        f->sink.identified(f->sink.self, node->target.number, identity);
    }
    const uint64_t now_ns = tc_loop_clock_ns();
    if (now_ns - began_ns > SLOW_NS)
        node->next_ns = now_ns + REST_FACTOR * (now_ns - began_ns);
    else
        send_question(node);
}

static void arm_timer(struct tc_follow *f)
{
    uint64_t at_ns = TC_NEVER_NS;
    for (uint32_t i = 0; i < f->count; i++)
        if (!f->nodes[i].is_asking && f->nodes[i].next_ns < at_ns)
            at_ns = f->nodes[i].next_ns;
    tc_transfers_wake_at(f->transfers, f->is_paused && !f->is_ending ? TC_NEVER_NS : at_ns);
}

/* Handles finished transfers, then starts the rounds that are due. Must not be called from inside libcurl. */
static void run_transfers(void *self)
{
    struct tc_follow *f = self;
    CURLcode code;
    for (struct node *node; (node = tc_transfers_take_ended(f->transfers, &code)) != NULL;)
        handle_end(node, code);
    for (uint32_t i = 0; is_grpc(f) && i < f->count; i++)
        if (f->nodes[i].is_asking && !parse_messages(&f->nodes[i])) {
            curl_multi_remove_handle(f->multi, f->nodes[i].easy);
            f->nodes[i].is_asking = false;
        }
    const uint64_t now_ns = tc_loop_clock_ns();
    for (uint32_t i = 0; i < f->count; i++)
        if (!f->nodes[i].is_asking && f->nodes[i].next_ns <= now_ns)
            send_question(&f->nodes[i]);
    arm_timer(f);
}

/* ---- opening ---- */

/* For a call that lasts. */
static bool set_grpc(struct tc_follow *f, struct node *node)
{
    struct tc_slice pem = {NULL, 0};
    char address[sizeof node->target.base];
    const bool is_tls = f->config.identity && f->config.identity(f->config.address_self, node->target.number, &pem);
    struct curl_blob blob = {(void *)(uintptr_t)pem.data, pem.len, CURL_BLOB_COPY};
    if (!f->headers)
        f->headers = curl_slist_append(curl_slist_append(NULL, "content-type: application/grpc"), "te: trailers");
    bool set = curl_easy_setopt(node->easy, CURLOPT_HTTPHEADER, f->headers) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_HTTP_VERSION,
                            (long)(is_tls ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE)) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_TIMEOUT_MS, 0L) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_HEADERFUNCTION, read_header) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_HEADERDATA, node) == CURLE_OK;
    if (!is_tls)
        return set;
    snprintf(address, sizeof address, "%s", strstr(node->target.base, "://") + 3);
    snprintf(node->target.base, sizeof node->target.base, "https://%s", address);
    set &= curl_easy_setopt(node->easy, CURLOPT_SSLCERT_BLOB, &blob) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_SSLKEY_BLOB, &blob) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_SSL_VERIFYPEER, 0L) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK;
    set &= curl_easy_setopt(node->easy, CURLOPT_CAINFO, NULL) == CURLE_OK; /* else they are read for each connection */
    return set;
}

static bool set_json(struct tc_follow *f, struct node *node)
{
    if (!f->headers)
        f->headers = curl_slist_append(NULL, "content-type: application/json");
    return curl_easy_setopt(node->easy, CURLOPT_HTTPHEADER, f->headers) == CURLE_OK;
}

static int open_node(struct tc_follow *f, uint16_t number, const char *address, struct tc_error *err)
{
    struct node *node = &f->nodes[f->count];
    node->follow = f;
    node->right_ns = tc_loop_clock_ns();
    f->count++;
    const int rc = tc_target_open(&node->target, &f->config, number, address, err);
    if (rc < 0)
        return rc;
    node->rpc =
        f->config.class->create(f->config.env, number, f->config.from_start || tc_nodeset_has(&f->config.late, number));
    if (!node->rpc)
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    node->easy = tc_target_make_handle(&node->target, append_body, node, ANSWER_TIMEOUT_MS);
    bool set = node->easy && curl_easy_setopt(node->easy, CURLOPT_ERRORBUFFER, node->reason) == CURLE_OK;
    if (set && f->config.class->request)
        set = is_grpc(f) ? set_grpc(f, node) : set_json(f, node);
    return set ? 0 : tc_error_set(err, TC_EIO, "libcurl lacks an option that is needed to ask nodes");
}

int tc_follow_open(const struct tc_follow_config *config, struct tc_loop *loop, const struct tc_follow_sink *sink,
                   struct tc_follow **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_follow *f = calloc(1, sizeof *f);
    if (!f)
        return tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    *f = (struct tc_follow){.config = *config, .sink = *sink};
    int rc = 0;
    f->nodes = calloc(config->env->cluster->n, sizeof *f->nodes);
    if (!f->nodes)
        rc = tc_error_set(err, TC_EMEMORY, "no memory to ask nodes");
    else if (config->ca && *config->ca && access(config->ca, R_OK) != 0)
        rc = tc_error_set(err, TC_EUSAGE, "rpc_ca: expected a file of certificates, found %s: %s", config->ca,
                          strerror(errno));
    for (uint16_t i = 0; rc == 0 && i < config->env->cluster->n; i++) {
        const char *address = config->address(config->address_self, i);
        if (!address || !*address)
            continue;
        rc = f->transfers ? 0 : tc_transfers_open(loop, run_transfers, f, &f->transfers, &f->multi, err);
        if (rc == 0)
            rc = open_node(f, i, address, err);
    }
    if (rc < 0 || f->count == 0) {
        tc_follow_free(f);
        return rc;
    }
    arm_timer(f);
    *out = f;
    return 0;
}

void tc_follow_pause(struct tc_follow *f, bool is_paused)
{
    f->is_paused = is_paused;
    arm_timer(f);
}

void tc_follow_last_round(struct tc_follow *f)
{
    f->is_ending = true;
    for (uint32_t i = 0; i < f->count; i++) {
        f->nodes[i].last_rounds = LAST_ROUNDS;
        f->nodes[i].next_ns = 0;
    }
    run_transfers(f);
}

bool tc_follow_busy(const struct tc_follow *f)
{
    for (uint32_t i = 0; i < f->count; i++) {
        const struct node *node = &f->nodes[i];
        /* A call that works has nothing left to ask. */
        const bool is_following = f->config.class->request && node->is_asking && !node->is_silent;
        if (!is_following && (node->is_asking || (f->is_ending && node->last_rounds > 0)))
            return true;
    }
    return false;
}

static const struct node *find_node(const struct tc_follow *f, uint16_t number)
{
    for (uint32_t i = 0; i < f->count; i++)
        if (f->nodes[i].target.number == number)
            return &f->nodes[i];
    return NULL;
}

const struct tc_rpc_left_out *tc_follow_left_out(const struct tc_follow *f, uint16_t number)
{
    const struct node *node = f->config.class->left_out ? find_node(f, number) : NULL;
    return node ? f->config.class->left_out(node->rpc) : NULL;
}

const char *tc_follow_unanswered(const struct tc_follow *f, uint16_t number)
{
    const struct node *node = find_node(f, number);
    return node ? node->unanswered : "";
}

void tc_follow_free(struct tc_follow *f)
{
    if (!f)
        return;
    for (uint32_t i = 0; i < f->count; i++) {
        struct node *node = &f->nodes[i];
        if (node->is_asking)
            curl_multi_remove_handle(f->multi, node->easy);
        curl_easy_cleanup(node->easy);
        tc_target_close(&node->target);
        f->config.class->destroy(node->rpc);
        tc_bytes_free(&node->body);
        tc_bytes_free(&node->request);
    }
    tc_transfers_free(f->transfers);
    curl_slist_free_all(f->headers);
    free(f->nodes);
    free(f);
}
