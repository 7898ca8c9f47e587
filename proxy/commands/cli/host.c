/* What the runner's workers need of the command line: they get words, as a user would type them. */
#include "command.h"
#include "finding.h"
#include "runner.h"
#include "sweep.h"

#include "lua/host/config/overrides.h"
#include "lua/host/config/protocol_file.h"
#include "lua/host/config/protocol_files.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "proxy/nodes/running/running.h"
#include "proxy/run/run.h"
#include "reports/failure.h"
#include "reports/findings/known.h"
#include "reports/json.h"
#include "reports/replica_names.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MAX     1024
#define LIBRARY_DEPTH 3 /* as in probes/lib/scene.lua */

/* ---- from words ---- */

/* The arguments are static, and keep the words alive. */
static int read_words(const json_t *words, const struct tc_arguments **out, struct tc_error *err)
{
    static struct tc_arguments arguments;
    static char program[] = "turncoat", *argv[WORDS_MAX + 2] = {program};
    static json_t *kept;
    const int argc = (int)json_array_size(words) + 1;
    *out = &arguments;
    if (json_array_size(words) > WORDS_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a command of at most %d words", WORDS_MAX);
    if (!kept) /* the first words of this fork */
        tc_protocol_files_forget();
    json_decref(kept);
    kept = json_deep_copy(words);
    for (int i = 1; i < argc; i++) {
        argv[i] = (char *)json_string_value(json_array_get(kept, (size_t)i - 1));
        if (!argv[i])
            return tc_error_set(err, TC_EMEMORY, "no memory for a command");
    }
    const int status = tc_arguments_parse(argc, argv, &arguments, err);
    return status < 0 ? status : tc_command_prepare(argc, argv, &arguments, err);
}

static int run_words(const json_t *words)
{
    const struct tc_arguments *a;
    struct tc_error err = {0};
    tc_known_reset();
    tc_names_set_current(NULL);
    int status = read_words(words, &a, &err);
    if (status == 0 && tc_arguments_has(a, TC_OPTION_INTERCEPT))
        tc_command_survive();
    if (status == 0)
        status = a->command == TC_COMMAND_PROBE ? tc_command_probe(a, &err) : tc_command_run_once(a, &err);
    tc_running_close();
    (void)fflush(stdout);
    if (status < 0)
        tc_failure_print(err.text[0] ? err.text : tc_error_text(status));
    return status < 0 ? tc_error_exit(status) : status;
}

static int load_words(const json_t *words, struct tc_run_request *request, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_decisions_header header;
    const struct tc_arguments *a;
    int status = read_words(words, &a, err);
    if (status < 0 || (status = tc_command_load(a, &scenario, err)) < 0 ||
        (status = tc_command_request(a, &scenario, request, err)) < 0)
        return status;
    tc_command_header(a, request->named, &header);
    request->header = &header;
    return 0;
}

static json_t *describe_words(const json_t *words, struct tc_error *err)
{
    static tc_describe_fn *const describers[TC_COMMAND_COUNT] = {
        [TC_COMMAND_RUN] = tc_command_describe_run,
        [TC_COMMAND_PROBE] = tc_command_describe_probe,
        [TC_COMMAND_HUNT] = tc_command_describe_hunt,
    };
    const struct tc_arguments *a;
    if (read_words(words, &a, err) < 0)
        return NULL;
    if (!describers[a->command]) {
        tc_error_set(err, TC_EUSAGE, "expected the command run, probe or hunt, found %s", tc_commands[a->command].name);
        return NULL;
    }
    json_t *spec = describers[a->command](a, err);
    return tc_command_set_budget(a, spec, err);
}

const struct tc_host tc_command_host = {run_words, load_words, describe_words};

int tc_command_run_foreground(const json_t *words)
{
    int status = 0;
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        const int code = run_words(words);
        (void)fflush(NULL);
        _exit(code);
    }
    if (child < 0 || TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) < 0)
        return tc_error_exit(TC_EIO);
    return WIFEXITED(status) ? WEXITSTATUS(status) : tc_error_exit(TC_EINTERRUPTED);
}

/* ---- to words ---- */

static bool is_listed(const enum tc_option_id *list, enum tc_option_id option)
{
    while (list && *list != TC_OPTION_COUNT && *list != option)
        list++;
    return list && *list == option;
}

static void add_option(json_t *words, enum tc_option_id option, const char *value)
{
    char name[TC_NAME_MAX], shown[TC_OVERRIDE_TEXT_MAX];
    (void)snprintf(name, sizeof name, "--%s", tc_options[option].name);
    if (option == TC_OPTION_SET)
        value = tc_overrides_show(value, shown);
    else if (option == TC_OPTION_ON_FINDING)
        value = TC_SHELL_WITHHELD;
    tc_argv_add(words, name, tc_options[option].argument ? value : NULL);
}

/* Adds each value of an option that may be given several times. False: it is no such option. */
static bool add_values(const struct tc_arguments *a, enum tc_option_id option, json_t *words)
{
    const size_t before = json_array_size(words);
    for (size_t i = 0; option == TC_OPTION_ARG && i < a->arg_count; i++)
        add_option(words, option, a->args[i]);
    for (size_t i = 0; option == TC_OPTION_THRESHOLD && i < a->threshold_count; i++)
        add_option(words, option, a->thresholds[i]);
    for (size_t i = 0; option == TC_OPTION_SET && i < a->set_count; i++)
        add_option(words, option, a->sets[i]);
    for (size_t i = 0; i < a->listed_count; i++)
        if (a->listed[i].option == option)
            add_option(words, option, a->listed[i].value);
    return json_array_size(words) > before;
}

void tc_command_add_words(const struct tc_arguments *a, const enum tc_option_id *omitted, json_t *words)
{
    static const enum tc_option_id own[] = {TC_OPTION_JOBS,  TC_OPTION_SHARD,   TC_OPTION_BUDGET, TC_OPTION_RESUME,
                                            TC_OPTION_OUT,   TC_OPTION_RUN_DIR, TC_OPTION_JUNIT,  TC_OPTION_COLOR,
                                            TC_OPTION_QUIET, TC_OPTION_VERBOSE, TC_OPTION_KNOWN,  TC_OPTION_SEED,
                                            TC_OPTION_DATE,  TC_OPTION_COUNT};
    for (enum tc_option_id option = 0; option < TC_OPTION_COUNT; option++)
        if (!is_listed(own, option) && !is_listed(omitted, option) && !add_values(a, option, words) &&
            tc_arguments_has(a, option))
            add_option(words, option, a->values[option]);
}

json_t *tc_command_list_withheld(const struct tc_arguments *a)
{
    json_t *withheld = json_object();
    for (size_t i = 0; i < a->set_count; i++) {
        char word[TC_OVERRIDE_TEXT_MAX];
        (void)snprintf(word, sizeof word, "%.*s=" TC_SHELL_WITHHELD, (int)strcspn(a->sets[i], "="), a->sets[i]);
        json_object_set_new_nocheck(withheld, word, json_string_nocheck(a->sets[i]));
    }
    if (tc_arguments_has(a, TC_OPTION_ON_FINDING))
        json_object_set_new(withheld, TC_SHELL_WITHHELD, json_string_nocheck(a->values[TC_OPTION_ON_FINDING]));
    return withheld;
}

/* ---- to a spec ---- */

void tc_command_set_seed(json_t *spec, uint64_t seed, const char *date)
{
    tc_json_set(spec, "seed", json_sprintf("0x%08" PRIx64, seed));
    tc_json_set_text(spec, "date", date);
}

json_t *tc_command_set_budget(const struct tc_arguments *a, json_t *spec, struct tc_error *err)
{
    uint64_t budget_ns = 0;
    if (!spec || !tc_arguments_has(a, TC_OPTION_BUDGET))
        return spec;
    int status = tc_arguments_time_ns(a, TC_OPTION_BUDGET, 0, &budget_ns, err);
    if (status == 0 && budget_ns == 0)
        status = tc_error_set(err, TC_EUSAGE, "--budget expects a time greater than 0");
    tc_json_set(spec, "budget_ns", tc_json_count(budget_ns));
    if (status < 0)
        json_decref(spec);
    return status < 0 ? NULL : spec;
}

/* Hashes the Lua files up to `depth` levels below the directory, without the directory's own path. */
static uint64_t hash_modules(const char *dir, int depth)
{
    uint64_t hash = 0;
    TC_AUTO_TREE tree = tc_files_walk(dir, FTS_LOGICAL);
    for (FTSENT *entry; tree && (entry = fts_read(tree));) {
        const char *path = entry->fts_path, *suffix = strrchr(entry->fts_name, '.');
        uint64_t of_file;
        if (entry->fts_info == FTS_D && entry->fts_level == depth)
            (void)fts_set(tree, entry, FTS_SKIP);
        if (entry->fts_info == FTS_F && suffix && strcmp(suffix, ".lua") == 0 &&
            tc_decisions_content(&path, 1, &of_file, NULL) == 0)
            hash = tc_random_mix(tc_random_mix_text(hash, entry->fts_name), of_file);
    }
    return hash;
}

uint64_t tc_command_hash_library(const char *lua_dir)
{
    return hash_modules(lua_dir, LIBRARY_DEPTH);
}

/* A script may load a module in the middle of a run, so all that it could load count. */
uint64_t tc_command_hash_script(const char *path)
{
    char modules[TC_SUBPATH_MAX];
    uint64_t hash;
    if (!*path || tc_decisions_content(&path, 1, &hash, NULL) < 0)
        return 0;
    (void)snprintf(modules, sizeof modules, "%.*slib", tc_folder_len(path), path);
    return tc_random_mix(hash, hash_modules(modules, 1));
}

int tc_command_hash_content(const struct tc_scenario *scenario, const char *lua_dir, uint64_t *hash,
                            struct tc_error *err)
{
    char attack[TC_PATH_MAX] = "";
    const struct tc_protocol *protocol = tc_protocol_find(scenario->cluster.protocol);
    const char *const paths[] = {scenario->path, scenario->cluster.path,
                                 protocol ? tc_protocol_file_path(protocol) : ""};
    const int status = scenario->attack[0] ? tc_script_find(lua_dir, "attacks", scenario->attack, attack, err) : 0;
    if (status < 0)
        return status;
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        uint64_t of_file = 0;
        (void)tc_decisions_content(&paths[i], 1, &of_file, NULL); /* a directory of homes has no such hash */
        *hash = tc_random_mix(*hash, of_file);
    }
    *hash = tc_random_mix(*hash, tc_command_hash_script(attack));
    return 0;
}

enum tc_batch_need tc_command_find_need(const struct tc_arguments *a, const struct tc_cluster_spec *cluster,
                                        const struct tc_world *world)
{
    const bool shares_port = tc_arguments_has(a, TC_OPTION_METRICS);
    return world->has_virtual_time && tc_command_can_run_twice(a, cluster, world) && !shares_port
               ? TC_BATCH_NEEDS_CORE
               : TC_BATCH_NEEDS_MACHINE;
}
