/* The adapter depends on the user's project, and the project knows nothing of it. A dependency in the other direction
 * would raise the versions in the program under test, and break its build wherever turncoat is not installed. Go and
 * Cargo themselves read the project's manifests. */
#include "new_adapter.h"

#include "manual.h"
#include "proxy/base/files/files.h"
#include "proxy/base/shell.h"
#include "proxy/nodes/running/tool.h"
#include "reports/buf.h"
#include "reports/json.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GO_VERSION     "1.27"             /* of reference/adapters/go */
#define COPY_BYTES_MAX ((size_t)16 << 20) /* of a skeleton or a lock file */
#define FILE_PATH_MAX  (PATH_MAX + 64)
#define NAME_BYTES     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

struct adapter {
    char named[PATH_MAX];                     /* its folder, as the user has written it */
    char folder[PATH_MAX], library[PATH_MAX]; /* absolute */
};

/* ---- files ---- */

static int save_file(const struct adapter *adapter, const char *name, const struct tc_buf *text, struct tc_error *err)
{
    char path[FILE_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", adapter->folder, name);
    if (text->failed)
        return tc_error_set(err, TC_EMEMORY, "no memory for %s", path);
    return tc_files_create(path, 0666, tc_buf_get(text), text->len, err);
}

static int save_text(const struct adapter *adapter, const char *name, const char *text, struct tc_error *err)
{
    TC_AUTO(tc_buf) whole = {0};
    tc_buf_add(&whole, text);
    return save_file(adapter, name, &whole, err);
}

static int copy_file(const struct adapter *adapter, const char *name, const char *folder, const char *original,
                     struct tc_error *err)
{
    char path[FILE_PATH_MAX];
    char *text = malloc(COPY_BYTES_MAX);
    if (!text)
        return tc_error_set(err, TC_EMEMORY, "no memory for %s", original);
    (void)snprintf(path, sizeof path, "%s/%s", folder, original);
    const int status = tc_files_read_text(path, text, COPY_BYTES_MAX) < 0
                           ? tc_error_set(err, TC_EUSAGE, "%s: %s", path, strerror(errno))
                           : save_text(adapter, name, text, err);
    free(text);
    return status;
}

static bool has_file(const char *folder, const char *name)
{
    char path[FILE_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return access(path, F_OK) == 0;
}

/* Finds the nearest folder above the adapter's that has this file. The root directory is "". */
static bool find_above(const struct adapter *adapter, const char *name, char folder[static PATH_MAX])
{
    memcpy(folder, adapter->folder, PATH_MAX);
    for (char *slash; (slash = strrchr(folder, '/')) != NULL;) {
        *slash = '\0';
        if (has_file(folder, name))
            return true;
    }
    return false;
}

/* Go and TOML read the strings of JSON. */
static void add_quoted(struct tc_buf *t, const char *text)
{
    tc_buf_add(t, "\"");
    tc_buf_escape(t, TC_ESCAPE_JSON, text);
    tc_buf_add(t, "\"");
}

/* Adds the way from the adapter to `path`, so that it holds in every checkout. A relative `path` begins at the folder
 * `above`, which holds the adapter. */
static void add_way(struct tc_buf *t, const struct adapter *adapter, const char *above, const char *path)
{
    TC_AUTO(tc_buf) way = {0};
    if (strncmp(path, "./", 2) == 0 || strcmp(path, ".") == 0)
        path += strlen(path) > 1 ? 2 : 1;
    for (const char *at = adapter->folder + strlen(above); path[0] != '/' && at; at = strchr(at + 1, '/'))
        tc_buf_add(&way, "../");
    tc_buf_add(&way, path);
    add_quoted(t, tc_buf_get(&way));
}

/* Runs the words with the path of a manifest as the last argument. The caller releases the answer. */
static int ask_about(struct tc_words words, const char *folder, const char *name, json_t **answer, struct tc_error *err)
{
    char path[FILE_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    TC_WORDS_ADD(&words, path);
    if (tc_tool_ask(&words, answer, err) == 0)
        return 0;
    err->code = TC_EUSAGE;
    return tc_error_wrap(err, "cannot read %s", path);
}

/* ---- Go ---- */

/* The manifests around the adapter. Each may be NULL. */
struct go_project {
    json_t *module, *workspace;
    char module_folder[PATH_MAX], workspace_folder[PATH_MAX];
};

static int read_go_file(const struct adapter *adapter, const char *command, const char *name,
                        char folder[static PATH_MAX], json_t **answer, struct tc_error *err)
{
    struct tc_words words = {0};
    TC_WORDS_ADD(&words, "go", command, "edit", "-json");
    return find_above(adapter, name, folder) ? ask_about(words, folder, name, answer, err) : 0;
}

static const char *choose_go_version(const struct go_project *project)
{
    const char *const stated[] = {tc_tool_text(project->module, "Go"), tc_tool_text(project->workspace, "Go")};
    const char *version = GO_VERSION;
    for (size_t i = 0; i < sizeof stated / sizeof *stated; i++)
        if (strverscmp(stated[i], version) > 0)
            version = stated[i];
    return version;
}

/* Go refuses a workspace that uses a module twice. */
static bool is_own_module(const struct go_project *project, const char *used)
{
    char path[2 * PATH_MAX], whole[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", used[0] == '/' ? "" : project->workspace_folder, used);
    return project->module && realpath(path, whole) && strcmp(whole, project->module_folder) == 0;
}

static void add_workspace(struct tc_buf *t, const struct adapter *adapter, const struct go_project *project)
{
    TC_JSON_EACH (entry, json_object_get(project->workspace, "Use")) {
        if (is_own_module(project, tc_tool_text(entry, "DiskPath")))
            continue;
        tc_buf_add(t, "\nuse ");
        add_way(t, adapter, project->workspace_folder, tc_tool_text(entry, "DiskPath"));
    }
    TC_JSON_EACH (entry, json_object_get(project->workspace, "Replace")) {
        const char *path = tc_tool_text(entry, "New.Path"), *version = tc_tool_text(entry, "New.Version");
        tc_buf_format(t, "\nreplace %s %s => ", tc_tool_text(entry, "Old.Path"), tc_tool_text(entry, "Old.Version"));
        if (version[0])
            tc_buf_format(t, "%s %s", path, version);
        else
            add_way(t, adapter, project->workspace_folder, path);
    }
}

/* A workspace applies the `replace` lines of the user's module, which a dependency on it would not. The module's path
 * continues the user's, so that it may import internal packages. */
static int write_go_files(const struct adapter *adapter, const struct go_project *project, struct tc_error *err)
{
    TC_AUTO(tc_buf) module = {0};
    TC_AUTO(tc_buf) workspace = {0};
    if (project->module)
        tc_buf_format(&module, "module %s%s\n", tc_tool_text(project->module, "Module.Path"),
                      adapter->folder + strlen(project->module_folder));
    else
        tc_buf_add(&module, "module adapter\n");
    tc_buf_add(&module, "\ngo " GO_VERSION "\n");
    tc_buf_format(&workspace, "// The adapter may import the packages of these modules.\ngo %s\n\nuse .\nuse ",
                  choose_go_version(project));
    add_quoted(&workspace, adapter->library);
    if (project->module) {
        tc_buf_add(&workspace, "\nuse ");
        add_way(&workspace, adapter, project->module_folder, "");
    }
    add_workspace(&workspace, adapter, project);
    tc_buf_add(&workspace, "\n");
    if (save_file(adapter, "go.mod", &module, err) < 0 || save_file(adapter, "go.work", &workspace, err) < 0 ||
        save_text(adapter, ".gitignore", "/adapter\n", err) < 0)
        return err->code;
    return copy_file(adapter, "main.go", adapter->library, "skeleton/main.go", err);
}

static int write_module(const struct adapter *adapter, struct tc_error *err)
{
    struct go_project project = {0};
    int status = read_go_file(adapter, "mod", "go.mod", project.module_folder, &project.module, err);
    if (status == 0)
        status = read_go_file(adapter, "work", "go.work", project.workspace_folder, &project.workspace, err);
    if (status == 0)
        status = write_go_files(adapter, &project, err);
    json_decref(project.module);
    json_decref(project.workspace);
    return status;
}

/* ---- Rust ---- */

static int read_cargo_project(const char *folder, json_t **answer, struct tc_error *err)
{
    struct tc_words words = {0};
    TC_WORDS_ADD(&words, "cargo", "metadata", "--no-deps", "--offline", "--format-version=1", "--manifest-path");
    if (ask_about(words, folder, "Cargo.toml", answer, err) == 0)
        return 0;
    return tc_error_wrap(err, "if a pattern in `members` fits the adapter's folder, choose another folder");
}

static bool has_library(const json_t *package)
{
    TC_JSON_EACH (target, json_object_get(package, "targets")) {
        const char *kind = json_string_value(json_array_get(json_object_get(target, "kind"), 0));
        if (kind && strstr(kind, "lib"))
            return true;
    }
    return false;
}

/* The crate in the folder `above` is a dependency. The other libraries below it are offered in comments, since a
 * workspace may take long to build. */
static void add_crates(struct tc_buf *t, const struct adapter *adapter, const char *above, const json_t *project)
{
    char folder[PATH_MAX];
    const size_t len = strlen(above);
    TC_JSON_EACH (package, json_object_get(project, "packages")) {
        const char *manifest = tc_tool_text(package, "manifest_path");
        if (!has_library(package) || strncmp(manifest, above, len) != 0 || manifest[len] != '/')
            continue;
        (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(manifest, '/') - manifest - len), manifest + len);
        tc_buf_format(t, "%s%s = { path = ", folder[0] ? "# " : "", tc_tool_text(package, "name"));
        add_way(t, adapter, above, folder + (folder[0] == '/'));
        tc_buf_add(t, " }\n");
    }
}

static int write_crate_files(const struct adapter *adapter, const char *above, const json_t *project,
                             struct tc_error *err)
{
    char sources[FILE_PATH_MAX];
    TC_AUTO(tc_buf) manifest = {0};
    const char *root = tc_tool_text(project, "workspace_root");
    tc_buf_add(&manifest,
               "[package]\nname = \"adapter\"\nedition = \"2024\"\npublish = false\n\n"
               "# The adapter is no member of your workspace. If that has [patch] tables, repeat them here.\n"
               "[workspace]\n\n[dependencies]\nturncoat-adapter = { path = ");
    add_quoted(&manifest, adapter->library);
    tc_buf_add(&manifest, " }\n");
    add_crates(&manifest, adapter, above, project);
    (void)snprintf(sources, sizeof sources, "%s/src", adapter->folder);
    if (save_file(adapter, "Cargo.toml", &manifest, err) < 0 ||
        save_text(adapter, ".gitignore", "/target\n", err) < 0 || tc_files_make_path(sources, err) < 0 ||
        copy_file(adapter, "src/main.rs", adapter->library, "examples/skeleton.rs", err) < 0)
        return err->code;
    /* The adapter then encodes with the same versions of crates as the replicas. */
    return project && has_file(root, "Cargo.lock") ? copy_file(adapter, "Cargo.lock", root, "Cargo.lock", err) : 0;
}

/* Cargo reads the project again, because a crate with a workspace of its own breaks one that takes it for a member. */
static int write_crate(const struct adapter *adapter, struct tc_error *err)
{
    char above[PATH_MAX];
    json_auto_t *before = NULL;
    json_auto_t *after = NULL;
    const bool has_project = find_above(adapter, "Cargo.toml", above);
    if ((has_project && read_cargo_project(above, &before, err) < 0) ||
        write_crate_files(adapter, above, before, err) < 0)
        return err->code;
    return has_project ? read_cargo_project(above, &after, err) : 0;
}

/* ---- either language ---- */

static const struct language {
    const char *ending, *library; /* the latter is a folder of reference/adapters */
    int (*write)(const struct adapter *adapter, struct tc_error *err);
    const char *source, *build, *program; /* in the adapter's folder */
} languages[] = {
    {".go", "go", write_module, "main.go", "go build -o adapter", "adapter"},
    {".rs", "rust", write_crate, "src/main.rs", "cargo build --release", "target/release/adapter"},
};

/* NULL: the operand is no name with a known ending. */
static const struct language *find_language(const char *operand)
{
    const char *name = basename(operand);
    const size_t len = strspn(name, NAME_BYTES);
    for (size_t i = 0; len > 0 && strlen(operand) < TC_PATH_MAX && i < sizeof languages / sizeof *languages; i++)
        if (strcmp(name + len, languages[i].ending) == 0)
            return &languages[i];
    return NULL;
}

/* The library is beside the Lua library in an installation, and under reference/ in the sources. */
static int find_library(const char *lua_dir, const struct language *language, char found[static PATH_MAX],
                        struct tc_error *err)
{
    static const char *const places[] = {"adapters", "reference/adapters"};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        char path[PATH_MAX];
        (void)snprintf(path, sizeof path, "%s/../%s/%s", lua_dir, places[i], language->library);
        if (realpath(path, found))
            return 0;
    }
    return tc_error_set(err, TC_EUSAGE,
                        "expected the folder adapters/%s beside %s; --lua-dir must be the directory of the library",
                        language->library, lua_dir);
}

/* The outermost folder of a path that does not exist yet. */
static void find_first_missing(const char *path, char missing[static PATH_MAX])
{
    size_t len = 0;
    do {
        len += 1 + strcspn(path + len + 1, "/");
        (void)snprintf(missing, PATH_MAX, "%.*s", (int)len, path);
    } while (path[len] && access(missing, F_OK) == 0);
}

static void print_steps(const struct adapter *adapter, const struct language *language)
{
    char word[2 * PATH_MAX] = "";
    tc_shell_add(word, sizeof word, adapter->named);
    printf("written   %s/, which uses %s\n"
           "next      fill in the numbered parts of %s/%s, and build it:\n"
           "            cd %s && %s\n"
           "          add to your cluster file, with the path from there:  adapter = \"./%s/%s\",\n"
           "          run turncoat init\n"
           "manual    %sstandard-form.md\n",
           adapter->named, adapter->library, adapter->named, language->source, word, language->build, adapter->named,
           language->program, tc_manual_folder());
}

int tc_new_adapter(const char *lua_dir, const char *operand, struct tc_error *err)
{
    struct adapter adapter;
    char made[PATH_MAX];
    const struct language *language = find_language(operand);
    if (!language)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat new adapter' expects a name of letters, digits, - and _ that ends in .go or "
                            ".rs, such as turncoat/adapter.go, found '%s'",
                            operand);
    (void)snprintf(adapter.named, sizeof adapter.named, "%.*s", (int)(strrchr(operand, '.') - operand), operand);
    if (find_library(lua_dir, language, adapter.library, err) < 0)
        return err->code;
    if (access(adapter.named, F_OK) == 0)
        return tc_error_set(err, TC_EUSAGE, "%s: exists already; an adapter needs a new folder", adapter.named);
    find_first_missing(adapter.named, made);
    if (mkdir(made, 0777) < 0) /* so only a folder that was made here is removed below */
        return tc_files_fail(made, errno, err);
    int status = tc_files_make_path(adapter.named, err);
    if (status == 0)
        status = realpath(adapter.named, adapter.folder) ? language->write(&adapter, err)
                                                         : tc_files_fail(adapter.named, errno, err);
    if (status < 0)
        tc_files_discard(made);
    else
        print_steps(&adapter, language);
    return status;
}
