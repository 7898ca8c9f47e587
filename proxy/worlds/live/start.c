/* Waits until the replicas that were started with the run are ready.
 *
 * With --before 0s, no connection or datagram passes until the attack is in place. A replica may need its peers to
 * become ready, though. So if connections are waiting after half of ready_timeout, the attack begins then. */
#include "start.h"

#include "internal.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "upgrade.h"

#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TAIL_MAX 600                /* bytes of a node's output in a message */
#define LOOK_MAX ((size_t)32 << 10) /* bytes in which its reason is searched */

/* The last line that names a reason, which a stack trace or a help text may follow; else the last lines. */
static const char *find_reason(const char *text, size_t len)
{
    static const char *const words[] = {"panic:", "Error:", "error:", "fatal", "FATAL"};
    const char *found = NULL;
    for (const char *line = text; line; line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL)
        for (size_t i = 0; i < sizeof words / sizeof *words; i++)
            if (strncmp(line, words[i], strlen(words[i])) == 0)
                found = line;
    if (found || len <= TAIL_MAX)
        return found ? found : text;
    const char *tail = text + len - TAIL_MAX, *newline = strchr(tail, '\n');
    return newline && newline[1] ? newline + 1 : tail; /* the first line is cut */
}

/* Removes colours, and replaces what would control the terminal. Returns the new length; a NUL follows. */
static size_t make_plain(char *text, size_t len)
{
    size_t kept = 0;
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '\033' && i + 1 < len && text[i + 1] == '[') {
            for (i += 2; i < len && text[i] < '@' && text[i] >= ' ';)
                i++;
            continue;
        }
        const bool is_control = iscntrl((unsigned char)text[i]) && text[i] != '\n' && text[i] != '\t';
        text[kept++] = is_control ? '?' : text[i];
    }
    text[kept] = '\0';
    return kept;
}

const char *tc_live_start_reason(char *text, size_t len)
{
    while (len > 0 && isspace((unsigned char)text[len - 1]))
        len--;
    return find_reason(text, make_plain(text, len));
}

/* Writes the node's last lines, each on a line of its own. */
static void read_tail(const struct tc_live *live, uint16_t node, char tail[static TAIL_MAX + 1])
{
    static char text[LOOK_MAX + 1];
    char path[1024], name[8];
    snprintf(path, sizeof path, "%s/node-%s.log", live->config.log_dir ? live->config.log_dir : ".",
             tc_node_name(node, name));
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const off_t end = fd < 0 ? 0 : lseek(fd, 0, SEEK_END), from = end > (off_t)LOOK_MAX ? end - (off_t)LOOK_MAX : 0;
    const ssize_t got = fd < 0 ? 0 : pread(fd, text, LOOK_MAX, from);
    size_t len = got > 0 ? (size_t)got : 0;
    tc_files_close(fd);
    snprintf(tail, TAIL_MAX + 1, "%s", tc_live_start_reason(text, len));
}

static void fail_start(struct tc_live *live, uint16_t node, const char *what)
{
    struct tc_error err = {0};
    char tail[TAIL_MAX + 1], name[8];
    read_tail(live, node, tail);
    tc_error_set(&err, TC_EUNREACHABLE, "%s %s %s%s%s", node < TC_CLIENT_FIRST ? "replica" : "client",
                 tc_node_name(node, name), what, *tail ? "\nits last output:\n" : "; it printed nothing", tail);
    tc_live_fail(live, TC_EUNREACHABLE, &err);
}

void tc_live_start_mark_udp(struct tc_live *live, uint16_t node)
{
    tc_nodeset_add(&live->reached, node);
}

void tc_live_start_add_output(struct tc_live *live, uint16_t node, int fd)
{
    tc_live_source_add(live, node, 1, fd);
}

static bool is_first_slot_attacked(const struct tc_live *live)
{
    const struct tc_world_plan *plan = &live->config.plan;
    return !plan->wait_first_decision && plan->phase_ns[TC_RUN_BEFORE] == 0 && plan->phase_ns[TC_RUN_DURING] > 0 &&
           plan->phase_ns[TC_RUN_DURING] != TC_NEVER_NS;
}

/* True also while replicas are awaited, after tc_live_phase_attack_early. */
static bool has_begun(const struct tc_live *live)
{
    return live->seen_start || live->phase_next > TC_RUN_BEFORE;
}

bool tc_live_start_awaits_attack(const struct tc_live *live)
{
    return !live->all_ready && !has_begun(live) && is_first_slot_attacked(live);
}

bool tc_live_start_may_accept(const struct tc_live *live)
{
    if (live->all_ready || has_begun(live))
        return true;
    return !is_first_slot_attacked(live) && tc_live_time_ns(live) - live->start_ns > TC_LIVE_HELD_NS;
}

static bool has_waiting_connection(const struct tc_live *live)
{
    for (size_t i = 0; i < live->config.listener_count; i++)
        if (poll(&(struct pollfd){.fd = live->ports[i].fd, .events = POLLIN}, 1, 0) > 0)
            return true;
    for (const struct tc_live_port *port = live->added; port; port = port->next)
        if (poll(&(struct pollfd){.fd = port->fd, .events = POLLIN}, 1, 0) > 0)
            return true;
    return false;
}

/* A replica is not ready; `text` says why. True: the run goes on without it. */
static bool handle_unready(struct tc_live *live, uint16_t node, const char *text)
{
    const uint64_t timeout_ns = live->config.starting.timeout_ns, waited_ns = tc_live_time_ns(live) - live->start_ns;
    char what[360];
    /* It may be ready only once it has heard from its peers. */
    if (waited_ns >= timeout_ns / 2 && !has_begun(live) && is_first_slot_attacked(live) && has_waiting_connection(live))
        tc_live_phase_attack_early(live);
    if (waited_ns < timeout_ns)
        return false;
    snprintf(what, sizeof what, "was not ready after %g s: %s (ready_timeout in the cluster file sets this wait)",
             (double)timeout_ns / 1e9, text);
    if (has_begun(live)) /* the attack may be the reason */
        tc_live_note_not_carried(live, node, "replica %u %s", (unsigned)node, what);
    else
        fail_start(live, node, what);
    return has_begun(live);
}

bool tc_live_start_turn(struct tc_live *live)
{
    const struct tc_live_starting *starting = &live->config.starting;
    char text[200];
    uint16_t node = 0;
    struct tc_error err = {0};
    if (live->all_ready)
        return true;
    if (!starting->ready(starting->self, &node, text) && !handle_unready(live, node, text))
        return false;
    live->all_ready = true;
    live->start_ns = tc_live_time_ns(live); /* from here on a decision is due */
    tc_live_resume_accepting(live);
    if (starting->begin(starting->self, &err) < 0)
        tc_live_fail(live, err.code, &err);
    return true;
}

bool tc_live_start_halted(struct tc_live *live, uint16_t node, enum tc_observation_kind kind)
{
    if (!live->config.starting.ready || has_begun(live) || tc_live_has_planned_stop(live, node) ||
        (kind != TC_OBS_HALTED && kind != TC_OBS_PANICKED))
        return false;
    if (kind == TC_OBS_HALTED) /* its process may go on; one that panicked exits, once it has said why */
        fail_start(live, node, "cannot continue, before the run began");
    return true;
}

bool tc_live_start_exited(struct tc_live *live, uint16_t node, int status)
{
    char what[400], tail[TAIL_MAX + 1];
    const bool is_client = node >= TC_CLIENT_FIRST; /* which may have sent all that it wanted to */
    /* Where no decision is awaited, the run begins with the clients' command. These codes are the shell's. */
    const bool is_missing = is_client && !live->config.plan.wait_first_decision && (status == 126 || status == 127);
    const char *reason = tc_live_panic_text(live, node);
    if (is_client && live->config.starting.ended) {
        read_tail(live, node, tail);
        if (live->config.starting.ended(live->config.starting.self, node, status, tail))
            return false;
    }
    if (!live->config.starting.ready || (has_begun(live) && !is_missing) || (is_client && status == 0) ||
        tc_live_has_planned_stop(live, node))
        return false;
    if (tc_nodeset_has(&live->failed_beside, node))
        snprintf(what, sizeof what, "ended before the run began: %s", reason);
    else if (status == 0)
        snprintf(what, sizeof what, "ended at once, with exit code 0: 'start' must run it in the foreground");
    else if (status < 0)
        snprintf(what, sizeof what, "was ended by signal %d before the run began", -status);
    else
        snprintf(what, sizeof what, "ended with exit code %d before the run began", status);
    fail_start(live, node, what);
    return true;
}
