/* The files of known findings on the command line: `run FILE` and --known. */
#ifndef TC_CLI_FINDING_H
#define TC_CLI_FINDING_H

#include "option.h"

#include "lua/host/config/finding_file.h"

/* If the command is `run` with the file of a finding, replaces it by the file's command. The options that were given
 * replace the file's cluster, world and seed. Then reads --known, and applies --set. Errors as tc_finding_files_load,
 * tc_known_read and tc_command_set. */
int tc_command_prepare(int argc, char *const *argv, struct tc_arguments *arguments, struct tc_error *err);

/* Checks the options and the script of a finding's command. TC_EUSAGE with file and line. */
int tc_command_check_finding(const char *lua_dir, const struct tc_finding_file *file, struct tc_error *err);

#endif
