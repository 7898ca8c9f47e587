/* The judge: dispatches observations to all oracles, weighs findings by the Byzantine set, the faulty or unreachable
 * set and f, and gives the verdict. Pure. */
#ifndef TC_JUDGE_H
#define TC_JUDGE_H

#include "oracles/facts/excuses.h"
#include "oracles/facts/oracle.h"

struct tc_judge;

struct tc_judge_config {
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    uint64_t recovery_bound_ns;
    uint64_t pace_ns; /* the longest wait for a decision in a steady run without faults; 0: not known beforehand */
    bool has_executions, has_client_history, has_messages, links_complete;
    bool is_simulated;       /* adds the oracles that need the simulation */
    bool executions_partial; /* only some replicas report executions; those of the others are derived from messages */
    bool complaints_unread;  /* replicas report executions, but not which signatures they refuse */
    bool has_claims, has_no_outside_clients; /* as in struct tc_oracle_env */
    uint32_t checkpoint_interval;            /* likewise */
    /* The run does not wait beyond a bound that turncoat derived, so such a bound has no error (tc_pace_limit_ns). */
    bool is_bound_exact;
    bool claims_liveness; /* progress of the cluster, of each replica and of each client must be shown */
    /* Names with commas between them, valid as long as the judge; NULL: none. Further claims; claims that may stay
     * open, and oracles, rules and checks with findings to set aside. */
    const char *require, *waive;
    bool had_attack; /* a run with an attack of which no fault took effect is inconclusive */
    /* The identities that a script has signed for so far, valid as long as the judge; NULL: no script. */
    const struct tc_nodeset *forged;
    enum tc_status expect;       /* HOLDS, VIOLATED or EXPECTED: the outcome that the scenario expects */
    int expect_evidence;         /* 1: a detector must have caught a Byzantine replica; 0 or -1: need not */
    const char *const *disabled; /* names of oracles to leave out, ended by NULL; may be NULL */
    uint32_t properties;         /* bit set of TC_PROPERTY_BIT: only oracles of these; 0: all */
    /* the faulty nodes are not known (a capture): findings of detectors and liveness oracles are shown, but not
     * judged */
    bool faults_unknown;
    bool ignores_marks; /* a finding counts even if it rests on an unconfirmed entry: see tc_judge_get_mark */
    /* Of a recorded run: the nodes that turncoat signed for at any time. Between a capture's clock and the run's, a
     * message may precede the change of the faulty nodes that it caused. */
    struct tc_nodeset signed_for;
    const struct tc_unjudged *unjudged; /* oracles that are listed but not judged, ended by {NULL}; may be NULL */
};

/* The outcome of one oracle. Owned by the judge. */
struct tc_judgement {
    const struct tc_oracle_class *oracle;
    enum tc_status status;
    struct tc_oracle_result result;
    const struct tc_finding *findings; /* oldest first */
    size_t finding_count;
    uint64_t finding_total; /* includes findings that were not kept */
};

#define TC_CLAIMS_MAX 96 /* of one run: the built-in ones, the script's, and those that are required or set aside */

/* What a run sets out to show. PASS needs every claim shown or waived. */
struct tc_claim {
    char name[TC_NAME_MAX];
    enum tc_outcome outcome;
    bool is_waived;     /* open: it may be; broken: the name's findings are set aside */
    const char *oracle; /* that `text` is from; NULL: none, or several */
    const char *cause;  /* what limits the claim, as a static identifier: "held-up"; NULL: nothing known */
    char text[544];     /* with what it was shown, how it was broken, or what is missing */
};

/* The names of the claims that turncoat itself makes, ended by NULL. */
extern const char *const tc_claim_names[];

/* Copies the next name of a list with commas, which may be NULL, and advances the list. False at its end. */
bool tc_claim_take_name(const char **list, char name[static TC_NAME_MAX]);

struct tc_verdict_summary {
    const struct tc_claim *claims; /* worst first; owned by the judge, valid until its next summary */
    size_t claim_count;
    const struct tc_excuses *excuses; /* owned by the judge; NULL: the run had none */
    enum tc_status status;            /* of the run: HOLDS, VIOLATED, EXPECTED, THRESHOLD, INCONCLUSIVE */
    int exit_code; /* 0 if the outcome equals `expect`, else 1 (breach), 2 (threshold missed) or 3 (inconclusive) */
    bool as_expected;
    const struct tc_finding *first; /* the finding that decides the verdict, or NULL */
    char blame[96];                 /* of `first`: "1 traitor of 1 allowed"; "" without one */
    char sentence[1024];            /* the verdict in one sentence */
    char headline[1024];            /* the same without the status, the bound and the text of `first` */
    char bound[128];                /* the bound on faulty replicas that an expected breach exceeded; else "" */
    char
        doubt[256]; /* why the run would be inconclusive without the breach or the missed threshold; "": it would not */
};

/* NULL if out of memory. */
struct tc_judge *tc_judge_new(const struct tc_judge_config *config);
void tc_judge_free(struct tc_judge *judge);

/* Dispatches one observation to every oracle that subscribed to its kind. TC_OBS_FAULTS updates env->faults first. */
void tc_judge_observe(struct tc_judge *judge, const struct tc_observation *observation);

/* Passes a measurement of the simulation to the oracles that read such. */
void tc_judge_meter(struct tc_judge *judge, const struct tc_meter *meter);

/* Sets the number of faults that took effect. It may exceed that of the last TC_OBS_FAULTS, which is sent only when the
 * *set* of faulty nodes changes. Never lowers the number. Call before tc_judge_summary. */
void tc_judge_effective(struct tc_judge *judge, uint64_t effective);

/* Records that no replica tells its executions in a form that can be read. */
void tc_judge_executions_unread(struct tc_judge *judge);

/* Records that some links were hidden during the whole run, where that is found out only at its end. Oracles that need
 * all links are then not judged, and their findings are withdrawn. Call before tc_judge_finish; `why` is copied. */
void tc_judge_links_hidden(struct tc_judge *judge, const char *why);

/* Records that messages up to this sequence number may have passed on links that were not yet taken over. No step about
 * one of them counts as unjustified. */
void tc_judge_links_direct(struct tc_judge *judge, uint64_t sequence);

/* Names replicas that stand in for validators out of sight. Their processes are correct, even if turncoat signs in
 * their names. Their decisions are compared with the signed votes, and the evidence in their blocks counts. Only for
 * protocols in which a quorum of the last votes decides. */
void tc_judge_set_witnesses(struct tc_judge *judge, const struct tc_nodeset *witnesses);

/* Names replicas that only hand out addresses. They need not keep any link, and so owe no decision. */
void tc_judge_set_seeds(struct tc_judge *judge, const struct tc_nodeset *seeds);

/* Records how many processes ran before the run, and are watched for their exit. */
void tc_judge_set_watched(struct tc_judge *judge, uint32_t count);

/* A replica stopped reporting its executions: from here on decisions are also derived from messages. */
void tc_judge_executions_partial(struct tc_judge *judge);

/* Records whether a replica's own answers show that it has decided nothing in this run. Its decisions are then missing,
 * and not just unreported. */
void tc_judge_set_idle(struct tc_judge *judge, uint16_t node, bool is_idle);

/* Records whether the replica's running process has said that it gives up joining. It then gets no more time to. */
void tc_judge_set_resigned(struct tc_judge *judge, uint16_t node, bool has_resigned);

/* Makes a verdict without a breach inconclusive, because turncoat could not carry out the run as planned. The first
 * call's `why` is copied. */
void tc_judge_unsure(struct tc_judge *judge, const char *why);

/* Opens the claim "run", "traffic", "description", "thresholds" or "restoration", which no oracle judges. The first
 * `why` of each name is copied; NULL or "" opens nothing. */
void tc_judge_leave_open(struct tc_judge *judge, const char *name, const char *why);

/* The set-up kept replicas from reaching each other: findings about liveness accuse no replica, and make the run
 * inconclusive for this reason. The first reason stays. */
void tc_judge_excuse(struct tc_judge *judge, const char *why);

/* The world may have treated the replicas otherwise than Linux does. A halt or a crash then accuses no replica: it
 * opens the claim `run` with the cause "not-faithful". A run without one keeps its verdict. The first reason stays. */
void tc_judge_distrust(struct tc_judge *judge, const char *why);

/* Records that facts which safety depends on exist, but could not be read: votes, or a replica's decisions. `why` says
 * what is missing and what to add; that of the first call is copied. */
void tc_judge_unread(struct tc_judge *judge, const char *why);
/* The same where the key of a link is wrong or missing. */
void tc_judge_lacks_key(struct tc_judge *judge, const char *why);

/* The account of the traffic that was not understood (oracles/facts/unread.h), owned by the judge; NULL in the
 * simulation. */
struct tc_unread_account *tc_judge_unread_account(const struct tc_judge *judge);

/* The decision rate says nothing about the replicas: the oracle `performance` is not judged, for this reason. `why` is
 * borrowed until tc_judge_finish. */
void tc_judge_ignore_speed(struct tc_judge *judge, const char *why);

/* Tells the oracles the time. A halted cluster may give no observation at which they would notice a missed bound. */
void tc_judge_tick(struct tc_judge *judge, uint64_t now_ns);

/* Whether more time in this phase (`during` or `after`), which has been lengthened by `added_ns`, can settle a claim.
 * An attack is not kept up for more than one bound of liveness for its premise. Call tc_judge_effective first. */
bool tc_judge_needs_time(const struct tc_judge *judge, enum tc_run_phase phase, uint64_t now_ns, uint64_t added_ns);

/* Whether the run's first violation is a missed bound that turncoat derived, and more time will show whether the
 * cluster is halted or recovers late. */
bool tc_judge_is_confirming(const struct tc_judge *judge, uint64_t now_ns);

/* The bound of liveness that is in force, in nanoseconds. */
uint64_t tc_judge_bound_ns(const struct tc_judge *judge);

/* True while a transaction is overdue, so that the nodes should be asked for their mempools. */
bool tc_judge_needs_mempools(const struct tc_judge *judge);

/* Finishes all oracles; call once. The results are valid until free. */
void tc_judge_finish(struct tc_judge *judge, uint64_t now_ns);

/* Describes which messages were not read, so that the verdict covers the rest alone: hidden links, or links spliced at
 * some moment. NULL: all were read. Call after tc_judge_finish. */
const char *tc_judge_partial(const struct tc_judge *judge, char text[static 240]);

/* Whether a connection could not be read, although turncoat had every link before it. */
bool tc_judge_has_spliced(const struct tc_judge *judge);

/* Returns `text`, with a sentence on the waivers that name nothing in this run, as misspelt ones do; "" if there are
 * none. Call after tc_judge_finish. */
const char *tc_judge_unknown_waivers(const struct tc_judge *judge, char text[static 240]);

/* The number of oracles that are not left out, and the outcome of each in the order of the table; NULL past the end.
 * Borrowed until free. */
size_t tc_judge_count(const struct tc_judge *judge);
const struct tc_judgement *tc_judge_get(const struct tc_judge *judge, size_t index);

/* A clause that names the unconfirmed entry on which this finding of the index-th oracle rests; NULL: none. It is valid
 * as long as the protocol. */
const char *tc_judge_get_mark(const struct tc_judge *judge, size_t index, const struct tc_finding *finding);

/* The verdict over all oracles. thresholds_missed comes from metrics. */
void tc_judge_summary(struct tc_judge *judge, uint32_t thresholds_missed, struct tc_verdict_summary *out);

/* The number of findings so far that make the run violated (for the progress line and for stopping early). */
uint64_t tc_judge_violations(const struct tc_judge *judge);

/* Whether one of them is no rule that was broken without any attack. Then a run does not wait for its claims, and an
 * attack on a described protocol does not begin. */
bool tc_judge_must_stop(const struct tc_judge *judge);

const char *tc_sequel_name(enum tc_sequel sequel); /* "halted", "recovered-late" or "unknown"; static */
const char *tc_status_name(enum tc_status status); /* "holds", "caught", "not judged", … static */

#endif
