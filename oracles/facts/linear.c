#include "linear.h"

#include <stdlib.h>

#include "proxy/base/array.h"
#include "proxy/base/random.h"

#define OPEN_MAX     48 /* in progress or open on one key at a time */
#define BATCH_MAX    1024
#define STATES_MAX   1024
#define EXPLORED_MAX 100000 /* steps for one answer */

#define UNKNOWN 0 /* value of a key that is not known yet; other values: TC_LINEAR_ABSENT or a hash */

uint64_t tc_linear_hash(struct tc_slice bytes)
{
    const uint64_t hash = tc_random_mix_bytes(0x6b76, bytes);
    return hash > TC_LINEAR_ABSENT ? hash : hash + 2;
}

/* ---- one operation on one state ---- */

/* The value after the operation, false if the answer contradicts the state. An open operation may have had any
 * answer. */
static bool apply_operation(const struct tc_linear_operation *op, uint64_t value, uint64_t *after)
{
    *after = value;
    switch (op->code) {
    case TC_KV_GET:
        if (!op->done)
            return true;
        *after = op->found ? op->result : TC_LINEAR_ABSENT;
        return value == UNKNOWN || value == *after;
    case TC_KV_PUT:
        if (!op->done || op->found)
            *after = op->value;
        return true;
    case TC_KV_DELETE:
        if (op->done && !op->is_vague && value != UNKNOWN && op->found != (value != TC_LINEAR_ABSENT))
            return false;
        *after = TC_LINEAR_ABSENT;
        return true;
    default: /* compare and swap */
        break;
    }
    if (!op->done) {
        if (value == op->expected)
            *after = op->value;
        return true;
    }
    if (op->found) {
        *after = op->value;
        return value == UNKNOWN || value == op->expected;
    }
    if (op->is_vague)
        return value != op->expected;
    if (value == UNKNOWN) /* the answer reveals the value, unless it is empty and stands for none */
        *after = op->result == TC_LINEAR_ABSENT ? UNKNOWN : op->result;
    return value == UNKNOWN || value == op->result ||
           (op->result == TC_LINEAR_ABSENT && value != op->expected &&
            value == tc_linear_hash((struct tc_slice){NULL, 0}));
}

/* ---- answers ---- */

struct search {
    struct tc_linear_state *found;
    uint32_t count, steps;
    bool spent;
};

static void add_state(struct search *s, struct tc_linear_state state)
{
    for (uint32_t i = 0; i < s->count; i++)
        if (s->found[i].value == state.value && s->found[i].included == state.included)
            return;
    if (s->count == STATES_MAX)
        s->spent = true;
    else
        s->found[s->count++] = state;
}

/* Adds all states that follow from the present ones by applying operations in progress in some order, up to the one at
 * `bit`. `found` is its own work list: the loop reaches added states later. */
static void close_search(struct search *s, const struct tc_linear_key *key, uint64_t bit)
{
    for (uint32_t i = 0; i < s->count && !s->spent; i++) {
        const struct tc_linear_state state = s->found[i];
        for (uint32_t k = 0; k < key->operation_count && !(state.included & bit) && !s->spent; k++) {
            const struct tc_linear_operation *op = &key->operations[k];
            const uint64_t own = UINT64_C(1) << op->place;
            uint64_t after;
            if (!op->begun || (state.included & own))
                continue;
            s->spent |= ++s->steps > EXPLORED_MAX;
            if (apply_operation(op, state.value, &after))
                add_state(s, (struct tc_linear_state){after, state.included | own});
        }
    }
}

/* Keeps the states that include the operation at `bit`. */
static bool keep_states(struct tc_linear_key *key, const struct search *s, uint64_t bit)
{
    uint32_t kept = 0;
    if (!TC_RESERVE(key->states, key->state_size, s->count))
        return false;
    for (uint32_t i = 0; i < s->count; i++)
        if (s->found[i].included & bit)
            key->states[kept++] = (struct tc_linear_state){s->found[i].value, s->found[i].included & ~bit};
    key->state_count = kept;
    return true;
}

/* Applies the answer of the operation: keeps the states that explain it. */
static enum tc_linear apply_answer(struct tc_linear_key *key, const struct tc_linear_operation *op)
{
    const uint64_t bit = UINT64_C(1) << op->place;
    struct tc_linear_state *only = &key->states[0];
    if (key->places == bit && key->state_count == 1 && !only->included) /* no other operation is in progress */
        return apply_operation(op, only->value, &only->value) ? TC_LINEAR_FINE : TC_LINEAR_IMPOSSIBLE;
    struct tc_linear_state found[STATES_MAX];
    struct search search = {.found = found};
    for (uint32_t i = 0; i < key->state_count; i++)
        add_state(&search, key->states[i]);
    close_search(&search, key, bit);
    if (search.spent || !keep_states(key, &search, bit))
        return TC_LINEAR_TOO_MUCH;
    return key->state_count > 0 ? TC_LINEAR_FINE : TC_LINEAR_IMPOSSIBLE;
}

static bool take_bit(struct tc_linear_key *key, struct tc_linear_operation *op)
{
    const uint64_t room = ~key->places & ((UINT64_C(1) << OPEN_MAX) - 1);
    if (room == 0)
        return false;
    op->place = (uint8_t)__builtin_ctzll(room);
    op->begun = true;
    key->places |= UINT64_C(1) << op->place;
    return true;
}

static void free_bit(struct tc_linear_key *key, struct tc_linear_operation *op)
{
    op->begun = false;
    key->places &= ~(UINT64_C(1) << op->place);
    key->recent[key->recent_count++ % TC_LINEAR_RECENT] = *op;
}

/* Drops finished operations; open ones stay. */
static void forget_finished(struct tc_linear_key *key)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < key->operation_count; i++)
        if (key->operations[i].begun)
            key->operations[kept++] = key->operations[i];
    key->operation_count = kept;
    key->moment_count = 0;
}

enum tc_linear tc_linear_judge(struct tc_linear_key *key, uint64_t *answers, const struct tc_linear_operation **culprit)
{
    for (uint32_t i = 0; i < key->moment_count; i++) {
        struct tc_linear_operation *op = &key->operations[key->moments[i].operation];
        if (!key->moments[i].ends) {
            if ((op->done || op->code != TC_KV_GET) &&
                !take_bit(key, op)) /* a GET without an answer changes no state */
                return TC_LINEAR_TOO_MUCH;
            continue;
        }
        const enum tc_linear outcome = apply_answer(key, op);
        *answers += outcome != TC_LINEAR_TOO_MUCH;
        *culprit = op;
        if (outcome != TC_LINEAR_FINE)
            return outcome;
        free_bit(key, op);
    }
    forget_finished(key);
    return TC_LINEAR_FINE;
}

/* ---- the history ---- */

static bool note_moment(struct tc_linear_key *key, uint32_t operation, bool ends)
{
    if (key->moment_count == BATCH_MAX)
        return false;
    if (!TC_RESERVE(key->moments, key->moment_size, key->moment_count + 1))
        return false;
    key->moments[key->moment_count++] = (struct tc_linear_moment){.operation = operation, .ends = ends};
    return true;
}

int tc_linear_begin(struct tc_linear_key *key, const struct tc_linear_operation *operation)
{
    if (!TC_RESERVE(key->operations, key->operation_size, key->operation_count + 1) ||
        !note_moment(key, key->operation_count, false))
        return -1;
    key->operations[key->operation_count] = *operation;
    key->outstanding++;
    return (int)key->operation_count++;
}

bool tc_linear_end(struct tc_linear_key *key, uint32_t index)
{
    return note_moment(key, index, true);
}

bool tc_linear_open(struct tc_linear_key *key)
{
    key->states = malloc(2 * sizeof *key->states);
    if (!key->states)
        return false;
    key->state_size = 2;
    key->states[0] = (struct tc_linear_state){.value = UNKNOWN};
    key->state_count = 1;
    return true;
}

void tc_linear_close(struct tc_linear_key *key)
{
    free(key->operations);
    free(key->moments);
    free(key->states);
}
