/* Reads what a Dockerfile says about the start of its program: https://docs.docker.com/reference/dockerfile/ */
#include "internal.h"
#include "proxy/base/clean.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS      " \t\r"
#define NAME        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define WORD_MAX    8192
#define WORDS_MAX   4096 /* in all instructions that are read */
#define STAGES_MAX  100
#define NESTING_MAX 8 /* of ${A:-${B}} */

struct parser {
    char *rest; /* NULL at the end */
    uint32_t line, words, stage_count;
    const char *mistake; /* NULL: none so far */
    const json_t *given; /* the arguments of the build */
    json_t *globals;     /* the ARGs before the first FROM */
    json_t *stages;      /* by name */
    json_t *stage;       /* settings, with the objects "Variables" for ENV and "Args"; NULL before the first FROM */
    bool has_own_command;
};

struct word {
    char text[WORD_MAX];
    size_t len;
};

static json_t *get_member(const struct parser *p, const char *name)
{
    return json_object_get(p->stage, name);
}

/* ---- words ---- */

static void append(struct parser *p, struct word *word, const char *text, size_t len)
{
    if (len >= WORD_MAX - word->len) {
        p->mistake = "expected words of less than 8192 bytes";
        return;
    }
    memcpy(word->text + word->len, text, len);
    word->len += len;
}

static const char *read_until(struct parser *p, const char *at, const char *ends, int depth, struct word *word);

/* `at` follows a dollar sign. Returns the place after the variable. */
/* NOLINTNEXTLINE(misc-no-recursion): at most NESTING_MAX deep */
static const char *expand_variable(struct parser *p, const char *at, int depth, struct word *word)
{
    struct word other = {0};
    const bool has_braces = *at == '{';
    const char *name = at + has_braces;
    const size_t len = strspn(name, NAME);
    const json_t *value = json_object_getn(get_member(p, "Variables"), name, len);
    if (!value)
        value = json_object_getn(p->stage ? get_member(p, "Args") : p->globals, name, len);
    const char *text = len > 0 ? tc_image_text(value) : "$";
    at = name + len;
    if (has_braces) {
        const bool is_set = *at == ':' ? *text != '\0' : value != NULL;
        at += *at == ':';
        const char sign = *at;
        if (sign && strchr("-+?", sign) && depth < NESTING_MAX)
            at = read_until(p, at + 1, "}", depth + 1, &other);
        if (*at == '}')
            at++;
        else
            p->mistake = "expected ${NAME}, ${NAME:-word} or ${NAME:+word}";
        if (sign == (is_set ? '+' : '-'))
            text = other.text;
    }
    append(p, word, text, strlen(text));
    return at;
}

/* Removes quotes and expands variables, up to one of `ends` outside quotes. */
/* NOLINTNEXTLINE(misc-no-recursion): see expand_variable */
static const char *read_until(struct parser *p, const char *at, const char *ends, int depth, struct word *word)
{
    char quote = 0;
    while (*at && !p->mistake && (quote || !strchr(ends, *at))) {
        const char c = *at++;
        if (c == quote)
            quote = 0;
        else if (!quote && (c == '"' || c == '\''))
            quote = c;
        else if (c == '$' && quote != '\'')
            at = expand_variable(p, at, depth, word);
        else if (c == '\\' && *at && (!quote || (quote == '"' && strchr("\"$\\", *at))))
            append(p, word, at++, 1);
        else
            append(p, word, &c, 1);
    }
    if (quote && !p->mistake)
        p->mistake = "expected a closing quote";
    return at;
}

/* Appends a word to the list. Returns the place of the next. */
static const char *add_word(struct parser *p, const char *at, const char *ends, json_t *list)
{
    struct word word = {0};
    at = read_until(p, at, ends, 0, &word);
    json_array_append_new(list, json_string_nocheck(word.text));
    if (++p->words > WORDS_MAX)
        p->mistake = "expected at most 4096 words";
    return at + strspn(at, BLANKS);
}

/* The list of strings that the text is in JSON; else NULL. */
static json_t *read_json_form(const char *text)
{
    json_t *list = *text == '[' ? json_loads(text, 0, NULL) : NULL;
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!json_is_string(json_array_get(list, i))) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static const char *get_word(const json_t *words, size_t i)
{
    return tc_image_text(json_array_get(words, i));
}

static json_t *split_words(struct parser *p, const char *text, const char *ends)
{
    json_t *words = json_array(), *listed = read_json_form(text);
    for (size_t i = 0; i < json_array_size(listed) && !p->mistake; i++)
        add_word(p, get_word(listed, i), "", words);
    while (!listed && *text && !p->mistake)
        text = add_word(p, text, ends, words);
    json_decref(listed);
    return words;
}

static const char *skip_word(const char *text)
{
    text += strcspn(text, BLANKS);
    return text + strspn(text, BLANKS);
}

static json_t *make_absolute(struct parser *p, const char *path)
{
    char full[TC_PATH_MAX];
    const char *base = *path == '/' ? "" : tc_image_text(get_member(p, "WorkingDir"));
    if (snprintf(full, sizeof full, "%s%s%s", base, *path == '/' ? "" : "/", path) >= (int)sizeof full)
        p->mistake = "expected a shorter path";
    return json_string_nocheck(full);
}

/* ---- instructions ---- */

static void read_from(struct parser *p, const char *text)
{
    static const char *const changed[] = {"Variables", "Args", "Volumes", "Copies"};
    json_decref(p->stage);
    p->stage = NULL;
    while (strncmp(text, "--", 2) == 0)
        text = skip_word(text);
    json_t *words = split_words(p, text, BLANKS), *base = json_object_get(p->stages, get_word(words, 0));
    p->stage =
        base ? json_copy(base)
             : json_pack("{s{} s{} s{} s[] s[ss]}", "Variables", "Args", "Volumes", "Copies", "Shell", "/bin/sh", "-c");
    for (size_t i = 0; i < sizeof changed / sizeof *changed; i++)
        json_object_set_new(p->stage, changed[i], json_copy(get_member(p, changed[i])));
    p->has_own_command = false;
    if (json_array_size(words) == 3)
        json_object_set(p->stages, get_word(words, 2), p->stage);
    if (++p->stage_count > STAGES_MAX)
        p->mistake = "expected at most 100 stages";
    json_decref(words);
}

static void read_arg(struct parser *p, const char *text)
{
    json_t *words = split_words(p, text, BLANKS), *args = p->stage ? get_member(p, "Args") : p->globals;
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = get_word(words, i);
        const size_t len = strcspn(word, "=");
        json_t *value = json_incref(json_object_getn(p->given, word, len));
        if (!value)
            value =
                word[len] ? json_string_nocheck(word + len + 1) : json_incref(json_object_getn(p->globals, word, len));
        json_object_setn_new(args, word, len, value);
    }
    json_decref(words);
}

/* "A=1 B=2", or the older "A the value". */
static void read_env(struct parser *p, const char *text)
{
    const bool has_pairs = text[strcspn(text, BLANKS "=")] == '=';
    json_auto_t *words = split_words(p, text, has_pairs ? BLANKS : "");
    for (size_t i = 0; i < json_array_size(words) && !p->mistake; i++) {
        const char *word = get_word(words, i);
        const size_t len = strcspn(word, BLANKS "=");
        if (len == 0 || !word[len])
            p->mistake = "ENV: expected NAME=value";
        else
            json_object_setn_new(get_member(p, "Variables"), word, len,
                                 json_string_nocheck(has_pairs ? word + len + 1 : skip_word(word)));
    }
}

static void read_workdir(struct parser *p, const char *text)
{
    json_auto_t *words = split_words(p, text, "");
    json_object_set_new(p->stage, "WorkingDir", make_absolute(p, get_word(words, 0)));
}

static void read_volume(struct parser *p, const char *text)
{
    json_auto_t *words = split_words(p, text, BLANKS);
    for (size_t i = 0; i < json_array_size(words); i++)
        json_object_set_new(get_member(p, "Volumes"), get_word(words, i), json_object());
}

/* What comes from another stage, a URL or the Dockerfile itself is left out. */
static void read_copy(struct parser *p, const char *text)
{
    for (; strncmp(text, "--", 2) == 0; text = skip_word(text))
        if (strncmp(text, "--from=", 7) == 0)
            return;
    json_auto_t *words = split_words(p, text, BLANKS);
    const size_t count = json_array_size(words);
    if (count < 2 && !p->mistake)
        p->mistake = "expected a source and a destination";
    for (size_t i = 0; i + 1 < count; i++)
        if (!strstr(get_word(words, i), "://") && strncmp(get_word(words, i), "<<", 2) != 0)
            json_array_append_new(get_member(p, "Copies"), json_pack("[Oo]", json_array_get(words, i),
                                                                     make_absolute(p, get_word(words, count - 1))));
}

static void set_command(struct parser *p, const char *member, const char *text)
{
    json_t *command = read_json_form(text);
    if (!command) {
        command = json_copy(get_member(p, "Shell"));
        json_array_append_new(command, json_string_nocheck(text));
    }
    p->words += (uint32_t)json_array_size(command);
    if (p->words > WORDS_MAX)
        p->mistake = "expected at most 4096 words";
    json_object_set_new(p->stage, member, command);
}

static void read_cmd(struct parser *p, const char *text)
{
    set_command(p, "Cmd", text);
    p->has_own_command = true;
}

static void read_entrypoint(struct parser *p, const char *text)
{
    set_command(p, "Entrypoint", text);
    if (!p->has_own_command)
        json_object_del(p->stage, "Cmd");
}

static void read_shell(struct parser *p, const char *text)
{
    set_command(p, "Shell", text);
}

static const struct instruction {
    const char *name;
    void (*read)(struct parser *p, const char *text); /* NULL: it is passed over */
    bool has_documents;
} instructions[] = {
    {"FROM", read_from, false},
    {"ARG", read_arg, false},
    {"ENV", read_env, false},
    {"WORKDIR", read_workdir, false},
    {"VOLUME", read_volume, false},
    {"COPY", read_copy, true},
    {"ADD", read_copy, true},
    {"CMD", read_cmd, false},
    {"ENTRYPOINT", read_entrypoint, false},
    {"SHELL", read_shell, false},
    {"RUN", NULL, true},
    {"USER", NULL, false},
    {"EXPOSE", NULL, false},
    {"LABEL", NULL, false},
    {"MAINTAINER", NULL, false},
    {"HEALTHCHECK", NULL, false},
    {"STOPSIGNAL", NULL, false},
    {"ONBUILD", NULL, true},
};

static const struct instruction *find_instruction(const char *text)
{
    const size_t len = strcspn(text, BLANKS);
    for (size_t i = 0; i < sizeof instructions / sizeof *instructions; i++)
        if (strlen(instructions[i].name) == len && strncasecmp(text, instructions[i].name, len) == 0)
            return &instructions[i];
    return NULL;
}

/* ---- lines ---- */

/* The next line that is neither empty nor a comment, without blanks at its end; NULL: there is none. */
static char *take_line(struct parser *p)
{
    for (char *line; (line = strsep(&p->rest, "\n"));) {
        p->line++;
        for (size_t len = strlen(line); len > 0 && strchr(BLANKS, line[len - 1]);)
            line[--len] = '\0';
        if (*line && line[strspn(line, BLANKS)] != '#')
            return line;
    }
    return NULL;
}

/* Joins continued lines in place. */
static const char *take_instruction(struct parser *p)
{
    char *text = take_line(p);
    if (!text)
        return NULL;
    for (size_t len = strlen(text); len > 0 && text[len - 1] == '\\';) {
        text[--len] = '\0';
        const char *next = take_line(p);
        if (!next)
            break;
        memmove(text + len, next, strlen(next) + 1);
        len += strlen(text + len);
    }
    return text + strspn(text, BLANKS);
}

/* Passes over the here-documents that the instruction opens by <<NAME. */
static void skip_documents(struct parser *p, const char *text)
{
    for (; *text; text = skip_word(text)) {
        if (strncmp(text, "<<", 2) != 0)
            continue;
        const char *name = text + 2 + strspn(text + 2, "-\"'");
        const size_t len = strspn(name, NAME);
        for (const char *line; isalpha((unsigned char)*name) && (line = take_line(p));) {
            line += strspn(line, BLANKS);
            if (strncmp(line, name, len) == 0 && !line[len])
                break;
        }
    }
}

static void read_instructions(struct parser *p)
{
    for (const char *text; !p->mistake && (text = take_instruction(p));) {
        const struct instruction *known = find_instruction(text);
        if (!known)
            p->mistake = "expected an instruction of a Dockerfile";
        else if (!p->stage && known->read != read_from && known->read != read_arg)
            p->mistake = "expected FROM first";
        else if (known->read)
            known->read(p, skip_word(text));
        if (known && known->has_documents && !p->mistake)
            skip_documents(p, text);
    }
}

int tc_dockerfile_read(struct tc_slice text, const char *target, const json_t *args, json_t **settings,
                       struct tc_error *err)
{
    *settings = NULL;
    if (tc_clean("1", &text, err) < 0)
        return TC_EUSAGE;
    char *copy = strndup(text.len ? (const char *)text.data : "", text.len);
    if (!copy)
        return tc_error_set(err, TC_EMEMORY, "1: no memory for it");
    struct parser p = {.rest = copy, .given = args, .globals = json_object(), .stages = json_object()};
    read_instructions(&p);
    *settings = json_incref(target ? json_object_get(p.stages, target) : p.stage);
    json_decref(p.globals);
    json_decref(p.stages);
    json_decref(p.stage);
    free(copy);
    if (p.mistake)
        return tc_error_set(err, TC_EUSAGE, "%u: %s", p.line, p.mistake);
    return *settings ? 0
                     : tc_error_set(err, TC_EUSAGE, "%u: expected FROM%s%s, found none", p.line, target ? " … AS " : "",
                                    target ? target : "");
}
