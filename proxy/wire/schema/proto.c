/* Loads a schema: reads the files and what they import, each once, and frees what only the reading took. */
#include "proto_parts.h"

#include <stdlib.h>
#include <string.h>

#include "proxy/base/clean.h"

#define SCRATCH_MAX ((size_t)128 << 20) /* bytes: the files' texts, and the lists */

void *tc_proto_alloc(struct tc_proto_reader *r, size_t size)
{
    void *made = tc_arena_zalloc(&r->scratch, size);
    if (!made)
        tc_proto_fail(&r->words, TC_ELIMIT, "the schema takes too much memory");
    return made;
}

void tc_proto_want(struct tc_proto_reader *r, const char *path, bool is_import)
{
    for (const struct tc_proto_file *file = r->files; file; file = file->next)
        if (strcmp(file->path, path) == 0)
            return;
    if (r->file_count == TC_PROTO_FILES_MAX)
        tc_proto_fail(&r->words, TC_ELIMIT, "the schema has more than 1000 files");
    struct tc_proto_file *file = tc_proto_alloc(r, sizeof *file);
    if (!file)
        return;
    *file = (struct tc_proto_file){.path = path, .is_import = is_import};
    *r->last_file = file;
    r->last_file = &file->next;
    r->file_count++;
}

/* Whether a file with this text was read before: the same file, named by two paths. */
static bool is_copy(const struct tc_proto_reader *r, const struct tc_proto_file *file)
{
    for (const struct tc_proto_file *other = r->files; other != file; other = other->next)
        if (other->text.len == file->text.len &&
            (file->text.len == 0 || memcmp(other->text.data, file->text.data, file->text.len) == 0))
            return true;
    return false;
}

/* The text of a file, which stays as long as the reader. */
static int get_text(struct tc_proto_reader *r, const struct tc_proto_source *source, struct tc_proto_file *file)
{
    struct tc_slice text = tc_proto_known(file->path);
    file->is_known = text.data != NULL;
    int rc = file->is_known ? 0 : source->read(source->self, file->path, &text);
    if (rc == TC_ENOT_FOUND && file->is_import) {
        r->lacks_import = true;
        return rc;
    }
    if (rc != 0)
        return tc_error_set(r->err, rc, "%s: %s", file->path, tc_error_text(rc));
    if (text.len > TC_PROTO_FILE_SIZE_MAX)
        return tc_error_set(r->err, TC_ELIMIT, "%s has %zu bytes, and at most %u are read", file->path, text.len,
                            TC_PROTO_FILE_SIZE_MAX);
    rc = tc_clean(file->path, &text, r->err);
    file->text = rc == 0 ? tc_arena_copy(&r->scratch, text) : text;
    if (rc == 0 && !file->text.data && text.len > 0)
        return tc_error_set(r->err, TC_ELIMIT, "%s: the schema takes too much memory", file->path);
    return rc;
}

/* The list grows while it is read. */
static int read_files(struct tc_proto_reader *r, const struct tc_proto_source *source)
{
    for (struct tc_proto_file *file = r->files; file; file = file->next) {
        int rc = get_text(r, source, file);
        if (rc == TC_ENOT_FOUND && file->is_import)
            continue;
        if (rc == 0 && !is_copy(r, file))
            rc = tc_proto_parse(r, file);
        if (rc != 0)
            return rc;
    }
    return 0;
}

int tc_proto_load(const struct tc_proto_source *source, const char *const *files, size_t count, struct tc_schema **out,
                  struct tc_error *err)
{
    struct tc_schema *schema = *out = NULL;
    struct tc_proto_reader *r = calloc(1, sizeof *r);
    schema = calloc(1, sizeof *schema);
    if (!r || !schema) {
        free(r);
        free(schema);
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    }
    *r = (struct tc_proto_reader){.schema = schema, .err = err, .words = {.file = "the schema", .err = err}};
    r->last_file = &r->files;
    r->last_type = &r->types;
    r->last_field = &r->fields;
    r->last_call = &r->calls;
    tc_arena_init(&r->scratch, SCRATCH_MAX);
    tc_build_init(&schema->build, TC_BUILD_MEMORY_MAX);
    for (size_t i = 0; i < count; i++)
        tc_proto_want(r, files[i], false);
    int rc = r->words.rc != 0 ? r->words.rc : read_files(r, source);
    if (rc == 0)
        rc = tc_proto_resolve(r);
    tc_arena_free(&r->scratch);
    free(r);
    if (rc == 0)
        *out = schema;
    else
        tc_proto_codec.free(schema);
    return rc;
}

const void *tc_proto_type(const struct tc_schema *schema, size_t index)
{
    return index < schema->own_count ? schema->own[index] : NULL;
}

const struct tc_proto_method *tc_proto_method(const struct tc_schema *schema, size_t index)
{
    return index < schema->method_count ? &schema->methods[index] : NULL;
}

const struct tc_proto_missing *tc_proto_missing(const struct tc_schema *schema, size_t index)
{
    return index < schema->missing_count ? &schema->missing[index] : NULL;
}
