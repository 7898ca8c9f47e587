/* The chain that decisions imply, where a replica reports only the newest of the blocks that it decides at once. Two
 * replicas may then fork without ever reporting the same sequence number. Pure, and of a fixed size. */
#ifndef TC_FACTS_ANCESTORS_H
#define TC_FACTS_ANCESTORS_H

#include "oracle.h"

/* A decision that a replica has reported. */
struct tc_descendant {
    uint64_t sequence, time_ns;
    uint16_t node;
};

/* The chain below one decision has a block of this view, and the chain below another skips the view. */
struct tc_ancestor_conflict {
    uint64_t view;
    struct tc_descendant includes, skips;
};

struct tc_ancestors;

/* `env` is borrowed for life. NULL: out of memory. */
struct tc_ancestors *tc_ancestors_new(const struct tc_oracle_env *env);
void tc_ancestors_free(struct tc_ancestors *ancestors); /* safe on NULL */

/* Learns the parent of a proposal. Other messages are ignored. */
void tc_ancestors_note_proposal(struct tc_ancestors *ancestors, const struct tc_message *m);

/* Marks the decided value's ancestors, as far as all proposals agree on them. False: that contradicts a decision of a
 * replica that is still correct, and `conflict` is set. */
bool tc_ancestors_decide(struct tc_ancestors *ancestors, const struct tc_value *value, struct tc_descendant decision,
                         struct tc_ancestor_conflict *conflict);

#endif
