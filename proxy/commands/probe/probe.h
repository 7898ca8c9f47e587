/* `turncoat probe`: asks the questions of probes in runs, each a process `turncoat run … --attack PROBE`.
 *
 * Neighbouring questions form a *lane*, which is worked off by one run after the other: a run ends where its cluster is
 * no longer fit for the next question. A new finding is followed by its *control run*: the same run without the
 * doubtful message. Lanes take place side by side, but do not depend on the number of jobs.
 *
 * Only one run takes place at a time if the cluster runs already, has a data_dir or network = "host", or is live
 * with fixed addresses outside a laboratory. */
#ifndef TC_PROBE_H
#define TC_PROBE_H

#include "lua/host/api/probe.h"
#include "lua/host/config/scenario.h"
#include "proxy/commands/gate/gate.h"
#include "reports/probe/found_probe.h"
#include "reports/probe/probe.h"

#define TC_PROBE_FILES_MAX 256
#define TC_PROBE_LANE_MAX  18 /* questions */
#define TC_PROBE_WORDS_MAX 48 /* of tc_probe_request.run_words */
#define TC_PROBE_NONE      UINT32_MAX

struct tc_probe_file {
    char name[TC_NAME_MAX];    /* as it declares it */
    char path[TC_PATH_MAX];    /* for --attack */
    char operand[TC_PATH_MAX]; /* for the line that repeats a question: its name in the library, or its path */
};

/* A question that is to be asked. */
struct tc_probe_item {
    struct tc_question question;
    uint32_t file;   /* index of its probe */
    uint32_t unless; /* index of the item that question.unless names; TC_PROBE_NONE: none, or it is not asked */
    json_t *answer;  /* members for the result; NULL: there is no answer yet */
    json_t *first;   /* a failure after other questions, until it is asked alone; NULL: none */
};

/* Initialise with {0}. */
struct tc_probe_plan {
    struct tc_probe_file files[TC_PROBE_FILES_MAX];
    struct tc_probe_item *items; /* in the order of the probes and of their lists */
    uint32_t file_count, item_count;
    json_t *notes; /* texts for the result; NULL: none */
    bool has_map;  /* set before tc_probe_plan: the map of reactions is asked, too, so the protocol needs no rules */
    /* Set before tc_probe_plan, or NULL: the names of --waive, with commas between them. Borrowed. */
    const char *waived;
};

/* ---- plan.c ---- */

/* Lists the questions of the probes `names` (of the library, or paths; none: all of the library) for the cluster. With
 * `wanted` (not ""), only those that it names: NAME or PROBE/NAME, with commas between them. TC_EUSAGE: a file is no
 * probe or has a mistake, a name is unknown, a waiver misspells a question, or there are no questions because the
 * protocol has no rules; errors of tc_script_load. */
int tc_probe_plan(const char *lua_dir, const struct tc_scenario *scenario, const char *const *names, size_t name_count,
                  const char *wanted, struct tc_probe_plan *plan, struct tc_error *err);
/* TC_EUSAGE if the value of this option, a list like `wanted`, has a name that no question of the plan has. */
int tc_probe_check_names(const struct tc_probe_plan *plan, const char *option, const char *list, struct tc_error *err);
void tc_probe_plan_free(struct tc_probe_plan *plan);

/* Whether the list, as `wanted` above, names the item. */
bool tc_probe_is_named(const struct tc_probe_plan *plan, const struct tc_probe_item *item, const char *list);
/* Appends a text to *notes unless it is there already; makes the list if it is NULL. */
void tc_probe_note(json_t **notes, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* An answer with this detail ("": none); released by the caller. NULL if out of memory. */
json_t *tc_probe_answer(enum tc_answer answer, const char *detail);
/* Makes the answer an open one, with this reason and detail. */
void tc_probe_leave_open(json_t *answer, enum tc_reason reason, const char *detail);

/* ---- answers.c: what one run found ---- */

struct tc_probe_outcome {
    /* The answers, in the order in which the questions were asked. All but the last are "refused" or "skipped". Three
     * members are not for the result: `alone`, `hopeless` (the next questions would fail alike), and `doubted` (an
     * experiment has come to its doubtful message). */
    json_t *answers;
    /* The violations that no accepted or stuck question has, each id once. They have the members of a result's
     * findings, and `begun`, the number of questions until then. Those that --waive has set aside are `waived`. */
    json_t *findings;
    json_t *notes;                 /* what casts doubt on the run; NULL: nothing */
    char error[TC_ERROR_TEXT_MAX]; /* why there is no answer at all; else "" */
};

/* Reads the directory of a run that has ended with this exit code. `printed`: the `error` of its tc_jobs_end. A
 * correct replica's crash makes the question of that time stuck, or open if its experiment had sent nothing doubtful
 * yet. Halts during a question are no findings, since probes withhold messages. A question that an
 * error ended is an error. Free the outcome. */
void tc_probe_read_outcome(const char *dir, int exit_code, const char *printed, struct tc_probe_outcome *out);
void tc_probe_outcome_free(struct tc_probe_outcome *outcome);
/* Gives a question or a finding of the probe the members of a run's finding. */
void tc_probe_set_violation(json_t *to, const json_t *finding);
/* Moves an oracle's finding out of an answer. Released by the caller; empty if the answer had none. */
json_t *tc_probe_take_violation(json_t *answer);
/* Whether the list of questions or findings has a violation that says as much as this one: with the same id, and
 * unprovoked if this one is. */
bool tc_probe_has_violation(const json_t *list, const json_t *finding);
/* Copies the first line of a script's error, without the frame's own place if that of a probe follows it. */
void tc_probe_shorten_error(const char *error, char text[static TC_ERROR_TEXT_MAX]);

/* ---- lanes.c and lane_answers.c ---- */

struct tc_probe_request {
    const char *program;
    const char *dir; /* exists; runs are made in DIR/runs */
    /* "turncoat", "run", the scenario, and the options of each run. */
    const char *run_words[TC_PROBE_WORDS_MAX];
    size_t run_word_count;
    const char *repeat_with; /* the options of the line that repeats a question, quoted for a shell */
    const char *waived;      /* questions that are not to be asked, as for tc_probe_is_named */
    const char *required;    /* questions that stay open if they are skipped, likewise */
    uint32_t jobs;           /* 1 to TC_JOBS_MAX */
    bool can_renew;          /* turncoat starts the cluster, so each run has a fresh one */
    bool restarts_unseen;    /* a restarted replica is connected past turncoat until it has a new relay */
    bool can_repeat;         /* the seed repeats a run, so a finding gets a run without its doubtful message */
    bool keeps_runs;         /* also those without a finding */
    bool shows_findings;     /* as they come */
    bool shows_progress;     /* as one line that changes */
};

/* Asks all questions of the plan, and sets `questions`, `findings`, `notes`, `runs` and `error` of the result. Call
 * tc_probe_finish_runs in the end. Returns 0, or the exit code of what ended it early: an interrupt, or a run that
 * could ask nothing. */
int tc_probe_ask(const struct tc_probe_request *request, struct tc_probe_plan *plan, json_t *result);
/* Prints the headline of a failed question, a changed cell or a finding at once, if the request wants that. For a gate,
 * it adds a new one to TC_GATE_FOUND_FILE in the probe's directory. */
void tc_probe_show_found(const struct tc_probe_request *request, const json_t *result, const json_t *item);

/* ---- runs.c: the directories of runs ---- */

/* Deletes DIR/RUN with its contents. */
void tc_probe_remove_run(const char *dir, const char *run);
/* Makes the pages of DIR/RUN. A failure is only printed. */
void tc_probe_render_run(const char *dir, const char *run);
/* Makes the pages of the runs below DIR/runs that have a finding in the result, and deletes those that it does not
 * name; with `keeps_runs` all get pages. */
void tc_probe_finish_runs(const char *dir, const json_t *result, bool keeps_runs);

#endif
