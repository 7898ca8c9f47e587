#include "runs.h"

#include "reports/json_lines.h"
#include "reports/page/html_links.h"
#include "reports/result_read.h"
#include "scan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LIST       ".index.jsonl"
#define FORMAT     1 /* of the entries; a list of another format is made again */
#define LOCK_TRIES 200
#define LOCK_NS    50000000L /* between two tries */

/* The list as it was found. */
struct known {
    json_t *entries; /* by path */
    size_t lines;    /* of entries, also of those that a later line replaces */
    bool usable;     /* further lines can be appended */
};

/* ---- the lock ---- */

/* True if the file is locked, or if its file system has no locks. */
static bool lock_file(int fd)
{
    const struct timespec pause = {.tv_nsec = LOCK_NS};
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 || (errno != EWOULDBLOCK && errno != EINTR))
            return true;
        nanosleep(&pause, NULL);
    }
    return false;
}

static int open_list(const char *path, struct tc_error *err)
{
    struct stat file;
    for (;;) {
        const int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
        if (fd < 0)
            return tc_error_set(err, TC_EIO, "%s: %s", path, strerror(errno));
        if (!lock_file(fd)) {
            close(fd);
            return tc_error_set(err, TC_ELIMIT, "%s: another process keeps it locked; the next run will be in time",
                                path);
        }
        if (fstat(fd, &file) != 0 || file.st_nlink > 0)
            return fd;
        close(fd); /* it was deleted in the meantime */
    }
}

/* ---- reading ---- */

static void read_known(const char *path, struct known *known)
{
    struct tc_json_lines lines;
    struct tc_error err = {0};
    json_t *entry;
    int status;
    known->entries = json_object();
    if (tc_json_lines_open(&lines, path, &err) < 0)
        return;
    known->usable = tc_json_lines_next(&lines, &entry, &err) == 1 && tc_json_integer(entry, "index") == FORMAT;
    json_decref(entry);
    while (known->usable && (status = tc_json_lines_next(&lines, &entry, &err)) != 0) {
        known->lines++;
        if (status == 1)
            json_object_set_new(known->entries, tc_json_string(entry, "path"), entry);
        else if (status != TC_EMALFORMED) /* a damaged line costs only its own entry */
            known->usable = false;
    }
    tc_json_lines_close(&lines);
}

/* The file that shows a result; a sweep has only a plot. The last one stands for a page that is not there, perhaps only
 * not at this moment. */
static const char *choose_page(const char *dir)
{
    static const char *const pages[] = {"report.html", "plots/cost.svg"};
    char path[1300];
    for (size_t i = 0; i < sizeof pages / sizeof *pages; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, pages[i]);
        if (access(path, F_OK) == 0)
            return pages[i];
    }
    return "result.json";
}

static uint64_t changed_ns(const struct stat *file)
{
    return (uint64_t)file->st_mtim.tv_sec * 1000000000u + (uint64_t)file->st_mtim.tv_nsec;
}

static json_t *make_entry(const char *dir, const struct tc_index_found *found, const struct stat *file)
{
    struct tc_error err = {0};
    json_t *result = tc_result_read(dir, &err), *entry;
    if (result) {
        entry = tc_index_entry(result);
    } else {
        entry = json_pack("{ss ss si}", "kind", "run", "verdict", "error", "exit", 70);
        tc_json_set(entry, "text", tc_json_text(err.text));
    }
    if (!*tc_json_string(entry, "name"))
        tc_json_set(entry, "name", json_sprintf("%.*s", (int)strcspn(found->path, "/"), found->path));
    tc_json_set(entry, "path", tc_json_text(found->path));
    tc_json_set(entry, "page", tc_json_text(choose_page(dir)));
    TC_AUTO(tc_buf) gate = {0};
    if (tc_html_read_gate(dir, &gate))
        tc_json_set(entry, "gate", tc_json_text(tc_buf_get(&gate)));
    tc_json_set(entry, "time", tc_json_text(found->time));
    tc_json_set(entry, "bytes", tc_json_count((uint64_t)file->st_size));
    tc_json_set(entry, "changed_ns", tc_json_count(changed_ns(file)));
    json_decref(result);
    return entry;
}

static void add_line(struct tc_buf *text, const json_t *entry)
{
    char *line = json_dumps(entry, JSON_COMPACT | JSON_PRESERVE_ORDER);
    text->failed |= !line;
    tc_buf_add(text, line ? line : "");
    tc_buf_add(text, "\n");
    free(line);
}

static bool is_up_to_date(const json_t *entry, const struct stat *file)
{
    return (uint64_t)tc_json_integer(entry, "bytes") == (uint64_t)file->st_size &&
           (uint64_t)tc_json_integer(entry, "changed_ns") == changed_ns(file) &&
           !tc_json_is(entry, "page", "result.json");
}

/* Adds the run to `runs`, and to `fresh` if it is new or has changed. */
static void add_run(const char *out_dir, const struct tc_index_found *found, const struct known *known,
                    struct tc_index_runs *runs, struct tc_buf *fresh)
{
    char dir[1200], path[1300];
    struct stat file;
    snprintf(dir, sizeof dir, "%s/%s", out_dir, found->path);
    snprintf(path, sizeof path, "%s/result.json", dir);
    if (stat(path, &file) != 0)
        return;
    json_t *entry = json_object_get(known->entries, found->path);
    if (entry && is_up_to_date(entry, &file)) {
        json_array_append(runs->list, entry);
        return;
    }
    entry = make_entry(dir, found, &file);
    add_line(fresh, entry);
    json_array_append_new(runs->list, entry);
}

/* ---- writing ---- */

/* Appends the fresh lines. If the list has lines that do not count any more, it is written anew; if that fails half
 * way, the next run notices. */
static int write_list(int fd, const char *path, const struct known *known, const struct tc_index_runs *runs,
                      const struct tc_buf *fresh, size_t fresh_count, struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    const bool append = known->usable && known->lines + fresh_count == json_array_size(runs->list);
    if (append) {
        tc_buf_bytes(&text, tc_buf_get(fresh), fresh->len);
    } else {
        tc_buf_format(&text, "{\"index\":%d,\"about\":\"what index.html shows of each run; can be deleted\"}\n",
                      FORMAT);
        TC_JSON_EACH (entry, runs->list)
            add_line(&text, entry);
    }
    int status = text.failed ? tc_error_set(err, TC_EMEMORY, "%s: no memory for it", path) : 0;
    errno = 0;
    if (status == 0 && ((!append && ftruncate(fd, 0) != 0) || lseek(fd, 0, SEEK_END) < 0 ||
                        write(fd, tc_buf_get(&text), text.len) != (ssize_t)text.len))
        status = tc_error_set(err, TC_EIO, "%s: cannot be written: %s", path, strerror(errno ? errno : ENOSPC));
    return status;
}

int tc_index_runs_read(const char *out_dir, struct tc_index_runs *runs, struct tc_error *err)
{
    char path[640];
    struct tc_index_scan scan = {0};
    struct known known = {0};
    TC_AUTO(tc_buf) fresh = {0};
    size_t fresh_count = 0;
    snprintf(path, sizeof path, "%s/" LIST, out_dir);
    *runs = (struct tc_index_runs){.list = json_array(), ._lock = open_list(path, err)};
    if (runs->_lock < 0)
        return err->code;
    read_known(path, &known);
    int status = tc_index_scan(out_dir, TC_INDEX_SCAN_MAX, &scan, err);
    for (size_t i = 0; status == 0 && i < scan.count; i++) {
        const size_t before = fresh.len;
        if (json_array_size(runs->list) < TC_INDEX_RUNS_MAX)
            add_run(out_dir, &scan.found[i], &known, runs, &fresh);
        else
            runs->left_out++;
        fresh_count += fresh.len > before;
    }
    if (status == 0)
        status = write_list(runs->_lock, path, &known, runs, &fresh, fresh_count, err);
    tc_index_scan_free(&scan);
    json_decref(known.entries);
    return status;
}

void tc_index_runs_free(struct tc_index_runs *runs)
{
    json_decref(runs->list);
    tc_files_close(runs->_lock);
    *runs = (struct tc_index_runs){._lock = -1};
}
