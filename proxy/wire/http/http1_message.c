/* HTTP/1.1 messages: RFC 9112.
 *
 *    POST /prepare HTTP/1.1\r\n          start line
 *    Content-Length: 2\r\n               headers
 *    \r\n
 *    {}                                  body
 *
 * Everything up to the body is read by lines. A chunked body is a sequence of a size in hexadecimal digits on a line,
 * so many bytes, and an empty line; size 0 ends it, and headers may follow. */
#include "http1_message.h"

#include "proxy/base/bytes.h"

#include <stdio.h>
#include <string.h>

#define VERSION "HTTP/1."

static int reject(struct tc_error *err, const struct tc_http1_message *m, const char *expected, struct tc_slice found)
{
    int shown = 0;
    while (shown < 60 && (size_t)shown < found.len && found.data[shown] >= ' ' && found.data[shown] < 0x7f)
        shown++;
    return tc_error_set(err, TC_EMALFORMED, "not HTTP/1.1: expected %s in %s, found \"%.*s\"", expected,
                        m->is_answer ? "an answer" : "a request", shown, shown > 0 ? (const char *)found.data : "");
}

/* ---- text ---- */

/* The last of the words that commas separate. */
static struct tc_slice get_last_word(struct tc_slice list)
{
    size_t at = list.len;
    while (at > 0 && list.data[at - 1] != ',')
        at--;
    return tc_http_trim((struct tc_slice){list.data + at, list.len - at});
}

/* Splits "name: value". False: there is no colon. */
static bool split_header(struct tc_slice line, struct tc_slice *name, struct tc_slice *value)
{
    const uint8_t *colon = line.len > 0 ? memchr(line.data, ':', line.len) : NULL;
    if (!colon)
        return false;
    *name = (struct tc_slice){line.data, (size_t)(colon - line.data)};
    *value = tc_http_trim((struct tc_slice){colon + 1, line.len - name->len - 1});
    return true;
}

/* ---- reading ---- */

/* Moves bytes up to the end of a line. True: `line` is the complete line without its end. */
static int take_line(struct tc_http1_message *m, struct tc_slice *in, struct tc_slice *line, struct tc_error *err)
{
    const uint8_t *end = memchr(in->data, '\n', in->len);
    const size_t len = end ? (size_t)(end - in->data) + 1 : in->len;
    if (m->raw.len - m->line_at + len > TC_HTTP1_HEAD_MAX || (m->head_len == 0 && m->raw.len + len > TC_HTTP1_HEAD_MAX))
        return tc_error_set(err, TC_ELIMIT, "headers of HTTP exceed %zu bytes", TC_HTTP1_HEAD_MAX);
    if (tc_bytes_append(&m->raw, (struct tc_slice){in->data, len}))
        return TC_EMEMORY;
    *in = (struct tc_slice){in->data + len, in->len - len};
    if (!end)
        return 0;
    *line = (struct tc_slice){m->raw.data + m->line_at, m->raw.len - m->line_at - 1};
    if (line->len > 0 && line->data[line->len - 1] == '\r')
        line->len--;
    m->line_at = m->raw.len;
    return 1;
}

static int read_status_line(struct tc_http1_message *m, struct tc_slice line, struct tc_error *err)
{
    uint64_t status;
    if (line.len < 12 || memcmp(line.data, VERSION, strlen(VERSION)) != 0 ||
        tc_http_read_number((struct tc_slice){line.data + 9, 3}, 10, &status) != 3 || status < 100)
        return reject(err, m, "a status line", line);
    m->status = (uint16_t)status;
    return 0;
}

static int read_request_line(struct tc_http1_message *m, struct tc_slice line, struct tc_error *err)
{
    const uint8_t *path = line.len > 0 ? memchr(line.data, ' ', line.len) : NULL;
    const size_t version = strlen(VERSION) + 2; /* with the blank before it and the digit after it */
    const size_t at = path ? (size_t)(path - line.data) + 1 : 0;
    if (at < 2 || line.len < at + 1 + version || memcmp(line.data + line.len - version, " " VERSION, version - 1) != 0)
        return reject(err, m, "a request line", line);
    m->path_at = at + (size_t)(line.data - m->raw.data);
    m->path_len = line.len - version - at;
    if (m->path_len > UINT16_MAX)
        return tc_error_set(err, TC_ELIMIT, "the path of a request exceeds %d bytes", UINT16_MAX);
    return 0;
}

static int read_header(struct tc_http1_message *m, struct tc_slice line, struct tc_error *err)
{
    struct tc_slice name, value;
    if (line.data[0] == ' ' || line.data[0] == '\t') /* continues the one before */
        return 0;
    if (!split_header(line, &name, &value))
        return reject(err, m, "a header", line);
    if (!tc_body_read_header(&m->body, name, value))
        return reject(err, m, "one length", line);
    if (tc_http_is_word(name, "transfer-encoding"))
        m->is_chunked = tc_http_is_word(get_last_word(value), "chunked");
    else if (tc_http_is_word(name, "upgrade"))
        m->is_websocket = tc_http_is_word(value, "websocket");
    return 0;
}

static bool has_no_body(const struct tc_http1_message *m)
{
    if (!m->is_answer)
        return !m->is_chunked && !m->body.has_length;
    return m->is_answer_to_head || m->status < 200 || m->status == 204 || m->status == 304 ||
           (m->is_answer_to_connect && m->status < 300);
}

/* After the headers: finds out how the body is delimited. */
static int begin_body(struct tc_http1_message *m)
{
    m->head_len = m->raw.len;
    if (has_no_body(m)) {
        m->state = TC_HTTP1_DONE;
    } else if (m->is_chunked) {
        m->state = TC_HTTP1_CHUNK_SIZE;
    } else if (!m->body.has_length) {
        m->state = TC_HTTP1_REST;
        m->left = UINT64_MAX;
    } else {
        m->left = m->body.length;
        m->state = m->left > 0 ? TC_HTTP1_BODY : TC_HTTP1_DONE;
    }
    return 0;
}

static int read_chunk_size(struct tc_http1_message *m, struct tc_slice line, struct tc_error *err)
{
    if (tc_http_read_number(line, 16, &m->left) == 0)
        return reject(err, m, "the size of a chunk", line);
    m->state = m->left > 0 ? TC_HTTP1_CHUNK : TC_HTTP1_TRAILERS;
    if (m->left == 0)
        m->left = TC_HTTP1_HEAD_MAX; /* of trailers */
    return 0;
}

static int read_line(struct tc_http1_message *m, struct tc_slice line, struct tc_error *err)
{
    switch (m->state) {
    case TC_HTTP1_START:
        if (line.len == 0) { /* some clients send one after a body */
            m->raw.len = m->line_at = 0;
            return 0;
        }
        m->state = TC_HTTP1_HEADERS;
        return m->is_answer ? read_status_line(m, line, err) : read_request_line(m, line, err);
    case TC_HTTP1_HEADERS:
        return line.len > 0 ? read_header(m, line, err) : begin_body(m);
    case TC_HTTP1_CHUNK_SIZE:
        return read_chunk_size(m, line, err);
    case TC_HTTP1_CHUNK_END:
        m->state = TC_HTTP1_CHUNK_SIZE;
        return line.len > 0 ? reject(err, m, "the end of a chunk", line) : 0;
    default: /* trailers */
        if (line.len == 0)
            m->state = TC_HTTP1_DONE;
        if (line.len + 1 > m->left)
            return tc_error_set(err, TC_ELIMIT, "trailers of HTTP exceed %zu bytes", TC_HTTP1_HEAD_MAX);
        m->left -= line.len + 1;
        return 0;
    }
}

/* Moves bytes of the body. */
static int take_body(struct tc_http1_message *m, struct tc_slice *in)
{
    const struct tc_slice part = {in->data, m->left < in->len ? (size_t)m->left : in->len};
    if (tc_bytes_append(&m->raw, part) || (m->state == TC_HTTP1_CHUNK && tc_bytes_append(&m->unframed, part)))
        return TC_EMEMORY;
    *in = (struct tc_slice){in->data + part.len, in->len - part.len};
    m->line_at = m->raw.len;
    if (m->state == TC_HTTP1_REST)
        return 0;
    m->left -= part.len;
    if (m->left == 0)
        m->state = m->state == TC_HTTP1_CHUNK ? TC_HTTP1_CHUNK_END : TC_HTTP1_DONE;
    return 0;
}

int tc_http1_read(struct tc_http1_message *m, struct tc_slice *in, struct tc_error *err)
{
    int status = 0;
    while (status == 0 && in->len > 0 && m->state != TC_HTTP1_DONE) {
        if (m->state == TC_HTTP1_BODY || m->state == TC_HTTP1_CHUNK || m->state == TC_HTTP1_REST) {
            status = take_body(m, in);
            continue;
        }
        struct tc_slice line = {NULL, 0};
        status = take_line(m, in, &line, err);
        if (status == 1)
            status = read_line(m, line, err);
    }
    return status;
}

struct tc_slice tc_http1_path(const struct tc_http1_message *m)
{
    return (struct tc_slice){m->raw.data + m->path_at, m->path_len};
}

static struct tc_slice get_sent_body(const struct tc_http1_message *m)
{
    if (m->is_chunked || m->head_len == 0)
        return tc_bytes_slice(&m->unframed);
    return (struct tc_slice){m->raw.data + m->head_len, m->raw.len - m->head_len};
}

struct tc_slice tc_http1_body(const struct tc_http1_message *m)
{
    return m->body.coding == TC_CODING_NONE ? get_sent_body(m) : tc_bytes_slice(&m->inflated);
}

int tc_http1_inflate(struct tc_http1_message *m)
{
    return tc_coding_inflate(&m->body.coding, get_sent_body(m), &m->inflated);
}

void tc_http1_discard_body(struct tc_http1_message *m)
{
    const size_t line_len = m->raw.len - m->line_at;
    memmove(m->raw.data + m->head_len, m->raw.data + m->line_at, line_len);
    m->line_at = m->head_len;
    m->raw.len = m->head_len + line_len;
    m->unframed.len = 0;
    tc_bytes_shrink(&m->raw, 16 * TC_HTTP1_HEAD_MAX);
    tc_bytes_shrink(&m->unframed, 16 * TC_HTTP1_HEAD_MAX);
}

void tc_http1_free(struct tc_http1_message *m)
{
    tc_bytes_free(&m->inflated);
    tc_bytes_free(&m->raw);
    tc_bytes_free(&m->unframed);
    *m = (struct tc_http1_message){0};
}

/* ---- writing ---- */

static int append_text(struct tc_bytes *out, const char *text)
{
    return tc_bytes_append(out, (struct tc_slice){(const uint8_t *)text, strlen(text)});
}

static int append_length(struct tc_bytes *out, size_t len)
{
    char text[32];
    snprintf(text, sizeof text, ": %zu\r\n", len);
    return append_text(out, text);
}

static const char *get_reason(uint16_t status)
{
    static const struct {
        uint16_t status;
        const char *reason;
    } reasons[] = {{200, "OK"},          {201, "Created"},        {202, "Accepted"},  {204, "No Content"},
                   {400, "Bad Request"}, {403, "Forbidden"},      {404, "Not Found"}, {500, "Internal Server Error"},
                   {502, "Bad Gateway"}, {504, "Gateway Timeout"}};
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
        if (reasons[i].status == status)
            return reasons[i].reason;
    return status == 503 ? "Service Unavailable" : "Status";
}

static int append_status_line(struct tc_bytes *out, uint16_t status)
{
    char text[64];
    snprintf(text, sizeof text, VERSION "1 %03u %s\r\n", status, get_reason(status));
    return append_text(out, text);
}

/* The start line: the old one (with its end), or with another path or status. */
static int rewrite_start(struct tc_slice line, const struct tc_slice *path, uint16_t status, struct tc_bytes *out)
{
    if (status != 0)
        return append_status_line(out, status);
    const uint8_t *before = path ? memchr(line.data, ' ', line.len) : NULL;
    if (!before)
        return tc_bytes_append(out, line);
    const size_t method = (size_t)(before - line.data) + 1;
    const int failed = tc_bytes_append(out, (struct tc_slice){line.data, method}) || tc_bytes_append(out, *path);
    return failed ? TC_EMEMORY : append_text(out, " " VERSION "1\r\n");
}

static struct tc_slice next_line(struct tc_slice *rest)
{
    const uint8_t *end = memchr(rest->data, '\n', rest->len);
    return tc_slice_take(rest, end ? (size_t)(end - rest->data) + 1 : rest->len);
}

static int rewrite_message(struct tc_slice head, const struct tc_slice *path, uint16_t status, struct tc_slice body,
                           struct tc_bytes *out)
{
    bool has_length = false;
    int failed = rewrite_start(next_line(&head), path, status, out);
    while (!failed && head.len > 0) {
        const struct tc_slice line = next_line(&head);
        struct tc_slice name = {line.data, 0}, value;
        const bool is_header = split_header(line, &name, &value);
        const bool is_length = is_header && tc_http_is_word(name, "content-length");
        if (is_header && !is_length && !tc_http_is_word(name, "transfer-encoding") &&
            !tc_http_is_word(name, "trailer")) {
            failed = tc_bytes_append(out, line);
        } else if (is_length && !has_length) {
            has_length = true;
            failed = tc_bytes_append(out, name) || append_length(out, body.len);
        } else if (!is_header && line.data[0] != '\r' && line.data[0] != '\n') {
            failed = tc_bytes_append(out, line); /* continues the header before it */
        }
    }
    if (!failed && !has_length)
        failed = append_text(out, "Content-Length") || append_length(out, body.len);
    return failed || append_text(out, "\r\n") || tc_bytes_append(out, body) ? TC_EMEMORY : 0;
}

int tc_http1_rewrite(struct tc_slice head, const struct tc_slice *path, uint16_t status, struct tc_slice body,
                     enum tc_coding coding, struct tc_bytes *out)
{
    TC_AUTO(tc_bytes) packed = {0};
    if (coding == TC_CODING_NONE)
        return rewrite_message(head, path, status, body, out);
    const int failed =
        tc_coding_deflate(coding, body, &packed) || rewrite_message(head, path, status, tc_bytes_slice(&packed), out);
    return failed ? TC_EMEMORY : 0;
}

int tc_http1_answer(uint16_t status, struct tc_slice body, struct tc_bytes *out)
{
    int failed = append_status_line(out, status);
    if (!failed && status != 204) /* which has no body */
        failed = append_text(out, "Content-Length") || append_length(out, body.len);
    return failed || append_text(out, "\r\n") || tc_bytes_append(out, body) ? TC_EMEMORY : 0;
}
