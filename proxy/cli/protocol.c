/* turncoat protocol FILE --trace CAPTURE: holds a protocol file against recorded messages, row by row.
 * turncoat protocol --new FILE.proto: writes a protocol file to start from. */
#include "command.h"

#include "lua/config/protocol_file.h"
#include "proxy/attach/keys.h"
#include "proxy/base/names.h"
#include "proxy/capture/calls.h"
#include "proxy/capture/read.h"
#include "proxy/cluster/open.h"
#include "proxy/diagnose/unread.h"
#include "proxy/wire/described/described.h"
#include "proxy/wire/schema/proto.h"
#include "reference/protocol/fields.h"
#include "reference/protocol/transport.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARENA_MAX ((size_t)64 << 20)

/* One direction of a recorded stream. */
struct side {
    struct tc_bytes bytes;
    bool is_lost;   /* bytes are missing, or no frame begins here */
    bool has_begun; /* there were bytes */
};

struct trace {
    struct tc_described *protocol;
    struct tc_protocol_env env;
    struct tc_cluster cluster;
    struct tc_arena arena;
    struct side *sides;              /* two for each slot of the capture */
    struct tc_capture_calls **calls; /* one for each, where the stream is HTTP */
    uint64_t frames, undecoded, unframed;
    uint8_t first[24]; /* of the first bytes that begin no frame, or of the first frame that does not decode */
    size_t first_len;
};

static void keep_first(struct trace *t, struct tc_slice bytes)
{
    if (t->first_len > 0)
        return;
    t->first_len = bytes.len < sizeof t->first ? bytes.len : sizeof t->first;
    memcpy(t->first, bytes.data, t->first_len);
}

static void examine_message(struct trace *t, struct tc_slice frame)
{
    struct tc_message m = {.from = TC_NODE_NONE, .to = TC_NODE_NONE};
    t->frames++;
    if (tc_protocol_decode(&t->protocol->base, &t->env, frame, &t->arena, &m) == 0)
        return; /* tc_described_audit has counted it */
    t->undecoded++;
    keep_first(t, frame);
}

/* A frame, and each of its messages if there are several. */
static void examine_frame(struct trace *t, struct tc_slice frame)
{
    const struct tc_protocol *protocol = &t->protocol->base;
    struct tc_slice *frames = &frame;
    size_t count = 1;
    tc_arena_reset(&t->arena);
    if (!protocol->split || !protocol->split(protocol, frame, &t->arena, &frames, &count)) {
        frames = &frame;
        count = 1;
    }
    for (size_t i = 0; i < count; i++)
        examine_message(t, frames[i]);
}

/* Takes all whole frames off the side. */
static void cut_frames(struct trace *t, struct side *side)
{
    const struct tc_protocol *protocol = &t->protocol->base;
    size_t used = 0;
    while (used < side->bytes.len && !side->is_lost) {
        const struct tc_slice rest = {side->bytes.data + used, side->bytes.len - used};
        const int64_t len = protocol->frame(protocol, rest);
        if (len == TC_FRAME_PARTIAL && rest.len < TC_FRAME_MAX)
            break;
        side->is_lost = len <= 0 || (size_t)len > rest.len;
        if (side->is_lost) {
            t->unframed++;
            keep_first(t, rest);
        } else {
            examine_frame(t, (struct tc_slice){rest.data, (size_t)len});
            used += (size_t)len;
        }
    }
    tc_bytes_drop(&side->bytes, side->is_lost ? side->bytes.len : used);
}

/* A run's own trace has a frame for each call; elsewhere there is the HTTP itself, which begins with none. */
static int open_calls(struct trace *t, const struct tc_capture_segment *segment)
{
    const struct tc_description *d = t->protocol->description;
    struct tc_capture_calls **calls = &t->calls[segment->slot];
    const struct side *sides = &t->sides[2 * segment->slot];
    if (*calls || !d->transport || sides[0].has_begun || sides[1].has_begun ||
        (segment->from_client && t->protocol->base.frame(&t->protocol->base, segment->bytes) != TC_FRAME_MALFORMED))
        return 0;
    *calls = tc_capture_calls_new(d->transport, &d->http);
    return *calls ? 0 : TC_EMEMORY;
}

/* Adds the bytes, or the frames that they complete. */
static int take_bytes(struct trace *t, const struct tc_capture_segment *segment, struct side *side)
{
    struct tc_error err = {0};
    int status = open_calls(t, segment);
    side->has_begun = true;
    if (status != 0 || !t->calls[segment->slot])
        return status != 0 ? status : tc_bytes_append(&side->bytes, segment->bytes);
    status = tc_capture_calls_read(t->calls[segment->slot], !segment->from_client, segment->bytes, &side->bytes, &err);
    if (status == 0 || status == TC_EMEMORY)
        return status;
    side->is_lost = true;
    t->unframed++;
    keep_first(t, segment->bytes);
    return 0;
}

static void begin_stream(struct trace *t, const struct tc_capture_segment *segment)
{
    struct side *sides = &t->sides[2 * segment->slot];
    for (size_t i = 0; i < 2; i++) {
        sides[i].bytes.len = 0;
        sides[i].is_lost = segment->middle;
        sides[i].has_begun = false;
    }
    tc_capture_calls_free(t->calls[segment->slot]);
    t->calls[segment->slot] = NULL;
}

static int take_segment(void *self, const struct tc_capture_segment *segment)
{
    struct trace *t = self;
    struct side *sides = &t->sides[2 * segment->slot], *side = &sides[segment->from_client];
    if (segment->begins)
        begin_stream(t, segment);
    side->is_lost |= segment->gap;
    if (side->is_lost)
        return 0;
    if (segment->bytes.len > 0 && take_bytes(t, segment, side) != 0)
        return TC_EMEMORY;
    cut_frames(t, side);
    for (size_t i = 0; segment->closed && t->protocol->base.is_whole_connection && i < 2; i++) {
        struct side *ended = &sides[i];
        if ((ended != side && !segment->reset) || ended->bytes.len == 0)
            continue;
        examine_frame(t, tc_bytes_slice(&ended->bytes));
        ended->bytes.len = 0;
    }
    return 0;
}

/* ---- what was found ---- */

static void print_bytes(const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++)
        printf(" %02x", bytes[i]);
    putchar('\n');
}

static void print_row(const struct tc_message_row *row, const struct tc_audit *audit, bool is_signed)
{
    char kind[64], encoded[32] = "", signatures[96] = "";
    snprintf(kind, sizeof kind, "%s%s%s", tc_kind_name(row->kind), row->phase ? " " : "", tc_phase_name(row->phase));
    if (audit->encoded > 0 && audit->identical == audit->encoded)
        snprintf(encoded, sizeof encoded, "identical");
    else if (audit->encoded > 0)
        snprintf(encoded, sizeof encoded, "%" PRIu64 " differ", audit->encoded - audit->identical);
    else if (audit->messages > 0)
        snprintf(encoded, sizeof encoded, "in others");
    if (audit->messages > 0 && !is_signed)
        snprintf(signatures, sizeof signatures, "not signed");
    else if (audit->messages > 0)
        snprintf(signatures, sizeof signatures, "%" PRIu64 " right, %" PRIu64 " wrong%s", audit->verified,
                 audit->refused, audit->unknown > 0 ? ", others without a key" : "");
    printf("%-28s %-14s %9" PRIu64 "  %-12s %s\n", row->name, kind, audit->messages, encoded, signatures);
    if (audit->identical < audit->encoded) {
        printf("    the first that differs when it is encoded again begins with");
        print_bytes(audit->wrong, audit->wrong_len);
    }
}

/* Prints the table. False: something is wrong with the description. */
static bool print_audits(const struct trace *t)
{
    const struct tc_described *p = t->protocol;
    const struct tc_description *d = p->description;
    bool is_right = t->undecoded == 0 && t->unframed == 0;
    uint64_t matched = 0;
    char unread[TC_UNREAD_SIZE];
    printf("%-28s %-14s %9s  %-12s %s\n", "row", "says", "messages", "encoded", "signatures");
    for (uint32_t i = 1; i <= d->says_count; i++) {
        const struct tc_audit *audit = &p->audits[i];
        print_row(&d->rows[i], audit, d->says[i - 1].signing.given);
        matched += audit->messages;
        is_right &= audit->identical == audit->encoded && audit->refused == 0;
    }
    if (p->audits[0].messages > 0)
        print_row(&(struct tc_message_row){.name = "(no row)"}, &p->audits[0], false);
    if (t->undecoded + t->unframed > 0) {
        printf("\n%" PRIu64 " messages do not decode, %" PRIu64 " streams have bytes that begin no message; the first:",
               t->undecoded, t->unframed);
        print_bytes(t->first, t->first_len);
    }
    if (p->error.code)
        printf("\nerror     %s\n", p->error.text);
    const bool has_unread = tc_run_described_unread(p, unread) != NULL;
    if (has_unread)
        printf("\nnot read  %s\n", unread);
    return is_right && !has_unread && matched > 0 && p->error.code == 0;
}

static int examine_trace(struct trace *t, const char *path, struct tc_error *err)
{
    struct tc_capture_counts counts = {0};
    int status = TC_EMEMORY;
    t->sides = calloc((size_t)2 * TC_CAPTURE_SLOTS_MAX, sizeof *t->sides);
    t->calls = calloc(TC_CAPTURE_SLOTS_MAX, sizeof(struct tc_capture_calls *));
    if (t->sides && t->calls)
        status = tc_capture_read(path, take_segment, t, &counts, err);
    for (size_t i = 0; t->sides && i < 2 * (size_t)TC_CAPTURE_SLOTS_MAX; i++)
        tc_bytes_free(&t->sides[i].bytes);
    for (size_t i = 0; t->calls && i < TC_CAPTURE_SLOTS_MAX; i++)
        tc_capture_calls_free(t->calls[i]);
    free(t->sides);
    free(t->calls);
    return status == TC_EMEMORY ? tc_error_set(err, status, "no memory to read %s", path) : status;
}

/* The protocol that the operand or the cluster file names, and the cluster's keys. */
static int open_protocol(const struct tc_arguments *a, struct trace *t, const struct tc_protocol **protocol,
                         struct tc_error *err)
{
    static struct tc_scenario scenario;
    const char *cluster = tc_arguments_text(a, TC_OPTION_CLUSTER, NULL), *lua_dir = tc_command_lua_dir(a);
    int status = 0;
    if (cluster)
        status = tc_cluster_open(lua_dir, cluster, false, &scenario.cluster, err);
    if (status == 0 && a->operand_count > 0)
        status = tc_protocol_file_load(lua_dir, a->operands[0], ".", protocol, err);
    else if (status == 0)
        *protocol = tc_protocol_find(scenario.cluster.protocol);
    if (status < 0 || !cluster)
        return status;
    t->cluster = scenario.cluster.cluster;
    t->env.keys = tc_keyring_new(TC_SCHEME_ED25519);
    return t->env.keys ? tc_run_read_keys(&scenario, *protocol, t->env.keys, err)
                       : tc_error_set(err, TC_EMEMORY, "no memory for keys");
}

static int compare_trace(const struct tc_arguments *a, const char *path, struct tc_error *err)
{
    const struct tc_protocol *protocol = NULL;
    struct trace t = {.cluster = {.n = 4}};
    int status = open_protocol(a, &t, &protocol, err);
    t.protocol = tc_described_of(protocol);
    if (status == 0 && !t.protocol)
        status = tc_error_set(err, TC_EUSAGE, "expected a protocol file, found the built-in protocol '%s'",
                              protocol ? protocol->name : "");
    if (status == 0) {
        tc_cluster_defaults(&t.cluster);
        t.protocol->audit_max = UINT64_MAX;
        t.env.cluster = &t.cluster;
        tc_arena_init(&t.arena, ARENA_MAX);
        status = examine_trace(&t, path, err);
        tc_arena_free(&t.arena);
    }
    if (status == 0)
        status = print_audits(&t) ? 0 : 1;
    tc_keyring_free(t.env.keys);
    return status;
}

/* ---- a file to start from ---- */

struct proto_file {
    const char *folder; /* of the first file, where imports are looked for */
    char *text;
};

static int read_proto(void *self, const char *name, struct tc_slice *text)
{
    struct proto_file *file = self;
    char path[1024];
    snprintf(path, sizeof path, "%s%s", name[0] == '/' ? "" : file->folder, name);
    free(file->text);
    file->text = NULL;
    FILE *stream = fopen(path, "re");
    size_t len = 0;
    if (!stream)
        return TC_ENOT_FOUND;
    file->text = malloc(TC_PROTO_FILE_SIZE_MAX);
    if (file->text)
        len = fread(file->text, 1, TC_PROTO_FILE_SIZE_MAX, stream);
    fclose(stream);
    *text = (struct tc_slice){(const uint8_t *)file->text, len};
    return file->text ? 0 : TC_EMEMORY;
}

/* Prints a protocol file with a row for each message type. */
static int write_new(const char *path, struct tc_error *err)
{
    char folder[512] = "", *rows;
    struct proto_file file = {.folder = folder};
    const struct tc_proto_source source = {read_proto, &file};
    const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
    struct tc_schema *schema;
    snprintf(folder, sizeof folder, "%.*s", (int)(name - path), path);
    const int status = tc_proto_load(&source, &name, 1, &schema, err);
    free(file.text);
    if (status < 0)
        return status;
    const size_t size = tc_proto_skeleton(schema, NULL, 0) + 1;
    rows = malloc(size);
    if (rows) {
        tc_proto_skeleton(schema, rows, size);
        printf("-- Describes the protocol of %s for turncoat. Uncomment the rows that matter; 'turncoat help api' "
               "explains\n"
               "-- the entries. To hold this file against recorded messages:\n"
               "--   turncoat protocol FILE.lua --trace seen.pcap\n"
               "return protocol \"%.*s\" {\n"
               "  schema  = proto { \"%s\" },\n"
               "  frame   = length { bytes = 4 },   -- or link = http { } or grpc { }\n"
               "%s"
               "  -- second = function(m, c) … end,         another proposal for the same place, for attacks that "
               "equivocate\n"
               "  -- decided = log(\"decided (%%d+) (%%x+)\", function(sequence, value)\n"
               "  --   return { sequence = tonumber(sequence), value = from_hex(value) }\n"
               "  -- end),\n"
               "}\n",
               name, (int)strcspn(name, "."), name, name, rows);
    }
    free(rows);
    tc_proto_codec.free(schema);
    return rows ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the rows");
}

int tc_command_protocol(const struct tc_arguments *a, struct tc_error *err)
{
    const char *trace = tc_arguments_text(a, TC_OPTION_TRACE, NULL);
    if (tc_arguments_has(a, TC_OPTION_NEW) && a->operand_count == 1)
        return write_new(a->operands[0], err);
    if (trace && a->operand_count + tc_arguments_has(a, TC_OPTION_CLUSTER) > 0 && a->operand_count < 2)
        return compare_trace(a, trace, err);
    return tc_error_set(err, TC_EUSAGE, "expected: turncoat protocol FILE --trace CAPTURE, or --new FILE.proto");
}
