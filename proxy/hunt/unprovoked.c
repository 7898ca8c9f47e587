/* Rules of a described protocol that are broken without any attack. They are mistakes of the program or of its
 * description, and would end every hunt in its first run: the hunt reports each once, and looks past it. */
#include "hunt.h"
#include "oracles/metrics/coverage.h"

#include <stdio.h>
#include <string.h>

#define IDLE_RUNS 32

static bool is_listed(const struct tc_hunt_rules *rules, const char *name)
{
    for (uint32_t i = 0; i < rules->count; i++)
        if (strcmp(rules->names[i], name) == 0)
            return true;
    return false;
}

static const struct tc_handler *remove_attack(void *self, const struct tc_handler *handler, struct tc_ledger *ledger)
{
    return NULL;
}

static void add_rules(struct tc_hunt_rules *rules, const struct tc_judgement *j)
{
    char name[sizeof rules->names[0]];
    for (size_t i = 0; i < j->finding_count && rules->count < TC_HUNT_GROUPS_MAX; i++)
        if (j->findings[i].is_unprovoked && *tc_finding_cause(&j->findings[i], name, sizeof name) &&
            !is_listed(rules, name))
            memcpy(rules->names[rules->count++], name, sizeof name);
}

int tc_hunt_find_unprovoked(const struct tc_hunt_request *request, struct tc_hunt_rules *out, struct tc_error *err)
{
    const struct tc_protocol *protocol = tc_protocol_find(request->scenario->cluster.protocol);
    struct tc_trial *trial;
    out->count = 0;
    if (!protocol || !protocol->is_described || !protocol->justifier)
        return 0;
    int status = tc_hunt_open_trial(request, 0, &trial, err);
    for (uint64_t index = 0; status == 0 && index < IDLE_RUNS; index++) {
        struct tc_trial_result result;
        const struct tc_trial_request run = {.seed = tc_hunt_seed(request->seed, index), .wrap = remove_attack};
        status = tc_trial_run(trial, &run, &result, err);
        for (size_t i = 0; status == 0 && i < tc_judge_count(result.judge); i++)
            add_rules(out, tc_judge_get(result.judge, i));
    }
    tc_trial_free(trial);
    return status;
}

bool tc_hunt_is_unprovoked(const struct tc_hunt_rules *rules, const struct tc_finding *finding)
{
    char name[sizeof rules->names[0]];
    return finding->is_unprovoked || is_listed(rules, tc_finding_cause(finding, name, sizeof name));
}
