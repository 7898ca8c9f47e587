/* Makes one entry of a gate's findings that go back to the same wrong step, such as a check that a replica lacks, the
 * vote that it then casts, and the fork. The members keep their identities and files, so a group excuses only what it
 * has seen. reference/manual/gate.md explains the rules to users. All this is pure. */
#ifndef TC_FOUND_GROUPS_H
#define TC_FOUND_GROUPS_H

#include "found.h"

/* Sets `group` of each finding that has a name or joins one with a name. The first named member of the sorted list is
 * the group's *head*, and also gets `first_step`, `includes`, `shortest` and the advice for that step. Only findings of
 * one state and subject form a group. Without memory, the list is marked as incomplete. */
void tc_found_group(struct tc_found_list *list);

/* Whether the head of its group stands for the finding. */
bool tc_found_is_member(const struct tc_found *found);

/* Leaves only the entries in the list. */
void tc_found_drop_members(struct tc_found_list *list);

/* The number of findings that are no members. */
uint32_t tc_found_count_entries(const struct tc_found_list *list);

#endif
