#include "twins.h"

#include "proxy/base/nodeset.h"
#include "proxy/nodes/start/commands.h"

#include <signal.h>
#include <stdlib.h>

#define REPLICAS_MAX ((TC_REPLICAS_MAX - 1) / 2) /* so that the twins' numbers are no clients' */
#define YOUNG_NS     UINT64_C(2000000000)

static struct twin {
    enum tc_run_twin_state state;
    struct tc_nodeset connected;
    uint64_t began_ns;
    char log[TC_PATH_MAX];
} * twins; /* by replica; NULL: the run has had none */

const char *tc_run_twin_obstacle(const struct tc_run_nodes *nodes)
{
    if (!tc_run_has_commands(nodes))
        return "turncoat must start the replicas by start = \"…\" in a cluster file, without --intercept";
    if (!tc_run_lab_is_separate(nodes->lab))
        return "with network = \"host\" two processes cannot have the same address";
    return nodes->session->cluster.n > REPLICAS_MAX ? "the cluster has more than 63 replicas" : NULL;
}

/* Live the first process is stopped meanwhile, so that the copy is what a crash would leave. In virtual time no node
 * runs while turncoat does. */
static int copy_files(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const bool is_down = tc_nodeset_has(&tc_engine_faults(nodes->session->engine)->down, node);
    const int group = is_down || nodes->world->has_virtual_time ? 0 : tc_supervisor_pid(nodes->supervisor, node);
    if (group > 0)
        kill(-group, SIGSTOP);
    const int status = tc_commands_add_twin(tc_run_lab_commands(nodes->lab), node,
                                            tc_supervisor_is_wiped(nodes->supervisor, node), err);
    if (group > 0)
        kill(-group, SIGCONT);
    return status;
}

static int prepare_twin(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    int status = tc_lab_add_twin(tc_run_lab_network(nodes->lab), node, err);
    if (status == 0)
        status = copy_files(nodes, node, err);
    if (status < 0)
        return status;
    tc_commands_twin_path(tc_run_lab_commands(nodes->lab), node, nodes->logs[node], twins[node].log);
    twins[node].state = TC_TWIN_PREPARED;
    twins[node].began_ns = tc_live_now_ns(nodes->live);
    return 0;
}

static int end_twin(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const bool is_started = twins[node].state == TC_TWIN_STARTED;
    twins[node].state = TC_TWIN_NONE;
    return is_started ? tc_supervisor_act(nodes->supervisor, tc_run_twin_member(nodes, node), TC_KILL, err) : 0;
}

int tc_run_twin_set(struct tc_run_nodes *nodes, uint16_t node, const struct tc_nodeset *connected, struct tc_error *err)
{
    if (!twins && !(twins = calloc(REPLICAS_MAX, sizeof *twins)))
        return tc_error_set(err, TC_EMEMORY, "no memory");
    if (!connected)
        return end_twin(nodes, node, err);
    twins[node].connected = *connected;
    return twins[node].state == TC_TWIN_NONE ? prepare_twin(nodes, node, err) : 0;
}

void tc_run_twin_start(struct tc_run_nodes *nodes, uint16_t node)
{
    const uint16_t member = tc_run_twin_member(nodes, node);
    struct tc_error err = {0};
    int user_fd, net_fd;
    twins[node].state = TC_TWIN_STARTED;
    if (tc_lab_namespaces(tc_run_lab_network(nodes->lab), member, &user_fd, &net_fd, &err) == 0 &&
        tc_commands_start_twin(tc_run_lab_commands(nodes->lab), nodes->supervisor, node, member, user_fd, net_fd,
                               &err) == 0)
        return;
    (void)tc_error_wrap(&err, "the second process of replica %u", node);
    tc_live_abort(nodes->live, &err);
}

enum tc_run_twin_state tc_run_twin_state(uint16_t node)
{
    return twins && node < REPLICAS_MAX ? twins[node].state : TC_TWIN_NONE;
}

bool tc_run_twin_is_young(const struct tc_run_nodes *nodes, uint16_t node)
{
    return tc_live_now_ns(nodes->live) < twins[node].began_ns + YOUNG_NS;
}

bool tc_run_twin_has(uint16_t node, uint16_t other)
{
    return tc_run_twin_state(node) != TC_TWIN_NONE &&
           tc_nodeset_has(&twins[node].connected, other < TC_CLIENT_FIRST ? other : TC_CLIENT_FIRST);
}

uint16_t tc_run_twin_route(const struct tc_run_nodes *nodes, uint16_t owner, uint16_t other)
{
    return tc_run_twin_has(owner, other) ? tc_run_twin_member(nodes, owner) : owner;
}

const char *tc_run_twin_log(uint16_t node)
{
    return twins ? twins[node].log : "";
}

void tc_run_twins_reset(void)
{
    free(twins);
    twins = NULL;
}
