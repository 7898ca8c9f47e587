/* Splits a line of any program's log into its level, its place in the source and its message. Pure. */
#ifndef TC_LOG_LINE_H
#define TC_LOG_LINE_H

#include "text.h"

#define TC_LOG_LINE_SIZE 1024 /* bytes of a line's beginning that are read, NUL included */

enum tc_log_level { TC_LOG_NO_LEVEL, TC_LOG_INFO /* or less */, TC_LOG_WARNING, TC_LOG_ERROR, TC_LOG_FATAL };

struct tc_log_line {
    enum tc_log_level level;
    char place[64];                 /* "view.go:12"; "": the line has none */
    char message[TC_LOG_LINE_SIZE]; /* of a structured line: its message, then ": " and its error if it has one */
};

/* Reads a clean line. One of an unknown format is all message. */
void tc_log_split(const char *text, struct tc_log_line *line);

/* A word in any script. Scripts without spaces, such as Chinese, form words of their own, so that a number within a
 * sentence ends a word and does not spoil it. */
struct tc_log_word {
    size_t len;     /* in bytes; 0: no word begins here */
    size_t letters; /* of any script */
    size_t width;   /* in characters; 0 in a script without spaces */
    bool is_data;   /* it has a digit of any script, an ellipsis, or bytes that are not UTF-8 */
};

/* The word at the beginning of the text. The ASCII characters in `signs` belong to a word; an apostrophe among them
 * does so only between letters. */
struct tc_log_word tc_log_scan_word(struct tc_slice text, const char *signs);

/* Whether the message has a word such as "cannot" or "invalid". */
bool tc_log_is_complaint(const char *message);

/* Appends the first `count` words of a message that are the same in every run, with a space before each unless `t` is
 * empty. Numbers, digests, paths, hosts, the usual names of nodes, values after "=" and data in braces are left out. */
void tc_log_add_words(struct tc_text *t, const char *message, size_t count);

/* A hash of all those words. */
uint64_t tc_log_hash_words(const char *message);

/* The colon of the first NAME.EXTENSION:DIGIT; NULL: none. */
const char *tc_log_find_location(const char *text);

#endif
