#include "locate.h"

#include "proxy/base/net/loop.h"
#include "proxy/nodes/sockets/container.h"
#include "proxy/nodes/sockets/survey.h"

#include <pthread.h>
#include <string.h>

#define FRESH_NS UINT64_C(50000000)

/* The replicas are searched for at the same time, and share one survey. */
static struct {
    pthread_mutex_t lock;
    struct tc_survey survey;
    uint64_t read_ns; /* 0: never */
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* A name may go on with a version, a processor's features, or the mark of a replaced file, as in "socat1",
 * "pasta.avx2" and "dockerd (deleted)". */
bool tc_is_forwarder(const char *path)
{
    static const char *const names[] = {
        /* Engines, and what publishes ports for them. Some only reserve a port, and the kernel forwards it. */
        "dockerd", "docker-proxy", "rootlesskit", "rootlesskit-docker-proxy", "vpnkit", "podman", "conmon",
        "rootlessport", "slirp4netns", "pasta", "passt", "gvproxy", "containerd", "nerdctl", "crio", "kubelet",
        "kube-proxy", "k3s",
        /* Tunnels. */
        "kubectl", "oc", "ssh", "sshd", "sshd-session", "socat", "systemd-socket-proxyd", "rinetd", "stunnel"};
    const char *name = basename(path);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const size_t len = strlen(names[i]);
        if (strncmp(name, names[i], len) == 0 && (!name[len] || strchr("0123456789. ", name[len])))
            return true;
    }
    return false;
}

/* Counts the connections of a process that have this local port, and this remote one. 0 stands for any port. */
static size_t count_connections(const struct tc_port_survey *survey, uint32_t pid, uint16_t local, uint16_t remote)
{
    size_t count = 0;
    for (const struct tc_relay_socket *s = survey->sockets; s < survey->sockets + survey->count; s++)
        count += s->pid == pid && s->ends.destination.port != 0 && (!local || s->ends.source.port == local) &&
                 (!remote || s->ends.destination.port == remote);
    return count;
}

static bool dials_replica(const struct tc_port_survey *survey, uint32_t pid)
{
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++)
        if (survey->ports[i] && count_connections(survey, pid, 0, survey->ports[i]) > 0)
            return true;
    return false;
}

bool tc_acts_as_forwarder(const struct tc_port_survey *survey, uint32_t pid, uint16_t port)
{
    const size_t accepted = count_connections(survey, pid, port, 0);
    if (accepted < 2 || dials_replica(survey, pid))
        return false;
    for (const struct tc_relay_socket *s = survey->sockets; s < survey->sockets + survey->count; s++) {
        const bool is_other_listener = s->ends.destination.port == 0 && s->pid != 0 && s->pid != pid;
        if (is_other_listener && count_connections(survey, pid, 0, s->ends.source.port) >= accepted &&
            dials_replica(survey, s->pid))
            return true;
    }
    return false;
}

static int find_by_address(const struct tc_survey *survey, const struct tc_socket_end *address, pid_t *pid,
                           struct tc_error *err)
{
    char text[TC_SOCKET_END_TEXT_MAX], program[TC_PATH_MAX];
    size_t space;
    const struct tc_socket *listener = tc_survey_listener(survey, address, &space);
    (void)tc_socket_end_text(address, text);
    if (!listener && !tc_survey_is_here(survey, address))
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "%s is an address of another machine: say in the cluster file how turncoat gets there, as "
                            "in at = \"ssh://HOST\"",
                            text);
    if (!listener)
        return tc_error_set(err, TC_ENOT_FOUND, "no process on this machine listens on %s", text);
    const struct tc_process *owner = tc_survey_owner(survey, listener->inode);
    if (!owner)
        return tc_error_set(err, TC_EPERMISSION,
                            "the process that listens on %s belongs to another user: run turncoat by sudo", text);
    if (tc_process_link(owner->pid, "exe", program, sizeof program) && tc_is_forwarder(program))
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "process %d only forwards %s: name the replica's own in the cluster file, by at = "
                            "\"docker://NAME\" or pid = NUMBER",
                            (int)owner->pid, text);
    *pid = owner->pid;
    return 0;
}

/* The process that listens on the replica's port in the network namespace of `first`, the first process of a container;
 * `first` itself if none does. */
static pid_t find_in_container(const struct tc_survey *survey, pid_t first, uint16_t port)
{
    size_t space = survey->space_count;
    for (size_t i = 0; i < survey->processes.count && space == survey->space_count; i++)
        if (survey->processes.list[i].pid == first)
            space = tc_survey_space_of(survey, &survey->processes.list[i]);
    for (size_t i = 0; space && space < survey->space_count && i < survey->spaces[space].sockets.listener_count; i++) {
        const struct tc_socket *listener = &survey->spaces[space].sockets.listeners[i];
        const struct tc_process *owner = listener->local.port == port ? tc_survey_owner(survey, listener->inode) : NULL;
        if (owner)
            return owner->pid;
    }
    return first;
}

int tc_locate_replica(const struct tc_cluster_node *given, const struct tc_socket_end *address, pid_t *pid,
                      struct tc_error *err)
{
    *pid = (pid_t)given->pid;
    if (*pid && !tc_process_started(*pid))
        return tc_error_set(err, TC_EUSAGE, "there is no process %d, its pid in the cluster file", (int)*pid);
    if (*pid)
        return 0;
    int status = given->container[0] ? tc_container_find(given->container, pid, err) : 0;
    if (status < 0)
        return status;
    pthread_mutex_lock(&shared.lock);
    if (!shared.read_ns || tc_loop_clock_ns() - shared.read_ns > FRESH_NS) {
        status = tc_survey_update(&shared.survey, NULL, 0, err);
        shared.read_ns = status < 0 ? 0 : tc_loop_clock_ns();
    }
    if (status == 0 && *pid)
        *pid = find_in_container(&shared.survey, *pid, address->port);
    else if (status == 0)
        status = find_by_address(&shared.survey, address, pid, err);
    pthread_mutex_unlock(&shared.lock);
    return status;
}

void tc_locate_end(void)
{
    tc_survey_free(&shared.survey);
    shared.read_ns = 0;
}
