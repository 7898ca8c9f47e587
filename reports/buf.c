#include "buf.h"

#include "oracles/facts/text.h"
#include "proxy/base/array.h"
#include "proxy/base/characters.h"
#include "proxy/base/files/files.h"
#include "proxy/base/order.h"

#include <math.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void tc_buf_free(struct tc_buf *t)
{
    free(t->data);
    *t = (struct tc_buf){0};
}

static bool reserve_room(struct tc_buf *t, size_t more)
{
    t->failed = t->failed || more >= TC_BUF_MAX - t->len || !TC_RESERVE(t->data, t->_capacity, t->len + more + 1);
    return !t->failed;
}

void tc_buf_bytes(struct tc_buf *t, const char *bytes, size_t len)
{
    if (!reserve_room(t, len))
        return;
    if (len > 0)
        memcpy(t->data + t->len, bytes, len);
    t->len += len;
    t->data[t->len] = '\0';
}

void tc_buf_add(struct tc_buf *t, const char *text)
{
    if (text)
        tc_buf_bytes(t, text, strlen(text));
}

void tc_buf_format(struct tc_buf *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tc_buf_vformat(t, format, args);
    va_end(args);
}

void tc_buf_vformat(struct tc_buf *t, const char *format, va_list args)
{
    va_list again;
    va_copy(again, args);
    int len = vsnprintf(NULL, 0, format, args);
    if (len < 0)
        t->failed = true;
    else if (reserve_room(t, (size_t)len)) {
        vsnprintf(t->data + t->len, (size_t)len + 1, format, again);
        t->len += (size_t)len;
    }
    va_end(again);
}

static bool is_control(uint32_t point)
{
    return point < 0x20 || (point >= 0x7f && point < 0xa0);
}

/* Characters that change the direction of the following text, so that a terminal or a page shows another text. */
static bool is_bidi(uint32_t point)
{
    return (point >= 0x202a && point <= 0x202e) || (point >= 0x2066 && point <= 0x2069) || point == 0x2028 ||
           point == 0x2029;
}

#define REPLACEMENT "\xef\xbf\xbd"

static const char *escape_markup(uint32_t point)
{
    switch (point) {
    case '&':
        return "&amp;";
    case '<':
        return "&lt;";
    case '>':
        return "&gt;";
    case '"':
        return "&quot;";
    case '\'':
        return "&#39;";
    case '\t':
    case '\n':
        return NULL;
    default:
        break;
    }
    /* XML 1.0 cannot represent most control characters and the two non-characters. */
    return is_control(point) || is_bidi(point) || (point & 0xfffe) == 0xfffe ? REPLACEMENT : NULL;
}

static const char *escape_json(uint32_t point, char buffer[static 8])
{
    if (point == '"')
        return "\\\"";
    if (point == '\\')
        return "\\\\";
    if (point == '\n')
        return "\\n";
    if (point == '\t')
        return "\\t";
    if (point >= 0x20 && point != 0x7f)
        return NULL;
    snprintf(buffer, 8, "\\u%04x", (unsigned)point & 0xffffu);
    return buffer;
}

/* The replacement of the code point, or NULL if it is written unchanged. */
static const char *substitute(enum tc_escape escape, uint32_t point, char buffer[static 8])
{
    switch (escape) {
    case TC_ESCAPE_MARKUP:
        return escape_markup(point);
    case TC_ESCAPE_JSON:
        return escape_json(point, buffer);
    case TC_ESCAPE_TERMINAL:
        if (point == '\n' || point == '\t' || point == '\r')
            return " ";
        return is_control(point) || is_bidi(point) ? "?" : NULL;
    case TC_ESCAPE_TSV:
        return is_control(point) || is_bidi(point) ? " " : NULL;
    case TC_ESCAPE_UTF8:
        return point == 0 ? REPLACEMENT : NULL;
    }
    return NULL;
}

void tc_buf_lua(struct tc_buf *t, const char *text)
{
    tc_buf_add(t, "\"");
    for (; *text; text++) {
        if (*text == '\n')
            tc_buf_add(t, "\\n");
        else if ((unsigned char)*text < ' ' || *text == 127)
            tc_buf_format(t, "\\%03d", *text);
        else
            tc_buf_format(t, "%s%c", *text == '"' || *text == '\\' ? "\\" : "", *text);
    }
    tc_buf_add(t, "\"");
}

void tc_buf_escape_bytes(struct tc_buf *t, enum tc_escape escape, const char *text, size_t len)
{
    char buffer[8];
    size_t plain = 0; /* start of the run of unchanged bytes */
    for (size_t i = 0; i < len;) {
        uint32_t point = 0;
        size_t used = tc_text_read_point((const uint8_t *)text + i, len - i, &point);
        const char *instead = used ? substitute(escape, point, buffer) : REPLACEMENT;
        size_t next = i + (used ? used : 1);
        if (instead) {
            tc_buf_bytes(t, text + plain, i - plain);
            tc_buf_add(t, instead);
            plain = next;
        }
        i = next;
    }
    tc_buf_bytes(t, text + plain, len - plain);
}

void tc_buf_escape(struct tc_buf *t, enum tc_escape escape, const char *text)
{
    if (text)
        tc_buf_escape_bytes(t, escape, text, strlen(text));
}

void tc_buf_json_number(struct tc_buf *t, const char *name, uint64_t value)
{
    tc_buf_format(t, value <= INT64_MAX ? ",\"%s\":%llu" : ",\"%s\":\"0x%llx\"", name, (unsigned long long)value);
}

void tc_buf_json_bool(struct tc_buf *t, const char *name, bool value)
{
    tc_buf_format(t, ",\"%s\":%s", name, value ? "true" : "false");
}

void tc_buf_json_text(struct tc_buf *t, const char *name, const char *value)
{
    tc_buf_format(t, ",\"%s\":\"", name);
    tc_buf_escape(t, TC_ESCAPE_JSON, value);
    tc_buf_add(t, "\"");
}

void tc_buf_json_nodes(struct tc_buf *t, const char *name, const struct tc_nodeset *set)
{
    const char *between = "";
    tc_buf_format(t, name ? ",\"%s\":[" : "[", name);
    for (uint32_t node = 0; node < TC_NODES_MAX; node++)
        if (tc_nodeset_has(set, node)) {
            tc_buf_format(t, "%s%u", between, node);
            between = ",";
        }
    tc_buf_add(t, "]");
}

void tc_buf_hex(struct tc_buf *t, struct tc_slice bytes)
{
    if (bytes.len > TC_BUF_MAX / 2 || !reserve_room(t, bytes.len * 2))
        return;
    tc_hex_write(t->data + t->len, bytes.data, bytes.len);
    t->len += 2 * bytes.len;
}

void tc_buf_count(struct tc_buf *t, uint64_t count)
{
    tc_buf_add(t, tc_say_number(count).text);
}

static void three_digits(struct tc_buf *t, double value, const char *unit)
{
    int decimals = value < 9.995 ? 2 : value < 99.95 ? 1 : 0;
    char number[48];
    snprintf(number, sizeof number, "%.*f", decimals, value);
    if (decimals > 0) { /* 2.00 → 2.0: one decimal shows that the value was measured, the second zero adds nothing */
        size_t len = strlen(number);
        if (decimals == 2 && number[len - 1] == '0')
            number[len - 1] = '\0';
    }
    tc_buf_format(t, "%s %s", number, unit);
}

void tc_buf_duration(struct tc_buf *t, uint64_t duration_ns)
{
    double ns = (double)duration_ns;
    if (duration_ns == TC_NEVER_NS)
        tc_buf_add(t, "never");
    else if (duration_ns < 1000)
        tc_buf_format(t, "%u ns", (unsigned)duration_ns);
    else if (ns < 999.5e3)
        three_digits(t, ns / 1e3, "µs");
    else if (ns < 999.5e6)
        three_digits(t, ns / 1e6, "ms");
    else if (ns < 600e9)
        three_digits(t, ns / 1e9, "s");
    else
        three_digits(t, ns / 60e9, "min");
}

void tc_buf_value(struct tc_buf *t, double value, const char *unit)
{
    if (!isfinite(value)) {
        tc_buf_add(t, "–");
        return;
    }
    if (strcmp(unit, "ns") == 0 && value >= 0 && value < 1.8e19) {
        tc_buf_duration(t, (uint64_t)value);
        return;
    }
    double size = fabs(value);
    if (value < 0)
        tc_buf_add(t, "−");
    if (size >= 100 && size < 1.8e19)
        tc_buf_count(t, (uint64_t)(size + 0.5));
    else if (size == floor(size))
        tc_buf_format(t, "%.0f", size);
    else
        tc_buf_format(t, size < 1 ? "%.3f" : "%.2f", size);
    if (strcmp(unit, "1/s") == 0)
        tc_buf_add(t, "/s");
    else if (*unit)
        tc_buf_format(t, " %s", unit);
}

void tc_buf_base64(struct tc_buf *t, struct tc_slice bytes)
{
    const size_t len = (bytes.len + 2) / 3 * 4;
    if (bytes.len > TC_BUF_MAX / 2 || !reserve_room(t, len))
        return;
    sodium_bin2base64(t->data + t->len, len + 1, bytes.data, bytes.len, sodium_base64_VARIANT_ORIGINAL);
    t->len += len;
}

int tc_buf_load(struct tc_buf *t, const char *path, size_t size_max, struct tc_error *err)
{
    tc_buf_free(t);
    const int status = tc_files_load(path, tc_min(size_max, TC_BUF_MAX - 1), &t->data, &t->len, err);
    t->_capacity = t->data ? t->len + 1 : 0;
    return status;
}

const char *tc_buf_get(const struct tc_buf *t)
{
    return t->data ? t->data : "";
}

void tc_buf_lua_field(struct tc_buf *t, const char *name, const char *text)
{
    if (!text[0])
        return;
    tc_buf_format(t, ", %s = ", name);
    tc_buf_lua(t, text);
}

void tc_buf_counted(struct tc_buf *out, uint64_t count, const char *noun)
{
    tc_buf_count(out, count);
    tc_buf_format(out, " %s%s", noun, count == 1 ? "" : "s");
}
