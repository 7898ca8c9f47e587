#include "words.h"

#include "characters.h"

bool tc_list_has(const char *list, const char *word)
{
    for (const char *at = list; at && *(at += strspn(at, ", ")); at += strcspn(at, ","))
        if (strcspn(at, ",") == strlen(word) && tc_has_prefix(at, word))
            return true;
    return false;
}

bool tc_has_any(const char *text, const char *const *words)
{
    while (words && *words && !strstr(text, *words))
        words++;
    return words && *words;
}

bool tc_has_any_prefix(const char *text, const char *const *words)
{
    while (words && *words && !tc_has_prefix(text, *words))
        words++;
    return words && *words;
}

const char *tc_fold_name(const char *name, char *out, size_t size)
{
    const char *dot = strrchr(name, '.');
    size_t len = 0;
    for (const char *at = dot ? dot + 1 : name; *at && len + 1 < size; at++)
        if (*at != '_')
            out[len++] = (char)(tc_is_capital(*at) ? *at - 'A' + 'a' : *at);
    out[len] = '\0';
    return out;
}
