/* turncoat new KIND NAME: writes a commented file to start from, made from lua/templates/KIND.lua. */
#define _GNU_SOURCE
#include "command.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEMPLATE_BYTES_MAX 16384

struct place {
    char path[512]; /* with .lua at its end */
    char name[64];  /* of the attack or scenario */
    char word[600]; /* the path as a word for a shell */
};

/* Splits "attacks/mine" or "attacks/mine.lua". The name becomes part of a Lua string and the path part of a comment. */
static int read_place(const char *operand, struct place *out, struct tc_error *err)
{
    const char *last = strrchr(operand, '/'), *name = last ? last + 1 : operand;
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
static int read_template(const char *lua_dir, const char *kind, char text[static TEMPLATE_BYTES_MAX],
                         struct tc_error *err)
{
    char path[600];
    snprintf(path, sizeof path, "%s/templates/%s.lua", lua_dir, kind);
    FILE *file = fopen(path, "re");
    if (!file)
        return tc_error_set(err, TC_EUSAGE, "%s: %s; --lua-dir must be the directory of the library", path,
                            strerror(errno));
    text[fread(text, 1, TEMPLATE_BYTES_MAX - 1, file)] = 0;
    fclose(file);
    return 0;
}

/* Writes the template with NAME and FILE replaced. The lines with commands ("--   turncoat …") are printed too. */
static void write_text(const char *text, const struct place *place, FILE *file)
{
    while (*text) {
        const size_t len = strcspn(text, "\n");
        const bool is_command = strncmp(text, "--   turncoat ", 14) == 0;
        for (const char *at = text; at < text + len;) {
            const char *word = strncmp(at, "NAME", 4) == 0   ? place->name
                               : strncmp(at, "FILE", 4) == 0 ? place->word
                                                             : NULL;
            if (word)
                fputs(word, file);
            else
                fputc(*at, file);
            if (is_command && at >= text + 3 && word)
                fputs(word, stdout);
            else if (is_command && at >= text + 3)
                putchar(*at);
            at += word ? 4 : 1;
        }
        text += len + (text[len] == '\n');
        fputc('\n', file);
        if (is_command)
            putchar('\n');
    }
}

int tc_command_new(const struct tc_arguments *a, struct tc_error *err)
{
    static char text[TEMPLATE_BYTES_MAX];
    struct place place;
    if (a->operand_count != 2 || !is_kind(a->operands[0]))
        return tc_error_set(err, TC_EUSAGE, "expected: turncoat new %s", tc_commands[TC_COMMAND_NEW].operands);
    int status = read_place(a->operands[1], &place, err);
    if (status == 0)
        status = read_template(tc_command_lua_dir(a), a->operands[0], text, err);
    if (status < 0)
        return status;
    FILE *file = fopen(place.path, "wxe");
    if (!file)
        return tc_error_set(err, errno == EEXIST || errno == ENOENT ? TC_EUSAGE : TC_EIO, "%s: %s", place.path,
                            errno == EEXIST ? "exists already; choose another name" : strerror(errno));
    printf("written   %s\n", place.path);
    write_text(text, &place, file);
    const bool failed = ferror(file) != 0;
    if (fclose(file) != 0 || failed)
        return tc_error_set(err, TC_EIO, "%s: %s", place.path, strerror(errno));
    return 0;
}
