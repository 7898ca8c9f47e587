/* Reads a table of a scenario or cluster file into C. Every error names file, line, and what was expected and found.
 * The first error is kept, and later reads do nothing. All functions run inside a protected call. */
#ifndef TC_SCENARIO_READ_H
#define TC_SCENARIO_READ_H

#include "lua/host/api/api.h"
#include "lua/host/api/internal.h"
#include "scenario.h"

#define TC_BASES_MAX 8

struct tc_reader {
    lua_State *L;
    const struct tc_source *source; /* of the table being read */
    uint32_t line;                  /* line of the table's declaration */
    int code;                       /* 0, or the code of the first error */
    struct tc_error *err;
    const struct tc_source *bases[TC_BASES_MAX]; /* the files that a cluster extends, outermost first; NULL: no more */
};

/* config_file.c: runs the file and leaves its table on the stack of the new sandbox. The caller closes the sandbox and
 * frees the source in every case. TC_EUSAGE (a mistake in the file), TC_ENOT_FOUND, TC_EIO, TC_EMEMORY, TC_ELIMIT. */
int tc_config_run(struct tc_sandbox *box, struct tc_source *source, const char *lua_dir, const char *path,
                  struct tc_error *err);
/* The part of it that reads the file and opens the sandbox. A mistake in the file may also give TC_ESCRIPT. */
int tc_config_open(struct tc_sandbox *box, struct tc_source *source, const char *lua_dir, const char *path,
                   struct tc_error *err);
/* Calls `function` protected, with the table on the stack at 1 and `job` as light userdata at 2. It sets L, source and
 * line of `reader`, whose error is then returned. */
int tc_config_read(struct tc_sandbox *box, lua_CFunction function, struct tc_reader *reader, void *job,
                   struct tc_error *err);

/* The file and line of the key that `path` leads to: of the reader's file and its bases, the first with that word. */
const struct tc_source *tc_read_find_source(const struct tc_reader *r, const char *path, uint32_t *line);

/* Records an error about the key that `path` leads to. `found` is a stack index, 0 for none. */
void tc_read_mistake(struct tc_reader *r, const char *path, const char *expected, int found);

/* Adds the list of names under `key` of the table, if there is one, to `list` (see tc_claim_names_add). */
void tc_claim_names_read(struct tc_reader *r, int table, const char *path, const char *key,
                         char list[static TC_CLAIM_NAMES_MAX]);

/* Records an error with its own sentence. */
void tc_read_fail(struct tc_reader *r, const char *path, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Records an error for a key of the table that is not in `known`; `what` names the table ("a scenario"). */
void tc_read_keys(struct tc_reader *r, int table, const char *path, const char *what, const char *const *known,
                  size_t count);

/* The same, with the names of a scope of lua/host/api/api.def. */
void tc_read_api_keys(struct tc_reader *r, int table, const char *path, const char *what, enum tc_api_scope scope);

/* Each reads `key` of the table at `table` (absolute index) if it exists, and returns whether it did. `path` leads to
 * the table ("" at the top) and is used in messages. */
bool tc_read_string(struct tc_reader *r, int table, const char *path, const char *key, char *to, size_t size);
bool tc_read_integer(struct tc_reader *r, int table, const char *path, const char *key, uint64_t min, uint64_t max,
                     uint64_t *to);
bool tc_read_number(struct tc_reader *r, int table, const char *path, const char *key, double min, double max,
                    double *to);
bool tc_read_seconds(struct tc_reader *r, int table, const char *path, const char *key, double min, double max,
                     uint64_t *to_ns);
/* Seconds up to TC_LATENCY_MAX_S; a missing key is a mistake. */
void tc_read_latency(struct tc_reader *r, int table, const char *path, const char *key, uint64_t *to_ns);
bool tc_read_choice(struct tc_reader *r, int table, const char *path, const char *key, const char *const *words,
                    size_t count, int *to);
/* quarantine.c: likewise for a date such as "2027-03-01". */
bool tc_read_date(struct tc_reader *r, int table, const char *key, char to[static 11]);

/* The boolean under `key`; false if it is missing. Another value is a mistake at the path `place`. */
bool tc_read_flag(struct tc_reader *r, int table, const char *key, const char *place, const char *expected);
/* Pushes the table under `key` and returns true; nothing is pushed otherwise. */
bool tc_read_table(struct tc_reader *r, int table, const char *path, const char *key, const char *expected);

/* scenario_extends.c: completes the cluster at `table` with the entries of the files that it builds on. */
void tc_cluster_extend(struct tc_reader *r, int table, struct tc_cluster_spec *spec);

/* scenario_cluster.c: sets the defaults; reads the declared cluster or reference table at `table`. */
void tc_scenario_cluster_defaults(struct tc_cluster_spec *spec, struct tc_load *load);
void tc_cluster_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec, struct tc_load *load);
/* Reads `reads`, `consistency` and the entries that go with them; the size of the cluster must be known. */
void tc_reads_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec);
void tc_load_read(struct tc_reader *r, int table, const char *path, struct tc_load *load);
void tc_chain_load_read(struct tc_reader *r, int table, struct tc_chain_load *load);
/* The protocol with this name; a protocol file is read first, with its schemas in that folder ("": beside the file that
 * is read). `out` is its name. */
void tc_read_protocol(struct tc_reader *r, const char *path, const char *name, const char *schemas,
                      char out[static TC_NAME_MAX]);

/* scenario_start.c: copies what the cluster's table at `cluster` says of all replicas into that of replica `id`, unless
 * it has its own. A function is called with the id. */
void tc_start_inherit(struct tc_reader *r, int cluster, int replica, uint32_t id);
/* Reads how a process is started; the table at `table` is a replica's or the load's. */
void tc_start_read(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start);
/* Reads `follower` of one node. */
void tc_votes_read(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node);
/* Sets the cluster's follower_count once all nodes are read, and fails unless the followers come last. */
void tc_followers_count(struct tc_reader *r, struct tc_cluster_spec *spec);
/* Reads `powers`: one for each node, one for each that votes, or no list. */
void tc_powers_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec);
/* Reads the list of a replica's other ports. */
void tc_ports_read(struct tc_reader *r, int table, const char *path, uint16_t ports[static TC_PORTS_MAX]);
/* Reads the network; checks that all replicas have a command, or none. */
void tc_start_check(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec);

/* scenario_upgrade.c: reads `upgrade` and `join` of the replica at `table`. */
void tc_other_starts_read(struct tc_reader *r, int table, struct tc_cluster_node *node);
/* Reads `planned_stop`, and `upgrade` of reference { … }. */
void tc_upgrades_read(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec);

/* scenario_tls.c: reads `tls` of the table at `table`, a replica's or the load's. */
void tc_tls_spec_read(struct tc_reader *r, int table, const char *path, struct tc_tls_spec *tls);
/* Checks that all replicas have a certificate, or none. */
void tc_tls_spec_check(struct tc_reader *r, int cluster, const struct tc_cluster_spec *spec);

/* ---- protocol_model.c ---- */

/* Reads `settings` of the table at `table`, as JSON. */
void tc_settings_read(struct tc_reader *r, int table, char out[static TC_SETTINGS_SIZE]);
/* Whether the file has the words `model "name" {`. */
bool tc_model_is_declared(const struct tc_source *source);
/* Completes a scenario with its defaults to that of a model without an attack. `has_cluster`: the model has its own
 * `cluster`. Errors as tc_protocol_file_load. */
int tc_model_scenario(const char *lua_dir, const char *path, struct tc_scenario *out, bool *has_cluster,
                      struct tc_error *err);

/* ---- protocol_defaults.c ---- */

/* Adds the `defaults` of the protocol's file, if it has one, to the cluster's table where that lacks them. */
void tc_cluster_add_defaults(struct tc_reader *r, int cluster, const char *protocol);

/* ---- scenario_described.c ---- */

/* Fills in the keys and certificates that the replica lacks from its `home`, where the protocol's file says how. */
void tc_home_files_read(struct tc_reader *r, const char *path, const char *protocol, struct tc_cluster_node *node);
/* Likewise the clients' certificate, from `home` in the table of `load`. */
void tc_client_home_read(struct tc_reader *r, int load, struct tc_cluster_spec *spec);
/* Reads `adapter`. */
void tc_adapter_spec_read(struct tc_reader *r, int cluster, struct tc_adapter_spec *adapter);

#define TC_LATENCY_MAX_S 1000.0 /* seconds */

/* scenario_links.c: reads the words of TC_API_LINKS from the table at `path`. Its pairs name replicas and clients of
 * `cluster`. */
void tc_conditions_read(struct tc_reader *r, int table, const char *path, const struct tc_cluster *cluster,
                        struct tc_links_spec *to);
/* Reads the `links` of a cluster. */
void tc_links_read(struct tc_reader *r, int table, struct tc_cluster_spec *spec);
/* The model's name of the latency under `key`, which is left on the stack; NULL (nothing pushed) if there is none. A
 * number means constant(seconds). */
const char *tc_model_push(struct tc_reader *r, int table, const char *path, const char *key, const char *expected);
/* uniform(least, most) at `table`. */
void tc_uniform_read(struct tc_reader *r, int table, const char *path, uint64_t *least_ns, uint64_t *most_ns);

/* scenario_regions.c: reads the latency regions { … } at `table`. Adds the regions' names to `names`. */
void tc_regions_read(struct tc_reader *r, int table, const char *path, struct tc_link_latency *latency,
                     char names[static TC_LINKS_TEXT]);

/* scenario_models.c: reads network, disk and clocks of the scenario at `table`, for the simulation. They may refer to
 * the replicas and clients of `cluster`. */
void tc_models_read(struct tc_reader *r, int table, const struct tc_cluster *cluster, struct tc_world_spec *world);

/* scenario_thresholds.c: reads `thresholds` of the table `from` and adds them to `list`. */
void tc_thresholds_read(struct tc_reader *r, int from, const char *path, struct tc_threshold_spec *list,
                        uint32_t *count);

/* scenario_thresholds.c: records an error unless the table at `table` has exactly the keys 1 to N. */
void tc_read_list(struct tc_reader *r, int table, const char *path);

/* If the table on top stands for a service of the reader's file, messages get the line of that service. */
void tc_read_service_line(struct tc_reader *r);

/* ---- overrides.c: the values of --set (overrides.h) ---- */

enum tc_override_table { TC_OVERRIDE_NONE, TC_OVERRIDE_SCENARIO, TC_OVERRIDE_CLUSTER };

/* tc_api_open, and `parameter`. */
void tc_overrides_open_api(lua_State *L);
bool tc_overrides_exist(void);
/* Writes the overrides that belong to this kind of table into the one at `table`. */
void tc_overrides_write(struct tc_reader *r, int table, enum tc_override_table which);
/* The same for the cluster of a scenario or model at `index` (absolute), unless --cluster replaces it. With `can_make`
 * nil becomes reference {} if there is something to write; that needs a sandbox of tc_config_run. */
void tc_overrides_write_own_cluster(struct tc_reader *r, int index, bool can_make);

/* scenario_sweep.c: reads the scenario's sweep, if there is one. */
void tc_sweep_read(struct tc_reader *r, int table, struct tc_sweep_spec *sweep);

/* A list of texts; its row is NULL if the key is not given. */
struct tc_texts tc_texts_read(struct tc_reader *r, int table, const char *path, const char *key);

/* ---- scenario_location.c ---- */

/* Reads `at` and `log` of a replica. */
void tc_location_read(struct tc_reader *r, int table, const char *path, struct tc_cluster_node *node);

#endif
