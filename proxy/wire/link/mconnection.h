/* One end of a CometBFT peer connection, above the plaintext of SecretConnection: NodeInfo, then MConnection packets
 * with fragments of messages on channels. Complete messages are returned as frames; pings are answered here. Without
 * I/O.
 *
 * A frame has 4 bytes of length (big-endian, of the rest), 1 byte of channel, and the message. NodeInfo uses the
 * channel TC_CHANNEL_NODE_INFO, which no reactor uses.
 *
 * Messages longer than a frame (block sync sends whole blocks of up to 100 MB) are not assembled. A short frame of the
 * channel TC_CHANNEL_LONG represents such a message. Once that frame is forwarded, the message's fragments are
 * forwarded as they arrive; if it is dropped, they are dropped. */
#ifndef TC_LINK_MCONNECTION_H
#define TC_LINK_MCONNECTION_H

#include "proxy/protocol/transport.h"

#define TC_CHANNEL_NODE_INFO   0xff
#define TC_CHANNEL_LONG        0xfe
#define TC_CHANNELS_MAX        32                /* channels of one connection */
#define TC_PACKET_DATA_DEFAULT 1024              /* default payload of one packet */
#define TC_PACKET_DATA_MAX     ((size_t)4 << 20) /* largest accepted payload of one packet, in bytes */
#define TC_NODE_INFO_MAX       10240             /* bytes */
#define TC_CHANNEL_FRAME_HEAD  5
#define TC_LONG_KEPT_MAX       ((size_t)64 << 20) /* limit of one end's buffered long messages, in bytes */

enum tc_long_state {
    TC_LONG_WAITS = 0, /* its frame was not forwarded yet */
    TC_LONG_QUEUED,    /* its frame was forwarded, but waits for another long message of the channel */
    TC_LONG_PASSES,
    TC_LONG_DROPPED
};

/* A message longer than a frame. */
struct tc_long {
    struct tc_long *next;
    enum tc_long_state state;
    uint8_t channel;
    bool ended;             /* the last fragment was received */
    uint64_t number, len;   /* index among the connection's long messages; bytes received */
    struct tc_bytes bytes;  /* bytes not forwarded yet */
    struct tc_bytes behind; /* frames of the same channel that must follow the message */
};

struct tc_channel {
    uint8_t id;
    bool used;
    struct tc_bytes message;    /* received fragments */
    struct tc_long *long_begun; /* the incomplete message, if it is long; else NULL */
};

struct tc_mconnection {
    bool node_info_seen;
    struct tc_bytes in; /* an incomplete packet */
    struct tc_channel channels[TC_CHANNELS_MAX];
    uint64_t name;         /* identifies this end in the frames of long messages; set by the owner */
    struct tc_long *longs; /* in order of their first fragments */
    uint64_t long_count;
    size_t long_kept;     /* bytes buffered in `longs` */
    uint64_t long_passed; /* length of the last long message that was forwarded; the reader resets it to 0 */
};

/* Receives plaintext: appends complete messages to `frames` and answers (pongs) to `out`. TC_EMALFORMED (reason in
 * err), TC_ELIMIT (too many channels, or more than TC_LONG_KEPT_MAX buffered bytes): the connection must be closed;
 * TC_EMEMORY. */
int tc_mconnection_receive(struct tc_mconnection *c, struct tc_slice plain, struct tc_bytes *out,
                           struct tc_bytes *frames, struct tc_error *err);

/* Appends the packets of a frame to `out`, with a payload of up to TC_PACKET_DATA_DEFAULT bytes each; NodeInfo is
 * delimited instead. TC_EMALFORMED: not a frame; TC_EMEMORY. */
int tc_mconnection_send(struct tc_slice frame, struct tc_bytes *out);

/* Forwards a frame that was received by `from`, or its replacement. The frame of a long message forwards the received
 * part of that message; tc_mconnection_forward_rest forwards the rest. `data_max`: largest payload that the receiver
 * accepts. Errors as above, and TC_ENOT_FOUND: the long message no longer exists; TC_ELIMIT: too many bytes are
 * buffered behind a long message of the channel. */
int tc_mconnection_forward(struct tc_mconnection *from, struct tc_slice frame, size_t data_max, struct tc_bytes *out);

/* Forwards newly received fragments of long messages; call it after tc_mconnection_receive. TC_EMEMORY, TC_ELIMIT. */
int tc_mconnection_forward_rest(struct tc_mconnection *from, size_t data_max, struct tc_bytes *out);

/* Drops all long messages that wait for the forwarding of their frames. */
void tc_mconnection_drop_waiting(struct tc_mconnection *from);

/* The frame at the start of `in`: as tc_protocol.frame. */
int64_t tc_mconnection_frame(struct tc_slice in);

void tc_mconnection_free(struct tc_mconnection *c);

#endif
