/* The map of a replica's reactions: learns it, or checks a build against it. reference/manual/reactions.md explains it,
 * and lua/probes/lib/reactions.lua asks its cells in a run.
 *
 * Each scene has a *track*: one run after the other, in stages. The first stage asks all cells. The later ones ask what
 * is new or has changed again, with other seeds. Tracks run side by side, and do not depend on the number of jobs.
 *
 * A *table* here is an object by type, of objects by key. A key is "FIELD\tVARIANT". */
#ifndef TC_PROBE_MAP_H
#define TC_PROBE_MAP_H

#include "scheduler.h"

#define TC_MAP_NAME      "reactions" /* as an operand of the command */
#define TC_MAP_FILE      "reactions.tsv"
#define TC_MAP_COUNT_KEY "-\tcount"
#define TC_MAP_SCENES    7

/* Rows of lua/experiment/states.lua. A type that one scene suffices for goes to the first that has it. */
extern const char *const tc_map_scenes[TC_MAP_SCENES];

enum tc_map_stage {
    TC_MAP_IDLE = 0,
    TC_MAP_SURVEY,      /* finds the types of the scene */
    TC_MAP_FIRST,       /* asks the types that were not asked yet */
    TC_MAP_ALONE,       /* asks each changed cell in a stall of its own */
    TC_MAP_AGAIN,       /* asks the new cells again, and all cells of a type that has a changed one */
    TC_MAP_ALONE_AGAIN, /* as TC_MAP_ALONE */
    TC_MAP_FINDINGS     /* runs the attack of each new finding, or of the one cell that was asked for */
};

struct tc_map_track {
    const char *scene;
    uint32_t index; /* among the scenes */
    enum tc_map_stage stage;
    uint32_t runs;      /* that it has begun */
    uint32_t idle_runs; /* in a row, that brought nothing new */
    uint32_t attacks;   /* those of its runs that belong to TC_MAP_FINDINGS */
    bool is_running;
    bool allows_fixes; /* the base was recorded beside findings, so a stricter answer is no change */
    json_t *cells;     /* table of the result's cells. One without `status` is not settled yet */
    json_t *jobs;      /* array: what is left of this stage, as the `jobs` of a plan */
    json_t *reports;   /* table of what the runs of this stage have answered */
    json_t *survey; /* `text`, and `types`: those that the scene has shown; true if one scene suffices for the type */
    json_t *found;  /* array of the result's findings */
};

struct tc_map_request {
    const struct tc_probe_request *probe;
    const char *program;                 /* starts the replicas; NULL: the cluster's own */
    const json_t *base;                  /* cells to compare with, as tc_map_read gives them; NULL: none */
    const char *base_option, *base_path; /* give that base to another command; the option has no dashes */
    const json_t *part;                  /* only this is asked, as tc_map_parse_part gives it; NULL: the whole map */
    uint64_t seed;
    uint32_t n;   /* replicas */
    bool updates; /* scenes and types that the base did not reach are tried again */
    bool is_base; /* the map is only learned to compare with, so findings are of no interest */
};

/* ---- map.c ---- */

/* Asks the map. Sets `cells`, `findings` and `scenes` of the object `reactions` in the result, and adds to its `runs`.
 * Returns 0, or the exit code of what ended it early, with the result's `error`. Unsettled cells are then open. */
int tc_map_ask(const struct tc_map_request *request, json_t *result);

/* ---- map_cells.c: what the answers mean ---- */

/* The member of an object, which is made an empty object if it is missing. Borrowed; NULL if out of memory. */
json_t *tc_map_branch(json_t *object, const char *name);
/* The track's cell, which is made if it is missing. Borrowed; NULL if out of memory. */
json_t *tc_map_cell(struct tc_map_track *track, const char *type, const char *key);
/* Takes the cells of the track's scene from the request's base. */
void tc_map_load_base(struct tc_map_track *track, const struct tc_map_request *request);
/* Fills the track's jobs for its stage, from TC_MAP_FIRST to TC_MAP_ALONE_AGAIN. There may be none. */
void tc_map_plan_stage(struct tc_map_track *track);
/* Applies the reports of such a stage to the cells. */
void tc_map_settle_stage(struct tc_map_track *track);
/* What the stage's runs have answered for this cell or finding. Borrowed; NULL: nothing. */
json_t *tc_map_get_report(const struct tc_map_track *track, const json_t *item);
/* Adds the job for the one cell that was asked for. */
void tc_map_plan_part(struct tc_map_track *track, const json_t *part);
/* Settles the one cell that was asked for, and returns it. NULL: the report shows neither that the cell still fails nor
 * that it no longer does. */
json_t *tc_map_settle_part(struct tc_map_track *track, const struct tc_map_request *request);
/* Settles what an early end has left: a cell is the same if a run has said so, and otherwise open. What its runs have
 * found is added to the track's findings. */
void tc_map_close_cells(struct tc_map_track *track);
/* A job that asks this cell alone; released by the caller. */
json_t *tc_map_plan_cell(const json_t *cell);
/* Adds a cell's finding, or a finding, to an array that has each cause once. Returns whether its cause is new. */
bool tc_map_add_finding(json_t *findings, const json_t *item);
/* The cells of a result as a map is to hold them: one that was not asked keeps its answer. Released by the caller. */
json_t *tc_map_list_kept(const json_t *cells);

/* ---- harm.c ---- */

/* Runs the newly accepted variants of the result's map on with the oracles. Adds to its `findings`, `notes` and `runs`,
 * so call it after tc_probe_ask. Returns as tc_map_ask. */
int tc_map_judge_accepted(const struct tc_probe_request *probe, json_t *result);

/* ---- map_part.c: one type or cell of the map on a command line ---- */

/* Reads SCENE:TYPE[:FIELD:VARIANT[:ANSWER]] into an object with these members, which the caller releases.
 * Without an answer, the whole type is asked. TC_EUSAGE: the text has another form, or names no scene. */
int tc_map_parse_part(const char *text, json_t **part, struct tc_error *err);
/* False if the part names a cell, and that has no firm answer among the cells of its type. `part` may be NULL. */
bool tc_map_has_part(const json_t *cells, const json_t *part);
/* Sets `repeat` and `minimal` of a changed cell or a finding. Unless `is_alone`, the command asks its whole type. */
void tc_map_set_repeat(const struct tc_map_request *request, json_t *item, bool is_alone);

/* ---- map_run.c: the files and the command of a run ---- */

/* Starts the track's next run, for which there must be room. A failure ends the command early. */
void tc_map_start_run(const struct tc_map_request *request, struct tc_map_track *track,
                      struct tc_probe_scheduler *scheduler);
/* The directory of the track's latest run, below that of the command. */
void tc_map_name_run(const struct tc_map_request *request, const struct tc_map_track *track, char name[static 24]);

struct tc_map_progress {
    bool has_news;     /* the run has reported an answer or a memory, or completed a job */
    bool has_finished; /* its attack came to its end */
};

/* Adds what the track's latest run has reported to its jobs, reports and survey. Complete jobs are removed, except in
 * TC_MAP_FINDINGS. The report of a crash gets the `id` and `last_words` that the run gave it. */
struct tc_map_progress tc_map_read_run(const struct tc_map_request *request, struct tc_map_track *track);
/* Writes the attack that repeats a changed cell or a finding with the seed of the track's latest run, and sets the
 * item's `attack` and `attack_command`. TC_EIO, TC_EMEMORY. */
int tc_map_write_attack(const struct tc_map_request *request, const struct tc_map_track *track, json_t *item,
                        struct tc_error *err);

#endif
