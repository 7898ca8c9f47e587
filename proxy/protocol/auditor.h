/* The auditor of a protocol compares the protocol with the messages that it has decoded since its `reset`. It tells
 * what could not be read and how the user can mend that, so that no replica is blamed for it. */
#ifndef TC_PROTOCOL_AUDITOR_H
#define TC_PROTOCOL_AUDITOR_H

#include "protocol.h"

#define TC_AUDIT_TEXT_SIZE 512 /* bytes of an answer, with the NUL */

enum tc_audit_question {
    TC_AUDIT_MISSPELT,     /* a name that is plainly wrong, although more messages may come */
    TC_AUDIT_WRONG_ROW,    /* a row with wrong signatures, or with messages that change when encoded again */
    TC_AUDIT_UNREAD,       /* at the end: a row that matches no message, or a field that is absent or unreadable */
    TC_AUDIT_OMITTED_VIEW, /* a view that no message has, and that was taken for 0 */
};

/* The first failures of the user's functions and adapter; NULL: none. The texts are valid until the next `reset`. */
struct tc_audit_failures {
    const char *any;
    const char *vital;    /* it leaves safety open */
    const char *framing;  /* it ended the framing of a connection */
    const char *decision; /* a line with a decision was not read */
};

/* What can be said of a frame that does not decode. */
struct tc_undecoded {
    enum { TC_UNDECODED_OTHER = 0, TC_UNDECODED_PACKED, TC_UNDECODED_LONG, TC_UNDECODED_TUNNEL } cause;
    bool is_left_out;        /* by its path, or as an answer, it is no proposal, vote or certificate */
    uint32_t row;            /* that its path names; 0: none, or not known */
    struct tc_slice payload; /* borrowed from the frame */
};

/* Whether a message that was not understood holds proposals, votes or certificates. */
enum tc_unread_weight {
    TC_UNREAD_HARMLESS = 0, /* no: by its channel, its type or its size */
    TC_UNREAD_UNKNOWN,
    TC_UNREAD_VITAL, /* its path or type says so */
    TC_UNREAD_WEIGHTS
};

/* A message that was not understood. The names are printable ASCII. */
struct tc_unread {
    char channel[64]; /* a number like "0x50", or the path of a call; "": the link has no channels */
    char type[48];    /* "undecoded" if nothing tells it */
    enum tc_unread_weight weight;
    uint64_t bytes;
};

/* The type under which the bytes of a TC_OBS_UNDECODED count as unread. Static. */
static inline const char *tc_undecoded_type(const struct tc_observation *o)
{
    return o->undecoded.is_datagram ? "datagrams" : "other ports";
}

/* Whether the message is not understood, with any protocol; then it fills `out`. */
bool tc_protocol_find_unread(const struct tc_protocol *protocol, const struct tc_message *m, struct tc_unread *out);

/* All functions are required. Those with `text` write their answer there and return it, or return NULL if there is
 * nothing to report. */
struct tc_auditor {
    const char *(*ask)(const struct tc_protocol *self, enum tc_audit_question question,
                       char text[static TC_AUDIT_TEXT_SIZE]);
    /* A quorum that is so small that two need not share a correct replica of this cluster, or that it cannot reach. */
    const char *(*check_quorums)(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                 char text[static TC_AUDIT_TEXT_SIZE]);
    struct tc_audit_failures (*failures)(const struct tc_protocol *self);
    /* The failure by which something vital of the message was not read; NULL: none. Valid as long as the message. */
    const char *(*message_failure)(const struct tc_message *m);
    struct tc_undecoded (*undecoded)(const struct tc_protocol *self, struct tc_slice frame);
    /* The bytes in front of the frame's length, which may tell its type; borrowed from the frame. */
    struct tc_slice (*front)(const struct tc_protocol *self, struct tc_slice frame);
    /* The number of statements of a row that were decoded. */
    uint64_t (*count)(const struct tc_protocol *self, uint32_t row);
    /* Whether a function of the user's finds the ends of frames, and so may hold bytes back for ever. */
    bool (*may_stall)(const struct tc_protocol *self);
    /* A clause that names the file and line of a mark `unconfirmed` on one of these roles (roles.h), or on one that the
     * rule of this name reads ("": no rule). NULL: there is no such mark. Valid as long as the protocol. */
    const char *(*find_mark)(const struct tc_protocol *self, uint32_t roles, const char *rule);
};

/* The auditor's answers. A protocol without an auditor has nothing to report. */
const char *tc_audit_ask(const struct tc_protocol *protocol, enum tc_audit_question question,
                         char text[static TC_AUDIT_TEXT_SIZE]);
struct tc_audit_failures tc_audit_get_failures(const struct tc_protocol *protocol);
const char *tc_audit_find_mark(const struct tc_protocol *protocol, uint32_t roles, const char *rule);

#endif
