/* The state machine: a key-value store, and a client table for exactly-once execution (each client's last executed
 * timestamp and its result). Deterministic: the same operations in the same order give the same results, digests and
 * snapshots on every machine. */
#ifndef TC_STORE_H
#define TC_STORE_H

#include "proxy/protocol/wire.h"

#define TC_STORE_BYTES_MAX (2u << 20) /* keys and values, plus 8 bytes per entry */

struct tc_store;

/* An empty store; NULL if out of memory. */
struct tc_store *tc_store_new(void);
void tc_store_free(struct tc_store *store);

/* Executes one request, a packed Operation. If its timestamp is above the client's last one, stores the packed Result
 * as the client's reply and sets *fresh = true. Otherwise nothing changes and *fresh = false.
 *
 * Results: GET found/value; PUT found = stored; DELETE found = the key existed; COMPARE_AND_SWAP found = swapped, else
 * the present value (a missing key never matches). An operation that cannot be applied (malformed, an empty or too long
 * key, a too long value, a full store) changes no entry and has found = false. TC_EMEMORY: the store is unusable.
 * TC_EUSAGE: client ≥ TC_NODES_MAX. */
int tc_store_execute(struct tc_store *store, uint32_t client, uint64_t timestamp, struct tc_slice operation,
                     struct tc_arena *arena, bool *fresh);

/* The packed Result of a GET of this key, in `arena`. The store does not change. TC_ELIMIT. */
int tc_store_get(struct tc_store *store, struct tc_slice key, struct tc_arena *arena, struct tc_slice *result);

/* The client's last executed timestamp (0: none), and its packed Result (valid until the client's next request). */
uint64_t tc_store_last(const struct tc_store *store, uint32_t client);
struct tc_slice tc_store_reply(const struct tc_store *store, uint32_t client);

/* A digest of store and client table in O(1): the sum of all entry hashes, updated with every change. It is not
 * collision-resistant against chosen entries; checkpoints therefore certify the snapshot's digest. */
void tc_store_digest(const struct tc_store *store, uint8_t digest[static TC_VALUE_SIZE]);

/* Writes a snapshot of store, client table and sequence number; equal states give equal bytes. Allocates *bytes, which
 * the caller frees. TC_EMEMORY. */
int tc_store_save(const struct tc_store *store, uint64_t sequence, uint8_t **bytes, size_t *len);

/* A new store from a snapshot. TC_EMALFORMED: not written by tc_store_save; TC_EMEMORY. */
int tc_store_load(struct tc_slice bytes, uint64_t *sequence, struct tc_store **store);

/* Read a packed Operation and a packed Result without protobuf-c. Slices point into `bytes`. TC_EMALFORMED. */
int tc_store_operation_read(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_operation *out);
int tc_store_result_read(const struct tc_protocol *self, struct tc_slice bytes, struct tc_kv_result *out);

/* Moves the client table of `from` to `store`. */
void tc_store_take_clients(struct tc_store *store, struct tc_store *from);

#endif
