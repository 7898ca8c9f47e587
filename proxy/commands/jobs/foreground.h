/* A single program that prints to the terminal. */
#ifndef TC_JOBS_FOREGROUND_H
#define TC_JOBS_FOREGROUND_H

#include "proxy/base/error.h"

/* Runs the program with these words, which end with NULL, on this process's standard streams and in its process group.
 * Returns its exit code, 130 if a signal ended it, or TC_EIO. No pool may be open. */
int tc_jobs_run_foreground(const char *program, const char *const *words, struct tc_error *err);

#endif
