/* The registry of protocols: one row for each, with all that belongs to it. The built-in rows are the lines of
 * protocols.def; others are added at run time. It is the only global state of the core, and has no lock: add rows while
 * no other thread runs. Shortcuts to parts of a row: tc_protocol_find, tc_replica_find, tc_bug_find, tc_driver_of. */
#ifndef TC_REGISTRY_H
#define TC_REGISTRY_H

#include "proxy/protocol/driver.h"
#include "reference/replica/bugs.h"
#include "reference/replica/node_wire.h"
#include "reference/replica/replica.h"

struct tc_registry_row {
    const struct tc_protocol *protocol;     /* its name is the row's */
    const struct tc_replica_class *replica; /* NULL: turncoat can neither simulate its nodes nor be one */
    const struct tc_node_wire *client;      /* NULL if and only if `replica` is */
    const struct tc_bug_row *bugs;          /* of the replica, ended by a NULL name; NULL: none */
    const struct tc_driver *driver;         /* read it with tc_driver_of: in built-in rows it is NULL (protocols.def) */
    /* Of a described protocol whose nodes are the reference replicas of a built-in one: that one. Without
     * `replica`, the protocol that it is a fork of. NULL: neither. */
    const struct tc_protocol *built_in;
    bool is_model;       /* its clients are instances of `replica`, too, and `client` only makes hellos */
    bool has_no_clients; /* of a model */
};

/* Gives `row`, of a described protocol, the replica, the client and the seeded bugs of the built-in protocol `name`.
 * False, and the row is unchanged: there is none of this name, or it has no replica. */
bool tc_registry_borrow(struct tc_registry_row *row, const char *name);

/* Adds a copy of `row`, or replaces the added row of the same name. The row must have a driver. What it points to is
 * borrowed for the life of the process. After an error the registry is unchanged, and `err` has the reason.
 * TC_EUSAGE: the name is that of a built-in protocol, or two of the bugs have one name;
 * TC_ELIMIT: TC_PROTOCOLS_ADDED_MAX rows were added already, or it has more than TC_PROTOCOL_BUGS_MAX bugs. */
int tc_registry_add(const struct tc_registry_row *row, struct tc_error *err);
/* Removes all rows that were added. */
void tc_registry_forget(void);

/* The row of this name, or NULL. A row keeps its address for the life of the process. */
const struct tc_registry_row *tc_registry_find(const char *name);

/* The row at `index`, from 0: the built-in rows, then the others as they were added. NULL: beyond the last. */
const struct tc_registry_row *tc_registry_at(size_t index);

#endif
