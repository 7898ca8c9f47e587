#include "schema_files.h"
#include "proxy/base/files/files.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX ((size_t)4 << 20) /* bytes of one file */

static int read_text(const char *path, struct tc_arena *arena, struct tc_slice *text)
{
    static uint8_t bytes[TEXT_MAX + 1];
    const ssize_t len = tc_files_read(path, bytes, sizeof bytes);
    if (len < 0)
        return errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG ? TC_ENOT_FOUND : TC_EIO;
    *text =
        (size_t)len <= TEXT_MAX ? tc_arena_copy(arena, (struct tc_slice){bytes, (size_t)len}) : (struct tc_slice){0};
    return text->data ? 0 : TC_ELIMIT;
}

/* The path of `name` in the index-th place. False: there is no such place, or the path is too long. */
static bool make_path(const struct tc_schema_search *search, size_t index, const char *name, char path[static PATH_MAX])
{
    if (index >= search->folder_count + 2) { /* each folder again, as seen from `beside` */
        const char *below = search->folders[index - search->folder_count - 2];
        return search->beside[0] && snprintf(path, PATH_MAX, "%s/%s/%s", search->beside, below, name) < PATH_MAX;
    }
    const bool is_beside = index == search->folder_count;
    const char *folder = is_beside ? search->beside : index < search->folder_count ? search->folders[index] : "";
    const char *slash = strrchr(search->base, '/'), *home = getenv("HOME");
    const int base = slash && folder[0] != '/' ? (int)(slash - search->base) + 1 : 0;
    if (is_beside && (!folder[0] || name[0] == '/'))
        return false;
    if (name[0] == '/')
        return snprintf(path, PATH_MAX, "%s", name) < PATH_MAX;
    if (folder[0] == '~' && home)
        return snprintf(path, PATH_MAX, "%s%s/%s", home, folder + 1, name) < PATH_MAX;
    return snprintf(path, PATH_MAX, "%.*s%s%s%s", base, search->base, folder, folder[0] ? "/" : "", name) < PATH_MAX;
}

/* The path of one of the files, from the root. False: it is nowhere. */
static bool find_file(const struct tc_schema_search *search, const char *name, char whole[static PATH_MAX])
{
    char path[PATH_MAX];
    for (size_t i = 0; i < 2 * search->folder_count + 2; i++)
        if (make_path(search, i, name, path) && realpath(path, whole))
            return true;
    return false;
}

/* Projects write imports from the root of a tree in which the importing file stands. */
static int read_above(struct tc_schema_search *search, const char *file, const char *name, struct tc_slice *text)
{
    char path[PATH_MAX], folder[PATH_MAX];
    int rc = TC_ENOT_FOUND;
    if (!find_file(search, file, folder))
        return rc;
    for (char *slash = strrchr(folder, '/'); slash && rc == TC_ENOT_FOUND; slash = strrchr(folder, '/')) {
        *slash = '\0';
        if (snprintf(path, sizeof path, "%s/%s", folder, name) < PATH_MAX)
            rc = read_text(path, search->texts, text);
    }
    return rc;
}

int tc_schema_search_read(struct tc_schema_search *search, const char *name, struct tc_slice *text)
{
    char path[PATH_MAX];
    bool is_import = true;
    int rc = TC_ENOT_FOUND;
    for (size_t i = 0; rc == TC_ENOT_FOUND && i < 2 * search->folder_count + 2; i++) {
        rc = make_path(search, i, name, path) ? read_text(path, search->texts, text) : TC_ENOT_FOUND;
        search->has_beside |= rc == 0 && (i == search->folder_count || i >= search->folder_count + 2);
    }
    for (size_t i = 0; i < search->file_count; i++)
        is_import &= strcmp(search->files[i], name) != 0;
    for (size_t i = 0; is_import && rc == TC_ENOT_FOUND && i < search->file_count; i++)
        rc = read_above(search, search->files[i], name, text);
    return rc;
}
