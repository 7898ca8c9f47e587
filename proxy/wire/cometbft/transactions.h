/* Reads transactions from the mempool's gossip, and from blocks, which it assembles from their parts. Without I/O. */
#ifndef TC_COMETBFT_TRANSACTIONS_H
#define TC_COMETBFT_TRANSACTIONS_H

#include "proxy/protocol/transactions.h"

extern const struct tc_transactions_class tc_cometbft_transactions;

/* The hash and size of a transaction. */
struct tc_transaction tc_cometbft_name_transaction(struct tc_slice bytes);

#endif
