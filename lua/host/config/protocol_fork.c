/* Reads a protocol file with `extends = "cometbft"` into a struct tc_fork (proxy/wire/cometbft/fork.h). */
#include "protocol_read.h"
#include "proxy/wire/cometbft/fork.h"
#include "proxy/wire/cometbft/protocol.h"
#include "proxy/wire/link/mconnection.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEARCH_DEPTH_MAX 2 /* at which a message is searched for proposals and votes */

/* ---- calls ---- */

/* Decoding has no way to report a failure, so the first one is printed. */
static int call_function(void *host, const struct tc_fork_call *call, struct tc_arena *arena, struct tc_slice *result)
{
    struct tc_protocol_file *file = host;
    const struct tc_scope scope = {.env = call->env,
                                   .message = call->message,
                                   .other = call->other,
                                   .bytes = call->bytes,
                                   .writable = call->edits,
                                   .node = TC_NODE_NONE};
    struct tc_error *failure = &file->protocol->last, err = {0};
    struct tc_answer answer = {0};
    int rc = tc_protocol_call(file, file->protocol, call->function, &scope, arena, &answer, &err);
    if (rc == 0 && result && answer.kind != TC_ANSWER_BYTES)
        rc = tc_error_set(&err, TC_ESCRIPT, "expected bytes as its result");
    if (rc == 0 && result)
        *result = answer.bytes;
    if (rc == 0)
        return 0;
    const bool is_first = failure->code == 0;
    (void)tc_error_set(failure, TC_ESCRIPT, "%s: %s", tc_protocol_function_name(file, call->function), err.text);
    if (is_first)
        fprintf(stderr, "turncoat: warning: %s\n", failure->text);
    return TC_ESCRIPT;
}

static struct tc_protocol_file *get_file(const struct tc_protocol *self)
{
    return tc_fork_of(self)->host;
}

static const char *get_failure(const struct tc_protocol *self)
{
    return get_file(self)->protocol->last.text;
}

static struct tc_protocol *clone_fork(const struct tc_protocol *self)
{
    const struct tc_protocol_file *file = get_file(self);
    struct tc_protocol_file *copy;
    if (tc_protocol_file_open(file->lua_dir, file->path, file->beside, &copy, &(struct tc_error){0}) != 0)
        return NULL;
    struct tc_protocol *made = tc_protocol_file_make(copy);
    if (!made)
        tc_protocol_file_free(copy);
    return made;
}

static void free_clone(struct tc_protocol *self)
{
    struct tc_protocol_file *file = get_file(self);
    tc_described_free(file->protocol);
    tc_protocol_file_free(file);
}

/* ---- types ---- */

static const ProtobufCMessageDescriptor *find_type(const struct tc_protocol_file *file, const char *name)
{
    return file->schema ? tc_proto_codec.find(file->schema, name) : NULL;
}

/* The field at a path such as "part.index"; NULL: there is none. */
static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *type, const char *path)
{
    const size_t len = strcspn(path, ".");
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (strlen(field->name) != len || strncmp(field->name, path, len) != 0)
            continue;
        if (!path[len])
            return field;
        return field->type == PROTOBUF_C_TYPE_MESSAGE ? find_field(field->descriptor, path + len + 1) : NULL;
    }
    return NULL;
}

/* The name of a field of this type that is a proposal or a vote; NULL: it has none. */
static const char *find_statement(const ProtobufCMessageDescriptor *type, int depth)
{
    for (unsigned i = 0; depth > 0 && i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        const ProtobufCMessageDescriptor *inner = field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
        if (inner && (tc_codec_names(inner->name, "Proposal") || tc_codec_names(inner->name, "Vote") ||
                      find_statement(inner, depth - 1)))
            return field->name;
    }
    return NULL;
}

static void read_channels(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    lua_State *L = r->L;
    if (!tc_read_table(r, table, "", "channels", "a table like { [0x50] = \"propagation.Message\" }"))
        return;
    const int channels = lua_gettop(L);
    for (lua_pushnil(L); !r->code && lua_next(L, channels); lua_pop(L, 1)) {
        const lua_Integer number = lua_isinteger(L, -2) ? lua_tointeger(L, -2) : -1;
        const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
        if (number < 0 || number >= TC_CHANNEL_LONG)
            tc_read_mistake(r, "channels", "the number of a channel as each key, such as [0x50]", -2);
        else if (!(file->fork->channels[number] = find_type(file, name)))
            tc_read_mistake(r, "channels", "the name of exactly one message type of `schema`", -1);
    }
    lua_settop(L, channels - 1);
}

/* ---- messages ---- */

static void add_field(struct tc_reader *r, struct tc_protocol_file *file, struct tc_fork_message *entry,
                      const char *standard, const char *own)
{
    static const ProtobufCFieldDescriptor whole = {.type = PROTOBUF_C_TYPE_MESSAGE};
    const struct tc_message_row *row = &file->fork->rows[entry->row];
    const ProtobufCFieldDescriptor *one = standard[0] ? find_field(row->descriptor, standard) : &whole;
    const ProtobufCFieldDescriptor *other = own[0] ? find_field(entry->field->descriptor, own) : &whole;
    const struct tc_protocol_key key = tc_protocol_key(file, standard[0] ? "fields" : "at");
    const bool is_packed = !standard[0] && other && tc_fields_type_of(other) == TC_FIELD_BYTES;
    if (!one)
        tc_read_fail(r, key.text, "%s: a %s of CometBFT has no field `%s`", key.text, row->name, standard);
    else if (!other)
        tc_read_fail(r, key.text, "%s: a %s has no field `%s`", key.text, entry->field->name, own);
    else if ((tc_fields_type_of(one) != tc_fields_type_of(other) && !is_packed) ||
             one->label == PROTOBUF_C_LABEL_REPEATED || other->label == PROTOBUF_C_LABEL_REPEATED)
        tc_read_fail(r, key.text, "%s: expected a single field of the same type as in a %s of CometBFT, found `%s`",
                     key.text, row->name, own);
    else if (entry->field_count == TC_FORK_FIELDS_MAX)
        tc_read_fail(r, key.text, "%s: expected at most %d", key.text, TC_FORK_FIELDS_MAX);
    else
        entry->fields[entry->field_count++] =
            (struct tc_fork_field){tc_protocol_text(r, file, standard), tc_protocol_text(r, file, own)};
}

/* An entry with `is`. A field that `fields` does not name is taken from one with the same name. */
static void read_standard(struct tc_reader *r, struct tc_protocol_file *file, int table, const char *name,
                          struct tc_fork_message *entry)
{
    lua_State *L = r->L;
    char at[TC_NAME_MAX] = "";
    const char *wanted = strcmp(name, "vote") == 0 ? "prevote" : name;
    while (entry->row < tc_cometbft_row_count && strcmp(tc_cometbft_rows[entry->row].name, wanted) != 0)
        entry->row++;
    if (entry->row == tc_cometbft_row_count || tc_cometbft_rows[entry->row].kind == TC_KIND_CERTIFICATE) {
        tc_read_fail(r, tc_protocol_key(file, "is").text,
                     "is: expected \"proposal\", \"vote\", \"block-part\" or another message of 'turncoat help "
                     "cometbft', found \"%s\"",
                     name);
        return;
    }
    tc_read_string(r, table, file->where, "at", at, sizeof at);
    if (!tc_read_table(r, table, file->where, "fields", "a table like { [\"part.bytes\"] = \"data\" }")) {
        add_field(r, file, entry, "", at);
        return;
    }
    if (at[0])
        tc_read_fail(r, tc_protocol_key(file, "at").text, "%s: expected either `at` or `fields`", entry->field->name);
    const int fields = lua_gettop(L);
    const ProtobufCMessageDescriptor *type = tc_cometbft_rows[entry->row].descriptor;
    for (unsigned i = 0; i < type->n_fields; i++, lua_pop(L, 1))
        if (lua_getfield(L, fields, type->fields[i].name) == LUA_TNIL &&
            find_field(entry->field->descriptor, type->fields[i].name))
            add_field(r, file, entry, type->fields[i].name, type->fields[i].name);
    for (lua_pushnil(L); !r->code && lua_next(L, fields); lua_pop(L, 1)) {
        if (lua_type(L, -2) == LUA_TSTRING && lua_type(L, -1) == LUA_TSTRING)
            add_field(r, file, entry, lua_tostring(L, -2), lua_tostring(L, -1));
        else
            tc_read_mistake(r, tc_protocol_key(file, "fields").text, "names of fields", -1);
    }
    lua_settop(L, fields - 1);
}

/* An entry without `is`. Nothing says that the fork sends it again, so its loss needs a new connection. */
static void add_row(struct tc_protocol_file *file, struct tc_fork_message *entry)
{
    struct tc_fork *fork = file->fork;
    const ProtobufCMessageDescriptor *type = entry->field->descriptor;
    const bool has_height = find_field(type, "height");
    entry->row = (uint8_t)fork->base.row_count++;
    fork->rows[entry->row] = (struct tc_message_row){.name = entry->field->name,
                                                     .kind = TC_KIND_OTHER,
                                                     .descriptor = type,
                                                     .sequence_field = has_height ? "height" : NULL,
                                                     .view_field = find_field(type, "round") ? "round" : NULL,
                                                     .sent_once = has_height};
}

static void refuse_hidden(struct tc_reader *r, struct tc_protocol_file *file, const struct tc_fork_message *entry)
{
    const struct tc_message_row *row = &file->fork->rows[entry->row];
    const char *statement = find_statement(entry->field->descriptor, SEARCH_DEPTH_MAX);
    const bool is_seen =
        row->is_signed || (entry->field_count > 0 && find_statement(row->descriptor, SEARCH_DEPTH_MAX));
    if (statement && !is_seen)
        tc_read_fail(r, tc_protocol_key(file, "").text,
                     "%s holds a proposal or a vote in its field `%s`, which would stay unseen: expected `is` and `at`",
                     entry->field->name, statement);
}

static void read_functions(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_fork_message *entry)
{
    const struct tc_message_row *row = &file->fork->rows[entry->row];
    char into[TC_NAME_MAX] = "";
    entry->fill = tc_protocol_entry(r, file, table, "fill");
    entry->over = tc_protocol_entry(r, file, table, "over");
    tc_read_string(r, table, file->where, "into", into, sizeof into);
    const ProtobufCFieldDescriptor *field = strchr(into, '.') ? NULL : find_field(entry->field->descriptor, into);
    entry->signature = field && tc_fields_type_of(field) == TC_FIELD_BYTES ? field->name : NULL;
    if ((entry->fill && row->kind != TC_KIND_PROPOSE) || (entry->over && !row->is_signed))
        tc_read_fail(r, tc_protocol_key(file, "").text,
                     "%s: expected `fill` only in a proposal, and `over` only in a proposal or a vote",
                     entry->field->name);
    else if ((entry->over || into[0]) && !(entry->over && entry->signature))
        tc_read_fail(r, tc_protocol_key(file, "into").text,
                     "%s: expected the function `over` together with `into`, one of its fields of bytes",
                     entry->field->name);
}

static void read_request(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_fork_message *entry)
{
    struct tc_fork *fork = file->fork;
    uint64_t channel = UINT8_MAX;
    entry->asks = tc_protocol_entry(r, file, table, "asks");
    if (!tc_read_integer(r, table, file->where, "channel", 0, UINT8_MAX, &channel) && !entry->asks)
        return;
    entry->channel = (uint8_t)channel;
    if (!entry->asks || fork->request || entry->field_count > 0 ||
        tc_fork_find(fork, entry->channel, entry->field->id) != entry)
        tc_read_fail(r, tc_protocol_key(file, "asks").text,
                     "%s: expected `asks` in one entry without `is`, together with the `channel` that carries it",
                     entry->field->name);
    fork->request = entry;
    fork->base.ask_for_rest = tc_fork_ask_for_parts;
}

static void read_message(struct tc_reader *r, struct tc_protocol_file *file, int table,
                         const ProtobufCFieldDescriptor *field)
{
    struct tc_fork *fork = file->fork;
    char name[TC_NAME_MAX];
    if (fork->message_count == TC_FORK_MESSAGES_MAX) {
        tc_read_fail(r, "messages", "messages: expected at most %d", TC_FORK_MESSAGES_MAX);
        return;
    }
    struct tc_fork_message *entry = &fork->messages[fork->message_count++];
    entry->field = field;
    snprintf(file->where, sizeof file->where, "messages.%s.", field->name);
    tc_read_api_keys(r, table, "messages", "an entry of `messages`", TC_API_FORK_MESSAGE);
    if (tc_read_string(r, table, "messages", "is", name, sizeof name))
        read_standard(r, file, table, name, entry);
    else
        add_row(file, entry);
    if (!r->code)
        refuse_hidden(r, file, entry);
    if (!r->code)
        read_functions(r, file, table, entry);
    read_request(r, file, table, entry);
    file->where[0] = '\0';
}

static bool has_message(const struct tc_fork *fork, const char *name)
{
    for (uint32_t i = 0; i < fork->message_count; i++)
        if (strcmp(fork->messages[i].field->name, name) == 0)
            return true;
    return false;
}

/* The rows follow the order of the channels and their fields, which is the same in each process. */
static void read_messages(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    lua_State *L = r->L;
    const struct tc_fork *fork = file->fork;
    if (!tc_read_table(r, table, "", "messages", "a table like { have_parts = {} }"))
        return;
    const int messages = lua_gettop(L);
    for (unsigned channel = 0; channel <= UINT8_MAX; channel++) {
        const ProtobufCMessageDescriptor *wrapper = fork->channels[channel];
        for (unsigned i = 0; wrapper && i < wrapper->n_fields && !r->code; i++, lua_settop(L, messages)) {
            const ProtobufCFieldDescriptor *field = &wrapper->fields[i];
            if (field->type == PROTOBUF_C_TYPE_MESSAGE && !tc_fork_find(fork, (uint8_t)channel, field->id) &&
                tc_read_table(r, messages, "messages", field->name, "a table"))
                read_message(r, file, messages + 1, field);
        }
    }
    for (lua_pushnil(L); !r->code && lua_next(L, messages); lua_pop(L, 1))
        if (lua_type(L, -2) != LUA_TSTRING || !has_message(fork, lua_tostring(L, -2)))
            tc_read_mistake(r, "messages", "the name of a message in a type of `channels` as each key", -2);
    lua_settop(L, messages - 1);
}

/* ---- the file ---- */

static void read_setting_names(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    lua_State *L = r->L;
    char text[4096] = "";
    size_t len = 0;
    if (!tc_read_table(r, table, "", "config", "a table like { [\"consensus.timeout_commit\"] = \"consensus.pause\" }"))
        return;
    const int names = lua_gettop(L);
    for (lua_pushnil(L); !r->code && lua_next(L, names); lua_pop(L, 1)) {
        if (lua_type(L, -2) != LUA_TSTRING || lua_type(L, -1) != LUA_TSTRING)
            tc_read_mistake(r, "config", "names of settings", -1);
        else
            len += (size_t)snprintf(text + len, sizeof text - len, "%s=%s\n", lua_tostring(L, -2), lua_tostring(L, -1));
        if (len >= sizeof text)
            tc_read_fail(r, "config", "config: expected at most %zu bytes of names", sizeof text);
    }
    lua_settop(L, names - 1);
    file->fork->base.setting_names = tc_protocol_text(r, file, text);
}

void tc_protocol_fork(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    int choice;
    tc_read_api_keys(r, table, "", "a protocol that extends cometbft", TC_API_FORK);
    tc_read_choice(r, table, "", "extends", &tc_cometbft.name, 1, &choice);
    struct tc_fork *fork = file->fork = calloc(1, sizeof *fork);
    if (!fork) {
        tc_read_fail(r, "", "no memory for a protocol");
        return;
    }
    tc_fork_init(fork);
    fork->host = file;
    fork->call = call_function;
    fork->base.failure = get_failure;
    fork->base.clone = clone_fork;
    fork->base.free_clone = free_clone;
    file->row.built_in = &tc_cometbft;
    file->description.leader = file->description.second = file->description.decided = -1;
    tc_read_string(r, table, "", "summary", file->summary, sizeof file->summary);
    tc_protocol_schema(r, file, table);
    if (file->description.codec && file->description.codec != &tc_proto_codec)
        tc_read_fail(r, "schema", "schema: expected proto { … } in a protocol that extends cometbft");
    if (r->code)
        return;
    fork->schema = file->schema;
    read_channels(r, file, table);
    read_messages(r, file, table);
    read_setting_names(r, file, table);
    fork->signs = tc_protocol_entry(r, file, table, "signs");
    fork->second = tc_protocol_entry(r, file, table, "second");
    fork->block = find_type(file, "types.Block") ? find_type(file, "types.Block") : find_type(file, "Block");
    if (fork->second && !fork->block)
        tc_read_fail(r, "second", "second: expected the fork's type Block in `schema`, as in types/block.proto");
}

struct tc_protocol *tc_protocol_file_make(struct tc_protocol_file *file)
{
    file->protocol = tc_described_new(&file->description);
    if (!file->protocol)
        return NULL;
    if (!file->fork)
        return file->made_protocol = &file->protocol->base;
    file->fork->base.name = file->name;
    file->fork->base.summary = file->summary;
    file->fork->base.files = file->protocol->base.files;
    return file->made_protocol = &file->fork->base;
}
