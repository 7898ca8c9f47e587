/* Unpacks archives and layers: https://github.com/opencontainers/image-spec/blob/main/layer.md
 *
 * The kernel resolves the parent of each entry within the root (paths.h), and the entry itself is never followed. A
 * layer is read twice, first for its whiteouts, since they apply only to lower layers wherever they stand.
 *
 * A path with ".." or more than 1,024 bytes is refused. Devices, extended attributes and the set-user-ID bit are
 * left out. */
#include "injectors/process/paths.h"
#include "internal.h"
#include "proxy/base/characters.h"
#include "proxy/base/files/files.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define WHITEOUT ".wh."
#define OPAQUE   ".wh..wh..opq"

/* Links can nest directories beyond PATH_MAX, and those could not be removed. These two bounds prevent that. */
#define ENTRY_PATH_MAX  1024
#define PARENT_PATH_MAX 2048 /* on the machine, with links resolved */

struct reader {
    struct archive *raw, *tar; /* the first decompresses for the second */
    EVP_MD_CTX *hash;          /* NULL: none is needed */
    int root_fd;
    struct tc_image_room room;
    uint64_t stream_bytes; /* that may still be decompressed */
    char block[1 << 16];
};

/* A path of the archive. `name` is "." for the root. */
struct place {
    char parent[PATH_MAX], name[NAME_MAX + 1];
};

/* False with errno, or with an error in r->tar. */
typedef bool visit_fn(struct reader *r, struct archive_entry *entry, const struct place *place);

static bool refuse(struct reader *r, const char *reason)
{
    archive_set_error(r->tar, EINVAL, "%s", reason ? reason : "it cannot be decompressed");
    return false;
}

static bool split_path(struct reader *r, const char *path, struct place *place)
{
    size_t used = 0;
    if (!path || strlen(path) > ENTRY_PATH_MAX)
        return refuse(r, "the path is missing or too long");
    place->parent[0] = place->name[0] = '\0';
    for (size_t len; *(path += strspn(path, "/")); path += len) {
        len = strcspn(path, "/");
        if (len > NAME_MAX)
            return refuse(r, "a name is too long");
        if (len == 2 && strncmp(path, "..", 2) == 0)
            return refuse(r, "a path with .. could lead outside the image");
        if (len == 1 && *path == '.')
            continue;
        if (place->name[0])
            used += (size_t)snprintf(place->parent + used, PATH_MAX - used, "/%s", place->name);
        snprintf(place->name, sizeof place->name, "%.*s", (int)len, path);
    }
    if (!place->name[0])
        memcpy(place->name, ".", 2);
    return true;
}

static bool is_own_name(const char *name)
{
    return *name && strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

static void remove_entry(int parent, const char *name)
{
    char path[NAME_MAX + 40];
    snprintf(path, sizeof path, "/proc/self/fd/%d/%s", parent, name);
    if (is_own_name(name) && unlinkat(parent, name, 0) && errno == EISDIR)
        tc_files_discard(path);
}

/* ---- whiteouts ---- */

/* A directory that replaces a link is handled here too, so that its whiteouts do not apply to the link's target. */
static bool apply_whiteout(struct reader *r, struct archive_entry *entry, const struct place *place)
{
    const bool is_whiteout = strncmp(place->name, WHITEOUT, strlen(WHITEOUT)) == 0;
    if (is_whiteout && !is_own_name(place->name + strlen(WHITEOUT)))
        return refuse(r, "a whiteout must name an entry of its directory");
    if (!is_whiteout && archive_entry_filetype(entry) != AE_IFDIR)
        return true;
    const int parent = tc_path_open(r->root_fd, place->parent, O_RDONLY | O_DIRECTORY);
    if (parent < 0)
        return errno == ENOENT || errno == ENOTDIR;
    DIR *listing = fdopendir(parent);
    if (!listing) {
        close(parent);
        return false;
    }
    if (!is_whiteout)
        (void)unlinkat(parent, place->name, 0);
    else if (strcmp(place->name, OPAQUE) != 0)
        remove_entry(parent, place->name + strlen(WHITEOUT));
    else
        for (const struct dirent *row; (row = readdir(listing));)
            remove_entry(parent, row->d_name);
    closedir(listing);
    return true;
}

/* ---- entries ---- */

static bool write_file(struct reader *r, struct archive_entry *entry, int parent, const char *name)
{
    const int fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    const bool is_written =
        archive_read_data_into_fd(r->tar, fd) == ARCHIVE_OK && ftruncate(fd, archive_entry_size(entry)) == 0;
    return close(fd) == 0 && is_written;
}

static bool make_hard_link(struct reader *r, const char *target, int parent, const char *name)
{
    struct place place;
    const int folder = split_path(r, target, &place) ? tc_path_open(r->root_fd, place.parent, O_PATH) : -1;
    if (folder < 0)
        return false;
    const bool is_linked = linkat(folder, place.name, parent, name, 0) == 0;
    close(folder);
    return is_linked;
}

/* Only root can keep the owner. Another user keeps the right to read and remove the entry. No program is set-user-ID.
 */
static bool set_attributes(struct archive_entry *entry, int parent, const char *name)
{
    const mode_t type = archive_entry_filetype(entry);
    const struct timespec time = {archive_entry_mtime(entry), archive_entry_mtime_nsec(entry)};
    mode_t mode = archive_entry_perm(entry) & (type == AE_IFDIR ? 03777 : 0777);
    if (geteuid() == 0)
        (void)!fchownat(parent, name, (uid_t)archive_entry_uid(entry), (gid_t)archive_entry_gid(entry),
                        AT_SYMLINK_NOFOLLOW);
    else
        mode |= type == AE_IFDIR ? S_IRWXU : S_IRUSR;
    (void)utimensat(parent, name, (const struct timespec[]){time, time}, AT_SYMLINK_NOFOLLOW);
    return type == AE_IFLNK || fchmodat(parent, name, mode, 0) == 0;
}

static bool make_entry(struct reader *r, struct archive_entry *entry, int parent, const char *name)
{
    const char *target = archive_entry_symlink(entry);
    struct stat st;
    if (archive_entry_filetype(entry) == AE_IFDIR && fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISDIR(st.st_mode))
        return set_attributes(entry, parent, name);
    remove_entry(parent, name);
    if (archive_entry_hardlink(entry))
        return make_hard_link(r, archive_entry_hardlink(entry), parent, name);
    switch (archive_entry_filetype(entry)) {
    case AE_IFDIR:
        return mkdirat(parent, name, 0700) == 0 && set_attributes(entry, parent, name);
    case AE_IFREG:
        return write_file(r, entry, parent, name) && set_attributes(entry, parent, name);
    case AE_IFLNK:
        return symlinkat(target ? target : "", parent, name) == 0 && set_attributes(entry, parent, name);
    case AE_IFIFO:
        return mkfifoat(parent, name, 0600) == 0 && set_attributes(entry, parent, name);
    default: /* devices are left out */
        return true;
    }
}

static bool check_depth(struct reader *r, int parent)
{
    char link[40], path[PARENT_PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", parent);
    return readlink(link, path, sizeof path) < PARENT_PATH_MAX || refuse(r, "the path is too long with its links");
}

static bool add_entry(struct reader *r, struct archive_entry *entry, const struct place *place)
{
    if (!is_own_name(place->name) || strncmp(place->name, WHITEOUT, strlen(WHITEOUT)) == 0)
        return true;
    const int parent = tc_path_make(r->root_fd, place->parent, true);
    if (parent < 0)
        return false;
    const bool is_made = check_depth(r, parent) && make_entry(r, entry, parent, place->name);
    close(parent);
    return is_made;
}

/* ---- the stream ---- */

static la_ssize_t read_block(struct archive *tar, void *self, const void **block)
{
    struct reader *r = self;
    const la_ssize_t got = archive_read_data(r->raw, r->block, sizeof r->block);
    if (got < 0 || (uint64_t)got > r->stream_bytes) {
        refuse(r, got < 0 ? archive_error_string(r->raw) : "the image is too large");
        return ARCHIVE_FATAL;
    }
    r->stream_bytes -= (uint64_t)got;
    if (r->hash)
        EVP_DigestUpdate(r->hash, r->block, (size_t)got);
    *block = r->block;
    return got;
}

static bool open_stream(struct reader *r, int fd)
{
    struct archive_entry *entry;
    archive_read_support_filter_gzip(r->raw);
    archive_read_support_filter_zstd(r->raw);
    archive_read_support_filter_xz(r->raw);
    archive_read_support_filter_bzip2(r->raw);
    archive_read_support_format_raw(r->raw);
    archive_read_support_format_tar(r->tar);
    if (lseek(fd, 0, SEEK_SET) < 0 || archive_read_open_fd(r->raw, fd, sizeof r->block) != ARCHIVE_OK ||
        archive_read_next_header(r->raw, &entry) != ARCHIVE_OK)
        return refuse(r, archive_error_string(r->raw));
    return archive_read_open(r->tar, r, NULL, read_block, NULL) == ARCHIVE_OK;
}

static bool take_room(struct reader *r, struct archive_entry *entry)
{
    const uint64_t size = (uint64_t)archive_entry_size(entry);
    if (r->room.entries == 0)
        return refuse(r, "the image has too many files");
    if (size > r->room.bytes) {
        char reason[128]; /* libarchive's own formatter lacks some conversions */
        snprintf(reason, sizeof reason, "the image is too large: this file has %llu bytes, and there is room for %llu",
                 (unsigned long long)size, (unsigned long long)r->room.bytes);
        return refuse(r, reason);
    }
    r->room.entries--;
    r->room.bytes -= size;
    return true;
}

static int report_failure(const struct reader *r, const char *what, struct tc_error *err)
{
    const char *reason = archive_error_string(r->tar);
    return tc_error_set(err, TC_EUSAGE, "%.200s: %s", what ? what : "an entry", reason ? reason : strerror(errno));
}

static int visit_entries(struct reader *r, int fd, visit_fn *visit, struct tc_error *err)
{
    struct archive_entry *entry;
    struct place place;
    const void *block;
    if (!open_stream(r, fd))
        return report_failure(r, "expected a tar archive", err);
    for (int got; (got = archive_read_next_header(r->tar, &entry)) != ARCHIVE_EOF;) {
        if (got != ARCHIVE_OK && got != ARCHIVE_WARN) /* a name that is not ASCII causes a warning */
            return report_failure(r, "the archive is damaged", err);
        archive_clear_error(r->tar);
        if (!take_room(r, entry) || !split_path(r, archive_entry_pathname(entry), &place) || !visit(r, entry, &place))
            return report_failure(r, archive_entry_pathname(entry), err);
    }
    for (la_ssize_t got; r->hash && (got = read_block(r->tar, r, &block)) != 0;) /* the digest covers the padding */
        if (got < 0)
            return report_failure(r, "the archive is damaged", err);
    return 0;
}

static int read_archive(struct reader *r, int fd, visit_fn *visit, struct tc_error *err)
{
    r->raw = archive_read_new();
    r->tar = archive_read_new();
    r->stream_bytes = r->room.bytes;
    const int status =
        r->raw && r->tar ? visit_entries(r, fd, visit, err) : tc_error_set(err, TC_EMEMORY, "no memory for an archive");
    archive_read_free(r->tar);
    archive_read_free(r->raw);
    return status;
}

static int check_digest(EVP_MD_CTX *hash, const char *digest, struct tc_error *err)
{
    uint8_t bytes[EVP_MAX_MD_SIZE] = {0};
    char found[TC_IMAGE_DIGEST_SIZE];
    EVP_DigestFinal_ex(hash, bytes, NULL);
    tc_hex_write(found, bytes, sizeof found / 2);
    if (strcmp(found, digest) != 0)
        return tc_error_set(err, TC_EUSAGE, "it is damaged: expected the digest %.12s…, found %.12s…", digest, found);
    return 0;
}

int tc_image_unpack(int fd, const char *digest, int root_fd, struct tc_image_room *room, struct tc_error *err)
{
    struct reader r = {.root_fd = root_fd, .room = *room};
    int status = digest ? read_archive(&r, fd, apply_whiteout, err) : 0;
    r.room = *room;
    r.hash = digest ? EVP_MD_CTX_new() : NULL;
    if (digest && (!r.hash || !EVP_DigestInit_ex(r.hash, EVP_sha256(), NULL)))
        status = tc_error_set(err, TC_EMEMORY, "no memory for a digest");
    if (status == 0)
        status = read_archive(&r, fd, add_entry, err);
    if (status == 0 && digest)
        status = check_digest(r.hash, digest, err);
    EVP_MD_CTX_free(r.hash);
    room->entries = r.room.entries;
    room->bytes = r.room.bytes < r.stream_bytes ? r.room.bytes : r.stream_bytes;
    return status;
}
