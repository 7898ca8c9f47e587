/* Schemas from texts in memory, for the tests of .proto files. */
#ifndef TC_PROTO_FIXTURE_H
#define TC_PROTO_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proxy/wire/schema/proto.h"

struct text_file {
    const char *path, *text;
};

/* `self`: files, the last with the path NULL. */
static inline int read_text(void *self, const char *path, struct tc_slice *text)
{
    for (const struct text_file *file = self; file->path; file++) {
        if (strcmp(file->path, path) != 0)
            continue;
        *text = (struct tc_slice){(const uint8_t *)file->text, strlen(file->text)};
        return 0;
    }
    return TC_ENOT_FOUND;
}

/* The first file and what it imports. */
static inline int load_files(const struct text_file *files, struct tc_schema **schema, struct tc_error *err)
{
    const struct tc_proto_source source = {read_text, (void *)(uintptr_t)files};
    *err = (struct tc_error){0};
    return tc_proto_load(&source, &files->path, 1, schema, err);
}

static inline struct tc_schema *load_text(const char *text)
{
    struct tc_schema *schema;
    struct tc_error err;
    if (load_files((struct text_file[]){{"test.proto", text}, {0}}, &schema, &err) != 0)
        fail_msg("%s", err.text);
    return schema;
}

#endif
