/* Generates help and man page from option.def. */
#include "manual.h"
#include "option.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#ifndef TC_VERSION
#define TC_VERSION "unversioned"
#endif

static const struct {
    int code;
    const char *meaning;
} exits[] = {
    {0, "passed, or the violation that the scenario expects occurred"},
    {1, "failed: a property was violated"},
    {2, "failed: a measured value missed its threshold"},
    {3, "inconclusive: a claim is open, or an expected violation did not occur"},
    {64, "the command line or one of your files has a mistake"},
    {69, "the cluster is unreachable, or a port is in use"},
    {70, "turncoat or a script had an error"},
    {77, "not tested: a secret key or a permission is missing"},
    {125, "a gate cannot tell whether this build has the one finding that it was given"},
    {130, "interrupted (the report is still written)"},
};

/* The commands in the order in which a user needs them. */
static const struct {
    enum tc_command_id command;
    const char *page;    /* of the manual */
    const char *heading; /* of the group that begins here; NULL within a group */
} guide[] = {
    {TC_COMMAND_INIT, "init.md", "Test your cluster"},
    {TC_COMMAND_GATE, "gate.md", NULL},
    {TC_COMMAND_RUN, "attacks.md", NULL},
    {TC_COMMAND_PROBE, "search.md", NULL},
    {TC_COMMAND_HUNT, "search.md", NULL},
    {TC_COMMAND_REPLAY, "results.md", "Study a result"},
    {TC_COMMAND_SHRINK, "results.md", NULL},
    {TC_COMMAND_REPORT, "results.md", NULL},
    {TC_COMMAND_DISCOVER, "running.md", "Work with a cluster that is already running"},
    {TC_COMMAND_PROXY, "running.md", NULL},
    {TC_COMMAND_WATCH, "measure.md", NULL},
    {TC_COMMAND_CHECK, "measure.md", NULL},
    {TC_COMMAND_NEW, "attacks.md", "Write your own files"},
    {TC_COMMAND_PROTOCOL, "protocol.md", NULL},
    {TC_COMMAND_TEST, "attacks.md", NULL},
    {TC_COMMAND_COMPARE, "measure.md", "Measure"},
    {TC_COMMAND_SWEEP, "measure.md", NULL},
    {TC_COMMAND_SCORE, "measure.md", NULL},
    {TC_COMMAND_DEMO, "install.md", "Try turncoat's own replicas"},
    {TC_COMMAND_REPLICA, "keys/commands.md", NULL},
    {TC_COMMAND_CLIENT, "keys/commands.md", NULL},
    {TC_COMMAND_LIST, "catalogue/attacks.md", "Look something up"},
    {TC_COMMAND_HELP, "README.md", NULL},
};
_Static_assert(sizeof guide / sizeof *guide == TC_COMMAND_COUNT, "each command has a row in the guide");

void tc_help_exit_codes(void)
{
    for (size_t i = 0; i < sizeof exits / sizeof *exits; i++)
        printf("  %3d  %s\n", exits[i].code, exits[i].meaning);
}

void tc_help_overview(void)
{
    printf("turncoat %s: tests how a BFT cluster behaves when some of its replicas are Byzantine\n\n", TC_VERSION);
    printf("usage: turncoat COMMAND [OPTIONS]\n       turncoat --%s | --%s\n", tc_options[TC_OPTION_HELP].name,
           tc_options[TC_OPTION_VERSION].name);
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++) {
        if (guide[i].heading)
            printf("\n%s\n", guide[i].heading);
        printf("  %-9s %s\n", tc_commands[guide[i].command].name, tc_commands[guide[i].command].summary);
    }
    printf("\nTo begin, run 'turncoat init' beside your Compose file, then 'turncoat gate turncoat/suite.lua'.\n"
           "'turncoat help COMMAND' lists a command's options, and 'turncoat help exit' the exit codes.\n"
           "\nmanual: %sREADME.md\n",
           tc_manual_folder());
}

void tc_print_folded(const char *text, int indent, int width)
{
    int column = 0;
    while (*text) {
        size_t len = strcspn(text, " \n");
        if (column && (text[-1] == '\n' || column + 1 + (int)len > width)) {
            printf("\n%*s", indent, "");
            column = 0;
        }
        printf("%s%.*s", column ? " " : "", (int)len, text);
        column += (int)len + (column ? 1 : 0);
        text += len;
        text += strspn(text, " \n");
    }
    printf("\n");
}

void tc_help_command(enum tc_command_id command)
{
    const struct tc_command_row *row = &tc_commands[command];
    printf("usage: turncoat %s %s%s[OPTIONS]\n\n%c%s.\n", row->name, row->operands, *row->operands ? " " : "",
           toupper(row->summary[0]), row->summary + 1);
    if (*row->detail)
        tc_print_folded(row->detail, 0, 90);
    printf("\n");
    for (size_t i = 0; i < TC_OPTION_COUNT; i++) {
        const struct tc_option_row *option = &tc_options[i];
        if (!(option->commands & (1u << command)))
            continue;
        char left[64];
        snprintf(left, sizeof left, "--%s %s", option->name, option->argument ? option->argument : "");
        printf("  %-22s", left);
        if (strlen(left) >= 22) /* columns: the help begins below */
            printf("\n%24s", "");
        tc_print_folded(option->help, 24, 66);
    }
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++)
        if (guide[i].command == command)
            printf("\nmanual: %s%s\n", tc_manual_folder(), guide[i].page);
}

/* Prints text escaped for roff. Hyphens are escaped because options contain them, and a leading dot or quote because it
 * would start a request. */
static void print_roff(const char *text)
{
    if (*text == '.' || *text == '\'')
        printf("\\&");
    for (; *text; text++) {
        if (*text == '-')
            printf("\\-");
        else if (*text == '\\')
            printf("\\e");
        else if (strncmp(text, "…", 3) == 0) {
            printf("...");
            text += 2;
        } else
            putchar(*text);
    }
}

static void print_man_command(size_t command)
{
    const struct tc_command_row *row = &tc_commands[command];
    printf(".SS \"turncoat %s %s\"\n", row->name, row->operands);
    putchar(toupper(row->summary[0]));
    print_roff(row->summary + 1);
    printf(".\n");
    if (*row->detail) {
        print_roff(row->detail);
        printf("\n");
    }
    for (size_t i = 0; i < TC_OPTION_COUNT; i++) {
        if (!(tc_options[i].commands & (1u << command)) || i == TC_OPTION_HELP)
            continue;
        printf(".TP\n\\fB\\-\\-");
        print_roff(tc_options[i].name);
        printf("\\fR");
        if (tc_options[i].argument)
            printf(" \\fI%s\\fR", tc_options[i].argument);
        printf("\n");
        print_roff(tc_options[i].help);
        printf("\n");
    }
}

void tc_help_man(void)
{
    printf(".TH TURNCOAT 1 \"\" \"turncoat %s\"\n.SH NAME\n"
           "turncoat \\- Byzantine fault tester for BFT clusters\n"
           ".SH SYNOPSIS\n.B turncoat\n.I COMMAND\n[\\fIOPTIONS\\fR]\n.br\n"
           ".B turncoat \\-\\-%s\n|\n.B \\-\\-%s\n.SH COMMANDS\n",
           TC_VERSION, tc_options[TC_OPTION_HELP].name, tc_options[TC_OPTION_VERSION].name);
    for (size_t i = 0; i < TC_COMMAND_COUNT; i++)
        print_man_command(guide[i].command);
    printf(".SH EXIT STATUS\n");
    for (size_t i = 0; i < sizeof exits / sizeof *exits; i++) {
        printf(".TP\n.B %d\n", exits[i].code);
        print_roff(exits[i].meaning);
        printf("\n");
    }
    printf(".SH FILES\n.TP\n.I out/NAME/TIME\\-SEED/\nOne run: result.json, junit.xml, report.html, decisions.jsonl, "
           "observations.jsonl, trace.pcap, metrics.tsv, plots, evidence and logs.\n.TP\n.I out/NAME/latest\nA "
           "link to the newest run.\n.SH SEE ALSO\nThe last line of\n.B turncoat help\nsays where the manual is.\n");
}
