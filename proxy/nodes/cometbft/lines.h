/* Reads the log lines of a CometBFT node or Cosmos SDK application as observations. Supports all formats of both and
 * the prefixes of container engines (../../node/lines_log.h). */
#ifndef TC_COMETBFT_LINES_H
#define TC_COMETBFT_LINES_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"

/* Reads one line:
 *
 *   finalizing commit of block      TC_OBS_EXECUTED: sequence is the height, value the block's hash
 *   CONSENSUS FAILURE               TC_OBS_HALTED, as for a panic that ends the process
 *   MConnection panicked, …         TC_OBS_PANICKED: any panic that is caught and logged
 *   SwitchToConsensus, …            TC_LINE_FETCHED
 *
 * `node` is TC_NODE_NONE, because a log does not name its node. The observation's data lives in `arena`. Positive
 * results: enum tc_line_silence (../../protocol/driver.h). TC_EUNSUPPORTED: not a line of CometBFT; TC_EMALFORMED: it
 * is truncated. */
int tc_cometbft_line_parse(struct tc_slice line, struct tc_arena *arena, struct tc_observation *out,
                           struct tc_error *err);

#endif
