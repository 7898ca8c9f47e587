/* Each transaction that a correct node has accepted is decided once within the bound, or leaves all mempools.
 *
 * A node has accepted a transaction if it gossips it, or tells the built-in load so. A node that sent or received it
 * may hold it until its process ends, or until it lists its whole mempool without it. Mempools are listed only while a
 * transaction is overdue.
 *
 * A wait begins anew while an attack is active, when the transaction reaches a further node, and when an older one is
 * decided. So a backlog that drains breaks no bound. A transaction is stuck if the bound is over, blocks with room have
 * passed it over, and more than f replicas still list it, so that some of them have proposed. The limits of bytes and
 * gas are not known: a block has room if it holds no accepted transaction, or at most half as much as another block.
 * The same holds for a transaction that fewer nodes have, if each of them still lists it and follows the chain. If its
 * only holder does not vote and has never gossiped it, every block counts, with or without room.
 *
 * A second decision is a repeat if the built-in load sent the transaction, or no node gossiped it after the first one.
 * Gossip that begins again after a silence shows that a client sent it again. Other gossip leaves the claim open.
 * A node that has restarted cannot know an older transaction, so gossip to it also counts as a new submission. */
#include "inclusion.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/work.h"
#include "proxy/base/words.h"

#define ROWS_MAX     131072              /* transactions that are remembered */
#define PASSED_MIN   8                   /* blocks with room that pass over a stuck transaction; also at least n */
#define IGNORED_MIN  5                   /* if so many wait and none is decided, the chain ignores all transactions */
#define IN_FLIGHT_NS UINT64_C(500000000) /* a node may take so long to check a transaction and pass it on */

static bool inclusion_init(struct tc_oracle *o)
{
    o->cutoff_ns = TC_NEVER_NS;
    o->class = o->env->protocol->transactions;
    if (!o->class)
        return true;
    o->blocks = o->class->create();
    o->rows = tc_table_new(ROWS_MAX, sizeof(struct row));
    return o->blocks && o->rows;
}

static void inclusion_release(struct tc_oracle *o)
{
    if (o->class)
        o->class->destroy(o->blocks);
    tc_table_free(o->rows);
}

static void begin_wait(struct row *row, uint64_t now_ns)
{
    row->since_ns = now_ns;
    row->missed = row->passed = 0;
    row->witnesses = (struct tc_nodeset){0};
}

/* Whether only a node without a vote has it, and has never passed it on. Such a node proposes no block, so full blocks
 * do not explain the wait. */
static bool is_kept_back(const struct tc_oracle *o, const struct row *row)
{
    const struct tc_protocol_env *env = &o->env->protocol_env;
    if (row->gossiped_ns > 0 || tc_nodeset_count(&row->holders) != 1)
        return false;
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, TC_SEQUENCE_LATEST) : NULL;
    return set ? tc_powers_sum(set, &row->holders) == 0 : row->origin >= tc_cluster_voters(env->cluster);
}

/* The index of the oldest row that may wait. Most rows of a long run precede it, and need not be read for each block.
 */
static uint32_t find_open_index(struct tc_oracle *o)
{
    const uint64_t dropped = tc_table_forgotten(o->rows);
    uint32_t index = o->open_place > dropped ? (uint32_t)(o->open_place - dropped) : 0;
    const struct row *row;
    while ((row = tc_table_row(o->rows, index)) != NULL && (row->sequence > 0 || tc_nodeset_empty(&row->holders)))
        index++;
    o->open_place = dropped + index;
    return index;
}

static void review_waits(struct tc_oracle *o, uint64_t now_ns)
{
    struct row *row;
    uint32_t ignored = 0;
    o->env->pace->needs_mempools = false;
    for (uint32_t i = find_open_index(o); (row = tc_table_row(o->rows, i)) != NULL; i++) {
        if (o->is_disturbed)
            begin_wait(row, now_ns);
        if (!is_overdue(o, row, now_ns))
            continue;
        o->env->pace->needs_mempools = true;
        ignored += row->since_ns >= o->decided_ns && row->passed >= OVERDUE_BLOCKS;
    }
    o->is_ignoring = ignored >= IGNORED_MIN;
}

/* An attack may halt the chain, so that no block begins the waits anew. */
static void record_faults(struct tc_oracle *o, uint64_t now_ns)
{
    const bool is_disturbed = o->env->faults->active || o->env->faults->away;
    if (is_disturbed == o->is_disturbed)
        return;
    o->is_disturbed = true;
    review_waits(o, now_ns);
    o->is_disturbed = is_disturbed;
}

/* ---- findings ---- */

static void describe_transaction(struct tc_text *t, const struct row *row)
{
    tc_text_add(t, "transaction %s of %s bytes", tc_say_value(&row->transaction.hash).text,
                tc_say_number(row->transaction.bytes).text);
}

/* Returns the finding's text, which begins with the transaction. */
static struct tc_text begin_finding(struct tc_finding *f, const char *cause, const struct row *row, uint64_t now_ns)
{
    tc_finding_begin(f, &tc_oracle_inclusion, now_ns, cause);
    struct tc_text t = tc_finding_fact(f, row->accepted_ns, row->origin);
    tc_text_add(&t, "replica %u accepted the transaction with the hash ", row->origin);
    for (size_t i = 0; i < TC_VALUE_SIZE; i++)
        tc_text_add(&t, "%02X", row->transaction.hash.bytes[i]);
    t = tc_text_begin(f->text, sizeof f->text);
    describe_transaction(&t, row);
    return t;
}

static void report_stuck(struct tc_oracle *o, const struct row *row, uint64_t now_ns)
{
    struct tc_finding f;
    const bool is_ignored = o->is_ignoring && row->since_ns >= o->decided_ns;
    if (is_ignored ? o->has_ignored : o->has_stuck)
        return;
    o->has_stuck = true;
    o->has_ignored |= is_ignored;
    struct tc_text t = begin_finding(&f, is_ignored ? "none-included" : "stuck", row, now_ns);
    tc_text_add(&t, " was left out of %" PRIu32 " blocks in ", row->missed);
    tc_text_add(&t, "%s", tc_say_duration(tc_since_ns(now_ns, row->since_ns)).text);
    tc_text_add(&t, "%s", is_ignored ? ", like every other accepted transaction" : ", although blocks had room");
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "it is still in the mempools of %s, and no attack was active (bound %s)",
                tc_say_whos(&row->witnesses).text, tc_say_duration(tc_pace_single_bound_ns(o->env->pace, o->env)).text);
    o->env->report(o->env->judge, &f);
}

/* Reports a transaction that waits beyond its bound at all of its few holders. A node gossips it only once on a
 * connection, so it is not to blame if a copy was lost. */
static void check_held(struct tc_oracle *o, const struct row *row, uint64_t now_ns)
{
    struct tc_finding f;
    if (o->has_held || !is_waiting(row) || row->is_unsure || row->undelivered > 0 ||
        !tc_nodeset_equal(&row->holders, &row->witnesses) ||
        tc_bound_of(&o->env->protocol_env, &row->witnesses, TC_SEQUENCE_LATEST) != TC_BOUND_WITHIN)
        return;
    for (uint16_t node = 0; node < o->env->protocol_env.cluster->n; node++)
        if (tc_nodeset_has(&row->holders, node) && !tc_inclusion_is_following(o, node))
            return;
    o->has_held = true;
    struct tc_text t = begin_finding(&f, "held", row, now_ns);
    f.suspects = row->holders;
    tc_text_add(&t, " has waited only at %s for %" PRIu32 " blocks in %s", tc_say_whos(&row->holders).text, row->missed,
                tc_say_duration(tc_since_ns(now_ns, row->since_ns)).text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "no other node has it in its mempool, %s no attack was active (bound %s)",
                is_kept_back(o, row) ? "since it was never passed on, although" : "although blocks had room and",
                tc_say_duration(tc_pace_single_bound_ns(o->env->pace, o->env)).text);
    o->env->report(o->env->judge, &f);
}

static void report_repeat(struct tc_oracle *o, const struct row *row, uint64_t now_ns)
{
    struct tc_finding f;
    o->has_repeat = true;
    struct tc_text t = begin_finding(&f, "decided-twice", row, now_ns);
    f.has_sequence = true;
    f.sequence = o->top;
    tc_text_add(&t, " was decided at %s and again at %s", tc_say_sequence(o->env->protocol, row->sequence).text,
                tc_say_sequence(o->env->protocol, o->top).text);
    snprintf(f.because, sizeof f.because, "%s",
             row->is_own ? "the built-in load sent it only once"
                         : "no node gossiped it in between, as it would if a client had sent it again");
    o->env->report(o->env->judge, &f);
}

/* ---- gossip and answers ---- */

static struct row *put_row(struct tc_oracle *o, const struct tc_transaction *transaction)
{
    const struct row *oldest = tc_table_row(o->rows, 0);
    const bool was_waiting = oldest && is_waiting(oldest);
    const uint64_t dropped = tc_table_forgotten(o->rows);
    bool is_fresh;
    struct row *row = tc_table_put(o->rows, tc_work_value_key(transaction->hash.bytes), &is_fresh);
    o->forgotten += was_waiting && tc_table_forgotten(o->rows) > dropped;
    if (is_fresh)
        row->place = o->places++;
    row->transaction = *transaction;
    return row;
}

static void add_holder(struct tc_oracle *o, struct row *row, uint16_t node, uint64_t now_ns)
{
    if (!tc_oracle_binds(o->env, node) || tc_nodeset_has(&row->holders, node))
        return;
    tc_nodeset_add(&row->holders, node);
    if (row->sequence == 0 && row->place < o->open_place)
        o->open_place = row->place;
    begin_wait(row, now_ns);
}

static void record_acceptance(struct tc_oracle *o, struct row *row, uint16_t node, uint64_t now_ns)
{
    add_holder(o, row, node, now_ns);
    if (row->number > 0 || !tc_oracle_binds(o->env, node))
        return;
    row->number = ++o->accepted;
    row->accepted_ns = now_ns;
    row->origin = node;
    o->answers[node].accepted++;
    o->decided += row->sequence > 0;
}

/* Whether the node can have the decided transaction that it gossips only from a client. */
static bool is_sent_again(const struct tc_oracle *o, const struct row *row, uint16_t node, uint64_t now_ns)
{
    return row->sequence > 0 && !row->is_own && node < TC_REPLICAS_MAX && o->tops[node] >= row->sequence &&
           now_ns > tc_max(row->gossiped_ns, row->decided_ns) + IN_FLIGHT_NS;
}

static void record_gossip(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const uint64_t now_ns = observation->time_ns;
    struct tc_transaction transaction;
    for (size_t i = 0; o->class->read_gossip(m->statements, i, &transaction); i++) {
        struct row *row = put_row(o, &transaction);
        if (observation->message.delivered && row->sequence > 0 && m->to < TC_REPLICAS_MAX)
            row->is_resubmitted |= row->sequence <= o->unknown_tops[m->to];
        if (observation->message.sent && !m->touched) {
            if (is_sent_again(o, row, m->from, now_ns))
                *row = (struct row){.transaction = transaction, .place = row->place};
            record_acceptance(o, row, m->from, now_ns);
        }
        if (observation->message.delivered)
            add_holder(o, row, m->to, now_ns);
        row->undelivered += m->touched ? 0 : observation->message.sent - observation->message.delivered;
        row->gossiped_ns = now_ns;
        row->is_echoed = row->sequence > 0;
    }
}

static void record_held(struct tc_oracle *o, struct row *row, uint16_t node, uint64_t now_ns)
{
    record_acceptance(o, row, node, now_ns);
    row->listing = o->listings + 1;
    if (!is_waiting(row) || !tc_oracle_binds(o->env, node) || row->passed < PASSED_MIN ||
        row->passed < o->env->protocol_env.cluster->n || tc_since_ns(now_ns, row->since_ns) <= get_limit_ns(o))
        return;
    tc_nodeset_add(&row->witnesses, node);
    if (tc_bound_of(&o->env->protocol_env, &row->witnesses, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND)
        report_stuck(o, row, now_ns);
    check_held(o, row, now_ns);
}

/* The node has listed its whole mempool, or has lost it with its process. */
static void remove_holder(struct tc_oracle *o, uint16_t node, bool has_listed, uint64_t now_ns)
{
    struct row *row;
    for (uint32_t i = find_open_index(o); (row = tc_table_row(o->rows, i)) != NULL; i++) {
        const bool is_new = now_ns < tc_max(row->accepted_ns, row->gossiped_ns) + IN_FLIGHT_NS;
        if (!tc_nodeset_has(&row->holders, node) || (has_listed && (row->listing == o->listings || is_new)))
            continue;
        tc_nodeset_remove(&row->holders, node);
        tc_nodeset_remove(&row->witnesses, node);
        row->is_evicted |= has_listed;
        check_held(o, row, now_ns);
    }
}

static void record_answer(struct tc_oracle *o, const struct tc_observation *answer)
{
    const struct tc_transaction transaction = {answer->transaction.hash, answer->transaction.bytes};
    const enum tc_transaction_stage stage = answer->transaction.stage;
    if (stage == TC_TRANSACTION_ACCEPTED || stage == TC_TRANSACTION_REFUSED)
        tc_inclusion_record_receipt(o, answer);
    if (stage == TC_TRANSACTION_ACCEPTED) {
        struct row *row = put_row(o, &transaction);
        row->is_own = true;
        record_acceptance(o, row, answer->node, answer->time_ns);
    } else if (stage == TC_TRANSACTION_REFUSED) {
        if (o->refused++ == 0)
            snprintf(o->refusal, sizeof o->refusal, "%s", answer->text);
    } else if (stage == TC_TRANSACTION_HELD) {
        record_held(o, put_row(o, &transaction), answer->node, answer->time_ns);
    } else {
        o->listings++;
        if (stage == TC_TRANSACTION_ALL_LISTED)
            remove_holder(o, answer->node, true, answer->time_ns);
    }
}

/* ---- blocks ---- */

/* Returns its number if it was accepted and not decided before, else UINT64_MAX. */
static uint64_t record_decided(struct tc_oracle *o, struct row *row, uint64_t now_ns)
{
    const bool is_first = row->number > 0 && row->sequence == 0;
    if (is_first) {
        o->decided++;
        o->slowest_ns = tc_max(o->slowest_ns, tc_since_ns(now_ns, row->accepted_ns));
    } else if (row->number > 0 && row->is_echoed && !row->is_own) {
        o->doubled += !row->is_resubmitted;
    } else if (row->number > 0 && !row->is_resubmitted && !o->has_repeat) {
        report_repeat(o, row, now_ns);
    }
    if (row->number > 0)
        o->decided_ns = now_ns;
    row->sequence = o->top;
    row->decided_ns = now_ns;
    return is_first ? row->number : UINT64_MAX;
}

static void record_block(struct tc_oracle *o, uint64_t sequence, const struct tc_value *value, uint64_t now_ns)
{
    const struct tc_transaction *list;
    struct row *row;
    size_t count;
    uint64_t bytes = 0, oldest = UINT64_MAX;
    assert(sequence > o->top);
    const bool is_read =
        o->class->read_block(o->blocks, sequence, value, &list, &count) && (o->top == 0 || sequence == o->top + 1);
    o->top = sequence;
    for (size_t i = 0; i < count; i++) {
        const uint64_t number = record_decided(o, put_row(o, &list[i]), now_ns);
        oldest = number < oldest ? number : oldest;
        bytes += list[i].bytes;
    }
    o->count_max = count > o->count_max ? count : o->count_max;
    o->bytes_max = bytes > o->bytes_max ? bytes : o->bytes_max;
    const bool has_room = oldest == UINT64_MAX || (2 * count <= o->count_max && 2 * bytes <= o->bytes_max);
    o->has_backlog = false;
    for (uint32_t i = find_open_index(o); (row = tc_table_row(o->rows, i)) != NULL; i++) {
        if (!is_waiting(row))
            continue;
        o->has_backlog |= row->accepted_ns < o->block_ns && !has_room;
        row->is_unsure |= !is_read;
        row->missed++;
        if (oldest < row->number)
            begin_wait(row, now_ns);
        else if (is_read && (has_room || is_kept_back(o, row)))
            row->passed++;
        else
            row->passed -= row->passed > 0;
    }
    o->block_ns = now_ns;
    review_waits(o, now_ns);
}

static void record_message(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->statement_count > 0 && m->statements->kind == TC_KIND_REQUEST)
        record_gossip(o, observation);
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (m->statements[i].has_sequence && m->statements[i].sequence > o->top)
            o->class->collect(o->blocks, &m->statements[i]);
}

static void inclusion_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (!o->class)
        return;
    if (observation->kind == TC_OBS_MESSAGE) {
        record_message(o, observation);
    } else if (observation->kind == TC_OBS_TRANSACTION) {
        record_answer(o, observation);
    } else if (observation->kind == TC_OBS_NODE_EXIT) {
        remove_holder(o, observation->node, false, observation->time_ns);
        if (observation->node < TC_REPLICAS_MAX) /* its last decision may not have been reported */
            o->unknown_tops[observation->node] = o->top + 1;
    } else if (observation->kind == TC_OBS_FAULTS) {
        record_faults(o, observation->time_ns);
    } else if (observation->kind == TC_OBS_PHASE) {
        o->phase = observation->phase.phase;
        if (o->phase == TC_RUN_DURING) /* it may begin again */
            o->cutoff_ns = TC_NEVER_NS;
    } else if (tc_oracle_binds(o->env, observation->node)) {
        o->tops[observation->node] = observation->executed.sequence;
        if (observation->executed.sequence > o->top && observation->executed.value.state == TC_VALUE_BYTES)
            record_block(o, observation->executed.sequence, &observation->executed.value, observation->time_ns);
    }
}

/* ---- the end ---- */

static void inclusion_tick(struct tc_oracle *o, uint64_t now_ns)
{
    if (o->phase == TC_RUN_AFTER && o->cutoff_ns == TC_NEVER_NS)
        o->cutoff_ns = now_ns;
    if (o->class)
        review_waits(o, now_ns);
}

static bool is_claimed(const struct tc_oracle *o)
{
    return o->env->claims_liveness || tc_list_has(o->env->require, tc_oracle_inclusion.name);
}

static bool inclusion_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    const struct row *row;
    if (!o->class || phase != TC_RUN_AFTER || !(o->is_ignoring || is_claimed(o)))
        return false;
    for (uint32_t i = 0; (row = tc_table_row(o->rows, i)) != NULL; i++)
        if (is_waiting(row) && row->accepted_ns <= o->cutoff_ns &&
            tc_since_ns(now_ns, row->since_ns) / TC_HALT_BOUNDS < get_limit_ns(o))
            return true;
    return false;
}

/* The accepted transactions that were not decided. */
struct rest {
    uint64_t evicted, lost, recent, open;
    const struct row *first; /* of the open ones */
};

static struct rest count_rest(const struct tc_oracle *o, uint64_t now_ns)
{
    const bool was_awaited = o->cutoff_ns != TC_NEVER_NS && is_claimed(o);
    const struct row *row;
    struct rest rest = {0};
    for (uint32_t i = 0; (row = tc_table_row(o->rows, i)) != NULL; i++) {
        if (row->number == 0 || row->sequence > 0)
            continue;
        if (!is_waiting(row) && !row->is_unsure) {
            rest.evicted += row->is_evicted;
            rest.lost += !row->is_evicted;
        } else if (is_waiting(row) && (was_awaited ? row->accepted_ns > o->cutoff_ns
                                                   : tc_since_ns(now_ns, row->accepted_ns) <= get_limit_ns(o))) {
            rest.recent++;
        } else if (rest.open++ == 0) {
            rest.first = row;
        }
    }
    return rest;
}

static void add_count(struct tc_text *t, uint64_t count, const char *what)
{
    if (count == 0)
        return;
    tc_text_add(t, ", %s %s", tc_say_number(count).text, what);
}

static void describe_open(const struct tc_oracle *o, const struct row *row, uint64_t now_ns, struct tc_text *t)
{
    describe_transaction(t, row);
    if (row->is_unsure) {
        tc_text_add(t, " may be in a block that could not be read from the messages");
    } else if (tc_since_ns(now_ns, row->since_ns) <= get_limit_ns(o)) {
        tc_text_add(t, " still waited when the run ended%s", o->env->wait_advice);
    } else if (row->listing == 0) {
        tc_text_add(t, " was not decided, and no answer over rpc shows whether it was evicted by ");
        tc_text_add(t, "%s", tc_say_whos(&row->holders).text);
    } else if (!tc_nodeset_empty(&row->witnesses)) {
        tc_text_add(t, " still waits at %s, but the others may have it too, or its gossip was lost",
                    tc_say_whos(&row->witnesses).text);
    } else {
        tc_text_add(t, " still waits in a mempool, but too few blocks are known to have had room for it");
    }
}

static void inclusion_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    snprintf(result->unit, sizeof result->unit, "transactions");
    result->compared = o->decided;
    if (o->accepted + o->refused == 0) {
        result->foreign = true;
        tc_oracle_not_judged(result, o->class ? "no transaction was seen: load = { transactions = 10 } sends some"
                                              : "the protocol has no mempool; client-progress judges its requests");
        return;
    }
    const struct rest rest = count_rest(o, now_ns);
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    result->status = TC_NOT_JUDGED;
    if (o->accepted == 0) {
        result->foreign = true;
        tc_text_add(&t,
                    "the chain refused all transactions of the built-in load, which are unsigned (\"%s\"): let a "
                    "client of yours send valid ones, with load = { start = \"…\" }",
                    o->refusal);
    } else if (o->has_stuck || o->has_held || o->has_repeat) {
        tc_text_add(&t, "a transaction was %s", o->has_stuck || o->has_held ? "stuck" : "decided twice");
    } else if (rest.first) {
        describe_open(o, rest.first, now_ns, &t);
        add_count(&t, rest.open, "undecided in all");
    } else if (o->forgotten > 0) {
        tc_text_add(&t, "transactions still waited when %d later ones had come, and were not followed", ROWS_MAX);
    } else if (o->doubled > 0) {
        tc_text_add(&t, "a transaction was decided twice, and the load may have sent it twice: make each one unique");
    } else if (!tc_inclusion_describe_refuser(o, &t)) {
        tc_text_add(&t, "%s transactions decided", tc_say_number(o->decided).text);
        if (o->decided > 0) {
            result->status = TC_HOLDS;
            tc_text_add(&t, " once within %s", tc_say_duration(o->slowest_ns).text);
        }
        add_count(&t, o->refused, "refused");
        add_count(&t, rest.evicted, "evicted");
        add_count(&t, rest.lost, "lost with all processes that held them");
        add_count(&t, rest.recent, "too recent to judge");
        snprintf(result->shown, sizeof result->shown, "%.199s", o->decided > 0 ? result->reason : "");
    }
}

static uint32_t inclusion_wants(const struct tc_oracle *o)
{
    return o->class ? UINT32_MAX : 0;
}

const struct tc_oracle_class tc_oracle_inclusion = {
    .name = "inclusion",
    .summary = "each accepted transaction is decided once, or leaves the mempools",
    .property = TC_LIVENESS,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_TRANSACTION) |
                    TC_OBS_BIT(TC_OBS_NODE_EXIT) | TC_OBS_BIT(TC_OBS_PHASE) | TC_OBS_BIT(TC_OBS_FAULTS),
    .kinds = TC_KIND_BIT(TC_KIND_REQUEST) | TC_KIND_BIT(TC_KIND_SYNC),
    .size = sizeof(struct tc_oracle),
    .init = inclusion_init,
    .wants = inclusion_wants,
    .observe = inclusion_observe,
    .tick = inclusion_tick,
    .needs_time = inclusion_needs_time,
    .finish = inclusion_finish,
    .release = inclusion_release,
};
