/* Reports of breaches, with the frames that support them. */
#include "justify_parts.h"
#include <stdarg.h>
#include <stdio.h>

#define SUPPORT_MAX 12

/* Returns the number of frames. Proposals and votes are not among them, as the caller has those (struct tc_breach). */
static size_t collect_support(const struct tc_justifier *j, uint16_t replica, uint64_t view, uint64_t sequence,
                              struct tc_slice support[static SUPPORT_MAX])
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, view);
    size_t count = 0;
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b && count < SUPPORT_MAX; b = b->older) {
        const struct justify_record *record = b->data;
        if (record->frame.len > 0 && (sequence == 0 || b->key.step == JUSTIFY_NEW_VIEW) &&
            (justify_has(&b->sent, replica) || justify_count(&b->offered[replica]) > 0))
            support[count++] = record->frame;
    }
    return count;
}

/* Whether a replica must remember its own earlier messages to keep this rule. */
static bool needs_memory(const char *rule)
{
    static const char *const rules[] = {"conflicting-pre-prepares",      "conflicting-prepares",
                                        "conflicting-commits",           "vote-after-view-change",
                                        "vote-against-new-view",         "view-change-omits-prepared",
                                        "view-change-older-certificate", "view-change-wrong-digest"};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (strcmp(rules[i], rule) == 0)
            return true;
    return false;
}

void tc_justify_breach(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *rule,
                       const char *section, uint64_t view, uint64_t sequence, const char *format, ...)
{
    struct tc_slice support[SUPPORT_MAX];
    struct tc_breach breach = {.replica = replica,
                               .rule = rule,
                               .section = section,
                               .message = m,
                               .statement = m ? &m->statements[0] : NULL,
                               .view = view,
                               .sequence = sequence,
                               .support = support,
                               .binds_wiped = j->replicas[replica].is_wiped && !needs_memory(rule)};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(breach.text, sizeof breach.text, format, arguments);
    va_end(arguments);
    breach.support_count = collect_support(j, replica, view, sequence, support);
    j->sink(j->self, &breach);
}

const char *tc_justify_short(const uint8_t *digest, char buffer[static 16])
{
    if (tc_pbft_is_null(digest))
        snprintf(buffer, 16, "nil");
    else
        snprintf(buffer, 16, "%02x%02x%02x%02x…", digest[0], digest[1], digest[2], digest[3]);
    return buffer;
}
