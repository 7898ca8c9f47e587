/* Declarations that the files of the strategy `stress` share. No other file includes this header.
 *
 *  - stress.c: what a run consists of, and the faults of the network
 *  - stress_lies.c: the messages that the traitor makes */
#ifndef TC_ADVERSARY_STRESS_H
#define TC_ADVERSARY_STRESS_H

#include "base.h"

/* The ingredients of a run. The first four are harmless (oracles/slowdown.c). */
enum tc_stress_part {
    STRESS_DUPLICATES, /* some messages arrive twice */
    STRESS_NOISE,      /* one message on each link of a node is repeated until the run ends */
    STRESS_JITTER,     /* some messages are a little late */
    STRESS_NO_VOTES,   /* the traitor's votes are lost or late */
    STRESS_SILENCE,    /* the traitor stops proposing, or sending at all */
    STRESS_CLIENT,     /* the requests of one client do not reach some replicas */
    STRESS_LAG,        /* a correct replica hears nothing for a while, and must catch up */
    STRESS_DEPOSE,     /* all votes are lost for a view timer, so that the view changes */
    STRESS_RESTART,    /* a correct replica restarts */
    STRESS_FLOOD,      /* the traitor sends a long series of messages at once */
    STRESS_MUTATE,     /* the traitor changes its own messages */
    STRESS_INJECT,     /* the traitor sends changed copies of any replica's messages as its own */
    STRESS_PART_COUNT
};

#define STRESS_HARMLESS_COUNT (STRESS_NO_VOTES + 1)

struct tc_adversary {
    struct tc_adversary_base base;
    uint32_t parts;                       /* bit set of enum tc_stress_part, less those that are done */
    uint16_t victim;                      /* a correct replica */
    uint16_t noisy;                       /* the sender of the noise */
    uint64_t begin_ns;                    /* of the attack */
    uint8_t noise_count[TC_REPLICAS_MAX]; /* messages of `noisy` to each replica so far, up to the repeated one */
};

static inline bool tc_stress_has(const struct tc_adversary *a, enum tc_stress_part part)
{
    return a->parts >> part & 1u;
}

/* The `which`-th setting of a part: a hash that the seed determines. */
static inline uint64_t tc_stress_hash(const struct tc_adversary_config *config, enum tc_stress_part part,
                                      uint64_t which)
{
    return tc_random_mix(tc_random_mix(config->seed, 200 + (uint64_t)part), which);
}

static inline uint64_t tc_stress_draw(const struct tc_adversary *a, enum tc_stress_part part, uint64_t which,
                                      uint64_t bound)
{
    return tc_random_below(tc_stress_hash(&a->base.config, part, which), bound);
}

/* Each may answer the message `m`, which has a statement: by a verdict; by a message of the traitor; by a flood. */
void tc_stress_mutate(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan);
void tc_stress_inject(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan);
void tc_stress_flood(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan);

#endif
