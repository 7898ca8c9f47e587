/* Output about a cluster that comes from Compose files. */
#ifndef TC_COMPOSE_OUTPUT_H
#define TC_COMPOSE_OUTPUT_H

#include "scenario.h"

/* Copies a word of a command for output, with ${NAME} in place of each value that a Compose file took from a variable.
 * The copy is cut to `size` bytes with its NUL. Returns `out`. */
const char *tc_compose_hide_secrets(const struct tc_cluster_spec *spec, const char *word, char *out, size_t size);

/* Prints what was inferred and ignored, as lines of the head of a run; nothing for other clusters. */
void tc_compose_print_notes(const struct tc_cluster_spec *spec);

/* The same in one line for reports, valid until the next call; "" for other clusters. */
const char *tc_compose_join_notes(const struct tc_cluster_spec *spec);

#endif
