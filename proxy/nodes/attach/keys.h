/* The keys of the nodes: those with which they sign, and those of their encrypted links. */
#ifndef TC_ATTACH_KEYS_H
#define TC_ATTACH_KEYS_H

#include "nodes.h"

/* ---- cluster.c, key_files.c: keys that sign ---- */

/* Loads all public and the available secret keys into session->keys. TC_EUSAGE, TC_EKEY, TC_EMEMORY. */
int tc_run_keys(struct tc_run_nodes *nodes, struct tc_error *err);

/* The same for one replica of a cluster file. */
int tc_run_node_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err);

/* Adds the keys that the cluster file names to `keys`, for messages that no run has sent. Errors as tc_run_keys. */
int tc_run_read_keys(const struct tc_scenario *scenario, const struct tc_protocol *protocol, struct tc_keyring *keys,
                     struct tc_error *err);

/* Loads the keys of a replica, for protocols with foreign ones. A key may be a file, or FILE#FIELD of a configuration
 * file ('turncoat help key'); public_key may also be the key itself. TC_EUSAGE, TC_EKEY, TC_EMEMORY. */
int tc_run_foreign_key(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, struct tc_error *err);

/* Reads the key of a replica's links from `given`, a FILE or FILE#FIELD. TC_ENOT_FOUND: there is no such file; TC_EKEY;
 * `kinds` and other errors as tc_identity_read. */
int tc_run_read_identity(struct tc_run_nodes *nodes, const struct tc_cluster_node *node, const char *given,
                         unsigned kinds, struct tc_identity *out, struct tc_error *err);

/* Keeps the error for a missing key file: it matters only if the attack signs. */
void tc_run_key_missing(struct tc_run_nodes *nodes, uint16_t node, const char *path);

/* Sets nodes->key_warning, unless it is set, if other users have access to this file with a secret key. */
void tc_run_key_check_mode(struct tc_run_nodes *nodes, uint16_t node, const char *path);

/* ---- peers.c: encrypted peer links ---- */

/* Loads or creates a key for each replica: from the launcher, from its home directory, or an identity of turncoat's
 * own. Does nothing unless the links are encrypted and the world has processes. TC_EKEY, TC_EUSAGE with the file and
 * the expected content; TC_EIO, TC_EMEMORY. */
int tc_run_peers_open(struct tc_run_nodes *nodes, struct tc_error *err);
/* Callback for struct tc_engine_transport; `self` is a struct tc_run_nodes. TC_EKEY: an end is no replica. */
int tc_run_peers_configure(void *self, struct tc_transport_config *config, struct tc_error *err);
/* The peer id that turncoat shows to the peers of `node`. */
void tc_run_peers_id(const struct tc_run_nodes *nodes, uint16_t node, char id[static TC_IDENTITY_ID_SIZE]);
void tc_run_peers_close(struct tc_run_nodes *nodes); /* wipes the keys; safe if it was not opened */

#endif
