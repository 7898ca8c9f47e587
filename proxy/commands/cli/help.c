/* turncoat help [NAME]: explains a command, an attack, a scenario, an oracle, a bug, a strategy, a protocol, or an
 * entry of the script API. */
#include "command.h"
#include "help_metrics.h"
#include "manual.h"

#include "injectors/adversary/adversary.h"
#include "lua/host/api/probe.h"
#include "lua/host/config/protocol_file.h"
#include "lua/host/config/scenario.h"
#include "lua/host/config/suite.h"
#include "lua/host/sandbox/sandbox.h"
#include "oracles/facts/oracles.h"
#include "proxy/base/names.h"
#include "proxy/runner/sources/draws/draws.h"
#include "reference/replica/bugs.h"
#include "reference/replica/replica.h"
#include "reports/advice.h"
#include "reports/buf.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef void print_fn(const struct tc_script_info *info, const char *run);

struct query {
    const char *name;
    bool found;
    print_fn *print; /* for the folder that is searched */
};

static const struct entry {
    const char *kind, *name, *text, *needs;
} entries[] = {
#define TC_ENTRY(kind, name, text, needs) {kind, name, text, needs},
#include "catalogue.def"
};

static void print_labelled(const char *label, const char *text)
{
    printf("%-10s", label);
    tc_print_folded(text, 10, 100);
}

/* Prints what catalogue.def says of the name, with `label` before it. False if it says nothing. */
static bool print_entry(const char *kind, const char *name, const char *label)
{
    for (size_t i = 0; i < sizeof entries / sizeof *entries; i++) {
        if (strcmp(entries[i].kind, kind) != 0 || strcmp(entries[i].name, name) != 0)
            continue;
        print_labelled(label, entries[i].text);
        if (*entries[i].needs)
            print_labelled("needs", entries[i].needs);
        return true;
    }
    return false;
}

static const char *get_expectation(enum tc_expect expect, const char *yes, const char *no)
{
    return expect == TC_EXPECT_UNSET ? NULL : expect == TC_EXPECT_YES ? yes : no;
}

static void print_kinds(const struct tc_script_info *info)
{
    printf("messages ");
    if (info->kinds == TC_SCRIPT_KINDS_ALL)
        printf(" all kinds");
    for (int kind = 0; kind < TC_KIND_COUNT && info->kinds != TC_SCRIPT_KINDS_ALL; kind++)
        if (info->kinds & (1u << kind))
            printf(" %s", tc_kind_name((enum tc_kind)kind));
    printf("\nprotocols");
    const char *others = " those that have what it needs";
    for (size_t i = 0; tc_protocols[i]; i++) {
        if (tc_protocol_lacks(tc_protocols[i], info))
            continue;
        printf(" %s", tc_protocols[i]->name);
        others = ", and others with these messages";
    }
    printf("%s\n", info->protocol_count ? "" : others);
}

/* What the attack needs besides its kinds of messages, with its default arguments. */
static void print_needs(const struct tc_script_info *info)
{
    for (uint32_t i = 0; i < info->need_count; i++) {
        struct tc_script_info one = {.need_count = 1};
        char text[256];
        memcpy(one.needs[0], info->needs[i], sizeof one.needs[0]);
        if (tc_script_lacks(NULL, &one, text, sizeof text))
            print_labelled("needs", text);
    }
    if (tc_script_needs(info, TC_NEEDS_KEYS))
        print_labelled("needs", "the traitors' secret keys, if messages are signed");
    if (tc_script_does(info, TC_USE_PERTURB))
        print_labelled("needs", "a way to make a second proposal (`second` in a protocol file)");
    if (tc_script_needs(info, TC_ON_REPLICA | TC_NEEDS_VIRTUAL_TIME))
        print_labelled("needs", "control of the replicas' processes (for example `start` in the cluster file)");
    if (tc_script_needs(info, TC_NEEDS_VIRTUAL_TIME))
        print_labelled("needs", "virtual time (--world virtual)");
}

/* `run`: the operand with which `turncoat run` finds the attack: its name in the library, or its path. */
static void print_attack(const struct tc_script_info *info, const char *run)
{
    printf("%s: %s\n\n", info->name, info->summary);
    print_entry("attack", run, "details");
    print_kinds(info);
    if (info->tag_count) {
        printf("tags     ");
        for (uint32_t i = 0; i < info->tag_count; i++)
            printf(" %s", info->tags[i]);
        printf("\n");
    }
    print_needs(info);
    for (uint32_t i = 0; i < info->arg_count; i++) {
        const struct tc_script_arg *arg = &info->args[i];
        printf("%s --arg %s=%s   %s", i ? "         " : "arguments", arg->name, arg->value, arg->help);
        if (arg->timers > 0)
            printf("; by default at least %g × view_timeout", arg->timers);
        if (arg->starts > 0)
            printf("; by default at least %g × start_time", arg->starts);
        printf("\n");
    }
    const char *const asserted[] = {
        get_expectation(info->expect_safety, "safety holds", "safety is violated"),
        get_expectation(info->expect_liveness, "the correct replicas keep deciding", "the cluster halts"),
        get_expectation(info->expect_evidence, "the traitor's signatures prove its fault", "there is no evidence"),
    };
    printf("asserts  ");
    for (size_t i = 0, shown = 0; i < 3; i++)
        if (asserted[i])
            printf("%s %s", shown++ ? ";" : "", asserted[i]);
    printf("\n");
    if (info->verdict_sample[0])
        printf("sample    %s\n", info->verdict_sample);
    if (info->source[0])
        printf("source    %s\n", info->source);
    printf("file      %s\nrun       turncoat run %s%s\n", info->path, run,
           tc_script_needs(info, TC_NEEDS_PROGRAMS)       ? " --cluster mine.lua --world virtual"
           : tc_script_needs(info, TC_NEEDS_VIRTUAL_TIME) ? " --world virtual"
                                                          : "");
}

/* `run`: as in print_attack. */
static void print_scenario(const struct tc_script_info *info, const char *run)
{
    printf("scenario %s: %s\nfile      %s\nrun       turncoat run %s\n", info->name, info->summary, info->path, run);
    if (*info->protocol && tc_replica_find(info->protocol)) /* a sweep has no protocol */
        printf("hunt      turncoat hunt %s%s\n", run,
               strncmp(info->name, "hunt-", 5) == 0 ? "   (this is what it is for)" : "");
}

static void print_suite(const char *name, const char *summary, const char *path, const char *run)
{
    printf("suite %s: %s\nfile      %s\nrun       turncoat gate %s\n", name, summary, path, run);
}

static void print_listed_suite(const struct tc_script_info *info, const char *run)
{
    print_suite(info->name, info->summary, info->path, run);
}

static void print_match(void *self, const struct tc_script_info *info)
{
    struct query *query = self;
    if (strcmp(info->name, query->name) != 0 || (query->found && query->print == print_attack))
        return;
    printf("%s", query->found ? "\n" : "");
    query->print(info, info->name);
    query->found = true;
}

static void search_folder(const char *lua_dir, const char *folder, print_fn *print, struct query *query)
{
    query->print = print;
    tc_script_each(lua_dir, folder, print_match, query);
}

static void print_probe(const struct tc_script_info *info, const char *run)
{
    printf("probe %s: %s\n", info->name, info->summary);
    print_entry("probe", run, "asks");
    printf("file      %s\nquestions turncoat probe %s --list\nrun       turncoat probe %s\n", info->path, run, run);
}

static bool is_probe_file(const char *lua_dir, const char *path)
{
    const struct tc_script_config config = {.path = path, .lua_dir = lua_dir};
    struct tc_error ignored = {0};
    struct tc_script *script;
    const bool is_probe = tc_script_load(&config, &script, &ignored) == 0 && tc_script_is_probe(script);
    tc_script_free(script);
    return is_probe;
}

static bool print_suite_file(const char *lua_dir, const char *path)
{
    struct tc_error ignored = {0};
    struct tc_suite suite;
    const bool is_suite = tc_suite_load(lua_dir, path, &suite, &ignored) == 0;
    if (is_suite)
        print_suite(suite.name, suite.summary, suite.path, path);
    tc_suite_free(&suite);
    return is_suite;
}

/* Explains an attack, a probe, a scenario or a suite that is not in the library, by its path. */
static int print_file_help(const char *lua_dir, const char *path, struct tc_error *err)
{
    struct tc_script_info info;
    bool is_attack;
    const int rc = tc_script_describe(lua_dir, path, &info, &is_attack, err);
    if (rc == 0 && is_attack && is_probe_file(lua_dir, info.path))
        print_probe(&info, info.path);
    else if (rc == 0 && is_attack)
        print_attack(&info, info.path);
    else if (rc == 0)
        print_scenario(&info, info.path);
    else if (print_suite_file(lua_dir, path))
        return 0;
    return rc;
}

/* Whether a line of the file returns something that is neither a protocol nor a model. This reads the text, because a
 * file with a mistake cannot be run. */
static bool is_other_than_protocol(const char *path)
{
    static const char *const starts[] = {"return scenario", "return suite",   "return attack",   "return schedule",
                                         "return probe",    "return cluster", "return reference"};
    struct tc_error ignored = {0};
    TC_AUTO(tc_source) source = {0};
    bool is_other = false;
    if (tc_source_read(path, &source, &ignored) == 0) {
        for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
            const char *at = memmem(source.text, source.len, starts[i], strlen(starts[i]));
            is_other |= at && (at == source.text || at[-1] == '\n');
        }
    }
    return is_other;
}

/* Explains a file that did not load as a protocol, with the error `mistake`. That error does not show that the file is
 * a protocol, because other files have globals that protocols lack, such as `parameter`. */
static int explain_file(const char *lua_dir, const char *path, const struct tc_error *mistake, struct tc_error *err)
{
    const int status = print_file_help(lua_dir, path, err);
    if (status == 0 || mistake->code == TC_ENOT_FOUND || mistake->code == TC_EUNSUPPORTED)
        return status;
    return is_other_than_protocol(path) ? status : tc_error_set(err, mistake->code, "%s", mistake->text);
}

/* The seeded bugs that this oracle is the first to find. */
static void print_oracle_bugs(const char *oracle)
{
    const struct tc_bug_row *bugs[TC_BUGS_MAX];
    const size_t count = tc_bug_list(bugs);
    TC_AUTO(tc_buf) names = {0};
    for (size_t i = 0; i < count; i++)
        if (strcmp(bugs[i]->caught_by, oracle) == 0)
            tc_buf_format(&names, "%s ", bugs[i]->name);
    if (names.len > 0)
        print_labelled("try --bug", tc_buf_get(&names));
}

/* The advice for findings with this oracle, rule or cause, and for an open claim of this name. */
static bool print_advice(const char *name)
{
    const struct tc_advice *advice;
    const struct tc_claim_advice *open = tc_claim_advice_find(name, NULL);
    bool found = *open->claim != '\0';
    if (found)
        print_labelled("if open", open->cure);
    for (size_t i = 0; *name && (advice = tc_advice_at(i)); i++) {
        if (*advice->keys ? tc_advice_find(advice->oracle, name, NULL) != advice : strcmp(advice->oracle, name) != 0)
            continue;
        printf("finding   %s (oracle %s)\n", advice->headline, advice->oracle);
        print_labelled("meaning", advice->means);
        print_labelled("advice", advice->check);
        found = true;
    }
    return found;
}

static bool print_oracle(const char *name)
{
    static const char *const properties[] = {
        "Safety. A violation with at most f traitors fails the run.",
        "Liveness. These oracles judge only while at most f replicas are faulty or cut off.",
        "Detectors. These oracles name traitors. They fail the run only if they name a correct replica.",
        "Measures. These oracles fail the run only if a threshold is missed."};
    for (size_t i = 0; tc_oracle_classes[i]; i++) {
        if (strcmp(tc_oracle_classes[i]->name, name) != 0)
            continue;
        printf("oracle %s\n", name);
        print_entry("oracle", name, "checks");
        print_labelled("type", properties[tc_oracle_classes[i]->property]);
        print_oracle_bugs(name);
        printf("see       %scatalogue/oracles.md\n\n", tc_manual_folder());
        return true;
    }
    return false;
}

static bool print_bug(const char *name)
{
    char protocols[TC_BUG_PROTOCOLS_SIZE];
    const struct tc_bug_row *row = tc_bug_find(name);
    if (!row)
        return false;
    printf("bug %s (number %d of the zoo, %s): %s\nbreaks    %s\ncaught by %s\nsource    %s\n", row->name, row->number,
           tc_bug_protocols(name, protocols), row->summary, row->breaks, row->caught_by, row->source);
    return true;
}

static bool print_family(const char *lua_dir, const char *name)
{
    struct tc_error ignored = {0};
    char *text;
    if (tc_protocol_family_help(lua_dir, name, &text, &ignored) != 0)
        return false;
    printf("%s\n", text);
    free(text);
    return true;
}

static bool print_strategy(const char *name)
{
    const struct tc_adversary_class *strategy = tc_draws_find_strategy(name);
    if (!strategy)
        strategy = tc_adversary_find(name);
    if (!strategy)
        return false;
    printf("strategy %s: %s\n", name, strategy->summary);
    print_entry("strategy", name, "details");
    printf("source    %s\nrun       turncoat hunt %s --strategy %s\n", strategy->source,
           strategy == &tc_draws_operations ? "--cluster mine.lua" : "hunt-pbft", name);
    return true;
}

/* Explains "not judged" and the like, also without quotes. */
static bool explain_words(const struct tc_arguments *a)
{
    char name[128] = "";
    for (size_t i = 0, used = 0; i < a->operand_count && used < sizeof name; i++)
        used += (size_t)snprintf(name + used, sizeof name - used, "%s%s", i ? " " : "", a->operands[i]);
    const bool found = tc_help_word(name);
    printf("%s", found ? "\n" : "");
    return found;
}

int tc_command_help(const struct tc_arguments *a, struct tc_error *err)
{
    if (tc_arguments_has(a, TC_OPTION_MAN)) {
        tc_help_man();
        return 0;
    }
    if (tc_arguments_has(a, TC_OPTION_COMPLETION)) {
        const char *shell = a->operand_count ? a->operands[0] : "bash";
        return tc_help_completion(shell)
                   ? 0
                   : tc_error_set(err, TC_EUSAGE, "--completion expects bash, zsh or fish, found '%s'", shell);
    }
    if (tc_arguments_has(a, TC_OPTION_LUA)) {
        tc_help_lua();
        return 0;
    }
    if (!a->operand_count) {
        tc_help_overview();
        return 0;
    }
    struct query query = {.name = a->operands[0]};
    for (int i = 0; i < TC_COMMAND_COUNT; i++) {
        if (strcmp(tc_commands[i].name, query.name) == 0) {
            tc_help_command((enum tc_command_id)i);
            return 0;
        }
    }
    const bool is_word = explain_words(a);
    if (!tc_script_is_path(query.name)) { /* scenarios load models, whose names a protocol file may have too */
        search_folder(tc_command_lua_dir(a), "attacks", print_attack, &query);
        search_folder(tc_command_lua_dir(a), "scenarios", print_scenario, &query);
        search_folder(tc_command_lua_dir(a), "suites", print_listed_suite, &query);
        search_folder(tc_command_lua_dir(a), "probes", print_probe, &query);
    }
    /* A name can have several meanings, such as 'scenario', 'replace' or 'pbft'. All are printed. */
    query.found |= print_oracle(query.name);
    query.found |= print_advice(query.name);
    query.found |= print_bug(query.name);
    query.found |= print_strategy(query.name);
    query.found |= print_entry("fault", query.name, "fault");
    query.found |= print_family(tc_command_lua_dir(a), query.name);
    query.found |= print_entry("protocol", query.name, "checks");
    struct tc_error mistake = {0};
    query.found |= tc_help_protocol(tc_command_lua_dir(a), query.name, &mistake) == 0;
    query.found |= tc_help_api(query.name);
    query.found |= tc_help_metrics(query.name);
    query.found |= is_word;
    char path[TC_PATH_MAX];
    /* A protocol of the library whose schema is not in this directory. */
    if (!query.found && !tc_script_is_path(query.name) &&
        tc_script_find(tc_command_lua_dir(a), "protocols", query.name, path, NULL) == 0)
        return tc_error_set(err, mistake.code, "%s", mistake.text);
    if (!query.found && tc_script_is_path(query.name))
        return explain_file(tc_command_lua_dir(a), query.name, &mistake, err);
    if (!query.found)
        return tc_error_set(err, TC_ENOT_FOUND,
                            "no command, attack, scenario, oracle, bug, strategy, protocol, API entry or word of a "
                            "report is named '%s'; "
                            "'turncoat list' and 'turncoat help api' list the names, and 'turncoat probe --list' "
                            "explains the questions of probes",
                            query.name);
    return 0;
}
