/* The reference for script authors: api.def as a table. */
#ifndef TC_API_H
#define TC_API_H

#include <stddef.h>

enum tc_api_scope {
    TC_API_ATTACK = 0,
    TC_API_HANDLER,
    TC_API_VERDICT,
    TC_API_CONTEXT,
    TC_API_PATTERN,
    TC_API_MATCH,
    TC_API_MESSAGE,
    TC_API_EVENT,
    TC_API_PROBE,
    TC_API_QUESTION,
    TC_API_SCENARIO,
    TC_API_CLUSTER,
    TC_API_REPLICA,
    TC_API_TLS,
    TC_API_LOAD,
    TC_API_SIGNATURES,
    TC_API_LINKS,
    TC_API_NETWORK,
    TC_API_REGIONS,
    TC_API_DISK,
    TC_API_CLOCK,
    TC_API_SWEEP,
    TC_API_SUITE,
    TC_API_ENTRY,
    TC_API_KNOWN,
    TC_API_QUARANTINE,
    TC_API_PROTOCOL,
    TC_API_SAYING,
    TC_API_SIGN,
    TC_API_FRAME,
    TC_API_STACK,
    TC_API_FORK,
    TC_API_FORK_MESSAGE,
    TC_API_COMPUTE,
    TC_API_RULES,
    TC_API_PREMISE,
    TC_API_MODEL,
    TC_API_NODE,
    TC_API_GLOBAL,
    TC_API_SCOPE_COUNT
};

struct tc_api_row {
    enum tc_api_scope scope;
    const char *name;      /* "delay" */
    const char *signature; /* the notation: "delay(seconds [, why])" */
    const char *gives;     /* the result or value, with its unit; "" none */
    const char *text;      /* sentences */
};

/* Rows of one scope are adjacent; a row with name NULL ends the table. */
extern const struct tc_api_row tc_api_rows[];

/* A heading for the scope: "the context c", static. */
const char *tc_api_scope_title(enum tc_api_scope scope);

#define TC_API_NAMES_MAX 256 /* room for the names of any scope */

/* Writes the names of the scope's rows (static) to `names`, which must have room for all of them in its `max` elements.
 * Returns how many there are. With NULL for `names`, it only counts them. */
size_t tc_api_names(enum tc_api_scope scope, const char **names, size_t max);

#endif
