/* turncoat list: attacks, scenarios, suites, probes, protocols, models, families, oracles, bugs, strategies. */
#include "command.h"

#include "injectors/adversary/adversary.h"
#include "lua/host/config/gaps.h"
#include "lua/host/config/protocol_file.h"
#include "oracles/facts/oracle.h"
#include "proxy/nodes/start/open.h"
#include "proxy/protocol/protocol.h"
#include "proxy/runner/sources/draws/draws.h"
#include "reference/replica/bugs.h"
#include "reports/json.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NAME_COLUMN     38                     /* columns: the length of the longest name in the library */
#define PROJECT_CLUSTER "turncoat/cluster.lua" /* as init writes it */

enum form { COUNT_ONLY, NAMES_ONLY, FULL };

struct listing {
    const char *lua_dir;
    const char *tag;                    /* NULL: any */
    const struct tc_protocol *protocol; /* NULL: any */
    bool forgets_votes;                 /* the cluster file says stores_votes = false */
    bool lacks_key;                     /* the cluster file names no key of a replica */
    enum form form;
    const char *kind;     /* the present one */
    size_t count;         /* of the entries of the present kind so far */
    struct tc_buf *unfit; /* gets a line for each script that does not fit; NULL: these are left out */
};

static void add_entry(void *self, const char *name, const char *summary)
{
    struct listing *list = self;
    list->count++;
    if (list->form == NAMES_ONLY)
        printf("%s\n", name);
    else if (list->form == FULL)
        printf("  %-*s  %s\n", NAME_COLUMN, name, summary);
}

/* What the script needs, and the protocol or the cluster lacks; NULL: it fits. */
static const char *find_need(const struct listing *list, const struct tc_script_info *info)
{
    if (*info->protocol) /* a scenario has the protocol of its cluster */
        return strcmp(info->protocol, list->protocol->name) == 0 ? NULL : info->protocol;
    const char *need = tc_protocol_lacks(list->protocol, info);
    if (!need && list->lacks_key && tc_script_needs(info, TC_NEEDS_KEYS))
        return "`key` in the cluster file";
    for (uint32_t i = 0; !need && list->forgets_votes && i < info->need_count; i++)
        if (strcmp(info->needs[i], "stored votes") == 0)
            return "replicas that store their votes";
    return need;
}

static void add_script(void *self, const struct tc_script_info *info)
{
    struct listing *list = self;
    if (list->tag && !tc_script_has_tag(info, list->tag))
        return;
    const char *need = list->protocol ? find_need(list, info) : NULL;
    if (!need)
        add_entry(list, info->name, info->summary);
    else if (list->unfit)
        tc_buf_format(list->unfit, "  %-*s  needs %s\n", NAME_COLUMN, info->name, need);
}

static int list_scripts(struct listing *list, const char *kind, struct tc_error *err)
{
    const int result = tc_script_each(list->lua_dir, kind, add_script, list);
    if (result < 0)
        return tc_error_set(err, result == TC_EMEMORY ? result : TC_EUSAGE,
                            "cannot read %s/%s; --lua-dir must be the directory of the library", list->lua_dir, kind);
    if (list->count == 0 && list->form != COUNT_ONLY) {
        fflush(stdout); /* so that the message follows its heading if both streams have the same target */
        fprintf(stderr, "no match\n");
    }
    return 0;
}

/* Lists the attacks that fit the cluster. The full form then lists the others, with what each needs. */
static int list_for_cluster(struct listing list, const char *path, struct tc_error *err)
{
    static struct tc_cluster_spec spec;
    TC_AUTO(tc_buf) unfit = {0};
    if (tc_cluster_open(list.lua_dir, path, true, &spec, err) < 0 ||
        tc_protocol_named(list.lua_dir, spec.protocol, &list.protocol, err) < 0)
        return tc_error_wrap(err, "cannot tell which attacks fit %s", path);
    json_auto_t *gaps = tc_gaps_list(list.protocol, &spec);
    list.lacks_key = tc_json_find(gaps, "name", TC_GAP_KEY);
    list.forgets_votes = spec.cluster.forgets_votes;
    if (list.form == FULL) {
        list.unfit = &unfit;
        printf("attacks that fit %s (protocol %s)\n", path, list.protocol->name);
    }
    const int result = list_scripts(&list, "attacks", err);
    if (unfit.len > 0)
        printf("\nattacks that do not fit\n%s", tc_buf_get(&unfit));
    return result;
}

/* The files of a folder that are no scripts. */
static void list_files(struct listing *list)
{
    tc_protocol_each(list->lua_dir, list->kind, add_entry, list);
}

static void list_protocols(struct listing *list)
{
    for (size_t i = 0; tc_protocols[i]; i++)
        add_entry(list, tc_protocols[i]->name, tc_protocols[i]->summary);
    list_files(list);
}

static void list_oracles(struct listing *list)
{
    for (size_t i = 0; tc_oracle_classes[i]; i++)
        add_entry(list, tc_oracle_classes[i]->name, tc_oracle_classes[i]->summary);
}

static void list_bugs(struct listing *list)
{
    const struct tc_bug_row *bugs[TC_BUGS_MAX];
    const size_t count = tc_bug_list(bugs);
    for (size_t i = 0; i < count; i++)
        add_entry(list, bugs[i]->name, bugs[i]->summary);
}

static void list_strategies(struct listing *list)
{
    for (size_t i = 0; tc_adversaries[i]; i++)
        add_entry(list, tc_adversaries[i]->name, tc_adversaries[i]->summary);
    for (size_t i = 0; tc_draws_strategies[i]; i++)
        add_entry(list, tc_draws_strategies[i]->name, tc_draws_strategies[i]->summary);
}

/* The kinds of entries, in the order of the list. */
static const struct {
    const char *name;
    void (*list)(struct listing *list); /* NULL: a folder of scripts in the library */
    const char *meaning;
} kinds[] = {
    {"attacks", NULL, "scripts that inject faults, such as silent-leader"},
    {"scenarios", NULL, "attacks with a ready-made cluster and an expected outcome"},
    {"suites", NULL, "lists of scenarios for 'turncoat gate'"},
    {"probes", NULL, "sets of invalid messages that a replica must refuse"},
    {"protocols", list_protocols, "protocols whose messages turncoat can already read"},
    {"models", list_files, "protocols written in Lua, which run in the simulation"},
    {"families", list_files, "further oracles for one class of protocols, such as dag"},
    {"oracles", list_oracles, "checkers of one property each, such as agreement"},
    {"bugs", list_bugs, "bugs that --bug switches on in turncoat's own replicas"},
    {"strategies", list_strategies, "ways in which a hunt chooses its faults"},
};

#define KIND_COUNT (sizeof kinds / sizeof *kinds)

static int list_kind(struct listing *list, size_t at, struct tc_error *err)
{
    list->kind = kinds[at].name;
    list->count = 0;
    if (!kinds[at].list)
        return list_scripts(list, kinds[at].name, err);
    kinds[at].list(list);
    return 0;
}

static int print_overview(const char *lua_dir, struct tc_error *err)
{
    struct listing list = {.lua_dir = lua_dir, .form = COUNT_ONLY};
    size_t counts[KIND_COUNT];
    /* Backwards, because scenarios load models, whose bugs 'turncoat list bugs' does not show. */
    for (size_t i = KIND_COUNT; i-- > 0;) {
        const int result = list_kind(&list, i, err);
        if (result < 0)
            return result;
        counts[i] = list.count;
    }
    for (size_t i = 0; i < KIND_COUNT; i++)
        printf("%5zu %-11s %s\n", counts[i], kinds[i].name, kinds[i].meaning);
    printf("\nturncoat list attacks                       lists one kind in full\n"
           "turncoat list attacks --cluster mine.lua    shows first the attacks that fit\n"
           "turncoat help silent-leader                 explains one entry\n");
    return 0;
}

int tc_command_list(const struct tc_arguments *a, struct tc_error *err)
{
    struct listing list = {.lua_dir = tc_command_lua_dir(a),
                           .tag = a->values[TC_OPTION_TAG],
                           .form = tc_arguments_has(a, TC_OPTION_NAMES) ? NAMES_ONLY : FULL};
    const char *kind = a->operand_count > 0 ? a->operands[0] : NULL;
    bool is_known = !kind;
    int result = 0;
    if (tc_arguments_has(a, TC_OPTION_PROTOCOL))
        result = tc_protocol_named(list.lua_dir, a->values[TC_OPTION_PROTOCOL], &list.protocol, err);
    if (result < 0)
        return result;
    const char *cluster = a->values[TC_OPTION_CLUSTER];
    const bool can_use_cluster = kind && strcmp(kind, "attacks") == 0 && !list.protocol;
    if (cluster && !can_use_cluster)
        return tc_error_set(err, TC_EUSAGE,
                            "--cluster works only with 'turncoat list attacks', and not with --protocol");
    if (cluster || (can_use_cluster && list.form == FULL && access(PROJECT_CLUSTER, F_OK) == 0))
        return list_for_cluster(list, cluster ? cluster : PROJECT_CLUSTER, err);
    if (!kind && !list.tag && !list.protocol && list.form == FULL)
        return print_overview(list.lua_dir, err);
    for (size_t i = 0; i < KIND_COUNT && result == 0; i++) {
        if (kind && strcmp(kind, kinds[i].name) != 0)
            continue;
        is_known = true;
        /* Only attacks have tags; only attacks and scenarios have a protocol. */
        if (!kind && ((i >= 1 && list.tag) || (i >= 2 && list.protocol)))
            continue;
        if (!kind && list.form == FULL)
            printf("%s%s\n", i > 0 ? "\n" : "", kinds[i].name);
        result = list_kind(&list, i, err);
    }
    if (!is_known)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat list' expects attacks, scenarios, suites, probes, protocols, models, families, "
                            "oracles, bugs or strategies, found '%s'",
                            kind);
    return result;
}
