/* The internals of the recorder, shared by recorder.c (during the run) and the files that write its end. */
#ifndef TC_RECORDER_PARTS_H
#define TC_RECORDER_PARTS_H

#include "lanes.h"
#include "members.h"
#include "oracles/facts/histogram.h"
#include "recorder.h"
#include "reports/out.h"
#include "reports/story/standing.h"
#include "window.h"

#include <jansson.h>

/* Delays of one verb: requested, measured, and how much later than requested. */
struct tc_recorder_delays {
    struct tc_histogram asked, measured, late;
};

struct tc_recorder {
    char dir[512];
    char started[32]; /* UTC, ISO 8601 */
    bool made;        /* `dir` was made for this run */
    struct tc_out decisions, observations;
    struct tc_buf line;
    struct tc_recorder_extra extra; /* zeroed: none */
    bool hashed;
    uint64_t hash;
    struct tc_window *window;
    struct tc_lanes *lanes;
    const struct tc_judge *judge; /* NULL until tc_recorder_set_judge, as is `standing` */
    struct tc_standing *standing;
    json_t *halt;                       /* as of a finding of liveness; NULL: there is none yet */
    uint64_t halt_order, halt_check_ns; /* tc_finding.order of that; when to look for one again */
    bool is_halt_violation;
    json_t *disk;                                     /* of tc_disk_add; NULL: no file was changed */
    json_t *tables;                                   /* the script's latest tables that result.json keeps, by name */
    json_t *reasons;                                  /* the latest reason of each check, by its name */
    uint64_t finding_count;                           /* as of the last tc_recorder_mark */
    struct tc_recorder_delays *delays[TC_VERB_COUNT]; /* NULL until one was measured */
    uint64_t decision_count, observation_count, complaint_count;
    struct tc_error first_error;
    unsigned had;                    /* deletable files that existed before the report (tc_out_spares) */
    struct tc_nodeset signed_for;    /* the Byzantine set, as of the last TC_OBS_FAULTS */
    struct tc_members_seen *members; /* NULL: none was reported */
    json_t *result;                  /* set by finish: the terminal output must not depend on the disk */
};

/* Keeps the first write error of the run. */
void tc_recorder_note_error(struct tc_recorder *r, const struct tc_error *err);

/* Whether the verb only ends or prepares a fault: such a decision is not counted as a fault. */
bool tc_recorder_is_repair(int verb);

/* Builds result.json as a new reference, and writes the evidence files. NULL if out of memory. `r` may be NULL: then no
 * file is written, and the recorder's own data is left out. */
json_t *tc_result_build(struct tc_recorder *r, const struct tc_report_input *input);

/* Notes what the replicas wait for, if the newest finding is the first one of liveness. A violation replaces what was
 * noted for a halt that theory expects. */
void tc_recorder_note_halt(struct tc_recorder *r, bool is_violation);

/* Keeps what result.json needs of a script's table or check, and skips other observations. */
void tc_recorder_observe_script(struct tc_recorder *r, const struct tc_observation *o);
/* Adds the script's tables to r->result, and lists the texts of a user's script. The story must be there already. */
void tc_recorder_add_script(struct tc_recorder *r, const struct tc_run_info *info);

/* Adds the members `halt`, `disk` and `story` to r->result. `lanes` is the content of timeline.json. */
void tc_recorder_add_story(struct tc_recorder *r, const json_t *lanes);

/* Writes metrics.tsv and the tables of the plots. The first error is kept in r. */
void tc_tables_write(struct tc_recorder *r, const struct tc_report_input *input);

/* Writes evidence/NNNN.json for one finding; returns its JSON for result.json (without frames), NULL if out of memory.
 * The JSON names the file only if it was written. `decisive`: on a full disk this file is more important than the page,
 * others are less. */
json_t *tc_evidence_write(struct tc_recorder *r, const struct tc_protocol *protocol, const struct tc_finding *finding,
                          uint32_t number, bool decisive);

/* The member "causes" of result.json, released by the caller. It is empty if an argument is NULL. */
json_t *tc_evidence_list_causes(const struct tc_judge *judge, const struct tc_verdict_summary *summary);

#endif
