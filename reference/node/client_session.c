/* One client with one pending operation at a time. It sends the request to the assumed primary and, after a timeout, to
 * all replicas. A result is accepted once f+1 replicas sent the same one (Castro & Liskov, OSDI'99 §4.1). */
#include "client_internal.h"

#include "proxy/base/order.h"
#include "proxy/base/random.h"

#include <string.h>

#define ARENA_MAX ((size_t)256 << 10)

/* A request that cannot be sent now is retransmitted later. */
static void send_to(struct tc_session *s, uint32_t replica)
{
    (void)tc_node_conn_send(&s->links[replica].dial.conn, s->request.frame);
}

static void send_to_all(struct tc_session *s)
{
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        send_to(s, i);
}

static uint16_t get_primary(const struct tc_session *s)
{
    return tc_protocol_leader(s->run->protocol, &s->run->env, s->view);
}

static uint16_t get_reader(const struct tc_session *s)
{
    return tc_operation_reader(&s->run->config.cluster, s->id, s->timestamp, &s->memory);
}

/* ---- connections ---- */

void tc_session_link_connected(void *self, struct tc_node_conn *conn)
{
    struct tc_session_link *link = self;
    struct tc_session *s = link->session;
    struct tc_slice hello;
    tc_node_dial_up(&link->dial, tc_loop_now_ns(s->run->loop));
    tc_arena_reset(&s->run->arena);
    if (s->run->wire->hello(&s->run->config.cluster, s->id, &s->run->arena, &hello) < 0 ||
        tc_node_conn_send(conn, hello) < 0) {
        tc_load_fail(s->run, tc_error_set(s->run->err, TC_EMEMORY, "no memory for a hello"));
        return;
    }
    if (s->busy && !s->memory.is_unordered && (s->to_all || conn->node == get_primary(s)))
        send_to(s, conn->node);
}

void tc_session_link_closed(void *self, struct tc_node_conn *conn, const char *why)
{
    struct tc_session_link *link = self;
    tc_node_dial_lost(&link->dial, tc_loop_now_ns(link->session->run->loop));
}

/* ---- operations ---- */

static void start_operation(struct tc_session *s, uint64_t now_ns)
{
    struct tc_load_run *run = s->run;
    struct tc_kv_operation operation;
    tc_arena_reset(&s->arena);
    s->timestamp++;
    s->started += !s->memory.orders_read;
    int rc = tc_operation_make(&run->maker, s->id, s->timestamp, &s->memory, &s->arena, &operation);
    if (rc == 0)
        rc = run->wire->request(&run->env, s->id, s->timestamp, &operation, &s->arena, &s->request);
    if (rc < 0) {
        tc_load_fail(run, tc_error_set(run->err, rc, "client %u cannot make a request", (unsigned)s->id));
        return;
    }
    s->busy = true;
    s->to_all = false;
    memset(s->answers, 0, sizeof s->answers);
    s->timeout_ns =
        operation.is_unordered ? tc_operation_read_timeout_ns(&run->config.cluster, run->timeout_ns) : run->timeout_ns;
    s->retransmit_at_ns = now_ns + s->timeout_ns;
    struct tc_observation requested = tc_operation_observe(TC_OBS_REQUESTED, s->id, s->timestamp, &s->request);
    requested.client.operation = s->request.operation;
    tc_node_output_observe(&run->output, &requested);
    const uint16_t first = operation.is_unordered ? get_reader(s) : get_primary(s);
    if (first < run->config.cluster.n && (operation.is_unordered || tc_node_conn_is_up(&s->links[first].dial.conn)))
        send_to(s, first);
    else
        send_to_all(s);
}

static void finish_operation(struct tc_session *s, uint64_t now_ns, bool ok, struct tc_slice result)
{
    struct tc_load_run *run = s->run;
    struct tc_observation replied = tc_operation_observe(TC_OBS_REPLIED, s->id, s->timestamp, &s->request);
    replied.client.result = result;
    replied.client.latency_ns = now_ns > s->due_ns ? now_ns - s->due_ns : 0;
    replied.client.ok = ok;
    tc_node_output_observe(&run->output, &replied);
    if (ok)
        tc_latency_add(&run->latency, replied.client.latency_ns);
    *(ok ? &run->done : &run->failed) += 1;
    s->busy = false;
    s->retransmit_at_ns = TC_NEVER_NS;
    s->due_ns = tc_load_next_due_ns(run, s, now_ns);
}

/* Gives up an unordered get, and repeats it as an ordered one. */
static void order_read(struct tc_session *s, uint64_t now_ns)
{
    struct tc_observation failed = tc_operation_observe(TC_OBS_REPLIED, s->id, s->timestamp, &s->request);
    tc_node_output_observe(&s->run->output, &failed);
    s->memory.orders_read = true;
    start_operation(s, now_ns);
}

static void retransmit(struct tc_session *s, uint64_t now_ns)
{
    struct tc_load_run *run = s->run;
    if (s->memory.is_unordered) {
        order_read(s, now_ns);
        return;
    }
    s->to_all = true;
    run->retransmissions++;
    send_to_all(s);
    s->timeout_ns = s->timeout_ns * 2 < run->timeout_max_ns ? s->timeout_ns * 2 : run->timeout_max_ns;
    s->retransmit_at_ns = now_ns + s->timeout_ns;
}

/* ---- answers ---- */

static bool has_matching_answers(const struct tc_session *s, uint32_t replica)
{
    uint32_t equal = 0;
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        equal += s->answers[i].any && memcmp(s->answers[i].digest, s->answers[replica].digest, TC_VALUE_SIZE) == 0;
    return equal >= tc_operation_answers_needed(s->run->protocol, &s->run->config.cluster, &s->memory);
}

static bool has_all_answers(const struct tc_session *s)
{
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        if (!s->answers[i].any)
            return false;
    return true;
}

void tc_session_link_received(void *self, struct tc_node_conn *conn, struct tc_slice frame)
{
    struct tc_session_link *link = self;
    struct tc_session *s = link->session;
    struct tc_load_run *run = s->run;
    struct tc_wire_reply reply;
    if (!s->busy) /* a late answer to a finished operation */
        return;
    tc_arena_reset(&run->arena);
    int rc = run->wire->reply(&run->env, s->id, s->timestamp, frame, &run->arena, &reply);
    if (rc == TC_ENOT_FOUND)
        return;
    if (rc < 0) {
        tc_node_output_complain(&run->output, s->id, conn->node, "%s",
                                rc == TC_ESIGNATURE ? "bad signature on reply" : "malformed reply");
        return;
    }
    if (s->memory.is_unordered && get_reader(s) != TC_NODE_NONE && reply.replica != get_reader(s))
        return; /* it was not asked */
    struct tc_session_answer *answer = &s->answers[reply.replica];
    answer->any = true;
    tc_digest(reply.result, answer->digest);
    s->views[reply.replica] = tc_max(s->views[reply.replica], reply.view);
    if (!has_matching_answers(s, reply.replica)) {
        if (s->memory.is_unordered && has_all_answers(s))
            order_read(s, tc_loop_refresh_ns(run->loop));
        return;
    }
    s->memory.last_answer = reply.replica;
    tc_operation_learn_view(&s->run->config.cluster, s->views, &s->view);
    finish_operation(s, tc_loop_refresh_ns(run->loop), true, reply.result);
}

/* ---- for client.c ---- */

int tc_session_init(struct tc_session *s, struct tc_load_run *run, uint16_t id, const struct tc_node_config *addresses,
                    uint64_t first_timestamp, struct tc_error *err)
{
    uint64_t key = tc_random_mix(run->options->seed, id);
    s->run = run;
    s->id = id;
    s->timestamp = first_timestamp - 1;
    s->retransmit_at_ns = TC_NEVER_NS;
    tc_arena_init(&s->arena, ARENA_MAX);
    for (uint32_t i = 0; i < run->config.cluster.n; i++) {
        s->links[i].session = s;
        int rc = tc_node_dial_init(&s->links[i].dial, (uint16_t)i, addresses->addresses[i], key, err);
        if (rc < 0) {
            if (err)
                (void)tc_error_wrap(err, "client %u: \"address\" of node %u", (unsigned)id, (unsigned)i);
            return rc;
        }
    }
    return 0;
}

void tc_session_due(struct tc_session *s, uint64_t now_ns)
{
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        tc_node_dial_due(&s->links[i].dial, s->run->loop, &s->run->conn_ops, &s->links[i]);
    if (s->retransmit_at_ns <= now_ns)
        retransmit(s, now_ns);
    if (!s->busy && s->due_ns <= now_ns && tc_load_may_start(s->run))
        start_operation(s, now_ns);
}

uint64_t tc_session_deadline_ns(const struct tc_session *s)
{
    uint64_t at_ns = s->busy ? s->retransmit_at_ns : s->run->stopping ? TC_NEVER_NS : s->due_ns;
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        at_ns = tc_min(at_ns, s->links[i].dial.retry_at_ns);
    return at_ns;
}

void tc_session_flush(struct tc_session *s)
{
    for (uint32_t i = 0; i < s->run->config.cluster.n; i++)
        tc_node_conn_flush(&s->links[i].dial.conn);
}

void tc_session_give_up(struct tc_session *s, uint64_t now_ns)
{
    if (s->busy)
        finish_operation(s, now_ns, false, (struct tc_slice){NULL, 0});
}

void tc_session_free(struct tc_session *s)
{
    for (uint32_t i = 0; s->run && i < s->run->config.cluster.n; i++)
        if (s->links[i].session)
            tc_node_conn_close(&s->links[i].dial.conn);
    tc_arena_free(&s->arena);
}
