/* Why the decisions of a replica are not read from its output or log. */
#ifndef TC_LIVE_LOG_H
#define TC_LIVE_LOG_H

#include <stdbool.h>
#include <stdint.h>

#define TC_LIVE_CAUSE_SIZE 320 /* bytes, with the NUL */

struct tc_live;

/* The likely cause and its remedy, as a clause ("it prints nothing: …"): static, or in `text`. NULL: neither output nor
 * log of this replica is read. */
const char *tc_live_log_cause(const struct tc_live *live, uint16_t node, char text[static TC_LIVE_CAUSE_SIZE]);

/* True if most of the replica's decisions came in blocks, as from a buffer: it may hold back the latest ones. */
bool tc_live_log_is_buffered(const struct tc_live *live, uint16_t node);

#endif
