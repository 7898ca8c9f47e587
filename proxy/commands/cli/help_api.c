/* turncoat help api, help delay: the reference for scripts, generated from lua/host/api/api.def. */
#include "command.h"

#include "injectors/signature_scheme.h"
#include "lua/host/api/api.h"
#include <stdio.h>
#include <string.h>

static void print_api_row(const struct tc_api_row *row)
{
    printf("  %s%s%s\n      ", row->signature, row->gives[0] ? "  → " : "", row->gives);
    tc_print_folded(row->text, 6, 104);
}

static void print_api(void)
{
    enum tc_api_scope scope = TC_API_SCOPE_COUNT;
    printf("Times are in seconds. Nodes are numbers: replicas from 0, clients from 128. 'turncoat help pbft' lists the "
           "message fields of PBFT.\n");
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        if (row->scope != scope)
            printf("\n%s\n", tc_api_scope_title(row->scope));
        scope = row->scope;
        print_api_row(row);
    }
}

/* Whether the name is that of the entry, with or without a prefix for its scope: "c:random", "m.view", "random". */
static bool is_api_name(const struct tc_api_row *row, const char *name)
{
    static const struct {
        enum tc_api_scope scope;
        char letter;
    } prefixes[] = {{TC_API_CONTEXT, 'c'}, {TC_API_MESSAGE, 'm'}, {TC_API_EVENT, 'e'}, {TC_API_NODE, 'r'}};
    if (strcmp(row->name, name) == 0)
        return true;
    if (!name[0] || (name[1] != ':' && name[1] != '.'))
        return false;
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
        if (prefixes[i].scope == row->scope && prefixes[i].letter == name[0])
            return strcmp(row->name, name + 2) == 0;
    return false;
}

static void print_schemes(void)
{
    struct tc_signature_model s;
    printf("\n  %-13s %6s %9s %9s  %s\n", "scheme", "bytes", "sign ms", "verify ms", "source");
    for (size_t i = 0; tc_signature_scheme_at(i, &s); i++)
        printf("  %-13s %6u %9.3f %9.3f  %s\n", s.name, s.bytes, (double)s.sign_ns / 1e6, (double)s.verify_ns / 1e6,
               s.source);
}

static void print_scope(enum tc_api_scope scope)
{
    printf("\n%s\n", tc_api_scope_title(scope));
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope)
            print_api_row(row);
    if (scope == TC_API_SIGNATURES)
        print_schemes();
}

/* Prints the entries of a table, such as the scenario's `network`, to which other entries refer. */
static bool print_scopes_of(const char *name)
{
    static const struct {
        const char *name;
        enum tc_api_scope scope, next; /* the same twice: only that one */
    } tables[] = {
        {"attack", TC_API_ATTACK, TC_API_HANDLER},
        {"scenario", TC_API_SCENARIO, TC_API_SCENARIO},
        {"cluster", TC_API_CLUSTER, TC_API_REPLICA},
        {"replicas", TC_API_REPLICA, TC_API_REPLICA},
        {"load", TC_API_LOAD, TC_API_LOAD},
        {"signatures", TC_API_SIGNATURES, TC_API_SIGNATURES},
        {"links", TC_API_LINKS, TC_API_LINKS},
        {"network", TC_API_NETWORK, TC_API_LINKS},
        {"regions", TC_API_REGIONS, TC_API_REGIONS},
        {"disk", TC_API_DISK, TC_API_DISK},
        {"clocks", TC_API_CLOCK, TC_API_CLOCK},
        {"sweep", TC_API_SWEEP, TC_API_SWEEP},
        {"handlers", TC_API_HANDLER, TC_API_HANDLER},
        {"suite", TC_API_SUITE, TC_API_ENTRY},
        {"questions", TC_API_PROBE, TC_API_QUESTION},
        {"known-finding", TC_API_KNOWN, TC_API_KNOWN},
        {"quarantine", TC_API_QUARANTINE, TC_API_QUARANTINE},
        {"verdicts", TC_API_VERDICT, TC_API_VERDICT},
        {"message", TC_API_MESSAGE, TC_API_MESSAGE},
        {"tls", TC_API_TLS, TC_API_TLS},
        {"context", TC_API_CONTEXT, TC_API_CONTEXT},
        {"model", TC_API_MODEL, TC_API_NODE},
        {"pattern", TC_API_PATTERN, TC_API_MATCH},
        {"event", TC_API_EVENT, TC_API_EVENT},
    };
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        if (strcmp(tables[i].name, name) != 0)
            continue;
        print_scope(tables[i].scope);
        if (tables[i].next != tables[i].scope)
            print_scope(tables[i].next);
        return true;
    }
    return false;
}

bool tc_help_api(const char *name)
{
    bool found = strcmp(name, "api") == 0;
    if (found)
        print_api();
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++) {
        if (!is_api_name(row, name))
            continue;
        printf("%s%s\n", found ? "\n" : "", tc_api_scope_title(row->scope));
        print_api_row(row);
        found = true;
    }
    return print_scopes_of(name) || found;
}
