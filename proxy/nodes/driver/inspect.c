#include "inspect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *tc_inspect_option(const char *arguments, size_t len, const char *name)
{
    const size_t name_len = strlen(name);
    for (const char *at = arguments; at < arguments + len; at += strlen(at) + 1) {
        if (strncmp(at, name, name_len) != 0)
            continue;
        if (at[name_len] == '=')
            return at + name_len + 1;
        const char *next = at + strlen(at) + 1;
        if (at[name_len] == '\0' && next < arguments + len)
            return next;
    }
    return NULL;
}

void tc_inspect_path(const struct tc_inspected *process, const char *path, char out[static TC_PATH_MAX])
{
    char folder[TC_PATH_MAX];
    while (strncmp(path, "./", 2) == 0)
        path += 2;
    if (path[0] == '/' || !tc_inspected_text(process, TC_PROCESS_DIRECTORY, folder, sizeof folder))
        snprintf(out, TC_PATH_MAX, "%s", path);
    else if (snprintf(out, TC_PATH_MAX, "%s/%s", folder, path) >= TC_PATH_MAX)
        out[0] = '\0';
}

char *tc_inspect_file(const struct tc_inspected *process, const char *path, size_t size, size_t *len)
{
    char *text = malloc(size + 1);
    const struct tc_process_question question = {TC_PROCESS_FILE, path, 0};
    const ssize_t got = text ? tc_inspected_read(process, &question, text, size) : -1;
    *len = got < 0 ? 0 : (size_t)got;
    if (got < 0) {
        free(text);
        return NULL;
    }
    text[*len] = '\0';
    return text;
}
