/* What turncoat and a relay send each other. turncoat brings its own relay along, so both have the same version.
 *
 *   0        4        8        12       16
 *   | kind   | id     | value  | len    | payload of `len` bytes …
 *
 * Numbers are little-endian, as on both processors that turncoat supports. No structure here has padding. */
#ifndef TC_MUX_FRAMES_H
#define TC_MUX_FRAMES_H

#include "ending.h"
#include "proxy/base/types.h"
#include "proxy/nodes/sockets/sockets.h"

#define TC_MUX_PAYLOAD_MAX     (1u << 20)
#define TC_MUX_CHUNK_MAX       (64u << 10) /* bytes of a stream or of a datagram in one frame */
#define TC_RELAY_ADDRESSES_MAX 32
#define TC_RELAY_LEASE_NS      UINT64_C(5000000000) /* without a frame from turncoat, after which a relay restores all */
#define TC_DIRECT_NEW          (-1) /* the connection is younger than the redirection, and has bypassed it */

struct tc_mux_head {
    uint32_t kind, id;
    int32_t value;
    uint32_t len;
};

/* A connection or a datagram. */
struct tc_relay_ends {
    struct tc_socket_end source, destination;
};

/* The network in which a relay runs. */
struct tc_relay_network {
    char name[64]; /* equal for two relays in the same network namespace of one machine; it may lack a NUL */
    uint32_t address_count;
    uint8_t addresses[TC_RELAY_ADDRESSES_MAX][16]; /* without the loopback's; IPv4 comes first, as ::ffff:a.b.c.d */
};

/* How the relay recognises its replica's process. */
struct tc_relay_search {
    uint32_t pid;                 /* of the first process; 0: that which listens */
    struct tc_socket_end address; /* only the port counts if the network lacks the address */
    uint16_t prefers_tracing;     /* 1: a pause ends by itself, even if all processes of the relay are killed */
};

struct tc_relay_socket {
    uint32_t pid;              /* 0: not known */
    struct tc_relay_ends ends; /* the source is the local end. A listener's destination has the port 0 */
};

/* Followed by the path and its NUL. */
struct tc_relay_reading {
    uint64_t offset;
    uint32_t pid, size;
};

/* Followed by texts with a NUL each: the directory, the log, the arguments, and variables as NAME=value. An empty
 * directory is that of the last process. */
struct tc_relay_command {
    uint32_t argument_count, variable_count;
};

/* Whose a local port is. */
enum tc_relay_owner { TC_OWNER_NONE, TC_OWNER_REPLICA, TC_OWNER_OTHER };

enum tc_mux_sender { TC_FROM_TURNCOAT = 1, TC_FROM_RELAY = 2, TC_FROM_BOTH = 3 };

#define TC_ENDS_SIZE sizeof(struct tc_relay_ends)

/* X(name, sender, least bytes of the payload, most bytes). A `value` that is not explained is 0 or an errno. */
#define TC_MUX_KINDS(X)                                                                                                \
    /* The relay answers each with another. */                                                                         \
    X(PING, TC_FROM_BOTH, 0, 0)                                                                                        \
    /* Of the stream `id`: its bytes; that `value` of them were written; its end in one direction; its abort. */       \
    X(DATA, TC_FROM_BOTH, 1, TC_MUX_CHUNK_MAX)                                                                         \
    X(CREDIT, TC_FROM_BOTH, 0, 0)                                                                                      \
    X(FINISH, TC_FROM_BOTH, 0, 0)                                                                                      \
    X(RESET, TC_FROM_BOTH, 0, 0)                                                                                       \
    /* tc_relay_ends, and the bytes that have arrived for the replica, or that it is to get. */                        \
    X(DATAGRAM, TC_FROM_BOTH, TC_ENDS_SIZE, TC_ENDS_SIZE + TC_MUX_CHUNK_MAX)                                           \
    /* The relay's first frame. */                                                                                     \
    X(HELLO, TC_FROM_RELAY, sizeof(struct tc_relay_network), sizeof(struct tc_relay_network))                          \
    /* Questions for a list of tc_relay_socket, and for the tc_process_fact `value`. The answer repeats `id`. */       \
    X(SURVEY, TC_FROM_TURNCOAT, 0, 0)                                                                                  \
    X(READ, TC_FROM_TURNCOAT, sizeof(struct tc_relay_reading) + 1, sizeof(struct tc_relay_reading) + 4096)             \
    X(ANSWER, TC_FROM_RELAY, 0, TC_MUX_PAYLOAD_MAX)                                                                    \
    /* FOUND answers FIND, and follows EXITED once the replica has a new process. Its `id` is the pid. The `value` of  \
     * EXITED is an exit code, minus a signal, or TC_STATUS_UNKNOWN, and its `id` is a tc_ender. */                    \
    X(FIND, TC_FROM_TURNCOAT, sizeof(struct tc_relay_search), sizeof(struct tc_relay_search))                          \
    X(FOUND, TC_FROM_RELAY, 0, 0)                                                                                      \
    X(EXITED, TC_FROM_RELAY, 0, 0)                                                                                     \
    /* ACT has the tc_verb `value`, and for TC_RESTART a tc_relay_command. ACTED has that verb as its `id`. */         \
    X(ACT, TC_FROM_TURNCOAT, 0, TC_MUX_PAYLOAD_MAX)                                                                    \
    X(ACTED, TC_FROM_RELAY, 0, 0)                                                                                      \
    /* The stream `id` gets what is added to the file at this path, or else the output of a tc_relay_command. */       \
    X(FOLLOW_FILE, TC_FROM_TURNCOAT, 1, 4096)                                                                          \
    X(FOLLOW_COMMAND, TC_FROM_TURNCOAT, sizeof(struct tc_relay_command), TC_MUX_PAYLOAD_MAX)                           \
    /* Redirects what arrives at the replica's port, and what its network sends to this list of tc_socket_end. */      \
    X(DIVERT, TC_FROM_TURNCOAT, 0, TC_REPLICAS_MAX * sizeof(struct tc_socket_end))                                     \
    X(DIVERTED, TC_FROM_RELAY, 0, 0)                                                                                   \
    /* SCAN asks for the connections that do not pass the relay. The `value` of DIRECT is for how many milliseconds    \
     * one has carried nothing, or TC_DIRECT_NEW. CUT closes one of them. */                                           \
    X(SCAN, TC_FROM_TURNCOAT, 0, 0)                                                                                    \
    X(DIRECT, TC_FROM_RELAY, TC_ENDS_SIZE, TC_ENDS_SIZE)                                                               \
    X(SCANNED, TC_FROM_RELAY, 0, 0)                                                                                    \
    X(CUT, TC_FROM_TURNCOAT, TC_ENDS_SIZE, TC_ENDS_SIZE)                                                               \
    X(UNCUT, TC_FROM_RELAY, 0, 0)                                                                                      \
    /* RELEASE ends the redirection of new connections: of those to this tc_socket_end, or else of those that arrive.  \
     * RESTORE removes the table, and resets the connections that still pass the relay. */                             \
    X(RELEASE, TC_FROM_TURNCOAT, 0, sizeof(struct tc_socket_end))                                                      \
    X(RESTORE, TC_FROM_TURNCOAT, 0, 0)                                                                                 \
    X(RESTORED, TC_FROM_RELAY, 0, 0)                                                                                   \
    /* These begin the stream `id`. DIAL with the value 1 allows the relay to lend its socket. */                      \
    X(ACCEPTED, TC_FROM_RELAY, TC_ENDS_SIZE, TC_ENDS_SIZE)                                                             \
    X(DIAL, TC_FROM_TURNCOAT, TC_ENDS_SIZE, TC_ENDS_SIZE)                                                              \
    X(DIALLED, TC_FROM_RELAY, 0, 0)                                                                                    \
    /* Asks whose the local port `value` is. The answer repeats `id`, and has a tc_relay_owner. */                     \
    X(ASK_OWNER, TC_FROM_TURNCOAT, 0, 0)                                                                               \
    X(OWNER, TC_FROM_RELAY, 0, 0)                                                                                      \
    /* Precedes FOUND. `value` is the tc_service of that process. */                                                   \
    X(SERVICE, TC_FROM_RELAY, 0, 0)

enum tc_mux_kind {
#define TC_MUX_KIND(name, ...) TC_MUX_##name,
    TC_MUX_KINDS(TC_MUX_KIND)
#undef TC_MUX_KIND
        TC_MUX_KIND_COUNT
};

#endif
