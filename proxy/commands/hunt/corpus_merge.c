/* Merges corpora: flat directories of files that are named by the hash of their content. */
#include "reports/out.h"
#include "result.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_BYTES_MAX ((size_t)1 << 20)
#define HASH_DIGITS    8 /* at least */

/* The directory is named by a result.json, so links and files with other names are left alone. */
static bool is_member(DIR *dir, const char *name)
{
    struct stat status;
    const size_t digits = strspn(name, "0123456789abcdef");
    return digits >= HASH_DIGITS && (!name[digits] || strcmp(name + digits, ".lua") == 0) &&
           fstatat(dirfd(dir), name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(status.st_mode);
}

static int copy_member(const char *from, const char *to, const char *name, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    int status = tc_out_read(from, name, FILE_BYTES_MAX, &text, err);
    if (status == 0)
        status = tc_out_replace(to, name, &text, err);
    return status;
}

static uint64_t count_members(DIR *dir)
{
    uint64_t count = 0;
    for (const struct dirent *entry; (entry = readdir(dir));)
        count += is_member(dir, entry->d_name);
    return count;
}

int tc_hunt_merge_corpus(const char *from, const char *to, uint64_t *size, struct tc_error *err)
{
    DIR *source = opendir(from);
    if (!source)
        return tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", from, strerror(errno));
    int status = tc_files_make_path(to, err);
    DIR *target = status == 0 ? opendir(to) : NULL;
    if (target) {
        for (const struct dirent *entry; status == 0 && (entry = readdir(source));)
            if (is_member(source, entry->d_name) && !is_member(target, entry->d_name))
                status = copy_member(from, to, entry->d_name, err);
        rewinddir(target);
        *size = count_members(target);
        closedir(target);
    } else if (status == 0) {
        status = tc_error_set(err, TC_EIO, "%s: %s", to, strerror(errno));
    }
    closedir(source);
    return status;
}
