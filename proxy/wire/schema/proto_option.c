/* Options. Most say nothing about messages; the few that do change how fields are encoded. */
#include "proto_parts.h"

#include <string.h>

#define OPTION_NAME_MAX 64 /* those that matter are shorter */

static void append(char name[static OPTION_NAME_MAX], struct tc_slice text)
{
    const size_t used = strlen(name), room = OPTION_NAME_MAX - 1 - used, len = text.len < room ? text.len : room;
    memcpy(name + used, text.data, len);
    name[used + len] = 0;
}

static void apply(struct tc_proto_features *features, const char *name, const struct tc_proto_words *words)
{
    if (strcmp(name, "packed") == 0)
        features->is_packed = tc_proto_is(words, "true");
    else if (strcmp(name, "features.field_presence") == 0)
        features->is_implicit = tc_proto_is(words, "IMPLICIT");
    else if (strcmp(name, "features.repeated_field_encoding") == 0)
        features->is_packed = tc_proto_is(words, "PACKED");
    else if (strcmp(name, "features.message_encoding") == 0)
        features->is_delimited = tc_proto_is(words, "DELIMITED");
}

/* "packed", "features.field_presence", "(other.option).name", and the '=' behind it. */
static void take_name(struct tc_proto_words *words, char name[static OPTION_NAME_MAX])
{
    while (words->now.word == TC_PROTO_NAME || tc_proto_is(words, ".") || tc_proto_is(words, "(") ||
           tc_proto_is(words, ")")) {
        append(name, words->now.text);
        tc_proto_next(words);
    }
    tc_proto_take(words, "=", "'=' after the name of an option");
}

/* A value ends at a sign that separates options, outside of all brackets. "features = { name: VALUE }" is the same as
 * "features.name = VALUE". */
static void take_value(struct tc_proto_words *words, struct tc_proto_features *features, const char *name)
{
    const bool is_group = strcmp(name, "features") == 0;
    char member[OPTION_NAME_MAX] = "";
    for (size_t depth = 0; words->rc == 0; tc_proto_next(words)) {
        const bool opens = tc_proto_is(words, "{") || tc_proto_is(words, "[");
        const bool closes = tc_proto_is(words, "}") || tc_proto_is(words, "]");
        if (depth == 0 && (closes || tc_proto_is(words, ",") || tc_proto_is(words, ";")))
            return;
        if (words->now.word == TC_PROTO_END)
            tc_proto_expected(words, "the end of an option");
        if (depth == 0)
            apply(features, name, words);
        if (depth == 1 && is_group && words->now.word == TC_PROTO_NAME) {
            apply(features, member, words);
            strcpy(member, "features.");
            append(member, words->now.text);
        }
        depth = depth + opens - closes;
    }
}

/* "name = value" */
static void take_option(struct tc_proto_words *words, struct tc_proto_features *features, struct tc_proto_field *field)
{
    char name[OPTION_NAME_MAX] = "";
    take_name(words, name);
    if (field && strcmp(name, "default") == 0) {
        field->has_negative_default = tc_proto_take_if(words, "-");
        field->default_value = words->now;
    }
    take_value(words, features, name);
}

void tc_proto_parse_option(struct tc_proto_words *words, struct tc_proto_features *features)
{
    tc_proto_next(words);
    take_option(words, features, NULL);
    tc_proto_take(words, ";", "';' after an option");
}

void tc_proto_parse_options(struct tc_proto_words *words, struct tc_proto_features *features,
                            struct tc_proto_field *field)
{
    if (!tc_proto_take_if(words, "["))
        return;
    do
        take_option(words, features, field);
    while (tc_proto_take_if(words, ","));
    tc_proto_take(words, "]", "',' or ']' after an option");
}
