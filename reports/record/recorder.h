/* Writes the run directory during a run, and the report at its end.
 *
 *  OUT/NAME/TIME-SEED/  result.json junit.xml report.html decisions.jsonl observations.jsonl trace.pcap metrics.tsv
 *  evidence/0001.json… messages.tsv timeline.json plots/… logs/ nodes/
 *  OUT/NAME/latest → TIME-SEED
 *
 * A full disk never ends a run: the first error is kept and reported at the end, and the verdict is printed
 * nevertheless. */
#ifndef TC_RECORDER_H
#define TC_RECORDER_H

#include "oracles/judge/judge.h"
#include "oracles/metrics/metrics.h"
#include "proxy/base/notes.h"
#include "proxy/base/virtual.h"
#include "proxy/engine/engine.h"
#include "reports/buf.h"

#define TC_RUN_NOTES_MAX (TC_NOTE_KINDS + 4) /* one of each kind, and those of the command */

struct tc_run_note {
    enum tc_note_kind kind;
    const char *text; /* a sentence, such as why a breach was expected */
};

struct tc_run_info {
    const char *name;                                             /* the scenario's name */
    const char *protocol, *world, *attack, *attack_summary, *bug; /* "" none */
    const char *program;                                          /* another build that ran the replicas; "" none */
    const char *scenario_path, *attack_path;
    bool has_user_script;  /* the attack is not from the library, so its texts are shown as written */
    const char *repeat[4]; /* commands that repeat the run; NULL after the last */
    size_t repeat_count;
    const char *caveat; /* why the first of them may give another result; NULL or "": it gives the same */
    uint64_t seed;
    const struct tc_cluster *cluster;
    const char *links; /* the conditions that turncoat gave to the links, such as latency; NULL or "": none */
    const struct tc_signature_totals *signatures; /* what their model charged; NULL: the run has none */
    const char *signature_summary;                /* that model in a sentence, without figures of this run */
    struct tc_nodeset traitors;
    const char *command;     /* the command line as typed */
    const char *const *args; /* name=value of the attack */
    size_t arg_count;
    struct tc_run_note notes[TC_RUN_NOTES_MAX];
    size_t note_count;
    const char *error;   /* the error that ended the run; "" none */
    int error_code;      /* its TC_E…; 0: none */
    const char *partial; /* which messages were not read, as a sentence; NULL or "": all were read */
    int exit_code;
    uint64_t duration_ns;
    uint64_t processor_ns; /* processor time of all nodes, with their start; 0: not known */
    uint64_t phase_ns[TC_RUN_PHASE_COUNT];
    const struct tc_virtual *virtual_record; /* NULL: none */
};

/* A run that keeps no files has NULL for a recorder: the functions that are called during a run then do nothing. */
struct tc_recorder;

/* Recorders take this as the time at which they are opened, for a process with a virtual clock. 0: the clock's. */
void tc_recorder_fix_date(int64_t seconds);

/* Makes OUT/NAME/TIME-SEED and `latest`, and opens the logs. `path` receives the directory. TC_EIO with path and
 * reason. */
int tc_recorder_open(const char *out_dir, const char *name, uint64_t seed, char path[static 512],
                     struct tc_recorder **out, struct tc_error *err);

/* Makes only the directory OUT/NAME/TIME-SEED and `latest`, without logs. TC_EIO, TC_EUSAGE (the path is too long). */
int tc_recorder_directory(const char *out_dir, const char *name, uint64_t seed, char path[static 512],
                          struct tc_error *err);

/* Records the wall-clock time (nanoseconds since 1970) of a moment of the run, so that observations.jsonl can be
 * compared with a capture by another program. */
void tc_recorder_wall(struct tc_recorder *r, uint64_t time_ns, uint64_t wall_ns);

/* Removes the run directory of a run that never began, with all its files, and restores `latest`. Keeps a directory
 * that tc_recorder_open did not make. r may be NULL; free it afterwards. */
void tc_recorder_discard(struct tc_recorder *r);

/* The protocol that names the phases of messages; borrowed. Without one, only the common phases have names. */
void tc_recorder_set_protocol(struct tc_recorder *r, const struct tc_protocol *protocol);

/* From now on the recorder follows what each replica waits for. Call it after tc_recorder_set_protocol; judge and env
 * are borrowed until tc_recorder_finish. TC_EMEMORY. */
int tc_recorder_set_judge(struct tc_recorder *r, const struct tc_judge *judge, const struct tc_protocol_env *env,
                          struct tc_error *err);

/* As tc_recorder_open, in exactly this directory, which it takes by tc_files_claim. */
int tc_recorder_open_at(const char *dir, char path[static 512], struct tc_recorder **out, struct tc_error *err);

/* Writes observations of log lines to observations.jsonl, and keeps messages in a bounded window for the sequence
 * diagram. */
void tc_recorder_observe(struct tc_recorder *r, const struct tc_observation *observation);
/* Writes a decision to decisions.jsonl and keeps it for the sequence diagram. tc_recorder_finish reports a write
 * error. */
void tc_recorder_decide(struct tc_recorder *r, const struct tc_decision *decision);

/* Writes all buffered lines. Call it several times a second, so that the files of a killed run are nearly complete. */
void tc_recorder_flush(struct tc_recorder *r);

/* Additions to decisions.jsonl that make it repeatable; the caller knows them, the recorder does not. Each function may
 * add nothing. */
struct tc_recorder_extra {
    void *self;
    void (*before)(void *self, struct tc_buf *lines); /* adds whole lines before the next decision */
    /* adds members to the decision: `,"name":value` … */
    void (*more)(void *self, struct tc_buf *line, const struct tc_decision *decision);
};

/* Call before the run: decisions.jsonl starts with this line (newline included). `extra` (may be NULL, is copied) is
 * called from then on, and a hash is computed over all that is recorded, including messages. */
void tc_recorder_extend(struct tc_recorder *r, const char *first_line, const struct tc_recorder_extra *extra);

/* Call after the run and before tc_recorder_finish: the counts of what was recorded, and the last line of
 * decisions.jsonl. Equal runs have equal hashes. */
struct tc_recorder_seen {
    uint64_t hash, decisions, observations; /* observations: lines of observations.jsonl */
};
struct tc_recorder_seen tc_recorder_seen(const struct tc_recorder *r);
void tc_recorder_end_decisions(struct tc_recorder *r, const char *last_line);

/* Tells how many findings there are: the messages around each moment at which that number grows are kept for the
 * sequence diagram, most of them around the first. */
void tc_recorder_mark(struct tc_recorder *r, uint64_t finding_count);

/* The data for a report; all borrowed. */
struct tc_report_input {
    const struct tc_run_info *info;
    const struct tc_judge *judge; /* finished */
    const struct tc_verdict_summary *summary;
    const struct tc_metrics *metrics; /* finished */
    const struct tc_engine_stats *stats;
    struct json_t *suspects;            /* of tc_labels_finish; or NULL */
    const struct tc_recorder *recorder; /* finished: the terminal output then needs no files; or NULL */
    struct {
        const char *metric, *condition;
        bool met;
        double value;
        enum tc_basis basis; /* TC_PROCESSOR_BOUND: not judged, whatever `met` is */
    } thresholds[32];
    size_t threshold_count;
    bool drop_logs;     /* keep neither observations.jsonl nor trace.pcap, by far the largest files, and few messages */
    bool is_unrendered; /* make no plots and no page */
};

/* Ends observations.jsonl with {"t":…,"e":"end"}, so that a truncated file can be recognised, and writes messages.tsv,
 * metrics.tsv, the tables of the plots, the evidence and result.json. tc_recorder_outcome returns the errors. */
void tc_recorder_finish(struct tc_recorder *r, const struct tc_report_input *input);

/* Call after the last file of the run directory is written; `late` is an error outside the recorder, or zeroed. 0, or
 * the first write error of the run (TC_EIO with file and reason): report that the run directory is incomplete, and
 * continue. 0 with a text in err: only trace.pcap was deleted to make room for the report; print the text. */
int tc_recorder_outcome(struct tc_recorder *r, const struct tc_error *late, struct tc_error *err);
void tc_recorder_free(struct tc_recorder *r);

#endif
