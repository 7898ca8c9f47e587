/* Decodes a channel's message into statements.
 *
 *    0                   4         5
 *   +-------------------+---------+------------------------------------+
 *   | length, big-endian| channel | wrapper: one field, the message    |
 *   +-------------------+---------+------------------------------------+
 *
 * The wrapper is a protobuf oneof: tag, length, body. Proposals and votes are nested one level deeper.
 *
 * A proposal that was gathered with its block (protocol_second.c) consists of several frames: the proposal, then the
 * block parts, which become embedded statements.
 *
 * If a message carries evidence (channel 38, a block-response, a block that fits into one part), the two votes of the
 * accused validator become embedded statements; the value of their parent is the block's hash. The commits of a
 * block-response follow them (protocol_commit.c). */
#include "block.h"
#include "fork.h"
#include "protocol_parts.h"
#include "proxy/base/cursor.h"
#include "proxy/base/random.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/wire.h"
#include "proxy/wire/link/mconnection.h"

#include <stdio.h>
#include <string.h>

#define EVIDENCE_MAX          1024 /* pieces of evidence read from a message */
#define GATHERED_EVIDENCE_MAX 16   /* … from a gathered proposal */
#define PARENT_NONE           0xffffu

static uint32_t get_group(uint8_t channel)
{
    if (channel >= 0x20 && channel <= 0x23)
        return TC_COMETBFT_CONSENSUS;
    return channel == 0x61 ? TC_COMETBFT_STATESYNC : channel;
}

/* Reads the wrapper's only field. */
static bool read_wrapper(struct tc_slice bytes, uint32_t *number, struct tc_slice *body)
{
    struct tc_cursor c = tc_cursor_over(bytes);
    const uint64_t tag = tc_cursor_varint(&c), len = tc_cursor_varint(&c);
    if (!tc_cursor_ok(&c) || (tag & 7) != 2 || tag >> 3 > 0xff || len != tc_cursor_left(&c))
        return false;
    *number = (uint32_t)(tag >> 3);
    *body = tc_cursor_rest(&c);
    return true;
}

static bool is_nested(uint32_t wire_type)
{
    return wire_type == TC_COMETBFT_TYPE_PROPOSAL || wire_type == TC_COMETBFT_TYPE_VOTE;
}

/* ---- protocol-independent fields ---- */

/* Reads a vote or proposal. A validator may sign one proposal and one vote of each type for a height and round, which
 * is the slot. */
static void read_signed(struct tc_statement *s, int64_t height, int32_t round, const Cometbft__BlockID *id,
                        ProtobufCBinaryData signature)
{
    s->has_sequence = s->has_view = true;
    s->sequence = (uint64_t)height;
    s->view = (uint32_t)round;
    s->value.state = TC_VALUE_NIL;
    if (id && id->hash.len == TC_VALUE_SIZE) {
        s->value.state = TC_VALUE_BYTES;
        memcpy(s->value.bytes, id->hash.data, TC_VALUE_SIZE);
    }
    const uint64_t slot = tc_random_mix(tc_random_mix(s->type + UINT64_C(1), s->sequence), s->view);
    s->slot = slot ? slot : 1;
    s->signature = tc_wire_slice(signature);
}

/* Most consensus messages have fields for height and round, which the table names. */
static void read_by_name(const struct tc_message_row *row, struct tc_statement *s)
{
    struct tc_field_value value;
    if (row->sequence_field && tc_fields_get(s->fields, row->sequence_field, 0, &value) == 0) {
        s->has_sequence = true;
        s->sequence = value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value;
    }
    if (row->view_field && tc_fields_get(s->fields, row->view_field, 0, &value) == 0) {
        s->has_view = true;
        s->view = (uint32_t)(value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value);
    }
}

static void read_neutral(const struct tc_message_row *row, struct tc_statement *s)
{
    s->kind = row->kind;
    s->phase = row->phase;
    s->signer = TC_NODE_NONE;
    if (row->wire_type == TC_COMETBFT_TYPE_VOTE) {
        const Cometbft__Vote *vote = s->fields.base;
        read_signed(s, vote->height, vote->round, vote->block_id, vote->signature);
    } else if (row->wire_type == TC_COMETBFT_TYPE_PROPOSAL) {
        const Cometbft__Proposal *proposal = s->fields.base;
        read_signed(s, proposal->height, proposal->round, proposal->block_id, proposal->signature);
    } else {
        read_by_name(row, s);
    }
}

void tc_cometbft_read_neutral(struct tc_statement *s)
{
    read_neutral(&tc_cometbft_rows[s->type], s);
}

/* ---- evidence ---- */

/* Evidence, and the hash of the block that contains it; ABSENT without a block. */
struct accusation {
    const Cometbft__EvidenceList *list;
    struct tc_value block;
};

static uint32_t count_votes(const struct accusation *a)
{
    const size_t pieces = a->list ? a->list->n_evidence : 0;
    return 2 * (uint32_t)(pieces < EVIDENCE_MAX ? pieces : EVIDENCE_MAX);
}

void tc_cometbft_embed_vote(struct tc_message *m, uint16_t parent, Cometbft__Vote *vote)
{
    const int row = vote ? tc_cometbft_row(TC_COMETBFT_TYPE_VOTE, vote->type) : -1;
    if (row < 0)
        return;
    struct tc_statement *s = &m->statements[m->statement_count++];
    *s = (struct tc_statement){.parent = parent, .origin = TC_ORIGIN_EMBEDDED, .type = (uint8_t)row};
    s->fields = (struct tc_fields){&cometbft__vote__descriptor, vote};
    tc_cometbft_read_neutral(s);
}

/* Embeds the votes of the evidence in `parent`, and sets the parent's value to the hash of the block that contains it.
 */
static void add_evidence(struct tc_message *m, uint16_t parent, uint32_t room, const struct accusation *a)
{
    if (count_votes(a) > 0)
        m->statements[parent].value = a->block;
    for (size_t i = 0; i < count_votes(a) / 2 && m->statement_count + 2 <= room; i++) {
        const Cometbft__DuplicateVoteEvidence *duplicate = a->list->evidence[i]->duplicate_vote_evidence;
        if (!duplicate)
            continue;
        tc_cometbft_embed_vote(m, parent, duplicate->vote_a);
        tc_cometbft_embed_vote(m, parent, duplicate->vote_b);
    }
}

static void set_block(struct accusation *a, const Cometbft__Header *header, struct tc_arena *arena)
{
    if (a->list && a->list->n_evidence > 0 && tc_cometbft_header_hash(header, arena, a->block.bytes) == 0)
        a->block.state = TC_VALUE_BYTES;
}

/* Reads the evidence, and the header if there is any, of a block that has one part. Other fields are skipped, and a
 * part that is no block is ignored. */
static void read_part(const Cometbft__Part *part, struct tc_arena *arena, struct accusation *a)
{
    struct tc_slice header = {NULL, 0}, evidence = {NULL, 0};
    ProtobufCMessage *list = NULL, *head = NULL;
    if (!part || part->index != 0 || !part->proof || part->proof->total != 1)
        return;
    struct tc_cursor c = tc_cursor_over(tc_wire_slice(part->bytes));
    while (tc_cursor_ok(&c) && tc_cursor_left(&c) > 0) {
        const uint64_t tag = tc_cursor_varint(&c), len = tc_cursor_varint(&c);
        if ((tag & 7) != 2)
            return;
        const struct tc_slice field = tc_cursor_bytes(&c, len <= tc_cursor_left(&c) ? (size_t)len : SIZE_MAX);
        if (tag >> 3 == 1)
            header = field;
        else if (tag >> 3 == 3)
            evidence = field;
    }
    if (!tc_cursor_ok(&c) || evidence.len == 0 ||
        tc_fields_unpack(&cometbft__evidence_list__descriptor, evidence, arena, &list) != 0 ||
        tc_fields_unpack(&cometbft__header__descriptor, header, arena, &head) != 0)
        return;
    a->list = (const Cometbft__EvidenceList *)(const void *)list;
    set_block(a, (const Cometbft__Header *)(const void *)head, arena);
}

static struct accusation find_evidence(const struct tc_statement *s, struct tc_arena *arena)
{
    struct accusation a = {0};
    if (tc_cometbft_is(s, &cometbft__evidence_list__descriptor)) {
        a.list = s->fields.base;
    } else if (tc_cometbft_is(s, &cometbft__block_part__descriptor)) {
        read_part(((const Cometbft__BlockPart *)s->fields.base)->part, arena, &a);
    } else if (tc_cometbft_is(s, &cometbft__block_response__descriptor)) {
        const Cometbft__BlockResponse *response = s->fields.base;
        a.list = response->block ? response->block->evidence : NULL;
        set_block(&a, response->block ? response->block->header : NULL, arena);
    }
    return a;
}

/* ---- the message ---- */

static uint32_t get_vote_type(uint32_t wire_type, const ProtobufCMessage *body)
{
    return wire_type == TC_COMETBFT_TYPE_VOTE ? ((const Cometbft__Vote *)(const void *)body)->type : 0;
}

/* Unpacks the body and finds its row, which for votes depends on the body. */
static int unpack_body(uint32_t wire_type, struct tc_slice bytes, struct tc_arena *arena, int *row,
                       ProtobufCMessage **body)
{
    uint32_t inner;
    *row = tc_cometbft_row(wire_type, TC_COMETBFT_PREVOTE);
    if (*row < 0)
        return TC_EMALFORMED;
    if (is_nested(wire_type) && (!read_wrapper(bytes, &inner, &bytes) || inner != 1))
        return TC_EMALFORMED;
    const int rc = tc_fields_unpack(tc_cometbft_rows[*row].descriptor, bytes, arena, body);
    if (rc != 0)
        return rc;
    *row = tc_cometbft_row(wire_type, get_vote_type(wire_type, *body));
    return *row < 0 ? TC_EMALFORMED : 0;
}

/* A decoded frame. */
struct content {
    uint8_t channel;
    uint32_t number;
    struct tc_slice bytes; /* the body; proposals and votes are wrapped once more */
    int row;
    ProtobufCMessage *body;
    struct tc_fork_carrier *carrier; /* NULL: it is a message of CometBFT itself */
};

static int decode_carrier(const struct tc_fork *fork, const struct tc_fork_message *entry, struct tc_arena *arena,
                          struct content *in)
{
    struct tc_fields fields;
    if (!(in->carrier = tc_arena_alloc(arena, sizeof *in->carrier)))
        return TC_ELIMIT;
    *in->carrier = (struct tc_fork_carrier){entry, in->bytes};
    const int rc = tc_fork_decode(fork, in->carrier, arena, &fields);
    if (rc != 0)
        return rc;
    const uint32_t wire_type = fork->rows[entry->row].wire_type;
    in->body = fields.base;
    in->row = wire_type == TC_COMETBFT_TYPE_VOTE ? tc_cometbft_row(wire_type, get_vote_type(wire_type, in->body))
                                                 : entry->row;
    return in->row < 0 ? TC_EMALFORMED : 0;
}

static int decode_frame(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct content *in)
{
    *in = (struct content){.channel = frame.data[TC_CHANNEL_FRAME_HEAD - 1]};
    in->bytes = (struct tc_slice){frame.data + TC_CHANNEL_FRAME_HEAD, frame.len - TC_CHANNEL_FRAME_HEAD};
    const bool wrapped = in->channel != TC_COMETBFT_EVIDENCE && in->channel != TC_COMETBFT_NODE_INFO;
    if (wrapped && !read_wrapper(in->bytes, &in->number, &in->bytes))
        return TC_EMALFORMED;
    const struct tc_fork_message *entry = tc_fork_find(tc_fork_of(self), in->channel, in->number);
    if (entry)
        return decode_carrier(tc_fork_of(self), entry, arena, in);
    return unpack_body(TC_COMETBFT_TYPE(get_group(in->channel), in->number), in->bytes, arena, &in->row, &in->body);
}

static uint32_t count_frames(struct tc_slice bytes)
{
    uint32_t count = 0;
    for (int64_t len; count < TC_BLOCK_PARTS_MAX && (len = tc_mconnection_frame(bytes)) > 0; count++)
        bytes = (struct tc_slice){bytes.data + len, bytes.len - (size_t)len};
    return count;
}

/* Adds the block parts of a gathered proposal, then their evidence. */
static int add_parts(const struct tc_protocol *self, struct tc_message *m, uint32_t room, struct tc_slice rest,
                     struct tc_arena *arena)
{
    while (rest.len > 0) {
        const int64_t len = tc_mconnection_frame(rest);
        struct content in;
        if (len <= TC_CHANNEL_FRAME_HEAD || m->statement_count > TC_BLOCK_PARTS_MAX)
            return TC_EMALFORMED;
        const int rc = decode_frame(self, (struct tc_slice){rest.data, (size_t)len}, arena, &in);
        if (rc != 0)
            return rc;
        if (self->rows[in.row].wire_type != TC_COMETBFT_TYPE_BLOCK_PART)
            return TC_EMALFORMED;
        struct tc_statement *s = &m->statements[m->statement_count++];
        *s = (struct tc_statement){
            .origin = TC_ORIGIN_EMBEDDED, .type = (uint8_t)in.row, .body = in.bytes, .parts = in.carrier};
        s->fields = (struct tc_fields){tc_cometbft_rows[in.row].descriptor, in.body};
        tc_cometbft_read_neutral(s);
        rest = (struct tc_slice){rest.data + len, rest.len - (size_t)len};
    }
    if (m->statement_count == 2) {
        const struct accusation a = find_evidence(&m->statements[1], arena);
        add_evidence(m, 1, room, &a);
    }
    return 0;
}

static int decode_statements(const struct tc_protocol *self, struct tc_slice first, struct tc_slice rest,
                             struct tc_arena *arena, struct tc_message *m)
{
    struct content in;
    const int rc = decode_frame(self, first, arena, &in);
    if (rc != 0)
        return rc;
    if (rest.len > 0 && self->rows[in.row].wire_type != TC_COMETBFT_TYPE_PROPOSAL)
        return TC_EMALFORMED;
    struct tc_statement s = {.parent = PARENT_NONE, .type = (uint8_t)in.row, .body = in.bytes, .parts = in.carrier};
    s.fields = (struct tc_fields){self->rows[in.row].descriptor, in.body};
    const struct accusation evidence = find_evidence(&s, arena);
    const uint32_t room = rest.len > 0 ? 1 + count_frames(rest) + 2 * GATHERED_EVIDENCE_MAX
                                       : 1 + count_votes(&evidence) + tc_cometbft_commit_room(&s);
    Cometbft__Wrapper *wrapper = tc_arena_alloc(arena, sizeof *wrapper);
    m->statements = tc_arena_alloc(arena, room * sizeof *m->statements);
    if (!wrapper || !m->statements)
        return TC_ELIMIT;
    cometbft__wrapper__init(wrapper);
    wrapper->channel = in.channel;
    wrapper->number = in.number;
    m->envelope.base = wrapper;
    m->statements[0] = s;
    m->statement_count = 1;
    m->type = self->rows[in.row].name;
    read_neutral(&self->rows[in.row], &m->statements[0]);
    add_evidence(m, 0, room, &evidence);
    const int added = tc_cometbft_add_commits(m, arena);
    return added ? added : add_parts(self, m, room, rest, arena);
}

int tc_cometbft_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                       struct tc_message *m)
{
    const int64_t len = tc_mconnection_frame(frame);
    m->frame = frame;
    m->decoded = false;
    m->sender = TC_NODE_NONE;
    m->type = "other";
    m->envelope = (struct tc_fields){&cometbft__wrapper__descriptor, NULL};
    m->statements = NULL;
    m->statement_count = 0;
    const int rc = len < TC_CHANNEL_FRAME_HEAD
                       ? TC_EMALFORMED
                       : decode_statements(self, (struct tc_slice){frame.data, (size_t)len},
                                           (struct tc_slice){frame.data + len, frame.len - (size_t)len}, arena, m);
    if (rc != 0) {
        m->type = "other";
        m->statements = NULL;
        m->statement_count = 0;
        return rc;
    }
    m->decoded = true;
    return 0;
}

/* Forks and later releases add channels and types. Those of the mempool, of peer exchange and of state sync hold no
 * votes. Of a long message only the first TC_FRAME_MAX bytes are counted. */
bool tc_cometbft_find_unread(const struct tc_protocol *self, const struct tc_message *m, struct tc_unread *out)
{
    if (m->frame.len < TC_CHANNEL_FRAME_HEAD)
        return true;
    struct tc_slice body = {m->frame.data + TC_CHANNEL_FRAME_HEAD, m->frame.len - TC_CHANNEL_FRAME_HEAD};
    uint8_t channel = m->frame.data[TC_CHANNEL_FRAME_HEAD - 1];
    uint32_t number = 0;
    if (channel == TC_CHANNEL_LONG && body.len > 0) {
        channel = body.data[0];
        out->bytes = TC_FRAME_MAX;
        snprintf(out->type, sizeof out->type, "longer than 4 MiB");
    } else if (read_wrapper(body, &number, &body)) {
        snprintf(out->type, sizeof out->type, "field %u", (unsigned)number);
    }
    snprintf(out->channel, sizeof out->channel, "0x%02x", channel);
    const uint32_t group = get_group(channel);
    if (group == TC_COMETBFT_MEMPOOL || group == TC_COMETBFT_PEX || group == TC_COMETBFT_STATESYNC)
        out->weight = TC_UNREAD_HARMLESS;
    return true;
}

/* Encodes one frame: header, wrapper, body. */
static int encode_frame(const struct tc_protocol *self, uint8_t channel, uint32_t number, const struct tc_statement *s,
                        struct tc_arena *arena, struct tc_slice *frame)
{
    struct tc_slice body;
    const int rc = s->parts ? tc_fork_encode(tc_fork_of(self), s->parts, s->fields, arena, &body)
                            : tc_fields_pack(s->fields.base, arena, &body);
    if (rc != 0)
        return rc;
    const size_t room = body.len + TC_CHANNEL_FRAME_HEAD + 24; /* header, and two tags with lengths */
    uint8_t *bytes = room <= TC_FRAME_MAX ? tc_arena_alloc(arena, room) : NULL;
    if (!bytes)
        return TC_ELIMIT;
    uint8_t inner[12];
    struct tc_writer nested = tc_writer_into(inner, sizeof inner);
    if (!s->parts && is_nested(TC_COMETBFT_TYPE(get_group(channel), number))) {
        tc_writer_u8(&nested, 1 << 3 | 2);
        tc_writer_varint(&nested, body.len);
    }
    const struct tc_slice nested_head = tc_writer_bytes(&nested);
    struct tc_writer w = tc_writer_into(bytes + 4, room - 4);
    tc_writer_u8(&w, channel);
    if (number > 0) {
        tc_writer_varint(&w, (uint64_t)number << 3 | 2);
        tc_writer_varint(&w, nested_head.len + body.len);
    }
    tc_writer_slice(&w, nested_head);
    tc_writer_slice(&w, body);
    const size_t len = tc_writer_bytes(&w).len;
    struct tc_writer head = tc_writer_into(bytes, 4);
    tc_writer_u32(&head, (uint32_t)len);
    *frame = (struct tc_slice){bytes, len + 4};
    return tc_writer_ok(&w) ? 0 : TC_ELIMIT;
}

/* A part follows its proposal on the same channel, in the fork's message for parts if there is one. */
static int encode_part(const struct tc_protocol *self, uint8_t channel, struct tc_statement part,
                       struct tc_arena *arena, struct tc_slice *frame)
{
    const int row = tc_cometbft_row(TC_COMETBFT_TYPE_BLOCK_PART, 0);
    const struct tc_fork_carrier fresh = {tc_fork_find_row(tc_fork_of(self), channel, row), {NULL, 0}};
    if (!part.parts && fresh.entry)
        part.parts = &fresh;
    const struct tc_fork_carrier *carrier = part.parts;
    const uint32_t number = carrier ? carrier->entry->field->id : TC_COMETBFT_TYPE_BLOCK_PART & 0xff;
    return encode_frame(self, channel, number, &part, arena, frame);
}

int tc_cometbft_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                       struct tc_slice *frame)
{
    if (!m->decoded || m->statement_count == 0 || !m->envelope.base)
        return TC_EMALFORMED;
    const Cometbft__Wrapper *wrapper = m->envelope.base;
    int rc = encode_frame(self, (uint8_t)wrapper->channel, wrapper->number, m->statements, arena, frame);
    for (uint32_t i = 1; rc == 0 && i < m->statement_count; i++) {
        struct tc_slice part, before = *frame;
        if (!tc_cometbft_is(&m->statements[i], &cometbft__block_part__descriptor))
            continue;
        rc = encode_part(self, (uint8_t)wrapper->channel, m->statements[i], arena, &part);
        uint8_t *both = rc == 0 ? tc_arena_alloc(arena, before.len + part.len) : NULL;
        if (rc == 0 && !both)
            return TC_ELIMIT;
        if (rc == 0) {
            memcpy(both, before.data, before.len);
            memcpy(both + before.len, part.data, part.len);
            *frame = (struct tc_slice){both, before.len + part.len};
        }
    }
    return rc;
}

int tc_cometbft_reencode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                         struct tc_message *out)
{
    struct tc_slice frame;
    const int rc = tc_cometbft_encode(self, m, arena, &frame);
    *out = (struct tc_message){.from = m->from, .to = m->to, .conn = m->conn, .touched = true};
    return rc ? rc : tc_cometbft_decode(self, frame, arena, out);
}
