/* A growing text buffer and the escapes of every format that the reports write. Text from a message, a script or a
 * node's log is untrusted and enters a report only through one of these escapes. */
#ifndef TC_BUF_H
#define TC_BUF_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

#include <stdarg.h>

#define TC_BUF_MAX ((size_t)64 << 20) /* largest size of a text */

/* Initialise with {0}. Errors are sticky: after one, additions do nothing and `failed` stays true. */
struct tc_buf {
    char *data; /* NUL-terminated once text was added; may be NULL while empty */
    size_t len, _capacity;
    bool failed; /* out of memory, or TC_BUF_MAX passed */
};

enum tc_escape {
    TC_ESCAPE_MARKUP,   /* HTML and XML, text and attribute values: & < > " ', and no control characters */
    TC_ESCAPE_JSON,     /* inside a JSON string */
    TC_ESCAPE_TERMINAL, /* one line: no control, no escape sequence, no bidirectional override */
    TC_ESCAPE_TSV,      /* one field: no tab, no line end */
    TC_ESCAPE_UTF8      /* valid UTF-8 without NUL, otherwise unchanged */
};

/* Frees the text; the buffer is empty and can be used again. */
void tc_buf_free(struct tc_buf *t);

/* Replaces the text by that of a whole file. Errors as tc_files_load. */
int tc_buf_load(struct tc_buf *t, const char *path, size_t size_max, struct tc_error *err);

/* Add text without escaping it. */
void tc_buf_bytes(struct tc_buf *t, const char *bytes, size_t len);
void tc_buf_add(struct tc_buf *t, const char *text);
void tc_buf_format(struct tc_buf *t, const char *format, ...) __attribute__((format(printf, 2, 3)));
void tc_buf_vformat(struct tc_buf *t, const char *format, va_list args) __attribute__((format(printf, 2, 0)));

/* Adds untrusted bytes escaped; invalid UTF-8 becomes U+FFFD. NULL counts as "". */
void tc_buf_escape(struct tc_buf *t, enum tc_escape escape, const char *text);
void tc_buf_escape_bytes(struct tc_buf *t, enum tc_escape escape, const char *text, size_t len);

/* A Lua string, in quotes, that has the same bytes. */
void tc_buf_lua(struct tc_buf *t, const char *text);
/* `, name = "text"` for a Lua table; nothing if the text is empty. */
void tc_buf_lua_field(struct tc_buf *t, const char *name, const char *text);

/* `,"name":value` for a JSON object. Parsers read integers as signed 64-bit numbers, so a number above 2^63 - 1, which
 * a forged message may contain, is written as a hexadecimal text. */
void tc_buf_json_number(struct tc_buf *t, const char *name, uint64_t value);
void tc_buf_json_bool(struct tc_buf *t, const char *name, bool value);
void tc_buf_json_text(struct tc_buf *t, const char *name, const char *value);
/* The same for a list of nodes; without a name, only the list. */
void tc_buf_json_nodes(struct tc_buf *t, const char *name, const struct tc_nodeset *set);

/* Lower-case hexadecimal. */
void tc_buf_hex(struct tc_buf *t, struct tc_slice bytes);
/* 12003 → "12,003". */
void tc_buf_count(struct tc_buf *t, uint64_t count);
/* "1 run", "1,200 runs". */
void tc_buf_counted(struct tc_buf *out, uint64_t count, const char *noun);
/* "412 ms", "2.1 ms", "9.3 s": three significant digits and a unit. */
void tc_buf_duration(struct tc_buf *t, uint64_t duration_ns);
/* A measured value: durations for unit "ns", grouped digits otherwise, followed by the unit. */
void tc_buf_value(struct tc_buf *t, double value, const char *unit);
/* Standard base64 with padding. */
void tc_buf_base64(struct tc_buf *t, struct tc_slice bytes);

/* The text, or "" while there is none. */
const char *tc_buf_get(const struct tc_buf *t);

#endif
