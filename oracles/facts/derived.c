/* Infers the value of a decision that was logged without one, from the messages that the replica sent or received.
 * 'turncoat help decided' has the rules. */
#include "derived.h"

#include <stdlib.h>

#include "agreement.h"
#include "proxy/protocol/auditor.h"
#include "table.h"

#define CANDIDATES_MAX 6
#define ROWS_MAX       32768
#define CLUSTER        TC_REPLICAS_MAX /* in place of a replica: the row of all messages */

/* A value that messages name for a sequence number. Votes of all views count together, and none is verified. */
struct candidate {
    struct tc_value value;
    struct tc_nodeset supporters; /* signers of its proposals and votes */
    struct tc_nodeset voters;     /* signers of its votes of the last phase */
    uint64_t epoch, view;         /* of the newest statement */
    bool has_epoch;
    bool is_proposed;
    bool is_certified; /* by a certificate of the last phase; in the cluster's row also by a decision */
    bool is_fetched;   /* a message for catching up carried votes or a certificate of the last phase */
};

/* What one replica sent and was offered for one sequence number. */
struct row {
    uint64_t sequence;
    uint64_t first; /* the number of its first message */
    uint16_t replica;
    uint8_t count;
    uint8_t own;        /* 1 + the candidate that the replica itself supported last; 0: none */
    bool is_incomplete; /* candidates did not fit, or an earlier row may have been dropped */
    struct candidate candidates[CANDIDATES_MAX];
};

struct tc_derived {
    const struct tc_oracle_env *env;
    struct tc_table *rows;
    uint64_t messages; /* numbers them, from 1 */
    /* By replica: the latest message from which it may have learnt a value unseen; the latest that an attack made. */
    uint64_t opaque[TC_REPLICAS_MAX], forged[TC_REPLICAS_MAX];
    uint64_t decided; /* the highest sequence number of a decision */
    uint64_t count;
    uint64_t supported; /* of `count`: a quorum had supported the value, so log and messages are numbered alike */
    uint8_t last_rank;  /* of the protocol's last vote */
    bool is_unneeded;   /* decisions state their values */
    struct tc_observation execution;
};

struct tc_derived *tc_derived_new(const struct tc_oracle_env *env)
{
    struct tc_derived *store = calloc(1, sizeof *store);
    if (!store)
        return NULL;
    store->env = env;
    for (size_t i = 0; i < env->protocol->row_count; i++) {
        const struct tc_message_row *row = &env->protocol->rows[i];
        const uint8_t rank = tc_protocol_phase_rank(env->protocol, row->phase);
        if (row->kind == TC_KIND_VOTE && rank > store->last_rank)
            store->last_rank = rank;
    }
    store->rows = tc_table_new(ROWS_MAX, sizeof(struct row));
    if (store->rows)
        return store;
    free(store);
    return NULL;
}

void tc_derived_free(struct tc_derived *store)
{
    if (store)
        tc_table_free(store->rows);
    free(store);
}

uint64_t tc_derived_count(const struct tc_derived *store)
{
    return store ? store->count : 0;
}

static struct row *find_row(const struct tc_derived *store, uint16_t replica, uint64_t sequence)
{
    return tc_table_find(store->rows, tc_table_key(0, replica, sequence));
}

static struct candidate *find_candidate(struct row *row, const struct tc_value *value)
{
    for (uint8_t i = 0; row && i < row->count; i++)
        if (tc_values_equal(&row->candidates[i].value, value))
            return &row->candidates[i];
    return NULL;
}

/* ---- messages ---- */

static bool is_followed(const struct tc_statement *s)
{
    return tc_kind_is_vital(s->kind) && s->has_sequence && s->value.state != TC_VALUE_ABSENT;
}

static struct row *put_row(struct tc_derived *store, uint16_t replica, uint64_t sequence)
{
    const bool may_be_dropped =
        tc_table_forgotten(store->rows) > 0 && sequence <= store->decided && !find_row(store, CLUSTER, sequence);
    bool is_fresh;
    struct row *row = tc_table_put(store->rows, tc_table_key(0, replica, sequence), &is_fresh);
    if (is_fresh) {
        row->sequence = sequence;
        row->replica = replica;
        row->first = store->messages;
        row->is_incomplete = may_be_dropped;
    }
    return row;
}

static void record_statement(struct tc_derived *store, uint16_t replica, const struct tc_message *m,
                             const struct tc_statement *s)
{
    struct row *row = put_row(store, replica, s->sequence);
    struct candidate *c = find_candidate(row, &s->value);
    if (!c && row->count == CANDIDATES_MAX) {
        row->is_incomplete = true;
        return;
    }
    if (!c) {
        c = &row->candidates[row->count++];
        c->value = s->value;
    }
    const bool is_last =
        s->kind != TC_KIND_PROPOSE && tc_protocol_phase_rank(store->env->protocol, s->phase) >= store->last_rank;
    const uint16_t signer = s->signer == TC_NODE_NONE && s == m->statements ? m->from : s->signer;
    const bool is_newest = row->own == 0 || s->view >= row->candidates[row->own - 1].view;
    c->has_epoch = s->has_epoch;
    c->epoch = s->epoch;
    c->view = s->view > c->view ? s->view : c->view;
    c->is_proposed |= s->kind == TC_KIND_PROPOSE;
    c->is_certified |= is_last && s->kind == TC_KIND_CERTIFICATE;
    c->is_fetched |= is_last && m->statements[0].kind == TC_KIND_SYNC;
    if (s->kind == TC_KIND_CERTIFICATE || signer >= TC_REPLICAS_MAX)
        return;
    tc_nodeset_add(&c->supporters, signer);
    if (is_last)
        tc_nodeset_add(&c->voters, signer);
    if (replica == m->from && replica == signer && is_newest && (s->value.state == TC_VALUE_BYTES || c->is_proposed))
        row->own = (uint8_t)(c - row->candidates + 1);
}

static void record_message(struct tc_derived *store, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    const bool is_sent = observation->message.sent && !m->touched && m->from < TC_REPLICAS_MAX;
    const bool is_offered = observation->message.delivered && m->to < TC_REPLICAS_MAX;
    store->messages++;
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (!is_followed(s))
            continue;
        record_statement(store, CLUSTER, m, s);
        if (is_sent)
            record_statement(store, m->from, m, s);
        if (is_offered)
            record_statement(store, m->to, m, s);
    }
    const struct tc_statement *first = m->statement_count > 0 ? m->statements : NULL;
    struct tc_unread unread;
    if (!is_offered || (first && (is_followed(first) || first->kind == TC_KIND_REQUEST)))
        return;
    const bool has_no_row = !first || tc_protocol_is_unknown(store->env->protocol, first);
    if (has_no_row && !tc_protocol_find_unread(store->env->protocol, m, &unread)) /* such as an empty HTTP response */
        return;
    store->opaque[m->to] = store->messages;
    if (m->touched)
        store->forged[m->to] = store->messages;
}

/* ---- decisions ---- */

/* The row's replica always counts, because its line of output may be read before its vote. */
static bool is_quorum(const struct tc_derived *store, const struct row *row, const struct candidate *c,
                      struct tc_nodeset signers)
{
    const struct tc_protocol *protocol = store->env->protocol;
    struct tc_statement what = {.kind = TC_KIND_VOTE,
                                .epoch = c->epoch,
                                .has_epoch = c->has_epoch,
                                .sequence = row->sequence,
                                .has_sequence = true};
    if (row->replica != CLUSTER)
        tc_nodeset_add(&signers, row->replica);
    for (size_t i = 0; i < protocol->row_count; i++) {
        what.phase = protocol->rows[i].phase;
        if (protocol->rows[i].kind == TC_KIND_VOTE &&
            tc_protocol_phase_rank(protocol, what.phase) == store->last_rank &&
            tc_is_quorum_for(protocol, &store->env->protocol_env, &signers, &what))
            return true;
    }
    return false;
}

static bool is_decidable(const struct tc_derived *store, const struct row *row, const struct candidate *c)
{
    return c->is_certified || is_quorum(store, row, c, c->voters);
}

/* Whether another value is decidable. Votes for nothing in an earlier view only ended that view. */
static bool has_rival(const struct tc_derived *store, const struct row *row, const struct candidate *chosen)
{
    for (const struct candidate *c = row->candidates; c < row->candidates + row->count; c++) {
        const bool is_over = c->value.state == TC_VALUE_NIL && !c->is_proposed && c->view < chosen->view;
        if (c != chosen && !is_over && (c->is_fetched || is_decidable(store, row, c)))
            return true;
    }
    return row->is_incomplete;
}

static const struct candidate *find_only_proposal(const struct row *row)
{
    const struct candidate *found = NULL;
    for (const struct candidate *c = row->candidates; c < row->candidates + row->count; c++) {
        if (c->is_proposed && found)
            return NULL;
        found = c->is_proposed ? c : found;
    }
    return found;
}

/* The value that the replica holds, or NULL. A quorum alone does not tell: a replica that does not compare digests
 * executes its own proposal on the votes for another. */
static const struct candidate *find_held(const struct tc_derived *store, const struct row *row)
{
    for (const struct candidate *c = row->candidates; c < row->candidates + row->count; c++)
        if (c->is_fetched && is_decidable(store, row, c))
            return c;
    if (row->own > 0)
        return &row->candidates[row->own - 1];
    return row->count == 1 ? row->candidates : find_only_proposal(row);
}

/* The only value that a replica can have fetched if it was offered none, or NULL. */
static const struct candidate *find_fetchable(const struct tc_derived *store, const struct row *all)
{
    for (const struct candidate *c = all->candidates; c < all->candidates + all->count; c++)
        if (is_decidable(store, all, c) && !has_rival(store, all, c))
            return c;
    return NULL;
}

/* The value that the replica decided; NULL: unknown. `all` is the cluster's row, `row` the replica's or NULL. */
static const struct candidate *derive_value(const struct tc_derived *store, uint16_t replica, const struct row *all,
                                            const struct row *row)
{
    const struct tc_oracle_env *env = store->env;
    const bool may_have_fetched = store->opaque[replica] >= all->first || !env->links_complete;
    const bool may_be_misled = store->forged[replica] >= all->first;
    const struct candidate *fetchable = find_fetchable(store, all);
    if (!row)
        return may_have_fetched && !may_be_misled ? fetchable : NULL;

    const struct candidate *held = find_held(store, row);
    if (!held || has_rival(store, row, held) || (held->value.state == TC_VALUE_NIL && !held->is_proposed))
        return NULL;
    const bool is_undisputed =
        fetchable ? tc_values_equal(&fetchable->value, &held->value) : all->count == 1 && !all->is_incomplete;
    if (may_have_fetched && !is_undisputed)
        return NULL;
    if (is_decidable(store, row, held))
        return held;

    /* It decided without a quorum. In a capture, the line may be ahead of the messages. */
    if (may_be_misled || env->protocol_env.is_passive)
        return NULL;
    if (row->count == 1 && is_undisputed)
        return held;
    return held == find_only_proposal(row) && store->supported > store->count / 2 ? held : NULL;
}

static const struct tc_observation *complete_execution(struct tc_derived *store, const struct tc_observation *o)
{
    const uint64_t sequence = o->executed.sequence;
    struct row *all = find_row(store, CLUSTER, sequence);
    const struct row *row = find_row(store, o->node, sequence);
    store->decided = sequence > store->decided ? sequence : store->decided;
    store->execution = *o;
    if (o->executed.value.state != TC_VALUE_ABSENT) {
        /* A log may spell values otherwise than messages do; such a value cannot be compared with a derived one. */
        store->is_unneeded = store->count == 0;
        if (!store->is_unneeded && !find_candidate(all, &o->executed.value))
            store->execution.executed.value = (struct tc_value){0};
        return &store->execution;
    }
    if (!all || o->executed.origin == TC_EXEC_TRANSFERRED)
        return o;
    const struct candidate *c = derive_value(store, o->node, all, row);
    struct candidate *of_all = c ? find_candidate(all, &c->value) : NULL;
    if (!of_all)
        return o;
    of_all->is_certified = true;
    store->count++;
    store->supported += is_quorum(store, row ? row : all, c, c->supporters);
    store->execution.executed.value = c->value;
    return &store->execution;
}

const struct tc_observation *tc_derived_observe(struct tc_derived *store, const struct tc_observation *observation)
{
    if (store->is_unneeded)
        return observation;
    if (observation->kind == TC_OBS_MESSAGE)
        record_message(store, observation);
    else if (observation->kind == TC_OBS_EXECUTED && observation->node < TC_REPLICAS_MAX)
        return complete_execution(store, observation);
    return observation;
}
