/* What a process's command line, open files and configuration say of its protocol. */
#ifndef TC_RECOGNISE_H
#define TC_RECOGNISE_H

#include "proxy/nodes/driver/inspect.h"

/* `arguments`: as in /proc/PID/cmdline. `at` is the location of a process that a relay reads, and else NULL. */
void tc_recognise(const struct tc_inspected *process, const char *at, const char *arguments, size_t len,
                  struct tc_program *program);

/* Its part for GoQuorum and Besu. False: the process is neither, and `program` is unchanged. */
bool tc_recognise_qbft(const struct tc_inspected *process, const char *arguments, size_t len,
                       struct tc_program *program);

#endif
