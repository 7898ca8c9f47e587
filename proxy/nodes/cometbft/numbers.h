/* Reads the durations, integers and ports in the settings of a node, without I/O. */
#ifndef TC_COMETBFT_NUMBERS_H
#define TC_COMETBFT_NUMBERS_H

#include "proxy/base/types.h"

/* Reads a duration in Go's format: "1m30s", "300ms", "1.5h", "0". False: invalid or negative. Durations above a day
 * count as a day, because no run waits longer. */
bool tc_cometbft_duration(struct tc_slice text, uint64_t *ns);

/* TOML writes 10240, +10240, 10_240 or 0x2800, and also in the bases 8 and 2. Limited to a day of nanoseconds. */
bool tc_cometbft_integer(struct tc_slice text, uint64_t *value);

/* The port of "tcp://0.0.0.0:26656"; 0 if there is none, as in "" or the path of a local socket. */
uint16_t tc_cometbft_port(struct tc_slice text);

#endif
