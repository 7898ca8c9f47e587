#include "shell.h"

#include "words.h"

#include <stdio.h>
#include <string.h>

#define TRUNCATED " …"
#define PLAIN     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+./-"

/* True if no shell treats any character of the word specially. */
static bool needs_no_quotes(const char *word)
{
    return *word && word[strspn(word, PLAIN "@%=:,")] == 0;
}

static bool is_truncated(const char *line, size_t len)
{
    return len >= strlen(TRUNCATED) && strcmp(line + len - strlen(TRUNCATED), TRUNCATED) == 0;
}

void tc_shell_add(char *line, size_t size, const char *word)
{
    const size_t used = strlen(line);
    const char *quote = needs_no_quotes(word) ? "" : "'";
    struct tc_text t = {line, size, used};
    if (is_truncated(line, used))
        return;
    tc_text_add(&t, "%s%s", used > 0 ? " " : "", quote);
    for (size_t len; *word; word += len + (word[len] != '\0')) {
        len = strcspn(word, "'");
        tc_text_add(&t, "%.*s%s", (int)len, word, word[len] ? "'\\''" : "");
    }
    tc_text_add(&t, "%s", quote);
    if (t.len + strlen(TRUNCATED) >= size)
        snprintf(line + used, size - used, "%s", TRUNCATED);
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
