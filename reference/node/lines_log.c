/* Parses a log line: finds the end of its prefix, then reads message and fields. Only text at the logger's position
 * counts as a message, because a field may quote data from a client. */
#include "lines_log.h"

#include "proxy/base/characters.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX    8192 /* bytes read of a text line */
#define HEAD_MAX    512  /* bytes in which the logger's head must begin */
#define WRAPS_MAX   2    /* nested objects */
#define PREFIX_MAX  4    /* prefixes of one line */
#define SERVICE_MAX 128  /* bytes of a container's name */

static void copy_text(char *out, size_t size, const char *text, size_t len)
{
    const size_t kept = len < size ? len : size - 1;
    memcpy(out, text, kept);
    out[kept] = '\0';
}

static void set_field(const struct tc_log_field *fields, size_t count, const char *key, size_t key_len,
                      const char *value)
{
    for (size_t i = 0; i < count; i++)
        if (strlen(fields[i].key) == key_len && memcmp(fields[i].key, key, key_len) == 0 && !fields[i].text[0])
            copy_text(fields[i].text, fields[i].size, value, strlen(value));
}

/* ---- text ---- */

/* The length of "[2026-12-18|10:00:00.000] ", or 0. */
static size_t get_bracket_len(const char *text)
{
    const size_t len = text[0] == '[' ? strspn(text + 1, "0123456789-|:.") : 0;
    if (len < 14 || len > 32 || !memchr(text + 1, '|', len) || text[1 + len] != ']' || text[2 + len] != ' ')
        return 0;
    return len + 3;
}

static bool is_level_word(const char *text)
{
    static const char words[][4] = {"TRC", "DBG", "INF", "WRN", "ERR", "FTL", "PNC"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strncmp(text, words[i], 3) == 0 && text[3] == ' ')
            return true;
    return false;
}

/* Finds the start of the message or of a JSON object, and sets the level. NULL: no logger wrote this line. */
static const char *find_head(const char *text, char *level)
{
    for (size_t i = 0; i < HEAD_MAX && text[i]; i++) {
        const bool begins_word = i == 0 || text[i - 1] == ' ';
        if (text[i] == '{' && text[i + 1 + strspn(text + i + 1, " ")] == '"')
            return text + i;
        const size_t len = begins_word && isupper((unsigned char)text[i]) ? get_bracket_len(text + i + 1) : 0;
        if (len == 0 && !(begins_word && is_level_word(text + i)))
            continue;
        *level = text[i];
        return text + i + (len ? 1 + len : 4);
    }
    return NULL;
}

/* The length of a key at the start of `text` that is followed by "=", or 0. */
static size_t get_key_len(const char *text)
{
    size_t len = 0;
    while (isalnum((unsigned char)text[len]) || text[len] == '_' || text[len] == '-' || text[len] == '.')
        len++;
    return text[len] == '=' ? len : 0;
}

/* Reads a quoted or plain value into `out` and returns the text after it. */
static const char *read_value(const char *text, char out[static TEXT_MAX])
{
    size_t used = 0;
    const bool quoted = *text == '"';
    text += quoted;
    for (; *text && *text != (quoted ? '"' : ' '); text++) {
        if (quoted && *text == '\\' && text[1]) {
            text++;
            out[used++] = *text == 'n' || *text == 't' ? ' ' : *text;
        } else {
            out[used++] = *text;
        }
    }
    out[used] = '\0';
    return text + (quoted && *text == '"');
}

static void read_text(const char *text, struct tc_log_line *out, const struct tc_log_field *fields, size_t count)
{
    char value[TEXT_MAX];
    text += strspn(text, " ");
    const char *end = text;
    while (*end && !((end == text || end[-1] == ' ') && get_key_len(end)))
        end++;
    size_t len = (size_t)(end - text);
    while (len > 0 && text[len - 1] == ' ')
        len--;
    copy_text(out->message, sizeof out->message, text, len);
    while (*end) {
        const size_t key = get_key_len(end);
        if (key) {
            const char *next = read_value(end + key + 1, value);
            set_field(fields, count, end, key, value);
            end = next;
        } else {
            end += strcspn(end, " ");
        }
        end += strspn(end, " ");
    }
}

/* ---- prefixes and lines without a logger ---- */

/* Skips one prefix: "node0-1  | …", "[pod/node-0/node] …", "Dec 18 10:00:00 host node[17]: …",
 * "2026-12-18T10:00:00.123Z …", and the "stderr F …" that may follow it. */
static const char *skip_prefix(const char *text)
{
    const size_t word = strcspn(text, " ");
    const char *next = text + word + strspn(text + word, " ");
    if (word > 0 && word < SERVICE_MAX && next[0] == '|' && next[1] == ' ')
        return next + 2;
    if (strncmp(text, "[pod/", 5) == 0 && text[word - 1] == ']')
        return next;
    if (word > 19 && isdigit((unsigned char)text[0]) && text[10] == 'T' && text[word - 1] == 'Z')
        return next;
    if (strncmp(text, "stdout F ", 9) == 0 || strncmp(text, "stderr F ", 9) == 0)
        return text + 9;
    const char *service = strstr(text, "]: ");
    if (isupper((unsigned char)*text) && service && service - text < SERVICE_MAX && isdigit((unsigned char)service[-1]))
        return service + 3;
    return text;
}

static const char *skip_prefixes(const char *text)
{
    for (int i = 0; i < PREFIX_MAX; i++)
        text = skip_prefix(text);
    return text;
}

/* The message with which Go ends a process. */
static bool is_fatal_error(const char *text)
{
    return strncmp(text, "panic: ", 7) == 0 || strncmp(text, "fatal error: ", 13) == 0;
}

static void read_bare(const char *text, struct tc_log_line *out)
{
    out->is_bare = true;
    if (is_fatal_error(text))
        copy_text(out->message, sizeof out->message, text, strlen(text));
}

/* ---- JSON ---- */

static const char *get_first_string(const json_t *object, const char *const *keys)
{
    const char *text = NULL;
    for (; *keys && !text; keys++)
        text = json_string_value(json_object_get(object, *keys));
    return text;
}

static void read_object(json_t *object, const char *message, struct tc_log_line *out, const struct tc_log_field *fields,
                        size_t count)
{
    static const char *const levels[] = {"level", NULL};
    const char *level = get_first_string(object, levels), *key;
    char number[32];
    json_t *value;
    out->level = level ? (char)toupper((unsigned char)*level) : 0;
    copy_text(out->message, sizeof out->message, message, strlen(message));
    json_object_foreach(object, key, value)
    {
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        if (json_is_string(value) || json_is_integer(value))
            set_field(fields, count, key, strlen(key), json_is_string(value) ? json_string_value(value) : number);
        else if (json_is_object(value))
            set_field(fields, count, key, strlen(key), "{}");
    }
}

struct tc_slice tc_log_object(struct tc_slice line)
{
    for (size_t i = 0; i < line.len; i++) {
        size_t next = i + 1;
        while (line.data[i] == '{' && next < line.len && line.data[next] <= ' ')
            next++;
        if (line.data[i] == '{' && next < line.len && line.data[next] == '"')
            return (struct tc_slice){line.data + i, line.len - i};
    }
    return (struct tc_slice){line.data, 0};
}

static int read_line(struct tc_slice line, int depth, struct tc_log_line *out, const struct tc_log_field *fields,
                     size_t count, struct tc_error *err)
{
    static const char *const messages[] = {"_msg", "message", "msg", NULL}, *const wraps[] = {"log", "MESSAGE", NULL};
    char text[TEXT_MAX];
    json_error_t why;
    tc_log_clean(line, text, TEXT_MAX);
    const char *own = skip_prefixes(text), *head = is_fatal_error(own) ? NULL : find_head(text, &out->level);
    if (!head || out->level) {
        if (head)
            read_text(head, out, fields, count);
        else
            read_bare(own, out);
        return 0;
    }
    line = tc_log_object(line);
    json_auto_t *object = json_loadb((const char *)line.data, line.len, JSON_DISABLE_EOF_CHECK, &why);
    if (!object)
        return tc_error_set(err, TC_EMALFORMED, "not a JSON line: %s", why.text);
    const char *message = get_first_string(object, messages), *inner = get_first_string(object, wraps);
    int rc = 0;
    if (!message && inner && depth < WRAPS_MAX)
        rc = read_line((struct tc_slice){(const uint8_t *)inner, strlen(inner)}, depth + 1, out, fields, count, err);
    else
        read_object(object, message ? message : "", out, fields, count);
    return rc;
}

int tc_log_line_read(struct tc_slice line, struct tc_log_line *out, const struct tc_log_field *fields, size_t count,
                     struct tc_error *err)
{
    *out = (struct tc_log_line){0};
    for (size_t i = 0; i < count; i++)
        fields[i].text[0] = '\0';
    return read_line(line, 0, out, fields, count, err);
}
