/* Lists of headers. Each is stored as the lengths of name and value (4 bytes each), nghttp2's flags, name and value. */
#include "http2_parts.h"

#include <stdlib.h>
#include <string.h>

#define ENTRY_HEAD 9

struct header {
    struct tc_slice name, value;
    uint8_t flags;
    size_t size; /* of the entry */
};

static struct header read_header(const struct tc_headers *headers, size_t at)
{
    uint32_t lens[2];
    const uint8_t *entry = headers->bytes.data + at;
    memcpy(lens, entry, sizeof lens);
    return (struct header){.name = {entry + ENTRY_HEAD, lens[0]},
                           .value = {entry + ENTRY_HEAD + lens[0], lens[1]},
                           .flags = entry[8],
                           .size = ENTRY_HEAD + lens[0] + lens[1]};
}

int tc_headers_add(struct tc_headers *headers, struct tc_slice name, struct tc_slice value, uint8_t flags)
{
    const uint32_t lens[2] = {(uint32_t)name.len, (uint32_t)value.len};
    const size_t size = ENTRY_HEAD + name.len + value.len;
    if (headers->bytes.len + size > TC_HTTP2_HEADERS_MAX)
        return TC_ELIMIT;
    uint8_t *entry = tc_bytes_reserve(&headers->bytes, size);
    if (!entry)
        return TC_EMEMORY;
    memcpy(entry, lens, sizeof lens);
    entry[8] = flags;
    if (name.len > 0)
        memcpy(entry + ENTRY_HEAD, name.data, name.len);
    if (value.len > 0)
        memcpy(entry + ENTRY_HEAD + name.len, value.data, value.len);
    headers->bytes.len += size;
    headers->count++;
    return 0;
}

int tc_headers_add_text(struct tc_headers *headers, const char *name, const char *value)
{
    return tc_headers_add(headers, (struct tc_slice){(const uint8_t *)name, strlen(name)},
                          (struct tc_slice){(const uint8_t *)value, strlen(value)}, NGHTTP2_NV_FLAG_NONE);
}

int tc_headers_copy(const struct tc_headers *from, struct tc_headers *to)
{
    to->bytes.len = 0;
    to->count = from->count;
    return tc_bytes_append(&to->bytes, tc_bytes_slice(&from->bytes));
}

static bool is_named(const struct header *header, const char *name)
{
    return header->name.len == strlen(name) && memcmp(header->name.data, name, header->name.len) == 0;
}

struct tc_slice tc_headers_get(const struct tc_headers *headers, const char *name)
{
    struct header header;
    for (size_t at = 0; at < headers->bytes.len; at += header.size) {
        header = read_header(headers, at);
        if (is_named(&header, name))
            return header.value;
    }
    return (struct tc_slice){NULL, 0};
}

bool tc_http2_is_grpc(const struct tc_headers *headers)
{
    static const char grpc[] = "application/grpc";
    const struct tc_slice type = tc_headers_get(headers, "content-type");
    const size_t len = sizeof grpc - 1;
    return type.len >= len && memcmp(type.data, grpc, len) == 0 && (type.len == len || type.data[len] != '-');
}

struct tc_body tc_headers_read_body(const struct tc_headers *headers)
{
    struct tc_body body = {0};
    struct header header;
    for (size_t at = 0; at < headers->bytes.len; at += header.size) {
        header = read_header(headers, at);
        tc_body_read_header(&body, header.name, header.value); /* a wrong length is for the receiver to reject */
    }
    return body;
}

int tc_headers_set(struct tc_headers *headers, const char *name, const struct tc_slice *value)
{
    struct tc_headers changed = {0};
    struct header header;
    int status = 0;
    for (size_t at = 0; at < headers->bytes.len && status == 0; at += header.size) {
        header = read_header(headers, at);
        if (!is_named(&header, name))
            status = tc_headers_add(&changed, header.name, header.value, header.flags);
        else if (value)
            status = tc_headers_add(&changed, header.name, *value, header.flags);
    }
    if (status) {
        tc_headers_free(&changed);
        return status;
    }
    tc_headers_free(headers);
    *headers = changed;
    return 0;
}

nghttp2_nv *tc_headers_list(const struct tc_headers *headers)
{
    nghttp2_nv *list = calloc(headers->count + 1, sizeof *list);
    struct header header;
    size_t count = 0;
    for (size_t at = 0; list && at < headers->bytes.len; at += header.size) {
        header = read_header(headers, at);
        list[count++] = (nghttp2_nv){.name = (uint8_t *)header.name.data, /* nghttp2 copies, and changes nothing */
                                     .value = (uint8_t *)header.value.data,
                                     .namelen = header.name.len,
                                     .valuelen = header.value.len,
                                     .flags = header.flags};
    }
    return list;
}

void tc_headers_free(struct tc_headers *headers)
{
    tc_bytes_free(&headers->bytes);
    headers->count = 0;
}
