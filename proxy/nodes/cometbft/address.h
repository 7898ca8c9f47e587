/* Reads the addresses in the texts of config.toml, without I/O. */
#ifndef TC_COMETBFT_ADDRESS_H
#define TC_COMETBFT_ADDRESS_H

#include "proxy/base/types.h"

/* Copies host:port of an address such as "tcp://0.0.0.0:26656". An address that names no host, as this one, gets
 * `host`. False: the text has no port (it is empty, or a UNIX socket), or does not fit. */
bool tc_cometbft_address_read(struct tc_slice text, const char *host, char *out, size_t size);

/* Copies host:port by which a list such as persistent_peers ("id@host:port,…") names the node with this id; NULL: the
 * first one. False: it does not name it. */
bool tc_cometbft_address_find(struct tc_slice list, const char *id, char *out, size_t size);

#endif
