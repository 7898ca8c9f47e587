/* Reads .proto files as their authors wrote them, in the syntax of proto2, proto3 and editions, and makes message types
 * of them that tc_proto_codec decodes and encodes.
 *
 * What is not there costs as little as possible. If an import is not found, only the fields are left out whose types it
 * declares; so are groups. Such fields are kept as unknown fields, and tc_proto_missing lists them. Extensions are
 * unknown fields too. Options are ignored, except those that change how a message is encoded.
 *
 * An absent field reads as absent where the schema tells 0 and absence apart (`optional`, all of proto2), else as 0. A
 * map is a repeated message with the fields `key` and `value`. */
#ifndef TC_PROTO_H
#define TC_PROTO_H

#include "codec.h"

#define TC_PROTO_FILES_MAX     1000
#define TC_PROTO_FILE_SIZE_MAX (4u << 20) /* bytes */
#define TC_PROTO_DEPTH_MAX     32         /* declarations inside declarations */
#define TC_PROTO_NAME_MAX      512        /* bytes of a full name, NUL included */

/* Where the files come from: the caller searches and reads them. */
struct tc_proto_source {
    /* The text of the file, which must last until the next call. `path` is what was given to tc_proto_load, or as an
     * import names it ("google/rpc/status.proto"). TC_ENOT_FOUND: there is no such file; other codes end the loading.
     */
    int (*read)(void *self, const char *path, struct tc_slice *text);
    void *self;
};

/* Reads `files` and what they import. Google's own types (Timestamp, Duration, Any, Empty, the wrappers, Struct,
 * FieldMask, and Status of gRPC) are built in. On success the caller frees `*out` by tc_proto_codec.free.
 * TC_ENOT_FOUND: one of `files` is not there; TC_EUSAGE: it is no valid schema, the error says where; TC_ELIMIT: larger
 * than the bounds above. */
int tc_proto_load(const struct tc_proto_source *source, const char *const *files, size_t count, struct tc_schema **out,
                  struct tc_error *err);

/* `decode` borrows bytes fields from its input. `encode` may return `original` itself; beside what was changed, the
 * result has its exact bytes, unknown fields and the order of fields included. */
extern const struct tc_codec_class tc_proto_codec;

/* The index-th message type that the files declare, in their order, without Google's own; NULL past the end. A
 * `const ProtobufCMessageDescriptor *`, as of tc_proto_codec.find. */
const void *tc_proto_type(const struct tc_schema *schema, size_t index);

/* A method of a service. */
struct tc_proto_method {
    const char *name;            /* "ordering.Gorums.NodeStream" */
    const char *path;            /* "/ordering.Gorums/NodeStream", as gRPC calls it */
    const void *request, *reply; /* message types, as of tc_proto_codec.find; NULL: not found */
    bool request_streams, reply_streams;
};

/* The index-th method, in the order of the files; NULL past the end. */
const struct tc_proto_method *tc_proto_method(const struct tc_schema *schema, size_t index);

/* A field that was left out. */
struct tc_proto_missing {
    const char *field;  /* "hotstuffpb.Proposal.Block" */
    const char *type;   /* as the file has it */
    const char *reason; /* "no file that was found declares it" … */
};

/* The index-th field that was left out; NULL past the end. */
const struct tc_proto_missing *tc_proto_missing(const struct tc_schema *schema, size_t index);

/* Writes the part of a description that the schema can tell: a row for each message type, each method, and each value
 * of an enum that names messages, as Lua comments with the names of the fields. The kind of a row is guessed from the
 * names; what is right is to be uncommented. As snprintf: cuts at `size`, NUL included, and returns the length of the
 * whole text. */
size_t tc_proto_skeleton(const struct tc_schema *schema, char *buffer, size_t size);

/* The name of the type that most likely is sent: it stands in no other, and holds the most statements. NULL: none. */
const char *tc_proto_outermost(const struct tc_schema *schema);

#endif
