/* Finds similar words for "did you mean …", by edit distance. */
#include "proxy/base/order.h"
#include "sandbox.h"

#include <string.h>

#define WORD_MAX 64

/* The number of changes, insertions and deletions from a to b; words longer than WORD_MAX are cut. */
static size_t edit_distance(const char *a, const char *b)
{
    size_t row[WORD_MAX + 1];
    size_t len_a = strnlen(a, WORD_MAX), len_b = strnlen(b, WORD_MAX);
    for (size_t j = 0; j <= len_b; j++)
        row[j] = j;
    for (size_t i = 1; i <= len_a; i++) {
        size_t corner = row[0];
        row[0] = i;
        for (size_t j = 1; j <= len_b; j++) {
            size_t changed = corner + (a[i - 1] == b[j - 1] ? 0 : 1);
            corner = row[j];
            row[j] = tc_min(changed, tc_min(row[j], row[j - 1]) + 1);
        }
    }
    return row[len_b];
}

const char *tc_lua_nearest(const char *word, const char *const *words, size_t count)
{
    const char *best = NULL;
    size_t best_distance = strlen(word) / 3 + 2;
    for (size_t i = 0; i < count; i++) {
        size_t d = edit_distance(word, words[i]);
        if (d < best_distance || (d == best_distance && best && strcmp(words[i], best) < 0)) {
            best = words[i];
            best_distance = d;
        }
    }
    return best;
}
