/* The files of the replicas' logs. A log is a name, or a pattern with *. Its files may appear late, and be rotated,
 * truncated or written anew. inotify tells of changes at once; the periodic chores find those that it misses. */
#include "injectors/process/writer.h"
#include "proxy/base/order.h"
#include "proxy/base/pattern.h"
#include "proxy/base/words.h"
#include "source.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#define READS_MAX  16 /* reads of one file in one turn */
#define READ_BYTES ((size_t)64 << 10)
#define HEAD_BYTES 4096  /* at the start of a file, and */
#define TAIL_BYTES 256   /* before the place of reading: if they change, the file was written anew */
#define OPEN_MAX   8     /* files of one replica that are open; the one that has been quiet longest is closed */
#define CLOSED_MAX 65536 /* files of one log that are remembered */

struct file {
    struct tc_live_stream stream;
    struct file *next; /* a later one */
    dev_t device;
    ino_t inode;
    uint8_t head[HEAD_BYTES], tail[TAIL_BYTES];
    uint64_t changed_ns; /* when inotify last reported it */
    bool is_named;       /* the last search found it */
    bool is_changed;     /* inotify reported it since it was read */
    bool is_closed;      /* by its writer, as the last thing that inotify reported */
};

/* A file from before the run, or one that was read. It is opened again if its size changes. */
struct closed {
    dev_t device;
    ino_t inode;
    off_t size;
};

struct tc_live_files {
    struct file *first;
    struct closed *closed;
    size_t closed_count;
    int folder_watch;  /* of inotify; -1: none yet */
    bool has_searched; /* files that are found from now on are of this run */
    bool has_new_name; /* inotify reported one since the last search */
};

static bool has_same_pattern(const struct tc_live_source *a, const struct tc_live_source *b)
{
    return a == b || (a->path && b->path && tc_is_pattern(a->path) && strcmp(a->path, b->path) == 0);
}

/* ---- one file ---- */

static void skip_to(struct file *file, uint64_t offset)
{
    struct tc_live_source *source = &file->stream.source;
    const size_t tail = tc_min(offset, TAIL_BYTES);
    source->offset = offset;
    (void)!pread(source->fd, file->head, tc_min(offset, HEAD_BYTES), 0);
    (void)!pread(source->fd, file->tail, tail, (off_t)(offset - tail));
}

static void begin_anew(struct file *file)
{
    struct tc_live_stream *stream = &file->stream;
    stream->source.offset = stream->source.line_len = stream->told_len = 0;
    stream->source.skipping = false;
    stream->is_rereading = stream->is_rewritten = stream->may_skip = true;
}

/* Reads once; false: there is no more for now. A file that has become shorter but begins as before may be on its way to
 * the same contents and more, so it gets time. */
static bool read_piece(struct file *file)
{
    static uint8_t bytes[TAIL_BYTES + READ_BYTES]; /* static: only one thread reads logs */
    struct tc_live_source *source = &file->stream.source;
    const size_t head = tc_min(source->offset, HEAD_BYTES), tail = tc_min(source->offset, TAIL_BYTES);
    ssize_t got = pread(source->fd, bytes, head, 0);
    const bool has_other_head = got > 0 && memcmp(bytes, file->head, (size_t)got) != 0;
    got = pread(source->fd, bytes, tail + READ_BYTES, (off_t)(source->offset - tail));
    if (got < 0) {
        file->stream.owner->log.trouble = errno;
        return false;
    }
    const bool is_settled = tc_live_stream_is_quiet(&file->stream) &&
                            (file->is_closed || tc_live_time_ns(source->live) - file->changed_ns >= TC_LIVE_QUIET_NS);
    const bool is_shorter = (size_t)got < tail;
    if (has_other_head || (is_shorter ? is_settled : memcmp(bytes, file->tail, tail) != 0)) {
        begin_anew(file);
        return true;
    }
    if ((size_t)got <= tail)
        return false;
    const struct tc_slice piece = {bytes + tail, (size_t)got - tail};
    const size_t kept = tc_min((uint64_t)got, TAIL_BYTES);
    memcpy(file->head + head, piece.data, tc_min(piece.len, HEAD_BYTES - head));
    memcpy(file->tail, bytes + (size_t)got - kept, kept);
    tc_live_stream_feed(&file->stream, piece);
    return piece.len == READ_BYTES;
}

/* False: it has more than one turn reads. */
static bool read_file(struct file *file)
{
    int reads = 0;
    file->is_changed = false;
    if (!file->stream.source.is_file) {
        tc_live_stream_drain(&file->stream);
        return true;
    }
    while (reads < READS_MAX && !file->stream.source.live->status && read_piece(file))
        reads++;
    tc_live_stream_pause(&file->stream);
    return reads < READS_MAX;
}

/* ---- opening and closing ---- */

static struct closed *find_closed(const struct tc_live_files *files, dev_t device, ino_t inode)
{
    for (size_t i = 0; i < files->closed_count; i++)
        if (files->closed[i].device == device && files->closed[i].inode == inode)
            return &files->closed[i];
    return NULL;
}

/* 0, or an errno. */
static int add_closed(struct tc_live_files *files, struct closed closed)
{
    struct closed *place = find_closed(files, closed.device, closed.inode);
    if (!place && files->closed_count == CLOSED_MAX)
        return EMFILE;
    if (!place && !files->closed)
        files->closed = calloc(CLOSED_MAX, sizeof *files->closed); /* most pages are never touched */
    if (!files->closed)
        return ENOMEM;
    *(place ? place : &files->closed[files->closed_count++]) = closed;
    return 0;
}

static void free_file(struct tc_live_files *files, struct file *file)
{
    struct file **at = &files->first;
    while (*at != file)
        at = &(*at)->next;
    *at = file->next;
    if (file->stream.source.watch_number >= 0)
        inotify_rm_watch(file->stream.source.live->inotify_fd, file->stream.source.watch_number);
    tc_live_stream_free(&file->stream);
    free(file);
}

static bool is_removed(const struct file *file)
{
    struct stat info;
    return fstat(file->stream.source.fd, &info) == 0 && info.st_nlink == 0;
}

static void close_file(struct tc_live_files *files, struct file *file)
{
    tc_live_stream_flush(&file->stream, file->is_closed || is_removed(file));
    if (file->is_named)
        (void)add_closed(files, (struct closed){file->device, file->inode, (off_t)file->stream.source.offset});
    free_file(files, file);
}

/* Reads the replica's files to their end before its next one is opened, and closes those that it replaces. False: one
 * has more. */
static bool make_way(struct tc_live_files *files, const struct tc_live_source *owner, bool *is_replaced, bool *is_dump)
{
    struct file *quietest = NULL, *next;
    size_t count = 0;
    for (struct file *file = files->first; file; file = next) {
        next = file->next;
        if (file->stream.owner != owner)
            continue;
        if (!read_file(file))
            return false;
        if (is_removed(file)) {
            *is_replaced = true;
            *is_dump |= file->stream.is_dump;
            close_file(files, file);
            continue;
        }
        count++;
        quietest = !quietest || file->stream.read_ns < quietest->stream.read_ns ? file : quietest;
    }
    if (count >= OPEN_MAX)
        close_file(files, quietest);
    return true;
}

/* Marks both logs if another replica's log has the same file. */
static void compare_file(const struct file *file)
{
    struct tc_live_source *owner = file->stream.owner;
    for (struct tc_live_source *log = owner->live->sources; log && owner->node < TC_REPLICAS_MAX; log = log->next) {
        const struct tc_live_files *files = tc_live_stream_of(log)->files;
        for (const struct file *other = files ? files->first : NULL; other; other = other->next)
            if (other->stream.owner != owner && other->stream.source.node < TC_REPLICAS_MAX &&
                other->device == file->device && other->inode == file->inode)
                owner->log.is_shared = other->stream.owner->log.is_shared = true;
    }
}

/* NULL with errno. */
static struct file *open_file(struct tc_live_source *owner, const char *path, bool is_fifo)
{
    char link[40];
    struct stat info;
    /* A FIFO that is also opened for writing does not reach its end when its writers close it. */
    const int fd = open(path, (is_fifo ? O_RDWR : O_RDONLY) | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct file *file = fd >= 0 && fstat(fd, &info) == 0 ? calloc(1, sizeof *file) : NULL;
    if (!file) {
        tc_files_close(fd);
        return NULL;
    }
    struct tc_live_source *source = &file->stream.source;
    tc_live_stream_init(&file->stream, owner->live, owner->node, owner);
    source->path = owner->path;
    source->fd = fd;
    source->is_file = !is_fifo;
    file->device = info.st_dev;
    file->inode = info.st_ino;
    file->is_named = true;
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (is_fifo)
        tc_live_stream_watch(&file->stream);
    else
        source->watch_number = inotify_add_watch(owner->live->inotify_fd, link, IN_MODIFY | IN_CLOSE_WRITE);
    return file;
}

/* Begins to follow a file from `offset` on. */
static void add_file(struct tc_live_files *files, struct tc_live_source *owner, const char *path,
                     const struct stat *info, off_t offset)
{
    bool is_replaced = false, is_dump = false;
    if (!make_way(files, owner, &is_replaced, &is_dump))
        return;
    struct file *file = open_file(owner, path, S_ISFIFO(info->st_mode)), **end = &files->first;
    owner->log.trouble = file ? 0 : errno;
    if (!file)
        return;
    while (*end)
        end = &(*end)->next;
    *end = file;
    compare_file(file);
    if (!file->stream.source.is_file)
        return;
    skip_to(file, (uint64_t)offset);
    file->stream.is_rewritten = file->stream.may_skip = is_replaced;
    file->stream.is_dump = is_dump;
    file->stream.is_rereading = offset == 0 && owner->log.executions > 0; /* it may be a copy of an earlier file */
    if (files->has_searched)
        (void)read_file(file);
    else
        tc_live_log_peek(&file->stream.source, (uint64_t)offset);
}

/* ---- searching ---- */

/* The log to which a file belongs that matches the pattern of `log`. If several have that pattern, it is that of the
 * replica that writes the file; NULL: not known yet. */
static struct tc_live_source *find_owner(struct tc_live_source *log, const char *path)
{
    const struct tc_live_config *config = &log->live->config;
    struct tc_live_source *logs[TC_NODES_MAX] = {NULL};
    pid_t pids[TC_NODES_MAX] = {0};
    size_t count = 0;
    for (struct tc_live_source *other = log->live->sources; other && count < TC_NODES_MAX; other = other->next)
        if (has_same_pattern(log, other))
            logs[count++] = other;
    if (count == 1)
        return log;
    for (size_t i = 0; i < count; i++)
        pids[i] = config->supervisor     ? tc_supervisor_pid(config->supervisor, logs[i]->node)
                  : config->running.open ? config->running.get_pid(logs[i]->node)
                                         : 0;
    const char *slash = memrchr(log->path, '/', strcspn(log->path, "*")); /* the path begins alike */
    const size_t fixed = slash ? (size_t)(slash - log->path) : 0;
    const int found = tc_process_find_writer(pids, count, strlen(path) > fixed ? path + fixed : path);
    return found < 0 ? NULL : logs[found];
}

static void check_name(struct tc_live_stream *log, const char *path)
{
    struct tc_live_files *files = log->files;
    const bool is_pattern = tc_is_pattern(log->source.path);
    struct stat info;
    if (stat(path, &info)) {
        if (!is_pattern && !files->first)
            log->source.log.trouble = errno;
        return;
    }
    for (struct file *file = files->first; file; file = file->next)
        if (file->device == info.st_dev && file->inode == info.st_ino) {
            file->is_named = true;
            return;
        }
    if (!is_pattern) {
        add_file(files, &log->source, path, &info, files->has_searched ? 0 : info.st_size);
        return;
    }
    const struct closed *closed = find_closed(files, info.st_dev, info.st_ino);
    if (!S_ISREG(info.st_mode) || (closed && closed->size == info.st_size))
        return;
    if (!files->has_searched) {
        log->source.log.trouble = add_closed(files, (struct closed){info.st_dev, info.st_ino, info.st_size});
        return;
    }
    struct tc_live_source *owner = find_owner(&log->source, path);
    if (owner)
        add_file(files, owner, path, &info, closed && closed->size < info.st_size ? closed->size : 0);
}

/* Files that appear together are read in the order in which they were written. */
static int compare_ages(const void *a, const void *b)
{
    const char *first = *(char *const *)a, *second = *(char *const *)b;
    struct stat x = {0}, y = {0};
    (void)stat(first, &x);
    (void)stat(second, &y);
    if (x.st_mtim.tv_sec != y.st_mtim.tv_sec)
        return x.st_mtim.tv_sec < y.st_mtim.tv_sec ? -1 : 1;
    if (x.st_mtim.tv_nsec != y.st_mtim.tv_nsec)
        return x.st_mtim.tv_nsec < y.st_mtim.tv_nsec ? -1 : 1;
    return strverscmp(first, second);
}

static bool is_known(const struct tc_live_files *files, const char *path)
{
    struct stat info;
    if (files->closed_count == 0 || stat(path, &info))
        return false;
    const struct closed *closed = find_closed(files, info.st_dev, info.st_ino);
    return closed && closed->size == info.st_size;
}

static void check_matches(struct tc_live_stream *log)
{
    char escaped[PATH_MAX];
    glob_t matches = {0};
    size_t count = 0;
    if (tc_pattern_escape(log->source.path, escaped, sizeof escaped))
        (void)glob(escaped, GLOB_NOSORT, NULL, &matches);
    char **names = calloc(matches.gl_pathc + 1, sizeof *names);
    for (size_t i = 0; names && i < matches.gl_pathc; i++)
        if (!is_known(log->files, matches.gl_pathv[i]))
            names[count++] = matches.gl_pathv[i];
    if (count > 1)
        qsort(names, count, sizeof *names, compare_ages);
    for (size_t i = 0; i < count; i++)
        check_name(log, names[i]);
    free(names);
    globfree(&matches);
}

static void search_files(struct tc_live_stream *log)
{
    struct tc_live_files *files = log->files;
    const char *path = log->source.path;
    char folder[PATH_MAX];
    (void)snprintf(folder, sizeof folder, "%.*s.", tc_folder_len(path), path);
    if (files->folder_watch < 0)
        files->folder_watch = inotify_add_watch(log->source.live->inotify_fd, folder, IN_CREATE | IN_MOVED_TO);
    files->has_new_name = false;
    for (struct file *file = files->first; file; file = file->next)
        file->is_named = false;
    if (tc_is_pattern(path))
        check_matches(log);
    else
        check_name(log, path);
    files->has_searched = true;
}

/* ---- the log ---- */

int tc_live_files_open(struct tc_live_stream *log)
{
    for (struct tc_live_source *other = log->source.live->sources; other; other = other->next)
        if (tc_live_stream_of(other)->files && has_same_pattern(&log->source, other))
            return 0;
    log->files = calloc(1, sizeof *log->files);
    if (!log->files)
        return TC_EMEMORY;
    log->files->folder_watch = -1;
    search_files(log);
    return 0;
}

static bool has_successor(const struct file *file)
{
    const struct file *later = file->next;
    while (later && later->stream.owner != file->stream.owner)
        later = later->next;
    return later != NULL;
}

void tc_live_files_poll(struct tc_live_stream *log)
{
    struct file *next;
    if (!log->files)
        return;
    search_files(log);
    for (struct file *file = log->files->first; file; file = next) {
        next = file->next;
        if (!read_file(file) || !tc_live_stream_is_quiet(&file->stream))
            continue;
        if (!file->is_named && has_successor(file)) /* a writer may keep to a rotated file for a moment */
            close_file(log->files, file);
        else
            tc_live_stream_flush(&file->stream, file->is_closed);
    }
}

/* A watch number of -1 stands for all: inotify's queue has overflowed. Two logs may share a watch. */
static void mark_event(const struct tc_live *live, const struct inotify_event *event)
{
    for (struct tc_live_source *log = live->sources; log; log = log->next) {
        struct tc_live_files *files = tc_live_stream_of(log)->files;
        if (!files)
            continue;
        files->has_new_name |= event->wd < 0 || event->wd == files->folder_watch;
        for (struct file *file = files->first; file; file = file->next) {
            if (event->wd >= 0 && event->wd != file->stream.source.watch_number)
                continue;
            file->is_changed = true;
            file->changed_ns = tc_live_time_ns(live);
            file->is_closed = (event->mask & IN_CLOSE_WRITE) != 0;
        }
    }
}

/* `is_settled`: no event has come since the files were read, so one that was closed is complete. */
static void read_marked(const struct tc_live *live, bool is_settled)
{
    for (struct tc_live_source *log = live->sources; log; log = log->next) {
        struct tc_live_files *files = tc_live_stream_of(log)->files;
        if (files && files->has_new_name)
            search_files(tc_live_stream_of(log));
        for (struct file *file = files ? files->first : NULL; file; file = file->next) {
            if (file->is_changed)
                file->is_changed = !read_file(file);
            else if (is_settled && file->is_closed && file->stream.is_rewritten)
                tc_live_stream_flush(&file->stream, true);
        }
    }
}

void tc_live_files_notice(void *self, uint32_t events)
{
    const struct tc_live *live = self;
    char bytes[4096];
    struct inotify_event event;
    for (int i = 0; i < READS_MAX; i++) {
        const ssize_t got = read(live->inotify_fd, bytes, sizeof bytes);
        for (ssize_t at = 0; at + (ssize_t)sizeof event <= got; at += (ssize_t)(sizeof event + event.len)) {
            memcpy(&event, bytes + at, sizeof event);
            mark_event(live, &event);
        }
        read_marked(live, got <= 0);
        if (got <= 0)
            return;
    }
}

void tc_live_files_free(struct tc_live_stream *log)
{
    if (!log->files)
        return;
    while (log->files->first)
        free_file(log->files, log->files->first);
    free(log->files->closed);
    free(log->files);
}
