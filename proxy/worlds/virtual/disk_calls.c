/* The system calls that change or sync files, for the journal (disk.h). A call is examined just before the kernel
 * executes it. At the thread's next stop the file shows whether it has succeeded; no other thread has run by then.
 *
 * A third filter traps the calls that calls.c lets pass. They take no virtual time and end no turn, so a run is the
 * same with and without tracking until a node loses power. */
#include "disk.h"
#include "injectors/process/paths.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <seccomp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/uio.h>
#include <unistd.h>

#define SIZE_LIMIT (UINT64_C(1) << 61) /* offsets and lengths are cut here, so that their sum cannot overflow */

/* A call that is being executed. */
struct call {
    const struct tc_warp_file_call *row;
    const struct tc_warp_thread *thread;
    struct tc_warp_disk *disk;
    struct tc_warp_change change;   /* that it makes if it succeeds; neither `file` nor `folder`: none */
    struct tc_warp_change replaced; /* the removal that is part of a renaming */
    char path[PATH_MAX];            /* of the entry that it makes */
    bool is_synchronous, is_exclusive;
    bool is_rehearsal;                 /* it is only described, and must not make anything durable */
    const struct tc_warp_file *synced; /* the last file that it syncs; NULL: none */
};

/* Arguments are numbered from 1 here, and 0 stands for none. */
struct tc_warp_file_call {
    const char *name;
    void (*begin)(struct call *call);
    uint8_t fd, path;         /* the file, or the directory at which its path begins */
    uint8_t new_fd, new_path; /* of a renaming */
    uint8_t offset, length, flags;
    bool is_indirect;  /* the argument for the offset or the flags of an opening points to the value */
    bool is_in_table;  /* calls.c traps it */
    uint32_t traps[3]; /* it is trapped only if its flags have all bits of one of these; none: always */
};

static uint64_t get_argument(const struct call *call, uint8_t number)
{
    return number ? call->thread->file_args[number - 1] : 0;
}

static off_t get_size(const struct call *call, uint8_t number)
{
    return (off_t)MIN(get_argument(call, number), SIZE_LIMIT);
}

/* ---- from arguments to files ---- */

/* The path in the node's view of a descriptor of any process. AT_FDCWD is its working directory, and -1 its root. */
static bool read_link(const struct tc_warp_disk *disk, pid_t tid, int fd, char path[static PATH_MAX])
{
    char link[48];
    if (fd < 0)
        snprintf(link, sizeof link, "/proc/%d/%s", (int)tid, fd == AT_FDCWD ? "cwd" : "root");
    else
        snprintf(link, sizeof link, "/proc/%d/fd/%d", (int)tid, fd);
    const ssize_t length = readlink(link, path, PATH_MAX - 1) - (ssize_t)disk->root_length;
    if (length < 0 || path[0] != '/')
        return false;
    memmove(path, path + disk->root_length, (size_t)length);
    path[length == 1 ? 0 : length] = '\0';
    return true;
}

/* As tc_warp_find_file for a path that may have links. */
static struct tc_warp_file *resolve_file(struct tc_warp_disk *disk, const char *path)
{
    char resolved[PATH_MAX];
    const int fd = tc_path_open(disk->root_fd, path, O_PATH);
    const bool exists = fd >= 0 && read_link(disk, getpid(), fd, resolved);
    close(fd);
    return exists ? tc_warp_find_file(disk, resolved) : NULL;
}

/* Sets call->path to the entry that two arguments name, and returns its directory. NULL: it is not tracked. */
static struct tc_warp_file *find_folder(struct call *call, uint8_t fd_argument, uint8_t path_argument)
{
    const uint64_t address = get_argument(call, path_argument);
    const int fd = fd_argument ? (int)get_argument(call, fd_argument) : AT_FDCWD;
    char given[PATH_MAX + 1] = "", whole[2 * PATH_MAX + 2];
    if (!tc_warp_peek(call->thread, address, given, PATH_MAX))
        (void)tc_warp_peek(call->thread, address, given, DISK_PAGE_BYTES - address % DISK_PAGE_BYTES);
    for (size_t length = strlen(given); length > 0 && given[length - 1] == '/'; length--)
        given[length - 1] = '\0';
    const char *name = basename(given);
    if (!*name || strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        !read_link(call->disk, call->thread->tid, given[0] == '/' ? -1 : fd, call->path))
        return NULL;
    snprintf(whole, sizeof whole, "%s/%.*s", call->path, (int)(name - given), given);
    struct tc_warp_file *folder = resolve_file(call->disk, whole);
    return folder && snprintf(call->path, PATH_MAX, "%s/%s", folder->path, name) < PATH_MAX ? folder : NULL;
}

/* The regular file or the directory that the call names, with links followed. NULL: it is not tracked. */
static struct tc_warp_file *find_subject(struct call *call, struct stat *status)
{
    struct tc_warp_file *file = NULL;
    const int fd = (int)get_argument(call, call->row->fd);
    if (call->row->path) {
        file = find_folder(call, call->row->fd, call->row->path) ? resolve_file(call->disk, call->path) : NULL;
        return file && tc_warp_stat_path(call->disk, file->path, status) && S_ISREG(status->st_mode) ? file : NULL;
    }
    const int copy = tc_warp_borrow(call->thread->process, fd);
    const bool is_file = fstat(copy, status) == 0 && (S_ISREG(status->st_mode) || S_ISDIR(status->st_mode));
    close(copy);
    if (!is_file || status->st_nlink == 0)
        return NULL;
    file = tc_warp_find_inode(call->disk, status->st_dev, status->st_ino);
    if (!file && read_link(call->disk, call->thread->tid, fd, call->path))
        file = tc_warp_find_file(call->disk, call->path);
    return file && file->inode == status->st_ino && file->device == status->st_dev ? file : NULL;
}

/* ---- data ---- */

static void begin_data(struct call *call, struct tc_warp_file *file, const struct stat *status, off_t from, off_t to)
{
    if (!S_ISREG(status->st_mode) || file->is_pinned || from >= to)
        return;
    tc_warp_compare_image(call->disk, file, from, to);
    call->change =
        (struct tc_warp_change){.file = file, .offset = from, .length = to - from, .old_size = status->st_size};
    if (!tc_warp_save_old(call->disk, &call->change))
        call->change.file = NULL;
}

/* Empty if the kernel would refuse the write. */
static struct tc_warp_range find_written_range(const struct call *call, int copy, const struct stat *status)
{
    const struct tc_warp_file_call *row = call->row;
    const int mode = fcntl(copy, F_GETFL);
    off_t offset = row->offset ? (off_t)get_argument(call, row->offset) : -1;
    if (row->is_indirect && !tc_warp_peek(call->thread, (uint64_t)offset, &offset, sizeof offset))
        offset = -1;
    if (mode & O_APPEND || get_argument(call, row->flags) & RWF_APPEND)
        offset = status->st_size;
    else if (offset == -1)
        offset = lseek(copy, 0, SEEK_CUR);
    if ((mode & O_ACCMODE) == O_RDONLY || (uint64_t)offset >= SIZE_LIMIT)
        return (struct tc_warp_range){0};
    const off_t length = row->length ? get_size(call, row->length) : (off_t)tc_warp_count_bytes(call->thread);
    return (struct tc_warp_range){offset, offset + MIN(length, INT_MAX)};
}

/* Standard output and standard error may be files of the run's directory. */
static void begin_write(struct call *call)
{
    const int fd = (int)get_argument(call, call->row->fd);
    struct stat status;
    struct tc_warp_file *file = fd == STDOUT_FILENO || fd == STDERR_FILENO ? NULL : find_subject(call, &status);
    if (!file)
        return;
    const int copy = tc_warp_borrow(call->thread->process, fd), mode = fcntl(copy, F_GETFL);
    const struct tc_warp_range range = find_written_range(call, copy, &status);
    close(copy);
    begin_data(call, file, &status, range.from, range.to);
    call->change.is_write = true;
    call->is_synchronous = mode & O_DSYNC || get_argument(call, call->row->flags) & (RWF_DSYNC | RWF_SYNC);
}

/* Also for an opening with O_TRUNC, which has no length in its row. */
static void begin_truncation(struct call *call)
{
    struct stat status;
    struct tc_warp_file *file = find_subject(call, &status);
    const off_t size = get_size(call, call->row->length);
    if (file)
        begin_data(call, file, &status, MIN(size, status.st_size), MAX(size, status.st_size));
}

static void begin_allocation(struct call *call)
{
    struct stat status;
    struct tc_warp_file *file = find_subject(call, &status);
    const uint64_t mode = get_argument(call, call->row->flags);
    const off_t from = get_size(call, call->row->offset), to = from + get_size(call, call->row->length);
    const bool zeroes = mode & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE);
    if (file && mode & (FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE))
        begin_data(call, file, &status, from, DISK_END);
    else if (file)
        begin_data(call, file, &status, zeroes ? from : status.st_size, to);
    call->change.is_write = zeroes;
}

/* Returns whether the call has changed the file. */
static bool complete_data(struct call *call)
{
    struct tc_warp_change *c = &call->change;
    struct stat status;
    if (!tc_warp_stat_path(call->disk, c->file->path, &status))
        return false;
    c->new_size = status.st_size;
    c->length = MIN(c->length, MAX(c->old_size, c->new_size) - c->offset);
    if (c->length <= 0 || (!c->is_write && c->new_size == c->old_size))
        return false;
    tc_warp_add_change(call->disk, c);
    if (c->file->image)
        tc_warp_update_image(call->disk, c->file, c->offset, c->offset + c->length);
    return true;
}

/* ---- syncs and mappings ---- */

/* transfer.c has answered the call. */
static void apply_sync(struct call *call, struct tc_warp_file *file, off_t from, off_t to)
{
    if (!file || !call->thread->is_answered)
        return;
    call->synced = file;
    if (!call->is_rehearsal)
        (call->thread->result == 0 ? tc_warp_sync_file : tc_warp_fail_sync)(call->disk, file, from, to);
}

static void begin_sync(struct call *call)
{
    struct stat status;
    apply_sync(call, find_subject(call, &status), 0, DISK_END);
}

/* A node has one disk. */
static void begin_disk_sync(struct call *call)
{
    const struct tc_warp_thread *t = call->thread;
    if (!call->row->fd || (t->is_answered && t->result == 0)) {
        call->synced = tc_warp_find_file(call->disk, "");
        for (struct tc_warp_disk *disk = tc_warp_disks[call->disk->node]; disk && !call->is_rehearsal;
             disk = disk->next)
            tc_warp_sync_disk(disk);
        return;
    }
    for (struct tc_warp_file *file = call->disk->files; file; file = file->next)
        apply_sync(call, file, 0, DISK_END);
}

/* A mapping that is writable only after mprotect gets its image at its first sync. */
static void begin_mapping_sync(struct call *call)
{
    const uint64_t first = get_argument(call, 1), last = first + (uint64_t)get_size(call, call->row->length);
    char line[PATH_MAX + 128];
    snprintf(line, sizeof line, "/proc/%d/maps", (int)call->thread->tid);
    FILE *maps = tc_warp_require(fopen(line, "re"));
    while (fgets(line, sizeof line, maps)) { /* "BEGIN-END rw-s OFFSET DEVICE INODE PATH" */
        char *rest;
        line[strcspn(line, "\n")] = '\0';
        const uint64_t begin = strtoull(line, &rest, 16), end = strtoull(rest + 1, &rest, 16);
        const char *path = strchr(rest, '/');
        if (end <= first || begin >= last || !path || rest[4] != 's' || strlen(path) < call->disk->root_length)
            continue;
        const uint64_t shift = strtoull(rest + 5, NULL, 16) - begin;
        struct tc_warp_file *file = tc_warp_find_file(call->disk, path + call->disk->root_length);
        if (file && !file->image && rest[2] == 'w')
            tc_warp_update_image(call->disk, file, 0, DISK_END);
        apply_sync(call, file, (off_t)(MAX(first, begin) + shift), (off_t)(MIN(last, end) + shift));
    }
    fclose(maps);
}

static void begin_mapping(struct call *call)
{
    struct stat status;
    const bool is_writable = get_argument(call, 3) & PROT_WRITE && !(get_argument(call, 4) & MAP_ANONYMOUS);
    struct tc_warp_file *file = is_writable ? find_subject(call, &status) : NULL;
    if (file && !file->image)
        tc_warp_update_image(call->disk, file, 0, DISK_END);
}

/* The call may have made anything durable. */
static void begin_untracked(struct call *call)
{
    if (call->is_rehearsal)
        return;
    tc_warp_note_untracked(
        call->disk,
        call->row->path ? "what was written before RENAME_EXCHANGE" : "what was written by or before io_submit", NULL);
    tc_warp.shared->has_blind_writes |= call->disk->node < TC_REPLICAS_MAX;
    tc_warp_clear_disk(call->disk);
}

/* ---- entries ---- */

/* LevelDB and its ports rely on a new log or table before they sync the directory, and no setting changes that. */
static bool is_leveldb_file(const struct call *call, const struct tc_warp_file *folder)
{
    char sign[PATH_MAX];
    struct stat status;
    snprintf(sign, sizeof sign, "%s/CURRENT", folder->path);
    return fnmatch("[0-9]*.@(log|ldb)", basename(call->path), FNM_EXTMATCH) == 0 &&
           tc_warp_stat_path(call->disk, sign, &status);
}

static void begin_creation(struct call *call)
{
    struct tc_warp_file *folder = find_folder(call, call->row->fd, call->row->path);
    const bool is_early = !tc_warp.shared->has_attack_begun || call->disk->active_ns <= call->disk->started_ns;
    struct stat status;
    if (folder && !tc_warp_stat_path(call->disk, call->path, &status))
        call->change = (struct tc_warp_change){.kind = CHANGE_CREATE,
                                               .folder = folder,
                                               .name = tc_warp_require(strdup(basename(call->path))),
                                               .is_implied = is_early || is_leveldb_file(call, folder)};
}

static void begin_opening(struct call *call)
{
    uint64_t flags = call->row->flags ? get_argument(call, call->row->flags) : O_CREAT | O_TRUNC;
    if (call->row->is_indirect && !tc_warp_peek(call->thread, flags, &flags, sizeof flags))
        return;
    if ((flags & O_TMPFILE) == O_TMPFILE)
        tc_warp_note_untracked(call->disk, "writes to files without a name", NULL);
    call->is_exclusive = flags & O_EXCL;
    if (flags & O_CREAT)
        begin_creation(call);
    if (flags & O_TRUNC && !call->change.folder)
        begin_truncation(call);
}

/* Describes the entry at call->path, if there is one. Sockets and FIFOs hold no data, and do not come back. */
static void describe_entry(const struct call *call, struct tc_warp_file *folder, enum tc_warp_change_kind kind,
                           struct tc_warp_change *change)
{
    struct tc_warp_file *file = folder ? tc_warp_find_file(call->disk, call->path) : NULL;
    struct stat status;
    if (!file || !tc_warp_stat_path(call->disk, call->path, &status))
        return;
    *change = (struct tc_warp_change){.kind = kind,
                                      .file = file,
                                      .folder = folder,
                                      .name = tc_warp_require(strdup(basename(call->path))),
                                      .length = DISK_END,
                                      .old_size = S_ISDIR(status.st_mode) ? 0 : status.st_size,
                                      .mode = status.st_mode,
                                      .user = status.st_uid,
                                      .group = status.st_gid};
    file->is_pinned |= !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode) && !S_ISLNK(status.st_mode);
    if (kind != CHANGE_REMOVE || file->is_pinned)
        return;
    tc_warp_compare_image(call->disk, file, 0, DISK_END);
    (void)tc_warp_save_old(call->disk, change);
}

static void begin_removal(struct call *call)
{
    describe_entry(call, find_folder(call, call->row->fd, call->row->path), CHANGE_REMOVE, &call->change);
}

static void begin_renaming(struct call *call)
{
    if (get_argument(call, call->row->flags) & RENAME_EXCHANGE) {
        begin_untracked(call);
        return;
    }
    describe_entry(call, find_folder(call, call->row->fd, call->row->path), CHANGE_RENAME, &call->change);
    call->change.new_folder = find_folder(call, call->row->new_fd, call->row->new_path);
    describe_entry(call, call->change.new_folder, CHANGE_REMOVE, &call->replaced);
    call->replaced.is_replaced = true;
}

/* Returns whether the call has changed the directory. */
static bool complete_entry(struct call *call)
{
    struct tc_warp_change *c = &call->change;
    struct stat status;
    if (c->kind == CHANGE_CREATE)
        c->file = tc_warp_find_file(call->disk, call->path);
    if (!c->file || (c->kind != CHANGE_CREATE && tc_warp_stat_path(call->disk, c->file->path, &status)))
        return false;
    if (c->kind == CHANGE_RENAME && !c->new_folder) {
        c->file->is_removed = true;
        return false;
    }
    if (call->replaced.file) {
        c->file->is_pinned |= call->replaced.file->is_pinned; /* else neither file would have the name */
        tc_warp_add_change(call->disk, &call->replaced);
    }
    if (c->kind == CHANGE_RENAME)
        tc_warp_move_file(call->disk, c->file, call->path);
    tc_warp_add_change(call->disk, c);
    return true;
}

/* ---- the table ---- */

#define IN_TABLE .is_in_table = true
#define INDIRECT .is_indirect = true
#define CREATING .traps = {O_CREAT, O_TRUNC, O_TMPFILE}

/* sync_file_range has no row, because it makes nothing durable. */
/* clang-format off */
static const struct tc_warp_file_call rows[] = {
    {"write",           begin_write,        .fd = 1, .length = 3, IN_TABLE},
    {"writev",          begin_write,        .fd = 1, IN_TABLE},
    {"pwrite64",        begin_write,        .fd = 1, .length = 3, .offset = 4, IN_TABLE},
    {"pwritev",         begin_write,        .fd = 1, .offset = 4, IN_TABLE},
    {"pwritev2",        begin_write,        .fd = 1, .offset = 4, .flags = 6, IN_TABLE},
    {"sendfile",        begin_write,        .fd = 1, .length = 4, IN_TABLE},
    {"splice",          begin_write,        .fd = 3, .offset = 4, .length = 5, INDIRECT, IN_TABLE},
    {"copy_file_range", begin_write,        .fd = 3, .offset = 4, .length = 5, INDIRECT, IN_TABLE},
    {"fallocate",       begin_allocation,   .fd = 1, .flags = 2, .offset = 3, .length = 4, IN_TABLE},
    {"ftruncate",       begin_truncation,   .fd = 1, .length = 2},
    {"truncate",        begin_truncation,   .path = 1, .length = 2},
    {"mmap",            begin_mapping,      .fd = 5, .flags = 4, .traps = {MAP_SHARED}},
    {"io_submit",       begin_untracked,    .fd = 0},
    {"fsync",           begin_sync,         .fd = 1, IN_TABLE},
    {"fdatasync",       begin_sync,         .fd = 1, IN_TABLE},
    {"msync",           begin_mapping_sync, .length = 2, IN_TABLE},
    {"syncfs",          begin_disk_sync,    .fd = 1, IN_TABLE},
    {"sync",            begin_disk_sync,    .fd = 0},
    {"creat",           begin_opening,      .path = 1},
    {"open",            begin_opening,      .path = 1, .flags = 2, CREATING},
    {"openat",          begin_opening,      .fd = 1, .path = 2, .flags = 3, CREATING},
    {"openat2",         begin_opening,      .fd = 1, .path = 2, .flags = 3, INDIRECT},
    {"mkdir",           begin_creation,     .path = 1},
    {"mkdirat",         begin_creation,     .fd = 1, .path = 2},
    {"link",            begin_creation,     .path = 2},
    {"linkat",          begin_creation,     .fd = 3, .path = 4},
    {"symlink",         begin_creation,     .path = 2},
    {"symlinkat",       begin_creation,     .fd = 2, .path = 3},
    {"unlink",          begin_removal,      .path = 1},
    {"unlinkat",        begin_removal,      .fd = 1, .path = 2},
    {"rmdir",           begin_removal,      .path = 1},
    {"rename",          begin_renaming,     .path = 1, .new_path = 2},
    {"renameat",        begin_renaming,     .fd = 1, .path = 2, .new_fd = 3, .new_path = 4},
    {"renameat2",       begin_renaming,     .fd = 1, .path = 2, .new_fd = 3, .new_path = 4, .flags = 5},
};
/* clang-format on */

const struct tc_warp_file_call *tc_warp_find_file_call(long number)
{
    static const struct tc_warp_file_call *by_number[NUMBERS_MAX];
    static bool is_filled;
    if (!tc_warp.shared->tracks_disks || number < 0 || number >= NUMBERS_MAX)
        return NULL;
    for (size_t i = 0; !is_filled && i < COUNT(rows); i++) {
        const int own = seccomp_syscall_resolve_name(rows[i].name);
        if (own >= 0 && own < NUMBERS_MAX)
            by_number[own] = &rows[i];
    }
    is_filled = true;
    return by_number[number];
}

struct tc_warp_range tc_warp_find_filled_range(const struct tc_warp_thread *t, int copy, const struct stat *file)
{
    struct call call = {.thread = t};
    for (size_t i = 0; !call.row && i < COUNT(rows); i++)
        if (strcmp(rows[i].name, t->call->name) == 0)
            call.row = &rows[i];
    if (!call.row) /* it takes only sockets */
        return (struct tc_warp_range){0};
    if (call.row->begin == begin_write)
        return find_written_range(&call, copy, file);
    assert(call.row->begin == begin_allocation);
    const bool frees = get_argument(&call, call.row->flags) & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_COLLAPSE_RANGE);
    const off_t from = get_size(&call, call.row->offset);
    return (struct tc_warp_range){from, frees ? from : from + get_size(&call, call.row->length)};
}

static int add_rules(scmp_filter_ctx filter, const struct tc_warp_file_call *row)
{
    const int number = seccomp_syscall_resolve_name(row->name);
    if (number < 0 || row->is_in_table)
        return 0;
    int result = row->traps[0] ? 0 : seccomp_rule_add(filter, SCMP_ACT_TRACE(0), number, 0);
    for (size_t i = 0; result == 0 && i < COUNT(row->traps) && row->traps[i]; i++) {
        const struct scmp_arg_cmp has_bits = {row->flags - 1U, SCMP_CMP_MASKED_EQ, row->traps[i], row->traps[i]};
        result = seccomp_rule_add_array(filter, SCMP_ACT_TRACE(0), number, 1, &has_bits);
    }
    return result;
}

void tc_warp_trap_file_calls(void)
{
    scmp_filter_ctx filter = tc_warp_make_filter();
    int result = filter ? 0 : -ENOMEM;
    for (size_t i = 0; result == 0 && i < COUNT(rows); i++)
        result = add_rules(filter, &rows[i]);
    if (result == 0)
        result = seccomp_load(filter);
    seccomp_release(filter);
    if (result)
        tc_warp_fail(TC_EPERMISSION, "a loss of power needs a seccomp filter: %s", strerror(-result));
}

/* ---- around a call ---- */

static struct call current; /* without a `disk`: there is none */

/* False: the thread's call is not tracked. */
static bool begin_call(const struct tc_warp_thread *t, bool is_rehearsal)
{
    struct tc_warp_disk *disk = tc_warp_find_disk(t);
    if (!t->file_call || !disk || disk->root_fd < 0 ||
        (t->is_answered && !(t->call && t->call->handle == tc_warp_on_sync)))
        return false;
    current = (struct call){.row = t->file_call, .thread = t, .disk = disk, .is_rehearsal = is_rehearsal};
    current.row->begin(&current);
    return true;
}

/* `is_kept`: the journal has taken the memory of its changes. */
static void release_call(bool is_kept)
{
    if (!is_kept) {
        free(current.change.name);
        free(current.change.old);
        free(current.replaced.name);
        free(current.replaced.old);
    }
    tc_warp_free_unused_files(current.disk);
    current.disk = NULL;
}

static enum tc_disk_call classify_call(const struct call *call)
{
    static const enum tc_disk_call of_entries[] = {
        [CHANGE_CREATE] = TC_DISK_CREATE, [CHANGE_REMOVE] = TC_DISK_REMOVE, [CHANGE_RENAME] = TC_DISK_RENAME};
    const struct tc_warp_change *c = &call->change;
    if (c->folder)
        return of_entries[c->kind];
    if (c->file)
        return c->is_write ? TC_DISK_WRITE : TC_DISK_TRUNCATE;
    return call->synced ? TC_DISK_SYNC : TC_DISK_NO_CALL;
}

bool tc_warp_describe_file_call(const struct tc_warp_thread *t, struct tc_warp_point *point)
{
    if (!begin_call(t, true))
        return false;
    const struct tc_warp_change *c = &current.change;
    const struct tc_warp_file *file = c->file ? c->file : current.synced;
    const char *path = !c->folder && file ? file->path : current.path;
    point->call = classify_call(&current);
    point->offset = c->folder ? 0 : (uint64_t)c->offset;
    point->bytes = c->folder ? 0 : (uint64_t)c->length;
    point->is_exclusive = point->call == TC_DISK_CREATE && current.is_exclusive;
    snprintf(point->path, sizeof point->path, "%s", *path ? path : "/");
    release_call(false);
    return point->call != TC_DISK_NO_CALL;
}

void tc_warp_begin_file_call(struct tc_warp_thread *t)
{
    (void)begin_call(t, false);
    t->file_call = NULL;
}

enum tc_warp_call_outcome tc_warp_end_file_call(bool defers_sync)
{
    const struct tc_warp_change *c = &current.change;
    if (!current.disk)
        return CALL_FAILED;
    if (c->file && !c->folder && current.row->path) /* an overlay may have copied the file to a new inode */
        (void)tc_warp_find_file(current.disk, c->file->path);
    const bool has_changed = c->folder ? complete_entry(&current) : c->file && complete_data(&current);
    const bool needs_sync = has_changed && current.is_synchronous, has_synced = current.synced != NULL;
    if (needs_sync && !defers_sync)
        tc_warp_sync_file(current.disk, c->file, c->offset, c->offset + c->length);
    release_call(has_changed);
    if (needs_sync && defers_sync)
        return CALL_OWES_SYNC;
    return has_changed || has_synced ? CALL_DONE : CALL_FAILED;
}
