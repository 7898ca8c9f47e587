/* The capture world: turns the streams of a capture into events of the engine, in the order and with the times of the
 * capture. It sends nothing and attacks nothing; the engine's observations go to the sink as in every other world.
 *
 * The addresses in the cluster file tell which node a stream belongs to. A proxy is detected automatically: its near
 * connection precedes the far one. Streams to other addresses are counted and ignored. */
#ifndef TC_CAPTURE_WORLD_H
#define TC_CAPTURE_WORLD_H

#include "proxy/engine/world.h"
#include "read.h"

/* One listening address: a node's own, or the proxy's in its place. */
struct tc_capture_place {
    uint8_t ip[TC_CAPTURE_IP_SIZE];
    uint16_t port;     /* 0: any */
    uint16_t from, to; /* connecting node (TC_NODE_NONE: identified by the first frame), and the node that it reaches */
    bool is_proxy;
};

struct tc_capture_world_config {
    struct tc_engine *engine;
    const struct tc_protocol *protocol; /* the engine's, which tells whether links are HTTP; NULL: they are not */
    struct tc_sink sink;
    const struct tc_capture_place *places; /* borrowed */
    size_t place_count;
    bool passes; /* a handler decides on the messages of the proxy's near side: they count as live connections */
    /* Called with the time of each segment of the cluster before it is handled, so that earlier facts from other
     * sources can be passed first (tc_capture_world_observe). A negative result ends the run with that code. May be
     * NULL. */
    int (*before)(void *self, uint64_t time_ns, struct tc_error *err);
    void *before_self;
};

struct tc_capture_world_counts {
    uint64_t foreign_streams, foreign_bytes; /* to addresses outside the cluster */
    uint64_t undecided_bytes;                /* of streams older than the capture, until it was known what they are */
    uint64_t streams, middle_streams;        /* of the cluster; of these, older than the capture */
    bool proxied;
};

struct tc_capture_world;

/* NULL if out of memory. */
struct tc_capture_world *tc_capture_world_new(const struct tc_capture_world_config *config);
void tc_capture_world_free(struct tc_capture_world *world);

/* Handles one segment; pass it to tc_capture_read as its callback, with the world as self. TC_EMEMORY.
 * tc_capture_world_error has the message of a failure. */
int tc_capture_world_take(void *world, const struct tc_capture_segment *segment);

/* Passes a fact from another source, at its own time or now, whichever is later. TC_EMEMORY. */
int tc_capture_world_observe(struct tc_capture_world *world, const struct tc_observation *observation);

/* Finds two replicas below n without a captured connection: part of the cluster's traffic is missing. The last
 * `followers` need no link with each other. False: none. */
bool tc_capture_world_unseen(const struct tc_capture_world *world, uint32_t n, uint32_t followers, uint16_t *a,
                             uint16_t *b);

/* Finds a replica below n with connections to its proxy, but none from the proxy to it: the messages delivered to it
 * are not in the capture, unless it was down all the time. False: none. */
bool tc_capture_world_unheard(const struct tc_capture_world *world, uint32_t n, uint16_t *to);

/* Ends the run at `end_ns` of the capture's clock; 0, or earlier than the last packet: with that packet. TC_EMEMORY. */
int tc_capture_world_stop(struct tc_capture_world *world, uint64_t end_ns);

/* The latest time of a segment or fact; the counts so far; the error that ended the run, code 0: none. Borrowed. */
uint64_t tc_capture_world_now_ns(const struct tc_capture_world *world);
const struct tc_capture_world_counts *tc_capture_world_counts(const struct tc_capture_world *world);
const struct tc_error *tc_capture_world_error(const struct tc_capture_world *world);

#endif
