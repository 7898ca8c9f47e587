/* Reads and writes single messages of HTTP/1.1 (RFC 9112). */
#ifndef TC_HTTP1_MESSAGE_H
#define TC_HTTP1_MESSAGE_H

#include "body.h"

#define TC_HTTP1_HEAD_MAX ((size_t)64 << 10) /* bytes of start line and headers, and of trailers */

enum tc_http1_state {
    TC_HTTP1_START = 0, /* waiting for the start line */
    TC_HTTP1_HEADERS,
    TC_HTTP1_BODY,       /* `left` bytes are missing */
    TC_HTTP1_CHUNK_SIZE, /* waiting for a line with the next chunk's size */
    TC_HTTP1_CHUNK,      /* `left` bytes are missing */
    TC_HTTP1_CHUNK_END,  /* waiting for the line end after a chunk */
    TC_HTTP1_TRAILERS,
    TC_HTTP1_REST, /* the body ends with the connection */
    TC_HTTP1_DONE
};

/* A message that is read. Zeroed: a request that has not begun. */
struct tc_http1_message {
    enum tc_http1_state state;
    bool is_answer;            /* set by the caller */
    bool is_answer_to_head;    /* set by the caller: it has no body, whatever its headers say */
    bool is_answer_to_connect; /* set by the caller: with status 2xx it has no body */
    bool is_chunked;
    bool is_websocket; /* it has "Upgrade: websocket" */
    struct tc_body body;
    struct tc_bytes inflated; /* after tc_http1_inflate, unless body.coding is TC_CODING_NONE */
    uint16_t status;          /* of an answer */
    struct tc_bytes raw;      /* the exact bytes */
    struct tc_bytes unframed; /* the body of a chunked message */
    size_t head_len;          /* start line, headers and empty line */
    size_t path_at, path_len; /* of a request: its target, in `raw` */
    size_t line_at;           /* where the incomplete line begins in `raw` */
    uint64_t left;            /* bytes: of the body or chunk, or that trailers may have */
};

/* Reads from `in`, and removes what it has read: at most up to the end of this message (state TC_HTTP1_DONE).
 * TC_EMALFORMED, TC_ELIMIT (reason in err), TC_EMEMORY. */
int tc_http1_read(struct tc_http1_message *m, struct tc_slice *in, struct tc_error *err);

struct tc_slice tc_http1_path(const struct tc_http1_message *m);
struct tc_slice tc_http1_body(const struct tc_http1_message *m);
/* Makes tc_http1_body of a complete message the inflated one, if it can be inflated. TC_EMEMORY. */
int tc_http1_inflate(struct tc_http1_message *m);
/* Discards the body that was read so far; reading can go on. */
void tc_http1_discard_body(struct tc_http1_message *m);
void tc_http1_free(struct tc_http1_message *m);

/* Appends a message with this head and another body, which it compresses. Headers keep their order and spelling, except
 * that Content-Length replaces the old framing. path: of a request; NULL: as in `head`. status: of an answer; 0: as in
 * `head`. TC_EMEMORY. */
int tc_http1_rewrite(struct tc_slice head, const struct tc_slice *path, uint16_t status, struct tc_slice body,
                     enum tc_coding coding, struct tc_bytes *out);

/* Appends an answer without further headers. TC_EMEMORY. */
int tc_http1_answer(uint16_t status, struct tc_slice body, struct tc_bytes *out);

#endif
