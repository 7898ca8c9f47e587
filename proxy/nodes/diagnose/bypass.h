/* Detects connections between nodes that bypass turncoat, by comparing the nodes' answers about their peers with the
 * links that turncoat carries. */
#ifndef TC_RUN_BYPASS_H
#define TC_RUN_BYPASS_H

#include "checks.h"

struct tc_run_bypass;

/* Returns NULL if out of memory. */
struct tc_run_bypass *tc_run_bypass_new(uint32_t n);
void tc_run_bypass_free(struct tc_run_bypass *bypass); /* safe on NULL */

/* Handles a node's answer about itself or its peers; `identity` must stay valid until `bypass` is freed. Reports each
 * bypassing connection once, as TC_OBS_BYPASS with a text. A connection must be in the answers for a second: the two
 * ends of a link notice at slightly different times that it broke. */
void tc_run_bypass_answered(struct tc_run_bypass *bypass, const struct tc_run_checks *checks, uint16_t node,
                            const struct tc_rpc_identity *identity, uint64_t now_ns, tc_rpc_tell_fn *tell, void *self);

/* links.c: true if a connection between the two runs through turncoat now. */
bool tc_run_link_is_up(const struct tc_run_checks *checks, uint16_t a, uint16_t b);

#endif
