#include "parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "line.h"
#include "proxy/base/characters.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/protocol/protocol.h"
#include "proxy/protocol/transactions.h"
#include "reports/result_read.h"
#include "reports/story/disk.h"

/* The recorder writes numbers above 63 bits as hexadecimal texts; other programs may write any number as one. */
static bool read_uint(const json_t *value, uint64_t *out)
{
    const char *text = json_string_value(value);
    char *end;
    *out = json_integer_value(value) > 0 ? (uint64_t)json_integer_value(value) : 0;
    if (!text || *text < '0' || *text > '9')
        return json_is_integer(value) && json_integer_value(value) >= 0;
    *out = strtoull(text, &end, strncmp(text, "0x", 2) == 0 ? 16 : 10);
    return *end == 0;
}

uint64_t tc_record_number(const json_t *line, const char *name)
{
    uint64_t value;
    return read_uint(json_object_get(line, name), &value) ? value : 0;
}

uint16_t tc_record_node(const json_t *line, const char *name)
{
    uint64_t value;
    return read_uint(json_object_get(line, name), &value) && value < TC_NODES_MAX ? (uint16_t)value : TC_NODE_NONE;
}

/* Members that are read as 0 or false if they have another type. The operations in "ops" have them, too. */
static const char *const numbers[] = {"t",     "id",     "ns",     "node",       "peer",       "view",     "seq",
                                      "index", "count",  "power",  "member",     "accused",    "of_view",  "of_seq",
                                      "ts",    "client", "bitten", "timeout_ns", "latency_ns", "healed_ns"};
static const char *const truths[] = {"active", "ok", "fresh", "asked", "away", "unchecked", "not_carried", "shortened"};

static const char *find_wrong(const json_t *object, const char **expected)
{
    uint64_t number;
    *expected = "a number";
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        const json_t *value = json_object_get(object, numbers[i]);
        if (value && !read_uint(value, &number))
            return numbers[i];
    }
    *expected = "true or false";
    for (size_t i = 0; i < sizeof truths / sizeof *truths; i++) {
        const json_t *value = json_object_get(object, truths[i]);
        if (value && !json_is_boolean(value))
            return truths[i];
    }
    return NULL;
}

const char *tc_record_wrong(const json_t *line, const char **expected)
{
    const char *wrong = find_wrong(line, expected);
    TC_JSON_EACH (operation, json_object_get(line, "ops"))
        if (!wrong)
            wrong = find_wrong(operation, expected);
    if (!wrong && !json_object_get(line, "t"))
        *expected = "a number";
    return wrong || json_object_get(line, "t") ? wrong : "t";
}

static const char *copy_string(const json_t *line, const char *name)
{
    return json_string_value(json_object_get(line, name));
}

static bool parse_hex(const char *text, uint8_t *out, size_t size)
{
    return tc_hex_read(text, out, size) && text[2 * size] == 0;
}

static void parse_value(const json_t *line, const char *name, struct tc_value *value)
{
    const char *text = copy_string(line, name);
    *value = (struct tc_value){.state = TC_VALUE_ABSENT};
    if (text && strcmp(text, "nil") == 0)
        value->state = TC_VALUE_NIL;
    else if (text && parse_hex(text, value->bytes, sizeof value->bytes))
        value->state = TC_VALUE_BYTES;
}

static struct tc_slice parse_bytes(const json_t *line, const char *name, struct tc_arena *arena)
{
    const char *text = copy_string(line, name);
    size_t len = text ? strlen(text) / 2 : 0;
    uint8_t *bytes = len ? tc_arena_alloc(arena, len) : NULL;
    return bytes && parse_hex(text, bytes, len) ? (struct tc_slice){bytes, len} : (struct tc_slice){NULL, 0};
}

static void parse_nodes(const json_t *line, const char *name, struct tc_nodeset *set)
{
    TC_JSON_EACH (item, json_object_get(line, name)) {
        uint64_t node;
        if (read_uint(item, &node) && node < TC_NODES_MAX)
            tc_nodeset_add(set, (uint32_t)node);
    }
}

static bool parse_executed(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    const char *origin = copy_string(line, "origin");
    const json_t *list = json_object_get(line, "ops");
    size_t count = json_array_size(list);
    struct tc_operation *operations = count ? tc_arena_alloc(arena, count * sizeof *operations) : NULL;
    o->executed.view = tc_record_number(line, "view");
    o->executed.sequence = tc_record_number(line, "seq");
    parse_value(line, "digest", &o->executed.value);
    o->executed.is_shortened = json_is_true(json_object_get(line, "shortened"));
    parse_value(line, "state", &o->executed.state);
    while (origin && o->executed.origin < TC_EXEC_TENTATIVE &&
           strcmp(origin, tc_execution_origin_name(o->executed.origin)) != 0)
        o->executed.origin = (enum tc_execution_origin)(o->executed.origin + 1);
    for (size_t i = 0; operations && i < count; i++) {
        const json_t *op = json_array_get(list, i);
        const char *digest = copy_string(op, "digest");
        operations[i] = (struct tc_operation){.client = tc_record_node(op, "client"),
                                              .timestamp = tc_record_number(op, "ts"),
                                              .fresh = json_is_true(json_object_get(op, "fresh"))};
        if (digest && !parse_hex(digest, operations[i].digest, sizeof operations[i].digest))
            memset(operations[i].digest, 0, sizeof operations[i].digest);
    }
    o->executed.operations = operations;
    o->executed.operation_count = (uint32_t)count;
    return operations || count == 0;
}

static void parse_client(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    o->client.timestamp = tc_record_number(line, "ts");
    parse_value(line, "digest", &o->client.digest);
    o->client.operation = parse_bytes(line, "op", arena);
    o->client.result = parse_bytes(line, "result", arena);
    o->client.latency_ns = tc_record_number(line, "latency_ns");
    o->client.ok = json_is_true(json_object_get(line, "ok"));
}

static void parse_faults(const json_t *line, struct tc_faults *f)
{
    parse_nodes(line, "signed_for", &f->signed_for);
    parse_nodes(line, "liveness", &f->liveness);
    parse_nodes(line, "wiped", &f->wiped);
    parse_nodes(line, "down", &f->down);
    parse_nodes(line, "missing", &f->missing);
    parse_nodes(line, "joining", &f->joining);
    parse_nodes(line, "disk_failed", &f->disk_failed);
    f->healed_ns = json_object_get(line, "healed_ns") ? tc_record_number(line, "healed_ns") : TC_NEVER_NS;
    f->effective = tc_record_number(line, "bitten");
    f->active = json_is_true(json_object_get(line, "active"));
    f->away = json_is_true(json_object_get(line, "away"));
    f->is_settling = json_is_true(json_object_get(line, "settling"));
}

static enum tc_how parse_join(const json_t *line)
{
    const char *word = json_string_value(json_object_get(line, "join"));
    const int how = word ? tc_how_parse(TC_JOIN, word) : -1;
    return how < 0 ? TC_HOW_ANY : (enum tc_how)how;
}

static void parse_member(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    const struct tc_slice key = parse_bytes(line, "key", arena);
    o->member.sequence = tc_record_number(line, "seq");
    o->member.index = (uint32_t)tc_record_number(line, "index");
    o->member.count = (uint32_t)tc_record_number(line, "count");
    o->member.power = tc_record_number(line, "power");
    o->member.node = tc_record_node(line, "member");
    if (key.len == sizeof o->member.public_key)
        memcpy(o->member.public_key, key.data, key.len);
}

/* The record contains the accused replica but not the votes, so this makes a message with one statement and one vote,
 * which proves nothing. */
static void parse_accused(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    struct tc_message *message = tc_arena_alloc(arena, sizeof *message);
    struct tc_statement *statements = tc_arena_alloc(arena, 2 * sizeof *statements);
    o->accused.sequence = tc_record_number(line, "seq");
    parse_value(line, "digest", &o->accused.block);
    o->accused.unchecked = json_is_true(json_object_get(line, "unchecked"));
    if (!message || !statements || tc_record_node(line, "accused") == TC_NODE_NONE)
        return;
    statements[0] = (struct tc_statement){.signer = TC_NODE_NONE, .parent = 0xffff};
    statements[1] = (struct tc_statement){.kind = TC_KIND_VOTE, .origin = TC_ORIGIN_EMBEDDED};
    statements[1].signer = tc_record_node(line, "accused");
    statements[1].view = tc_record_number(line, "of_view");
    statements[1].sequence = tc_record_number(line, "of_seq");
    *message = (struct tc_message){.from = o->node, .to = TC_NODE_NONE, .type = "", .statements = statements};
    message->statement_count = 2;
    o->accused.message = message;
}

static bool parse_disk(const json_t *line, struct tc_observation *o)
{
    o->disk.offset = tc_record_number(line, "offset");
    o->disk.bytes = tc_record_number(line, "bytes");
    o->disk.verb = tc_verb_parse(tc_json_string(line, "fault"));
    while (o->disk.change < TC_DISK_CHANGE_COUNT &&
           strcmp(tc_disk_change_name(o->disk.change), tc_json_string(line, "change")) != 0)
        o->disk.change++;
    for (enum tc_disk_call call = 0; call < TC_DISK_CALL_COUNT; call++)
        if (strcmp(tc_disk_call_name(call), tc_json_string(line, "call")) == 0)
            o->disk.call = call;
    return o->disk.verb != TC_FORWARD && o->disk.change < TC_DISK_CHANGE_COUNT;
}

static bool parse_phase(const json_t *line, struct tc_observation *o)
{
    const char *phase = copy_string(line, "phase");
    for (int i = 0; phase && i < TC_RUN_PHASE_COUNT; i++) {
        o->phase.phase = (enum tc_run_phase)i;
        if (strcmp(phase, tc_run_phase_name(o->phase.phase)) == 0)
            return true;
    }
    return false;
}

/* The member's text in the arena; "" if it has none, or there is no room. */
static const char *keep_string(const json_t *line, const char *name, struct tc_arena *arena)
{
    const char *text = copy_string(line, name);
    const uint8_t *copy =
        text ? tc_arena_copy(arena, (struct tc_slice){(const uint8_t *)text, strlen(text) + 1}).data : NULL;
    return copy ? (const char *)copy : "";
}

static bool parse_history(const json_t *line, struct tc_history_entry *h)
{
    uint64_t *const words[] = {&h->client, &h->call_at, &h->return_at, &h->key, &h->value, &h->expected, &h->result};
    const char *at = copy_string(line, "words"), *client = copy_string(line, "name"), *key = copy_string(line, "key");
    char *end;
    if (!at || tc_record_number(line, "code") > TC_KV_COMPARE_AND_SWAP)
        return false;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++, at = end) {
        *words[i] = strtoull(at, &end, 16);
        if (end == at)
            return false;
    }
    snprintf(h->client_name, sizeof h->client_name, "%s", client ? client : "");
    snprintf(h->key_name, sizeof h->key_name, "%s", key ? key : "");
    h->code = (uint8_t)tc_record_number(line, "code");
    h->has_call = json_is_true(json_object_get(line, "called"));
    h->has_return = json_is_true(json_object_get(line, "returned"));
    h->is_unknown = !json_is_true(json_object_get(line, "ok"));
    h->has_found = json_is_boolean(json_object_get(line, "found"));
    h->found = json_is_true(json_object_get(line, "found"));
    return true;
}

static void parse_exit(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    const char *kind = copy_string(line, "kind");
    o->exit.status = (int)json_integer_value(json_object_get(line, "status"));
    o->exit.asked = json_is_true(json_object_get(line, "asked"));
    o->exit.is_endless = kind && strcmp(kind, TC_RECORD_ENDLESS) == 0;
    o->exit.is_disk_full = kind && strcmp(kind, TC_RECORD_DISK_FULL) == 0;
    o->exit.message = keep_string(line, "message", arena);
    o->exit.place = keep_string(line, "place", arena);
}

static void parse_start(const json_t *line, struct tc_observation *o)
{
    const enum tc_verb verb = tc_verb_parse(copy_string(line, "kind"));
    if (tc_action_has(verb, TC_ERASES | TC_NEEDS_PROGRAMS))
        o->erased_by = verb;
}

static bool parse_transaction(const json_t *line, struct tc_observation *o)
{
    const char *stage = copy_string(line, "stage");
    parse_value(line, "hash", &o->transaction.hash);
    o->transaction.bytes = (uint32_t)tc_record_number(line, "bytes");
    for (o->transaction.stage = 0; stage && o->transaction.stage < TC_TRANSACTION_STAGE_COUNT; o->transaction.stage++)
        if (strcmp(stage, tc_transaction_stage_name(o->transaction.stage)) == 0)
            return true;
    return false;
}

/* False if the note's table is no object or list, or does not fit into the arena. */
static bool parse_note(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    const json_t *table = json_object_get(line, "table");
    o->note.kind = (uint8_t)tc_note_kind_parse(copy_string(line, "kind"));
    if (!table)
        return true;
    const size_t len = json_dumpb(table, NULL, 0, JSON_COMPACT);
    char *text = len > 0 ? tc_arena_alloc(arena, len + 1) : NULL;
    if (!text || json_dumpb(table, text, len, JSON_COMPACT) != len)
        return false;
    text[len] = '\0';
    o->note.name = keep_string(line, "name", arena);
    o->note.table = text;
    return true;
}

static bool parse_outage(const json_t *line, struct tc_observation *o)
{
    const char *event = copy_string(line, "event");
    while (event && o->outage.event < TC_OUTAGE_EVENT_COUNT &&
           strcmp(event, tc_outage_event_name(o->outage.event)) != 0)
        o->outage.event++;
    o->outage.began_ns = tc_record_number(line, "began_ns");
    o->outage.end_ns = tc_record_number(line, "end_ns");
    o->outage.is_directed = json_is_true(json_object_get(line, "directed"));
    o->outage.dials = tc_record_number(line, "dials");
    o->outage.dialled_ns = tc_record_number(line, "dialled_ns");
    o->outage.pause_ns = tc_record_number(line, "pause_ns");
    return event && o->outage.event < TC_OUTAGE_EVENT_COUNT;
}

static bool parse_clock(const json_t *line, struct tc_observation *o)
{
    o->clock.sequence = tc_record_number(line, "seq");
    o->clock.carried_ns = (int64_t)tc_record_number(line, "time_ns");
    o->clock.true_ns = (int64_t)tc_record_number(line, "true_ns");
    o->clock.is_wrong = json_is_true(json_object_get(line, "wrong"));
    return o->node != TC_NODE_NONE;
}

static bool parse_details(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    switch (o->kind) {
    case TC_OBS_EXECUTED:
        return parse_executed(line, arena, o);
    case TC_OBS_VIEW:
        o->view.view = tc_record_number(line, "view");
        o->view.active = json_is_true(json_object_get(line, "active"));
        o->view.timeout_ns = tc_record_number(line, "timeout_ns");
        return true;
    case TC_OBS_DISK:
        return parse_disk(line, o);
    case TC_OBS_STABLE:
        o->stable.sequence = tc_record_number(line, "seq");
        parse_value(line, "state", &o->stable.state);
        return true;
    case TC_OBS_REQUESTED:
    case TC_OBS_REPLIED:
        parse_client(line, arena, o);
        return true;
    case TC_OBS_NODE_EXIT:
    case TC_OBS_PANICKED:
    case TC_OBS_HALTED:
        parse_exit(line, arena, o);
        return true;
    case TC_OBS_NODE_UP:
        o->joins_by = parse_join(line);
        parse_start(line, o);
        return true;
    case TC_OBS_PHASE:
        return parse_phase(line, o);
    case TC_OBS_FAULTS:
        parse_faults(line, &o->faults);
        return true;
    case TC_OBS_TRANSACTION:
        return parse_transaction(line, o);
    case TC_OBS_OUTAGE:
        return parse_outage(line, o);
    case TC_OBS_UNDECODED:
        o->undecoded.bytes = tc_record_number(line, "bytes");
        o->undecoded.is_datagram = json_is_true(json_object_get(line, "datagram"));
        return true;
    case TC_OBS_CLOCK:
        return parse_clock(line, o);
    case TC_OBS_MEMBER:
        parse_member(line, arena, o);
        return true;
    case TC_OBS_HISTORY:
        return parse_history(line, &o->history);
    case TC_OBS_ACCUSED:
        parse_accused(line, arena, o);
        return true;
    case TC_OBS_CHECK:
        o->check.name = keep_string(line, "name", arena);
        return tc_outcome_parse(copy_string(line, "outcome"), &o->check.outcome);
    case TC_OBS_OVERFLOW:
        o->not_carried = json_is_true(json_object_get(line, "not_carried"));
        return parse_note(line, arena, o);
    case TC_OBS_NOTE:
        return parse_note(line, arena, o);
    default:
        return true;
    }
}

int tc_record_kind(const json_t *line)
{
    const char *kind = copy_string(line, "e");
    for (int i = 0; kind && i < TC_OBS_COUNT; i++)
        if (strcmp(kind, tc_observation_name((enum tc_observation_kind)i)) == 0)
            return i;
    return -1;
}

int tc_record_check_kind(const json_t *line, const char *path, uint64_t number, struct tc_error *err)
{
    const char *kind = tc_json_string(line, "e");
    if (strcmp(kind, "format") == 0)
        return tc_json_check_format(line, "format", TC_FORMAT_OBSERVATIONS, path, err);
    if (tc_record_kind(line) >= 0 || strcmp(kind, "wall") == 0 || strcmp(kind, "end") == 0)
        return 0;
    return tc_error_set(err, TC_EMALFORMED,
                        "%s:%llu: expected a kind of observation as \"e\", found \"%.40s\". If a newer version wrote "
                        "the file, upgrade turncoat",
                        path, (unsigned long long)number, kind);
}

bool tc_record_parse(const json_t *line, struct tc_arena *arena, struct tc_observation *o)
{
    const int found = tc_record_kind(line);
    memset(o, 0, sizeof *o);
    if (found < 0 || found == TC_OBS_MESSAGE)
        return false;
    o->kind = (enum tc_observation_kind)found;
    o->time_ns = tc_record_number(line, "t");
    o->id = tc_record_number(line, "id");
    o->node = tc_record_node(line, "node");
    o->peer = tc_record_node(line, "peer");
    o->incarnation = (uint32_t)tc_record_number(line, "incarnation");
    o->text = keep_string(line, "text", arena);
    return parse_details(line, arena, o);
}
