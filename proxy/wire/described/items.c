/* Reads the items that a row names from a message, and counts what was absent or in a form that is not read.
 *
 * A schema's fields were checked when the file was read. JSON has none: a member is absent because its name is
 * misspelt, or because writers leave out 0 and "". It is taken for the latter once a message had it, and is unknown
 * until then. */
#include "parts.h"
#include "proxy/base/words.h"
#include "proxy/wire/schema/layout.h"

#include <inttypes.h>
#include <stdio.h>

static const struct tc_saying *get_says(const struct tc_item_source *from)
{
    return &from->p->description->says[from->row - 1];
}

static struct tc_reading *get_reading(const struct tc_item_source *from, enum tc_item item)
{
    return &from->p->audits[from->row].items[item];
}

static bool is_json(const struct tc_item_source *from)
{
    return from->p->description->codec->describes_itself;
}

/* Rust types write a vote for nil as an Option that is None. */
static bool is_none_nil(const struct tc_item_source *from)
{
    const struct tc_description *d = from->p->description;
    return d->codec == &tc_layout_codec && d->has_rounds && d->rows[from->row].kind == TC_KIND_VOTE;
}

const char *tc_described_item_key(enum tc_item item)
{
    static const char *const keys[TC_ITEM_COUNT] = {"view",  "sequence", "value",  "signer",  "sender",    "signers",
                                                    "epoch", "phase",    "parent", "carries", "sign.over", "sign.into"};
    return keys[item];
}

struct tc_term tc_described_term(const struct tc_saying *says, enum tc_item item)
{
    const struct tc_path *list = item == TC_ITEM_SIGNERS ? &says->signers : &says->signing.into;
    switch (item) {
    case TC_ITEM_VIEW:
        return says->view;
    case TC_ITEM_SEQUENCE:
        return says->sequence;
    case TC_ITEM_VALUE:
        return says->value;
    case TC_ITEM_SIGNER:
        return says->signer;
    case TC_ITEM_SENDER:
        return says->sender;
    case TC_ITEM_EPOCH:
        return says->epoch;
    case TC_ITEM_PHASE:
        return says->phase;
    case TC_ITEM_PARENT:
        return says->parent;
    case TC_ITEM_CARRIES:
        return (struct tc_term){.kind = TC_TERM_NONE};
    case TC_ITEM_OVER:
        return says->signing.over;
    default:
        return (struct tc_term){.kind = list->count > 0 ? TC_TERM_PATH : TC_TERM_NONE, .path = *list};
    }
}

static const char *get_last_name(const struct tc_term *term)
{
    return term->kind == TC_TERM_PATH && term->path.count > 0 ? term->path.steps[term->path.count - 1].name : "";
}

bool tc_described_has_read(const struct tc_described *protocol, uint32_t row, enum tc_item item)
{
    const struct tc_description *d = protocol->description;
    if (protocol->audits[row].items[item].read > 0)
        return true;
    const struct tc_term own = tc_described_term(&d->says[row - 1], item);
    for (uint32_t i = 1; i <= d->says_count; i++) {
        if (protocol->audits[i].items[item].read == 0)
            continue;
        const struct tc_term other = tc_described_term(&d->says[i - 1], item);
        if (strcmp(get_last_name(&own), get_last_name(&other)) == 0)
            return true;
    }
    return false;
}

/* ---- counting ---- */

/* Appends a name to a list, unless it is there or does not fit. */
static void add_name(char names[static TC_NAMES_SIZE], const char *name)
{
    const size_t used = strlen(names), len = strlen(name);
    for (const char *at = names; *at; at = strchr(at, '\n') + 1)
        if (strncmp(at, name, len) == 0 && at[len] == '\n')
            return;
    if (used + len + 2 <= TC_NAMES_SIZE)
        snprintf(names + used, TC_NAMES_SIZE - used, "%s\n", name);
}

/* The value for a message to the user: printable, and cut. */
static void format_value(const struct tc_field_value *value, char text[static 48])
{
    const bool is_text = value->type == TC_FIELD_STRING || value->type == TC_FIELD_BYTES;
    size_t len = 0;
    for (; is_text && len < value->bytes.len && len < 47; len++)
        text[len] =
            (char)(value->bytes.data[len] >= ' ' && value->bytes.data[len] < 0x7f ? value->bytes.data[len] : '?');
    text[len] = '\0';
    if (value->type == TC_FIELD_INT || value->type == TC_FIELD_UINT)
        snprintf(text, 48, "%" PRIu64, value->uint_value);
    else if (!is_text)
        snprintf(text, 48, "%s", value->type == TC_FIELD_BOOL ? "true or false" : "{ … }");
}

/* Keeps the names of the fields that stand where the path ends too early. */
static void keep_names(const struct tc_item_source *from, const struct tc_path *path, struct tc_reading *reading)
{
    struct tc_fields at = tc_path_root(path, from->parts, from->message);
    struct tc_field_value value;
    uint8_t step = 0;
    if (reading->names[0] || reading->read > 0)
        return;
    for (; step + 1 < path->count && tc_fields_get(at, path->steps[step].name, 0, &value) == 0 && value.message.base;
         step++)
        at = value.message;
    reading->step = step;
    for (size_t i = 0; i < tc_fields_count(at); i++) {
        const char *name = tc_fields_name(at, i);
        char shown[48];
        format_value(&(struct tc_field_value){.type = TC_FIELD_STRING, .bytes = {(const uint8_t *)name, strlen(name)}},
                     shown);
        add_name(reading->names, shown);
    }
}

void tc_item_count(const struct tc_item_source *from, enum tc_item item, bool is_found)
{
    struct tc_reading *reading = get_reading(from, item);
    reading->read += from->counts && is_found;
    if (!from->counts || is_found)
        return;
    const struct tc_term term = tc_described_term(get_says(from), item);
    reading->absent++;
    keep_names(from, &term.path, reading);
}

/* `sample`: what stood there; NULL: nothing. */
static void count_unknown(struct tc_item_source *from, enum tc_item item, const struct tc_field_value *sample)
{
    struct tc_reading *reading = get_reading(from, item);
    from->is_unknown = true;
    reading->unknown += from->counts;
    if (from->counts && sample && !reading->sample[0])
        format_value(sample, reading->sample);
}

/* ---- items ---- */

/* TC_ENOT_FOUND: it has no value; else the error of its function. */
static int read_term(const struct tc_item_source *from, const struct tc_term *term, struct tc_field_value *out)
{
    struct tc_answer answer;
    if (term->kind == TC_TERM_PATH)
        return tc_path_get(&term->path, from->parts, from->message, out);
    struct tc_scope scope = tc_parts_scope(from->parts, from->message);
    scope.row = from->row;
    const int rc = tc_described_ask(from->p, term->function, &scope, from->arena, &answer);
    if (rc != 0 && tc_kind_is_vital(from->p->description->rows[from->row].kind))
        (void)tc_parts_fail(from->p, from->parts, from->arena);
    if (rc != 0 || answer.kind == TC_ANSWER_NONE || answer.kind == TC_ANSWER_DECISION)
        return rc != 0 ? rc : TC_ENOT_FOUND;
    *out = (struct tc_field_value){.type = answer.kind == TC_ANSWER_BYTES    ? TC_FIELD_BYTES
                                           : answer.kind == TC_ANSWER_FIELDS ? TC_FIELD_MESSAGE
                                                                             : TC_FIELD_UINT,
                                   .uint_value = answer.number,
                                   .bytes = answer.bytes,
                                   .message = answer.fields};
    return 0;
}

/* Whether the description reads a field of this name, or the name says that it holds a node or a time. */
static bool is_explained(const struct tc_item_source *from, const char *name)
{
    static const char *const words[] = {"node", "from", "send", "replica", "sign", "peer", "client", "time", NULL};
    const struct tc_saying *says = get_says(from);
    const struct tc_term *const terms[] = {&says->sequence,
                                           &says->value,
                                           &says->signer,
                                           &says->sender,
                                           &says->epoch,
                                           &says->phase,
                                           &from->p->description->type};
    char lower[48] = "";
    for (size_t i = 0; name[i] && i + 1 < sizeof lower; i++)
        lower[i] = (char)(name[i] | 0x20);
    for (size_t i = 0; i < sizeof terms / sizeof(const struct tc_term *); i++)
        if (strcmp(name, get_last_name(terms[i])) == 0)
            return true;
    return tc_has_any(lower, words) || strcmp(lower, "id") == 0;
}

/* Numbers in a message that might be its view. */
enum rivals { RIVALS_NONE = 0, RIVALS_ZERO, RIVALS_OTHER };

static enum rivals find_rivals(const struct tc_item_source *from, struct tc_fields message)
{
    enum rivals most = RIVALS_NONE;
    for (size_t i = 0; i < tc_fields_count(message); i++) {
        const char *name = tc_fields_name(message, i);
        struct tc_field_value value;
        uint64_t number;
        if (is_explained(from, name) || tc_fields_repeated(message, name) || tc_fields_get(message, name, 0, &value))
            continue;
        const enum rivals found = value.type == TC_FIELD_MESSAGE     ? find_rivals(from, value.message)
                                  : !tc_number_read(&value, &number) ? RIVALS_NONE
                                  : number == 0                      ? RIVALS_ZERO
                                                                     : RIVALS_OTHER;
        most = found > most ? found : most;
    }
    return most;
}

/* Whether a number that a JSON message lacks is 0. The view is 0 in all messages of most runs, so that none may ever
 * have it: it is 0 unless another number of the message could be the view. */
static bool is_zero(const struct tc_item_source *from, enum tc_item item)
{
    struct tc_reading *reading = get_reading(from, item);
    if (reading->read > 0 || item != TC_ITEM_VIEW)
        return reading->read > 0;
    const enum rivals rivals = find_rivals(from, from->message);
    reading->has_rival |= from->counts && rivals != RIVALS_NONE;
    return rivals != RIVALS_OTHER;
}

bool tc_item_number(struct tc_item_source *from, enum tc_item item, uint64_t *out)
{
    const struct tc_saying *says = get_says(from);
    const struct tc_term *term = item == TC_ITEM_VIEW    ? &says->view
                                 : item == TC_ITEM_EPOCH ? &says->epoch
                                                         : &says->sequence;
    struct tc_field_value value;
    if (term->kind != TC_TERM_PATH && term->kind != TC_TERM_FUNCTION)
        return false;
    const bool is_direct = tc_path_read_number(&term->path, from->parts, from->message, out);
    const int rc = is_direct ? 0 : read_term(from, term, &value);
    const bool is_list = !is_direct && rc == 0 && term->kind == TC_TERM_PATH &&
                         tc_path_has_list(&term->path, from->parts, from->message);
    if (is_direct || (rc == 0 && !is_list && tc_number_read(&value, out))) {
        get_reading(from, item)->read += from->counts;
        return true;
    }
    *out = 0;
    if (is_list)
        value = (struct tc_field_value){.type = TC_FIELD_MESSAGE};
    if (rc != TC_ENOT_FOUND) {
        count_unknown(from, item, rc == 0 ? &value : NULL);
        return false;
    }
    tc_item_count(from, item, false);
    if (term->kind != TC_TERM_PATH || !is_json(from))
        from->is_unknown = true;
    else if (!is_zero(from, item))
        count_unknown(from, item, NULL);
    else
        return true;
    return false;
}

/* Errors as read_term. */
static inline int read_digest(struct tc_item_source *from, enum tc_item item, const struct tc_term *term,
                              struct tc_value *out)
{
    struct tc_field_value value;
    struct tc_slice bytes;
    int rc = 0;
    if (tc_path_read_bytes(&term->path, from->parts, from->message, &bytes))
        tc_value_read_bytes(bytes, out);
    else if (term->kind == TC_TERM_PATH)
        rc = tc_value_read_path(&term->path, from->parts, from->message, out);
    else if ((rc = read_term(from, term, &value)) == 0)
        tc_value_read(&value, out);
    if (rc == TC_ENOT_FOUND && item == TC_ITEM_VALUE && term->kind == TC_TERM_PATH && is_none_nil(from)) {
        *out = (struct tc_value){.state = TC_VALUE_NIL};
        rc = 0;
    }
    if (rc != 0 && rc != TC_ENOT_FOUND)
        count_unknown(from, item, NULL);
    else
        tc_item_count(from, item, rc == 0);
    return rc;
}

void tc_item_value(struct tc_item_source *from, struct tc_value *out)
{
    const struct tc_term *term = &get_says(from)->value;
    const struct tc_value *null = &get_says(from)->null;
    if (term->kind != TC_TERM_PATH && term->kind != TC_TERM_FUNCTION)
        return;
    const int rc = read_digest(from, TC_ITEM_VALUE, term, out);
    if (null->state == TC_VALUE_BYTES && rc == 0 && memcmp(null, out, sizeof *out) == 0)
        *out = (struct tc_value){.state = TC_VALUE_NIL};
    if (null->state != TC_VALUE_ABSENT && rc == TC_ENOT_FOUND && !is_json(from))
        out->state = TC_VALUE_NIL;
    if (rc == TC_ENOT_FOUND && term->kind == TC_TERM_PATH && is_json(from) &&
        get_reading(from, TC_ITEM_VALUE)->read > 0)
        out->state = TC_VALUE_NIL;
}

bool tc_item_parent(struct tc_item_source *from, struct tc_value *out)
{
    const struct tc_term *term = &get_says(from)->parent;
    return term->kind != TC_TERM_NONE && read_digest(from, TC_ITEM_PARENT, term, out) == 0 &&
           out->state == TC_VALUE_BYTES;
}

uint16_t tc_item_node(struct tc_item_source *from, enum tc_item item)
{
    const struct tc_term *term = item == TC_ITEM_SIGNER ? &get_says(from)->signer : &get_says(from)->sender;
    struct tc_field_value value = {.type = TC_FIELD_UINT};
    if (term->kind != TC_TERM_PATH && term->kind != TC_TERM_FUNCTION)
        return TC_NODE_NONE;
    const bool is_found = tc_path_read_number(&term->path, from->parts, from->message, &value.uint_value) ||
                          read_term(from, term, &value) == 0;
    tc_item_count(from, item, is_found);
    if (is_found)
        return tc_described_node(from->p, &value);
    /* If the name is misspelt, the message may be another node's than the link's. */
    from->is_unknown |= term->kind == TC_TERM_PATH && !tc_described_has_read(from->p, from->row, item);
    return TC_NODE_NONE;
}

/* ---- conditions and phases ---- */

/* A field holds unless it is absent, empty, 0 or false. */
static bool is_true(struct tc_item_source *from, const struct tc_term *term)
{
    struct tc_field_value value = {0};
    struct tc_answer answer;
    if (term->kind == TC_TERM_PATH)
        return tc_path_get(&term->path, from->parts, from->message, &value) == 0 &&
               (value.type == TC_FIELD_MESSAGE || value.bytes.len > 0 || value.uint_value || value.int_value);
    struct tc_scope scope = tc_parts_scope(from->parts, from->message);
    scope.result = TC_RESULT_TRUTH;
    if (tc_described_ask(from->p, term->function, &scope, from->arena, &answer) == 0)
        return answer.number != 0;
    from->is_unknown = true;
    (void)tc_parts_fail(from->p, from->parts, from->arena);
    return false;
}

/* A function may also return the name of the phase. */
static bool is_phase_of(const struct tc_described *p, uint32_t row, const struct tc_field_value *value)
{
    const struct tc_saying *says = &p->description->says[row - 1];
    uint64_t number = value->uint_value;
    if (tc_slice_is(value->bytes, says->phase_key) ||
        (says->phase.kind == TC_TERM_FUNCTION &&
         tc_slice_is(value->bytes, tc_protocol_phase_name(&p->base, p->description->rows[row].phase))))
        return true;
    return says->has_phase_number && (value->type == TC_FIELD_BOOL || tc_number_read(value, &number)) &&
           number == says->phase_number;
}

uint32_t tc_item_row(struct tc_item_source *from)
{
    const struct tc_saying *says = get_says(from);
    struct tc_field_value value;
    if (says->when.kind != TC_TERM_NONE && !is_true(from, &says->when))
        return 0;
    if (says->variant_count == 0)
        return from->row;
    const int rc = read_term(from, &says->phase, &value);
    const bool is_omitted = rc == TC_ENOT_FOUND && says->phase.kind == TC_TERM_PATH && is_json(from);
    if (is_omitted)
        value = (struct tc_field_value){.type = TC_FIELD_UINT};
    if (rc == TC_ENOT_FOUND)
        tc_item_count(from, TC_ITEM_PHASE, false);
    for (uint32_t i = 0; i < says->variant_count; i++)
        if ((rc == 0 || (is_omitted && get_reading(from, TC_ITEM_PHASE)->read > 0)) &&
            is_phase_of(from->p, from->row + i, &value)) {
            tc_item_count(from, TC_ITEM_PHASE, true);
            return from->row + i;
        }
    if (rc != TC_ENOT_FOUND)
        count_unknown(from, TC_ITEM_PHASE, rc == 0 ? &value : NULL);
    from->is_unknown = true;
    return 0;
}

int tc_described_set_phase(const struct tc_saying *says, const struct tc_parts *parts, struct tc_fields message,
                           struct tc_arena *arena)
{
    struct tc_field_value value;
    if (says->phase.kind != TC_TERM_PATH || tc_path_get(&says->phase.path, parts, message, &value) != 0)
        return TC_EUNSUPPORTED;
    value = (struct tc_field_value){.type = value.type,
                                    .uint_value = says->phase_number,
                                    .int_value = (int64_t)says->phase_number,
                                    .bytes = {(const uint8_t *)says->phase_key, strlen(says->phase_key)}};
    return tc_path_set(&says->phase.path, parts, message, &value, arena);
}

/* ---- the type ---- */

/* Whether the message has the fields that the row names. Those of a further layer cannot be seen. */
static bool has_fields_of(const struct tc_item_source *from, const struct tc_saying *says)
{
    struct tc_field_value value;
    const struct tc_term *const terms[] = {&says->sequence, &says->value};
    for (size_t i = 0; !says->body && i < 2; i++)
        if (terms[i]->kind == TC_TERM_PATH && tc_path_get(&terms[i]->path, from->parts, from->message, &value) != 0)
            return false;
    return true;
}

/* A frame of a kind without a type in `message = { by = … }` may be meant for any row of these types. */
static void count_untyped(const struct tc_item_source *from)
{
    const struct tc_description *d = from->p->description;
    struct tc_field_value value;
    if (tc_path_get(&d->message_by.path, from->parts, from->parts->head, &value) != 0)
        return;
    for (uint32_t row = 1; row <= d->says_count; row++) {
        struct tc_audit *audit = &from->p->audits[row];
        for (uint32_t i = 0; audit->messages == 0 && !audit->stray[0] && i < d->message_count; i++)
            if (d->messages[i].type == d->says[row - 1].type)
                format_value(&value, audit->stray);
    }
}

void tc_item_count_type(const struct tc_item_source *from)
{
    struct tc_described *p = from->p;
    const struct tc_description *d = p->description;
    const struct tc_term *by = tc_described_chooser(d);
    const bool is_answer = from->parts->call.part == TC_CALL_ANSWER;
    struct tc_field_value value;
    char name[48];
    if (from->counts && d->message_by.kind == TC_TERM_PATH && from->parts->layer_count == 0)
        count_untyped(from);
    if (!from->counts || by->kind == TC_TERM_NONE || !from->message.base)
        return;
    if (from->parts->has_type)
        value = from->parts->type;
    const bool is_found = from->row > 0 || from->parts->has_type ||
                          (by->kind == TC_TERM_PATH && tc_path_get(&by->path, from->parts, from->message, &value) == 0);
    p->type.read += is_found;
    p->type.absent += !is_found && !is_answer;
    if (!is_found && !is_answer)
        keep_names(from, &by->path, &p->type);
    if (!is_found || from->row > 0)
        return;
    format_value(&value, name);
    name[by->path.root == TC_PATH_CALL ? strcspn(name, "?") : strlen(name)] = '\0';
    if (!is_answer)
        add_name(p->strays, name);
    for (uint32_t row = 1; row <= d->says_count; row++) {
        struct tc_audit *audit = &p->audits[row];
        const struct tc_saying *says = &d->says[row - 1];
        if (audit->messages == 0 && !audit->stray[0] && !says->type && !says->is_inline &&
            says->phase.kind == TC_TERM_NONE && says->is_answer == is_answer && has_fields_of(from, says))
            memcpy(audit->stray, name, sizeof name);
    }
}
