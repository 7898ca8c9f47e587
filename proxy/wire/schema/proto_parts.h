/* Private to the files proto*.c: a loaded schema, and the reader that makes it.
 *
 * Types may be used before they are declared, also by another file. So the files are first read into lists
 * (proto_file.c, proto_message.c); when all are there, names are looked up and the fields given to the builder
 * (proto_resolve.c). */
#ifndef TC_PROTO_PARTS_H
#define TC_PROTO_PARTS_H

#include "build.h"
#include "proto.h"
#include "proto_token.h"

struct tc_schema {
    struct tc_build build;
    struct tc_proto_method *methods;
    struct tc_proto_missing *missing;
    const ProtobufCMessageDescriptor **own; /* message types of the user's files, without entries of maps */
    size_t method_count, missing_count, own_count;
};

/* How fields are encoded: by the syntax of the file, its options and those of the field. */
struct tc_proto_features {
    bool is_implicit;  /* absent is the same as 0 */
    bool is_packed;    /* repeated numbers */
    bool is_delimited; /* a message is encoded as a group */
};

struct tc_proto_file {
    struct tc_proto_file *next;
    const char *path;
    struct tc_slice text;
    bool is_import, is_known; /* known: of Google's own types */
};

struct tc_proto_type {
    struct tc_proto_type *next;
    const char *name, *file;
    unsigned line;
    ProtobufCMessageDescriptor *message; /* one of the two */
    ProtobufCEnumDescriptor *enumeration;
    bool is_own; /* see tc_schema.own */
};

struct tc_proto_field {
    struct tc_proto_field *next;
    ProtobufCMessageDescriptor *message;
    const char *type;   /* as written, or the full name */
    bool is_absolute;   /* the latter */
    bool is_delimited;  /* a group */
    bool reads_as_zero; /* while absent */
    bool has_negative_default;
    struct tc_proto_token default_value; /* TC_PROTO_END: none */
    struct tc_build_field field;
};

struct tc_proto_call { /* a method */
    struct tc_proto_call *next;
    const char *scope, *request, *reply; /* names of types, as written */
    struct tc_proto_method method;
};

struct tc_proto_reader {
    struct tc_schema *schema;
    struct tc_arena scratch; /* until the schema is complete */
    struct tc_error *err;

    struct tc_proto_words words; /* of the file that is being read */
    const struct tc_proto_file *file;
    const char *package; /* "": none */
    struct tc_proto_features features;
    unsigned depth;

    struct tc_proto_file *files, **last_file;
    struct tc_proto_type *types, **last_type;
    struct tc_proto_field *fields, **last_field;
    struct tc_proto_call *calls, **last_call;
    size_t file_count, type_count, call_count, field_count;
    bool lacks_import;
};

/* Zeroed scratch memory; NULL: none left, and the error of `words` is set. */
void *tc_proto_alloc(struct tc_proto_reader *reader, size_t size);

/* Adds a file to those that are to be read, once. */
void tc_proto_want(struct tc_proto_reader *reader, const char *path, bool is_import);

/* Reads one file into the lists. */
int tc_proto_parse(struct tc_proto_reader *reader, const struct tc_proto_file *file);

/* Looks up all types and completes the schema. */
int tc_proto_resolve(struct tc_proto_reader *reader);

/* A name, with `scope` and a dot in front if that is not empty; and names with dots between them. "" after an error. */
const char *tc_proto_take_name(struct tc_proto_reader *reader, const char *scope, const char *what);
const char *tc_proto_take_path(struct tc_proto_reader *reader, const char *what);

/* "option name = value;", and "[name = value, …]" if it is there. What they say about the encoding goes to `features`,
 * the default value to `field` (may be NULL). */
void tc_proto_parse_option(struct tc_proto_words *words, struct tc_proto_features *features);
void tc_proto_parse_options(struct tc_proto_words *words, struct tc_proto_features *features,
                            struct tc_proto_field *field);

/* "export" or "local" in front of a declaration: which files may use the type. All may here. */
void tc_proto_skip_visibility(struct tc_proto_words *words);

/* A declaration; the reader stands at "message" or "enum". `scope`: the package or message around it. */
void tc_proto_parse_message(struct tc_proto_reader *reader, const char *scope);
void tc_proto_parse_enum(struct tc_proto_reader *reader, const char *scope);

/* What an absent field reads as, in the form of tc_build_field.fallback; its type is known. NULL: as absent. Enums are
 * filled in by the second function, when the names of their values can be looked up. */
const void *tc_proto_default(struct tc_proto_reader *reader, const struct tc_proto_field *field);
void tc_proto_default_enums(struct tc_proto_reader *reader);

/* tc_codec_class.encode. */
int tc_proto_encode(struct tc_fields fields, struct tc_slice original, struct tc_arena *arena, struct tc_slice *bytes);

/* The text of one of Google's own files; {NULL, 0}: not built in. */
struct tc_slice tc_proto_known(const char *path);

#endif
