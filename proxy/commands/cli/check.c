/* turncoat check CAPTURE, turncoat watch: judge captured traffic, without a proxy. */
#include "command.h"
#include "proxy/run/run.h"
#include "reports/ci/ci.h"

#include "proxy/base/nodeset.h"
#include "proxy/nodes/start/names.h"
#include "proxy/nodes/start/open.h"
#include "proxy/worlds/capture/live.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Reads "3", "c1" or a replica's name. */
static int read_traitor(const struct tc_cluster_spec *spec, const char *word, uint16_t *node, struct tc_error *err)
{
    const bool is_client = *word == 'c';
    const char *digits = word + is_client;
    if (!*digits || digits[strspn(digits, "0123456789")])
        return tc_cluster_find_replica(spec, NULL, word, node, err);
    const unsigned long id = strtoul(digits, NULL, 10);
    if (id >= (is_client ? TC_NODES_MAX - TC_CLIENT_FIRST : spec->cluster.n))
        return tc_error_set(err, TC_EUSAGE, "found '%s'", word);
    *node = (uint16_t)(is_client ? TC_CLIENT_FIRST + id : id);
    return 0;
}

static int read_traitors(const struct tc_arguments *a, const struct tc_cluster_spec *spec, struct tc_check *check,
                         struct tc_error *err)
{
    const char *text = a->values[TC_OPTION_TRAITORS];
    check->traitors_known = text != NULL;
    if (!text || strcmp(text, "none") == 0)
        return 0;
    for (const char *at = text;; at++) {
        char word[TC_ADDRESS_MAX];
        uint16_t node = 0;
        const size_t len = strcspn(at, ",");
        (void)snprintf(word, sizeof word, "%.*s", (int)len, at);
        if (read_traitor(spec, word, &node, err) < 0)
            return tc_error_wrap(err, "--traitors expects replicas below %u and clients, e.g. 0,3,c1, or none",
                                 spec->cluster.n);
        tc_nodeset_add(&check->traitors, node);
        at += len;
        if (!*at)
            return 0;
    }
}

/* The file of that name beside trace.pcap of a run; NULL if there is none. Beside other captures nothing is looked for:
 * what stands there may be of another run. */
static const char *find_beside_trace(const char *capture, const char *name, char path[static 700])
{
    const char *last = capture ? strrchr(capture, '/') : NULL, *file = last ? last + 1 : capture;
    if (!capture || strcmp(file, "trace.pcap") != 0 ||
        (size_t)snprintf(path, 700, "%.*s%s", (int)(file - capture), capture, name) >= 700)
        return NULL;
    return access(path, R_OK) == 0 ? path : NULL;
}

/* --observations, or the run's own beside its trace. With --traitors none are looked for: it names the faulty nodes
 * itself. */
static const char *find_observations(const struct tc_arguments *a)
{
    static char path[700];
    const char *given = a->values[TC_OPTION_OBSERVATIONS];
    if (given)
        return strcmp(given, "none") == 0 ? NULL : given;
    return a->values[TC_OPTION_TRAITORS] ? NULL : find_beside_trace(a->operands[0], "observations.jsonl", path);
}

static int load_captured_cluster(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    static char beside[700];
    const char *path = a->values[TC_OPTION_CLUSTER];
    if (!path)
        path = find_beside_trace(a->operand_count ? a->operands[0] : NULL, "cluster.lua", beside);
    if (!path)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat %s' needs --cluster FILE with the address of each replica; a run writes such a "
                            "file, cluster.lua, beside its trace.pcap",
                            tc_commands[a->command].name);
    memset(scenario, 0, sizeof *scenario);
    snprintf(scenario->name, sizeof scenario->name, "%s", tc_commands[a->command].name);
    int result = tc_cluster_open(tc_command_lua_dir(a), path, true, &scenario->cluster, err);
    if (result < 0)
        return result;
    scenario->load.clients = scenario->cluster.cluster.client_count;
    for (uint32_t i = 0; i < scenario->cluster.cluster.n; i++)
        if (!scenario->cluster.nodes[i].address[0])
            return tc_error_set(
                err, TC_EUSAGE,
                "%s: replica %u has no address: a capture is judged by the addresses on which the replicas "
                "listen",
                path, i);
    return 0;
}

static int judge_capture(const struct tc_arguments *a, struct tc_check *check, struct tc_error *err)
{
    static struct tc_scenario scenario;
    struct tc_run_request request;
    struct tc_run_result outcome;
    int result = load_captured_cluster(a, &scenario, err);
    if (result == 0)
        result = tc_command_apply_claims(a, &scenario, err);
    if (result == 0)
        result = read_traitors(a, &scenario.cluster, check, err);
    if (result == 0)
        result = tc_command_request(a, &scenario, &request, err);
    if (result < 0)
        return result;
    request.world = TC_WORLD(capture);
    request.check = check;
    request.repeat = request.command;
    request.named = a->operand_count ? a->operands[0] : "";
    request.repeat_with = request.bug = "";
    request.seed = 0;
    request.capture = false;
    request.interrupt_ends = true;
    result = tc_run(&request, &outcome, err);
    if (result == 0)
        tc_ci_show_run(tc_commands[a->command].name, request.named, outcome.dir);
    return result < 0 ? result : outcome.exit_code;
}

int tc_command_check(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_check check = {.observations = NULL};
    if (tc_command_names_interchange(a))
        return tc_command_check_interchange(a, err);
    if (a->operand_count != 1)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat check' needs one capture: turncoat check seen.pcap --cluster cluster.lua");
    check.capture = a->operands[0];
    check.observations = find_observations(a);
    /* Checked first, so that an unreadable capture leaves no run directory. */
    int result = tc_capture_probe(check.capture, err);
    if (result < 0)
        return err->code = result == TC_EMEMORY ? result : TC_EUSAGE;
    return judge_capture(a, &check, err);
}

int tc_command_watch(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_check check = {.interface = a->values[TC_OPTION_INTERFACE]};
    struct tc_capture_live *live;
    if (a->operand_count != 0 || !check.interface)
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat watch' needs an interface: turncoat watch --interface eth0 --cluster cluster.lua");
    int result = tc_arguments_time_ns(a, TC_OPTION_DURATION, TC_NEVER_NS, &check.duration_ns, err);
    if (result == 0)
        result = tc_capture_live_open(check.interface, &live,
                                      err); /* checks the privileges before a run directory is created */
    if (result < 0)
        return result;
    tc_capture_live_close(live);
    return judge_capture(a, &check, err);
}
