#include "internal.h"
#include "oracles/judge/live.h"
#include "proxy/base/net/listen.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

/* A descriptor, or TC_EUSAGE. */
static int open_listener(struct tc_monitor *m, const char *address, struct tc_error *err)
{
    struct tc_endpoint endpoint;
    char text[300], bound[TC_ENDPOINT_TEXT_MAX];
    const bool is_port = address[strspn(address, "0123456789")] == '\0';
    snprintf(text, sizeof text, "%s%s", is_port ? "127.0.0.1:" : address[0] == ':' ? "127.0.0.1" : "", address);
    if (tc_endpoint_parse(text, &endpoint, NULL) < 0)
        return tc_error_set(err, TC_EUSAGE,
                            "--metrics expects a port, or an IP address with a port, such as 9464, 0.0.0.0:9464 or "
                            "[::1]:9464; found '%.80s'",
                            address);
    const int listener = tc_listen_open(&endpoint, err);
    if (listener < 0) {
        (void)tc_error_wrap(err, "--metrics");
        return err->code = TC_EUSAGE;
    }
    snprintf(m->url, sizeof m->url, "http://%s/metrics", tc_endpoint_text(&endpoint, bound));
    return listener;
}

static int start_agent(struct tc_monitor *m, int listener, struct tc_error *err)
{
    const pid_t parent = getpid();
    void *shared = mmap(NULL, sizeof *m->shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (shared == MAP_FAILED)
        return tc_error_set(err, TC_EMEMORY, "no memory for --metrics and --on-finding");
    m->shared = shared;
    fflush(NULL);
    m->agent = fork();
    if (m->agent == 0)
        tc_monitor_run_agent(m, listener, parent);
    return m->agent > 0 ? 0 : tc_error_set(err, TC_EIO, "cannot start a process: %s", strerror(errno));
}

int tc_monitor_open(const char *address, const char *command, struct tc_monitor **out, struct tc_error *err)
{
    *out = NULL;
    if (!address && !command)
        return 0;
    if (command && command[strspn(command, " \t")] == '\0')
        return tc_error_set(err, TC_EUSAGE, "--on-finding expects a shell command, such as 'cat >>findings.jsonl'");
    struct tc_monitor *m = calloc(1, sizeof *m);
    if (!m)
        return tc_error_set(err, TC_EMEMORY, "no memory for --metrics and --on-finding");
    m->command = command;
    const int listener = address ? open_listener(m, address, err) : -1;
    const int result = address && listener < 0 ? listener : start_agent(m, listener, err);
    if (listener >= 0)
        close(listener);
    if (result < 0)
        tc_monitor_close(m);
    else
        *out = m;
    return result;
}

const char *tc_monitor_url(const struct tc_monitor *m)
{
    return m && m->url[0] ? m->url : NULL;
}

static void await_agent(const struct tc_monitor *m)
{
    struct tc_monitor_shared *shared = m->shared;
    int status = 0;
    shared->has_ended = true;
    (void)TEMP_FAILURE_RETRY(waitpid(m->agent, &status, 0));
    if (status != 0)
        fprintf(stderr, "turncoat: the process for --metrics and --on-finding ended early: %s\n",
                WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it could not start");
    const uint64_t skipped = shared->calls[TC_CALL_SKIPPED] + shared->written_events - shared->taken_events;
    if (skipped + shared->calls[TC_CALL_FAILED] + shared->calls[TC_CALL_TIMEOUT] > 0)
        fprintf(stderr,
                "turncoat: --on-finding: %" PRIu64 " done, %" PRIu64 " failed, %" PRIu64 " killed for taking too long, "
                "%" PRIu64 " skipped as too many\n",
                (uint64_t)shared->calls[TC_CALL_DONE], (uint64_t)shared->calls[TC_CALL_FAILED],
                (uint64_t)shared->calls[TC_CALL_TIMEOUT], skipped);
}

void tc_monitor_close(struct tc_monitor *m)
{
    if (!m)
        return;
    fflush(stdout);
    if (m->agent > 0)
        await_agent(m);
    if (m->shared)
        munmap(m->shared, sizeof *m->shared);
    free(m);
}

int tc_monitor_begin(struct tc_monitor *m, struct tc_session *session, const char *dir, struct tc_error *err)
{
    if (!m)
        return 0;
    m->health = tc_health_new(session->metrics, session->judge);
    if (!m->health)
        return tc_error_set(err, TC_EMEMORY, "no memory for --metrics and --on-finding");
    m->session = session;
    m->dir = dir;
    if (m->command && session->judge)
        tc_judge_listen(session->judge, tc_monitor_announce_finding, m);
    return 0;
}

void tc_monitor_observe(struct tc_monitor *m, const struct tc_observation *observation)
{
    tc_health_observe(m->health, observation);
}

void tc_monitor_set_suspicion(struct tc_monitor *m, uint16_t replica, const char *reason, const char *text)
{
    if (!m || replica >= TC_REPLICAS_MAX)
        return;
    struct tc_monitor_suspicion *s = &m->suspicions[replica];
    s->is_known = true;
    snprintf(s->reason, sizeof s->reason, "%s", reason);
    snprintf(s->text, sizeof s->text, "%s", text);
}

static void publish_readings(struct tc_monitor *m, const struct tc_health_state *state)
{
    const uint64_t version = m->shared->version + 1;
    struct tc_readings *readings = &m->shared->readings[version % 2];
    atomic_thread_fence(memory_order_release);
    tc_readings_take(readings, m->session->metrics, m->session->judge, state, m->now_ns);
    for (uint32_t i = 0; i < m->session->cluster.n; i++)
        if (m->suspicions[i].is_known)
            tc_readings_add_replica(readings, TC_METRIC_SUSPECT, (uint16_t)i, m->suspicions[i].reason[0] != '\0');
    m->shared->version = version;
}

void tc_monitor_update(struct tc_monitor *m, uint64_t now_ns)
{
    if (!m || !m->health)
        return;
    const struct tc_health_state *state = tc_health_update(m->health, now_ns);
    m->now_ns = now_ns;
    if (m->url[0])
        publish_readings(m, state);
    if (!m->command)
        return;
    tc_monitor_announce_health(m, state);
    tc_monitor_announce_suspects(m);
}

void tc_monitor_end(struct tc_monitor *m)
{
    if (!m || !m->health)
        return;
    if (m->session->judge)
        tc_judge_announce_rest(m->session->judge);
    tc_health_free(m->health);
    m->health = NULL;
}
