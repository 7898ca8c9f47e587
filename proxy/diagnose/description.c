/* Holds the description of a protocol against the cluster before an attack begins. If correct replicas seem to break
 * rules there, the description is the first suspect, and no attack is judged until that is settled. */
#include "checks.h"

#include "lua/config/protocol_file.h"
#include "proxy/wire/described/described.h"

#include <inttypes.h>
#include <stdio.h>

#define AUDITED         32 /* messages of each row */
#define UNDESCRIBED_MIN 20 /* messages */

void tc_run_description_open(const struct tc_run_checks *checks)
{
    struct tc_described *described = tc_described_of(checks->session->protocol);
    if (described)
        tc_described_reset(described, AUDITED);
}

/* The first row with messages that do not come out as the file says; NULL: all do. */
static const char *find_wrong_row(const struct tc_described *p, char text[static TC_RUN_DESCRIPTION_MAX])
{
    uint64_t described = 0;
    for (uint32_t i = 1; i <= p->description->says_count; i++)
        described += p->audits[i].messages;
    if (described == 0 && p->description->says_count > 0 && p->audits[0].messages >= UNDESCRIBED_MIN) {
        snprintf(text, TC_RUN_DESCRIPTION_MAX,
                 "none of %" PRIu64
                 " messages matches a row of `says`: 'turncoat protocol --trace' shows their first bytes",
                 p->audits[0].messages);
        return text;
    }
    for (uint32_t i = 1; i <= p->description->says_count; i++) {
        const struct tc_audit *audit = &p->audits[i];
        const char *name = p->description->rows[i].name;
        if (audit->refused > 0)
            snprintf(text, TC_RUN_DESCRIPTION_MAX,
                     "the signatures of %" PRIu64 " of %" PRIu64
                     " %s messages are wrong: see `sign` there, and the keys",
                     audit->refused, audit->verified + audit->refused, name);
        else if (audit->identical < audit->encoded)
            snprintf(text, TC_RUN_DESCRIPTION_MAX,
                     "%" PRIu64 " of %" PRIu64 " %s messages come out otherwise when they are encoded again",
                     audit->encoded - audit->identical, audit->encoded, name);
        else
            continue;
        return text;
    }
    return NULL;
}

const char *tc_run_description_fault(const struct tc_run_checks *checks, char text[static TC_RUN_DESCRIPTION_MAX])
{
    const struct tc_described *p = tc_described_of(checks->session->protocol);
    if (!p)
        return NULL;
    if (p->error.code)
        return p->error.text;
    if (find_wrong_row(p, text))
        return text;
    /* A capture may be of an attack. */
    if (!checks->nodes->world->can_attack || !checks->session->judge ||
        tc_judge_violations(checks->session->judge) == 0)
        return NULL;
    snprintf(
        text, TC_RUN_DESCRIPTION_MAX,
        "correct replicas seem to break rules without any attack. Is the description right? If it is, --attack none "
        "judges the cluster alone");
    return text;
}
