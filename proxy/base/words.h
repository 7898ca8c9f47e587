/* Tests of NUL-terminated texts. */
#ifndef TC_BASE_WORDS_H
#define TC_BASE_WORDS_H

#include <stdbool.h>
#include <string.h>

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

/* Whether the path names something below the directory, which has no slash at its end. */
static inline bool tc_is_inside(const char *path, const char *directory)
{
    return tc_has_prefix(path, directory) && path[strlen(directory)] == '/';
}

#endif
