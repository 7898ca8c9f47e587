/* Connects a description to the justifier of oracles/rules, and finds what the description leaves out: messages
 * that could carry votes. */
#include "justify.h"
#include "named.h"
#include "proxy/protocol/fields.h"
#include "undescribed.h"

#include <protobuf-c/protobuf-c.h>
#include <stdio.h>

#define VOTE_BYTES_MIN  8    /* a shorter message holds no vote */
#define LOWER_CASE      0x20 /* the bit in which ASCII letters differ */
#define FRONT_BYTES_MAX 2    /* that name a channel; more may hold a counter */
#define DEPTH_MAX       5

/* ---- messages without a row ---- */

/* The type of the innermost message that is the only content of those around it. */
static const char *find_type_name(struct tc_fields fields)
{
    for (int depth = 0; depth < DEPTH_MAX; depth++) {
        struct tc_fields inner = {0};
        size_t present = 0;
        for (size_t i = 0; i < tc_fields_count(fields); i++) {
            struct tc_field_value value;
            const char *field = tc_fields_name(fields, i);
            if (tc_fields_length(fields, field) == 0 || tc_fields_get(fields, field, 0, &value) != 0)
                continue;
            present++;
            if (!tc_fields_repeated(fields, field))
                inner = value.message;
        }
        if (present != 1 || !inner.base)
            break;
        fields = inner;
    }
    const char *name = ((const ProtobufCMessageDescriptor *)fields.descriptor)->name, *dot = strrchr(name, '.');
    return dot ? dot + 1 : name;
}

/* What a row for the message would be called. */
static void name_message(const struct tc_description *d, const struct tc_parts *parts,
                         char name[static TC_RULES_NAME_MAX])
{
    const struct tc_fields none = {0},
                           last = parts->layer_count > 0 ? parts->layers[parts->layer_count - 1].fields : none;
    const struct tc_term *by = tc_described_chooser(d);
    struct tc_field_value value = parts->has_type ? parts->type : (struct tc_field_value){.bytes = parts->call.path};
    if (by->kind == TC_TERM_PATH && (last.base || d->frame.kind != TC_FRAME_PIECE))
        (void)tc_path_get(&by->path, parts, last.base ? last : parts->head, &value);
    else if (d->message_by.kind == TC_TERM_PATH && !last.base)
        (void)tc_path_get(&d->message_by.path, parts, parts->head, &value);
    tc_undescribed_write_type(&value, name);
    if (d->type.kind == TC_TERM_NONE && last.base && !d->codec->describes_itself)
        snprintf(name, TC_RULES_NAME_MAX, "%s", find_type_name(last));
    if (d->message_by.kind == TC_TERM_PATH && !last.base && (value.uint_value | LOWER_CASE) >= 'a' &&
        (value.uint_value | LOWER_CASE) <= 'z')
        snprintf(name, TC_RULES_NAME_MAX, "%c", (int)value.uint_value);
    if (parts->call.part == TC_CALL_ANSWER && d->type.kind != TC_TERM_NONE)
        snprintf(name, TC_RULES_NAME_MAX, "answers");
    if (!name[0])
        snprintf(name, TC_RULES_NAME_MAX, "undecoded");
}

/* Whether a step of the standard form holds no vote and no decision, so that it needs no row. */
static bool is_harmless_step(struct tc_fields step)
{
    static const char *const kinds[] = {"other", "fetch", "hello", "request", "checkpoint"};
    struct tc_field_value kind;
    if (tc_fields_get(step, "kind", 0, &kind) != 0 || tc_fields_length(step, "carries") > 0)
        return false;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (kind.bytes.len >= strlen(kinds[i]) && memcmp(kind.bytes.data, kinds[i], strlen(kinds[i])) == 0)
            return true;
    return false;
}

static bool is_plumbing(const struct tc_description *d, const struct tc_parts *parts)
{
    if (d->is_standard && parts->layer_count > 0)
        return is_harmless_step(parts->layers[0].fields);
    return d->frame.kind == TC_FRAME_PIECE && !parts->named && tc_named_is_plumbing(parts->call.path);
}

static bool name_hidden(const struct tc_protocol *protocol, const struct tc_message *m,
                        char name[static TC_RULES_NAME_MAX])
{
    const struct tc_description *d = tc_described_of(protocol)->description;
    const struct tc_parts *parts = m->parts;
    if (!m->decoded || !parts || m->statement_count == 0) {
        const struct tc_undecoded found = tc_described_undecoded(tc_described_of(protocol), m->frame);
        snprintf(name, TC_RULES_NAME_MAX, "%s", found.row > 0 ? d->rows[found.row].name : "undecoded");
        return found.payload.len >= VOTE_BYTES_MIN || found.cause != TC_UNDECODED_OTHER;
    }
    const bool is_wrapped = d->type.kind != TC_TERM_NONE && parts->row == 0 && parts->slot;
    if (m->statements[0].type > 0 && !is_wrapped)
        return tc_undescribed_name_votes(d, m, name);
    if (parts->payload.len < VOTE_BYTES_MIN || is_plumbing(d, parts))
        return false;
    name_message(d, parts, name);
    return true;
}

/* ---- the account of unread traffic ---- */

/* The path of a call without its query, with "*" for each part that begins with a digit; else the bytes in front of the
 * frame's length. */
static void name_channel(const struct tc_description *d, struct tc_slice frame, struct tc_unread *out)
{
    struct tc_http_call call = {0};
    size_t len = 0;
    bool is_number = false;
    if (d->frame.kind == TC_FRAME_CALL && tc_call_read(frame, &call) != 0)
        return;
    for (size_t i = 0; i < call.path.len && call.path.data[i] != '?' && len + 1 < sizeof out->channel; i++) {
        const uint8_t c = call.path.data[i];
        const bool begins_number = i > 0 && call.path.data[i - 1] == '/' && c >= '0' && c <= '9';
        is_number = begins_number || (is_number && c != '/');
        if (begins_number || !is_number)
            out->channel[len++] = (char)(begins_number ? '*' : c > ' ' && c < 0x7f ? c : '_');
    }
    for (size_t i = 0; i < d->frame.before && i < frame.len && i < FRONT_BYTES_MAX; i++)
        len += (size_t)snprintf(out->channel + len, sizeof out->channel - len, "%s%02x", i ? "" : "0x", frame.data[i]);
}

/* Whether a proposal or vote has none of the fields by which it is judged. A number that is left out counts as 0, so
 * only a signature, or a protocol with votes for nil, makes a message without a value and with zeros a real one. */
static bool is_blank(const struct tc_description *d, const struct tc_statement *s)
{
    if ((s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_VOTE) || s->value.state == TC_VALUE_BYTES ||
        d->says[s->type - 1].value.kind == TC_TERM_NONE)
        return false;
    const bool may_be_real = s->signature.len > 0 || d->has_rounds;
    return (!s->has_view && !s->has_sequence) || (s->view == 0 && s->sequence == 0 && !may_be_real);
}

bool tc_described_find_unread(const struct tc_protocol *self, const struct tc_message *m, struct tc_unread *out)
{
    const struct tc_description *d = tc_described_of(self)->description;
    const struct tc_statement *s = m->decoded && m->parts && m->statement_count > 0 ? m->statements : NULL;
    const struct tc_parts *parts = m->parts;
    if (s && s->type > 0 && d->says[s->type - 1].is_undecoded && parts->payload.len > 0) {
        snprintf(out->type, sizeof out->type, "%s", d->rows[s->type].name);
        out->weight = TC_UNREAD_HARMLESS; /* its row says what it is; the rules excuse what a catch-up may explain */
        return true;
    }
    if (s && (s->type > 0 ? !is_blank(d, s) : parts->payload.len == 0 || is_plumbing(d, parts)))
        return false;
    const struct tc_undecoded found = tc_described_undecoded(tc_described_of(self), m->frame);
    const size_t len = s ? parts->payload.len : found.payload.len;
    const uint32_t row = s ? s->type : found.row;
    if (len == 0 && found.cause == TC_UNDECODED_OTHER)
        return false;
    name_channel(d, m->frame, out);
    if (row > 0)
        snprintf(out->type, sizeof out->type, "%s", d->rows[row].name);
    else if (s)
        name_message(d, parts, out->type);
    const bool is_path = s && row == 0 && tc_described_chooser(d)->path.root == TC_PATH_CALL;
    /* A path without a row may still hold votes, unlike an answer or a path with a row of another kind. */
    const bool is_left_out = found.is_left_out && (row > 0 || (parts && parts->call.part == TC_CALL_ANSWER));
    if (is_left_out || (len < VOTE_BYTES_MIN && found.cause == TC_UNDECODED_OTHER) ||
        (d->rules && tc_rules_is_ignored(d->rules, out->type)))
        out->weight = TC_UNREAD_HARMLESS;
    else if (tc_kind_is_vital(d->rows[row].kind) && (!s || d->plain != TC_PLAIN_PAYLOAD))
        out->weight = TC_UNREAD_VITAL;
    if (is_path && out->channel[0] && parts->call.part != TC_CALL_ANSWER) /* without its numbers */
        snprintf(out->type, sizeof out->type, "%.*s", (int)sizeof out->type - 1, out->channel);
    return true;
}

bool tc_described_may_hold_votes(const struct tc_protocol *self, const char *type)
{
    const struct tc_rules *rules = tc_described_of(self)->description->rules;
    return !rules || !tc_rules_is_ignored(rules, type);
}

/* ---- the justifier ---- */

bool tc_described_parent_view(const struct tc_protocol *self, const struct tc_statement *proposal, int64_t *view)
{
    const struct tc_path *path = tc_described_of(self)->description->rules->parent_view;
    struct tc_field_value value;
    uint64_t read;
    if (!proposal->parts || tc_path_get(path, proposal->parts, proposal->fields, &value) != 0)
        return false;
    if (value.type == TC_FIELD_INT) {
        *view = value.int_value;
        return true;
    }
    if (!tc_number_read(&value, &read)) {
        const struct tc_parts *parts = proposal->parts;
        if (proposal->view <= 1 || value.bytes.len == 0 || parts->is_forged)
            return false; /* the first block may name its parent in any way */
        tc_described_fail(tc_described_of(self), false, parts->payload, "rules.parent_view",
                          "the field holds no number; for a digest, write `parent` in place of `parent_view`");
        tc_described_doubt(tc_described_of(self));
        return false;
    }
    *view = read > INT64_MAX ? INT64_MAX : (int64_t)read;
    return true;
}

static bool read_justify(const struct tc_protocol *protocol, const struct tc_statement *proposal, const void **fields,
                         int64_t *number)
{
    const struct tc_path *path = tc_described_of(protocol)->description->rules->justify;
    struct tc_field_value value;
    uint64_t read;
    if (!proposal->parts || tc_path_get(path, proposal->parts, proposal->fields, &value) != 0)
        return false;
    *fields = value.message.base;
    if (value.type == TC_FIELD_INT)
        *number = value.int_value;
    else if (value.type != TC_FIELD_MESSAGE && tc_number_read(&value, &read))
        *number = read == UINT32_MAX ? -1 : (int64_t)read;
    return true;
}

static bool lacks_view(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    return s->type > 0 && tc_described_of(protocol)->description->says[s->type - 1].view.kind == TC_TERM_OF_VALUE;
}

static bool has_failed(const struct tc_protocol *protocol)
{
    return tc_described_of(protocol)->failure.code != 0;
}

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    static const struct tc_rules_reader reader = {.name_hidden = name_hidden,
                                                  .name_report = tc_undescribed_name_report,
                                                  .name_proof = tc_undescribed_name_proof,
                                                  .justify = read_justify,
                                                  .lacks_view = lacks_view,
                                                  .has_failed = has_failed};
    return tc_rules_create(tc_described_of(env->protocol)->description->rules, &reader, env, sink, self);
}

const struct tc_justifier_ops tc_described_justifier = {
    .create = create,
    .undescribed = tc_rules_undescribed,
    .unexplained = tc_rules_unexplained,
    .find_misnamed = tc_rules_find_misnamed,
    .off = tc_rules_off,
    .use = tc_rules_use,
    .misses_bad_certificates = true,
    TC_RULES_OPS,
};
