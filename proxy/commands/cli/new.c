/* turncoat new KIND NAME: writes a commented file to start from, made from lua/templates/KIND.lua; or the workflow of a
 * CI service, with a suite for a cluster file; or the skeleton of an adapter. */
#include "new.h"

#include "command.h"
#include "new_adapter.h"
#include "proxy/base/files/files.h"
#include "reports/out.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPLATE_BYTES_MAX 16384
#define SUITE_FILE         "turncoat-suite.lua" /* as the workflows name it */
#define GITHUB_FOLDER      ".github/workflows"
#define GITLAB_FILE        ".gitlab-ci.yml"
#define GITLAB_INCLUDED    "turncoat.gitlab-ci.yml" /* in a project that has GITLAB_FILE */

struct place {
    char path[512];  /* of the file to write */
    char name[64];   /* of the attack or scenario */
    char word[600];  /* replaces FILE: the path as a word for a shell, or the cluster of a suite */
    char suite[600]; /* replaces SUITE_FILE: the suite's path as a word for a shell; "": it stays */
};

/* Splits "attacks/mine" or "attacks/mine.lua". The name becomes part of a Lua string and the path part of a comment. */
static int read_place(const char *operand, struct place *out, struct tc_error *err)
{
    const char *name = basename(operand);
    size_t len = strlen(name);
    if (len > 4 && strcmp(name + len - 4, ".lua") == 0)
        len -= 4;
    bool is_valid = len > 0 && len < sizeof out->name && isalnum((unsigned char)*name);
    for (size_t i = 0; i < len; i++)
        is_valid = is_valid && (isalnum((unsigned char)name[i]) || strchr("-_", name[i]));
    for (const char *at = operand; *at; at++)
        is_valid = is_valid && !iscntrl((unsigned char)*at);
    if (!is_valid)
        return tc_error_set(err, TC_EUSAGE, "'turncoat new' expects a name of letters, digits, - and _, found '%s'",
                            operand);
    snprintf(out->name, sizeof out->name, "%.*s", (int)len, name);
    if ((size_t)snprintf(out->path, sizeof out->path, "%.*s%s.lua", (int)(name - operand), operand, out->name) >=
        sizeof out->path)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: the path is too long", operand);
    for (char *at = out->name; *at; at++) /* a declaration takes no capitals */
        *at = (char)tolower((unsigned char)*at);
    out->word[0] = 0;
    tc_shell_add(out->word, sizeof out->word, out->path);
    return 0;
}

static bool is_kind(const char *kind)
{
    const char *kinds = tc_commands[TC_COMMAND_NEW].operands;
    const size_t len = strlen(kind), end = strcspn(kinds, " ");
    for (size_t at = 0; at < end; at += strcspn(kinds + at, "| ") + 1)
        if (strcspn(kinds + at, "| ") == len && strncmp(kinds + at, kind, len) == 0)
            return true;
    return false;
}

/* Reads the template to `text`, as a string. */
static int read_template(const char *path, char text[static TEMPLATE_BYTES_MAX], struct tc_error *err)
{
    if (tc_files_read_text(path, text, TEMPLATE_BYTES_MAX) >= 0)
        return 0;
    return tc_error_set(err, TC_EUSAGE, "%s: %s; --lua-dir must be the directory of the library", path,
                        strerror(errno));
}

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* Writes the template with its placeholders replaced. They are whole words: BRANCH_NAME has none. */
static void write_text(const char *text, const struct place *place, FILE *file)
{
    const struct {
        const char *from, *to;
    } words[] = {{"NAME", place->name}, {"FILE", place->word}, {SUITE_FILE, place->suite}};
    for (const char *at = text; *at;) {
        const char *start = at;
        const bool is_start = at == text || !is_in_word(at[-1]);
        for (size_t i = 0; is_start && at == start && i < sizeof words / sizeof *words; i++) {
            const size_t len = strlen(words[i].from);
            if (words[i].to[0] && strncmp(at, words[i].from, len) == 0 && !is_in_word(at[len])) {
                fputs(words[i].to, file);
                at += len;
            }
        }
        if (at == start)
            fputc(*at++, file);
    }
}

/* The text of a file, which the caller frees; NULL after an error. */
static char *make_text(const char *lua_dir, const char *template_name, const struct place *place, struct tc_error *err)
{
    char template[TEMPLATE_BYTES_MAX] = "", path[600], *text = NULL;
    size_t len;
    snprintf(path, sizeof path, "%s/templates/%s", lua_dir, template_name);
    if (read_template(path, template, err) < 0)
        return NULL;
    FILE *file = open_memstream(&text, &len);
    if (file)
        write_text(template, place, file);
    if (file && fclose(file) == 0)
        return text;
    free(text);
    tc_error_set(err, TC_EMEMORY, "out of memory");
    return NULL;
}

/* Prints the lines "--   turncoat …" of a file's comments. */
static void print_commands(const char *text)
{
    while ((text = strstr(text, "\n--   turncoat ")) != NULL) {
        text += strlen("\n-- ");
        printf("%.*s\n", (int)strcspn(text, "\n"), text);
    }
}

static int save_text(const char *path, const char *text, struct tc_error *err)
{
    const int status = tc_files_create(path, 0666, text, strlen(text), err);
    if (status < 0)
        return status;
    printf("written   %s\n", path);
    print_commands(text);
    return 0;
}

/* Makes the file place->path from a template. TC_EUSAGE if it exists; TC_EIO. */
static int write_file(const char *lua_dir, const char *template_name, const struct place *place, struct tc_error *err)
{
    char *text = make_text(lua_dir, template_name, place, err);
    const int status = text ? save_text(place->path, text, err) : err->code;
    free(text);
    return status;
}

/* The path becomes a Lua string or part of a comment. */
static int check_plain_path(const char *path, struct tc_error *err)
{
    bool is_plain = strlen(path) < TC_PATH_MAX;
    for (const char *at = path; *at; at++)
        is_plain = is_plain && !iscntrl((unsigned char)*at) && !strchr("\"\\", *at);
    if (!is_plain)
        return tc_error_set(err, TC_EUSAGE,
                            "expected a file whose path has less than %d bytes, and no quotes or backslashes",
                            TC_PATH_MAX);
    return 0;
}

int tc_new_suite_text(const char *lua_dir, const char *path, const char *cluster, const char *name, char **text,
                      struct tc_error *err)
{
    struct place place = {0};
    *text = NULL;
    if (check_plain_path(path, err) < 0 || check_plain_path(cluster, err) < 0)
        return err->code;
    snprintf(place.name, sizeof place.name, "%s", name);
    snprintf(place.word, sizeof place.word, "%s", cluster);
    tc_shell_add(place.suite, sizeof place.suite, path);
    *text = make_text(lua_dir, SUITE_FILE, &place, err);
    return *text ? 0 : err->code;
}

/* The path must be valid in every checkout. */
static int check_cluster_path(const char *path, struct tc_error *err)
{
    if (check_plain_path(path, err) < 0)
        return err->code;
    if (*path == '/' || strncmp(path, "../", 3) == 0)
        return tc_error_set(err, TC_EUSAGE,
                            "%s: expected a path inside the repository; run this command in its top directory", path);
    if (access(path, R_OK) != 0)
        return tc_error_set(err, TC_EUSAGE, "%s: %s; 'turncoat new cluster NAME' writes a cluster file", path,
                            strerror(errno));
    return 0;
}

/* Whether a line of the file begins with `return suite`. */
static bool is_suite(const char *path)
{
    char text[TEMPLATE_BYTES_MAX] = "\n";
    (void)tc_files_read_text(path, text + 1, sizeof text - 1);
    return strstr(text, "\nreturn suite") || strstr(text, "\xef\xbb\xbfreturn suite");
}

/* The suite of a workflow: the given file, the suite.lua that 'turncoat init' writes beside a cluster.lua, or else
 * SUITE_FILE. */
static void choose_suite(const char *given, struct place *suite)
{
    const char *name = basename(given);
    snprintf(suite->path, sizeof suite->path, "%.*s%s", (int)(name - given), given,
             strcmp(name, "cluster.lua") == 0 ? "suite.lua" : name);
    if (!is_suite(suite->path))
        strcpy(suite->path, SUITE_FILE);
}

/* An existing suite is kept, so that both services can share it. */
static int write_workflow(const char *lua_dir, bool is_github, const char *cluster, struct tc_error *err)
{
    struct place workflow = {0}, suite = {.name = "ci"};
    const bool is_included = !is_github && access(GITLAB_FILE, F_OK) == 0;
    const char *gitlab_path = is_included ? GITLAB_INCLUDED : GITLAB_FILE;
    snprintf(workflow.path, sizeof workflow.path, "%s", is_github ? GITHUB_FOLDER "/turncoat.yml" : gitlab_path);
    snprintf(suite.word, sizeof suite.word, "%s", cluster);
    choose_suite(cluster, &suite);
    tc_shell_add(workflow.suite, sizeof workflow.suite, suite.path);
    int status = check_cluster_path(cluster, err);
    if (status == 0 && access(workflow.path, F_OK) == 0)
        status = tc_error_set(err, TC_EUSAGE, "%s: exists already; delete it to get a new one", workflow.path);
    if (status == 0 && is_github)
        status = tc_files_make_path(GITHUB_FOLDER, err);
    if (status == 0)
        status = write_file(lua_dir, is_github ? "github.yml" : "gitlab.yml", &workflow, err);
    if (status == 0 && access(suite.path, F_OK) == 0)
        printf("kept      %s, which the workflow runs\n", suite.path);
    else if (status == 0)
        status = write_file(lua_dir, SUITE_FILE, &suite, err);
    if (status < 0)
        return status;
    printf("next      in %s, set REPLICA_PACKAGES and REPLICA_BUILD,\n"
           "          and TURNCOAT_REPOSITORY to the git URL that you cloned turncoat from\n"
           "          add out/ and .turncoat/ to .gitignore\n",
           workflow.path);
    if (is_included)
        printf("          add to " GITLAB_FILE ":  include: [{ local: " GITLAB_INCLUDED " }]\n");
    return 0;
}

int tc_command_new(const struct tc_arguments *a, struct tc_error *err)
{
    char template_name[32];
    struct place place = {0};
    if (a->operand_count != 2 || !is_kind(a->operands[0]))
        return tc_error_set(err, TC_EUSAGE, "expected: turncoat new %s", tc_commands[TC_COMMAND_NEW].operands);
    const char *kind = a->operands[0];
    if (strcmp(kind, "github") == 0 || strcmp(kind, "gitlab") == 0)
        return write_workflow(tc_command_lua_dir(a), strcmp(kind, "github") == 0, a->operands[1], err);
    if (strcmp(kind, "adapter") == 0)
        return tc_new_adapter(tc_command_lua_dir(a), a->operands[1], err);
    snprintf(template_name, sizeof template_name, "%s.lua", kind);
    const int status = read_place(a->operands[1], &place, err);
    return status < 0 ? status : write_file(tc_command_lua_dir(a), template_name, &place, err);
}
