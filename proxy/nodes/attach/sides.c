/* A command of `beside` has no name, and may hold secrets. So it is called after its program or script. */
#include "sides.h"

#include "proxy/base/words.h"

#include <ctype.h>
#include <stdio.h>

#define SEPARATORS " \t\n;&|()'\""

/* An option, a variable, or a program that runs another one. */
static bool is_preamble(const char *word, const char *name)
{
    static const char *const runners[] = {"exec",   "do",   "env",  "nice", "sh",   "bash",
                                          "python", "node", "ruby", "perl", "java", "lua"};
    const size_t letters = strcspn(name, "0123456789.");
    const bool is_versioned = name[letters + strspn(name + letters, "0123456789.")] == '\0';
    const bool is_of_system = name == word || word[0] == '/';
    for (size_t i = 0; is_versioned && is_of_system && i < sizeof runners / sizeof *runners; i++)
        if (strlen(runners[i]) == letters && strncmp(name, runners[i], letters) == 0)
            return true;
    return word[0] == '-' || strchr(word, '=') || !isalnum((unsigned char)name[0]);
}

/* A command of the shell that only prepares for the next one. */
static bool is_preparation(const char *word)
{
    return tc_list_has("cd,sleep,mkdir,rm,cp,export,set,while,until,done,test,ulimit", word);
}

static void name_command(const struct tc_beside_spec *beside, char name[static TC_NAME_MAX])
{
    const char *at = beside->command;
    for (uint32_t i = 0; i < beside->argument_count; i++, at++) {
        while (*(at += strspn(at, SEPARATORS))) {
            char word[TC_PATH_MAX];
            const size_t length = strcspn(at, SEPARATORS);
            snprintf(word, sizeof word, "%.*s", (int)length, at);
            const char *last = basename(word);
            at += length;
            if (is_preparation(word))
                at += strcspn(at, ";&|\n");
            if (is_preparation(word) || is_preamble(word, last))
                continue;
            snprintf(name, TC_NAME_MAX, "%.*s", TC_NAME_MAX - 1, last);
            return;
        }
    }
    snprintf(name, TC_NAME_MAX, "beside");
}

/* The second of a name is NAME-2. */
static void add_name(struct tc_sides *sides, const char *wanted)
{
    char *name = sides->names[sides->count];
    snprintf(name, TC_NAME_MAX, "%s", wanted);
    for (unsigned number = 2; tc_sides_find(sides, name); number++)
        snprintf(name, TC_NAME_MAX, "%.50s-%u", wanted, number);
    sides->count++;
}

static void list_sides(const struct tc_start_spec *start, struct tc_sides *sides)
{
    char name[TC_NAME_MAX];
    sides->count = 0;
    for (uint32_t i = 0; i < start->side_count; i++)
        if (!start->sides[i]->left_out)
            add_name(sides, start->sides[i]->name);
    for (uint32_t i = 0; i < start->beside_count && sides->count < TC_SIDES_MAX; i++) {
        name_command(&start->beside[i], name);
        add_name(sides, name);
    }
}

const char *tc_run_sides_obstacle(const struct tc_run_nodes *nodes)
{
    struct tc_sides sides = {0};
    if (!tc_run_has_commands(nodes))
        return "turncoat must start the replicas and their side services from a cluster file or a Compose file";
    for (uint32_t node = 0; sides.count == 0 && node < nodes->scenario->cluster.cluster.n; node++)
        list_sides(&nodes->scenario->cluster.nodes[node].start, &sides);
    return sides.count > 0 ? NULL : "no replica has a side service: name its signer or application in `beside`";
}

const struct tc_sides *tc_run_list_sides(const struct tc_run_nodes *nodes)
{
    static struct tc_sides all[TC_REPLICAS_MAX]; /* one run at a time */
    _Static_assert(TC_BESIDE_MAX <= TC_SIDES_MAX, "each side service has a name");
    if (tc_run_sides_obstacle(nodes))
        return NULL;
    for (uint32_t node = 0; node < nodes->scenario->cluster.cluster.n; node++)
        list_sides(&nodes->scenario->cluster.nodes[node].start, &all[node]);
    return all;
}
