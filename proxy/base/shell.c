#include "shell.h"

#include <stdio.h>
#include <string.h>

#define TRUNCATED " …"
#define PLAIN     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+./-"

/* True if no shell treats any character of the word specially. */
static bool needs_no_quotes(const char *word)
{
    return *word && word[strspn(word, PLAIN "@%=:,")] == 0;
}

static size_t count_quoted_bytes(const char *word)
{
    size_t size = 2;
    for (const char *c = word; *c; c++)
        size += *c == '\'' ? 4 : 1;
    return size;
}

static void write_quoted(char *to, const char *word)
{
    *to++ = '\'';
    for (const char *c = word; *c; c++) {
        if (*c == '\'') {
            memcpy(to, "'\\''", 4);
            to += 4;
        } else {
            *to++ = *c;
        }
    }
    *to++ = '\'';
    *to = 0;
}

static bool is_truncated(const char *line, size_t len)
{
    return len >= strlen(TRUNCATED) && strcmp(line + len - strlen(TRUNCATED), TRUNCATED) == 0;
}

void tc_shell_add(char *line, size_t size, const char *word)
{
    const size_t used = strlen(line), space = used > 0, mark = strlen(TRUNCATED);
    const size_t need = needs_no_quotes(word) ? strlen(word) : count_quoted_bytes(word);
    if (is_truncated(line, used))
        return;
    if (used + space + need + mark >= size) {
        snprintf(line + used, size - used, "%s", TRUNCATED);
        return;
    }
    if (space)
        line[used] = ' ';
    if (needs_no_quotes(word))
        memcpy(line + used + space, word, need + 1);
    else
        write_quoted(line + used + space, word);
}

void tc_shell_option(char *line, size_t size, const char *name, const char *value)
{
    char word[64];
    snprintf(word, sizeof word, "--%s", name);
    tc_shell_add(line, size, word);
    if (value)
        tc_shell_add(line, size, value);
}

void tc_shell_line(char *line, size_t size, const char *command, const char *operand)
{
    line[0] = 0;
    tc_shell_add(line, size, "turncoat");
    tc_shell_add(line, size, command);
    tc_shell_add(line, size, operand);
}

const char *tc_shell_program(const char *const *words, char out[static TC_SHELL_PROGRAM_MAX])
{
    const bool is_line = strcmp(words[0], "/bin/sh") == 0 && words[1] && strcmp(words[1], "-c") == 0 && words[2];
    const char *name = is_line ? words[2] + (strncmp(words[2], "exec ", 5) == 0 ? 5 : 0) : words[0];
    const size_t len = strspn(name, PLAIN);
    const bool is_plain = len > 0 && strchr(" \t\n;&|", name[len]);
    snprintf(out, TC_SHELL_PROGRAM_MAX, "%.*s", is_plain ? (int)len : 2, is_plain ? name : "sh");
    return out;
}

const char *tc_shell_origin(const char *url, char *out, size_t size)
{
    const size_t name_len = strspn(url, PLAIN), scheme = strncmp(url + name_len, "://", 3) == 0 ? name_len + 3 : 0;
    const char *login_end = strrchr(url, '@'), *host = login_end ? login_end + 1 : url + scheme;
    snprintf(out, size, "%.*s%.*s", (int)scheme, url, (int)strcspn(host, "/?#"), host);
    return out;
}

bool tc_shell_push(struct tc_shell_words *words, const char *word)
{
    const size_t size = strlen(word) + 1;
    if (words->count == TC_SHELL_WORDS_MAX || size > sizeof words->_text - words->_used)
        return false;
    memcpy(words->_text + words->_used, word, size);
    words->_starts[words->count++] = (uint16_t)words->_used;
    words->_used += size;
    return true;
}

const char *tc_shell_word(const struct tc_shell_words *words, size_t index)
{
    return index < words->count ? words->_text + words->_starts[index] : "";
}

bool tc_shell_split(const char *line, struct tc_shell_words *words)
{
    char word[TC_SHELL_LINE_MAX];
    *words = (struct tc_shell_words){0};
    if (strlen(line) >= sizeof word || is_truncated(line, strlen(line)))
        return false;
    for (const char *c = line; *c; c += *c == ' ') {
        size_t len = 0;
        bool is_quoted = false;
        for (; *c && (is_quoted || *c != ' '); c++) {
            if (*c == '\'')
                is_quoted = !is_quoted;
            else if (*c == '\\' && !is_quoted && c[1])
                word[len++] = *++c;
            else
                word[len++] = *c;
        }
        word[len] = '\0';
        if (is_quoted || !tc_shell_push(words, word))
            return false;
    }
    return true;
}
