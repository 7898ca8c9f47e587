#include "files.h"

#include "proxy/base/order.h"
#include "proxy/base/words.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define SEAL "turncoat wrote these files, and may delete them:\n" /* the first line of a sealed mark */

int tc_files_fail(const char *path, int reason, struct tc_error *err)
{
    const bool is_disk = reason == ENOSPC || reason == EDQUOT || reason == EFBIG || reason == EIO || reason == ENOMEM;
    const char *why = reason == EEXIST ? "it exists already; choose another name" : strerror(reason);
    return tc_error_set(err, is_disk ? TC_EIO : TC_EUSAGE, "%s: cannot be written: %s", path, why);
}

/* ---- files ---- */

void tc_files_close_file(FILE **file)
{
    if (*file)
        (void)fclose(*file);
}

void tc_files_close_tree(FTS **tree)
{
    if (*tree)
        (void)fts_close(*tree);
}

void tc_files_close_dir(DIR **dir)
{
    if (*dir)
        (void)closedir(*dir);
}

ssize_t tc_files_read(const char *path, void *bytes, size_t size)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : 1;
    size_t len = 0;
    while (got > 0 && len < size && (got = pread(fd, (char *)bytes + len, size - len, (off_t)len)) > 0)
        len += (size_t)got;
    const int reason = errno;
    tc_files_close(fd);
    errno = reason;
    return got < 0 ? -1 : (ssize_t)len;
}

ssize_t tc_files_read_text(const char *path, char *text, size_t size)
{
    const ssize_t len = tc_files_read(path, text, size - 1);
    text[len > 0 ? len : 0] = '\0';
    return len;
}

/* A file may hold a key. */
static void discard(char *text, size_t len)
{
    if (text)
        explicit_bzero(text, len);
    free(text);
}

/* 0, or errno. It stops once it has more than `size_max` bytes. */
static int read_rest(int fd, size_t size_max, char **text, size_t *len)
{
    struct stat st;
    size_t capacity = 0;
    if (fstat(fd, &st) != 0)
        return errno;
    const size_t expected = tc_min((size_t)st.st_size, size_max);
    for (ssize_t got = 1; got > 0 && *len <= size_max; *len += (size_t)got) {
        if (*len + 1 >= capacity) {
            capacity = tc_max(expected, 2 * *len) + 4096;
            char *larger = malloc(capacity);
            if (!larger)
                return ENOMEM;
            if (*text)
                memcpy(larger, *text, *len);
            discard(*text, *len);
            *text = larger;
        }
        if ((got = TEMP_FAILURE_RETRY(read(fd, *text + *len, capacity - *len - 1))) < 0)
            return errno;
    }
    (*text)[*len] = '\0';
    return 0;
}

int tc_files_load(const char *path, size_t size_max, char **text, size_t *len, struct tc_error *err)
{
    *text = NULL;
    *len = 0;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const int reason = fd < 0 ? errno : read_rest(fd, size_max, text, len);
    tc_files_close(fd);
    if (reason == 0 && *len <= size_max)
        return 0;
    discard(*text, *len);
    *text = NULL;
    *len = 0;
    if (reason == 0)
        return tc_error_set(err, TC_ELIMIT, "%s: larger than %zu bytes", path, size_max);
    const bool is_machine = reason == EIO || reason == EMFILE || reason == ENFILE || reason == ENOMEM;
    const int code = reason == ENOENT ? TC_ENOT_FOUND : is_machine ? TC_EIO : TC_EUSAGE;
    return tc_error_set(err, code, "%s: %s", path, strerror(reason));
}

int tc_files_write_all(int fd, const char **bytes, size_t *len)
{
    while (*len > 0) {
        const ssize_t done = write(fd, *bytes, *len);
        if (done < 0 && errno == EINTR)
            continue;
        if (done < 0)
            return errno;
        *bytes += done;
        *len -= (size_t)done;
    }
    return 0;
}

/* 0, or errno. */
static int write_file(const char *path, int flags, mode_t mode, const char *text, size_t len)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | flags, mode);
    if (fd < 0)
        return errno;
    int reason = tc_files_write_all(fd, &text, &len);
    if (close(fd) != 0 && reason == 0)
        reason = errno;
    if (reason != 0 && flags & O_EXCL)
        unlink(path);
    return reason;
}

int tc_files_create(const char *path, unsigned mode, const char *text, size_t len, struct tc_error *err)
{
    const int reason = write_file(path, O_EXCL, mode, text, len);
    return reason ? tc_files_fail(path, reason, err) : 0;
}

/* Writes the file `real` under another name, and renames it. `old` is NULL for a new file. 0, or errno. */
static int swap_file(const char *real, const struct stat *old, const char *text, size_t len)
{
    char fresh[PATH_MAX + 32];
    int reason = EEXIST;
    for (unsigned attempt = 0; reason == EEXIST; attempt++) {
        (void)snprintf(fresh, sizeof fresh, "%s.%u.new", real, attempt);
        reason = write_file(fresh, O_EXCL, old ? 0600 : 0644, text, len);
    }
    if (reason != 0)
        return reason;
    const bool is_alike =
        !old || (chown(fresh, old->st_uid, old->st_gid) == 0 && chmod(fresh, old->st_mode & ALLPERMS) == 0);
    if (is_alike && rename(fresh, real) == 0)
        return 0;
    reason = errno;
    unlink(fresh);
    return reason;
}

int tc_files_replace(const char *path, const char *text, size_t len, struct tc_error *err)
{
    char real[PATH_MAX];
    struct stat old;
    int reason = EPERM;
    if (lstat(path, &old) != 0)
        reason = swap_file(path, NULL, text, len);
    else if (realpath(path, real) && stat(real, &old) == 0 && S_ISREG(old.st_mode) && old.st_nlink == 1 &&
             getxattr(real, "system.posix_acl_access", NULL, 0) <= 0)
        reason = swap_file(real, &old, text, len);
    /* also another user's file, one in a read-only directory, and a mount point */
    if (reason == EPERM || reason == EINVAL || reason == EACCES || reason == EROFS || reason == EBUSY)
        reason = write_file(path, O_TRUNC, 0644, text, len);
    const int status = reason ? tc_error_set(err, TC_EIO, "%s: cannot be written: %s", path, strerror(reason)) : 0;
    errno = reason;
    return status;
}

int tc_files_check(const char *dir, const char *name, const char *signature, struct tc_error *err)
{
    char path[PATH_MAX], head[4096];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    const ssize_t len = tc_files_read(path, head, sizeof head);
    if (len < 0)
        return errno == ENOENT || errno == ENOTDIR ? 0 : tc_files_fail(path, errno, err);
    if (len == 0 || memmem(head, (size_t)len, signature, strlen(signature)))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s is not turncoat's, and stays as it is", path);
}

/* ---- marks ---- */

static const char *locate_mark(const char *dir, char path[static PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/" TC_FILES_MARK, dir) < PATH_MAX ? path : "";
}

bool tc_files_is_marked(const char *dir)
{
    char path[PATH_MAX];
    struct stat mark;
    return lstat(locate_mark(dir, path), &mark) == 0 && S_ISREG(mark.st_mode);
}

/* The text of a sealed mark, which the caller frees. NULL: a command still works there, or was killed. A mark that
 * cannot be read lists nothing. */
static char *read_listing(const char *dir)
{
    char path[PATH_MAX], *text = NULL;
    size_t size = 0;
    TC_AUTO_FILE mark = fopen(locate_mark(dir, path), "re");
    const bool has_text = mark && getdelim(&text, &size, '\0', mark) > 0, is_open = mark && !has_text && feof(mark);
    if (has_text)
        return text;
    free(text);
    return is_open ? NULL : strdup("");
}

/* ---- trees ---- */

#define LINE_BYTES (PATH_MAX + 64)

enum task {
    WALK_LIST,    /* writes the listing */
    WALK_CHECK,   /* looks for a file of the user's */
    WALK_REOPEN,  /* the same, as tc_files_reopen tells them */
    WALK_EMPTY,   /* removes the listed files */
    WALK_REMOVE,  /* the same, and those of the marked directories below */
    WALK_DISCARD, /* removes all, marks too */
    WALK_FREE     /* as tc_files_free */
};

struct walk {
    enum task task;
    size_t top_len;          /* of the marked directory's path; a listing has paths relative to it */
    const char *listing;     /* the files that are turncoat's own; NULL: all */
    const char *const *kept; /* as in tc_files_remove */
    const char *const *only; /* likewise, the files that are visited; NULL: all */
    FILE *out;               /* WALK_LIST */
    bool has_freed;          /* WALK_FREE */
    char foreign[256];       /* WALK_CHECK: the first file of the user's; "": none */
};

static bool is_listed_with_size(const char *listing, const char *name, off_t size)
{
    char end[LINE_BYTES];
    const size_t len = (size_t)snprintf(end, sizeof end, " %s\n", name);
    for (const char *line = strchr(listing, '\n'); line && line[1]; line = strchr(line + 1, '\n')) {
        char *time;
        if (strtoll(line, &time, 10) == size && strncmp(time + 1 + strcspn(time + 1, " "), end, len) == 0)
            return true;
    }
    return false;
}

static bool is_mark(const struct walk *w, const char *path)
{
    return w->task != WALK_DISCARD && strcmp(path + w->top_len, "/" TC_FILES_MARK) == 0;
}

/* Truncates the file before unlinking it, because a process may still hold it open. */
static void free_file(struct walk *w, const char *path, const struct stat *st)
{
    if (S_ISREG(st->st_mode) && st->st_nlink == 1)
        w->has_freed |= truncate(path, 0) == 0 && unlink(path) == 0;
}

static void visit_file(struct walk *w, const char *path, const struct stat *st)
{
    char line[LINE_BYTES];
    const char *name = path + w->top_len + 1;
    (void)snprintf(line, sizeof line, "\n%lld %lld.%09ld %s\n", (long long)st->st_size, (long long)st->st_mtim.tv_sec,
                   st->st_mtim.tv_nsec, name);
    if (w->only && !tc_has_any_prefix(name, w->only))
        return;
    bool is_own = !w->listing || strstr(w->listing, line);
    if (w->task == WALK_REOPEN)
        is_own = S_ISREG(st->st_mode) && (!w->listing || is_listed_with_size(w->listing, name, st->st_size));
    if (w->task == WALK_LIST)
        (void)fputs(line + 1, w->out);
    else if (w->task == WALK_FREE)
        free_file(w, path, st);
    else if (w->task == WALK_CHECK || w->task == WALK_REOPEN)
        (void)snprintf(w->foreign, sizeof w->foreign, "%s", is_own ? "" : name);
    else if (is_own)
        (void)unlink(path);
}

/* Visits all at and below `path` except the mark at its top. A directory with a mark of its own is not entered. */
static void walk_tree(const char *path, struct walk *w) /* NOLINT(misc-no-recursion): as deep as marks are nested */
{
    const bool is_removing = w->task == WALK_EMPTY || w->task == WALK_REMOVE || w->task == WALK_DISCARD;
    TC_AUTO_TREE tree = fts_open((char *[]){(char *)path, NULL}, TC_FILES_OWN_TREE, NULL);
    for (FTSENT *entry; tree && !w->foreign[0] && (entry = fts_read(tree));) {
        const char *at = entry->fts_path;
        const bool is_below = entry->fts_level > 0, is_entering = entry->fts_info == FTS_D;
        if (entry->fts_info == FTS_NS || (is_below && tc_has_any_prefix(at + strlen(path) + 1, w->kept)))
            continue;
        const bool is_mount =
            is_entering && is_below && entry->fts_statp->st_dev != entry->fts_parent->fts_statp->st_dev;
        if (is_mount || (!S_ISDIR(entry->fts_statp->st_mode) && !is_mark(w, at))) {
            visit_file(w, at, entry->fts_statp); /* a mount point counts as a file, since it may hide the user's */
        } else if (is_entering && is_below && w->task != WALK_DISCARD && tc_files_is_marked(at)) {
            fts_set(tree, entry, FTS_SKIP);
            if (w->task == WALK_REMOVE)
                (void)tc_files_remove(at, NULL);
        } else if (is_entering && is_removing && !w->listing && (entry->fts_statp->st_mode & S_IRWXU) != S_IRWXU) {
            (void)chmod(at, S_IRWXU); /* a node has made it read-only */
        } else if (entry->fts_info == FTS_DP && is_removing && is_below) {
            (void)rmdir(at);
        }
    }
}

bool tc_files_free(const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct stat mark;
    if (lstat(locate_mark(dir, path), &mark) != 0 || mark.st_size > 0)
        return false;
    struct walk w = {.task = WALK_FREE, .top_len = strlen(dir)};
    (void)snprintf(path, sizeof path, "%s/%.*s", dir, (int)strcspn(name, "/"), name);
    walk_tree(path, &w);
    return w.has_freed;
}

void tc_files_discard_contents(const char *dir)
{
    if (*dir && strcmp(dir, "/") != 0)
        walk_tree(dir, &(struct walk){.task = WALK_DISCARD});
}

void tc_files_discard(const char *path)
{
    tc_files_discard_contents(path);
    (void)rmdir(path);
}

/* Removes a directory that has nothing but its mark. */
static void remove_emptied(const char *dir)
{
    char mark[PATH_MAX];
    size_t count = 0;
    DIR *list = opendir(dir);
    while (list && readdir(list))
        count++;
    if (list && closedir(list) == 0 && count == 3) /* with . and .. */
        (void)unlink(locate_mark(dir, mark));
    (void)rmdir(dir);
}

bool tc_files_remove(const char *path, const char *const *kept)
{
    char real[PATH_MAX], top[PATH_MAX];
    struct stat st;
    if (lstat(path, &st) != 0)
        return errno == ENOENT;
    if (S_ISLNK(st.st_mode) || !realpath(path, real))
        return false;
    memcpy(top, real, sizeof top);
    while (top[0] && !tc_files_is_marked(top))
        *strrchr(top, '/') = '\0';
    if (!top[0])
        return false;
    char *listing = read_listing(top);
    walk_tree(real, &(struct walk){.task = WALK_REMOVE, .top_len = strlen(top), .listing = listing, .kept = kept});
    free(listing);
    remove_emptied(real);
    return lstat(real, &st) != 0;
}

int tc_files_make_path(const char *path, struct tc_error *err)
{
    char parent[PATH_MAX];
    struct stat st;
    if (snprintf(parent, sizeof parent, "%s", path) >= (int)sizeof parent)
        return tc_files_fail(path, ENAMETOOLONG, err);
    if (stat(path, &st) == 0)
        return S_ISDIR(st.st_mode) ? 0 : tc_files_fail(path, ENOTDIR, err);
    const int status = (errno == ENOENT || errno == ENOTDIR) && *path ? tc_files_make_path(dirname(parent), err) : 0;
    if (status < 0 || mkdir(path, 0755) == 0)
        return status;
    const int reason = errno; /* another process may have made it meanwhile */
    return stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? 0 : tc_files_fail(path, reason, err);
}

int tc_files_mark(const char *dir, struct tc_error *err)
{
    char mark[PATH_MAX];
    const int status = tc_files_make_path(dir, err);
    if (status < 0)
        return status;
    if (chmod(dir, S_IRWXU) != 0 && errno != EPERM) /* EPERM: another user's, or a file system without modes */
        return tc_files_fail(dir, errno, err);
    const int reason = write_file(locate_mark(dir, mark), O_TRUNC | O_NOFOLLOW, 0644, "", 0);
    return reason ? tc_files_fail(dir, reason, err) : 0;
}

/* Under sudo and in a container, root's private directory would shut out the user whose project it is. That user gets
 * it only at a place of that user's. Overwrites `real`. */
static void hand_over(const char *dir, char *real)
{
    struct stat project, above = {0};
    if (geteuid() != 0 || stat(".", &project) != 0 || project.st_uid == 0)
        return;
    while (real[0] && stat(real, &above) == 0 && above.st_uid == 0)
        *strrchr(real, '/') = '\0';
    if (above.st_uid == project.st_uid)
        (void)!chown(dir, project.st_uid, project.st_gid);
}

/* The directories that this command has claimed. The memory is shared, because a run in virtual time is a forked
 * process. Directories that do not fit are never sealed. */
static struct {
    atomic_size_t len;
    char paths[4 << 20]; /* each ends with NUL, after a slash if it may hold files of the user's */
} * claimed, *inherited; /* a worker does not seal those of its command */

__attribute__((constructor)) static void map_claimed(void)
{
    void *memory = mmap(NULL, sizeof *claimed, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    claimed = memory == MAP_FAILED ? NULL : memory;
}

void tc_files_begin_worker(void)
{
    inherited = claimed;
    map_claimed();
}

static void add_claimed(const char *dir)
{
    const size_t size = strlen(dir) + 1;
    if (!claimed)
        return;
    const size_t at = atomic_fetch_add(&claimed->len, size);
    if (at + size < sizeof claimed->paths)
        memcpy(claimed->paths + at, dir, size);
}

static bool is_below_any(const char *real, const char *paths)
{
    for (const char *dir = paths; *dir; dir += strlen(dir) + 1) {
        const size_t len = strlen(dir) - (dir[strlen(dir) - 1] == '/');
        if (strncmp(real, dir, len) == 0 && (real[len] == '/' || real[len] == '\0'))
            return true;
    }
    return false;
}

static bool is_claimed(const char *real)
{
    return (claimed && is_below_any(real, claimed->paths)) || (inherited && is_below_any(real, inherited->paths));
}

/* Opens the mark for this process, after `task` has been done to the files that it lists. */
static int take_directory(const char *dir, enum task task, struct tc_error *err)
{
    static const char *const handed[] = {TC_FILES_GATE, TC_FILES_KNOWN, NULL};
    char real[PATH_MAX];
    if (!realpath(dir, real) || access(real, R_OK | W_OK | X_OK) != 0)
        return tc_files_fail(dir, errno, err);
    char *listing = read_listing(real);
    struct walk w = {.task = WALK_CHECK, .top_len = strlen(real)};
    if (!listing && !is_claimed(real)) { /* the mark is of a gate, or of a command that was killed */
        listing = strdup("");
        w.kept = handed;
    }
    w.listing = listing;
    if (listing)
        walk_tree(real, &w);
    w.task = task;
    if (listing && *listing && !w.foreign[0])
        walk_tree(real, &w);
    free(listing);
    if (w.foreign[0])
        return tc_error_set(err, TC_EUSAGE,
                            "%s: expected a directory that is new, empty or turncoat's own, found '%s' in it, which "
                            "turncoat has not marked or which has changed since; name another directory, or move that",
                            dir, w.foreign);
    add_claimed(real);
    hand_over(dir, real);
    return tc_files_mark(dir, err);
}

int tc_files_claim(const char *dir, struct tc_error *err)
{
    const int status = tc_files_make_path(dir, err);
    return status < 0 ? status : take_directory(dir, WALK_EMPTY, err);
}

static const char *const *rewritten; /* the names of tc_files_reopen */

int tc_files_reopen(const char *dir, const char *const *names, struct tc_error *err)
{
    char real[PATH_MAX + 1];
    if (!realpath(dir, real))
        return tc_files_fail(dir, errno, err);
    char *listing = read_listing(real);
    struct walk w = {.task = WALK_REOPEN, .top_len = strlen(real), .only = names};
    w.listing = listing && *listing ? listing : NULL;
    walk_tree(real, &w);
    rewritten = names;
    if (!w.foreign[0] && (!listing || (w.listing && take_directory(dir, WALK_CHECK, NULL) < 0)))
        add_claimed(strncat(real, "/", 2));
    free(listing);
    return w.foreign[0] ? tc_error_set(err, TC_EUSAGE, "%s/%s is not turncoat's, and stays as it is", dir, w.foreign)
                        : 0;
}

/* `only`: the mark is sealed, and gets these names. NULL: it is open, and gets all. */
static void seal(const char *dir, const char *const *only)
{
    char path[PATH_MAX];
    char *listing = read_listing(dir);
    FILE *mark = (listing != NULL) == (only != NULL) ? fopen(locate_mark(dir, path), only ? "ae" : "we") : NULL;
    free(listing);
    if (!mark)
        return;
    if (!only) {
        (void)!ftruncate(fileno(mark), 1); /* on a full disk the mark lists nothing, but is sealed all the same */
        (void)fputs(SEAL, mark);
    }
    const size_t len = strlen(dir) - (only != NULL);
    walk_tree(dir, &(struct walk){.task = WALK_LIST, .top_len = len, .listing = "", .only = only, .out = mark});
    (void)fclose(mark);
}

void tc_files_seal(void)
{
    for (const char *dir = claimed ? claimed->paths : ""; *dir; dir += strlen(dir) + 1)
        if (dir[strlen(dir) - 1] != '/')
            seal(dir, NULL);
        else if (rewritten)
            seal(dir, rewritten);
}

static int compare_entries(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

FTS *tc_files_walk(const char *path, int options)
{
    return fts_open((char *[]){(char *)path, NULL}, options, compare_entries);
}

void tc_files_close(int fd)
{
    if (fd >= 0)
        close(fd);
}
