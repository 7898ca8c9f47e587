/* Seeded bugs. Each is a line of the bugs.def in its protocol's folder and a condition in the replica. A protocol has a
 * table of them in its row of the registry (proxy/protocol/registry/registry.h, which also implements the functions
 * below). A bug's index in that table is its bit in tc_replica_config.bugs, so a bit has a meaning only together with a
 * protocol: files and command lines hold names. Bugs of the same name in several tables are listed as one. */
#ifndef TC_BUGS_H
#define TC_BUGS_H

#include "proxy/base/types.h"
#include "proxy/protocol/protocol.h"

#define TC_PROTOCOL_BUGS_MAX  64 /* in one table: the bits of a uint64_t */
#define TC_BUGS_MAX           ((size_t)TC_PROTOCOLS_MAX * TC_PROTOCOL_BUGS_MAX)
#define TC_BUG_PROTOCOLS_SIZE 256

#define TC_BUG_BIT(index) (UINT64_C(1) << (index))

struct tc_bug_row {
    const char *name;      /* for --bug; NULL ends a table */
    int number;            /* its row in the literature table of tests/zoo/README.md */
    const char *only;      /* of the protocols that share the table, the one that has this bug; NULL: all */
    const char *breaks;    /* agreement, liveness, … */
    const char *caught_by; /* the oracle that must catch it */
    const char *source;
    const char *summary;
};

/* What a line of a bugs.def expands to, in an enum and in a table. */
#define TC_BUG_INDEX(ident, ...) TC_BUG_##ident,
#define TC_BUG_ROW(ident, ...)   {__VA_ARGS__},

/* The bugs of the shared replica code. The table of every replica that uses base.h begins with them. */
enum {
#define TC_BUG TC_BUG_INDEX
#include "bugs.def"
#undef TC_BUG
    TC_BUG_SHARED_COUNT
};

/* The bug of this name in the first protocol that has one, or NULL. Rows live as long as the process. */
const struct tc_bug_row *tc_bug_find(const char *name);

/* The bit of the named bug for the replicas of `protocol`. 0: there is no such protocol, or it has no such bug. */
uint64_t tc_bug_bit_of(const char *protocol, const char *name);

/* Writes the bugs of all protocols to `out`, each name once, and returns their count. They are sorted by number; equal
 * numbers are in the order of the registry and its tables. */
size_t tc_bug_list(const struct tc_bug_row *out[static TC_BUGS_MAX]);

/* Writes the names of the protocols that have the named bug, separated by spaces and cut to fit. Returns `text`. */
const char *tc_bug_protocols(const char *name, char text[static TC_BUG_PROTOCOLS_SIZE]);

#endif
