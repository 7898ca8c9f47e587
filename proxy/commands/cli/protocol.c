/* turncoat protocol FILE --trace CAPTURE: holds a protocol file against recorded messages. This file cuts the streams
 * into frames; protocol_report.c examines them.
 *
 * A run's trace has each connection twice, once on each side of turncoat. Only the sender's side counts. The addresses
 * that tell the sides apart, and the public keys, come from --cluster or from the cluster.lua beside the trace. */
#include "protocol.h"

#include "lua/host/config/protocol_file.h"
#include "lua/host/config/protocol_schema.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/nodes/attach/adapter.h"
#include "proxy/nodes/attach/keys.h"
#include "proxy/nodes/start/open.h"
#include "proxy/nodes/start/places.h"
#include "proxy/protocol/transport.h"
#include "proxy/worlds/capture/calls.h"
#include "proxy/worlds/capture/read.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* One direction of a recorded stream. */
struct side {
    struct tc_bytes bytes;
    uint16_t from, to; /* TC_NODE_NONE: not known */
    bool is_copy;      /* turncoat wrote it: the other leg has these messages as they were sent */
    bool is_lost;      /* bytes are missing, or no frame begins here */
    bool has_begun;    /* there were bytes */
    bool has_frame;
    bool past_preamble;
};

struct trace {
    struct tc_described *protocol;
    struct tc_protocol_env env;
    struct tc_cluster cluster;
    struct tc_places places; /* empty without a cluster file */
    bool is_proxied;         /* a connection to turncoat was seen */
    struct tc_arena arena;
    struct side *sides;              /* two for each slot of the capture */
    struct tc_capture_calls **calls; /* one for each, where the stream is HTTP */
    struct tc_protocol_report *report;
    struct tc_adapter_process *adapter; /* NULL: none runs */
};

static void report_bytes(struct trace *t, const struct side *side, const char *why, struct tc_slice bytes)
{
    if (!side->is_copy)
        tc_protocol_report_stream(t->report, why, bytes, side->is_lost);
}

/* A frame, and each of its messages if there are several. */
static void examine_frame(struct trace *t, struct side *side, struct tc_slice frame)
{
    const struct tc_protocol *protocol = &t->protocol->base;
    struct tc_slice *frames = &frame;
    size_t count = 1;
    side->has_frame = true;
    if (side->is_copy)
        return;
    tc_arena_reset(&t->arena);
    if (!protocol->split || !protocol->split(protocol, frame, &t->arena, &frames, &count)) {
        frames = &frame;
        count = 1;
    }
    for (size_t i = 0; i < count; i++)
        tc_protocol_report_frame(t->report, &t->env, side->from, side->to, frames[i], &t->arena);
}

/* Takes what precedes the first frame off the side. False: more bytes are needed, or they do not fit. */
static bool cut_preamble(struct trace *t, struct side *side, bool is_dialler)
{
    const struct tc_protocol *protocol = &t->protocol->base;
    if (!protocol->preamble || side->past_preamble || side->bytes.len == 0)
        return true;
    const int64_t len = protocol->preamble(protocol, is_dialler, tc_bytes_slice(&side->bytes));
    side->past_preamble = len >= 0;
    side->is_lost = len == TC_FRAME_MALFORMED;
    if (side->is_lost)
        report_bytes(t, side, "`preamble` does not fit these bytes", tc_bytes_slice(&side->bytes));
    if (len > 0)
        tc_bytes_drop(&side->bytes, (size_t)len);
    return len >= 0;
}

/* Takes all whole frames off the side. */
static void cut_frames(struct trace *t, struct side *side)
{
    const struct tc_protocol *protocol = &t->protocol->base;
    size_t used = 0;
    while (used < side->bytes.len && !side->is_lost) {
        const struct tc_slice rest = {side->bytes.data + used, side->bytes.len - used};
        const int64_t len = protocol->frame(protocol, rest);
        if (len == TC_FRAME_PARTIAL && rest.len < TC_LARGE_FRAME_MAX)
            break;
        side->is_lost = len <= 0 || (size_t)len > rest.len;
        if (side->is_lost) {
            report_bytes(t, side, "`frame` does not fit these bytes, or a message has more than 64 MiB", rest);
        } else {
            examine_frame(t, side, (struct tc_slice){rest.data, (size_t)len});
            used += (size_t)len;
        }
    }
    tc_bytes_drop(&side->bytes, side->is_lost ? side->bytes.len : used);
}

/* A run's own trace has a frame for each call; elsewhere there is the HTTP itself, which begins with none. */
static int open_calls(struct trace *t, const struct tc_capture_segment *segment)
{
    const struct tc_description *d = t->protocol->description;
    struct tc_capture_calls **calls = &t->calls[segment->slot];
    const struct side *sides = &t->sides[2 * segment->slot];
    if (*calls || !d->transport || d->transport->needs_identities || sides[0].has_begun || sides[1].has_begun ||
        (segment->from_client && t->protocol->base.frame(&t->protocol->base, segment->bytes) != TC_FRAME_MALFORMED))
        return 0;
    *calls = tc_capture_calls_new(d->transport, &d->http);
    return *calls ? 0 : TC_EMEMORY;
}

/* Adds the bytes, or the frames that they complete. */
static int take_bytes(struct trace *t, const struct tc_capture_segment *segment, struct side *side)
{
    struct tc_error err = {0};
    int status = open_calls(t, segment);
    side->has_begun = true;
    if (status != 0 || !t->calls[segment->slot])
        return status != 0 ? status : tc_bytes_append(&side->bytes, segment->bytes);
    status = tc_capture_calls_read(t->calls[segment->slot], !segment->from_client, segment->bytes, &side->bytes, &err);
    if (status == 0 || status == TC_EMEMORY)
        return status;
    side->is_lost = true;
    report_bytes(t, side, err.text[0] ? err.text : "`link` does not fit these bytes", segment->bytes);
    return 0;
}

/* A stream may be cut off in a frame. If that is its first one, the length was probably misread. */
static void end_side(struct trace *t, struct side *side)
{
    if (side->bytes.len > 0 && !side->has_frame && !side->is_lost && !t->protocol->base.is_whole_connection)
        report_bytes(t, side, "it ends before its first frame does: check `frame`", tc_bytes_slice(&side->bytes));
    tc_bytes_free(&side->bytes);
}

/* What listens at the server's end of a stream. */
static struct tc_capture_place find_place(const struct trace *t, const struct tc_capture_segment *segment)
{
    struct tc_capture_place link = {.is_proxy = true};
    if (tc_link_of_ipv4(segment->server_ip, &link.from, &link.to))
        return link;
    for (size_t i = 0; i < t->places.count; i++) {
        const struct tc_capture_place *at = &t->places.list[i];
        if ((at->port == 0 || at->port == segment->server.port) &&
            memcmp(at->ip, segment->server.ip, sizeof at->ip) == 0)
            return *at;
    }
    return (struct tc_capture_place){.from = TC_NODE_NONE, .to = TC_NODE_NONE};
}

/* A connection through turncoat is two streams, and the one to turncoat begins first. Of each, the direction counts
 * that a node wrote. */
static void begin_stream(struct trace *t, const struct tc_capture_segment *segment)
{
    struct side *sides = &t->sides[2 * (size_t)segment->slot];
    const struct tc_capture_place place = find_place(t, segment);
    t->is_proxied |= place.is_proxy;
    for (size_t is_client = 0; is_client < 2; is_client++) {
        end_side(t, &sides[is_client]);
        sides[is_client] = (struct side){.from = is_client ? place.from : place.to,
                                         .to = is_client ? place.to : place.from,
                                         .is_copy = t->is_proxied && is_client != place.is_proxy,
                                         .is_lost = segment->middle};
    }
    tc_capture_calls_free(t->calls[segment->slot]);
    t->calls[segment->slot] = NULL;
}

static int take_segment(void *self, const struct tc_capture_segment *segment)
{
    struct trace *t = self;
    struct side *sides = &t->sides[2 * segment->slot], *side = &sides[segment->from_client];
    if (segment->begins)
        begin_stream(t, segment);
    side->is_lost |= segment->gap;
    if (side->is_lost)
        return 0;
    if (segment->bytes.len > 0 && take_bytes(t, segment, side) != 0)
        return TC_EMEMORY;
    if (cut_preamble(t, side, segment->from_client))
        cut_frames(t, side);
    for (size_t i = 0; segment->closed && t->protocol->base.is_whole_connection && i < 2; i++) {
        struct side *ended = &sides[i];
        if ((ended != side && !segment->reset) || ended->bytes.len == 0)
            continue;
        examine_frame(t, ended, tc_bytes_slice(&ended->bytes));
        ended->bytes.len = 0;
    }
    return 0;
}

static int examine_trace(struct trace *t, const char *path, struct tc_error *err)
{
    struct tc_capture_counts counts = {0};
    int status = TC_EMEMORY;
    t->sides = calloc((size_t)2 * TC_CAPTURE_SLOTS_MAX, sizeof *t->sides);
    t->calls = calloc(TC_CAPTURE_SLOTS_MAX, sizeof(struct tc_capture_calls *));
    if (t->sides && t->calls)
        status = tc_capture_read(path, take_segment, t, &counts, err);
    for (size_t i = 0; t->sides && i < 2 * (size_t)TC_CAPTURE_SLOTS_MAX; i++)
        end_side(t, &t->sides[i]);
    for (size_t i = 0; t->calls && i < TC_CAPTURE_SLOTS_MAX; i++)
        tc_capture_calls_free(t->calls[i]);
    free(t->sides);
    free(t->calls);
    return status == TC_EMEMORY ? tc_error_set(err, status, "no memory to read %s", path) : status;
}

/* ---- the command ---- */

/* Reads the cluster file that a run wrote beside its trace. False: there is none that can be read. */
static bool open_cluster_beside(const char *lua_dir, const char *trace, struct tc_cluster_spec *out)
{
    const char *name = basename(trace);
    char path[PATH_MAX];
    struct tc_error err = {0};
    snprintf(path, sizeof path, "%.*scluster.lua", (int)(name - trace), trace);
    return strcmp(name, "trace.pcap") == 0 && access(path, R_OK) == 0 && tc_cluster_load(lua_dir, path, out, &err) == 0;
}

/* The addresses and keys of the cluster. A run's own file has keys only if its protocol used them. */
static int use_cluster(struct trace *t, const struct tc_scenario *scenario, bool is_named, struct tc_error *err)
{
    const struct tc_protocol *own = tc_protocol_find(scenario->cluster.protocol);
    struct tc_error ignored = {0};
    t->cluster = scenario->cluster.cluster;
    if (tc_places_of_cluster(&scenario->cluster, &t->places, &ignored) != 0)
        t->places.count = 0; /* the addresses of links are known without them */
    if (!is_named && !(own && own->foreign_keys && t->protocol->base.foreign_keys))
        return 0;
    t->env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    if (!t->env.keys)
        return tc_error_set(err, TC_EMEMORY, "no memory for keys");
    const int status = tc_run_read_keys(scenario, &t->protocol->base, t->env.keys, is_named ? err : &ignored);
    return is_named ? status : 0;
}

/* The protocol that the operand or the cluster file names, and the cluster. */
static int open_protocol(const struct tc_arguments *a, const char *trace, struct trace *t, struct tc_error *err)
{
    static struct tc_scenario scenario;
    const char *cluster = tc_arguments_text(a, TC_OPTION_CLUSTER, NULL), *lua_dir = tc_command_lua_dir(a);
    const int status = cluster ? tc_cluster_open(lua_dir, cluster, false, &scenario.cluster, err) : 0;
    if (status != 0)
        return status;
    const bool has_cluster = cluster || open_cluster_beside(lua_dir, trace, &scenario.cluster);
    const struct tc_protocol *protocol = cluster ? tc_protocol_find(scenario.cluster.protocol) : NULL;
    const char *folder = protocol ? protocol->files.schema_folder : NULL;
    const char *schemas = folder && folder[0] ? folder : ".";
    /* The file may be a new version of the cluster's, with the same name. */
    if (a->operand_count > 0 && tc_protocol_file_load(lua_dir, a->operands[0], schemas, &protocol, err) != 0 &&
        (!has_cluster || tc_protocol_file_apart(lua_dir, a->operands[0], schemas, &protocol, err) != 0))
        return err->code;
    if (tc_protocol_file_examine(protocol, &t->protocol, err) != 0)
        return err->code;
    /* The run beside the trace may have had another protocol, whose settings this one lacks. */
    const bool has_settings = cluster || (has_cluster && protocol->settings);
    if (has_settings && tc_protocol_apply_settings(&t->protocol->base, &scenario.cluster.cluster, err) != 0)
        return err->code;
    if (tc_arguments_has(a, TC_OPTION_ADAPTER) && !has_cluster)
        return tc_error_set(err, TC_EUSAGE, "--adapter: expected --cluster FILE, which names it");
    if (tc_arguments_has(a, TC_OPTION_ADAPTER) &&
        tc_adapter_start(&scenario.cluster, protocol, NULL, &t->adapter, err) != 0)
        return err->code;
    return has_cluster ? use_cluster(t, &scenario, cluster != NULL, err) : 0;
}

static int compare_trace(const struct tc_arguments *a, const char *path, struct tc_error *err)
{
    struct trace t = {.cluster = {.n = 4}};
    int status = open_protocol(a, path, &t, err);
    t.report = status == 0 ? tc_protocol_report_new(t.protocol) : NULL;
    if (t.report) {
        tc_cluster_defaults(&t.cluster);
        t.env.cluster = &t.cluster;
        tc_arena_init(&t.arena, TC_MESSAGE_ARENA_MAX);
        const struct tc_protocol *protocol = &t.protocol->base;
        protocol->bind(protocol, &(struct tc_binding){.env = &t.env});
        status = examine_trace(&t, path, err);
        tc_arena_free(&t.arena);
    } else if (status == 0) {
        status = tc_error_set(err, TC_EMEMORY, "no memory to read %s", path);
    }
    if (status == 0)
        status = tc_protocol_report_print(t.report) ? 0 : 1;
    if (t.report)
        t.protocol->base.unbind(&t.protocol->base, &t.env);
    free(t.report);
    tc_adapter_stop(t.adapter);
    tc_places_free(&t.places);
    tc_keyring_free(t.env.keys);
    return status;
}

int tc_command_protocol(const struct tc_arguments *a, struct tc_error *err)
{
    const char *trace = tc_arguments_text(a, TC_OPTION_TRACE, NULL);
    if (tc_arguments_has(a, TC_OPTION_NEW) && a->operand_count > 0)
        return tc_protocol_print_new(a, err);
    if (trace && a->operand_count + tc_arguments_has(a, TC_OPTION_CLUSTER) > 0 && a->operand_count < 2)
        return compare_trace(a, trace, err);
    return tc_error_set(err, TC_EUSAGE, "expected: turncoat protocol FILE --trace CAPTURE, or --new FILE.proto");
}
