/* Writes the files of findings, which lua/host/config/finding_file.c reads.
 *
 * The paths in a new file already begin at the directory of the committed ones, which its key `directory` names. It
 * can therefore be run where it is, and be accepted in another checkout by a copy without that line. */
#include "suite.h"

#include "lua/host/config/finding_file.h"
#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/formats.h"
#include "proxy/base/words.h"
#include "reports/out.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>
#include <zlib.h>

/* These options have keys of their own, or belong to one gate or machine. */
#define DROPPED                                                                                                        \
    "--cluster,--world,--seed,--date,--environment,--bug,--lua-dir,--known,--corpus,--program,--run-dir,--jobs,"       \
    "--color,--out"

/* ---- a draft ---- */

static bool is_file(const char *word)
{
    return strpbrk(word, "./") && access(word, F_OK) == 0;
}

static bool is_in_run(const char *word, const json_t *dirs)
{
    char path[TC_PATH_MAX];
    TC_JSON_EACH (dir, dirs)
        if (tc_finding_relate(json_string_value(dir), word, path) && tc_has_prefix(path, "./"))
            return true;
    return false;
}

uint32_t tc_finding_sum_scripts(const json_t *words, const char *own)
{
    unsigned long sum = 0;
    TC_JSON_EACH (item, words) {
        const char *word = json_string_value(item), *suffix = strrchr(word, '.');
        TC_AUTO(tc_source) source = {0};
        if (suffix && strcmp(suffix, ".lua") == 0 && strcmp(word, own) != 0 && tc_source_read(word, &source, NULL) == 0)
            for (const struct tc_token *token = source.tokens; token < source.tokens + source.token_count; token++)
                sum = crc32(sum, (const unsigned char *)source.text + token->start, token->len);
    }
    return (uint32_t)sum;
}

/* The finding's own line is the shortest attack, but the words of its run have more of the suite's values. */
static void choose_words(const json_t *hints, struct tc_shell_words *words)
{
    char line[TC_SHELL_LINE_MAX];
    const char *repeat = tc_json_string(hints, "repeat");
    if (!strstr(repeat, "=" TC_SHELL_WITHHELD) && tc_shell_split(repeat, words) &&
        tc_list_has("run,probe,hunt", tc_shell_word(words, 1)))
        return;
    tc_argv_write(json_object_get(hints, "words"), line, sizeof line);
    (void)tc_shell_split(line, words);
}

/* Returns the words of the attack, and fills in `file` with its seed and the place of its script. What the attack of
 * another finding shows gets that attack. The findings of a hunt keep its seed too, so that they share their trials. */
static json_t *read_attack(const json_t *spec, const json_t *hints, struct tc_finding_file *file, struct tc_error *err)
{
    struct tc_shell_words words = {0};
    size_t first = 1;
    choose_words(hints, &words);
    *file = (struct tc_finding_file){0};
    const bool is_inherited = tc_finding_file_is(tc_shell_word(&words, 2));
    if (is_inherited && tc_finding_file_load(tc_json_string(spec, "library"), tc_shell_word(&words, 2), file, err) < 0)
        return NULL;
    for (size_t i = 1; i < words.count && strcmp(tc_shell_word(&file->command, 0), "hunt") != 0; i++)
        if (strcmp(tc_shell_word(&words, i), "--seed") == 0)
            file->seed = strtoull(tc_shell_word(&words, i + 1), NULL, 0);
    if (is_inherited) {
        words = file->command;
        first = 0;
    }
    json_t *attack = json_array();
    bool needs_flag = strcmp(tc_shell_word(&words, first), "hunt") == 0;
    for (size_t i = first; i < words.count; i++) {
        const char *word = tc_shell_word(&words, i);
        needs_flag &= strcmp(word, "--find-only") != 0;
        if (!is_inherited && is_file(word) && is_in_run(word, json_object_get(hints, "dirs")))
            (void)snprintf(file->path, sizeof file->path, "%s", word);
        if (tc_list_has(DROPPED, word))
            i++;
        else if (strcmp(word, "--intercept") != 0)
            tc_argv_add(attack, word, NULL);
    }
    if (needs_flag)
        tc_argv_add(attack, "--find-only", NULL);
    return attack;
}

json_t *tc_finding_draft(const json_t *spec, const json_t *hints, struct tc_error *err)
{
    static struct tc_finding_file file;
    char path[TC_PATH_MAX] = "";
    const char *committed = tc_json_string(spec, "findings_dir"), *cluster = tc_json_string(hints, "cluster");
    TC_AUTO(tc_source) script = {0};
    json_auto_t *attack = read_attack(spec, hints, &file, err);
    json_auto_t *draft = json_pack("{s[] so sI}", "command", "seed", json_sprintf("0x%" PRIx64, file.seed), "scripts",
                                   (json_int_t)tc_finding_sum_scripts(attack, file.path));
    if (!attack || (file.path[0] && tc_source_read(file.path, &script, err) < 0))
        return NULL;
    bool has_paths = tc_finding_relate(committed, *cluster ? cluster : ".", path);
    tc_json_set_text(draft, "place", *cluster ? path : NULL);
    TC_JSON_EACH (item, attack) {
        const char *word = json_string_value(item);
        const bool is_own = script.text && strcmp(word, file.path) == 0, is_path = !is_own && is_file(word);
        has_paths &= !is_path || tc_finding_relate(committed, word, path);
        tc_argv_add(json_object_get(draft, "command"), is_own ? TC_FINDING_SELF : is_path ? path : word, NULL);
        if (is_own)
            tc_json_set(draft, "script",
                        json_sprintf("%s%.*s", file.script_at == 0 ? "\n" : "", (int)(script.len - file.script_at),
                                     script.text + file.script_at));
    }
    if (has_paths && json_array_size(attack) > 0)
        return json_incref(draft);
    tc_error_set(err, TC_EUSAGE, "%s: the directory above it is missing, or a path or command is too long", committed);
    return NULL;
}

/* ---- a new file ---- */

static void add_fact(struct tc_buf *out, const char *key, const char *value)
{
    tc_buf_format(out, "  %-7s = ", key);
    tc_buf_lua(out, value);
    tc_buf_add(out, ",\n");
}

static void add_list(struct tc_buf *out, const char *key, const json_t *words, const char *comment)
{
    tc_buf_format(out, "  %-7s = { ", key);
    for (size_t i = 0; i < json_array_size(words); i++) {
        tc_buf_add(out, i > 0 ? ", " : "");
        tc_buf_lua(out, json_is_string(json_array_get(words, i)) ? json_string_value(json_array_get(words, i)) : "");
    }
    tc_buf_format(out, " },%s\n", comment);
}

/* `base` is NULL in a merge outside of a checkout. The file can then be accepted, but not be run where it is. */
static void add_text(const struct tc_tracked *tracked, const char *base, struct tc_buf *out)
{
    const json_t *file = tracked->file;
    const struct tc_rate rate = tc_rates_get(&tracked->rates, TC_BUILD_OWN);
    json_auto_t *needs = tc_found_write_mixes(tracked->needs);
    tc_buf_add(out, "-- A finding of turncoat's gate. You can rename this file, and add an owner and a last day:\n"
                    "--   owner = \"storage team\", expires = \"2030-03-01\",\n"
                    "finding {\n");
    add_fact(out, "summary", tc_json_string(file, "summary"));
    add_fact(out, "harm", tc_json_string(file, "harm"));
    add_fact(out, "cause", tc_json_string(file, "cause"));
    if (base)
        add_fact(out, "directory", base);
    if (tc_json_has(file, "place"))
        add_fact(out, "cluster", tc_json_string(file, "place"));
    else
        add_fact(out, "protocol", tc_json_string(file, "protocol"));
    add_fact(out, "world", tc_json_string(file, "world"));
    add_list(out, "command", json_object_get(file, "command"), "");
    if (tc_json_integer(file, "scripts") != 0)
        tc_buf_format(out, "  scripts = 0x%08" PRIx32 ", -- their checksum\n",
                      (uint32_t)tc_json_integer(file, "scripts"));
    tc_buf_format(out, "  seed    = 0x%" PRIx64 ",\n", tc_json_seed(file));
    tc_buf_format(out, "  repeats = { shown = %u, runs = %u }, -- with other seeds\n", rate.shown, rate.runs);
    add_list(out, "needs", needs, " -- it excuses only runs that had such faults");
    tc_buf_format(out, "  format  = %d,\n}\n%s", tc_format_number(TC_FORMAT_FINDING), tc_json_string(file, "script"));
    tc_buf_add(out, out->len > 0 && out->data[out->len - 1] == '\n' ? "" : "\n");
}

void tc_tracked_write(struct tc_gate *gate, struct tc_tracked *tracked)
{
    char dir[TC_SUBPATH_MAX], base[TC_PATH_MAX];
    struct tc_error err = {0};
    TC_AUTO(tc_buf) text = {0};
    if (tc_json_has(tracked->file, "error"))
        return;
    (void)snprintf(dir, sizeof dir, "%s/" TC_GATE_FINDINGS, gate->campaign->dir);
    int status = tc_files_make_path(dir, &err);
    add_text(tracked, tc_finding_relate(dir, tc_json_string(gate->spec, "findings_dir"), base) ? base : NULL, &text);
    if (status == 0)
        status = tc_out_replace(dir, basename(tc_json_string(tracked->file, "path")), &text, &err);
    if (status == 0)
        return;
    tc_json_set_text(tracked->file, "error", err.text);
    tracked->is_halted = true;
}

/* ---- files of the user's ---- */

int tc_finding_insert(const struct tc_source *source, size_t at, const char *added, struct tc_buf *old,
                      struct tc_error *err)
{
    TC_AUTO(tc_buf) text = {0};
    if (tc_buf_load(old, source->path, TC_SOURCE_MAX, err) < 0)
        return err->code;
    const char *start = memmem(tc_buf_get(old), old->len, source->text, source->len); /* behind a byte order mark */
    if (!start)
        return tc_error_set(err, TC_EUSAGE, "%s has changed since it was read", source->path);
    at += (size_t)(start - old->data);
    tc_buf_bytes(&text, old->data, at);
    for (const bool has_returns = memmem(old->data, old->len, "\r\n", 2); *added; added++) {
        tc_buf_add(&text, *added == '\n' && has_returns ? "\r" : "");
        tc_buf_bytes(&text, added, 1);
    }
    tc_buf_bytes(&text, old->data + at, old->len - at);
    return text.failed ? tc_error_set(err, TC_EMEMORY, "out of memory")
                       : tc_files_replace(source->path, text.data, text.len, err);
}

int tc_finding_mark_fixed(const char *lua_dir, const char *path, const char *today, struct tc_error *err)
{
    static struct tc_finding_file file;
    TC_AUTO(tc_source) source = {0};
    TC_AUTO(tc_buf) old = {0}, line = {0};
    if (tc_finding_file_load(lua_dir, path, &file, err) < 0 || tc_source_read(path, &source, err) < 0)
        return err->code;
    if (source.len < file.script_at || source.text[file.facts_at - 1] != '{')
        return tc_error_set(err, TC_EUSAGE, "%s has changed since it was read", path);
    tc_buf_add(&line, "\n  fixed   = ");
    tc_buf_lua(&line, today);
    tc_buf_add(&line, ",");
    return file.fixed[0] ? 0 : tc_finding_insert(&source, file.facts_at, tc_buf_get(&line), &old, err);
}
