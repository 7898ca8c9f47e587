/* The only code that deletes or replaces files of the host; tests/tidy/destroyers lists the exceptions.
 *
 * A directory is turncoat's own if it has the mark, a file with the name TC_FILES_MARK. While a command works there,
 * the mark stands for all that is below the directory. At its end the command seals the directory: the mark then lists
 * each file with its size and time, and a file that is added or changed later is the user's. What is in the
 * directory of a command that was killed cannot be told apart, so no other command takes that directory.
 *
 * Errors name the path. They are TC_EIO if the disk is the cause, and TC_EUSAGE if the path is. `err` may be NULL. */
#ifndef TC_FILES_H
#define TC_FILES_H

#include "proxy/base/error.h"

#include <dirent.h>
#include <fts.h>
#include <stdio.h>

#define TC_FILES_MARK ".made-by-turncoat"
/* What a gate may have put into a directory before its run claims it. */
#define TC_FILES_GATE  "gate.txt"  /* names the gate's own directory */
#define TC_FILES_KNOWN "known.txt" /* for --known */

/* Makes a directory and its parents, unless they exist. They get no mark. */
int tc_files_make_path(const char *path, struct tc_error *err);

/* Takes a directory for a command's files: makes it with its parents, marks it and sets the mode 0700. A sealed one is
 * emptied first. TC_EUSAGE, before anything is changed, if it holds a file of the user's. Root gives it to the owner of
 * the working directory, if it lies in a directory of that user. */
int tc_files_claim(const char *dir, struct tc_error *err);

/* Lets this process write again in an earlier command's directory. Nothing is deleted. `names` is a static list, like
 * `kept` below, of what it will replace. TC_EUSAGE if one of these is a link, or if a sealed mark does not list it with
 * its size; a copy has other times. Beside a file of the user's, tc_files_seal adds only these names to the mark. */
int tc_files_reopen(const char *dir, const char *const *names, struct tc_error *err);

/* Makes and marks a working directory, with the mode 0700, without a look at what it holds. It is never sealed. */
int tc_files_mark(const char *dir, struct tc_error *err);
bool tc_files_is_marked(const char *dir);

/* Seals each directory that this process or a fork of it has claimed, unless another command has done so. Directories
 * below it with a mark of their own are left out. */
void tc_files_seal(void);
/* In a fork that seals its own directories: tc_files_seal then leaves those of its parent open. */
void tc_files_begin_worker(void);

/* Removes what is turncoat's own at and below `path`, according to the nearest mark at or above it. The user's files
 * stay, and so do paths that begin with one of `kept` (relative to `path`; NULL or a list that ends with NULL). Follows
 * no link and enters no other file system. True if `path` is gone. */
bool tc_files_remove(const char *path, const char *const *kept);

/* Frees the space of the file or folder DIR/NAME, also if it is open. Takes only plain files without a second
 * name, and none once DIR is sealed. False: there was none. */
bool tc_files_free(const char *dir, const char *name);

/* Removes a file or tree without asking for a mark: for one that this process has made, or a node's private copy. */
void tc_files_discard(const char *path);
/* The same, but a directory itself stays. */
void tc_files_discard_contents(const char *dir);

/* Writes a new file, with `mode` less the umask. TC_EUSAGE if the path exists. No partial file stays. */
int tc_files_create(const char *path, unsigned mode, const char *text, size_t len, struct tc_error *err);

/* Writes a file that is turncoat's own, or that the user has named for this. A reader sees the old text or the new one.
 * Links, owner and permissions stay. Where a new file could not keep them, as with a hard link or a device, the text is
 * written into the old one. Each error is TC_EIO, and errno tells its reason. */
int tc_files_replace(const char *path, const char *text, size_t len, struct tc_error *err);

/* For a file outside of turncoat's directories, whose mark is a text in its first 4096 bytes. TC_EUSAGE if DIR/NAME
 * exists, is not empty and lacks that `signature`. */
int tc_files_check(const char *dir, const char *name, const char *signature, struct tc_error *err);

/* Reads the first `size` bytes of a file, or all of a shorter one, and returns their number; -1 with errno. It never
 * waits, so a pipe is an error. Virtual time traps none of its calls that read. */
ssize_t tc_files_read(const char *path, void *bytes, size_t size);
/* The same, with room for a NUL behind them. The text is empty after an error. */
ssize_t tc_files_read_text(const char *path, char *text, size_t size);

/* Reads a whole file or pipe of at most `size_max` bytes, and puts a NUL behind them. The caller frees *text, which is
 * NULL after an error. No copy of a key stays in freed memory.
 * TC_ENOT_FOUND if there is no such file, and TC_ELIMIT. */
int tc_files_load(const char *path, size_t size_max, char **text, size_t *len, struct tc_error *err);

/* Writes all bytes. 0, or errno; `bytes` and `len` are then the part that was not written. */
int tc_files_write_all(int fd, const char **bytes, size_t *len);

/* Closes a descriptor, unless it is negative. */
void tc_files_close(int fd);

/* `TC_AUTO_FILE file = fopen(…);` declares a pointer that is closed at the end of its block, unless it is NULL. It is
 * for reading, since an error of closing is lost. A Lua error skips that. */
#define TC_AUTO_FILE __attribute__((cleanup(tc_files_close_file))) FILE *
#define TC_AUTO_DIR  __attribute__((cleanup(tc_files_close_dir))) DIR *
#define TC_AUTO_TREE __attribute__((cleanup(tc_files_close_tree))) FTS *
void tc_files_close_tree(FTS **tree);
void tc_files_close_file(FILE **file);
void tc_files_close_dir(DIR **dir);

/* The error for a path that could not be made or written, with errno `reason`. */
int tc_files_fail(const char *path, int reason, struct tc_error *err);

/* Opens a walk with the options of fts_open. It goes by name, since a program or a copy may depend on the order of the
 * entries. NULL with errno. */
FTS *tc_files_walk(const char *path, int options);

/* The options of a walk that follows no link and enters no other file system. */
#define TC_FILES_OWN_TREE (FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV)

#endif
