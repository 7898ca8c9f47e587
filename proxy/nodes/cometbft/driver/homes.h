/* The home directories of CometBFT nodes say where the nodes listen and to which chain they belong, so a cluster file
 * need not repeat it. An edge. */
#ifndef TC_HOMES_H
#define TC_HOMES_H

#include "invocation.h"
#include "proxy/nodes/cometbft/settings.h"
#include "proxy/nodes/driver/homes.h"

#define TC_COMETBFT_CHAIN_FILE "config/app.toml" /* only the nodes of a Cosmos SDK chain have it */

/* One node's home. */
struct tc_home {
    char path[2 * TC_PATH_MAX]; /* from the working directory */
    const struct tc_cluster_spec *spec;
    const char *named;                /* its path as the cluster file would write it; borrowed */
    uint32_t node;                    /* whose home it is or may be */
    char id[TC_IDENTITY_ID_SIZE];     /* as its peers know it; "": not read */
    struct tc_slice config;           /* config.toml; empty: not read */
    struct tc_cometbft_places places; /* parts of it, or of the invocation */
    struct tc_settings settings;
    struct tc_invocation *invocation; /* owned */
};

/* Reads config.toml of the node's home, and what overrides it: the node's process if the cluster file has its pid, else
 * its command. TC_EUSAGE with file and reason; TC_EMEMORY. Call tc_home_close after errors, too. */
int tc_home_open(const struct tc_cluster_spec *spec, uint32_t node, struct tc_home *home, struct tc_error *err);
void tc_home_close(struct tc_home *home);

/* Makes `home` the directory `named`, which is relative to the cluster file, with the default files. */
void tc_home_locate(const struct tc_cluster_spec *spec, uint32_t node, const char *named, struct tc_home *home);

/* As tc_home_open, but for a located home, and also reads its id. */
int tc_home_identify(struct tc_home *home, struct tc_error *err);

/* The address by which the node `from` dials `to`. False: it does not. */
bool tc_home_find_peer(const struct tc_home *from, const struct tc_home *to, char address[static TC_ADDRESS_MAX]);

/* Parses the text of config.toml with what the invocation overrides. `is_chain`: the home has TC_COMETBFT_CHAIN_FILE.
 */
int tc_home_parse(struct tc_slice config, const struct tc_invocation *invocation, bool is_chain, const char *names,
                  struct tc_settings *settings, struct tc_cometbft_places *places, struct tc_error *err);

/* As tc_homes_class.settings. */
int tc_cometbft_homes_settings(const struct tc_cluster_spec *spec, uint32_t node, struct tc_settings *settings,
                               struct tc_error *err);

/* As tc_homes_class.write_settings. */
int tc_cometbft_write_settings(const struct tc_cluster_spec *spec, uint32_t node, const struct tc_trust *trust,
                               const char *path, struct tc_error *err);

/* As tc_homes_class.write_powers. */
int tc_cometbft_write_powers(const struct tc_cluster_spec *spec, const char *path, struct tc_error *err);

/* True if a node of this machine runs with this home: it locks its databases. */
bool tc_home_is_running(const struct tc_cluster_spec *spec, uint32_t node);

/* True if the node is configured to dial turncoat in place of its peers. */
bool tc_home_dials_turncoat(const struct tc_home *home);

/* Finds in the nodes' homes what the cluster file leaves out: the chain's id, and address and rpc of each node.
 * TC_EUSAGE with file and reason: a file is missing or cannot be read, or two homes have one key; TC_EMEMORY. */
int tc_cometbft_homes_complete(struct tc_cluster_spec *spec, struct tc_error *err);

#endif
