/* Arbitrary bytes as a file of a corpus, and every step of shrinking on what is read from it. */
#include "proxy/runner/sources/draws/schedule.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The step must leave this number of faults. */
static void check_step(json_t *simpler, uint32_t count)
{
    if (simpler && tc_schedule_count(simpler) != count)
        abort();
    json_decref(simpler);
}

static void check_round_trip(struct tc_schedule_reader *reader, const json_t *faults)
{
    struct tc_buf text = {0};
    struct tc_error err = {0};
    json_t *again;
    tc_schedule_write("fuzzed", NULL, faults, &text);
    if (tc_schedule_read(reader, &text, &again, &err) < 0 || !json_equal(again, faults))
        abort();
    json_decref(again);
    tc_buf_free(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_schedule_reader *reader;
    struct tc_buf text = {0};
    struct tc_error err = {0};
    json_t *faults;
    if (tc_schedule_reader_open(TC_SOURCE_LUA_DIR, &reader, &err) < 0)
        abort();
    tc_buf_bytes(&text, (const char *)data, size);
    if (tc_schedule_read(reader, &text, &faults, &err) == 0)
        check_round_trip(reader, faults);
    const uint32_t count = tc_schedule_count(faults);
    for (uint32_t at = 0; at < count; at++)
        check_step(tc_schedule_without_key(faults, at, "at"), count);
    check_step(tc_schedule_blame_links(faults), count);
    json_t *parts = tc_schedule_split(faults);
    check_step(tc_schedule_join(parts), count);
    json_decref(parts);
    json_decref(tc_schedule_without_traitors(faults));
    json_decref(faults);
    tc_buf_free(&text);
    tc_schedule_reader_free(reader);
    return 0;
}
