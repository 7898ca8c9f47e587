/* turncoat help inconclusive: the words of verdicts and reports, from word.def, rule.def and result.def. */
#include "command.h"
#include "manual.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *names, *text, *see;
} words[] = {
#define TC_WORD(names, text, see) {names, text, see},
#define TC_RULE(protocol, names, text, source)                                                                         \
    TC_WORD(names, "A rule of " protocol ". " text " (" source ")", "catalogue/rules.md")
#include "result.def"
#include "rule.def"
#include "word.def"
};

/* Whether `name` is one of the names, which "|" separates; in any case, and also with an article. */
static bool is_named(const char *names, const char *name)
{
    if (strncasecmp(name, "the ", 4) == 0)
        name += 4;
    const size_t len = strlen(name);
    for (const char *at = names; *at; at += strcspn(at, "|"), at += *at == '|')
        if (strcspn(at, "|") == len && strncasecmp(at, name, len) == 0)
            return true;
    return false;
}

/* An entry of `see` is a command, or a page of the manual. */
static void print_reference(const char *label, const char *entry, int len)
{
    const bool is_page = len > 3 && strncmp(entry + len - 3, ".md", 3) == 0;
    printf("%-9s %s%.*s\n", label, is_page ? tc_manual_folder() : "", len, entry);
}

bool tc_help_word(const char *name)
{
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (!is_named(words[i].names, name))
            continue;
        char text[8192];
        snprintf(text, sizeof text, "%.*s: %s", (int)strcspn(words[i].names, "|"), words[i].names, words[i].text);
        tc_print_folded(text, 0, 90);
        if (is_named(words[i].names, "exit"))
            tc_help_exit_codes();
        for (const char *at = words[i].see; *at; at += strcspn(at, "|"), at += *at == '|')
            print_reference(at == words[i].see ? "see" : "", at, (int)strcspn(at, "|"));
        return true;
    }
    return false;
}
