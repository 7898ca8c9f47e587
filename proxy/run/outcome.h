/* The verdict of a run as flat data, for a caller that makes many runs and reads no files. */
#ifndef TC_RUN_OUTCOME_H
#define TC_RUN_OUTCOME_H

#include "oracles/facts/oracle.h"
#include "oracles/judge/judge.h"
#include "oracles/metrics/coverage.h"
#include "proxy/run/session/decisions.h"

#define TC_OUTCOME_FINDINGS_MAX 16
#define TC_OUTCOME_SCHEDULE_MAX 131072 /* bytes */

struct tc_outcome_finding {
    char id[TC_IDENTITY_MAX];
    char follows[TC_IDENTITY_MAX]; /* as in struct tc_causes; may be "" */
    char oracle[TC_NAME_MAX];
    char rule[TC_CAUSE_MAX]; /* the short name that a hunt gives it beside its oracle; may be "" */
    char text[512], because[768], last_words[256];
    enum tc_property property;
    uint8_t mix;        /* the kinds of fault before it */
    bool has_rule;      /* `rule` is a rule of the protocol */
    bool is_unprovoked; /* as in struct tc_finding */
};

/* The sums of a run at the moment when its attack began again. */
struct tc_outcome_mark {
    uint64_t effective, decided, real_ns;
    size_t schedule_len;
    uint32_t state_count; /* of coverage.reach */
};

struct tc_run_outcome {
    bool is_finished;    /* the run came to its end, and the rest is filled in */
    bool is_unconfirmed; /* the doubt is a finding that rests on a mark of the protocol file */
    bool has_missed;     /* the premise of its attack is open */
    enum tc_status status;
    char doubt[512]; /* why the run has no verdict: an error, or an open claim; "": it has a verdict */
    /* As tc_judge_list_causes and tc_judge_list_waived give them. A run that passes may have waived ones. */
    uint32_t finding_count, waived_count;
    struct tc_outcome_finding findings[TC_OUTCOME_FINDINGS_MAX], waived[TC_OUTCOME_FINDINGS_MAX];
    uint32_t findings_lost;     /* further ones, for which there was no room */
    uint64_t violated;          /* bit set of the violated oracles, by tc_oracle_at */
    struct tc_nodeset traitors; /* those that the attack named, and the Byzantine set */
    uint64_t effective, decided;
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
    uint64_t _sequence, _first_ns, _decided_ns;
    uint64_t _phase_decisions[TC_RUN_PHASE_COUNT], _phase_ns[TC_RUN_PHASE_COUNT]; /* at the beginning of each */
};

/* The open claim that leaves a run of a hunt without a verdict; NULL: none. Borrowed. A drawn attack may find no
 * opening, so an open premise only sets *has_missed. */
const struct tc_claim *tc_outcome_find_doubt(const struct tc_verdict_summary *summary, bool *has_missed);
/* The finding must come from the judge. */
void tc_outcome_copy_finding(const struct tc_finding *finding, struct tc_outcome_finding *out);
struct tc_causes;
/* The same for one of a run's causes, which may follow another finding. */
void tc_outcome_copy_cause(const struct tc_causes *causes, uint32_t at, struct tc_outcome_finding *out);

#endif
