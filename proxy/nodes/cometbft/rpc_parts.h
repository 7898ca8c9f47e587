/* Reads values out of JSON, for the files rpc*.c. Missing and invalid values are read as empty; the caller must check
 * those that it needs. */
#ifndef TC_COMETBFT_RPC_PARTS_H
#define TC_COMETBFT_RPC_PARTS_H

#include "rpc.h"

#include "proxy/wire/cometbft/keys.h"
#include "proxy/wire/cometbft/protocol_parts.h"

#include <jansson.h>

/* Largest JSON text that is parsed as a whole: the parsed tree may take a hundred times its memory. */
#define TC_RPC_PARSED_MAX ((size_t)256 << 10)

/* Parses only the values at `paths` of a long object, with the objects around them. A path is a NULL-terminated list of
 * keys from the outermost one; `paths` ends with NULL, too. NULL: a value is missing or longer than TC_RPC_PARSED_MAX,
 * the text is no object, or memory is exhausted. The caller frees the result. */
json_t *tc_rpc_parts(struct tc_slice body, const char *const *const paths[]);

const char *tc_rpc_text(const json_t *object, const char *key); /* "" if missing */
/* Copies a text, cut to `size`; bytes other than printable ASCII become '?'. */
void tc_rpc_copy(const json_t *object, const char *key, char *text, size_t size);
/* A number, which may be written as a string. 0 if it is missing, invalid or negative. */
uint64_t tc_rpc_number(const json_t *object, const char *key);
/* Decodes at most 32 bytes of hexadecimal digits; shorter values are padded with zeros. ABSENT if empty or invalid. */
struct tc_value tc_rpc_hash(const char *text);

/* A time of RFC 3339 in nanoseconds since 1970, limited to 1 … INT64_MAX; 0: the text is no time. */
int64_t tc_rpc_time_ns(const char *text);
/* The same for Base64. */
struct tc_value tc_rpc_base64_hash(const char *text);
/* Reads the key of a validator: { address, pub_key: { type, value } }, or a Cosmos SDK's { pubkey: { @type, key } }. Of
 * an unknown scheme, the address. Its `len` is 0 if the key is invalid. */
struct tc_signer_key tc_rpc_signer(const json_t *validator);

/* The hash of a header, which identifies its block. ABSENT: not a header. */
struct tc_value tc_rpc_header_hash(const json_t *header, struct tc_arena *arena);

#define TC_RPC_EVIDENCE_MAX 64 /* pieces of evidence read of one block */

/* The hash of a list of evidence as it stands in the block's header: the Merkle root over its pieces. TC_EUNSUPPORTED:
 * the hash cannot be computed, because a piece is not a pair of votes (but a light client attack) or there are more
 * than TC_RPC_EVIDENCE_MAX; any other error: a piece is invalid, so no header has this list. *root is ABSENT after
 * errors. */
int tc_rpc_evidence_hash(const json_t *list, struct tc_arena *arena, struct tc_value *root);

/* Converts a piece of evidence to the message that would carry it, with its two votes as embedded statements. Lives in
 * `arena`. TC_EUNSUPPORTED: not a pair of votes; TC_EMALFORMED; TC_ELIMIT. */
int tc_rpc_evidence(const struct tc_protocol_env *env, const json_t *piece, struct tc_arena *arena,
                    struct tc_message *out);

#endif
