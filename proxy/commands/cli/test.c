/* turncoat test SCRIPT --trace T: prints every verdict that an attack returns for recorded messages, without a cluster.
 * A session reads the capture; its handler prints the script's verdicts and discards them. */
#include "command.h"

#include "proxy/base/names.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/nodes/start/open.h"
#include "proxy/nodes/start/places.h"
#include "proxy/run/session/session.h"
#include "reports/document/write.h"
#include "reports/record/read.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define OPERATIONS_MAX 4096u /* operations of one execution; further ones are not counted */

struct test {
    struct tc_scenario scenario; /* from the command line */
    struct tc_session session;
    const struct tc_handler *script;
    struct tc_handler handler; /* wraps `script` */
    struct tc_places places;   /* turncoat's listeners in the trace */
    struct tc_capture_world *world;
    struct tc_record_events events;
    const struct tc_message *intercepted; /* the last message with a verdict other than forward */
    uint64_t verdicts, notes, now_ns;
    bool has_begun;
};

static void print_verdict(const struct tc_message *m, const struct tc_verdict *verdict, uint64_t now_ns)
{
    char from[8], to[8];
    printf("%9.6f  %-9s %-12s %2s → %-2s", (double)now_ns / 1e9, tc_verb_name(verdict->verb),
           m->type ? m->type : "other", tc_node_name(m->from, from), tc_node_name(m->to, to));
    if (m->statement_count && m->statements[0].has_view)
        printf("  view %" PRIu64, m->statements[0].view);
    if (m->statement_count && m->statements[0].has_sequence)
        printf("  sequence %" PRIu64, m->statements[0].sequence);
    if (verdict->delay_ns)
        printf("  by %.6f s", (double)verdict->delay_ns / 1e9);
    if (verdict->frame_count)
        printf("  with %u frame%s", verdict->frame_count, verdict->frame_count == 1 ? "" : "s");
    if (verdict->why)
        printf("  (%s)", verdict->why);
    printf("\n");
}

static void print_op(const struct tc_op *op, uint64_t now_ns)
{
    printf("%9.6f  %s", (double)now_ns / 1e9, tc_verb_name(op->verb));
    if (tc_action_has(op->verb, TC_ON_MACHINE | TC_NEEDS_PROGRAMS))
        printf(" replica %u", op->node);
    if (tc_action_has(op->verb, TC_HAS_AMOUNT))
        printf(" by %.9g s", (double)op->amount_ns / 1e9);
    if (op->verb == TC_SKEW)
        printf(", rate %.9g", 1 + (double)op->drift_ppm / 1e6);
    printf("\n");
}

/* Discards the script's verdict and operations, because there is no cluster to apply them to. */
static void clear_plan(struct tc_plan *plan)
{
    memset(plan->verdict.frames, 0, plan->verdict.frame_count * sizeof plan->verdict.frames[0]);
    memset(plan->ops, 0, plan->op_count * sizeof plan->ops[0]);
    plan->verdict.frame_count = 0;
    plan->verdict.verb = TC_FORWARD;
    plan->op_count = 0;
}

/* Calls the script and prints its verdict, notes, checks and operations. */
static int call_script(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct test *t = self;
    if (call->kind == TC_CALL_HEAR && call->message == t->intercepted)
        return 0; /* a message that is not forwarded is not delivered */
    t->intercepted = NULL;
    const int result = t->script->call(t->script->self, call, plan, err);
    if (result < 0)
        return result;
    for (uint32_t i = 0; i < plan->note_count; i++)
        printf("%9.6f  note      %s\n", (double)call->now_ns / 1e9, plan->notes[i]);
    for (uint32_t i = 0; i < plan->check_count; i++)
        printf("%9.6f  %-9s %s: %s\n", (double)call->now_ns / 1e9, tc_outcome_name(plan->checks[i].outcome),
               plan->checks[i].name, plan->checks[i].why);
    if (plan->finish)
        printf("%9.6f  finish\n", (double)call->now_ns / 1e9);
    for (uint32_t i = 0; i < plan->op_count; i++)
        print_op(&plan->ops[i], call->now_ns);
    t->notes += plan->note_count;
    if (call->message && plan->verdict.verb != TC_FORWARD) {
        t->verdicts++;
        t->intercepted = call->kind == TC_CALL_MESSAGE ? call->message : NULL;
        print_verdict(call->message, &plan->verdict, call->now_ns);
    }
    clear_plan(plan);
    return 0;
}

static int step_engine(struct test *t, struct tc_event event)
{
    struct tc_actions actions;
    event.now_ns = t->now_ns;
    if (!event.text)
        event.text = "";
    const int result = tc_engine_step(t->session.engine, &event, &actions);
    return result < 0 ? result : tc_engine_error(t->session.engine)->code;
}

/* Whether the record beside the trace contains the beginning of the run's attack. */
static bool has_attack(const struct tc_record_events *events)
{
    for (size_t i = 0; i < events->count; i++)
        if (events->items[i].observation.kind == TC_OBS_PHASE &&
            events->items[i].observation.phase.phase == TC_RUN_DURING)
            return true;
    return false;
}

/* Starts the attack phase at once if the record does not contain it. */
static int begin_attack(struct test *t)
{
    t->has_begun = true;
    return has_attack(&t->events) ? 0 : step_engine(t, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_DURING});
}

static int feed_recorded_event(struct test *t, const struct tc_record_event *event)
{
    static struct tc_operation empty[OPERATIONS_MAX]; /* tc_record_events_read reads only the number of operations */
    struct tc_observation o = event->observation;
    if (o.kind == TC_OBS_EXECUTED && !o.executed.operations) {
        o.executed.operations = empty;
        if (o.executed.operation_count > OPERATIONS_MAX)
            o.executed.operation_count = OPERATIONS_MAX;
    }
    if (o.kind != TC_OBS_PHASE)
        return step_engine(t, (struct tc_event){.kind = TC_EV_OBSERVED, .node = o.node, .observation = &o});
    return has_attack(&t->events) ? step_engine(t, (struct tc_event){.kind = TC_EV_PHASE, .phase = o.phase.phase}) : 0;
}

/* Processes timers and recorded events up to `now_ns`, in order of time. Also returns an error that the script raised
 * since the last call. */
static int advance(void *self, uint64_t now_ns, struct tc_error *err)
{
    struct test *t = self;
    int result = t->has_begun ? 0 : begin_attack(t);
    while (result == 0) {
        const uint64_t timer_ns = tc_engine_deadline_ns(t->session.engine);
        const struct tc_record_event *event =
            t->events.next < t->events.count ? &t->events.items[t->events.next] : NULL;
        const uint64_t event_ns = event ? event->time_ns : TC_NEVER_NS;
        const uint64_t next_ns = timer_ns < event_ns ? timer_ns : event_ns;
        if (next_ns > now_ns)
            break;
        t->now_ns = next_ns > t->now_ns ? next_ns : t->now_ns;
        t->events.next += event_ns <= timer_ns;
        result = event_ns <= timer_ns ? feed_recorded_event(t, event)
                                      : step_engine(t, (struct tc_event){.kind = TC_EV_TIMER});
    }
    t->now_ns = now_ns > t->now_ns ? now_ns : t->now_ns;
    if (tc_engine_error(t->session.engine)->code)
        *err = *tc_engine_error(t->session.engine);
    else if (result < 0)
        tc_error_set(err, result, "the engine failed: %s", tc_error_text(result));
    return err->code;
}

/* Raises *n to the number of replicas in the trace, which must be known before the script is loaded. */
static int count_replicas(void *self, const struct tc_capture_segment *segment)
{
    uint32_t *n = self;
    uint16_t from, to;
    if (tc_link_of_ipv4(segment->server_ip, &from, &to) && to + 1u > *n)
        *n = to + 1u;
    return 0;
}

/* Loads the cluster file of --cluster, or derives the cluster from the addresses in the trace. */
static int find_cluster(struct test *t, const struct tc_arguments *a, const char *trace, struct tc_error *err)
{
    struct tc_cluster_spec *spec = &t->scenario.cluster;
    struct tc_capture_counts counts;
    const char *path = a->values[TC_OPTION_CLUSTER];
    int result = path ? tc_cluster_open(tc_command_lua_dir(a), path, true, spec, err)
                      : tc_capture_read(trace, count_replicas, &spec->cluster.n, &counts, err);
    if (result < 0)
        return result;
    if (spec->cluster.n == 0)
        return tc_error_set(
            err, TC_EUSAGE,
            "%s: expected connections to turncoat's listeners (127.64.0.1 to 127.192.127.1), found none; if "
            "the listeners had other addresses, set the cluster file with --cluster",
            trace);
    if (!path || a->values[TC_OPTION_PROTOCOL])
        snprintf(spec->protocol, sizeof spec->protocol, "%s",
                 tc_arguments_text(a, TC_OPTION_PROTOCOL, tc_protocols[0]->name));
    return path ? tc_places_of_listeners(spec, &t->places, err) : tc_places_of_links(spec->cluster.n, &t->places, err);
}

/* The hook `handler` of the session. */
static int install_handler(void *self, struct tc_session *session, struct tc_error *err)
{
    struct test *t = self;
    if (session->script)
        tc_script_pass_messages(session->script);
    t->script = session->handler;
    t->handler = *t->script;
    t->handler.self = t;
    t->handler.call = call_script;
    session->handler = &t->handler;
    return 0;
}

static void disable_observations(void *self, struct tc_engine_config *config)
{
    config->observe = config->broadcasts = false;
}

static void ignore_observation(void *self, const struct tc_observation *observation)
{
}

static int open_test(struct test *t, const struct tc_arguments *a, struct tc_error *err)
{
    /* Keys derived from the seed let a script sign, although replicas would reject the signatures. */
    static const struct tc_session_hooks hooks = {tc_session_derive_keys, install_handler, disable_observations, NULL};
    struct tc_session_config config = {
        .scenario = &t->scenario, .lua_dir = tc_command_lua_dir(a), .unjudged = true, .hooks = &hooks, .self = t};
    const char *trace = a->values[TC_OPTION_TRACE];
    if (a->operand_count != 1 || !a->operands[0][0] || !trace)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat test' needs an attack and a trace: turncoat test equivocate-half "
                            "--trace out/correct/latest/trace.pcap");
    int result = tc_command_seed(a, &config.seed, err);
    if (result == 0)
        result = find_cluster(t, a, trace, err);
    if (result == 0)
        result = tc_record_events_read(trace, &t->events, err);
    if (result == 0)
        result = tc_command_apply_attack(a, a->operands[0], &t->scenario, err);
    if (result < 0)
        return result;
    t->scenario.traitors_max = t->scenario.cluster.cluster.n < 4 ? 1 : -1;
    result = tc_session_open(&t->session, &config, err);
    return result == 0 ? tc_session_begin(&t->session, err) : result;
}

/* Says which streams were ignored and which functions of the script could not be called. */
static void add_omissions(struct tc_doc *root, const struct test *t)
{
    const uint32_t needs_events =
        1u << TC_CALL_DECIDE | 1u << TC_CALL_VIEW | 1u << TC_CALL_TRANSFER | 1u << TC_CALL_PHASE;
    const uint64_t foreign = tc_capture_world_counts(t->world)->foreign_streams;
    if (foreign)
        tc_doc_addf(
            root, TC_DOC_PARAGRAPH,
            "%" PRIu64
            " streams were ignored because they do not lead to turncoat's listeners, such as its own connections to "
            "the replicas%s",
            foreign, t->scenario.cluster.path[0] ? "" : "; --cluster FILE adds the listeners of a cluster file");
    if (t->events.present || !(t->handler.calls & needs_events))
        return;
    tc_doc_addf(root, TC_DOC_PARAGRAPH, "not called, because there is no observations.jsonl beside the trace:%s%s%s%s",
                t->handler.calls & (1u << TC_CALL_DECIDE) ? " on_decide" : "",
                t->handler.calls & (1u << TC_CALL_VIEW) ? " on_view" : "",
                t->handler.calls & (1u << TC_CALL_TRANSFER) ? " on_transfer" : "",
                t->handler.calls & (1u << TC_CALL_PHASE) ? " on_phase" : "");
}

static void print_summary(const struct test *t)
{
    const struct tc_engine_stats *stats = tc_engine_stats(t->session.engine);
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_doc_addf(root, TC_DOC_PARAGRAPH,
                "%" PRIu64 " messages read (%" PRIu64 " undecodable), %" PRIu64 " actions other than forward, %" PRIu64
                " notes",
                stats->messages, stats->undecodable, t->verdicts, t->notes);
    add_omissions(root, t);
    tc_doc_print(&document, false);
    tc_doc_free(&document);
}

static int replay_trace(struct test *t, const char *trace, struct tc_error *err)
{
    const struct tc_capture_world_config config = {.engine = t->session.engine,
                                                   .protocol = t->session.protocol,
                                                   .sink = {.self = t, .observe = ignore_observation},
                                                   .places = t->places.list,
                                                   .place_count = t->places.count,
                                                   .passes = true,
                                                   .before = advance,
                                                   .before_self = t};
    struct tc_capture_counts counts;
    t->world = tc_capture_world_new(&config);
    if (!t->world)
        return tc_error_set(err, TC_EMEMORY, "no memory to read a capture");
    int result = tc_capture_read(trace, tc_capture_world_take, t->world, &counts, err);
    if (result < 0 && tc_capture_world_error(t->world)->code)
        *err = *tc_capture_world_error(t->world);
    if (result == 0 && t->has_begun)
        result = step_engine(t, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_ENDED});
    return result == 0 ? advance(t, t->now_ns, err) : result;
}

int tc_command_test(const struct tc_arguments *a, struct tc_error *err)
{
    static struct test test;
    int result = open_test(&test, a, err);
    if (result == 0)
        result = replay_trace(&test, a->values[TC_OPTION_TRACE], err);
    if (result == 0)
        print_summary(&test);
    tc_record_events_free(&test.events);
    tc_capture_world_free(test.world);
    tc_places_free(&test.places);
    tc_session_close(&test.session);
    return result;
}
