/* The state of the oracle replica-progress, for replica_progress.c (the tracks), replica_progress_phases.c (the votes
 * of each phase), replica_progress_joining.c (replicas that start late or empty), replica_progress_refusals.c (valid
 * proposals without a vote) and replica_progress_standing.c (what the tracks amount to). */
#ifndef TC_REPLICA_PROGRESS_H
#define TC_REPLICA_PROGRESS_H

#include "oracles/facts/oracles.h"
#include "oracles/facts/pace.h"

#define STEPS_MIN   5                   /* of the others; in a run without faults, a replica may end fewer behind */
#define LAG_NS      UINT64_C(250000000) /* a log or a query may be this much later than another */
#define DOWN_FACTOR 3                   /* times a replica's time down: its peers' back-off before they dial again */

#define SEARCH_NS UINT64_C(30000000000) /* that a joining replica gets to find snapshots, or peers by gossip */

#define OFFERS_MAX 8 /* proposals that are followed for one replica at a time */

enum duty { DECIDING, VOTING, DUTY_COUNT }; /* 1 << duty is its enum tc_duty */

struct track {
    uint64_t place, view;     /* of its last step: sequence number (or view, where votes have none), and view */
    uint64_t own_ns;          /* time of that step */
    uint64_t steps, since_ns; /* of the others since then, and the time of the first */
    uint64_t trigger_ns;      /* first checkpoint beyond `place` since it was disturbed; 0: none */
    uint64_t miss;            /* the id of its wait once that is reported, or 0 */
    uint64_t join_place;      /* of the others when it began to join; a step up to there may be its old process's */
    bool has_stepped, is_reported;
    bool is_disturbed, has_lost; /* since it was last level with the others */
    bool is_joining;             /* it has not been level since the replica began to join */
    bool is_powerless;           /* at the last step of the others */
};

/* A replica's votes of one phase. */
struct phase_track {
    uint64_t missed, since_ns; /* places at which others have voted while it owes a vote, and the time of the first */
    bool has_voted;
    bool is_checked; /* its first signature was not wrong, so a wrong one is no mistake of the description */
    bool is_owed;    /* it has cast no usable vote since its last fault */
};

/* The last time that a replica started late or empty. */
struct join {
    enum tc_how how;             /* TC_HOW_ANY: it never did */
    uint64_t since_ns, level_ns; /* its start, and its first decision that was level; 0: none yet */
    bool has_asked, is_offered;  /* it has asked for snapshots; a correct peer has named one */
    bool is_hindered;            /* meanwhile it lost messages, or a peer was faulty */
};

/* A replica's first vote after a proposal. UNCLEAR: it is for nothing, but a timer may have caused it. */
enum answer { SILENT, ACCEPTED, AGAINST, UNCLEAR };

/* A proposal that a replica has received, until it decides that sequence number. */
struct offer {
    uint64_t sequence, view;
    uint64_t time_ns;    /* of its delivery; 0: the entry is free */
    uint64_t decided_ns; /* first decision of its value; 0: none */
    struct tc_value value;
    enum answer answer;
    bool is_due;   /* the replica was at this sequence number, and had not left the view */
    bool is_alone; /* all other receivers had voted by the first decision */
};

/* What a replica has done with valid proposals since the last fault. */
struct refusals {
    struct offer offers[OFFERS_MAX];   /* by sequence number */
    struct offer last;                 /* the latest that it refused */
    uint64_t first_sequence, first_ns; /* of the first that counts */
    uint64_t counted_ns;               /* when the latest was counted */
    uint64_t asked_ns;                 /* its latest request for another view; 0: none */
    uint64_t slow_until;               /* the first sequence number at which its silence counts again */
    uint32_t count, accepted;          /* refused proposals, and accepted ones since the last of them */
};

struct replica {
    struct refusals refusals;
    struct join join;
    struct track tracks[DUTY_COUNT];
    struct phase_track phases[TC_PHASE_COUNT];
    uint64_t disturbed_ns;     /* last time at which it was hindered */
    uint64_t up_ns, start_ns;  /* first start of its process; time from then to its first step */
    uint64_t exit_ns, down_ns; /* last exit; time from then to its restart */
    uint64_t proposed, voted;  /* 1 + place of its last proposal, and of its foremost vote */
    uint64_t proposed_view;
    uint64_t epoch, views_before; /* as in the oracle, for its own foremost epoch */
    bool is_cut, is_heard;        /* it is cut off now; a message of its own has been on a link since */
    bool is_started, is_reached;  /* a process of it has started; a message of a peer was delivered to it */
    bool has_left;                /* its process has exited unasked, and no other has started */
    bool was_isolated;            /* since its last vote, a cut has ended during which it was not heard */
    bool has_refused_often;       /* its refusals have been reported */
    uint64_t asked_view;          /* highest view that it has asked for */
    /* Its catching up since its last fault, or its last vote that was level: 1 + the least number of decisions by which
     * it was behind (0: it has not begun), and the time at which it reached that. */
    uint64_t least_lag, gained_ns;
    uint64_t unknown_ns; /* time of its last message that no row describes */
    uint64_t silent_ns;  /* length of a time without votes that exceeded the bound, and has no explanation; 0: none */
};

/* The foremost of the correct replicas. */
struct front {
    uint64_t place, step_ns;
    uint64_t recent, old, recent_ns; /* `place` at recent_ns, and at least one lag before that */
    uint64_t due, overdue, due_ns;   /* `place` at due_ns, and at least one bound before that */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct replica *replicas; /* n of them */
    struct front fronts[DUTY_COUNT];
    uint64_t places[TC_PHASE_COUNT]; /* of the foremost vote of each phase */
    struct tc_faults faults;         /* in force until the present observation; joining is no fault here */
    uint64_t view;                   /* of the foremost vote */
    uint64_t epoch, views_before;    /* the foremost epoch, and what is added to its views to count them on */
    uint64_t busy_ns;                /* the end of the attack, or the last time at which more than f were faulty */
    uint64_t misled_ns;              /* last proposal of a faulty replica during the attack */
    uint64_t proposals;              /* in a row, of `proposer` */
    uint32_t proposer;
    uint64_t leader_votes;     /* places at which a replica voted beside its own proposal */
    uint64_t watched_place;    /* the run waits for this decision, since a bad snapshot may show only after some */
    uint64_t end_ns;           /* 0: the run goes on */
    enum tc_phase first_phase; /* of the first vote for the foremost sequence number */
    bool has_checkpoints, has_view_changes;
    bool has_epochs;  /* votes have an epoch, and no sequence number */
    bool was_overdue; /* a replica has been behind for longer than the bound, and was not reported */
};

static inline uint32_t count_replicas(const struct tc_oracle *o)
{
    return o->env->protocol_env.cluster->n;
}

static inline bool is_busy(const struct tc_oracle *o)
{
    return tc_bound_of(&o->env->protocol_env, &o->faults.liveness, TC_SEQUENCE_LATEST) == TC_BOUND_BEYOND;
}

/* A wiped replica stays faulty for the cluster, but has its own duties again once no fault of a process, link or
 * machine is left. */
static inline bool is_faulty(const struct tc_oracle *o, uint32_t node)
{
    if (tc_nodeset_has(&o->faults.wiped, node))
        return o->faults.healed_ns == TC_NEVER_NS;
    return tc_nodeset_has(&o->faults.liveness, node);
}

/* Its clock stands. What a traitor does on its own links hinders no replica. */
static inline bool is_hindered(const struct tc_oracle *o, uint32_t node)
{
    return is_faulty(o, node) || tc_nodeset_has(&o->faults.hindered, node);
}

/* It may need the others' help to catch up. */
static inline bool is_disturbed(const struct tc_oracle *o, uint32_t node)
{
    return is_faulty(o, node) || tc_nodeset_has(&o->faults.missing, node);
}

static inline bool is_far_behind(const struct tc_oracle *o, const struct track *t, uint64_t now_ns)
{
    return t->steps >= STEPS_MIN &&
           tc_since_ns(now_ns, t->since_ns) > 2 * LAG_NS + tc_pace_timeout_ns(o->env->pace, o->env);
}

static inline bool waits_in_later_view(const struct tc_oracle *o, const struct replica *r)
{
    return !o->env->protocol->views_restart && r->asked_view > o->view;
}

/* Whether it may catch up only at a checkpoint. During an attack, a lie or a delay may have left any replica behind. */
static inline bool needs_help(const struct tc_oracle *o, const struct replica *r, const struct track *t)
{
    return t->is_disturbed || o->faults.active || waits_in_later_view(o, r);
}

/* Brings the replica's entries in the ledger of excuses up to date. Call it before and after a change of its state. */
void tc_progress_review(const struct tc_oracle *o, uint32_t node, uint64_t now_ns);

/* Call it before the replica's next vote, of this view, enters its track. A silence beyond the bound is then entered in
 * the ledger if a later view explains it, and otherwise leaves the claim open. */
void tc_progress_end_silence(struct tc_oracle *o, uint32_t node, uint64_t view, uint64_t now_ns);

/* Reads a vote that the replica has sent for this place, before it enters the track of votes. */
void tc_progress_record_phase(struct tc_oracle *o, uint32_t node, const struct tc_statement *vote, uint64_t place,
                              uint64_t now_ns);

/* The replica has had a fault: it owes a usable vote in each phase in which it has voted. */
void tc_progress_owe_phases(struct replica *r);

/* The first of r->phases in which the replica has owed a vote for many places; NULL: there is none. */
const struct phase_track *tc_progress_find_debt(const struct replica *r);

/* Whether the replica has voting power, and its votes would pass through turncoat. */
bool tc_progress_are_votes_seen(const struct tc_oracle *o, uint32_t node);
/* Counts a step of the others, `gap_ns` after their last. The time for a vote passes only while it has power. */
void tc_progress_count_step(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t gap_ns, uint64_t now_ns);

/* Read a delivered proposal, a vote that the replica has sent, and a decision of a replica that has duties. Call them
 * before the tracks change. The last one reports a replica that has refused too many proposals. */
void tc_progress_record_offer(struct tc_oracle *o, const struct tc_message *m, uint64_t now_ns);
void tc_progress_record_answer(struct tc_oracle *o, uint32_t node, const struct tc_statement *vote, uint64_t now_ns);
void tc_progress_settle_offers(struct tc_oracle *o, const struct tc_observation *decision);

/* Reads any statement that the replica has sent on its own link, for requests for another view. */
void tc_progress_record_objection(struct tc_oracle *o, uint32_t node, const struct tc_statement *s, uint64_t now_ns);

/* Forgets the replica's offers and refusals if o->faults has a fault that may touch it. */
void tc_progress_clear_refusals(struct tc_oracle *o, uint32_t node);

/* Whether the replica has lately refused proposals, and more time can show whether it goes on doing so. */
bool tc_progress_suspects_refusal(const struct tc_oracle *o, uint32_t node, uint64_t now_ns);

/* A process of the replica has started late or empty. */
void tc_progress_begin_join(struct tc_oracle *o, uint32_t node, enum tc_how how, uint64_t now_ns);

/* The track has taken its first level step since then. */
void tc_progress_end_join(struct tc_oracle *o, struct replica *r, enum duty duty, uint64_t now_ns);

/* Reads a message of the kind sync for requests and offers of snapshots. */
void tc_progress_record_sync(struct tc_oracle *o, const struct tc_observation *observation);

/* Call it after o->faults has changed. */
void tc_progress_record_hindrance(struct tc_oracle *o);

/* Whether the replica has reported no decision, and is known not to have made one. */
bool tc_progress_is_idle(const struct tc_oracle *o, uint32_t node);

/* What is added to the replica's bound while it joins or is idle; else 0. */
uint64_t tc_progress_get_join_ns(const struct tc_oracle *o, const struct replica *r);

/* Append a sentence on a track that is still joining, and a clause on each replica that has joined. */
void tc_progress_describe_join(const struct tc_oracle *o, uint32_t node, enum duty duty, struct tc_text *t);
void tc_progress_describe_joined(const struct tc_oracle *o, struct tc_text *t);

/* Reports the track if it is stuck. */
void tc_progress_check(struct tc_oracle *o, uint32_t node, enum duty duty, uint64_t now_ns);

/* As in struct tc_oracle_class. */
void tc_progress_tick(struct tc_oracle *o, uint64_t now_ns);
bool tc_progress_needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns);
void tc_progress_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result);

#endif
