/* Suites: the runs that `turncoat gate` makes, in a Lua file or as a directory of scenarios.
 *
 *   return suite "pbft" {
 *     scenarios = { "correct", "equivocate-half", { "slow-leader", seeds = 3, args = { start = { 0.05, 0.1 } } } },
 *     seeds     = 2,
 *   }
 *
 * A *case* is what a suite says about one scenario, on one protocol, with one attack and one set of arguments. It has a
 * name that stays the same from commit to commit, and a run for each of its seeds. */
#ifndef TC_SUITE_H
#define TC_SUITE_H

#include "scenario.h"

#include "proxy/base/worlds.h"

#define TC_SUITE_ENTRIES_MAX  1000
#define TC_SUITE_CASES_MAX    10000
#define TC_SUITE_SEEDS_MAX    1000
#define TC_SUITE_LISTED_MAX   32 /* seeds in a list */
#define TC_SUITE_ATTACKS_MAX  16
#define TC_SUITE_SETTINGS_MAX 4
#define TC_SUITE_REPEATS_MAX  10
#define TC_SUITE_CASE_MAX     256 /* bytes of a case's name */
#define TC_SUITE_NOTES_MAX    32
#define TC_QUARANTINE_MAX     200
#define TC_SUITE_PROTOCOL_MAX (TC_SCENARIO_OTHERS_MAX + 1)

#define TC_SUITE_UNTESTED_MAX      10000
#define TC_SUITE_UNTESTED_NAME_MAX 640 /* bytes of "CASE: PART" */

#define TC_SUITE_PROBE "probe" /* the entry that stands for `turncoat probe`, and for no scenario */
#define TC_SUITE_HUNT  "hunt"  /* likewise, for `turncoat hunt` */

#define TC_SUITE_REACTIONS "reactions" /* among `probes`: the map of reactions, which is no file of the library */
#define TC_SUITE_NO_MAP    "none"      /* as `map` */

/* A time that replaces the scenario's own if it is given. */
struct tc_suite_time {
    bool is_given;
    uint64_t ns;
};

/* The words of the entry TC_SUITE_HUNT; "" or 0: not given. */
struct tc_suite_hunt {
    char scenario[TC_PATH_MAX], corpus[TC_PATH_MAX]; /* paths are from the current directory */
    char strategy[TC_NAME_MAX];
    struct tc_suite_time budget;
    uint64_t runs;
};

/* One of the suite's scenarios. */
struct tc_suite_entry {
    char scenario[TC_PATH_MAX]; /* name, or path from the current directory */
    uint32_t line;              /* 0: the suite is a directory */
    char protocols[TC_SUITE_PROTOCOL_MAX][TC_NAME_MAX];
    uint32_t protocol_count; /* 0: the scenario's own */
    char attacks[TC_SUITE_ATTACKS_MAX][TC_PATH_MAX];
    uint32_t attack_count;                          /* 0: the scenario's own */
    char probes[TC_SUITE_ATTACKS_MAX][TC_PATH_MAX]; /* of the entry TC_SUITE_PROBE */
    uint32_t probe_count;                           /* 0: all of the library */
    char map[TC_PATH_MAX];              /* of that entry: a path from the current directory, TC_SUITE_NO_MAP, or "" */
    char args[TC_SCRIPT_ARGS_MAX][192]; /* name=value, sorted by name; values of one name are alternatives */
    uint32_t arg_count;
    char settings[TC_SUITE_SETTINGS_MAX][TC_NAME_MAX]; /* name=value, for --set */
    uint32_t setting_count;
    uint32_t seed_count;
    uint64_t seeds[TC_SUITE_LISTED_MAX];
    bool seeds_listed;            /* else the first `seed_count` ones */
    const struct tc_world *world; /* NULL: chosen for each case */
    char cluster[TC_PATH_MAX];    /* cluster file; "" = the scenario's */
    struct tc_threshold_spec thresholds[TC_THRESHOLDS_MAX];
    uint32_t threshold_count;
    char require[TC_CLAIM_NAMES_MAX], waive[TC_CLAIM_NAMES_MAX]; /* names with commas between them */
    struct tc_suite_time max_wait, phases[TC_RUN_ENDED];
    struct tc_suite_hunt hunt;
};

struct tc_suite {
    char name[TC_NAME_MAX];
    char path[TC_PATH_MAX]; /* of the file or directory */
    char summary[512];
    struct tc_suite_entry *entries;
    uint32_t entry_count;
    uint64_t budget_ns; /* 0 = no limit */
    uint32_t repeats;   /* of a run that missed its premise */
    char quarantine[TC_PATH_MAX];
    char findings[TC_PATH_MAX]; /* the directory of known findings, which may be missing; "": not given */
    char (*omissions)[TC_SUITE_UNTESTED_NAME_MAX]; /* the cases and parts that may stay untested */
    uint32_t omission_count;
    bool has_fresh_seeds;                /* the first seed is random */
    bool is_overridden;                  /* an option replaced the world or cluster of all entries */
    char notes[TC_SUITE_NOTES_MAX][512]; /* the parts of the suite that do not run, and why */
    uint32_t note_count;
};

/* Reads a suite: `name` is a suite of the library, a file, or a directory, of which every scenario counts. Errors as
 * tc_scenario_load. Free with tc_suite_free in every case. */
int tc_suite_load(const char *lua_dir, const char *name, struct tc_suite *out, struct tc_error *err);
void tc_suite_free(struct tc_suite *suite);

bool tc_suite_has_untested(const struct tc_suite *suite, const char *name);

/* The part of tc_suite_load for the directory suite->path. */
int tc_suite_load_directory(const char *lua_dir, struct tc_suite *suite, struct tc_error *err);

/* Adds a note. If there is no room, the last one says that there are more. */
void tc_suite_note(struct tc_suite *suite, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- cases ---- */

struct tc_suite_case {
    const struct tc_suite_entry *entry;
    char name[TC_SUITE_CASE_MAX]; /* "slow-leader start=0.1" */
    char scenario[TC_PATH_MAX];   /* operand for `turncoat run` */
    char run_name[TC_NAME_MAX];   /* the scenario's name, as its runs' directory has it */
    char protocol[TC_NAME_MAX];
    const char *attack;                   /* for --attack; NULL: the scenario's own */
    const char *args[TC_SCRIPT_ARGS_MAX]; /* for --arg */
    uint32_t arg_count;
    const struct tc_world *world; /* of a probe or hunt whose entry names none: the one that it will probably choose */
    bool is_probe; /* it runs `turncoat probe`; `scenario` is "", and so is `protocol` if the entry names none */
    bool is_hunt;  /* it runs `turncoat hunt`; `scenario` and `protocol` are "" if only a cluster is given */
};

/* Lists the suite's cases; *cases is malloc'ed, borrows from the suite, and is freed by the caller. TC_EUSAGE: names
 * file and line of an entry whose scenario, attack or argument does not exist or cannot run like this. Adds notes to
 * the suite. */
int tc_suite_cases(struct tc_suite *suite, const char *lua_dir, struct tc_suite_case **cases, uint32_t *count,
                   struct tc_error *err);

/* ---- quarantine ---- */

/* A missed threshold or comparison that does not fail the gate until a date. */
struct tc_quarantine_entry {
    char name[TC_SUITE_CASE_MAX]; /* of the case */
    char finding[256];            /* the metric of a threshold, "timings" or "baseline" */
    char owner[128], reason[256];
    char expires[11]; /* "2027-03-01", the last day */
    uint32_t line;
};

struct tc_quarantine {
    char path[TC_PATH_MAX]; /* "" = there is none */
    struct tc_quarantine_entry entries[TC_QUARANTINE_MAX];
    uint32_t count;
};

/* Reads a quarantine file. Errors as tc_scenario_load. */
int tc_quarantine_load(const char *lua_dir, const char *path, struct tc_quarantine *out, struct tc_error *err);

/* Whether this name or path is that of a scenario for hunts, such as "hunt-pbft". Without an attack, a suite hunts it.
 */
bool tc_suite_is_hunt_name(const char *scenario);

#endif
