/* Writes files of the run directory, buffered and bounded. A full disk never ends a run: the first error is kept. */
#ifndef TC_OUT_H
#define TC_OUT_H

#include "buf.h"
#include "proxy/base/files/files.h"

#include <time.h>

#define TC_OUT_BUFFER    ((size_t)256 << 10)
#define TC_OUT_BYTES_MAX ((uint64_t)1 << 30) /* largest size of one log file; later bytes are counted, not written */

struct tc_out {
    char path[640];
    int fd; /* -1 when closed */
    char *_buffer;
    size_t _used;
    uint64_t written;
    uint64_t lost;     /* writes that were dropped: file too large, or after an error */
    int error;         /* errno of the first error, 0 none */
    unsigned given_up; /* files that were deleted to make room for this one, as in tc_out_spares */
};

/* Creates or truncates the file; `path` includes its directory. TC_EIO with path and reason, TC_EMEMORY. */
int tc_out_open(struct tc_out *out, const char *path, struct tc_error *err);
/* Writes all bytes or none of them (counted in `lost`). */
void tc_out_write(struct tc_out *out, const char *bytes, size_t len);
/* Writes the buffered bytes, so that they survive if the process is killed. On a full disk less important files are
 * deleted. */
void tc_out_flush(struct tc_out *out);
/* Writes the buffered bytes and closes the file. TC_EIO with the first error since it was opened. Safe on one never
 * opened. */
int tc_out_close(struct tc_out *out, struct tc_error *err);

/* Writes the whole file DIR/NAME, as tc_files_replace does. A text that failed gives TC_EMEMORY and writes nothing. */
int tc_out_replace(const char *dir, const char *name, const struct tc_buf *text, struct tc_error *err);
/* The same in a run directory: on a full disk less important files are deleted (tc_out_make_room). */
int tc_out_file(const char *dir, const char *name, const struct tc_buf *text, struct tc_error *err);

/* Deletes the next file of the run directory that is less important than DIR/NAME: trace.pcap, then observations.jsonl,
 * then messages.tsv, metrics.tsv, the plots, the logs, as far as this run wrote them. False: none is left. */
bool tc_out_make_room(const char *dir, const char *name);

/* Whether `bytes` more fit on the disk of the run directory. Files that are less important than NAME are deleted for
 * them. */
bool tc_out_has_room(const char *dir, const char *name, uint64_t bytes);

/* The deletable files that are in the run directory, as bits; and their names, joined by commas. */
#define TC_OUT_CAPTURE 1u
unsigned tc_out_spares(const char *dir);
const char *tc_out_spare_names(unsigned set, char names[static 96]);

/* tc_buf_load of DIR/NAME. */
int tc_out_read(const char *dir, const char *name, size_t bytes_max, struct tc_buf *text, struct tc_error *err);

/* Turns a name into a directory name that cannot lead out of its parent. */
void tc_out_safe_name(const char *name, char *safe, size_t size);
/* Makes and claims PARENT/TIME-SEED followed by `suffix`, and by -2, -3 … if that exists, and writes its path to
 * `path`. Points the link PARENT/latest, followed by `suffix`, to it. Errors as in files.h. */
int tc_out_new_directory(const char *parent, time_t now, uint64_t seed, const char *suffix, char *path, size_t size,
                         struct tc_error *err);
/* Removes PARENT/TIME-SEED if it is empty; PARENT/latest then points to the newest directory that is left, and PARENT
 * is removed if there is none. */
void tc_out_forget_directory(const char *path);
/* Points `link` to the run directory `target` beside it, in one step. TC_EUSAGE if `link` exists and is not such a
 * link; TC_EIO. */
int tc_out_link(const char *link, const char *target, struct tc_error *err);
/* Points the link `latest` beside the run directory `dir` to it, if that is possible. */
void tc_out_point_latest(const char *dir);

#endif
