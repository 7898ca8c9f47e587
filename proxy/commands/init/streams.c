/* The functions of `host` that give the bytes of a cluster's links: from a run's trace, or captured passively. */
#include "host.h"

#include "proxy/base/net/listen_link.h"
#include "proxy/base/net/loop.h"
#include "proxy/nodes/sockets/survey.h"
#include "proxy/wire/http/http.h"
#include "proxy/worlds/capture/calls.h"
#include "proxy/worlds/capture/live.h"
#include "proxy/worlds/capture/write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BYTES_MAX ((size_t)48 << 20) /* of the result; later segments are left out */
#define TURN_MS   100

/* Precedes the bytes of each segment in the result. lua/init/recording.lua unpacks it. */
struct head {
    uint64_t time_ns; /* since 1970 */
    uint32_t stream;
    uint16_t dialler, listener; /* TC_NODE_NONE: no replica, or not known */
    uint16_t is_from_dialler;
    uint16_t is_http; /* the bytes are frames of proxy/wire/http/call.h */
    uint16_t port;    /* that was dialled; 0 in the listener's leg of a trace */
    uint16_t is_datagram;
    uint32_t is_end; /* the dialler has closed the connection */
    uint32_t len;
};

struct stream {
    struct head head;
    struct tc_capture_calls *calls; /* NULL: it is not HTTP */
    bool is_link, has_begun;
    bool is_near; /* in a trace: the dialler's leg of the connection, and not the listener's */
};

struct collector {
    struct stream streams[TC_CAPTURE_SLOTS_MAX];
    struct tc_capture_counts counts;
    struct tc_bytes *result, frames;
    const struct tc_discovered_cluster *running; /* NULL: the capture is a run's trace */
    struct tc_survey survey;                     /* only with `running` */
    struct tc_discovered_output *outputs;        /* the same; of each replica */
};

static bool is_same_host(const struct tc_socket_end *end, const struct tc_capture_end *other)
{
    return memcmp(end->ip, other->ip, sizeof end->ip) == 0;
}

static bool is_same_end(const struct tc_socket_end *end, const struct tc_capture_end *other)
{
    return end->port == other->port && is_same_host(end, other);
}

/* The process that made this connection; 0: there was none when the capture began. Both ends are compared, because
 * connections to different servers may have the same local port. */
static pid_t find_dialler(const struct tc_survey *survey, const struct tc_capture_end *client,
                          const struct tc_capture_end *server)
{
    for (size_t i = 0; survey->space_count > 0 && i < survey->spaces[0].sockets.connection_count; i++) {
        const struct tc_socket *socket = &survey->spaces[0].sockets.connections[i];
        if (is_same_end(&socket->local, client) && is_same_end(&socket->peer, server)) {
            const struct tc_process *owner = tc_survey_owner(survey, socket->inode);
            return owner ? owner->pid : 0;
        }
    }
    return 0;
}

/* Names the replicas at the ends of a captured connection. False: no replica listens at `server`. */
static bool find_replicas(const struct collector *c, const struct tc_capture_end *client,
                          const struct tc_capture_end *server, struct head *head)
{
    const pid_t pid = find_dialler(&c->survey, client, server);
    head->dialler = head->listener = TC_NODE_NONE;
    for (size_t i = 0; i < c->running->replica_count; i++) {
        const struct tc_discovered_replica *replica = &c->running->replicas[i];
        const struct tc_socket_end *address = &replica->process.address;
        if (is_same_end(address, server))
            head->listener = (uint16_t)i;
        if (replica->is_apart || !replica->process.pid ? is_same_host(address, client) : replica->process.pid == pid)
            head->dialler = (uint16_t)i;
    }
    return head->listener != TC_NODE_NONE;
}

static void begin_stream(struct collector *c, const struct tc_capture_segment *segment, struct stream *stream)
{
    struct head *head = &stream->head;
    tc_capture_calls_free(stream->calls);
    *stream = (struct stream){.head.stream = segment->stream};
    if (!c->running) {
        stream->is_near = tc_link_of_ipv4(segment->server_ip, &head->dialler, &head->listener);
        stream->is_link = stream->is_near || tc_link_of_ipv4(segment->client_ip, &head->dialler, &head->listener);
        head->port = stream->is_near ? segment->server_port : 0;
        head->is_datagram = segment->client_port == TC_CAPTURE_PORT_OF_DATAGRAMS;
        return;
    }
    stream->is_link = find_replicas(c, &segment->client, &segment->server, head);
    if (!stream->is_link && find_replicas(c, &segment->server, &segment->client, head)) {
        /* The capture began with a segment of the listener, which it takes for the client. */
        *head = (struct head){.stream = segment->stream, .dialler = head->listener, .listener = head->dialler};
        stream->is_link = true;
    }
}

static bool is_http(struct tc_slice bytes, bool is_from_dialler)
{
    static const char *const beginnings[] = {"GET /", "POST /", "PUT /", "PATCH /", "HEAD /", "PRI * HTTP/2"};
    static const uint8_t settings[] = {4, 0, 0, 0, 0, 0}; /* a server of HTTP/2 may send this frame first */
    if (!is_from_dialler)
        return bytes.len >= 3 + sizeof settings && memcmp(bytes.data + 3, settings, sizeof settings) == 0;
    for (size_t i = 0; i < sizeof beginnings / sizeof *beginnings; i++)
        if (bytes.len >= strlen(beginnings[i]) && memcmp(bytes.data, beginnings[i], strlen(beginnings[i])) == 0)
            return true;
    return false;
}

static int take_segment(void *self, const struct tc_capture_segment *segment)
{
    struct collector *c = self;
    struct stream *stream = &c->streams[segment->slot];
    struct tc_slice bytes = segment->bytes;
    struct tc_error ignored;
    if (segment->begins)
        begin_stream(c, segment, stream);
    stream->is_link &= !segment->gap;
    stream->head.time_ns = c->counts.first_ns + segment->time_ns;
    stream->head.is_from_dialler = segment->from_client;
    stream->head.is_end = segment->closed && segment->from_client;
    stream->head.len = 0;
    const bool is_event = (segment->begins && stream->is_near) || (stream->head.is_end && stream->is_link);
    if (is_event && c->result->len <= BYTES_MAX) /* a head without bytes stands for the dial, or for the end */
        return tc_bytes_append(c->result, (struct tc_slice){(const uint8_t *)&stream->head, sizeof stream->head});
    if (!stream->is_link || bytes.len == 0 || c->result->len > BYTES_MAX)
        return 0;
    if (!stream->has_begun && is_http(bytes, segment->from_client))
        stream->calls = tc_capture_calls_new(&tc_http1_transport, &tc_http_defaults);
    stream->has_begun = true;
    if (stream->calls) {
        c->frames.len = 0;
        stream->is_link = tc_capture_calls_read(stream->calls, !segment->from_client, bytes, &c->frames, &ignored) == 0;
        bytes = tc_bytes_slice(&c->frames);
    }
    if (bytes.len == 0 || (!c->running && segment->from_client != stream->is_near)) /* turncoat wrote these */
        return 0;
    stream->head.is_http = stream->calls != NULL;
    stream->head.len = (uint32_t)bytes.len;
    const int rc = tc_bytes_append(c->result, (struct tc_slice){(const uint8_t *)&stream->head, sizeof stream->head});
    return rc != 0 ? rc : tc_bytes_append(c->result, bytes);
}

static double read_clock_s(void)
{
    return (double)tc_loop_clock_ns() / 1e9;
}

static int capture_links(struct collector *c, double duration_s, struct tc_error *err)
{
    struct tc_capture_live *live = NULL;
    int rc = tc_survey_update(&c->survey, NULL, 0, err);
    if (rc != 0 || tc_capture_live_open("any", &live, err) != 0)
        return err->code;
    struct tc_capture_reader *reader = tc_capture_reader_new(take_segment, c, &c->counts);
    rc = reader ? 0 : TC_EMEMORY;
    for (size_t i = 0; i < c->running->replica_count; i++)
        tc_discovered_output_follow(&c->outputs[i], &c->running->replicas[i]);
    for (const double end_s = read_clock_s() + duration_s; rc == 0 && read_clock_s() < end_s;) {
        rc = tc_capture_live_turn(live, reader, TURN_MS, err);
        for (size_t i = 0; i < c->running->replica_count; i++)
            tc_discovered_output_read(&c->outputs[i]);
    }
    for (size_t i = 0; i < c->running->replica_count; i++)
        tc_discovered_output_end(&c->outputs[i]);
    if (reader)
        tc_capture_reader_free(reader);
    tc_capture_live_close(live);
    return rc;
}

/* Collects from the trace at `path`; if that is NULL, from the network. */
static int collect_segments(lua_State *L, const char *path, double duration_s)
{
    struct tc_init_host *host = tc_init_host_of(L);
    struct tc_error err = {0};
    struct collector *c = calloc(1, sizeof *c);
    if (!c)
        return tc_lua_refuse(L, tc_error_text(TC_EMEMORY));
    host->buffer.len = 0;
    c->result = &host->buffer;
    c->running = path ? NULL : host->request->running;
    c->outputs = host->outputs;
    const int rc = path ? tc_capture_read(path, take_segment, c, &c->counts, &err) : capture_links(c, duration_s, &err);
    for (size_t i = 0; i < TC_CAPTURE_SLOTS_MAX; i++)
        tc_capture_calls_free(c->streams[i].calls);
    tc_survey_free(&c->survey);
    tc_bytes_free(&c->frames);
    free(c);
    return rc == 0 ? tc_init_push_buffer(L) : tc_lua_refuse(L, err.text[0] ? err.text : tc_error_text(rc));
}

static int read_trace(lua_State *L)
{
    return collect_segments(L, luaL_checkstring(L, 1), 0);
}

static int watch_cluster(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    if (collect_segments(L, NULL, luaL_checknumber(L, 1)) != 1)
        return 2;
    lua_pushnil(L);
    lua_newtable(L);
    for (size_t i = 0; i < host->request->running->replica_count; i++) {
        lua_pushlstring(L, (const char *)host->outputs[i].text.data, host->outputs[i].text.len);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 3;
}

static int set_key(lua_State *L)
{
    struct tc_discovered_cluster *cluster = tc_init_host_of(L)->request->running;
    const lua_Integer id = luaL_checkinteger(L, 1);
    luaL_argcheck(L, cluster && id >= 0 && (size_t)id < cluster->replica_count, 1, "expected a replica");
    struct tc_program *program = &cluster->replicas[id].program;
    (void)snprintf(lua_toboolean(L, 3) ? program->key : program->public_key, TC_PATH_MAX, "%s", luaL_checkstring(L, 2));
    return 0;
}

const luaL_Reg tc_init_streams[] = {
    {"trace", read_trace}, {"watch", watch_cluster}, {"set_key", set_key}, {NULL, NULL}};
