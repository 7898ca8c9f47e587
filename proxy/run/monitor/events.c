/* The events that the command of --on-finding gets: their JSON, their number, and the queue to the agent.
 * reference/manual/formats.md lists their members and limits. */
#include "internal.h"
#include "reports/json.h"
#include "reports/record/evidence.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BURST     TC_FINDINGS_MAX       /* events of one kind */
#define REFILL_NS UINT64_C(60000000000) /* for each further one */

/* ---- the queue ---- */

/* False if it has no room. */
static bool put_event(struct tc_monitor_shared *shared, const char *line)
{
    const size_t len = strlen(line), at = shared->written_bytes % TC_MONITOR_QUEUE_BYTES;
    if (len >= TC_MONITOR_EVENT_MAX || shared->written_events - shared->taken_events == TC_MONITOR_EVENTS_MAX ||
        shared->written_bytes - shared->taken_bytes + len + 1 > TC_MONITOR_QUEUE_BYTES)
        return false;
    const size_t first = len < TC_MONITOR_QUEUE_BYTES - at ? len : TC_MONITOR_QUEUE_BYTES - at;
    memcpy(shared->queue + at, line, first);
    memcpy(shared->queue, line + first, len - first);
    shared->queue[(at + len) % TC_MONITOR_QUEUE_BYTES] = '\n';
    shared->written_bytes += len + 1;
    shared->written_events++;
    return true;
}

bool tc_monitor_take_event(struct tc_monitor_shared *shared, struct tc_buf *line)
{
    if (shared->taken_events == shared->written_events)
        return false;
    for (const char *end = NULL; !end;) {
        const size_t at = shared->taken_bytes % TC_MONITOR_QUEUE_BYTES;
        end = memchr(shared->queue + at, '\n', TC_MONITOR_QUEUE_BYTES - at);
        const size_t len = end ? (size_t)(end - shared->queue) + 1 - at : TC_MONITOR_QUEUE_BYTES - at;
        tc_buf_bytes(line, shared->queue + at, len);
        shared->taken_bytes += len;
    }
    shared->taken_events++;
    return true;
}

/* ---- their number ---- */

/* NULL if there have been too many events of this kind. `kind` is valid as long as the run. */
static struct tc_monitor_budget *spend_budget(struct tc_monitor *m, const char *kind, bool counts_skipped)
{
    struct tc_monitor_budget *b = m->budgets;
    while (b->kind && b->kind != kind)
        b++;
    assert(b < m->budgets + TC_MONITOR_KINDS_MAX - 1);
    b->kind = kind;
    const uint64_t refills = m->now_ns > b->refilled_ns ? (m->now_ns - b->refilled_ns) / REFILL_NS : 0;
    b->spent -= refills < b->spent ? refills : b->spent;
    b->refilled_ns += refills * REFILL_NS;
    if (b->spent < BURST) {
        b->spent++;
        return b;
    }
    b->skipped += counts_skipped;
    m->shared->calls[TC_CALL_SKIPPED] += counts_skipped;
    return NULL;
}

/* The members of every event, followed by those of `body`, which is released. NULL if out of memory. */
static char *format_event(const struct tc_monitor *m, const char *event, const struct tc_monitor_budget *b,
                          json_t *body)
{
    json_auto_t *o = json_object();
    tc_json_set(o, "event", tc_json_text(event));
    tc_json_set(o, "run", tc_json_text(m->dir));
    tc_json_set(o, "skipped", tc_json_count(b->skipped));
    char *line = json_object_update(o, body) == 0 ? json_dumps(o, JSON_COMPACT) : NULL;
    json_decref(body);
    return line;
}

/* Frees the line. */
static void send_event(struct tc_monitor *m, struct tc_monitor_budget *b, char *line)
{
    const bool is_sent = line && put_event(m->shared, line);
    b->skipped = is_sent ? 0 : b->skipped + 1;
    m->shared->calls[TC_CALL_SKIPPED] += !is_sent;
    free(line);
}

/* ---- the events ---- */

void tc_monitor_announce_finding(void *self, const struct tc_finding *finding, enum tc_status status)
{
    struct tc_monitor *m = self;
    struct tc_monitor_budget *b = spend_budget(m, finding->oracle, true);
    size_t bytes = 0;
    if (!b)
        return;
    for (uint32_t i = 0; i < finding->evidence_count; i++)
        bytes += finding->evidence[i].frame.len;
    json_t *body = tc_evidence_json(m->session->protocol, finding, bytes <= TC_MONITOR_EVENT_MAX / 4);
    tc_json_set(body, "status", tc_json_text(tc_status_name(status)));
    send_event(m, b, format_event(m, "finding", b, body));
}

static json_t *make_condition(const struct tc_monitor *m, bool has_begun, const char *text)
{
    json_t *body = json_object();
    tc_json_set(body, "state", tc_json_text(has_begun ? "began" : "ended"));
    tc_json_set(body, "time_ns", tc_json_time(m->now_ns));
    tc_json_set(body, "text", tc_json_text(text));
    return body;
}

static json_t *make_stall(const struct tc_monitor *m, const struct tc_health_state *state)
{
    char text[128];
    snprintf(text, sizeof text, "work is pending, and nothing was decided for %s",
             tc_say_duration(state->waiting_ns).text);
    json_t *body = make_condition(m, true, text);
    tc_json_set(body, "waiting_ns", tc_json_time(state->waiting_ns));
    tc_json_set(body, "limit_ns", tc_json_time(state->limit_ns));
    return body;
}

static json_t *make_slowdown(const struct tc_monitor *m, const struct tc_health_state *state)
{
    char text[160];
    struct tc_text t = tc_text_begin(text, sizeof text);
    tc_text_add(&t, state->is_by_latency ? "a proposal is decided after "
                                         : "with work pending, there is a decision every ");
    tc_text_add(&t, "%s; usual is %s", tc_say_duration(state->present_ns).text, tc_say_duration(state->usual_ns).text);
    json_t *body = make_condition(m, true, text);
    tc_json_set(body, "present_ns", tc_json_time(state->present_ns));
    tc_json_set(body, "usual_ns", tc_json_time(state->usual_ns));
    return body;
}

static json_t *make_partition(const struct tc_monitor *m, const struct tc_health_state *state)
{
    char text[1024];
    struct tc_text t = tc_text_begin(text, sizeof text);
    json_t *groups = json_array();
    tc_text_add(&t, "these groups of replicas do not reach each other in both directions:");
    for (uint32_t first = 0; first < m->session->cluster.n; first++) {
        struct tc_nodeset group = {0};
        if (state->group[first] != first)
            continue;
        for (uint32_t i = first; i < m->session->cluster.n; i++)
            if (state->group[i] == first)
                tc_nodeset_add(&group, i);
        tc_text_add(&t, "%s%s", first ? " | " : " ", tc_say_nodes(&group).text);
        json_array_append_new(groups, tc_json_nodes(&group));
    }
    json_t *body = make_condition(m, true, text);
    tc_json_set(body, "groups", groups);
    return body;
}

/* A change for which there is no budget is announced later, if it lasts. */
void tc_monitor_announce_health(struct tc_monitor *m, const struct tc_health_state *state)
{
    const struct {
        const char *event, *end;
        bool holds, *announced;
        json_t *(*make)(const struct tc_monitor *m, const struct tc_health_state *state);
    } conditions[] = {
        {"stall", "the cluster decides again", state->is_stalled, &m->announced.is_stalled, make_stall},
        {"slowdown", "the cluster has its usual pace again", state->is_slow, &m->announced.is_slow, make_slowdown},
        {"partition", "the replicas reach each other again", state->partitions > 1, &m->announced.is_partitioned,
         make_partition}};
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++) {
        const bool holds = conditions[i].holds;
        struct tc_monitor_budget *b =
            holds != *conditions[i].announced ? spend_budget(m, conditions[i].event, false) : NULL;
        if (!b)
            continue;
        *conditions[i].announced = holds;
        json_t *body = holds ? conditions[i].make(m, state) : make_condition(m, false, conditions[i].end);
        send_event(m, b, format_event(m, conditions[i].event, b, body));
    }
}

void tc_monitor_announce_suspects(struct tc_monitor *m)
{
    static const char event[] = "suspect";
    for (uint32_t i = 0; i < m->session->cluster.n; i++) {
        struct tc_monitor_suspicion *s = &m->suspicions[i];
        const bool holds = s->reason[0] != '\0';
        struct tc_monitor_budget *b = holds != s->is_announced ? spend_budget(m, event, false) : NULL;
        char text[sizeof s->text + 32];
        if (!b)
            continue;
        s->is_announced = holds;
        snprintf(text, sizeof text, "replica %u: %s", i, holds ? s->text : "no longer a suspect");
        json_t *body = make_condition(m, holds, text);
        tc_json_set(body, "suspects", json_pack("[i]", (int)i));
        if (holds)
            tc_json_set(body, "reason", tc_json_text(s->reason));
        send_event(m, b, format_event(m, event, b, body));
    }
}
