/* Arbitrary bytes as responses to every RPC request that turncoat sends to a CometBFT node: no crash, observations are
 * well-formed, and a polling round ends. */
#include "proxy/nodes/cometbft/network.h"
#include "proxy/nodes/cometbft/rpc.h"
#include "proxy/wire/cometbft/protocol.h"

#include <stdlib.h>
#include <string.h>

#define QUESTIONS_MAX 200 /* in one round: headers, then three details of at most 64 heights */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_observation(void *self, const struct tc_observation *o)
{
    uint64_t *last = self;
    switch (o->kind) {
    case TC_OBS_EXECUTED:
        if (o->executed.value.state != TC_VALUE_BYTES || o->executed.sequence < *last)
            abort();
        *last = o->executed.sequence;
        break;
    case TC_OBS_ACCUSED:
        if (!o->accused.message || o->accused.message->statement_count != 3)
            abort();
        break;
    case TC_OBS_MEMBER:
        if (o->member.index >= o->member.count)
            abort();
        break;
    case TC_OBS_TRANSACTION:
    case TC_OBS_BYPASS:
    case TC_OBS_STABLE:
        break;
    case TC_OBS_OVERFLOW:
    case TC_OBS_NOTE:
        if (!o->text || !o->text[0])
            abort();
        break;
    default:
        abort();
    }
}

/* The same bytes as each text from which the map of a running cluster is read. */
static void read_network(struct tc_slice text)
{
    static struct tc_cometbft_peers peers;
    static struct tc_cometbft_validators set;
    struct tc_cometbft_status status;
    struct tc_socket_end address = {.ip = {[10] = 0xff, [11] = 0xff, 10, 0, 0, 2}};
    char id[TC_IDENTITY_ID_SIZE];
    set.count = 0;
    if ((tc_cometbft_status_parse(text, &status) && strlen(status.info.id) != 40) ||
        (tc_cometbft_peers_parse(text, &peers) && peers.count > TC_COMETBFT_PEERS_MAX) ||
        (tc_cometbft_validators_parse(text, &set) && set.count > set.total) ||
        (tc_cometbft_genesis_validators(text, &set) && set.count == 0) ||
        (tc_cometbft_list_find(text, &address, id) && !tc_cometbft_list_has(text, id)))
        abort();
    (void)tc_cometbft_commit_parse(text, &set);
    (void)tc_cometbft_block_interval_ns(text);
    free(tc_cometbft_book_parse(text));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char status[] = "{\"result\":{\"node_info\":{\"network\":\"x\"},\"sync_info\":{}}}";
    char path[TC_RPC_PATH_MAX];
    struct tc_cluster cluster = {.id = "x", .n = 4, .f = 1};
    const struct tc_protocol_env env = {.cluster = &cluster, .keys = tc_keyring_new(TC_SCHEME_ED25519)};
    struct tc_rpc *rpc = tc_cometbft_rpc.create(&env, 0, size % 2 == 0);
    struct tc_error err = {0};
    uint64_t last = 0;
    const struct tc_slice answer = {data, size};
    if (!rpc || !env.keys)
        abort();
    if (size > 0 && (data[0] & 1)) { /* the bytes are the response to the first request, or to the later ones */
        tc_cometbft_rpc.ask(rpc, path);
        tc_cometbft_rpc.answer(rpc, (struct tc_slice){(const uint8_t *)status, sizeof status - 1}, check_observation,
                               &last, &err);
    }
    int questions = 0;
    for (int round = 0; round < 3; round++)
        while (tc_cometbft_rpc.ask(rpc, path)) {
            if (tc_cometbft_rpc.answer(rpc, answer, check_observation, &last, &err) < 0)
                break;
            if (++questions > 3 * QUESTIONS_MAX)
                abort();
        }
    for (enum tc_errand_kind kind = 0; kind <= TC_ERRAND_MEMPOOL; kind++)
        tc_cometbft_load.read(&(struct tc_errand){.kind = kind}, answer, check_observation, &last);
    read_network(answer);
    tc_cometbft_rpc.destroy(rpc);
    tc_keyring_free(env.keys);
    return 0;
}
