/* Reads the packets of a capture file: pcap or pcapng, compressed with gzip or not. Private to the capture files. */
#ifndef TC_CAPTURE_PACKETS_H
#define TC_CAPTURE_PACKETS_H

#include "blocks.h"
#include "proxy/base/error.h"

struct tc_capture_packets;

/* The file is closed with the packets, or at once on an error: TC_EMALFORMED, with `name` and the reason;
 * TC_EMEMORY. */
int tc_capture_packets_open(FILE *file, const char *name, struct tc_capture_packets **out, struct tc_error *err);
void tc_capture_packets_close(struct tc_capture_packets *packets);

/* 1: the next packet, valid until the next call; 0 at the end, also if the file is truncated or damaged; TC_EMALFORMED:
 * damaged before the first packet, or an unsupported link type. */
int tc_capture_packets_next(struct tc_capture_packets *packets, struct tc_capture_raw *out, struct tc_error *err);

/* After the end: the damage at which reading stopped; NULL: none. Valid as long as the packets. */
const char *tc_capture_packets_damage(const struct tc_capture_packets *packets);

#endif
