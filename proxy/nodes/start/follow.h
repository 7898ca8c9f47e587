/* Asks nodes over HTTP what they decided, in the event loop of the live world. libcurl handles the connections, a
 * tc_rpc_class the questions and answers. Each node is asked in rounds, period_ns apart. Nothing blocks, and a faulty
 * node cannot exhaust resources: it has one connection, answers of at most answer_max bytes, a tenth of the time for
 * parsing its answers, and growing pauses after invalid ones. A node that does not answer is asked again in the next
 * round, over a new connection.
 *
 * A class with `request` has one gRPC call for each node instead, which lasts and is made again when it ends. */
#ifndef TC_FOLLOW_H
#define TC_FOLLOW_H

#include "proxy/base/net/listen.h"
#include "proxy/base/net/loop.h"
#include "proxy/protocol/rpc.h"

struct tc_follow;

struct tc_follow_config {
    const struct tc_rpc_class *class;
    const struct tc_protocol_env *env;            /* must outlive the tc_follow */
    const char *(*address)(void *self, uint16_t); /* host:port or URL of a replica's RPC; NULL or "": it has none */
    /* A non-blocking TCP socket for the connection to a replica's RPC, or -1; NULL: an ordinary one. */
    int (*socket)(void *self, uint16_t node, const struct tc_endpoint *address);
    bool may_connect; /* such a socket may be connected already */
    /* Of gRPC calls: the certificate chain and key, as PEM, with which to dial the replica over TLS. Its own
     * certificate is not verified. False, or NULL: no TLS. */
    bool (*identity)(void *self, uint16_t node, struct tc_slice *pem);
    void *address_self;     /* of all three */
    bool from_start;        /* as tc_rpc_class.create */
    struct tc_nodeset late; /* these are followed from their start in any case */
    uint64_t period_ns;     /* between two rounds of one node */
    const char *ca;         /* file of certificates (PEM) that verify https answers; NULL or "": the system's */
};

struct tc_follow_sink {
    void *self;
    tc_rpc_tell_fn *tell;
    /* A node has sent its identity. Called once per node. */
    void (*identified)(void *self, uint16_t node, const struct tc_rpc_identity *identity);
    /* A node's answers are invalid, or it cannot be asked; `text` gives the reason. Called once per node. */
    void (*trouble)(void *self, uint16_t node, const char *text);
    /* A node has sent no valid answer for a second, so its decisions are unknown. Called when that begins, and again
     * with `ended` if it still holds at the end. The caller must check whether the node's process is running at all. */
    void (*silent)(void *self, uint16_t node, bool ended);
};

/* Sets *out to NULL if no replica has an RPC address. TC_EMEMORY, TC_EIO; TC_EUSAGE: an invalid address, or an
 * unreadable file of certificates. */
int tc_follow_open(const struct tc_follow_config *config, struct tc_loop *loop, const struct tc_follow_sink *sink,
                   struct tc_follow **out, struct tc_error *err);

/* Asks every node for the last time. */
void tc_follow_last_round(struct tc_follow *follow);

/* While it is paused, no timer begins a round, except for the last rounds. */
void tc_follow_pause(struct tc_follow *f, bool is_paused);
/* Whether an answer is still awaited. */
bool tc_follow_busy(const struct tc_follow *follow);

/* What this node's answers have omitted so far; NULL if it is not asked. */
const struct tc_rpc_left_out *tc_follow_left_out(const struct tc_follow *follow, uint16_t node);

/* Why this node's last question failed, as libcurl's text ("… Connection refused"); "" if it was answered. Valid until
 * the loop runs again. */
const char *tc_follow_unanswered(const struct tc_follow *follow, uint16_t node);

void tc_follow_free(struct tc_follow *follow); /* safe on NULL */

#endif
