/* turncoat's end of one relay. It has an event loop of its own, so one thread can open it and another one use it. */
#ifndef TC_RUNNING_CONTACT_H
#define TC_RUNNING_CONTACT_H

#include "proxy/nodes/sockets/facts.h"
#include "proxy/relay/mux/mux.h"
#include "way.h"

struct tc_contact {
    struct tc_loop *loop;
    struct tc_mux mux;
    struct tc_tool tool;
    struct tc_relay_network network;
    pid_t pid;                  /* of the replica, as the relay sees it; 0: it has no process */
    enum tc_unit_state service; /* of its last process */
    /* Gets the frames that no function below awaits. NULL: they are discarded. */
    void (*handle)(void *self, const struct tc_mux_frame *frame);
    void *self;
    /* The frame that is awaited. */
    struct {
        enum tc_mux_kind kind;
        bool is_open;
        int32_t value;
        void *out;
        size_t size, len;
    } awaited;
};

/* Starts a relay at a location for which tc_way_is_remote, and tells what its engine says. TC_ENOT_FOUND: its container
 * does not run; errors of the way, which name the location. */
int tc_contact_start(const struct tc_location *location, struct tc_instance *instance, struct tc_contact **out,
                     struct tc_error *err);

/* Starts a relay on this machine, in the network of this process as far as turncoat may enter it. */
int tc_contact_start_here(pid_t pid, struct tc_contact **out, struct tc_error *err);

/* Tells the relay to restore everything and to end. Safe on NULL. */
void tc_contact_dismiss(struct tc_contact *contact);
/* Also waits for that end, unless the relay is silent, and frees the contact. Safe on NULL. */
void tc_contact_close(struct tc_contact *contact);
/* Frees a contact whose relay has ended or is silent, and returns the error that says so. */
int tc_contact_fail(struct tc_contact *contact, struct tc_error *err);

/* Lets the relay find its replica. Returns 0 or an errno, as TC_MUX_FOUND; EPIPE: the relay does not answer. */
int tc_contact_find(struct tc_contact *contact, const struct tc_relay_search *search);

/* A process of the relay's machine. Reading its facts blocks. */
struct tc_inspected tc_contact_inspect(struct tc_contact *contact, pid_t pid);

/* The listeners and then the connections of the relay's network, which the caller frees. NULL: it did not answer. */
struct tc_relay_socket *tc_contact_survey(struct tc_contact *contact, size_t *count);

bool tc_contact_has_address(const struct tc_contact *contact, const uint8_t ip[static 16]);

/* Joins the stream, which has no socket yet, with a new connection on this machine's loopback, and returns the other
 * end of that. -1 with errno: the stream was reset. */
int tc_contact_connect(struct tc_mux_stream *stream);

#endif
