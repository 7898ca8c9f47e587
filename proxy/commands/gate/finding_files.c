/* Writes the files of findings, which lua/host/config/finding_file.c reads.
 *
 * The paths in a new file already begin at the directory of the committed ones, which its key `directory` names. It
 * can therefore be run where it is, and be accepted in another checkout by a copy without that line. */
#include "findings.h"

#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/files/files.h"
#include "proxy/base/formats.h"
#include "reports/out.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#define DIRECTORY_KEY "  directory = "

/* These options have keys of their own, or belong to one gate or machine. */
static const char *const dropped[] = {"--cluster", "--world",   "--seed",  "--date",   "--environment",
                                      "--bug",     "--lua-dir", "--known", "--corpus", "--program",
                                      "--run-dir", "--jobs",    "--color", "--out"};

static bool is_dropped(const char *word)
{
    for (size_t i = 0; i < sizeof dropped / sizeof *dropped; i++)
        if (strcmp(word, dropped[i]) == 0)
            return true;
    return false;
}

static bool is_file(const char *word)
{
    return strpbrk(word, "./") && access(word, F_OK) == 0;
}

static bool is_in_run(const char *word, const struct tc_gate_result *result)
{
    char path[TC_PATH_MAX];
    for (uint32_t i = 0; i < result->run_count; i++)
        if (result->runs[i].dir && tc_finding_relate(result->runs[i].dir, word, path) && strncmp(path, "./", 2) == 0)
            return true;
    return false;
}

bool tc_tracked_set_attack(struct tc_tracked *tracked, const char *line, const struct tc_gate_result *result)
{
    struct tc_shell_words words;
    if (!tc_shell_split(line, &words))
        return false;
    const char *command = tc_shell_word(&words, 1);
    if (strcmp(command, "run") != 0 && strcmp(command, "probe") != 0 && strcmp(command, "hunt") != 0)
        return false;
    tracked->file.command = (struct tc_shell_words){0};
    tracked->script[0] = '\0';
    tracked->script_at = 0;
    for (size_t i = 1; i < words.count; i++) {
        const char *word = tc_shell_word(&words, i);
        if (strcmp(word, "--seed") == 0)
            tracked->file.seed = strtoull(tc_shell_word(&words, i + 1), NULL, 0);
        if (is_file(word) && is_in_run(word, result))
            snprintf(tracked->script, sizeof tracked->script, "%s", word);
        if (is_dropped(word))
            i++;
        else if (strcmp(word, "--intercept") != 0)
            tc_shell_push(&tracked->file.command, word);
    }
    if (strcmp(command, "hunt") == 0 && !strstr(line, " --find-only"))
        tc_shell_push(&tracked->file.command, "--find-only");
    return true;
}

uint32_t tc_tracked_sum_scripts(const struct tc_tracked *tracked)
{
    unsigned long sum = 0;
    for (size_t i = 0; i < tracked->file.command.count; i++) {
        const char *word = tc_shell_word(&tracked->file.command, i), *suffix = strrchr(word, '.');
        const bool is_own = strcmp(word, tracked->script) == 0 || strcmp(word, tracked->file.path) == 0;
        TC_AUTO(tc_source) source = {0};
        if (!is_own && suffix && strcmp(suffix, ".lua") == 0 && tc_source_read(word, &source, NULL) == 0)
            for (const struct tc_token *token = source.tokens; token < source.tokens + source.token_count; token++)
                sum = crc32(sum, (const unsigned char *)source.text + token->start, token->len);
    }
    return (uint32_t)sum;
}

/* ---- a new file ---- */

static void add_fact(struct tc_buf *out, const char *key, const char *value)
{
    tc_buf_format(out, "  %-7s = ", key);
    tc_buf_lua(out, value);
    tc_buf_add(out, ",\n");
}

static void add_needs(struct tc_buf *out, tc_mixes needs)
{
    char name[TC_MIX_NAME_SIZE];
    const char *before = "  needs   = { ";
    for (unsigned mix = 0; mix < TC_MIX_COUNT; mix++)
        if (needs & TC_MIX_BIT(mix)) {
            tc_buf_format(out, "%s\"%s\"", before, tc_mix_name(mix, name));
            before = ", ";
        }
    tc_buf_add(out, " }, -- it excuses only runs that had such faults\n");
}

/* False: a path could not be made relative. */
static bool add_command(struct tc_buf *out, const struct tc_tracked *tracked, const char *committed_dir)
{
    tc_buf_add(out, "  command = { ");
    for (size_t i = 0; i < tracked->file.command.count; i++) {
        char path[TC_PATH_MAX];
        const char *word = tc_shell_word(&tracked->file.command, i);
        tc_buf_add(out, i > 0 ? ", " : "");
        if (*word && strcmp(word, tracked->script) == 0)
            tc_buf_lua(out, TC_FINDING_SELF);
        else if (!is_file(word))
            tc_buf_lua(out, word);
        else if (tc_finding_relate(committed_dir, word, path))
            tc_buf_lua(out, path);
        else
            return false;
    }
    tc_buf_add(out, " },\n");
    return true;
}

static bool add_facts(struct tc_buf *out, const struct tc_tracked *tracked, const char *dir, const char *committed_dir)
{
    const struct tc_finding_file *file = &tracked->file;
    char base[TC_PATH_MAX], cluster[TC_PATH_MAX];
    if (!tc_finding_relate(dir, committed_dir, base) ||
        (file->cluster[0] && !tc_finding_relate(committed_dir, file->cluster, cluster)))
        return false;
    tc_buf_add(out, "-- A finding of turncoat's gate. You can rename this file, and add an owner and a last day:\n"
                    "--   owner = \"storage team\", expires = \"2030-03-01\",\n"
                    "finding {\n");
    add_fact(out, "summary", file->summary);
    add_fact(out, "harm", file->harm);
    add_fact(out, "cause", file->cause);
    add_fact(out, "directory", base);
    if (file->cluster[0])
        add_fact(out, "cluster", cluster);
    else
        add_fact(out, "protocol", file->protocol);
    add_fact(out, "world", file->world->name);
    const bool has_command = add_command(out, tracked, committed_dir);
    const uint32_t scripts = tc_tracked_sum_scripts(tracked);
    if (scripts != 0)
        tc_buf_format(out, "  scripts = 0x%08" PRIx32 ", -- their checksum\n", scripts);
    tc_buf_format(out, "  seed    = 0x%" PRIx64 ",\n", file->seed);
    tc_buf_format(out, "  repeats = { shown = %u, runs = %u }, -- with other seeds\n", file->shown, file->runs);
    add_needs(out, file->needs);
    tc_buf_format(out, "  format  = %d,\n}\n", tc_format_number(TC_FORMAT_FINDING));
    return has_command;
}

static void add_rest(struct tc_buf *out, const struct tc_source *source, size_t at)
{
    if (at >= source->len)
        return;
    tc_buf_bytes(out, source->text + at, source->len - at);
    tc_buf_add(out, source->text[source->len - 1] == '\n' ? "" : "\n");
}

/* Replaces the file, and frees the text. */
static int save_text(const char *path, struct tc_buf *text, struct tc_error *err)
{
    const int status = text->failed ? tc_error_set(err, TC_EMEMORY, "out of memory")
                                    : tc_files_replace(path, tc_buf_get(text), text->len, err);
    tc_buf_free(text);
    return status;
}

int tc_tracked_write(const struct tc_tracked *tracked, const char *committed_dir, struct tc_error *err)
{
    char path[TC_PATH_MAX];
    TC_AUTO(tc_buf) text = {0};
    TC_AUTO(tc_source) script = {0};
    memcpy(path, tracked->file.path, sizeof path);
    const char *dir = dirname(path);
    int status = tc_files_make_path(dir, err);
    if (status == 0 && !add_facts(&text, tracked, dir, committed_dir))
        status =
            tc_error_set(err, TC_EUSAGE, "%s: the directory above it is missing, or a path is too long", committed_dir);
    if (status == 0 && tracked->script[0])
        status = tc_source_read(tracked->script, &script, err);
    if (status == 0) {
        tc_buf_add(&text, tracked->script[0] && tracked->script_at == 0 ? "\n" : "");
        add_rest(&text, &script, tracked->script_at);
        status = save_text(tracked->file.path, &text, err);
    }
    return status;
}

/* ---- committed files ---- */

int tc_gate_copy_finding(const char *gate_dir, const char *name, const char *committed_dir, struct tc_error *err)
{
    char path[PATH_MAX];
    struct tc_buf text = {0}, copy = {0};
    snprintf(path, sizeof path, TC_GATE_FINDINGS "/%s.lua", name);
    int status = tc_out_read(gate_dir, path, TC_SOURCE_MAX, &text, err);
    if (status == 0)
        status = tc_files_make_path(committed_dir, err);
    const char *all = tc_buf_get(&text), *line = strstr(all, "\n" DIRECTORY_KEY);
    if (status == 0) {
        tc_buf_bytes(&copy, all, line ? (size_t)(line - all) : text.len);
        tc_buf_add(&copy, line ? strchrnul(line + 1, '\n') : "");
        snprintf(path, sizeof path, "%s/%s.lua", committed_dir, name);
        status = save_text(path, &copy, err);
    }
    tc_buf_free(&text);
    return status;
}
