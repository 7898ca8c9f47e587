/* What one run reached: abstract states, message types and rules. Flat, so that it can be copied between processes. */
#ifndef TC_REACH_H
#define TC_REACH_H

#include <stdint.h>

#define TC_REACH_STATES_MAX 1024 /* of one run; later ones are left out */
#define TC_REACH_ITEMS_MAX  128  /* message types, or rules; further ones are left out */
#define TC_REACH_NAME_MAX   56   /* bytes, with the NUL; a longer name is cut */

/* Things that exist, each with the number of runs that reached it: 0 or 1 in the reach of one run. */
struct tc_reach_list {
    uint32_t count;
    struct tc_reach_item {
        char name[TC_REACH_NAME_MAX];
        uint64_t runs;
    } items[TC_REACH_ITEMS_MAX];
};

struct tc_reach {
    uint32_t state_count;
    uint64_t states[TC_REACH_STATES_MAX]; /* distinct hashes, in the order of their first occurrence; none is 0 */
    struct tc_reach_list types;           /* of the protocol; reached: a node sent one */
    struct tc_reach_list rules;           /* of a description, else the oracles; reached: it judged something */
};

/* Adds `runs` to the item of this name, which is appended if it is new and there is room. */
void tc_reach_add(struct tc_reach_list *list, const char *name, uint64_t runs);

#endif
