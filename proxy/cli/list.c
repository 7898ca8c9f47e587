/* turncoat list: attacks, scenarios, suites, probes, protocols, models, families, oracles, bugs, strategies. */
#include "command.h"

#include "injectors/adversary/adversary.h"
#include "lua/config/protocol_file.h"
#include "lua/config/scenario.h"
#include "oracles/facts/oracle.h"
#include "proxy/hunt/hunt.h"
#include "reference/protocol/protocol.h"
#include "reference/replica/bugs.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NAME_COLUMN 38 /* columns: the length of the longest name in the library */

struct filter {
    const char *tag;
    const struct tc_protocol *protocol; /* NULL: any */
    bool names_only;
    size_t shown;
};

static void print_entry(const char *name, const char *summary, bool names_only)
{
    if (names_only)
        printf("%s\n", name);
    else
        printf("  %-*s  %s\n", NAME_COLUMN, name, summary);
}

static void print_script(void *self, const struct tc_script_info *info)
{
    struct filter *filter = self;
    bool matches = !filter->tag;
    for (uint32_t i = 0; i < info->tag_count && !matches; i++)
        matches = strcmp(info->tags[i], filter->tag) == 0;
    if (filter->protocol && *info->protocol) /* a scenario has the protocol of its cluster */
        matches = matches && strcmp(info->protocol, filter->protocol->name) == 0;
    else if (filter->protocol)
        matches = matches && !tc_protocol_lacks(filter->protocol, info);
    if (!matches)
        return;
    print_entry(info->name, info->summary, filter->names_only);
    filter->shown++;
}

static bool has_attacks(const struct tc_arguments *a)
{
    char path[TC_PATH_MAX];
    snprintf(path, sizeof path, "%s/attacks", tc_command_lua_dir(a));
    return access(path, R_OK) == 0;
}

static int list_scripts(const struct tc_arguments *a, const struct tc_protocol *protocol, const char *kind,
                        struct tc_error *err)
{
    struct filter filter = {a->values[TC_OPTION_TAG], protocol, tc_arguments_has(a, TC_OPTION_NAMES), 0};
    int result = tc_script_each(tc_command_lua_dir(a), kind, print_script, &filter);
    if (result == TC_EIO && has_attacks(a))
        result = 0; /* the library of an older version has fewer folders */
    if (result < 0)
        return tc_error_set(err, result == TC_EMEMORY ? result : TC_EUSAGE,
                            "cannot read %s/%s; --lua-dir must be the directory of the library", tc_command_lua_dir(a),
                            kind);
    if (!filter.shown) {
        fflush(stdout); /* so that the message follows its heading if both streams have the same target */
        fprintf(stderr, "no match\n");
    }
    return 0;
}

static void print_described(void *self, const char *name, const char *summary)
{
    print_entry(name, summary, *(const bool *)self);
}

static void list_protocols(const struct tc_arguments *a, bool names_only)
{
    for (size_t i = 0; tc_protocols[i]; i++)
        print_entry(tc_protocols[i]->name, tc_protocols[i]->summary, names_only);
    tc_protocol_each(tc_command_lua_dir(a), "protocols", print_described, &names_only);
}

static void list_models(const struct tc_arguments *a, bool names_only)
{
    tc_protocol_each(tc_command_lua_dir(a), "models", print_described, &names_only);
}

static void list_families(const struct tc_arguments *a, bool names_only)
{
    tc_protocol_each(tc_command_lua_dir(a), "families", print_described, &names_only);
}

static void list_oracles(const struct tc_arguments *a, bool names_only)
{
    for (size_t i = 0; tc_oracle_classes[i]; i++)
        print_entry(tc_oracle_classes[i]->name, tc_oracle_classes[i]->summary, names_only);
}

static void list_bugs(const struct tc_arguments *a, bool names_only)
{
    const struct tc_bug_row *bugs[TC_BUGS_MAX];
    const size_t count = tc_bug_list(bugs);
    for (size_t i = 0; i < count; i++)
        print_entry(bugs[i]->name, bugs[i]->summary, names_only);
}

static void list_strategies(const struct tc_arguments *a, bool names_only)
{
    for (size_t i = 0; tc_adversaries[i]; i++)
        print_entry(tc_adversaries[i]->name, tc_adversaries[i]->summary, names_only);
    print_entry(tc_hunt_swarm.name, tc_hunt_swarm.summary, names_only);
}

/* The kinds of entries, in the order of the list. */
static const struct {
    const char *name;
    void (*print)(const struct tc_arguments *a, bool names_only); /* NULL: a folder of scripts in the library */
} kinds[] = {{"attacks", NULL},
             {"scenarios", NULL},
             {"suites", NULL},
             {"probes", NULL},
             {"protocols", list_protocols},
             {"models", list_models},
             {"families", list_families},
             {"oracles", list_oracles},
             {"bugs", list_bugs},
             {"strategies", list_strategies}};

int tc_command_list(const struct tc_arguments *a, struct tc_error *err)
{
    const bool names_only = tc_arguments_has(a, TC_OPTION_NAMES);
    const char *kind = a->operand_count ? a->operands[0] : NULL;
    const struct tc_protocol *protocol = NULL;
    bool is_known = !kind;
    int result = 0;
    if (tc_arguments_has(a, TC_OPTION_PROTOCOL))
        result = tc_protocol_named(tc_command_lua_dir(a), a->values[TC_OPTION_PROTOCOL], &protocol, err);
    if (result < 0)
        return result;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds && result == 0; i++) {
        if (kind && strcmp(kind, kinds[i].name) != 0)
            continue;
        is_known = true;
        /* Only attacks have tags; only attacks and scenarios have a protocol. */
        if (!kind && ((i >= 1 && tc_arguments_has(a, TC_OPTION_TAG)) || (i >= 2 && protocol)))
            continue;
        if (!kind && !names_only)
            printf("%s%s\n", i ? "\n" : "", kinds[i].name);
        if (kinds[i].print)
            kinds[i].print(a, names_only);
        else
            result = list_scripts(a, protocol, kinds[i].name, err);
    }
    if (!is_known)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat list' expects attacks, scenarios, suites, probes, protocols, models, families, "
                            "oracles, bugs or strategies, found '%s'",
                            kind);
    return result;
}
