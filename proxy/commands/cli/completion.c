/* turncoat help --completion bash|zsh|fish: completion made from option.def. Names of the library are asked of the
 * program at the time of completion, so that they are those that it would find. */
#include "option.h"

#include <stdio.h>
#include <string.h>

enum paths { NO_PATHS = 0, FILES, DIRECTORIES };

/* What can stand for an argument or operand, by the word that option.def has for it. Words such as "live|sim" are the
 * choices themselves; of words that are neither, such as TIME, nothing is known. */
static const struct values {
    const char *word;
    const char *lists; /* for `turncoat list`, separated by spaces; "" none */
    enum paths paths;
    bool commands;    /* also the names of the commands */
    const char *also; /* other words, each with a space after it */
} known_values[] = {
    {"SCENARIO", "scenarios attacks", FILES, false, ""},
    {"SUITE", "suites", FILES, false, ""},
    {"PROBE", "probes", FILES, false, ""},
    {"SCRIPT", "attacks", FILES, false, ""},
    {"ATTACK", "attacks", FILES, false, "none "},
    {"BUG", "bugs", NO_PATHS, false, ""},
    {"STRATEGY", "strategies", NO_PATHS, false, "script all "},
    {"PROTOCOL", "protocols", NO_PATHS, false, ""},
    {"NAME", "--names", NO_PATHS, true, "api "}, /* of help: everything that has a name */
    {"FILE", "", FILES, false, ""},
    {"CAPTURE", "", FILES, false, ""},
    {"DECISIONS", "", FILES, false, ""},
    {"DIR", "", DIRECTORIES, false, ""},
    {"DIRECTORY", "", DIRECTORIES, false, ""},
    {"A", "", DIRECTORIES, false, ""}, /* of compare */
};

/* The word for the first operand of a command, without the notation around it: DIRECTORY of "DIRECTORY...". */
static void get_operand(enum tc_command_id command, char word[static 128])
{
    const char *text = tc_commands[command].operands;
    text += *text == '[';
    snprintf(word, 128, "%.*s", (int)strcspn(text, " .]"), text);
}

static const struct values *find_values(const char *word)
{
    static const struct values nothing = {"", "", NO_PATHS, false, ""};
    for (size_t i = 0; i < sizeof known_values / sizeof *known_values; i++)
        if (strcmp(known_values[i].word, word) == 0)
            return &known_values[i];
    return &nothing;
}

/* The words that are known here: the choices of "live|sim", the commands. */
static void print_words(const char *word, const struct values *values)
{
    for (const char *at = strchr(word, '|') ? word : ""; *at; at += strcspn(at, "|"), at += *at == '|')
        printf("%.*s ", (int)strcspn(at, "|"), at);
    for (size_t i = 0; values->commands && i < TC_COMMAND_COUNT; i++)
        printf("%s ", tc_commands[i].name);
    printf("%s", values->also);
}

/* Inside single quotes. `escaped` are characters that need a backslash there. */
static void print_quoted(const char *text, const char *quote, const char *escaped)
{
    for (; *text; text++) {
        if (*text == '\'')
            fputs(quote, stdout);
        else
            printf("%s%c", strchr(escaped, *text) ? "\\" : "", *text);
    }
}

/* ---- bash ---- */

static void print_bash_values(const char *word)
{
    const struct values *values = find_values(word);
    printf("words=\"");
    print_words(word, values);
    if (*values->lists)
        printf("$(_turncoat_list %s)", values->lists);
    printf("\" paths=%s ;;\n", values->paths == FILES ? "-f" : values->paths == DIRECTORIES ? "-d" : "");
}

static void print_bash(void)
{
    printf(
        "# bash completion for turncoat\n"
        "_turncoat_list() {\n"
        "    local list\n"
        "    for list; do \"${COMP_WORDS[0]}\" list \"$list\" --names 2>/dev/null; done |\n"
        "        grep -x '[A-Za-z0-9_-]*'\n" /* names of files may be anything, and compgen -W executes $(…) */
        "}\n"
        "_turncoat() {\n"
        "    local word=\"${COMP_WORDS[COMP_CWORD]}\" before=\"${COMP_WORDS[COMP_CWORD - 1]}\" words=\"\" paths=\"\"\n"
        "    if [ \"$word\" = = ]; then\n" /* --option=value is three words */
        "        word=\"\"\n"
        "    elif [ \"$before\" = = ]; then\n"
        "        before=\"${COMP_WORDS[COMP_CWORD - 2]}\"\n"
        "    fi\n"
        "    [ \"$COMP_CWORD\" -gt 1 ] || before=\"\"\n"
        "    case \"$before\" in\n");
    for (size_t i = 0; i < TC_OPTION_COUNT; i++) {
        if (!tc_options[i].argument)
            continue;
        printf("    --%s) ", tc_options[i].name);
        print_bash_values(tc_options[i].argument);
    }
    printf("    *)\n        case \"$COMP_CWORD ${COMP_WORDS[1]} $word\" in\n        1\\ *) words=\"");
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++)
        printf("%s ", tc_commands[i].name);
    printf("--%s --%s\" ;;\n", tc_options[TC_OPTION_HELP].name, tc_options[TC_OPTION_VERSION].name);
    for (size_t command = 0; command < TC_COMMAND_COUNT; command++) {
        char operand[128];
        printf("        *\\ %s\\ -*) words=\"", tc_commands[command].name);
        for (size_t i = 0; i < TC_OPTION_COUNT; i++)
            if (tc_options[i].commands & (1u << command))
                printf("--%s ", tc_options[i].name);
        printf("\" ;;\n        *\\ %s\\ *) ", tc_commands[command].name);
        get_operand((enum tc_command_id)command, operand);
        print_bash_values(operand);
    }
    printf("        esac ;;\n    esac\n"
           "    local IFS=$' \\n'\n"
           "    COMPREPLY=($(compgen -W \"$words\" -- \"$word\"))\n"
           "    if [ -n \"$paths\" ]; then\n"
           "        IFS=$'\\n'\n"
           "        compopt -o filenames 2>/dev/null\n"
           "        COMPREPLY+=($(compgen \"$paths\" -- \"$word\"))\n"
           "    fi\n}\n"
           "complete -F _turncoat turncoat\n");
}

/* ---- zsh ---- */

/* The end of a specification for _arguments: ":word:action'". */
static void print_zsh_values(const char *word)
{
    const struct values *values = find_values(word);
    const bool words = strchr(word, '|') || values->commands || *values->also;
    if (!*word) {
        printf(": :'");
        return;
    }
    printf(":%s:{", strchr(word, '|') ? "choice" : word);
    if (words) {
        printf("compadd ");
        print_words(word, values);
        printf("; ");
    }
    if (*values->lists)
        printf("_turncoat_list %s; ", values->lists);
    printf("%s}'", values->paths == FILES ? "_files" : values->paths == DIRECTORIES ? "_files -/" : "true");
}

static void print_zsh_command(enum tc_command_id command)
{
    char operand[128];
    printf("        %s) _arguments", tc_commands[command].name);
    for (size_t i = 0; i < TC_OPTION_COUNT; i++) {
        if (!(tc_options[i].commands & (1u << command)))
            continue;
        printf(" \\\n            '%s--%s%s[", i == TC_OPTION_ARG ? "*" : "", tc_options[i].name,
               tc_options[i].argument ? "=" : "");
        print_quoted(tc_options[i].help, "'\\''", "[]\\");
        putchar(']');
        if (tc_options[i].argument)
            print_zsh_values(tc_options[i].argument);
        else
            putchar('\'');
    }
    get_operand(command, operand);
    if (*operand) {
        printf(" \\\n            '*");
        print_zsh_values(operand);
    }
    printf(" ;;\n");
}

static void print_zsh(void)
{
    printf("#compdef turncoat\n"
           "_turncoat_list() {\n"
           "    local list\n"
           "    for list; do compadd -- ${(f)\"$($program list $list --names 2>/dev/null)\"}; done\n"
           "}\n"
           "_turncoat() {\n"
           "    local program=$words[1] state line context\n"
           "    local -a commands\n"
           "    local -A opt_args\n"
           "    _arguments -C '(- *)--%s[%s]' '(- *)--%s[%s]' '1:command:->command' '*::operand:->operand'\n"
           "    case $state in\n"
           "    command)\n"
           "        commands=(\n",
           tc_options[TC_OPTION_HELP].name, tc_options[TC_OPTION_HELP].help, tc_options[TC_OPTION_VERSION].name,
           "print the version");
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++) {
        printf("            '%s:", tc_commands[i].name);
        print_quoted(tc_commands[i].summary, "'\\''", ":\\");
        printf("'\n");
    }
    printf("        )\n"
           "        _describe command commands ;;\n"
           "    operand)\n"
           "        case $words[1] in\n");
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++)
        print_zsh_command((enum tc_command_id)i);
    printf("        esac ;;\n    esac\n}\n"
           "if [ \"$funcstack[1]\" = _turncoat ]; then _turncoat \"$@\"; else compdef _turncoat turncoat; fi\n");
}

/* ---- fish ---- */

/* " -a '…'" and whether files are offered. */
static void print_fish_values(const char *word)
{
    const struct values *values = find_values(word);
    printf("%s", values->paths == FILES ? " -F" : "");
    if (!strchr(word, '|') && !*values->lists && values->paths != DIRECTORIES)
        return;
    printf(" -a '");
    print_words(word, values);
    if (*values->lists)
        printf("(__turncoat_list %s)", values->lists);
    if (values->paths == DIRECTORIES)
        printf("(__fish_complete_directories)");
    printf("'");
}

static void print_fish(void)
{
    printf("# fish completion for turncoat\n"
           "function __turncoat_list\n"
           "    set -l words (commandline -opc)\n"
           "    for list in $argv\n        $words[1] list $list --names 2>/dev/null\n    end\nend\n"
           "function __turncoat_runs\n"
           "    set -l words (commandline -opc)\n"
           "    test (count $words) -gt 1; and contains -- $words[2] $argv\nend\n"
           "complete -c turncoat -f\n");
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++) {
        char operand[128];
        printf("complete -c turncoat -n 'test (count (commandline -opc)) -eq 1' -a %s -d '", tc_commands[i].name);
        print_quoted(tc_commands[i].summary, "\\'", "\\");
        printf("'\n");
        get_operand((enum tc_command_id)i, operand);
        if (!*operand)
            continue;
        printf("complete -c turncoat -n '__turncoat_runs %s'", tc_commands[i].name);
        print_fish_values(operand);
        printf("\n");
    }
    for (size_t i = 0; i < TC_OPTION_COUNT; i++) {
        printf("complete -c turncoat -n '__turncoat_runs");
        for (size_t command = 0; command < TC_COMMAND_COUNT; command++)
            if (tc_options[i].commands & (1u << command))
                printf(" %s", tc_commands[command].name);
        printf("' -l %s%s", tc_options[i].name,
               !tc_options[i].argument                               ? ""
               : find_values(tc_options[i].argument)->paths == FILES ? " -r"
                                                                     : " -x");
        if (tc_options[i].argument)
            print_fish_values(tc_options[i].argument);
        printf(" -d '");
        print_quoted(tc_options[i].help, "\\'", "\\");
        printf("'\n");
    }
}

bool tc_help_completion(const char *shell)
{
    if (strcmp(shell, "bash") == 0)
        print_bash();
    else if (strcmp(shell, "zsh") == 0)
        print_zsh();
    else if (strcmp(shell, "fish") == 0)
        print_fish();
    else
        return false;
    return true;
}
