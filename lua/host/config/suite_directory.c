/* A directory as a suite: every scenario in it and below it. Each Lua file that does not run is named in a note. */
#include "suite.h"

#include "scenario_read.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX 8

static int add_scenario(struct tc_suite *s, const char *path, struct tc_error *err)
{
    if (s->entry_count == TC_SUITE_ENTRIES_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: expected at most %d scenarios", s->path, TC_SUITE_ENTRIES_MAX);
    struct tc_suite_entry *entries = realloc(s->entries, (s->entry_count + 1) * sizeof *entries);
    if (!entries)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    s->entries = entries;
    struct tc_suite_entry *e = &entries[s->entry_count++];
    *e = (struct tc_suite_entry){.seed_count = 1};
    (void)snprintf(e->scenario, sizeof e->scenario, "%s", path);
    return 0;
}

/* Protocol files and Lua of other programs do not load as scenarios do. So a file that does not load is an error only
 * if it has the word that declares a scenario. */
static int add_file(const char *lua_dir, const char *path, struct tc_suite *s, struct tc_error *err)
{
    struct tc_sandbox box = {0};
    struct tc_source source;
    struct tc_error why = {0};
    int rc = tc_config_run(&box, &source, lua_dir, path, &why);
    const char *kind = rc ? NULL : tc_declared_kind(box.L, -1);
    if (rc && source.text && !memmem(source.text, source.len, "scenario", strlen("scenario"))) {
        tc_suite_note(s, "%s is not run: it does not load as a scenario: %.*s", path, (int)strcspn(why.text, "\n"),
                      why.text);
        rc = 0;
    } else if (rc) {
        rc = tc_error_set(err, rc, "%s", why.text);
    } else if (kind && strcmp(kind, "scenario") == 0) {
        rc = add_scenario(s, path, err);
    } else if (strcmp(box.declared_kind, "scenario") == 0 && !kind) {
        rc = tc_error_set(err, TC_EUSAGE, "%s:%u: the scenario is not returned: write 'return scenario \"%s\" { … }'",
                          path, box.declared_line, box.declared_name);
    } else {
        tc_suite_note(s, "%s is not run: expected a scenario, found %s", path, kind ? kind : luaL_typename(box.L, -1));
    }
    tc_sandbox_close(&box);
    tc_source_free(&source);
    return rc;
}

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

/* The --out of earlier runs has Lua files, but no scenarios. */
static bool is_output(const char *path)
{
    char file[TC_PATH_MAX + 32];
    (void)snprintf(file, sizeof file, "%s/.index.jsonl", path);
    return access(file, F_OK) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX levels */
static int add_directory(const char *lua_dir, const char *dir, int depth, struct tc_suite *s, struct tc_error *err)
{
    struct dirent **files;
    const int count = scandir(dir, &files, is_visible, alphasort);
    int rc = count < 0 ? tc_error_set(err, TC_ENOT_FOUND, "%s: %s", dir, strerror(errno)) : 0;
    for (int i = 0; i < count; i++) {
        char path[TC_PATH_MAX];
        struct stat info;
        const int len = snprintf(path, sizeof path, "%s/%s", dir, files[i]->d_name);
        free(files[i]);
        if (rc)
            continue;
        const bool is_directory = stat(path, &info) == 0 && S_ISDIR(info.st_mode);
        if (len >= (int)sizeof path)
            rc = tc_error_set(err, TC_EUSAGE, "%s…: path longer than %zu bytes", path, sizeof path - 1);
        else if (is_directory && (depth == DEPTH_MAX || lstat(path, &info) != 0 || S_ISLNK(info.st_mode)))
            tc_suite_note(s, "%s is not searched for scenarios: it is a link, or too deep", path);
        else if (is_directory && !is_output(path))
            rc = add_directory(lua_dir, path, depth + 1, s, err);
        else if (!is_directory && len > 4 && strcasecmp(path + len - 4, ".lua") == 0)
            rc = add_file(lua_dir, path, s, err);
    }
    if (count >= 0)
        free((void *)files);
    return rc;
}

int tc_suite_load_directory(const char *lua_dir, struct tc_suite *s, struct tc_error *err)
{
    char full[PATH_MAX];
    const char *last = realpath(s->path, full) ? strrchr(full, '/') + 1 : s->path;
    (void)snprintf(s->name, sizeof s->name, "%.*s", (int)sizeof s->name - 1, *last ? last : "suite");
    const int rc = add_directory(lua_dir, s->path, 0, s, err);
    if (!rc && s->entry_count == 0)
        return tc_error_set(err, TC_EUSAGE, "%s: expected a directory with scenario files, found none", s->path);
    return rc;
}
