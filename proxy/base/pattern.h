/* Names of files in which * stands for any characters but a slash. No other character is special. */
#ifndef TC_PATTERN_H
#define TC_PATTERN_H

#include <stdbool.h>
#include <string.h>

static inline bool tc_is_pattern(const char *path)
{
    return strchr(path, '*') != NULL;
}

/* Writes the pattern as glob(3) takes it. False: it does not fit in `size` bytes, at least 1. */
static inline bool tc_pattern_escape(const char *pattern, char *out, size_t size)
{
    size_t len = 0;
    for (; *pattern && len + 2 < size; pattern++) {
        if (strchr("?[\\", *pattern))
            out[len++] = '\\';
        out[len++] = *pattern;
    }
    out[len] = '\0';
    return *pattern == '\0';
}

#endif
