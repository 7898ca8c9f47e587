/* Finds the replica's program in its command. No shell is asked, so whatever is not clear is refused: a wrong guess
 * would run one build under the name of another. */
#include "program.h"

#include "driver.h"
#include "proxy/base/files/files.h"
#include "proxy/base/shell.h"
#include "proxy/base/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wordexp.h>

#define WORDS_MAX 256

/* Lists of names, each between spaces. Wrappers run the command that follows them; utilities are never a replica. */
#define WRAPPERS                                                                                                       \
    " exec env command nice nohup stdbuf unbuffer taskset timeout time setsid ionice chrt prlimit if then elif else "  \
    "while until do ! { "
#define UTILITIES                                                                                                      \
    " ulimit umask cd export unset set trap wait exit . source : [ test true false for fi done } mkdir rm cp mv ln "   \
    "touch chmod sleep echo printf cat tee sed grep "
#define INTERPRETERS " python pypy node nodejs ruby perl php lua luajit java dotnet sh bash dash zsh "

struct word {
    const char *at; /* in the command */
    size_t len;
    bool is_first; /* of a simple command */
};

struct command {
    const struct tc_cluster_spec *spec;
    const struct tc_start_spec *start;
    const char *wanted; /* the file name of the other program; "": there is none */
    bool is_line;       /* for /bin/sh -c */
    struct word words[WORDS_MAX];
    size_t count;
    char directory[PATH_MAX]; /* in which the word that is being read would run */
};

/* The program of a simple command. */
struct choice {
    struct word word;
    bool is_script;      /* an interpreter reads it */
    bool is_unclear;     /* the word is a wrapper or an interpreter with arguments that are not understood */
    char path[PATH_MAX]; /* of its file; "": not found */
};

/* ---- words ---- */

/* The length of the shell's word at the start of the text, with its quotes and substitutions. */
static size_t measure_word(const char *text)
{
    size_t len = 0, depth = 0;
    char quote = 0;
    for (; text[len] && (quote || depth > 0 || !strchr(" \t\n;&|<>()", text[len])); len++) {
        if (text[len] == '\\' && quote != '\'' && text[len + 1]) {
            len++;
        } else if (quote ? text[len] == quote : strchr("'\"`", text[len]) != NULL) {
            quote = (char)(quote ? 0 : text[len]);
        } else if (!quote && text[len] == '$' && text[len + 1] == '(') {
            depth++;
            len++;
        } else if (!quote && depth > 0) {
            depth += text[len] == '(';
            depth -= text[len] == ')';
        }
    }
    return len;
}

/* Leaves out comments and redirections. */
static void split_line(struct command *c, const char *at)
{
    bool is_first = true, is_target = false;
    while (*at && c->count < WORDS_MAX) {
        const size_t len = *at == '#' ? strcspn(at, "\n") : measure_word(at);
        const bool is_descriptor = len == 1 && (at[1] == '<' || at[1] == '>');
        if (len == 0) {
            is_target |= *at == '<' || *at == '>';
            is_first |= !is_target && *at != ' ' && *at != '\t';
        } else if (is_target) {
            is_target = false;
        } else if (*at != '#' && !is_descriptor && !(len == 2 && strncmp(at, "\\\n", 2) == 0)) {
            c->words[c->count++] = (struct word){at, len, is_first};
            is_first = false;
        }
        at += len > 0 ? len : 1;
    }
}

static void split_command(struct command *c)
{
    static const char shell[] = "/bin/sh\0-c";
    const char *at = c->start->command;
    c->is_line = c->start->argument_count == 3 && memcmp(at, shell, sizeof shell) == 0;
    if (c->is_line)
        split_line(c, at + sizeof shell);
    for (; !c->is_line && c->count < c->start->argument_count && c->count < WORDS_MAX; at += strlen(at) + 1) {
        c->words[c->count] = (struct word){at, strlen(at), c->count == 0};
        c->count++;
    }
}

/* The word as the program receives it; as it is written if that depends on a command or an unknown variable. */
static void expand_word(const struct command *c, const struct word *word, char text[static PATH_MAX])
{
    wordexp_t expanded;
    (void)snprintf(text, PATH_MAX, "%.*s", (int)word->len, word->at);
    if (!c->is_line || strstr(text, "$(") || wordexp(text, &expanded, WRDE_NOCMD | WRDE_UNDEF) != 0)
        return;
    if (expanded.we_wordc == 1)
        (void)snprintf(text, PATH_MAX, "%s", expanded.we_wordv[0]);
    wordfree(&expanded);
}

static bool is_listed(const char *list, const char *name, size_t len)
{
    char spaced[32];
    return len > 0 && snprintf(spaced, sizeof spaced, " %.*s ", (int)len, name) < (int)sizeof spaced &&
           strstr(list, spaced);
}

/* Whether it is a tool of the list, and no program of the user's with that name, such as ./node. A tool is found by
 * $PATH, or lies in /bin or /usr/bin. */
static bool is_tool(const char *list, const char *text)
{
    const char *name = basename(text);
    return (name == text || strncmp(text, "/bin/", 5) == 0 || strncmp(text, "/usr/bin/", 9) == 0) &&
           is_listed(list, name, strlen(name));
}

/* Also with a version, and in a virtual environment. Many replicas are called "node", so that counts only as a tool. */
static bool is_interpreter(const char *text)
{
    const char *name = basename(text);
    size_t len = strlen(name);
    while (len > 0 && strchr("0123456789.", name[len - 1]))
        len--;
    return is_listed(" node ", name, len) ? is_tool(INTERPRETERS, text) : is_listed(INTERPRETERS, name, len);
}

/* ---- files ---- */

static void change_directory(struct command *c, const char *to)
{
    const size_t used = to[0] == '/' ? 0 : strlen(c->directory);
    (void)snprintf(c->directory + used, sizeof c->directory - used, "%s%s", used > 0 ? "/" : "", to);
}

/* Writes the absolute path of a regular file, or "". */
static bool find_file(const char *directory, size_t len, const char *name, char path[static PATH_MAX])
{
    char joined[2 * PATH_MAX + 1];
    struct stat info;
    (void)snprintf(joined, sizeof joined, "%.*s/%s", name[0] == '/' ? 0 : (int)len, directory, name);
    if (realpath(joined, path) && stat(path, &info) == 0 && S_ISREG(info.st_mode))
        return true;
    path[0] = '\0';
    return false;
}

/* Skips slashes, and the parts "." between them. */
static const char *skip_separators(const char *path)
{
    while (path[0] == '/' || (path[0] == '.' && (path[1] == '/' || !path[1])))
        path++;
    return path;
}

/* Sets `path` if the replica sees `source` at `target`, and a file of it at `inside`. */
static void find_in_source(const struct command *c, const char *source, const char *target, const char *inside,
                           char path[static PATH_MAX])
{
    char joined[2 * PATH_MAX], found[PATH_MAX];
    const char *slash = strrchr(c->spec->path, '/');
    for (size_t len; *(target = skip_separators(target)); target += len, inside += len) {
        inside = skip_separators(inside);
        len = strcspn(target, "/");
        if (strcspn(inside, "/") != len || memcmp(inside, target, len) != 0)
            return;
    }
    (void)snprintf(joined, sizeof joined, "%s%s", source, inside);
    if (find_file(slash ? c->spec->path : ".", slash ? (size_t)(slash - c->spec->path) : 1, joined, found))
        memcpy(path, found, strlen(found) + 1);
}

/* As find_file, among the files that the replica sees: its mounts hide its image, or what its Dockerfile copies. */
static bool find_seen(const struct command *c, const char *directory, size_t len, const char *name,
                      char path[static PATH_MAX])
{
    const struct tc_container_spec *container = &c->start->container;
    const char *source = container->copies.row;
    char inside[PATH_MAX];
    (void)snprintf(inside, sizeof inside, "%.*s/%s", name[0] == '/' ? 0 : (int)len, directory, name);
    if (inside[0] != '/')
        return find_file(directory, len, name, path);
    path[0] = '\0';
    find_in_source(c, container->root ? container->root : "/", "/", inside, path);
    for (uint32_t i = 0; i < container->copies.count; i += 2) {
        const char *target = source + strlen(source) + 1;
        find_in_source(c, source, target, inside, path);
        source = target + strlen(target) + 1;
    }
    for (uint32_t i = 0; i < container->mount_count; i++)
        if (container->mounts[i].source)
            find_in_source(c, container->mounts[i].source, container->mounts[i].target, inside, path);
    return path[0] != '\0';
}

static bool find_here(const struct command *c, const char *name, char path[static PATH_MAX])
{
    return find_seen(c, c->directory, strlen(c->directory), name, path);
}

static const char *get_search_path(const struct tc_start_spec *start)
{
    const char *pair = start->environment;
    for (uint32_t i = 0; i < start->environment_count; i++, pair += strlen(pair) + 1)
        if (strncmp(pair, "PATH=", strlen("PATH=")) == 0)
            return pair + strlen("PATH=");
    return getenv("PATH");
}

static void find_executable(const struct command *c, const char *name, char path[static PATH_MAX])
{
    path[0] = '\0';
    if (strchr(name, '/')) {
        (void)find_here(c, name, path);
        return;
    }
    for (const char *at = get_search_path(c->start); at && *at; at += strspn(at, ":")) {
        const size_t len = strcspn(at, ":");
        if (find_seen(c, at, len, name, path))
            return;
        at += len;
    }
}

static bool is_binary(const char *path)
{
    char magic[4] = "";
    return tc_files_read(path, magic, sizeof magic) == sizeof magic && memcmp(magic, "\177ELF", 4) == 0;
}

/* ---- the program ---- */

/* The words `from` to `end` are the arguments of an interpreter. */
static void choose_script(const struct command *c, size_t from, size_t end, struct choice *out)
{
    char text[PATH_MAX], path[PATH_MAX];
    out->is_unclear = true;
    for (size_t i = from; i < end; i++) {
        expand_word(c, &c->words[i], text);
        if (strncmp(text, "--", 2) == 0 || is_listed(" -c -e -m -r -cp -classpath ", text, strlen(text)))
            return;
        if (text[0] == '-')
            continue;
        if (find_here(c, text, path) || strpbrk(text, "./")) {
            *out = (struct choice){.word = c->words[i], .is_script = true};
            memcpy(out->path, path, strlen(path) + 1);
        }
        return;
    }
}

/* Whether one of the words `from` to `end` is the path of a program. */
static bool has_program(const struct command *c, size_t from, size_t end)
{
    char text[PATH_MAX], path[PATH_MAX];
    for (size_t i = from; i < end; i++) {
        expand_word(c, &c->words[i], text);
        if (is_interpreter(text) || (strchr(text, '/') && find_here(c, text, path) && access(path, X_OK) == 0))
            return true;
    }
    return false;
}

/* Reads the simple command of the words `from` to `end`. False: it has no program, or only a utility. */
static bool read_simple(struct command *c, size_t from, size_t end, struct choice *out)
{
    char text[PATH_MAX] = "";
    bool is_wrapped = false;
    for (; from < end; from++) {
        expand_word(c, &c->words[from], text);
        const bool is_option = is_wrapped && text[0] && strchr("-0123456789", text[0]);
        if (!tc_is_assignment(text) && !is_option && !is_tool(WRAPPERS, text))
            break;
        is_wrapped |= !tc_is_assignment(text);
    }
    if (from + 1 < end && strcmp(text, "cd") == 0) {
        expand_word(c, &c->words[from + 1], text);
        change_directory(c, text);
        return false;
    }
    if (from == end || is_tool(UTILITIES, text))
        return false;
    *out = (struct choice){.word = c->words[from]};
    find_executable(c, text, out->path);
    if (strcmp(basename(text), c->wanted) == 0 && (!is_interpreter(text) || is_binary(out->path)))
        return true;
    if (is_interpreter(text))
        choose_script(c, from + 1, end, out);
    else
        out->is_unclear = (text[0] == '/' || !strchr(text, '/')) && has_program(c, from + 1, end);
    return true;
}

static bool is_same_word(const struct word *a, const struct word *b)
{
    return a->len == b->len && memcmp(a->at, b->at, a->len) == 0;
}

static bool has_wanted_name(const struct command *c, const struct word *word)
{
    char text[PATH_MAX];
    expand_word(c, word, text);
    return strcmp(basename(text), c->wanted) == 0;
}

/* Of several programs, the one with the name of the other build counts. It may run more than once, as in "./node init
 * && ./node start": `places` are its words, in order. */
static int choose_program(struct command *c, struct choice *out, struct word places[static WORDS_MAX], size_t *count,
                          struct tc_error *err)
{
    static struct choice next;
    bool is_named = false, is_single = true;
    (void)snprintf(c->directory, sizeof c->directory, "%.*s.", tc_folder_len(c->spec->path), c->spec->path);
    change_directory(c, c->start->container.workdir ? c->start->container.workdir : c->start->directory);
    split_command(c);
    *count = 0;
    for (size_t from = 0, end = 1; from < c->count; from = end++) {
        while (end < c->count && !c->words[end].is_first)
            end++;
        if (!read_simple(c, from, end, &next))
            continue;
        const bool has_name = has_wanted_name(c, &next.word);
        if (*count == 0 || (has_name && !is_named)) {
            *out = next;
            *count = 0;
            is_named = has_name;
            is_single = true;
        }
        if (is_same_word(&next.word, &out->word)) {
            places[(*count)++] = next.word;
            is_single &= !next.is_unclear;
        } else if (has_name || !is_named) {
            is_single = false;
        }
    }
    if (*count > 0 && is_single && c->count < WORDS_MAX)
        return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "%s:%u: start: cannot tell which word is the replica's program; begin the command with it, "
                        "and put the rest into 'environment', 'directory' or a script",
                        c->spec->path, c->start->line);
}

/* Replaces `count` words of a command, which are in their order. `*command` is kept anew. */
static int replace_words(const char **command, uint32_t argument_count, const struct word *places, size_t count,
                         const char *word, struct tc_error *err)
{
    static char row[TC_COMMAND_MAX];
    const char *from = *command, *end = from;
    size_t used = 0;
    for (uint32_t i = 0; i < argument_count; i++)
        end += strlen(end) + 1;
    for (size_t i = 0; i <= count; i++) {
        const size_t kept = (size_t)((i < count ? places[i].at : end) - from), len = i < count ? strlen(word) : 0;
        if (kept + len > sizeof row - used)
            return tc_error_set(err, TC_EUSAGE, "the command becomes longer than %d bytes", TC_COMMAND_MAX - 1);
        memcpy(row + used, from, kept);
        memcpy(row + used + kept, word, len); /* NOLINT(bugprone-not-null-terminated-result): the rest follows */
        used += kept + len;
        from = i < count ? places[i].at + places[i].len : end;
    }
    const char *replaced = tc_start_keep(row, used);
    if (!replaced)
        return tc_error_set(err, TC_EMEMORY, "no memory for a command");
    *command = replaced;
    return 0;
}

/* A command beside the replica's may run the same program in another role, such as that of a worker. */
static int replace_beside(const struct tc_cluster_spec *spec, struct tc_beside_spec *beside, const struct word *program,
                          const char *word, const char *quoted, struct tc_error *err)
{
    const struct tc_start_spec start = {.argument_count = beside->argument_count, .command = beside->command};
    struct command c = {.spec = spec, .start = &start};
    size_t count = 0;
    split_command(&c);
    for (size_t i = 0; i < c.count; i++)
        if (is_same_word(&c.words[i], program))
            c.words[count++] = c.words[i];
    return replace_words(&beside->command, beside->argument_count, c.words, count, c.is_line ? quoted : word, err);
}

/* `named` is the other program as the user wrote it, and `word` goes into the commands. With `is_file` that is a file
 * of this machine, and is checked. */
static int replace_program(const struct tc_cluster_spec *spec, struct tc_start_spec *start, const char *named,
                           const char *word, bool is_file, struct tc_error *err)
{
    static struct choice choice;
    struct command c = {.spec = spec, .start = start, .wanted = basename(named)};
    struct word places[WORDS_MAX];
    char quoted[TC_SHELL_LINE_MAX] = "";
    size_t count;
    int status = choose_program(&c, &choice, places, &count, err);
    if (status < 0)
        return status;
    if (is_file && choice.is_script && is_binary(word))
        return tc_error_set(err, TC_EUSAGE, "expected a script in place of %.*s, which an interpreter reads",
                            (int)choice.word.len, choice.word.at);
    if (is_file && !choice.is_script && access(word, X_OK) != 0)
        return tc_error_set(err, TC_EUSAGE, "expected an executable file");
    tc_shell_add(quoted, sizeof quoted, word);
    status = replace_words(&start->command, start->argument_count, places, count, c.is_line ? quoted : word, err);
    for (uint32_t i = 0; status == 0 && i < start->beside_count; i++)
        status = replace_beside(spec, &start->beside[i], &choice.word, word, quoted, err);
    return status;
}

int tc_cluster_program(struct tc_cluster_spec *spec, const char *program, struct tc_error *err)
{
    char path[PATH_MAX];
    int status = 0;
    if (!spec->start && !spec->commands)
        return tc_error_set(err, TC_EUSAGE,
                            "--program expects a cluster that turncoat starts: this one runs already, or its cluster "
                            "file has no 'start'");
    if (!find_file(".", 1, program, path) || (!spec->commands && access(path, X_OK) != 0))
        return tc_error_set(err, TC_EUSAGE, "--program %s: expected an executable file", program);
    if (strlen(path) >= sizeof spec->program)
        return tc_error_set(err, TC_EUSAGE, "--program %s: the path is too long", program);
    memcpy(spec->program, path, strlen(path) + 1);
    for (uint32_t i = 0; status == 0 && spec->commands && i < spec->cluster.n; i++)
        if (spec->nodes[i].start.argument_count > 0)
            status = replace_program(spec, &spec->nodes[i].start, program, spec->program, true, err);
    return status < 0 ? tc_error_wrap(err, "--program %s", program) : 0;
}

bool tc_cluster_find_version(const struct tc_cluster_spec *spec, const char *name, char path[static PATH_MAX])
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    const struct tc_driver *driver = protocol ? tc_driver_of(protocol) : NULL;
    return driver && driver->launcher && driver->launcher->find_version(name, path);
}

int tc_cluster_other_program(const struct tc_cluster_spec *spec, struct tc_start_spec *start, struct tc_error *err)
{
    char path[PATH_MAX];
    if (!start->program)
        return 0;
    const char *word = tc_cluster_find_version(spec, start->program, path) ? path : start->program;
    return replace_program(spec, start, word, word, false, err);
}

int tc_cluster_find_program(const struct tc_cluster_spec *spec, uint32_t replica, const char *program,
                            char path[static PATH_MAX], struct tc_error *err)
{
    static struct choice choice;
    struct command c = {.spec = spec, .start = &spec->nodes[replica].start, .wanted = basename(program)};
    struct word places[WORDS_MAX];
    size_t count;
    if (choose_program(&c, &choice, places, &count, err) < 0)
        return TC_EUSAGE;
    if (!choice.path[0])
        return tc_error_set(err, TC_EUSAGE, "%s:%u: start: cannot find the file of %.*s; write its path", spec->path,
                            c.start->line, (int)choice.word.len, choice.word.at);
    memcpy(path, choice.path, strlen(choice.path) + 1);
    return 0;
}
