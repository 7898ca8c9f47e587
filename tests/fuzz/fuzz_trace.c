/* Any output of a replica gives a place, a message and a signature that are terminated and have no control characters,
 * and words without digits. */
#include "oracles/facts/cause.h"
#include "oracles/metrics/coverage.h"
#include "proxy/worlds/live/last_words.h"
#include "proxy/worlds/live/trace.h"

#include <stdlib.h>
#include <string.h>

static void check_text(const char *text)
{
    for (; *text; text++)
        if ((unsigned char)*text < ' ')
            abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_trace trace = {0};
    struct tc_last_words last = {0};
    for (size_t at = 0; at < size;) {
        const uint8_t *newline = memchr(data + at, '\n', size - at);
        const struct tc_slice line = {data + at, newline ? (size_t)(newline - data) - at : size - at};
        const char *place, *message;
        char words[48], text[64];
        tc_trace_read(&trace, line, at << 22);
        tc_last_words_read(&last, line, at << 22);
        tc_trace_explain(&trace, false, &place, &message);
        if (!*message)
            message = tc_last_words_choose(&last, 1, at << 22);
        tc_crash_signature(&(struct tc_crash){.place = place, .message = message}, text, sizeof text);
        check_text(text);
        tc_crash_quote(message, text, sizeof text);
        check_text(text);
        check_text(place);
        check_text(message);
        if (tc_coverage_words(line, line.len % 2, words, sizeof words) != strlen(words) || strpbrk(words, "0123456789"))
            abort();
        at += line.len + 1;
    }
    return 0;
}
