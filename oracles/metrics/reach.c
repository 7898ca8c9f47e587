/* Lists of message types and rules. */
#include "reach.h"

#include <stdio.h>
#include <string.h>

void tc_reach_add(struct tc_reach_list *list, const char *name, uint64_t runs)
{
    uint32_t at = 0;
    while (at < list->count && strncmp(list->items[at].name, name, TC_REACH_NAME_MAX - 1) != 0)
        at++;
    if (at == TC_REACH_ITEMS_MAX)
        return;
    struct tc_reach_item *item = &list->items[at];
    if (at == list->count) {
        *item = (struct tc_reach_item){0};
        snprintf(item->name, sizeof item->name, "%s", name);
        list->count++;
    }
    item->runs += runs;
}
