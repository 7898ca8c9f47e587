#include "out.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

int tc_out_open(struct tc_out *out, const char *path, struct tc_error *err)
{
    *out = (struct tc_out){.fd = -1};
    snprintf(out->path, sizeof out->path, "%s", path);
    out->_buffer = malloc(TC_OUT_BUFFER);
    if (!out->_buffer)
        return tc_error_set(err, TC_EMEMORY, "%s: no memory for its buffer", path);
    out->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (out->fd >= 0)
        return 0;
    free(out->_buffer);
    out->_buffer = NULL;
    return tc_error_set(err, TC_EIO, "%s: cannot be written: %s", path, strerror(errno));
}

static bool is_full(int reason)
{
    return reason == ENOSPC || reason == EDQUOT;
}

/* Deletes a less important file of the run directory. */
static bool make_room_for(struct tc_out *out)
{
    char dir[sizeof out->path];
    const char *name = strrchr(out->path, '/') + 1;
    snprintf(dir, sizeof dir, "%.*s", (int)(name - out->path - 1), out->path);
    const unsigned had = tc_out_spares(dir);
    const bool made = tc_out_make_room(dir, name);
    out->given_up |= had & ~tc_out_spares(dir);
    return made;
}

/* A file that was deleted to make room is not written any more: it would use the space again without being visible. */
static void write_out(struct tc_out *out, const char *bytes, size_t len)
{
    struct stat file;
    if (out->error == 0 && fstat(out->fd, &file) == 0 && file.st_nlink == 0)
        out->error = ENOENT;
    if (out->error != 0)
        return;
    do
        out->error = tc_files_write_all(out->fd, &bytes, &len);
    while (is_full(out->error) && make_room_for(out));
}

void tc_out_flush(struct tc_out *out)
{
    if (out->_used > 0)
        write_out(out, out->_buffer, out->_used);
    out->_used = 0;
}

void tc_out_write(struct tc_out *out, const char *bytes, size_t len)
{
    if (!out->_buffer || out->error != 0 || out->written + len > TC_OUT_BYTES_MAX) {
        out->lost++;
        return;
    }
    out->written += len;
    if (out->_used + len > TC_OUT_BUFFER)
        tc_out_flush(out);
    if (len > TC_OUT_BUFFER) {
        write_out(out, bytes, len);
    } else if (out->error == 0) {
        memcpy(out->_buffer + out->_used, bytes, len);
        out->_used += len;
    }
}

int tc_out_close(struct tc_out *out, struct tc_error *err)
{
    if (!out->_buffer)
        return 0;
    tc_out_flush(out);
    if (close(out->fd) != 0 && out->error == 0)
        out->error = errno;
    out->fd = -1;
    free(out->_buffer);
    out->_buffer = NULL;
    if (out->error == 0)
        return 0;
    if (out->lost == 0)
        return tc_error_set(err, TC_EIO, "%s: %s; its end is missing", out->path, strerror(out->error));
    return tc_error_set(err, TC_EIO, "%s: %s; its end and %llu later entries are missing", out->path,
                        strerror(out->error), (unsigned long long)out->lost);
}

/* ---- a full disk ---- */

/* The files that are deleted to make room, the least important first. All others are more important. */
static const char *const spares[] = {
    "trace.pcap", "observations.jsonl", "messages.tsv", "metrics.tsv", "windows.csv", "plots/", "logs/"};
#define SPARES (sizeof spares / sizeof *spares)

static bool is_folder(const char *spare)
{
    return spare[strlen(spare) - 1] == '/';
}

static size_t find_worth(const char *name)
{
    for (size_t i = 0; i < SPARES; i++)
        if (strncmp(name, spares[i], strlen(spares[i])) == 0)
            return i;
    return SPARES;
}

bool tc_out_make_room(const char *dir, const char *name)
{
    for (size_t i = 0; i < find_worth(name); i++)
        if (tc_files_free(dir, spares[i]))
            return true;
    return false;
}

bool tc_out_has_room(const char *dir, const char *name, uint64_t bytes)
{
    struct statvfs disk;
    do
        /* also if the free space is not known: the write itself reports an error */
        if (statvfs(dir, &disk) < 0 || disk.f_blocks == 0 || (uint64_t)disk.f_bavail * disk.f_frsize >= bytes)
            return true;
    while (tc_out_make_room(dir, name));
    return false;
}

static bool has_files(const char *folder)
{
    bool found = false;
    TC_AUTO_DIR files = opendir(folder);
    for (struct dirent *entry; files && !found && (entry = readdir(files));)
        found = entry->d_name[0] != '.';
    return found;
}

unsigned tc_out_spares(const char *dir)
{
    char path[640];
    unsigned set = 0;
    for (size_t i = 0; i < SPARES; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, spares[i]);
        set |= (unsigned)(is_folder(spares[i]) ? has_files(path) : access(path, F_OK) == 0) << i;
    }
    return set;
}

const char *tc_out_spare_names(unsigned set, char names[static 96])
{
    size_t used = 0;
    names[0] = '\0';
    for (size_t i = 0; i < SPARES; i++)
        if (set >> i & 1u)
            used += (size_t)snprintf(names + used, 96 - used, "%s%s", used ? ", " : "", spares[i]);
    return names;
}

int tc_out_replace(const char *dir, const char *name, const struct tc_buf *text, struct tc_error *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return text->failed ? tc_error_set(err, TC_EMEMORY, "%s: too large to be made", path)
                        : tc_files_replace(path, tc_buf_get(text), text->len, err);
}

int tc_out_file(const char *dir, const char *name, const struct tc_buf *text, struct tc_error *err)
{
    int status = tc_out_replace(dir, name, text, NULL);
    while (status == TC_EIO && is_full(errno) && tc_out_make_room(dir, name))
        status = tc_out_replace(dir, name, text, NULL);
    return status < 0 ? tc_out_replace(dir, name, text, err) : 0; /* only a final failure sets `err` */
}

int tc_out_read(const char *dir, const char *name, size_t bytes_max, struct tc_buf *text, struct tc_error *err)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return tc_buf_load(text, path, bytes_max, err);
}
