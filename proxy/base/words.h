/* Tests of NUL-terminated texts. */
#ifndef TC_BASE_WORDS_H
#define TC_BASE_WORDS_H

#include <stdbool.h>
#include <string.h>

/* The list has commas between its words, as options such as --waive take them. */
bool tc_list_has(const char *list, const char *word);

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
