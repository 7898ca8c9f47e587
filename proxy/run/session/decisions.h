/* Decisions files: decisions.jsonl of a run, shrunk.jsonl of a hunt. They contain what an attack did, and everything
 * that a replay needs to repeat it.
 *
 *   first line   {"turncoat":"0.2.0","format":2,…}              identifies the run (struct tc_decisions_header)
 *   lines        {"id":87,…,"m":12,"call":"message",…}           a decision, and the moment at which it was made
 *                {"m":1,"call":"begin",…,"traitors":[0]}         other answers of the attack: traitors, signed, note,
 *                                                               check, finish, after_ns
 *   last line    {"end":true,"decisions":212,"hash":"…",…}      the results; missing if the run was killed
 *
 * `m` numbers the moments from 1; `at` identifies the message of a side action. Live runs write only the first line and
 * the decisions, because they do not repeat. */
#ifndef TC_DECISIONS_H
#define TC_DECISIONS_H

#include "injectors/adversary/adversary.h"
#include "injectors/replay/replay.h"
#include "proxy/base/virtual.h"
#include "reports/buf.h"

#define TC_DECISIONS_OPTIONS_MAX 96
#define TC_DECISIONS_BYTES_MAX   ((size_t)1 << 30)
#define TC_EARLIER_ATTACKS_MAX   31 /* how often an attack can begin again */

/* The first line: identifies the run. Texts are truncated to their size. */
struct tc_decisions_header {
    char version[32];   /* of the turncoat that wrote it; only for people */
    int format;         /* as read; the writer always states that of formats.h */
    char scenario[512]; /* as given on the command line */
    char path[512];     /* of the scenario's file */
    uint64_t content;   /* hash of the scenario's file and of its attack's */
    char protocol[TC_NAME_MAX], world[16], signatures[16], bug[TC_NAME_MAX];
    uint64_t seed;
    /* only for a hunt; strategy "": the scenario's own attack */
    char strategy[TC_NAME_MAX];
    struct tc_adversary_limits limits;
    uint64_t index, decisions_max;
    /* command-line options that change the run, "name=value" without the dashes */
    char options[TC_DECISIONS_OPTIONS_MAX][1088];
    uint32_t option_count;
    /* of the handler, as in struct tc_tape */
    char rule[TC_NAME_MAX];
    uint32_t kinds, calls;
    bool always, goes_on;
    struct tc_nodeset late;
    bool has_claims;  /* tc_session_config.has_claims */
    bool is_brief;    /* as in struct tc_script_info */
    uint64_t pace_ns; /* likewise */
};

/* The turns of an attack before its last one, if it began again: by how much their phases were lengthened. */
struct tc_earlier_attacks {
    uint32_t count;
    uint64_t added_ns[TC_EARLIER_ATTACKS_MAX][TC_RUN_PHASE_COUNT];
};

#define TC_DECISIONS_UNTIL_MAX 4096 /* bytes */

/* The last line: the results. */
struct tc_decisions_end {
    uint64_t decisions, observations;
    uint64_t hash;                         /* of all observations and decisions, including messages */
    uint64_t added_ns[TC_RUN_PHASE_COUNT]; /* by how much the phases were lengthened */
    struct tc_earlier_attacks earlier;
    char until[TC_DECISIONS_UNTIL_MAX]; /* the causes at which the run was cut, as in tc_run_request; "": it was not */
    bool skips_after;                   /* its verdict was known when the attack ended */
    int exit_code;
    char verdict[32], oracle[TC_NAME_MAX], rule[96]; /* oracle, rule: of the first violation; "": none */
    const struct tc_virtual *virtual_record;         /* NULL: none */
};

/* ---- writing ---- */

/* Each appends one line to `out`: the first, an item of the tape that belongs to no decision, the last. */
void tc_decisions_header_line(struct tc_buf *out, const struct tc_decisions_header *header);
void tc_decisions_item_line(struct tc_buf *out, const struct tc_tape *tape, const struct tc_tape_item *item);
/* Appends members to the line of a decision, which begins with those of tc_record_decision. */
void tc_decisions_more(struct tc_buf *out, const struct tc_tape *tape, const struct tc_decision *decision);
void tc_decisions_end_line(struct tc_buf *out, const struct tc_decisions_end *end);

/* ---- reading ---- */

struct tc_decisions {
    struct tc_decisions_header header;
    struct tc_decisions_end end;
    struct tc_tape tape;
    struct tc_virtual virtual_record; /* if end.virtual_record points to it */
    bool cut;                         /* there is no last line, because the run was killed: `end` is zeroed */
};

/* Reads a file; of an incomplete one, all complete lines. TC_EMALFORMED with file, line and the expected content, also
 * for a live run and for one with too many decisions to replay; TC_EUNSUPPORTED for a higher format;
 * TC_ENOT_FOUND, TC_EIO, TC_ELIMIT, TC_EMEMORY. Call tc_decisions_free in every case. */
int tc_decisions_read(const char *path, struct tc_decisions *out, struct tc_error *err);
void tc_decisions_free(struct tc_decisions *decisions);

/* Hash of the content of all files, in order; an empty path adds nothing. TC_EIO. */
int tc_decisions_content(const char *const *paths, size_t count, uint64_t *hash, struct tc_error *err);

#endif
