#include "output.h"

#include "proxy/base/array.h"
#include "proxy/base/order.h"

#include <stdlib.h>
#include <string.h>

#define SIZE_MIN 512

bool tc_output_fail(struct tc_output *out, int rc)
{
    if (out->rc == 0)
        out->rc = rc;
    return false;
}

bool tc_output_put(struct tc_output *out, const void *data, size_t len)
{
    if (out->rc != 0 || len == 0)
        return out->rc == 0;
    if (len > TC_LARGE_FRAME_MAX - out->len || !TC_RESERVE(out->data, out->size, tc_max(out->len + len, SIZE_MIN)))
        return tc_output_fail(out, TC_ELIMIT);
    memcpy(out->data + out->len, data, len);
    out->len += len;
    return true;
}

int tc_output_finish(struct tc_output *out, struct tc_slice *bytes)
{
    *bytes = (struct tc_slice){NULL, 0};
    if (out->rc == 0 && out->len > 0) {
        *bytes = tc_arena_copy(out->arena, (struct tc_slice){out->data, out->len});
        out->rc = bytes->data ? 0 : TC_ELIMIT;
    }
    free(out->data);
    out->data = NULL;
    return out->rc;
}

void tc_output_word(struct tc_output *out, const char *word)
{
    tc_output_put(out, word, strlen(word));
}
