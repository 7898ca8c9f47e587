/* The interface of an oracle: it receives observations in order and reports findings. Oracles do
 * no I/O, read no clock and do not see scripts or injectors. */
#ifndef TC_ORACLE_H
#define TC_ORACLE_H

#include "proxy/base/error.h"
#include "proxy/base/meter.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/types.h"
#include "proxy/protocol/groups.h"
#include "proxy/protocol/protocol.h"
#include "votes.h"

#define TC_EVIDENCE_MAX 16  /* messages attached to one finding */
#define TC_FINDINGS_MAX 64  /* kept for each oracle; further ones are counted */
#define TC_IDENTITY_MAX 256 /* bytes of a finding's identity, NUL included */
#define TC_CAUSE_MAX    96  /* bytes of a finding's cause, NUL included */

enum tc_status {
    TC_HOLDS = 0,
    TC_CAUGHT,       /* a detector named Byzantine replicas only */
    TC_NOT_JUDGED,   /* no ground truth; `reason` says what is missing */
    TC_INCONCLUSIVE, /* too few samples, budget spent, or no fault took effect */
    TC_EXPECTED,     /* breached with more than f faulty, as theory expects */
    TC_THRESHOLD,    /* a threshold of the scenario was missed */
    TC_VIOLATED
};

struct tc_excuses;
struct tc_executions;
struct tc_pace;
struct tc_proofs;
struct tc_unread_account;

/* One message or fact of a finding's evidence. The judge owns copies of the bytes. */
struct tc_evidence {
    uint64_t time_ns;
    uint16_t from, to, signer;
    struct tc_slice frame; /* the exact bytes; empty for a log line */
    bool signature_valid;  /* checked when the evidence was added */
    char text[256];        /* a sentence */
};

/* Safety: judged while the Byzantine set has at most f replicas. Liveness: while the faulty or unreachable set has.
 * Detector: names suspects. Measure: judged by thresholds only. */
enum tc_property { TC_SAFETY, TC_LIVENESS, TC_DETECTOR, TC_MEASURE };

#define TC_PROPERTY_BIT(property) (UINT32_C(1) << (property))

/* What became of a wait after it had missed its bound. NONE: it goes on. UNKNOWN: it could not be followed for long. */
enum tc_sequel { TC_SEQUEL_NONE, TC_SEQUEL_UNKNOWN, TC_SEQUEL_RECOVERED, TC_SEQUEL_HALTED };

#define TC_HALT_BOUNDS 4 /* a wait of so many bounds is a halt */

/* A wait that has missed a bound which turncoat derived itself. */
struct tc_miss {
    uint64_t id;           /* for tc_oracle_env.end_miss; not 0 */
    uint64_t since_ns;     /* when the wait began */
    uint64_t bound_ns;     /* 0: the finding is no such miss */
    enum tc_sequel sequel; /* set by the judge, like the length of the wait as far as it was followed */
    uint64_t waited_ns;
};

/* One finding of an oracle. Code reads its fields; `text`, `because` and the texts of the evidence are only shown. */
struct tc_finding {
    const char *oracle;
    char rule[TC_NAME_MAX]; /* the protocol's rule that was broken; "": the oracle has no rules */
    /* The way in which the oracle was breached, as a stable identifier: "stale-read". The oracle `checks` gives the
     * check's name, and `crashes` the result of tc_crash_cause. */
    char cause[TC_CAUSE_MAX];
    /* What tells it from other bugs of the same oracle, in words that survive another seed, victim and build; "": its
     * rule, cause and circumstances must do that. */
    char signature[192];
    char last_words[256]; /* of a replica that crashed; "": none */
    uint64_t incident;    /* equal in findings that report one failure of a replica twice; 0: not known */
    enum tc_property property;
    uint64_t time_ns;
    char text[512];             /* what differs */
    char because[768];          /* why it differs; "" if not known */
    struct tc_nodeset suspects; /* detector: the replicas it blames; property: those that breached it */
    bool has_view, has_sequence;
    bool is_unprovoked; /* a described protocol's rule that was broken before any fault: the run goes on past it */
    bool needs_memory;  /* a replica that has only forgotten its own votes could have done it */
    bool binds_wiped;   /* it does not rest on anything that a replica may have lost with its disk */
    /* TC_VIOLATED or TC_EXPECTED where the oracle knows whether the faults exceed the protocol's bound; else 0, and
     * the judge weighs the faulty replicas */
    enum tc_status stated;
    uint32_t roles; /* of the messages for which it blames a replica (proxy/protocol/roles.h); 0: none */
    uint64_t view, sequence;
    struct tc_miss miss;
    struct tc_evidence evidence[TC_EVIDENCE_MAX];
    uint32_t evidence_count;
    struct tc_faults faults; /* in force at that time */
    uint8_t mix;             /* the kinds of fault before it (proxy/base/fault_kinds.h); set by the judge */
    /* the next sequence number to decide at that time; its validator set weighs the finding; set by the judge */
    uint64_t undecided;
    uint32_t group; /* whose log it is about, and whose faults weigh it; 0: the whole cluster's; set by the judge */
    uint64_t order; /* number of observations that the judge had received by then; set by the judge */
};

/* The environment of an oracle, valid as long as the oracle. */
struct tc_oracle_env {
    const struct tc_protocol *protocol;
    struct tc_protocol_env protocol_env;
    const struct tc_faults *faults; /* kept current by the judge */
    uint64_t recovery_bound_ns;     /* 0 = the protocol's own */
    bool has_executions;            /* at least one replica reports executions */
    bool all_executions;            /* every running replica reports executions */
    bool has_complaints;            /* replicas report messages that they refuse */
    bool has_client_history;
    bool has_messages;                    /* messages are seen */
    bool links_complete;                  /* no traffic bypasses the proxy */
    bool has_claims;                      /* tc_faults.missing is known, and the run can wait for its claims */
    bool is_bound_exact, claims_liveness; /* as in struct tc_judge_config */
    bool is_past_finding;                 /* the run is violated, and waits only for further findings */
    const char *wait_advice;              /* for finish: ends a reason that more time would have removed */
    const char *require;                  /* as in struct tc_judge_config */
    bool has_no_outside_clients;          /* requests can come only from a load that turncoat starts */
    struct tc_nodeset idle;               /* replicas that answer queries, and have not decided anything in this run */
    struct tc_nodeset resigned;           /* replicas that have said since their start that they give up joining */
    struct tc_nodeset witnesses;          /* of tc_judge_set_witnesses */
    struct tc_nodeset seeds;              /* of tc_judge_set_seeds */
    uint64_t direct_sequence;             /* of tc_judge_links_direct; 0: none */
    uint32_t watched;                     /* processes that ran before the run, and whose exit would be seen */
    uint32_t checkpoint_interval;         /* of a described protocol, if the cluster file gives it; else 0 */
    struct tc_pace *pace; /* the cluster's timers and speed (pace.h); bounded-recovery keeps it current */
    /* the scenario expects a breach with more than f faulty: report a temporary standstill, too */
    bool tell_standstill;
    struct tc_votes *votes;   /* signed values by slot; the judge updates it before an oracle receives the message */
    struct tc_proofs *proofs; /* proofs for the oracle accountability (proofs.h) */
    /* what replicas executed (executions.h); the judge updates it before an oracle receives the execution */
    struct tc_executions *executions;
    struct tc_derived *derived;       /* values of decisions that state none (derived.h); NULL: none are derived */
    struct tc_unread_account *unread; /* traffic that was not understood (unread.h); NULL in the simulation */
    struct tc_excuses *excuses;       /* the ledger (excuses.h), which the oracles of all groups share */
    /* Reports a finding; the judge copies it. Call from observe or finish. The judge drops findings of a safety
     * property against nodes in the Byzantine set. */
    void (*report)(void *judge, const struct tc_finding *finding);
    /* The wait of an earlier finding is over: what it waited for has come, or it is no longer due. */
    void (*end_miss)(void *judge, uint64_t id, bool has_recovered, uint64_t now_ns);
    void *judge;
};

/* A value that an oracle has measured, for the metrics. */
struct tc_measure {
    const char *name; /* of tc_own_oracles.measures */
    double value;
};

/* The result of an oracle at the end of the run. */
struct tc_oracle_result {
    /* HOLDS, NOT_JUDGED or INCONCLUSIVE, set by the oracle; the judge raises it when there are findings */
    enum tc_status status;
    uint64_t compared;  /* number of items compared, in `unit` */
    char unit[48];      /* "sequence numbers" */
    char reason[384];   /* a sentence */
    char untested[384]; /* why a claim of this property is open, also if it HOLDS; "": `status` and `reason` tell */
    const char *cause;  /* of an open claim, as a key of its advice in reports/advice.def; static; NULL: none */
    char shown[200];    /* what shows the claim, also if it is NOT_JUDGED; "": `compared` and `unit` */
    bool foreign;       /* not judged because the protocol has nothing that it judges: shown only with --verbose */
    bool has_failed;    /* it could not judge because of a mistake in its script, or unread messages: see `reason` */
    const struct tc_measure *measures; /* valid as long as the oracle */
    size_t measure_count;
    const struct tc_justifier *justifier; /* by which it judged, valid as long as the oracle; NULL: none */
};

struct tc_oracle; /* defined by each class; its first member is `const struct tc_oracle_env *env` */

/* Further bits in `kinds`: the oracle also receives every message for which the vote store set this flag (see
 * tc_votes_current). */
#define TC_WANT_SPOKEN   (UINT32_C(1) << 29)
#define TC_WANT_CONFLICT (UINT32_C(1) << 30)
#define TC_WANT_QUORUM   (UINT32_C(1) << 31)

struct tc_oracle_class {
    const char *name;    /* "agreement" */
    const char *summary; /* one line */
    enum tc_property property;
    uint32_t observations; /* bit set of the enum tc_observation_kind it receives */
    /* TC_OBS_MESSAGE: bit set of the enum tc_kind it receives: any statement of the message is of that kind */
    uint32_t kinds;
    /* needs every message: once a connection is spliced, its findings are dropped and it is not judged */
    bool needs_links;
    bool needs_memory;     /* the default of its findings */
    bool binds_wiped;      /* a replica that lost its disk has its duties, though it is in the Byzantine set */
    bool needs_simulation; /* other worlds neither run nor list it */
    size_t size;           /* of the class's struct tc_oracle; the judge allocates it, zeroed but for env */
    /* Initialises the struct; NULL if zeroes are enough. False: out of memory; `release` is called nevertheless. */
    bool (*init)(struct tc_oracle *o);
    /* In place of init, for classes that are made at run time and need their own data. */
    bool (*bind)(struct tc_oracle *o, const struct tc_oracle_class *class);
    /* Called after init: the subset of `kinds` that it needs for this protocol. NULL: all. */
    uint32_t (*wants)(const struct tc_oracle *o);
    void (*observe)(struct tc_oracle *o, const struct tc_observation *observation);
    void (*meter)(struct tc_oracle *o, const struct tc_meter *meter); /* NULL: it reads none */
    /* Time has passed, perhaps without any observation; called before needs_time. NULL: that changes nothing. */
    void (*tick)(struct tc_oracle *o, uint64_t now_ns);
    void (*finish)(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result);
    /* Whether more time in this phase (`during`, `after`) can settle what is open. The phase has been lengthened since
     * `asked_ns`. NULL: never. */
    bool (*needs_time)(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns);
    /* Frees what init or observe allocated, but not the struct itself. NULL if there is nothing to free. */
    void (*release)(struct tc_oracle *o);
};

/* All oracles, ended by NULL: one line each in oracles/oracles.c. */
extern const struct tc_oracle_class *const tc_oracle_classes[];

/* An oracle that has no ground truth in a world, or does not fit a protocol, and why. */
struct tc_unjudged {
    const char *oracle, *reason; /* static or valid as long as the judge */
};

#define TC_OWN_ORACLES_MAX  16
#define TC_OWN_MEASURES_MAX 32

/* What a protocol's families add to the oracles and metrics. */
struct tc_own_oracles {
    const struct tc_oracle_class *classes[TC_OWN_ORACLES_MAX];
    const char *measures[TC_OWN_MEASURES_MAX];
    size_t count, measure_count;
    const struct tc_unjudged *replaced; /* built-in oracles that do not fit, ended by {NULL} */
};

/* The index-th oracle of a protocol, which may be NULL: those of the table, then its own. NULL: beyond the last. */
const struct tc_oracle_class *tc_oracle_at(const struct tc_protocol *protocol, size_t index);

#endif
