/* Lists of words with commas between them, as options such as --waive take them. */
#ifndef TC_BASE_WORDS_H
#define TC_BASE_WORDS_H

#include <stdbool.h>

bool tc_list_has(const char *list, const char *word);

#endif
