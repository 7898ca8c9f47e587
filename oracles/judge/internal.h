/* The judge's internals, shared by judge.c (dispatch), findings.c (weighing), links.c (missing messages),
 * misses.c (what follows a missed bound), claims.c and verdict.c. */
#ifndef TC_JUDGE_INTERNAL_H
#define TC_JUDGE_INTERNAL_H

#include "causes.h"
#include "halt.h"
#include "judge.h"
#include "lies.h"
#include "live.h"
#include "oracles/facts/pace.h"
#include "proxy/base/notes.h"
#include "resets.h"
#include "restarts.h"

#define SUBSCRIBERS_MAX (40 + TC_OWN_ORACLES_MAX)
#define GAPS_MAX        5  /* names that tc_judge_leave_open gets */
#define ASIDES_MAX      16 /* names by which findings are set aside */

/* One oracle with its findings. */
struct subscriber {
    struct tc_oracle *oracle; /* NULL: the judges of the groups run it */
    struct tc_judgement judgement;
    struct tc_finding *findings; /* the array behind judgement.findings */
    size_t findings_size;
    uint64_t violations, expected; /* among findings that were not kept */
    uint64_t set_aside;            /* findings that the user has waived */
    struct tc_nodeset named;       /* detectors: all nodes ever named */
    char marked[544];              /* its first finding that rests on a mark, with that mark; "": none */
    uint64_t marked_ns;            /* the time of that finding */
};

#define WANTS_MAX 32 /* bits of an oracle's `kinds` */

/* An oracle that receives messages. */
struct listener {
    void (*observe)(struct tc_oracle *o, const struct tc_observation *observation);
    struct tc_oracle *oracle;
};

/* What the run has shown about a function `leader` that is marked as unconfirmed. */
struct leader_watch {
    enum { LEADER_UNMARKED, LEADER_FITS, LEADER_CONTRADICTED } state;
    uint64_t next_view, next_sequence; /* a proposal below both is not the first of its slot */
};

struct tc_judge {
    const char *speed_ignored; /* the reason of tc_judge_ignore_speed; NULL: none */
    struct tc_judge_config config;
    struct tc_oracle_env env;
    struct tc_faults faults; /* as of the last TC_OBS_FAULTS; oracles read it through env */
    struct tc_restarts restarts;
    uint32_t n, f;
    uint64_t attack_end_ns; /* when the attack last could cause faults; 0: it still can, or there is none */
    uint64_t decided;       /* highest sequence number executed */
    size_t subscriber_count;
    struct listener listeners[SUBSCRIBERS_MAX]; /* in the order of `subscribers` */
    size_t listener_count;
    uint64_t listening[WANTS_MAX];     /* by kind of message: bit i stands for listeners[i] */
    uint64_t subscribed[TC_OBS_COUNT]; /* by kind of observation: bit i stands for subscribers[i] */
    bool spliced, finished, out_of_memory;
    bool goes_on; /* as set by tc_judge_set_going_on */
    bool gap;     /* the connection was spliced because of a gap in a capture */
    bool starved; /* turncoat lacked a resource and did not carry a connection: a silent node may not be at fault */
    uint16_t spliced_from, spliced_to;
    uint64_t spliced_ns;
    uint64_t order;                 /* observations received so far */
    uint64_t strangers;             /* spliced connections of unknown diallers */
    struct tc_nodeset spoken;       /* replicas that sent a message on their own links */
    struct tc_nodeset impersonated; /* replicas that turncoat imitated in a message on another's link */
    uint64_t overflows;
    enum tc_note_kind overflow_kind; /* of the first */
    bool has_undecoded;  /* a correct replica sent a message that was too large: it may justify any later step */
    uint64_t violations; /* over all oracles, kept current because it is read after every observation */
    char overflow[512];  /* the first overflow, a sentence */
    char excuse[256];    /* the reason given to tc_judge_excuse; "": none */
    char unsure[256];    /* the reason given to tc_judge_unsure; "": none */
    char distrust[400];  /* the reason given to tc_judge_distrust; "": none */
    char hidden[192];    /* why links were hidden during the whole run; "": they were not */
    char unread[400];    /* the reason given to tc_judge_unread; "": none */
    bool lacks_key;      /* that reason came from tc_judge_lacks_key */
    char place[400];     /* of the last TC_METER_PLACE, for the crash of `place_node`; "": none */
    uint16_t place_node;
    struct tc_judge_groups *groups; /* the judges of a cluster's groups; NULL: it has none, or this is one */
    uint64_t captured_order; /* `order` of the cluster's judge when the faulty replicas first held a committee of a
                                group, or broke safety by restarts beyond f; 0: never */
    tc_judge_listener_fn *listener; /* NULL: none */
    void *listener_self;
    struct tc_excuses *excuses; /* owned; the oracles of a group use those of the cluster's judge */
    struct tc_pace pace;
    struct tc_resets resets;
    struct tc_halt halt;
    struct leader_watch leader;
    struct tc_finding *waived; /* the first waived violation of each identity, at most TC_FINDINGS_MAX; owned */
    size_t waived_count;
    size_t check_count, gap_count, aside_count, claim_count;
    char discarded[1];
    /* placed last: tc_judge_new does not zero them */
    struct subscriber subscribers[SUBSCRIBERS_MAX];
    struct tc_lies lies;                   /* zeroed up to `waiting` */
    struct tc_claim checks[TC_CHECKS_MAX]; /* the script's last reports */
    struct tc_claim gaps[GAPS_MAX];        /* of tc_judge_leave_open */
    struct tc_claim asides[ASIDES_MAX];    /* for each waived name, the first finding that it has set aside */
    struct tc_claim claims[TC_CLAIMS_MAX]; /* as of the last summary */
};

/* struct tc_oracle_env.report */
void tc_judge_report(void *self, const struct tc_finding *finding);

/* Adds a finding to judge->waived, if it belongs there. */
void tc_judge_keep_waived(struct tc_judge *judge, const struct subscriber *subscriber,
                          const struct tc_finding *finding);

/* Counts the violations again: after a finding, and after a change of the Byzantine set. */
void tc_judge_recount(struct tc_judge *judge);

/* Sets every oracle's final status after all have finished. */
void tc_judge_settle(struct tc_judge *judge);

/* Weighs one finding by what is known now: VIOLATED, EXPECTED, CAUGHT, or INCONCLUSIVE where the powers are not
 * known. */
enum tc_status tc_judge_weigh(const struct tc_judge *judge, const struct tc_finding *f);

/* The number of replicas in the set; Byzantine clients do not count for f. */
uint32_t tc_judge_replicas_in(const struct tc_judge *judge, const struct tc_nodeset *set);
/* Whether all these are in the Byzantine set; with `binds_wiped`, for more than the loss of their disks. */
bool tc_judge_are_traitors(const struct tc_judge *judge, const struct tc_nodeset *nodes, bool binds_wiped);

/* The finding with this status that decides the verdict, or NULL. */
const struct tc_finding *tc_judge_find_first(const struct tc_judge *judge, enum tc_status status);

/* struct tc_oracle_env.end_miss; the id 0 stands for all. */
void tc_judge_end_miss(void *self, uint64_t id, bool has_recovered, uint64_t now_ns);

/* ---- claims.c ---- */

void tc_judge_record_check(struct tc_judge *judge, const struct tc_observation *observation);
/* True if the user has waived this finding: it is then only counted. */
bool tc_judge_set_aside(struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding);
/* Fills judge->claims, once all oracles are settled. */
void tc_judge_list_claims(struct tc_judge *judge);

/* ---- marks.c ---- */

/* Compares a message that a node has sent with the marked function `leader`. Call it before the oracles get it. */
void tc_judge_watch_leader(struct tc_judge *judge, const struct tc_message *m);
/* The mark on which the finding rests, as tc_audit_find_mark gives it; NULL: none. */
const char *tc_judge_find_mark(const struct tc_judge *judge, const struct subscriber *subscriber,
                               const struct tc_finding *finding);
/* Keeps a complete finding as a doubt if it would be a violation. False: it accuses no replica anyway. */
bool tc_judge_keep_marked(const struct tc_judge *judge, struct subscriber *subscriber, const struct tc_finding *finding,
                          const char *mark);
/* Makes an oracle with such a doubt inconclusive. */
void tc_judge_settle_marked(struct subscriber *subscriber);

/* ---- groups.c ---- */

/* Whether the oracle reads one log, and so judges each group by itself. */
bool tc_judge_is_of_log(const struct tc_oracle_class *oracle);
/* Makes the judges of the groups, if the cluster has any. TC_EMEMORY; free what was made all the same. */
int tc_judge_open_groups(struct tc_judge *judge);
void tc_judge_free_groups(struct tc_judge_groups *groups); /* safe on NULL */
/* The judge that knows the faults and the bound of this group; for 0, `judge` itself. */
const struct tc_judge *tc_judge_of_group(const struct tc_judge *judge, uint32_t group);
void tc_judge_observe_groups(struct tc_judge *judge, const struct tc_observation *observation);
void tc_judge_tick_groups(struct tc_judge *judge, uint64_t now_ns);
/* needs_time and finish of an oracle that the groups' judges run. Its result is that of the worst group. */
bool tc_judge_groups_need_time(const struct tc_judge *judge, const struct subscriber *subscriber,
                               enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns);
void tc_judge_finish_groups(struct tc_judge *judge, struct subscriber *subscriber, uint64_t now_ns);

/* ---- live.c ---- */

/* Whether the oracle's findings are announced at once: it is judged, and they will not be withdrawn for lack of links.
 */
bool tc_judge_is_final(const struct tc_judge *judge, const struct subscriber *subscriber);
/* Passes a finding to the listener. */
void tc_judge_announce(const struct tc_judge *judge, const struct subscriber *subscriber,
                       const struct tc_finding *finding);

/* ---- links.c ---- */

/* For oracles that need all links: withdraws their findings at this time or later, and drops further ones. */
void tc_judge_withdraw_since(struct tc_judge *judge, uint64_t since_ns);
/* Whether spliced connections without a known dialler belonged to replicas. */
bool tc_judge_hides_replicas(const struct tc_judge *judge);
void tc_judge_settle_spliced(const struct tc_judge *judge, struct tc_judgement *judgement);
/* Whether the oracle's findings are a breach only if certain nodes are faulty, and the faulty nodes are not known. */
bool tc_judge_is_blameless(const struct tc_judge *judge, const struct subscriber *subscriber);
/* Whether the oracle has found a halt or a crash that the world may have caused (tc_judge_distrust). */
bool tc_judge_is_distrusted(const struct tc_judge *judge, const struct subscriber *subscriber);
void tc_judge_settle_blameless(const struct tc_judge *judge, struct subscriber *subscriber);
/* The reason why a family of the protocol takes the oracle's place, or NULL. */
const struct tc_unjudged *tc_judge_replaced(const struct tc_judge *judge, const struct subscriber *subscriber);
/* The reason why the oracle is not judged in this world, or NULL. */
const struct tc_unjudged *tc_judge_unjudged(const struct tc_judge *judge, const struct subscriber *subscriber);

struct subscriber *tc_judge_find_subscriber(const struct tc_judge *judge, const char *name); /* NULL: there is none */
/* Frees the copies that a kept finding owns. */
void tc_judge_finding_free(struct tc_finding *finding);

#endif
