/* Version 0.1 had names of its own for the rules of the reference PBFT and HotStuff.
 *
 * Two files must not get the same cause, so only the most common name of each rule is translated. A name that stands
 * for several rules is left as it is. */
#include "finding_cause.h"

#include "proxy/protocol/registry/registry.h"

#include <stdio.h>
#include <string.h>

#define ORACLE "justification/"

static const struct renaming {
    const char *rule, *cause;
    bool needs_chain; /* only for the chained HotStuff, for which the first row of a rule counts */
} renamings[] = {
    {"pre-prepare-by-backup", ORACLE "propose", false},
    {"prepare-without-pre-prepare", ORACLE "prepare/proposal", false},
    {"commit-without-prepared", ORACLE "commit/quorum", false},
    {"execution-without-commits", ORACLE "decide/quorum", false},
    {"conflicting-pre-prepares", "equivocation/pre-prepare", false},
    {"conflicting-prepares", "equivocation/prepare", false},
    {"conflicting-commits", "equivocation/commit", false},
    {"beyond-watermark", ORACLE "window", false},
    {"vote-after-view-change", ORACLE "leaves", false},
    {"view-without-quorum", ORACLE "enter/carried", false},
    {"view-change-omits-prepared", ORACLE "reports", false},
    {"vote-against-new-view", ORACLE "adopts", false},

    {"proposal-by-backup", ORACLE "propose", false},
    {"proposal-unjustified", ORACLE "propose/carried", false},
    {"proposal-below-new-views", ORACLE "adopts", false},
    {"vote-without-proposal", ORACLE "prepare/proposal", false},
    {"vote-for-unjustified", ORACLE "prepare/carried", false},
    {"vote-against-lock", ORACLE "lock", false},
    {"vote-after-timeout", ORACLE "ordered", false},
    {"two-votes", "equivocation/generic-vote", true},
    {"two-votes", "equivocation/prepare-vote", false},
    {"execution-without-commit", ORACLE "decide/chain", true},
    {"execution-without-commit", ORACLE "decide/quorum", false},
};

void tc_finding_cause_migrate(struct tc_finding_file *file)
{
    if (strncmp(file->cause, ORACLE, strlen(ORACLE)) != 0)
        return;
    const struct tc_protocol *protocol = tc_protocol_find(file->protocol);
    const bool is_chained = protocol && protocol->lock == TC_LOCK_TWO_CHAIN;
    for (size_t i = 0; i < sizeof renamings / sizeof *renamings; i++) {
        const struct renaming *row = &renamings[i];
        if (strcmp(file->cause + strlen(ORACLE), row->rule) != 0 || (row->needs_chain && !is_chained))
            continue;
        snprintf(file->cause, sizeof file->cause, "%s", row->cause);
        return;
    }
}
