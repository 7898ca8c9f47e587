/* The command that repeats a run. Where runs repeat exactly, it does so from any shell, checkout and day. */
#ifndef TC_RUN_REPEAT_H
#define TC_RUN_REPEAT_H

#include "run.h"

#include <limits.h>

#define TC_REPEAT_ENVIRONMENT_FILE "environment.txt"

/* The relative path in `out` if `word` is an absolute one below the current directory, and else `word` itself. */
const char *tc_repeat_resolve(const char *word, char out[static PATH_MAX]);

/* Writes the nodes' environment into the folder, and appends the option that reads it to the command. Does nothing
 * outside of virtual time, if the command has its own source of the environment, or if the file cannot be written. */
void tc_repeat_store_environment(const struct tc_run_request *request, const char *dir, char *line, size_t size);

/* Only appends the option, if the folder has such a file. */
void tc_repeat_name_environment(const char *dir, char *line, size_t size);

/* Sets request->variables to the file's text, which is static, and warns of the values that it cannot restore.
 * TC_EUSAGE: the file cannot be read, is too long, or is of another kind. */
int tc_repeat_load_environment(const char *path, struct tc_run_request *request, struct tc_error *err);

/* tc_run without files and without any output. After a halt it does not wait for a recovery. Errors as there, and
 * TC_EINTERRUPTED. */
int tc_repeat_silently(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

/* Whether the runs have the same traffic up to the last mark that both have. False if `part` is the longer run. */
bool tc_repeat_is_beginning(const struct tc_virtual *part, const struct tc_virtual *whole);

#endif
