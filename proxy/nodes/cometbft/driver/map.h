/* Adds to the map of a running cluster what CometBFT's nodes tell by their RPC and their homes. An edge. */
#ifndef TC_COMETBFT_MAP_H
#define TC_COMETBFT_MAP_H

#include "proxy/nodes/mapping/mapping.h"

/* As tc_homes_class.read_map. */
int tc_cometbft_read_map(struct tc_mapping *mapping, struct tc_error *err);

#endif
