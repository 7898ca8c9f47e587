/* The sentences about one replica that waits. Shared by halt.c and lacks.c. */
#ifndef TC_LACKS_H
#define TC_LACKS_H

#include "oracles/facts/text.h"
#include "proxy/protocol/groups.h"
#include "standing_parts.h"

struct tc_waiter {
    const struct tc_standing *s;
    const struct tc_stand *r;
    uint16_t node;
    struct tc_protocol_env env; /* with the cluster of its group */
    struct tc_text *t;          /* receives the sentence */
};

/* Whether it asks for a view, and has not been delivered the message that begins it. */
bool tc_lacks_view(const struct tc_waiter *o);

/* Add what it lacks for the view that it asks for, and for its next execution. */
void tc_lacks_view_change(const struct tc_waiter *o);
void tc_lacks_decision(const struct tc_waiter *o);

/* Adds its vote of the last phase for a value of the next sequence number, if any: in most protocols, that locks it. */
void tc_lacks_commitment(const struct tc_waiter *o);

static inline void tc_halt_add_seconds(struct tc_text *t, const char *before, uint64_t time_ns)
{
    tc_text_add(t, "%s%.2f s", before, (double)time_ns / 1e9);
}

static inline const char *tc_halt_type_name(const struct tc_standing *s, uint32_t type)
{
    return type < s->protocol->row_count ? s->protocol->rows[type].name : "message";
}

/* The highest sequence number that a replica of its group has executed; 0: none. */
static inline uint64_t tc_halt_front(const struct tc_waiter *o)
{
    uint64_t front = 0;
    for (uint32_t node = 0; node < o->s->n; node++)
        if (tc_group_counts(o->env.cluster, node) && o->s->replicas[node].executed > front)
            front = o->s->replicas[node].executed;
    return front;
}

#endif
