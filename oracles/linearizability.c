/* Linearizability: the answers of the key-value store to its clients could come from a single store that applied
 * the operations one at a time, each at some moment between its start and its answer (Herlihy & Wing, TOPLAS'90).
 *
 * The history is judged key by key, because a history is linearizable if each key's is, and as soon as no operation on
 * the key is in progress (Wing & Gong, JPDC'93; Lowe, CPE'17). For each key the oracle holds every state that the store
 * may be in, with the open operations that the state already includes. An operation that ends must be included in one
 * of them. If no state is left, no order explains the answers. Equal states are kept once (memoisation). One operation
 * at a time on a key, which is the usual case, costs one step.
 *
 * No false alarm: an operation that its client gave up stays open for ever, since it may still be applied. The initial
 * value of a key is unknown, so the first answer defines it. A refused PUT (the store is full) changes nothing. Nothing
 * is judged if a client is Byzantine, because its operations are not known. A key with too many possible states, or
 * beyond the bound of keys, is not judged, and the result says so. Values and keys are compared by 64-bit hashes.
 * Operations of different clients are ordered by their lines, which must come from one process or from the
 * simulation. Those of a described protocol's clients are ordered by their own times (facts/history.h).
 * Where the cluster declares a weaker consistency, gets are left to consistency.c. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/history.h"
#include "oracles/facts/linear.h"
#include "oracles/facts/oracles.h"

#define KEYS_MAX    65536
#define KEYS_FIRST  64 /* initial number of entries */
#define CLIENTS_MAX (TC_NODES_MAX - TC_CLIENT_FIRST)

/* The operation that a client has in progress. */
struct outstanding {
    struct tc_linear_key *key; /* NULL: none, or a key that is not judged */
    uint64_t timestamp;
    uint32_t index;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_linear_key **keys; /* open addressing, the size is a power of two */
    uint32_t key_count, key_size;
    struct outstanding outstanding[CLIENTS_MAX];
    uint64_t judged, open, unjudged, given_up, unread;
    bool short_of_memory;
    struct tc_history history;
    uint64_t doubtful; /* keys without an order, which operations that the history lacks may explain */
};

static void linearizability_release(struct tc_oracle *o)
{
    for (uint32_t i = 0; i < o->key_size; i++) {
        if (!o->keys[i])
            continue;
        tc_linear_close(o->keys[i]);
        free(o->keys[i]);
    }
    free(o->keys);
    tc_history_free(&o->history);
}

/* ---- keys ---- */

static struct tc_linear_key **find_key_place(struct tc_linear_key **keys, uint32_t size, uint64_t hash)
{
    uint32_t at = (uint32_t)hash & (size - 1);
    while (keys[at] && keys[at]->hash != hash)
        at = (at + 1) & (size - 1);
    return &keys[at];
}

static bool grow_keys(struct tc_oracle *o)
{
    const uint32_t size = o->key_size ? o->key_size * 2 : KEYS_FIRST;
    struct tc_linear_key **keys = calloc(size, sizeof *keys);
    if (!keys)
        return false;
    for (uint32_t i = 0; i < o->key_size; i++)
        if (o->keys[i])
            *find_key_place(keys, size, o->keys[i]->hash) = o->keys[i];
    free(o->keys);
    o->keys = keys;
    o->key_size = size;
    return true;
}

/* Sets the key's name for findings: its bytes if they are printable. */
static void name_key(struct tc_linear_key *key, struct tc_slice bytes)
{
    bool printable = bytes.len > 0 && bytes.len < sizeof key->name;
    for (size_t i = 0; printable && i < bytes.len; i++)
        printable = bytes.data[i] > ' ' && bytes.data[i] < 0x7f;
    if (printable)
        memcpy(key->name, bytes.data, bytes.len);
    else
        snprintf(key->name, sizeof key->name, "#%016" PRIx64, key->hash);
}

/* NULL if there is no room; the result says so. */
static struct tc_linear_key *put_key(struct tc_oracle *o, uint64_t hash, struct tc_slice name)
{
    if (2 * (o->key_count + 1) > o->key_size && o->key_count < KEYS_MAX && !grow_keys(o)) {
        o->short_of_memory = true;
        return NULL;
    }
    struct tc_linear_key **place = find_key_place(o->keys, o->key_size, hash);
    if (*place || o->key_count == KEYS_MAX)
        return *place;
    struct tc_linear_key *key = calloc(1, sizeof *key);
    if (!key || !tc_linear_open(key)) {
        free(key);
        o->short_of_memory = true;
        return NULL;
    }
    key->hash = hash;
    name_key(key, name);
    *place = key;
    o->key_count++;
    return key;
}

/* Stops judging this key: it has too many possible states. */
static void give_up_key(struct tc_oracle *o, struct tc_linear_key *key)
{
    if (key->given_up)
        return;
    key->given_up = true;
    o->given_up++;
}

static bool is_client_traitor(const struct tc_oracle *o)
{
    for (uint32_t i = TC_CLIENT_FIRST; i < TC_NODES_MAX; i++)
        if (tc_nodeset_has(&o->env->faults->signed_for, i))
            return true;
    return false;
}

static void describe_operation(struct tc_text *t, const struct tc_linear_operation *op)
{
    static const char *const names[] = {"get", "put", "delete", "compare-and-swap"};
    tc_text_add(t, "%s, request %" PRIu64 ": %s", tc_say_who(op->client).text, op->timestamp, names[op->code]);
    if (op->code == TC_KV_COMPARE_AND_SWAP)
        tc_text_add(t, " #%04x by", (unsigned)(op->expected & 0xffff));
    if (op->code == TC_KV_PUT || op->code == TC_KV_COMPARE_AND_SWAP)
        tc_text_add(t, " #%04x", (unsigned)(op->value & 0xffff));
    if (!op->done)
        tc_text_add(t, " (no answer)");
    else if (op->result > TC_LINEAR_ABSENT)
        tc_text_add(t, " → %s#%04x", op->found ? "" : "no, there is ", (unsigned)(op->result & 0xffff));
    else
        tc_text_add(t, " → %s", op->found ? "yes" : "no");
}

static void report_no_order(struct tc_oracle *o, const struct tc_linear_key *key, const struct tc_linear_operation *op,
                            uint64_t now_ns)
{
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_linearizability, now_ns, "no-order");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "key %s: no order of the clients' operations explains the answer to ", key->name);
    tc_text_add(&t, "%s", tc_say_who(op->client).text);
    t = tc_text_begin(f.because, sizeof f.because);
    describe_operation(&t, op);
    tc_text_add(&t, " (values by the end of their hash)");
    const uint32_t first = key->recent_count > TC_LINEAR_RECENT ? key->recent_count - TC_LINEAR_RECENT : 0;
    for (uint32_t i = first; i < key->recent_count; i++) {
        t = tc_finding_fact(&f, now_ns, key->recent[i % TC_LINEAR_RECENT].client);
        describe_operation(&t, &key->recent[i % TC_LINEAR_RECENT]);
    }
    for (uint32_t i = 0; i < key->operation_count; i++) {
        if (!key->operations[i].begun || &key->operations[i] == op)
            continue;
        t = tc_finding_fact(&f, now_ns, key->operations[i].client);
        describe_operation(&t, &key->operations[i]);
    }
    o->env->report(o->env->judge, &f);
}

static void attach_line(struct tc_oracle *o, struct tc_finding *f, const struct tc_linear_operation *op)
{
    const struct tc_history_operation *logged = &o->history.operations[op->timestamp];
    struct tc_text t = tc_finding_fact(f, logged->time_ns, logged->node);
    tc_text_add(&t, "%s%s", logged->text, op->done ? "" : " (no answer)");
}

/* The same with the lines of a history, in which `timestamp` is the operation's index. */
static void report_no_order_of_lines(struct tc_oracle *o, const struct tc_linear_key *key,
                                     const struct tc_linear_operation *op)
{
    const struct tc_history_operation *logged = &o->history.operations[op->timestamp];
    struct tc_finding f;
    if (tc_history_may_lack(&o->history, logged)) {
        o->doubtful++;
        return;
    }
    tc_finding_begin(&f, &tc_oracle_linearizability, logged->time_ns, "no-order");
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "key %s: no order of the clients' operations explains the answer to client %s", key->name,
                logged->entry.client_name);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "%s", logged->text);
    const uint32_t first = key->recent_count > TC_LINEAR_RECENT ? key->recent_count - TC_LINEAR_RECENT : 0;
    for (uint32_t i = first; i < key->recent_count; i++)
        attach_line(o, &f, &key->recent[i % TC_LINEAR_RECENT]);
    for (uint32_t i = 0; i < key->operation_count; i++)
        if (key->operations[i].begun)
            attach_line(o, &f, &key->operations[i]);
    o->env->report(o->env->judge, &f);
}

/* Searches an order for the history, once no operation on the key is in progress. */
static void judge_key(struct tc_oracle *o, struct tc_linear_key *key, uint64_t now_ns)
{
    const struct tc_linear_operation *culprit = NULL;
    if (key->given_up || key->breached)
        return;
    const enum tc_linear outcome = tc_linear_judge(key, &o->judged, &culprit);
    if (outcome == TC_LINEAR_TOO_MUCH)
        give_up_key(o, key);
    key->breached = outcome == TC_LINEAR_IMPOSSIBLE;
    if (key->breached && o->history.count > 0 && !is_client_traitor(o))
        report_no_order_of_lines(o, key, culprit);
    else if (key->breached && !is_client_traitor(o))
        report_no_order(o, key, culprit, now_ns);
}

/* ---- the history ---- */

/* The client no longer waits, and the operation may or may not be applied. */
static void close_operation(struct tc_oracle *o, struct outstanding *out, uint64_t now_ns)
{
    if (!out->key)
        return;
    struct tc_linear_key *key = out->key;
    out->key = NULL;
    o->open += !key->operations[out->index].done;
    if (--key->outstanding == 0)
        judge_key(o, key, now_ns);
}

static bool is_judged(const struct tc_oracle *o, uint32_t code)
{
    return code != TC_KV_GET || o->env->protocol_env.cluster->consistency == TC_LINEARIZABLE;
}

static void record_invocation(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct outstanding *out = &o->outstanding[observation->node - TC_CLIENT_FIRST];
    struct tc_kv_operation operation;
    close_operation(o, out, observation->time_ns);
    if (o->env->protocol->operation(o->env->protocol, observation->client.operation, &operation) != 0) {
        o->unread++;
        return;
    }
    if (!is_judged(o, operation.code))
        return;
    struct tc_linear_key *key = put_key(o, tc_linear_hash(operation.key), operation.key);
    if (!key || key->given_up || key->breached) {
        o->unjudged++;
        return;
    }
    const bool swaps = operation.code == TC_KV_COMPARE_AND_SWAP;
    const int index =
        tc_linear_begin(key, &(struct tc_linear_operation){.code = (uint8_t)operation.code,
                                                           .client = observation->node,
                                                           .timestamp = observation->client.timestamp,
                                                           .value = tc_linear_hash(operation.value),
                                                           .expected = swaps ? tc_linear_hash(operation.expected) : 0});
    if (index < 0)
        give_up_key(o, key);
    else
        *out = (struct outstanding){.key = key, .timestamp = observation->client.timestamp, .index = (uint32_t)index};
}

static void record_answer(struct tc_oracle *o, const struct tc_observation *observation)
{
    struct outstanding *out = &o->outstanding[observation->node - TC_CLIENT_FIRST];
    struct tc_kv_result result;
    if (!out->key || out->timestamp != observation->client.timestamp)
        return;
    struct tc_linear_operation *op = &out->key->operations[out->index];
    if (observation->client.ok && o->env->protocol->result(o->env->protocol, observation->client.result, &result) != 0)
        o->unread++;
    else if (observation->client.ok && !tc_linear_end(out->key, out->index))
        give_up_key(o, out->key);
    else if (observation->client.ok) {
        const bool refused = op->code == TC_KV_COMPARE_AND_SWAP && !result.found && result.value.len > 0;
        op->done = true;
        op->found = result.found;
        op->result =
            refused || (op->code == TC_KV_GET && result.found) ? tc_linear_hash(result.value) : TC_LINEAR_ABSENT;
    }
    close_operation(o, out, observation->time_ns);
}

/* ---- the history of a described protocol ---- */

/* A swap that does not tell whether it swapped may have done either. */
static bool has_answer(const struct tc_history_entry *e)
{
    return e->has_return && !e->is_unknown && (e->code != TC_KV_COMPARE_AND_SWAP || e->has_found);
}

static bool begin_logged(struct tc_linear_key *key, const struct tc_history_entry *e, uint32_t index)
{
    const struct tc_linear_operation op = {.code = e->code,
                                           .timestamp = index,
                                           .value = e->value,
                                           .expected = e->expected ? e->expected : TC_LINEAR_ABSENT,
                                           .result = e->result ? e->result : TC_LINEAR_ABSENT,
                                           .done = has_answer(e),
                                           .found = e->code == TC_KV_GET ? e->result != 0 : !e->has_found || e->found,
                                           .is_vague = e->code == TC_KV_DELETE ? !e->has_found : e->result == 0};
    return tc_linear_begin(key, &op) >= 0;
}

static bool end_logged(struct tc_linear_key *key, uint32_t index)
{
    uint32_t at = 0;
    while (at < key->operation_count && key->operations[at].timestamp != index)
        at++;
    return at < key->operation_count && tc_linear_end(key, at);
}

/* All answers are known from the start, so each is judged at once, also on a key that is never idle. */
static void judge_moment(struct tc_oracle *o, const struct tc_history_moment *moment)
{
    const struct tc_history_entry *e = &o->history.operations[moment->operation].entry;
    if (!is_judged(o, e->code))
        return;
    if (!has_answer(e)) {
        o->open += !moment->ends;
        if (moment->ends || !tc_history_may_matter(&o->history, e))
            return;
    }
    struct tc_linear_key *key =
        put_key(o, e->key, (struct tc_slice){(const uint8_t *)e->key_name, strlen(e->key_name)});
    if (!key || key->given_up || key->breached)
        o->unjudged += moment->ends;
    else if (moment->ends ? !end_logged(key, moment->operation) : !begin_logged(key, e, moment->operation))
        give_up_key(o, key);
    else if (moment->ends)
        judge_key(o, key, 0);
}

static void judge_logged(struct tc_oracle *o)
{
    size_t count;
    struct tc_history_moment *moments = tc_history_order(&o->history, &count);
    o->short_of_memory |= !moments;
    for (size_t i = 0; i < count; i++)
        judge_moment(o, &moments[i]);
    free(moments);
}

/* What keeps the lines from showing linearizability. */
static void add_doubts(const struct tc_oracle *o, struct tc_text *t, struct tc_oracle_result *result)
{
    const struct tc_history *history = &o->history;
    if (history->dropped)
        tc_text_add(t, ", %" PRIu64 " more than the %d that are kept", history->dropped, TC_HISTORY_MAX);
    if (history->unread)
        tc_text_add(t, "; %" PRIu64 " lines of the history were not read: %s", history->unread, history->why);
    else if (o->doubtful)
        tc_text_add(t, "; no order explains %" PRIu64 " keys, but operations may be missing%s", o->doubtful,
                    history->is_late ? ": print each call when it begins, in a line of its own" : "");
    if (history->unread || o->doubtful || o->unjudged > o->judged)
        result->status = TC_INCONCLUSIVE;
}

static const char *find_lack(const struct tc_oracle *o)
{
    const struct tc_protocol *protocol = o->env->protocol;
    if (protocol->logs_history)
        return o->history.count + o->history.unread == 0 ? "no line of the output matches `history`" : NULL;
    if (!o->env->has_client_history)
        return "no client's history is known";
    return protocol->operation && protocol->result ? NULL : "the protocol's operations are not known";
}

static void linearizability_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_HISTORY) {
        tc_history_add(&o->history, observation);
        return;
    }
    if (observation->node < TC_CLIENT_FIRST || observation->node >= TC_NODES_MAX || !o->env->protocol->operation ||
        !o->env->protocol->result)
        return;
    if (observation->kind == TC_OBS_REQUESTED)
        record_invocation(o, observation);
    else
        record_answer(o, observation);
}

static void linearizability_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    for (uint32_t i = 0; i < CLIENTS_MAX; i++)
        close_operation(o, &o->outstanding[i], now_ns);
    if (o->history.count > 0)
        judge_logged(o);
    const char *why = find_lack(o)           ? find_lack(o)
                      : is_client_traitor(o) ? "a client is a traitor: its requests are not known"
                      : o->short_of_memory   ? "out of memory"
                                             : NULL;
    result->status = TC_HOLDS;
    result->compared = o->judged;
    snprintf(result->unit, sizeof result->unit, "answers");
    if (why) {
        tc_oracle_not_judged(result, why);
        result->foreign = !o->env->protocol->operation && !o->env->protocol->logs_history;
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s", tc_say_number(o->judged).text);
    tc_text_add(&t, is_judged(o, TC_KV_GET) ? " answers about " : " answers to writes about ");
    tc_text_add(&t, "%s keys", tc_say_number(o->key_count).text);
    if (o->open)
        tc_text_add(&t, ", %" PRIu64 " operations left open", o->open);
    if (o->given_up)
        tc_text_add(&t, ", %" PRIu64 " keys given up (too many orders to try)", o->given_up);
    if (o->unjudged)
        tc_text_add(&t, ", %" PRIu64 " operations not judged", o->unjudged);
    if (o->unread)
        tc_text_add(&t, ", %" PRIu64 " not understood", o->unread);
    if (o->env->protocol->logs_history)
        add_doubts(o, &t, result);
}

const struct tc_oracle_class tc_oracle_linearizability = {
    .name = "linearizability",
    .summary = "one store that applies operations one at a time explains all clients' answers",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) | TC_OBS_BIT(TC_OBS_HISTORY),
    .size = sizeof(struct tc_oracle),
    .observe = linearizability_observe,
    .finish = linearizability_finish,
    .release = linearizability_release,
};
