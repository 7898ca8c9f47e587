/* turncoat gate --accept: writes what a stored gate has found into the user's files, without running anything: new
 * findings, findings that are fixed, and cases that could not be tested. */
#include "finding.h"
#include "gate.h"

#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/files/files.h"
#include "proxy/base/words.h"
#include "reports/out.h"
#include "reports/result_read.h"
#include "reports/screen.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ALL        "all"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-"

struct acceptance {
    const char *names; /* with commas between them */
    const char *lua_dir, *committed_dir;
    const struct tc_suite *suite;
    bool is_own_suite; /* it is no suite of the library */
    char gate_dir[PATH_MAX];
    struct tc_found_list list;
    json_t *omissions; /* as in the result; owned; may be NULL */
    struct tc_finding_file *committed;
    uint32_t committed_count;
};

/* ---- the user's files ---- */

/* The copy lacks the line by which its paths were found from the gate's directory. */
static int copy_finding(const struct acceptance *job, const char *name, const char *to, struct tc_error *err)
{
    TC_AUTO(tc_buf) path = {0}, text = {0}, copy = {0};
    tc_buf_format(&path, TC_GATE_FINDINGS "/%s.lua", name);
    if (tc_out_read(job->gate_dir, tc_buf_get(&path), TC_SOURCE_MAX, &text, err) < 0 ||
        tc_files_make_path(job->committed_dir, err) < 0)
        return err->code;
    const char *all = tc_buf_get(&text), *line = strstr(all, "\n  directory = ");
    tc_buf_bytes(&copy, all, line ? (size_t)(line - all) : text.len);
    tc_buf_add(&copy, line ? strchrnul(line + 1, '\n') : "");
    return copy.failed ? tc_error_set(err, TC_EMEMORY, "out of memory")
                       : tc_files_replace(to, tc_buf_get(&copy), copy.len, err);
}

/* The token of the last `KEY =` inside a table; NULL: there is none. At least one more token follows the `=`. */
static const struct tc_token *find_key(const struct tc_source *source, const char *key)
{
    const struct tc_token *last = NULL;
    for (size_t i = 1; i + 2 < source->token_count; i++) {
        const struct tc_token *token = &source->tokens[i];
        if (token->len == strlen(key) && memcmp(source->text + token->start, key, token->len) == 0 &&
            token[1].type == '=' && strchr("{,;", token[-1].type))
            last = token;
    }
    return last;
}

/* Whether the suite's file has exactly the lines that it had, and the new ones. */
static bool has_taken(const char *lua_dir, const struct tc_suite *old, const json_t *lines)
{
    static struct tc_suite suite;
    struct tc_error ignored = {0};
    const bool has_all = tc_suite_load(lua_dir, old->path, &suite, &ignored) == 0 &&
                         suite.omission_count == old->omission_count + json_object_size(lines);
    tc_suite_free(&suite);
    return has_all;
}

/* Adds these lines, an object with a reason for each name, to `untested` of a suite's file. */
static int add_untested(const char *lua_dir, const struct tc_suite *suite, json_t *lines, struct tc_error *err)
{
    TC_AUTO(tc_source) source = {0};
    TC_AUTO(tc_buf) text = {0}, old = {0};
    const json_t *reason;
    const char *name;
    (void)tc_source_read(suite->path, &source, err); /* a directory has no tokens, and so no place */
    const struct tc_token *table = find_key(&source, "untested"), *scenarios = find_key(&source, "scenarios");
    tc_buf_add(&text, table ? "" : "untested = {");
    json_object_foreach(lines, name, reason)
    {
        tc_buf_add(&text, "\n    [");
        tc_buf_lua(&text, name);
        tc_buf_add(&text, "] = ");
        tc_buf_lua(&text, json_string_value(reason));
        tc_buf_add(&text, ",");
    }
    tc_buf_add(&text, table ? "" : "\n  },\n  ");
    const bool has_place = table ? table[2].type == '{' : scenarios != NULL;
    int status =
        has_place ? tc_finding_insert(&source, table ? table[2].start + 1 : scenarios->start, text.data, &old, err) : 0;
    if (status == 0 && !(has_place && has_taken(lua_dir, suite, lines))) {
        if (has_place)
            (void)tc_files_replace(suite->path, old.data, old.len, NULL);
        status = tc_error_set(
            err, TC_EUSAGE, "%s has no plain table for these lines. Write them into `untested` of a suite's file:\n%s",
            suite->path, tc_buf_get(&text));
    }
    return status;
}

/* ---- the stored gate ---- */

static double find_time(const char *gates, const char *name)
{
    char path[PATH_MAX];
    struct stat file;
    (void)snprintf(path, sizeof path, "%s/%s/result.json", gates, name);
    return stat(path, &file) == 0 ? (double)file.st_mtim.tv_sec + (double)file.st_mtim.tv_nsec / 1e9 : 0;
}

/* The newest whole gate, or the merged one. An archive from CI may have lost the link `latest`, but the names of the
 * gates begin with their times. */
static void find_latest(const char *gates, char dir[static PATH_MAX])
{
    char newest[NAME_MAX + 1] = "";
    DIR *listing = find_time(gates, "latest") > 0 ? NULL : opendir(gates);
    for (const struct dirent *entry = listing ? readdir(listing) : NULL; entry; entry = readdir(listing))
        if (entry->d_name[0] == '2' && !strstr(entry->d_name, "-shard-") && strverscmp(entry->d_name, newest) > 0)
            snprintf(newest, sizeof newest, "%s", entry->d_name);
    if (listing)
        closedir(listing);
    const char *whole = newest[0] ? newest : "latest";
    snprintf(dir, PATH_MAX, "%s/%s", gates, find_time(gates, "merged") > find_time(gates, whole) ? "merged" : whole);
}

static int read_gate(struct acceptance *job, struct tc_error *err)
{
    char *last = basename(job->gate_dir);
    if (strcmp(last, "result.json") == 0)
        memcpy(last, ".", sizeof ".");
    json_auto_t *result = tc_result_read(job->gate_dir, err);
    if (!result && err->code == TC_ENOT_FOUND)
        return tc_error_set(
            err, TC_EUSAGE,
            "--accept needs the result of a gate, and %s has none. Run the gate or merge its shards first, or name a "
            "downloaded directory with --out",
            job->gate_dir);
    if (!result)
        return err->code;
    const bool has_list = tc_json_has(result, "gate") && tc_json_has(result, "findings");
    tc_found_read(json_object_get(result, "findings"), &job->list);
    job->omissions = json_incref(json_object_get(result, "omissions"));
    if (tc_json_has(result, "shard"))
        return tc_error_set(err, TC_EUSAGE, "%s is only one shard; merge all with 'turncoat report' first",
                            job->gate_dir);
    return has_list ? 0
                    : tc_error_set(err, TC_EUSAGE, "%s is not from a gate that lists its findings; run the gate again",
                                   job->gate_dir);
}

/* The name comes from a stored file, and must not lead out of the directory. */
static bool can_accept(const struct tc_found *found)
{
    const struct tc_buf *name = &found->name;
    return found->state == TC_FOUND_NEW && name->len > 0 && name->len < TC_NAME_MAX &&
           strspn(name->data, NAME_BYTES) == name->len;
}

static bool is_offered(const struct tc_found *found)
{
    return can_accept(found) || (found->state == TC_FOUND_UNMARKED && found->name.len > 0);
}

static bool is_chosen(const struct acceptance *job, const struct tc_found *found)
{
    const bool needs_name = found->state == TC_FOUND_NEW && tc_harm_is_safety(found->harm);
    return is_offered(found) &&
           (tc_list_has(job->names, found->name.data) || (tc_list_has(job->names, ALL) && !needs_name));
}

static int check_names(const struct acceptance *job, struct tc_error *err)
{
    char asked[TC_OPTION_ASKED_MAX];
    TC_AUTO(tc_buf) offered = {0};
    int status = 0;
    for (uint32_t i = 0; i < job->list.count; i++)
        if (is_offered(&job->list.items[i]))
            tc_buf_format(&offered, "%s%s", offered.len > 0 ? "," : "", job->list.items[i].name.data);
    snprintf(asked, sizeof asked, "%s", job->names);
    for (char *rest = asked; status == 0 && rest;) {
        const char *name = strsep(&rest, ",");
        if (strcmp(name, ALL) != 0 && !tc_list_has(tc_buf_get(&offered), name))
            status = tc_error_set(err, TC_EUSAGE, "--accept: %s has no new or fixed finding '%s'. It has these: %s",
                                  job->gate_dir, name, offered.len > 0 ? offered.data : "none");
    }
    return status;
}

/* The file that has this finding already, perhaps under another name; NULL: there is none. A gate that listed a file
 * beside the new finding found that they are about different clusters. */
static const char *find_committed(const struct acceptance *job, const struct tc_finding_file *proposed)
{
    for (uint32_t i = 0; i < job->committed_count; i++) {
        const struct tc_finding_file *file = &job->committed[i];
        if (strcmp(file->cause, proposed->cause) == 0 && strcmp(file->protocol, proposed->protocol) == 0 &&
            strcmp(file->cluster, proposed->cluster) == 0 && file->needs == proposed->needs)
            return file->path;
    }
    return NULL;
}

/* The copy is read at its place, where its paths have their meaning. It is removed if it is damaged or a duplicate. */
static int accept_finding(const struct acceptance *job, const struct tc_found *found, struct tc_buf *out,
                          struct tc_error *err)
{
    static struct tc_finding_file file;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.lua", job->committed_dir, found->name.data);
    const bool exists = access(path, F_OK) == 0;
    int status = exists ? 0 : copy_finding(job, found->name.data, path, err);
    if (status == 0)
        status = tc_finding_file_load(job->lua_dir, path, &file, err);
    if (status == 0)
        status = tc_command_check_finding(job->lua_dir, &file, err);
    if (status == 0 && strcmp(file.cause, tc_buf_get(&found->id)) != 0)
        status = tc_error_set(err, TC_EUSAGE, "%s is about another finding; rename that file", path);
    const char *earlier = status == 0 ? find_committed(job, &file) : NULL;
    if (!exists && (status < 0 || earlier))
        tc_files_discard(path);
    if (status < 0)
        return status;
    tc_buf_format(out, "%-9s %-7s ", earlier ? "known" : "accepted", tc_harm_name(found->harm));
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, earlier ? earlier : path);
    tc_buf_add(out, "\n");
    if (!earlier && file.shown == 0)
        tc_buf_format(out, "%18s%s, so no gate will call it fixed. After the fix, add `fixed` to the file yourself.\n",
                      "", file.runs > 0 ? "No other seed showed it" : "It was not tried with other seeds");
    return 0;
}

/* The file is found among the committed ones, since the result may be from another checkout. */
static int mark_fixed(const struct acceptance *job, const struct tc_found *found, struct tc_buf *out,
                      struct tc_error *err)
{
    for (const struct tc_finding_file *file = job->committed; file < job->committed + job->committed_count; file++) {
        if (strcmp(basename(file->path), basename(tc_buf_get(&found->file))) != 0)
            continue;
        tc_buf_format(out, "%-9s %-7s ", "fixed", tc_harm_name(found->harm));
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, file->path);
        tc_buf_add(out, "\n");
        return tc_finding_mark_fixed(job->lua_dir, file->path, tc_gate_get_today(), err);
    }
    return tc_error_set(err, TC_EUSAGE, "%s has no finding %s", job->committed_dir, tc_buf_get(&found->name));
}

/* An omission that a new finding causes goes with that finding. */
static bool is_omission_chosen(const struct acceptance *job, const json_t *omission)
{
    for (uint32_t i = 0; tc_json_has(omission, "finding") && i < job->list.count; i++)
        if (tc_json_is(omission, "finding", tc_buf_get(&job->list.items[i].name)))
            return is_chosen(job, &job->list.items[i]);
    return !tc_json_has(omission, "finding") && tc_list_has(job->names, ALL);
}

/* Returns the number of lines that the suite has got, or an error. */
static int accept_omissions(const struct acceptance *job, struct tc_buf *out, struct tc_error *err)
{
    json_t *lines = json_object();
    TC_AUTO(tc_buf) said = {0};
    for (size_t i = 0; i < json_array_size(job->omissions); i++) {
        const json_t *omission = json_array_get(job->omissions, i);
        const char *name = tc_json_string(omission, "name"), *reason = tc_json_string(omission, "reason");
        if (tc_json_true(omission, "named") || tc_suite_has_untested(job->suite, name) ||
            json_object_get(lines, name) || !is_omission_chosen(job, omission))
            continue;
        tc_json_set(lines, name, tc_json_text(reason));
        tc_buf_format(&said, "%-17s ", "untested");
        tc_buf_escape(&said, TC_ESCAPE_TERMINAL, name);
        tc_buf_add(&said, " (");
        tc_buf_escape(&said, TC_ESCAPE_TERMINAL, reason);
        tc_buf_add(&said, ")\n");
    }
    int status = (int)json_object_size(lines);
    if (status > 0 && !job->is_own_suite)
        status =
            tc_error_set(err, TC_EUSAGE,
                         "the suite must name its untested cases, but %s belongs to the library. Copy it into your "
                         "project, and run the gate with the copy",
                         job->suite->path);
    else if (status > 0 && add_untested(job->lua_dir, job->suite, lines, err) < 0)
        status = err->code;
    else if (status > 0)
        tc_buf_format(out, "%s%s names these as untested, so the gate can pass without them.\n", tc_buf_get(&said),
                      job->suite->path);
    json_decref(lines);
    return status;
}

static void add_left_out(const struct tc_found *found, struct tc_buf *out)
{
    tc_buf_format(out, "%-9s %-7s ", "left out", tc_harm_name(found->harm));
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&found->headline));
    tc_buf_format(out, "\n%18s", "");
    if (is_offered(found)) {
        tc_buf_format(out, "%s --accept %s",
                      can_accept(found) && tc_harm_is_safety(found->harm) ? "A finding of safety needs its name:"
                                                                          : "To accept it, add",
                      found->name.data);
    } else if (found->file.len > 0) {
        tc_buf_format(out, "Its state is \"%s\". To accept it again, edit ", tc_found_state_name(found->state));
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, found->file.data);
    } else {
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&found->check));
    }
    tc_buf_add(out, "\n");
}

static int accept_chosen(const struct acceptance *job, struct tc_error *err)
{
    TC_AUTO(tc_buf) out = {0};
    uint32_t accepted = 0, fixed = 0;
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < job->list.count; i++) {
        const struct tc_found *found = &job->list.items[i];
        if (is_chosen(job, found) && found->state == TC_FOUND_UNMARKED) {
            status = mark_fixed(job, found, &out, err);
            fixed += status == 0;
        } else if (is_chosen(job, found)) {
            status = accept_finding(job, found, &out, err);
            accepted += status == 0;
        } else if (tc_found_fails(found)) {
            add_left_out(found, &out);
        }
    }
    const int lines = status < 0 ? status : accept_omissions(job, &out, err);
    if (accepted + fixed > 0 || lines > 0)
        tc_buf_add(&out, "Commit these files.\n");
    else if (lines == 0)
        tc_buf_add(&out, out.len > 0 ? "Nothing was accepted.\n" : "That gate has nothing to accept.\n");
    if (accepted > 0)
        tc_buf_add(&out, "Warning: the findings and the map of reactions show a hole, and how to attack it, to all who "
                         "can read the repository.\n");
    tc_screen_painted(tc_buf_get(&out));
    return lines < 0 ? lines : 0;
}

int tc_command_accept(const struct tc_arguments *a, const char *gates, const char *committed_dir,
                      const struct tc_suite *suite, struct tc_error *err)
{
    struct acceptance job = {.suite = suite,
                             .is_own_suite = tc_script_is_path(a->operands[0]) || suite->entries[0].line == 0,
                             .names = a->values[TC_OPTION_ACCEPT],
                             .lua_dir = tc_command_lua_dir(a),
                             .committed_dir = committed_dir};
    if (a->operand_count > 1)
        snprintf(job.gate_dir, sizeof job.gate_dir, "%s", a->operands[1]);
    else
        find_latest(gates, job.gate_dir);
    int status = read_gate(&job, err);
    if (status == 0)
        status = check_names(&job, err);
    if (status == 0)
        status = tc_finding_files_load(job.lua_dir, committed_dir, &job.committed, &job.committed_count, err);
    if (status == 0)
        status = accept_chosen(&job, err);
    free(job.committed);
    json_decref(job.omissions);
    tc_found_list_free(&job.list);
    return status;
}
