#include "reader.h"

#include "proxy/base/random.h"
#include "proxy/relay/mux/ending.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define SECONDS_SHAPE "0000-00-00T00:00:00"
#define SECONDS_LEN   (sizeof SECONDS_SHAPE - 1)

void tc_log_reader_begin(struct tc_log_reader *reader, enum tc_log_mode mode)
{
    assert(mode != TC_LOG_SEEKING);
    reader->mode = mode;
    reader->anchor = reader->seen = (struct tc_log_place){0};
    reader->len = reader->told = 0;
}

/* ---- an engine's times ---- */

/* The length of the time that begins the line, with the space after it; 0: there is none. */
static size_t measure_stamp(const struct tc_log_reader *reader)
{
    const char *line = reader->line;
    const char *space = memchr(line, ' ', reader->len < TC_LOG_STAMP_MAX ? reader->len : TC_LOG_STAMP_MAX);
    if (reader->mode == TC_LOG_PLAIN || !space || space <= line + SECONDS_LEN)
        return 0;
    for (size_t i = 0; i < SECONDS_LEN; i++)
        if (SECONDS_SHAPE[i] == '0' ? !isdigit((unsigned char)line[i]) : line[i] != SECONDS_SHAPE[i])
            return 0;
    const size_t rest = strspn(line + SECONDS_LEN, "0123456789.:+-Z");
    return line + SECONDS_LEN + rest == space ? (size_t)(space + 1 - line) : 0;
}

/* Docker repeats a line's time before each further 16 KiB of it. */
static void remove_repeats(struct tc_log_reader *reader, size_t stamp_len)
{
    char *at = reader->line + (reader->told > stamp_len ? reader->told : stamp_len);
    while ((at = memmem(at, (size_t)(reader->line + reader->len - at), reader->line, stamp_len))) {
        reader->len -= stamp_len;
        memmove(at, at + stamp_len, (size_t)(reader->line + reader->len - at));
    }
}

/* Moves on by the finished line. False: it is not new. */
static bool advance_place(struct tc_log_reader *reader, size_t stamp_len)
{
    struct tc_log_place *seen = &reader->seen, *anchor = &reader->anchor;
    char stamp[TC_LOG_STAMP_MAX];
    (void)snprintf(stamp, sizeof stamp, "%.*s", (int)stamp_len - 1, reader->line);
    seen->count = strcmp(stamp, seen->stamp) == 0 ? seen->count + 1 : 1;
    seen->hash = tc_random_mix_bytes(0, (struct tc_slice){(const uint8_t *)reader->line, reader->len});
    memcpy(seen->stamp, stamp, strlen(stamp) + 1);
    if (reader->mode == TC_LOG_SEEKING && (seen->hash != anchor->hash || seen->count < anchor->count))
        return false;
    const bool is_new = reader->mode == TC_LOG_STAMPED;
    reader->mode = TC_LOG_STAMPED;
    *anchor = *seen;
    return is_new;
}

/* kubectl passes on only whole seconds. */
bool tc_log_reader_resume(struct tc_log_reader *reader, char since[static TC_LOG_STAMP_MAX])
{
    const char *stamp = reader->anchor.stamp;
    if (!stamp[0])
        return false;
    const char *zone = stamp + SECONDS_LEN + strspn(stamp + SECONDS_LEN, "0123456789.");
    (void)snprintf(since, TC_LOG_STAMP_MAX, "%.*s%s", (int)SECONDS_LEN, stamp, zone);
    reader->mode = TC_LOG_SEEKING;
    reader->seen = (struct tc_log_place){0};
    reader->len = reader->told = 0;
    return true;
}

/* ---- lines ---- */

/* journald logs "Suppressed 12 messages from node.service" before the first line that it admits again. */
static bool is_suppression(const struct tc_log_reader *reader)
{
    static const char verb[] = "Suppressed ", rest[] = " messages from ";
    const char *at = memmem(reader->line, reader->len, verb, strlen(verb));
    const size_t digits = at ? strspn(at + strlen(verb), "0123456789") : 0;
    return digits > 0 && strncmp(at + strlen(verb) + digits, rest, strlen(rest)) == 0;
}

/* The line that the truncation has cut precedes the mark. */
static bool is_truncation(const struct tc_log_reader *reader)
{
    const size_t len = strlen(TC_RELAY_TRUNCATED);
    return reader->len >= len && memcmp(reader->line + reader->len - len, TC_RELAY_TRUNCATED, len) == 0;
}

static struct tc_slice give_text(struct tc_log_reader *reader, size_t stamp_len)
{
    const size_t from = reader->told > stamp_len ? reader->told : stamp_len;
    reader->told = reader->len;
    return (struct tc_slice){(const uint8_t *)reader->line + from, reader->len - from};
}

/* A line without a time, among those with one, is the tool's own. */
static enum tc_log_event finish_line(struct tc_log_reader *reader, struct tc_slice *text)
{
    const size_t stamp_len = measure_stamp(reader);
    if (reader->mode == TC_LOG_PLAIN && is_truncation(reader))
        return TC_LOG_TRUNCATED;
    if (reader->mode == TC_LOG_PLAIN && is_suppression(reader))
        return TC_LOG_SUPPRESSED;
    if (stamp_len > 0 ? !advance_place(reader, stamp_len) : reader->mode == TC_LOG_SEEKING)
        return TC_LOG_NOTHING;
    if (stamp_len > 0)
        remove_repeats(reader, stamp_len);
    *text = give_text(reader, stamp_len);
    return TC_LOG_TEXT;
}

enum tc_log_event tc_log_reader_take(struct tc_log_reader *reader, struct tc_slice *input, struct tc_slice *text)
{
    const uint8_t *end = memchr(input->data, '\n', input->len);
    const size_t len = end ? (size_t)(end - input->data) : input->len;
    const size_t room = sizeof reader->line - sizeof "\n" - reader->len, kept = len < room ? len : room;
    memcpy(reader->line + reader->len, input->data, kept);
    reader->len += kept;
    if (end)
        reader->line[reader->len++] = '\n';
    reader->line[reader->len] = '\0';
    *input = (struct tc_slice){input->data + len + !!end, input->len - len - !!end};
    if (!end)
        return TC_LOG_NOTHING;
    const enum tc_log_event event = finish_line(reader, text);
    reader->len = reader->told = 0;
    return event;
}

struct tc_slice tc_log_reader_flush(struct tc_log_reader *reader)
{
    const bool is_new = reader->mode == TC_LOG_PLAIN || reader->mode == TC_LOG_STAMPED;
    return is_new ? give_text(reader, measure_stamp(reader)) : (struct tc_slice){0};
}
