#include "words.h"

#include "characters.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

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

int tc_folder_len(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? (int)(slash - path) + 1 : 0;
}

const char *tc_find_below(const char *path, const char *directory)
{
    const size_t len = strlen(directory);
    return strncmp(path, directory, len) == 0 && (path[len] == '/' || path[len] == '\0') ? path + len : NULL;
}

bool tc_resolve_path(const char *file, const char *path, char *out, size_t size)
{
    return (size_t)snprintf(out, size, "%.*s%s", path[0] == '/' ? 0 : tc_folder_len(file), file, path) < size;
}

bool tc_follow_path(char *at, size_t size, const char *path)
{
    if (*path == '/' || strcmp(at, "/") == 0)
        at[0] = '\0';
    for (size_t len; *(path += strspn(path, "/")); path += len) {
        const size_t used = strlen(at);
        char *last = strrchr(at, '/');
        len = strcspn(path, "/");
        if (used + 1 + len >= size)
            return false;
        if (len > 2 || strspn(path, ".") < len)
            snprintf(at + used, size - used, "/%.*s", (int)len, path);
        else if (len == 2 && last)
            *last = '\0';
    }
    return true;
}

struct tc_text tc_text_begin(char *buffer, size_t size)
{
    assert(size > 0);
    buffer[0] = '\0';
    return (struct tc_text){.buffer = buffer, .size = size};
}

void tc_text_add(struct tc_text *t, const char *format, ...)
{
    if (t->len + 1 >= t->size)
        return;
    va_list args;
    va_start(args, format);
    int wrote = vsnprintf(t->buffer + t->len, t->size - t->len, format, args);
    va_end(args);
    if (wrote < 0)
        return;
    size_t room = t->size - t->len - 1;
    t->len += (size_t)wrote < room ? (size_t)wrote : room;
}
