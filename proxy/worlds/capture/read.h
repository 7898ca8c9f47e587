/* Reads a pcap or pcapng file, compressed with gzip or not, and reassembles each TCP stream: retransmitted bytes are
 * delivered once, gaps are reported. Only the capture files include <pcap.h>. */
#ifndef TC_CAPTURE_READ_H
#define TC_CAPTURE_READ_H

#include "link.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"

#include <stdio.h>

#define TC_CAPTURE_SLOTS_MAX 32768 /* concurrent streams */

/* Some bytes of one direction of one stream, in stream order. Ports in host order. */
struct tc_capture_segment {
    uint64_t time_ns; /* since the capture's first packet; does not decrease */
    uint32_t stream;  /* 0, 1, … in the order of first packets */
    uint32_t slot;    /* below TC_CAPTURE_SLOTS_MAX; reused after the stream has ended */
    bool begins;      /* first segment of the stream; its bytes are empty */
    bool middle;      /* with `begins`: no SYN was captured, the stream is older than the capture */
    bool from_client; /* from the side that sent the SYN (or, mid-stream, the side seen first) */
    bool gap;         /* bytes before these were not captured */
    bool closed;      /* FIN or RST of this side; bytes are empty */
    bool reset;       /* with `closed`: both sides ended, by RST (or by a new stream between the same ports) */
    uint32_t client_ip, server_ip; /* host order; 0 if not IPv4 */
    uint16_t client_port, server_port;
    struct tc_capture_end client, server; /* the same as above, and also for IPv6 */
    struct tc_slice bytes;
};

struct tc_capture_counts {
    uint64_t packets, not_tcp, cut, gaps, retransmitted;
    uint64_t sound, damaged; /* segments with a correct checksum; with a wrong one (these are treated as lost) */
    uint64_t first_ns;       /* time of the first packet, since 1970 */
    uint64_t last_ns;        /* time of the last packet, since the first */
    /* Packets out of order in the file: they follow their own acknowledgement, or their timestamp is more than a
     * millisecond earlier than that of a packet before them. */
    uint64_t late;
    uint64_t over; /* packets of streams beyond TC_CAPTURE_SLOTS_MAX concurrent ones */
    uint32_t streams;
    bool ended_early; /* the file ends, or is damaged, in the middle of a packet */
    char damage[128]; /* description of the damage */
};

/* Called for each segment in order of capture; a negative result ends reading with that code. */
typedef int tc_capture_segment_fn(void *self, const struct tc_capture_segment *segment);

/* TC_ENOT_FOUND or TC_EMALFORMED with path and reason (a truncated file is read up to its end: 0, and
 * counts->ended_early); TC_EMEMORY; else 0 or what `each` returned. */
int tc_capture_read(const char *path, tc_capture_segment_fn *each, void *self, struct tc_capture_counts *counts,
                    struct tc_error *err);

/* Checks that the file is a capture of a supported link type. A pipe is not read. TC_ENOT_FOUND, TC_EIO, TC_EMALFORMED
 * as tc_capture_read. */
int tc_capture_probe(const char *path, struct tc_error *err);

/* The same from an open file, which is closed; `name` is used in error messages. */
int tc_capture_read_file(FILE *file, const char *name, tc_capture_segment_fn *each, void *self,
                         struct tc_capture_counts *counts, struct tc_error *err);

/* ---- the same, packet by packet ---- */

struct tc_capture_reader;

/* NULL if out of memory. `counts` is kept current, and borrowed until free. */
struct tc_capture_reader *tc_capture_reader_new(tc_capture_segment_fn *each, void *self,
                                                struct tc_capture_counts *counts);
void tc_capture_reader_free(struct tc_capture_reader *reader);

/* Handles one packet, captured at wall_ns. 0, TC_EMEMORY, or what `each` returned; further packets are then ignored. */
int tc_capture_reader_packet(struct tc_capture_reader *reader, int link_type, uint64_t wall_ns, struct tc_slice bytes);

/* Delivers the bytes that wait for missing ones. As above. */
int tc_capture_reader_finish(struct tc_capture_reader *reader);

#endif
