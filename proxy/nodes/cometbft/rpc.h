/* Observations from the JSON-RPC interface of a CometBFT node (v0.38 and v1.0): decided blocks with their hashes, the
 * application's hash after each, validators with their powers, and evidence. */
#ifndef TC_COMETBFT_RPC_H
#define TC_COMETBFT_RPC_H

#include "proxy/protocol/transactions.h"

/* Executions (TC_OBS_EXECUTED, value: block hash) come from /blockchain in order of height; the application's hash
 * (TC_OBS_STABLE) from /block_results; members (TC_OBS_MEMBER) from /validators after each change; evidence
 * (TC_OBS_ACCUSED) from /block. */
extern const struct tc_rpc_class tc_cometbft_rpc;

/* Sends transactions by broadcast_tx_sync, and lists mempools by unconfirmed_txs. */
extern const struct tc_load_class tc_cometbft_load;

/* As tc_identity_class.find_strangers. */
uint32_t tc_cometbft_genesis_strangers(const struct tc_protocol_env *env, struct tc_slice text,
                                       struct tc_signer_key *key);

/* Reads the chain's id from genesis.json, as the nodes sign it. False: it has none. */
bool tc_cometbft_genesis_chain(struct tc_slice text, char id[static TC_NAME_MAX]);

#endif
