/* Follows up a missed bound that turncoat derived itself: does the cluster stay halted, or does it recover late? */
#include <string.h>

#include "internal.h"

static bool is_followed(const struct tc_finding *f)
{
    return f->miss.bound_ns > 0 && f->miss.sequel == TC_SEQUEL_NONE;
}

static bool is_confirmed(const struct tc_miss *miss, uint64_t now_ns)
{
    return tc_since_ns(now_ns, miss->since_ns) / TC_HALT_BOUNDS >= miss->bound_ns;
}

/* A recovery counts at any time, unless the attack had kept the cluster halted for long enough before it ended. */
static void close_miss(const struct tc_judge *judge, struct tc_finding *f, bool has_recovered, uint64_t now_ns)
{
    struct tc_miss *miss = &f->miss;
    struct tc_text t = {.buffer = f->text, .size = sizeof f->text, .len = strlen(f->text)};
    const bool needed_healing = has_recovered && is_confirmed(miss, judge->attack_end_ns);
    miss->waited_ns = tc_since_ns(needed_healing ? judge->attack_end_ns : now_ns, miss->since_ns);
    if (has_recovered && !needed_healing) {
        miss->sequel = TC_SEQUEL_RECOVERED;
        const bool was_attacked = tc_since_ns(judge->attack_end_ns, miss->since_ns) > miss->bound_ns;
        tc_text_add(&t, "; recovered %s, after ", was_attacked ? "only once the attack had ended" : "late");
    } else if (is_confirmed(miss, now_ns)) {
        miss->sequel = TC_SEQUEL_HALTED;
        tc_text_add(&t, ". turncoat kept watching, and it was still halted after ");
    } else {
        miss->sequel = TC_SEQUEL_UNKNOWN;
        return;
    }
    tc_text_add(&t, "%s", tc_say_duration(miss->waited_ns).text);
}

void tc_judge_end_miss(void *self, uint64_t id, bool has_recovered, uint64_t now_ns)
{
    struct tc_judge *judge = self;
    for (size_t i = 0; i < judge->subscriber_count; i++)
        for (size_t k = 0; k < judge->subscribers[i].judgement.finding_count; k++) {
            struct tc_finding *f = &judge->subscribers[i].findings[k];
            if (is_followed(f) && (id == 0 || f->miss.id == id))
                close_miss(judge, f, has_recovered, now_ns);
        }
}

bool tc_judge_is_confirming(const struct tc_judge *judge, uint64_t now_ns)
{
    const struct tc_finding *first = judge->violations > 0 ? tc_judge_find_first(judge, TC_VIOLATED) : NULL;
    return first && is_followed(first) && !is_confirmed(&first->miss, now_ns);
}

const char *tc_sequel_name(enum tc_sequel sequel)
{
    if (sequel == TC_SEQUEL_HALTED)
        return "halted";
    return sequel == TC_SEQUEL_RECOVERED ? "recovered-late" : "unknown";
}
