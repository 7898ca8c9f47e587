/* Creates the directories of runs, and the links to the newest of them. */
#include "out.h"
#include "proxy/base/random.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ATTEMPTS_MAX 1000 /* directories of one second and seed */

static bool is_run_name(const char *name)
{
    return fnmatch("[0-9]???????T??????Z-*", name, FNM_PATHNAME) == 0;
}

/* TC_EUSAGE if `link` exists, and is no link to a run directory beside it. */
static int check_link(const char *link, struct tc_error *err)
{
    char target[PATH_MAX] = "";
    if (readlink(link, target, sizeof target - 1) < 0 ? errno != EINVAL : is_run_name(target))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s is not turncoat's link to its newest run; move it, or change --out", link);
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
    char stamp[32], number[16] = "", link[PATH_MAX];
    struct tm utc;
    snprintf(link, sizeof link, "%s/latest%s", parent, suffix);
    const int status = check_link(link, err) < 0 ? TC_EUSAGE : tc_files_make_path(parent, err);
    if (status < 0)
        return status;
    gmtime_r(&now, &utc);
    strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", &utc);
    for (int attempt = 1;; attempt++) {
        if (attempt > 1)
            snprintf(number, sizeof number, "-%d", attempt);
        const int len = snprintf(path, size, "%s/%s-%08" PRIx64 "%s%s", parent, stamp, seed, suffix, number);
        if (len < 0 || (size_t)len >= size)
            return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", parent);
        if (mkdir(path, 0700) == 0)
            return tc_files_claim(path, err) < 0 ? TC_EIO : tc_out_link(link, path + strlen(parent) + 1, err);
        if (errno != EEXIST || attempt == ATTEMPTS_MAX)
            return tc_files_fail(path, errno, err);
    }
}

int tc_out_link(const char *link, const char *target, struct tc_error *err)
{
    char fresh[720]; /* runs in virtual time have the same process id */
    if (check_link(link, err) < 0)
        return TC_EUSAGE;
    snprintf(fresh, sizeof fresh, "%s.%ld.%" PRIx64, link, (long)getpid(), tc_random_mix_text(0, target));
    unlink(fresh);
    if (symlink(target, fresh) == 0 && rename(fresh, link) == 0)
        return 0;
    const int reason = errno;
    unlink(fresh);
    return tc_error_set(err, TC_EIO, "%s: %s", link, strerror(reason));
}

void tc_out_point_latest(const char *dir)
{
    char link[TC_SUBPATH_MAX];
    const char *name = strrchr(dir, '/');
    if (!name)
        return;
    (void)snprintf(link, sizeof link, "%.*s/latest", (int)(name - dir), dir);
    (void)tc_out_link(link, name + 1, NULL);
}

static int is_run_directory(const struct dirent *entry)
{
    return is_run_name(entry->d_name);
}

void tc_out_forget_directory(const char *path)
{
    char parent[700], latest[720];
    struct dirent **left = NULL;
    snprintf(parent, sizeof parent, "%s", path);
    char *slash = strrchr(parent, '/');
    if (!slash || !tc_files_remove(path, (const char *const[]){"", NULL}))
        return;
    *slash = '\0';
    snprintf(latest, sizeof latest, "%s/latest", parent);
    const int count = scandir(parent, &left, is_run_directory, alphasort);
    if (count > 0)
        (void)tc_out_link(latest, left[count - 1]->d_name, NULL);
    else if (check_link(latest, NULL) == 0)
        unlink(latest);
    for (int i = 0; i < count; i++)
        free(left[i]);
    free(left);
    (void)rmdir(parent); /* fails if there are other runs of this name */
}
