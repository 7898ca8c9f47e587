/* Starts a CometBFT network of unmodified validators for a scenario: creates keys, genesis, home directories and
 * processes. An edge. Keys are derived from the run's seed, so a repeated run has the same identities. Replicas are
 * numbered in the order of their validators' addresses, so that replica i is validator i. Of two nodes, the one with
 * the lower number connects to the other.
 *
 * The program is $TURNCOAT_COMETBFT, or the one that tests/targets/install has put into the cache, or the one in $PATH.
 */
#ifndef TC_LAUNCH_COMETBFT_H
#define TC_LAUNCH_COMETBFT_H

#include "proxy/nodes/driver/launcher.h"

extern const struct tc_launcher_class tc_testnet_launcher;

#define TC_PROGRAM_MAX 1024

/* Finds the program of this version, such as "v0.38.25"; "": the default one. TC_EUNREACHABLE: it is not installed. */
int tc_cometbft_program(const char *version, char out[static TC_PROGRAM_MAX], struct tc_error *err);

/* Finds in the cache the next newer version, else the newest one. False: the cache is empty. */
bool tc_cometbft_program_near(const char *version, char out[static TC_PROGRAM_MAX]);

#endif
