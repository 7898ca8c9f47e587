/* What the nodes' own settings are. They are kept in static storage: there is one run at a time. */
#ifndef TC_ATTACH_SETTINGS_H
#define TC_ATTACH_SETTINGS_H

#include "nodes.h"
#include "proxy/nodes/driver/homes.h"

/* Reads timers, packet size and idling into session->cluster; values of the cluster file take precedence. A node's
 * settings are those of its process, or else of its home and its command: call it again once processes are known.
 * TC_EUSAGE with the file and the mistake; TC_EMEMORY. */
int tc_run_settings(struct tc_run_nodes *nodes, struct tc_error *err);

/* True if the cluster may wait for work whatever its files say: flags and variables of its nodes could not be read. */
bool tc_run_may_idle(const struct tc_run_nodes *nodes);

/* Largest payload of a packet that this node accepts; 0: unknown. */
uint32_t tc_run_packet_bytes(uint16_t node);

/* The files of a node, as its settings name them. */
const struct tc_node_files *tc_run_files(uint16_t node);

/* True if this node connects to addresses that its peers send (pex). */
bool tc_run_finds_peers(uint16_t node);

/* Reads the initial voting powers from the nodes' genesis file into session->cluster, unless the cluster file gives
 * them. For nodes that cannot be queried. Call after the keys are loaded, and again if one is added. */
void tc_run_first_powers(struct tc_run_nodes *nodes);

/* Finds the key of the only validator of the genesis file that has no replica's key. False: there are none or several.
 */
bool tc_run_first_stranger(const struct tc_run_nodes *nodes, struct tc_signer_key *key);

/* True if another process signs for this node. A node that turncoat started is asked anew, as a script may have added
 * the option. */
bool tc_run_signs_remotely(const struct tc_run_nodes *nodes, uint16_t node);

#define TC_RUN_HOME_PATH_MAX TC_HOME_PATH_MAX

/* The path of the file with the key by which a node's peers know it. */
void tc_run_link_file(const struct tc_run_nodes *nodes, uint16_t node, char path[static TC_RUN_HOME_PATH_MAX]);

/* The path of the file with the key with which a node signs, unless it signs remotely. */
void tc_run_signing_file(const struct tc_run_nodes *nodes, uint16_t node, char path[static TC_RUN_HOME_PATH_MAX]);

/* The path by which a file of the node's home is opened, as tc_running_map. */
const char *tc_run_home_file(const struct tc_run_nodes *nodes, uint16_t node, const char *path);

#endif
