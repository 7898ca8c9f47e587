/* Arbitrary bytes as the log of a running replica, and as what systemd says about its unit. */
#include "proxy/nodes/running/reader.h"
#include "proxy/relay/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct tc_log_reader reader;

static void read_stream(struct tc_slice input)
{
    for (struct tc_slice text; input.len > 0;)
        if (tc_log_reader_take(&reader, &input, &text) == TC_LOG_TEXT)
            assert(text.len < TC_LOG_LINE_MAX);
    assert(tc_log_reader_flush(&reader).len < TC_LOG_LINE_MAX);
}

static void read_unit(const char *text)
{
    char unit[TC_RELAY_UNIT_SIZE];
    assert(!tc_relay_parse_unit(text, unit) || !strpbrk(unit, "/\n"));
    assert(tc_relay_parse_state(text) < TC_UNIT_COUNT);
    assert(tc_relay_parse_ending(&(struct tc_relay_service){0}, text).status <= TC_STATUS_UNKNOWN);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char since[TC_LOG_STAMP_MAX];
    for (enum tc_log_mode mode = TC_LOG_PLAIN; size > 0 && mode < TC_LOG_SEEKING; mode++) {
        tc_log_reader_begin(&reader, mode);
        read_stream((struct tc_slice){data, size / 2});
        read_stream((struct tc_slice){data + size / 2, size - size / 2});
        if (!tc_log_reader_resume(&reader, since))
            continue;
        read_stream((struct tc_slice){data, size});
        assert(reader.mode == TC_LOG_STAMPED); /* the same stream has the anchor */
    }
    char *text = size > 0 ? strndup((const char *)data, size) : NULL;
    if (text)
        read_unit(text);
    free(text);
    return 0;
}
