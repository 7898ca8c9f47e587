#include "output.h"

#include <string.h>

#define SIZE_MIN 64

bool tc_output_fail(struct tc_output *out, int rc)
{
    if (out->rc == 0)
        out->rc = rc;
    return false;
}

bool tc_output_put(struct tc_output *out, const void *data, size_t len)
{
    if (out->rc != 0)
        return false;
    if (len > out->size - out->len) {
        const size_t size = 2 * (out->len + len) + SIZE_MIN;
        uint8_t *grown = len <= TC_FRAME_MAX - out->len ? tc_arena_alloc(out->arena, size) : NULL;
        if (!grown)
            return tc_output_fail(out, TC_ELIMIT);
        if (out->len > 0)
            memcpy(grown, out->data, out->len);
        out->data = grown;
        out->size = size;
    }
    if (len > 0)
        memcpy(out->data + out->len, data, len);
    out->len += len;
    return true;
}

int tc_output_finish(const struct tc_output *out, struct tc_slice *bytes)
{
    *bytes = out->rc == 0 ? (struct tc_slice){out->data, out->len} : (struct tc_slice){NULL, 0};
    return out->rc;
}
