/* Writes the traffic to trace.pcap: nanosecond timestamps, raw IPv4, synthetic TCP packets with correct addresses,
 * ports, sequence numbers, handshakes and FINs, so that Wireshark and tcpdump can follow each stream. The near
 * connection shows the messages as sent, the far one as delivered. A thread writes; the caller only copies into a
 * bounded ring buffer. Only the capture files include <pcap.h>. */
#ifndef TC_CAPTURE_WRITE_H
#define TC_CAPTURE_WRITE_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

/* A datagram is recorded as a connection of its own, with this port at the client's end. */
#define TC_CAPTURE_PORT_OF_DATAGRAMS 1

struct tc_capture;

/* Opens the file and starts the writer. TC_EIO with the path and reason. */
int tc_capture_open(const char *path, uint64_t bytes_max, struct tc_capture **out, struct tc_error *err);

/* A connection began: host-order IPv4 addresses and ports of both ends (the caller replaces other addresses by invented
 * ones). The id is the caller's conn number; reusing it later begins a new stream. */
void tc_capture_connect(struct tc_capture *c, uint64_t time_ns, uint32_t conn, uint32_t client_ip, uint16_t client_port,
                        uint32_t server_ip, uint16_t server_port);

/* Bytes on that connection, from its client or from its server. */
void tc_capture_bytes(struct tc_capture *c, uint64_t time_ns, uint32_t conn, bool from_client, struct tc_slice bytes);

/* One side closed (FIN), or the connection was reset. */
void tc_capture_close(struct tc_capture *c, uint64_t time_ns, uint32_t conn, bool from_client, bool reset);

/* True once for each reason for lost packets (size limit, ring full, disk full), with its text in `reason`. The caller
 * reports it in a note. */
bool tc_capture_lost(struct tc_capture *c, const char **reason, uint64_t *packets);

/* Drains, flushes and stops the writer: the result of tc_capture_missing is then final. tc_capture_finish does it
 * too. */
void tc_capture_stop(struct tc_capture *c);

/* Packets that were not written, or were removed when the disk was full; `reason` (static): the most severe reason. */
uint64_t tc_capture_missing(const struct tc_capture *c, const char **reason);

/* Drains, flushes and closes; TC_EIO with the reason if writing failed. When the disk is full, the file is truncated to
 * less than half, at a packet's end, to leave space for the run's other files, and writing stops. */
int tc_capture_finish(struct tc_capture *c, struct tc_error *err);

#endif
