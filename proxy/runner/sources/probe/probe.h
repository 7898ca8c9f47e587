/* The source of `turncoat probe`. Its questions (questions.c) and its map of reactions (map.h) work side by side, and
 * its result is the sum of their outcomes. Its spec has these members beside those of cli/runner.h:
 *
 *   result        the members of the result that are known before the first run
 *   questions     as tc_probe_plan lists them
 *   map           optional: see map.h
 *   words         "run", the scenario, and the options of every run
 *   own_words     --seed, --program and --waive, in place of which the map has its own
 *   repeat_with   the options of a line that repeats a test, quoted for a shell
 *   waived, required   names, as for tc_probe_is_named. A required question stays open if it is skipped
 *   need          an enum tc_batch_need
 *   can_renew     turncoat starts the cluster, so each run has a fresh one
 *   can_repeat    the seed repeats a run, so a finding gets a run without its doubtful message
 *   restarts_unseen   a restarted replica is connected past turncoat until it has a new relay
 *   keeps_runs    also those without a finding
 *
 * The tests of each batch have a `key`, which names it, and sorts its outcome. An outcome may have these members:
 *
 *   runs, run     how many were made, and the directory of one that was kept
 *   ended, error  the exit code of what ends the probe early, and its text. A question's error has only the text
 *   unfit         why the probe does not fit the cluster, if a run was refused for that reason
 *   unrestored    what a run has left changed in a running cluster
 *   missing       why some tests were not made
 *   answers, violations, notes   as of tc_probe_read_answers
 *   cells, found, harm, accepted, tried   of the map */
#ifndef TC_PROBE_H
#define TC_PROBE_H

#include "lua/host/config/scenario.h"
#include "proxy/base/words.h"
#include "proxy/runner/triage/triage.h"
#include "reports/result/probe.h"

#define TC_PROBE_FILES_MAX 256
#define TC_PROBE_LANE_MAX  18 /* questions in a run */

/* Lists of answers: those after which a cluster takes a further question, and those that are findings. */
#define TC_ANSWERS_FIT    "refused,skipped"
#define TC_ANSWERS_FAILED "accepted,stuck"

static inline bool tc_answer_is(const json_t *item, const char *answers)
{
    return tc_list_has(answers, tc_json_string(item, "answer"));
}

/* The state of the source. */
struct tc_probing {
    json_t *outcomes;          /* by their keys; NULL: it has not begun */
    json_t *shown;             /* has the ids of the findings that were printed as its keys */
    json_t *questions, *lanes; /* of questions.c */
    json_t *groups;            /* of map.c, like the rest */
    uint32_t round, map_batches;
    bool has_map_failed;
    bool map_waits; /* for questions without a new finding */
};

extern const struct tc_test_source tc_probe_source;

/* ---- probe.c ---- */

/* Adds the batch, which needs no name. With a `kind` it is a triage, and its tests lack the probe's spec. */
void tc_probe_add(struct tc_campaign *campaign, const struct tc_attack_kind *kind, struct tc_test_batch batch);
/* Keeps the outcome for the result, and makes its paths valid in the source's directory. Returns it, borrowed; it is
 * made if the batch has none. The outcome of a triage is the run of its first candidate. */
json_t *tc_probe_take(struct tc_campaign *campaign, const struct tc_batch_end *end);
/* The outcomes so far, in the order of their keys. Released by the caller. */
json_t *tc_probe_list_outcomes(const struct tc_campaign *campaign);
/* Prints the headline of an item that fails the probe, unless it is known or was printed. Returns whether it did. */
bool tc_probe_show(struct tc_campaign *campaign, const json_t *item);

/* ---- plan.c: for the command ---- */

/* All is borrowed. */
struct tc_probe_choice {
    const char *lua_dir;
    const struct tc_scenario *scenario;
    const json_t *probes; /* names in the library, or paths; empty: the whole library */
    const char *wanted;   /* only these questions, as for tc_probe_is_named; "": all */
    const char *waived;   /* likewise */
    bool has_map;         /* the map of reactions is asked, too, so the protocol needs no rules */
};

/* Appends the chosen questions, and notes about probes that do not fit. Each question has the members of struct
 * tc_question, where `unless` is an index of this list or missing; and `probe`, `path` for --attack, and `operand` for
 * a command line. TC_EUSAGE: a file is no probe or has a mistake, a name is unknown, a waiver misspells a question, or
 * there are no questions because the protocol has no rules; errors of tc_script_load. */
int tc_probe_plan(const struct tc_probe_choice *choice, json_t *questions, json_t *notes, struct tc_error *err);
/* Whether the list, which has commas between its words, has the question as NAME or PROBE/NAME. */
bool tc_probe_is_named(const json_t *question, const char *list);
/* TC_EUSAGE if the value of this option, such a list, has a name that none of the questions has. */
int tc_probe_check_names(const json_t *questions, const char *option, const char *list, struct tc_error *err);

/* ---- questions.c and question_run.c ---- */

void tc_questions_begin(struct tc_campaign *campaign);
/* The `questions` of the result. Released by the caller. */
json_t *tc_questions_conclude(struct tc_campaign *campaign);
/* Asks the questions with the indices `parts` in one run. Its answers and violations have the keys of the result. */
tc_work_fn tc_probe_ask;
/* Its attacks are such tests, and its runs are such outcomes. */
extern const struct tc_attack_kind tc_question_kind;

/* ---- answers.c: what a run of questions found ---- */

/* Reads the directory of the run, and returns an object that the caller releases:
 *
 *   answers      in the order in which the questions were asked. All but the last are fit. Three members are not for
 *                the result: `alone`, `hopeless` (the next questions would fail alike), and `doubted` (an experiment
 *                has come to its doubtful message)
 *   violations   each id once. They have the members of a result's findings, and `begun`, the number of questions until
 *                then. Those that --waive sets aside are `waived`. One that the last answer has, too, has the `role`
 *                "explanation", and is no finding of its own
 *   notes        what casts doubt on the run
 *
 * A correct replica's crash makes the question of that time stuck, or open if its experiment had sent nothing doubtful
 * yet. Halts during a question are no findings, since probes withhold messages. A question that an error ended is an
 * error. */
json_t *tc_probe_read_answers(const char *dir, const struct tc_job_run *run);
/* Makes the answer an open one, with this reason and detail. */
void tc_probe_leave_open(json_t *answer, const char *reason, const char *detail);
/* A run's finding as a violation of the probe. Released by the caller. */
json_t *tc_probe_make_violation(const json_t *finding);
/* Whether the list has a violation that says as much as this one: with the same id, and unprovoked if this one is. */
bool tc_probe_has_violation(const json_t *list, const json_t *violation);
/* Copies the first line of a script's error, without the frame's own place if that of a probe follows it. */
void tc_probe_shorten_error(const char *error, char text[static TC_ERROR_TEXT_MAX]);

/* ---- runs.c: in a worker. The `name` of a run is its directory below that of the probe ---- */

enum tc_probe_run { TC_PROBE_RUN_QUESTIONS, TC_PROBE_RUN_MAP, TC_PROBE_RUN_WALK };

/* The words of a run with this attack. Released by the caller. */
json_t *tc_probe_make_words(const json_t *spec, enum tc_probe_run kind, const char *attack);
/* Makes the run, and counts it in the outcome. Takes over the words. The caller releases the run's result. */
struct tc_job_run tc_probe_run(const struct tc_job *job, json_t *words, const char *name, json_t *outcome);
/* The observations of a run that have a table, or say that a process has ended. Released by the caller. */
json_t *tc_probe_read_notes(const char *dir);
/* Why the run ended. Borrowed. */
const char *tc_probe_get_error(const struct tc_job_run *run, const char *otherwise);
/* Makes the outcome end the probe, because this run gave no answer. It does nothing if the job was stopped. */
void tc_probe_fail_run(const struct tc_job *job, const struct tc_job_run *run, const char *name, json_t *outcome);
/* Makes the pages of a run that has a finding, and deletes another one. With `keeps_runs`, all get pages. */
void tc_probe_end_run(const struct tc_job *job, const char *name, bool has_finding);
/* Makes an outcome the run of a triage, or releases it and returns NULL after an error or a stop. */
json_t *tc_probe_end_attempt(const struct tc_attempt *attempt, json_t *outcome, bool has_shown, struct tc_error *err);
/* Sets `ended` and `error`, unless an earlier cause has done so. */
void tc_probe_end_early(json_t *outcome, int exit_code, const char *why);

static inline json_t *tc_probe_get_last(const json_t *object, const char *list)
{
    return json_array_get(json_object_get(object, list), json_array_size(json_object_get(object, list)) - 1);
}

#endif
