/* The skeleton of a description. Implementations of a protocol name their messages after the same few papers, so names
 * tell mostly which message is a proposal and which of its fields is the view. */
#include "proto_parts.h"
#include "proxy/base/words.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NESTED_MAX   2 /* messages around a field that is looked for */
#define WORD_MAX     64
#define FIELDS_WIDTH 100 /* a line of fields ends after the first that reaches it */

struct writer {
    char *buffer;
    size_t size, used; /* used: also what did not fit */
};

__attribute__((format(printf, 2, 3))) static void put(struct writer *w, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const bool has_room = w->used < w->size;
    const int len =
        vsnprintf(has_room ? w->buffer + w->used : NULL, has_room ? w->size - w->used : 0, format, arguments);
    va_end(arguments);
    w->used += len > 0 ? (size_t)len : 0;
}

/* ---- guesses ---- */

enum part { VIEW, SEQUENCE, VALUE, SIGNER, PART_COUNT };

static const struct {
    const char *name;
    const char *words[20]; /* of fields, in lower case without '_', the likeliest first */
} parts[PART_COUNT] = {
    [VIEW] = {"view",
              {"view", "viewid", "viewnumber", "viewnum", "currentview", "nextview", "newview", "viewno",
               "newviewnumber", "newviewnum", "newviewid", "round", "roundnumber", "roundnum", "term", "epoch"}},
    [SEQUENCE] = {"sequence",
                  {"sequence", "seq", "sequenceid", "sequencenumber", "sequencenum", "sequenceno", "seqnumber",
                   "seqnum", "seqno", "seqnr", "seqid", "sn", "height", "blockheight", "blocknumber", "index", "slot"}},
    [VALUE] = {"value",
               {"digest", "hash", "blockhash", "blockid", "proposaldigest", "valuehash", "requestdigest", "datahash",
                "proposalhash", "blockdigest", "batchdigest", "batchhash", "requesthash", "messagedigest",
                "msgdigest"}},
    [SIGNER] = {"signer",
                {"signer", "sender", "senderid", "nodeid", "replicaid", "signerid", "node", "replica", "proposer",
                 "author", "from", "serverid", "peerid", "proposerid", "validatorindex", "validatoraddress", "voter",
                 "source"}},
};

#define SLOT (1 << VIEW | 1 << SEQUENCE | 1 << VALUE | 1 << SIGNER)

static const struct kind {
    const char *word;        /* in the name of a type or method, in lower case without '_' */
    const char *start, *end; /* of the row; NULL: this is no statement */
    unsigned wanted;         /* bits of its parts */
} kinds[] = {
    /* Longer words come before those that they contain. */
    {"heartbeat", NULL, NULL, 0},
    {"statetransfer", "sync {", "}", 1 << VALUE},
    {"preprepare", "propose {", "}", SLOT},
    {"propos", "propose {", "}", SLOT},
    {"viewchange", "view_change {", "}", 1 << VIEW | 1 << SIGNER},
    {"timeout", "view_change {", "}", 1 << VIEW | 1 << SIGNER},
    {"newview", "new_view {", "}", 1 << VIEW | 1 << SIGNER},
    {"checkpoint", "checkpoint {", "}", 1 << SEQUENCE | 1 << VALUE | 1 << SIGNER},
    {"partialcert", "vote(\"prepare\", {", "})", SLOT},
    {"quorumcert", "certificate {", "}", 1 << VIEW | 1 << SEQUENCE | 1 << VALUE},
    {"certificate", "certificate {", "}", 1 << VIEW | 1 << SEQUENCE | 1 << VALUE},
    {"prevote", "vote(\"prevote\", {", "})", SLOT},
    {"precommit", "vote(\"precommit\", {", "})", SLOT},
    {"prepare", "vote(\"prepare\", {", "})", SLOT},
    {"commit", "vote(\"commit\", {", "})", SLOT},
    {"vote", "vote(\"prepare\", {", "})", SLOT},
    {"request", "request {", "}", 1 << VALUE},
    {"reply", "reply {", "}", SLOT},
    {"response", "reply {", "}", SLOT},
    {"sync", "sync {", "}", 1 << VALUE},
    {"fetch", "sync {", "}", 1 << VALUE},
};

/* NULL: it is no statement. */
static const struct kind *find_kind(const char *name)
{
    char word[WORD_MAX];
    tc_fold_name(name, word, WORD_MAX);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strstr(word, kinds[i].word))
            return kinds[i].start ? &kinds[i] : NULL;
    return NULL;
}

static bool can_be(const ProtobufCFieldDescriptor *field, enum part part)
{
    const enum tc_field_type type = tc_fields_type_of(field);
    const bool is_number = type == TC_FIELD_UINT || type == TC_FIELD_INT;
    const bool is_text = type == TC_FIELD_BYTES || type == TC_FIELD_STRING;
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return false;
    return part == SIGNER ? is_number || is_text : part == VALUE ? is_text : is_number;
}

/* Writes the path of the field that is this part of a statement, "block.view". False: there is none. A statement inside
 * of this one has its own row, and its fields are not looked at. */
static bool find_part(const ProtobufCMessageDescriptor *type, enum part part, unsigned nested, char *path, size_t size)
{
    char word[WORD_MAX];
    for (size_t k = 0; k < sizeof parts->words / sizeof *parts->words && parts[part].words[k]; k++)
        for (unsigned i = 0; i < type->n_fields; i++) {
            const ProtobufCFieldDescriptor *field = &type->fields[i];
            if (can_be(field, part) && strcmp(tc_fold_name(field->name, word, WORD_MAX), parts[part].words[k]) == 0)
                return snprintf(path, size, "%s", field->name) < (int)size;
        }
    for (unsigned i = 0; i < type->n_fields && nested > 0; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        const ProtobufCMessageDescriptor *inner = field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
        if (!inner || field->label == PROTOBUF_C_LABEL_REPEATED || find_kind(inner->name))
            continue;
        const int len = snprintf(path, size, "%s.", field->name);
        if (len < (int)size && find_part(inner, part, nested - 1, path + len, size - (size_t)len))
            return true;
    }
    return false;
}

/* ---- rows ---- */

/* `name` is that of a type, a method or an enum's value, `type` what its fields are looked for in; NULL: unknown. */
static void put_row(struct writer *w, const char *name, const ProtobufCMessageDescriptor *type)
{
    const bool is_word = !strchr(name, '.'); /* which needs no brackets in Lua */
    const struct kind *kind = find_kind(name);
    const char *separator = " ";
    char path[256];
    if (!kind) {
        put(w, is_word ? "    -- %s = nil,\n" : "    -- [\"%s\"] = nil,\n", name);
        return;
    }
    put(w, is_word ? "    -- %s = %s" : "    -- [\"%s\"] = %s", name, kind->start);
    for (enum part part = 0; part < PART_COUNT && type; part++) {
        if (!(kind->wanted & 1u << part) || !find_part(type, part, NESTED_MAX, path, sizeof path))
            continue;
        put(w, "%s%s = \"%s\"", separator, parts[part].name, path);
        separator = ", ";
    }
    put(w, "%s%s,\n", *separator == ',' ? " " : "", kind->end);
}

static void put_fields(struct writer *w, const ProtobufCMessageDescriptor *type)
{
    size_t line = w->used;
    put(w, "    --    ");
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (w->used - line > FIELDS_WIDTH) {
            line = w->used;
            put(w, "\n    --    ");
        }
        put(w, " %s%s", field->name, field->label == PROTOBUF_C_LABEL_REPEATED ? "[]" : "");
        if (field->type == PROTOBUF_C_TYPE_MESSAGE)
            put(w, ": %s", ((const ProtobufCMessageDescriptor *)field->descriptor)->short_name);
        put(w, i + 1 < type->n_fields ? "," : "");
    }
    put(w, type->n_fields > 0 ? "\n" : " no fields\n");
}

static const char *get_name(const ProtobufCMessageDescriptor *type)
{
    return type ? type->name : "a type that was not found";
}

/* The message type that an enum's values are about: one with a field of that enum, or that it is declared in. */
static const ProtobufCMessageDescriptor *find_owner(const struct tc_schema *schema, const ProtobufCEnumDescriptor *type)
{
    const size_t scope = (size_t)(type->short_name - type->name);
    for (size_t i = 0; i < schema->own_count; i++)
        for (unsigned k = 0; k < schema->own[i]->n_fields; k++)
            if (schema->own[i]->fields[k].descriptor == type)
                return schema->own[i];
    for (size_t i = 0; i < schema->own_count; i++)
        if (strlen(schema->own[i]->name) + 1 == scope && strncmp(schema->own[i]->name, type->name, scope - 1) == 0)
            return schema->own[i];
    return NULL;
}

/* Some protocols have one message type for all, with a field that tells which message it is. */
static void put_enum(struct writer *w, const struct tc_schema *schema, const ProtobufCEnumDescriptor *type)
{
    const ProtobufCMessageDescriptor *owner = find_owner(schema, type);
    unsigned statements = 0;
    for (unsigned i = 0; i < type->n_values; i++)
        statements += find_kind(type->values[i].name) != NULL;
    if (statements < 2 || !owner)
        return;
    put(w, "\n    -- If a field of %s tells which message it is: type = { \"FIELD\", enum = \"%s\" }\n", owner->name,
        type->name);
    for (unsigned i = 0; i < type->n_values; i++)
        put_row(w, type->values[i].name, owner);
}

size_t tc_proto_skeleton(const struct tc_schema *schema, char *buffer, size_t size)
{
    struct writer w = {.buffer = buffer, .size = size};
    if (size > 0)
        buffer[0] = 0;
    put(&w, "  says = {\n    -- Guessed from names. Uncomment and correct the entries of messages that replicas decide "
            "by.\n");
    if (schema->own_count > 0)
        put(&w, "\n    -- A type's entry is for its messages wherever they occur, alone or inside of others.\n");
    for (size_t i = 0; i < schema->own_count; i++) {
        put_row(&w, schema->own[i]->name, schema->own[i]);
        put_fields(&w, schema->own[i]);
    }
    for (size_t i = 0; i < schema->build.enum_count; i++)
        put_enum(&w, schema, schema->build.enums[i]);
    if (schema->method_count > 0)
        put(&w, "\n    -- A method's entry is for its calls only.\n");
    for (size_t i = 0; i < schema->method_count; i++) {
        const struct tc_proto_method *method = &schema->methods[i];
        put_row(&w, method->name, method->request);
        put(&w, "    --     takes %s%s, answers %s%s\n", method->request_streams ? "a stream of " : "",
            get_name(method->request), method->reply_streams ? "a stream of " : "", get_name(method->reply));
    }
    if (schema->missing_count > 0)
        put(&w, "\n    -- Fields that cannot be used:\n");
    for (size_t i = 0; i < schema->missing_count; i++)
        put(&w, "    --     %s, of type %s: %s\n", schema->missing[i].field, schema->missing[i].type,
            schema->missing[i].reason);
    put(&w, "  },\n");
    return w.used;
}

/* Whether a field of another type of the schema has this type. */
static bool is_contained(const struct tc_schema *schema, const ProtobufCMessageDescriptor *type)
{
    for (size_t i = 0; i < schema->own_count; i++)
        for (unsigned k = 0; schema->own[i] != type && k < schema->own[i]->n_fields; k++)
            if (schema->own[i]->fields[k].descriptor == type)
                return true;
    return false;
}

const char *tc_proto_outermost(const struct tc_schema *schema)
{
    const char *best = NULL;
    unsigned best_rating = 0;
    for (size_t i = 0; i < schema->own_count; i++) {
        const ProtobufCMessageDescriptor *type = schema->own[i];
        unsigned rating = 1 + (find_kind(type->name) != NULL);
        for (unsigned k = 0; k < type->n_fields; k++) {
            const ProtobufCFieldDescriptor *field = &type->fields[k];
            const ProtobufCMessageDescriptor *inner = field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
            rating +=
                inner ? (find_kind(inner->name) ? 2 : 0) + (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF ? 2 : 0) : 0;
        }
        if (rating > best_rating && !is_contained(schema, type)) {
            best = type->name;
            best_rating = rating;
        }
    }
    return best;
}
