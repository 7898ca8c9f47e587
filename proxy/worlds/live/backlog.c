#include "backlog.h"

#include <string.h>

struct tc_slice tc_backlog_copy(struct tc_backlog *backlog, struct tc_slice bytes)
{
    if (backlog->count == 0)
        backlog->bytes_used = 0;
    if (bytes.len == 0 || bytes.len > TC_BACKLOG_READ_MAX || bytes.len > TC_BACKLOG_BYTES - backlog->bytes_used)
        return bytes;
    const uint8_t *copy = memcpy(backlog->bytes + backlog->bytes_used, bytes.data, bytes.len);
    backlog->bytes_used += (uint32_t)bytes.len;
    return (struct tc_slice){copy, bytes.len};
}

bool tc_backlog_add(struct tc_backlog *backlog, const struct tc_observation *observation)
{
    if (observation->kind != TC_OBS_MESSAGE || backlog->bytes_used == 0 || backlog->count == TC_BACKLOG_MAX)
        return false;
    const struct tc_message *m = observation->message.message;
    const bool is_forwarded = observation->message.sent && observation->message.delivered;
    if (!is_forwarded || !m->decoded || m->touched)
        return false;
    /* A frame that was decrypted, or put together from several reads, does not outlive its step. */
    if ((uintptr_t)m->frame.data - (uintptr_t)backlog->bytes >= backlog->bytes_used)
        return false;
    backlog->observations[backlog->count++] = observation;
    return true;
}

void tc_backlog_flush(struct tc_backlog *backlog, const struct tc_sink *sink)
{
    for (uint32_t i = 0; i < backlog->count; i++)
        sink->observe(sink->self, backlog->observations[i]);
    backlog->count = 0;
}
