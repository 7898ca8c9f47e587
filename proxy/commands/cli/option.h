/* Parses the command line. Commands and options are defined in option.def, from which the help texts, the man page and
 * the completion for shells are generated, too. */
#ifndef TC_OPTION_H
#define TC_OPTION_H

#include "proxy/base/error.h"
#include "proxy/base/shell.h"
#include "proxy/base/types.h"

enum tc_command_id {
#define TC_COMMAND(ident, name, operands, summary, detail) TC_COMMAND_##ident,
#include "option.def"
    TC_COMMAND_COUNT
};

enum tc_option_id {
#define TC_OPTION(ident, name, argument, commands, help) TC_OPTION_##ident,
#include "option.def"
    TC_OPTION_COUNT
};

#define TC_OPERANDS_MAX          4096 /* `turncoat report` receives one directory per shard */
#define TC_OPTION_ARGS_MAX       32
#define TC_OPTION_THRESHOLDS_MAX 16
#define TC_OPTION_SETS_MAX       16
#define TC_OPTION_LISTED_MAX     48
#define TC_OPTION_NAMES_MAX      240  /* bytes; fits into the header of decisions.jsonl */
#define TC_OPTION_ASKED_MAX      4096 /* bytes */

struct tc_command_row {
    const char *name, *operands, *summary, *detail;
};

struct tc_option_row {
    const char *name;
    const char *argument; /* NULL: a flag */
    uint32_t commands;    /* bit set of enum tc_command_id: the commands that accept it */
    const char *help;
};

extern const struct tc_command_row tc_commands[TC_COMMAND_COUNT];
extern const struct tc_option_row tc_options[TC_OPTION_COUNT];

struct tc_listed_option {
    enum tc_option_id option;
    const char *value;
};

/* A parsed command line; strings are borrowed from argv. */
struct tc_arguments {
    enum tc_command_id command;
    const char *program;                  /* argv[0] */
    const char *values[TC_OPTION_COUNT];  /* NULL: not given; a flag that was given: "" */
    const char *args[TC_OPTION_ARGS_MAX]; /* values of --arg, in their order */
    size_t arg_count;
    const char *thresholds[TC_OPTION_THRESHOLDS_MAX]; /* values of --threshold, in their order */
    size_t threshold_count;
    const char *sets[TC_OPTION_SETS_MAX]; /* values of --set, in their order */
    size_t set_count;
    struct tc_listed_option listed[TC_OPTION_LISTED_MAX]; /* the options --vary to --allow, in their order */
    size_t listed_count;
    /* `values` of --require and --waive point here: all that were given, with commas between them */
    char required[TC_OPTION_NAMES_MAX], waived[TC_OPTION_NAMES_MAX];
    char asked[TC_OPTION_ASKED_MAX]; /* likewise for --ask, --accept and --until, which has line ends instead */
    const char *operands[TC_OPERANDS_MAX];
    size_t operand_count;
    const char *words[TC_SHELL_WORDS_MAX]; /* argv, as far as it fits */
    size_t word_count;
    char line[TC_SHELL_LINE_MAX]; /* the whole line, quoted for a shell; not for results, since --set may be secret */
};

/* Parses `turncoat COMMAND …`; without a command, the command is `help`. TC_EUSAGE: an unknown command or option (the
 * error suggests a similar one), a missing or unexpected value, or too many operands. */
int tc_arguments_parse(int argc, char *const *argv, struct tc_arguments *out, struct tc_error *err);

/* Converts the option's value to a number, or to a time in ns ("250ms", "2s", "1m"; numbers without a unit are
 * seconds). `otherwise` is the result if the option was not given. TC_EUSAGE: another format; the error gives the
 * expected one. */
int tc_arguments_u64(const struct tc_arguments *a, enum tc_option_id option, uint64_t otherwise, uint64_t *value,
                     struct tc_error *err);
int tc_arguments_time_ns(const struct tc_arguments *a, enum tc_option_id option, uint64_t otherwise, uint64_t *value_ns,
                         struct tc_error *err);

/* The option's value, or `otherwise` if it was not given. */
const char *tc_arguments_text(const struct tc_arguments *a, enum tc_option_id option, const char *otherwise);

static inline bool tc_arguments_has(const struct tc_arguments *a, enum tc_option_id option)
{
    return a->values[option] != NULL;
}

/* Print help to standard output: the list of commands; one command; the man page; the exit codes. */
void tc_help_overview(void);
void tc_help_command(enum tc_command_id command);
void tc_help_man(void);
void tc_help_exit_codes(void);

/* Prints text in lines of at most `width` columns, and keeps its line breaks. Lines after the first are indented. */
void tc_print_folded(const char *text, int indent, int width);

/* Prints the completion for "bash", "zsh" or "fish". False for another shell. */
bool tc_help_completion(const char *shell);

#endif
