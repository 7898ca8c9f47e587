/* Gets at a declared level below linearizability, key by key. Writes remain with linearizability.c.
 *
 * prefix: a get returns a value that the key has had, however old. session: besides, it returns none that is older than
 * one that its client has written or read (read your writes, monotonic reads; Terry et al., PDIS'94).
 *
 * No false alarm: "older" is only what the times of calls and returns prove, or a client's return to a write that it
 * had seen replaced (facts/reads.h). A breach that a missing operation may explain leaves the oracle inconclusive.
 *
 * The first 200,000 operations are judged, at the end of the run. Sessions are judged for each key separately.
 *
 * The metrics staleness, stale_reads and missed_writes are measured if the cluster's `reads` or `consistency` is not
 * the default. They are lower bounds, and count writes to the key, not decisions. Staleness runs from the return of
 * the first write that a get missed to the call of the get. It is 0 if the get missed no write. For a `history`, it
 * needs `history_unit` in the cluster file. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/reads.h"

#define BREACHES_MAX 16 /* that are reported */
#define DOUBTS_MAX   64 /* that are examined: each may cost a pass over the history */

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_read_log *log; /* NULL: the level is linearizable */
    uint64_t judged, stale, breaches, doubts;
};

static bool consistency_init(struct tc_oracle *o)
{
    const struct tc_cluster *cluster = o->env->protocol_env.cluster;
    return cluster->consistency == TC_LINEARIZABLE || (o->log = tc_read_log_new(o->env->protocol, cluster)) != NULL;
}

static void consistency_release(struct tc_oracle *o)
{
    tc_read_log_free(o->log);
}

static void consistency_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (o->log)
        tc_read_log_observe(o->log, observation);
}

static void attach_operation(struct tc_finding *f, const char *role, const struct tc_history_operation *op)
{
    if (!op)
        return;
    struct tc_text t = tc_finding_fact(f, op->time_ns, op->node);
    tc_text_add(&t, "%s: %s", role, op->text);
}

static const char *find_cause(const struct tc_dated_read *read)
{
    if (read->initial)
        return "unwritten-value";
    return read->earlier->entry.code == TC_KV_GET ? "older-than-read" : "older-than-write";
}

static void report_read(struct tc_oracle *o, const struct tc_dated_read *read)
{
    const struct tc_history_entry *e = &read->get->entry;
    const struct tc_history_operation *other = read->initial ? read->initial : read->earlier;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_consistency, read->get->time_ns, find_cause(read));
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "key %s: client %s read %s", e->key_name, e->client_name,
                read->initial                    ? "a value that no client had written"
                : other->entry.code == TC_KV_GET ? "a value older than one that it had read"
                                                 : "a value older than its own write");
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "%s, %s %s", read->get->text, read->initial ? "while the initial value is that of" : "after",
                other->text);
    attach_operation(&f, "the write that it read", read->write);
    attach_operation(&f, read->initial ? "the initial value" : "the newer value", other);
    attach_operation(&f, "the read", read->get);
    o->env->report(o->env->judge, &f);
}

static void judge_read(void *self, const struct tc_dated_read *read)
{
    struct tc_oracle *o = self;
    const bool is_breach = read->initial || (read->earlier && o->env->protocol_env.cluster->consistency == TC_SESSION);
    o->judged++;
    o->stale += read->missed > 0;
    if (!is_breach || o->breaches == BREACHES_MAX)
        return;
    if (o->doubts >= DOUBTS_MAX || tc_history_may_lack(tc_read_log_history(o->log), read->get)) {
        o->doubts++;
        return;
    }
    o->breaches++;
    report_read(o, read);
}

static const char *find_lack(const struct tc_oracle *o)
{
    const struct tc_history *history = tc_read_log_history(o->log);
    for (uint32_t i = TC_CLIENT_FIRST; i < TC_NODES_MAX; i++)
        if (tc_nodeset_has(&o->env->faults->signed_for, i))
            return "a client is a traitor: its requests are not known";
    if (o->env->protocol->logs_history)
        return history->count + history->unread == 0 ? "no line of the output matches `history`" : NULL;
    return o->env->has_client_history && history->count > 0 ? NULL : "no client's history is known";
}

static void consistency_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    static const char *const levels[] = TC_CONSISTENCY_NAMES;
    const char *why = o->log ? find_lack(o) : "the declared consistency is linearizable";
    result->foreign = !o->log;
    if (!why && !tc_read_log_date(o->log, judge_read, o))
        why = "out of memory";
    if (why) {
        tc_oracle_not_judged(result, why);
        return;
    }
    const struct tc_history *history = tc_read_log_history(o->log);
    result->status = history->unread || o->doubts ? TC_INCONCLUSIVE : o->judged ? TC_HOLDS : TC_NOT_JUDGED;
    result->compared = o->judged;
    snprintf(result->unit, sizeof result->unit, "reads");
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s reads at the level %s, %" PRIu64 " of them stale", tc_say_number(o->judged).text,
                levels[o->env->protocol_env.cluster->consistency], o->stale);
    if (history->dropped)
        tc_text_add(&t, "; %" PRIu64 " operations more than the %d that are kept", history->dropped, TC_HISTORY_MAX);
    if (history->unread)
        tc_text_add(&t, "; %" PRIu64 " lines of the history were not read: %s", history->unread, history->why);
    else if (o->doubts)
        tc_text_add(&t,
                    "; %" PRIu64 " are not explained, but operations may be missing: print each call when it begins",
                    o->doubts);
}

const struct tc_oracle_class tc_oracle_consistency = {
    .name = "consistency",
    .summary = "reads keep the level that the cluster declares: session or prefix",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) | TC_OBS_BIT(TC_OBS_HISTORY),
    .size = sizeof(struct tc_oracle),
    .init = consistency_init,
    .observe = consistency_observe,
    .finish = consistency_finish,
    .release = consistency_release,
};
