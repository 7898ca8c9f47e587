/* The library of attacks, scenarios, suites and probes: finds files by name and lists them. */
#include "scenario.h"
#include "suite.h"

#include "lua/host/api/internal.h"
#include "proxy/base/files/files.h"
#include "proxy/base/order.h"
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILES_MAX 1024

/* ---- the files of a folder, sorted ---- */

struct names {
    char *items[FILES_MAX];
    size_t count;
};

static void names_free(struct names *names)
{
    for (size_t i = 0; i < names->count; i++)
        free(names->items[i]);
}

/* Adds the names (without .lua) of the files in lua_dir/`subfolder`, and sorts. 0 or TC_EIO, TC_EMEMORY, TC_ELIMIT. */
static int names_add(const char *lua_dir, const char *subfolder, struct names *names)
{
    char folder[512];
    snprintf(folder, sizeof folder, "%s/%s", lua_dir, subfolder);
    TC_AUTO_DIR dir = opendir(folder);
    if (!dir)
        return TC_EIO;
    for (struct dirent *entry; (entry = readdir(dir));) {
        size_t len = strlen(entry->d_name);
        if (len <= 4 || strcmp(entry->d_name + len - 4, ".lua") != 0)
            continue;
        if (names->count == FILES_MAX)
            return TC_ELIMIT;
        if (!(names->items[names->count] = strndup(entry->d_name, len - 4)))
            return TC_EMEMORY;
        names->count++;
    }
    if (names->count)
        qsort(names->items, names->count, sizeof names->items[0], tc_compare_texts);
    return 0;
}

/* The conformance tests are attacks in a folder of their own. */
static int names_read(const char *lua_dir, const char *kind, struct names *names)
{
    const int rc = strcmp(kind, "attacks") == 0 ? names_add(lua_dir, TC_SCRIPT_CONFORMANCE, names) : 0;
    return rc == 0 ? names_add(lua_dir, kind, names) : rc;
}

/* Writes the path that a name of this kind has in the library. Returns false if it is too long. */
static bool write_path(const char *lua_dir, const char *kind, const char *name, char path[static 512])
{
    if (strcmp(kind, "attacks") == 0 &&
        (size_t)snprintf(path, 512, "%s/" TC_SCRIPT_CONFORMANCE "/%s.lua", lua_dir, name) < 512 &&
        access(path, F_OK) == 0)
        return true;
    return (size_t)snprintf(path, 512, "%s/%s/%s.lua", lua_dir, kind, name) < 512;
}

bool tc_script_is_path(const char *name)
{
    return strchr(name, '/') || (strlen(name) > 4 && strcmp(name + strlen(name) - 4, ".lua") == 0);
}

int tc_script_find(const char *lua_dir, const char *kind, const char *name, char path[static 512], struct tc_error *err)
{
    if (tc_script_is_path(name)) {
        if (strlen(name) >= 512)
            return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than 511 bytes", name);
        if (access(name, R_OK) != 0)
            return tc_error_set(err, TC_ENOT_FOUND, "%s: %s", name, strerror(errno));
        snprintf(path, 512, "%s", name);
        return 0;
    }
    if (write_path(lua_dir, kind, name, path) && access(path, R_OK) == 0)
        return 0;
    char folder[512];
    struct names *names = calloc(1, sizeof *names);
    if (!names)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    snprintf(folder, sizeof folder, "%s/%s", lua_dir, kind);
    names_read(lua_dir, kind, names);
    const char *near = tc_lua_nearest(name, (const char *const *)names->items, names->count);
    int singular = (int)strlen(kind) - 1;
    int rc =
        tc_error_set(err, TC_ENOT_FOUND, "no %.*s named '%s' in %s; %s%s%s", singular, kind, name, folder,
                     near ? "did you mean '" : "'turncoat list ", near ? near : kind, near ? "'?" : "' names them");
    names_free(names);
    free(names);
    return rc;
}

/* ---- what there is ---- */

static int describe_attack(const char *lua_dir, const char *path, struct tc_script_info *info, struct tc_error *err)
{
    struct tc_script *script;
    struct tc_script_config config = {.path = path, .lua_dir = lua_dir};
    const int rc = tc_script_load(&config, &script, err);
    if (rc)
        return rc;
    char name[TC_NAME_MAX];
    memcpy(name, info->name, sizeof name);
    *info = *tc_script_info(script);
    memcpy(info->name, name, sizeof name); /* the file name counts, not the declared name */
    tc_script_free(script);
    return 0;
}

void tc_scenario_take_phases(const char *lua_dir, struct tc_scenario *scenario)
{
    static struct tc_script_info info;
    struct tc_error ignored = {0};
    char path[512];
    if (!scenario->attack[0] || tc_script_find(lua_dir, "attacks", scenario->attack, path, &ignored) < 0 ||
        describe_attack(lua_dir, path, &info, &ignored) < 0)
        return;
    for (int phase = 0; phase < TC_RUN_ENDED; phase++) {
        if (info.phase_ns[phase] == TC_NEVER_NS)
            continue;
        scenario->phase_ns[phase] = info.phase_ns[phase];
        scenario->has_fixed_phases = true;
    }
    scenario->is_during_given &= info.phase_ns[TC_RUN_DURING] == TC_NEVER_NS;
}

/* A decision fits into the phase before the attack, and a timer can run out during it. The claims decide how long the
 * last phase is. */
void tc_scenario_fit_phases(struct tc_scenario *scenario)
{
    const uint64_t timer_ns = scenario->cluster.cluster.view_timeout_ns;
    const uint64_t least_ns[TC_RUN_ENDED] = {[TC_RUN_BEFORE] = timer_ns / 4, [TC_RUN_DURING] = timer_ns + timer_ns / 4};
    for (int phase = 0; phase < TC_RUN_ENDED && !scenario->has_fixed_phases; phase++) {
        if (scenario->phase_ns[phase] == 0 || scenario->phase_ns[phase] >= least_ns[phase])
            continue;
        scenario->phase_ns[phase] = least_ns[phase];
    }
}

/* The scenario in the file at `path`; the file of an attack gives the attack's default scenario. */
static int describe_scenario(const char *lua_dir, const char *path, struct tc_script_info *info, bool *is_attack,
                             struct tc_scenario *scenario, struct tc_error *err)
{
    const int rc = tc_scenario_load(lua_dir, path, scenario, err);
    *is_attack = rc == 0 && strcmp(scenario->attack, path) == 0;
    snprintf(info->summary, sizeof info->summary, "%s", scenario->summary);
    if (rc == 0 && !scenario->sweep.protocol_count)
        snprintf(info->protocol, sizeof info->protocol, "%s", scenario->cluster.protocol);
    return rc;
}

static int describe_suite(const char *lua_dir, struct tc_script_info *info, struct tc_error *err)
{
    struct tc_suite suite;
    const int rc = tc_suite_load(lua_dir, info->path, &suite, err);
    snprintf(info->summary, sizeof info->summary, "%s", suite.summary);
    tc_suite_free(&suite);
    return rc;
}

static struct tc_script_info describe_file(const char *name, int name_len)
{
    struct tc_script_info info = {
        .expect_safety = TC_EXPECT_UNSET, .expect_liveness = TC_EXPECT_UNSET, .expect_evidence = TC_EXPECT_UNSET};
    snprintf(info.name, sizeof info.name, "%.*s", name_len, name);
    return info;
}

int tc_script_describe(const char *lua_dir, const char *path, struct tc_script_info *out, bool *is_attack,
                       struct tc_error *err)
{
    static struct tc_scenario scenario;
    char found[512];
    int rc = tc_script_find(lua_dir, "scenarios", path, found, err);
    if (rc)
        return rc;
    const char *name = basename(found), *dot = strrchr(name, '.');
    *out = describe_file(name, dot ? (int)(dot - name) : (int)strlen(name));
    snprintf(out->path, sizeof out->path, "%s", found);
    rc = describe_scenario(lua_dir, found, out, is_attack, &scenario, err);
    return rc == 0 && *is_attack ? describe_attack(lua_dir, found, out, err) : rc;
}

static int by_info_name(const void *a, const void *b)
{
    return strcmp(((const struct tc_script_info *)a)->name, ((const struct tc_script_info *)b)->name);
}

/* One entry for the file, and for a scenario one more for each other protocol that it runs on. */
static size_t add_infos(const char *lua_dir, const char *kind, const char *file, struct tc_script_info *list)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    bool is_attack;
    *list = describe_file(file, (int)strlen(file));
    if (!write_path(lua_dir, kind, file, list->path))
        return 0;
    scenario.other_count = 0;
    const int rc = strcmp(kind, "scenarios") == 0
                       ? describe_scenario(lua_dir, list->path, list, &is_attack, &scenario, &err)
                   : strcmp(kind, "suites") == 0 ? describe_suite(lua_dir, list, &err)
                                                 : describe_attack(lua_dir, list->path, list, &err);
    if (rc)
        snprintf(list->summary, sizeof list->summary, "%.*s", (int)sizeof list->summary - 1, err.text);
    for (uint32_t i = 0; i < scenario.other_count; i++) {
        list[1 + i] = *list;
        tc_scenario_name_on(scenario.others[i], file, list[1 + i].name);
        snprintf(list[1 + i].protocol, sizeof list[1 + i].protocol, "%s", scenario.others[i]);
    }
    return 1 + scenario.other_count;
}

int tc_script_each(const char *lua_dir, const char *kind, tc_script_each_fn *each, void *self)
{
    struct names *names = calloc(1, sizeof *names);
    int rc = names ? names_read(lua_dir, kind, names) : TC_EMEMORY;
    struct tc_script_info *list = rc ? NULL : calloc(names->count * (TC_SCENARIO_OTHERS_MAX + 1) + 1, sizeof *list);
    size_t count = 0;
    if (!rc && !list)
        rc = TC_EMEMORY;
    for (size_t i = 0; !rc && i < names->count; i++)
        count += add_infos(lua_dir, kind, names->items[i], &list[count]);
    if (count > 0)
        qsort(list, count, sizeof *list, by_info_name);
    for (size_t i = 0; i < count; i++)
        each(self, &list[i]);
    if (names)
        names_free(names);
    free(names);
    free(list);
    return rc;
}
