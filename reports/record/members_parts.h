/* The internals of members: members.c records, members_json.c writes. */
#ifndef TC_REPORT_MEMBERS_PARTS_H
#define TC_REPORT_MEMBERS_PARTS_H

#include "members.h"

#define TC_MEMBERS_MAX         1000 /* largest set; a larger one is not recorded */
#define TC_MEMBERS_CHANGES_MAX 400  /* changes kept; further ones are counted */
#define TC_MEMBERS_EVIDENCE    64   /* pieces of evidence kept, the latest */
#define TC_MEMBERS_NEAR        20 /* greatest distance in sequence numbers between evidence in a block and its consequence */

struct tc_member {
    uint8_t key[32]; /* its name, as in proxy/protocol/crypto.h; zero: not known */
    uint64_t power;
    uint16_t node; /* TC_NODE_NONE: not in the cluster file */
};

struct tc_member_set {
    uint64_t sequence; /* first sequence number at which it votes */
    uint32_t count, told;
    struct tc_member members[];
};

/* Delegators change the power of many members in every block. Those changes are merged into one for each member, from
 * its first power to its last. A member that joins, leaves or is punished has a change of its own. */
struct tc_member_change {
    struct tc_member member; /* its power is that after the change; 0: it left */
    uint64_t before;         /* power before the change; 0: it joined */
    uint64_t sequence;       /* first sequence number at which the change is in force */
    uint64_t evidence;       /* the block with evidence against it shortly before; 0 none */
};

struct tc_members_seen {
    struct tc_member_set *first, *last; /* NULL until a set was reported completely; equal until the set changes */
    struct tc_member_set *telling[TC_REPLICAS_MAX]; /* the set that each replica is reporting */
    struct tc_member_change changes[TC_MEMBERS_CHANGES_MAX];
    uint64_t change_count;
    struct {
        uint16_t node;
        uint64_t sequence; /* of the block */
    } evidence[TC_MEMBERS_EVIDENCE];
    uint64_t evidence_count;
};

/* The member with this key; NULL if there is none, or the key is not known. */
const struct tc_member *tc_member_find(const struct tc_member_set *set, const struct tc_member *member);

/* Whether it joined, left, or lost power after evidence. */
bool tc_member_change_is_notable(const struct tc_member_change *change);

/* The sum of all powers; at most UINT64_MAX. */
uint64_t tc_members_power(const struct tc_member_set *set);

#endif
