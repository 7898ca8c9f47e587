/* Prints the identities that each seeded bug gets with each seed, and how many entries a gate would make of them all.
 * tests/zoo/identities evaluates these rows. */
#include "zoo.h"

#include "proxy/protocol/registry/registry.h"
#include "reports/findings/groups.h"
#include "reports/page/found_run.h"
#include "reports/record/recorder_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define STRATEGIES 3

/* Also adds its findings to the list. False: the run has no violation. */
static bool print_run(struct tc_trial *trial, const char *protocol, const char *bug, uint64_t seed, uint64_t index,
                      struct tc_found_list *list)
{
    struct tc_trial_result result;
    zoo_run(trial, seed, index, &result);
    if (result.summary.status != TC_VIOLATED)
        return false;
    json_auto_t *causes = tc_evidence_list_causes(result.judge, &result.summary);
    printf("%s\t%s\t%" PRIu64 "\t%" PRIu64, protocol, bug, seed, index);
    TC_JSON_EACH (cause, causes) {
        struct tc_found found = {.harm = tc_found_harm(cause)};
        tc_buf_add(&found.id, tc_json_string(cause, "id"));
        tc_buf_add(&found.name, tc_json_string(cause, "id"));
        tc_buf_add(&found.follows, tc_json_string(cause, "follows"));
        tc_found_add(list, &found);
        printf("\t%s", tc_json_string(cause, "id"));
    }
    printf("\n");
    return true;
}

/* The strategies take turns, and each seed begins with another one, so that different attacks find the bug. */
static void hunt_bug(const struct zoo_options *options, const struct tc_scenario *scenario, const char *bug)
{
    static const char *const strategies[STRATEGIES] = {"byzzfuzz", "strategic", "stress"};
    const char *protocol = scenario->cluster.protocol;
    struct tc_trial *trials[STRATEGIES];
    size_t count = 0;
    char *first_runs = (char *)options->first_runs;
    TC_AUTO(tc_found_list) list = {0};
    for (size_t i = 0; i < STRATEGIES; i++) {
        const struct tc_adversary_class *strategy = tc_adversary_find(strategies[i]);
        if (!tc_adversary_cannot(strategy, tc_protocol_find(protocol)))
            trials[count++] = zoo_open_trial(options, scenario, strategy, tc_bug_bit_of(protocol, bug));
    }
    for (uint64_t seed = options->first; count > 0 && seed < options->first + options->seeds; seed++) {
        uint64_t index = first_runs ? strtoull(first_runs + (*first_runs == ','), &first_runs, 10) : 0;
        while (index < options->runs && !print_run(trials[(seed + index) % count], protocol, bug, seed, index, &list))
            index++;
        if (index == options->runs)
            printf("%s\t%s\t%" PRIu64 "\t%" PRIu64 "\n", protocol, bug, seed, index);
    }
    tc_found_sort(&list);
    tc_found_group(&list);
    printf("%s\t%s\tentries\t%" PRIu32 "\n", protocol, bug, tc_found_count_entries(&list));
    for (size_t i = 0; i < count; i++)
        tc_trial_free(trials[i]);
}

void zoo_identities(const struct zoo_options *options)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    const bool is_model = !zoo_load(options, options->identities, &scenario);
    if (is_model)
        zoo_must(tc_scenario_load(TC_SOURCE_LUA_DIR, options->identities, &scenario, &err), &err);
    const struct tc_registry_row *row = tc_registry_find(scenario.cluster.protocol);
    if (row->has_no_clients)
        scenario.load.clients = scenario.cluster.cluster.client_count = 0;
    for (const struct tc_bug_row *bug = row->bugs; bug && bug->name; bug++) {
        if (!tc_bug_bit_of(scenario.cluster.protocol, bug->name) ||
            !zoo_listed(options->bugs, options->bug_count, bug->name))
            continue;
        if (!is_model)
            zoo_settle_size(&scenario, bug);
        hunt_bug(options, &scenario, bug->name);
    }
}
