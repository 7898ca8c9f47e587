/* What both versions of HTTP know of a body: whether it is collected or flows, and how it is compressed. */
#ifndef TC_HTTP_BODY_H
#define TC_HTTP_BODY_H

#include "call.h"

#define ZLIB_CONST
#include <zlib.h>

#define TC_BODY_WAIT_NS UINT64_C(1000000000) /* a body without a length that goes on after this time is a stream */

enum tc_coding {
    TC_CODING_NONE = 0,
    TC_CODING_GZIP,
    TC_CODING_ZLIB,
    TC_CODING_DEFLATE, /* without zlib's header */
    TC_CODING_ZSTD
};

/* What the headers say. Zeroed: nothing. */
struct tc_body {
    enum tc_coding coding;
    bool has_length;
    bool is_stream;        /* by its content type */
    bool expects_continue; /* the sender waits for status 100 */
    uint64_t length;       /* bytes, if has_length */
    uint64_t since_ns;     /* when the headers were complete; set by the caller */
};

/* Compares without regard to case; `word` is lower-case. */
bool tc_http_is_word(struct tc_slice text, const char *word);
struct tc_slice tc_http_trim(struct tc_slice text); /* without blanks and tabs at both ends */
/* Reads a whole number of this base at the start of `text`. Returns the number of its digits; 0: none, or too large. */
size_t tc_http_read_number(struct tc_slice text, unsigned base, uint64_t *number);

/* Notes what one header says about the body. False: a length that is no number, or differs from an earlier one. */
bool tc_body_read_header(struct tc_body *body, struct tc_slice name, struct tc_slice value);

/* True if an incomplete body, of which `held` bytes have arrived, is to be forwarded as it comes. */
bool tc_body_should_flow(const struct tc_body *body, size_t held, const struct tc_transport_io *io);

/* The coding that a value of Content-Encoding or grpc-encoding names; TC_CODING_NONE also for unknown ones. */
enum tc_coding tc_coding_find(struct tc_slice name);

/* Inflates into the empty buffer `out`. Sets *coding to the one that was found; to TC_CODING_NONE, with `out` empty, if
 * the bytes are damaged or inflate to more than TC_CALL_BODY_MAX. TC_EMEMORY. */
int tc_coding_inflate(enum tc_coding *coding, struct tc_slice packed, struct tc_bytes *out);

/* Appends the compressed bytes; with TC_CODING_NONE the bytes themselves. TC_EMEMORY. */
int tc_coding_deflate(enum tc_coding coding, struct tc_slice plain, struct tc_bytes *out);

/* Appends what z makes of `in`, and removes what it has read. Returns 1 at the end of the compressed stream, 0 at the
 * end of `in`. TC_EMALFORMED; TC_ELIMIT: `out` exceeds TC_CALL_BODY_MAX; TC_EMEMORY. */
int tc_coding_inflate_more(z_stream *z, struct tc_slice *in, struct tc_bytes *out);

#endif
