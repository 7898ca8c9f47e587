/* turncoat gate --accept: makes findings of a stored gate known, without running anything. */
#define _GNU_SOURCE
#include "finding.h"

#include "command.h"
#include "proxy/commands/gate/findings.h"
#include "proxy/commands/probe/probe.h"
#include "reports/result_read.h"
#include "reports/screen.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ALL        "all"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-"

struct acceptance {
    const char *names; /* with commas between them */
    const char *lua_dir, *committed_dir;
    char gate_dir[PATH_MAX];
    struct tc_found_list list;
    struct tc_finding_file *committed;
    uint32_t committed_count;
};

/* An archive from CI may have lost the link `latest`. The names of the gates begin with their times. */
static void find_latest(const char *gates, char dir[static PATH_MAX])
{
    char newest[NAME_MAX + 1] = "";
    snprintf(dir, PATH_MAX, "%s/latest/result.json", gates);
    DIR *listing = access(dir, F_OK) == 0 ? NULL : opendir(gates);
    for (const struct dirent *entry = listing ? readdir(listing) : NULL; entry; entry = readdir(listing))
        if (entry->d_name[0] == '2' && strverscmp(entry->d_name, newest) > 0)
            snprintf(newest, sizeof newest, "%s", entry->d_name);
    if (listing)
        closedir(listing);
    snprintf(dir, PATH_MAX, "%s/%s", gates, newest[0] ? newest : "latest");
}

static int read_gate(struct acceptance *job, struct tc_error *err)
{
    char *last = basename(job->gate_dir);
    if (strcmp(last, "result.json") == 0)
        memcpy(last, ".", sizeof ".");
    json_t *result = tc_result_read(job->gate_dir, err);
    if (!result && err->code == TC_ENOT_FOUND)
        return tc_error_set(err, TC_EUSAGE,
                            "--accept needs the result of a gate, and %s has none. Run the gate first, or name a "
                            "downloaded directory with --out",
                            job->gate_dir);
    if (!result)
        return err->code;
    const bool has_list = tc_json_has(result, "gate") && tc_json_has(result, "findings");
    tc_found_read(json_object_get(result, "findings"), &job->list);
    json_decref(result);
    return has_list ? 0
                    : tc_error_set(err, TC_EUSAGE, "%s is not from a gate of this version; run the gate again",
                                   job->gate_dir);
}

/* The name comes from a stored file, and must not lead out of the directory. */
static bool can_accept(const struct tc_found *found)
{
    const struct tc_buf *name = &found->name;
    return found->state == TC_FOUND_NEW && name->len > 0 && name->len < TC_NAME_MAX &&
           strspn(name->data, NAME_BYTES) == name->len;
}

static bool is_chosen(const struct acceptance *job, const struct tc_found *found)
{
    return can_accept(found) && (tc_probe_has_word(job->names, found->name.data) ||
                                 (tc_probe_has_word(job->names, ALL) && !tc_harm_is_safety(found->harm)));
}

static int check_names(const struct acceptance *job, struct tc_error *err)
{
    char asked[TC_OPTION_ASKED_MAX];
    struct tc_buf offered = {0};
    int status = 0;
    for (uint32_t i = 0; i < job->list.count; i++)
        if (can_accept(&job->list.items[i]))
            tc_buf_format(&offered, "%s%s", offered.len > 0 ? "," : "", job->list.items[i].name.data);
    snprintf(asked, sizeof asked, "%s", job->names);
    for (char *rest = asked; status == 0 && rest;) {
        const char *name = strsep(&rest, ",");
        if (strcmp(name, ALL) != 0 && !tc_probe_has_word(tc_buf_get(&offered), name))
            status = tc_error_set(err, TC_EUSAGE, "--accept: %s has no new finding '%s'. Its new findings are: %s",
                                  job->gate_dir, name, offered.len > 0 ? offered.data : "none");
    }
    tc_buf_free(&offered);
    return status;
}

/* The file that has this finding already, perhaps under another name; NULL: there is none. A gate that listed a file
 * beside the new finding found that they are about different clusters. */
static const char *find_committed(const struct acceptance *job, const struct tc_finding_file *proposed)
{
    for (uint32_t i = 0; i < job->committed_count; i++) {
        const struct tc_finding_file *file = &job->committed[i];
        if (strcmp(file->cause, proposed->cause) == 0 && strcmp(file->protocol, proposed->protocol) == 0 &&
            strcmp(file->cluster, proposed->cluster) == 0)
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
    int status = exists ? 0 : tc_gate_copy_finding(job->gate_dir, found->name.data, job->committed_dir, err);
    if (status == 0)
        status = tc_finding_file_load(job->lua_dir, path, &file, err);
    if (status == 0)
        status = tc_command_check_finding(job->lua_dir, &file, err);
    if (status == 0 && strcmp(file.cause, tc_buf_get(&found->id)) != 0)
        status = tc_error_set(err, TC_EUSAGE, "%s is about another finding; rename that file", path);
    const char *earlier = status == 0 ? find_committed(job, &file) : NULL;
    if (!exists && (status < 0 || earlier))
        (void)unlink(path);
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

static void add_left_out(const struct tc_found *found, struct tc_buf *out)
{
    tc_buf_format(out, "%-9s %-7s ", "left out", tc_harm_name(found->harm));
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_buf_get(&found->headline));
    tc_buf_format(out, "\n%18s", "");
    if (can_accept(found)) {
        tc_buf_format(out, "%s --accept %s",
                      tc_harm_is_safety(found->harm) ? "A finding of safety needs its name:" : "To accept it, add",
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
    struct tc_buf out = {0};
    uint32_t accepted = 0;
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < job->list.count; i++) {
        const struct tc_found *found = &job->list.items[i];
        if (is_chosen(job, found)) {
            status = accept_finding(job, found, &out, err);
            accepted += status == 0;
        } else if (tc_found_fails(found)) {
            add_left_out(found, &out);
        }
    }
    if (accepted > 0)
        tc_buf_add(&out, "Commit these files. The gate then fails only for other findings.\n"
                         "Warning: these files and the map of reactions show a hole, and how to attack it, to all who "
                         "can read the repository.\n");
    else if (status == 0)
        tc_buf_add(&out, out.len > 0 ? "Nothing was accepted.\n" : "That gate has no new findings.\n");
    tc_screen_painted(tc_buf_get(&out));
    tc_buf_free(&out);
    return status;
}

int tc_command_accept(const struct tc_arguments *a, const char *gates, const char *committed_dir, struct tc_error *err)
{
    struct acceptance job = {
        .names = a->values[TC_OPTION_ACCEPT], .lua_dir = tc_command_lua_dir(a), .committed_dir = committed_dir};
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
    tc_found_list_free(&job.list);
    return status;
}
