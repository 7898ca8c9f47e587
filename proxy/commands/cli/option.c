/* Parses the command line by the tables of commands and options. */
#include "option.h"

#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/worlds.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct tc_command_row tc_commands[TC_COMMAND_COUNT] = {
#define TC_COMMAND(ident, name, operands, summary, detail) {name, operands, summary, detail},
#include "option.def"
};

#define ON(ident) (1u << TC_COMMAND_##ident)
const struct tc_option_row tc_options[TC_OPTION_COUNT] = {
#define TC_OPTION(ident, name, argument, commands, help) {name, argument, commands, help},
#include "option.def"
};
#undef ON

static int reject_command(const char *word, struct tc_error *err)
{
    const char *names[TC_COMMAND_COUNT];
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++)
        names[i] = tc_commands[i].name;
    const char *near = tc_lua_nearest(word, names, TC_COMMAND_COUNT);
    return tc_error_set(err, TC_EUSAGE, "unknown command '%s'%s%s%s; 'turncoat help' lists the commands", word,
                        near ? " (did you mean '" : "", near ? near : "", near ? "'?)" : "");
}

static int reject_option(const char *word, enum tc_command_id command, struct tc_error *err)
{
    const char *names[TC_OPTION_COUNT];
    size_t count = 0;
    for (size_t i = 0; i < TC_OPTION_COUNT; i++)
        if (tc_options[i].commands & (1u << command))
            names[count++] = tc_options[i].name;
    const char *near = tc_lua_nearest(word, names, count);
    return tc_error_set(err, TC_EUSAGE, "'turncoat %s' has no option --%s%s%s%s; see 'turncoat help %s'",
                        tc_commands[command].name, word, near ? " (did you mean --" : "", near ? near : "",
                        near ? "?)" : "", tc_commands[command].name);
}

static int find_option(const char *name, size_t len, enum tc_command_id command)
{
    for (int i = 0; i < TC_OPTION_COUNT; i++)
        if ((tc_options[i].commands & (1u << command)) && strlen(tc_options[i].name) == len &&
            memcmp(tc_options[i].name, name, len) == 0)
            return i;
    return -1;
}

/* Adds a value of an option that can be repeated. */
static int add_value(int option, const char *value, const char **list, size_t *count, size_t max, struct tc_error *err)
{
    const struct tc_option_row *row = &tc_options[option];
    if (*count == max)
        return tc_error_set(err, TC_EUSAGE, "expected at most %zu --%s", max, row->name);
    if (!strchr(value, '='))
        return tc_error_set(err, TC_EUSAGE, "--%s expects %s, found '%s'", row->name, row->argument, value);
    list[(*count)++] = value;
    return 0;
}

static int add_name(struct tc_arguments *out, int option, const char *value, struct tc_error *err)
{
    const bool is_long = option != TC_OPTION_REQUIRE && option != TC_OPTION_WAIVE;
    char *list = option == TC_OPTION_REQUIRE ? out->required : is_long ? out->asked : out->waived;
    const size_t used = strlen(list), size = is_long ? TC_OPTION_ASKED_MAX : TC_OPTION_NAMES_MAX;
    if (!*value || used + 1 + strlen(value) >= size)
        return tc_error_set(err, TC_EUSAGE, "--%s expects names of at most %zu bytes together, found '%.80s'",
                            tc_options[option].name, size - 2, value);
    snprintf(list + used, size - used, "%s%s", !used ? "" : option == TC_OPTION_UNTIL ? "\n" : ",", value);
    out->values[option] = list;
    return 0;
}

/* Parses `--name`, `--name=value` or `--name value`. Sets *at to the last word that belongs to the option. */
static int parse_option(struct tc_arguments *out, int argc, char *const *argv, int *at, struct tc_error *err)
{
    const char *name = argv[*at] + 2;
    const char *equals = strchr(name, '=');
    size_t len = equals ? (size_t)(equals - name) : strlen(name);
    int option = find_option(name, len, out->command);
    if (option < 0) {
        char word[64];
        snprintf(word, sizeof word, "%.*s", (int)(len < 63 ? len : 63), name);
        return reject_option(word, out->command, err);
    }
    const char *value = "";
    if (tc_options[option].argument) {
        if (equals)
            value = equals + 1;
        else if (*at + 1 < argc)
            value = argv[++*at];
        else
            return tc_error_set(err, TC_EUSAGE, "--%s needs a value: --%s %s", tc_options[option].name,
                                tc_options[option].name, tc_options[option].argument);
    } else if (equals) {
        return tc_error_set(err, TC_EUSAGE, "--%s expects no value, found '%s'", tc_options[option].name, equals + 1);
    }
    out->values[option] = value;
    if (option == TC_OPTION_COLOR && strcmp(value, "auto") != 0 && strcmp(value, "always") != 0 &&
        strcmp(value, "never") != 0)
        return tc_error_set(err, TC_EUSAGE, "--color expects auto, always or never, found '%s'", value);
    if (option == TC_OPTION_REQUIRE || option == TC_OPTION_WAIVE || option == TC_OPTION_ASK ||
        option == TC_OPTION_ACCEPT || option == TC_OPTION_UNTIL)
        return add_name(out, option, value, err);
    if (option == TC_OPTION_ON_FINDING && strcmp(value, TC_SHELL_WITHHELD) == 0)
        return tc_error_set(err, TC_EUSAGE,
                            "--on-finding: give the command again; it may be secret, and was not recorded");
    if (option == TC_OPTION_ARG)
        return add_value(option, value, out->args, &out->arg_count, TC_OPTION_ARGS_MAX, err);
    if (option == TC_OPTION_THRESHOLD)
        return add_value(option, value, out->thresholds, &out->threshold_count, TC_OPTION_THRESHOLDS_MAX, err);
    if (option == TC_OPTION_SET)
        return add_value(option, value, out->sets, &out->set_count, TC_OPTION_SETS_MAX, err);
    if (option < TC_OPTION_VARY || option > TC_OPTION_ALLOW)
        return 0;
    if (out->listed_count == TC_OPTION_LISTED_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d options that describe a sweep", TC_OPTION_LISTED_MAX);
    out->listed[out->listed_count++] = (struct tc_listed_option){(enum tc_option_id)option, value};
    return 0;
}

/* Parses an option of one letter as the long option `name` ("--interface"), which has a value. */
static int parse_short_option(struct tc_arguments *out, const char *name, int argc, char *const *argv, int *at,
                              struct tc_error *err)
{
    char *const words[] = {(char *)(uintptr_t)name, *at + 1 < argc ? argv[*at + 1] : NULL};
    int count = *at + 1 < argc ? 2 : 1, used = 0;
    int result = parse_option(out, count, words, &used, err);
    *at += used;
    return result;
}

static void store_line(int argc, char *const *argv, struct tc_arguments *out)
{
    for (int i = 0; i < argc && i < TC_SHELL_WORDS_MAX; i++) {
        out->words[out->word_count++] = argv[i];
        tc_shell_add(out->line, sizeof out->line, i == 0 ? "turncoat" : argv[i]);
    }
}

int tc_arguments_parse(int argc, char *const *argv, struct tc_arguments *out, struct tc_error *err)
{
    memset(out, 0, sizeof *out);
    out->program = argc > 0 ? argv[0] : "turncoat";
    out->command = TC_COMMAND_HELP;
    store_line(argc, argv, out);
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)
        return 0;
    if (strcmp(argv[1], "--version") == 0) {
        out->values[TC_OPTION_VERSION] = "";
        return 0;
    }
    int command = -1;
    for (int i = 0; i < TC_COMMAND_COUNT; i++)
        if (strcmp(tc_commands[i].name, argv[1]) == 0)
            command = i;
    if (command < 0)
        return reject_command(argv[1], err);
    out->command = (enum tc_command_id)command;
    struct tc_error later;
    bool only_operands = false;
    int status = 0; /* of the first mistake. Later options still count, so that --junit's old report goes */
    for (int at = 2; at < argc; at++) {
        int result = 0;
        if (!only_operands && strcmp(argv[at], "--") == 0)
            only_operands = true;
        else if (!only_operands && strcmp(argv[at], "-h") == 0)
            out->values[TC_OPTION_HELP] = "";
        else if (!only_operands && strcmp(argv[at], "-i") == 0) /* tcpdump's name for it */
            result = parse_short_option(out, "--interface", argc, argv, &at, err);
        else if (!only_operands && strcmp(argv[at], "-n") == 0)
            result = parse_short_option(out, "--replicas", argc, argv, &at, err);
        else if (!only_operands && strncmp(argv[at], "--", 2) == 0)
            result = parse_option(out, argc, argv, &at, err);
        else if (out->operand_count == TC_OPERANDS_MAX)
            result = tc_error_set(err, TC_EUSAGE, "expected at most %d operands, found also '%s'", TC_OPERANDS_MAX,
                                  argv[at]);
        else
            out->operands[out->operand_count++] = argv[at];
        if (result < 0 && status == 0) {
            status = result;
            err = &later;
        }
    }
    return status;
}

int tc_arguments_u64(const struct tc_arguments *a, enum tc_option_id option, uint64_t otherwise, uint64_t *value,
                     struct tc_error *err)
{
    const char *text = a->values[option];
    *value = otherwise;
    if (!text)
        return 0;
    char *end;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 0);
    if (errno || end == text || *end || text[0] == '-')
        return tc_error_set(err, TC_EUSAGE, "--%s expects a whole number, found '%s'", tc_options[option].name, text);
    *value = number;
    return 0;
}

int tc_arguments_time_ns(const struct tc_arguments *a, enum tc_option_id option, uint64_t otherwise, uint64_t *value_ns,
                         struct tc_error *err)
{
    static const struct {
        const char *suffix;
        double unit_ns;
    } units[] = {{"", 1e9}, {"s", 1e9}, {"ms", 1e6}, {"us", 1e3}, {"ns", 1}, {"m", 60e9}, {"h", 3600e9}};
    const char *text = a->values[option];
    *value_ns = otherwise;
    if (!text)
        return 0;
    char *end;
    double number = strtod(text, &end);
    for (size_t i = 0; end != text && number >= 0 && i < sizeof units / sizeof *units; i++) {
        double ns = number * units[i].unit_ns;
        if (strcmp(end, units[i].suffix) == 0 && ns < 1e18) {
            *value_ns = (uint64_t)(ns + 0.5);
            return 0;
        }
    }
    return tc_error_set(err, TC_EUSAGE, "--%s expects a time such as 2s, 500ms or 1m, found '%s'",
                        tc_options[option].name, text);
}

const char *tc_arguments_text(const struct tc_arguments *a, enum tc_option_id option, const char *otherwise)
{
    return a->values[option] ? a->values[option] : otherwise;
}
