/* Growing byte buffers. */
#include "transport.h"

#include <stdlib.h>
#include <string.h>

/* Bytes of one memcpy. glibc 2.36 copies more by `rep movsb`, which is many times slower at some offsets on AMD's EPYC.
 */
#define COPY_MAX 2048

uint8_t *tc_bytes_reserve(struct tc_bytes *bytes, size_t len)
{
    if (len <= bytes->size - bytes->len)
        return bytes->data + bytes->len;
    size_t size = bytes->size ? bytes->size : 1024; /* the largest power of 2 in the thread cache of glibc's malloc */
    while (size - bytes->len < len)
        size *= 2;
    uint8_t *data = realloc(bytes->data, size);
    if (!data)
        return NULL;
    bytes->data = data;
    bytes->size = size;
    return data + bytes->len;
}

int tc_bytes_append(struct tc_bytes *bytes, struct tc_slice more)
{
    if (more.len == 0)
        return 0;
    uint8_t *at = tc_bytes_reserve(bytes, more.len);
    if (!at)
        return TC_EMEMORY;
    for (size_t done = 0; done < more.len; done += COPY_MAX)
        memcpy(at + done, more.data + done, more.len - done < COPY_MAX ? more.len - done : COPY_MAX);
    bytes->len += more.len;
    return 0;
}

void tc_bytes_drop(struct tc_bytes *bytes, size_t len)
{
    bytes->len -= len;
    if (len > 0 && bytes->len > 0)
        memmove(bytes->data, bytes->data + len, bytes->len);
}

void tc_bytes_shrink(struct tc_bytes *bytes, size_t size)
{
    if (bytes->size <= size || bytes->len > size)
        return;
    uint8_t *data = realloc(bytes->data, size);
    if (!data)
        return;
    bytes->data = data;
    bytes->size = size;
}

void tc_bytes_free(struct tc_bytes *bytes)
{
    free(bytes->data);
    *bytes = (struct tc_bytes){0};
}

struct tc_slice tc_bytes_slice(const struct tc_bytes *bytes)
{
    return (struct tc_slice){bytes->data, bytes->len};
}
