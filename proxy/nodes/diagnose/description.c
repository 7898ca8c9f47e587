/* Holds the description of a protocol against the cluster before an attack begins. If correct replicas seem to break
 * rules there, the description is the first suspect, and no attack is judged until that is settled. */
#include "checks.h"

#include "oracles/facts/identity.h"
#include "proxy/nodes/attach/identities.h"
#include "reports/findings/known.h"

#include <stdio.h>
#include <string.h>

#define AUDITED 32 /* messages of each row */

void tc_run_description_open(const struct tc_run_checks *checks)
{
    const struct tc_protocol *protocol = checks->session->protocol;
    char text[TC_AUDIT_TEXT_SIZE];
    if (!checks->silent && protocol->auditor &&
        protocol->auditor->check_quorums(protocol, &checks->session->cluster, text))
        fprintf(stderr, "turncoat: warning: %s: %s\n", protocol->files.path ? protocol->files.path : protocol->name,
                text);
    tc_protocol_reset(protocol, AUDITED);
}

/* A mistake in the protocol file cannot explain a crash. */
static bool has_only_crashes(const struct tc_judge *judge)
{
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_judgement *judgement = tc_judge_get(judge, i);
        if (judgement->finding_count > 0 && !judgement->findings[0].is_unprovoked &&
            strcmp(judgement->oracle->name, "crashes") != 0)
            return false;
    }
    return true;
}

/* The user has settled that a known finding is a bug of the program. */
static bool has_known_finding(const struct tc_judge *judge)
{
    char id[TC_IDENTITY_MAX];
    for (size_t i = 0; i < tc_judge_count(judge); i++) {
        const struct tc_judgement *judgement = tc_judge_get(judge, i);
        for (size_t k = 0; k < judgement->finding_count; k++) {
            tc_finding_identify(&judgement->findings[k], id);
            if (tc_known_has(id))
                return true;
        }
    }
    return false;
}

const char *tc_run_description_fault(const struct tc_run_checks *checks, char text[static TC_RUN_DESCRIPTION_MAX])
{
    const struct tc_protocol *protocol = checks->session->protocol;
    if (checks->session->script && tc_audit_ask(protocol, TC_AUDIT_MISSPELT, text))
        return text;
    if (tc_audit_ask(protocol, TC_AUDIT_WRONG_ROW, text)) {
        /* One key may open the links and sign the votes. */
        const char *key = tc_run_identities_find_wrong_key(checks->nodes);
        const size_t len = strlen(text);
        if (key)
            snprintf(text + len, TC_RUN_DESCRIPTION_MAX - len, ". Check this first: %s", key);
        return text;
    }
    if (!protocol->has_stated_rules)
        return NULL;
    /* A capture may be of an attack. */
    if (!checks->nodes->world->can_attack || !checks->session->judge || !tc_judge_must_stop(checks->session->judge))
        return NULL;
    if (has_known_finding(checks->session->judge))
        return NULL;
    snprintf(text, TC_RUN_DESCRIPTION_MAX,
             "%s. %sIf it is a bug that you will mend later, accept it with 'turncoat gate --accept' to test the rest",
             has_only_crashes(checks->session->judge)
                 ? "a replica crashed without any attack. Check its log"
                 : "correct replicas seem to break rules without any attack. Either the program or the protocol "
                   "file is wrong",
             checks->session->script ? "Run with --attack none to see the finding. " : "");
    return text;
}
