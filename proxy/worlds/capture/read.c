/* Reassembles the TCP streams of captured packets.
 *
 * The link types are Ethernet, VLAN, Linux cooked, loopback and raw, with IPv4 or IPv6. Nothing that is missing is
 * guessed. Gaps, snap lengths, wrong checksums, packets out of order and streams that began before the capture are
 * counted and reported. */
#include "read.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "packets.h"
#include "proxy/base/random.h"
#include "stream.h"

#define BUCKETS 65536u
#define NONE    UINT32_MAX

#define SOUND_SHARE      8u /* correct checksums required for each wrong one, before wrong ones count as damage */
#define STEP_BACK_MAX_NS UINT64_C(1000000)

struct stream {
    struct tc_capture_end ends[2]; /* client, server */
    struct tc_capture_side sides[2];
    uint32_t number, slot;
    uint32_t next;       /* next in its bucket; slot or NONE */
    uint32_t next_ended; /* next of the ended streams, oldest first; their slots can be reused */
    bool ended;
};

struct tc_capture_reader {
    tc_capture_segment_fn *each;
    void *self;
    struct tc_capture_counts *counts;
    struct stream **slots;
    uint32_t slot_count;
    uint32_t *buckets; /* slot or NONE */
    uint32_t ended_first, ended_last;
    uint64_t now_ns;
    int result;
};

/* Context of deliver_bytes: the side that the bytes belong to. */
struct delivery {
    struct tc_capture_reader *reader;
    const struct stream *stream;
    bool from_client;
};

/* Hash bucket of a stream, the same for both directions. */
static uint32_t hash_ends(const struct tc_capture_end *a, const struct tc_capture_end *b)
{
    uint64_t one = tc_random_mix(tc_random_mix_bytes(1, (struct tc_slice){a->ip, sizeof a->ip}), a->port);
    uint64_t two = tc_random_mix(tc_random_mix_bytes(1, (struct tc_slice){b->ip, sizeof b->ip}), b->port);
    return (uint32_t)((one + two) >> 32) % BUCKETS;
}

static bool is_same_end(const struct tc_capture_end *a, const struct tc_capture_end *b)
{
    return a->port == b->port && memcmp(a->ip, b->ip, sizeof a->ip) == 0;
}

static struct tc_capture_segment make_segment(const struct tc_capture_reader *r, const struct stream *s,
                                              bool from_client)
{
    return (struct tc_capture_segment){.time_ns = r->now_ns,
                                       .stream = s->number,
                                       .slot = s->slot,
                                       .from_client = from_client,
                                       .client_ip = tc_capture_mapped_ipv4(s->ends[0].ip),
                                       .server_ip = tc_capture_mapped_ipv4(s->ends[1].ip),
                                       .client_port = s->ends[0].port,
                                       .server_port = s->ends[1].port,
                                       .client = s->ends[0],
                                       .server = s->ends[1]};
}

static void deliver_segment(struct tc_capture_reader *r, const struct tc_capture_segment *segment)
{
    if (r->result == 0)
        r->result = r->each(r->self, segment);
}

static void deliver_bytes(void *self, struct tc_slice bytes, bool gap)
{
    const struct delivery *delivery = self;
    struct tc_capture_segment segment = make_segment(delivery->reader, delivery->stream, delivery->from_client);
    segment.bytes = bytes;
    segment.gap = gap;
    delivery->reader->counts->gaps += gap;
    deliver_segment(delivery->reader, &segment);
}

static void deliver_rest(struct tc_capture_reader *r, struct stream *s, unsigned side)
{
    struct delivery delivery = {r, s, side == 0};
    tc_capture_side_end(&s->sides[side], deliver_bytes, &delivery, &r->counts->retransmitted);
}

/* ---- streams: found by their ends; their slots are reused ---- */

static void end_stream(struct tc_capture_reader *r, struct stream *s)
{
    if (s->ended)
        return;
    s->ended = true;
    tc_capture_side_free(&s->sides[0]);
    tc_capture_side_free(&s->sides[1]);
    s->next_ended = NONE;
    if (r->ended_last == NONE)
        r->ended_first = s->slot;
    else
        r->slots[r->ended_last]->next_ended = s->slot;
    r->ended_last = s->slot;
}

static void remove_from_bucket(struct tc_capture_reader *r, const struct stream *s)
{
    uint32_t *at = &r->buckets[hash_ends(&s->ends[0], &s->ends[1])];
    while (*at != NONE && *at != s->slot)
        at = &r->slots[*at]->next;
    if (*at == s->slot)
        *at = s->next;
}

/* An unused slot, else that of the stream that ended first; NONE if all are in use. */
static uint32_t allocate_slot(struct tc_capture_reader *r)
{
    if (r->slot_count == TC_CAPTURE_SLOTS_MAX) {
        uint32_t slot = r->ended_first;
        if (slot == NONE)
            return NONE;
        r->ended_first = r->slots[slot]->next_ended;
        if (r->ended_first == NONE)
            r->ended_last = NONE;
        remove_from_bucket(r, r->slots[slot]);
        return slot;
    }
    r->slots[r->slot_count] = malloc(sizeof *r->slots[0]);
    if (!r->slots[r->slot_count]) {
        r->result = TC_EMEMORY;
        return NONE;
    }
    return r->slot_count++;
}

static struct stream *create_stream(struct tc_capture_reader *r, const struct tc_capture_packet *p)
{
    uint32_t slot = allocate_slot(r);
    if (slot == NONE) {
        r->counts->over++;
        return NULL;
    }
    struct stream *s = r->slots[slot];
    bool is_reply = p->syn && p->ack;
    *s = (struct stream){.ends = {is_reply ? p->target : p->source, is_reply ? p->source : p->target},
                         .number = r->counts->streams++,
                         .slot = slot,
                         .next_ended = NONE};
    uint32_t *bucket = &r->buckets[hash_ends(&s->ends[0], &s->ends[1])];
    s->next = *bucket;
    *bucket = slot;
    struct tc_capture_segment segment = make_segment(r, s, !is_reply);
    segment.begins = true;
    segment.middle = !p->syn;
    deliver_segment(r, &segment);
    return s;
}

static struct stream *find_open_stream(const struct tc_capture_reader *r, const struct tc_capture_packet *p,
                                       bool *from_client)
{
    for (uint32_t at = r->buckets[hash_ends(&p->source, &p->target)]; at != NONE; at = r->slots[at]->next) {
        struct stream *s = r->slots[at];
        *from_client = is_same_end(&s->ends[0], &p->source) && is_same_end(&s->ends[1], &p->target);
        if (*from_client || (is_same_end(&s->ends[0], &p->target) && is_same_end(&s->ends[1], &p->source)))
            return s;
    }
    return NULL;
}

static void close_side(struct tc_capture_reader *r, struct stream *s, unsigned side, bool reset)
{
    if (s->sides[side].closed || s->ended)
        return;
    deliver_rest(r, s, side);
    if (reset)
        deliver_rest(r, s, !side);
    s->sides[side].closed = true;
    struct tc_capture_segment segment = make_segment(r, s, side == 0);
    segment.closed = true;
    segment.reset = reset;
    deliver_segment(r, &segment);
    if (reset || s->sides[!side].closed)
        end_stream(r, s);
}

/* The stream of a packet; a new one if there is none, or if a SYN reuses its addresses and ports. NULL: the packet
 * belongs to no stream (or none could be created). */
static struct stream *find_or_create_stream(struct tc_capture_reader *r, const struct tc_capture_packet *p,
                                            bool *from_client)
{
    struct stream *s = find_open_stream(r, p, from_client);
    unsigned from = *from_client ? 0 : 1;
    bool opens = p->syn && !p->ack;
    if (s && opens && (s->ended || (s->sides[from].started && s->sides[from].next != p->sequence + 1))) {
        close_side(r, s, from, true);
        /* The old stream keeps its slot until the slot is reused, but can no longer be found. */
        remove_from_bucket(r, s);
        s->next = NONE;
        s = NULL;
    }
    if (s && s->ended) /* late acknowledgements, and bytes after a reset */
        return NULL;
    if (!s && (p->syn || p->payload.len > 0)) {
        s = create_stream(r, p);
        *from_client = s && is_same_end(&s->ends[0], &p->source);
    }
    return s;
}

static int handle_bytes(struct tc_capture_reader *r, struct tc_capture_side *side, const struct tc_capture_packet *p,
                        struct delivery *delivery)
{
    const uint64_t late = side->late;
    const int result =
        tc_capture_side_take(side, p->sequence, p->payload, deliver_bytes, delivery, &r->counts->retransmitted);
    r->counts->late += side->late > late;
    return result;
}

static void add_packet(struct tc_capture_reader *r, const struct tc_capture_packet *p)
{
    bool from_client = false;
    struct stream *s = find_or_create_stream(r, p, &from_client);
    if (!s)
        return;
    unsigned from = from_client ? 0 : 1;
    struct tc_capture_side *side = &s->sides[from];
    struct delivery there = {r, s, from_client}, back = {r, s, !from_client};
    if (p->syn) {
        side->started = true;
        side->next = p->sequence + 1;
    } else if (handle_bytes(r, side, p, &there) < 0) {
        r->result = TC_EMEMORY;
    } else if (p->cut > 0 && side->started && side->next == p->sequence + (uint32_t)p->payload.len) {
        side->next += (uint32_t)p->cut; /* bytes beyond the snap length are certainly missing */
        deliver_bytes(&there, (struct tc_slice){NULL, 0}, true);
    }
    if (p->ack)
        tc_capture_side_acknowledged(&s->sides[!from], p->acknowledged, deliver_bytes, &back,
                                     &r->counts->retransmitted);
    if (p->fin || p->rst)
        close_side(r, s, from, p->rst);
}

/* ---- the reader ---- */

struct tc_capture_reader *tc_capture_reader_new(tc_capture_segment_fn *each, void *self,
                                                struct tc_capture_counts *counts)
{
    struct tc_capture_reader *r = calloc(1, sizeof *r);
    if (!r)
        return NULL;
    memset(counts, 0, sizeof *counts);
    r->each = each;
    r->self = self;
    r->counts = counts;
    r->ended_first = r->ended_last = NONE;
    r->slots = calloc(TC_CAPTURE_SLOTS_MAX, sizeof *r->slots);
    r->buckets = malloc(BUCKETS * sizeof *r->buckets);
    if (!r->slots || !r->buckets) {
        tc_capture_reader_free(r);
        return NULL;
    }
    memset(r->buckets, 0xff, BUCKETS * sizeof *r->buckets);
    return r;
}

void tc_capture_reader_free(struct tc_capture_reader *r)
{
    if (!r)
        return;
    for (uint32_t i = 0; i < r->slot_count; i++) {
        if (!r->slots[i]->ended) {
            tc_capture_side_free(&r->slots[i]->sides[0]);
            tc_capture_side_free(&r->slots[i]->sides[1]);
        }
        free(r->slots[i]);
    }
    free(r->slots);
    free(r->buckets);
    free(r);
}

/* True if the packet counts as lost because of a wrong checksum. Only if most checksums are correct: machines that
 * leave them to the network card write arbitrary values. */
static bool is_damaged(struct tc_capture_reader *r, const struct tc_capture_packet *p)
{
    r->counts->sound += p->sound;
    if (!p->damaged || r->counts->sound < SOUND_SHARE * (r->counts->damaged + 1))
        return false;
    r->counts->damaged++;
    return true;
}

int tc_capture_reader_packet(struct tc_capture_reader *r, int link_type, uint64_t wall_ns, struct tc_slice bytes)
{
    struct tc_capture_packet p;
    if (r->result)
        return r->result;
    if (r->counts->packets++ == 0)
        r->counts->first_ns = wall_ns;
    const uint64_t time_ns = wall_ns > r->counts->first_ns ? wall_ns - r->counts->first_ns : 0;
    /* Timestamps of packets captured on several processors may step back a little: then the order in the file
     * counts. */
    if (r->now_ns > time_ns + STEP_BACK_MAX_NS || r->counts->first_ns > wall_ns + STEP_BACK_MAX_NS)
        r->counts->late++;
    if (time_ns > r->now_ns)
        r->now_ns = time_ns;
    r->counts->last_ns = r->now_ns;
    if (!tc_capture_parse(link_type, bytes, &p)) {
        r->counts->not_tcp++;
        return 0;
    }
    r->counts->cut += p.cut > 0;
    if (!is_damaged(r, &p))
        add_packet(r, &p);
    return r->result;
}

int tc_capture_reader_finish(struct tc_capture_reader *r)
{
    for (uint32_t i = 0; i < r->slot_count; i++) {
        if (r->slots[i]->ended)
            continue;
        deliver_rest(r, r->slots[i], 0);
        deliver_rest(r, r->slots[i], 1);
    }
    return r->result;
}

/* ---- files ---- */

static int read_packets(struct tc_capture_reader *r, struct tc_capture_packets *packets, struct tc_error *err)
{
    struct tc_capture_raw packet;
    int result;
    while ((result = tc_capture_packets_next(packets, &packet, err)) == 1) {
        result = tc_capture_reader_packet(r, packet.link_type, packet.wall_ns, packet.bytes);
        if (result != 0)
            break;
    }
    const char *damage = tc_capture_packets_damage(packets);
    if (result == 0 && damage) { /* use what could be read */
        r->counts->ended_early = true;
        snprintf(r->counts->damage, sizeof r->counts->damage, "%s", damage);
    }
    return result == 0 ? tc_capture_reader_finish(r) : result;
}

int tc_capture_read_file(FILE *file, const char *name, tc_capture_segment_fn *each, void *self,
                         struct tc_capture_counts *counts, struct tc_error *err)
{
    struct tc_capture_packets *packets;
    memset(counts, 0, sizeof *counts);
    int result = tc_capture_packets_open(file, name, &packets, err);
    if (result < 0)
        return result;
    struct tc_capture_reader *reader = tc_capture_reader_new(each, self, counts);
    if (reader)
        result = read_packets(reader, packets, err);
    if (!reader || result == TC_EMEMORY)
        result = tc_error_set(err, TC_EMEMORY, "no memory for the streams of %s", name);
    tc_capture_reader_free(reader);
    tc_capture_packets_close(packets);
    return result;
}

static FILE *open_capture_file(const char *path, struct tc_error *err)
{
    FILE *file = fopen(path, "rb");
    if (!file)
        tc_error_set(err, errno == ENOENT ? TC_ENOT_FOUND : TC_EIO, "%s: %s", path, strerror(errno));
    return file;
}

int tc_capture_probe(const char *path, struct tc_error *err)
{
    struct tc_capture_packets *packets;
    struct tc_capture_raw packet;
    struct stat st;
    if (stat(path, &st) == 0 && S_ISFIFO(st.st_mode)) /* a pipe can be read only once */
        return 0;
    FILE *file = open_capture_file(path, err);
    if (!file)
        return err->code;
    int result = tc_capture_packets_open(file, path, &packets, err);
    if (result < 0)
        return result;
    result = tc_capture_packets_next(packets, &packet, err);
    tc_capture_packets_close(packets);
    return result < 0 ? result : 0;
}

int tc_capture_read(const char *path, tc_capture_segment_fn *each, void *self, struct tc_capture_counts *counts,
                    struct tc_error *err)
{
    struct tc_error own = {0};
    FILE *file = open_capture_file(path, &own);
    memset(counts, 0, sizeof *counts);
    if (!file) {
        if (err)
            *err = own;
        return own.code;
    }
    return tc_capture_read_file(file, path, each, self, counts, err);
}
