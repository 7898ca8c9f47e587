/* turncoat protocol --new FILE.proto: writes a protocol file to start from. It is meant to be saved in the working
 * directory, from which its paths count. */
#include "protocol.h"

#include "lua/host/config/protocol_file.h"
#include "lua/host/config/schema_files.h"
#include "proxy/wire/schema/proto.h"
#include "reports/buf.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXTS_MAX ((size_t)64 << 20)

static int read_proto(void *search, const char *name, struct tc_slice *text)
{
    return tc_schema_search_read(search, name, text);
}

static int add_folder(struct tc_schema_search *search, const char *folder, size_t len, struct tc_error *err)
{
    char *copy = tc_arena_zalloc(search->texts, len + 1);
    if (!copy || search->folder_count == TC_SCHEMA_FOLDERS_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d folders with .proto files", TC_SCHEMA_FOLDERS_MAX);
    search->folders[search->folder_count++] = memcpy(copy, folder, len);
    return 0;
}

/* Folders with ':' between them. */
static int add_folders(struct tc_schema_search *search, const char *list, struct tc_error *err)
{
    int status = 0;
    while (*list && status == 0) {
        const size_t len = strcspn(list, ":");
        status = len > 0 ? add_folder(search, list, len, err) : 0;
        list += len + (list[len] == ':');
    }
    return status;
}

/* A run keeps copies of the files by their names, so these must not lead out of a folder. */
static int add_file(struct tc_schema_search *search, const char *path, struct tc_error *err)
{
    const char *slash = strrchr(path, '/');
    const bool is_outside = slash && (path[0] == '/' || strstr(path, "../"));
    if (search->file_count == TC_SCHEMA_FILES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d .proto files", TC_SCHEMA_FILES_MAX);
    search->files[search->file_count++] = is_outside ? slash + 1 : path;
    return is_outside ? add_folder(search, path, (size_t)(slash - path) + (slash == path), err) : 0;
}

/* Reads files and folders as protoc takes them. -I is no option of other commands, and arrives as an operand. */
static int read_arguments(const struct tc_arguments *a, struct tc_schema_search *search, struct tc_error *err)
{
    const char *first = strstr(a->line, "--proto_path");
    if (first && strstr(first + 1, "--proto_path"))
        return tc_error_set(err, TC_EUSAGE, "expected --proto_path once: write A:B, or -I A -I B");
    int status = add_folders(search, tc_arguments_text(a, TC_OPTION_PROTO_PATH, ""), err);
    for (size_t i = 0; i < a->operand_count && status == 0; i++) {
        const char *word = a->operands[i];
        if (strncmp(word, "-I", 2) != 0)
            status = add_file(search, word, err);
        else if (word[2] || i + 1 < a->operand_count)
            status = add_folders(search, word[2] ? word + 2 + (word[2] == '=') : a->operands[++i], err);
        else
            status = tc_error_set(err, TC_EUSAGE, "-I needs a value: -I DIR");
    }
    return status == 0 && search->file_count == 0 ? tc_error_set(err, TC_EUSAGE, "--new needs a .proto file") : status;
}

/* That of the file, unless turncoat has a protocol of this name. */
static void make_name(const char *lua_dir, const char *path, char name[static TC_NAME_MAX])
{
    const char *base = basename(path);
    const struct tc_protocol *known;
    char word[TC_NAME_MAX - 4] = "";
    for (size_t i = 0; base[i] && base[i] != '.' && i + 1 < sizeof word; i++)
        word[i] = (char)(isalnum((unsigned char)base[i]) ? tolower((unsigned char)base[i]) : '-');
    const bool is_free = isalpha((unsigned char)word[0]) && !tc_protocol_find(word) &&
                         tc_protocol_named(lua_dir, word, &known, &(struct tc_error){0}) == TC_ENOT_FOUND;
    snprintf(name, TC_NAME_MAX, "%s%s", is_free ? "" : "my-", word);
}

static void add_list(struct tc_buf *text, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        tc_buf_add(text, i > 0 ? ", " : "");
        tc_buf_lua(text, words[i]);
    }
}

static void add_head(struct tc_buf *text, const char *name, const struct tc_schema_search *search,
                     const struct tc_schema *schema)
{
    const char *outermost = tc_proto_outermost(schema);
    tc_buf_format(
        text,
        "-- Describes a protocol for turncoat. Paths are relative to this file. Uncomment the entries that matter;\n"
        "-- 'turncoat help api' explains the entries. To check this file against recorded messages:\n"
        "--   turncoat protocol FILE.lua --trace seen.pcap\n"
        "return protocol \"%s\" {\n  schema  = proto { ",
        name);
    if (search->folder_count > 0) {
        tc_buf_add(text, "path = { ");
        add_list(text, search->folders, search->folder_count);
        tc_buf_add(text, " }, ");
    }
    add_list(text, search->files, search->file_count);
    if (tc_proto_method(schema, 0)) {
        tc_buf_add(
            text, " },\n  link    = grpc { },\n"
                  "  method  = \"path\",                 -- a message has the type that its method takes or answers\n");
        return;
    }
    tc_buf_add(text, " },\n  frame   = length { bytes = 4 },   -- or varint { }, or link = http { }\n");
    if (outermost)
        tc_buf_format(text, "  message = \"%s\",   -- guessed: the type that a frame holds\n", outermost);
}

static int print_file(const char *name, const struct tc_schema_search *search, const struct tc_schema *schema,
                      struct tc_error *err)
{
    const size_t size = tc_proto_skeleton(schema, NULL, 0) + 1;
    char *rows = malloc(size);
    TC_AUTO(tc_buf) head = {0};
    if (!rows)
        return tc_error_set(err, TC_EMEMORY, "no memory for the entries");
    tc_proto_skeleton(schema, rows, size);
    add_head(&head, name, search, schema);
    printf(
        "%s%s"
        "  -- second = function(m, c) … end,         another proposal for the same place, for attacks that equivocate\n"
        "  -- decided = log(\"decided (%%d+) (%%x+)\", function(sequence, value)\n"
        "  --   return { sequence = tonumber(sequence), value = from_hex(value) }\n"
        "  -- end),\n"
        "}\n",
        tc_buf_get(&head), rows);
    free(rows);
    return 0;
}

int tc_protocol_print_new(const struct tc_arguments *a, struct tc_error *err)
{
    struct tc_arena texts;
    struct tc_schema_search search = {.base = "", .beside = "", .texts = &texts};
    struct tc_schema *schema = NULL;
    char name[TC_NAME_MAX];
    tc_arena_init(&texts, TEXTS_MAX);
    int status = read_arguments(a, &search, err);
    if (status == 0)
        status = tc_proto_load(&(struct tc_proto_source){read_proto, &search}, search.files, search.file_count, &schema,
                               err);
    if (status == 0) {
        make_name(tc_command_lua_dir(a), search.files[0], name);
        status = print_file(name, &search, schema, err);
    }
    tc_proto_codec.free(schema);
    tc_arena_free(&texts);
    return status;
}
