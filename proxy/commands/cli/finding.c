/* Runs the file of a finding, and reads --known. */
#include "finding.h"

#include "command.h"
#include "reports/findings/known.h"
#include "sweep.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* `out` borrows from the words. */
static int parse_words(const struct tc_shell_words *words, struct tc_arguments *out, struct tc_error *err)
{
    static char program[] = "turncoat";
    char *argv[TC_SHELL_WORDS_MAX + 1] = {program};
    for (size_t i = 0; i < words->count; i++)
        argv[i + 1] = (char *)tc_shell_word(words, i);
    return tc_arguments_parse((int)words->count + 1, argv, out, err);
}

int tc_command_check_finding(const char *lua_dir, const struct tc_finding_file *file, struct tc_error *err)
{
    /* A finding only describes an attack. These options would run other programs, or write other files. */
    static const enum tc_option_id refused[] = {TC_OPTION_ON_FINDING, TC_OPTION_PROGRAM, TC_OPTION_AGAINST,
                                                TC_OPTION_UPDATE,     TC_OPTION_JUNIT,   TC_OPTION_CLUSTER};
    static struct tc_arguments a;
    static struct tc_scenario scenario;
    int status = parse_words(&file->command, &a, err);
    for (size_t i = 0; status == 0 && i < sizeof refused / sizeof *refused; i++)
        if (tc_arguments_has(&a, refused[i]))
            status = tc_error_set(err, TC_EUSAGE, "a finding cannot have --%s", tc_options[refused[i]].name);
    if (status < 0)
        return tc_error_wrap(err, "%s:%u: command", file->path, file->command_line);
    const bool is_scenario = a.operand_count == 1 && strcmp(a.operands[0], file->path) == 0;
    return is_scenario ? tc_scenario_load(lua_dir, file->path, &scenario, err) : 0;
}

/* Whether the command line has this option with this value, or sets the same name. */
static bool has_pair(int argc, char *const *argv, const char *option, const char *value)
{
    const size_t len = strcspn(value, strcmp(option, "--set") == 0 ? "=" : "") + 1;
    for (int i = 2; i + 1 < argc; i++)
        if (strcmp(argv[i], option) == 0 && strncmp(argv[i + 1], value, len) == 0)
            return true;
    return false;
}

static bool push_default(struct tc_shell_words *words, const struct tc_arguments *a, enum tc_option_id option,
                         const char *value)
{
    char name[TC_NAME_MAX];
    snprintf(name, sizeof name, "--%s", tc_options[option].name);
    return tc_arguments_has(a, option) || !*value || (tc_shell_push(words, name) && tc_shell_push(words, value));
}

/* The line that repeats such a run has the file's options already. */
static int expand_finding(int argc, char *const *argv, struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_finding_file file;
    static struct tc_shell_words words;
    char seed[24];
    int status = tc_finding_file_load(tc_command_lua_dir(a), a->operands[0], &file, err);
    if (status == 0)
        status = tc_command_check_finding(tc_command_lua_dir(a), &file, err);
    if (status < 0)
        return status;
    bool fits = true;
    words = (struct tc_shell_words){0};
    for (size_t i = 0; i < file.command.count; i++) {
        const char *word = tc_shell_word(&file.command, i);
        if (word[0] == '-' && has_pair(argc, argv, word, tc_shell_word(&file.command, i + 1)))
            i++;
        else
            fits &= tc_shell_push(&words, word);
    }
    snprintf(seed, sizeof seed, "0x%" PRIx64, file.seed);
    fits &= push_default(&words, a, TC_OPTION_CLUSTER, file.cluster);
    fits &= push_default(&words, a, TC_OPTION_WORLD, file.world->name);
    fits &= push_default(&words, a, TC_OPTION_SEED, seed);
    for (int i = 2; i < argc; i++)
        if (argv[i] != a->operands[0])
            fits &= tc_shell_push(&words, argv[i]);
    return fits ? parse_words(&words, a, err) : tc_error_set(err, TC_EUSAGE, "%s: the command is too long", file.path);
}

static int read_known(const struct tc_arguments *a, struct tc_error *err)
{
    const char *path = a->values[TC_OPTION_KNOWN];
    struct tc_finding_file *files;
    struct stat kind;
    uint32_t count;
    tc_known_set_path(path);
    if (stat(path, &kind) != 0 || !S_ISDIR(kind.st_mode))
        return tc_known_read(path, err);
    const int status = tc_finding_files_load(tc_command_lua_dir(a), path, &files, &count, err);
    for (uint32_t i = 0; status == 0 && i < count; i++)
        if (!files[i].fixed[0])
            tc_known_add(files[i].cause);
    free(files);
    return status;
}

int tc_command_prepare(int argc, char *const *argv, struct tc_arguments *a, struct tc_error *err)
{
    int status = 0;
    if (a->command == TC_COMMAND_RUN && a->operand_count == 1 && tc_finding_file_is(a->operands[0]))
        status = expand_finding(argc, argv, a, err);
    if (status == 0 && tc_arguments_has(a, TC_OPTION_KNOWN))
        status = read_known(a, err);
    if (status == 0)
        status = tc_command_add_setup(a, err);
    return status < 0 ? status : tc_command_set(a, err);
}
