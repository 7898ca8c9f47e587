#include "junit.h"

#include "out.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int tc_junit_prepare(const char *path, struct tc_error *err)
{
    char folder[512];
    struct stat info;
    if (!path)
        return 0;
    const char *slash = strrchr(path, '/');
    if (snprintf(folder, sizeof folder, "%.*s.", slash ? (int)(slash - path) + 1 : 0, path) >= (int)sizeof folder)
        return tc_error_set(err, TC_EUSAGE, "--junit: the path is too long");
    if (tc_out_path(folder, err) < 0)
        return tc_error_wrap(err, "--junit %s", path);
    const bool exists = stat(path, &info) == 0;
    if (exists && S_ISDIR(info.st_mode))
        return tc_error_set(err, TC_EUSAGE, "--junit %s: expected a file, found a directory", path);
    if (access(exists ? path : folder, W_OK) != 0)
        return tc_error_set(err, TC_EUSAGE, "--junit %s: %s", path, strerror(errno));
    return 0;
}
