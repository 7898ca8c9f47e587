/* GET /metrics, in a thread of the agent. */
#include "internal.h"

#include <inttypes.h>
#include <microhttpd.h>
#include <stdio.h>
#include <string.h>

#define CONNECTIONS_MAX 512
#define IDLE_S          10   /* a connection without progress is closed */
#define COPIES_MAX      1000 /* attempts to copy the readings while the run replaces them */

/* ---- the text ---- */

static void add_label_value(struct tc_buf *out, const char *value)
{
    TC_AUTO(tc_buf) valid = {0};
    tc_buf_escape(&valid, TC_ESCAPE_TERMINAL, value); /* valid UTF-8 in one line */
    for (const char *at = tc_buf_get(&valid); *at; at++) {
        if (*at == '\\' || *at == '"')
            tc_buf_add(out, "\\");
        tc_buf_bytes(out, at, 1);
    }
}

/* Adds a sample's line up to its value. `bound` is the label `le`, or NULL. */
static void begin_sample(struct tc_buf *out, const char *name, const char *suffix, const struct tc_reading *r,
                         const char *bound)
{
    const char *label = tc_metric_rows[r->id].labels;
    size_t count = 0;
    tc_buf_format(out, "%s%s", name, suffix);
    for (; *label; count++) {
        const size_t len = strcspn(label, ",");
        tc_buf_format(out, "%c%.*s=\"", count ? ',' : '{', (int)len, label);
        if (r->replica != TC_NODE_NONE)
            tc_buf_format(out, "%u", r->replica);
        else
            add_label_value(out, r->labels[count]);
        tc_buf_add(out, "\"");
        label += len + (label[len] == ',');
    }
    if (bound)
        tc_buf_format(out, "%cle=\"%s\"", count++ ? ',' : '{', bound);
    tc_buf_add(out, count ? "} " : " ");
}

static void add_buckets(struct tc_buf *out, const char *name, const struct tc_reading *r)
{
    for (size_t i = 0; i <= TC_READING_BOUNDS; i++) {
        char bound[32] = "+Inf";
        if (i < TC_READING_BOUNDS)
            snprintf(bound, sizeof bound, "%g", (double)tc_reading_bounds_ns[i] / 1e9);
        begin_sample(out, name, "_bucket", r, bound);
        tc_buf_format(out, "%" PRIu64 "\n", r->counts[i]);
    }
    begin_sample(out, name, "_count", r, NULL);
    tc_buf_format(out, "%" PRIu64 "\n", r->counts[TC_READING_BOUNDS]);
}

/* Appends the readings in Prometheus's text format, version 0.0.4. */
static void format_metrics(const struct tc_readings *readings, struct tc_buf *out)
{
    static const char *const types[] = {
        [TC_SERVED_COUNTER] = "counter", [TC_SERVED_GAUGE] = "gauge", [TC_SERVED_HISTOGRAM] = "histogram"};
    char name[96] = "";
    for (size_t i = 0; i < readings->count; i++) {
        const struct tc_reading *r = &readings->list[i];
        const struct tc_metric_row *row = &tc_metric_rows[r->id];
        if (i == 0 || r->id != readings->list[i - 1].id) {
            struct tc_text t = tc_text_begin(name, sizeof name);
            tc_metric_add_series(&t, row);
            tc_buf_format(out, "# HELP %s %s\n# TYPE %s %s\n", name, row->text, name, types[row->served]);
        }
        if (row->served == TC_SERVED_HISTOGRAM)
            add_buckets(out, name, r);
        begin_sample(out, name, row->served == TC_SERVED_HISTOGRAM ? "_sum" : "", r, NULL);
        tc_buf_format(out, "%.15g\n", tc_metric_is_time(row) ? r->value / 1e9 : r->value);
    }
}

/* ---- HTTP ---- */

static bool copy_readings(const struct tc_monitor_shared *shared, struct tc_readings *out)
{
    for (int i = 0; i < COPIES_MAX; i++) {
        const uint64_t version = shared->version;
        const struct tc_readings *readings = &shared->readings[version % 2];
        out->count = readings->count;
        memcpy(out->list, readings->list, out->count * sizeof *out->list);
        atomic_thread_fence(memory_order_acquire);
        if (shared->version == version)
            return true;
    }
    return false;
}

static bool format_present(const struct tc_monitor *m, struct tc_buf *out)
{
    static const char *const outcomes[TC_CALL_OUTCOME_COUNT] = {"done", "failed", "timeout", "skipped"};
    static struct tc_readings readings; /* one thread serves */
    if (!copy_readings(m->shared, &readings))
        return false;
    for (size_t i = 0; m->command && i < TC_CALL_OUTCOME_COUNT; i++)
        tc_readings_add(&readings, TC_METRIC_COMMAND_CALLS, outcomes[i], NULL, (double)m->shared->calls[i]);
    format_metrics(&readings, out);
    return !out->failed;
}

static enum MHD_Result respond(struct MHD_Connection *connection, unsigned status, const char *text)
{
    struct MHD_Response *response =
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the library copies the text */
        MHD_create_response_from_buffer(strlen(text), (void *)(uintptr_t)text, MHD_RESPMEM_MUST_COPY);
    if (!response)
        return MHD_NO;
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    const enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the library's type */
static enum MHD_Result handle_request(void *self, struct MHD_Connection *connection, const char *url,
                                      const char *method, const char *version, const char *upload, size_t *upload_size,
                                      void **request)
{
    TC_AUTO(tc_buf) text = {0};
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0)
        return respond(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "expected GET /metrics\n");
    if (strcmp(url, "/metrics") != 0)
        return respond(connection, MHD_HTTP_NOT_FOUND, "turncoat serves only /metrics\n");
    const enum MHD_Result result = format_present(self, &text)
                                       ? respond(connection, MHD_HTTP_OK, tc_buf_get(&text))
                                       : respond(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "try again\n");
    return result;
}

bool tc_monitor_serve(struct tc_monitor *m, int listener)
{
    return MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_EPOLL, 0, NULL, NULL, handle_request, m,
                            MHD_OPTION_LISTEN_SOCKET, listener, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
                            MHD_OPTION_CONNECTION_TIMEOUT, IDLE_S, MHD_OPTION_END) != NULL;
}
