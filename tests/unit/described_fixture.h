/* Shared by the tests of described protocols: a protocol file from a text, a cluster with keys, messages. */
#ifndef TC_DESCRIBED_FIXTURE_H
#define TC_DESCRIBED_FIXTURE_H

#include "lua/host/config/protocol_file.h"
#include "proxy/protocol/crypto.h"
#include "proxy/protocol/fields.h"
#include "proxy/protocol/groups.h"
#include "proxy/wire/described/described.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static char described_folder[] = "/tmp/tc-described-XXXXXX";
static struct tc_arena arena;
static struct tc_cluster cluster = {.id = "test", .n = 4, .f = 1};
static struct tc_protocol_env env = {.cluster = &cluster};

static inline void write_text(const char *name, const char *text, char path[static 128])
{
    snprintf(path, 128, "%s/%s", described_folder, name);
    FILE *file = fopen(path, "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, strlen(text), file), strlen(text));
    assert_int_equal(fclose(file), 0);
}

/* Reads a protocol file with this text, and types.proto with that one beside it (NULL: none). */
static inline int read_protocol(const char *text, const char *types, const struct tc_protocol **out,
                                struct tc_error *err)
{
    static unsigned count;
    char path[128], schema[128] = "", name[32];
    snprintf(name, sizeof name, "p%u.lua", ++count); /* a file is read once */
    write_text(name, text, path);
    if (types)
        write_text("types.proto", types, schema);
    const int rc = tc_protocol_file_load(TC_SOURCE_LUA_DIR, path, "", out, err);
    unlink(path);
    if (types)
        unlink(schema);
    return rc;
}

/* The same, and it has no mistake. */
static inline const struct tc_protocol *describe(const char *text, const char *types)
{
    const struct tc_protocol *protocol = NULL;
    struct tc_error err = {0};
    if (read_protocol(text, types, &protocol, &err) != 0)
        fail_msg("%s", err.text);
    return protocol;
}

static inline struct tc_slice slice_of(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

static inline struct tc_slice read_hex(const char *text)
{
    const size_t len = strlen(text) / 2;
    uint8_t *bytes = tc_arena_alloc(&arena, len);
    assert_non_null(bytes);
    for (size_t i = 0; i < len; i++) {
        const char digits[] = {text[2 * i], text[2 * i + 1], '\0'};
        bytes[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return (struct tc_slice){bytes, len};
}

/* Decodes a frame that came from `from`. */
static inline struct tc_message decode_from(const struct tc_protocol *protocol, struct tc_slice frame, uint16_t from)
{
    struct tc_message m = {.from = from, .to = 3};
    assert_int_equal(tc_protocol_decode(protocol, &env, frame, &arena, &m), 0);
    assert_true(m.decoded && m.statement_count > 0);
    return m;
}

/* Decodes a line of JSON in which ' stands for ". */
static inline struct tc_message decode_json(const struct tc_protocol *p, const char *text, uint16_t from)
{
    const size_t len = strlen(text);
    uint8_t *line = tc_arena_alloc(&arena, len + 1);
    for (size_t i = 0; i < len; i++)
        line[i] = text[i] == '\'' ? '"' : (uint8_t)text[i];
    line[len] = '\n';
    return decode_from(p, (struct tc_slice){line, len + 1}, from);
}

static inline void assert_same_bytes(struct tc_slice found, struct tc_slice expected)
{
    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.data, expected.data, expected.len);
}

/* What is not changed is encoded as it came. */
static inline void assert_encodes(const struct tc_protocol *protocol, const struct tc_message *m)
{
    struct tc_slice frame;
    assert_int_equal(protocol->encode(protocol, m, &arena, &frame), 0);
    assert_same_bytes(frame, m->frame);
}

static inline int open_folder(void **state)
{
    tc_arena_init(&arena, (size_t)32 << 20);
    return mkdtemp(described_folder) ? 0 : -1;
}

static inline int close_folder(void **state)
{
    tc_arena_free(&arena);
    return rmdir(described_folder);
}

#endif
