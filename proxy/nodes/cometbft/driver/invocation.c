#include "invocation.h"

#include "proxy/base/words.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WORD_MAX   16384 /* a list of peers may be long */
#define SHELLS_MAX 4     /* that start each other */
#define NAME_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define BLANKS     " \t\n"

/* A word of a line for the shell, while it is read. */
struct word {
    char text[WORD_MAX];
    size_t len;
    bool is_begun; /* "" is a word, too */
    bool is_unknown;
};

struct reader {
    struct tc_invocation *out;
    size_t last;      /* where the last argument begins */
    uint32_t shells;  /* lines that are being read */
    bool awaits_line; /* a shell was named, and its option -c */
    bool has_shell;
};

static void add_text(struct tc_row *row, const char *text)
{
    const size_t size = strlen(text) + 1;
    if (size > sizeof row->texts - row->len)
        return;
    memcpy(row->texts + row->len, text, size);
    row->len += size;
}

/* NULL: it is not set. */
static const char *find_variable(const struct tc_row *row, const char *name, size_t len)
{
    const char *value = NULL;
    for (const char *at = row->texts; at < row->texts + row->len; at += strlen(at) + 1)
        if (strncmp(at, name, len) == 0 && at[len] == '=')
            value = at + len + 1;
    return value;
}

const char *tc_invocation_variable(const struct tc_invocation *invocation, const char *name)
{
    return find_variable(&invocation->environment, name, strlen(name));
}

static void read_line(struct reader *r, const char *line);

static void add_argument(struct reader *r, const char *text)
{
    struct tc_invocation *out = r->out;
    const char *name = basename(text);
    const size_t len = strlen(name);
    if (r->awaits_line && r->shells < SHELLS_MAX) {
        r->awaits_line = r->has_shell = false;
        read_line(r, text);
        return;
    }
    r->awaits_line = r->has_shell && text[0] == '-' && text[1] != '-' && strchr(text, 'c');
    r->has_shell |= len >= 2 && len <= 4 && strcmp(name + len - 2, "sh") == 0;
    if (strcmp(text, "start") == 0)
        snprintf(out->program, sizeof out->program, "%.63s", basename(&out->arguments.texts[r->last]));
    if (tc_is_assignment(text))
        add_text(&out->environment, text);
    if (text[0] != '-' && out->arguments.len < TC_ROW_MAX)
        r->last = out->arguments.len;
    add_text(&out->arguments, text);
}

/* ---- lines for the shell ---- */

static void add_byte(struct word *word, char byte)
{
    word->is_begun = true;
    word->is_unknown |= word->len + 1 == WORD_MAX;
    if (!word->is_unknown)
        word->text[word->len++] = byte;
}

/* An unknown word is left out, and with it the option whose value it may be. */
static void end_word(struct reader *r, struct word *word)
{
    struct tc_row *row = &r->out->arguments;
    const char *before = row->len > 1 ? memrchr(row->texts, '\0', row->len - 1) : NULL;
    word->text[word->len] = '\0';
    if (word->is_unknown && before && before[1] == '-' && word->text[0] != '-' && !strchr(before + 1, '='))
        row->len = (size_t)(before + 1 - row->texts);
    else if (word->is_begun && !word->is_unknown)
        add_argument(r, word->text);
    word->len = 0;
    word->is_begun = word->is_unknown = false;
}

/* Replaces $NAME or ${NAME}, with `at` on the $. Any other substitution makes the word unknown, and so does a variable
 * that is not set: the line may read it from a file. Returns the last byte that was read. */
static const char *expand(struct reader *r, struct word *word, const char *at, bool is_quoted)
{
    const char *name = at + 1 + (at[1] == '{');
    const size_t len = strspn(name, NAME_BYTES);
    const char *close = *at == '`' ? "`" : at[1] == '(' ? ")" : at[1] == '{' ? "}" : NULL;
    const char *end = close ? strchr(at + 1, *close) : name + len - 1;
    const bool is_plain = *at == '$' && len > 0 && (!close || end == name + len);
    const char *value = is_plain ? find_variable(&r->out->environment, name, len) : NULL;
    word->text[word->len] = '\0';
    const bool splits = !is_quoted && !tc_is_assignment(word->text);
    word->is_unknown |= !value;
    for (; value && *value; value++)
        if (splits && strchr(BLANKS, *value))
            end_word(r, word);
        else
            add_byte(word, *value);
    return end ? end : at;
}

static void read_line(struct reader *r, const char *line)
{
    struct word word = {.len = 0};
    char quote = 0;
    r->shells++;
    for (const char *at = line; *at; at++) {
        if (quote ? *at == quote : *at == '"' || *at == '\'') {
            quote = (char)(quote ? 0 : *at);
            word.is_begun = true;
        } else if (quote != '\'' && *at == '\\' && at[1]) {
            if (*++at != '\n')
                add_byte(&word, *at);
        } else if (quote != '\'' && (*at == '$' || *at == '`')) {
            at = expand(r, &word, at, quote != 0);
        } else if (!quote && *at == '#' && !word.is_begun && !word.is_unknown) {
            at += strcspn(at, "\n") - 1;
        } else if (!quote && strchr(BLANKS ";&|()<>", *at)) {
            end_word(r, &word);
        } else {
            add_byte(&word, *at);
        }
    }
    end_word(r, &word);
    r->shells--;
}

void tc_invocation_of_command(const struct tc_start_spec *start, struct tc_invocation *out)
{
    struct reader r = {.out = out};
    const char *at = start->environment;
    for (char **variable = environ; *variable; variable++)
        add_text(&out->environment, *variable);
    for (uint32_t i = 0; i < start->environment_count; i++, at += strlen(at) + 1)
        add_text(&out->environment, at);
    at = start->command;
    for (uint32_t i = 0; i < start->argument_count; i++, at += strlen(at) + 1)
        add_argument(&r, at);
}

/* ---- processes ---- */

bool tc_invocation_of_process(const struct tc_inspected *process, struct tc_invocation *out)
{
    char path[TC_PATH_MAX];
    const struct tc_process_question question = {.fact = TC_PROCESS_ENVIRONMENT};
    const ssize_t len = tc_inspected_read(process, &question, out->environment.texts, TC_ROW_MAX - 1);
    if (len < 0)
        return false;
    out->environment.len = (size_t)len;
    out->arguments.len = tc_inspected_text(process, TC_PROCESS_ARGUMENTS, out->arguments.texts, TC_ROW_MAX);
    if (tc_inspected_text(process, TC_PROCESS_PROGRAM, path, sizeof path)) /* " (deleted)" may follow */
        snprintf(out->program, sizeof out->program, "%.*s", (int)strcspn(basename(path), " "), basename(path));
    return out->arguments.len > 0;
}
