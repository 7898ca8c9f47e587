/* The syntax of JSON (RFC 8259). */
#include "json.h"
#include "proxy/base/characters.h"
#include "tree.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The ASCII characters that encoders differ in writing as "\u", in the order of their bits from TC_SPELT_ESCAPED on. */
static const char optional[] = "<>&'=+`\"\\\x7f\b\f\n\r\t";
#define SPELT_HTML (7u * TC_SPELT_ESCAPED) /* the first three */

/* The escapes of one letter. */
static const char letters[] = "bfnrt\"\\/", meant[] = "\b\f\n\r\t\"\\/";

static const uint8_t *skip_spaces(const uint8_t *at, const uint8_t *end)
{
    while (at < end && (*at == ' ' || *at == '\t' || *at == '\n' || *at == '\r'))
        at++;
    return at;
}

static bool take(struct tc_scanner *s, uint8_t wanted)
{
    s->at = skip_spaces(s->at, s->end);
    if (s->at == s->end || *s->at != wanted)
        return false;
    s->at++;
    s->spelling |= s->at < s->end && *s->at == ' ' ? TC_SPELT_SPACED : 0;
    return true;
}

static bool take_word(struct tc_scanner *s, const char *word)
{
    const size_t len = strlen(word);
    if ((size_t)(s->end - s->at) < len || memcmp(s->at, word, len) != 0)
        return tc_tree_expected(s, "a value");
    s->at += len;
    return true;
}

/* ---- strings ---- */

/* Four hexadecimal digits; -1 if they are not there. */
static int32_t read_unit(const uint8_t *at, const uint8_t *end)
{
    uint8_t unit[2];
    return end - at >= 4 && tc_hex_read(at, unit, sizeof unit) ? unit[0] << 8 | unit[1] : -1;
}

/* The bit of enum tc_spelling that says that this character is written as "\u"; 0: there is no choice. */
static unsigned get_escape_bit(uint32_t c)
{
    const char *listed = c > 0 && c < 0x80 ? strchr(optional, (int)c) : NULL;
    if (c < 0x80)
        return listed ? (unsigned)TC_SPELT_ESCAPED << (listed - optional) : 0;
    if (c == 0xfffd) /* Go escapes it alone, for invalid UTF-8 */
        return TC_SPELT_REPLACEMENT;
    return c == 0x2028 || c == 0x2029 ? TC_SPELT_LINES : TC_SPELT_ASCII;
}

/* `digits` are the four of a unit. Encoders that leave other characters alone also escape half a surrogate pair. */
static unsigned learn_escape(uint32_t unit, const uint8_t *digits, const uint8_t *end)
{
    const bool is_pair = unit >= 0xd800 && unit < 0xdc00 && end - digits > 6 && digits[4] == '\\' && digits[5] == 'u';
    const bool is_forced = unit >= 0xd800 && unit < 0xe000 && !is_pair;
    unsigned spelling = is_forced ? 0 : get_escape_bit(unit);
    for (int i = 0; i < 4; i++)
        spelling |= digits[i] >= 'A' && digits[i] <= 'F' ? TC_SPELT_UPPER : 0;
    return spelling;
}

static bool scan_string(struct tc_scanner *s, bool *has_nul)
{
    uint8_t bits = 0;
    *has_nul = false;
    for (s->at++; s->at < s->end && *s->at >= 0x20; s->at++) {
        bits |= *s->at;
        if (*s->at == '"') {
            s->at++;
            s->spelling |= bits & 0x80 ? TC_SPELT_UTF8 : 0;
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
            s->spelling |= learn_escape((uint32_t)unit, s->at + 1, s->end);
            s->at += 4;
        } else if (*s->at == '/') {
            s->spelling |= TC_SPELT_SLASH;
        } else if (!*s->at || !strchr(letters, *s->at)) {
            break;
        }
    }
    return tc_tree_expected(s, "the rest of a string");
}

/* `at` is behind "\u". Half a surrogate pair becomes three bytes, like any other unit. */
static const uint8_t *unescape_unit(const uint8_t *at, const uint8_t *end, uint8_t **out)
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
    *out = tc_utf8_put(*out, c);
    return at;
}

/* The characters of a string, with a NUL behind them. Data NULL: the arena is full. */
static struct tc_slice unescape(struct tc_slice quoted, struct tc_arena *arena)
{
    uint8_t *text = tc_arena_alloc(arena, quoted.len), *out = text; /* no escape is shorter than what it stands for */
    const uint8_t *at = quoted.data + 1, *end = quoted.data + quoted.len - 1;
    if (!text)
        return (struct tc_slice){NULL, 0};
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
        if (c == 'u')
            at = unescape_unit(at, end, &out);
        else
            *out++ = (uint8_t)meant[strchr(letters, c) - letters];
    }
    *out = '\0';
    return (struct tc_slice){text, (size_t)(out - text)};
}

/* ---- numbers ---- */

static bool scan_digits(struct tc_scanner *s)
{
    const uint8_t *first = s->at;
    while (s->at < s->end && *s->at >= '0' && *s->at <= '9')
        s->at++;
    return s->at > first || tc_tree_expected(s, "a value");
}

static bool has_any(const struct tc_scanner *s, const char *wanted)
{
    return s->at < s->end && *s->at && strchr(wanted, *s->at);
}

static enum tc_tree_kind read_integer(const uint8_t *at, const uint8_t *end, uint64_t *number)
{
    const bool negative = *at == '-';
    uint64_t value = 0;
    for (at += negative; at < end; at++)
        if (__builtin_mul_overflow(value, 10, &value) || __builtin_add_overflow(value, (uint64_t)(*at - '0'), &value))
            return TC_TREE_TEXT;
    if (negative && value > (uint64_t)INT64_MAX + 1)
        return TC_TREE_TEXT;
    *number = negative ? -value : value;
    return negative ? TC_TREE_NEGATIVE : value > INT64_MAX ? TC_TREE_LARGE : TC_TREE_NATURAL;
}

static bool scan_number(struct tc_scanner *s, struct tc_tree *value)
{
    const uint8_t *first = s->at;
    if (*s->at == '-')
        s->at++;
    const uint8_t *digits = s->at;
    if (!scan_digits(s) || (*digits == '0' && s->at > digits + 1))
        return tc_tree_expected(s, "a number");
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
    value->kind = s->at == end ? read_integer(first, end, &value->number) : TC_TREE_TEXT;
    return true;
}

/* ---- values ---- */

static bool scan_key(struct tc_scanner *s, unsigned depth, bool is_kept, struct tc_tree *member)
{
    bool has_nul;
    const uint8_t *quote = s->at = skip_spaces(s->at, s->end);
    if (s->at == s->end || *s->at != '"')
        return tc_tree_expected(s, "a name in quotes");
    if (!scan_string(s, &has_nul))
        return false;
    member->key = (struct tc_slice){quote, (size_t)(s->at - quote)};
    if (is_kept && !has_nul) {
        member->name = (const char *)unescape(member->key, s->arena).data;
        if (!member->name)
            return tc_tree_fail(s, TC_ELIMIT);
    }
    return take(s, ':') || tc_tree_expected(s, "':'");
}

static bool scan_gap(struct tc_scanner *s, const struct tc_tree *parent, uint32_t done)
{
    const bool is_object = parent->kind == TC_TREE_OBJECT;
    const uint8_t *next = skip_spaces(s->at, s->end);
    if (next < s->end && *next == (is_object ? '}' : ']')) {
        s->at = next + 1;
        return false;
    }
    return done == 0 || take(s, ',') || tc_tree_expected(s, is_object ? "',' or '}'" : "',' or ']'");
}

static bool scan(struct tc_scanner *s, struct tc_tree *value)
{
    bool has_nul;
    switch (*s->at) {
    case '{':
    case '[':
        value->kind = *s->at++ == '{' ? TC_TREE_OBJECT : TC_TREE_ARRAY;
        return true;
    case '"':
        if (!scan_string(s, &has_nul))
            return false;
        value->kind = has_nul ? TC_TREE_TEXT : TC_TREE_STRING;
        return true;
    case 't':
        value->number = 1;
        value->kind = TC_TREE_BOOL;
        return take_word(s, "true");
    case 'f':
        value->kind = TC_TREE_BOOL;
        return take_word(s, "false");
    case 'n':
        value->kind = TC_TREE_NULL;
        return take_word(s, "null");
    default:
        return has_any(s, "-0123456789") ? scan_number(s, value) : tc_tree_expected(s, "a value");
    }
}

static struct tc_slice read_string(const struct tc_tree *value, struct tc_arena *arena)
{
    return unescape(value->text, arena);
}

/* Only objects and arrays are messages of a stream: a number does not tell where it ends. */
static int64_t measure(struct tc_slice stream)
{
    const uint8_t *end = stream.data + stream.len, *at = skip_spaces(stream.data, end);
    bool is_in_string = false;
    size_t depth = 0;
    if (at < end && *at != '{' && *at != '[')
        return -1;
    for (; at < end; at++) {
        if (*at == '"')
            is_in_string = !is_in_string;
        else if (is_in_string)
            at += *at == '\\' && at + 1 < end;
        else if (*at == '{' || *at == '[')
            depth++;
        else if ((*at == '}' || *at == ']') && --depth == 0)
            return skip_spaces(at + 1, end) - stream.data;
    }
    return 0;
}

/* ---- writing ---- */

static void put_head(struct tc_output *out, enum tc_tree_kind kind, size_t count, const struct tc_tree *old)
{
    tc_output_put(out, kind == TC_TREE_OBJECT ? "{" : "[", 1);
}

/* Adds what the encoder would do with characters that the message lacks, by the encoders that are known to write what
 * it has. The string that is replaced counts most, because a message may quote the text of another sender. */
static unsigned complete_spelling(struct tc_tree_like like)
{
    struct tc_scanner old = tc_tree_scanner(NULL, like.old ? like.old->text : (struct tc_slice){0}, 0, NULL);
    if (old.at < old.end && *old.at == '"')
        (void)scan_string(&old, &(bool){false});
    unsigned spelling = like.spelling | old.spelling;
    if (old.spelling & TC_SPELT_UTF8)
        spelling &= ~(unsigned)TC_SPELT_ASCII;
    if (spelling & (SPELT_HTML | get_escape_bit('='))) /* Go, Gson, .NET */
        spelling |= SPELT_HTML | TC_SPELT_LINES;
    if (spelling & get_escape_bit('=')) /* Gson */
        spelling |= get_escape_bit('\'');
    if (!(spelling & (TC_SPELT_UTF8 | SPELT_HTML)) && spelling & (TC_SPELT_SPACED | TC_SPELT_SLASH)) /* Python, PHP */
        spelling |= TC_SPELT_ASCII;
    if (spelling & TC_SPELT_ASCII) /* of the two, only Python escapes DEL */
        spelling |= TC_SPELT_LINES | TC_SPELT_REPLACEMENT | (spelling & TC_SPELT_SLASH ? 0 : get_escape_bit(0x7f));
    return spelling;
}

/* Writes the escape of a character, and returns its length; 0: the character stands for itself. */
static int format_escape(uint32_t c, unsigned spelling, char out[static 16])
{
    const bool is_chosen = spelling & get_escape_bit(c), is_upper = spelling & TC_SPELT_UPPER;
    const char *short_form = c > 0 && c < 0x80 && !is_chosen ? strchr(meant, (int)c) : NULL;
    if (short_form)
        return c != '/' || spelling & TC_SPELT_SLASH ? snprintf(out, 16, "\\%c", letters[short_form - meant]) : 0;
    if (!is_chosen && c >= 0x20 && (c < 0xd800 || c >= 0xe000))
        return 0;
    if (c < 0x10000)
        return snprintf(out, 16, is_upper ? "\\u%04X" : "\\u%04x", c);
    return snprintf(out, 16, is_upper ? "\\u%04X\\u%04X" : "\\u%04x\\u%04x", 0xd7c0 + (c >> 10), 0xdc00 + (c & 0x3ff));
}

static void put_string(struct tc_output *out, struct tc_slice text, unsigned spelling)
{
    size_t done = 0;
    tc_output_put(out, "\"", 1);
    for (size_t i = 0, len; i<text.len; i += len> 0 ? len : 1) {
        char escape[16];
        uint32_t c;
        len = tc_utf8_read(text.data + i, text.len - i, &c);
        if (len == 0 || format_escape(c, spelling, escape) == 0)
            continue;
        tc_output_put(out, text.data + done, i - done);
        tc_output_word(out, escape);
        done = i + len;
    }
    if (done < text.len)
        tc_output_put(out, text.data + done, text.len - done);
    tc_output_put(out, "\"", 1);
}

static void put(struct tc_output *out, unsigned kinds, const struct tc_field_value *value, struct tc_tree_like like)
{
    char text[24] = "";
    if (value->type == TC_FIELD_BOOL)
        snprintf(text, sizeof text, "%s", value->uint_value ? "true" : "false");
    else if (value->type == TC_FIELD_INT)
        snprintf(text, sizeof text, "%" PRId64, value->int_value);
    else if (value->type == TC_FIELD_UINT)
        snprintf(text, sizeof text, "%" PRIu64, value->uint_value);
    else if (kinds == TC_TREE_FLOAT)
        tc_output_put(out, value->bytes.data, value->bytes.len);
    else
        put_string(out, value->bytes, complete_spelling(like));
    tc_output_put(out, text, strlen(text));
}

/* ---- the codec ---- */

static const struct tc_syntax syntax = {.object_name = "json.object",
                                        .bare_name = "json.value",
                                        .comma = ",",
                                        .colon = ":",
                                        .array_end = "]",
                                        .object_end = "}",
                                        .null = "null",
                                        .empty_object = "{}",
                                        .skip = skip_spaces,
                                        .scan = scan,
                                        .scan_gap = scan_gap,
                                        .scan_key = scan_key,
                                        .read = read_string,
                                        .measure = measure,
                                        .put_head = put_head,
                                        .put = put};

TC_TREE_CODEC(tc_json_codec, "json", syntax);
