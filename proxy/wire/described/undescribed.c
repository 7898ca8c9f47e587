#include "undescribed.h"
#include "proxy/base/nodeset.h"
#include "proxy/protocol/fields.h"

#include <inttypes.h>
#include <protobuf-c/protobuf-c.h>
#include <stdio.h>

#define SIGNATURE_BYTES_MIN 16
#define DEPTH_MAX           5
#define FIELDS_MAX          64 /* of a message, that are searched */
#define ELEMENTS_MAX        4  /* of a list, that are searched; the others are taken to be alike */
#define PROOF_VOTES_MIN     2  /* a single signature in a proposal is its leader's, or a client's */

void tc_undescribed_write_type(const struct tc_field_value *value, char name[static TC_RULES_NAME_MAX])
{
    size_t len = 0;
    for (; len < value->bytes.len && len + 1 < TC_RULES_NAME_MAX && value->bytes.data[len] != '?'; len++)
        name[len] =
            (char)(value->bytes.data[len] > ' ' && value->bytes.data[len] < 0x7f ? value->bytes.data[len] : '_');
    name[len] = '\0';
    if (value->type == TC_FIELD_INT || value->type == TC_FIELD_UINT)
        snprintf(name, TC_RULES_NAME_MAX, "%" PRIu64,
                 value->type == TC_FIELD_INT ? (uint64_t)value->int_value : value->uint_value);
}

/* ---- votes in any message ---- */

static size_t count_votes(struct tc_fields fields, int depth, const char **name);

/* A signature counts as one vote, and so does a message in a field that is named after votes. */
static size_t count_in_field(struct tc_fields fields, const char *field, int depth)
{
    const size_t length = tc_fields_length(fields, field);
    size_t count = 0, i = 0;
    for (; i < length && i < ELEMENTS_MAX; i++) {
        struct tc_field_value value;
        const char *inner;
        if (tc_fields_get(fields, field, i, &value) != 0)
            continue;
        if (!value.message.base) {
            count += value.bytes.len >= SIGNATURE_BYTES_MIN && strcasestr(field, "sig") &&
                     (depth > 0 || tc_fields_repeated(fields, field));
            continue;
        }
        const size_t nested = depth < DEPTH_MAX ? count_votes(value.message, depth + 1, &inner) : 0;
        count += nested > 0 ? nested : tc_fields_repeated(fields, field) && strcasestr(field, "vote");
    }
    return count;
}

/* *name: the field with the most. */
static size_t count_votes(struct tc_fields fields, int depth, const char **name)
{
    size_t all = 0, most = 0;
    for (size_t i = 0; i < tc_fields_count(fields); i++) {
        const char *field = tc_fields_name(fields, i);
        const size_t count = count_in_field(fields, field, depth);
        all += count;
        if (count > most) {
            most = count;
            *name = field;
        }
    }
    return all;
}

/* The kind of the row that a nested message has by the field that names types; TC_KIND_OTHER if it has none. */
static enum tc_kind find_kind(const struct tc_description *d, const struct tc_parts *parts, struct tc_fields nested)
{
    const struct tc_term *by = tc_described_chooser(d);
    struct tc_field_value type;
    char name[TC_RULES_NAME_MAX];
    if (by->path.root != TC_PATH_MESSAGE || tc_path_get(&by->path, parts, nested, &type) != 0)
        return TC_KIND_OTHER;
    tc_undescribed_write_type(&type, name);
    for (size_t row = 1; row <= d->says_count; row++)
        if (strcmp(d->rows[row].name, name) == 0)
            return d->rows[row].kind;
    return TC_KIND_OTHER;
}

/* The field in which a vote, or a message of a row `other` or `sync`, has further votes that no row reads; NULL: none.
 * In a vote only a list counts, since a single message may be the vote's own body. */
static const char *find_nested_vote(const struct tc_description *d, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if ((s->kind != TC_KIND_VOTE && s->kind != TC_KIND_OTHER && s->kind != TC_KIND_SYNC) || m->statement_count > 1 ||
        !s->fields.base || tc_described_chooser(d)->kind != TC_TERM_PATH)
        return NULL;
    for (size_t i = 0; i < tc_fields_count(s->fields) && i < FIELDS_MAX; i++) {
        const char *field = tc_fields_name(s->fields, i);
        struct tc_field_value value;
        if (tc_fields_get(s->fields, field, 0, &value) == 0 && value.message.base &&
            tc_kind_is_vital(find_kind(d, m->parts, value.message)) &&
            (s->kind != TC_KIND_VOTE || tc_fields_repeated(s->fields, field)))
            return field;
    }
    return NULL;
}

bool tc_undescribed_name_votes(const struct tc_description *d, const struct tc_message *m,
                               char name[static TC_RULES_NAME_MAX])
{
    const struct tc_statement *s = m->statements;
    const char *field = "", *nested = find_nested_vote(d, m);
    if (nested) {
        snprintf(name, TC_RULES_NAME_MAX, "%.23s.%.23s", m->type, nested);
        return true;
    }
    const bool is_vote = s->kind == TC_KIND_VOTE || s->kind == TC_KIND_REQUEST || s->kind == TC_KIND_REPLY ||
                         (s->kind == TC_KIND_PROPOSE && (s->phase == TC_PHASE_NONE || s->phase == d->rules->first));
    if (s->type > 0 && d->rules->is_catch_up[s->type] && d->says[s->type - 1].is_undecoded) {
        snprintf(name, TC_RULES_NAME_MAX, "%s", m->type);
        return true;
    }
    if (is_vote || !s->fields.base || !tc_nodeset_empty(&s->signers))
        return false;
    size_t known = s->signature.len > 0 && d->says[s->type - 1].signing.into.count > 1;
    for (uint32_t i = 1; i < m->statement_count; i++)
        known += 1 + tc_nodeset_count(&s[i].signers) * (i + 1 == m->statement_count || s[i + 1].parent != i);
    if (count_votes(s->fields, 0, &field) <= known)
        return false;
    snprintf(name, TC_RULES_NAME_MAX, "%.23s.%.23s", m->type, field);
    return true;
}

/* ---- the content that a row does not read ---- */

/* A search in a message that has a row. */
struct search {
    const struct tc_description *d;
    const struct tc_message *m;
    /* How much speaks for this value of an unread field. If it returns 0 for a message, its fields are weighed. */
    size_t (*weigh)(const struct search *search, const char *field, const struct tc_field_value *value);
    const char *const *skipped; /* words in the names of fields that are not searched, ended by NULL; NULL: none */
};

static bool contains_any(const char *name, const char *const *words)
{
    for (; words && *words; words++)
        if (strcasestr(name, *words))
            return true;
    return false;
}

/* Whether the path, which begins in `root`, ends at this field of `holder`. */
static bool ends_at(const struct tc_path *path, const struct tc_parts *parts, struct tc_fields root,
                    struct tc_fields holder, const char *field)
{
    if (path->count == 0 || strcmp(path->steps[path->count - 1].name, field) != 0)
        return false;
    struct tc_path above = *path;
    struct tc_field_value value = {.message = tc_path_root(path, parts, root)};
    above.count--;
    if (above.count > 0 && tc_path_get(&above, parts, root, &value) != 0)
        return false;
    return value.message.base == holder.base;
}

/* The value is not listed, because it may be a whole block with its proof. */
static bool is_read(const struct search *search, struct tc_fields holder, const char *field)
{
    const struct tc_description *d = search->d;
    const struct tc_parts *parts = search->m->parts;
    const struct tc_statement *s = search->m->statements;
    const struct tc_saying *says = &d->says[s->type - 1];
    const struct tc_path *const paths[] = {&says->view.path,    &says->sequence.path, &says->epoch.path,
                                           &says->signer.path,  &says->sender.path,   &says->phase.path,
                                           &says->signing.into, &says->signing.into_s};
    bool is_found = false;
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        is_found |= ends_at(paths[i], parts, s->fields, holder, field);
    for (const struct tc_carried *carried = says->carried; carried; carried = carried->next)
        is_found |= ends_at(&carried->path, parts, s->fields, holder, field);
    for (uint32_t i = 0; i < parts->layer_count && i < d->layer_count; i++) {
        is_found |= ends_at(&d->type.path, parts, parts->layers[i].fields, holder, field);
        is_found |=
            i + 1 < parts->layer_count && ends_at(&d->layers[i].next, parts, parts->layers[i].fields, holder, field);
    }
    return is_found;
}

static bool is_statement(const struct tc_message *m, struct tc_fields fields)
{
    for (uint32_t i = 0; fields.base && i < m->statement_count; i++)
        if (m->statements[i].fields.base == fields.base)
            return true;
    return false;
}

static size_t weigh_field(const struct search *search, struct tc_fields holder, const char *field, int depth)
{
    const size_t length = tc_fields_length(holder, field);
    size_t weight = 0;
    if (length == 0 || is_read(search, holder, field) || contains_any(field, search->skipped))
        return 0;
    for (size_t i = 0; i < length && i < ELEMENTS_MAX; i++) {
        struct tc_field_value value;
        if (tc_fields_get(holder, field, i, &value) != 0 || is_statement(search->m, value.message))
            continue;
        const size_t own = search->weigh(search, field, &value);
        const bool is_opened = own == 0 && value.message.base && depth < DEPTH_MAX;
        weight += own;
        for (size_t k = 0; is_opened && k < tc_fields_count(value.message) && k < FIELDS_MAX; k++)
            weight += weigh_field(search, value.message, tc_fields_name(value.message, k), depth + 1);
    }
    return weight;
}

/* Names the heaviest field of the statement, or of the layers around it, if that has at least the weight `least`. */
static bool name_heaviest(const struct search *search, size_t least, char name[static TC_RULES_NAME_MAX])
{
    const struct tc_parts *parts = search->m->parts;
    const struct tc_fields own = search->m->statements->fields;
    size_t most = 0;
    for (uint32_t layer = 0; layer <= parts->layer_count; layer++) {
        const struct tc_fields fields = layer == 0 ? own : parts->layers[layer - 1].fields;
        if (!fields.base || (layer > 0 && fields.base == own.base))
            continue;
        for (size_t i = 0; i < tc_fields_count(fields) && i < FIELDS_MAX; i++) {
            char found[TC_RULES_NAME_MAX];
            const size_t weight = weigh_field(search, fields, tc_fields_name(fields, i), 0);
            if (weight < least || weight <= most)
                continue;
            snprintf(found, sizeof found, "%.23s.%.23s", search->m->type, tc_fields_name(fields, i));
            if (tc_rules_is_ignored(search->d->rules, found))
                continue;
            most = weight;
            memcpy(name, found, sizeof found);
        }
    }
    return most > 0;
}

/* ---- reports in a view change ---- */

static bool has_unknown_fields(const struct tc_description *d, struct tc_fields fields)
{
    const ProtobufCMessage *message = fields.base;
    return message && !d->codec->describes_itself && message->n_unknown_fields > 0;
}

/* A function does not show which field it reads. A timeout names the view before the one that it asks for. */
static size_t weigh_report(const struct search *search, const char *field, const struct tc_field_value *value)
{
    const struct tc_statement *s = search->m->statements;
    if (value->type != TC_FIELD_INT && value->type != TC_FIELD_UINT)
        return value->bytes.len + has_unknown_fields(search->d, value->message);
    if (value->type == TC_FIELD_INT && value->int_value < 0)
        return 0;
    const uint64_t number = value->type == TC_FIELD_INT ? (uint64_t)value->int_value : value->uint_value;
    const bool is_view = search->d->says[s->type - 1].view.kind == TC_TERM_FUNCTION && number + 1 == s->view;
    return number > 0 && !is_view;
}

/* An adapter, the function `decode` or a schema may leave out what the message holds. */
static bool may_be_incomplete(const struct tc_description *d, const struct tc_message *m)
{
    const struct tc_parts *parts = m->parts;
    for (uint32_t i = 0; i < parts->layer_count; i++)
        if (has_unknown_fields(d, parts->layers[i].fields))
            return true;
    return d->plain != TC_PLAIN_PAYLOAD || !m->statements->fields.base || has_unknown_fields(d, m->statements->fields);
}

bool tc_undescribed_name_report(const struct tc_protocol *protocol, const struct tc_message *m,
                                char name[static TC_RULES_NAME_MAX])
{
    const struct search search = {.d = tc_described_of(protocol)->description, .m = m, .weigh = weigh_report};
    if (name_heaviest(&search, 1, name))
        return true;
    snprintf(name, TC_RULES_NAME_MAX, "%s", m->type);
    return may_be_incomplete(search.d, m) && !tc_rules_is_ignored(search.d->rules, name);
}

/* ---- proofs in a proposal ---- */

static size_t weigh_proof(const struct search *search, const char *field, const struct tc_field_value *value)
{
    static const char *const proofs[] = {"vote", "proof", "just", "cert", "qc", "agg", "signers", NULL};
    if (!value->message.base && value->bytes.len < SIGNATURE_BYTES_MIN)
        return 0;
    const enum tc_kind kind =
        value->message.base ? find_kind(search->d, search->m->parts, value->message) : TC_KIND_OTHER;
    if (tc_kind_is_vital(kind) || kind == TC_KIND_VIEW_CHANGE || kind == TC_KIND_NEW_VIEW)
        return PROOF_VOTES_MIN;
    const bool may_be_read = value->message.base && search->m->statement_count > 1; /* it may only wrap statements */
    if (!may_be_read && contains_any(field, proofs))
        return PROOF_VOTES_MIN;
    return !value->message.base && (strcasestr(field, "sig") || strcasestr(field, "seal"));
}

bool tc_undescribed_name_proof(const struct tc_protocol *protocol, const struct tc_message *m,
                               char name[static TC_RULES_NAME_MAX])
{
    static const char *const requests[] = {"tx", "transaction", "request", "batch", "command", NULL};
    const struct search search = {
        .d = tc_described_of(protocol)->description, .m = m, .weigh = weigh_proof, .skipped = requests};
    return m->parts && name_heaviest(&search, PROOF_VOTES_MIN, name);
}
