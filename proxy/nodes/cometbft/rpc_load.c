/* The JSON-RPC requests of the built-in load, and their responses. A transaction has the form KEY=VALUE, which the
 * example application kvstore accepts. */
#include "proxy/wire/cometbft/transactions.h"
#include "rpc_parts.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL(method) "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" method "\",\"params\":"
#define BASE64       sodium_base64_VARIANT_ORIGINAL
#define MARKS_MAX    4096 /* commas and opening brackets of a long response that is parsed */

/* They reach the application, the block store, the index, and the locks of the consensus state and the mempool. */
static const char *const queries[] = {
    CALL("abci_query") "{\"path\":\"/cosmos.bank.v1beta1.Query/TotalSupply\"}}",
    CALL("abci_info") "{}}",
    CALL("block") "{}}",
    CALL("block_results") "{}}",
    CALL("tx_search") "{\"query\":\"tx.height>0\",\"per_page\":\"1\"}}",
    CALL("dump_consensus_state") "{}}",
    CALL("unconfirmed_txs") "{\"limit\":\"1\"}}",
    CALL("validators") "{}}",
};

static int append_text(struct tc_bytes *body, const char *text)
{
    return tc_bytes_append(body, (struct tc_slice){(const uint8_t *)text, strlen(text)});
}

static int write_transaction(struct tc_errand *errand, struct tc_bytes *body)
{
    const size_t len = errand->transaction.bytes, text_size = sodium_base64_encoded_len(len, BASE64);
    assert(len >= TC_TRANSACTION_BYTES_MIN);
    char *bytes = malloc(len + text_size);
    if (!bytes)
        return TC_EMEMORY;
    const size_t key_len = (size_t)snprintf(bytes, len, "turncoat-%016" PRIx64 "=", errand->number);
    memset(bytes + key_len, 'x', len - key_len);
    errand->transaction = tc_cometbft_name_transaction((struct tc_slice){(const uint8_t *)bytes, len});
    const char *text = sodium_bin2base64(bytes + len, text_size, (const uint8_t *)bytes, len, BASE64);
    const bool has_failed = append_text(body, CALL("broadcast_tx_sync") "{\"tx\":\"") || append_text(body, text) ||
                            append_text(body, "\"}}");
    free(bytes);
    return has_failed ? TC_EMEMORY : 0;
}

static int write_request(struct tc_errand *errand, struct tc_bytes *body)
{
    if (errand->kind == TC_ERRAND_TRANSACTION)
        return write_transaction(errand, body);
    if (errand->kind == TC_ERRAND_QUERY)
        return append_text(body, queries[errand->number % (sizeof queries / sizeof *queries)]);
    return append_text(body, CALL("unconfirmed_txs") "{\"limit\":\"100\"}}"); /* CometBFT lists no more */
}

static struct tc_observation make_observation(uint16_t node, enum tc_transaction_stage stage,
                                              struct tc_transaction transaction)
{
    return (struct tc_observation){
        .kind = TC_OBS_TRANSACTION,
        .node = node,
        .peer = TC_NODE_NONE,
        .text = "",
        .transaction = {.hash = transaction.hash, .bytes = transaction.bytes, .stage = (uint8_t)stage}};
}

/* The mempool refuses with an error, and the application with a code. */
static bool read_receipt(const struct tc_errand *errand, const json_t *answer, tc_rpc_tell_fn *tell, void *self)
{
    const json_t *error = json_object_get(answer, "error"), *result = json_object_get(answer, "result");
    char reason[120];
    if (!json_is_object(error) && !json_is_integer(json_object_get(result, "code")))
        return false;
    struct tc_observation o = make_observation(errand->node, TC_TRANSACTION_ACCEPTED, errand->transaction);
    if (error || tc_rpc_number(result, "code") != 0) {
        tc_rpc_copy(error ? error : result, error ? "data" : "log", reason, sizeof reason);
        if (!reason[0])
            snprintf(reason, sizeof reason, "code %lld",
                     json_integer_value(json_object_get(error ? error : result, "code")));
        o.transaction.stage = TC_TRANSACTION_REFUSED;
        o.text = reason;
    }
    tell(self, &o);
    return true;
}

static bool decode_transaction(const json_t *text, struct tc_transaction *out)
{
    size_t len = json_string_length(text);
    uint8_t *bytes = json_is_string(text) ? malloc(len + 1) : NULL;
    const bool is_valid =
        bytes && sodium_base642bin(bytes, len, json_string_value(text), len, NULL, &len, NULL, BASE64) == 0;
    if (is_valid)
        *out = tc_cometbft_name_transaction((struct tc_slice){bytes, len});
    free(bytes);
    return is_valid;
}

static bool read_mempool(uint16_t node, const json_t *result, tc_rpc_tell_fn *tell, void *self)
{
    const json_t *list = json_object_get(result, "txs");
    struct tc_transaction transaction;
    size_t count = 0;
    if (!json_object_get(result, "total"))
        return false;
    for (; decode_transaction(json_array_get(list, count), &transaction); count++) {
        const struct tc_observation held = make_observation(node, TC_TRANSACTION_HELD, transaction);
        tell(self, &held);
    }
    const bool is_whole = count >= tc_rpc_number(result, "total");
    const struct tc_observation end = make_observation(
        node, is_whole ? TC_TRANSACTION_ALL_LISTED : TC_TRANSACTION_SOME_LISTED, (struct tc_transaction){0});
    tell(self, &end);
    return true;
}

/* A long text of few values takes little more memory when it is parsed. */
static bool can_parse(struct tc_slice body)
{
    size_t marks = 0;
    for (size_t i = 0; body.len > TC_RPC_PARSED_MAX && i < body.len; i++)
        marks += body.data[i] == ',' || body.data[i] == '[' || body.data[i] == '{';
    return body.len > 0 && marks <= MARKS_MAX;
}

static bool read_response(const struct tc_errand *errand, struct tc_slice body, tc_rpc_tell_fn *tell, void *self)
{
    if (errand->kind == TC_ERRAND_QUERY) /* an error is an answer too, since a node need not have an index */
        return body.len > 0 && body.data[0] == '{';
    json_auto_t *answer = can_parse(body) ? json_loadb((const char *)body.data, body.len, 0, NULL) : NULL;
    return errand->kind == TC_ERRAND_MEMPOOL ? read_mempool(errand->node, json_object_get(answer, "result"), tell, self)
                                             : read_receipt(errand, answer, tell, self);
}

const struct tc_load_class tc_cometbft_load = {.write = write_request, .read = read_response};
