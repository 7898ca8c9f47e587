/* Settings from a node's own configuration file that matter to a run: timers, idling, packets, keys. Pure:
 * the driver reads the file (proxy/nodes/driver/homes.h). */
#ifndef TC_SETTINGS_H
#define TC_SETTINGS_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_settings {
    uint64_t round_ns;         /* timeout of the first round of a sequence number */
    uint64_t round_delta_ns;   /* added to the timeout with each further round */
    uint64_t decision_wait_ns; /* longest time from a decision to the next proposal */
    bool waits_for_work;       /* makes no proposals while there are no requests */
    bool finds_peers;          /* connects to addresses received from its peers */
    uint32_t packet_bytes_max; /* largest payload of a packet */
    uint16_t peer_port;        /* on which it listens for its peers */
    uint16_t rpc_port;         /* on which it answers RPC requests; 0: none */
    bool signs_remotely;       /* another process has its key; a key file in its home is not used */
    char signing_file[256];    /* absolute, or below its home; "": tc_identity_class.signing_file */
};

struct tc_settings_class {
    const char *file; /* below a node's home directory */
    /* Parses the text (may be empty); settings that are not in it get the node's own defaults. TC_EUSAGE: a value that
     * the node would reject; err has the line's number, what was expected and what was found. */
    int (*parse)(struct tc_slice text, struct tc_settings *settings, struct tc_error *err);
    /* Settings of nodes that turncoat itself starts, with this view timer. */
    void (*started)(uint64_t view_timeout_ns, struct tc_settings *settings);
};

#endif
