#define _GNU_SOURCE
#include "inspect.h"

#include "proxy/nodes/sockets/processes.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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

void tc_inspect_path(pid_t pid, const char *path, char out[static TC_PATH_MAX])
{
    char folder[TC_PATH_MAX];
    while (strncmp(path, "./", 2) == 0)
        path += 2;
    if (path[0] == '/' || !tc_process_link(pid, "cwd", folder, sizeof folder))
        snprintf(out, TC_PATH_MAX, "%s", path);
    else if (snprintf(out, TC_PATH_MAX, "%s/%s", folder, path) >= TC_PATH_MAX)
        out[0] = '\0';
}

char *tc_inspect_file(pid_t pid, const char *path, size_t size, size_t *len)
{
    char seen[TC_PATH_MAX + 64];
    struct stat st;
    snprintf(seen, sizeof seen, "/proc/%d/root%s", (int)pid, path);
    char *text = malloc(size + 1);
    const int fd = text ? open(seen, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    *len = 0;
    if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode)) {
        if (fd >= 0)
            close(fd);
        free(text);
        return NULL;
    }
    for (ssize_t got; *len < size && (got = read(fd, text + *len, size - *len)) > 0;)
        *len += (size_t)got;
    close(fd);
    text[*len] = '\0';
    return text;
}
