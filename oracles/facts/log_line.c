/* The forms that are read:
 *
 *   {"level":"warn","caller":"bft/view.go:12","msg":"bad vote","error":"too old"}     JSON
 *   time=10:00 level=warn source=view.go:12 msg="bad vote" err="too old"              logfmt
 *   10:00 WARN bft/view.go:12 bad vote {"error": "too old"}                           zap, and most plain logs
 *   W0102 10:00 7 view.go:12] bad vote                                                glog; CometBFT has "E[10:00]"
 *   WARNING:root:bad vote                                                             Python
 *   Jan 2 10:00 [node] bad vote                                                       without a level */
#include "log_line.h"

#include "proxy/base/characters.h"
#include "proxy/base/random.h"

#include <string.h>

#define DIGITS       "0123456789"
#define HEADER_WORDS 12 /* before the level */
#define LOGGER_WORDS 4  /* between the level and the place */
#define WORD_WIDTH   40 /* a word of more characters is data */
#define BASE64_BYTES 6  /* so is one of this many letters that are often capitals */

static size_t count_letters(const char *text)
{
    size_t len = 0;
    while (tc_is_letter(text[len]))
        len++;
    return len;
}

/* Ignores case. The list is in lower case, and ends with NULL. */
static bool is_one_of(const char *word, size_t len, const char *const *list)
{
    for (; *list; list++)
        if (strlen(*list) == len && strncasecmp(word, *list, len) == 0)
            return true;
    return false;
}

const char *tc_log_find_location(const char *text)
{
    for (const char *colon = strchr(text, ':'); colon; colon = strchr(colon + 1, ':')) {
        const char *extension = colon;
        while (extension > text && tc_is_letter(extension[-1]))
            extension--;
        if (tc_is_digit(colon[1]) && extension < colon && extension > text && extension[-1] == '.')
            return colon;
    }
    return NULL;
}

/* ---- characters ---- */

enum character { SEPARATOR, LETTER, UNSPACED /* a letter of a script without spaces */, DATA };

static enum character classify(uint32_t point)
{
    /* The first range that has the point counts. */
    static const struct {
        uint32_t first, last;
        enum character kind;
    } ranges[] = {
        {'0', '9', DATA},
        {'A', 'Z', LETTER},
        {'a', 'z', LETTER},
        {0xb5, 0xb5, LETTER},
        {0, 0xbf, SEPARATOR},
        {0x660, 0x669, DATA},
        {0x6f0, 0x6f9, DATA},
        {0xe50, 0xe59, DATA},
        {0xed0, 0xed9, DATA},
        {0xf20, 0xf29, DATA},
        {0x1040, 0x1049, DATA},
        {0x17e0, 0x17e9, DATA},
        {0xe00, 0x109f, UNSPACED},
        {0x1780, 0x17ff, UNSPACED},
        {0x2026, 0x2026, DATA},
        {0x2000, 0x3004, SEPARATOR},
        {0x3008, 0x303f, SEPARATOR},
        {0xff10, 0xff19, DATA},
        {0xff00, 0xff20, SEPARATOR},
        {0xff3b, 0xff40, SEPARATOR},
        {0xff5b, 0xff65, SEPARATOR},
        {0xfe00, 0xfe6f, SEPARATOR},
        {0xfffd, 0xfffd, DATA},
        {0x1f000, 0x1ffff, SEPARATOR},
        {0x3005, 0x3ffff, UNSPACED},
    };
    if (point >= 0x900 && point < 0xe00 && point % 0x80 >= 0x66 && point % 0x80 <= 0x6f) /* the Indic scripts */
        return DATA;
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++)
        if (point >= ranges[i].first && point <= ranges[i].last)
            return ranges[i].kind;
    return LETTER;
}

/* Sets the length of the first character. One that the end of the text has cut is a separator. */
static enum character read_character(const uint8_t *at, size_t left, size_t *len)
{
    uint32_t point;
    *len = tc_text_read_point(at, left, &point);
    if (*len > 0)
        return classify(point);
    const bool is_cut = *at >= 0xc2 && left < 2u + (*at >= 0xe0) + (*at >= 0xf0);
    *len = is_cut ? left : 1;
    return is_cut ? SEPARATOR : DATA;
}

struct tc_log_word tc_log_scan_word(struct tc_slice text, const char *signs)
{
    struct tc_log_word word = {0};
    for (size_t len; word.len < text.len; word.len += len) {
        const uint8_t *at = text.data + word.len;
        const enum character kind = read_character(at, text.len - word.len, &len);
        const bool is_sign = *at && strchr(signs, *at) &&
                             (*at != '\'' || (word.len > 0 && word.len + 1 < text.len && tc_is_letter((char)at[1])));
        const bool is_stray = *at >= 0x80 && len == 1; /* it spoils a word of either sort */
        if ((kind == SEPARATOR && !is_sign) || (word.len > 0 && !is_stray && (kind == UNSPACED) != (word.width == 0)))
            break;
        word.letters += kind == LETTER || kind == UNSPACED;
        word.width += kind != UNSPACED;
        word.is_data |= kind == DATA;
    }
    return word;
}

/* The length up to the next space, or to the punctuation or the next letter of a script without spaces. */
static size_t measure_token(const char *text)
{
    const size_t end = strcspn(text, " ");
    size_t at = 0;
    for (size_t len; at < end; at += len) {
        const enum character kind = read_character((const uint8_t *)text + at, end - at, &len);
        if (kind == UNSPACED || (kind == SEPARATOR && (uint8_t)text[at] >= 0xe3))
            break;
    }
    return at;
}

/* ---- the parts of a line ---- */

static enum tc_log_level read_level(const char *word)
{
    static const char *const names[][12] = {
        [TC_LOG_INFO] = {"info", "inf", "debug", "debu", "dbg", "trace", "trc", "notice", "fine", "verbo"},
        [TC_LOG_WARNING] = {"warn", "warning", "wrn"},
        [TC_LOG_ERROR] = {"error", "err", "erro", "eror", "severe", "dpanic"},
        [TC_LOG_FATAL] = {"fatal", "fata", "ftl", "crit", "critical", "panic", "pani", "pnc"},
    };
    const size_t len = count_letters(word);
    for (int level = TC_LOG_INFO; level <= TC_LOG_FATAL; level++)
        if (word[len] != '=' && word[len] != '_' && is_one_of(word, len, names[level]))
            return (enum tc_log_level)level;
    return TC_LOG_NO_LEVEL;
}

/* Sets the place if one of the first `len` bytes is the colon of FILE:LINE. A host with a port is no place. */
static bool read_place(const char *text, size_t len, struct tc_log_line *line)
{
    static const char *const extensions[] = {"go",  "rs", "py",    "c",  "cc", "cpp", "h",   "hpp", "java",
                                             "lua", "kt", "scala", "js", "ts", "mjs", "zig", NULL};
    const char *colon = tc_log_find_location(text), *name = colon;
    if (!colon || colon >= text + len)
        return false;
    while (name[-1] != '.')
        name--;
    if (!is_one_of(name, (size_t)(colon - name), extensions))
        return false;
    while (name > text && !strchr("/ ([=\"", name[-1]))
        name--;
    struct tc_text t = tc_text_begin(line->place, sizeof line->place);
    tc_text_add(&t, "%.*s", (int)(colon + 1 + strspn(colon + 1, DIGITS) - name), name);
    return true;
}

/* The value of `"key": value` or `key=value`, with its opening quote; NULL: the line has none of the keys. */
static const char *find_field(const char *text, const char *const *keys)
{
    for (; *keys; keys++) {
        for (const char *at = text; (at = strstr(at, *keys)); at++) {
            const char *end = at + strlen(*keys);
            if ((at == text || at[-1] == ' ') && end[0] == '=')
                return end + 1;
            if (at > text && at[-1] == '"' && end[0] == '"' && end[1] == ':')
                return end + 2 + (end[2] == ' ');
        }
    }
    return NULL;
}

/* Appends the character beyond ASCII that JSON writes with these four digits. False: they are none. */
static bool add_escaped(struct tc_log_line *line, size_t *len, const char *digits)
{
    uint8_t pair[2], *end = (uint8_t *)line->message + *len;
    if (!tc_hex_read(digits, pair, sizeof pair) || (pair[0] == 0 && pair[1] < 0x80))
        return false;
    *len += (size_t)(tc_utf8_put(end, (uint32_t)pair[0] << 8 | pair[1]) - end);
    return true;
}

/* Appends a field's value to the message, up to the end of the value's first line. A value without quotes ends before
 * one of the characters in `ends`. */
static void add_value(struct tc_log_line *line, const char *value, const char *ends)
{
    const bool is_quoted = *value == '"';
    size_t len = strlen(line->message);
    if (len > 0 && len + 2 < sizeof line->message) {
        line->message[len++] = ':';
        line->message[len++] = ' ';
    }
    for (value += is_quoted; !strchr(is_quoted ? "\"" : ends, *value) && len + 1 < sizeof line->message; value++) {
        if (value[0] == '\\' && value[1] == 'n')
            break;
        if (value[0] == '\\' && value[1] == 'u' && len + 4 < sizeof line->message &&
            add_escaped(line, &len, value + 2)) {
            value += strlen("u0000");
            continue;
        }
        value += value[0] == '\\' && (value[1] == '"' || value[1] == '\\');
        line->message[len++] = *value;
    }
    line->message[len] = 0;
}

static const char *skip_word(const char *at)
{
    at += strcspn(at, " ");
    return at + strspn(at, " ");
}

/* Skips times, tags in brackets, separators and the place. */
static const char *skip_header(const char *at, struct tc_log_line *line)
{
    static const char *const dates[] = {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov",
                                        "dec", "mon", "tue", "wed", "thu", "fri", "sat", "sun", "am",  "pm",  NULL};
    for (at += strspn(at, " "); *at; at += strspn(at, " ")) {
        const char *close = *at == '[' ? strchr(at, ']') : NULL;
        const size_t len = close ? (size_t)(close + 1 - at) : measure_token(at);
        if (!read_place(at, len, line) && !close && !strchr(DIGITS "]:|->", *at) && !is_one_of(at, len, dates))
            break;
        at += len;
    }
    return at;
}

/* Sets the level, and returns what follows it, or else the whole text. After an ordinary word, a level must be in
 * capitals or in brackets. */
static const char *skip_level(const char *text, struct tc_log_line *line)
{
    static const char initials[] = "IWEF";
    const char *initial = *text ? strchr(initials, *text == 'D' ? 'I' : *text) : NULL;
    if (initial && (text[1] == '[' || strspn(text + 1, DIGITS) >= 4)) {
        line->level = (enum tc_log_level)(TC_LOG_INFO + (initial - initials));
        return text + 1;
    }
    const char *at = text, *first = skip_header(text, line);
    for (size_t words = 0, len; *at && words<HEADER_WORDS; at += len> 0 ? len : 1) {
        len = count_letters(at);
        words += len > 0;
        const bool is_marked = len > 1 && (tc_is_capital(at[1]) || at[len] == ']' || at == first);
        line->level = is_marked ? read_level(at) : TC_LOG_NO_LEVEL;
        if (line->level != TC_LOG_NO_LEVEL)
            return at + len + strspn(at + len, "]:");
    }
    return text;
}

/* Returns the message, with the fields that follow it. */
static const char *split_plain(const char *text, struct tc_log_line *line)
{
    const char *rest = skip_level(text, line), *at = rest;
    for (int i = 0; rest > text && i <= LOGGER_WORDS && *skip_word(at); i++, at = skip_word(at)) {
        if (read_place(at, strcspn(at, " "), line))
            return skip_header(skip_word(at), line);
        if (tc_is_letter(*at) && tc_is_letter(*skip_word(at)) &&
            !memchr(skip_word(at), ':', strcspn(skip_word(at), " ")))
            break; /* a sentence has begun */
    }
    return skip_header(rest, line);
}

/* The length of a plain message without its fields. They begin with a brace, or with the first KEY=VALUE if one of
 * them is an error. */
static size_t measure_message(const char *message, bool has_error)
{
    const char *end = message;
    while (*end && strncmp(end, "{\"", 2) != 0 && !(has_error && end[strcspn(end, " =")] == '='))
        end = skip_word(end);
    return end == message ? strlen(message) : (size_t)(end - message);
}

void tc_log_split(const char *text, struct tc_log_line *line)
{
    static const char *const levels[] = {"level", "lvl", "severity", "levelname", NULL};
    static const char *const messages[] = {"msg", "message", "_msg", "event", NULL};
    static const char *const places[] = {"caller", "source", "file", NULL};
    static const char *const errors[] = {"error", "err", "reason", NULL};
    const char *level = find_field(text, levels), *error = find_field(text, errors);
    const char *message = level || *text == '{' ? find_field(text, messages) : NULL;
    line->place[0] = line->message[0] = 0;
    if (message) {
        const char *place = find_field(text, places);
        line->level = level ? read_level(level + (*level == '"')) : TC_LOG_NO_LEVEL;
        if (place)
            read_place(place, strcspn(place, " ,"), line);
        add_value(line, message, " ,}");
    } else {
        line->level = TC_LOG_NO_LEVEL;
        message = split_plain(text, line);
        tc_log_clean((struct tc_slice){(const uint8_t *)message, measure_message(message, error != NULL)},
                     line->message, sizeof line->message);
    }
    if (error)
        add_value(line, error, level ? " ,}" : "}");
}

/* ---- words ---- */

/* Names with digits are data anyway. This finds "B", "node-b", "validatorB" and "bob". */
static bool is_node_name(const char *word, size_t len)
{
    static const char *const roles[] = {"node", "replica", "validator", "peer", "server", NULL};
    static const char *const people[] = {"alice",  "bob",   "carol", "charlie", "dave",  "eve",
                                         "ferdie", "alpha", "beta",  "gamma",   "delta", NULL};
    const size_t letters = count_letters(word);
    if (len == 1 || is_one_of(word, len, people))
        return true;
    if (letters < len)
        return is_one_of(word, letters, roles) && (word[letters] == '-' || letters + 2 == len);
    return tc_is_capital(word[len - 1]) && is_one_of(word, len - 1, roles);
}

static bool is_constant(const char *word, size_t len, const struct tc_log_word *scanned)
{
    static const char *const english[] = {"add", "added", "bad", "be", "db", "dead", "fee", NULL};
    const size_t letters = scanned->letters;
    size_t capitals = 0, hex = 0;
    for (size_t i = 0; i < len; i++) {
        if (scanned->is_data || word[i] == '/' || word[i] == '+' || word[i] == '\\')
            return false;
        capitals += i > 0 && tc_is_capital(word[i]);
        hex += (word[i] | 0x20) >= 'a' && (word[i] | 0x20) <= 'f';
    }
    const bool is_host = (uint8_t)*word < 0x80 && word[len] == ':' && tc_is_digit(word[len + 1]);
    const bool is_base64 = letters >= BASE64_BYTES && capitals + 1 < letters && 3 * capitals >= letters;
    const bool is_long = scanned->width > WORD_WIDTH && !memchr(word, '.', len);
    const bool is_hex = hex == letters && !is_one_of(word, len, english);
    return letters > 0 && !is_host && !is_base64 && !is_long && !is_hex && !is_node_name(word, len);
}

/* Skips data in braces, a value after "=", a quotation of escaped bytes, or else one character. */
static const char *skip_data(const char *at)
{
    const size_t quoted = *at == '"' || *at == '\'' ? strcspn(at + 1, *at == '"' ? "\"" : "'") : 0;
    if (memchr(at + 1, '\\', quoted))
        return at + 1 + quoted + (at[1 + quoted] != 0);
    if (*at == '=')
        return at[1] == '"' ? at + 2 + strcspn(at + 2, "\"") : at + measure_token(at);
    size_t len;
    if (*at != '{') {
        read_character((const uint8_t *)at, strnlen(at, 4), &len);
        return at + len;
    }
    int depth = 0;
    do {
        depth += (*at == '{') - (*at == '}');
        at++;
    } while (*at && depth > 0);
    return at;
}

/* The next constant word from *at on, which moves past it. It is empty at the end of the text. */
static struct tc_slice read_word(const char **at)
{
    while (**at) {
        const char *word = *at;
        const struct tc_log_word scanned =
            tc_log_scan_word((struct tc_slice){(const uint8_t *)word, strlen(word)}, "+/\\_-.");
        size_t len = scanned.len;
        *at = len > 0 ? word + len : skip_data(word);
        while (len > 0 && word[len - 1] == '.')
            len--;
        if (len > 0 && is_constant(word, len, &scanned))
            return (struct tc_slice){(const uint8_t *)word, len};
    }
    return (struct tc_slice){0};
}

void tc_log_add_words(struct tc_text *t, const char *message, size_t count)
{
    for (struct tc_slice word; count > 0 && (word = read_word(&message)).len > 0; count--)
        tc_text_add(t, "%s%.*s", t->len > 0 ? " " : "", (int)word.len, (const char *)word.data);
}

uint64_t tc_log_hash_words(const char *message)
{
    uint64_t hash = 0;
    for (struct tc_slice word; (word = read_word(&message)).len > 0;)
        hash = tc_random_mix_bytes(hash, word);
    return hash;
}

bool tc_log_is_complaint(const char *message)
{
    static const char *const words[] = {"error",    "failed",    "failure",    "cannot",  "unable",
                                        "invalid",  "wrong",     "bad",        "corrupt", "corrupted",
                                        "mismatch", "refused",   "unexpected", "could",   "rejected",
                                        "fatal",    "exception", "warning",    "missing", NULL};
    for (struct tc_slice word; (word = read_word(&message)).len > 0;) {
        const char *text = (const char *)word.data;
        const bool is_error_type =
            word.len > strlen("Error") && memcmp(text + word.len - strlen("Error"), "Error", strlen("Error")) == 0;
        if (*message != '=' && (is_error_type || is_one_of(text, word.len, words)))
            return true;
    }
    return false;
}
