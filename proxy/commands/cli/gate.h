/* What `turncoat gate` reads of the user's files, to make the spec of proxy/runner/sources/suite/suite.h. */
#ifndef TC_CLI_GATE_H
#define TC_CLI_GATE_H

#include "command.h"
#include "runner.h"

#include "lua/host/config/suite.h"
#include "proxy/runner/sources/suite/suite.h"

#include <limits.h>

struct tc_gate_files {
    const struct tc_arguments *a;
    const char *library;
    struct tc_suite suite;
    struct tc_suite_case *cases;
    uint32_t case_count;
    char findings_dir[TC_PATH_MAX];
    bool is_single; /* the file of a finding stands for a suite without cases */
    bool intercepts;
    uint64_t seed;
    uint64_t content, build;              /* hashes, as the spec has them */
    struct tc_buf expendable, punishable; /* on a running cluster: names of replicas, and of cases */
    json_t *spec;
};

/* Does what --accept asks for: copies the files of new findings to the committed ones, marks fixed ones there, and
 * names untested cases in the suite's file. It reads the stored gate of the second operand, or else the suite's latest
 * one. TC_EUSAGE: there is no such gate or finding, or the suite cannot be edited; TC_EIO. */
int tc_gate_accept(const struct tc_gate_files *g, struct tc_error *err);

/* ---- gate_cases.c ---- */

/* Adds the cases to the spec, with those of --against and --baseline. Errors of the options, images and maps. */
int tc_gate_add_cases(struct tc_gate_files *g, struct tc_error *err);
/* Mixes a file and the modules beside it into g->content, if it can be read. */
void tc_gate_hash_file(struct tc_gate_files *g, const char *path);

/* ---- gate_replicas.c ---- */

/* The scenario and cluster as the case's runs will read them. NULL after an error; else valid until the next call. */
struct tc_scenario *tc_gate_load_scenario(const struct tc_gate_files *g, const struct tc_suite_case *c,
                                          struct tc_error *err);
/* Says which replicas the case runs, and mixes their programs into g->build. Released by the caller. */
json_t *tc_gate_describe_replicas(struct tc_gate_files *g, const struct tc_suite_case *c,
                                  const struct tc_cluster_spec *spec);
/* Mixes the size and time of a program into g->build. */
void tc_gate_hash_program(struct tc_gate_files *g, const char *path);
/* A text that is equal for the same replicas: the name of a protocol without a cluster file, or that of the file.
 * Released by the caller. */
json_t *tc_gate_name_subject(const struct tc_gate_files *g, const char *cluster, const char *protocol);
bool tc_gate_is_same_file(const char *one, const char *other);
/* Finds out whether --against has the same bytes as the program of each of the case's replicas. TC_EUSAGE: it cannot
 * take the place of that program, or the program's file is not found; errors of loading the cluster. */
int tc_gate_check_against(const struct tc_gate_files *g, const struct tc_suite_case *c, bool *is_identical,
                          struct tc_error *err);

/* ---- gate_excuses.c ---- */

/* Checks the thresholds, and adds the known findings, the quarantine, the waivers and `untested` to a spec that has its
 * cases. TC_EUSAGE with file and line. */
int tc_gate_add_excuses(struct tc_gate_files *g, struct tc_error *err);
/* Today's date in UTC, as "2027-03-01". Static. */
const char *tc_gate_get_today(void);

/* ---- gate_running.c: a running cluster cannot be renewed ---- */

/* Whether the case runs, and signs messages for which the cluster punishes the traitor. Keeps `harm` and `may_punish`
 * of the spec up to date. `attack` may be NULL. */
bool tc_gate_add_harm(struct tc_gate_files *g, const struct tc_suite_case *c, const struct tc_cluster_spec *cluster,
                      const struct tc_script_info *attack, bool runs);
/* Prints the plan that all cases share, and that harm. TC_EINTERRUPTED. */
int tc_gate_announce(const json_t *spec, struct tc_error *err);
/* Prints the plan of each case, and changes nothing. Returns 0, the highest exit code of a
 * refusal, or TC_EIO. */
int tc_gate_show_plans(const json_t *spec, struct tc_error *err);

#endif
