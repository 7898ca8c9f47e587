/* The result of `turncoat gate`: its cases, their runs, and one verdict. Terminal, result.json and junit.xml are made
 * from it, and so is whatever else shows a gate. */
#ifndef TC_GATE_RESULT_H
#define TC_GATE_RESULT_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"
#include "reports/findings/found.h"
#include "reports/page/summary.h"
#include "reports/replica_names.h"
#include "reports/result/result.h"

#include <jansson.h>

#define TC_GATE_NOTES_MAX   64
#define TC_GATE_CANNOT_TELL 125 /* the exit code with which `git bisect run` skips a commit */

/* By weight: the gate's verdict is the heaviest of its cases', and a case's the heaviest of its runs'. */
enum tc_gate_verdict {
    TC_GATE_PASSED = 0,
    TC_GATE_UNTESTED,     /* the suite names it as untested, or it does not apply: fails nothing */
    TC_GATE_KNOWN,        /* all that was found is known: counts as passed */
    TC_GATE_QUARANTINED,  /* all that was missed is in quarantine: fails nothing */
    TC_GATE_SKIPPED,      /* its world cannot run on this machine */
    TC_GATE_INCONCLUSIVE, /* also after repetitions, if it missed its premise */
    TC_GATE_NOT_RUN,      /* the time was over, or the gate was interrupted */
    TC_GATE_THRESHOLD,
    TC_GATE_ERROR, /* the run ended by an error, or could not begin */
    TC_GATE_VIOLATED,
    TC_GATE_VERDICTS
};

/* One run. Texts are malloc'ed, and NULL if there is none. */
struct tc_gate_run {
    uint32_t at; /* its case's index */
    uint64_t seed;
    enum tc_gate_verdict verdict;
    int exit_code;             /* of `turncoat run`; -1: it did not run */
    bool can_repeat;           /* its attack's situation did not arise, and nothing else is wrong with it */
    bool is_repeated;          /* such a run that was replaced by a later one of its case: does not count */
    bool is_other;             /* of the build with which this one is compared: its findings do not count */
    uint32_t attempt;          /* 0, or the number of this repetition */
    double seconds;            /* of real time */
    char *dir;                 /* run directory, from the current directory */
    char *finding;             /* what failed the run: an oracle, or the metric of a threshold */
    char *id;                  /* of the gravest finding that gave it its verdict; NULL: no listed finding did */
    char *ended_by;            /* the name of the finding that may have ended it early; NULL: none did */
    bool lacks_own_check;      /* it had not come to the checks of its attack or to its thresholds by then */
    char *text;                /* the same in a sentence; of a run without a verdict the error */
    char *because;             /* the rule that was broken */
    char *nearest;             /* the closest miss of `step` */
    char *evidence;            /* file of the run directory */
    char *first_bad;           /* the fault that began the violation */
    char *repeat;              /* command line */
    char *map;                 /* the map of reactions that it differs from */
    uint32_t map_line;         /* of the first difference, from 1; 0: not known */
    enum tc_harm harm;         /* of `id` */
    json_t *args;              /* further values of --arg, if it continues an earlier run; else NULL */
    json_t *rest;              /* those with which a further run would continue this one; NULL: nothing is left */
    json_t *variants;          /* a list of such arguments, which may show its finding in another form; or NULL */
    json_t *skipped;           /* as in its result.json; NULL: its attack skips nothing */
    json_t *experiments;       /* as in its result.json; NULL: its attack makes none */
    json_t *names;             /* of its replicas, see reports/replica_names.h; NULL: they have none */
    json_t *step;              /* of tc_steps_locate; NULL: no step decided its verdict */
    json_t *claims;            /* as in its result.json; NULL: it has none */
    json_t *remarks;           /* see tc_gate_remark; NULL: none */
    uint32_t judged, oracles;  /* how many oracles were judged, and how many there are; 0: it has no result */
    char *unjudged;            /* the names of the others */
    struct tc_summary summary; /* owned; may be empty */
};

struct tc_gate_case {
    const char *name; /* without a seed. Borrowed, like the others */
    const char *scenario, *world;
    char protocol[TC_NAME_MAX]; /* that of its runs, once there is one: a cluster file may have another */
    const char *file;           /* of its scenario; NULL: not known */
    char whose[640];            /* which replicas run; "": the case has none */
    char need[288];             /* why it is not tested; "": it is */
    bool may_need_sign;         /* its attack changes messages, and the protocol file has no `sign` */
    bool is_provided;           /* turncoat sets up its replicas: reference replicas, a model or stock nodes */
    bool is_finding;            /* it stands for the file of a known finding, and not for an entry of the suite */
    bool is_exclusive;          /* no other run may take place beside one of its own */
    enum tc_gate_verdict verdict;
    json_t *remarks;   /* see tc_gate_remark; NULL: none */
    json_t *omissions; /* the reasons for the parts that could not be tested, by their names; NULL: none */
};

struct tc_gate_result {
    char name[TC_NAME_MAX]; /* the suite's */
    char dir[640];          /* the gate's directory */
    char started[32];       /* UTC */
    char date[32];          /* at which the runs with modelled machines begin; "": there are none */
    const char *command;    /* as typed. Borrowed */
    struct tc_gate_case *cases;
    struct tc_gate_run *runs; /* in the order in which they were planned; repetitions at the end */
    uint32_t *order;          /* of the cases, the worst first: see tc_gate_nth */
    uint32_t case_count, run_count, run_room;
    double seconds;
    bool interrupted;
    bool is_single;   /* it only asks whether one finding is there, and exits as `git bisect run` expects */
    uint64_t seed;    /* the first */
    char missing[96]; /* why some runs did not take place; "": all did */
    char notes[TC_GATE_NOTES_MAX][640]; /* of the suite, the quarantine file and comparisons */
    uint32_t note_count;
    struct tc_found_list findings;         /* of all runs, sorted */
    uint32_t questions, questions_skipped; /* of all probes */
    struct tc_buf accept; /* the command line that writes what is new into the user's files; may be empty */
    json_t *omissions;    /* those of all cases, as result.json lists them; owned; may be NULL */
    json_t *untested;     /* as in reports/result/result.h; owned */
};

void tc_gate_result_free(struct tc_gate_result *result);

/* Appends an empty run, and may move the others. NULL if out of memory. */
struct tc_gate_run *tc_gate_add_run(struct tc_gate_result *result);
/* Replaces a text of a run by a copy; "" counts as none. */
void tc_gate_set_text(char **to, const char *text);
void tc_gate_note(struct tc_gate_result *result, const char *format, ...) __attribute__((format(printf, 2, 3)));

#define tc_gate_remark     tc_remark_add
#define TC_GATE_BROKEN     TC_REMARK_BROKEN
#define TC_GATE_OPEN       TC_REMARK_OPEN
#define TC_GATE_WAIVED     TC_REMARK_WAIVED
#define TC_GATE_SET_ASIDE  TC_REMARK_SET_ASIDE
#define TC_GATE_REPEATED   TC_REMARK_REPEATED
#define TC_GATE_UNCOMPARED TC_REMARK_UNCOMPARED
#define TC_GATE_UNSTEADY   TC_REMARK_UNSTEADY
#define TC_GATE_GAP        TC_REMARK_GAP
#define TC_GATE_RECORDED   TC_REMARK_RECORDED
#define TC_GATE_MAP        TC_REMARK_MAP
#define TC_GATE_WARNING    TC_REMARK_WARNING
#define TC_GATE_NOTE       TC_REMARK_NOTE
#define TC_GATE_REPLICAS   TC_REMARK_REPLICAS
#define TC_GATE_JUDGED     TC_REMARK_JUDGED

/* The part of tc_gate_judge that gives each case the remarks of its runs. */
void tc_gate_collect_remarks(struct tc_gate_result *result);

/* Gives each case the heaviest verdict of its runs, and their remarks. Call it when the runs have ended, before a
 * report is made. */
void tc_gate_judge(struct tc_gate_result *result);
/* The index of the nth case in reports: the worst verdict and the gravest harm first, equal ones in the suite's order.
 */
uint32_t tc_gate_nth(const struct tc_gate_result *result, uint32_t nth);
/* How many cases have this verdict. */
uint32_t tc_gate_count(const struct tc_gate_result *result, enum tc_gate_verdict verdict);
/* The verdict of all cases. A gate without a case that passed has proved nothing: it is inconclusive. */
enum tc_gate_verdict tc_gate_total(const struct tc_gate_result *result);
/* By the rule of proxy/runner/verdict.h, with each case as a part. */
int tc_gate_exit_code(const struct tc_gate_result *result);
/* "violated", "not run", … Static. */
const char *tc_gate_verdict_name(enum tc_gate_verdict verdict);
/* Whether the verdict fails the gate. */
bool tc_gate_fails(enum tc_gate_verdict verdict);
/* Whether the run failed because a replica's reaction has changed. */
bool tc_gate_is_change(const struct tc_gate_run *run);
/* The run that gave the case its verdict; NULL if it has none. */
const struct tc_gate_run *tc_gate_decisive(const struct tc_gate_result *result, uint32_t at);

/* The gate as it stands in result.json; released by the caller. NULL if out of memory. */
json_t *tc_gate_json(const struct tc_gate_result *result);

#endif
