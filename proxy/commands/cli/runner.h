/* Between the command line and the runner (proxy/runner/work/source.h). */
#ifndef TC_COMMAND_RUNNER_H
#define TC_COMMAND_RUNNER_H

#include "option.h"

#include "proxy/runner/work/source.h"

struct tc_cluster_spec;
struct tc_run_request;
struct tc_scenario;
struct tc_script_info;
struct tc_world;

/* Makes the spec of a command's source from its options and files. It starts no run, prints nothing and makes no
 * directory, and may be called twice. NULL: the reason is in `err`. Beside the source's own members, a spec has:
 *
 *   source      the name of a row of `sources` in runner.c
 *   folder      its directory is OUT/FOLDER/TIME-SEED
 *   seed, date  as the options take them. A resumed command gets them as its defaults. `date` is optional
 *   content     tc_command_hash_content of its files, as any JSON value.
 *               With the options, it tells whether two ledgers are of one command
 *   build       optional: a text that changes with the programs under test. --resume refuses another one
 *   budget_ns   optional: the default of --budget
 *   withheld    optional: secrets for its batches, which stay out of the ledger
 *   head        optional: the lines that the terminal shows before the first run */
typedef json_t *tc_describe_fn(const struct tc_arguments *a, struct tc_error *err);

/* Those of the commands that a suite or a finding can name. */
tc_describe_fn tc_command_describe_run, tc_command_describe_probe, tc_command_describe_hunt;

/* The same as tc_command_describe_run, where the runs are not a part of a gate. */
tc_describe_fn tc_command_describe_runs;
/* NULL: the name is "" or no attack, or its run will report why it does not load. Valid until the next call. */
struct tc_script_info *tc_command_find_attack(const char *lua_dir, const char *name);
/* Whether the scenario's attack is a walk, which the source `cells` makes in several runs. */
bool tc_command_is_walk(const struct tc_arguments *a, const struct tc_scenario *scenario);
/* Shows a case's result (proxy/runner/sources/outcome.h), and writes --junit. Returns its exit code, or TC_EIO. */
int tc_command_show_runs(const struct tc_arguments *a, const json_t *result, struct tc_error *err);
/* `turncoat run` for a worker, which makes one run, and leaves narrowing its findings to the source. */
int tc_command_run_once(const struct tc_arguments *a, struct tc_error *err);

/* Runs the described source with --jobs, --shard, --budget and --resume, and saves and shows its result. Returns the
 * exit code, or an error that kept the source from a result. */
int tc_command_run_tests(const struct tc_arguments *a, tc_describe_fn *describe, struct tc_error *err);
/* Makes one result of the ledgers in these directories, and saves and shows it. Returns likewise. */
int tc_command_merge_tests(const struct tc_arguments *a, const char *const *dirs, size_t count, struct tc_error *err);

/* The value of --jobs, or the number of processors. TC_EUSAGE. */
int tc_command_read_jobs(const struct tc_arguments *a, uint32_t *jobs, struct tc_error *err);
/* Appends the options that were given to words, without their secret values. It leaves out the runner's own options,
 * those of output, --known, --seed, --date, and those of `omitted`, which ends with TC_OPTION_COUNT or is NULL. Load
 * the files first. */
void tc_command_add_words(const struct tc_arguments *a, const enum tc_option_id *omitted, json_t *words);
/* Sets the members `seed`, and `date` unless that is NULL. */
void tc_command_set_seed(json_t *spec, uint64_t seed, const char *date);
/* Sets `budget_ns` if --budget was given. Returns the spec. NULL: it was NULL, or is released after TC_EUSAGE. */
json_t *tc_command_set_budget(const struct tc_arguments *a, json_t *spec, struct tc_error *err);
/* The secret values of the options, as `withheld` of a batch has them. The caller releases the object. */
json_t *tc_command_list_withheld(const struct tc_arguments *a);
/* A hash of the library's Lua files, which does not depend on where the library is. */
uint64_t tc_command_hash_library(const char *lua_dir);
/* A hash of an attack or a probe, and of the modules in lib/ beside it. 0: the file cannot be read. */
uint64_t tc_command_hash_script(const char *path);
/* Mixes the files of a scenario, its cluster, its protocol and its attack into *hash. TC_ENOT_FOUND. */
int tc_command_hash_content(const struct tc_scenario *scenario, const char *lua_dir, uint64_t *hash,
                            struct tc_error *err);
/* What a run of this cluster needs in this world. A live one needs the machine. */
enum tc_batch_need tc_command_find_need(const struct tc_arguments *a, const struct tc_cluster_spec *cluster,
                                        const struct tc_world *world);
/* Makes the single run of these words, or the --dry-run of a probe, in a fork and on the terminal. Returns its exit
 * code. */
int tc_command_run_foreground(const json_t *words);

extern const struct tc_host tc_command_host;

#endif
