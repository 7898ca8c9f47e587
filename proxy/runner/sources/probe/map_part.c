/* Names a type or a cell of the map for --ask. Colons separate the words. Since a type or field may contain anything,
 * a colon, a comma, a percent sign and a control character are written as in a URL. */
#include "map.h"

#include "proxy/base/shell.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TYPE_WORDS  2
#define PLACE_WORDS 4
#define CELL_WORDS  5

static const char *const members[CELL_WORDS] = {"scene", "type", "field", "variant", "answer"};

/* Returns the end of the word. */
static const char *read_word(const char *at, struct tc_buf *word)
{
    for (; *at && *at != ':' && *at != ','; at++) {
        char byte = *at;
        if (byte == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            byte = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 2;
        }
        tc_buf_bytes(word, &byte, 1);
    }
    return at;
}

static int check_scene(const json_t *part, struct tc_error *err)
{
    for (size_t i = 0; i < TC_MAP_SCENES; i++)
        if (tc_json_is(part, "scene", tc_map_scenes[i]))
            return 0;
    return tc_error_set(err, TC_EUSAGE, "--ask: there is no scene '%.60s'; the first column of a map has their names",
                        tc_json_string(part, "scene"));
}

int tc_map_parse_part(const char *text, json_t **part, struct tc_error *err)
{
    const char *at = text;
    size_t count = 0;
    *part = json_object();
    do {
        struct tc_buf word = {0};
        at = read_word(count > 0 ? at + 1 : at, &word);
        tc_json_set(*part, members[count++], tc_json_take_text(&word));
    } while (*at == ':' && count < CELL_WORDS);
    if (*at || (count != TYPE_WORDS && count != PLACE_WORDS && !*tc_json_string(*part, "answer")))
        return tc_error_set(err, TC_EUSAGE,
                            "--ask expects one part of the map, SCENE:TYPE[:FIELD:VARIANT[:ANSWER]], found '%.100s'",
                            text);
    return check_scene(*part, err);
}

bool tc_map_has_part(const json_t *cells, const json_t *part)
{
    /* A pair of variants is asked only while its first one is accepted. */
    const char *variant = tc_json_string(part, "variant");
    TC_AUTO(tc_buf) first = {0};
    bool has_answer = !tc_json_has(part, "variant");
    tc_buf_bytes(&first, variant, strcspn(variant, "&"));
    TC_JSON_EACH (cell, cells)
        if (tc_json_is(cell, "field", tc_json_string(part, "field")) &&
            (tc_json_is(cell, "variant", variant) || tc_json_is(cell, "variant", tc_buf_get(&first))))
            has_answer |= tc_json_has(cell, "answer") && !tc_json_is(cell, "answer", "varies");
    return has_answer;
}

static void add_part(const json_t *item, size_t words, struct tc_buf *out)
{
    for (size_t i = 0; i < words; i++) {
        tc_buf_add(out, i > 0 ? ":" : "");
        for (const unsigned char *at = (const unsigned char *)tc_json_string(item, members[i]); *at; at++)
            tc_buf_format(out, *at < ' ' || strchr(":,%", *at) ? "%%%02x" : "%c", *at);
    }
}

void tc_map_set_repeat(const json_t *spec, json_t *item)
{
    const json_t *map = json_object_get(spec, "map");
    const bool is_alone = tc_json_has(item, "attack");
    char line[TC_SHELL_LINE_MAX];
    TC_AUTO(tc_buf) part = {0};
    add_part(item, is_alone ? CELL_WORDS : PLACE_WORDS, &part);
    tc_shell_line(line, sizeof line, "probe", TC_MAP_NAME);
    tc_shell_option(line, sizeof line, "ask", tc_buf_get(&part));
    if (tc_item_kind(item) == TC_ITEM_CELL)
        tc_shell_option(line, sizeof line, tc_json_string(map, "base_option"), tc_json_string(map, "base_path"));
    tc_json_set(item, "repeat", json_sprintf("%s %s", line, tc_json_string(spec, "repeat_with")));
    tc_json_set(item, "minimal", json_boolean(is_alone));
}
