/* Links with TLS: the certificates with which turncoat stands for each node. Texts and identities are valid until
 * tc_run_tls_close. */
#ifndef TC_ATTACH_TLS_H
#define TC_ATTACH_TLS_H

#include "nodes.h"

/* Reads the nodes' certificates and keys, if the cluster file has some. TC_EUSAGE with line, file and cause;
 * TC_EMEMORY. */
int tc_run_tls_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_tls_close(struct tc_run_nodes *nodes); /* wipes the keys */
/* For struct tc_live_config, by node; NULL: the links have no TLS. */
struct tc_tls_identity *const *tc_run_tls_identities(const struct tc_run_nodes *nodes);
/* Handles a TC_OBS_BROKEN that occurs in `phase`. True: it is the link's first of this kind, to be shown. */
bool tc_run_tls_broken(struct tc_run_nodes *nodes, enum tc_run_phase phase, const struct tc_observation *broken);
/* What the run says of its links: TLS, and their conditions; "": nothing. */
const char *tc_run_links_text(const struct tc_run_nodes *nodes);
/* Why nodes will refuse certificates; "": no reason is known. */
const char *tc_run_tls_note(const struct tc_run_nodes *nodes);

#endif
