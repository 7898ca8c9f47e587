#include "scan.h"

#include "proxy/base/array.h"
#include "proxy/base/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define TIME_LEN 16 /* 20261223T165323Z */

static bool has_time(const char *name)
{
    static const char form[] = "00000000T000000Z-";
    for (size_t i = 0; form[i]; i++)
        if (form[i] == '0' ? name[i] < '0' || name[i] > '9' : name[i] != form[i])
            return false;
    return true;
}

/* Merged shards have no time in their name: that of their result counts. */
static void find_merged_time(const char *parent, const char *name, char text[static 20])
{
    char path[1200];
    struct stat file;
    struct tm utc;
    snprintf(path, sizeof path, "%s/%s/result.json", parent, name);
    if (stat(path, &file) == 0 && gmtime_r(&file.st_mtime, &utc))
        strftime(text, 20, "%Y%m%dT%H%M%SZ", &utc);
}

static bool add_found(struct tc_index_scan *scan, const char *parent, const char *group, const char *name)
{
    if (!TC_RESERVE(scan->found, scan->_capacity, scan->count + 1))
        return false;
    struct tc_index_found *found = &scan->found[scan->count];
    *found = (struct tc_index_found){0};
    if (has_time(name))
        memcpy(found->time, name, TIME_LEN);
    else
        find_merged_time(parent, name, found->time);
    if (asprintf(&found->path, "%s/%s", group, name) < 0)
        return false;
    scan->count++;
    return true;
}

/* Adds the runs of one scenario. A directory that cannot be read has none. */
static bool scan_group(const char *out_dir, const char *group, size_t count_max, struct tc_index_scan *scan)
{
    char parent[1100];
    bool ok = true;
    snprintf(parent, sizeof parent, "%s/%s", out_dir, group);
    TC_AUTO_DIR list = opendir(parent);
    for (struct dirent *entry; list && ok && scan->count < count_max && (entry = readdir(list));)
        if (entry->d_type != DT_LNK && entry->d_type != DT_REG &&
            (has_time(entry->d_name) || strcmp(entry->d_name, "merged") == 0))
            ok = add_found(scan, parent, group, entry->d_name);
    return ok;
}

static int compare_found(const void *a, const void *b)
{
    const struct tc_index_found *x = a, *y = b;
    const int order = strcmp(y->time, x->time);
    return order ? order : strcmp(y->path, x->path); /* of one second: seeds of --times ascend */
}

int tc_index_scan(const char *out_dir, size_t count_max, struct tc_index_scan *scan, struct tc_error *err)
{
    bool ok = true;
    *scan = (struct tc_index_scan){0};
    TC_AUTO_DIR list = opendir(out_dir);
    if (!list)
        return tc_error_set(err, TC_EIO, "%s: %s", out_dir, strerror(errno));
    for (struct dirent *entry; ok && (entry = readdir(list));)
        if (entry->d_name[0] != '.' && entry->d_type != DT_REG)
            ok = scan_group(out_dir, entry->d_name, count_max, scan);
    if (!ok)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for the names of its runs", out_dir);
    if (scan->count > 0)
        qsort(scan->found, scan->count, sizeof *scan->found, compare_found);
    return 0;
}

void tc_index_scan_free(struct tc_index_scan *scan)
{
    for (size_t i = 0; i < scan->count; i++)
        free(scan->found[i].path);
    free(scan->found);
    *scan = (struct tc_index_scan){0};
}
