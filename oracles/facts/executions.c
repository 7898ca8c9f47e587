#include "executions.h"

#include <assert.h>
#include <stdlib.h>

#include "table.h"

/* The replicas that reported the same outcome. */
struct executors {
    struct tc_executed executed;
    uint64_t replicas[TC_REPLICAS_MAX / 64];
    uint64_t first_ns, last_ns; /* when `first` and `last` reported it */
    uint16_t first, last;
    struct executors *next; /* the outcome that was reported next; NULL: none */
};

struct row {
    uint64_t sequence;
    struct executors earliest; /* the further ones are allocated */
    bool is_shared;            /* it is counted in tc_execution_counts.shared */
};

/* The end of a replica's log. */
struct log_end {
    uint64_t sequence;
    uint64_t highest; /* the highest sequence number that it has reported, in any incarnation */
    uint32_t incarnation;
    bool is_known; /* false until its first execution, and again after a restart or a late report */
    /* Exits that may still explain a gap. The log of an external replica does not show where a new process begins. */
    uint32_t exits;
};

struct tc_executions {
    const struct tc_oracle_env *env;
    struct tc_table *rows;
    struct log_end ends[TC_REPLICAS_MAX];
    struct tc_execution_report current;
    bool has_current;
    struct tc_execution_counts counts;
    uint64_t highest_shared;
};

struct tc_executions *tc_executions_new(const struct tc_oracle_env *env)
{
    struct tc_executions *store = calloc(1, sizeof *store);
    if (!store)
        return NULL;
    store->env = env;
    store->rows = tc_table_new(TC_SEQUENCES_COMPARED, sizeof(struct row));
    if (!store->rows) {
        free(store);
        return NULL;
    }
    return store;
}

static void free_executors(struct executors *executors)
{
    while (executors) {
        struct executors *next = executors->next;
        free(executors);
        executors = next;
    }
}

void tc_executions_free(struct tc_executions *store)
{
    if (!store)
        return;
    const struct row *row;
    for (uint32_t i = 0; (row = tc_table_row(store->rows, i)) != NULL; i++)
        free_executors(row->earliest.next);
    tc_table_free(store->rows);
    free(store);
}

/* ---- outcomes ---- */

static bool has_aspect(const struct tc_executed *executed, enum tc_aspect aspect)
{
    switch (aspect) {
    case TC_ASPECT_VALUE:
        return executed->value.state != TC_VALUE_ABSENT;
    case TC_ASPECT_OPERATIONS:
        return executed->source == TC_SOURCE_EXECUTION;
    case TC_ASPECT_PREDECESSOR:
        return executed->source == TC_SOURCE_EXECUTION && executed->predecessor != TC_NO_PREDECESSOR;
    case TC_ASPECT_STATE:
        return executed->source != TC_SOURCE_CHECKPOINT && executed->state.state == TC_VALUE_BYTES;
    case TC_ASPECT_CHECKPOINT:
        return executed->source == TC_SOURCE_CHECKPOINT && executed->state.state == TC_VALUE_BYTES;
    }
    return false;
}

static bool is_equal_in(const struct tc_executed *a, const struct tc_executed *b, enum tc_aspect aspect)
{
    switch (aspect) {
    case TC_ASPECT_VALUE:
        return tc_values_equal(&a->value, &b->value);
    case TC_ASPECT_OPERATIONS:
        return a->operations == b->operations;
    case TC_ASPECT_PREDECESSOR:
        return a->predecessor == b->predecessor;
    case TC_ASPECT_STATE:
    case TC_ASPECT_CHECKPOINT:
        return tc_values_equal(&a->state, &b->state);
    }
    return false;
}

static bool is_same_outcome(const struct tc_executed *a, const struct tc_executed *b)
{
    return a->source == b->source && a->view == b->view && a->operations == b->operations &&
           a->predecessor == b->predecessor && tc_values_equal(&a->value, &b->value) &&
           tc_values_equal(&a->state, &b->state);
}

static bool has_replica(const struct executors *executors, uint16_t replica)
{
    return (executors->replicas[replica / 64] >> replica % 64 & 1u) != 0;
}

static struct tc_nodeset select_correct(const struct tc_executions *store, const struct executors *executors)
{
    const struct tc_faults *faults = store->env->faults;
    struct tc_nodeset correct = {0};
    for (size_t i = 0; i < TC_REPLICAS_MAX / 64; i++)
        correct.words[i] = executors->replicas[i] & (~faults->signed_for.words[i] | faults->wiped.words[i]);
    return correct;
}

/* The correct replicas that reported a value, or a state in its place. */
static struct tc_nodeset collect_deciders(const struct tc_executions *store, const struct row *row)
{
    struct tc_nodeset deciders = {0};
    for (const struct executors *executors = &row->earliest; executors; executors = executors->next) {
        const struct tc_nodeset correct = select_correct(store, executors);
        const struct tc_executed *executed = &executors->executed;
        if (has_aspect(executed, TC_ASPECT_VALUE) ||
            (executed->source == TC_SOURCE_EXECUTION && has_aspect(executed, TC_ASPECT_STATE)))
            tc_nodeset_union(&deciders, &correct);
    }
    return deciders;
}

/* ---- reading an observation ---- */

static uint64_t hash_operations(const struct tc_observation *observation)
{
    uint64_t h = 1;
    for (uint32_t i = 0; i < observation->executed.operation_count; i++) {
        const struct tc_operation *op = &observation->executed.operations[i];
        h = tc_random_mix(h, op->client);
        h = tc_random_mix(h, op->timestamp);
        h = tc_random_mix_bytes(h, (struct tc_slice){.data = op->digest, .len = sizeof op->digest});
        h = tc_random_mix(h, op->fresh);
    }
    return h;
}

/* Whether this is the first report of a decision that the replica fetched to catch up. RPC may give it after later
 * decisions were printed, also after a restart. A replay of the replica's own journal repeats earlier reports. */
static bool is_late_report(const struct tc_executions *store, const struct tc_observation *observation)
{
    const uint64_t sequence = observation->executed.sequence;
    if (observation->executed.origin != TC_EXEC_REPLAYED || sequence >= store->ends[observation->node].highest)
        return false;
    const struct row *row = tc_table_find(store->rows, sequence);
    for (const struct executors *executors = row ? &row->earliest : NULL; executors; executors = executors->next)
        if (executors->executed.source != TC_SOURCE_CHECKPOINT && has_replica(executors, observation->node))
            return false;
    return true;
}

/* Moves the end of the replica's log, and returns where it was. A replayed line does not move the end back, and a late
 * report does not show where it is. */
static uint64_t advance_log(struct tc_executions *store, const struct tc_observation *observation)
{
    struct log_end *end = &store->ends[observation->node];
    const uint64_t sequence = observation->executed.sequence;
    const bool is_ahead = sequence > end->sequence;
    const bool is_gap_of_exit = end->exits > 0 && end->is_known && is_ahead && sequence - end->sequence > 1;
    const bool may_have_lost_lines =
        is_gap_of_exit || (is_ahead && tc_nodeset_has(&store->env->faults->disk_failed, observation->node));
    const bool is_continued = end->is_known && end->incarnation == observation->incarnation && !may_have_lost_lines;
    const uint64_t predecessor = is_continued ? end->sequence : TC_NO_PREDECESSOR;
    if (is_continued && observation->executed.origin == TC_EXEC_REPLAYED && sequence < end->sequence)
        return TC_NO_PREDECESSOR;
    /* Such a line stands for the decisions between two answers of an endpoint. */
    const bool is_unshown = store->env->protocol->has_gaps && observation->executed.origin == TC_EXEC_TRANSFERRED &&
                            observation->executed.value.state == TC_VALUE_ABSENT;
    *end = (struct log_end){.sequence = sequence,
                            .highest = sequence > end->highest ? sequence : end->highest,
                            .incarnation = observation->incarnation,
                            .is_known = !is_unshown && !is_late_report(store, observation),
                            .exits = end->exits - is_gap_of_exit};
    return predecessor;
}

static void read_execution(struct tc_executions *store, const struct tc_observation *observation)
{
    const bool is_recovery = observation->executed.origin != TC_EXEC_EXECUTED;
    store->current.fact.sequence = observation->executed.sequence;
    store->current.executed = (struct tc_executed){.value = observation->executed.value,
                                                   .state = observation->executed.state,
                                                   .source = is_recovery ? TC_SOURCE_RECOVERY : TC_SOURCE_EXECUTION,
                                                   .operation_count = observation->executed.operation_count,
                                                   .operations = hash_operations(observation),
                                                   .view = observation->executed.view,
                                                   .predecessor = advance_log(store, observation)};
}

static void read_checkpoint(struct tc_executions *store, const struct tc_observation *observation)
{
    store->current.fact.sequence = observation->stable.sequence;
    store->current.executed = (struct tc_executed){.value.state = TC_VALUE_ABSENT,
                                                   .state = observation->stable.state,
                                                   .source = TC_SOURCE_CHECKPOINT,
                                                   .predecessor = TC_NO_PREDECESSOR};
}

void tc_executions_begin(struct tc_executions *store, const struct tc_observation *observation)
{
    assert(!store->has_current);
    if (!tc_oracle_binds(store->env, observation->node))
        return;
    assert(observation->node < TC_REPLICAS_MAX);
    if (observation->kind == TC_OBS_NODE_UP)
        store->ends[observation->node] = (struct log_end){.highest = store->ends[observation->node].highest};
    if (observation->kind == TC_OBS_NODE_EXIT)
        store->ends[observation->node].exits++;

    if (observation->kind == TC_OBS_EXECUTED && observation->executed.origin != TC_EXEC_TENTATIVE)
        read_execution(store, observation);
    else if (observation->kind == TC_OBS_STABLE)
        read_checkpoint(store, observation);
    else
        return;
    store->current.fact.time_ns = observation->time_ns;
    store->current.fact.node = observation->node;
    store->current.fact.view = store->current.executed.view;
    store->current.fact.value = store->current.executed.value;
    store->has_current = true;
}

const struct tc_execution_report *tc_executions_current(const struct tc_executions *store)
{
    return store->has_current ? &store->current : NULL;
}

/* ---- adding a report ---- */

static void add_replica(struct executors *executors, const struct tc_execution_fact *fact)
{
    executors->replicas[fact->node / 64] |= UINT64_C(1) << fact->node % 64;
    executors->last = fact->node;
    executors->last_ns = fact->time_ns;
}

static void init_executors(struct executors *executors, const struct tc_execution_report *report)
{
    *executors =
        (struct executors){.executed = report->executed, .first = report->fact.node, .first_ns = report->fact.time_ns};
    add_replica(executors, &report->fact);
}

/* A full table reuses its oldest row; the further outcomes of that row are then freed. */
static void add_row(struct tc_executions *store, const struct tc_execution_report *report)
{
    const uint64_t sequence = report->fact.sequence, forgotten = tc_table_forgotten(store->rows);
    const struct row *oldest = tc_table_row(store->rows, 0);
    struct executors *of_oldest = oldest ? oldest->earliest.next : NULL;
    bool is_fresh;
    struct row *row = tc_table_put(store->rows, sequence, &is_fresh);
    assert(is_fresh);
    if (tc_table_forgotten(store->rows) > forgotten)
        free_executors(of_oldest);
    else
        store->counts.kept++;
    assert(store->counts.kept <= TC_SEQUENCES_COMPARED);
    row->sequence = sequence;
    init_executors(&row->earliest, report);

    const bool is_late = sequence < store->highest_shared && store->highest_shared - sequence >= TC_SEQUENCES_COMPARED;
    if (is_late && has_aspect(&report->executed, TC_ASPECT_VALUE))
        store->counts.late++;
}

static int add_to_row(struct row *row, const struct tc_execution_report *report)
{
    struct executors *last = &row->earliest;
    uint32_t of_replica = 0;
    for (struct executors *executors = last; executors; executors = executors->next) {
        if (is_same_outcome(&executors->executed, &report->executed)) {
            add_replica(executors, &report->fact);
            return 0;
        }
        of_replica += has_replica(executors, report->fact.node);
        last = executors;
    }
    if (of_replica >= TC_OUTCOMES_OF_REPLICA_MAX)
        return 0;
    last->next = malloc(sizeof *last->next);
    if (!last->next)
        return TC_EMEMORY;
    init_executors(last->next, report);
    return 0;
}

static void count_if_shared(struct tc_executions *store, struct row *row)
{
    if (row->is_shared)
        return;
    const struct tc_nodeset deciders = collect_deciders(store, row);
    if (tc_nodeset_count(&deciders) < 2)
        return;
    row->is_shared = true;
    store->counts.shared++;
    if (row->sequence > store->highest_shared)
        store->highest_shared = row->sequence;
}

int tc_executions_commit(struct tc_executions *store)
{
    if (!store->has_current)
        return 0;
    store->has_current = false;
    struct row *row = tc_table_find(store->rows, store->current.fact.sequence);
    if (!row) {
        add_row(store, &store->current);
        return 0;
    }
    assert(row->sequence == store->current.fact.sequence);
    const int status = add_to_row(row, &store->current);
    count_if_shared(store, row);
    return status;
}

/* ---- questions ---- */

/* Prefers the replicas with a known time. */
static uint16_t choose_witness(const struct executors *executors, const struct tc_nodeset *correct)
{
    assert(!tc_nodeset_empty(correct));
    if (tc_nodeset_has(correct, executors->first))
        return executors->first;
    if (tc_nodeset_has(correct, executors->last))
        return executors->last;
    uint16_t witness = 0;
    while (!tc_nodeset_has(correct, witness))
        witness++;
    return witness;
}

bool tc_executions_find_precedent(const struct tc_executions *store, uint64_t sequence, enum tc_aspect aspect,
                                  struct tc_precedent *precedent)
{
    const struct row *row = tc_table_find(store->rows, sequence);
    *precedent = (struct tc_precedent){0};
    if (!row)
        return false;
    for (const struct executors *executors = &row->earliest; executors; executors = executors->next) {
        const struct tc_executed *executed = &executors->executed;
        const struct tc_nodeset correct = select_correct(store, executors);
        if (!has_aspect(executed, aspect) || tc_nodeset_empty(&correct))
            continue;
        if (precedent->executed) {
            precedent->is_disputed |= !is_equal_in(precedent->executed, executed, aspect);
            continue;
        }
        const uint16_t witness = choose_witness(executors, &correct);
        const uint64_t time_ns = witness == executors->first ? executors->first_ns : executors->last_ns;
        precedent->executed = executed;
        precedent->witness = (struct tc_execution_fact){.time_ns = time_ns,
                                                        .view = executed->view,
                                                        .sequence = sequence,
                                                        .node = witness,
                                                        .value = executed->value};
    }
    return precedent->executed != NULL;
}

bool tc_executions_at(const struct tc_executions *store, uint32_t index, uint64_t *sequence,
                      struct tc_nodeset *replicas)
{
    const struct row *row = tc_table_row(store->rows, index);
    if (!row)
        return false;
    *sequence = row->sequence;
    *replicas = collect_deciders(store, row);
    return true;
}

struct tc_execution_counts tc_executions_count(const struct tc_executions *store)
{
    return store->counts;
}
