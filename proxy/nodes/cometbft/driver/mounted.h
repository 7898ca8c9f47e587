/* Finds the homes of CometBFT nodes in the directories that their containers mount. An edge. */
#ifndef TC_COMETBFT_MOUNTED_H
#define TC_COMETBFT_MOUNTED_H

#include "lua/host/config/scenario.h"

/* Sets `home` of each replica that has none, if one home in its mounts fits it better than all others. The search is
 * bounded, and skips what it cannot read. TC_EMEMORY. */
int tc_cometbft_find_mounted_homes(struct tc_cluster_spec *spec, struct tc_error *err);

#endif
