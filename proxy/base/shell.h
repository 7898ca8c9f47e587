/* Quotes words for a POSIX shell, so that the printed command line that repeats a run can be pasted. */
#ifndef TC_SHELL_H
#define TC_SHELL_H

#include "types.h"

#define TC_SHELL_LINE_MAX 6144

/* Appends the word, after a space unless the line is empty, quoted if necessary. A word that does not fit is omitted,
 * with all that follow it, and the line then ends with " …". `line` holds a string; `size` is at least 8. */
void tc_shell_add(char *line, size_t size, const char *word);

/* The same for an option: --NAME, then its value as a separate word; NULL: a flag without value. */
void tc_shell_option(char *line, size_t size, const char *name, const char *value);

/* Starts a new line: turncoat, a command, and its operand. */
void tc_shell_line(char *line, size_t size, const char *command, const char *operand);

/* ---- what results may show: a command or a URL can hold a password ---- */

#define TC_SHELL_WITHHELD    "…" /* stands for a value that may be secret */
#define TC_SHELL_PROGRAM_MAX 100

/* Copies the program of a command, which is NULL-terminated words or "/bin/sh", "-c" and a line. It is "sh" if the line
 * does not begin with a plain name. Returns `out`. */
const char *tc_shell_program(const char *const *words, char out[static TC_SHELL_PROGRAM_MAX]);

/* Copies a URL without its login, path and query. Returns `out`. */
const char *tc_shell_origin(const char *url, char *out, size_t size);

/* ---- words ---- */

#define TC_SHELL_WORDS_MAX 256

/* The words of a command line. Initialise with {0}; it can be copied. */
struct tc_shell_words {
    size_t count;
    size_t _used;
    uint16_t _starts[TC_SHELL_WORDS_MAX];
    char _text[TC_SHELL_LINE_MAX];
};

/* Appends a copy of the word. False: there is no room. */
bool tc_shell_push(struct tc_shell_words *words, const char *word);
/* The word at this index, or "" beyond the last one. Borrowed. */
const char *tc_shell_word(const struct tc_shell_words *words, size_t index);
/* Takes apart a line that the functions above have made. False: it was cut, or is no such line. */
bool tc_shell_split(const char *line, struct tc_shell_words *words);

#endif
