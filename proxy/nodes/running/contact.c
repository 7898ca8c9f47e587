#include "contact.h"

#include "programs.h"
#include "proxy/base/files/files.h"
#include "proxy/base/net/listen.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ANSWER_NS  (TC_TOOL_WAIT_MS * UINT64_C(1000000))
#define END_NS     UINT64_C(3000000000) /* for a relay to restore the network */
#define END_MS     2000                 /* for its tool to follow */
#define GLANCE_MS  100
#define STARTS_MAX 8 /* at once: by default, sshd drops logins while ten are in progress */
#define TRIES_MAX  5
#define RETRY_MS   250 /* before the second try, and twice as long before each further one */

/* The remote relays that are being started. An engine may be behind ssh too. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t has_room;
    int count;
} starts = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0};

static void handle_frame(void *self, const struct tc_mux_frame *frame)
{
    struct tc_contact *contact = self;
    if (frame->kind == TC_MUX_SERVICE) {
        contact->service = (uint32_t)frame->value < TC_UNIT_COUNT ? (enum tc_unit_state)frame->value : TC_UNIT_UNREAD;
        return;
    }
    if (frame->kind == TC_MUX_EXITED || frame->kind == TC_MUX_FOUND)
        contact->pid =
            frame->kind == TC_MUX_FOUND && frame->value == 0 && frame->id <= INT32_MAX ? (pid_t)frame->id : 0;
    if (contact->awaited.is_open && frame->kind == contact->awaited.kind) {
        contact->awaited.is_open = false;
        contact->awaited.value = frame->value;
        contact->awaited.len = frame->payload.len < contact->awaited.size ? frame->payload.len : contact->awaited.size;
        if (contact->awaited.len > 0)
            memcpy(contact->awaited.out, frame->payload.data, contact->awaited.len);
    } else if (contact->handle) {
        contact->handle(contact->self, frame);
    } else if (frame->fd >= 0) {
        close(frame->fd);
    }
}

/* Returns the length of the payload, or minus an errno. A late answer would be taken for the next one, so a relay that
 * does not answer in time counts as ended. */
static ssize_t await_frame(struct tc_contact *contact, enum tc_mux_kind kind, void *out, size_t size)
{
    contact->awaited.kind = kind;
    contact->awaited.is_open = true;
    contact->awaited.out = out;
    contact->awaited.size = size;
    const uint64_t until_ns = tc_loop_refresh_ns(contact->loop) + ANSWER_NS;
    while (contact->awaited.is_open && !contact->mux.reason && tc_loop_now_ns(contact->loop) < until_ns)
        if (tc_loop_turn(contact->loop, until_ns - tc_loop_now_ns(contact->loop)))
            break;
    if (contact->awaited.is_open) {
        contact->awaited.is_open = false;
        contact->mux.reason = contact->mux.reason ? contact->mux.reason : ETIMEDOUT;
        return -EPIPE;
    }
    const int32_t reason = contact->awaited.value;
    return reason == 0 ? (ssize_t)contact->awaited.len : reason > 0 ? -reason : -EPROTO;
}

/* ---- opening and closing ---- */

/* Takes over a tool that runs a relay, and waits for the relay's first frame. Errors as tc_tool_fail; TC_EMEMORY. */
static int open_contact(struct tc_tool *tool, bool can_lend, struct tc_contact **out, struct tc_error *err)
{
    struct tc_contact *contact = calloc(1, sizeof *contact);
    struct tc_loop *loop = contact ? tc_loop_new(NULL) : NULL;
    *out = NULL;
    if (!loop) {
        free(contact);
        (void)tc_tool_end(tool, 0);
        return tc_error_set(err, TC_EMEMORY, "no memory or descriptors for a relay");
    }
    *contact = (struct tc_contact){.loop = loop, .tool = *tool};
    const struct tc_mux_config config = {loop, tool->fd, tool->fd, TC_FROM_TURNCOAT, can_lend, handle_frame, contact};
    if (tc_mux_open(&contact->mux, &config) != 0 ||
        await_frame(contact, TC_MUX_HELLO, &contact->network, sizeof contact->network) < 0)
        return tc_contact_fail(contact, err);
    contact->network.name[sizeof contact->network.name - 1] = '\0';
    if (contact->network.address_count > TC_RELAY_ADDRESSES_MAX)
        contact->network.address_count = TC_RELAY_ADDRESSES_MAX;
    *out = contact;
    return 0;
}

static int start_remote(const struct tc_location *location, struct tc_instance *instance, struct tc_contact **out,
                        struct tc_error *err)
{
    const struct tc_way_class *way = tc_way_of(location->way);
    struct tc_tool tool;
    int status = way->inspect ? way->inspect(location, instance, err) : 0;
    if (status == 0 && way->inspect && !instance->started[0])
        return tc_error_set(err, TC_ENOT_FOUND, "it does not run");
    if (status == 0)
        status = way->start_relay(location, instance, &tool, err);
    return status < 0 ? status : open_contact(&tool, false, out, err);
}

static int start_in_turn(const struct tc_location *location, struct tc_instance *instance, struct tc_contact **out,
                         struct tc_error *err)
{
    pthread_mutex_lock(&starts.lock);
    while (starts.count == STARTS_MAX)
        pthread_cond_wait(&starts.has_room, &starts.lock);
    starts.count++;
    pthread_mutex_unlock(&starts.lock);
    const int status = start_remote(location, instance, out, err);
    pthread_mutex_lock(&starts.lock);
    starts.count--;
    pthread_cond_signal(&starts.has_room);
    pthread_mutex_unlock(&starts.lock);
    return status;
}

/* True if an sshd has closed the connection before the login. A jump host that cannot reach the machine does the same,
 * but says "open failed". */
static bool is_dropped(const char *error)
{
    const bool is_closed = strstr(error, "_exchange_identification: ") || strstr(error, "Connection closed by ") ||
                           strstr(error, "Connection reset by ");
    return is_closed && !strstr(error, "open failed");
}

int tc_contact_start(const struct tc_location *location, struct tc_instance *instance, struct tc_contact **out,
                     struct tc_error *err)
{
    char text[TC_PATH_MAX];
    *out = NULL;
    int status = start_in_turn(location, instance, out, err);
    for (int tries = 1; status == TC_EUNREACHABLE && tries < TRIES_MAX; tries++) {
        const bool may_have_idled = tries == 1 && instance->has_relay; /* so that its container has just ended */
        if (!may_have_idled && !is_dropped(err->text))
            break;
        (void)poll(NULL, 0, RETRY_MS << (tries - 1));
        *err = (struct tc_error){0};
        status = start_in_turn(location, instance, out, err);
    }
    if (status == 0)
        return 0;
    (void)tc_way_advise(tc_way_of(location->way), err);
    return tc_error_wrap(err, "%s", tc_location_text(location, text));
}

int tc_contact_start_here(pid_t pid, struct tc_contact **out, struct tc_error *err)
{
    struct tc_tool_options options = {.network = pid};
    struct tc_words words = {0};
    struct tc_tool tool;
    *out = NULL;
    TC_WORDS_ADD(&words, "turncoat-relay", "lend");
    int status = tc_relay_program(NULL, &options.program, err);
    if (status == 0)
        status = tc_tool_start(&words, &options, &tool, err);
    return status < 0 ? status : open_contact(&tool, true, out, err);
}

void tc_contact_dismiss(struct tc_contact *contact)
{
    if (!contact)
        return;
    contact->handle = NULL;
    (void)shutdown(contact->tool.fd, SHUT_WR);
}

static void free_contact(struct tc_contact *contact)
{
    tc_mux_close(&contact->mux);
    tc_loop_free(contact->loop);
    free(contact);
}

/* Until the relay has ended, what it sends is read, so that its tool does not block. */
void tc_contact_close(struct tc_contact *contact)
{
    char discarded[4096];
    if (!contact)
        return;
    tc_contact_dismiss(contact);
    struct pollfd output = {.fd = contact->tool.fd, .events = POLLIN};
    const uint64_t until_ns = tc_loop_clock_ns() + END_NS;
    while (tc_loop_clock_ns() < until_ns &&
           (poll(&output, 1, GLANCE_MS) <= 0 || read(output.fd, discarded, sizeof discarded) > 0))
        ;
    struct tc_tool tool = contact->tool;
    free_contact(contact);
    (void)tc_tool_end(&tool, tc_loop_clock_ns() < until_ns ? END_MS : 0);
}

int tc_contact_fail(struct tc_contact *contact, struct tc_error *err)
{
    struct tc_tool tool = contact->tool;
    const int reason = contact->mux.reason;
    free_contact(contact);
    if (reason == EPIPE)
        return tc_tool_fail(&tool, err);
    (void)tc_tool_end(&tool, 0);
    return tc_error_set(err, TC_EUNREACHABLE, "%s",
                        reason == EPROTO                     ? "it has sent something that no relay sends"
                        : reason == 0 || reason == ETIMEDOUT ? "it does not answer"
                                                             : strerror(reason));
}

/* ---- questions ---- */

int tc_contact_find(struct tc_contact *contact, const struct tc_relay_search *search)
{
    tc_mux_send(&contact->mux, TC_MUX_FIND, 0, 0, TC_MUX_BYTES(*search));
    return (int)-await_frame(contact, TC_MUX_FOUND, NULL, 0);
}

/* A file is read in as many pieces as it takes. */
static ssize_t read_fact(void *self, pid_t pid, const struct tc_process_question *question, char *out, size_t size)
{
    struct tc_contact *contact = self;
    uint8_t payload[sizeof(struct tc_relay_reading) + 4096];
    const char *path = question->path ? question->path : "";
    const size_t path_size = strlen(path) + 1;
    size_t len = 0;
    if (path_size > sizeof payload - sizeof(struct tc_relay_reading))
        return -ENAMETOOLONG;
    memcpy(payload + sizeof(struct tc_relay_reading), path, path_size);
    for (;;) {
        const size_t piece = size - len < TC_MUX_PAYLOAD_MAX ? size - len : TC_MUX_PAYLOAD_MAX;
        const struct tc_relay_reading reading = {question->offset + len, (uint32_t)pid, (uint32_t)piece};
        memcpy(payload, &reading, sizeof reading);
        tc_mux_send(&contact->mux, TC_MUX_READ, 0, question->fact,
                    (struct tc_slice){payload, sizeof reading + path_size});
        const ssize_t got = await_frame(contact, TC_MUX_ANSWER, out + len, piece);
        if (got < 0)
            return got;
        len += (size_t)got;
        if (question->fact != TC_PROCESS_FILE || (size_t)got < piece || len == size)
            return (ssize_t)len;
    }
}

struct tc_inspected tc_contact_inspect(struct tc_contact *contact, pid_t pid)
{
    return (struct tc_inspected){.pid = pid, .read = read_fact, .self = contact};
}

struct tc_relay_socket *tc_contact_survey(struct tc_contact *contact, size_t *count)
{
    struct tc_relay_socket *sockets = malloc(TC_MUX_PAYLOAD_MAX);
    if (!sockets)
        return NULL;
    tc_mux_tell(&contact->mux, TC_MUX_SURVEY, 0, 0);
    const ssize_t got = await_frame(contact, TC_MUX_ANSWER, sockets, TC_MUX_PAYLOAD_MAX);
    *count = got < 0 ? 0 : (size_t)got / sizeof *sockets;
    if (got >= 0)
        return sockets;
    free(sockets);
    return NULL;
}

bool tc_contact_has_address(const struct tc_contact *contact, const uint8_t ip[static 16])
{
    for (uint32_t i = 0; i < contact->network.address_count; i++)
        if (memcmp(contact->network.addresses[i], ip, sizeof contact->network.addresses[i]) == 0)
            return true;
    return false;
}

/* ---- streams ---- */

/* Returns the accepted end of `fd`'s connection, or -1. Another process may have dialled the listener first. */
static int accept_own(int listener, int fd)
{
    struct pollfd waiting = {.fd = listener, .events = POLLIN};
    struct tc_endpoint own, peer;
    const bool is_there = tc_socket_local(fd, &own) == 0 && poll(&waiting, 1, GLANCE_MS) == 1;
    const int accepted = is_there ? tc_listen_accept(listener, &peer) : -1;
    if (accepted < 0 || tc_endpoint_equal(&own, &peer))
        return accepted;
    close(accepted);
    return -1;
}

/* It is TCP and no Unix socket, so that a reset passes in both directions. */
int tc_contact_connect(struct tc_mux_stream *stream)
{
    struct tc_endpoint address;
    (void)tc_endpoint_parse("127.0.0.1:0", &address, NULL);
    const int listener = tc_listen_open(&address, NULL);
    const int fd = listener < 0 ? -1 : tc_connect_start(&address, NULL);
    const int accepted = fd < 0 ? -1 : accept_own(listener, fd);
    tc_files_close(listener);
    if (accepted >= 0) {
        stream->fd = accepted;
        tc_mux_pump(stream);
        return fd;
    }
    tc_files_close(fd);
    tc_mux_reset(stream);
    errno = EMFILE;
    return -1;
}
