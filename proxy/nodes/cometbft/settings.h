/* Reads the settings of CometBFT v0.34 to v1.0, of its forks and of Cosmos SDK nodes. */
#ifndef TC_COMETBFT_SETTINGS_H
#define TC_COMETBFT_SETTINGS_H

#include "proxy/protocol/settings.h"

extern const struct tc_settings_class tc_cometbft_settings;

/* Where a node has its files unless its settings say otherwise. */
extern const struct tc_node_files tc_cometbft_files;

#define TC_COMETBFT_APPLICATION "tcp://127.0.0.1:26658" /* proxy_app, unless it is set */

/* Where a node and its application are. The texts point into what was parsed, into `decoded`, or to the node's
 * defaults; some are empty. */
struct tc_cometbft_places {
    struct tc_slice listen, external;        /* [p2p] laddr, external_address */
    struct tc_slice persistent_peers, seeds; /* id@host:port,… */
    struct tc_slice private_peers;           /* private_peer_ids: id,… */
    struct tc_slice rpc;                     /* [rpc] laddr */
    struct tc_slice application;             /* proxy_app */
    struct tc_slice signer;                  /* priv_validator_laddr */
    struct tc_slice moniker;                 /* the name that its operator gave it */
    struct tc_slice version;                 /* of the program that wrote the file */
    uint8_t decoded[16384];                  /* strings of the file that had escapes */
};

/* How a node is started. Each text of the two rows ends with a NUL; of two with the same name, the later one counts. */
struct tc_cometbft_start {
    struct tc_slice arguments;
    struct tc_slice environment; /* NAME=value */
    const char *program;         /* the file name with which its variables begin, as in the Cosmos SDK; NULL: CMT */
    const char *names;           /* as tc_protocol.setting_names */
};

/* Parses the text of config.toml, which variables override, and flags both (`start` NULL: there are none). Errors as of
 * tc_settings_class.parse. */
int tc_cometbft_config_parse(struct tc_slice text, const struct tc_cometbft_start *start, struct tc_settings *settings,
                             struct tc_cometbft_places *places, struct tc_error *err);

#endif
