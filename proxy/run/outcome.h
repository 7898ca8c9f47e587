/* The verdict of a run as flat data, for a caller that makes many runs and reads no files. */
#ifndef TC_RUN_OUTCOME_H
#define TC_RUN_OUTCOME_H

#include "oracles/facts/oracle.h"
#include "oracles/metrics/coverage.h"
#include "proxy/run/session/decisions.h"

#define TC_OUTCOME_FINDINGS_MAX 8
#define TC_OUTCOME_SCHEDULE_MAX 131072 /* bytes */

struct tc_outcome_finding {
    char oracle[TC_NAME_MAX];
    char cause[TC_CAUSE_MAX]; /* tc_finding_key; "": the oracle names none */
    char rule[TC_CAUSE_MAX];  /* the cause, or else the circumstances: "in-view-change-replica-down" */
    char text[512], because[768];
    bool has_rule;      /* the cause is a rule of the protocol */
    bool is_unprovoked; /* as in struct tc_finding */
};

/* What the replicas sent between two decisions. */
struct tc_outcome_wait {
    bool has_view_change;
    uint32_t new_views; /* that had a proposal after that */
    uint64_t view;      /* the last of them */
};

/* The sums of a run at the moment when its attack began again. */
struct tc_outcome_mark {
    uint64_t effective, choices, decided, real_ns;
    size_t schedule_len;
    uint32_t state_count; /* of coverage.reach */
    bool has_traitor;
};

struct tc_run_outcome {
    bool is_finished;    /* the run came to its end, and the rest is filled in */
    bool is_unconfirmed; /* the doubt is a finding that rests on a mark of the protocol file */
    enum tc_status status;
    char doubt[512]; /* why the run says nothing: an error, or safety was not judged; "": it has a verdict */
    /* The violations that may be different bugs, earliest first. Left out: those that follow from a fork or a crash,
     * and those that say the same in other words. */
    uint32_t finding_count;
    struct tc_outcome_finding findings[TC_OUTCOME_FINDINGS_MAX];
    uint32_t findings_lost;     /* further ones, for which there was no room */
    uint64_t violated;          /* bit set of the violated oracles, by tc_oracle_at */
    struct tc_nodeset traitors; /* those that the attack named, and the Byzantine set */
    uint64_t effective, choices, decided;
    uint64_t interval_ns;  /* mean time between two decisions; 0: there were fewer */
    uint64_t pace_ns;      /* the longest such time but the first; 0: there were fewer than three decisions */
    bool is_slow_to_start; /* an attack on the first slot could take its start for a halt */
    double slowdown;       /* decisions a second before the attack, divided by those during it; 0: not known */
    uint64_t duration_ns;  /* on the world's clock */
    bool awaited_next;     /* the last phase went on only so that the attack could begin again */
    /* The table "schedule" that the attack handed over, as JSON without a NUL, and one more for each time that it began
     * again. The length is 0 if there was none. If it is greater than the array, nothing of the last table is kept. */
    size_t schedule_len;
    char schedule[TC_OUTCOME_SCHEDULE_MAX];
    struct tc_coverage coverage;
    uint32_t mark_count; /* the findings are those of the attack after the last mark, or show only at the end */
    struct tc_outcome_mark marks[TC_EARLIER_ATTACKS_MAX];

    /* while the run goes on */
    bool _is_begun;
    struct tc_outcome_wait _wait, _longest; /* since the last decision; the longest wait for one */
    uint64_t _sequence, _first_ns, _decided_ns, _longest_ns;
    uint64_t _phase_decisions[TC_RUN_PHASE_COUNT], _phase_ns[TC_RUN_PHASE_COUNT]; /* at the beginning of each */
    uint64_t _restarted_ns[TC_REPLICAS_MAX];                                      /* first restart; 0: none */
};

/* Fills in `out` without circumstances. */
void tc_outcome_copy_finding(const struct tc_finding *finding, struct tc_outcome_finding *out);

#endif
