/* `turncoat check` and `turncoat watch`. Messages come from the capture; executions, phases and faulty nodes, which a
 * capture does not contain, from the observations of the captured run, if given. */
#include "capture_internal.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/attach/settings.h"

#include "proxy/base/nodeset.h"

#include <stdio.h>
#include <stdlib.h>

/* A node's line must not be processed before the messages that caused it, but another clock stamped those. So lines are
 * delayed by LINE_SLACK_NS. They may be late at any time, since sockets and pipes have no common order. */
#define LINE_SLACK_NS UINT64_C(1000000)
#define LATE_NS       INT64_C(100000000)
/* Lines that a busy machine brings so late after the last packet do not mean that the replicas went on. */
#define LATE_LINES_NS UINT64_C(1000000000)

/* ---- observations of the captured run ---- */

static bool is_line(enum tc_observation_kind kind)
{
    const uint32_t lines = 1u << TC_OBS_EXECUTED | 1u << TC_OBS_VIEW | 1u << TC_OBS_STABLE | 1u << TC_OBS_REQUESTED |
                           1u << TC_OBS_REPLIED | 1u << TC_OBS_COMPLAINT;
    return lines >> kind & 1u;
}

/* Links, splices and overflows describe what the captured run's proxy could read; the capture shows this again. Only
 * messages that the proxy could not carry are kept, because in the capture they look like messages never sent. */
static bool is_fact(const struct tc_observation *o)
{
    switch (o->kind) {
    case TC_OBS_TRANSACTION:
    case TC_OBS_MEMBER:
    case TC_OBS_HISTORY:
    case TC_OBS_OUTAGE:
    case TC_OBS_CLOCK:
    case TC_OBS_UNDECODED:
    case TC_OBS_FACT:
    case TC_OBS_ACCUSED:
    case TC_OBS_NODE_UP:
    case TC_OBS_NODE_EXIT:
    case TC_OBS_PHASE:
    case TC_OBS_FAULTS:
    case TC_OBS_HALTED:
    case TC_OBS_PANICKED:
    case TC_OBS_UNREAD:
        return true;
    case TC_OBS_OVERFLOW:
        return o->not_carried;
    case TC_OBS_NOTE:
        return o->note.kind == TC_NOTE_PLANNED_STOP;
    default:
        return false;
    }
}

static uint64_t convert_time(const struct tc_checking *c, const struct tc_checking_source *source, uint64_t time_ns)
{
    int64_t at = (int64_t)time_ns + c->offset_ns + (source->lines ? (int64_t)LINE_SLACK_NS : 0);
    return at > 0 ? (uint64_t)at : 0;
}

static int read_next(struct tc_checking_source *source, struct tc_error *err)
{
    int status;
    source->has_next = false;
    while ((status = tc_record_stream_next(source->stream, &source->next, err)) == 1) {
        if (source->lines ? is_line(source->next.kind) : is_fact(&source->next)) {
            source->has_next = true;
            return 0;
        }
    }
    return status;
}

static int open_sources(struct tc_checking *c, struct tc_error *err)
{
    const char *path = c->run->request->check->observations;
    int result = 0;
    for (size_t i = 0; path && result == 0 && i < 2; i++) {
        c->sources[i].lines = i == 1;
        result = tc_record_stream_open(path, &c->sources[i].stream, err);
        if (result == 0)
            c->kinds = tc_record_stream_kinds(c->sources[i].stream);
        if (result == 0)
            result = read_next(&c->sources[i], err);
    }
    return result;
}

static int report_other_run(const struct tc_checking *c, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE,
                        "%s: expected the observations of the captured run, found a run at another time",
                        c->run->request->check->observations);
}

/* Computes the offset between the clocks of run and capture when the first packet arrives. TC_EUSAGE if they are of
 * different runs. */
static int align_clocks(struct tc_checking *c, struct tc_error *err)
{
    const struct tc_record_stream *stream = c->sources[0].stream;
    uint64_t start_wall_ns;
    c->placed = true;
    if (!stream || c->counts.packets == 0)
        return 0;
    if (!tc_record_stream_wall(stream, &start_wall_ns))
        return tc_error_set(err, TC_EUSAGE,
                            "%s: expected the observations of the captured run, found no time of day (a simulated run "
                            "has none)",
                            c->run->request->check->observations);
    c->offset_ns = (int64_t)(start_wall_ns - c->counts.first_ns) + c->shift_ns;
    return (int64_t)tc_record_stream_last_ns(stream) + c->offset_ns < -LATE_NS ? report_other_run(c, err) : 0;
}

static int pass_next(struct tc_checking *c, struct tc_checking_source *source, struct tc_error *err)
{
    struct tc_observation o = source->next;
    o.time_ns = convert_time(c, source, o.time_ns);
    if (o.time_ns == 0)
        o.time_ns = tc_capture_world_now_ns(c->world);
    if (o.kind == TC_OBS_FAULTS) {
        if (o.faults.healed_ns != TC_NEVER_NS && o.faults.healed_ns != 0)
            o.faults.healed_ns = convert_time(c, &c->sources[0], o.faults.healed_ns);
    }
    int result = tc_capture_world_observe(c->world, &o);
    if (result < 0)
        *err = *tc_capture_world_error(c->world);
    return result < 0 ? result : read_next(source, err);
}

/* Passes all observations up to this capture time to the world, in the order of their times. */
static int pass_until(void *self, uint64_t time_ns, struct tc_error *err)
{
    struct tc_checking *c = self;
    int result = 0;
    c->seen_ns = time_ns;
    if (!c->placed)
        result = align_clocks(c, err);
    while (result == 0) {
        struct tc_checking_source *first = NULL;
        uint64_t first_ns = time_ns;
        for (size_t i = 0; i < 2; i++) {
            struct tc_checking_source *source = &c->sources[i];
            uint64_t at = source->has_next ? convert_time(c, source, source->next.time_ns) : TC_NEVER_NS;
            if (source->has_next && (at < first_ns || (at == first_ns && !first))) {
                first = source;
                first_ns = at;
            }
        }
        if (!first)
            return 0;
        result = pass_next(c, first, err);
    }
    return result;
}

/* ---- the run ---- */

/* Resolves the addresses of the cluster file and opens the observations of the captured run. */
static int open_cluster(struct tc_run *run, struct tc_error *err)
{
    struct tc_checking *c = run->world_state = calloc(1, sizeof *c);
    if (!c)
        return tc_error_set(err, TC_EMEMORY, "no memory to read a capture");
    c->run = run;
    int result = tc_places_of_cluster(&run->scenario->cluster, &c->places, err);
    if (result == 0)
        result = open_sources(c, err);
    if (result == 0)
        result = tc_run_keys(&run->nodes, err);
    if (result == 0 && run->session.protocol->votes_weigh)
        tc_run_first_powers(&run->nodes);
    return result;
}

static void set_engine(struct tc_run *run, struct tc_engine_config *config)
{
    /* A trace of encrypted links is in plaintext: judging it needs no keys. */
    config->transport.class = NULL;
    config->broadcasts = false;
}

static int open_capture(struct tc_run *run, struct tc_error *err)
{
    tc_run_check_show(run);
    return 0;
}

static void close_capture(struct tc_run *run)
{
    struct tc_checking *c = run->world_state;
    if (!c)
        return;
    tc_record_stream_close(c->sources[0].stream);
    tc_record_stream_close(c->sources[1].stream);
    tc_capture_world_free(c->world);
    tc_places_free(&c->places);
    free(c);
    run->world_state = NULL;
}

static bool has_kind(const struct tc_checking *c, enum tc_observation_kind kind)
{
    return c->kinds >> kind & 1u;
}

/* True if the observations lack lines of a replica: it may have executed requests nevertheless. */
static bool has_silent_replica(const struct tc_checking *c)
{
    for (uint16_t node = 0; node < c->run->session.cluster.n; node++)
        if (!c->sources[0].stream || !tc_nodeset_has(tc_record_stream_sources(c->sources[0].stream), node))
            return true;
    return false;
}

/* True if the observations end before the run did. */
static bool is_cut(const struct tc_checking *c)
{
    return c->sources[0].stream && !tc_record_stream_ended(c->sources[0].stream);
}

/* Tells the judge which facts are unknown in a capture. */
static void set_judge(const struct tc_run *run, struct tc_judge_config *config)
{
    static const struct tc_unjudged no_phases[] = {
        {"message-cost",
         "when an attack began, and whether a view failed before it, is not known without --observations"},
        {NULL, NULL}};
    const struct tc_checking *c = run->world_state;
    config->has_executions = has_kind(c, TC_OBS_EXECUTED) || has_kind(c, TC_OBS_VIEW);
    config->executions_partial = has_silent_replica(c) || is_cut(c);
    config->complaints_unread = !run->nodes.driver->prints_complaints && !has_kind(c, TC_OBS_COMPLAINT);
    config->has_client_history = has_kind(c, TC_OBS_REQUESTED) && !is_cut(c);
    /* A complete record of a run contains every change of the faulty nodes: without one, no node was faulty. */
    config->faults_unknown = !run->request->check->traitors_known &&
                             (is_cut(c) || (!has_kind(c, TC_OBS_FAULTS) && !has_kind(c, TC_OBS_PHASE)));
    config->unjudged = has_kind(c, TC_OBS_PHASE) ? NULL : no_phases;
    if (c->sources[0].stream)
        config->signed_for = *tc_record_stream_signed(c->sources[0].stream);
}

/* Reports the nodes of --traitors as faulty from the beginning, unless the observations contain the faulty nodes. */
static int pass_traitors(struct tc_checking *c)
{
    const struct tc_check *check = c->run->request->check;
    c->run->session.ledger->traitors = check->traitors;
    if (tc_nodeset_count(&check->traitors) == 0 || has_kind(c, TC_OBS_FAULTS))
        return 0;
    const struct tc_observation o = {.kind = TC_OBS_FAULTS,
                                     .node = TC_NODE_NONE,
                                     .peer = TC_NODE_NONE,
                                     .text = "",
                                     .faults = {.signed_for = check->traitors, .liveness = check->traitors}};
    return tc_capture_world_observe(c->world, &o);
}

/* Passes the observations after the cluster's last packet. Lines of nodes are dropped, because the messages that caused
 * them are missing. */
static int pass_rest(struct tc_checking *c, struct tc_error *err)
{
    struct tc_checking_source *facts = &c->sources[0], *lines = &c->sources[1];
    int result = pass_until(c, c->seen_ns, err);
    if (result == 0 && c->offset_ns > (int64_t)c->counts.last_ns + LATE_NS)
        result = report_other_run(c, err);
    while (result == 0 && facts->has_next)
        result = pass_next(c, facts, err);
    while (result == 0 && lines->has_next) {
        c->left_out++;
        c->is_short |= lines->next.node < TC_REPLICAS_MAX &&
                       convert_time(c, lines, lines->next.time_ns) > c->seen_ns + LATE_LINES_NS;
        result = read_next(lines, err);
    }
    return result;
}

static int handle_segment(void *self, const struct tc_capture_segment *segment)
{
    const struct tc_checking *c = self;
    const int result = tc_capture_world_take(c->world, segment);
    return result == 0 ? c->refused.code : result;
}

static void abort_capture(void *self, const struct tc_error *err)
{
    const struct tc_run *run = self;
    struct tc_checking *c = run->world_state;
    c->refused = *err;
}

static int read_capture(struct tc_checking *c, struct tc_error *err)
{
    const char *path = c->run->request->check->capture;
    int result = path ? tc_capture_read(path, handle_segment, c, &c->counts, err)
                      : tc_run_watch(c->run, handle_segment, c, &c->counts, &c->dropped, err);
    if (c->refused.code) {
        *err = c->refused;
        return err->code;
    }
    if (result < 0 && tc_capture_world_error(c->world)->code)
        *err = *tc_capture_world_error(c->world);
    return result == 0 ? pass_rest(c, err) : result;
}

/* True if the captured run had connections before the first packet of the capture. */
static bool is_begun_late(const struct tc_checking *c)
{
    const struct tc_record_stream *stream = c->sources[0].stream;
    uint64_t start_wall_ns;
    uint64_t first_link_ns = stream ? tc_record_stream_first_link_ns(stream) : TC_NEVER_NS;
    return stream && first_link_ns != TC_NEVER_NS && tc_record_stream_wall(stream, &start_wall_ns) &&
           (int64_t)first_link_ns + c->offset_ns < -LATE_NS;
}

/* Tells the judge if messages are missing: some oracles need every message that a replica received. */
static void check_complete(struct tc_checking *c)
{
    uint16_t a, b;
    char *why = c->hidden;
    if (tc_capture_world_counts(c->world)->streams == 0)
        snprintf(why, sizeof c->hidden, "the capture contains no stream of the cluster");
    else if (is_begun_late(c))
        snprintf(why, sizeof c->hidden, "the capture begins after the run did");
    else if (c->counts.late > 0)
        snprintf(why, sizeof c->hidden, "packets are out of order");
    else if (tc_capture_world_unseen(c->world, c->run->session.cluster.n, c->run->session.cluster.follower_count, &a,
                                     &b))
        snprintf(why, sizeof c->hidden, "no connection between replicas %u and %u is in the capture", a, b);
    else if (tc_capture_world_unheard(c->world, c->run->session.cluster.n, &a))
        snprintf(why, sizeof c->hidden, "no connection from the proxy to replica %u is in the capture", a);
    else
        return;
    tc_judge_links_hidden(c->run->session.judge, why);
}

/* When the run ended, which may be long after its last packet: a cluster that stands still sends none. 0: the capture
 * ended before the run, or the end is not known. */
static uint64_t find_end_ns(const struct tc_checking *c)
{
    const struct tc_checking_source *facts = &c->sources[0];
    if (!facts->stream || c->is_short || !tc_record_stream_ended(facts->stream))
        return 0;
    return convert_time(c, facts, tc_record_stream_last_ns(facts->stream));
}

static int judge_capture(struct tc_run *run, struct tc_error *err)
{
    struct tc_checking *c = run->world_state;
    const struct tc_capture_world_config config = {
        .engine = run->session.engine,
        .protocol = run->session.protocol,
        .sink = tc_run_sink(run),
        .places = c->places.list,
        .place_count = c->places.count,
        .before = pass_until,
        .before_self = c,
    };
    c->world = tc_capture_world_new(&config);
    if (!c->world)
        return tc_error_set(err, TC_EMEMORY, "no memory to read a capture");
    int result = tc_run_check_clock(c, err);
    if (result == 0)
        result = pass_traitors(c);
    if (result == 0)
        result = read_capture(c, err);
    if (result == 0)
        result = tc_capture_world_stop(c->world, find_end_ns(c));
    if (result == 0)
        check_complete(c);
    return result;
}

static int run_capture(struct tc_run *run, struct tc_error *err)
{
    return tc_run_interruptible(run, judge_capture, err);
}

static uint64_t get_now_ns(const struct tc_run *run)
{
    const struct tc_checking *c = run->world_state;
    return c->world ? tc_capture_world_now_ns(c->world) : 0;
}

const struct tc_run_world tc_run_capture_world = {
    .open_cluster = open_cluster,
    .set_engine = set_engine,
    .set_judge = set_judge,
    .open = open_capture,
    .run = run_capture,
    .now_ns = get_now_ns,
    .abort = abort_capture,
    .describe_partial = tc_run_check_partial,
    .add_notes = tc_run_check_notes,
    .close = close_capture,
};
