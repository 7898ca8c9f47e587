/* Specs, tests and outcomes as text, for a worker's answer and the ledger. Their strings may be paths, which need not
 * be UTF-8 as JSON demands. Such a string is written as {"$bytes": "HEX"}. */
#ifndef TC_RUNNER_PLAIN_H
#define TC_RUNNER_PLAIN_H

#include <jansson.h>
#include <stdint.h>

/* One line of JSON, which the caller frees. NULL: the value is NULL, or there is no memory. */
char *tc_plain_write(const json_t *value);

/* Puts those strings back into an object or array that was parsed from such a line. */
void tc_plain_restore(json_t *parsed);

/* A checksum, which does not depend on the order of keys. `value` may be NULL. */
uint64_t tc_plain_hash(const json_t *value);

#endif
