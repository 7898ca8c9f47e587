/* The part of a protocol's driver (proxy/protocol/driver.h) that starts its nodes. An edge. */
#ifndef TC_DRIVER_LAUNCHER_H
#define TC_DRIVER_LAUNCHER_H

#include "injectors/process/process.h"
#include "lua/host/config/scenario.h"

/* Returns the address to which `from` (a replica or a client) must connect in order to reach `to`: the proxy's
 * listener. */
typedef const char *tc_dialled_fn(void *self, uint16_t from, uint16_t to);

struct tc_launched; /* a prepared cluster; opaque, per class */

/* Starts a cluster of programs other than turncoat. */
struct tc_launcher_class {
    /* Writes the path of the program in this version ("": its default); `path` has room for PATH_MAX bytes.
     * TC_EUNREACHABLE: it is not installed. */
    int (*find_program)(const char *version, char *path, struct tc_error *err);
    /* Whether `name` has the form of a version. `path` is then that of exactly this version, installed or not. */
    bool (*find_version)(const char *name, char *path);
    /* Finds the program, derives keys from `seed`, reserves ports, and does whatever else is possible before the
     * proxy's addresses are known. Node files are written below `data_dir`. TC_EUNREACHABLE: the program is not
     * installed (the error tells how to install it); TC_EIO, TC_EUSAGE, TC_EMEMORY. */
    int (*prepare)(const struct tc_scenario *scenario, const char *data_dir, const char *logs_dir, uint64_t seed,
                   struct tc_launched **out, struct tc_error *err);
    const char *(*address)(const struct tc_launched *launched, uint16_t node); /* on which it listens for peers */
    const char *(*rpc)(const struct tc_launched *launched, uint16_t node);     /* host:port of its RPC */
    /* The 64-byte secret key that authenticates `node` to its peers. Borrowed. */
    const uint8_t *(*node_key)(const struct tc_launched *launched, uint16_t node);
    int (*keys)(const struct tc_launched *launched, struct tc_keyring *keys,
                struct tc_error *err); /* adds all signers' keys */
    /* Writes the configurations and starts the nodes. */
    int (*start)(struct tc_launched *launched, struct tc_supervisor *supervisor, tc_dialled_fn *dialled, void *self,
                 struct tc_error *err);
    /* Kills a node if it runs, and starts it with this program; NULL: its first one. */
    int (*restart)(const struct tc_launched *launched, struct tc_supervisor *supervisor, uint32_t node,
                   const char *program, struct tc_error *err);
    void (*free)(struct tc_launched *launched); /* wipes the keys; safe on NULL */
};

#endif
