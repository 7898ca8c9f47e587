/* Finds the cause of a crash, by which a hunt tells crashes apart. reference/manual/formats.md defines it. */
#include "cause.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES 400 /* of a line's beginning that are read */
#define WORDS_MAX  12
#define WORD_BYTES 40 /* a longer word is data */
#define HEX_BYTES  4  /* so is one of this many hexadecimal digits */

static bool is_letter(uint8_t c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

/* Base64, paths and host names are one word each, so that one digit removes all of it. */
static bool is_in_word(uint8_t c)
{
    return is_letter(c) || (c >= '0' && c <= '9') || c >= 0x80 || c == '+' || c == '/' || c == '_' || c == '-' ||
           c == '.';
}

static bool is_apostrophe(const uint8_t *at, const uint8_t *end)
{
    return *at == '\'' && at + 1 < end && is_letter(at[1]);
}

static bool is_constant(const uint8_t *word, size_t len)
{
    size_t letters = 0, hex = 0;
    for (size_t i = 0; i < len; i++) {
        if ((word[i] >= '0' && word[i] <= '9') || word[i] >= 0x80)
            return false;
        letters += is_letter(word[i]);
        hex += (word[i] | 0x20) >= 'a' && (word[i] | 0x20) <= 'f';
    }
    return letters > 0 && len <= WORD_BYTES && (hex < letters || hex < HEX_BYTES);
}

/* Raw or escaped bytes, between which letters occur by chance. */
static bool begins_data(const uint8_t *at, const uint8_t *end)
{
    if (*at == '\\')
        return at + 1 < end && (at[1] == 'x' || at[1] == 'u' || (at[1] >= '0' && at[1] <= '9'));
    return *at < ' ' && *at != '\t' && *at != '\033';
}

/* After "key=" or "key: ". A short digest in base64 often has no digit. */
static bool is_value(const uint8_t *line, size_t at)
{
    return (at > 0 && line[at - 1] == '=') || (at > 1 && line[at - 1] == ' ' && line[at - 2] == ':');
}

size_t tc_coverage_words(struct tc_slice line, bool keeps_values, char *buffer, size_t size)
{
    const size_t end = line.len < LINE_BYTES ? line.len : LINE_BYTES;
    size_t len = 0, words = 0;
    for (size_t at = 0; at < end && words < WORDS_MAX && !begins_data(line.data + at, line.data + end);) {
        const size_t first = at;
        while (at < end &&
               (is_in_word(line.data[at]) || (at > first && is_apostrophe(line.data + at, line.data + end))))
            at++;
        const bool is_cut =
            at < line.len && (at == end || begins_data(line.data + at, line.data + end)) && line.data[at] != '\r';
        if (at == first) {
            at++;
        } else if (!is_cut && (keeps_values || !is_value(line.data, first)) &&
                   is_constant(line.data + first, at - first) && len + 1 + at - first < size) {
            if (words++ > 0)
                buffer[len++] = ' ';
            memcpy(buffer + len, line.data + first, at - first);
            len += at - first;
        }
    }
    buffer[len] = 0;
    return len;
}

/* Rust names one place, often that of an `expect` for many errors. The error's name comes before its data. */
static void add_rust_error(const char *message, char *buffer, size_t size)
{
    const size_t len = strlen(buffer);
    const struct tc_slice name = {(const uint8_t *)message, strcspn(message, "{[\"")};
    if (len + 1 < size && tc_coverage_words(name, true, buffer + len + 1, size - len - 1) > 0)
        buffer[len] = ' ';
}

/* A failed comparison names two numbers, and a value that is too low has another cause than one that is too high. True
 * if the last whole number of the message is greater than the one before it. */
static bool has_rising_numbers(const char *message)
{
    unsigned long long before = 0, last = 0, count = 0;
    for (const char *at = message; *at; at++) {
        if (!strchr(" [(=", at[0]) || at[1] < '0' || at[1] > '9')
            continue;
        char *end;
        const unsigned long long number = strtoull(at + 1, &end, 10);
        if (!strchr(" ]),;", *end) && strcmp(end, ".") != 0)
            continue;
        before = last;
        last = number;
        count++;
    }
    return count > 1 && last > before;
}

static void write_placed_cause(const char *place, const char *message, char cause[static TC_CAUSE_MAX])
{
    snprintf(cause, TC_CAUSE_MAX, "%.*s", (int)strcspn(place, ","), place);
    if (strstr(cause, ".rs:") && !strstr(message, " panicked at "))
        add_rust_error(message, cause, TC_CAUSE_MAX);
    if (has_rising_numbers(message) && !strstr(message, "index out of bounds")) /* Rust names the length first */
        snprintf(cause + strlen(cause), TC_CAUSE_MAX - strlen(cause), ", numbers rising");
}

bool tc_crash_is_same_place(const char *cause, const char *other)
{
    const char *callers = strstr(cause, " < "), *others = strstr(other, " < ");
    return callers && others && callers - cause == others - other &&
           memcmp(cause, other, (size_t)(callers - cause)) == 0 && !strchr(callers, ',') == !strchr(others, ',');
}

void tc_crash_cause(const struct tc_crash *crash, char cause[static TC_CAUSE_MAX])
{
    char message[TC_CRASH_MESSAGE_MAX + 2];
    /* The space lets the first word be found like any other. */
    snprintf(message, sizeof message, " %s", crash->message);
    if (crash->place[0])
        write_placed_cause(crash->place, message, cause);
    else
        tc_coverage_words((struct tc_slice){(const uint8_t *)message, strlen(message)}, true, cause, TC_CAUSE_MAX);
    if (cause[0] || !crash->has_status)
        return;
    if (crash->status < 0)
        snprintf(cause, TC_CAUSE_MAX, "signal %lld", -(long long)crash->status);
    else
        snprintf(cause, TC_CAUSE_MAX, "exit code %d", crash->status);
}
