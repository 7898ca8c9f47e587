/* Reads a directory with the homes of CometBFT nodes, as 'cometbft testnet' makes it. An edge. */
#ifndef TC_COMETBFT_DIRECTORY_H
#define TC_COMETBFT_DIRECTORY_H

#include "lua/host/config/scenario.h"

/* As tc_homes_class.read_directory, with its errors. */
int tc_cometbft_directory_read(const char *path, bool intercepts, struct tc_cluster_spec *spec, struct tc_error *err);

#endif
