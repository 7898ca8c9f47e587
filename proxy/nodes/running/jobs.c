/* The work for one replica that blocks. */
#include "internal.h"
#include "locate.h"
#include "proxy/base/net/listen.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* An engine learns of an exit a moment after the relay has ended with its container. A kubelet may take seconds. */
#define CHECK_NS UINT64_C(8000000000)
#define CHECK_MS 100

/* ---- attaching ---- */

/* A name in the address of a remote replica means something only in its own network. */
static int read_address(const struct tc_running_replica *replica, bool is_remote, struct tc_socket_end *address,
                        struct tc_error *err)
{
    const char *text = replica->given->address, *colon = strrchr(text, ':');
    struct tc_endpoint endpoint;
    *address = (struct tc_socket_end){.port = colon ? (uint16_t)strtoul(colon + 1, NULL, 10) : 0};
    const int status = is_remote ? tc_endpoint_parse(text, &endpoint, NULL) : tc_endpoint_resolve(text, &endpoint, err);
    if (status == 0)
        tc_endpoint_ip(&endpoint, address->ip);
    return is_remote ? 0 : status;
}

static uint64_t read_network(pid_t pid)
{
    char path[64];
    struct stat status;
    (void)snprintf(path, sizeof path, "/proc/%d/ns/net", (int)pid);
    return stat(path, &status) == 0 ? (uint64_t)status.st_ino : 0;
}

static int attach_here(const struct tc_running_replica *replica, struct tc_running_job *job)
{
    struct tc_error *err = &job->error;
    pid_t pid = 0;
    int status = job->address.port ? 0 : read_address(replica, false, &job->address, err);
    if (status < 0)
        job->address.port = 0;
    if (status == 0)
        status = tc_locate_replica(replica->given, &job->address, &pid, err);
    job->network = status == 0 ? read_network(pid) : 0;
    if (status == 0 && job->known_network && job->network == job->known_network)
        return tc_error_set(err, TC_ENOT_FOUND, "its process is just starting");
    if (status == 0)
        status = tc_contact_start_here(pid, &job->contact, err);
    if (status < 0)
        return status;
    const int reason = tc_contact_find(job->contact, &(struct tc_relay_search){(uint32_t)pid, job->address, 0});
    if (reason == 0)
        return 0;
    tc_contact_close(job->contact);
    job->contact = NULL;
    if (reason != EPERM)
        return tc_error_set(err, TC_ENOT_FOUND, "its process %d has just ended", (int)pid);
    return tc_error_set(err, TC_EPERMISSION,
                        "process %d belongs to another user, so turncoat may not stop it: run turncoat by sudo",
                        (int)pid);
}

static int check_program(struct tc_running_job *job, const char *location)
{
    char program[TC_PATH_MAX];
    const struct tc_inspected process = tc_contact_inspect(job->contact, job->contact->pid);
    if (!tc_inspected_text(&process, TC_PROCESS_PROGRAM, program, sizeof program) || !tc_is_forwarder(program))
        return 0;
    tc_contact_close(job->contact);
    job->contact = NULL;
    return tc_error_set(&job->error, TC_EUNSUPPORTED,
                        "%s: %s only forwards port %u. For a container on that machine, make a Docker context, and "
                        "write at = \"docker://CONTEXT/NAME\"",
                        location, program, job->address.port);
}

/* The contact is kept even if the replica does not listen yet, because its relay goes on searching. */
static int attach_remote(const struct tc_running_replica *replica, struct tc_running_job *job)
{
    struct tc_error *err = &job->error;
    char location[TC_PATH_MAX];
    (void)read_address(replica, true, &job->address, NULL);
    if (tc_contact_start(&job->location, &job->instance, &job->contact, err) < 0)
        return err->code;
    const int reason = tc_contact_find(job->contact, &(struct tc_relay_search){0, job->address, 1});
    (void)tc_location_text(&job->location, location);
    if (reason == 0)
        return check_program(job, location);
    if (reason != EPERM)
        return tc_error_set(err, TC_ENOT_FOUND, "%s: no process listens on port %u there", location, job->address.port);
    (void)tc_error_set(err, TC_EPERMISSION, "%s: the relay may not inspect the process on port %u", location,
                       job->address.port);
    return tc_way_advise(tc_way_of(job->location.way), err);
}

/* The services of a Compose file may also have been started by hand, on this machine. */
static void attach_replica(const struct tc_running_replica *replica, struct tc_running_job *job)
{
    struct tc_error unresolved = {0};
    if (job->location.way == TC_WAY_COMPOSE && tc_way_resolve_service(&job->location, &unresolved) < 0) {
        if (attach_here(replica, job) == 0) {
            job->location = (struct tc_location){.way = TC_WAY_NONE};
            return;
        }
        job->error = unresolved;
        (void)tc_way_advise(&tc_way_engine, &job->error);
    } else if (tc_way_is_remote(job->location.way)) {
        (void)attach_remote(replica, job);
    } else {
        (void)attach_here(replica, job);
    }
}

bool tc_running_take_contact(struct tc_running_replica *replica)
{
    struct tc_running_job *job = &replica->job;
    replica->missing = job->error;
    replica->address = job->address;
    if (!job->contact)
        return false;
    assert(!replica->contact);
    replica->contact = job->contact;
    replica->location = job->location;
    replica->instance = job->instance;
    replica->network = job->network;
    replica->is_new_relay = true;
    job->contact = NULL;
    return true;
}

/* ---- the engine ---- */

static void check_container(const struct tc_running_replica *replica, struct tc_running_job *job)
{
    const struct tc_way_class *engine = tc_running_engine(replica);
    const bool has_ended = job->contact->mux.reason == EPIPE;
    const uint64_t until_ns = tc_loop_clock_ns() + (has_ended ? CHECK_NS : 0);
    (void)tc_contact_fail(job->contact, &job->error);
    job->contact = NULL;
    while (engine && engine->inspect(&replica->location, &job->instance, NULL) == 0) {
        if (strcmp(job->instance.started, replica->instance.started) != 0) {
            job->error = (struct tc_error){0};
            job->ending = engine->explain_exit(&replica->location, &replica->instance);
            return;
        }
        if (tc_loop_clock_ns() >= until_ns)
            return;
        (void)poll(NULL, 0, CHECK_MS);
    }
}

static void *run_job(void *self)
{
    struct tc_running_replica *replica = self;
    struct tc_running_job *job = &replica->job;
    const struct tc_way_class *engine = tc_running_engine(replica);
    if (job->kind == TC_JOB_ATTACH)
        attach_replica(replica, job);
    else if (job->kind == TC_JOB_CHECK)
        check_container(replica, job);
    else if (engine->act(&replica->location, &replica->instance, job->verb, &job->error) < 0)
        (void)tc_way_advise(engine, &job->error);
    atomic_store(&job->is_done, true);
    return NULL;
}

/* The signals that end a run are for its own thread. */
void tc_running_begin_job(struct tc_running_replica *replica, enum tc_running_job_kind kind)
{
    struct tc_running_job *job = &replica->job;
    sigset_t all, before;
    assert(job->kind == TC_JOB_NONE && kind != TC_JOB_NONE);
    job->kind = kind;
    job->location = replica->location;
    job->address = replica->address;
    job->known_network = replica->contact ? replica->network : 0;
    job->instance = (struct tc_instance){0};
    job->ending = (struct tc_ending){TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN};
    job->error = (struct tc_error){0};
    atomic_store(&job->is_done, false);
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    job->has_thread = pthread_create(&job->thread, NULL, run_job, replica) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!job->has_thread)
        (void)run_job(replica);
}

enum tc_running_job_kind tc_running_end_job(struct tc_running_replica *replica)
{
    struct tc_running_job *job = &replica->job;
    const enum tc_running_job_kind kind = job->kind;
    if (job->has_thread)
        (void)pthread_join(job->thread, NULL);
    job->has_thread = false;
    job->kind = TC_JOB_NONE;
    return kind;
}
