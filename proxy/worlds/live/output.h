/* The output of replicas that turncoat did not start, which comes by a relay or an engine. */
#ifndef TC_LIVE_OUTPUT_H
#define TC_LIVE_OUTPUT_H

#include "proxy/base/types.h"

struct tc_live;

/* None may be called within a step. The others do nothing before the first, which ends the replica's earlier output. */
void tc_live_begin_output(struct tc_live *live, uint16_t node);
void tc_live_feed_output(struct tc_live *live, uint16_t node, struct tc_slice bytes);
void tc_live_pause_output(struct tc_live *live, uint16_t node); /* no more bytes can be read for now */
void tc_live_skip_output(struct tc_live *live, uint16_t node);  /* lines may be missing here, which is no gap */

#endif
