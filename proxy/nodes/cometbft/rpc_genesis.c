/* Reads the id and the first validators of a chain from genesis.json. That of a Cosmos SDK chain has the transactions
 * that create them. */
#include "network.h"
#include "rpc_internal.h"

#include <string.h>

#define REDUCTION_DIGITS 6  /* an SDK chain gives one vote for a million of its smallest unit; others keep the ratio */
#define DROPPED_DIGITS   60 /* most digits that are dropped, if stakes are larger */

/* What one of the file's lists of validators says. */
struct members {
    const struct tc_protocol_env *env;
    struct tc_cometbft_validators *set; /* if given, it gets all validators, and `env` is NULL */
    uint64_t powers[TC_REPLICAS_MAX];
    uint64_t sum;                  /* of `powers`; above TC_POWER_MAX if that is exceeded */
    uint32_t strangers;            /* validators that have no replica's key */
    struct tc_signer_key stranger; /* the last of them */
};

static void clear_members(struct members *m)
{
    *m = (struct members){.env = m->env, .set = m->set};
    if (m->set)
        m->set->height = m->set->total = m->set->count = 0;
}

static void list_member(struct tc_cometbft_validators *set, const struct tc_signer_key *key, uint64_t power)
{
    if (power == 0 || set->total++ >= TC_COMETBFT_VALIDATORS_MAX)
        return;
    set->list[set->count].key = *key;
    set->list[set->count++].power = power;
}

static void add_member(struct members *m, const json_t *validator, uint64_t power)
{
    uint8_t name[TC_PUBLIC_KEY_SIZE];
    const struct tc_signer_key key = tc_rpc_signer(validator);
    if (!tc_cometbft_key_name(&key, name) || m->sum > TC_POWER_MAX)
        return;
    const uint16_t node = m->set ? TC_NODE_NONE : tc_keyring_find(m->env->keys, m->env->cluster->n, name);
    if (m->set) {
        list_member(m->set, &key, power);
    } else if (node == TC_NODE_NONE) {
        m->strangers++;
        m->stranger = key;
        return;
    } else {
        m->powers[node] = power;
    }
    m->sum = power > TC_POWER_MAX ? power : m->sum + power;
}

static void read_validators(struct members *m, const json_t *list)
{
    clear_members(m);
    for (size_t i = 0; i < json_array_size(list); i++)
        add_member(m, json_array_get(list, i), tc_rpc_number(json_array_get(list, i), "power"));
}

/* Reads a validator's stake, which without its last `dropped` digits is its power. Amounts may exceed 64 bits, as some
 * coins have 18 decimals. */
static void read_stake(struct members *m, const json_t *message, size_t dropped)
{
    const char *amount = tc_rpc_text(json_object_get(message, "value"), "amount");
    const size_t digits = strspn(amount, "0123456789");
    uint64_t power = 0;
    if (!strstr(tc_rpc_text(message, "@type"), "MsgCreateValidator") || amount[digits])
        return;
    for (size_t i = 0; i + dropped < digits && power <= TC_POWER_MAX; i++)
        power = power * 10 + (uint64_t)(amount[i] - '0');
    add_member(m, message, power);
}

static void read_stakes(struct members *m, const json_t *list)
{
    m->sum = UINT64_MAX;
    for (size_t dropped = REDUCTION_DIGITS; m->sum > TC_POWER_MAX && dropped <= DROPPED_DIGITS; dropped++) {
        clear_members(m);
        for (size_t i = 0; i < json_array_size(list); i++) {
            const json_t *messages = json_object_get(json_object_get(json_array_get(list, i), "body"), "messages");
            for (size_t k = 0; k < json_array_size(messages); k++)
                read_stake(m, json_array_get(messages, k), dropped);
        }
    }
}

/* Reads the first list that has validators. */
static struct members read_members(const struct tc_protocol_env *env, struct tc_cometbft_validators *set,
                                   struct tc_slice text)
{
    static const char *const own[] = {"validators", NULL}; /* CometBFT, and Cosmos SDK before v0.50 */
    static const char *const nested[] = {"consensus", "validators", NULL};
    static const char *const stakes[] = {"app_state", "genutil", "gen_txs", NULL};
    static const char *const *const places[] = {own, nested, stakes};
    struct members m = {.env = env, .set = set};
    for (size_t i = 0; i < sizeof places / sizeof *places && m.sum == 0 && m.strangers == 0; i++) {
        json_auto_t *tree = tc_rpc_parts(text, (const char *const *const[]){places[i], NULL});
        const json_t *list = tree;
        for (size_t k = 0; places[i][k]; k++)
            list = json_object_get(list, places[i][k]);
        (places[i] == stakes ? read_stakes : read_validators)(&m, list);
    }
    return m;
}

bool tc_rpc_first_members(const struct tc_protocol_env *env, struct tc_slice text,
                          uint64_t powers[static TC_REPLICAS_MAX])
{
    const struct members m = read_members(env, NULL, text);
    const bool is_valid = m.sum > 0 && m.sum <= TC_POWER_MAX;
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        powers[i] = is_valid ? m.powers[i] : 0;
    return is_valid;
}

uint32_t tc_cometbft_genesis_strangers(const struct tc_protocol_env *env, struct tc_slice text,
                                       struct tc_signer_key *key)
{
    const struct members m = read_members(env, NULL, text);
    *key = m.stranger;
    return m.strangers;
}

bool tc_cometbft_genesis_validators(struct tc_slice text, struct tc_cometbft_validators *set)
{
    const struct members m = read_members(NULL, set, text);
    return m.sum > 0 && m.sum <= TC_POWER_MAX && set->count == set->total;
}

bool tc_cometbft_genesis_chain(struct tc_slice text, char id[static TC_NAME_MAX])
{
    static const char *const path[] = {"chain_id", NULL};
    json_auto_t *tree = tc_rpc_parts(text, (const char *const *const[]){path, NULL});
    tc_rpc_copy(tree, path[0], id, TC_NAME_MAX);
    return id[0] != '\0';
}
