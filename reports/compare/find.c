#include "find.h"
#include "compare.h"
#include "reports/result_read.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LEVELS_MAX 4 /* OUT/SWEEP/NAME/RUN is the deepest */

struct search {
    tc_run_found_fn *found;
    void *self;
    size_t count;
};

/* A gate and a hunt have a result.json, too. */
static bool is_run(const json_t *result)
{
    return json_is_array(json_object_get(result, "metrics"));
}

json_t *tc_run_read(const char *dir, struct tc_error *err)
{
    json_t *result = tc_result_read(dir, err);
    if (!result || is_run(result))
        return result;
    json_decref(result);
    tc_error_set(err, TC_EUSAGE, "%s: expected the directory of a run: its result.json has no metrics", dir);
    return NULL;
}

/* The links `latest` lead to other entries. */
static int is_entry(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && entry->d_type != DT_LNK;
}

static int search_below(struct search *search, const char *dir, int levels, struct tc_error *err)
{
    char path[TC_RUN_PATH_MAX];
    struct dirent **list;
    struct stat info;
    int status = 0;
    snprintf(path, sizeof path, "%s/result.json", dir);
    json_t *result = access(path, F_OK) == 0 ? tc_result_read(dir, err) : NULL;
    if (!result && access(path, F_OK) == 0)
        return err->code;
    if (is_run(result)) {
        search->count++;
        return search->found(search->self, dir, result, err);
    }
    const bool is_probe = tc_json_has(result, "questions"); /* its runs measure nothing */
    json_decref(result);
    const int count = levels > 0 && !is_probe ? scandir(dir, &list, is_entry, alphasort) : 0;
    for (int i = count; i-- > 0;) { /* the newest first */
        if (status == 0 && snprintf(path, sizeof path, "%s/%s", dir, list[i]->d_name) < (int)sizeof path &&
            stat(path, &info) == 0 && S_ISDIR(info.st_mode))
            status = search_below(search, path, levels - 1, err);
        free(list[i]);
    }
    if (count > 0)
        free(list);
    return status;
}

int tc_find_runs(const char *path, tc_run_found_fn *found, void *self, struct tc_error *err)
{
    struct search search = {.found = found, .self = self};
    if (access(path, R_OK) != 0)
        return tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", path, strerror(errno));
    const int status = search_below(&search, path, LEVELS_MAX, err);
    return status == 0 && search.count == 0
               ? tc_error_set(err, TC_ENOT_FOUND, "%s: expected runs: found no result.json of a run in it", path)
               : status;
}
