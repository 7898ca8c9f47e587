#include "text.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proxy/base/characters.h"
#include "proxy/base/names.h"
#include "proxy/protocol/protocol.h"

size_t tc_text_read_point(const uint8_t *s, size_t len, uint32_t *point)
{
    const size_t used = tc_utf8_read(s, len, point);
    return used > 0 && *point >= 0xd800 && *point < 0xe000 ? 0 : used;
}

/* As tc_text_add with "%c", without the cost of formatting. */
static void add_byte(struct tc_text *t, char byte)
{
    if (t->len + 1 < t->size)
        t->buffer[t->len++] = byte;
    t->buffer[t->len] = '\0';
}

void tc_text_shortened(struct tc_text *t, const char *text, size_t len_max)
{
    assert(len_max >= strlen("…"));
    if (strlen(text) <= len_max) {
        tc_text_add(t, "%s", text);
        return;
    }
    size_t len = len_max - strlen("…");
    while (len > 0 && ((uint8_t)text[len] & 0xc0) == 0x80) /* within a character of UTF-8 */
        len--;
    tc_text_add(t, "%.*s…", (int)len, text);
}

struct tc_said tc_say_number(uint64_t number)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    char digits[24];
    const int len = snprintf(digits, sizeof digits, "%" PRIu64, number);
    for (int i = 0; i < len; i++) {
        if (i > 0 && (len - i) % 3 == 0)
            add_byte(&t, ',');
        add_byte(&t, digits[i]);
    }
    return said;
}

struct tc_said tc_say_value(const struct tc_value *value)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    char brief[TC_VALUE_BRIEF_MAX];
    tc_text_add(&t, "%s", tc_value_brief(value, brief));
    return said;
}

void tc_text_value_unlike(struct tc_text *t, const struct tc_value *value, const struct tc_value *other)
{
    char brief[TC_VALUE_BRIEF_MAX], other_brief[TC_VALUE_BRIEF_MAX], digits[65];
    if (strcmp(tc_value_brief(value, brief), tc_value_brief(other, other_brief)) != 0 ||
        value->state != TC_VALUE_BYTES) {
        tc_text_add(t, "%s", brief);
        return;
    }
    size_t len = TC_VALUE_SIZE, printable = 0;
    while (len > 1 && value->bytes[len - 1] == 0)
        len--;
    for (size_t i = 0; i < len; i++)
        printable += value->bytes[i] >= ' ' && value->bytes[i] <= '~' && value->bytes[i] != '"';
    if (printable == len)
        tc_text_add(t, "\"%.*s\"", (int)len, (const char *)value->bytes);
    else
        tc_text_add(t, "%s", tc_value_text(value, len, digits));
}

struct tc_said tc_say_nodes(const struct tc_nodeset *set)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    const char *between = "";
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        if (!tc_nodeset_has(set, node))
            continue;
        char name[8];
        tc_text_add(&t, "%s%s", between, tc_node_name(node, name));
        between = ", ";
    }
    if (between[0] == '\0')
        tc_text_add(&t, "none");
    return said;
}

void tc_text_ranges(struct tc_text *t, const struct tc_nodeset *set)
{
    const char *between = "";
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        char name[8];
        uint32_t last = node;
        if (!tc_nodeset_has(set, node))
            continue;
        while (last + 1 < TC_CLIENT_FIRST && tc_nodeset_has(set, last + 1))
            last++;
        tc_text_add(t, "%s%s", between, tc_node_name(node, name));
        between = ", ";
        if (last >= node + 4) {
            tc_text_add(t, "–%u", last);
            node = last;
        }
    }
    if (between[0] == '\0')
        tc_text_add(t, "none");
}

struct tc_said tc_say_who(uint32_t node)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    char name[8];
    if (node >= TC_NODES_MAX)
        tc_text_add(&t, "an unknown node");
    else
        tc_text_add(&t, "%s %s", node < TC_CLIENT_FIRST ? "replica" : "client", tc_node_name(node, name));
    return said;
}

struct tc_said tc_say_whos(const struct tc_nodeset *set)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    uint32_t count = tc_nodeset_count(set);
    if (count != 1) {
        tc_text_add(&t, "%s%s", count ? "replicas " : "", tc_say_nodes(set).text);
        return said;
    }
    for (uint32_t node = 0; node < TC_NODES_MAX; node++)
        if (tc_nodeset_has(set, node))
            tc_text_add(&t, "%s", tc_say_who(node).text);
    return said;
}

void tc_text_faulty(struct tc_text *t, const struct tc_nodeset *set)
{
    const uint32_t count = tc_nodeset_count(set);
    tc_text_add(t, "; %s", count == 0 ? "no replica" : "");
    if (count > 0)
        tc_text_add(t, "%s", tc_say_whos(set).text);
    tc_text_add(t, " %s faulty or cut off", count > 1 ? "were" : "was");
}

const char *tc_view_word(const struct tc_protocol *protocol)
{
    return protocol && protocol->view_word ? protocol->view_word : "view";
}

const char *tc_sequence_word(const struct tc_protocol *protocol)
{
    return protocol && protocol->sequence_word ? protocol->sequence_word : "sequence";
}

void tc_text_view(struct tc_text *t, const struct tc_protocol *protocol, uint64_t view)
{
    tc_text_add(t, "%s %" PRIu64, tc_view_word(protocol), view);
}

struct tc_said tc_say_sequence(const struct tc_protocol *protocol, uint64_t sequence)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    tc_text_add(&t, "%s ", tc_sequence_word(protocol));
    if (protocol && protocol->sequence_word)
        tc_text_add(&t, "%" PRIu64, sequence);
    else
        tc_text_add(&t, "%s", tc_say_number(sequence).text);
    return said;
}

void tc_text_place(struct tc_text *t, const struct tc_protocol *protocol, const uint64_t *view,
                   const uint64_t *sequence)
{
    const bool sequence_first = protocol && protocol->views_restart;
    if (sequence && sequence_first)
        tc_text_add(t, "%s", tc_say_sequence(protocol, *sequence).text);
    if (view) {
        tc_text_add(t, "%s", sequence && sequence_first ? ", " : "");
        tc_text_view(t, protocol, *view);
    }
    if (sequence && !sequence_first) {
        tc_text_add(t, "%s%s", view ? ", " : "", tc_say_sequence(protocol, *sequence).text);
    }
}

/* Whether the text begins with this phrase or its plural. Its first letter may be a capital. */
static bool begins_with_phrase(const char *text, const char *phrase)
{
    const size_t len = strlen(phrase);
    return (text[0] | 0x20) == phrase[0] && strncmp(text + 1, phrase + 1, len - 1) == 0 &&
           !tc_is_letter(text[len + (text[len] == 's')]);
}

void tc_text_words(struct tc_text *t, const struct tc_protocol *protocol, const char *text)
{
    const char *view = protocol ? protocol->view_word : NULL, *sequence = protocol ? protocol->sequence_word : NULL;
    const struct {
        const char *phrase, *before, *word;
    } words[] = {{"sequence number", "", sequence},
                 {"sequence", "", sequence},
                 {"view change", "failed ", view},
                 {"view", "", view}};
    for (const char *at = text; *at;) {
        const bool begins = at == text || !tc_is_letter(at[-1]);
        const size_t start = t->len;
        size_t i = 0;
        while (i < sizeof words / sizeof *words &&
               !(begins && words[i].word && begins_with_phrase(at, words[i].phrase)))
            i++;
        if (i == sizeof words / sizeof *words) {
            add_byte(t, *at++);
            continue;
        }
        tc_text_add(t, "%s%s", words[i].before, words[i].word);
        if (t->len > start && *at < 'a')
            t->buffer[start] = (char)(t->buffer[start] - 'a' + 'A');
        at += strlen(words[i].phrase);
    }
}

/* value/scale with three significant digits, in integer arithmetic. */
static void add_scaled(struct tc_text *t, uint64_t value, uint64_t scale, const char *unit)
{
    uint64_t whole = value / scale;
    uint64_t thousandths = value % scale / (scale / 1000);
    if (whole >= 100)
        tc_text_add(t, "%" PRIu64 " %s", whole, unit);
    else if (whole >= 10)
        tc_text_add(t, "%" PRIu64 ".%" PRIu64 " %s", whole, thousandths / 100, unit);
    else
        tc_text_add(t, "%" PRIu64 ".%02" PRIu64 " %s", whole, thousandths / 10, unit);
}

struct tc_said tc_say_duration(uint64_t duration_ns)
{
    struct tc_said said = {0};
    struct tc_text t = tc_text_begin(said.text, sizeof said.text);
    if (duration_ns == TC_NEVER_NS)
        tc_text_add(&t, "never");
    else if (duration_ns >= 1000000000u)
        add_scaled(&t, duration_ns, 1000000000u, "s");
    else if (duration_ns >= 1000000u)
        add_scaled(&t, duration_ns, 1000000u, "ms");
    else if (duration_ns >= 1000u)
        add_scaled(&t, duration_ns, 1000u, "us");
    else
        tc_text_add(&t, "%" PRIu64 " ns", duration_ns);
    return said;
}
