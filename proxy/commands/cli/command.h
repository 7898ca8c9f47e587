/* One function per command. Each returns the exit code, or a negative TC_E… with the message in `err`, which main
 * prints before it exits with tc_error_exit(). */
#ifndef TC_COMMAND_H
#define TC_COMMAND_H

#include "option.h"

typedef int tc_command_fn(const struct tc_arguments *arguments, struct tc_error *err);

tc_command_fn tc_command_run, tc_command_demo, tc_command_proxy, tc_command_test, tc_command_list, tc_command_help,
    tc_command_check, tc_command_watch, tc_command_hunt, tc_command_replay, tc_command_shrink, tc_command_report,
    tc_command_replica, tc_command_client, tc_command_discover, tc_command_new, tc_command_gate, tc_command_compare,
    tc_command_protocol, tc_command_probe, tc_command_init;

/* Whether the operands of 'turncoat check' are interchange files of EIP-3076 and no capture; and the command then. */
bool tc_command_names_interchange(const struct tc_arguments *arguments);
tc_command_fn tc_command_check_interchange;

/* The directory of the library of attacks and scenarios. The first that exists of: --lua-dir, $TURNCOAT_LUA, the
 * library installed with this program, that of the source tree, that of the configured installation prefix. The first
 * two are used without a check. Static or borrowed. */
const char *tc_command_lua_dir(const struct tc_arguments *arguments);

/* Prepares a stored result's directory for new pages. TC_EUSAGE if a file of the user's would be replaced. */
int tc_command_open_result(const char *dir, struct tc_error *err);

/* The path of this program, with which replicas are started. TC_EINTERNAL. */
int tc_command_program(char path[static 512], struct tc_error *err);

/* The value of --seed, or 32 random bits. TC_EUSAGE, TC_EINTERNAL. */
int tc_command_seed(const struct tc_arguments *arguments, uint64_t *seed, struct tc_error *err);

struct tc_cluster_spec;
struct tc_decisions_header;
struct tc_run_request;
struct tc_scenario;
struct tc_world;

/* Replaces settings of the scenario by those of the command line. TC_EUSAGE, and the errors of tc_cluster_load. */
int tc_command_apply(const struct tc_arguments *arguments, const char *lua_dir, struct tc_scenario *scenario,
                     struct tc_error *err);

/* The same with this attack in place of that of --attack; NULL: the scenario's own. */
int tc_command_apply_with(const struct tc_arguments *arguments, const char *lua_dir, const char *attack,
                          struct tc_scenario *scenario, struct tc_error *err);

/* Applies the options for phases and --max-wait; tc_command_apply does so, too. TC_EUSAGE. */
int tc_command_apply_times(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err);

/* Adds --require and --waive to the scenario's lists; tc_command_apply does so, too. TC_EUSAGE: they are too long. */
int tc_command_apply_claims(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err);

/* Sets the attack (NULL: the scenario's own) and its arguments, the values of --arg. TC_EUSAGE: too long, or too many.
 */
int tc_command_apply_attack(const struct tc_arguments *arguments, const char *attack, struct tc_scenario *scenario,
                            struct tc_error *err);

/* Fills in the members of a request that all commands with runs share. Its texts live as long as `arguments`, or are
 * static. TC_EUSAGE: a wrong value of --world, --signatures or --seed. */
int tc_command_request(const struct tc_arguments *arguments, const struct tc_scenario *scenario,
                       struct tc_run_request *request, struct tc_error *err);

/* Applies --date and --poll, as tc_command_request does. TC_EUSAGE. */
int tc_command_apply_virtual(const struct tc_arguments *arguments, struct tc_run_request *request,
                             struct tc_error *err);

/* Fills in the header of a decisions file: the scenario as it was named, and every option that changes the run. */
void tc_command_header(const struct tc_arguments *arguments, const char *named, struct tc_decisions_header *out);

/* The options of the attack that are recorded for repeating a run. */
struct tc_recorded {
    bool has_attack, has_args; /* --attack, --arg */
};

/* Appends a given option to a command that repeats a run. Where runs repeat exactly, a path becomes absolute. */
void tc_command_repeat_option(const struct tc_arguments *a, enum tc_option_id id, const struct tc_world *world,
                              char *line, size_t size);

/* These write what tc_command_header and the `repeat_with` of tc_command_request have, but of the attack's options only
 * the recorded ones. */
void tc_command_record_header(const struct tc_arguments *arguments, struct tc_recorded recorded, const char *named,
                              struct tc_decisions_header *out);
void tc_command_record_options(const struct tc_arguments *arguments, struct tc_recorded recorded,
                               const struct tc_run_request *request, char *out, size_t size);

/* Whether turncoat starts the cluster, so that each run has a fresh one. */
bool tc_command_can_renew(const struct tc_arguments *arguments, const struct tc_cluster_spec *cluster);
/* For a run on a cluster that runs already: starts the relays, and completes `cluster` from the replicas' own files.
 * TC_EUSAGE: it needs --intercept, or it is another cluster; errors of tc_run_intercept_check. */
int tc_command_reach_cluster(const struct tc_arguments *arguments, struct tc_cluster_spec *cluster,
                             struct tc_error *err);

/* Whether two of these clusters can run at once: they share no state and no ports. */
bool tc_command_can_run_twice(const struct tc_arguments *arguments, const struct tc_cluster_spec *cluster,
                              const struct tc_world *world);

/* Tries whether this machine allows virtual time. If not, `why` gets the error of tc_warp_run. */
bool tc_command_has_virtual_time(struct tc_error *why);

/* The world of --world; else the simulation for reference replicas, virtual time for other clusters that turncoat
 * starts, and the live world for the rest. TC_EUSAGE; the errors of tc_warp_run if virtual time is not available. */
int tc_command_select_world(const struct tc_arguments *arguments, const struct tc_cluster_spec *cluster,
                            const struct tc_world **world, struct tc_error *err);

/* If the attack of a run or hunt is the file of a schedule, adds its faults "cluster" to the options --set. TC_EUSAGE:
 * these are too many. */
int tc_command_add_setup(struct tc_arguments *arguments, struct tc_error *err);

/* Continues in a child process, which ends in an orderly way when this one is killed. This one passes on signals and
 * the exit code, and does not return. */
void tc_command_survive(void);

/* Whether output is coloured: --color; "auto" means a terminal without $NO_COLOR. */
bool tc_command_has_color(const struct tc_arguments *arguments);

/* Print the help for an entry of the script API ("api": for all of them), and for a protocol's messages. False, or
 * TC_ENOT_FOUND: there is no such entry or protocol; otherwise as tc_protocol_named. */
bool tc_help_api(const char *name);
int tc_help_protocol(const char *lua_dir, const char *name, struct tc_error *err);

/* Prints the script API as annotations for the Lua language server. */
void tc_help_lua(void);

/* Explains a word that verdicts and reports use, and the words near it. False if it is none of them. */
bool tc_help_word(const char *name);

#endif
