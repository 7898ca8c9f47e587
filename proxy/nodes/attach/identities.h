/* The keys of links whose layers a description names, and the links that cannot be read with them. */
#ifndef TC_ATTACH_IDENTITIES_H
#define TC_ATTACH_IDENTITIES_H

#include "nodes.h"

/* Reads each replica's `identity`, or else its `key`. A key that is missing is no error: it is looked for again with
 * each connection. TC_EUSAGE, TC_EKEY: an `identity` is no key for the link; TC_EMEMORY. */
int tc_run_identities_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_identities_close(struct tc_run_nodes *nodes); /* wipes the keys; safe if it was not opened */

/* Sets the identities for a new connection, or the reason why it is forwarded unread. */
void tc_run_identities_configure(struct tc_run_nodes *nodes, struct tc_transport_config *config);

/* Reads any observation, and tells the judge of links that cannot be read. True: `text` is a new line for the user. */
bool tc_run_identities_observe(struct tc_run_nodes *nodes, const struct tc_observation *o,
                               char text[static TC_RUN_LINK_TEXT_MAX]);

/* At the end of a run: tells the judge if handshakes were begun and none has finished, or if a replica without a link
 * may have been taken for a stranger. Safe if it was not opened. */
void tc_run_identities_end(const struct tc_run_nodes *nodes);

/* The first sentence about a replica's wrong or missing key; NULL: there was none. Valid until the close. */
const char *tc_run_identities_find_wrong_key(const struct tc_run_nodes *nodes);

#endif
