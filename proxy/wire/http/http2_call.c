/* Calls: what passes from one session to the other. */
#include "http2_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUT_KEPT ((size_t)64 << 10) /* a larger buffer is shrunk to this once it is empty */

struct tc_http2_call *tc_http2_add_call(struct tc_transport *t)
{
    struct tc_http2_call *call = calloc(1, sizeof *call);
    if (!call)
        return NULL;
    call->is_closed[0] = call->is_closed[1] = true;
    call->next = t->calls;
    t->calls = call;
    return call;
}

void tc_http2_free_call(struct tc_http2_call *call)
{
    tc_flow_free(&call->flows[0]);
    tc_flow_free(&call->flows[1]);
    free(call);
}

/* ---- writing ---- */

static int submit_trailers(nghttp2_session *session, int32_t id, const struct tc_headers *trailers)
{
    nghttp2_nv *list = tc_headers_list(trailers);
    const int status = list ? nghttp2_submit_trailer(session, id, list, trailers->count) : NGHTTP2_ERR_NOMEM;
    free(list);
    return status;
}

/* nghttp2 takes the bytes of a flow. */
static ssize_t read_flow(nghttp2_session *session, int32_t id, uint8_t *at, size_t size, uint32_t *flags,
                         nghttp2_data_source *source, void *end)
{
    struct tc_flow *flow = source->ptr;
    const size_t left = flow->out.len - flow->out_at, len = left < size ? left : size;
    if (len == 0 && !flow->is_finished) {
        flow->is_deferred = true;
        return NGHTTP2_ERR_DEFERRED;
    }
    if (len > 0)
        memcpy(at, flow->out.data + flow->out_at, len);
    flow->out_at += len;
    if (flow->out_at < flow->out.len)
        return (ssize_t)len;
    flow->out.len = flow->out_at = 0;
    tc_bytes_shrink(&flow->out, OUT_KEPT);
    if (!flow->is_finished)
        return (ssize_t)len;
    flow->is_written = true;
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (flow->trailers.count > 0) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (submit_trailers(session, id, &flow->trailers) == NGHTTP2_ERR_NOMEM)
            return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return (ssize_t)len;
}

int tc_http2_submit(struct tc_transport *t, struct tc_http2_call *call, unsigned side)
{
    struct tc_flow *flow = &call->flows[side];
    nghttp2_data_provider provider = {.source = {.ptr = flow}, .read_callback = read_flow};
    /* Headers that end their stream do so on the other side, too: that is how gRPC reports an error. */
    const bool is_whole = flow->is_finished && flow->out.len == 0 && flow->trailers.count == 0;
    nghttp2_nv *list = tc_headers_list(&flow->head);
    if (!list)
        return TC_EMEMORY;
    const nghttp2_data_provider *body = is_whole ? NULL : &provider;
    int status;
    if (side == 0) {
        status = nghttp2_submit_request(t->sessions[1], NULL, list, flow->head.count, body, call);
        call->ids[1] = status > 0 ? status : 0;
        call->is_closed[1] = status <= 0;
    } else {
        status = nghttp2_submit_response(t->sessions[0], call->ids[0], list, flow->head.count, body);
    }
    free(list);
    flow->is_submitted = true;
    flow->is_written = is_whole;
    if (status < 0 && side == 0)
        tc_http2_reset(t, call, 0, NGHTTP2_REFUSED_STREAM);
    return status == NGHTTP2_ERR_NOMEM ? TC_EMEMORY : 0;
}

void tc_http2_resume(struct tc_transport *t, struct tc_http2_call *call, unsigned side)
{
    struct tc_flow *flow = &call->flows[side];
    if (flow->is_deferred && !call->is_closed[!side])
        nghttp2_session_resume_data(t->sessions[!side], call->ids[!side]);
    flow->is_deferred = false;
}

void tc_http2_reset(struct tc_transport *t, struct tc_http2_call *call, unsigned side, uint32_t code)
{
    if (!call->is_closed[side])
        nghttp2_submit_rst_stream(t->sessions[side], NGHTTP2_FLAG_NONE, call->ids[side], code);
}

int tc_http2_send_interim(struct tc_transport *t, const struct tc_http2_call *call, const struct tc_headers *head)
{
    if (call->is_closed[0] || call->flows[1].is_submitted)
        return 0;
    nghttp2_nv *list = tc_headers_list(head);
    const int status =
        list ? nghttp2_submit_headers(t->sessions[0], NGHTTP2_FLAG_NONE, call->ids[0], NULL, list, head->count, NULL)
             : NGHTTP2_ERR_NOMEM;
    free(list);
    return status == NGHTTP2_ERR_NOMEM ? TC_EMEMORY : 0;
}

/* ---- ends ---- */

/* The headers and trailers of an answer that is made here. */
static int make_answer_heads(const struct tc_transport *t, const struct tc_http2_call *call, struct tc_flow *flow,
                             bool is_dropped)
{
    char number[8];
    int status = 0;
    tc_headers_free(&flow->trailers);
    if (!flow->is_submitted) {
        tc_headers_free(&flow->head);
        flow->body = (struct tc_body){0};
        snprintf(number, sizeof number, "%03u", is_dropped && !call->is_grpc ? t->options.dropped_status : 200u);
        status = tc_headers_add_text(&flow->head, ":status", number);
        if (status == 0 && call->is_grpc)
            status = tc_headers_add_text(&flow->head, "content-type", "application/grpc");
    }
    if (status || !call->is_grpc)
        return status;
    snprintf(number, sizeof number, "%u", is_dropped ? t->options.dropped_grpc_status : 0u);
    return tc_headers_add_text(&flow->trailers, "grpc-status", number);
}

int tc_http2_answer(struct tc_transport *t, struct tc_http2_call *call, const struct tc_slice *body)
{
    static const struct tc_slice empty = {NULL, 0};
    struct tc_flow *flow = &call->flows[1];
    call->is_answered = true;
    if (!flow->has_ended)
        tc_http2_reset(t, call, 1, NGHTTP2_CANCEL);
    tc_flow_forget(flow);
    if (!body && (call->is_grpc ? t->options.dropped_grpc_status : t->options.dropped_status) == TC_HTTP_SILENT)
        return 0;
    int status = make_answer_heads(t, call, flow, !body);
    if (status == 0 && (body || (call->is_grpc && t->options.dropped_grpc_status == 0)))
        status = tc_flow_send(flow, call->is_grpc, body ? *body : empty);
    flow->is_finished = true;
    if (status == 0 && !flow->is_submitted)
        status = tc_http2_submit(t, call, 1);
    tc_http2_resume(t, call, 1);
    return status;
}

int tc_http2_settle(struct tc_transport *t, struct tc_http2_call *call, unsigned side)
{
    struct tc_flow *flow = &call->flows[side];
    if (!flow->has_ended || flow->message_count > 0 || flow->is_finished || call->is_answered)
        return 0;
    if (flow->received == 1 && flow->sent == 0)
        return tc_http2_answer(t, call, NULL);
    /* An incomplete message of gRPC: the receiver decides what it is. */
    const int status = flow->in.len > 0 ? tc_bytes_append(&flow->out, tc_bytes_slice(&flow->in)) : 0;
    tc_bytes_free(&flow->in);
    flow->is_finished = true;
    tc_http2_resume(t, call, side);
    return status;
}

/* ---- calls that are made here ---- */

/* The newest headers of a request to this path, else of any, else plain ones. */
static int make_request_head(const struct tc_transport *t, struct tc_slice path, struct tc_headers *head)
{
    const struct tc_headers *any = NULL;
    for (size_t i = 0; i < TC_HTTP2_PATHS_MAX; i++) {
        const struct tc_slice known = tc_headers_get(&t->patterns[i], ":path");
        if (known.len > 0 && known.len == path.len && memcmp(known.data, path.data, path.len) == 0)
            return tc_headers_copy(&t->patterns[i], head);
        any = known.len > 0 ? &t->patterns[i] : any;
    }
    if (any)
        return tc_headers_copy(any, head) || tc_headers_set(head, ":path", &path) ? TC_EMEMORY : 0;
    const int failed = tc_headers_add_text(head, ":method", "POST") || tc_headers_add_text(head, ":scheme", "http") ||
                       tc_headers_add(head, (struct tc_slice){(const uint8_t *)":path", 5}, path, 0) ||
                       tc_headers_add_text(head, ":authority", "localhost") ||
                       tc_headers_add_text(head, "content-type", "application/grpc") ||
                       tc_headers_add_text(head, "te", "trailers");
    return failed ? TC_EMEMORY : 0;
}

int tc_http2_call_target(struct tc_transport *t, const struct tc_http_call *request)
{
    struct tc_http2_call *call = tc_http2_add_call(t);
    if (!call)
        return TC_EMEMORY;
    struct tc_flow *flow = &call->flows[0];
    call->stream = request->stream == 0 ? TC_CALL_OWN : 0;
    if (make_request_head(t, request->path, &flow->head))
        return TC_EMEMORY;
    call->is_grpc = tc_http2_is_grpc(&flow->head);
    flow->body = tc_headers_read_body(&flow->head);
    if (!call->is_grpc && tc_headers_set(&flow->head, "content-length", NULL))
        return TC_EMEMORY;
    if (tc_flow_send(flow, call->is_grpc, request->body))
        return TC_EMEMORY;
    flow->has_ended = flow->is_finished = true;
    return tc_http2_submit(t, call, 0);
}
