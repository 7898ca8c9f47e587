/* The scanner: checks a text and remembers where its values stand. */
#include "json_parts.h"

#include <string.h>

#define NESTED_MAX 64

struct scanner {
    const uint8_t *at, *end;
    struct tc_arena *arena;
    unsigned levels; /* of values that are kept */
    int rc;
};

static bool fail(struct scanner *s, int rc)
{
    if (s->rc == 0)
        s->rc = rc;
    return false;
}

const uint8_t *tc_json_skip(const uint8_t *at, const uint8_t *end)
{
    while (at < end && (*at == ' ' || *at == '\t' || *at == '\n' || *at == '\r'))
        at++;
    return at;
}

static bool take(struct scanner *s, uint8_t wanted)
{
    s->at = tc_json_skip(s->at, s->end);
    if (s->at == s->end || *s->at != wanted)
        return false;
    s->at++;
    return true;
}

static bool take_word(struct scanner *s, const char *word)
{
    const size_t len = strlen(word);
    if ((size_t)(s->end - s->at) < len || memcmp(s->at, word, len) != 0)
        return fail(s, TC_EMALFORMED);
    s->at += len;
    return true;
}

/* ---- strings ---- */

static int hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Four hexadecimal digits; -1 if they are not there. */
static int32_t read_unit(const uint8_t *at, const uint8_t *end)
{
    int32_t unit = 0;
    if (end - at < 4)
        return -1;
    for (int i = 0; i < 4; i++) {
        const int digit = hex_digit(at[i]);
        if (digit < 0)
            return -1;
        unit = unit << 4 | digit;
    }
    return unit;
}

static bool scan_string(struct scanner *s, bool *has_nul)
{
    *has_nul = false;
    for (s->at++; s->at < s->end && *s->at >= 0x20; s->at++) {
        if (*s->at == '"') {
            s->at++;
            return true;
        }
        if (*s->at != '\\')
            continue;
        if (++s->at == s->end)
            break;
        if (*s->at == 'u') {
            const int32_t unit = read_unit(s->at + 1, s->end);
            if (unit < 0)
                break;
            *has_nul |= unit == 0;
            s->at += 4;
        } else if (!*s->at || !strchr("\"\\/bfnrt", *s->at)) {
            break;
        }
    }
    return fail(s, TC_EMALFORMED);
}

static char *put_utf8(char *out, uint32_t c)
{
    if (c < 0x80) {
        *out++ = (char)c;
        return out;
    }
    const int more = c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    *out++ = (char)((0xff00 >> (more + 1)) | (c >> (6 * more)));
    for (int i = more - 1; i >= 0; i--)
        *out++ = (char)(0x80 | ((c >> (6 * i)) & 0x3f));
    return out;
}

/* `at` is behind "\u". Half a surrogate pair becomes three bytes, like any other unit. */
static const uint8_t *unescape_unit(const uint8_t *at, const uint8_t *end, char **out)
{
    uint32_t c = (uint32_t)read_unit(at, end);
    at += 4;
    if (c >= 0xd800 && c < 0xdc00 && end - at >= 6 && at[0] == '\\' && at[1] == 'u') {
        const uint32_t low = (uint32_t)read_unit(at + 2, end);
        if (low >= 0xdc00 && low < 0xe000) {
            c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
            at += 6;
        }
    }
    *out = put_utf8(*out, c);
    return at;
}

char *tc_json_unescape(struct tc_slice quoted, struct tc_arena *arena, size_t *len)
{
    static const char letters[] = "bfnrt", meant[] = "\b\f\n\r\t";
    char *text = tc_arena_alloc(arena, quoted.len), *out = text; /* no escape is shorter than what it stands for */
    const uint8_t *at = quoted.data + 1, *end = quoted.data + quoted.len - 1;
    if (!text)
        return NULL;
    while (at < end) {
        const uint8_t *escape = memchr(at, '\\', (size_t)(end - at));
        const size_t plain = (size_t)((escape ? escape : end) - at);
        memcpy(out, at, plain);
        out += plain;
        at += plain;
        if (!escape)
            break;
        const uint8_t c = at[1];
        at += 2;
        if (c == 'u') {
            at = unescape_unit(at, end, &out);
        } else {
            const char *letter = strchr(letters, c);
            *out++ = letter ? meant[letter - letters] : (char)c;
        }
    }
    *out = '\0';
    *len = (size_t)(out - text);
    return text;
}

/* ---- numbers ---- */

static bool scan_digits(struct scanner *s)
{
    const uint8_t *first = s->at;
    while (s->at < s->end && *s->at >= '0' && *s->at <= '9')
        s->at++;
    return s->at > first || fail(s, TC_EMALFORMED);
}

static bool has_any(const struct scanner *s, const char *wanted)
{
    return s->at < s->end && *s->at && strchr(wanted, *s->at);
}

static enum tc_json_kind read_integer(const uint8_t *at, const uint8_t *end, uint64_t *number)
{
    const bool negative = *at == '-';
    uint64_t value = 0;
    for (at += negative; at < end; at++)
        if (__builtin_mul_overflow(value, 10, &value) || __builtin_add_overflow(value, (uint64_t)(*at - '0'), &value))
            return TC_JSON_OTHER;
    if (negative && value > (uint64_t)INT64_MAX + 1)
        return TC_JSON_OTHER;
    *number = negative ? -value : value;
    return negative ? TC_JSON_NEGATIVE : value > INT64_MAX ? TC_JSON_LARGE : TC_JSON_NATURAL;
}

static bool scan_number(struct scanner *s, struct tc_json_value *value)
{
    const uint8_t *first = s->at;
    if (*s->at == '-')
        s->at++;
    const uint8_t *digits = s->at;
    if (!scan_digits(s) || (*digits == '0' && s->at > digits + 1))
        return fail(s, TC_EMALFORMED);
    const uint8_t *end = s->at;
    if (has_any(s, ".")) {
        s->at++;
        if (!scan_digits(s))
            return false;
    }
    if (has_any(s, "eE")) {
        s->at++;
        if (has_any(s, "+-"))
            s->at++;
        if (!scan_digits(s))
            return false;
    }
    value->kind = s->at == end ? read_integer(first, end, &value->number) : TC_JSON_OTHER;
    return true;
}

/* ---- values ---- */

static bool scan_value(struct scanner *s, unsigned depth, struct tc_json_value *value);

static bool scan_name(struct scanner *s, bool kept, struct tc_json_value *member)
{
    bool has_nul;
    size_t len;
    s->at = tc_json_skip(s->at, s->end);
    member->name_text = s->at;
    if (s->at == s->end || *s->at != '"')
        return fail(s, TC_EMALFORMED);
    if (!scan_string(s, &has_nul))
        return false;
    const struct tc_slice quoted = {member->name_text, (size_t)(s->at - member->name_text)};
    if (quoted.len > TC_FRAME_MAX)
        return fail(s, TC_ELIMIT);
    member->name_size = (uint32_t)quoted.len;
    if (kept && !has_nul && !(member->name = tc_json_unescape(quoted, s->arena, &len)))
        return fail(s, TC_ELIMIT);
    return take(s, ':') || fail(s, TC_EMALFORMED);
}

/* What stands between the brackets of an object or an array. */
static bool scan_parts(struct scanner *s, unsigned depth, uint8_t close, struct tc_json_value *parent)
{
    struct tc_json_value unkept, **link = &parent->first;
    const bool kept = depth < s->levels;
    s->at++;
    if (take(s, close))
        return true;
    if (depth == NESTED_MAX)
        return fail(s, TC_EMALFORMED);
    do {
        struct tc_json_value *part = kept ? tc_arena_alloc(s->arena, sizeof *part) : &unkept;
        if (!part)
            return fail(s, TC_ELIMIT);
        *part = (struct tc_json_value){.kind = TC_JSON_NULL};
        if (close == '}' && !scan_name(s, kept, part))
            return false;
        if (!scan_value(s, depth + 1, part))
            return false;
        if (kept) {
            *link = part;
            link = &part->next;
            parent->count++;
        }
    } while (take(s, ','));
    return take(s, close) || fail(s, TC_EMALFORMED);
}

static bool scan_bare(struct scanner *s, struct tc_json_value *value)
{
    bool has_nul;
    switch (*s->at) {
    case '"':
        if (!scan_string(s, &has_nul))
            return false;
        value->kind = has_nul ? TC_JSON_OTHER : TC_JSON_STRING;
        return true;
    case 't':
        value->number = 1;
        value->kind = TC_JSON_BOOL;
        return take_word(s, "true");
    case 'f':
        value->kind = TC_JSON_BOOL;
        return take_word(s, "false");
    case 'n':
        value->kind = TC_JSON_NULL;
        return take_word(s, "null");
    default:
        return scan_number(s, value);
    }
}

static bool scan_value(struct scanner *s, unsigned depth, struct tc_json_value *value)
{
    s->at = tc_json_skip(s->at, s->end);
    if (s->at == s->end)
        return fail(s, TC_EMALFORMED);
    const uint8_t *first = s->at;
    const bool is_object = *first == '{', is_array = *first == '[';
    if (is_object || is_array)
        value->kind = is_object ? TC_JSON_OBJECT : TC_JSON_ARRAY;
    if (is_object || is_array ? !scan_parts(s, depth, is_object ? '}' : ']', value) : !scan_bare(s, value))
        return false;
    value->text = (struct tc_slice){first, (size_t)(s->at - first)};
    return true;
}

int tc_json_scan(struct tc_slice text, unsigned levels, struct tc_arena *arena, struct tc_json_value *out)
{
    struct scanner s = {
        .at = text.data, .end = text.len ? text.data + text.len : text.data, .arena = arena, .levels = levels};
    *out = (struct tc_json_value){.kind = TC_JSON_NULL};
    (void)scan_value(&s, 0, out);
    return s.rc;
}
