/* Private to client*.c. */
#ifndef TC_CLIENT_INTERNAL_H
#define TC_CLIENT_INTERNAL_H

#include "client.h"
#include "config.h"
#include "dial.h"
#include "output.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/replica/client_operations.h"

/* ---- client_histogram.c: latencies in log-linear buckets, accurate to 1 % ---- */

#define TC_LATENCY_SUB_BITS 7
#define TC_LATENCY_BUCKETS  ((64 - TC_LATENCY_SUB_BITS + 1) << TC_LATENCY_SUB_BITS)

struct tc_latency {
    uint64_t counts[TC_LATENCY_BUCKETS];
    uint64_t count, max_ns;
};

void tc_latency_add(struct tc_latency *latency, uint64_t value_ns);
/* The value that `per_mille` of all values do not exceed: its bucket's upper bound, at most the maximum; 0 if empty. */
uint64_t tc_latency_quantile_ns(const struct tc_latency *latency, uint32_t per_mille);
/* Writes the histogram as JSON, [[ns,count],…]: `count` values up to `ns` and above the previous entry; sixteen entries
 * for each power of two, without empty ones. Returns `text`, which always has room for it. */
#define TC_LATENCY_TEXT_MAX (((64 - 4 + 1) << 4) * 43 + 3)
const char *tc_latency_text(const struct tc_latency *latency, char text[static TC_LATENCY_TEXT_MAX]);

/* ---- client_session.c: one client ---- */

struct tc_load_run;
struct tc_session;

struct tc_session_link {
    struct tc_session *session;
    struct tc_node_dial dial;
};

/* The answer of one replica to the pending operation. */
struct tc_session_answer {
    bool any;
    uint8_t digest[TC_VALUE_SIZE]; /* of the result */
};

struct tc_session {
    struct tc_load_run *run;
    uint16_t id;
    struct tc_session_link links[TC_REPLICAS_MAX];
    uint64_t views[TC_REPLICAS_MAX]; /* the last view that each replica reported */
    uint64_t view;                   /* the view that is assumed for choosing the primary */
    uint64_t timestamp;              /* of the pending or the last operation */
    uint64_t started;                /* operations started */
    bool busy;
    uint64_t due_ns;           /* when the pending operation was due, or the next one will be */
    uint64_t retransmit_at_ns; /* TC_NEVER_NS: no operation is pending */
    uint64_t timeout_ns;
    bool to_all;           /* the request was retransmitted: it is also sent on new connections */
    struct tc_arena arena; /* memory of the pending request */
    struct tc_wire_request request;
    struct tc_session_answer answers[TC_REPLICAS_MAX];
    struct tc_operation_memory memory;
};

/* Initialises the client; the first tc_session_due opens its connections. TC_EUSAGE: an invalid address. */
int tc_session_init(struct tc_session *session, struct tc_load_run *run, uint16_t id,
                    const struct tc_node_config *addresses, uint64_t first_timestamp, struct tc_error *err);
/* Starts or retransmits an operation and opens connections, if they are due. */
void tc_session_due(struct tc_session *session, uint64_t now_ns);
uint64_t tc_session_deadline_ns(const struct tc_session *session);
void tc_session_flush(struct tc_session *session);
/* Callbacks of connections (struct tc_node_conn_ops); `self` is a tc_session_link. */
void tc_session_link_connected(void *self, struct tc_node_conn *conn);
void tc_session_link_received(void *self, struct tc_node_conn *conn, struct tc_slice frame);
void tc_session_link_closed(void *self, struct tc_node_conn *conn, const char *why);
/* Reports the pending operation, if any, as failed. */
void tc_session_give_up(struct tc_session *session, uint64_t now_ns);
void tc_session_free(struct tc_session *session);

/* ---- client.c: all clients ---- */

struct tc_load_run {
    const struct tc_client_options *options;
    struct tc_node_config config;
    struct tc_keyring *keys;
    struct tc_protocol_env env;
    const struct tc_protocol *protocol;
    const struct tc_node_wire *wire;
    struct tc_node_conn_ops conn_ops;
    struct tc_operation_maker maker;
    struct tc_loop *loop;
    struct tc_node_output output;
    struct tc_arena arena; /* memory for received messages */
    struct tc_latency latency;
    struct tc_session *sessions;
    uint32_t session_count;
    uint64_t timeout_ns, timeout_max_ns;
    uint64_t interval_ns; /* nanoseconds between two operations in the open loop; 0: closed loop */
    uint64_t start_ns, stop_at_ns;
    uint64_t started, done, failed, retransmissions;
    bool stopping;
    int code;
    struct tc_error *err;
};

/* Counts a new operation and returns true, or false if no more may start. */
bool tc_load_may_start(struct tc_load_run *run);
/* When the session's next operation is due; `now_ns` is the end of the last one. */
uint64_t tc_load_next_due_ns(const struct tc_load_run *run, const struct tc_session *session, uint64_t now_ns);
/* Stops the run with an error; later errors are ignored. */
void tc_load_fail(struct tc_load_run *run, int code);

#endif
