/* A capture may come from a cluster without a proxy, or from the proxy's machine. There it shows both legs of each
 * connection: the bytes that a node wrote, and the bytes that turncoat delivered. Links that were not captured are
 * reported, and so is a clock that is ahead of the run's clock.
 *
 * A run, its trace.pcap and tcpdump's capture of it must give the same verdict for every oracle
 * (tests/steps/capture). If the observations were cut off, they are not used to tell which replicas were faulty. */
#include "world.h"

#include "calls.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/order.h"

#include <stdlib.h>
#include <string.h>

#define DECIDE_NS UINT64_C(1000000000) /* after this time without a connection to a proxy the capture contains none */
#define LOCALHOST UINT32_C(0x7f000001)

/* A stream of the capture. Its slot is the engine's pair number. */
enum state {
    ABSENT = 0,
    FOREIGN,   /* neither end is an address of the cluster */
    UNDECIDED, /* goes to a node and is older than the capture: either direct, or the far side of a proxy */
    OPEN
};

struct stream {
    uint8_t state;
    bool swapped; /* the side that sent the first captured packet is the listener */
    bool middle;
    const struct tc_capture_place *place;
    uint16_t from;                  /* connecting node; TC_NODE_NONE: identified by the first frame */
    uint16_t host;                  /* the replica with the dialler's IP address; TC_NODE_NONE: none, or several */
    bool has_begun;                 /* there were bytes */
    struct tc_capture_calls *calls; /* if the stream is HTTP */
};

struct tc_capture_world {
    struct tc_capture_world_config config;
    struct stream streams[TC_CAPTURE_SLOTS_MAX];
    struct tc_capture_world_counts counts;
    struct tc_nodeset seen[TC_REPLICAS_MAX]; /* seen[a] has b > a: a connection between a and b was seen */
    struct tc_nodeset dialled,
        reached;            /* replicas with a connection to the proxy in their place; with one to their own address */
    bool decided;           /* it is known whether there is a proxy */
    struct tc_bytes frames; /* of the last HTTP */
    uint64_t now_ns;
    struct tc_error error;
};

_Static_assert(TC_CAPTURE_SLOTS_MAX <= TC_PAIRS_MAX, "a slot is a pair number");

struct tc_capture_world *tc_capture_world_new(const struct tc_capture_world_config *config)
{
    struct tc_capture_world *world = calloc(1, sizeof *world);
    if (world)
        world->config = *config;
    return world;
}

void tc_capture_world_free(struct tc_capture_world *world)
{
    if (!world)
        return;
    for (size_t i = 0; i < TC_CAPTURE_SLOTS_MAX; i++)
        tc_capture_calls_free(world->streams[i].calls);
    tc_bytes_free(&world->frames);
    free(world);
}

/* ---- the engine ---- */

static void record_pair(struct tc_capture_world *world, uint16_t a, uint16_t b)
{
    uint16_t low = a < b ? a : b, high = a < b ? b : a;
    if (high < TC_REPLICAS_MAX)
        tc_nodeset_add(&world->seen[low], high);
}

bool tc_capture_world_unseen(const struct tc_capture_world *world, uint32_t n, uint32_t followers, uint16_t *a,
                             uint16_t *b)
{
    for (*a = 0; *a + followers < n; ++*a)
        for (*b = *a + 1; *b < n; ++*b)
            if (!tc_nodeset_has(&world->seen[*a], *b))
                return true;
    return false;
}

bool tc_capture_world_unheard(const struct tc_capture_world *world, uint32_t n, uint16_t *to)
{
    for (*to = 0; *to < n; ++*to)
        if (tc_nodeset_has(&world->dialled, *to) && !tc_nodeset_has(&world->reached, *to))
            return true;
    return false;
}

static void handle_action(struct tc_capture_world *world, const struct tc_action *action)
{
    if (action->kind != TC_ACT_OBSERVE) /* other actions would change the traffic, which is only a record here */
        return;
    if (action->observation->kind == TC_OBS_LINK_UP)
        record_pair(world, action->observation->node, action->observation->peer);
    world->config.sink.observe(world->config.sink.self, action->observation);
}

static int feed_engine(struct tc_capture_world *world, struct tc_event *event)
{
    struct tc_actions actions;
    event->now_ns = world->now_ns;
    if (!event->text)
        event->text = "";
    int status = tc_engine_step(world->config.engine, event, &actions);
    if (status < 0)
        return tc_error_set(&world->error, status, "the engine failed: %s", tc_error_text(status));
    for (size_t i = 0; i < actions.count; i++)
        handle_action(world, &actions.items[i]);
    return 0;
}

static int feed_gap(struct tc_capture_world *world, uint32_t conn, const char *why)
{
    return feed_engine(world, &(struct tc_event){.kind = TC_EV_GAP, .conn = conn, .text = why});
}

/* ---- assigning streams to nodes ---- */

static const struct tc_capture_place *find_place(const struct tc_capture_world *world, const struct tc_capture_end *end)
{
    for (size_t i = 0; i < world->config.place_count; i++) {
        const struct tc_capture_place *place = &world->config.places[i];
        if ((place->port == 0 || place->port == end->port) && memcmp(place->ip, end->ip, sizeof place->ip) == 0)
            return place;
    }
    return NULL;
}

static int open_pair(struct tc_capture_world *world, uint32_t slot)
{
    struct stream *s = &world->streams[slot];
    enum tc_capture_point point = world->config.passes    ? TC_CAPTURE_NONE
                                  : s->place->is_proxy    ? TC_CAPTURE_NEAR
                                  : world->counts.proxied ? TC_CAPTURE_FAR
                                                          : TC_CAPTURE_DIRECT;
    struct tc_event accepted = {.kind = TC_EV_ACCEPTED,
                                .conn = TC_CONN_NEAR(slot),
                                .from = s->from,
                                .to = s->place->to,
                                .node = s->host,
                                .has_host = s->host != TC_NODE_NONE && point != TC_CAPTURE_FAR,
                                .capture_point = point};
    s->state = OPEN;
    world->counts.streams++;
    world->counts.middle_streams += s->middle;
    record_pair(world, s->from, s->place->to); /* a connection attempt, perhaps a failed one */
    tc_nodeset_add(point == TC_CAPTURE_NEAR ? &world->dialled : &world->reached, s->place->to);
    int result = feed_engine(world, &accepted);
    if (result == 0)
        result = feed_engine(world,
                             &(struct tc_event){.kind = TC_EV_DIALLED, .conn = TC_CONN_FAR(slot), .to = s->place->to});
    static const char why[] = "the capture begins in its middle";
    if (result == 0 && s->middle)
        result = feed_gap(world, TC_CONN_NEAR(slot), why);
    if (result == 0 && s->middle)
        result = feed_gap(world, TC_CONN_FAR(slot), why);
    return result;
}

/* Opens the stream, or postpones it. A stream to a node's own address that is older than the capture may be the far
 * side of a proxy, and the near side may still appear. A stream that begins within the capture is not postponed: a
 * proxy connects to the node only after it was connected to. */
static int open_when_decided(struct tc_capture_world *world, uint32_t slot)
{
    struct stream *s = &world->streams[slot];
    if (s->place->is_proxy) {
        world->counts.proxied = true;
        world->decided = true;
    } else if (!world->decided && s->middle && world->now_ns < DECIDE_NS) {
        s->state = UNDECIDED;
        return 0;
    }
    world->decided = true;
    return open_pair(world, slot);
}

/* Identifies the connecting node. The far connection of an encrypted link comes from the link's address
 * (proxy/worlds/live/pair.c), with any port. */
static uint16_t find_dialler(const struct tc_capture_world *world, const struct tc_capture_place *to,
                             const struct tc_capture_end *client)
{
    for (size_t i = 0; to->from == TC_NODE_NONE && !to->is_proxy && i < world->config.place_count; i++) {
        const struct tc_capture_place *link = &world->config.places[i];
        if (link->is_proxy && link->to == to->to && memcmp(link->ip, client->ip, sizeof link->ip) == 0)
            return link->from;
    }
    return to->from;
}

/* The only replica that listens at the dialler's IP address. Linux dials every loopback address from 127.0.0.1, so that
 * one names no replica. */
static uint16_t find_host(const struct tc_capture_world *world, const struct tc_capture_place *to,
                          const struct tc_capture_end *client)
{
    uint8_t localhost[TC_CAPTURE_IP_SIZE];
    uint16_t found = TC_NODE_NONE;
    tc_capture_map_ipv4(LOCALHOST, localhost);
    if (memcmp(client->ip, localhost, sizeof localhost) == 0)
        return TC_NODE_NONE;
    for (size_t i = 0; i < world->config.place_count; i++) {
        const struct tc_capture_place *own = &world->config.places[i];
        if (own->is_proxy || memcmp(own->ip, client->ip, sizeof own->ip) != 0)
            continue;
        if (own->to == to->to || (found != TC_NODE_NONE && found != own->to))
            return TC_NODE_NONE;
        found = own->to;
    }
    return found;
}

static int begin_stream(struct tc_capture_world *world, const struct tc_capture_segment *segment)
{
    struct stream *s = &world->streams[segment->slot];
    const struct tc_capture_place *server = find_place(world, &segment->server);
    tc_capture_calls_free(s->calls);
    *s = (struct stream){.state = FOREIGN, .middle = segment->middle, .place = server};
    if (segment->middle && (!server || !server->is_proxy)) { /* it is not certain which side is the listener */
        const struct tc_capture_place *client = find_place(world, &segment->client);
        s->swapped = client && (!server || client->is_proxy);
        s->place = s->swapped ? client : server;
    }
    if (!s->place) {
        world->counts.foreign_streams++;
        return 0;
    }
    const struct tc_capture_end *dialler = s->swapped ? &segment->server : &segment->client;
    s->from = find_dialler(world, s->place, dialler);
    s->host = find_host(world, s->place, dialler);
    return open_when_decided(world, segment->slot);
}

/* ---- segments ---- */

static void end_calls(struct stream *s)
{
    tc_capture_calls_free(s->calls);
    s->calls = NULL;
}

/* A run's own trace has a frame for each call; elsewhere there is the HTTP itself, which begins with none. */
static int begin_calls(struct tc_capture_world *world, struct stream *s, bool from_dialler, struct tc_slice bytes)
{
    const struct tc_protocol *p = world->config.protocol;
    const bool is_first = !s->has_begun;
    s->has_begun = true;
    if (!is_first || s->middle || !p || !p->transport || p->transport->needs_identities ||
        (from_dialler && p->frame(p, bytes) != TC_FRAME_MALFORMED))
        return 0;
    s->calls = tc_capture_calls_new(p->transport, NULL);
    return s->calls ? 0 : TC_EMEMORY;
}

/* Replaces the bytes of an HTTP stream by the frames that they complete. What is no HTTP stays as it is: the engine
 * reports bytes that are no frames. */
static int read_calls(struct tc_capture_world *world, struct stream *s, bool from_dialler, struct tc_slice *bytes)
{
    struct tc_error err = {0};
    int status = begin_calls(world, s, from_dialler, *bytes);
    if (status == 0 && !s->calls)
        return 0;
    world->frames.len = 0;
    if (status == 0)
        status = tc_capture_calls_read(s->calls, !from_dialler, *bytes, &world->frames, &err);
    if (status == TC_EMEMORY)
        return tc_error_set(&world->error, status, "no memory to read a capture");
    if (status == 0)
        *bytes = tc_bytes_slice(&world->frames);
    else
        end_calls(s);
    return 0;
}

static int forward_segment(struct tc_capture_world *world, const struct tc_capture_segment *segment)
{
    struct stream *s = &world->streams[segment->slot];
    struct tc_slice bytes = segment->bytes;
    bool from_dialler = segment->from_client != s->swapped;
    uint32_t conn = from_dialler ? TC_CONN_NEAR(segment->slot) : TC_CONN_FAR(segment->slot);
    int result = 0;
    if (segment->closed)
        return feed_engine(world, &(struct tc_event){.kind = TC_EV_CLOSED, .conn = conn, .reset = segment->reset});
    if (segment->gap) {
        end_calls(s); /* the rest cannot be read */
        result = feed_gap(world, conn, "bytes of it are missing in the capture");
    }
    if (result == 0 && bytes.len > 0)
        result = read_calls(world, s, from_dialler, &bytes);
    if (result == 0 && bytes.len > 0)
        result = feed_engine(world, &(struct tc_event){.kind = TC_EV_BYTES, .conn = conn, .bytes = bytes});
    return result;
}

/* True if the segment belongs to a connection of the cluster, as far as is known. */
static bool is_cluster_segment(const struct tc_capture_world *world, const struct tc_capture_segment *segment)
{
    if (segment->begins)
        return find_place(world, &segment->server) || find_place(world, &segment->client);
    return world->streams[segment->slot].state != FOREIGN;
}

int tc_capture_world_take(void *self, const struct tc_capture_segment *segment)
{
    struct tc_capture_world *world = self;
    struct stream *s = &world->streams[segment->slot];
    int result = 0;
    if (world->config.before && is_cluster_segment(world, segment))
        result = world->config.before(world->config.before_self, segment->time_ns, &world->error);
    world->now_ns = tc_max(world->now_ns, segment->time_ns);
    if (result == 0 && segment->begins)
        return begin_stream(world, segment);
    if (result == 0 && s->state == UNDECIDED) {
        if (world->decided || world->now_ns >= DECIDE_NS)
            result = open_when_decided(world, segment->slot);
        world->counts.undecided_bytes += s->state == UNDECIDED ? segment->bytes.len : 0;
        if (s->state == UNDECIDED && segment->closed)
            s->state = FOREIGN;
    }
    if (s->state == FOREIGN)
        world->counts.foreign_bytes += segment->bytes.len;
    return result == 0 && s->state == OPEN ? forward_segment(world, segment) : result;
}

int tc_capture_world_observe(struct tc_capture_world *world, const struct tc_observation *observation)
{
    world->now_ns = tc_max(world->now_ns, observation->time_ns);
    return feed_engine(world, &(struct tc_event){.kind = TC_EV_OBSERVED, .observation = observation});
}

int tc_capture_world_stop(struct tc_capture_world *world, uint64_t end_ns)
{
    world->now_ns = tc_max(world->now_ns, end_ns);
    return feed_engine(world, &(struct tc_event){.kind = TC_EV_STOP});
}

uint64_t tc_capture_world_now_ns(const struct tc_capture_world *world)
{
    return world->now_ns;
}

const struct tc_capture_world_counts *tc_capture_world_counts(const struct tc_capture_world *world)
{
    return &world->counts;
}

const struct tc_error *tc_capture_world_error(const struct tc_capture_world *world)
{
    return &world->error;
}
