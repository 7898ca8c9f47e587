/* The source of `turncoat probe`. It has two nested ones, which work side by side: the questions (questions.c) and the
 * map of reactions (map.h). All three have one spec, with these members beside those of cli/runner.h:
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
 * The outcome of each batch, and the result of each source, may have these members:
 *
 *   runs          how many were made
 *   ended, error, run   the exit code of what ends the probe early, its text, and the directory of that run
 *   unfit         why the probe does not fit the cluster, if a run was refused for that reason
 *   unrestored    what a run has left changed in a running cluster
 *   missing       why some tests were not made */
#ifndef TC_PROBE_H
#define TC_PROBE_H

#include "lua/host/config/scenario.h"
#include "proxy/runner/work/source.h"
#include "reports/result/questions.h"

#define TC_PROBE_FILES_MAX 256
#define TC_PROBE_LANE_MAX  18 /* questions in a run */

extern const struct tc_test_source tc_probe_source, tc_questions_source;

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

/* ---- answers.c: what a run of questions found ---- */

/* Reads the directory of the run, and returns an object that the caller releases:
 *
 *   answers      in the order in which the questions were asked. All but the last are "refused" or "skipped". Three
 *                members are not for the result: `alone`, `hopeless` (the next questions would fail alike), and
 *                `doubted` (an experiment has come to its doubtful message)
 *   violations   those that no accepted or stuck question has, each id once. They have the members of a result's
 *                findings, and `begun`, the number of questions until then. Those that --waive sets aside are `waived`
 *   notes        what casts doubt on the run
 *
 * A correct replica's crash makes the question of that time stuck, or open if its experiment had sent nothing doubtful
 * yet. Halts during a question are no findings, since probes withhold messages. A question that an error ended is an
 * error. */
json_t *tc_probe_read_answers(const char *dir, const struct tc_job_run *run);
/* Why the run ended, or "". Borrowed. */
const char *tc_probe_get_error(const struct tc_job_run *run);
/* Makes the answer an open one, with this reason and detail. */
void tc_probe_leave_open(json_t *answer, enum tc_reason reason, const char *detail);
/* Gives a question or a finding of the probe the members of a run's finding. */
void tc_probe_set_violation(json_t *to, const json_t *finding);
/* Moves an oracle's finding out of an answer. Released by the caller; empty if the answer had none. */
json_t *tc_probe_take_violation(json_t *answer);
/* Whether the list of questions or findings has a violation that says as much as this one: with the same id, and
 * unprovoked if this one is. */
bool tc_probe_has_violation(const json_t *list, const json_t *finding);
/* Copies the first line of a script's error, without the frame's own place if that of a probe follows it. */
void tc_probe_shorten_error(const char *error, char text[static TC_ERROR_TEXT_MAX]);

/* ---- question_run.c ---- */

/* Asks the questions with the indices `tests` in one run. Its outcome is that of tc_probe_read_answers, where answers
 * and violations are complete members of the result, and with `kept`, the run's directory unless that was deleted. */
tc_work_fn tc_probe_ask;
/* The parts of its attacks are such indices, and its runs are such outcomes. */
extern const struct tc_attack_kind tc_question_kind;

/* ---- runs.c: what questions and the map share. The `name` of a run is its directory below that of the probe ---- */

enum tc_probe_run { TC_PROBE_RUN_QUESTIONS, TC_PROBE_RUN_MAP, TC_PROBE_RUN_WALK };

/* The words of a run with this attack. Released by the caller. */
json_t *tc_probe_make_words(const json_t *spec, enum tc_probe_run kind, const char *attack);
/* Makes the run, and counts it in the outcome. Takes over the words. The caller releases the run's result. */
struct tc_job_run tc_probe_run(const struct tc_job *job, json_t *words, const char *name, json_t *outcome);
/* Makes the outcome end the probe, because this run gave no answer. It does nothing if the job was stopped. */
void tc_probe_fail_run(const struct tc_job *job, const struct tc_job_run *run, const char *name, json_t *outcome);
/* Makes the pages of a run that has a finding, and deletes another one. With `keeps_runs`, all get pages. */
void tc_probe_end_run(const struct tc_job *job, const char *name, bool has_finding);

/* Sets `ended` and `error`, unless an earlier cause has done so. */
void tc_probe_end_early(json_t *outcome, int exit_code, const char *why);
/* Adds the common members of a batch's outcome to the source's result, and stops the source if they end the probe. */
void tc_probe_take_end(struct tc_campaign *campaign, const struct tc_batch_end *end, json_t *result);
/* Makes `run` and `attack` of a question, cell or finding from the directory `dir` relative to that of the source, and
 * completes its `repeat`. */
void tc_probe_locate(const struct tc_campaign *campaign, const char *dir, json_t *item);
/* Prints the headline of such an item, unless it is waived or known, or its id is a key of `shown`. */
void tc_probe_show_found(struct tc_campaign *campaign, const json_t *item, json_t *shown);
/* Appends a text to the list unless it is there already. */
void tc_probe_note(json_t *notes, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
