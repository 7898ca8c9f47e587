/* NUL-terminated texts, lists of words, and paths. Nothing here asks the file system. */
#ifndef TC_BASE_WORDS_H
#define TC_BASE_WORDS_H

#include <stdbool.h>
#include <string.h>

/* A text that is cut when its buffer is full; always NUL-terminated. */
struct tc_text {
    char *buffer;
    size_t size, len;
};

/* Starts an empty text in `buffer` (size ≥ 1). */
struct tc_text tc_text_begin(char *buffer, size_t size);

/* Appends, printf-like. Cold: texts are written for findings and reports. */
void tc_text_add(struct tc_text *t, const char *format, ...) __attribute__((cold, format(printf, 2, 3)));

/* The list has commas between its words, as options such as --waive take them, and perhaps blanks after the commas.
 * NULL is an empty list. */
bool tc_list_has(const char *list, const char *word);

/* Whether the text contains one of the words, or begins with one. They end with NULL; NULL is an empty list. */
bool tc_has_any(const char *text, const char *const *words);
bool tc_has_any_prefix(const char *text, const char *const *words);

/* The index of a word among the first `count` of an array, which holds pointers or the texts themselves; -1: none. */
#define TC_FIND_WORD(words, count, word)                                                                               \
    ({                                                                                                                 \
        size_t word_index = 0;                                                                                         \
        while (word_index < (size_t)(count) && strcmp((words)[word_index], word) != 0)                                 \
            word_index++;                                                                                              \
        word_index < (size_t)(count) ? (int)word_index : -1;                                                           \
    })

/* Copies the last part of a dotted name, in lower case and without underscores. Returns `out`. */
const char *tc_fold_name(const char *name, char *out, size_t size);

static inline bool tc_has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Whether a shell's word sets a variable. */
static inline bool tc_is_assignment(const char *text)
{
    const size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    return len > 0 && text[len] == '=';
}

/* Whether the path names something below the directory, which has no slash at its end. */
static inline bool tc_is_inside(const char *path, const char *directory)
{
    return tc_has_prefix(path, directory) && path[strlen(directory)] == '/';
}

/* The length of the path up to and with its last slash, for "%.*s"; 0: it has none. */
int tc_folder_len(const char *path);

/* What follows the directory in the path, with its slash; "" for the directory itself. NULL: the path lies elsewhere.
 */
const char *tc_find_below(const char *path, const char *directory);

/* Writes a path that `file` names, so that a relative one leads from that file's folder. False: it was cut. */
bool tc_resolve_path(const char *file, const char *path, char *out, size_t size);

/* Follows `path` from the absolute directory in `at`, without ".", ".." and needless slashes. The root is "". False: it
 * does not fit. */
bool tc_follow_path(char *at, size_t size, const char *path);

#endif
