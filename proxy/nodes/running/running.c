#include "running.h"

#include "internal.h"
#include "locate.h"
#include "proxy/base/net/listen.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILES_FOR_RELAYS 8 /* descriptors for each */
#define FILES_RESERVED   1024

struct tc_running *tc_running;

/* ---- opening and closing ---- */

static bool is_behind_proxy(const struct tc_running_replica *replica)
{
    struct tc_port_survey survey = {0};
    if (!replica->contact || !replica->contact->pid)
        return false;
    for (uint16_t node = 0; node < tc_running->count; node++)
        survey.ports[node] = tc_running->replicas[node].address.port;
    struct tc_relay_socket *sockets = tc_contact_survey(replica->contact, &survey.count);
    survey.sockets = sockets;
    const bool is_proxy =
        sockets && tc_acts_as_forwarder(&survey, (uint32_t)replica->contact->pid, replica->address.port);
    free(sockets);
    return is_proxy;
}

void tc_running_retry(void)
{
    struct tc_running_replica *const end = tc_running->replicas + tc_running->count;
    for (struct tc_running_replica *replica = tc_running->replicas; replica < end; replica++)
        if (!replica->contact && replica->location.way != TC_WAY_ELSEWHERE)
            tc_running_begin_job(replica, TC_JOB_ATTACH);
    for (struct tc_running_replica *replica = tc_running->replicas; replica < end; replica++)
        if (tc_running_end_job(replica) == TC_JOB_ATTACH)
            (void)tc_running_take_contact(replica);
}

int tc_running_open(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    const uint16_t count = (uint16_t)spec->cluster.n;
    if (tc_running)
        return 0;
    tc_running = calloc(1, sizeof *tc_running + count * sizeof *tc_running->replicas);
    if (!tc_running)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas of the cluster");
    tc_running->spec = spec;
    tc_running->count = count;
    (void)tc_descriptors_raise(FILES_RESERVED + (size_t)count * (FILES_FOR_RELAYS + 4u * count));
    for (uint16_t node = 0; node < count; node++) {
        struct tc_running_replica *replica = &tc_running->replicas[node];
        replica->node = node;
        replica->given = &spec->nodes[node];
        (void)tc_location_parse(replica->given->at, false, &replica->location, NULL); /* its reader has checked it */
        (void)tc_error_set(&replica->missing, TC_EUNSUPPORTED, "the cluster file says at = \"elsewhere\"");
    }
    tc_running_retry();
    for (uint16_t node = 0; node < count; node++)
        tc_running->replicas[node].is_behind_proxy = is_behind_proxy(&tc_running->replicas[node]);
    return 0;
}

bool tc_running_is_open(void)
{
    return tc_running != NULL;
}

/* All relays are dismissed first, so that they restore their networks at the same time. */
void tc_running_close(void)
{
    if (!tc_running)
        return;
    tc_running_unwatch();
    struct tc_running_replica *const end = tc_running->replicas + tc_running->count;
    for (struct tc_running_replica *replica = tc_running->replicas; replica < end; replica++)
        tc_contact_dismiss(replica->contact);
    for (struct tc_running_replica *replica = tc_running->replicas; replica < end; replica++) {
        tc_contact_close(replica->contact);
        (void)tc_running_end_job(replica);
        tc_contact_close(replica->job.contact);
        (void)tc_tool_end(&replica->log, 0);
    }
    tc_running_free_copies();
    tc_locate_end();
    free(tc_running);
    tc_running = NULL;
}

/* ---- questions ---- */

/* Why `at` of one replica cannot be right, in view of the other one; NULL: it can. An address that its own host lacks
 * may be a public one. */
static const char *find_conflict(const struct tc_running_replica *one, const struct tc_running_replica *other)
{
    if (one == other || !one->contact || !other->contact || !tc_way_is_remote(one->location.way))
        return NULL;
    if (strcmp(one->given->at, other->given->at) == 0 && one->address.port == other->address.port &&
        one->contact->pid == other->contact->pid)
        return "leads to the same process as";
    const bool is_swapped = one->location.way == TC_WAY_SSH && !tc_contact_has_address(one->contact, one->address.ip) &&
                            tc_contact_has_address(other->contact, one->address.ip);
    return is_swapped ? "does not fit its address, which is on the machine of" : NULL;
}

int tc_running_check_locations(struct tc_error *err)
{
    const struct tc_running_replica *const end = tc_running->replicas + tc_running->count;
    for (const struct tc_running_replica *one = tc_running->replicas; one < end; one++)
        for (const struct tc_running_replica *other = tc_running->replicas; other < end; other++)
            if (find_conflict(one, other))
                return tc_error_set(err, TC_EUSAGE, "%s:%u: replica %u: at = \"%s\" %s replica %u",
                                    tc_running->spec->path, one->given->address_line, one->node, one->given->at,
                                    find_conflict(one, other), other->node);
    return 0;
}

struct tc_contact *tc_running_contact(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    return replica ? replica->contact : NULL;
}

const struct tc_error *tc_running_missing(uint16_t node)
{
    static const struct tc_error ended = {TC_ENOT_FOUND, "its process has ended"};
    const struct tc_running_replica *replica = tc_running_get(node);
    if (replica && replica->contact && replica->contact->pid)
        return NULL;
    return replica && replica->missing.code ? &replica->missing : &ended;
}

bool tc_running_sees_exit(uint16_t node)
{
    return !tc_running_missing(node) && !tc_running_get(node)->is_behind_proxy;
}

pid_t tc_running_pid(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    return replica && replica->contact && !tc_way_is_remote(replica->location.way) ? replica->contact->pid : 0;
}

bool tc_running_inspect(uint16_t node, struct tc_inspected *process)
{
    struct tc_contact *contact = tc_running_contact(node);
    if (tc_running_missing(node))
        return false;
    *process = (struct tc_inspected){.pid = contact->pid};
    if (!tc_running_pid(node))
        *process = tc_contact_inspect(contact, contact->pid);
    return true;
}

bool tc_running_address(uint16_t node, struct tc_socket_end *address)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    if (!replica || !replica->contact || !tc_way_is_remote(replica->location.way))
        return false;
    *address = replica->address;
    if (!tc_contact_has_address(replica->contact, address->ip) && replica->contact->network.address_count > 0)
        memcpy(address->ip, replica->contact->network.addresses[0], sizeof address->ip);
    return true;
}

bool tc_running_has_own_network(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    struct stat own;
    if (!replica || !replica->contact || replica->location.way == TC_WAY_SSH)
        return false;
    for (uint16_t other = 0; other < tc_running->count; other++) {
        const struct tc_contact *contact = tc_running_contact(other);
        if (other != node && contact && strcmp(contact->network.name, replica->contact->network.name) == 0)
            return false;
    }
    return tc_way_is_remote(replica->location.way) ||
           (stat("/proc/self/ns/net", &own) == 0 && own.st_ino != replica->network);
}

/* A replica has a process of its own. One that holds the ports of several serves them, whatever its name is. In
 * containers, equal pids mean nothing. */
static bool shares_process(const struct tc_running_replica *replica)
{
    const struct tc_contact *own = replica->contact;
    if (!own || !own->pid || tc_running_engine(replica))
        return false;
    for (uint16_t node = 0; node < tc_running->count; node++) {
        const struct tc_contact *other = tc_running_contact(node);
        if (other && other != own && other->pid == own->pid && strcmp(other->network.name, own->network.name) == 0)
            return true;
    }
    return false;
}

const char *tc_running_obstacle(uint16_t node, enum tc_verb verb)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    if (!replica || replica->location.way == TC_WAY_ELSEWHERE)
        return "turncoat has no access to it";
    if (shares_process(replica))
        return "the process on its port also holds that of another replica, so it may only forward them. Name the "
               "replica's own by `at` or `pid`";
    if (replica->is_behind_proxy)
        return "the process on its port only forwards connections to another one. Give the replica's own `pid`, or "
               "its own port in `address`";
    if (verb == TC_PAUSE || verb == TC_RESUME)
        return NULL;
    if (verb != TC_STOP && verb != TC_KILL && verb != TC_RESTART)
        return "turncoat did not start it";
    if (tc_running_engine(replica))
        return replica->instance.obstacle;
    return tc_running_start_obstacle(replica);
}
