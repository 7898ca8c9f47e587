/* The map of a replica's reactions: learns it, or checks a build against it.
 * reference/manual/search.md explains it, and lua/probes/lib/reactions.lua asks its cells in a run. The member `map`
 * of a probe's spec has:
 *
 *   base          optional: the cells to compare with, as tc_map_read gives them
 *   against       optional: the program from which these cells are learned instead
 *   program       optional: starts the replicas
 *   base_option, base_path   give the base to another command; the option has no dashes
 *   part          optional: only this is asked, as tc_map_parse_part gives it
 *   n             the number of replicas
 *   updates       the file is to be written, so scenes and types that the base did not reach are tried again
 *   is_first      it is missing, and is to be written unless there is a new finding */
#ifndef TC_PROBE_MAP_H
#define TC_PROBE_MAP_H

#include "probe.h"

#define TC_MAP_NAME      "reactions" /* as an operand of the command */
#define TC_MAP_FILE      "reactions.tsv"
#define TC_MAP_COUNT_KEY "-\tcount"
#define TC_MAP_SCENES    7

/* Rows of lua/experiment/states.lua. A type that one scene suffices for goes to the first that has it. */
extern const char *const tc_map_scenes[TC_MAP_SCENES];

/* ---- map.c ---- */

/* Adds the batches of the next round that has any. */
void tc_map_begin_round(struct tc_campaign *campaign);
/* Completes `reactions` of the probe's result from the sum of all outcomes. */
void tc_map_conclude(struct tc_campaign *campaign, json_t *sum, json_t *result);

/* ---- map_cells.c: what the answers mean ---- */

/* Each stage has runs with other seeds. */
enum tc_map_stage {
    TC_MAP_FIRST,       /* asks all cells */
    TC_MAP_ALONE,       /* asks each changed cell in a stall of its own */
    TC_MAP_AGAIN,       /* asks the new cells again, and all cells if one has changed */
    TC_MAP_ALONE_AGAIN, /* as TC_MAP_ALONE */
    TC_MAP_STAGES
};

/* One type of message in one scene, while it is asked. The objects have the keys "FIELD\tVARIANT". */
struct tc_map_type {
    const char *scene, *name;
    enum tc_map_stage stage;
    bool allows_fixes; /* the base was recorded beside findings, so a stricter answer is no change */
    json_t *cells;     /* as in the result. One without `status` is not settled yet */
    json_t *reports;   /* what the runs of this stage have answered */
};

/* `given` must outlast the type. It has `scene` and `type`, and may have `base`, the array of its recorded cells, and
 * the `reports` of its first stage. */
struct tc_map_type tc_map_open_type(const json_t *map, const json_t *given);
/* The cell, which is made if it is missing. Borrowed; NULL if out of memory. */
json_t *tc_map_cell(struct tc_map_type *type, const char *key);
/* The job of the stage, for a plan of reactions.lua. NULL: it has nothing to ask. Released by the caller. */
json_t *tc_map_plan_stage(const struct tc_map_type *type);
/* Applies the reports to the cells, and clears them. */
void tc_map_settle_stage(struct tc_map_type *type);
/* A job that asks this cell alone; released by the caller. */
json_t *tc_map_plan_cell(const json_t *cell);
/* The member of `cells` or `reports` for this cell or finding. Borrowed; NULL: none. */
json_t *tc_map_get(const json_t *object, const json_t *item);
/* Settles the one cell that was asked for. False: its report shows neither that it still fails nor that it does not. */
bool tc_map_settle_part(struct tc_map_type *type, const json_t *part, bool is_base);
/* Frees the type, and sets the arrays `cells` and `found` of the outcome. After an early end, a cell is the same if a
 * run has said so, and otherwise open. */
void tc_map_close_type(struct tc_map_type *type, json_t *outcome);
/* One finding for each cause, with the `count` of all. Released by the caller. */
json_t *tc_map_merge_findings(const json_t *findings);
/* The cells of a result as a map is to hold them: one that was not asked keeps its answer. Released by the caller. */
json_t *tc_map_list_kept(const json_t *cells);

/* ---- map_run.c and harm.c: the batches ---- */

/* Their tests have `scene`, `is_base` for the other program, and `earlier_runs`, after which the seeds go on. Their
 * outcome has these, too, the scene's `text`, and the `types` that the runs have shown: true if one scene suffices for
 * the type. The first one makes the first stage of the types in its hints, or else a survey, and gives the `reports` by
 * type. The second makes the further stages of the type in its hints, or asks its one cell, and closes the type. */
tc_work_fn tc_map_ask_scene, tc_map_ask_type;
/* Its attack has a finding as its only part. A run that shows it has `run`, `attack_command` and `replica`. */
extern const struct tc_attack_kind tc_map_finding_kind;
/* The name of the next run of the batch with this key. */
void tc_map_name_run(const char *key, const json_t *outcome, char name[static TC_NAME_MAX]);
/* The lists of `points` that must judge an outcome's newly accepted variants and its crashes by too many keys. It gets
 * their number as `accepted`. Released by the caller. */
json_t *tc_map_plan_harm(json_t *outcome);
/* Runs these points on with the oracles. The outcome has their violations as `harm`, and how many it `tried`. */
tc_work_fn tc_map_judge_harm;

/* ---- map_part.c: one type or cell of the map on a command line ---- */

/* Reads SCENE:TYPE[:FIELD:VARIANT[:ANSWER]] into an object with these members, which the caller releases.
 * Without an answer, the whole type is asked. TC_EUSAGE: the text has another form, or names no scene. */
int tc_map_parse_part(const char *text, json_t **part, struct tc_error *err);
/* False if the part names a cell, and that has no firm answer among the cells of its type. `part` may be NULL. */
bool tc_map_has_part(const json_t *cells, const json_t *part);
/* Sets `repeat` and `minimal` of a changed cell or a finding. Without an `attack`, the command asks its whole type. */
void tc_map_set_repeat(const json_t *spec, json_t *item);

#endif
