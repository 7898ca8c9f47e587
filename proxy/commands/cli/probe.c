/* turncoat probe: reads the cluster, the probes, the map and the options into the spec of its source. */
#include "command.h"
#include "runner.h"

#include "lua/host/config/compose_output.h"
#include "lua/host/config/gaps.h"
#include "proxy/base/formats.h"
#include "proxy/base/random.h"
#include "proxy/base/virtual.h"
#include "proxy/nodes/start/names.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/repeat.h"
#include "proxy/runner/sources/probe/map.h"
#include "proxy/runner/sources/probe/map_file.h"
#include "proxy/runner/work/plain.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define SCENARIO  "correct" /* its cluster and load are used; the probes take the place of its attack and phases */
#define NO_MAP    "none"
#define MAP_NEEDS "the map of reactions needs replicas that turncoat starts in virtual time, or the simulation"

struct parts {
    struct tc_arguments arguments; /* as the runs get them */
    struct tc_scenario scenario;
    char scenario_name[TC_NAME_MAX];
    const struct tc_world *world;
    json_t *spec, *result;  /* the result belongs to the spec */
    bool is_map_demanded;   /* by an option or operand, and not only because its file exists */
    char file[TC_PATH_MAX]; /* of the map; "": none is read or written */
};

static struct parts parts; /* too large for the stack */

/* A protocol that has a scenario of its own, as one without a simulated replica does, gets that scenario's cluster. */
static int load_cluster(const char *lua_dir, struct parts *p, struct tc_error *err)
{
    const char *protocol = p->arguments.values[TC_OPTION_PROTOCOL];
    struct tc_error ignored = {0};
    int status = TC_ENOT_FOUND;
    if (protocol && !tc_script_is_path(protocol) && !tc_arguments_has(&p->arguments, TC_OPTION_CLUSTER)) {
        tc_scenario_name_on(protocol, SCENARIO, p->scenario_name);
        status = tc_scenario_load(lua_dir, p->scenario_name, &p->scenario, &ignored);
    }
    if (status == 0) {
        p->arguments.values[TC_OPTION_PROTOCOL] = NULL;
    } else {
        snprintf(p->scenario_name, sizeof p->scenario_name, SCENARIO);
        status = tc_scenario_load(lua_dir, SCENARIO, &p->scenario, err);
    }
    return status < 0 ? status : tc_command_apply(&p->arguments, lua_dir, &p->scenario, err);
}

/* ---- the map ---- */

/* Beside the cluster file, or in the cluster's directory. Without --cluster, in the current directory. */
static void name_default_file(const struct tc_arguments *a, char file[static TC_PATH_MAX])
{
    const char *cluster = tc_arguments_text(a, TC_OPTION_CLUSTER, "");
    struct stat status;
    if (stat(cluster, &status) == 0 && S_ISDIR(status.st_mode))
        snprintf(file, TC_PATH_MAX, "%s/" TC_MAP_FILE, cluster);
    else
        snprintf(file, TC_PATH_MAX, "%.*s" TC_MAP_FILE, tc_folder_len(cluster), cluster);
}

static int choose_file(const struct tc_arguments *a, bool has_part, struct parts *p, struct tc_error *err)
{
    const char *given = a->values[TC_OPTION_BASELINE];
    const bool has_no_file = tc_arguments_has(a, TC_OPTION_AGAINST) || (given ? strcmp(given, NO_MAP) == 0 : has_part);
    const bool is_selective = a->operand_count > 0 || tc_arguments_has(a, TC_OPTION_ASK);
    if (has_part && tc_arguments_has(a, TC_OPTION_UPDATE))
        return tc_error_set(err, TC_EUSAGE, "--update writes the whole map, so it cannot be combined with --ask");
    if (has_no_file && tc_arguments_has(a, TC_OPTION_UPDATE))
        return tc_error_set(err, TC_EUSAGE,
                            "--update writes the map's file, and --against and --baseline none use none");
    if (has_no_file || (is_selective && !p->is_map_demanded && !given))
        return 0;
    if (given && (!*given || strlen(given) >= sizeof p->file))
        return tc_error_set(err, TC_EUSAGE, "--baseline expects a path of 1 to %zu bytes", sizeof p->file - 1);
    if (given)
        snprintf(p->file, sizeof p->file, "%s", given);
    else
        name_default_file(a, p->file);
    p->is_map_demanded |= given != NULL;
    return 0;
}

/* Sets `map` of the spec, and `reactions` of the result. */
static void describe_map(const struct tc_arguments *a, struct parts *p, json_t *base, json_t *part)
{
    char path[PATH_MAX];
    const char *against = tc_arguments_text(a, TC_OPTION_AGAINST, "");
    json_t *reactions = json_pack("{s:b, s:b}", "compared", base || *against, "written", false);
    json_t *map = json_pack("{s:O*, s:O*, s:i, s:b, s:b, s:s}", "base", base, "part", part, "n",
                            (int)p->scenario.cluster.cluster.n, "updates", tc_arguments_has(a, TC_OPTION_UPDATE),
                            "is_first", !base && p->file[0] && tc_arguments_has(a, TC_OPTION_BASELINE), "base_option",
                            base ? "baseline" : "against");
    tc_json_set_text(map, "base_path", tc_repeat_resolve(base ? p->file : against, path));
    tc_json_set_text(map, "against", against);
    tc_json_set_text(map, "program", a->values[TC_OPTION_PROGRAM]);
    tc_json_set(p->spec, "map", map);
    tc_json_set_text(reactions, "against", against);
    tc_json_set_text(reactions, "file", p->file);
    tc_json_set_text(reactions, "part", part ? a->values[TC_OPTION_ASK] : NULL);

    tc_json_set(p->result, "reactions", reactions);
}

/* `has_probes`: an operand names a probe with questions. Without keys, every variant would be refused for its signature
 * alone. */
static int load_map(const struct tc_arguments *a, bool has_probes, struct parts *p, struct tc_error *err)
{
    const struct tc_cluster_spec *cluster = &p->scenario.cluster;
    const struct tc_protocol *protocol = tc_protocol_find(cluster->protocol);
    const char *asked = a->operand_count > 0 && !has_probes ? a->values[TC_OPTION_ASK] : NULL;
    json_auto_t *base = NULL, *part = NULL;
    p->is_map_demanded |= tc_arguments_has(a, TC_OPTION_UPDATE) || tc_arguments_has(a, TC_OPTION_AGAINST);
    int status = asked ? tc_map_parse_part(asked, &part, err) : 0;
    if (status == 0)
        status = choose_file(a, part != NULL, p, err);
    if (status == 0 && p->file[0])
        status = tc_map_read(p->file, cluster->protocol, cluster->cluster.n, &base, err);
    if (status < 0 && (status != TC_ENOT_FOUND || part))
        return status;
    *err = (struct tc_error){0};
    if (!p->is_map_demanded && !base)
        return 0;
    if (protocol && protocol->is_undecoded)
        return tc_error_set(
            err, TC_EUSAGE,
            "the map of reactions needs the fields of messages; 'turncoat init' writes a protocol file");
    if (tc_json_find(json_object_get(p->result, "untested"), "name", TC_GAP_KEY))
        return tc_error_set(err, TC_EUSAGE,
                            "the map of reactions signs its variants, so it needs `key` in the cluster file");
    describe_map(a, p, base, part);
    return 0;
}

/* ---- the tests ---- */

/* Begins the spec, with its questions and its map. The caller releases it, also after an error. */
static int load_tests(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    json_auto_t *probes = json_array();
    memset(p, 0, sizeof *p);
    p->arguments = *a;
    p->spec = json_pack("{s:s, s:[], s:{s:[], s:[], s:[], s:s}}", "source", tc_probe_source.name, "questions", "result",
                        "questions", "findings", "notes", "error", "");
    p->result = json_object_get(p->spec, "result");
    if (a->operand_count > TC_PROBE_FILES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d probes", TC_PROBE_FILES_MAX);
    for (size_t i = 0; i < a->operand_count; i++)
        if (strcmp(a->operands[i], TC_MAP_NAME) != 0)
            tc_argv_add(probes, a->operands[i], NULL);
    p->is_map_demanded = json_array_size(probes) < a->operand_count;
    int status = load_cluster(tc_command_lua_dir(a), p, err);
    if (status < 0)
        return status;
    tc_json_set(p->result, "untested",
                tc_gaps_list(tc_protocol_find(p->scenario.cluster.protocol), &p->scenario.cluster));
    status = load_map(a, json_array_size(probes) > 0, p, err);
    json_t *questions = json_object_get(p->spec, "questions");
    const struct tc_probe_choice choice = {.lua_dir = tc_command_lua_dir(a),
                                           .scenario = &p->scenario,
                                           .probes = probes,
                                           .wanted = tc_arguments_text(a, TC_OPTION_ASK, ""),
                                           .waived = tc_arguments_text(a, TC_OPTION_WAIVE, ""),
                                           .has_map = tc_json_has(p->spec, "map")};
    if (status == 0 && (a->operand_count == 0 || json_array_size(probes) > 0))
        status = tc_probe_plan(&choice, questions, json_object_get(p->result, "notes"), err);
    tc_json_set_text(p->spec, "waived", choice.waived);
    tc_json_set_text(p->spec, "required", a->values[TC_OPTION_REQUIRE]);
    return status < 0 ? status : tc_probe_check_names(questions, "require", tc_json_string(p->spec, "required"), err);
}

/* The map and the probes count as files of the command. */
static int hash_files(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const json_t *questions = json_object_get(p->spec, "questions");
    uint64_t hash = tc_plain_hash(json_object_get(json_object_get(p->spec, "map"), "base"));
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const char *path = tc_json_string(json_array_get(questions, i), "path");
        if (!tc_json_is(json_array_get(questions, i + 1), "path", path))
            hash = tc_random_mix(hash, tc_command_hash_script(path));
    }
    const int status = tc_command_hash_content(&p->scenario, tc_command_lua_dir(a), &hash, err);
    tc_json_set(p->spec, "content", json_sprintf("%016llx", (unsigned long long)hash));
    return status;
}

/* ---- the runs ---- */

static void add_shared_option(json_t *words, char line[static TC_SHELL_LINE_MAX], const char *option, const char *value)
{
    tc_argv_add(words, option, value);
    tc_shell_option(line, TC_SHELL_LINE_MAX, option + strlen("--"), value);
}

static void set_update_command(const struct tc_arguments *a, const struct parts *p, const char *options)
{
    char line[TC_SHELL_LINE_MAX], usual[TC_PATH_MAX];
    snprintf(line, sizeof line, "turncoat probe%s%s", *options ? " " : "", options);
    name_default_file(a, usual);
    if (strcmp(usual, p->file) != 0)
        tc_shell_option(line, sizeof line, "baseline", p->file);
    tc_json_set(json_object_get(p->result, "reactions"), "update", json_sprintf("%s --update", line));
}

/* Runs do not get --known, because they must be the same with and without it. */
static void write_words(const struct tc_arguments *a, struct parts *p)
{
    static const enum tc_option_id passed[] = {TC_OPTION_CLUSTER,   TC_OPTION_PROTOCOL, TC_OPTION_BUG,
                                               TC_OPTION_REPLICAS,  TC_OPTION_CLIENTS,  TC_OPTION_PROGRAM,
                                               TC_OPTION_BEFORE,    TC_OPTION_AFTER,    TC_OPTION_WAIVE,
                                               TC_OPTION_INTERCEPT, TC_OPTION_POLL,     TC_OPTION_LUA_DIR};
    char line[TC_SHELL_LINE_MAX] = "", word[32];
    json_t *words = json_pack("[s, s]", "run", p->scenario_name), *own = json_array();
    /* Each decision outside the questions costs processor time. Only the real clock needs a margin. */
    const char *phase = !p->world->has_virtual_time ? "0.5s" : p->world->has_processes ? "0.1s" : "0.01s";
    const double timer_s = (double)p->scenario.cluster.cluster.view_timeout_ns / 1e9;
    const double before_s = timer_s / (p->world->has_virtual_time ? 10 : 4);
    snprintf(word, sizeof word, "%gs", before_s);
    if (!tc_arguments_has(a, TC_OPTION_BEFORE))
        tc_argv_add(words, "--before", before_s > 0.5 ? word : phase);
    if (!tc_arguments_has(a, TC_OPTION_AFTER))
        tc_argv_add(words, "--after", phase);
    for (const enum tc_option_id *id = passed; id < passed + sizeof passed / sizeof *passed; id++) {
        snprintf(word, sizeof word, "--%s", tc_options[*id].name);
        if (tc_arguments_has(&p->arguments, *id))
            tc_argv_add(*id == TC_OPTION_PROGRAM || *id == TC_OPTION_WAIVE ? own : words, word,
                        tc_options[*id].argument ? a->values[*id] : NULL);
        if (tc_arguments_has(a, *id))
            tc_command_repeat_option(a, *id, p->world, line, sizeof line);
    }
    if (p->file[0])
        set_update_command(a, p, line);
    if (tc_arguments_has(a, TC_OPTION_ENVIRONMENT)) /* a question's command names the copy in its own run */
        tc_argv_add(words, "--environment", a->values[TC_OPTION_ENVIRONMENT]);
    add_shared_option(words, line, "--world", p->world->name);
    if (tc_json_has(p->spec, "date"))
        add_shared_option(words, line, "--date", tc_json_string(p->spec, "date"));
    add_shared_option(own, line, "--seed", tc_json_string(p->spec, "seed"));
    tc_json_set(p->spec, "words", words);
    tc_json_set(p->spec, "own_words", own);
    tc_json_set(p->spec, "repeat_with", tc_json_text(line));
}

static int describe_runs(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const struct tc_cluster_spec *cluster = &p->scenario.cluster;
    char date[TC_VIRTUAL_DATE_SIZE];
    int64_t date_s = tc_virtual_default_date(time(NULL));
    uint64_t seed;
    int status = tc_command_seed(a, &seed, err);
    if (status < 0 || (status = tc_command_select_world(a, cluster, &p->world, err)) < 0)
        return status;
    const bool can_renew = tc_command_can_renew(a, cluster), can_repeat = p->world->can_repeat && can_renew;
    if (p->is_map_demanded && !can_repeat)
        return tc_error_set(err, TC_EUSAGE, MAP_NEEDS);
    if (tc_json_has(p->spec, "map") && !can_repeat)
        return tc_error_set(err, TC_EUSAGE,
                            "%s cannot be checked: " MAP_NEEDS ". To ask only the questions, add --baseline " NO_MAP,
                            p->file);
    if (tc_arguments_has(a, TC_OPTION_DATE) && tc_virtual_parse_date(a->values[TC_OPTION_DATE], &date_s, err) < 0)
        return TC_EUSAGE;
    const bool wants_date = tc_arguments_has(a, TC_OPTION_DATE) && tc_arguments_has(a, TC_OPTION_WORLD);
    if (!p->world->has_machines && (wants_date || tc_arguments_has(a, TC_OPTION_POLL)))
        return tc_error_set(err, TC_EUSAGE, "--date and --poll expect --world virtual");
    bool restarts_unseen = false;
    for (uint32_t i = 0; !can_renew && i < cluster->cluster.n; i++)
        restarts_unseen |= tc_way_has_engine(tc_location_way(cluster->nodes[i].at));
    const int need = (int)tc_command_find_need(a, cluster, p->world);
    json_object_update_new(p->spec, json_pack("{s:i, s:b, s:b, s:b, s:b}", "need", need, "can_renew", can_renew,
                                              "can_repeat", can_repeat, "restarts_unseen", restarts_unseen,
                                              "keeps_runs", tc_arguments_has(a, TC_OPTION_VERBOSE)));
    tc_command_set_seed(p->spec, seed, p->world->has_machines ? tc_virtual_format_date(date_s, date) : NULL);
    write_words(a, p);
    return 0;
}

/* ---- the result ---- */

static void describe_subject(const struct parts *p, struct tc_buf *out)
{
    const struct tc_cluster_spec *spec = &p->scenario.cluster;
    const struct tc_registry_row *row = tc_registry_find(spec->protocol);
    tc_buf_format(out, "%s, %u replicas (f=%u), ", spec->protocol, spec->cluster.n, spec->cluster.f);
    if (!spec->start)
        tc_buf_format(out, "%s %s", tc_json_true(p->spec, "can_renew") ? "started from" : "already running,",
                      spec->path);
    else
        tc_buf_add(out, !row || !row->replica ? "set up by turncoat"
                        : row->is_model       ? "a model"
                                              : "turncoat's own reference replicas");
    if (spec->bug[0])
        tc_buf_format(out, " with the seeded bug %s", spec->bug);
    if (spec->program[0])
        tc_buf_format(out, ", program %s", spec->program);
}

static void describe_result(const struct tc_arguments *a, const struct parts *p)
{
    char started[32];
    struct tm utc;
    const time_t now = time(NULL);
    const size_t count = json_array_size(json_object_get(p->spec, "questions"));
    const bool has_map = tc_json_has(p->spec, "map");
    TC_AUTO(tc_buf) subject = {0}, head = {0};
    strftime(started, sizeof started, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
    describe_subject(p, &subject);
    tc_json_set(p->spec, "folder", json_sprintf("probe-%s", p->scenario.cluster.protocol));
    const char *const texts[][2] = {{"version", TC_VERSION},
                                    {"name", tc_json_string(p->spec, "folder")},
                                    {"protocol", p->scenario.cluster.protocol},
                                    {"subject", tc_buf_get(&subject)},
                                    {"assumed", tc_compose_join_notes(&p->scenario.cluster)},
                                    {"bug", p->scenario.cluster.bug},
                                    {"world", p->world->name},
                                    {"seed", tc_json_string(p->spec, "seed")},
                                    {"command", a->line},
                                    {"started", started}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        tc_json_set(p->result, texts[i][0], tc_json_text(texts[i][1]));
    tc_json_set(p->result, "format", json_integer(tc_format_number(TC_FORMAT_PROBE)));
    json_auto_t *names = tc_cluster_names(&p->scenario.cluster);
    tc_names_store(p->result, names);
    tc_buf_format(&head, "probe     %s%s", has_map ? "the map of reactions" : "", has_map && count > 0 ? " and " : "");
    if (count > 0 || !has_map)
        tc_buf_counted(&head, count, "question");
    tc_buf_format(&head, " · %s\nseed      %s\n", p->world->label, tc_json_string(p->spec, "seed"));
    tc_json_set(p->spec, "head", tc_json_text(tc_buf_get(&head)));
}

json_t *tc_command_describe_probe(const struct tc_arguments *a, struct tc_error *err)
{
    if (load_tests(a, &parts, err) < 0 || describe_runs(a, &parts, err) < 0 || hash_files(a, &parts, err) < 0) {
        json_decref(parts.spec);
        return NULL;
    }
    describe_result(a, &parts);
    return parts.spec;
}

/* ---- the command ---- */

static int list_questions(const struct tc_arguments *a, struct tc_error *err)
{
    const int status = load_tests(a, &parts, err);
    const json_t *questions = status == 0 ? json_object_get(parts.spec, "questions") : NULL;
    size_t width = 0;
    TC_JSON_EACH (item, questions)
        if (strlen(tc_json_string(item, "name")) > width)
            width = strlen(tc_json_string(item, "name"));
    TC_JSON_EACH (item, questions) {
        if (item_at == 0 || !tc_json_is(json_array_get(questions, item_at - 1), "probe", tc_json_string(item, "probe")))
            printf("%s\n", tc_json_string(item, "probe"));
        printf("  %-*s  %s\n", (int)width, tc_json_string(item, "name"), tc_json_string(item, "text"));
    }
    json_decref(parts.spec);
    return status;
}

/* Lets a dry run of the first probe print the plan for a running cluster, and returns its exit code. A gate learns from
 * the run directory that the probe does not fit. */
static int show_plan(const struct tc_arguments *a, const json_t *spec, struct tc_error *err)
{
    const json_t *first = json_array_get(json_object_get(spec, "questions"), 0);
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT) && tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_error_set(err, TC_EUSAGE,
                            "--dry-run shows the plan for a running cluster, so it expects --intercept");
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT) || !first)
        return 0;
    json_auto_t *words = tc_probe_make_words(spec, TC_PROBE_RUN_QUESTIONS, tc_json_string(first, "path"));
    tc_argv_add(words, "--dry-run", NULL);
    tc_argv_add(words, "--quiet", NULL);
    if (tc_arguments_has(a, TC_OPTION_RUN_DIR) && !tc_arguments_has(a, TC_OPTION_RESUME))
        tc_argv_add(words, "--run-dir", a->values[TC_OPTION_RUN_DIR]);
    return tc_command_run_foreground(words);
}

/* Listing the questions takes a while. Only a resumed command needs them again, with its own seed. */
static json_t *get_described(const struct tc_arguments *a, struct tc_error *err)
{
    return tc_arguments_has(a, TC_OPTION_RESUME) ? tc_command_describe_probe(a, err) : json_incref(parts.spec);
}

int tc_command_probe(const struct tc_arguments *a, struct tc_error *err)
{
    if (tc_arguments_has(a, TC_OPTION_LIST))
        return list_questions(a, err);
    json_auto_t *spec = tc_command_describe_probe(a, err);
    const int status = spec ? show_plan(a, spec, err) : err->code;
    if (status != 0 || tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return status;
    if (!tc_arguments_has(a, TC_OPTION_QUIET)) {
        printf("cluster   %s\n", tc_json_string(parts.result, "subject"));
        tc_cluster_print_names(&parts.scenario.cluster);
        tc_compose_print_notes(&parts.scenario.cluster);
    }
    return tc_command_run_tests(a, get_described, err);
}
