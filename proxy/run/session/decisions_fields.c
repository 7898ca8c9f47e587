/* Reads the fields of a line of a decisions file. */
#include "decisions_internal.h"
#include "proxy/base/characters.h"

#include "proxy/base/nodeset.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void tc_decisions_error(struct tc_decisions_reader *r, int code, const char *format, ...)
{
    char text[256];
    va_list values;
    if (r->status)
        return;
    va_start(values, format);
    vsnprintf(text, sizeof text, format, values);
    va_end(values);
    r->status = tc_error_set(r->err, code, "%s:%u: %s", r->path, r->line, text);
}

uint64_t tc_decisions_number(struct tc_decisions_reader *r, const json_t *line, const char *name, uint64_t otherwise)
{
    const json_t *value = json_object_get(line, name);
    char *rest = NULL;
    if (!value)
        return otherwise;
    if (json_is_integer(value) && json_integer_value(value) >= 0)
        return (uint64_t)json_integer_value(value);
    const char *text = json_string_value(value);
    if (text && strncmp(text, "0x", 2) == 0 && text[2]) {
        errno = 0;
        const uint64_t number = strtoull(text, &rest, 16);
        if (errno == 0 && *rest == 0)
            return number;
    }
    tc_decisions_error(r, TC_EMALFORMED, "expected \"%s\" to be a number", name);
    return otherwise;
}

uint32_t tc_decisions_small(struct tc_decisions_reader *r, const json_t *line, const char *name, uint64_t max)
{
    const uint64_t value = tc_decisions_number(r, line, name, 0);
    if (value > max)
        tc_decisions_error(r, TC_EMALFORMED, "expected \"%s\" to be at most %llu", name, (unsigned long long)max);
    return (uint32_t)value;
}

uint16_t tc_decisions_node(struct tc_decisions_reader *r, const json_t *line, const char *name)
{
    const uint64_t value = tc_decisions_number(r, line, name, TC_NODE_NONE);
    if (value >= TC_NODES_MAX && value != TC_NODE_NONE)
        tc_decisions_error(r, TC_EMALFORMED, "expected a node's number");
    return (uint16_t)value;
}

uint64_t tc_decisions_hash(struct tc_decisions_reader *r, const json_t *line, const char *name)
{
    char *rest = NULL;
    const char *text = json_string_value(json_object_get(line, name));
    const uint64_t hash = text && strlen(text) == 16 ? strtoull(text, &rest, 16) : 0;
    if (!rest || *rest)
        tc_decisions_error(r, TC_EMALFORMED, "expected \"%s\" with 16 hexadecimal digits", name);
    return hash;
}

void tc_decisions_text(struct tc_decisions_reader *r, const json_t *line, const char *name, char *out, size_t size)
{
    const char *text = json_string_value(json_object_get(line, name));
    if (text && strlen(text) < size)
        snprintf(out, size, "%s", text);
    else
        tc_decisions_error(r, TC_EMALFORMED, "expected \"%s\", a text of at most %zu bytes", name, size - 1);
}

struct tc_nodeset tc_decisions_set(struct tc_decisions_reader *r, const json_t *array)
{
    struct tc_nodeset set = {0};
    if (!json_is_array(array))
        tc_decisions_error(r, TC_EMALFORMED, "expected a list of nodes");
    for (size_t i = 0; i < json_array_size(array); i++) {
        const json_t *node = json_array_get(array, i);
        if (json_is_integer(node) && json_integer_value(node) >= 0 && json_integer_value(node) < TC_NODES_MAX)
            tc_nodeset_add(&set, (uint32_t)json_integer_value(node));
        else
            tc_decisions_error(r, TC_EMALFORMED, "expected a node's number");
    }
    return set;
}

const char *tc_decisions_copy(struct tc_decisions_reader *r, const char *text)
{
    if (!text)
        return NULL;
    return (const char *)tc_arena_copy(&r->arena, (struct tc_slice){(const uint8_t *)text, strlen(text) + 1}).data;
}

struct tc_slice tc_decisions_bytes(struct tc_decisions_reader *r, const json_t *line)
{
    const char *text = json_string_value(json_object_get(line, "bytes"));
    const size_t len = text ? strlen(text) : 0;
    uint8_t *bytes = len ? tc_arena_alloc(&r->arena, len / 2 + 1) : NULL;
    if (len && !bytes)
        tc_decisions_error(r, TC_ELIMIT, "too many bytes");
    if (bytes && (len % 2 != 0 || !tc_hex_read(text, bytes, len / 2))) {
        tc_decisions_error(r, TC_EMALFORMED, "expected \"bytes\" in hexadecimal");
        return (struct tc_slice){NULL, 0};
    }
    return (struct tc_slice){bytes, bytes ? len / 2 : 0};
}
