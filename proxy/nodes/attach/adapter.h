/* The process of the user's adapter (proxy/wire/described/adapter.h): started once, asked one line at a time. */
#ifndef TC_ATTACH_ADAPTER_H
#define TC_ATTACH_ADAPTER_H

#include "lua/host/config/scenario.h"
#include "proxy/protocol/protocol.h"

struct tc_adapter_process;

/* Starts the adapter of the cluster file, waits for its first answer, and gives it to the protocol. *out is NULL if the
 * protocol needs none. Its standard error is appended to `log`; NULL: it is turncoat's. A failure
 * quotes the end of the log, also of "/dev/null". Call it before any thread
 * starts. TC_EUSAGE: the cluster file names none, or it does not start; TC_EIO, TC_EMEMORY. */
int tc_adapter_start(const struct tc_cluster_spec *spec, const struct tc_protocol *protocol, const char *log,
                     struct tc_adapter_process **out, struct tc_error *err);

/* The preset that an adapter of the standard form has named, unchecked and owned by the adapter. NULL for any other
 * adapter, and for NULL. */
const char *tc_adapter_preset(const struct tc_adapter_process *adapter);

/* Takes it from the protocol, and kills it with its process group. No thread may still ask it. Safe on NULL. */
void tc_adapter_stop(struct tc_adapter_process *adapter);

#endif
