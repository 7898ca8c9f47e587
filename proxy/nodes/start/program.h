/* Another build of the replicas' program. */
#ifndef TC_CLUSTER_PROGRAM_H
#define TC_CLUSTER_PROGRAM_H

#include "lua/host/config/scenario.h"

#include <limits.h>

/* Makes turncoat start the replicas with `program`: in a reference cluster in place of the usual program, in one with
 * commands in place of the program of each: the word behind variables, wrappers such as `env`, and commands that
 * prepare, such as `mkdir`; behind an interpreter, its script. The clients stay the same, so that both builds get the
 * same load. TC_EUSAGE: `program` is no such file, a command has no single program, or turncoat does not start this
 * cluster. */
int tc_cluster_program(struct tc_cluster_spec *spec, const char *program, struct tc_error *err);

/* Whether `name` is a version of the program that the protocol's driver knows; `path` is then where it belongs. */
bool tc_cluster_find_version(const struct tc_cluster_spec *spec, const char *name, char path[static PATH_MAX]);

/* Puts start->program, if there is one, into the commands of `start` in the same way. The replica looks for that file
 * when it starts. TC_EUSAGE: the command has no single program. */
int tc_cluster_other_program(const struct tc_cluster_spec *spec, struct tc_start_spec *start, struct tc_error *err);

/* Finds the file that `program` would replace in the command of a replica, and writes its absolute path. For "" it is
 * the command's program. TC_EUSAGE: the command has no single program, or its file is not found. */
int tc_cluster_find_program(const struct tc_cluster_spec *spec, uint32_t replica, const char *program,
                            char path[static PATH_MAX], struct tc_error *err);

#endif
