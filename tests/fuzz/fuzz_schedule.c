/* Arbitrary bytes as a file of a corpus, and every step of shrinking on what is read from it. */
#include "proxy/hunt/search.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_schedule schedule;
    struct tc_buf text = {0};
    tc_buf_bytes(&text, (const char *)data, size);
    tc_schedule_read(tc_buf_get(&text), size % 2, &schedule);
    const uint32_t count = tc_schedule_count(&schedule);
    for (uint32_t at = 0; at <= count; at++) {
        (void)tc_schedule_blame_link(&schedule, at);
        (void)tc_schedule_remove_key(&schedule, at, "at");
    }
    if (tc_schedule_count(&schedule) != count)
        abort();
    (void)tc_schedule_remove_traitors(&schedule);
    tc_schedule_remove(&schedule, 0);
    tc_schedule_write(&schedule, "fuzzed", "", "", &text);
    tc_buf_free(&text);
    return 0;
}
