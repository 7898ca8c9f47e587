/* The nodes' environment, which decides a run as much as its seed does: even the length of a variable moves a program's
 * memory. It is recorded in two forms, and tc_warp_config.variables takes either.
 *
 * - The shape, "NAME=LENGTH " for each variable, is part of every recording. A replay takes all values from its own
 *   shell, so that it works on another machine.
 * - The listing is the file that `--environment` reads. reference/manual/formats.md has its format. */
#ifndef TC_WARP_ENVIRONMENT_H
#define TC_WARP_ENVIRONMENT_H

#include <stdbool.h>
#include <stdio.h>

/* Whether the text begins as a listing does. */
bool tc_warp_is_listing(const char *text);

/* Writes the listing of this process's environment. */
void tc_warp_list_environment(FILE *out);

/* Writes the names of the listing's variables whose values are neither in it nor in this process's environment, each
 * behind a space. Nodes get a meaningless variable of the same length in place of each. */
void tc_warp_list_missing(const char *listing, FILE *out);

#endif
