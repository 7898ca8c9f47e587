/* The unpacked images, in a folder that only its user can enter:
 *
 *   ID/root, ID/config.json   an image. It appears by a rename, so it is complete, and it never changes
 *   from-HASH                 a link to the ID of an archive or of an engine's image
 *   partial                   belongs to the process that has locked the folder
 *
 * The folder is turncoat/images in $XDG_CACHE_HOME or ~/.cache, or /var/tmp/turncoat.images.UID without a home.
 * Several commands can use it at once. */
#include "injectors/process/paths.h"
#include "internal.h"
#include "proxy/nodes/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define BYTES_MAX   ((uint64_t)16 << 30)
#define ENTRIES_MAX 2000000

struct cache {
    char path[TC_PATH_MAX];
    int fd;
};

static int report_errno(const struct cache *cache, struct tc_error *err)
{
    return tc_error_set(err, TC_EIO, "cannot keep images in %s: %s; XDG_CACHE_HOME chooses another place", cache->path,
                        strerror(errno));
}

static bool open_folder(struct cache *cache)
{
    struct stat st;
    if (tc_files_make_path(cache->path, NULL) < 0)
        return false;
    cache->fd = open(cache->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (cache->fd < 0)
        return false;
    if (fstat(cache->fd, &st) == 0 && st.st_uid == geteuid() && fchmod(cache->fd, 0700) == 0)
        return true;
    close(cache->fd);
    errno = EACCES;
    return false;
}

/* The home may be missing, or another user's, as under sudo. */
static bool open_cache(struct cache *cache)
{
    const char *chosen = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
    struct stat st;
    if (chosen && chosen[0] == '/')
        snprintf(cache->path, sizeof cache->path, "%s/turncoat/images", chosen);
    else if (home && stat(home, &st) == 0 && st.st_uid == geteuid())
        snprintf(cache->path, sizeof cache->path, "%s/.cache/turncoat/images", home);
    if (cache->path[0] && open_folder(cache))
        return true;
    snprintf(cache->path, sizeof cache->path, "/var/tmp/turncoat.images.%u", geteuid());
    return open_folder(cache);
}

static struct tc_image_room measure_room(const struct cache *cache)
{
    const uint64_t free_bytes = tc_free_bytes(cache->path);
    return (struct tc_image_room){free_bytes < BYTES_MAX ? free_bytes : BYTES_MAX, ENTRIES_MAX};
}

static int store_image(const struct cache *cache, int folder_fd, const struct tc_image_layout *layout,
                       struct tc_error *err)
{
    char path[PATH_MAX];
    struct tc_image_room room = measure_room(cache);
    const int root = tc_path_make(cache->fd, "partial/image/root", true);
    if (root < 0)
        return report_errno(cache, err);
    const int status = tc_image_layout_unpack(folder_fd, layout, root, &room, err);
    close(root);
    snprintf(path, sizeof path, "%s/partial/image/config.json", cache->path);
    if (status == 0 &&
        (json_dump_file(layout->config, path, 0) || renameat(cache->fd, "partial/image", cache->fd, layout->id)))
        return report_errno(cache, err);
    return status;
}

/* The descriptor of a folder with the source's files, or an error. */
static int open_layout(const struct cache *cache, const struct tc_image_source *source, struct tc_error *err)
{
    char saved[PATH_MAX];
    int folder = open(source->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder >= 0)
        return folder;
    folder = tc_path_make(cache->fd, "partial/layout", true);
    if (folder < 0)
        return report_errno(cache, err);
    snprintf(saved, sizeof saved, "%s/partial/saved.tar", cache->path);
    int status = source->path[0] ? 0 : tc_image_engine_save(&source->built, saved, err);
    struct tc_image_room room = measure_room(cache);
    const int fd = open(source->path[0] ? source->path : saved, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (status == 0)
        status = fd < 0 ? tc_error_set(err, TC_EUSAGE, "%s", strerror(errno))
                        : tc_image_unpack(fd, NULL, folder, &room, err);
    tc_files_close(fd);
    if (status < 0)
        close(folder);
    return status < 0 ? status : folder;
}

static int add_image(const struct cache *cache, const struct tc_image_source *source, const char *link,
                     struct tc_error *err)
{
    struct tc_image_layout layout;
    const int folder = open_layout(cache, source, err);
    if (folder < 0)
        return folder;
    int status = tc_image_layout_read(folder, source->tag, &layout, err);
    if (status == 0 && faccessat(cache->fd, layout.id, F_OK, 0))
        status = store_image(cache, folder, &layout, err);
    (void)unlinkat(cache->fd, link, 0); /* its image was removed */
    if (status == 0 && symlinkat(layout.id, cache->fd, link))
        status = report_errno(cache, err);
    json_decref(layout.config);
    json_decref(layout.layers);
    close(folder);
    return status;
}

/* A file is recognised by its inode and time of change, and a layout by those of the file that lists its images. */
static int name_link(const struct tc_image_source *source, char link[static 80], struct tc_error *err)
{
    static const char *const files[] = {"/manifest.json", "/index.json", ""};
    char text[PATH_MAX + 16], digest[TC_IMAGE_DIGEST_SIZE];
    struct stat st = {0};
    for (size_t i = 0; source->path[0] && i < sizeof files / sizeof *files; i++) {
        snprintf(text, sizeof text, "%s%s", source->path, files[i]);
        if (stat(text, &st) == 0)
            break;
    }
    if (source->path[0] && !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode))
        return tc_error_set(err, TC_EUSAGE, "expected an archive or a folder at %s, found %s", source->path,
                            st.st_mode ? "a special file" : "nothing");
    snprintf(text, sizeof text, "%s %s %ju %ju %jd %jd.%ld", source->built.content, source->tag, (uintmax_t)st.st_dev,
             (uintmax_t)st.st_ino, (intmax_t)st.st_size, (intmax_t)st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
    tc_image_hash(text, strlen(text), digest);
    snprintf(link, 80, "from-%s", digest);
    return 0;
}

/* The lock ends when the cache is closed. */
static int add_locked(const struct cache *cache, const struct tc_image_source *source, const char *link,
                      struct tc_error *err)
{
    char work[PATH_MAX];
    if (flock(cache->fd, LOCK_EX))
        return report_errno(cache, err);
    if (faccessat(cache->fd, link, F_OK, 0) == 0)
        return 0;
    snprintf(work, sizeof work, "%s/partial", cache->path);
    tc_files_discard(work);      /* of a process that was killed */
    if (access(work, F_OK) == 0) /* its files would become part of this image */
        return tc_error_set(err, TC_EIO, "the cache is damaged: remove %s", work);
    const int status = add_image(cache, source, link, err);
    tc_files_discard(work);
    return status;
}

int tc_image_cache_get(const struct tc_image_source *source, char root[static PATH_MAX], json_t **settings,
                       struct tc_error *err)
{
    struct cache cache = {.fd = -1};
    char link[80], path[PATH_MAX];
    if (name_link(source, link, err) < 0)
        return TC_EUSAGE;
    if (!open_cache(&cache))
        return report_errno(&cache, err);
    int status = faccessat(cache.fd, link, F_OK, 0) ? add_locked(&cache, source, link, err) : 0;
    close(cache.fd);
    if (status < 0)
        return status;
    snprintf(path, sizeof path, "%s/%s/config.json", cache.path, link);
    json_auto_t *config = json_load_file(path, 0, NULL);
    snprintf(path, sizeof path, "%s/%s/root", cache.path, link);
    if (!config || !realpath(path, root))
        status = tc_error_set(err, TC_EIO, "the cache is damaged: remove %s", cache.path);
    *settings = json_incref(json_object_get(config, "config"));
    return status;
}
