/* Creates the directories of runs, and the links to the newest of them. */
#define _GNU_SOURCE
#include "out.h"
#include "proxy/base/random.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ATTEMPTS_MAX 1000 /* directories of one second and seed */

int tc_out_refused(const char *path, int reason, struct tc_error *err)
{
    const bool disk = reason == ENOSPC || reason == EDQUOT || reason == EIO || reason == ENOMEM;
    return tc_error_set(err, disk ? TC_EIO : TC_EUSAGE, "%s: this directory cannot be made: %s%s", path,
                        strerror(reason), disk ? "" : "; --out says where results go");
}

int tc_out_directory(const char *path, struct tc_error *err)
{
    struct stat found;
    if (mkdir(path, 0755) == 0)
        return 0;
    const int reason = errno;
    if (reason == EEXIST && stat(path, &found) == 0 && S_ISDIR(found.st_mode))
        return 0;
    return tc_out_refused(path, reason == EEXIST ? ENOTDIR : reason, err);
}

int tc_out_path(const char *path, struct tc_error *err)
{
    char part[700];
    if ((size_t)snprintf(part, sizeof part, "%s", path) >= sizeof part)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", path);
    for (char *slash = strchr(part + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const int status = tc_out_directory(part, err);
        if (status < 0)
            return status;
        *slash = '/';
    }
    return tc_out_directory(part, err);
}

void tc_out_safe_name(const char *name, char *safe, size_t size)
{
    size_t len = 0;
    for (; name[len] && len + 1 < size; len++) {
        const char c = name[len];
        const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
                              (c == '.' && len > 0);
        safe[len] = is_plain ? c : '-';
    }
    safe[len] = '\0';
    if (len == 0)
        snprintf(safe, size, "run");
}

int tc_out_new_directory(const char *parent, time_t now, uint64_t seed, const char *suffix, char *path, size_t size,
                         struct tc_error *err)
{
    char stamp[32], number[16] = "";
    struct tm utc;
    gmtime_r(&now, &utc);
    strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
    for (int attempt = 1;; attempt++) {
        if (attempt > 1)
            snprintf(number, sizeof number, "-%d", attempt);
        const int len = snprintf(path, size, "%s/%s-%08" PRIx64 "%s%s", parent, stamp, seed, suffix, number);
        if (len < 0 || (size_t)len >= size)
            return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", parent);
        if (mkdir(path, 0755) == 0)
            return 0;
        if (errno != EEXIST || attempt == ATTEMPTS_MAX)
            return tc_out_refused(path, errno, err);
    }
}

int tc_out_link(const char *link, const char *target, struct tc_error *err)
{
    char fresh[720]; /* runs in virtual time have the same process id */
    snprintf(fresh, sizeof fresh, "%s.%ld.%" PRIx64, link, (long)getpid(), tc_random_mix_text(0, target));
    unlink(fresh);
    if (symlink(target, fresh) == 0 && rename(fresh, link) == 0)
        return 0;
    const int reason = errno;
    unlink(fresh);
    return tc_error_set(err, TC_EIO, "%s: %s", link, strerror(reason));
}

static int is_run_directory(const struct dirent *entry)
{
    return entry->d_name[0] >= '0' && entry->d_name[0] <= '9'; /* begins with the year */
}

void tc_out_forget_directory(const char *path)
{
    char parent[700], latest[720];
    struct dirent **left = NULL;
    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (!slash || rmdir(path) != 0)
        return;
    *slash = '\0';
    snprintf(latest, sizeof latest, "%s/latest", parent);
    const int count = scandir(parent, &left, is_run_directory, alphasort);
    if (count > 0)
        (void)tc_out_link(latest, left[count - 1]->d_name, NULL);
    else
        unlink(latest);
    for (int i = 0; i < count; i++)
        free(left[i]);
    free(left);
    (void)rmdir(parent); /* fails if there are other runs of this name */
}
