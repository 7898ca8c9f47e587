/* Settings from a node's own configuration file that matter to a run: timers, idling, packets, keys. Pure:
 * the driver reads the file (proxy/nodes/driver/homes.h). */
#ifndef TC_SETTINGS_H
#define TC_SETTINGS_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

#define TC_SETTINGS_PATH_MAX 256

/* Where a node has its files. Each path is absolute as the node sees it, or relative to its home; none is "". */
struct tc_node_files {
    char link_key[TC_SETTINGS_PATH_MAX];      /* identifies it to its peers */
    char signing_key[TC_SETTINGS_PATH_MAX];   /* signs its messages */
    char signing_state[TC_SETTINGS_PATH_MAX]; /* what it has signed last */
    char genesis[TC_SETTINGS_PATH_MAX];       /* the chain's id and its first validators */
    char address_book[TC_SETTINGS_PATH_MAX];  /* the peers of which it has heard */
    char data[TC_SETTINGS_PATH_MAX];          /* the directory of its databases */
};

struct tc_settings {
    uint64_t round_ns;         /* timeout of the first round of a sequence number */
    uint64_t round_delta_ns;   /* added to the timeout with each further round */
    uint64_t decision_wait_ns; /* longest time from a decision to the next proposal */
    bool waits_for_work;       /* makes no proposals while there are no requests */
    bool finds_peers;          /* connects to addresses received from its peers */
    bool is_seed;              /* it only hands out addresses, and closes its connections by itself */
    bool refuses_duplicate_ip; /* it takes one peer for each IP address */
    bool has_strict_book;      /* its address book takes only public addresses */
    uint32_t outbound_max;     /* it dials from its address book only while it has fewer outbound peers */
    uint32_t packet_bytes_max; /* largest payload of a packet */
    uint16_t peer_port;        /* on which it listens for its peers */
    uint16_t rpc_port;         /* on which it answers RPC requests; 0: none */
    bool signs_remotely;       /* another process has its key; a key file in its home is not used */
    struct tc_node_files files;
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
