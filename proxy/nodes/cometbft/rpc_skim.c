/* Extracts single values from a long JSON object. Each byte is read once per enclosing object. Skipped values are only
 * checked for balanced brackets. */
#include "rpc_parts.h"

#include <string.h>

struct skim {
    const uint8_t *at, *end;
};

static uint8_t peek_byte(struct skim *s)
{
    while (s->at < s->end && (*s->at == ' ' || *s->at == '\n' || *s->at == '\r' || *s->at == '\t'))
        s->at++;
    return s->at < s->end ? *s->at : 0;
}

static bool skip_byte(struct skim *s, uint8_t byte)
{
    if (peek_byte(s) != byte)
        return false;
    s->at++;
    return true;
}

/* Skips a string, starting at its opening quotation mark. */
static bool skip_string(struct skim *s)
{
    for (s->at++; s->at < s->end; s->at++) {
        if (*s->at == '"') {
            s->at++;
            return true;
        }
        if (*s->at == '\\' && s->end - s->at > 1)
            s->at++;
    }
    s->at = s->end;
    return false;
}

/* Skips a value, up to the comma or closing bracket after it. */
static bool skip_value(struct skim *s)
{
    size_t depth = 0;
    while (s->at < s->end) {
        const uint8_t byte = *s->at;
        const bool closes = byte == '}' || byte == ']';
        if (depth == 0 && (closes || byte == ','))
            return true;
        depth += byte == '{' || byte == '[';
        depth -= closes;
        if (byte != '"')
            s->at++;
        else if (!skip_string(s))
            return false;
    }
    return false;
}

/* Finds the value of `key` in an object, which must end where the bytes do. */
static bool find_value(struct tc_slice object, const char *key, struct tc_slice *value)
{
    struct skim s = {object.data, object.data + object.len};
    const size_t key_len = strlen(key);
    bool found = false, more = skip_byte(&s, '{') && peek_byte(&s) == '"';
    while (more) {
        const uint8_t *name = s.at + 1;
        if (!skip_string(&s))
            return false;
        const bool is_it = (size_t)(s.at - 1 - name) == key_len && memcmp(name, key, key_len) == 0;
        if (!skip_byte(&s, ':'))
            return false;
        peek_byte(&s);
        const uint8_t *begin = s.at;
        if (!skip_value(&s))
            return false;
        if (is_it)
            *value = (struct tc_slice){begin, (size_t)(s.at - begin)};
        found |= is_it;
        more = skip_byte(&s, ',');
        if (more && peek_byte(&s) != '"')
            return false;
    }
    return skip_byte(&s, '}') && peek_byte(&s) == 0 && s.at == s.end && found;
}

/* Stores `value` at `path` in `tree` and creates the objects around it. Takes ownership of `value`. */
static int set_value(json_t *tree, const char *const *path, json_t *value)
{
    for (; path[1]; path++) {
        json_t *inner = json_object_get(tree, path[0]);
        if (!inner && json_object_set_new(tree, path[0], inner = json_object()) < 0) {
            json_decref(value);
            return -1;
        }
        tree = inner;
    }
    return json_object_set_new(tree, path[0], value);
}

json_t *tc_rpc_parts(struct tc_slice body, const char *const *const paths[])
{
    json_t *tree = json_object();
    for (size_t i = 0; tree && paths[i]; i++) {
        struct tc_slice part = body;
        bool found = true;
        for (size_t k = 0; found && paths[i][k]; k++)
            found = find_value(part, paths[i][k], &part);
        json_t *value = found && part.len <= TC_RPC_PARSED_MAX
                            ? json_loadb((const char *)part.data, part.len, JSON_DECODE_ANY, NULL)
                            : NULL;
        if (value && set_value(tree, paths[i], value) == 0)
            continue;
        json_decref(tree);
        tree = NULL;
    }
    return tree;
}
