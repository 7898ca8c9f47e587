/* Completes a finding of format 1 by the first run of its own attack. The file itself stays as it is.
 *
 * Such a file has no `needs`, and its cause lacks the words that tell a replica's standing and a restart. */
#include "findings.h"

#include <stdio.h>
#include <string.h>

static void delete_word(char *id, const char *word)
{
    char *at = strstr(id, word);
    if (at)
        memmove(at, at + strlen(word), strlen(at + strlen(word)) + 1);
}

static bool had_cause(const char *id, const char *stored)
{
    char earlier[TC_IDENTITY_MAX];
    snprintf(earlier, sizeof earlier, "%s", id);
    delete_word(earlier, "/replica-behind");
    delete_word(earlier, "/replica-ahead");
    if (strcmp(earlier, stored) != 0)
        delete_word(earlier, "/after-restart");
    return strcmp(earlier, stored) == 0;
}

void tc_tracked_migrate(struct tc_tracked *tracked, const struct tc_found_list *list)
{
    struct tc_finding_file *file = &tracked->file;
    const struct tc_found *found = tc_found_get(list, file->cause);
    for (uint32_t i = 0; !found && file->format == 1 && i < list->count; i++)
        if (had_cause(tc_buf_get(&list->items[i].id), file->cause))
            found = &list->items[i];
    if (!found || file->needs != 0)
        return;
    snprintf(file->cause, sizeof file->cause, "%s", tc_buf_get(&found->id));
    file->needs = found->mixes;
}

tc_mixes tc_tracked_get_needs(const struct tc_tracked *tracked)
{
    return tracked->file.needs != 0 ? tracked->file.needs : ~TC_MIX_BIT(0);
}
