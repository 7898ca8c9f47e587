/* The auditor of a protocol file: says which of its entries do not fit the messages, and how to mend them. */
#include "protocol_read.h"
#include "proxy/wire/described/signers.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define UNDESCRIBED_MIN 20  /* messages */
#define UNKNOWN_SHARE   100 /* of a row's messages, one in so many may be unreadable: a traitor's, or damaged */
#define NAMES_MAX       (TC_NAMES_SIZE / 2)

/* ---- names ---- */

struct hint {
    bool is_near; /* a name is similar */
    char text[100];
};

/* "did you mean 'seq'?", or else all of `names`, a list as in struct tc_reading. */
static struct hint make_hint(const char *word, const char names[static TC_NAMES_SIZE])
{
    char copy[TC_NAMES_SIZE], *rest = NULL;
    const char *words[NAMES_MAX];
    size_t count = 0;
    struct hint hint = {0};
    memcpy(copy, names, sizeof copy);
    for (char *at = strtok_r(copy, "\n", &rest); at && count < NAMES_MAX; at = strtok_r(NULL, "\n", &rest))
        if (strcmp(at, word) != 0)
            words[count++] = at;
    const char *near = tc_lua_nearest(word, words, count);
    for (size_t i = 0; !near && i < count; i++) {
        const size_t len = strlen(words[i]) < strlen(word) ? strlen(words[i]) : strlen(word);
        if (len >= 3 && strncasecmp(word, words[i], len) == 0)
            near = words[i];
    }
    hint.is_near = near != NULL;
    if (near)
        snprintf(hint.text, sizeof hint.text, "did you mean '%s'?", near);
    for (size_t i = 0, len = 0; !near && i < count; i++, len = strlen(hint.text))
        snprintf(hint.text + len, sizeof hint.text - len, "%s%s", i > 0 ? ", " : "found ", words[i]);
    if (!hint.text[0])
        snprintf(hint.text, sizeof hint.text, "see 'turncoat protocol --trace'");
    return hint;
}

static const char *get_missing_name(const struct tc_path *path, const struct tc_reading *reading)
{
    return reading->step < path->count ? path->steps[reading->step].name : "";
}

/* ---- what was not read ---- */

/* Whether it is a mistake that no message of the row had the item. Beside votes and proposals there are messages with
 * optional fields; replica 0, view 0 and a signature for all rows may be left out of some rows. */
static bool is_needed(const struct tc_described *p, uint32_t row, enum tc_item item, const struct tc_term *term,
                      bool has_near_name)
{
    const struct tc_reading *reading = &p->audits[row].items[item];
    const bool is_vital = tc_kind_is_vital(p->description->rows[row].kind);
    if (term->kind != TC_TERM_PATH)
        return is_vital && item <= TC_ITEM_VALUE;
    if (item == TC_ITEM_SIGNER || item == TC_ITEM_SENDER)
        return !tc_described_has_read(p, row, item);
    if (item >= TC_ITEM_OVER && p->description->says[row - 1].signing.is_common)
        return is_vital && !tc_described_has_read(p, row, item);
    if (term->path.steps[reading->step].field) /* the schema has it */
        return is_vital;
    if (item == TC_ITEM_VIEW)
        return has_near_name || reading->has_rival;
    return is_vital || has_near_name;
}

/* `is_early`: the run goes on, and a field may yet come; only an obvious misspelling is reported. */
static const char *find_wrong_item(const struct tc_described *p, uint32_t row, enum tc_item item, bool is_early,
                                   char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_reading *reading = &p->audits[row].items[item];
    const struct tc_term term = tc_described_term(&p->description->says[row - 1], item);
    const char *name = p->description->rows[row].name, *field = get_missing_name(&term.path, reading);
    const struct hint hint = make_hint(field, reading->names);
    const bool is_absent = reading->read == 0 && reading->absent > 0 && is_needed(p, row, item, &term, hint.is_near);
    if (is_early && !(is_absent && hint.is_near && reading->absent >= UNDESCRIBED_MIN))
        return NULL;
    const int len = snprintf(text, TC_AUDIT_TEXT_SIZE, "says.%.60s.%s: ", name, tc_described_item_key(item));
    char *rest = text + len;
    const size_t size = TC_AUDIT_TEXT_SIZE - (size_t)len;
    const bool is_common = (tc_kind_is_vital(p->description->rows[row].kind) || item == TC_ITEM_CARRIES) &&
                           reading->unknown * UNKNOWN_SHARE > reading->read;
    if (!is_absent && !is_common)
        return NULL;
    const bool may_be_zero = item <= TC_ITEM_SEQUENCE && !hint.is_near;
    if (is_absent && term.kind == TC_TERM_PATH && may_be_zero)
        snprintf(rest, size,
                 "no such message has a field '%s': %s. If a 0 is left out, write function(m) return m.FIELD or 0 end",
                 field, hint.text);
    else if (is_absent && term.kind == TC_TERM_PATH)
        snprintf(rest, size, "no such message has a field '%s': %s", field, hint.text);
    else if (is_absent)
        snprintf(rest, size, "the function returned nothing for any message");
    else if (item == TC_ITEM_CARRIES)
        snprintf(rest, size, "its content does not decode: is it an envelope (true), or the message of an entry?");
    else if (item == TC_ITEM_PHASE && reading->sample[0])
        snprintf(rest, size, "`phases` has no entry for %s: add one, or leave such messages out with `when`",
                 reading->sample);
    else if (item == TC_ITEM_SIGNERS && p->description->says[row - 1].bitmap.order != TC_BITS_NONE)
        snprintf(rest, size, "this is no bitmap: a text needs as = \"hex\" or \"base64\", unless it is like \"1011\"");
    else if (item == TC_ITEM_SIGNERS && p->description->says[row - 1].recovers_signers)
        snprintf(rest, size, "these are not the signatures of replicas: see `sign` there, and the keys");
    else if (item == TC_ITEM_SIGNERS)
        snprintf(rest, size, "these are not the names of replicas: list them as node = { … }");
    else if (reading->sample[0])
        snprintf(rest, size, "expected a whole number, found %s: give a function that returns one", reading->sample);
    else if (term.kind == TC_TERM_FUNCTION)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "%s", p->error.code ? p->error.text : p->last.text);
    else if (item == TC_ITEM_VIEW)
        snprintf(rest, size, "the first messages lacked '%s', and have another number that may be the view", field);
    else
        return NULL; /* sequence number 0, which was left out */
    return text;
}

/* A row of votes or proposals without messages, while messages like its own have no row. */
static const char *find_unmatched_row(const struct tc_described *p, uint32_t row, char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_audit *audit = &p->audits[row];
    const char *key = p->description->says[row - 1].key;
    if (!tc_kind_is_vital(p->description->rows[row].kind))
        return NULL;
    if (audit->messages >= UNDESCRIBED_MIN && audit->disowned == audit->messages) {
        snprintf(text, TC_AUDIT_TEXT_SIZE, "says.%.60s.signer: no message names the replica that sent it: %s", key,
                 p->recovers || p->description->key_names
                     ? "see `sign` there, and the keys in the cluster file"
                     : "say what replicas are called, as in node = function(i) return i + 1 end");
        return text;
    }
    if (audit->unresolved > 0 && audit->resolved == 0) {
        snprintf(
            text, TC_AUDIT_TEXT_SIZE,
            "says.%.60s.value: no message names a value that was proposed: see `%s` there, and the proposal's `value`",
            key, p->description->says[row - 1].value.kind == TC_TERM_OF_SIGNATURE ? "inner" : "named");
        return text;
    }
    if (audit->messages > 0 || !audit->stray[0])
        return NULL;
    const struct hint hint = make_hint(key, p->strays);
    if (p->description->says[row - 1].type)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "message: no frame is a %.60s, but those of the kind %s have no type", key,
                 audit->stray);
    else if (hint.is_near)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "says: no message is a '%.60s': %s", key, hint.text);
    else
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "says: no message is a '%.60s', but '%s' has no entry: rename the entry, or add [\"%s\"] = other {}",
                 key, audit->stray, audit->stray);
    return text;
}

/* A few may be wrong: some programs leave the seal out when they repeat an old vote. */
static const char *find_wrong_inner(const struct tc_described *p, uint32_t row, char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_message_row *is = &p->description->rows[row];
    const struct tc_audit *audit = &p->audits[row];
    for (uint32_t i = 0; i < is->inner_count; i++) {
        if (audit->inner_refused[i] <= audit->inner_verified[i])
            continue;
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "the inner signature '%.60s' of %" PRIu64 " of %" PRIu64 " %.60s messages is wrong: see `inner` there",
                 is->inner_names[i], audit->inner_refused[i], audit->inner_refused[i] + audit->inner_verified[i],
                 is->name);
        return text;
    }
    return NULL;
}

/* Messages decode, but none has a row. */
static const char *find_no_match(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_description *d = p->description;
    for (uint32_t i = 1; i <= d->says_count; i++)
        if (p->audits[i].messages > 0)
            return NULL;
    if (d->says_count == 0 || p->audits[0].messages < UNDESCRIBED_MIN)
        return NULL;
    const char *field = get_missing_name(&d->type.path, &p->type);
    if (p->type.read == 0 && d->type.kind == TC_TERM_FUNCTION)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "type: the function returned nothing for any message");
    else if (p->type.read == 0 && p->type.absent > 0)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "type: no message has a field '%s': %s", field,
                 make_hint(field, p->type.names).text);
    else
        snprintf(text, TC_AUDIT_TEXT_SIZE, "none of %" PRIu64 " messages matches an entry of `says`: %s",
                 p->audits[0].messages, make_hint(d->says[0].key, p->strays).text);
    return text;
}

/* Proposals were read, but no vote, while many messages have no row: the rows of votes name other types. */
static const char *find_no_votes(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    const char *name = NULL;
    uint64_t proposals = 0;
    for (uint32_t row = 1; row <= p->description->says_count; row++) {
        const struct tc_message_row *r = &p->description->rows[row];
        if (r->kind == TC_KIND_VOTE && p->audits[row].messages > 0)
            return NULL;
        name = r->kind == TC_KIND_VOTE ? r->name : name;
        proposals += r->kind == TC_KIND_PROPOSE ? p->audits[row].messages : 0;
    }
    if (!name || proposals < UNDESCRIBED_MIN || p->audits[0].messages < UNDESCRIBED_MIN)
        return NULL;
    snprintf(text, TC_AUDIT_TEXT_SIZE, "says: no message is a '%.60s' or another vote, while many have no entry: %s",
             name, make_hint(name, p->strays).text);
    return text;
}

static const char *find_missing_key(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    const uint16_t node = tc_signers_find_keyless(p);
    uint64_t messages = 0;
    for (uint32_t row = 1; row <= p->description->says_count; row++)
        messages += p->audits[row].messages;
    if (node == TC_NODE_NONE || messages == 0)
        return NULL;
    snprintf(text, TC_AUDIT_TEXT_SIZE,
             "signers are identified by their keys, but replica %u has none: give its `key` or `public_key` in the "
             "cluster file",
             node);
    return text;
}

/* The oracles would derive all values from the votes, and miss a fork that the logs show. */
static const char *find_unknown_decisions(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_audit *audit = &p->audits[0];
    if (audit->unresolved > 0 && audit->resolved == 0)
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "decided: no decision names a value that was proposed: see the proposal's `value`");
    else if (audit->unproposed > 0)
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "decided: a decision of sequence number %" PRIu64
                 " has a name that fits no proposal, so it may be a fork: compare the replicas' logs",
                 audit->unproposed - 1);
    else
        return NULL;
    return text;
}

static const char *find_unread(const struct tc_described *p, bool is_early, char text[static TC_AUDIT_TEXT_SIZE])
{
    if (find_no_match(p, text) || (!is_early && (find_missing_key(p, text) || find_unknown_decisions(p, text))))
        return text;
    for (uint32_t row = 1; row <= p->description->says_count; row++) {
        if (!is_early && find_unmatched_row(p, row, text))
            return text;
        for (int item = 0; item < TC_ITEM_COUNT; item++)
            if (find_wrong_item(p, row, (enum tc_item)item, is_early, text))
                return text;
    }
    return is_early ? NULL : find_no_votes(p, text);
}

static const char *find_unread_at_end(const struct tc_described *protocol, char text[static TC_AUDIT_TEXT_SIZE])
{
    if (protocol->failure.code != 0)
        snprintf(text, TC_AUDIT_TEXT_SIZE, "%s", protocol->failure.text);
    else if (protocol->adapter.has_begun_handshake && !protocol->adapter.has_finished_handshake)
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "the adapter finished no handshake between replicas: check its keys, and the replicas' logs");
    else
        return find_unread(protocol, false, text);
    return text;
}

static const char *find_omitted_view(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    for (uint32_t row = 1; row <= p->description->says_count; row++) {
        const struct tc_reading *reading = &p->audits[row].items[TC_ITEM_VIEW];
        const struct tc_term *term = &p->description->says[row - 1].view;
        if (term->kind != TC_TERM_PATH || reading->absent == 0 || term->path.steps[reading->step].field ||
            tc_described_has_read(p, row, TC_ITEM_VIEW) || find_wrong_item(p, row, TC_ITEM_VIEW, false, text))
            continue;
        snprintf(text, TC_AUDIT_TEXT_SIZE,
                 "no message has the field '%s', so the view is read as 0. That is normal if your encoder omits zeros",
                 get_missing_name(&term->path, reading));
        return text;
    }
    return NULL;
}

/* ---- before the attack ---- */

/* The first row with messages that do not come out as the file says; NULL: all do. */
static const char *find_wrong_row(const struct tc_described *p, char text[static TC_AUDIT_TEXT_SIZE])
{
    for (uint32_t i = 1; i <= p->description->says_count; i++) {
        const struct tc_audit *audit = &p->audits[i];
        const char *name = p->description->rows[i].name;
        /* An aggregate has no key of its own that could be wrong, so one that verifies shows that `sign` is right. */
        if (audit->refused > 0 && !(p->description->rows[i].is_aggregate && audit->verified > 0))
            snprintf(text, TC_AUDIT_TEXT_SIZE,
                     "the signatures of %" PRIu64 " of %" PRIu64
                     " %s messages are wrong: see `sign` there, and the keys",
                     audit->refused, audit->verified + audit->refused, name);
        else if (audit->identical < audit->encoded)
            snprintf(text, TC_AUDIT_TEXT_SIZE,
                     "%" PRIu64 " of %" PRIu64 " %s messages have different bytes when they are encoded again",
                     audit->encoded - audit->identical, audit->encoded, name);
        else if (!find_wrong_inner(p, i, text))
            continue;
        return text;
    }
    return NULL;
}

/* ---- the auditor ---- */

static const char *answer_question(const struct tc_protocol *self, enum tc_audit_question question,
                                   char text[static TC_AUDIT_TEXT_SIZE])
{
    const struct tc_described *p = tc_described_of(self);
    assert(p);
    switch (question) {
    case TC_AUDIT_MISSPELT:
        return find_unread(p, true, text);
    case TC_AUDIT_WRONG_ROW:
        return find_wrong_row(p, text);
    case TC_AUDIT_UNREAD:
        return find_unread_at_end(p, text);
    case TC_AUDIT_OMITTED_VIEW:
        return find_omitted_view(p, text);
    }
    return NULL;
}

static const char *check_quorums(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                 char text[static TC_AUDIT_TEXT_SIZE])
{
    return tc_described_quorum_warning(tc_described_of(self), cluster, text);
}

static const char *get_error_text(const struct tc_error *error)
{
    return error->code ? error->text : NULL;
}

static struct tc_audit_failures get_failures(const struct tc_protocol *self)
{
    const struct tc_described *p = tc_described_of(self);
    return (struct tc_audit_failures){.any = get_error_text(&p->error),
                                      .vital = get_error_text(&p->failure),
                                      .framing = get_error_text(&p->frame_error),
                                      .decision = get_error_text(&p->decided_error)};
}

static struct tc_undecoded examine_undecoded(const struct tc_protocol *self, struct tc_slice frame)
{
    return tc_described_undecoded(tc_described_of(self), frame);
}

static struct tc_slice get_front(const struct tc_protocol *self, struct tc_slice frame)
{
    const uint32_t before = tc_described_of(self)->description->frame.before;
    return (struct tc_slice){frame.data, before < frame.len ? before : 0};
}

static uint64_t count_statements(const struct tc_protocol *self, uint32_t row)
{
    assert(row < self->row_count);
    return tc_described_of(self)->audits[row].messages;
}

static bool may_stall(const struct tc_protocol *self)
{
    const struct tc_frame_shape *shape = &tc_described_of(self)->description->frame;
    return shape->kind == TC_FRAME_FUNCTION || shape->preamble > 0;
}

const struct tc_auditor tc_protocol_file_auditor = {
    .ask = answer_question,
    .check_quorums = check_quorums,
    .failures = get_failures,
    .message_failure = tc_described_failure,
    .undecoded = examine_undecoded,
    .front = get_front,
    .count = count_statements,
    .may_stall = may_stall,
    .find_mark = tc_protocol_find_mark,
};
