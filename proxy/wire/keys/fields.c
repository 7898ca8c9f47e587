#include "bundle.h"
#include "fields_walk.h"

#include "proxy/base/clean.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BYTES_MAX    ((size_t)1 << 20)
#define EXAMINED_MAX 4096
#define KEY_MIN      32 /* bytes of the shortest key */

/* ---- paths and values ---- */

static void append(struct tc_key_walk *w, const void *text, size_t len)
{
    if (w->path_len + len < sizeof w->path)
        memcpy(w->path + w->path_len, text, len);
    w->path_len += len;
}

void tc_key_walk_name(struct tc_key_walk *w, struct tc_slice name)
{
    if (w->path_len > 0)
        append(w, ".", 1);
    append(w, name.data, name.len);
}

void tc_key_walk_place(struct tc_key_walk *w, size_t place)
{
    char text[24];
    append(w, text, (size_t)snprintf(text, sizeof text, "[%zu]", place));
}

void tc_key_walk_visit(struct tc_key_walk *w, struct tc_slice value)
{
    if (w->path_len >= sizeof w->path || !w->visit)
        return;
    w->path[w->path_len] = '\0';
    w->visit(w->self, w->path, value);
}

bool tc_key_walk_byte(struct tc_key_walk *w, size_t place, struct tc_slice text)
{
    char digits[8] = "", *end;
    if (text.len == 0 || text.len >= sizeof digits)
        return false;
    memcpy(digits, text.data, text.len);
    const long number = strtol(digits, &end, digits[1] == 'x' ? 16 : 10);
    w->listed[place] = (uint8_t)number;
    return end == digits + text.len && number >= INT8_MIN && number <= UINT8_MAX;
}

/* ---- files ---- */

/* Decides by the first line that is no comment. */
static bool is_yaml(struct tc_slice text)
{
    bool is_start = true, is_comment = false;
    for (size_t i = 0; i < text.len; i++) {
        const uint8_t c = text.data[i];
        is_comment = c != '\n' && (is_comment || (is_start && strchr("#;!", c)));
        if (is_comment || (is_start && c <= ' '))
            continue;
        if (is_start && strchr("-%{", c))
            return true;
        if (strchr("=[:\n", c))
            return c == ':' && i + 1 < text.len && text.data[i + 1] <= ' ';
        is_start = false;
    }
    return false;
}

static int walk_text(struct tc_key_walk *w, struct tc_slice text, struct tc_error *err)
{
    struct tc_key_walk trial = {.scratch = w->scratch, .listed = w->listed};
    const size_t json_line = tc_key_walk_json(&trial, text);
    size_t yaml_line = 0;
    if (json_line == 0)
        (void)tc_key_walk_json(w, text);
    else if (is_yaml(text))
        yaml_line = tc_key_walk_yaml(w, text);
    else
        tc_key_walk_lines(w, text);
    if (yaml_line > 0 && text.data[0] == '{')
        return tc_error_set(err, TC_EUSAGE, "expected JSON, found a mistake in line %zu", json_line);
    if (yaml_line > 0)
        return tc_error_set(err, TC_EUSAGE,
                            "expected YAML, found a mistake, or too many levels or aliases, in line %zu", yaml_line);
    return 0;
}

static int walk_file(struct tc_key_walk *w, struct tc_slice text, struct tc_error *err)
{
    if (text.len > BYTES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %zu bytes, found %zu", BYTES_MAX, text.len);
    int rc = tc_clean("its text", &text, err);
    if (rc < 0 || text.len == 0)
        return rc;
    w->scratch = OPENSSL_zalloc(2 * text.len);
    if (!w->scratch)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    w->listed = w->scratch + text.len;
    rc = walk_text(w, text, err);
    OPENSSL_clear_free(w->scratch, 2 * text.len);
    return rc;
}

/* ---- one field ---- */

struct search {
    const char *field;
    uint8_t *value;
    size_t len, size;
    const char *obstacle; /* NULL: it was found */
};

static bool is_same_path(const char *a, const char *b)
{
    for (;;) {
        a += strspn(a, ".[]");
        b += strspn(b, ".[]");
        const size_t len = strcspn(a, ".[]");
        if (len != strcspn(b, ".[]") || memcmp(a, b, len) != 0)
            return false;
        if (len == 0)
            return true;
        a += len;
        b += len;
    }
}

static void keep_value(void *self, const char *path, struct tc_slice value)
{
    struct search *s = self;
    if (!is_same_path(path, s->field))
        return;
    s->obstacle = "something else";
    if (!value.data || value.len > s->size)
        return;
    memcpy(s->value, value.data, value.len);
    s->len = value.len;
    s->obstacle = NULL;
}

int tc_key_field_read(struct tc_slice text, const char *field, uint8_t *value, size_t *len, struct tc_error *err)
{
    struct search s = {.field = field, .size = text.len, .obstacle = "no such field (places in lists count from 0)"};
    s.value = value;
    const int rc = walk_file(&(struct tc_key_walk){.visit = keep_value, .self = &s}, text, err);
    *len = s.len;
    if (rc == 0 && s.obstacle)
        return tc_error_set(err, TC_EUSAGE, "expected a text in its field \"%s\", found %s", field, s.obstacle);
    return rc;
}

/* ---- all fields ---- */

struct listing {
    void (*each)(void *self, const char *field);
    void *self;
    unsigned examined;
};

static bool names_secret(const char *path)
{
    size_t len = strlen(path);
    while (len > 0 && strchr("0123456789_-.[]sS", path[len - 1])) /* KEY_1, keys[0] */
        len--;
    return strcasestr(path, "secret") || strcasestr(path, "hmac") || strcasestr(path, "psk") ||
           (len >= 3 && strcasestr(path + len - 3, "key"));
}

static void list_field(void *self, const char *path, struct tc_slice value)
{
    struct listing *l = self;
    TC_AUTO(tc_bundle) bundle = {0};
    const bool is_named = value.len > 4 && names_secret(path); /* shorter ones are switches and bytes of lists */
    if (!*path || (!is_named && value.len < KEY_MIN) || l->examined++ >= EXAMINED_MAX)
        return;
    if (is_named || memmem(value.data, value.len, "-----BEGIN ", 11) ||
        tc_bundle_read(value, NULL, false, &bundle, NULL) == 0)
        l->each(l->self, path);
}

void tc_key_fields_each(const uint8_t *text, size_t size, void (*each)(void *self, const char *field), void *self)
{
    struct listing listing = {each, self, 0};
    (void)walk_file(&(struct tc_key_walk){.visit = list_field, .self = &listing}, (struct tc_slice){text, size}, NULL);
}
