/* Reads the files of known findings. Only their facts are executed here, because the script needs a cluster. */
#include "finding_file.h"

#include "finding_cause.h"
#include "proxy/base/formats.h"
#include "proxy/base/words.h"
#include "scenario_read.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEYWORD "finding"
#define RETURN  "return "

/* The arguments of the protected reading. */
struct job {
    struct tc_reader reader;
    struct tc_finding_file *file;
    char base[PATH_MAX]; /* the absolute directory at which the file's paths begin */
};

/* ---- paths ---- */

/* The last part stays as it is, since the paths in a linked cluster file begin at the link. */
static bool make_absolute(const char *path, char out[static PATH_MAX])
{
    char parent[PATH_MAX], last[PATH_MAX];
    snprintf(parent, sizeof parent, "%s", path);
    snprintf(last, sizeof last, "%s", path);
    return realpath(dirname(parent), out) && tc_follow_path(out, PATH_MAX, basename(last));
}

bool tc_finding_relate(const char *from, const char *to, char out[static TC_PATH_MAX])
{
    char dir[PATH_MAX], target[PATH_MAX];
    size_t used = 0;
    if ((!realpath(from, dir) && !make_absolute(from, dir)) || !make_absolute(to, target) || !target[0])
        return false;
    for (; !tc_is_inside(target, dir); used += strlen("../")) {
        if (used + sizeof "../" > TC_PATH_MAX)
            return false;
        memcpy(out + used, "../", sizeof "../");
        tc_follow_path(dir, PATH_MAX, "..");
    }
    const int len = snprintf(out + used, TC_PATH_MAX - used, "%s%s", used ? "" : "./", target + strlen(dir) + 1);
    return used + (size_t)len < TC_PATH_MAX;
}

static void resolve_path(struct job *job, const char *key, const char *path, char out[static TC_PATH_MAX])
{
    char whole[PATH_MAX], here[PATH_MAX];
    memcpy(whole, job->base, sizeof whole);
    const bool fits = tc_follow_path(whole, PATH_MAX, path);
    const size_t skipped = getcwd(here, sizeof here) && tc_is_inside(whole, here) ? strlen(here) + 1 : 0;
    if (!fits || snprintf(out, TC_PATH_MAX, "%s", whole + skipped) >= TC_PATH_MAX)
        tc_read_fail(&job->reader, key, "%s: the path is longer than %d bytes", key, TC_PATH_MAX - 1);
}

/* ---- the facts, in the table at 1 ---- */

static void read_needed(struct tc_reader *r, const char *key, char *to, size_t size)
{
    if (!tc_read_string(r, 1, "", key, to, size) || !to[0])
        tc_read_fail(r, key, "a finding needs '%s'", key);
}

static void read_word(struct job *job, const char *word)
{
    struct tc_reader *r = &job->reader;
    char path[TC_PATH_MAX];
    if (strcmp(word, TC_FINDING_SELF) == 0) {
        if (!tc_source_uses(r->source, "return"))
            tc_read_fail(r, "command", "command: \"%s\" stands for a script below, but the file has none", word);
        word = job->file->path;
    } else if (strncmp(word, "./", 2) == 0 || strncmp(word, "../", 3) == 0) {
        resolve_path(job, "command", word, path);
        word = path;
    }
    if (!r->code && !tc_shell_push(&job->file->command, word))
        tc_read_fail(r, "command", "command: it is too long");
}

/* Whether the words from this index on are "--arg" and "done=FAILED.PASSED", with four characters for each point. Older
 * versions resumed a walk in that way. The whole walk gets to the same points. */
static bool resumes_walk(lua_State *L, int list, lua_Integer at)
{
    static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const char *option = lua_rawgeti(L, list, at) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    const char *value = lua_rawgeti(L, list, at + 1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    lua_settop(L, list); /* the list keeps both texts alive */
    if (strcmp(option, "--arg") != 0 || strncmp(value, "done=", strlen("done=")) != 0)
        return false;
    const char *failed = value + strlen("done="), *dot = failed + strspn(failed, digits);
    return dot > failed && (dot - failed) % 4 == 0 && *dot == '.' && strlen(dot + 1) % 4 == 0;
}

static void read_command(struct job *job)
{
    static const char expected[] = "a list of strings like { \"run\", \"silent-leader\" }";
    struct tc_reader *r = &job->reader;
    if (!tc_read_table(r, 1, "", "command", expected)) {
        tc_read_fail(r, "", "a finding needs 'command'");
        return;
    }
    const int list = lua_gettop(r->L);
    tc_read_list(r, list, "command");
    for (lua_Unsigned i = 1; i <= lua_rawlen(r->L, list) && !r->code; i++) {
        if (resumes_walk(r->L, list, (lua_Integer)i))
            i++;
        else if (lua_rawgeti(r->L, list, (lua_Integer)i) == LUA_TSTRING)
            read_word(job, lua_tostring(r->L, -1));
        else
            tc_read_mistake(r, "command", expected, -1);
        lua_settop(r->L, list);
    }
    const char *first = tc_shell_word(&job->file->command, 0);
    if (strcmp(first, "run") != 0 && strcmp(first, "probe") != 0 && strcmp(first, "hunt") != 0)
        tc_read_fail(r, "command", "command: expected \"run\", \"probe\" or \"hunt\" first, found \"%s\"", first);
}

static void read_needs(struct tc_reader *r, struct tc_finding_file *file)
{
    static const char expected[] = "a list like { \"cut\", \"traitor+restart\" }. The kinds are traitor, restart, cut "
                                   "and strain, in this order, and \"nothing\" is no fault";
    if (!tc_read_table(r, 1, "", "needs", expected))
        return;
    const int list = lua_gettop(r->L);
    tc_read_list(r, list, "needs");
    for (lua_Unsigned i = 1; (i == 1 || i <= lua_rawlen(r->L, list)) && !r->code; i++) {
        const int mix =
            lua_rawgeti(r->L, list, (lua_Integer)i) == LUA_TSTRING ? tc_mix_parse(lua_tostring(r->L, -1)) : -1;
        if (mix < 0)
            tc_read_mistake(r, "needs", expected, -1);
        else
            file->needs |= TC_MIX_BIT(mix);
        lua_settop(r->L, list);
    }
}

static void read_repeats(struct tc_reader *r, struct tc_finding_file *file)
{
    static const char *const keys[] = {"shown", "runs"};
    uint64_t shown = 0, runs = 0;
    if (!tc_read_table(r, 1, "", "repeats", "a table like { shown = 4, runs = 5 }"))
        return;
    const int table = lua_gettop(r->L);
    tc_read_keys(r, table, "repeats", "repeats", keys, sizeof keys / sizeof *keys);
    tc_read_integer(r, table, "repeats", "runs", 0, TC_FINDING_RUNS_MAX, &runs);
    tc_read_integer(r, table, "repeats", "shown", 0, runs, &shown);
    file->shown = (uint32_t)shown;
    file->runs = (uint32_t)runs;
}

/* A gate's directory may have been downloaded to any place. If `directory` leads from there to no project, the finding
 * is about the project in the current directory. `landmark` is a path from `directory` that the project has. */
static bool find_base(struct job *job, const char *directory, const char *landmark)
{
    char path[PATH_MAX];
    if (!realpath(job->file->path, job->base) || !tc_follow_path(job->base, PATH_MAX, "..") ||
        !tc_follow_path(job->base, PATH_MAX, directory))
        return false;
    memcpy(path, job->base, sizeof path);
    if (!*directory || (tc_follow_path(path, PATH_MAX, landmark) && access(path, F_OK) == 0))
        return true;
    while (strncmp(directory, "../", 3) == 0)
        directory += 3;
    return getcwd(job->base, sizeof job->base) && tc_follow_path(job->base, PATH_MAX, directory);
}

static void read_setting(struct job *job)
{
    struct tc_reader *r = &job->reader;
    struct tc_finding_file *file = job->file;
    char directory[TC_PATH_MAX] = "", text[TC_PATH_MAX] = "";
    tc_read_string(r, 1, "", "directory", directory, sizeof directory);
    const bool has_cluster = tc_read_string(r, 1, "", "cluster", text, sizeof text);
    if (!find_base(job, directory, has_cluster ? text : ".."))
        tc_read_fail(r, "directory", "cannot find the directory at which the paths of this file begin");
    if (has_cluster)
        resolve_path(job, "cluster", text, file->cluster);
    else if (!tc_read_string(r, 1, "", "protocol", file->protocol, sizeof file->protocol))
        tc_read_fail(r, "", "a finding needs 'cluster' or 'protocol'");
    read_needed(r, "world", text, sizeof text);
    if (!r->code && tc_world_parse(text, &file->world, NULL) < 0)
        tc_read_fail(r, "world", "world: expected %s, found \"%s\"", TC_WORLD_CHOICES, text);
    if (lua_getfield(r->L, 1, "seed") != LUA_TNIL && !lua_isinteger(r->L, -1))
        tc_read_mistake(r, "seed", "a whole number", -1);
    file->seed = (uint64_t)lua_tointeger(r->L, -1);
}

/* Arguments: the table, the job. */
static int read_facts(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = &job->reader;
    struct tc_finding_file *file = job->file;
    r->L = L;
    r->source = tc_declared_source(L, 1, &r->line);
    uint64_t format = 1;
    tc_read_integer(r, 1, "", "format", 1, UINT32_MAX, &format);
    file->format = (uint32_t)format;
    if (!r->code)
        r->code = tc_format_check(TC_FORMAT_FINDING, (int64_t)format, file->path, r->err);
    tc_read_api_keys(r, 1, "", "a finding", TC_API_KNOWN);
    read_needed(r, "cause", file->cause, sizeof file->cause);
    if (!strchr(file->cause, '/') || strpbrk(file->cause, "\r\n"))
        tc_read_fail(r, "cause", "cause: expected one line like \"ORACLE/CAUSE\", as the gate writes it");
    read_needed(r, "harm", file->harm, sizeof file->harm);
    tc_read_string(r, 1, "", "summary", file->summary, sizeof file->summary);
    tc_read_string(r, 1, "", "owner", file->owner, sizeof file->owner);
    tc_read_date(r, 1, "expires", file->expires);
    tc_read_date(r, 1, "fixed", file->fixed);
    read_setting(job);
    tc_finding_cause_migrate(file);
    read_command(job);
    read_needs(r, file);
    read_repeats(r, file);
    uint64_t scripts = 0;
    tc_read_integer(r, 1, "", "scripts", 0, UINT32_MAX, &scripts);
    file->scripts = (uint32_t)scripts;
    file->harm_line = tc_source_line(r->source, "harm", r->line);
    file->cluster_line = tc_source_line(r->source, "cluster", r->line);
    file->command_line = tc_source_line(r->source, "command", r->line);
    return 0;
}

/* ---- files ---- */

/* Whether the tokens from this index on are `finding {`. */
static bool has_facts_at(const struct tc_source *source, size_t at)
{
    return source->text && at + 1 < source->token_count && source->tokens[at].len == strlen(KEYWORD) &&
           memcmp(source->text + source->tokens[at].start, KEYWORD, strlen(KEYWORD)) == 0 &&
           source->tokens[at + 1].type == '{';
}

static bool begins_with_facts(const struct tc_source *source)
{
    return has_facts_at(source, 0);
}

static size_t find_end_of_facts(const struct tc_source *source)
{
    int depth = 0;
    for (size_t i = 1; i < source->token_count; i++) {
        depth += (source->tokens[i].type == '{') - (source->tokens[i].type == '}');
        if (depth == 0)
            return source->tokens[i].start + 1;
    }
    return source->len;
}

/* Compiles the whole file, and leaves the table of its facts on the stack. */
static int run_facts(struct tc_sandbox *box, const struct tc_source *source, struct tc_finding_file *file,
                     struct tc_error *err)
{
    char name[sizeof source->chunk + 1];
    snprintf(name, sizeof name, "@%s", source->chunk);
    if (luaL_loadbufferx(box->L, source->text ? source->text : "", source->len, name, "t") != LUA_OK)
        return tc_error_set(err, TC_EUSAGE, "%s", lua_tostring(box->L, -1));
    lua_pop(box->L, 1);
    if (!begins_with_facts(source))
        return tc_error_set(err, TC_EUSAGE,
                            "%s:%u: expected '" KEYWORD " { … }'; keep other files in another directory", source->path,
                            source->token_count > 0 ? source->tokens[0].line : 1);
    for (size_t i = 1; i < source->token_count; i++)
        if (has_facts_at(source, i))
            return tc_error_set(err, TC_EUSAGE, "%s:%u: expected one finding in a file, found a second one",
                                source->path, source->tokens[i].line);
    file->facts_at = source->tokens[1].start + 1;
    file->script_at = find_end_of_facts(source);
    struct tc_source facts = *source;
    facts.len = strlen(RETURN) + file->script_at;
    facts.text = calloc(facts.len + 1, 1);
    if (!facts.text)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    memcpy(stpcpy(facts.text, RETURN), source->text, file->script_at); /* a comment may contain a NUL */
    const int status = tc_sandbox_run(box, &facts, err);
    free(facts.text);
    return status;
}

bool tc_finding_file_is(const char *path)
{
    struct stat status;
    TC_AUTO(tc_source) source = {0};
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    return tc_source_read(path, &source, NULL) == 0 && begins_with_facts(&source);
}

int tc_finding_file_load(const char *lua_dir, const char *path, struct tc_finding_file *out, struct tc_error *err)
{
    struct tc_sandbox box;
    struct tc_source source;
    struct job job = {.file = out};
    memset(out, 0, sizeof *out);
    if (snprintf(out->path, sizeof out->path, "%s", path) >= (int)sizeof out->path)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: the path is too long", path);
    int status = tc_config_open(&box, &source, lua_dir, path, err);
    if (status == 0)
        status = run_facts(&box, &source, out, err);
    if (status == 0)
        status = tc_config_read(&box, read_facts, &job.reader, &job, err);
    tc_sandbox_close(&box);
    tc_source_free(&source);
    if (status == TC_ESCRIPT)
        status = err->code = TC_EUSAGE;
    return status;
}

static int is_lua_file(const struct dirent *entry)
{
    const char *suffix = strrchr(entry->d_name, '.');
    return entry->d_name[0] != '.' && suffix && strcasecmp(suffix, ".lua") == 0;
}

int tc_finding_files_load(const char *lua_dir, const char *dir, struct tc_finding_file **files, uint32_t *count,
                          struct tc_error *err)
{
    struct dirent **entries;
    *files = NULL;
    *count = 0;
    const int listed = scandir(dir, &entries, is_lua_file, alphasort);
    if (listed < 0)
        return errno == ENOENT || errno == ENOTDIR ? 0 : tc_error_set(err, TC_EIO, "%s: %s", dir, strerror(errno));
    int status = 0;
    if (listed > TC_FINDING_FILES_MAX)
        status = tc_error_set(err, TC_ELIMIT, "%s: expected at most %d findings", dir, TC_FINDING_FILES_MAX);
    else
        *files = calloc((size_t)listed + 1, sizeof **files);
    if (status == 0 && !*files)
        status = tc_error_set(err, TC_EMEMORY, "out of memory");
    for (int i = 0; i < listed; i++) {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%s/%s", dir, entries[i]->d_name);
        if (status == 0 && *files)
            status = tc_finding_file_load(lua_dir, path, &(*files)[(*count)++], err);
        free(entries[i]);
    }
    free(entries);
    return status;
}
