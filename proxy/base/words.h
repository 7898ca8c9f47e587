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

#endif
