#include "adopt.h"

#include "proxy/nodes/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE   4096
#define UNMAPPED_ID 65534

int tc_copy_file(const char *from, const char *to, mode_t mode, struct tc_error *err)
{
    const int in = open(from, O_RDONLY | O_CLOEXEC), out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    ssize_t sent = in < 0 || out < 0 ? -1 : 1;
    while (sent > 0)
        sent = sendfile(out, in, NULL, (size_t)1 << 30);
    const int reason = errno;
    tc_files_close(in);
    tc_files_close(out);
    return sent < 0 ? tc_error_set(err, TC_EIO, "%s: cannot be copied to %s: %s", from, to, strerror(reason)) : 0;
}

/* In a user namespace, as in virtual time, other users and groups show as 65534, which may be this user's own id. */
static bool are_owners_hidden(void)
{
    unsigned long count = 0;
    TC_AUTO_FILE map = geteuid() == UNMAPPED_ID || getegid() == UNMAPPED_ID ? fopen("/proc/self/uid_map", "re") : NULL;
    return map && fscanf(map, "%*u %*u %lu", &count) == 1 && count == 1;
}

static bool is_foreign(const char *path, const struct stat *st, bool is_hidden)
{
    const bool has_other_owner = is_hidden || st->st_uid != geteuid() || st->st_gid != getegid();
    return (S_ISDIR(st->st_mode) || S_ISREG(st->st_mode)) && has_other_owner && access(path, W_OK) == 0;
}

static int adopt_entry(const char *from, const struct stat *st, const char *to, uint64_t *bytes_left,
                       struct tc_error *err)
{
    char path[PATH_SIZE], *slash;
    snprintf(path, sizeof path, "%s", to);
    if (S_ISDIR(st->st_mode))
        return tc_files_make_path(path, err);
    if ((uint64_t)st->st_size > *bytes_left)
        return tc_error_set(err, TC_EUSAGE,
                            "%s belongs to another user or group, and with files like it is too large to copy: run "
                            "'chown -R $(id -u):$(id -g)' on its directory",
                            from);
    *bytes_left -= (uint64_t)st->st_size;
    slash = strrchr(path, '/');
    *slash = '\0';
    const int status = tc_files_make_path(path, err);
    return status < 0 ? status : tc_copy_file(from, to, st->st_mode & 0777, err);
}

int tc_adopt_files(const char *from, const char *to, uint64_t bytes_max, struct tc_error *err)
{
    char path[PATH_SIZE];
    int status = 0;
    const bool is_hidden = are_owners_hidden();
    TC_AUTO_TREE walk = tc_files_walk(from, TC_FILES_OWN_TREE);
    if (!walk)
        return tc_error_set(err, TC_EIO, "%s: cannot be read: %s", from, strerror(errno));
    for (FTSENT *entry; status == 0 && (entry = fts_read(walk));) {
        const bool is_read = entry->fts_info == FTS_D || entry->fts_info == FTS_F;
        if (!is_read || !is_foreign(entry->fts_path, entry->fts_statp, is_hidden))
            continue;
        snprintf(path, sizeof path, "%s%s", to, entry->fts_path + strlen(from));
        status = adopt_entry(entry->fts_path, entry->fts_statp, path, &bytes_max, err);
    }
    return status;
}

void tc_adopt_nearest(const char *from, const char *to, uint64_t bytes_max)
{
    char path[PATH_SIZE], copy[PATH_SIZE];
    struct stat top, st;
    size_t left = stat(from, &top) ? 0 : TC_ADOPT_NEAREST;
    const bool is_hidden = are_owners_hidden();
    json_auto_t *queue = json_pack("[o]", json_string_nocheck(from));
    for (size_t at = 0; left > 0 && at < json_array_size(queue); at++) {
        const char *directory = json_string_value(json_array_get(queue, at));
        TC_AUTO_DIR listing = opendir(directory);
        for (const struct dirent *entry; listing && left > 0 && (entry = readdir(listing));) {
            if (snprintf(path, sizeof path, "%s/%s", directory, entry->d_name) >= (int)sizeof path ||
                snprintf(copy, sizeof copy, "%s%s", to, path + strlen(from)) >= (int)sizeof copy || lstat(path, &st) ||
                (S_ISDIR(st.st_mode) &&
                 (entry->d_name[0] == '.' || st.st_dev != top.st_dev || tc_files_is_marked(path))))
                continue;
            left--;
            if (S_ISDIR(st.st_mode))
                json_array_append_new(queue, json_string_nocheck(path));
            if (is_foreign(path, &st, is_hidden) && access(copy, F_OK) &&
                adopt_entry(path, &st, copy, &bytes_max, NULL) < 0)
                unlink(copy); /* a part must not hide the original */
        }
    }
}
