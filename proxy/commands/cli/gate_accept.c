/* turncoat gate --accept: writes what a stored gate has found into the user's files, without running anything: new
 * findings, findings that are fixed, and cases that could not be tested. */
#include "finding.h"
#include "gate.h"

#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/words.h"
#include "reports/findings/groups.h"
#include "reports/out.h"
#include "reports/result_read.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define ALL        "all"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-"

struct acceptance {
    const struct tc_gate_files *g;
    const char *names; /* with commas between them */
    char gate_dir[PATH_MAX];
    struct tc_found_list list;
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
        tc_files_make_path(job->g->findings_dir, err) < 0)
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
    (void)tc_source_read(suite->path, &source, err); /* a directory has no tokens, and so no place */
    const struct tc_token *table = find_key(&source, "untested"), *scenarios = find_key(&source, "scenarios");
    tc_buf_add(&text, table ? "" : "untested = {");
    TC_JSON_KEYS (name, lines) {
        tc_buf_add(&text, "\n    [");
        tc_buf_lua(&text, name);
        tc_buf_add(&text, "] = ");
        tc_buf_lua(&text, tc_json_string(lines, name));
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
static void find_latest(const struct tc_gate_files *g, char dir[static PATH_MAX])
{
    char name[TC_NAME_MAX + 8], safe[TC_NAME_MAX], gates[PATH_MAX], newest[NAME_MAX + 1] = "";
    (void)snprintf(name, sizeof name, "gate-%s", g->suite.name);
    tc_out_safe_name(name, safe, sizeof safe);
    (void)snprintf(gates, sizeof gates, "%s/%s", tc_arguments_text(g->a, TC_OPTION_OUT, "out"), safe);
    TC_AUTO_DIR listing = find_time(gates, "latest") > 0 ? NULL : opendir(gates);
    for (const struct dirent *entry = listing ? readdir(listing) : NULL; entry; entry = readdir(listing))
        if (entry->d_name[0] == '2' && !strstr(entry->d_name, "-shard-") && strverscmp(entry->d_name, newest) > 0)
            snprintf(newest, sizeof newest, "%s", entry->d_name);
    const char *whole = newest[0] ? newest : "latest";
    snprintf(dir, PATH_MAX, "%s/%s", gates, find_time(gates, "merged") > find_time(gates, whole) ? "merged" : whole);
}

/* The caller releases *result. */
static int read_gate(char dir[static PATH_MAX], json_t **result, struct tc_error *err)
{
    char *last = basename(dir);
    if (strcmp(last, "result.json") == 0)
        memcpy(last, ".", sizeof ".");
    *result = tc_result_read(dir, err);
    if (!*result && err->code != TC_ENOT_FOUND)
        return err->code;
    if (tc_json_has(*result, "gate") && tc_json_has(*result, "findings") && !tc_json_has(*result, "shard"))
        return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "--accept needs the result of a whole gate, and %s has none. Run the gate or merge its shards "
                        "first, or name a downloaded directory with --out",
                        dir);
}

/* The name comes from a stored file, and must not lead out of the directory. */
static bool is_offered(const struct tc_found *found)
{
    const struct tc_buf *name = &found->name;
    const bool is_plain = name->len < TC_NAME_MAX && strspn(tc_buf_get(name), NAME_BYTES) == name->len;
    return name->len > 0 && (found->state == TC_FOUND_UNMARKED || (found->state == TC_FOUND_NEW && is_plain));
}

static bool needs_name(const struct tc_found *found)
{
    return found->state == TC_FOUND_NEW && tc_harm_is_safety(found->harm);
}

/* The head of its group, or else the finding itself. */
static const struct tc_found *find_head(const struct acceptance *job, const struct tc_found *found)
{
    for (const struct tc_found *head = job->list.items; tc_found_is_member(found) && head < found; head++)
        if (strcmp(tc_buf_get(&head->name), found->group.data) == 0)
            return head;
    return found;
}

static bool is_chosen(const struct acceptance *job, const struct tc_found *found)
{
    const struct tc_found *head = find_head(job, found);
    return is_offered(found) &&
           (tc_list_has(job->names, found->name.data) || tc_list_has(job->names, head->name.data) ||
            (tc_list_has(job->names, ALL) && !needs_name(head)));
}

static int check_names(const struct acceptance *job, struct tc_error *err)
{
    char asked[TC_OPTION_ASKED_MAX];
    TC_AUTO(tc_buf) offered = {0};
    for (uint32_t i = 0; i < job->list.count; i++)
        if (is_offered(&job->list.items[i]))
            tc_buf_format(&offered, "%s%s", offered.len > 0 ? "," : "", job->list.items[i].name.data);
    snprintf(asked, sizeof asked, "%s", job->names);
    for (char *rest = asked, *name; (name = strsep(&rest, ","));)
        if (strcmp(name, ALL) != 0 && !tc_list_has(tc_buf_get(&offered), name))
            return tc_error_set(err, TC_EUSAGE, "--accept: %s has no new or fixed finding '%s'. It has these: %s",
                                job->gate_dir, name, offered.len > 0 ? offered.data : "none");
    return 0;
}

/* ---- accepting ---- */

/* Prints a line of the table. Its text is untrusted. */
__attribute__((format(printf, 3, 4))) static void print_line(const char *word, const struct tc_found *found,
                                                             const char *format, ...)
{
    TC_AUTO(tc_buf) text = {0}, line = {0};
    va_list arguments;
    va_start(arguments, format);
    tc_buf_vformat(&text, format, arguments);
    va_end(arguments);
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, tc_buf_get(&text));
    printf("%-9s %-7s %s\n", word, found ? tc_harm_name(found->harm) : "", tc_buf_get(&line));
}

/* The file that has this finding already, perhaps under another name; NULL: there is none. A gate that listed a file
 * beside the new finding found that they are about different clusters. */
static const char *find_committed(const struct acceptance *job, const struct tc_finding_file *proposed)
{
    for (const struct tc_finding_file *file = job->committed; file < job->committed + job->committed_count; file++)
        if (strcmp(file->cause, proposed->cause) == 0 && strcmp(file->protocol, proposed->protocol) == 0 &&
            strcmp(file->cluster, proposed->cluster) == 0 && file->needs == proposed->needs)
            return file->path;
    return NULL;
}

/* The copy is read at its place, where its paths have their meaning. It is removed if it is damaged or a duplicate. */
static int accept_finding(const struct acceptance *job, const struct tc_found *found, struct tc_error *err)
{
    static struct tc_finding_file file;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s.lua", job->g->findings_dir, found->name.data);
    const bool exists = access(path, F_OK) == 0;
    int status = exists ? 0 : copy_finding(job, found->name.data, path, err);
    if (status == 0)
        status = tc_finding_file_load(job->g->library, path, &file, err);
    if (status == 0)
        status = tc_command_check_finding(job->g->library, &file, err);
    if (status == 0 && strcmp(file.cause, tc_buf_get(&found->id)) != 0)
        status = tc_error_set(err, TC_EUSAGE, "%s is about another finding; rename that file", path);
    const char *earlier = status == 0 ? find_committed(job, &file) : NULL;
    if (!exists && (status < 0 || earlier))
        tc_files_discard(path);
    if (status < 0)
        return status;
    print_line(earlier ? "known" : "accepted", found, "%s", earlier ? earlier : path);
    if (!earlier && file.shown == 0)
        print_line("", NULL, "%s, so no gate will call it fixed. After the fix, add `fixed` to the file yourself.",
                   file.runs > 0 ? "No other seed showed it" : "It was not tried with other seeds");
    return 0;
}

/* The file is found among the committed ones, since the result may be from another checkout. */
static int mark_fixed(const struct acceptance *job, const struct tc_found *found, struct tc_error *err)
{
    for (const struct tc_finding_file *file = job->committed; file < job->committed + job->committed_count; file++)
        if (strcmp(basename(file->path), basename(tc_buf_get(&found->file))) == 0) {
            print_line("fixed", found, "%s", file->path);
            return tc_finding_mark_fixed(job->g->library, file->path, tc_gate_get_today(), err);
        }
    return tc_error_set(err, TC_EUSAGE, "%s has no finding %s", job->g->findings_dir, tc_buf_get(&found->name));
}

/* An omission that a new finding causes goes with that finding. Returns the number of lines that the suite has got, or
 * an error. */
static int accept_omissions(const struct acceptance *job, const json_t *omissions, const json_t *accepted,
                            struct tc_error *err)
{
    const struct tc_suite *suite = &job->g->suite;
    json_auto_t *lines = json_object();
    TC_JSON_EACH (omission, omissions) {
        const char *name = tc_json_string(omission, "name"), *finding = tc_json_string(omission, "finding");
        const bool is_wanted = *finding ? tc_json_has(accepted, finding) : tc_list_has(job->names, ALL);
        if (is_wanted && !tc_json_true(omission, "named") && !tc_suite_has_untested(suite, name))
            tc_json_set(lines, name, tc_json_text(tc_json_string(omission, "reason")));
    }
    if (json_object_size(lines) == 0)
        return 0;
    if (!tc_script_is_path(job->g->a->operands[0]) && suite->entries[0].line > 0)
        return tc_error_set(err, TC_EUSAGE,
                            "the suite must name its untested cases, but %s belongs to the library. Copy it into your "
                            "project, and run the gate with the copy",
                            suite->path);
    if (add_untested(job->g->library, suite, lines, err) < 0)
        return err->code;
    TC_JSON_KEYS (name, lines)
        print_line("untested", NULL, "%s (%s)", name, tc_json_string(lines, name));
    printf("The suite now names these as untested.\n");
    return (int)json_object_size(lines);
}

static void print_left_out(const struct tc_found *found)
{
    print_line("left out", found, "%s", tc_buf_get(&found->headline));
    if (is_offered(found))
        print_line("", NULL, "%s --accept %s",
                   needs_name(found) ? "A finding of safety needs its name:" : "To accept it, add", found->name.data);
    else if (found->file.len > 0)
        print_line("", NULL, "Its state is \"%s\". To accept it again, edit %s", tc_found_state_name(found->state),
                   found->file.data);
    else
        print_line("", NULL, "%s", tc_buf_get(&found->check));
}

static int accept_chosen(const struct acceptance *job, const json_t *omissions, struct tc_error *err)
{
    json_auto_t *accepted = json_object();
    bool has_new = false;
    for (uint32_t i = 0; i < job->list.count; i++) {
        const struct tc_found *found = &job->list.items[i];
        const bool is_told = tc_found_is_member(found) && is_offered(found); /* by its head */
        if (!is_chosen(job, found) && tc_found_fails(found) && !is_told)
            print_left_out(found);
        if (!is_chosen(job, found))
            continue;
        if ((found->state == TC_FOUND_NEW ? accept_finding : mark_fixed)(job, found, err) < 0)
            return err->code;
        tc_json_set(accepted, found->name.data, json_true());
        has_new |= found->state == TC_FOUND_NEW;
    }
    if (has_new)
        printf("Warning: the findings and the map of reactions show a hole, and how to attack it, to all who can read "
               "the repository.\n");
    const int lines = accept_omissions(job, omissions, accepted, err);
    if (lines >= 0)
        puts(lines > 0 || json_object_size(accepted) > 0
                 ? "Commit these files."
                 : "No file was changed: there is nothing to accept by these names.");
    return lines < 0 ? lines : 0;
}

/* A case that ran and left a claim open still keeps the gate from passing. */
static void print_open_cases(const json_t *result)
{
    TC_JSON_EACH (item, json_object_get(result, "cases")) {
        const char *name = tc_json_string(item, "name");
        const json_t *open = tc_json_find(json_object_get(item, "remarks"), "kind", "open");
        const bool is_omitted = tc_json_find(json_object_get(result, "omissions"), "name", name) != NULL;
        if (open && !is_omitted && tc_json_is(item, "verdict", "inconclusive"))
            print_line("left out", NULL,
                       "%s is inconclusive, which cannot be accepted. Its report says how to settle %s.", name,
                       tc_json_string(open, "name"));
    }
}

int tc_gate_accept(const struct tc_gate_files *g, struct tc_error *err)
{
    struct acceptance job = {.g = g, .names = g->a->values[TC_OPTION_ACCEPT]};
    json_auto_t *result = NULL;
    if (g->a->operand_count > 1)
        snprintf(job.gate_dir, sizeof job.gate_dir, "%s", g->a->operands[1]);
    else
        find_latest(g, job.gate_dir);
    int status = read_gate(job.gate_dir, &result, err);
    tc_found_read(json_object_get(result, "findings"), &job.list);
    if (status == 0)
        status = check_names(&job, err);
    if (status == 0)
        status = tc_finding_files_load(g->library, g->findings_dir, &job.committed, &job.committed_count, err);
    if (status == 0)
        status = accept_chosen(&job, json_object_get(result, "omissions"), err);
    if (status == 0)
        print_open_cases(result);
    free(job.committed);
    tc_found_list_free(&job.list);
    return status;
}
