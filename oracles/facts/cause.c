/* Finds the cause of a crash and its signature (reference/manual/keys/result.md). */
#include "cause.h"

#include "log_line.h"
#include "proxy/base/characters.h"
#include "proxy/base/random.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES 400 /* of a line's beginning that are read */
#define WORDS_MAX  12
#define WORD_WIDTH 40  /* a word of more characters is data */
#define HEX_BYTES  4   /* so is one of this many hexadecimal digits */
#define CUT_BYTES  500 /* a longer message may have been cut, at a word that depends on its numbers */
#define SIGNAL_MAX 31

#define SIGNS "+/_-.'" /* base64, paths and host names are one word each, so that one digit removes all of it */

static bool is_constant(const uint8_t *text, const struct tc_log_word *word)
{
    size_t hex = 0;
    for (size_t i = 0; i < word->len; i++)
        hex += (text[i] | 0x20) >= 'a' && (text[i] | 0x20) <= 'f';
    return !word->is_data && word->letters > 0 && word->width <= WORD_WIDTH && (hex < word->letters || hex < HEX_BYTES);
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
        const struct tc_log_word word = tc_log_scan_word((struct tc_slice){line.data + at, end - at}, SIGNS);
        uint32_t point;
        at += word.len;
        const bool is_cut =
            at < line.len && (at == end || begins_data(line.data + at, line.data + end)) && line.data[at] != '\r';
        if (at == first) {
            const size_t width = tc_text_read_point(line.data + at, end - at, &point);
            at += width > 0 ? width : end - at; /* only a character that was cut begins no word */
        } else if (!is_cut && (keeps_values || !is_value(line.data, first)) && is_constant(line.data + first, &word) &&
                   len + 1 + at - first < size) {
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

/* ---- the signature ---- */

/* Appends a place without its lines and directories. A function loses its package, which may have a version. */
static void add_stable_place(struct tc_text *t, const char *place)
{
    const char *rest = place + strcspn(place, ",");
    if (strncmp(rest, ", in ", strlen(", in ")) == 0) {
        const char *name = rest + strlen(", in "), *type = name, *function = name;
        for (const char *at = name; !strchr(" ,", *at); at++) {
            type = *at == '.' ? function : type;
            function = *at == '.' ? at + 1 : function;
        }
        type += strspn(type, "(*");
        if (type < function && (type > name || !strstr(place, ".go:")))
            tc_text_add(t, "%.*s.", (int)strcspn(type, ")."), type);
        tc_text_add(t, "%s", function);
        return;
    }
    const char *slash = memchr(place, '/', strcspn(place, ":"));
    const char *file = slash && !strstr(slash, "/mod.rs:") ? slash + 1 : place;
    tc_text_add(t, "%.*s%s", (int)strcspn(file, ":"), file, rest);
}

/* Elsewhere the order of two numbers is chance, as that of a node and a view is. */
static bool compares_counters(const char *message)
{
    return (strstr(message, " while ") || strstr(message, " expected ") || strstr(message, " want")) &&
           (strstr(message, "seq") || strstr(message, "height") || strstr(message, "view") || strstr(message, "round"));
}

/* Rust and Java name the thread first, which may be any of a pool. */
static const char *skip_thread(const char *message)
{
    const char *rust = strstr(message, " panicked at "), *java = strstr(message, "\" ");
    if (rust)
        return rust + strlen(" panicked at ");
    return java && strstr(message, "Exception in thread \"") == message ? java + 2 : message;
}

static void add_stable_message(struct tc_text *t, const char *message)
{
    const char *assertion = strstr(message, ": Assertion `");
    struct tc_log_line line;
    if (assertion) { /* the function and the expression, which are source code */
        const char *colon = tc_log_find_location(message);
        tc_text_add(t, "%s", colon && colon < assertion ? colon + strcspn(colon, " ") : assertion + 1);
        return;
    }
    tc_log_split(skip_thread(message), &line);
    if (t->len == 0 && line.place[0])
        tc_text_add(t, "%.*s:", (int)strcspn(line.place, ":"), line.place);
    if (strstr(line.message, "nil pointer dereference"))
        tc_log_add_words(t, "nil pointer dereference", WORDS_MAX);
    else
        tc_log_add_words(t, line.message, strlen(line.message) > CUT_BYTES ? WORDS_MAX : SIZE_MAX);
    if (compares_counters(line.message) && has_rising_numbers(line.message))
        tc_text_add(t, ", rising");
}

void tc_crash_signature(const struct tc_crash *crash, char *signature, size_t size)
{
    char whole[2 * TC_LOG_LINE_SIZE];
    struct tc_text t = tc_text_begin(whole, sizeof whole), out = tc_text_begin(signature, size);
    if (crash->place[0]) {
        add_stable_place(&t, crash->place);
        tc_text_add(&t, ":");
    }
    add_stable_message(&t, crash->message);
    if (t.len >= size) {
        tc_text_shortened(&out, whole, size - sizeof " 12345678");
        tc_text_add(&out, " %08x", (unsigned)(tc_random_mix_text(0, whole) & UINT32_MAX));
    } else if (t.len > 0 || !crash->has_status) {
        tc_text_add(&out, "%s", whole);
    } else if (crash->status < 0 ||
               (crash->status > TC_STATUS_SIGNALLED && crash->status <= TC_STATUS_SIGNALLED + SIGNAL_MAX)) {
        tc_text_add(&out, "signal %lld",
                    crash->status < 0 ? -(long long)crash->status : crash->status - TC_STATUS_SIGNALLED);
    } else {
        tc_text_add(&out, "exit code %d", crash->status);
    }
}

void tc_crash_quote(const char *message, char *quote, size_t size)
{
    char clean[TC_LOG_LINE_SIZE];
    struct tc_log_line line;
    tc_log_clean((struct tc_slice){(const uint8_t *)message, strlen(message)}, clean, sizeof clean);
    tc_log_split(clean, &line);
    const bool has_header = strcspn(clean, "0123456789[{=") < strcspn(clean, " :");
    if (has_header && line.message[0]) {
        snprintf(clean, sizeof clean, "%s%s%s", line.place, line.place[0] ? ": " : "", line.message);
    }
    struct tc_text out = tc_text_begin(quote, size);
    tc_text_shortened(&out, clean, size - 1);
}
